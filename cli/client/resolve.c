/* Resolves names with GET /resolve. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "cli/client/peer.h"
#include "cli/client/resolve.h"
#include "cli/util/human.h"
#include "cli/util/opts.h"
#include "cli/util/table.h"
#include "cli/util/when.h"

#define SIZE_UNKNOWN UINT64_MAX

static const struct table_column columns[] = {
    {"HASH", false, 0}, {"SIZE", true, 0},  {"ADDED", true, 2},
    {"KIND", false, 1}, {"NAME", false, 0},
};

enum { COLUMNS = sizeof columns / sizeof *columns, DIGITS = 12 };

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

/* A match has the size of a collection's list, so the node `c` is asked about its files. If that
 * fails, or if `c` is NULL, some facts remain unknown. */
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
    json_auto_t *file = NULL;

    if (c != NULL)
        file = thing_hint(c, &t);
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

/* "attic (ae58ff8833), cellar (17cb79fb2b)", from a list of "id@address". */
static void list_nodes(const json_t *peers, const json_t *names,
                       struct buf *out)
{
    const json_t *v;
    size_t i;

    json_array_foreach(peers, i, v)
    {
        char id[PEER_ID_SIZE], label[PEER_LABEL_SIZE];
        struct peer_view p = {.id = id};

        snprintf(id, sizeof id, "%s", json_string_value(v));
        p.name = api_str(names, id);
        peer_label(&p, label);
        (void)!buf_printf(out, "%s%s", i > 0 ? ", " : "", label);
    }
}

/* Asks the first member that has the match. The request is forwarded, as with --node. */
static void describe_found(struct cli *c, const json_t *match,
                           struct match_facts *out)
{
    const char *peer =
        json_string_value(json_array_get(json_object_get(match, "peers"), 0));
    struct cli there = {0};
    char id[PEER_ID_SIZE];
    bool can_ask =
        peer != NULL && http_new_worker(c->http, &there.http, NULL) == ERR_OK;

    if (can_ask) {
        snprintf(id, sizeof id, "%s", peer);
        can_ask = http_choose_node(there.http, id) == ERR_OK;
    }
    describe_match(can_ask ? &there : NULL, match, out);
    http_free(there.http);
}

/* "folder  3.00 MiB  added 5 min ago  " on a terminal, otherwise "collection  " or the size. */
static void put_found(struct cli *c, const json_t *match, struct buf *line)
{
    struct match_facts facts;

    if (!term_is_tty(stderr)) {
        describe_match(NULL, match, &facts);
        (void)!buf_printf(line, "%s  ",
                          is_collection(match) ? "collection" : facts.size);
        return;
    }
    describe_found(c, match, &facts);
    (void)!buf_printf(line, "%s  ", facts.kind);
    if (strcmp(facts.size, "?") != 0)
        (void)!buf_printf(line, "%s  ", facts.size);
    if (facts.added[0] != '\0')
        (void)!buf_printf(line, "added %s  ", facts.added);
}

/* Lists the matches on other nodes with complete hashes, because a hash
 * prefix resolves only to local blobs. */
static enum err refuse_found(struct cli *c, const json_t *response,
                             struct errmsg *em)
{
    const json_t *matches = json_object_get(response, "matches"), *v;
    json_auto_t *names = peer_hint_names(c);
    bool has_collection = false;
    size_t i;

    json_array_foreach(matches, i, v)
    {
        struct buf line;

        has_collection |= is_collection(v);
        buf_init(&line, SIZE_MAX / 2);
        (void)!buf_printf(&line, "%s  ", api_str(v, "hash"));
        put_found(c, v, &line);
        list_nodes(json_object_get(v, "peers"), names, &line);
        if (buf_add_u8(&line, 0) == ERR_OK)
            term_line(stderr, (const char *)line.ptr);
        buf_clear(&line);
    }
    /* In a pipe, `firn get HASH` prints the blob instead of writing files. */
    err_set(em,
            "%zu different files or folders on other nodes have this name\n"
            "Get one by its complete hash: firn get HASH%s",
            json_array_size(matches),
            term_is_tty(stdout) ? ""
            : has_collection
                ? "; run that on a terminal, or use the ticket from `firn send`"
                : " -o FILE");
    return ERR_INVALID;
}

/* Does the collection `folder` contain only `file`? An incomplete collection does not count. */
static enum err has_only(struct cli *c, const json_t *folder,
                         const json_t *file, bool *out, struct errmsg *em)
{
    json_auto_t *list = NULL;
    const json_t *items, *first;
    path_auto_t p = {0};
    enum err e;

    path_start(&p, "/api/v1/collections/");
    path_segment(&p, api_str(folder, "hash"));
    path_query(&p, "limit", "2");
    e = api_find(
        c, path_text(&p),
        API_ABSENT("collection_not_found", "blob_not_found", "blob_partial"),
        &list, em);
    items = json_object_get(list, "items");
    first = json_array_get(items, 0);
    *out = json_array_size(items) == 1 &&
           strchr(api_str(first, "path"), '/') == NULL &&
           strcmp(api_str(first, "hash"), api_str(file, "hash")) == 0;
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
        e = has_only(c, folder, file, &is_same, em);
    if (is_same)
        json_array_remove(matches, at);
    return e;
}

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

/* Appends the members that have this `reason`, or all for NULL. Returns their number. */
static size_t put_members(struct buf *out, const json_t *members,
                          const char *reason)
{
    const json_t *v;
    size_t i, len = 0;

    json_array_foreach(members, i, v)
    {
        if ((reason != NULL && strcmp(api_str(v, "reason"), reason) != 0) ||
            ++len > MISSING_NAMED)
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

/* "the version that atlas added 5 min ago" */
static void put_version(struct buf *out, const json_t *newest)
{
    const json_t *owner = json_object_get(newest, "owner");
    uint64_t age_s = api_u64(newest, "age_s", UINT64_MAX);
    char age[HUMAN_SIZE];

    if (age_s == UINT64_MAX) {
        (void)!buf_printf(out, "a version of unknown age");
        return;
    }
    human_age(age_s, age);
    if (json_is_object(owner)) {
        (void)!buf_printf(out, "the version that ");
        put_member(out, owner);
        (void)!buf_printf(out, " added %s ago", age);
    } else {
        (void)!buf_printf(out, "a copy that was downloaded %s ago", age);
    }
}

/* Appends a sentence and a space, unless the state needs no warning. */
static void put_state(struct buf *out, const json_t *response)
{
    const json_t *newest = json_object_get(response, "newest");
    const char *state = api_str(newest, "state");
    const char *name = api_str(response, "what");
    const json_t *newer = json_object_get(newest, "newer");

    if (newer != NULL) {
        put_member(out, json_object_get(newer, "owner"));
        (void)!buf_printf(
            out, " had a newer %s, which was removed, or lost in a restore. ",
            name);
    }
    if (newest == NULL || strcmp(state, "current") == 0 ||
        (newer != NULL && strcmp(state, "removed") == 0))
        return;
    if (strcmp(state, "incomplete") == 0) {
        (void)put_members(out, json_object_get(response, "missing"), NULL);
        (void)!buf_printf(out, " did not respond, and may have a newer %s. ",
                          name);
        return;
    }
    put_member(out, json_object_get(newest, "owner"));
    if (strcmp(state, "removed") == 0)
        (void)!buf_printf(out, " has removed %s; only copies are left. ", name);
    else
        (void)!buf_printf(out, " is offline, and may have a newer %s. ", name);
}

/* A warning is printed even with --quiet and --json, because scripts get stale files too. */
static void note_version(struct cli *c, const json_t *response)
{
    const json_t *newest = json_object_get(response, "newest");
    const json_t *others = json_object_get(newest, "others");
    const json_t *own =
        json_object_get(json_object_get(newest, "replaces"), "owner");
    bool is_warning =
        own != NULL || json_object_get(newest, "newer") != NULL ||
        (newest != NULL && strcmp(api_str(newest, "state"), "current") != 0);
    struct buf line;

    buf_init(&line, SIZE_MAX / 2);
    (void)!buf_printf(&line, "%s", is_warning ? "firn: warning: " : "");
    put_state(&line, response);
    (void)!buf_printf(&line, "Using ");
    put_version(&line, newest);
    if (json_array_size(others) > 0) {
        (void)!buf_printf(&line, ", not the %s of ", api_str(response, "what"));
        (void)put_members(&line, others, NULL);
    }
    if (own != NULL) {
        (void)!buf_printf(&line, ". For this node's own version, add --owner ");
        put_member(&line, own);
    }
    if (buf_add(&line, ".", sizeof ".") == ERR_OK) {
        if (is_warning)
            term_line(stderr, (const char *)line.ptr);
        else if (json_array_size(others) > 0)
            cli_note(c, "%s", (const char *)line.ptr);
    }
    buf_clear(&line);
}

/* Without the field `newest`, the node has not compared such a match with those of others. */
static bool is_local_name(const json_t *response)
{
    const char *level = api_str(response, "level");

    return strcmp(level, "name") == 0 || strcmp(level, "tag") == 0;
}

/* A member that does not respond is not known to own the name, so that state does not count. */
static bool is_stale(const json_t *response)
{
    const json_t *newest = json_object_get(response, "newest");
    const char *state = api_str(newest, "state");

    if (newest == NULL)
        return is_local_name(response);
    return strcmp(state, "current") != 0 && strcmp(state, "incomplete") != 0;
}

static enum err choose_match(struct cli *c, const json_t *response,
                             struct resolved *out, struct errmsg *em)
{
    const json_t *matches = json_object_get(response, "matches");
    const json_t *v = json_array_get(matches, 0);
    const char *what = api_str(response, "what");
    bool is_file_name = strcmp(api_str(response, "level"), "name") == 0;
    size_t len = json_array_size(matches);

    if (len == 0) {
        resolve_note_missing(c, response);
        err_set(em,
                "No file or folder \"%s\" on this node. See `firn ls`, or "
                "`firn images ls` for images.",
                what);
        return ERR_NOT_FOUND;
    }
    if (len > 1 && json_object_get(v, "peers") != NULL)
        return refuse_found(c, response, em);
    if (len > 1) {
        *out = (struct resolved){.is_file_name = is_file_name};
        snprintf(out->name, sizeof out->name, "%s", what);
        print_matches(c, matches, what);
        err_set(em,
                "%zu files or folders have this name; choose one by the first "
                "digits of its hash",
                len);
        return ERR_INVALID;
    }
    *out = (struct resolved){
        .is_collection = is_collection(v),
        .peers = json_incref(json_object_get(v, "peers")),
        .is_stale = is_stale(response),
        .is_file_name = is_file_name,
        .has_many_names = json_array_size(json_object_get(v, "names")) > 1,
    };
    snprintf(out->hash, sizeof out->hash, "%s", api_str(v, "hash"));
    snprintf(out->name, sizeof out->name, "%s",
             api_contains(v, "names", what) ? what : find_name(v));
    note_version(c, response);
    return ERR_OK;
}

enum err resolve_hash(struct cli *c, const char *word, struct resolved *out,
                      struct errmsg *em)
{
    if (!text_is_hash(word))
        return resolve_source(c, word, out, em);
    *out = (struct resolved){0};
    snprintf(out->hash, sizeof out->hash, "%s", word);
    return ERR_OK;
}

/* `param` is a further parameter with this `value`, or NULL. */
static enum err query_resolve(struct cli *c, const char *word,
                              const char *param, const char *value,
                              json_t **out, struct errmsg *em)
{
    path_auto_t p = {0};

    path_start(&p, "/api/v1/resolve");
    path_query(&p, "what", word);
    if (param != NULL)
        path_query(&p, param, value);
    return api_call(c, "GET", path_text(&p), NULL, out, em);
}

static enum err query_matches(struct cli *c, const char *word, bool ask_peers,
                              const char *owner, json_t **out,
                              struct errmsg *em)
{
    if (owner != NULL)
        return query_resolve(c, word, "owner", owner, out, em);
    return query_resolve(c, word, ask_peers ? "newest" : NULL, "true", out, em);
}

size_t resolve_name_len(const char *word)
{
    size_t len = strlen(word);

    while (len > 1 && word[len - 1] == '/')
        len--;
    return len;
}

static enum err resolve_word(struct cli *c, const char *word, bool ask_peers,
                             const char *owner, struct resolved *out,
                             struct errmsg *em)
{
    size_t len = resolve_name_len(word);
    json_t *response = NULL;
    enum err e = query_matches(c, word, ask_peers, owner, &response, em);

    /* The word is tried unchanged first, because a tag may end with a slash. */
    if (e == ERR_OK && word[len] != '\0' &&
        json_array_size(json_object_get(response, "matches")) == 0) {
        char *name = strndup(word, len);

        json_decref(response);
        response = NULL;
        e = name != NULL
                ? query_matches(c, name, ask_peers, owner, &response, em)
                : ERR_NOMEM;
        free(name);
    }
    if (e == ERR_OK && owner != NULL &&
        json_object_get(response, "newest") == NULL) {
        /* Also with --quiet: the owner may only be offline. */
        resolve_note_missing(&(struct cli){0}, response);
        if (api_hint_lacks_cluster(c))
            err_set(em, "--owner needs a cluster.\n" RESOLVE_SHARE_OR_JOIN);
        else
            err_set(em, "No version of \"%s\" that %s has added was found.",
                    word, owner);
        e = ERR_NOT_FOUND;
    }
    if (e == ERR_OK && ask_peers)
        e = merge_sent(c, json_object_get(response, "matches"), em);
    if (e == ERR_OK)
        e = choose_match(c, response, out, em);
    json_decref(response);
    return e;
}

enum err resolve_source(struct cli *c, const char *word, struct resolved *out,
                        struct errmsg *em)
{
    return resolve_word(c, word, false, NULL, out, em);
}

enum err resolve_newest(struct cli *c, const char *word, const char *owner,
                        struct resolved *out, struct errmsg *em)
{
    return resolve_word(c, word, true, owner, out, em);
}

enum err resolve_is_folder(struct cli *c, const char *word, bool *out,
                           struct errmsg *em)
{
    json_auto_t *response = NULL;
    enum err e = query_resolve(c, word, "peers", "true", &response, em);
    const json_t *v;
    size_t i;

    *out = false;
    json_array_foreach(json_object_get(response, "matches"), i, v)
    {
        *out |= is_collection(v);
    }
    return e;
}

enum err resolve_local(struct cli *c, const char *word, struct resolved *out,
                       struct errmsg *em)
{
    enum err e = resolve_source(c, word, out, em);

    if (e != ERR_NOT_FOUND || !text_is_hash(word))
        return e;
    em->text[0] = '\0';
    return resolve_hash(c, word, out, em);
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

enum err resolve_each(struct cli *c, const struct opts *o, size_t from,
                      const char *verb, resolve_each_fn *fn)
{
    return resolve_each_with(c, o, from, verb, resolve_hash, fn);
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
