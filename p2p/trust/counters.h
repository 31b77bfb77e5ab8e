/* Replay protection: the latest statement that a host has accepted for each channel and
 * configuration.
 *
 * One record is kept for each cluster, object and key. An object's floor is its highest counter
 * among the keys that are trusted now, so revoking a stolen key also revokes its counter. Records
 * are never deleted. Only trusted publishers can cause them, except for a limited number of
 * unverified ones, which never set a floor.
 *
 * Thread: one at a time. counters_open() and counters_save() block. */
#pragma once

#include <stdint.h>

#include "base/err.h"
#include "trust/publishers.h"

#define COUNTERS_NOTE_MAX 8192
#define COUNTERS_UNVERIFIED_MAX 1000

struct counters;

struct accepted {
    struct statement statement;
    struct minisign_public key;
    char *signature;
    char *
        note; /* whatever the caller needs to serve the object again; may be "" */
};

/* Load the file `path`, which need not exist. Only one process may use a file.
 * ERR_CORRUPT, ERR_NEWER, ERR_NOMEM, and the errors of the file system */
ERR_RESULT enum err counters_open(const char *path, struct counters **out,
                                  struct errmsg *em);
void counters_close(struct counters *c); /* does not save; may be NULL */

/* The record that sets the floor of the object, or NULL. Only the cluster, kind, name and channel
 * of `object` are read. The statement may have expired. Valid until the next counters_accept(). */
const struct accepted *counters_latest(const struct counters *c,
                                       const struct publishers *list,
                                       const struct statement *object);

/* The complete check of a channel or configuration: signature, expiry and counter. The statement
 * that sets the floor passes again. Nothing is recorded.
 *
 * `out` and `em` are as for publishers_verify(), which also gives most errors.
 *   ERR_TIMEOUT   the statement has expired at `wall_ms`
 *   ERR_CONFLICT  the counter is below the floor, or another statement has used it */
ERR_RESULT enum err counters_check(const struct counters *c,
                                   const struct publishers *list,
                                   const struct statement *s,
                                   const char *signature, uint64_t wall_ms,
                                   const struct publisher **out,
                                   struct errmsg *em);

/* Record, in memory, a statement for which counters_check() has returned `by`. `note` may be NULL.
 * ERR_TOO_LARGE if the note exceeds COUNTERS_NOTE_MAX bytes, ERR_NOMEM */
ERR_RESULT enum err counters_accept(struct counters *c,
                                    const struct publisher *by,
                                    const struct statement *s,
                                    const char *signature, const char *note);

/* Record a statement that this host cannot verify, unless its key id has a higher counter for the
 * object. Only counters_visit() returns the record. ERR_PARSE, ERR_INVALID, ERR_LIMIT, ERR_NOMEM */
ERR_RESULT enum err counters_note_unverified(struct counters *c,
                                             const struct statement *s,
                                             const char *signature);

/* Visit all records, in no particular order. */
void counters_visit(const struct counters *c,
                    void (*visit)(const struct accepted *a, void *arg),
                    void *arg);

bool counters_are_saved(const struct counters *c);
/* Replace the file atomically and durably, if a record has changed. After a failure the records
 * still apply in memory. The errors are those of buf_save(). */
ERR_RESULT enum err counters_save(struct counters *c);
