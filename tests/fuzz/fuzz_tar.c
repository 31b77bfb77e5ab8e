/* links: firn_server_api */
/* A tar stream, plain or compressed. Each file gets exactly its announced bytes, and an accepted
 * archive gives a valid collection. An input with an odd length gets a name for the folder ".".
 * The checksums of the headers are repaired, so that mutations reach the code behind them. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "formats/collection.h"
#include "fuzz.h"
#include "server/api/folders/tar_reader.h"

struct source {
    struct slice rest;
    uint64_t left; /* of the current file */
};

static enum err read_input(void *arg, void *out, size_t max, size_t *got)
{
    struct source *s = arg;

    *got = s->rest.len < max ? s->rest.len : max;
    memcpy(out, s->rest.ptr, *got);
    s->rest.ptr += *got;
    s->rest.len -= *got;
    return ERR_OK;
}

static enum err begin_file(void *arg, uint64_t size)
{
    ((struct source *)arg)->left = size;
    return ERR_OK;
}

static enum err write_file(void *arg, const void *bytes, uint64_t len)
{
    struct source *s = arg;

    REQUIRE(len <= s->left);
    s->left -= len;
    return ERR_OK;
}

static enum err end_file(void *arg, struct hash *out)
{
    REQUIRE(((struct source *)arg)->left == 0);
    *out = (struct hash){0};
    return ERR_OK;
}

static void repair_checksum(uint8_t header[static 512])
{
    unsigned sum = 0;

    memset(header + 148, ' ', 8);
    for (size_t i = 0; i < 512; i++)
        sum += header[i];
    snprintf((char *)header + 148, 7, "%06o", sum & 0777777);
}

static void check_list(const struct tar_list *l)
{
    struct collection again;
    struct buf metadata;

    buf_init(&metadata, SIZE_MAX);
    REQUIRE_OK(collection_write(&metadata, l->entries, l->len));
    REQUIRE_OK(
        collection_parse(metadata.ptr, metadata.len, l->children_len, &again));
    REQUIRE(again.len == l->len);
    for (size_t i = 0; i < l->len; i++) {
        REQUIRE(again.entries[i].fault == NULL);
        REQUIRE(i == 0 || manifest_compare(&l->entries[i - 1].path,
                                           &l->entries[i].path) < 0);
    }
    collection_clear(&again);
    buf_clear(&metadata);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    uint8_t *copy = calloc(len + 1, 1);
    struct source s = {.rest = {copy, len}};
    static const struct hash reusable = {{0}};
    const struct tar_config cfg = {
        .read = read_input,
        .begin = begin_file,
        .write = write_file,
        .end = end_file,
        .arg = &s,
        .max_bytes = 1 << 20,
        .keeps_times = len % 4 >= 2,
        .name = {(const uint8_t *)"n", len % 2},
        .reusable = &reusable,
        .reusable_len = len % 8 < 4,
    };
    struct tar_list list = {0};
    struct errmsg em = {0};
    enum err e;

    REQUIRE(copy != NULL);
    if (len > 0)
        memcpy(copy, data, len);
    for (size_t at = 0; at + 512 <= len; at += 512)
        if (memcmp(copy + at + 257, "ustar", 5) == 0)
            repair_checksum(copy + at);
    e = tar_read(&cfg, &list, &em);
    REQUIRE(!tar_is_other_content((struct slice){copy, len}) || e != ERR_OK);
    if (e == ERR_OK)
        check_list(&list);
    else
        REQUIRE(e == ERR_NOMEM || em.text[0] != '\0');
    tar_list_clear(&list);
    free(copy);
    return 0;
}
