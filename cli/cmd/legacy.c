/* Needed for nodes up to 0.4.0.
 *
 * Most of this file judges the health of a node without GET /findings. These rules are frozen: new
 * ones belong in server/findings. */
#include "cli/cmd/legacy.h"

#include <ctype.h>
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/units.h"
#include "cli/client/legacy.h"
#include "cli/client/peer.h"
#include "cli/cmd/diag.h"
#include "cli/cmd/doctor.h"
#include "cli/cmd/drain.h"
#include "cli/cmd/nodes.h"
#include "cli/util/human.h"
#include "cli/util/table.h"
#include "cli/util/when.h"

/* ---- the text of GET /metrics ---- */

/* The line after this one; NULL at the end. */
static const char *next_line(const char *line)
{
    const char *end = strchr(line, '\n');

    return end != NULL && end[1] != '\0' ? end + 1 : NULL;
}

/* The value after the name and the labels of a metric. */
static bool read_value(const char *at, double *out)
{
    char *end;
    double v;

    if (*at != ' ')
        return false;
    v = strtod(at + 1, &end);
    if (end == at + 1 || !isfinite(v) ||
        (*end != '\n' && *end != '\0' && *end != ' '))
        return false;
    *out = v;
    return true;
}

bool metrics_find(const char *text, const char *sample, double *out)
{
    size_t len = strlen(sample);

    for (const char *p = text; p != NULL; p = next_line(p)) {
        if (strncmp(p, sample, len) == 0 && p[len] == ' ')
            return read_value(p + len, out);
    }
    return false;
}

/* The end of the labels that begin at `at`; NULL when they do not end in this
 * line. Braces may stand inside quoted values. */
static const char *after_labels(const char *at)
{
    bool is_quoted = false;

    if (*at != '{')
        return at;
    for (at++; *at != '\0' && *at != '\n'; at++) {
        if (*at == '\\' && at[1] != '\0' && at[1] != '\n')
            at++;
        else if (*at == '"')
            is_quoted = !is_quoted;
        else if (*at == '}' && !is_quoted)
            return at + 1;
    }
    return NULL;
}

bool metrics_sum(const char *text, const char *name, double *out)
{
    size_t len = strlen(name);
    double sum = 0, v;
    bool found = false;

    for (const char *p = text; p != NULL; p = next_line(p)) {
        const char *at = p + len;

        if (strncmp(p, name, len) != 0 || (*at != ' ' && *at != '{'))
            continue;
        at = after_labels(at);
        if (at != NULL && read_value(at, &v)) {
            sum += v;
            found = true;
        }
    }
    if (found)
        *out = sum;
    return found;
}

/* ---- firn doctor ---- */

static enum err refuse_stalled(const json_t *image, void *arg)
{
    const json_t *replicas = json_object_get(image, "replicas");
    bool is_stalled =
        api_flag(replicas, "unreadable") ||
        (api_flag(replicas, "short") && api_u64(replicas, "fetching", 0) == 0);

    return !json_is_object(replicas) || is_stalled ? ERR_CONFLICT : ERR_OK;
}

static bool is_shortage_rollout(const struct cli *c)
{
    return pages_hint_all(c, "/api/v1/images", refuse_stalled, NULL);
}

/* The body of an answer of any status, NUL-terminated, for the caller to free;
 * NULL when there was none. */
static char *get_text(struct doctor *d, const char *path)
{
    reply_auto_t reply = {0};
    struct errmsg why = {0};

    if (doctor_get(d, path, &reply, &why) != ERR_OK)
        doctor_say(d, DOCTOR_FAIL, "node", "Run the command again.",
                   "a check was skipped: %.*s", (int)strcspn(why.text, "\n"),
                   why.text);
    else if (reply.body.len > 0)
        return strndup((const char *)reply.body.ptr, reply.body.len);
    return NULL;
}

/* A measurement of the node; false when not known. */
static bool find_metric(const struct doctor *d, const char *sample, double *out)
{
    return d->metrics != NULL && metrics_find(d->metrics, sample, out);
}

static void check_shared_settings(struct doctor *d)
{
    if (*d->settings_error != '\0')
        doctor_say(d, DOCTOR_WARN, "settings",
                   "`firn config ls --shared` lists them; correct them with "
                   "`firn config set` or `firn config rm`.",
                   "a shared setting is not applied: %s", d->settings_error);
}

/* ---- health ---- */

/* Others say more in checks of their own. */
static bool is_told_here(const char *line)
{
    static const char *const degraded[] = {"[!]store ", "[!]keys ",
                                           "[!]identity "};

    for (size_t i = 0; i < sizeof degraded / sizeof *degraded; i++)
        if (strncmp(line, degraded[i], strlen(degraded[i])) == 0)
            return true;
    return strncmp(line, "[-]", 3) == 0 && strncmp(line + 3, "p2p", 3) != 0;
}

struct unreadable_list {
    struct doctor *doctor;
    size_t len;
};

static enum err say_if_unreadable(const json_t *image, void *arg)
{
    enum { LISTED_MAX = 100 };
    struct unreadable_list *list = arg;

    if (!api_flag(json_object_get(image, "replicas"), "unreadable"))
        return ERR_OK;
    if (list->len++ == LISTED_MAX) {
        doctor_say(
            list->doctor, DOCTOR_WARN, "images",
            "`firn images ls --json` marks each one with replicas.unreadable.",
            "more versions are unreadable");
        return ERR_LIMIT;
    }
    doctor_say(list->doctor, DOCTOR_WARN, "images", NULL, "%s:%s is unreadable",
               api_str(image, "name"), api_str(image, "version"));
    return ERR_OK;
}

static void check_health(struct doctor *d)
{
    static const char images[] = "[!]images degraded: ";
    char *text = get_text(d, "/readyz?verbose"), *rest = text, *line;
    size_t failing = 0;

    if (text == NULL)
        return;
    while ((line = strsep(&rest, "\n")) != NULL) {
        bool is_short = strncmp(line, images, strlen(images)) == 0;

        if (is_short && term_is_tty(stdout) && !d->c->json &&
            is_shortage_rollout(d->c)) {
            doctor_say(d, DOCTOR_OK, "images", NULL, "a rollout is running: %s",
                       line + strlen(images));
        } else if (is_short) {
            failing++;
            doctor_say(d, DOCTOR_WARN, "images",
                       "`firn images copies NAME:VERSION` shows which nodes "
                       "have a replica, and why the others have none.",
                       "%s", line + strlen(images));
            /* The node names only the first few. */
            if (strstr(line, " more have no replica online") != NULL)
                (void)doctor_walk(d, "/api/v1/images", say_if_unreadable,
                                  &(struct unreadable_list){.doctor = d});
        }
        if (!is_told_here(line))
            continue;
        failing++;
        doctor_say(d, line[1] == '-' ? DOCTOR_FAIL : DOCTOR_WARN, "health",
                   "`firn logs` shows the details.", "%s", line + 3);
    }
    free(text);
    if (failing == 0)
        doctor_say(d, DOCTOR_OK, "health", NULL, "all components work");
}

/* ---- http ---- */

/* Can others reach this address? */
static bool is_open(const char *text)
{
    struct addr a;

    return addr_parse(text, &a, NULL) == ERR_OK && !addr_is_loopback(&a);
}

static void say_not_bound(struct doctor *d, const char *check,
                          const char *setting, const json_t *list)
{
    char hint[160];
    const json_t *v;
    size_t i;

    snprintf(hint, sizeof hint,
             "Another program may use that port (check with `ss -lntup`), or "
             "this machine does not have that address: see %s.",
             setting);
    json_array_foreach(list, i, v)
    {
        if (json_is_string(v))
            doctor_say(d, DOCTOR_WARN, check, hint, "not bound: %s",
                       json_string_value(v));
    }
}

enum { EXPIRY_DAYS = 14 };

static void check_certificate(struct doctor *d)
{
    const json_t *cert = json_object_get(d->node, "http_certificate");
    const char *problem = api_str(cert, "problem");
    const char *expires = api_str(cert, "expires");
    uint64_t expires_ms, now = clock_wall_ms();

    if (*problem != '\0')
        doctor_say(d, DOCTOR_FAIL, "tls",
                   "Put a valid certificate and its key into the files named "
                   "by http.tls_cert and http.tls_key; the node reloads them "
                   "automatically.",
                   "http.tls_cert has changed and cannot be used: %s", problem);
    if (!when_parse(expires, &expires_ms))
        return;
    if (expires_ms <= now)
        doctor_say(d, DOCTOR_FAIL, "tls",
                   "Renew the certificate in the files named by http.tls_cert "
                   "and http.tls_key.",
                   "the certificate expired at %s", expires);
    else if (expires_ms - now < EXPIRY_DAYS * UINT64_C(86400000))
        doctor_say(d, DOCTOR_WARN, "tls",
                   "Renew the certificate in the files named by http.tls_cert "
                   "and http.tls_key.",
                   "the certificate expires at %s", expires);
    else if (*problem == '\0')
        doctor_say(d, DOCTOR_OK, "tls", NULL,
                   "the certificate for TLS is valid until %s", expires);
}

static void check_http(struct doctor *d)
{
    const json_t *list = json_object_get(d->node, "http_listening"), *v;
    bool needs_token = api_flag(d->node, "http_protected");
    size_t i, open = 0;

    if (!json_is_array(list))
        return;
    json_array_foreach(list, i, v)
    {
        const char *text = json_string_value(v);

        if (text == NULL || !is_open(text))
            continue;
        open++;
        if (needs_token)
            continue;
        doctor_say(d, DOCTOR_WARN, "http",
                   "Anyone who can reach this address has full control: set "
                   "http.insecure=false, or set a password with `firn passwd`.",
                   "%s can be reached by others, who can read, add and delete "
                   "everything",
                   text);
    }
    if (open == 0)
        doctor_say(d, DOCTOR_OK, "http", NULL,
                   "only this machine can reach the HTTP interface");
    else if (needs_token)
        doctor_say(d, DOCTOR_OK, "http", NULL,
                   "other machines need a token for the HTTP interface");
    say_not_bound(d, "http", "http.listen",
                  json_object_get(d->node, "http_not_bound"));
    check_certificate(d);
}

/* ---- clock ---- */

enum { CLOCK_LIMIT_MS = 5000, DATE_STEP_MS = 1000 };

/* The least that explains what was seen: the node read its clock between our
 * asking and its answering, and cut it to a second. */
static int64_t offset_ms(const struct doctor *d, uint64_t theirs_ms)
{
    int64_t theirs = (int64_t)theirs_ms;
    int64_t least = theirs - (int64_t)d->answered_ms;
    int64_t most = theirs + DATE_STEP_MS - (int64_t)d->asked_ms;

    if (least > 0)
        return least;
    return most < 0 ? most : 0;
}

static void check_clock(struct doctor *d)
{
    uint64_t theirs;
    int64_t off;

    if (!when_parse_http(d->date, &theirs))
        return;
    off = offset_ms(d, theirs);
    if (llabs(off) < CLOCK_LIMIT_MS)
        doctor_say(d, DOCTOR_OK, "clock", NULL,
                   "the node's clock agrees with this machine's clock");
    else
        doctor_say(d, DOCTOR_WARN, "clock",
                   "Synchronize both clocks with NTP, so that timestamps from "
                   "different nodes can be compared.",
                   "the node's clock is %.1f s %s this machine's clock",
                   (double)llabs(off) / 1000, off > 0 ? "ahead of" : "behind");
}

/* ---- disk, files, data ---- */

static void check_disk(struct doctor *d)
{
    static const char hint[] =
        "Remove files with `firn rm`, or move data_dir to a larger disk.";
    const double mib = 1024.0 * 1024;
    enum doctor_verdict verdict = DOCTOR_OK;
    double left, size;
    char text[HUMAN_SIZE];

    if (!find_metric(d, "firn_disk_free_bytes", &left) || left < 0 ||
        !find_metric(d, "firn_disk_size_bytes", &size))
        return;
    if (left < 100 * mib)
        verdict = DOCTOR_FAIL;
    else if (left < 1024 * mib || left < size / 20)
        verdict = DOCTOR_WARN;
    human_size((uint64_t)left, text);
    doctor_say(d, verdict, "disk", verdict == DOCTOR_OK ? NULL : hint,
               "%s free, %.0f%% of the disk is left at %s", text,
               size > 0 ? left * 100 / size : 0, d->data_dir);
}

static void check_files(struct doctor *d)
{
    static const char hint[] = "Raise the limit with LimitNOFILE= in the "
                               "systemd unit, or with `ulimit -Hn`.";
    double max, open;

    if (!find_metric(d, "process_max_fds", &max) ||
        !find_metric(d, "process_open_fds", &open))
        return;
    if (open > max * 0.9)
        doctor_say(d, DOCTOR_FAIL, "files", hint,
                   "%.0f of %.0f file descriptors are in use", open, max);
    else if (max < 4096 || open > max * 0.7)
        doctor_say(d, DOCTOR_WARN, "files", hint,
                   "%.0f of %.0f file descriptors are in use; each "
                   "connection and each open blob takes one",
                   open, max);
    else
        doctor_say(d, DOCTOR_OK, "files", NULL,
                   "%.0f of %.0f file descriptors are in use", open, max);
}

static void check_data(struct doctor *d)
{
    double damaged;

    if (d->metrics == NULL ||
        !metrics_sum(d->metrics, "firn_store_damaged_groups_total", &damaged))
        return;
    if (damaged > 0)
        doctor_say(d, DOCTOR_WARN, "data",
                   "The disk may be failing: check the kernel log, then run "
                   "`firn ls -q | xargs firn verify`.",
                   "%.0f %s on the disk did not match %s hash", damaged,
                   damaged < 2 ? "piece of a blob" : "pieces of blobs",
                   damaged < 2 ? "its" : "their");
    else
        doctor_say(d, DOCTOR_OK, "data", NULL,
                   "no damaged data was read since the node started");
}

/* ---- background work ---- */

enum { RECENT_MS = 10 * 60 * 1000 };

/* Did it fail lately? What is long over needs no doctor, and a time yet to come
 * is one of a clock that was wrong. */
static bool fails_now(const struct doctor *d, const json_t *task)
{
    uint64_t at;

    return when_parse(api_str(task, "last_error_at"), &at) &&
           at <= d->answered_ms && d->answered_ms - at < RECENT_MS;
}

static void check_tasks(struct doctor *d)
{
    const json_t *items, *task;
    json_auto_t *v = doctor_query(d, "/api/v1/diag/tasks");
    size_t i, failing = 0;

    if (v == NULL)
        return;
    items = json_object_get(v, "items");
    json_array_foreach(items, i, task)
    {
        if (!fails_now(d, task))
            continue;
        failing++;
        doctor_say(
            d, DOCTOR_WARN, "tasks",
            strcmp(api_str(task, "name"), "transfers") == 0
                ? "The node retries only replicas; start a failed import or "
                  "download again. `firn diag` lists the latest errors."
                : "The node retries the task automatically; `firn diag` lists "
                  "the latest errors.",
            "%s failed recently (%" PRIu64 " of %" PRIu64 " times): %s",
            api_str(task, "name"), api_u64(task, "errors", 0),
            api_u64(task, "runs", 0), api_str(task, "last_error"));
    }
    if (failing == 0)
        doctor_say(d, DOCTOR_OK, "tasks", NULL,
                   "no background task failed in the last ten minutes");
}

/* Prints nothing for a node that has no log holder and no problem. */
static void check_logs(struct doctor *d)
{
    json_auto_t *v = doctor_query(d, "/api/v1/log-shipping");
    size_t holders;

    if (v == NULL)
        return;
    holders = json_array_size(json_object_get(v, "holders"));
    if (*api_str(v, "disk_error") != '\0')
        doctor_say(d, DOCTOR_WARN, "logs",
                   "Check the free space and the folder `logs` in the data "
                   "directory.",
                   "the log cannot be written to disk: %s",
                   api_str(v, "disk_error"));
    if (*api_str(v, "error") != '\0')
        doctor_say(d, DOCTOR_WARN, "logs", "Run `firn doctor` on that member.",
                   "%s", api_str(v, "error"));
    else if (holders > 0)
        doctor_say(d, DOCTOR_OK, "logs", NULL, "lines are shipped to %zu %s",
                   holders, holders == 1 ? "member" : "members");
}

/* ---- checks of the network and of peers ---- */

/* The texts of a list, joined by commas. */
static void join(const json_t *list, char *out, size_t cap)
{
    const json_t *v;
    size_t i, used = 0;

    out[0] = '\0';
    json_array_foreach(list, i, v)
    {
        const char *text = json_string_value(v);

        if (text == NULL || used + strlen(text) + 3 > cap)
            continue;
        used += (size_t)snprintf(out + used, cap - used, "%s%s",
                                 used > 0 ? ", " : "", text);
    }
}

/* ---- sockets ------------------------------------------------------------*/

static void say_sockets(struct doctor *d, const json_t *p2p)
{
    const json_t *missing = json_object_get(p2p, "not_bound"), *v;
    char text[300];
    size_t i;

    join(json_object_get(p2p, "listening"), text, sizeof text);
    if (*text == '\0')
        doctor_say(d, DOCTOR_FAIL, "p2p", "Check p2p.listen.",
                   "no UDP socket is bound");
    else
        doctor_say(d, DOCTOR_OK, "p2p", NULL, "bound to UDP %s", text);
    json_array_foreach(missing, i, v)
    {
        if (json_is_string(v))
            doctor_say(
                d, DOCTOR_WARN, "p2p",
                "Another program may use that port (check with `ss -lnup`), or "
                "this machine does not have that address: see p2p.listen.",
                "not bound: %s", json_string_value(v));
    }
}

static void doctor_p2p(struct doctor *d)
{
    const json_t *p2p = json_object_get(d->node, "p2p");
    const char *state = api_str(p2p, "state");

    if (!json_is_object(p2p))
        return;
    if (strcmp(state, "running") == 0)
        say_sockets(d, p2p);
    else if (strcmp(state, "disabled") == 0)
        doctor_say(d, DOCTOR_OK, "p2p", NULL,
                   "disabled by p2p.enabled; the node only serves HTTP");
    else if (strcmp(state, "stopped") == 0)
        doctor_say(d, DOCTOR_WARN, "p2p",
                   "Start peer-to-peer networking in the dashboard, or restart "
                   "the node.",
                   "stopped by request; other nodes cannot reach this one");
    else
        doctor_say(d, DOCTOR_FAIL, "p2p",
                   "Another program may use the port (check with `ss -lnup`): "
                   "see p2p.listen. The node retries automatically.",
                   "not running: %s", api_str(p2p, "error"));
}

static void check_proxy(struct doctor *d)
{
    const char *error = api_str(json_object_get(d->node, "p2p"), "proxy_error");

    if (*error != '\0')
        doctor_say(d, DOCTOR_WARN, "proxy",
                   "Check the proxy in the environment of firnd, or list the "
                   "other nodes in no_proxy.",
                   "the node cannot connect to other nodes by HTTPS: %s",
                   error);
}

/* `firn access` overrides the setting, but only an admin may read its rule. */
static bool is_open_to_anyone(struct doctor *d)
{
    const char *rule = doctor_setting(d, "access.peers");
    json_auto_t *access = doctor_query(d, "/api/v1/access");
    bool is_open;

    if (access != NULL)
        is_open = strcmp(api_str(access, "peers"), "anyone") == 0;
    else
        is_open = *rule == '\0' || strcmp(rule, "anyone") == 0;
    return is_open;
}

static void say_offline(struct doctor *d)
{
    json_t *nodes = doctor_query(d, "/api/v1/nodes"), *items;
    char names[NODES_NAMES_SIZE];
    size_t offline;

    if (nodes == NULL)
        return;
    items = json_object_get(nodes, "items");
    offline = nodes_name_offline(items, names);
    if (offline > 0)
        doctor_say(d, DOCTOR_WARN, "cluster",
                   "`firn nodes` shows when they were last seen. Start them, "
                   "or remove them with `firn cluster remove`.",
                   "%zu of %zu members %s offline: %s", offline,
                   json_array_size(items), offline == 1 ? "is" : "are", names);
    json_decref(nodes);
}

static void say_member(struct doctor *d, const json_t *cluster)
{
    doctor_say(d, DOCTOR_OK, "cluster", NULL, "member of %s",
               api_str(cluster, "name"));
    if (*api_str(cluster, "split") != '\0')
        doctor_say(d, DOCTOR_WARN, "cluster", NULL, "%s",
                   api_str(cluster, "split"));
    if (strcmp(doctor_setting(d, "cluster.bootstrap"), "true") == 0)
        doctor_say(
            d, DOCTOR_WARN, "cluster",
            "Remove the setting and restart the node. With it, a founder "
            "that loses its data may create a second cluster.",
            "cluster.bootstrap is still set, although the cluster exists");
    say_offline(d);
}

static void doctor_cluster(struct doctor *d)
{
    const json_t *cluster = json_object_get(d->node, "cluster");
    const char *state = api_str(cluster, "state");
    const char *reason = api_waiting_reason(cluster);

    if (reason != NULL)
        doctor_say(d, DOCTOR_WARN, "cluster",
                   "The node keeps trying to join the cluster in its settings.",
                   "not joined: %s", reason);
    else if (strcmp(state, "none") == 0)
        doctor_say(d, DOCTOR_WARN, "cluster",
                   "`firn cluster new` creates a cluster and prints the "
                   "command that other nodes run to join.",
                   "this node is not in a cluster: any node on the local "
                   "network may write the "
                   "shared documents");
    else if (strcmp(state, "removed") == 0)
        doctor_say(d, DOCTOR_FAIL, "cluster",
                   "On a member, `firn cluster invite` prints the command with "
                   "which this node can rejoin.",
                   "this node was removed from the cluster %s",
                   api_str(cluster, "name"));
    else if (strcmp(state, "secret") == 0 && is_open_to_anyone(d))
        doctor_say(
            d, DOCTOR_WARN, "cluster",
            strcmp(doctor_setting(d, "access.peers"), "members") == 0
                ? "Run `firn access members`: a stored rule overrides "
                  "access.peers."
                : "Set access.peers to members, or run `firn access members`.",
            "cluster.secret does not protect files: a non-member that "
            "knows a hash can download the file");
    else if (strcmp(state, "member") == 0)
        say_member(d, cluster);
}

/* ---- addresses ----------------------------------------------------------*/

static bool is_loopback(const char *text)
{
    struct addr a;

    return text == NULL || addr_parse(text, &a, NULL) != ERR_OK ||
           addr_is_loopback(&a);
}

static void say_own(struct doctor *d, const json_t *own)
{
    const json_t *v;
    size_t i, outside = 0;
    char text[400];

    json_array_foreach(own, i, v)
    {
        outside += !is_loopback(json_string_value(v));
    }
    join(own, text, sizeof text);
    if (outside > 0)
        doctor_say(d, DOCTOR_OK, "addresses", NULL, "%s", text);
    else
        doctor_say(d, DOCTOR_WARN, "addresses",
                   "Check that a network is up (`ip addr`) and that p2p.listen "
                   "is not limited to a loopback address.",
                   "no other machine can reach this node: %s",
                   *text != '\0' ? text : "it has no address");
}

static bool is_among(const json_t *list, const char *text)
{
    const json_t *v;
    size_t i;

    json_array_foreach(list, i, v)
    {
        const char *have = json_string_value(v);

        if (have != NULL && strcmp(have, text) == 0)
            return true;
    }
    return false;
}

static const char forward_port[] =
    "If possible, forward the UDP port of p2p.listen from the router to this "
    "machine, so that all nodes can reach this node directly.";

/* The addresses at which peers see this node, and which it does not have: they belong to a
 * router between them. Another port for each peer makes a direct way to nodes behind other
 * routers impossible, unless those are less strict. */
static void say_observed(struct doctor *d, const json_t *own,
                         const json_t *observed)
{
    const json_t *v;
    size_t i, foreign = 0, ports = 0;
    struct addr first, a;
    char text[ADDR_TEXT_SIZE];

    json_array_foreach(observed, i, v)
    {
        if (is_loopback(json_string_value(v)) ||
            is_among(own, json_string_value(v)) ||
            addr_parse(json_string_value(v), &a, NULL) != ERR_OK)
            continue;
        if (foreign++ == 0)
            first = a;
        addr_set_port(&a, addr_port(&first));
        ports += addr_equal(&first, &a);
    }
    if (foreign > 0)
        addr_format(&first, text);
    if (ports > 1)
        doctor_say(d, DOCTOR_WARN, "nat", forward_port,
                   "behind a router that gives each connection a different "
                   "port (symmetric NAT), at %s and %zu more; many other nodes "
                   "behind routers can be reached only through a relay",
                   text, ports - 1);
    else if (foreign > 0 &&
             strcmp(api_str(json_object_get(d->node, "cluster"), "state"),
                    "member") == 0)
        doctor_say(
            d, DOCTOR_OK, "nat", NULL,
            "behind a router (NAT), at %s; nodes of the cluster connect "
            "directly after a node that both can reach has introduced them",
            text);
    else if (foreign > 0)
        doctor_say(d, DOCTOR_WARN, "nat", forward_port,
                   "behind a router (NAT): peers see this node at %s, which is "
                   "not one of its own addresses. This node can connect to "
                   "nodes beyond the router, but they cannot connect to it",
                   text);
    else if (json_array_size(observed) > 0)
        doctor_say(d, DOCTOR_OK, "nat", NULL,
                   "peers see this node at its own addresses");
}

static void doctor_addresses(struct doctor *d)
{
    const json_t *own = json_object_get(d->node, "addresses");

    if (!doctor_has_p2p(d))
        return;
    say_own(d, own);
    say_observed(d, own, json_object_get(d->node, "observed_addresses"));
}

/* ---- discovery ----------------------------------------------------------*/

/* The advice for a source that fails without a hint of its own. */
static const char *source_hint(const char *name)
{
    if (strcmp(name, "mdns") == 0)
        return "Install and start avahi-daemon (`systemctl start "
               "avahi-daemon`), or set discovery.mdns.enabled=false.";
    if (strcmp(name, "lan") == 0)
        return "LAN discovery needs a network with multicast. To disable it, "
               "set discovery.lan.enabled=false.";
    if (strcmp(name, "dns") == 0)
        return "Check discovery.dns.domains and discovery.dns.servers.";
    if (strcmp(name, "dht") == 0)
        return "The DHT needs outgoing UDP over IPv4. To disable it, set "
               "discovery.dht.enabled=false.";
    return strcmp(name, "static") == 0 ? "Check discovery.static." : NULL;
}

static void say_source(struct doctor *d, const json_t *v)
{
    const char *name = api_str(v, "name"), *state = api_str(v, "state");
    const char *error = api_str(v, "error");
    size_t seen = json_array_size(json_object_get(v, "sightings"));
    bool is_out = api_flag(v, "announced");

    if (strcmp(state, "failed") == 0)
        doctor_say(d, DOCTOR_WARN, name, source_hint(name), "failed: %s",
                   error);
    else if (strcmp(state, "off") == 0 && strcmp(name, "mdns") == 0 &&
             api_flag(v, "enabled"))
        doctor_say(d, DOCTOR_OK, name, NULL,
                   "off until avahi-daemon runs; it is optional");
    else if (strcmp(state, "off") == 0)
        doctor_say(d, DOCTOR_OK, name, NULL,
                   api_flag(v, "enabled") ? "not started"
                                          : "disabled by the settings");
    else if (*error != '\0')
        doctor_say(d, DOCTOR_WARN, name, source_hint(name),
                   "%s; last error: %s", state, error);
    else
        doctor_say(d, DOCTOR_OK, name, NULL, "%s, sees %zu node%s%s", state,
                   seen, seen == 1 ? "" : "s",
                   is_out ? ", announces this node" : "");
}

static void doctor_discovery(struct doctor *d)
{
    const json_t *sources, *source;
    json_auto_t *v = NULL;
    size_t i;

    if (doctor_has_p2p(d))
        v = doctor_query(d, "/api/v1/discovery");
    sources = json_object_get(v, "sources");
    json_array_foreach(sources, i, source)
    {
        say_source(d, source);
    }
}

/* ---- peers --------------------------------------------------------------*/

struct census {
    struct doctor *d;
    size_t known, connected, failed, relayed;
    json_t *reasons; /* text: how often */
};

/* "192.0.2.7:8421: no answer" is no answer, wherever it was. */
static const char *without_address(const char *text)
{
    const char *end = strstr(text, ": ");
    char head[ADDR_TEXT_SIZE];
    struct addr a;

    if (end == NULL || (size_t)(end - text) >= sizeof head)
        return text;
    snprintf(head, sizeof head, "%.*s", (int)(end - text), text);
    return addr_parse(head, &a, NULL) == ERR_OK ? end + 2 : text;
}

static const char new_identity[] = "One node is a clone of the other. Stop "
                                   "one, run `firnd --new-identity` with its "
                                   "settings, and start it again.";

static void say_clones(struct doctor *d, const struct peer_view *p,
                       const json_t *v)
{
    char label[PEER_LABEL_SIZE], clones[128];

    if (!peer_clones(v, clones, sizeof clones))
        return;
    peer_label(p, label);
    doctor_say(d, DOCTOR_WARN, "peers", new_identity,
               "two nodes have the key of %s: at %s", label, clones);
}

static enum err on_peer(const json_t *v, void *arg)
{
    struct census *n = arg;
    struct peer_view p;
    const char *why;

    peer_read(v, &p);
    say_clones(n->d, &p, v);
    n->known++;
    n->connected += strcmp(p.state, "connected") == 0;
    n->relayed +=
        strcmp(api_str(json_object_get(v, "path"), "kind"), "relay") == 0;
    if (strcmp(p.state, "failed") != 0)
        return ERR_OK;
    n->failed++;
    why = without_address(p.last_error);
    (void)json_object_set_new(
        n->reasons, why,
        json_integer((json_int_t)api_u64(n->reasons, why, 0) + 1));
    return ERR_OK;
}

static const char *most_common(json_t *reasons, json_int_t *times)
{
    const char *text, *best = "";
    const json_t *v;

    *times = 0;
    json_object_foreach(reasons, text, v)
    {
        if (json_integer_value(v) <= *times)
            continue;
        *times = json_integer_value(v);
        best = text;
    }
    return best;
}

static void say_census(struct doctor *d, const struct census *n)
{
    json_int_t times;
    const char *why = most_common(n->reasons, &times);

    if (n->known == 0)
        doctor_say(d, DOCTOR_WARN, "peers",
                   "Run `firn node` on another node to see its id and address. "
                   "Then run `firn connect ID@IP:PORT` here, or add that node "
                   "to discovery.static.",
                   "no other node was found");
    else if (n->connected == 0)
        doctor_say(d, DOCTOR_WARN, "peers",
                   "Check that the peers are running, and that no firewall "
                   "blocks UDP in either direction. `sudo firn doctor` checks "
                   "the firewall of the machine on which it runs.",
                   "none of %zu known peers is connected", n->known);
    else
        doctor_say(d, DOCTOR_OK, "peers", NULL,
                   "%zu of %zu known peers are connected", n->connected,
                   n->known);
    if (n->relayed > 0)
        doctor_say(d, DOCTOR_WARN, "peers",
                   "`firn ping PEER` prints the path. A relayed path is only "
                   "as fast as its slowest node.",
                   "the path to %zu of the peers leads through other nodes",
                   n->relayed);
    if (n->failed > 0)
        doctor_say(d, DOCTOR_WARN, "peers",
                   "`firn peers --state failed` lists these peers, and `firn "
                   "disconnect PEER` forgets a peer.",
                   "%zu of the peers cannot be reached; the most frequent "
                   "error (count: %lld): %s",
                   n->failed, (long long)times, why);
}

static void say_own_clone(struct doctor *d)
{
    const json_t *at = json_object_get(d->node, "clones");

    if (json_array_size(at) > 0)
        doctor_say(d, DOCTOR_FAIL, "identity", new_identity,
                   "another node, at %s, has the same key as this one",
                   json_string_value(json_array_get(at, 0)));
}

static void doctor_peers(struct doctor *d)
{
    struct census n = {.d = d, .reasons = json_object()};

    if (!doctor_has_p2p(d) || n.reasons == NULL) {
        json_decref(n.reasons);
        return;
    }
    say_own_clone(d);
    if (doctor_walk(d, "/api/v1/peers", on_peer, &n))
        say_census(d, &n);
    json_decref(n.reasons);
}

/* ---- services ---- */

static void check_services(struct doctor *d)
{
    size_t i, names = 0, warnings = 0;
    const json_t *items, *offer;
    bool is_online = false;
    json_auto_t *v = doctor_query(d, "/api/v1/services");

    if (v == NULL)
        return;
    items = json_object_get(v, "items");
    json_array_foreach(items, i, offer)
    {
        const char *name = api_str(offer, "name");

        is_online |= api_flag(offer, "online");
        /* The list is sorted by name. */
        if (strcmp(name, api_str(json_array_get(items, i + 1), "name")) == 0)
            continue;
        if (!is_online)
            doctor_say(d, DOCTOR_WARN, "services",
                       "`firn services ls` names the members.",
                       "only offline members offer %s", name);
        warnings += !is_online;
        names++;
        is_online = false;
    }
    if (names > 0 && warnings == 0 && !d->has_broken_service)
        doctor_say(d, DOCTOR_OK, "services", NULL,
                   "an online member offers each service (%zu)", names);
}

/* ---- configurations -----------------------------------------------------*/

/* A follower that runs applies a revision within seconds, unless the download or a command is slow. */
#define FOLLOWER_LATE_MS 60000

/* Returns whether a follower on an online node is late with the current revision of `config`. */
static bool check_late_followers(struct doctor *d, const json_t *config)
{
    const char *name = api_str(config, "name");
    const json_t *item, *first = NULL;
    path_auto_t p = {0};
    uint64_t published_ms;
    json_auto_t *list = NULL;
    size_t i, late = 0;

    if (api_u64(json_object_get(config, "followers"), "pending", 0) == 0 ||
        !when_parse(api_str(config, "published"), &published_ms) ||
        clock_wall_ms() < published_ms + FOLLOWER_LATE_MS)
        return false;
    path_start(&p, "/api/v1/configs/");
    path_segment(&p, name);
    path_fixed(&p, "/followers");
    list = doctor_query(d, path_text(&p));
    json_array_foreach(json_object_get(list, "items"), i, item)
    {
        if (strcmp(api_str(item, "state"), "pending") == 0 &&
            !api_flag(item, "once") && late++ == 0)
            first = item;
    }
    if (first != NULL)
        doctor_say(d, DOCTOR_WARN, "configs",
                   "Start each follower that `firn publish --status NAME` "
                   "lists as pending, or remove it with `firn publish --forget "
                   "NAME NODE`.",
                   "the current revision of %s has not reached %zu of its "
                   "followers on online nodes, such as %s:%s",
                   name, late,
                   api_str(first, *api_str(first, "node_name") != '\0'
                                      ? "node_name"
                                      : "node"),
                   api_str(first, "path"));
    return late > 0;
}

static void check_configs(struct doctor *d)
{
    size_t i, warnings = 0;
    const json_t *items, *item;
    json_auto_t *v = doctor_query(d, "/api/v1/configs?allow_stale=true");

    if (v == NULL)
        return;
    items = json_object_get(v, "items");
    json_array_foreach(items, i, item)
    {
        uint64_t failed =
            api_u64(json_object_get(item, "followers"), "failed", 0);
        uint64_t replicas = api_u64(item, "replicas", 0);
        uint64_t wanted = api_u64(item, "replicas_wanted", 0);

        if (failed > 0)
            doctor_say(d, DOCTOR_WARN, "configs",
                       "`firn publish --status NAME` shows the reason.",
                       "the current revision of %s failed on %" PRIu64
                       " of its followers",
                       api_str(item, "name"), failed);
        if (replicas < wanted)
            doctor_say(d, DOCTOR_WARN, "configs",
                       "Start the offline members, or check their free space "
                       "and access.peers.",
                       "%s has %" PRIu64 " of %" PRIu64 " replicas",
                       api_str(item, "name"), replicas, wanted);
        warnings +=
            check_late_followers(d, item) || failed > 0 || replicas < wanted;
    }
    if (i > 0 && warnings == 0)
        doctor_say(d, DOCTOR_OK, "configs", NULL,
                   "each configuration (%zu) has its replicas, and no follower "
                   "has failed",
                   i);
}

/* ---- signing ---- */

/* Signing is optional, so neither state is a problem. The check is not named "signing", because
 * scripts take "ok signing" to mean that the node is protected. */
static void say_signatures(struct doctor *d, bool is_verifying)
{
    if (is_verifying)
        doctor_say(d, DOCTOR_OK, "signatures", NULL,
                   "the node verifies signatures, for the names that `firn "
                   "publisher ls` lists");
    else
        doctor_say(d, DOCTOR_OK, "signatures", NULL,
                   "the node does not verify signatures, because "
                   "trust.publishers is not set");
}

static void check_trust(struct doctor *d)
{
    json_auto_t *v = doctor_query(d, "/api/v1/trust");
    size_t publishers;

    if (strstr(d->c->problem, "not_found") != NULL)
        doctor_say(d, DOCTOR_OK, "signatures", NULL,
                   "the node does not verify signatures, because that needs "
                   "firnd 0.4.0 or later");
    if (v == NULL)
        return;
    publishers = json_array_size(json_object_get(v, "publishers"));
    say_signatures(d, publishers > 0);
    if (*api_str(v, "counters_error") != '\0')
        doctor_say(d, DOCTOR_FAIL, "signing",
                   "Free space on the disk of the data directory before you "
                   "restart the node.",
                   "the counters of signed statements cannot be saved: %s",
                   api_str(v, "counters_error"));
    if (api_u64(v, "refused", 0) > 0)
        doctor_say(d, DOCTOR_WARN, "signing",
                   "`firn publisher refusals` shows the reasons.",
                   "the node refuses versions, channels or configurations "
                   "(%" PRIu64 ")",
                   api_u64(v, "refused", 0));
    else if (publishers > 0)
        doctor_say(d, DOCTOR_OK, "signing", NULL,
                   "the node trusts publishers (%zu), and refuses nothing",
                   publishers);
}

/* ---- the space of the members ---- */

static void check_full_members(struct doctor *d)
{
    json_auto_t *v = doctor_query(d, "/api/v1/nodes");
    const json_t *node;
    size_t i;

    if (v == NULL)
        return;
    json_array_foreach(json_object_get(v, "items"), i, node)
    {
        if (strcmp(api_str(node, "state"), "online") == 0 &&
            api_u64(node, "free_bytes", 1) == 0)
            doctor_say(d, DOCTOR_WARN, "replicas",
                       "Free disk space on that node, or raise its "
                       "store.quota.",
                       "%s has no free space, so it takes no new replicas",
                       api_str(node, "name"));
    }
}

/* ---- sites ---- */

/* Append as in "4 images (a:1, b:1, c:1, ...)", unless the count is 0. */
static void append_lost(struct errmsg *cost, const json_t *lost,
                        const char *noun)
{
    const json_t *names = json_object_get(lost, "names");
    uint64_t count = api_u64(lost, "count", 0);
    char list[160];

    if (count == 0)
        return;
    join(names, list, sizeof list);
    err_append(cost, "%s%" PRIu64 " %s%s (%s%s)",
               *cost->text != '\0' ? " and " : "", count, noun,
               count == 1 ? "" : "s", list,
               count > json_array_size(names) ? ", ..." : "");
}

/* Returns whether the loss of the site would cost anything. */
static bool say_site(struct doctor *d, const json_t *site, size_t sites)
{
    bool loses_majority = api_flag(site, "loses_majority");
    struct errmsg content = {0};

    append_lost(&content, json_object_get(site, "lost_images"), "image");
    append_lost(&content, json_object_get(site, "lost_configs"),
                "configuration");
    /* One of two sites always has the majority, so that is not a fault. */
    if (loses_majority)
        doctor_say(
            d, sites > 2 ? DOCTOR_WARN : DOCTOR_OK, "sites",
            sites > 2
                ? "A vote moves to a permanent member of another site once "
                  "that member has been online for cluster.replace_after."
                : NULL,
            "the loss of the site %s would cost the majority of the voters%s",
            api_str(site, "name"),
            sites > 2 ? "" : "; a third site would prevent that");
    if (*content.text != '\0')
        doctor_say(d, DOCTOR_WARN, "sites",
                   "For an image, run `firn images copies NAME:VERSION 2 "
                   "--spread site`. A configuration needs an online member "
                   "with free space in another site.",
                   "the loss of the site %s would cost all replicas of %s",
                   api_str(site, "name"), content.text);
    return loses_majority || *content.text != '\0';
}

static void check_sites(struct doctor *d)
{
    const json_t *items, *site;
    bool has_cost = false;
    json_auto_t *v = doctor_query(d, "/api/v1/cluster/sites");
    size_t i;

    if (v == NULL)
        return;
    items = json_object_get(v, "items");
    if (json_array_size(items) > 1) {
        json_array_foreach(items, i, site)
        {
            has_cost |= say_site(d, site, json_array_size(items));
        }
        if (!has_cost)
            doctor_say(
                d, DOCTOR_OK, "sites", NULL,
                "the majority of the voters, all images and all configurations "
                "survive the loss of any one of the %zu sites",
                json_array_size(items));
    }
}

void legacy_run_checks(struct doctor *d)
{
    static doctor_check_fn *const checks[] = {
        check_health,
        check_http,
        doctor_p2p,
        doctor_cluster,
        doctor_addresses,
        doctor_discovery,
        doctor_peers,
        check_clock,
        check_disk,
        check_data,
        check_files,
        check_tasks,
        check_shared_settings,
        check_services,
        check_logs,
        check_configs,
        check_full_members,
        check_proxy,
        check_trust,
        check_sites,
    };

    d->metrics = get_text(d, "/metrics");
    for (size_t i = 0; i < sizeof checks / sizeof *checks; i++)
        checks[i](d);
    free(d->metrics);
    d->metrics = NULL;
}

/* ---- firn status ---- */

/* Returns the failed and degraded components: [{"component", "problem",
 * "works"}]. GET /readyz has a line for each: "[-]store failed: ...". */
static json_t *read_problems(char *text)
{
    json_t *list = json_array();
    char *line;

    while ((line = strsep(&text, "\n")) != NULL) {
        bool is_degraded = strncmp(line, "[!]", 3) == 0;
        char *blank = strchr(line, ' '), *colon = strstr(line, ": ");

        if ((!is_degraded && strncmp(line, "[-]", 3) != 0) || blank == NULL)
            continue;
        *blank = '\0';
        json_array_append_new(
            list, json_pack("{s:s, s:s, s:b}", "component", line + 3, "problem",
                            colon != NULL ? colon + 2 : blank + 1, "works",
                            (int)is_degraded));
    }
    return list;
}

static enum err read_health(struct cli *c, json_t **out, struct errmsg *em)
{
    struct http_request rq = {.method = "GET",
                              .path = "/readyz?verbose",
                              .accept = "*/*",
                              .stall_s = API_STALL_S};
    reply_auto_t reply = {0};
    enum err e = http_send(c->http, &rq, &reply, em);

    /* With 503, the body lists the failed components. */
    if (e == ERR_OK && reply.status != 503)
        e = api_problem(&reply, em);
    if (e == ERR_OK)
        e = buf_add_u8(&reply.body, '\0');
    if (e == ERR_OK)
        *out = read_problems((char *)reply.body.ptr);
    return e;
}

/* If a rollout is supplying the missing replicas, remove their problem from the list and return it. */
static json_t *take_rollout(struct cli *c, json_t *problems)
{
    json_t *v;
    size_t i;

    json_array_foreach(problems, i, v)
    {
        if (strcmp(api_str(v, "component"), "images") != 0 ||
            !is_shortage_rollout(c))
            continue;
        json_incref(v);
        json_array_remove(problems, i);
        return v;
    }
    return NULL;
}

enum err legacy_read_problems(struct cli *c, const json_t *node,
                              json_t **problems, json_t **rollout,
                              struct errmsg *em)
{
    enum err e = read_health(c, problems, em);

    if (e == ERR_OK && rollout != NULL)
        *rollout = take_rollout(c, *problems);
    if (strcmp(api_str(json_object_get(node, "cluster"), "state"), "removed") ==
        0)
        json_array_append_new(*problems,
                              json_pack("{s:s, s:s, s:b}", "component",
                                        "cluster", "problem",
                                        "this node was removed", "works", 1));
    return e;
}

/* ---- firn logs --all at a node of 0.3.0 or older ---------------------------
 *
 * Such a node cannot merge the logs, so the client queries one member after the other. */

/* After a failure, the result is NULL, and the caller reports why the node itself has not responded. */
static json_t *hint_shipped_lines(struct cli *c, const struct opts *o,
                                  unsigned limit, const char *id,
                                  uint64_t *since)
{
    json_t *items = NULL;

    return logs_request(c, o, limit, id, NULL, since, &items, NULL) == ERR_OK
               ? items
               : NULL;
}

/* Appends the new lines of `node`, an item of GET /nodes. `cursors` maps the id of each node to its
 * position in the log. An unreachable node is reported only once, with its shipped lines. */
static void add_log(struct cli *c, const struct opts *o, const json_t *node,
                    unsigned lines, json_t *cursors, json_t *all)
{
    const char *id = api_str(node, "id");
    const json_t *cursor = json_object_get(cursors, id);
    bool is_self = api_flag(node, "self");
    uint64_t since = api_u64(cursor, "since", 0);
    unsigned limit = since > 0 ? LOGS_LINES_MAX : lines;
    struct errmsg em = {0};
    json_t *items = NULL, *line;
    enum err e = ERR_UNREACHABLE;
    size_t i;

    if (strcmp(api_str(node, "state"), "offline") == 0)
        err_set(&em,
                "the node is offline, and no shipped lines of it were found");
    else
        e = http_choose_node(c->http, is_self ? NULL : id);
    if (e == ERR_OK)
        e = logs_request(c, o, limit, NULL, NULL, &since, &items, &em);
    (void)!http_choose_node(c->http, NULL);
    if (e != ERR_OK && !api_flag(cursor, "failed") &&
        ((e != ERR_UNREACHABLE && !logs_is_node_lost(c)) ||
         (items = hint_shipped_lines(c, o, limit, id, &since)) == NULL))
        cli_note(c, "%s: %s", api_str(node, "name"),
                 em.text[0] != '\0' ? em.text : err_text(e));
    json_object_set_new(cursors, id,
                        json_pack("{s:I, s:b}", "since", (json_int_t)since,
                                  "failed", (int)(e != ERR_OK)));
    json_array_foreach(items, i, line)
    {
        json_object_set(line, "node", json_object_get(node, "name"));
        json_array_append(all, line);
    }
    json_decref(items);
}

/* The times are in UTC and have a fixed length, so they sort as strings. */
static int compare_lines(const void *a, const void *b)
{
    json_t *const *x = a, *const *y = b;

    return strcmp(api_str(*x, "time"), api_str(*y, "time"));
}

/* Returns NULL if memory runs out. */
static json_t *sort_lines(const json_t *all)
{
    size_t len = json_array_size(all);
    json_t **at = calloc(len + 1, sizeof(json_t *)), *sorted;

    if (at == NULL)
        return NULL;
    for (size_t i = 0; i < len; i++)
        at[i] = json_array_get(all, i);
    qsort(at, len, sizeof(json_t *), compare_lines);
    sorted = json_array();
    for (size_t i = 0; i < len; i++)
        json_array_append(sorted, at[i]);
    free(at);
    return sorted;
}

enum err legacy_merge_logs(struct cli *c, const struct opts *o, unsigned lines,
                           json_t *cursors, json_t **doc, struct errmsg *em)
{
    json_auto_t *nodes = NULL, *all = NULL;
    json_t *node;
    enum err e = api_call(c, "GET", "/api/v1/nodes", NULL, &nodes, em);
    size_t i;

    if (e != ERR_OK)
        return e;
    all = json_array();
    json_array_foreach(json_object_get(nodes, "items"), i, node)
        add_log(c, o, node, lines, cursors, all);
    json_decref(*doc);
    *doc = json_pack("{s:o}", "items", sort_lines(all));
    return *doc != NULL ? ERR_OK : ERR_NOMEM;
}

/* ---- firn cluster drain at a node of 0.3.0 ---- */

static bool is_only_holder(const json_t *configuration, const char *id)
{
    const json_t *holder;
    bool holds = false;
    size_t i;

    json_array_foreach(json_object_get(configuration, "holders"), i, holder)
    {
        if (strcmp(api_str(holder, "node"), id) == 0)
            holds = true;
        else if (api_flag(holder, "online"))
            return false;
    }
    return holds;
}

enum err legacy_check_configs(struct cli *c, const char *id,
                              const char *heading, size_t *count,
                              struct errmsg *em)
{
    const json_t *item;
    json_auto_t *list = NULL;
    size_t i;
    enum err e =
        api_call(c, "GET", "/api/v1/configs?allow_stale=true", NULL, &list, em);

    *count = 0;
    if (e != ERR_OK)
        return legacy_lacks_route(c) ? ERR_OK : e;
    json_array_foreach(json_object_get(list, "items"), i, item)
    {
        if (!is_only_holder(item, id))
            continue;
        if ((*count)++ == 0 && heading != NULL)
            term_line(stderr, heading);
        if (heading != NULL) {
            fputs("  ", stderr);
            term_line(stderr, api_str(item, "name"));
        }
    }
    return ERR_OK;
}

enum err legacy_wait_for_configs(struct cli *c, const char *name,
                                 const char *id, struct errmsg *em)
{
    size_t count;
    enum err e;

    for (unsigned i = 0; i < DRAIN_STALLED_POLLS && !interrupt_seen(); i++) {
        e = legacy_check_configs(c, id, NULL, &count, em);
        if (e != ERR_OK || count == 0)
            return e;
        if (i == 0)
            cli_note(c,
                     "Draining %s: waiting for the replicas of configurations.",
                     name);
        nanosleep(&(struct timespec){.tv_nsec = DRAIN_POLL_MS * 1000000L},
                  NULL);
    }
    if (interrupt_seen())
        return ERR_CANCELLED;
    e = legacy_check_configs(c, id, DRAIN_UNCOPIED_CONFIGS, &count, em);
    return e != ERR_OK || count == 0 ? e : drain_fail_for_configs(name, em);
}

/* ---- firn token new --rule at a node of 0.3.0 or older ---- */

enum err legacy_check_rules(struct cli *c, struct errmsg *em)
{
    json_auto_t *session = NULL;
    enum err e = api_call(c, "GET", "/api/v1/session", NULL, &session, em);

    if (e == ERR_OK && json_object_get(session, "rules") == NULL) {
        err_set(em, "The node is too old for name rules. Upgrade it to 0.4.0 "
                    "or later.");
        e = ERR_UNSUPPORTED;
    }
    return e;
}

/* ---- firn config set at a node of 0.2.0 ---- */

/* Returns `text` in the form that every released node reads, or NULL if it is not a value
 * of this item of GET /config. */
static json_t *plain_value(const json_t *setting, const char *text)
{
    const char *type = api_str(setting, "type");
    bool is_speed = strncmp(api_str(setting, "name"), "limits.", 7) == 0, is_on;
    char plain[UNITS_TEXT_SIZE];
    uint64_t v;

    if (strcmp(type, "size") == 0 &&
        (is_speed ? units_parse_rate(text, &v) && v > 0
                  : units_parse_size(text, &v))) {
        units_format_size(v, plain);
    } else if (strcmp(type, "duration") == 0 && units_parse_ms(text, &v)) {
        units_format_ms(v, plain);
    } else if (strcmp(type, "bool") == 0 && units_parse_bool(text, &is_on)) {
        return json_string(is_on ? "true" : "false");
    } else if (strcmp(type, "choice") == 0 && strlen(text) < sizeof plain) {
        for (size_t i = 0; i <= strlen(text); i++)
            plain[i] = (char)tolower((unsigned char)text[i]);
    } else {
        return NULL;
    }
    return json_string(plain);
}

bool legacy_make_plain(struct cli *c, json_t *values)
{
    json_t *config = api_hint(c, "/api/v1/config"), *setting;
    bool is_changed = false;
    size_t i;

    json_array_foreach(json_object_get(config, "items"), i, setting)
    {
        const char *name = api_str(setting, "name");
        json_t *typed = json_object_get(values, name);
        json_t *plain = json_is_string(typed)
                            ? plain_value(setting, json_string_value(typed))
                            : NULL;

        if (plain != NULL && !json_equal(plain, typed))
            is_changed |= json_object_set(values, name, plain) == 0;
        json_decref(plain);
    }
    json_decref(config);
    return is_changed;
}
