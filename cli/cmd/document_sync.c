/* firn docs sync, policy and authors; and the names of authors. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cli/cmd/documents.h"
#include "cli/cmd/export.h"
#include "cli/cmd/peers.h"
#include "cli/commands.h"
#include "cli/util/cli.h"
#include "cli/util/opts.h"
#include "cli/util/table.h"

/* ---- firn docs sync ---- */

static const struct table_column columns[] = {
    {"PEER", false, 0},  {"LAST", false, 0},    {"SYNCS", true, 0},
    {"FAILED", true, 1}, {"MESSAGES", true, 5}, {"IN", true, 0},
    {"OUT", true, 0},    {"BYTES IN", true, 3}, {"BYTES OUT", true, 3},
    {"OLDER", true, 4},  {"LAG", true, 2},      {"LAST ERROR", false, 0},
};

enum { COLUMNS = sizeof columns / sizeof *columns };

static void put_bytes(struct table *t, uint64_t bytes)
{
    char text[HUMAN_SIZE];

    human_size(bytes, text);
    if (t->is_tty)
        table_cell(t, text);
    else
        table_cellf(t, "%" PRIu64, bytes);
}

static void put_lag(struct table *t, const json_t *v)
{
    double ms = json_number_value(json_object_get(v, "lag_ms"));
    char text[32];

    peer_rtt_text(ms > 0 ? ms : -1, text, sizeof text);
    if (t->is_tty)
        table_cell(t, text);
    else
        table_cellf(t, "%.6g", ms);
}

static void put_peer(struct table *t, const json_t *v)
{
    static const char *const counts[] = {"syncs", "failed", "rounds",
                                         "entries_in", "entries_out"};
    const char *last = api_str(v, "last_ok");
    char id[PEER_SHORT_SIZE], ago[HUMAN_SIZE];

    peer_short_id(api_str(v, "peer"), id);
    when_ago(last, ago);
    table_cell(t, t->is_tty ? id : api_str(v, "peer"));
    table_cell(t, t->is_tty ? ago : last);
    for (size_t i = 0; i < sizeof counts / sizeof *counts; i++)
        table_cellf(t, "%" PRIu64, api_u64(v, counts[i], 0));
    put_bytes(t, api_u64(v, "bytes_in", 0));
    put_bytes(t, api_u64(v, "bytes_out", 0));
    table_cellf(t, "%" PRIu64, api_u64(v, "conflicts", 0));
    put_lag(t, v);
    table_cell(t, api_str(v, "error"));
}

static enum err print_peers(const struct cli *c, const json_t *items)
{
    struct table t;
    const json_t *v;
    size_t i;
    enum err e = ERR_OK;

    table_init(&t, columns, COLUMNS, term_is_tty(stdout), stdout);
    json_array_foreach(items, i, v)
    {
        if (!c->json)
            put_peer(&t, v);
        else if (e == ERR_OK)
            e = cli_print_json(v);
    }
    if (e == ERR_OK)
        e = table_print(&t);
    table_clear(&t);
    return e;
}

/* {"peer"}, with a name made into an id; {} for all. */
static enum err make_body(struct cli *c, const char *who, json_t **out,
                          struct errmsg *em)
{
    char id[PEER_ID_SIZE];
    enum err e = ERR_OK;

    if (who != NULL && strchr(who, '@') == NULL) {
        e = peer_resolve(c, who, id, em);
        who = id;
    }
    if (e != ERR_OK)
        return e;
    *out = json_pack("{s:s*}", "peer", who);
    return *out != NULL ? ERR_OK : ERR_NOMEM;
}

static enum err sync_now(struct cli *c, const char *path, const char *who,
                         json_t **out, struct errmsg *em)
{
    json_t *body = NULL;
    enum err e = make_body(c, who, &body, em);

    if (e == ERR_OK)
        e = api_call_slow(c, "POST", path, body, out, em);
    json_decref(body);
    return e;
}

enum err cmd_docs_sync(struct cli *c, const struct opts *o, struct errmsg *em)
{
    json_t *v = NULL;
    struct path p;
    enum err e;

    doc_path(&p, opts_arg(o, 0), "/sync");
    if (opts_has(o, "stats"))
        e = api_call(c, "GET", path_text(&p), NULL, &v, em);
    else
        e = sync_now(c, path_text(&p), opts_arg(o, 1), &v, em);
    path_clear(&p);
    if (e == ERR_OK && !c->quiet)
        e = print_peers(c, json_object_get(v, "items"));
    json_decref(v);
    return cli_result(e, em, "docs sync %s", opts_arg(o, 0));
}

/* ---- firn docs policy ---- */

/* {"<name>_b64": ...}: the same for text and for any other bytes. */
static enum err add_rule(const struct opts *o, const char *name,
                         const char *typed, json_t *rules, struct errmsg *em)
{
    struct buf key, text;
    enum err e = doc_key_typed(o, typed, &key, em);

    buf_init(&text, 2 * DOC_KEY_MAX);
    if (e == ERR_OK)
        e = base64_stream_all((struct slice){key.ptr, key.len}, &text);
    if (e == ERR_OK)
        e = buf_add_u8(&text, '\0');
    if (e == ERR_OK &&
        json_array_append_new(rules, json_pack("{s:s}", name, text.ptr)) != 0)
        e = ERR_NOMEM;
    buf_clear(&key);
    buf_clear(&text);
    return e;
}

static enum err add_rules(const struct opts *o, const char *option,
                          const char *name, json_t *rules, struct errmsg *em)
{
    const char *typed;
    enum err e = ERR_OK;

    for (size_t i = 0; e == ERR_OK; i++) {
        typed = opts_nth(o, option, i);
        if (typed == NULL)
            break;
        e = add_rule(o, name, typed, rules, em);
    }
    return e;
}

static enum err make_policy(const struct opts *o, json_t **out,
                            struct errmsg *em)
{
    const char *fetch = opts_arg(o, 1);
    json_t *rules = json_array();
    enum err e;

    *out = NULL;
    if (strcmp(fetch, "everything") != 0 && strcmp(fetch, "nothing") != 0) {
        err_set(em, "\"%s\" is not a policy; use everything or nothing", fetch);
        e = ERR_INVALID;
    } else {
        e = add_rules(o, "except", "prefix_b64", rules, em);
    }
    if (e == ERR_OK)
        e = add_rules(o, "except-key", "key_b64", rules, em);
    if (e == ERR_OK) {
        *out = json_pack("{s:s, s:O}", "fetch", fetch, "except", rules);
        e = *out != NULL ? ERR_OK : ERR_NOMEM;
    }
    json_decref(rules);
    return e;
}

/* A rule as an entry that doc_key_put() knows. */
static void print_rule(const json_t *v)
{
    const json_t *text = json_object_get(v, "prefix");
    const json_t *encoded = json_object_get(v, "prefix_b64");
    bool is_prefix = text != NULL || encoded != NULL;
    json_t *key = json_pack("{s:O*, s:O*}", "key", text, "key_b64", encoded);

    fputs(is_prefix ? "except\t" : "except-key\t", stdout);
    doc_key_put(stdout, is_prefix ? key : v);
    putchar('\n');
    json_decref(key);
}

static enum err print_policy(const struct cli *c, const json_t *v)
{
    const json_t *rule;
    size_t i;

    if (c->json)
        return cli_print_json(v);
    term_line(stdout, api_str(v, "fetch"));
    json_array_foreach(json_object_get(v, "except"), i, rule)
    {
        print_rule(rule);
    }
    return ERR_OK;
}

static enum err run(struct cli *c, const struct opts *o, struct errmsg *em)
{
    const char *method = opts_args(o) > 1 ? "PUT" : "GET";
    json_t *body = NULL, *v = NULL;
    enum err e = ERR_OK;
    struct path p;

    if (opts_args(o) > 1) {
        e = make_policy(o, &body, em);
    } else if (opts_has(o, "except") || opts_has(o, "except-key")) {
        err_set(em, "exceptions need a policy: everything or nothing");
        e = ERR_INVALID;
    }
    doc_path(&p, opts_arg(o, 0), "/policy");
    if (e == ERR_OK)
        e = api_call(c, method, path_text(&p), body, &v, em);
    if (e == ERR_OK && (body == NULL || c->json))
        e = print_policy(c, v);
    path_clear(&p);
    json_decref(v);
    json_decref(body);
    return e;
}

enum err cmd_docs_policy(struct cli *c, const struct opts *o, struct errmsg *em)
{
    enum err e = run(c, o, em);

    return cli_result(e, em, "docs policy %s", opts_arg(o, 0));
}

/* ---- firn docs authors ---- */

static enum err print_author(const struct cli *c, const json_t *v)
{
    if (c->json)
        return cli_print_json(v);
    term_put(stdout, api_str(v, "id"));
    if (!c->quiet && json_is_true(json_object_get(v, "default")))
        fputs("\tdefault", stdout);
    putchar('\n');
    return ERR_OK;
}

static enum err make_author(struct cli *c, struct errmsg *em)
{
    json_t *body = json_object(), *v = NULL;
    enum err e = api_call(c, "POST", "/api/v1/authors", body, &v, em);

    if (e == ERR_OK)
        e = print_author(c, v);
    json_decref(v);
    json_decref(body);
    return e;
}

static enum err list_authors(struct cli *c, struct errmsg *em)
{
    json_t *list = NULL;
    const json_t *v;
    size_t i;
    enum err e = api_call(c, "GET", "/api/v1/authors", NULL, &list, em);

    json_array_foreach(json_object_get(list, "items"), i, v)
    {
        if (e == ERR_OK)
            e = print_author(c, v);
    }
    json_decref(list);
    return e;
}

enum err cmd_docs_authors(struct cli *c, const struct opts *o,
                          struct errmsg *em)
{
    enum err e = opts_has(o, "new") ? make_author(c, em) : list_authors(c, em);

    return cli_result(e, em, "docs authors");
}

/* ---- names of authors ---- */

enum { ID_LEN = 64 };

/* The first part of a key that is an id; NULL: none. */
static const char *find_id(const char *key)
{
    for (;;) {
        size_t len = strcspn(key, "/");

        if (len == ID_LEN && strspn(key, "0123456789abcdef") == ID_LEN)
            return key;
        if (key[len] == '\0')
            return NULL;
        key += len + 1;
    }
}

/* A node's id and name, as the node and the list of peers have them. */
static enum err on_node(const json_t *v, void *arg)
{
    struct authors *a = arg;
    const char *name = api_str(v, "name");

    if (*name != '\0')
        json_object_set(a->nodes, api_str(v, "id"), json_object_get(v, "name"));
    return ERR_OK;
}

static void set_label(struct authors *a, const char *author, const char *node)
{
    const char *name = api_str(a->nodes, node);
    char id[PEER_SHORT_SIZE];

    peer_short_id(node, id);
    json_object_set_new(a->labels, author,
                        json_string(*name != '\0' ? name : id));
}

static enum err on_state(const json_t *v, void *arg)
{
    const char *id = find_id(api_str(v, "key"));
    char node[ID_LEN + 1] = "";

    if (id == NULL)
        return ERR_OK;
    memcpy(node, id, ID_LEN);
    set_label(arg, api_str(v, "author"), node);
    return ERR_OK;
}

static void walk(struct authors *a, struct cli *c, const char *list,
                 pages_fn *fn)
{
    struct errmsg unheard = {0};
    struct path p;

    path_start(&p, list);
    if (pages_walk(c, &p, fn, a, &unheard) != ERR_OK)
        unheard.text[0] = '\0';
    path_clear(&p);
}

/* This node's own authors, the default one among them. */
static void load_own(struct authors *a, struct cli *c)
{
    struct errmsg unheard = {0};
    json_t *node = NULL, *list = NULL;
    const json_t *v;
    size_t i;

    if (api_call(c, "GET", "/api/v1/node", NULL, &node, &unheard) == ERR_OK &&
        on_node(node, a) == ERR_OK &&
        api_call(c, "GET", "/api/v1/authors", NULL, &list, &unheard) ==
            ERR_OK) {
        json_array_foreach(json_object_get(list, "items"), i, v)
        {
            set_label(a, api_str(v, "id"), api_str(node, "id"));
        }
    }
    json_decref(list);
    json_decref(node);
}

void authors_load(struct authors *a, struct cli *c)
{
    a->labels = json_object();
    a->nodes = json_object();
    walk(a, c, "/api/v1/peers", on_node);
    walk(a, c, "/api/v1/docs/node-state/entries", on_state);
    load_own(a, c);
}

void authors_clear(struct authors *a)
{
    json_decref(a->labels);
    json_decref(a->nodes);
}

void authors_label(const struct authors *a, const char *id,
                   char out[static AUTHOR_LABEL_SIZE])
{
    const char *label = api_str(a->labels, id);
    char digits[PEER_SHORT_SIZE];

    peer_short_id(id, digits);
    snprintf(out, AUTHOR_LABEL_SIZE, "%s", *label != '\0' ? label : digits);
}
