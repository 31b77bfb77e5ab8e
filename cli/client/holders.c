#include "cli/client/holders.h"

#include <string.h>

#include "cli/client/api.h"

#define MEMBERS_NAMED 8

/* Is the field `peer` of each item a node in `missing`? */
static bool are_missing(const json_t *items, const json_t *missing)
{
    for (size_t i = 0; i < json_array_size(items); i++) {
        const char *peer = api_str(json_array_get(items, i), "peer");
        bool is_missing = false;

        for (size_t k = 0; k < json_array_size(missing); k++)
            is_missing |=
                strcmp(api_str(json_array_get(missing, k), "id"), peer) == 0;
        if (!is_missing)
            return false;
    }
    return true;
}

/* A member that is only slow, or was not asked, may still supply the content. */
static bool is_hopeless(const json_t *transfer, const json_t *missing)
{
    const json_t *sources = json_object_get(transfer, "sources");

    for (size_t i = 0; i < json_array_size(missing); i++)
        if (strcmp(api_str(json_array_get(missing, i), "reason"),
                   "unreachable") != 0)
            return false;
    return json_array_size(sources) > 0 && are_missing(sources, missing);
}

static void describe(const json_t *missing, const char *writer,
                     struct errmsg *em)
{
    size_t len = json_array_size(missing);

    err_set(em, "No online member has the current version, which %s wrote.\n",
            writer);
    err_append(em, "%s",
               len > 0
                   ? "Start a member that has a copy. These do not respond: "
                   : "Store the file again with `firn add`.");
    for (size_t i = 0; i < len && i < MEMBERS_NAMED; i++) {
        const json_t *member = json_array_get(missing, i);
        const char *name = api_str(member, "name");

        err_append(em, "%s%.*s", i > 0 ? ", " : "", *name != '\0' ? 64 : 10,
                   *name != '\0' ? name : api_str(member, "id"));
    }
    if (len > MEMBERS_NAMED)
        err_append(em, " and %zu more", len - MEMBERS_NAMED);
    err_append(em, "%s", len > 0 ? "." : "");
}

bool holders_hint_unreachable(const struct cli *c, const json_t *transfer,
                              const char *writer, struct errmsg *em)
{
    const struct thing t = {.prefix = "/api/v1/blobs/",
                            .name = api_str(transfer, "hash"),
                            .suffix = "/providers"};
    bool has_failed = strcmp(api_str(transfer, "state"), "failed") == 0;
    json_auto_t *providers = NULL;
    const json_t *missing;
    struct errmsg text;

    if (!has_failed && (api_u64(transfer, "bytes_fetched", 1) > 0 ||
                        strcmp(api_str(transfer, "state"), "completed") == 0))
        return false;
    providers = thing_hint(c, &t);
    missing = json_object_get(providers, "missing");
    /* The providers include what the offline members announced earlier. */
    if (providers == NULL ||
        !are_missing(json_object_get(providers, "items"), missing) ||
        (!has_failed && !is_hopeless(transfer, missing)))
        return false;
    describe(missing, writer, &text);
    problem_reword(em, text.text);
    return true;
}
