#include "base/frames.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/loop.h"

#define HEAD 5
#define PIECE (256u << 10)
#define SMALL 256       /* bytes */
#define KEEP (1u << 20) /* a larger buffer is freed once it is empty */

struct frames {
    struct loop *loop;
    int fd;
    uint32_t max;
    struct poller *poller;
    struct defer flush;
    struct buf in, out;
    size_t in_read, out_sent; /* offsets into `in` and `out` */
    frame_fn *got;
    frames_lost_fn *lost;
    void *arg;
    bool is_lost;
    bool *was_freed; /* set while a callback of the user runs */
};

/* A buffer that a burst has enlarged is freed after the next small batch, such as a heartbeat. */
static void reuse(struct buf *b, size_t *used)
{
    if (b->cap > KEEP || (b->cap > PIECE && b->len > 0 && b->len < SMALL))
        buf_clear(b);
    b->len = *used = 0;
}

static void lose(struct frames *f)
{
    if (f->is_lost)
        return;
    f->is_lost = true;
    poller_want(f->poller, false, false);
    f->lost(f->arg);
}

/* Returns false if the other end has closed the socket. */
static bool write_out(struct frames *f)
{
    while (f->out_sent < f->out.len) {
        ssize_t put = send(f->fd, f->out.ptr + f->out_sent,
                           f->out.len - f->out_sent, MSG_NOSIGNAL);

        if (put < 0 && errno == EINTR)
            continue;
        if (put < 0)
            return errno == EAGAIN;
        f->out_sent += (size_t)put;
    }
    reuse(&f->out, &f->out_sent);
    return true;
}

static void on_flush(struct defer *d)
{
    struct frames *f = LIST_ENTRY(d, struct frames, flush);

    /* A closed socket is detected by the next read. */
    if (!f->is_lost && write_out(f))
        poller_want(f->poller, true, f->out.len > 0);
}

/* Deliver the complete frames. Returns false if `f` was freed or a frame is
 * malformed. */
static bool deliver_frames(struct frames *f)
{
    bool is_freed = false;

    f->was_freed = &is_freed;
    while (f->in.len - f->in_read >= HEAD) {
        const uint8_t *at = f->in.ptr + f->in_read;
        uint32_t len;

        memcpy(&len, at, sizeof len);
        len = le32toh(len);
        if (len > f->max) {
            f->was_freed = NULL;
            lose(f);
            return false;
        }
        if (f->in.len - f->in_read - HEAD < len)
            break;
        f->in_read += HEAD + len;
        f->got(at[4], (struct slice){at + HEAD, len}, f->arg);
        if (is_freed)
            return false;
    }
    f->was_freed = NULL;
    if (f->in_read == f->in.len) {
        reuse(&f->in, &f->in_read);
    } else if (f->in_read >= PIECE) {
        buf_drop_front(&f->in, f->in_read);
        f->in_read = 0;
    }
    return true;
}

static void on_socket(struct poller *p, void *arg)
{
    struct frames *f = arg;
    ssize_t got;

    if (buf_reserve(&f->in, PIECE) != ERR_OK) {
        lose(f);
        return;
    }
    got = recv(f->fd, f->in.ptr + f->in.len, PIECE, 0);
    if (got > 0) {
        f->in.len += (size_t)got;
        if (!deliver_frames(f))
            return;
    } else if (got == 0 || (errno != EAGAIN && errno != EINTR)) {
        lose(f);
        return;
    }
    on_flush(&f->flush);
}

enum err frames_new(struct loop *loop, int fd, uint32_t max, frame_fn *got,
                    frames_lost_fn *lost, void *arg, struct frames **out)
{
    struct frames *f = calloc(1, sizeof *f);
    enum err e = ERR_NOMEM;

    if (f != NULL && fcntl(fd, F_SETFL, O_NONBLOCK) == 0)
        e = poller_new(loop, fd, on_socket, f, &f->poller);
    if (e != ERR_OK) {
        close(fd);
        free(f);
        return e;
    }
    f->loop = loop;
    f->fd = fd;
    f->max = max;
    f->flush.fn = on_flush;
    f->got = got;
    f->lost = lost;
    f->arg = arg;
    /* Frames that were read stay at the front until they fill a piece. */
    buf_init(&f->in, (size_t)max + HEAD + 2 * (size_t)PIECE);
    buf_init(&f->out, 2 * (size_t)max + KEEP);
    poller_want(f->poller, true, false);
    *out = f;
    return ERR_OK;
}

void frames_free(struct frames *f)
{
    if (f == NULL)
        return;
    if (f->was_freed != NULL)
        *f->was_freed = true;
    loop_defer_cancel(&f->flush);
    poller_free(f->poller);
    close(f->fd);
    buf_clear(&f->in);
    buf_clear(&f->out);
    free(f);
}

enum err frames_send(struct frames *f, uint8_t type, struct slice head,
                     struct slice content)
{
    uint32_t len = htole32((uint32_t)(head.len + content.len));
    uint8_t begin[HEAD];
    enum err e;

    if (head.len + content.len > f->max)
        return ERR_TOO_LARGE;
    memcpy(begin, &len, sizeof len);
    begin[4] = type;
    /* A queue that never empties would otherwise reach its limit with bytes that are already sent. */
    if (f->out_sent > f->out.len / 2) {
        buf_drop_front(&f->out, f->out_sent);
        f->out_sent = 0;
    }
    e = buf_reserve(&f->out, HEAD + head.len + content.len);
    if (e != ERR_OK)
        return e;
    /* The space was reserved above. */
    (void)!buf_add(&f->out, begin, HEAD);
    if (head.len > 0)
        (void)!buf_add(&f->out, head.ptr, head.len);
    if (content.len > 0)
        (void)!buf_add(&f->out, content.ptr, content.len);
    loop_defer(f->loop, &f->flush);
    return ERR_OK;
}

size_t frames_unsent(const struct frames *f)
{
    return f->out.len - f->out_sent;
}

void frames_try_flush(struct frames *f)
{
    (void)write_out(f);
}

bool frames_flush(struct frames *f)
{
    struct pollfd fd = {.fd = f->fd, .events = POLLOUT};

    while (write_out(f) && f->out.len > 0)
        (void)poll(&fd, 1, -1);
    return f->out.len == 0;
}
