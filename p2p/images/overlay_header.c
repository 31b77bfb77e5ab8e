#include "images/overlay_header.h"

#include <endian.h>
#include <fcntl.h>
#include <jansson.h>
#include <limits.h>
#include <linux/magic.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

/* Fails with ERR_UNSUPPORTED for another format, and otherwise with ERR_CORRUPT. */
static enum err read_backing(int fd, char out[static OVERLAY_BACKING_SIZE])
{
    struct {
        char magic[4];
        uint32_t version;
        uint64_t at;
        uint32_t len;
    } head;
    size_t len;

    memset(out, 0, OVERLAY_BACKING_SIZE);
    if (pread(fd, &head, sizeof head, 0) != (ssize_t)sizeof head)
        return ERR_CORRUPT;
    if (memcmp(head.magic, "QFI\xfb", 4) != 0)
        return ERR_UNSUPPORTED;
    len = head.at != 0 ? be32toh(head.len) : 0;
    return len < OVERLAY_BACKING_SIZE &&
                   pread(fd, out, len, (off_t)be64toh(head.at)) ==
                       (ssize_t)len &&
                   strlen(out) == len
               ? ERR_OK
               : ERR_CORRUPT;
}

/* A file on FUSE may be a mounted image. Only a file of the overlay's owner is opened, so a header
 * reveals nothing about the files of other users. */
static bool is_plain_file(int overlay, const char *path, const char *backing)
{
    char full[PATH_MAX], next[OVERLAY_BACKING_SIZE];
    enum err e = ERR_ACCESS;
    struct stat own, st;
    struct statfs fs;
    int place, fd;

    snprintf(full, sizeof full, "%.*s%s",
             *backing == '/' ? 0 : (int)(strrchr(path, '/') + 1 - path), path,
             backing);
    place = open(full, O_PATH | O_CLOEXEC);
    if (place < 0)
        return false;
    snprintf(full, sizeof full, "/proc/self/fd/%d", place);
    if (fstat(overlay, &own) == 0 && fstat(place, &st) == 0 &&
        S_ISREG(st.st_mode) && st.st_size > 0 && st.st_uid == own.st_uid &&
        fstatfs(place, &fs) == 0 && fs.f_type != FUSE_SUPER_MAGIC &&
        (fd = open(full, O_RDONLY | O_NONBLOCK | O_CLOEXEC)) >= 0) {
        e = read_backing(fd, next);
        close(fd);
    }
    close(place);
    return e == ERR_UNSUPPORTED || (e == ERR_OK && *next == '\0');
}

/* The address in the options of a "json:" name, or "". */
static const char *find_address(const json_t *options)
{
    static const char *const keys[] = {"export",   "url",
                                       "filename", "file.export",
                                       "file.url", "file.filename"};

    for (; options != NULL; options = json_object_get(options, "file"))
        for (size_t i = 0; i < sizeof keys / sizeof *keys; i++)
            if (json_is_string(json_object_get(options, keys[i])))
                return json_string_value(json_object_get(options, keys[i]));
    return "";
}

/* Remove the last word of `address`, and return it. */
static const char *take_word(char *address)
{
    size_t at = strlen(address);

    while (at > 0 && strchr("/:@=", address[at - 1]) == NULL)
        at--;
    if (at > 0)
        address[at - 1] = '\0';
    return address + at;
}

void overlay_header_parse(const char *backing, struct overlay_header *out)
{
    json_t *options = strncmp(backing, "json:", 5) == 0
                          ? json_loads(backing + 5, 0, NULL)
                          : NULL;
    char address[OVERLAY_BACKING_SIZE], *query = address;
    const char *word;

    snprintf(address, sizeof address, "%s",
             options != NULL ? find_address(options) : backing);
    json_decref(options);
    (void)strsep(&query, "?");
    while ((word = strsep(&query, "&")) != NULL)
        if (strncmp(word, "hash=", 5) == 0)
            out->has_hash = hash_parse(word + 5, &out->hash) == ERR_OK;
    word = take_word(address);
    if (!out->has_hash)
        out->has_hash = hash_parse(word, &out->hash) == ERR_OK;
    /* A URL ends with "/disk". */
    if (out->has_hash || strncmp(address, "http", 4) == 0)
        word = take_word(address);
    if (image_name_is_valid(word))
        memcpy(out->version, word, strlen(word) + 1);
    word = take_word(address);
    if (image_name_is_valid(word))
        memcpy(out->name, word, strlen(word) + 1);
}

void overlay_header_read(int fd, const char *path, struct overlay_header *out)
{
    char backing[OVERLAY_BACKING_SIZE];
    struct hash h;

    *out = (struct overlay_header){0};
    if (read_backing(fd, backing) != ERR_OK)
        return;
    hash_bytes(backing, strlen(backing), &h);
    memcpy(&out->fingerprint, h.b, sizeof out->fingerprint);
    out->fingerprint = out->fingerprint >> 1 | 1;
    out->is_standalone = *backing == '\0' || is_plain_file(fd, path, backing);
    if (!out->is_standalone)
        overlay_header_parse(backing, out);
}
