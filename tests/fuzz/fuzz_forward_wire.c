/* links: firn_server_api */
/* Heads of calls between members: what is accepted can be written, and is read the
 * same; and no text has anything that would end a line of HTTP. */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "server/forward/forward_wire.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

static bool has_line_break(struct slice s)
{
    return s.ptr != NULL && (memchr(s.ptr, '\n', s.len) != NULL ||
                             memchr(s.ptr, '\r', s.len) != NULL);
}

static void check_fields(const struct forward_fields *f)
{
    for (size_t i = 0; i < f->custom_len; i++)
        if (has_line_break(f->custom[i].name) ||
            has_line_break(f->custom[i].value))
            abort();
    for (size_t i = 0; i < FORWARD_FIELD_END; i++)
        if (has_line_break(f->at[i]))
            abort();
}

static void check_request(const struct forward_request *r)
{
    struct forward_request again;
    struct buf out;
    size_t used;

    check_fields(&r->fields);
    buf_init(&out, SIZE_MAX);
    if (forward_write_request(&out, r) == ERR_OK &&
        (forward_read_request(out.ptr, out.len, &again, &used) != ERR_OK ||
         used != out.len || again.size != r->size ||
         again.target.len != r->target.len))
        abort();
    buf_clear(&out);
}

static void check_reply(const struct forward_reply *r)
{
    struct forward_reply again;
    struct buf out;
    size_t used;

    check_fields(&r->fields);
    buf_init(&out, SIZE_MAX);
    if (forward_write_reply(&out, r) == ERR_OK &&
        (forward_read_reply(out.ptr, out.len, &again, &used) != ERR_OK ||
         used != out.len || again.size != r->size || again.status != r->status))
        abort();
    buf_clear(&out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct forward_request request;
    struct forward_reply reply;
    size_t used;

    if (forward_read_request(data, len, &request, &used) == ERR_OK) {
        if (used > len)
            abort();
        check_request(&request);
    }
    if (forward_read_reply(data, len, &reply, &used) == ERR_OK) {
        if (used > len)
            abort();
        check_reply(&reply);
    }
    return 0;
}
