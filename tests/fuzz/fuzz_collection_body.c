/* links: firn_daemon */
/* The body of POST /collections, which is parsed in place and entry by entry. The node
 * accepts only what jansson reads as one document, with the same entries and safe paths. */
#include <jansson.h>

#include "formats/collection.h"
#include "real_node.inc.h"

static struct slice body;
static size_t writes; /* calls of collection_write() for this body */

static void check_field(const json_t *entry, const char *name,
                        struct slice read)
{
    const json_t *given = json_object_get(entry, name);

    REQUIRE(given == NULL ||
            fuzz_equal(read,
                       (struct slice){(const uint8_t *)json_string_value(given),
                                      json_string_length(given)}));
}

static void check_against_body(const struct manifest_entry *entries, size_t len)
{
    json_t *all = json_loadb((const char *)body.ptr, body.len,
                             JSON_REJECT_DUPLICATES, NULL);
    const json_t *list = json_object_get(all, "entries");

    REQUIRE(json_is_array(list) && json_array_size(list) == len);
    for (size_t i = 0; i < len; i++) {
        check_field(json_array_get(list, i), "path", entries[i].path);
        check_field(json_array_get(list, i), "target", entries[i].target);
    }
    json_decref(all);
}

/* On the HTTP thread: first with the result of the parser, then for each top-level folder. */
MOCK(collection_write);
enum err __wrap_collection_write(struct buf *out,
                                 const struct manifest_entry *entries,
                                 size_t len)
{
    enum err e = __real_collection_write(out, entries, len);
    struct collection again;
    size_t files = 0;

    if (writes++ == 0)
        check_against_body(entries, len);
    for (size_t i = 0; i < len; i++) {
        REQUIRE(entries[i].mode <= 0777);
        files += entries[i].kind == MANIFEST_FILE;
    }
    REQUIRE_OK(e);
    REQUIRE_OK(collection_parse(out->ptr, out->len, files + 1, &again));
    REQUIRE(again.len == len);
    for (size_t i = 0; i < len; i++)
        REQUIRE(again.entries[i].fault == NULL);
    collection_clear(&again);
    return e;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct slice response;
    unsigned status;
    json_t *v;

    /* The corpus names the empty blob. */
    if (real_open("--p2p.enabled=false"))
        REQUIRE(real_call("POST /api/v1/blobs", (struct slice){0}) == 201);
    body = (struct slice){data, len < REQUEST_MAX ? len : REQUEST_MAX};
    writes = 0;
    status = real_call("POST /api/v1/collections", body);
    REQUIRE(status == 201 || (status >= 400 && status < 500));
    response = real_body();
    v = json_loadb((const char *)response.ptr, response.len, 0, NULL);
    REQUIRE(json_is_object(v));
    json_decref(v);
    return 0;
}
