/* Keys of documents and authors: an array in memory, a file for each on
 * disk. */
#include "documents/keyring.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/io.h"
#include "base/log.h"

#define PATH_SIZE 4096

static const char *prefix_of(enum keyring_kind kind)
{
    return kind == KEYRING_DOC ? "doc-" : "author-";
}

static void path_of(const char *dir, enum keyring_kind kind,
                    const struct node_id *id, char out[static PATH_SIZE])
{
    char hex[NODE_ID_HEX_SIZE];

    node_id_hex(id, hex);
    snprintf(out, PATH_SIZE, "%s/%s%s", dir, prefix_of(kind), hex);
}

/* ---- in memory ---------------------------------------------------------*/

static size_t find_key(const struct keyring *k, enum keyring_kind kind,
                       const struct node_id *id)
{
    size_t i = 0;

    while (i < k->len && (k->is_doc[i] != (kind == KEYRING_DOC) ||
                          !node_id_equal(&k->at[i].id, id)))
        i++;
    return i;
}

const struct key *keyring_get(const struct keyring *k, enum keyring_kind kind,
                              const struct node_id *id)
{
    size_t i = find_key(k, kind, id);

    return i < k->len ? &k->at[i] : NULL;
}

const struct key *keyring_default(const struct keyring *k)
{
    return &k->at[0];
}

/* Not by realloc(), because the old memory must be wiped. */
static enum err grow_keyring(struct keyring *k)
{
    size_t cap = k->cap * 2 + 8;
    struct key *at = calloc(cap, sizeof *at);
    bool *is_doc = calloc(cap, sizeof *is_doc);

    if (at == NULL || is_doc == NULL) {
        free(at);
        free(is_doc);
        return ERR_NOMEM;
    }
    for (size_t i = 0; i < k->len; i++) {
        at[i] = k->at[i];
        is_doc[i] = k->is_doc[i];
        key_wipe(&k->at[i]);
    }
    free(k->at);
    free(k->is_doc);
    k->at = at;
    k->is_doc = is_doc;
    k->cap = cap;
    return ERR_OK;
}

enum err keyring_add(struct keyring *k, enum keyring_kind kind,
                     const struct key *key)
{
    enum err e = ERR_OK;

    if (find_key(k, kind, &key->id) < k->len)
        return ERR_OK;
    if (k->len == KEYRING_MAX)
        return ERR_LIMIT;
    if (k->len == k->cap)
        e = grow_keyring(k);
    if (e != ERR_OK)
        return e;
    k->at[k->len] = *key;
    k->is_doc[k->len++] = kind == KEYRING_DOC;
    return ERR_OK;
}

void keyring_remove(struct keyring *k, enum keyring_kind kind,
                    const struct node_id *id)
{
    size_t i = find_key(k, kind, id);

    if (i == k->len)
        return;
    k->len--;
    k->at[i] = k->at[k->len];
    k->is_doc[i] = k->is_doc[k->len];
    key_wipe(&k->at[k->len]);
}

void keyring_close(struct keyring *k)
{
    for (size_t i = 0; i < k->len; i++)
        key_wipe(&k->at[i]);
    free(k->at);
    free(k->is_doc);
    k->at = NULL;
    k->is_doc = NULL;
    k->len = k->cap = 0;
}

/* ---- on disk -----------------------------------------------------------*/

enum err keyring_save(const char *dir, enum keyring_kind kind,
                      const struct key *key, struct errmsg *em)
{
    char path[PATH_SIZE];
    enum err e;

    path_of(dir, kind, &key->id, path);
    e = key_save(path, key, em);
    if (e != ERR_EXISTS)
        return e;
    err_set(em, "%s", "");
    return ERR_OK;
}

void keyring_drop(const char *dir, enum keyring_kind kind,
                  const struct node_id *id)
{
    char path[PATH_SIZE];

    path_of(dir, kind, id, path);
    (void)unlink(path);
}

/* False for other files, such as the remains of an interrupted write. */
static bool is_key_file(const char *name, enum keyring_kind *kind)
{
    struct node_id id;

    for (*kind = KEYRING_AUTHOR; *kind <= KEYRING_DOC; ++*kind) {
        const char *prefix = prefix_of(*kind);
        size_t len = strlen(prefix);

        if (strncmp(name, prefix, len) == 0)
            return strlen(name + len) == NODE_ID_HEX_SIZE - 1 &&
                   node_id_parse(name + len, &id, NULL) == ERR_OK;
    }
    return false;
}

static enum err read_key(struct keyring *k, const char *name,
                         enum keyring_kind kind, struct errmsg *em)
{
    char path[PATH_SIZE];
    struct key key;
    enum err e;

    snprintf(path, sizeof path, "%s/%s", k->dir, name);
    e = key_load(path, &key, em);
    if (e != ERR_OK)
        return e;
    e = keyring_add(k, kind, &key);
    key_wipe(&key);
    return e;
}

static enum err read_keys(struct keyring *k, struct errmsg *em)
{
    DIR *d = opendir(k->dir);
    const struct dirent *entry;
    enum keyring_kind kind;
    enum err e = ERR_OK;

    if (d == NULL) {
        err_set(em, "%s", strerror(errno));
        return err_from_errno(errno);
    }
    while ((entry = io_read_folder(d, &e)) != NULL)
        if (is_key_file(entry->d_name, &kind))
            e = read_key(k, entry->d_name, kind, em);
    closedir(d);
    return e;
}

static enum err read_default_author(struct keyring *k, bool is_new,
                                    struct errmsg *em)
{
    char path[PATH_SIZE];
    struct key key;
    enum err e;

    snprintf(path, sizeof path, "%s/author", k->dir);
    if (!is_new && access(path, F_OK) != 0 && errno == ENOENT)
        log_warn(LOG_DOCS,
                 "%s is missing, so the node writes documents as a new author; "
                 "a backup has the former key",
                 path);
    e = key_load_or_create(path, &key, em);
    if (e != ERR_OK)
        return e;
    e = keyring_add(k, KEYRING_AUTHOR, &key);
    key_wipe(&key);
    return e;
}

enum err keyring_open(struct keyring *k, const char *dir, struct errmsg *em)
{
    bool is_new = access(dir, F_OK) != 0;
    enum err e = ERR_OK;

    *k = (struct keyring){0};
    if ((size_t)snprintf(k->dir, sizeof k->dir, "%s", dir) >= sizeof k->dir) {
        err_set(em, "the path is too long");
        e = ERR_INVALID;
    } else if (mkdir(dir, 0700) != 0 && errno != EEXIST) {
        err_set(em, "%s", strerror(errno));
        e = err_from_errno(errno);
    }
    if (e == ERR_OK)
        e = read_default_author(k, is_new, em);
    if (e == ERR_OK)
        e = read_keys(k, em);
    if (e != ERR_OK) {
        err_wrap(em, "document keys in %s", dir);
        keyring_close(k);
    }
    return e;
}
