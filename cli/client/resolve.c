/* Resolves names with GET /files/NAME?format=entry, and then with GET /resolve. */
#include "cli/client/resolve.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/base64.h"
#include "base/clock.h"
#include "base/shell.h"
#include "base/text.h"
#include "cli/util/human.h"
#include "cli/util/opts.h"
#include "cli/util/table.h"
#include "cli/util/when.h"
#include "store/store.h"

#define SIZE_UNKNOWN UINT64_MAX

static const struct table_column columns[] = {
    {"HASH", false, 0}, {"SIZE", true, 0},  {"ADDED", true, 2},
    {"KIND", false, 1}, {"NAME", false, 0},
};

enum { COLUMNS = sizeof columns / sizeof *columns, DIGITS = 12 };

/* ---- the node's own names ---- */

static bool is_collection(const json_t *match)
{
    return strcmp(api_str(match, "format"), "hash_seq") == 0;
}

/* The newest file name, else the first tag, else "". */
static const char *find_name(const json_t *match)
{
    const char *name =
        json_string_value(json_array_get(json_object_get(match, "names"), 0));

    if (name == NULL)
        name = json_string_value(
            json_array_get(json_object_get(match, "tags"), 0));
    return name != NULL ? name : "";
}

struct match_facts {
    char size[HUMAN_SIZE];      /* "?": unknown */
    char added[HUMAN_SIZE + 4]; /* "": unknown */
    const char *kind;
};

/* A match has the size of a collection's list, so the node is asked about its files. If that fails,
 * some facts remain unknown. */
static void describe_match(struct cli *c, const json_t *match,
                           struct match_facts *out)
{
    struct thing t = {.method = "GET",
                      .prefix = "/api/v1/blobs/",
                      .name = api_str(match, "hash"),
                      .suffix = "/file"};
    uint64_t size = is_collection(match) ? SIZE_UNKNOWN
                                         : api_u64(match, "size", SIZE_UNKNOWN);
    uint64_t added_ms, now_ms = clock_wall_ms();
    char age[HUMAN_SIZE];
    json_auto_t *file = thing_hint(c, &t);

    *out = (struct match_facts){.size = "?", .kind = "file"};
    if (is_collection(match) && strcmp(api_str(file, "kind"), "file") != 0)
        out->kind = file != NULL ? "folder" : "file or folder";
    size = api_u64(file, "size", size);
    if (size != SIZE_UNKNOWN)
        human_size(size, out->size);
    if (when_parse(api_str(file != NULL ? file : match, "added"), &added_ms)) {
        human_age(now_ms > added_ms ? (now_ms - added_ms) / 1000 : 0, age);
        snprintf(out->added, sizeof out->added, "%s ago", age);
    }
}

/* Prints the matches on standard error, before the error message. */
static void print_matches(struct cli *c, const json_t *matches,
                          const char *what)
{
    table_auto_t t = {0};
    const json_t *v;
    size_t i;

    table_init(&t, columns, COLUMNS, true, stderr);
    json_array_foreach(matches, i, v)
    {
        struct match_facts facts;

        describe_match(c, v, &facts);
        table_cellf(&t, "%.*s", DIGITS, api_str(v, "hash"));
        table_cell(&t, facts.size);
        table_cell(&t, facts.added);
        table_cell(&t, facts.kind);
        table_cell(&t, api_contains(v, "names", what) ? what : find_name(v));
    }
    (void)!table_print(&t);
}

/* Does the collection `folder` contain only the blob `file`? An incomplete collection does not count. */
static enum err has_only(struct cli *c, const char *folder, const char *file,
                         bool *out, struct errmsg *em)
{
    json_auto_t *list = NULL;
    const json_t *items, *first;
    path_auto_t p = {0};
    enum err e;

    path_start(&p, "/api/v1/collections/");
    path_segment(&p, folder);
    path_query(&p, "limit", "2");
    e = api_find(
        c, path_text(&p),
        API_ABSENT("collection_not_found", "blob_not_found", "blob_partial"),
        &list, em);
    items = json_object_get(list, "items");
    first = json_array_get(items, 0);
    *out = json_array_size(items) == 1 &&
           strchr(api_str(first, "path"), '/') == NULL &&
           strcmp(api_str(first, "hash"), file) == 0;
    return e;
}

/* A file that was both added and sent matches twice: as a blob, and as the
 * only file of a collection. Both have the same content, so the collection
 * is dropped. */
static enum err merge_sent(struct cli *c, json_t *matches, struct errmsg *em)
{
    size_t at = is_collection(json_array_get(matches, 0)) ? 0 : 1;
    const json_t *folder = json_array_get(matches, at);
    const json_t *file = json_array_get(matches, 1 - at);
    bool is_same = false;
    enum err e = ERR_OK;

    if (json_array_size(matches) == 2 && is_collection(folder) &&
        !is_collection(file))
        e = has_only(c, api_str(folder, "hash"), api_str(file, "hash"),
                     &is_same, em);
    if (is_same)
        json_array_remove(matches, at);
    return e;
}

static enum err choose_match(struct cli *c, const json_t *response,
                             struct resolved *out, struct errmsg *em)
{
    const json_t *matches = json_object_get(response, "matches");
    const json_t *v = json_array_get(matches, 0);
    const char *what = api_str(response, "what");
    size_t len = json_array_size(matches);

    if (len == 0)
        return ERR_NOT_FOUND;
    out->is_file_name = strcmp(api_str(response, "level"), "name") == 0;
    snprintf(out->name, sizeof out->name, "%s",
             len > 1 || api_contains(v, "names", what) ? what : find_name(v));
    if (len > 1) {
        print_matches(c, matches, what);
        err_set(em,
                "%zu files or folders have this name; choose one by the first "
                "digits of its hash",
                len);
        return ERR_INVALID;
    }
    out->is_collection = is_collection(v);
    out->has_many_names = json_array_size(json_object_get(v, "names")) > 1;
    snprintf(out->hash, sizeof out->hash, "%s", api_str(v, "hash"));
    return ERR_OK;
}

/* ERR_NOT_FOUND has no message, unless the request itself has failed. */
static enum err find_on_node(struct cli *c, const char *word,
                             const struct resolve_how *how,
                             struct resolved *out, struct errmsg *em)
{
    size_t len = strlen(word);
    json_auto_t *response = NULL;
    path_auto_t p = {0};
    enum err e;

    if (len == 0 || len > STORE_NAME_MAX || !utf8_is_text(word, len))
        return ERR_NOT_FOUND;
    path_start(&p, "/api/v1/resolve");
    path_query(&p, "what", word);
    path_query(&p, "peers",
               how->is_for_reading && text_is_hash(word) ? "true" : NULL);
    e = api_call(c, "GET", path_text(&p), NULL, &response, em);
    if (e == ERR_OK && how->is_for_reading)
        e = merge_sent(c, json_object_get(response, "matches"), em);
    return e == ERR_OK ? choose_match(c, response, out, em) : e;
}

/* ---- the cluster's files ---- */

void resolve_item_text(const json_t *item, const char *key, char *out,
                       size_t cap)
{
    char key_b64[32], bytes[BASE64_SIZE(FILE_NAME_SIZE)];
    const char *base64;
    size_t len;

    snprintf(key_b64, sizeof key_b64, "%s_b64", key);
    base64 = api_str(item, key_b64);
    len = strlen(base64);
    if (len > 0 && len < sizeof bytes &&
        base64_parse(base64, len, (uint8_t *)bytes, &len) == ERR_OK)
        snprintf(out, cap, "%.*s", (int)len, bytes);
    else
        snprintf(out, cap, "%s", api_str(item, key));
}

void resolve_item_name(const json_t *item, char out[static FILE_NAME_SIZE])
{
    resolve_item_text(item, "name", out, FILE_NAME_SIZE);
}

static enum err query_entry(struct cli *c, const char *name, const char *owner,
                            bool is_local, json_t **item, bool *is_deleted,
                            struct errmsg *em)
{
    struct http_request rq = {.method = "GET", .stall_s = API_STALL_S};
    json_auto_t *problem = NULL;
    reply_auto_t reply = {0};
    path_auto_t p = {0};
    enum err e;

    path_file(&p, name);
    path_query(&p, "format", "entry");
    path_query(&p, "owner", owner);
    path_query(&p, "local", is_local ? "true" : NULL);
    rq.path = path_text(&p);
    c->problem[0] = '\0';
    e = http_send(c->http, &rq, &reply, em);
    if (e == ERR_OK)
        e = api_check_reply(c, &reply, em);
    if (e == ERR_OK)
        return api_parse(&reply, item, em);
    /* A consumer has no list of its own. */
    if (is_local && api_is_absent(c, e, API_ABSENT("cluster_consumer"), em))
        return ERR_OK;
    if (!api_is_absent(c, e, API_ABSENT("file_not_found"), em))
        return e;
    e = api_parse(&reply, &problem, em);
    *is_deleted = api_flag(problem, "deleted");
    return e;
}

enum err resolve_find_file(struct cli *c, const char *name,
                           const struct resolve_how *how, json_t **item,
                           bool *is_deleted, struct errmsg *em)
{
    const struct resolve_how plain = {0};
    enum err e;

    how = how != NULL ? how : &plain;
    *item = NULL;
    *is_deleted = false;
    if (file_name_fault(slice_of_string(name)) != NULL)
        return ERR_OK;
    e = query_entry(c, name, how->owner, how->is_local, item, is_deleted, em);
    if (how->accepts_own_list &&
        api_is_absent(c, e, API_ABSENT("list_unavailable"), em))
        e = query_entry(c, name, how->owner, true, item, is_deleted, em);
    return e;
}

static void read_item(const json_t *item, struct resolved *out)
{
    const char *mode = api_str(item, "mode");
    char name[FILE_NAME_SIZE];

    resolve_item_name(item, name);
    *out = (struct resolved){
        .is_collection = strcmp(api_str(item, "kind"), "folder") == 0,
        .is_file = true,
        .file = {.name_len = strlen(name),
                 .size = api_u64(item, "size", 0),
                 .is_outdated = api_flag(item, "outdated"),
                 .has_mode = *mode != '\0',
                 .mode = (unsigned)strtoul(mode, NULL, 8) & 0777,
                 .mtime = manifest_time_parse(api_str(item, "mtime"))}};
    snprintf(out->hash, sizeof out->hash, "%s", api_str(item, "hash"));
    snprintf(out->file.writer, sizeof out->file.writer, "%s",
             api_str(item, *api_str(item, "writer_name") != '\0' ? "writer_name"
                                                                 : "writer"));
    resolve_item_text(item, "file_name", out->name, sizeof out->name);
    out->file.has_file_name = out->name[0] != '\0';
    if (!out->file.has_file_name)
        snprintf(out->name, sizeof out->name, "%.255s", path_last_part(name));
}

void resolve_explain_deleted(const char *word, struct errmsg *em)
{
    err_set(em,
            "\"%s\" has been deleted. `firn ls --former` lists the versions "
            "of the past week.",
            manifest_show(slice_of_string(word)).text);
}

/* A tag's collection of one file stands for that file. A warning is printed even with --quiet. */
static void hint_at_other_tag(struct cli *c, const char *name,
                              const struct resolved *file)
{
    const struct thing t = {.prefix = "/api/v1/tags/", .name = name};
    json_auto_t *tag =
        utf8_is_text(name, strlen(name)) ? thing_hint(c, &t) : NULL;
    const char *hash = api_str(tag, "hash");
    bool is_same = *hash == '\0' || strcmp(hash, file->hash) == 0;

    if (!is_same && is_collection(tag))
        (void)!has_only(c, hash, file->hash, &is_same, NULL);
    if (!is_same)
        cli_warn("This node's tag %s has other content than the cluster's "
                 "file, which %s wrote.\n"
                 "The command uses the file. The tag's hash is %s.",
                 name, file->file.writer, hash);
}

/* ERR_NOT_FOUND has no message if the name has no entry. */
static enum err find_in_cluster(struct cli *c, const char *word,
                                const struct resolve_how *how,
                                struct resolved *out, struct errmsg *em)
{
    json_auto_t *item = NULL;
    enum err e = resolve_find_file(c, word, how, &item, &out->is_deleted, em);
    char folder[FILE_NAME_SIZE];

    if (e != ERR_OK)
        return e;
    if (out->is_deleted)
        resolve_explain_deleted(word, em);
    if (item == NULL)
        return ERR_NOT_FOUND;
    read_item(item, out);
    resolve_item_name(item, folder);
    if (strcmp(word, folder) != 0 && !file_name_is_below(word, folder)) {
        err_set(em, "The node has responded with a file of another name.");
        return ERR_PROTO;
    }
    if (strcmp(word, folder) != 0 && !how->accepts_path) {
        err_set(em,
                "This command does not take a path inside the folder \"%s\". "
                "`firn ls %s` lists the hashes of its files.",
                folder, shell_word(folder).text);
        return ERR_NOT_FOUND;
    }
    if (how->is_for_reading && how->owner == NULL)
        hint_at_other_tag(c, folder, out);
    return ERR_OK;
}

/* Copy the first name that GET /files lists for the parameter. Returns false if none is known. */
static bool hint_first_name(const struct cli *c, const struct resolve_how *how,
                            const char *param, const char *value,
                            char out[static FILE_NAME_SIZE])
{
    json_auto_t *page = NULL;
    path_auto_t p = {0};

    path_start(&p, "/api/v1/files");
    path_query(&p, param, value);
    path_query(&p, "limit", "1");
    path_query(&p, "local", how->is_local ? "true" : NULL);
    page = api_hint(c, path_text(&p));
    resolve_item_name(json_array_get(json_object_get(page, "items"), 0), out);
    return *out != '\0';
}

bool resolve_hint_similar(const struct cli *c, const char *word,
                          const struct resolve_how *how, struct errmsg *em)
{
    char prefix[FILE_NAME_SIZE], found[FILE_NAME_SIZE];
    int len = (int)resolve_name_len(word);

    if (len == 0 || len >= FILE_NAME_MAX)
        return false;
    snprintf(prefix, sizeof prefix, "%.*s/", len, word);
    if (hint_first_name(c, how, "prefix", prefix, found)) {
        err_set(em,
                "This is not a stored folder, but the beginning of names such "
                "as \"%s\". Choose one from `firn ls %s`.",
                manifest_show(slice_of_string(found)).text,
                shell_word(prefix).text);
        return true;
    }
    prefix[len] = '\0';
    if (!hint_first_name(c, how, "q", path_last_part(prefix), found))
        return false;
    err_set(em, "No file or folder has this name; did you mean \"%s\"?",
            manifest_show(slice_of_string(found)).text);
    return true;
}

/* ---- the order ---- */

size_t resolve_name_len(const char *word)
{
    size_t len = strlen(word);

    while (len > 1 && word[len - 1] == '/')
        len--;
    return len;
}

static bool is_unknown(enum err e, const struct errmsg *em)
{
    return e == ERR_NOT_FOUND && em->text[0] == '\0';
}

static enum err find_exact(struct cli *c, const char *word,
                           const struct resolve_how *how, struct resolved *out,
                           struct errmsg *em)
{
    enum err e = how->skips_files || text_is_hash(word)
                     ? ERR_NOT_FOUND
                     : find_in_cluster(c, word, how, out, em);

    return is_unknown(e, em) && how->owner == NULL
               ? find_on_node(c, word, how, out, em)
               : e;
}

enum err resolve_word(struct cli *c, const char *word,
                      const struct resolve_how *how, struct resolved *out,
                      struct errmsg *em)
{
    size_t len = resolve_name_len(word);
    struct errmsg why = {0};
    enum err e;

    *out = (struct resolved){0};
    /* The word is tried unchanged first, because a tag may end with a slash. */
    e = find_exact(c, word, how, out, &why);
    if (is_unknown(e, &why) && word[len] != '\0') {
        char *name = strndup(word, len);

        e = name != NULL ? find_exact(c, name, how, out, &why) : ERR_NOMEM;
        free(name);
    }
    out->is_unknown = is_unknown(e, &why);
    if (out->is_unknown)
        err_set(em,
                "No file or folder \"%s\". See `firn ls`, or `firn images ls` "
                "for images.",
                manifest_show(slice_of_string(word)).text);
    else if (e != ERR_OK && em != NULL)
        *em = why;
    return e;
}

enum err resolve_on_node(struct cli *c, const char *word, struct resolved *out,
                         struct errmsg *em)
{
    return resolve_word(c, word, &(struct resolve_how){.skips_files = true},
                        out, em);
}

bool resolve_hint_kept(struct cli *c, const char *word, struct resolved *out)
{
    struct thing t = {.prefix = "/api/v1/blobs/", .suffix = "/file"};
    json_auto_t *item = NULL, *file = NULL;
    struct errmsg em = {0};
    bool is_deleted = false;

    if (query_entry(c, word, NULL, true, &item, &is_deleted, &em) != ERR_OK ||
        strcmp(c->problem, "cluster_consumer") != 0 ||
        resolve_on_node(c, word, out, &em) != ERR_OK)
        return false;
    t.name = out->hash;
    file = thing_hint(c, &t);
    return file != NULL && !api_flag(file, "cached");
}

enum err resolve_hash(struct cli *c, const char *word, struct resolved *out,
                      struct errmsg *em)
{
    if (!text_is_hash(word))
        return resolve_word(c, word, &(struct resolve_how){0}, out, em);
    *out = (struct resolved){0};
    snprintf(out->hash, sizeof out->hash, "%s", word);
    return ERR_OK;
}

enum err resolve_local(struct cli *c, const char *word, struct resolved *out,
                       struct errmsg *em)
{
    enum err e = resolve_word(c, word, &(struct resolve_how){0}, out, em);

    if (e != ERR_NOT_FOUND || !text_is_hash(word))
        return e;
    em->text[0] = '\0';
    return resolve_hash(c, word, out, em);
}

enum err resolve_stored(struct cli *c, const char *word, struct resolved *out,
                        struct errmsg *em)
{
    const struct resolve_how how = {.accepts_own_list = true};

    return text_is_hash(word) ? resolve_local(c, word, out, em)
                              : resolve_word(c, word, &how, out, em);
}

/* ---- members that a search has missed ---- */

/* At most this many members are named for each reason. */
#define MISSING_NAMED 8

static void put_member(struct buf *out, const json_t *member)
{
    const char *name = api_str(member, "name");

    if (*name != '\0')
        (void)!buf_printf(out, "%s", name);
    else
        (void)!buf_printf(out, "%.*s", DIGITS, api_str(member, "id"));
}

/* Appends the members that have this `reason`. Returns their number. */
static size_t put_members(struct buf *out, const json_t *members,
                          const char *reason)
{
    const json_t *v;
    size_t i, len = 0;

    json_array_foreach(members, i, v)
    {
        if (strcmp(api_str(v, "reason"), reason) != 0 || ++len > MISSING_NAMED)
            continue;
        (void)!buf_printf(out, "%s", len > 1 ? ", " : "");
        put_member(out, v);
    }
    if (len > MISSING_NAMED)
        (void)!buf_printf(out, " and %zu more", len - MISSING_NAMED);
    return len;
}

static void note_missing_for(struct cli *c, const json_t *missing,
                             const char *reason, const char *heading)
{
    struct buf names;

    buf_init(&names, SIZE_MAX / 2);
    if (put_members(&names, missing, reason) > 0 &&
        buf_add_u8(&names, 0) == ERR_OK)
        cli_note(c, "The search is incomplete. %s: %s.", heading,
                 (const char *)names.ptr);
    buf_clear(&names);
}

void resolve_note_missing(struct cli *c, const json_t *response)
{
    const json_t *missing = json_object_get(response, "missing");

    note_missing_for(c, missing, "unreachable", "These nodes are unreachable");
    note_missing_for(c, missing, "no_response", "These nodes did not respond");
    note_missing_for(c, missing, "not_asked", "These nodes were not asked");
}

/* ---- commands with several arguments --------------------------------------*/

struct named {
    struct resolved resolved;
    enum err e; /* result of the lookup */
};

/* Resolves all arguments before the command changes anything. An unknown
 * name is reported and skipped; an ambiguous name ends the command. */
static enum err find_all(struct cli *c, const struct opts *o, size_t from,
                         const char *verb, resolve_fn *resolve,
                         struct named *all)
{
    enum err first = ERR_OK;

    for (size_t i = from; i < opts_args(o); i++) {
        struct errmsg em = {0};
        struct named *n = &all[i - from];

        n->e = resolve(c, opts_arg(o, i), &n->resolved, &em);
        if (n->e == ERR_OK)
            continue;
        cli_complain_about(verb, opts_arg(o, i), n->e, &em);
        if (first == ERR_OK || n->e == ERR_INVALID)
            first = n->e;
        if (n->e != ERR_NOT_FOUND && n->e != ERR_INVALID)
            break;
    }
    return first;
}

enum err resolve_each_with(struct cli *c, const struct opts *o, size_t from,
                           const char *verb, resolve_fn *resolve,
                           resolve_each_fn *fn)
{
    struct named *all = calloc(opts_args(o), sizeof *all);
    enum err first =
        all != NULL ? find_all(c, o, from, verb, resolve, all) : ERR_NOMEM;

    if (first != ERR_OK && first != ERR_NOT_FOUND) {
        free(all);
        return first;
    }
    for (size_t i = from; i < opts_args(o); i++) {
        struct errmsg em = {0};
        enum err e;

        if (all[i - from].e != ERR_OK)
            continue;
        e = fn(c, o, &all[i - from].resolved, &em);
        if (e == ERR_OK)
            continue;
        cli_complain_about(verb, opts_arg(o, i), e, &em);
        if (first == ERR_OK)
            first = e;
        if (e == ERR_UNREACHABLE || interrupt_seen())
            break;
    }
    free(all);
    return first;
}
