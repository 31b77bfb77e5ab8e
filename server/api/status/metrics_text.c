#include "server/api/status/metrics_text.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"

#define TEXT_MAX (4u << 20)
#define METRICS_LINE_MAX 1024

void metrics_open(struct metrics *m)
{
    *m = (struct metrics){0};
    buf_init(&m->text, TEXT_MAX);
}

void metrics_close(struct metrics *m)
{
    buf_clear(&m->text);
}

void metrics_family(struct metrics *m, const char *name, const char *type,
                    const char *help)
{
    m->name = name;
    if (buf_printf(&m->text, "# HELP %s %s\n# TYPE %s %s\n", name, help, name,
                   type) != ERR_OK)
        m->failed = true;
}

void metrics_add(struct metrics *m, const char *fmt, ...)
{
    char line[METRICS_LINE_MAX];
    va_list args;

    va_start(args, fmt);
    vsnprintf(line, sizeof line, fmt, args);
    va_end(args);
    if (buf_printf(&m->text, "%s%s\n", m->name, line) != ERR_OK)
        m->failed = true;
}

void metrics_gauge(struct metrics *m, const char *name, const char *help,
                   uint64_t v)
{
    metrics_family(m, name, "gauge", help);
    metrics_add(m, " %" PRIu64, v);
}

void metrics_counter(struct metrics *m, const char *name, const char *help,
                     uint64_t v)
{
    metrics_family(m, name, "counter", help);
    metrics_add(m, " %" PRIu64, v);
}

const char *metrics_escape_label(const char *name,
                                 char out[static METRICS_LABEL_SIZE])
{
    char text[METRICS_NAME_SIZE], *to = out;

    utf8_copy_text(text, sizeof text, name, strlen(name));
    for (const char *at = text; *at != '\0'; at++) {
        if (*at == '"' || *at == '\\')
            *to++ = '\\';
        *to++ = *at;
    }
    *to = '\0';
    return out;
}

void metrics_add_buckets(struct metrics *m, const double *bounds,
                         const uint64_t *counts, size_t len, double sum_s)
{
    uint64_t sum = 0;

    for (size_t i = 0; i < len; i++) {
        sum += counts[i];
        if (i + 1 < len)
            metrics_add(m, "_bucket{le=\"%g\"} %" PRIu64, bounds[i], sum);
        else
            metrics_add(m, "_bucket{le=\"+Inf\"} %" PRIu64, sum);
    }
    metrics_add(m, "_sum %.6f", sum_s);
    metrics_add(m, "_count %" PRIu64, sum);
}
