/* The writer of a document.
 *
 *     doc_write -> job -> batches -> sign (workers) -> ready
 *               -> run_batch (store thread) -> neighbours and listener are notified
 *               -> after the last batch of the job: done
 *
 * If a batch cannot be stored, all its writes fail; other batches continue.
 *
 * Waiting jobs of one unordered write each are merged into one job, because a step of the store
 * costs about as much as the write in it. If the merged job fails, each write is repeated alone,
 * and thus gets its own result. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/workers.h"
#include "documents/documents_int.h"
#include "documents/purge.h"
#include "documents/write_step.h"

#define WRITER_BATCH 512 /* writes; some milliseconds of the store thread */
#define SIGNING_MAX 2    /* batches, so that workers do not wait for the loop */
#define READY_MAX 8      /* batches that wait for each other */
#define SIGNERS 8        /* work items of a batch, at most */
#define SIGN_EACH 32     /* writes of a work item, at least */

/* Writes of one document at the store: about one turn, since all other writers of the
 * node wait behind them. */
#define STORING_MAX 3072

/* One call of doc_write(). */
struct write_job {
    struct list node;
    struct doc *doc;
    struct node_id author;
    bool is_by_node; /* the author is the node key, which the keyring lacks */
    size_t rank; /* above 0: the author is this auxiliary of the default one */
    struct doc_write *writes;
    size_t len, taken, ended;
    enum err e;
    doc_write_fn *done;
    void *arg;
    struct drop_guard guard;
    struct defer refusal; /* `done` must not run inside the call */
};

struct entry_signer {
    struct work work;
    struct write_batch *batch;
    size_t begin, end;
};

/* Some writes of one job, at the workers or the store. */
struct write_batch {
    struct list node; /* in writer.signing, .ready or .behind */
    uint64_t number;
    struct write_job *job;
    struct write_step step;
    struct entry_signer signers[SIGNERS];
    size_t signing;
    size_t sent; /* other nodes know the writes before this one */
};

static void start_batches(struct doc *doc);

/* ---- the end of a job --------------------------------------------------*/

/* Blobs that were added for refused writes are deleted by the store. */
static void finish_job(struct write_job *j)
{
    struct doc *doc = j->doc;

    for (size_t i = 0; i < j->len; i++)
        if (j->writes[i].content == DOC_HELD)
            store_fetched(doc->docs->cfg.store, &j->writes[i].hash);

    list_remove(&j->guard.node);
    j->done(j->e, j->arg);
    free(j);
    doc_drop(doc);
}

static void finish_writes(struct write_job *j, size_t begin, size_t end,
                          enum err e)
{
    for (size_t i = begin; i < end; i++)
        j->writes[i].err = e;
    j->ended += end - begin;
    if (e != ERR_OK)
        j->e = e;
    if (j->ended == j->len)
        finish_job(j);
}

/* ---- clocks ------------------------------------------------------------*/

static struct writer_clock *find_clock(struct writer *w,
                                       const struct node_id *author)
{
    for (size_t i = 0; i < w->clocks_len; i++)
        if (node_id_equal(&w->clocks[i].author, author))
            return &w->clocks[i];
    return NULL;
}

/* Without memory nothing is noted, and the store finds the date. */
static void note_clock(struct writer *w, const struct node_id *author,
                       uint64_t last_us)
{
    struct writer_clock *c = find_clock(w, author), *more;
    size_t cap = w->clocks_cap * 2 + 2;

    if (c == NULL && w->clocks_len == w->clocks_cap) {
        more = reallocarray(w->clocks, cap, sizeof *more);
        if (more == NULL)
            return;
        w->clocks = more;
        w->clocks_cap = cap;
    }
    if (c == NULL) {
        c = &w->clocks[w->clocks_len++];
        *c = (struct writer_clock){.author = *author};
    }
    if (c->last_us < last_us)
        c->last_us = last_us;
}

/* The dates of this batch are the newest, though it is not stored yet. */
static void set_dates(struct write_batch *b)
{
    struct doc *doc = b->job->doc;
    struct writer *w = &doc->writer;
    const struct writer_clock *c = find_clock(w, &b->job->author);
    uint64_t last = write_step_date(&b->step, docs_now_us(doc->docs),
                                    c != NULL ? c->last_us : 0);

    note_clock(w, &b->job->author, last);
}

/* ---- after the store ---------------------------------------------------*/

static struct slice written_bytes(const struct doc_write *w)
{
    return w->content == DOC_BYTES ? w->bytes : (struct slice){0};
}

static void send_entry(struct doc *doc, const struct doc_entry *entry,
                       struct slice content)
{
    struct doc_event e = {
        .news = DOC_INSERT_LOCAL, .doc = &doc->row.id, .entry = entry};

    if (doc->is_gone)
        return;
    doc->docs->stats.entries_local++;
    note_clock(&doc->writer, &entry->author, entry->timestamp);
    live_put(doc, entry, content);
    partners_changed(doc, 1);
    resync_entry(doc, entry);
    value_index_add(doc, entry, true);
    docs_notify(doc->docs, &e);
}

void writer_publish(struct doc *doc, const struct doc_entry *tombstone)
{
    send_entry(doc, tombstone, (struct slice){0});
}

static void send_written(struct write_batch *b, size_t end)
{
    const struct write_step *s = &b->step;

    for (; b->sent < end; b->sent++)
        if (write_step_has_entry(s, b->sent))
            send_entry(b->job->doc, &s->entries[b->sent],
                       written_bytes(&s->writes[b->sent]));
}

/* Listeners get the tombstones between the writes, in the order of their effect. */
static void send_tombstones(struct write_batch *b)
{
    LIST_FOREACH (it, next, &b->step.tombstones) {
        struct write_tombstone *t =
            LIST_ENTRY(it, struct write_tombstone, node);

        send_written(b, t->write);
        send_entry(b->job->doc, &t->entry, (struct slice){0});
        list_remove(it);
        free(t);
    }
}

static void link_new_ranks(const struct write_batch *b)
{
    struct doc *doc = b->job->doc;
    struct writer_clock *c = find_clock(&doc->writer, &b->job->author);

    if (b->step.auxiliaries_len <= (c != NULL ? c->ranks : 0))
        return;
    /* A rank whose write has failed gets its link with a later write. */
    if (c != NULL &&
        find_clock(&doc->writer,
                   &b->step.auxiliaries[b->step.auxiliaries_len - 1].id) !=
            NULL)
        c->ranks = b->step.auxiliaries_len;
    doc->lacks_links = true;
    signers_write_links(doc);
}

static void finish_batch(struct write_batch *b)
{
    struct write_job *j = b->job;
    struct doc *doc = j->doc;

    if (!doc->is_gone)
        authors_note_ranks(doc->docs, &j->author, b->step.auxiliaries_len);
    send_written(b, b->step.len);
    link_new_ranks(b);
    if (!doc->is_gone && b->step.has_led) {
        live_sync(doc);
        feeds_fall_behind(doc);
    }
    note_clock(&doc->writer, &j->author, b->step.newest);
    j->ended += b->step.len;
    doc->writer.storing -= b->step.len;
    write_step_clear(&b->step);
    free(b);
    doc_hold(doc);
    if (j->ended == j->len)
        finish_job(j);
    start_batches(doc);
    doc_drop(doc);
}

/* ---- at the store ------------------------------------------------------*/

/* ERR_BUSY: an earlier batch is not done. */
static enum err run_batch(struct db *db, void *arg)
{
    struct write_batch *b = arg;
    struct writer *w = &b->job->doc->writer;
    enum err e;

    if (w->gate != NULL && w->gate != b)
        return ERR_BUSY;
    e = write_step_run(db, &b->step);
    w->gate = e == ERR_OK && !write_step_is_done(&b->step) ? b : NULL;
    return e;
}

static void on_stored(enum err e, void *arg);

static void add_behind(struct writer *w, struct write_batch *b)
{
    struct list *at = w->behind.next;

    while (at != &w->behind &&
           LIST_ENTRY(at, struct write_batch, node)->number < b->number)
        at = at->next;
    list_insert_before(at, &b->node);
}

static void submit_batch(struct write_batch *b)
{
    struct doc *doc = b->job->doc;
    struct writer *w = &doc->writer;

    if (w->long_one != NULL && w->long_one != b)
        add_behind(w, b);
    else
        store_step(doc->docs->cfg.store, STORE_WRITE, run_batch, on_stored, b);
}

static void submit_behind(struct writer *w)
{
    w->long_one = NULL;
    while (!list_is_empty(&w->behind))
        submit_batch(
            LIST_ENTRY(list_pop_front(&w->behind), struct write_batch, node));
}

static void on_stored(enum err e, void *arg)
{
    struct write_batch *b = arg;
    struct writer *w = &b->job->doc->writer;
    bool is_done = write_step_is_done(&b->step);

    if (e == ERR_BUSY) {
        submit_batch(b);
        return;
    }
    if (e == ERR_OK) {
        write_step_commit(&b->step);
        send_tombstones(b);
        /* A long deletion must not delay the shutdown. */
        if (!is_done && b->job->doc->is_gone)
            e = ERR_CLOSED;
    }
    if (e != ERR_OK) {
        b->job->e = e;
        write_step_fail(&b->step, e);
    }
    /* Also after an error: the next run opens the gate. */
    if (!is_done) {
        w->long_one = b;
        submit_batch(b);
        return;
    }
    if (w->long_one == b)
        submit_behind(w);
    finish_batch(b);
}

/* ---- signing -----------------------------------------------------------*/

static void run_signer(struct work *w)
{
    struct entry_signer *s = LIST_ENTRY(w, struct entry_signer, work);

    write_step_sign(&s->batch->step, s->begin, s->end);
}

/* Batches become ready in their order, whichever was signed first. */
static void on_signed(struct work *work)
{
    struct write_batch *b = LIST_ENTRY(work, struct entry_signer, work)->batch;
    struct doc *doc = b->job->doc;
    struct writer *w = &doc->writer;

    if (--b->signing > 0)
        return;
    while (w->signing_len > 0 &&
           LIST_ENTRY(w->signing.next, struct write_batch, node)->signing ==
               0) {
        list_push_back(&w->ready, list_pop_front(&w->signing));
        w->signing_len--;
        w->ready_len++;
    }
    start_batches(doc);
}

static void sign_batch(struct write_batch *b)
{
    size_t len = b->step.len;
    size_t n = (len + SIGN_EACH - 1) / SIGN_EACH;

    n = n > SIGNERS ? SIGNERS : n;
    b->signing = n;
    for (size_t i = 0; i < n; i++) {
        struct entry_signer *s = &b->signers[i];

        *s = (struct entry_signer){
            .work = {.run = run_signer, .done = on_signed},
            .batch = b,
            .begin = len * i / n,
            .end = len * (i + 1) / n};
        workers_submit(b->job->doc->docs->cfg.workers, &s->work);
    }
}

/* ---- batches -----------------------------------------------------------*/

static void copy_author_key(const struct write_job *j, struct key *out)
{
    const struct docs *d = j->doc->docs;

    if (j->is_by_node)
        *out = *d->cfg.node_key;
    else if (j->rank > 0)
        auxiliary_derive(keyring_default(&d->keys), j->rank, out);
    else
        *out = *keyring_get(&d->keys, KEYRING_AUTHOR, &j->author);
}

static struct write_batch *new_batch(struct write_job *j)
{
    struct doc *doc = j->doc;
    struct write_batch *b = calloc(1, sizeof *b);
    size_t len = j->len - j->taken;
    enum err e = b == NULL ? ERR_NOMEM : ERR_OK;
    struct key author;

    len = len > WRITER_BATCH ? WRITER_BATCH : len;
    copy_author_key(j, &author);
    if (e == ERR_OK)
        e = write_step_init(&b->step, doc->row.number, &doc->key, &author,
                            j->writes + j->taken, len);
    key_wipe(&author);
    if (e != ERR_OK) {
        free(b);
        return NULL;
    }
    b->job = j;
    b->step.is_system = doc->shared != NULL;
    /* These documents have the nodes' own records, whose readers interpret each author's tombstones. */
    b->step.keeps_hidden = purge_has_node_keys(doc);
    b->number = ++doc->writer.batches;
    j->taken += len;
    return b;
}

/* ---- merging -----------------------------------------------------------*/

/* The argument of a merged job. */
struct merged_writes {
    struct doc *doc;
    struct list jobs;          /* struct write_job, one for each write */
    struct doc_write writes[]; /* copies */
};

static bool can_merge(const struct write_job *j, const struct write_job *first)
{
    const struct doc_write *w = &j->writes[0];

    return j->len == 1 && w->is_unordered && w->content == DOC_BYTES &&
           !w->may_remove && !w->is_backdated && !j->is_by_node &&
           j->rank == 0 && node_id_equal(&j->author, &first->author);
}

/* The caller starts the batches of the jobs that are repeated. */
static void finish_merged(enum err e, void *arg)
{
    struct merged_writes *m = arg;

    for (size_t i = 0; !list_is_empty(&m->jobs); i++) {
        struct write_job *j =
            LIST_ENTRY(list_pop_front(&m->jobs), struct write_job, node);

        if (e == ERR_OK || m->writes[i].err != e) {
            j->writes[0] = m->writes[i];
            finish_job(j);
        } else if (m->doc->is_gone) {
            finish_writes(j, 0, 1, e);
        } else {
            j->writes[0].is_unordered = false;
            list_push_back(&m->doc->writer.jobs, &j->node);
        }
    }
    free(m);
}

static size_t count_mergeable(const struct writer *w)
{
    const struct write_job *first =
        LIST_ENTRY(w->jobs.next, struct write_job, node);
    size_t len = 0;

    LIST_FOREACH (it, next, &w->jobs) {
        if (len == WRITER_BATCH ||
            !can_merge(LIST_ENTRY(it, struct write_job, node), first))
            break;
        len++;
    }
    return len;
}

/* Replace the first jobs by a merged one. Without memory they stay separate. */
static void merge_jobs(struct doc *doc)
{
    struct list *jobs = &doc->writer.jobs;
    size_t len = count_mergeable(&doc->writer);
    struct merged_writes *m;
    struct write_job *merged;

    if (len < 2)
        return;
    m = malloc(sizeof *m + len * sizeof *m->writes);
    merged = malloc(sizeof *merged);
    if (m == NULL || merged == NULL) {
        free(m);
        free(merged);
        return;
    }
    *merged = (struct write_job){
        .doc = doc,
        .author = LIST_ENTRY(jobs->next, struct write_job, node)->author,
        .writes = m->writes,
        .len = len,
        .done = finish_merged,
        .arg = m};
    list_init(&merged->guard.node); /* the original jobs keep their guards */
    doc_hold(doc);
    m->doc = doc;
    list_init(&m->jobs);
    for (size_t i = 0; i < len; i++) {
        m->writes[i] =
            LIST_ENTRY(jobs->next, struct write_job, node)->writes[0];
        list_push_back(&m->jobs, list_pop_front(jobs));
    }
    list_insert_before(jobs->next, &merged->node);
}

/* ---- the queue ---------------------------------------------------------*/

static void begin_batch(struct doc *doc)
{
    struct write_job *j =
        LIST_ENTRY(doc->writer.jobs.next, struct write_job, node);
    struct write_batch *b = new_batch(j);

    if (b == NULL) {
        list_remove(&j->node);
        finish_writes(j, j->taken, j->len, ERR_NOMEM);
        start_batches(doc);
        return;
    }
    if (j->taken == j->len)
        list_remove(&j->node);
    list_push_back(&doc->writer.signing, &b->node);
    doc->writer.signing_len++;
    set_dates(b);
    sign_batch(b);
}

/* Signed batches wait for each other, since a commit writes each page once, however
 * many of them have changed it. They wait only while more batches are still to be
 * signed than are ready, so that the store does not finish long after the workers. */
static bool is_gathering(const struct writer *w)
{
    size_t coming = 0;

    if (w->ready_len >= READY_MAX)
        return false;
    LIST_FOREACH (it, next, &w->jobs) {
        const struct write_job *j = LIST_ENTRY(it, struct write_job, node);

        coming += (j->len - j->taken + WRITER_BATCH - 1) / WRITER_BATCH;
        if (coming > w->ready_len)
            return true;
    }
    return false;
}

/* The store runs steps in the order of their submission. */
static void submit_ready(struct writer *w, size_t max_storing)
{
    while (w->ready_len > 0 && w->storing < max_storing) {
        struct write_batch *b =
            LIST_ENTRY(list_pop_front(&w->ready), struct write_batch, node);

        w->ready_len--;
        w->storing += b->step.len;
        submit_batch(b);
    }
}

static void start_batches(struct doc *doc)
{
    struct writer *w = &doc->writer;

    if (w->is_due && w->signing_len == 0 && !w->is_renewing) {
        submit_ready(w, SIZE_MAX); /* their dates may need renewal, too */
        w->is_due = false;
        w->is_renewing = true;
        if (!renew_start(doc))
            w->is_renewing = false;
    }
    while (w->signing_len < SIGNING_MAX && !w->is_due && !w->is_renewing &&
           !list_is_empty(&w->jobs)) {
        merge_jobs(doc);
        begin_batch(doc);
    }
    if (!is_gathering(w))
        submit_ready(w, STORING_MAX);
}

void writer_renew(struct doc *doc)
{
    if (!doc->may_write || doc->is_gone)
        return;
    doc->writer.is_due = true;
    start_batches(doc);
}

bool writer_is_renewed(struct doc *doc)
{
    const struct writer *w = &doc->writer;

    docs_check_clock(doc->docs);
    return !doc->may_write || (w->has_renewed && !w->is_due && !w->is_renewing);
}

void writer_renewed(struct doc *doc, const struct doc_head *head)
{
    struct writer_clock *c;

    if (head == NULL) {
        doc->writer.is_renewing = false;
        signers_write_links(doc);
        start_batches(doc);
        return;
    }
    c = find_clock(&doc->writer, &head->author);
    if (c != NULL)
        c->last_us = head->timestamp;
}

/* ---- calls -------------------------------------------------------------*/

void writer_init(struct writer *w)
{
    *w = (struct writer){0};
    list_init(&w->jobs);
    list_init(&w->signing);
    list_init(&w->ready);
    list_init(&w->behind);
}

void writer_clear(struct writer *w)
{
    assert(list_is_empty(&w->jobs) && w->signing_len == 0 && !w->is_renewing);
    free(w->clocks);
}

void writer_close(struct doc *doc)
{
    LIST_FOREACH (it, next, &doc->writer.jobs) {
        struct write_job *j = LIST_ENTRY(it, struct write_job, node);

        list_remove(it);
        finish_writes(j, j->taken, j->len, ERR_CLOSED);
    }
}

static void on_refusal(struct defer *d)
{
    struct write_job *j = LIST_ENTRY(d, struct write_job, refusal);

    finish_writes(j, 0, j->len, j->e);
}

static enum err check_access(const struct write_job *j)
{
    const struct doc *doc = j->doc;

    if (doc->is_gone)
        return ERR_CLOSED;
    if (!doc->may_write)
        return ERR_ACCESS;
    if (authors_is_consumer(doc, &doc->docs->cfg.self) &&
        !(j->is_by_node && authors_allows_writes(doc, j->writes, j->len)))
        return ERR_ACCESS;
    if (!j->is_by_node && j->rank == 0 &&
        keyring_get(&doc->docs->keys, KEYRING_AUTHOR, &j->author) == NULL)
        return ERR_NOT_FOUND;
    return ERR_OK;
}

/* `author` NULL: the node key. */
static void start_job(struct doc *doc, const struct node_id *author,
                      size_t rank, struct doc_write *writes, size_t len,
                      doc_write_fn *done, void *arg)
{
    struct write_job *j = calloc(1, sizeof *j);

    assert(len > 0 && len <= DOC_WRITE_MAX);
    /* Without memory there is no way to answer later. */
    if (j == NULL) {
        for (size_t i = 0; i < len; i++)
            writes[i].err = ERR_NOMEM;
        done(ERR_NOMEM, arg);
        return;
    }
    *j = (struct write_job){.doc = doc,
                            .author =
                                author != NULL ? *author : doc->docs->cfg.self,
                            .is_by_node = author == NULL,
                            .rank = rank,
                            .writes = writes,
                            .len = len,
                            .done = done,
                            .arg = arg,
                            .guard = {.writes = writes, .len = len},
                            .refusal = {.fn = on_refusal}};
    drops_add_guard(doc->docs, &j->guard);
    doc_hold(doc);
    j->e = check_access(j);
    if (j->e != ERR_OK) {
        loop_defer(doc->docs->cfg.loop, &j->refusal);
        return;
    }
    /* The node key may sign only the keys that it names (authors.h). */
    for (size_t i = 0; j->is_by_node && i < len; i++)
        writes[i].may_remove = false;
    list_push_back(&doc->writer.jobs, &j->node);
    docs_check_clock(doc->docs);
    start_batches(doc);
}

/* A node that is not in its member list may join again as a consumer. The members would then drop
 * the status entries of its default author, and the node would see no reason to rewrite them. */
static bool signs_as_node(const struct doc *doc, const struct doc_write *writes,
                          size_t len)
{
    const struct docs_config *cfg = &doc->docs->cfg;

    return doc_is_limited(doc) ||
           (members_get_shared(doc) != NULL &&
            authors_has_consumers(doc->docs) &&
            cfg->roles->get(&cfg->self, cfg->access_arg) == DOC_ROLE_NONE &&
            authors_allows_writes(doc, writes, len));
}

void doc_write(struct doc *doc, const struct node_id *author,
               struct doc_write *writes, size_t len, doc_write_fn *done,
               void *arg)
{
    if (author == NULL && !signs_as_node(doc, writes, len))
        author = &keyring_default(&doc->docs->keys)->id;
    start_job(doc, author, 0, writes, len, done, arg);
}

void writer_write_as_node(struct doc *doc, struct doc_write *write,
                          doc_write_fn *done, void *arg)
{
    start_job(doc, NULL, 0, write, 1, done, arg);
}

void writer_write_as_auxiliary(struct doc *doc, size_t rank,
                               struct doc_write *write, doc_write_fn *done,
                               void *arg)
{
    struct node_id id = auxiliary_id(keyring_default(&doc->docs->keys), rank);

    start_job(doc, &id, rank, write, 1, done, arg);
}

/* ---- dates -------------------------------------------------------------*/

bool write_date_leads(uint64_t now, const struct write_past *past)
{
    return past->author > now + WRITE_LEAD_MAX_US;
}

static uint64_t date_after(uint64_t date, uint64_t other)
{
    return other < date ? date : other + 1;
}

enum err write_date(uint64_t now, const struct write_past *past, uint64_t *out)
{
    uint64_t date = date_after(date_after(now, past->key), past->above);

    if (!write_date_leads(now, past))
        date = date_after(date, past->author);
    *out = date;
    return date > now + WRITE_DRIFT_MAX_US ? ERR_CLOCK : ERR_OK;
}
