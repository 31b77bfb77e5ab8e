#include "cli/client/infile_unpack.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/holes.h"
#include "cli/util/opts.h"
#include "unpack/convert.h"
#include "unpack/extract.h"
#include "unpack/unpack.h"

#define RESULT_MAX                                                             \
    (UINT64_C(16) << 40) /* no node stores a larger sparse file */

static const char *const packed_endings[] = {
    ".gz", ".xz", ".zst", ".bz2", ".lz4", ".lz", ".lzma", ".lzo", ".Z", NULL};

struct local_unpack {
    struct infile *file;
    int out;
    struct errmsg *em;
};

bool infile_unpack_is_wanted(const struct opts *o)
{
    return opts_has(o, "unpack") || opts_has(o, "convert") ||
           opts_has(o, "member");
}

static const char *find_temp_dir(void)
{
    const char *dir = getenv("TMPDIR");

    /* /tmp is often in memory. */
    return dir != NULL && *dir != '\0' ? dir : "/var/tmp";
}

static enum err fail_temp(enum err e, struct errmsg *em)
{
    err_set(em,
            "cannot write a temporary file in %s: %s; set TMPDIR to another "
            "folder",
            find_temp_dir(), err_text(e));
    return e == ERR_NO_SPACE ? e : ERR_IO;
}

enum err infile_open_scratch(int *fd, struct errmsg *em)
{
    enum err e = unpack_open_temp(find_temp_dir(), fd);

    return e == ERR_OK ? e : fail_temp(e, em);
}

static enum err open_temp(struct local_unpack *u)
{
    return infile_open_scratch(&u->out, u->em);
}

static enum err read_input(void *arg, void *out, size_t max, size_t *got)
{
    const struct local_unpack *u = arg;

    return infile_read(u->file, out, max, got);
}

static enum err write_temp(void *arg, const void *bytes, size_t len,
                           uint64_t offset)
{
    const struct local_unpack *u = arg;
    enum err e = holes_write_at(u->out, bytes, len, offset);

    return e == ERR_OK ? interrupt_poll(NULL) : fail_temp(e, u->em);
}

/* Let the file read the temporary file from now on. */
static void take_temp(struct local_unpack *u)
{
    struct infile *f = u->file;
    struct stat st = {0};

    f->has_changed = infile_has_changed(f);
    f->opened = (struct stat){0};
    f->guard = INFILE_REFUSE;
    f->hash[0] = '\0';
    infile_close(f);
    f->fd = u->out;
    u->out = -1;
    (void)fstat(f->fd, &st);
    f->size = (uint64_t)st.st_size;
    f->done = 0;
}

/* Replace one of `endings` in the file's name with `ending`. */
static void rename_result(struct infile *f, char name[static PATH_MAX],
                          const char *const endings[], const char *ending)
{
    char *dot;

    if (f->name != name)
        snprintf(name, PATH_MAX - 8, "%s", f->name);
    f->name = name;
    dot = strrchr(name, '.');
    if (dot == NULL || dot == name || dot[-1] == '/')
        return;
    for (; *endings != NULL; endings++) {
        if (strcasecmp(dot, *endings) == 0) {
            memcpy(dot, ending, strlen(ending) + 1);
            return;
        }
    }
}

/* A regular file that is not compressed can be used as it is. */
static bool is_plain_file(const struct infile *f)
{
    uint8_t head[UNPACK_MAGIC_BYTES];
    ssize_t len = pread(f->fd, head, sizeof head, 0);

    return f->size != HTTP_SIZE_UNKNOWN && lseek(f->fd, 0, SEEK_CUR) == 0 &&
           len >= 0 && unpack_detect(head, (size_t)len) == NULL;
}

static enum err unpack_file(const struct cli *c, struct local_unpack *u,
                            char name[static PATH_MAX])
{
    struct unpack_config cfg = {read_input, write_temp, u, false, RESULT_MAX};
    struct infile *f = u->file;
    struct unpack_result result;
    enum err e = open_temp(u);

    if (e != ERR_OK)
        return e;
    progress_start(&f->bar, cli_shows_progress(c), f->name, 0, f->size,
                   clock_mono_ms());
    e = unpack_run(&cfg, &result, u->em);
    progress_end(&f->bar);
    if (e != ERR_OK)
        return e;
    if (ftruncate(u->out, (off_t)result.size) != 0)
        return fail_temp(err_from_errno(errno), u->em);
    take_temp(u);
    if (result.compression != NULL)
        rename_result(f, name, packed_endings, "");
    return ERR_OK;
}

enum err infile_make_regular(const struct cli *c, struct infile *f,
                             struct errmsg *em)
{
    struct local_unpack u = {f, -1, em};
    uint8_t piece[65536];
    size_t len;
    enum err e;

    if (f->size != HTTP_SIZE_UNKNOWN && lseek(f->fd, 0, SEEK_CUR) == 0)
        return ERR_OK;
    e = open_temp(&u);
    if (e != ERR_OK)
        return e;
    f->em = em;
    progress_start(&f->bar, cli_shows_progress(c), f->name, 0, f->size,
                   clock_mono_ms());
    while (e == ERR_OK &&
           (e = infile_read(f, piece, sizeof piece, &len)) == ERR_OK && len > 0)
        e = write_temp(&u, piece, len, f->done - len);
    progress_end(&f->bar);
    if (e == ERR_OK && ftruncate(u.out, (off_t)f->done) != 0)
        e = fail_temp(err_from_errno(errno), em);
    take_temp(&u);
    return e;
}

static enum err extract_file(const struct cli *c, struct local_unpack *u,
                             const struct opts *o, bool is_image,
                             char name[static PATH_MAX])
{
    const struct extract_config cfg = {.opens_archives =
                                           is_image || opts_has(o, "convert") ||
                                           opts_has(o, "member"),
                                       .member = opts_value(o, "member"),
                                       .needs_disk = opts_has(o, "convert"),
                                       .temp_dir = find_temp_dir(),
                                       .max_bytes = RESULT_MAX,
                                       .poll = interrupt_poll};
    struct infile *f = u->file;
    struct extract_result result;
    enum err e = extract_run(&cfg, f->fd, &result, u->em);

    if (e != ERR_OK && e != ERR_CANCELLED && *u->em->text == '\0')
        return fail_temp(e, u->em);
    if (e != ERR_OK)
        return e == ERR_INVALID ? ERR_PARSE : e; /* the command line is valid */
    if (*result.note != '\0')
        cli_note(c, "%s", result.note);
    if (result.fd >= 0) {
        u->out = result.fd;
        take_temp(u);
        if (*result.name != '\0')
            f->name = result.name;
        rename_result(f, name, packed_endings, "");
    }
    return lseek(f->fd, 0, SEEK_SET) == 0 ? ERR_OK : err_from_errno(errno);
}

static enum err convert_file(struct local_unpack *u, char name[static PATH_MAX])
{
    static const char *const endings[] = {".qcow2", ".vmdk", ".vhdx", ".vhd",
                                          NULL};
    const char *from = NULL;
    enum err e = open_temp(u);

    if (e != ERR_OK)
        return e;
    e = convert_to_raw(&(struct convert_config){u->file->fd, u->out, RESULT_MAX,
                                                interrupt_poll},
                       &from, u->em);
    if (e == ERR_OK && from != NULL) {
        take_temp(u);
        rename_result(u->file, name, endings, ".raw");
    }
    if (e == ERR_NO_SPACE)
        return fail_temp(e, u->em);
    return e == ERR_INVALID ? ERR_PARSE : e; /* the command line is valid */
}

enum err infile_open_temp(struct infile *f, struct errmsg *em)
{
    struct local_unpack u = {f, -1, em};
    enum err e = open_temp(&u);

    *f = (struct infile){.name = "", .fd = u.out, .em = em};
    return e;
}

enum err infile_convert(struct infile *f, struct errmsg *em)
{
    struct local_unpack u = {f, -1, em};
    const char *name = f->name;
    char new_name[PATH_MAX];
    enum err e = convert_file(&u, new_name);

    f->name = name;
    if (u.out >= 0)
        close(u.out);
    return e;
}

enum err infile_unpack(const struct cli *c, const struct opts *o, bool is_image,
                       struct infile *f, char name[static PATH_MAX],
                       struct errmsg *em)
{
    const char *format = opts_value(o, "convert");
    struct local_unpack u = {f, -1, em};
    enum err e = ERR_OK;

    if (!infile_unpack_is_wanted(o))
        return ERR_OK;
    if (format != NULL && strcmp(format, "raw") != 0) {
        err_set(em, "--convert must be raw");
        return ERR_INVALID;
    }
    if (format != NULL)
        e = convert_check_installed(em);
    if (e == ERR_OK && !is_plain_file(f))
        e = unpack_file(c, &u, name);
    if (e == ERR_OK)
        e = extract_file(c, &u, o, is_image, name);
    if (e == ERR_OK && format != NULL)
        e = convert_file(&u, name);
    if (u.out >= 0)
        close(u.out);
    return e;
}
