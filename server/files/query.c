#include <assert.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/minmax.h"
#include "documents/renew.h"
#include "quic/overload.h"
#include "server/files/files_int.h"

#define DRIFT_MS (FILE_DRIFT_US / 1000)

struct query_question {
    struct list_question question;
    struct list_query *query;
    bool is_awaited;
};

static void end_query(struct list_query *q, enum err e)
{
    struct cluster_files *f = q->files;

    q->has_demoted = false;
    q->done(q, e);
    f->pending--;
}

static const char *name_member(const struct list_query *q,
                               const struct node_id *id,
                               char buffer[static NODE_ID_SHORT_SIZE])
{
    const char *name = node_name_of(q->files->node, id);

    node_id_short(id, buffer);
    return *name != '\0' ? name : buffer;
}

/* ---- after the responses --------------------------------------------------------*/

static uint64_t latest_version(void)
{
    return clock_wall_ms() * 1000 + FILE_DRIFT_US;
}

bool queries_have_future_entries(const struct cluster_files *f)
{
    return store_files_totals(f->node->store).newest > latest_version();
}

/* A node without other members cannot tell a wrong entry from a wrong clock, and needs neither. */
static enum err check_dates(struct list_query *q)
{
    char id[NODE_ID_SHORT_SIZE];
    struct file_entry entry;
    struct cursor c;

    if (q->selector.limit > 0 || q->purpose == QUERY_LOCAL ||
        (q->responded == 0 && q->files->responders.permanent == 0))
        return ERR_OK;
    cursor_init(&c, q->merged.entries.ptr, q->merged.entries.len);
    while (file_entry_read(&c, &entry))
        if (entry.version > latest_version()) {
            err_set(&q->em,
                    "%s has dated %s over ten minutes ahead of this node's "
                    "clock. Correct the clock that is wrong.",
                    name_member(q, &entry.writer, id),
                    manifest_show(slice_of_string(entry.name)).text);
            return ERR_CLOCK;
        }
    return ERR_OK;
}

static enum err check_responses(struct list_query *q)
{
    char id[NODE_ID_SHORT_SIZE];

    if (q->has_member && !q->has_member_responded) {
        err_set(&q->em, "%s does not respond.", name_member(q, &q->member, id));
        return ERR_UNREACHABLE;
    }
    if (q->needs_response && q->responded == 0) {
        err_set(&q->em, file_list_is_consumer(q->files)
                            ? "No full member responds, and a consumer has no "
                              "list of files."
                            : "No other member responds, so this node's list "
                              "of files may be outdated.");
        return ERR_UNREACHABLE;
    }
    if (q->purpose == QUERY_WRITE && q->responded > 0 && q->agreed == 0) {
        err_set(&q->em, "This node's clock differs from those of the other "
                        "members by over ten minutes. Correct the clock.");
        return ERR_CLOCK;
    }
    return check_dates(q);
}

static void on_news_stored(enum err e, void *arg)
{
    struct list_query *q = arg;

    q->is_unstored = e != ERR_OK;
    end_query(q, check_responses(q));
}

/* Does this node have entries from the future, although most responders confirm its clock? A clock from
 * before the first release was never set, whatever the others say. */
static bool has_wrong_dates(const struct list_query *q)
{
    return q->agreed * 2 > q->responded && !q->has_demoted &&
           file_list_home(q->files) != 0 &&
           clock_wall_ms() * 1000 >= CLOCK_WATCH_FIRST &&
           queries_have_future_entries(q->files);
}

static void begin_query(struct list_query *q);

static void on_demoted(enum err e, void *arg)
{
    struct list_query *q = arg;

    if (e == ERR_OK) {
        log_warn(LOG_CLUSTER,
                 "some files were dated in the future; any other entry of "
                 "their names now replaces them");
        comparison_repeat(q->files);
        file_list_report_replacement(q->files);
    }
    q->has_demoted = true;
    begin_query(q);
}

static void conclude_query(struct defer *d)
{
    struct list_query *q = LIST_ENTRY(d, struct list_query, step);
    struct cluster_files *f = q->files;

    list_remove(&q->node);
    for (size_t i = 0; i < q->questions_len; i++)
        responders_withdraw(&q->questions[i].question);
    free(q->questions);
    q->questions = NULL;
    q->questions_len = 0;
    if (f->is_closing || q->err != ERR_OK)
        end_query(q, f->is_closing ? ERR_CLOSED : q->err);
    else if (q->home != f->home)
        begin_query(q); /* the responses came from another cluster */
    else if (has_wrong_dates(q))
        store_files_demote(f->node->store, on_demoted, q);
    else if (q->news.len > 0 && !file_list_is_consumer(f))
        file_list_merge(f, &q->news, on_news_stored, q);
    else
        end_query(q, check_responses(q));
}

static void conclude_soon(struct list_query *q)
{
    q->step.fn = conclude_query;
    loop_defer(q->files->node->loop, &q->step);
}

/* ---- waiting for the members --------------------------------------------------------*/

static bool has_enough(const struct list_query *q)
{
    return q->open == 0 ||
           (q->awaited == 0 && (q->responded > 0 || !q->needs_response));
}

static void on_timer(struct timer *t, void *arg)
{
    struct cluster_files *f = arg;
    const uint64_t now_ms = loop_now_ms(f->node->loop);
    const uint64_t wait_ms = FILES_WAIT_MS + overload_grace_ms(f->node->quic);

    LIST_FOREACH (it, next, &f->queries.waiting) {
        struct list_query *q = LIST_ENTRY(it, struct list_query, node);

        if (now_ms - q->asked_ms < wait_ms) {
            timer_start(t,
                        min_u64(q->asked_ms + wait_ms - now_ms, FILES_WAIT_MS));
            return;
        }
        conclude_soon(q);
    }
}

static void count_response(struct list_query *q, const struct node_id *from,
                           uint64_t wall_ms)
{
    const struct cluster_member *m = node_find_member(q->files->node, from);
    const uint64_t now_ms = clock_wall_ms();

    q->responded++;
    q->agreed +=
        max_u64(now_ms, wall_ms) - min_u64(now_ms, wall_ms) <= DRIFT_MS;
    q->has_member_responded |= node_id_equal(from, &q->member);
    if (m != NULL && !m->is_ephemeral && q->unheard > 0)
        q->unheard--;
}

static void on_answer(struct list_question *question,
                      const struct list_answer *answer, uint64_t wall_ms)
{
    struct query_question *qq =
        LIST_ENTRY(question, struct query_question, question);
    struct list_query *q = qq->query;
    enum err e = answer != NULL
                     ? list_merge(&q->merged, &q->selector, answer, &q->news)
                     : ERR_UNREACHABLE;

    if (e == ERR_OK)
        count_response(q, &question->to, wall_ms);
    else if (e == ERR_NOMEM)
        q->err = e;
    q->open--;
    q->awaited -= qq->is_awaited;
    if (has_enough(q))
        conclude_soon(q);
}

static void ask_member(struct list_query *q, const struct node_id *id,
                       bool is_required)
{
    struct query_question *qq = &q->questions[q->questions_len++];

    *qq = (struct query_question){
        .question = {.selector = &q->selector,
                     .fingerprint = &q->fingerprint,
                     .done = on_answer,
                     .to = *id},
        .query = q,
        .is_awaited = is_required || responders_is_prompt(q->files, id)};
    if (responders_ask(q->files, &qq->question) != ERR_OK) {
        q->err = ERR_NOMEM;
        return;
    }
    q->open++;
    q->awaited += qq->is_awaited;
}

static enum err ask_members(struct list_query *q)
{
    struct cluster_files *f = q->files;
    const struct responders *rs = &f->responders;
    enum err e = responders_choose_targets(f);
    const struct node_id *targets = (const void *)rs->targets.ptr;
    const size_t len =
        q->purpose == QUERY_COMPARE ? 0 : rs->targets.len / sizeof *targets;

    q->needs_response = q->purpose == QUERY_READ &&
                        (rs->permanent >= 2 || file_list_is_consumer(f));
    q->unheard = rs->lacks_permanent ? 0 : rs->permanent;
    if (e != ERR_OK || (len == 0 && !q->has_member))
        return e;
    q->questions = malloc((len + 1) * sizeof *q->questions);
    if (q->questions == NULL)
        return ERR_NOMEM;
    list_fingerprint(&q->merged, &q->fingerprint);
    if (q->has_member && file_list_is_full_member(f, &q->member))
        ask_member(q, &q->member, true);
    for (size_t i = 0; i < len; i++)
        if ((!q->has_member || !node_id_equal(&targets[i], &q->member)) &&
            !responders_is_refusing(f, &targets[i]))
            ask_member(q, &targets[i], false);
    return q->err;
}

static void on_selected(enum err e, void *arg)
{
    struct list_query *q = arg;
    struct cluster_files *f = q->files;

    if (e == ERR_OK && q->purpose != QUERY_LOCAL && !f->is_closing)
        e = ask_members(q);
    q->err = e;
    if (e != ERR_OK || has_enough(q)) {
        conclude_soon(q);
        return;
    }
    q->asked_ms = loop_now_ms(f->node->loop);
    list_push_back(&f->queries.waiting, &q->node);
    if (!timer_is_active(f->queries.timer))
        timer_start(f->queries.timer, FILES_WAIT_MS);
}

/* ---- starting -----------------------------------------------------------------------*/

static enum err check_role(struct list_query *q)
{
    if (!file_list_is_consumer(q->files))
        return q->files->move_err;
    if (q->purpose == QUERY_READ)
        return ERR_OK;
    err_set(&q->em,
            q->purpose == QUERY_WRITE
                ? "This node is a consumer, which cannot change files."
                : "This node is a consumer, which has no list of files.");
    return ERR_ACCESS;
}

/* A consumer has no list. A write reads the entry in its own transaction, and selects it beforehand only
 * to compare it with those of other members. */
static bool needs_selection(const struct list_query *q)
{
    struct cluster_files *f = q->files;

    if (file_list_is_consumer(f))
        return false;
    return q->purpose != QUERY_WRITE ||
           responders_choose_targets(f) != ERR_OK ||
           f->responders.targets.len > 0 || f->responders.permanent > 0;
}

static void begin_query(struct list_query *q)
{
    struct cluster_files *f = q->files;
    enum err e;

    if (f->is_moving) {
        list_push_back(&f->queries.paused, &q->node);
        return;
    }
    query_clear(q);
    q->home = f->home;
    q->unheard = q->open = q->awaited = q->responded = q->agreed = 0;
    q->is_unstored = q->needs_response = false;
    q->has_member_responded = node_id_equal(&q->member, &f->node->key.id);
    q->err = ERR_OK;
    q->em.text[0] = '\0';
    q->select = (struct file_select){
        .selectors = &q->selector, .selections = &q->merged, .len = 1};
    e = check_role(q);
    if (e != ERR_OK || !needs_selection(q))
        on_selected(e, q);
    else
        store_files_select(f->node->store, &q->select, on_selected, q);
}

void query_start(struct list_query *q)
{
    assert(q->purpose != QUERY_COMPARE || q->has_member);
    if (q->files->is_closing) {
        q->done(q, ERR_CLOSED);
        return;
    }
    q->files->pending++;
    begin_query(q);
}

void query_clear(struct list_query *q)
{
    buf_clear(&q->merged.entries);
    buf_clear(&q->news);
    file_selection_init(&q->merged);
    buf_init(&q->news, SIZE_MAX);
}

void queries_resume(struct cluster_files *f)
{
    struct list *node;

    assert(!f->is_moving);
    while ((node = list_pop_front(&f->queries.paused)) != NULL)
        begin_query(LIST_ENTRY(node, struct list_query, node));
}

enum err queries_init(struct cluster_files *f)
{
    list_init(&f->queries.paused);
    list_init(&f->queries.waiting);
    return timer_new(f->node->loop, on_timer, f, &f->queries.timer);
}

void queries_clear(struct cluster_files *f)
{
    timer_free(f->queries.timer);
}
