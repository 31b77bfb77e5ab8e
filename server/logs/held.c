#include "server/logs/held.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/io.h"
#include "base/text.h"
#include "server/logs/own_log.h"

#define STEM_LEN (HASH_SHORT_SIZE + NODE_ID_HEX_SIZE - 1) /* CLUSTER-ID */
#define FILE_NAME_SIZE (STEM_LEN + 16)
#define FOLDER_SIZE (PATH_MAX + 8)
#define PATH_SIZE (FOLDER_SIZE + FILE_NAME_SIZE)
#define BLOCK_BYTES 4096 /* added to the size of each file */
#define PREFIX_MIN 8     /* digits of an id */

/* The files of a sender, in the order of their deletion. */
enum {
    HELD_OLD = 0,
    HELD_CURRENT = LOG_KINDS,
    HELD_NAME = 2 * LOG_KINDS,
    HELD_FILES
};
static const char *const suffixes[HELD_FILES] = {
    ".log" LINE_FILE_OLD, ".audit" LINE_FILE_OLD, ".log", ".audit", ".name"};

struct held_sender {
    char stem[STEM_LEN + 1];
    int64_t written_s;
    uint64_t bytes[HELD_FILES];
};

struct held_senders {
    struct held_sender *at; /* the least recently written first */
    size_t len;
};

/* ---- the folder ---------------------------------------------------------*/

static const char *format_path(const char *folder, const char *stem,
                               size_t file, char out[static PATH_SIZE])
{
    snprintf(out, PATH_SIZE, "%s/%s%s", folder, stem, suffixes[file]);
    return out;
}

static void measure_sender(const char *folder, struct held_sender *s)
{
    char path[PATH_SIZE];
    struct stat st;

    for (size_t i = 0; i < HELD_FILES; i++) {
        if (stat(format_path(folder, s->stem, i, path), &st) != 0)
            continue;
        s->bytes[i] = (uint64_t)st.st_size + BLOCK_BYTES;
        if (st.st_mtime > s->written_s)
            s->written_s = st.st_mtime;
    }
}

static int compare_senders(const void *a, const void *b)
{
    const struct held_sender *x = a, *y = b;

    return (x->written_s > y->written_s) - (x->written_s < y->written_s);
}

/* The caller frees `out->at`, also after an error. */
static enum err list_senders(const char *folder, struct held_senders *out)
{
    DIR *dir = opendir(folder);
    const struct dirent *entry;
    enum err e = ERR_OK;
    struct buf all;

    *out = (struct held_senders){0};
    if (dir == NULL)
        return errno == ENOENT ? ERR_OK : err_from_errno(errno);
    buf_init(&all, SIZE_MAX);
    while ((entry = io_read_folder(dir, &e)) != NULL) {
        struct held_sender s = {0};

        if (strlen(entry->d_name) <= STEM_LEN ||
            strcmp(entry->d_name + STEM_LEN, suffixes[HELD_NAME]) != 0)
            continue;
        memcpy(s.stem, entry->d_name, STEM_LEN);
        measure_sender(folder, &s);
        e = buf_add(&all, &s, sizeof s);
    }
    closedir(dir);
    *out = (struct held_senders){(void *)all.ptr, all.len / sizeof *out->at};
    if (out->len > 0)
        qsort(out->at, out->len, sizeof *out->at, compare_senders);
    return e;
}

/* Returns false if the sender is unknown. */
static bool read_name(const char *folder, const char *stem,
                      char out[static LOG_TEXT_SIZE])
{
    char path[PATH_SIZE], text[LOG_TEXT_SIZE];
    int fd =
        open(format_path(folder, stem, HELD_NAME, path), O_RDONLY | O_CLOEXEC);
    ssize_t len = fd >= 0 ? read(fd, text, sizeof text) : -1;

    if (fd >= 0)
        close(fd);
    utf8_copy_text(out, LOG_TEXT_SIZE, text, len > 0 ? (size_t)len : 0);
    return len >= 0;
}

/* ---- storing ------------------------------------------------------------*/

/* Delete the first `files` files of one sender after the other, until `goal` is reached. */
static void evict_files(struct held_logs *h, const char *folder,
                        const struct held_senders *all, size_t files,
                        uint64_t goal)
{
    char path[PATH_SIZE];

    for (size_t i = 0; i < all->len && h->bytes > goal; i++)
        for (size_t k = 0; k < files; k++)
            if (unlink(format_path(folder, all->at[i].stem, k, path)) == 0)
                h->bytes -= all->at[i].bytes[k];
}

/* Reserve `bytes`. The last lines of a dead node are the most valuable, and also the least recently
 * written, so the older half of every sender goes before any sender goes completely. */
static enum err reserve_space(struct held_logs *h, const char *folder,
                              uint64_t bytes)
{
    /* The margin keeps a full folder from being measured for each batch. */
    uint64_t most = h->max_bytes - h->max_bytes / 8;
    uint64_t goal = most > bytes ? most - bytes : 0;
    struct held_senders all;
    enum err e = ERR_OK;

    if (bytes > h->max_bytes && h->max_bytes > 0)
        return ERR_LIMIT;
    if (!h->is_measured || h->bytes + bytes > h->max_bytes) {
        e = list_senders(folder, &all);
        h->is_measured = e == ERR_OK;
        h->bytes = 0;
        for (size_t i = 0; i < all.len * HELD_FILES; i++)
            h->bytes += all.at[i / HELD_FILES].bytes[i % HELD_FILES];
        evict_files(h, folder, &all, HELD_CURRENT, goal);
        evict_files(h, folder, &all, HELD_FILES, goal);
        free(all.at);
    }
    if (e == ERR_OK && h->bytes + bytes > h->max_bytes)
        e = ERR_LIMIT;
    if (e == ERR_OK)
        h->bytes += bytes;
    return e;
}

/* The part of a batch that follows the stored line `last_id`. A batch always ends with the sender's
 * newest line. If that line is older, the sender's clock was set back, and all lines are new. */
static struct slice skip_stored(struct slice batch, uint64_t last_id)
{
    struct slice rest = batch, fresh = batch, line;
    uint64_t id = 0;

    while (line_next(&rest, &line)) {
        id = line_id(line);
        if (id <= last_id)
            fresh = rest;
    }
    return id < last_id ? batch : fresh;
}

static enum err store_lines(const char *folder, const char *stem, size_t kind,
                            struct slice lines)
{
    char name[FILE_NAME_SIZE];
    struct line_file f;
    enum err e;

    snprintf(name, sizeof name, "%s%s", stem, suffixes[HELD_CURRENT + kind]);
    e = line_file_open(&f, folder, name);
    lines = skip_stored(lines, f.last_id);
    if (e == ERR_OK && lines.len > 0)
        e = line_file_append(&f, LOG_HELD_BYTES, lines.ptr, lines.len);
    if (e == ERR_OK && f.fd >= 0 && fdatasync(f.fd) != 0)
        e = err_from_errno(errno);
    if (e == ERR_OK && f.size == lines.len)
        e = io_sync_folder(folder);
    line_file_close(&f);
    return e;
}

static enum err store_batch(struct held_logs *h, const char *folder,
                            const struct node_id *from,
                            const struct log_message *m)
{
    char hex[NODE_ID_HEX_SIZE], stem[STEM_LEN + 1], name[LOG_TEXT_SIZE];
    char path[PATH_SIZE];
    enum err e = reserve_space(h, folder,
                               m->lines[LOG_KIND_LOG].len +
                                   m->lines[LOG_KIND_AUDIT].len +
                                   (size_t)HELD_FILES * BLOCK_BYTES);

    node_id_hex(from, hex);
    snprintf(stem, sizeof stem, "%s-%s", h->cluster, hex);
    if (e == ERR_OK && (!read_name(folder, stem, name) ||
                        (*m->text != '\0' && strcmp(name, m->text) != 0))) {
        if (mkdir(folder, 0700) == 0)
            e = io_sync_folder(h->data_dir);
        if (e == ERR_OK)
            e = io_save_bytes(format_path(folder, stem, HELD_NAME, path),
                              IO_REPLACE, m->text, strlen(m->text));
    }
    for (size_t i = 0; i < LOG_KINDS && e == ERR_OK; i++)
        if (m->lines[i].len > 0)
            e = store_lines(folder, stem, i, m->lines[i]);
    return e;
}

/* ---- queries ------------------------------------------------------------*/

/* Sets the id and the name in `out`. */
static bool matches_sender(const struct held_logs *h, const char *folder,
                           const char *stem, const char *text,
                           struct log_message *out)
{
    const char *hex = stem + HASH_SHORT_SIZE;
    size_t len = strlen(text);
    bool has_id = len >= PREFIX_MIN && strncmp(hex, text, len) == 0;

    /* A sender chooses its name, so a complete id must not match a name. */
    return strncmp(stem, h->cluster, HASH_SHORT_SIZE - 1) == 0 &&
           (has_id || len != NODE_ID_HEX_SIZE - 1) &&
           node_id_reread(hex, &out->id) &&
           read_name(folder, stem, out->text) &&
           (has_id || strcmp(out->text, text) == 0);
}

static bool add_line(uint64_t id, struct slice line, void *arg)
{
    struct buf *lines = arg;

    return buf_reserve(lines, line.len + 1) == ERR_OK &&
           buf_add(lines, line.ptr, line.len) == ERR_OK &&
           buf_add_u8(lines, '\n') == ERR_OK;
}

/* Of several senders that match, the most recently written one counts. */
static enum err find_lines(const struct held_logs *h, const char *folder,
                           const struct log_message *query, struct buf *lines,
                           struct log_message *out)
{
    size_t kind =
        query->type == LOG_MSG_QUERY_LOG ? LOG_KIND_LOG : LOG_KIND_AUDIT;
    char path[PATH_SIZE];
    struct held_senders all;
    enum err e = list_senders(folder, &all);
    size_t i = all.len;

    while (i > 0 &&
           !matches_sender(h, folder, all.at[i - 1].stem, query->text, out))
        i--;
    if (e == ERR_OK && i > 0) {
        format_path(folder, all.at[i - 1].stem, HELD_CURRENT + kind, path);
        e = line_file_walk(path, LINES_NEWEST_FIRST, add_line, lines);
        out->type = LOG_MSG_LINES;
        out->lines[kind] = (struct slice){lines->ptr, lines->len};
    } else {
        *out = (struct log_message){.type = LOG_MSG_NONE};
    }
    free(all.at);
    return e;
}

enum err held_serve(struct held_logs *h, const struct node_id *from,
                    struct slice request, struct buf *out)
{
    struct log_message m, response = {.type = LOG_MSG_STORED};
    char folder[FOLDER_SIZE];
    struct buf lines;
    enum err e;

    if (!log_message_read(request, &m) || m.type >= LOG_MSG_STORED)
        return ERR_PROTO;
    if (m.type == LOG_MSG_SHIP && h->has_name)
        memcpy(m.text, h->name, sizeof m.text);
    snprintf(folder, sizeof folder, "%s/" LOGS_FOLDER, h->data_dir);
    buf_init(&lines, LOG_HELD_BYTES);
    e = m.type == LOG_MSG_SHIP ? store_batch(h, folder, from, &m)
                               : find_lines(h, folder, &m, &lines, &response);
    if (e != ERR_OK) {
        response = (struct log_message){.type = LOG_MSG_FAILED};
        snprintf(response.text, sizeof response.text, "%s",
                 e == ERR_LIMIT ? "its log.held_max_bytes is too small"
                                : err_text(e));
    }
    e = log_message_write(out, &response);
    buf_clear(&lines);
    return e;
}
