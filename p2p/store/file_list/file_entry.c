#include "store/file_list/file_entry.h"

#include <assert.h>
#include <string.h>

#define NUMBER_MAX                                                             \
    ((uint64_t)INT64_MAX / 2) /* of a version, a time or a size */
#define MODE_MAX 0777u

/* ---- names ----------------------------------------------------------------*/

static bool is_dots(struct slice segment)
{
    return slice_equal(segment, slice_of_string(".")) ||
           slice_equal(segment, slice_of_string(".."));
}

const char *file_name_fault(struct slice name)
{
    size_t begin = 0;

    if (name.len == 0)
        return "is empty";
    if (name.len > FILE_NAME_MAX)
        return "is longer than 1,000 bytes";
    if (memchr(name.ptr, '\0', name.len) != NULL)
        return "contains a NUL byte";
    for (size_t end = 0; end <= name.len; end++) {
        if (end < name.len && name.ptr[end] != '/')
            continue;
        if (end == begin)
            return "begins or ends with a slash, or has two slashes in a row";
        if (is_dots((struct slice){name.ptr + begin, end - begin}))
            return "has the segment \".\" or \"..\"";
        begin = end + 1;
    }
    return NULL;
}

bool file_name_is_below(const char *path, const char *folder)
{
    size_t len = strlen(folder);

    return strncmp(path, folder, len) == 0 && path[len] == '/';
}

/* ---- encoding ---------------------------------------------------------------*/

static enum err write_content(const struct file_entry *e, struct buf *out)
{
    const uint64_t numbers[] = {e->size, e->has_mode ? e->mode + 1 : 0,
                                e->mtime.is_known ? e->mtime.ns + 1 : 0};
    enum err err = buf_add(out, e->hash.b, HASH_SIZE);

    if (err == ERR_OK)
        err = buf_add_varints(out, numbers, sizeof numbers / sizeof *numbers);
    if (err == ERR_OK && e->mtime.is_known)
        err = buf_add_u64le(out, (uint64_t)e->mtime.s);
    return err == ERR_OK
               ? buf_add_sized(out, e->file_name, strlen(e->file_name))
               : err;
}

enum err file_entry_write(const struct file_entry *e, struct buf *out)
{
    const uint64_t numbers[] = {e->version, e->kind, e->time_ms};
    size_t before = out->len;
    enum err err = buf_add_sized(out, e->name, strlen(e->name));

    if (err == ERR_OK)
        err = buf_add_varints(out, numbers, sizeof numbers / sizeof *numbers);
    if (err == ERR_OK)
        err = buf_add(out, e->writer.b, NODE_ID_LEN);
    if (err == ERR_OK && e->kind != FILE_DELETED)
        err = write_content(e, out);
    if (err != ERR_OK)
        out->len = before;
    return err;
}

/* `out` has space for `max` bytes and a NUL. */
static bool read_name(struct cursor *c, size_t max, bool may_be_empty,
                      char *out)
{
    struct slice name;

    if (!cursor_sized(c, max, &name))
        return false;
    out[name.len] = '\0';
    if (name.len == 0)
        return may_be_empty;
    memcpy(out, name.ptr, name.len);
    return file_name_fault(name) == NULL;
}

static bool read_content(struct cursor *c, struct file_entry *out)
{
    uint64_t mode, ns, s;

    if (!cursor_bytes(c, out->hash.b, HASH_SIZE) ||
        !cursor_varint(c, &out->size) || !cursor_varint(c, &mode) ||
        !cursor_varint(c, &ns) || out->size > NUMBER_MAX || mode > MODE_MAX + 1)
        return false;
    out->has_mode = mode > 0;
    out->mode = mode > 0 ? (unsigned)mode - 1 : 0;
    if (ns > 0 && cursor_u64le(c, &s))
        out->mtime = manifest_time_make((int64_t)s, ns - 1);
    return out->mtime.is_known == (ns > 0) &&
           read_name(c, MANIFEST_PART_MAX, true, out->file_name) &&
           strchr(out->file_name, '/') == NULL;
}

static bool read_entry(struct cursor *c, struct file_entry *out)
{
    uint64_t kind;

    /* The two names take most of the struct, and need no zeros. */
    memset(out, 0, offsetof(struct file_entry, file_name) + 1);
    if (!read_name(c, FILE_NAME_MAX, false, out->name) ||
        !cursor_varint(c, &out->version) || !cursor_varint(c, &kind) ||
        !cursor_varint(c, &out->time_ms) ||
        !cursor_bytes(c, out->writer.b, NODE_ID_LEN) || kind > FILE_FOLDER ||
        out->version > NUMBER_MAX || out->time_ms > NUMBER_MAX)
        return false;
    out->kind = (enum file_entry_kind)kind;
    return out->kind == FILE_DELETED || read_content(c, out);
}

bool file_entry_read(struct cursor *c, struct file_entry *out)
{
    if (cursor_left(c) == 0)
        return false;
    if (!read_entry(c, out))
        c->failed = true;
    return !c->failed;
}

/* ---- comparing ------------------------------------------------------------*/

void file_entry_mark(const struct file_entry *e, struct hash *out)
{
    uint8_t bytes[FILE_ENTRY_MAX];
    struct buf b = {.ptr = bytes, .cap = sizeof bytes, .max = sizeof bytes};
    enum err err = file_entry_write(e, &b);

    assert(err == ERR_OK);
    (void)err;
    hash_bytes(bytes, b.len, out);
}

int file_entry_compare(const struct file_entry *a, const struct file_entry *b)
{
    struct hash x, y;

    if (a->version != b->version)
        return a->version < b->version ? -1 : 1;
    file_entry_mark(a, &x);
    file_entry_mark(b, &y);
    return hash_compare(&x, &y);
}

bool file_entry_has_same_content(const struct file_entry *a,
                                 const struct file_entry *b)
{
    return a->kind != FILE_DELETED && a->kind == b->kind &&
           hash_equal(&a->hash, &b->hash);
}
