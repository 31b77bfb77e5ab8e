/* POST /collections. The body becomes the metadata blob. The hashes of the metadata and
 * of the files form the hash sequence, whose hash identifies the collection.
 *
 *   http  read the body; write both blobs without finishing them
 *   loop  check that all files are complete -> finish the metadata, which is a cached
 *         file until the collection owns it -> finish the sequence -> register its
 *         children -> name the files -> add the parts -> set the tag -> write the files of the
 *         tag and of the name
 *
 * The body is {"entries": [...]}, up to JSON_LARGE_MAX bytes. Its entries are parsed one
 * at a time, because a parsed JSON document takes ten times the memory of its text. */
#include "server/api/blobs/collection_add.h"

#include <assert.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/base64.h"
#include "blobs/blobs_limits.h"
#include "crypto/hash.h"
#include "formats/manifest.h"
#include "server/api/blobs/blobs.h"
#include "server/api/blobs/collection_parts.h"
#include "server/api/files/file_item.h"
#include "server/api/files/tag_rules.h"
#include "server/api/routes.h"
#include "server/http/call.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "store/store.h"

/* This is enough for the longest path and target with every character escaped. */
#define ENTRY_MAX_BYTES (64u << 10)
#define CHILDREN_MAX (SEQUENCE_MAX_BYTES / HASH_SIZE)

struct collection_add_job {
    struct http_job job;
    const struct collection_body *body; /* for the http thread */
    struct hash *children;              /* the first is the metadata */
    /* `children` with the files sorted by hash, which speeds up the database look-up. */
    struct hash *sorted;
    size_t len;
    struct store_add *metadata, *sequence;
    struct store_tag tag; /* an empty name means no tag; the hash is a result */
    char name[STORE_NAME_MAX + 1]; /* of the collection; "": none */
    bool is_cached;
    /* Allocated by name_files(), together with the names' bytes. */
    struct store_naming *names;
    size_t names_len;
    struct collection_parts *parts; /* NULL for a cached collection */
    /* ---- */
    /* Parallel to `sorted`; unused for the metadata. */
    struct store_presence *held;
    bool is_missing; /* a file is not complete on this node */
};

/* Find the look-up result for this file. */
static struct store_presence *find_held(const struct collection_add_job *add,
                                        const struct hash *h)
{
    const struct hash *at =
        bsearch(h, add->sorted + 1, add->len - 1, sizeof *h, hash_order);

    return at != NULL ? &add->held[at - add->sorted] : NULL;
}

/* ---- on the loop ----------------------------------------------------------*/

static void write_files(enum err e, void *arg)
{
    struct collection_add_job *add = arg;
    struct labelled_content content = {.tag = add->tag};

    memcpy(content.name, add->name, sizeof content.name);
    if (e == ERR_OK && !add->is_cached && job_is_open(&add->job))
        tag_rules_write(add->job.daemon, &content, tag_rules_finish_job, add);
    else
        job_finish(&add->job, e);
}

static void parts_added(enum err e, void *arg)
{
    struct collection_add_job *add = arg;

    if (e == ERR_OK && add->tag.name[0] != '\0' && job_is_open(&add->job))
        store_tag_set(add->job.node->store, &add->tag, write_files, add);
    else
        write_files(e, add);
}

static void files_named(enum err e, void *arg)
{
    struct collection_add_job *add = arg;

    if (e == ERR_OK && add->parts != NULL && job_is_open(&add->job))
        collection_parts_add(add->parts, &add->tag.hash, parts_added, add);
    else
        parts_added(e, add);
}

static void children_set(enum err e, const struct hash *missing, void *arg)
{
    struct collection_add_job *add = arg;

    if (e == ERR_OK && missing != NULL && job_is_open(&add->job)) {
        /* The file was deleted after files_found(). */
        struct store_presence *held = find_held(add, missing);

        if (held != NULL)
            held->is_complete = false;
        add->is_missing = held != NULL;
        e = ERR_NOT_FOUND;
    }
    if (e == ERR_OK && add->names_len > 0 && job_is_open(&add->job))
        store_add_names(add->job.node->store, add->names, add->names_len,
                        files_named, add);
    else
        files_named(e, add);
}

static void sequence_added(enum err e, const struct store_added *added,
                           void *arg)
{
    struct collection_add_job *add = arg;

    if (job_finish_early(&add->job, e))
        return;
    add->tag.hash = added->hash;
    add->tag.is_sequence = true;
    store_set_children(add->job.node->store, &added->hash, add->sorted,
                       add->len, children_set, add);
}

static void metadata_added(enum err e, const struct store_added *added,
                           void *arg)
{
    struct collection_add_job *add = arg;
    struct store_add *sequence = add->sequence;

    if (e != ERR_OK) {
        job_finish(&add->job, e);
        return;
    }
    add->sequence = NULL;
    store_add_finish(sequence, NULL, NULL, sequence_added, add);
}

static void files_found(enum err e, void *arg)
{
    struct collection_add_job *add = arg;
    struct store_add *metadata = add->metadata;

    for (size_t i = 1; e == ERR_OK && i < add->len; i++)
        add->is_missing = add->is_missing || !add->held[i].is_complete;
    if (e == ERR_OK && add->is_missing)
        e = ERR_NOT_FOUND;
    if (e != ERR_OK) {
        job_finish(&add->job, e);
        return;
    }
    add->metadata = NULL;
    store_add_finish(metadata, &add->children[0], NULL, metadata_added, add);
}

static void add_run(void *arg)
{
    struct collection_add_job *add = arg;

    store_look_up(add->job.node->store, add->sorted + 1, add->len - 1,
                  add->held + 1, files_found, add);
}

static void add_release(void *arg)
{
    struct collection_add_job *add = arg;

    store_add_abort(add->metadata);
    store_add_abort(add->sequence);
    free(add->children);
    free(add->sorted);
    free(add->held);
    free(add->names);
    collection_parts_free(add->parts);
}

struct body_reader {
    struct call *call;
    struct collection_body *out;
    char *at, *end;
    char *free; /* where the next path is stored, overwriting parsed text */
    size_t entries_cap, children_cap;
};

/* ---- http: errors in the body ---------------------------------------------*/

static bool refuse_body(struct body_reader *r, const char *what)
{
    reply_invalid(r->call, "", "the body is invalid: %s", what);
    return false;
}

/* Refuse `field` of the current entry, or the entire entry if `field` is "". */
static bool refuse_entry(struct body_reader *r, const char *field,
                         const char *what)
{
    char pointer[128];

    snprintf(pointer, sizeof pointer, "/entries/%zu%s%.80s", r->out->len,
             *field != '\0' ? "/" : "", field);
    reply_invalid(r->call, pointer, "%s", what);
    return false;
}

static bool refuse_nomem(struct body_reader *r)
{
    reply_err(r->call, ERR_NOMEM, SUBJECT_NODE, NULL);
    return false;
}

/* ---- http: the text of the body --------------------------------------------*/

static char next_char(struct body_reader *r)
{
    while (r->at < r->end && strchr(" \t\r\n", *r->at) != NULL &&
           *r->at != '\0')
        r->at++;
    return (char)(r->at < r->end ? *r->at : '\0');
}

static bool skip_char(struct body_reader *r, char ch)
{
    if (next_char(r) != ch)
        return false;
    r->at++;
    return true;
}

/* Parse the next JSON value. Returns NULL and sets `error` on failure. */
static json_t *read_value(struct body_reader *r, json_error_t *error)
{
    size_t left = (size_t)(r->end - r->at);
    json_t *v = json_loadb(
        r->at, left < ENTRY_MAX_BYTES ? left : ENTRY_MAX_BYTES,
        JSON_REJECT_DUPLICATES | JSON_DECODE_ANY | JSON_DISABLE_EOF_CHECK,
        error);

    if (v != NULL)
        r->at += error->position;
    return v;
}

/* ---- http: one entry -------------------------------------------------------*/

/* The strings in an entry's fields; NULL when a field is absent. */
struct entry_fields {
    const char *path, *path_b64, *kind, *hash, *mode, *target, *target_b64;
    const char *mtime;
    char mtime_digits[32]; /* of an `mtime` that is a number */
};

static const char **find_field(struct entry_fields *f, const char *name)
{
    const struct {
        const char *name;
        const char **value;
    } all[] = {
        {"path", &f->path},         {"hash", &f->hash},
        {"mode", &f->mode},         {"kind", &f->kind},
        {"mtime", &f->mtime},       {"target", &f->target},
        {"path_b64", &f->path_b64}, {"target_b64", &f->target_b64},
    };

    for (size_t i = 0; i < sizeof all / sizeof *all; i++)
        if (strcmp(all[i].name, name) == 0)
            return all[i].value;
    return NULL;
}

static bool read_fields(struct body_reader *r, json_t *entry,
                        struct entry_fields *out)
{
    const char *name;
    json_t *v;

    if (!json_is_object(entry))
        return refuse_entry(r, "", "the entry must be an object");
    json_object_foreach(entry, name, v)
    {
        const char **field = find_field(out, name);

        if (field == NULL)
            return refuse_entry(r, name, "there is no such field");
        if (field == &out->mtime && json_is_number(v)) {
            snprintf(out->mtime_digits, sizeof out->mtime_digits, "%.17g",
                     json_number_value(v));
            *field = out->mtime_digits;
            continue;
        }
        if (!json_is_string(v))
            return refuse_entry(r, name, "the value must be a string");
        *field = json_string_value(v);
    }
    return true;
}

/* Copy a string into the part of the body that was already parsed, which is always long
 * enough. */
static bool keep_text(struct body_reader *r, const char *text,
                      const char *base64, struct slice *out)
{
    uint8_t *to = (uint8_t *)r->free;
    size_t len = 0;

    if (text != NULL) {
        len = strlen(text);
        memcpy(to, text, len);
    } else if (base64_parse(base64, strlen(base64), to, &len) != ERR_OK) {
        return false;
    }
    r->free += len;
    assert(r->free <= r->at);
    *out = (struct slice){to, len};
    return true;
}

static bool read_path(struct body_reader *r, const struct entry_fields *f,
                      struct manifest_entry *out)
{
    const char *name = f->path_b64 != NULL ? "path_b64" : "path";
    const char *fault;

    if ((f->path == NULL) == (f->path_b64 == NULL))
        return refuse_entry(r, "path",
                            "the entry must have either path or path_b64");
    if (!keep_text(r, f->path, f->path_b64, &out->path))
        return refuse_entry(r, name, "the value must be base64");
    fault = manifest_path_fault(&out->path);
    return fault == NULL || refuse_entry(r, name, fault);
}

static bool read_target(struct body_reader *r, const struct entry_fields *f,
                        struct manifest_entry *out)
{
    const char *name = f->target_b64 != NULL ? "target_b64" : "target";

    if (out->kind != MANIFEST_LINK)
        return (f->target == NULL && f->target_b64 == NULL) ||
               refuse_entry(r, name, "only a link can have a target");
    if ((f->target == NULL) == (f->target_b64 == NULL))
        return refuse_entry(r, "target",
                            "a link must have either target or target_b64");
    if (!keep_text(r, f->target, f->target_b64, &out->target))
        return refuse_entry(r, name, "the value must be base64");
    if (!manifest_is_target(&out->target))
        return refuse_entry(r, name,
                            "the target must have 1 to 4095 bytes and no NUL");
    return true;
}

static bool read_kind(struct body_reader *r, const struct entry_fields *f,
                      struct manifest_entry *out)
{
    if (f->kind == NULL || strcmp(f->kind, "file") == 0)
        out->kind = MANIFEST_FILE;
    else if (strcmp(f->kind, "folder") == 0)
        out->kind = MANIFEST_FOLDER;
    else if (strcmp(f->kind, "link") == 0)
        out->kind = MANIFEST_LINK;
    else if (strcmp(f->kind, "skipped") == 0)
        out->kind = MANIFEST_SKIPPED;
    else
        return refuse_entry(
            r, "kind",
            "the type must be file, folder or link, or else skipped");
    return true;
}

bool collection_parse_mode(const char *text, unsigned *out)
{
    size_t len = strlen(text);

    if (len < 3 || len > 4 || strspn(text, "01234567") != len ||
        (len == 4 && *text != '0'))
        return false;
    *out = (unsigned)strtoul(text, NULL, 8);
    return true;
}

static bool read_mode(struct body_reader *r, const struct entry_fields *f,
                      struct manifest_entry *out)
{
    const char *text = f->mode;

    if (out->kind == MANIFEST_LINK)
        return text == NULL ||
               refuse_entry(r, "mode", "a link cannot have a mode");
    out->mode =
        out->kind == MANIFEST_FILE ? MANIFEST_FILE_MODE : MANIFEST_FOLDER_MODE;
    return text == NULL || collection_parse_mode(text, &out->mode) ||
           refuse_entry(r, "mode",
                        "the mode must be octal digits, such as \"0644\"");
}

static bool read_mtime(struct body_reader *r, const struct entry_fields *f,
                       struct manifest_entry *out)
{
    if (f->mtime == NULL)
        return true;
    out->mtime = manifest_time_parse(f->mtime);
    return out->mtime.is_known ||
           refuse_entry(r, "mtime", "the value must be " MOMENT_FORMS);
}

/* ---- http: all entries -----------------------------------------------------*/

static bool add_child(struct body_reader *r, const char *hash)
{
    struct collection_body *out = r->out;

    if (hash == NULL ||
        hash_parse(hash, &out->children[out->children_len]) != ERR_OK)
        return refuse_entry(r, "hash", "the value must be a hash");
    out->children_len++;
    return true;
}

static bool add_entry(struct body_reader *r, json_t *entry)
{
    struct collection_body *out = r->out;
    struct manifest_entry e = {0};
    struct entry_fields f = {0};

    if (out->children_len == CHILDREN_MAX)
        return refuse_entry(r, "", "there are too many files");
    if (ARRAY_GROW(out->entries, out->len, r->entries_cap) != ERR_OK ||
        ARRAY_GROW(out->children, out->children_len, r->children_cap) != ERR_OK)
        return refuse_nomem(r);
    if (!read_fields(r, entry, &f) || !read_kind(r, &f, &e) ||
        !read_path(r, &f, &e) || !read_target(r, &f, &e) ||
        !read_mode(r, &f, &e) || !read_mtime(r, &f, &e))
        return false;
    if (e.kind == MANIFEST_FILE
            ? !add_child(r, f.hash)
            : f.hash != NULL &&
                  !refuse_entry(r, "hash", "only a file can have a hash"))
        return false;
    out->entries[out->len++] = e;
    return true;
}

static bool read_entry(struct body_reader *r)
{
    json_error_t error;
    json_auto_t *entry = NULL;

    next_char(r);
    entry = read_value(r, &error);
    if (entry == NULL)
        return refuse_entry(r, "", error.text);
    return add_entry(r, entry);
}

static bool read_entries(struct body_reader *r)
{
    bool ok = true;

    if (!skip_char(r, '['))
        return refuse_body(r, "`entries` must be an array");
    if (skip_char(r, ']'))
        return true;
    do {
        ok = read_entry(r);
    } while (ok && skip_char(r, ','));
    if (!ok)
        return false;
    return skip_char(r, ']') || refuse_body(r, "the array is not closed");
}

/* {"entries": [...]} */
static bool read_object(struct body_reader *r)
{
    json_error_t error;
    json_t *name;
    bool is_known;

    if (!skip_char(r, '{'))
        return refuse_body(r, "it must be an object");
    if (next_char(r) != '"')
        return refuse_body(r, "`entries` is missing");
    name = read_value(r, &error);
    is_known = name != NULL && strcmp(json_string_value(name), "entries") == 0;
    json_decref(name);
    if (!is_known)
        return refuse_body(r, "`entries` must be its only field");
    if (!skip_char(r, ':'))
        return refuse_body(r, "`entries` has no value");
    if (!read_entries(r))
        return false;
    if (!skip_char(r, '}'))
        return refuse_body(r, "`entries` must be its only field");
    return next_char(r) == '\0' && r->at == r->end
               ? true
               : refuse_body(r, "there is data after the object");
}

/* Each path is valid by itself; check that the paths do not conflict. */
static bool check_entries(struct body_reader *r)
{
    struct collection_body *out = r->out;
    size_t len = out->len;

    if (manifest_check(out->entries, len) != ERR_OK)
        return refuse_nomem(r);
    for (size_t i = 0; i < len; i++) {
        if (out->entries[i].fault != NULL) {
            out->len = i;
            return refuse_entry(r, "path", out->entries[i].fault);
        }
    }
    return true;
}

/* Returns false after replying with an error that points to the invalid field. */
static bool parse_body(struct call *c, struct collection_body *out)
{
    struct body_reader r = {
        .call = c,
        .out = out,
        .at = (char *)c->body.ptr,
        .end = c->body.ptr != NULL ? (char *)c->body.ptr + c->body.len : NULL,
        .free = (char *)c->body.ptr,
    };

    *out = (struct collection_body){.children_len = 1};
    if (ARRAY_GROW(out->children, 0, r.children_cap) != ERR_OK)
        return refuse_nomem(&r);
    return read_object(&r) && check_entries(&r);
}

/* ---- http: the response ---------------------------------------------------*/

/* The position in `entries` of the file that is child `child` (from 1). */
static size_t find_entry(const struct collection_body *b, size_t child)
{
    size_t i = 0;

    for (; i < b->len; i++)
        if (b->entries[i].kind == MANIFEST_FILE && --child == 0)
            break;
    return i;
}

/* Reply with the first file that is missing. */
static void reply_missing(struct call *c)
{
    const struct collection_add_job *add = c->job;
    const struct collection_body *body = add->body;
    const struct slice *path;
    size_t i = 1;

    while (i + 1 < add->len && find_held(add, &add->children[i])->is_complete)
        i++;
    path = &body->entries[find_entry(body, i)].path;
    reply_problem_with(c, PROBLEM_FILE_MISSING,
                       json_pack("{s:o}", "hash", json_hash(&add->children[i])),
                       "%s", manifest_show(*path).text);
}

static json_t *json_own_name(const struct call *c, const struct slice *fallback)
{
    const char *name = uri_param(&c->uri, "name");
    const char *base64 = uri_param(&c->uri, "name_b64");
    uint8_t bytes[URI_MAX];
    struct slice decoded = {bytes, 0};

    if (base64 != NULL &&
        base64_parse(base64, strlen(base64), bytes, &decoded.len) == ERR_OK)
        return json_file_name(&decoded);
    if (name != NULL)
        return json_string(name);
    return fallback->len > 0 ? json_file_name(fallback) : json_null();
}

static void add_answered(struct call *c)
{
    const struct collection_add_job *add = c->job;
    char hash[HASH_TEXT_SIZE], location[128];
    uint64_t bytes = 0, allocated = 0;
    json_t *result;

    if (add->job.err != ERR_OK && add->is_missing) {
        reply_missing(c);
        return;
    }
    if (add->job.err != ERR_OK) {
        reply_file_list_err(c);
        return;
    }
    for (size_t i = 1; i < add->len; i++) {
        bytes += add->held[i].size;
        allocated += add->held[i].allocated;
    }
    hash_format(&add->tag.hash, hash);
    snprintf(location, sizeof location, "/api/v1/collections/%s", hash);
    result = json_pack("{s:s, s:o, s:o, s:o, s:o}", "hash", hash, "name",
                       json_own_name(c, &add->body->default_name), "files",
                       json_u64(add->len - 1), "bytes", json_u64(bytes),
                       "allocated_bytes", json_u64(allocated));
    if (add->body->created != NULL)
        add->body->created(c, result);
    else
        reply_json(c, 201, result);
    reply_header(c, "Location", location);
}

/* ---- http: the request ----------------------------------------------------*/

static void body_free(void *state)
{
    struct collection_body *body = state;

    free(body->entries);
    free(body->children);
    free(body);
}

static struct collection_body *read_body(struct call *c)
{
    struct collection_body *body = call_state(c, sizeof *body, body_free);

    if (body == NULL)
        return NULL;
    return parse_body(c, body) ? body : NULL;
}

/* Take over the hashes of the files. */
static enum err take_children(struct collection_add_job *add,
                              struct collection_body *body)
{
    size_t len = add->len = body->children_len;

    add->children = body->children;
    body->children = NULL;
    add->held = calloc(len, sizeof *add->held);
    add->sorted = calloc(len, sizeof *add->sorted);
    if (add->held == NULL || add->sorted == NULL)
        return ERR_NOMEM;
    memcpy(add->sorted + 1, add->children + 1, (len - 1) * HASH_SIZE);
    qsort(add->sorted + 1, len - 1, HASH_SIZE, hash_order);
    return ERR_OK;
}

/* Is this a file at the top level, outside any folder? */
static bool is_loose(const struct manifest_entry *e)
{
    return e->kind == MANIFEST_FILE &&
           memchr(e->path.ptr, '/', e->path.len) == NULL;
}

/* Top-level files get their own names, so that a search finds each of them. A single
 * file needs none, because its collection has its name. */
static enum err name_files(struct collection_add_job *add,
                           const struct collection_body *body)
{
    size_t len = 0, bytes = 0, child = 0;
    uint8_t *text;

    for (size_t i = 0; i < body->len; i++) {
        if (is_loose(&body->entries[i])) {
            len++;
            bytes += body->entries[i].path.len;
        }
    }
    if (len == 0 || body->len == 1)
        return ERR_OK;
    add->names = malloc(len * sizeof *add->names + bytes);
    if (add->names == NULL)
        return ERR_NOMEM;
    text = (uint8_t *)(add->names + len);
    for (size_t i = 0; i < body->len; i++) {
        const struct manifest_entry *e = &body->entries[i];

        child += e->kind == MANIFEST_FILE;
        if (!is_loose(e))
            continue;
        memcpy(text, e->path.ptr, e->path.len);
        add->names[add->names_len++] = (struct store_naming){
            .hash = add->children[child], .name = {text, e->path.len}};
        text += e->path.len;
    }
    return ERR_OK;
}

void collection_add(struct call *c, struct collection_body *body)
{
    struct collection_add_job *add =
        call_job(c, sizeof *add, add_run, add_release);
    struct store *store = c->daemon->node->store;
    struct upload_target target;
    struct slice name;
    enum err e;

    if (add == NULL || !upload_read_folder_target(c, &target))
        return;
    name = target.name_len > 0 ? (struct slice){target.name, target.name_len}
                               : body->default_name;
    memcpy(add->tag.name, target.tag, sizeof add->tag.name);
    add->is_cached = body->is_anonymous || target.keep == STORE_KEEP_CACHE;
    add->body = body;
    add->job.timeout_ms = 0;
    e = take_children(add, body);
    if (e == ERR_OK && !body->is_anonymous)
        e = name_files(add, body);
    if (e == ERR_OK)
        e = collection_begin_metadata(store, body->entries, body->len,
                                      &add->children[0], &add->metadata);
    if (e == ERR_OK) {
        add->sorted[0] = add->children[0];
        e = collection_begin_blob(store, add->children, add->len * HASH_SIZE,
                                  &add->sequence);
    }
    if (e == ERR_OK && name.len > 0) {
        e = store_add_name(add->sequence, name.ptr, name.len);
        snprintf(add->name, sizeof add->name, "%.*s", (int)name.len,
                 (const char *)name.ptr);
    }
    if (e == ERR_OK && add->is_cached)
        store_add_keep(add->sequence, STORE_KEEP_CACHE);
    else if (e == ERR_OK)
        e = collection_parts_new(store, body->entries, body->len,
                                 add->children + 1, &add->parts);
    if (e != ERR_OK)
        reply_err(c, e, SUBJECT_NODE, NULL);
    else
        call_run_any(c, add_answered);
}

void handle_collection_add(struct call *c)
{
    struct store_tag tag;
    struct collection_body *body =
        read_new_tag_param(c, tag.name) ? read_body(c) : NULL;

    if (body != NULL)
        collection_add(c, body);
}
