/* links: firn_daemon */
/* A member's report of its own settings. It changes only settings that can be shared, because the
 * others own memory, which the result borrows from the defaults. */
#include <string.h>

#include "fuzz.h"
#include "server/fleet/kv/local_settings.h"
#include "server/fleet/kv/shared_settings.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    static struct config defaults;
    static struct local_settings local;

    REQUIRE_OK(config_init(&defaults));
    local_settings_read((struct slice){data, len}, &defaults, &local);
    for (size_t i = 0; i < config_settings_len; i++) {
        const struct setting *s = &config_settings[i];

        REQUIRE(local.config.origin[i].where == NULL);
        REQUIRE(setting_is_shared(s) ||
                (!local.has_limit[i] &&
                 memcmp((const char *)&local.config + s->offset,
                        (const char *)&defaults + s->offset, s->size) == 0));
    }
    (void)!config_check(&local.config, NULL);
    config_clear(&defaults);
    return 0;
}
