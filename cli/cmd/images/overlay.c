/* firn images overlay: create an empty qcow2 file whose backing file is the NBD or
 * HTTP address of an image. The file has four parts, each aligned to a qcow2 cluster:
 *
 *     header, with the backing format and the backing file name
 *     refcount table, with one entry
 *     refcount block, which counts the clusters of these four parts
 *     L1 table, all zeros: every read goes to the backing file */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/shell.h"
#include "base/subprocess.h"
#include "cli/client/doubt.h"
#include "cli/client/fleet_view.h"
#include "cli/client/signer.h"
#include "cli/cmd/images/images.h"
#include "cli/util/secret.h"
#include "images/image_format.h"

#define CLUSTER_BITS 16
#define CLUSTER ((size_t)1 << CLUSTER_BITS)
#define L1_AT (3 * CLUSTER)
#define L1_ENTRY_SPAN ((uint64_t)CLUSTER / 8 * CLUSTER) /* bytes of the disk */
#define HEADER_BYTES 104
#define BACKING_FORMAT_EXTENSION 0xe2792aca
#define BACKING_AT 512

/* The limits of qemu. */
#define BACKING_MAX 1023
#define DISK_MAX ((UINT64_C(32) << 20) / 8 * L1_ENTRY_SPAN)

/* Seconds for which qemu waits for an HTTP read, or for the NBD server to return; the node
 * waits as long for its peers. With qemu's defaults, a restart causes disk errors. */
#define READ_TIMEOUT_S 600
/* Seconds for which a starting VM waits for the NBD server. qemu also retries after a permanent
 * error, such as a missing permission, and reports the error only after this time. */
#define OPEN_TIMEOUT_S 120
/* The first major version of qemu with that option. Earlier ones refuse a file that has it. */
#define OPEN_TIMEOUT_QEMU 7
/* Seconds for which the node waits for the header of a signed image. */
#define HEADER_TIMEOUT_S "30"

struct overlay {
    const char *file;
    const char *token;  /* NULL: none */
    const char *driver; /* qemu's name for the format of the image */
    uint64_t disk_bytes;
    char base[IMAGE_BASE_SIZE];
    struct path url;  /* without the token */
    bool is_loopback; /* the address is on this host */
    struct addr here; /* that address, if `is_loopback` */
    bool is_temporary;
    bool has_nbd;
    bool has_old_qemu;   /* if `has_nbd`: the overlay lacks open-timeout */
    struct path nbd_url; /* if `has_nbd` */
    char *backing;
    json_t *registration; /* NULL: the node has not registered the file */
};

/* ---- the backing file ---- */

/* Open the disk with the credentials that qemu will use; this client's own may
 * allow much more. The request counts as a read, so the node keeps the disk for
 * a day even if the VM has not started. Only an authorisation error fails the
 * check, because the image's source may be offline. */
static enum err check_access(struct cli *c, struct overlay *v,
                             const json_t *image, struct errmsg *em)
{
    reply_auto_t reply = {0};
    struct http_login *login;
    struct http *h;
    path_auto_t p = {0};
    enum err e = http_new(v->base, &h, em);

    if (e != ERR_OK)
        return e;
    v->is_loopback = http_is_here(h, &v->here);
    login = http_login(h);
    snprintf(login->token, sizeof login->token, "%s",
             v->token != NULL ? v->token : "");
    snprintf(login->pin, sizeof login->pin, "%s",
             v->is_loopback ? LOGIN_ANY_PIN : http_login(c->http)->pin);
    image_disk_url(&p, "", image, "0.1");
    e = http_send(h,
                  &(struct http_request){.method = "HEAD",
                                         .path = path_text(&p),
                                         .stall_s = API_STALL_S},
                  &reply, em);
    if (e == ERR_OK && (reply.status == 401 || reply.status == 403)) {
        err_set(em,
                "%s\nCreate one with `firn token new vm --scope images:read`, "
                "and pass it with --token-file.",
                v->token == NULL
                    ? "The VM needs a token to read from this node."
                    : "This token may not read images.");
        e = ERR_REFUSED;
    }
    http_free(h);
    return e;
}

/* firn may know the node's certificate by its pin, but qemu relies on the authorities of this host. */
static enum err check_certificate(const struct overlay *v, struct errmsg *em)
{
    reply_auto_t reply = {0};
    struct http *h;
    enum err e = http_new(v->base, &h, em);

    if (e != ERR_OK)
        return e;
    *http_login(h) = (struct http_login){0};
    e = http_send(h,
                  &(struct http_request){.method = "HEAD",
                                         .path = "/livez",
                                         .stall_s = API_STALL_S},
                  &reply, em);
    http_free(h);
    if (e != ERR_AUTH)
        return e;
    err_set(em,
            "qemu could not read the disk, because this host does not trust "
            "the certificate of %s.\nRun a node on this host, or set "
            "http.tls_cert on the node to a certificate that this host trusts.",
            v->base);
    return ERR_REFUSED;
}

/* Driver options can be part of a backing file name only in the JSON form. Releases `options`. */
static enum err set_backing(struct overlay *v, json_t *options,
                            struct errmsg *em)
{
    v->backing = json_dumps(options, JSON_COMPACT);
    json_decref(options);
    if (v->backing == NULL)
        return ERR_NOMEM;
    if (strlen("json:") + strlen(v->backing) <= BACKING_MAX)
        return ERR_OK;
    err_set(em, "The URL of the image is too long for a qcow2 file.");
    return ERR_TOO_LARGE;
}

/* qemu completes a read only after its read-ahead has arrived, so read-ahead is
 * disabled; the node reads ahead itself. */
static enum err make_backing(struct overlay *v, struct errmsg *em)
{
    const char *url = path_text(&v->url), *host;
    bool has_tls = strncmp(v->base, "https:", 6) == 0;
    char address[ADDR_TEXT_SIZE];
    json_t *options;
    path_auto_t p = {0};

    if (url == NULL)
        return ERR_NOMEM;
    host = strstr(url, "://");
    host = host != NULL ? host + 3 : url;
    path_start(&p, has_tls ? "https://" : "http://");
    if (v->token != NULL) {
        path_fixed(&p, "vm:");
        path_segment(&p, v->token);
        path_fixed(&p, "@");
    }
    /* Use the numeric address: "localhost" has two, and qemu might send the
     * token to the wrong one. */
    if (v->token != NULL && v->is_loopback) {
        addr_format(&v->here, address);
        path_fixed(&p, address);
        host += strcspn(host, "/");
    }
    path_fixed(&p, host);
    /* No certificate authority signs a certificate for the loopback address. */
    options = json_pack("{s:{s:s, s:s, s:i, s:i, s:o*}}", "file", "driver",
                        has_tls ? "https" : "http", "url", path_text(&p),
                        "timeout", READ_TIMEOUT_S, "readahead", 0, "sslverify",
                        has_tls && v->is_loopback ? json_false() : NULL);
    return set_backing(v, options, em);
}

static enum err use_http(struct cli *c, struct overlay *v, const json_t *image,
                         struct errmsg *em)
{
    enum err e = image_base_url(c, v->base, em);

    if (e == ERR_OK)
        e = check_access(c, v, image, em);
    if (e == ERR_OK && !v->is_loopback && http_login(c->http)->pin[0] != '\0')
        e = check_certificate(v, em);
    if (e != ERR_OK)
        return e;
    image_disk_url(&v->url, v->base, image, NULL);
    return make_backing(v, em);
}

/* As in check_access(), the request makes the node keep the disk until the VM starts. */
static enum err start_lease(struct cli *c, const json_t *image,
                            struct errmsg *em)
{
    reply_auto_t reply = {0};
    path_auto_t p = {0};
    enum err e;

    image_disk_url(&p, "", image, "0.1");
    e = http_send(c->http,
                  &(struct http_request){.method = "HEAD",
                                         .path = path_text(&p),
                                         .stall_s = API_STALL_S},
                  &reply, em);
    /* The node's own refusal concerns only HTTP. */
    return e == ERR_OK && reply.is_foreign ? api_problem(&reply, em) : e;
}

/* The major version of the qemu-img in PATH, which stands for the qemu of this host; 0: unknown. */
static unsigned long find_qemu_version(void)
{
    static const char prefix[] = "qemu-img version ";
    char program[PATH_MAX], text[64] = "";
    int out = memfd_create("version", MFD_CLOEXEC);
    struct subprocess p = {
        .argv = (const char *const[]){program, "--version", NULL},
        .fds = {out, out},
        .fds_len = 3,
        .poll = interrupt_poll};

    if (out < 0)
        return 0;
    if (subprocess_find("qemu-img", program) && subprocess_run(&p) == ERR_OK)
        (void)!pread(out, text, sizeof text - 1, 0);
    close(out);
    return strncmp(text, prefix, strlen(prefix)) == 0
               ? strtoul(text + strlen(prefix), NULL, 10)
               : 0;
}

static bool hint_base_url(struct cli *c, struct overlay *v)
{
    return image_base_url(c, v->base, NULL) == ERR_OK;
}

static enum err use_nbd(struct cli *c, struct overlay *v, const json_t *image,
                        struct errmsg *em)
{
    struct image_nbd nbd;
    unsigned long qemu;
    enum err e = image_nbd_find(image, &nbd, em);

    if (e == ERR_OK && !http_is_here(c->http, &(struct addr){0})) {
        err_set(em, "NBD works only on the host of the node.");
        e = ERR_UNSUPPORTED;
    }
    if (e == ERR_OK)
        e = image_nbd_check(&nbd, em);
    if (e != ERR_OK)
        return e;
    v->has_nbd = true;
    e = start_lease(c, image, em);
    if (e != ERR_OK)
        return e;
    qemu = find_qemu_version();
    v->has_old_qemu = qemu > 0 && qemu < OPEN_TIMEOUT_QEMU;
    image_nbd_url(&v->nbd_url, &nbd);
    /* The JSON output also has the HTTP address, unless the node has none. */
    if (c->json && hint_base_url(c, v))
        image_disk_url(&v->url, v->base, image, NULL);
    else
        image_nbd_url(&v->url, &nbd);
    return set_backing(
        v,
        json_pack("{s:{s:s, s:{s:s, s:s}, s:s, s:i, s:o*}}", "file", "driver",
                  "nbd", "server", "type", "unix", "path", nbd.socket, "export",
                  nbd.export, "reconnect-delay", READ_TIMEOUT_S, "open-timeout",
                  v->has_old_qemu ? NULL : json_integer(OPEN_TIMEOUT_S)),
        em);
}

static enum err choose_backing(struct cli *c, const struct opts *o,
                               struct overlay *v, const json_t *image,
                               struct errmsg *em)
{
    struct errmsg why = {0};
    enum err e;

    if (opts_has(o, "nbd"))
        return use_nbd(c, v, image, em);
    if (opts_has(o, "http") || v->token != NULL)
        return use_http(c, v, image, em);
    e = use_nbd(c, v, image, &why);
    if (v->has_nbd) {
        err_set(em, "%s", why.text);
        return e;
    }
    if (e != ERR_UNSUPPORTED)
        cli_note(c, "%s\nThe overlay uses HTTP instead.", why.text);
    return use_http(c, v, image, em);
}

/* ---- the file ---- */

static void put_be(uint8_t *at, size_t len, uint64_t value)
{
    for (; len-- > 0; value >>= 8)
        at[len] = (uint8_t)value;
}

/* Fills the zeroed first L1_AT bytes of the file, and returns its size. */
static uint64_t format_qcow2(const struct overlay *v, uint8_t *out)
{
    uint64_t entries = (v->disk_bytes + L1_ENTRY_SPAN - 1) / L1_ENTRY_SPAN;
    uint64_t clusters = (L1_AT + entries * 8 + CLUSTER - 1) / CLUSTER;
    int len = snprintf((char *)out + BACKING_AT, BACKING_MAX + 1, "json:%s",
                       v->backing);

    put_be(out, 4, 0x514649fb); /* "QFI\xfb" */
    put_be(out + 4, 4, 3);      /* version */
    put_be(out + 8, 8, BACKING_AT);
    put_be(out + 16, 4, (uint64_t)len);
    put_be(out + 20, 4, CLUSTER_BITS);
    put_be(out + 24, 8, v->disk_bytes);
    put_be(out + 36, 4, entries);
    put_be(out + 40, 8, L1_AT);
    put_be(out + 48, 8, CLUSTER); /* the refcount table */
    put_be(out + 56, 4, 1);       /* its length in clusters */
    put_be(out + 96, 4, 4);       /* a refcount has 2^4 bits */
    put_be(out + 100, 4, HEADER_BYTES);
    put_be(out + HEADER_BYTES, 4, BACKING_FORMAT_EXTENSION);
    put_be(out + HEADER_BYTES + 4, 4, strlen(v->driver));
    memcpy(out + HEADER_BYTES + 8, v->driver, strlen(v->driver) + 1);

    put_be(out + CLUSTER, 8, 2 * CLUSTER);
    for (uint64_t i = 0; i < clusters; i++)
        put_be(out + 2 * CLUSTER + 2 * i, 2, 1);
    return clusters * CLUSTER;
}

/* An existing file is never replaced, because it may hold a VM's data. */
static enum err write_overlay(const struct overlay *v, struct errmsg *em)
{
    static uint8_t head[L1_AT];
    uint64_t size = format_qcow2(v, head);
    int fd = open(v->file, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
                  v->token != NULL ? 0600 : 0666);
    int failure = 0;

    if (fd < 0 && errno == EEXIST) {
        err_set(em, "%s already exists. Remove it, or choose another name.",
                v->file);
        return ERR_EXISTS;
    }
    if (fd >= 0)
        errno = ENOSPC; /* the cause of a short write */
    if (fd < 0 || write(fd, head, sizeof head) != (ssize_t)sizeof head ||
        ftruncate(fd, (off_t)size) != 0 || fsync(fd) != 0)
        failure = errno;
    if (fd >= 0)
        close(fd);
    if (failure == 0)
        return ERR_OK;
    if (fd >= 0)
        unlink(v->file);
    err_set(em, "Cannot create %s: %s.", v->file, strerror(failure));
    return err_from_errno(failure);
}

/* ---- the size of the disk ---- */

struct remote_disk {
    struct cli *c;
    struct path path;
    struct errmsg *em;
};

static enum err read_remote(void *arg, uint64_t at, void *out, size_t len)
{
    struct remote_disk *d = arg;
    reply_auto_t reply = {0};
    char range[64];
    enum err e;

    if (len == 0)
        return ERR_OK;
    snprintf(range, sizeof range, "bytes=%" PRIu64 "-%" PRIu64, at,
             at + len - 1);
    e = http_send(d->c->http,
                  &(struct http_request){.method = "GET",
                                         .path = path_text(&d->path),
                                         .range = range,
                                         .stall_s = API_STALL_S},
                  &reply, d->em);
    if (e == ERR_OK)
        e = api_problem(&reply, d->em);
    if (e == ERR_OK && reply.body.len != len)
        e = ERR_PROTO;
    if (e == ERR_OK)
        memcpy(out, reply.body.ptr, len);
    return e;
}

/* No signature covers `virtual_size`. Any member could change it, and thereby truncate the VM's
 * disk. For a signed version, the size is therefore read from the content. */
static enum err read_size(struct cli *c, const json_t *image, bool is_raw,
                          uint64_t *out, struct errmsg *em)
{
    uint64_t file_size = api_u64(image, "size", 0);
    struct remote_disk d = {.c = c, .em = em};
    struct image_format_info info;
    enum err e;

    *out = api_u64(image, "virtual_size", file_size);
    if (is_raw || !signers_are_trusted(image))
        return ERR_OK;
    image_disk_url(&d.path, "", image, HEADER_TIMEOUT_S);
    e = image_format_read_headers(read_remote, &d, file_size, &info, em);
    path_clear(&d.path);
    *out = info.virtual_size;
    if (e != ERR_OK)
        err_wrap(em, "Cannot read the disk size from the signed image");
    return e == ERR_INVALID ? ERR_PARSE : e; /* the command line is valid */
}

/* ---- the command ---- */

static enum err read_disk(struct cli *c, struct overlay *v, const json_t *image,
                          struct errmsg *em)
{
    /* qemu has no driver "iso": such an image is a raw disk. */
    static const char *const drivers[][2] = {{"raw", "raw"},
                                             {"iso", "raw"},
                                             {"qcow2", "qcow2"},
                                             {"vmdk", "vmdk"},
                                             {"vhdx", "vhdx"}};
    uint64_t size = 0;
    enum err e = ERR_OK;

    if (*api_str(image, "archive") != '\0') {
        err_set(em,
                "%s:%s is compressed or an archive, from which no VM can "
                "start. If it contains a disk, add it again with --unpack or "
                "--member.",
                api_str(image, "name"), api_str(image, "version"));
        return ERR_UNSUPPORTED;
    }
    for (size_t i = 0; i < sizeof drivers / sizeof *drivers; i++)
        if (strcmp(api_str(image, "format"), drivers[i][0]) == 0)
            v->driver = drivers[i][1];
    if (v->driver != NULL)
        e = read_size(c, image, strcmp(v->driver, "raw") == 0, &size, em);
    if (e != ERR_OK)
        return e;
    if (v->driver == NULL || size > DISK_MAX) {
        err_set(em, "The %s of this image is not supported for an overlay.",
                v->driver == NULL ? "format" : "size");
        return ERR_UNSUPPORTED;
    }
    v->disk_bytes = (size + 511) / 512 * 512;
    return ERR_OK;
}

/* The file stays after a failure, because a lost request may have registered it, and because a host with
 * a full disk may need to start the VM anyway. A temporary overlay can do without a registration: the
 * node keeps its base for a day after each read. */
static enum err register_overlay(struct cli *c, struct overlay *v,
                                 const json_t *image, struct errmsg *em)
{
    struct errmsg why = {0};
    struct image_ref base;
    bool is_refused;
    enum err e;

    snprintf(base.name, sizeof base.name, "%s", api_str(image, "name"));
    snprintf(base.version, sizeof base.version, "%s",
             api_str(image, "version"));
    e = image_register_overlay(c, &base, api_str(image, "hash"), v->file,
                               v->is_temporary, &v->registration, &why);
    if (e == ERR_OK)
        return ERR_OK;
    if (*why.text == '\0')
        err_set(&why, "%s", err_text(e));
    is_refused = doubt_is_empty(http_doubt(c->http));
    if (is_refused && v->is_temporary) {
        cli_warn("%s is not registered, so its base is kept only while it is "
                 "in use.\n%s",
                 v->file, why.text);
        return ERR_OK;
    }
    err_set(em,
            "%s was created, but %s registered: %s\nTo protect its base, run "
            "`firn images overlay --register %s:%s %s`.",
            v->file, is_refused ? "is not" : "may not be", why.text, base.name,
            base.version, shell_word(v->file).text);
    return e;
}

static enum err print_overlay(struct cli *c, struct overlay *v,
                              const json_t *image)
{
    const char *name = api_str(image, "name");
    const char *version = api_str(image, "version");
    json_auto_t *result = NULL;

    cli_note(c, "Created %s, an overlay of %s:%s.", v->file, name, version);
    if (v->registration != NULL)
        image_note_if_hidden(c, v->registration);
    if (v->has_nbd)
        cli_note(
            c, "It reads through NBD, so the user of qemu needs access to %s.",
            api_str(image, "nbd_socket"));
    if (v->has_old_qemu)
        cli_note(c, "The qemu of this host is older than 7.0, so the node must "
                    "be running when the VM starts.");
    if (!c->json)
        return ERR_OK;
    result = json_pack("{s:s, s:s, s:s, s:s, s:s, s:s*, s:O*}", "name", name,
                       "version", version, "hash", api_str(image, "hash"),
                       "url", path_text(&v->url), "backing_format", v->driver,
                       "nbd_url", v->has_nbd ? path_text(&v->nbd_url) : NULL,
                       "registration", v->registration);
    return result != NULL ? cli_print_json(result) : ERR_NOMEM;
}

/* `out` stays empty if no option gives a token. */
static enum err read_token(const struct opts *o, char out[static SECRET_SIZE],
                           struct errmsg *em)
{
    const char *arg = opts_value(o, "token");
    const char *file = opts_value(o, "token-file");
    enum err e = ERR_OK;

    if (arg != NULL && file != NULL) {
        err_set(em, "Use either --token or --token-file.");
        return ERR_INVALID;
    }
    if (arg != NULL)
        e = secret_from_arg(arg, "token", out, em);
    else if (file != NULL)
        e = secret_from_file(file, "token", out, em);
    /* `firn token new` may append the pin of the certificate. */
    if (e == ERR_OK)
        out[strcspn(out, ". \r\n")] = '\0';
    return e;
}

static enum err create_overlay(struct cli *c, const struct opts *o,
                               struct image_ref *ref, const char *file,
                               struct errmsg *em)
{
    struct overlay v = {.file = file, .is_temporary = opts_has(o, "temporary")};
    char token[SECRET_SIZE] = "";
    json_auto_t *image = NULL;
    enum err e = ERR_OK;

    if (strcmp(v.file, "-") == 0) {
        err_set(em, "An overlay must be a file; it cannot be written to "
                    "standard output.");
        e = ERR_INVALID;
    }
    if (e == ERR_OK)
        e = read_token(o, token, em);
    v.token = *token != '\0' ? token : NULL;
    if (e == ERR_OK && opts_has(o, "nbd") &&
        (opts_has(o, "http") || v.token != NULL)) {
        err_set(em, "--nbd cannot be combined with --http or a token.");
        e = ERR_INVALID;
    }
    http_skip_fleet_view(c->http, true);
    if (e == ERR_OK)
        e = image_find_for_vm(c, ref, &image, em);
    if (e == ERR_OK)
        e = read_disk(c, &v, image, em);
    if (e == ERR_OK)
        e = choose_backing(c, o, &v, image, em);
    if (e == ERR_OK)
        e = write_overlay(&v, em);
    if (e == ERR_OK)
        e = register_overlay(c, &v, image, em);
    if (e == ERR_OK)
        e = print_overlay(c, &v, image);
    path_clear(&v.url);
    path_clear(&v.nbd_url);
    free(v.backing);
    json_decref(v.registration);
    return e;
}

static enum err unregister_one(struct cli *c, const struct opts *o,
                               const char *word, struct errmsg *em)
{
    return image_unregister_overlay(c, word, em);
}

enum err cmd_images_overlay(struct cli *c, const struct opts *o,
                            struct errmsg *em)
{
    size_t last = opts_args(o) - 1;
    const char *file = opts_arg(o, last);
    struct image_ref ref;
    enum err e = ERR_INVALID;

    if (opts_has(o, "unregister") && opts_has(o, "register"))
        err_set(em, "Use either --register or --unregister.");
    else if (opts_has(o, "unregister"))
        return cli_each(c, o, 0, "images overlay", unregister_one);
    else if (last < 1 || last > 2)
        err_set(em, "Give an image and a file, as in `firn images overlay "
                    "debian:12.4 vm.qcow2`.");
    else
        e = image_ref_read(opts_arg(o, 0), last > 1 ? opts_arg(o, 1) : NULL,
                           &ref, em);
    if (e == ERR_OK)
        e = opts_has(o, "register")
                ? image_register_existing(c, &ref, file,
                                          opts_has(o, "temporary"), em)
                : create_overlay(c, o, &ref, file, em);
    return cli_result(e, em, "images overlay %s", opts_arg(o, 0));
}
