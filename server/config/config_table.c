/* The table of settings, and its help. Its order is the order of the reference page.
 *
 * To add a setting: a field in struct config, or in the config struct of the module
 * that uses it, and a line here. Then: firnd --help-settings=markdown
 * >docs/settings.md */
#include "server/config/config.h"

#include <string.h>

#define KIB UINT64_C(1024)
#define MIB (1024 * KIB)
#define GIB (1024 * MIB)
#define SECOND UINT64_C(1000)
#define MINUTE (60 * SECOND)
#define HOUR (60 * MINUTE)

/* What all types have in common. */
#define SETTING(name_, type_, field, initial_, help_)                          \
    .name = name_, .type = type_, .offset = offsetof(struct config, field),    \
    .size = sizeof((struct config *)0)->field, .initial = initial_,            \
    .help = help_

#define TEXT(name, field, initial, help)                                       \
    {SETTING(name, SETTING_TEXT, field, initial, help)}
#define REQUIRED_TEXT(name, field, initial, help)                              \
    {SETTING(name, SETTING_TEXT, field, initial, help), .min = 1}
#define SECRET(name, field, initial, help)                                     \
    {SETTING(name, SETTING_TEXT, field, initial, help), .is_secret = true}
#define TEXTS(name, field, initial, help)                                      \
    {SETTING(name, SETTING_TEXTS, field, initial, help)}
#define ADDRS(name, field, initial, min_, help)                                \
    {SETTING(name, SETTING_ADDRS, field, initial, help), .min = min_}
#define LISTEN(name, field, initial, help)                                     \
    {SETTING(name, SETTING_ADDRS, field, initial, help), .min = 1,             \
     .takes_socket = true}
#define BOOL(name, field, initial, help)                                       \
    {SETTING(name, SETTING_BOOL, field, initial, help)}
#define CHOICE(name, field, initial, choices_, help)                           \
    {SETTING(name, SETTING_CHOICE, field, initial, help), .choices = choices_}
#define NUMBER(name, type, field, initial, min_, max_, help)                   \
    {SETTING(name, type, field, initial, help), .min = min_, .max = max_}
#define INT(name, field, initial, min, max, help)                              \
    NUMBER(name, SETTING_INT, field, initial, min, max, help)
#define SIZE(name, field, initial, min, max, help)                             \
    NUMBER(name, SETTING_SIZE, field, initial, min, max, help)
#define DURATION(name, field, initial, min, max, help)                         \
    NUMBER(name, SETTING_DURATION, field, initial, min, max, help)

const struct setting config_settings[] = {
    REQUIRED_TEXT("data_dir", data_dir, "~/.local/share/firn",
                  "directory of the key, the database and the blobs; the "
                  "default of root is /var/lib/firn"),
    TEXT("node.name", node_name, "",
         "name of the node shown to people; empty: the name of the machine"),
    TEXTS("node.labels", node_labels, "",
          "labels of this machine, as site=berlin,rack=a, by which copies of "
          "images are placed"),

    LISTEN("http.listen", http_listen, "127.0.0.1:8420",
           "addresses that serve REST and the dashboard; port 0: the system "
           "chooses a port. unix:/PATH is a Unix socket: who may open the file "
           "may do everything. Where systemd makes a directory for the node "
           "(RuntimeDirectory=), the default has a socket in it too"),
    BOOL("http.insecure", http_insecure, "false",
         "serve addresses in http.listen that other machines can reach without "
         "TLS and, until there is a password, without a login; false: both are "
         "needed there"),
    BOOL("http.local_trust", http_local_trust, "false",
         "let everybody on this machine use the loopback addresses in "
         "http.listen without a login, also when there is a password. With a "
         "proxy on this machine that is everybody whom the proxy lets in"),
    DURATION("http.session_timeout", http_session_timeout_ms, "12h", SECOND,
             30 * 24 * HOUR,
             "end a login in a browser that was not used for this long"),
    TEXT("http.tls_cert", http_tls_cert, "",
         "file with the certificate for TLS in PEM, and those of its issuers; "
         "empty: the node makes its own"),
    TEXT("http.tls_key", http_tls_key, "",
         "file with the key of http.tls_cert in PEM; empty: the same file"),
    INT("http.threads", http_threads, "4", 1, 64,
        "number of HTTP threads for each address in http.listen"),
    INT("http.max_connections", http_max_connections, "4096", 8, 1000000,
        "maximum number of HTTP connections for each address in http.listen; "
        "above it a new connection closes the one that was idle for the "
        "longest time"),
    INT("http.max_connections_per_ip", http_max_connections_per_ip, "2048", 1,
        1000000,
        "maximum number of HTTP connections from one client address; above "
        "it a new connection closes the one that was idle for the longest "
        "time"),
    INT("http.max_idle_connections", http_max_idle_connections, "256", 0,
        1000000,
        "number of open HTTP connections above which each one is closed "
        "after its answer, because an idle connection keeps its buffer"),
    SIZE("http.connection_memory", http_connection_memory, "128KiB", 64 * KIB,
         16 * MIB,
         "size of the buffer of an HTTP connection; a larger buffer makes "
         "uploads faster"),
    DURATION("http.idle_timeout", http_idle_timeout_ms, "1m", SECOND, HOUR,
             "close an HTTP connection that receives no complete request, or "
             "no more data of a body, for this long"),
    DURATION("http.request_timeout", http_request_timeout_ms, "30s", SECOND,
             24 * HOUR,
             "answer a request with 504 if the node needs longer than this"),
    DURATION("http.drain_timeout", http_drain_timeout_ms, "10s", 0, HOUR,
             "time that running HTTP requests get to finish when the node "
             "stops"),
    TEXTS("http.allowed_hosts", http_allowed_hosts, "",
          "names that requests may have in Host, besides localhost and the "
          "addresses of this machine"),
    TEXTS("http.allowed_origins", http_allowed_origins, "",
          "origins (https://host:port) of other web sites whose pages may "
          "use this node"),
    SIZE("http.max_upload_bytes", http_max_upload_bytes, "0", 0, UINT64_MAX,
         "refuse uploads over HTTP that are larger than this; 0: no limit"),
    SIZE("http.max_json_bytes", http_max_json_bytes, "64KiB", KIB, 16 * MIB,
         "refuse JSON bodies that are larger than this"),

    SIZE("audit.max_bytes", audit_max_bytes, "32MiB", 64 * KIB, 64 * GIB,
         "size of the record of who changed what (`firn audit`); the oldest "
         "lines are deleted when it is reached"),

    INT("events.history", events_history, "16384", 64, 1000000,
        "number of events kept for clients that reconnect"),
    INT("events.max_clients", events_max_clients, "2048", 1, 100000,
        "maximum number of open event streams"),
    SIZE("events.backlog", events_backlog, "1MiB", 16 * KIB, 64 * MIB,
         "disconnect the client of an event stream when this many bytes wait "
         "for it"),
    DURATION("events.heartbeat", events_heartbeat_ms, "15s", SECOND, HOUR,
             "interval between comment lines on an event stream, which show "
             "that it still works"),

    BOOL("p2p.enabled", p2p_enabled, "true",
         "connect to other nodes; false: no UDP socket and no discovery, "
         "blobs and tags are served over HTTP only"),
    ADDRS("p2p.listen", p2p_listen, "0.0.0.0:8421,[::]:8421", 1,
          "UDP addresses for other nodes; port 0: the system chooses a port"),
    TEXTS(
        "p2p.advertise", p2p_advertise, "",
        "up to 8 addresses, as IP or IP:PORT, that come first in invitations, "
        "tickets and node records, such as the public address behind 1:1 NAT"),
    BOOL("p2p.port_mapping", p2p_port_mapping, "false",
         "ask the router by UPnP for a port that leads to this node"),
    CHOICE("p2p.congestion", quic.cc, "cubic", "cubic|bbr",
           "algorithm of congestion control for data sent to other nodes: bbr "
           "is faster on paths that lose packets without being full, but "
           "shares a path badly with other programs"),
    BOOL("p2p.bbr_on_lossy_paths", quic.bbr_on_lossy, "true",
         "with p2p.congestion=cubic: use bbr, and two connections for each "
         "transfer, to addresses to which packets got lost in the last hour "
         "although the path was not full, or a round trip took 100 ms or more"),
    DURATION("p2p.idle_timeout", quic.idle_timeout_ms, "30s", SECOND, HOUR,
             "close a QUIC connection on which nothing was received for this "
             "long"),
    DURATION("p2p.keep_alive", quic.keep_alive_ms, "10s", 0, HOUR,
             "send a ping on a QUIC connection that was silent for this "
             "long; 0: never"),
    DURATION("p2p.handshake_timeout", quic.handshake_timeout_ms, "10s", SECOND,
             10 * MINUTE,
             "give up the handshake of a QUIC connection after this time"),
    INT("p2p.max_connections", quic.max_conns, "1024", 1, 100000,
        "maximum number of QUIC connections, incoming and outgoing"),
    INT("p2p.max_connections_per_ip", quic.max_conns_per_ip, "256", 1, 100000,
        "maximum number of incoming QUIC connections from one IP address"),
    INT("p2p.retry_above", quic.retry_above, "64", 0, 100000,
        "number of unfinished incoming handshakes above which a new client "
        "must first prove its address"),
    INT("p2p.max_streams", quic.max_streams, "100", 1, 65535,
        "maximum number of streams that a peer may open on one QUIC "
        "connection"),
    SIZE("p2p.stream_window", quic.stream_window, "2MiB", 16 * KIB, GIB,
         "initial receive window of a QUIC stream"),
    SIZE("p2p.max_stream_window", quic.max_stream_window, "8MiB", 16 * KIB, GIB,
         "largest receive window of a QUIC stream"),
    SIZE("p2p.connection_window", quic.conn_window, "4MiB", 16 * KIB, GIB,
         "initial receive window of a QUIC connection"),
    SIZE("p2p.max_connection_window", quic.max_conn_window, "16MiB", 16 * KIB,
         GIB, "largest receive window of a QUIC connection"),
    SIZE("p2p.max_udp_payload", quic.max_udp_payload, "65000", 1200, 65527,
         "largest datagram that path MTU discovery tries"),
    SIZE("p2p.socket_buffer", quic.socket_buffer, "8MiB", 64 * KIB, GIB,
         "size of the kernel buffers of each UDP socket, one for each "
         "direction"),

    INT("peers.max_links", peers.max_links, "32", 4, 1000,
        "number of peers to which the node connects automatically, besides "
        "those that an operator added"),
    DURATION("peers.ping_interval", peers.ping_ms, "4s", 100, HOUR,
             "send a ping to a peer that was silent for this long; a large "
             "cluster uses longer intervals"),
    DURATION("peers.dead_after", peers.dead_ms, "12s", 200, HOUR,
             "close the connection to a peer from which nothing was received "
             "for this long"),
    DURATION("peers.retry_max", peers.retry_max_ms, "8s", 500, HOUR,
             "longest pause between two attempts to connect to a peer"),
    DURATION("peers.connect_timeout", peers.dial_ms, "5s", 100, 10 * MINUTE,
             "give up an attempt to connect to a peer after this time"),
    DURATION("peers.forget_after", peers.forget_ms, "168h", MINUTE, 8760 * HOUR,
             "delete a peer that was neither connected nor discovered for "
             "this long"),
    BOOL("peers.reconnect", peers.is_reconnect_on, "true",
         "connect to known peers automatically; false: only on request"),
    DURATION("topology.interval", peers.links_ms, "5s", 500, 10 * MINUTE,
             "interval at which the node publishes its links to other nodes; "
             "a large cluster uses longer intervals"),

    TEXTS(
        "discovery.static", discovery_static, "",
        "peers that are always known: ID@ip:port, ID@host:port, ID, or a "
        "ticket. host:port without an id means all nodes at the addresses of "
        "that name that have the same cluster.secret; without a secret, those "
        "that have none either and a private address"),
    BOOL("discovery.mdns.enabled", discovery_mdns_enabled, "true",
         "find peers on the local network through avahi-daemon, and let them "
         "find this node"),
    BOOL("discovery.lan.enabled", discovery_lan_enabled, "true",
         "find stock iroh endpoints on the local network by iroh's "
         "multicast, and let them find this node"),
    INT("discovery.lan.port", discovery_lan_port, "5353", 1, 65535,
        "UDP port of iroh's multicast"),
    BOOL("discovery.dns.enabled", discovery_dns_enabled, "false",
         "look up addresses of known node ids in the DNS"),
    TEXTS("discovery.dns.domains", discovery_dns_domains, "",
          "domains in which the DNS has node ids, as _iroh.<id>.<domain>"),
    ADDRS("discovery.dns.servers", discovery_dns_servers, "", 0,
          "DNS servers that are asked for node ids; empty: those of the "
          "system"),
    BOOL("discovery.exchange.enabled", peers.is_exchange_on, "true",
         "tell peers about other peers, and use what they tell"),

    TEXT("discovery.dns.publish", discovery_dns_publish, "",
         "domain into which the node writes its addresses, at "
         "_iroh.<id>.<domain>; others find them by discovery.dns.domains"),
    ADDRS("discovery.dns.update_server", discovery_dns_update_server, "", 0,
          "DNS server that takes them (RFC 2136)"),
    TEXT("discovery.dns.update_key", discovery_dns_update_key, "",
         "file with the key for it, as `tsig-keygen` prints it"),
    SECRET("cluster.secret", cluster_secret, "",
           "nodes with the same secret share documents of the cluster, such as "
           "metadata and node-state, everywhere; nodes without a secret "
           "share them on the local network only. Set it in the file or the "
           "environment, because other users can see flags"),
    INT("cluster.voters", cluster_voters, "3", 1, 5,
        "number of members that vote on each change of the keys of firn kv: 1, "
        "3 or 5. With fewer members there are fewer, always an odd number"),
    DURATION("cluster.replace_after", cluster_replace_after_ms, "10m", SECOND,
             30 * 24 * HOUR,
             "a voter that is gone for this long gives its vote to another "
             "member"),
    INT("cluster.max_feature_level", cluster_max_feature_level, "0", 0, 1000,
        "keeps the cluster at this feature level, so that nodes of an older "
        "version can still join and an upgrade can be undone; 0: no limit. It "
        "does not lower a level that the cluster has reached"),
    TEXTS(
        "access.peers", access_peers, "",
        "who may read the blobs and documents of this node: anyone who knows a "
        "hash or the id of a document, members of the cluster, or the nodes "
        "with these ids. A ticket opens what it names to everybody. Empty: "
        "members in a cluster of firn cluster new, else anyone. A value set by "
        "PUT /access takes precedence"),
    CHOICE(
        "access.calls", access_calls, "operator", "none|viewer|operator",
        "what other members of the cluster may do here at most for their "
        "users, who then see this node in their dashboard and by firn "
        "--node. This node believes what a member says of the user's rights"),
    CHOICE("relay.serve", relay_serve, "members", "members|none",
           "who may reach other members of the cluster through this node. It "
           "passes what they send, and cannot read it"),
    CHOICE("relay.first", relay_first, "members", "members|https",
           "what is tried first when no address of a peer answers: the way "
           "through other members, or HTTPS to the peer itself"),
    BOOL("relay.tcp", relay_tcp, "true",
         "take connections by HTTPS at the addresses of p2p.listen too, from "
         "machines that no UDP reaches"),
    ADDRS("relay.listen", relay_listen, "", 0,
          "more addresses for such connections, as 0.0.0.0:443"),
    TEXTS("relay.https", relay_https, "",
          "where this node connects when no UDP gets through, besides the "
          "known addresses, as https://hub.example"),
    SIZE("relay.max_speed", relay_max_speed, "0", 0, 16 * GIB,
         "bytes per second that this node passes for others; 0: no limit"),
    DURATION("docs.report_interval", docs_report_interval_ms, "1m", SECOND,
             24 * HOUR,
             "interval at which the node writes its state into the document "
             "node-state; it also does so after a change"),

    BOOL("images.prefetch", images_prefetch, "false",
         "when a machine starts from an image of this node, fetch the one from "
         "which a machine usually starts next; three times make a habit"),
    DURATION("images.grace", images_grace_ms, "10m", SECOND, 30 * 24 * HOUR,
             "a machine that is gone for this long is replaced as a holder of "
             "images, and a copy that is not needed is kept for this long"),

    SIZE("store.quota", store.quota, "0", 0, INT64_MAX,
         "maximum number of bytes that all blobs take together; when it is "
         "reached, by-products are deleted, the least recently used first, and "
         "then blobs are refused; 0: no limit"),
    SIZE("store.min_free", store.min_free, "0", 0, INT64_MAX,
         "number of bytes of the disk that blobs leave free, in the same way; "
         "0: 5 % of the disk, but at most 1 GiB"),
    CHOICE("store.eviction", store.policy, "lru", "lru|lfu",
           "which by-products are deleted first when room is needed: those not "
           "used for the longest time, or those used least often"),
    DURATION("store.scrub_interval", store.scrub_interval_ms, "720h", 0,
             3650 * 24 * HOUR,
             "time in which the node reads every complete blob once, in the "
             "background, and repairs damage from peers (720h is 30 days); "
             "0s: never"),
    SIZE("blobs.max_size", blobs_max_size, "0", 0, UINT64_MAX,
         "refuse blobs that are larger than this; 0: no limit"),
    INT("store.max_open", store.max_open, "1024", 16, 1000000,
        "number of blob files that stay open after their use"),

    INT("transfers.max_concurrent", transfers.max_active, "16", 1, 1024,
        "maximum number of running transfers; further transfers wait"),
    INT("transfers.history", transfers.max_history, "1000", 1, 100000,
        "number of ended transfers that stay in the list"),
    INT("transfers.max_attempts", transfers.max_attempts, "5", 1, 1000,
        "maximum number of attempts of a transfer that reaches no peer, or "
        "whose disk space another program took; the pauses between them grow"),
    DURATION("transfers.connect_timeout", transfers.connect_timeout_ms, "4s",
             100, 10 * MINUTE,
             "give up connecting to a source of a transfer after this time"),
    DURATION("transfers.stall_timeout", transfers.stall_timeout_ms, "10s", 100,
             HOUR,
             "give up a source of a transfer that sends nothing for this long"),

    SIZE("limits.upload", limits.total[LIMIT_UP], "0", 0, 16 * GIB,
         "bytes of blobs sent per second to all peers together; 0: no limit. "
         "A value set by PATCH /limits takes precedence"),
    SIZE("limits.download", limits.total[LIMIT_DOWN], "0", 0, 16 * GIB,
         "bytes of blobs received per second from all peers together; 0: no "
         "limit. A value set by PATCH /limits takes precedence"),
    SIZE("limits.per_peer_upload", limits.per_peer[LIMIT_UP], "0", 0, 16 * GIB,
         "bytes of blobs sent per second to each peer; 0: no limit. A value "
         "set by PATCH /limits takes precedence"),
    SIZE("limits.per_peer_download", limits.per_peer[LIMIT_DOWN], "0", 0,
         16 * GIB,
         "bytes of blobs received per second from each peer; 0: no limit. A "
         "value set by PATCH /limits takes precedence"),
    BOOL("limits.exempt_local", limits.is_local_exempt, "false",
         "no speed limits for peers at private, link-local and loopback "
         "addresses, except the limit of a single transfer. A value set by "
         "PATCH /limits takes precedence"),

    INT("serve.max_requests", transfers.max_serving, "256", 1, 65536,
        "maximum number of blob requests from all peers that are answered at "
        "once"),
    INT("serve.max_requests_per_peer", transfers.max_serving_per_peer, "32", 1,
        65536,
        "maximum number of blob requests from one peer that are answered at "
        "once"),

    INT("workers.threads", workers_threads, "0", 0, 64,
        "number of threads that hash and write; 0: one for each processor"),

    INT("metrics.max_peers", metrics_max_peers, "20", 0, 1000,
        "number of peers with metrics of their own in /metrics: those with "
        "the most traffic"),

    CHOICE("log.level", log_level, "info", "debug|info|warn|error|off",
           "lowest level of the lines in the log"),
    CHOICE("log.format", log_format, "text", "text|json",
           "text: a readable line for each event; json: a JSON object for "
           "each event"),
};

const size_t config_settings_len =
    sizeof config_settings / sizeof *config_settings;

_Static_assert(sizeof config_settings / sizeof *config_settings <=
                   CONFIG_MAX_SETTINGS,
               "CONFIG_MAX_SETTINGS is too small for the table");

/* ---- help ---------------------------------------------------------------*/

#define ALLOWED_SIZE 200

void config_help(FILE *out)
{
    for (size_t i = 0; i < config_settings_len; i++) {
        const struct setting *s = &config_settings[i];
        char allowed[ALLOWED_SIZE];

        config_allowed(s, allowed, sizeof allowed);
        fprintf(out, "--%s=%s\n    %s\n    takes %s\n", s->name, s->initial,
                s->help, allowed);
    }
}

static const char page_top[] =
    "# Settings\n"
    "\n"
    "All settings of `firnd`. `firnd --help-settings=markdown` writes this "
    "page; do not\n"
    "edit it.\n"
    "\n"
    "No setting is required. A value can come from four places; a later one "
    "in this\n"
    "list takes precedence:\n"
    "\n"
    "1. the cluster: `firn config set --all log.level=debug`, see\n"
    "   [below](#settings-for-many-machines);\n"
    "2. a YAML file: `--config=FILE`, else `~/.config/firn/firn.yaml`, else\n"
    "   `/etc/firn/firn.yaml`. Nested maps and dotted names mean the same:\n"
    "   `http: {threads: 2}` is `http.threads: 2`;\n"
    "3. an environment variable: `http.threads` is `FIRN_HTTP_THREADS`;\n"
    "4. a flag: `--http.threads=2`.\n"
    "\n"
    "| Value | Written as |\n"
    "|---|---|\n"
    "| list | a YAML list, or values separated by commas |\n"
    "| size | a number of bytes, or one with a unit: `KiB`, `MiB`, `GiB`, "
    "`TiB`, `kB`, `MB`, `GB`, `TB` |\n"
    "| duration | a number with a unit: `ms`, `s`, `m`, `h` |\n"
    "\n"
    "`firnd --check-config` checks the settings without starting a node. `GET\n"
    "/api/v1/config` shows the current values of a node and where each came "
    "from.\n"
    "\n"
    "An unknown setting or a wrong value prevents the start; the message names "
    "its file\n"
    "and line, variable or flag. Only an unknown variable is accepted, with a "
    "warning in\n"
    "the log, because Kubernetes sets `FIRN_PORT` and others for a service "
    "called `firn`.\n"
    "An empty variable counts as not set if the setting cannot be empty.\n"
    "\n"
    "In YAML, `null`, `~` and a missing value mean not set. A null "
    "`cluster.secret`\n"
    "prevents the start; write `\"\"` for no secret. `firnd` does not expand "
    "variables in\n"
    "values, and logs a warning for a value that looks like `${VARIABLE}`.\n"
    "\n"
    "## Settings for many machines\n"
    "\n"
    "    firn config set --all log.level=debug             # the whole "
    "cluster\n"
    "    firn config set --label=rack=a store.quota=2TiB   # by node.labels\n"
    "    firn config ls                                    # what holds here\n"
    "\n"
    "They need a cluster with a list of members (`firn cluster new`), and most "
    "of its\n"
    "[voters](kv.md). Most hold at once; `firn config set` names those that "
    "wait for the\n"
    "next start of `firnd`. In the dashboard they are under the gear, \"This "
    "machine\". A\n"
    "machine that loses all others within two minutes of a change goes back to "
    "its old\n"
    "settings until they are there again. `data_dir` and the groups `node`, "
    "`http`, `p2p`,\n"
    "`discovery`, `cluster` and `access` are set on each machine.\n";

/* A bar would end the cell. */
static void put_cell(FILE *out, const char *text)
{
    for (; *text != '\0'; text++)
        fprintf(out, *text == '|' ? "\\|" : "%c", *text);
}

static void put_row(FILE *out, const struct setting *s)
{
    char allowed[ALLOWED_SIZE];

    config_allowed(s, allowed, sizeof allowed);
    fprintf(out, "| `%s` | %s%s%s | ", s->name, *s->initial ? "`" : "",
            *s->initial ? s->initial : "(empty)", *s->initial ? "`" : "");
    put_cell(out, allowed);
    fputs(" | ", out);
    put_cell(out, s->help);
    fputs(" |\n", out);
}

void config_help_markdown(FILE *out)
{
    size_t group_len = 0;
    const char *group = "";

    fputs(page_top, out);
    for (size_t i = 0; i < config_settings_len; i++) {
        const struct setting *s = &config_settings[i];
        size_t len = strcspn(s->name, ".");

        if (len != group_len || memcmp(s->name, group, len) != 0) {
            group = s->name;
            group_len = len;
            fprintf(out,
                    "\n## %.*s\n\n| Setting | Default | Takes | Meaning |"
                    "\n|---|---|---|---|\n",
                    (int)len, group);
        }
        put_row(out, s);
    }
}
