#include "cli/cmd/configs/content_hash.h"

#include <stdlib.h>
#include <string.h>

#include "cli/client/get_list.h"
#include "cli/client/signer.h"
#include "formats/collection.h"

static int compare_paths(const void *a, const void *b, void *entries)
{
    const struct manifest_entry *at = entries;

    return manifest_compare(&at[*(const size_t *)a].path,
                            &at[*(const size_t *)b].path);
}

/* `children` has space for the metadata and for each entry. */
static enum err hash_in_order(const struct file_list *list, const size_t *order,
                              struct manifest_entry *entries,
                              struct hash *children, struct hash *out)
{
    struct buf metadata;
    size_t len = 1;
    enum err e = ERR_OK;

    for (size_t i = 0; e == ERR_OK && i < list->len; i++) {
        const char *hash = list->blobs[order[i]].hash;

        entries[i] = list->entries[order[i]];
        if (entries[i].kind == MANIFEST_FILE)
            e = hash_parse_len(hash, strlen(hash), &children[len++]);
    }
    buf_init(&metadata, SIZE_MAX);
    if (e == ERR_OK)
        e = collection_write(&metadata, entries, list->len);
    if (e == ERR_OK) {
        hash_bytes(metadata.ptr, metadata.len, &children[0]);
        hash_bytes(children, len * sizeof *children, out);
    }
    buf_clear(&metadata);
    return e;
}

enum err content_hash(const struct file_list *list, struct hash *out)
{
    size_t *order = calloc(list->len + 1, sizeof *order);
    struct manifest_entry *entries = calloc(list->len + 1, sizeof *entries);
    struct hash *children = calloc(list->len + 1, sizeof *children);
    enum err e = ERR_NOMEM;

    if (order != NULL && entries != NULL && children != NULL) {
        for (size_t i = 0; i < list->len; i++)
            order[i] = i;
        qsort_r(order, list->len, sizeof *order, compare_paths, list->entries);
        e = hash_in_order(list, order, entries, children, out);
    }
    free(order);
    free(entries);
    free(children);
    return e;
}

struct statement revision_statement(const char *name, const json_t *revision)
{
    struct statement s = {
        .kind = STATEMENT_CONFIG,
        .is_file = strcmp(api_str(revision, "kind"), "file") == 0,
        .mode = (uint32_t)strtoul(api_str(revision, "mode"), NULL, 8)};

    STATEMENT_SET(s.name, name);
    (void)!hash_parse(api_str(revision, "cluster"), &s.cluster);
    (void)!hash_parse(api_str(revision, "hash"), &s.hash);
    signer_read_counter(revision, &s);
    return s;
}
