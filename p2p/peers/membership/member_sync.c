#include "peers/membership/member_sync.h"

#include <string.h>

#include "peers/membership/members_int.h"

/* Maximum bytes of records per frame. This leaves space for the frame's other fields. */
#define RECORDS_PER_FRAME_BYTES (NODE_FRAME_MAX - 100)
#define BUCKET_LEN 8
#define RECORDS_PER_BUCKET 8
/* After the greeting, fingerprints usually differ only because records are still in transit. */
#define COMPARE_PAUSE_MS 5000
/* Held records keep the fingerprints different, so the pause grows by this many batch intervals. */
#define COMPARE_PAUSE_BATCHES 10
/* A list that is unchanged for this many batch intervals has reached all full members. */
#define SETTLE_BATCHES 4

static bool has_space(const struct buf *records, const struct member_record *r)
{
    return records->len + r->len + 10 <= RECORDS_PER_FRAME_BYTES;
}

static enum err add_record(struct buf *records, const struct member_record *r)
{
    return member_record_append(records, (struct slice){r->bytes, r->len});
}

enum err member_sync_greet(struct member_sync *s, const struct members *m,
                           const struct node_id *self, uint64_t source,
                           uint64_t wall_ms, struct buf *out)
{
    size_t numbers[2 * MEMBERS_MAX_CHAIN];
    size_t len = members_greeting(m, self, wall_ms, numbers,
                                  sizeof numbers / sizeof *numbers);
    enum err e = ERR_OK;
    struct buf records;

    *s = (struct member_sync){
        .is_open = true, .source = source, .next = m->next_serial};
    buf_init(&records, RECORDS_PER_FRAME_BYTES);
    for (size_t i = 0; i < len && e == ERR_OK; i++) {
        if (!has_space(&records, &m->at[numbers[i]])) {
            e = node_write_members(out, &m->sum, NODE_MEMBERS_MORE, &records);
            records.len = 0;
        }
        if (e == ERR_OK)
            e = add_record(&records, &m->at[numbers[i]]);
    }
    if (e == ERR_OK)
        e = node_write_members(out, &m->sum, NODE_MEMBERS_LAST, &records);
    buf_clear(&records);
    return e;
}

/* ---- summaries ----------------------------------------------------------*/

/* Checkpoints are large. They have the odd buckets to themselves, so that they
 * are not sent again when other records differ. */
static size_t bucket_of(const struct member_record *r, size_t buckets)
{
    size_t number = r->hash.b[0] | (size_t)r->hash.b[1] << 8;

    return (2 * number + (r->kind == MEMBER_CHECKPOINT)) % buckets;
}

/* XOR the checksum of each record into its bucket. */
static void add_checksums(const struct members *m, uint64_t wall_ms,
                          struct buf *summary)
{
    for (size_t i = 0; i < m->len; i++) {
        uint8_t *bucket =
            summary->ptr +
            BUCKET_LEN * bucket_of(&m->at[i], summary->len / BUCKET_LEN);

        if (!members_is_current(m, i, wall_ms))
            continue;
        for (size_t k = 0; k < BUCKET_LEN; k++)
            bucket[k] ^= m->at[i].hash.b[HASH_SIZE - BUCKET_LEN + k];
    }
}

static enum err write_summary(const struct members *m, uint64_t wall_ms,
                              struct buf *out)
{
    size_t buckets = 2 * (m->len / RECORDS_PER_BUCKET + 2 * m->checkpoints + 1);
    size_t len =
        BUCKET_LEN *
        (buckets < MEMBER_SYNC_BUCKETS ? buckets : MEMBER_SYNC_BUCKETS);
    struct buf summary;
    enum err e;

    buf_init(&summary, len);
    e = buf_reserve(&summary, len);
    if (e == ERR_OK) {
        memset(summary.ptr, 0, len);
        summary.len = len;
        add_checksums(m, wall_ms, &summary);
        e = node_write_members(out, &m->sum, NODE_MEMBERS_SUMMARY, &summary);
    }
    buf_clear(&summary);
    return e;
}

static void begin_resend(struct member_sync *s, size_t buckets)
{
    s->is_resending = true;
    s->resend = 0;
    s->resend_end = s->next;
    s->buckets = buckets;
    memset(s->wanted, 0, sizeof s->wanted);
}

static enum err read_summary(struct member_sync *s, const struct members *m,
                             struct slice theirs, uint64_t wall_ms)
{
    size_t buckets = theirs.len / BUCKET_LEN;
    struct buf difference;
    enum err e;

    if (buckets == 0 || buckets > MEMBER_SYNC_BUCKETS ||
        theirs.len % BUCKET_LEN != 0)
        return ERR_PROTO;
    buf_init(&difference, theirs.len);
    e = buf_add(&difference, theirs.ptr, theirs.len);
    if (e == ERR_OK) {
        add_checksums(m, wall_ms, &difference);
        begin_resend(s, buckets);
    }
    for (size_t i = 0; i < difference.len; i++)
        if (difference.ptr[i] != 0)
            s->wanted[i / BUCKET_LEN / 8] |=
                (uint8_t)(1u << (i / BUCKET_LEN % 8));
    buf_clear(&difference);
    return e;
}

void member_sync_send_all(struct member_sync *s, const struct members *m)
{
    *s = (struct member_sync){.is_open = true, .next = m->next_serial};
    begin_resend(s, 1);
    s->wanted[0] = 1;
    s->next = UINT64_MAX;
}

/* ---- receiving ----------------------------------------------------------*/

static void note_fingerprint(struct member_sync *s, const struct members *m,
                             const struct hash *sum, uint64_t now_ms)
{
    bool is_different = !hash_equal(sum, &m->sum);
    uint64_t pause_ms = COMPARE_PAUSE_MS + COMPARE_PAUSE_BATCHES * s->batch_ms;

    if (is_different && !s->is_different)
        s->compare_ms = now_ms + (s->has_peer_sum ? pause_ms : 0);
    if (!is_different)
        s->equal_until = m->next_serial;
    s->is_different = is_different;
    s->has_peer_sum = true;
    s->peer_sum = *sum;
}

enum err member_sync_receive(struct member_sync *s, struct members *m,
                             const struct node_frame *f, uint64_t now_ms,
                             uint64_t wall_ms)
{
    enum node_members_part part;
    struct slice body;
    struct hash sum;
    enum err e = node_read_members(f, &sum, &part, &body);

    if (e != ERR_OK)
        return e;
    s->refused = 0;
    if (part == NODE_MEMBERS_SUMMARY)
        e = read_summary(s, m, body, wall_ms);
    else if (s->is_screened)
        e = members_put_screened(m, body, s->source, &s->refused);
    else
        e = members_put(m, body, s->source);
    if (part == NODE_MEMBERS_MORE)
        return e;
    members_evaluate(m);
    /* The records of another cluster say nothing about what the peer lacks. */
    if (e != ERR_PROTO)
        note_fingerprint(s, m, &sum, now_ms);
    return e;
}

/* ---- sending ------------------------------------------------------------*/

/* The same two lists are compared only once, because they can differ permanently: one node may
 * be full, or may not have accepted a checkpoint. */
static bool must_compare(const struct member_sync *s, const struct members *m,
                         uint64_t now_ms)
{
    return s->is_different && now_ms >= s->compare_ms &&
           !hash_equal(&s->peer_sum, &m->sum) &&
           !(s->has_compared && hash_equal(&s->compared_own, &m->sum) &&
             hash_equal(&s->compared_peer, &s->peer_sum));
}

bool member_sync_is_behind(const struct member_sync *s, const struct members *m,
                           uint64_t now_ms)
{
    return s->is_open && (s->is_resending || must_compare(s, m, now_ms));
}

bool member_sync_has_more(const struct member_sync *s, const struct members *m,
                          uint64_t now_ms)
{
    return (s->is_open && s->next < m->next_serial) ||
           member_sync_is_behind(s, m, now_ms);
}

bool member_sync_hold(struct member_sync *s, const struct members *m,
                      uint64_t now_ms)
{
    if (s->is_upstream && s->hold_serial != m->next_serial)
        s->hold_ms = now_ms + SETTLE_BATCHES * s->batch_ms;
    s->hold_serial = m->next_serial;
    if (now_ms >= s->hold_ms || member_sync_is_behind(s, m, now_ms))
        return false;
    for (size_t i = members_find_serial(m, s->next); i < m->len; i++)
        if (m->at[i].kind != MEMBER_ADD || !m->at[i].is_consumer)
            return false;
    return true;
}

static bool is_wanted(const struct member_sync *s,
                      const struct member_record *r, bool is_new)
{
    size_t bucket;

    if (is_new)
        return r->source != s->source &&
               !(r->serial < s->equal_until && member_record_is_permanent(r));
    bucket = bucket_of(r, s->buckets);
    return (s->wanted[bucket / 8] >> (bucket % 8) & 1) != 0;
}

/* Add records until the frame is full or `*at` has reached `end`. */
static enum err add_range(const struct member_sync *s, const struct members *m,
                          uint64_t *at, uint64_t end, uint64_t wall_ms,
                          struct buf *records)
{
    for (size_t i = members_find_serial(m, *at);
         i < m->len && m->at[i].serial < end; i++) {
        const struct member_record *r = &m->at[i];
        enum err e;

        if (!is_wanted(s, r, at == &s->next) ||
            !members_is_current(m, i, wall_ms))
            continue;
        if (!has_space(records, r)) {
            *at = r->serial;
            return ERR_OK;
        }
        e = add_record(records, r);
        if (e != ERR_OK)
            return e;
    }
    *at = end > *at ? end : *at;
    return ERR_OK;
}

/* New records come first, so that a removal does not wait for a long list. */
static enum err write_records(struct member_sync *s, const struct members *m,
                              uint64_t wall_ms, struct buf *out)
{
    uint64_t next = s->next, resend = s->resend;
    struct buf records;
    bool is_last;
    enum err e;

    buf_init(&records, RECORDS_PER_FRAME_BYTES);
    e = add_range(s, m, &s->next, m->next_serial, wall_ms, &records);
    if (e == ERR_OK && s->is_resending)
        e = add_range(s, m, &s->resend, s->resend_end, wall_ms, &records);
    is_last = s->next >= m->next_serial &&
              (!s->is_resending || s->resend >= s->resend_end);
    if (e == ERR_OK && (records.len > 0 || s->is_resending))
        e = node_write_members(out, &m->sum,
                               is_last ? NODE_MEMBERS_LAST : NODE_MEMBERS_MORE,
                               &records);
    if (e != ERR_OK) {
        s->next = next;
        s->resend = resend;
    } else if (is_last) {
        s->is_resending = false;
    }
    buf_clear(&records);
    return e;
}

enum err member_sync_next(struct member_sync *s, const struct members *m,
                          uint64_t now_ms, uint64_t wall_ms, struct buf *out)
{
    enum err e = ERR_OK;

    if (!member_sync_has_more(s, m, now_ms))
        return ERR_OK;
    if (must_compare(s, m, now_ms)) {
        e = write_summary(m, wall_ms, out);
        if (e != ERR_OK)
            return e;
        s->has_compared = true;
        s->is_different = false;
        s->compared_own = m->sum;
        s->compared_peer = s->peer_sum;
    }
    e = write_records(s, m, wall_ms, out);
    if (s->next >= m->next_serial)
        s->hold_ms = now_ms + s->batch_ms;
    return e;
}
