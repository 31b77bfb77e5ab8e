/* Replication of a document: its syncs with peers, and its policy, which selects the
 * values to download. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/base64.h"
#include "crypto/node_addr.h"
#include "server/api/docs/documents.h"
#include "server/api/routes.h"
#include "server/http/items.h"
#include "server/http/json.h"
#include "server/http/reply.h"

#define PEERS_MAX 1024 /* in a response */

/* In each job, the parameters are above the line and the results below it. */

/* Get the sync state, after running a sync if `begins` is set. ERR_NOT_FOUND without
 * ref.is_known means an unknown document; other errors are those of doc_sync(). */
struct doc_sync_job {
    struct http_job job;
    struct doc_ref ref;
    bool begins;
    bool has_peer; /* sync only with `peer` */
    struct node_addr peer;
    /* ---- */
    bool is_off; /* ERR_UNREACHABLE because p2p is off */
    bool
        is_local; /* ERR_CONFLICT because the document never leaves this node */
    struct doc_sync_peer *peers;
    size_t len;
};

/* Get the policy, after setting it if `sets` is true. */
struct doc_policy_job {
    struct http_job job;
    struct doc_ref ref;
    bool sets;
    struct policy policy;
    /* ---- */
    char etag[ETAG_SIZE];
};

/* ---- on the loop: syncs -------------------------------------------------*/

static enum err take_peers(struct doc_sync_job *s, const struct doc *doc)
{
    s->peers = calloc(PEERS_MAX, sizeof *s->peers);
    if (s->peers == NULL)
        return ERR_NOMEM;
    s->len = doc_sync_peers(doc, s->peers, PEERS_MAX);
    if (s->len > PEERS_MAX)
        s->len = PEERS_MAX;
    return ERR_OK;
}

static void synced(enum err e, const struct errmsg *em, void *arg)
{
    struct doc_sync_job *s = arg;
    struct doc *doc;

    if (job_is_open(&s->job)) {
        /* The document may have been deleted during the sync. */
        doc = doc_ref_find(&s->job, &s->ref, ACL_CALL);
        if (e != ERR_OK && em != NULL)
            s->job.em = *em;
        /* The peer has ended the sync; ERR_CLOSED would report a shutdown of this node. */
        if (e == ERR_CLOSED && doc != NULL &&
            node_p2p_state(s->job.node) == P2P_RUNNING)
            e = ERR_RESET;
        if (e == ERR_OK)
            e = doc == NULL ? ERR_NOT_FOUND : take_peers(s, doc);
        else if (e == ERR_REFUSED && doc != NULL &&
                 take_peers(s, doc) != ERR_OK)
            e = ERR_NOMEM;
    }
    job_finish(&s->job, e);
}

/* Fill in the addresses of a peer that was given only by its id. */
static void find_peer(const struct node *n, struct node_addr *peer)
{
    struct node_addr known;

    if (peer->len == 0 && n->peers != NULL &&
        peers_find(n->peers, &peer->id, &known))
        *peer = known;
}

static void sync_run(void *arg)
{
    struct doc_sync_job *s = arg;
    const struct node *n = s->job.node;
    struct doc *doc = doc_ref_find(&s->job, &s->ref, ACL_CALL);

    if (doc == NULL) {
        job_finish(&s->job, ERR_NOT_FOUND);
    } else if (!s->begins) {
        job_finish(&s->job, take_peers(s, doc));
    } else if (doc_check_share(doc, false, &s->job.em) != ERR_OK) {
        s->is_local = true;
        job_finish(&s->job, ERR_CONFLICT);
    } else if (n->quic == NULL) {
        s->is_off = true;
        job_finish(&s->job, ERR_UNREACHABLE);
    } else {
        find_peer(n, &s->peer);
        doc_sync(doc, s->has_peer ? &s->peer : NULL, synced, s);
    }
}

static void sync_release(void *arg)
{
    free(((struct doc_sync_job *)arg)->peers);
}

/* ---- on the loop: policy ------------------------------------------------*/

static void policy_etag(const struct policy *p, char out[static ETAG_SIZE])
{
    char text[POLICY_TEXT_SIZE];
    struct hash h;

    policy_format(p, text);
    hash_bytes(text, strlen(text), &h);
    etag_format(&h, out);
}

static void policy_run(void *arg)
{
    struct doc_policy_job *p = arg;
    struct doc *doc =
        doc_ref_find(&p->job, &p->ref, p->sets ? ACL_WRITE : ACL_CALL);

    if (doc == NULL) {
        job_finish(&p->job, ERR_NOT_FOUND);
        return;
    }
    policy_etag(doc_policy(doc), p->etag);
    if (!p->sets) {
        p->policy = *doc_policy(doc);
        job_finish(&p->job, ERR_OK);
    } else if (job_check(&p->job, p->etag)) {
        policy_etag(&p->policy, p->etag);
        doc_set_policy(doc, &p->policy, job_done, p);
    } else {
        job_finish(&p->job, ERR_MISMATCH);
    }
}

/* ---- http: syncs --------------------------------------------------------*/

static json_t *json_counts(const struct doc_sync_peer *p)
{
    return json_pack("{s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o}", "syncs",
                     json_u64(p->syncs), "failed", json_u64(p->failed),
                     "rounds", json_u64(p->rounds), "entries_in",
                     json_u64(p->entries_rx), "entries_out",
                     json_u64(p->entries_tx), "bytes_in", json_u64(p->bytes_rx),
                     "bytes_out", json_u64(p->bytes_tx), "conflicts",
                     json_u64(p->conflicts), "refused", json_u64(p->refused));
}

static json_t *json_sync_peer(const struct doc_sync_peer *p)
{
    return json_merge(
        json_pack("{s:o, s:b, s:b, s:o, s:o, s:o, s:f, s:o}", "peer",
                  json_node_id(&p->id), "neighbor", (int)p->is_neighbor,
                  "syncing", (int)p->is_syncing, "last", json_time(p->last_ms),
                  "last_ok", json_time(p->last_ok_ms), "last_took_ms",
                  json_u64(p->last_took_ms), "lag_ms", (double)p->lag_us / 1000,
                  "error", json_text(p->error)),
        json_counts(p));
}

/* Did one of the two nodes deny the document to the other? A peer does not reveal whether it has it. */
static bool is_unshared(const struct doc_sync_job *s)
{
    if (s->job.err != ERR_REFUSED)
        return s->job.err == ERR_NOT_FOUND && s->ref.is_known;
    for (size_t i = 0; i < s->len; i++)
        if (s->peers[i].was_withheld &&
            (!s->has_peer || node_id_equal(&s->peers[i].id, &s->peer.id)))
            return true;
    return false;
}

static void sync_answered(struct call *c)
{
    const struct doc_sync_job *s = c->job;
    enum err e = s->job.err;

    if (s->is_off) {
        if (check_p2p(c))
            reply_problem(c, PROBLEM_P2P_STOPPED,
                          "p2p is off, so no peer is reachable");
    } else if (s->is_local) {
        reply_problem(c, PROBLEM_DOC_NOT_SHAREABLE, "%s", s->job.em.text);
    } else if (is_unshared(s)) {
        reply_problem(c, PROBLEM_DOC_SYNC_REFUSED, "%s", s->job.em.text);
    } else if (e != ERR_OK) {
        reply_err(c, e, s->ref.is_known ? SUBJECT_PEER : SUBJECT_DOC,
                  &s->job.em);
    } else {
        reply_items(c, json_list(s->peers, s->len, json_sync_peer), "peer");
    }
}

static struct doc_sync_job *make_sync(struct call *c)
{
    struct doc_sync_job *s = call_job(c, sizeof *s, sync_run, sync_release);

    if (s != NULL)
        doc_ref_init(&s->ref, c->args[0]);
    return s;
}

void handle_doc_sync_get(struct call *c)
{
    if (make_sync(c) != NULL)
        call_run_any(c, sync_answered);
}

static bool read_start(struct call *c, struct doc_sync_job *s)
{
    struct errmsg em = {0};
    struct json_in in;
    const char *peer;

    if (c->body.len == 0)
        return true;
    if (!json_in_open(&in, c))
        return false;
    peer = json_in_text(&in, "peer");
    s->has_peer = peer != NULL;
    if (peer != NULL && node_addr_parse(peer, &s->peer, &em) != ERR_OK)
        json_in_refuse(&in, "peer", "%s", em.text);
    return json_in_end(&in);
}

void handle_doc_sync_start(struct call *c)
{
    struct doc_sync_job *s = make_sync(c);

    if (s == NULL || !read_start(c, s))
        return;
    s->begins = true;
    s->job.names_peer = s->has_peer ? &s->peer.id : NULL;
    s->job.timeout_ms = 0; /* syncs have their own timeouts */
    call_run_any(c, sync_answered);
}

/* ---- http: policy -------------------------------------------------------*/

static json_t *json_rule(const struct policy *p, size_t at)
{
    json_t *key = json_doc_key(policy_rule_key(p, at)), *out, *v;
    const char *name;

    if (p->rules[at].is_exact || key == NULL)
        return key;
    v = json_object_get(key, "key");
    name = v != NULL ? "prefix" : "prefix_b64";
    if (v == NULL)
        v = json_object_get(key, "key_b64");
    out = json_pack("{s:O}", name, v);
    json_decref(key);
    return out;
}

static json_t *json_policy(const struct policy *p)
{
    json_t *rules = json_array();

    for (size_t i = 0; i < p->len; i++)
        rules = json_push(rules, json_rule(p, i));
    return json_pack("{s:s, s:o}", "fetch",
                     p->is_nothing ? "nothing" : "everything", "except", rules);
}

static void policy_answered(struct call *c)
{
    const struct doc_policy_job *p = c->job;

    if (p->job.err != ERR_OK) {
        reply_err(c, p->job.err, SUBJECT_DOC, &p->job.em);
    } else {
        reply_json(c, 200, json_policy(&p->policy));
        reply_etag(c, p->etag, ETAG_COMPLETE);
    }
}

static struct doc_policy_job *make_policy(struct call *c)
{
    struct doc_policy_job *p = call_job(c, sizeof *p, policy_run, NULL);

    if (p != NULL)
        doc_ref_init(&p->ref, c->args[0]);
    return p;
}

void handle_doc_policy_get(struct call *c)
{
    if (make_policy(c) != NULL)
        call_run_any(c, policy_answered);
}

static enum err add_rule(struct policy *p, const char *name, const char *text,
                         size_t len)
{
    bool is_exact = strncmp(name, "key", 3) == 0;
    uint8_t bytes[POLICY_KEYS_MAX + 3];
    enum err e;

    if (len > POLICY_KEYS_MAX)
        return ERR_LIMIT;
    if (strstr(name, "_b64") == NULL)
        return policy_add(p, is_exact,
                          (struct slice){(const uint8_t *)text, len});
    e = base64_parse(text, len, bytes, &len);
    return e == ERR_OK ? policy_add(p, is_exact, (struct slice){bytes, len})
                       : e;
}

static void read_rule(struct json_in *in, size_t at, json_t *rule,
                      struct policy *out)
{
    static const char *const names[] = {"key", "key_b64", "prefix",
                                        "prefix_b64"};
    char pointer[32];

    snprintf(pointer, sizeof pointer, "/except/%zu", at);
    for (size_t i = 0; i < 4 && json_object_size(rule) == 1; i++) {
        const json_t *v = json_object_get(rule, names[i]);
        enum err e;

        if (!json_is_string(v))
            continue;
        e = add_rule(out, names[i], json_string_value(v),
                     json_string_length(v));
        if (e != ERR_OK)
            json_in_refuse_at(
                in, pointer,
                e == ERR_PARSE
                    ? "the value must be base64url"
                    : "the policy has too many rules, or they are too long");
        return;
    }
    json_in_refuse_at(in, pointer,
                      "a rule must be an object with one of key, key_b64, "
                      "prefix or prefix_b64");
}

static void read_policy(struct json_in *in, struct policy *out)
{
    const char *fetch = json_in_text(in, "fetch");
    json_t *except = json_in_array(in, "except");

    *out = (struct policy){0};
    out->is_nothing = fetch != NULL && strcmp(fetch, "nothing") == 0;
    if (!out->is_nothing && (fetch == NULL || strcmp(fetch, "everything") != 0))
        json_in_refuse(in, "fetch", "the value must be everything or nothing");
    for (size_t i = 0; i < json_array_size(except) && !in->failed; i++)
        read_rule(in, i, json_array_get(except, i), out);
}

void handle_doc_policy_put(struct call *c)
{
    struct doc_policy_job *p = make_policy(c);
    struct json_in in;

    if (p == NULL || !json_in_open(&in, c))
        return;
    p->sets = true;
    read_policy(&in, &p->policy);
    if (json_in_end(&in))
        call_run_any(c, policy_answered);
}
