/* firn docs get, set, rm and watch: single keys of a document. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "cli/cmd/documents.h"
#include "cli/cmd/events.h"
#include "cli/commands.h"
#include "cli/util/cli.h"
#include "cli/util/files.h"
#include "cli/util/opts.h"
#include "cli/util/progress.h"
#include "cli/util/table.h"

/* ---- a value from the node ---- */

enum { TIMEOUT_S = 10 };

enum err doc_value_options(const struct opts *o, struct doc_value *out,
                           struct errmsg *em)
{
    out->doc = opts_arg(o, 0);
    out->author = opts_value(o, "author");
    out->timeout_s = TIMEOUT_S;
    return opts_number(o, "timeout", &out->timeout_s, em);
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
    struct http_reply reply;
    char timeout[16];
    struct path p;
    enum err e;

    snprintf(timeout, sizeof timeout, "%u", v->timeout_s);
    doc_entry_path(&p, v->doc, v->key);
    path_query(&p, "author", v->author);
    path_query(&p, "timeout", timeout);
    rq.path = path_text(&p);
    e = http_send(c->http, &rq, &reply, em);
    if (e == ERR_OK)
        e = doc_problem(&reply, em);
    http_reply_clear(&reply);
    path_clear(&p);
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

/* Lines and tabs stay, all else is cleaned. */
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
        err_set(em, "too long for a terminal; write it to a file with -o FILE");
    if (e == ERR_OK)
        e = buf_add_u8(&text, '\0');
    if (e == ERR_OK)
        print_text((const char *)text.ptr, text.len - 1);
    buf_clear(&text);
    v->arg = NULL;
    return e;
}

enum err cmd_docs_get(struct cli *c, const struct opts *o, struct errmsg *em)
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

/* ---- firn docs set ---- */

/* An http_read_fn for a value that was typed. */
static enum err read_typed(void *arg, void *out, size_t cap, size_t *len_out)
{
    struct slice *rest = arg;
    size_t len = rest->len < cap ? rest->len : cap;

    memcpy(out, rest->ptr, len);
    rest->ptr += len;
    rest->len -= len;
    *len_out = len;
    return ERR_OK;
}

static enum err put_typed(struct cli *c, const char *value, const char *path,
                          struct http_reply *out, struct errmsg *em)
{
    struct slice rest = {(const uint8_t *)value, strlen(value)};
    struct http_request rq = {.method = "PUT",
                              .path = path,
                              .read = read_typed,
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

static enum err put(struct cli *c, const char *value, const char *path,
                    struct errmsg *em)
{
    struct http_reply reply = {0};
    json_t *v = NULL;
    enum err e;

    if (value != NULL && strcmp(value, "-") == 0)
        value = NULL;
    if (value == NULL && term_is_tty(stdin))
        cli_note(c, "type the value, then Ctrl-D");
    if (value == NULL)
        e = put_file(c, "-", path, &reply, em);
    else if (*value == '@')
        e = put_file(c, value + 1, path, &reply, em);
    else
        e = put_typed(c, value, path, &reply, em);
    if (e == ERR_OK)
        e = doc_problem(&reply, em);
    if (e == ERR_OK && c->json)
        e = api_parse(&reply, &v, em);
    if (e == ERR_OK && c->json)
        e = cli_print_json(v);
    json_decref(v);
    http_reply_clear(&reply);
    return e;
}

enum err cmd_docs_set(struct cli *c, const struct opts *o, struct errmsg *em)
{
    struct path p;
    struct buf key;
    enum err e = doc_key_typed(o, opts_arg(o, 1), &key, em);

    doc_entry_path(&p, opts_arg(o, 0), (struct slice){key.ptr, key.len});
    path_query(&p, "prefix", opts_has(o, "prefix") ? "true" : NULL);
    path_query(&p, "author", opts_value(o, "author"));
    if (e == ERR_OK)
        e = put(c, opts_arg(o, 2), path_text(&p), em);
    path_clear(&p);
    buf_clear(&key);
    return cli_result(e, em, "docs set %s %s", opts_arg(o, 0), opts_arg(o, 1));
}

/* ---- firn docs rm ---- */

static enum err send_delete(struct cli *c, const char *path, struct errmsg *em)
{
    struct http_request rq = {
        .method = "DELETE", .path = path, .stall_s = API_STALL_S};
    struct http_reply reply;
    enum err e = http_send(c->http, &rq, &reply, em);

    if (e == ERR_OK)
        e = doc_problem(&reply, em);
    http_reply_clear(&reply);
    return e;
}

static enum err delete_key(struct cli *c, const struct opts *o,
                           const char *text, struct errmsg *em)
{
    struct path p;
    struct buf key;
    enum err e = doc_key_typed(o, text, &key, em);

    doc_entry_path(&p, opts_arg(o, 0), (struct slice){key.ptr, key.len});
    path_query(&p, "prefix", opts_has(o, "prefix") ? "true" : NULL);
    path_query(&p, "author", opts_value(o, "author"));
    if (e == ERR_OK)
        e = send_delete(c, path_text(&p), em);
    path_clear(&p);
    buf_clear(&key);
    return e;
}

static enum err forget(struct cli *c, const char *doc, struct errmsg *em)
{
    struct path p;
    enum err e;

    doc_path(&p, doc, "");
    e = send_delete(c, path_text(&p), em);
    path_clear(&p);
    return cli_result(e, em, "docs rm --forget %s", doc);
}

enum err cmd_docs_rm(struct cli *c, const struct opts *o, struct errmsg *em)
{
    const char *doc = opts_arg(o, 0);

    if (opts_has(o, "forget") && opts_args(o) == 1)
        return forget(c, doc, em);
    if (opts_has(o, "forget")) {
        err_set(em, "docs rm: --forget removes the document and takes no KEY");
        return ERR_INVALID;
    }
    /* A variable that was empty must not cost a whole document. */
    if (opts_args(o) == 1) {
        err_set(em,
                "docs rm %s: which KEY?\n"
                "`firn docs rm --forget %s` removes the document from this "
                "node.",
                doc, doc);
        return ERR_INVALID;
    }
    return cli_each(c, o, 1, "docs rm", delete_key);
}

/* ---- firn docs watch ---- */

/* The filter of `firn docs watch`, and the event that is being read. */
struct wanted {
    struct buf prefix; /* of the keys; empty: all, and what has no key */
    struct buf key;    /* of the event */
};

static bool is_entry(const struct sse_event *ev)
{
    return strcmp(ev->type, "insert_local") == 0 ||
           strcmp(ev->type, "insert_remote") == 0;
}

static bool matches(struct wanted *w, const json_t *data)
{
    return doc_key_read(data, &w->key) == ERR_OK &&
           w->key.len >= w->prefix.len &&
           (w->prefix.len == 0 ||
            memcmp(w->key.ptr, w->prefix.ptr, w->prefix.len) == 0);
}

/* With -q: keys alone. That some may be missing is no key, and yet to be
 * told. */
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
    struct wanted *w = arg;
    bool is_reset = strcmp(ev->type, "reset") == 0;

    if (is_entry(ev) ? !matches(w, data) : w->prefix.len > 0 && !is_reset)
        return ERR_OK;
    if (!c->quiet)
        return events_print(c, ev, data, NULL);
    print_key(ev, data);
    return ERR_OK;
}

enum err cmd_docs_watch(struct cli *c, const struct opts *o, struct errmsg *em)
{
    struct wanted w;
    struct path p;
    struct events_filter f = {
        .since = opts_value(o, "since"), .fn = on_event, .arg = &w};
    enum err e = doc_key_typed(o, opts_arg(o, 1), &w.prefix, em);

    buf_init(&w.key, DOC_KEY_MAX);
    doc_path(&p, opts_arg(o, 0), "/events");
    f.path = path_text(&p);
    if (e == ERR_OK)
        e = f.path != NULL ? events_follow(c, &f, em) : ERR_NOMEM;
    path_clear(&p);
    buf_clear(&w.prefix);
    buf_clear(&w.key);
    return cli_result(e, em, "docs watch %s", opts_arg(o, 0));
}
