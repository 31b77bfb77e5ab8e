/* The temporary cluster of `firn demo`.
 *
 * Thread: main. Each function that can fail returns ERR_CANCELLED after Ctrl-C. */
#pragma once

#include <limits.h>
#include <sys/types.h>

#include "cli/util/cli.h"

enum demo_name { ATLAS, BIRCH, CEDAR, ELM, GROVE, DEMO_NODES };

struct demo_node {
    pid_t pid; /* 0: not started */
    char url[64];
    char data_dir[PATH_MAX + 32];
    struct cli cli; /* has the owner token */
};

struct demo {
    char dir[PATH_MAX];     /* "": not created */
    char program[PATH_MAX]; /* path of firnd */
    struct demo_node nodes[DEMO_NODES];
    pid_t lock_holder; /* 0: not started */
    unsigned release;  /* the minor number of the latest rolled-out version */
};

/* ---- nodes.c ---- */

/* Start the nodes in a new temporary directory, which becomes the working directory, and form
 * the cluster. demo_stop() must follow, also after a failure. */
ERR_RESULT enum err demo_start(struct demo *d, struct errmsg *em);

/* End all processes, and delete the directory. */
void demo_stop(struct demo *d);

/* Start `firn` with the NULL-terminated `args` as the owner of a node. Its standard error goes to
 * the descriptor `errors`, or nowhere if that is -1. Returns the pid, or -1. */
pid_t demo_spawn(const struct demo_node *n, const char *const *args,
                 int errors);

/* The same, and wait for the command. ERR_REFUSED: it failed; `em` has its message. */
ERR_RESULT enum err demo_run(const struct demo_node *n, const char *const *args,
                             struct errmsg *em);

/* Returns false after Ctrl-C. */
bool demo_sleep(unsigned ms);

/* ---- samples.c ---- */

/* Add the files, images and keys, and start the first rollout. */
ERR_RESULT enum err demo_add_samples(struct demo *d, struct errmsg *em);

/* Start another rollout whenever the previous one has ended, until Ctrl-C. */
void demo_roll_out(struct demo *d);
