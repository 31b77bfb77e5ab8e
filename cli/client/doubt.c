#include "cli/client/doubt.h"

#include <stdio.h>
#include <string.h>

static void format_target(const struct http_request *rq,
                          char out[static DOUBT_TARGET_SIZE])
{
    snprintf(out, DOUBT_TARGET_SIZE, "%s %.*s", rq->method,
             (int)strcspn(rq->path, "?"), rq->path);
}

bool doubt_contains(const struct write_doubt *d, const struct http_request *rq)
{
    char target[DOUBT_TARGET_SIZE];

    format_target(rq, target);
    return strcmp(d->target, target) == 0;
}

void doubt_add(struct write_doubt *d, const struct http_request *rq)
{
    d->has_earlier |= *d->target != '\0' && !doubt_contains(d, rq);
    format_target(rq, d->target);
}

void doubt_merge(struct write_doubt *d, const struct write_doubt *other)
{
    d->has_earlier |= !doubt_is_empty(other);
}

void doubt_update(struct write_doubt *d, const struct http_request *rq,
                  enum err e, const struct http_reply *r)
{
    if (rq->path == NULL || http_is_read(rq))
        return;
    /* The node looks for an idempotency key before it reports a failed condition. */
    if (r->is_broken ? r->was_sent : e == ERR_OK && http_is_proxy_failure(r))
        doubt_add(d, rq);
    else if (e == ERR_OK && doubt_contains(d, rq) &&
             (r->status < 300 ||
              (rq->idempotency_key != NULL && r->status == 412)))
        *d->target = '\0';
}

bool doubt_is_empty(const struct write_doubt *d)
{
    return *d->target == '\0' && !d->has_earlier;
}
