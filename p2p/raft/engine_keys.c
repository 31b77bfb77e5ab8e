/* The keys in the process of Raft: writes, reads, keys with a time to live, and the file
 * "state". */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/feature_level.h"
#include "base/log.h"
#include "base/loop.h"
#include "crypto/hash.h"
#include "raft/engine_int.h"
#include "raft/raft_message.h"

#define ANSWER_MAX                                                             \
    (8u << 20) /* bytes of a list; the rest comes with the next one */
#define LOG_ENTRIES_MAX 8192 /* kept for members that were away */
#define LOG_ENTRIES_MIN 64
#define LOG_BYTES_MAX (64u << 20)
#define DUMP_PAUSE_MS 5000
#define LAST_DUMP_MS                                                           \
    4000 /* the wait for pending disk writes before the last one */
#define READ_BYTES (1u << 20)
#define EXPIRE_AGAIN_MS 2000

/* A command of a node, until it is committed. */
struct engine_write {
    struct raft_apply req;
    struct engine *en;
    uint64_t number; /* 0: nobody waits */
    struct kv_result result;
};

struct engine_wait {
    struct list node;
    uint64_t number;
    bool is_behind; /* it came after the barrier began */
    uint8_t content[];
};

/* A key that is deleted unless it is renewed. */
struct engine_lease {
    struct list node;
    uint64_t revision; /* of the key: a new value makes a new lease */
    uint64_t since_ms; /* the last renewal, as this member saw it */
    uint64_t tried_ms;
    uint64_t ttl_ms;
    size_t key_len;
    uint8_t key[];
};

static void reply(struct engine *en, const struct engine_result *r,
                  struct slice entries)
{
    if (r->number != 0)
        engine_send(en, FRAME_RESULT, engine_bytes(r, sizeof *r), entries);
}

void engine_reply(struct engine *en, uint64_t number, enum engine_status status)
{
    struct engine_result r = {.number = number, .status = status};

    reply(en, &r, (struct slice){0});
}

static void take_over(struct engine *en);

/* ---- leases ---------------------------------------------------------------*/

static void drop_lease(struct engine *en, struct engine_lease *l)
{
    map_remove(&en->by_revision, &l->revision);
    list_remove(&l->node);
    free(l);
}

static void add_lease(struct engine *en, const struct kv_entry *e)
{
    struct engine_lease *l = calloc(1, sizeof *l + e->key.len);

    if (l == NULL || map_set(&en->by_revision, &e->revision, l) != ERR_OK)
        engine_fail(en, ENGINE_FAILED, ENGINE_NO_MEMORY);
    l->revision = e->revision;
    l->since_ms = clock_mono_ms();
    l->ttl_ms = e->ttl_ms;
    l->key_len = e->key.len;
    memcpy(l->key, e->key.ptr, e->key.len);
    list_push_back(&en->leases, &l->node);
}

static void renew_lease(struct engine *en, struct slice key)
{
    const struct kv_entry *e = kv_get(en->kv, key);
    struct engine_lease *l =
        e != NULL ? map_get(&en->by_revision, &e->revision) : NULL;

    if (l != NULL)
        l->since_ms = clock_mono_ms();
}

/* Only a leader ends leases. A new one does not know when they were renewed last, so it
 * gives each its whole time again. */
void engine_lead(struct engine *en)
{
    LIST_FOREACH (it, tmp, &en->leases)
        LIST_ENTRY(it, struct engine_lease, node)->since_ms = clock_mono_ms();
    take_over(en);
}

/* ---- writes ---------------------------------------------------------------*/

static void on_written(struct raft_apply *req, int status, void *result)
{
    struct engine_write *w = LIST_ENTRY(req, struct engine_write, req);
    struct engine *en = w->en;
    struct engine_result r = {.number = w->number,
                              .status = status == 0 ? ENGINE_OK : ENGINE_LOST,
                              .write = w->result};
    uint64_t index = req->index;

    reply(en, &r, (struct slice){0});
    map_remove(&en->writes, &index);
    free(w);
    take_over(en);
}

static enum engine_status status_of(int rc)
{
    if (rc == RAFT_NOTLEADER)
        return ENGINE_NOT_LEADER;
    return rc == RAFT_NOSPACE ? ENGINE_NO_SPACE : ENGINE_BUSY;
}

/* ERR_OK: on_written() follows. */
static enum engine_status append(struct engine *en, uint64_t number,
                                 struct slice command)
{
    struct raft_buffer buf = {.len = command.len};
    struct engine_write *w = NULL;
    uint64_t index = raft_last_index(&en->raft) + 1;
    int rc = RAFT_NOMEM;

    if (en->writes.len < ENGINE_MAX_WRITES)
        w = calloc(1, sizeof *w);
    if (w != NULL && map_set(&en->writes, &index, w) == ERR_OK)
        buf.base = raft_malloc(command.len);
    if (buf.base != NULL) {
        memcpy(buf.base, command.ptr, command.len);
        w->en = en;
        w->number = number;
        rc = raft_apply(&en->raft, &w->req, &buf, 1, on_written);
    }
    if (rc == 0)
        return ENGINE_OK;
    raft_free(buf.base);
    if (w != NULL)
        (void)map_remove(&en->writes, &index);
    free(w);
    return status_of(rc);
}

void engine_write(struct engine *en, uint64_t number, struct slice command)
{
    struct engine_result invalid = {.number = number,
                                    .write.status = KV_INVALID};
    enum engine_status status = ENGINE_NOT_LEADER;
    struct kv_command c;

    /* In the log it would stop every member: see engine_apply(). */
    if (kv_read_command(command.ptr, command.len, &c) != ERR_OK) {
        reply(en, &invalid, (struct slice){0});
        return;
    }
    if (en->old != NULL)
        status = ENGINE_BUSY;
    else if (en->is_started && raft_state(&en->raft) == RAFT_LEADER)
        status = engine_check_space(en);
    if (status == ENGINE_OK)
        status = append(en, number, command);
    if (status != ENGINE_OK)
        engine_reply(en, number, status);
}

/* A command of this process itself. False: not now. */
static bool propose(struct engine *en, const struct kv_command *c)
{
    bool is_taken = false;
    struct buf out;

    buf_init(&out, KV_COMMAND_MAX);
    if (kv_put_command(&out, c) == ERR_OK)
        is_taken = append(en, 0, engine_bytes(out.ptr, out.len)) == ENGINE_OK;
    buf_clear(&out);
    return is_taken;
}

/* The first leader of a log that begins with the keys of another one writes them. Each
 * answer makes room for more. */
static void take_over(struct engine *en)
{
    if (en->old == NULL || !en->is_started ||
        raft_state(&en->raft) != RAFT_LEADER)
        return;
    if (en->old_next == 0 &&
        propose(en, &(struct kv_command){.kind = KV_BEGIN,
                                         .revision = kv_revision(en->old) +
                                                     KV_REVISIONS_LOST}))
        en->old_next = 1;
    while (en->old_next > 0) {
        const struct kv_entry *e = kv_at(en->old, en->old_next - 1);
        struct kv_command c = {.kind = KV_LOAD};

        if (e == NULL && en->writes.len > 0)
            return;
        if (e == NULL) {
            kv_free(en->old);
            en->old = NULL;
            en->old_next = 0;
            engine_look(en);
            return;
        }
        c.key = e->key;
        c.value = e->value;
        c.revision = e->revision;
        c.ttl_ms = e->ttl_ms;
        if (!propose(en, &c))
            return;
        en->old_next++;
    }
}

/* Many small entries may be kept, or few large ones. */
static void limit_log(struct engine *en, size_t len)
{
    size_t mean, max;

    en->log_bytes += len;
    if (++en->log_entries < LOG_ENTRIES_MIN)
        return;
    mean = en->log_bytes / en->log_entries + 64;
    max = LOG_BYTES_MAX / 2 / mean;
    max = max > LOG_ENTRIES_MAX   ? LOG_ENTRIES_MAX
          : max < LOG_ENTRIES_MIN ? LOG_ENTRIES_MIN
                                  : max;
    engine_limit_log(en, (unsigned)max);
    en->log_bytes /= 2;
    en->log_entries /= 2;
}

static void on_changed(const struct kv_entry *e, bool is_deleted,
                       uint64_t revision, void *arg)
{
    struct engine *en = arg;
    struct engine_change c = {.revision = revision,
                              .is_deleted = is_deleted,
                              .created = e->created,
                              .ttl_ms = e->ttl_ms,
                              .key_len = e->key.len,
                              .value_len = e->value.len};

    if (!is_deleted && e->ttl_ms > 0)
        add_lease(en, e);
    /* Key and value stand one after the other: see struct kv_item. */
    engine_send(en, FRAME_CHANGE, engine_bytes(&c, sizeof c),
                engine_bytes(e->key.ptr, e->key.len + e->value.len));
}

static void tell_reset(struct engine *en)
{
    struct engine_change c = {.is_reset = true,
                              .revision = kv_revision(en->kv)};

    engine_send(en, FRAME_CHANGE, engine_bytes(&c, sizeof c),
                (struct slice){0});
}

void engine_apply(struct engine *en, uint64_t index, struct slice command)
{
    struct engine_write *w = map_get(&en->writes, &index);
    struct kv_result result;
    struct kv_command c = {0};

    limit_log(en, command.len);
    /* The file "state" or a snapshot has it already. */
    if (index <= en->applied)
        return;
    /* A leader of the base level appends whatever a member sends, and its peers skip what they
     * cannot read. A later leader checks, so the command comes from a newer version, and
     * skipping it would leave this member with other keys than the rest. */
    if (kv_read_command(command.ptr, command.len, &c) != ERR_OK &&
        en->cfg.level > FEATURE_LEVEL_BASE)
        engine_fail(en, ENGINE_INCAPABLE,
                    "entry %" PRIu64 " of the Raft log has a command that this "
                    "version of Firn does not know; upgrade this node",
                    index);
    if (kv_apply(en->kv, command.ptr, command.len, on_changed, en, &result) !=
        ERR_OK)
        engine_fail(en, ENGINE_FAILED, ENGINE_NO_MEMORY);
    en->applied = index;
    if (w != NULL)
        w->result = result;
    if (result.status != KV_DONE)
        return;
    if (c.kind == KV_RENEW)
        renew_lease(en, c.key);
    else if (c.kind == KV_BEGIN)
        tell_reset(en);
}

/* ---- reads ----------------------------------------------------------------*/

/* As consensus_next_entry() reads it, perhaps on another machine. */
static enum err put_entry(struct buf *out, const struct kv_entry *x)
{
    const uint64_t head[] = {x->created, x->revision, x->ttl_ms, x->key.len,
                             x->value.len};
    size_t begin = out->len;
    enum err e = ERR_OK;

    for (size_t i = 0; i < sizeof head / sizeof *head && e == ERR_OK; i++)
        e = buf_add_varint(out, head[i]);
    if (e == ERR_OK)
        e = buf_add(out, x->key.ptr, x->key.len + x->value.len);
    if (e != ERR_OK)
        out->len = begin;
    return e;
}

static bool begins_with(struct slice key, struct slice prefix)
{
    return key.len >= prefix.len &&
           (prefix.len == 0 || memcmp(key.ptr, prefix.ptr, prefix.len) == 0);
}

static void put_list(const struct engine *en, const struct engine_read *r,
                     struct slice prefix, struct slice after, struct buf *out,
                     struct engine_result *result)
{
    const struct kv_entry *e = NULL;

    if (after.len == 0 && prefix.len > 0)
        e = kv_get(en->kv, prefix);
    if (e == NULL)
        e = kv_next(en->kv, after.len > 0 ? after : prefix);
    for (; e != NULL && begins_with(e->key, prefix);
         e = kv_next(en->kv, e->key))
        if (result->entries >= r->limit || put_entry(out, e) != ERR_OK) {
            result->has_more = true;
            return;
        } else {
            result->entries++;
        }
}

static void answer_read(struct engine *en, uint64_t number,
                        const uint8_t *content)
{
    struct engine_result result = {.number = number,
                                   .revision = kv_revision(en->kv)};
    const struct kv_entry *e;
    struct engine_read r;
    struct slice key, after;
    struct buf out;

    memcpy(&r, content, sizeof r);
    key = engine_bytes(content + sizeof r, r.key_len);
    after = engine_bytes(key.ptr + key.len, r.after_len);
    buf_init(&out, ANSWER_MAX);
    if (r.is_list) {
        put_list(en, &r, key, after, &out, &result);
    } else {
        e = kv_get(en->kv, key);
        if (e != NULL && put_entry(&out, e) == ERR_OK)
            result.entries = 1;
    }
    reply(en, &result, engine_bytes(out.ptr, out.len));
    buf_clear(&out);
}

static void start_barrier(struct engine *en);

/* All that was committed when the barrier began has been carried out. */
static void on_barrier(struct raft_barrier *req, int status)
{
    struct engine *en = req->data;

    en->has_barrier = false;
    LIST_FOREACH (it, tmp, &en->reads) {
        struct engine_wait *w = LIST_ENTRY(it, struct engine_wait, node);

        /* Reads that came later wait for the next one. */
        if (w->is_behind) {
            w->is_behind = false;
            continue;
        }
        if (status == 0)
            answer_read(en, w->number, w->content);
        else
            engine_reply(en, w->number, ENGINE_NOT_LEADER);
        list_remove(&w->node);
        en->reads_len--;
        free(w);
    }
    if (!list_is_empty(&en->reads))
        start_barrier(en);
}

static void start_barrier(struct engine *en)
{
    en->barrier.data = en;
    en->has_barrier = true;
    if (raft_state(&en->raft) != RAFT_LEADER ||
        raft_barrier(&en->raft, &en->barrier, on_barrier) != 0)
        on_barrier(&en->barrier, RAFT_NOTLEADER);
}

void engine_barrier(struct engine *en)
{
    if (!en->has_barrier)
        start_barrier(en);
}

void engine_read(struct engine *en, uint64_t number, struct slice content)
{
    struct engine_wait *w;
    struct engine_read r;

    memcpy(&r, content.ptr, sizeof r);
    if (!r.is_strong) {
        answer_read(en, number, content.ptr);
        return;
    }
    if (!en->is_started || raft_state(&en->raft) != RAFT_LEADER) {
        engine_reply(en, number, ENGINE_NOT_LEADER);
        return;
    }
    w = en->reads_len < ENGINE_MAX_READS ? malloc(sizeof *w + content.len)
                                         : NULL;
    if (w == NULL) {
        engine_reply(en, number, ENGINE_BUSY);
        return;
    }
    *w = (struct engine_wait){.number = number, .is_behind = en->has_barrier};
    memcpy(w->content, content.ptr, content.len);
    list_push_back(&en->reads, &w->node);
    en->reads_len++;
    engine_barrier(en);
}

/* ---- the whole state ------------------------------------------------------
 *
 * The index of the last command, and what kv_save() makes. A snapshot has a hash after these
 * bytes (snapshot.h); the file "state" has one before them. */

enum err engine_save(const struct engine *en, struct buf *out)
{
    enum err e = buf_add_u64le(out, en->applied);

    return e == ERR_OK ? kv_save(en->kv, out) : e;
}

/* All leases begin anew. */
static void find_leases(struct engine *en)
{
    const struct kv_entry *e;

    LIST_FOREACH (it, tmp, &en->leases)
        drop_lease(en, LIST_ENTRY(it, struct engine_lease, node));
    for (size_t i = 0; (e = kv_at(en->kv, i)) != NULL; i++)
        if (e->ttl_ms > 0)
            add_lease(en, e);
}

enum err engine_restore(struct engine *en, struct slice bytes)
{
    struct cursor in;
    uint64_t applied;
    enum err e;

    cursor_init(&in, bytes.ptr, bytes.len);
    if (!cursor_u64le(&in, &applied))
        return ERR_CORRUPT;
    if (applied <= en->applied)
        return ERR_OK;
    e = kv_restore(en->kv, in.ptr, cursor_left(&in));
    if (e != ERR_OK)
        return e;
    en->applied = applied;
    find_leases(en);
    tell_reset(en);
    return ERR_OK;
}

static void state_path(const struct engine *en, char out[static PATH_MAX + 8])
{
    snprintf(out, PATH_MAX + 8, "%s/state", en->cfg.dir);
}

/* *out is empty: there is none. */
static enum err read_state(const struct engine *en, struct buf *out)
{
    char path[PATH_MAX + 8];
    struct hash h;
    size_t got;
    enum err e = ERR_OK;
    FILE *f;

    state_path(en, path);
    f = fopen(path, "re");
    if (f == NULL)
        return errno == ENOENT ? ERR_OK : err_from_errno(errno);
    do {
        e = buf_reserve(out, READ_BYTES);
        got = e == ERR_OK ? fread(out->ptr + out->len, 1, READ_BYTES, f) : 0;
        out->len += got;
    } while (got == READ_BYTES);
    if (e == ERR_OK && ferror(f))
        e = ERR_IO;
    fclose(f);
    if (e != ERR_OK)
        return e;
    if (out->len > HASH_SIZE)
        hash_bytes(out->ptr + HASH_SIZE, out->len - HASH_SIZE, &h);
    if (out->len <= HASH_SIZE || memcmp(h.b, out->ptr, HASH_SIZE) != 0) {
        log_warn(LOG_CLUSTER, "%s is damaged, and not used", path);
        out->len = 0;
    }
    return ERR_OK;
}

/* The keys of another log: see take_over(). */
static enum err keep_old(struct engine *en, struct slice bytes)
{
    enum err e = kv_new(&en->old);

    if (e == ERR_OK)
        e = kv_restore(en->old, bytes.ptr + sizeof(uint64_t),
                       bytes.len - sizeof(uint64_t));
    return e;
}

enum err engine_load(struct engine *en)
{
    struct slice bytes;
    struct buf file;
    enum err e;

    buf_init(&file, RAFT_MESSAGE_MAX + (1u << 20));
    e = read_state(en, &file);
    bytes = engine_bytes(file.ptr + HASH_SIZE,
                         file.len > HASH_SIZE ? file.len - HASH_SIZE : 0);
    if (e == ERR_OK && bytes.len > sizeof(uint64_t))
        e = en->cfg.is_first ? keep_old(en, bytes) : engine_restore(en, bytes);
    buf_clear(&file);
    return e;
}

/* On a worker: the disk may be slow. */
static void write_dump(struct work *w)
{
    struct engine *en = LIST_ENTRY(w, struct engine, dump);
    char path[PATH_MAX + 8];
    struct hash h;

    hash_bytes(en->dump_bytes.ptr + HASH_SIZE, en->dump_bytes.len - HASH_SIZE,
               &h);
    memcpy(en->dump_bytes.ptr, h.b, HASH_SIZE);
    state_path(en, path);
    /* The next one comes soon. */
    (void)!buf_save(&en->dump_bytes, path);
}

static void on_dumped(struct work *w)
{
    struct engine *en = LIST_ENTRY(w, struct engine, dump);

    en->is_dumping = false;
    buf_clear(&en->dump_bytes);
}

/* Entries that only the others have on disk may still be lost here. */
static bool is_disk_behind(const struct engine *en)
{
    return en->is_dumping || en->raft.last_stored < en->applied;
}

static bool prepare_dump(struct engine *en)
{
    static const uint8_t room[HASH_SIZE];

    if (en->applied == en->dumped || en->old != NULL || is_disk_behind(en))
        return false;
    buf_init(&en->dump_bytes, RAFT_MESSAGE_MAX + (1u << 20));
    if (buf_add(&en->dump_bytes, room, sizeof room) != ERR_OK ||
        engine_save(en, &en->dump_bytes) != ERR_OK) {
        buf_clear(&en->dump_bytes);
        return false;
    }
    en->dumped = en->applied;
    en->dumped_ms = clock_mono_ms();
    return true;
}

void engine_dump(struct engine *en)
{
    uint64_t until_ms = clock_mono_ms() + LAST_DUMP_MS;

    while (is_disk_behind(en) && clock_mono_ms() < until_ms)
        loop_run_once(en->loop, ENGINE_TIMER_MS);
    if (prepare_dump(en))
        write_dump(&en->dump);
}

/* ---- the timer ------------------------------------------------------------*/

static void end_leases(struct engine *en, uint64_t now)
{
    LIST_FOREACH (it, tmp, &en->leases) {
        struct engine_lease *l = LIST_ENTRY(it, struct engine_lease, node);
        struct slice key = {l->key, l->key_len};
        const struct kv_entry *e = kv_get(en->kv, key);

        if (e == NULL || e->revision != l->revision) {
            drop_lease(en, l);
            continue;
        }
        if (now - l->since_ms < l->ttl_ms ||
            now - l->tried_ms < EXPIRE_AGAIN_MS)
            continue;
        l->tried_ms = now;
        (void)propose(en, &(struct kv_command){.kind = KV_EXPIRE,
                                               .key = key,
                                               .condition = KV_REVISION,
                                               .revision = l->revision,
                                               .renewals = e->renewals});
    }
}

void engine_on_timer(struct timer *t, void *arg)
{
    struct engine *en = arg;
    uint64_t now = clock_mono_ms();

    if (!en->is_started)
        return;
    if (raft_state(&en->raft) == RAFT_LEADER)
        end_leases(en, now);
    (void)engine_check_space(en);
    /* libraft takes a snapshot only after a new entry. */
    if (en->wants_snapshot && !en->raft.legacy.snapshot_taking)
        engine_barrier(en);
    if (now - en->dumped_ms >= DUMP_PAUSE_MS && prepare_dump(en)) {
        en->is_dumping = true;
        en->dump.run = write_dump;
        en->dump.done = on_dumped;
        workers_submit(en->workers, &en->dump);
    }
}
