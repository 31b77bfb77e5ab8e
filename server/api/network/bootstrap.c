/* GET /bootstrap: the id and the UDP port with which another node connects to this one.
 *
 * The client needs no login, so the response contains only what the client could learn by QUIC
 * handshakes with the IP address that it has already reached. */
#include <sys/socket.h>

#include "crypto/ticket.h"
#include "server/api/routes.h"
#include "server/api/status/node.h"
#include "server/http/json.h"
#include "server/http/reply.h"

struct bootstrap_job {
    struct http_job job;
    /* ---- */
    struct addr bound[QUIC_MAX_SOCKETS];
    size_t bound_len;
};

/* The two ends of a TCP connection. */
struct tcp_ends {
    struct addr local, client;
};

static void bootstrap_run(void *arg)
{
    struct bootstrap_job *job = arg;

    job->bound_len =
        node_p2p_bound(job->job.node, job->bound, QUIC_MAX_SOCKETS);
    job_finish(&job->job, ERR_OK);
}

/* Returns false for a call on the Unix socket or from another node. */
static bool read_tcp_ends(const struct call *c, struct tcp_ends *out)
{
    struct addr local, client;
    socklen_t local_len = sizeof local, client_len = sizeof client;
    int fd = call_socket(c);

    return getsockname(fd, &local.sa, &local_len) == 0 &&
           getpeername(fd, &client.sa, &client_len) == 0 &&
           addr_from_sockaddr(&local.sa, &out->local) == ERR_OK &&
           addr_from_sockaddr(&client.sa, &out->client) == ERR_OK;
}

/* Has the request passed a proxy or a NAT? The client then neither knows the local address nor can
 * dial it. */
static bool is_indirect(const struct call *c, const struct tcp_ends *ends)
{
    static const char *const proxy_headers[] = {"Forwarded", "X-Forwarded-For",
                                                "X-Real-IP", "Via"};

    for (size_t i = 0; i < sizeof proxy_headers / sizeof *proxy_headers; i++)
        if (call_header(c, proxy_headers[i]) != NULL)
            return true;
    return addr_is_local(&ends->local) && !addr_is_local(&ends->client);
}

/* Does the socket at `bound` receive the datagrams for `a`? IPv6 sockets receive only IPv6. */
static bool receives(const struct addr *bound, const struct addr *a)
{
    return addr_is_wildcard(bound) ? addr_is_v6(bound) == addr_is_v6(a)
                                   : addr_equal(bound, a);
}

static json_t *add_port(json_t *ports, uint16_t port)
{
    for (size_t i = 0; i < json_array_size(ports); i++)
        if (json_integer_value(json_array_get(ports, i)) == port)
            return ports;
    return json_push(ports, json_integer(port));
}

static void bootstrap_answered(struct call *c)
{
    const struct bootstrap_job *job = c->job;
    struct tcp_ends ends = {0};
    bool is_tcp = read_tcp_ends(c, &ends);
    bool shows_address = is_tcp && !is_indirect(c, &ends);
    json_t *ports = json_array();
    struct node_addr node;
    enum err e = ERR_OK;

    node_addr_init(&node, &c->daemon->node->key.id);
    for (size_t i = 0; i < job->bound_len && e == ERR_OK; i++) {
        struct addr a = ends.local;

        addr_set_port(&a, addr_port(&job->bound[i]));
        if (is_tcp && !receives(&job->bound[i], &a))
            continue;
        ports = add_port(ports, addr_port(&a));
        if (shows_address)
            e = node_addr_add(&node, &a);
    }
    if (e != ERR_OK || ports == NULL)
        reply_err(c, e != ERR_OK ? e : ERR_NOMEM, SUBJECT_NODE, NULL);
    else if (json_array_size(ports) == 0)
        reply_problem(c, PROBLEM_P2P_NOT_LISTENING,
                      "The node has no UDP socket at the address that received "
                      "this request.");
    else
        reply_json(c, 200,
                   json_pack("{s:o, s:O, s:o, s:o}", "id",
                             json_node_id(&node.id), "ports", ports,
                             "addresses", json_addresses(node.addrs, node.len),
                             "ticket", json_node_ticket(&node, TICKET_NODE)));
    json_decref(ports);
}

void handle_bootstrap(struct call *c)
{
    if (call_job(c, sizeof(struct bootstrap_job), bootstrap_run, NULL))
        call_run(c, SUBJECT_NODE, bootstrap_answered);
}
