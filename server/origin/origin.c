/* The main thread of a read opens the spool, starts the download thread, and unpacks what
 * that thread appends. The end of the spool is visible to it only after the download has been
 * verified. Whichever thread fails first stops the other.
 *
 * The speed limits belong to the loop. After each piece, the download thread reports its
 * bytes by mail, and waits until the loop has counted them. */
#include "server/origin/origin.h"

#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/base64.h"
#include "base/holes.h"
#include "base/loop.h"
#include "base/mailbox.h"
#include "base/text.h"
#include "limits/limits.h"
#include "server/origin/download.h"
#include "server/origin/oci_session.h"
#include "server/origin/request.h"
#include "server/origin/spool.h"
#include "server/origin/url.h"
#include "store/store.h"
#include "unpack/convert.h"
#include "unpack/disk_choice.h"
#include "unpack/extract.h"
#include "unpack/unpack.h"

#define PIECE_MAX                                                              \
    ((size_t)1 << 20) /* bytes between checks of limits and space */
#define WAKE_BYTES ((size_t)256 << 10) /* that the main thread waits for */
#define ADD_STEP                                                               \
    (UINT64_C(64) << 20) /* bytes of a raw image between checks for a stop */

static_assert(ORIGIN_URL_SIZE == URL_SIZE, "a redacted URL fits");
static_assert(ORIGIN_ETAG_SIZE == SPOOL_HEADER_SIZE, "an ETag fits");

struct origin {
    struct origin_config cfg; /* its strings are those below */
    char *allowed_hosts, *spool_path, *if_none_match, *headers, *member, *arch;
    struct url url, sums;
    struct oci_session
        *registry; /* or NULL; `url` then becomes that of each layer */
    struct buf keyring;
    pthread_t thread;
    atomic_bool must_stop;

    /* The loop: */
    struct mailbox *mailbox;
    struct mail piece_mail, end_mail;
    struct defer end;
    struct limit_flow flow;
    bool is_stopped, is_closing;

    /* The main thread, and the loop after `end_mail`: */
    struct origin_result result;
    enum err err;
    struct errmsg em;
    uint64_t free_bytes; /* of the store when the read began */
    int image_fd; /* the input of the extraction and the conversion; -1 */
    char temp_dir[PATH_MAX];
    struct extract_config extract;

    /* The download thread, and the main thread after it has ended: */
    struct spool spool;
    struct download_result downloaded; /* valid once `is_verified` is set */
    enum err download_err;
    struct errmsg download_em;
    size_t uncounted;       /* bytes received since the last piece */
    atomic_bool is_writing; /* the loop reads it too */

    pthread_mutex_t lock; /* of all fields below */
    pthread_cond_t changed;
    struct origin_progress progress;
    bool is_verified;
    bool is_coded;     /* a copy of the spool's flag */
    size_t reported;   /* bytes that wait to be counted by the loop */
    size_t piece_size; /* bytes that may be received before the next report */
    struct addr remote;
};

static void stop_threads(struct origin *o)
{
    pthread_mutex_lock(&o->lock);
    atomic_store(&o->must_stop, true);
    pthread_cond_broadcast(&o->changed);
    pthread_mutex_unlock(&o->lock);
}

static enum err check_stop(const struct origin *o)
{
    return atomic_load(&o->must_stop) ? ERR_CANCELLED : ERR_OK;
}

/* The store does not know the spool and the temporary files, but they must leave the same
 * space free as blobs. A promise makes the store evict cached files. */
static enum err check_space(void *arg)
{
    struct origin *o = arg;
    struct store *store = o->cfg.store;

    if (store_has_room(store, 1))
        return check_stop(o);
    if (store_room(store) == 0)
        return ERR_NO_SPACE;
    store_promise(store, PIECE_MAX);
    store_promise(store, -(int64_t)PIECE_MAX);
    return check_stop(o);
}

/* ---- the download thread ------------------------------------------------------*/

static enum err on_received(void *arg, size_t len, const struct addr *from)
{
    struct origin *o = arg;
    struct origin_progress *p = &o->progress;
    bool ends_piece;

    o->uncounted += len;
    pthread_mutex_lock(&o->lock);
    p->received_bytes += len;
    p->total_bytes = o->spool.total;
    p->spooled_bytes = o->spool.len;
    o->is_coded = o->spool.is_coded;
    if (p->spooled_bytes - p->consumed_bytes >= WAKE_BYTES)
        pthread_cond_broadcast(&o->changed);
    ends_piece = o->uncounted >= o->piece_size;
    if (ends_piece && check_stop(o) == ERR_OK) {
        o->reported = o->uncounted;
        o->uncounted = 0;
        o->remote = *from;
        mailbox_post(o->mailbox, &o->piece_mail);
        while (o->reported > 0 && check_stop(o) == ERR_OK)
            pthread_cond_wait(&o->changed, &o->lock);
    }
    pthread_mutex_unlock(&o->lock);
    return ends_piece ? check_space(o) : check_stop(o);
}

static struct download_config configure_download(struct origin *o)
{
    return (struct download_config){
        .url = &o->url,
        .policy = &o->cfg.policy,
        .must_stop = &o->must_stop,
        .headers = o->headers,
        .send = o->registry != NULL ? oci_session_send : NULL,
        .send_arg = o->registry,
        .keyring = {o->keyring.ptr, o->keyring.len},
        .spool = &o->spool,
        .expected = o->cfg.checksum,
        .if_none_match = o->if_none_match,
        .max_bytes = o->cfg.max_bytes,
        .on_received = on_received,
        .is_writing = &o->is_writing,
        .arg = o};
}

static void *run_download(void *arg)
{
    struct origin *o = arg;
    struct download_config cfg = configure_download(o);

    o->download_err = download_run(&cfg, &o->downloaded, &o->download_em);
    if (o->download_err != ERR_OK) {
        stop_threads(o);
        return NULL;
    }
    pthread_mutex_lock(&o->lock);
    o->is_verified = true;
    o->progress.total_bytes = o->spool.len;
    o->progress.phase = ORIGIN_UNPACKING;
    pthread_cond_broadcast(&o->changed);
    pthread_mutex_unlock(&o->lock);
    return NULL;
}

/* ---- the main thread ------------------------------------------------------------*/

static enum err read_spooled(void *arg, void *out, size_t max, size_t *got)
{
    struct origin *o = arg;
    struct origin_progress *p = &o->progress;
    uint64_t at, left;

    pthread_mutex_lock(&o->lock);
    at = p->consumed_bytes;
    while (p->spooled_bytes - at < WAKE_BYTES && !o->is_verified &&
           check_stop(o) == ERR_OK)
        pthread_cond_wait(&o->changed, &o->lock);
    left = p->spooled_bytes - at;
    *got = left < max ? (size_t)left : max;
    p->consumed_bytes += *got;
    pthread_mutex_unlock(&o->lock);
    return check_stop(o) == ERR_OK ? spool_read(&o->spool, at, out, *got)
                                   : ERR_CANCELLED;
}

static enum err write_unpacked(void *arg, const void *bytes, size_t len,
                               uint64_t offset)
{
    struct origin *o = arg;
    enum err e = ERR_OK;

    /* Other files go straight into the store. */
    if (offset == 0 && o->image_fd < 0 && o->cfg.unpacks &&
        extract_is_needed(&o->extract, bytes, len))
        e = unpack_open_temp(o->temp_dir, &o->image_fd);
    if (e == ERR_OK)
        e = o->image_fd >= 0 ? check_space(o) : check_stop(o);
    if (e != ERR_OK)
        return e;
    return o->image_fd >= 0 ? holes_write_at(o->image_fd, bytes, len, offset)
                            : store_add_write(o->result.add, bytes, len);
}

/* Whether a content coding must be removed is known only at the end of the download. */
static bool await_coding(struct origin *o)
{
    bool is_coded;

    pthread_mutex_lock(&o->lock);
    while ((o->progress.spooled_bytes == 0 || o->is_coded) && !o->is_verified &&
           check_stop(o) == ERR_OK)
        pthread_cond_wait(&o->changed, &o->lock);
    is_coded = o->is_verified && o->downloaded.is_coded;
    pthread_mutex_unlock(&o->lock);
    return is_coded;
}

/* Download and unpack at the same time. */
static enum err unpack_download(struct origin *o)
{
    struct unpack_config cfg = {.read = read_spooled,
                                .write = write_unpacked,
                                .arg = o,
                                .max_bytes = o->cfg.max_bytes};
    struct unpack_result unpacked = {0};
    pthread_t download;
    enum err e;

    pthread_mutex_lock(&o->lock);
    o->progress.total_bytes = o->spool.total;
    o->progress.spooled_bytes = o->spool.len;
    o->is_coded = o->spool.is_coded;
    pthread_mutex_unlock(&o->lock);
    if (pthread_create(&download, NULL, run_download, o) != 0)
        return ERR_LIMIT;
    cfg.copies = !o->cfg.unpacks && !await_coding(o);
    e = unpack_run(&cfg, &unpacked, &o->em);
    if (e != ERR_OK)
        stop_threads(o);
    pthread_join(download, NULL);
    if (o->download_err != ERR_OK && o->download_err != ERR_CANCELLED) {
        o->em = o->download_em;
        return o->download_err;
    }
    if (o->downloaded.is_unconfirmed)
        origin_add_note(o->result.note,
                        "Warning: the server stated no length, and the import "
                        "had no checksum, so the file may be incomplete.");
    o->result.checksum = o->downloaded.checksum;
    memcpy(o->result.etag, o->downloaded.etag, sizeof o->result.etag);
    o->result.compression = unpacked.compression;
    o->result.size = unpacked.size;
    return e;
}

static enum err extract_image(struct origin *o)
{
    struct extract_result result;
    enum err e;

    if (ftruncate(o->image_fd, (off_t)o->result.size) != 0)
        return err_from_errno(errno);
    e = extract_run(&o->extract, o->image_fd, &result, &o->em);
    origin_add_note(o->result.note, result.note);
    if (e == ERR_OK && result.fd >= 0) {
        close(o->image_fd);
        o->image_fd = result.fd;
    }
    return e;
}

/* The file is freed step by step, so that the disk never holds the image twice. */
static enum err add_raw(struct origin *o, int fd)
{
    enum err e = ERR_OK;
    struct stat st;

    if (fstat(fd, &st) != 0)
        return err_from_errno(errno);
    o->result.size = (uint64_t)st.st_size;
    for (uint64_t at = 0; at < o->result.size && e == ERR_OK; at += ADD_STEP) {
        uint64_t left = o->result.size - at;

        e = check_stop(o);
        if (e == ERR_OK)
            e = store_add_read(o->result.add, fd, at,
                               left < ADD_STEP ? left : ADD_STEP);
        (void)holes_punch(fd, at, at + ADD_STEP);
    }
    return e;
}

static enum err convert_image(struct origin *o)
{
    struct convert_config cfg = {.in = o->image_fd,
                                 .out = -1,
                                 .max_bytes = o->cfg.max_bytes,
                                 .poll = check_space,
                                 .arg = o};
    enum err e = unpack_open_temp(o->temp_dir, &cfg.out);

    pthread_mutex_lock(&o->lock);
    o->progress.phase = ORIGIN_CONVERTING;
    pthread_mutex_unlock(&o->lock);
    if (e == ERR_OK)
        e = convert_to_raw(&cfg, &o->result.converted_from, &o->em);
    if (e == ERR_OK && o->result.converted_from != NULL) {
        close(o->image_fd);
        o->image_fd = cfg.out;
    } else if (cfg.out >= 0) {
        close(cfg.out);
    }
    return e;
}

static enum err read_url(struct origin *o)
{
    enum err e = ERR_OK;

    if (o->cfg.converts || o->extract.member != NULL)
        e = unpack_open_temp(o->temp_dir, &o->image_fd);
    if (e == ERR_OK)
        e = unpack_download(o);
    return e == ERR_OK && o->image_fd >= 0 ? extract_image(o) : e;
}

/* ---- the layers of a registry -----------------------------------------------------*/

static void name_layer(const struct checksum *manifest, size_t index,
                       char out[static SPOOL_HEADER_SIZE])
{
    char digest[CHECKSUM_TEXT_SIZE];

    checksum_format(manifest, digest);
    snprintf(out, SPOOL_HEADER_SIZE, "%s/%zu", digest, index);
}

/* An earlier read has found no disk above the layer that the spool holds. */
static size_t find_spooled_layer(const struct origin *o,
                                 const struct checksum *manifest, size_t len)
{
    char part[SPOOL_HEADER_SIZE];

    for (size_t i = 0; i < len; i++) {
        name_layer(manifest, i, part);
        if (strcmp(part, o->spool.part) == 0)
            return i;
    }
    return 0;
}

/* Direct the next download at a layer. Bytes of another layer or manifest are discarded. */
static enum err select_layer(struct origin *o, const struct checksum *manifest,
                             const struct oci_manifest *m, size_t index)
{
    char part[SPOOL_HEADER_SIZE];
    enum err e = ERR_OK;

    name_layer(manifest, index, part);
    if (strcmp(part, o->spool.part) != 0) {
        spool_close(&o->spool);
        spool_remove(o->spool_path);
        e = spool_open(&o->spool, o->spool_path);
        memcpy(o->spool.part, part, sizeof part);
    }
    pthread_mutex_lock(&o->lock);
    o->is_verified = false;
    o->progress =
        (struct origin_progress){.received_bytes = o->progress.received_bytes};
    pthread_mutex_unlock(&o->lock);
    o->cfg.checksum = m->digests[index];
    return e == ERR_OK ? oci_session_locate(o->registry, &o->cfg.checksum,
                                            &o->url, &o->em)
                       : e;
}

/* An upper layer replaces the files of those below it, so the first disk from the top counts. */
static enum err read_container_disk(struct origin *o,
                                    const struct checksum *manifest,
                                    const struct oci_manifest *m)
{
    o->extract.folder = OCI_DISK_FOLDER;
    for (size_t i = find_spooled_layer(o, manifest, m->len); i < m->len; i++) {
        enum err e = select_layer(o, manifest, m, i);

        if (e == ERR_OK)
            e = unpack_open_temp(o->temp_dir, &o->image_fd);
        if (e == ERR_OK)
            e = unpack_download(o);
        if (e != ERR_OK)
            return e;
        e = extract_image(o);
        if (e != ERR_NOT_FOUND)
            return e;
        close(o->image_fd);
        o->image_fd = -1;
    }
    err_set(&o->em, "no layer of the image has %s",
            m->inner_member != NULL ? "that member"
                                    : "a disk in /" OCI_DISK_FOLDER);
    return ERR_INVALID;
}

static enum err read_registry(struct origin *o)
{
    struct download_config cfg = configure_download(o);
    struct checksum manifest = o->cfg.checksum;
    struct oci_manifest m;
    enum err e = oci_session_resolve(o->registry, &cfg, NULL, o->member,
                                     &manifest, &m, &o->em);

    if (e != ERR_OK)
        return e;
    o->extract.member = m.inner_member;
    origin_add_note(o->result.note, m.note);
    if (m.kind == OCI_IMAGE) {
        e = read_container_disk(o, &manifest, &m);
    } else {
        e = select_layer(o, &manifest, &m, 0);
        if (e == ERR_OK)
            e = read_url(o);
    }
    o->result.checksum = manifest;
    *o->result.etag = '\0';
    return e;
}

/* ---- a read -----------------------------------------------------------------------*/

static enum err read_file(struct origin *o)
{
    enum err e = spool_open(&o->spool, o->spool_path);

    snprintf(o->temp_dir, sizeof o->temp_dir, "%.*s./",
             (int)(path_last_part(o->spool_path) - o->spool_path),
             o->spool_path);
    o->extract = (struct extract_config){.opens_archives = o->cfg.extracts,
                                         .member = o->member,
                                         .needs_disk = o->cfg.converts,
                                         .temp_dir = o->temp_dir,
                                         .max_bytes = o->cfg.max_bytes,
                                         .poll = check_space,
                                         .arg = o};
    o->free_bytes = store_room(o->cfg.store);
    if (e == ERR_OK && o->cfg.converts)
        e = convert_check_installed(&o->em);
    if (e == ERR_OK)
        e = store_add_begin(o->cfg.store, &o->result.add);
    if (e == ERR_OK)
        e = o->registry != NULL ? read_registry(o) : read_url(o);
    if (e == ERR_OK && o->cfg.converts)
        e = convert_image(o);
    if (e == ERR_OK && o->image_fd >= 0)
        e = add_raw(o, o->image_fd);
    return e;
}

static void *run_read(void *arg)
{
    struct origin *o = arg;

    o->err = read_file(o);
    if (o->image_fd >= 0)
        close(o->image_fd);
    if (o->err != ERR_OK) {
        store_add_abort(o->result.add);
        o->result.add = NULL;
    }
    if (o->err == ERR_CANCELLED || o->err == ERR_UNREACHABLE ||
        origin_has_expired(o)) {
        /* After a failure, the previous state remains valid. */
        (void)!spool_save(&o->spool);
    } else if (o->err != ERR_OK) {
        spool_remove(o->spool_path);
    }
    spool_close(&o->spool);
    mailbox_post(o->mailbox, &o->end_mail);
    return NULL;
}

static void *run_resolve(void *arg)
{
    struct origin *o = arg;
    struct download_config cfg = configure_download(o);
    struct oci_manifest manifest;

    o->err = o->registry != NULL
                 ? oci_session_resolve(o->registry, &cfg, o->arch, o->member,
                                       &o->result.checksum, &manifest, &o->em)
                 : download_checksum(&cfg, &o->sums, &o->result.checksum,
                                     o->result.signer, &o->em);
    if (o->registry != NULL)
        oci_session_note(o->registry, o->result.note);
    mailbox_post(o->mailbox, &o->end_mail);
    return NULL;
}

/* ---- the loop ---------------------------------------------------------------------*/

/* All origins share the limit of one peer. Without memory for the flow, this piece is not
 * limited. */
static void count_piece(void *arg)
{
    static const struct node_id any_origin;
    struct origin *o = arg;

    pthread_mutex_lock(&o->lock);
    if (o->cfg.limits != NULL && o->flow.limits == NULL)
        (void)!limit_flow_open(o->cfg.limits, &o->flow, LIMIT_DOWN, &any_origin,
                               &o->remote, o->cfg.limit, count_piece, o);
    if (o->reported > 0 && limit_take(&o->flow, o->reported)) {
        size_t size = limit_piece(&o->flow);

        o->piece_size = size < PIECE_MAX ? size : PIECE_MAX;
        o->reported = 0;
        pthread_cond_broadcast(&o->changed);
    }
    pthread_mutex_unlock(&o->lock);
}

static void free_origin(struct origin *o)
{
    limit_flow_close(&o->flow);
    loop_defer_cancel(&o->end);
    mailbox_free(o->mailbox);
    pthread_cond_destroy(&o->changed);
    pthread_mutex_destroy(&o->lock);
    free(o->allowed_hosts);
    free(o->spool_path);
    free(o->if_none_match);
    free(o->headers);
    free(o->member);
    free(o->arch);
    oci_session_free(o->registry);
    buf_clear(&o->keyring);
    free(o);
}

static void explain_no_space(struct origin *o)
{
    const struct origin_progress *p = &o->progress;

    err_set(&o->em,
            "the node has no space for the file, on its disk or within its "
            "quota: the download has %s%" PRIu64 " bytes%s, and %" PRIu64
            " bytes are free",
            p->total_bytes == 0 ? "at least " : "",
            p->total_bytes == 0 ? p->spooled_bytes : p->total_bytes,
            o->cfg.unpacks ? " before any unpacking" : "", o->free_bytes);
}

static void explain_failure(struct origin *o)
{
    if (o->err == ERR_CANCELLED)
        err_set(&o->em, "the import was stopped");
    else if (o->err == ERR_NO_SPACE)
        explain_no_space(o);
    else if (o->err == ERR_TOO_LARGE && *o->em.text == '\0')
        err_set(&o->em, "the file is larger than blobs.max_size");
    else if (*o->em.text == '\0')
        err_set(&o->em, "the node cannot store the file: %s", err_text(o->err));
}

static void finish_read(struct defer *d)
{
    struct origin *o = LIST_ENTRY(d, struct origin, end);

    pthread_join(o->thread, NULL);
    /* The callback may free the transfer's limit. */
    limit_flow_close(&o->flow);
    if (o->err == ERR_OK && o->is_stopped) {
        store_add_abort(o->result.add);
        o->err = ERR_CANCELLED;
    }
    if (o->err == ERR_OK) {
        o->cfg.done(ERR_OK, &o->result, "", o->cfg.arg);
    } else {
        explain_failure(o);
        o->cfg.done(o->err, NULL, o->em.text, o->cfg.arg);
    }
    free_origin(o);
}

/* The end is deferred, because a mailbox cannot be freed from its callback. */
static void on_mail(struct mail *m, void *arg)
{
    struct origin *o = arg;

    if (o->is_closing)
        return;
    if (m == &o->piece_mail)
        count_piece(o);
    else
        loop_defer(o->cfg.loop, &o->end);
}

static enum err parse_checked(const char *text,
                              const struct host_policy *policy, struct url *out,
                              struct errmsg *em)
{
    struct oci_reference ref;
    enum err e = oci_is_reference(text)
                     ? oci_parse_reference(text, out, &ref, em)
                     : url_parse(text, NULL, out, em);

    if (e == ERR_OK && policy != NULL)
        e = request_check_host(policy, out, NULL, em);
    return e;
}

static bool copy_string(const char *text, char **out)
{
    *out = text != NULL ? strdup(text) : NULL;
    return text == NULL || *out != NULL;
}

/* The caller clears `out`, also after a failure. */
static enum err decode_keyring(const char *text, struct buf *out)
{
    size_t len = strlen(text);
    enum err e;

    buf_init(out, ORIGIN_KEYRING_MAX + 3);
    e = len > 0 ? buf_reserve(out, len / 4 * 3 + 3) : ERR_PARSE;
    if (e == ERR_OK)
        e = base64_parse(text, len, out->ptr, &out->len);
    return e == ERR_OK && out->len == 0 ? ERR_PARSE : e;
}

enum err origin_check_keyring(const char *keyring)
{
    struct buf keys;
    enum err e = decode_keyring(keyring, &keys);

    buf_clear(&keys);
    return e;
}

static enum err start_thread(const struct origin_config *cfg,
                             void *(*run)(void *arg), const char *sums_url,
                             struct origin **out, struct errmsg *em)
{
    struct origin *o = calloc(1, sizeof *o);
    enum err e;

    if (o == NULL)
        return ERR_NOMEM;
    o->cfg = *cfg;
    o->image_fd = -1;
    o->end.fn = finish_read;
    pthread_mutex_init(&o->lock, NULL);
    pthread_cond_init(&o->changed, NULL);
    e = parse_checked(cfg->url, &cfg->policy, &o->url, em);
    if (e == ERR_OK && oci_is_reference(cfg->url))
        e = oci_session_new(cfg->url, cfg->headers, &o->registry, em);
    if (e == ERR_OK && sums_url != NULL)
        e = parse_checked(sums_url, &cfg->policy, &o->sums, em);
    if (e == ERR_OK && cfg->keyring != NULL)
        e = decode_keyring(cfg->keyring, &o->keyring);
    if (e == ERR_OK &&
        (!copy_string(cfg->policy.allowed_hosts, &o->allowed_hosts) ||
         !copy_string(cfg->if_none_match, &o->if_none_match) ||
         !copy_string(cfg->headers, &o->headers) ||
         !copy_string(cfg->member, &o->member) ||
         !copy_string(cfg->arch, &o->arch) ||
         !copy_string(cfg->spool, &o->spool_path)))
        e = ERR_NOMEM;
    o->cfg.policy.allowed_hosts = o->allowed_hosts;
    o->cfg.if_none_match = o->if_none_match;
    o->cfg.headers = o->headers;
    o->cfg.member = o->member;
    o->cfg.arch = o->arch;
    o->cfg.keyring = NULL;
    o->cfg.unpacks |= cfg->converts;
    o->cfg.url = o->url.text;
    o->cfg.spool = o->spool_path;
    if (e == ERR_OK)
        e = mailbox_new_loop(cfg->loop, on_mail, o, &o->mailbox);
    if (e == ERR_OK && pthread_create(&o->thread, NULL, run, o) != 0)
        e = ERR_LIMIT;
    if (e != ERR_OK) {
        free_origin(o);
        return e;
    }
    pthread_setname_np(o->thread, "firn-import");
    *out = o;
    return ERR_OK;
}

enum err origin_start(const struct origin_config *cfg, struct origin **out,
                      struct errmsg *em)
{
    assert(cfg->store != NULL && cfg->spool != NULL && cfg->max_bytes > 0);
    return start_thread(cfg, run_read, NULL, out, em);
}

enum err origin_resolve(const struct origin_config *cfg, const char *sums_url,
                        struct origin **out, struct errmsg *em)
{
    assert((sums_url == NULL) == oci_is_reference(cfg->url));
    return start_thread(cfg, run_resolve, sums_url, out, em);
}

void origin_get_progress(const struct origin *o, struct origin_progress *out)
{
    pthread_mutex_t *lock = (pthread_mutex_t *)&o->lock;

    pthread_mutex_lock(lock);
    *out = o->progress;
    out->is_writing = atomic_load(&o->is_writing);
    out->is_receiving = !out->is_writing && o->reported == 0;
    if (o->reported > 0)
        (void)limit_find_binding(&o->flow, &out->limit);
    pthread_mutex_unlock(lock);
}

void origin_stop(struct origin *o)
{
    o->is_stopped = true;
    stop_threads(o);
}

void origin_close(struct origin *o)
{
    if (o == NULL)
        return;
    stop_threads(o);
    pthread_join(o->thread, NULL);
    o->is_closing = true;
    (void)mailbox_drain(o->mailbox);
    store_add_abort(o->result.add);
    free_origin(o);
}

bool origin_has_expired(const struct origin *o)
{
    return o->downloaded.has_expired;
}

void origin_add_note(char note[static ERRMSG_MAX], const char *sentences)
{
    char text[2 * ERRMSG_MAX];

    snprintf(text, sizeof text, "%s%s%s", note,
             *note != '\0' && *sentences != '\0' ? " " : "", sentences);
    utf8_copy_text(note, ERRMSG_MAX, text, strlen(text));
}

void origin_move_spool(const char *from, const char *to)
{
    spool_move(from, to);
}

void origin_remove_spool(const char *spool)
{
    spool_remove(spool);
}

bool origin_names_disk(const char *url)
{
    char path[URL_SIZE];

    snprintf(path, sizeof path, "%.*s", (int)strcspn(url, "?#"), url);
    return disk_choice_is_disk_name(path_last_part(path));
}

size_t origin_etag_len(const char *etag)
{
    const char *mark = strstr(etag, ETAG_RESOURCE_MARK);

    return mark != NULL ? (size_t)(mark - etag) : strlen(etag);
}

static bool is_reserved_header(const char *name)
{
    static const char *const names[] = {
        "Host", "Range",   "Accept-Encoding", "Content-Length",   "Connection",
        "TE",   "Upgrade", "Expect",          "Transfer-Encoding"};

    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        if (strcasecmp(name, names[i]) == 0)
            return true;
    }
    return strncasecmp(name, "If-", 3) == 0 ||
           strncasecmp(name, "Proxy-", 6) == 0;
}

enum err origin_check_header(const char *name, const char *value,
                             struct errmsg *em)
{
    bool is_valid = *name != '\0' && value[strspn(value, " ")] != '\0';

    for (const char *c = name; *c != '\0'; c++)
        is_valid &= isalnum((unsigned char)*c) || strchr("-_.", *c) != NULL;
    for (const char *c = value; *c != '\0'; c++)
        is_valid &= *c >= ' ' && *c <= '~';
    if (!is_valid)
        err_set(em, "a header must have a name of letters, digits and \"-\", "
                    "and a value of printable ASCII characters");
    else if (is_reserved_header(name))
        err_set(em, "the headers for hosts, ranges, conditions, encodings, "
                    "connections and proxies cannot be set");
    else
        return ERR_OK;
    return ERR_INVALID;
}

enum err origin_check_url(const char *url, const struct host_policy *policy,
                          struct origin_url *out, struct errmsg *em)
{
    struct url *u = malloc(sizeof *u);
    enum err e = u != NULL ? parse_checked(url, policy, u, em) : ERR_NOMEM;

    if (e == ERR_OK && out != NULL) {
        const char *name = path_last_part(u->path);

        memcpy(out->redacted, u->redacted, sizeof out->redacted);
        utf8_copy_text(out->name, sizeof out->name, name, strlen(name));
    }
    free(u);
    return e;
}
