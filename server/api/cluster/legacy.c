/* Needed for nodes up to 0.2.0. */
#include "server/api/cluster/legacy.h"

#include <string.h>

#include "server/http/routes.h"

bool legacy_checks_condition(const struct route *route, const char *none_match)
{
    static const struct {
        const char *id;
        bool takes_none_match; /* only "*" */
    } checked[] = {{"putKey", true},         {"deleteKey", true},
                   {"renewKey", true},       {"putDocValue", true},
                   {"deleteDocValue", true}, {"patchLimits", false},
                   {"putSchedules", false},  {"putDocPolicy", false}};

    for (size_t i = 0; route != NULL && i < sizeof checked / sizeof *checked;
         i++)
        if (strcmp(route->id, checked[i].id) == 0)
            return none_match == NULL ||
                   (checked[i].takes_none_match && *none_match == '*');
    return false;
}
