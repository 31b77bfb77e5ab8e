/* links: firn_server_node */
/* The settings file: whatever is in it, the values in force are within their
 * ranges, and a refusal says why. */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include "server/config/config.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

static void check_ranges(const struct config *c)
{
    for (size_t i = 0; i < config_settings_len; i++) {
        const struct setting *s = &config_settings[i];

        if ((s->type == SETTING_INT || s->type == SETTING_SIZE ||
             s->type == SETTING_DURATION)) {
            uint64_t v = config_number(s, (const char *)c + s->offset);

            if (v < s->min || v > s->max)
                abort();
        }
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct errmsg em = {0};
    struct config c;

    if (config_init(&c) != ERR_OK)
        return 0;
    if (config_read_yaml(&c, "f", (const char *)data, len, &em) != ERR_OK &&
        em.text[0] == '\0')
        abort();
    check_ranges(&c);
    config_clear(&c);
    return 0;
}
