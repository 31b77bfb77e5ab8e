/* Claims: what a node tells the permanent members about keys that they may lack. A node sends one to
 *
 *     all of them                  while its keys have diverged, and shortly afterwards
 *     a member with older keys     while neither has a leader, as after a restore from backups
 *
 * A consumer's claim cannot be verified. It only raises a finding, permits a recovery that an operator
 * requests, and raises the epoch of that recovery by a bounded amount. */
#include "base/log.h"
#include "raft/consensus_int.h"

#define REPEAT_MS 10000
#define RETRY_MS 1000
#define VALID_MS 30000
/* A restore can undo at most this many recoveries. */
#define EPOCHS_AHEAD_MAX 100
#define KEYS_BYTES_MAX (2 * PROCESS_LATEST_KEYS * (KV_KEY_MAX + 32))

/* ---- receiving ------------------------------------------------------------*/

bool claims_get(const struct consensus *c, const struct member_status *s,
                struct consensus_claim *out)
{
    const struct member_claim *x = &s->claim;

    *out = (struct consensus_claim){.node = s->node};
    if (s == statuses_self(c)) {
        out->agreement = comparison_agreement(c);
        out->epoch = c->member.epoch;
        out->revision = c->state.revision;
        return true;
    }
    if (x->received_ms == 0 || clock_mono_ms() - x->received_ms > VALID_MS ||
        x->epoch < c->member.epoch)
        return false;
    out->agreement = x->agreement;
    out->epoch = x->epoch;
    out->revision = x->revision;
    return true;
}

bool consensus_next_claim(const struct consensus *c, size_t *it,
                          struct consensus_claim *out)
{
    const struct member_status *s;

    while ((s = map_next(&c->statuses, it, NULL)) != NULL)
        if (claims_get(c, s, out))
            return true;
    return false;
}

/* If memory runs out, a recovery does not name these keys. */
static void store_keys(struct member_claim *x, struct slice keys)
{
    buf_clear(&x->keys);
    buf_init(&x->keys, KEYS_BYTES_MAX);
    (void)!buf_add(&x->keys, keys.ptr, keys.len);
}

enum err claims_serve(struct consensus *c, struct member_status *from,
                      struct slice content)
{
    uint64_t agreement, epoch, revision;
    struct cursor in;

    cursor_init(&in, content.ptr, content.len);
    if (!cursor_varint(&in, &agreement) || !cursor_varint(&in, &epoch) ||
        !cursor_varint(&in, &revision) || agreement > KEYS_REPLACED ||
        epoch > c->member.epoch + EPOCHS_AHEAD_MAX ||
        epoch >= RAFT_EPOCH_LIMIT - 1 || revision > INT64_MAX ||
        cursor_left(&in) > KEYS_BYTES_MAX)
        return ERR_REFUSED;
    if (epoch > c->member.epoch && from->claim.received_ms == 0) {
        char id[NODE_ID_SHORT_SIZE];

        node_id_short(&from->node, id);
        log_info(LOG_CLUSTER, "node %s has keys of a later epoch", id);
    }
    from->claim.agreement = (enum keys_agreement)agreement;
    from->claim.epoch = epoch;
    from->claim.revision = revision;
    from->claim.received_ms = clock_mono_ms();
    store_keys(&from->claim, (struct slice){in.ptr, cursor_left(&in)});
    /* A member that still has a leader does not search for the log of a recovery. */
    if (status_is_permanent(from) && epoch > c->member.epoch) {
        consensus_retire(c, epoch, CONSENSUS_RECOVERED);
        polls_query(c, from);
    }
    return ERR_OK;
}

/* ---- sending --------------------------------------------------------------*/

static bool addresses_all(const struct consensus *c)
{
    return comparison_agreement(c) != KEYS_AGREE ||
           clock_mono_ms() < c->announce_until_ms;
}

static bool is_due(const struct consensus *c, const struct member_status *s)
{
    const struct consensus_members *m = &c->cfg.members;

    if (!status_is_permanent(s) || s == statuses_self(c) ||
        s->claim.request != NULL || clock_mono_ms() < s->claim.send_ms)
        return false;
    if (addresses_all(c))
        return status_is_voter(s) || m->is_online(&s->node, m->arg);
    return status_has_responded(s) && !s->has_leader &&
           s->revision < c->state.revision;
}

static void on_claim_sent(enum err e, const struct raft_response *a, void *arg)
{
    struct member_claim *x = arg;

    x->request = NULL;
    if (e != ERR_OK)
        x->send_ms = clock_mono_ms() + RETRY_MS;
}

static void on_latest_keys(struct process_call *call,
                           const struct consensus_result *r, struct slice keys)
{
    struct consensus *c = LIST_ENTRY(call, struct consensus, latest_keys);
    const uint64_t head[] = {comparison_agreement(c), c->member.epoch,
                             r->revision};
    struct member_status *s;
    struct buf content;
    enum err e = r->status;

    buf_init(&content, SIZE_MAX);
    if (e == ERR_OK)
        e = buf_add_varints(&content, head, sizeof head / sizeof *head);
    if (e == ERR_OK)
        e = buf_add(&content, keys.ptr, keys.len);
    for (size_t it = 0;
         e == ERR_OK && (s = map_next(&c->statuses, &it, NULL)) != NULL;) {
        if (s == statuses_self(c))
            store_keys(&s->claim, keys);
        if (!is_due(c, s))
            continue;
        s->claim.send_ms = clock_mono_ms() + REPEAT_MS;
        e = links_request(c, &s->node, RAFT_REQUEST_CLAIM,
                          (struct slice){content.ptr, content.len}, REPEAT_MS,
                          on_claim_sent, &s->claim, &s->claim.request);
    }
    buf_clear(&content);
}

void claims_send(struct consensus *c)
{
    const struct member_status *s;

    if (!c->has_started || c->latest_keys.number != 0 || c->next_epoch != 0 ||
        (c->state.has_leader && !addresses_all(c)))
        return;
    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;) {
        if (!is_due(c, s))
            continue;
        c->latest_keys.done = on_latest_keys;
        (void)!consensus_call(c, &c->latest_keys, FRAME_LATEST,
                              (struct slice){0});
        return;
    }
}

void claims_announce(struct consensus *c)
{
    struct member_status *s;

    c->announce_until_ms = clock_mono_ms() + VALID_MS;
    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;)
        s->claim.send_ms = 0;
    consensus_wake(c);
}
