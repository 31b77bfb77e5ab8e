/* firn images add:
 *
 *   1. check_version: is the version free, or is it the same file again?
 *   2. a file here is sent with a progress bar
 *      anything else is looked up as by `firn get`, fetched to the node if it is not
 *      there, and added by its hash */
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "cli/client/resolve.h"
#include "cli/cmd/get.h"
#include "cli/cmd/images.h"
#include "cli/commands.h"
#include "cli/util/files.h"
#include "cli/util/opts.h"
#include "cli/util/table.h"

#define SIZE_UNKNOWN UINT64_MAX

/* ---- the next version -------------------------------------------------------*/

/* Does it begin with digits where `form` has zeros, and else like it? */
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

/* The end of the last number that counts versions: not that of "amd64". 0: none. */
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

/* "12.4" after "12.3", "1.10" after "1.9"; false: there is no number. */
static bool raise_number(const char *last, char out[static IMAGE_REF_SIZE])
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

/* `last` is "" for the first version. Versions that are dates go on as dates. */
static void next_version(const char *last, char out[static IMAGE_REF_SIZE])
{
    bool is_short = has_form(last, "00000000");
    bool is_date = is_short || has_form(last, "0000-00-00");

    put_today(is_short ? "%Y%m%d" : "%Y-%m-%d", out, IMAGE_REF_SIZE);
    if (*last == '\0' || (is_date && strncmp(last, out, strlen(out)) != 0))
        return;
    if (is_date && strcmp(last, out) == 0)
        snprintf(out, IMAGE_REF_SIZE, "%.200s.2", last);
    else if (!raise_number(last, out))
        put_today("%Y-%m-%d", out, IMAGE_REF_SIZE);
}

static void suggest_version(struct cli *c, const struct image_ref *ref,
                            char out[static IMAGE_REF_SIZE])
{
    struct image_ref newest = *ref;
    json_t *image = NULL;
    struct errmsg unheard = {0};

    newest.version[0] = '\0';
    if (image_ask(c, &newest, &image, &unheard) != ERR_OK)
        image = NULL;
    next_version(api_str(image, "version"), out);
    json_decref(image);
}

/* ---- what is given ------------------------------------------------------------*/

struct image_wish {
    struct image_ref ref;
    const char *file;  /* as typed */
    bool is_file;      /* it is here, or standard input */
    uint64_t size;     /* or SIZE_UNKNOWN */
    struct what what;  /* of what is not here */
    char labels[4096]; /* "KEY=VALUE,KEY=VALUE" */
};

/* "KEY=VALUE", or several with commas between them. */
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

static enum err read_labels(const struct opts *o, struct image_wish *w,
                            struct errmsg *em)
{
    const char *label;
    size_t len = 0;

    for (size_t i = 0; (label = opts_nth(o, "label", i)) != NULL; i++) {
        int n = snprintf(w->labels + len, sizeof w->labels - len, "%s%s",
                         i > 0 ? "," : "", label);

        if (!is_label(label)) {
            err_set(em, "--label %s: KEY=VALUE is expected, without commas",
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

/* Look at the file: its size is compared before anything is sent. */
static enum err read_file(struct image_wish *w, struct errmsg *em)
{
    struct stat st;

    w->size = SIZE_UNKNOWN;
    w->is_file = strcmp(w->file, "-") == 0;
    if (w->is_file)
        return ERR_OK;
    if (strstr(w->file, "://") != NULL) {
        err_set(em, "this is an address; first fetch the file: curl -fLO %s",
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
                          struct image_wish *w, struct errmsg *em)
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
        err_set(em, "the version is missing, like: firn images add %s:%s %s",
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

/* ---- is the version free? -------------------------------------------------------*/

static enum err compare_version(struct cli *c, const struct image_wish *w,
                                const json_t *there, struct errmsg *em)
{
    const char *version = api_str(there, "version");
    uint64_t size = api_u64(there, "size", SIZE_UNKNOWN);
    char next[IMAGE_REF_SIZE];
    bool is_same = w->what.hash[0] != '\0'
                       ? strcmp(w->what.hash, api_str(there, "hash")) == 0
                       : w->size == size || w->size == SIZE_UNKNOWN;

    if (strcmp(version, w->ref.version) != 0) {
        err_set(em,
                "\"%s\" is a channel, which stands for version %s; choose "
                "another word",
                w->ref.version, version);
        return ERR_EXISTS;
    }
    if (is_same)
        return ERR_OK;
    suggest_version(c, &w->ref, next);
    err_set(em,
            "this version is there already, with other content, which never "
            "changes\nAdd a new version: firn images add %s:%s %s",
            w->ref.name, next, w->file);
    return ERR_EXISTS;
}

/* Also against a second image whose name differs only in upper and lower case. */
static enum err check_version(struct cli *c, const struct image_wish *w,
                              struct errmsg *em)
{
    struct image_ref newest = w->ref;
    char nearest[IMAGE_REF_SIZE];
    json_t *there = NULL;
    enum err e = image_ask(c, &w->ref, &there, em);

    if (e == ERR_OK)
        e = compare_version(c, w, there, em);
    json_decref(there);
    if (e != ERR_NOT_FOUND)
        return e;
    newest.version[0] = '\0';
    there = NULL;
    e = image_ask(c, &newest, &there, em);
    json_decref(there);
    if (e != ERR_NOT_FOUND)
        return e;
    err_set(em, "%s", "");
    image_nearest(c, w->ref.name, nearest);
    if (strcasecmp(nearest, w->ref.name) != 0)
        return ERR_OK;
    err_set(em, "this image is called %s: firn images add %s:%s %s", nearest,
            nearest, w->ref.version, w->file);
    return ERR_INVALID;
}

/* ---- a file that is sent ----------------------------------------------------------*/

static bool ends_with(const char *text, const char *end)
{
    size_t len = strlen(text), tail = strlen(end);

    return len > tail && strcasecmp(text + len - tail, end) == 0;
}

/* The format that a file name promises, or NULL. */
static const char *promised_format(const char *file)
{
    static const char *const formats[] = {".qcow2", ".vmdk", ".vhdx", ".iso"};

    for (size_t i = 0; i < sizeof formats / sizeof *formats; i++)
        if (ends_with(file, formats[i]))
            return formats[i] + 1;
    return NULL;
}

static enum err send_file(struct cli *c, const struct opts *o,
                          const struct image_wish *w, json_t **out,
                          struct errmsg *em)
{
    static const char *const facts[] = {"os", "arch", "description"};
    struct http_reply reply;
    struct infile f;
    struct path p;
    enum err e = infile_open(&f, w->file, em);

    if (e != ERR_OK)
        return e;
    image_path(&p, w->ref.name, w->ref.version, "");
    path_query(&p, "format", promised_format(w->file));
    for (size_t i = 0; i < sizeof facts / sizeof *facts; i++)
        path_query(&p, facts[i], opts_value(o, facts[i]));
    path_query(&p, "labels", w->labels[0] != '\0' ? w->labels : NULL);
    e = infile_put(c, &f, path_text(&p), &reply, em);
    if (e == ERR_OK)
        e = api_problem(&reply, em);
    if (e == ERR_OK)
        e = api_parse(&reply, out, em);
    http_reply_clear(&reply);
    path_clear(&p);
    infile_close(&f);
    return e;
}

/* ---- a file that the cluster has ----------------------------------------------------*/

static enum err find_blob(struct cli *c, struct image_wish *w,
                          struct errmsg *em)
{
    enum err e = ERR_NOT_FOUND;

    if (!text_is_hash(w->file))
        e = what_ask(c, w->file, true, &w->what, em);
    else
        e = what_look(c, w->file, &w->what, em);
    if (e == ERR_NOT_FOUND)
        err_set(em, "there is no file %s, neither here nor on the node",
                w->file);
    if (e == ERR_OK && w->what.is_collection) {
        err_set(em, "%s is a folder; an image is one file", w->file);
        e = ERR_INVALID;
    }
    if (e == ERR_OK)
        what_note_senders(c, w->file, &w->what);
    return e;
}

/* As a by-product, which stays when the image is made, and goes when it is refused. */
static enum err fetch_blob(struct cli *c, const struct opts *o,
                           const struct image_wish *w, struct errmsg *em)
{
    struct fetch_wish f = {.hash = w->what.hash,
                           .peers = w->what.peers,
                           .keep = "cache",
                           .label = w->file};
    json_t *transfer = NULL;
    bool is_held = false;
    enum err e = fetch_is_held(c, w->what.hash, &is_held, em);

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
                         const struct image_wish *w, json_t **out,
                         struct errmsg *em)
{
    const char *format = promised_format(w->file);
    json_t *body = json_pack(
        "{s:s, s:s*, s:s*, s:s*, s:o}", "hash", w->what.hash, "os",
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

/* ---- the command --------------------------------------------------------------------*/

/* A machine cannot start from a compressed file. */
static bool is_packed(const char *file)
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
    else if (*archive != '\0' || is_packed(file))
        cli_note(
            c,
            "Warning: %s is compressed or an archive, from which no VM can "
            "start. To use it as a disk, unpack it first.",
            what);
}

static enum err print_added(const struct cli *c, const struct image_wish *w,
                            const json_t *image)
{
    uint64_t size = api_u64(image, "size", 0);
    uint64_t disk = api_u64(image, "virtual_size", size);
    char text[HUMAN_SIZE], disk_text[HUMAN_SIZE], readers[200];

    if (c->json)
        return cli_print_json(image);
    printf("%s:%s\n", api_str(image, "name"), api_str(image, "version"));
    human_size(size, text);
    human_size(disk, disk_text);
    cli_note(c, "%s, %s%s%s", api_str(image, "format"), text,
             disk != size ? ", a disk of " : "", disk != size ? disk_text : "");
    image_warn_if_archive(c, image, w->file);
    if (image_readers(image, api_str(image, "hash"), true, readers,
                      sizeof readers))
        cli_note(
            c,
            "Warning: other content of this version was read in the last "
            "day on %s. Existing overlays and addresses keep that content.",
            readers);
    return ERR_OK;
}

static enum err add_image(struct cli *c, const struct opts *o,
                          struct image_wish *w, json_t **out, struct errmsg *em)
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

enum err cmd_images_add(struct cli *c, const struct opts *o, struct errmsg *em)
{
    struct image_wish w = {0};
    json_t *image = NULL;
    enum err e = read_labels(o, &w, em);

    if (e == ERR_OK)
        e = read_args(c, o, &w, em);
    if (e == ERR_OK)
        e = add_image(c, o, &w, &image, em);
    if (e == ERR_OK)
        e = print_added(c, &w, image);
    json_decref(w.what.peers);
    json_decref(image);
    return cli_result(e, em, "images add %s", opts_arg(o, 0));
}
