/* The target of each client's latest download by name; redirect.h explains its use.
 *
 * A restart of the node is a common reason for a client to resume, so the table is kept in the file
 * "downloads" of the data directory. A changed target is saved at once, and a new download within
 * a few seconds.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "base/list.h"
#include "crypto/hash.h"

#define DOWNLOAD_TARGET_SIZE 320

struct begun_downloads;
struct loop;
struct workers;

struct begun_download {
    struct list node;
    struct hash id;
    uint64_t begun_ms; /* wall clock */
    bool is_outdated;  /* the client's latest HEAD saw another target */
    char target[DOWNLOAD_TARGET_SIZE];
};

/* A damaged file is logged, and its other lines are used. ERR_NOMEM */
ERR_RESULT enum err begun_downloads_new(struct loop *loop,
                                        struct workers *workers,
                                        const char *data_dir,
                                        struct begun_downloads **out);
/* Runs the loop until the table is saved. Accepts NULL. */
void begun_downloads_free(struct begun_downloads *t);

/* Call at least once a second: forgets old downloads, and saves the changes. */
void begun_downloads_tick(struct begun_downloads *t);

/* NULL, or a row that is valid until the next call of this module. */
const struct begun_download *begun_downloads_find(struct begun_downloads *t,
                                                  const struct hash *id);
/* The client has requested the first byte. A full table forgets its oldest row. ERR_NOMEM */
ERR_RESULT enum err begun_downloads_begin(struct begun_downloads *t,
                                          const struct hash *id,
                                          const char *target);
/* The client's HEAD was redirected to `target`. */
void begun_downloads_inspect(struct begun_downloads *t, const struct hash *id,
                             const char *target);
