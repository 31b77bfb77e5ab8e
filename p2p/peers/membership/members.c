#include "peers/membership/members.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/feature_level.h"
#include "peers/membership/members_int.h"

/* ---- indexes ------------------------------------------------------------*/

static int compare_memberships(const struct node_id *a, uint32_t a_epoch,
                               const struct node_id *b, uint32_t b_epoch)
{
    int order = node_id_compare(a, b);

    return order != 0 ? order : (a_epoch > b_epoch) - (a_epoch < b_epoch);
}

/* The hash breaks ties, so that all nodes see the records in the same order. */
static int by_subject(const void *a, const void *b, void *arg)
{
    const struct member_record *at = arg;
    const struct member_record *x = &at[*(const uint32_t *)a],
                               *y = &at[*(const uint32_t *)b];
    int order =
        compare_memberships(&x->subject, x->epoch, &y->subject, y->epoch);

    return order != 0 ? order : hash_compare(&x->hash, &y->hash);
}

static int by_signer(const void *a, const void *b, void *arg)
{
    const struct member_record *at = arg;
    const struct member_record *x = &at[*(const uint32_t *)a],
                               *y = &at[*(const uint32_t *)b];

    return compare_memberships(&x->by, x->by_epoch, &y->by, y->by_epoch);
}

static int by_entry(const void *a, const void *b)
{
    return memcmp(*(const uint8_t *const *)a, *(const uint8_t *const *)b,
                  MEMBER_ENDED_LEN);
}

typedef int index_order_fn(const void *a, const void *b, void *arg);

/* Sort `indexes`, of which the first `sorted` are in order, by merging from the end. */
static void sort_tail(struct members *m, uint32_t *indexes, size_t sorted,
                      size_t len, index_order_fn *order)
{
    size_t added = len - sorted;

    if (added == 0)
        return;
    memcpy(m->queue, indexes + sorted, added * sizeof *indexes);
    qsort_r(m->queue, added, sizeof *indexes, order, m->at);
    while (added > 0) {
        if (sorted > 0 &&
            order(&indexes[sorted - 1], &m->queue[added - 1], m->at) > 0)
            indexes[--len] = indexes[--sorted];
        else
            indexes[--len] = m->queue[--added];
    }
}

/* Add the new records to the indexes. */
static void sort_records(struct members *m)
{
    size_t about_len = m->about_len, signed_by_len = m->signed_by_len;

    for (uint32_t i = (uint32_t)about_len; i < m->len; i++) {
        m->about[m->about_len++] = i;
        if (m->at[i].kind == MEMBER_ADD)
            m->signed_by[m->signed_by_len++] = i;
    }
    sort_tail(m, m->about, about_len, m->about_len, by_subject);
    sort_tail(m, m->signed_by, signed_by_len, m->signed_by_len, by_signer);
    if (m->ended_sorted < m->ended_len)
        qsort(m->ended, m->ended_len, sizeof *m->ended, by_entry);
    m->ended_sorted = m->ended_len;
}

/* Returns the first position in `signed_by` or `about` that is not below the membership. */
static size_t find_first(const struct members *m, bool is_signer,
                         const struct node_id *id, uint32_t epoch)
{
    size_t low = 0, high = is_signer ? m->signed_by_len : m->about_len;

    while (low < high) {
        size_t mid = low + (high - low) / 2;
        const struct member_record *r =
            &m->at[is_signer ? m->signed_by[mid] : m->about[mid]];

        if (compare_memberships(is_signer ? &r->by : &r->subject,
                                is_signer ? r->by_epoch : r->epoch, id,
                                epoch) < 0)
            low = mid + 1;
        else
            high = mid;
    }
    return low;
}

static struct member_scan scan_from(const struct members *m,
                                    enum member_kind kind,
                                    const struct node_id *id, uint32_t epoch)
{
    return (struct member_scan){m, id, kind, UINT32_MAX,
                                find_first(m, false, id, epoch)};
}

struct member_scan member_scan_all(const struct members *m,
                                   enum member_kind kind,
                                   const struct node_id *id)
{
    return scan_from(m, kind, id, 0);
}

struct member_scan member_scan_epoch(const struct members *m,
                                     enum member_kind kind,
                                     const struct node_id *id, uint32_t epoch)
{
    struct member_scan s = scan_from(m, kind, id, epoch);

    s.last_epoch = epoch;
    return s;
}

struct member_record *member_scan_next(struct member_scan *s)
{
    const struct members *m = s->members;

    while (s->at < m->about_len) {
        struct member_record *r = &m->at[m->about[s->at++]];

        if (!node_id_equal(&r->subject, s->id) || r->epoch > s->last_epoch)
            break;
        if (r->kind == s->kind)
            return r;
    }
    return NULL;
}

/* ---- ended memberships --------------------------------------------------*/

/* If several checkpoints list a membership, the entry with the highest ending sorts last. */
bool members_find_ended(const struct members *m, const struct node_id *id,
                        uint32_t max_epoch, struct member_ended *out)
{
    size_t low = 0, high = m->ended_sorted;

    while (low < high) {
        size_t mid = low + (high - low) / 2;
        int order = memcmp(m->ended[mid], id->b, NODE_ID_LEN);

        if (order < 0 ||
            (order == 0 && member_ended_read(m->ended[mid]).epoch <= max_epoch))
            low = mid + 1;
        else
            high = mid;
    }
    if (low == 0 || memcmp(m->ended[low - 1], id->b, NODE_ID_LEN) != 0)
        return false;
    *out = member_ended_read(m->ended[low - 1]);
    return true;
}

static bool find_entry(const struct members *m, const struct node_id *id,
                       uint32_t epoch, struct member_ended *out)
{
    return members_find_ended(m, id, epoch, out) && out->epoch == epoch;
}

/* Describe the latest ended membership of `id`, from REMOVEs and checkpoints. Sets `epoch` to 0
 * if there is none. `is_ephemeral` is unspecified. */
static struct member_ended last_ending(const struct members *m,
                                       const struct node_id *id)
{
    struct member_scan s = member_scan_all(m, MEMBER_REMOVE, id);
    const struct member_record *r;
    struct member_ended last;

    if (!members_find_ended(m, id, UINT32_MAX, &last))
        last = (struct member_ended){.id = *id};
    while ((r = member_scan_next(&s)) != NULL) {
        if (!r->counts)
            continue;
        if (r->at_ms > last.at_ms)
            last.at_ms = r->at_ms;
        if (r->epoch > last.epoch ||
            (r->epoch == last.epoch && r->how > last.how)) {
            last.epoch = r->epoch;
            last.how = r->how;
        }
    }
    return last;
}

/* True if an accepted checkpoint replaces this record. A REMOVE that expels a node stays if the checkpoint knows only of a concurrent expiry. */
static bool is_covered(const struct members *m, const struct member_record *r)
{
    struct member_ended e;

    if (r->kind != MEMBER_ADD && r->kind != MEMBER_REMOVE &&
        r->kind != MEMBER_ENDORSE)
        return false;
    return find_entry(m, &r->subject, r->epoch, &e) &&
           (r->kind != MEMBER_REMOVE || r->how <= e.how);
}

/* ---- chains of admission ------------------------------------------------*/

static bool is_founding(const struct members *m,
                        const struct member_record *add)
{
    return add->epoch == 1 && node_id_equal(&add->subject, &m->founder) &&
           node_id_equal(&add->by, &m->founder);
}

static int rank_of(const struct member_record *add)
{
    return member_rank(add->is_consumer, add->is_ephemeral);
}

static bool could_sign(const struct member_ended *e)
{
    return member_rank(e->is_consumer, e->is_ephemeral) == 0;
}

static bool was_admitted(const struct members *m, const struct node_id *id,
                         uint32_t epoch, bool in_any_rank)
{
    struct member_scan s = member_scan_epoch(m, MEMBER_ADD, id, epoch);
    const struct member_record *r;
    struct member_ended e;

    while ((r = member_scan_next(&s)) != NULL)
        if (r->was_admitted && (in_any_rank || rank_of(r) == 0))
            return true;
    return find_entry(m, id, epoch, &e) && (in_any_rank || could_sign(&e));
}

const struct member_record *members_find_demotion(const struct members *m,
                                                  const struct node_id *id,
                                                  uint32_t epoch)
{
    struct member_scan s = member_scan_epoch(m, MEMBER_DEMOTE, id, epoch);
    const struct member_record *r, *first = NULL;

    while ((r = member_scan_next(&s)) != NULL)
        if (r->counts && (first == NULL || r->at_ms < first->at_ms))
            first = r;
    return first;
}

static bool was_consumer(const struct members *m, const struct node_id *id,
                         uint32_t epoch)
{
    struct member_scan s = member_scan_epoch(m, MEMBER_ADD, id, epoch);
    const struct member_record *r;
    struct member_ended e;
    bool is_consumer = false;

    if (members_find_demotion(m, id, epoch) != NULL)
        return true;
    while ((r = member_scan_next(&s)) != NULL) {
        if (r->was_admitted && !r->is_consumer)
            return false;
        is_consumer |= r->was_admitted;
    }
    return is_consumer || (find_entry(m, id, epoch, &e) && e.is_consumer);
}

/* True if this ADD was cancelled because the node that signed it was removed or demoted. A
 * consumer that leaves cancels nothing; it could otherwise expel the nodes that it once admitted. */
static bool is_cancelled(const struct members *m,
                         const struct member_record *add)
{
    struct member_scan s = scan_from(m, MEMBER_REMOVE, &add->by, add->by_epoch);
    const struct member_record *r;

    while ((r = member_scan_next(&s)) != NULL)
        if (r->counts && !member_record_lists(r, add->subject.b) &&
            !(r->how == MEMBER_LEFT && was_consumer(m, &r->by, r->by_epoch)))
            return true;
    s = scan_from(m, MEMBER_DEMOTE, &add->by, add->by_epoch);
    while ((r = member_scan_next(&s)) != NULL)
        if (r->counts && !member_record_lists(r, add->hash.b))
            return true;
    return false;
}

static bool *mark_of(struct member_record *r, bool with_removals)
{
    return with_removals ? &r->counts : &r->was_admitted;
}

/* Mark the ADD at index `first`, and all ADDs on the chains that lead away from it. */
static void follow_chain(struct members *m, uint32_t first, bool with_removals)
{
    size_t len = 0;

    *mark_of(&m->at[first], with_removals) = true;
    m->queue[len++] = first;
    while (len > 0) {
        const struct member_record *by = &m->at[m->queue[--len]];

        if (rank_of(by) > 0)
            continue;
        for (size_t it = find_first(m, true, &by->subject, by->epoch);
             it < m->signed_by_len; it++) {
            struct member_record *r = &m->at[m->signed_by[it]];

            if (compare_memberships(&r->by, r->by_epoch, &by->subject,
                                    by->epoch) != 0)
                break;
            if (*mark_of(r, with_removals) ||
                (with_removals && is_cancelled(m, r)))
                continue;
            *mark_of(r, with_removals) = true;
            m->queue[len++] = m->signed_by[it];
        }
    }
}

/* Follow the chains of admissions, starting at the founder. This function runs twice. The first
 * pass ignores removals and sets `was_admitted`. The second pass (`with_removals`) skips cancelled
 * ADDs and sets `counts`. A checkpoint confirms that a signer was once admitted, but never makes
 * an ADD count. */
static void follow_chains(struct members *m, bool with_removals)
{
    for (uint32_t i = 0; i < m->len; i++) {
        struct member_record *r = &m->at[i];
        struct member_ended e;

        if (r->kind == MEMBER_ADD && !*mark_of(r, with_removals) &&
            (is_founding(m, r) ||
             (!with_removals && find_entry(m, &r->by, r->by_epoch, &e) &&
              could_sign(&e))))
            follow_chain(m, i, with_removals);
    }
}

void members_mark_chains(struct members *m, bool must_count)
{
    size_t len = 0;

    for (uint32_t i = 0; i < m->len; i++)
        if (m->at[i].is_marked)
            m->queue[len++] = i;
    while (len > 0) {
        const struct member_record *add = &m->at[m->queue[--len]];
        struct member_scan s =
            member_scan_epoch(m, MEMBER_ADD, &add->by, add->by_epoch);
        struct member_record *r;

        while ((r = member_scan_next(&s)) != NULL)
            if (*mark_of(r, must_count) && !r->is_marked) {
                r->is_marked = true;
                m->queue[len++] = (uint32_t)(r - m->at);
            }
    }
}

/* ---- evaluation ---------------------------------------------------------*/

static bool signature_counts(const struct members *m,
                             const struct member_record *r)
{
    bool is_departure = r->kind == MEMBER_REMOVE && r->how == MEMBER_LEFT &&
                        r->epoch == r->by_epoch;

    return was_admitted(m, &r->by, r->by_epoch, is_departure);
}

/* If a membership has several ADDs, all nodes show the one with the lowest rank, and among
 * those the one with the lowest hash. */
static bool is_better_add(const struct member_record *r,
                          const struct member_record *best)
{
    return r->kind == MEMBER_ADD && r->counts &&
           (best == NULL || r->epoch > best->epoch ||
            rank_of(r) < rank_of(best));
}

static void list_member(struct members *m, const struct member_record *add)
{
    struct cluster_member *one = &m->list[m->list_len];
    const struct member_record *demotion;

    if (add == NULL || add->epoch <= last_ending(m, &add->subject).epoch)
        return;
    *one = (struct cluster_member){.id = add->subject,
                                   .epoch = add->epoch,
                                   .by = add->by,
                                   .since_ms = add->at_ms,
                                   .is_ephemeral = add->is_ephemeral,
                                   .is_consumer = add->is_consumer,
                                   .replaces = add->replaces};
    memcpy(one->name, add->name.ptr, add->name.len);
    demotion = members_find_demotion(m, &add->subject, add->epoch);
    if (demotion != NULL) {
        one->is_consumer = true;
        one->demoted_ms = demotion->at_ms;
    }
    m->list_len++;
}

static void list_members(struct members *m)
{
    const struct member_record *best = NULL;

    m->list_len = 0;
    for (size_t i = 0; i < m->about_len; i++) {
        const struct member_record *r = &m->at[m->about[i]];

        if (best != NULL && !node_id_equal(&best->subject, &r->subject)) {
            list_member(m, best);
            best = NULL;
        }
        if (is_better_add(r, best))
            best = r;
    }
    list_member(m, best);
}

/* The evaluation is not circular: `was_admitted` determines which REMOVEs count, and those
 * REMOVEs determine which ADDs count. */
static void apply_rules(struct members *m)
{
    for (size_t i = 0; i < m->len; i++)
        m->at[i].was_admitted = m->at[i].counts = false;
    sort_records(m);
    follow_chains(m, false);
    for (size_t i = 0; i < m->len; i++) {
        struct member_record *r = &m->at[i];

        if (r->kind != MEMBER_ADD)
            r->counts = signature_counts(m, r);
        if (r->kind == MEMBER_LEVEL && r->counts && r->level > m->level)
            m->level = r->level;
    }
    follow_chains(m, true);
    list_members(m);
    m->is_stale = false;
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
    m->level = 1;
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
    free(m->signed_by);
    free(m->queue);
    free(m->ended);
    free(m);
}

static bool resize_indexes(uint32_t **indexes, size_t cap)
{
    uint32_t *resized = reallocarray(*indexes, cap, sizeof *resized);

    if (resized != NULL)
        *indexes = resized;
    return resized != NULL;
}

/* After a failure, every array still has space for `m->cap` elements. */
static enum err resize_arrays(struct members *m, size_t cap)
{
    struct member_record *at = reallocarray(m->at, cap, sizeof *at);
    struct cluster_member *list;

    if (at == NULL)
        return ERR_NOMEM;
    m->at = at;
    m->cap = cap < m->cap ? cap : m->cap;
    list = reallocarray(m->list, cap, sizeof *list);
    if (list == NULL)
        return ERR_NOMEM;
    m->list = list;
    if (!resize_indexes(&m->about, cap) ||
        !resize_indexes(&m->signed_by, cap) || !resize_indexes(&m->queue, cap))
        return ERR_NOMEM;
    m->cap = cap;
    return ERR_OK;
}

/* Adds the record to the fingerprint, or takes it out again. */
static void toggle_fingerprint(struct members *m, const struct member_record *r)
{
    for (size_t i = 0; i < HASH_SIZE && member_record_is_permanent(r); i++)
        m->sum.b[i] ^= r->hash.b[i];
}

/* Takes ownership of r->bytes on ERR_OK. */
static enum err store_record(struct members *m, struct member_record *r)
{
    enum err e = ERR_OK;

    if (m->len == MEMBERS_MAX_RECORDS || m->bytes + r->len > MEMBERS_MAX_BYTES)
        return ERR_LIMIT;
    if (m->len == m->cap)
        e = resize_arrays(m, m->cap > 0 ? 2 * m->cap : 16);
    if (e == ERR_OK)
        e = map_set(&m->by_hash, &r->hash, m);
    if (e != ERR_OK)
        return e;
    r->serial = m->next_serial++;
    m->at[m->len++] = *r;
    m->bytes += r->len;
    m->checkpoints += r->kind == MEMBER_CHECKPOINT;
    m->is_stale = true;
    toggle_fingerprint(m, r);
    return ERR_OK;
}

bool members_knows_record(const struct members *m,
                          const struct member_record *r)
{
    return map_get(&m->by_hash, &r->hash) != NULL || is_covered(m, r);
}

/* Skips a record that is known, or that a checkpoint has replaced. */
static enum err read_record(struct members *m, struct slice bytes,
                            bool is_verified, uint64_t source)
{
    struct member_record r;
    uint8_t *own = malloc(bytes.len + 1);
    enum err e;

    if (own == NULL)
        return ERR_NOMEM;
    memcpy(own, bytes.ptr, bytes.len);
    e = member_record_parse(own, bytes.len, &r) ? ERR_OK : ERR_PROTO;
    if (e == ERR_OK && members_knows_record(m, &r)) {
        free(own);
        return ERR_OK;
    }
    r.source = source;
    if (e == ERR_OK && !is_verified)
        e = member_record_verify(&r, &m->cluster);
    if (e == ERR_OK)
        e = store_record(m, &r);
    if (e != ERR_OK)
        free(own);
    return e == ERR_AUTH ? ERR_PROTO : e;
}

enum err members_put_record(struct members *m, struct slice record,
                            uint64_t source)
{
    return read_record(m, record, false, source);
}

enum err members_put(struct members *m, struct slice records, uint64_t source)
{
    enum err e = ERR_OK;
    struct slice one;
    struct cursor c;

    cursor_init(&c, records.ptr, records.len);
    while (e == ERR_OK && cursor_left(&c) > 0)
        e = member_record_next(&c, &one) ? members_put_record(m, one, source)
                                         : ERR_PROTO;
    return e;
}

enum err members_read(struct members *m, const uint8_t *bytes, size_t len,
                      size_t *added)
{
    uint64_t first = m->next_serial;
    enum err e = members_put(m, (struct slice){bytes, len}, 0);

    members_evaluate(m);
    *added = m->len - members_find_serial(m, first);
    return e;
}

enum err members_accept_record(struct members *m, struct member_record *r)
{
    const uint8_t **ended =
        reallocarray(m->ended, m->ended_len + r->items_len, sizeof *ended);

    assert(r->kind == MEMBER_CHECKPOINT && !r->is_accepted);
    if (ended == NULL)
        return ERR_NOMEM;
    m->ended = ended;
    for (size_t i = 0; i < r->items_len; i++)
        ended[m->ended_len++] = r->items + i * MEMBER_ENDED_LEN;
    r->is_accepted = m->is_stale = true;
    m->accepted++;
    return ERR_OK;
}

enum err members_restore(struct members *m, struct slice record,
                         enum members_trust trust)
{
    size_t number = m->len;
    /* The first signature shows whether the cluster id is the right one. */
    enum err e =
        record.len > MEMBERS_RECORD_MAX
            ? ERR_PROTO
            : read_record(m, record, trust != MEMBERS_UNVERIFIED && number > 0,
                          0);

    if (e != ERR_OK || trust != MEMBERS_ACCEPTED || m->len == number)
        return e;
    return m->at[number].kind == MEMBER_CHECKPOINT
               ? members_accept_record(m, &m->at[number])
               : ERR_PROTO;
}

/* ---- dropping records ---------------------------------------------------*/

/* Drop the marked records, and evaluate the rest if there were any. */
static void drop_marked(struct members *m)
{
    size_t kept = 0;

    for (size_t i = 0; i < m->len; i++) {
        struct member_record *r = &m->at[i];

        if (!r->is_marked) {
            m->at[kept++] = *r;
            continue;
        }
        map_remove(&m->by_hash, &r->hash);
        toggle_fingerprint(m, r);
        m->bytes -= r->len;
        free(r->bytes);
    }
    if (kept == m->len)
        return;
    m->len = kept;
    m->about_len = m->signed_by_len = 0;
    if (kept > 0 && kept < m->cap / 4)
        (void)!resize_arrays(m, 2 * kept); /* a failure only wastes memory */
    apply_rules(m);
}

/* True if the signer of this INVITE has announced it again, with a later expiry. */
static bool is_renewed(const struct members *m, const struct member_record *r)
{
    struct member_scan s = member_scan_all(m, MEMBER_INVITE, &r->subject);
    const struct member_record *other;

    while ((other = member_scan_next(&s)) != NULL)
        if (node_id_equal(&other->by, &r->by) &&
            other->by_epoch == r->by_epoch && other->expires_ms > r->expires_ms)
            return true;
    return false;
}

/* Of the endorsements of one membership, the longest replaces the others. */
static bool is_superseded(const struct members *m,
                          const struct member_record *r)
{
    const struct member_record *other;
    struct member_scan s;

    if (r->kind == MEMBER_INVITE)
        return is_renewed(m, r);
    if (r->kind != MEMBER_ENDORSE)
        return false;
    s = member_scan_epoch(m, MEMBER_ENDORSE, &r->by, r->by_epoch);
    while ((other = member_scan_next(&s)) != NULL)
        if (other->items_len > r->items_len ||
            (other->items_len == r->items_len &&
             hash_compare(&other->hash, &r->hash) < 0))
            return true;
    return false;
}

void members_evaluate(struct members *m)
{
    /* read_record() has refused the records that older checkpoints cover. */
    bool has_new_checkpoint = m->ended_sorted < m->ended_len;

    if (!m->is_stale)
        return;
    apply_rules(m);
    for (size_t i = 0; i < m->len; i++)
        m->at[i].is_marked = (has_new_checkpoint && is_covered(m, &m->at[i])) ||
                             is_superseded(m, &m->at[i]);
    drop_marked(m);
}

/* A revocation is needed until its invitation expires. */
bool members_is_current(const struct members *m, size_t number, uint64_t now_ms)
{
    const struct member_record *r = &m->at[number], *code;
    struct member_scan s;
    bool is_known = false;

    if (member_record_is_permanent(r))
        return true;
    if (r->kind == MEMBER_INVITE)
        return r->expires_ms > now_ms;
    s = member_scan_all(m, MEMBER_INVITE, &r->subject);
    while ((code = member_scan_next(&s)) != NULL) {
        if (code->expires_ms > now_ms)
            return true;
        is_known = true;
    }
    return !is_known;
}

void members_forget_codes(struct members *m, uint64_t now_ms)
{
    members_evaluate(m);
    for (size_t i = 0; i < m->len; i++)
        m->at[i].is_marked = !members_is_current(m, i, now_ms);
    drop_marked(m);
}

/* ---- records by number --------------------------------------------------*/

size_t members_records(const struct members *m)
{
    return m->len;
}

struct slice members_record(const struct members *m, size_t number)
{
    return (struct slice){m->at[number].bytes, m->at[number].len};
}

enum members_trust members_record_trust(const struct members *m, size_t number)
{
    return m->at[number].is_accepted ? MEMBERS_ACCEPTED : MEMBERS_VERIFIED;
}

bool members_is_for_newcomer(const struct members *m, size_t number,
                             uint64_t now_ms)
{
    const struct member_record *r = &m->at[number];

    return r->kind == MEMBER_CHECKPOINT ? r->is_accepted
                                        : members_is_current(m, number, now_ms);
}

uint64_t members_serial(const struct members *m)
{
    return m->next_serial;
}

size_t members_find_serial(const struct members *m, uint64_t serial)
{
    size_t low = 0, high = m->len;

    while (low < high) {
        size_t mid = low + (high - low) / 2;

        if (m->at[mid].serial < serial)
            low = mid + 1;
        else
            high = mid;
    }
    return low;
}

/* ---- proofs of membership -----------------------------------------------*/

/* Find an ADD that counts, even if the membership has since ended. An ADD that lets the node
 * sign comes first. */
static const struct member_record *
find_add(const struct members *m, const struct node_id *id, uint32_t epoch)
{
    struct member_scan s = member_scan_epoch(m, MEMBER_ADD, id, epoch);
    const struct member_record *r, *found = NULL;

    while ((r = member_scan_next(&s)) != NULL)
        if (r->counts && (found == NULL || rank_of(r) < rank_of(found)))
            found = r;
    return found;
}

size_t members_greeting(const struct members *m, const struct node_id *id,
                        uint64_t now_ms, size_t *numbers, size_t max)
{
    const struct cluster_member *one = members_get(m, id);
    const struct member_record *r =
        one != NULL ? find_add(m, id, one->epoch) : NULL;
    size_t len = 0;

    while (r != NULL && len < max && len < MEMBERS_MAX_CHAIN) {
        numbers[len++] = (size_t)(r - m->at);
        r = is_founding(m, r) ? NULL : find_add(m, &r->by, r->by_epoch);
    }
    for (size_t i = 0; i < m->len && len < max; i++)
        if ((m->at[i].kind == MEMBER_LEVEL ||
             !member_record_is_permanent(&m->at[i])) &&
            members_is_current(m, i, now_ms))
            numbers[len++] = i;
    return len;
}

/* Find an ADD of `id` among `records`, with any epoch if `epoch` is 0. `out` borrows the bytes. */
static bool find_proof(struct slice records, const struct node_id *id,
                       uint32_t epoch, struct member_record *out)
{
    struct slice one;
    struct cursor c;

    cursor_init(&c, records.ptr, records.len);
    while (member_record_next(&c, &one))
        if (one.len > NODE_ID_LEN && one.ptr[0] == MEMBER_ADD &&
            memcmp(one.ptr + 1, id->b, NODE_ID_LEN) == 0 &&
            member_record_parse((uint8_t *)(uintptr_t)one.ptr, one.len, out) &&
            (epoch == 0 || out->epoch == epoch))
            return true;
    return false;
}

/* Follow the ADDs from `id` to a current member. The chain must not pass through a removed member,
 * because that node could have forged an ADD after its removal. */
static bool follow_proof(const struct members *m, const struct node_id *id,
                         struct slice records, bool verifies)
{
    struct member_record r = {.by = *id};

    for (size_t steps = 0; steps < MEMBERS_MAX_CHAIN; steps++) {
        struct node_id subject = r.by;
        const struct cluster_member *by;

        if (!find_proof(records, &subject, r.by_epoch, &r) || r.by_epoch == 0 ||
            (steps > 0 && rank_of(&r) > 0) ||
            r.epoch <= last_ending(m, &subject).epoch ||
            (verifies && member_record_verify(&r, &m->cluster) != ERR_OK))
            return false;
        by = members_get_signer(m, &r.by);
        if (by != NULL && by->epoch == r.by_epoch)
            return true;
    }
    return false;
}

/* The first pass is cheap, and refuses most non-members. */
bool members_would_have(const struct members *m, const struct node_id *id,
                        const uint8_t *bytes, size_t len)
{
    struct slice records = {bytes, len};

    return members_has(m, id) || (follow_proof(m, id, records, false) &&
                                  follow_proof(m, id, records, true));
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

/* The first byte decides most comparisons of a search. */
static int compare_id_to_member(const void *key, const void *member)
{
    const struct node_id *a = key;
    const struct node_id *b = &((const struct cluster_member *)member)->id;

    return a->b[0] != b->b[0] ? a->b[0] - b->b[0] : node_id_compare(a, b);
}

const struct cluster_member *members_get(const struct members *m,
                                         const struct node_id *id)
{
    if (m->list_len == 0)
        return NULL;
    return bsearch(id, m->list, m->list_len, sizeof *m->list,
                   compare_id_to_member);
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

/* The highest epoch in which `id` was admitted, or 0. */
static uint32_t admitted_epoch(const struct members *m,
                               const struct node_id *id)
{
    struct member_scan s = member_scan_all(m, MEMBER_ADD, id);
    const struct member_record *r;
    struct member_ended e;
    uint32_t epoch = members_find_ended(m, id, UINT32_MAX, &e) ? e.epoch : 0;

    while ((r = member_scan_next(&s)) != NULL)
        if (r->was_admitted && r->epoch > epoch)
            epoch = r->epoch;
    return epoch;
}

bool members_is_consumer(const struct members *m, const struct node_id *id)
{
    const struct cluster_member *one = members_get(m, id);

    return one != NULL ? one->is_consumer
                       : was_consumer(m, id, admitted_epoch(m, id));
}

bool members_is_light(const struct members *m, const struct node_id *id)
{
    const struct cluster_member *one = m != NULL ? members_get(m, id) : NULL;

    return one != NULL && one->is_consumer;
}

bool member_can_sign(const struct cluster_member *one)
{
    return member_rank(one->is_consumer, one->is_ephemeral) == 0;
}

bool member_is_namesake(const struct cluster_member *newer,
                        const struct cluster_member *old)
{
    return newer->since_ms > old->since_ms && *old->name != '\0' &&
           strcmp(newer->name, old->name) == 0;
}

bool member_may_replace(const struct cluster_member *newer,
                        const struct cluster_member *old)
{
    return newer->replaces && old->is_consumer &&
           old->demoted_ms < newer->since_ms && member_is_namesake(newer, old);
}

bool members_was_removed(const struct members *m, const struct node_id *id)
{
    return !members_has(m, id) && admitted_epoch(m, id) > 0;
}

/* Without a removal, the node's admission was cancelled, which counts as an expulsion. */
static bool has_ended_as(const struct members *m, const struct node_id *id,
                         enum member_ending how)
{
    struct member_ended last;

    if (!members_was_removed(m, id))
        return false;
    last = last_ending(m, id);
    return how == (last.epoch > 0 ? last.how : MEMBER_EXPELLED);
}

bool members_was_expelled(const struct members *m, const struct node_id *id)
{
    return has_ended_as(m, id, MEMBER_EXPELLED);
}

bool members_was_expired(const struct members *m, const struct node_id *id)
{
    return has_ended_as(m, id, MEMBER_EXPIRED);
}

bool members_is_ephemeral(const struct members *m, const struct node_id *id)
{
    uint32_t epoch = admitted_epoch(m, id);
    struct member_scan s = member_scan_epoch(m, MEMBER_ADD, id, epoch);
    const struct member_record *r;
    struct member_ended e;
    bool is_ephemeral = false;

    while ((r = member_scan_next(&s)) != NULL) {
        if (r->was_admitted && !r->is_ephemeral)
            return false;
        is_ephemeral |= r->was_admitted;
    }
    return is_ephemeral || (find_entry(m, id, epoch, &e) && e.is_ephemeral);
}

uint64_t members_removed_ms(const struct members *m, const struct node_id *id)
{
    return last_ending(m, id).at_ms;
}

bool members_removal(const struct members *m, size_t number, struct node_id *id,
                     struct node_id *by)
{
    const struct member_record *r = &m->at[number];

    *id = r->subject;
    *by = r->by;
    return r->kind == MEMBER_REMOVE && r->counts;
}

bool members_demotion(const struct members *m, size_t number,
                      struct node_id *id, struct node_id *by)
{
    const struct member_record *r = &m->at[number];

    *id = r->subject;
    *by = r->by;
    return r->kind == MEMBER_DEMOTE && r->counts;
}

/* ---- codes --------------------------------------------------------------*/

static bool is_revoked(const struct members *m, const struct node_id *code)
{
    struct member_scan s = member_scan_all(m, MEMBER_WITHDRAW, code);
    const struct member_record *r;

    while ((r = member_scan_next(&s)) != NULL)
        if (r->counts)
            return true;
    return false;
}

static void find_use(const struct members *m, struct members_code *out)
{
    uint64_t first = UINT64_MAX;

    for (size_t i = 0; i < m->len; i++) {
        const struct member_record *r = &m->at[i];

        if (r->kind != MEMBER_ADD || !r->was_admitted || !r->has_code ||
            !node_id_equal(&r->code, &out->id))
            continue;
        if (r->at_ms > out->used_ms)
            out->used_ms = r->at_ms;
        if (r->at_ms >= first)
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
        !member_can_sign(by) || is_revoked(m, &r->subject))
        return false;
    *out = (struct members_code){.id = r->subject,
                                 .by = r->by,
                                 .made_ms = r->at_ms,
                                 .expires_ms = r->expires_ms,
                                 .is_reusable = r->is_reusable,
                                 .is_ephemeral = r->is_ephemeral,
                                 .is_consumer = r->is_consumer,
                                 .replaces = r->replaces};
    if (r->name.len > 0)
        memcpy(out->created_by, r->name.ptr, r->name.len);
    find_use(m, out);
    return true;
}

bool members_code(const struct members *m, const struct node_id *id,
                  struct members_code *out)
{
    struct member_scan s = member_scan_all(m, MEMBER_INVITE, id);
    const struct member_record *r;

    while ((r = member_scan_next(&s)) != NULL)
        if (read_code(m, r, out))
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

const struct cluster_member *members_get_signer(const struct members *m,
                                                const struct node_id *id)
{
    const struct cluster_member *by = members_get(m, id);

    return by != NULL && member_can_sign(by) ? by : NULL;
}

enum err members_end_record(struct members *m, const struct key *key,
                            struct buf *b, struct field_writer *w)
{
    enum err e = field_end(w);

    if (e == ERR_OK)
        e = member_record_sign(b, key, &m->cluster);
    if (e == ERR_OK)
        e = read_record(m, (struct slice){b->ptr, b->len}, false, 0);
    members_evaluate(m);
    buf_clear(b);
    return e == ERR_TOO_LARGE ? ERR_LIMIT : e;
}

static bool is_full(const struct members *m)
{
    return m->len >= MEMBERS_FULL_RECORDS;
}

/* Returns the epoch for a new membership of `id`. This epoch is higher than the epoch of every
 * known removal of that node. */
static uint32_t next_epoch(const struct members *m, const struct node_id *id)
{
    uint32_t admitted = admitted_epoch(m, id),
             removed = last_ending(m, id).epoch;

    return (admitted > removed ? admitted : removed) + 1;
}

enum err members_add(struct members *m, const struct key *key,
                     const struct node_id *id, const struct node_id *code,
                     const char *name, uint64_t now_ms)
{
    bool is_first = m->len == 0 && node_id_equal(&key->id, &m->founder) &&
                    node_id_equal(id, &m->founder);
    struct cluster_member founder = {.id = key->id, .epoch = 1};
    const struct cluster_member *by =
        is_first ? &founder : members_get_signer(m, &key->id);
    struct members_code known;
    bool is_known = code != NULL && members_code(m, code, &known);
    struct field_writer w;
    struct buf b;

    if (by == NULL)
        return ERR_ACCESS;
    if (members_has(m, id))
        return ERR_EXISTS;
    if (m->list_len >= MEMBERS_MAX || is_full(m))
        return ERR_LIMIT;
    w = member_record_begin(&b, MEMBER_ADD, id, &by->id, by->epoch, now_ms);
    field_put_varint(&w, next_epoch(m, id));
    field_put_u8(
        &w, (code != NULL ? MEMBER_HAS_CODE : 0) |
                (is_known && known.is_ephemeral ? MEMBER_IS_EPHEMERAL : 0) |
                (is_known && known.is_consumer ? MEMBER_IS_CONSUMER : 0) |
                (is_known && known.replaces ? MEMBER_REPLACES : 0));
    if (code != NULL)
        field_put_bytes(&w, code->b, NODE_ID_LEN);
    field_put_text(&w, name, strlen(name));
    return members_end_record(m, key, &b, &w);
}

/* Mark every ADD on a chain from the founder to a member other than `leaving`, which may be
 * NULL. */
static void mark_needed(struct members *m, const struct node_id *leaving)
{
    for (size_t i = 0; i < m->len; i++) {
        struct member_record *r = &m->at[i];
        const struct cluster_member *one = r->kind == MEMBER_ADD && r->counts
                                               ? members_get(m, &r->subject)
                                               : NULL;

        r->is_marked = one != NULL && one->epoch == r->epoch &&
                       (leaving == NULL || !node_id_equal(&one->id, leaving));
    }
    members_mark_chains(m, true);
}

/* True if `id` signed this ADD and a current member depends on the ADD. In that case, a REMOVE or
 * DEMOTE of `id` must list the ADD, so that the ADD stays valid. */
static bool needs_vouching(const struct member_record *r,
                           const struct node_id *id)
{
    return r->is_marked && node_id_equal(&r->by, id);
}

/* Sign a REMOVE or a DEMOTE of `one`. A DEMOTE lists hashes instead of nodes, so that the demoted
 * member cannot admit a listed node again with more rights. */
static enum err sign_vouching(struct members *m, const struct key *key,
                              enum member_kind kind,
                              const struct cluster_member *one, uint64_t now_ms)
{
    const struct cluster_member *by = members_get(m, &key->id);
    struct field_writer w;
    size_t vouched = 0;
    struct buf b;

    mark_needed(m, kind == MEMBER_REMOVE ? &one->id : NULL);
    for (size_t i = 0; i < m->len; i++)
        vouched += needs_vouching(&m->at[i], &one->id);
    if (vouched > MEMBERS_MAX)
        return ERR_CONFLICT;
    w = member_record_begin(&b, kind, &one->id, &by->id, by->epoch, now_ms);
    field_put_varint(&w, one->epoch);
    field_put_varint(&w, vouched);
    for (size_t i = 0; i < m->len; i++) {
        const struct member_record *r = &m->at[i];

        if (needs_vouching(r, &one->id))
            field_put_bytes(&w,
                            kind == MEMBER_DEMOTE ? r->hash.b : r->subject.b,
                            HASH_SIZE);
    }
    return members_end_record(m, key, &b, &w);
}

enum err members_remove(struct members *m, const struct key *key,
                        const struct node_id *id, uint64_t now_ms)
{
    const struct cluster_member *by = members_get(m, &key->id);
    const struct cluster_member *one = members_get(m, id);

    if (by == NULL || (!member_can_sign(by) && by != one))
        return ERR_ACCESS;
    if (one == NULL)
        return ERR_NOT_FOUND;
    return sign_vouching(m, key, MEMBER_REMOVE, one, now_ms);
}

enum err members_demote(struct members *m, const struct key *key,
                        const struct node_id *id, uint64_t now_ms)
{
    const struct cluster_member *by = members_get_signer(m, &key->id);
    const struct cluster_member *one = members_get(m, id);

    if (by == NULL)
        return ERR_ACCESS;
    if (one == NULL)
        return ERR_NOT_FOUND;
    if (one->is_consumer)
        return ERR_EXISTS;
    if (one == by)
        return ERR_INVALID;
    return sign_vouching(m, key, MEMBER_DEMOTE, one, now_ms);
}

enum err members_expire(struct members *m, const struct key *key,
                        const struct node_id *id, uint64_t now_ms)
{
    const struct cluster_member *by = members_get_signer(m, &key->id);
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
    return members_end_record(m, key, &b, &w);
}

enum err members_announce(struct members *m, const struct key *key,
                          const struct members_code *code)
{
    const struct cluster_member *by = members_get_signer(m, &key->id);
    bool has_creator = *code->created_by != '\0';
    struct field_writer w;
    struct buf b;

    if (by == NULL)
        return ERR_ACCESS;
    if (is_full(m))
        return ERR_LIMIT;
    w = member_record_begin(&b, MEMBER_INVITE, &code->id, &by->id, by->epoch,
                            code->made_ms);
    field_put_varint(&w, code->expires_ms < MEMBER_TIME_MAX ? code->expires_ms
                                                            : MEMBER_TIME_MAX);
    field_put_u8(&w, (code->is_reusable ? MEMBER_IS_REUSABLE : 0) |
                         (code->is_ephemeral ? MEMBER_IS_EPHEMERAL : 0) |
                         (code->is_consumer ? MEMBER_IS_CONSUMER : 0) |
                         (code->replaces ? MEMBER_REPLACES : 0) |
                         (has_creator ? MEMBER_HAS_CREATOR : 0));
    if (has_creator)
        field_put_text(&w, code->created_by, strlen(code->created_by));
    return members_end_record(m, key, &b, &w);
}

enum err members_renew(struct members *m, const struct key *key,
                       const struct node_id *code, uint64_t expires_ms)
{
    struct members_code known;

    if (!members_code(m, code, &known))
        return ERR_NOT_FOUND;
    if (!node_id_equal(&known.by, &key->id))
        return ERR_ACCESS;
    known.expires_ms = expires_ms;
    return members_announce(m, key, &known);
}

enum err members_invite(struct members *m, const struct key *key,
                        const struct node_id *code, uint64_t expires_ms,
                        bool is_reusable, uint64_t now_ms)
{
    return members_announce(m, key,
                            &(struct members_code){.id = *code,
                                                   .made_ms = now_ms,
                                                   .expires_ms = expires_ms,
                                                   .is_reusable = is_reusable});
}

enum err members_invite_ephemeral(struct members *m, const struct key *key,
                                  const struct node_id *code,
                                  uint64_t expires_ms, bool is_reusable,
                                  uint64_t now_ms)
{
    return members_announce(m, key,
                            &(struct members_code){.id = *code,
                                                   .made_ms = now_ms,
                                                   .expires_ms = expires_ms,
                                                   .is_reusable = is_reusable,
                                                   .is_ephemeral = true});
}

enum err members_invite_consumer(struct members *m, const struct key *key,
                                 const struct node_id *code,
                                 uint64_t expires_ms, bool is_reusable,
                                 bool is_ephemeral, bool replaces,
                                 uint64_t now_ms)
{
    return members_announce(m, key,
                            &(struct members_code){.id = *code,
                                                   .made_ms = now_ms,
                                                   .expires_ms = expires_ms,
                                                   .is_reusable = is_reusable,
                                                   .is_ephemeral = is_ephemeral,
                                                   .is_consumer = true,
                                                   .replaces = replaces});
}

enum err members_revoke(struct members *m, const struct key *key,
                        const struct node_id *code, uint64_t now_ms)
{
    const struct cluster_member *by = members_get_signer(m, &key->id);
    struct members_code known;
    struct field_writer w;
    struct buf b;

    if (by == NULL)
        return ERR_ACCESS;
    if (!members_code(m, code, &known))
        return ERR_NOT_FOUND;
    w = member_record_begin(&b, MEMBER_WITHDRAW, code, &by->id, by->epoch,
                            now_ms);
    return members_end_record(m, key, &b, &w);
}

enum err members_raise_level(struct members *m, const struct key *key,
                             uint64_t now_ms)
{
    const struct cluster_member *by = members_get_signer(m, &key->id);
    struct field_writer w;
    struct buf b;

    if (by == NULL)
        return ERR_ACCESS;
    w = member_record_begin(&b, MEMBER_LEVEL, &by->id, &by->id, by->epoch,
                            now_ms);
    field_put_varint(&w, FEATURE_LEVEL);
    return members_end_record(m, key, &b, &w);
}
