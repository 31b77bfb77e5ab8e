#include "server/origin/spool.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/boot_id.h"
#include "base/buf.h"
#include "base/holes.h"
#include "base/statefile.h"
#include "base/units.h"

#define STATE_MAX 2048

struct spool_state {
    struct spool *spool;
    uint64_t flushed;
    bool is_same_boot;
};

/* A line is "KEY VALUE". */
static enum err parse_state_line(char *line, void *arg)
{
    struct spool_state *state = arg;
    struct spool *s = state->spool;
    char *value = strchr(line, ' '), boot[BOOT_ID_SIZE];

    if (value == NULL)
        return ERR_CORRUPT;
    *value++ = '\0';
    if (strcmp(line, "flushed") == 0)
        return units_parse_count(value, &state->flushed) ? ERR_OK : ERR_CORRUPT;
    if (strcmp(line, "total") == 0)
        return units_parse_count(value, &s->total) ? ERR_OK : ERR_CORRUPT;
    if (strcmp(line, "resource") == 0)
        return units_parse_count(value, &s->resource) ? ERR_OK : ERR_CORRUPT;
    if (strcmp(line, "coded") == 0) {
        s->is_coded = strcmp(value, "1") == 0;
    } else if (strcmp(line, "etag") == 0) {
        snprintf(s->etag, sizeof s->etag, "%s", value);
    } else if (strcmp(line, "modified") == 0) {
        snprintf(s->last_modified, sizeof s->last_modified, "%s", value);
    } else if (strcmp(line, "part") == 0) {
        snprintf(s->part, sizeof s->part, "%s", value);
    } else if (strcmp(line, "boot") == 0) {
        boot_id_read(boot);
        state->is_same_boot = *boot != '\0' && strcmp(boot, value) == 0;
    }
    return ERR_OK;
}

static const struct statefile state_format = {.magic = "firn-spool",
                                              .version = 1,
                                              .parse_line = parse_state_line,
                                              .needs_final_newline = true};

enum err spool_open(struct spool *s, const char *path)
{
    struct spool_state state = {s};
    char state_path[PATH_MAX];
    struct stat st;

    *s = (struct spool){path, open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600)};
    if (s->fd < 0 || fstat(s->fd, &st) != 0)
        return err_from_errno(errno);
    snprintf(state_path, sizeof state_path, "%s.state", path);
    if (statefile_read(&state_format, state_path, &state, NULL) == ERR_OK)
        s->len = state.is_same_boot || state.flushed > (uint64_t)st.st_size
                     ? (uint64_t)st.st_size
                     : state.flushed;
    if (s->len == 0 || (s->total != 0 && s->len > s->total))
        *s = (struct spool){path, s->fd};
    return ftruncate(s->fd, (off_t)s->len) == 0 ? ERR_OK
                                                : err_from_errno(errno);
}

void spool_close(struct spool *s)
{
    if (s->fd >= 0)
        close(s->fd);
    s->fd = -1;
}

enum err spool_append(struct spool *s, const void *bytes, size_t len)
{
    enum err e = holes_write_at(s->fd, bytes, len, s->len);

    /* Zeros at the end may not have been written. */
    if (e == ERR_OK && len > 0 && ((const uint8_t *)bytes)[len - 1] == 0 &&
        ftruncate(s->fd, (off_t)(s->len + len)) != 0)
        e = err_from_errno(errno);
    if (e == ERR_OK)
        s->len += len;
    return e;
}

enum err spool_read(const struct spool *s, uint64_t at, void *out, size_t len)
{
    return pread(s->fd, out, len, (off_t)at) == (ssize_t)len ? ERR_OK : ERR_IO;
}

enum err spool_save(const struct spool *s)
{
    char path[PATH_MAX], boot[BOOT_ID_SIZE];
    struct buf text;
    enum err e;

    if (s->len > 0 && fdatasync(s->fd) != 0)
        return err_from_errno(errno);
    boot_id_read(boot);
    snprintf(path, sizeof path, "%s.state", s->path);
    buf_init(&text, STATE_MAX);
    e = statefile_header(&state_format, &text);
    if (e == ERR_OK)
        e = buf_printf(&text,
                       "boot %s\nflushed %" PRIu64 "\ntotal %" PRIu64
                       "\netag %s\nmodified %s\nresource %" PRIu64
                       "\ncoded %d\npart %s\n",
                       boot, s->len, s->total, s->etag, s->last_modified,
                       s->resource, s->is_coded, s->part);
    if (e == ERR_OK)
        e = buf_save(&text, path);
    buf_clear(&text);
    return e;
}

void spool_move(const char *from, const char *to)
{
    char old_state[PATH_MAX], new_state[PATH_MAX];

    snprintf(old_state, sizeof old_state, "%s.state", from);
    snprintf(new_state, sizeof new_state, "%s.state", to);
    if (rename(from, to) == 0)
        (void)rename(old_state, new_state);
}

void spool_remove(const char *path)
{
    static const char *const endings[] = {".state", ".state.new", ""};
    char name[PATH_MAX];

    for (size_t i = 0; i < sizeof endings / sizeof *endings; i++) {
        snprintf(name, sizeof name, "%s%s", path, endings[i]);
        unlink(name);
    }
}
