/* Client requests that are forwarded to a member, or to a service.
 *
 *     headers      forward_client_request: checks the login, starts the call
 *     body         take: forwards it as buffer space allows
 *     end of body  end: waits for the response head
 *     response     read_body, as the member sends it
 *
 * Another node or a service writes the response, but a browser attributes it to this node's origin.
 * Therefore only a few header fields are forwarded, and content that a browser would
 * execute or render becomes a download. */
#include <ctype.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>

#include "server/api/auth/login.h"
#include "server/api/cluster/nodes.h"
#include "server/api/routes.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/http/server.h"

#define BLOCK_BYTES 65536
#define STREAM_BLOCK_BYTES 2048 /* for a body of unknown length */
#define EARLY_ANSWER_MAX 65536  /* size of a response to an incomplete body */
#define SERVICE_NODE "X-Firn-Service-Node"
#define ANSWER_CSP "default-src 'none'; sandbox"

static bool calls_service(const struct call *c)
{
    return c->route->scope == SCOPE_SERVICES_CALL;
}

/* ---- the caller ---------------------------------------------------------*/

static bool has_login(struct call *c)
{
    if (call_find_forwarder(c))
        return call_check_route(c);
    reply_problem(c, PROBLEM_LOGIN_ENDS_HERE, "%s: the request has no login",
                  c->args[0]);
    return false;
}

/* The name in the audit log of the other node. */
static const char *forwarded_name(const struct caller *who)
{
    if (who->kind == CALLER_HERE)
        return "(local)";
    return who->kind == CALLER_OWNER ? USERS_OWNER : who->name;
}

#define SCOPE_WORD(name, text, help) text " "
#define SCOPES_SIZE sizeof(SCOPE_LIST(SCOPE_WORD))

static void write_scopes(unsigned scopes, char *out, size_t size)
{
    size_t len = 0;

    out[0] = '\0';
    for (unsigned i = 0; i < SCOPES; i++)
        if ((scopes & 1u << i) != 0)
            len += (size_t)snprintf(out + len, size - len, "%s%s",
                                    len > 0 ? " " : "", scope_text(1u << i));
}

/* ---- errors -----------------------------------------------------------------*/

void reply_ambiguous(struct call *c, const char *to, const struct node_id *at,
                     size_t len)
{
    json_t *list = json_list(at, len, json_node_id);

    reply_problem_with(c, PROBLEM_NODE_AMBIGUOUS,
                       json_pack("{s:o}", "nodes", list),
                       "%zu nodes have the name %.255s", len, to);
}

enum problem forward_problem(enum forward_end end)
{
    static const enum problem problems[] = {
        [FORWARD_DONE] = PROBLEM_NODE_UNREACHABLE,
        [FORWARD_NOT_FOUND] = PROBLEM_NODE_NOT_FOUND,
        [FORWARD_AMBIGUOUS] = PROBLEM_NODE_AMBIGUOUS,
        [FORWARD_SELF] = PROBLEM_PEER_IS_SELF,
        [FORWARD_NO_CLUSTER] = PROBLEM_NO_CLUSTER,
        [FORWARD_UNREACHABLE] = PROBLEM_NODE_UNREACHABLE,
        [FORWARD_REFUSED] = PROBLEM_NODE_REFUSED,
        [FORWARD_TOO_MANY] = PROBLEM_TOO_BUSY,
        [FORWARD_LATE] = PROBLEM_NODE_UNREACHABLE,
        [FORWARD_CLOSED] = PROBLEM_SHUTTING_DOWN,
    };

    return problems[end];
}

void reply_forward_end(struct call *c, const char *to, enum forward_end end,
                       const char *why, const struct node_id *at, size_t len)
{
    if (end == FORWARD_AMBIGUOUS)
        reply_ambiguous(c, to, at, len);
    else
        reply_problem(c, forward_problem(end), "%.255s: %s", to, why);
}

/* Every problem except outcome_unknown promises that the service has received nothing. */
static enum problem service_problem(enum forward_end end)
{
    switch (end) {
    case FORWARD_OUTCOME_UNKNOWN:
        return PROBLEM_OUTCOME_UNKNOWN;
    case FORWARD_NOT_OFFERED:
        return PROBLEM_SERVICE_NOT_FOUND;
    case FORWARD_NOT_FOUND:
        return PROBLEM_NODE_NOT_FOUND;
    case FORWARD_NO_CLUSTER:
        return PROBLEM_NO_CLUSTER;
    case FORWARD_REFUSED:
        return PROBLEM_NODE_REFUSED;
    default:
        return PROBLEM_NOT_DELIVERED;
    }
}

static void reply_end(struct call *c, struct forward *f)
{
    struct node_id at[FORWARD_MATCHES_MAX];
    size_t len = forward_matches(f, at);
    struct errmsg em;
    enum forward_end end = forward_ended(f, &em);

    if (!calls_service(c))
        reply_forward_end(c, c->args[0], end, em.text, at, len);
    else if (end == FORWARD_AMBIGUOUS)
        reply_ambiguous(c, call_header(c, FORWARD_TO_NODE), at, len);
    else
        reply_problem(c, service_problem(end), "%s", em.text);
}

/* Other modules may replace the response with an error of their own, for example while they replay
 * a spool. Any such error would promise that the service has received nothing. */
static void correct_service_error(struct call *c)
{
    if (c->response != NULL && c->state != NULL &&
        MHD_get_response_header(c->response, SERVICE_NODE) == NULL &&
        c->status != MHD_HTTP_GATEWAY_TIMEOUT && /* outcome_unknown already */
        forward_may_be_delivered(c->state))
        reply_problem(c, PROBLEM_OUTCOME_UNKNOWN, "%s: %s", c->args[0],
                      api_is_stopping(c->api)
                          ? "this node is stopping"
                          : "this node could not complete the call");
}

/* ---- the response -------------------------------------------------------*/

static bool is_one_of(struct slice s, const char *const *words)
{
    for (; *words != NULL; words++) {
        size_t len = strlen(*words);

        if (s.len >= len && strncasecmp((char *)s.ptr, *words, len) == 0 &&
            (s.len == len || s.ptr[len] == ';'))
            return true;
    }
    return false;
}

static void add_value(struct call *c, enum forward_field field,
                      const char *prefix, struct slice s)
{
    char text[FORWARD_VALUE_MAX + URI_MAX];

    if (s.ptr == NULL)
        return;
    snprintf(text, sizeof text, "%s%.*s", prefix, (int)s.len, (char *)s.ptr);
    reply_header(c, forward_field_name(field), text);
}

static void add_field(struct call *c, const struct forward_reply *r,
                      enum forward_field field, const char *prefix)
{
    add_value(c, field, prefix, r->fields.at[field]);
}

/* Safe data formats keep their content type; anything else is served as a download. */
static bool is_data(const struct forward_reply *r)
{
    static const char *const types[] = {"application/json",
                                        "application/problem+json",
                                        "application/x-ndjson",
                                        "text/event-stream",
                                        "text/plain",
                                        "multipart/byteranges",
                                        NULL};
    struct slice type = r->fields.at[FORWARD_CONTENT_TYPE];

    /* A browser takes the last type of a list: "text/plain;,text/html". */
    return is_one_of(type, types) && memchr(type.ptr, ',', type.len) == NULL;
}

static const char *inner_target(const struct call *c);

/* rclone and wget follow the links of a folder's index only if its type is HTML. Browsers do not
 * render it, because it is an attachment like any other download. */
static bool is_index(const struct call *c, const struct forward_reply *r)
{
    static const char *const html[] = {"text/html", NULL};
    static const char route[] = "/api/v1/collections/";

    return c->route->handle == handle_node_call &&
           is_one_of(r->fields.at[FORWARD_CONTENT_TYPE], html) &&
           strncmp(inner_target(c), route, strlen(route)) == 0;
}

static void add_type(struct call *c, const struct forward_reply *r)
{
    if (is_data(r))
        add_field(c, r, FORWARD_CONTENT_TYPE, "");
    else if (is_index(c, r))
        reply_header(c, "Content-Type", "text/html; charset=utf-8");
    else if (r->fields.at[FORWARD_CONTENT_TYPE].ptr != NULL)
        reply_header(c, "Content-Type", "application/octet-stream");
}

static void add_disposition(struct call *c, const struct forward_reply *r)
{
    static const char *const saved[] = {"attachment", NULL};

    if (is_one_of(r->fields.at[FORWARD_CONTENT_DISPOSITION], saved))
        add_field(c, r, FORWARD_CONTENT_DISPOSITION, "");
    else if (!is_data(r))
        reply_header(c, "Content-Disposition", "attachment");
}

/* The full request target, such as "/api/v1/nodes/NODE/api/v1/blobs?limit=1". */
static const char *full_target(const struct call *c)
{
    return *c->target == '/' ? c->target
                             : strchr(strstr(c->target, "://") + 3, '/');
}

/* The part of the request target after NODE, or after "NAME/call". */
static const char *inner_target(const struct call *c)
{
    const char *p = full_target(c);

    for (int slashes = 0; slashes < (calls_service(c) ? 5 : 4); slashes++)
        p = strchr(p + 1, '/');
    return p;
}

/* Did the client send the path after NODE as one encoded segment? */
static bool is_folded(const struct call *c)
{
    return strchr(c->args[1], '/') == NULL;
}

/* Is this a relative path that cannot leave the folder of the request? */
static bool is_plain_relative(struct slice s)
{
    for (size_t i = 0; i < s.len; i++)
        if (!isalnum(s.ptr[i]) && s.ptr[i] != '-' &&
            (s.ptr[i] != '/' || i == 0))
            return false;
    return s.len > 0;
}

/* A client would resolve a relative address against the folded path, so it receives an
 * absolute one. */
static void add_relative_location(struct call *c, const struct forward_reply *r)
{
    const char *full = full_target(c);
    const char *slash = memrchr(full, '/', strcspn(full, "?"));
    char folder[URI_MAX];

    snprintf(folder, sizeof folder, "%.*s",
             is_folded(c) ? (int)(slash + 1 - full) : 0, full);
    add_field(c, r, FORWARD_LOCATION, folder);
}

/* Could a client resolve a part of this path as "..", and so leave the prefix? A browser reads
 * "%2e" as a dot and a backslash as a slash, and drops tabs and final spaces. */
static bool may_leave_prefix(struct slice s)
{
    char text[FORWARD_VALUE_MAX + 1], *rest = text;

    snprintf(text, sizeof text, "%.*s", (int)s.len, (const char *)s.ptr);
    text[strcspn(text, "?#")] = '\0';
    if (strpbrk(text, "\\\t ") != NULL)
        return true;
    while (rest != NULL) {
        char *segment = strsep(&rest, "/");
        size_t len;

        if (uri_bytes(segment, (uint8_t *)segment, &len) == ERR_OK &&
            len == 2 && memcmp(segment, "..", 2) == 0)
            return true;
    }
    return false;
}

/* A service receives "Host: localhost", and may build a URL from that name and its port. Returns
 * the path of such a URL, and any other `url` unchanged. */
static struct slice strip_own_origin(struct slice url)
{
    static const char origin[] = "http://localhost";
    size_t len = sizeof origin - 1;

    if (url.len <= len || strncasecmp((const char *)url.ptr, origin, len) != 0)
        return url;
    if (url.ptr[len] == ':')
        for (len++; len < url.len && isdigit(url.ptr[len]);)
            len++;
    return len < url.len && url.ptr[len] == '/'
               ? (struct slice){url.ptr + len, url.len - len}
               : url;
}

/* Prefix an absolute path with /nodes/NODE or /services/NAME/call. */
static void add_location(struct call *c, const struct forward_reply *r)
{
    struct slice location = r->fields.at[FORWARD_LOCATION];
    const char *full = full_target(c);
    char node_prefix[URI_MAX];

    snprintf(node_prefix, sizeof node_prefix, "%.*s",
             (int)(inner_target(c) - full), full);
    if (calls_service(c))
        location = strip_own_origin(location);
    if (location.len > 0 && location.ptr[0] == '/' &&
        (location.len == 1 || location.ptr[1] != '/') &&
        !may_leave_prefix(location))
        add_value(c, FORWARD_LOCATION, node_prefix, location);
    else if (is_plain_relative(location))
        add_relative_location(c, r);
}

static void add_upload_fields(struct call *c, const struct forward_reply *r)
{
    for (unsigned i = FORWARD_TUS_VERSION; i <= FORWARD_UPLOAD_EXPIRES; i++)
        add_field(c, r, i, "");
}

static void add_custom_field(struct call *c, const struct forward_custom *field)
{
    char name[FORWARD_CUSTOM_BYTES + 1], value[FORWARD_CUSTOM_BYTES + 1];

    snprintf(name, sizeof name, "%.*s", (int)field->name.len,
             (const char *)field->name.ptr);
    snprintf(value, sizeof value, "%.*s", (int)field->value.len,
             (const char *)field->value.ptr);
    reply_header(c, name, value);
}

/* SERVICE_NODE distinguishes a response of the service from an error of a node. */
static void add_service_fields(struct call *c, const struct forward_reply *r)
{
    struct node_id at[FORWARD_MATCHES_MAX];
    char id[NODE_ID_HEX_SIZE];

    (void)forward_matches(c->state, at);
    node_id_hex(at, id);
    reply_header(c, SERVICE_NODE, id);
    for (size_t i = 0; i < r->fields.custom_len; i++)
        add_custom_field(c, &r->fields.custom[i]);
}

/* Add the response's header fields, except for the content type. */
static void add_fields(struct call *c, const struct forward_reply *r)
{
    static const enum forward_field plain[] = {
        FORWARD_ACCEPT_RANGES, FORWARD_ALLOW,           FORWARD_CONTENT_RANGE,
        FORWARD_ETAG,          FORWARD_RETRY_AFTER,     FORWARD_FIRN_STATE,
        FORWARD_FIRN_AUTHOR,   FORWARD_FIRN_HELD_BYTES, FORWARD_FIRN_STATUS};
    struct slice link = r->fields.at[FORWARD_LINK];

    for (size_t i = 0; i < sizeof plain / sizeof *plain; i++)
        if (!calls_service(c) || !forward_field_is_firns(plain[i]))
            add_field(c, r, plain[i], "");
    /* The other node omits the date for such a client, but does not get this header. */
    if (calls_service(c) || call_header(c, "If-Modified-Since") == NULL)
        add_field(c, r, FORWARD_LAST_MODIFIED, "");
    add_upload_fields(c, r);
    add_disposition(c, r);
    if (calls_service(c))
        add_service_fields(c, r);
    if (c->route->handle == handle_node_call || calls_service(c))
        add_location(c, r);
    /* Links are relative and need no prefix. */
    if (link.len > 2 && memcmp(link.ptr, "<?", 2) == 0)
        add_field(c, r, FORWARD_LINK, "");
    reply_header(c, "Cache-Control", "no-store");
    reply_header(c, "X-Accel-Buffering", "no");
    reply_header(c, "Content-Security-Policy", ANSWER_CSP);
}

/* The state of a response body, owned by the response. */
struct forward_body {
    struct api *api;
    struct MHD_Connection *conn;
    struct forward *call;
    bool has_size, waits, is_stopping;
};

static bool suspend_body(void *arg)
{
    struct forward_body *b = arg;

    b->waits = api_suspend(b->api, b->conn);
    b->is_stopping = !b->waits;
    return b->waits;
}

/* Abort the response, so that the client sees that it is truncated. libmicrohttpd
 * would close a connection that was just resumed only after its timeout. */
static ssize_t abort_response(struct forward_body *b)
{
    shutdown(MHD_get_connection_info(b->conn, MHD_CONNECTION_INFO_CONNECTION_FD)
                 ->connect_fd,
             SHUT_RDWR);
    return MHD_CONTENT_READER_END_WITH_ERROR;
}

/* Returns 0 only if the connection is suspended. */
static ssize_t read_body(void *cls, uint64_t pos, char *out, size_t max)
{
    struct forward_body *b = cls;

    b->waits = false;
    while (!b->waits && !b->is_stopping) {
        /* Check for the end before reading, so that no bytes that precede the end are
         * missed. */
        enum forward_end end = forward_ended(b->call, NULL);
        size_t len = forward_take(b->call, out, max);

        if (len > 0)
            return (ssize_t)len;
        /* If the size is known, this function runs only while bytes are missing. */
        if (end == FORWARD_DONE && !b->has_size)
            return MHD_CONTENT_READER_END_OF_STREAM;
        if (end != FORWARD_RUNNING)
            return abort_response(b);
        forward_wait(b->call, suspend_body, b);
    }
    return b->waits ? 0 : abort_response(b);
}

static void free_body(void *cls)
{
    struct forward_body *b = cls;

    forward_leave(b->call);
    free(b);
}

static void leave(void *state)
{
    forward_leave(state);
}

static void reply_body(struct call *c, struct forward *f,
                       const struct forward_reply *r)
{
    struct forward_body *b = calloc(1, sizeof *b);
    struct MHD_Response *response = NULL;
    bool has_size = r->size != FORWARD_SIZE_UNKNOWN;

    if (b != NULL) {
        *b = (struct forward_body){
            .api = c->api, .conn = c->conn, .call = f, .has_size = has_size};
        response = MHD_create_response_from_callback(
            has_size ? r->size : MHD_SIZE_UNKNOWN,
            has_size ? BLOCK_BYTES : STREAM_BLOCK_BYTES, read_body, b,
            free_body);
    }
    if (response == NULL)
        free(b);
    else
        c->state_free = NULL;
    if (has_size)
        reply_response(c, r->status, response);
    else
        reply_unsized(c, r->status, response);
    if (response == NULL)
        return;
    add_type(c, r);
    add_fields(c, r);
}

/* ---- the request ----------------------------------------------------------------*/

static bool suspend_call(void *arg)
{
    return call_wait(arg);
}

/* Returns true if the connection is suspended, or if the node is stopping, in which
 * case an error was replied. */
static bool waits(struct call *c, struct forward *f)
{
    forward_wait(f, suspend_call, c);
    return c->is_waiting || c->response != NULL;
}

/* The member refuses the request, as any response before the end of the body implies. Such
 * a response is short, and is buffered completely before it is forwarded. Returns false
 * while it is incomplete. */
static bool reply_early(struct call *c, struct forward *f)
{
    enum forward_end end = forward_ended(f, NULL);
    const struct forward_reply *r = forward_answer(f);
    char *text;
    size_t len;

    if (end == FORWARD_RUNNING && forward_held(f) < EARLY_ANSWER_MAX)
        return false;
    if (r == NULL) {
        reply_end(c, f);
        return true;
    }
    text = malloc(EARLY_ANSWER_MAX);
    len = text != NULL ? forward_take(f, text, EARLY_ANSWER_MAX) : 0;
    reply_text(c, r->status,
               is_data(r) ? "application/problem+json"
                          : "application/octet-stream",
               text, len);
    add_fields(c, r);
    free(text);
    return true;
}

static void reply_without_body(struct call *c, const struct forward_reply *r)
{
    reply_no_content(c);
    if (calls_service(c)) {
        add_fields(c, r);
    } else {
        add_field(c, r, FORWARD_ETAG, "");
        add_upload_fields(c, r);
    }
}

/* A service may respond with anything before it has read the body. Only a short, complete
 * response can be sent at once; any other waits for the end of the request. Returns false if
 * the request continues. */
static bool reply_early_for_service(struct call *c, struct forward *f)
{
    enum forward_end end = forward_ended(f, NULL);
    const struct forward_reply *r = forward_answer(f);
    size_t len = forward_held(f);
    char text[EARLY_ANSWER_MAX], type[FORWARD_VALUE_MAX + 1];

    if (end == FORWARD_RUNNING || (end == FORWARD_DONE && len > sizeof text))
        return false;
    if (end != FORWARD_DONE) {
        reply_end(c, f);
        return true;
    }
    if (r->size != FORWARD_SIZE_UNKNOWN && r->size != len)
        return false;
    snprintf(type, sizeof type, "application/octet-stream");
    if (is_data(r))
        snprintf(type, sizeof type, "%.*s",
                 (int)r->fields.at[FORWARD_CONTENT_TYPE].len,
                 (const char *)r->fields.at[FORWARD_CONTENT_TYPE].ptr);
    reply_text(c, r->status, type, text, forward_take(f, text, len));
    add_fields(c, r);
    return true;
}

static size_t take(struct call *c, const char *bytes, size_t len)
{
    struct forward *f = c->state;

    do {
        if ((calls_service(c) ? reply_early_for_service(c, f)
                              : reply_early(c, f)) ||
            forward_put(f, bytes, len))
            return len;
    } while (!waits(c, f));
    return 0;
}

/* c->on_reply does not run for a reply before the end of the body. */
static size_t take_for_service(struct call *c, const char *bytes, size_t len)
{
    size_t taken = take(c, bytes, len);

    correct_service_error(c);
    return taken;
}

static void end(struct call *c)
{
    struct forward *f = c->state;
    const struct forward_reply *r;

    forward_put_end(f);
    do {
        enum forward_end how = forward_ended(f, NULL);

        r = forward_answer(f);
        if (r == NULL && how != FORWARD_RUNNING)
            reply_end(c, f);
        else if (r != NULL && r->status == 204)
            reply_without_body(c, r);
        else if (r != NULL)
            reply_body(c, f, r);
    } while (c->response == NULL && !waits(c, f));
}

enum err forward_as_caller(struct call *c, const struct forward_to *to,
                           struct forward_request r, unsigned mask,
                           struct forward **out)
{
    char scopes[SCOPES_SIZE];

    write_scopes(c->caller.scopes & mask, scopes, sizeof scopes);
    r.caller = slice_of_string(forwarded_name(&c->caller));
    r.scopes = slice_of_string(scopes);
    r.fields.at[FORWARD_REQUEST_ID] = slice_of_string(c->id);
    return forward_new(c->daemon->forwards, c, to, &r, out);
}

/* On failure, replies and leaves c->state NULL. */
static void start_forward(struct call *c, const struct forward_to *to,
                          struct forward_request r, unsigned mask)
{
    struct forward *f;
    enum err e;

    if (!has_login(c))
        return;
    e = forward_as_caller(c, to, r, mask, &f);
    if (e == ERR_INVALID) {
        reply_problem(c, PROBLEM_BAD_REQUEST,
                      "the path or a header field cannot be forwarded");
        return;
    }
    if (e != ERR_OK) {
        reply_err(c, e, SUBJECT_NODE, NULL);
        return;
    }
    c->state = f;
    c->state_free = leave;
}

/* The route of the request after NODE; NULL if this node does not know it. */
static const struct route *find_inner_route(const struct call *c)
{
    const char *args[CALL_MAX_PATH_ARGS];
    const struct route *route = NULL;
    struct uri u;

    if (uri_parse(inner_target(c), &u, NULL) != ERR_OK)
        return NULL;
    (void)route_find(&routes, &u, c->route->method, &route, args);
    uri_clear(&u);
    return route;
}

/* Forward the complete condition, so that the member evaluates it or refuses the request. */
static void add_condition(struct call *c, struct forward_request *r)
{
    const struct condition *k = &c->condition;

    if (k->match != NULL)
        r->fields.at[FORWARD_IF_MATCH] = slice_of_string(k->match);
    if (k->none_match != NULL)
        r->fields.at[FORWARD_IF_NONE_MATCH] = slice_of_string(k->none_match);
    c->is_checked = true;
}

struct custom_search {
    struct forward_fields *out;
    const char *connection;
    bool fits;
};

static enum MHD_Result on_header(void *cls, enum MHD_ValueKind kind,
                                 const char *name, const char *value)
{
    struct custom_search *s = cls;
    struct forward_custom field = {slice_of_string(name),
                                   slice_of_string(value != NULL ? value : "")};

    s->fits = forward_add_custom(s->out, field, s->connection);
    return s->fits ? MHD_YES : MHD_NO;
}

/* Returns false after replying. A request that lost its Idempotency-Key would be unsafe, so no
 * field is dropped for lack of space. */
static bool read_custom_fields(struct call *c, struct forward_fields *out)
{
    struct custom_search s = {out, call_header(c, "Connection"), true};

    MHD_get_connection_values(c->conn, MHD_HEADER_KIND, on_header, &s);
    if (!s.fits)
        reply_problem(c, PROBLEM_HEADERS_TOO_LARGE,
                      "a call may have at most %d custom header fields with "
                      "%d bytes in total",
                      FORWARD_CUSTOM_MAX, FORWARD_CUSTOM_BYTES);
    return s.fits;
}

void forward_client_request(struct call *c, const struct forward_to *to)
{
    struct forward_request r = {
        .method = slice_of_string(c->is_head ? "HEAD" : c->route->method),
        .size = c->is_chunked ? FORWARD_SIZE_UNKNOWN : c->body_len};

    r.target = slice_of_string(inner_target(c));
    for (unsigned i = 1; i < FORWARD_FIELD_END; i++) {
        const char *name = forward_field_name(i);
        const char *value = name != NULL ? call_header(c, name) : NULL;

        if (value != NULL)
            r.fields.at[i] = slice_of_string(value);
    }
    if (calls_service(c) && !read_custom_fields(c, &r.fields))
        return;
    add_condition(c, &r);
    c->take = calls_service(c) ? take_for_service : take;
    c->on_reply = calls_service(c) ? correct_service_error : NULL;
    c->end = end;
    start_forward(c, to, r, calls_service(c) ? 0 : UINT_MAX);
}

/* This node checks the digest, because its header is not forwarded. Most requests have no
 * effect if their end is withheld. The others must wait here until the digest is checked, unless
 * the member will refuse the caller anyway. */
static bool needs_spool(const struct call *c)
{
    const struct route *route = find_inner_route(c);
    const struct acl_object object = {
        .kind = ACL_ROUTE,
        .scope = route != NULL ? route->scope : SCOPE_BLOBS_WRITE};

    if (!c->is_chunked && c->body_len == 0)
        return true;
    return (route == NULL || route->body == BODY_STREAM) &&
           caller_decide_object(&c->caller, ACL_CALL, &object).verdict ==
               ACL_ALLOWED;
}

void handle_node_call(struct call *c)
{
    /* A generated client encodes "{+path}" as one segment. */
    if (is_folded(c))
        uri_unfold(c->target + (inner_target(c) - c->target));
    c->decodes_sparse = true;
    if (c->is_spooled && has_login(c))
        c->is_spooled = needs_spool(c);
    if (c->response == NULL)
        forward_client_request(c, &(struct forward_to){.node = c->args[0]});
}

void forward_scrape(struct call *c)
{
    struct forward_request r = {
        .method = slice_of_string(c->is_head ? "HEAD" : "GET"),
        .target = slice_of_string("/metrics")};

    if (c->state == NULL)
        start_forward(c, &(struct forward_to){.node = c->args[0]}, r,
                      SCOPE_METRICS_READ);
    if (c->state != NULL)
        end(c);
}
