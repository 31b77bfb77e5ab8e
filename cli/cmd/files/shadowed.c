/* The warning that an older tag hides what `firn add` or `firn send` has just stored. */
#include <string.h>

#include "base/shell.h"
#include "cli/client/resolve.h"
#include "cli/cmd/files/files.h"
#include "cli/util/table.h"

static bool has_last_part(const char *path, const char *name)
{
    size_t len = resolve_name_len(path), name_len = strlen(name);

    return name_len > 0 && len >= name_len &&
           memcmp(path + len - name_len, name, name_len) == 0 &&
           (len == name_len || path[len - name_len - 1] == '/');
}

void shadowed_warn(const struct cli *c, const struct opts *o, const char *verb)
{
    json_auto_t *list = NULL;
    const json_t *file;
    size_t i;

    if (!term_is_tty(stderr) || opts_has(o, "tag"))
        return;
    list = api_hint(c, "/api/v1/files?here=true&versions=shadowed&limit=1000");
    json_array_foreach(json_object_get(list, "items"), i, file)
    {
        const char *name = api_str(file, "name");

        for (size_t arg = 0; arg < opts_args(o); arg++)
            if (has_last_part(opts_arg(o, arg), name))
                cli_warn("An older tag hides %s, so downloads by name still "
                         "get the old content.\n"
                         "To move the tag, run: firn %s --tag=%s %s",
                         name, verb, shell_word(name).text,
                         shell_word(opts_arg(o, arg)).text);
    }
}
