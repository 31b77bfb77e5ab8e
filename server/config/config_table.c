/* The table of settings and the help generated from it. The reference page lists
 * the settings in table order, so the settings of a group must be adjacent.
 *
 * To add a setting, add a field to struct config (or to the config struct of the
 * module that uses it) and a row here. Then regenerate the reference page:
 *
 *     firnd --help-settings=markdown >docs/reference/settings.md
 */
#include "server/config/config.h"

#include <string.h>

#define KIB UINT64_C(1024)
#define MIB (1024 * KIB)
#define GIB (1024 * MIB)
#define SECOND UINT64_C(1000)
#define MINUTE (60 * SECOND)
#define HOUR (60 * MINUTE)

/* A row ends with its help and, optionally, these flags; see struct setting. */
#define SHARED SETTING_SHARED
#define LIVE SETTING_LIVE
#define PROTECTS SETTING_PROTECTS
#define HELP_AND_FLAGS(help_, flags_, ...) .help = help_, .flags = flags_

/* The fields common to all types. */
#define SETTING(name_, type_, field, initial_, ...)                            \
    .name = name_, .type = type_, .offset = offsetof(struct config, field),    \
    .size = sizeof((struct config *)0)->field, .initial = initial_,            \
    HELP_AND_FLAGS(__VA_ARGS__, 0, )

#define TEXT(name, field, initial, ...)                                        \
    {SETTING(name, SETTING_TEXT, field, initial, __VA_ARGS__)}
#define REQUIRED_TEXT(name, field, initial, ...)                               \
    {SETTING(name, SETTING_TEXT, field, initial, __VA_ARGS__), .min = 1}
#define SECRET(name, field, initial, ...)                                      \
    {SETTING(name, SETTING_TEXT, field, initial, __VA_ARGS__),                 \
     .is_secret = true}
#define TEXTS(name, field, initial, ...)                                       \
    {SETTING(name, SETTING_TEXTS, field, initial, __VA_ARGS__)}
#define ADDRS(name, field, initial, min_, ...)                                 \
    {SETTING(name, SETTING_ADDRS, field, initial, __VA_ARGS__), .min = min_}
#define SUBNETS(name, field, ...)                                              \
    {SETTING(name, SETTING_SUBNETS, field, "", __VA_ARGS__)}
#define LISTEN(name, field, initial, ...)                                      \
    {SETTING(name, SETTING_ADDRS, field, initial, __VA_ARGS__), .min = 1,      \
     .takes_socket = true}
#define BOOL(name, field, initial, ...)                                        \
    {SETTING(name, SETTING_BOOL, field, initial, __VA_ARGS__)}
#define CHOICE(name, field, initial, choices_, ...)                            \
    {SETTING(name, SETTING_CHOICE, field, initial, __VA_ARGS__),               \
     .choices = choices_}
#define NUMBER(name, type, field, initial, min_, max_, ...)                    \
    {SETTING(name, type, field, initial, __VA_ARGS__), .min = min_, .max = max_}
#define INT(name, field, initial, min, max, ...)                               \
    NUMBER(name, SETTING_INT, field, initial, min, max, __VA_ARGS__)
#define SIZE(name, field, initial, min, max, ...)                              \
    NUMBER(name, SETTING_SIZE, field, initial, min, max, __VA_ARGS__)
#define SPEED(name, field, ...)                                                \
    {SETTING(name, SETTING_SIZE, field, "0", __VA_ARGS__), .max = 16 * GIB,    \
     .is_speed = true}
#define LABELS(name, field, ...)                                               \
    {SETTING(name, SETTING_TEXTS, field, "", __VA_ARGS__), .has_labels = true}
#define DURATION(name, field, initial, min, max, ...)                          \
    NUMBER(name, SETTING_DURATION, field, initial, min, max, __VA_ARGS__)

const struct setting config_settings[] = {
    REQUIRED_TEXT(
        "data_dir", data_dir, "~/.local/share/firn",
        "directory that holds the node key, the database and the blobs; if the "
        "node runs as root, the default is /var/lib/firn"),
    TEXT("node.name", node_name, "",
         "display name of the node; if empty, the host name is used"),
    LABELS("node.labels", node_labels,
           "labels that select this node for replicas, rollouts and shared "
           "settings, such as "
           "site=berlin,rack=a"),

    LISTEN(
        "http.listen", http_listen, "127.0.0.1:8420",
        "addresses that serve the REST API and the dashboard. If the port is "
        "0, the system chooses a port. unix:/PATH is a Unix socket, which "
        "gives full access to anyone who can open it. If systemd provides a "
        "RuntimeDirectory=, the default includes a socket in that directory"),
    BOOL("http.insecure", http_insecure, "false",
         "if true, the non-loopback addresses in http.listen do not use TLS, "
         "and do not require a login until a password is set. If false, these "
         "addresses require both TLS and a login"),
    BOOL("http.local_trust", http_local_trust, "false",
         "give every local account access to the loopback addresses in "
         "http.listen without a login, even if a password is set. If a proxy "
         "runs on the same "
         "machine, all of its clients also get this access"),
    BOOL("http.cluster_logins", http_cluster_logins, "true",
         "accept the users and tokens of the cluster, and its remote access. "
         "If false, other members cannot make themselves administrators of "
         "this node; tokens for metrics still work"),
    BOOL("http.local_forwarding", http_local_forwarding, "false",
         "let clients that need no login at a loopback address also send "
         "requests to the other nodes of the cluster, as an operator"),
    BOOL("http.anonymous_bootstrap", http_anonymous_bootstrap, "true",
         "serve GET /api/v1/bootstrap, which shows the id and the UDP port of "
         "this node, without a login. If false, the request needs the scope "
         "node:read"),
    DURATION("http.session_timeout", http_session_timeout_ms, "12h", SECOND,
             30 * 24 * HOUR,
             "end a browser session that has been idle for this long"),
    TEXT("http.tls_cert", http_tls_cert, "",
         "PEM file with the TLS certificate and its issuer chain; if empty, "
         "the node generates a self-signed certificate"),
    TEXT("http.tls_key", http_tls_key, "",
         "PEM file with the private key for http.tls_cert; if empty, the key "
         "is read from the certificate file"),
    INT("http.threads", http_threads, "4", 1, 64,
        "number of HTTP threads for each address in http.listen"),
    INT("http.max_connections", http_max_connections, "4096", 8, 1000000,
        "maximum number of HTTP connections for each address in http.listen. "
        "When this limit is reached, a new connection replaces the one that "
        "has been idle longest"),
    INT("http.max_connections_per_ip", http_max_connections_per_ip, "2048", 1,
        1000000,
        "maximum number of HTTP connections from one client address. When this "
        "limit is reached, a new connection replaces the one that has been "
        "idle longest"),
    INT("http.max_idle_connections", http_max_idle_connections, "256", 0,
        1000000,
        "while this many HTTP connections are idle, the node closes "
        "each further connection after its response, to free the connection's "
        "buffer"),
    SIZE("http.connection_memory", http_connection_memory, "128KiB", 64 * KIB,
         16 * MIB,
         "buffer size of each HTTP connection; a larger buffer makes uploads "
         "faster"),
    DURATION(
        "http.idle_timeout", http_idle_timeout_ms, "1m", SECOND, HOUR,
        "close an HTTP connection if the client takes longer than this to send "
        "a complete request, or pauses for this long while sending the body"),
    DURATION("http.request_timeout", http_request_timeout_ms, "30s", SECOND,
             24 * HOUR,
             "respond with status 504 if a request takes longer than this"),
    DURATION(
        "http.drain_timeout", http_drain_timeout_ms, "10s", 0, HOUR,
        "time allowed for running HTTP requests to finish when the node stops"),
    DURATION("http.upload_expiry", http_upload_expiry_ms, "24h", 1000,
             720 * HOUR,
             "delete an unfinished resumable upload after this long without "
             "progress"),
    TEXTS("http.allowed_hosts", http_allowed_hosts, "",
          "names accepted in the Host header, in addition to localhost and the "
          "addresses of this machine. For a forwarded port with another number "
          "(ssh -L), list localhost"),
    TEXTS("http.allowed_origins", http_allowed_origins, "",
          "origins (https://host:port) of other websites that may send "
          "requests to this node"),
    SIZE("http.max_upload_bytes", http_max_upload_bytes, "0", 0, UINT64_MAX,
         "maximum size of an HTTP upload; 0: no limit"),
    SIZE("http.max_json_bytes", http_max_json_bytes, "64KiB", KIB, 16 * MIB,
         "maximum size of a JSON request body"),

    TEXT("nbd.listen", nbd_listen, "",
         "unix:/PATH, the socket of the read-only NBD server; if empty, the "
         "server is off. Anyone who can open the socket can read all images. "
         "For the systemd service, the default is "
         "unix:/run/firn-images/nbd.sock"),
    INT("nbd.max_connections", nbd_max_connections, "1024", 1, 100000,
        "maximum number of NBD connections; a VM needs one for each disk",
        SHARED),

    SIZE("audit.max_bytes", audit_max_bytes, "32MiB", 64 * KIB, 64 * GIB,
         "maximum size of the audit log (`firn audit`). When the log reaches "
         "this size, the oldest records are deleted",
         SHARED),

    INT("events.history", events_history, "16384", 64, 1000000,
        "number of recent events that the node keeps, so that a client that "
        "reconnects can receive the events it missed",
        SHARED),
    INT("events.max_clients", events_max_clients, "2048", 1, 100000,
        "maximum number of open event streams", SHARED),
    SIZE("events.backlog", events_backlog, "1MiB", 16 * KIB, 64 * MIB,
         "disconnect an event stream client when this many bytes are queued "
         "for it",
         SHARED),
    DURATION("events.heartbeat", events_heartbeat_ms, "15s", SECOND, HOUR,
             "interval between keep-alive comments on an event stream", SHARED),

    BOOL("p2p.enabled", p2p_enabled, "true",
         "connect to other nodes. If false, the node opens no UDP socket, runs "
         "no discovery, and serves blobs and tags over HTTP only"),
    ADDRS("p2p.listen", p2p_listen, "0.0.0.0:8421,[::]:8421", 1,
          "UDP addresses on which the node accepts connections from other "
          "nodes. If the port is 0, the system chooses a port"),
    TEXTS("p2p.advertise", p2p_advertise, "",
          "up to 8 addresses (IP or IP:PORT) to list first in invitations, "
          "tickets and node records, such as the public address of a node "
          "behind 1:1 NAT"),
    SUBNETS("p2p.networks", p2p_networks,
            "subnets for the traffic between nodes, in order of preference. A "
            "leading ! forbids a subnet, as in 10.0.5.0/24,!10.10.10.0/24. "
            "Nodes that have no other path still stay in contact through a "
            "forbidden subnet",
            SHARED | LIVE),
    BOOL("p2p.port_mapping", p2p_port_mapping, "false",
         "request a port mapping from the router through UPnP"),
    TEXTS("p2p.stun", p2p_stun, "",
          "STUN servers, each written as host or host:port, from which a node "
          "behind NAT learns its public IPv4 address. If one fails, the node "
          "uses the next"),
    CHOICE("p2p.congestion", quic.cc, "cubic", "cubic|bbr",
           "congestion control algorithm for data sent to other nodes; bbr is "
           "faster on paths with random packet loss, but is less fair to other "
           "traffic"),
    BOOL("p2p.bbr_on_lossy_paths", quic.bbr_on_lossy, "true",
         "if p2p.congestion is cubic, switch to bbr and use two connections "
         "per transfer on lossy or high-latency network paths. A path counts "
         "as such if, in the last hour, it lost packets without being "
         "congested or had a round-trip time of 100 ms or more"),
    DURATION("p2p.idle_timeout", quic.idle_timeout_ms, "30s", SECOND, HOUR,
             "close a QUIC connection that has received nothing for this long"),
    DURATION("p2p.keep_alive", quic.keep_alive_ms, "10s", 0, HOUR,
             "send a ping on a QUIC connection that has been idle for this "
             "long; 0: never"),
    DURATION("p2p.handshake_timeout", quic.handshake_timeout_ms, "10s", SECOND,
             10 * MINUTE, "abort a QUIC handshake that takes longer than this"),
    INT("p2p.max_connections", quic.max_conns, "1024", 1, 100000,
        "maximum number of QUIC connections, incoming and outgoing; at the "
        "default, up to 16 connections of each cluster member are not "
        "counted"),
    INT("p2p.max_connections_per_ip", quic.max_conns_per_ip, "256", 1, 100000,
        "maximum number of incoming QUIC connections from one IP address; at "
        "the default, up to 16 connections of each cluster member are "
        "not counted"),
    INT("p2p.retry_above", quic.retry_above, "64", 0, 100000,
        "if more than this many incoming handshakes are pending, a new client "
        "must first validate its address (QUIC Retry)"),
    INT("p2p.max_streams", quic.max_streams, "100", 1, 65535,
        "maximum number of streams that a peer may open on one QUIC "
        "connection"),
    SIZE("p2p.stream_window", quic.stream_window, "2MiB", 16 * KIB, GIB,
         "initial receive window of a QUIC stream"),
    SIZE("p2p.max_stream_window", quic.max_stream_window, "8MiB", 16 * KIB, GIB,
         "maximum receive window of a QUIC stream"),
    SIZE("p2p.connection_window", quic.conn_window, "4MiB", 16 * KIB, GIB,
         "initial receive window of a QUIC connection"),
    SIZE("p2p.max_connection_window", quic.max_conn_window, "16MiB", 16 * KIB,
         GIB, "maximum receive window of a QUIC connection"),
    SIZE("p2p.max_udp_payload", quic.max_udp_payload, "65000", 1200, 65527,
         "largest datagram size that path MTU discovery probes"),
    SIZE(
        "p2p.socket_buffer", quic.socket_buffer, "8MiB", 64 * KIB, GIB,
        "size of the kernel send buffer and receive buffer of each UDP socket"),
    INT("p2p.threads", quic.threads, "0", 0, QUIC_MAX_THREADS,
        "maximum number of transport threads, which send and receive the "
        "packets of fast transfers; 0: half of the processors, and at most 8",
        SHARED),
    SIZE("p2p.thread_rate", quic.thread_rate, "16MiB", 0, 1024 * GIB,
         "bytes per second of all transfers from which their connections move "
         "to transport threads. A download that is 8 times as fast uses "
         "several connections. A rate that no link reaches, such as 1TiB, "
         "disables the threads",
         SHARED),

    INT("peers.max_links", peers.max_links, "32", 4, 1000,
        "number of peers to which the node connects automatically, in addition "
        "to the peers that an operator added",
        SHARED | LIVE),
    DURATION("peers.ping_interval", peers.ping_ms, "4s", 100, HOUR,
             "send a ping to a peer that has been idle for this long; a large "
             "cluster uses longer intervals",
             SHARED | LIVE),
    DURATION("peers.dead_after", peers.dead_ms, "12s", 200, HOUR,
             "disconnect a peer that has sent nothing for this long",
             SHARED | LIVE),
    DURATION(
        "peers.retry_max", peers.retry_max_ms, "8s", 500, HOUR,
        "maximum delay between repeated attempts to connect to a peer; the "
        "delay is longer if many peers are offline, or after many attempts",
        SHARED | LIVE),
    DURATION("peers.connect_timeout", peers.dial_ms, "5s", 100, 10 * MINUTE,
             "abort an attempt to connect to a peer after this time",
             SHARED | LIVE),
    DURATION("peers.forget_after", peers.forget_ms, "168h", MINUTE, 8760 * HOUR,
             "forget a peer that has been neither connected nor discovered for "
             "this long",
             SHARED | LIVE),
    BOOL("peers.reconnect", peers.is_reconnect_on, "true",
         "connect to known peers automatically; if false, the node connects "
         "only on request",
         SHARED | LIVE),
    DURATION("topology.interval", peers.links_ms, "5s", 500, 10 * MINUTE,
             "interval at which the node tells other nodes which peers it is "
             "connected to; a large cluster uses longer intervals",
             SHARED | LIVE),

    TEXTS("discovery.static", discovery_static, "",
          "fixed list of peers, each written as ID@ip:port, ID@host:port, ID "
          "or a ticket. An entry can also be host:port without an id. The node "
          "then accepts any node at that host's addresses that is in its "
          "cluster. "
          "Without a cluster, the other node must also have none, and its "
          "address must be private"),
    BOOL("discovery.mdns.enabled", discovery_mdns_enabled, "true",
         "discover peers and announce this node on the local network through "
         "avahi-daemon"),
    BOOL("discovery.lan.enabled", discovery_lan_enabled, "true",
         "discover stock iroh endpoints and announce this node on the local "
         "network through iroh's multicast protocol"),
    INT("discovery.lan.port", discovery_lan_port, "5353", 1, 65535,
        "UDP port of iroh's multicast protocol"),
    BOOL("discovery.dns.enabled", discovery_dns_enabled, "false",
         "look up the addresses of known node ids in DNS"),
    TEXTS("discovery.dns.domains", discovery_dns_domains, "",
          "domains in which to look up node ids, as _iroh.<id>.<domain>"),
    ADDRS("discovery.dns.servers", discovery_dns_servers, "", 0,
          "DNS servers to query for node ids; if empty, the system's DNS "
          "servers are used"),
    BOOL("discovery.dht.enabled", discovery_dht_enabled, "false",
         "publish this node's signed addresses in the BitTorrent DHT, and look "
         "up known node ids there; this makes the addresses public"),
    TEXTS("discovery.dht.bootstrap", discovery_dht_bootstrap,
          "router.bittorrent.com:6881,dht.transmissionbt.com:6881,"
          "dht.libtorrent.org:25401",
          "entry points of the DHT, each written as host:port; at most 16"),
    BOOL("discovery.exchange.enabled", peers.is_exchange_on, "true",
         "exchange the addresses of known nodes with peers"),

    TEXT("discovery.dns.publish", discovery_dns_publish, "",
         "domain in which the node publishes its addresses, as "
         "_iroh.<id>.<domain>; other nodes find these addresses if the domain "
         "is in their discovery.dns.domains"),
    ADDRS("discovery.dns.update_server", discovery_dns_update_server, "", 0,
          "DNS server that accepts the dynamic updates (RFC 2136) for "
          "discovery.dns.publish"),
    TEXT("discovery.dns.update_key", discovery_dns_update_key, "",
         "file with the TSIG key for dynamic updates, in the format of "
         "`tsig-keygen`"),
    TEXT("discovery.pkarr.url", discovery_pkarr_url, "",
         "URL of a pkarr server at which the node publishes its signed "
         "addresses, such as https://dns.example/pkarr; this makes the "
         "addresses public"),
    SECRET(
        "cluster.secret", cluster_secret, "",
        "shared secret that defines a cluster. Nodes with the same secret "
        "read each other's files, and share the cluster documents, such as "
        "metadata and node-state. `firn cluster new` gives such a cluster a "
        "member list, which then "
        "prevails over this setting. Set the secret in the settings file or in "
        "an environment variable, because other users of the machine can "
        "see command-line flags",
        PROTECTS),
    SECRET("cluster.join", cluster_join, "",
           "invitation with which the node joins a cluster; the node retries "
           "until it is admitted. A member ignores this setting"),
    TEXT("cluster.join_file", cluster_join_file, "",
         "file that contains the value of cluster.join; the file may appear "
         "or change while the node runs. Default: the systemd credential "
         "firn.join"),
    SECRET("cluster.founder", cluster_founder, "",
           "founder secret from `firn cluster prepare`, for one node only. The "
           "node takes its key from the secret and joins the existing "
           "cluster, or creates the cluster if cluster.bootstrap is set"),
    TEXT("cluster.founder_file", cluster_founder_file, "",
         "file that contains the value of cluster.founder. Default: the "
         "systemd credential firn.founder"),
    BOOL("cluster.bootstrap", cluster_bootstrap, "false",
         "let the node with the founder secret create the cluster if it has "
         "no data and no member responds; set it for the first start only"),
    INT("cluster.voters", cluster_voters, "3", 1, 5,
        "number of members that vote on changes to the keys of `firn kv`: 1, 3 "
        "or 5. If the cluster has too few members, it uses a smaller odd "
        "number of voters"),
    DURATION("cluster.replace_after", cluster_replace_after_ms, "10m", SECOND,
             30 * 24 * HOUR,
             "replace a voter with another member after the voter has been "
             "offline for this long"),
    DURATION("cluster.expire_after", cluster_expire_after_ms, "1h", SECOND,
             8760 * HOUR,
             "remove an ephemeral member after it has been offline for this "
             "long. The value of the Raft leader applies, so set it for all "
             "nodes with `firn config set --all`",
             SHARED | LIVE),
    TEXTS(
        "access.peers", access_peers, "",
        "nodes that may read the blobs and documents of this node: anyone (any "
        "node that knows a hash or document id), members (of the cluster), or "
        "a list of node ids. A share also gives access to anyone with its "
        "ticket. If this setting is empty, members applies, which admits no "
        "other node if this node has no cluster. A value set at run time with "
        "`firn access` takes precedence",
        PROTECTS),
    CHOICE("access.calls", access_calls, "operator", "none|viewer|operator",
           "highest role that this node grants to a request forwarded by "
           "another member. Members forward requests when a user manages this "
           "node from their dashboard or with `firn --node`. This node trusts "
           "the forwarding member to report the user's role correctly. "
           "Calls of services have no role: none refuses them, and the other "
           "values allow them with any method"),
    CHOICE("relay.serve", relay_serve, "members", "members|none",
           "nodes that may use this node as a relay to other members of the "
           "cluster. The relay forwards encrypted traffic and cannot read it"),
    CHOICE("relay.first", relay_first, "members", "members|https",
           "fallback to try first when a peer is not reachable directly: a "
           "relayed path through other members, or HTTPS to the peer"),
    BOOL("relay.tcp", relay_tcp, "true",
         "also accept HTTPS tunnels on the addresses in p2p.listen, for nodes "
         "that cannot use UDP"),
    ADDRS(
        "relay.listen", relay_listen, "", 0,
        "additional addresses that accept HTTPS tunnels, such as 0.0.0.0:443"),
    TEXTS("relay.https", relay_https, "",
          "URLs of HTTPS tunnels, such as https://hub.example. If UDP is "
          "blocked, the node tries these URLs in addition to the known "
          "addresses of its peers"),
    TEXT("relay.iroh", relay_iroh, "",
         "URL of an iroh relay, such as https://relay.example, through which "
         "the node stays reachable behind NAT. The node's tickets and "
         "invitations name this relay"),
    TEXT("relay.iroh_token_file", relay_iroh_token_file, "",
         "file with the access token for relay.iroh; no other relay receives "
         "the token"),
    CHOICE("relay.iroh_others", relay_iroh_others, "tickets",
           "none|tickets|any",
           "iroh relays that the node may contact besides relay.iroh. tickets: "
           "relays named in a ticket or invitation that a user passes to the "
           "node; any: also relays that peers or DNS announce"),
    SPEED(
        "relay.max_speed", relay_max_speed,
        "maximum bytes per second that this node forwards for other nodes; 0: "
        "no limit"),
    DURATION(
        "docs.report_interval", docs_report_interval_ms, "1m", SECOND,
        24 * HOUR,
        "interval at which the node writes its status to the document "
        "node-state. Above 15 members, the interval grows in proportion to the "
        "cluster. The node also writes its status after the status changes",
        SHARED),

    INT("files.copies", files_copies, "2", 1, 16,
        "number of members that keep each file. After a decrease, the surplus "
        "copies become cached files",
        SHARED | LIVE),

    BOOL("images.prefetch", images_prefetch, "false",
         "when a VM boots from an image on this node, prefetch the image that "
         "is usually booted next. Prefetching starts once the same sequence of "
         "boots has occurred three times",
         SHARED | LIVE),
    DURATION(
        "images.grace", images_grace_ms, "10m", SECOND, 30 * 24 * HOUR,
        "how long a node may be offline before its replicas and its copies of "
        "files are re-created on other nodes. Surplus replicas are also kept "
        "for this long",
        SHARED | LIVE),

    TEXTS("trust.publishers", trust_publishers, "",
          "keys that must sign images, channels and configurations. Each "
          "entry is LABEL KEY PATTERN..., such as ci RW... debian* config:web. "
          "If a pattern matches a name, this node ignores what no matching "
          "key has signed",
          PROTECTS),

    TEXTS("import.allowed_hosts", import_allowed_hosts, "",
          "hosts from which operators and forwarded calls may import: names, "
          "*.DOMAIN, addresses or networks, with an optional port. Nobody "
          "can import from a loopback, link-local or own address unless it "
          "is listed"),
    SIZE("import.max_size", import_max_bytes, "256GiB", 1, INT64_MAX,
         "maximum size of an imported file, before and after unpacking",
         SHARED),
    DURATION("import.lease", import_lease_ms, "1m", 3 * SECOND, HOUR,
             "how long the other members wait for a node that stops during an "
             "import, before one of them downloads the file",
             SHARED),

    SIZE("store.quota", store.quota, "0", 0, INT64_MAX,
         "maximum disk space of all blobs, not counting holes; 0: no limit. "
         "When the quota is reached, the node evicts cached files. If that "
         "does not free enough space, the node rejects new blobs",
         SHARED | LIVE),
    SIZE("store.min_free", store.min_free, "0", 0, INT64_MAX,
         "disk space to leave free. If less space is free, the node evicts "
         "cached files and then rejects new blobs, as for store.quota. 0 means "
         "5 % of the disk, but at most 1 GiB; unless store.quota is set, the "
         "cache then also shrinks when less than 20 % is free",
         SHARED | LIVE),
    CHOICE("store.eviction", store.policy, "lru", "lru|lfu|fifo",
           "cached files to evict first when space is needed: the least "
           "recently used (lru), the least frequently used (lfu), or the "
           "first that entered the cache (fifo)",
           SHARED | LIVE),
    DURATION("store.scrub_interval", store.scrub_interval_ms, "720h", 0,
             3650 * 24 * HOUR,
             "time over which the node verifies all complete blobs in the "
             "background (720h is 30 days); 0s: never. Each blob is verified "
             "once per period, and damaged data is fetched again from peers",
             SHARED | LIVE),
    INT("store.max_open", store.max_open, "1024", 16, 1000000,
        "number of blob files kept open after use", SHARED),

    SIZE("blobs.max_size", blobs_max_size, "0", 0, UINT64_MAX,
         "maximum size of a blob; 0: no limit", SHARED),

    INT("transfers.max_concurrent", transfers.max_active, "16", 1, 1024,
        "maximum number of running transfers; further transfers are queued, "
        "but those with a waiting reader can double the number",
        SHARED | LIVE),
    CHOICE(
        "transfers.compression", transfers.compression, "auto", "auto|on|off",
        "whether blob data between Firn nodes is compressed; auto compresses "
        "while the link or a speed limit is the bottleneck. If two nodes "
        "differ, off takes precedence over on, and on over auto",
        SHARED | LIVE),
    INT("transfers.history", transfers.max_history, "1000", 1, 100000,
        "number of finished transfers kept in the list", SHARED | LIVE),
    INT("transfers.max_attempts", transfers.max_attempts, "5", 1, 1000,
        "maximum number of attempts for a transfer. A transfer is retried, "
        "with increasing delays, if it cannot reach a peer or if another "
        "program uses up the disk space that it needs",
        SHARED | LIVE),
    DURATION(
        "transfers.connect_timeout", transfers.connect_timeout_ms, "4s", 100,
        10 * MINUTE,
        "abort an attempt to connect to a peer for a transfer after this time",
        SHARED | LIVE),
    DURATION("transfers.stall_timeout", transfers.stall_timeout_ms, "10s", 100,
             HOUR,
             "stop using a peer for a transfer if the peer has sent nothing "
             "for this long, unless this node is too busy to read its socket",
             SHARED | LIVE),

    SPEED(
        "limits.upload", limits.total[LIMIT_UP],
        "maximum bytes per second of blob data sent to all peers together; 0: "
        "no limit. A value set at run time with `firn limits` takes "
        "precedence",
        SHARED | LIVE),
    SPEED("limits.download", limits.total[LIMIT_DOWN],
          "maximum bytes per second of blob data received from all peers "
          "together; 0: no limit. A value set at run time with `firn limits` "
          "takes precedence",
          SHARED | LIVE),
    SPEED("limits.per_peer_upload", limits.per_peer[LIMIT_UP],
          "maximum bytes per second of blob data sent to each peer; 0: no "
          "limit. A value set at run time with `firn limits` takes precedence",
          SHARED | LIVE),
    SPEED(
        "limits.per_peer_download", limits.per_peer[LIMIT_DOWN],
        "maximum bytes per second of blob data received from each peer; 0: no "
        "limit. A value set at run time with `firn limits` takes precedence",
        SHARED | LIVE),
    BOOL("limits.exempt_local", limits.is_local_exempt, "false",
         "do not apply speed limits to peers at private, link-local and "
         "loopback addresses. A limit set on an individual transfer still "
         "applies. A value set at run time with `firn limits` takes precedence",
         SHARED | LIVE),

    INT("serve.max_requests", transfers.max_serving, "256", 1, 65536,
        "maximum number of blob requests served concurrently for all peers",
        SHARED | LIVE),
    INT("serve.max_requests_per_peer", transfers.max_serving_per_peer, "32", 1,
        65536,
        "maximum number of blob requests served concurrently for one peer",
        SHARED | LIVE),

    INT("workers.threads", workers_threads, "0", 0, 64,
        "number of threads that hash and write data; 0: one for each "
        "processor",
        SHARED),

    INT("metrics.max_peers", metrics_max_peers, "20", 0, 1000,
        "number of peers that get their own series in /metrics; the peers with "
        "the most traffic are chosen",
        SHARED),

    CHOICE("log.level", log_level, "info", "debug|info|warn|error|off",
           "lowest level of the messages that are logged", SHARED | LIVE),
    CHOICE("log.format", log_format, "text", "text|json",
           "format of the log: text writes a readable line for each event, and "
           "json writes a JSON object for each event",
           SHARED | LIVE),
    SIZE("log.max_bytes", log_max_bytes, "16MiB", 0, 256 * MIB,
         "maximum size of this node's log on disk. When the log reaches this "
         "size, the older half is deleted. 0 keeps the log only in memory",
         SHARED | LIVE),
    CHOICE("log.ship_level", log_ship_level, "warn", "info|warn|error|off",
           "lowest level of the log lines that are shipped to two other "
           "members. Audit lines and the lines of a start, join or stop are "
           "shipped too, unless the value is off",
           SHARED | LIVE),
    SIZE("log.held_max_bytes", log_held_max_bytes, "64MiB", 0, 64 * GIB,
         "maximum size of the lines that this node holds for other members, "
         "each of which uses at most 2MiB. 0 refuses all lines",
         SHARED | LIVE),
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
        fprintf(out, "--%s=%s\n    %s\n    takes %s\n%s", s->name, s->initial,
                s->help, allowed,
                s->flags & SETTING_SHARED
                    ? "    shared: `firn config set` can change it\n"
                    : "");
    }
}

static const char page_top[] =
    "# Settings\n"
    "\n"
    "This page lists all settings of `firnd`. It is generated by\n"
    "`firnd --help-settings=markdown`; do not edit it.\n"
    "\n"
    "No setting is required. A value can come from five sources; a later "
    "source in this\n"
    "list overrides an earlier one:\n"
    "\n"
    "1. the cluster: `firn config set --all log.level=debug`, see\n"
    "   [below](#cluster-wide-settings);\n"
    "2. a YAML file: `--config=FILE`, otherwise `~/.config/firn/firn.yaml`, "
    "otherwise\n"
    "   `/etc/firn/firn.yaml`. Nested maps and dotted names are equivalent:\n"
    "   `http: {threads: 2}` is `http.threads: 2`;\n"
    "3. an environment variable: `http.threads` is `FIRN_HTTP_THREADS`;\n"
    "4. a flag: `--http.threads=2`;\n"
    "5. for the settings `limits.*`, a limit that `firn limits` or the "
    "dashboard's page Limits has set.\n"
    "   `firn limits --upload=default` removes such a limit.\n"
    "\n"
    "| Value | Written as |\n"
    "|---|---|\n"
    "| list | a YAML list, or values separated by commas |\n"
    "| boolean | `true`, `yes`, `on`, `false`, `no` or `off`, in any case |\n"
    "| choice | one of the listed words, in any case. `access.peers` is a "
    "list, and its words must be in lower case |\n"
    "| size | `4096`, `16MiB`, `1.5TB`, `10 GB`, `10G`. `kB`, `MB`, `GB` and "
    "`TB` are powers of 1000; `KiB`, `MiB`, `GiB`, `TiB` and a bare `K`, `M`, "
    "`G` or `T` are powers of 1024. Case is ignored, except that bits (`Mb`, "
    "`Mbit`) are refused |\n"
    "| speed (a size per second) | a size, or a number of `kbit`, `Mbit` or "
    "`Gbit`, that may end in `/s`: `10MB/s`, `80 Mbit/s`. "
    "`kb`, `mb` and `gb` are refused, because they may mean bits |\n"
    "| duration | numbers with the units `w`, `d`, `h`, `m` or `min`, `s` and "
    "`ms`, the largest first: `7d`, `1h30m`, `1.5h`, `5 min`; or `H:MM:SS` or "
    "`M:SS` |\n"
    "| address | `IP:PORT` or `[IPv6]:PORT`. In a listen address, "
    "`localhost:PORT` means `127.0.0.1:PORT`; the address of a peer does not "
    "accept it |\n"
    "| labels | a list of `KEY=VALUE`, or a YAML map: `{site: berlin}`. Spaces "
    "around `=` are ignored |\n"
    "\n"
    "The options of `firn` and the REST API accept the same sizes, speeds and "
    "durations.\n"
    "There, a duration without a unit is a number of seconds.\n"
    "\n"
    "`firnd --check-config` checks the settings without starting a node.\n"
    "`GET /api/v1/config` shows the current values of a node and the source of "
    "each.\n"
    "\n"
    "An unknown setting or an invalid value prevents startup. The message "
    "names the file\n"
    "and line, the variable or the flag. An unknown environment variable "
    "causes only a\n"
    "warning, because Kubernetes sets `FIRN_PORT` and other variables for a "
    "service named\n"
    "`firn`. If a variable is empty and its setting does not accept an empty "
    "value, the\n"
    "variable is ignored. An empty variable never overrides "
    "`trust.publishers`, "
    "`access.peers` or\n"
    "`cluster.secret`; use an empty flag for that.\n"
    "\n"
    "In YAML, `null`, `~` and a missing value leave the setting unset. The "
    "exceptions are\n"
    "`cluster.secret`, `cluster.join` and `cluster.founder`: if one is null, "
    "the node does\n"
    "not start. To run without a secret, write\n"
    "`\"\"`. `firnd` does not expand variables in values, and logs a warning "
    "for a value that looks like `${VARIABLE}`.\n"
    "\n"
    "## Cluster-wide settings\n"
    "\n"
    "    firn config set --all log.level=debug             # all nodes\n"
    "    firn config set --label=rack=a store.quota=2TiB   # nodes with this "
    "label\n"
    "    firn config ls                                    # the values on "
    "this node\n"
    "\n"
    "Cluster-wide settings require a cluster created with `firn cluster new`, "
    "and a majority\n"
    "of its [voters](../kv.md) must be online. Most changes take effect "
    "immediately;\n"
    "`firn config set` lists the ones that require a restart of `firnd`. The "
    "dashboard shows the\n"
    "settings on its page Settings.\n"
    "\n"
    "A value for one node takes precedence over a value for a label, and that "
    "over a value for all nodes.\n"
    "The node checks each change against the settings of the selected members, "
    "and writes it completely or not at all:\n"
    "\n"
    "| Obstacle | Change for one node | Change for a label or all nodes |\n"
    "|---|---|---|\n"
    "| The node's file, environment or flags set the value. | fails | is "
    "stored, with a warning that names the node |\n"
    "| `firn limits` has set the value. | replaces that limit on the node that "
    "receives the request; fails for another node | "
    "is stored, with a warning |\n"
    "| The value conflicts with another setting. | fails | fails, unless only "
    "some consumers have the conflict |\n"
    "\n"
    "The check uses the latest report of an offline member. If a conflict "
    "arises later, as after an edit of\n"
    "the node's file, the shared value is not applied, and `firn doctor` names "
    "it.\n"
    "\n"
    "If a node loses contact with all other nodes within two minutes of a "
    "change to `peers.*` or\n"
    "`topology.interval`, it reverts that change until contact is restored. "
    "The last member of a "
    "cluster does not revert.\n"
    "Only the settings marked *shared* below can be set for the cluster.\n";

/* Escapes "|", which would end the table cell. */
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
    fputs(s->flags & SETTING_SHARED ? " (*shared*) |\n" : " |\n", out);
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
