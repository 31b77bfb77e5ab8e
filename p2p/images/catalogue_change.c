/* Adding, changing and deleting images.
 *
 * Changes are made one after the other, each after everything before it was read. So two
 * people who add the same version here at once do not make a conflict. */
#include "images/catalogue_int.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "documents/write.h"

/* A call that writes. */
struct catalogue_change {
    struct list list;
    struct catalogue *c;
    enum { CHANGE_PUT, CHANGE_DELETE, CHANGE_CHANNEL, CHANGE_ENTRY } what;
    char name[IMAGE_NAME_SIZE], version[IMAGE_NAME_SIZE];
    char channel[IMAGE_NAME_SIZE];
    bool has_hash, has_version;
    struct hash hash;
    char *json;
    char key[CATALOGUE_KEY_MAX + 1]; /* ENTRY */
    struct node_id doc;       /* ENTRY: the document that it is meant for */
    struct doc_write *writes; /* their keys are in `keys` */
    char (*keys)[CATALOGUE_KEY_MAX + 1];
    size_t len;
    char text[IMAGE_NAME_SIZE + 16];
    enum err e;
    catalogue_done_fn *done;
    void *arg;
};

static void run_change(struct catalogue *c);

static void end_change(struct catalogue_change *x, enum err e)
{
    struct catalogue *c = x->c;

    list_remove(&x->list);
    c->is_changing = false;
    x->done(e, x->arg);
    free(x->json);
    free(x->writes);
    free(x->keys);
    free(x);
    if (!c->is_closing)
        run_change(c);
}

static void on_applied(enum err e, void *arg)
{
    struct catalogue_change *x = arg;

    end_change(x, x->e != ERR_OK ? x->e : e);
}

static void on_written(enum err e, void *arg)
{
    struct catalogue_change *x = arg;
    struct catalogue *c = x->c;

    c->alive--;
    for (size_t i = 0; i < x->len && e == ERR_OK; i++)
        if (x->writes[i].err != ERR_NOT_FOUND)
            e = x->writes[i].err;
    if (c->is_closing) {
        end_change(x, ERR_CLOSED);
        return;
    }
    x->e = e;
    for (size_t i = 0; i < x->len; i++)
        if (x->writes[i].err == ERR_OK)
            catalogue_note(c, x->writes[i].key);
    catalogue_sync(c, on_applied, x);
}

/* Room for `len` writes. ERR_NOMEM */
static enum err make_writes(struct catalogue_change *x, size_t len)
{
    size_t cap = x->c->is_guarded ? 2 * len : len; /* see add_write() */

    x->writes = calloc(cap, sizeof *x->writes);
    x->keys = calloc(cap, sizeof *x->keys);
    return x->writes != NULL && x->keys != NULL ? ERR_OK : ERR_NOMEM;
}

static void append_write(struct catalogue_change *x, const char *key,
                         const char *value)
{
    struct doc_write *w = &x->writes[x->len];

    snprintf(x->keys[x->len], sizeof x->keys[0], "%s", key);
    w->key = (struct slice){(const uint8_t *)x->keys[x->len], strlen(key)};
    w->content = value != NULL ? DOC_BYTES : DOC_NOTHING;
    if (value != NULL)
        w->bytes = (struct slice){(const uint8_t *)value, strlen(value)};
    x->len++;
}

/* doc_write() skips the deletion of a key that another author has deleted, and the guarded
 * entry would stay. So the key first gets a value that means nothing. */
static void add_write(struct catalogue_change *x, const char *key,
                      const char *value)
{
    if (value == NULL && x->c->is_guarded)
        append_write(x, key, "null");
    append_write(x, key, value);
}

/* Members of `patch` replace those of `to`, and remove them where they are null. */
static int merge(json_t *to, const json_t *patch)
{
    const char *key;
    json_t *value;
    int failed = 0;

    json_object_foreach((json_t *)patch, key, value)
    {
        json_t *old = json_object_get(to, key);

        if (json_is_null(value))
            (void)json_object_del(to, key);
        else if (json_is_object(value) && json_is_object(old))
            failed |= merge(old, value);
        else
            failed |= json_object_set(to, key, value);
    }
    return failed;
}

/* The new description of the version. The date and the node of its adding stay. */
static enum err make_facts(struct catalogue_change *x, const struct image *im)
{
    static const char *const fixed[] = {"added", "node", "name", "version",
                                        "hash"};
    json_t *patch = json_loads(x->json != NULL ? x->json : "", 0, NULL);
    json_t *all = im != NULL ? json_loads(im->json, 0, NULL) : json_object();
    char *text = NULL;

    /* The last three are in the key. */
    for (size_t i = 0; i < 5 && im != NULL; i++)
        (void)json_object_del(i < 2 ? patch : all, fixed[i]);
    if (patch != NULL && all != NULL && merge(all, patch) == 0)
        text = json_dumps(all, JSON_COMPACT);
    json_decref(patch);
    json_decref(all);
    free(x->json);
    x->json = text;
    if (text == NULL)
        return ERR_NOMEM;
    return strlen(text) <= IMAGE_JSON_MAX ? ERR_OK : ERR_TOO_LARGE;
}

static enum err prepare_put(struct catalogue_change *x)
{
    const struct image *im = catalogue_version(x->c, x->name, x->version);
    char key[CATALOGUE_KEY_MAX + 1], hash[HASH_TEXT_SIZE];
    enum err e;

    if (im == NULL && !x->has_hash)
        return ERR_NOT_FOUND;
    if (im != NULL && !x->has_hash)
        x->hash = im->hash;
    if (im != NULL && !hash_equal(&im->hash, &x->hash))
        return ERR_EXISTS;
    e = make_facts(x, im);
    if (e != ERR_OK)
        return e;
    if (strcmp(x->version, IMAGE_LATEST) == 0 ||
        catalogue_channel(x->c, x->name, x->version) != NULL)
        return ERR_CONFLICT;
    e = make_writes(x, 1);
    hash_format(&x->hash, hash);
    snprintf(key, sizeof key, IMAGE_KEY "%s/%s/%s/", x->name, x->version, hash);
    if (e == ERR_OK)
        add_write(x, key, x->json);
    return e;
}

static bool is_to_go(const struct catalogue_change *x,
                     const struct catalogue_record *r)
{
    return strcmp(r->image.name, x->name) == 0 &&
           strcmp(r->image.version, x->version) == 0 &&
           (!x->has_hash ||
            (r->kind == ENTRY_IMAGE && hash_equal(&r->image.hash, &x->hash)));
}

static size_t count_to_go(const struct catalogue_change *x,
                          struct catalogue_record *const *at, size_t len)
{
    size_t n = 0;

    for (size_t i = 0; i < len; i++)
        n += is_to_go(x, at[i]);
    return n;
}

static void delete_all(struct catalogue_change *x,
                       struct catalogue_record *const *at, size_t len)
{
    for (size_t i = 0; i < len; i++)
        if (is_to_go(x, at[i]))
            add_write(x, at[i]->key, NULL);
}

static enum err prepare_delete(struct catalogue_change *x)
{
    const struct catalogue_record *wish = NULL;
    struct catalogue *c = x->c;
    struct image im;
    size_t images;
    enum err e;

    catalogue_sort(c);
    images = count_to_go(x, c->images, c->images_len);
    if (images == 0)
        return ERR_NOT_FOUND;
    snprintf(im.name, sizeof im.name, "%s", x->name);
    snprintf(im.version, sizeof im.version, "%s", x->version);
    if (!x->has_hash)
        wish = catalogue_wish(c, &im);
    e = make_writes(x,
                    images + count_to_go(x, c->channels, c->channels_len) + 1);
    if (e != ERR_OK)
        return e;
    delete_all(x, c->images, c->images_len);
    delete_all(x, c->channels, c->channels_len);
    if (wish != NULL)
        add_write(x, wish->key, NULL);
    return ERR_OK;
}

enum err catalogue_check_channel(struct catalogue *c, const char *name,
                                 const char *channel, const char *version)
{
    if (strcmp(channel, IMAGE_LATEST) == 0 ||
        catalogue_version(c, name, channel) != NULL)
        return ERR_CONFLICT;
    if (version != NULL)
        return catalogue_version(c, name, version) != NULL ? ERR_OK
                                                           : ERR_NOT_FOUND;
    return catalogue_channel(c, name, channel) != NULL ? ERR_OK : ERR_NOT_FOUND;
}

static enum err prepare_channel(struct catalogue_change *x)
{
    char key[CATALOGUE_KEY_MAX + 1];
    enum err e = catalogue_check_channel(x->c, x->name, x->channel,
                                         x->has_version ? x->version : NULL);

    if (e == ERR_OK)
        e = make_writes(x, 1);
    snprintf(key, sizeof key, CHANNEL_KEY "%s/%s/", x->name, x->channel);
    snprintf(x->text, sizeof x->text, "{\"version\":\"%s\"}", x->version);
    if (e == ERR_OK)
        add_write(x, key, x->has_version ? x->text : NULL);
    return e;
}

static enum err prepare_entry(struct catalogue_change *x)
{
    enum err e =
        node_id_equal(&x->doc, &x->c->doc) ? make_writes(x, 1) : ERR_CANCELLED;

    if (e == ERR_OK)
        add_write(x, x->key, x->json);
    return e;
}

static void on_ready(enum err e, void *arg)
{
    static enum err (*const prepare[])(struct catalogue_change *x) = {
        [CHANGE_PUT] = prepare_put,
        [CHANGE_DELETE] = prepare_delete,
        [CHANGE_CHANNEL] = prepare_channel,
        [CHANGE_ENTRY] = prepare_entry};
    struct catalogue_change *x = arg;
    struct doc *doc = docs_shared(x->c->cfg.docs, x->c->cfg.document);

    if (e == ERR_OK && doc == NULL)
        e = ERR_NOT_FOUND;
    if (e == ERR_OK)
        e = prepare[x->what](x);
    if (e != ERR_OK) {
        end_change(x, e);
        return;
    }
    x->c->alive++;
    doc_write(doc, NULL, x->writes, x->len, on_written, x);
}

static void run_change(struct catalogue *c)
{
    if (c->is_changing || list_is_empty(&c->todo))
        return;
    c->is_changing = true;
    catalogue_sync(c, on_ready,
                   LIST_ENTRY(c->todo.next, struct catalogue_change, list));
}

/* NULL: it was answered. */
static struct catalogue_change *new_change(struct catalogue *c,
                                           const char *name,
                                           catalogue_done_fn *done, void *arg)
{
    struct catalogue_change *x = calloc(1, sizeof *x);

    if (x == NULL) {
        done(ERR_NOMEM, arg);
        return NULL;
    }
    x->c = c;
    x->done = done;
    x->arg = arg;
    snprintf(x->name, sizeof x->name, "%s", name);
    list_push_back(&c->todo, &x->list);
    return x;
}

void catalogue_put(struct catalogue *c, const char *name, const char *version,
                   const struct hash *hash, const char *json,
                   catalogue_done_fn *done, void *arg)
{
    struct catalogue_change *x = new_change(c, name, done, arg);

    if (x == NULL)
        return;
    x->what = CHANGE_PUT;
    snprintf(x->version, sizeof x->version, "%s", version);
    x->has_hash = hash != NULL;
    if (hash != NULL)
        x->hash = *hash;
    x->json = strdup(json);
    run_change(c);
}

void catalogue_delete(struct catalogue *c, const char *name,
                      const char *version, const struct hash *hash,
                      catalogue_done_fn *done, void *arg)
{
    struct catalogue_change *x = new_change(c, name, done, arg);

    if (x == NULL)
        return;
    x->what = CHANGE_DELETE;
    snprintf(x->version, sizeof x->version, "%s", version);
    x->has_hash = hash != NULL;
    if (hash != NULL)
        x->hash = *hash;
    run_change(c);
}

void catalogue_set_channel(struct catalogue *c, const char *name,
                           const char *channel, const char *version,
                           catalogue_done_fn *done, void *arg)
{
    struct catalogue_change *x = new_change(c, name, done, arg);

    if (x == NULL)
        return;
    x->what = CHANGE_CHANNEL;
    snprintf(x->channel, sizeof x->channel, "%s", channel);
    x->has_version = version != NULL;
    if (version != NULL)
        snprintf(x->version, sizeof x->version, "%s", version);
    run_change(c);
}

void catalogue_write(struct catalogue *c, const char *key, const char *json,
                     catalogue_done_fn *done, void *arg)
{
    struct catalogue_change *x = new_change(c, "", done, arg);

    if (x == NULL)
        return;
    x->what = CHANGE_ENTRY;
    x->doc = c->doc;
    snprintf(x->key, sizeof x->key, "%s", key);
    x->json = json != NULL ? strdup(json) : NULL;
    run_change(c);
}

void catalogue_end_changes(struct catalogue *c)
{
    while (!list_is_empty(&c->todo))
        end_change(LIST_ENTRY(c->todo.next, struct catalogue_change, list),
                   ERR_CLOSED);
}
