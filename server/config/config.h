#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "base/addr.h"
#include "base/buf.h"
#include "base/err.h"
#include "limits/limits.h"
#include "peers/peers.h"
#include "quic/endpoint.h"
#include "quic/subnet.h"
#include "store/store.h"
#include "transfers/transfers.h"

/* The settings of the node: one table (config_table.c) of name, type, default,
 * range and help line; values come from four sources, each of which overrides
 * the previous one:
 *
 *     cluster   firn config set --all log.level=debug (shared_settings.h)
 *     file      http: {listen: 127.0.0.1:8420}   or   http.listen: ...
 *     variable  FIRN_HTTP_LISTEN=127.0.0.1:8420
 *     flag      --http.listen=127.0.0.1:8420
 *
 * An unknown name or an invalid value is rejected; the message gives its location
 * and the allowed values. An unknown variable causes only a warning, because other
 * programs, such as Kubernetes, also write to the environment.
 *
 * Thread: a loaded config is constant; any thread may read it. */
#define CONFIG_MAX_ADDRS 8
#define CONFIG_MAX_TEXTS 64

/* Bytes of the path of a Unix socket, with the NUL: the system allows 108, and the file
 * has a longer name while it is made. */
#define CONFIG_SOCKET_SIZE 104

struct config_addrs {
    size_t len;
    struct addr at[CONFIG_MAX_ADDRS];
    char socket[CONFIG_SOCKET_SIZE]; /* "unix:PATH" in the list; "": none */
};

struct config_texts {
    size_t len;
    char *at[CONFIG_MAX_TEXTS];
};

enum config_source {
    CONFIG_DEFAULT,
    CONFIG_CLUSTER, /* shared_settings.h */
    CONFIG_FILE,
    CONFIG_ENV,
    CONFIG_FLAG
};

/* Where a value came from. */
struct config_origin {
    enum config_source source;
    char *
        where; /* "firn.yaml:12", "FIRN_LOG_LEVEL", "--log.level", "rack=a"; NULL
                    for a default */
    bool
        is_voided; /* a protective setting is null in the file, or a flag has emptied it */
};

#define CONFIG_MAX_SETTINGS 144

struct config {
    char *data_dir;
    char *node_name;
    struct config_texts node_labels;

    struct config_addrs http_listen;
    bool http_insecure;
    bool http_local_trust;
    bool http_cluster_logins;
    bool http_local_forwarding;
    bool http_anonymous_bootstrap;
    uint64_t http_session_timeout_ms;
    char *http_tls_cert, *http_tls_key;
    uint64_t http_threads;
    uint64_t http_max_connections;
    uint64_t http_max_connections_per_ip;
    uint64_t http_max_idle_connections;
    uint64_t http_connection_memory;
    uint64_t http_idle_timeout_ms;
    uint64_t http_request_timeout_ms;
    uint64_t http_drain_timeout_ms;
    uint64_t http_upload_expiry_ms;
    struct config_texts http_allowed_hosts;
    struct config_texts http_allowed_origins;
    uint64_t http_max_upload_bytes;
    uint64_t http_max_json_bytes;

    char *nbd_listen; /* see config_nbd_socket() */
    uint64_t nbd_max_connections;

    uint64_t audit_max_bytes;

    uint64_t events_history;
    uint64_t events_max_clients;
    uint64_t events_backlog;
    uint64_t events_heartbeat_ms;

    bool p2p_enabled;
    struct config_addrs p2p_listen;
    struct config_texts p2p_advertise; /* as addr_parse_dialable() reads them */
    struct subnet_rules p2p_networks;

    /* The settings of a module, as it takes them. The node adds the rest, such as
     * the loop, when it opens the module. */
    struct quic_config quic;
    struct peers_config peers;
    struct store_config store;
    struct transfers_config transfers;
    struct limits_config limits; /* at the start; see limits.h */

    struct config_texts discovery_static;
    bool discovery_mdns_enabled;
    bool discovery_lan_enabled;
    uint64_t discovery_lan_port;
    bool discovery_dns_enabled;
    struct config_texts discovery_dns_domains;
    struct config_addrs discovery_dns_servers;
    bool discovery_dht_enabled;
    struct config_texts discovery_dht_bootstrap;

    char *cluster_secret;
    char *cluster_join, *cluster_join_file;
    char *cluster_founder, *cluster_founder_file;
    bool cluster_bootstrap;
    struct config_texts access_peers;
    enum { CALLS_NONE, CALLS_VIEWER, CALLS_OPERATOR } access_calls;
    enum { RELAY_MEMBERS, RELAY_NOBODY } relay_serve;
    enum { RELAY_FIRST_MEMBERS, RELAY_FIRST_HTTPS } relay_first;
    bool p2p_port_mapping;
    struct config_texts p2p_stun;
    char *discovery_pkarr_url;
    char *discovery_dns_publish, *discovery_dns_update_key;
    struct config_addrs discovery_dns_update_server;
    struct config_texts relay_https;
    char *relay_iroh, *relay_iroh_token_file;
    enum {
        IROH_OTHERS_NONE,
        IROH_OTHERS_TICKETS,
        IROH_OTHERS_ANY
    } relay_iroh_others;
    struct config_addrs relay_listen;
    bool relay_tcp;
    uint64_t relay_max_speed; /* bytes per second; 0: no limit */
    uint64_t docs_report_interval_ms;
    uint64_t files_copies;
    uint64_t images_grace_ms;
    uint64_t cluster_voters, cluster_replace_after_ms;
    uint64_t cluster_expire_after_ms;
    bool images_prefetch;

    uint64_t blobs_max_size;

    struct config_texts trust_publishers; /* see config_publishers() */

    struct config_texts import_allowed_hosts;
    uint64_t import_max_bytes, import_lease_ms;

    uint64_t workers_threads; /* 0: one for each processor */

    uint64_t metrics_max_peers;

    bool has_tokens; /* not a setting: a token or a password exists */
    bool
        is_alone; /* not a setting: the node does not join the cluster documents */

    unsigned log_level;      /* enum log_level */
    unsigned log_format;     /* enum log_format */
    unsigned log_ship_level; /* enum log_level, minus LOG_INFO */
    uint64_t log_max_bytes, log_held_max_bytes;

    struct config_origin origin[CONFIG_MAX_SETTINGS]; /* by table index */
};

enum setting_type {
    SETTING_BOOL,
    SETTING_INT,
    SETTING_SIZE,     /* bytes: "16MiB" */
    SETTING_DURATION, /* milliseconds inside; "30s" */
    SETTING_CHOICE,
    SETTING_TEXT,
    SETTING_ADDRS,
    SETTING_TEXTS,
    SETTING_SUBNETS
};

/* "bool", "int", ...: as `GET /config` and the reference page write it. */
const char *setting_type_name(enum setting_type t);

enum setting_flag {
    /* The cluster may set it on every member. Never for a setting that differs on each node,
     * controls access to the node, or owns memory. */
    SETTING_SHARED = 1,
    SETTING_LIVE = 2, /* a shared value takes effect without a restart */
    /* An empty value turns a protection off, so an empty variable is ignored. */
    SETTING_PROTECTS = 4
};

/* One line of the table. */
struct setting {
    const char *name;
    enum setting_type type;
    size_t offset;       /* of the field in struct config */
    size_t size;         /* of the field; numbers have 4 or 8 bytes */
    const char *initial; /* the default, as one would write it */
    uint64_t min, max;   /* INT, SIZE, DURATION: allowed values inside;
                            ADDRS: min of them; TEXT: min 1 for not empty */
    const char *choices; /* CHOICE: "cubic|bbr" */
    bool is_secret;      /* shown to nobody */
    bool takes_socket;   /* ADDRS: one may be "unix:PATH" */
    bool is_speed;       /* SIZE: bytes per second; may end in "/s" */
    bool has_labels;     /* TEXTS: each is KEY=VALUE; YAML may use a map */
    const char *help;
    unsigned flags; /* enum setting_flag */
};

extern const struct setting config_settings[];
extern const size_t config_settings_len;

/* What is allowed: "a size from 64KiB to 16MiB", "cubic or bbr". */
void config_allowed(const struct setting *s, char *out, size_t size);

/* Index in the table, or config_settings_len. */
size_t config_find(const char *name);

/* All defaults. */
ERR_RESULT enum err config_init(struct config *c);
/* The part of config_init() that the table defines. */
ERR_RESULT enum err config_set_defaults(struct config *c);
void config_clear(struct config *c);

/* Set one value from its text; `where` may be NULL.
 *   ERR_NOT_FOUND  no such setting; `em`: "unknown setting 'x'; did you ..."
 *   ERR_INVALID    `em`: name, value, what is allowed
 *   ERR_NOMEM */
ERR_RESULT enum err config_set(struct config *c, const char *name,
                               const char *text, enum config_source source,
                               const char *where, struct errmsg *em);

/* Read a YAML file. ERR_NOT_FOUND, ERR_PARSE, ERR_INVALID, ERR_IO; `em` has
 * "FILE:LINE: ...". config_read_yaml() does the same with text in memory. */
ERR_RESULT enum err config_read_file(struct config *c, const char *path,
                                     struct errmsg *em);
ERR_RESULT enum err config_read_yaml(struct config *c, const char *name,
                                     const char *text, size_t len,
                                     struct errmsg *em);

/* One warning for each ignored variable; warnings beyond the limit are dropped. */
#define CONFIG_MAX_WARNINGS 8
struct config_warnings {
    size_t len;
    struct errmsg at[CONFIG_MAX_WARNINGS];
};

/* All FIRN_* variables of an environment ("NAME=value" strings). FIRN_URL and
 * FIRN_TOKEN and FIRN_SIGNING_KEY are the client's and skipped. An empty value counts as not set where the setting
 * takes no empty one, or has SETTING_PROTECTS. Unknown variables are added to `warnings`. */
ERR_RESULT enum err config_read_env(struct config *c, const char *const *env,
                                    struct config_warnings *warnings,
                                    struct errmsg *em);

/* One "--name=value" (or "--name" for a bool); "-" in the name counts as "_". */
ERR_RESULT enum err config_read_flag(struct config *c, const char *flag,
                                     struct errmsg *em);

/* Add a warning for each value that contains "${NAME}" or "$(NAME)". */
void config_warn_unexpanded(const struct config *c, struct config_warnings *w);

/* Add a warning for each voided protection, for a secret with invisible characters, and for labels
 * that ran together or differ only in case. */
void config_warn_slips(const struct config *c, struct config_warnings *w);

/* Check the constraints between settings, after all sources are read. */
ERR_RESULT enum err config_check(const struct config *c, struct errmsg *em);

/* The path in nbd.listen, or "" if the NBD server is off. */
const char *config_nbd_socket(const struct config *c);

/* The value of a number; `field` is in a struct config. */
uint64_t config_number(const struct setting *s, const void *field);

/* The value as one would write it, "(hidden)" for a secret; and the name of
 * its variable. */
ERR_RESULT enum err config_format(const struct config *c, size_t at,
                                  struct buf *out);
#define CONFIG_ENV_SIZE 64
void config_env_name(const struct setting *s, char out[static CONFIG_ENV_SIZE]);

/* The table of settings for people: for the terminal, and as the reference
 * page docs/reference/settings.md.
 *
 * Thread: main. */
/* A few lines for each setting. */
void config_help(FILE *out);
/* The whole page. */
void config_help_markdown(FILE *out);

struct publishers;
/* Parse trust.publishers into the empty list `out`, which stays empty after a failure.
 * ERR_INVALID, ERR_NOMEM */
ERR_RESULT enum err config_publishers(const struct config *c,
                                      struct publishers *out,
                                      struct errmsg *em);
