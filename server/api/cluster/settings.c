/* The settings of this node, and the settings that the nodes of the cluster share. */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/redact.h"
#include "base/text.h"
#include "raft/kv_txn.h"
#include "server/api/auth/login.h"
#include "server/api/cluster/kv.h"
#include "server/api/cluster/setting_effects.h"
#include "server/api/long_poll.h"
#include "server/api/routes.h"
#include "server/config/config.h"
#include "server/findings/member_status.h"
#include "server/fleet/kv/kv.h"
#include "server/fleet/kv/settings.h"
#include "server/fleet/kv/shared_settings.h"
#include "server/fleet/modules.h"
#include "server/http/items.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/node/limits.h"

#define SETTING_TEXT_MAX 65536
#define WRITE_MS 10000
#define APPLY_MS 2000 /* the wait until this node uses the new values */
#define LIST_MAX 1000
#define STALE_AFTER_MS                                                         \
    2000 /* a reader accepts the local copy after this time */

/* Each change rewrites this key, on condition that it is unchanged. A change therefore applies only
 * to the state against which it was checked. One read of LIST_PREFIX returns this key and all settings. */
#define LIST_PREFIX "firn/settings"
#define GUARD_KEY LIST_PREFIX "-change"

/* ---- GET /config ----------------------------------------------------------*/

struct config_job {
    struct http_job job;
    /* ---- */
    json_t *items;
    char trouble[ERRMSG_MAX];
};

/* A URL in a setting may contain a password. */
static json_t *json_redacted(const char *text)
{
    size_t size = 2 * strlen(text) + 1;
    char *copy = malloc(size);
    json_t *out;

    if (copy == NULL)
        return NULL;
    snprintf(copy, size, "%s", text);
    redact(copy, size);
    out = json_string(copy);
    free(copy);
    return out;
}

static json_t *subnet_list(const struct subnet_rules *rules)
{
    json_t *list = json_array();
    char text[ADDR_TEXT_SIZE];

    for (size_t i = 0; i < rules->len; i++) {
        subnet_rule_format(&rules->at[i], text);
        list = json_push(list, json_string(text));
    }
    return list;
}

static json_t *text_list(const struct config_texts *t)
{
    json_t *out = json_array();

    for (size_t i = 0; i < t->len; i++)
        out = json_push(out, json_redacted(t->at[i]));
    return out;
}

static json_t *setting_value(const struct setting *s, const void *field,
                             const char *text)
{
    const struct config_addrs *addrs = field;

    switch (s->type) {
    case SETTING_BOOL:
        return json_boolean(*(const bool *)field);
    case SETTING_INT:
    case SETTING_SIZE:
        return json_u64(config_number(s, field));
    case SETTING_DURATION:
        return json_real((double)config_number(s, field) / 1000);
    case SETTING_ADDRS:
        return addrs->socket[0] == '\0'
                   ? json_addresses(addrs->at, addrs->len)
                   : json_push(json_addresses(addrs->at, addrs->len),
                               json_sprintf("unix:%s", addrs->socket));
    case SETTING_TEXTS:
        return text_list(field);
    case SETTING_SUBNETS:
        return subnet_list(field);
    default:
        return json_redacted(text);
    }
}

/* How the setting can be changed. */
static json_t *json_setting_rules(const struct setting *s)
{
    char allowed[ERRMSG_MAX];

    config_allowed(s, allowed, sizeof allowed);
    return json_pack("{s:s, s:b, s:b}", "allowed", allowed, "shareable",
                     (int)setting_is_shared(s), "needs_restart",
                     (int)!setting_is_live(s));
}

/* `next` is the value that applies after a restart, or NULL if it is unchanged. */
static json_t *setting(const struct config *c, size_t at, const char *next)
{
    static const char *const sources[] = {
        [CONFIG_DEFAULT] = "default", [CONFIG_CLUSTER] = "cluster",
        [CONFIG_FILE] = "file",       [CONFIG_ENV] = "env",
        [CONFIG_FLAG] = "flag",
    };
    const struct setting *s = &config_settings[at];
    const struct config_origin *o = &c->origin[at];
    json_t *out = NULL;
    struct buf text;

    buf_init(&text, SETTING_TEXT_MAX);
    if (config_format(c, at, &text) == ERR_OK &&
        buf_add_u8(&text, '\0') == ERR_OK)
        out =
            json_pack("{s:s, s:s, s:o, s:o, s:s, s:s, s:s?, s:s?, s:s}", "name",
                      s->name, "type", setting_type_name(s->type), "value",
                      setting_value(s, (const char *)c + s->offset,
                                    (const char *)text.ptr),
                      "text", json_redacted((const char *)text.ptr), "default",
                      s->initial, "source", sources[o->source], "where",
                      o->where, "next", next, "help", s->help);
    buf_clear(&text);
    return json_merge(out, json_setting_rules(s));
}

/* Runs on the loop, because settings can change while the node runs. */
static void config_run(void *arg)
{
    struct config_job *job = arg;
    const struct node *n = job->job.node;
    const struct node_settings *settings = job->job.daemon->fleet->settings;
    struct config now = *node_settings_now(settings);
    struct saved_limits limits;
    char where[PATH_MAX + 16];

    snprintf(where, sizeof where, "%s/limits", n->data_dir);
    node_limits_get(n, &limits);
    node_limits_show(&limits, where, &now);
    job->items = json_array();
    for (size_t i = 0; i < config_settings_len; i++)
        job->items = json_push(
            job->items, setting(&now, i, node_settings_next(settings, i)));
    snprintf(job->trouble, sizeof job->trouble, "%s",
             node_settings_trouble(settings));
    job_finish(&job->job, ERR_OK);
}

static void config_release(void *arg)
{
    json_decref(((struct config_job *)arg)->items);
}

static void config_answered(struct call *c)
{
    struct config_job *job = c->job;
    json_t *items = job->items;

    job->items = NULL;
    reply_items_object(c,
                       json_pack("{s:o, s:o}", "items", items, "trouble",
                                 json_text(job->trouble)),
                       ITEMS_BY_POSITION);
}

void handle_config(struct call *c)
{
    if (call_job(c, sizeof(struct config_job), config_run, config_release))
        call_run(c, SUBJECT_NODE, config_answered);
}

/* ---- GET /cluster/settings --------------------------------------------------*/

struct shared_job {
    struct http_job job;
    bool may_be_stale; /* the pending read falls back to the local copy */
    void (*on_read)(struct shared_job *job, enum err e);
    /* ---- */
    struct buf entries;
    char etag[ETAG_MAX]; /* "" until a read has succeeded */
};

static consensus_done_fn on_list;

static void read_list(struct shared_job *job, bool is_strong)
{
    const struct consensus_query q = {
        .is_strong = is_strong, .is_list = true, .limit = LIST_MAX};

    consensus_read(node_kv_consensus(job->job.daemon->fleet->kv), &q,
                   slice_of_string(LIST_PREFIX), (struct slice){0},
                   job->may_be_stale ? STALE_AFTER_MS : WRITE_MS, on_list, job);
}

static void on_list(enum err e, const struct consensus_result *r,
                    struct slice entries, void *arg)
{
    struct shared_job *job = arg;

    if (job_finish_early(&job->job, ERR_OK))
        return;
    if (e != ERR_OK && e != ERR_CLOSED && job->may_be_stale) {
        job->may_be_stale = false;
        read_list(job, false);
        return;
    }
    buf_clear(&job->entries);
    buf_init(&job->entries, SIZE_MAX);
    if (e == ERR_OK) {
        etag_of_bytes(entries.len > 0 ? entries.ptr : (const uint8_t *)"",
                      entries.len, job->etag);
        e = buf_add(&job->entries, entries.ptr, entries.len);
    } else {
        kv_describe_missing(job->job.daemon, &job->job.em);
    }
    job->on_read(job, e);
}

/* Prefer the leader's state, so that the ETag is current on every member. */
static void read_latest(struct shared_job *job)
{
    struct consensus_info info;

    consensus_get_info(node_kv_consensus(job->job.daemon->fleet->kv), &info);
    job->may_be_stale = info.has_leader;
    read_list(job, info.has_leader);
}

static void finish_list(struct shared_job *job, enum err e)
{
    job_finish(&job->job, e);
}

static void shared_run(void *arg)
{
    struct shared_job *job = arg;

    job->on_read = finish_list;
    read_latest(job);
}

static void shared_release(void *arg)
{
    buf_clear(&((struct shared_job *)arg)->entries);
}

static void shared_answered(struct call *c)
{
    const struct shared_job *job = c->job;
    struct slice entries = {job->entries.ptr, job->entries.len};
    json_t *items = json_array();
    struct kv_entry e;

    while (job->job.err == ERR_OK && consensus_next_entry(&entries, &e)) {
        char name[SHARED_LABEL_SIZE], label[SHARED_LABEL_SIZE];

        if (slice_equal(e.key, slice_of_string(GUARD_KEY)))
            continue;
        shared_key_parts(e.key, name, label);
        items = json_push(
            items,
            json_pack("{s:s, s:o, s:o, s:o}", "name", name, "label",
                      json_text(label), "value",
                      json_stringn((const char *)e.value.ptr, e.value.len),
                      "revision", json_u64(e.revision)));
    }
    if (job->job.err == ERR_OK) {
        reply_items(c, items, "name label");
        reply_etag(c, job->etag, ETAG_COMPLETE);
        return;
    }
    json_decref(items);
    reply_kv_err(c, &job->job);
}

void handle_shared_settings(struct call *c)
{
    struct shared_job *job =
        call_job(c, sizeof *job, shared_run, shared_release);

    if (job == NULL)
        return;
    job->job.timeout_ms = 2 * WRITE_MS;
    call_run_any(c, shared_answered);
}

/* ---- PATCH /cluster/settings ------------------------------------------------*/

/*     read the list -> predict the effect -> write -> clear own limits -> read the ETag -> await
 *
 * If another change comes between the read and the write, the job begins again. */
struct change_job {
    struct shared_job list; /* the state that the change was checked against */
    struct shared_change *at; /* removals first, as a transaction requires */
    size_t len;
    /* ---- */
    size_t written, writing; /* counts of `at` */
    uint64_t revision;       /* of the last write */
    struct setting_effects effects;
    bool is_refused;
    struct limits_wish limits;
    struct long_poll applied;
};

static bool has_applied(struct long_poll *p)
{
    const struct change_job *job = LIST_ENTRY(p, struct change_job, applied);

    return node_settings_has_read(job->list.job.daemon->fleet->settings,
                                  job->revision);
}

/* The change has succeeded, even if its new ETag cannot be read. */
static void await_applied(struct shared_job *list, enum err e)
{
    struct long_poll *p = &((struct change_job *)list)->applied;

    *p = (struct long_poll){.wait_ms = has_applied(p) ? 0 : APPLY_MS,
                            .is_ready = has_applied};
    job_clear_timeout(&list->job);
    (void)long_poll_start(p, &list->job);
}

static void on_limits_saved(struct limits_wish *w, enum err e)
{
    struct change_job *job = LIST_ENTRY(w, struct change_job, limits);

    if (e != ERR_OK && job_is_open(&job->list.job))
        err_set(&job->list.job.em,
                "the change is in effect, but the former limit returns at the "
                "next start, because the limits could not be saved: %s",
                err_text(e));
    if (job_finish_early(&job->list.job, e == ERR_OK ? e : ERR_IO))
        return;
    job->list.etag[0] = '\0';
    job->list.on_read = await_applied;
    read_latest(&job->list);
}

/* A value for this node alone replaces the one that `firn limits` has set. */
static void clear_own_limits(struct change_job *job)
{
    struct node *n = job->list.job.node;
    struct saved_limits limits;
    bool has_changed = false;

    node_limits_get(n, &limits);
    for (const struct shared_change *it = job->at; it < job->at + job->len;
         it++) {
        bool *is_inherited = limits_find_inherited(
            &limits.inherited, config_settings[it->at].name);

        if (is_inherited != NULL && !*is_inherited && it->must_apply &&
            shared_rank(it->label, &(struct config_texts){0}, &n->key.id) > 0)
            *is_inherited = has_changed = true;
    }
    job->limits.done = on_limits_saved;
    if (has_changed)
        node_limits_set(n, &limits, &job->limits);
    else
        on_limits_saved(&job->limits, ERR_OK);
}

static struct kv_op require_same_guard(const struct shared_job *list)
{
    struct kv_op op = {KV_OP_IF_ABSENT, slice_of_string(GUARD_KEY)};
    struct slice entries = {list->entries.ptr, list->entries.len};
    struct kv_entry e;

    /* The guard sorts before the settings. */
    if (consensus_next_entry(&entries, &e) && slice_equal(e.key, op.key)) {
        op.kind = KV_OP_IF_REVISION;
        op.number = e.revision;
    }
    return op;
}

static consensus_done_fn on_written;

/* One transaction suffices for all settings of a label. Only a long list of `items` needs more. */
static void write_changes(struct change_job *job)
{
    struct kv_txn txn = {.is_own = true};
    struct buf encoded;
    enum err e;

    if (job->written == 0)
        txn.ops[txn.len++] = require_same_guard(&job->list);
    for (job->writing = 0;
         job->written + job->writing < job->len && txn.len + 1 < KV_TXN_OPS_MAX;
         job->writing++) {
        const struct shared_change *it = &job->at[job->written + job->writing];

        txn.ops[txn.len++] = (struct kv_op){
            it->is_removed ? KV_OP_DELETE : KV_OP_PUT, slice_of_string(it->key),
            slice_of_string(it->value)};
    }
    txn.ops[txn.len++] = (struct kv_op){KV_OP_PUT, slice_of_string(GUARD_KEY),
                                        slice_of_string("")};
    buf_init(&encoded, KV_TXN_ENCODED_MAX);
    e = kv_txn_encode(&txn, &encoded);
    if (e == ERR_OK)
        consensus_write(
            node_kv_consensus(job->list.job.daemon->fleet->kv),
            &(struct kv_command){.kind = KV_OWN_TXN,
                                 .value = {encoded.ptr, encoded.len}},
            WRITE_MS, on_written, job);
    else
        job_finish(&job->list.job, e);
    buf_clear(&encoded);
}

static void check_changes(struct shared_job *list, enum err e)
{
    struct change_job *job = (struct change_job *)list;

    /* The read has timed out, so no write was sent. */
    if (e == ERR_TIMEOUT)
        e = ERR_UNREACHABLE;
    if (e == ERR_OK && !job_check(&list->job, list->etag))
        e = ERR_MISMATCH;
    if (e == ERR_OK) {
        e = setting_effects_predict(
            list->job.daemon,
            (struct slice){list->entries.ptr, list->entries.len}, job->at,
            job->len, &job->effects, &list->job.em);
        job->is_refused = e == ERR_REFUSED;
    }
    if (e == ERR_OK)
        write_changes(job);
    else
        job_finish(&list->job, e);
}

static void change_run(void *arg)
{
    struct change_job *job = arg;

    job->list.on_read = check_changes;
    read_list(&job->list, true);
}

static void on_written(enum err e, const struct consensus_result *r,
                       struct slice entries, void *arg)
{
    struct change_job *job = arg;
    struct http_job *base = &job->list.job;

    kv_describe_err(base, e, true);
    if (job_finish_early(base, e == ERR_CONFLICT ? ERR_OK : e))
        return;
    if (e == ERR_CONFLICT) {
        change_run(job);
        return;
    }
    job->revision = r->key_revision;
    job->written += job->writing;
    if (job->written < job->len)
        write_changes(job);
    else
        clear_own_limits(job);
}

static void change_release(void *arg)
{
    struct change_job *job = arg;

    shared_release(job);
    json_decref(job->effects.not_applied);
    free(job->at);
}

/* The JSON values 4 and true are equivalent to the strings "4" and "true". */
static bool read_value(const json_t *v, struct shared_change *out)
{
    size_t size = sizeof out->value;
    int len = 0;

    if (json_is_string(v))
        len = snprintf(out->value, size, "%s", json_string_value(v));
    else if (json_is_integer(v))
        len = snprintf(out->value, size, "%lld", json_integer_value(v));
    else if (json_is_boolean(v))
        len = snprintf(out->value, size, json_is_true(v) ? "true" : "false");
    else
        out->is_removed = json_is_null(v);
    return len < (int)size && (out->is_removed || !json_is_object(v)) &&
           !json_is_array(v) && !json_is_real(v);
}

static bool read_change(struct json_in *in, const char *pointer,
                        const char *name, const json_t *v, const char *label,
                        struct shared_change *out)
{
    struct errmsg em = {0};
    size_t at = config_find(name);

    if (!read_value(v, out)) {
        json_in_refuse_at(
            in, pointer,
            "the value must be a string, an integer, a boolean or null");
        return false;
    }
    if ((out->is_removed && at < config_settings_len
             ? shared_check(name, config_settings[at].initial, &em)
             : shared_normalize(name, out->value, &em)) != ERR_OK) {
        json_in_refuse_at(in, pointer, em.text);
        return false;
    }
    out->at = at;
    snprintf(out->label, sizeof out->label, "%s", label != NULL ? label : "");
    shared_key(name, label, out->key);
    return true;
}

/* A later change of a key replaces an earlier one. `job->at` has space for the change. */
static void insert_change(struct change_job *job,
                          const struct shared_change *it)
{
    size_t kept = 0, place;

    for (size_t i = 0; i < job->len; i++)
        if (strcmp(job->at[i].key, it->key) != 0 && kept++ != i)
            job->at[kept - 1] = job->at[i];
    place = it->is_removed ? 0 : kept;
    memmove(&job->at[place + 1], &job->at[place], (kept - place) * sizeof *it);
    job->at[place] = *it;
    job->len = kept + 1;
}

/* Adds at most two changes to the job. */
static bool add_change(struct json_in *in, const char *pointer,
                       const char *name, const json_t *v, const char *label,
                       struct change_job *job)
{
    char trimmed[SHARED_LABEL_SIZE];
    struct shared_change it = {0};

    snprintf(trimmed, sizeof trimmed, "%s", label != NULL ? label : "");
    label_trim(trimmed);
    if (!read_change(in, pointer, name, v, label != NULL ? trimmed : NULL, &it))
        return false;
    insert_change(job, &it);
    /* A stored key may have the label with its spaces. */
    if (label != NULL && strcmp(label, trimmed) != 0) {
        it.is_removed = true;
        it.value[0] = '\0';
        shared_key(name, label, it.key);
        insert_change(job, &it);
    }
    return true;
}

static bool check_label(struct json_in *in, const char *pointer,
                        const char *label)
{
    if (label == NULL ||
        (strchr(label, '=') != NULL && strlen(label) < SHARED_LABEL_SIZE))
        return true;
    json_in_refuse_at(in, pointer,
                      "the value must be KEY=VALUE, as in node.labels");
    return false;
}

/* Read the list in the form that GET returns. `revision` is read-only. */
static bool read_items(struct json_in *in, json_t *items,
                       struct change_job *job)
{
    job->at = calloc(2 * json_array_size(items) + 1, sizeof *job->at);
    for (size_t i = 0; job->at != NULL && i < json_array_size(items); i++) {
        json_t *value, *label = NULL, *revision;
        const char *name;
        char pointer[32];

        snprintf(pointer, sizeof pointer, "/items/%zu", i);
        if (json_unpack(json_array_get(items, i), "{s:s, s:o, s?o, s?o !}",
                        "name", &name, "value", &value, "label", &label,
                        "revision", &revision) != 0 ||
            (label != NULL && !json_is_null(label) && !json_is_string(label))) {
            json_in_refuse_at(
                in, pointer,
                "an item must have the fields name and value, and "
                "may have label and revision");
            return false;
        }
        if (!check_label(in, pointer, json_string_value(label)) ||
            !add_change(in, pointer, name, value, json_string_value(label),
                        job))
            return false;
    }
    return job->at != NULL;
}

static bool read_changes(struct json_in *in, struct change_job *job)
{
    json_t *values = json_in_any(in, "values"), *v;
    const char *label = json_in_text(in, "label"), *name;
    json_t *items = json_in_array(in, "items");
    char pointer[SHARED_KEY_SIZE];

    if (items != NULL && values == NULL && label == NULL)
        return read_items(in, items, job);
    if (items != NULL)
        json_in_refuse(in, "items",
                       "`items` cannot be combined with `values` or `label`");
    if (!json_is_object(values)) {
        json_in_refuse(
            in, "values",
            "the body must be an object such as {\"log.level\": \"debug\"}");
        return false;
    }
    if (!check_label(in, "/label", label))
        return false;
    job->at = calloc(2 * json_object_size(values) + 1, sizeof *job->at);
    if (job->at == NULL)
        return false;
    json_object_foreach(values, name, v)
    {
        snprintf(pointer, sizeof pointer, "/values/%.200s", name);
        if (!add_change(in, pointer, name, v, label, job))
            return false;
    }
    for (struct shared_change *it = job->at; it < job->at + job->len; it++)
        it->must_apply = !it->is_removed && shared_is_for_one_node(it->label);
    return true;
}

/* Only valid values of settings that can be shared reach the audit log, and none is a secret. */
static void name_changes(struct call *c, const struct change_job *job)
{
    const char *label = job->len > 0 ? job->at[0].label : "";
    char text[sizeof c->audit_change] = "";
    size_t len = 0;

    for (const struct shared_change *it = job->at; it < job->at + job->len;
         it++) {
        const char *name = config_settings[it->at].name;

        if (strcmp(it->label, job->at[0].label) != 0)
            label = "several labels";
        if (len < sizeof text)
            len += (size_t)snprintf(text + len, sizeof text - len, "%s%s%s%s",
                                    len > 0 ? " " : "", name,
                                    it->is_removed ? "" : "=", it->value);
    }
    /* Part of a value would be taken for the value. */
    if (len >= sizeof text) {
        char *last;

        text[sizeof text - sizeof " ..."] = '\0';
        last = strrchr(text, ' ');
        memcpy(last != NULL ? last : strchr(text, '='), " ...", sizeof " ...");
    }
    call_name_object(c, *label != '\0' ? label : "all nodes");
    call_name_change(c, "%s", text);
}

static json_t *list_at_start(const struct change_job *job)
{
    json_t *names = json_array();

    for (size_t i = 0; i < job->len; i++) {
        const struct setting *s = &config_settings[job->at[i].at];

        if (!setting_is_live(s))
            names = json_push(names, json_string(s->name));
    }
    return names;
}

static void change_answered(struct call *c)
{
    const struct change_job *job = c->job;
    const struct http_job *base = &job->list.job;

    if (base->err == ERR_REFUSED && job->is_refused) {
        reply_problem(c, PROBLEM_SETTING_REFUSED, "%s", base->em.text);
    } else if (base->err != ERR_OK) {
        reply_kv_err(c, base);
    } else {
        reply_json(c, 200,
                   json_pack("{s:o, s:O, s:o}", "at_start", list_at_start(job),
                             "not_applied", job->effects.not_applied,
                             "not_applied_count",
                             json_u64(job->effects.not_applied_count)));
        if (job->list.etag[0] != '\0')
            reply_etag(c, job->list.etag, ETAG_COMPLETE);
    }
}

void handle_shared_settings_change(struct call *c)
{
    struct change_job *job =
        call_job(c, sizeof *job, change_run, change_release);
    struct json_in in;
    bool is_good;

    if (job == NULL || !json_in_open(&in, c))
        return;
    is_good = read_changes(&in, job);
    if (!json_in_end(&in))
        return;
    if (!is_good) {
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
        return;
    }
    name_changes(c, job);
    job->list.job.timeout_ms = 3 * WRITE_MS;
    call_run_any(c, change_answered);
}
