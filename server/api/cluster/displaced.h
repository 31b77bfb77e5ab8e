/* The files that a join turns into blobs: those whose names the cluster already has, or all files of a
 * consumer.
 *
 * Thread: the loop. A finished job belongs to its HTTP thread. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

struct daemon;

/* A zeroed member of the job's struct. */
struct displaced_files {
    /* The results. */
    json_t *
        items; /* the first ones, of the schema FileEntry; NULL without memory */
    uint64_t count;
    bool is_compared; /* false: more can follow */
    /* ---- */
    int64_t home;  /* of the list before the join */
    uint64_t rows; /* likewise */
};

/* Call this before the join. */
void displaced_prepare(struct displaced_files *f, const struct daemon *d);

/* After the join: would displaced_list() be final? */
bool displaced_is_ready(const struct displaced_files *f,
                        const struct daemon *d);

/* Set the results. */
void displaced_list(struct displaced_files *f, const struct daemon *d);
void displaced_clear(struct displaced_files *f);
