#include "server/http/body_spool.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/io.h"
#include "store/staging.h"
#include "store/store.h"

#define PIECE_BYTES (128u << 10)

struct body_spool {
    struct store *store;
    int fd;
    uint64_t begin, end; /* the bytes that are not consumed */
    uint8_t piece[PIECE_BYTES];
};

enum err body_spool_new(struct store *store, const char *dir,
                        struct body_spool **out)
{
    struct body_spool *s;
    int fd;
    enum err e = io_open_temp(AT_FDCWD, dir, &fd);

    if (e != ERR_OK)
        return e;
    s = malloc(sizeof *s);
    if (s == NULL) {
        close(fd);
        return ERR_NOMEM;
    }
    s->store = store;
    s->fd = fd;
    s->begin = s->end = 0;
    *out = s;
    return ERR_OK;
}

void body_spool_free(struct body_spool *s)
{
    if (s == NULL)
        return;
    staging_count(s->store, -(int64_t)(s->end - s->begin));
    close(s->fd);
    free(s);
}

static enum err append(struct body_spool *s, const uint8_t *bytes, size_t len)
{
    while (len > 0) {
        ssize_t put = write(s->fd, bytes, len);

        if (put < 0 && errno == EINTR)
            continue;
        if (put < 0)
            return err_from_errno(errno);
        staging_count(s->store, put);
        s->end += (uint64_t)put;
        bytes += put;
        len -= (size_t)put;
    }
    return ERR_OK;
}

enum err body_spool_write(struct body_spool *s, const void *bytes, size_t len)
{
    enum err e;

    if (len > store_room(s->store))
        return ERR_NO_SPACE;
    /* store_room() counts cached files as free. The reservation starts their eviction. */
    store_promise(s->store, (int64_t)len);
    e = append(s, bytes, len);
    store_promise(s->store, -(int64_t)len);
    return e;
}

enum err body_spool_peek(struct body_spool *s, struct slice *out)
{
    ssize_t got = pread(s->fd, s->piece, PIECE_BYTES, (off_t)s->begin);

    if (got < 0 || (got == 0 && s->begin < s->end))
        return ERR_IO;
    *out = (struct slice){s->piece, (size_t)got};
    return ERR_OK;
}

void body_spool_consume(struct body_spool *s, size_t len)
{
    assert(len <= s->end - s->begin);
    if (len == 0)
        return;
    /* Without holes, the space is released when the file is closed. */
    (void)fallocate(s->fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
                    (off_t)s->begin, (off_t)len);
    s->begin += len;
    staging_count(s->store, -(int64_t)len);
}
