/* The tail of the log: the commands that this member has not applied. Any of them may have been
 * acknowledged, so a recovery includes them. A leader may also still replace them, so they are
 * applied only to a copy of the keys. libraft offers no access to its log; this file therefore
 * copies the commands as they are loaded or appended. */
#include <stdlib.h>
#include <string.h>

#include "raft/process_int.h"

struct tail_command {
    struct list node;
    uint64_t index;
    size_t len;
    uint8_t bytes[];
};

void process_trim_tail(struct raft_process *proc)
{
    LIST_FOREACH (it, tmp, &proc->tail) {
        struct tail_command *c = LIST_ENTRY(it, struct tail_command, node);

        if (c->index > proc->applied)
            return;
        list_remove(it);
        free(c);
    }
}

static void truncate_tail(struct raft_process *proc, raft_index begin)
{
    LIST_FOREACH (it, tmp, &proc->tail) {
        struct tail_command *c = LIST_ENTRY(it, struct tail_command, node);

        if (c->index >= begin) {
            list_remove(it);
            free(c);
        }
    }
}

void process_extend_tail(struct raft_process *proc, raft_index begin,
                         const struct raft_entry *entries, size_t len)
{
    if (begin <= proc->tail_index)
        truncate_tail(proc, begin);
    for (size_t i = 0; i < len; i++) {
        const struct raft_buffer *b = &entries[i].buf;
        struct tail_command *c;

        proc->tail_index = begin + i;
        proc->tail_term = entries[i].term;
        if (entries[i].type != RAFT_COMMAND || begin + i <= proc->applied)
            continue;
        c = malloc(sizeof *c + b->len);
        if (c == NULL)
            process_fail(proc, PROCESS_FAILED, PROCESS_NO_MEMORY);
        *c = (struct tail_command){.index = begin + i, .len = b->len};
        memcpy(c->bytes, b->base, b->len);
        list_push_back(&proc->tail, &c->node);
    }
}

/* libraft has already counted the entries in its last index. */
static int append_entries(struct raft_io *io, struct raft_io_append *req,
                          const struct raft_entry entries[], unsigned len,
                          raft_io_append_cb done)
{
    struct raft_process *proc = process_of(io);
    raft_index begin = raft_last_index(&proc->raft) + 1 - len;
    int rc = proc->append(io, req, entries, len, done);

    if (rc == 0)
        process_extend_tail(proc, begin, entries, len);
    return rc;
}

void process_track_tail(struct raft_process *proc)
{
    proc->append = proc->io.append;
    proc->io.append = append_entries;
}

static enum err apply_tail(struct raft_process *proc, struct kv *kv)
{
    enum err e = ERR_OK;

    LIST_FOREACH (it, tmp, &proc->tail) {
        const struct tail_command *c =
            LIST_ENTRY(it, struct tail_command, node);
        struct kv_command command;
        struct kv_result result;

        /* A received snapshot discards the entries after it too. */
        if (e != ERR_OK || c->index > raft_last_index(&proc->raft))
            break;
        /* See process_apply(). */
        if (kv_read_command(c->bytes, c->len, &command) != ERR_OK &&
            kv_is_of_later_version((struct slice){c->bytes, c->len}))
            break;
        e = kv_apply(kv, c->bytes, c->len, NULL, NULL, &result);
    }
    return e;
}

struct kv *process_keys_with_tail(struct raft_process *proc)
{
    struct kv *kv = NULL;
    struct buf saved;
    enum err e = kv_new(&kv);

    buf_init(&saved, SIZE_MAX);
    if (e == ERR_OK)
        e = kv_save(proc->kv, &saved);
    if (e == ERR_OK)
        e = kv_restore(kv, saved.ptr, saved.len);
    buf_clear(&saved);
    if (e != ERR_OK || apply_tail(proc, kv) != ERR_OK)
        process_fail(proc, PROCESS_FAILED, PROCESS_NO_MEMORY);
    return kv;
}
