#include "server/node/migrate/document_shares.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/loop.h"
#include "documents/documents.h"
#include "server/node/node.h"
#include "server/node/provision.h"
#include "store/db.h"
#include "store/store.h"

/* The mark is in the database, with the saved peers. If it were in the file "access", the loss of that
 * file would bring revoked shares back. */
#define MARK "document_shares"

struct step_result {
    bool is_done;
    enum err e;
};

static enum err read_mark(struct db *db, void *arg)
{
    return db_meta_get(db, MARK, &(int64_t){0});
}

static enum err write_mark(struct db *db, void *arg)
{
    return db_meta_set(db, MARK, 1);
}

static void on_step(enum err e, void *arg)
{
    *(struct step_result *)arg = (struct step_result){.is_done = true, .e = e};
}

static enum err run_step(struct node *n, enum store_access access,
                         store_step_fn *step)
{
    struct step_result result = {0};

    store_step(n->store, access, step, on_step, &result);
    while (!result.is_done)
        loop_run_once(n->loop, 100);
    return result.e;
}

static enum err share_documents(struct node *n)
{
    struct access_ticket *shares = NULL;
    size_t len = 0, cap = 0;
    struct doc *doc;
    enum err e = ERR_OK;

    for (size_t it = 0;
         e == ERR_OK && (doc = docs_next(n->docs, &it)) != NULL;) {
        struct doc_info info;

        doc_get_info(doc, &info);
        if (!info.has_saved_peers || info.is_shared ||
            doc_is_of_former_cluster(doc))
            continue;
        e = doc_adopt_values(doc);
        if (e == ERR_OK)
            e = ARRAY_GROW(shares, len, cap);
        if (e != ERR_OK)
            break;
        shares[len] = (struct access_ticket){.is_doc = true,
                                             .made_ms = clock_wall_ms(),
                                             .expires_ms = ACCESS_NEVER_MS};
        memcpy(shares[len++].id.b, info.id.b, sizeof info.id.b);
    }
    if (e == ERR_OK && len > 0)
        e = node_access_add_tickets(n, shares, len);
    if (e == ERR_OK && len > 0)
        log_info(LOG_NODE,
                 "the documents that have synced with other nodes remain "
                 "shared (%zu); `firn shares` lists them",
                 len);
    free(shares);
    return e;
}

void migrate_document_shares(struct node *n)
{
    enum err e;

    /* A program with libfirn does not know the access rule in the settings of the directory's firnd. */
    if (n->config->is_alone && docs_find(n->docs, NODE_DOC_STATE) != NULL)
        return;
    e = run_step(n, STORE_READ, read_mark);
    if (e == ERR_NOT_FOUND) {
        e = node_has_lasting_shares(n) && !node_awaits_cluster(n)
                ? share_documents(n)
                : ERR_OK;
        if (e == ERR_OK)
            e = run_step(n, STORE_WRITE, write_mark);
    }
    if (e != ERR_OK)
        log_warn(LOG_NODE,
                 "cannot record the shares of existing documents: %s; the next "
                 "start tries again",
                 err_text(e));
}
