#include "cli/cmd/get.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "cli/cmd/transfers.h"
#include "cli/util/opts.h"
#include "cli/util/space.h"

/* ---- the request ----------------------------------------------------------*/

static json_t *peers_json(const struct opts *o, const json_t *more)
{
    json_t *list = json_array();
    const char *peer;

    for (size_t i = 0; (peer = opts_nth(o, "peer", i)) != NULL; i++) {
        if (json_array_append_new(list, json_string(peer)) != 0) {
            json_decref(list);
            return NULL;
        }
    }
    if (more != NULL)
        json_array_extend(list, (json_t *)(uintptr_t)more);
    return list;
}

static enum err query_status(struct cli *c, const char *hash, json_t **out,
                             struct errmsg *em)
{
    struct thing t = {.method = "GET",
                      .prefix = "/api/v1/blobs/",
                      .name = hash,
                      .suffix = "/status"};

    return thing_call(c, &t, NULL, out, em);
}

uint64_t fetch_held_bytes(struct cli *c, const char *hash)
{
    struct errmsg ignored = {0};
    json_t *v = NULL;
    uint64_t held = query_status(c, hash, &v, &ignored) == ERR_OK
                        ? api_u64(v, "held_bytes", 0)
                        : 0;

    json_decref(v);
    return held;
}

enum err fetch_is_held(struct cli *c, const char *hash, bool *out,
                       struct errmsg *em)
{
    json_t *v = NULL;
    enum err e = query_status(c, hash, &v, em);

    *out = e == ERR_OK && strcmp(api_str(v, "state"), "complete") == 0;
    json_decref(v);
    if (e != ERR_NOT_FOUND)
        return e;
    err_set(em, "%s", "");
    return ERR_OK;
}

/* The body of POST /transfers; NULL when something given is not UTF-8. */
static json_t *request_json(const struct opts *o, const struct fetch_wish *f)
{
    const char *tag = f->is_part || f->has_no_tag ? NULL : opts_value(o, "tag");
    const char *format =
        f->ticket == NULL && f->is_sequence ? "hash_seq" : NULL;
    json_t *rq = f->ticket != NULL
                     ? json_pack("{s:s, s:s*, s:s*, s:s*}", "ticket", f->ticket,
                                 "tag", tag, "keep", f->keep, "base", f->base)
                     : json_pack("{s:s, s:s*, s:s*, s:s*, s:s*}", "hash",
                                 f->hash, "tag", tag, "format", format, "keep",
                                 f->keep, "base", f->base);

    if (rq == NULL || (!opts_has(o, "peer") && f->peers == NULL))
        return rq;
    if (json_object_set_new(rq, "peers", peers_json(o, f->peers)) == 0)
        return rq;
    json_decref(rq);
    return NULL;
}

/* Its turn, its speed, its time. */
static enum err add_wishes(const struct opts *o, json_t *rq, struct errmsg *em)
{
    const char *priority = opts_value(o, "priority");
    const char *rate = opts_value(o, "max-rate");
    unsigned deadline_s = 0;
    uint64_t max_bps = 0;
    json_t *more = NULL;
    enum err e = opts_number(o, "deadline", &deadline_s, em);

    if (e == ERR_OK && rate != NULL)
        e = rate_parse(rate, &max_bps, em);
    if (e != ERR_OK)
        return e;
    more = json_pack("{s:s*, s:I}", "priority", priority, "max_bps",
                     (json_int_t)max_bps);
    if (more == NULL || json_object_update(rq, more) != 0 ||
        (deadline_s > 0 &&
         json_object_set_new(rq, "deadline_s", json_integer(deadline_s)) != 0))
        e = ERR_NOMEM;
    json_decref(more);
    return e;
}

enum err fetch_start(struct cli *c, const struct opts *o,
                     const struct fetch_wish *f, json_t **out,
                     struct errmsg *em)
{
    json_t *rq = request_json(o, f);
    enum err e = ERR_OK;

    if (rq == NULL) {
        err_set(em, "an argument is not UTF-8 text");
        return ERR_INVALID;
    }
    if (opts_has(o, "priority") || opts_has(o, "max-rate") ||
        opts_has(o, "deadline"))
        e = add_wishes(o, rq, em);
    if (e == ERR_OK)
        e = api_call(c, "POST", "/api/v1/transfers", rq, out, em);
    json_decref(rq);
    if (e == ERR_OK && *out == NULL) {
        err_set(em, "the node's answer is empty; is it a firn node?");
        e = ERR_PROTO;
    }
    return e;
}

/* ---- its end --------------------------------------------------------------*/

static void cancel_transfer(struct cli *c, const char *id)
{
    struct thing t = {
        .method = "DELETE", .prefix = "/api/v1/transfers/", .name = id};

    interrupt_clear();
    http_serve_output(c->http, false);
    (void)!thing_call(c, &t, NULL, NULL, NULL);
}

static enum err follow(struct cli *c, const struct opts *o,
                       const struct fetch_wish *f, const json_t *transfer,
                       json_t **last, struct errmsg *em)
{
    struct cli quiet = *c;
    struct transfer_view t;
    char label[17];
    struct follow what = {.label = f->label != NULL ? f->label : label,
                          .is_resumable = !f->is_part,
                          .check = f->check,
                          .arg = f->arg};
    unsigned timeout_s = 0;
    enum err e = opts_number(o, "timeout", &timeout_s, em);

    if (e != ERR_OK)
        return e;
    transfer_read(transfer, &t);
    what.id = t.id;
    snprintf(label, sizeof label, "%.16s", t.hash);
    if (timeout_s > 0)
        what.deadline_ms = clock_mono_ms() + (uint64_t)timeout_s * 1000;
    quiet.quiet |= f->is_part;
    e = follow_transfer(&quiet, &what, last, em);
    /* A part goes on in the node: other threads must still see the signal. */
    if (!f->is_part && (e == ERR_TIMEOUT || e == ERR_CANCELLED ||
                        e == ERR_CLOSED || e == ERR_NO_SPACE))
        cancel_transfer(c, t.id);
    return e;
}

enum err fetch_wait(struct cli *c, const struct opts *o,
                    const struct fetch_wish *f, json_t **transfer,
                    struct errmsg *em)
{
    struct transfer_view t;
    json_t *last = NULL;

    transfer_read(*transfer, &t);
    if (!transfer_is_over(&t)) {
        enum err e = follow(c, o, f, *transfer, &last, em);

        if (e != ERR_OK)
            return e;
        json_decref(*transfer);
        *transfer = last;
        transfer_read(last, &t);
    }
    /* The node's message has only the size of its own copy. */
    if (f->check != NULL && space_stopped(*transfer) &&
        f->check(f->arg, *transfer, em) == ERR_NO_SPACE)
        return ERR_NO_SPACE;
    return transfer_result(c, &t, em);
}

enum err fetch_run(struct cli *c, const struct opts *o,
                   const struct fetch_wish *f, json_t **out, struct errmsg *em)
{
    enum err e = fetch_start(c, o, f, out, em);

    return e == ERR_OK ? fetch_wait(c, o, f, out, em) : e;
}
