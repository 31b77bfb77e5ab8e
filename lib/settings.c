/* The settings of an embedded node, and the choice of its cluster. The first match applies:
 *
 *     the program sets cluster.secret    the cluster of that secret, with the directory's member
 *                                        list if that has the same secret, as in firnd
 *     the directory has a member list    that cluster, without Raft
 *     otherwise                          no cluster */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/log.h"
#include "lib/firn_int.h"

static const char *const defaults[][2] = {
    {"p2p.listen", "0.0.0.0:0,[::]:0"}, {"discovery.mdns.enabled", "false"},
    {"discovery.lan.enabled", "false"}, {"discovery.exchange.enabled", "false"},
    {"peers.reconnect", "false"},       {"store.max_open", "64"},
    {"transfers.max_attempts", "2"},
};

/* Prefixes of the settings that only firnd implements. Existing programs may pass those in
 * `unused`, which therefore cause only a warning. */
static const char *const refused[] = {
    "data_dir", "http.", "events.", "metrics.", "log.", "relay.iroh", NULL};
static const char *const joining[] = {"cluster.join", "cluster.founder", NULL};
static const char *const unused[] = {"access.calls",
                                     "cluster.bootstrap",
                                     "cluster.expire_after",
                                     "cluster.replace_after",
                                     "cluster.voters",
                                     "discovery.dns.publish",
                                     "discovery.dns.update_",
                                     "discovery.pkarr.",
                                     "images.",
                                     "import.",
                                     "nbd.",
                                     "p2p.port_mapping",
                                     "relay.https",
                                     "relay.listen",
                                     "relay.tcp",
                                     "trust.",
                                     NULL};

static bool has_any_prefix(const char *name, const char *const *prefixes)
{
    for (; *prefixes != NULL; prefixes++)
        if (strncmp(name, *prefixes, strlen(*prefixes)) == 0)
            return true;
    return false;
}

static enum err set(struct config *c, const char *name, const char *value,
                    struct errmsg *em)
{
    return config_set(c, name, value, CONFIG_FLAG, "firn_open", em);
}

/* A value that was set earlier wins. */
static enum err set_default(struct config *c, const char *name,
                            const char *value, struct errmsg *em)
{
    return c->origin[config_find(name)].source == CONFIG_DEFAULT
               ? set(c, name, value, em)
               : ERR_OK;
}

static enum err read_setting(struct config *c, const char *text,
                             struct errmsg *em)
{
    const char *value = strchr(text, '=');
    char name[80];

    snprintf(name, sizeof name, "%.*s",
             (int)(value != NULL ? (size_t)(value - text) : strlen(text)),
             text);
    if (value == NULL) {
        err_set(em, "'%s' is not a setting; a setting must be NAME=VALUE",
                name);
        return ERR_INVALID;
    }
    if (has_any_prefix(name, refused)) {
        err_set(em, "%s applies only to firnd", name);
        return ERR_INVALID;
    }
    /* A new member without Raft and images would count for majorities that it cannot serve. */
    if (has_any_prefix(name, joining) && value[1] != '\0') {
        err_set(em,
                "%s applies only to firnd; join with firnd and then open its "
                "data directory, or use cluster.secret instead",
                name);
        return ERR_INVALID;
    }
    if (has_any_prefix(name, unused))
        log_warn(
            LOG_NODE,
            "the setting %s has no effect, because it applies only to firnd",
            name);
    return set(c, name, value + 1, em);
}

static enum err set_member_defaults(struct config *c,
                                    const struct members *list,
                                    struct errmsg *em)
{
    const struct cluster_member *self = NULL;
    char path[PATH_MAX + 8];
    struct key key;

    snprintf(path, sizeof path, "%s/key", c->data_dir);
    /* node_open() reports an unreadable key. */
    if (key_load(path, &key, NULL) == ERR_OK) {
        self = members_get(list, &key.id);
        key_wipe(&key);
    }
    return self != NULL ? set_default(c, "node.name", self->name, em) : ERR_OK;
}

static enum err choose_cluster(struct config *c, struct errmsg *em)
{
    struct join_cluster stored = {0};
    struct cluster_file file;
    enum err e = ERR_NOT_FOUND;
    struct stat st;

    /* Discovery only finds the members; peers.reconnect dials them. */
    if (*c->cluster_secret != '\0')
        return set_default(c, "peers.reconnect", "true", em);
    /* node_open() creates the directory, or reports why that is impossible. */
    if (stat(c->data_dir, &st) == 0 && S_ISDIR(st.st_mode))
        e = cluster_file_load(&file, c->data_dir, &stored, em);
    if (e == ERR_OK)
        e = set_member_defaults(c, stored.members, em);
    c->is_alone = e == ERR_NOT_FOUND;
    members_free(stored.members);
    explicit_bzero(&stored, sizeof stored);
    return c->is_alone ? ERR_OK : e;
}

/* The program may change its directory later. */
static enum err make_absolute(const char *path, char out[static PATH_MAX],
                              struct errmsg *em)
{
    size_t len = 0;

    if (path == NULL || *path == '\0') {
        err_set(em, "data_dir is missing");
        return ERR_INVALID;
    }
    if (*path != '/') {
        if (getcwd(out, PATH_MAX - 1) == NULL)
            return err_from_errno(errno);
        len = strlen(out);
        out[len++] = '/';
    }
    if (strlen(path) >= PATH_MAX - len) {
        err_set(em, "data_dir is too long");
        return ERR_INVALID;
    }
    memcpy(out + len, path, strlen(path) + 1);
    return ERR_OK;
}

enum err library_read_settings(struct config *c, const char *data_dir,
                               const char *const *settings, struct errmsg *em)
{
    char dir[PATH_MAX];
    enum err e = config_init(c);

    if (e == ERR_OK)
        e = make_absolute(data_dir, dir, em);
    if (e == ERR_OK)
        e = set(c, "data_dir", dir, em);
    for (; settings != NULL && *settings != NULL && e == ERR_OK; settings++)
        e = read_setting(c, *settings, em);
    if (e == ERR_OK)
        e = choose_cluster(c, em);
    if (e == ERR_OK)
        e = set_default(c, "node.name", program_invocation_short_name, em);
    for (size_t i = 0; i < sizeof defaults / sizeof *defaults && e == ERR_OK;
         i++)
        e = set_default(c, defaults[i][0], defaults[i][1], em);
    if (e == ERR_OK)
        e = config_check(c, em);
    c->store.leaves_signals = true;
    return e;
}
