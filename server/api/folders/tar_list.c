#include "server/api/folders/tar_list.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "blobs/blobs_limits.h"
#include "formats/file_tree.h"

#define ITEMS_MAX (SEQUENCE_MAX_BYTES / HASH_SIZE - 1)

struct tar_item {
    struct tar_member m;
    uint8_t *text; /* the target, then the path */
};

static enum err refuse_path(const struct slice *path, const char *why,
                            struct errmsg *em)
{
    err_set(em, "the archive's entry \"%s\" is invalid: %s",
            manifest_show(*path).text, why);
    return ERR_INVALID;
}

/* Remove the first part of `*path` and its slash, and return that part. */
static struct slice take_part(struct slice *path)
{
    struct slice part = manifest_top(path);
    size_t len = part.len + (part.len < path->len);

    path->ptr += len;
    path->len -= len;
    return part;
}

/* Copy a path without its empty parts and ".". Returns false if it leaves the folder. */
static bool copy_path(struct slice path, uint8_t *to, struct slice *out)
{
    size_t len = 0;

    if (path.len > 0 && path.ptr[0] == '/')
        return false;
    while (path.len > 0) {
        struct slice part = take_part(&path);

        if (slice_equal(part, slice_of_string("..")))
            return false;
        if (part.len == 0 || (part.len == 1 && part.ptr[0] == '.'))
            continue;
        if (len > 0)
            to[len++] = '/';
        memcpy(to + len, part.ptr, part.len);
        len += part.len;
    }
    *out = (struct slice){to, len};
    return true;
}

static enum err count_bytes(struct tar_list *l, size_t len, struct errmsg *em)
{
    l->bytes += len;
    if (l->items_len <= ITEMS_MAX && l->bytes <= COLLECTION_MAX_BYTES)
        return ERR_OK;
    err_set(em, "a folder may have at most %u entries and %u MiB of paths",
            (unsigned)ITEMS_MAX, COLLECTION_MAX_BYTES >> 20);
    return ERR_TOO_LARGE;
}

enum err tar_list_add(struct tar_list *l, const struct tar_member *m,
                      struct errmsg *em)
{
    const struct slice *path = &m->entry.path, *target = &m->entry.target;
    struct tar_item *it;

    if (ARRAY_GROW(l->items, l->items_len, l->items_cap) != ERR_OK)
        return ERR_NOMEM;
    it = &l->items[l->items_len++];
    *it = (struct tar_item){*m, malloc(target->len + path->len + 1)};
    if (it->text == NULL)
        return ERR_NOMEM;
    if (!copy_path(*path, it->text + target->len, &it->m.entry.path) ||
        (m->is_hard_link && !copy_path(*target, it->text, &it->m.entry.target)))
        return refuse_path(path, "the path leaves the folder", em);
    if (m->entry.kind == MANIFEST_LINK) {
        if (target->len == 0 || target->len > MANIFEST_PATH_MAX)
            return refuse_path(path, "the link has no valid target", em);
        it->m.entry.target.ptr = memcpy(it->text, target->ptr, target->len);
    }
    if (it->m.entry.path.len == 0 && m->entry.kind != MANIFEST_FOLDER)
        return refuse_path(path, "the path is empty", em);
    return count_bytes(l, target->len + path->len, em);
}

/* ---- finishing --------------------------------------------------------------*/

static int compare_items(const void *a, const void *b)
{
    const struct tar_item *const *x = a, *const *y = b;
    int order = manifest_compare(&(*x)->m.entry.path, &(*y)->m.entry.path);

    return order != 0 ? order : (*x > *y) - (*x < *y);
}

/* The first member with this path, or NULL. */
static const struct tar_item *find_item(struct tar_item *const *sorted,
                                        size_t len, const struct slice *path)
{
    size_t low = 0, high = len;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (manifest_compare(&sorted[middle]->m.entry.path, path) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low < len && manifest_compare(&sorted[low]->m.entry.path, path) == 0
               ? sorted[low]
               : NULL;
}

/* A hard link becomes a copy of its target. */
static enum err resolve_links(struct tar_list *l,
                              struct tar_item *const *sorted, struct errmsg *em)
{
    enum err e = ERR_OK;

    for (size_t i = 0; i < l->items_len && e == ERR_OK; i++) {
        struct tar_item *it = &l->items[i];
        struct slice path = it->m.entry.path;
        const struct tar_item *to;

        if (!it->m.is_hard_link)
            continue;
        to = find_item(sorted, l->items_len, &it->m.entry.target);
        if (to == NULL || to >= it || to->m.entry.kind == MANIFEST_FOLDER)
            return refuse_path(&path, "the hard link has no earlier target",
                               em);
        it->m = to->m;
        it->m.entry.path = path;
        e = count_bytes(l, it->m.entry.target.len, em);
    }
    return e;
}

/* `tar c a/b/photos` begins with that folder, and lists none of its parents. */
static void strip_parents(struct tar_list *l)
{
    const struct manifest_entry *first = &l->items[0].m.entry;
    const uint8_t *slash = memrchr(first->path.ptr, '/', first->path.len);
    size_t len;

    if (slash == NULL || first->kind != MANIFEST_FOLDER)
        return;
    for (size_t i = 1; i < l->items_len; i++)
        if (!manifest_is_below(&l->items[i].m.entry.path, &first->path))
            return;
    len = (size_t)(slash + 1 - first->path.ptr);
    for (size_t i = 0; i < l->items_len; i++) {
        l->items[i].m.entry.path.ptr += len;
        l->items[i].m.entry.path.len -= len;
    }
}

/* Put all members below the folder `name`. This precedes resolve_links(), after which members share
 * their targets. */
static enum err prepend_name(struct tar_list *l, struct slice name,
                             struct errmsg *em)
{
    enum err e = count_bytes(l, l->items_len * (name.len + 1), em);

    for (size_t i = 0; i < l->items_len && e == ERR_OK; i++) {
        struct tar_item *it = &l->items[i];
        struct slice *path = &it->m.entry.path, *target = &it->m.entry.target;
        struct buf text;
        size_t at;

        buf_init(&text, 2 * (name.len + 1) + target->len + path->len);
        e = buf_reserve(&text, text.max);
        if (e == ERR_OK && it->m.is_hard_link) {
            memcpy(text.ptr, name.ptr, name.len);
            text.ptr[name.len] = '/';
            text.len = name.len + 1;
        }
        if (e == ERR_OK)
            e = buf_add(&text, target->ptr, target->len);
        at = text.len;
        if (e == ERR_OK)
            e = buf_add(&text, name.ptr, name.len);
        if (e == ERR_OK && path->len > 0)
            e = buf_add_u8(&text, '/');
        if (e == ERR_OK)
            e = buf_add(&text, path->ptr, path->len);
        free(it->text);
        it->text = text.ptr;
        if (e == ERR_OK) {
            *target = (struct slice){text.ptr, at};
            *path = (struct slice){text.ptr + at, text.len - at};
        }
    }
    return e;
}

/* Only entries without content of their own are skipped; check_entries() refuses a bad path. */
static const char *find_reason_to_skip(const struct manifest_entry *e)
{
    if (e->fault != NULL)
        return e->fault;
    for (struct slice path = e->path; path.len > 0;) {
        struct slice part = take_part(&path);

        if (tree_is_part((const char *)part.ptr, part.len))
            return "is an incomplete download";
    }
    return NULL;
}

/* `tar c photos photos/1.jpg` has the same member twice. */
static bool is_repeated(const struct tar_member *a, const struct tar_member *b)
{
    return manifest_compare(&a->entry.path, &b->entry.path) == 0 &&
           manifest_compare(&a->entry.target, &b->entry.target) == 0 &&
           a->entry.kind == b->entry.kind && a->entry.mode == b->entry.mode &&
           hash_equal(&a->hash, &b->hash);
}

static void make_entries(struct tar_list *l, struct tar_item *const *sorted)
{
    l->children_len = 1;
    l->top_mode = MANIFEST_FOLDER_MODE;
    for (size_t i = 0; i < l->items_len; i++) {
        const struct tar_member *m = &sorted[i]->m;
        struct manifest_entry e = m->entry;

        if (e.path.len == 0)
            l->top_mode = e.mode;
        if (e.path.len == 0 || (i > 0 && is_repeated(&sorted[i - 1]->m, m)))
            continue;
        e.fault = find_reason_to_skip(&e);
        if (e.fault != NULL) {
            if (l->skipped_count++ < TAR_SKIPPED_MAX)
                l->skipped[l->skipped_count - 1] = e;
            continue;
        }
        if (l->len > 0 && manifest_implies(&e, &l->entries[l->len - 1]))
            l->len--;
        l->entries[l->len++] = e;
        if (e.kind == MANIFEST_FILE)
            l->children[l->children_len++] = m->hash;
    }
    if (l->children_len > 1)
        l->first_file = l->children[1];
}

static enum err check_entries(struct tar_list *l, struct errmsg *em)
{
    enum err e = manifest_check(l->entries, l->len);

    if (l->len == 0) {
        err_set(em, "the archive contains no file, folder or link to store");
        return ERR_INVALID;
    }
    for (size_t i = 0; i < l->len && e == ERR_OK; i++)
        if (l->entries[i].fault != NULL)
            e = refuse_path(&l->entries[i].path, l->entries[i].fault, em);
    return e;
}

enum err tar_list_finish(struct tar_list *l, struct slice name,
                         struct errmsg *em)
{
    size_t len = l->items_len, size = sizeof(struct tar_item *);
    struct tar_item **sorted = calloc(len + 1, size);
    enum err e = ERR_NOMEM;

    l->entries = calloc(len + 1, sizeof *l->entries);
    l->children = calloc(len + 1, sizeof *l->children);
    if (sorted != NULL && l->entries != NULL && l->children != NULL) {
        for (size_t i = 0; i < len; i++)
            sorted[i] = &l->items[i];
        qsort(sorted, len, size, compare_items);
        e = len > 0 && sorted[0]->m.entry.path.len == 0 && name.len > 0
                ? prepend_name(l, name, em)
                : ERR_OK;
    }
    if (e == ERR_OK)
        e = resolve_links(l, sorted, em);
    if (e == ERR_OK && len > 0) {
        strip_parents(l);
        make_entries(l, sorted);
    }
    free(sorted);
    return e == ERR_OK ? check_entries(l, em) : e;
}

void tar_list_clear(struct tar_list *l)
{
    for (size_t i = 0; i < l->items_len; i++)
        free(l->items[i].text);
    free(l->items);
    free(l->entries);
    free(l->children);
    *l = (struct tar_list){0};
}
