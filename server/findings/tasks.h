/* Work in the background: how often each task ran, and what went wrong. The
 * modules count; here it is brought together, and a task that failed becomes
 * an event and an entry in a ring of the last errors.
 *
 * Thread: the loop. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "peers/peers.h"

struct diag;
struct daemon;

#define DIAG_MAX_ERRORS 200
#define DIAG_MAX_TASKS 24
#define DIAG_NAME_SIZE 32

struct diag_error {
    uint64_t wall_ms;
    char task[DIAG_NAME_SIZE];
    char text[256];
};

struct diag_task {
    char name[DIAG_NAME_SIZE];
    struct peers_task_state state;
};

/* Called for each recorded error. `e` is borrowed. */
typedef void diag_error_fn(struct daemon *daemon, const struct diag_error *e);

ERR_RESULT enum err diag_new(struct daemon *daemon, diag_error_fn *on_error,
                             struct diag **out);
void diag_free(struct diag *d); /* may be NULL */

/* A task failed. Copies. */
void diag_note(struct diag *d, const char *task, const char *text);

/* The same of a task that is told of as it fails. */
enum diag_told { DIAG_TRANSFERS, DIAG_DOC_SYNCS, DIAG_TOLD };
void diag_told(struct diag *d, enum diag_told task, const char *text);
/* The task's latest error no longer applies. It stays in diag_errors(). */
void diag_forget(struct diag *d, enum diag_told task);

/* Ask the modules which of their tasks failed since the last time; of several
 * failures of one task in between one is noted. About once a second. */
void diag_look(struct diag *d);

/* All tasks now; at most DIAG_MAX_TASKS. Returns how many. */
size_t diag_tasks(struct diag *d, struct diag_task *out);

/* The newest first; at most DIAG_MAX_ERRORS. Returns how many. */
size_t diag_errors(const struct diag *d, struct diag_error *out);
uint64_t diag_total(const struct diag *d); /* noted in all */

/* [any] The kind of object that the errors of a task can name. */
enum acl_kind diag_task_kind(const char *task);
#define DIAG_HIDDEN "This login may not read the details."

/* [any] Was this time within the last ten minutes? */
bool diag_is_recent(uint64_t wall_ms);
