/* The file in which a full member keeps the reports of the other nodes. A host that is offline cannot
 * repeat its reports, so they would be lost when all full members restart.
 *
 * Thread: the loop. A worker writes the file. */
#pragma once

#include "server/fleet/release/report_set.h"

struct report_file;

struct report_file_ops {
    /* Receives a stored set, and may take its entries. */
    void (*restore)(struct report_set *s, void *arg);
    /* Iterates over the sets to store. `*it` starts at 0; NULL ends the iteration. */
    const struct report_set *(*next)(size_t *it, void *arg);
};

/* Read the file, skipping damaged lines. The pointers are borrowed. ERR_NOMEM */
ERR_RESULT enum err report_file_open(struct node *n,
                                     const struct report_file_ops *ops,
                                     void *arg, struct report_file **out);
/* Write pending changes, and free `f`, which may be NULL. Runs the loop. */
void report_file_close(struct report_file *f);

/* A set has changed. A tick writes the file within a few seconds. */
void report_file_note_change(struct report_file *f);
void report_file_tick(struct report_file *f);
