/* The format is that of GNU tar, whose long names may contain any bytes. */
#include "cli/cmd/configs/publish_tar.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/util/stat_cache.h"
#include "cli/util/tree_read.h"

#define BLOCK 512

struct tar_header {
    char name[100], mode[8], uid[8], gid[8];
    uint8_t size[12];
    char mtime[12], checksum[8], type, target[100], magic[8], unused[247];
};
_Static_assert(sizeof(struct tar_header) == BLOCK, "one block");

static const struct slice no_target = {(const uint8_t *)"", 0};

static enum err add_zeros(struct buf *out, size_t len)
{
    static const uint8_t zeros[2 * BLOCK];

    return buf_add(out, zeros, len);
}

static size_t padding(uint64_t len)
{
    return (size_t)((BLOCK - len % BLOCK) % BLOCK);
}

static void copy_name(char out[static 100], struct slice name)
{
    memcpy(out, name.ptr, name.len < 100 ? name.len : 100);
}

/* The size is a binary number, because eleven octal digits end at 8 GiB. */
static enum err add_header(struct buf *out, char type, unsigned mode,
                           uint64_t size, struct slice name,
                           struct slice target)
{
    struct tar_header h = {.type = type, .magic = "ustar  ", .size = {0x80}};
    unsigned sum = 0;

    copy_name(h.name, name);
    copy_name(h.target, target);
    snprintf(h.mode, sizeof h.mode, "%07o", mode & 0777);
    for (size_t i = 0; i < sizeof size; i++)
        h.size[sizeof h.size - 1 - i] = (uint8_t)(size >> 8 * i);
    memset(h.checksum, ' ', sizeof h.checksum);
    for (size_t i = 0; i < sizeof h; i++)
        sum += ((const uint8_t *)&h)[i];
    snprintf(h.checksum, sizeof h.checksum, "%06o", sum & 0777777);
    return buf_add(out, &h, sizeof h);
}

static enum err add_long_name(struct buf *out, char type, struct slice name)
{
    static const char marker[] = "././@LongLink";
    enum err e;

    if (name.len < 100)
        return ERR_OK;
    e = add_header(out, type, 0, name.len + 1,
                   (struct slice){(const uint8_t *)marker, sizeof marker - 1},
                   no_target);
    if (e == ERR_OK)
        e = buf_add(out, name.ptr, name.len);
    return e == ERR_OK ? add_zeros(out, 1 + padding(name.len + 1)) : e;
}

/* `reused` is the hash that replaces the content of a file, or NULL. */
static enum err add_entry(struct tar_source *s, const struct manifest_entry *m,
                          const struct hash *reused)
{
    static const char types[] = {
        [MANIFEST_FILE] = '0', [MANIFEST_FOLDER] = '5', [MANIFEST_LINK] = '2'};
    struct slice target = m->kind == MANIFEST_LINK ? m->target : no_target;
    size_t top = manifest_top(&m->path).len;
    struct slice name = m->path;
    char link[1 + HASH_TEXT_SIZE] = "/";
    enum err e;

    /* advance() has sent the top folder as "./". */
    if (!s->is_file && top == name.len)
        return ERR_OK;
    if (!s->is_file)
        name = (struct slice){name.ptr + top + 1, name.len - top - 1};
    e = add_long_name(&s->pending, 'K', target);
    if (e == ERR_OK)
        e = add_long_name(&s->pending, 'L', name);
    if (e != ERR_OK)
        return e;
    if (reused != NULL) {
        hash_format(reused, link + 1);
        return add_header(&s->pending, '1', m->mode, 0, name,
                          slice_of_string(link));
    }
    return add_header(&s->pending, types[m->kind], m->mode,
                      m->kind == MANIFEST_FILE ? m->size : 0, name, target);
}

static enum err fail_file(const struct tar_source *s, bool has_changed)
{
    enum err e = has_changed ? ERR_CONFLICT : ERR_IO;

    err_set(s->em, "%s: %s", s->list->sources[s->next - 1],
            has_changed ? "the file changed while it was being published"
                        : strerror(errno));
    return e;
}

static enum err open_file(struct tar_source *s, uint64_t size)
{
    struct stat st;

    s->fd =
        open(s->list->sources[s->next - 1], O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (s->fd < 0 || fstat(s->fd, &st) != 0)
        return fail_file(s, false);
    s->left = size;
    hasher_init(&s->hasher, NULL, NULL);
    return S_ISREG(st.st_mode) && (uint64_t)st.st_size == size
               ? ERR_OK
               : fail_file(s, true);
}

static void close_file(struct tar_source *s)
{
    struct hash hash;

    stat_cache_confirm(s->cache, s->next - 1, s->fd);
    if (hasher_finish(&s->hasher, &hash) == ERR_OK)
        stat_cache_put(s->cache, s->next - 1, &hash);
    close(s->fd);
    s->fd = -1;
}

/* The list omits the top folder if that has the default mode. */
unsigned tar_top_mode(const struct tree_list *list)
{
    const struct manifest_entry *first = &list->entries[0];

    return manifest_top(&first->path).len == first->path.len
               ? first->mode
               : MANIFEST_FOLDER_MODE;
}

/* Fill `pending` with what lies between the current file and the content of the next entry. */
static enum err advance(struct tar_source *s)
{
    const struct manifest_entry *m = &s->list->entries[s->next];
    struct hash known;
    enum err e = ERR_OK;

    s->pending.len = s->pending_sent = 0;
    if (s->fd >= 0) {
        close_file(s);
        e = add_zeros(&s->pending, padding(m[-1].size));
    }
    /* Without the entry "./", the node could strip the parents of the first folder. */
    if (e == ERR_OK && s->next == 0 && !s->is_file)
        e = add_header(&s->pending, '5', tar_top_mode(s->list), 0,
                       (struct slice){(const uint8_t *)"./", 2}, no_target);
    if (e != ERR_OK)
        return e;
    if (s->next++ == s->list->len)
        return add_zeros(&s->pending, (size_t)2 * BLOCK);
    if (s->reuses && stat_cache_get(s->cache, s->next - 1, &known))
        return add_entry(s, m, &known);
    e = add_entry(s, m, NULL);
    return e == ERR_OK && m->kind == MANIFEST_FILE ? open_file(s, m->size) : e;
}

enum err tar_source_read(void *arg, void *out, size_t cap, size_t *len_out)
{
    struct tar_source *s = arg;
    enum err e = ERR_OK;

    for (*len_out = 0; e == ERR_OK && *len_out < cap;) {
        uint8_t *to = (uint8_t *)out + *len_out;
        size_t space = cap - *len_out, len = s->pending.len - s->pending_sent;

        if (len > 0) {
            len = len < space ? len : space;
            memcpy(to, s->pending.ptr + s->pending_sent, len);
            s->pending_sent += len;
        } else if (s->left > 0) {
            ssize_t got = read(s->fd, to, s->left < space ? s->left : space);

            if (got <= 0)
                return fail_file(s, got == 0);
            len = (size_t)got;
            s->left -= len;
            e = hasher_feed(&s->hasher, to, len);
        } else if (s->next <= s->list->len) {
            e = advance(s);
        } else {
            break;
        }
        *len_out += len;
    }
    return e;
}

bool tar_is_single_file(const struct tree_list *list)
{
    const struct manifest_entry *first = &list->entries[0];

    return first->kind == MANIFEST_FILE &&
           manifest_top(&first->path).len == first->path.len;
}

void tar_source_init(struct tar_source *s, const struct tree_list *list,
                     struct stat_cache *cache, bool may_reuse,
                     struct errmsg *em)
{
    *s = (struct tar_source){.list = list,
                             .cache = cache,
                             .is_file = tar_is_single_file(list),
                             .em = em,
                             .fd = -1};
    buf_init(&s->pending, SIZE_MAX);
    for (size_t i = 0; may_reuse && !s->reuses && i < list->len; i++)
        s->reuses = stat_cache_get(cache, i, &(struct hash){0});
}

void tar_source_clear(struct tar_source *s)
{
    if (s->fd >= 0)
        close(s->fd);
    buf_clear(&s->pending);
}

void tar_source_rewind(void *arg)
{
    struct tar_source *s = arg;

    tar_source_clear(s);
    tar_source_init(s, s->list, s->cache, s->reuses, s->em);
}
