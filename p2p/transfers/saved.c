/* Transfers in the store, so that they outlive the process.
 *
 * A row is written when a transfer enters the queue, is paused or changed,
 * when an attempt fails, and at its end. Not for progress: the store knows
 * how much of a blob is held. `ready` of a transfer runs when its first row
 * is on disk. From transfers_leave() on nothing is written, so the end of
 * the process does not end transfers. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/loop.h"
#include "transfers/transfer_int.h"

/* The first row on its way. Outlives the transfer. */
struct row_put {
    struct transfer *transfer; /* NULL: freed */
    uint64_t id;
};

/* ---- writing ------------------------------------------------------------*/

/* A running transfer is queued again after a restart. */
static const char *kept_state(const struct transfer *t)
{
    if (t->is_transient && t->state < TRANSFER_COMPLETED)
        return transfer_state_name(TRANSFER_CANCELLED);
    return transfer_state_name(t->state == TRANSFER_RUNNING ? TRANSFER_QUEUED
                                                            : t->state);
}

static void write_addrs(const struct node_addr *node, char *out, size_t size)
{
    char text[ADDR_TEXT_SIZE];
    size_t n = 0;

    out[0] = '\0';
    for (size_t i = 0; i < node->len; i++) {
        addr_format(&node->addrs[i], text);
        if (n + strlen(text) + 2 > size)
            return;
        n +=
            (size_t)snprintf(out + n, size - n, "%s%s", i > 0 ? " " : "", text);
    }
}

/* As many as there is room for. */
static void write_first(const struct ranges *first, char *out, size_t size)
{
    char text[2 * 20 + sizeof " -"];
    size_t n = 0;

    out[0] = '\0';
    for (size_t i = 0; i < first->len; i++) {
        size_t len = (size_t)snprintf(
            text, sizeof text, "%s%" PRIu64 "-%" PRIu64, i > 0 ? " " : "",
            first->at[i].begin, first->at[i].end);

        if (len >= size - n)
            return;
        memcpy(out + n, text, len + 1);
        n += len;
    }
}

/* Returns how many there are. */
static size_t write_peers(const struct transfer *t,
                          struct store_transfer_peer *peers)
{
    size_t len = 0;

    for (size_t i = 0; i < t->sources.len; i++) {
        const struct source *s = t->sources.at[i];
        struct store_transfer_peer *p = &peers[len];
        struct transfer_source info;

        if (s->is_second)
            continue;
        len++;
        source_total(&t->sources, i, &info);
        memcpy(p->id, s->node.id.b, sizeof p->id);
        write_addrs(&s->node, p->addrs, sizeof p->addrs);
        snprintf(p->state, sizeof p->state, "%s",
                 source_state_name(info.state));
        p->bytes = info.bytes;
        if (info.err != ERR_OK)
            snprintf(p->err, sizeof p->err, "%s", err_name(info.err));
        snprintf(p->error, sizeof p->error, "%s", info.error);
    }
    return len;
}

/* The table has no column for the file name, so a download uses `image`. A name that was only
 * looked up is omitted until the end, because it would be restored as a requested name. */
static void write_name(const struct transfer *t, struct store_transfer *row)
{
    _Static_assert(sizeof row->import.image >= sizeof t->name,
                   "the column holds any file name");

    if (t->is_name_due || t->state >= TRANSFER_COMPLETED)
        memcpy(row->import.image, t->name, sizeof t->name);
}

static void write_row(const struct transfer *t, struct store_transfer *row,
                      struct store_transfer_peer *peers)
{
    *row = (struct store_transfer){
        .id = t->id,
        .hash = t->hash,
        .is_sequence = t->is_sequence,
        .rank = t->turn.rank,
        .max_bps = t->own.bytes_per_s,
        .deadline_ms = t->deadline_ms,
        .attempts = t->attempts,
        .size = t->size_known ? t->size : 0,
        .done = t->shown,
        .fetched = transfer_fetched(t) - t->sources.tally.to_copied,
        .copied = transfer_copied(t) + t->sources.tally.to_copied,
        .wire = t->sources.tally.wire,
        .saved_zeros = t->sources.tally.zeros,
        .saved_compression = t->sources.tally.compression,
        .created_ms = t->created_ms,
        .started_ms = t->started_ms,
        .ended_ms = t->ended_ms,
        .peers = peers,
        .peers_len = write_peers(t, peers),
    };
    memcpy(row->tag, t->tag, sizeof row->tag);
    memcpy(row->request_id, t->request_id, sizeof row->request_id);
    memcpy(row->error, t->error, sizeof row->error);
    snprintf(row->keep, sizeof row->keep, "%s", transfer_keep_name(t->keep));
    snprintf(row->state, sizeof row->state, "%s", kept_state(t));
    snprintf(row->priority, sizeof row->priority, "%s",
             priority_name(t->turn.priority));
    if (t->err != ERR_OK)
        snprintf(row->err, sizeof row->err, "%s", err_name(t->err));
    if (t->has_base)
        hash_format(&t->base, row->base);
    if (t->import != NULL)
        row->import = t->import->saved;
    else
        write_name(t, row);
    write_first(&t->first, row->first, sizeof row->first);
}

static void warn_not_kept(uint64_t id, enum err e)
{
    log_warn(LOG_BLOBS,
             "transfer %" PRIu64
             " cannot be saved and will not survive a restart: %s",
             id, err_text(e));
}

static void on_first_row(enum err e, void *arg)
{
    struct row_put *put = arg;
    struct transfer *t = put->transfer;

    if (e != ERR_OK && e != ERR_CLOSED)
        warn_not_kept(put->id, e);
    free(put);
    if (t == NULL)
        return;
    t->row_put = NULL;
    if (t->is_row_due)
        transfer_call_ready(t);
}

static void save_row(struct transfer *t, const struct store_transfer *row)
{
    struct store *store = t->transfers->cfg.store;
    struct row_put *put = NULL;

    if (!t->has_row)
        put = calloc(1, sizeof *put);
    t->has_row = true;
    if (put == NULL) {
        store_transfer_save(store, row, NULL, NULL);
        return;
    }
    *put = (struct row_put){.transfer = t, .id = t->id};
    t->row_put = put;
    store_transfer_save(store, row, on_first_row, put);
}

void transfer_save(struct transfer *t)
{
    struct store_transfer *row;
    struct store_transfer_peer *peers;

    if (!t->transfers->is_kept || t->transfers->is_closing)
        return;
    row = malloc(sizeof *row);
    peers = calloc(t->sources.len + 1, sizeof *peers);
    if (row != NULL && peers != NULL) {
        write_row(t, row, peers);
        save_row(t, row);
    } else {
        warn_not_kept(t->id, ERR_NOMEM);
    }
    free(peers);
    free(row);
}

void transfer_forget_row(struct transfer *t)
{
    if (t->row_put != NULL)
        t->row_put->transfer = NULL;
    t->row_put = NULL;
}

void transfer_delete_row(struct transfer *t)
{
    if (t->has_row)
        store_transfer_delete(t->transfers->cfg.store, t->id);
}

/* ---- reading ------------------------------------------------------------*/

static bool parse_state(const char *text, enum transfer_state *out)
{
    for (int s = TRANSFER_QUEUED; s <= TRANSFER_CANCELLED; s++) {
        if (strcmp(text, transfer_state_name((enum transfer_state)s)) == 0) {
            *out = (enum transfer_state)s;
            return true;
        }
    }
    return false;
}

static enum source_state parse_source_state(const char *text)
{
    for (int s = SOURCE_IDLE; s < SOURCE_FAILED; s++) {
        if (strcmp(text, source_state_name((enum source_state)s)) == 0)
            return (enum source_state)s;
    }
    return SOURCE_FAILED;
}

/* An error name of another version may be unknown. */
static enum err parse_err(const char *text)
{
    if (text[0] == '\0')
        return ERR_OK;
    for (int e = 1; e < ERR_COUNT; e++) {
        if (strcmp(text, err_name((enum err)e)) == 0)
            return (enum err)e;
    }
    return ERR_INTERNAL;
}

/* The rows may have been edited: an unreadable address is left out. */
static void read_addrs(const char *text, struct node_addr *out)
{
    char word[ADDR_TEXT_SIZE];
    struct addr a;
    size_t len;

    for (; *text != '\0'; text += len + (text[len] == ' ')) {
        len = strcspn(text, " ");
        if (len == 0 || len >= sizeof word)
            continue;
        memcpy(word, text, len);
        word[len] = '\0';
        if (addr_parse(word, &a, NULL) == ERR_OK &&
            node_addr_add(out, &a) != ERR_OK)
            return;
    }
}

static enum err read_first(const char *text, struct ranges *out)
{
    enum err e = ERR_OK;

    while (e == ERR_OK && *text >= '0' && *text <= '9' &&
           out->len <= TRANSFER_MAX_FIRST) {
        char *end;
        uint64_t from = strtoull(text, &end, 10);
        uint64_t to = *end == '-' ? strtoull(end + 1, &end, 10) : from;

        e = ranges_add(out, from, to);
        text = end + (*end == ' ');
    }
    return e;
}

static enum err read_peers(const struct store_transfer *row, struct transfer *t)
{
    enum err e = ERR_OK;

    for (size_t i = 0; e == ERR_OK && i < row->peers_len; i++) {
        const struct store_transfer_peer *p = &row->peers[i];
        struct transfer_source *info;
        struct node_addr node;
        struct node_id id;

        memcpy(id.b, p->id, sizeof id.b);
        node_addr_init(&node, &id);
        read_addrs(p->addrs, &node);
        e = sources_add(&t->sources, &node);
        if (e != ERR_OK)
            break;
        info = &t->sources.at[i]->info;
        info->state = parse_source_state(p->state);
        info->bytes = p->bytes;
        info->err = parse_err(p->err);
        memcpy(info->error, p->error, sizeof info->error);
    }
    return e;
}

static void read_name(const struct store_transfer *row, struct transfer *t)
{
    const char *name = row->import.image;

    if (!store_name_is_valid(name, strlen(name)))
        return;
    memcpy(t->name, name, strlen(name) + 1);
    t->is_name_due = t->state < TRANSFER_COMPLETED;
}

static enum err read_row(const struct store_transfer *row, struct transfer *t)
{
    enum priority p = PRIORITY_NORMAL;
    enum err e;

    (void)priority_parse(row->priority, &p);
    t->is_restored = true;
    (void)transfer_keep_parse(row->keep, &t->keep);
    if (!parse_state(row->state, &t->state))
        return ERR_PARSE;
    t->id = row->id;
    t->hash = row->hash;
    t->is_sequence = row->is_sequence;
    memcpy(t->tag, row->tag, sizeof t->tag);
    memcpy(t->request_id, row->request_id, sizeof t->request_id);
    t->turn = (struct queue_entry){.priority = p, .rank = row->rank};
    limit_own_init(&t->own, p, row->max_bps);
    t->deadline_ms = row->deadline_ms;
    t->attempts = (unsigned)row->attempts;
    t->size = row->size;
    t->size_known = row->size > 0 || t->state == TRANSFER_COMPLETED;
    t->shown = row->done;
    t->fetched = row->fetched;
    t->copied = row->copied;
    t->sources.tally =
        (struct transfer_tally){.wire = row->wire,
                                .zeros = row->saved_zeros,
                                .compression = row->saved_compression};
    t->restored =
        (struct transfer_restored){.id = row->id,
                                   .wire = row->wire,
                                   .copied = row->copied,
                                   .zeros = row->saved_zeros,
                                   .compression = row->saved_compression};
    t->has_base = hash_parse(row->base, &t->base) == ERR_OK;
    t->is_base_optional = true; /* the row does not say who chose the base */
    t->err = parse_err(row->err);
    memcpy(t->error, row->error, sizeof t->error);
    t->created_ms = row->created_ms;
    t->started_ms = row->started_ms;
    t->ended_ms = row->ended_ms;
    t->has_row = true;
    if (row->import.url[0] != '\0') {
        t->import = calloc(1, sizeof *t->import);
        if (t->import == NULL)
            return ERR_NOMEM;
        t->import->saved = row->import;
    } else {
        read_name(row, t);
    }
    e = read_first(row->first, &t->first);
    return e == ERR_OK ? read_peers(row, t) : e;
}

static void enter_table(struct transfer *t)
{
    struct transfers *ts = t->transfers;

    if (t->state >= TRANSFER_COMPLETED)
        ts->ended_len++;
    else if (t->state == TRANSFER_PAUSED)
        ts->paused_len++;
    else
        transfers_enqueue(t);
    transfers_watch_times(t);
}

static enum err restore_transfer(struct transfers *ts,
                                 const struct store_transfer *row)
{
    struct transfer *t = transfer_new(ts);
    enum err e;

    if (t == NULL)
        return ERR_NOMEM;
    e = read_row(row, t);
    if (e == ERR_OK)
        e = transfers_add(t);
    if (e == ERR_OK)
        enter_table(t);
    else
        transfer_free(t);
    return e == ERR_PARSE ? ERR_OK : e;
}

/* ---- restoring ----------------------------------------------------------*/

struct restoring {
    struct transfers *transfers;
    bool is_over;
    enum err err;
};

static void on_loaded(enum err e, const struct store_transfers *all, void *arg)
{
    struct restoring *r = arg;
    struct transfers *ts = r->transfers;

    for (size_t i = 0; e == ERR_OK && i < all->len; i++)
        e = restore_transfer(ts, &all->at[i]);
    if (e == ERR_OK) {
        ts->last_id = all->last_id;
        snprintf(ts->tag, sizeof ts->tag, "%06x",
                 (unsigned)all->tag & 0xffffff);
    }
    r->err = e;
    r->is_over = true;
}

enum err transfers_restore(struct transfers *ts)
{
    struct restoring r = {.transfers = ts};

    ts->is_held = ts->quic == NULL;
    store_transfer_load(ts->cfg.store, ts->cfg.max_history, on_loaded, &r);
    while (!r.is_over)
        loop_run_once(ts->cfg.loop, 100);
    ts->is_kept = r.err == ERR_OK;
    return r.err;
}

static bool only_fills_cache(const struct transfer *t)
{
    return t->keep == TRANSFER_KEEP_CACHE && !t->is_sequence &&
           t->import == NULL && t->tag[0] == '\0' && t->deadline_ms == 0;
}

bool transfer_find_restored(struct transfers *ts, const struct hash *hash,
                            struct transfer_restored *out)
{
    bool is_found = false;

    LIST_FOREACH (it, tmp, &ts->transfers) {
        const struct transfer *t = LIST_ENTRY(it, struct transfer, node);

        if (!t->is_restored || t->watch != NULL ||
            !hash_equal(&t->hash, hash) || !only_fills_cache(t))
            continue;
        *out = t->restored;
        is_found = true;
        if (t->state < TRANSFER_COMPLETED)
            break;
    }
    return is_found;
}

/* Only the rows know the bytes per peer, so they are written once more. */
void transfers_leave(struct transfers *ts)
{
    LIST_FOREACH (it, tmp, &ts->transfers) {
        struct transfer *t = LIST_ENTRY(it, struct transfer, node);

        if (t->state != TRANSFER_RUNNING)
            continue;
        transfer_refresh(t);
        transfer_save(t);
    }
    ts->is_closing = true;
}
