#include "documents/fold.h"

#include <stdlib.h>

#include "base/log.h"
#include "base/minmax.h"
#include "documents/documents_int.h"
#include "documents/fold_step.h"

#define DAY_US (UINT64_C(86400) * 1000000)
#define MIN_AGE_US (7 * DAY_US)
#define PASS_INTERVAL_US (DAY_US / 4)
#define AUTHORS_MAX 4096 /* with so many, the horizon is unknown */
#define NO_OTHER_WRITER UINT64_MAX

struct fold_job {
    struct signers signers;
    struct fold_pass pass;
    bool is_forced, has_begun, has_folded;
    uint64_t confirmed_us, horizon_us;
    store_done_fn *done;
    void *arg;
};

/* ---- on the store thread -----------------------------------------------*/

static enum err find_horizon(struct db *db, const struct signers *s,
                             uint64_t *out)
{
    struct doc_head *heads = malloc(AUTHORS_MAX * sizeof *heads);
    bool is_shared = false;
    size_t len = 0;
    enum err e = heads != NULL
                     ? doc_heads(db, s->number, heads, AUTHORS_MAX, &len)
                     : ERR_NOMEM;

    if (e == ERR_OK)
        e = doc_has_shared_author(db, s->number, &is_shared);
    *out = is_shared || len == AUTHORS_MAX ? 0 : NO_OTHER_WRITER;
    for (size_t i = 0; i < len; i++)
        if (map_get(&s->by_id, &heads[i].author) == NULL)
            *out = min_u64(*out, heads[i].timestamp);
    free(heads);
    return e;
}

/* What an automatic pass may fold once the horizon is confirmed. */
static uint64_t find_due_date(const struct fold_job *j)
{
    return min_u64(sub_or_zero(j->signers.now_us, MIN_AGE_US), j->horizon_us);
}

static enum err begin_job(struct db *db, struct fold_job *j)
{
    struct signers *s = &j->signers;
    struct doc_sum sum;
    enum err e = doc_sum(db, s->number, &(struct doc_span){0}, &sum);

    j->has_begun = true;
    if (e == ERR_OK && sum.tombstones >= FOLD_MIN_ENTRIES)
        e = signers_find(db, s);
    j->pass.is_done = s->by_id.len == 0;
    j->pass.cutoff_us = s->now_us + WRITE_LEAD_MAX_US;
    if (e != ERR_OK || j->pass.is_done || j->is_forced)
        return e;
    e = find_horizon(db, s, &j->horizon_us);
    j->pass.cutoff_us = find_due_date(j);
    if (j->horizon_us != NO_OTHER_WRITER)
        j->pass.cutoff_us = min_u64(j->pass.cutoff_us, j->confirmed_us);
    return e;
}

static enum err write_checkpoints(struct db *db, struct fold_job *j)
{
    struct signers *s = &j->signers;
    const struct local_signer *signer;
    enum err e = ERR_OK;
    size_t it = 0;

    if (j->pass.foreign_deletions < FOLD_MIN_ENTRIES)
        return ERR_OK;
    while (e == ERR_OK && (signer = map_next(&s->by_id, &it, NULL)) != NULL)
        if (signer->head_us < j->pass.foreign_deletion_us &&
            signer->head_us + DAY_US <= s->now_us)
            e = signer_put(db, s, signer, slice_of_string(CHECKPOINT_KEY));
    return e;
}

static enum err run_job_step(struct db *db, void *arg)
{
    struct fold_job *j = arg;
    enum err e;

    if (!j->has_begun)
        return begin_job(db, j);
    e = fold_step(db, &j->signers, &j->pass);
    return e == ERR_OK && j->pass.is_done && !j->is_forced
               ? write_checkpoints(db, j)
               : e;
}

/* ---- one document ------------------------------------------------------*/

static void finish_automatic(const struct fold_job *j)
{
    struct doc *doc = j->signers.doc;
    struct folding *f = &doc->folding;

    f->is_running = false;
    /* Nothing is known yet of a writer that appears later. */
    f->horizon_us = j->horizon_us != NO_OTHER_WRITER ? j->horizon_us : 0;
    f->horizon_ms = loop_now_ms(doc->docs->cfg.loop);
    f->awaits_sync = j->pass.cutoff_us < find_due_date(j);
}

static void finish_job(struct fold_job *j, enum err e)
{
    struct doc *doc = j->signers.doc;

    if (doc->is_gone)
        e = doc->docs->is_closing ? ERR_CLOSED : ERR_OK;
    else if (e != ERR_OK)
        log_warn(LOG_DOCS, "cannot fold the deleted keys of document %s: %s",
                 doc->row.name, err_text(e));
    else
        signers_publish(&j->signers);
    /* Not by gossip, whose receivers would take the old dates for a wrong clock. */
    if (j->has_folded && !doc->is_gone) {
        partners_changed(doc, 1);
        live_sync(doc);
        feeds_fall_behind(doc);
    }
    if (j->is_forced)
        j->done(e, j->arg);
    else
        finish_automatic(j);
    buf_clear(&j->pass.last_key);
    signers_clear(&j->signers);
    free(j);
}

static void on_job_step(enum err e, void *arg)
{
    struct fold_job *j = arg;
    struct doc *doc = j->signers.doc;

    j->has_folded |= j->pass.folds > 0;
    /* An automatic fold waits instead, so that the other nodes remove a value before its tombstone. */
    if (j->is_forced && j->pass.is_done && j->pass.folds > 0) {
        j->pass.is_done = false;
        j->pass.folds = 0;
    }
    if (e != ERR_OK || j->pass.is_done || doc->is_gone)
        finish_job(j, e);
    else
        store_step(doc->docs->cfg.store, STORE_WRITE, run_job_step, on_job_step,
                   j);
}

/* Without `done`, the fold is automatic. False: out of memory. */
static bool start_job(struct doc *doc, store_done_fn *done, void *arg)
{
    struct fold_job *j = calloc(1, sizeof *j);

    if (j == NULL || signers_init(&j->signers, doc) != ERR_OK) {
        free(j);
        return false;
    }
    j->is_forced = done != NULL;
    j->confirmed_us = doc->folding.confirmed_us;
    j->done = done;
    j->arg = arg;
    buf_init(&j->pass.last_key, DOC_KEY_MAX + 1);
    on_job_step(ERR_OK, j);
    return true;
}

/* ---- automatic folds ---------------------------------------------------*/

void fold_poll(struct doc *doc)
{
    struct folding *f = &doc->folding;
    uint64_t now = docs_now_us(doc->docs);

    if (f->is_running || doc->writer.is_renewing || !signers_may_write(doc) ||
        (now >= f->last_us && now < f->last_us + PASS_INTERVAL_US))
        return;
    f->last_us = now;
    f->is_running = true;
    if (!start_job(doc, NULL, NULL))
        f->is_running = false;
}

void fold_note_sync(struct doc *doc, uint64_t took_ms)
{
    struct folding *f = &doc->folding;

    if (loop_now_ms(doc->docs->cfg.loop) < f->horizon_ms + took_ms)
        return;
    f->confirmed_us = f->horizon_us;
    if (f->awaits_sync)
        f->last_us = 0;
    f->awaits_sync = false;
}

static enum err save_shared_author(struct db *db, void *arg)
{
    const struct doc *doc = arg; /* its number never changes */

    return doc_set_shared_author(db, doc->row.number);
}

static void on_shared_author_saved(enum err e, void *arg)
{
    struct doc *doc = arg;

    doc->folding.has_shared_author = e == ERR_OK;
    doc_drop(doc);
}

/* No date shows whether a second node with the same author has synced, and a fold would remove the
 * entries that it has yet to send. */
void fold_note_author(struct doc *doc, const struct node_id *author)
{
    if (doc->folding.has_shared_author || !docs_has_author(doc->docs, author))
        return;
    doc->folding.has_shared_author = true;
    doc_hold(doc);
    store_step(doc->docs->cfg.store, STORE_WRITE, save_shared_author,
               on_shared_author_saved, doc);
}

/* ---- on request --------------------------------------------------------*/

struct fold_request {
    struct docs *docs;
    int64_t
        number; /* of the last document; the table's order can change meanwhile */
    store_done_fn *done;
    void *arg;
};

static void fold_next_doc(enum err e, void *arg)
{
    struct fold_request *r = arg;
    struct doc *doc, *next = NULL;

    for (size_t it = 0; (doc = docs_next(r->docs, &it)) != NULL;)
        if (doc->row.number > r->number &&
            (next == NULL || doc->row.number < next->row.number) &&
            signers_may_write(doc))
            next = doc;
    if (e == ERR_OK && next != NULL) {
        r->number = next->row.number;
        if (start_job(next, fold_next_doc, r))
            return;
        e = ERR_NOMEM;
    }
    r->done(e, r->arg);
    free(r);
}

void docs_fold(struct docs *d, store_done_fn *done, void *arg)
{
    struct fold_request *r = malloc(sizeof *r);

    if (r == NULL) {
        done(ERR_NOMEM, arg);
        return;
    }
    *r = (struct fold_request){.docs = d, .done = done, .arg = arg};
    fold_next_doc(ERR_OK, r);
}
