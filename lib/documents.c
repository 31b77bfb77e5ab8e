/* Documents: making, joining and sharing them; their keys and values. */
#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "base/loop.h"
#include "blobs/traffic.h"
#include "documents/documents.h"
#include "documents/read.h"
#include "documents/value.h"
#include "documents/write.h"
#include "lib/firn_int.h"
#include "store/store.h"
#include "transfers/transfers.h"

#define VALUE_WAIT_MS 30000
#define PAGE 256 /* entries that are read at once */

/* ---- calls about a document ------------------------------------------------*/

struct doc_call {
    struct node_call call;
    const char *doc; /* id or name */
    const char *text;
    bool may_write;
    enum err (*with)(struct doc_call *c, struct doc *doc);
    char id[NODE_ID_HEX_SIZE]; /* the answer */
    char *ticket;
};

static enum err check_doc(const char *doc, struct errmsg *em)
{
    if (doc != NULL && *doc != '\0')
        return ERR_OK;
    err_set(em, "the id or name of a document is required");
    return ERR_INVALID;
}

/* [loop] NULL: the call is finished. */
static struct doc *find_doc(struct node_call *c, const char *name)
{
    struct doc *doc = docs_find(c->node->engine->docs, name);

    if (doc == NULL) {
        err_set(&c->em, "this node has no document '%.80s'", name);
        call_finish(c, ERR_NOT_FOUND);
    }
    return doc;
}

static void on_made(enum err e, struct doc *doc, bool is_new,
                    const struct errmsg *em, void *arg)
{
    struct doc_call *c = arg;
    struct doc_info info;

    (void)is_new;
    if (e == ERR_OK) {
        doc_get_info(doc, &info);
        node_id_hex(&info.id, c->id);
    } else if (em != NULL) {
        c->call.em = *em;
    }
    call_finish(&c->call, e);
}

static void create_run(struct node_call *call)
{
    struct doc_call *c = (struct doc_call *)call;

    docs_create(call->node->engine->docs, c->doc, on_made, c);
}

static void join_run(struct node_call *call)
{
    struct doc_call *c = (struct doc_call *)call;

    docs_join(call->node->engine->docs, c->text, c->doc, on_made, c);
}

static enum firn_status make_doc(struct doc_call *c, char id[FIRN_ID_SIZE],
                                 struct firn_error *error, const char *what)
{
    enum err e;

    if (c->doc == NULL)
        c->doc = "";
    e = call_run(&c->call);
    if (e == ERR_OK && id != NULL)
        memcpy(id, c->id, sizeof c->id);
    return report(error, e, &c->call.em, what);
}

enum firn_status firn_doc_create(struct firn_node *node, const char *name,
                                 char id[FIRN_ID_SIZE],
                                 struct firn_error *error)
{
    struct doc_call c = {.call = {.node = node, .run = create_run},
                         .doc = name};

    return make_doc(&c, id, error, "create document");
}

enum firn_status firn_doc_join(struct firn_node *node, const char *ticket,
                               const char *name, char id[FIRN_ID_SIZE],
                               struct firn_error *error)
{
    struct doc_call c = {.call = {.node = node, .run = join_run},
                         .doc = name,
                         .text = ticket != NULL ? ticket : ""};

    return make_doc(&c, id, error, "join document");
}

static struct hash share_id_of(const struct doc *doc)
{
    struct hash id;

    memcpy(id.b, doc_get_id(doc)->b, sizeof id.b);
    return id;
}

static void share_run(struct node_call *call)
{
    struct doc_call *c = (struct doc_call *)call;
    struct doc *doc = find_doc(call, c->doc);
    struct hash id;
    enum err e;

    if (doc == NULL)
        return;
    id = share_id_of(doc);
    e = doc_share(doc, c->may_write, NODE_ADDR_0_35, &c->ticket, &call->em);
    if (e == ERR_OK)
        e = library_open_share(call->node, &id, true);
    call_finish(call, e);
}

enum firn_status firn_doc_share(struct firn_node *node, const char *doc,
                                int may_write, char **ticket,
                                struct firn_error *error)
{
    struct doc_call c = {.call = {.node = node, .run = share_run},
                         .doc = doc,
                         .may_write = may_write != 0};
    enum err e = check_doc(doc, &c.call.em);

    if (e == ERR_OK)
        e = call_run(&c.call);
    if (e == ERR_OK)
        *ticket = c.ticket;
    else
        free(c.ticket);
    return report(error, e, &c.call.em, "share document");
}

static void leave_run(struct node_call *call)
{
    struct doc *doc = find_doc(call, ((struct doc_call *)call)->doc);
    struct doc_info info;
    struct hash id;

    if (doc == NULL)
        return;
    id = share_id_of(doc);
    doc_get_info(doc, &info);
    /* docs_delete() refuses a document of the cluster. */
    if (!info.is_shared)
        node_access_end_doc_share(call->node->engine, &id);
    docs_delete(call->node->engine->docs, doc, call_done, call);
}

enum firn_status firn_doc_leave(struct firn_node *node, const char *doc,
                                struct firn_error *error)
{
    struct doc_call c = {.call = {.node = node, .run = leave_run}, .doc = doc};
    enum err e = check_doc(doc, &c.call.em);

    if (e == ERR_OK)
        e = call_run(&c.call);
    return report(error, e, &c.call.em, "leave document");
}

/* ---- syncing ---------------------------------------------------------------*/

#define TAKE_MS 2000 /* to fetch the new values */
#define LOOK_MS 10
#define UPLOADS_SEEN 64

/* A sync cannot be interrupted, so the call may end before it. Entries come first, and
 * then the other node fetches their values. A program that ended in between would take
 * them along. */
struct sync_call {
    struct doc_call doc;
    struct patient *patient; /* NULL: the entries are exchanged */
    struct timer *timer;     /* looks for the values */
    uint64_t until_ms;
};

static bool was_taken(const struct hash *value, uint64_t size,
                      const struct upload_info *at, size_t len)
{
    for (size_t i = 0; i < len; i++)
        if (hash_equal(&at[i].hash, value) && at[i].bytes >= size)
            return true;
    return false;
}

static bool were_taken(const struct firn_node *node)
{
    struct upload_info uploads[UPLOADS_SEEN];
    size_t seen = uploads_list(transfers_uploads(node->engine->transfers), 0,
                               uploads, UPLOADS_SEEN);

    for (size_t i = 0; i < node->written_len && i < WRITTEN_MAX; i++)
        if (!was_taken(&node->written[i].hash, node->written[i].size, uploads,
                       seen))
            return false;
    return true;
}

static void end_sync(struct sync_call *c, enum err e)
{
    timer_free(c->timer);
    call_finish(&c->doc.call, e);
}

static void on_look(struct timer *t, void *arg)
{
    struct sync_call *c = arg;
    struct firn_node *node = c->doc.call.node;

    (void)t;
    if (!were_taken(node) && loop_now_ms(node->engine->loop) < c->until_ms)
        return;
    node->written_len = 0;
    end_sync(c, ERR_OK);
}

static void on_synced(enum err e, const struct errmsg *em, void *arg)
{
    struct node_call *call = patient_end(arg);
    struct sync_call *c = (struct sync_call *)call;

    if (call == NULL)
        return;
    c->patient = NULL;
    if (em != NULL)
        call->em = *em;
    if (e == ERR_OK && !were_taken(call->node))
        e = timer_new(call->node->engine->loop, on_look, c, &c->timer);
    if (c->timer == NULL) {
        end_sync(c, e);
        return;
    }
    c->until_ms = loop_now_ms(call->node->engine->loop) + TAKE_MS;
    timer_start_repeat(c->timer, LOOK_MS);
}

static void sync_run(struct node_call *call)
{
    struct sync_call *c = (struct sync_call *)call;
    struct doc *doc = find_doc(call, c->doc.doc);

    if (doc == NULL)
        return;
    c->patient = patient_new(call);
    if (c->patient != NULL)
        doc_sync(doc, NULL, on_synced, c->patient);
}

static void sync_interrupt(struct node_call *call)
{
    struct sync_call *c = (struct sync_call *)call;

    if (c->patient != NULL)
        c->patient->call = NULL;
    end_sync(c, ERR_CLOSED);
}

enum firn_status firn_doc_sync(struct firn_node *node, const char *doc,
                               struct firn_error *error)
{
    struct sync_call c = {.doc = {.call = {.node = node,
                                           .run = sync_run,
                                           .interrupt = sync_interrupt},
                                  .doc = doc}};
    enum err e = check_doc(doc, &c.doc.call.em);

    if (e == ERR_OK)
        e = call_run(&c.doc.call);
    return report(error, e, &c.doc.call.em, "sync document");
}

/* ---- writing ---------------------------------------------------------------*/

struct write_call {
    struct node_call call;
    const char *doc;
    struct doc_write write;
    struct store_add *add; /* a value that does not fit into its entry */
};

static void on_written(enum err e, void *arg)
{
    struct write_call *c = arg;
    struct firn_node *node = c->call.node;

    if (e == ERR_OK)
        e = c->write.err;
    if (e == ERR_OK && c->write.content != DOC_NOTHING) {
        size_t at = node->written_len++ % WRITTEN_MAX;

        node->written[at].hash = c->write.written.hash;
        node->written[at].size = c->write.written_size;
    }
    call_finish(&c->call, e);
}

static void write_now(struct write_call *c)
{
    struct doc *doc = docs_find(c->call.node->engine->docs, c->doc);
    struct doc_info info = {0};

    if (doc != NULL)
        doc_get_info(doc, &info);
    if (info.may_write) {
        doc_write(doc, NULL, &c->write, 1, on_written, c);
        return;
    }
    /* No entry will name the blob that was added for it. */
    if (c->write.content == DOC_HELD)
        store_fetched(c->call.node->engine->store, &c->write.hash);
    if (doc == NULL)
        err_set(&c->call.em, "this node has no document '%.80s'", c->doc);
    else if (doc_is_limited(doc))
        err_set(&c->call.em,
                "this node is a consumer, so it may only read the document");
    else
        err_set(&c->call.em, "this node may only read the document");
    call_finish(&c->call, doc == NULL ? ERR_NOT_FOUND : ERR_ACCESS);
}

static void on_value_added(enum err e, const struct store_added *added,
                           void *arg)
{
    struct write_call *c = arg;

    if (e != ERR_OK) {
        call_finish(&c->call, e);
        return;
    }
    c->write.content = DOC_HELD;
    c->write.hash = added->hash;
    c->write.size = added->size;
    write_now(c);
}

static void write_run(struct node_call *call)
{
    struct write_call *c = (struct write_call *)call;
    struct store_add *add = c->add;

    c->add = NULL;
    if (add != NULL)
        store_add_finish(add, NULL, NULL, on_value_added, c);
    else
        write_now(c);
}

static void explain_write(struct write_call *c, enum err e)
{
    if (c->call.em.text[0] != '\0')
        return;
    if (e == ERR_NOT_FOUND)
        err_set(&c->call.em, "the document has no such key");
}

static enum err write_key(struct write_call *c, const char *key)
{
    enum err e = check_doc(c->doc, &c->call.em);

    if (e == ERR_OK && (key == NULL || *key == '\0')) {
        err_set(&c->call.em, "a key is required");
        e = ERR_INVALID;
    }
    if (e != ERR_OK)
        return e;
    c->write.key = slice_of_string(key);
    e = call_run(&c->call);
    explain_write(c, e);
    return e;
}

enum firn_status firn_doc_put(struct firn_node *node, const char *doc,
                              const char *key, const void *value, size_t len,
                              struct firn_error *error)
{
    struct write_call c = {
        .call = {.node = node, .run = write_run},
        .doc = doc,
        .write = {.content = DOC_BYTES, .bytes = {value, len}}};
    enum err e = ERR_OK;

    if (len == 0) {
        err_set(&c.call.em, "a value must not be empty");
        e = ERR_INVALID;
    } else if (len > STORE_INLINE_MAX) {
        e = store_bytes(node, value, len, &c.add);
    }
    if (e == ERR_OK)
        e = write_key(&c, key);
    store_add_abort(c.add);
    return report(error, e, &c.call.em, "write key");
}

enum firn_status firn_doc_delete(struct firn_node *node, const char *doc,
                                 const char *key, struct firn_error *error)
{
    struct write_call c = {.call = {.node = node, .run = write_run},
                           .doc = doc,
                           .write = {.content = DOC_NOTHING}};

    return report(error, write_key(&c, key), &c.call.em, "delete key");
}

/* ---- reading one value -----------------------------------------------------*/

struct value_call {
    struct node_call call;
    const char *doc, *key;
    struct patient *patient; /* until the value is open */
    struct blob *blob;       /* the caller's reference */
};

static void on_value(enum err e, const struct doc_item *item, struct blob *b,
                     void *arg)
{
    struct value_call *c = (struct value_call *)patient_end(arg);

    if (c == NULL) {
        blob_unref(b);
        return;
    }
    c->patient = NULL;
    c->blob = b;
    if (item == NULL && e == ERR_NOT_FOUND)
        err_set(&c->call.em, "the document has no such key");
    else if (item != NULL && !item->is_here)
        err_set(&c->call.em,
                "the value is not on this node and could not be fetched: %s",
                err_text(e));
    call_finish(&c->call, e);
}

static void value_run(struct node_call *call)
{
    struct value_call *c = (struct value_call *)call;
    struct doc *doc = find_doc(call, c->doc);
    struct patient *patient = doc != NULL ? patient_new(call) : NULL;

    if (patient == NULL)
        return;
    c->patient = patient;
    doc_open_value(doc, slice_of_string(c->key), NULL, VALUE_WAIT_MS, on_value,
                   patient);
}

static void value_interrupt(struct node_call *call)
{
    struct value_call *c = (struct value_call *)call;

    if (c->patient == NULL)
        return;
    c->patient->call = NULL;
    call_finish(call, ERR_CLOSED);
}

static enum err copy_value(struct blob *b, void **value, size_t *len)
{
    uint64_t size = blob_size(b, NULL), checked_to = 0;
    char *copy = size < SIZE_MAX ? malloc((size_t)size + 1) : NULL;
    enum err e;

    if (copy == NULL)
        return ERR_NOMEM;
    e = read_blob(b, 0, copy, (size_t)size, &checked_to);
    if (e != ERR_OK) {
        free(copy);
        return e;
    }
    copy[size] = '\0';
    *value = copy;
    if (len != NULL)
        *len = (size_t)size;
    return ERR_OK;
}

enum firn_status firn_doc_get(struct firn_node *node, const char *doc,
                              const char *key, void **value, size_t *len,
                              struct firn_error *error)
{
    struct value_call c = {
        .call = {.node = node, .run = value_run, .interrupt = value_interrupt},
        .doc = doc,
        .key = key != NULL ? key : ""};
    enum err e = check_doc(doc, &c.call.em);

    if (e == ERR_OK)
        e = call_run(&c.call);
    if (e == ERR_OK)
        e = copy_value(c.blob, value, len);
    blob_unref(c.blob);
    return report(error, e, &c.call.em, "read key");
}

/* ---- listing ---------------------------------------------------------------*/

struct page_call {
    struct node_call call;
    const char *doc, *prefix;
    struct buf
        after; /* the page begins behind this key; counts with has_after */
    bool has_after;
    struct firn_entry *entries;
    size_t len;
    struct buf keys; /* of the entries, each with its NUL */
};

static enum err take_item(struct page_call *c, const struct doc_item *item)
{
    struct firn_entry *entry = &c->entries[c->len];
    enum err e = buf_add(&c->keys, item->key.ptr, item->key.len);

    if (e == ERR_OK)
        e = buf_add_u8(&c->keys, '\0');
    if (e != ERR_OK)
        return e;
    entry->key_len = item->key.len;
    entry->size = item->size;
    entry->time_us = item->timestamp;
    hash_format(&item->hash, entry->hash);
    node_id_hex(&item->author, entry->author);
    c->len++;
    return ERR_OK;
}

static void on_page(enum err e, const struct doc_page *page, void *arg)
{
    struct page_call *c = arg;

    c->has_after = false;
    for (size_t i = 0; e == ERR_OK && i < page->len; i++)
        e = take_item(c, &page->items[i]);
    if (e == ERR_OK && page->more) {
        c->after.len = 0;
        c->has_after = true;
        e = buf_add(&c->after, page->next.ptr, page->next.len);
    }
    call_finish(&c->call, e);
}

static void page_run(struct node_call *call)
{
    struct page_call *c = (struct page_call *)call;
    struct doc *doc = find_doc(call, c->doc);
    struct doc_find find = {.prefix = slice_of_string(c->prefix),
                            .after = {c->after.ptr, c->after.len},
                            .has_after = c->has_after,
                            .limit = PAGE};

    if (doc != NULL)
        doc_find(doc, &find, on_page, c);
}

/* False: the program has seen enough. */
static bool show_page(struct page_call *c, firn_entry_fn *fn, void *arg)
{
    const char *key = (const char *)c->keys.ptr;

    for (size_t i = 0; i < c->len; i++) {
        struct firn_entry *entry = &c->entries[i];

        entry->key = key;
        key += entry->key_len + 1;
        if (fn(entry, arg) != 0)
            return false;
    }
    return true;
}

static enum err list_all(struct page_call *c, firn_entry_fn *fn, void *arg)
{
    enum err e;

    do {
        c->len = 0;
        c->keys.len = 0;
        e = call_run(&c->call);
    } while (e == ERR_OK && show_page(c, fn, arg) && c->has_after);
    return e;
}

enum firn_status firn_doc_list(struct firn_node *node, const char *doc,
                               const char *prefix, firn_entry_fn *entry,
                               void *arg, struct firn_error *error)
{
    struct page_call c = {.call = {.node = node, .run = page_run},
                          .doc = doc,
                          .prefix = prefix != NULL ? prefix : "",
                          .entries = calloc(PAGE, sizeof *c.entries)};
    enum err e = check_doc(doc, &c.call.em);

    buf_init(&c.after, SIZE_MAX);
    buf_init(&c.keys, SIZE_MAX);
    if (e == ERR_OK)
        e = c.entries != NULL ? list_all(&c, entry, arg) : ERR_NOMEM;
    free(c.entries);
    buf_clear(&c.after);
    buf_clear(&c.keys);
    return report(error, e, &c.call.em, "list keys");
}
