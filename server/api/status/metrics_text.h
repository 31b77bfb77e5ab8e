/* Writes metrics in Prometheus' text format, version 0.0.4:
 *
 *     metrics_family(m, "firn_blobs", "gauge", "Blobs in the store.");
 *     metrics_add(m, "{state=\"complete\"} %d", 7);
 *
 * No function returns an error; check `failed` at the end.
 *
 * Thread: any one. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"

/* The sizes of a name that becomes a label, and of the same name with escapes. */
#define METRICS_NAME_SIZE 272
#define METRICS_LABEL_SIZE (2 * METRICS_NAME_SIZE - 1)

struct metrics {
    struct buf text;
    const char *name; /* of the present family */
    bool failed;      /* out of memory: the text is of no use */
};

/* Begin an empty text, which metrics_close() frees. */
void metrics_open(struct metrics *m);
void metrics_close(struct metrics *m);

/* Begin a family. `name` is borrowed until the next one. */
void metrics_family(struct metrics *m, const char *name, const char *type,
                    const char *help);

/* A sample: the rest of its line after the family's name. */
__attribute__((format(printf, 2, 3))) void metrics_add(struct metrics *m,
                                                       const char *fmt, ...);

/* The samples of a histogram. The last of the `len` buckets has no bound. */
void metrics_add_buckets(struct metrics *m, const double *bounds,
                         const uint64_t *counts, size_t len, double sum_s);

/* A family with one sample. */
void metrics_gauge(struct metrics *m, const char *name, const char *help,
                   uint64_t v);
void metrics_counter(struct metrics *m, const char *name, const char *help,
                     uint64_t v);

/* Returns `out`. One malformed label would make Prometheus reject the whole scrape. */
const char *metrics_escape_label(const char *name,
                                 char out[static METRICS_LABEL_SIZE]);
