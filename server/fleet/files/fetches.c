/* The copies that need a transfer: large files, folders, and content that the sender lacks.
 *
 * A fetch has no stored form. The members that have a row repeat their questions, and so start it again
 * after a restart; the bytes that have arrived are in the cache. */
#include <assert.h>
#include <string.h>

#include "base/log.h"
#include "server/fleet/files/file_copies_int.h"
#include "server/node/exchange.h"

#define FETCHES_MAX 1024
#define TRANSFERS_MAX 4
/* A failure is the answer for this long, so that the senders go on to other members. */
#define FAILURE_MS 30000
/* Nobody needs a copy about which nobody asks. */
#define UNASKED_MS 60000

struct copy_fetch {
    struct hold hold; /* wanted until the attempt has ended */
    struct file_state state;
    uint64_t allocated;
    struct node_id sender;
    enum keep_answer answer;
    bool is_committing; /* the store has a pointer to the fetch */
    uint64_t expiry_ms;
};

enum keep_answer keep_answer_of_error(enum err e)
{
    return e == ERR_NO_SPACE || e == ERR_TOO_LARGE ? KEEP_NO_SPACE
                                                   : KEEP_FAILED;
}

void copies_note_taken(struct file_copies *k, const char *name)
{
    k->taken++;
    checks_note_copy(k->checks, name, copies_now_ms(k));
    copies_run_soon(k);
}

static void format_key(const char *name, char out[static HASH_TEXT_SIZE])
{
    struct hash key;

    hash_bytes(name, strlen(name), &key);
    hash_format(&key, out);
}

static struct copy_fetch *find_fetch(const struct file_copies *k,
                                     const char *name)
{
    char key[HASH_TEXT_SIZE];

    if (k->fetches.rows.len == 0)
        return NULL;
    format_key(name, key);
    return hold_find(&k->fetches, key);
}

static void drop_fetch(struct copy_fetch *f)
{
    if (!f->is_committing)
        hold_drop(&f->hold, true);
}

/* ---- one fetch ----------------------------------------------------------------------*/

static void fail_fetch(struct copy_fetch *f, enum err e)
{
    log_debug(LOG_STORE, "cannot keep a copy of the file %s: %s",
              manifest_show(slice_of_string(f->state.entry.name)).text,
              err_text(e));
    f->answer = keep_answer_of_error(e);
    f->expiry_ms = copies_now_ms(f->hold.table->owner) + FAILURE_MS;
}

static void on_committed(enum err e, void *arg)
{
    struct copy_fetch *f = arg;
    struct file_copies *k = f->hold.table->owner;

    k->pending--;
    f->is_committing = false;
    if (e == ERR_OK)
        copies_note_taken(k, f->state.entry.name);
    if (e == ERR_OK || e == ERR_MISMATCH || e == ERR_CLOSED)
        drop_fetch(f);
    else
        fail_fetch(f, e);
}

static void on_hold_changed(struct hold *h, enum hold_event event, enum err e)
{
    struct copy_fetch *f = (struct copy_fetch *)h;
    struct file_copies *k = h->table->owner;

    if (event != HOLD_ENDED)
        return;
    hold_want(h, false);
    if (e != ERR_OK) {
        fail_fetch(f, e);
        return;
    }
    f->is_committing = true;
    k->pending++;
    store_files_keep(k->cfg.node->store, file_list_home(k->cfg.files),
                     &f->state.entry, on_committed, f);
}

/* The transfer also searches the other members. */
static void prepare_transfer(struct hold_attempt *a)
{
    const struct copy_fetch *f = (struct copy_fetch *)a->hold;
    const struct file_entry *entry = &f->state.entry;
    const struct file_copies *k = a->table->owner;
    struct node *n = k->cfg.node;
    struct node_addr sources[2];
    size_t len = 0;

    if (!node_id_equal(&f->sender, &n->key.id))
        node_addr_init(&sources[len++], &f->sender);
    if (!node_id_equal(&entry->writer, &f->sender) &&
        exchange_is_available(n, &entry->writer))
        node_addr_init(&sources[len++], &entry->writer);
    a->request.sources = sources;
    a->request.sources_len = len;
    a->request.expected_size = entry->kind == FILE_PLAIN ? f->allocated : 0;
    a->request.base = f->state.has_base ? &f->state.base : NULL;
    a->request.is_base_optional = true;
    a->request.is_tentative = a->request.is_transient = true;
    hold_start_transfer(a, ERR_OK);
}

void fetches_start(struct file_copies *k, const struct file_state *state,
                   uint64_t allocated, const struct node_id *sender)
{
    char key[HASH_TEXT_SIZE];
    struct copy_fetch *f;

    assert(find_fetch(k, state->entry.name) == NULL);
    format_key(state->entry.name, key);
    if (k->fetches.rows.len == FETCHES_MAX ||
        (f = hold_add(&k->fetches, key, &state->entry.hash)) == NULL)
        return;
    f->state = *state;
    f->allocated = allocated;
    f->sender = *sender;
    f->answer = KEEP_FETCHING;
    f->expiry_ms = copies_now_ms(k) + UNASKED_MS;
    f->hold.is_sequence = state->entry.kind == FILE_FOLDER;
    hold_want(&f->hold, true);
}

enum keep_answer fetches_query(struct file_copies *k, const char *name)
{
    struct copy_fetch *f = find_fetch(k, name);

    if (f != NULL && f->answer == KEEP_FETCHING)
        f->expiry_ms = copies_now_ms(k) + UNASKED_MS;
    return f != NULL ? f->answer : KEEP_WANTED;
}

/* ---- all fetches --------------------------------------------------------------------*/

uint64_t fetches_count_waiting_bytes(const struct file_copies *k)
{
    const struct copy_fetch *f;
    uint64_t bytes = 0;

    for (size_t it = 0; (f = hold_next(&k->fetches, &it)) != NULL;)
        if (f->hold.is_wanted && f->hold.state != HOLD_FETCHING)
            bytes += f->allocated;
    return bytes;
}

void fetches_cancel(struct file_copies *k, const char *name)
{
    struct copy_fetch *f = name != NULL ? find_fetch(k, name) : NULL;

    if (f != NULL)
        drop_fetch(f);
    for (size_t it = 0;
         name == NULL && (f = hold_next(&k->fetches, &it)) != NULL;)
        drop_fetch(f);
}

void fetches_forget_failures(struct file_copies *k)
{
    struct copy_fetch *f;

    for (size_t it = 0; (f = hold_next(&k->fetches, &it)) != NULL;)
        if (f->answer != KEEP_FETCHING)
            drop_fetch(f);
}

void fetches_tick(struct file_copies *k)
{
    struct copy_fetch *f;

    for (size_t it = 0; (f = hold_next(&k->fetches, &it)) != NULL;)
        if (copies_now_ms(k) >= f->expiry_ms || !checks_takes_copies(k->checks))
            drop_fetch(f);
}

enum err fetches_open(struct file_copies *k)
{
    k->fetches = (struct hold_table){.loop = k->cfg.node->loop,
                                     .store = k->cfg.node->store,
                                     .transfers = k->cfg.node->transfers,
                                     .row_size = sizeof(struct copy_fetch),
                                     .fetches_max = TRANSFERS_MAX,
                                     .retry_first_ms = FAILURE_MS,
                                     .retry_max_ms = FAILURE_MS,
                                     .prepare = prepare_transfer,
                                     .changed = on_hold_changed,
                                     .owner = k};
    return hold_table_open(&k->fetches);
}

void fetches_close(struct file_copies *k)
{
    assert(k->pending == 0);
    hold_table_close(&k->fetches, true);
}
