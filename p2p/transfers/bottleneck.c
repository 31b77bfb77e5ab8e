#include "transfers/bottleneck.h"

const char *bottleneck_kind_name(enum bottleneck_kind k)
{
    static const char *const names[BOTTLENECK_KINDS] = {
        [BOTTLENECK_NONE] = "",
        [BOTTLENECK_DOWNLOAD_LIMIT] = "download_limit",
        [BOTTLENECK_UPLOAD_LIMIT] = "upload_limit",
        [BOTTLENECK_LINK] = "link",
        [BOTTLENECK_RELAY] = "relay",
        [BOTTLENECK_DISK] = "disk",
        [BOTTLENECK_PEER_DISK] = "peer_disk",
        [BOTTLENECK_QUEUE] = "queue",
        [BOTTLENECK_PEER_QUEUE] = "peer_queue",
        [BOTTLENECK_NO_SOURCE] = "no_source",
        [BOTTLENECK_ORIGIN] = "origin",
    };

    return names[k];
}

static int count_votes(const struct bottleneck_verdict *v,
                       enum bottleneck_kind k)
{
    return __builtin_popcount(v->history[k]);
}

static bool is_same_cause(const struct bottleneck *a,
                          const struct bottleneck *b)
{
    return a->kind == b->kind && node_id_equal(&a->peer.id, &b->peer.id) &&
           a->limit.scope == b->limit.scope &&
           a->limit.bytes_per_s == b->limit.bytes_per_s;
}

void bottleneck_presume(struct bottleneck_verdict *v, enum bottleneck_kind k)
{
    *v = (struct bottleneck_verdict){.current.kind = k};
    v->history[k] = 0xff00; /* the oldest samples */
}

bool bottleneck_vote(struct bottleneck_verdict *v,
                     const struct bottleneck *sample)
{
    const struct bottleneck before = v->current;

    for (unsigned k = BOTTLENECK_NONE + 1; k < BOTTLENECK_KINDS; k++)
        v->history[k] = (uint16_t)(v->history[k] << 1 | (k == sample->kind));
    if (sample->kind == before.kind ||
        count_votes(v, sample->kind) >= BOTTLENECK_ENTER)
        v->current = *sample;
    else if (count_votes(v, before.kind) < BOTTLENECK_STAY)
        v->current = (struct bottleneck){0};
    return !is_same_cause(&before, &v->current);
}
