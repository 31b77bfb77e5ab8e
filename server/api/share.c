#include "server/api/share.h"

#include "base/clock.h"
#include "server/http/job.h"
#include "server/http/json.h"
#include "server/node/node.h"
#include "server/node/provision.h"
#include "server/node/provisional.h"

/* Returns the expiry time of the share that covers everything `t` refers to, or 0 if there is
 * no such share. */
static uint64_t find_expiry(const struct node_access *a,
                            const struct access_ticket *t)
{
    uint64_t now_ms = clock_wall_ms();

    for (size_t i = 0; i < a->tickets_len; i++) {
        const struct access_ticket *open = &a->tickets[i];

        if (hash_equal(&open->id, &t->id) && open->is_doc == t->is_doc &&
            (open->is_sequence || !t->is_sequence) && open->expires_ms > now_ms)
            return open->expires_ms;
    }
    return 0;
}

bool share_is_provisional(const struct http_job *job)
{
    return job->caller.kind == CALLER_HERE &&
           node_is_outside_its_cluster(job->node) &&
           !job->node->config->http_local_trust;
}

enum err share_resolve(const struct http_job *job,
                       const struct access_ticket *t, bool opens,
                       struct share *out)
{
    struct node *n = job->node;
    enum err e = ERR_OK;

    if (opens)
        e = share_is_provisional(job) ? node_access_add_provisional_ticket(n, t)
                                      : node_access_add_ticket(n, t);
    if (e != ERR_OK)
        return e;
    *out = (struct share){.rule = node_access_rule(n)};
    if (out->rule != ACCESS_ANYONE) {
        out->is_opened = opens;
        out->expires_ms = find_expiry(&n->access, t);
    }
    return ERR_OK;
}

static const char *readers_of(const struct share *s)
{
    if (s->rule == ACCESS_ANYONE)
        return "anyone";
    if (s->expires_ms != 0)
        return "ticket";
    return s->rule == ACCESS_MEMBERS ? "members" : "listed";
}

json_t *json_with_share(json_t *response, const struct share *s)
{
    uint64_t end_ms = s->expires_ms != ACCESS_NEVER_MS ? s->expires_ms : 0;
    json_t *fields =
        json_pack("{s:b, s:s, s:o}", "opened", (int)s->is_opened, "readers",
                  readers_of(s), "expires", json_time(end_ms));

    return json_merge(response, fields);
}
