#include "server/uploads/upload_record.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/boot_id.h"
#include "base/io.h"
#include "base/log.h"

#define RECORD_MAX (128u << 10) /* bytes */
#define ID_LEN (UPLOAD_ID_SIZE - 1)

void upload_spec_clear(struct upload_spec *spec)
{
    free(spec->creator);
    free(spec->query);
    free(spec->metadata);
    *spec = (struct upload_spec){0};
}

void upload_file_path(const char *dir, const char *id, const char *suffix,
                      char out[static PATH_MAX])
{
    if (snprintf(out, PATH_MAX, "%s/%s%s", dir, id, suffix) >= PATH_MAX)
        out[0] = '\0';
}

/* Returns the number of bytes, or -1. */
static ssize_t read_small_file(const char *path, char *out, size_t cap)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t len = fd >= 0 ? read(fd, out, cap) : -1;

    if (fd >= 0)
        close(fd);
    return len;
}

static enum err make_dir(const char *dir)
{
    char parent[PATH_MAX];

    if (mkdir(dir, 0700) != 0)
        return errno == EEXIST ? ERR_OK : err_from_errno(errno);
    upload_file_path(dir, "..", "", parent);
    return io_sync_folder(parent);
}

enum err upload_record_write(const char *dir, const struct upload_spec *spec,
                             const struct upload_state *state)
{
    char path[PATH_MAX], boot[BOOT_ID_SIZE] = "", hash[HASH_TEXT_SIZE];
    json_t *record;
    char *text;
    enum err e;

    if (state->is_same_boot)
        boot_id_read(boot);
    hash_format(&state->hash, hash);
    record = json_pack("{s:b, s:I, s:s, s:s, s:s, s:I, s:I, s:s, s:s*, s:s*}",
                       "image", (int)spec->is_image, "length",
                       (json_int_t)spec->length, "creator", spec->creator,
                       "query", spec->query, "metadata", spec->metadata,
                       "offset", (json_int_t)state->offset, "expires_ms",
                       (json_int_t)state->expires_ms, "boot", boot, "hash",
                       state->is_stored ? hash : NULL, "result", state->result);
    text = json_dumps(record, JSON_COMPACT);
    json_decref(record);
    upload_file_path(dir, spec->id, ".json", path);
    e = text != NULL ? make_dir(dir) : ERR_NOMEM;
    if (e == ERR_OK)
        e = io_save_bytes(path, IO_REPLACE, text, strlen(text));
    free(text);
    return e;
}

enum err upload_record_parse(const char *text, size_t len,
                             struct upload_spec *spec,
                             struct upload_state *state)
{
    json_t *record = json_loadb(text, len, 0, NULL);
    const char *creator, *query, *metadata, *boot, *hash = NULL, *result = NULL;
    json_int_t length, offset, expires_ms;
    char this_boot[BOOT_ID_SIZE];
    struct hash stored = {0};
    int is_image;

    if (json_unpack(record,
                    "{s:b, s:I, s:s, s:s, s:s, s:I, s:I, s:s, s?s, s?s}",
                    "image", &is_image, "length", &length, "creator", &creator,
                    "query", &query, "metadata", &metadata, "offset", &offset,
                    "expires_ms", &expires_ms, "boot", &boot, "hash", &hash,
                    "result", &result) != 0 ||
        offset < 0 || offset > length || expires_ms < 0 ||
        (hash != NULL ? offset < length || hash_parse(hash, &stored) != ERR_OK
                      : result != NULL)) {
        json_decref(record);
        return ERR_PARSE;
    }
    boot_id_read(this_boot);
    *spec = (struct upload_spec){.is_image = is_image,
                                 .length = (uint64_t)length,
                                 .creator = strdup(creator),
                                 .query = strdup(query),
                                 .metadata = strdup(metadata)};
    *state = (struct upload_state){
        .offset = (uint64_t)offset,
        .expires_ms = (uint64_t)expires_ms,
        .is_same_boot = *boot != '\0' && strcmp(boot, this_boot) == 0,
        .is_stored = hash != NULL,
        .hash = stored,
        .result = result != NULL ? strdup(result) : NULL};
    json_decref(record);
    if (spec->creator != NULL && spec->query != NULL &&
        spec->metadata != NULL && (result == NULL || state->result != NULL))
        return ERR_OK;
    upload_spec_clear(spec);
    free(state->result);
    return ERR_NOMEM;
}

static void load_record(const char *dir, const char *id, upload_record_fn *fn,
                        void *arg)
{
    char record[PATH_MAX], data[PATH_MAX], *text = malloc(RECORD_MAX);
    struct upload_spec spec;
    struct upload_state state;
    enum err e = ERR_IO;
    ssize_t len;

    upload_file_path(dir, id, ".json", record);
    upload_file_path(dir, id, ".data", data);
    len = text != NULL ? read_small_file(record, text, RECORD_MAX) : -1;
    if (len >= 0)
        e = upload_record_parse(text, (size_t)len, &spec, &state);
    free(text);
    if (e == ERR_PARSE || (e == ERR_OK && state.is_stored))
        (void)unlink(data);
    if (e == ERR_PARSE)
        (void)unlink(record);
    if (e != ERR_OK) {
        log_warn(LOG_HTTP, "the upload %s cannot be resumed: %s", id,
                 err_text(e));
        return;
    }
    memcpy(spec.id, id, sizeof spec.id);
    fn(&spec, &state, arg);
}

void upload_records_load(const char *dir, upload_record_fn *fn, void *arg)
{
    DIR *d = opendir(dir);
    const struct dirent *entry;

    while (d != NULL && (entry = readdir(d)) != NULL) {
        const char *name = entry->d_name;
        char id[UPLOAD_ID_SIZE], record[PATH_MAX];

        if (strspn(name, "0123456789abcdef") != ID_LEN)
            continue;
        snprintf(id, sizeof id, "%.*s", ID_LEN, name);
        upload_file_path(dir, id, ".json", record);
        if (strcmp(name + ID_LEN, ".json") == 0)
            load_record(dir, id, fn, arg);
        else if (strcmp(name + ID_LEN, ".data") != 0 ||
                 (access(record, F_OK) != 0 && errno == ENOENT))
            (void)unlinkat(dirfd(d), name, 0);
    }
    if (d != NULL)
        closedir(d);
}

uint64_t upload_files_allocated(const char *dir)
{
    DIR *d = opendir(dir);
    const struct dirent *entry;
    uint64_t bytes = 0;
    struct stat st;

    if (d == NULL)
        return 0;
    while ((entry = readdir(d)) != NULL)
        if (strstr(entry->d_name, ".data") != NULL &&
            fstatat(dirfd(d), entry->d_name, &st, 0) == 0)
            bytes += (uint64_t)st.st_blocks * 512;
    closedir(d);
    return bytes;
}
