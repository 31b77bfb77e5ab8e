/* The findings whose faults a test cannot cause in a running daemon. */
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "daemon_fixture.h"
#include "server/findings/findings.h"
#include "server/http/server.h"

static void serve(struct daemon_fixture *d)
{
    struct errmsg em = {0};

    fixture_open(d, "--http.listen=127.0.0.1:0");
    CHECK_OK(daemon_open_services(d->daemon, &em));
    CHECK_OK(daemon_serve(d->daemon, &em));
}

/* The counters of the healthy daemon, which a test then changes. */
static void read_stats(const struct daemon_fixture *d, struct findings *f)
{
    *f = (struct findings){.stats.job = {.daemon = d->daemon, .node = d->node},
                           .items = json_array()};
    CHECK_OK(stats_read(&f->stats));
}

/* The text of the finding that `check` reports with this code, or "". */
static const char *run_check(struct findings *f, findings_check_fn *check,
                             const char *code)
{
    const json_t *item;
    size_t i;

    json_array_clear(f->items);
    check(f);
    json_array_foreach(f->items, i, item)
    {
        if (strcmp(json_string_value(json_object_get(item, "code")), code) == 0)
            return json_string_value(json_object_get(item, "text"));
    }
    return "";
}

TEST(findings, report_the_faults_in_the_counters)
{
    struct daemon_fixture d;
    struct findings f;

    serve(&d);
    read_stats(&d, &f);

    CHECK_STR(run_check(&f, check_components, "store_failed"), "");
    f.stats.store.health = ERR_IO;
    CHECK_STR(run_check(&f, check_components, "store_failed"),
              err_text(ERR_IO));

    CHECK_STR(run_check(&f, check_discovery, "discovery_failed"), "");
    f.stats.discovery[DISCOVERY_LAN] = (struct discovery_status){
        .state = DISCOVERY_FAILED, .error = "no multicast"};
    CHECK_STR(run_check(&f, check_discovery, "discovery_failed"),
              "failed: no multicast");

    f.stats.home_relay = (struct iroh_status){
        .is_home = true, .state = IROH_CONNECTED, .url = "https://relay.test/"};
    CHECK_STR(run_check(&f, check_addresses, "iroh_relay_throttled"), "");
    f.stats.home_relay.is_throttled = true;
    CHECK_STR(run_check(&f, check_addresses, "iroh_relay_throttled"),
              "https://relay.test/ throttles this node");

    findings_release(&f);
    fixture_close(&d);
}

TEST(findings, report_that_descriptors_run_out)
{
    enum { LIMIT = 200 };
    struct rlimit before, low;
    struct daemon_fixture d;
    int fds[LIMIT];
    struct findings f;
    size_t len = 0;

    serve(&d);
    read_stats(&d, &f);
    CHECK(getrlimit(RLIMIT_NOFILE, &before) == 0);
    low = (struct rlimit){LIMIT, before.rlim_max};
    CHECK(setrlimit(RLIMIT_NOFILE, &low) == 0);
    CHECK_STR(run_check(&f, check_node, "descriptors_exhausted"), "");
    while (metrics_count_fds() < LIMIT - 10)
        CHECK((fds[len++] = dup(STDERR_FILENO)) >= 0);
    CHECK(strstr(run_check(&f, check_node, "descriptors_exhausted"),
                 " of 200 file descriptors are in use") != NULL);

    while (len > 0)
        close(fds[--len]);
    CHECK(setrlimit(RLIMIT_NOFILE, &before) == 0);
    findings_release(&f);
    fixture_close(&d);
}

/* This thread is the loop, so it is blocked while it waits for the response. */
TEST(findings, report_a_blocked_loop)
{
    static const char request[] =
        "GET /api/v1/findings HTTP/1.0\r\nHost: localhost\r\n\r\n";
    const struct timeval limit = {.tv_sec = 60};
    struct daemon_fixture d;
    char response[4096] = "";
    struct addr at;
    int fd;

    serve(&d);
    atomic_fetch_sub(&d.daemon->last_tick_ms, DAEMON_STALLED_MS + 1);
    CHECK_EQ_U64(api_bound(d.daemon->api, &at, 1), 1);
    fd = socket(at.sa.sa_family, SOCK_STREAM, 0);
    CHECK(fd >= 0);
    CHECK(setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit) == 0);
    CHECK(connect(fd, &at.sa, addr_len(&at)) == 0);
    CHECK(write(fd, request, strlen(request)) > 0);
    CHECK(recv(fd, response, sizeof response - 1, MSG_WAITALL) > 0);
    CHECK(strstr(response, "\"code\":\"node_stalled\"") != NULL);
    CHECK(strstr(response, "\"complete\":false") != NULL);
    close(fd);
    fixture_close(&d);
}
