/* Needed for nodes up to 0.2.0. */
#include "server/fleet/kv/legacy.h"

#include <string.h>

bool legacy_reads_value(const struct setting *s, const char *text)
{
    static const char *const sizes[] = {"",    "B",   "kB",  "MB",  "GB", "TB",
                                        "KiB", "MiB", "GiB", "TiB", NULL};
    static const char *const durations[] = {"ms", "s", "m", "h", NULL};
    const char *const *unit = s->type == SETTING_SIZE ? sizes : durations;
    size_t digits = strspn(text, "0123456789");

    while (*unit != NULL && strcmp(text + digits, *unit) != 0)
        unit++;
    return digits > 0 && *unit != NULL;
}
