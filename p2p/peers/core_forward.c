/* A member's part in the lookup of another member, the origin.
 *
 *   QUERY    forward it to the children that it names, and check the local store
 *   REPORT   collect the results of the children
 *   flush    send the collected results to the parent: when all have arrived, when one of
 *            them is a match, and after COLLECT_MS, so that a dead child delays no other result
 *
 * A member that this node cannot reach gets no result. The origin notices the gap.
 *
 * The origin's identity is only claimed, and the forwarding members read the report. A report
 * therefore never says more than every node on the path may know; see check_store(). */
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "peers/core_int.h"

#define COLLECT_MS 200
#define EXPIRE_MS 3000
#define MAX_FORWARDS 256

struct forward_child {
    uint64_t conn;
    size_t left; /* results that it may still send */
};

struct core_forward {
    struct list node;       /* core.forwards, oldest first */
    uint64_t conn, request; /* of the parent */
    uint64_t number;        /* the request number towards the children */
    uint64_t begun_ms;
    bool is_checking; /* the local result is outstanding */
    bool has_match;   /* among `results` */
    struct node_result *results;
    size_t results_len, results_cap;
    size_t children_len; /* that have not sent their last report */
    struct forward_child children[];
};

struct core_conn *core_query_link(const struct core *c,
                                  const struct node_id *id)
{
    const struct core_peer *cp = core_find(c, id);
    struct core_conn *conn = cp != NULL ? core_conn(c, cp->p.conn) : NULL;

    return conn != NULL && core_may(c, conn, PEER_SEES_NAMES) ? conn : NULL;
}

static void send_report(struct core *c, uint64_t conn_number, uint64_t request,
                        const struct node_result *results, size_t len,
                        bool is_last)
{
    const struct core_conn *conn = core_conn(c, conn_number);
    size_t at = 0;

    if (conn == NULL || conn->is_closing)
        return;
    do {
        size_t n = len - at < NODE_LIST_MAX ? len - at : NODE_LIST_MAX;
        size_t begin = core_begin(c);

        core_send(c, conn, begin,
                  node_write_report(&c->out->bytes, request,
                                    is_last && at + n == len,
                                    n > 0 ? results + at : NULL, n));
        at += n;
    } while (at < len);
}

static void free_forward(struct core *c, struct core_forward *f)
{
    list_remove(&f->node);
    c->forwards_len--;
    free(f->results);
    free(f);
}

/* May free `f`. */
static void flush_if_due(struct core *c, struct core_forward *f)
{
    uint64_t age_ms = c->now - f->begun_ms;
    bool is_last =
        (!f->is_checking && f->children_len == 0) || age_ms >= EXPIRE_MS;

    if (!is_last &&
        (f->results_len == 0 || (!f->has_match && age_ms < COLLECT_MS)))
        return;
    send_report(c, f->conn, f->request, f->results, f->results_len, is_last);
    f->results_len = 0;
    f->has_match = false;
    if (is_last)
        free_forward(c, f);
}

/* Without memory the result is lost, as if its member had not been reached. */
static void add_result(struct core_forward *f, const struct node_result *r)
{
    if (ARRAY_GROW(f->results, f->results_len, f->results_cap) != ERR_OK)
        return;
    f->results[f->results_len++] = *r;
    f->has_match |= r->have.state == NODE_HAVE_WHOLE;
}

static void add_own_result(const struct core *c, struct core_forward *f,
                           const struct node_have *have)
{
    struct node_result r = {.id = c->self, .is_withheld = have == NULL};

    if (have != NULL)
        r.have = *have;
    if (c->cfg.is_exchange_on &&
        (r.is_withheld || r.have.state != NODE_HAVE_NOT))
        for (;
             r.addrs_len < c->own_addrs_len && r.addrs_len < NODE_RESULT_ADDRS;
             r.addrs_len++)
            r.addrs[r.addrs_len] = c->own_addrs[r.addrs_len];
    add_result(f, &r);
}

static bool reads_blobs(const struct core *c, const struct node_id *id)
{
    return !core_is_banned(c, id) &&
           (c->cfg.may == NULL ||
            c->cfg.may(id, PEER_READS_AS_MEMBER, c->cfg.may_arg));
}

/* The access rule applies to the origin:
 *
 *   it admits the whole path       report what the store has
 *   it does not admit the origin   report only shared blobs, which every peer may read
 *   it admits the origin, but      withhold the result, whatever the store has. The origin
 *   not a forwarding member        then asks over a link, which proves its identity */
static void check_store(struct core *c, struct core_forward *f,
                        const struct node_query *q)
{
    const struct node_id *origin = &q->path[0];
    bool is_admitted = reads_blobs(c, origin), is_private = false;
    struct core_action *a;

    for (size_t i = 1; is_admitted && i < q->path_len; i++)
        is_private |= !reads_blobs(c, &q->path[i]);
    /* The admission of a new member may not have arrived here yet. */
    if (is_private || core_is_foreign(c, origin)) {
        add_own_result(c, f, NULL);
        return;
    }
    if (core_is_banned(c, origin)) {
        add_own_result(c, f, &(struct node_have){.state = NODE_HAVE_NOT});
        return;
    }
    a = core_act(c, CORE_DO_MATCH,
                 is_admitted ? &q->path[q->path_len - 1] : origin);
    if (a == NULL)
        return;
    c->hashes[0] = q->hash;
    a->request = f->number;
    a->hashes = c->hashes;
    a->file_name = q->name;
    f->is_checking = true;
}

static void forward_query(struct core *c, struct core_forward *f,
                          const struct node_query *q)
{
    struct node_id path[NODE_PATH_MAX];
    struct node_query next = *q;

    if (q->path_len == NODE_PATH_MAX)
        return;
    memcpy(path, q->path, q->path_len * sizeof *path);
    path[next.path_len++] = c->self;
    next.path = path;
    next.request = f->number;
    for (size_t i = 0; i < q->tree_len; i += 1 + next.tree_len) {
        const struct core_conn *conn = core_query_link(c, &q->tree[i].id);
        size_t begin = core_begin(c);

        next.tree = &q->tree[i + 1];
        next.tree_len = node_branch_len(&q->tree[i]);
        if (conn == NULL)
            continue;
        core_send(c, conn, begin, node_write_query(&c->out->bytes, &next));
        f->children[f->children_len++] = (struct forward_child){
            .conn = conn->number, .left = 1 + next.tree_len};
    }
}

enum err core_read_query(struct core *c, struct core_conn *conn,
                         const struct node_frame *frame)
{
    struct core_forward *f = NULL;
    struct node_query q;
    enum err e = node_read_query(frame, &q);

    if (e != ERR_OK)
        return e;
    if (!node_id_equal(&q.path[q.path_len - 1], &conn->peer->p.id))
        return ERR_PROTO;
    if (c->forwards_len == MAX_FORWARDS)
        c->stats.limits_hit++;
    else if (core_may(c, conn, PEER_SEES_NAMES))
        f = calloc(1, sizeof *f + q.tree_len * sizeof f->children[0]);
    if (f == NULL) {
        send_report(c, conn->number, q.request, NULL, 0, true);
        return ERR_OK;
    }
    f->conn = conn->number;
    f->request = q.request;
    f->number = ++c->last_query;
    f->begun_ms = c->now;
    list_push_back(&c->forwards, &f->node);
    c->forwards_len++;
    forward_query(c, f, &q);
    check_store(c, f, &q);
    flush_if_due(c, f);
    return ERR_OK;
}

static struct core_forward *find_forward(const struct core *c, uint64_t number)
{
    LIST_FOREACH (it, tmp, &c->forwards) {
        struct core_forward *f = LIST_ENTRY(it, struct core_forward, node);

        if (f->number == number)
            return f;
    }
    return NULL;
}

void core_on_matched(struct core *c, const struct core_event *e)
{
    struct core_forward *f = find_forward(c, e->request);

    if (f == NULL || !f->is_checking)
        return;
    f->is_checking = false;
    add_own_result(c, f, e->haves);
    flush_if_due(c, f);
}

static void take_report(struct core *c, struct core_forward *f, uint64_t conn,
                        const struct node_results *r)
{
    struct forward_child *child = f->children;

    while (child < f->children + f->children_len && child->conn != conn)
        child++;
    if (child == f->children + f->children_len)
        return;
    for (size_t i = 0; i < r->len && child->left > 0; i++, child->left--)
        add_result(f, &r->at[i]);
    if (r->is_last)
        *child = f->children[--f->children_len];
    flush_if_due(c, f);
}

enum err core_read_report(struct core *c, struct core_conn *conn,
                          const struct node_frame *frame)
{
    struct node_results *r = malloc(sizeof *r);
    enum err e = r != NULL ? node_read_report(frame, r) : ERR_OK;

    if (r != NULL && e == ERR_OK) {
        struct core_forward *f = find_forward(c, r->request);

        if (f != NULL)
            take_report(c, f, conn->number, r);
        else
            core_lookup_report(c, conn, r);
    }
    free(r);
    return e;
}

void core_poll_forwards(struct core *c)
{
    LIST_FOREACH (it, tmp, &c->forwards) {
        flush_if_due(c, LIST_ENTRY(it, struct core_forward, node));
    }
}

void core_drop_forwards(struct core *c)
{
    LIST_FOREACH (it, tmp, &c->forwards) {
        free_forward(c, LIST_ENTRY(it, struct core_forward, node));
    }
}
