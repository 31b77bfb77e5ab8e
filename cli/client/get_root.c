#include "cli/client/get_root.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "cli/client/get_list.h"

/* The directory that contains all entries which may be written, or an empty path. The node applies the
 * same rule to the PATH of GET /files. */
static struct slice find_single_top(const struct file_list *l)
{
    struct slice none = slice_of_string(""), found = none;

    for (size_t i = 0; i < l->len; i++) {
        const struct manifest_entry *entry = &l->entries[i];
        struct slice top = manifest_top(&entry->path);

        if (manifest_path_fault(&entry->path) != NULL)
            continue;
        if ((top.len == entry->path.len && entry->kind != MANIFEST_FOLDER) ||
            (found.len > 0 && !slice_equal(top, found)))
            return none;
        found = top;
    }
    return found;
}

/* `path` is `stored`, or is below it. */
static enum err append_renamed(struct file_list *to,
                               const struct file_list *from, size_t i,
                               const struct get_root *root)
{
    struct manifest_entry entry = from->entries[i];
    size_t skipped = strlen(root->stored);
    struct buf path;
    enum err e;

    buf_init(&path, SIZE_MAX / 2);
    e = buf_printf(&path, "%s%s", root->local, skipped == 0 ? "/" : "");
    if (e == ERR_OK)
        e = buf_add(&path, entry.path.ptr + skipped, entry.path.len - skipped);
    entry.path = (struct slice){path.ptr, path.len};
    if (e == ERR_OK)
        e = file_list_append(to, &entry, NULL);
    buf_clear(&path);
    if (e != ERR_OK)
        return e;
    to->entries[to->len - 1].size = entry.size;
    to->blobs[to->len - 1] = from->blobs[i];
    to->files += entry.kind == MANIFEST_FILE;
    return ERR_OK;
}

/* An empty collection still stands for a directory, which --delete would empty. */
static enum err append_empty_folder(struct file_list *l, const char *name)
{
    const struct manifest_entry entry = {.kind = MANIFEST_FOLDER,
                                         .mode = MANIFEST_FOLDER_MODE,
                                         .path = slice_of_string(name)};

    return file_list_append(l, &entry, NULL);
}

enum err get_root_select(struct get_root *root, struct file_list *l,
                         const char *part, const char *local)
{
    struct slice top = find_single_top(l), stored = slice_of_string(local);
    struct file_list selected = {0};
    enum err e = ERR_OK;

    assert(manifest_path_fault(&stored) == NULL && strchr(local, '/') == NULL);
    if (top.len + 1 + strlen(part) > MANIFEST_PATH_MAX)
        return ERR_NOT_FOUND;
    snprintf(root->stored, sizeof root->stored, "%.*s%s%s", (int)top.len,
             (const char *)top.ptr, top.len > 0 && *part != '\0' ? "/" : "",
             part);
    snprintf(root->local, sizeof root->local, "%s", local);
    /* This is the usual case, and a long list is not worth copying for it. */
    if (*part == '\0' && strcmp(root->stored, local) == 0)
        return ERR_OK;
    stored = slice_of_string(root->stored);
    for (size_t i = 0; e == ERR_OK && i < l->len; i++)
        if (stored.len == 0 || slice_equal(l->entries[i].path, stored) ||
            manifest_is_below(&l->entries[i].path, &stored))
            e = append_renamed(&selected, l, i, root);
    if (e == ERR_OK && selected.len == 0)
        e = *part == '\0' ? append_empty_folder(&selected, local)
                          : ERR_NOT_FOUND;
    file_list_clear(l);
    *l = selected;
    return e;
}

const char *get_root_stored_path(const struct get_root *root, const char *path,
                                 char buffer[static GET_ROOT_PATH_SIZE])
{
    size_t len = strlen(root->local);
    const char *rest;

    if (len == 0 || strncmp(path, root->local, len) != 0 ||
        (path[len] != '/' && path[len] != '\0'))
        return path;
    rest = path + len;
    rest += root->stored[0] == '\0' && *rest == '/';
    snprintf(buffer, GET_ROOT_PATH_SIZE, "%s%s", root->stored, rest);
    return buffer;
}
