#include "raft/kv.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/list.h"
#include "base/map.h"

#define MAGIC UINT64_C(0x31766b6e72696600) /* "\0firnkv1" */

/* The key and the value follow the entry in the same allocation. */
struct kv_item {
    struct kv_entry e;
    uint8_t bytes[];
};

/* The commands that a node has sent between one startup and the next. */
struct kv_session {
    struct list node; /* kv.sessions */
    uint64_t id;
    /* Results of commands with a lower sequence number are discarded. */
    uint64_t answered;
    uint64_t last;                       /* the highest number applied */
    struct kv_result results[KV_WINDOW]; /* by number modulo KV_WINDOW */
    bool is_known[KV_WINDOW];
};

struct kv {
    struct kv_item **items; /* by key */
    size_t len, cap;
    size_t bytes; /* of keys and values */
    uint64_t revision;
    struct list sessions; /* least recently used first */
    struct map by_id;
};

/* ---- command encoding -----------------------------------------------------*/

/* Indexes into this table are stored in snapshots and sent on the wire, so the order must never
 * change. */
static const enum err statuses[] = {ERR_OK,        ERR_CONFLICT, ERR_NOT_FOUND,
                                    ERR_TOO_LARGE, ERR_PARSE,    ERR_RANGE};
#define STATUSES_LEN (sizeof statuses / sizeof *statuses)

int kv_encode_status(enum err status)
{
    for (size_t i = 0; i < STATUSES_LEN; i++)
        if (statuses[i] == status)
            return (int)i;
    return -1;
}

bool kv_decode_status(uint64_t number, enum err *out)
{
    if (number >= STATUSES_LEN)
        return false;
    *out = statuses[number];
    return true;
}

static enum err put_slice(struct buf *out, struct slice s)
{
    enum err e = buf_add_varint(out, s.len);

    return e == ERR_OK ? buf_add(out, s.ptr, s.len) : e;
}

enum err kv_put_command(struct buf *out, const struct kv_command *c)
{
    const uint64_t numbers[] = {c->number,   c->answered, c->condition,
                                c->revision, c->ttl_ms,   c->renewals};
    size_t begin = out->len;
    enum err e = buf_add_u8(out, (uint8_t)c->kind);

    if ((c->key.len == 0) != (c->kind == KV_BEGIN) || c->key.len > KV_KEY_MAX ||
        c->value.len > KV_VALUE_MAX)
        e = ERR_INVALID;
    if (e == ERR_OK)
        e = buf_add_u64le(out, c->session);
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers && e == ERR_OK; i++)
        e = buf_add_varint(out, numbers[i]);
    if (e == ERR_OK)
        e = put_slice(out, c->key);
    if (e == ERR_OK)
        e = put_slice(out, c->value);
    while (e == ERR_OK && (out->len - begin) % 8 != 0)
        e = buf_add_u8(out, 0);
    if (e != ERR_OK)
        out->len = begin;
    return e;
}

static bool read_slice(struct cursor *c, size_t max, struct slice *out)
{
    uint64_t len;

    return cursor_varint(c, &len) && len <= max &&
           cursor_slice(c, (size_t)len, out);
}

enum err kv_read_command(const uint8_t *bytes, size_t len,
                         struct kv_command *out)
{
    uint64_t numbers[6];
    struct kv_command c = {0};
    struct cursor in;
    uint8_t kind;

    cursor_init(&in, bytes, len);
    if (!cursor_u8(&in, &kind) || kind < KV_PUT || kind > KV_LOAD ||
        !cursor_u64le(&in, &c.session))
        return ERR_PROTO;
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++)
        if (!cursor_varint(&in, &numbers[i]))
            return ERR_PROTO;
    if (!read_slice(&in, KV_KEY_MAX, &c.key) ||
        (c.key.len == 0) != (kind == KV_BEGIN) ||
        !read_slice(&in, KV_VALUE_MAX, &c.value) || cursor_left(&in) >= 8 ||
        numbers[2] > KV_REVISION || numbers[4] > KV_TTL_MAX_MS ||
        (c.session != 0 && (numbers[0] == 0 || numbers[1] > numbers[0] ||
                            numbers[0] - numbers[1] >= KV_WINDOW)))
        return ERR_PROTO;
    c.kind = (enum kv_kind)kind;
    c.number = numbers[0];
    c.answered = numbers[1];
    c.condition = (enum kv_condition)numbers[2];
    c.revision = numbers[3];
    c.ttl_ms = numbers[4];
    c.renewals = numbers[5];
    *out = c;
    return ERR_OK;
}

/* ---- the sorted keys ------------------------------------------------------*/

static int compare(struct slice a, struct slice b)
{
    size_t len = a.len < b.len ? a.len : b.len;
    int d = len > 0 ? memcmp(a.ptr, b.ptr, len) : 0;

    return d != 0 ? d : (a.len > b.len) - (a.len < b.len);
}

/* The index at which `key` is stored or would be inserted. */
static size_t find(const struct kv *kv, struct slice key, bool *is_found)
{
    size_t begin = 0, end = kv->len;

    *is_found = false;
    while (begin < end) {
        size_t middle = begin + (end - begin) / 2;
        int d = compare(kv->items[middle]->e.key, key);

        if (d == 0) {
            *is_found = true;
            return middle;
        }
        if (d < 0)
            begin = middle + 1;
        else
            end = middle;
    }
    return begin;
}

static struct kv_item *make_item(struct slice key, struct slice value)
{
    struct kv_item *it = malloc(sizeof *it + key.len + value.len);

    if (it == NULL)
        return NULL;
    memcpy(it->bytes, key.ptr, key.len);
    if (value.len > 0)
        memcpy(it->bytes + key.len, value.ptr, value.len);
    it->e = (struct kv_entry){.key = {it->bytes, key.len},
                              .value = {it->bytes + key.len, value.len}};
    return it;
}

static enum err insert(struct kv *kv, size_t at, struct kv_item *it)
{
    if (kv->len == kv->cap) {
        size_t cap = kv->cap > 0 ? 2 * kv->cap : 64;
        struct kv_item **items = reallocarray(kv->items, cap, sizeof *items);

        if (items == NULL)
            return ERR_NOMEM;
        kv->items = items;
        kv->cap = cap;
    }
    memmove(kv->items + at + 1, kv->items + at,
            (kv->len - at) * sizeof *kv->items);
    kv->items[at] = it;
    kv->len++;
    return ERR_OK;
}

static size_t size_of(const struct kv_item *it)
{
    return it->e.key.len + it->e.value.len;
}

uint64_t kv_revision(const struct kv *kv)
{
    return kv->revision;
}

size_t kv_len(const struct kv *kv)
{
    return kv->len;
}

const struct kv_entry *kv_at(const struct kv *kv, size_t number)
{
    return number < kv->len ? &kv->items[number]->e : NULL;
}

const struct kv_entry *kv_get(const struct kv *kv, struct slice key)
{
    bool is_found;
    size_t at = find(kv, key, &is_found);

    return is_found ? &kv->items[at]->e : NULL;
}

const struct kv_entry *kv_next(const struct kv *kv, struct slice key)
{
    bool is_found;
    size_t at = find(kv, key, &is_found);

    return kv_at(kv, at + is_found);
}

/* ---- sessions -------------------------------------------------------------*/

static void drop_session(struct kv *kv, struct kv_session *s)
{
    map_remove(&kv->by_id, &s->id);
    list_remove(&s->node);
    free(s);
}

static enum err use_session(struct kv *kv, uint64_t id, struct kv_session **out)
{
    struct kv_session *s = map_get(&kv->by_id, &id);

    if (s == NULL) {
        if (kv->by_id.len >= KV_MAX_SESSIONS)
            drop_session(
                kv, LIST_ENTRY(kv->sessions.next, struct kv_session, node));
        s = calloc(1, sizeof *s);
        if (s == NULL || map_set(&kv->by_id, &id, s) != ERR_OK) {
            free(s);
            return ERR_NOMEM;
        }
        s->id = id;
    }
    list_remove(&s->node);
    list_push_back(&kv->sessions, &s->node);
    *out = s;
    return ERR_OK;
}

/* Has the command been applied before? If so, `*out` receives its result. */
static bool is_repeated(struct kv_session *s, const struct kv_command *c,
                        struct kv_result *out)
{
    size_t slot = c->number % KV_WINDOW;

    if (c->answered > s->answered)
        s->answered = c->answered;
    /* Clear the result slots of any skipped sequence numbers, because those commands may still
     * arrive. */
    for (uint64_t i = 0; i < KV_WINDOW && s->last + i < c->number; i++)
        s->is_known[(c->number - i) % KV_WINDOW] = false;
    if (s->last < c->number)
        s->last = c->number;
    if (c->number < s->answered || s->last - c->number >= KV_WINDOW) {
        *out = (struct kv_result){.status = ERR_RANGE};
        return true;
    }
    if (!s->is_known[slot])
        return false;
    *out = s->results[slot];
    return true;
}

/* ---- applying commands ----------------------------------------------------*/

struct kv_step {
    struct kv *kv;
    const struct kv_command *c;
    kv_changed_fn *changed;
    void *arg;
    size_t at;
    struct kv_item *old; /* NULL: there is no such key */
};

static void report_change(const struct kv_step *s, const struct kv_entry *e,
                          bool is_deleted)
{
    if (s->changed != NULL)
        s->changed(e, is_deleted, s->kv->revision, s->arg);
}

static void remove_item(struct kv_step *s)
{
    struct kv *kv = s->kv;

    kv->len--;
    memmove(kv->items + s->at, kv->items + s->at + 1,
            (kv->len - s->at) * sizeof *kv->items);
    kv->bytes -= size_of(s->old);
    kv->revision++;
    report_change(s, &s->old->e, true);
    free(s->old);
}

static enum err put_item(struct kv_step *s, enum err *status)
{
    const struct kv_command *c = s->c;
    struct kv *kv = s->kv;
    size_t old_size = s->old != NULL ? size_of(s->old) : 0;
    struct kv_item *it;

    if ((s->old == NULL && kv->len >= KV_MAX_KEYS) ||
        kv->bytes - old_size + c->key.len + c->value.len > KV_MAX_BYTES) {
        *status = ERR_TOO_LARGE;
        return ERR_OK;
    }
    it = make_item(c->key, c->value);
    if (it == NULL)
        return ERR_NOMEM;
    if (s->old == NULL && insert(kv, s->at, it) != ERR_OK) {
        free(it);
        return ERR_NOMEM;
    }
    kv->revision++;
    it->e.revision = c->kind == KV_LOAD ? c->revision : kv->revision;
    it->e.created = s->old != NULL ? s->old->e.created : it->e.revision;
    it->e.ttl_ms = c->ttl_ms;
    kv->items[s->at] = it;
    kv->bytes += size_of(it) - old_size;
    report_change(s, &it->e, false);
    free(s->old);
    s->old = it;
    return ERR_OK;
}

static bool is_met(const struct kv_command *c, const struct kv_item *old)
{
    if (c->condition == KV_ABSENT)
        return old == NULL;
    if (c->condition == KV_PRESENT)
        return old != NULL;
    return c->condition != KV_REVISION ||
           (old != NULL && old->e.revision == c->revision);
}

static enum err apply_to_key(struct kv_step *s, struct kv_result *out)
{
    const struct kv_command *c = s->c;
    enum err e = ERR_OK;

    out->status = ERR_OK;
    out->revision = s->old != NULL ? s->old->e.revision : 0;
    if (c->kind != KV_LOAD && !is_met(c, s->old)) {
        out->status = ERR_CONFLICT;
        return ERR_OK;
    }
    if (c->kind == KV_PUT || c->kind == KV_LOAD) {
        e = put_item(s, &out->status);
        if (e == ERR_OK && out->status == ERR_OK)
            out->revision = s->old->e.revision;
    } else if (s->old == NULL ||
               (c->kind != KV_DELETE && s->old->e.ttl_ms == 0)) {
        out->status = ERR_NOT_FOUND;
    } else if (c->kind == KV_RENEW) {
        s->old->e.renewals++;
    } else if (c->kind == KV_EXPIRE && s->old->e.renewals != c->renewals) {
        out->status = ERR_CONFLICT;
    } else {
        remove_item(s);
        out->revision = s->kv->revision;
    }
    return e;
}

enum err kv_apply(struct kv *kv, const uint8_t *bytes, size_t len,
                  kv_changed_fn *changed, void *arg, struct kv_result *out)
{
    struct kv_session *session = NULL;
    struct kv_command c;
    struct kv_step s = {.kv = kv, .c = &c, .changed = changed, .arg = arg};
    bool is_found;
    enum err e;

    if (kv_read_command(bytes, len, &c) != ERR_OK) {
        *out = (struct kv_result){.status = ERR_PARSE};
        return ERR_OK;
    }
    if (c.session != 0) {
        e = use_session(kv, c.session, &session);
        if (e != ERR_OK || is_repeated(session, &c, out))
            return e;
    }
    if (c.kind == KV_BEGIN) {
        kv->revision = kv->revision > c.revision ? kv->revision : c.revision;
        *out = (struct kv_result){.status = ERR_OK, .revision = kv->revision};
        return ERR_OK;
    }
    s.at = find(kv, c.key, &is_found);
    s.old = is_found ? kv->items[s.at] : NULL;
    e = apply_to_key(&s, out);
    if (e == ERR_OK && session != NULL) {
        /* A command is applied once, and its result can be stored. */
        assert(!session->is_known[c.number % KV_WINDOW]);
        assert(kv_encode_status(out->status) >= 0);
        session->results[c.number % KV_WINDOW] = *out;
        session->is_known[c.number % KV_WINDOW] = true;
    }
    return e;
}

/* ---- serialization --------------------------------------------------------
 *
 *     u64 MAGIC; varints: revision, number of keys, number of sessions
 *     for each key: key, value, created, revision, ttl_ms, renewals
 *     for each session: u64 id; answered, last, number of results
 *                       for each result: number, status, revision */

static enum err save_session(const struct kv_session *s, struct buf *out)
{
    uint64_t first = s->last >= KV_WINDOW ? s->last - KV_WINDOW + 1 : 1;
    uint64_t len = 0;
    enum err e = buf_add_u64le(out, s->id);

    if (first < s->answered)
        first = s->answered;
    for (uint64_t n = first; n <= s->last; n++)
        len += s->is_known[n % KV_WINDOW];
    if (e == ERR_OK)
        e = buf_add_varints(out, (uint64_t[]){s->answered, s->last, len}, 3);
    for (uint64_t n = first; n <= s->last && e == ERR_OK; n++) {
        const struct kv_result *r = &s->results[n % KV_WINDOW];

        if (s->is_known[n % KV_WINDOW])
            e = buf_add_varints(
                out,
                (uint64_t[]){n, (uint64_t)kv_encode_status(r->status),
                             r->revision},
                3);
    }
    return e;
}

enum err kv_save(const struct kv *kv, struct buf *out)
{
    enum err e = buf_add_u64le(out, MAGIC);

    if (e == ERR_OK)
        e = buf_add_varints(
            out, (uint64_t[]){kv->revision, kv->len, kv->by_id.len}, 3);
    for (size_t i = 0; i < kv->len && e == ERR_OK; i++) {
        const struct kv_entry *x = &kv->items[i]->e;

        e = put_slice(out, x->key);
        if (e == ERR_OK)
            e = put_slice(out, x->value);
        if (e == ERR_OK)
            e = buf_add_varints(
                out,
                (uint64_t[]){x->created, x->revision, x->ttl_ms, x->renewals},
                4);
    }
    LIST_FOREACH (it, tmp, &kv->sessions)
        if (e == ERR_OK)
            e = save_session(LIST_ENTRY(it, struct kv_session, node), out);
    return e;
}

static enum err restore_item(struct kv *kv, struct cursor *in)
{
    struct slice key, value;
    struct kv_item *it;
    uint64_t v[4];

    if (!read_slice(in, KV_KEY_MAX, &key) || key.len == 0 ||
        !read_slice(in, KV_VALUE_MAX, &value) || !cursor_varints(in, v, 4) ||
        (kv->len > 0 && compare(kv->items[kv->len - 1]->e.key, key) >= 0))
        return ERR_CORRUPT;
    it = make_item(key, value);
    if (it == NULL || insert(kv, kv->len, it) != ERR_OK) {
        free(it);
        return ERR_NOMEM;
    }
    it->e.created = v[0];
    it->e.revision = v[1];
    it->e.ttl_ms = v[2];
    it->e.renewals = v[3];
    kv->bytes += size_of(it);
    return ERR_OK;
}

static enum err restore_session(struct kv *kv, struct cursor *in)
{
    struct kv_session *s;
    uint64_t id, v[3], r[3];
    enum err e, status;

    if (!cursor_u64le(in, &id) || !cursor_varints(in, v, 3) ||
        v[2] > KV_WINDOW || map_get(&kv->by_id, &id) != NULL)
        return ERR_CORRUPT;
    e = use_session(kv, id, &s);
    if (e != ERR_OK)
        return e;
    s->answered = v[0];
    s->last = v[1];
    for (uint64_t i = 0; i < v[2]; i++) {
        if (!cursor_varints(in, r, 3) || r[0] > s->last ||
            s->last - r[0] >= KV_WINDOW || !kv_decode_status(r[1], &status))
            return ERR_CORRUPT;
        s->is_known[r[0] % KV_WINDOW] = true;
        s->results[r[0] % KV_WINDOW] =
            (struct kv_result){.status = status, .revision = r[2]};
    }
    return ERR_OK;
}

static enum err read_state(struct kv *kv, struct cursor *in)
{
    uint64_t magic, v[3];
    enum err e = ERR_OK;

    if (!cursor_u64le(in, &magic))
        return ERR_CORRUPT;
    if (magic != MAGIC)
        return magic << 8 == MAGIC << 8 ? ERR_NEWER : ERR_CORRUPT;
    if (!cursor_varints(in, v, 3) || v[1] > KV_MAX_KEYS ||
        v[2] > KV_MAX_SESSIONS)
        return ERR_CORRUPT;
    kv->revision = v[0];
    for (uint64_t i = 0; i < v[1] && e == ERR_OK; i++)
        e = restore_item(kv, in);
    for (uint64_t i = 0; i < v[2] && e == ERR_OK; i++)
        e = restore_session(kv, in);
    return e == ERR_OK && cursor_left(in) > 0 ? ERR_CORRUPT : e;
}

static void clear(struct kv *kv)
{
    for (size_t i = 0; i < kv->len; i++)
        free(kv->items[i]);
    free(kv->items);
    LIST_FOREACH (it, tmp, &kv->sessions)
        drop_session(kv, LIST_ENTRY(it, struct kv_session, node));
    map_clear(&kv->by_id);
}

enum err kv_restore(struct kv *kv, const uint8_t *bytes, size_t len)
{
    struct kv *next;
    struct cursor in;
    enum err e = kv_new(&next);

    if (e != ERR_OK)
        return e;
    cursor_init(&in, bytes, len);
    e = read_state(next, &in);
    if (e == ERR_OK) {
        struct list old_sessions, new_sessions;
        struct kv old;

        /* Swap the states. List heads cannot be copied, so the lists are spliced. */
        list_init(&old_sessions);
        list_init(&new_sessions);
        list_splice_back(&old_sessions, &kv->sessions);
        list_splice_back(&new_sessions, &next->sessions);
        old = *kv;
        *kv = *next;
        *next = old;
        list_init(&kv->sessions);
        list_init(&next->sessions);
        list_splice_back(&kv->sessions, &new_sessions);
        list_splice_back(&next->sessions, &old_sessions);
    }
    kv_free(next);
    return e;
}

enum err kv_new(struct kv **out)
{
    struct kv *kv = calloc(1, sizeof *kv);

    if (kv == NULL)
        return ERR_NOMEM;
    list_init(&kv->sessions);
    map_init(&kv->by_id, sizeof(uint64_t), SIZE_MAX);
    *out = kv;
    return ERR_OK;
}

void kv_free(struct kv *kv)
{
    if (kv == NULL)
        return;
    clear(kv);
    free(kv);
}
