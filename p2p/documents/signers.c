#include "documents/signers.h"

#include <stdlib.h>
#include <string.h>

#include "documents/documents_int.h"
#include "documents/write_step.h"

bool entry_is_checkpoint(const struct doc_entry *e)
{
    return e->size == 0 && slice_equal(e->key, slice_of_string(CHECKPOINT_KEY));
}

bool entry_is_reserved(const struct doc_entry *e)
{
    return entry_is_link(e) || entry_is_checkpoint(e);
}

bool signers_may_write(const struct doc *doc)
{
    return doc->may_write && !doc->is_gone && !doc_is_limited(doc) &&
           !doc_is_internal(doc);
}

enum err signers_init(struct signers *s, struct doc *doc)
{
    const struct keyring *k = &doc->docs->keys;
    struct key *principals;
    size_t len = 1; /* the default author */

    for (size_t i = 1; i < k->len; i++)
        len += !k->is_doc[i];
    principals = calloc(len, sizeof *principals);
    if (principals == NULL)
        return ERR_NOMEM;
    *s = (struct signers){.doc = doc,
                          .number = doc->row.number,
                          .now_us = docs_now_us(doc->docs),
                          .doc_key = doc->key,
                          .principals = principals};
    for (size_t i = 0; i < k->len; i++)
        if (!k->is_doc[i])
            principals[s->principals_len++] = k->at[i];
    map_init(&s->by_id, sizeof(struct node_id), SIZE_MAX);
    list_init(&s->written);
    doc_hold(doc);
    return ERR_OK;
}

static void free_signer(struct local_signer *signer)
{
    key_wipe(&signer->key);
    free(signer);
}

void signers_clear(struct signers *s)
{
    struct local_signer *signer;

    for (size_t it = 0; (signer = map_next(&s->by_id, &it, NULL)) != NULL;)
        free_signer(signer);
    map_clear(&s->by_id);
    LIST_FOREACH (it, next, &s->written)
        free(LIST_ENTRY(it, struct write_tombstone, node));
    for (size_t i = 0; i < s->principals_len; i++)
        key_wipe(&s->principals[i]);
    free(s->principals);
    key_wipe(&s->doc_key);
    doc_drop(s->doc);
}

static enum err find_ranks(struct db *db, struct signers *s,
                           const struct key *principal)
{
    const struct local_signer *previous = NULL;

    for (size_t rank = 0; rank <= AUXILIARY_MAX; rank++) {
        struct local_signer *signer = malloc(sizeof *signer);
        enum err e = ERR_NOT_FOUND;

        if (signer == NULL)
            return ERR_NOMEM;
        *signer =
            (struct local_signer){.principal = principal, .previous = previous};
        auxiliary_derive(principal, rank, &signer->key);
        /* A user may have imported an auxiliary as an author. */
        if (map_get(&s->by_id, &signer->key.id) == NULL)
            e = doc_head(db, s->number, &signer->key.id, &signer->head_us);
        if (e == ERR_OK)
            e = map_set(&s->by_id, &signer->key.id, signer);
        if (e != ERR_OK) {
            free_signer(signer);
            return e == ERR_NOT_FOUND ? ERR_OK : e;
        }
        previous = signer;
    }
    return ERR_OK;
}

enum err signers_find(struct db *db, struct signers *s)
{
    enum err e = ERR_OK;

    for (size_t i = 0; i < s->principals_len && e == ERR_OK; i++)
        e = find_ranks(db, s, &s->principals[i]);
    return e;
}

enum err signer_put(struct db *db, struct signers *s,
                    const struct local_signer *signer, struct slice key)
{
    struct write_tombstone *t = malloc(sizeof *t + key.len);
    struct write_past past = {.author = signer->head_us};
    struct doc_put put;
    enum err e;

    if (t == NULL)
        return ERR_NOMEM;
    memcpy(t->key, key.ptr, key.len);
    t->entry = (struct doc_entry){.key = {t->key, key.len}, .hash = HASH_EMPTY};
    list_push_back(&s->written, &t->node);
    e = doc_above(db, s->number, &signer->key.id, key, &past.above);
    if (e == ERR_OK)
        e = write_date(s->now_us, &past, &t->entry.timestamp);
    if (e == ERR_OK)
        e = entry_sign(&t->entry, &s->doc_key, &signer->key);
    return e == ERR_OK ? doc_put(db, s->number, &t->entry, true, &put) : e;
}

void signers_publish(struct signers *s)
{
    LIST_FOREACH (it, next, &s->written)
        writer_publish(s->doc,
                       &LIST_ENTRY(it, struct write_tombstone, node)->entry);
}

/* ---- writing links -----------------------------------------------------*/

static enum err require_link(const struct doc_entry *e, void *arg)
{
    (void)arg;
    return entry_is_link(e) ? ERR_OK : ERR_NOT_FOUND;
}

static enum err ensure_link(struct db *db, struct signers *s,
                            const struct local_signer *to)
{
    const struct local_signer *from = to->previous;
    char key[LINK_KEY_LEN + 1];
    enum err e;

    link_format_key(&from->key, &to->key.id, key);
    e = doc_newest(db, s->number, slice_of_string(key), &from->key.id,
                   require_link, NULL);
    return e == ERR_NOT_FOUND ? signer_put(db, s, from, slice_of_string(key))
                              : e;
}

static enum err write_links_step(struct db *db, void *arg)
{
    struct signers *s = arg;
    const struct local_signer *signer;
    enum err e = signers_find(db, s);
    size_t it = 0;

    while (e == ERR_OK && (signer = map_next(&s->by_id, &it, NULL)) != NULL)
        if (signer->previous != NULL)
            e = ensure_link(db, s, signer);
    return e;
}

static void on_links_written(enum err e, void *arg)
{
    struct signers *s = arg;

    if (e == ERR_OK)
        signers_publish(s);
    else
        s->doc->lacks_links = true;
    signers_clear(s);
    free(s);
}

void signers_write_links(struct doc *doc)
{
    struct signers *s;

    /* A renewal must be the only writer. Its end calls this function again. */
    if (!doc->lacks_links || !signers_may_write(doc) || doc->writer.is_renewing)
        return;
    s = malloc(sizeof *s);
    if (s == NULL || signers_init(s, doc) != ERR_OK) {
        free(s);
        return;
    }
    doc->lacks_links = false;
    store_step(doc->docs->cfg.store, STORE_WRITE, write_links_step,
               on_links_written, s);
}
