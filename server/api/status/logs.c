/* GET /logs: the lines of this node, the shipped lines of another node, or the lines of all nodes.
 * The http thread reads the node's own lines itself, so they remain available while the loop is
 * stalled. */
#include "server/api/long_poll.h"
#include "server/api/routes.h"
#include "server/api/status/all_logs.h"
#include "server/api/status/log_page.h"
#include "server/api/status/shipping.h"
#include "server/http/json.h"
#include "server/http/reply.h"

/* Ends at the first line after `since` that passes the filter. */
struct log_wait {
    struct http_job job;
    struct log_filter filter;
    uint64_t since;
    struct long_poll poll;
};

/* ---- on the loop: waiting -----------------------------------------------*/

static bool has_new_line(struct long_poll *p)
{
    struct log_wait *w = LIST_ENTRY(p, struct log_wait, poll);
    struct log_entry e;

    while (log_ring_after(w->since, &e)) {
        if (log_filter_passes(&w->filter, &e))
            return true;
        w->since = e.number;
    }
    return false;
}

static void wait_run(void *arg)
{
    struct log_wait *w = arg;

    w->poll.is_ready = has_new_line;
    (void)long_poll_start(&w->poll, &w->job);
}

/* ---- http ---------------------------------------------------------------*/

static void reply_lines(struct call *c, const struct log_page *p)
{
    json_t *doc = json_pack("{s:o, s:b, s:o}", "items", p->items, "lost",
                            (int)p->is_lost, "subjects", json_log_subjects());

    reply_feed(c, json_put_shipped(doc, c), p->next, p->has_more);
}

static void wait_for_line(struct call *c, const struct log_filter *f,
                          uint64_t since)
{
    struct log_wait *w = call_job(c, sizeof *w, wait_run, NULL);

    if (w == NULL || !long_poll_prepare(&w->poll, c))
        return;
    w->filter = *f;
    w->since = since;
    call_run(c, SUBJECT_NODE, handle_logs);
}

static bool has_param(const struct call *c, const char *name)
{
    return uri_param(&c->uri, name) != NULL;
}

/* The number of a line is also its time in milliseconds. */
static bool read_range(struct call *c, struct line_range *out)
{
    struct moment since = {0}, before = {0};

    if (!read_moment(c, "since", &since) || !read_moment(c, "before", &before))
        return false;
    if (!has_param(c, "before")) {
        *out = moment_ms(since) > 0
                   ? (struct line_range){true, moment_ms(since)}
                   : LINES_NEWEST_FIRST;
        return true;
    }
    *out = (struct line_range){false, moment_ms(before)};
    if (!has_param(c, "since") && !has_param(c, "wait"))
        return true;
    return refuse_param(c, "before",
                        "the parameter cannot be combined with since or wait");
}

static void list_one_node(struct call *c, struct log_page *page,
                          struct line_range range, uint64_t wait_ms)
{
    uint64_t cursor = 0;

    if (!read_line_number(c, "cursor", &cursor))
        return;
    if (has_param(c, "cursor"))
        range =
            cursor > 0 ? (struct line_range){true, cursor} : LINES_NEWEST_FIRST;
    if (has_param(c, "node") && call_shipped(c) == NULL) {
        call_collect(c, LOG_KIND_LOG, handle_logs);
        return;
    }
    if (!log_page_fill(page, c->daemon->log, call_shipped(c), range)) {
        json_decref(page->items);
        reply_problem(c, PROBLEM_STORAGE_FAILED, LOG_PAGE_UNREADABLE);
        return;
    }
    /* A request that already has a job has finished waiting. */
    if (wait_ms == 0 || c->job != NULL || json_array_size(page->items) > 0) {
        reply_lines(c, page);
        return;
    }
    json_decref(page->items);
    wait_for_line(c, &page->filter, page->next);
}

/* Runs again after its job. */
void handle_logs(struct call *c)
{
    struct log_page page = {0};
    struct line_range range;
    uint64_t wait_ms = 0;
    bool is_all = false;

    if (!read_log_filter(c, &page.filter) || !read_limit(c, &page.limit) ||
        !read_range(c, &range) || !long_poll_read_wait(c, &wait_ms) ||
        !read_flag(c, "all", &is_all))
        return;
    if (is_all && has_param(c, "node"))
        reply_invalid(c, "?node", "the parameter cannot be combined with all");
    else if (!is_all && has_param(c, "tail"))
        reply_invalid(c, "?tail", "the parameter requires all=true");
    else if (wait_ms > 0 && (is_all || has_param(c, "node")))
        reply_invalid(c, "?wait", "a request for %s cannot wait",
                      is_all ? "all nodes" : "shipped lines");
    else if (is_all)
        list_all_logs(c, &page, range);
    else
        list_one_node(c, &page, range, wait_ms);
}
