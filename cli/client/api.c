/* Requests with JSON bodies. */
#include "cli/client/api.h"

#include <stdlib.h>
#include <string.h>

#include "cli/util/table.h"

enum err api_parse(const struct http_reply *r, json_t **out, struct errmsg *em)
{
    json_t *v = NULL;

    if (r->body.len > 0)
        v = json_loadb((const char *)r->body.ptr, r->body.len, 0, NULL);
    if (!json_is_object(v)) {
        json_decref(v);
        err_set(em, "the response is not JSON; is it a firn node?");
        return ERR_PROTO;
    }
    *out = v;
    return ERR_OK;
}

const char *api_waiting_reason(const json_t *cluster)
{
    const json_t *join = json_object_get(cluster, "join");

    return strcmp(api_str(cluster, "state"), "none") == 0 &&
                   strcmp(api_str(join, "state"), "joining") == 0
               ? api_str(join, "reason")
               : NULL;
}

bool api_hint_lacks_cluster(const struct cli *c)
{
    json_auto_t *node = api_hint(c, "/api/v1/node");

    return strcmp(api_str(json_object_get(node, "cluster"), "state"), "none") ==
           0;
}

static void explain_membership(const struct cli *c, struct errmsg *em)
{
    json_auto_t *node = api_hint(c, "/api/v1/node");
    const char *reason = api_waiting_reason(json_object_get(node, "cluster"));
    char clean[ERRMSG_MAX];

    if (reason != NULL) {
        term_clean(reason, clean, sizeof clean);
        err_set(em, "This node has not joined its cluster yet.\n%s", clean);
    } else if (strcmp(api_str(json_object_get(node, "cluster"), "state"),
                      "removed") == 0) {
        err_set(em, "This node was removed from its cluster.\nTo rejoin, run "
                    "`firn cluster invite` on a member.");
    }
}

static void note_problem(struct cli *c, const struct http_reply *r)
{
    problem_read_code(r, c->problem);
    c->is_foreign_404 = r->is_foreign && r->status == 404;
}

enum err api_check_reply(struct cli *c, const struct http_reply *r,
                         struct errmsg *em)
{
    enum err e = api_problem(r, em);

    note_problem(c, r);
    if (strcmp(c->problem, "no_cluster") == 0 ||
        strcmp(c->problem, "cluster_not_found") == 0)
        explain_membership(c, em);
    return e;
}

/* `etag` receives the ETag of a successful response; may be NULL. */
static enum err call(struct cli *c, struct http_request *rq, const json_t *body,
                     char *etag, json_t **out, struct errmsg *em)
{
    struct http_reply reply = {0};
    json_auto_t *v = NULL;
    char *text = NULL;
    enum err e = ERR_NOMEM;

    if (body != NULL) {
        text = json_dumps(body, JSON_COMPACT);
        if (text == NULL)
            goto done;
        rq->json = text;
    }
    e = http_send(c->http, rq, &reply, em);
    if (e == ERR_OK)
        e = api_check_reply(c, &reply, em);
    else
        note_problem(c, &reply);
    if (e == ERR_OK && etag != NULL)
        memcpy(etag, reply.etag, sizeof reply.etag);
    if (e == ERR_OK && (reply.body.len > 0 || strcmp(rq->method, "GET") == 0))
        e = api_parse(&reply, &v, em);
    if (e == ERR_OK && out != NULL)
        *out = json_incref(v);
done:
    free(text);
    http_reply_clear(&reply);
    return e;
}

enum err api_call(struct cli *c, const char *method, const char *path,
                  const json_t *body, json_t **out, struct errmsg *em)
{
    struct http_request rq = {
        .method = method, .path = path, .stall_s = API_STALL_S};

    return call(c, &rq, body, NULL, out, em);
}

enum err api_start_transfer(struct cli *c, const json_t *body,
                            bool is_continued, json_t **out, struct errmsg *em)
{
    struct http_request rq = {.method = "POST",
                              .path = "/api/v1/transfers",
                              .stall_s = API_STALL_S,
                              .is_continued = is_continued};

    return call(c, &rq, body, NULL, out, em);
}

enum err api_read(struct cli *c, const char *path, char *etag, json_t **out,
                  struct errmsg *em)
{
    struct http_request rq = {
        .method = "GET", .path = path, .stall_s = API_STALL_S};

    return call(c, &rq, NULL, etag, out, em);
}

enum err api_replace(struct cli *c, const char *path, const char *etag,
                     const json_t *body, json_t **out, struct errmsg *em)
{
    return api_call_if(c, "PUT", path, etag, body, out, em);
}

enum err api_call_if(struct cli *c, const char *method, const char *path,
                     const char *etag, const json_t *body, json_t **out,
                     struct errmsg *em)
{
    struct http_request rq = {.method = method,
                              .path = path,
                              .if_match = etag,
                              .stall_s = API_STALL_S};

    return call(c, &rq, body, NULL, out, em);
}

enum err api_call_slow(struct cli *c, const char *method, const char *path,
                       const json_t *body, json_t **out, struct errmsg *em)
{
    struct http_request rq = {.method = method, .path = path};

    return call(c, &rq, body, NULL, out, em);
}

static void thing_path(struct path *p, const struct thing *t)
{
    path_start(p, t->prefix);
    path_segment(p, t->name);
    path_fixed(p, t->suffix != NULL ? t->suffix : "");
    path_fixed(p, t->query != NULL ? t->query : "");
}

enum err thing_call(struct cli *c, const struct thing *t, const json_t *body,
                    json_t **out, struct errmsg *em)
{
    path_auto_t p = {0};

    thing_path(&p, t);
    return (t->is_slow ? api_call_slow : api_call)(c, t->method, path_text(&p),
                                                   body, out, em);
}

/* ---- decisions and hints ---- */

bool api_is_absent(const struct cli *c, enum err e, const char *const *absent,
                   struct errmsg *em)
{
    for (; e != ERR_OK && *absent != NULL; absent++) {
        if (strcmp(*absent, c->problem) == 0) {
            err_set(em, "%s", "");
            return true;
        }
    }
    return false;
}

enum err api_find(struct cli *c, const char *path, const char *const *absent,
                  json_t **out, struct errmsg *em)
{
    json_t *v = NULL;
    enum err e = api_call(c, "GET", path, NULL, &v, em);

    if (e != ERR_OK && !api_is_absent(c, e, absent, em))
        return e;
    *out = v;
    return ERR_OK;
}

const char *api_data_dir(const json_t *node)
{
    const char *path = api_str(node, "data_path");

    return *path != '\0' ? path : api_str(node, "data_dir");
}

json_t *api_hint(const struct cli *c, const char *path)
{
    const struct http_request rq = {
        .method = "GET", .path = path, .stall_s = API_STALL_S};
    reply_auto_t reply = {0};
    json_t *v = NULL;

    return http_send(c->http, &rq, &reply, NULL) == ERR_OK &&
                   api_problem(&reply, NULL) == ERR_OK &&
                   api_parse(&reply, &v, NULL) == ERR_OK
               ? v
               : NULL;
}

json_t *thing_hint(const struct cli *c, const struct thing *t)
{
    path_auto_t p = {0};

    thing_path(&p, t);
    return api_hint(c, path_text(&p));
}
