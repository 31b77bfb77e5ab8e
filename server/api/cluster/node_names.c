#include "server/api/cluster/node_names.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "peers/peers.h"
#include "server/api/cluster/nodes.h"
#include "server/daemon.h"
#include "server/fleet/hosts/hosts.h"
#include "server/forward/forward_target.h"
#include "server/http/reply.h"
#include "server/http/routes.h"

#define PREFIX_MIN 8 /* digits of an id */

/* How well a string matches a node. Only the best matches count. */
enum match_rank { NO_MATCH, PEER_NAME, MEMBER_NAME, ID_PREFIX };

struct node_matches {
    const char *text;
    enum match_rank rank;
    struct node_id at[FORWARD_MATCHES_MAX];
    size_t len;
};

/* ERR_CONFLICT: `matches` has an ambiguous name. */
struct node_names_job {
    struct http_job job;
    const struct node_param *param;
    json_t *body;  /* NULL unless NODE_IN_BODY */
    json_t *names; /* a list of strings, which `body` shares; they become ids */
    struct node_matches matches;
};

/* ---- on the loop --------------------------------------------------------*/

static enum match_rank rank_node(const struct daemon *d,
                                 const struct node_id *id,
                                 enum name_scope scope, const char *text)
{
    const struct node *n = d->node;
    bool is_self = node_id_equal(id, &n->key.id);
    bool is_member = is_self || (node_has_cluster(n) && node_is_member(n, id));
    char hex[NODE_ID_HEX_SIZE];

    if (!is_member && scope == NAMES_OF_MEMBERS)
        return NO_MATCH;
    node_id_hex(id, hex);
    if (strlen(text) >= PREFIX_MIN && strncmp(hex, text, strlen(text)) == 0)
        return ID_PREFIX;
    if (strcmp(text, hosts_name(d->hosts, id)) != 0)
        return NO_MATCH;
    return is_member ? MEMBER_NAME : PEER_NAME;
}

static void match_node(struct node_names_job *j, const struct node_id *id)
{
    struct node_matches *m = &j->matches;
    enum match_rank rank =
        rank_node(j->job.daemon, id, j->param->scope, m->text);

    if (rank == NO_MATCH || rank < m->rank)
        return;
    if (rank > m->rank)
        m->len = 0;
    m->rank = rank;
    for (size_t i = 0; i < m->len; i++)
        if (node_id_equal(&m->at[i], id))
            return;
    if (m->len < FORWARD_MATCHES_MAX)
        m->at[m->len++] = *id;
}

static void match_nodes(struct node_names_job *j, const char *text)
{
    const struct node *n = j->job.node;
    const struct cluster_member *member;
    const struct peer *peer;

    j->matches = (struct node_matches){.text = text};
    match_node(j, &n->key.id);
    for (size_t it = 0;
         n->peers != NULL && (peer = peers_next(n->peers, &it)) != NULL;)
        match_node(j, &peer->id);
    for (size_t it = 0; (member = node_next_member(n, &it)) != NULL;)
        match_node(j, &member->id);
}

/* An ambiguous prefix is left to the handler. */
static void resolve_run(void *arg)
{
    struct node_names_job *j = arg;
    char hex[NODE_ID_HEX_SIZE];
    enum err e = ERR_OK;

    for (size_t i = 0; i < json_array_size(j->names) && e == ERR_OK; i++) {
        json_t *name = json_array_get(j->names, i);

        match_nodes(j, json_string_value(name));
        if (j->matches.len > 1 && j->matches.rank != ID_PREFIX) {
            e = ERR_CONFLICT;
        } else if (j->matches.len == 1) {
            node_id_hex(j->matches.at, hex);
            e = json_string_set(name, hex) == 0 ? ERR_OK : ERR_NOMEM;
        }
    }
    job_finish(&j->job, e);
}

static void resolve_release(void *arg)
{
    struct node_names_job *j = arg;

    json_decref(j->names);
    json_decref(j->body);
}

/* ---- http ---------------------------------------------------------------*/

static enum err replace_body(struct call *c, const json_t *body)
{
    char *text = json_dumps(body, JSON_COMPACT);
    enum err e = ERR_NOMEM;

    buf_clear(&c->body);
    buf_init(&c->body, SIZE_MAX);
    if (text != NULL)
        e = buf_add(&c->body, text, strlen(text));
    free(text);
    return e;
}

static void replace_param(struct call *c, const struct node_param *p,
                          const struct node_id *id)
{
    node_id_hex(id, c->node_arg);
    if (p->place == NODE_IN_PATH)
        c->args[0] = c->node_arg;
    for (size_t i = 0; p->place == NODE_IN_QUERY && i < c->uri.params_len; i++)
        if (strcmp(c->uri.params[i].name, p->name) == 0)
            c->uri.params[i].value = c->node_arg;
}

static void continue_handler(struct call *c)
{
    const struct node_names_job *j = c->job;
    enum err e = j->job.err;

    if (e == ERR_OK && j->body != NULL)
        e = replace_body(c, j->body);
    else if (e == ERR_OK && j->matches.len == 1)
        replace_param(c, j->param, j->matches.at);
    if (e == ERR_OK)
        c->route->handle(c);
    else if (e == ERR_CONFLICT)
        reply_ambiguous(c, j->matches.text, j->matches.at, j->matches.len);
    else
        reply_err(c, e, SUBJECT_NODE, NULL);
}

/* The handler reports a value of the wrong type. */
static void add_name(json_t *names, json_t *value)
{
    const char *text = json_string_value(value);
    struct node_addr parsed;

    if (text != NULL && *text != '\0' &&
        json_array_size(names) < ACCESS_MAX_NODES &&
        node_addr_parse(text, &parsed, NULL) != ERR_OK)
        (void)json_array_append(names, value);
}

/* Append the strings that may be names. Returns the parsed body, or NULL. */
static json_t *find_names(const struct call *c, const struct node_param *p,
                          json_t *names)
{
    json_t *body = NULL, *value;

    if (p->place == NODE_IN_BODY) {
        body = json_loadb((const char *)c->body.ptr, c->body.len,
                          JSON_REJECT_DUPLICATES, NULL);
        value = json_incref(json_object_get(body, p->name));
    } else {
        value =
            json_string(p->place == NODE_IN_PATH ? c->args[0]
                                                 : uri_param(&c->uri, p->name));
    }
    /* In place of a list, a string is a keyword, such as "members". */
    if (p->place != NODE_IN_BODY || strcmp(p->name, "peers") != 0)
        add_name(names, value);
    for (size_t i = 0; i < json_array_size(value); i++)
        add_name(names, json_array_get(value, i));
    json_decref(value);
    return body;
}

void node_names_handle(struct call *c)
{
    const struct node_param *p = &c->route->node;
    json_t *names = p->place != NODE_NOWHERE ? json_array() : NULL;
    json_t *body = names != NULL ? find_names(c, p, names) : NULL;
    struct node_names_job *j = NULL;

    if (json_array_size(names) == 0)
        c->route->handle(c);
    else
        j = call_job(c, sizeof *j, resolve_run, resolve_release);
    if (j == NULL) {
        json_decref(names);
        json_decref(body);
        return;
    }
    j->param = p;
    j->names = names;
    j->body = body;
    call_run_any(c, continue_handler);
}
