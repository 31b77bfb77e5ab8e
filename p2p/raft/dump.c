#include "raft/dump.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/io.h"
#include "base/log.h"
#include "raft/raft_message.h"

#define READ_BYTES (1u << 20)
#define BASE_BYTES_MAX (RAFT_MESSAGE_MAX + (1u << 20))
#define FILE_BYTES_MAX (2 * (size_t)(BASE_BYTES_MAX + READ_BYTES))

/* A base ends with a varint, whose last byte is below 0x80, so it never ends with this mark. */
static const uint8_t mark[8] = {'f', 'i', 'r', 'n', 'k', 'r', 0x01, 0xff};

/* `body` is the part of a record before its hash. */
static struct hash hash_record(const struct hash *previous, struct slice body)
{
    struct hash pair[2] = {*previous}, h;

    hash_bytes(body.ptr, body.len, &pair[1]);
    hash_bytes(pair, sizeof pair, &h);
    return h;
}

/* ---- writing --------------------------------------------------------------*/

void dump_init(struct dump_writer *d)
{
    *d = (struct dump_writer){.needs_rewrite = true};
    buf_init(&d->commands, BASE_BYTES_MAX);
    buf_init(&d->prepared, BASE_BYTES_MAX);
}

void dump_clear(struct dump_writer *d)
{
    buf_clear(&d->commands);
    buf_clear(&d->prepared);
}

void dump_request_rewrite(struct dump_writer *d)
{
    d->needs_rewrite = true;
    buf_clear(&d->commands);
}

void dump_note_command(struct dump_writer *d, struct slice command)
{
    if (d->needs_rewrite)
        return;
    if (++d->commands_len > DUMP_COMMANDS_MAX ||
        d->file_bytes + d->commands.len + command.len > 2 * d->base_bytes ||
        buf_add_sized(&d->commands, command.ptr, command.len) != ERR_OK)
        dump_request_rewrite(d);
}

static bool dump_has_records(const struct dump_writer *d)
{
    return d->file_bytes > d->base_bytes;
}

bool dump_is_expired(const struct dump_writer *d, uint64_t now_ms)
{
    return dump_has_records(d) && now_ms >= d->base_ms + DUMP_AGE_MAX_MS;
}

/* Both encoders leave the hash to dump_write(), which need not run on the loop. */
static enum err put_base(struct buf *out, const struct kv *kv, uint64_t index)
{
    enum err e = buf_add(out, &(struct hash){0}, HASH_SIZE);

    if (e == ERR_OK)
        e = buf_add_u64le(out, index);
    return e == ERR_OK ? kv_save(kv, out) : e;
}

static enum err put_record(struct buf *out, const struct buf *commands,
                           uint64_t index, uint64_t revision)
{
    enum err e = buf_add_u64le(out, index);

    if (e == ERR_OK)
        e = buf_add_sized(out, commands->ptr, commands->len);
    if (e == ERR_OK)
        e = buf_add_u64le(out, revision);
    if (e == ERR_OK)
        e = buf_add(out, &(struct hash){0}, HASH_SIZE);
    return e == ERR_OK ? buf_add(out, mark, sizeof mark) : e;
}

enum err dump_prepare(struct dump_writer *d, const struct kv *kv,
                      uint64_t index, uint64_t now_ms)
{
    bool is_base =
        d->commands.len == 0 || now_ms >= d->base_ms + DUMP_AGE_MAX_MS;
    enum err e;

    assert(d->prepared.len == 0);
    assert(is_base || !d->needs_rewrite);
    e = is_base
            ? put_base(&d->prepared, kv, index)
            : put_record(&d->prepared, &d->commands, index, kv_revision(kv));
    if (e != ERR_OK) {
        dump_finish(d, e);
        return e;
    }
    buf_clear(&d->commands);
    if (is_base) {
        d->base_bytes = d->prepared.len;
        d->base_ms = now_ms;
        d->needs_rewrite = d->base_bytes < DUMP_BASE_BYTES_MIN;
        d->file_bytes = d->commands_len = 0;
    }
    d->file_bytes += d->prepared.len;
    return ERR_OK;
}

static enum err write_base(struct dump_writer *d, const char *path)
{
    struct buf *b = &d->prepared;

    hash_bytes(b->ptr + HASH_SIZE, b->len - HASH_SIZE, &d->last_hash);
    memcpy(b->ptr, d->last_hash.b, HASH_SIZE);
    return buf_save(b, path);
}

static enum err append_record(struct dump_writer *d, const char *path)
{
    struct buf *b = &d->prepared;
    struct slice body = {b->ptr, b->len - HASH_SIZE - sizeof mark};
    int fd = open(path, O_WRONLY | O_CLOEXEC | O_NOFOLLOW);
    enum err e = ERR_CONFLICT;

    if (fd < 0)
        return err_from_errno(errno);
    d->last_hash = hash_record(&d->last_hash, body);
    memcpy(b->ptr + body.len, d->last_hash.b, HASH_SIZE);
    if (lseek(fd, 0, SEEK_END) == (off_t)(d->file_bytes - b->len))
        e = io_write(fd, b->ptr, b->len);
    if (e == ERR_OK && fdatasync(fd) != 0)
        e = err_from_errno(errno);
    close(fd);
    return e;
}

enum err dump_write(struct dump_writer *d, const char *path)
{
    assert(d->prepared.len > 0);
    return dump_has_records(d) ? append_record(d, path) : write_base(d, path);
}

/* After a failure, the end of the file is unknown, so no record may follow it. */
void dump_finish(struct dump_writer *d, enum err status)
{
    buf_clear(&d->prepared);
    if (status != ERR_OK)
        dump_request_rewrite(d);
}

/* ---- reading --------------------------------------------------------------*/

/* `last_hash` and `at` advance only if the record is valid. */
static bool take_record(struct cursor *in, struct hash *last_hash,
                        struct dump_position *at, struct slice *commands)
{
    const uint8_t *begin = in->ptr;
    uint64_t index, revision;
    struct slice trailer;
    struct hash h;

    if (!cursor_u64le(in, &index) ||
        !cursor_sized(in, BASE_BYTES_MAX, commands) ||
        !cursor_u64le(in, &revision) ||
        !cursor_slice(in, HASH_SIZE + sizeof mark, &trailer))
        return false;
    h = hash_record(last_hash,
                    (struct slice){begin, (size_t)(trailer.ptr - begin)});
    if (memcmp(trailer.ptr, h.b, HASH_SIZE) != 0 ||
        memcmp(trailer.ptr + HASH_SIZE, mark, sizeof mark) != 0)
        return false;
    *last_hash = h;
    at->index = index;
    at->revision = revision;
    at->bytes += (size_t)(in->ptr - begin);
    return true;
}

static enum err replay_commands(struct kv *kv, struct slice commands,
                                uint64_t revision)
{
    struct cursor in;

    cursor_init(&in, commands.ptr, commands.len);
    while (cursor_left(&in) > 0) {
        struct kv_result result;
        struct slice c;

        if (!cursor_sized(&in, KV_COMMAND_MAX, &c))
            return ERR_MISMATCH;
        if (kv_apply(kv, c.ptr, c.len, NULL, NULL, &result) != ERR_OK)
            return ERR_NOMEM;
        if (result.status == ERR_PARSE)
            return ERR_MISMATCH;
    }
    return kv_revision(kv) == revision ? ERR_OK : ERR_MISMATCH;
}

enum err dump_decode(struct slice file, struct kv *kv,
                     struct dump_position *out)
{
    struct slice saved, commands;
    struct hash last_hash, h;
    struct dump_position at;
    struct cursor in;
    enum err e;

    cursor_init(&in, file.ptr, file.len);
    if (!cursor_bytes(&in, last_hash.b, HASH_SIZE) ||
        !cursor_u64le(&in, &at.index) ||
        !cursor_slice(&in, kv_saved_len(in.ptr, cursor_left(&in)), &saved))
        return ERR_MISMATCH;
    at.bytes = file.len - cursor_left(&in);
    at.revision = kv_saved_revision(saved.ptr, saved.len);
    hash_bytes(file.ptr + HASH_SIZE, at.bytes - HASH_SIZE, &h);
    if (!hash_equal(&h, &last_hash))
        return ERR_MISMATCH;
    e = kv != NULL ? kv_restore(kv, saved.ptr, saved.len) : ERR_OK;
    while (e == ERR_OK && take_record(&in, &last_hash, &at, &commands))
        if (kv != NULL)
            e = replay_commands(kv, commands, at.revision);
    if (e == ERR_OK)
        *out = at;
    return e;
}

static enum err read_file(const char *path, struct buf *out)
{
    FILE *f = fopen(path, "re");
    size_t got;
    enum err e;

    if (f == NULL)
        return err_from_errno(errno);
    do {
        e = buf_reserve(out, READ_BYTES);
        got = e == ERR_OK ? fread(out->ptr + out->len, 1, READ_BYTES, f) : 0;
        out->len += got;
    } while (got == READ_BYTES);
    if (e == ERR_OK && ferror(f))
        e = ERR_IO;
    fclose(f);
    return e;
}

enum err dump_read(const char *path, struct kv **keys,
                   struct dump_position *out)
{
    struct kv *kv = NULL;
    struct buf file;
    enum err e = keys != NULL ? kv_new(&kv) : ERR_OK;

    buf_init(&file, FILE_BYTES_MAX);
    if (e == ERR_OK)
        e = read_file(path, &file);
    if (e == ERR_OK)
        e = dump_decode((struct slice){file.ptr, file.len}, kv, out);
    if (e == ERR_MISMATCH)
        log_warn(LOG_CLUSTER, "%s is damaged and is ignored", path);
    if (e == ERR_OK && out->bytes < file.len)
        log_warn(LOG_CLUSTER,
                 "%s is incomplete or damaged after revision %" PRIu64
                 "; its last %zu bytes are ignored",
                 path, out->revision, file.len - out->bytes);
    buf_clear(&file);
    if (e == ERR_OK && keys != NULL)
        *keys = kv;
    else
        kv_free(kv);
    if (e != ERR_MISMATCH && e != ERR_NOT_FOUND)
        return e;
    *out = (struct dump_position){0};
    return keys != NULL ? kv_new(keys) : ERR_OK;
}

enum err dump_check(const char *path)
{
    struct dump_position at;
    struct buf file;
    enum err e;

    buf_init(&file, FILE_BYTES_MAX);
    e = read_file(path, &file);
    if (e == ERR_OK)
        e = dump_decode((struct slice){file.ptr, file.len}, NULL, &at);
    /* A truncated record lacks its mark. */
    if (e == ERR_OK && memmem(file.ptr + at.bytes, file.len - at.bytes, mark,
                              sizeof mark) != NULL)
        e = ERR_MISMATCH;
    buf_clear(&file);
    return e;
}
