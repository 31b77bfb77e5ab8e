/* Needed for nodes up to 0.3.0. */
#include "cli/cmd/images/legacy.h"

#include <string.h>
#include <strings.h>

#include "cli/client/legacy.h"

enum err legacy_explain_import(const char *url, enum err e, struct errmsg *em)
{
    if (e == ERR_OK || strstr(em->text, "http or https URL") == NULL ||
        (strncasecmp(url, "oci://", 6) != 0 &&
         strncasecmp(url, "oci+http://", 11) != 0))
        return e;
    *em = (struct errmsg){0};
    err_set(em, "The node runs an older version of Firn, which cannot import "
                "from a registry. Upgrade the node.");
    return ERR_UNSUPPORTED;
}

enum err legacy_explain_overlays(const struct cli *c, enum err e,
                                 struct errmsg *em)
{
    if (e == ERR_OK || !legacy_lacks_route(c))
        return e;
    err_set(em, "The node runs an older version of Firn, which cannot register "
                "overlays. Upgrade the node.");
    return ERR_UNSUPPORTED;
}

enum err legacy_check_usage(const json_t *image, struct errmsg *em)
{
    if (json_object_get(image, "in_use") != NULL)
        return ERR_OK;
    err_set(em, "the node runs an older version of Firn, which does not know "
                "which images are in use; upgrade the node");
    return ERR_REFUSED;
}
