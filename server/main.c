/* firnd: the command line and the exit code. */
#include <fcntl.h>
#include <malloc.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>

#include "base/disk_monitor.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/minmax.h"
#include "base/redact.h"
#include "raft/process.h"
#include "server/auth/credentials.h"
#include "server/auth/tokens.h"
#include "server/auth/users.h"
#include "server/check.h"
#include "server/config/config.h"
#include "server/daemon.h"
#include "server/fleet/import/imports.h"
#include "server/fleet/kv/shared_settings.h"
#include "server/http/server.h"
#include "server/node/node.h"
#include "server/node/stop_stage.h"
#include "server/signals.h"
#include "store/store.h"

#define STOP_MS 58000
#define STOP_AFTER_DRAIN_MS 48000

enum exit_code { EXIT_OK = 0, EXIT_RUNTIME = 1, EXIT_USAGE = 2 };

static const char usage[] =
    "firnd: a node that stores files by their hash and exchanges them with\n"
    "other nodes.\n"
    "\n"
    "usage: firnd [--config=FILE] [--SETTING=VALUE ...]\n"
    "\n"
    "  --data_dir=DIR         directory for the key, database and files\n"
    "  --http.listen=IP:PORT  address of the REST API and the dashboard\n"
    "                         (default 127.0.0.1:8420)\n"
    "  --p2p.listen=IP:PORT   address for other nodes (default port 8421)\n"
    "  --log.level=LEVEL      debug, info, warn, error or off\n"
    "\n"
    "  --config=FILE          YAML file (default ~/.config/firn/firn.yaml\n"
    "                         or /etc/firn/firn.yaml, if it exists)\n"
    "  --check-config         validate the settings and exit\n"
    "  --new-identity         give a cloned machine a new node key and exit\n"
    "  --print-ready          print one line of JSON when the node is ready\n"
    "  --help-settings        list all settings (=markdown: as Markdown)\n"
    "  --version, --help\n"
    "\n"
    "Each setting is also an environment variable, such as FIRN_HTTP_LISTEN.\n"
    "SIGTERM, SIGINT or SIGHUP stops the node gracefully; a second SIGTERM or\n"
    "SIGINT stops it at once. Under nohup, the node ignores SIGHUP.\n";

struct options {
    const char *config_file;
    bool check_only;
    bool new_identity;
    bool print_ready;
};

extern char **environ;

static const char *flag_value(const char *flag, const char *name)
{
    size_t len = strlen(name);

    return strncmp(flag, name, len) == 0 && flag[len] == '=' ? flag + len + 1
                                                             : NULL;
}

static _Noreturn void exit_with(enum exit_code code)
{
    exit(fflush(stdout) == 0 ? (int)code : EXIT_RUNTIME);
}

/* Returns false for a flag that names a setting. */
static bool parse_option(const char *flag, struct options *o)
{
    const char *file = flag_value(flag, "--config");

    if (file != NULL)
        o->config_file = file;
    else if (strcmp(flag, "--check-config") == 0)
        o->check_only = true;
    else if (strcmp(flag, "--new-identity") == 0)
        o->new_identity = true;
    else if (strcmp(flag, "--print-ready") == 0)
        o->print_ready = true;
    else
        return false;
    return true;
}

/* The node starts this program again as its Raft process; see consensus_config.program. */
static void run_raft(int argc, char **argv)
{
    if (argc == 3 && strcmp(argv[1], PROCESS_FLAG) == 0)
        _exit((int)process_run((int)strtol(argv[2], NULL, 10)));
}

static void handle_info_flags(int argc, char **argv)
{
    for (int i = 1; i < argc; i++) {
        const char *form = flag_value(argv[i], "--help-settings");

        if (strcmp(argv[i], "--help") == 0 || strcmp(argv[i], "-h") == 0)
            fputs(usage, stdout);
        else if (strcmp(argv[i], "--version") == 0)
            puts("firnd " FIRN_VERSION);
        else if (strcmp(argv[i], "--help-settings") == 0)
            config_help(stdout);
        else if (form != NULL && strcmp(form, "markdown") == 0)
            config_help_markdown(stdout);
        else
            continue;
        exit_with(EXIT_OK);
    }
}

static enum err read_default_file(struct config *c, struct errmsg *em)
{
    const char *home = getenv("HOME");
    char path[4096];

    if (home != NULL) {
        snprintf(path, sizeof path, "%s/.config/firn/firn.yaml", home);
        if (access(path, F_OK) == 0)
            return config_read_file(c, path, em);
    }
    if (access("/etc/firn/firn.yaml", F_OK) == 0)
        return config_read_file(c, "/etc/firn/firn.yaml", em);
    return ERR_OK;
}

static enum err read_flags(struct config *c, int argc, char **argv,
                           struct errmsg *em)
{
    enum err e = ERR_OK;

    for (int i = 1; i < argc && e == ERR_OK; i++) {
        struct options ignored;

        if (strcmp(argv[i], "--config") == 0) {
            err_set(em,
                    "--config needs its value after '=', as in --config=FILE");
            return ERR_INVALID;
        }
        if (!parse_option(argv[i], &ignored))
            e = config_read_flag(c, argv[i], em);
    }
    return e;
}

/* An unreadable file does not prevent the start, because the cluster holds the same
 * settings. */
static enum err read_shared(struct config *c, const char *dir,
                            struct config_warnings *warnings)
{
    struct shared_settings *s = malloc(sizeof *s);
    enum err e = s != NULL ? shared_read_usable(dir, c, s) : ERR_NOMEM;

    if (e == ERR_OK) {
        e = shared_apply(s, c);
    } else if (e != ERR_NOMEM) {
        if (warnings->len < CONFIG_MAX_WARNINGS)
            err_set(&warnings->at[warnings->len++],
                    "the shared settings in %s/settings are ignored "
                    "until the cluster is reachable: %s",
                    dir, err_text(e));
        e = ERR_OK;
    }
    free(s);
    return e;
}

/* Use a systemd credential as the default of the file setting `name`. The unit substitutes a
 * single newline for a missing file. */
static enum err use_credential(struct config *c, const char *credential,
                               const char *name, struct errmsg *em)
{
    const char *dir = getenv("CREDENTIALS_DIRECTORY");
    char path[PATH_MAX];
    struct stat st;

    if (dir == NULL)
        return ERR_OK;
    snprintf(path, sizeof path, "%s/%s", dir, credential);
    if (stat(path, &st) != 0 || st.st_size <= 1)
        return ERR_OK;
    return config_set(c, name, path, CONFIG_ENV, "CREDENTIALS_DIRECTORY", em);
}

static enum err use_credentials(struct config *c, struct errmsg *em)
{
    enum err e = ERR_OK;

    if (*c->cluster_join == '\0' && *c->cluster_join_file == '\0')
        e = use_credential(c, "firn.join", "cluster.join_file", em);
    if (e == ERR_OK && *c->cluster_founder == '\0' &&
        *c->cluster_founder_file == '\0')
        e = use_credential(c, "firn.founder", "cluster.founder_file", em);
    return e;
}

static enum err read_settings(struct config *c, struct options *o, int argc,
                              char **argv, struct config_warnings *warnings,
                              struct errmsg *em)
{
    enum err e = config_init(c);
    char dir[PATH_MAX];

    for (int i = 1; i < argc; i++)
        (void)parse_option(argv[i], o);
    if (e == ERR_OK)
        e = o->config_file != NULL ? config_read_file(c, o->config_file, em)
                                   : read_default_file(c, em);
    if (e == ERR_OK)
        e = config_read_env(c, (const char *const *)environ, warnings, em);
    if (e == ERR_OK)
        e = read_flags(c, argc, argv, em);
    if (e == ERR_OK)
        e = use_credentials(c, em);
    if (e == ERR_OK)
        e = node_data_dir(c, dir, em);
    if (e == ERR_OK) {
        c->has_tokens = access_has_tokens(dir) || users_exist(dir) ||
                        credentials_exist(dir);
        e = read_shared(c, dir, warnings);
    }
    if (e == ERR_OK) {
        config_warn_slips(c, warnings);
        config_warn_unexpanded(c, warnings);
        node_provision_warn(c, warnings);
        e = config_check(c, em);
    }
    return e == ERR_OK ? imports_check_config(c, em) : e;
}

/* If the program starts with its standard streams closed, the first files that it opens
 * get their descriptors, and log lines could end up in the database. */
static bool fill_standard_streams(void)
{
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++) {
        if (fcntl(fd, F_GETFD) < 0 && open("/dev/null", O_RDWR) != fd)
            return false;
    }
    return true;
}

/* Each connection and each open blob needs a descriptor. */
static void raise_descriptor_limit(void)
{
    struct rlimit r;

    if (getrlimit(RLIMIT_NOFILE, &r) == 0 && r.rlim_cur < r.rlim_max) {
        r.rlim_cur = r.rlim_max;
        (void)setrlimit(RLIMIT_NOFILE, &r);
    }
}

static void add_address(char *out, size_t size, const struct addr *a,
                        bool is_first)
{
    char text[ADDR_TEXT_SIZE];
    size_t len = strlen(out);

    addr_format(a, text);
    snprintf(out + len, size - len, "%s\"%s\"", is_first ? "" : ",", text);
}

/* Addresses and ids contain no characters that JSON must escape. */
static void print_ready(const struct daemon *d)
{
    struct addr bound[QUIC_MAX_SOCKETS], http;
    char id[NODE_ID_HEX_SIZE], list[QUIC_MAX_SOCKETS * ADDR_TEXT_SIZE] = "";
    char http_text[CONFIG_SOCKET_SIZE + 8];
    size_t len = node_p2p_bound(d->node, bound, QUIC_MAX_SOCKETS);

    for (size_t i = 0; i < len; i++)
        add_address(list, sizeof list, &bound[i], i == 0);
    if (api_bound(d->api, &http, 1) == 1)
        addr_format(&http, http_text);
    else
        snprintf(http_text, sizeof http_text, "unix:%s", api_socket(d->api));
    node_id_hex(&d->node->key.id, id);
    printf("{\"ready\":true,\"id\":\"%s\",\"http\":\"%s\",\"p2p\":[%s]}\n", id,
           http_text, list);
    fflush(stdout);
}

static void on_signal(int signum, void *arg)
{
    struct daemon *d = arg;

    log_lifecycle(LOG_NODE, "stop: %s",
                  d->is_renewing ? "the node gets a new identity"
                                 : strsignal(signum));
    /* systemd would end a process that continues after this notification. */
    if (!d->is_renewing)
        (void)sd_notify(0, "STOPPING=1");
    d->is_stopping = true;
    daemon_stop(d);
}

/* The signal gives this stop the same timeout as any other. */
static void request_renewal(struct daemon *d)
{
    if (d->is_stopping || d->is_renewing)
        return;
    d->is_renewing = true;
    kill(getpid(), SIGTERM);
}

/* Just below TimeoutStopSec of packaging/firnd.service, so that a slow disk gets all the time that
 * systemd allows. A longer http.drain_timeout than the default extends the timeout. */
static uint64_t stop_timeout_ms(const struct config *c)
{
    return max_u64(STOP_MS, c->http_drain_timeout_ms + STOP_AFTER_DRAIN_MS);
}

/* After a failure, the node continues with its old key. */
static void replace_identity(const struct config *c)
{
    char kept[IDENTITY_OLD_SIZE];
    struct node_id old_id, new_id;
    struct errmsg em = {0};

    if (identity_renew(c, &old_id, &new_id, kept, &em) == ERR_OK)
        log_warn(LOG_NODE,
                 "this node has a new identity; its old key is in the file %s",
                 kept);
    else
        log_error(LOG_NODE, "cannot create a new identity: %s", em.text);
}

static enum err monitor_disk(const struct node *n, struct errmsg *em)
{
    static const char *const folders[] = {"blobs",   "raft", "keys",
                                          "imports", "logs", NULL};
    enum err e = disk_monitor_start(n->data_dir, "lock", folders);

    if (e != ERR_OK)
        err_set(em, "cannot monitor the disk of %s: %s", n->data_dir,
                err_text(e));
    return e;
}

static enum err run_daemon(const struct config *c, const struct options *o,
                           bool *is_renewing)
{
    struct daemon *d = NULL;
    struct signals *signals = NULL;
    struct errmsg em = {0};
    enum err e = daemon_new(c, &d, &em);

    if (e == ERR_OK)
        e = daemon_open_services(d, &em);
    if (e == ERR_OK)
        e = daemon_serve(d, &em);
    if (e == ERR_OK)
        e = monitor_disk(d->node, &em);
    if (e == ERR_OK)
        e = signals_start(d->node->loop, stop_timeout_ms(c), on_signal, d,
                          &signals);
    if (e == ERR_OK) {
        d->renew_identity = request_renewal;
        daemon_announce(d);
        if (o->print_ready)
            print_ready(d);
        (void)sd_notify(0, "READY=1\nSTATUS=serving");
        loop_run(d->node->loop);
    } else {
        log_error(LOG_NODE, "cannot start: %s",
                  em.text[0] != '\0' ? em.text : err_text(e));
    }
    *is_renewing = e == ERR_OK && d->is_renewing;
    daemon_free(d);
    stop_stage_set("the disk");
    disk_monitor_stop();
    signals_stop(signals);
    return e;
}

static enum exit_code run(const struct config *c, const struct options *o)
{
    bool is_renewing = false;
    enum err e = log_start();

    if (e != ERR_OK)
        log_error(LOG_NODE, "cannot start: %s", err_text(e));
    while (e == ERR_OK && (e = run_daemon(c, o, &is_renewing)) == ERR_OK &&
           is_renewing)
        replace_identity(c);
    if (e == ERR_OK)
        log_info(LOG_NODE, "stopped");
    log_stop();
    return e == ERR_OK ? EXIT_OK : EXIT_RUNTIME;
}

static enum exit_code renew_identity(const struct config *c)
{
    char old_text[NODE_ID_HEX_SIZE], new_text[NODE_ID_HEX_SIZE];
    char kept[IDENTITY_OLD_SIZE];
    struct node_id old_id, new_id;
    struct errmsg em = {0};
    enum err e = identity_renew(c, &old_id, &new_id, kept, &em);

    if (e != ERR_OK) {
        fprintf(stderr, "firnd: cannot create a new identity: %s\n",
                em.text[0] != '\0' ? em.text : err_text(e));
        return EXIT_RUNTIME;
    }
    node_id_hex(&old_id, old_text);
    node_id_hex(&new_id, new_text);
    printf(
        "old id  %s\n"
        "new id  %s\n"
        "\n"
        "The old key is kept as %s in the data directory. Blobs, tags,\n"
        "documents and authors are unchanged. Other nodes now see a new node:\n"
        "tickets, peer lists and bans with the old id no longer refer to it.\n"
        "You can start the node now. If it was a member of a cluster, it has "
        "to\n"
        "join again: run `sudo firn cluster join INVITATION` after the "
        "start.\n",
        old_text, new_text, kept);
    return EXIT_OK;
}

/* glibc creates up to eight arenas for each core, and memory that is freed in one cannot serve the
 * threads of another. The limit affects the entire process, so libfirn does not set it. */
static void limit_arenas(void)
{
#ifdef M_ARENA_MAX
    (void)mallopt(M_ARENA_MAX, 4);
#endif
}

int main(int argc, char **argv)
{
    struct config config = {0};
    struct options o = {0};
    struct config_warnings warnings = {0};
    struct errmsg em = {0};
    enum exit_code code = EXIT_OK;
    enum err e;

    run_raft(argc, argv);
    limit_arenas();
    handle_info_flags(argc, argv);
    if (!fill_standard_streams())
        return EXIT_RUNTIME;
    e = read_settings(&config, &o, argc, argv, &warnings, &em);
    if (e == ERR_OK && o.check_only)
        e = check_start(&config, &warnings, &em);
    if (e != ERR_OK) {
        redact_logins(em.text, sizeof em.text);
        fprintf(stderr, "firnd: %s\n",
                em.text[0] != '\0' ? em.text : err_text(e));
        code = EXIT_USAGE;
    } else if (o.check_only) {
        for (size_t i = 0; i < warnings.len; i++) {
            redact_logins(warnings.at[i].text, sizeof warnings.at[i].text);
            fprintf(stderr, "firnd: %s\n", warnings.at[i].text);
        }
        puts("settings are good");
    } else if (o.new_identity) {
        code = renew_identity(&config);
    } else {
        log_setup((enum log_level)config.log_level,
                  (enum log_format)config.log_format);
        for (size_t i = 0; i < warnings.len; i++)
            log_warn(LOG_NODE, "%s", warnings.at[i].text);
        signals_block();
        raise_descriptor_limit();
        store_tune_process();
        code = run(&config, &o);
    }
    config_clear(&config);
    exit_with(code);
}
