#include "server/config/config.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "quic/endpoint.h"
#include "test.h"
#include "transfers/transfers.h"

static struct errmsg em;

static void start(struct config *c)
{
    em.text[0] = '\0';
    CHECK_OK(config_init(c));
}

static const char *shown(const struct config *c, const char *name)
{
    static char text[1024];
    struct buf b;

    buf_init(&b, sizeof text);
    CHECK_OK(config_format(c, config_find(name), &b));
    CHECK_OK(buf_add_u8(&b, '\0'));
    memcpy(text, b.ptr, b.len);
    buf_clear(&b);
    return text;
}

/* Set by flag and expect the text to come back in its shortest form. */
static void check_value(const char *flag, const char *name, const char *want)
{
    struct config c;

    start(&c);
    CHECK_OK(config_read_flag(&c, flag, &em));
    CHECK_STR(shown(&c, name), want);
    config_clear(&c);
}

static void check_refused(const char *flag, const char *want)
{
    struct config c;

    start(&c);
    CHECK(config_read_flag(&c, flag, &em) != ERR_OK);
    CHECK_STR(em.text, want);
    config_clear(&c);
}

TEST(config, every_setting_has_a_default_a_help_and_a_name_of_its_own)
{
    struct config c;

    start(&c);
    for (size_t i = 0; i < config_settings_len; i++) {
        const struct setting *s = &config_settings[i];

        CHECK_EQ_U64(config_find(s->name), i);
        CHECK(strlen(s->help) > 10);
        if (strcmp(s->name, "data_dir") != 0)
            CHECK_STR(shown(&c, s->name), s->initial);
    }
    config_clear(&c);
}

TEST(config, defaults_are_those_of_the_modules)
{
    struct config c;
    struct quic_config q;
    struct transfers_config b;

    start(&c);
    quic_config_defaults(&q);
    transfers_config_defaults(&b);
    CHECK_EQ_U64(c.quic.cc, q.cc);
    CHECK_EQ_U64(c.quic.idle_timeout_ms, q.idle_timeout_ms);
    CHECK_EQ_U64(c.quic.keep_alive_ms, q.keep_alive_ms);
    CHECK_EQ_U64(c.quic.handshake_timeout_ms, q.handshake_timeout_ms);
    CHECK_EQ_U64(c.quic.max_conns, q.max_conns);
    CHECK_EQ_U64(c.quic.max_conns_per_ip, q.max_conns_per_ip);
    CHECK_EQ_U64(c.quic.retry_above, q.retry_above);
    CHECK_EQ_U64(c.quic.max_streams, q.max_streams);
    CHECK_EQ_U64(c.quic.stream_window, q.stream_window);
    CHECK_EQ_U64(c.quic.max_stream_window, q.max_stream_window);
    CHECK_EQ_U64(c.quic.conn_window, q.conn_window);
    CHECK_EQ_U64(c.quic.max_conn_window, q.max_conn_window);
    CHECK_EQ_U64(c.quic.max_udp_payload, q.max_udp_payload);
    CHECK_EQ_U64(c.quic.socket_buffer, q.socket_buffer);
    CHECK_EQ_U64(c.transfers.max_serving, b.max_serving);
    CHECK_EQ_U64(c.transfers.max_serving_per_peer, b.max_serving_per_peer);
    CHECK_EQ_U64(c.transfers.max_active, b.max_active);
    CHECK_EQ_U64(c.transfers.max_history, b.max_history);
    CHECK_EQ_U64(c.transfers.connect_timeout_ms, b.connect_timeout_ms);
    CHECK_EQ_U64(c.transfers.stall_timeout_ms, b.stall_timeout_ms);
    config_clear(&c);
}

TEST(config, choices_are_in_the_order_of_their_enums)
{
    struct config c;

    start(&c);
    CHECK_OK(config_read_flag(&c, "--p2p.congestion=bbr", &em));
    CHECK_EQ_U64(c.quic.cc, QUIC_CC_BBR);
    CHECK_OK(config_read_flag(&c, "--log.level=off", &em));
    CHECK_EQ_U64(c.log_level, LOG_OFF);
    CHECK_OK(config_read_flag(&c, "--log.format=json", &em));
    CHECK_EQ_U64(c.log_format, LOG_JSON);
    config_clear(&c);
}

TEST(config, values_of_each_type)
{
    check_value("--http.threads=7", "http.threads", "7");
    check_value("--p2p.socket_buffer=1048576", "p2p.socket_buffer", "1MiB");
    check_value("--p2p.socket_buffer=1MiB", "p2p.socket_buffer", "1MiB");
    check_value("--p2p.socket_buffer=1MB", "p2p.socket_buffer", "1000000");
    check_value("--http.max_upload_bytes=0", "http.max_upload_bytes", "0");
    check_value("--http.max_upload_bytes=2TiB", "http.max_upload_bytes",
                "2TiB");
    check_value("--p2p.idle_timeout=90s", "p2p.idle_timeout", "90s");
    check_value("--p2p.idle_timeout=1500ms", "p2p.idle_timeout", "1500ms");
    check_value("--p2p.idle_timeout=2m", "p2p.idle_timeout", "2m");
    check_value("--p2p.keep_alive=0", "p2p.keep_alive", "0");
    check_value("--http.insecure", "http.insecure", "true");
    check_value("--http.insecure=false", "http.insecure", "false");
    check_value("--node.name=a b", "node.name", "a b");
    check_value("--p2p.listen=127.0.0.1:1, [::1]:2", "p2p.listen",
                "127.0.0.1:1,[::1]:2");
    check_value("--http.allowed_hosts=a,b:1", "http.allowed_hosts", "a,b:1");
    check_value("--http.allowed_hosts=", "http.allowed_hosts", "");
    check_value("--peers.forget_after=168h", "peers.forget_after", "168h");
    check_value("--discovery.dns.servers=", "discovery.dns.servers", "");
    check_value("--discovery.dns.servers=[::1]:53", "discovery.dns.servers",
                "[::1]:53");
    check_value("--discovery.static=a@b:1,c", "discovery.static", "a@b:1,c");
}

TEST(config, a_refusal_says_what_is_allowed)
{
    check_refused("--http.threads=0",
                  "--http.threads: http.threads: '0' is not allowed; the value "
                  "must be a number from 1 "
                  "to 64");
    check_refused("--http.threads=4x",
                  "--http.threads: http.threads: '4x' is not allowed; the "
                  "value must be a number from 1 "
                  "to 64");
    check_refused("--p2p.congestion=reno",
                  "--p2p.congestion: p2p.congestion: 'reno' is not allowed; "
                  "the value must be cubic or bbr");
    check_refused(
        "--p2p.idle_timeout=30",
        "--p2p.idle_timeout: p2p.idle_timeout: '30' is not allowed; the value "
        "must be a duration (such as 1500ms, 30s, 5m, 1h) from 1s to "
        "1h");
    check_refused(
        "--p2p.listen=",
        "--p2p.listen: p2p.listen: '' is not allowed; the value must be 1 "
        "to 8 of ip:port or [ip]:port");
    check_refused("--peers.max_links=3",
                  "--peers.max_links: peers.max_links: '3' is not allowed; the "
                  "value must be a number from 4 to 1000");
    check_refused("--http.threads", "--http.threads needs a value: "
                                    "--http.threads=VALUE");
    check_refused("what",
                  "'what' is not a setting; write settings as --name=value");
}

TEST(config, numbers_do_not_overflow)
{
    struct config c;

    start(&c);
    CHECK_ERR(config_read_flag(
                  &c, "--http.max_upload_bytes=18446744073709551616", &em),
              ERR_INVALID);
    CHECK_ERR(config_read_flag(&c, "--http.max_upload_bytes=99999999TiB", &em),
              ERR_INVALID);
    CHECK_ERR(config_read_flag(&c, "--http.threads=-1", &em), ERR_INVALID);
    CHECK_ERR(config_read_flag(&c, "--http.threads= 1", &em), ERR_INVALID);
    CHECK_ERR(config_read_flag(&c, "--http.threads=", &em), ERR_INVALID);
    config_clear(&c);
}

TEST(config, dashes_in_a_flag_are_underscores)
{
    struct config c;

    start(&c);
    CHECK_OK(config_read_flag(&c, "--data-dir=/a-b", &em));
    CHECK_STR(c.data_dir, "/a-b");
    config_clear(&c);
}

TEST(config, an_unknown_name_gets_the_nearest_one)
{
    check_refused("--http.lisen=127.0.0.1:1",
                  "--http.lisen: unknown setting 'http.lisen'; did you mean "
                  "'http.listen'?");
    check_refused("--threads=1", "--threads: unknown setting 'threads'; did "
                                 "you mean 'http.threads'?");
    check_refused("--data_dir=", "--data_dir: data_dir: '' is not allowed; the "
                                 "value must be a non-empty string");
    check_refused("--port=1", "--port: unknown setting 'port'; firnd "
                              "--help-settings lists them");
    check_refused("--quantum.flux=1",
                  "--quantum.flux: unknown setting 'quantum.flux'; firnd "
                  "--help-settings lists them");
}

TEST(config, variables_are_read_and_unknown_ones_warned_of)
{
    static const char *const env[] = {"HOME=/x",
                                      "FIRN_URL=http://x",
                                      "PATH=/bin",
                                      "FIRN_HTTP_LISTN=127.0.0.1:1",
                                      "FIRN_HTTP_MAX_CONNECTIONS_PER_IP=9",
                                      NULL};
    static const char *const bad[] = {"FIRN_LOG_LEVEL=info\r", NULL};
    struct config_warnings w = {0};
    struct config c;

    start(&c);
    CHECK_OK(config_read_env(&c, env, &w, &em));
    CHECK_EQ_U64(c.http_max_connections_per_ip, 9);
    CHECK_EQ_U64(w.len, 1);
    CHECK_STR(w.at[0].text,
              "environment variable FIRN_HTTP_LISTN is ignored: unknown "
              "setting 'http.listn'; did you mean 'http.listen'?");
    CHECK_ERR(config_read_env(&c, bad, &w, &em), ERR_INVALID);
    CHECK_STR(em.text,
              "environment variable FIRN_LOG_LEVEL: log.level: "
              "'info\\x0D' is not allowed; the value must be debug, info, "
              "warn, error or off");
    config_clear(&c);
}

TEST(config, variables_of_a_kubernetes_service_share_one_warning)
{
    static const char *const env[] = {"FIRN_SERVICE_HOST=10.43.0.9",
                                      "FIRN_SERVICE_PORT=8420",
                                      "FIRN_SERVICE_PORT_HTTP=8420",
                                      "FIRN_PORT=tcp://10.43.0.9:8420",
                                      "FIRN_PORT_8420_TCP=tcp://10.43.0.9:8420",
                                      "FIRN_PORT_8420_TCP_PROTO=tcp",
                                      "FIRN_PORT_8420_TCP_PORT=8420",
                                      "FIRN_PORT_8420_TCP_ADDR=10.43.0.9",
                                      NULL};
    struct config_warnings w = {0};
    struct config c;

    start(&c);
    CHECK_OK(config_read_env(&c, env, &w, &em));
    CHECK_OK(config_check(&c, &em));
    CHECK_EQ_U64(w.len, 1);
    CHECK_STR(w.at[0].text,
              "environment variables that are not settings are ignored: "
              "FIRN_SERVICE_HOST, FIRN_SERVICE_PORT, FIRN_SERVICE_PORT_HTTP, "
              "FIRN_PORT, FIRN_PORT_8420_TCP, FIRN_PORT_8420_TCP_PROTO, "
              "FIRN_PORT_8420_TCP_PORT, FIRN_PORT_8420_TCP_ADDR");
    config_clear(&c);
}

TEST(config, warnings_are_bounded)
{
    const char *env[101] = {0};
    struct config_warnings w = {0};
    struct config c;

    for (size_t i = 0; i < 100; i++)
        env[i] = i % 2 ? "FIRN_HTTP_LISTN=x" : "FIRN_QUANTUM_FLUX=x";
    start(&c);
    CHECK_OK(config_read_env(&c, env, &w, &em));
    CHECK_EQ_U64(w.len, CONFIG_MAX_WARNINGS);
    CHECK(strstr(w.at[w.len - 1].text, "FIRN_QUANTUM_FLUX") != NULL);
    config_clear(&c);
}

/* Each setting, as a compose file hands on `FIRN_X: ${X}` without an X. */
TEST(config, an_empty_variable_counts_as_not_set_where_empty_is_no_value)
{
    for (size_t i = 0; i < config_settings_len; i++) {
        const struct setting *s = &config_settings[i];
        char name[CONFIG_ENV_SIZE], var[CONFIG_ENV_SIZE + 1];
        const char *const env[] = {var, NULL};
        struct config_warnings w = {0};
        struct config c;

        config_env_name(s, name);
        snprintf(var, sizeof var, "%s=", name);
        start(&c);
        CHECK_OK(config_read_env(&c, env, &w, &em));
        CHECK_OK(config_check(&c, &em));
        CHECK_EQ_U64(w.len, 0);
        if (strcmp(s->name, "data_dir") != 0)
            CHECK_STR(shown(&c, s->name), s->initial);
        else
            CHECK(*c.data_dir != '\0');
        config_clear(&c);
    }
}

TEST(config, an_empty_variable_empties_a_value_but_no_protection)
{
    static const char yaml[] = "cluster.secret: s\nhttp.allowed_hosts: [a]\n"
                               "access.peers: members\ntrust.publishers: k\n";
    static const char *const env[] = {
        "FIRN_CLUSTER_SECRET=", "FIRN_HTTP_ALLOWED_HOSTS=",
        "FIRN_ACCESS_PEERS=", "FIRN_TRUST_PUBLISHERS=", NULL};
    struct config_warnings w = {0};
    struct config c;

    start(&c);
    CHECK_OK(config_read_yaml(&c, "f.yaml", yaml, strlen(yaml), &em));
    CHECK_OK(config_read_env(&c, env, &w, &em));
    CHECK_STR(c.cluster_secret, "s");
    CHECK_EQ_U64(c.access_peers.len, 1);
    CHECK_EQ_U64(c.trust_publishers.len, 1);
    CHECK_EQ_U64(c.http_allowed_hosts.len, 0);
    CHECK_EQ_U64(w.len, 4);
    CHECK_STR(
        w.at[0].text,
        "environment variable FIRN_CLUSTER_SECRET is empty, so the node keeps "
        "the value of cluster.secret in f.yaml:1");
    CHECK(strstr(w.at[1].text, "overrides") != NULL);
    CHECK_OK(config_read_flag(&c, "--trust.publishers=", &em));
    CHECK_EQ_U64(c.trust_publishers.len, 0);
    config_warn_slips(&c, &w);
    CHECK_EQ_U64(w.len, 5);
    config_clear(&c);
}

TEST(config, slips_get_a_warning)
{
    static const char yaml[] =
        "trust.publishers:\ncluster.secret: \"s\\r\"\n"
        "node.labels: [a=1 b=2, site=x, Site=y, url=h?q=1, room=big hall]\n";
    static const char *const expected[] = {
        "trust.publishers is given without", "invisible",
        "'a=1 b=2' is one label", "differ only in case"};
    struct config_warnings w = {0};
    struct config c;

    start(&c);
    CHECK_OK(config_read_yaml(&c, "f.yaml", yaml, strlen(yaml), &em));
    config_warn_slips(&c, &w);
    CHECK_EQ_U64(w.len, 4);
    for (size_t i = 0; i < 4; i++)
        CHECK(strstr(w.at[i].text, expected[i]) != NULL);
    config_clear(&c);
}

TEST(config, the_later_source_wins_and_is_remembered)
{
    static const char yaml[] = "http:\n  threads: 3\nlog.level: warn\n";
    static const char *const env[] = {"FIRN_HTTP_THREADS=5", NULL};
    struct config_warnings w = {0};
    struct config c;
    size_t threads = config_find("http.threads");
    size_t level = config_find("log.level");

    start(&c);
    CHECK_EQ_U64(c.origin[threads].source, CONFIG_DEFAULT);
    CHECK(c.origin[threads].where == NULL);
    CHECK_OK(config_read_yaml(&c, "f.yaml", yaml, strlen(yaml), &em));
    CHECK_EQ_U64(c.http_threads, 3);
    CHECK_STR(c.origin[threads].where, "f.yaml:2");
    CHECK_OK(config_read_env(&c, env, &w, &em));
    CHECK_EQ_U64(c.http_threads, 5);
    CHECK_OK(config_read_flag(&c, "--http.threads=6", &em));
    CHECK_EQ_U64(c.http_threads, 6);
    CHECK_EQ_U64(c.origin[threads].source, CONFIG_FLAG);
    CHECK_STR(c.origin[threads].where, "--http.threads");
    CHECK_EQ_U64(c.origin[level].source, CONFIG_FILE);
    CHECK_STR(c.origin[level].where, "f.yaml:3");
    config_clear(&c);
}

TEST(config, others_reach_the_node_only_when_that_is_wanted)
{
    struct config c;

    start(&c);
    CHECK_OK(config_check(&c, &em));
    CHECK_OK(config_read_flag(&c, "--http.listen=0.0.0.0:80", &em));
    CHECK_ERR(config_check(&c, &em), ERR_INVALID);
    CHECK(strstr(em.text, "http.insecure=true") != NULL);
    CHECK_OK(config_read_flag(&c, "--http.insecure", &em));
    CHECK_OK(config_check(&c, &em));
    CHECK_OK(config_read_flag(&c, "--p2p.stream_window=64MiB", &em));
    CHECK_ERR(config_check(&c, &em), ERR_INVALID);
    config_clear(&c);
}

TEST(config, a_secret_is_shown_to_nobody)
{
    size_t at = config_find("cluster.secret");
    struct config c;
    struct buf text;

    CHECK_OK(config_init(&c));
    buf_init(&text, 100);
    CHECK_OK(config_format(&c, at, &text));
    CHECK_EQ_U64(text.len, 0);
    CHECK_OK(config_set(&c, "cluster.secret", "sesame", CONFIG_ENV, "X", NULL));
    CHECK_STR(c.cluster_secret, "sesame");
    CHECK_OK(config_format(&c, at, &text));
    CHECK_MEM(text.ptr, text.len, "(hidden)", 8);
    buf_clear(&text);
    config_clear(&c);
}

TEST(config, the_reference_page_is_up_to_date)
{
    size_t want_len, len;
    uint8_t *want =
        test_read_file(FIRN_SOURCE "/docs/reference/settings.md", &want_len);
    char *text = NULL;
    FILE *f = open_memstream(&text, &len);

    config_help_markdown(f);
    fclose(f);
    CHECK_MEM(text, len, want, want_len);
    free(text);
    free(want);
}

static void check_settings_with(unsigned flags, const char *want)
{
    struct buf names;

    buf_init(&names, SIZE_MAX);
    for (size_t i = 0; i < config_settings_len; i++)
        if (config_settings[i].flags == flags)
            CHECK_OK(buf_printf(&names, "%s ", config_settings[i].name));
    CHECK_OK(buf_add_u8(&names, '\0'));
    CHECK_STR((const char *)names.ptr, want);
    buf_clear(&names);
}

/* An administrator of any member can change a shared setting on all members, so each addition to
 * these lists needs a decision. */
TEST(config, only_these_settings_are_shared)
{
    check_settings_with(SETTING_SHARED,
                        "nbd.max_connections audit.max_bytes events.history "
                        "events.max_clients events.backlog events.heartbeat "
                        "p2p.threads p2p.thread_rate "
                        "docs.report_interval import.max_size import.lease "
                        "store.max_open blobs.max_size workers.threads "
                        "metrics.max_peers ");
    check_settings_with(
        SETTING_SHARED | SETTING_LIVE,
        "p2p.networks "
        "peers.max_links peers.ping_interval peers.dead_after "
        "peers.retry_max peers.connect_timeout peers.forget_after "
        "peers.reconnect topology.interval cluster.expire_after "
        "files.copies "
        "images.prefetch images.grace store.quota store.min_free "
        "store.eviction store.scrub_interval transfers.max_concurrent "
        "transfers.compression transfers.history transfers.max_attempts "
        "transfers.connect_timeout transfers.stall_timeout "
        "limits.upload limits.download limits.per_peer_upload "
        "limits.per_peer_download limits.exempt_local "
        "serve.max_requests serve.max_requests_per_peer log.level "
        "log.format log.max_bytes log.ship_level log.held_max_bytes ");
    check_settings_with(SETTING_LIVE, "");
}

/* A node with trust.publishers applies shared settings too. */
TEST(config, no_shared_setting_names_a_path_or_an_address_or_grants_access)
{
    static const char *const local[] = {"trust.", "access.", "http."};

    for (size_t i = 0; i < config_settings_len; i++) {
        const struct setting *s = &config_settings[i];
        bool must_be_local = s->type == SETTING_TEXT ||
                             s->type == SETTING_TEXTS ||
                             s->type == SETTING_ADDRS;

        for (size_t k = 0; k < sizeof local / sizeof *local; k++)
            must_be_local |= strncmp(s->name, local[k], strlen(local[k])) == 0;
        if (must_be_local)
            CHECK_STR(s->flags & SETTING_SHARED ? s->name : "", "");
    }
}
