#include "server/http/accounts.h"

#include <errno.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/addr.h"
#include "base/log.h"

#define DEFAULT_OVERFLOW_UID 65534

struct accounts {
    uid_t own;
    uid_t overflow; /* stands for every account outside this user namespace */

    pthread_mutex_t lock;
    int netlink; /* stays open, so that a lack of descriptors locks nobody out; -1: none */
    uint32_t sequence;
};

static uid_t read_overflow_uid(void)
{
    FILE *f = fopen("/proc/sys/kernel/overflowuid", "re");
    char text[16];
    uid_t uid = DEFAULT_OVERFLOW_UID;

    if (f == NULL)
        return uid;
    if (fgets(text, sizeof text, f) != NULL)
        uid = (uid_t)strtoul(text, NULL, 10);
    fclose(f);
    return uid;
}

enum err accounts_new(struct accounts **out)
{
    struct accounts *a = calloc(1, sizeof *a);

    if (a == NULL)
        return ERR_NOMEM;
    a->own = geteuid();
    a->overflow = read_overflow_uid();
    pthread_mutex_init(&a->lock, NULL);
    a->netlink = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK,
                        NETLINK_SOCK_DIAG);
    if (a->netlink < 0)
        log_warn(LOG_HTTP,
                 "cannot identify the accounts of local clients: %s; curl "
                 "needs a token, and a browser needs `sudo firn dashboard`",
                 err_text(err_from_errno(errno)));
    *out = a;
    return ERR_OK;
}

void accounts_free(struct accounts *a)
{
    if (a == NULL)
        return;
    if (a->netlink >= 0)
        close(a->netlink);
    pthread_mutex_destroy(&a->lock);
    free(a);
}

/* ---- the query ----------------------------------------------------------*/

static void copy_endpoint(const struct addr *a, uint32_t ip[static 4],
                          uint16_t *port)
{
    if (addr_is_v6(a))
        memcpy(ip, &a->in6.sin6_addr, sizeof a->in6.sin6_addr);
    else
        ip[0] = a->in.sin_addr.s_addr;
    *port = htons(addr_port(a));
}

/* The request for the socket at the other end of `fd`. A query for IPv4 also finds an IPv6 socket
 * that has connected to a mapped address. Returns false if the connection has been reset. */
static bool describe_client(int fd, struct inet_diag_req_v2 *out)
{
    struct addr client, server;
    socklen_t client_len = sizeof client, server_len = sizeof server;

    if (getpeername(fd, &client.sa, &client_len) != 0 ||
        getsockname(fd, &server.sa, &server_len) != 0)
        return false;
    *out = (struct inet_diag_req_v2){
        .sdiag_family = (uint8_t)client.sa.sa_family,
        .sdiag_protocol = IPPROTO_TCP,
        .id.idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}};
    copy_endpoint(&client, out->id.idiag_src, &out->id.idiag_sport);
    copy_endpoint(&server, out->id.idiag_dst, &out->id.idiag_dport);
    return true;
}

/* The kernel queues its response before send() returns. The lock must be held. */
static bool query_kernel(struct accounts *a,
                         const struct inet_diag_req_v2 *wanted,
                         struct inet_diag_msg *out)
{
    const struct {
        struct nlmsghdr head;
        struct inet_diag_req_v2 body;
    } request = {{.nlmsg_len = sizeof request,
                  .nlmsg_type = SOCK_DIAG_BY_FAMILY,
                  .nlmsg_flags = NLM_F_REQUEST,
                  .nlmsg_seq = ++a->sequence},
                 *wanted};
    struct {
        struct nlmsghdr head;
        struct inet_diag_msg body;
    } response; /* recv() discards the attributes that follow */
    ssize_t len;

    if (send(a->netlink, &request, sizeof request, 0) < 0)
        return false;
    do
        len = recv(a->netlink, &response, sizeof response, 0);
    while (len >= (ssize_t)sizeof response.head &&
           response.head.nlmsg_seq != a->sequence);
    if (len != sizeof response ||
        response.head.nlmsg_type != SOCK_DIAG_BY_FAMILY)
        return false;
    *out = response.body;
    return true;
}

/* A socket that its process has closed has no inode, and reports uid 0. If the client's socket no
 * longer exists, the kernel describes a later socket or a listener with the same port instead. */
static bool is_open_client(const struct inet_diag_msg *s)
{
    return s->idiag_inode != 0 &&
           (s->idiag_state == TCP_ESTABLISHED ||
            s->idiag_state == TCP_FIN_WAIT1 || s->idiag_state == TCP_FIN_WAIT2);
}

enum account accounts_find(struct accounts *a, int fd)
{
    struct inet_diag_req_v2 wanted;
    struct inet_diag_msg found;
    bool is_found;

    if (!describe_client(fd, &wanted))
        return ACCOUNT_UNKNOWN;
    pthread_mutex_lock(&a->lock);
    is_found = query_kernel(a, &wanted, &found);
    pthread_mutex_unlock(&a->lock);
    /* After a reset during the query, another connection could have had the same ports. */
    if (!is_found || !is_open_client(&found) || !describe_client(fd, &wanted))
        return ACCOUNT_UNKNOWN;
    return found.idiag_uid != a->overflow &&
                   (found.idiag_uid == 0 || found.idiag_uid == a->own)
               ? ACCOUNT_OWN
               : ACCOUNT_OTHER;
}
