/* Responding to KEEP:
 *
 *     read -> store the newer entries -> read -> store the content, then the rows -> read -> answer
 *
 * A step without work is left out, with its read. The answers come from the last read alone. */
#include <stdlib.h>
#include <string.h>

#include "base/minmax.h"
#include "server/fleet/files/file_copies_int.h"
#include "server/node/exchange.h"

/* A copy must leave this part of the store available, so that the node's users can still write. */
#define FREE_PART 5

struct served_item {
    struct keep_item item;
    struct keep_serving *serving;
    bool
        is_taken; /* its content is local or in the request, and it gets a row */
    enum err err; /* of that */
};

struct keep_serving {
    struct file_copies *copies;
    struct exchange *exchange;
    const struct node_id *peer;
    int64_t home;
    bool has_merged, has_stored;
    struct file_inspection read; /* its `len` is that of `items` */
    struct store_batch_item *blobs;
    size_t commits; /* running */
    struct served_item items[];
};

static void read_states(enum err unused, void *arg);

static void end_serving(struct keep_serving *s, enum err e, struct buf *answers)
{
    s->copies->pending--;
    exchange_reply(s->exchange, e, answers);
    free(s->read.at);
    free(s->blobs);
    free(s);
}

/* ---- entries --------------------------------------------------------------------------*/

/* Returns false if no entry is newer. An entry that is not stored is refused. */
static bool merge_entries(struct keep_serving *s)
{
    struct buf entries;

    s->has_merged = true;
    buf_init(&entries, SIZE_MAX);
    for (size_t i = 0; i < s->read.len; i++) {
        const struct file_entry *offered = &s->items[i].item.entry;
        const struct file_state *state = &s->read.at[i];

        if (!state->has_entry || file_entry_compare(offered, &state->entry) > 0)
            (void)!file_entry_write(offered, &entries);
    }
    if (entries.len == 0) {
        buf_clear(&entries);
        return false;
    }
    file_list_merge(s->copies->cfg.files, &entries, read_states, s);
    return true;
}

/* ---- content and rows -------------------------------------------------------------------*/

static void end_commit(struct keep_serving *s)
{
    if (--s->commits == 0)
        read_states(ERR_OK, s);
}

static void on_committed(enum err e, void *arg)
{
    struct served_item *it = arg;

    it->err = e;
    if (e == ERR_OK)
        copies_note_taken(it->serving->copies, it->item.entry.name);
    end_commit(it->serving);
}

static void commit_rows(enum err e, void *arg)
{
    struct keep_serving *s = arg;

    s->commits = 1;
    for (struct served_item *it = s->items; it < s->items + s->read.len; it++) {
        if (it->is_taken && e != ERR_OK) {
            it->err = e;
        } else if (it->is_taken) {
            s->commits++;
            store_files_keep(s->copies->cfg.node->store, s->home,
                             &it->item.entry, on_committed, it);
        }
    }
    end_commit(s);
}

static void store_content(struct keep_serving *s)
{
    size_t len = 0;

    s->has_stored = true;
    for (size_t i = 0; i < s->read.len; i++) {
        const struct keep_item *item = &s->items[i].item;

        if (s->items[i].is_taken && !s->read.at[i].has_content)
            s->blobs[len++] =
                (struct store_batch_item){.hash = item->entry.hash,
                                          .bytes = item->content,
                                          .len = item->entry.size};
    }
    if (len > 0)
        store_add_batch(s->copies->cfg.node->store, s->blobs, len,
                        STORE_KEEP_CACHE, commit_rows, s);
    else
        commit_rows(ERR_OK, s);
}

/* ---- answers ----------------------------------------------------------------------------*/

static uint64_t find_space(const struct file_copies *k)
{
    struct store *store = k->cfg.node->store;
    const uint64_t room = store_room(store);
    const uint64_t reserve = room / FREE_PART + store_used(store) / FREE_PART;

    return sub_or_zero(sub_or_zero(room, reserve),
                       fetches_count_waiting_bytes(k));
}

static bool is_content_valid(const struct keep_item *item)
{
    struct hash hash = HASH_EMPTY;

    if (item->entry.size > 0)
        hash_bytes(item->content, item->entry.size, &hash);
    return hash_equal(&hash, &item->entry.hash);
}

/* The item is wanted, and its mode asks this node to take it. */
static enum keep_answer take_item(struct keep_serving *s, size_t i)
{
    struct served_item *it = &s->items[i];
    const struct file_state *state = &s->read.at[i];

    if (it->err != ERR_OK)
        return keep_answer_of_error(it->err);
    if (it->is_taken)
        return KEEP_FETCHING; /* its row is released or damaged already */
    if (state->has_content)
        it->is_taken = true;
    else if (it->item.mode == KEEP_FETCH)
        fetches_start(s->copies, state, it->item.allocated, s->peer);
    else if (is_content_valid(&it->item))
        it->is_taken = true;
    else
        it->err = ERR_MISMATCH;
    return it->err == ERR_OK ? KEEP_FETCHING : KEEP_FAILED;
}

static enum keep_answer answer_item(struct keep_serving *s, size_t i,
                                    uint64_t *space, bool may_receive)
{
    const struct keep_item *item = &s->items[i].item;
    const enum keep_answer answer = checks_answer(
        s->copies->checks, &item->entry, &s->read.at[i],
        fetches_query(s->copies, item->entry.name), item->allocated <= *space);

    if (answer != KEEP_WANTED)
        return answer;
    if (item->mode == KEEP_ASK)
        return may_receive || !keep_may_carry(&item->entry) ? KEEP_WANTED
                                                            : KEEP_FETCHING;
    *space -= item->allocated;
    return take_item(s, i);
}

static void on_states(enum err e, void *arg)
{
    struct keep_serving *s = arg;
    struct file_copies *k = s->copies;
    bool has_taken = false, may_receive;
    struct buf answers;
    uint64_t space;

    if (e == ERR_OK &&
        (k->is_stopping || s->home != file_list_home(k->cfg.files)))
        e = ERR_CLOSED;
    if (e != ERR_OK) {
        end_serving(s, e, NULL);
        return;
    }
    s->read.len = s->read.answered;
    if (!s->has_merged && merge_entries(s))
        return;
    copies_update_view(k, VIEW_AGE_MS);
    space = find_space(k);
    may_receive = copies_charge(k, s->peer, LIMIT_DOWN, 0, true);
    buf_init(&answers, KEEP_ITEMS_MAX);
    for (size_t i = 0; e == ERR_OK && i < s->read.len; i++) {
        e = buf_add_u8(&answers, answer_item(s, i, &space, may_receive));
        has_taken |= s->items[i].is_taken;
    }
    if (e == ERR_OK && has_taken && !s->has_stored) {
        buf_clear(&answers);
        store_content(s);
        return;
    }
    end_serving(s, e, &answers);
}

static void read_states(enum err unused, void *arg)
{
    struct keep_serving *s = arg;

    store_files_inspect(s->copies->cfg.node->store, &s->read, on_states, s);
}

/* ---- the request --------------------------------------------------------------------------*/

static void read_items(struct keep_serving *s, struct slice request)
{
    size_t bytes = 0;
    struct cursor c;

    cursor_init(&c, request.ptr, request.len);
    for (size_t i = 0; i < s->read.len; i++) {
        struct keep_item *item = &s->items[i].item;

        (void)keep_item_read(&c, item);
        s->items[i].serving = s;
        memcpy(s->read.at[i].entry.name, item->entry.name,
               strlen(item->entry.name) + 1);
        bytes += item->mode == KEEP_CONTENT ? item->entry.size : 0;
    }
    (void)copies_charge(s->copies, s->peer, LIMIT_DOWN, bytes, false);
}

void keep_serve(struct exchange *x, const struct node_id *peer,
                struct slice request, void *arg)
{
    struct file_copies *k = arg;
    struct keep_serving *s;
    size_t len;
    enum err e = keep_count_items(request, &len) ? ERR_OK : ERR_PROTO;

    s = e == ERR_OK && len > 0 ? calloc(1, sizeof *s + len * sizeof *s->items)
                               : NULL;
    if (s == NULL) {
        exchange_reply(x, e == ERR_OK && len > 0 ? ERR_NOMEM : e,
                       &(struct buf){0});
        return;
    }
    k->pending++;
    s->copies = k;
    s->exchange = x;
    s->peer = peer;
    s->home = file_list_home(k->cfg.files);
    s->read.len = len;
    s->read.at = malloc(len * sizeof *s->read.at);
    s->blobs = malloc(len * sizeof *s->blobs);
    if (s->read.at == NULL || s->blobs == NULL) {
        end_serving(s, ERR_NOMEM, NULL);
        return;
    }
    read_items(s, request);
    read_states(ERR_OK, s);
}
