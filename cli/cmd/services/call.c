#include "cli/cmd/services/call.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/units.h"
#include "cli/client/infile.h"
#include "cli/util/output.h"
#include "cli/util/table.h"
#include "formats/forward_fields.h"

struct call_body {
    struct slice rest; /* of --data */
    struct infile file;
    atomic_uint_fast64_t sent; /* replaces the progress bar of `file` */
};

/* The fields of --header, X-Firn-Node, X-Firn-Timeout and the final NULL. */
#define HEADERS_MAX (FORWARD_FIELD_END + FORWARD_CUSTOM_MAX + 3)

#define TIMEOUT_MAX_S 600

/* ---- the request ---- */

enum err services_read_seconds(const struct opts *o, const char *name,
                               unsigned max_s, unsigned *out, struct errmsg *em)
{
    char max[UNITS_TEXT_SIZE];

    if (opts_seconds(o, name, out, em) == ERR_OK && *out <= max_s)
        return ERR_OK;
    units_format_ms((uint64_t)max_s * 1000, max);
    err_set(em, "--%s must be a duration from 1s to %s, in whole seconds", name,
            max);
    return ERR_INVALID;
}

/* The body may be a stream of events, so each piece is flushed. */
static enum err write_output(void *arg, const void *bytes, size_t len)
{
    if (len > 0 && fwrite(bytes, 1, len, stdout) != len)
        return output_error();
    return output_flush();
}

/* The user has escaped the path and the query; only bytes that no URL may contain remain. */
static void make_path(const struct opts *o, struct path *out)
{
    const char *rest = opts_args(o) > 1 ? opts_arg(o, 1) : "";

    path_start(out, SERVICES_PATH "/");
    path_segment(out, opts_arg(o, 0));
    path_fixed(out, "/call/");
    for (rest += *rest == '/'; *rest != '\0'; rest++) {
        const char one[] = {*rest, '\0'};

        if (isgraph((unsigned char)*rest) && *rest != '#')
            path_fixed(out, one);
        else
            path_segment(out, one);
    }
}

static bool is_header_value(const char *text)
{
    size_t len = 0;

    while (isprint((unsigned char)text[len]))
        len++;
    return len > 0 && len < 200 && text[len] == '\0';
}

static enum err check_options(const struct cli *c, const struct opts *o,
                              struct errmsg *em)
{
    static const char *const methods[] = {"GET", "HEAD",  "POST",
                                          "PUT", "PATCH", "DELETE"};
    const char *method = opts_value(o, "method"), *type = opts_value(o, "type");
    bool is_known = method == NULL;

    for (size_t i = 0; i < sizeof methods / sizeof *methods; i++)
        is_known = is_known || strcmp(method, methods[i]) == 0;
    if (!is_known)
        err_set(em, "--method must be GET, HEAD, POST, PUT, PATCH or DELETE");
    else if (opts_has(o, "data") && opts_has(o, "file"))
        err_set(em, "--data and --file exclude each other");
    else if (method != NULL && strcmp(method, "HEAD") == 0 &&
             (opts_has(o, "data") || opts_has(o, "file")))
        err_set(em, "a HEAD request must not have a body");
    else if (type != NULL && !is_header_value(type))
        err_set(em, "--type must be a media type, such as text/plain");
    else if (c->node != NULL &&
             (*c->node == '\0' || strpbrk(c->node, "\r\n") != NULL))
        err_set(em, "--node must be the name or the id of a node");
    else
        return ERR_OK;
    return ERR_INVALID;
}

static bool has_control(const char *text)
{
    while (*text != '\0' && !iscntrl((unsigned char)*text))
        text++;
    return *text != '\0';
}

/* Add `line` to `f` as the node would, or refuse it if the service would not receive it. The
 * node replaces X-Request-Id with its own id. */
static enum err add_field(struct forward_fields *f, const char *line,
                          struct errmsg *em)
{
    int len = (int)strcspn(line, ":");
    struct slice name = {(const uint8_t *)line, (size_t)len};
    const char *value = line + len + (line[len] == ':');
    unsigned number = forward_field_number(line, name.len);
    size_t custom_len = f->custom_len;

    value += strspn(value, " ");
    if (has_control(line))
        err_set(em, "--header must not contain control characters");
    else if (len == 0 || *value == '\0')
        err_set(em, "--header must have the form 'Name: value'");
    else if (strlen(value) > FORWARD_VALUE_MAX)
        err_set(em, "the value of --header must have at most %d bytes",
                FORWARD_VALUE_MAX);
    else if (f->at[number].ptr != NULL)
        err_set(em, "the header field \"%.*s\" must be given only once", len,
                line);
    else if (number != 0 && number != FORWARD_REQUEST_ID &&
             !forward_field_is_firns(number)) {
        f->at[number] = slice_of_string(value);
        return ERR_OK;
    } else if (!forward_add_custom(
                   f, (struct forward_custom){name, slice_of_string(value)},
                   NULL))
        err_set(em,
                "a call may have at most %d custom header fields with %d "
                "bytes in total",
                FORWARD_CUSTOM_MAX, FORWARD_CUSTOM_BYTES);
    else if (f->custom_len == custom_len)
        err_set(em, "a call does not forward the header field \"%.*s\"", len,
                line);
    else
        return ERR_OK;
    return ERR_INVALID;
}

/* Check --header, and choose Accept and Content-Type. libcurl omits a field with an empty
 * value, so "" lets --header replace the default. */
static enum err choose_fields(const struct opts *o, struct http_request *rq,
                              struct errmsg *em)
{
    struct forward_fields f = {0};
    const char *line;

    rq->type = opts_value(o, "type");
    if (rq->type != NULL)
        f.at[FORWARD_CONTENT_TYPE] = slice_of_string(rq->type);
    for (size_t i = 0; (line = opts_nth(o, "header", i)) != NULL; i++)
        if (add_field(&f, line, em) != ERR_OK)
            return ERR_INVALID;
    rq->accept = f.at[FORWARD_ACCEPT].ptr != NULL ? "" : "*/*";
    if (rq->type == NULL && f.at[FORWARD_CONTENT_TYPE].ptr != NULL)
        rq->type = "";
    return ERR_OK;
}

static enum err open_body(const struct opts *o, struct call_body *body,
                          struct http_request *rq, struct errmsg *em)
{
    const char *data = opts_value(o, "data"), *file = opts_value(o, "file");
    enum err e;

    if (data != NULL) {
        body->rest = slice_of_string(data);
        rq->read = http_read_slice;
        rq->arg = &body->rest;
        rq->size = body->rest.len;
        rq->type = rq->type != NULL ? rq->type : "application/json";
    } else if (file != NULL) {
        e = infile_open(&body->file, file, em);
        if (e != ERR_OK)
            return cli_result(e, em, "%s", file);
        body->file.count = &body->sent;
        body->file.em = em;
        rq->read = infile_read;
        rq->arg = &body->file;
        rq->size = body->file.size;
    }
    return ERR_OK;
}

/* ---- the outcome ---- */

static enum err report_response(const char *name, const struct http_reply *r,
                                struct errmsg *em)
{
    enum err e = write_output(NULL, r->body.ptr, r->body.len);
    char prefix[sizeof r->location], path[sizeof r->location];
    size_t len =
        (size_t)snprintf(prefix, sizeof prefix, SERVICES_PATH "/%s/call", name);

    if (e != ERR_OK || (r->status >= 200 && r->status <= 299))
        return e;
    if (r->status >= 300 && r->status <= 399 && len < sizeof prefix &&
        strncmp(r->location, prefix, len) == 0) {
        term_clean(r->location + len, path, sizeof path);
        err_set(em,
                "The service %s responded with status %ld, and redirects to %s",
                name, r->status, path);
    } else {
        err_set(em, "The service %s responded with status %ld.", name,
                r->status);
    }
    return ERR_REFUSED;
}

static enum err fail_with(struct cli *c, enum exit_code code)
{
    c->exit_code = code;
    return ERR_REFUSED;
}

/* `e` is the result of http_send(). */
static enum err report_outcome(struct cli *c, const char *name, enum err e,
                               const struct http_reply *r, struct errmsg *em)
{
    char code[PROBLEM_CODE_SIZE] = "";
    struct errmsg why = *em;

    if (e == ERR_CANCELLED || e == ERR_CLOSED)
        return e;
    if (r->is_from_service && e == ERR_OK)
        return report_response(name, r, em);
    if (!r->was_sent)
        return e == ERR_UNREACHABLE ? e : fail_with(c, EXIT_NOT_DELIVERED);
    if (!r->is_from_service)
        problem_read_code(r, code);
    if (*code != '\0') {
        e = api_check_reply(c, r, em);
        if (strcmp(code, "outcome_unknown") == 0)
            return fail_with(c, EXIT_OUTCOME_UNKNOWN);
        return e == ERR_NOT_FOUND || e == ERR_INVALID
                   ? e
                   : fail_with(c, EXIT_NOT_DELIVERED);
    }
    if (e == ERR_OK)
        err_set(&why, "a proxy responded with status %ld", r->status);
    err_set(em,
            "The outcome of the call is unknown: %s.\nThe service %s may have "
            "acted; check that before you repeat the call.",
            *why.text != '\0' ? why.text : err_text(e), name);
    return fail_with(c, EXIT_OUTCOME_UNKNOWN);
}

static enum err send_call(struct cli *c, const struct opts *o,
                          struct http_request rq, unsigned timeout_s,
                          struct errmsg *em)
{
    char node[300], timeout[40];
    const char *headers[HEADERS_MAX] = {NULL};
    reply_auto_t reply = {0};
    path_auto_t path = {0};
    size_t len = 0;
    enum err e;

    while ((headers[len] = opts_nth(o, "header", len)) != NULL)
        len++;
    if (c->node != NULL) {
        snprintf(node, sizeof node, "X-Firn-Node: %s", c->node);
        headers[len++] = node;
    }
    if (timeout_s > 0) {
        snprintf(timeout, sizeof timeout, "X-Firn-Timeout: %u", timeout_s);
        headers[len] = timeout;
    }
    make_path(o, &path);
    rq.path = path_text(&path);
    rq.headers = headers;
    http_serve_output(c->http, true);
    e = http_send(c->http, &rq, &reply, em);
    return report_outcome(c, opts_arg(o, 0), e, &reply, em);
}

enum err cmd_services_call(struct cli *c, const struct opts *o,
                           struct errmsg *em)
{
    struct http_request rq = {.method = opts_value(o, "method"),
                              .write = write_output,
                              .is_sent_once = true};
    struct call_body body = {.file.fd = -1};
    unsigned timeout_s = 0;
    enum err e = check_options(c, o, em);

    if (e == ERR_OK)
        e = choose_fields(o, &rq, em);
    if (e == ERR_OK)
        e = services_read_seconds(o, "timeout", TIMEOUT_MAX_S, &timeout_s, em);
    /* --node selects the service's node; the call itself does not go through /nodes. */
    if (e == ERR_OK)
        e = http_choose_node(c->http, NULL);
    if (e == ERR_OK)
        e = open_body(o, &body, &rq, em);
    if (e != ERR_OK) {
        infile_close(&body.file);
        return e == ERR_INVALID ? e : fail_with(c, EXIT_NOT_DELIVERED);
    }
    if (rq.method == NULL)
        rq.method = rq.read != NULL ? "POST" : "GET";
    http_prefer_socket(c->http);
    e = send_call(c, o, rq, timeout_s, em);
    infile_close(&body.file);
    return e;
}
