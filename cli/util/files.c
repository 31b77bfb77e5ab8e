/* Files that are sent to the node, files that are written, text in other
 * encodings, and standard output. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/clock.h"
#include "cli/util/cli.h"
#include "cli/util/files.h"

/* ---- input ---- */

enum { STALL_S = 300 }; /* a node may be slow to flush gigabytes */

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
    if (strcmp(name, "-") != 0)
        f->fd = open(name, O_RDONLY | O_CLOEXEC);
    if (f->fd < 0 || fstat(f->fd, &st) != 0)
        return fail_input(em);
    if (S_ISDIR(st.st_mode)) {
        err_set(em, "is a directory; name the files in it");
        return ERR_IO;
    }
    if (S_ISREG(st.st_mode)) {
        off_t at = lseek(f->fd, 0, SEEK_CUR);

        /* Standard input may be a file that was read in part. Of a file
         * that says it is empty only reading tells: /proc is full of them. */
        if (st.st_size > at)
            f->size = (uint64_t)(st.st_size - at);
        (void)!posix_fadvise(f->fd, 0, 0, POSIX_FADV_SEQUENTIAL);
    }
    return ERR_OK;
}

void infile_close(struct infile *f)
{
    if (f->fd > STDIN_FILENO)
        close(f->fd);
}

enum err infile_read(void *arg, void *out, size_t cap, size_t *len_out)
{
    struct infile *f = arg;
    ssize_t n;

    if (f->size != HTTP_SIZE_UNKNOWN && cap > f->size - f->done)
        cap = (size_t)(f->size - f->done);
    do {
        n = cap > 0 ? read(f->fd, out, cap) : 0;
    } while (n < 0 && errno == EINTR && !interrupt_seen());
    if (n < 0 && errno == EINTR)
        return ERR_CANCELLED;
    if (n < 0)
        return fail_input(f->em);
    if (n == 0 && f->size != HTTP_SIZE_UNKNOWN && f->done < f->size) {
        err_set(f->em, "became shorter while it was read");
        return ERR_TRUNCATED;
    }
    f->done += (uint64_t)n;
    *len_out = (size_t)n;
    if (f->count != NULL)
        atomic_fetch_add(f->count, (uint64_t)n);
    progress_update(&f->bar, f->done, f->size, clock_mono_ms());
    return ERR_OK;
}

enum err infile_put(struct cli *c, struct infile *f, const char *path,
                    struct http_reply *out, struct errmsg *em)
{
    struct http_request rq = {.method = "PUT",
                              .path = path,
                              .read = infile_read,
                              .size = f->size,
                              .arg = f,
                              .stall_s = STALL_S};
    enum err e;

    f->em = em;
    progress_start(&f->bar, f->count == NULL && cli_shows_progress(c), f->name,
                   0, f->size, clock_mono_ms());
    e = http_send(c->http, &rq, out, em);
    progress_end(&f->bar);
    return e;
}

/* ---- output: the target ---- */

/*   1. find_target: what the path leads to, links followed
 *   2. open_temp: a file beside it, with mode and owner of the old one; or,
 *      when the old file has to stay, one without a name
 *   3. outfile_commit: rename, or copy into the old file */
#define MAX_LINKS 40 /* as the kernel has it */
#define PIECE_SIZE ((size_t)256 * 1024)
#define ACCESS_LIST "system.posix_acl_access"
#define ACCESS_LIST_MAX 4096

static enum err fail_output(struct errmsg *em, const char *doing,
                            const char *name)
{
    int errnum = errno;

    if (errnum == EINTR) {
        err_set(em, "interrupted");
        return ERR_CANCELLED;
    }
    err_set(em, "%s %s: %s", doing, name, strerror(errnum));
    return errnum == EPIPE ? ERR_CLOSED : err_from_errno(errnum);
}

static void clear_outfile(struct outfile *f)
{
    free(f->name);
    free(f->temp);
    *f = (struct outfile){.fd = -1, .old_fd = -1};
}

/* "dir/name" for a link "dir/link" that says "name". Takes `link`. */
static char *follow_link(char *link, const char *to)
{
    const char *slash = strrchr(link, '/');
    int dir_len = *to == '/' || slash == NULL ? 0 : (int)(slash - link) + 1;
    char *out = NULL;

    if (asprintf(&out, "%.*s%s", dir_len, link, to) < 0)
        out = NULL;
    free(link);
    return out;
}

/* The file behind all links; the last one may lead to a file that is not there
 * yet. NULL: no memory. */
static char *find_target(const char *path)
{
    char to[PATH_MAX], *name = strdup(path);

    for (int i = 0; i < MAX_LINKS && name != NULL; i++) {
        ssize_t len = readlink(name, to, sizeof to - 1);

        if (len < 0)
            break;
        to[len] = '\0';
        name = follow_link(name, to);
    }
    return name;
}

/* Is it the file that standard output leads to? To put another in its place
 * would lose what others write there. */
static bool is_stdout(const struct stat *st)
{
    struct stat out;

    return fstat(STDOUT_FILENO, &out) == 0 && out.st_dev == st->st_dev &&
           out.st_ino == st->st_ino;
}

/* ---- output: the temporary file ---- */

/* "dir/.name.XXXXXX.part" for "dir/name". */
static char *temp_name(const char *name)
{
    const char *slash = strrchr(name, '/');
    const char *base = slash != NULL ? slash + 1 : name;
    char *out;

    /* A name near the limit leaves no room for what is put around it. */
    if (asprintf(&out, "%.*s.%.200s.XXXXXX.part", (int)(base - name), name,
                 base) < 0)
        return NULL;
    return out;
}

static enum err open_temp(struct outfile *f, struct errmsg *em)
{
    f->temp = temp_name(f->name);
    if (f->temp == NULL)
        return ERR_NOMEM;
    f->fd = mkostemps(f->temp, (int)strlen(".part"), O_CLOEXEC);
    if (f->fd < 0) {
        enum err e = fail_output(em, "write", f->name);

        free(f->temp);
        f->temp = NULL;
        return e;
    }
    return ERR_OK;
}

/* The mode by the umask; mkostemps makes files 0600. */
static mode_t new_mode(void)
{
    mode_t mask = umask(0);

    umask(mask);
    return 0666 & ~mask;
}

/* Without its access list a file would be open to its whole group: the mode
 * then shows the list's mask. */
static bool copy_access_list(const char *from, int to)
{
    char list[ACCESS_LIST_MAX];
    ssize_t len = getxattr(from, ACCESS_LIST, list, sizeof list);

    if (len < 0)
        return errno == ENODATA || errno == ENOTSUP;
    return fsetxattr(to, ACCESS_LIST, list, (size_t)len, 0) == 0;
}

/* Mode, owner and access list of the old file. False: they cannot be had. */
static bool copy_rights(const char *from, const struct stat *old, int to)
{
    struct stat st;

    if (fstat(to, &st) != 0)
        return false;
    if ((st.st_uid != old->st_uid || st.st_gid != old->st_gid) &&
        fchown(to, old->st_uid, old->st_gid) != 0)
        return false;
    return fchmod(to, old->st_mode & 0777) == 0 && copy_access_list(from, to);
}

/* The old file stays. What comes is kept in a file without a name, beside it
 * if that is possible. */
static enum err keep_old(struct outfile *f, struct errmsg *em)
{
    const char *dir = getenv("TMPDIR");

    f->old_fd = open(f->name, O_WRONLY | O_CLOEXEC);
    if (f->old_fd < 0)
        return fail_output(em, "write", f->name);
    if (f->temp != NULL) {
        unlink(f->temp);
        free(f->temp);
        f->temp = NULL;
        return ERR_OK;
    }
    dir = dir != NULL && *dir != '\0' ? dir : "/tmp";
    f->fd = open(dir, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    return f->fd < 0 ? fail_output(em, "write in", dir) : ERR_OK;
}

static enum err open_over(struct outfile *f, const struct stat *old,
                          struct errmsg *em)
{
    enum err e = open_temp(f, em);

    if (e != ERR_OK && e != ERR_ACCESS)
        return e;
    err_set(em, "%s", "");
    if (e == ERR_OK && old->st_nlink == 1 && copy_rights(f->name, old, f->fd))
        return ERR_OK;
    return keep_old(f, em);
}

static enum err open_new(struct outfile *f, struct errmsg *em)
{
    enum err e = open_temp(f, em);

    /* Only the mode is at stake, and 0600 is the careful answer. */
    if (e == ERR_OK)
        (void)!fchmod(f->fd, new_mode());
    return e;
}

static enum err open_direct(struct outfile *f, const char *path,
                            struct errmsg *em)
{
    f->fd = open(path, O_WRONLY | O_CLOEXEC);
    return f->fd < 0 ? fail_output(em, "write", path) : ERR_OK;
}

enum err outfile_open(struct outfile *f, const char *path, struct errmsg *em)
{
    struct stat st;
    bool is_there = strcmp(path, "-") != 0 && stat(path, &st) == 0;
    enum err e;

    *f = (struct outfile){.fd = -1, .old_fd = -1};
    if (strcmp(path, "-") == 0 || (is_there && is_stdout(&st))) {
        f->fd = STDOUT_FILENO;
        return ERR_OK;
    }
    if (!is_there && errno != ENOENT)
        return fail_output(em, "write", path);
    if (is_there && S_ISDIR(st.st_mode)) {
        err_set(em, "write %s: is a directory; name a file in it", path);
        return ERR_IO;
    }
    if (is_there && !S_ISREG(st.st_mode))
        return open_direct(f, path, em);
    f->name = find_target(path);
    if (f->name == NULL)
        e = ERR_NOMEM;
    else
        e = is_there ? open_over(f, &st, em) : open_new(f, em);
    if (e != ERR_OK)
        outfile_abort(f);
    return e;
}

bool outfile_is_stdout(const struct outfile *f)
{
    return f->fd == STDOUT_FILENO;
}

/* ---- output: writing ---- */

static enum err write_all(int fd, const void *bytes, size_t len,
                          const char *name, struct errmsg *em)
{
    const char *p = bytes;

    while (len > 0) {
        ssize_t n = write(fd, p, len);

        if (n < 0 && errno == EINTR && !interrupt_seen())
            continue;
        if (n < 0)
            return fail_output(em, "write", name);
        p += n;
        len -= (size_t)n;
    }
    return ERR_OK;
}

enum err outfile_write(struct outfile *f, const void *bytes, size_t len,
                       struct errmsg *em)
{
    return write_all(f->fd, bytes, len,
                     f->name != NULL ? f->name : "the output", em);
}

/* ---- output: the end ---- */

/* Take the room for `size` bytes; a file that cannot have it is as before. */
static enum err reserve_room(const struct outfile *f, off_t size,
                             struct errmsg *em)
{
    struct stat old;
    int errnum;

    if (fstat(f->old_fd, &old) != 0)
        return fail_output(em, "write", f->name);
    errnum = size > 0 ? posix_fallocate(f->old_fd, 0, size) : 0;
    /* Not every file system can tell before it writes. */
    if (errnum == 0 || errnum == EINVAL || errnum == EOPNOTSUPP)
        return ERR_OK;
    (void)!ftruncate(f->old_fd, old.st_size);
    errno = errnum;
    return fail_output(em, "write", f->name);
}

static enum err copy_bytes(const struct outfile *f, off_t size,
                           struct errmsg *em)
{
    char *piece = malloc(PIECE_SIZE);
    enum err e = piece == NULL ? ERR_NOMEM : ERR_OK;

    for (off_t at = 0; at < size && e == ERR_OK;) {
        ssize_t n = pread(f->fd, piece, PIECE_SIZE, at);

        if (n <= 0)
            e = fail_output(em, "read what was written for", f->name);
        else
            e = write_all(f->old_fd, piece, (size_t)n, f->name, em);
        at += n;
    }
    free(piece);
    return e;
}

static enum err copy_into_old(const struct outfile *f, struct errmsg *em)
{
    off_t size = lseek(f->fd, 0, SEEK_END);
    enum err e = reserve_room(f, size, em);

    if (e == ERR_OK)
        e = copy_bytes(f, size, em);
    if (e == ERR_OK &&
        (ftruncate(f->old_fd, size) != 0 || fsync(f->old_fd) != 0))
        e = fail_output(em, "write", f->name);
    return e;
}

/* Without the flush a power cut could leave the name on an empty file. */
static enum err put_in_place(struct outfile *f, struct errmsg *em)
{
    if (fsync(f->fd) != 0)
        return fail_output(em, "write", f->name);
    if (f->old_fd < 0) {
        if (rename(f->temp, f->name) == 0) {
            free(f->temp);
            f->temp = NULL;
            return ERR_OK;
        }
        /* A mount point cannot be replaced. */
        if (errno != EBUSY && errno != EXDEV)
            return fail_output(em, "write", f->name);
        f->old_fd = open(f->name, O_WRONLY | O_CLOEXEC);
        if (f->old_fd < 0)
            return fail_output(em, "write", f->name);
    }
    return copy_into_old(f, em);
}

enum err outfile_commit(struct outfile *f, struct errmsg *em)
{
    enum err e = ERR_OK;

    if (f->name != NULL)
        e = put_in_place(f, em);
    else if (f->fd != STDOUT_FILENO && close(f->fd) != 0)
        e = fail_output(em, "write", "the output");
    if (f->name == NULL)
        f->fd = -1;
    outfile_abort(f);
    return e;
}

void outfile_abort(struct outfile *f)
{
    if (f->temp != NULL)
        unlink(f->temp);
    if (f->fd > STDERR_FILENO)
        close(f->fd);
    if (f->old_fd >= 0)
        close(f->old_fd);
    clear_outfile(f);
}

/* ---- output: filled by a request ---- */

enum err sink_open(struct sink *s, struct cli *c, const char *path,
                   struct errmsg *em)
{
    enum err e = outfile_open(&s->out, path, em);

    if (e == ERR_OK)
        http_serve_output(c->http, outfile_is_stdout(&s->out));
    return e;
}

void sink_start(struct sink *s, bool has_bar, const char *label,
                struct errmsg *em)
{
    s->done = 0;
    s->size = HTTP_SIZE_UNKNOWN;
    s->em = em;
    progress_start(&s->bar, has_bar, label, 0, s->size, clock_mono_ms());
}

void sink_size(void *arg, uint64_t size)
{
    struct sink *s = arg;

    s->size = size;
}

enum err sink_write(void *arg, const void *bytes, size_t len)
{
    struct sink *s = arg;

    s->done += len;
    progress_update(&s->bar, s->done, s->size, clock_mono_ms());
    return outfile_write(&s->out, bytes, len, s->em);
}

enum err sink_end(struct sink *s, enum err e, struct errmsg *em)
{
    progress_end(&s->bar);
    if (e == ERR_OK)
        return outfile_commit(&s->out, em);
    outfile_abort(&s->out);
    return e;
}

/* ---- text in other encodings ---- */

#define NO_CHARACTER 0xff

/* The ways a text may begin. A longer mark stands before its own beginning. */
struct beginning {
    const char *encoding;
    size_t unit;     /* bytes of the smallest character */
    size_t len;      /* bytes to look at */
    uint8_t b[4];    /* with ANY_ASCII in place of a character */
    size_t mark_len; /* bytes of the mark, to pass over */
};

#define ANY_ASCII 1

static const struct beginning beginnings[] = {
    {"UTF-8", 1, 3, {0xef, 0xbb, 0xbf}, 3},
    {"UTF-32LE", 4, 4, {0xff, 0xfe, 0, 0}, 4},
    {"UTF-32BE", 4, 4, {0, 0, 0xfe, 0xff}, 4},
    {"UTF-16LE", 2, 2, {0xff, 0xfe}, 2},
    {"UTF-16BE", 2, 2, {0xfe, 0xff}, 2},
    {"UTF-32LE", 4, 4, {ANY_ASCII, 0, 0, 0}, 0},
    {"UTF-32BE", 4, 4, {0, 0, 0, ANY_ASCII}, 0},
    {"UTF-16LE", 2, 2, {ANY_ASCII, 0}, 0},
    {"UTF-16BE", 2, 2, {0, ANY_ASCII}, 0},
    {"UTF-8", 1, 0, {0}, 0},
};

void text_in_init(struct text_in *t, http_read_fn *read, void *arg)
{
    t->read = read;
    t->arg = arg;
    t->len = t->unit = 0;
    t->is_over = false;
}

void text_in_clear(struct text_in *t)
{
    if (t->unit > 1)
        iconv_close(t->conv);
    t->unit = 0;
}

static enum err read_more(struct text_in *t)
{
    size_t len = 0;
    enum err e = t->read(t->arg, t->raw + t->len, sizeof t->raw - t->len, &len);

    if (e == ERR_OK) {
        t->is_over = len == 0;
        t->len += len;
    }
    return e;
}

static void drop_front(struct text_in *t, size_t len)
{
    t->len -= len;
    memmove(t->raw, t->raw + len, t->len);
}

static bool begins_with(const struct text_in *t, const struct beginning *b)
{
    if (t->len < b->len)
        return false;
    for (size_t i = 0; i < b->len; i++) {
        uint8_t c = t->raw[i];

        if (b->b[i] == ANY_ASCII ? c == 0 || c >= 0x80 : c != b->b[i])
            return false;
    }
    return true;
}

static enum err find_encoding(struct text_in *t)
{
    const struct beginning *b = beginnings;
    enum err e = ERR_OK;

    while (e == ERR_OK && t->len < sizeof b->b && !t->is_over)
        e = read_more(t);
    if (e != ERR_OK)
        return e;
    while (!begins_with(t, b))
        b++;
    if (b->unit > 1) {
        t->conv = iconv_open("UTF-8", b->encoding);
        if (t->conv == (iconv_t)-1)
            return ERR_UNSUPPORTED;
    }
    t->unit = b->unit;
    drop_front(t, b->mark_len);
    return ERR_OK;
}

/* Of what was read into `out`, as much as it takes; returns the bytes made. */
static size_t decode(struct text_in *t, uint8_t *out, size_t cap)
{
    char *from = (char *)t->raw, *to = (char *)out;
    size_t left = t->len, room = cap;
    bool is_bad = iconv(t->conv, &from, &left, &to, &room) == (size_t)-1 &&
                  (errno == EILSEQ || (errno == EINVAL && t->is_over)) &&
                  room > 0;

    if (is_bad) {
        *to++ = (char)NO_CHARACTER;
        left -= left < t->unit ? left : t->unit;
    }
    drop_front(t, t->len - left);
    return (size_t)(to - (char *)out);
}

enum err text_in_read(void *arg, void *out, size_t cap, size_t *len_out)
{
    struct text_in *t = arg;
    enum err e = t->unit == 0 ? find_encoding(t) : ERR_OK;

    *len_out = 0;
    if (e == ERR_OK && t->unit == 1 && t->len == 0)
        return t->read(t->arg, out, cap, len_out);
    if (e == ERR_OK && t->unit == 1) {
        *len_out = t->len < cap ? t->len : cap;
        memcpy(out, t->raw, *len_out);
        drop_front(t, *len_out);
        return ERR_OK;
    }
    while (e == ERR_OK && *len_out == 0 && (t->len > 0 || !t->is_over)) {
        if (t->len < sizeof t->raw && !t->is_over)
            e = read_more(t);
        if (e == ERR_OK)
            *len_out = decode(t, out, cap);
    }
    return e;
}

/* ---- standard output ---- */

bool output_is_closed(void)
{
    struct pollfd p = {.fd = STDOUT_FILENO};

    return poll(&p, 1, 0) == 1 && (p.revents & (POLLERR | POLLHUP)) != 0;
}

enum err output_error(void)
{
    enum err e = err_from_errno(errno);

    return e == ERR_OK ? ERR_IO : e;
}

enum err output_flush(void)
{
    return fflush(stdout) == 0 ? ERR_OK : output_error();
}

void output_end(void)
{
    raise(SIGPIPE);
}
