/* One document of `owner`, which `other` can join as a writer. */
#pragma once

#include "documents/documents_int.h"
#include "live_nodes.h"

struct copy {
    struct live_node node;
    struct doc *doc;
    struct key author;
};

static struct world world;
static struct copy owner, other;

static UNUSED void open_owner(void)
{
    world_open(&world);
    other.doc = NULL;
    live_node_open(&owner.node, &world, 1, "one");
    owner.doc = live_create(&owner.node, "notes").doc;
    owner.author = *keyring_default(&owner.node.docs->keys);
}

static UNUSED void on_synced(enum err e, const struct errmsg *em, void *arg)
{
    (void)em;
    on_err(e, arg);
}

static UNUSED bool try_sync(void)
{
    struct answer a = {0};

    doc_sync(owner.doc, &other.node.at, on_synced, &a);
    RUN_UNTIL(world.loop, a.is_there);
    return a.e == ERR_OK &&
           live_same(&owner.node, owner.doc, &other.node, other.doc);
}

static UNUSED void sync_both(void)
{
    RUN_UNTIL(world.loop, try_sync());
}

static UNUSED void join_other(void)
{
    live_node_open(&other.node, &world, 2, "two");
    other.doc = live_give(&other.node, owner.doc, true);
    other.author = *keyring_default(&other.node.docs->keys);
    sync_both();
}

static UNUSED void restart(struct copy *c)
{
    struct node_id id = c->doc->row.id;

    live_node_close(&c->node);
    live_node_start(&c->node);
    c->doc = doc_table_get(c->node.docs, &id);
}

static UNUSED void close_all(void)
{
    if (other.doc != NULL)
        live_node_close(&other.node);
    live_node_close(&owner.node);
    world_close(&world);
}

static UNUSED enum err do_nothing(struct db *db, void *arg)
{
    (void)db;
    (void)arg;
    return ERR_OK;
}

static UNUSED void run_step(struct copy *c, store_step_fn *step, void *arg)
{
    struct answer a = {0};

    store_step(c->node.store, STORE_WRITE, step, NULL, arg);
    store_step(c->node.store, STORE_WRITE, do_nothing, on_err, &a);
    RUN_UNTIL(world.loop, a.is_there);
}

/* A `value` of NULL deletes the key. Also waits for the link that the write may need. */
static UNUSED void set(struct copy *c, const char *key, const char *value)
{
    CHECK_OK(live_put_text(&c->node, c->doc, key, value).err);
    run_step(c, do_nothing, NULL);
}

static UNUSED struct hash hash_of(const char *text)
{
    struct hash h;

    hash_bytes(text, strlen(text), &h);
    return h;
}

/* Does a read by this author find the entry of `value`, or with NULL none? */
static UNUSED bool reads(struct copy *c, const struct node_id *author,
                         const char *key, const char *value)
{
    struct hash h = hash_of(value != NULL ? value : "");
    struct value v = {0};

    doc_get(c->doc, slice_of(key), author, on_value, &v);
    RUN_UNTIL(world.loop, v.is_there);
    return value != NULL ? hash_equal(&v.hash, &h) : v.e == ERR_NOT_FOUND;
}

/* Let the default author of `c` name any author. */
static UNUSED void claim(struct copy *c, const struct node_id *auxiliary)
{
    char key[LINK_KEY_LEN + 1];

    link_format_key(&c->author, auxiliary, key);
    set(c, key, "x");
    set(c, key, NULL);
}
