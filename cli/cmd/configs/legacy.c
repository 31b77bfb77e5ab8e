/* Needed for nodes up to 0.2.0. */
#include "cli/cmd/configs/legacy.h"

#include "cli/client/legacy.h"

enum err legacy_explain_configs(const struct cli *c, enum err e,
                                struct errmsg *em)
{
    if (e == ERR_OK || !legacy_lacks_route(c))
        return e;
    err_set(em, "The node runs an older release, which has no "
                "configurations. Upgrade that node.");
    return ERR_REFUSED;
}
