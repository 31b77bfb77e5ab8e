/* libarchive parses only the tar format; unpack/decoders.c explains why it does not decompress.
 *
 * firnd runs in the C locale, in which libarchive fails to convert the UTF-8 names of pax. It then
 * warns and keeps their bytes, as a collection does. */
#include "server/api/folders/tar_reader.h"

#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/minmax.h"
#include "unpack/unpack.h"

#define TAR_BLOCK 512
/* libarchive keeps the map of a sparse file in memory, however long it is. This limit allows
 * about 300,000 extents. */
#define HEADER_MAX_BYTES (UINT64_C(8) << 20)

struct tar_reader {
    const struct tar_config *cfg;
    struct archive *archive;
    struct unpacking *input;
    uint64_t size;       /* of the decompressed bytes so far */
    uint64_t data_end;   /* all later bytes are zero */
    uint64_t header_end; /* the limit of `size` while a header is read */
    enum err err;        /* of the input */
    struct errmsg *em;
    size_t entries;
};

static la_ssize_t read_piece(struct archive *a, void *arg, const void **out)
{
    struct tar_reader *r = arg;
    struct slice piece;
    size_t len;

    if (r->err == ERR_OK && r->size > r->header_end) {
        err_set(r->em, "a header of the archive is larger than 8 MiB");
        r->err = ERR_TOO_LARGE;
    }
    if (r->err == ERR_OK)
        r->err = unpack_next(r->input, &piece);
    if (r->err != ERR_OK)
        return ARCHIVE_FATAL;
    for (len = piece.len; len > 0 && piece.ptr[len - 1] == 0;)
        len--;
    if (len > 0)
        r->data_end = r->size + len;
    r->size += piece.len;
    *out = piece.ptr;
    return (la_ssize_t)piece.len;
}

static enum err explain_damage(const struct tar_reader *r)
{
    const char *why = archive_error_string(r->archive);

    if (r->err != ERR_OK)
        return r->err;
    if (archive_errno(r->archive) == ENOMEM)
        return ERR_NOMEM;
    err_set(r->em, "the tar archive is truncated or damaged at entry %zu: %s",
            r->entries, why != NULL ? why : "its sizes do not match");
    return ERR_PARSE;
}

static enum err read_content(struct tar_reader *r, int64_t size,
                             struct hash *out)
{
    const struct tar_config *cfg = r->cfg;
    enum err e =
        size >= 0 ? cfg->begin(cfg->arg, (uint64_t)size) : explain_damage(r);

    for (int64_t at = 0; e == ERR_OK;) {
        const void *bytes;
        size_t len;
        la_int64_t offset;
        int rc = archive_read_data_block(r->archive, &bytes, &len, &offset);

        if (rc == ARCHIVE_EOF) {
            offset = size;
            len = 0;
        } else if (rc != ARCHIVE_OK || offset < at || offset > size ||
                   len > (uint64_t)(size - offset)) {
            return explain_damage(r);
        }
        if (offset > at)
            e = cfg->write(cfg->arg, NULL, (uint64_t)(offset - at));
        if (e == ERR_OK && len > 0)
            e = cfg->write(cfg->arg, bytes, len);
        if (e == ERR_OK && rc == ARCHIVE_EOF)
            return cfg->end(cfg->arg, out);
        at = offset + (int64_t)len;
    }
    return e;
}

static struct slice slice_of(const char *text)
{
    text = text != NULL ? text : "";
    return slice_of_string(text);
}

/* Any other absolute target is left to tar_list_add(), which refuses it. */
static enum err read_hard_link(struct tar_reader *r, const char *target,
                               struct tar_member *m)
{
    const struct tar_config *cfg = r->cfg;

    if (cfg->reusable_len == 0 || *target != '/' ||
        hash_parse(target + 1, &m->hash) != ERR_OK) {
        *m = (struct tar_member){.entry = m->entry, .is_hard_link = true};
        m->entry.target = slice_of(target);
        return ERR_OK;
    }
    if (bsearch(&m->hash, cfg->reusable, cfg->reusable_len, HASH_SIZE,
                hash_order) != NULL)
        return ERR_OK;
    err_set(r->em,
            "entry %zu of the archive names a file that cannot be reused",
            r->entries);
    return ERR_INVALID;
}

static enum err read_entry(struct tar_reader *r, struct archive_entry *header,
                           struct tar_list *list)
{
    mode_t type = archive_entry_filetype(header);
    struct tar_member m = {
        .entry.path = slice_of(archive_entry_pathname(header)),
        .entry.mode = archive_entry_perm(header) & 0777 & ~r->cfg->umask};
    enum err e = ERR_OK;

    if (r->cfg->keeps_times)
        m.entry.mtime =
            manifest_time_make(archive_entry_mtime(header),
                               (uint64_t)archive_entry_mtime_nsec(header));
    if (archive_entry_hardlink(header) != NULL) {
        e = read_hard_link(r, archive_entry_hardlink(header), &m);
    } else if (type == AE_IFREG) {
        e = read_content(r, archive_entry_size(header), &m.hash);
    } else if (type == AE_IFDIR) {
        m.entry.kind = MANIFEST_FOLDER;
    } else if (type == AE_IFLNK) {
        m.entry.kind = MANIFEST_LINK;
        m.entry.mode = 0;
        m.entry.target = slice_of(archive_entry_symlink(header));
    } else {
        m.entry.fault = type == AE_IFIFO ? "is a pipe" : "is a device";
    }
    if (e == ERR_OK && archive_read_data_skip(r->archive) != ARCHIVE_OK)
        e = explain_damage(r);
    return e == ERR_OK ? tar_list_add(list, &m, r->em) : e;
}

/* libarchive also reports the end if the stream breaks off between two entries. Reading the
 * rest verifies the checksum of a compressed stream. */
static enum err read_end(struct tar_reader *r)
{
    uint64_t end = (uint64_t)archive_read_header_position(r->archive);
    const void *ignored;

    while (r->data_end <= end && read_piece(r->archive, r, &ignored) > 0)
        continue;
    if (r->err != ERR_OK)
        return r->err;
    if (r->data_end <= end && r->size >= end + TAR_BLOCK)
        return ERR_OK;
    err_set(r->em,
            "the tar archive is truncated after entry %zu, or other data "
            "follows its end",
            r->entries - 1);
    return ERR_TRUNCATED;
}

static bool is_name_warning(struct archive *a, int rc)
{
    const char *why = archive_error_string(a);

    return rc == ARCHIVE_WARN && why != NULL &&
           strstr(why, "can't be converted") != NULL;
}

static enum err read_entries(struct tar_reader *r, struct tar_list *list)
{
    enum err e = ERR_OK;

    while (e == ERR_OK) {
        struct archive_entry *header;
        int rc;

        r->entries++;
        r->header_end = r->size + HEADER_MAX_BYTES;
        errno = 0; /* see next_entry() in unpack/extract.c */
        rc = archive_read_next_header(r->archive, &header);
        r->header_end = UINT64_MAX;
        if (rc == ARCHIVE_EOF)
            return read_end(r);
        e = rc == ARCHIVE_OK || is_name_warning(r->archive, rc)
                ? read_entry(r, header, list)
                : explain_damage(r);
    }
    return e;
}

static enum err open_archive(struct tar_reader *r)
{
    r->archive = archive_read_new();
    if (r->archive == NULL ||
        archive_read_support_format_tar(r->archive) != ARCHIVE_OK)
        return ERR_NOMEM;
    if (archive_read_open(r->archive, r, NULL, read_piece, NULL) == ARCHIVE_OK)
        return ERR_OK;
    if (r->err != ERR_OK)
        return r->err;
    err_set(r->em, "the body is not a tar archive, plain or compressed with "
                   "gzip, xz, zstd or bzip2");
    return ERR_PARSE;
}

static enum err read_head(void *arg, void *out, size_t max, size_t *got)
{
    struct slice *rest = arg;

    *got = min_u64(rest->len, max);
    memcpy(out, rest->ptr, *got);
    rest->ptr += *got;
    rest->len -= *got;
    return ERR_OK;
}

bool tar_is_other_content(struct slice head)
{
    const struct unpack_config input = {
        .read = read_head, .arg = &head, .max_bytes = UINT64_MAX};
    struct errmsg ignored = {0};
    struct tar_reader r = {.header_end = HEADER_MAX_BYTES, .em = &ignored};
    bool is_other = false;

    if (unpack_open(&input, &r.input, &ignored) == ERR_OK) {
        enum err e = open_archive(&r);
        struct archive_entry *header;

        errno = 0;
        /* libarchive takes zeros for an empty archive. */
        is_other = e == ERR_OK ? archive_read_next_header(r.archive, &header) ==
                                     ARCHIVE_EOF
                               : e == ERR_PARSE && r.err == ERR_OK;
    }
    archive_read_free(r.archive);
    unpack_close(r.input);
    return is_other;
}

enum err tar_read(const struct tar_config *cfg, struct tar_list *out,
                  struct errmsg *em)
{
    const struct unpack_config input = {
        .read = cfg->read, .arg = cfg->arg, .max_bytes = cfg->max_bytes};
    struct tar_reader r = {.cfg = cfg, .header_end = UINT64_MAX, .em = em};
    enum err e = unpack_open(&input, &r.input, em);

    if (e == ERR_OK)
        e = open_archive(&r);
    if (e == ERR_OK)
        e = read_entries(&r, out);
    archive_read_free(r.archive);
    unpack_close(r.input);
    return e == ERR_OK ? tar_list_finish(out, cfg->name, em) : e;
}
