#include "peers/members.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/feature_level.h"
#include "base/map.h"
#include "peers/member_record.h"
#include "peers/peer_wire.h"

struct members {
    struct hash cluster;
    struct node_id founder;
    struct member_record *at;
    size_t len, cap;
    size_t bytes;
    struct map by_hash; /* the set of record hashes */
    uint32_t *about;    /* indexes of the ADDs and REMOVEs, sorted by subject */
    size_t about_len;
    struct cluster_member *list; /* sorted by id */
    size_t list_len;
    struct hash sum;
    uint32_t level;
};

/* INVITE and WITHDRAW records are dropped after their invitation has expired. All other
 * records are kept permanently. */
static bool is_permanent(const struct member_record *r)
{
    return r->kind != MEMBER_INVITE && r->kind != MEMBER_WITHDRAW;
}

/* ---- records about one node ---------------------------------------------*/

static int by_subject(const void *a, const void *b, void *arg)
{
    const struct member_record *at = arg;
    uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;
    int order = node_id_compare(&at[x].subject, &at[y].subject);

    return order != 0 ? order : (x > y) - (x < y);
}

static void sort_by_subject(struct members *m)
{
    m->about_len = 0;
    for (size_t i = 0; i < m->len; i++)
        if (m->at[i].kind <= MEMBER_REMOVE)
            m->about[m->about_len++] = (uint32_t)i;
    if (m->about_len > 0)
        qsort_r(m->about, m->about_len, sizeof *m->about, by_subject, m->at);
}

/* Iterate over the ADDs and REMOVEs of a node. Start with *it = first_about();
 * returns NULL at the end. */
static const struct member_record *
next_about(const struct members *m, const struct node_id *id, size_t *it)
{
    const struct member_record *r;

    if (*it >= m->about_len)
        return NULL;
    r = &m->at[m->about[(*it)++]];
    return node_id_equal(&r->subject, id) ? r : NULL;
}

static size_t first_about(const struct members *m, const struct node_id *id)
{
    size_t low = 0, high = m->about_len;

    while (low < high) {
        size_t mid = low + (high - low) / 2;

        if (node_id_compare(&m->at[m->about[mid]].subject, id) < 0)
            low = mid + 1;
        else
            high = mid;
    }
    return low;
}

/* ---- evaluating the records ---------------------------------------------*/

static bool is_founding(const struct members *m, const struct member_record *r)
{
    return r->epoch == 1 && node_id_equal(&r->subject, &m->founder) &&
           node_id_equal(&r->by, &m->founder);
}

static bool is_vouched_for(const struct member_record *removal,
                           const struct node_id *id)
{
    for (size_t i = 0; i < removal->keeps_len; i++)
        if (memcmp(removal->keeps + i * NODE_ID_LEN, id->b, NODE_ID_LEN) == 0)
            return true;
    return false;
}

/* True if this ADD was cancelled because the node that signed it was removed. */
static bool is_ended(const struct members *m, const struct member_record *add)
{
    const struct member_record *r;

    for (size_t it = first_about(m, &add->by);
         (r = next_about(m, &add->by, &it)) != NULL;)
        if (r->kind == MEMBER_REMOVE && r->counts &&
            r->epoch >= add->by_epoch && !is_vouched_for(r, &add->subject))
            return true;
    return false;
}

/* Find an ADD that lets `id` sign records in `epoch`, which an ephemeral ADD does not. If `must_count` is true, the ADD must have `counts` set;
 * otherwise it must have `was_admitted` set. */
static const struct member_record *find_add(const struct members *m,
                                            const struct node_id *id,
                                            uint32_t epoch, bool must_count)
{
    const struct member_record *r;

    for (size_t it = first_about(m, id); (r = next_about(m, id, &it)) != NULL;)
        if (r->kind == MEMBER_ADD && r->epoch == epoch && !r->is_ephemeral &&
            (must_count ? r->counts : r->was_admitted))
            return r;
    return NULL;
}

/* Follow the chains of admissions, starting at the founder. This function runs twice. The first
 * pass ignores removals and sets `was_admitted`. The second pass (`with_removals`) skips cancelled
 * ADDs and sets `counts`. */
static void follow_chains(struct members *m, bool with_removals)
{
    bool is_more = true;

    while (is_more) {
        is_more = false;
        for (size_t i = 0; i < m->len; i++) {
            struct member_record *r = &m->at[i];
            bool *mark = with_removals ? &r->counts : &r->was_admitted;

            if (r->kind != MEMBER_ADD || *mark)
                continue;
            if (is_founding(m, r) ||
                (find_add(m, &r->by, r->by_epoch, with_removals) != NULL &&
                 !(with_removals && is_ended(m, r))))
                *mark = is_more = true;
        }
    }
}

/* True if a node ends its own membership with this record. */
static bool is_departure(const struct members *m, const struct member_record *r)
{
    const struct member_record *add;

    if (r->kind != MEMBER_REMOVE || r->is_expiry || r->epoch != r->by_epoch ||
        !node_id_equal(&r->subject, &r->by))
        return false;
    for (size_t it = first_about(m, &r->by);
         (add = next_about(m, &r->by, &it)) != NULL;)
        if (add->kind == MEMBER_ADD && add->was_admitted &&
            add->epoch == r->epoch)
            return true;
    return false;
}

static uint32_t removed_epoch(const struct members *m, const struct node_id *id)
{
    const struct member_record *r;
    uint32_t epoch = 0;

    for (size_t it = first_about(m, id); (r = next_about(m, id, &it)) != NULL;)
        if (r->kind == MEMBER_REMOVE && r->counts && r->epoch > epoch)
            epoch = r->epoch;
    return epoch;
}

static int by_id(const void *a, const void *b)
{
    const struct cluster_member *x = a, *y = b;

    return node_id_compare(&x->id, &y->id);
}

/* True if this is the ADD to show for its node. If one membership has several ADDs, all nodes
 * choose the ADD with the lowest hash. */
static bool is_first_add(const struct members *m,
                         const struct member_record *add)
{
    const struct member_record *r;

    for (size_t it = first_about(m, &add->subject);
         (r = next_about(m, &add->subject, &it)) != NULL;)
        if (r->kind == MEMBER_ADD && r->counts &&
            (r->epoch > add->epoch || (r->epoch == add->epoch &&
                                       hash_compare(&r->hash, &add->hash) < 0)))
            return false;
    return true;
}

static void list_members(struct members *m)
{
    m->list_len = 0;
    for (size_t i = 0; i < m->len; i++) {
        const struct member_record *r = &m->at[i];
        struct cluster_member *one = &m->list[m->list_len];

        if (r->kind != MEMBER_ADD || !r->counts || !is_first_add(m, r) ||
            r->epoch <= removed_epoch(m, &r->subject))
            continue;
        *one = (struct cluster_member){.id = r->subject,
                                       .epoch = r->epoch,
                                       .by = r->by,
                                       .since_ms = r->at_ms,
                                       .is_ephemeral = r->is_ephemeral};
        memcpy(one->name, r->name.ptr, r->name.len);
        m->list_len++;
    }
    if (m->list_len > 0)
        qsort(m->list, m->list_len, sizeof *m->list, by_id);
}

/* Compute the membership from the records. The evaluation is not circular: `was_admitted`
 * determines which REMOVEs count, and those REMOVEs determine which ADDs count. */
static void evaluate_records(struct members *m)
{
    for (size_t i = 0; i < m->len; i++)
        m->at[i].was_admitted = m->at[i].counts = false;
    sort_by_subject(m);
    follow_chains(m, false);
    for (size_t i = 0; i < m->len; i++) {
        struct member_record *r = &m->at[i];

        if (r->kind == MEMBER_REMOVE || r->kind == MEMBER_LEVEL)
            r->counts = find_add(m, &r->by, r->by_epoch, false) != NULL ||
                        is_departure(m, r);
        if (r->kind == MEMBER_LEVEL && r->counts && r->level > m->level)
            m->level = r->level;
    }
    follow_chains(m, true);
    list_members(m);
}

/* ---- the set ------------------------------------------------------------*/

enum err members_new(const struct hash *cluster, const struct node_id *founder,
                     struct members **out)
{
    struct members *m = calloc(1, sizeof *m);

    if (m == NULL)
        return ERR_NOMEM;
    m->cluster = *cluster;
    m->founder = *founder;
    m->level = FEATURE_LEVEL_BASE;
    map_init(&m->by_hash, HASH_SIZE, MEMBERS_MAX_RECORDS);
    *out = m;
    return ERR_OK;
}

void members_free(struct members *m)
{
    if (m == NULL)
        return;
    for (size_t i = 0; i < m->len; i++)
        free(m->at[i].bytes);
    map_clear(&m->by_hash);
    free(m->at);
    free(m->list);
    free(m->about);
    free(m);
}

static enum err grow_records(struct members *m)
{
    size_t cap = m->cap > 0 ? 2 * m->cap : 16;
    struct member_record *at;
    struct cluster_member *list;
    uint32_t *about;

    if (m->len < m->cap)
        return ERR_OK;
    at = reallocarray(m->at, cap, sizeof *at);
    if (at == NULL)
        return ERR_NOMEM;
    m->at = at;
    list = reallocarray(m->list, cap, sizeof *list);
    if (list == NULL)
        return ERR_NOMEM;
    m->list = list;
    about = reallocarray(m->about, cap, sizeof *about);
    if (about == NULL)
        return ERR_NOMEM;
    m->about = about;
    m->cap = cap;
    return ERR_OK;
}

/* Takes ownership of r->bytes on ERR_OK. The caller must call
 * evaluate_records(). */
static enum err put_record(struct members *m, const struct member_record *r)
{
    enum err e;

    if (m->len == MEMBERS_MAX_RECORDS || m->bytes + r->len > MEMBERS_MAX_BYTES)
        return ERR_LIMIT;
    e = grow_records(m);
    if (e == ERR_OK)
        e = map_set(&m->by_hash, &r->hash, m);
    if (e != ERR_OK)
        return e;
    m->at[m->len++] = *r;
    m->bytes += r->len;
    for (size_t i = 0; i < HASH_SIZE && is_permanent(r); i++)
        m->sum.b[i] ^= r->hash.b[i];
    return ERR_OK;
}

/* Sets `*added` if the record is new. If `is_verified` is true, the signature is not checked;
 * this is for records copied from another member list. */
static enum err read_record(struct members *m, struct slice bytes,
                            bool is_verified, bool *added)
{
    struct member_record r;
    uint8_t *own;
    struct hash h;
    enum err e;

    *added = false;
    hash_bytes(bytes.ptr, bytes.len, &h);
    if (map_get(&m->by_hash, &h) != NULL)
        return ERR_OK;
    own = malloc(bytes.len + 1);
    if (own == NULL)
        return ERR_NOMEM;
    memcpy(own, bytes.ptr, bytes.len);
    e = member_record_parse(own, bytes.len, &r) ? ERR_OK : ERR_PROTO;
    if (e == ERR_OK && !is_verified)
        e = member_record_verify(&r, &m->cluster);
    if (e == ERR_OK)
        e = put_record(m, &r);
    *added = e == ERR_OK;
    if (e != ERR_OK)
        free(own);
    return e == ERR_AUTH ? ERR_PROTO : e;
}

enum err members_read(struct members *m, const uint8_t *bytes, size_t len,
                      size_t *added)
{
    enum err e = ERR_OK;
    struct cursor c;

    *added = 0;
    cursor_init(&c, bytes, len);
    while (e == ERR_OK && cursor_left(&c) > 0) {
        struct slice one;
        uint64_t size;
        bool is_new;

        if (!field_number(&c, MEMBERS_RECORD_MAX, &size) ||
            !cursor_slice(&c, size, &one)) {
            e = ERR_PROTO;
            break;
        }
        e = read_record(m, one, false, &is_new);
        *added += is_new;
    }
    if (*added > 0)
        evaluate_records(m);
    return e;
}

size_t members_records(const struct members *m)
{
    return m->len;
}

struct slice members_record(const struct members *m, size_t number)
{
    return (struct slice){m->at[number].bytes, m->at[number].len};
}

/* A revocation is needed until its invitation expires. */
bool members_is_current(const struct members *m, size_t number, uint64_t now_ms)
{
    const struct member_record *r = &m->at[number];
    bool is_known = false;

    if (is_permanent(r))
        return true;
    if (r->kind == MEMBER_INVITE)
        return r->expires_ms > now_ms;
    for (size_t i = 0; i < m->len; i++) {
        const struct member_record *code = &m->at[i];

        if (code->kind != MEMBER_INVITE ||
            !node_id_equal(&code->subject, &r->subject))
            continue;
        if (code->expires_ms > now_ms)
            return true;
        is_known = true;
    }
    return !is_known;
}

static void forget_records(struct members *m, enum member_kind kind,
                           uint64_t now_ms)
{
    size_t kept = 0;

    for (size_t i = 0; i < m->len; i++) {
        struct member_record *r = &m->at[i];

        if (r->kind != kind || members_is_current(m, i, now_ms)) {
            m->at[kept++] = *r;
            continue;
        }
        map_remove(&m->by_hash, &r->hash);
        m->bytes -= r->len;
        free(r->bytes);
    }
    m->len = kept;
}

/* Drop revocations first, because the expiry time of a revocation is found in its
 * invitation's record. */
void members_forget_codes(struct members *m, uint64_t now_ms)
{
    forget_records(m, MEMBER_WITHDRAW, now_ms);
    forget_records(m, MEMBER_INVITE, now_ms);
    evaluate_records(m);
}

/* Returns the index of the ADD that began the node's current membership, or SIZE_MAX if there
 * is none. */
static size_t find_current_add(const struct members *m,
                               const struct node_id *id)
{
    const struct cluster_member *one = members_get(m, id);

    for (size_t i = 0; i < m->len && one != NULL; i++)
        if (m->at[i].kind == MEMBER_ADD && m->at[i].counts &&
            m->at[i].epoch == one->epoch &&
            node_id_equal(&m->at[i].by, &one->by) &&
            node_id_equal(&m->at[i].subject, id))
            return i;
    return SIZE_MAX;
}

/* Returns the index of the ADD that admitted this record's signer, even if the signer's
 * membership has since ended. */
static size_t find_signer(const struct members *m,
                          const struct member_record *r)
{
    const struct member_record *by = find_add(m, &r->by, r->by_epoch, true);

    return by != NULL ? (size_t)(by - m->at) : SIZE_MAX;
}

size_t members_greeting(const struct members *m, const struct node_id *id,
                        uint64_t now_ms, size_t *numbers, size_t max)
{
    size_t len = 0;

    for (size_t at = find_current_add(m, id);
         at != SIZE_MAX && len < max && len < MEMBERS_MAX_CHAIN;
         at = is_founding(m, &m->at[at]) ? SIZE_MAX
                                         : find_signer(m, &m->at[at]))
        numbers[len++] = at;
    for (size_t i = 0; i < m->len && len < max; i++)
        if (m->at[i].kind > MEMBER_REMOVE && members_is_current(m, i, now_ms))
            numbers[len++] = i;
    return len;
}

/* True if `id` is in `known`, or was admitted through a chain of current members that leads
 * to a node in `known`. Records signed by removed members are not accepted, because a node
 * could have forged them after its removal. */
static bool is_by_member(const struct members *all, const struct members *known,
                         const struct node_id *id)
{
    const struct cluster_member *one = members_get(all, id);

    /* Limit the number of steps: if two members admitted each other, the chain is a cycle. */
    for (size_t steps = 0; one != NULL && !members_has(known, &one->id);
         steps++) {
        if (steps == all->list_len || !members_has(all, &one->by))
            return false;
        one = members_get(all, &one->by);
    }
    return one != NULL;
}

bool members_would_have(const struct members *m, const struct node_id *id,
                        const uint8_t *bytes, size_t len)
{
    struct members *all;
    size_t added;
    bool is_in = false;
    enum err e = members_new(&m->cluster, &m->founder, &all);

    if (e != ERR_OK)
        return false;
    for (size_t i = 0; i < m->len && e == ERR_OK; i++) {
        bool is_new;

        e = read_record(all, members_record(m, i), true, &is_new);
    }
    if (e == ERR_OK)
        e = members_read(all, bytes, len, &added);
    if (e == ERR_OK)
        is_in = is_by_member(all, m, id);
    members_free(all);
    return is_in;
}

/* ---- reading ------------------------------------------------------------*/

const struct node_id *members_founder(const struct members *m)
{
    return &m->founder;
}

uint32_t members_level(const struct members *m)
{
    return m->level;
}

const struct hash *members_fingerprint(const struct members *m)
{
    return &m->sum;
}

const struct cluster_member *members_get(const struct members *m,
                                         const struct node_id *id)
{
    const struct cluster_member key = {.id = *id};

    if (m->list_len == 0)
        return NULL;
    return bsearch(&key, m->list, m->list_len, sizeof key, by_id);
}

bool members_has(const struct members *m, const struct node_id *id)
{
    return members_get(m, id) != NULL;
}

const struct cluster_member *members_next(const struct members *m, size_t *it)
{
    return *it < m->list_len ? &m->list[(*it)++] : NULL;
}

size_t members_len(const struct members *m)
{
    return m->list_len;
}

bool members_was_removed(const struct members *m, const struct node_id *id)
{
    const struct member_record *r;

    if (members_has(m, id))
        return false;
    for (size_t it = first_about(m, id); (r = next_about(m, id, &it)) != NULL;)
        if (r->kind == MEMBER_ADD && r->was_admitted)
            return true;
    return false;
}

/* How a membership ended. If several removals are concurrent, the highest value applies. */
enum ending { ENDED_EXPIRED, ENDED_LEFT, ENDED_EXPELLED };

static enum ending find_ending(const struct members *m,
                               const struct node_id *id)
{
    uint32_t epoch = removed_epoch(m, id);
    /* Without a removal, the node's admission was cancelled. */
    enum ending how = epoch == 0 ? ENDED_EXPELLED : ENDED_EXPIRED;
    const struct member_record *r;

    for (size_t it = first_about(m, id);
         (r = next_about(m, id, &it)) != NULL;) {
        if (r->kind != MEMBER_REMOVE || !r->counts || r->epoch != epoch ||
            r->is_expiry)
            continue;
        if (!node_id_equal(&r->by, id))
            return ENDED_EXPELLED;
        how = ENDED_LEFT;
    }
    return how;
}

bool members_was_expelled(const struct members *m, const struct node_id *id)
{
    return members_was_removed(m, id) && find_ending(m, id) == ENDED_EXPELLED;
}

bool members_was_expired(const struct members *m, const struct node_id *id)
{
    return members_was_removed(m, id) && find_ending(m, id) == ENDED_EXPIRED;
}

uint64_t members_removed_ms(const struct members *m, const struct node_id *id)
{
    const struct member_record *r;
    uint64_t last = 0;

    for (size_t it = first_about(m, id); (r = next_about(m, id, &it)) != NULL;)
        if (r->kind == MEMBER_REMOVE && r->counts && r->at_ms > last)
            last = r->at_ms;
    return last;
}

bool members_removal(const struct members *m, size_t number, struct node_id *id,
                     struct node_id *by)
{
    const struct member_record *r = &m->at[number];

    *id = r->subject;
    *by = r->by;
    return r->kind == MEMBER_REMOVE && r->counts;
}

/* ---- codes --------------------------------------------------------------*/

static bool is_revoked(const struct members *m, const struct node_id *code)
{
    for (size_t i = 0; i < m->len; i++) {
        const struct member_record *r = &m->at[i];

        if (r->kind == MEMBER_WITHDRAW && node_id_equal(&r->subject, code) &&
            find_add(m, &r->by, r->by_epoch, false) != NULL)
            return true;
    }
    return false;
}

static void find_use(const struct members *m, struct members_code *out)
{
    uint64_t first = UINT64_MAX;

    for (size_t i = 0; i < m->len; i++) {
        const struct member_record *r = &m->at[i];

        if (r->kind != MEMBER_ADD || !r->was_admitted || !r->has_code ||
            r->at_ms >= first || !node_id_equal(&r->code, &out->id))
            continue;
        first = r->at_ms;
        out->is_used = true;
        out->used_by = r->subject;
    }
}

static bool read_code(const struct members *m, const struct member_record *r,
                      struct members_code *out)
{
    const struct cluster_member *by = members_get(m, &r->by);

    if (r->kind != MEMBER_INVITE || by == NULL || by->epoch != r->by_epoch ||
        by->is_ephemeral || is_revoked(m, &r->subject))
        return false;
    *out = (struct members_code){.id = r->subject,
                                 .by = r->by,
                                 .made_ms = r->at_ms,
                                 .expires_ms = r->expires_ms,
                                 .is_reusable = r->is_reusable,
                                 .is_ephemeral = r->is_ephemeral};
    find_use(m, out);
    return true;
}

bool members_code(const struct members *m, const struct node_id *id,
                  struct members_code *out)
{
    for (size_t i = 0; i < m->len; i++)
        if (m->at[i].kind == MEMBER_INVITE &&
            node_id_equal(&m->at[i].subject, id) &&
            read_code(m, &m->at[i], out))
            return true;
    return false;
}

bool members_next_code(const struct members *m, uint64_t now_ms, size_t *it,
                       struct members_code *out)
{
    while (*it < m->len) {
        const struct member_record *r = &m->at[(*it)++];

        if (r->kind == MEMBER_INVITE && r->expires_ms > now_ms &&
            read_code(m, r, out))
            return true;
    }
    return false;
}

/* ---- changes ------------------------------------------------------------*/

/* Returns NULL unless `key` belongs to a member that may change the list. */
static const struct cluster_member *get_signer(const struct members *m,
                                               const struct key *key)
{
    const struct cluster_member *by = members_get(m, &key->id);

    return by != NULL && !by->is_ephemeral ? by : NULL;
}

/* Sign and add the record, then free `b`. */
static enum err end_record(struct members *m, const struct key *key,
                           struct buf *b, struct field_writer *w)
{
    enum err e = field_end(w);
    bool is_new;

    if (e == ERR_OK)
        e = member_record_sign(b, key, &m->cluster);
    if (e == ERR_OK)
        e = read_record(m, (struct slice){b->ptr, b->len}, false, &is_new);
    if (e == ERR_OK)
        evaluate_records(m);
    buf_clear(b);
    return e == ERR_TOO_LARGE ? ERR_LIMIT : e;
}

/* Returns the epoch for a new membership of `id`. This epoch is higher than the epoch of every
 * known removal of that node. */
static uint32_t next_epoch(const struct members *m, const struct node_id *id)
{
    const struct member_record *r;
    uint32_t last = removed_epoch(m, id);

    for (size_t it = first_about(m, id); (r = next_about(m, id, &it)) != NULL;)
        if (r->kind == MEMBER_ADD && r->was_admitted && r->epoch > last)
            last = r->epoch;
    return last + 1;
}

enum err members_add(struct members *m, const struct key *key,
                     const struct node_id *id, const struct node_id *code,
                     const char *name, uint64_t now_ms)
{
    bool is_first = m->len == 0 && node_id_equal(&key->id, &m->founder) &&
                    node_id_equal(id, &m->founder);
    struct cluster_member founder = {.id = key->id, .epoch = 1};
    const struct cluster_member *by = is_first ? &founder : get_signer(m, key);
    struct members_code known;
    bool is_ephemeral =
        code != NULL && members_code(m, code, &known) && known.is_ephemeral;
    struct field_writer w;
    struct buf b;

    if (by == NULL)
        return ERR_ACCESS;
    if (members_has(m, id))
        return ERR_EXISTS;
    if (m->list_len >= MEMBERS_MAX)
        return ERR_LIMIT;
    w = member_record_begin(&b, MEMBER_ADD, id, &by->id, by->epoch, now_ms);
    field_put_varint(&w, next_epoch(m, id));
    field_put_u8(&w, (code != NULL ? MEMBER_HAS_CODE : 0) |
                         (is_ephemeral ? MEMBER_IS_EPHEMERAL : 0));
    if (code != NULL)
        field_put_bytes(&w, code->b, NODE_ID_LEN);
    field_put_text(&w, name, strlen(name));
    return end_record(m, key, &b, &w);
}

/* Mark the ADDs of one membership as needed. Returns true if any was not yet marked. */
static bool mark_membership(struct members *m, const struct node_id *id,
                            uint32_t epoch)
{
    const struct member_record *r;
    bool is_new = false;

    for (size_t it = first_about(m, id); (r = next_about(m, id, &it)) != NULL;)
        if (r->kind == MEMBER_ADD && r->counts && r->epoch == epoch &&
            !r->is_needed)
            is_new = m->at[r - m->at].is_needed = true;
    return is_new;
}

/* Mark every ADD on a chain from the founder to a member other than `leaving`.
 * A chain may pass through nodes that were removed long ago. */
static void mark_needed(struct members *m, const struct node_id *leaving)
{
    bool is_more = true;

    for (size_t i = 0; i < m->len; i++)
        m->at[i].is_needed = false;
    for (size_t i = 0; i < m->list_len; i++)
        if (!node_id_equal(&m->list[i].id, leaving))
            (void)mark_membership(m, &m->list[i].id, m->list[i].epoch);
    while (is_more) {
        is_more = false;
        /* Iterate backwards, because the ADD that admitted a signer usually arrived before that
         * signer's records. */
        for (size_t i = m->len; i-- > 0;)
            if (m->at[i].is_needed)
                is_more |= mark_membership(m, &m->at[i].by, m->at[i].by_epoch);
    }
}

/* True if `id` signed this ADD and a current member depends on the ADD. In that case, a REMOVE of
 * `id` must list the ADD's node in `keeps`, so that the ADD stays valid. */
static bool needs_vouching(const struct member_record *r,
                           const struct node_id *id)
{
    return r->is_needed && node_id_equal(&r->by, id);
}

enum err members_remove(struct members *m, const struct key *key,
                        const struct node_id *id, uint64_t now_ms)
{
    const struct cluster_member *by = members_get(m, &key->id);
    const struct cluster_member *one = members_get(m, id);
    struct field_writer w;
    size_t vouched = 0;
    struct buf b;

    if (by == NULL || (by->is_ephemeral && by != one))
        return ERR_ACCESS;
    if (one == NULL)
        return ERR_NOT_FOUND;
    mark_needed(m, id);
    for (size_t i = 0; i < m->len; i++)
        vouched += needs_vouching(&m->at[i], id);
    if (vouched > MEMBERS_MAX)
        return ERR_CONFLICT;
    w = member_record_begin(&b, MEMBER_REMOVE, id, &by->id, by->epoch, now_ms);
    field_put_varint(&w, one->epoch);
    field_put_varint(&w, vouched);
    for (size_t i = 0; i < m->len; i++)
        if (needs_vouching(&m->at[i], id))
            field_put_bytes(&w, m->at[i].subject.b, NODE_ID_LEN);
    return end_record(m, key, &b, &w);
}

enum err members_expire(struct members *m, const struct key *key,
                        const struct node_id *id, uint64_t now_ms)
{
    const struct cluster_member *by = get_signer(m, key);
    const struct cluster_member *one = members_get(m, id);
    struct field_writer w;
    struct buf b;

    if (by == NULL)
        return ERR_ACCESS;
    if (one == NULL)
        return ERR_NOT_FOUND;
    if (!one->is_ephemeral)
        return ERR_INVALID;
    w = member_record_begin(&b, MEMBER_EXPIRE, id, &by->id, by->epoch, now_ms);
    field_put_varint(&w, one->epoch);
    return end_record(m, key, &b, &w);
}

static enum err invite(struct members *m, const struct key *key,
                       const struct node_id *code, uint64_t expires_ms,
                       uint8_t flags, uint64_t now_ms)
{
    const struct cluster_member *by = get_signer(m, key);
    struct field_writer w;
    struct buf b;

    if (by == NULL)
        return ERR_ACCESS;
    w = member_record_begin(&b, MEMBER_INVITE, code, &by->id, by->epoch,
                            now_ms);
    field_put_varint(&w, expires_ms < MEMBER_TIME_MAX ? expires_ms
                                                      : MEMBER_TIME_MAX);
    field_put_u8(&w, flags);
    return end_record(m, key, &b, &w);
}

enum err members_invite(struct members *m, const struct key *key,
                        const struct node_id *code, uint64_t expires_ms,
                        bool is_reusable, uint64_t now_ms)
{
    return invite(m, key, code, expires_ms,
                  is_reusable ? MEMBER_IS_REUSABLE : 0, now_ms);
}

enum err members_invite_ephemeral(struct members *m, const struct key *key,
                                  const struct node_id *code,
                                  uint64_t expires_ms, bool is_reusable,
                                  uint64_t now_ms)
{
    if (m->level < FEATURE_LEVEL_FLEET)
        return ERR_UNSUPPORTED;
    return invite(m, key, code, expires_ms,
                  MEMBER_IS_EPHEMERAL | (is_reusable ? MEMBER_IS_REUSABLE : 0),
                  now_ms);
}

enum err members_revoke(struct members *m, const struct key *key,
                        const struct node_id *code, uint64_t now_ms)
{
    const struct cluster_member *by = get_signer(m, key);
    struct members_code known;
    struct field_writer w;
    struct buf b;

    if (by == NULL)
        return ERR_ACCESS;
    if (!members_code(m, code, &known))
        return ERR_NOT_FOUND;
    w = member_record_begin(&b, MEMBER_WITHDRAW, code, &by->id, by->epoch,
                            now_ms);
    return end_record(m, key, &b, &w);
}

enum err members_raise_level(struct members *m, const struct key *key,
                             uint32_t level, uint64_t now_ms)
{
    const struct cluster_member *by = get_signer(m, key);
    struct field_writer w;
    struct buf b;

    assert(level > m->level && level <= FEATURE_LEVEL_MAX);
    if (by == NULL)
        return ERR_ACCESS;
    w = member_record_begin(&b, MEMBER_LEVEL, &by->id, &by->id, by->epoch,
                            now_ms);
    field_put_varint(&w, level);
    return end_record(m, key, &b, &w);
}
