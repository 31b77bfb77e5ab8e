/* The options of an encoded request (blobs/item_wire.h). */
#include "blobs/blobs_limits.h"
#include "blobs/item_wire.h"
#include "crypto/tree.h"
#include "transfers/fetch.h"
#include "transfers/transfer_int.h"

#define READ_FRAME_GROUPS 4 /* for a waiting reader, and the least for others */
#define FIRST_FRAME_GROUPS 16 /* while the speed of a source is unknown */
#define FRAME_MS 1000         /* in which a frame should arrive */

/* Nothing of a frame can be used before its end. Large frames compress better, but on
 * a slow path they would delay readers and the measurement of the speed. */
static unsigned choose_frame_groups(const struct fetch *f,
                                    const struct fetch_request *rq)
{
    uint64_t rate =
        scheduler_rate(&f->scheduler, rq->source, loop_now_ms(fetch_loop(f)));
    uint64_t groups = rate * FRAME_MS / 1000 / TREE_GROUP;

    if (rq->is_read)
        return READ_FRAME_GROUPS;
    if (rate == 0)
        return FIRST_FRAME_GROUPS;
    if (groups < READ_FRAME_GROUPS)
        return READ_FRAME_GROUPS;
    return groups < SUBTREE_MAX_GROUPS ? (unsigned)groups : SUBTREE_MAX_GROUPS;
}

/* An omission is optional, so without memory nothing is omitted. */
static void choose_omission(struct fetch *f, struct fetch_request *rq)
{
    struct ranges *blocks = &rq->omission.blocks;

    f->cfg.ops->omit(f, &rq->units, &rq->omission, f->cfg.arg);
    for (size_t i = 0; i < f->unmatched.len; i++)
        if (ranges_remove(blocks, f->unmatched.at[i].begin * GROUP_BLOCKS,
                          f->unmatched.at[i].end * GROUP_BLOCKS) != ERR_OK)
            blocks->len = 0;
    if (blocks->len > SPEC_MAX_WIDTHS / 2)
        blocks->len = SPEC_MAX_WIDTHS / 2;
    if (ranges_count(blocks) > OMITTED_MAX_BLOCKS)
        blocks->len = 0;
    f->omitted_blocks += ranges_count(blocks);
}

/* While a source passes over omitted blocks, even a slow link idles and would seem too
 * fast for compression. The remaining blocks are few enough to compress on any link. */
static bool is_mostly_omitted(const struct fetch *f)
{
    const struct transfer_tally *t = &f->cfg.sources->tally;

    return f->omitted_blocks * BLOCK_BYTES > t->wire + t->compression;
}

void fetch_choose_encoding(struct fetch *f, struct fetch_request *rq,
                           struct encoding *out)
{
    /* The search for zeros takes the source a moment, which a reader must not wait for. */
    *out = (struct encoding){
        .compression = f->cfg.transfers->cfg.compression,
        .wants_zeros = !f->cfg.is_sequence && !rq->is_read &&
                       !f->watch[rq->source].has_zero_map,
        .wants_chain = !rq->is_read,
        .frame_groups = choose_frame_groups(f, rq),
    };
    if (f->cfg.ops->omit != NULL && !rq->is_zeros && !rq->has_omission)
        choose_omission(f, rq);
    rq->has_omission = true;
    if (out->compression == COMPRESSION_AUTO && is_mostly_omitted(f))
        out->compression = COMPRESSION_ON;
}

enum err fetch_note_unmatched(struct fetch *f, const struct ranges *groups)
{
    return ranges_add_all(&f->unmatched, groups);
}
