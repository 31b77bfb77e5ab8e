#include "cli/util/authfile.h"
#include "base/shell.h"

#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define FILE_MAX_BYTES (1u << 20)
#define NAME_SIZE 600
#define BOM "\xef\xbb\xbf"

static enum err load_authfile(const char *path, json_t **out, struct errmsg *em)
{
    char *text = calloc(1, FILE_MAX_BYTES + 1);
    FILE *file = text != NULL ? fopen(path, "re") : NULL;

    if (file != NULL && fread(text, 1, FILE_MAX_BYTES, file) < FILE_MAX_BYTES)
        *out = json_loads(text + (strncmp(text, BOM, 3) == 0 ? 3 : 0), 0, NULL);
    if (file == NULL || ferror(file))
        err_set(em, "--authfile %s: %s", path, strerror(errno));
    else if (*out == NULL)
        err_set(em,
                "--authfile %s: the file must be JSON in UTF-8, and smaller "
                "than 1 MiB",
                path);
    if (file != NULL)
        fclose(file);
    free(text);
    return *out != NULL ? ERR_OK : ERR_INVALID;
}

/* Write "HOST" or "HOST/PATH", with one name for all hosts of Docker Hub. */
static void normalize_name(const char *name, bool keeps_path,
                           char out[static NAME_SIZE])
{
    static const char *const hubs[] = {"index.docker.io",
                                       "registry-1.docker.io"};
    const char *scheme = strstr(name, "://");
    const char *host = scheme != NULL ? scheme + 3 : name;
    size_t len = strcspn(host, "/");
    const char *path = keeps_path ? host + len : "";

    for (size_t i = 0; i < sizeof hubs / sizeof *hubs; i++) {
        if (len == strlen(hubs[i]) && strncasecmp(host, hubs[i], len) == 0) {
            host = "docker.io";
            len = strlen(host);
        }
    }
    snprintf(out, NAME_SIZE, "%.*s%.*s", (int)len, host,
             (int)strcspn(path, ":@"), path);
}

/* Docker's keys are hosts or URLs. Podman's may also name a namespace, and the longest counts. */
static const json_t *find_login(json_t *auths, const char *repository)
{
    const json_t *best = NULL;
    size_t best_len = 0;
    const char *key;
    json_t *entry;

    json_object_foreach(auths, key, entry)
    {
        char name[NAME_SIZE];
        size_t len;

        normalize_name(key, strstr(key, "://") == NULL, name);
        len = strlen(name);
        if (len > best_len && strncasecmp(repository, name, len) == 0 &&
            (repository[len] == '/' || repository[len] == '\0')) {
            best = entry;
            best_len = len;
        }
    }
    return best;
}

enum err authfile_read(const char *path, const char *reference, json_t **out,
                       struct errmsg *em)
{
    char repository[NAME_SIZE], host[NAME_SIZE];
    json_auto_t *root = NULL;
    const json_t *login;
    const char *auth;
    enum err e;

    normalize_name(reference, true, repository);
    normalize_name(reference, false, host);
    if (strncasecmp(reference, "oci", 3) != 0 || strchr(host, '@') != NULL) {
        err_set(em, "--authfile applies only to an oci:// reference without a "
                    "password");
        return ERR_INVALID;
    }
    e = load_authfile(path, &root, em);
    if (e != ERR_OK)
        return e;
    login = find_login(json_object_get(root, "auths"), repository);
    auth = json_string_value(json_object_get(login, "auth"));
    if (json_string_length(json_object_get(login, "identitytoken")) > 0) {
        err_set(em,
                "%s has an identity token for %s, which Firn cannot use; log "
                "in with a password or an access token",
                path, host);
    } else if (auth != NULL && *auth != '\0') {
        *out = json_sprintf("Basic %s", auth);
        return *out != NULL ? ERR_OK : ERR_NOMEM;
    } else if (json_object_get(root, "credsStore") != NULL ||
               json_object_get(json_object_get(root, "credHelpers"), host) !=
                   NULL) {
        err_set(em,
                "%s leaves the login for %s to a credential helper, which Firn "
                "does not run; pass the password with --header @FILE",
                path, host);
    } else {
        err_set(em, "%s has no login for %s; run `docker login %s`", path, host,
                shell_word(host).text);
    }
    return ERR_INVALID;
}
