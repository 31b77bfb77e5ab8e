#include "server/check.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "discovery/discovery.h"
#include "discovery/stun.h"
#include "server/http/server.h"
#include "server/nat/dns_update.h"
#include "server/nat/iroh_sockets.h"
#include "server/nat/pkarr_put.h"
#include "server/node/node.h"

static enum err check_data_dir(const char *dir, struct errmsg *em)
{
    struct stat st;

    if (stat(dir, &st) == 0 ? S_ISDIR(st.st_mode) : errno != ENOTDIR)
        return ERR_OK;
    err_set(em, "data_dir: %s is not a directory", dir);
    return ERR_INVALID;
}

static bool has_address(struct addr a)
{
    int fd = socket(a.sa.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    bool is_bound;

    if (fd < 0)
        return false;
    addr_set_port(&a, 0);
    is_bound = bind(fd, &a.sa, addr_len(&a)) == 0;
    close(fd);
    return is_bound;
}

/* A start creates the data directory and its parents before it listens, and systemd creates the
 * service's directory below /run. */
static enum err check_socket(const char *path, const char *data_dir,
                             struct errmsg *em)
{
    int len = (int)(strrchr(path, '/') - path);
    char dir[PATH_MAX];
    struct stat st;

    snprintf(dir, sizeof dir, "%.*s/", len, path);
    if (lstat(path, &st) == 0 && !S_ISSOCK(st.st_mode)) {
        err_set(em, "unix:%s: the file exists and is not a socket", path);
        return ERR_INVALID;
    }
    if (stat(dir, &st) == 0 || errno == EACCES ||
        strcmp(dir, "/run/firn/") == 0 ||
        (strncmp(data_dir, path, (size_t)len) == 0 &&
         (data_dir[len] == '/' || data_dir[len] == '\0')))
        return ERR_OK;
    err_set(em, "unix:%s: its directory is missing", path);
    return ERR_INVALID;
}

/* One usable address of the list is sufficient. */
static enum err check_listen(const char *name, const struct config_addrs *list,
                             const char *data_dir, struct errmsg *em)
{
    char text[ADDR_TEXT_SIZE];

    for (size_t i = 0; i < list->len; i++)
        if (has_address(list->at[i]))
            return ERR_OK;
    if (list->socket[0] != '\0') {
        enum err e = check_socket(list->socket, data_dir, em);

        if (e != ERR_OK)
            err_wrap(em, "%s", name);
        return e;
    }
    if (list->len == 0)
        return ERR_OK;
    addr_format(&list->at[0], text);
    err_set(em, "%s: this machine does not have the address %s", name, text);
    return ERR_INVALID;
}

static enum err check_certificate(const struct config *c, const char *dir,
                                  struct errmsg *em)
{
    struct http_tls *tls = NULL;
    bool is_used = false;
    enum err e;

    for (size_t i = 0; i < c->http_listen.len; i++)
        is_used |= !addr_is_loopback(&c->http_listen.at[i]);
    /* Without http.tls_cert, http_tls_open() would create a certificate. */
    if (!is_used || c->http_insecure || *c->http_tls_cert == '\0')
        return ERR_OK;
    e = http_tls_open(c, dir, &(struct tls_listeners){0}, &tls, em);
    if (e != ERR_OK)
        err_wrap(em, "http.tls_cert");
    http_tls_free(tls);
    return e;
}

static enum err check_discovery(const struct config *c, struct errmsg *em)
{
    struct discovery_config cfg = {
        .entries = (const char *const *)c->discovery_static.at,
        .entries_len = c->discovery_static.len,
        .bootstrap = (const char *const *)c->discovery_dht_bootstrap.at,
        .bootstrap_len = c->discovery_dht_bootstrap.len,
        .is_enabled[DISCOVERY_DHT] = c->discovery_dht_enabled,
        .domains = (const char *const *)c->discovery_dns_domains.at,
        .domains_len = c->discovery_dns_domains.len};
    enum err e = discovery_check(&cfg, em);

    if (e != ERR_OK)
        err_wrap(em, "discovery");
    return e;
}

static enum err check_update_key(const struct config *c, struct errmsg *em)
{
    struct dns_key key;
    enum err e;

    if (*c->discovery_dns_update_key == '\0' ||
        (*c->discovery_dns_publish == '\0' && !c->p2p_port_mapping))
        return ERR_OK;
    e = dns_key_read(c->discovery_dns_update_key, &key, em);
    explicit_bzero(&key, sizeof key);
    return e;
}

enum err check_start(const struct config *c, struct config_warnings *warnings,
                     struct errmsg *em)
{
    char dir[PATH_MAX];
    enum err e = node_data_dir(c, dir, em);

    if (e == ERR_OK)
        e = check_data_dir(dir, em);
    if (e == ERR_OK)
        e = node_provision_check(c, warnings, em);
    if (e == ERR_OK)
        e = check_listen("http.listen", &c->http_listen, dir, em);
    /* A node starts without its p2p addresses, but reaches no peer. */
    if (e == ERR_OK && c->p2p_enabled && warnings->len < CONFIG_MAX_WARNINGS &&
        check_listen("p2p.listen", &c->p2p_listen, dir,
                     &warnings->at[warnings->len]) != ERR_OK)
        warnings->len++;
    if (e == ERR_OK)
        e = check_certificate(c, dir, em);
    if (e == ERR_OK)
        e = check_discovery(c, em);
    if (e == ERR_OK)
        e = iroh_sockets_check(c, em);
    if (e == ERR_OK)
        e = stun_check(c->p2p_stun.at, c->p2p_stun.len, em);
    if (e == ERR_OK)
        e = pkarr_check_url(c->discovery_pkarr_url, em);
    return e == ERR_OK ? check_update_key(c, em) : e;
}
