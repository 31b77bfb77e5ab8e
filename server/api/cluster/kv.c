/* The consistent keys of the cluster: reads, writes, and the feed of changes. */
#include "server/api/cluster/kv.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/base64.h"
#include "base/loop.h"
#include "base/text.h"
#include "raft/kv_txn.h"
#include "server/api/auth/login.h"
#include "server/api/auth/name_rules.h"
#include "server/api/long_poll.h"
#include "server/api/routes.h"
#include "server/api/status/events.h"
#include "server/api/status/sse.h"
#include "server/findings/member_status.h"
#include "server/fleet/configurations/record.h"
#include "server/fleet/import/import_lock.h"
#include "server/fleet/kv/kv.h"
#include "server/fleet/modules.h"
#include "server/http/json.h"
#include "server/http/reply.h"

#define TTL_MAX_S ((double)KV_TTL_MAX_MS / 1000)
#define IDEMPOTENCY_KEY_MIN 16
#define IDEMPOTENCY_KEY_MAX 128
#define SCAN_KEYS 1000 /* read at once for a list that rules filter */

/* ---- on the loop: keys --------------------------------------------------*/

struct kv_job {
    struct http_job job;
    bool is_write;
    struct kv_command command; /* of a write */
    struct consensus_query read;
    char key[KV_KEY_MAX + 1]; /* or the prefix of a list */
    char after[KV_KEY_MAX + 1];
    size_t limit; /* of a list; `read` may ask for more */
    uint8_t *value;
    size_t value_len;
    /* ---- */
    struct consensus_result result;
    struct buf entries;
};

/* The keys of imports and configurations contain hashes, URLs and the output of commands, which
 * the scopes of this API do not cover. */
static bool is_hidden(const uint8_t *key, size_t len)
{
    struct slice all = {key, len};

    return slice_has_prefix(all, slice_of_string(IMPORT_KEY_PREFIX)) ||
           slice_has_prefix(all, slice_of_string(CONFIG_KEY_PREFIX)) ||
           slice_has_prefix(all, slice_of_string(RECEIPT_PREFIX)) ||
           slice_has_prefix(all, slice_of_string(CONFIG_FOLLOWER_PREFIX));
}

static bool is_shown(const struct caller *who, struct slice key)
{
    return !is_hidden(key.ptr, key.len) &&
           caller_may_key(who, SCOPE_DOCS_READ, key, false);
}

/* The result of a command does not say which limit it met, so consult this node's copy of the
 * keys. If that copy lags or is missing, name both limits. */
static void describe_full(struct http_job *job, bool is_own)
{
    struct consensus_info info;
    struct kv_quota q;
    bool lacks_keys, lacks_bytes;

    consensus_get_info(node_kv_consensus(job->daemon->fleet->kv), &info);
    q = is_own ? info.own : info.user;
    lacks_keys = q.keys + KV_TXN_OPS_MAX > q.max_keys;
    lacks_bytes = q.bytes + KV_TXN_BYTES_MAX > q.max_bytes;
    err_set(&job->em, "the write would exceed the limit of ");
    if (lacks_keys || !lacks_bytes)
        err_append(&job->em, "%" PRIu64 " keys", q.max_keys);
    if (lacks_keys == lacks_bytes)
        err_append(&job->em, " or ");
    if (lacks_bytes || !lacks_keys)
        err_append(&job->em, "%.3g MiB of keys and values",
                   (double)q.max_bytes / (1 << 20));
    if (is_own)
        err_append(&job->em, " for channels, shared settings and imports, "
                             "which rises as other keys are deleted");
}

/* A read needs space too, because the leader confirms it with an entry in the log. */
static void describe_unconfirmed(struct http_job *job, enum err e)
{
    struct consensus_info info;

    consensus_get_info(node_kv_consensus(job->daemon->fleet->kv), &info);
    if (info.write == ERR_NO_SPACE && info.has_leader)
        err_set(&job->em,
                "The cluster cannot confirm the request, because too many "
                "voters have a full disk. Run `firn doctor` on each voter, and "
                "free some space.");
    else if (e == ERR_TIMEOUT && node_kv_is_leader(job->daemon->fleet->kv))
        err_set(&job->em, "the voters have not stored the Raft log's latest "
                          "entry; their disks may be full or too slow");
    else
        kv_describe_missing(job->daemon, &job->em);
}

void kv_describe_err(struct http_job *job, enum err e, bool is_own)
{
    if (!job_is_open(job))
        return;
    if (e == ERR_UNREACHABLE || e == ERR_TIMEOUT)
        describe_unconfirmed(job, e);
    else if (e == ERR_TOO_LARGE)
        describe_full(job, is_own);
}

void kv_find_receipt(struct http_job *job, struct kv_receipt *r,
                     enum err otherwise, receipt_done_fn *done)
{
    if (otherwise == ERR_CLOSED || !job_is_open(job))
        done(ERR_CLOSED, job);
    else
        receipt_find(node_kv_consensus(job->daemon->fleet->kv), r, otherwise,
                     done, job);
}

/* A Raft command compares only one revision, so begin with the first that the request names.
 * If the command fails, its result has the key's revision; see on_kv_done(). */
static void guess_condition(const struct condition *k, struct kv_command *out)
{
    char etag[ETAG_MAX];

    if (k->match == NULL || *k->match == '*') {
        out->condition = k->match == NULL ? KV_ABSENT : KV_PRESENT;
        return;
    }
    out->condition = KV_REVISION;
    out->revision = strtoull(k->match + 1, NULL, 10);
    if (!condition_holds(k, revision_etag(out->revision, etag)))
        out->revision = INT64_MAX; /* no key has this revision */
}

static void on_kv_done(enum err e, const struct consensus_result *r,
                       struct slice entries, void *arg)
{
    struct kv_job *job = arg;
    struct daemon *daemon = job->job.daemon;
    char etag[ETAG_MAX];

    if (e == ERR_CONFLICT && job_is_open(&job->job) &&
        condition_holds(&job->job.condition,
                        revision_etag(r->key_revision, etag))) {
        job->command.condition = r->key_revision != 0 ? KV_REVISION : KV_ABSENT;
        job->command.revision = r->key_revision;
        consensus_write(node_kv_consensus(daemon->fleet->kv), &job->command,
                        KV_WRITE_MS, on_kv_done, job);
        return;
    }
    if (job_is_open(&job->job)) {
        job->result = *r;
        if (e == ERR_OK)
            e = buf_add(&job->entries, entries.ptr, entries.len);
    }
    kv_describe_err(&job->job, e, false);
    job_finish(&job->job, e);
}

static void kv_run(void *arg)
{
    struct kv_job *job = arg;
    struct consensus *c = node_kv_consensus(job->job.daemon->fleet->kv);

    buf_init(&job->entries, SIZE_MAX);
    if (job->is_write) {
        if (job_take_condition(&job->job) != NULL)
            guess_condition(&job->job.condition, &job->command);
        job->command.key = slice_of_string(job->key);
        job->command.value = (struct slice){job->value, job->value_len};
        consensus_write(c, &job->command, KV_WRITE_MS, on_kv_done, job);
    } else {
        consensus_read(c, &job->read, slice_of_string(job->key),
                       slice_of_string(job->after), KV_WRITE_MS, on_kv_done,
                       job);
    }
}

static void kv_release(void *arg)
{
    struct kv_job *job = arg;

    buf_clear(&job->entries);
    free(job->value);
}

/* ---- http: errors -------------------------------------------------------*/

/* A read changes nothing, so a client may repeat it. */
static json_t *json_unconfirmed_read(void)
{
    return json_pack("{s:b, s:s}", "retryable", true, "hint",
                     "Try again. A read of a key with `consistency=local` "
                     "needs no confirmation.");
}

void reply_kv_err(struct call *c, const struct http_job *job)
{
    switch (job->err) {
    case ERR_UNSUPPORTED:
        reply_problem(c, PROBLEM_NO_CLUSTER,
                      "consistent keys require a cluster with a member list");
        break;
    case ERR_ACCESS:
        reply_consumer(c, "change keys");
        break;
    case ERR_UNREACHABLE:
        reply_problem(c, PROBLEM_KV_NO_MAJORITY, "%s", job->em.text);
        break;
    case ERR_TIMEOUT:
        reply_problem_with(c, PROBLEM_KV_UNKNOWN,
                           route_is_write(c->route) ? NULL
                                                    : json_unconfirmed_read(),
                           "%s", job->em.text);
        break;
    case ERR_NO_SPACE:
        reply_problem(c, PROBLEM_NO_SPACE, CONSENSUS_NO_SPACE);
        break;
    case ERR_TOO_LARGE:
        reply_problem(c, PROBLEM_KV_FULL, "%s", job->em.text);
        break;
    case ERR_RANGE:
        reply_problem(c, PROBLEM_KV_UNKNOWN,
                      "the result of the write is no longer available, so it "
                      "is unknown whether the write succeeded");
        break;
    case ERR_PARSE:
        reply_problem(c, PROBLEM_INTERNAL, "the command is malformed");
        break;
    case ERR_LIMIT:
        reply_problem(c, PROBLEM_TOO_BUSY,
                      "too many requests for keys are pending; a node allows "
                      "%d writes at once",
                      KV_WINDOW - 1);
        break;
    default:
        reply_err(c, job->err, SUBJECT_NODE, &job->em);
    }
}

static void put_revision(struct call *c, uint64_t revision)
{
    char etag[ETAG_MAX];

    reply_etag(c, revision_etag(revision, etag), ETAG_COMPLETE);
}

/* ---- http: parameters ---------------------------------------------------*/

/* The caller is not part of a receipt, because it may have another login on each member. */
bool read_receipt(struct call *c, struct kv_receipt *out)
{
    const char *key = call_header(c, "Idempotency-Key");
    char request[1024];

    if (key == NULL)
        return true;
    if (strlen(key) < IDEMPOTENCY_KEY_MIN ||
        strlen(key) > IDEMPOTENCY_KEY_MAX) {
        reply_problem(c, PROBLEM_INVALID_REQUEST,
                      "Idempotency-Key must have %d to %d characters",
                      IDEMPOTENCY_KEY_MIN, IDEMPOTENCY_KEY_MAX);
        return false;
    }
    snprintf(request, sizeof request, "%s\n%s\n%.*s", key, c->route->method,
             (int)strcspn(c->target, "?"), c->target);
    receipt_init(out, request);
    return true;
}

bool read_key_text(struct call *c, const char *name, const char *text,
                   char *out)
{
    size_t len = text != NULL ? strlen(text) : 0;

    if (len <= KV_KEY_MAX && (len == 0 || utf8_is_text(text, len))) {
        snprintf(out, KV_KEY_MAX + 1, "%s", text != NULL ? text : "");
        return true;
    }
    reply_invalid(c, name, "a key must be UTF-8 text of at most %d bytes",
                  KV_KEY_MAX);
    return false;
}

/* NULL: an error response was sent. */
static struct kv_job *new_kv_job(struct call *c)
{
    struct kv_job *job = call_job(c, sizeof *job, kv_run, kv_release);

    if (job == NULL)
        return NULL;
    job->job.timeout_ms = 2 * KV_WRITE_MS;
    if (!read_key_text(c, "?key", c->args[0], job->key))
        return NULL;
    if (job->key[0] != '\0')
        return job;
    reply_invalid(c, "?key", "the key must not be empty");
    return NULL;
}

static bool read_strength(struct call *c, struct consensus_query *out)
{
    static const char *const words[] = {"linearizable", "local"};
    int word;

    if (!read_enum(c, "consistency", words, 2, &word))
        return false;
    out->is_strong = word == 0;
    return true;
}

/* ---- http: writing ------------------------------------------------------*/

static void reply_write(struct call *c)
{
    const struct kv_job *job = c->job;
    uint64_t revision = job->result.key_revision;
    char etag[ETAG_MAX];

    switch (job->job.err) {
    case ERR_OK:
        if (job->command.kind == KV_DELETE) {
            reply_no_content(c);
            break;
        }
        reply_json(c, 200,
                   json_pack("{s:s, s:o}", "key", job->key, "revision",
                             json_u64(revision)));
        put_revision(c, revision);
        break;
    case ERR_CONFLICT:
        if (condition_is_only_weak(&c->condition,
                                   revision_etag(revision, etag))) {
            reply_condition_failed(c, etag);
            break;
        }
        reply_problem(c, PROBLEM_PRECONDITION_FAILED,
                      revision == 0 ? "the key does not exist"
                                    : "the key has revision %" PRIu64,
                      revision);
        if (revision_etag(revision, etag) != NULL)
            reply_header(c, "ETag", etag);
        break;
    case ERR_NOT_FOUND:
        reply_problem(c, PROBLEM_KV_NOT_FOUND, "%.200s", job->key);
        break;
    default:
        reply_kv_err(c, &job->job);
    }
}

static void run_write(struct call *c, struct kv_job *job, enum kv_kind kind)
{
    if (strncmp(job->key, KV_OWN_PREFIX, strlen(KV_OWN_PREFIX)) == 0) {
        reply_invalid(c, "?key", KV_RESERVED_MESSAGE);
        return;
    }
    job->is_write = true;
    job->command.kind = kind;
    call_run_any(c, reply_write);
}

static size_t take_value(struct call *c, const char *bytes, size_t len)
{
    if (c->response == NULL && buf_add(&c->body, bytes, len) != ERR_OK)
        reply_problem(c, PROBLEM_TOO_LARGE, "a value must not exceed %u KiB",
                      KV_VALUE_MAX >> 10);
    return len;
}

static void end_value(struct call *c)
{
    struct kv_job *job = new_kv_job(c);
    uint64_t ttl_ms = 0;

    if (job == NULL || !read_seconds(c, "ttl", 1, TTL_MAX_S, &ttl_ms))
        return;
    job->command.ttl_ms = ttl_ms;
    job->value_len = c->body.len;
    job->value = malloc(c->body.len + 1);
    if (job->value == NULL) {
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
        return;
    }
    if (c->body.len > 0)
        memcpy(job->value, c->body.ptr, c->body.len);
    run_write(c, job, KV_PUT);
}

void handle_kv_put(struct call *c)
{
    buf_init(&c->body, KV_VALUE_MAX);
    c->take = take_value;
    c->end = end_value;
}

void handle_kv_delete(struct call *c)
{
    struct kv_job *job = new_kv_job(c);

    if (job != NULL)
        run_write(c, job, KV_DELETE);
}

void handle_kv_renew(struct call *c)
{
    struct kv_job *job = new_kv_job(c);

    if (job != NULL)
        run_write(c, job, KV_RENEW);
}

/* ---- http: reading ------------------------------------------------------*/

json_t *json_key_value(struct slice value)
{
    /* Many parsers of JSON refuse the escape of a zero byte. */
    bool has_zero = value.len > 0 && memchr(value.ptr, 0, value.len) != NULL;
    json_t *v =
        has_zero ? NULL : json_stringn((const char *)value.ptr, value.len);
    char *b64;

    if (v != NULL)
        return json_pack("{s:o}", "value", v);
    b64 = malloc(BASE64_SIZE(value.len));
    if (b64 == NULL)
        return NULL;
    base64_format(value.ptr, value.len, b64);
    v = json_pack("{s:n, s:s}", "value", "value_b64", b64);
    free(b64);
    return v;
}

static json_t *json_entry(const struct kv_entry *e)
{
    json_t *head = json_pack(
        "{s:o, s:o, s:o, s:o}", "key",
        json_stringn((const char *)e->key.ptr, e->key.len), "revision",
        json_u64(e->revision), "created", json_u64(e->created), "ttl_s",
        e->ttl_ms > 0 ? json_real((double)e->ttl_ms / 1000) : json_null());

    return json_merge(head, json_key_value(e->value));
}

static void reply_value(struct call *c)
{
    const struct kv_job *job = c->job;
    struct slice entries = {job->entries.ptr, job->entries.len};
    struct kv_entry e;

    if (job->job.err != ERR_OK) {
        reply_kv_err(c, &job->job);
    } else if (!consensus_next_entry(&entries, &e) ||
               is_hidden(e.key.ptr, e.key.len)) {
        reply_problem(c, PROBLEM_KV_NOT_FOUND, "%.200s", job->key);
    } else {
        reply_text(c, 200, "application/octet-stream",
                   (const char *)e.value.ptr, e.value.len);
        put_revision(c, e.revision);
        reply_header(c, "Cache-Control", "no-store");
    }
}

void handle_kv_get(struct call *c)
{
    struct kv_job *job = new_kv_job(c);

    if (job != NULL && read_strength(c, &job->read))
        call_run_any(c, reply_value);
}

static void list_keys(struct call *c, struct slice after);

/* Is the caller limited to the keys of its rules? */
static bool is_limited(const struct call *c)
{
    return (c->caller.scopes & SCOPE_DOCS_READ) == 0;
}

/* A cursor encodes a key. A caller with rules therefore gets only a cursor that it may read, and a page
 * without such a key is skipped. */
static void reply_list(struct call *c)
{
    const struct kv_job *job = c->job;
    struct slice entries = {job->entries.ptr, job->entries.len};
    json_t *items = json_array();
    struct kv_entry e = {0};
    struct slice last = {0};
    bool has_more;

    if (job->job.err != ERR_OK) {
        json_decref(items);
        reply_kv_err(c, &job->job);
        return;
    }
    has_more = job->result.has_more;
    while (consensus_next_entry(&entries, &e)) {
        if (!is_shown(&c->caller, e.key))
            continue;
        if (json_array_size(items) == job->limit) {
            has_more = true;
            break;
        }
        items = json_push(items, json_entry(&e));
        last = e.key;
    }
    if (!is_limited(c))
        last = e.key;
    if (has_more && last.len == 0 && e.key.len > 0) {
        json_decref(items);
        list_keys(c, e.key);
        return;
    }
    reply_page_at(c,
                  json_pack("{s:o, s:o}", "items", items, "revision",
                            json_u64(job->result.revision)),
                  has_more ? last : (struct slice){0});
}

/* False: replied. */
static bool read_key_cursor(struct call *c, char out[static KV_KEY_MAX + 1])
{
    size_t len;

    if (!read_opaque_cursor(c, out, KV_KEY_MAX, &len))
        return false;
    out[len] = '\0';
    if (utf8_is_text(out, len))
        return true;
    reply_bad_cursor(c);
    return false;
}

/* `after` replaces the cursor of the request, unless it is empty. */
static void list_keys(struct call *c, struct slice after)
{
    struct kv_job *job = call_job(c, sizeof *job, kv_run, kv_release);

    if (job == NULL || !read_limit(c, &job->limit) ||
        !read_strength(c, &job->read) ||
        !read_key_text(c, "?prefix", uri_param(&c->uri, "prefix"), job->key) ||
        !read_key_cursor(c, job->after))
        return;
    job->job.timeout_ms = 2 * KV_WRITE_MS;
    job->read.is_list = true;
    job->read.limit = is_limited(c) ? SCAN_KEYS : job->limit;
    if (after.len > 0)
        snprintf(job->after, sizeof job->after, "%.*s", (int)after.len,
                 (const char *)after.ptr);
    call_run_any(c, reply_list);
}

void handle_kv_list(struct call *c)
{
    list_keys(c, (struct slice){0});
}

/* ---- changes ------------------------------------------------------------*/

#define CHANGES_BYTES (4u << 20) /* of one response */
#define CHANGE_BYTES 256 /* counted for each change, to bound their number */

static json_t *json_change(const struct kv_change *c)
{
    json_t *head =
        json_pack("{s:o, s:o, s:b}", "key",
                  json_stringn((const char *)c->bytes, c->key_len), "revision",
                  json_u64(c->revision), "deleted", (int)c->is_deleted);

    if (c->txn_revision != 0)
        head = json_put(head, "txn_revision", json_u64(c->txn_revision));
    if (c->is_deleted)
        return json_put(head, "value", json_null());
    return json_merge(head, json_key_value((struct slice){c->bytes + c->key_len,
                                                          c->value_len}));
}

static bool has_cluster(const struct daemon *daemon)
{
    struct consensus_info info;

    consensus_get_info(node_kv_consensus(daemon->fleet->kv), &info);
    return info.state != CONSENSUS_NONE;
}

static bool is_selected(const struct kv_change *c, const char *prefix,
                        const struct caller *who)
{
    size_t len = strlen(prefix);

    return c->key_len >= len && memcmp(c->bytes, prefix, len) == 0 &&
           is_shown(who, (struct slice){c->bytes, c->key_len});
}

/* ---- on the loop: long poll -----------------------------------------------*/

struct kv_changes_job {
    struct http_job job;
    char prefix[KV_KEY_MAX + 1];
    uint64_t since;
    size_t limit;
    struct long_poll poll;
    struct kv_watcher watcher; /* private */
    uint64_t check;            /* for node_kv_is_unknown_revision() */
    /* ---- */
    json_t *items;
    uint64_t next;
    bool is_lost, has_more;
};

/* False: there are no new changes. */
static bool gather_changes(struct kv_changes_job *job)
{
    const struct node_kv *kv = job->job.daemon->fleet->kv;
    size_t bytes = 0;
    const struct kv_change *c;

    c = node_kv_after(kv, job->since, &job->is_lost);
    for (; c != NULL; c = node_kv_next(kv, c)) {
        job->has_more =
            bytes >= CHANGES_BYTES || json_array_size(job->items) >= job->limit;
        if (job->has_more)
            break;
        job->next = c->revision;
        if (!is_selected(c, job->prefix, &job->job.caller))
            continue;
        bytes += CHANGE_BYTES + c->key_len + c->value_len;
        job->items = json_push(job->items, json_change(c));
    }
    if (job->is_lost)
        job->next = node_kv_revision(kv);
    return job->is_lost || json_array_size(job->items) > 0;
}

static void unwatch_changes(struct long_poll *p)
{
    node_kv_unwatch(&LIST_ENTRY(p, struct kv_changes_job, poll)->watcher);
}

static void on_change(struct kv_watcher *w)
{
    struct kv_changes_job *job = LIST_ENTRY(w, struct kv_changes_job, watcher);

    job->since = job->next > job->since ? job->next : job->since;
    if (gather_changes(job))
        long_poll_end(&job->poll, ERR_OK);
}

static bool has_lost_position(struct long_poll *p)
{
    struct kv_changes_job *job = LIST_ENTRY(p, struct kv_changes_job, poll);
    struct node_kv *kv = job->job.daemon->fleet->kv;

    job->is_lost = node_kv_is_unknown_revision(kv, job->next, &job->check);
    if (job->is_lost)
        job->next = node_kv_revision(kv);
    return job->is_lost;
}

static void changes_run(void *arg)
{
    struct kv_changes_job *job = arg;

    job->items = json_array();
    if (!has_cluster(job->job.daemon)) {
        job_finish(&job->job, ERR_UNSUPPORTED);
        return;
    }
    job->next = job->since;
    job->watcher.fn = on_change;
    job->poll.detach = unwatch_changes;
    job->poll.is_ready = has_lost_position;
    if (gather_changes(job))
        job_finish(&job->job, ERR_OK);
    else if (long_poll_start(&job->poll, &job->job))
        node_kv_watch(job->job.daemon->fleet->kv, &job->watcher);
}

static void changes_release(void *arg)
{
    struct kv_changes_job *job = arg;

    json_decref(job->items);
}

/* ---- on the loop: streams -----------------------------------------------*/

/* A transaction can have more changes than the backlog of a stream holds. A stream therefore
 * sends them in portions, and waits for its client. */
#define STREAM_PORTION 512
#define STREAM_PAUSE_MS 10
#define STREAM_PAUSES_MAX 1000 /* without progress; then the stream ends */
#define STREAM_AHEAD_MS                                                        \
    500 /* between checks of a position ahead of this node */

struct key_stream {
    struct daemon *daemon;
    struct caller caller;
    struct event_sink *sink;
    struct kv_watcher watcher;
    struct timer *timer; /* continues a paused stream */
    unsigned pauses;
    uint64_t since; /* the revision that was examined last */
    uint64_t check; /* for node_kv_is_unknown_revision() */
    char prefix[KV_KEY_MAX + 1];
};

/* False: the stream has ended, and `s` may have been freed. */
static bool send_change(struct key_stream *s, const struct kv_change *c)
{
    json_auto_t *data = json_change(c);

    s->since = c->revision;
    events_send(s->daemon->events, s->sink, c->revision, "key", data);
    return list_is_linked(&s->watcher.node);
}

static void send_changes(struct kv_watcher *w)
{
    struct key_stream *s = LIST_ENTRY(w, struct key_stream, watcher);
    struct node_kv *kv = s->daemon->fleet->kv;
    size_t sent = 0;
    bool is_lost;
    const struct kv_change *c = node_kv_after(kv, s->since, &is_lost);

    if (is_lost || node_kv_is_unknown_revision(kv, s->since, &s->check)) {
        s->since = node_kv_revision(kv);
        s->check = 0;
        events_send_reset(s->daemon->events, s->sink, s->since);
        return;
    }
    if (s->since > node_kv_revision(kv)) {
        s->pauses = 0;
        timer_start(s->timer, STREAM_AHEAD_MS);
    }
    for (; c != NULL; c = node_kv_next(kv, c)) {
        if (!is_selected(c, s->prefix, &s->caller)) {
            s->since = c->revision;
        } else if (sent++ == STREAM_PORTION || sse_is_congested(s->sink)) {
            if (!timer_is_active(s->timer))
                timer_start(s->timer, STREAM_PAUSE_MS);
            return;
        } else {
            s->pauses = 0;
            if (!send_change(s, c))
                return;
        }
    }
}

static void on_stream_timer(struct timer *t, void *arg)
{
    struct key_stream *s = arg;

    if (++s->pauses > STREAM_PAUSES_MAX)
        events_end(s->daemon->events, s->sink);
    else
        send_changes(&s->watcher);
}

static enum err check_keys(const struct event_sink *sink)
{
    const struct key_stream *s = sink->source_arg;

    return has_cluster(s->daemon) ? ERR_OK : ERR_UNSUPPORTED;
}

static void join_keys(struct event_sink *sink, const struct event_since *since)
{
    struct key_stream *s = sink->source_arg;

    s->sink = sink;
    if (timer_new(s->daemon->node->loop, on_stream_timer, s, &s->timer) !=
        ERR_OK) {
        events_end(s->daemon->events, sink);
        return;
    }
    s->since = since->is_given ? since->number
                               : node_kv_revision(s->daemon->fleet->kv);
    s->watcher.fn = send_changes;
    node_kv_watch(s->daemon->fleet->kv, &s->watcher);
    send_changes(&s->watcher);
}

static void leave_keys(struct event_sink *sink)
{
    struct key_stream *s = sink->source_arg;

    if (list_is_linked(&s->watcher.node))
        node_kv_unwatch(&s->watcher);
    timer_free(s->timer);
}

static uint64_t newest_revision(const struct event_sink *sink)
{
    const struct key_stream *s = sink->source_arg;

    return node_kv_revision(s->daemon->fleet->kv);
}

static const struct event_source keys_source = {
    check_keys,
    reply_kv_err,
    join_keys,
    leave_keys,
    free,
    newest_revision,
    "changes were lost; read the keys again"};

/* ---- http ---------------------------------------------------------------*/

static void stream_changes(struct call *c, const char *prefix)
{
    struct key_stream *s = calloc(1, sizeof *s);

    if (s == NULL) {
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
        return;
    }
    s->daemon = c->daemon;
    s->caller = c->caller;
    snprintf(s->prefix, sizeof s->prefix, "%s", prefix);
    call_listen(c,
                &(struct event_sink){.source = &keys_source, .source_arg = s});
}

static void reply_changes(struct call *c)
{
    struct kv_changes_job *job = c->job;
    json_t *items = job->items;

    if (job->job.err != ERR_OK) {
        reply_kv_err(c, &job->job);
        return;
    }
    job->items = NULL;
    reply_feed(
        c, json_pack("{s:o, s:b}", "items", items, "lost", (int)job->is_lost),
        job->next, job->has_more);
}

static void poll_changes(struct call *c, const char *prefix)
{
    struct kv_changes_job *job =
        call_job(c, sizeof *job, changes_run, changes_release);

    if (job == NULL || !read_line_number(c, "since", &job->since) ||
        !read_line_number(c, "cursor", &job->since) ||
        !read_optional_limit(c, &job->limit) ||
        !long_poll_prepare(&job->poll, c))
        return;
    snprintf(job->prefix, sizeof job->prefix, "%s", prefix);
    call_run_any(c, reply_changes);
}

void handle_kv_changes(struct call *c)
{
    char prefix[KV_KEY_MAX + 1];

    if (!read_key_text(c, "?prefix", uri_param(&c->uri, "prefix"), prefix))
        return;
    if (call_wants_poll(c) || uri_param(&c->uri, "limit") != NULL ||
        uri_param(&c->uri, "cursor") != NULL)
        poll_changes(c, prefix);
    else
        stream_changes(c, prefix);
}
