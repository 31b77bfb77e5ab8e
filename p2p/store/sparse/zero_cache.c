#include "store/sparse/zero_cache.h"

#include <fcntl.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/io.h"
#include "base/log.h"
#include "crypto/zeros.h"
#include "store/store_int.h"

#define FILE_NAME "zeros.cache"

/* Fewer groups are hashed again in about the time that the file takes to write. */
#define SAVE_MIN_GROUPS ZEROS_MAX_GROUPS

static atomic_bool is_saving;
static atomic_uint_least64_t
    saved_at; /* zeros_hashed_groups() at the last save */

static enum err import_file(int fd)
{
    struct stat st;
    uint8_t *bytes;
    enum err e;

    if (fstat(fd, &st) != 0 || st.st_size == 0 ||
        (uint64_t)st.st_size > ZEROS_EXPORT_MAX)
        return ERR_CORRUPT;
    bytes = malloc((size_t)st.st_size);
    if (bytes == NULL)
        return ERR_NOMEM;
    e = read(fd, bytes, (size_t)st.st_size) == st.st_size
            ? zeros_import(bytes, (size_t)st.st_size)
            : ERR_IO;
    free(bytes);
    return e;
}

void zero_cache_load(struct store *s)
{
    int fd = openat(s->files.root, FILE_NAME, O_RDONLY | O_CLOEXEC);
    enum err e;

    if (fd < 0)
        return;
    e = import_file(fd);
    close(fd);
    if (e != ERR_OK)
        log_info(LOG_STORE, "ignoring " FILE_NAME ": %s", err_text(e));
}

static enum err write_file(const struct store *s, const struct buf *content)
{
    int fd = openat(s->files.root, FILE_NAME,
                    O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    enum err e;

    if (fd < 0)
        return ERR_IO;
    e = io_write(fd, content->ptr, content->len);
    close(fd);
    if (e != ERR_OK)
        (void)unlinkat(s->files.root, FILE_NAME, 0);
    return e;
}

static enum err export_file(struct job *j)
{
    struct buf content;
    enum err e = store_may_write(j->store);

    buf_init(&content, ZEROS_EXPORT_MAX);
    if (e == ERR_OK)
        e = zeros_export(&content);
    if (e == ERR_OK)
        e = content.len <= store_room(j->store) ? write_file(j->store, &content)
                                                : ERR_NO_SPACE;
    buf_clear(&content);
    return e;
}

static void on_exported(struct job *j)
{
    if (j->err != ERR_OK)
        log_debug(LOG_STORE, "write " FILE_NAME ": %s", err_text(j->err));
    job_end(j);
    free(j);
    atomic_store(&is_saving, false);
}

void zero_cache_save(struct store *s)
{
    uint64_t saved = atomic_load(&saved_at), hashed = zeros_hashed_groups();
    struct job *j;

    if (hashed - saved < SAVE_MIN_GROUPS || atomic_exchange(&is_saving, true))
        return;
    j = malloc(sizeof *j);
    if (j == NULL) {
        atomic_store(&is_saving, false);
        return;
    }
    atomic_store(&saved_at, hashed);
    job_init(j, s);
    job_background(j, export_file, on_exported);
}
