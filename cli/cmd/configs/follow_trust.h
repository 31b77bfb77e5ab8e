/* The follower's own check of signatures. It keeps two files in the private folder:
 *
 *     trust     a JSON object: `publishers` (entries as in trust.publishers), `given` (they are from
 *               --publisher), and the `cluster` of the first accepted statement
 *     counters  see trust/counters.h
 *
 * Once `trust` exists, every revision needs a signature, even if no key is left. Only
 * `--publisher none` deletes that file.
 *
 * Thread: main. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "base/err.h"

struct counters;
struct opts;
struct revision;
struct target;

/* Starts zeroed. */
struct follow_trust {
    const struct target *target;
    const char *name;
    json_t *state; /* the file `trust`, or NULL */
    struct counters *counters;
};

/* Read the files, and apply --publisher and the host's settings. `t` is locked, and is borrowed like
 * `name`. The caller always calls follow_trust_close().
 *   ERR_INVALID  a key of --publisher is malformed
 * Other errors are those of target_open(). */
ERR_RESULT enum err follow_trust_open(struct follow_trust *trust,
                                      const struct target *t, const char *name,
                                      const struct opts *o, struct errmsg *em);
void follow_trust_close(struct follow_trust *trust);

/* Read the host's settings again. If they or the follower require a signature, check that of `r`,
 * store its counter, and set `r->is_signed`.
 *   ERR_CONFLICT  the follower refuses the revision
 * Other errors are those of the file system. */
ERR_RESULT enum err follow_trust_check(struct follow_trust *trust,
                                       struct revision *r, struct errmsg *em);
