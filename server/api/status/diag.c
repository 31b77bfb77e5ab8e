/* GET /diag: all that a report of a fault needs, in one document.
 *
 * Its parts are the answers of other routes. Their handlers run one after the other
 * within this call, each as if its client had asked for it:
 *
 *     handle_diag -> run_part: the part's handler replies, or runs a job
 *     part_answered: its `finish` replies
 *     take_part: the reply becomes a member of the document, and goes nowhere else
 *     handle_diag again, for the next part
 *
 * A part that fails is told in `failed`, and the others are there all the same. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/sysinfo.h>
#include <sys/utsname.h>

#include "base/clock.h"
#include "server/api/auth/login.h"
#include "server/api/blobs/blobs.h"
#include "server/api/routes.h"
#include "server/http/json.h"
#include "server/http/reply.h"

#define NAME_MAX_BYTES 255

/* None of them answers with secrets. */
static const struct diag_part {
    const char *name, *target;
    bool needs_loop;
} parts[] = {
    {"version", "/version", false},
    {"node", "/api/v1/node", true},
    {"health", "/readyz?verbose", true},
    {"config", "/api/v1/config", true},
    {"limits", "/api/v1/limits", true},
    {"storage", "/api/v1/storage", true},
    {"transfers", "/api/v1/transfers/stats", true},
    {"cluster", "/api/v1/cluster", true},
    {"peers", "/api/v1/peers?limit=1000", true},
    {"discovery", "/api/v1/discovery", true},
    {"tasks", "/api/v1/diag/tasks", true},
    {"errors", "/api/v1/diag/errors", true},
    {"log", "/api/v1/logs?level=warn&limit=200", false},
    {"metrics", "/metrics", true},
};
#define PARTS_LEN (sizeof parts / sizeof *parts)

struct diag_report {
    json_t *doc, *failed;
    size_t at;       /* of `parts` */
    struct uri uri;  /* of the client, while a part has its own in the call */
    call_fn *finish; /* of the part */
};

static void report_free(void *state)
{
    struct diag_report *r = state;

    json_decref(r->doc);
    json_decref(r->failed);
    uri_clear(&r->uri);
    free(r);
}

/* ---- the machine --------------------------------------------------------*/

/* "Debian GNU/Linux 13 (trixie)"; "" when the system does not say. */
static void read_os_name(char *out, size_t size)
{
    FILE *f = fopen("/etc/os-release", "re");
    char line[256];

    out[0] = '\0';
    while (f != NULL && fgets(line, sizeof line, f) != NULL)
        if (sscanf(line, "PRETTY_NAME=\"%200[^\"]", line) == 1)
            snprintf(out, size, "%s", line);
    if (f != NULL)
        fclose(f);
}

static json_t *json_system(void)
{
    struct rlimit files = {0};
    struct sysinfo info = {0};
    struct utsname uts = {0};
    char os[256];

    read_os_name(os, sizeof os);
    uname(&uts);
    sysinfo(&info);
    getrlimit(RLIMIT_NOFILE, &files);
    return json_pack(
        "{s:o, s:s, s:s, s:s, s:i, s:o, s:o, s:o, s:o}", "os", json_text(os),
        "kernel", uts.release, "architecture", uts.machine, "compiler",
        __VERSION__, "cpus", get_nprocs(), "memory_bytes",
        json_u64((uint64_t)info.totalram * info.mem_unit), "swap_bytes",
        json_u64((uint64_t)info.totalswap * info.mem_unit), "uptime_s",
        json_u64((uint64_t)info.uptime), "max_open_files",
        json_u64(files.rlim_cur));
}

/* ---- the parts ----------------------------------------------------------*/

/* The lines without comments, which the metrics have. */
static json_t *json_lines(const char *text, size_t len)
{
    json_t *out = json_array();

    while (len > 0) {
        const char *end = memchr(text, '\n', len);
        size_t line = end != NULL ? (size_t)(end - text) : len;

        if (line > 0 && *text != '#')
            out = json_push(out, json_stringn(text, line));
        line += end != NULL;
        text += line;
        len -= line;
    }
    return out;
}

static void put_failure(struct diag_report *r, const char *why)
{
    r->failed = json_put(r->failed, parts[r->at].name, json_string(why));
}

/* /readyz has the status 503 and its text when the node is not well. */
static void put_answer(struct diag_report *r, const struct call *c)
{
    json_t *part =
        json_loadb(c->text != NULL ? c->text : "", c->text_len, 0, NULL);
    const char *why = json_string_value(json_object_get(part, "detail"));

    if (part != NULL && c->status >= 300) {
        put_failure(r, why != NULL ? why : "the response gives no reason");
        json_decref(part);
        return;
    }
    if (part == NULL)
        part = json_lines(c->text, c->text_len);
    r->doc = json_put(r->doc, parts[r->at].name, part);
}

static void swap_uri(struct call *c, struct diag_report *r)
{
    struct uri uri = c->uri;

    c->uri = r->uri;
    r->uri = uri;
}

/* The call has the reply of a part: it becomes a member of the document. */
static void take_part(struct call *c)
{
    struct diag_report *r = c->state;

    put_answer(r, c);
    MHD_destroy_response(c->response);
    c->response = NULL;
    c->text = NULL;
    c->text_len = 0;
    c->status = 0;
    swap_uri(c, r);
    uri_clear(&r->uri);
    r->at++;
}

static void part_answered(struct call *c)
{
    struct diag_report *r = c->state;

    r->finish(c);
    take_part(c);
}

/* Why a part cannot run; NULL: it can. */
static const char *part_fault(const struct call *c,
                              const struct diag_part *part,
                              const struct route *route)
{
    if (route == NULL)
        return err_text(ERR_NOMEM);
    if (part->needs_loop && daemon_is_stalled(c->daemon))
        return "the event loop is not responding";
    if (caller_decide_route(&c->caller, route).verdict != ACL_ALLOWED)
        return "this login may not read this section";
    return NULL;
}

static void run_part(struct call *c)
{
    struct diag_report *r = c->state;
    const struct diag_part *part = &parts[r->at];
    const char *args[CALL_MAX_PATH_ARGS], *fault;
    const struct route *route = NULL;

    if (uri_parse(part->target, &r->uri, NULL) == ERR_OK)
        (void)route_find(&routes, &r->uri, "GET", &route, args);
    fault = part_fault(c, part, route);
    if (route == NULL || fault != NULL) {
        put_failure(r, fault);
        uri_clear(&r->uri);
        r->at++;
        return;
    }
    swap_uri(c, r);
    route->handle(c);
    if (c->is_waiting) {
        r->finish = c->finish;
        c->finish = part_answered;
    } else {
        job_unref(c->job);
        c->job = NULL;
        take_part(c);
    }
}

/* ---- the route ----------------------------------------------------------*/

static bool begin_report(struct call *c)
{
    const char *name = uri_param(&c->uri, "download");
    struct diag_report *r;

    if (name != NULL && strlen(name) > NAME_MAX_BYTES)
        return refuse_param(c, "download",
                            "the name must have at most %d bytes",
                            NAME_MAX_BYTES);
    r = call_state(c, sizeof *r, report_free);
    if (r == NULL)
        return false;
    r->doc = json_pack("{s:o, s:o}", "generated_at", json_time(clock_wall_ms()),
                       "system", json_system());
    r->failed = json_object();
    return true;
}

static void reply_report(struct call *c)
{
    const char *name = uri_param(&c->uri, "download");
    struct diag_report *r = c->state;
    char own[NAME_MAX_BYTES + 16];

    reply_json(c, 200, json_put(r->doc, "failed", r->failed));
    r->doc = r->failed = NULL;
    snprintf(own, sizeof own, "firn-%.*s.json", NAME_MAX_BYTES,
             c->daemon->node->name);
    if (name != NULL)
        reply_attachment(c, *name != '\0' ? name : own);
}

void handle_diag(struct call *c)
{
    const struct diag_report *r;

    if (c->state == NULL && !begin_report(c))
        return;
    r = c->state;
    while (r->at < PARTS_LEN && !c->is_waiting)
        run_part(c);
    if (!c->is_waiting)
        reply_report(c);
}
