/* Transactions on the consistent keys, and deletion by prefix, which is a transaction with one
 * operation. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/base64.h"
#include "base/text.h"
#include "raft/kv_txn.h"
#include "server/api/auth/login.h"
#include "server/api/auth/name_rules.h"
#include "server/api/cluster/kv.h"
#include "server/api/routes.h"
#include "server/fleet/kv/kv.h"
#include "server/fleet/modules.h"
#include "server/http/json.h"
#include "server/http/reply.h"

/* JSON needs up to six bytes for one byte of a value. */
#define BODY_MAX (8 * KV_TXN_BYTES_MAX)
#define POINTER_SIZE 96

/* ---- on the loop --------------------------------------------------------*/

struct txn_job {
    struct http_job job;
    struct buf encoded;
    struct kv_txn txn; /* points into `encoded` */
    /* ---- */
    struct consensus_result result;
};

static size_t count_ops(const struct kv_txn *txn, enum kv_op_kind kind)
{
    size_t count = 0;

    for (size_t i = 0; i < txn->len; i++)
        count += txn->ops[i].kind == kind;
    return count;
}

static void on_txn_done(enum err e, const struct consensus_result *r,
                        struct slice entries, void *arg)
{
    struct txn_job *job = arg;

    /* The index comes from the leader, which may be another node. */
    if (e == ERR_CONFLICT && r->entries >= job->txn.len)
        e = ERR_PARSE;
    if (job_is_open(&job->job))
        job->result = *r;
    kv_describe_err(&job->job, e, false);
    job_finish(&job->job, e);
}

static void txn_run(void *arg)
{
    struct txn_job *job = arg;
    struct consensus *c = node_kv_consensus(job->job.daemon->fleet->kv);
    struct kv_command command = {.kind = KV_TXN,
                                 .value = {job->encoded.ptr, job->encoded.len}};

    consensus_write(c, &command, KV_WRITE_MS, on_txn_done, job);
}

static void txn_release(void *arg)
{
    buf_clear(&((struct txn_job *)arg)->encoded);
}

/* ---- http: replies ------------------------------------------------------*/

static json_t *json_key(const struct kv_op *op)
{
    return json_stringn((const char *)op->key.ptr, op->key.len);
}

static void reply_unmet(struct call *c, const struct txn_job *job)
{
    size_t at = job->result.entries;
    const struct kv_op *op = &job->txn.ops[at];
    uint64_t revision = job->result.key_revision;
    char pointer[POINTER_SIZE], state[64] = "does not exist";

    snprintf(pointer, sizeof pointer, "/conditions/%zu", at);
    if (revision != 0)
        snprintf(state, sizeof state, "%s revision %" PRIu64,
                 op->kind == KV_OP_IF_VALUE    ? "has another value, at"
                 : op->kind == KV_OP_IF_ABSENT ? "exists, at"
                                               : "has",
                 revision);
    reply_problem_with(c, PROBLEM_PRECONDITION_FAILED,
                       json_pack("{s:s, s:o, s:o, s:s}", "pointer", pointer,
                                 "key", json_key(op), "revision",
                                 json_u64(revision), "hint",
                                 "Read the keys again, then repeat the "
                                 "transaction with new `conditions`."),
                       "the key \"%.*s\" %s, so nothing was changed",
                       op->key.len < 200 ? (int)op->key.len : 200,
                       (const char *)op->key.ptr, state);
}

/* The writes come last, so their revisions end with that of the transaction. */
static json_t *json_writes(const struct txn_job *job)
{
    const struct kv_txn *txn = &job->txn;
    json_t *items = json_array();

    for (size_t i = txn->len - count_ops(txn, KV_OP_PUT); i < txn->len; i++)
        items = json_push(
            items,
            json_pack("{s:o, s:o}", "key", json_key(&txn->ops[i]), "revision",
                      json_u64(job->result.key_revision - (txn->len - 1 - i))));
    return items;
}

static void reply_txn(struct call *c)
{
    const struct txn_job *job = c->job;

    if (job->job.err == ERR_OK)
        reply_json(c, 200,
                   json_pack("{s:o, s:o, s:o}", "revision",
                             json_u64(job->result.key_revision), "deleted",
                             json_u64(job->result.entries), "writes",
                             json_writes(job)));
    else if (job->job.err == ERR_CONFLICT)
        reply_unmet(c, job);
    else
        reply_kv_err(c, &job->job);
}

/* The audit log receives the keys, as far as they fit, and never a value. */
static void audit_txn(struct call *c, const struct kv_txn *txn)
{
    char keys[sizeof c->audit_object] = "";
    size_t len = 0;

    for (size_t i = 0; i < txn->len && len < sizeof keys; i++) {
        const struct kv_op *op = &txn->ops[i];

        if (op->kind >= KV_OP_DELETE)
            len += (size_t)snprintf(keys + len, sizeof keys - len, "%s%.*s%s",
                                    len > 0 ? ", " : "", (int)op->key.len,
                                    (const char *)op->key.ptr,
                                    op->kind == KV_OP_DELETE_PREFIX ? "*" : "");
    }
    call_name_object(c, keys);
    call_name_change(c, "deletes=%zu writes=%zu",
                     count_ops(txn, KV_OP_DELETE) +
                         count_ops(txn, KV_OP_DELETE_PREFIX),
                     count_ops(txn, KV_OP_PUT));
}

/* False: a refusal was replied. */
static bool check_op(struct call *c, const struct kv_op *op)
{
    bool is_prefix = op->kind == KV_OP_DELETE_PREFIX;
    enum scope needed =
        op->kind >= KV_OP_DELETE ? SCOPE_DOCS_WRITE : SCOPE_DOCS_READ;

    /* A writer learns the revision of a key anyway, but a comparison would reveal its value. */
    if (caller_may_key(&c->caller, needed, op->key, is_prefix) ||
        (op->kind != KV_OP_IF_VALUE &&
         caller_may_key(&c->caller, SCOPE_DOCS_WRITE, op->key, is_prefix)))
        return true;
    call_refuse_name(c, needed, op->key);
    return false;
}

/* Copy the transaction into the job of the call. NULL: an error was replied. */
static struct txn_job *new_txn_job(struct call *c, const struct kv_txn *txn)
{
    struct txn_job *job = call_job(c, sizeof *job, txn_run, txn_release);
    enum err e;

    if (job == NULL)
        return NULL;
    job->job.timeout_ms = 2 * KV_WRITE_MS;
    for (size_t i = 0; i < txn->len; i++)
        if (!check_op(c, &txn->ops[i]))
            return NULL;
    audit_txn(c, txn);
    buf_init(&job->encoded, KV_TXN_ENCODED_MAX);
    e = kv_txn_encode(txn, &job->encoded);
    if (e == ERR_OK)
        e = kv_txn_decode((struct slice){job->encoded.ptr, job->encoded.len},
                          false, &job->txn);
    if (e == ERR_OK)
        return job;
    reply_err(c, e, SUBJECT_NODE, NULL);
    return NULL;
}

/* ---- http: the body of a transaction ------------------------------------*/

struct txn_reader {
    struct json_in in;
    struct kv_txn txn;
    uint8_t *decoded; /* the values of "value_b64"; as large as the body */
    size_t decoded_len;
    json_t *item;               /* the operation that is being read */
    char pointer[POINTER_SIZE]; /* of `item` */
};

/* Always returns false. `field` may be NULL. */
static bool refuse_item(struct txn_reader *r, const char *field,
                        const char *what)
{
    char pointer[2 * POINTER_SIZE];

    snprintf(pointer, sizeof pointer, "%s%s%.40s", r->pointer,
             field != NULL ? "/" : "", field != NULL ? field : "");
    json_in_refuse_at(&r->in, pointer, what);
    return false;
}

/* NULL if the field is absent or null. */
static json_t *field_of(const struct txn_reader *r, const char *name)
{
    json_t *v = json_object_get(r->item, name);

    return json_is_null(v) ? NULL : v;
}

/* `known` ends with NULL. A misspelt condition must not be ignored. */
static bool check_fields(struct txn_reader *r, const char *const *known,
                         const char *what)
{
    if (!json_is_object(r->item))
        return refuse_item(r, NULL, what);
    for (void *it = json_object_iter(r->item); it != NULL;
         it = json_object_iter_next(r->item, it)) {
        const char *name = json_object_iter_key(it);
        size_t i = 0;

        while (known[i] != NULL && strcmp(known[i], name) != 0)
            i++;
        if (known[i] == NULL)
            return refuse_item(r, name, what);
    }
    return true;
}

static struct slice slice_of_json(const json_t *v)
{
    return (struct slice){(const uint8_t *)json_string_value(v),
                          json_string_length(v)};
}

static bool read_key(struct txn_reader *r, const char *name, struct kv_op *op)
{
    const json_t *v = field_of(r, name);

    op->key = slice_of_json(v);
    if (!json_is_string(v) ||
        (op->key.len == 0 && op->kind != KV_OP_DELETE_PREFIX) ||
        op->key.len > KV_KEY_MAX ||
        (op->key.len > 0 &&
         !utf8_is_text((const char *)op->key.ptr, op->key.len)))
        return refuse_item(r, name,
                           "a key must be UTF-8 text of 1 to 512 bytes");
    return !kv_is_own(op->key) || refuse_item(r, name, KV_RESERVED_MESSAGE);
}

static bool read_value(struct txn_reader *r, struct kv_op *op)
{
    const json_t *text = field_of(r, "value"), *b64 = field_of(r, "value_b64");
    uint8_t *out = r->decoded + r->decoded_len;

    if ((text != NULL) == (b64 != NULL) ||
        !json_is_string(text != NULL ? text : b64))
        return refuse_item(r, "value",
                           "either value or value_b64 must be a string");
    op->value = slice_of_json(text);
    if (b64 != NULL) {
        if (base64_parse(json_string_value(b64), json_string_length(b64), out,
                         &op->value.len) != ERR_OK)
            return refuse_item(r, "value_b64", "value_b64 must be base64");
        op->value.ptr = out;
        r->decoded_len += op->value.len;
    }
    return op->value.len <= KV_VALUE_MAX ||
           refuse_item(r, "value", "a value must not exceed 64 KiB");
}

static bool read_txn_condition(struct txn_reader *r, struct kv_op *op)
{
    static const char *const known[] = {"key",   "revision",  "exists",
                                        "value", "value_b64", NULL};
    static const char what[] = "a condition must have a key, and one of "
                               "revision, exists, value and value_b64";
    const json_t *revision = field_of(r, "revision");
    const json_t *exists = field_of(r, "exists");
    bool has_value =
        field_of(r, "value") != NULL || field_of(r, "value_b64") != NULL;

    if (!check_fields(r, known, what) || !read_key(r, "key", op))
        return false;
    if ((revision != NULL) + (exists != NULL) + has_value != 1)
        return refuse_item(r, NULL, what);
    if (has_value) {
        op->kind = KV_OP_IF_VALUE;
        return read_value(r, op);
    }
    if (exists != NULL) {
        op->kind = json_is_true(exists) ? KV_OP_IF_PRESENT : KV_OP_IF_ABSENT;
        return json_is_boolean(exists) ||
               refuse_item(r, "exists", "exists must be true or false");
    }
    if (!json_is_integer(revision) || json_integer_value(revision) < 0)
        return refuse_item(r, "revision",
                           "a revision must be an integer of at least 0");
    op->number = (uint64_t)json_integer_value(revision);
    op->kind = op->number != 0 ? KV_OP_IF_REVISION : KV_OP_IF_ABSENT;
    return true;
}

static bool read_txn_delete(struct txn_reader *r, struct kv_op *op)
{
    static const char *const known[] = {"key", "prefix", "all", NULL};
    static const char what[] = "a deletion must have either a key or a prefix";
    bool has_key = field_of(r, "key") != NULL;

    op->kind = has_key ? KV_OP_DELETE : KV_OP_DELETE_PREFIX;
    if (!check_fields(r, known, what))
        return false;
    if (has_key == (field_of(r, "prefix") != NULL))
        return refuse_item(r, NULL, what);
    if (!read_key(r, has_key ? "key" : "prefix", op))
        return false;
    return op->key.len > 0 || json_is_true(field_of(r, "all")) ||
           refuse_item(r, "prefix",
                       "an empty prefix deletes all keys; confirm it with "
                       "\"all\": true");
}

static bool read_txn_write(struct txn_reader *r, struct kv_op *op)
{
    static const char *const known[] = {"key", "value", "value_b64", "ttl_s",
                                        NULL};
    const json_t *ttl = field_of(r, "ttl_s");
    double ttl_ms = json_number_value(ttl) * 1000;

    op->kind = KV_OP_PUT;
    if (!check_fields(r, known,
                      "a write must have a key and either value or value_b64, "
                      "and may have ttl_s") ||
        !read_key(r, "key", op) || !read_value(r, op))
        return false;
    if (ttl != NULL &&
        (ttl_ms < KV_TTL_MIN_MS || ttl_ms > (double)KV_TTL_MAX_MS))
        return refuse_item(r, "ttl_s",
                           "ttl_s must be a number from 1 to 86400");
    op->number = (uint64_t)ttl_ms;
    return true;
}

_Static_assert(KV_KEY_MAX == 512 && KV_VALUE_MAX >> 10 == 64 &&
                   KV_TXN_OPS_MAX == 128 && KV_TXN_BYTES_MAX >> 10 == 256,
               "the messages name these limits");
#define TOO_MANY_BYTES                                                         \
    "the keys and values of a transaction must not exceed 256 KiB"

static void read_ops(struct txn_reader *r, const char *name,
                     bool (*read_op)(struct txn_reader *r, struct kv_op *op))
{
    const json_t *items = json_in_array(&r->in, name);

    for (size_t i = 0; i < json_array_size(items) && !r->in.failed; i++) {
        struct kv_op op = {0};
        enum err e;

        r->item = json_array_get(items, i);
        snprintf(r->pointer, sizeof r->pointer, "/%s/%zu", name, i);
        e = read_op(r, &op) ? kv_txn_add(&r->txn, &op) : ERR_OK;
        if (e == ERR_EXISTS)
            refuse_item(r, "key", "a transaction may write a key only once");
        else if (e == ERR_LIMIT)
            refuse_item(r, NULL,
                        "a transaction may have at most 128 conditions, "
                        "deletions and writes in total");
        else if (e != ERR_OK)
            refuse_item(r, NULL, TOO_MANY_BYTES);
    }
}

void handle_kv_txn(struct call *c)
{
    struct txn_reader r = {0};
    struct txn_job *job = NULL;

    if (c->body.len > BODY_MAX) {
        reply_problem(c, PROBLEM_TOO_LARGE, TOO_MANY_BYTES);
        return;
    }
    r.decoded = malloc(c->body.len + 3);
    if (r.decoded == NULL) {
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
    } else if (json_in_open(&r.in, c)) {
        json_t *root =
            json_incref(r.in.root); /* the operations point into it */

        read_ops(&r, "conditions", read_txn_condition);
        read_ops(&r, "deletes", read_txn_delete);
        read_ops(&r, "writes", read_txn_write);
        if (json_in_end(&r.in) && r.txn.len == 0)
            reply_invalid(c, "",
                          "a transaction must have conditions, deletes or "
                          "writes");
        else if (!r.in.failed)
            job = new_txn_job(c, &r.txn);
        json_decref(root);
    }
    free(r.decoded);
    if (job != NULL)
        call_run_any(c, reply_txn);
}

/* ---- http: deletion by prefix -------------------------------------------*/

void handle_kv_delete_prefix(struct call *c)
{
    char prefix[KV_KEY_MAX + 1];
    struct kv_op op = {.kind = KV_OP_DELETE_PREFIX};
    struct kv_txn txn = {0};
    bool is_confirmed = false;

    if (!read_key_text(c, "?prefix", uri_param(&c->uri, "prefix"), prefix) ||
        !read_flag(c, "all", &is_confirmed))
        return;
    op.key = slice_of_string(prefix);
    if (op.key.len == 0 && !is_confirmed)
        reply_invalid(c, "?prefix",
                      "an empty prefix deletes all keys; confirm it with "
                      "all=true");
    else if (kv_txn_add(&txn, &op) != ERR_OK)
        reply_invalid(c, "?prefix", KV_RESERVED_MESSAGE);
    else if (new_txn_job(c, &txn) != NULL)
        call_run_any(c, reply_txn);
}
