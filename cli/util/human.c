#include "cli/util/human.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/units.h"

/* ---- speeds ---- */

enum err rate_parse(const char *text, uint64_t *bytes_per_s, struct errmsg *em)
{
    if (strcmp(text, "none") == 0) {
        *bytes_per_s = 0;
        return ERR_OK;
    }
    if (units_parse_rate(text, bytes_per_s))
        return ERR_OK;
    err_set(em, "\"%s\" is not a speed such as 10MB/s, 500KiB/s or none", text);
    return ERR_INVALID;
}

/* ---- sizes and durations ---- */

void human_size(uint64_t bytes, char out[static HUMAN_SIZE])
{
    units_round_size(bytes, out);
}

bool human_is_sparse(uint64_t bytes, uint64_t allocated)
{
    return allocated < bytes - bytes / 10 && bytes - allocated >= 1024 * 1024;
}

void human_size_on_disk(uint64_t bytes, uint64_t allocated,
                        char out[static HUMAN_SIZE_ON_DISK])
{
    char size[HUMAN_SIZE], on_disk[HUMAN_SIZE];

    human_size(bytes, size);
    human_size(allocated, on_disk);
    if (human_is_sparse(bytes, allocated))
        snprintf(out, HUMAN_SIZE_ON_DISK, "%s (%s on disk)", size, on_disk);
    else
        snprintf(out, HUMAN_SIZE_ON_DISK, "%s", size);
}

void human_rate(uint64_t bytes_per_s, char out[static HUMAN_SIZE])
{
    char size[HUMAN_SIZE];

    human_size(bytes_per_s, size);
    snprintf(out, HUMAN_SIZE, "%.20s/s", size);
}

void human_limit(uint64_t bytes_per_s, char out[static HUMAN_SIZE])
{
    static const struct {
        uint64_t bytes;
        const char *name;
    } scales[] = {{1000000000, "GB"},
                  {1u << 30, "GiB"},
                  {1000000, "MB"},
                  {1u << 20, "MiB"},
                  {1000, "kB"},
                  {1u << 10, "KiB"},
                  {1, "B"}};
    int fewest_digits = INT_MAX;

    human_rate(bytes_per_s, out); /* for 0, and for more than any limit */
    if (bytes_per_s > UINT64_C(1) << 40)
        return;
    for (size_t i = 0; i < sizeof scales / sizeof *scales; i++) {
        uint64_t unit = scales[i].bytes, rest = bytes_per_s * 1000 / unit;
        int digits = 0;

        if (bytes_per_s < unit || bytes_per_s * 1000 % unit != 0)
            continue;
        for (; rest > 0; rest /= 10)
            digits += digits > 0 || rest % 10 != 0;
        if (digits >= fewest_digits)
            continue;
        fewest_digits = digits;
        snprintf(out, HUMAN_SIZE, "%.13g %s/s",
                 (double)bytes_per_s / (double)unit, scales[i].name);
    }
}

void human_duration(uint64_t seconds, char out[static HUMAN_SIZE])
{
    uint64_t s = seconds % 60, m = seconds / 60 % 60, h = seconds / 3600;

    if (h >= 24)
        snprintf(out, HUMAN_SIZE, "%" PRIu64 " d %" PRIu64 " h", h / 24,
                 h % 24);
    else if (h > 0)
        snprintf(out, HUMAN_SIZE, "%" PRIu64 ":%02" PRIu64 ":%02" PRIu64, h, m,
                 s);
    else
        snprintf(out, HUMAN_SIZE, "%" PRIu64 ":%02" PRIu64, m, s);
}

void human_age(uint64_t seconds, char out[static HUMAN_SIZE])
{
    if (seconds < 60)
        snprintf(out, HUMAN_SIZE, "%" PRIu64 " s", seconds);
    else if (seconds < 7200)
        snprintf(out, HUMAN_SIZE, "%" PRIu64 " min", seconds / 60);
    else if (seconds < 172800)
        snprintf(out, HUMAN_SIZE, "%" PRIu64 " h", seconds / 3600);
    else
        snprintf(out, HUMAN_SIZE, "%" PRIu64 " d", seconds / 86400);
}

void human_files(uint64_t done, uint64_t files,
                 char out[static HUMAN_FILES_SIZE])
{
    snprintf(out, HUMAN_FILES_SIZE, "%" PRIu64 "/%" PRIu64 " file%s", done,
             files, files == 1 ? "" : "s");
}

unsigned human_percent(uint64_t part, uint64_t whole)
{
    if (part >= whole)
        return 100;
    return (unsigned)((unsigned __int128)part * 100 / whole);
}
