/* What the peer table keeps over a restart: rows of peers and of their addresses.
 *
 * Rows that make no sense are left out of the list: people may have edited them,
 * and a node can learn all of their contents again. */
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "store/store_int.h"

struct peer_request {
    uint8_t id[32];           /* to be deleted */
    struct store_peer *peers; /* to be saved, or found; NULL: out of memory */
    size_t len, limit;
    store_done_fn *done;
    store_peers_fn *found;
    void *arg;
};

/* ---- listing --------------------------------------------------------------*/

static bool read_peer(sqlite3_stmt *st, struct store_peer *out)
{
    *out = (struct store_peer){0};
    out->is_pinned = sqlite3_column_int(st, 5) != 0;
    out->is_banned = sqlite3_column_int(st, 6) != 0;
    out->reputation = sqlite3_column_int(st, 7);
    out->first_seen_ms = db_column_u64(st, 8);
    out->last_seen_ms = db_column_u64(st, 9);
    out->last_connected_ms = db_column_u64(st, 10);
    return db_column_node(st, 0, out->id) &&
           db_column_text(st, 1, out->kind, sizeof out->kind) &&
           db_column_text(st, 2, out->name, sizeof out->name) &&
           db_column_text(st, 3, out->agent, sizeof out->agent) &&
           db_column_text(st, 4, out->discovered_by, sizeof out->discovered_by);
}

static enum err read_peers(struct db *db, struct peer_request *r)
{
    sqlite3_stmt *st = db_stmt(db, DB_PEER_LIST);
    size_t cap = 0;
    enum err e;

    db_bind_u64(st, 1, r->limit);
    while (db_next(db, st, &e)) {
        e = ARRAY_GROW(r->peers, r->len, cap);
        if (e != ERR_OK)
            break;
        if (read_peer(st, &r->peers[r->len]))
            r->len++;
    }
    sqlite3_reset(st);
    return e;
}

static enum err read_addrs(struct db *db, struct store_peer *p)
{
    sqlite3_stmt *st = db_stmt(db, DB_PEER_ADDR_LIST);
    char hex[NODE_ID_HEX_SIZE];
    enum err e;

    db_bind_text(st, 1, db_node_text(p->id, hex));
    db_bind_u64(st, 2, STORE_PEER_ADDRS);
    while (db_next(db, st, &e) && p->addrs_len < STORE_PEER_ADDRS) {
        struct store_peer_addr *a = &p->addrs[p->addrs_len];

        a->seen_ms = db_column_u64(st, 2);
        a->last_ok_ms = db_column_u64(st, 3);
        if (db_column_text(st, 0, a->addr, sizeof a->addr) &&
            db_column_text(st, 1, a->source, sizeof a->source))
            p->addrs_len++;
    }
    sqlite3_reset(st);
    return e;
}

static enum err list_peers(struct db *db, void *arg)
{
    struct peer_request *r = arg;
    enum err e = read_peers(db, r);

    for (size_t i = 0; e == ERR_OK && i < r->len; i++)
        e = read_addrs(db, &r->peers[i]);
    return e;
}

static void answer_list(enum err e, void *arg)
{
    struct peer_request *r = arg;

    if (e == ERR_OK)
        r->found(e, r->peers, r->len, r->arg);
    else
        r->found(e, NULL, 0, r->arg);
    free(r->peers);
}

void store_peer_list(struct store *s, size_t limit, store_peers_fn *done,
                     void *arg)
{
    struct peer_request r = {.limit = limit <= INT64_MAX ? limit : INT64_MAX,
                             .found = done,
                             .arg = arg};

    store_step_copy(s, STORE_READ, list_peers, answer_list, &r, sizeof r);
}

/* ---- saving and deleting --------------------------------------------------*/

static enum err delete_addrs(struct db *db, const char *hex)
{
    sqlite3_stmt *st = db_stmt(db, DB_PEER_ADDR_DELETE);

    db_bind_text(st, 1, hex);
    return db_done(db, st);
}

static enum err add_addr(struct db *db, const char *hex,
                         const struct store_peer_addr *a)
{
    sqlite3_stmt *st = db_stmt(db, DB_PEER_ADDR_ADD);

    db_bind_text(st, 1, hex);
    db_bind_text(st, 2, a->addr);
    db_bind_text(st, 3, a->source);
    db_bind_u64(st, 4, a->seen_ms);
    db_bind_u64(st, 5, a->last_ok_ms);
    return db_done(db, st);
}

static enum err save_peer(struct db *db, void *arg)
{
    const struct store_peer *p = ((struct peer_request *)arg)->peers;
    sqlite3_stmt *st;
    char hex[NODE_ID_HEX_SIZE];
    enum err e;

    if (p == NULL)
        return ERR_NOMEM;
    st = db_stmt(db, DB_PEER_SET);
    db_bind_text(st, 1, db_node_text(p->id, hex));
    db_bind_text(st, 2, p->kind);
    db_bind_text(st, 3, p->name);
    db_bind_text(st, 4, p->agent);
    db_bind_text(st, 5, p->discovered_by);
    sqlite3_bind_int(st, 6, p->is_pinned);
    sqlite3_bind_int(st, 7, p->is_banned);
    sqlite3_bind_int(st, 8, p->reputation);
    db_bind_u64(st, 9, p->first_seen_ms);
    db_bind_u64(st, 10, p->last_seen_ms);
    db_bind_u64(st, 11, p->last_connected_ms);
    e = db_done(db, st);
    if (e == ERR_OK)
        e = delete_addrs(db, hex);
    for (size_t i = 0; e == ERR_OK && i < p->addrs_len; i++)
        e = add_addr(db, hex, &p->addrs[i]);
    return e;
}

static void answer_done(enum err e, void *arg)
{
    struct peer_request *r = arg;

    free(r->peers);
    if (r->done != NULL)
        r->done(e, r->arg);
}

void store_peer_save(struct store *s, const struct store_peer *peer,
                     store_done_fn *done, void *arg)
{
    struct peer_request r = {
        .peers = malloc(sizeof *peer), .done = done, .arg = arg};

    if (r.peers != NULL)
        *r.peers = *peer;
    store_step_copy(s, STORE_WRITE, save_peer, answer_done, &r, sizeof r);
}

static enum err delete_peer(struct db *db, void *arg)
{
    struct peer_request *r = arg;
    sqlite3_stmt *st;
    char hex[NODE_ID_HEX_SIZE];
    enum err e = delete_addrs(db, db_node_text(r->id, hex));

    if (e != ERR_OK)
        return e;
    st = db_stmt(db, DB_PEER_DELETE);
    db_bind_text(st, 1, hex);
    return db_done(db, st);
}

void store_peer_delete(struct store *s, const uint8_t id[static 32],
                       store_done_fn *done, void *arg)
{
    struct peer_request r = {.done = done, .arg = arg};

    memcpy(r.id, id, sizeof r.id);
    store_step_copy(s, STORE_WRITE, delete_peer, answer_done, &r, sizeof r);
}
