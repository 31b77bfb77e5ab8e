/* firn images add, and the publishing step of `firn images commit`.
 *
 * check_version() first ensures that the version is new or has the same
 * content. A local file is then uploaded. Any other argument is resolved as in
 * `firn get`, fetched to the node if necessary, and added by its hash. A URL is
 * imported by the node.
 *
 * A signature is sent with the request that publishes the version, so no node sees the version
 * unsigned. It never covers a hash that another node has named. */
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/shell.h"
#include "base/text.h"
#include "cli/client/device.h"
#include "cli/client/download.h"
#include "cli/client/failover.h"
#include "cli/client/infile.h"
#include "cli/client/infile_unpack.h"
#include "cli/client/resolve.h"
#include "cli/client/signer.h"
#include "cli/client/upload.h"
#include "cli/cmd/get.h"
#include "cli/cmd/images/images.h"
#include "cli/cmd/import.h"
#include "cli/cmd/labels.h"
#include "cli/util/human.h"
#include "cli/util/table.h"
#include "images/image_compression.h"
#include "images/image_name.h"

#define SIZE_UNKNOWN UINT64_MAX
#define REPLICA_POLL_MS 200
#define REPLICA_STALL_MS 60000

/* ---- the arguments of add ---- */

struct add_request {
    struct image_ref ref;
    const char *file;         /* as typed */
    bool is_file;             /* `file` is a local file or standard input */
    bool is_unpacked;         /* --unpack, --member or --convert */
    uint64_t size;            /* or SIZE_UNKNOWN */
    struct resolved resolved; /* valid unless `is_file` */
    char labels[4096];        /* "KEY=VALUE,KEY=VALUE" */
    const char *url;          /* or NULL; `file` is then `public_url` */
    char public_url[IMPORT_URL_SIZE];
    json_t *replicas;      /* of --copies, or NULL */
    struct signer *signer; /* or NULL */
    const json_t *parent;  /* of a commit, or NULL */
    bool exists;           /* check_version() has found the version */
};

/* Accepts "KEY=VALUE", or several such pairs separated by commas. */
static bool is_label(const char *text)
{
    for (;; text++) {
        size_t key = strcspn(text, "=,");

        if (key == strspn(text, " ") || text[key] != '=')
            return false;
        text += strcspn(text, ",");
        if (*text == '\0')
            return true;
    }
}

static enum err read_labels(const struct opts *o, struct add_request *w,
                            struct errmsg *em)
{
    const char *label;
    size_t len = 0;

    for (size_t i = 0; (label = opts_nth(o, "label", i)) != NULL; i++) {
        int n = snprintf(w->labels + len, sizeof w->labels - len, "%s%s",
                         i > 0 ? "," : "", label);

        if (!is_label(label)) {
            err_set(em, "--label %s: a label must be KEY=VALUE, without commas",
                    label);
            return ERR_INVALID;
        }
        if (n < 0 || (size_t)n >= sizeof w->labels - len) {
            err_set(em, "the labels are too long");
            return ERR_INVALID;
        }
        label_trim(w->labels + len + (i > 0));
        len += strlen(w->labels + len);
    }
    for (const char *at = w->labels; *at != '\0'; at += *at == ',') {
        char one[256];

        len = strcspn(at, ",");
        snprintf(one, sizeof one, "%.*s", (int)len, at);
        label_trim(one);
        labels_warn_joined(one);
        at += len;
    }
    return ERR_OK;
}

static enum err read_copies(const struct opts *o, struct add_request *w,
                            struct errmsg *em)
{
    const char *text = opts_value(o, "copies");
    unsigned n = 0;

    if (text == NULL)
        return ERR_OK;
    if (strcmp(text, "all") == 0 || strcmp(text, "auto") == 0)
        w->replicas = json_string(text);
    else if (opts_number(o, "copies", &n, em) == ERR_OK && n <= 1000)
        w->replicas = json_integer(n);
    else
        err_set(em, "--copies %s: the value must be 1 to 1000, all or auto",
                text);
    return w->replicas != NULL ? ERR_OK : ERR_INVALID;
}

/* Read the file's size, so that a conflict is detected before the upload. */
static enum err read_file(struct add_request *w, struct errmsg *em)
{
    struct stat st;

    w->size = SIZE_UNKNOWN;
    w->is_file = strcmp(w->file, "-") == 0;
    if (w->is_file)
        return ERR_OK;
    if (stat(w->file, &st) != 0) {
        if (errno == ENOENT || errno == ENAMETOOLONG || errno == ENOTDIR)
            return ERR_OK;
        err_set(em, "%s: %s", w->file, strerror(errno));
        return err_from_errno(errno);
    }
    if (S_ISDIR(st.st_mode)) {
        err_set(em, "%s is a folder; an image is one file", w->file);
        return ERR_INVALID;
    }
    w->is_file = true;
    if (S_ISREG(st.st_mode) && !w->is_unpacked)
        w->size = (uint64_t)st.st_size;
    return ERR_OK;
}

/* "oci://HOST/a/b:1@DIGEST" gives "b:1". The tag "latest" is not a version. */
static const char *name_from_reference(const char *url, char *out, size_t size)
{
    const char *last = path_last_part(url);
    char *tag;

    snprintf(out, size, "%.*s", (int)strcspn(last, "@"), last);
    tag = strchr(out, ':');
    if (tag != NULL && strcasecmp(tag + 1, IMAGE_LATEST) == 0)
        *tag = '\0';
    return out;
}

/* NAME:VERSION FILE, NAME VERSION FILE, or an OCI reference alone. */
static enum err read_args(struct cli *c, const struct opts *o,
                          struct add_request *w, struct errmsg *em)
{
    size_t last = opts_args(o) - 1;
    const char *name = opts_arg(o, 0), *end = opts_arg(o, last);
    char version[IMAGE_REF_SIZE], derived[IMPORT_URL_SIZE];
    enum err e;

    if (import_is_url(end)) {
        w->url = end;
        cli_redact_url(end, w->public_url, sizeof w->public_url);
        end = w->public_url;
    }
    if (last == 0 && w->url != NULL && strncasecmp(end, "oci", 3) == 0) {
        name = name_from_reference(end, derived, sizeof derived);
    } else if (last == 0 && w->url != NULL) {
        err_set(em, "the name is missing: firn images add NAME:VERSION URL");
        return ERR_INVALID;
    }
    if (last == 1 && strchr(name, ':') == NULL && strchr(end, ':') != NULL &&
        access(name, F_OK) == 0) {
        err_set(em, "the name comes first: firn images add %s %s",
                shell_word(end).text, shell_word(name).text);
        return ERR_INVALID;
    }
    e = image_ref_read(name, last == 2 ? opts_arg(o, 1) : NULL, &w->ref, em);
    if (e != ERR_OK)
        return e;
    if (w->ref.version[0] == '\0') {
        image_suggest_version(c, &w->ref, version);
        err_set(em,
                "the version is missing; for example: firn images add %s:%s %s",
                w->ref.name, version,
                shell_word(last > 0 || w->url != NULL ? end : "FILE").text);
        return ERR_INVALID;
    }
    if (last == 0 && w->url == NULL) {
        err_set(em, "the file is missing: firn images add %s FILE", name);
        return ERR_INVALID;
    }
    w->file = end;
    return image_ref_check(w->ref.version, em);
}

/* ---- checking the version ---- */

/* The user's command, for another name and version. */
static const char *repeat_command(const struct add_request *w, const char *name,
                                  const char *version, struct errmsg *out)
{
    if (w->parent != NULL)
        err_set(out, "firn images commit %s %s:%s", shell_word(w->file).text,
                name, version);
    else
        err_set(out, "firn images add %s:%s %s", name, version,
                shell_word(w->file).text);
    return out->text;
}

static enum err compare_version(struct cli *c, const struct add_request *w,
                                const json_t *existing, struct errmsg *em)
{
    const char *version = api_str(existing, "version");
    uint64_t size = api_u64(existing, "size", SIZE_UNKNOWN);
    char next[IMAGE_REF_SIZE];
    bool is_same =
        w->resolved.hash[0] != '\0'
            ? strcmp(w->resolved.hash, api_str(existing, "hash")) == 0
            : w->size == size || w->size == SIZE_UNKNOWN;

    if (strcmp(version, w->ref.version) != 0) {
        err_set(em,
                "\"%s\" is a channel that points at version %s; choose another "
                "name",
                w->ref.version, version);
        return ERR_EXISTS;
    }
    if (is_same)
        return ERR_OK;
    image_suggest_version(c, &w->ref, next);
    err_set(em,
            "this version already exists with different content, and a version "
            "cannot be changed\n"
            "Add a new version: %s",
            repeat_command(w, w->ref.name, next, &(struct errmsg){0}));
    return ERR_EXISTS;
}

/* A proxy may replace the node's 404 with its own page. Taking that page for "absent" is safe only
 * before an addition, which the node itself refuses if the version has other content. */
static enum err query_before_adding(struct cli *c, const struct image_ref *ref,
                                    json_t **out, struct errmsg *em)
{
    enum err e = image_query(c, ref, out, em);

    return e == ERR_REFUSED && c->is_foreign_404 ? ERR_NOT_FOUND : e;
}

/* Also rejects a new name that differs from an existing one only in case. */
static enum err check_version(struct cli *c, struct add_request *w,
                              struct errmsg *em)
{
    struct image_ref newest = w->ref;
    char nearest[IMAGE_REF_SIZE];
    json_t *existing = NULL;
    enum err e = query_before_adding(c, &w->ref, &existing, em);

    w->exists = e == ERR_OK;
    if (e == ERR_OK)
        e = compare_version(c, w, existing, em);
    json_decref(existing);
    if (e != ERR_NOT_FOUND)
        return e;
    newest.version[0] = '\0';
    existing = NULL;
    e = query_before_adding(c, &newest, &existing, em);
    json_decref(existing);
    if (e != ERR_NOT_FOUND)
        return e;
    err_set(em, "%s", "");
    e = image_nearest(c, w->ref.name, nearest, em);
    /* The names are equal if another client has added the image in the meantime. */
    if (e != ERR_OK || strcasecmp(nearest, w->ref.name) != 0 ||
        strcmp(nearest, w->ref.name) == 0)
        return e;
    err_set(em, "the existing image is spelled %s: %s", nearest,
            repeat_command(w, nearest, w->ref.version, &(struct errmsg){0}));
    return ERR_INVALID;
}

/* ---- adding a local file ---- */

static bool ends_with(const char *text, const char *end)
{
    size_t len = strlen(text), tail = strlen(end);

    return len > tail && strcasecmp(text + len - tail, end) == 0;
}

/* The format that the file's extension indicates, or NULL. */
static const char *format_from_name(const char *file)
{
    static const char *const formats[] = {".qcow2", ".vmdk", ".vhdx", ".iso"};

    for (size_t i = 0; i < sizeof formats / sizeof *formats; i++)
        if (ends_with(file, formats[i]))
            return formats[i] + 1;
    return NULL;
}

/* With a known size, a device is read in place. Otherwise it is treated as a pipe, which is copied
 * to a temporary file for unpacking and signing. */
static enum err prepare_device(const struct cli *c, const struct add_request *w,
                               struct infile *f, struct errmsg *em)
{
    char why[DEVICE_TEXT_SIZE];
    bool may_change = device_may_change(f->fd, w->file, why);
    enum err e = ERR_OK;

    f->size = device_size(f->fd);
    if (may_change && f->size != HTTP_SIZE_UNKNOWN) {
        cli_note(c, "%s is %s, so it is read twice to detect a change.",
                 w->file, why);
        e = infile_guard_device(c, f, em);
    }
    if (w->is_unpacked || (may_change && w->signer != NULL))
        f->size = HTTP_SIZE_UNKNOWN;
    return e;
}

/* The response has another hash than the signature. */
static enum err explain_other_hash(const struct add_request *w,
                                   const json_t *image, struct errmsg *em)
{
    err_set(em,
            "the file changed after it was signed, so the signature is "
            "invalid\n"
            "Delete that content, and then add the version again:\n"
            "  firn images rm %s:%s --hash %s",
            w->ref.name, w->ref.version, api_str(image, "hash"));
    return ERR_MISMATCH;
}

static enum err send_file(struct cli *c, const struct opts *o,
                          const struct add_request *w, json_t **out,
                          struct errmsg *em)
{
    static const char *const metadata[] = {"os", "arch", "description"};
    char new_name[PATH_MAX];
    struct image_signed made = {0};
    reply_auto_t reply = {0};
    struct infile f;
    path_auto_t p = {0}, base = {0};
    enum err e = infile_open(&f, w->file, em);

    f.guard = INFILE_REFUSE; /* a growing disk is incomplete */
    if (e == ERR_OK && device_is_block(w->file))
        e = prepare_device(c, w, &f, em);
    if (e == ERR_OK)
        e = infile_unpack(c, o, true, &f, new_name, em);
    if (e == ERR_OK && w->signer != NULL)
        e = image_sign_file(c, w->signer, &w->ref, &f, &made, em);
    /* A change also explains why the file seemed damaged. */
    if (e != ERR_CANCELLED && infile_check(&f, em) != ERR_OK)
        e = ERR_CONFLICT;
    if (e != ERR_OK) {
        infile_close(&f);
        return e;
    }
    image_path(&p, w->ref.name, w->ref.version, "");
    path_query(&p, "format",
               opts_has(o, "convert") ? NULL : format_from_name(f.name));
    for (size_t i = 0; i < sizeof metadata / sizeof *metadata; i++)
        path_query(&p, metadata[i], opts_value(o, metadata[i]));
    path_query(&p, "labels", w->labels[0] != '\0' ? w->labels : NULL);
    signature_add_query(&p, made.signature);
    image_path(&base, w->ref.name, w->ref.version, "/upload-base");
    e = upload_blob(c, &f, path_text(&p), &base, &reply, em);
    if (e == ERR_OK)
        e = api_problem(&reply, em);
    if (e == ERR_OK)
        e = api_parse(&reply, out, em);
    if (e == ERR_OK && w->signer != NULL &&
        strcmp(api_str(*out, "hash"), made.hash) != 0)
        e = explain_other_hash(w, *out, em);
    if (e == ERR_OK && strcmp(api_str(*out, "format"), "qcow2") == 0 &&
        image_has_compressed_clusters(infile_read_at, &f, f.size))
        cli_note(c,
                 "This qcow2 file is compressed, so each version is "
                 "transferred almost completely. To transfer only the changes, "
                 "build it without compression, or add it with --convert raw.");
    infile_close(&f);
    return e;
}

/* ---- adding a file from the cluster ---- */

static enum err find_blob(struct cli *c, const struct opts *o,
                          struct add_request *w, struct errmsg *em)
{
    const struct resolve_how how = {.owner = opts_value(o, "owner"),
                                    .is_for_reading = true};
    enum err e = ERR_NOT_FOUND;

    if (!text_is_hash(w->file) && w->signer != NULL) {
        err_set(
            em,
            "there is no local file %s; to sign a file of the cluster, give "
            "its complete hash, because any member can set a name",
            w->file);
        return ERR_NOT_FOUND;
    }
    if (!text_is_hash(w->file))
        e = resolve_word(c, w->file, &how, &w->resolved, em);
    else
        e = resolve_local(c, w->file, &w->resolved, em);
    if (w->resolved.is_unknown)
        err_set(em, "there is no file %s, either locally or in the cluster",
                w->file);
    if (e == ERR_OK && w->resolved.is_collection) {
        err_set(em, "%s is a folder; an image is one file", w->file);
        e = ERR_INVALID;
    }
    return e;
}

/* The blob is fetched as a cached file, so the node can evict it if the image
 * is refused. */
static enum err fetch_blob(struct cli *c, const struct opts *o,
                           const struct add_request *w, struct errmsg *em)
{
    struct fetch_params f = {.hash = w->resolved.hash,
                             .file = &w->resolved.file,
                             .keep = "cache",
                             .label = w->file};
    json_auto_t *transfer = NULL;
    bool is_held = false;
    enum err e = fetch_is_held(c, w->resolved.hash, &is_held, em);

    if (e == ERR_OK && !is_held)
        e = fetch_run(c, o, &f, &transfer, em);
    return e;
}

static json_t *labels_json(const char *text)
{
    json_t *labels = json_object();

    while (*text != '\0') {
        size_t key = strcspn(text, "="), len = strcspn(text, ",");
        char name[IMAGE_REF_SIZE];

        if (key < len) {
            size_t value_len = len - key - 1;
            const char *value = text_trim(text + key + 1, &value_len);

            snprintf(name, sizeof name, "%.*s", (int)key, text);
            label_trim(name);
            json_object_set_new(labels, name, json_stringn(value, value_len));
        }
        text += len;
        text += *text == ',';
    }
    return labels;
}

/* Add the parent to the request `body`, and the metadata that no option has set. */
static bool inherit(json_t *body, const json_t *parent)
{
    json_t *labels = json_object_get(parent, "labels");

    return json_object_update_missing_new(
               body, json_pack("{s:{s:s, s:s, s:s}, s:O*, s:O*}", "parent",
                               "name", api_str(parent, "name"), "version",
                               api_str(parent, "version"), "hash",
                               api_str(parent, "hash"), "os",
                               json_object_get(parent, "os"), "arch",
                               json_object_get(parent, "arch"))) == 0 &&
           (labels == NULL ||
            json_object_update_missing(json_object_get(body, "labels"),
                                       labels) == 0);
}

static enum err put_hash(struct cli *c, const struct opts *o,
                         const struct add_request *w, json_t **out,
                         struct errmsg *em)
{
    const char *format = w->parent == NULL ? format_from_name(w->file) : NULL;
    struct image_signed made;
    json_auto_t *body = NULL;
    path_auto_t p = {0};
    enum err e = w->signer != NULL
                     ? image_sign_hash(c, w->signer, &w->ref, w->resolved.hash,
                                       &made, em)
                     : ERR_OK;

    if (e != ERR_OK)
        return e;
    e = ERR_INVALID;
    body = json_pack(
        "{s:s, s:s*, s:s*, s:s*, s:o, s:s*}", "hash", w->resolved.hash, "os",
        opts_value(o, "os"), "arch", opts_value(o, "arch"), "description",
        opts_value(o, "description"), "labels", labels_json(w->labels),
        "signature", w->signer != NULL ? made.signature : NULL);
    image_path(&p, w->ref.name, w->ref.version, "");
    path_query(&p, "format", format);
    if (body == NULL)
        err_set(em, "an argument is not UTF-8 text");
    else if (w->parent != NULL && !w->exists && !inherit(body, w->parent))
        e = ERR_NOMEM;
    else
        e = api_call_slow(c, "PUT", path_text(&p), body, out, em);
    return e;
}

/* ---- importing a URL ---- */

/* Let the node download the URL without publishing it, and add the hash of the result to `body`.
 * The import with that body then finds the download in the node's history. */
static enum err download_unpublished(struct cli *c, const struct opts *o,
                                     const struct add_request *w,
                                     const char *path, json_t *body,
                                     struct errmsg *em)
{
    json_t *first = json_copy(body), *transfer = NULL;
    enum err e;

    if (json_object_set_new(first, "publish", json_false()) != 0) {
        json_decref(first);
        first = NULL;
    }
    e = import_run(c, o, path, w->url, first, &transfer, em);
    if (e == ERR_CANCELLED)
        err_set(em,
                "The node continues the download. Run the command again to "
                "%spublish the version.",
                w->signer != NULL ? "sign and " : "");
    if (e == ERR_OK &&
        json_object_set_new(body, "hash",
                            json_string(api_str(transfer, "hash"))) != 0)
        e = ERR_NOMEM;
    json_decref(transfer);
    return e;
}

static void note_unapplied(const struct cli *c, const struct opts *o,
                           const json_t *latest)
{
    static const char *const names[] = {"copies", "label", "os", "description"};

    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (opts_has(o, names[i]))
            cli_note(c, "--%s was not applied to the existing version %s:%s.",
                     names[i], api_str(latest, "name"),
                     api_str(latest, "version"));
}

/* Sets `*out` to the latest version if its content is `hash`, and otherwise leaves it NULL. */
static enum err find_unchanged(struct cli *c, const struct add_request *w,
                               const char *hash, json_t **out,
                               struct errmsg *em)
{
    struct image_ref newest = w->ref;
    json_auto_t *latest = NULL;
    enum err e;

    newest.version[0] = '\0';
    e = image_query(c, &newest, &latest, em);
    if (e == ERR_OK && strcmp(api_str(latest, "hash"), hash) == 0) {
        /* For an existing version, the node may not have requested the URL. */
        if (strcmp(api_str(latest, "version"), w->ref.version) != 0)
            cli_note(c, "The content is unchanged, so no version was added.");
        *out = json_incref(latest);
    }
    if (e != ERR_NOT_FOUND)
        return e;
    *em = (struct errmsg){0};
    return ERR_OK;
}

static enum err sign_import(struct cli *c, const struct add_request *w,
                            json_t *body, struct errmsg *em)
{
    struct image_signed made;
    enum err e = image_sign_hash(c, w->signer, &w->ref, api_str(body, "hash"),
                                 &made, em);

    if (e == ERR_OK && json_object_set_new(body, "signature",
                                           json_string(made.signature)) != 0)
        e = ERR_NOMEM;
    return e;
}

static enum err mark_unchanged(json_t *image, bool is_unchanged)
{
    return json_object_set_new(image, "unchanged",
                               json_boolean(is_unchanged)) == 0
               ? ERR_OK
               : ERR_NOMEM;
}

/* `*out` is the image, or the transfer with --detach. */
static enum err run_import(struct cli *c, const struct opts *o,
                           const struct add_request *w, const char *path,
                           json_t *body, json_t **out, struct errmsg *em)
{
    bool compares = opts_has(o, "if-changed");
    json_auto_t *transfer = NULL;
    enum err e = ERR_OK;

    if (compares || w->signer != NULL)
        e = download_unpublished(c, o, w, path, body, em);
    if (e == ERR_OK && compares)
        e = find_unchanged(c, w, api_str(body, "hash"), out, em);
    if (e != ERR_OK)
        return e;
    if (*out != NULL) {
        note_unapplied(c, o, *out);
        return mark_unchanged(*out, true);
    }
    if (w->signer != NULL)
        e = sign_import(c, w, body, em);
    if (e == ERR_OK)
        e = import_run(c, o, path, w->url, json_incref(body), out, em);
    if (e != ERR_OK || opts_has(o, "detach"))
        return e;
    transfer = *out;
    *out = NULL;
    e = image_query(c, &w->ref, out, em);
    if (e == ERR_OK && api_flag(*out, "conflict") &&
        strcmp(api_str(*out, "hash"), api_str(transfer, "hash")) != 0) {
        err_set(em, "this version was added with different content at the same "
                    "time; add a new version");
        return ERR_EXISTS;
    }
    return e == ERR_OK && compares ? mark_unchanged(*out, false) : e;
}

static enum err import_url(struct cli *c, const struct opts *o,
                           const struct add_request *w, json_t **out,
                           struct errmsg *em)
{
    bool keeps = opts_has(o, "no-unpack");
    json_auto_t *body = NULL;
    path_auto_t p = {0};

    if (keeps && w->is_unpacked) {
        err_set(em, "--no-unpack cannot be combined with --unpack, --member or "
                    "--convert");
        return ERR_INVALID;
    }
    if (w->signer != NULL && opts_has(o, "detach")) {
        err_set(em, "--detach cannot be combined with signing, because firn "
                    "signs the result of the download");
        return ERR_INVALID;
    }
    if (opts_has(o, "if-changed") && opts_has(o, "detach")) {
        err_set(em, "--detach cannot be combined with --if-changed, because "
                    "firn compares the result of the download");
        return ERR_INVALID;
    }
    image_path(&p, w->ref.name, w->ref.version, "/import");
    body = json_pack("{s:b, s:s*, s:s*, s:s*, s:s*, s:o, s:O*}", "unpack",
                     !keeps, "format",
                     opts_has(o, "convert") ? NULL : format_from_name(w->file),
                     "os", opts_value(o, "os"), "arch", opts_value(o, "arch"),
                     "description", opts_value(o, "description"), "labels",
                     labels_json(w->labels), "replicas", w->replicas);
    return run_import(c, o, w, path_text(&p), body, out, em);
}

/* ---- the result of add ---- */

static enum err set_copies(struct cli *c, const struct add_request *w,
                           struct errmsg *em)
{
    json_auto_t *body = json_pack("{s:O}", "replicas", w->replicas);
    json_auto_t *placement = NULL;
    path_auto_t p = {0};
    enum err e;

    image_path(&p, w->ref.name, w->ref.version, "/placement");
    e = api_call(c, "PUT", path_text(&p), body, &placement, em);
    image_warn_about_policy(placement, true);
    /* A number of copies does not suggest that every host gets one. */
    if (!json_is_integer(w->replicas))
        image_warn_left_out(w->ref.name, placement);
    return e;
}

/* A VM cannot boot from a compressed file. */
static bool is_compressed(const char *file)
{
    static const char *const ends[] = {".xz",  ".gz",  ".zst", ".bz2",
                                       ".zip", ".tar", ".7z",  ".tgz"};

    for (size_t i = 0; i < sizeof ends / sizeof *ends; i++)
        if (ends_with(file, ends[i]))
            return true;
    return false;
}

const char *image_kind(const json_t *image)
{
    const char *archive = api_str(image, "archive");

    return *archive != '\0' ? archive : api_str(image, "format");
}

void image_warn_if_archive(const struct cli *c, const json_t *image,
                           const char *file)
{
    const char *archive = api_str(image, "archive");
    const char *what =
        *file != '\0' && strcmp(file, "-") != 0 ? file : "the image";

    if (strcmp(archive, "ova") == 0 || ends_with(file, ".ova"))
        cli_note(
            c,
            "Warning: %s is an OVA archive, from which no VM can start. "
            "Add it with --unpack, or extract the VMDK file with `tar xf`.",
            what);
    else if (*archive != '\0' || is_compressed(file))
        cli_note(
            c,
            "Warning: %s is compressed or an archive, from which no VM can "
            "start. If it contains a disk, unpack it with --unpack, or name "
            "the disk with --member.",
            what);
}

static enum err print_added(const struct cli *c, const struct add_request *w,
                            const json_t *image)
{
    uint64_t size = api_u64(image, "size", 0);
    uint64_t disk = api_u64(image, "virtual_size", size);
    char text[HUMAN_SIZE_ON_DISK], disk_text[HUMAN_SIZE], readers[200];

    if (c->json)
        return cli_print_json(image);
    printf("%s:%s\n", api_str(image, "name"), api_str(image, "version"));
    human_size_on_disk(
        size,
        term_is_tty(stderr) ? api_u64(image, "allocated_size", size) : size,
        text);
    human_size(disk, disk_text);
    cli_note(c, "%s, %s%s%s", image_kind(image), text,
             disk != size ? ", virtual size " : "",
             disk != size ? disk_text : "");
    /* The name may be that of a file that has been unpacked. */
    image_warn_if_archive(c, image,
                          w->url != NULL || w->is_unpacked ? "" : w->file);
    import_print_note(c, json_object_get(image, "origin"));
    if (image_readers(image, api_str(image, "hash"), true, readers,
                      sizeof readers))
        cli_note(c,
                 "Warning: this version previously had different content, "
                 "which was read in the last day on %s. Existing overlays and "
                 "URLs keep using that content.",
                 readers);
    return ERR_OK;
}

static enum err add_image(struct cli *c, const struct opts *o,
                          struct add_request *w, json_t **out,
                          struct errmsg *em)
{
    enum err e;

    if (w->url != NULL) {
        w->size = SIZE_UNKNOWN;
        e = check_version(c, w, em);
        return e == ERR_OK ? import_url(c, o, w, out, em) : e;
    }
    if (opts_has(o, "if-changed")) {
        err_set(em, "--if-changed applies only to a URL");
        return ERR_INVALID;
    }
    e = import_refuse_options(o, em);
    if (e == ERR_OK)
        e = read_file(w, em);
    if (e == ERR_OK && w->is_unpacked && !w->is_file) {
        err_set(em,
                "there is no file %s; --unpack, --member and --convert need a "
                "local file "
                "or a URL",
                w->file);
        return ERR_INVALID;
    }
    if (e == ERR_OK && !w->is_file)
        e = find_blob(c, o, w, em);
    if (e == ERR_OK)
        e = check_version(c, w, em);
    if (e != ERR_OK)
        return e;
    if (w->is_file)
        return send_file(c, o, w, out, em);
    e = fetch_blob(c, o, w, em);
    return e == ERR_OK ? put_hash(c, o, w, out, em) : e;
}

enum err image_add_derived(struct cli *c, const struct opts *o,
                           const struct image_derived *d, struct errmsg *em)
{
    struct add_request w = {
        .ref = d->ref, .file = d->file, .size = d->size, .parent = d->parent};
    json_auto_t *image = NULL;
    enum err e = read_labels(o, &w, em);

    if (e == ERR_OK)
        e = read_copies(o, &w, em);
    if (e == ERR_OK)
        e = signer_check_image(c, o, w.ref.name, w.ref.version, em);
    if (e == ERR_OK)
        e = signer_open(c, o, &w.signer, em);
    if (e == ERR_OK)
        e = check_version(c, &w, em);
    if (e == ERR_OK)
        e = d->make_blob(d->arg, w.resolved.hash);
    /* The first check could compare only the size. */
    if (e == ERR_OK)
        e = check_version(c, &w, em);
    if (e == ERR_OK)
        e = put_hash(c, o, &w, &image, em);
    signer_close(w.signer);
    if (e == ERR_OK && w.replicas != NULL)
        e = set_copies(c, &w, em);
    if (e == ERR_OK)
        e = print_added(c, &w, image);
    json_decref(w.replicas);
    return e;
}

/* ---- several members ---- */

static enum err read_placement(struct cli *c, const struct add_request *w,
                               json_t **out, struct errmsg *em)
{
    path_auto_t p = {0};

    image_path(&p, w->ref.name, w->ref.version, "/placement");
    return api_call(c, "GET", path_text(&p), NULL, out, em);
}

/* A policy has no receipt, so a repetition must not replace one that another job has set since. */
static enum err check_policy(struct cli *c, const struct add_request *w,
                             struct errmsg *em)
{
    json_auto_t *placement = NULL;
    enum err e = read_placement(c, w, &placement, em);
    const json_t *replicas = json_object_get(placement, "replicas");

    if (e != ERR_OK || json_is_null(replicas) ||
        (json_equal(replicas, w->replicas) &&
         json_object_size(json_object_get(placement, "where")) == 0))
        return e;
    err_set(em,
            "The version was added, but the outcome of --copies is unknown: "
            "the version has another policy, which may be newer. See `firn "
            "images copies %s:%s`.",
            w->ref.name, w->ref.version);
    c->exit_code = EXIT_OUTCOME_UNKNOWN;
    return ERR_CONFLICT;
}

/* Is an online member about to get a replica? `*bytes` receives the progress of all such members. */
static bool expects_replica(const json_t *placement, uint64_t *bytes)
{
    const json_t *item;
    bool expects = false;
    size_t i;

    *bytes = 0;
    json_array_foreach(json_object_get(placement, "items"), i, item)
    {
        expects |= strcmp(api_str(item, "state"), "wanted") == 0 &&
                   api_flag(item, "connected") && !api_flag(item, "refused");
        *bytes += api_u64(json_object_get(item, "progress"), "bytes_done", 0);
    }
    return expects;
}

/* The job's next command cannot upload the file again if its only copy is lost. Only a policy makes
 * the job wait, because a full or slow member would otherwise delay every addition. */
static enum err await_second_replica(struct cli *c, const struct add_request *w,
                                     struct errmsg *em)
{
    uint64_t before = UINT64_MAX, bytes, end_ms = 0;

    while (!interrupt_seen()) {
        json_auto_t *placement = NULL;
        enum err e = read_placement(c, w, &placement, em);

        if (e != ERR_OK ||
            json_is_null(json_object_get(placement, "replicas")) ||
            api_u64(placement, "wanted", 0) < 2 ||
            api_u64(placement, "online", 0) >= 2)
            return e;
        if (!expects_replica(placement, &bytes) ||
            (bytes == before && clock_mono_ms() >= end_ms)) {
            cli_warn("no second member has a replica of %s:%s yet.",
                     w->ref.name, w->ref.version);
            return ERR_OK;
        }
        if (bytes != before)
            end_ms = clock_mono_ms() + REPLICA_STALL_MS;
        before = bytes;
        (void)poll(NULL, 0, REPLICA_POLL_MS);
    }
    return ERR_CANCELLED;
}

/* Would a second attempt add the same content? A URL or a name can change, and a pipe is consumed. */
static bool is_repeatable(const struct add_request *w)
{
    return w->is_file ? infile_is_repeatable(w->file) : text_is_hash(w->file);
}

/* An upload and its blob exist on one member, so all steps start again on the next one. A version
 * is immutable, which makes that safe. */
static enum err add_with_copies(struct cli *c, const struct opts *o,
                                struct add_request *w, json_t **out,
                                struct errmsg *em)
{
    bool sets_copies = w->replicas != NULL && w->url == NULL;
    bool has_sent_policy = false;

    failover_set_mode(c->http, FAILOVER_SEQUENCE);
    for (;;) {
        enum err e = add_image(c, o, w, out, em);
        /* A member that lacks the space for a URL or a name has added no version of it. */
        bool may_leave_full = is_repeatable(w) || (e != ERR_OK && !w->is_file);

        if (e == ERR_OK && has_sent_policy)
            e = check_policy(c, w, em);
        if (e == ERR_OK && sets_copies) {
            has_sent_policy = true;
            e = set_copies(c, w, em);
        }
        if (e == ERR_OK && failover_is_enabled(c->http) &&
            !opts_has(o, "detach") && !api_flag(*out, "unchanged"))
            e = await_second_replica(c, w, em);
        if (e == ERR_OK || !((is_repeatable(w) && failover_restart(c->http)) ||
                             (may_leave_full && failover_leave_full(c, em))))
            return e;
        *em = (struct errmsg){0};
        json_decref(*out);
        *out = NULL;
    }
}

enum err cmd_images_add(struct cli *c, const struct opts *o, struct errmsg *em)
{
    struct add_request w = {.is_unpacked = infile_unpack_is_wanted(o)};
    json_auto_t *image = NULL;
    enum err e = read_labels(o, &w, em);

    if (e == ERR_OK)
        e = read_args(c, o, &w, em);
    if (e == ERR_OK)
        e = read_copies(o, &w, em);
    if (e == ERR_OK)
        e = signer_check_image(c, o, w.ref.name, w.ref.version, em);
    if (e == ERR_OK)
        e = signer_open(c, o, &w.signer, em);
    if (e == ERR_OK)
        e = add_with_copies(c, o, &w, &image, em);
    signer_close(w.signer);
    if (e == ERR_OK)
        e = opts_has(o, "detach") ? import_print_started(c, image)
                                  : print_added(c, &w, image);
    json_decref(w.replicas);
    return cli_result(e, em, "images add %s", opts_arg(o, 0));
}
