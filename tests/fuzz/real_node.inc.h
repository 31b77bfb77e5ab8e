/* One real node for all inputs, with its REST interface on a Unix socket. It has no peers
 * and no discovery. */
#pragma once

#include <errno.h>
#include <linux/sockios.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "fuzz.h"
#include "raft/process.h"
#include "server/daemon.h"
#include "server/http/server.h"
#include "server/node/node.h"

#define REQUEST_MAX 65536 /* fits into the buffer of a socket */

static struct real_node {
    struct config config;
    struct node *node;
    struct daemon *daemon;
    struct api *api;
    struct buf request, response; /* of the last call */
    int client;
    bool has_response; /* the node has closed the connection */
} real;

/* No input needs to survive a power cut. */
MOCK(fsync);
int __wrap_fsync(int fd)
{
    return 0;
}

MOCK(fdatasync);
int __wrap_fdatasync(int fd)
{
    return 0;
}

/* A member of a cluster starts its own program again as the Raft process. That process has
 * inherited its namespaces, so this runs before the constructor of no_network.inc.h. */
__attribute__((constructor(101))) static void run_raft(int argc, char **argv)
{
    if (argc == 3 && strcmp(argv[1], PROCESS_FLAG) == 0)
        _exit((int)process_run((int)strtol(argv[2], NULL, 10)));
}

static inline void real_close(void)
{
    daemon_stop(real.daemon);
    loop_run(real.node->loop);
    daemon_free(real.daemon);
    config_clear(&real.config);
    buf_clear(&real.request);
    buf_clear(&real.response);
}

/* `more`: settings, ended by NULL. `has_services`: as daemon_open_services(). The caller calls
 * real_close(). */
static inline void real_start(const char *const *more, bool has_services)
{
    char dir[64], listen[64];
    const char *const flags[] = {dir,
                                 listen,
                                 "--p2p.listen=127.0.0.1:0",
                                 "--discovery.mdns.enabled=false",
                                 "--discovery.lan.enabled=false",
                                 "--discovery.dns.enabled=false",
                                 "--store.min_free=0",
                                 "--workers.threads=1",
                                 "--http.threads=1"};
    struct errmsg em = {0};

    log_setup(LOG_OFF, LOG_TEXT);
    snprintf(dir, sizeof dir, "--data_dir=%s/node", fuzz_dir());
    snprintf(listen, sizeof listen, "--http.listen=unix:%s/api", fuzz_dir());
    REQUIRE_OK(config_init(&real.config));
    for (size_t i = 0; i < sizeof flags / sizeof *flags; i++)
        REQUIRE_OK(config_read_flag(&real.config, flags[i], &em));
    for (; *more != NULL; more++)
        REQUIRE_OK(config_read_flag(&real.config, *more, &em));
    REQUIRE_OK(daemon_new(&real.config, &real.daemon, &em));
    if (has_services)
        REQUIRE_OK(daemon_open_services(real.daemon, &em));
    REQUIRE_OK(daemon_serve(real.daemon, &em));
    real.node = real.daemon->node;
    real.api = real.daemon->api;
    buf_init(&real.request, SIZE_MAX);
    buf_init(&real.response, SIZE_MAX);
}

/* A node without images and Raft, until exit. `flag`: one more setting. False: the node is open
 * already. */
static inline bool real_open(const char *flag)
{
    if (real.node != NULL)
        return false;
    real_start((const char *const[]){flag, NULL}, false);
    REQUIRE(atexit(real_close) == 0);
    return true;
}

/* Connect and send; real_finish() must follow. */
static inline void real_send(struct slice request)
{
    struct sockaddr_un to = {.sun_family = AF_UNIX};

    snprintf(to.sun_path, sizeof to.sun_path, "%s/api", fuzz_dir());
    real.client = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    REQUIRE(real.client >= 0);
    REQUIRE(connect(real.client, (struct sockaddr *)&to, sizeof to) == 0);
    (void)!send(real.client, request.ptr, request.len, MSG_NOSIGNAL);
    real.response.len = 0;
    real.has_response = false;
}

static inline void read_response(struct poller *p, void *arg)
{
    uint8_t piece[16384];
    ssize_t got = recv(real.client, piece, sizeof piece, MSG_DONTWAIT);

    if (got > 0)
        REQUIRE_OK(buf_add(&real.response, piece, (size_t)got));
    else if (got == 0 || (errno != EAGAIN && errno != EINTR))
        real.has_response = true;
}

/* End the request. libmicrohttpd misses an end that arrives together with bytes. */
static inline void real_end_request(void)
{
    int unread;

    while (!real.has_response && ioctl(real.client, SIOCOUTQ, &unread) == 0 &&
           unread > 0) {
        sched_yield();
        loop_run_once(real.node->loop, 0);
        read_response(NULL, NULL);
    }
    shutdown(real.client, SHUT_WR);
}

/* Read until the node closes the connection. False: `max_ms` has passed first. Time in which this
 * thread did not run is not counted. */
static inline bool real_wait(uint64_t max_ms)
{
    struct loop *loop = real.node->loop;
    struct poller *p;

    REQUIRE_OK(poller_new(loop, real.client, read_response, NULL, &p));
    poller_want(p, true, false);
    while (!real.has_response && max_ms > 0) {
        uint64_t before_ms = clock_mono_ms();

        loop_run_once(loop, 1);
        max_ms -= clock_mono_ms() != before_ms;
    }
    poller_free(p);
    return real.has_response;
}

/* Read until the node closes the connection. Returns the first status; 0: none. */
static inline unsigned real_finish(void)
{
    REQUIRE(real_wait(UINT64_MAX));
    close(real.client);
    REQUIRE_OK(buf_add_u8(&real.response, '\0'));
    if (--real.response.len == 0)
        return 0;
    REQUIRE(fuzz_starts_with(fuzz_bytes(&real.response), "HTTP/1.1 "));
    return (unsigned)strtoul((const char *)real.response.ptr + 9, NULL, 10);
}

/* A well-formed request; `line` is "METHOD TARGET". Returns the status. */
static inline unsigned real_call(const char *line, struct slice body)
{
    real.request.len = 0;
    REQUIRE_OK(buf_printf(&real.request,
                          "%s HTTP/1.1\r\nHost: localhost\r\n"
                          "Connection: close\r\nAccept: application/json\r\n"
                          "Content-Type: application/json\r\n"
                          "Content-Length: %zu\r\n\r\n",
                          line, body.len));
    REQUIRE_OK(buf_add(&real.request, body.ptr, body.len));
    real_send(fuzz_bytes(&real.request));
    return real_finish();
}

/* What follows the head of the last response. */
static inline struct slice real_body(void)
{
    const uint8_t *end =
        memmem(real.response.ptr, real.response.len, "\r\n\r\n", 4);

    REQUIRE(end != NULL);
    return fuzz_after(fuzz_bytes(&real.response),
                      (size_t)(end - real.response.ptr) + 4);
}
