#include "server/node/line_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define BLOCK_SIZE 65536
#define OLD_PATH_SIZE (PATH_MAX + sizeof LINE_FILE_OLD)

static void format_old_path(const char *path, char out[static OLD_PATH_SIZE])
{
    snprintf(out, OLD_PATH_SIZE, "%s" LINE_FILE_OLD, path);
}

uint64_t line_id(struct slice line)
{
    static const char head[] = "{\"id\":";
    size_t at = strlen(head);
    uint64_t id = 0;

    if (line.len <= at || line.len >= LINE_FILE_LINE_MAX ||
        memcmp(line.ptr, head, at) != 0 || line.ptr[line.len - 1] != '}')
        return 0;
    for (; line.ptr[at] >= '0' && line.ptr[at] <= '9'; at++) {
        if (id >= INT64_MAX / 10)
            return 0;
        id = id * 10 + (uint64_t)(line.ptr[at] - '0');
    }
    return id;
}

bool line_next(struct slice *in, struct slice *out)
{
    const uint8_t *end = in->len > 0 ? memchr(in->ptr, '\n', in->len) : NULL;

    if (end == NULL)
        return false;
    *out = (struct slice){in->ptr, (size_t)(end - in->ptr)};
    *in = (struct slice){end + 1, in->len - out->len - 1};
    return true;
}

/* ---- reading ------------------------------------------------------------*/

struct line_walk {
    struct line_range range;
    line_fn *fn;
    void *arg;
    bool has_ended;
};

static void report_line(struct line_walk *r, struct slice line)
{
    uint64_t id = line_id(line);

    if (line_is_in(r->range, id))
        r->has_ended = !r->fn(id, line, r->arg);
}

/* Report the complete lines of a block. Returns the number of bytes consumed. */
static size_t report_forward(struct line_walk *r, struct slice block)
{
    struct slice rest = block, line;

    while (!r->has_ended && line_next(&rest, &line))
        report_line(r, line);
    return block.len - rest.len;
}

/* The same from the end. Only the first block of a file begins with a complete line. */
static size_t report_backward(struct line_walk *r, struct slice block,
                              bool is_first)
{
    size_t end = block.len;

    while (end > 0 && !r->has_ended) {
        const uint8_t *before = memrchr(block.ptr, '\n', end);
        size_t begin = before != NULL ? (size_t)(before - block.ptr) + 1 : 0;

        if (before == NULL && !is_first)
            break;
        report_line(r, (struct slice){block.ptr + begin, end - begin});
        end = begin > 0 ? begin - 1 : 0;
    }
    return block.len - end;
}

static enum err read_lines(struct line_walk *r, int fd, uint64_t size)
{
    uint8_t *bytes = size > 0 ? malloc(BLOCK_SIZE) : NULL;
    enum err e = size == 0 || bytes != NULL ? ERR_OK : ERR_NOMEM;
    uint64_t left = size;

    while (e == ERR_OK && left > 0 && !r->has_ended) {
        size_t len = left < BLOCK_SIZE ? (size_t)left : BLOCK_SIZE, done;
        uint64_t offset = r->range.is_forward ? size - left : left - len;
        ssize_t n = pread(fd, bytes, len, (off_t)offset);
        struct slice block = {bytes, len};

        if (n < 0) {
            e = err_from_errno(errno);
            break;
        }
        /* A failed append truncates the file. */
        memset(bytes + n, '\n', len - (size_t)n);
        done = r->range.is_forward ? report_forward(r, block)
                                   : report_backward(r, block, offset == 0);
        /* No line is as long as a block. */
        left -= done > 0 ? done : len;
    }
    free(bytes);
    return e;
}

static enum err open_to_read(const char *path, int *fd, struct stat *st)
{
    *fd = open(path, O_RDONLY | O_CLOEXEC);
    if (*fd < 0)
        return errno == ENOENT ? ERR_OK : err_from_errno(errno);
    return fstat(*fd, st) == 0 ? ERR_OK : err_from_errno(errno);
}

enum err line_file_walk(const char *path, struct line_range range, line_fn *fn,
                        void *arg)
{
    struct line_walk r = {.range = range, .fn = fn, .arg = arg};
    char old_path[OLD_PATH_SIZE];
    struct stat st[2] = {0};
    int fds[2] = {-1, -1};
    enum err e = open_to_read(path, &fds[0], &st[0]);

    format_old_path(path, old_path);
    if (e == ERR_OK)
        e = open_to_read(old_path, &fds[1], &st[1]);
    /* The file was rotated between the two opens. */
    if (st[0].st_ino == st[1].st_ino)
        st[0].st_size = 0;
    for (size_t i = 0; i < 2; i++) {
        size_t at = range.is_forward ? 1 - i : i;

        if (e == ERR_OK && !r.has_ended)
            e = read_lines(&r, fds[at], (uint64_t)st[at].st_size);
        if (fds[at] >= 0)
            close(fds[at]);
    }
    return e;
}

/* ---- writing ------------------------------------------------------------*/

/* Remove an incomplete last line, which a crash during a write leaves behind. */
static enum err drop_torn_line(struct line_file *f)
{
    char block[4096];
    uint64_t end = f->size;

    while (end > 0) {
        size_t len = end < sizeof block ? (size_t)end : sizeof block;
        const char *last;

        if (pread(f->fd, block, len, (off_t)(end - len)) != (ssize_t)len)
            return ERR_IO;
        last = memrchr(block, '\n', len);
        end -= len;
        if (last != NULL) {
            end += (size_t)(last - block) + 1;
            break;
        }
    }
    if (end < f->size && ftruncate(f->fd, (off_t)end) != 0)
        return err_from_errno(errno);
    f->size = end;
    return ERR_OK;
}

static enum err open_file(struct line_file *f, int flags)
{
    struct stat st;
    enum err e;

    f->fd = open(f->path, O_RDWR | O_APPEND | O_CLOEXEC | flags, 0600);
    if (f->fd >= 0 && fstat(f->fd, &st) == 0) {
        f->size = (uint64_t)st.st_size;
        e = drop_torn_line(f);
    } else {
        e = err_from_errno(errno);
    }
    if (e != ERR_OK)
        line_file_close(f);
    return e;
}

bool line_store_id(uint64_t id, struct slice line, void *arg)
{
    *(uint64_t *)arg = id;
    return false;
}

enum err line_file_open(struct line_file *f, const char *dir, const char *name)
{
    enum err e;

    f->fd = -1;
    f->size = f->last_id = 0;
    if (snprintf(f->path, sizeof f->path, "%s/%s", dir, name) >= PATH_MAX) {
        f->path[0] = '\0';
        return ERR_TOO_LARGE;
    }
    e = open_file(f, 0);
    if (e != ERR_OK && e != ERR_NOT_FOUND)
        return e;
    return line_file_walk(f->path, LINES_NEWEST_FIRST, line_store_id,
                          &f->last_id);
}

void line_file_close(struct line_file *f)
{
    if (f->fd >= 0)
        close(f->fd);
    f->fd = -1;
    f->size = 0;
}

static enum err rotate(struct line_file *f)
{
    char old_path[OLD_PATH_SIZE];

    format_old_path(f->path, old_path);
    /* An operator may have deleted the file. */
    if (rename(f->path, old_path) != 0 && errno != ENOENT)
        return err_from_errno(errno);
    line_file_close(f);
    return ERR_OK;
}

enum err line_file_append(struct line_file *f, uint64_t max_bytes,
                          const void *lines, size_t len)
{
    enum err e = ERR_OK;
    ssize_t n;

    if (f->size > 0 && f->size + len > max_bytes / 2)
        e = rotate(f);
    if (e == ERR_OK && f->fd < 0)
        e = open_file(f, O_CREAT);
    if (e != ERR_OK)
        return e;
    n = write(f->fd, lines, len);
    if (n == (ssize_t)len) {
        f->size += len;
        return ERR_OK;
    }
    e = n < 0 ? err_from_errno(errno) : ERR_NO_SPACE;
    if (n > 0)
        (void)!ftruncate(f->fd, (off_t)f->size);
    return e;
}

void line_file_shrink(struct line_file *f, uint64_t max_bytes)
{
    char old_path[OLD_PATH_SIZE];
    struct stat st;

    format_old_path(f->path, old_path);
    if (f->size > max_bytes / 2 && rotate(f) != ERR_OK)
        return;
    if (stat(old_path, &st) == 0 && (uint64_t)st.st_size > max_bytes / 2)
        (void)unlink(old_path);
}
