#include "server/fleet/kv/edit.h"

#include "raft/consensus.h"
#include "server/fleet/kv/receipts.h"

#define ATTEMPTS_MAX 50
#define TIMEOUT_MS 10000 /* of each read and write */

static void read_key(struct kv_edit *x);

static void on_written(enum err e, const struct consensus_result *r,
                       struct slice entries, void *arg)
{
    struct kv_edit *x = arg;
    bool is_outdated = e == ERR_CONFLICT || e == ERR_NOT_FOUND;

    if (e == ERR_OK)
        x->revision = r->key_revision;
    if (is_outdated && ++x->attempts < ATTEMPTS_MAX)
        read_key(x);
    else
        x->done(x, is_outdated ? ERR_BUSY : e);
}

static void on_read(enum err e, const struct consensus_result *r,
                    struct slice entries, void *arg)
{
    struct kv_edit *x = arg;
    struct kv_entry old = {.value = slice_of_string("")};
    struct kv_command command = {.key = slice_of_string(x->key)};
    struct buf value;

    buf_init(&value, KV_VALUE_MAX);
    if (e == ERR_OK) {
        (void)consensus_next_entry(&entries, &old);
        x->revision = r->revision;
        e = x->edit(x, old.value, &value);
    }
    command.value = (struct slice){value.ptr, value.len};
    command.kind = value.len > 0 ? KV_PUT : KV_DELETE;
    command.condition = old.revision != 0 ? KV_REVISION : KV_ABSENT;
    command.revision = old.revision;
    if (e == ERR_OK && slice_compare(command.value, old.value) != 0)
        receipt_write(x->consensus, x->receipt, &command, TIMEOUT_MS,
                      on_written, x);
    else if (e == ERR_OK && x->receipt != NULL)
        receipt_write(x->consensus, x->receipt, NULL, TIMEOUT_MS, on_written,
                      x);
    else
        x->done(x, e);
    buf_clear(&value);
}

static void read_key(struct kv_edit *x)
{
    consensus_read(x->consensus, &(struct consensus_query){.is_strong = true},
                   slice_of_string(x->key), slice_of_string(""), TIMEOUT_MS,
                   on_read, x);
}

void kv_edit_start(struct kv_edit *x, struct consensus *c)
{
    x->consensus = c;
    x->attempts = 0;
    read_key(x);
}
