#include "cli/cmd/configs/follow_copy.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/minmax.h"
#include "cli/cmd/configs/follow_inventory.h"
#include "cli/cmd/configs/follow_node.h"
#include "cli/cmd/configs/follow_target.h"
#include "formats/file_tree.h"

#define NEW_COPY "next/" TARGET_COPY

enum {
    CHUNK_BYTES = 65536,
    /* The space for a return, beyond the content: partly used blocks, folders and records. */
    SPARE_ENTRY_BYTES = 6144,
    SPARE_BYTES = 131072,
};

enum { INDEX_MODE, INDEX_OFFSET, INDEX_SIZE };

static void invert(char *bytes, size_t len)
{
    for (size_t i = 0; i < len; i++)
        bytes[i] = (char)~bytes[i];
}

static bool write_inverted(int fd, char *bytes, size_t len)
{
    invert(bytes, len);
    errno = ENOSPC; /* a short write sets none */
    return write(fd, bytes, len) == (ssize_t)len;
}

static bool copy_inverted(int from, uint64_t offset, uint64_t size, int to)
{
    char bytes[CHUNK_BYTES];

    for (uint64_t done = 0; done < size; done += sizeof bytes) {
        size_t len = min_u64(size - done, sizeof bytes);

        errno = EIO; /* a short read sets none */
        if (interrupt_seen() ||
            pread(from, bytes, len, (off_t)(offset + done)) != (ssize_t)len ||
            !write_inverted(to, bytes, len))
            return false;
    }
    return true;
}

/* ---- saving ---- */

/* `st->st_size` becomes the number of bytes that were appended. */
static bool append_entry(int folder, const char *name, int to, struct stat *st)
{
    char target[MANIFEST_PATH_MAX + 1];
    bool ok;
    int fd;

    if (fstatat(folder, name, st, AT_SYMLINK_NOFOLLOW) != 0)
        return false;
    if (S_ISDIR(st->st_mode)) {
        st->st_size = 0;
        return true;
    }
    if (S_ISLNK(st->st_mode)) {
        st->st_size = readlinkat(folder, name, target, sizeof target);
        return st->st_size > 0 &&
               write_inverted(to, target, (size_t)st->st_size);
    }
    /* The copy must not fill the disk itself. */
    if ((uint64_t)st->st_size > tree_free_bytes(to) / 2) {
        errno = ENOSPC;
        return false;
    }
    fd = openat(folder, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0)
        return false;
    ok = copy_inverted(fd, 0, (uint64_t)st->st_size, to);
    close(fd);
    return ok;
}

static bool append_entries(const char *path, json_t *files, int to,
                           json_t *index)
{
    off_t end = 0, spare = SPARE_BYTES;
    const char *key;
    json_t *value;

    json_object_foreach(files, key, value)
    {
        char name[NAME_MAX + 1];
        int folder =
            *key != '\0' ? inventory_open_parent(path, key, name) : AT_FDCWD;
        struct stat st;
        bool ok = folder != -1 &&
                  append_entry(folder, *key != '\0' ? name : path, to, &st);

        if (folder >= 0)
            close(folder);
        if (!ok || json_object_set_new(index, key,
                                       json_pack("[i,I,I]", (int)st.st_mode,
                                                 (json_int_t)end,
                                                 (json_int_t)st.st_size)) != 0)
            return false;
        end += st.st_size;
        spare += st.st_size + SPARE_ENTRY_BYTES;
    }
    /* The copy is useful without the spare space too. */
    if ((uint64_t)spare < tree_free_bytes(to) / 2)
        (void)!fallocate(to, 0, end, spare);
    return fsync(to) == 0;
}

enum err copy_save(const struct target *t, json_t *files, json_t *fallback,
                   struct errmsg *em)
{
    json_auto_t *index = json_object();
    int fd = openat(t->work_fd, NEW_COPY,
                    O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    enum err e = ERR_OK;

    if (fd < 0)
        return follow_fail_errno(t->work, em);
    if (!append_entries(t->path, files, fd, index))
        e = follow_fail_errno(t->work, em);
    else if (json_object_set(fallback, "files", files) != 0 ||
             json_object_set(fallback, "copy", index) != 0)
        e = ERR_NOMEM;
    close(fd);
    if (e != ERR_OK)
        (void)unlinkat(t->work_fd, NEW_COPY, 0);
    return e;
}

/* ---- restoring ---- */

static uint64_t index_field(const json_t *item, size_t field)
{
    return (uint64_t)json_integer_value(json_array_get(item, field));
}

static bool list_entry(struct follow_copy *copy, const char *key,
                       const json_t *item, struct revision *r)
{
    char path[MANIFEST_PATH_MAX + 1] = "file", target[MANIFEST_PATH_MAX];
    uint64_t mode = index_field(item, INDEX_MODE);
    uint64_t size = index_field(item, INDEX_SIZE);
    struct manifest_entry entry = {.kind = MANIFEST_FOLDER,
                                   .mode = r->is_file ? r->mode : mode & 0777};
    size_t i = r->list.len;
    struct hash hash;

    if (!r->is_file && !inventory_key_path(key, path, sizeof path))
        return false;
    entry.path = slice_of_string(path);
    copy->offsets[i] = index_field(item, INDEX_OFFSET);
    if (S_ISLNK(mode)) {
        if (size > sizeof target ||
            pread(copy->fd, target, size, (off_t)copy->offsets[i]) !=
                (ssize_t)size)
            return false;
        invert(target, size);
        entry.kind = MANIFEST_LINK;
        entry.target = (struct slice){(const uint8_t *)target, size};
    }
    if (!S_ISREG(mode))
        return file_list_append(&r->list, &entry, NULL) == ERR_OK;
    entry.kind = MANIFEST_FILE;
    if (hash_parse(api_str(r->files, key), &hash) != ERR_OK ||
        file_list_append(&r->list, &entry, &hash) != ERR_OK)
        return false;
    r->list.entries[i].size = r->list.blobs[i].space = size;
    return true;
}

enum err copy_open(struct follow_copy *copy, const struct target *t,
                   const json_t *fallback, struct revision *r)
{
    json_t *index = json_object_get(fallback, "copy"), *item;
    uint64_t end = 0;
    const char *key;

    copy->fd = openat(t->work_fd, TARGET_COPY, O_RDWR | O_CLOEXEC);
    copy->offsets = calloc(json_object_size(index) + 1, sizeof *copy->offsets);
    if (copy->fd < 0 || copy->offsets == NULL || json_object_size(index) == 0)
        return ERR_NOT_FOUND;
    r->files = json_incref(json_object_get(fallback, "files"));
    json_object_foreach(index, key, item)
    {
        if ((*key == '\0') == r->is_file && !list_entry(copy, key, item, r))
            return ERR_NOT_FOUND;
        end += index_field(item, INDEX_SIZE);
    }
    if (r->is_file && r->list.files != 1)
        return ERR_NOT_FOUND;
    /* A journalling file system reuses the blocks only after a commit. */
    if (ftruncate(copy->fd, (off_t)end) == 0)
        (void)fsync(copy->fd);
    return ERR_OK;
}

void copy_close(struct follow_copy *copy)
{
    if (copy->fd >= 0)
        close(copy->fd);
    free(copy->offsets);
}

bool copy_extract(const struct follow_copy *copy, size_t i, uint64_t size,
                  int fd)
{
    return copy_inverted(copy->fd, copy->offsets[i], size, fd);
}
