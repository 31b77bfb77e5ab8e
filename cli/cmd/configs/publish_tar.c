/* The format is that of GNU tar, in which libarchive does not convert names to a character set.
 * The format can represent every entry, so libarchive fails only for lack of memory. */
#include "cli/cmd/configs/publish_tar.h"

#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file_change.h"
#include "base/minmax.h"
#include "cli/util/stat_cache.h"
#include "cli/util/tree_read.h"

static la_ssize_t on_output(struct archive *a, void *arg, const void *bytes,
                            size_t len)
{
    struct tar_source *s = arg;

    if (s->is_cleared || buf_add(&s->pending, bytes, len) != ERR_OK)
        return -1;
    return (la_ssize_t)len;
}

/* `reused` is the hash that replaces the content of a file, or NULL. */
static enum err add_header(struct tar_source *s, const char *name,
                           const struct manifest_entry *m,
                           const struct hash *reused)
{
    static const mode_t types[] = {[MANIFEST_FILE] = AE_IFREG,
                                   [MANIFEST_FOLDER] = AE_IFDIR,
                                   [MANIFEST_LINK] = AE_IFLNK};
    struct archive_entry *header = archive_entry_new();
    char link[1 + HASH_TEXT_SIZE] = "/";
    int rc;

    if (header == NULL)
        return ERR_NOMEM;
    archive_entry_set_pathname(header, name);
    archive_entry_set_mode(header, types[m->kind] | m->mode);
    if (reused != NULL) {
        hash_format(reused, link + 1);
        archive_entry_set_hardlink(header, link);
    } else if (m->kind == MANIFEST_LINK) {
        archive_entry_set_symlink(header, (const char *)m->target.ptr);
    } else if (m->kind == MANIFEST_FILE) {
        archive_entry_set_size(header, (la_int64_t)m->size);
    }
    rc = archive_write_header(s->archive, header);
    archive_entry_free(header);
    return rc == ARCHIVE_OK ? ERR_OK : ERR_NOMEM;
}

static enum err open_archive(struct tar_source *s)
{
    const struct manifest_entry top = {.kind = MANIFEST_FOLDER,
                                       .mode = tar_top_mode(s->list)};

    s->archive = archive_write_new();
    if (s->archive == NULL ||
        archive_write_set_format_gnutar(s->archive) != ARCHIVE_OK ||
        archive_write_set_bytes_per_block(s->archive, 0) != ARCHIVE_OK ||
        archive_write_open(s->archive, s, NULL, on_output, NULL) != ARCHIVE_OK)
        return ERR_NOMEM;
    /* Without the entry "./", the node could strip the parents of the first folder. */
    return s->is_file ? ERR_OK : add_header(s, "./", &top, NULL);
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
    s->fd =
        open(s->list->sources[s->next - 1], O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (s->fd < 0 || file_watch(s->fd, &s->opened) != 0)
        return fail_file(s, false);
    s->left = size;
    hasher_init(&s->hasher, NULL, NULL);
    return S_ISREG(s->opened.st_mode) && (uint64_t)s->opened.st_size == size
               ? ERR_OK
               : fail_file(s, true);
}

static enum err add_content(struct tar_source *s)
{
    uint8_t bytes[64 << 10];
    ssize_t got = read(s->fd, bytes, min_u64(s->left, sizeof bytes));

    if (got <= 0)
        return fail_file(s, got == 0);
    s->left -= (size_t)got;
    if (s->left == 0 && file_has_changed(s->fd, &s->opened))
        return fail_file(s, true);
    if (archive_write_data(s->archive, bytes, (size_t)got) != got)
        return ERR_NOMEM;
    return hasher_feed(&s->hasher, bytes, (size_t)got);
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

static enum err add_entry(struct tar_source *s, size_t i)
{
    const struct manifest_entry *m = &s->list->entries[i];
    size_t skip = s->is_file ? 0 : manifest_top(&m->path).len + 1;
    const char *name = (const char *)m->path.ptr + skip;
    struct hash known;
    enum err e;

    /* open_archive() has added the top folder. */
    if (skip > m->path.len)
        return ERR_OK;
    if (s->reuses && stat_cache_get(s->cache, i, &known))
        return add_header(s, name, m, &known);
    e = add_header(s, name, m, NULL);
    return e == ERR_OK && m->kind == MANIFEST_FILE ? open_file(s, m->size) : e;
}

/* Replace `pending` with the next part of the stream. */
static enum err advance(struct tar_source *s)
{
    s->pending.len = s->pending_sent = 0;
    if (s->archive == NULL)
        return open_archive(s);
    if (s->left > 0)
        return add_content(s);
    if (s->fd >= 0)
        close_file(s);
    if (s->next++ < s->list->len)
        return add_entry(s, s->next - 1);
    return archive_write_close(s->archive) == ARCHIVE_OK ? ERR_OK : ERR_NOMEM;
}

enum err tar_source_read(void *arg, void *out, size_t cap, size_t *len_out)
{
    struct tar_source *s = arg;
    enum err e = ERR_OK;

    for (*len_out = 0; e == ERR_OK && *len_out < cap;) {
        size_t len = min_u64(cap - *len_out, s->pending.len - s->pending_sent);

        if (len > 0) {
            memcpy((uint8_t *)out + *len_out, s->pending.ptr + s->pending_sent,
                   len);
            s->pending_sent += len;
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
    /* libarchive would otherwise fill the rest of an unfinished file with zeros. */
    s->is_cleared = true;
    archive_write_free(s->archive);
    buf_clear(&s->pending);
}

uint64_t tar_source_bytes(const struct tar_source *s)
{
    uint64_t bytes = 0;

    for (size_t i = 0; i < s->list->len; i++)
        if (s->list->entries[i].kind == MANIFEST_FILE &&
            !(s->reuses && stat_cache_get(s->cache, i, &(struct hash){0})))
            bytes += s->list->entries[i].size;
    return bytes;
}

void tar_source_rewind(void *arg)
{
    struct tar_source *s = arg;

    tar_source_clear(s);
    tar_source_init(s, s->list, s->cache, s->reuses, s->em);
}
