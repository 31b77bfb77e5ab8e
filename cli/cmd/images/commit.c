/* firn images commit.
 *
 * The disk is sent as a patch in the sparse encoding: the overlay's clusters as data or zeros, and
 * the rest as references to the base. The node builds a blob, which is published as in `images add`.
 *
 * A reference is an offset in the file of the base, so it works only for a raw base. Any other base
 * is converted here, and its data is sent too. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/holes.h"
#include "base/minmax.h"
#include "base/shell.h"
#include "cli/client/download.h"
#include "cli/client/infile_unpack.h"
#include "cli/client/signer.h"
#include "cli/cmd/images/images.h"
#include "cli/cmd/images/overlay_reader.h"
#include "formats/sparse_stream.h"
#include "images/image_format.h"
#include "unpack/convert.h"

/* The base may be incomplete at the first attempt, and damaged at the second. */
#define PATCH_ATTEMPTS 3

struct commit {
    struct cli *c;
    struct errmsg *em;
    const char *file;
    struct image_ref ref;
    struct overlay_reader overlay;

    json_t *base;   /* the registration: `name`, `version`, `hash` and `size` */
    json_t *listed; /* the base in the catalogue; NULL if it has been removed */
    char base_ref[2 * IMAGE_REF_SIZE];
    uint64_t base_bytes; /* of its disk */
    int base_fd; /* the base as a raw file, or -1 if the node copies it */

    struct progress bar;
    atomic_uint_fast64_t downloaded; /* bytes of a base that is converted */
    /* The position in the patch. */
    size_t extent;
    uint64_t at;
    uint64_t base_data_end; /* no hole of `base_fd` begins before this offset */
};

static void advance_bar(struct commit *m, uint64_t len)
{
    progress_update(&m->bar, m->bar.done + len, m->bar.total, clock_mono_ms());
}

/* ---- finding the base ---- */

static bool is_raw(const char *format)
{
    return strcmp(format, "raw") == 0 || strcmp(format, "iso") == 0;
}

/* The format in which the VM has read the base; "" if it is unknown. */
static const char *base_format(const struct commit *m)
{
    return *m->overlay.backing_format != '\0' ? m->overlay.backing_format
                                              : api_str(m->listed, "format");
}

static enum err find_base(struct commit *m, bool is_signed)
{
    struct image_ref ref;
    const char *hash;
    enum err e = image_find_registration(m->c, m->file, m->overlay.backing,
                                         is_raw(m->overlay.backing_format),
                                         &m->base, m->em);

    if (e != ERR_OK)
        return e;
    hash = api_str(m->base, "hash");
    m->base_bytes = api_u64(m->base, "size", 0);
    snprintf(ref.name, sizeof ref.name, "%s", api_str(m->base, "name"));
    snprintf(ref.version, sizeof ref.version, "%s",
             api_str(m->base, "version"));
    snprintf(m->base_ref, sizeof m->base_ref, "%s:%s", ref.name, ref.version);
    e = image_query(m->c, &ref, &m->listed, m->em);
    if (e != ERR_OK && e != ERR_NOT_FOUND)
        return e;
    err_set(m->em, "%s", "");
    if (strcmp(api_str(m->listed, "hash"), hash) != 0) {
        json_decref(m->listed);
        m->listed = NULL;
    }
    if (m->listed != NULL &&
        is_raw(base_format(m)) != is_raw(api_str(m->listed, "format"))) {
        err_set(m->em, "The overlay reads its base as %s, but %s is %s.",
                base_format(m), m->base_ref, api_str(m->listed, "format"));
        return ERR_CONFLICT;
    }
    /* The signature would cover a base that any member can have chosen. */
    if (is_signed && strstr(m->overlay.backing, hash) == NULL &&
        !signers_are_trusted(m->listed)) {
        err_set(
            m->em,
            "The overlay names %s without its hash, and that version has no "
            "trusted signature.\nCommit with --unsigned, check the result, and "
            "then use `firn images sign`.",
            m->base_ref);
        return ERR_REFUSED;
    }
    return ERR_OK;
}

/* ---- reading the base ---- */

static void base_path(const struct commit *m, struct path *p)
{
    image_path(p, api_str(m->base, "name"), api_str(m->base, "version"),
               "/disk");
    path_query(p, "hash", api_str(m->base, "hash"));
}

struct base_fetch {
    struct commit *m;
    struct http_reply reply;
    struct sparse_parser parser;
};

static enum err count_record(const struct sparse_record *r, void *arg)
{
    struct commit *m = arg;

    if (r->kind == SPARSE_ZERO)
        progress_skip(&m->bar, r->len);
    if (r->kind == SPARSE_ZERO || r->kind == SPARSE_DATA)
        advance_bar(m, r->len);
    return ERR_OK;
}

static enum err discard_bytes(void *arg, const void *bytes, size_t len)
{
    struct base_fetch *f = arg;

    if (f->reply.is_sparse)
        return sparse_parse(&f->parser, bytes, len, count_record, f->m);
    advance_bar(f->m, len);
    return ERR_OK;
}

/* Reading the disk makes the node fetch it. Unlike a transfer, that needs only images:read. */
static enum err fetch_base(struct commit *m)
{
    struct base_fetch f = {.m = m};
    path_auto_t p = {0};
    enum err e;

    cli_note(m->c, "The node is fetching the rest of %s.", m->base_ref);
    base_path(m, &p);
    progress_start(&m->bar, cli_shows_progress(m->c), m->base_ref, 0,
                   m->base_bytes, clock_mono_ms());
    e = http_send(
        m->c->http,
        &(struct http_request){.method = "GET",
                               .path = path_text(&p),
                               .accept = SPARSE_TYPE "; unordered=1, */*",
                               .write = discard_bytes,
                               .arg = &f},
        &f.reply, m->em);
    progress_end(&m->bar);
    if (e == ERR_OK)
        e = api_problem(&f.reply, m->em);
    if (e != ERR_OK && e != ERR_CANCELLED)
        err_wrap(m->em, "Cannot fetch %s", m->base_ref);
    http_reply_clear(&f.reply);
    return e;
}

static void show_download(void *arg, uint64_t zeros)
{
    struct commit *m = arg;

    progress_skip(&m->bar, zeros);
    progress_update(&m->bar, atomic_load(&m->downloaded), m->base_bytes,
                    clock_mono_ms());
}

static enum err download_base(struct commit *m, int fd)
{
    path_auto_t p = {0};
    enum err e;

    base_path(m, &p);
    progress_start(&m->bar, cli_shows_progress(m->c), m->base_ref, 0,
                   m->base_bytes, clock_mono_ms());
    e = download_blob(
        m->c,
        &(struct download){.path = path_text(&p),
                           .hash = api_str(m->base, "hash"),
                           .fd = fd,
                           .name = "the temporary copy of the base",
                           .is_new_file = true,
                           .done = &m->downloaded,
                           .on_progress = show_download,
                           .arg = m},
        m->em);
    progress_end(&m->bar);
    return e;
}

/* convert_to_raw() refuses a base that refers to other files. */
static enum err convert_base(struct commit *m)
{
    struct convert_config cfg = {
        .in = -1, .max_bytes = UINT64_MAX, .poll = interrupt_poll};
    const char *from = NULL;
    enum err e = infile_open_scratch(&cfg.in, m->em);

    if (e != ERR_OK)
        return e;
    cli_note(m->c,
             "%s is not a raw image, so the complete disk is converted and "
             "uploaded. The new version is raw.",
             m->base_ref);
    e = download_base(m, cfg.in);
    if (e == ERR_OK)
        e = infile_open_scratch(&m->base_fd, m->em);
    cfg.out = m->base_fd;
    if (e == ERR_OK)
        e = convert_to_raw(&cfg, &from, m->em);
    close(cfg.in);
    if (e == ERR_OK && from == NULL) {
        err_set(m->em, "%s is raw, but the overlay does not read it as raw.",
                m->base_ref);
        e = ERR_CONFLICT;
    }
    if (e == ERR_OK)
        m->base_bytes = (uint64_t)lseek(m->base_fd, 0, SEEK_END);
    return e == ERR_INVALID ? ERR_PARSE : e; /* the command line is valid */
}

/* ---- the patch ---- */

/* The buffer of one http_read_fn. */
struct patch_piece {
    uint8_t *ptr;
    size_t len, cap;
};

/* Encode bytes of a file, up to the offset `end` of the disk. */
static enum err put_data(struct commit *m, int fd, uint64_t from, uint64_t end,
                         struct patch_piece *out)
{
    uint8_t *bytes = out->ptr + out->len + SPARSE_HEADER;
    size_t len =
        (size_t)min_u64(end - m->at, out->cap - out->len - SPARSE_HEADER);

    if (len > HOLES_BLOCK && m->at + len < end)
        len -= (size_t)((m->at + len) % HOLES_BLOCK);
    if (pread(fd, bytes, len, (off_t)from) != (ssize_t)len) {
        err_set(m->em,
                "Cannot read the disk at offset %" PRIu64
                ". Check the overlay with `qemu-img check`.",
                m->at);
        return ERR_IO;
    }
    /* The node would take the version for an image in that format, which the guest has chosen. */
    if (m->at == 0 && image_has_disk_magic(bytes, len)) {
        err_set(m->em,
                "The disk begins with the header of an image file, so it "
                "cannot become a raw version.");
        return ERR_PARSE;
    }
    out->len += sparse_encode(out->ptr + out->len, m->at, len);
    m->at += len;
    advance_bar(m, len);
    return ERR_OK;
}

static enum err put_range(struct commit *m, enum sparse_kind kind, uint64_t end,
                          struct patch_piece *out)
{
    out->len +=
        sparse_put_header(out->ptr + out->len, kind, m->at, end - m->at);
    m->at = end;
    return ERR_OK;
}

static enum err put_unchanged(struct commit *m, uint64_t end,
                              struct patch_piece *out)
{
    struct range data;

    if (m->at >= m->base_bytes)
        return put_range(m, SPARSE_ZERO, end, out);
    end = min_u64(end, m->base_bytes);
    if (m->base_fd < 0)
        return put_range(m, SPARSE_COPY, end, out);
    if (m->at >= m->base_data_end) {
        if (!holes_next_data(m->base_fd, m->at, end, &data))
            return put_range(m, SPARSE_ZERO, end, out);
        m->base_data_end = data.end;
        if (data.begin > m->at)
            return put_range(m, SPARSE_ZERO, data.begin, out);
    }
    return put_data(m, m->base_fd, m->at, m->base_data_end, out);
}

static enum err read_patch(void *arg, void *bytes, size_t cap, size_t *len_out)
{
    struct commit *m = arg;
    const struct overlay_reader *r = &m->overlay;
    struct patch_piece out = {.ptr = bytes, .cap = cap};
    enum err e = ERR_OK;

    while (e == ERR_OK && m->extent < r->extents_len &&
           (out.len == 0 || cap - out.len > SPARSE_HEADER + HOLES_BLOCK)) {
        const struct disk_extent *x = &r->extents[m->extent];
        uint64_t end = x->offset + x->len;

        if (m->at == end)
            m->extent++;
        else if (x->kind == EXTENT_DATA)
            e = put_data(m, r->data_fd, x->data_at + (m->at - x->offset), end,
                         &out);
        else if (x->kind == EXTENT_ZEROS)
            e = put_range(m, SPARSE_ZERO, end, &out);
        else
            e = put_unchanged(m, end, &out);
    }
    *len_out = out.len;
    return e;
}

/* The bytes that the patch reads from local files. */
static uint64_t count_data(const struct commit *m)
{
    uint64_t bytes = 0;

    for (size_t i = 0; i < m->overlay.extents_len; i++) {
        const struct disk_extent *x = &m->overlay.extents[i];

        if (x->kind == EXTENT_DATA)
            bytes += x->len;
        else if (x->kind == EXTENT_UNCHANGED && m->base_fd >= 0)
            bytes +=
                holes_data_bytes(m->base_fd, x->offset, x->offset + x->len);
    }
    return bytes;
}

/* The request has no timeout, because the node verifies the base before it responds. */
static enum err send_patch(struct commit *m, json_t **out)
{
    uint64_t data = count_data(m);
    reply_auto_t reply = {0};
    char type[128];
    path_auto_t p = {0};
    enum err e;

    snprintf(type, sizeof type,
             SPARSE_TYPE "; size=%" PRIu64 "; allocated=%" PRIu64,
             m->overlay.disk_bytes, data);
    image_path(&p, m->ref.name, m->ref.version, "/patch");
    path_query(&p, "parent", m->base_ref);
    path_query(&p, "parent_hash", api_str(m->base, "hash"));
    m->extent = 0;
    m->at = m->base_data_end = 0;
    *m->c->problem = '\0';
    progress_start(&m->bar, cli_shows_progress(m->c), m->file, 0, data,
                   clock_mono_ms());
    e = http_send(m->c->http,
                  &(struct http_request){.method = "POST",
                                         .path = path_text(&p),
                                         .read = read_patch,
                                         .size = HTTP_SIZE_UNKNOWN,
                                         .type = type,
                                         .coding = SPARSE_CODING,
                                         .awaits_consent = true,
                                         .arg = m},
                  &reply, m->em);
    progress_end(&m->bar);
    if (e == ERR_OK)
        e = api_check_reply(m->c, &reply, m->em);
    if (e == ERR_OK)
        e = api_parse(&reply, out, m->em);
    return e;
}

/* Any member can alter the size in a registration, and the patch has zeros from that offset on. The
 * node now has the complete base, so it knows the true size. */
static enum err check_base_size(struct commit *m)
{
    reply_auto_t reply = {0};
    char range[64];
    path_auto_t p = {0};
    enum err e;

    if (m->base_fd >= 0 || m->base_bytes >= m->overlay.disk_bytes)
        return ERR_OK;
    snprintf(range, sizeof range, "bytes=%" PRIu64 "-%" PRIu64, m->base_bytes,
             m->base_bytes);
    base_path(m, &p);
    e = http_send(m->c->http,
                  &(struct http_request){.method = "GET",
                                         .path = path_text(&p),
                                         .range = range,
                                         .stall_s = API_STALL_S},
                  &reply, m->em);
    if (e == ERR_OK && reply.status / 100 == 2) {
        err_set(m->em,
                "%s is larger than the registration of the overlay states. A "
                "member may have altered the catalogue.",
                m->base_ref);
        e = ERR_CONFLICT;
    } else if (e == ERR_OK && reply.status != 416) {
        e = api_problem(&reply, m->em);
    }
    return e;
}

static enum err make_blob(void *arg, char hash[static HASH_TEXT_SIZE])
{
    struct commit *m = arg;
    json_auto_t *blob = NULL;
    enum err e = overlay_reader_map(&m->overlay, m->em);

    if (e == ERR_OK && !is_raw(base_format(m)))
        e = convert_base(m);
    for (int attempt = 1; e == ERR_OK; attempt++) {
        e = send_patch(m, &blob);
        if (attempt == PATCH_ATTEMPTS ||
            strcmp(m->c->problem, "blob_partial") != 0)
            break;
        err_set(m->em, "%s", "");
        e = fetch_base(m);
    }
    snprintf(hash, HASH_TEXT_SIZE, "%s", api_str(blob, "hash"));
    if (e == ERR_OK)
        e = check_base_size(m);
    return e == ERR_OK ? overlay_reader_check_unchanged(&m->overlay, m->em) : e;
}

/* ---- the command ---- */

static enum err read_args(struct commit *m, const struct opts *o)
{
    char version[IMAGE_REF_SIZE];
    enum err e;

    if (strchr(opts_arg(o, 1), ':') == NULL && strchr(m->file, ':') != NULL &&
        access(opts_arg(o, 1), F_OK) == 0) {
        err_set(m->em, "The overlay comes first: firn images commit %s %s",
                shell_word(opts_arg(o, 1)).text, shell_word(m->file).text);
        return ERR_INVALID;
    }
    e = image_ref_read(opts_arg(o, 1), NULL, &m->ref, m->em);
    if (e != ERR_OK)
        return e;
    if (*m->ref.version == '\0') {
        image_suggest_version(m->c, &m->ref, version);
        err_set(
            m->em,
            "The version is missing; for example: firn images commit %s %s:%s",
            shell_word(m->file).text, m->ref.name, version);
        return ERR_INVALID;
    }
    if (signer_is_requested(o) && http_is_forwarded(m->c->http)) {
        err_set(m->em,
                "--node cannot be combined with signing, because the "
                "signature would cover a hash that another node has computed.");
        return ERR_INVALID;
    }
    return image_ref_check(m->ref.version, m->em);
}

static enum err commit_overlay(struct commit *m, const struct opts *o)
{
    enum err e = overlay_reader_open(&m->overlay, m->file, m->em);

    if (e == ERR_OK)
        e = find_base(m, signer_is_requested(o));
    if (e == ERR_OK)
        e = image_add_derived(
            m->c, o,
            &(struct image_derived){.ref = m->ref,
                                    .file = m->file,
                                    .parent =
                                        m->listed != NULL ? m->listed : m->base,
                                    .size = m->overlay.disk_bytes,
                                    .make_blob = make_blob,
                                    .arg = m},
            m->em);
    overlay_reader_close(&m->overlay);
    if (m->base_fd >= 0)
        close(m->base_fd);
    json_decref(m->base);
    json_decref(m->listed);
    return e;
}

enum err cmd_images_commit(struct cli *c, const struct opts *o,
                           struct errmsg *em)
{
    struct commit m = {.c = c, .em = em, .file = opts_arg(o, 0), .base_fd = -1};
    enum err e = read_args(&m, o);

    if (e == ERR_OK)
        e = commit_overlay(&m, o);
    return cli_result(e, em, "images commit %s", m.file);
}
