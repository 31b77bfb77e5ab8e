#include "blobs/item_writer.h"

#include <assert.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/minmax.h"
#include "base/workers.h"
#include "blobs/compression.h"
#include "blobs/compressor.h"
#include "blobs/frame_cache.h"
#include "blobs/loan.h"
#include "crypto/tree.h"
#include "limits/limits.h"
#include "quic/conn.h"
#include "quic/stream.h"

#define LEAST_COMPRESSED 1024 /* bytes of a frame */
#define LEAST_ATTEMPT                                                          \
    (64u << 10)                /* of a frame that looks random and is tried */
#define IDLE_BYTES (16u << 10) /* with less on its way, a link counts as idle */
#define FRAMES_PER_S 2         /* at least, under a speed limit */
#define LEAST_CHAINED (32u << 10) /* of a frame that opens a chain */
#define NO_PLAIN SIZE_MAX

enum writer_state { WRITER_OPEN, WRITER_COMPRESSING, WRITER_SENDING };

/* The state of the link at one moment. */
struct link_mark {
    uint64_t ns, delivered, window_stalls;
    bool has_unsent, is_idle;
};

struct item_writer {
    struct work work; /* first: a work is cast back to its writer */
    struct item_writer_config cfg;
    enum writer_state state;
    bool is_dead; /* freed while a worker has it */
    enum err failed;

    /* The frame. While it is open, `copies` can move, so a copied piece has neither a
     * loan nor an address. */
    struct iovec *pieces;
    struct loan **loans; /* one reference for each piece */
    size_t len, cap;
    struct buf copies;
    size_t last_copies;      /* its length in the previous frame */
    size_t bytes;            /* in all pieces */
    size_t plain_head;       /* offset in `copies` of the open ITEM_PLAIN */
    size_t plain_len;        /* of its body so far */
    struct sent_bytes count; /* what the unsent pieces stand for */
    size_t at;               /* the first piece that is not queued completely */

    /* Its compression. */
    int level;
    uint64_t
        random_left; /* bytes of coming content that are known not to shrink */
    bool is_random;  /* all content of the frame was among them */
    struct compressor *chain; /* of this response, or NULL */
    bool is_chained;
    bool has_key;
    struct frame_key key;
    uint8_t *item; /* the result; or NULL */
    size_t item_len;
    uint64_t cpu_ns;
    struct link_mark mark; /* when the latest frame was closed */

    uint64_t unpaid; /* bytes queued that the flow has not taken yet */
};

/* ---- the pieces of a frame ----------------------------------------------*/

static void drop_pieces(struct item_writer *w)
{
    for (size_t i = 0; i < w->len; i++)
        loan_unref(w->loans[i]);
    w->len = w->at = w->bytes = 0;
    w->is_random = false;
}

static enum err grow_pieces(struct item_writer *w)
{
    size_t cap = w->cap == 0 ? 8 : 2 * w->cap;
    struct iovec *pieces = reallocarray(w->pieces, cap, sizeof *pieces);
    struct loan **loans;

    if (pieces == NULL)
        return ERR_NOMEM;
    w->pieces = pieces;
    loans = reallocarray(w->loans, cap, sizeof(struct loan *));
    if (loans == NULL)
        return ERR_NOMEM;
    w->loans = loans;
    w->cap = cap;
    return ERR_OK;
}

static bool continues_last(const struct item_writer *w, const struct loan *loan,
                           const uint8_t *bytes)
{
    const struct iovec *last;

    if (w->len == 0 || w->loans[w->len - 1] != loan)
        return false;
    last = &w->pieces[w->len - 1];
    return loan == NULL || (uint8_t *)last->iov_base + last->iov_len == bytes;
}

enum err item_writer_add_body(struct item_writer *w, struct loan *loan,
                              const uint8_t *bytes, size_t len)
{
    assert(w->state == WRITER_OPEN && w->bytes + len <= ITEM_MAX);
    /* Frames of small blobs have similar sizes, and growing the buffer would copy them again. */
    if (loan == NULL && w->copies.cap == 0)
        (void)!buf_reserve(&w->copies, w->last_copies);
    if ((w->len == w->cap && grow_pieces(w) != ERR_OK) ||
        (loan == NULL && buf_add(&w->copies, bytes, len) != ERR_OK))
        return ERR_NOMEM;
    if (!continues_last(w, loan, bytes)) {
        w->loans[w->len] = loan != NULL ? loan_ref(loan) : NULL;
        w->pieces[w->len++] = (struct iovec){
            .iov_base = loan != NULL ? (void *)(uintptr_t)bytes : NULL};
    }
    w->pieces[w->len - 1].iov_len += len;
    w->bytes += len;
    return ERR_OK;
}

enum err item_writer_add_head(struct item_writer *w, enum item_kind kind,
                              size_t len)
{
    uint8_t head[ITEM_HEAD];

    w->plain_head = NO_PLAIN;
    item_head_write(head, kind, len);
    return item_writer_add_body(w, NULL, head, sizeof head);
}

enum err item_writer_add_plain(struct item_writer *w, struct loan *loan,
                               const uint8_t *bytes, size_t len)
{
    if (w->plain_head == NO_PLAIN) {
        if (item_writer_add_head(w, ITEM_PLAIN, 0) != ERR_OK)
            return ERR_NOMEM;
        w->plain_head = w->copies.len - ITEM_HEAD;
        w->plain_len = 0;
    }
    w->plain_len += len;
    item_head_write(w->copies.ptr + w->plain_head, ITEM_PLAIN, w->plain_len);
    return item_writer_add_body(w, loan, bytes, len);
}

void item_writer_count(struct item_writer *w, uint64_t content, uint64_t zeros)
{
    if (content > 0)
        w->is_random = (w->is_random || w->count.content == 0) &&
                       content <= w->random_left;
    w->random_left = sub_or_zero(w->random_left, content);
    w->count.content += content;
    w->count.zeros += zeros;
}

/* The lower of both nodes' limits in bytes per second; 0: none. */
static uint64_t speed_limit(const struct item_writer *w)
{
    uint64_t ours = limit_rate(w->cfg.flow), theirs = w->cfg.encoding->limit;

    return ours == 0 || (theirs != 0 && theirs < ours) ? theirs : ours;
}

/* The requester does not know the limit of this node before it has measured it. */
unsigned item_writer_frame_groups(const struct item_writer *w)
{
    uint64_t limit = speed_limit(w), most = w->cfg.encoding->frame_groups;
    uint64_t groups = 1 + limit / FRAMES_PER_S / TREE_GROUP;

    return (unsigned)(limit != 0 && groups < most ? groups : most);
}

/* The allowance of one group covers the parents and heads beside the content. */
bool item_writer_has_room(const struct item_writer *w, size_t len)
{
    size_t most = ((size_t)item_writer_frame_groups(w) + 1) * TREE_GROUP;

    return w->bytes == 0 || w->bytes + len <= most;
}

bool item_writer_is_empty(const struct item_writer *w)
{
    return w->len == 0;
}

/* Give the copied pieces their addresses and a loan. */
static enum err lend_copies(struct item_writer *w)
{
    uint8_t *at = w->copies.ptr;
    struct loan *loan = loan_bytes(at, w->copies.len);

    w->last_copies = w->copies.len;
    buf_init(&w->copies, ITEM_MAX);
    w->plain_head = NO_PLAIN;
    if (loan == NULL)
        return ERR_NOMEM;
    for (size_t i = 0; i < w->len; i++) {
        if (w->loans[i] != NULL)
            continue;
        w->loans[i] = loan_ref(loan);
        w->pieces[i].iov_base = at;
        at += w->pieces[i].iov_len;
    }
    loan_unref(loan);
    return ERR_OK;
}

/* Replace the pieces with one compressed item, and begin to send it. */
static enum err send_item(struct item_writer *w, struct loan *item)
{
    enum err e;

    drop_pieces(w);
    w->state = WRITER_OPEN;
    e = item_writer_add_body(w, item, item->bytes, item->len);
    w->state = WRITER_SENDING;
    return e;
}

/* ---- whether to compress ------------------------------------------------*/

static const struct node_id *peer_of(const struct item_writer *w)
{
    return conn_peer(stream_conn(w->cfg.stream));
}

static bool has_mode(const struct item_writer *w, enum compression_mode mode)
{
    return w->cfg.mode == mode || w->cfg.encoding->compression == mode;
}

static int choose_level(const struct item_writer *w)
{
    if (has_mode(w, COMPRESSION_OFF))
        return 0;
    return compression_level(w->cfg.compression, speed_limit(w),
                             has_mode(w, COMPRESSION_ON));
}

bool item_writer_compresses(const struct item_writer *w)
{
    return choose_level(w) > 0;
}

static bool may_shrink(const struct item_writer *w, const struct iovec *pieces,
                       size_t len, size_t bytes, bool is_random)
{
    struct byte_counts counts = {0};

    if (has_mode(w, COMPRESSION_ON) ||
        (bytes >= LEAST_ATTEMPT &&
         compression_tries_random(w->cfg.compression)))
        return true;
    if (is_random)
        return false;
    for (size_t i = 0; i < len; i++)
        byte_counts_add(&counts, pieces[i].iov_base, pieces[i].iov_len);
    return !byte_counts_look_random(&counts);
}

bool item_writer_would_compress(struct item_writer *w, const uint8_t *bytes,
                                size_t len, bool is_random)
{
    struct iovec piece = {(void *)(uintptr_t)bytes, len};

    if (!item_writer_compresses(w))
        return false;
    if (may_shrink(w, &piece, 1, len, is_random))
        return true;
    w->random_left = len;
    return false;
}

static struct link_mark mark_link(const struct item_writer *w)
{
    size_t unsent = stream_unsent(w->cfg.stream);
    struct conn_stats st;

    conn_get_stats(stream_conn(w->cfg.stream), &st);
    return (struct link_mark){.ns = clock_mono_ns(),
                              .delivered = st.bytes_tx - st.bytes_in_flight,
                              .window_stalls = st.window_stalls,
                              .has_unsent = unsent > 0,
                              .is_idle =
                                  unsent + st.bytes_in_flight < IDLE_BYTES};
}

/* Sample the link since the last mark, and set a new mark. */
static struct link_sample sample_link(struct item_writer *w)
{
    struct link_mark was = w->mark;
    bool is_stalled;

    w->mark = mark_link(w);
    is_stalled = w->mark.window_stalls != was.window_stalls;
    return (struct link_sample){
        .ns = w->mark.ns - was.ns,
        .delivered = w->mark.delivered > was.delivered
                         ? w->mark.delivered - was.delivered
                         : 0,
        .is_saturated = w->mark.has_unsent && !is_stalled,
        .is_stalled = is_stalled};
}

/* ---- compressing --------------------------------------------------------*/

static void run_compression(struct work *work)
{
    struct item_writer *w = (struct item_writer *)work;
    uint64_t start_ns = clock_thread_cpu_ns();

    if (w->is_chained)
        w->item = compressor_run_chained(w->chain, w->pieces, w->len, w->level,
                                         &w->item_len);
    else
        w->item = compressors_run(w->cfg.compressors, w->pieces, w->len,
                                  w->level, &w->item_len);
    w->cpu_ns = clock_thread_cpu_ns() - start_ns;
}

static enum err take_compressed(struct item_writer *w)
{
    struct cached_frame frame = {loan_bytes(w->item, w->item_len),
                                 w->count.zeros};
    struct frame_sample sample = {.in = w->bytes,
                                  .out = w->item_len,
                                  .cpu_ns = w->cpu_ns,
                                  .limit = speed_limit(w),
                                  .unsent = stream_unsent(w->cfg.stream),
                                  .was_idle = w->mark.is_idle};
    enum err e;

    w->item = NULL;
    if (frame.item == NULL)
        return ERR_NOMEM;
    sample.link = sample_link(w);
    compression_note_frame(w->cfg.compression, w->mark.ns, &sample);
    if (w->has_key && frame_cache_wants(w->cfg.cache, &w->key.hash, peer_of(w)))
        frame_cache_put(w->cfg.cache, &w->key, &frame);
    e = send_item(w, frame.item);
    loan_unref(frame.item);
    return e;
}

static void free_writer(struct item_writer *w)
{
    drop_pieces(w);
    compressors_close_chain(w->cfg.compressors, w->chain);
    buf_clear(&w->copies);
    free(w->pieces);
    free(w->loans);
    free(w->item);
    free(w);
}

static void compression_done(struct work *work)
{
    struct item_writer *w = (struct item_writer *)work;

    --*w->cfg.works;
    w->cfg.compressors->jobs--;
    if (w->is_dead) {
        free_writer(w);
        return;
    }
    w->state = WRITER_SENDING;
    if (w->item != NULL)
        w->failed = take_compressed(w);
    else
        compression_note_failed(w->cfg.compression);
    w->cfg.wake(w->cfg.arg);
}

static bool may_chain(struct item_writer *w, const struct frame_key *key)
{
    if (!w->cfg.encoding->wants_chain ||
        (key != NULL &&
         frame_cache_wants(w->cfg.cache, &key->hash, peer_of(w))))
        return false;
    if (w->chain == NULL && w->bytes >= LEAST_CHAINED)
        w->chain = compressors_open_chain(w->cfg.compressors);
    return w->chain != NULL;
}

void item_writer_close(struct item_writer *w, const struct frame_key *key)
{
    struct link_sample link;

    if (w->state != WRITER_OPEN || w->len == 0)
        return;
    w->state = WRITER_SENDING;
    w->failed = lend_copies(w);
    if (w->failed != ERR_OK || w->bytes < LEAST_COMPRESSED)
        return;
    link = sample_link(w);
    w->level = choose_level(w);
    if (w->level == 0 ||
        !may_shrink(w, w->pieces, w->len, w->bytes, w->is_random)) {
        compression_note_plain(w->cfg.compression, w->mark.ns, &link);
        compression_note_skipped(w->cfg.compression, w->bytes);
        return;
    }
    w->is_chained = may_chain(w, key);
    w->has_key = key != NULL && !w->is_chained;
    if (key != NULL)
        w->key = *key;
    w->state = WRITER_COMPRESSING;
    ++*w->cfg.works;
    w->cfg.compressors->jobs++;
    workers_submit(w->cfg.workers, &w->work);
}

bool item_writer_pause(struct item_writer *w)
{
    if (w->state != WRITER_OPEN || (item_writer_compresses(w) &&
                                    stream_unsent(w->cfg.stream) >= IDLE_BYTES))
        return false;
    item_writer_close(w, NULL);
    return true;
}

enum err item_writer_send_cached(struct item_writer *w,
                                 const struct frame_key *key)
{
    const struct cached_frame *f =
        frame_cache_get(w->cfg.cache, key, peer_of(w));

    assert(item_writer_is_empty(w));
    if (f == NULL)
        return ERR_NOT_FOUND;
    item_writer_count(w, (uint64_t)SUBTREE_MAX_GROUPS * TREE_GROUP, f->zeros);
    return send_item(w, f->item);
}

/* ---- sending ------------------------------------------------------------*/

/* Content counts as sent in proportion to the frame's bytes, so that the progress of
 * an upload follows a speed limit. */
static void count_sent(struct item_writer *w, size_t len)
{
    unsigned __int128 share = len;
    uint64_t zeros = (uint64_t)(share * w->count.zeros / w->bytes);
    uint64_t data =
        (uint64_t)(share * (w->count.content - w->count.zeros) / w->bytes);

    w->count.content -= data + zeros;
    w->count.zeros -= zeros;
    w->bytes -= len;
    w->cfg.sent->content += data + zeros;
    w->cfg.sent->zeros += zeros;
    w->cfg.sent->wire += len;
    w->unpaid += len;
}

/* Under a speed limit, each slice is paid before the next one is queued. The first
 * slice is only a head, which shows a waiting peer that the response has begun. */
static enum err send_slice(struct item_writer *w)
{
    struct iovec *piece = &w->pieces[w->at];
    size_t most = SIZE_MAX, len;
    enum err e;

    if (w->unpaid > 0 && !limit_take(w->cfg.flow, w->unpaid))
        return ERR_AGAIN;
    w->unpaid = 0;
    if (limit_rate(w->cfg.flow) != 0)
        most = w->cfg.sent->wire == 0 ? ITEM_HEAD : LIMIT_MIN_PIECE;
    len = piece->iov_len < most ? piece->iov_len : most;
    e = stream_send(w->cfg.stream, piece->iov_base, len, loan_unref,
                    w->loans[w->at]);
    if (e != ERR_OK)
        return e;
    loan_ref(w->loans[w->at]);
    count_sent(w, len);
    piece->iov_base = (uint8_t *)piece->iov_base + len;
    piece->iov_len -= len;
    w->at += piece->iov_len == 0;
    return ERR_OK;
}

enum err item_writer_pump(struct item_writer *w)
{
    enum err e = w->failed;

    if (w->state != WRITER_SENDING)
        return w->state == WRITER_OPEN ? ERR_OK : ERR_AGAIN;
    while (e == ERR_OK && w->at < w->len)
        e = send_slice(w);
    if (e != ERR_OK)
        return e;
    drop_pieces(w);
    w->state = WRITER_OPEN;
    return ERR_OK;
}

/* ---- life ---------------------------------------------------------------*/

enum err item_writer_new(const struct item_writer_config *cfg,
                         struct item_writer **out)
{
    struct item_writer *w = calloc(1, sizeof *w);

    if (w == NULL)
        return ERR_NOMEM;
    w->cfg = *cfg;
    w->work.run = run_compression;
    w->work.done = compression_done;
    w->plain_head = NO_PLAIN;
    buf_init(&w->copies, ITEM_MAX);
    w->mark = mark_link(w);
    *out = w;
    return ERR_OK;
}

void item_writer_free(struct item_writer *w)
{
    if (w == NULL)
        return;
    limit_charge(w->cfg.flow, w->unpaid);
    w->is_dead = true;
    if (w->state != WRITER_COMPRESSING)
        free_writer(w);
}
