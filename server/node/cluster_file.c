#include "server/node/cluster_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/base64.h"
#include "base/feature_level.h"
#include "base/io.h"
#include "base/log.h"
#include "base/statefile.h"
#include "base/text.h"
#include "peers/membership/member_checkpoint.h"

#define MAGIC "firn-cluster"
#define APPEND_FROM_BYTES (64u << 10)
/* The lines of dropped records that may accumulate before the file is replaced. */
#define OBSOLETE_LINES_MAX 1024

static const char *const keywords[] = {[MEMBERS_UNVERIFIED] = "record",
                                       [MEMBERS_VERIFIED] = "verified",
                                       [MEMBERS_ACCEPTED] = "accepted"};

static void path_of(const char *data_dir, char out[static PATH_MAX + 16])
{
    snprintf(out, PATH_MAX + 16, "%s/cluster", data_dir);
}

static void format_checksum(struct slice record,
                            char out[static HASH_SHORT_SIZE])
{
    struct hash h;

    hash_bytes(record.ptr, record.len, &h);
    hash_format_short(&h, out);
}

/* ---- writing ------------------------------------------------------------*/

static enum err put_record(struct buf *out, const struct members *m,
                           size_t number)
{
    struct slice r = members_record(m, number);
    char *text = malloc(BASE64_SIZE(r.len)), check[HASH_SHORT_SIZE];
    enum err e;

    if (text == NULL)
        return ERR_NOMEM;
    base64_format(r.ptr, r.len, text);
    format_checksum(r, check);
    e = buf_printf(out, "%s %s %s\n", keywords[members_record_trust(m, number)],
                   check, text);
    free(text);
    return e;
}

static enum err put_records(struct buf *out, const struct members *m,
                            size_t first)
{
    enum err e = ERR_OK;

    for (size_t i = first; i < members_records(m) && e == ERR_OK; i++)
        e = put_record(out, m, i);
    return e;
}

static enum err replace_file(struct cluster_file *f, const char *path,
                             const struct join_cluster *c)
{
    char founder[NODE_ID_HEX_SIZE];
    struct buf text;
    enum err e;

    buf_init(&text, 2 * (size_t)MEMBERS_MAX_BYTES);
    node_id_hex(members_founder(c->members), founder);
    e = buf_printf(&text, "%s %u\nname %s\nsecret %s\nfounder %s\n", MAGIC,
                   members_level(c->members), c->name, c->secret, founder);
    if (e == ERR_OK && c->requires_login)
        e = buf_printf(&text, "login required\n");
    if (e == ERR_OK)
        e = put_records(&text, c->members, 0);
    if (e == ERR_OK)
        e = buf_save(&text, path);
    *f =
        (struct cluster_file){.size = text.len,
                              .lines = members_records(c->members),
                              .accepted = checkpoint_count_accepted(c->members),
                              .level = members_level(c->members)};
    if (text.ptr != NULL)
        explicit_bzero(text.ptr, text.len);
    buf_clear(&text);
    return e;
}

/* Fails unless the file has the `size` that the previous save left. */
static enum err append_text(const char *path, size_t size,
                            const struct buf *text)
{
    int fd = open(path, O_WRONLY | O_APPEND | O_CLOEXEC);
    enum err e = ERR_CONFLICT;
    struct stat st;

    if (fd < 0)
        return err_from_errno(errno);
    if (fstat(fd, &st) == 0 && (size_t)st.st_size == size)
        e = io_write(fd, text->ptr, text->len);
    if (e == ERR_OK && fdatasync(fd) != 0)
        e = err_from_errno(errno);
    close(fd);
    return e;
}

/* Returns false if the file must be replaced instead. The limits ensure that all lines, including
 * those of dropped records, fit into a member list at the next start. */
static bool append_records(struct cluster_file *f, const char *path,
                           const struct members *m)
{
    size_t first = members_find_serial(m, f->serial);
    size_t lines = f->lines + members_records(m) - first;
    struct buf text;
    bool is_saved;

    if (f->size < APPEND_FROM_BYTES || f->size >= MEMBERS_MAX_BYTES ||
        f->level != members_level(m) ||
        f->accepted != checkpoint_count_accepted(m) ||
        lines > MEMBERS_MAX_RECORDS ||
        lines > members_records(m) + OBSOLETE_LINES_MAX)
        return false;
    buf_init(&text, MEMBERS_MAX_BYTES - f->size);
    is_saved = put_records(&text, m, first) == ERR_OK &&
               (text.len == 0 || append_text(path, f->size, &text) == ERR_OK);
    f->size += text.len;
    f->lines = lines;
    buf_clear(&text);
    return is_saved;
}

enum err cluster_file_save(struct cluster_file *f, const char *data_dir,
                           const struct join_cluster *c)
{
    char path[PATH_MAX + 16];
    enum err e;

    path_of(data_dir, path);
    e = append_records(f, path, c->members) ? ERR_OK : replace_file(f, path, c);
    f->serial = members_serial(c->members);
    if (e != ERR_OK) {
        *f = (struct cluster_file){0};
        log_error(LOG_NODE, "cannot save %s: %s", path, err_text(e));
    }
    return e;
}

enum err cluster_file_delete(const char *data_dir)
{
    char path[PATH_MAX + 16];

    path_of(data_dir, path);
    return unlink(path) == 0 || errno == ENOENT ? ERR_OK
                                                : err_from_errno(errno);
}

/* ---- reading ------------------------------------------------------------*/

static enum err parse_record(struct members *m, enum members_trust trust,
                             char *value)
{
    char *text = value, check[HASH_SHORT_SIZE];
    struct slice record;
    enum err e;

    if (trust != MEMBERS_UNVERIFIED) {
        text = strchr(value, ' ');
        if (text == NULL)
            return ERR_CORRUPT;
        *text++ = '\0';
    }
    record.ptr = (const uint8_t *)text;
    e = base64_parse(text, strlen(text), (uint8_t *)text, &record.len);
    if (e != ERR_OK)
        return e;
    format_checksum(record, check);
    if (trust != MEMBERS_UNVERIFIED && strcmp(check, value) != 0)
        return ERR_CORRUPT;
    return members_restore(m, record, trust);
}

static enum err parse_founder(struct join_cluster *c, const char *text)
{
    struct node_id founder;
    struct hash id;
    enum err e = node_id_parse(text, &founder, NULL);

    join_cluster_id(c->secret, &id);
    if (e != ERR_OK || c->members != NULL)
        return ERR_CORRUPT;
    return members_new(&id, &founder, &c->members);
}

static enum err parse_line(char *line, void *arg)
{
    struct join_cluster *c = arg;
    char *value = strchr(line, ' ');

    if (value == NULL)
        return ERR_CORRUPT;
    *value++ = '\0';
    for (enum members_trust trust = 0; trust <= MEMBERS_ACCEPTED; trust++)
        if (strcmp(line, keywords[trust]) == 0 && c->members != NULL)
            return parse_record(c->members, trust, value);
    if (strcmp(line, "founder") == 0 && *c->secret != '\0')
        return parse_founder(c, value);
    if (strcmp(line, "login") == 0)
        c->requires_login = true;
    else if (strcmp(line, "name") == 0 && strlen(value) <= CLUSTER_NAME_MAX)
        utf8_copy_text(c->name, sizeof c->name, value, strlen(value));
    else if (strcmp(line, "secret") == 0 && c->members == NULL &&
             strlen(value) <= CLUSTER_SECRET_MAX)
        snprintf(c->secret, sizeof c->secret, "%s", value);
    else
        return ERR_CORRUPT;
    return ERR_OK;
}

enum err cluster_file_load(struct cluster_file *f, const char *data_dir,
                           struct join_cluster *out, struct errmsg *em)
{
    static const struct statefile format = {
        .magic = MAGIC,
        .version = FEATURE_LEVEL,
        .parse_line = parse_line,
        .needs_final_newline = true,
        .appends_from = APPEND_FROM_BYTES,
    };
    char path[PATH_MAX + 16];
    enum err e;

    *f = (struct cluster_file){0};
    path_of(data_dir, path);
    e = statefile_read(&format, path, out, em);
    if (e == ERR_OK && out->members == NULL) {
        e = ERR_CORRUPT;
        err_set(em, "read %s: %s", path, err_text(e));
    }
    if (e != ERR_OK)
        return e;
    members_evaluate(out->members);
    return ERR_OK;
}
