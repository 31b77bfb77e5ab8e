#include "cli/cmd/restore_dir.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "server/config/config.h"

#define SERVICE_DIR "/var/lib/firn"
/* With DynamicUser=, systemd makes SERVICE_DIR a link to this directory. */
#define PRIVATE_PARENT "/var/lib/private"
#define PRIVATE_DIR PRIVATE_PARENT "/firn"

static bool exists(const char *path)
{
    return access(path, F_OK) == 0;
}

static bool is_service_installed(void)
{
    return exists("/run/systemd/system") &&
           (exists("/etc/systemd/system/firnd.service") ||
            exists("/usr/local/lib/systemd/system/firnd.service") ||
            exists("/usr/lib/systemd/system/firnd.service") ||
            exists("/lib/systemd/system/firnd.service"));
}

/* The same file as firnd reads without --config. */
static enum err read_settings(struct config *c, struct errmsg *em)
{
    const char *home = getenv("HOME");
    char own[PATH_MAX];
    const char *path = own;

    snprintf(own, sizeof own, "%s/.config/firn/firn.yaml",
             home != NULL ? home : "");
    if (home == NULL || !exists(own))
        path = "/etc/firn/firn.yaml";
    if (!exists(path) || config_read_file(c, path, em) == ERR_OK)
        return ERR_OK;
    err_wrap(em, "give --data-dir, because the settings cannot be read");
    return ERR_INVALID;
}

static enum err find_configured(char out[static PATH_MAX], struct errmsg *em)
{
    const char *path = getenv("FIRN_DATA_DIR"), *home = getenv("HOME");
    struct config c = {0};
    enum err e = config_set_defaults(&c);

    if (e == ERR_OK && (path == NULL || *path == '\0')) {
        e = read_settings(&c, em);
        path = c.data_dir;
    }
    if (e == ERR_OK && strncmp(path, "~/", 2) != 0) {
        snprintf(out, PATH_MAX, "%s", path);
    } else if (e == ERR_OK && home != NULL && *home != '\0') {
        snprintf(out, PATH_MAX, "%s%s", home, path + 1);
    } else if (e == ERR_OK) {
        err_set(em, "give --data-dir, because HOME is not set");
        e = ERR_INVALID;
    }
    config_clear(&c);
    return e;
}

static bool is_path(const char *path, const char *other)
{
    size_t len = strlen(other);

    return strncmp(path, other, len) == 0 &&
           path[len + strspn(path + len, "/")] == '\0';
}

/* On a host where the service has never started, the link is missing, or leads nowhere. */
static void follow_service_link(struct restore_dir *d)
{
    if (!d->is_service || exists(d->path) || errno != ENOENT)
        return;
    /* systemd requires this mode. */
    (void)mkdir(PRIVATE_PARENT, 0700);
    snprintf(d->path, sizeof d->path, PRIVATE_DIR);
}

enum err restore_dir_find(const char *given, struct restore_dir *out,
                          struct errmsg *em)
{
    bool has_service = is_service_installed();
    enum err e = ERR_OK;

    *out = (struct restore_dir){0};
    if (given == NULL) {
        e = find_configured(out->path, em);
    } else if (*given == '\0' || strlen(given) >= sizeof out->path) {
        err_set(em, "--data-dir is empty or too long");
        e = ERR_INVALID;
    } else {
        snprintf(out->path, sizeof out->path, "%s", given);
    }
    if (e != ERR_OK)
        return e;
    out->is_service = has_service && (is_path(out->path, SERVICE_DIR) ||
                                      is_path(out->path, PRIVATE_DIR));
    if (given == NULL && has_service && !out->is_service) {
        err_set(em,
                "the service firnd uses " SERVICE_DIR
                ", but this user's settings name %.200s; choose one with "
                "--data-dir%s",
                out->path,
                geteuid() != 0 ? ", or run the command with sudo" : "");
        return ERR_INVALID;
    }
    follow_service_link(out);
    return ERR_OK;
}
