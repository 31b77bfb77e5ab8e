/* Records HTTP calls in the audit log, and serves GET /audit. */
#include <ctype.h>
#include <pwd.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "base/redact.h"
#include "server/api/auth/audit.h"
#include "server/api/auth/login.h"
#include "server/api/routes.h"
#include "server/api/status/shipping.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/node/audit.h"

/* ---- a call -------------------------------------------------------------*/

#define TARGET_SIZE 1024

/* The name of the Unix user who opened the socket. */
static void client_user(const struct call *c, char out[static ACCESS_NAME_SIZE])
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(c->conn, MHD_CONNECTION_INFO_CONNECTION_FD);
    struct ucred cred;
    socklen_t len = sizeof cred;
    struct passwd entry, *user = NULL;
    char text[2048];

    if (info == NULL ||
        getsockopt(info->connect_fd, SOL_SOCKET, SO_PEERCRED, &cred, &len) != 0)
        return;
    if (getpwuid_r(cred.uid, &entry, text, sizeof text, &user) == 0 &&
        user != NULL)
        snprintf(out, ACCESS_NAME_SIZE, "%s", user->pw_name);
    else
        snprintf(out, ACCESS_NAME_SIZE, "uid %u", (unsigned)cred.uid);
}

/* Decode the request target, so that names appear as users wrote them. If the call was
 * refused, its query parameters are omitted, because they may contain a secret. Credentials are
 * also masked before decoding, because a decoded space or ampersand would seem to end one. */
static void decode_target(const struct call *c, bool has_params,
                          char out[static TARGET_SIZE])
{
    const char *path = c->uri.authority != NULL
                           ? strchr(strstr(c->target, "://") + 3, '/')
                           : c->target;
    char encoded[3 * TARGET_SIZE];
    const char *p = encoded;
    size_t len = 0;

    snprintf(encoded, sizeof encoded, "%s", path != NULL ? path : "");
    redact(encoded, sizeof encoded);
    for (; *p != '\0' && len + 1 < TARGET_SIZE; p++) {
        bool is_escape = *p == '%' && isxdigit((unsigned char)p[1]) &&
                         isxdigit((unsigned char)p[2]) &&
                         strncmp(p, "%00", 3) != 0;
        char digits[3] = {0};

        if (*p == '?' && !has_params)
            break;
        out[len] = *p;
        if (is_escape) {
            memcpy(digits, p + 1, 2);
            out[len] = (char)strtoul(digits, NULL, 16);
            p += 2;
        }
        len++;
    }
    out[len] = '\0';
    redact(out, TARGET_SIZE);
}

/* Returns the value for the `by` field of an audit entry, or NULL for an unauthenticated
 * caller. */
static const char *caller_kind_name(const struct caller *who)
{
    if (!caller_has_rights(who))
        return NULL;
    switch (who->kind) {
    case CALLER_HERE:
    case CALLER_OWNER:
        return "local";
    case CALLER_TOKEN:
        return "token";
    case CALLER_SESSION:
        return "user";
    case CALLER_MEMBER:
        return "member";
    case CALLER_ACCOUNT:
    case CALLER_NOBODY:
        break;
    }
    return NULL;
}

void call_name_object(struct call *c, const char *name)
{
    snprintf(c->audit_object, sizeof c->audit_object, "%s", name);
}

void call_name_change(struct call *c, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    vsnprintf(c->audit_change, sizeof c->audit_change, format, args);
    va_end(args);
}

const char *audit_identify(const struct call *c,
                           char name[static ACCESS_NAME_SIZE])
{
    memcpy(name, c->caller.name, ACCESS_NAME_SIZE);
    if (c->is_by_socket)
        client_user(c, name);
    return caller_kind_name(&c->caller);
}

void call_audit(struct call *c)
{
    const struct caller *who = &c->caller;
    const struct route *r = c->route;
    bool is_refused = c->status == 401 || c->status == 403 || c->status == 429;
    /* `firn mount` renews its handles every few seconds; that is part of reading an image.
     * Each run of `firn follow` repeats its report, so the handler marks those that are new. */
    bool is_change =
        r != NULL &&
        (c->is_change || (route_is_write(r) && r->scope != SCOPE_IMAGES_READ &&
                          r->scope != SCOPE_CONFIGS_FOLLOW)) &&
        (caller_has_rights(who) || c->status < 400);
    char address[CALL_CLIENT_SIZE] = "unix", target[TARGET_SIZE];
    char name[ACCESS_NAME_SIZE];

    if (c->is_audited || (!is_refused && !is_change))
        return;
    c->is_audited = true;
    if (!c->is_by_socket)
        call_client(c, address);
    decode_target(c, is_change, target);
    audit_add(c->daemon->node->audit,
              &(struct audit_entry){
                  .by = audit_identify(c, name),
                  .name = name,
                  .address = who->kind == CALLER_MEMBER ? who->node : address,
                  .status = c->status,
                  .method = r != NULL ? r->method : NULL,
                  .action = r != NULL ? r->id : NULL,
                  .target = target,
                  .object = c->audit_object,
                  .change = c->audit_change,
                  .request = c->id,
                  .reason = c->status == 0
                                ? "the client did not wait for the response"
                                : NULL,
                  .is_refused = is_refused,
                  .is_login = r != NULL && r->handle == handle_login});
}

/* ---- the list -----------------------------------------------------------*/

/* One request scans at most this many lines of the audit log, so that it does not delay other
 * requests for long. */
#define SCAN_MAX 20000
/* Every line of a refused call contains this. */
#define CLIENT_ERROR "\"status\":4"

struct audit_list {
    uint64_t since;
    const char *name, *address, *action, *target; /* NULL matches any value */
    bool has_refused, refused;
    size_t limit;
    json_t *items;
    size_t scanned;
    uint64_t last; /* id of the last scanned line */
    bool has_more;
};

static bool field_matches(const json_t *line, const char *member,
                          const char *want)
{
    const char *text = json_string_value(json_object_get(line, member));

    return want == NULL || (text != NULL && strcmp(text, want) == 0);
}

static bool field_contains(const json_t *line, const char *member,
                           const char *part)
{
    const char *text = json_string_value(json_object_get(line, member));

    return text != NULL && strstr(text, part) != NULL;
}

/* A token created by `firn login` is named USER@MACHINE. A filter for USER also matches the audit
 * lines of that user's login tokens. */
static bool has_name(const json_t *line, const char *want)
{
    const char *name = json_string_value(json_object_get(line, "name"));
    size_t len = want != NULL ? strlen(want) : 0;

    return want == NULL || (name != NULL && strncmp(name, want, len) == 0 &&
                            (name[len] == '\0' || name[len] == '@'));
}

static bool matches_filter(const struct audit_list *list, const json_t *line)
{
    json_int_t status = json_integer_value(json_object_get(line, "status"));
    bool is_refused = status == 401 || status == 403 || status == 429;

    return has_name(line, list->name) &&
           field_matches(line, "address", list->address) &&
           field_matches(line, "action", list->action) &&
           (list->target == NULL ||
            field_contains(line, "target", list->target) ||
            field_contains(line, "object", list->target)) &&
           (!list->has_refused || is_refused == list->refused);
}

/* Parsing is most of a search's cost, so first look for the longest word of a wanted value in the
 * text of the line. The log never escapes letters and digits. */
static bool may_contain(struct slice text, const char *want)
{
    const char *word = "";
    size_t longest = 0, len = 0;

    for (const char *p = want; p != NULL && *p != '\0'; p++) {
        len = isalnum((unsigned char)*p) ? len + 1 : 0;
        if (len > longest) {
            longest = len;
            word = p + 1 - len;
        }
    }
    return memmem(text.ptr, text.len, word, longest) != NULL;
}

static bool scan_line(uint64_t id, struct slice text, void *arg)
{
    struct audit_list *list = arg;
    json_t *line;

    if (id <= list->since)
        return false;
    if (json_array_size(list->items) == list->limit ||
        list->scanned == SCAN_MAX) {
        list->has_more = true;
        return false;
    }
    list->scanned++;
    list->last = id;
    if (!may_contain(text, list->name) || !may_contain(text, list->address) ||
        !may_contain(text, list->action) || !may_contain(text, list->target) ||
        (list->refused && memmem(text.ptr, text.len, CLIENT_ERROR,
                                 strlen(CLIENT_ERROR)) == NULL))
        return true;
    line = json_loadb((const char *)text.ptr, text.len, 0, NULL);
    if (line != NULL && matches_filter(list, line))
        list->items = json_push(list->items, json_incref(line));
    json_decref(line);
    return list->items != NULL;
}

/* With `node`, runs again after its job. */
void handle_audit(struct call *c)
{
    struct audit_list list = {.name = uri_param(&c->uri, "name"),
                              .address = uri_param(&c->uri, "address"),
                              .action = uri_param(&c->uri, "action"),
                              .target = uri_param(&c->uri, "target"),
                              .has_refused =
                                  uri_param(&c->uri, "refused") != NULL};
    struct moment since = {0};
    uint64_t before = 0;
    char next[24];
    enum err e = ERR_OK;

    if (!read_limit(c, &list.limit) ||
        !read_line_number(c, "cursor", &before) ||
        !read_moment(c, "since", &since) ||
        !read_flag(c, "refused", &list.refused))
        return;
    if (uri_param(&c->uri, "node") != NULL && call_shipped(c) == NULL) {
        call_collect(c, LOG_KIND_AUDIT, handle_audit);
        return;
    }
    /* The id of a line is also its time in milliseconds. */
    list.since = moment_ms(since);
    list.items = json_array();
    if (call_shipped(c) != NULL)
        shipped_walk(
            call_shipped(c),
            (struct line_range){.id = before > 0 ? before : UINT64_MAX},
            scan_line, &list);
    else
        e = audit_walk(c->daemon->node->audit, before, scan_line, &list);
    if (e != ERR_OK) {
        json_decref(list.items);
        reply_err(c, e, SUBJECT_NODE, NULL);
        return;
    }
    snprintf(next, sizeof next, "%llu", (unsigned long long)list.last);
    reply_page_object(
        c, json_put_shipped(json_pack("{s:o}", "items", list.items), c),
        list.has_more ? next : NULL);
}
