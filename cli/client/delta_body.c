#include "cli/client/delta_body.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cli/client/infile.h"
#include "cli/client/problems.h"
#include "cli/client/summary.h"
#include "delta/base_index.h"
#include "delta/format.h"
#include "formats/sparse_stream.h"

enum err delta_body_open(struct delta_body *d,
                         const struct delta_source *source, struct infile *file,
                         uint64_t allocated)
{
    *d = (struct delta_body){.file = file, .allocated = allocated};
    return delta_encoder_new(source, &d->encoder);
}

void delta_body_close(struct delta_body *d, bool is_stored)
{
    struct delta_totals totals = delta_encoder_totals(d->encoder);

    if (is_stored)
        summary_add_upload(totals.data, totals.sent);
    delta_encoder_free(d->encoder);
    delta_body_drop_base(d);
}

/* ---- the base ---- */

void delta_body_drop_base(struct delta_body *d)
{
    base_index_free(d->base);
    d->base = NULL;
}

/* A node that refuses the listing, for example to a login that may only write, still takes a delta
 * without a base. */
static bool takes_deltas(const struct http_reply *reply)
{
    char code[PROBLEM_CODE_SIZE];

    problem_read_code(reply, code);
    return reply->status < 300 || *code != '\0';
}

static bool load_base_hint(struct cli *c, struct delta_body *d,
                           const struct path *path, bool is_sample)
{
    struct http_request rq = {.method = "GET",
                              .accept = "*/*",
                              .write = base_index_feed,
                              .stall_s = API_STALL_S,
                              .stop = d->file != NULL ? d->file->stop : NULL};
    reply_auto_t reply = {0};
    path_auto_t p = {0};
    char allocated[24];
    enum err e;

    delta_body_drop_base(d);
    e = base_index_new(&d->base);
    snprintf(allocated, sizeof allocated, "%" PRIu64, d->allocated);
    path_copy(&p, path);
    path_query(&p, "allocated", allocated);
    path_query(&p, "sample", is_sample ? "true" : NULL);
    rq.path = path_text(&p);
    rq.arg = d->base;
    for (unsigned i = 0; e == ERR_OK && (i == 0 || reply.status == 202); i++) {
        if (i == 1 && d->file != NULL && d->file->count == NULL)
            cli_note(c, "The node is fetching the previous version from "
                        "another member.");
        http_reply_clear(&reply);
        e = http_send(c->http, &rq, &reply, &(struct errmsg){0});
    }
    if (e != ERR_OK || base_index_finish(d->base) != ERR_OK)
        delta_body_drop_base(d);
    return e == ERR_OK && takes_deltas(&reply);
}

/* The sample spares both sides a pass over unrelated data. */
bool delta_body_find_base(struct cli *c, struct delta_body *d,
                          const struct path *path)
{
    bool is_taken = load_base_hint(c, d, path, d->file != NULL);

    if (d->base == NULL || d->file == NULL)
        return is_taken;
    if (!base_index_resembles(d->base, d->file->fd, d->file->size))
        delta_body_drop_base(d);
    else if (base_index_is_sample(d->base))
        (void)load_base_hint(c, d, path, false);
    return true;
}

/* ---- the request ---- */

static enum err read_delta(void *arg, void *out, size_t cap, size_t *len_out)
{
    struct delta_body *d = arg;
    struct delta_totals totals = delta_encoder_totals(d->encoder);
    char text[SAVING_TEXT_SIZE];

    if (d->file != NULL && d->file->bar.enabled &&
        summary_format_saving(totals.data, totals.sent, text))
        progress_note(&d->file->bar, text);
    return delta_encode(d->encoder, out, cap, len_out);
}

static void rewind_stream(void *arg)
{
    struct delta_body *d = arg;

    delta_encoder_begin(d->encoder, d->base, 0, UINT64_MAX);
}

struct http_request delta_body_request(struct delta_body *d, uint64_t allocated,
                                       uint64_t max_bytes)
{
    char base[HASH_TEXT_SIZE] = "";

    if (d->base != NULL)
        hash_format(base_index_id(d->base), base);
    snprintf(d->type, sizeof d->type, DELTA_TYPE "; allocated=%" PRIu64 "%s%s",
             allocated, d->base != NULL ? "; base=" : "", base);
    delta_encoder_begin(d->encoder, d->base,
                        d->file != NULL ? d->file->done : 0, max_bytes);
    return (struct http_request){.read = read_delta,
                                 .rewind =
                                     d->file == NULL ? rewind_stream : NULL,
                                 .size = HTTP_SIZE_UNKNOWN,
                                 .type = d->type,
                                 .coding = SPARSE_CODING,
                                 .arg = d};
}
