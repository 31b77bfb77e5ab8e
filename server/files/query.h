/* A query: one selection from the lists of this node and of other members, merged.
 *
 *     select locally -> ask the members -> wait -> store the newer entries -> done
 *
 * Thread: the loop. */
#pragma once

#include "base/loop.h"
#include "server/files/responders.h"

enum query_purpose {
    QUERY_READ,  /* needs a response where files.h says so */
    QUERY_WRITE, /* needs none, but fails if the clocks of all responders differ from this node's */
    QUERY_LOCAL, /* asks no member */
    QUERY_COMPARE /* asks only `member` */
};

/* In the caller's memory. The caller sets the first group of fields. */
struct list_query {
    struct cluster_files *files;
    enum query_purpose purpose;
    struct file_selector selector;
    bool has_member; /* the query fails unless this member responds */
    struct node_id member;
    /* Runs once, and inside query_start() only with ERR_CLOSED or ERR_NOMEM. The errors are those of
     * files.h. The function may start the query again. */
    void (*done)(struct list_query *q, enum err e);

    /* The results, until the next start. `merged` may have entries after its end. It is empty for a
     * write without other members. */
    struct file_selection merged;
    size_t unheard;   /* see struct file_found */
    bool is_unstored; /* this node could not store a newer entry */
    struct errmsg em;

    /* The remaining fields are private. */
    struct list node; /* in struct list_queries */
    struct defer step;
    struct file_select select;
    struct hash fingerprint;
    struct buf news;
    struct query_question *questions;
    size_t questions_len;
    size_t open,
        awaited; /* questions without a result; those of prompt members */
    size_t responded,
        agreed; /* members; those whose clock is close to this node's */
    bool needs_response, has_member_responded, has_demoted;
    enum err err;
    int64_t home;      /* that the list had when the query began */
    uint64_t asked_ms; /* by the loop's clock */
};

struct list_queries {
    struct list paused;  /* during a move of the list */
    struct list waiting; /* for members, the oldest first */
    struct timer *timer;
};

/* ERR_NOMEM */
ERR_RESULT enum err queries_init(struct cluster_files *f);
void queries_clear(struct cluster_files *f);
/* The move of the list has ended. */
void queries_resume(struct cluster_files *f);

/* Is a stored entry too far ahead of the clock? A query demotes it if the members confirm that clock. */
bool queries_have_future_entries(const struct cluster_files *f);

/* The private fields and the results must be zero at the first start. */
void query_start(struct list_query *q);
/* Free the results of a query that is not running. */
void query_clear(struct list_query *q);
