/* What the queue of transfers keeps over a restart: rows of transfers and of the
 * peers that they are fetched from.
 *
 * Hashes and ids are stored as hex and all else as text or numbers, so that
 * sqlite3 shows to people what was fetched from whom. */
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "store/store_int.h"

struct transfer_rows {
    struct store_transfer
        *rows; /* to be saved, or found; NULL: out of memory */
    size_t len, max_ended;
    uint64_t last_id;
    uint32_t tag;
    store_done_fn *done;
    store_transfers_fn *found;
    void *arg;
};

/* ---- loading --------------------------------------------------------------*/

static bool read_import(sqlite3_stmt *st, struct store_import *i)
{
    return db_column_text(st, 25, i->url, sizeof i->url) &&
           db_column_text(st, 26, i->image, sizeof i->image) &&
           db_column_text(st, 27, i->checksum, sizeof i->checksum) &&
           db_column_text(st, 28, i->etag, sizeof i->etag) &&
           db_column_text(st, 29, i->key, sizeof i->key);
}

static bool read_transfer(sqlite3_stmt *st, struct store_transfer *t)
{
    char hash[HASH_TEXT_SIZE];

    *t = (struct store_transfer){0};
    t->id = db_column_u64(st, 0);
    t->is_sequence = sqlite3_column_int(st, 2) != 0;
    t->rank = sqlite3_column_int64(st, 6);
    t->max_bps = db_column_u64(st, 7);
    t->deadline_ms = db_column_u64(st, 8);
    t->attempts = db_column_u64(st, 10);
    t->size = db_column_u64(st, 11);
    t->done = db_column_u64(st, 12);
    t->fetched = db_column_u64(st, 13);
    t->created_ms = db_column_u64(st, 16);
    t->started_ms = db_column_u64(st, 17);
    t->ended_ms = db_column_u64(st, 18);
    t->copied = db_column_u64(st, 21);
    t->wire = db_column_u64(st, 22);
    t->saved_zeros = db_column_u64(st, 23);
    t->saved_compression = db_column_u64(st, 24);
    return t->id != 0 && db_column_text(st, 1, hash, sizeof hash) &&
           hash_parse(hash, &t->hash) == ERR_OK &&
           db_column_text(st, 3, t->tag, sizeof t->tag) &&
           db_column_text(st, 4, t->state, sizeof t->state) &&
           db_column_text(st, 5, t->priority, sizeof t->priority) &&
           db_column_text(st, 19, t->keep, sizeof t->keep) &&
           db_column_text(st, 20, t->base, sizeof t->base) &&
           db_column_text(st, 9, t->first, sizeof t->first) &&
           db_column_text(st, 14, t->err, sizeof t->err) &&
           db_column_text(st, 15, t->error, sizeof t->error) &&
           db_column_text(st, 30, t->request_id, sizeof t->request_id) &&
           read_import(st, &t->import);
}

static enum err read_transfers(struct db *db, struct transfer_rows *r)
{
    sqlite3_stmt *st = db_stmt(db, DB_TRANSFER_LIST);
    size_t cap = 0;
    enum err e;

    while (db_next(db, st, &e)) {
        e = ARRAY_GROW(r->rows, r->len, cap);
        if (e != ERR_OK)
            break;
        if (read_transfer(st, &r->rows[r->len]))
            r->len++;
    }
    sqlite3_reset(st);
    return e;
}

static bool read_peer(sqlite3_stmt *st, struct store_transfer_peer *p)
{
    p->bytes = db_column_u64(st, 3);
    return db_column_node(st, 0, p->id) &&
           db_column_text(st, 1, p->addrs, sizeof p->addrs) &&
           db_column_text(st, 2, p->state, sizeof p->state) &&
           db_column_text(st, 4, p->err, sizeof p->err) &&
           db_column_text(st, 5, p->error, sizeof p->error);
}

/* The array grows one by one, since most transfers have one peer. */
static enum err read_peers(struct db *db, struct store_transfer *t)
{
    sqlite3_stmt *st = db_stmt(db, DB_TRANSFER_PEER_LIST);
    struct store_transfer_peer *all;
    enum err e;

    db_bind_u64(st, 1, t->id);
    sqlite3_bind_int(st, 2, STORE_TRANSFER_PEERS);
    while (db_next(db, st, &e)) {
        all = reallocarray(t->peers, t->peers_len + 1, sizeof *all);
        if (all == NULL) {
            e = ERR_NOMEM;
            break;
        }
        t->peers = all;
        if (read_peer(st, &all[t->peers_len]))
            t->peers_len++;
    }
    sqlite3_reset(st);
    return e;
}

/* The largest id that was ever given; 0: none. */
static enum err read_last_id(struct db *db, uint64_t *out)
{
    sqlite3_stmt *st = db_stmt(db, DB_TRANSFER_LAST);
    enum err e = db_find(db, st);

    *out = e == ERR_OK ? db_column_u64(st, 0) : 0;
    sqlite3_reset(st);
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

/* Delete the transfers that have ended, except the last `max`. */
static enum err trim_transfers(struct db *db, size_t max)
{
    sqlite3_stmt *st = db_stmt(db, DB_TRANSFER_TRIM);
    enum err e;

    db_bind_u64(st, 1, max);
    e = db_done(db, st);
    return e == ERR_OK ? db_done(db, db_stmt(db, DB_TRANSFER_PEER_TRIM)) : e;
}

static enum err load_transfers(struct db *db, void *arg)
{
    struct transfer_rows *r = arg;
    int64_t tag;
    enum err e = db_named(db_meta_get(db, "transfer_tag", &tag));

    if (e != ERR_OK)
        return e;
    r->tag = (uint32_t)tag & 0xffffff;
    e = trim_transfers(db, r->max_ended);
    if (e == ERR_OK)
        e = read_last_id(db, &r->last_id);
    if (e == ERR_OK)
        e = read_transfers(db, r);
    for (size_t i = 0; e == ERR_OK && i < r->len; i++)
        e = read_peers(db, &r->rows[i]);
    return e;
}

static void answer_load(enum err e, void *arg)
{
    struct transfer_rows *r = arg;
    struct store_transfers all = {0};

    if (e == ERR_OK)
        all = (struct store_transfers){
            .tag = r->tag, .last_id = r->last_id, .at = r->rows, .len = r->len};
    r->found(e, &all, r->arg);
    for (size_t i = 0; i < r->len; i++)
        free(r->rows[i].peers);
    free(r->rows);
}

void store_transfer_load(struct store *s, size_t max_ended,
                         store_transfers_fn *done, void *arg)
{
    struct transfer_rows r = {.max_ended = max_ended <= INT64_MAX ? max_ended
                                                                  : INT64_MAX,
                              .found = done,
                              .arg = arg};

    store_step_copy(s, STORE_WRITE, load_transfers, answer_load, &r, sizeof r);
}

/* ---- saving and deleting --------------------------------------------------*/

static enum err delete_peers(struct db *db, uint64_t id)
{
    sqlite3_stmt *st = db_stmt(db, DB_TRANSFER_PEER_DELETE);

    db_bind_u64(st, 1, id);
    return db_done(db, st);
}

static enum err add_peer(struct db *db, uint64_t id, size_t place,
                         const struct store_transfer_peer *p)
{
    sqlite3_stmt *st = db_stmt(db, DB_TRANSFER_PEER_ADD);
    char hex[NODE_ID_HEX_SIZE];

    db_bind_u64(st, 1, id);
    db_bind_u64(st, 2, place);
    db_bind_text(st, 3, db_node_text(p->id, hex));
    db_bind_text(st, 4, p->addrs);
    db_bind_text(st, 5, p->state);
    db_bind_u64(st, 6, p->bytes);
    db_bind_text(st, 7, p->err);
    db_bind_text(st, 8, p->error);
    return db_done(db, st);
}

static enum err set_transfer(struct db *db, const struct store_transfer *t)
{
    sqlite3_stmt *st = db_stmt(db, DB_TRANSFER_SET);
    char hash[HASH_TEXT_SIZE];

    hash_format(&t->hash, hash);
    db_bind_u64(st, 1, t->id);
    db_bind_text(st, 2, hash);
    sqlite3_bind_int(st, 3, t->is_sequence);
    db_bind_text(st, 4, t->tag);
    db_bind_text(st, 5, t->state);
    db_bind_text(st, 6, t->priority);
    sqlite3_bind_int64(st, 7, t->rank);
    db_bind_u64(st, 8, t->max_bps);
    db_bind_u64(st, 9, t->deadline_ms);
    db_bind_text(st, 10, t->first);
    db_bind_u64(st, 11, t->attempts);
    db_bind_u64(st, 12, t->size);
    db_bind_u64(st, 13, t->done);
    db_bind_u64(st, 14, t->fetched);
    db_bind_text(st, 15, t->err);
    db_bind_text(st, 16, t->error);
    db_bind_u64(st, 17, t->created_ms);
    db_bind_u64(st, 18, t->started_ms);
    db_bind_u64(st, 19, t->ended_ms);
    db_bind_text(st, 20, t->keep);
    db_bind_text(st, 21, t->base);
    db_bind_u64(st, 22, t->copied);
    db_bind_u64(st, 23, t->wire);
    db_bind_u64(st, 24, t->saved_zeros);
    db_bind_u64(st, 25, t->saved_compression);
    db_bind_text(st, 26, t->import.url);
    db_bind_text(st, 27, t->import.image);
    db_bind_text(st, 28, t->import.checksum);
    db_bind_text(st, 29, t->import.etag);
    db_bind_text(st, 30, t->import.key);
    db_bind_text(st, 31, t->request_id);
    return db_done(db, st);
}

static enum err save_transfer(struct db *db, void *arg)
{
    const struct store_transfer *t = ((struct transfer_rows *)arg)->rows;
    enum err e = t != NULL ? set_transfer(db, t) : ERR_NOMEM;

    if (e == ERR_OK)
        e = delete_peers(db, t->id);
    for (size_t i = 0; e == ERR_OK && i < t->peers_len; i++)
        e = add_peer(db, t->id, i, &t->peers[i]);
    return e;
}

static void answer_done(enum err e, void *arg)
{
    struct transfer_rows *r = arg;

    free(r->rows);
    if (r->done != NULL)
        r->done(e, r->arg);
}

/* One block of memory: the row, then its peers. NULL: out of memory. */
static struct store_transfer *copy_transfer(const struct store_transfer *t)
{
    size_t peers_size = t->peers_len * sizeof *t->peers;
    struct store_transfer *copy = malloc(sizeof *copy + peers_size);

    if (copy == NULL)
        return NULL;
    *copy = *t;
    copy->peers = (struct store_transfer_peer *)(copy + 1);
    if (peers_size > 0)
        memcpy(copy->peers, t->peers, peers_size);
    return copy;
}

void store_transfer_save(struct store *s, const struct store_transfer *t,
                         store_done_fn *done, void *arg)
{
    struct transfer_rows r = {
        .rows = copy_transfer(t), .done = done, .arg = arg};

    store_step_copy(s, STORE_WRITE, save_transfer, answer_done, &r, sizeof r);
}

static enum err delete_transfer(struct db *db, void *arg)
{
    uint64_t id = *(uint64_t *)arg;
    sqlite3_stmt *st;
    enum err e = delete_peers(db, id);

    if (e != ERR_OK)
        return e;
    st = db_stmt(db, DB_TRANSFER_DELETE);
    db_bind_u64(st, 1, id);
    return db_done(db, st);
}

void store_transfer_delete(struct store *s, uint64_t id)
{
    store_step_copy(s, STORE_WRITE, delete_transfer, NULL, &id, sizeof id);
}
