#include "cli/util/when.h"

#include <stdio.h>

#include "base/clock.h"
#include "base/moment.h"

bool when_parse(const char *text, uint64_t *out_ms)
{
    struct moment m;

    if (!moment_parse(text, &m) || m.s < 0)
        return false;
    *out_ms = moment_ms(m);
    return true;
}

void when_ago(const char *text, char out[static HUMAN_SIZE])
{
    uint64_t then, now = clock_wall_ms();

    if (!when_parse(text, &then))
        snprintf(out, HUMAN_SIZE, "-");
    else
        human_duration(now > then ? (now - then) / 1000 : 0, out);
}
