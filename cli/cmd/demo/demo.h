/* The temporary cluster of `firn demo`.
 *
 * Thread: main. Each function that can fail returns ERR_CANCELLED after Ctrl-C. */
#pragma once

#include <limits.h>
#include <sys/types.h>

#include "cli/client/api.h"

#define DEMO_CHILDREN_MAX 8

enum demo_name {
    ATLAS,
    BIRCH,
    CEDAR,
    ELM,
    GROVE,
    HAZEL,
    LARCH,
    MAPLE,
    OAK,
    DEMO_NODES
};
#define DEMO_FULL_MEMBERS 3 /* the other nodes are consumers */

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
    pid_t children[DEMO_CHILDREN_MAX]; /* those that run beside the nodes */
    size_t children_len;
    unsigned versions_added; /* of the image webserver */
    char version[32];        /* the latest one, as NAME:VERSION */
};

/* ---- nodes.c ---- */

/* Start the nodes in a new temporary directory, which becomes the working directory, and form
 * the cluster. demo_stop() must follow, also after a failure. */
ERR_RESULT enum err demo_start(struct demo *d, struct errmsg *em);

/* End all processes, and delete the directory. */
void demo_stop(struct demo *d);

/* Make the calling child process end with the demo, and clear its environment, so that the
 * settings and logins for another node do not apply. Returns false if that fails. */
bool demo_isolate_child(void);

/* demo_stop() will end this process before the nodes. A `pid` of -1 is ignored. */
void demo_add_child(struct demo *d, pid_t pid);

/* Start `firn` with the NULL-terminated `args` as the owner of a node. Its standard error goes to
 * the descriptor `errors`, or nowhere if that is -1. Returns the pid, or -1. */
pid_t demo_spawn(const struct demo_node *n, const char *const *args,
                 int errors);

/* The same, and wait for the command. ERR_REFUSED: it failed; `em` has its message. */
ERR_RESULT enum err demo_run(const struct demo_node *n, const char *const *args,
                             struct errmsg *em);

/* Returns false after Ctrl-C. */
bool demo_sleep(unsigned ms);

/* ---- service.c ---- */

/* Start an HTTP server on 127.0.0.1, at a port that the system chooses. */
ERR_RESULT enum err demo_start_service(struct demo *d, unsigned *port,
                                       struct errmsg *em);

/* ---- samples.c ---- */

/* Add the files, images, keys, a configuration and a service, and the version to release first. */
ERR_RESULT enum err demo_add_samples(struct demo *d, struct errmsg *em);

/* Release one version after another to all nodes, until Ctrl-C. */
void demo_roll_out(struct demo *d);
