/* libarchive gets one format or one filter at a time, namely the one that the first bytes
 * indicate. It therefore never decompresses what unpack_run() can; decoders.c has the reason.
 *
 * An archive is read twice: once to choose the disk, and once to extract it. */
#include "unpack/extract.h"

#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <locale.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/holes.h"
#include "base/text.h"
#include "base/units.h"
#include "images/image_format.h"
#include "unpack/disk_choice.h"
#include "unpack/unpack.h"

#define LAYERS_MAX 6 /* a file can contain itself */
#define PIECE ((size_t)64 << 10)
/* libarchive keeps the directory of a zip file and the map of a sparse file in memory. */
#define HEADER_MAX_BYTES (UINT64_C(32) << 20)

struct package_type {
    const char *name; /* as of image_archive_type() */
    int (*enable)(struct archive *a);
    bool is_archive; /* otherwise it is a filter of libarchive */
};

static const struct package_type package_types[] = {
    {"tar", archive_read_support_format_tar, true},
    {"ova", archive_read_support_format_tar, true},
    {"zip", archive_read_support_format_zip, true},
    {"7z", archive_read_support_format_7zip, true},
    {"cpio", archive_read_support_format_cpio, true},
    {"lz4", archive_read_support_filter_lz4, false},
    {"compress", archive_read_support_filter_compress, false},
    /* For these, libarchive may run the program of the same name. */
    {"lzop", archive_read_support_filter_lzop, false},
    {"lrzip", archive_read_support_filter_lrzip, false},
    {"grzip", archive_read_support_filter_grzip, false},
    {0}};

struct extraction {
    const struct extract_config *cfg;
    const char *member, *folder; /* NULL once they have been found */
    struct extract_result *result;
    struct errmsg *em;
    struct path_list dropped; /* from all archives */
    struct path_list
        kept_disks; /* of the innermost archive, if it has several */

    /* Of the current layer: */
    int in, out; /* `out` is -1 until there is something to write */
    const struct package_type *type;
    struct archive *archive;
    enum err err;          /* of a callback of libarchive */
    uint64_t header_bytes; /* that may still be read for this header */
    uint8_t piece[PIECE];
};

/* Returns NULL unless libarchive must open this file. */
static const struct package_type *find_type(const struct extract_config *cfg,
                                            const void *head, size_t len)
{
    const char *name = image_archive_type(head, len);

    for (const struct package_type *t = package_types;
         name != NULL && t->name != NULL; t++) {
        if (strcmp(t->name, name) == 0)
            return !t->is_archive || cfg->opens_archives ? t : NULL;
    }
    return NULL;
}

bool extract_is_needed(const struct extract_config *cfg, const void *head,
                       size_t len)
{
    return cfg->member != NULL || unpack_detect(head, len) != NULL ||
           find_type(cfg, head, len) != NULL;
}

/* ---- the files of a layer ---------------------------------------------------*/

static enum err read_input(void *arg, void *out, size_t max, size_t *got)
{
    const struct extraction *x = arg;
    ssize_t n = read(x->in, out, max);

    *got = n > 0 ? (size_t)n : 0;
    return n >= 0 ? x->cfg->poll(x->cfg->arg) : err_from_errno(errno);
}

static enum err check_size(const struct extraction *x, uint64_t size)
{
    char limit[UNITS_TEXT_SIZE];

    if (size <= x->cfg->max_bytes)
        return ERR_OK;
    units_format_size(x->cfg->max_bytes, limit);
    err_set(x->em, "the unpacked file is larger than the limit of %s", limit);
    return ERR_TOO_LARGE;
}

static enum err write_output(void *arg, const void *bytes, size_t len,
                             uint64_t offset)
{
    const struct extraction *x = arg;
    enum err e = check_size(x, offset + len);

    if (e == ERR_OK)
        e = x->cfg->poll(x->cfg->arg);
    return e == ERR_OK ? holes_write_at(x->out, bytes, len, offset) : e;
}

static enum err finish_output(const struct extraction *x, uint64_t size)
{
    return ftruncate(x->out, (off_t)size) == 0 ? ERR_OK : err_from_errno(errno);
}

static enum err decompress_layer(struct extraction *x)
{
    const struct unpack_config cfg = {.read = read_input,
                                      .write = write_output,
                                      .arg = x,
                                      .max_bytes = x->cfg->max_bytes};
    struct unpack_result result;
    enum err e = unpack_open_temp(x->cfg->temp_dir, &x->out);

    if (e == ERR_OK)
        e = unpack_run(&cfg, &result, x->em);
    return e == ERR_OK ? finish_output(x, result.size) : e;
}

/* ---- libarchive -------------------------------------------------------------*/

static la_ssize_t read_piece(struct archive *a, void *arg, const void **out)
{
    struct extraction *x = arg;
    size_t got = 0;

    if (x->err == ERR_OK)
        x->err = read_input(x, x->piece, PIECE, &got);
    if (x->err == ERR_OK && got > x->header_bytes) {
        err_set(x->em, "a header of the archive is larger than %u MiB",
                (unsigned)(HEADER_MAX_BYTES >> 20));
        x->err = ERR_TOO_LARGE;
    }
    x->header_bytes -= got;
    *out = x->piece;
    return x->err == ERR_OK ? (la_ssize_t)got : ARCHIVE_FATAL;
}

static la_int64_t seek_input(struct archive *a, void *arg, la_int64_t offset,
                             int whence)
{
    const struct extraction *x = arg;
    off_t at = lseek(x->in, offset, whence);

    return at >= 0 ? at : ARCHIVE_FATAL;
}

/* Beyond the end nothing is skipped, so that libarchive reads, and reports the truncation. */
static la_int64_t skip_input(struct archive *a, void *arg, la_int64_t len)
{
    const struct extraction *x = arg;
    off_t at = lseek(x->in, 0, SEEK_CUR), end = lseek(x->in, 0, SEEK_END);

    if (len > end - at)
        len = end > at ? end - at : 0;
    return lseek(x->in, at + len, SEEK_SET) >= 0 ? len : ARCHIVE_FATAL;
}

static enum err explain_archive(const struct extraction *x)
{
    const char *why = archive_error_string(x->archive);
    char text[200];

    if (x->err != ERR_OK)
        return x->err;
    why = why != NULL ? why : "it is truncated or damaged";
    utf8_copy_text(text, sizeof text, why, strcspn(why, "\n"));
    err_set(x->em, "the %s file cannot be unpacked: %s", x->type->name, text);
    return ERR_PARSE;
}

static enum err open_archive(struct extraction *x)
{
    struct archive *a;

    archive_read_free(x->archive);
    a = x->archive = archive_read_new();
    if (a == NULL || x->type->enable(a) < ARCHIVE_WARN ||
        (!x->type->is_archive &&
         archive_read_support_format_raw(a) != ARCHIVE_OK))
        return ERR_NOMEM;
    if (lseek(x->in, 0, SEEK_SET) != 0)
        return err_from_errno(errno);
    x->header_bytes = HEADER_MAX_BYTES;
    archive_read_set_callback_data(a, x);
    archive_read_set_read_callback(a, read_piece);
    archive_read_set_seek_callback(a, seek_input);
    archive_read_set_skip_callback(a, skip_input);
    if (archive_read_open1(a) != ARCHIVE_OK)
        return explain_archive(x);
    /* The format "raw" also accepts a file that the filter has declined. */
    if (!x->type->is_archive && archive_filter_count(a) < 2) {
        err_set(x->em, "the %s stream is damaged", x->type->name);
        return ERR_PARSE;
    }
    return ERR_OK;
}

/* `*out` is NULL at the end. A warning concerns metadata, such as the encoding of a name. */
static enum err next_entry(struct extraction *x, struct archive_entry **out)
{
    int rc;

    x->header_bytes = HEADER_MAX_BYTES;
    /* If a name cannot be converted, libarchive takes an earlier ENOMEM for the cause, and exits. */
    errno = 0;
    rc = archive_read_next_header(x->archive, out);
    x->header_bytes = UINT64_MAX;
    if (rc == ARCHIVE_EOF)
        *out = NULL;
    else if (rc != ARCHIVE_OK && rc != ARCHIVE_WARN)
        return explain_archive(x);
    return x->err;
}

static enum err skip_entry(const struct extraction *x)
{
    return archive_read_data_skip(x->archive) == ARCHIVE_OK
               ? ERR_OK
               : explain_archive(x);
}

static uint64_t size_of_entry(struct archive_entry *entry)
{
    return archive_entry_size(entry) > 0 ? (uint64_t)archive_entry_size(entry)
                                         : 0;
}

static enum err consider_file(const struct extraction *x,
                              struct archive_entry *entry, size_t index,
                              struct disk_choice *choice, bool *wants_more)
{
    const char *path = archive_entry_pathname(entry);
    uint64_t size = size_of_entry(entry);
    uint8_t head[IMAGE_MAGIC_BYTES] = {0};
    la_ssize_t len = archive_read_data(x->archive, head, sizeof head);

    if (len < 0)
        return explain_archive(x);
    /* libarchive may omit the hole at the end of a sparse file. */
    if (size >= sizeof head)
        len = sizeof head;
    *wants_more = disk_choice_add(
        choice,
        &(struct archive_file){
            index, path != NULL ? path : "", size, {head, (size_t)len}});
    return ERR_OK;
}

static enum err choose_disk(struct extraction *x, struct disk_choice *choice)
{
    bool wants_more = true;
    enum err e = open_archive(x);

    for (size_t index = 0; e == ERR_OK && wants_more; index++) {
        struct archive_entry *entry;

        e = next_entry(x, &entry);
        if (e != ERR_OK || entry == NULL)
            break;
        /* cpio may store the content of a file with the last of its hard links. */
        if (archive_entry_filetype(entry) == AE_IFREG &&
            (archive_entry_hardlink(entry) == NULL || size_of_entry(entry) > 0))
            e = consider_file(x, entry, index, choice, &wants_more);
        else if (archive_entry_filetype(entry) != AE_IFDIR &&
                 archive_entry_pathname(entry) != NULL)
            disk_choice_add_link(choice, archive_entry_pathname(entry));
        if (e == ERR_OK)
            e = skip_entry(x);
    }
    return e == ERR_OK ? disk_choice_finish(choice, x->em) : e;
}

/* libarchive reports a wrong CRC as a warning. */
static enum err copy_entry(struct extraction *x, uint64_t size)
{
    uint64_t end = 0;
    enum err e = check_size(x, size);

    if (e == ERR_OK)
        e = unpack_open_temp(x->cfg->temp_dir, &x->out);
    while (e == ERR_OK) {
        const void *bytes;
        size_t len;
        la_int64_t offset;
        int rc = archive_read_data_block(x->archive, &bytes, &len, &offset);

        if (rc == ARCHIVE_EOF && x->err == ERR_OK)
            return finish_output(x, size > end ? size : end);
        if (rc != ARCHIVE_OK || offset < 0 || (uint64_t)offset < end)
            return explain_archive(x);
        e = write_output(x, bytes, len, (uint64_t)offset);
        end = (uint64_t)offset + len;
    }
    return e;
}

static enum err extract_entry(struct extraction *x, size_t index)
{
    struct archive_entry *entry = NULL;
    enum err e = open_archive(x);

    for (size_t i = 0; i <= index && e == ERR_OK; i++) {
        e = next_entry(x, &entry);
        if (e == ERR_OK && entry == NULL)
            return explain_archive(x);
        if (e == ERR_OK && i < index)
            e = skip_entry(x);
    }
    return e == ERR_OK ? copy_entry(x, size_of_entry(entry)) : e;
}

static enum err extract_disk(struct extraction *x)
{
    struct disk_choice choice = {
        .member = x->member, .folder = x->folder, .dropped = x->dropped};
    enum err e = choose_disk(x, &choice);

    if (e == ERR_CONFLICT && (x->cfg->needs_disk || x->cfg->folder != NULL)) {
        err_set(x->em,
                "the archive has %zu disks; choose one with --member: %s",
                choice.disks.len, choice.disks.text);
        return ERR_INVALID;
    }
    if (e == ERR_CONFLICT)
        x->kept_disks = choice.disks;
    if (e != ERR_OK)
        return e == ERR_NOT_FOUND || e == ERR_CONFLICT ? ERR_OK : e;
    x->dropped = choice.dropped;
    if (choice.has_member)
        x->member = NULL;
    x->folder = NULL;
    memcpy(x->result->name, choice.name, sizeof x->result->name);
    return extract_entry(x, choice.index);
}

/* The filter for lz4 takes a damaged header of a later frame for the end of the file. */
static enum err run_filter(struct extraction *x)
{
    enum err e = extract_entry(x, 0);

    if (e != ERR_OK ||
        archive_filter_bytes(x->archive, -1) == lseek(x->in, 0, SEEK_END))
        return e;
    err_set(x->em,
            "the %s file cannot be unpacked: other data follows its stream",
            x->type->name);
    return ERR_PARSE;
}

/* ---- layers -----------------------------------------------------------------*/

/* Leaves `x->out` at -1 if the file has no further layer. */
static enum err remove_layer(struct extraction *x)
{
    uint8_t head[IMAGE_MAGIC_BYTES];
    ssize_t len = pread(x->in, head, sizeof head, 0);

    if (len < 0 || lseek(x->in, 0, SEEK_SET) != 0)
        return err_from_errno(errno);
    if (unpack_detect(head, (size_t)len) != NULL)
        return decompress_layer(x);
    x->type = find_type(x->cfg, head, (size_t)len);
    if (x->type == NULL)
        return ERR_OK;
    return x->type->is_archive ? extract_disk(x) : run_filter(x);
}

static enum err remove_layers(struct extraction *x)
{
    for (int i = 0; i <= LAYERS_MAX; i++) {
        enum err e;

        x->out = -1;
        e = remove_layer(x);
        archive_read_free(x->archive);
        x->archive = NULL;
        if (x->out < 0)
            return e;
        if (x->result->fd >= 0)
            close(x->result->fd);
        x->in = x->result->fd = x->out;
        if (e != ERR_OK)
            return e;
    }
    err_set(x->em, "the file is packed more than %d times", LAYERS_MAX);
    return ERR_TOO_LARGE;
}

static void write_note(const struct extraction *x)
{
    char text[4 * sizeof x->result->note] = "";
    int len = 0;

    if (x->kept_disks.len > 0)
        len = snprintf(text, sizeof text,
                       "The archive was kept, because it has %zu disks; choose "
                       "one with --member: %s.",
                       x->kept_disks.len, x->kept_disks.text);
    if (x->dropped.len > 0)
        len += snprintf(text + len, sizeof text - (size_t)len,
                        "%sExtracted \"%s\", and dropped %zu other file%s: %s.",
                        len > 0 ? " " : "", x->result->name, x->dropped.len,
                        x->dropped.len > 1 ? "s" : "", x->dropped.text);
    else if (*x->result->name != '\0')
        len += snprintf(text + len, sizeof text - (size_t)len,
                        "%sExtracted \"%s\".", len > 0 ? " " : "",
                        x->result->name);
    utf8_copy_text(x->result->note, sizeof x->result->note, text, (size_t)len);
}

enum err extract_run(const struct extract_config *cfg, int in,
                     struct extract_result *out, struct errmsg *em)
{
    struct extraction *x = calloc(1, sizeof *x);
    locale_t utf8, previous;
    enum err e;

    *out = (struct extract_result){.fd = -1};
    if (x == NULL)
        return ERR_NOMEM;
    x->cfg = cfg;
    x->member = cfg->member;
    x->folder = cfg->folder;
    x->result = out;
    x->em = em;
    x->in = in;
    /* libarchive converts names to the locale, and drops those that it cannot convert. */
    utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
    previous = uselocale(utf8);
    e = remove_layers(x);
    uselocale(previous);
    if (utf8 != (locale_t)0)
        freelocale(utf8);
    if (e == ERR_OK && x->folder != NULL)
        e = ERR_NOT_FOUND;
    if (e == ERR_OK && x->member != NULL) {
        err_set(em, "--member needs a tar, zip, 7z or cpio archive");
        e = ERR_INVALID;
    }
    if (e != ERR_OK && out->fd >= 0) {
        close(out->fd);
        out->fd = -1;
    }
    if (e == ERR_OK)
        write_note(x);
    free(x);
    return e;
}
