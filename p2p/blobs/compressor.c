#include "blobs/compressor.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <zstd.h>

#include "blobs/item_wire.h"

#define LEAST_GAIN 64 /* an item must save at least 1/64 of its content */

struct compressor {
    struct compressor *next;
    ZSTD_CCtx *zstd;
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
    if (!ZSTD_isError(out) && ITEM_HEAD + out + in / LEAST_GAIN < in)
        item = malloc(ITEM_HEAD + out);
    if (item != NULL) {
        item_head_write(item, ITEM_ZSTD, out);
        memcpy(item + ITEM_HEAD, c->out, out);
        *item_len = ITEM_HEAD + out;
    }
    push_idle(p, c);
    return item;
}
