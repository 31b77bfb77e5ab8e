/* The members to which this node sends LIST, and the questions that wait for each of them.
 *
 * A member has one request in flight. The questions that arrive meanwhile share the next one, so the
 * number of requests does not grow with the number of clients.
 *
 * Thread: the loop. */
#pragma once

#include "base/list.h"
#include "base/map.h"
#include "crypto/id.h"
#include "server/files/list_wire.h"

/* Links are bounded by peers.max_links. This bounds the other members that a query reaches. */
#define TARGETS_UNLINKED_MAX 32

struct cluster_files;

struct responders {
    struct map by_id;   /* struct responder */
    struct buf targets; /* struct node_id */
    bool has_targets;   /* false: they must be chosen again */
    size_t permanent;   /* other permanent full members; valid with `targets` */
    bool lacks_permanent;   /* one of those is not a target */
    uint64_t warm_until_ms; /* by the loop's clock */
};

/* One question to one member, in the caller's memory. */
struct list_question {
    const struct file_selector *selector; /* both borrowed */
    const struct hash *fingerprint;
    /* Runs once, unless the question is withdrawn. `answer` is NULL if the member did not respond;
     * `wall_ms` is its clock. The function must not start or withdraw a question. */
    void (*done)(struct list_question *q, const struct list_answer *answer,
                 uint64_t wall_ms);
    struct node_id to;
    /* The remaining fields are private. */
    struct list node;
    size_t index; /* in the request that is in flight */
    bool was_repeated;
};

void responders_init(struct cluster_files *f);
void responders_clear(struct cluster_files *f);
/* Forget the members that are idle. Call this once a second. */
void responders_tick(struct cluster_files *f);

/* Links take a moment after a start or a join. Until then, all permanent full members are targets. */
void responders_begin_warm_up(struct cluster_files *f);
/* The member list has changed. */
void responders_forget_targets(struct cluster_files *f);
/* A new link makes earlier failures of that member irrelevant. */
void responders_note_link(struct cluster_files *f, const struct node_id *id,
                          bool is_up);
/* This member has sent LIST. It may be about to write, so it is a target for a while, even unlinked. */
void responders_note_request(struct cluster_files *f, const struct node_id *id);

/* Update `targets`, `permanent` and `lacks_permanent`. ERR_NOMEM */
ERR_RESULT enum err responders_choose_targets(struct cluster_files *f);

/* Is a response likely within FILES_WAIT_MS? If not, a query need not wait for this member. */
bool responders_is_prompt(struct cluster_files *f, const struct node_id *id);

/* Has the member just refused the connection? Each further question would cost a handshake. */
bool responders_is_refusing(struct cluster_files *f, const struct node_id *id);

/* ERR_NOMEM */
ERR_RESULT enum err responders_ask(struct cluster_files *f,
                                   struct list_question *q);
/* Accepts a zeroed question, and one that is done. */
void responders_withdraw(struct list_question *q);
