#include "cli/cmd/images/overlay_reader.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/array.h"
#include "base/subprocess.h"
#include "cli/client/infile_unpack.h"
#include "cli/util/cli.h"
#include "unpack/convert.h"

/* qemu locks one byte of an image for each permission that it holds, and another byte for each
 * permission that it denies to others. All these locks are shared. */
#define LOCK_HOLDS_WRITE 101
#define LOCK_DENIES_WRITE 201
#define LOCK_DENIES_RESIZE 203

#define QCOW2_CORRUPT 2U
#define QCOW2_DATA_FILE 4U

#define OUTPUT_MAX (UINT64_C(1) << 30) /* bytes; about eight million extents */
#define NO_OFFSET UINT64_MAX

static const char without_backing[] =
    "json:{\"driver\":\"qcow2\",\"backing\":null,"
    "\"file\":{\"filename\":\"/proc/self/fd/0\"}}";

static enum err fail_errno(const char *action, struct errmsg *em)
{
    int failure = errno;

    err_set(em, "Cannot %s the overlay: %s.", action, strerror(failure));
    return failure == EINVAL ? ERR_IO : err_from_errno(failure);
}

/* ---- qemu-img ---- */

/* `p` has the arguments and the descriptors; `program` is its argv[0]. */
static enum err run_qemu_img(struct subprocess *p,
                             char program[static PATH_MAX], struct errmsg *em)
{
    enum err e;

    if (!subprocess_find("qemu-img", program))
        return convert_check_installed(em) == ERR_OK ? ERR_IO : ERR_UNSUPPORTED;
    p->fds_len = 3;
    p->poll = interrupt_poll;
    e = subprocess_run(p);
    if (e == ERR_OK && p->status != 0)
        e = interrupt_poll(NULL); /* Ctrl-C also ends the child */
    if (e != ERR_OK || p->status == 0)
        return e;
    err_set(em, "`qemu-img %s` failed on the overlay.\n%.*s", p->argv[1],
            (int)strcspn(p->errors, "\n"), p->errors);
    return ERR_PARSE;
}

/* Run `qemu-img info` or `map`. The caller closes `*out`, which has the JSON output. */
static enum err query(const struct overlay_reader *r, const char *command,
                      FILE **out, struct errmsg *em)
{
    char program[PATH_MAX];
    const char *const argv[] = {program, command, "--output=json",
                                without_backing, NULL};
    int fd = memfd_create(command, MFD_CLOEXEC);
    struct subprocess p = {
        .argv = argv, .fds = {r->fd, fd}, .max_file_bytes = OUTPUT_MAX};
    enum err e = fd >= 0 ? run_qemu_img(&p, program, em) : ERR_LIMIT;

    if (e == ERR_OK &&
        (lseek(fd, 0, SEEK_SET) != 0 || (*out = fdopen(fd, "r")) == NULL))
        e = ERR_NOMEM;
    if (e != ERR_OK && fd >= 0)
        close(fd);
    return e;
}

static enum err refuse_output(struct errmsg *em)
{
    err_set(em, "The output of qemu-img is not as expected. This command needs "
                "qemu-img 6.1 or later.");
    return ERR_UNSUPPORTED;
}

/* ---- opening ---- */

static int lock_byte(int fd, off_t at)
{
    return fcntl(fd, F_OFD_SETLK,
                 &(struct flock){.l_type = F_RDLCK, .l_start = at, .l_len = 1});
}

/* As in qemu, the locks come before the test. Of two programs that start together, at least one
 * therefore sees the other. */
static enum err lock_overlay(int fd, struct errmsg *em)
{
    struct flock writer = {
        .l_type = F_WRLCK, .l_start = LOCK_HOLDS_WRITE, .l_len = 1};

    if (lock_byte(fd, LOCK_DENIES_WRITE) != 0 ||
        lock_byte(fd, LOCK_DENIES_RESIZE) != 0 ||
        fcntl(fd, F_OFD_GETLK, &writer) != 0) {
        if (errno != EAGAIN && errno != EACCES)
            return fail_errno("lock", em);
    } else if (writer.l_type == F_UNLCK) {
        return ERR_OK;
    }
    err_set(em, "The overlay is in use. Shut down its VM first.");
    return ERR_CONFLICT;
}

/* qemu-img would open a data file before it reports one. */
static enum err check_header(int fd, struct errmsg *em)
{
    struct {
        char magic[4];
        uint32_t version;
        uint8_t unused[24];
        uint32_t encryption;
        uint8_t tables[36];
        uint64_t features; /* since version 3 */
    } head;
    ssize_t len = pread(fd, &head, sizeof head, 0);
    uint64_t features;

    if (len < 0)
        return fail_errno("read", em);
    if (len != sizeof head || memcmp(head.magic, "QFI\xfb", 4) != 0) {
        err_set(em, "The file is not a qcow2 overlay. To add a complete disk, "
                    "use `firn images add`.");
        return ERR_PARSE;
    }
    features = be32toh(head.version) > 2 ? be64toh(head.features) : 0;
    if (head.encryption != 0)
        err_set(em, "The overlay is encrypted, and a version cannot be.");
    else if (features & QCOW2_DATA_FILE)
        err_set(em, "The overlay keeps its data in another file, which this "
                    "command does not open.");
    else if (features & QCOW2_CORRUPT)
        err_set(em, "The overlay is marked as corrupt. Repair it with "
                    "`qemu-img check -r all`.");
    else
        return ERR_OK;
    return ERR_PARSE;
}

static enum err read_info(struct overlay_reader *r, struct errmsg *em)
{
    FILE *output = NULL;
    json_auto_t *info = NULL;
    enum err e = query(r, "info", &output, em);

    if (e != ERR_OK)
        return e;
    info = json_loadf(output, 0, NULL);
    (void)fclose(output);
    r->disk_bytes = api_u64(info, "virtual-size", UINT64_MAX);
    snprintf(r->backing, sizeof r->backing, "%s",
             api_str(info, "backing-filename"));
    snprintf(r->backing_format, sizeof r->backing_format, "%s",
             api_str(info, "backing-filename-format"));
    return r->disk_bytes != UINT64_MAX ? ERR_OK : refuse_output(em);
}

enum err overlay_reader_open(struct overlay_reader *r, const char *file,
                             struct errmsg *em)
{
    int fd = open(file, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    enum err e = fd >= 0 ? lock_overlay(fd, em) : fail_errno("open", em);

    *r = (struct overlay_reader){.fd = fd, .data_fd = fd};
    if (e == ERR_OK && fstat(fd, &r->opened) != 0)
        e = fail_errno("read", em);
    if (e == ERR_OK)
        e = check_header(fd, em);
    return e == ERR_OK ? read_info(r, em) : e;
}

void overlay_reader_close(struct overlay_reader *r)
{
    if (r->data_fd != r->fd)
        close(r->data_fd);
    if (r->fd >= 0)
        close(r->fd);
    free(r->extents);
}

enum err overlay_reader_check_unchanged(const struct overlay_reader *r,
                                        struct errmsg *em)
{
    struct stat st;

    if (fstat(r->fd, &st) != 0)
        return fail_errno("read", em);
    /* The owner of the file can restore its modification time, but not this one. */
    if (st.st_ctim.tv_sec == r->opened.st_ctim.tv_sec &&
        st.st_ctim.tv_nsec == r->opened.st_ctim.tv_nsec)
        return ERR_OK;
    err_set(em,
            "The overlay changed while it was read. Shut down its VM first.");
    return ERR_CONFLICT;
}

/* ---- the extents ---- */

static uint64_t mapped_bytes(const struct overlay_reader *r)
{
    size_t len = r->extents_len;

    return len > 0 ? r->extents[len - 1].offset + r->extents[len - 1].len : 0;
}

/* Without a backing file, qemu also reports an unallocated cluster as zeros, but not as present. */
static enum err add_extent(struct overlay_reader *r, const json_t *item,
                           struct errmsg *em)
{
    const json_t *present = json_object_get(item, "present");
    struct disk_extent x = {.kind = EXTENT_UNCHANGED,
                            .offset = api_u64(item, "start", UINT64_MAX),
                            .len = api_u64(item, "length", UINT64_MAX),
                            .data_at = api_u64(item, "offset", NO_OFFSET)};
    enum err e;

    if (!json_is_boolean(present) || x.offset != mapped_bytes(r) ||
        x.len > r->disk_bytes - x.offset)
        return refuse_output(em);
    if (json_is_true(present))
        x.kind = api_flag(item, "zero") ? EXTENT_ZEROS : EXTENT_DATA;
    e = ARRAY_GROW(r->extents, r->extents_len, r->extents_cap);
    if (e == ERR_OK)
        r->extents[r->extents_len++] = x;
    return e;
}

/* The items are parsed one by one, because a fragmented overlay has millions. */
static enum err read_extents(struct overlay_reader *r, FILE *map,
                             struct errmsg *em)
{
    enum err e = ERR_OK;

    for (int ch; e == ERR_OK && (ch = getc(map)) != EOF;) {
        json_t *item;

        if (ch != '{' || ungetc(ch, map) == EOF)
            continue;
        item = json_loadf(map, JSON_DISABLE_EOF_CHECK, NULL);
        e = add_extent(r, item, em);
        json_decref(item);
    }
    return e == ERR_OK && mapped_bytes(r) != r->disk_bytes ? refuse_output(em)
                                                           : e;
}

/* Let qemu-img write the overlay's own clusters to a sparse raw file. */
static enum err decompress(struct overlay_reader *r, struct errmsg *em)
{
    char program[PATH_MAX];
    const char *const argv[] = {program,         "convert",         "-O", "raw",
                                without_backing, "/proc/self/fd/1", NULL};
    struct subprocess p = {.argv = argv, .fds = {r->fd}};
    enum err e = infile_open_scratch(&p.fds[1], em);

    if (e != ERR_OK)
        return e;
    r->data_fd = p.fds[1];
    for (size_t i = 0; i < r->extents_len; i++)
        r->extents[i].data_at = r->extents[i].offset;
    return run_qemu_img(&p, program, em);
}

enum err overlay_reader_map(struct overlay_reader *r, struct errmsg *em)
{
    FILE *map = NULL;
    enum err e = query(r, "map", &map, em);

    if (e != ERR_OK)
        return e;
    e = read_extents(r, map, em);
    (void)fclose(map);
    for (size_t i = 0; i < r->extents_len && e == ERR_OK; i++)
        if (r->extents[i].kind == EXTENT_DATA &&
            r->extents[i].data_at == NO_OFFSET)
            return decompress(r, em);
    return e;
}
