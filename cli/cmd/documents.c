/* firn docs: documents, their keys and their authors. The commands export and
 * import are in export.c. */
#include "cli/cmd/documents.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/base64.h"
#include "base/shell.h"
#include "cli/client/infile.h"
#include "cli/client/outfile.h"
#include "cli/client/peer.h"
#include "cli/client/problems.h"
#include "cli/cmd/cmd.h"
#include "cli/cmd/events.h"
#include "cli/cmd/export.h"
#include "cli/cmd/home_relay.h"
#include "cli/util/confirm.h"
#include "cli/util/human.h"
#include "cli/util/secret.h"
#include "cli/util/table.h"
#include "cli/util/when.h"
#include "documents/ticket.h"

/* ---- requests ---- */

void doc_path(struct path *p, const char *doc, const char *suffix)
{
    path_start(p, "/api/v1/docs/");
    path_segment(p, doc);
    path_fixed(p, suffix);
}

/* Returns whether the key has a "." or ".." segment. Proxies normalise such
 * segments, which would change the key. */
static bool has_dot_segment(struct slice key)
{
    size_t begin = 0;

    for (size_t i = 0; i <= key.len; i++) {
        size_t len = i - begin;

        if (i < key.len && key.ptr[i] != '/')
            continue;
        if ((len == 1 || len == 2) && key.ptr[begin] == '.' &&
            key.ptr[i - 1] == '.')
            return true;
        begin = i + 1;
    }
    return false;
}

static void add_base64(struct path *p, struct slice bytes)
{
    struct buf text;

    buf_init(&text, 2 * DOC_KEY_MAX);
    p->failed |= base64_stream_all(bytes, &text) != ERR_OK;
    path_bytes(p, (struct slice){text.ptr, text.len});
    buf_clear(&text);
}

void doc_entry_path(struct path *p, const char *doc, struct slice key)
{
    doc_path(p, doc, "/entries/");
    if (key.len > 0 && !has_dot_segment(key)) {
        path_bytes(p, key);
        return;
    }
    add_base64(p, key);
    path_query(p, "enc", "base64url");
}

static bool is_plain(struct slice s)
{
    for (size_t i = 0; i < s.len; i++) {
        if (s.ptr[i] < 0x20 || s.ptr[i] > 0x7e)
            return false;
    }
    return true;
}

void doc_query_prefix(struct path *p, struct slice prefix)
{
    if (prefix.len == 0)
        return;
    path_fixed(p, p->has_query ? "&prefix=" : "?prefix=");
    p->has_query = true;
    if (is_plain(prefix)) {
        path_bytes(p, prefix);
        return;
    }
    add_base64(p, prefix);
    path_query(p, "enc", "base64url");
}

/* ---- keys ---- */

/* Append a run without backslashes and NULs, escaped for the terminal. */
static enum err add_clean(struct buf *out, const char *run, size_t len)
{
    char *copy = strndup(run, len);
    size_t max_len = 4 * len + 1; /* a byte becomes "\x1B" at worst */
    enum err e = copy != NULL ? buf_reserve(out, max_len) : ERR_NOMEM;

    if (e == ERR_OK)
        out->len += term_clean(copy, (char *)out->ptr + out->len, max_len);
    free(copy);
    return e;
}

enum err doc_key_text(struct slice key, struct buf *out)
{
    const char *at = (const char *)key.ptr;
    enum err e = ERR_OK;

    out->len = 0;
    while (key.len > 0 && e == ERR_OK) {
        size_t len = 0;

        while (len < key.len && at[len] != '\\' && at[len] != '\0')
            len++;
        e = add_clean(out, at, len);
        if (e == ERR_OK && len < key.len) {
            e = buf_printf(out, "%s", at[len] == '\\' ? "\\\\" : "\\x00");
            len++;
        }
        at += len;
        key.len -= len;
    }
    return e != ERR_OK ? e : buf_add_u8(out, '\0');
}

/* Decode the escape at the start of `text`. Returns its length, or 0 if it is
 * invalid. */
static size_t take_escape(const char *text, struct buf *out)
{
    static const char hex[] = "0123456789abcdefABCDEF";
    bool is_char = strncmp(text, "\\u{", 3) == 0;
    const char *digits = text + (is_char ? 3 : 2);
    char number[8] = "";
    uint8_t bytes[4];
    size_t len, bytes_len;

    if (text[1] == '\\')
        return buf_add_u8(out, '\\') == ERR_OK ? 2 : 0;
    if (!is_char && text[1] != 'x')
        return 0;
    len = strspn(digits, hex);
    if (!is_char && len > 2)
        len = 2;
    if (len < (is_char ? 1 : 2) || len > 6)
        return 0;
    memcpy(number, digits, len);
    if (!is_char)
        return buf_add_u8(out, (uint8_t)strtoul(number, NULL, 16)) == ERR_OK
                   ? 4
                   : 0;
    bytes_len = utf8_put((uint32_t)strtoul(number, NULL, 16), bytes);
    return digits[len] == '}' && bytes_len > 0 &&
                   buf_add(out, bytes, bytes_len) == ERR_OK
               ? len + 4
               : 0;
}

static enum err unescape(const char *text, struct buf *out, struct errmsg *em)
{
    enum err e = ERR_OK;

    while (*text != '\0' && e == ERR_OK) {
        size_t len = strcspn(text, "\\");

        e = buf_add(out, text, len);
        text += len;
        if (e != ERR_OK || *text == '\0')
            break;
        len = take_escape(text, out);
        if (len == 0) {
            err_set(em,
                    "\"%.10s\": escapes are \\\\, \\x0A and \\u{202E}, as "
                    "`firn docs ls` prints them",
                    text);
            return ERR_INVALID;
        }
        text += len;
    }
    return e;
}

enum err doc_key_typed(const struct opts *o, const char *text, struct buf *out,
                       struct errmsg *em)
{
    buf_init(out, DOC_KEY_MAX);
    if (text == NULL)
        return ERR_OK;
    if (opts_has(o, "escaped"))
        return unescape(text, out, em);
    return buf_add(out, text, strlen(text));
}

enum err doc_key_read(const json_t *v, struct buf *out)
{
    const json_t *key = json_object_get(v, "key");
    const char *encoded = json_string_value(json_object_get(v, "key_b64"));
    enum err e;

    out->len = 0;
    if (json_is_string(key))
        return buf_add(out, json_string_value(key), json_string_length(key));
    if (encoded == NULL)
        return ERR_PROTO;
    e = buf_reserve(out, strlen(encoded) + 3);
    return e != ERR_OK
               ? e
               : base64_parse(encoded, strlen(encoded), out->ptr, &out->len);
}

void doc_key_put(FILE *f, const json_t *v)
{
    struct buf key, text;

    buf_init(&key, DOC_KEY_MAX);
    buf_init(&text, 5 * DOC_KEY_MAX);
    if (doc_key_read(v, &key) == ERR_OK &&
        doc_key_text((struct slice){key.ptr, key.len}, &text) == ERR_OK)
        fputs((const char *)text.ptr, f);
    else
        fputc('?', f);
    buf_clear(&key);
    buf_clear(&text);
}

/* ---- responses ---- */

static enum err print_document(const struct cli *c, const json_t *doc)
{
    const char *name = api_str(doc, "name");

    if (c->json)
        return cli_print_json(doc);
    term_put(stdout, api_str(doc, "id"));
    if (!c->quiet && *name != '\0') {
        fputs("  ", stdout);
        term_put(stdout, name);
    }
    putchar('\n');
    return ERR_OK;
}

/* ---- names of authors ---- */

/* An author has its own key pair, distinct from the node's. Every node writes
 * its state under its id into the document "node-state", so the author of that
 * entry identifies the node. */

#define AUTHOR_LABEL_SIZE 32

struct authors {
    json_t *labels; /* maps an author to its label */
    json_t *nodes;  /* maps a node id to its name */
};

enum { ID_LEN = 64 };

/* Returns the first segment of `key` that is a node id, or NULL. */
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

/* Record the id and name of a node, from GET /node or GET /peers. */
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

/* Label this node's own authors, including the default one. */
static void load_own(struct authors *a, struct cli *c)
{
    json_auto_t *node = api_hint(c, "/api/v1/node"), *list = NULL;
    const json_t *v;
    size_t i;

    if (node != NULL && on_node(node, a) == ERR_OK)
        list = api_hint(c, "/api/v1/authors");
    json_array_foreach(json_object_get(list, "items"), i, v)
    {
        set_label(a, api_str(v, "id"), api_str(node, "id"));
    }
}

/* Load the labels from the node. Errors are ignored and leave authors without a
 * label. */
static void authors_load(struct authors *a, struct cli *c)
{
    a->labels = json_object();
    a->nodes = json_object();
    (void)pages_hint_all(c, "/api/v1/peers", on_node, a);
    (void)pages_hint_all(c, "/api/v1/docs/node-state/entries", on_state, a);
    load_own(a, c);
}

static void authors_clear(struct authors *a)
{
    json_decref(a->labels);
    json_decref(a->nodes);
}

/* The name of the node that writes as `id`, or else the first digits of
 * `id`. */
static void authors_label(const struct authors *a, const char *id,
                          char out[static AUTHOR_LABEL_SIZE])
{
    const char *label = api_str(a->labels, id);
    char digits[PEER_SHORT_SIZE];

    peer_short_id(id, digits);
    snprintf(out, AUTHOR_LABEL_SIZE, "%s", *label != '\0' ? label : digits);
}

/* ---- firn docs ls: documents ---- */

static const struct table_column columns[] = {
    {"NAME", false, 0},      {"ID", false, 1},     {"ACCESS", false, 0},
    {"KEYS", true, 0},       {"SIZE", true, 0},    {"MISSING", true, 0},
    {"NEIGHBOURS", true, 2}, {"SYNCED", false, 0},
};

enum { COLUMNS = sizeof columns / sizeof *columns };

struct document_listing {
    struct cli *c;
    bool has_former;
    struct table table;
};

/* When a node changes its cluster, it appends the short id to the names of the former documents. */
static bool is_of_former_cluster(const json_t *v)
{
    const char *dash = strrchr(api_str(v, "name"), '-');
    char short_id[PEER_SHORT_SIZE];

    peer_short_id(api_str(v, "id"), short_id);
    return dash != NULL && strcmp(dash + 1, short_id) == 0;
}

/* If the node has not counted the keys, its entries are an upper bound. */
static void put_totals(struct table *t, const json_t *v)
{
    const char *bound = json_is_null(json_object_get(v, "keys")) ? "<=" : "";
    uint64_t entries = api_u64(v, "entries", 0), bytes = api_u64(v, "bytes", 0);
    char size[HUMAN_SIZE];

    if (!t->is_tty) {
        table_cellf(t, "%" PRIu64, entries);
        table_cellf(t, "%" PRIu64, bytes);
        return;
    }
    human_size(api_u64(v, "value_bytes", bytes), size);
    table_cellf(t, "%s%" PRIu64, bound, api_u64(v, "keys", entries));
    table_cellf(t, "%s%s", bound, size);
}

static void put_document(struct table *t, const json_t *v)
{
    const char *name = api_str(v, "name"), *synced = api_str(v, "last_sync");
    char id[PEER_SHORT_SIZE], ago[HUMAN_SIZE];

    peer_short_id(api_str(v, "id"), id);
    when_ago(synced, ago);
    table_cell(t, *name != '\0' || !t->is_tty ? name : "-");
    table_cell(t, t->is_tty ? id : api_str(v, "id"));
    table_cell(t, api_str(v, "capability"));
    put_totals(t, v);
    table_cellf(t, "%" PRIu64, api_u64(v, "missing", 0));
    table_cellf(t, "%" PRIu64, api_u64(v, "peers", 0));
    table_cell(t, t->is_tty ? ago : synced);
}

static enum err on_document(const json_t *v, void *arg)
{
    struct document_listing *d = arg;
    const char *name = api_str(v, "name");

    if (d->c->json)
        return cli_print_json(v);
    if (d->c->quiet) {
        term_line(stdout, *name != '\0' ? name : api_str(v, "id"));
    } else {
        put_document(&d->table, v);
        d->has_former |= is_of_former_cluster(v);
    }
    return ferror(stdout) ? ERR_IO : ERR_OK;
}

static enum err list_documents(struct cli *c, struct errmsg *em)
{
    struct document_listing d = {.c = c};
    enum err e;

    table_init(&d.table, columns, COLUMNS, term_is_tty(stdout), stdout);
    e = pages_walk_all(c, "/api/v1/docs", on_document, &d, em);
    if (e == ERR_OK)
        e = table_print(&d.table);
    if (e == ERR_OK && d.table.is_tty && table_rows(&d.table) == 0)
        cli_note(c, "no documents; `firn docs new NAME` creates one");
    if (e == ERR_OK && d.table.is_tty && d.has_former)
        cli_note(c, "A document named NAME-ID dates from before this node "
                    "joined or left a cluster.");
    table_clear(&d.table);
    return e;
}

/* ---- firn docs ls: keys ---- */

struct key_printer {
    struct cli *c;
    bool is_tty;
    struct authors authors; /* loaded before the first row on a terminal */
    uint64_t count, bytes, missing;
};

static void print_row(struct key_printer *k, const json_t *v, bool is_held)
{
    char size[HUMAN_SIZE], ago[HUMAN_SIZE], author[AUTHOR_LABEL_SIZE];
    char clean[4 * AUTHOR_LABEL_SIZE];

    if (k->count == 1) {
        authors_load(&k->authors, k->c);
        puts("    SIZE        AGE  HELD  AUTHOR        KEY");
    }
    human_size(api_u64(v, "size", 0), size);
    when_ago(api_str(v, "timestamp"), ago);
    authors_label(&k->authors, api_str(v, "author"), author);
    term_clean(author, clean, sizeof clean);
    printf("%8s  %9s  %-4s  %-12s  ", size, ago, is_held ? "yes" : "no", clean);
    doc_key_put(stdout, v);
    putchar('\n');
}

static void print_fields(const json_t *v, bool is_held)
{
    doc_key_put(stdout, v);
    printf("\t%" PRIu64 "\t", api_u64(v, "size", 0));
    term_put(stdout, api_str(v, "timestamp"));
    putchar('\t');
    term_put(stdout, api_str(v, "author"));
    putchar('\t');
    term_put(stdout, api_str(v, "hash"));
    puts(is_held ? "\theld" : "\tmissing");
}

static enum err on_key(const json_t *v, void *arg)
{
    struct key_printer *k = arg;
    bool is_held = api_flag(v, "held");

    k->count++;
    k->bytes += api_u64(v, "size", 0);
    k->missing += !is_held;
    if (k->c->json)
        return cli_print_json(v);
    if (k->c->quiet) {
        doc_key_put(stdout, v);
        putchar('\n');
    } else if (k->is_tty) {
        print_row(k, v, is_held);
    } else {
        print_fields(v, is_held);
    }
    return ferror(stdout) ? ERR_IO : ERR_OK;
}

static void print_sum(const struct key_printer *k)
{
    char bytes[HUMAN_SIZE];

    if (!k->is_tty)
        return;
    human_size(k->bytes, bytes);
    if (k->count == 0)
        cli_note(k->c,
                 "no keys found; `firn docs set DOC KEY VALUE` writes one");
    else if (k->missing == 0)
        cli_note(k->c, "%" PRIu64 " key%s, %s", k->count,
                 k->count == 1 ? "" : "s", bytes);
    else
        cli_note(k->c, "%" PRIu64 " key%s, %s; %" PRIu64 " missing", k->count,
                 k->count == 1 ? "" : "s", bytes, k->missing);
}

static enum err list_keys(struct cli *c, const struct opts *o,
                          struct errmsg *em)
{
    struct key_printer k = {.c = c, .is_tty = term_is_tty(stdout)};
    struct buf prefix;
    path_auto_t p = {0};
    enum err e = doc_key_typed(o, opts_arg(o, 1), &prefix, em);

    doc_path(&p, opts_arg(o, 0), "/entries");
    doc_query_prefix(&p, (struct slice){prefix.ptr, prefix.len});
    path_query(&p, "author", opts_value(o, "author"));
    if (e == ERR_OK)
        e = pages_walk(c, &p, on_key, &k, em);
    if (e == ERR_OK)
        print_sum(&k);
    buf_clear(&prefix);
    authors_clear(&k.authors);
    return e;
}

static enum err cmd_docs_ls(struct cli *c, const struct opts *o,
                            struct errmsg *em)
{
    const char *doc = opts_arg(o, 0);
    enum err e = doc == NULL ? list_documents(c, em) : list_keys(c, o, em);

    return cli_result(e, em, "docs ls%s%s", doc != NULL ? " " : "",
                      doc != NULL ? doc : "");
}

/* ---- firn docs new, join, share ---- */

/* POST `body` to `path` and return the document. Takes ownership of `body`. */
static enum err post_document(struct cli *c, const char *path, json_t *body,
                              json_t **out, struct errmsg *em)
{
    enum err e = ERR_INVALID;

    if (body == NULL)
        err_set(em, "a name must be UTF-8 text");
    else
        e = api_call(c, "POST", path, body, out, em);
    json_decref(body);
    return e;
}

static enum err cmd_docs_new(struct cli *c, const struct opts *o,
                             struct errmsg *em)
{
    const char *name = opts_arg(o, 0);
    json_t *body = json_pack("{s:s*}", "name", name), *doc = NULL;
    enum err e = post_document(c, "/api/v1/docs", body, &doc, em);

    if (e == ERR_OK)
        e = print_document(c, doc);
    else
        err_wrap(em, "docs new%s%s", name != NULL ? " " : "",
                 name != NULL ? name : "");
    json_decref(doc);
    return e;
}

/* Wait for the entries, so that the next line of a script finds them. */
static enum err wait_for_entries(struct cli *c, const char *id,
                                 struct errmsg *em)
{
    struct errmsg why = {0};
    json_auto_t *all = json_object();
    path_auto_t p = {0};
    enum err e;

    doc_path(&p, id, "/sync");
    e = api_call_slow(c, "POST", path_text(&p), all, NULL, &why);
    if (e == ERR_OK)
        return ERR_OK;
    if (strcmp(c->problem, "doc_sync_refused") == 0) {
        err_set(em,
                "%s\nThe document remains in `firn docs ls`, and syncs once it "
                "is shared.",
                why.text);
        return e;
    }
    if (e == ERR_CANCELLED)
        return e;
    why.text[strcspn(why.text, "\n")] = '\0';
    err_set(em,
            "The document is joined, but its entries have not arrived: %s\n"
            "The node keeps trying. To join without waiting, pass --detach.",
            why.text);
    return ERR_TIMEOUT;
}

static void note_relays(const struct cli *c, const char *ticket)
{
    struct doc_ticket *t = malloc(sizeof *t);

    if (t != NULL && doc_ticket_parse(ticket, t, NULL) == ERR_OK) {
        for (size_t i = 0; i < t->len; i++)
            cli_note_relay(c, "ticket", t->nodes[i].relay);
        doc_ticket_wipe(t);
    }
    free(t);
}

static enum err cmd_docs_join(struct cli *c, const struct opts *o,
                              struct errmsg *em)
{
    json_auto_t *doc = NULL;
    char ticket[SECRET_SIZE];
    enum err e = secret_from_arg(opts_arg(o, 0), "ticket", ticket, em);

    if (e == ERR_OK)
        note_relays(c, ticket);
    if (e == ERR_OK)
        e = post_document(
            c, "/api/v1/docs/join",
            json_pack("{s:s, s:s*}", "ticket", ticket, "name", opts_arg(o, 1)),
            &doc, em);
    if (e == ERR_OK && !opts_has(o, "detach"))
        e = wait_for_entries(c, api_str(doc, "id"), em);
    if (e == ERR_OK)
        e = print_document(c, doc);
    else
        err_wrap(em, "docs join");
    return e;
}

static enum err cmd_docs_share(struct cli *c, const struct opts *o,
                               struct errmsg *em)
{
    const char *mode = opts_has(o, "write") ? "write" : "read";
    const char *format = opts_value(o, "format");
    json_auto_t *body =
        json_pack("{s:s, s:s*}", "mode", mode, "format", format);
    json_auto_t *v = NULL;
    path_auto_t p = {0};
    enum err e;

    doc_path(&p, opts_arg(o, 0), "/share");
    e = api_call(c, "POST", path_text(&p), body, &v, em);
    if (e != ERR_OK) {
        err_wrap(em, "docs share %s", opts_arg(o, 0));
        return e;
    }
    if (c->json) {
        e = cli_print_json(v);
    } else {
        home_relay_warn(c, api_str(v, "ticket"));
        cli_note_share(c, v, api_str(v, "id"));
        term_line(stdout, api_str(v, "ticket"));
    }
    return e;
}

/* ---- firn docs sync ---- */

static const struct table_column sync_columns[] = {
    {"PEER", false, 0},  {"LAST", false, 0},    {"SYNCS", true, 0},
    {"FAILED", true, 1}, {"MESSAGES", true, 5}, {"IN", true, 0},
    {"OUT", true, 0},    {"BYTES IN", true, 3}, {"BYTES OUT", true, 3},
    {"OLDER", true, 4},  {"LAG", true, 2},      {"LAST ERROR", false, 0},
};

enum { SYNC_COLUMNS = sizeof sync_columns / sizeof *sync_columns };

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
    table_auto_t t = {0};
    const json_t *v;
    size_t i;
    enum err e = ERR_OK;

    table_init(&t, sync_columns, SYNC_COLUMNS, term_is_tty(stdout), stdout);
    json_array_foreach(items, i, v)
    {
        if (!c->json)
            put_peer(&t, v);
        else if (e == ERR_OK)
            e = cli_print_json(v);
    }
    if (e == ERR_OK)
        e = table_print(&t);
    return e;
}

/* Build {"peer": ID}, resolving a name to its id, or {} for all peers. */
static enum err make_body(struct cli *c, const char *peer, json_t **out,
                          struct errmsg *em)
{
    char id[PEER_ID_SIZE];
    enum err e = ERR_OK;

    if (peer != NULL && strchr(peer, '@') == NULL) {
        e = peer_resolve(c, peer, id, em);
        peer = id;
    }
    if (e != ERR_OK)
        return e;
    *out = json_pack("{s:s*}", "peer", peer);
    return *out != NULL ? ERR_OK : ERR_NOMEM;
}

/* Replace the usual advice, `firn connect`: a link does not tell the node who has a document. */
static void advise_joining(const struct cli *c, struct errmsg *em)
{
    const char *usual = problem_advice("peer_unreachable");
    char *at = strstr(em->text, usual);
    struct errmsg details;

    if (strcmp(c->problem, "peer_unreachable") != 0 || at == NULL)
        return;
    err_set(&details, "%s", at + strlen(usual));
    *at = '\0';
    err_append(em,
               "Run `firn docs share` on another node that has the document,\n"
               "and `firn docs join TICKET` here.%s",
               details.text);
}

static enum err sync_now(struct cli *c, const char *path, const char *peer,
                         json_t **out, struct errmsg *em)
{
    json_auto_t *body = NULL;
    enum err e = make_body(c, peer, &body, em);

    if (e == ERR_OK)
        e = api_call_slow(c, "POST", path, body, out, em);
    if (e != ERR_OK && peer == NULL)
        advise_joining(c, em);
    return e;
}

static enum err cmd_docs_sync(struct cli *c, const struct opts *o,
                              struct errmsg *em)
{
    json_auto_t *v = NULL;
    path_auto_t p = {0};
    enum err e;

    doc_path(&p, opts_arg(o, 0), "/sync");
    if (opts_has(o, "stats"))
        e = api_call(c, "GET", path_text(&p), NULL, &v, em);
    else
        e = sync_now(c, path_text(&p), opts_arg(o, 1), &v, em);
    if (e == ERR_OK && !c->quiet)
        e = print_peers(c, json_object_get(v, "items"));
    return cli_result(e, em, "docs sync %s", opts_arg(o, 0));
}

/* ---- firn docs policy ---- */

/* Add the rule in its base64 form, which works for both text and binary
 * keys. */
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
    json_auto_t *rules = json_array();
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
    return e;
}

/* A prefix rule is converted to an entry, so that doc_key_put() can print
 * it. */
static void print_rule(const json_t *v)
{
    const json_t *text = json_object_get(v, "prefix");
    const json_t *encoded = json_object_get(v, "prefix_b64");
    bool is_prefix = text != NULL || encoded != NULL;
    json_auto_t *key =
        json_pack("{s:O*, s:O*}", "key", text, "key_b64", encoded);

    fputs(is_prefix ? "except\t" : "except-key\t", stdout);
    doc_key_put(stdout, is_prefix ? key : v);
    putchar('\n');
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

static enum err run_policy(struct cli *c, const struct opts *o,
                           struct errmsg *em)
{
    const char *method = opts_args(o) > 1 ? "PUT" : "GET";
    json_auto_t *body = NULL, *v = NULL;
    enum err e = ERR_OK;
    path_auto_t p = {0};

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
    return e;
}

static enum err cmd_docs_policy(struct cli *c, const struct opts *o,
                                struct errmsg *em)
{
    enum err e = run_policy(c, o, em);

    return cli_result(e, em, "docs policy %s", opts_arg(o, 0));
}

/* ---- firn docs authors ---- */

static enum err print_author(const struct cli *c, const json_t *v)
{
    if (c->json)
        return cli_print_json(v);
    term_put(stdout, api_str(v, "id"));
    if (!c->quiet && api_flag(v, "default"))
        fputs("\tdefault", stdout);
    putchar('\n');
    return ERR_OK;
}

static enum err make_author(struct cli *c, struct errmsg *em)
{
    json_auto_t *body = json_object(), *v = NULL;
    enum err e = api_call(c, "POST", "/api/v1/authors", body, &v, em);

    if (e == ERR_OK)
        e = print_author(c, v);
    return e;
}

static enum err list_authors(struct cli *c, struct errmsg *em)
{
    json_auto_t *list = NULL;
    const json_t *v;
    size_t i;
    enum err e = api_call(c, "GET", "/api/v1/authors", NULL, &list, em);

    json_array_foreach(json_object_get(list, "items"), i, v)
    {
        if (e == ERR_OK)
            e = print_author(c, v);
    }
    return e;
}

static enum err cmd_docs_authors(struct cli *c, const struct opts *o,
                                 struct errmsg *em)
{
    enum err e = opts_has(o, "new") ? make_author(c, em) : list_authors(c, em);

    return cli_result(e, em, "docs authors");
}

/* ---- reading a value ---- */

enum { TIMEOUT_S = 10 };

enum err doc_value_options(const struct opts *o, struct doc_value *out,
                           struct errmsg *em)
{
    out->doc = opts_arg(o, 0);
    out->author = opts_value(o, "author");
    out->timeout_s = TIMEOUT_S;
    return opts_seconds(o, "timeout", &out->timeout_s, em);
}

enum err doc_value_read(struct cli *c, const struct doc_value *v,
                        struct errmsg *em)
{
    struct http_request rq = {.method = "GET",
                              .write = v->write,
                              .on_size = v->on_size,
                              .arg = v->arg,
                              .accept = "application/octet-stream, "
                                        "application/problem+json",
                              .stall_s = v->timeout_s + API_STALL_S};
    reply_auto_t reply = {0};
    char timeout[16];
    path_auto_t p = {0};
    enum err e;

    snprintf(timeout, sizeof timeout, "%u", v->timeout_s);
    doc_entry_path(&p, v->doc, v->key);
    path_query(&p, "author", v->author);
    path_query(&p, "timeout", timeout);
    rq.path = path_text(&p);
    e = http_send(c->http, &rq, &reply, em);
    if (e == ERR_OK)
        e = api_problem(&reply, em);
    return e;
}

/* ---- firn docs get: into a file or a pipe ---- */

static enum err get_file(struct cli *c, struct doc_value *v, const char *to,
                         struct errmsg *em)
{
    struct sink s;
    enum err e = sink_open(&s, c, to, em);

    if (e != ERR_OK)
        return e;
    v->write = sink_write;
    v->on_size = sink_size;
    v->arg = &s;
    sink_start(&s, cli_shows_progress(c) && strcmp(to, "-") != 0, to, em);
    e = sink_end(&s, doc_value_read(c, v, em), em);
    v->arg = NULL;
    return e;
}

/* ---- firn docs get: on a terminal ---- */

#define SCREEN_MAX (1024 * 1024)

static enum err on_text(void *arg, const void *bytes, size_t len)
{
    return buf_add(arg, bytes, len);
}

/* Print text with all control characters escaped except newlines and tabs. */
static void print_text(const char *text, size_t len)
{
    char last = '\n';

    while (len > 0) {
        size_t run = strcspn(text, "\n\t");
        char *copy = strndup(text, run);

        term_put(stdout, copy != NULL ? copy : "");
        free(copy);
        if (run == len)
            break;
        last = text[run];
        fputs(last == '\0' ? "\\x00" : last == '\n' ? "\n" : "\t", stdout);
        text += run + 1;
        len -= run + 1;
    }
    if (len > 0 || last != '\n')
        putchar('\n');
}

static enum err get_screen(struct cli *c, struct doc_value *v,
                           struct errmsg *em)
{
    struct buf text;
    enum err e;

    buf_init(&text, SCREEN_MAX);
    v->write = on_text;
    v->arg = &text;
    e = doc_value_read(c, v, em);
    if (e == ERR_TOO_LARGE)
        err_set(em, "the value is too long for a terminal; write it to a file "
                    "with -o FILE");
    if (e == ERR_OK)
        e = buf_add_u8(&text, '\0');
    if (e == ERR_OK)
        print_text((const char *)text.ptr, text.len - 1);
    buf_clear(&text);
    v->arg = NULL;
    return e;
}

static enum err cmd_docs_get(struct cli *c, const struct opts *o,
                             struct errmsg *em)
{
    const char *to = opts_value(o, "output");
    struct doc_value v = {0};
    struct buf key;
    enum err e = doc_key_typed(o, opts_arg(o, 1), &key, em);

    v.key = (struct slice){key.ptr, key.len};
    if (e == ERR_OK)
        e = doc_value_options(o, &v, em);
    if (e == ERR_OK && to == NULL && term_is_tty(stdout))
        e = get_screen(c, &v, em);
    else if (e == ERR_OK)
        e = get_file(c, &v, to != NULL ? to : "-", em);
    buf_clear(&key);
    return cli_result(e, em, "docs get %s %s", opts_arg(o, 0), opts_arg(o, 1));
}

/* ---- an empty prefix ---- */

enum err doc_refuse_empty_prefix(struct errmsg *em)
{
    err_set(em, "An empty prefix deletes all keys. Add --all to confirm this.");
    return ERR_INVALID;
}

/* An unset shell variable yields an empty prefix. */
static enum err check_prefix(const struct opts *o, const char *key,
                             struct errmsg *em)
{
    return opts_has(o, "prefix") && *key == '\0' && !opts_has(o, "all")
               ? doc_refuse_empty_prefix(em)
               : ERR_OK;
}

/* ---- firn docs set ---- */

static enum err put_typed(struct cli *c, const char *value, const char *path,
                          struct http_reply *out, struct errmsg *em)
{
    struct slice rest = {(const uint8_t *)value, strlen(value)};
    struct http_request rq = {.method = "PUT",
                              .path = path,
                              .read = http_read_slice,
                              .size = rest.len,
                              .arg = &rest,
                              .stall_s = API_STALL_S};

    return http_send(c->http, &rq, out, em);
}

static enum err put_file(struct cli *c, const char *name, const char *path,
                         struct http_reply *out, struct errmsg *em)
{
    struct infile f;
    enum err e = infile_open(&f, name, em);

    if (e == ERR_OK)
        e = infile_put(c, &f, path, out, em);
    else
        err_wrap(em, "%s", name);
    infile_close(&f);
    return e;
}

static enum err put_value(struct cli *c, const char *value, const char *path,
                          struct errmsg *em)
{
    reply_auto_t reply = {0};
    json_auto_t *v = NULL;
    enum err e;

    if (value != NULL && strcmp(value, "-") == 0)
        value = NULL;
    if (value == NULL && term_is_tty(stdin))
        cli_note(c, "type the value, then press Ctrl-D");
    if (value == NULL)
        e = put_file(c, "-", path, &reply, em);
    else if (*value == '@')
        e = put_file(c, value + 1, path, &reply, em);
    else
        e = put_typed(c, value, path, &reply, em);
    if (e == ERR_OK)
        e = api_problem(&reply, em);
    if (e == ERR_OK && c->json)
        e = api_parse(&reply, &v, em);
    if (e == ERR_OK && c->json)
        e = cli_print_json(v);
    return e;
}

static enum err cmd_docs_set(struct cli *c, const struct opts *o,
                             struct errmsg *em)
{
    path_auto_t p = {0};
    struct buf key;
    enum err e = check_prefix(o, opts_arg(o, 1), em);

    if (e != ERR_OK)
        return e;
    e = doc_key_typed(o, opts_arg(o, 1), &key, em);
    doc_entry_path(&p, opts_arg(o, 0), (struct slice){key.ptr, key.len});
    path_query(&p, "prefix", opts_has(o, "prefix") ? "true" : NULL);
    path_query(&p, "author", opts_value(o, "author"));
    if (e == ERR_OK)
        e = put_value(c, opts_arg(o, 2), path_text(&p), em);
    buf_clear(&key);
    return cli_result(e, em, "docs set %s %s", opts_arg(o, 0), opts_arg(o, 1));
}

/* ---- firn docs rm ---- */

static enum err send_delete(struct cli *c, const char *path, struct errmsg *em)
{
    struct http_request rq = {
        .method = "DELETE", .path = path, .stall_s = API_STALL_S};
    reply_auto_t reply = {0};
    enum err e = http_send(c->http, &rq, &reply, em);

    if (e == ERR_OK)
        e = api_problem(&reply, em);
    return e;
}

static enum err delete_key(struct cli *c, const struct opts *o,
                           const char *text, struct errmsg *em)
{
    path_auto_t p = {0};
    struct buf key;
    enum err e = doc_key_typed(o, text, &key, em);

    doc_entry_path(&p, opts_arg(o, 0), (struct slice){key.ptr, key.len});
    path_query(&p, "prefix", opts_has(o, "prefix") ? "true" : NULL);
    path_query(&p, "author", opts_value(o, "author"));
    if (e == ERR_OK)
        e = send_delete(c, path_text(&p), em);
    buf_clear(&key);
    return e;
}

static enum err forget(struct cli *c, const char *doc, struct errmsg *em)
{
    path_auto_t p = {0};
    enum err e;

    doc_path(&p, doc, "");
    e = send_delete(c, path_text(&p), em);
    return cli_result(e, em, "docs rm --forget %s", doc);
}

static enum err cmd_docs_rm(struct cli *c, const struct opts *o,
                            struct errmsg *em)
{
    const char *doc = opts_arg(o, 0);

    if (opts_has(o, "forget") && opts_args(o) == 1)
        return forget(c, doc, em);
    if (opts_has(o, "forget")) {
        err_set(em, "docs rm: --forget removes the document and takes no KEY");
        return ERR_INVALID;
    }
    /* An empty shell variable must not delete the entire document. */
    if (opts_args(o) == 1 && opts_has(o, "prefix")) {
        err_set(em, "docs rm %s: KEY is missing", doc);
        return ERR_INVALID;
    }
    if (opts_args(o) == 1) {
        err_set(
            em,
            "docs rm %s: KEY is missing\n"
            "`firn docs rm --forget %s` removes the document from this node.",
            doc, shell_word(doc).text);
        return ERR_INVALID;
    }
    for (size_t i = 1; i < opts_args(o); i++) {
        enum err e = check_prefix(o, opts_arg(o, i), em);

        if (e != ERR_OK)
            return e;
    }
    return cli_each(c, o, 1, "docs rm", delete_key);
}

/* ---- firn docs watch ---- */

/* The filter of `firn docs watch`, and the event that is being read. */
struct watch_filter {
    struct buf prefix; /* key prefix; if empty, all events match */
    struct buf key;    /* key of the current event */
};

static bool is_entry(const struct sse_event *ev)
{
    return strcmp(ev->type, "insert_local") == 0 ||
           strcmp(ev->type, "insert_remote") == 0;
}

static bool matches(struct watch_filter *w, const json_t *data)
{
    return doc_key_read(data, &w->key) == ERR_OK &&
           w->key.len >= w->prefix.len &&
           (w->prefix.len == 0 ||
            memcmp(w->key.ptr, w->prefix.ptr, w->prefix.len) == 0);
}

/* With -q, standard output has only keys, so a reset is reported on standard
 * error. */
static void print_key(const struct sse_event *ev, const json_t *data)
{
    struct errmsg em = {"changes were lost; read the keys again"};

    if (is_entry(ev)) {
        doc_key_put(stdout, data);
        putchar('\n');
    } else if (strcmp(ev->type, "reset") == 0) {
        cli_complain(ERR_TRUNCATED, &em);
    }
}

static enum err on_event(struct cli *c, const struct sse_event *ev,
                         json_t *data, void *arg)
{
    struct watch_filter *w = arg;
    bool is_reset = strcmp(ev->type, "reset") == 0;

    if (is_entry(ev) ? !matches(w, data) : w->prefix.len > 0 && !is_reset)
        return ERR_OK;
    if (!c->quiet)
        return events_print(c, ev, data, NULL);
    print_key(ev, data);
    return ERR_OK;
}

static enum err cmd_docs_watch(struct cli *c, const struct opts *o,
                               struct errmsg *em)
{
    struct watch_filter w;
    path_auto_t p = {0};
    struct events_filter f = {
        .since = opts_value(o, "since"), .fn = on_event, .arg = &w};
    enum err e = doc_key_typed(o, opts_arg(o, 1), &w.prefix, em);

    buf_init(&w.key, DOC_KEY_MAX);
    doc_path(&p, opts_arg(o, 0), "/events");
    f.path = path_text(&p);
    if (e == ERR_OK)
        e = f.path != NULL ? events_follow(c, &f, em) : ERR_NOMEM;
    buf_clear(&w.prefix);
    buf_clear(&w.key);
    return cli_result(e, em, "docs watch %s", opts_arg(o, 0));
}

/* Options of several commands. */

/* ---- options and help ---- */

#define ESCAPED                                                                \
    "escaped", 'e', NULL, OPT_NOTHING,                                         \
        "read keys in the escaped form that `ls` prints"
#define PREFIX                                                                 \
    "prefix", 0, NULL, OPT_NOTHING,                                            \
        "also delete longer keys that begin with the key"
#define ALL                                                                    \
    "all", 0, NULL, OPT_NOTHING, "allow an empty prefix, which matches all keys"
#define AUTHOR "author", 'a', "ID", OPT_NOTHING

static const struct opt ls_options[] = {
    {AUTHOR, "list only the entries of this author"},
    {ESCAPED},
    {0},
};

static const struct opt set_options[] = {
    {PREFIX}, {ALL}, {AUTHOR, "write as this author"}, {ESCAPED}, {0},
};

static const struct opt get_options[] = {
    {"output", 'o', "FILE", OPT_FILES,
     "write to FILE; \"-\" is standard output"},
    {"timeout", 0, "SECONDS", OPT_NOTHING,
     "time to wait for a missing value (default 10)"},
    {AUTHOR, "print the latest value of this author"},
    {ESCAPED},
    {0},
};

static const struct opt rm_options[] = {
    {PREFIX},
    {ALL},
    {"forget", 0, NULL, OPT_NOTHING,
     "remove the entire document from this node"},
    {AUTHOR, "write as this author"},
    {ESCAPED},
    {0},
};

static const struct opt watch_options[] = {
    {"since", 0, "ID", OPT_NOTHING, "start after the event with this id"},
    {ESCAPED},
    {0},
};

static const struct opt share_options[] = {
    {"write", 'w', NULL, OPT_NOTHING, "grant permanent write access"},
    {"format", 0, "FORMAT", OPT_NOTHING, "iroh-0.35 (default) or iroh-0.94"},
    {0},
};

static const struct opt join_options[] = {
    {"detach", 'd', NULL, OPT_NOTHING, "do not wait for the entries"},
    {0},
};

static const struct opt sync_options[] = {
    {"stats", 0, NULL, OPT_NOTHING, "only show the statistics"},
    {0},
};

static const struct opt policy_options[] = {
    {"except", 0, "PREFIX", OPT_NOTHING,
     "exempt keys that begin with PREFIX; can be repeated"},
    {"except-key", 0, "KEY", OPT_NOTHING,
     "exempt this key from the policy; can be repeated"},
    {ESCAPED},
    {0},
};

static const struct opt export_options[] = {
    {"output", 'o', "FILE", OPT_FILES, "write to FILE"},
    {"timeout", 0, "SECONDS", OPT_NOTHING,
     "time to wait for each missing value (default 10)"},
    {AUTHOR, "export only the entries of this author"},
    {ESCAPED},
    {0},
};

static const struct opt import_options[] = {
    {PREFIX},
    {ALL},
    {AUTHOR, "write as this author"},
    {0},
};

static const struct opt authors_options[] = {
    {"new", 0, NULL, OPT_NOTHING, "create an author and print its id"},
    {0},
};

static const struct cmd docs_subcommands[] = {
    {.name = "docs new",
     .synopsis = "[NAME]",
     .summary = "create a document",
     .help =
         "Create a document and print its id and name. If a document with\n"
         "this name already exists, that document is left unchanged. The name\n"
         "is local to this node.",
     .max_args = 1,
     .exec = cmd_docs_new},
    {.name = "docs ls",
     .synopsis = "[DOC [PREFIX]]",
     .summary = "list documents, or the keys of a document",
     .help =
         "Without DOC, list the documents with their name, id, permission\n"
         "(read or write), number of entries, total size, missing values,\n"
         "neighbours (nodes that receive changes immediately) and time of the\n"
         "latest sync. A terminal shows keys instead of entries, which "
         "include\n"
         "the values that other authors have replaced or deleted.\n"
         "\n"
         "With DOC, list the keys of that document, or only those that begin\n"
         "with PREFIX. Each line shows the size, time and author of the\n"
         "value, and whether the node has the value. In a pipe, the\n"
         "tab-separated fields are key, bytes, time, author, hash, and "
         "\"held\"\n"
         "or \"missing\". -q prints only the keys.",
     .options = ls_options,
     .max_args = 2,
     .complete = OPT_DOC_KEYS,
     .exec = cmd_docs_ls},
    {.name = "docs set",
     .synopsis = "DOC KEY [VALUE|@FILE]",
     .summary = "write a value",
     .help =
         "Store VALUE, or the content of FILE, under KEY. If neither is\n"
         "given, or VALUE is \"-\", the value is read from standard input. "
         "Put\n"
         "\"--\" before a VALUE that begins with \"-\", and use standard "
         "input\n"
         "for a value that begins with \"@\". When the command exits, the "
         "value\n"
         "is on disk and the other nodes have been notified.\n"
         "\n"
         "The new value always replaces the current one, even if the current\n"
         "value was written by a node whose clock is ahead.\n"
         "\n"
         "Other keys do not change, unless --prefix is given.",
     .options = set_options,
     .min_args = 2,
     .max_args = 3,
     .complete = OPT_DOC_KEYS,
     .exec = cmd_docs_set},
    {.name = "docs get",
     .synopsis = "DOC KEY",
     .summary = "print a value",
     .help =
         "Print the latest value of KEY, byte for byte. On a terminal,\n"
         "control characters are escaped unless -o - is given. If the node\n"
         "does not have the value, it fetches the value first. The exit code\n"
         "is 4 if the key does not exist.",
     .options = get_options,
     .min_args = 2,
     .max_args = 2,
     .complete = OPT_DOC_KEYS,
     .exec = cmd_docs_get},
    {.name = "docs rm",
     .synopsis = "DOC KEY...",
     .summary = "delete keys",
     .help =
         "Delete each KEY on all nodes. With --prefix, also delete the longer\n"
         "keys that begin with KEY, whichever node wrote them. A key that has\n"
         "not reached this node yet remains.",
     .options = rm_options,
     .min_args = 1,
     .max_args = CMD_MANY,
     .complete = OPT_DOC_KEYS,
     .exec = cmd_docs_rm},
    {.name = "docs watch",
     .synopsis = "DOC [PREFIX]",
     .summary = "print changes as they happen",
     .help =
         "Print one line for each event of the document until interrupted:\n"
         "local and remote writes, downloaded values, syncs and changes of\n"
         "neighbours (nodes that receive changes immediately). If PREFIX is\n"
         "given, only keys that begin with PREFIX are reported. -q prints\n"
         "only the keys that were written or deleted.\n"
         "\n"
         "After a lost connection, the command continues from the first event\n"
         "that it has not yet printed. The event \"reset\" means that events\n"
         "may be missing, for example after a restart of the node; read the\n"
         "keys again in that case.\n"
         "\n"
         "  firn docs watch -q notes | while read -r key; do    # until "
         "Ctrl-C\n"
         "    echo \"$key has changed\"\n"
         "  done",
     .options = watch_options,
     .min_args = 1,
     .max_args = 2,
     .complete = OPT_DOC_KEYS,
     .exec = cmd_docs_watch},
    {.name = "docs share",
     .synopsis = "DOC",
     .summary = "print a ticket for a document",
     .help =
         "Print a ticket with which another node can join the document, using\n"
         "`firn docs join` or iroh. The ticket is read-only unless --write is\n"
         "given. If the recipient uses iroh 0.94 or later, including 1.x, "
         "give\n"
         "--format iroh-0.94 so that iroh can read the addresses of this "
         "node.\n"
         "Firn reads both formats.\n"
         "\n"
         "The share lasts until `firn shares --revoke` revokes it. On a node\n"
         "with a member list or an explicit access rule, it expires after a\n"
         "week. The built-in documents, such as metadata, can be shared only\n"
         "for reading, and only by a member of a cluster.",
     .options = share_options,
     .min_args = 1,
     .max_args = 1,
     .complete = OPT_DOCS,
     .exec = cmd_docs_share},
    {.name = "docs join",
     .synopsis = "TICKET [NAME]",
     .summary = "join a document of another node",
     .help =
         "Join a document with a ticket from Firn or iroh, wait for its\n"
         "entries, and print its id and name. If no node with the document is\n"
         "online, the exit code is 6, and the entries arrive later. The "
         "command\n"
         "fails if the share has expired or was revoked. If TICKET is \"-\",\n"
         "the ticket is read from standard input.",
     .options = join_options,
     .min_args = 1,
     .max_args = 2,
     .exec = cmd_docs_join},
    {.name = "docs sync",
     .synopsis = "DOC [PEER|ID@IP:PORT]",
     .summary = "sync with other nodes now",
     .help =
         "Sync with one peer, or with all peers that are known to have the\n"
         "document. Nodes also sync automatically. Once one peer is in sync,\n"
         "the command stops waiting for unresponsive peers and reports them\n"
         "in the last column.\n"
         "\n"
         "The command then prints statistics for each peer, counted since the\n"
         "node started: syncs, failures, messages, entries and bytes in each\n"
         "direction, received entries that were outdated, and the delay of\n"
         "changes from that peer.",
     .options = sync_options,
     .min_args = 1,
     .max_args = 2,
     .complete = OPT_DOCS,
     .exec = cmd_docs_sync},
    {.name = "docs policy",
     .synopsis = "DOC [everything|nothing]",
     .summary = "choose which values this node fetches",
     .help =
         "A node always receives all entries (keys and their metadata) of a\n"
         "document. The policy selects which values the node also fetches:\n"
         "everything or nothing, with optional exceptions. Reading a value\n"
         "always fetches it, regardless of the policy. If only DOC is given,\n"
         "the command prints the policy.\n"
         "\n"
         "  firn docs policy notes nothing --except thumbnails/",
     .options = policy_options,
     .min_args = 1,
     .max_args = 2,
     .complete = OPT_DOCS,
     .exec = cmd_docs_policy},
    {.name = "docs export",
     .synopsis = "DOC [PREFIX]",
     .summary = "write a document as JSON lines",
     .help =
         "Write each key and its value as one line, "
         "{\"key\":...,\"value\":...}.\n"
         "Binary data is written as \"key_b64\" and \"value_b64\". The output "
         "is\n"
         "streamed, so documents and values can have any size. Authors and\n"
         "times are not exported.",
     .options = export_options,
     .min_args = 1,
     .max_args = 2,
     .complete = OPT_DOC_KEYS,
     .exec = cmd_docs_export},
    {.name = "docs import",
     .synopsis = "DOC [FILE]",
     .summary = "write JSON lines into a document",
     .help =
         "Read lines in the format of `firn docs export` from FILE or\n"
         "standard input, and write them into the document in order. The line\n"
         "{\"key\":...,\"delete\":true} deletes a key. A line that cannot be\n"
         "written is reported with its line number, and the import continues.\n"
         "The input is UTF-8, or UTF-16 as saved by Windows.\n"
         "\n"
         "The input may also be a JSON array of such objects. A value that is\n"
         "a number, a boolean, an object or an array is stored as JSON text.",
     .options = import_options,
     .min_args = 1,
     .max_args = 2,
     .complete = OPT_DOCS,
     .exec = cmd_docs_import},
    {.name = "docs authors",
     .synopsis = "",
     .summary = "list the authors of this node",
     .help =
         "List the ids of this node's authors. Writes use the first author in\n"
         "the list unless --author is given.",
     .options = authors_options,
     .exec = cmd_docs_authors},
    {0},
};

const struct cmd documents_commands[] = {
    {.name = "docs",
     .synopsis = "COMMAND",
     .summary = "manage replicated keys, which can be written offline",
     .help =
         "A document is a set of keys with values. Every node that has joined\n"
         "the document keeps a full copy and can write to it, even while\n"
         "offline. Changes are sent to the other nodes immediately.\n"
         "\n"
         "  firn docs new notes\n"
         "  firn docs set notes greeting hello\n"
         "  firn docs share notes --write       # prints a ticket\n"
         "  firn docs join TICKET notes         # on another node\n"
         "  firn docs get notes greeting\n"
         "\n"
         "DOC is the local name of a document, or its id. KEY is any string;\n"
         "\"/\" has no special meaning. In printed keys, a backslash appears\n"
         "as \\\\ and a control character as \\x0A or \\u{202E}. With\n"
         "--escaped, commands read keys in the same form.\n"
         "\n"
         "See also docs/documents.md.",
     .min_args = 1,
     .max_args = CMD_MANY,
     .group = docs_subcommands},
    {0},
};
