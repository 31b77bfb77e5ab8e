#include "cli/cmd/configs/follow_inventory.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "cli/client/api.h"
#include "cli/client/get_list.h"

#define FOLDER "folder"
#define LINK "link "
#define OTHER "other" /* matches no entry of a revision */

enum {
    KEY_SIZE = 4 * (MANIFEST_PATH_MAX + 1) + 1,
    VALUE_SIZE = sizeof LINK + HASH_TEXT_SIZE,
};

enum err follow_fail_errno(const char *path, struct errmsg *em)
{
    int errnum = errno;

    err_set(em, "%s: %s", path, strerror(errnum));
    return errnum == ENOSPC || errnum == EDQUOT ? ERR_NO_SPACE : ERR_IO;
}

/* ---- keys and values ---- */

/* Append "/" and `name` to the key that ends at `at`. JSON needs UTF-8, so other bytes are escaped.
 * Returns the new length, or 0 if the key is too long. */
static size_t extend_key(char key[static KEY_SIZE], size_t at, const void *name,
                         size_t len)
{
    const uint8_t *bytes = name;

    key[at++] = '/';
    for (size_t i = 0, n; i < len; i += n) {
        if (at + sizeof "\\xff" > KEY_SIZE)
            return 0;
        n = bytes[i] == '\\' ? 0 : utf8_len(bytes + i, len - i);
        memcpy(key + at, bytes + i, n);
        at += n;
        if (n == 0) {
            at +=
                (size_t)snprintf(key + at, sizeof "\\xff", "\\x%02x", bytes[i]);
            n = 1;
        }
    }
    key[at] = '\0';
    return at;
}

/* The inverse of extend_key() for the name that begins at `key`. Returns the end of that name. */
static const char *decode_name(const char *key, char name[static NAME_MAX + 1])
{
    size_t len = 0;

    for (; *key != '\0' && *key != '/' && len < NAME_MAX; len++) {
        if (*key == '\\' && strnlen(key, 4) == 4) {
            name[len] = (char)strtoul((char[]){key[2], key[3], 0}, NULL, 16);
            key += 4;
        } else {
            name[len] = *key++;
        }
    }
    name[len] = '\0';
    return key;
}

bool inventory_key_path(const char *key, char *path, size_t size)
{
    char name[NAME_MAX + 1];
    size_t len = 0;

    while (*key == '/' && len < size) {
        key = decode_name(key + 1, name);
        len += (size_t)snprintf(path + len, size - len, "%s%s",
                                len > 0 ? "/" : "", name);
    }
    return len > 0 && len < size;
}

int inventory_open_parent(const char *path, const char *key,
                          char name[static NAME_MAX + 1])
{
    const int flags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;
    int fd = open(path, flags);

    memcpy(name, ".", sizeof ".");
    while (fd >= 0 && *key == '/' &&
           *(key = decode_name(key + 1, name)) == '/') {
        int child = openat(fd, name, flags), errnum = errno;

        close(fd);
        errno = errnum;
        fd = child;
    }
    return fd;
}

static void describe_link(const void *target, size_t len,
                          char value[static VALUE_SIZE])
{
    struct hash h;

    hash_bytes(target, len, &h);
    memcpy(value, LINK, sizeof LINK);
    hash_format(&h, value + strlen(LINK));
}

static void describe_entry(const struct file_list *list, bool is_file, size_t i,
                           char key[static KEY_SIZE],
                           char value[static VALUE_SIZE])
{
    const struct manifest_entry *entry = &list->entries[i];

    if (is_file || extend_key(key, 0, entry->path.ptr, entry->path.len) == 0)
        key[0] = '\0';
    if (entry->kind == MANIFEST_LINK)
        describe_link(entry->target.ptr, entry->target.len, value);
    else
        snprintf(value, VALUE_SIZE, "%s",
                 entry->kind == MANIFEST_FILE ? list->blobs[i].hash : FOLDER);
}

static bool put_value(json_t *inventory, const char *key, const char *value)
{
    return json_object_set_new(inventory, key, json_string(value)) == 0;
}

json_t *inventory_of_list(const struct file_list *list, bool is_file)
{
    json_t *inventory = json_object();
    char key[KEY_SIZE], value[VALUE_SIZE], *slash;
    bool ok = put_value(inventory, "", FOLDER);

    for (size_t i = 0; ok && i < list->len; i++) {
        describe_entry(list, is_file, i, key, value);
        ok = put_value(inventory, key, value);
        /* A list omits the folders that its entries imply. */
        while (ok && (slash = strrchr(key, '/')) != NULL) {
            *slash = '\0';
            if (json_object_get(inventory, key) != NULL)
                break;
            ok = put_value(inventory, key, FOLDER);
        }
    }
    if (ok)
        return inventory;
    json_decref(inventory);
    return NULL;
}

bool inventory_is_folder(const json_t *inventory)
{
    return strcmp(api_str(inventory, ""), FOLDER) == 0;
}

bool inventory_has_parent(const json_t *inventory, const char *key)
{
    const char *slash = strrchr(key, '/');
    const char *value = json_string_value(json_object_getn(
        inventory, key, slash != NULL ? (size_t)(slash - key) : 0));

    return value != NULL && strcmp(value, FOLDER) == 0;
}

bool inventory_has_entry(const json_t *inventory, const struct file_list *list,
                         bool is_file, size_t i)
{
    char key[KEY_SIZE], value[VALUE_SIZE];

    describe_entry(list, is_file, i, key, value);
    return strcmp(api_str(inventory, key), value) == 0;
}

bool inventory_is_known(const json_t *known, const char *key,
                        const json_t *value)
{
    for (size_t i = 0; i < json_array_size(known); i++)
        if (json_equal(json_object_get(json_array_get(known, i), key), value))
            return true;
    return false;
}

/* ---- walking a folder ---- */

struct inventory_walk;

/* Called for each entry, and for a folder after its content. Returns false and sets errno on
 * failure. */
typedef bool visit_fn(struct inventory_walk *w, int folder, const char *name,
                      mode_t mode);

struct inventory_walk {
    visit_fn *visit;
    const char *path;
    int folder; /* that contains the current entry; AT_FDCWD for `path` */
    char key[KEY_SIZE]; /* of the current entry, also after a failure */
    const json_t *known;
    json_t *found, *cache;
    bool has_kept;
    uid_t owner;
    gid_t group;
};

static bool walk_entry(struct inventory_walk *w, const char *name);

/* Make `name` the current folder, and close the previous one. */
static bool enter_folder(struct inventory_walk *w, const char *name)
{
    int fd = openat(w->folder, name,
                    O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);

    if (fd < 0)
        return false;
    if (w->folder != AT_FDCWD)
        close(w->folder);
    w->folder = fd;
    return true;
}

/* If somebody has moved the current folder, ".." can lie outside the path. */
static bool return_to_parent(struct inventory_walk *w,
                             const struct stat *parent)
{
    struct stat st;

    if (!enter_folder(w, "..") || fstat(w->folder, &st) != 0)
        return false;
    errno = ESTALE;
    return st.st_dev == parent->st_dev && st.st_ino == parent->st_ino;
}

static int is_child(const struct dirent *d)
{
    return strcmp(d->d_name, ".") != 0 && strcmp(d->d_name, "..") != 0;
}

static bool walk_children(struct inventory_walk *w)
{
    struct dirent **children = NULL;
    int count = scandirat(w->folder, ".", &children, is_child, NULL);
    int errnum = count >= 0 ? 0 : errno;
    size_t len = strlen(w->key);

    for (int i = 0; i < count && errnum == 0; i++) {
        const char *name = children[i]->d_name;

        if (len >= KEY_SIZE - 2 ||
            extend_key(w->key, len, name, strlen(name)) == 0)
            errnum = ENAMETOOLONG;
        else if (!walk_entry(w, name))
            errnum = errno;
        if (errnum == 0 || errnum == ENAMETOOLONG)
            w->key[len] = '\0';
    }
    for (int i = 0; i < count; i++)
        free(children[i]);
    free(children);
    errno = errnum;
    return errnum == 0;
}

static bool walk_folder(struct inventory_walk *w, const char *name)
{
    bool is_top = w->folder == AT_FDCWD;
    struct stat parent;

    if ((!is_top && fstat(w->folder, &parent) != 0) || !enter_folder(w, name) ||
        !walk_children(w))
        return false;
    if (!is_top)
        return return_to_parent(w, &parent);
    close(w->folder);
    w->folder = AT_FDCWD;
    return true;
}

static bool walk_entry(struct inventory_walk *w, const char *name)
{
    struct statx st;

    if (statx(w->folder, name, AT_SYMLINK_NOFOLLOW, STATX_TYPE, &st) != 0)
        return errno == ENOENT;
    if ((st.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0) {
        errno = EXDEV;
        return false;
    }
    return (!S_ISDIR(st.stx_mode) || walk_folder(w, name)) &&
           w->visit(w, w->folder, name, st.stx_mode);
}

static enum err walk_path(struct inventory_walk *w, struct errmsg *em)
{
    char path[ERRMSG_MAX];
    int errnum;

    w->folder = AT_FDCWD;
    if (walk_entry(w, w->path))
        return ERR_OK;
    errnum = errno;
    if (w->folder != AT_FDCWD)
        close(w->folder);
    errno = errnum;
    if (errno == ECANCELED)
        return ERR_CANCELLED;
    snprintf(path, sizeof path, "%.200s%.200s", w->path, w->key);
    if (errno != EXDEV)
        return follow_fail_errno(path, em);
    err_set(em,
            "%s is a mount point, which cannot be replaced atomically. Follow "
            "a path inside it.",
            path);
    return ERR_UNSUPPORTED;
}

/* ---- what the walks do ---- */

static bool is_listed(const struct inventory_walk *w)
{
    for (size_t i = 0; i < json_array_size(w->known); i++)
        if (json_object_get(json_array_get(w->known, i), w->key) != NULL)
            return true;
    return false;
}

/* Returns the value of the entry, or NULL with errno. An unreadable file counts as different. */
static json_t *read_value(const struct inventory_walk *w, int folder,
                          const char *name, mode_t mode)
{
    char value[VALUE_SIZE] = OTHER, target[MANIFEST_PATH_MAX + 1];

    if (S_ISDIR(mode)) {
        memcpy(value, FOLDER, sizeof FOLDER);
    } else if (S_ISLNK(mode)) {
        ssize_t len = readlinkat(folder, name, target, sizeof target);

        if (len >= 0)
            describe_link(target, (size_t)len, value);
    } else if (S_ISREG(mode) && is_listed(w)) {
        int fd = openat(folder, name,
                        O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
        uint64_t size;
        enum err e = fd >= 0 ? file_hash(fd, -1, value, &size) : ERR_IO;

        if (fd >= 0)
            close(fd);
        if (e == ERR_CANCELLED) {
            errno = ECANCELED;
            return NULL;
        }
    }
    return json_string(value);
}

static json_t *read_cached(const struct inventory_walk *w, int folder,
                           const char *name, mode_t mode)
{
    const json_t *entry = json_object_get(w->cache, w->key);
    char stamp[96];
    struct stat st;
    json_t *value;

    if (w->cache == NULL || !is_listed(w) ||
        fstatat(folder, name, &st, AT_SYMLINK_NOFOLLOW) != 0)
        return read_value(w, folder, name, mode);
    snprintf(stamp, sizeof stamp, "%ju %jd %jd.%ld", (uintmax_t)st.st_ino,
             (intmax_t)st.st_size, (intmax_t)st.st_ctim.tv_sec,
             (long)st.st_ctim.tv_nsec);
    if (strcmp(api_str(entry, "stamp"), stamp) == 0)
        return json_incref(json_object_get(entry, "value"));
    value = read_value(w, folder, name, mode);
    /* A failed read may succeed the next time. */
    if (value != NULL && strcmp(json_string_value(value), OTHER) != 0)
        (void)json_object_set_new(
            w->cache, w->key,
            json_pack("{s:s, s:O}", "stamp", stamp, "value", value));
    return value;
}

static bool scan_entry(struct inventory_walk *w, int folder, const char *name,
                       mode_t mode)
{
    json_t *value = read_cached(w, folder, name, mode);

    return value != NULL && json_object_set_new(w->found, w->key, value) == 0;
}

enum err inventory_scan(const char *path, const json_t *known, json_t **out,
                        struct errmsg *em)
{
    return inventory_rescan(path, known, NULL, out, em);
}

enum err inventory_rescan(const char *path, const json_t *known, json_t *cache,
                          json_t **out, struct errmsg *em)
{
    struct inventory_walk w = {.visit = scan_entry,
                               .cache = cache,
                               .path = path,
                               .known = known,
                               .found = json_object()};
    enum err e = w.found != NULL ? walk_path(&w, em) : ERR_NOMEM;

    if (e == ERR_OK)
        *out = w.found;
    else
        json_decref(w.found);
    return e;
}

static bool remove_entry(struct inventory_walk *w, int folder, const char *name,
                         mode_t mode)
{
    bool may_delete = !json_is_array(w->known);

    if (!may_delete) {
        json_t *value = read_value(w, folder, name, mode);

        if (value == NULL)
            return false;
        may_delete = inventory_is_known(w->known, w->key, value);
        json_decref(value);
    }
    if (may_delete &&
        unlinkat(folder, name, S_ISDIR(mode) ? AT_REMOVEDIR : 0) == 0)
        return true;
    w->has_kept = true;
    return !may_delete || errno == ENOTEMPTY;
}

enum err inventory_remove(const char *path, const json_t *known,
                          struct errmsg *em)
{
    struct inventory_walk w = {
        .visit = remove_entry, .path = path, .known = known};
    enum err e = walk_path(&w, em);

    if (e != ERR_OK || !w.has_kept)
        return e;
    err_set(em, "it has files that this follower did not write");
    return ERR_CONFLICT;
}

static bool try_chown(int folder, const char *name, uid_t owner, gid_t group)
{
    if (fchownat(folder, name, owner, group, AT_SYMLINK_NOFOLLOW) == 0 ||
        fchownat(folder, name, (uid_t)-1, group, AT_SYMLINK_NOFOLLOW) == 0)
        return true;
    /* EINVAL: the id has no mapping in this user namespace. */
    return errno == EPERM || errno == EINVAL;
}

static bool chown_entry(struct inventory_walk *w, int folder, const char *name,
                        mode_t mode)
{
    (void)mode;
    return try_chown(folder, name, w->owner, w->group);
}

/* An entry that `from` lacks, or has with another type, keeps its owner. */
static enum err copy_owner(const char *from, const char *to, const char *key,
                           uid_t except_owner, gid_t except_group,
                           struct errmsg *em)
{
    char name[NAME_MAX + 1];
    struct stat old, new;
    int folder = inventory_open_parent(from, key, name);
    bool exists =
        folder >= 0 && fstatat(folder, name, &old, AT_SYMLINK_NOFOLLOW) == 0;
    enum err e = ERR_OK;

    if (folder >= 0)
        close(folder);
    if (!exists || (old.st_uid == except_owner && old.st_gid == except_group))
        return ERR_OK;
    folder = inventory_open_parent(to, key, name);
    if (folder < 0 || fstatat(folder, name, &new, AT_SYMLINK_NOFOLLOW) != 0 ||
        ((old.st_mode & S_IFMT) == (new.st_mode &S_IFMT) &&
         (old.st_uid != new.st_uid || old.st_gid != new.st_gid) &&
         !try_chown(folder, name, old.st_uid, old.st_gid)))
        e = follow_fail_errno(to, em);
    if (folder >= 0)
        close(folder);
    return e;
}

enum err inventory_copy_owners(const char *from, const char *to,
                               json_t *inventory, uid_t except_owner,
                               gid_t except_group, struct errmsg *em)
{
    enum err e = ERR_OK;

    for (void *it = json_object_iter(inventory); e == ERR_OK && it != NULL;
         it = json_object_iter_next(inventory, it))
        e = copy_owner(from, to, json_object_iter_key(it), except_owner,
                       except_group, em);
    return e;
}

enum err inventory_chown(const char *path, uid_t owner, gid_t group,
                         struct errmsg *em)
{
    struct inventory_walk w = {
        .visit = chown_entry, .path = path, .owner = owner, .group = group};

    return walk_path(&w, em);
}
