#include "server/fleet/kv/receipts.h"

#include <assert.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "raft/kv_txn.h"
#include "server/node/node.h"

#define READ_MS 5000

void receipt_init(struct kv_receipt *r, const char *request)
{
    char text[HASH_TEXT_SIZE];
    struct hash hash;

    hash_bytes(request, strlen(request), &hash);
    hash_format(&hash, text);
    snprintf(r->key, sizeof r->key, RECEIPT_PREFIX "%s", text);
}

void receipt_set_note(struct kv_receipt *r, json_t *note)
{
    json_decref(r->note);
    r->note = note;
}

void receipt_clear(struct kv_receipt *r)
{
    receipt_set_note(r, NULL);
}

bool receipts_are_supported(const struct node *n)
{
    return n->cluster.now != NULL;
}

struct kv_receipt *receipt_prepare(struct kv_receipt *r, const struct node *n)
{
    if (!receipts_are_supported(n))
        *r->key = '\0';
    return *r->key != '\0' ? r : NULL;
}

/* ---- writing --------------------------------------------------------------*/

struct receipt_writer {
    consensus_done_fn *done;
    void *arg;
};

/* The receipt has the first condition. The key is written last, so the result has its revision. */
static enum err encode_txn(const struct kv_receipt *r, const char *note,
                           const struct kv_command *c, struct buf *out)
{
    struct slice key = slice_of_string(r->key);
    struct kv_txn txn = {.ops = {{KV_OP_IF_ABSENT, key}}, .len = 1};

    if (c != NULL) {
        assert(c->condition == (c->revision != 0 ? KV_REVISION : KV_ABSENT));
        txn.ops[txn.len++] = (struct kv_op){
            .kind = c->revision != 0 ? KV_OP_IF_REVISION : KV_OP_IF_ABSENT,
            .key = c->key,
            .number = c->revision};
    }
    if (c != NULL && c->kind == KV_DELETE)
        txn.ops[txn.len++] = (struct kv_op){KV_OP_DELETE, c->key};
    txn.ops[txn.len++] =
        (struct kv_op){KV_OP_PUT, key, slice_of_string(note), RECEIPT_TTL_MS};
    if (c != NULL && c->kind == KV_PUT)
        txn.ops[txn.len++] = (struct kv_op){KV_OP_PUT, c->key, c->value};
    return kv_txn_encode(&txn, out);
}

static void on_written(enum err e, const struct consensus_result *result,
                       struct slice entries, void *arg)
{
    struct receipt_writer *w = arg;

    if (e == ERR_CONFLICT && result->entries == 0)
        e = ERR_EXISTS;
    w->done(e, result, entries, w->arg);
    free(w);
}

void receipt_write(struct consensus *c, const struct kv_receipt *r,
                   const struct kv_command *command, uint64_t timeout_ms,
                   consensus_done_fn *done, void *arg)
{
    struct receipt_writer *w;
    enum err e = ERR_NOMEM;
    struct buf txn;
    char *note;

    if (r == NULL) {
        consensus_write(c, command, timeout_ms, done, arg);
        return;
    }
    buf_init(&txn, KV_TXN_ENCODED_MAX);
    w = malloc(sizeof *w);
    note = r->note != NULL ? json_dumps(r->note, JSON_COMPACT) : strdup("{}");
    if (w != NULL && note != NULL)
        e = encode_txn(r, note, command, &txn);
    if (e == ERR_OK) {
        *w = (struct receipt_writer){done, arg};
        consensus_write(c,
                        &(struct kv_command){.kind = KV_OWN_TXN,
                                             .value = {txn.ptr, txn.len}},
                        timeout_ms, on_written, w);
    } else {
        free(w);
        done(e, &(struct consensus_result){0}, (struct slice){0}, arg);
    }
    free(note);
    buf_clear(&txn);
}

/* ---- reading --------------------------------------------------------------*/

static void on_read(enum err e, const struct consensus_result *result,
                    struct slice entries, void *arg)
{
    struct kv_receipt *r = arg;
    struct kv_entry entry;

    if (e == ERR_OK && consensus_next_entry(&entries, &entry)) {
        r->revision = entry.revision + 1;
        receipt_set_note(r, json_loadb((const char *)entry.value.ptr,
                                       entry.value.len, 0, NULL));
    } else if (e == ERR_OK) {
        e = r->err;
    }
    r->done(e, r->arg);
}

void receipt_find(struct consensus *c, struct kv_receipt *r, enum err otherwise,
                  receipt_done_fn *done, void *arg)
{
    if (*r->key == '\0' || otherwise == ERR_UNREACHABLE ||
        otherwise == ERR_TIMEOUT) {
        done(otherwise, arg);
        return;
    }
    r->done = done;
    r->arg = arg;
    r->err = otherwise;
    consensus_read(c, &(struct consensus_query){.is_strong = true},
                   slice_of_string(r->key), slice_of_string(""), READ_MS,
                   on_read, r);
}
