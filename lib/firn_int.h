/* Inside libfirn: calls from the threads of a program to the loop of a node.
 *
 *     thread of the program              thread of the node
 *     call_run() ── mail ──────────────> call.run: starts what is to be done
 *     waits                              ... the callback of a module
 *     returns <───────────────────────── call_finish()
 *
 * A call is on the stack of its caller, who waits until it is finished. So it needs no
 * memory, and is finished exactly once. Modules that cannot be interrupted get a
 * struct patient as the argument of their callback instead of the call. */
#pragma once

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <sys/types.h>

#include "base/err.h"
#include "base/list.h"
#include "base/mailbox.h"
#include "crypto/hash.h"
#include "crypto/id.h"
#include "documents/documents.h"
#include "lib/firn.h"
#include "server/config/config.h"
#include "server/node/node.h"

struct doc;
struct transfer_request;

/* Values that were written here, until firn_doc_sync() has waited for others to have
 * them; of many the last ones. */
#define WRITTEN_MAX 16

struct firn_node {
    struct config config;
    struct node *engine; /* the loop's, but for the store's [any] functions */
    struct mailbox *mailbox;
    pthread_t thread;
    pid_t pid; /* after fork() another one */
    char id[NODE_ID_HEX_SIZE];
    atomic_bool is_stopping;

    /* The loop's. */
    struct list waiting;           /* struct node_call that firn_stop() ends */
    struct list gets;              /* struct get_call: get.c */
    struct list watches;           /* struct firn_watch: watch.c */
    struct docs_listener listener; /* for them */
    struct {
        struct hash hash;
        uint64_t size;
    } written[WRITTEN_MAX];
    size_t written_len; /* ever; the oldest make room */

    pthread_mutex_t lock;
    struct list parts; /* struct part; locked */
};

/* ---- calls -----------------------------------------------------------------*/

struct node_call {
    struct mail mail; /* private, as the next four */
    struct list waiting;
    pthread_mutex_t lock;
    pthread_cond_t changed;
    bool is_finished; /* locked */

    struct firn_node *node;
    void (*run)(struct node_call *c); /* on the loop */
    /* On the loop: stop waiting and finish the call. NULL: it ends by itself soon. */
    void (*interrupt)(struct node_call *c);
    bool is_cleanup; /* runs also after firn_stop() */

    enum err err; /* the answer */
    struct errmsg em;
};

/* [any but the loop's] Run it on the loop and wait. ERR_CLOSED after firn_stop(). */
ERR_RESULT enum err call_run(struct node_call *c);

/* The same in two steps, for a caller who has something to do meanwhile. */
void call_start(struct node_call *c);
/* False: it is not finished after `max_ms`. */
bool call_wait(struct node_call *c, unsigned max_ms);

/* [loop] The caller goes on: `c` is gone. */
void call_finish(struct node_call *c, enum err e);
/* The same as the callback of a module. */
void call_done(enum err e, void *call);

/* [loop] The argument for a callback that comes in any case, also after the call was
 * interrupted. NULL: no memory, and the call is finished. */
struct patient {
    struct node_call *call; /* NULL: interrupted */
};
struct patient *patient_new(struct node_call *c);
/* The call, or NULL. Frees the patient. */
struct node_call *patient_end(struct patient *p);

/* ---- what a program opens --------------------------------------------------*/

/* An add, a reader or a watch. If the node closes first, `end` releases what they have of
 * it, and only their own memory is left. */
struct part {
    struct list list;            /* of the node; locked */
    struct firn_node *node;      /* NULL: it is closed */
    void (*end)(struct part *p); /* not on the loop */
};

void part_open(struct part *p, struct firn_node *node,
               void (*end)(struct part *p));
/* Calls `end` unless the node did. */
void part_close(struct part *p);

/* ---- results ---------------------------------------------------------------*/

/* Translate, and fill `error`. `em` may be NULL or empty; `what` is what was being done. */
enum firn_status report(struct firn_error *error, enum err e,
                        const struct errmsg *em, const char *what);

/* ERR_INVALID after fork(), ERR_CLOSED after firn_stop(). */
ERR_RESULT enum err check_node(const struct firn_node *node, struct errmsg *em);

/* ---- between the files -----------------------------------------------------*/

/* [any] Fill in `c` from the arguments of firn_open() and the directory's member list. The caller
 * clears `c`, also after a failure. The errors are those of config_set() and cluster_file_load(). */
ERR_RESULT enum err library_read_settings(struct config *c,
                                          const char *data_dir,
                                          const char *const *settings,
                                          struct errmsg *em);

/* [loop] If the node has a member list, let non-members use a ticket for this blob or document.
 * The errors are those of node_access_add_ticket(). */
ERR_RESULT enum err library_open_share(struct firn_node *node,
                                       const struct hash *id, bool is_doc);

/* [loop] Listeners of the modules. */
void gets_listen(struct firn_node *node);
void watches_listen(struct firn_node *node);
/* [loop] Nobody waits for events any more. */
void watches_stop(struct firn_node *node);

/* The handle of a blob that is here: the caller's reference. ERR_NOT_FOUND: not all of it
 * is. */
ERR_RESULT enum err open_blob(struct firn_node *node, const struct hash *h,
                              struct blob **out);

/* Read bytes of such a blob. */
ERR_RESULT enum err read_blob(struct blob *b, uint64_t at, void *out,
                              size_t len, uint64_t *checked_to);

/* All of it, in order. In an empty regular file, zeros become holes. */
ERR_RESULT enum err copy_blob(struct blob *b, int fd);

/* Do `bytes` fit on the file system of `fd`, which is `path`? ERR_NO_SPACE: `em` names
 * the sizes. */
ERR_RESULT enum err check_space(int fd, uint64_t bytes, const char *path,
                                struct errmsg *em);

/* Write a blob that is here to a file, or a collection to a file or a folder. */
ERR_RESULT enum err export_hash(struct firn_node *node, const struct hash *h,
                                const char *path, struct errmsg *em);
ERR_RESULT enum err export_collection(struct firn_node *node,
                                      const struct hash *h, const char *path,
                                      struct errmsg *em);

/* Hash and write a value of a document. The add is yet to be finished. */
ERR_RESULT enum err store_bytes(struct firn_node *node, const void *bytes,
                                size_t len, struct store_add **add);
