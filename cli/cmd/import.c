/* firn docs import: lines of JSON into a document.
 *
 *   1. short values go out many in one request, as they are read; the node
 *      writes them in batches
 *   2. a long value ends that request, goes out in one of its own, straight
 *      from the line, and the next begins
 *
 * Lines that cannot be written are told by their number; the others are
 * written all the same. */
#include <inttypes.h>
#include <string.h>

#include "base/clock.h"
#include "cli/cmd/documents.h"
#include "cli/cmd/export.h"
#include "cli/commands.h"
#include "cli/util/cli.h"
#include "cli/util/files.h"

struct import_job {
    struct cli *c;
    const char *doc, *author;
    bool is_prefix; /* --prefix */
    struct infile in;
    struct text_in text_in;
    struct doc_lines lines;
    struct entry_line line;
    struct errmsg *em;
    struct buf text; /* lines on their way */
    uint64_t before; /* lines read before this request */
    bool is_over;    /* of the input */
    uint64_t written, deleted, failed;
    enum err first; /* of the lines that failed, told already */
};

static void complain(struct import_job *l, uint64_t number, enum err e,
                     struct errmsg *em)
{
    err_wrap(em, "docs import %s: line %" PRIu64, l->doc, number);
    cli_complain(e, em);
    l->failed++;
    if (l->first == ERR_OK)
        l->first = e;
}

/* ---- short values: many in one request
 * --------------------------------------- */

static enum err add_base64(struct buf *text, const char *name,
                           const struct buf *bytes)
{
    enum err e = buf_printf(text, "\"%s\":\"", name);

    if (e == ERR_OK)
        e = base64_stream_all((struct slice){bytes->ptr, bytes->len}, text);
    return e != ERR_OK ? e : buf_add_u8(text, '"');
}

/* One line as the node wants it. Every line of the input becomes one, if need
 * be an empty one, so that the node's numbers are ours. */
static enum err add_line(struct import_job *l)
{
    bool is_prefix = l->is_prefix || l->line.is_prefix;
    enum err e = buf_printf(&l->text, "{");

    if (e == ERR_OK)
        e = add_base64(&l->text, "key_b64", &l->line.key);
    if (e == ERR_OK && l->line.is_delete)
        e = buf_printf(&l->text, ",\"delete\":true");
    else if (e == ERR_OK)
        e = buf_printf(&l->text, ",");
    if (e == ERR_OK && !l->line.is_delete)
        e = add_base64(&l->text, "value_b64", &l->line.value);
    return e != ERR_OK ? e
                       : buf_printf(&l->text, "%s}\n",
                                    is_prefix ? ",\"prefix\":true" : "");
}

/* The next line into `text`; a long one stays in `line`. */
static enum err next_line(struct import_job *l)
{
    struct errmsg em = {0};
    enum err e = doc_lines_next(&l->lines, &l->line, &em);

    if (e == ERR_NOT_FOUND) {
        l->is_over = true;
        return ERR_OK;
    }
    if (e == ERR_PARSE)
        complain(l, l->lines.number, e, &em);
    else if (e != ERR_OK)
        return e;
    else if (l->line.is_long)
        return ERR_OK;
    else if (!l->line.is_empty)
        return add_line(l);
    return buf_printf(&l->text, "\n");
}

/* An http_read_fn: lines until the input, or the row of short ones, ends. */
static enum err read_lines(void *arg, void *out, size_t cap, size_t *len_out)
{
    struct import_job *l = arg;
    enum err e = ERR_OK;
    size_t len;

    while (e == ERR_OK && l->text.len == 0 && !l->is_over && !l->line.is_long)
        e = next_line(l);
    len = l->text.len < cap ? l->text.len : cap;
    if (len > 0)
        memcpy(out, l->text.ptr, len);
    buf_drop_front(&l->text, len);
    *len_out = len;
    return e;
}

/* The lines that the node refused. */
static void tell_lines(struct import_job *l, const json_t *v)
{
    const json_t *list = json_object_get(v, "errors"), *one;
    uint64_t failed = api_u64(v, "failed", 0);
    size_t i;

    json_array_foreach(list, i, one)
    {
        struct errmsg em = {0};

        err_set(&em, "%s", api_str(one, "detail"));
        complain(l, l->before + api_u64(one, "line", 0), ERR_REFUSED, &em);
    }
    if (failed > json_array_size(list))
        l->failed += failed - json_array_size(list);
}

static enum err judge(struct import_job *l, const struct http_reply *reply,
                      struct errmsg *em)
{
    json_t *v = NULL;
    enum err e = api_parse(reply, &v, em);
    bool is_through = reply->status == 200 ||
                      strcmp(api_str(v, "code"), "doc_lines_failed") == 0;

    l->written += api_u64(v, "written", 0);
    l->deleted += api_u64(v, "deleted", 0);
    if (e == ERR_OK)
        tell_lines(l, v);
    if (e == ERR_OK && !is_through) {
        e = api_problem(reply, em);
        if (json_object_get(v, "lines") != NULL)
            err_wrap(em, "after line %" PRIu64,
                     l->before + api_u64(v, "lines", 0));
    }
    json_decref(v);
    return e;
}

static enum err send_short(struct import_job *l, struct errmsg *em)
{
    struct http_request rq = {.method = "POST",
                              .read = read_lines,
                              .size = HTTP_SIZE_UNKNOWN,
                              .arg = l};
    struct http_reply reply;
    struct path p;
    enum err e;

    doc_path(&p, l->doc, "/entries");
    path_query(&p, "author", l->author);
    rq.path = path_text(&p);
    e = http_send(l->c->http, &rq, &reply, em);
    if (e == ERR_OK)
        e = judge(l, &reply, em);
    http_reply_clear(&reply);
    path_clear(&p);
    return e;
}

/* ---- a long value: a request of its own
 * ----------------------------------------- */

/* An http_read_fn: what was read with the line, then the rest. */
static enum err read_value(void *arg, void *out, size_t cap, size_t *len_out)
{
    struct import_job *l = arg;
    struct buf *head = &l->line.value;
    size_t len = head->len < cap ? head->len : cap;

    if (len == 0)
        return doc_lines_more(&l->lines, out, cap, len_out, l->em);
    memcpy(out, head->ptr, len);
    buf_drop_front(head, len);
    *len_out = len;
    return ERR_OK;
}

static enum err skip_value(struct import_job *l)
{
    uint8_t bytes[4096];
    struct errmsg unheard = {0};
    size_t len = 1;
    enum err e = ERR_OK;

    while (len > 0 && e == ERR_OK)
        e = doc_lines_more(&l->lines, bytes, sizeof bytes, &len, &unheard);
    return e == ERR_PARSE ? ERR_OK : e;
}

static enum err put_value(struct import_job *l, struct errmsg *em)
{
    struct http_request rq = {.method = "PUT",
                              .read = read_value,
                              .size = HTTP_SIZE_UNKNOWN,
                              .arg = l};
    struct http_reply reply;
    struct path p;
    enum err e;

    l->em = em;
    doc_entry_path(&p, l->doc,
                   (struct slice){l->line.key.ptr, l->line.key.len});
    path_query(&p, "author", l->author);
    path_query(&p, "prefix", l->is_prefix || l->line.is_prefix ? "true" : NULL);
    rq.path = path_text(&p);
    e = http_send(l->c->http, &rq, &reply, em);
    if (e == ERR_OK)
        e = doc_problem(&reply, em);
    http_reply_clear(&reply);
    path_clear(&p);
    return e;
}

/* Does this concern one line, or all that come? */
static bool is_of_line(enum err e)
{
    return e == ERR_PARSE || e == ERR_CONFLICT || e == ERR_REFUSED ||
           e == ERR_INVALID;
}

static enum err send_long(struct import_job *l, struct errmsg *em)
{
    struct errmsg why = {0};
    enum err e = put_value(l, &why);

    if (e == ERR_OK) {
        l->written++;
    } else if (is_of_line(e)) {
        complain(l, l->lines.number, e, &why);
        e = skip_value(l);
    } else {
        err_set(em, "%s", why.text);
    }
    l->line.is_long = false;
    return e;
}

/* 
 *
 * ------------------------------------------------------------------------------------ */

static enum err load_all(struct import_job *l, struct errmsg *em)
{
    enum err e = ERR_OK;

    while (e == ERR_OK && !l->is_over) {
        l->before = l->lines.number;
        l->em = l->in.em = em;
        /* Only a row that has begun is worth a request. */
        e = next_line(l);
        if (e == ERR_OK && l->text.len > 0)
            e = send_short(l, em);
        if (e == ERR_OK && l->line.is_long)
            e = send_long(l, em);
    }
    return e;
}

static enum err tell_sum(const struct import_job *l)
{
    json_t *v;
    enum err e;

    if (!l->c->json) {
        cli_note(l->c,
                 "%" PRIu64 " written, %" PRIu64 " deleted, %" PRIu64 " failed",
                 l->written, l->deleted, l->failed);
        return ERR_OK;
    }
    v = json_pack("{s:I, s:I, s:I}", "written", (json_int_t)l->written,
                  "deleted", (json_int_t)l->deleted, "failed",
                  (json_int_t)l->failed);
    e = v != NULL ? cli_print_json(v) : ERR_NOMEM;
    json_decref(v);
    return e;
}

static enum err import(struct import_job *l, const char *from,
                       struct errmsg *em)
{
    enum err e = infile_open(&l->in, from, em);

    if (e != ERR_OK)
        err_wrap(em, "%s", from);
    text_in_init(&l->text_in, infile_read, &l->in);
    doc_lines_init(&l->lines, text_in_read, &l->text_in);
    doc_line_init(&l->line);
    buf_init(&l->text, 1024 * 1024);
    progress_start(&l->in.bar, e == ERR_OK && cli_shows_progress(l->c), from, 0,
                   l->in.size, clock_mono_ms());
    if (e == ERR_OK)
        e = load_all(l, em);
    progress_end(&l->in.bar);
    if (e == ERR_OK)
        e = tell_sum(l);
    text_in_clear(&l->text_in);
    infile_close(&l->in);
    doc_line_clear(&l->line);
    buf_clear(&l->text);
    return e;
}

enum err cmd_docs_import(struct cli *c, const struct opts *o, struct errmsg *em)
{
    const char *from = opts_arg(o, 1);
    struct import_job l = {.c = c,
                           .doc = opts_arg(o, 0),
                           .author = opts_value(o, "author"),
                           .is_prefix = opts_has(o, "prefix")};
    enum err e = import(&l, from != NULL ? from : "-", em);

    if (e == ERR_OK)
        return l.first;
    return cli_result(e, em, "docs import %s", l.doc);
}
