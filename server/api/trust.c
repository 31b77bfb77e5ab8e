#include "server/api/trust.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/base64.h"
#include "base/clock.h"
#include "base/minmax.h"
#include "server/api/routes.h"
#include "server/http/reply.h"

/* ---- responses ---- */

static json_t *json_key_id(uint64_t id)
{
    char text[MINISIGN_ID_SIZE];

    minisign_id_format(id, text);
    return json_string(text);
}

json_t *json_signature(const char *signature,
                       const struct publisher *verified_by)
{
    uint64_t id;
    /* A member can store any bytes in place of a signature. */
    bool is_wellformed = minisign_signature_id(signature, &id) == ERR_OK;

    return json_pack("{s:o, s:s?, s:b, s:s}", "key_id",
                     is_wellformed ? json_key_id(id) : json_null(), "publisher",
                     verified_by != NULL ? verified_by->label : NULL, "trusted",
                     verified_by != NULL, "signature",
                     is_wellformed ? signature : "");
}

json_t *json_expiry(uint64_t expires_s)
{
    char text[STATEMENT_EXPIRY_SIZE];

    if (expires_s == 0)
        return json_null();
    statement_format_expiry(min_u64(expires_s, STATEMENT_EXPIRY_MAX_S), text);
    return json_string(text);
}

json_t *json_refusal(const struct trust_refusal *r)
{
    return json_pack("{s:s, s:s, s:s*, s:s*, s:s, s:o, s:s*}", "kind",
                     statement_kind_name(r->kind), "name", r->name, "version",
                     r->kind == STATEMENT_IMAGE ? r->part : NULL, "channel",
                     r->kind == STATEMENT_CHANNEL ? r->part : NULL, "reason",
                     r->reason, "since", json_time(r->since_ms),
                     "claimed_writer",
                     *r->writer_name != '\0' ? r->writer_name : NULL);
}

void reply_signature_rejected(struct call *c, const struct statement *s,
                              const char *reason)
{
    const char *part = s->kind == STATEMENT_IMAGE     ? s->version
                       : s->kind == STATEMENT_CHANNEL ? s->channel
                                                      : "";
    char text[STATEMENT_TEXT_SIZE];
    bool is_valid = statement_format(s, text) == ERR_OK;

    reply_problem_with(c, PROBLEM_SIGNATURE_REJECTED,
                       json_pack("{s:s*}", "statement", is_valid ? text : NULL),
                       "This node refuses %s%s%s, because %s.", s->name,
                       *part != '\0' ? ":" : "", part, reason);
}

/* ---- requests ---- */

void json_in_signature(struct json_in *in,
                       char out[static MINISIGN_SIGNATURE_SIZE])
{
    const char *text = json_in_text(in, "signature");
    uint64_t id;

    *out = '\0';
    if (text == NULL)
        return;
    if (minisign_signature_id(text, &id) == ERR_OK)
        memcpy(out, text, strlen(text) + 1);
    else
        json_in_refuse(in, "signature",
                       "the value must be the four lines of a minisign "
                       "signature file, with at most %d bytes",
                       MINISIGN_SIGNATURE_SIZE - 1);
}

/* Returns what is wrong, or NULL. `*field` is then the name of the wrong field. */
static const char *check_counter(bool is_signed, uint64_t counter,
                                 const char *expires, uint64_t *expires_s,
                                 const char **field)
{
    *field = "expires";
    *expires_s = 0;
    if (expires != NULL && !statement_parse_expiry(expires, expires_s))
        return "the value must be never, or a time in the form "
               "2027-01-31T12:00:00Z";
    if (!is_signed && expires != NULL)
        return "an expiry needs a signature";
    *field = "counter";
    if (!is_signed && counter != 0)
        return "a counter needs a signature";
    if (is_signed && (counter == 0 || counter > STATEMENT_COUNTER_MAX))
        return "a statement needs a counter from 1 to 2^53";
    return NULL;
}

void json_in_counter(struct json_in *in, bool is_signed, uint64_t *counter,
                     uint64_t *expires_s)
{
    const char *fault, *field;

    *counter = 0;
    json_in_integer(in, "counter", 1, STATEMENT_COUNTER_MAX, counter);
    fault = check_counter(is_signed, *counter, json_in_text(in, "expires"),
                          expires_s, &field);
    if (fault != NULL)
        json_in_refuse(in, field, "%s", fault);
}

bool read_signature_param(struct call *c,
                          char out[static MINISIGN_SIGNATURE_SIZE])
{
    const char *text = uri_param(&c->uri, "signature_b64");
    uint8_t bytes[BASE64_SIZE(MINISIGN_SIGNATURE_SIZE)];
    size_t len = text != NULL ? strlen(text) : 0;

    *out = '\0';
    if (text == NULL)
        return true;
    if (len < sizeof bytes && base64_parse(text, len, bytes, &len) == ERR_OK &&
        len < MINISIGN_SIGNATURE_SIZE && memchr(bytes, '\0', len) == NULL) {
        memcpy(out, bytes, len);
        out[len] = '\0';
    }
    if (minisign_signature_id(out, &(uint64_t){0}) == ERR_OK)
        return true;
    return refuse_param(
        c, "signature_b64",
        "the value must be a minisign signature file in base64");
}

bool read_counter_params(struct call *c, bool is_signed, uint64_t *counter,
                         uint64_t *expires_s)
{
    const char *fault, *field;

    *counter = 0;
    if (!read_line_number(c, "counter", counter))
        return false;
    fault = check_counter(is_signed, *counter, uri_param(&c->uri, "expires"),
                          expires_s, &field);
    if (fault == NULL)
        return true;
    return refuse_param(c, field, "%s", fault);
}

/* ---- GET /trust ---- */

#define LISTED_REFUSALS 1000

struct trust_job {
    struct http_job job;
    /* ---- */
    struct hash cluster;
    const struct publishers *publishers; /* constant */
    struct trust_refusal *refusals;
    size_t len, refused;
    bool has_unlisted;
    enum err save_error;
    json_t *future_counters;
};

static bool may_see_counter(const struct caller *who, const struct statement *s)
{
    bool is_config = s->kind == STATEMENT_CONFIG;

    return caller_may_name(who,
                           is_config ? SCOPE_CONFIGS_READ : SCOPE_IMAGES_READ,
                           s->name) ||
           caller_may_name(
               who, is_config ? SCOPE_CONFIGS_PUBLISH : SCOPE_IMAGES_WRITE,
               s->name);
}

/* The item has all fields of the statement, so that a publisher can verify its own signature. */
static void add_future_counter(const struct accepted *a, void *arg)
{
    struct trust_job *job = arg;
    const struct statement *s = &a->statement;
    const struct publisher *by = NULL;
    json_t *fields;

    if (s->counter <= clock_wall_ms() ||
        !hash_equal(&s->cluster, &job->cluster) ||
        !may_see_counter(&job->job.caller, s))
        return;
    if (publishers_verify(job->publishers, s, a->signature, &by, NULL) !=
        ERR_OK)
        by = NULL;
    fields =
        s->kind == STATEMENT_CONFIG
            ? json_pack("{s:b, s:i}", "file", s->is_file, "mode", (int)s->mode)
            : json_pack("{s:s, s:s}", "channel", s->channel, "version",
                        s->version);
    job->future_counters = json_push(
        job->future_counters,
        json_merge(json_pack("{s:s, s:s, s:o, s:o, s:o, s:[o]}", "kind",
                             statement_kind_name(s->kind), "name", s->name,
                             "hash", json_hash(&s->hash), "counter",
                             json_u64(s->counter), "expires",
                             json_expiry(s->expires_s), "signatures",
                             json_signature(a->signature, by)),
                   fields));
}

static void trust_run(void *arg)
{
    struct trust_job *job = arg;
    struct node *n = job->job.node;
    const struct list *all = node_trust_refusals(n, &job->refused);
    size_t max = min_u64(job->refused, LISTED_REFUSALS);

    node_trust_cluster(n, &job->cluster);
    job->publishers = &n->trust.publishers;
    job->has_unlisted = n->trust.has_unlisted;
    job->save_error = n->trust.save_error;
    job->future_counters = json_array();
    counters_visit(n->trust.counters, add_future_counter, job);
    job->refusals = calloc(max + 1, sizeof *job->refusals);
    for (const struct list *it = all->next;
         job->refusals != NULL && it != all && job->len < max; it = it->next) {
        const struct trust_refusal *r =
            LIST_ENTRY(it, struct trust_refusal, link);

        if (caller_may_name(&job->job.caller,
                            r->kind == STATEMENT_CONFIG ? SCOPE_CONFIGS_READ
                                                        : SCOPE_IMAGES_READ,
                            r->name))
            job->refusals[job->len++] = *r;
    }
    job_finish(&job->job, job->refusals != NULL ? ERR_OK : ERR_NOMEM);
}

static void trust_release(void *arg)
{
    struct trust_job *job = arg;

    free(job->refusals);
    json_decref(job->future_counters);
}

static json_t *json_pattern(char *const *pattern)
{
    return json_string(*pattern);
}

static json_t *json_publisher(const struct publisher *p)
{
    char key[MINISIGN_PUBLIC_SIZE];

    minisign_public_format(&p->key, key);
    return json_pack("{s:s, s:s, s:o, s:o}", "label", p->label, "key", key,
                     "key_id", json_key_id(p->key.id), "patterns",
                     json_list(p->patterns, p->patterns_len, json_pattern));
}

static void trust_answered(struct call *c)
{
    const struct trust_job *job = c->job;
    json_t *refusals = json_list(job->refusals, job->len, json_refusal);
    bool is_truncated =
        job->has_unlisted || json_array_size(refusals) < job->refused;

    reply_json(
        c, 200,
        json_pack("{s:o, s:o, s:o, s:o, s:b, s:s?, s:O}", "cluster",
                  json_hash(&job->cluster), "publishers",
                  json_list(job->publishers->at, job->publishers->len,
                            json_publisher),
                  "refused", json_u64(job->refused), "refusals", refusals,
                  "truncated", is_truncated, "counters_error",
                  job->save_error != ERR_OK ? err_text(job->save_error) : NULL,
                  "future_counters", job->future_counters));
}

void handle_trust(struct call *c)
{
    if (call_job(c, sizeof(struct trust_job), trust_run, trust_release) != NULL)
        call_run(c, SUBJECT_NODE, trust_answered);
}
