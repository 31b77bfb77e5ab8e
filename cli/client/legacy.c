/* Needed for nodes up to 0.6.0. */
#include "cli/client/legacy.h"

#include <string.h>

#include "cli/util/cli.h"

static const struct {
    const char *flag, *phrase;
} phrases[] = {
    {"clone", "the same key"},
    {"has_rules", "has the rules"},
    {"relay_only", "needs the iroh relay"},
    {"unknown", "the field is unknown"},
    {"unknown", "the query parameter is unknown"},
    {"unknown", "there is no such field"},           /* 0.2.0 */
    {"unknown", "there is no such query parameter"}, /* 0.2.0 */
};

bool legacy_flag(const json_t *error, const char *name)
{
    if (json_object_get(error, name) != NULL)
        return api_flag(error, name);
    for (size_t i = 0; i < sizeof phrases / sizeof *phrases; i++)
        if (strcmp(phrases[i].flag, name) == 0 &&
            strstr(api_str(error, "detail"), phrases[i].phrase) != NULL)
            return true;
    return false;
}

const char *legacy_scope(const json_t *problem)
{
    const char *scope = api_str(problem, "scope");

    return *scope != '\0' ? scope : api_str(problem, "detail");
}

bool legacy_lacks_route(const struct cli *c)
{
    return strcmp(c->problem, "route_not_found") == 0;
}

bool legacy_lacks_parameter(const struct cli *c, enum err e, struct errmsg *em)
{
    if (e == ERR_OK || !c->lacks_parameter)
        return false;
    err_set(em, "%s", "");
    return true;
}
