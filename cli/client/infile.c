#include "cli/client/infile.h"

#include <errno.h>
#include <fcntl.h>
#include <iconv.h>
#include <poll.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file_change.h"
#include "base/minmax.h"
#include "cli/client/get_list.h"

static enum err fail_input(struct errmsg *em)
{
    int errnum = errno;

    err_set(em, "%s", strerror(errnum));
    return err_from_errno(errnum);
}

enum err infile_open(struct infile *f, const char *name, struct errmsg *em)
{
    struct stat st;

    memset(f, 0, sizeof *f);
    f->name = name;
    f->em = em;
    f->size = HTTP_SIZE_UNKNOWN;
    f->fd = STDIN_FILENO;
    hasher_init(&f->hasher, NULL, NULL);
    if (strcmp(name, "-") != 0)
        f->fd = open(name, O_RDONLY | O_CLOEXEC);
    if (f->fd < 0 || file_watch(f->fd, &st) != 0)
        return fail_input(em);
    if (S_ISDIR(st.st_mode)) {
        err_set(em, "this is a directory; give the name of a file");
        return ERR_IO;
    }
    if (S_ISREG(st.st_mode)) {
        off_t at = lseek(f->fd, 0, SEEK_CUR);

        /* Standard input may be a partly read file. A size of 0 is treated as
         * unknown, because files in /proc report it although they have
         * content. */
        if (st.st_size > at)
            f->size = (uint64_t)(st.st_size - at);
        f->opened = st;
        (void)!posix_fadvise(f->fd, 0, 0, POSIX_FADV_SEQUENTIAL);
    }
    return ERR_OK;
}

void infile_close(struct infile *f)
{
    if (f->fd > STDIN_FILENO)
        close(f->fd);
}

bool infile_is_repeatable(const char *name)
{
    struct stat st;

    return strcmp(name, "-") != 0 && stat(name, &st) == 0 &&
           S_ISREG(st.st_mode);
}

bool infile_has_changed(struct infile *f)
{
    f->has_changed = f->has_changed || file_has_changed(f->fd, &f->opened);
    return f->has_changed;
}

bool infile_forget_changes(struct infile *f)
{
    struct stat now;

    if (!S_ISREG(f->opened.st_mode) || file_watch(f->fd, &now) != 0 ||
        now.st_size != f->opened.st_size)
        return false;
    f->opened = now;
    f->has_changed = f->is_unreadable = false;
    return true;
}

enum err infile_fail_changed(struct infile *f, struct errmsg *em)
{
    f->is_unreadable = true;
    err_set(em, "the file changed while it was read\n"
                "Stop the program or VM that writes to it, or use a snapshot.");
    return ERR_CONFLICT;
}

enum err infile_check(struct infile *f, struct errmsg *em)
{
    return f->guard != INFILE_SETTLED && infile_has_changed(f)
               ? infile_fail_changed(f, em)
               : ERR_OK;
}

/* Does the file still have the bytes that were read? They end at its position. */
static bool rereads_equally(const struct infile *f)
{
    off_t end = lseek(f->fd, 0, SEEK_CUR), at = end - (off_t)f->hasher.size;
    struct hasher first = f->hasher, second;
    struct hash hashes[2];
    uint8_t piece[64 * 1024];

    hasher_init(&second, NULL, NULL);
    while (at < end && !interrupt_seen()) {
        ssize_t n = pread(f->fd, piece,
                          min_u64(sizeof piece, (uint64_t)(end - at)), at);

        if (n <= 0 || hasher_feed(&second, piece, (size_t)n) != ERR_OK)
            return false;
        at += n;
    }
    return hasher_finish(&first, &hashes[0]) == ERR_OK &&
           hasher_finish(&second, &hashes[1]) == ERR_OK &&
           hash_equal(&hashes[0], &hashes[1]);
}

static bool matches_hash(const struct infile *f)
{
    struct hasher read = f->hasher;
    struct hash actual, expected;

    return hasher_finish(&read, &actual) == ERR_OK &&
           hash_parse(f->hash, &expected) == ERR_OK &&
           hash_equal(&actual, &expected);
}

/* `piece` has just been read. Once the node has all bytes of a known size, it is too late to fail. */
static enum err guard_piece(struct infile *f, struct slice piece)
{
    bool has_size = f->size != HTTP_SIZE_UNKNOWN;
    bool is_last = has_size ? f->done + piece.len == f->size : piece.len == 0;
    enum err e;

    if (has_size && piece.len == 0)
        return ERR_OK;
    if (f->guard != INFILE_MATCH &&
        (f->guard != INFILE_COMPARE || !S_ISREG(f->opened.st_mode)))
        return infile_check(f, f->em);
    e = hasher_feed(&f->hasher, piece.ptr, piece.len);
    if (e != ERR_OK || !is_last)
        return e;
    if (f->guard == INFILE_MATCH ? matches_hash(f)
                                 : !infile_has_changed(f) || rereads_equally(f))
        return ERR_OK;
    return interrupt_seen() ? ERR_CANCELLED : infile_fail_changed(f, f->em);
}

static void count_bytes(struct infile *f, uint64_t len)
{
    f->done += len;
    if (f->count != NULL)
        atomic_fetch_add(f->count, len);
    progress_update(&f->bar, f->done, f->size, clock_mono_ms());
}

void infile_skip(struct infile *f, uint64_t len, bool is_hole)
{
    if (is_hole)
        progress_skip(&f->bar, len);
    count_bytes(f, len);
}

void infile_seek(struct infile *f, uint64_t offset)
{
    /* The unsigned difference also subtracts. */
    if (f->count != NULL)
        atomic_fetch_add(f->count, offset - f->done);
    f->done = offset;
    hasher_init(&f->hasher, NULL, NULL);
    (void)lseek(f->fd, (off_t)offset, SEEK_SET);
}

enum err infile_read(void *arg, void *out, size_t cap, size_t *len_out)
{
    struct infile *f = arg;
    enum err e;
    ssize_t n;

    if (f->size != HTTP_SIZE_UNKNOWN && cap > f->size - f->done)
        cap = (size_t)(f->size - f->done);
    do {
        n = cap > 0 ? read(f->fd, out, cap) : 0;
    } while (n < 0 && errno == EINTR && !interrupt_seen());
    if (n < 0 && errno == EINTR)
        return ERR_CANCELLED;
    f->is_unreadable =
        n < 0 || (n == 0 && f->size != HTTP_SIZE_UNKNOWN && f->done < f->size);
    if (n < 0)
        return fail_input(f->em);
    if (f->is_unreadable) {
        err_set(f->em, "the file became shorter while it was read");
        return ERR_TRUNCATED;
    }
    e = guard_piece(f, (struct slice){out, (size_t)n});
    if (e != ERR_OK)
        return e;
    *len_out = (size_t)n;
    count_bytes(f, (uint64_t)n);
    return ERR_OK;
}

static enum err read_at_least(struct infile *f, size_t min, struct buf *out,
                              bool *is_complete)
{
    uint8_t piece[16 * 1024];
    enum err e = ERR_OK;

    while (e == ERR_OK && !*is_complete && out->len < min) {
        size_t len = 0;

        e = infile_read(f, piece, sizeof piece, &len);
        *is_complete = len == 0;
        if (e == ERR_OK)
            e = buf_add(out, piece, len);
    }
    return e;
}

/* `text` begins with a byte order mark, which iconv() interprets and removes. */
static enum err convert_utf16(struct buf *text)
{
    iconv_t conv = iconv_open("UTF-8", "UTF-16");
    size_t left = text->len, space = text->len / 2 * 3;
    char *from = (char *)text->ptr, *to;
    struct buf utf8;
    enum err e;

    if (conv == (iconv_t)-1)
        return ERR_PARSE;
    buf_init(&utf8, space);
    e = buf_reserve(&utf8, space);
    to = (char *)utf8.ptr;
    if (e == ERR_OK && iconv(conv, &from, &left, &to, &space) == (size_t)-1)
        e = ERR_PARSE;
    iconv_close(conv);
    utf8.len = utf8.max - space;
    buf_clear(text);
    *text = utf8;
    return e;
}

static bool begins_with(const struct buf *text, const char *mark)
{
    return slice_has_prefix((struct slice){text->ptr, text->len},
                            slice_of_string(mark));
}

enum err infile_read_text(struct infile *f, size_t min, struct buf *out,
                          bool *is_complete)
{
    static const char utf8_mark[] = "\xef\xbb\xbf";
    /* A wide encoding of ASCII has a NUL within so many bytes. */
    enum { HEAD = 4 };
    enum err e;

    *is_complete = false;
    e = read_at_least(f, max_u64(min, HEAD), out, is_complete);
    if (e == ERR_OK && begins_with(out, utf8_mark)) {
        buf_drop_front(out, strlen(utf8_mark));
        return read_at_least(f, min, out, is_complete);
    }
    if (e == ERR_OK &&
        (begins_with(out, "\xff\xfe") || begins_with(out, "\xfe\xff"))) {
        e = read_at_least(f, SIZE_MAX, out, is_complete);
        if (e == ERR_OK)
            e = convert_utf16(out);
    }
    if (e == ERR_OK && out->len > 0 &&
        memchr(out->ptr, '\0', min_u64(out->len, HEAD)) != NULL)
        e = ERR_PARSE;
    if (e == ERR_PARSE)
        err_set(f->em, "The input is not UTF-8 text, and cannot be converted. "
                       "Save it as UTF-8.");
    return e;
}

enum err infile_read_at(void *arg, uint64_t at, void *out, size_t len)
{
    const struct infile *f = arg;

    return pread(f->fd, out, len, (off_t)at) == (ssize_t)len ? ERR_OK : ERR_IO;
}

enum err infile_hash(const struct cli *c, struct infile *f, const char *label,
                     struct errmsg *em)
{
    struct hash hash;
    enum err e;

    progress_start(&f->bar, f->count == NULL && cli_shows_progress(c), label, 0,
                   f->size, clock_mono_ms());
    e = file_hash_prefix(f->fd, f->size, &f->bar, &hash);
    progress_end(&f->bar);
    infile_seek(f, 0);
    f->is_unreadable = e == ERR_IO;
    if (f->is_unreadable)
        err_set(em,
                "the file is unreadable, or became shorter while it was read");
    if (e == ERR_OK)
        hash_format(&hash, f->hash);
    return e;
}

enum err infile_guard_device(const struct cli *c, struct infile *f,
                             struct errmsg *em)
{
    enum err e;

    /* A file system writes past the cache of its device. */
    (void)!posix_fadvise(f->fd, 0, 0, POSIX_FADV_DONTNEED);
    e = infile_hash(c, f, "Checking", em);
    (void)!posix_fadvise(f->fd, 0, 0, POSIX_FADV_DONTNEED);
    f->guard = INFILE_MATCH;
    return e;
}

enum err infile_settle(const struct cli *c, struct infile *f, struct errmsg *em)
{
    char first[HASH_TEXT_SIZE];
    enum err e;

    if (file_watch(f->fd, &f->opened) != 0)
        return fail_input(em);
    f->has_changed = f->is_unreadable = false;
    f->hash[0] = '\0';
    infile_seek(f, 0);
    if (f->opened.st_size == 0) {
        f->size = HTTP_SIZE_UNKNOWN;
        f->guard = INFILE_COMPARE;
        return ERR_OK;
    }
    f->size = (uint64_t)f->opened.st_size;
    f->guard = INFILE_SETTLED;
    e = infile_hash(c, f, "Checking", em);
    if (e != ERR_OK || !infile_has_changed(f))
        return e;
    memcpy(first, f->hash, sizeof first);
    e = infile_hash(c, f, "Checking", em);
    return e == ERR_OK && strcmp(first, f->hash) != 0
               ? infile_fail_changed(f, em)
               : e;
}

enum err infile_send(struct cli *c, struct infile *f, struct http_request *rq,
                     struct http_reply *out, struct errmsg *em)
{
    enum err e;

    if (rq->method == NULL)
        rq->method = "PUT";
    rq->stop = f->stop;
    f->em = em;
    progress_start(&f->bar, f->count == NULL && cli_shows_progress(c), f->name,
                   f->done, f->size, clock_mono_ms());
    e = http_send(c->http, rq, out, em);
    progress_end(&f->bar);
    return e;
}

static void rewind_file(void *arg)
{
    infile_seek(arg, 0);
}

enum err infile_put(struct cli *c, struct infile *f, const char *path,
                    struct http_reply *out, struct errmsg *em)
{
    struct http_request rq = {.path = path,
                              .read = infile_read,
                              .size = f->size,
                              .arg = f,
                              .stall_s = INFILE_STALL_S};

    if (f->size != HTTP_SIZE_UNKNOWN && lseek(f->fd, 0, SEEK_CUR) == 0)
        rq.rewind = rewind_file;
    return infile_send(c, f, &rq, out, em);
}
