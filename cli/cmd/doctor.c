/* firn doctor: check the node and this machine.
 *
 *   1. ask_all(): GET /node, /config and /metrics
 *   2. each check prints its findings; the checks of the network are in
 *      doctor_net.c, those of this machine in doctor_machine.c
 *   3. without a node: the checks of what keeps one from starting */
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "cli/cmd/doctor.h"
#include "cli/cmd/peers.h"
#include "cli/commands.h"
#include "cli/util/cli.h"
#include "cli/util/opts.h"
#include "cli/util/table.h"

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

void doctor_say(struct doctor *d, enum doctor_verdict v, const char *check,
                const char *hint, const char *fmt, ...)
{
    char text[ERRMSG_MAX], clean[ERRMSG_MAX];
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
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

const char *doctor_setting(const struct doctor *d, const char *name)
{
    return api_str(json_object_get(d->settings, name), "text");
}

double doctor_number(const struct doctor *d, const char *name, double otherwise)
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

static void check_health(struct doctor *d)
{
    static const char images[] = "[!]images degraded: ";
    char *text = get_text(d, "/readyz?verbose"), *rest = text, *line;
    size_t failing = 0;

    if (text == NULL)
        return;
    while ((line = strsep(&rest, "\n")) != NULL) {
        if (strncmp(line, images, strlen(images)) == 0) {
            failing++;
            doctor_say(d, DOCTOR_WARN, "images",
                       "`firn images copies NAME:VERSION` shows which nodes "
                       "have a replica, and why the others have none.",
                       "%s", line + strlen(images));
        }
        if (!is_told_here(line))
            continue;
        failing++;
        doctor_say(d, line[1] == '-' ? DOCTOR_FAIL : DOCTOR_WARN, "health",
                   "See the log of the node; GET /readyz?verbose lists the "
                   "components.",
                   "%s", line + 3);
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
             "Another program may use that port (`ss -lntup` lists them), or "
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
        doctor_say(
            d, DOCTOR_FAIL, "tls",
            "Put a certificate and its key into the files; they are read "
            "again by themselves.",
            "http.tls_cert has changed and cannot be used: %s", problem);
    if (!when_parse(expires, &expires_ms))
        return;
    if (expires_ms <= now)
        doctor_say(d, DOCTOR_FAIL, "tls",
                   "Renew the files of http.tls_cert and http.tls_key.",
                   "the certificate has expired at %s", expires);
    else if (expires_ms - now < EXPIRY_DAYS * UINT64_C(86400000))
        doctor_say(d, DOCTOR_WARN, "tls",
                   "Renew the files of http.tls_cert and http.tls_key.",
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
                   "only this machine reaches the HTTP interface");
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
                   "the node's clock agrees with this one");
    else
        doctor_say(d, DOCTOR_WARN, "clock",
                   "Let NTP set both clocks, so that the times of nodes can be "
                   "compared.",
                   "the node's clock is %.1f s %s this one",
                   (double)llabs(off) / 1000, off > 0 ? "ahead of" : "behind");
}

/* ---- disk, files, data ---- */

static void check_disk(struct doctor *d)
{
    static const char hint[] =
        "Remove blobs with `firn rm`, or move data_dir to a larger disk.";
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
    static const char hint[] = "Raise the limit: LimitNOFILE= in the unit of "
                               "the service, or `ulimit -Hn`.";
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
                   "The disk may be failing: look at the kernel's log, then "
                   "`firn ls -q | xargs firn verify`.",
                   "%.0f pieces of blobs on the disk did not match their hash",
                   damaged);
    else
        doctor_say(d, DOCTOR_OK, "data", NULL,
                   "no damaged data was read since the start");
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
        doctor_say(d, DOCTOR_WARN, "tasks",
                   "It is retried automatically; GET /api/v1/diag/errors lists "
                   "the last errors.",
                   "%s failed lately (%" PRIu64 " of %" PRIu64 " times): %s",
                   api_str(task, "name"), api_u64(task, "errors", 0),
                   api_u64(task, "runs", 0), api_str(task, "last_error"));
    }
    if (failing == 0)
        doctor_say(d, DOCTOR_OK, "tasks", NULL,
                   "no background task failed in the last ten minutes");
    json_decref(v);
}

/* ---- the command ---- */

typedef void check_fn(struct doctor *d);

static check_fn *const of_node[] = {
    check_version,  check_health,     check_http,       doctor_p2p,
    doctor_cluster, doctor_addresses, doctor_discovery, doctor_peers,
    check_clock,    check_disk,       check_data,       check_files,
    check_tasks,
};

static check_fn *const of_machine[] = {
    doctor_space,
    doctor_buffers,
    doctor_multicast,
    doctor_time,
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
    if (d->answer != ERR_UNREACHABLE) {
        /* The message may bring advice of its own on a second line. */
        doctor_say(d, DOCTOR_FAIL, "node",
                   "Check the URL in --url or FIRN_URL.", "%.*s",
                   (int)strcspn(why->text, "\n"), why->text);
        return;
    }
    doctor_say(d, DOCTOR_FAIL, "node",
               d->is_here ? "Start it with `firnd`, or if it is installed as a "
                            "service with `systemctl start firnd`."
                          : "Run `firn doctor` on that machine.",
               "no node answers at %s", http_base(d->c->http));
}

enum err cmd_doctor(struct cli *c, const struct opts *o, struct errmsg *em)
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
    } else {
        say_no_node(&d, &why);
        if (d.is_here)
            run(&d, without_node, sizeof without_node / sizeof *without_node);
    }
    if (d.is_here)
        run(&d, of_machine, sizeof of_machine / sizeof *of_machine);
    cli_note(c, "%zu ok, %zu to look at, %zu failed", d.counts[DOCTOR_OK],
             d.counts[DOCTOR_WARN], d.counts[DOCTOR_FAIL]);
    e = d.failed;
    /* The problems are already printed; this sets the exit code. */
    if (e == ERR_OK && d.counts[DOCTOR_FAIL] > 0)
        e = ERR_REFUSED;
done:
    clear_doctor(&d);
    return e;
}
