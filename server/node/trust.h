/* What this node trusts, and what it has refused: the list trust.publishers, the id of the
 * cluster in statements, the counters, and the current refusals.
 *
 * Thread: the loop. `publishers` is constant while the node is open, so any thread may read it. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "base/list.h"
#include "base/map.h"
#include "crypto/id.h"
#include "trust/counters.h"
#include "trust/publishers.h"

#define TRUST_COUNTERS_FILE "counters" /* in the data directory */
#define TRUST_MAX_REFUSALS 10000
#define TRUST_REASON_SIZE 200

struct node;
struct timer;

/* A version, channel or configuration that this node ignores. */
struct trust_refusal {
    struct list link;
    enum statement_kind kind;
    char name[STATEMENT_WORD_SIZE];
    char
        part[STATEMENT_WORD_SIZE]; /* the version or channel; "" for a config */
    char reason[TRUST_REASON_SIZE];
    uint64_t since_ms;     /* wall clock */
    struct node_id writer; /* as the object claims; zero if it names none */
    char
        writer_name[NODE_ID_HEX_SIZE]; /* or else its id; "" if there is none */
};

struct node_trust {
    struct publishers publishers;
    struct counters *counters; /* never NULL while the node is open */
    uint64_t refusals_total;   /* since the start */
    bool has_unlisted;   /* TRUST_MAX_REFUSALS was exceeded in this cluster */
    enum err save_error; /* of the latest attempt to save the counters */
    /* private */
    struct list refusals;
    struct map by_object;
    struct hash refusals_cluster;
    struct timer *save_timer;
    uint64_t saved_ms;
    uint64_t reports_since_ms;
    unsigned reports;
};

/* After the loop and the cluster. ERR_INVALID, and the errors of counters_open() */
ERR_RESULT enum err node_trust_open(struct node *n, struct errmsg *em);
void node_trust_close(struct node *n); /* also if it was never opened */

/* The `cluster` of statements. It changes when the node creates, joins or leaves a cluster. */
void node_trust_cluster(const struct node *n, struct hash *out);

/* ---- channels and configurations ---- */

/* counters_check() with this node's list and clock. It records nothing, so it suits a request
 * that is not yet committed. The caller sets s->cluster. */
ERR_RESULT enum err node_trust_check(const struct node *n,
                                     const struct statement *s,
                                     const char *signature,
                                     const struct publisher **out,
                                     struct errmsg *em);

/* node_trust_check(), then counters_accept() and counters_save(). If the disk fails, the statement
 * is still accepted, and the node retries the write: a refusal would hold the node at an older
 * statement, which is all that a replay could achieve. */
ERR_RESULT enum err node_trust_accept(struct node *n, const struct statement *s,
                                      const char *signature, const char *note,
                                      const struct publisher **out,
                                      struct errmsg *em);

/* Remember a statement under an unprotected name if its counter is ahead of this node's clock. Hosts
 * that protect the name refuse lower counters even after the object is deleted or has expired, so
 * the next publisher must be able to learn this one from any node. */
void node_trust_note_unverified(struct node *n, const struct statement *s,
                                const char *signature);

/* counters_latest() with this node's list. */
const struct accepted *node_trust_latest(const struct node *n,
                                         const struct statement *object);

/* ---- refusals ---- */

/* Report that this node ignores an object. `part` is the version or the channel, or "". `reason` is
 * a clause such as "it is not signed". The first report of an object, and a changed reason, give a
 * log line and an event, at a limited rate. A repeated report is cheap and silent. `writer` may be
 * NULL. */
void node_trust_refuse(struct node *n, enum statement_kind kind,
                       const char *name, const char *part, const char *reason,
                       const struct node_id *writer);
/* The object is acceptable now, or was deleted. Does nothing if it was not refused. A change of
 * the cluster withdraws all refusals. */
void node_trust_withdraw(struct node *n, enum statement_kind kind,
                         const char *name, const char *part);
/* The current refusals, newest first, and their number. */
const struct list *node_trust_refusals(struct node *n, size_t *len);
