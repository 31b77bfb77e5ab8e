/* /services: the offers of all members, and the registrations of this node. */
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/text.h"
#include "server/api/auth/login.h"
#include "server/api/routes.h"
#include "server/daemon.h"
#include "server/fleet/hosts/hosts.h"
#include "server/http/items.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/services/directory.h"
#include "server/services/registry.h"

#define TTL_MAX_S 86400
#define PROBE_MS                                                               \
    100 /* a loopback connection takes longer only if the backlog is full */

static bool check_name(struct call *c, const char *name)
{
    if (service_name_is_valid(name))
        return true;
    return refuse_param(
        c, "name",
        "the name of a service must have 1 to 63 lower-case letters, "
        "digits, \".\", \"_\" or \"-\", and begin with a letter or "
        "digit");
}

/* ---- the list -------------------------------------------------------------*/

struct service_list_job {
    struct http_job job;
    char name[SERVICE_NAME_SIZE]; /* "": all */
    /* ---- */
    struct service_offer *offers;
    char (*node_names)[NODE_NAME_MAX + 1]; /* one for each offer */
    size_t len;
};

static void list_run(void *arg)
{
    struct service_list_job *list = arg;
    enum err e = directory_list(list->job.daemon->directory,
                                *list->name != '\0' ? list->name : NULL,
                                &list->offers, &list->len);

    list->node_names = calloc(list->len + 1, sizeof *list->node_names);
    if (list->node_names == NULL)
        e = ERR_NOMEM;
    for (size_t i = 0; e == ERR_OK && i < list->len; i++) {
        const struct service_offer *o = &list->offers[i];
        const char *name = hosts_name(list->job.daemon->hosts, &o->node);

        utf8_copy_text(list->node_names[i], sizeof *list->node_names, name,
                       strlen(name));
    }
    job_finish(&list->job, e);
}

static void list_release(void *arg)
{
    struct service_list_job *list = arg;

    free(list->offers);
    free(list->node_names);
}

static void reply_list(struct call *c)
{
    const struct service_list_job *list = c->job;
    json_t *items = json_array();

    for (size_t i = 0; i < list->len; i++) {
        const struct service_offer *o = &list->offers[i];

        items =
            json_push(items, json_pack("{s:s, s:o, s:s, s:b, s:b}", "name",
                                       o->name, "node", json_node_id(&o->node),
                                       "node_name", list->node_names[i], "self",
                                       o->is_self, "online", o->is_online));
    }
    reply_items(c, items, "name node");
}

void handle_service_list(struct call *c)
{
    struct service_list_job *list =
        call_job(c, sizeof *list, list_run, list_release);
    const char *name = uri_param(&c->uri, "name");

    if (list == NULL || (name != NULL && !check_name(c, name)))
        return;
    if (name != NULL)
        snprintf(list->name, sizeof list->name, "%s", name);
    call_run(c, SUBJECT_NODE, reply_list);
}

/* ---- one registration -----------------------------------------------------*/

/* The renewal of a lease does not change the ETag. */
static void registration_etag(const struct registration *r,
                              char out[static ETAG_MAX])
{
    char address[SERVICE_TARGET_SIZE], text[SERVICE_TARGET_SIZE + 24];

    service_target_format(&r->target, address);
    snprintf(text, sizeof text, "%ju %s", (uintmax_t)r->ttl_ms, address);
    etag_of_bytes(text, strlen(text), out);
}

static bool meets_condition(const struct registration *present, void *call)
{
    char etag[ETAG_MAX];

    if (present != NULL)
        registration_etag(present, etag);
    return call_check(call, present != NULL ? etag : NULL);
}

/* Takes ownership of `more`, an object with further fields. */
static void reply_registration(struct call *c, unsigned status,
                               const struct registration *r, json_t *more)
{
    char address[SERVICE_TARGET_SIZE], etag[ETAG_MAX];
    bool has_lease = r->ttl_ms > 0;
    uint64_t expires_ms = clock_wall_ms() + r->expires_ms - clock_mono_ms();

    service_target_format(&r->target, address);
    reply_json(
        c, status,
        json_merge(
            json_pack("{s:s, s:s, s:o, s:o}", "name", r->name, "address",
                      address, "ttl_s",
                      has_lease ? json_u64(r->ttl_ms / 1000) : json_null(),
                      "expires", json_time(has_lease ? expires_ms : 0)),
            more));
    registration_etag(r, etag);
    reply_etag(c, etag, ETAG_PARTIAL);
}

static void reply_unregistered(struct call *c)
{
    reply_problem(c, PROBLEM_SERVICE_NOT_FOUND,
                  "No service \"%s\" is registered on %s.", c->args[0],
                  c->daemon->node->name);
}

/* Returns 0 or an errno. */
static int connect_briefly(int fd, const struct service_target *t)
{
    struct pollfd writable = {.fd = fd, .events = POLLOUT};
    int why = ETIMEDOUT;
    socklen_t len = sizeof why;

    if (connect(fd, &t->sa, t->len) == 0)
        return 0;
    if (errno != EINPROGRESS)
        return errno;
    if (poll(&writable, 1, PROBE_MS) == 1)
        (void)getsockopt(fd, SOL_SOCKET, SO_ERROR, &why, &len);
    return why;
}

/* Returns why a call could not be delivered to the target, or "". */
static const char *probe_target(const struct registry *r,
                                const struct service_target *t)
{
    int fd =
        socket(t->sa.sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    int why = fd >= 0 ? connect_briefly(fd, t) : errno;
    bool is_own = why == 0 && registry_is_own_listener(r, t, fd);
    struct stat st;

    if (fd >= 0)
        close(fd);
    if (why == 0)
        return is_own ? "the address belongs to the node itself" : "";
    if (why == ECONNREFUSED)
        return t->sa.sa_family == AF_UNIX && stat(t->un.sun_path, &st) == 0 &&
                       !S_ISSOCK(st.st_mode)
                   ? "the file is not a socket"
                   : "no program listens at the address";
    if (why == ENOENT)
        return "the socket does not exist, or is hidden from the node";
    return err_text(err_from_errno(why));
}

void handle_service_get(struct call *c)
{
    struct registry *registry = c->daemon->registry;
    struct registration r;
    bool probes = false;

    if (!check_name(c, c->args[0]) || !read_flag(c, "probe", &probes))
        return;
    if (!registry_find(registry, c->args[0], &r))
        reply_unregistered(c);
    else if (!probes)
        reply_registration(c, 200, &r, json_object());
    else
        reply_registration(
            c, 200, &r,
            json_pack("{s:o}", "problem",
                      json_text(probe_target(registry, &r.target))));
}

static bool read_registration(struct call *c, struct registration *out)
{
    struct errmsg em = {0};
    struct json_in in;
    const char *address;
    uint64_t ttl_s = 0;

    if (!check_name(c, c->args[0]) || !json_in_open(&in, c))
        return false;
    snprintf(out->name, sizeof out->name, "%s", c->args[0]);
    address = json_in_text(&in, "address");
    if (service_target_parse(address != NULL ? address : "", &out->target,
                             &em) != ERR_OK)
        json_in_refuse(&in, "address", "%s", em.text);
    json_in_integer(&in, "ttl_s", 1, TTL_MAX_S, &ttl_s);
    out->ttl_ms = ttl_s * 1000;
    return json_in_end(&in);
}

/* After ERR_MISMATCH, meets_condition() has replied. */
static void reply_failure(struct call *c, enum err e)
{
    if (e == ERR_NOT_FOUND)
        reply_unregistered(c);
    else if (e != ERR_MISMATCH)
        reply_err(c, e, SUBJECT_NODE, NULL);
}

void handle_service_put(struct call *c)
{
    char address[SERVICE_TARGET_SIZE];
    struct registration r = {0};
    enum registry_change change;
    enum err e;

    if (!read_registration(c, &r))
        return;
    service_target_format(&r.target, address);
    call_name_change(c, "address=%s", address);
    e = registry_put(c->daemon->registry, &r, meets_condition, c, &change);
    if (e == ERR_INVALID)
        reply_invalid(c, "/address",
                      "the address must not belong to the node itself");
    else if (e == ERR_LIMIT)
        reply_problem(c, PROBLEM_TOO_LARGE,
                      "a node can have at most %d services", SERVICES_MAX);
    else if (e != ERR_OK)
        reply_failure(c, e);
    if (e != ERR_OK)
        return;
    if (change != REGISTRY_REPEATED)
        log_info(LOG_NODE, "service %s: registered", r.name);
    /* Renewals would displace all other lines of the audit log. */
    c->is_audited = change == REGISTRY_REPEATED && r.ttl_ms > 0;
    reply_registration(c, change == REGISTRY_CREATED ? 201 : 200, &r,
                       json_object());
}

void handle_service_delete(struct call *c)
{
    enum err e;

    if (!check_name(c, c->args[0]))
        return;
    e = registry_remove(c->daemon->registry, c->args[0], meets_condition, c);
    if (e != ERR_OK) {
        reply_failure(c, e);
        return;
    }
    log_info(LOG_NODE, "service %s: removed", c->args[0]);
    reply_no_content(c);
}
