#include "raft/kv.h"

#include <assert.h>
#include <endian.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/list.h"
#include "base/map.h"
#include "crypto/hash.h"
#include "raft/kv_txn.h"

#define MAGIC UINT64_C(0x31766b6e72696600) /* "\0firnkv1" */
#define HAS_RESERVE 0x80                   /* in the first byte of a command */
/* A saved result has kv_result.detail in the upper bits of its status. */
#define DETAIL_SHIFT 8

_Static_assert(KV_TXN_ENCODED_MAX + 128 <= KV_COMMAND_MAX,
               "a command holds the largest transaction");

/* The key and the value follow the entry in the same allocation. */
struct kv_item {
    struct kv_entry e;
    uint64_t fingerprint; /* its part of kv.sum */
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
    struct kv_usage usage;
    uint64_t revision;
    uint64_t sum;         /* of the fingerprints of all items, modulo 2^64 */
    size_t rehashed;      /* the index of the item that kv_rehash() took last */
    size_t unreported;    /* changes of the transaction that is being applied */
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

static bool is_txn(enum kv_kind kind)
{
    return kind == KV_TXN || kind == KV_OWN_TXN;
}

static bool has_key(enum kv_kind kind)
{
    return kind != KV_BEGIN && !is_txn(kind);
}

static size_t value_max(enum kv_kind kind)
{
    return is_txn(kind) ? KV_TXN_ENCODED_MAX : KV_VALUE_MAX;
}

bool kv_is_of_later_version(struct slice unreadable)
{
    return unreadable.len > 0 && (unreadable.ptr[0] & HAS_RESERVE) != 0;
}

enum err kv_put_command(struct buf *out, const struct kv_command *c)
{
    const uint64_t numbers[] = {c->number,   c->answered, c->condition,
                                c->revision, c->ttl_ms,   c->renewals};
    size_t begin = out->len;
    enum err e = buf_add_u8(
        out, (uint8_t)(c->kind | (c->has_reserve ? HAS_RESERVE : 0)));

    if ((c->key.len > 0) != has_key(c->kind) || c->key.len > KV_KEY_MAX ||
        c->value.len > value_max(c->kind))
        e = ERR_INVALID;
    if (e == ERR_OK)
        e = buf_add_u64le(out, c->session);
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers && e == ERR_OK; i++)
        e = buf_add_varint(out, numbers[i]);
    if (e == ERR_OK)
        e = buf_add_sized(out, c->key.ptr, c->key.len);
    if (e == ERR_OK)
        e = buf_add_sized(out, c->value.ptr, c->value.len);
    while (e == ERR_OK && (out->len - begin) % 8 != 0)
        e = buf_add_u8(out, 0);
    if (e != ERR_OK)
        out->len = begin;
    return e;
}

/* `txn` receives the operations of KV_TXN. */
static enum err read_command(const uint8_t *bytes, size_t len,
                             struct kv_command *out, struct kv_txn *txn)
{
    uint64_t numbers[6];
    struct kv_command c = {0};
    struct cursor in;
    uint8_t kind;

    cursor_init(&in, bytes, len);
    if (!cursor_u8(&in, &kind) || !cursor_u64le(&in, &c.session))
        return ERR_PROTO;
    c.has_reserve = kind >= HAS_RESERVE;
    kind %= HAS_RESERVE;
    if (kind < KV_PUT || kind > (c.has_reserve ? KV_OWN_TXN : KV_LOAD))
        return ERR_PROTO;
    c.kind = (enum kv_kind)kind;
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++)
        if (!cursor_varint(&in, &numbers[i]))
            return ERR_PROTO;
    if (!cursor_sized(&in, KV_KEY_MAX, &c.key) ||
        (c.key.len > 0) != has_key(c.kind) ||
        !cursor_sized(&in, value_max(c.kind), &c.value) ||
        cursor_left(&in) >= 8 || numbers[2] > KV_REVISION ||
        numbers[4] > KV_TTL_MAX_MS ||
        (c.session != 0 && (numbers[0] == 0 || numbers[1] > numbers[0] ||
                            numbers[0] - numbers[1] >= KV_WINDOW)))
        return ERR_PROTO;
    if (is_txn(c.kind) &&
        kv_txn_decode(c.value, c.kind == KV_OWN_TXN, txn) != ERR_OK)
        return ERR_PROTO;
    c.number = numbers[0];
    c.answered = numbers[1];
    c.condition = (enum kv_condition)numbers[2];
    c.revision = numbers[3];
    c.ttl_ms = numbers[4];
    c.renewals = numbers[5];
    *out = c;
    return ERR_OK;
}

enum err kv_read_command(const uint8_t *bytes, size_t len,
                         struct kv_command *out)
{
    struct kv_txn txn;

    return read_command(bytes, len, out, &txn);
}

/* ---- the sorted keys ------------------------------------------------------*/

static const struct slice own_prefix = {(const uint8_t *)KV_OWN_PREFIX,
                                        sizeof KV_OWN_PREFIX - 1};

bool kv_is_own(struct slice key)
{
    return slice_has_prefix(key, own_prefix);
}

/* The index at which `key` is stored or would be inserted. */
static size_t find(const struct kv *kv, struct slice key, bool *is_found)
{
    size_t begin = 0, end = kv->len;

    *is_found = false;
    while (begin < end) {
        size_t middle = begin + (end - begin) / 2;
        int d = slice_compare(kv->items[middle]->e.key, key);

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
    it->fingerprint = 0;
    it->e = (struct kv_entry){.key = {it->bytes, key.len},
                              .value = {it->bytes + key.len, value.len}};
    return it;
}

static enum err insert(struct kv *kv, size_t at, struct kv_item *it)
{
    if (ARRAY_GROW(kv->items, kv->len, kv->cap) != ERR_OK)
        return ERR_NOMEM;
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

static struct kv_amount *amount_of(struct kv *kv, struct slice key)
{
    return kv_is_own(key) ? &kv->usage.own : &kv->usage.user;
}

static void count_item(struct kv_amount *a, const struct kv_item *it)
{
    a->keys++;
    a->bytes += size_of(it);
}

static void discount_item(struct kv_amount *a, const struct kv_item *it)
{
    assert(a->keys > 0 && a->bytes >= size_of(it));
    a->keys--;
    a->bytes -= size_of(it);
}

/* The part of `total` that `other` leaves, but at most `max`. */
static uint64_t limit_of(uint64_t total, uint64_t other, uint64_t max)
{
    uint64_t left = total > other ? total - other : 0;

    return left < max ? left : max;
}

struct kv_quota kv_quota_of(const struct kv_usage *usage, bool is_own,
                            bool has_reserve)
{
    const struct kv_amount *a = is_own ? &usage->own : &usage->user;
    const struct kv_amount *other = is_own ? &usage->user : &usage->own;

    return (struct kv_quota){
        .keys = a->keys,
        .max_keys = limit_of(KV_MAX_KEYS + (has_reserve ? KV_RESERVE_KEYS : 0),
                             other->keys, is_own ? UINT64_MAX : KV_MAX_KEYS),
        .bytes = a->bytes,
        .max_bytes =
            limit_of(KV_MAX_BYTES + (has_reserve ? KV_RESERVE_BYTES : 0),
                     other->bytes, is_own ? UINT64_MAX : KV_MAX_BYTES)};
}

struct kv_usage kv_get_usage(const struct kv *kv)
{
    return kv->usage;
}

size_t kv_pending_changes(const struct kv *kv)
{
    return kv->unreported;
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

/* ---- comparing ------------------------------------------------------------*/

uint64_t kv_fingerprint(const void *bytes, size_t len)
{
    struct hash h;
    uint64_t first;

    hash_bytes(bytes, len, &h);
    memcpy(&first, h.b, sizeof first);
    return le64toh(first);
}

static void hash_item(struct kv *kv, struct kv_item *it)
{
    const uint64_t fields[] = {htole64(kv_fingerprint(it->bytes, size_of(it))),
                               htole64(it->e.key.len), htole64(it->e.created),
                               htole64(it->e.revision), htole64(it->e.ttl_ms)};

    kv->sum -= it->fingerprint;
    it->fingerprint = kv_fingerprint(fields, sizeof fields);
    kv->sum += it->fingerprint;
}

uint64_t kv_digest(const struct kv *kv)
{
    return kv->sum + kv->revision;
}

void kv_rehash(struct kv *kv, size_t count)
{
    for (size_t i = 0; i < count && i < kv->len; i++) {
        kv->rehashed = (kv->rehashed + 1) % kv->len;
        hash_item(kv, kv->items[kv->rehashed]);
    }
}

bool kv_has_newer(const struct kv *kv, const struct kv *other)
{
    for (size_t i = 0; i < kv->len; i++) {
        const struct kv_entry *e = kv_get(other, kv->items[i]->e.key);

        if (e != NULL && e->revision < kv->items[i]->e.revision)
            return true;
    }
    return other->revision < kv->revision;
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
    if (s->kv->unreported > 0)
        s->kv->unreported--;
    if (s->changed != NULL)
        s->changed(e, is_deleted, s->kv->revision, s->arg);
}

/* The caller closes the gap in `items`. */
static void delete_item(const struct kv_step *s, struct kv_item *it)
{
    discount_item(amount_of(s->kv, it->e.key), it);
    s->kv->sum -= it->fingerprint;
    s->kv->revision++;
    report_change(s, &it->e, true);
    free(it);
}

static void remove_item(struct kv_step *s)
{
    struct kv *kv = s->kv;

    kv->len--;
    memmove(kv->items + s->at, kv->items + s->at + 1,
            (kv->len - s->at) * sizeof *kv->items);
    delete_item(s, s->old);
}

static bool has_space_for_put(const struct kv_step *s)
{
    const struct kv_command *c = s->c;
    struct kv_quota q =
        kv_quota_of(&s->kv->usage, kv_is_own(c->key), c->has_reserve);
    size_t old_size = s->old != NULL ? size_of(s->old) : 0;

    return (s->old != NULL || q.keys < q.max_keys) &&
           q.bytes - old_size + c->key.len + c->value.len <= q.max_bytes;
}

static enum err put_item(struct kv_step *s)
{
    const struct kv_command *c = s->c;
    struct kv *kv = s->kv;
    struct kv_item *it = make_item(c->key, c->value);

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
    if (s->old != NULL) {
        discount_item(amount_of(kv, c->key), s->old);
        kv->sum -= s->old->fingerprint;
    }
    hash_item(kv, it);
    count_item(amount_of(kv, c->key), it);
    report_change(s, &it->e, false);
    free(s->old);
    s->old = it;
    return ERR_OK;
}

static void find_key(struct kv_step *s)
{
    bool is_found;

    s->at = find(s->kv, s->c->key, &is_found);
    s->old = is_found ? s->kv->items[s->at] : NULL;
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

    find_key(s);
    *out =
        (struct kv_result){.revision = s->old != NULL ? s->old->e.revision : 0};
    if (c->kind != KV_LOAD && !is_met(c, s->old)) {
        out->status = ERR_CONFLICT;
        return ERR_OK;
    }
    if (c->kind == KV_PUT || c->kind == KV_LOAD) {
        if (!has_space_for_put(s))
            out->status = ERR_TOO_LARGE;
        else if ((e = put_item(s)) == ERR_OK)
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

/* ---- applying transactions ------------------------------------------------*/

/* Indexes into kv.items. */
struct kv_range {
    size_t begin, end;
};

/* The keys that a transaction deletes. The own keys can split a prefix into two ranges. */
struct kv_deletions {
    struct kv_range ranges[2 * KV_TXN_OPS_MAX];
    size_t len;
};

static struct kv_range find_prefix(const struct kv *kv, struct slice prefix)
{
    bool is_found;
    size_t begin = find(kv, prefix, &is_found), low = begin, high = kv->len;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (slice_has_prefix(kv->items[middle]->e.key, prefix))
            low = middle + 1;
        else
            high = middle;
    }
    return (struct kv_range){begin, low};
}

static void add_range(struct kv_deletions *d, size_t begin, size_t end)
{
    if (begin < end)
        d->ranges[d->len++] = (struct kv_range){begin, end};
}

static int compare_ranges(const void *a, const void *b)
{
    const struct kv_range *x = a, *y = b;

    return (x->begin > y->begin) - (x->begin < y->begin);
}

/* The resulting ranges are sorted and disjoint. */
static void find_deletions(const struct kv *kv, const struct kv_txn *txn,
                           struct kv_deletions *out)
{
    struct kv_range own = find_prefix(kv, own_prefix), r;
    size_t merged = 0;
    bool is_found;

    out->len = 0;
    for (const struct kv_op *op = txn->ops; op < txn->ops + txn->len; op++) {
        if (op->kind == KV_OP_DELETE) {
            r.begin = find(kv, op->key, &is_found);
            add_range(out, r.begin, r.begin + is_found);
        } else if (op->kind == KV_OP_DELETE_PREFIX) {
            r = find_prefix(kv, op->key);
            add_range(out, r.begin, r.end < own.begin ? r.end : own.begin);
            add_range(out, r.begin > own.end ? r.begin : own.end, r.end);
        }
    }
    qsort(out->ranges, out->len, sizeof *out->ranges, compare_ranges);
    for (size_t i = 0; i < out->len; i++) {
        r = out->ranges[i];
        if (merged == 0 || r.begin > out->ranges[merged - 1].end)
            out->ranges[merged++] = r;
        else if (r.end > out->ranges[merged - 1].end)
            out->ranges[merged - 1].end = r.end;
    }
    out->len = merged;
}

static bool deletes_index(const struct kv_deletions *d, size_t at)
{
    for (size_t i = 0; i < d->len; i++)
        if (d->ranges[i].begin <= at && at < d->ranges[i].end)
            return true;
    return false;
}

/* Would the keys be within their limits after the transaction? Also counts the changes. */
static bool has_space_for_txn(const struct kv *kv, const struct kv_txn *txn,
                              const struct kv_deletions *d, size_t *deletions,
                              size_t *writes)
{
    struct kv_quota q = kv_quota_of(&kv->usage, txn->is_own, true);
    struct kv_amount after = {q.keys, q.bytes};
    bool is_found;

    for (size_t i = 0; i < d->len; i++)
        for (size_t at = d->ranges[i].begin; at < d->ranges[i].end; at++)
            discount_item(&after, kv->items[at]);
    *deletions = (size_t)(q.keys - after.keys);
    *writes = 0;
    for (const struct kv_op *op = txn->ops; op < txn->ops + txn->len; op++) {
        size_t at;

        if (op->kind != KV_OP_PUT)
            continue;
        at = find(kv, op->key, &is_found);
        if (is_found && !deletes_index(d, at))
            discount_item(&after, kv->items[at]);
        after.keys++;
        after.bytes += op->key.len + op->value.len;
        ++*writes;
    }
    return after.keys <= q.max_keys && after.bytes <= q.max_bytes;
}

/* One pass closes all gaps, so that the cost is linear in the number of keys. */
static void delete_ranges(const struct kv_step *s, const struct kv_deletions *d)
{
    struct kv *kv = s->kv;
    size_t len = d->len > 0 ? d->ranges[0].begin : kv->len;

    for (size_t i = 0; i < d->len; i++) {
        const struct kv_range *r = &d->ranges[i];
        size_t kept = (i + 1 < d->len ? r[1].begin : kv->len) - r->end;

        for (size_t at = r->begin; at < r->end; at++)
            delete_item(s, kv->items[at]);
        memmove(kv->items + len, kv->items + r->end, kept * sizeof *kv->items);
        len += kept;
    }
    kv->len = len;
}

/* `e` is NULL if the key does not exist. */
static bool is_op_met(const struct kv_op *op, const struct kv_entry *e)
{
    if (e == NULL || op->kind == KV_OP_IF_ABSENT)
        return e == NULL && op->kind == KV_OP_IF_ABSENT;
    if (op->kind == KV_OP_IF_REVISION)
        return e->revision == op->number;
    return op->kind == KV_OP_IF_PRESENT ||
           slice_compare(e->value, op->value) == 0;
}

/* Every check precedes the first change, so the transaction is atomic. */
static enum err apply_txn(const struct kv_step *s, const struct kv_txn *txn,
                          struct kv_result *out)
{
    struct kv *kv = s->kv;
    struct kv_deletions d;
    size_t deletions, writes;
    enum err e = ERR_OK;

    for (size_t i = 0; i < txn->len && txn->ops[i].kind < KV_OP_DELETE; i++) {
        const struct kv_entry *x = kv_get(kv, txn->ops[i].key);

        if (!is_op_met(&txn->ops[i], x)) {
            *out = (struct kv_result){.status = ERR_CONFLICT,
                                      .revision = x != NULL ? x->revision : 0,
                                      .detail = i};
            return ERR_OK;
        }
    }
    find_deletions(kv, txn, &d);
    if (!has_space_for_txn(kv, txn, &d, &deletions, &writes)) {
        *out = (struct kv_result){.status = ERR_TOO_LARGE};
        return ERR_OK;
    }
    kv->unreported = deletions + writes;
    delete_ranges(s, &d);
    for (size_t i = txn->len - writes; i < txn->len && e == ERR_OK; i++) {
        const struct kv_op *op = &txn->ops[i];
        struct kv_command put = {.kind = KV_PUT,
                                 .key = op->key,
                                 .value = op->value,
                                 .ttl_ms = op->number};
        struct kv_step step = *s;

        step.c = &put;
        find_key(&step);
        e = put_item(&step);
    }
    assert(e != ERR_OK || kv->unreported == 0);
    *out = (struct kv_result){.revision = kv->revision, .detail = deletions};
    return e;
}

enum err kv_apply(struct kv *kv, const uint8_t *bytes, size_t len,
                  kv_changed_fn *changed, void *arg, struct kv_result *out)
{
    struct kv_session *session = NULL;
    struct kv_command c;
    struct kv_step s = {.kv = kv, .c = &c, .changed = changed, .arg = arg};
    struct kv_txn txn;
    enum err e;

    if (read_command(bytes, len, &c, &txn) != ERR_OK) {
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
    e = is_txn(c.kind) ? apply_txn(&s, &txn, out) : apply_to_key(&s, out);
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
 *                       for each result: number, status with detail, revision */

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
                (uint64_t[]){n,
                             (uint64_t)kv_encode_status(r->status) |
                                 (uint64_t)r->detail << DETAIL_SHIFT,
                             r->revision},
                3);
    }
    return e;
}

uint64_t kv_saved_revision(const uint8_t *bytes, size_t len)
{
    uint64_t magic, revision;
    struct cursor in;

    cursor_init(&in, bytes, len);
    return cursor_u64le(&in, &magic) && magic == MAGIC &&
                   cursor_varint(&in, &revision)
               ? revision
               : 0;
}

size_t kv_saved_len(const uint8_t *bytes, size_t len)
{
    uint64_t magic, id, counts[3], v[4], results[3 * KV_WINDOW];
    struct slice skipped;
    struct cursor in;

    cursor_init(&in, bytes, len);
    if (!cursor_u64le(&in, &magic) || magic != MAGIC ||
        !cursor_varints(&in, counts, 3))
        return len;
    for (uint64_t i = 0; i < counts[1]; i++)
        if (!cursor_sized(&in, KV_KEY_MAX, &skipped) ||
            !cursor_sized(&in, KV_VALUE_MAX, &skipped) ||
            !cursor_varints(&in, v, 4))
            return len;
    for (uint64_t i = 0; i < counts[2]; i++)
        if (!cursor_u64le(&in, &id) || !cursor_varints(&in, v, 3) ||
            v[2] > KV_WINDOW || !cursor_varints(&in, results, 3 * (size_t)v[2]))
            return len;
    return len - cursor_left(&in);
}

enum err kv_save(const struct kv *kv, struct buf *out)
{
    enum err e = buf_add_u64le(out, MAGIC);

    if (e == ERR_OK)
        e = buf_add_varints(
            out, (uint64_t[]){kv->revision, kv->len, kv->by_id.len}, 3);
    for (size_t i = 0; i < kv->len && e == ERR_OK; i++) {
        const struct kv_entry *x = &kv->items[i]->e;

        e = buf_add_sized(out, x->key.ptr, x->key.len);
        if (e == ERR_OK)
            e = buf_add_sized(out, x->value.ptr, x->value.len);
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

    if (!cursor_sized(in, KV_KEY_MAX, &key) || key.len == 0 ||
        !cursor_sized(in, KV_VALUE_MAX, &value) || !cursor_varints(in, v, 4) ||
        (kv->len > 0 && slice_compare(kv->items[kv->len - 1]->e.key, key) >= 0))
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
    hash_item(kv, it);
    count_item(amount_of(kv, key), it);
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
            s->last - r[0] >= KV_WINDOW || r[1] >> DETAIL_SHIFT > KV_MAX_KEYS ||
            !kv_decode_status(r[1] % (1u << DETAIL_SHIFT), &status))
            return ERR_CORRUPT;
        s->is_known[r[0] % KV_WINDOW] = true;
        s->results[r[0] % KV_WINDOW] =
            (struct kv_result){.status = status,
                               .revision = r[2],
                               .detail = (size_t)(r[1] >> DETAIL_SHIFT)};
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
    if (!cursor_varints(in, v, 3) || v[1] > KV_MAX_KEYS + KV_RESERVE_KEYS ||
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
