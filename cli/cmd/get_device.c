/* The device is claimed and checked first, and written last: after the node has fetched the image,
 * and after a conversion. Most failures therefore leave the device unchanged. */
#include "cli/cmd/get_device.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/holes.h"
#include "base/minmax.h"
#include "cli/client/device.h"
#include "cli/client/download.h"
#include "cli/client/infile_unpack.h"
#include "cli/cmd/get.h"
#include "cli/util/device_write.h"
#include "cli/util/human.h"
#include "cli/util/opts.h"
#include "cli/util/table.h"
#include "images/image_format.h"
#include "unpack/convert.h"

struct device_job {
    struct cli *c;
    const struct get_source *src;
    const struct get_file *file;
    const char *path;
    struct device_writer writer;
    bool has_transfer; /* a transfer of the image was requested */
    struct progress bar;
    uint64_t size; /* bytes of the current download or copy */
    atomic_uint_fast64_t done;
};

/* A volume can hold a qcow2 file, which wipefs does not know. */
static enum err check_no_image(const struct device_job *j, struct errmsg *em)
{
    uint8_t head[IMAGE_MAGIC_BYTES];

    if (pread(j->writer.fd, head, sizeof head, 0) != sizeof head ||
        !image_has_disk_magic(head, sizeof head))
        return ERR_OK;
    err_set(em, "%s contains a disk image", j->path);
    return ERR_EXISTS;
}

/* The format of an archive is raw, but no VM can boot from its bytes. */
static enum err check_is_disk(const struct get_source *src, struct errmsg *em)
{
    if (src->archive[0] == '\0')
        return ERR_OK;
    err_set(em,
            "the image is not a disk, but a file of type %s; add it again "
            "with --unpack",
            src->archive);
    return ERR_UNSUPPORTED;
}

static enum err check_device(const struct device_job *j, const struct opts *o,
                             struct errmsg *em)
{
    struct errmsg found = {0};
    enum err e = check_is_disk(j->src, em);

    if (e == ERR_OK)
        e = device_check_size(j->writer.fd, j->path, j->src->disk_bytes, em);
    if (e == ERR_OK && j->src->needs_conversion)
        e = convert_check_installed(em);
    if (e != ERR_OK || opts_has(o, "force"))
        return e;
    e = device_check_blank(j->writer.fd, j->path, &found);
    if (e == ERR_OK)
        e = check_no_image(j, &found);
    if (e != ERR_OK && e != ERR_CANCELLED)
        err_set(em, "%s; --force overwrites the device", found.text);
    return e;
}

static enum err fetch_image(struct device_job *j, const struct opts *o,
                            struct errmsg *em)
{
    const struct get_source *src = j->src;
    const struct fetch_params f = {.hash = j->file->hash,
                                   .peers = src->peers,
                                   .sender = &src->sender,
                                   .keep = opts_has(o, "keep") ? NULL : "cache",
                                   .base =
                                       src->base[0] != '\0' ? src->base : NULL,
                                   .label = src->name};
    json_auto_t *transfer = NULL;

    j->has_transfer = !j->file->is_held || opts_has(o, "keep");
    return j->has_transfer ? fetch_run(j->c, o, &f, &transfer, em) : ERR_OK;
}

/* ---- the download ---- */

static enum err on_begin(void *arg, uint64_t size, uint64_t allocated,
                         struct errmsg *em)
{
    struct device_job *j = arg;

    j->size = size;
    return j->src->needs_conversion
               ? ERR_OK
               : device_check_size(j->writer.fd, j->path, size, em);
}

static void on_progress(void *arg, uint64_t zeros)
{
    struct device_job *j = arg;

    progress_skip(&j->bar, zeros);
    progress_update(&j->bar, atomic_load(&j->done), j->size, clock_mono_ms());
}

static enum err on_data(void *arg, const void *bytes, size_t len,
                        uint64_t offset)
{
    struct device_job *j = arg;

    return device_write(&j->writer, bytes, len, offset);
}

/* `d` describes the output. */
static enum err download_image(struct device_job *j, struct download d,
                               struct errmsg *em)
{
    enum err e;

    d.hash = j->file->hash;
    d.path = j->file->path;
    d.is_continued = j->has_transfer;
    d.done = &j->done;
    d.on_begin = on_begin;
    d.on_progress = on_progress;
    d.arg = j;
    progress_start(&j->bar, cli_shows_progress(j->c), d.name, 0, j->size,
                   clock_mono_ms());
    e = download_blob(j->c, &d, em);
    progress_end(&j->bar);
    j->size = atomic_load(&j->done);
    return e;
}

/* ---- a converted image ---- */

static enum err explain_errno(enum err e, const char *doing, const char *name,
                              struct errmsg *em)
{
    if (e != ERR_OK && e != ERR_CANCELLED)
        err_set(em, "%s %s: %s", doing, name, strerror(errno));
    return e;
}

static enum err copy_extent(struct device_job *j, int from, struct range data,
                            struct errmsg *em)
{
    uint8_t piece[65536];
    enum err e = ERR_OK;

    for (uint64_t at = data.begin; at < data.end && e == ERR_OK;
         at += sizeof piece) {
        size_t len = (size_t)min_u64(data.end - at, sizeof piece);

        if (interrupt_seen())
            return ERR_CANCELLED;
        if (pread(from, piece, len, (off_t)at) != (ssize_t)len)
            return explain_errno(ERR_IO, "read", "the converted image", em);
        progress_update(&j->bar, at, j->size, clock_mono_ms());
        e = device_write(&j->writer, piece, len, at);
    }
    return explain_errno(e, "write", j->path, em);
}

static enum err copy_raw(struct device_job *j, const struct infile *raw,
                         struct errmsg *em)
{
    struct range data = {0};
    enum err e = device_check_size(j->writer.fd, j->path, raw->size, em);

    j->size = raw->size;
    progress_start(&j->bar, cli_shows_progress(j->c), j->path, 0, j->size,
                   clock_mono_ms());
    for (uint64_t at = 0;
         e == ERR_OK && holes_next_data(raw->fd, at, raw->size, &data);
         at = data.end) {
        progress_skip(&j->bar, data.begin - at);
        e = copy_extent(j, raw->fd, data, em);
    }
    progress_end(&j->bar);
    return e;
}

/* qemu-img writes a temporary file, so that a damaged image cannot destroy the device's content. */
static enum err write_converted(struct device_job *j, struct errmsg *em)
{
    struct infile f;
    enum err e = infile_open_temp(&f, em);

    if (e == ERR_OK)
        e = download_image(j,
                           (struct download){.fd = f.fd,
                                             .name = "a temporary file",
                                             .is_new_file = true},
                           em);
    if (e == ERR_OK) {
        f.size = j->size;
        cli_note(j->c, "Converting %s to raw.", j->src->name);
        e = infile_convert(&f, em);
    }
    if (e == ERR_OK)
        e = copy_raw(j, &f, em);
    infile_close(&f);
    return e;
}

/* ---- the command ---- */

static enum err write_image(struct device_job *j, struct errmsg *em)
{
    const struct download raw = {
        .fd = -1, .name = j->path, .write_at = on_data};
    enum err e = j->src->needs_conversion ? write_converted(j, em)
                                          : download_image(j, raw, em);

    if (e != ERR_OK)
        return e;
    e = device_finish(&j->writer, j->size, cli_shows_progress(j->c));
    return explain_errno(e, "write", j->path, em);
}

static void note_remainder(const struct device_job *j)
{
    uint64_t rest = sub_or_zero(device_size(j->writer.fd), j->size);
    char text[HUMAN_SIZE];

    human_size(rest, text);
    if (rest > 0)
        cli_note(j->c,
                 "%s is larger than the image; its last %s were not changed.",
                 j->path, text);
}

/* -q does not hide these warnings, because the device is not usable as the caller expects. */
static void update_partitions(const struct device_job *j)
{
    unsigned actual,
        assumed = device_find_foreign_table(j->writer.fd, j->size, &actual);
    struct errmsg warning = {0};

    if (!device_reread_partitions(j->writer.fd)) {
        err_set(&warning,
                "Warning: the kernel still uses the previous partitions of %s "
                "(%s). Run `partx --update` on the device as root.",
                j->path, strerror(errno));
        term_line(stderr, warning.text);
    }
    if (assumed != 0) {
        err_set(&warning,
                "Warning: the partition table of the image assumes sectors of "
                "%u bytes, but %s has sectors of %u bytes. Only a VM with "
                "sectors of %u bytes can use the partitions.",
                assumed, j->path, actual, assumed);
        term_line(stderr, warning.text);
    }
}

/* -q would hide a note, and callers may replace the message of the command. */
static void report_partial(const char *path, enum err e)
{
    struct errmsg partial = {0};

    err_set(
        &partial,
        "%s has only a part of the image; run the command again with --force",
        path);
    cli_complain(e, &partial);
}

enum err get_device(struct cli *c, const struct opts *o,
                    const struct get_source *src, const struct get_file *file,
                    const char *to, struct errmsg *em)
{
    struct device_job j = {
        .c = c, .src = src, .file = file, .path = to, .size = PROGRESS_UNKNOWN};
    enum err e = device_claim(to, &j.writer.fd, em);

    if (e != ERR_OK)
        return e;
    e = check_device(&j, o, em);
    if (e == ERR_OK)
        e = fetch_image(&j, o, em);
    if (e == ERR_OK)
        e = write_image(&j, em);
    if (e == ERR_OK) {
        note_remainder(&j);
        update_partitions(&j);
    }
    if (e != ERR_OK && j.writer.has_written)
        report_partial(to, e);
    device_writer_clear(&j.writer);
    close(j.writer.fd);
    return e;
}
