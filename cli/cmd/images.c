/* firn images. image_overlay.c writes the qcow2 file of `firn images overlay`. */
#include "cli/cmd/images.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/addr.h"
#include "base/text.h"
#include "cli/client/resolve.h"
#include "cli/client/upload.h"
#include "cli/cmd/get.h"
#include "cli/commands.h"
#include "cli/util/human.h"
#include "cli/util/infile.h"
#include "cli/util/opts.h"
#include "cli/util/table.h"
#include "cli/util/when.h"

#define LATEST "latest"

/* ---- names ---- */

static bool has_control(const char *text, size_t len)
{
    for (size_t i = 0; i < len; i++)
        if (iscntrl((unsigned char)text[i]))
            return true;
    return false;
}

/* Copy a word without its surrounding white space and trailing slashes. */
static bool copy_word(const char *text, size_t len,
                      char out[static IMAGE_REF_SIZE])
{
    while (len > 0 && isspace((unsigned char)*text)) {
        text++;
        len--;
    }
    while (len > 0 &&
           (isspace((unsigned char)text[len - 1]) || text[len - 1] == '/'))
        len--;
    if (len == 0 || len >= IMAGE_REF_SIZE || has_control(text, len))
        return false;
    snprintf(out, IMAGE_REF_SIZE, "%.*s", (int)len, text);
    return true;
}

enum err image_ref_read(const char *text, const char *version,
                        struct image_ref *out, struct errmsg *em)
{
    const char *colon = strchr(text, ':');
    size_t len = colon != NULL ? (size_t)(colon - text) : strlen(text);

    *out = (struct image_ref){0};
    if (colon != NULL && version != NULL) {
        err_set(em, "unexpected \"%s\": \"%s\" already includes a version",
                version, text);
        return ERR_INVALID;
    }
    if (colon != NULL)
        version = colon + 1;
    if (copy_word(text, len, out->name) &&
        (version == NULL || copy_word(version, strlen(version), out->version)))
        return ERR_OK;
    err_set(
        em,
        "an image must be given as NAME or NAME:VERSION, such as debian:12.4");
    return ERR_INVALID;
}

/* Returns ERR_INVALID for "latest", which cannot be added, set or deleted. */
static enum err image_ref_check(const char *version, struct errmsg *em)
{
    if (strcasecmp(version, LATEST) != 0)
        return ERR_OK;
    err_set(em, "\"" LATEST "\" always means the latest version; choose "
                "another name, or give the exact version");
    return ERR_INVALID;
}

/* Build the API path of an image. The caller clears `p`. */
static void image_path(struct path *p, const char *name, const char *version,
                       const char *suffix)
{
    path_start(p, IMAGES_PATH);
    path_segment(p, name);
    path_fixed(p, "/");
    path_segment(p, version);
    path_fixed(p, suffix);
}

/* ---- finding an image ---- */

/* Query the image with exactly this name; without a version, the latest. The
 * caller releases *out. Errors are those of api_call(). */
static enum err query_image(struct cli *c, const struct image_ref *ref,
                            json_t **out, struct errmsg *em)
{
    struct path p;
    enum err e;

    image_path(&p, ref->name, *ref->version != '\0' ? ref->version : LATEST,
               "");
    e = api_call(c, "GET", path_text(&p), NULL, out, em);
    path_clear(&p);
    return e;
}

struct image_search {
    char wanted[IMAGE_REF_SIZE]; /* in lower case */
    char *best;                  /* IMAGE_REF_SIZE bytes */
    unsigned distance;           /* edit distance of `best` */
};

static void copy_lower(const char *text, char out[static IMAGE_REF_SIZE])
{
    size_t i = 0;

    for (; text[i] != '\0' && i + 1 < IMAGE_REF_SIZE; i++)
        out[i] = (char)tolower((unsigned char)text[i]);
    out[i] = '\0';
}

static enum err compare_name(const json_t *image, void *arg)
{
    struct image_search *s = arg;
    const char *name = api_str(image, "name");
    char lower[IMAGE_REF_SIZE];
    unsigned distance;

    copy_lower(name, lower);
    distance = word_distance(s->wanted, lower);
    /* Two wrong letters in a short word are not a typing error. */
    if (distance >= s->distance || distance * 2 >= strlen(s->wanted))
        return ERR_OK;
    s->distance = distance;
    snprintf(s->best, IMAGE_REF_SIZE, "%s", name);
    return distance > 0 ? ERR_OK : ERR_EXISTS;
}

void image_nearest(struct cli *c, const char *name,
                   char out[static IMAGE_REF_SIZE])
{
    struct image_search s = {.best = out, .distance = 3};

    *out = '\0';
    copy_lower(name, s.wanted);
    (void)!pages_walk_all(c, "/api/v1/images", compare_name, &s, NULL);
}

/* The message names the most similar image that exists. */
static void explain_missing(struct cli *c, const struct image_ref *ref,
                            const char *nearest, struct errmsg *em)
{
    struct image_ref newest = {0};
    json_t *image = NULL;

    snprintf(newest.name, sizeof newest.name, "%s", ref->name);
    if (*nearest != '\0' && strcmp(nearest, ref->name) != 0)
        err_set(em, "there is no image \"%s\"; did you mean \"%s\"?", ref->name,
                nearest);
    else if (query_image(c, &newest, &image, NULL) == ERR_OK)
        err_set(em,
                "%s has no version or channel \"%s\"; the latest is %s\n"
                "`firn images ls %s` lists them.",
                ref->name, ref->version, api_str(image, "version"), ref->name);
    else
        err_set(em,
                "there is no image \"%s\"\n"
                "`firn images ls` lists all images.",
                ref->name);
    json_decref(image);
}

enum err image_find(struct cli *c, struct image_ref *ref, json_t **out,
                    struct errmsg *em)
{
    char nearest[IMAGE_REF_SIZE];
    enum err e = query_image(c, ref, out, em);

    if (e != ERR_NOT_FOUND)
        return e;
    image_nearest(c, ref->name, nearest);
    if (strcmp(nearest, ref->name) != 0 &&
        strcasecmp(nearest, ref->name) == 0) {
        memcpy(ref->name, nearest, sizeof ref->name);
        e = query_image(c, ref, out, em);
    }
    if (e == ERR_NOT_FOUND)
        explain_missing(c, ref, nearest, em);
    return e;
}

/* ---- readers of an image ---- */

/* List the nodes that have read this version in the past day, joined by commas
 * and truncated to `size`. If `hash` is not NULL, only the readers of that
 * content are listed or, with `is_other`, only those of other content. Returns
 * false if the list is empty. */
static bool image_readers(const json_t *image, const char *hash, bool is_other,
                          char *out, size_t size)
{
    const json_t *readers = json_object_get(image, "readers"), *reader;
    size_t i;

    *out = '\0';
    json_array_foreach(readers, i, reader)
    {
        const char *name = api_str(reader, "name");
        size_t len = strlen(out);

        if (hash != NULL &&
            (strcmp(api_str(reader, "hash"), hash) == 0) == is_other)
            continue;
        snprintf(out + len, size - len, "%s%.*s", len > 0 ? ", " : "",
                 *name != '\0' ? 64 : 10,
                 *name != '\0' ? name : api_str(reader, "node"));
    }
    return *out != '\0';
}

/* ---- an image as a source for `firn get` ---- */

struct older_version {
    const char *hash; /* hash of the requested image */
    char *base;       /* the result; HASH_TEXT_SIZE bytes */
    bool is_passed;   /* the list is past the requested image */
    bool is_complete; /* the result is complete on the node */
};

/* Choose the closest earlier version that is complete on the node, or else the
 * closest later one. Without either, choose a partial version. */
static enum err compare_older(const json_t *image, void *arg)
{
    struct older_version *v = arg;
    const char *hash = api_str(image, "hash");
    const char *state = api_str(image, "state");
    bool is_complete = strcmp(state, "complete") == 0;
    bool is_closer = !v->is_complete && (!v->is_passed || v->base[0] == '\0');

    if (strcmp(hash, v->hash) == 0) {
        v->is_passed = true;
    } else if (is_complete || (is_closer && strcmp(state, "partial") == 0)) {
        snprintf(v->base, HASH_TEXT_SIZE, "%s", hash);
        v->is_complete = is_complete;
    }
    return v->is_passed && v->is_complete ? ERR_EXISTS : ERR_OK;
}

/* Find a local version from which the node can copy unchanged data. A poor
 * choice is harmless, because comparing unrelated versions is cheap. */
static void find_base(struct cli *c, const json_t *image,
                      char base[static HASH_TEXT_SIZE])
{
    struct older_version v = {.hash = api_str(image, "hash"), .base = base};
    struct path p;

    path_start(&p, "/api/v1/images");
    path_query(&p, "name", api_str(image, "name"));
    path_query(&p, "format", api_str(image, "format"));
    (void)!pages_walk(c, &p, compare_older, &v, NULL);
    path_clear(&p);
}

enum err image_source(struct cli *c, struct image_ref *ref,
                      struct get_source *out, struct errmsg *em)
{
    json_t *image = NULL;
    const char *format;
    enum err e = image_find(c, ref, &image, em);

    if (e != ERR_OK)
        return e;
    format = api_str(image, "format");
    snprintf(out->hash, sizeof out->hash, "%s", api_str(image, "hash"));
    snprintf(out->name, sizeof out->name, "%.100s-%.100s.%.10s",
             api_str(image, "name"), api_str(image, "version"),
             strcmp(format, "raw") == 0 ? "img" : format);
    out->is_named = out->is_image = true;
    if (strcmp(api_str(image, "state"), "complete") != 0)
        find_base(c, image, out->base);
    json_decref(image);
    return ERR_OK;
}

/* ---- firn images add ---- */

/* check_version() first ensures that the version is new or has the same
 * content. A local file is then uploaded. Any other argument is resolved as in
 * `firn get`, fetched to the node if necessary, and added by its hash. */

#define SIZE_UNKNOWN UINT64_MAX

/* ---- suggesting the next version ---- */

/* Returns whether `text` begins with `form`, in which "0" stands for any digit,
 * and no further digit follows. */
static bool has_form(const char *text, const char *form)
{
    for (; *form != '\0'; text++, form++)
        if (*form == '0' ? !isdigit((unsigned char)*text) : *text != *form)
            return false;
    return !isdigit((unsigned char)*text);
}

static void put_today(const char *form, char *out, size_t size)
{
    time_t now = time(NULL);
    struct tm tm;

    if (localtime_r(&now, &tm) == NULL || strftime(out, size, form, &tm) == 0)
        snprintf(out, size, "1");
}

/* Find the last number of a version, skipping digits inside words such as
 * "amd64". Returns the offset of its end, or 0 if there is none. */
static size_t find_number(const char *text, size_t *begin)
{
    size_t end = strlen(text);

    for (; end > 0; end = *begin > 0 ? *begin - 1 : 0) {
        while (end > 0 && !isdigit((unsigned char)text[end - 1]))
            end--;
        *begin = end;
        while (*begin > 0 && isdigit((unsigned char)text[*begin - 1]))
            --*begin;
        if (end > 0 && (*begin <= 1 || strchr(".-+~", text[*begin - 1])))
            break;
    }
    return end;
}

/* Turn "12.3" into "12.4" and "1.9" into "1.10". Returns false if `last` has no
 * number. */
static bool increment_version(const char *last, char out[static IMAGE_REF_SIZE])
{
    size_t begin = 0, end = find_number(last, &begin), i = end;

    snprintf(out, IMAGE_REF_SIZE - 1, "%s", last);
    if (end == 0)
        return false;
    while (i > begin && out[i - 1] == '9')
        out[--i] = '0';
    if (i > begin) {
        out[i - 1]++;
    } else {
        memmove(out + begin + 1, out + begin, strlen(out + begin) + 1);
        out[begin] = '1';
    }
    return true;
}

/* `last` is "" for the first version. A date is followed by today's date. */
static void next_version(const char *last, char out[static IMAGE_REF_SIZE])
{
    bool is_short = has_form(last, "00000000");
    bool is_date = is_short || has_form(last, "0000-00-00");

    put_today(is_short ? "%Y%m%d" : "%Y-%m-%d", out, IMAGE_REF_SIZE);
    if (*last == '\0' || (is_date && strncmp(last, out, strlen(out)) != 0))
        return;
    if (is_date && strcmp(last, out) == 0)
        snprintf(out, IMAGE_REF_SIZE, "%.200s.2", last);
    else if (!increment_version(last, out))
        put_today("%Y-%m-%d", out, IMAGE_REF_SIZE);
}

static void suggest_version(struct cli *c, const struct image_ref *ref,
                            char out[static IMAGE_REF_SIZE])
{
    struct image_ref newest = *ref;
    json_t *image = NULL;
    struct errmsg ignored = {0};

    newest.version[0] = '\0';
    if (query_image(c, &newest, &image, &ignored) != ERR_OK)
        image = NULL;
    next_version(api_str(image, "version"), out);
    json_decref(image);
}

/* ---- the arguments of add ---- */

struct add_request {
    struct image_ref ref;
    const char *file;         /* as typed */
    bool is_file;             /* `file` is a local file or standard input */
    uint64_t size;            /* or SIZE_UNKNOWN */
    struct resolved resolved; /* valid unless `is_file` */
    char labels[4096];        /* "KEY=VALUE,KEY=VALUE" */
};

/* Accepts "KEY=VALUE", or several such pairs separated by commas. */
static bool is_label(const char *text)
{
    for (;; text++) {
        size_t key = strcspn(text, "=,");

        if (key == 0 || text[key] != '=')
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
        len += (size_t)n;
    }
    return ERR_OK;
}

/* Read the file's size, so that a conflict is detected before the upload. */
static enum err read_file(struct add_request *w, struct errmsg *em)
{
    struct stat st;

    w->size = SIZE_UNKNOWN;
    w->is_file = strcmp(w->file, "-") == 0;
    if (w->is_file)
        return ERR_OK;
    if (strstr(w->file, "://") != NULL) {
        err_set(em, "this is a URL; download the file first: curl -fLO %s",
                w->file);
        return ERR_INVALID;
    }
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
    if (S_ISREG(st.st_mode))
        w->size = (uint64_t)st.st_size;
    return ERR_OK;
}

/* NAME:VERSION FILE, or NAME VERSION FILE. */
static enum err read_args(struct cli *c, const struct opts *o,
                          struct add_request *w, struct errmsg *em)
{
    size_t last = opts_args(o) - 1;
    const char *name = opts_arg(o, 0), *end = opts_arg(o, last);
    char version[IMAGE_REF_SIZE];
    enum err e;

    if (last == 1 && strchr(name, ':') == NULL && strchr(end, ':') != NULL &&
        access(name, F_OK) == 0) {
        err_set(em, "the name comes first: firn images add %s %s", end, name);
        return ERR_INVALID;
    }
    e = image_ref_read(name, last == 2 ? opts_arg(o, 1) : NULL, &w->ref, em);
    if (e != ERR_OK)
        return e;
    if (w->ref.version[0] == '\0') {
        suggest_version(c, &w->ref, version);
        err_set(em,
                "the version is missing; for example: firn images add %s:%s %s",
                w->ref.name, version, last > 0 ? end : "FILE");
        return ERR_INVALID;
    }
    if (last == 0) {
        err_set(em, "the file is missing: firn images add %s FILE", name);
        return ERR_INVALID;
    }
    w->file = end;
    return image_ref_check(w->ref.version, em);
}

/* ---- checking the version ---- */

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
    suggest_version(c, &w->ref, next);
    err_set(em,
            "this version already exists with different content, and a version "
            "cannot be changed\n"
            "Add a new version: firn images add %s:%s %s",
            w->ref.name, next, w->file);
    return ERR_EXISTS;
}

/* Also rejects a new name that differs from an existing one only in case. */
static enum err check_version(struct cli *c, const struct add_request *w,
                              struct errmsg *em)
{
    struct image_ref newest = w->ref;
    char nearest[IMAGE_REF_SIZE];
    json_t *existing = NULL;
    enum err e = query_image(c, &w->ref, &existing, em);

    if (e == ERR_OK)
        e = compare_version(c, w, existing, em);
    json_decref(existing);
    if (e != ERR_NOT_FOUND)
        return e;
    newest.version[0] = '\0';
    existing = NULL;
    e = query_image(c, &newest, &existing, em);
    json_decref(existing);
    if (e != ERR_NOT_FOUND)
        return e;
    err_set(em, "%s", "");
    image_nearest(c, w->ref.name, nearest);
    /* The names are equal if another client has added the image in the meantime. */
    if (strcasecmp(nearest, w->ref.name) != 0 ||
        strcmp(nearest, w->ref.name) == 0)
        return ERR_OK;
    err_set(em, "the existing image is spelled %s: firn images add %s:%s %s",
            nearest, nearest, w->ref.version, w->file);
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

static enum err send_file(struct cli *c, const struct opts *o,
                          const struct add_request *w, json_t **out,
                          struct errmsg *em)
{
    static const char *const metadata[] = {"os", "arch", "description"};
    struct http_reply reply;
    struct infile f;
    struct path p;
    enum err e = infile_open(&f, w->file, em);

    if (e != ERR_OK)
        return e;
    image_path(&p, w->ref.name, w->ref.version, "");
    path_query(&p, "format", format_from_name(w->file));
    for (size_t i = 0; i < sizeof metadata / sizeof *metadata; i++)
        path_query(&p, metadata[i], opts_value(o, metadata[i]));
    path_query(&p, "labels", w->labels[0] != '\0' ? w->labels : NULL);
    e = upload_blob(c, &f, path_text(&p), &reply, em);
    if (e == ERR_OK)
        e = api_problem(&reply, em);
    if (e == ERR_OK)
        e = api_parse(&reply, out, em);
    http_reply_clear(&reply);
    path_clear(&p);
    infile_close(&f);
    return e;
}

/* ---- adding a file from the cluster ---- */

static enum err find_blob(struct cli *c, struct add_request *w,
                          struct errmsg *em)
{
    enum err e = ERR_NOT_FOUND;

    if (!text_is_hash(w->file))
        e = resolve_source(c, w->file, true, &w->resolved, em);
    else
        e = resolve_local(c, w->file, &w->resolved, em);
    if (e == ERR_NOT_FOUND)
        err_set(em, "there is no file %s, either locally or on the node",
                w->file);
    if (e == ERR_OK && w->resolved.is_collection) {
        err_set(em, "%s is a folder; an image is one file", w->file);
        e = ERR_INVALID;
    }
    if (e == ERR_OK)
        resolve_note_senders(c, w->file, &w->resolved);
    return e;
}

/* The blob is fetched as a cached file, so the node can evict it if the image
 * is refused. */
static enum err fetch_blob(struct cli *c, const struct opts *o,
                           const struct add_request *w, struct errmsg *em)
{
    struct fetch_params f = {.hash = w->resolved.hash,
                             .peers = w->resolved.peers,
                             .keep = "cache",
                             .label = w->file};
    json_t *transfer = NULL;
    bool is_held = false;
    enum err e = fetch_is_held(c, w->resolved.hash, &is_held, em);

    if (e == ERR_OK && !is_held)
        e = fetch_run(c, o, &f, &transfer, em);
    json_decref(transfer);
    return e;
}

static json_t *labels_json(const char *text)
{
    json_t *labels = json_object();

    while (*text != '\0') {
        size_t key = strcspn(text, "="), len = strcspn(text, ",");
        char name[IMAGE_REF_SIZE];

        if (key < len) {
            snprintf(name, sizeof name, "%.*s", (int)key, text);
            json_object_set_new(labels, name,
                                json_stringn(text + key + 1, len - key - 1));
        }
        text += len;
        text += *text == ',';
    }
    return labels;
}

static enum err put_hash(struct cli *c, const struct opts *o,
                         const struct add_request *w, json_t **out,
                         struct errmsg *em)
{
    const char *format = format_from_name(w->file);
    json_t *body = json_pack(
        "{s:s, s:s*, s:s*, s:s*, s:o}", "hash", w->resolved.hash, "os",
        opts_value(o, "os"), "arch", opts_value(o, "arch"), "description",
        opts_value(o, "description"), "labels", labels_json(w->labels));
    struct path p;
    enum err e = ERR_INVALID;

    image_path(&p, w->ref.name, w->ref.version, "");
    path_query(&p, "format", format);
    if (body == NULL)
        err_set(em, "an argument is not UTF-8 text");
    else
        e = api_call_slow(c, "PUT", path_text(&p), body, out, em);
    path_clear(&p);
    json_decref(body);
    return e;
}

/* ---- the result of add ---- */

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

void image_warn_if_archive(const struct cli *c, const json_t *image,
                           const char *file)
{
    const char *archive = api_str(image, "archive");
    const char *what =
        *file != '\0' && strcmp(file, "-") != 0 ? file : "the image";

    if (strcmp(archive, "ova") == 0 || ends_with(file, ".ova"))
        cli_note(c,
                 "Warning: %s is an OVA archive, from which no VM can start. "
                 "Extract it with `tar xf`, and add the VMDK file.",
                 what);
    else if (*archive != '\0' || is_compressed(file))
        cli_note(
            c,
            "Warning: %s is compressed or an archive, from which no VM can "
            "start. To use it as a disk, unpack it first.",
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
    cli_note(c, "%s, %s%s%s", api_str(image, "format"), text,
             disk != size ? ", virtual size " : "",
             disk != size ? disk_text : "");
    image_warn_if_archive(c, image, w->file);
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
    enum err e = read_file(w, em);

    if (e == ERR_OK && !w->is_file)
        e = find_blob(c, w, em);
    if (e == ERR_OK)
        e = check_version(c, w, em);
    if (e != ERR_OK)
        return e;
    if (w->is_file)
        return send_file(c, o, w, out, em);
    e = fetch_blob(c, o, w, em);
    return e == ERR_OK ? put_hash(c, o, w, out, em) : e;
}

static enum err cmd_images_add(struct cli *c, const struct opts *o,
                               struct errmsg *em)
{
    struct add_request w = {0};
    json_t *image = NULL;
    enum err e = read_labels(o, &w, em);

    if (e == ERR_OK)
        e = read_args(c, o, &w, em);
    if (e == ERR_OK)
        e = add_image(c, o, &w, &image, em);
    if (e == ERR_OK)
        e = print_added(c, &w, image);
    json_decref(w.resolved.peers);
    json_decref(image);
    return cli_result(e, em, "images add %s", opts_arg(o, 0));
}

#define PIN_TAG "pinned:"
#define ID_PREFIX_MIN 8 /* hex digits needed to identify a node */

/* Find the image in the first argument, and store its exact version in
 * `ref`. */
static enum err find_image(struct cli *c, const struct opts *o,
                           struct image_ref *ref, json_t **out,
                           struct errmsg *em)
{
    enum err e = image_ref_read(opts_arg(o, 0), NULL, ref, em);

    if (e == ERR_OK)
        e = image_find(c, ref, out, em);
    if (e == ERR_OK)
        snprintf(ref->version, sizeof ref->version, "%s",
                 api_str(*out, "version"));
    return e;
}

/* ---- firn images copies ---- */

static bool is_online(const json_t *place)
{
    return json_is_true(json_object_get(place, "connected"));
}

/* Returns whether an online node has a replica. */
static bool has_source(const json_t *placement)
{
    const json_t *place;
    size_t i;

    json_array_foreach(json_object_get(placement, "items"), i, place)
    {
        const char *state = api_str(place, "state");

        if (is_online(place) &&
            (strcmp(state, "kept") == 0 || strcmp(state, "surplus") == 0))
            return true;
    }
    return false;
}

static const char *replica_text(const json_t *place, const json_t *placement)
{
    const char *state = api_str(place, "state");

    if (strcmp(state, "none") == 0)
        return "no";
    if (!is_online(place))
        return "offline";
    if (strcmp(state, "wanted") == 0)
        return has_source(placement) ? "coming" : "missing";
    /* A replica is not shown as surplus while the policy is unmet. */
    return strcmp(state, "kept") == 0 || *api_str(placement, "warning") != '\0'
               ? "yes"
               : "too many";
}

static enum err print_places(struct cli *c, const json_t *placement)
{
    static const struct table_column columns[] = {
        {"NODE", false, 0}, {"COPY", false, 0}, {"WHY", false, 0}};
    const json_t *place;
    struct table t;
    enum err e;
    size_t i;

    if (c->json)
        return cli_print_json(placement);
    table_init(&t, columns, 3, term_is_tty(stdout), stdout);
    json_array_foreach(json_object_get(placement, "items"), i, place)
    {
        const char *name = api_str(place, "name");

        if (c->quiet && strcmp(api_str(place, "state"), "kept") != 0)
            continue;
        if (c->quiet) {
            term_line(stdout, *name != '\0' ? name : api_str(place, "node"));
            continue;
        }
        table_cell(&t, *name != '\0' ? name : api_str(place, "node"));
        table_cell(&t, replica_text(place, placement));
        table_cell(&t, api_str(place, "reason"));
    }
    e = table_print(&t);
    table_clear(&t);
    return e;
}

/* Returns whether the missing replicas will arrive without intervention. */
static bool are_replicas_coming(const json_t *placement)
{
    const json_t *place;
    size_t i;

    json_array_foreach(json_object_get(placement, "items"), i, place)
    {
        if (strcmp(api_str(place, "state"), "none") != 0 && !is_online(place))
            return false;
    }
    return json_is_true(json_object_get(placement, "satisfiable"));
}

static bool has_any_label(const json_t *placement, const char *key)
{
    const json_t *place;
    size_t i;

    json_array_foreach(json_object_get(placement, "items"), i, place)
    {
        if (json_object_get(json_object_get(place, "labels"), key) != NULL)
            return true;
    }
    return false;
}

/* A new policy always starts with too few replicas, so that alone causes no
 * warning. Warnings go to standard error even with --quiet and --json. */
static void warn_about_policy(const json_t *placement, bool is_new)
{
    const char *warning = api_str(placement, "warning");
    const char *spread = api_str(placement, "spread");
    struct errmsg em = {0};

    fflush(stdout);
    if (*warning != '\0' && !(is_new && are_replicas_coming(placement))) {
        err_set(&em, "warning: %s.", warning);
        cli_complain(ERR_OK, &em);
    }
    if (*spread != '\0' && !has_any_label(placement, spread)) {
        err_set(&em,
                "warning: --spread has no effect, because none of these nodes "
                "has the label \"%s\". Set the label in node.labels.",
                spread);
        cli_complain(ERR_OK, &em);
    }
}

/* Add the KEY=VALUE of each --where to `where`. */
static enum err read_where(const struct opts *o, json_t *where,
                           struct errmsg *em)
{
    const char *text;

    for (size_t i = 0; (text = opts_nth(o, "where", i)) != NULL; i++) {
        const char *equals = strchr(text, '=');
        char key[IMAGE_REF_SIZE];

        if (equals == NULL || equals == text ||
            (size_t)(equals - text) >= sizeof key) {
            err_set(
                em,
                "--where %s: the value must be KEY=VALUE, such as site=berlin",
                text);
            return ERR_INVALID;
        }
        snprintf(key, sizeof key, "%.*s", (int)(equals - text), text);
        if (json_object_set_new(where, key, json_string(equals + 1)) != 0) {
            err_set(em, "--where %s: the value is not UTF-8 text", text);
            return ERR_INVALID;
        }
    }
    return ERR_OK;
}

static enum err read_number(const char *text, json_t **out, struct errmsg *em)
{
    char *end;
    long n = strtol(text, &end, 10);

    if (strcmp(text, "all") == 0)
        *out = json_string("all");
    else if (*text != '\0' && *end == '\0' && n >= 1 && n <= 1000)
        *out = json_integer(n);
    else
        err_set(em, "%s: the number of replicas must be 1 to 1000, all or none",
                text);
    return *out != NULL ? ERR_OK : ERR_INVALID;
}

static enum err set_copies(struct cli *c, const struct opts *o, struct path *p,
                           const char *number, json_t **out, struct errmsg *em)
{
    json_t *replicas = NULL, *where = json_object(), *body;
    const char *spread = opts_value(o, "spread");
    enum err e = read_number(number, &replicas, em);

    if (e == ERR_OK)
        e = read_where(o, where, em);
    body = json_pack("{s:o*, s:o, s:s*}", "replicas", replicas, "where", where,
                     "spread", spread);
    if (e == ERR_OK)
        e = api_call(c, "PUT", path_text(p), body, out, em);
    json_decref(body);
    return e;
}

static enum err cmd_images_copies(struct cli *c, const struct opts *o,
                                  struct errmsg *em)
{
    const char *number = opts_arg(o, 1);
    json_t *image = NULL, *placement = NULL;
    struct image_ref ref;
    struct path p;
    enum err e = find_image(c, o, &ref, &image, em);

    image_path(&p, ref.name, ref.version, "/placement");
    if (e == ERR_OK && number != NULL && strcmp(number, "none") == 0)
        e = api_call(c, "DELETE", path_text(&p), NULL, NULL, em);
    else if (e == ERR_OK && number != NULL)
        e = set_copies(c, o, &p, number, &placement, em);
    if (e == ERR_OK && placement == NULL)
        e = api_call(c, "GET", path_text(&p), NULL, &placement, em);
    if (e == ERR_OK)
        e = print_places(c, placement);
    if (e == ERR_OK)
        warn_about_policy(placement, number != NULL);
    path_clear(&p);
    json_decref(image);
    json_decref(placement);
    return cli_result(e, em, "images copies %s", opts_arg(o, 0));
}

/* ---- firn images prefetch, pin and unpin ---- */

/* Start a transfer on the node `target`, or on this node if `target` is
 * NULL. */
static enum err start_on(struct cli *c, const char *target, const json_t *body,
                         struct errmsg *em)
{
    struct path p;
    enum err e;

    path_start(&p, "/api/v1/");
    if (target != NULL) {
        path_fixed(&p, "nodes/");
        path_segment(&p, target);
        path_fixed(&p, "/api/v1/");
    }
    path_fixed(&p, "transfers");
    e = api_call(c, "POST", path_text(&p), body, NULL, em);
    path_clear(&p);
    return e;
}

struct prefetch {
    struct cli *c;
    const json_t *body;
    size_t started, failed;
    enum err err; /* the first failure */
};

/* `target` is NULL for the node at the URL, which does not forward calls to
 * itself. */
static void prefetch_on(struct prefetch *f, const char *target,
                        const char *name)
{
    struct errmsg em = {0};
    enum err e = start_on(f->c, target, f->body, &em);

    if (e == ERR_OK) {
        f->started++;
        if (!f->c->json)
            term_line(stdout, name);
        return;
    }
    if (f->failed++ == 0)
        f->err = e;
    cli_complain_about("prefetch on", name, e, &em);
}

static bool is_self(const json_t *node)
{
    return json_is_true(json_object_get(node, "self"));
}

/* Returns whether `word`, a name or an id prefix, matches only the node at the
 * URL. */
static bool names_self(const json_t *nodes, const char *word)
{
    bool has_self = false, has_other = false;
    const json_t *node;
    size_t i;

    json_array_foreach(nodes, i, node)
    {
        if (strcmp(api_str(node, "name"), word) != 0 &&
            (strlen(word) < ID_PREFIX_MIN ||
             strncmp(api_str(node, "id"), word, strlen(word)) != 0))
            continue;
        has_self |= is_self(node);
        has_other |= !is_self(node);
    }
    return has_self && !has_other;
}

static enum err prefetch_all(struct prefetch *f, const struct opts *o,
                             struct errmsg *em)
{
    const json_t *nodes, *node;
    json_t *list = NULL;
    const char *word;
    size_t i;
    enum err e;

    if (!opts_has(o, "all") && !opts_has(o, "on"))
        return start_on(f->c, NULL, f->body, em);
    /* Drop --node, or the calls to other nodes would be forwarded twice. */
    e = http_choose_node(f->c->http, NULL);
    if (e == ERR_OK)
        e = api_call(f->c, "GET", "/api/v1/nodes", NULL, &list, em);
    if (e != ERR_OK)
        return e;
    nodes = json_object_get(list, "items");
    if (opts_has(o, "all")) {
        json_array_foreach(nodes, i, node)
        {
            const char *id = api_str(node, "id"), *name = api_str(node, "name");

            prefetch_on(f, is_self(node) ? NULL : id,
                        *name != '\0' ? name : id);
        }
    } else {
        for (i = 0; (word = opts_nth(o, "on", i)) != NULL; i++)
            prefetch_on(f, names_self(nodes, word) ? NULL : word, word);
    }
    json_decref(list);
    return ERR_OK;
}

static enum err cmd_images_prefetch(struct cli *c, const struct opts *o,
                                    struct errmsg *em)
{
    const char *priority = opts_value(o, "priority");
    unsigned deadline = 0;
    struct prefetch f = {.c = c};
    json_t *image = NULL, *body = NULL;
    struct image_ref ref;
    enum err e = opts_number(o, "deadline", &deadline, em);

    if (e == ERR_OK)
        e = find_image(c, o, &ref, &image, em);
    if (e == ERR_OK) {
        body =
            json_pack("{s:s, s:s, s:s}", "hash", api_str(image, "hash"), "keep",
                      "cache", "priority", priority != NULL ? priority : "low");
        if (deadline != 0)
            json_object_set_new(body, "deadline_s", json_integer(deadline));
        f.body = body;
        e = prefetch_all(&f, o, em);
    }
    if (e == ERR_OK && f.failed > 0) {
        err_set(em, "The transfer did not start on %zu of %zu nodes.", f.failed,
                f.failed + f.started);
        e = f.err;
    }
    json_decref(body);
    json_decref(image);
    return cli_result(e, em, "images prefetch %s", opts_arg(o, 0));
}

static void pin_tag(const struct image_ref *ref, char *out, size_t size)
{
    snprintf(out, size, PIN_TAG "%s:%s", ref->name, ref->version);
}

static enum err cmd_images_pin(struct cli *c, const struct opts *o,
                               struct errmsg *em)
{
    char tag[2 * IMAGE_REF_SIZE + 16];
    json_t *image = NULL, *body;
    struct image_ref ref;
    enum err e = find_image(c, o, &ref, &image, em);

    if (e == ERR_OK) {
        pin_tag(&ref, tag, sizeof tag);
        body = json_pack("{s:s, s:s, s:s}", "hash", api_str(image, "hash"),
                         "tag", tag, "keep", "cache");
        e = start_on(c, NULL, body, em);
        json_decref(body);
    }
    if (e == ERR_OK && strcmp(api_str(image, "state"), "complete") != 0)
        cli_note(c, "The node is fetching the image; `firn transfers` shows "
                    "the progress.");
    json_decref(image);
    return cli_result(e, em, "images pin %s", opts_arg(o, 0));
}

static enum err cmd_images_unpin(struct cli *c, const struct opts *o,
                                 struct errmsg *em)
{
    char tag[2 * IMAGE_REF_SIZE + 16];
    json_t *image = NULL;
    struct image_ref ref;
    enum err e = find_image(c, o, &ref, &image, em);

    if (e == ERR_OK) {
        struct thing t = {
            .method = "DELETE", .prefix = "/api/v1/tags/", .name = tag};

        pin_tag(&ref, tag, sizeof tag);
        e = thing_call(c, &t, NULL, NULL, em);
        if (e == ERR_NOT_FOUND)
            err_set(em, "the image is not pinned on this node");
    }
    json_decref(image);
    return cli_result(e, em, "images unpin %s", opts_arg(o, 0));
}

/* ---- firn images ls ---- */

static const struct table_column columns[] = {
    {"IMAGE"},
    {"CONFLICT", false, 1},
    {"FORMAT", false, 5},
    {"SIZE", true},
    {"ALLOCATED", true, 6},
    {"DISK", true, 3},
    {"OS/ARCH", false, 4},
    {"CHANNELS", false, 2},
    {"HERE"},
    {"ADDED", true},
};

enum { COLUMNS = sizeof columns / sizeof *columns, DIGITS = 12 };

struct image_listing {
    struct cli *c;
    struct image_ref wanted; /* empty parts match everything */
    struct table table;
    size_t len;
    char before[2 * IMAGE_REF_SIZE]; /* NAME:VERSION of the previous row */
    char conflict[2 * IMAGE_REF_SIZE];
    char unused[DIGITS + 1]; /* hash of the losing side of `conflict` */
};

static void join_channels(const json_t *image, char *out, size_t size)
{
    const json_t *channels = json_object_get(image, "channels"), *v;
    size_t i, len = 0;

    *out = '\0';
    json_array_foreach(channels, i, v)
    {
        int n = snprintf(out + len, size - len, "%s%s", i > 0 ? "," : "",
                         json_string_value(v));

        if (n < 0 || (size_t)n >= size - len)
            break;
        len += (size_t)n;
    }
}

static const char *local_state_text(const json_t *image)
{
    const char *state = api_str(image, "state");

    return strcmp(state, "complete") == 0  ? "yes"
           : strcmp(state, "partial") == 0 ? "part"
                                           : "no";
}

/* In a conflict, the node lists the winning content first. */
static void put_conflict(struct image_listing *l, const json_t *image,
                         const char *name)
{
    const char *hash = api_str(image, "hash");
    bool is_used = strcmp(l->before, name) != 0;

    if (!json_is_true(json_object_get(image, "conflict"))) {
        table_cell(&l->table, "");
        return;
    }
    table_cellf(&l->table, "%.*s%s", DIGITS, hash, is_used ? " (used)" : "");
    if (is_used || l->conflict[0] != '\0')
        return;
    snprintf(l->conflict, sizeof l->conflict, "%s", name);
    snprintf(l->unused, sizeof l->unused, "%s", hash);
}

static void put_row(struct image_listing *l, const json_t *image,
                    const char *name)
{
    const char *os = api_str(image, "os"), *arch = api_str(image, "arch");
    uint64_t size = api_u64(image, "size", 0);
    uint64_t disk = api_u64(image, "virtual_size", size);
    uint64_t allocated = api_u64(image, "allocated_size", size);
    char text[HUMAN_SIZE], channels[300];
    struct table *t = &l->table;

    table_cell(t, name);
    put_conflict(l, image, name);
    table_cell(t, api_str(image, "format"));
    human_size(size, text);
    table_cell(t, text);
    human_size(allocated, text);
    table_cell(t, human_is_sparse(size, allocated) ? text : "");
    human_size(disk, text);
    table_cell(t, disk != size ? text : "");
    table_cellf(t, "%s%s%s", os, *os != '\0' && *arch != '\0' ? "/" : "", arch);
    join_channels(image, channels, sizeof channels);
    table_cell(t, channels);
    table_cell(t, local_state_text(image));
    when_ago(api_str(image, "added"), text);
    table_cell(t, text);
}

static void print_fields(const json_t *image, const char *name)
{
    static const char *const last[] = {"state", "added", "hash"};
    uint64_t size = api_u64(image, "size", 0);
    char channels[IMAGE_REF_SIZE * 16];

    term_put(stdout, name);
    printf("\t%s\t%" PRIu64 "\t%" PRIu64 "\t", api_str(image, "format"), size,
           api_u64(image, "virtual_size", size));
    term_put(stdout, api_str(image, "os"));
    putchar('\t');
    term_put(stdout, api_str(image, "arch"));
    putchar('\t');
    join_channels(image, channels, sizeof channels);
    term_put(stdout, channels);
    for (size_t i = 0; i < sizeof last / sizeof *last; i++) {
        putchar('\t');
        term_put(stdout, api_str(image, last[i]));
    }
    puts(json_is_true(json_object_get(image, "conflict")) ? "\tconflict"
                                                          : "\t");
}

static enum err on_image(const json_t *image, void *arg)
{
    struct image_listing *l = arg;
    const char *version = api_str(image, "version");
    char name[2 * IMAGE_REF_SIZE];

    if (*l->wanted.version != '\0' && strcmp(version, l->wanted.version) != 0)
        return ERR_OK;
    snprintf(name, sizeof name, "%s:%s", api_str(image, "name"), version);
    l->len++;
    if (l->c->json)
        return cli_print_json(image);
    if (l->c->quiet)
        term_line(stdout, name);
    else if (l->table.is_tty)
        put_row(l, image, name);
    else
        print_fields(image, name);
    memcpy(l->before, name, sizeof name);
    return ferror(stdout) ? ERR_IO : ERR_OK;
}

static void print_list_notes(const struct image_listing *l, bool has_filter)
{
    if (l->len == 0 && l->table.is_tty)
        cli_note(l->c,
                 has_filter
                     ? "no image matches; `firn images ls` lists all images"
                     : "there are no images; `firn images add "
                       "NAME:VERSION FILE` adds one");
    if (l->conflict[0] != '\0')
        cli_note(
            l->c,
            "Two nodes added %s at the same time, with different content.\n"
            "Delete one of them, for example: firn images rm %s --hash %s",
            l->conflict, l->conflict, l->unused);
}

/* Resolve the arguments to the exact name and version on the node. */
static enum err read_wanted(struct cli *c, const struct opts *o,
                            struct image_ref *out, struct errmsg *em)
{
    json_t *image = NULL;
    enum err e;

    if (opts_arg(o, 0) == NULL)
        return ERR_OK;
    e = image_ref_read(opts_arg(o, 0), opts_arg(o, 1), out, em);
    if (e == ERR_OK)
        e = image_find(c, out, &image, em);
    if (e == ERR_OK && *out->version != '\0')
        snprintf(out->version, sizeof out->version, "%s",
                 api_str(image, "version"));
    json_decref(image);
    return e;
}

static enum err list_images(struct image_listing *l, const struct opts *o,
                            struct errmsg *em)
{
    static const char *const filters[] = {"os", "arch", "label"};
    const char *format = opts_value(o, "format");
    bool has_filter = opts_args(o) > 0 || format != NULL;
    char lower[16];
    struct path p;
    enum err e;

    snprintf(lower, sizeof lower, "%s", format != NULL ? format : "");
    path_start(&p, "/api/v1/images");
    path_query(&p, "name", *l->wanted.name != '\0' ? l->wanted.name : NULL);
    for (size_t i = 0; i < sizeof filters / sizeof *filters; i++) {
        path_query(&p, filters[i], opts_value(o, filters[i]));
        has_filter |= opts_has(o, filters[i]);
    }
    for (size_t i = 0; i < sizeof lower; i++)
        lower[i] = (char)tolower((unsigned char)lower[i]);
    path_query(&p, "format", format != NULL ? lower : NULL);
    table_init(&l->table, columns, COLUMNS, term_is_tty(stdout), stdout);
    e = pages_walk(l->c, &p, on_image, l, em);
    if (e == ERR_OK)
        e = table_print(&l->table);
    if (e == ERR_OK)
        print_list_notes(l, has_filter);
    table_clear(&l->table);
    path_clear(&p);
    return e;
}

static enum err cmd_images_ls(struct cli *c, const struct opts *o,
                              struct errmsg *em)
{
    struct image_listing l = {.c = c};
    enum err e = ERR_INVALID;

    if (opts_nth(o, "label", 1) != NULL)
        err_set(em, "--label can be given only once");
    else
        e = read_wanted(c, o, &l.wanted, em);
    if (e == ERR_OK)
        e = list_images(&l, o, em);
    return cli_result(e, em, "images ls");
}

/* ---- firn images get ---- */

/* If the last holder has left, the transfer's own error names an arbitrary member. */
static void explain_lost(struct cli *c, const struct image_ref *ref,
                         struct errmsg *em)
{
    json_t *placement = NULL;
    const json_t *item;
    bool has_holder = false;
    struct path p;
    size_t i;

    image_path(&p, ref->name, *ref->version != '\0' ? ref->version : LATEST,
               "/placement");
    if (api_call(c, "GET", path_text(&p), NULL, &placement, NULL) == ERR_OK) {
        json_array_foreach(json_object_get(placement, "items"), i, item)
        {
            has_holder |= strcmp(api_str(item, "state"), "kept") == 0 ||
                          strcmp(api_str(item, "state"), "surplus") == 0;
        }
        if (!has_holder)
            err_set(em, "No member has a replica of this image.\nAdd the file "
                        "again with `firn images add`, or remove the version "
                        "with `firn images rm`.");
    }
    json_decref(placement);
    path_clear(&p);
}

static enum err cmd_images_get(struct cli *c, const struct opts *o,
                               struct errmsg *em)
{
    struct get_source src = {0};
    struct image_ref ref;
    enum err e;

    if (opts_args(o) > 1 && strchr(opts_arg(o, 0), ':') != NULL) {
        err_set(em, "images get: unexpected \"%s\"\nTo write to a file: -o %s",
                opts_arg(o, 1), opts_arg(o, 1));
        return ERR_INVALID;
    }
    e = image_ref_read(opts_arg(o, 0), opts_arg(o, 1), &ref, em);
    if (e == ERR_OK)
        e = image_source(c, &ref, &src, em);
    if (e == ERR_OK) {
        e = get_run(c, o, &src, em);
        if (e == ERR_NOT_FOUND || e == ERR_TIMEOUT)
            explain_lost(c, &ref, em);
    }
    return cli_result(e, em, "images get %s", opts_arg(o, 0));
}

/* ---- firn images rm ---- */

struct image_side {
    const char *version, *digits; /* the search criteria */
    char hash[HASH_TEXT_SIZE];    /* the result, or "" */
};

static enum err compare_side(const json_t *image, void *arg)
{
    struct image_side *side = arg;
    const char *hash = api_str(image, "hash");

    if (strcmp(api_str(image, "version"), side->version) != 0 ||
        strncasecmp(hash, side->digits, strlen(side->digits)) != 0)
        return ERR_OK;
    if (side->hash[0] != '\0')
        return ERR_CONFLICT;
    snprintf(side->hash, sizeof side->hash, "%s", hash);
    return ERR_OK;
}

/* Expand a hash prefix to the complete hash of one side of a conflict. */
static enum err find_side(struct cli *c, const struct image_ref *ref,
                          struct image_side *side, struct errmsg *em)
{
    struct path p;
    enum err e;

    path_start(&p, "/api/v1/images");
    path_query(&p, "name", ref->name);
    side->version = ref->version;
    e = pages_walk(c, &p, compare_side, side, em);
    path_clear(&p);
    if (e == ERR_CONFLICT)
        err_set(em, "more than one hash begins with %s; give more digits",
                side->digits);
    if (e != ERR_OK || side->hash[0] != '\0')
        return e;
    err_set(em,
            "this version has no content with the hash %s; `firn images ls %s` "
            "shows the hashes",
            side->digits, ref->name);
    return ERR_NOT_FOUND;
}

static enum err remove_ref(struct cli *c, const struct opts *o,
                           struct image_ref *ref, struct errmsg *em)
{
    struct image_side side = {.digits = opts_value(o, "hash")};
    json_t *image = NULL;
    char readers[200] = "";
    struct path p;
    enum err e = image_ref_check(ref->version, em);

    if (e == ERR_OK)
        e = image_find(c, ref, &image, em);
    if (e == ERR_OK && *ref->version == '\0') {
        err_set(
            em,
            "the version is missing; `firn images ls %s` lists the versions",
            ref->name);
        e = ERR_INVALID;
    }
    if (e == ERR_OK && side.digits != NULL)
        e = find_side(c, ref, &side, em);
    /* Removing only a channel does not affect a VM. */
    if (e == ERR_OK && strcmp(api_str(image, "version"), ref->version) == 0)
        (void)image_readers(image, side.digits != NULL ? side.hash : NULL,
                            false, readers, sizeof readers);
    json_decref(image);
    if (e != ERR_OK)
        return e;
    image_path(&p, ref->name, ref->version, "");
    path_query(&p, "hash", side.digits != NULL ? side.hash : NULL);
    e = api_call(c, "DELETE", path_text(&p), NULL, NULL, em);
    path_clear(&p);
    if (e == ERR_OK && *readers != '\0')
        cli_note(
            c,
            "Warning: %s:%s may be in use: a VM or another program read it "
            "in the last day on %s.\nThe version is removed. Its disk stays "
            "readable until a day after the latest read.",
            ref->name, ref->version, readers);
    return e;
}

static enum err remove_one(struct cli *c, const struct opts *o,
                           const char *word, struct errmsg *em)
{
    struct image_ref ref;
    enum err e = image_ref_read(word, NULL, &ref, em);

    return e == ERR_OK ? remove_ref(c, o, &ref, em) : e;
}

static enum err cmd_images_rm(struct cli *c, const struct opts *o,
                              struct errmsg *em)
{
    const char *name = opts_arg(o, 0), *version = opts_arg(o, 1);
    struct image_ref ref;
    enum err e;

    if (opts_args(o) != 2 || strchr(name, ':') != NULL ||
        strchr(version, ':') != NULL)
        return cli_each(c, o, 0, "images rm", remove_one);
    e = image_ref_read(name, version, &ref, em);
    if (e == ERR_OK)
        e = remove_ref(c, o, &ref, em);
    return cli_result(e, em, "images rm %s %s", name, version);
}

/* ---- firn images promote ---- */

static enum err set_channel(struct cli *c, const struct image_ref *ref,
                            const json_t *image, const char *channel,
                            struct errmsg *em)
{
    const char *version = api_str(image, "version");
    json_t *body = json_pack("{s:s}", "version", version), *now = NULL;
    struct path p;
    enum err e;

    image_path(&p, ref->name, channel, "");
    e = api_call(c, "PUT", path_text(&p), body, &now, em);
    path_clear(&p);
    json_decref(body);
    if (e == ERR_OK && c->json)
        e = cli_print_json(now);
    else if (e == ERR_OK)
        cli_note(c, "%s:%s now points at %s:%s", ref->name, channel, ref->name,
                 version);
    json_decref(now);
    return e;
}

static enum err cmd_images_promote(struct cli *c, const struct opts *o,
                                   struct errmsg *em)
{
    size_t last = opts_args(o) - 1;
    struct image_ref ref, typed = {0};
    const char *channel = typed.name;
    json_t *image = NULL;
    enum err e = image_ref_read(opts_arg(o, 0),
                                last > 1 ? opts_arg(o, 1) : NULL, &ref, em);

    if (e == ERR_OK)
        e = image_ref_read(opts_arg(o, last), NULL, &typed, em);
    if (typed.version[0] != '\0') /* "debian:stable" */
        channel = typed.version;
    if (e == ERR_OK)
        e = image_ref_check(channel, em);
    if (e == ERR_OK)
        e = image_find(c, &ref, &image, em);
    if (e == ERR_OK && *ref.version == '\0') {
        err_set(em,
                "the version is missing; the latest is %s: firn images promote "
                "%s:%s %s",
                api_str(image, "version"), ref.name, api_str(image, "version"),
                channel);
        e = ERR_INVALID;
    }
    if (e == ERR_OK)
        e = set_channel(c, &ref, image, channel, em);
    json_decref(image);
    return cli_result(e, em, "images promote %s", opts_arg(o, 0));
}

/* ---- firn images url ---- */

/* Choose a loopback URL from the addresses on which the node listens. */
static bool find_loopback(const json_t *node, char *out, size_t size)
{
    bool has_tls = json_is_object(json_object_get(node, "http_certificate"));
    const json_t *listening = json_object_get(node, "http_listening"), *v;
    struct addr a;
    size_t i;

    *out = '\0';
    json_array_foreach(listening, i, v)
    {
        if (!json_is_string(v) ||
            addr_parse(json_string_value(v), &a, NULL) != ERR_OK)
            continue;
        if (addr_is_loopback(&a)) {
            snprintf(out, size, "http://%s", json_string_value(v));
            return true;
        }
        if (addr_is_wildcard(&a))
            snprintf(out, size, "%s://%s:%u", has_tls ? "https" : "http",
                     addr_is_v6(&a) ? "[::1]" : "127.0.0.1", addr_port(&a));
    }
    return *out != '\0';
}

/* The URL in use is preferred, because it is known to work. The exceptions are
 * a Unix socket, and TLS where plain HTTP is available. */
enum err image_base_url(struct cli *c, char out[static IMAGE_BASE_SIZE],
                        struct errmsg *em)
{
    const size_t size = IMAGE_BASE_SIZE;
    const char *base = http_base(c->http);
    bool is_socket = strncmp(base, "unix:", 5) == 0;
    json_t *node = NULL;
    struct addr here;
    enum err e = ERR_OK;

    snprintf(out, size, "%s", base);
    if (!is_socket &&
        (strncmp(base, "http://", 7) == 0 || !http_is_here(c->http, &here)))
        return ERR_OK;
    e = api_call(c, "GET", "/api/v1/node", NULL, &node, em);
    if (e == ERR_OK && !find_loopback(node, out, size)) {
        snprintf(out, size, "%s", base);
        if (is_socket) {
            err_set(em, "the node listens only on a Unix socket; add a TCP "
                        "address to the setting http.listen");
            e = ERR_REFUSED;
        }
    }
    json_decref(node);
    return e;
}

void image_disk_url(struct path *p, const char *base, const json_t *image,
                    const char *timeout)
{
    path_start(p, base);
    /* A node that does not report readers also predates the parameter
     * `hash`. */
    if (json_object_get(image, "readers") == NULL) {
        path_fixed(p, "/api/v1/blobs/");
        path_segment(p, api_str(image, "hash"));
        path_query(p, "fetch", "peers");
        path_query(p, "timeout", timeout != NULL ? timeout : "600");
        return;
    }
    path_fixed(p, IMAGES_PATH);
    path_segment(p, api_str(image, "name"));
    path_fixed(p, "/");
    path_segment(p, api_str(image, "version"));
    path_fixed(p, "/disk");
    path_query(p, "hash", api_str(image, "hash"));
    path_query(p, "timeout", timeout);
}

/* The client may have a token although the node requires none: the owner of a
 * node always has one. The check therefore sends a request without the
 * token. */
static bool needs_login(const struct cli *c, const char *base)
{
    struct cli anonymous = {0};
    json_t *session = NULL;
    bool is_open = false;

    if (http_login(c->http)->token[0] == '\0')
        return false;
    if (http_new(base, &anonymous.http, NULL) != ERR_OK)
        return true;
    http_login(anonymous.http)->token[0] = '\0';
    if (api_call(&anonymous, "GET", "/api/v1/session", NULL, &session, NULL) ==
        ERR_OK)
        is_open = strcmp(api_str(session, "kind"), "local") == 0;
    json_decref(session);
    http_free(anonymous.http);
    return !is_open;
}

static enum err print_url(struct cli *c, const json_t *image, struct errmsg *em)
{
    const char *name = api_str(image, "name");
    const char *version = api_str(image, "version");
    char base[IMAGE_BASE_SIZE];
    struct path p;
    json_t *v;
    enum err e = image_base_url(c, base, em);

    if (e != ERR_OK)
        return e;
    image_disk_url(&p, base, image, NULL);
    if (path_text(&p) == NULL) {
        e = ERR_NOMEM;
    } else if (c->json) {
        v = json_pack("{s:s, s:s, s:s, s:s}", "name", name, "version", version,
                      "hash", api_str(image, "hash"), "url", path_text(&p));
        e = v != NULL ? cli_print_json(v) : ERR_NOMEM;
        json_decref(v);
    } else {
        term_line(stdout, path_text(&p));
    }
    path_clear(&p);
    if (e == ERR_OK && needs_login(c, base))
        cli_note(c, "This node requires a login: insert NAME:TOKEN@ after "
                    "\"//\". Create a token with\n"
                    "firn token new NAME --scope images:read");
    return e;
}

static enum err cmd_images_url(struct cli *c, const struct opts *o,
                               struct errmsg *em)
{
    json_t *image = NULL;
    struct image_ref ref;
    enum err e = image_ref_read(opts_arg(o, 0), opts_arg(o, 1), &ref, em);

    if (e == ERR_OK)
        e = image_find(c, &ref, &image, em);
    if (e == ERR_OK)
        e = print_url(c, image, em);
    json_decref(image);
    return cli_result(e, em, "images url %s", opts_arg(o, 0));
}

/* ---- options and help ---- */

static const struct opt add_options[] = {
    {"os", 0, "NAME", OPT_NOTHING, "operating system, such as linux"},
    {"arch", 0, "NAME", OPT_NOTHING, "processor architecture, such as amd64"},
    {"description", 0, "TEXT", OPT_NOTHING, "description of the version"},
    {"label", 'l', "KEY=VALUE", OPT_NOTHING,
     "additional metadata; can be repeated"},
    {0},
};

static const struct opt ls_options[] = {
    {"os", 0, "NAME", OPT_NOTHING,
     "list only images for this operating system"},
    {"arch", 0, "NAME", OPT_NOTHING, "list only images for this architecture"},
    {"label", 'l', "KEY[=VALUE]", OPT_NOTHING,
     "list only images with this label"},
    {"format", 0, "FORMAT", OPT_NOTHING,
     "list only raw, qcow2, vmdk, vhdx or iso"},
    {0},
};

static const struct opt get_options[] = {
    {"output", 'o', "FILE", OPT_FILES,
     "write to FILE; \"-\" is standard output"},
    {"force", 'f', NULL, OPT_NOTHING, "replace a file that differs"},
    {"keep", 'k', NULL, OPT_NOTHING,
     "download to the node without writing a file"},
    {"detach", 'd', NULL, OPT_NOTHING,
     "start the transfer, print its id and exit"},
    {"peer", 'p', "ID@IP:PORT", OPT_NOTHING,
     "also try this node; can be repeated"},
    {"priority", 0, "LEVEL", OPT_NOTHING, "low, normal, high or critical"},
    {"max-rate", 0, "RATE", OPT_NOTHING,
     "speed limit, such as 10MB/s or 500KiB/s"},
    {"timeout", 0, "SECONDS", OPT_NOTHING,
     "cancel the transfer after this time"},
    {0},
};

static const struct opt overlay_options[] = {
    {"token", 0, "TOKEN", OPT_NOTHING,
     "token for the VM, if the node requires a login"},
    {"token-file", 0, "FILE", OPT_FILES,
     "read the token from FILE; \"-\" is standard input"},
    {0},
};

static const struct opt copies_options[] = {
    {"where", 0, "KEY=VALUE", OPT_NOTHING,
     "use only nodes with this label; can be repeated"},
    {"spread", 0, "KEY", OPT_NOTHING,
     "spread replicas by this label, such as rack"},
    {0},
};

static const struct opt prefetch_options[] = {
    {"on", 0, "NODE", OPT_NODES, "fetch to this node; can be repeated"},
    {"all", 'a', NULL, OPT_NOTHING, "fetch to all nodes"},
    {"priority", 0, "LEVEL", OPT_NOTHING,
     "low (default), normal, high or critical"},
    {"deadline", 0, "SECONDS", OPT_NOTHING,
     "stop unfinished transfers after this time"},
    {0},
};

static const struct opt rm_options[] = {
    {"hash", 0, "HASH", OPT_NOTHING,
     "if a version has a conflict, delete only this hash"},
    {0},
};

static const struct cmd images_subcommands[] = {
    {.name = "images add",
     .synopsis = "NAME:VERSION FILE",
     .summary = "add a version of an image",
     .help =
         "Add FILE as a version of an image. FILE is a local file, \"-\" for\n"
         "standard input, or a tag, file name or hash that the node knows. A\n"
         "file that is on another node is fetched first.\n"
         "\n"
         "The content of a version never changes. A file whose name ends in\n"
         ".qcow2, .vmdk, .vhdx or .iso must have that format and must not\n"
         "depend on other files.\n"
         "\n"
         "  firn images add debian:12.4 debian.qcow2 --os linux --arch amd64",
     .options = add_options,
     .min_args = 1,
     .max_args = 3,
     .complete = OPT_FILES,
     .exec = cmd_images_add},
    {.name = "images ls",
     .synopsis = "[NAME]",
     .summary = "list images",
     .help =
         "List the images. The latest version of each image is listed last. A\n"
         "terminal shows the file size, the virtual disk size if it differs\n"
         "from the file size, the channels, and whether this node has the\n"
         "file. For a sparse file, ALLOCATED is the space that a copy takes.\n"
         "\n"
         "In a pipe, the tab-separated fields are NAME:VERSION, format, file\n"
         "size and disk size in bytes, os, arch, channels (joined by commas),\n"
         "state, time, hash, and \"conflict\" or nothing.",
     .options = ls_options,
     .max_args = 2,
     .complete = OPT_IMAGES,
     .exec = cmd_images_ls},
    {.name = "images get",
     .synopsis = "NAME[:VERSION]",
     .summary = "write an image to a file",
     .help =
         "Write the image to a file such as debian-12.4.qcow2. The default\n"
         "VERSION is the latest. Missing parts are fetched from other nodes;\n"
         "if the node has another version, it fetches only the changes.\n"
         "`firn get NAME:VERSION` is equivalent to this command.",
     .options = get_options,
     .min_args = 1,
     .max_args = 2,
     .complete = OPT_IMAGES,
     .exec = cmd_images_get},
    {.name = "images url",
     .synopsis = "NAME[:VERSION]",
     .summary = "print the URL of an image",
     .help = "Print the URL from which qemu and other programs can read the\n"
             "image. The node fetches missing parts as they are read. The URL\n"
             "contains the hash of the content, so it always serves the same\n"
             "bytes. To create the disk of a VM, use `firn images overlay`.\n"
             "\n"
             "  qemu-img info \"$(firn images url debian:stable)\"",
     .min_args = 1,
     .max_args = 2,
     .complete = OPT_IMAGES,
     .exec = cmd_images_url},
    {.name = "images overlay",
     .synopsis = "NAME[:VERSION] FILE",
     .summary = "create the disk of a VM",
     .help =
         "Create FILE, a qcow2 disk that stores the writes of a VM and reads\n"
         "everything else from the image. The node fetches missing parts as\n"
         "the VM reads them; a read waits up to 10 minutes for other nodes.\n"
         "FILE refers to the image by its hash. An existing file is not\n"
         "replaced.\n"
         "\n"
         "  firn images overlay debian:12.4 vm.qcow2",
     .options = overlay_options,
     .min_args = 2,
     .max_args = 3,
     .complete = OPT_IMAGES,
     .exec = cmd_images_overlay},
    {.name = "images promote",
     .synopsis = "NAME:VERSION CHANNEL",
     .summary = "point a channel at a version",
     .help = "Point CHANNEL, a name such as stable, at this version. Commands\n"
             "that accept a version also accept a channel.\n"
             "\n"
             "  firn images promote debian:12.4 stable\n"
             "  firn images get debian:stable",
     .min_args = 2,
     .max_args = 3,
     .complete = OPT_IMAGES,
     .exec = cmd_images_promote},
    {.name = "images copies",
     .synopsis = "NAME:VERSION [N|all|none]",
     .summary = "show or set the replicas of an image",
     .help =
         "Show which nodes have a replica and which are due to get one. If N\n"
         "is given, set the number of replicas: the cluster chooses N nodes,\n"
         "which fetch the image and keep it. A node that is offline for\n"
         "longer than images.grace (default 10 minutes) is replaced by\n"
         "another node. With \"none\", the cluster no longer enforces a "
         "replica\n"
         "count; existing replicas are kept.\n"
         "\n"
         "  firn images copies debian:12.4 3 --where site=berlin --spread "
         "rack\n"
         "\n"
         "The labels of a node are in its setting node.labels.",
     .options = copies_options,
     .min_args = 1,
     .max_args = 2,
     .complete = OPT_IMAGES,
     .exec = cmd_images_copies},
    {.name = "images prefetch",
     .synopsis = "NAME[:VERSION]",
     .summary = "fetch an image before it is needed",
     .help =
         "Fetch the image to this node or to other nodes. The image is stored\n"
         "as a cached file, which a node evicts when it needs space. --all\n"
         "and --on require a login.\n"
         "\n"
         "  export FIRN_TOKEN=$(firn token new -q me)\n"
         "  firn images prefetch debian:12.4 --all",
     .options = prefetch_options,
     .min_args = 1,
     .max_args = 1,
     .complete = OPT_IMAGES,
     .exec = cmd_images_prefetch},
    {.name = "images pin",
     .synopsis = "NAME:VERSION",
     .summary = "keep a replica on this node",
     .help =
         "Fetch the image to this node and keep it until you run\n"
         "`firn images unpin`, regardless of the replica count. To pin the\n"
         "image on another node, use --node.",
     .min_args = 1,
     .max_args = 1,
     .complete = OPT_IMAGES,
     .exec = cmd_images_pin},
    {.name = "images unpin",
     .synopsis = "NAME:VERSION",
     .summary = "undo `firn images pin`",
     .help =
         "Turn the pinned replica on this node into a cached file. The node\n"
         "still keeps the file if `firn images copies` placed a replica here.",
     .min_args = 1,
     .max_args = 1,
     .complete = OPT_IMAGES,
     .exec = cmd_images_unpin},
    {.name = "images rm",
     .synopsis = "NAME:VERSION...",
     .summary = "delete versions or channels",
     .help =
         "Delete each version, and the channels that point at it, on all\n"
         "nodes of the cluster. If the argument names a channel, only the\n"
         "channel is deleted. Nodes evict the files when they need space. If\n"
         "a VM has read the version in the past day, the command prints a\n"
         "warning, and the file is kept until one day after the latest read.",
     .options = rm_options,
     .min_args = 1,
     .max_args = CMD_MANY,
     .complete = OPT_IMAGES,
     .exec = cmd_images_rm},
    {0},
};

const struct cmd images_commands[] = {
    {.name = "images",
     .synopsis = "COMMAND",
     .summary = "manage images: VM disks and other versioned files",
     .help =
         "An image is a file with a name and a version, usually the disk of a\n"
         "VM. All nodes of the cluster list the same images, and fetch the\n"
         "files from each other on demand.\n"
         "\n"
         "  firn images add debian:12.4 debian.qcow2\n"
         "  firn images promote debian:12.4 stable\n"
         "  firn images get debian:stable                # on any node\n"
         "  firn images overlay debian:stable web.qcow2  # a disk for a VM\n"
         "\n"
         "NAME without a version means the latest version, as does\n"
         "NAME:latest. A pre-release such as 2.0-rc1 is the latest version\n"
         "only if the image has only pre-releases.\n"
         "\n"
         "See also docs/images.md.",
     .min_args = 1,
     .max_args = CMD_MANY,
     .group = images_subcommands},
    {0},
};
