#include "cli/cmd/omissions.h"

#include <inttypes.h>

json_t *omissions_json(const struct backup_omissions *o)
{
    json_t *names = json_array();

    for (size_t i = 0; i < o->count && i < BACKUP_NAMED_MAX; i++)
        json_array_append_new(names, json_string(o->names[i]));
    return json_pack("{s:I, s:o}", "count", (json_int_t)o->count, "names",
                     names);
}

struct errmsg omissions_text(const struct backup_omissions *o)
{
    struct errmsg names = {0};

    for (size_t i = 0; i < o->count && i < BACKUP_NAMED_MAX; i++)
        err_append(&names, "%s%.80s", i > 0 ? ", " : "", o->names[i]);
    if (o->count > BACKUP_NAMED_MAX)
        err_append(&names, " and %" PRIu64 " more",
                   o->count - BACKUP_NAMED_MAX);
    return names;
}
