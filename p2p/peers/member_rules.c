/* Computes the membership from the set of records, by the rules in members.h. */
#include <stdlib.h>
#include <string.h>

#include "peers/members_int.h"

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

static void sort_records(struct members *m)
{
    m->about_len = m->signed_by_len = 0;
    for (uint32_t i = 0; i < m->len; i++) {
        m->about[m->about_len++] = i;
        if (m->at[i].kind == MEMBER_ADD)
            m->signed_by[m->signed_by_len++] = i;
    }
    if (m->len > 0) {
        qsort_r(m->about, m->about_len, sizeof *m->about, by_subject, m->at);
        qsort_r(m->signed_by, m->signed_by_len, sizeof *m->signed_by, by_signer,
                m->at);
    }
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
bool member_rules_find_ended(const struct members *m, const struct node_id *id,
                             uint32_t max_epoch, struct member_ended *out)
{
    size_t low = 0, high = m->ended_sorted;

    while (low < high) {
        size_t mid = low + (high - low) / 2;

        *out = member_ended_read(m->ended[mid]);
        if (compare_memberships(&out->id, out->epoch, id, max_epoch) <= 0)
            low = mid + 1;
        else
            high = mid;
    }
    if (low == 0)
        return false;
    *out = member_ended_read(m->ended[low - 1]);
    return node_id_equal(&out->id, id);
}

static bool find_entry(const struct members *m, const struct node_id *id,
                       uint32_t epoch, struct member_ended *out)
{
    return member_rules_find_ended(m, id, epoch, out) && out->epoch == epoch;
}

struct member_ended member_rules_last_ending(const struct members *m,
                                             const struct node_id *id)
{
    struct member_scan s = member_scan_all(m, MEMBER_REMOVE, id);
    const struct member_record *r;
    struct member_ended last;

    if (!member_rules_find_ended(m, id, UINT32_MAX, &last))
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

/* A REMOVE that expels a node stays if the checkpoint knows only of a concurrent expiry. */
bool member_rules_is_covered(const struct members *m,
                             const struct member_record *r)
{
    struct member_ended e;

    if (r->kind != MEMBER_ADD && r->kind != MEMBER_REMOVE &&
        r->kind != MEMBER_ENDORSE)
        return false;
    return find_entry(m, &r->subject, r->epoch, &e) &&
           (r->kind != MEMBER_REMOVE || r->how <= e.how);
}

/* ---- chains of admission ------------------------------------------------*/

bool member_rules_is_founding(const struct members *m,
                              const struct member_record *add)
{
    return add->epoch == 1 && node_id_equal(&add->subject, &m->founder) &&
           node_id_equal(&add->by, &m->founder);
}

static bool was_admitted(const struct members *m, const struct node_id *id,
                         uint32_t epoch, bool may_be_ephemeral)
{
    struct member_scan s = member_scan_epoch(m, MEMBER_ADD, id, epoch);
    const struct member_record *r;
    struct member_ended e;

    while ((r = member_scan_next(&s)) != NULL)
        if (r->was_admitted && (may_be_ephemeral || !r->is_ephemeral))
            return true;
    return find_entry(m, id, epoch, &e) &&
           (may_be_ephemeral || !e.is_ephemeral);
}

/* True if this ADD was cancelled because the node that signed it was removed. */
static bool is_cancelled(const struct members *m,
                         const struct member_record *add)
{
    struct member_scan s = scan_from(m, MEMBER_REMOVE, &add->by, add->by_epoch);
    const struct member_record *r;

    while ((r = member_scan_next(&s)) != NULL)
        if (r->counts && !member_record_lists(r, add->subject.b))
            return true;
    return false;
}

/* True if a chain begins at this ADD. A checkpoint confirms that the signer was once admitted,
 * but never makes an ADD count. */
static bool begins_chain(const struct members *m, const struct member_record *r,
                         bool with_removals)
{
    struct member_ended e;

    return r->kind == MEMBER_ADD &&
           (member_rules_is_founding(m, r) ||
            (!with_removals && find_entry(m, &r->by, r->by_epoch, &e) &&
             !e.is_ephemeral));
}

static bool *mark_of(struct member_record *r, bool with_removals)
{
    return with_removals ? &r->counts : &r->was_admitted;
}

/* Follow the chains of admissions, starting at the founder. This function runs twice. The first
 * pass ignores removals and sets `was_admitted`. The second pass (`with_removals`) skips cancelled
 * ADDs and sets `counts`. */
static void follow_chains(struct members *m, bool with_removals)
{
    size_t len = 0;

    for (uint32_t i = 0; i < m->len; i++)
        if (begins_chain(m, &m->at[i], with_removals)) {
            *mark_of(&m->at[i], with_removals) = true;
            m->queue[len++] = i;
        }
    while (len > 0) {
        const struct member_record *by = &m->at[m->queue[--len]];

        if (by->is_ephemeral)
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

void member_rules_mark_chains(struct members *m, bool must_count)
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

/* ---- the members --------------------------------------------------------*/

static bool signature_counts(const struct members *m,
                             const struct member_record *r)
{
    bool is_departure = r->kind == MEMBER_REMOVE && r->how == MEMBER_LEFT &&
                        r->epoch == r->by_epoch;

    return was_admitted(m, &r->by, r->by_epoch, is_departure);
}

/* If a membership has several ADDs, all nodes show the one with the lowest hash. An ADD that is
 * not ephemeral comes first, because it lets the member sign. */
static bool is_better_add(const struct member_record *r,
                          const struct member_record *best)
{
    return r->kind == MEMBER_ADD && r->counts &&
           (best == NULL || r->epoch > best->epoch ||
            (best->is_ephemeral && !r->is_ephemeral));
}

static void list_member(struct members *m, const struct member_record *add)
{
    struct cluster_member *one = &m->list[m->list_len];

    if (add == NULL ||
        add->epoch <= member_rules_last_ending(m, &add->subject).epoch)
        return;
    *one = (struct cluster_member){.id = add->subject,
                                   .epoch = add->epoch,
                                   .by = add->by,
                                   .since_ms = add->at_ms,
                                   .is_ephemeral = add->is_ephemeral};
    memcpy(one->name, add->name.ptr, add->name.len);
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
void member_rules_apply(struct members *m)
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
