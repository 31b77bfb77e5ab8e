/* firn doctor: check the node and this machine.
 *
 * The command reads GET /node, /config and /metrics, and then runs a list of
 * checks. Each check prints at least one finding, or nothing if it does not
 * apply. If no node responds, the checks look for what prevents its start. */
#include <errno.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <inttypes.h>
#include <net/if.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/statvfs.h>
#include <sys/timex.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/addr.h"
#include "base/clock.h"
#include "base/redact.h"
#include "cli/client/peer.h"
#include "cli/cmd/cmd.h"
#include "cli/cmd/images/images.h"
#include "cli/cmd/nodes.h"
#include "cli/util/firewall.h"
#include "cli/util/human.h"
#include "cli/util/metrics.h"
#include "cli/util/table.h"
#include "cli/util/when.h"

enum doctor_verdict { DOCTOR_OK, DOCTOR_WARN, DOCTOR_FAIL, DOCTOR_VERDICTS };

struct doctor {
    struct cli *c;
    const struct opts *o;
    bool is_here;         /* the node is, or would be, on this machine */
    struct addr http;     /* is_here: where the URL leads */
    json_t *node;         /* GET /api/v1/node; NULL: no node answers */
    enum err answer;      /* why not */
    bool is_refused;      /* a node responds, but not to this caller */
    json_t *settings;     /* name: setting; NULL: not known */
    char *metrics;        /* Prometheus' text; NULL: not known */
    uint64_t asked_ms;    /* wall clock before and after the node said */
    uint64_t answered_ms; /* its own time, `date` */
    char date[40];
    /* The reason why the shared settings do not apply, or "". */
    char settings_error[ERRMSG_MAX];
    char data_dir[1024]; /* "" not known */
    size_t counts[DOCTOR_VERDICTS];
    enum err failed; /* of writing */
};

enum { CHECK_COLUMN = 6, TEXT_COLUMN = 17, STALL_S = 15 };

static const char *const verdicts[DOCTOR_VERDICTS] = {"ok", "warn", "fail"};

/* ---- findings ---- */

static void say_json(struct doctor *d, enum doctor_verdict v, const char *check,
                     const char *hint, const char *text)
{
    json_t *line = json_pack("{s:s, s:s, s:s, s:s}", "check", check, "verdict",
                             verdicts[v], "text", text, "hint", hint);
    enum err e = line == NULL ? ERR_PROTO : cli_print_json(line);

    if (d->failed == ERR_OK)
        d->failed = e;
    json_decref(line);
}

static void say_text(enum doctor_verdict v, const char *check, const char *hint,
                     const char *text)
{
    printf("%-*s%-*s", CHECK_COLUMN, verdicts[v], TEXT_COLUMN - CHECK_COLUMN,
           check);
    term_line(stdout, text);
    if (*hint == '\0')
        return;
    printf("%*s", TEXT_COLUMN, "");
    term_line(stdout, hint);
}

/* Print one finding. `hint` says what to do; NULL or "": nothing. */
__attribute__((format(printf, 5, 6))) static void
doctor_say(struct doctor *d, enum doctor_verdict v, const char *check,
           const char *hint, const char *fmt, ...)
{
    char text[ERRMSG_MAX], clean[ERRMSG_MAX];
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    redact_logins(text, sizeof text);
    /* Cutting may have left half a character, which JSON has no place for. */
    term_clean(text, clean, sizeof clean);
    d->counts[v]++;
    if (hint == NULL)
        hint = "";
    if (d->c->quiet && v == DOCTOR_OK)
        return;
    if (d->c->json)
        say_json(d, v, check, hint, clean);
    else
        say_text(v, check, d->c->quiet ? "" : hint, clean);
    if (ferror(stdout) && d->failed == ERR_OK)
        d->failed = ERR_IO;
}

/* ---- questions to the node ---- */

static enum err get(struct doctor *d, const char *path,
                    struct http_reply *reply, struct errmsg *em)
{
    struct http_request rq = {
        .method = "GET", .path = path, .accept = "*/*", .stall_s = STALL_S};

    return http_send(d->c->http, &rq, reply, em);
}

/* The body of an answer of any status, NUL-terminated, for the caller to free;
 * NULL when there was none. */
static char *get_text(struct doctor *d, const char *path)
{
    struct http_reply reply;
    char *text = NULL;

    if (get(d, path, &reply, NULL) == ERR_OK && reply.body.len > 0)
        text = strndup((const char *)reply.body.ptr, reply.body.len);
    http_reply_clear(&reply);
    return text;
}

/* The node, and with it its clock. */
static enum err ask_node(struct doctor *d, struct errmsg *em)
{
    struct http_reply reply;
    enum err e;

    d->asked_ms = clock_wall_ms();
    e = get(d, "/api/v1/node", &reply, em);
    d->answered_ms = clock_wall_ms();
    if (e == ERR_OK) {
        snprintf(d->date, sizeof d->date, "%s", reply.date);
        e = api_problem(&reply, em);
        problem_read_code(&reply, d->c->problem);
        d->is_refused = strcmp(d->c->problem, "token_required") == 0 ||
                        strcmp(d->c->problem, "scope_missing") == 0 ||
                        strcmp(d->c->problem, "too_many_failures") == 0;
    }
    if (e == ERR_OK)
        e = api_parse(&reply, &d->node, em);
    http_reply_clear(&reply);
    return e;
}

static json_t *by_name(const json_t *items)
{
    json_t *out = json_object(), *v;
    size_t i;

    json_array_foreach(items, i, v)
    {
        (void)json_object_set(out, api_str(v, "name"), v);
    }
    return out;
}

static void ask_settings(struct doctor *d)
{
    json_t *v = NULL;

    if (api_call(d->c, "GET", "/api/v1/config", NULL, &v, NULL) == ERR_OK)
        d->settings = by_name(json_object_get(v, "items"));
    snprintf(d->settings_error, sizeof d->settings_error, "%s",
             api_str(v, "trouble"));
    json_decref(v);
}

/* Where a node that is started now would keep its data. */
static void guess_data_dir(struct doctor *d)
{
    const char *dir = opts_value(d->o, "data-dir"), *home = getenv("HOME");

    if (dir == NULL)
        dir = getenv("FIRN_DATA_DIR");
    if (dir != NULL && *dir == '\0')
        dir = NULL;
    if (dir == NULL && geteuid() == 0)
        dir = "/var/lib/firn";
    if (dir != NULL)
        snprintf(d->data_dir, sizeof d->data_dir, "%s", dir);
    else if (home != NULL)
        snprintf(d->data_dir, sizeof d->data_dir, "%s/.local/share/firn", home);
}

/* ERR_OK also when no node answers; `em` then says why. */
static enum err ask_all(struct doctor *d, struct errmsg *em)
{
    enum err e = ask_node(d, em);

    d->answer = e;
    d->is_here = http_is_here(d->c->http, &d->http);
    if (e == ERR_CANCELLED || e == ERR_NOMEM)
        return e;
    if (e != ERR_OK) {
        if (!d->is_refused)
            guess_data_dir(d);
        return ERR_OK;
    }
    snprintf(d->data_dir, sizeof d->data_dir, "%s",
             api_str(d->node, "data_dir"));
    /* A forwarded port leads here and yet to another machine. */
    if (d->is_here && access(d->data_dir, F_OK) != 0)
        d->is_here = false;
    ask_settings(d);
    d->metrics = get_text(d, "/metrics");
    return ERR_OK;
}

static void clear_doctor(struct doctor *d)
{
    json_decref(d->node);
    json_decref(d->settings);
    free(d->metrics);
}

/* ---- settings and metrics ---- */

/* A setting of the node as it is written in the file; "" when not known. */
static const char *doctor_setting(const struct doctor *d, const char *name)
{
    return api_str(json_object_get(d->settings, name), "text");
}

/* The same as a number; `otherwise` when not known. */
static double doctor_number(const struct doctor *d, const char *name,
                            double otherwise)
{
    const json_t *v =
        json_object_get(json_object_get(d->settings, name), "value");

    return json_is_number(v) ? json_number_value(v) : otherwise;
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

/* ---- version ---- */

static void check_version(struct doctor *d)
{
    const char *theirs = api_str(d->node, "version");

    if (strcmp(theirs, FIRN_VERSION) == 0)
        doctor_say(d, DOCTOR_OK, "version", NULL, "firn and firnd are %s",
                   theirs);
    else
        doctor_say(
            d, DOCTOR_WARN, "version", "Install the same version of both.",
            "this is firn %s, the node is firnd %s", FIRN_VERSION, theirs);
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

    if (!json_is_true(
            json_object_get(json_object_get(image, "replicas"), "unreadable")))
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
            image_is_shortage_rollout(d->c)) {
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
                (void)!pages_walk_all(d->c, "/api/v1/images", say_if_unreadable,
                                      &(struct unreadable_list){.doctor = d},
                                      &(struct errmsg){0});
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
    bool needs_token = json_is_true(json_object_get(d->node, "http_protected"));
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
               "%s free, %.0f%% of the disk at %s", text,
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
                   "%.0f pieces of blobs on the disk did not match their hash",
                   damaged);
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
    json_t *v = NULL;
    size_t i, failing = 0;

    if (api_call(d->c, "GET", "/api/v1/diag/tasks", NULL, &v, NULL) != ERR_OK)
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
    json_decref(v);
}

/* Prints nothing for a node that has no log holder and no problem. */
static void check_logs(struct doctor *d)
{
    json_t *v = NULL;
    size_t holders;

    if (api_call(d->c, "GET", "/api/v1/log-shipping", NULL, &v, NULL) != ERR_OK)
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
    json_decref(v);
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
    json_t *access = NULL;
    bool is_open;

    if (api_call(d->c, "GET", "/api/v1/access", NULL, &access, NULL) == ERR_OK)
        is_open = strcmp(api_str(access, "peers"), "anyone") == 0;
    else
        is_open = *rule == '\0' || strcmp(rule, "anyone") == 0;
    json_decref(access);
    return is_open;
}

static void say_offline(struct doctor *d)
{
    json_t *nodes = NULL, *items;
    char names[NODES_NAMES_SIZE];
    size_t offline;

    if (api_call(d->c, "GET", "/api/v1/nodes", NULL, &nodes, NULL) != ERR_OK)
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

static bool is_running(const struct doctor *d)
{
    return strcmp(api_str(json_object_get(d->node, "p2p"), "state"),
                  "running") == 0;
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

    if (!is_running(d))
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
    bool is_out = json_is_true(json_object_get(v, "announced"));

    if (strcmp(state, "failed") == 0)
        doctor_say(d, DOCTOR_WARN, name, source_hint(name), "failed: %s",
                   error);
    else if (strcmp(state, "off") == 0 && strcmp(name, "mdns") == 0 &&
             json_is_true(json_object_get(v, "enabled")))
        doctor_say(d, DOCTOR_OK, name, NULL,
                   "off until avahi-daemon runs; it is optional");
    else if (strcmp(state, "off") == 0)
        doctor_say(d, DOCTOR_OK, name, NULL,
                   json_is_true(json_object_get(v, "enabled"))
                       ? "not started"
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
    json_t *v = NULL;
    size_t i;

    if (!is_running(d) ||
        api_call(d->c, "GET", "/api/v1/discovery", NULL, &v, NULL) != ERR_OK)
        return;
    sources = json_object_get(v, "sources");
    json_array_foreach(sources, i, source)
    {
        say_source(d, source);
    }
    json_decref(v);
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
    enum err e;

    if (!is_running(d) || n.reasons == NULL) {
        json_decref(n.reasons);
        return;
    }
    say_own_clone(d);
    e = pages_walk_all(d->c, "/api/v1/peers", on_peer, &n, NULL);
    if (e == ERR_OK)
        say_census(d, &n);
    json_decref(n.reasons);
}

/* ---- checks of this machine ---- */

/* Checks that need no answer of the node. */
/* ---- clock --------------------------------------------------------------*/

/* When is_here. */
static void doctor_time(struct doctor *d)
{
    struct timex t = {.modes = 0}; /* only reads */

    if (adjtimex(&t) < 0)
        return;
    if ((t.status & STA_UNSYNC) != 0)
        doctor_say(d, DOCTOR_WARN, "time",
                   "Install and start chrony or systemd-timesyncd; for a "
                   "container, do that on the host.",
                   "the clock of this machine is not synchronized (NTP)");
    else
        doctor_say(d, DOCTOR_OK, "time", NULL,
                   "the clock of this machine is synchronized by NTP");
}

/* ---- socket buffers -----------------------------------------------------*/

/* The first number in a file of /proc. */
static bool read_number(const char *path, uint64_t *out)
{
    FILE *f = fopen(path, "re");
    bool is_read;

    if (f == NULL)
        return false;
    is_read = fscanf(f, "%" SCNu64, out) == 1;
    fclose(f);
    return is_read;
}

/* CAP_NET_ADMIN may exceed the ceilings. The lock of the data directory names
 * the process; a node that is started from here may what we may. */
static bool may_exceed(const struct doctor *d)
{
    const uint64_t net_admin = UINT64_C(1) << 12;
    char path[sizeof d->data_dir + 8], line[256];
    uint64_t pid = (uint64_t)getpid(), effective = 0;
    FILE *f;

    snprintf(path, sizeof path, "%s/lock", d->data_dir);
    if (d->node != NULL && !read_number(path, &pid))
        return false;
    snprintf(path, sizeof path, "/proc/%" PRIu64 "/status", pid);
    f = fopen(path, "re");
    if (f == NULL)
        return false;
    while (fgets(line, sizeof line, f) != NULL) {
        if (strncmp(line, "CapEff:", 7) == 0)
            effective = strtoull(line + 7, NULL, 16);
    }
    fclose(f);
    return (effective & net_admin) != 0;
}

static void doctor_buffers(struct doctor *d)
{
    double want = doctor_number(d, "p2p.socket_buffer", 8.0 * 1024 * 1024);
    uint64_t rmem, wmem;
    char rtext[HUMAN_SIZE], wtext[HUMAN_SIZE], hint[200];

    if (!read_number("/proc/sys/net/core/rmem_max", &rmem) ||
        !read_number("/proc/sys/net/core/wmem_max", &wmem))
        return;
    if (((double)rmem >= want && (double)wmem >= want) || may_exceed(d)) {
        doctor_say(d, DOCTOR_OK, "buffers", NULL,
                   "the kernel allows the configured buffers for UDP sockets");
        return;
    }
    human_size(rmem, rtext);
    human_size(wmem, wtext);
    snprintf(hint, sizeof hint,
             "As root, run `sysctl -w net.core.rmem_max=%.0f "
             "net.core.wmem_max=%.0f`. To keep the values, put them in a file "
             "in /etc/sysctl.d.",
             want, want);
    doctor_say(
        d, DOCTOR_WARN, "buffers", hint,
        "the kernel limits UDP socket buffers to %s for receiving and %s for "
        "sending, less than p2p.socket_buffer; fast transfers lose packets",
        rtext, wtext);
}

/* ---- firewall -----------------------------------------------------------*/

/* The interface at which other machines reach `ip`. NULL: the address is not on this machine, or
 * it belongs to loopback or to a bridge of containers or VMs. */
static const char *find_outer_interface(const struct ifaddrs *all,
                                        struct addr ip)
{
    static const char *const bridges[] = {"docker", "br-", "virbr", "podman"};

    addr_set_port(&ip, 0);
    for (const struct ifaddrs *i = all; i != NULL; i = i->ifa_next) {
        struct addr a;

        if (i->ifa_addr == NULL ||
            addr_from_sockaddr(i->ifa_addr, &a) != ERR_OK ||
            !addr_equal(&a, &ip))
            continue;
        for (size_t k = 0; k < sizeof bridges / sizeof *bridges; k++)
            if (strncmp(i->ifa_name, bridges[k], strlen(bridges[k])) == 0)
                return NULL;
        return addr_is_loopback(&a) ? NULL : i->ifa_name;
    }
    return NULL;
}

/* Warns if the listener is blocked at all of the node's addresses. A port that is open on only
 * one network is the administrator's choice. */
static void check_listener(struct doctor *d, const struct firewall *f,
                           const struct ifaddrs *all,
                           const struct addr *listener, bool is_http)
{
    struct firewall_packet p = {.is_tcp = is_http, .port = addr_port(listener)};
    char advice[FIREWALL_ADVICE_SIZE], later_advice[FIREWALL_ADVICE_SIZE];
    const char *name = NULL;
    const json_t *v;
    size_t i;

    json_array_foreach(json_object_get(d->node, "addresses"), i, v)
    {
        const char *blocker;
        struct addr a;

        if (!json_is_string(v) ||
            addr_parse(json_string_value(v), &a, NULL) != ERR_OK)
            continue;
        addr_set_port(&a, p.port);
        p.is_v6 = addr_is_v6(&a);
        p.interface = find_outer_interface(all, a);
        if (p.interface == NULL || p.is_v6 != addr_is_v6(listener) ||
            !(addr_is_wildcard(listener) || addr_equal(&a, listener)))
            continue;
        blocker =
            firewall_find_block(f, &p, name == NULL ? advice : later_advice);
        if (blocker == NULL)
            return;
        name = name != NULL ? name : blocker;
    }
    if (name != NULL)
        doctor_say(
            d, DOCTOR_WARN, "firewall", advice, "%s blocks %s port %u, so %s",
            name, is_http ? "TCP" : "UDP", p.port,
            is_http
                ? "other machines cannot use the API or the dashboard"
                : "other nodes cannot open a direct connection to this node");
}

/* Only the first listener that other machines could reach is checked: the others usually have
 * the same port, and many sites close IPv6 on purpose. */
static void check_listeners(struct doctor *d, const struct firewall *f,
                            const struct ifaddrs *all, const json_t *listeners,
                            bool is_http)
{
    const json_t *v;
    struct addr a;
    size_t i;

    json_array_foreach(listeners, i, v)
    {
        if (json_is_string(v) &&
            addr_parse(json_string_value(v), &a, NULL) == ERR_OK &&
            !addr_is_loopback(&a)) {
            check_listener(d, f, all, &a, is_http);
            return;
        }
    }
}

static void doctor_firewall(struct doctor *d)
{
    struct ifaddrs *all;
    struct firewall f;

    if (!is_running(d) || http_is_forwarded(d->c->http) ||
        getifaddrs(&all) != 0)
        return;
    firewall_read(&f);
    check_listeners(
        d, &f, all,
        json_object_get(json_object_get(d->node, "p2p"), "listening"), false);
    check_listeners(d, &f, all, json_object_get(d->node, "http_listening"),
                    true);
    firewall_clear(&f);
    freeifaddrs(all);
}

/* ---- multicast ----------------------------------------------------------*/

/* Is multicast of use, by the settings? */
static bool wants_multicast(const struct doctor *d)
{
    return strcmp(doctor_setting(d, "discovery.mdns.enabled"), "false") != 0 ||
           strcmp(doctor_setting(d, "discovery.lan.enabled"), "false") != 0;
}

static bool can_multicast(const struct ifaddrs *i)
{
    const unsigned need = IFF_UP | IFF_RUNNING | IFF_MULTICAST;

    return i->ifa_addr != NULL && (i->ifa_flags & need) == need &&
           (i->ifa_flags & IFF_LOOPBACK) == 0 &&
           (i->ifa_addr->sa_family == AF_INET ||
            i->ifa_addr->sa_family == AF_INET6);
}

/* Names of the interfaces that can, each once. */
static void find_interfaces(const struct ifaddrs *all, char *out, size_t cap)
{
    size_t used = 0;

    out[0] = '\0';
    for (const struct ifaddrs *i = all; i != NULL; i = i->ifa_next) {
        if (!can_multicast(i) || used + strlen(i->ifa_name) + 3 > cap)
            continue;
        /* The kernel lists addresses of an interface one after the other, but
         * by family; a name that is part of another one is rare and cheap. */
        if (strstr(out, i->ifa_name) != NULL)
            continue;
        used += (size_t)snprintf(out + used, cap - used, "%s%s",
                                 used > 0 ? ", " : "", i->ifa_name);
    }
}

static void doctor_multicast(struct doctor *d)
{
    struct ifaddrs *all;
    char names[200];

    if (!wants_multicast(d) || getifaddrs(&all) != 0)
        return;
    find_interfaces(all, names, sizeof names);
    freeifaddrs(all);
    if (*names != '\0')
        doctor_say(d, DOCTOR_OK, "multicast", NULL, "possible on %s", names);
    else
        doctor_say(d, DOCTOR_WARN, "multicast",
                   "Nodes on the same network cannot discover each other; "
                   "connect them with `firn connect` or discovery.static.",
                   "no active interface supports multicast");
}

/* ---- disk ---------------------------------------------------------------*/

/* The directory, or the nearest above that is there: a node that never ran
 * makes it. */
static bool stat_disk(const struct doctor *d, struct statvfs *out)
{
    char path[sizeof d->data_dir], *slash;

    memcpy(path, d->data_dir, sizeof path);
    while (statvfs(path, out) != 0) {
        slash = strrchr(path, '/');
        if (slash == NULL || slash == path)
            return false;
        *slash = '\0';
    }
    return true;
}

static void say_bytes(struct doctor *d, const struct statvfs *s)
{
    uint64_t left = (uint64_t)s->f_bavail * s->f_frsize;
    uint64_t size = (uint64_t)s->f_blocks * s->f_frsize;
    bool is_little = left < UINT64_C(1) << 30;
    char text[HUMAN_SIZE];

    human_size(left, text);
    doctor_say(d, is_little ? DOCTOR_WARN : DOCTOR_OK, "disk",
               is_little ? "Move data_dir to a larger disk." : NULL,
               "%s free, %u%% of the disk at %s", text,
               human_percent(left, size), d->data_dir);
}

static void doctor_space(struct doctor *d)
{
    struct statvfs s;
    bool is_little;

    if (*d->data_dir == '\0' || !stat_disk(d, &s))
        return;
    if (d->node == NULL)
        say_bytes(d, &s);
    /* Some file systems have no such ceiling, and say 0 of 0. */
    if (s.f_files == 0)
        return;
    is_little = s.f_favail < 10000;
    doctor_say(d, is_little ? DOCTOR_WARN : DOCTOR_OK, "inodes",
               is_little ? "Remove files, or choose another file system: each "
                           "blob needs two files."
                         : NULL,
               "%" PRIu64 " more files fit at %s", (uint64_t)s.f_favail,
               d->data_dir);
}

/* Why there is no node on this machine, and what would keep one from
 * starting. */
#define DEFAULT_P2P_LISTEN "0.0.0.0:8421,[::]:8421"

/* ---- settings -----------------------------------------------------------*/

/* The file is not read here: a node reads it. But where it is, what follows
 * may look at the wrong ports, and the wrong data. */
static void doctor_config(struct doctor *d)
{
    const char *home = getenv("HOME");
    char own[512] = "";
    const char *files[2] = {own, "/etc/firn/firn.yaml"};

    if (home != NULL)
        snprintf(own, sizeof own, "%s/.config/firn/firn.yaml", home);
    for (size_t i = 0; i < 2; i++) {
        if (*files[i] == '\0' || access(files[i], F_OK) != 0)
            continue;
        doctor_say(d, DOCTOR_OK, "settings",
                   "`firn doctor` does not read this file. If the file sets "
                   "data_dir or p2p.listen, pass those values with --data-dir "
                   "DIR and FIRN_P2P_LISTEN.",
                   "a node started here reads %s; `firnd --check-config` "
                   "checks that file",
                   files[i]);
        return;
    }
}

/* ---- the data directory -------------------------------------------------*/

static void say_unreadable(struct doctor *d, int why)
{
    if (why == ENOENT && access(d->data_dir, F_OK) == 0)
        doctor_say(d, DOCTOR_OK, "data_dir", NULL, "%s is not in use",
                   d->data_dir);
    else if (why == ENOENT)
        doctor_say(d, DOCTOR_OK, "data_dir", NULL,
                   "%s does not exist yet; the node will create it",
                   d->data_dir);
    else
        doctor_say(d, DOCTOR_WARN, "data_dir",
                   "The directory may belong to another user: run the command "
                   "as that user, or with sudo.",
                   "%s cannot be read: %s", d->data_dir, strerror(why));
}

static void say_locked(struct doctor *d, int fd)
{
    char pid[32] = {0}, hint[200];
    ssize_t n = pread(fd, pid, sizeof pid - 1, 0);

    pid[n > 0 ? strspn(pid, "0123456789") : 0] = '\0';
    snprintf(hint, sizeof hint,
             "The node runs, but not at this URL: `ss -ltnp | grep pid=%s,` "
             "shows its address; pass that address with --url.",
             *pid != '\0' ? pid : "PID");
    doctor_say(d, DOCTOR_FAIL, "data_dir", hint, "%s is in use by process %s",
               d->data_dir, *pid != '\0' ? pid : "(unknown)");
}

/* Held for an instant, and shared, so that two doctors do not meet; a node that
 * starts in this very instant would have to be started again. */
static void doctor_lock(struct doctor *d)
{
    char path[sizeof d->data_dir + 8];
    int fd;

    if (*d->data_dir == '\0')
        return;
    snprintf(path, sizeof path, "%s/lock", d->data_dir);
    fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) {
        say_unreadable(d, errno);
        return;
    }
    if (flock(fd, LOCK_SH | LOCK_NB) == 0)
        doctor_say(d, DOCTOR_OK, "data_dir", NULL, "%s is not in use",
                   d->data_dir);
    else if (errno == EWOULDBLOCK)
        say_locked(d, fd);
    else
        say_unreadable(d, errno);
    close(fd);
}

/* ---- ports --------------------------------------------------------------*/

/* 0, or why it cannot be bound. */
static int try_bind(const struct addr *a, int type)
{
    int fd = socket(a->sa.sa_family, type | SOCK_CLOEXEC, 0), on = 1, why = 0;

    if (fd < 0)
        return errno;
    /* As the node does: connections that are over do not keep the port. */
    if (type == SOCK_STREAM)
        setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (addr_is_v6(a))
        setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof on);
    if (bind(fd, &a->sa, addr_len(a)) != 0)
        why = errno;
    close(fd);
    return why;
}

static void check_port(struct doctor *d, const struct addr *a, int type,
                       const char *setting)
{
    bool is_tcp = type == SOCK_STREAM;
    char text[ADDR_TEXT_SIZE], hint[160];
    int why = try_bind(a, type);

    addr_format(a, text);
    if (why == 0) {
        doctor_say(d, DOCTOR_OK, "ports", NULL, "%s %s is free",
                   is_tcp ? "TCP" : "UDP", text);
        return;
    }
    /* A machine without IPv6 runs a node all the same. */
    if (why == EAFNOSUPPORT || why == EADDRNOTAVAIL) {
        doctor_say(d, DOCTOR_WARN, "ports", NULL, "%s %s: %s",
                   is_tcp ? "TCP" : "UDP", text, strerror(why));
        return;
    }
    snprintf(hint, sizeof hint,
             "`ss %s` shows which program uses it; choose another port with "
             "--%s=...",
             is_tcp ? "-ltnp" : "-lunp", setting);
    doctor_say(d, DOCTOR_FAIL, "ports", why == EADDRINUSE ? hint : NULL,
               "%s %s cannot be bound: %s", is_tcp ? "TCP" : "UDP", text,
               strerror(why));
}

static void check_udp(struct doctor *d)
{
    const char *env = getenv("FIRN_P2P_LISTEN");
    char list[512], *rest = list, *one;

    snprintf(list, sizeof list, "%s",
             env != NULL && *env != '\0' ? env : DEFAULT_P2P_LISTEN);
    while ((one = strsep(&rest, ",")) != NULL) {
        struct addr a;

        one += strspn(one, " ");
        if (addr_parse(one, &a, NULL) == ERR_OK)
            check_port(d, &a, SOCK_DGRAM, "p2p.listen");
        else
            doctor_say(d, DOCTOR_FAIL, "ports", NULL,
                       "FIRN_P2P_LISTEN: \"%s\" is not ip:port", one);
    }
}

static void doctor_ports(struct doctor *d)
{
    if (d->http.sa.sa_family != AF_UNSPEC)
        check_port(d, &d->http, SOCK_STREAM, "http.listen");
    check_udp(d);
}

/* ---- Avahi --------------------------------------------------------------*/

static void doctor_avahi(struct doctor *d)
{
    const struct sockaddr_un at = {.sun_family = AF_UNIX,
                                   .sun_path = "/run/avahi-daemon/socket"};
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

    if (fd < 0)
        return;
    if (connect(fd, (const struct sockaddr *)&at, sizeof at) == 0)
        doctor_say(d, DOCTOR_OK, "mdns", NULL, "avahi-daemon is running");
    else
        doctor_say(d, DOCTOR_OK, "mdns", NULL,
                   "avahi-daemon is not running; it is optional");
    close(fd);
}

/* ---- limits -------------------------------------------------------------*/

static void doctor_limits(struct doctor *d)
{
    struct rlimit r;

    if (getrlimit(RLIMIT_NOFILE, &r) != 0)
        return;
    if (r.rlim_max < 4096)
        doctor_say(d, DOCTOR_WARN, "files",
                   "Raise the limit in /etc/security/limits.conf, or with "
                   "LimitNOFILE= in the systemd unit.",
                   "a node started here may open %" PRIu64 " files at most",
                   (uint64_t)r.rlim_max);
    else
        doctor_say(d, DOCTOR_OK, "files", NULL,
                   "a node started here may open %" PRIu64 " files",
                   (uint64_t)r.rlim_max);
}

/* ---- services -----------------------------------------------------------*/

/* Returns true after a warning. Only an administrator may probe a service. */
static bool check_own_service(struct doctor *d, const char *name)
{
    const struct thing probe = {.method = "GET",
                                .prefix = "/api/v1/services/",
                                .name = name,
                                .query = "?probe=true"};
    json_t *v = NULL;
    bool is_broken = !http_is_forwarded(d->c->http) &&
                     thing_call(d->c, &probe, NULL, &v, NULL) == ERR_OK &&
                     *api_str(v, "problem") != '\0';

    if (is_broken)
        doctor_say(d, DOCTOR_WARN, "services",
                   "Start the program, and let the node's account connect to "
                   "it; or run `firn services rm`.",
                   "the node cannot connect to %s at %s: %s", name,
                   api_str(v, "address"), api_str(v, "problem"));
    json_decref(v);
    return is_broken;
}

static void check_services(struct doctor *d)
{
    size_t i, names = 0, warnings = 0;
    const json_t *items, *offer;
    bool is_online = false;
    json_t *v = NULL;

    if (api_call(d->c, "GET", "/api/v1/services", NULL, &v, NULL) != ERR_OK)
        return;
    items = json_object_get(v, "items");
    json_array_foreach(items, i, offer)
    {
        const char *name = api_str(offer, "name");

        if (json_is_true(json_object_get(offer, "self")))
            warnings += check_own_service(d, name);
        is_online |= json_is_true(json_object_get(offer, "online"));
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
    if (names > 0 && warnings == 0)
        doctor_say(d, DOCTOR_OK, "services", NULL,
                   "an online member offers each service (%zu)", names);
    json_decref(v);
}

/* ---- configurations -----------------------------------------------------*/

/* A follower that runs applies a revision within seconds, unless the download or a command is slow. */
#define FOLLOWER_LATE_MS 60000

/* Returns whether a follower on an online node is late with the current revision of `config`. */
static bool check_late_followers(struct doctor *d, const json_t *config)
{
    const struct thing followers = {.method = "GET",
                                    .prefix = "/api/v1/configs/",
                                    .name = api_str(config, "name"),
                                    .suffix = "/followers"};
    const json_t *item, *first = NULL;
    uint64_t published_ms;
    json_t *list = NULL;
    size_t i, late = 0;

    if (api_u64(json_object_get(config, "followers"), "pending", 0) == 0 ||
        !when_parse(api_str(config, "published"), &published_ms) ||
        clock_wall_ms() < published_ms + FOLLOWER_LATE_MS ||
        thing_call(d->c, &followers, NULL, &list, &(struct errmsg){0}) !=
            ERR_OK)
        return false;
    json_array_foreach(json_object_get(list, "items"), i, item)
    {
        if (strcmp(api_str(item, "state"), "pending") == 0 &&
            !json_is_true(json_object_get(item, "once")) && late++ == 0)
            first = item;
    }
    if (first != NULL)
        doctor_say(d, DOCTOR_WARN, "configs",
                   "Start each follower that `firn publish --status NAME` "
                   "lists as pending, or remove it with `firn publish --forget "
                   "NAME NODE`.",
                   "the current revision of %s has not reached %zu of its "
                   "followers on online nodes, such as %s:%s",
                   followers.name, late,
                   api_str(first, *api_str(first, "node_name") != '\0'
                                      ? "node_name"
                                      : "node"),
                   api_str(first, "path"));
    json_decref(list);
    return late > 0;
}

static void check_configs(struct doctor *d)
{
    size_t i, warnings = 0;
    const json_t *items, *item;
    json_t *v = NULL;

    if (api_call(d->c, "GET", "/api/v1/configs?allow_stale=true", NULL, &v,
                 NULL) != ERR_OK)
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
    json_decref(v);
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
    json_t *v = NULL;
    enum err e = api_call(d->c, "GET", "/api/v1/trust", NULL, &v, NULL);
    size_t publishers;

    if (e == ERR_NOT_FOUND)
        doctor_say(d, DOCTOR_OK, "signatures", NULL,
                   "the node does not verify signatures, because that needs "
                   "firnd 0.4.0 or later");
    if (e != ERR_OK)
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
    json_decref(v);
}

/* ---- the space of the members ---- */

static void check_full_members(struct doctor *d)
{
    json_t *v = NULL;
    const json_t *node;
    size_t i;

    if (api_call(d->c, "GET", "/api/v1/nodes", NULL, &v, &(struct errmsg){0}) !=
        ERR_OK)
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
    json_decref(v);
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
    bool loses_majority = json_is_true(json_object_get(site, "loses_majority"));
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
    json_t *v = NULL;
    size_t i;

    if (api_call(d->c, "GET", "/api/v1/cluster/sites", NULL, &v, NULL) !=
        ERR_OK)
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
    json_decref(v);
}

/* ---- the command ---- */

typedef void check_fn(struct doctor *d);

static check_fn *const of_node[] = {
    check_version,    check_health,
    check_http,       doctor_p2p,
    doctor_cluster,   doctor_addresses,
    doctor_discovery, doctor_peers,
    check_clock,      check_disk,
    check_data,       check_files,
    check_tasks,      check_shared_settings,
    check_services,   check_logs,
    check_configs,    check_full_members,
    check_proxy,      check_trust,
    check_sites,
};

static check_fn *const of_machine[] = {
    doctor_space,     doctor_buffers, doctor_firewall,
    doctor_multicast, doctor_time,
};

static check_fn *const without_node[] = {
    doctor_config, doctor_lock, doctor_ports, doctor_avahi, doctor_limits,
};

static void run(struct doctor *d, check_fn *const *checks, size_t len)
{
    for (size_t i = 0; i < len; i++)
        checks[i](d);
}

static void say_node(struct doctor *d)
{
    char up[HUMAN_SIZE], label[PEER_LABEL_SIZE];
    struct peer_view self;

    peer_read(d->node, &self);
    peer_label(&self, label);
    human_duration(api_u64(d->node, "uptime_s", 0), up);
    doctor_say(d, DOCTOR_OK, "node", NULL, "%s answers at %s, up %s", label,
               http_base(d->c->http), up);
}

static void say_no_node(struct doctor *d, const struct errmsg *why)
{
    if (http_has_proxy_failed(d->c->http)) {
        doctor_say(d, DOCTOR_FAIL, "proxy", NULL, "%s", why->text);
        return;
    }
    if (d->answer != ERR_UNREACHABLE) {
        /* The message may bring advice of its own on a second line. */
        doctor_say(d, DOCTOR_FAIL, "node",
                   strcmp(d->c->problem, "host_not_allowed") == 0
                       ? problem_advice(d->c->problem)
                       : "Check the URL in --url or FIRN_URL.",
                   "%.*s", (int)strcspn(why->text, "\n"), why->text);
        return;
    }
    doctor_say(d, DOCTOR_FAIL, "node",
               d->is_here ? "Start the node with `firnd`. If it is installed "
                            "as a service, use `systemctl start firnd`."
                          : "Run `firn doctor` on that machine.",
               "no node answers at %s", http_base(d->c->http));
}

/* The node runs, so its ports and its data directory are rightly in use. Only its readiness is
 * public. A token that the node rejects is a fault; having none is not. */
static void say_refused(struct doctor *d, const struct errmsg *why)
{
    static const char hint[] = "Run `sudo firn doctor` on the node's machine, "
                               "or run `firn login` first. As root or the "
                               "node's account, set FIRN_DATA_DIR instead.";
    const struct http_login *login = http_login(d->c->http);
    struct http_reply reply;

    doctor_say(d, DOCTOR_OK, "node", NULL, "a node answers at %s",
               http_base(d->c->http));
    if (login->token[0] == '\0' || login->is_owner)
        doctor_say(
            d, DOCTOR_WARN, "login", hint,
            "most checks were skipped, because the node requires a login");
    else
        doctor_say(d, DOCTOR_FAIL, "login", hint, "%.*s",
                   (int)strcspn(why->text, "\n"), why->text);
    if (get(d, "/readyz", &reply, NULL) == ERR_OK && reply.status == 200)
        doctor_say(d, DOCTOR_OK, "health", NULL, "the node is ready");
    else
        doctor_say(d, DOCTOR_FAIL, "health", hint, "the node is not ready");
    http_reply_clear(&reply);
}

static enum err cmd_doctor(struct cli *c, const struct opts *o,
                           struct errmsg *em)
{
    struct doctor d = {.c = c, .o = o};
    struct errmsg why = {0};
    enum err e = ask_all(&d, &why);

    if (e != ERR_OK) {
        *em = why;
        goto done;
    }
    if (d.node != NULL) {
        say_node(&d);
        run(&d, of_node, sizeof of_node / sizeof *of_node);
    } else if (d.is_refused) {
        say_refused(&d, &why);
    } else {
        say_no_node(&d, &why);
        if (d.is_here)
            run(&d, without_node, sizeof without_node / sizeof *without_node);
    }
    if (d.is_here && !d.is_refused)
        run(&d, of_machine, sizeof of_machine / sizeof *of_machine);
    cli_note(c, "%zu ok, %zu with warnings, %zu failed", d.counts[DOCTOR_OK],
             d.counts[DOCTOR_WARN], d.counts[DOCTOR_FAIL]);
    e = d.failed;
    /* The problems are already printed; this sets the exit code. */
    if (e == ERR_OK && d.counts[DOCTOR_FAIL] > 0)
        e = ERR_REFUSED;
done:
    clear_doctor(&d);
    return e;
}

/* ---- options and help ---- */

static const struct opt doctor_options[] = {
    {"data-dir", 0, "DIR", OPT_FILES,
     "data directory of a node that does not respond"},
    {0},
};

const struct cmd doctor_commands[] = {
    {.name = "doctor",
     .synopsis = "",
     .summary = "find problems and suggest fixes",
     .help =
         "Check the node and its machine. Each check prints ok, warn or fail,\n"
         "and suggests a fix for a problem. The checks cover versions, access\n"
         "to the HTTP interface, UDP sockets, addresses and NAT, discovery,\n"
         "peers, clock, disk, limits and background tasks. As root, the\n"
         "command also checks whether firewalld, ufw or nftables blocks a "
         "port.\n"
         "\n"
         "If the node requires a login that you lack, the command checks only\n"
         "whether the node is ready.\n"
         "\n"
         "If no node responds on this machine, the command checks whether the\n"
         "data directory is in use and whether the ports are free. In that\n"
         "case, it takes the settings from the environment (such as\n"
         "FIRN_DATA_DIR and FIRN_P2P_LISTEN), or uses the defaults.\n"
         "\n"
         "With --json, each line is\n"
         "{\"check\",\"verdict\",\"text\",\"hint\"}. -q prints only problems.\n"
         "The exit code is 1 if a check fails.",
     .options = doctor_options,
     .exec = cmd_doctor},
    {0},
};
