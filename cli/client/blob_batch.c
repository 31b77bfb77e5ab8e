#include "cli/client/blob_batch.h"

#include <assert.h>
#include <string.h>

#include "cli/client/download.h"

enum { STALL_S = 300 }; /* the node's flush may wait for other writes */

static enum err fail_batch(struct errmsg *em)
{
    err_set(em, "the node sent an invalid response for a batch of files");
    return ERR_PROTO;
}

enum err blob_batch_get(struct cli *c, struct blob_batch *b,
                        const atomic_bool *stop, struct errmsg *em)
{
    struct http_request rq = {.method = "GET",
                              .accept = "*/*",
                              .stall_s = API_STALL_S,
                              .stop = stop,
                              .is_continued = b->is_continued};
    path_auto_t p = {0};
    enum err e;

    assert(b->len > 0 && b->len <= BATCH_GET_MAX);
    blob_origin_path(&p, b->origin, "/blob-batch", NULL);
    path_query(&p, "sizes", b->omits_content ? "true" : NULL);
    path_query(&p, "hashes", "");
    for (size_t i = 0; i < b->len; i++) {
        path_fixed(&p, i > 0 ? "," : "");
        path_segment(&p, b->hashes[i]);
    }
    rq.path = path_text(&p);
    b->items_len = 0;
    e = http_send(c->http, &rq, &b->reply, em);
    if (e == ERR_OK)
        e = api_problem(&b->reply, em);
    if (e == ERR_OK &&
        (batch_parse(b->reply.body.ptr, b->reply.body.len, b->items, b->len,
                     &b->items_len) != ERR_OK ||
         b->items_len == 0))
        e = fail_batch(em);
    return e;
}

static enum err copy_hashes(const json_t *list, char *const *hashes, size_t len,
                            struct errmsg *em)
{
    if (json_array_size(list) != len)
        return fail_batch(em);
    for (size_t i = 0; i < len; i++) {
        const json_t *hash = json_array_get(list, i);

        if (json_string_length(hash) != HASH_TEXT_SIZE - 1)
            return fail_batch(em);
        memcpy(hashes[i], json_string_value(hash), HASH_TEXT_SIZE);
    }
    return ERR_OK;
}

enum err blob_batch_put(struct cli *c, const struct buf *body,
                        char *const *hashes, size_t len,
                        const atomic_bool *stop, struct errmsg *em)
{
    struct slice rest = {body->ptr, body->len};
    struct http_request rq = {.method = "POST",
                              .path = "/api/v1/blob-batch?keep=cache",
                              .read = http_read_slice,
                              .size = body->len,
                              .arg = &rest,
                              .stall_s = STALL_S,
                              .stop = stop};
    reply_auto_t reply = {0};
    json_auto_t *v = NULL;
    enum err e;

    e = http_send(c->http, &rq, &reply, em);
    if (e == ERR_OK)
        e = api_problem(&reply, em);
    if (e == ERR_OK)
        e = api_parse(&reply, &v, em);
    if (e == ERR_OK)
        e = copy_hashes(json_object_get(v, "hashes"), hashes, len, em);
    return e;
}
