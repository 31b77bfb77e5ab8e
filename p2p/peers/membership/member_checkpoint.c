#include "peers/membership/member_checkpoint.h"

#include <assert.h>
#include <string.h>

#include "peers/membership/members_int.h"

size_t checkpoint_count_accepted(const struct members *m)
{
    return m->accepted;
}

size_t checkpoint_count_pending(const struct members *m)
{
    return m->checkpoints - m->accepted;
}

static bool is_pending(const struct member_record *r)
{
    return r->kind == MEMBER_CHECKPOINT && !r->is_accepted;
}

static struct member_ended get_entry(const struct member_record *checkpoint,
                                     size_t i)
{
    return member_ended_read(checkpoint->items + i * MEMBER_ENDED_LEN);
}

/* Returns the endorsement of the node's latest membership that has one, or NULL. */
static const struct member_record *find_endorsement(const struct members *m,
                                                    const struct node_id *id)
{
    struct member_scan s = member_scan_all(m, MEMBER_ENDORSE, id);
    const struct member_record *r, *last = NULL;

    while ((r = member_scan_next(&s)) != NULL)
        if (r->counts)
            last = r;
    return last;
}

static bool is_by_current_member(const struct members *m,
                                 const struct member_record *r)
{
    const struct cluster_member *by = members_get_signer(m, &r->by);

    return by != NULL && by->epoch == r->by_epoch;
}

/* ---- the records that must stay -----------------------------------------*/

static void mark_adds(struct members *m, const struct node_id *id,
                      uint32_t epoch)
{
    struct member_scan s = member_scan_epoch(m, MEMBER_ADD, id, epoch);
    struct member_record *r;

    while ((r = member_scan_next(&s)) != NULL)
        r->is_marked = r->was_admitted;
}

/* True if the REMOVE vouches for a node whose ADD has not arrived yet. */
static bool lists_unknown_node(const struct members *m,
                               const struct member_record *removal)
{
    for (size_t i = 0; i < removal->items_len; i++) {
        struct node_id id;

        memcpy(id.b, removal->items + i * NODE_ID_LEN, NODE_ID_LEN);
        if (!members_has(m, &id) && !members_was_removed(m, &id))
            return true;
    }
    return false;
}

/* True if this ADD is the proof that a single-use invitation was used. */
static bool uses_up_code(const struct members *m,
                         const struct member_record *add)
{
    struct member_scan s = member_scan_all(m, MEMBER_INVITE, &add->code);
    const struct member_record *r;

    while (add->has_code && (r = member_scan_next(&s)) != NULL)
        if (r->counts && !r->is_reusable)
            return true;
    return false;
}

/* Mark the ADDs that no checkpoint may replace. The chains from the founder to all members stay,
 * so that a newcomer can verify every member without trusting a checkpoint. */
static void mark_needed(struct members *m)
{
    for (size_t i = 0; i < m->len; i++)
        m->at[i].is_marked = false;
    for (size_t i = 0; i < m->list_len; i++)
        mark_adds(m, &m->list[i].id, m->list[i].epoch);
    for (size_t i = 0; i < m->len; i++) {
        const struct member_record *r = &m->at[i];

        if (r->kind == MEMBER_LEVEL && r->counts)
            mark_adds(m, &r->by, r->by_epoch);
        else if ((r->kind == MEMBER_ADD && r->was_admitted &&
                  uses_up_code(m, r)) ||
                 (r->kind == MEMBER_REMOVE && r->counts &&
                  lists_unknown_node(m, r)))
            mark_adds(m, &r->subject, r->epoch);
    }
    members_mark_chains(m, false);
}

/* Describe a membership as a checkpoint would. Returns false if the membership is unknown, has no
 * REMOVE, or has an ADD that is marked. */
static bool describe_ended(const struct members *m, const struct node_id *id,
                           uint32_t epoch, struct member_ended *out)
{
    struct member_scan s = member_scan_epoch(m, MEMBER_ADD, id, epoch);
    bool is_known =
        members_find_ended(m, id, epoch, out) && out->epoch == epoch;
    bool has_ended = is_known;
    const struct member_record *r;

    if (!is_known)
        *out = (struct member_ended){.id = *id,
                                     .epoch = epoch,
                                     .is_ephemeral = true,
                                     .is_consumer = true};
    while ((r = member_scan_next(&s)) != NULL) {
        if (r->is_marked)
            return false;
        is_known |= r->was_admitted;
        if (r->was_admitted &&
            member_rank(r->is_consumer, r->is_ephemeral) <
                member_rank(out->is_consumer, out->is_ephemeral)) {
            out->is_consumer = r->is_consumer;
            out->is_ephemeral = r->is_ephemeral;
        }
    }
    s = member_scan_epoch(m, MEMBER_REMOVE, id, epoch);
    while ((r = member_scan_next(&s)) != NULL) {
        if (!r->counts)
            continue;
        has_ended = true;
        out->how = r->how > out->how ? r->how : out->how;
        out->at_ms = r->at_ms > out->at_ms ? r->at_ms : out->at_ms;
    }
    return is_known && has_ended;
}

/* True if this node's own records confirm every entry. Call mark_needed() first. An entry may
 * lack a concurrent removal, whose record then stays. The time of an expulsion must be exact,
 * because it decides which invitations the node may use. */
static bool is_confirmed(const struct members *m,
                         const struct member_record *checkpoint)
{
    for (size_t i = 0; i < checkpoint->items_len; i++) {
        struct member_ended e = get_entry(checkpoint, i), own;

        if (!describe_ended(m, &e.id, e.epoch, &own) || e.how > own.how ||
            e.at_ms > own.at_ms ||
            (e.how == MEMBER_EXPELLED && e.at_ms != own.at_ms) ||
            e.is_ephemeral != own.is_ephemeral ||
            e.is_consumer != own.is_consumer)
            return false;
    }
    return true;
}

/* ---- proposing ----------------------------------------------------------*/

/* Mark the REMOVEs that a proposal will replace as soon as the voters have endorsed it. */
static void mark_proposed(struct members *m,
                          const struct member_record *checkpoint)
{
    for (size_t i = 0; i < checkpoint->items_len; i++) {
        struct member_ended e = get_entry(checkpoint, i);
        struct member_scan s =
            member_scan_epoch(m, MEMBER_REMOVE, &e.id, e.epoch);
        struct member_record *r;

        while ((r = member_scan_next(&s)) != NULL)
            r->is_marked = true;
    }
}

/* Append an entry for each membership that a new checkpoint can replace. */
static enum err collect_ended(struct members *m, struct buf *out)
{
    struct member_ended last = {0};
    enum err e = ERR_OK;

    mark_needed(m);
    for (size_t i = 0; i < m->len; i++)
        if (is_pending(&m->at[i]) && is_by_current_member(m, &m->at[i]) &&
            is_confirmed(m, &m->at[i]))
            mark_proposed(m, &m->at[i]);
    for (size_t i = 0; i < m->about_len && e == ERR_OK; i++) {
        const struct member_record *r = &m->at[m->about[i]];
        uint8_t entry[MEMBER_ENDED_LEN];

        if (r->kind != MEMBER_REMOVE || !r->counts || r->is_marked ||
            (r->epoch == last.epoch && node_id_equal(&r->subject, &last.id)) ||
            !describe_ended(m, &r->subject, r->epoch, &last))
            continue;
        member_ended_write(&last, entry);
        e = buf_add(out, entry, sizeof entry);
    }
    return e;
}

static enum err sign_items(struct members *m, const struct key *key,
                           enum member_kind kind, struct slice items,
                           size_t count, uint64_t now_ms)
{
    struct buf b;
    struct field_writer w = member_record_begin(
        &b, kind, &key->id, &key->id, members_get(m, &key->id)->epoch, now_ms);

    field_put_varint(&w, count);
    field_put_bytes(&w, items.ptr, items.len);
    return members_end_record(m, key, &b, &w);
}

enum err checkpoint_propose(struct members *m, const struct key *key,
                            size_t min_ended, uint64_t now_ms)
{
    struct buf entries;
    size_t at = 0;
    enum err e;

    assert(min_ended > 0);
    members_evaluate(m);
    if (members_get_signer(m, &key->id) == NULL)
        return ERR_ACCESS;
    if (m->len < min_ended || m->proposed_serial == m->next_serial)
        return ERR_OK;
    buf_init(&entries, (size_t)MEMBERS_MAX_RECORDS * MEMBER_ENDED_LEN);
    e = collect_ended(m, &entries);
    while (e == ERR_OK && entries.len - at >= min_ended * MEMBER_ENDED_LEN) {
        size_t count = (entries.len - at) / MEMBER_ENDED_LEN;
        struct slice items = {entries.ptr + at, 0};

        count = count < MEMBERS_CHECKPOINT_MAX ? count : MEMBERS_CHECKPOINT_MAX;
        items.len = count * MEMBER_ENDED_LEN;
        e = m->accepted < MEMBERS_MAX_CHECKPOINTS
                ? sign_items(m, key, MEMBER_CHECKPOINT, items, count, now_ms)
                : ERR_LIMIT;
        at += items.len;
    }
    if (e != ERR_NOMEM)
        m->proposed_serial = m->next_serial;
    buf_clear(&entries);
    return e;
}

/* ---- endorsing ----------------------------------------------------------*/

/* The new endorsement repeats the former one, so that it is longer and replaces it everywhere.
 * The proposer need not be a member any more: other nodes may have accepted its checkpoint. */
enum err checkpoint_endorse(struct members *m, const struct key *key,
                            uint64_t now_ms)
{
    const struct member_record *old;
    bool has_marks = false, has_new = false;
    enum err e = ERR_OK;
    struct buf hashes;

    members_evaluate(m);
    if (members_get_signer(m, &key->id) == NULL)
        return ERR_ACCESS;
    if (m->checkpoints == 0)
        return ERR_OK;
    old = find_endorsement(m, &key->id);
    if (old != NULL && !is_by_current_member(m, old))
        old = NULL;
    buf_init(&hashes, (size_t)MEMBERS_MAX_CHECKPOINTS * HASH_SIZE);
    if (old != NULL)
        e = buf_add(&hashes, old->items, old->items_len * HASH_SIZE);
    for (size_t i = 0; i < m->len && e == ERR_OK; i++) {
        const struct member_record *r = &m->at[i];

        if (r->kind != MEMBER_CHECKPOINT || (!r->is_accepted && !r->counts) ||
            (old != NULL && member_record_lists(old, r->hash.b)))
            continue;
        if (!r->is_accepted && !has_marks) {
            mark_needed(m);
            has_marks = true;
        }
        if (!r->is_accepted && !is_confirmed(m, r))
            continue;
        e = buf_add(&hashes, r->hash.b, HASH_SIZE);
        has_new |= e == ERR_OK;
    }
    if (has_new)
        e = sign_items(m, key, MEMBER_ENDORSE,
                       (struct slice){hashes.ptr, hashes.len},
                       hashes.len / HASH_SIZE, now_ms);
    buf_clear(&hashes);
    return e == ERR_TOO_LARGE ? ERR_LIMIT : e;
}

size_t checkpoint_endorsers(const struct members *m, struct node_id *out,
                            size_t max)
{
    size_t len = 0;

    for (size_t i = m->len; i-- > 0 && len < max;)
        if (m->at[i].kind == MEMBER_ENDORSE && m->at[i].counts &&
            is_by_current_member(m, &m->at[i]))
            out[len++] = m->at[i].by;
    return len;
}

/* ---- accepting ----------------------------------------------------------*/

static bool has_majority(const struct members *m,
                         const struct member_record *checkpoint,
                         const struct checkpoint_voters *voters)
{
    bool has_member = false;
    size_t votes = 0;

    for (size_t i = 0; i < voters->len; i++) {
        const struct member_record *r = find_endorsement(m, &voters->ids[i]);

        if (r == NULL || !member_record_lists(r, checkpoint->hash.b))
            continue;
        votes++;
        has_member |= is_by_current_member(m, r);
    }
    return has_member && 2 * votes > voters->len;
}

static void report_removed(const struct members *m,
                           const struct member_record *checkpoint,
                           checkpoint_removed_fn *removed, void *arg)
{
    for (size_t i = 0; i < checkpoint->items_len; i++) {
        struct member_ended e = get_entry(checkpoint, i);
        const struct cluster_member *one = members_get(m, &e.id);

        if (one != NULL && one->epoch == e.epoch)
            removed(&e.id, &checkpoint->by, e.how == MEMBER_EXPIRED, arg);
    }
}

enum err checkpoint_accept(struct members *m,
                           const struct checkpoint_voters *voters,
                           checkpoint_removed_fn *removed, void *arg)
{
    enum err e = ERR_OK;

    members_evaluate(m);
    for (size_t i = 0;
         i < m->len && m->accepted < m->checkpoints && e == ERR_OK; i++) {
        if (!is_pending(&m->at[i]) || !has_majority(m, &m->at[i], voters))
            continue;
        e = members_accept_record(m, &m->at[i]);
        if (e == ERR_OK && removed != NULL)
            report_removed(m, &m->at[i], removed, arg);
    }
    members_evaluate(m);
    return e;
}

enum err checkpoint_accept_all(struct members *m)
{
    enum err e = ERR_OK;

    for (size_t i = 0; i < m->len && e == ERR_OK; i++)
        if (is_pending(&m->at[i]))
            e = members_accept_record(m, &m->at[i]);
    members_evaluate(m);
    return e;
}

/* ---- removed nodes ------------------------------------------------------*/

/* The notice never has a higher ending than the entry, so the checkpoint covers the notice if it
 * reaches another node. */
enum err checkpoint_write_notice(const struct members *m, const struct key *key,
                                 const struct node_id *id, struct buf *out)
{
    const struct cluster_member *by = members_get_signer(m, &key->id);
    struct member_ended ended;
    struct field_writer w;
    struct buf b;
    enum err e;

    if (by == NULL)
        return ERR_ACCESS;
    if (members_has(m, id) || !members_find_ended(m, id, UINT32_MAX, &ended))
        return ERR_NOT_FOUND;
    w = member_record_begin(
        &b, ended.how == MEMBER_EXPELLED ? MEMBER_REMOVE : MEMBER_EXPIRE, id,
        &by->id, by->epoch, ended.at_ms);
    field_put_varint(&w, ended.epoch);
    if (ended.how == MEMBER_EXPELLED)
        field_put_varint(&w, 0);
    e = field_end(&w);
    if (e == ERR_OK)
        e = member_record_sign(&b, key, &m->cluster);
    if (e == ERR_OK)
        e = member_record_append(out, (struct slice){b.ptr, b.len});
    buf_clear(&b);
    return e;
}
