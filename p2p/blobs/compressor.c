#include "blobs/compressor.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <zstd.h>

#include "blobs/blobs_limits.h"
#include "blobs/item_wire.h"

#define LEAST_GAIN 64 /* an item must save at least 1/64 of its content */

struct compressor {
    struct compressor *next;
    ZSTD_CCtx *zstd;
    int chain_level; /* of the open frame; 0: there is none */
    uint8_t in[ITEM_MAX];
    uint8_t out[ITEM_MAX];
};

void compressors_init(struct compressors *p)
{
    *p = (struct compressors){.lock = PTHREAD_MUTEX_INITIALIZER};
}

static struct compressor *pop_idle(struct compressors *p)
{
    struct compressor *c;

    pthread_mutex_lock(&p->lock);
    c = p->idle;
    if (c != NULL)
        p->idle = c->next;
    pthread_mutex_unlock(&p->lock);
    return c;
}

static void push_idle(struct compressors *p, struct compressor *c)
{
    pthread_mutex_lock(&p->lock);
    c->next = p->idle;
    p->idle = c;
    pthread_mutex_unlock(&p->lock);
}

void compressors_trim(struct compressors *p)
{
    struct compressor *c;

    while ((c = pop_idle(p)) != NULL) {
        ZSTD_freeCCtx(c->zstd);
        free(c);
    }
}

void compressors_clear(struct compressors *p)
{
    compressors_trim(p);
    pthread_mutex_destroy(&p->lock);
}

static struct compressor *compressor_new(void)
{
    struct compressor *c = malloc(sizeof *c);

    if (c == NULL)
        return NULL;
    c->zstd = ZSTD_createCCtx();
    if (c->zstd != NULL)
        return c;
    free(c);
    return NULL;
}

/* Returns an item with the first `out` bytes of `c->out`, or NULL. */
static uint8_t *make_item(const struct compressor *c, enum item_kind kind,
                          size_t in, size_t out, size_t *item_len)
{
    uint8_t *item =
        ITEM_HEAD + out + in / LEAST_GAIN < in ? malloc(ITEM_HEAD + out) : NULL;

    if (item == NULL)
        return NULL;
    item_head_write(item, kind, out);
    memcpy(item + ITEM_HEAD, c->out, out);
    *item_len = ITEM_HEAD + out;
    return item;
}

uint8_t *compressors_run(struct compressors *p, const struct iovec *pieces,
                         size_t len, int level, size_t *item_len)
{
    struct compressor *c = pop_idle(p);
    uint8_t *item = NULL;
    size_t in = 0, out;

    if (c == NULL)
        c = compressor_new();
    if (c == NULL)
        return NULL;
    for (size_t i = 0; i < len; i++) {
        assert(pieces[i].iov_len <= ITEM_MAX - in);
        memcpy(c->in + in, pieces[i].iov_base, pieces[i].iov_len);
        in += pieces[i].iov_len;
    }
    out = ZSTD_compressCCtx(c->zstd, c->out, sizeof c->out, c->in, in, level);
    if (!ZSTD_isError(out))
        item = make_item(c, ITEM_ZSTD, in, out, item_len);
    push_idle(p, c);
    return item;
}

/* ---- chains -------------------------------------------------------------*/

struct compressor *compressors_open_chain(struct compressors *p)
{
    struct compressor *c;

    if (p->chains == CHAINS_MAX)
        return NULL;
    c = pop_idle(p);
    if (c == NULL)
        c = compressor_new();
    if (c == NULL)
        return NULL;
    c->chain_level = 0;
    p->chains++;
    return c;
}

void compressors_close_chain(struct compressors *p, struct compressor *chain)
{
    if (chain == NULL)
        return;
    p->chains--;
    push_idle(p, chain);
}

static bool begin_frame(ZSTD_CCtx *z, int level)
{
    return !ZSTD_isError(
               ZSTD_CCtx_reset(z, ZSTD_reset_session_and_parameters)) &&
           !ZSTD_isError(
               ZSTD_CCtx_setParameter(z, ZSTD_c_compressionLevel, level)) &&
           !ZSTD_isError(
               ZSTD_CCtx_setParameter(z, ZSTD_c_windowLog, CHAIN_WINDOW_LOG));
}

uint8_t *compressor_run_chained(struct compressor *chain,
                                const struct iovec *pieces, size_t len,
                                int level, size_t *item_len)
{
    ZSTD_outBuffer out = {chain->out, sizeof chain->out, 1};
    bool begins = level != chain->chain_level;
    bool is_ok = !begins || begin_frame(chain->zstd, level);
    uint8_t *item = NULL;
    size_t total = 0;

    chain->out[0] = begins;
    for (size_t i = 0; is_ok && i < len; i++) {
        ZSTD_inBuffer in = {pieces[i].iov_base, pieces[i].iov_len, 0};

        is_ok = !ZSTD_isError(ZSTD_compressStream(chain->zstd, &out, &in)) &&
                in.pos == in.size;
        total += in.size;
    }
    if (is_ok && ZSTD_flushStream(chain->zstd, &out) == 0)
        item = make_item(chain, ITEM_CHAINED, total, out.pos, item_len);
    chain->chain_level = item != NULL ? level : 0;
    return item;
}
