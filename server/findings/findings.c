/* The list of findings, and the job that runs the checks. */
#include "server/findings/findings.h"

#include <assert.h>
#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/redact.h"
#include "base/shell.h"
#include "base/text.h"
#include "server/daemon.h"
#include "server/findings/verdict.h"
#include "server/fleet/modules.h"
#include "server/fleet/rollout/monitor.h"
#include "server/fleet/rollout/rollouts.h"
#include "server/http/json.h"

#define LISTED_MAX 100 /* of one code */
#define NAMES_MAX 4
#define STARTING_MS 15000 /* in which a node connects to the members */

const struct finding_code finding_codes[FINDING_CODES] = {
#define FINDING(name, ...) {__VA_ARGS__},
#include "server/findings/codes.inc.h"
#undef FINDING
};

const char *severity_name(enum severity s)
{
    static const char *const names[] = {"notice", "warning", "error",
                                        "critical"};

    return names[s];
}

/* The arguments can contain the errors of peers, and URLs with passwords. */
__attribute__((format(printf, 1, 0))) static json_t *
format_text(const char *fmt, va_list ap)
{
    char text[2 * ERRMSG_MAX], clean[sizeof text];

    vsnprintf(text, sizeof text, fmt, ap);
    redact_logins(text, sizeof text);
    utf8_copy_text(clean, sizeof clean, text, strlen(text));
    return json_string(clean);
}

void finding_set(json_t *item, const char *field, const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    (void)json_object_set_new(item, field, format_text(fmt, ap));
    va_end(ap);
}

void finding_fill_remedy(json_t *item, const char *placeholder,
                         const char *name)
{
    const char *rest = json_string_value(json_object_get(item, "cli_remedy"));
    struct errmsg head = {0};

    if (rest == NULL)
        return;
    for (const char *at; (at = strstr(rest, placeholder)) != NULL;
         rest = at + strlen(placeholder))
        err_append(&head, "%.*s%s", (int)(at - rest), rest,
                   shell_word(name).text);
    finding_set(item, "cli_remedy", "%s%s", head.text, rest);
}

json_t *finding_set_clone_remedy(const struct findings *f, json_t *item)
{
    if (f->stats.job.node->cluster.now != NULL)
        return item;
    finding_set(item, "remedy", "Stop the copy, and give it its own identity.");
    finding_set(item, "command", "firnd --new-identity");
    finding_set(item, "cli_remedy",
                "One node is a clone of the other. Stop one, run `firnd "
                "--new-identity` with its settings, and start it again.");
    return item;
}

bool findings_may_show(const struct findings *f, enum scope scope)
{
    const struct acl_object route = {.kind = ACL_ROUTE, .scope = scope};

    return scope == SCOPE_NONE ||
           caller_decide_object(&f->stats.job.caller, ACL_CALL, &route)
                   .verdict == ACL_ALLOWED;
}

json_t *findings_add(struct findings *f, enum finding code, const char *subject,
                     const char *fmt, ...)
{
    const struct finding_code *c = &finding_codes[code];
    json_t *item, *text;
    bool is_shown;
    va_list ap;

    assert(code < FINDING_CODES);
    is_shown = findings_may_show(f, c->scope);
    if (f->counts[code]++ >= (is_shown ? LISTED_MAX : 1)) {
        f->omitted += is_shown;
        return NULL;
    }
    va_start(ap, fmt);
    text = is_shown ? format_text(fmt, ap)
                    : json_sprintf("%c%s", tolower(*c->title), c->title + 1);
    va_end(ap);
    item = json_pack("{s:s, s:s, s:s, s:n, s:s, s:o, s:s, s:s, s:s*, s:s}",
                     "code", c->code, "severity", severity_name(c->severity),
                     "check", c->check, "subject", "title", c->title, "text",
                     text, "remedy", c->remedy, "cli_remedy",
                     c->cli != NULL ? c->cli : c->remedy, "command", c->command,
                     "page", c->page != NULL ? c->page : "logs");
    if (c->cli == NULL && c->command != NULL)
        finding_set(item, "cli_remedy", "%s The command is `%s`.", c->remedy,
                    c->command);
    if (c->component != NULL)
        item = json_merge(item, json_pack("{s:s, s:O, s:b}", "component",
                                          c->component, "problem",
                                          json_object_get(item, "text"),
                                          "ready", !c->is_unready));
    if (subject != NULL && is_shown)
        finding_set(item, "subject", "%s", subject);
    f->items = json_push(f->items, item);
    return is_shown && f->items != NULL ? item : NULL;
}

void findings_pass(struct findings *f, const char *check, const char *fmt, ...)
{
    va_list ap;

    if (!f->lists_passed)
        return;
    va_start(ap, fmt);
    f->items = json_push(
        f->items, json_pack("{s:s, s:s, s:s, s:n, s:o, s:s}", "code", "passed",
                            "severity", "ok", "check", check, "subject", "text",
                            format_text(fmt, ap), "remedy", ""));
    va_end(ap);
}

void name_list_add(struct name_list *l, const char *name)
{
    if (l->len++ < NAMES_MAX)
        err_append(&l->names, "%s%.64s", l->len > 1 ? ", " : "", name);
}

const char *name_list_end(struct name_list *l)
{
    if (l->len > NAMES_MAX)
        err_append(&l->names, " and %zu more", l->len - NAMES_MAX);
    return l->names.text;
}

/* ---- the job --------------------------------------------------------------*/

void findings_resume(struct findings *f)
{
    assert(f->pending > 0);
    if (--f->pending == 0)
        job_finish(&f->stats.job, f->items != NULL ? ERR_OK : ERR_NOMEM);
}

static void check_upstream(struct findings *f)
{
    if (f->reaches_no_full_member && !f->is_starting)
        findings_add(
            f, FINDING_NO_FULL_MEMBER, NULL,
            "all full members are offline or unreachable; this consumer serves "
            "the content that it or its neighbours have");
}

void findings_run(void *arg)
{
    /* In the order in which `firn doctor` prints them. */
    static const struct {
        findings_check_fn *run;
        enum findings_depth depth;
    } checks[] = {{check_upstream, FINDINGS_SCRAPE},
                  {check_replicas},
                  {check_components},
                  {check_http, FINDINGS_SCRAPE},
                  {check_logins, FINDINGS_SCRAPE},
                  {check_sockets},
                  {check_members, FINDINGS_SCRAPE},
                  {check_addresses, FINDINGS_SCRAPE},
                  {check_discovery},
                  {check_peers, FINDINGS_SCRAPE},
                  {check_node, FINDINGS_SCRAPE},
                  {check_content, FINDINGS_SCRAPE},
                  {verdict_note_vanished, FINDINGS_ALL}};
    struct findings *f = arg;
    enum err e = stats_read(&f->stats);

    if (e != ERR_OK) {
        job_finish(&f->stats.job, e);
        return;
    }
    f->items = json_array();
    f->pending = 1;
    f->reaches_no_full_member =
        hosts_reaches_no_full_member(f->stats.job.daemon->hosts);
    f->is_starting =
        clock_mono_ms() - f->stats.job.node->started_mono_ms < STARTING_MS &&
        !f->stats.members.has_lost_member;
    for (size_t i = 0; i < sizeof checks / sizeof *checks; i++)
        if (f->depth >= checks[i].depth)
            checks[i].run(f);
    findings_resume(f);
}

/* If no member responds, the last known reports apply. */
static void on_refreshed(enum err e, void *arg)
{
    struct findings *f = arg;
    const struct rollouts *r = f->stats.job.daemon->fleet->rollouts;

    if (job_finish_early(&f->stats.job, ERR_OK))
        return;
    if (r != NULL)
        rollout_monitor_check_images(r->monitor);
    f->run(f);
}

void findings_refresh(struct findings *f, job_fn *run)
{
    f->run = run;
    rollouts_refresh(f->stats.job.daemon->fleet->rollouts, on_refreshed, f);
}

void findings_release(void *arg)
{
    struct findings *f = arg;

    json_decref(f->items);
    json_decref(f->vanished);
    json_decref(f->followers);
    stats_release(&f->stats);
}
