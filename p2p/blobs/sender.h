/* Sends blobs into the stream of an answer: the verified stream of the chunks
 * asked for, straight from the mapped file. Nothing is queued that was not
 * checked against the tree of the blob.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/ranges.h"
#include "base/workers.h"
#include "blobs/item_writer.h"
#include "blobs/subtree_item.h"
#include "crypto/bao.h"

struct blob;
struct limit_flow;
struct loan;
struct stream;
struct workers;
struct zero_run;

/* ---- checking ahead -----------------------------------------------------*/

/* Checks the groups of a blob against its tree on a worker, in runs, one run
 * ahead of what is sent. Groups that this process has checked before are only
 * read from the disk there, and cost nothing while they are in memory.
 *
 *     check_ahead_start -> check_ahead_ready(group) ... -> check_ahead_stop */

/* Something that was waited for has come. Runs from the loop. */
typedef void check_ahead_fn(void *arg);

struct check_ahead {
    struct workers *workers; /* borrowed */
    size_t *works;           /* counts what workers have in hand */
    check_ahead_fn *wake;
    void *arg;
    struct blob *blob;           /* own reference while started */
    const struct ranges *groups; /* to be sent; borrowed; rising order */
    uint64_t checked;            /* all of them below this are good */
    struct check_work *work;     /* on a worker */
    bool scans;                  /* workers also map and examine long runs */
    bool samples;                /* they also test whether a run would shrink */
    struct scan_results scanned;
    enum err failed;     /* ERR_CORRUPT, ERR_NOMEM; sticky */
    bool prepares_zeros; /* set by the owner: it needs `zero_runs` */
    bool
        skips_zeros; /* set by the owner: it sends subtrees of zeros as one item */
    struct zero_run *zero_runs; /* checked runs with zeros, in rising order */
};

void check_ahead_init(struct check_ahead *c, struct workers *workers,
                      size_t *works, check_ahead_fn *wake, void *arg);

/* `groups` must all be held. Takes its own reference to the blob. */
void check_ahead_start(struct check_ahead *c, struct blob *b,
                       const struct ranges *groups);

/* May this group, one of `groups`, be sent? Groups are asked for in rising
 * order.
 *   ERR_OK       yes
 *   ERR_AGAIN    not yet: `wake` will run
 *   ERR_CORRUPT  it is damaged
 *   ERR_NOMEM */
ERR_RESULT enum err check_ahead_ready(struct check_ahead *c, uint64_t group);

/* Forget the blob. Work that a worker has is finished and ignored. */
void check_ahead_stop(struct check_ahead *c);

/* ---- sending ------------------------------------------------------------*/

/* What an answer queues on its stream, in few and large pieces. */
struct stage {
    struct stream *stream; /* borrowed; NULL once it is gone */
    uint8_t *small;        /* STAGE_SIZE bytes, made when first needed */
    size_t small_len;
    const uint8_t *run; /* borrowed bytes not queued yet */
    size_t run_len;
    struct loan *run_loan; /* whose they are */
};

struct sender {
    struct stage stage;
    struct check_ahead ahead;
    struct loan *loan; /* of the blob that is sent; NULL: none */
    struct blob *blob; /* kept by the loan */
    bool is_copied;    /* small enough to be copied */
    bool is_partial;
    struct ranges held;   /* groups, when partial */
    struct ranges groups; /* asked for and held */
    size_t at_range;      /* of groups: where the next data lies */
    uint64_t next_group;  /* its number, UINT64_MAX: no data is to come */
    bool is_mapped;       /* pages of the file were read by it, */
    uint64_t mapped_from; /* between these offsets */
    uint64_t mapped_to;
    uint64_t step_from;      /* offset at which the current PAGES_STEP began */
    uint64_t step_bytes;     /* of the file, queued since then */
    struct sent_bytes sent;  /* so far, over all blobs */
    struct limit_flow *flow; /* borrowed */
    uint64_t unpaid;         /* bytes queued that it has not taken yet */
    struct item_writer *items;       /* NULL: the response is plain */
    const struct encoding *encoding; /* borrowed, if there are `items` */
    const struct ranges *omitted;    /* blocks of this blob; borrowed */
    uint64_t plain_end; /* the groups before this one get no subtree item */
    struct bao_encoder enc;
};

/* `flow` limits its speed; borrowed. `wake` must call sender_pump(), and so
 * must the wake function of the flow. */
void sender_init(struct sender *s, struct stream *stream,
                 struct limit_flow *flow, struct workers *workers,
                 size_t *works, check_ahead_fn *wake, void *arg);

/* Encode the response; call it before the first blob. The sender fills in those fields
 * of `cfg` that it got from sender_init(). ERR_NOMEM */
ERR_RESULT enum err sender_encode(struct sender *s,
                                  struct item_writer_config cfg);

/* Begin an encoded response with ITEM_ZERO_MAP. ERR_NOMEM */
ERR_RESULT enum err sender_add_zero_map(struct sender *s,
                                        const struct buf *spec);

/* Drop what is not queued on the stream yet. */
void sender_clear(struct sender *s);

/* Begin the next blob: `chunks` of it, borrowed until it is done. Takes over
 * the reference, whatever the outcome. Blocks are omitted only if `is_root`.
 *   ERR_NOT_FOUND  partial, and its size is not proven
 *   ERR_NOMEM */
ERR_RESULT enum err sender_begin(struct sender *s, struct blob *b,
                                 const struct ranges *chunks, bool is_root);

/* Queue more, up to SEND_AHEAD bytes on the stream.
 *   ERR_OK         the blob is queued; begin the next
 *   ERR_AGAIN      the stream is full (its `writable` will run), a check is
 *                  awaited or a frame compressed (`wake` will run), or the speed limit is reached
 *                  (the flow will wake): call again then
 *   ERR_NOT_FOUND  the next chunk is not held; all before it is queued
 *   ERR_CORRUPT    damage on disk; nothing of it was queued
 *   ERR_CLOSED     the peer does not read any more
 *   ERR_NOMEM, ERR_IO */
ERR_RESULT enum err sender_pump(struct sender *s);

/* Was a blob begun and not yet queued whole? */
bool sender_is_busy(const struct sender *s);

/* Hand collected pieces to the stream, because the next ones are not ready. */
ERR_RESULT enum err sender_flush(struct sender *s);

/* Hand everything to the stream, before the stream is finished. ERR_AGAIN as of
 * sender_pump(). */
ERR_RESULT enum err sender_finish(struct sender *s);
