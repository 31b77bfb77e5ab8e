#include "cli/client/logins.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/addr.h"
#include "base/text.h"
#include "cli/client/api.h"
#include "cli/util/secret.h"
#include "crypto/hash.h"

#define LOGINS_MAX (256u << 10)

/* ---- stored logins ------------------------------------------------------*/

static bool config_path(const char *name, char out[static PATH_MAX])
{
    const char *home = getenv("HOME");

    return home != NULL && *home != '\0' &&
           snprintf(out, PATH_MAX, "%s/.config/firn/%s", home, name) < PATH_MAX;
}

static FILE *open_config(const char *name)
{
    char path[PATH_MAX];

    return config_path(name, path) ? fopen(path, "re") : NULL;
}

static enum err save_config(const char *name, const struct buf *text,
                            struct errmsg *em)
{
    char path[PATH_MAX];
    enum err e;

    if (!config_path(name, path)) {
        err_set(em, "HOME is not set, so the login cannot be stored");
        return ERR_INVALID;
    }
    for (char *p = path + 1; (p = strchr(p, '/')) != NULL; p++) {
        *p = '\0';
        (void)mkdir(path, 0700); /* a failure shows when the file is written */
        *p = '/';
    }
    e = buf_save(text, path);
    return e == ERR_OK ? e : cli_result(e, em, "write %s", path);
}

/* Returns the token of a line "URL TOKEN", or NULL if the URL is not `base`. */
static char *token_of_line(char *line, const char *base)
{
    size_t len = strlen(base);

    line[strcspn(line, "\n")] = '\0';
    return strncmp(line, base, len) == 0 && line[len] == ' ' ? line + len + 1
                                                             : NULL;
}

bool logins_find(const char *base, char out[static LOGIN_LINE_SIZE])
{
    char line[LOGIN_LINE_SIZE];
    const char *token = NULL;
    FILE *f = open_config("logins");

    if (f == NULL)
        return false;
    while (token == NULL && fgets(line, sizeof line, f) != NULL)
        token = token_of_line(line, base);
    fclose(f);
    if (token != NULL)
        memcpy(out, token, strlen(token) + 1);
    return token != NULL;
}

enum err logins_store(const char *base, const char *token, struct errmsg *em)
{
    char line[LOGIN_LINE_SIZE], copy[LOGIN_LINE_SIZE];
    struct buf text;
    enum err e = ERR_OK;
    FILE *f = open_config("logins");

    buf_init(&text, LOGINS_MAX);
    while (f != NULL && e == ERR_OK && fgets(line, sizeof line, f) != NULL) {
        memcpy(copy, line, sizeof copy);
        if (token_of_line(copy, base) == NULL)
            e = buf_add(&text, line, strlen(line));
    }
    if (f != NULL)
        fclose(f);
    if (e == ERR_OK && token != NULL)
        e = buf_printf(&text, "%s %s\n", base, token);
    if (e == ERR_OK)
        e = save_config("logins", &text, em);
    buf_clear(&text);
    return e;
}

void logins_name_machine(const char *base, char out[static LOGIN_MACHINE_SIZE])
{
    char host[HOST_NAME_MAX + 1] = "", machine_id[40] = "";
    char place[PATH_MAX + LOGIN_LINE_SIZE], digits[HASH_TEXT_SIZE];
    const char *home = getenv("HOME");
    FILE *f = fopen("/etc/machine-id", "re"); /* host names are not unique */
    struct hash hash;

    if (f != NULL) {
        (void)!fgets(machine_id, sizeof machine_id, f);
        fclose(f);
    }
    (void)gethostname(host, sizeof host - 1);
    snprintf(place, sizeof place, "%s %s %s %s", machine_id, host, base,
             home != NULL ? home : "");
    hash_bytes(place, strlen(place), &hash);
    hash_format(&hash, digits);
    snprintf(out, LOGIN_MACHINE_SIZE, "%.21s-%.8s",
             *host != '\0' ? host : "firn", digits);
}

void logins_each(void (*fn)(const char *base, void *arg), void *arg)
{
    char line[LOGIN_LINE_SIZE];
    FILE *f = open_config("logins");

    if (f == NULL)
        return;
    while (fgets(line, sizeof line, f) != NULL) {
        line[strcspn(line, " \n")] = '\0';
        if (*line != '\0')
            fn(line, arg);
    }
    fclose(f);
}

/* ---- the default node ---------------------------------------------------*/

bool default_node_find(char out[static LOGIN_LINE_SIZE])
{
    FILE *f = open_config("default");

    if (f == NULL)
        return false;
    if (fgets(out, LOGIN_LINE_SIZE, f) == NULL)
        *out = '\0';
    fclose(f);
    out[strcspn(out, "\n")] = '\0';
    return *out != '\0';
}

enum err default_node_store(const char *base, struct errmsg *em)
{
    struct buf text;
    enum err e;

    buf_init(&text, LOGIN_LINE_SIZE);
    e = buf_printf(&text, "%s\n", base != NULL ? base : "");
    if (e == ERR_OK)
        e = save_config("default", &text, em);
    buf_clear(&text);
    return e;
}

/* ---- the owner of a local node ------------------------------------------*/

/* Does the listen address in `line` cover `here`? A wildcard covers only its
 * own address family: the same port of the other family may belong to
 * another user. */
static bool is_address(const char *line, const struct addr *here)
{
    struct addr a;

    if (addr_parse(line, &a, NULL) != ERR_OK)
        return false;
    return addr_equal(&a, here) ||
           (addr_is_wildcard(&a) && addr_is_v6(&a) == addr_is_v6(here) &&
            addr_port(&a) == addr_port(here));
}

/* The token is sent only to addresses that the node itself wrote into the
 * file. Closes `f`, which may be NULL. */
static bool read_owner_file(FILE *f, const struct addr *here,
                            char out[static LOGIN_LINE_SIZE])
{
    char line[LOGIN_LINE_SIZE], token[LOGIN_LINE_SIZE];
    bool is_here = false;

    if (f == NULL)
        return false;
    if (fgets(line, sizeof line, f) != NULL &&
        strcmp(line, "firn-owner 1\n") == 0 &&
        fgets(token, sizeof token, f) != NULL)
        while (!is_here && fgets(line, sizeof line, f) != NULL) {
            line[strcspn(line, "\n")] = '\0';
            is_here = is_address(line, here);
        }
    fclose(f);
    if (is_here)
        snprintf(out, LOGIN_LINE_SIZE, "%.*s", (int)strcspn(token, "\n"),
                 token);
    return is_here;
}

static bool read_owner(const char *dir, const struct addr *here,
                       char out[static LOGIN_LINE_SIZE])
{
    char path[PATH_MAX];

    return snprintf(path, sizeof path, "%s/owner", dir) < (int)sizeof path &&
           read_owner_file(fopen(path, "re"), here, out);
}

/* Is the process a firnd, to which loopback addresses mean the same as to this program? */
static bool is_local_daemon(const char *pid)
{
    char path[PATH_MAX], name[16] = "";
    struct stat theirs, ours;
    FILE *f;

    snprintf(path, sizeof path, "/proc/%s/comm", pid);
    f = fopen(path, "re");
    if (f == NULL)
        return false;
    (void)!fgets(name, sizeof name, f);
    fclose(f);
    snprintf(path, sizeof path, "/proc/%s/ns/net", pid);
    return strcmp(name, "firnd\n") == 0 && stat(path, &theirs) == 0 &&
           stat("/proc/self/ns/net", &ours) == 0 &&
           theirs.st_ino == ours.st_ino;
}

/* If the descriptor `fd` of the process is a node's database, open the file `owner` beside it. Any
 * user can start such a process, so the file must be a regular file of that same user. */
static FILE *open_owner_beside(const char *pid, const char *fd)
{
    char path[2 * PATH_MAX], target[PATH_MAX] = "", *name;
    struct stat process, file;
    FILE *f = NULL;
    int opened;

    snprintf(path, sizeof path, "/proc/%s/fd/%s", pid, fd);
    if (readlink(path, target, sizeof target - 1) < 0 ||
        (name = strrchr(target, '/')) == NULL || strcmp(name, "/firn.db") != 0)
        return NULL;
    *name = '\0';
    snprintf(path, sizeof path, "/proc/%s/root%s/owner", pid, target);
    opened = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (opened < 0)
        return NULL;
    snprintf(path, sizeof path, "/proc/%s", pid);
    if (stat(path, &process) == 0 && fstat(opened, &file) == 0 &&
        S_ISREG(file.st_mode) && file.st_uid == process.st_uid)
        f = fdopen(opened, "r");
    if (f == NULL)
        close(opened);
    return f;
}

static bool read_owner_of_process(const char *pid, const struct addr *here,
                                  char out[static LOGIN_LINE_SIZE])
{
    char path[PATH_MAX];
    const struct dirent *it;
    bool is_found = false;
    DIR *fds;

    snprintf(path, sizeof path, "/proc/%s/fd", pid);
    fds = opendir(path);
    if (fds == NULL)
        return false;
    while (!is_found && (it = readdir(fds)) != NULL)
        is_found =
            read_owner_file(open_owner_beside(pid, it->d_name), here, out);
    closedir(fds);
    return is_found;
}

/* sudo replaces HOME and removes FIRN_DATA_DIR, so the data directory of a node that was started
 * by hand is found through its process. */
static bool find_owner_for_sudo(const struct addr *here,
                                char out[static LOGIN_LINE_SIZE])
{
    DIR *all = getenv("SUDO_UID") != NULL ? opendir("/proc") : NULL;
    const struct dirent *it;
    bool is_found = false;

    if (all == NULL)
        return false;
    while (!is_found && (it = readdir(all)) != NULL)
        is_found = is_local_daemon(it->d_name) &&
                   read_owner_of_process(it->d_name, here, out);
    closedir(all);
    return is_found;
}

static bool find_owner(const struct addr *here,
                       char out[static LOGIN_LINE_SIZE])
{
    const char *home = getenv("HOME"), *dir = getenv("FIRN_DATA_DIR");
    char own[PATH_MAX] = "";

    if (home != NULL)
        snprintf(own, sizeof own, "%s/.local/share/firn", home);
    /* A stopped node leaves its file behind, so a running process takes precedence. */
    return (dir != NULL && *dir != '\0' && read_owner(dir, here, out)) ||
           find_owner_for_sudo(here, out) ||
           (*own != '\0' && read_owner(own, here, out)) ||
           read_owner("/var/lib/firn", here, out);
}

enum err login_find_owner(const struct addr *here, struct http_login *login,
                          struct errmsg *em)
{
    char text[LOGIN_LINE_SIZE];
    enum err e = ERR_OK;

    login->token[0] = '\0';
    login->is_stored = false;
    if (find_owner(here, text)) {
        e = login_read(text, true, login, em);
        login->is_owner = true;
    }
    explicit_bzero(text, sizeof text);
    return e;
}

static bool is_blank(const char *value)
{
    char nothing[1];

    return value != NULL &&
           pasted_clean(value, nothing, sizeof nothing) == ERR_OK;
}

void login_mention_empty(struct errmsg *em)
{
    const char *token = getenv("FIRN_TOKEN"), *file = getenv("FIRN_TOKEN_FILE");

    if (em != NULL && (token != NULL || file != NULL) &&
        (token == NULL || is_blank(token)) && (file == NULL || is_blank(file)))
        err_append(
            em, "\n%s is set, but empty. Set it to %s from `firn token new`.",
            token != NULL ? "FIRN_TOKEN" : "FIRN_TOKEN_FILE",
            token != NULL ? "a token" : "a file with a token");
}

enum err login_find(const char *base, const struct addr *here,
                    struct http_login *out, struct errmsg *em)
{
    const char *given = getenv("FIRN_TOKEN"), *file = getenv("FIRN_TOKEN_FILE");
    bool is_private = here != NULL || strncmp(base, "https:", 6) == 0;
    bool is_socket = strncmp(base, "unix:", 5) == 0;
    bool is_stored, is_owner;
    static char from_file[SECRET_SIZE]; /* a pipe can be read only once */
    char text[LOGIN_LINE_SIZE] = "";
    enum err e = ERR_OK;

    if (given != NULL && !is_blank(given)) {
        /* login_read() reports a token that is too long. */
        e = login_read(pasted_clean(given, text, sizeof text) == ERR_OK ? text
                                                                        : given,
                       is_private, out, em);
        explicit_bzero(text, sizeof text);
        return e;
    }
    if (file != NULL && *file != '\0') {
        if (*from_file == '\0')
            e = secret_from_file(file, "token", from_file, em);
        return e == ERR_OK ? login_read(from_file, is_private, out, em) : e;
    }
    is_stored = logins_find(base, text);
    is_owner =
        !is_stored && here != NULL && !is_socket && find_owner(here, text);
    e = login_read(text, is_private, out, em);
    out->is_stored = is_stored;
    out->is_owner = is_owner;
    explicit_bzero(text, sizeof text);
    return e;
}
