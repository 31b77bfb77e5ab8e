/* POST /cluster/members/{id}/labels: changes the key of kv/labels.h. */
#include "server/fleet/kv/labels.h"

#include <stdio.h>
#include <string.h>

#include "images/labels.h"
#include "server/api/cluster/kv.h"
#include "server/api/routes.h"
#include "server/daemon.h"
#include "server/fleet/hosts/hosts.h"
#include "server/fleet/kv/edit.h"
#include "server/fleet/kv/kv.h"
#include "server/fleet/modules.h"
#include "server/http/json.h"
#include "server/http/reply.h"

#define LABELS_RULE                                                            \
    "each label must have a key of 1 to 64 bytes without \"=\", and a value "  \
    "that is null or one line of at most 230 bytes"
#define VALUE_MAX 230

struct labels_job {
    struct http_job job;
    struct node_id id;
    struct buf changes, previous; /* strings; both are lists of changes */
    bool resets;
    struct kv_edit edit;
    /* ---- */
    json_t *result;
};

/* ---- on the loop ----------------------------------------------------------*/

/* The labels are as `previous` says if applying it changes nothing. `stored` has the leader's
 * changes, which this node may lack. ERR_CONFLICT, ERR_NOMEM */
static enum err check_previous(const struct labels_job *j, const char *stored)
{
    struct host h = hosts_get(j->job.daemon->hosts, &j->id);
    struct buf known, current, expected;
    enum err e;

    buf_init(&known, SIZE_MAX);
    buf_init(&current, SIZE_MAX);
    buf_init(&expected, SIZE_MAX);
    e = host_labels(&h, &known);
    if (e == ERR_OK)
        e = label_changes_apply((const char *)known.ptr, stored, false,
                                &current);
    if (e == ERR_OK)
        e = label_changes_apply((const char *)current.ptr,
                                (const char *)j->previous.ptr, false,
                                &expected);
    if (e == ERR_OK &&
        !(labels_have((const char *)current.ptr, (const char *)expected.ptr) &&
          labels_have((const char *)expected.ptr, (const char *)current.ptr)))
        e = ERR_CONFLICT;
    buf_clear(&known);
    buf_clear(&current);
    buf_clear(&expected);
    return e;
}

static enum err merge_changes(struct kv_edit *x, struct slice old,
                              struct buf *out)
{
    const struct labels_job *j = LIST_ENTRY(x, struct labels_job, edit);
    char before[LABEL_CHANGES_MAX + 1] = "";
    enum err e;

    if (!job_is_open(&j->job))
        return ERR_CLOSED;
    if (old.len > 0 && label_changes_are_valid(old))
        memcpy(before, old.ptr, old.len);
    e = check_previous(j, before);
    if (e == ERR_OK)
        e = label_changes_apply(j->resets ? "" : before,
                                (const char *)j->changes.ptr, true, out);
    if (e != ERR_OK)
        return e;
    out->len--;
    return out->len <= LABEL_CHANGES_MAX ? ERR_OK : ERR_INVALID;
}

/* After a reset, only the member knows its labels. */
static json_t *json_labels(const struct labels_job *j, const struct host *h)
{
    json_t *result = NULL;
    struct buf known, labels;

    if (j->resets)
        return json_null();
    buf_init(&known, SIZE_MAX);
    buf_init(&labels, SIZE_MAX);
    /* The local copy of the key may not have this change yet. */
    if (host_labels(h, &known) == ERR_OK &&
        label_changes_apply((const char *)known.ptr,
                            (const char *)j->changes.ptr, false,
                            &labels) == ERR_OK)
        result = labels_to_json((const char *)labels.ptr);
    buf_clear(&known);
    buf_clear(&labels);
    return result;
}

static void on_changed(struct kv_edit *x, enum err e)
{
    struct labels_job *j = LIST_ENTRY(x, struct labels_job, edit);

    if (e == ERR_OK && job_is_open(&j->job)) {
        struct host h = hosts_get(j->job.daemon->hosts, &j->id);

        j->result =
            json_pack("{s:o, s:s, s:b, s:o}", "node", json_node_id(&j->id),
                      "name", h.name, "online", h.presence == HOST_ONLINE,
                      "labels", json_labels(j, &h));
    }
    kv_describe_err(&j->job, e, true);
    job_finish(&j->job, e);
}

static void labels_run(void *arg)
{
    struct labels_job *j = arg;
    struct daemon *d = j->job.daemon;

    j->edit = (struct kv_edit){.edit = merge_changes, .done = on_changed};
    label_keys_format(&j->id, j->edit.key);
    if (d->node->cluster.now == NULL)
        job_finish(&j->job, ERR_UNSUPPORTED);
    else if (!node_is_member(d->node, &j->id))
        job_finish(&j->job, ERR_NOT_FOUND);
    else
        kv_edit_start(&j->edit, node_kv_consensus(d->fleet->kv));
}

static void labels_release(void *arg)
{
    struct labels_job *j = arg;

    buf_clear(&j->changes);
    buf_clear(&j->previous);
    json_decref(j->result);
}

/* ---- http -----------------------------------------------------------------*/

static void reply_no_member(struct call *c)
{
    reply_problem(c, PROBLEM_CLUSTER_NOT_FOUND,
                  "no member has the name or id %.100s", c->args[0]);
}

static void labels_answered(struct call *c)
{
    const struct labels_job *j = c->job;

    if (j->job.err == ERR_OK)
        reply_json(c, 200, json_incref(j->result));
    else if (j->job.err == ERR_NOT_FOUND)
        reply_no_member(c);
    else if (j->job.err == ERR_CONFLICT)
        reply_problem_with(
            c, PROBLEM_PRECONDITION_FAILED,
            json_pack("{s:s}", "hint",
                      "Read the labels again, then repeat the change with "
                      "their values in `previous`."),
            "A label no longer has its value in `previous`.");
    else if (j->job.err == ERR_INVALID)
        reply_invalid(c, "/labels",
                      "the changed labels of a node must not exceed %d bytes",
                      LABEL_CHANGES_MAX);
    else
        reply_kv_err(c, &j->job);
}

static bool add_change(struct buf *out, const char *key, const json_t *value)
{
    if (strpbrk(key, "=\n") != NULL)
        return false;
    if (json_is_null(value))
        return buf_printf(out, "%s\n", key) == ERR_OK;
    return json_is_string(value) && json_string_length(value) <= VALUE_MAX &&
           strchr(json_string_value(value), '\n') == NULL &&
           labels_add(out, key, json_string_value(value)) == ERR_OK;
}

static void read_changes(struct json_in *in, const char *field, struct buf *out)
{
    json_t *labels = json_in_any(in, field), *value;
    bool is_valid = labels == NULL || json_is_object(labels);
    const char *key;

    json_object_foreach(labels, key, value)
    {
        is_valid = is_valid && add_change(out, key, value);
    }
    if (!is_valid ||
        !label_changes_are_valid((struct slice){out->ptr, out->len}) ||
        buf_add_u8(out, '\0') != ERR_OK)
        json_in_refuse(in, field, LABELS_RULE);
}

void handle_member_labels(struct call *c)
{
    struct labels_job *j = call_job(c, sizeof *j, labels_run, labels_release);
    struct json_in in;

    if (j == NULL)
        return;
    j->job.timeout_ms = 0;
    buf_init(&j->changes, LABEL_CHANGES_MAX + 1);
    buf_init(&j->previous, LABEL_CHANGES_MAX + 1);
    if (node_id_parse(c->args[0], &j->id, NULL) != ERR_OK) {
        reply_no_member(c);
    } else if (json_in_open(&in, c)) {
        json_in_flag(&in, "reset", &j->resets);
        read_changes(&in, "labels", &j->changes);
        read_changes(&in, "previous", &j->previous);
        if (json_in_end(&in))
            call_run_any(c, labels_answered);
    }
}
