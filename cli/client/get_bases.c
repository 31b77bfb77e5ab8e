/* The node does not know the size of a file that it lacks, so names guide the search:
 *
 *   1. walk_tops() collects the local files that may help. Only a new path needs this step.
 *   2. add_identical() hashes those that the list lacks, and adds the wanted ones to the node.
 *   3. choose_bases() gives each remaining entry the file that it replaces, or else the newest file
 *      whose name differs only in its numbers. fetch_with_base() adds that file and fetches the entry. */
#include "cli/client/get_bases.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/addr.h"
#include "base/array.h"
#include "base/io.h"
#include "base/minmax.h"
#include "base/text.h"
#include "cli/client/download.h"
#include "cli/client/get_hashes.h"
#include "cli/client/get_list.h"
#include "cli/client/get_protect.h"
#include "cli/client/pool.h"
#include "cli/client/space.h"
#include "cli/client/upload.h"
#include "formats/file_tree.h"
#include "store/named/predecessors.h"

/* A smaller file arrives faster in the transfer of its folder than through requests of its own. */
#define IDENTICAL_MIN_BYTES (64u << 10)
/* A base is not worth reading if it is this many times larger than all that is missing. */
#define BASE_RATIO_MAX 8
#define PATH_SIZE (MANIFEST_PATH_MAX + 1)
#define NO_INDEX SIZE_MAX

struct local_file {
    char *path; /* below the target */
    struct stat st;
    bool may_be_identical;
    char hash[HASH_TEXT_SIZE]; /* "" until it is known */
    size_t
        entry; /* that the file has supplied or is the base of; or NO_INDEX */
};

struct local_search {
    const struct bases_config *config;
    uint64_t missing; /* bytes of the wanted files; 0: unknown */
    uint64_t spare; /* bytes that may still be hashed without a matching name */
    atomic_uint_fast64_t
        used; /* bytes of the local files that the node has been given */
    /* These objects map strings to indexes of entries. The last three cover the lacking entries. */
    json_t *paths, *hashes, *names, *patterns;
    struct local_file *files;
    size_t len, cap;
    bool is_out_of_memory;
};

/* ---- names ---- */

static size_t find_index(const json_t *map, const char *key)
{
    const json_t *value = json_object_get(map, key);

    return value != NULL ? (size_t)json_integer_value(value) : NO_INDEX;
}

/* A file name need not be UTF-8. */
static void put_index(struct local_search *s, json_t *map, const char *key,
                      size_t index)
{
    if (json_object_set_new_nocheck(map, key,
                                    json_integer((json_int_t)index)) != 0)
        s->is_out_of_memory = true;
}

static void copy_path(const struct local_search *s, size_t entry,
                      char out[static PATH_SIZE])
{
    const struct slice *path = &s->config->list->entries[entry].path;

    snprintf(out, PATH_SIZE, "%.*s", (int)path->len, (const char *)path->ptr);
}

/* Replace each number by "0": "v2/build-17.iso" becomes "v0/build-0.iso". */
static const char *make_pattern(const char *path, char out[static PATH_SIZE])
{
    size_t len = 0;

    while (*path != '\0') {
        size_t digits = strspn(path, "0123456789");

        out[len++] = (char)(digits > 0 ? '0' : *path);
        path += digits > 0 ? digits : 1;
    }
    out[len] = '\0';
    return out;
}

static bool is_lacking(const struct local_search *s, size_t entry)
{
    return tree_writer_wants(s->config->writer, entry) &&
           !s->config->list->blobs[entry].is_held;
}

/* Returns whether a lacking entry has a new path. */
static bool index_lacking(struct local_search *s)
{
    char path[PATH_SIZE], pattern[PATH_SIZE];
    bool has_new_path = false;

    for (size_t i = 0; i < s->config->list->len; i++) {
        if (!is_lacking(s, i))
            continue;
        copy_path(s, i, path);
        put_index(s, s->hashes, s->config->list->blobs[i].hash, i);
        put_index(s, s->names, path_last_part(path), i);
        put_index(s, s->patterns, make_pattern(path_last_part(path), pattern),
                  i);
        has_new_path |= !s->config->writer->replaces[i];
    }
    return has_new_path;
}

/* ---- local files ---- */

/* Follows no symbolic link. Returns -1 unless `path` is a regular file. */
static int open_local(const struct local_search *s, const char *path,
                      struct stat *st)
{
    char copy[PATH_SIZE], *rest = copy;
    int root = s->config->writer->root, fd = root;

    snprintf(copy, sizeof copy, "%s", path);
    while (fd >= 0 && rest != NULL) {
        const char *name = strsep(&rest, "/");
        int next = openat(fd, name,
                          O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC |
                              (rest != NULL ? O_DIRECTORY : 0));

        if (fd != root)
            close(fd);
        fd = next;
    }
    if (fd < 0 || (fstat(fd, st) == 0 && S_ISREG(st->st_mode)))
        return fd;
    close(fd);
    return -1;
}

/* The result is valid until the next call. Returns NULL if memory runs out. */
static struct local_file *append_file(struct local_search *s, const char *path,
                                      const struct stat *st)
{
    struct file_stamp stamp = file_stamp_of(st);
    struct local_file *f;
    struct hash stored;
    char *copy = strdup(path);

    if (copy == NULL || ARRAY_GROW(s->files, s->len, s->cap) != ERR_OK) {
        free(copy);
        s->is_out_of_memory = true;
        return NULL;
    }
    f = &s->files[s->len++];
    *f = (struct local_file){.path = copy, .st = *st, .entry = NO_INDEX};
    if (stamp_table_find(&s->config->hashes->stored, &stamp, &stored))
        hash_format(&stored, f->hash);
    return f;
}

static void consider_file(struct local_search *s, int folder, const char *path)
{
    const char *name = path_last_part(path);
    size_t listed = find_index(s->paths, path);
    char pattern[PATH_SIZE];
    struct local_file *f;
    struct stat st;

    if (listed != NO_INDEX &&
        (s->config->writer->states[listed] != TREE_SAME ||
         s->config->list->entries[listed].size <= PREDECESSOR_MIN_BYTES ||
         find_index(s->patterns, make_pattern(name, pattern)) == NO_INDEX))
        return;
    if (fstatat(folder, name, &st, AT_SYMLINK_NOFOLLOW) != 0 ||
        !S_ISREG(st.st_mode) || st.st_size < IDENTICAL_MIN_BYTES ||
        protection_covers(s->config->protection, path, false) ||
        (f = append_file(s, path, &st)) == NULL)
        return;
    if (listed != NO_INDEX) {
        memcpy(f->hash, s->config->list->blobs[listed].hash, sizeof f->hash);
    } else if (f->hash[0] != '\0') {
        f->may_be_identical = find_index(s->hashes, f->hash) != NO_INDEX;
    } else if (find_index(s->names, name) != NO_INDEX) {
        f->may_be_identical = true;
    } else if ((uint64_t)st.st_size <= s->spare) {
        f->may_be_identical = true;
        s->spare -= (uint64_t)st.st_size;
    }
}

/* The first `len` bytes of `path` name the folder `name` in `parent`. The walk stays on the file system
 * `device`, unless that is 0. */
static void walk_folder(struct local_search *s, int parent, const char *name,
                        dev_t device, char path[static PATH_SIZE], size_t len)
{
    int fd =
        openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    const struct dirent *de;
    enum err e = ERR_OK;
    DIR *dir = NULL;
    struct stat st;

    if (fd < 0)
        return;
    if (fstat(fd, &st) == 0 && (device == 0 || st.st_dev == device) &&
        !protection_covers(s->config->protection, path, true))
        dir = fdopendir(fd);
    if (dir == NULL) {
        close(fd);
        return;
    }
    while (!interrupt_seen() && (de = io_read_folder(dir, &e)) != NULL) {
        size_t name_len = strlen(de->d_name), end = len + 1 + name_len;

        if (strcmp(de->d_name, ".") == 0 || strcmp(de->d_name, "..") == 0 ||
            end >= PATH_SIZE || tree_is_part(de->d_name, name_len))
            continue;
        path[len] = '/';
        memcpy(path + len + 1, de->d_name, name_len + 1);
        if (de->d_type == DT_REG || de->d_type == DT_UNKNOWN)
            consider_file(s, fd, path);
        if (de->d_type == DT_DIR || de->d_type == DT_UNKNOWN)
            walk_folder(s, fd, de->d_name, st.st_dev, path, end);
    }
    closedir(dir);
}

/* The rest of the target, which may be a home directory, does not belong to the list. */
static void walk_tops(struct local_search *s)
{
    const struct file_list *l = s->config->list;
    json_auto_t *walked = json_object();
    char path[PATH_SIZE];

    for (size_t i = 0; i < l->len; i++) {
        copy_path(s, i, path);
        put_index(s, s->paths, path, i);
    }
    for (size_t i = 0; i < l->len && !s->is_out_of_memory; i++) {
        size_t len = manifest_top(&l->entries[i].path).len;

        if (l->entries[i].fault != NULL || len == l->entries[i].path.len)
            continue;
        copy_path(s, i, path);
        path[len] = '\0';
        if (find_index(walked, path) != NO_INDEX)
            continue;
        put_index(s, walked, path, i);
        walk_folder(s, s->config->writer->root, path, 0, path, len);
    }
}

/* ---- jobs: each one changes only its own file ---- */

static bool find_hash(const struct local_search *s, struct local_file *f)
{
    int fd = f->hash[0] == '\0' ? open_local(s, f->path, &f->st) : -1;
    uint64_t size;

    if (fd >= 0) {
        if (file_hash(fd, -1, f->hash, &size) != ERR_OK)
            f->hash[0] = '\0';
        close(fd);
    }
    return f->hash[0] != '\0';
}

/* The node cannot evict a base while it copies from it. Beside the base, the new version must fit
 * into the store and into the target, which may share a disk. */
static bool reserve_space(struct local_search *s, const struct local_file *f)
{
    uint64_t size = (uint64_t)f->st.st_size;
    uint64_t used = atomic_fetch_add(&s->used, size) + size;

    if (space_node_has(s->config->space, used + 2 * max_u64(used, s->missing)))
        return true;
    atomic_fetch_sub(&s->used, size);
    return false;
}

/* Returns whether the node now has the blob `f->hash`. */
static bool give_file_as_hint(struct local_search *s, struct pool_worker *w,
                              struct local_file *f)
{
    struct errmsg ignored = {0};
    struct infile in = {
        .name = f->path, .count = w->done, .stop = w->stop, .em = &ignored};
    reply_auto_t reply = {0};
    json_auto_t *added = NULL;
    bool is_held = false;

    if (!reserve_space(s, f) ||
        fetch_is_held(&w->cli, f->hash, &is_held, &ignored) != ERR_OK ||
        is_held)
        return is_held;
    in.fd = open_local(s, f->path, &f->st);
    if (in.fd < 0)
        return false;
    in.size = (uint64_t)f->st.st_size;
    is_held = upload_blob(&w->cli, &in, "/api/v1/blobs?keep=cache", NULL,
                          &reply, &ignored) == ERR_OK &&
              api_problem(&reply, &ignored) == ERR_OK &&
              api_parse(&reply, &added, &ignored) == ERR_OK &&
              strcmp(api_str(added, "hash"), f->hash) == 0;
    close(in.fd);
    return is_held;
}

static enum err add_identical(struct pool_worker *w, void *arg, size_t i,
                              struct errmsg *em)
{
    struct local_search *s = arg;
    struct local_file *f = &s->files[i];

    if (f->may_be_identical && find_hash(s, f) &&
        find_index(s->hashes, f->hash) != NO_INDEX &&
        give_file_as_hint(s, w, f))
        f->entry = find_index(s->hashes, f->hash);
    return ERR_OK;
}

static enum err fetch_with_base(struct pool_worker *w, void *arg, size_t i,
                                struct errmsg *em)
{
    struct local_search *s = arg;
    struct local_file *f = &s->files[i];
    struct listed_blob *blob;
    enum err e = ERR_OK;

    if (f->entry == NO_INDEX || !is_lacking(s, f->entry))
        return ERR_OK;
    blob = &s->config->list->blobs[f->entry];
    if (!find_hash(s, f) || !give_file_as_hint(s, w, f))
        return ERR_OK;
    if (strcmp(f->hash, blob->hash) != 0)
        e = s->config->fetch(s->config->arg, &w->cli, f->entry, f->hash, em);
    blob->is_held = e == ERR_OK;
    /* The node may have evicted the base, or may have space only for a plain download. */
    if (e != ERR_NO_SPACE && e != ERR_NOT_FOUND && e != ERR_INVALID &&
        e != ERR_CONFLICT)
        return e;
    err_set(em, "%s", "");
    return ERR_OK;
}

/* ---- choosing bases ---- */

/* Other users of the node can read a cached file, so a base must not be more private than its entry. */
static bool suits_entry(const struct local_search *s, const struct stat *st,
                        size_t entry)
{
    unsigned mode = s->config->list->entries[entry].mode;

    return st->st_size > PREDECESSOR_MIN_BYTES &&
           (mode & S_IROTH & ~st->st_mode) == 0 &&
           (s->missing == 0 ||
            (uint64_t)st->st_size / BASE_RATIO_MAX <= s->missing);
}

/* If the node has the replaced file, the usual transfer finds it. */
static void choose_replaced(struct local_search *s, struct cli *c, size_t entry)
{
    char path[PATH_SIZE], hash[HASH_TEXT_SIZE] = "";
    struct local_file *f;
    struct stat st;
    int fd;

    if (target_hashes_replaced(s->config->hashes, entry, PREDECESSOR_MIN_BYTES,
                               hash) &&
        blob_hint_held_bytes(c, hash) > 0)
        return;
    copy_path(s, entry, path);
    fd = open_local(s, path, &st);
    if (fd < 0)
        return;
    close(fd);
    if (!suits_entry(s, &st, entry) || (f = append_file(s, path, &st)) == NULL)
        return;
    f->entry = entry;
    if (hash[0] != '\0')
        memcpy(f->hash, hash, sizeof hash);
}

/* The pattern of a path is more specific than that of its last name, and is tried first. */
static const char *make_key(const char *path, int pass,
                            char out[static PATH_SIZE])
{
    return make_pattern(pass == 0 ? path : path_last_part(path), out);
}

/* A file serves one entry at most, because numbered files such as photos are often unrelated. */
static void choose_similar(struct local_search *s, int pass, bool *has_base)
{
    char path[PATH_SIZE], key[PATH_SIZE];
    json_auto_t *newest = json_object();

    for (size_t i = 0; i < s->len; i++) {
        const struct local_file *f = &s->files[i];
        size_t other = find_index(newest, make_key(f->path, pass, key));

        if (f->entry == NO_INDEX && f->st.st_size > PREDECESSOR_MIN_BYTES &&
            (other == NO_INDEX ||
             f->st.st_mtime > s->files[other].st.st_mtime ||
             (f->st.st_mtime == s->files[other].st.st_mtime &&
              strverscmp(f->path, s->files[other].path) > 0)))
            put_index(s, newest, key, i);
    }
    for (size_t i = 0; i < s->config->list->len; i++) {
        size_t at;

        if (!is_lacking(s, i) || s->config->writer->replaces[i] || has_base[i])
            continue;
        copy_path(s, i, path);
        at = find_index(newest, make_key(path, pass, key));
        has_base[i] = at < s->len && s->files[at].entry == NO_INDEX &&
                      suits_entry(s, &s->files[at].st, i);
        if (has_base[i])
            s->files[at].entry = i;
    }
}

static void choose_bases(struct local_search *s, struct cli *c)
{
    const struct tree_writer *writer = s->config->writer;
    bool *has_base = calloc(s->config->list->len + 1, sizeof *has_base);

    for (int pass = 0; has_base != NULL && s->len > 0 && pass < 2; pass++)
        choose_similar(s, pass, has_base);
    free(has_base);
    for (size_t i = 0; i < s->config->list->len; i++)
        if (writer->replaced > PREDECESSOR_MIN_BYTES && writer->replaces[i] &&
            is_lacking(s, i))
            choose_replaced(s, c, i);
}

/* ---- all files ---- */

static enum err run_jobs(struct local_search *s, struct cli *c, pool_fn *fn,
                         struct errmsg *em)
{
    const struct pool_config pool = {.len = s->len,
                                     .fn = fn,
                                     .arg = s,
                                     .label = s->config->label,
                                     .total = PROGRESS_UNKNOWN};
    bool has_work = false;

    if (s->is_out_of_memory)
        return ERR_NOMEM;
    for (size_t i = 0; i < s->len; i++)
        has_work |= fn == add_identical ? s->files[i].may_be_identical
                                        : s->files[i].entry != NO_INDEX;
    /* After this first call, the jobs only read the node's free space. */
    if (!has_work || !space_node_has(s->config->space, 2 * s->missing))
        return ERR_OK;
    return pool_run(c, &pool, em);
}

/* Several entries may have the content that a file has supplied. */
static void mark_supplied(struct local_search *s)
{
    struct file_list *l = s->config->list;

    for (size_t i = 0; i < s->len; i++)
        if (s->files[i].entry != NO_INDEX)
            l->blobs[s->files[i].entry].is_held = true;
    for (size_t i = 0; s->len > 0 && i < l->len; i++) {
        size_t twin = find_index(s->hashes, l->blobs[i].hash);

        l->blobs[i].is_held |= twin != NO_INDEX && l->blobs[twin].is_held;
    }
}

enum err bases_use(struct cli *c, const struct bases_config *config,
                   struct errmsg *em)
{
    uint64_t missing =
        sub_or_zero(config->total_bytes, config->hashes->same_bytes);
    /* The sender claims the total, so the sums must tolerate any value. */
    struct local_search s = {.config = config,
                             .missing = min_u64(missing, UINT64_MAX / 8),
                             .spare = missing};
    struct addr here;
    enum err e;

    if (!config->writer->has_old_top || !http_is_here(c->http, &here) ||
        (missing > 0 && missing < IDENTICAL_MIN_BYTES))
        return ERR_OK;
    s.paths = json_object();
    s.hashes = json_object();
    s.names = json_object();
    s.patterns = json_object();
    if (index_lacking(&s))
        walk_tops(&s);
    e = run_jobs(&s, c, add_identical, em);
    if (e == ERR_OK) {
        mark_supplied(&s);
        choose_bases(&s, c);
        e = run_jobs(&s, c, fetch_with_base, em);
    }
    for (size_t i = 0; i < s.len; i++)
        free(s.files[i].path);
    free(s.files);
    json_decref(s.paths);
    json_decref(s.hashes);
    json_decref(s.names);
    json_decref(s.patterns);
    return e;
}
