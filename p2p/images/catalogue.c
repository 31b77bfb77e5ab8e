/* The entries that are read after each event:
 *
 *     opened, or another document  ->  all entries, page by page
 *     an entry has changed         ->  its key is queued, and read again
 *     many have changed            ->  all entries
 *
 * A guarded catalogue makes each of these reads twice: for the entries of this node, and
 * then for the newest ones of all authors. */
#include "images/catalogue_int.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "documents/read.h"
#include "images/placement.h"

#define PAGE 1000
/* Above this number of changed keys it is faster to read all. */
#define QUEUE_MAX 100

/* Until values that are missing are looked for again. */
#define PAUSE_MIN_MS 100
#define PAUSE_MAX_MS 60000

static void read_next(struct catalogue *c);

/* ---- records ----------------------------------------------------------------*/

static void key_hash(const void *key, size_t len, struct hash *out)
{
    hash_bytes(key, len, out);
}

/* Out of the map, and of the order. */
static void drop_record(struct catalogue *c, struct catalogue_record *r)
{
    struct hash id;

    key_hash(r->key, strlen(r->key), &id);
    map_remove(&c->by_key, &id);
    c->is_sorted = false;
    entry_free(r);
}

static enum err add_record(struct catalogue *c, const struct hash *id,
                           struct slice key, struct catalogue_record **out)
{
    struct catalogue_record *r = calloc(1, sizeof *r);
    enum err e;

    if (r == NULL)
        return ERR_NOMEM;
    memcpy(r->key, key.ptr, key.len);
    entry_parse_key(r);
    r->known_ms = loop_now_ms(c->cfg.loop);
    e = map_set(&c->by_key, id, r);
    if (e != ERR_OK) {
        entry_free(r);
        return e;
    }
    *out = r;
    return ERR_OK;
}

static bool can_be_guarded(enum entry_kind kind)
{
    return kind != ENTRY_WISH && kind != ENTRY_BOOT;
}

/* An entry as it is now. */
static enum err take_item(struct catalogue *c, const struct doc_item *item)
{
    bool is_own = node_id_equal(&item->author, &c->author);
    struct catalogue_record *r;
    struct hash id;
    enum err e = ERR_OK;

    if (item->key.len > CATALOGUE_KEY_MAX ||
        memchr(item->key.ptr, '\0', item->key.len) != NULL)
        return ERR_OK; /* not one of ours */
    key_hash(item->key.ptr, item->key.len, &id);
    r = map_get(&c->by_key, &id);
    if (r == NULL)
        e = add_record(c, &id, item->key, &r);
    if (e != ERR_OK)
        return e;
    if (c->reads_own && !can_be_guarded(r->kind))
        return ERR_OK;
    if (c->is_whole && r->is_guarded && r->seen == c->reading)
        return ERR_OK;
    r->seen = c->reading;
    r->is_own = is_own;
    if (r->is_guarded != (c->is_guarded && is_own && can_be_guarded(r->kind))) {
        r->is_guarded = !r->is_guarded;
        c->is_sorted = false;
    }
    if (r->kind == ENTRY_OTHER ||
        (r->is_read && hash_equal(&r->value, &item->hash)))
        return ERR_OK;
    c->is_sorted = false;
    r->value = item->hash;
    r->is_read = entry_parse_value(r, &item->value);
    c->has_missing |= item->value.len == 0;
    return ERR_OK;
}

/* ---- order ------------------------------------------------------------------*/

static int compare_images(const void *a, const void *b)
{
    const struct catalogue_record *ra = *(struct catalogue_record *const *)a;
    const struct catalogue_record *rb = *(struct catalogue_record *const *)b;
    const struct image *x = &ra->image, *y = &rb->image;
    int order = strcmp(x->name, y->name);

    if (order == 0)
        order = image_version_compare(x->version, y->version);
    if (order == 0)
        order = rb->is_guarded - ra->is_guarded;
    if (order == 0)
        order = strcmp(x->added, y->added);
    return order != 0 ? order : memcmp(x->hash.b, y->hash.b, HASH_SIZE);
}

static int compare_channels(const void *a, const void *b)
{
    const struct catalogue_record *x = *(struct catalogue_record *const *)a;
    const struct catalogue_record *y = *(struct catalogue_record *const *)b;
    int order = strcmp(x->image.name, y->image.name);

    return order != 0 ? order : strcmp(x->channel, y->channel);
}

static int compare_nodes(const void *a, const void *b)
{
    const struct catalogue_record *x = *(struct catalogue_record *const *)a;
    const struct catalogue_record *y = *(struct catalogue_record *const *)b;

    return memcmp(x->node.b, y->node.b, NODE_ID_LEN);
}

static bool is_same_version(const struct image *a, const struct image *b)
{
    return strcmp(a->name, b->name) == 0 && strcmp(a->version, b->version) == 0;
}

static enum err push_record(struct catalogue_record ***at, size_t *len,
                            size_t *cap, struct catalogue_record *r)
{
    if (*len == *cap) {
        size_t more = *cap * 2 + 16;
        struct catalogue_record **bigger = reallocarray(*at, more, sizeof **at);

        if (bigger == NULL)
            return ERR_NOMEM;
        *at = bigger;
        *cap = more;
    }
    (*at)[(*len)++] = r;
    return ERR_OK;
}

void catalogue_sort(struct catalogue *c)
{
    struct catalogue_record *r;
    size_t it = 0;
    enum err e = ERR_OK;

    if (c->is_sorted)
        return;
    c->images_len = c->channels_len = c->nodes_len = 0;
    while (e == ERR_OK && (r = map_next(&c->by_key, &it, NULL)) != NULL) {
        if (r->kind == ENTRY_IMAGE && r->is_read)
            e = push_record(&c->images, &c->images_len, &c->images_cap, r);
        else if (r->kind == ENTRY_CHANNEL && r->is_read &&
                 !catalogue_is_agreed(c, r->key))
            e = push_record(&c->channels, &c->channels_len, &c->channels_cap,
                            r);
        else if (r->kind == ENTRY_NODE && r->is_read)
            e = push_record(&c->nodes, &c->nodes_len, &c->nodes_cap, r);
    }
    for (it = 0; e == ERR_OK && (r = map_next(&c->agreed, &it, NULL)) != NULL;)
        if (*r->image.version != '\0')
            e = push_record(&c->channels, &c->channels_len, &c->channels_cap,
                            r);
    if (e != ERR_OK)
        log_warn(LOG_DOCS, "some images are left out: %s", err_text(e));
    if (c->images_len > 0)
        qsort(c->images, c->images_len, sizeof *c->images, compare_images);
    if (c->channels_len > 0)
        qsort(c->channels, c->channels_len, sizeof *c->channels,
              compare_channels);
    if (c->nodes_len > 0)
        qsort(c->nodes, c->nodes_len, sizeof *c->nodes, compare_nodes);
    for (size_t i = 0; i < c->images_len; i++)
        c->images[i]->image.is_conflict = false;
    for (size_t i = 1; i < c->images_len; i++) {
        struct image *a = &c->images[i - 1]->image, *b = &c->images[i]->image;

        if (is_same_version(a, b))
            a->is_conflict = b->is_conflict = true;
    }
    c->is_sorted = e == ERR_OK;
}

/* ---- reading the document -----------------------------------------------------*/

static void tell_changed(struct catalogue *c)
{
    if (c->cfg.changed != NULL)
        c->cfg.changed(c->cfg.arg);
}

/* Answer those who wait for what is known now. */
static void answer_waits(struct catalogue *c, enum err e)
{
    LIST_FOREACH (it, tmp, &c->waits) {
        struct catalogue_wait *w = LIST_ENTRY(it, struct catalogue_wait, list);

        if (e == ERR_OK && w->number > c->known)
            continue;
        list_remove(&w->list);
        w->done(e, w->arg);
        free(w);
    }
}

static void drop_all(struct catalogue *c)
{
    struct catalogue_record *r;
    size_t it = 0;

    while ((r = map_next(&c->by_key, &it, NULL)) != NULL)
        entry_free(r);
    map_clear(&c->by_key);
    map_init(&c->by_key, HASH_SIZE, SIZE_MAX);
    c->images_len = c->channels_len = c->nodes_len = 0;
    c->is_sorted = false;
}

static void drop_unseen(struct catalogue *c)
{
    struct catalogue_record *r;
    size_t it = 0;

    while ((r = map_next(&c->by_key, &it, NULL)) != NULL)
        if (r->seen != c->reading)
            drop_record(c, r);
}

static void clear_queue(struct catalogue *c)
{
    struct list *node;

    while ((node = list_pop_front(&c->queue)) != NULL)
        free(LIST_ENTRY(node, struct changed_key, list));
    c->queue_len = 0;
}

/* All entries were read, or the last of the changed ones. After an error all are read again
 * when somebody asks for them. */
static void end_reading(struct catalogue *c, enum err e)
{
    if (e != ERR_OK) {
        log_warn(LOG_DOCS, "read the images: %s", err_text(e));
        c->is_whole = false;
        c->is_due = true;
        answer_waits(c, e);
        return;
    }
    if (c->is_whole)
        c->known = c->asked;
    else if (!c->is_due)
        c->known = c->changes;
    c->is_whole = false;
    /* A value that came while its entry was read was not seen. */
    if (c->has_missing && !timer_is_active(c->timer)) {
        timer_start(c->timer, c->pause_ms);
        c->pause_ms =
            c->pause_ms < PAUSE_MAX_MS ? 2 * c->pause_ms : PAUSE_MAX_MS;
    }
    if (!c->has_missing)
        c->pause_ms = PAUSE_MIN_MS;
    c->has_missing = false;
    tell_changed(c);
    answer_waits(c, ERR_OK);
    read_next(c);
}

/* Something was read. True: it is of no use any more. */
static bool was_in_vain(struct catalogue *c)
{
    bool is_stale = c->is_stale;

    c->alive--;
    c->is_reading = c->is_stale = false;
    if (is_stale)
        read_next(c);
    return is_stale || c->is_closing;
}

static void on_page(enum err e, const struct doc_page *page, void *arg)
{
    struct catalogue *c = arg;

    if (was_in_vain(c))
        return;
    for (size_t i = 0; i < page->len && e == ERR_OK; i++)
        e = take_item(c, &page->items[i]);
    c->after.len = 0;
    if (e == ERR_OK && page->more)
        e = buf_add(&c->after, page->next.ptr, page->next.len);
    if (e == ERR_OK && (page->more || c->reads_own)) {
        c->reads_own = c->reads_own && page->more;
        read_next(c);
        return;
    }
    if (e == ERR_OK)
        drop_unseen(c);
    end_reading(c, e);
}

static void read_page(struct catalogue *c, struct doc *doc)
{
    struct doc_find f = {.after = {c->after.ptr, c->after.len},
                         .has_after = c->after.len > 0,
                         .limit = PAGE,
                         .has_values = true};

    if (!c->is_whole) {
        c->is_whole = true;
        c->is_due = false;
        c->reading++;
        c->asked = c->changes;
        clear_queue(c);
        c->is_guarded =
            c->cfg.trusts_writers != NULL && !c->cfg.trusts_writers(c->cfg.arg);
        c->reads_own = c->is_guarded;
    }
    f.author = c->reads_own ? &c->author : NULL;
    c->is_reading = true;
    c->alive++;
    doc_find(doc, &f, on_page, c);
}

static void find_changed_key(struct catalogue *c, struct doc *doc,
                             struct changed_key *k);

static void on_key(enum err e, const struct doc_page *page, void *arg)
{
    struct catalogue *c = arg;
    struct changed_key *k = c->key;
    struct doc *doc = docs_shared(c->cfg.docs, c->cfg.document);
    bool is_found =
        e == ERR_OK && page->len > 0 && page->items[0].key.len == k->len;
    struct catalogue_record *r;
    struct hash id;

    c->key = NULL;
    if (was_in_vain(c)) {
        free(k);
        return;
    }
    if (is_found)
        e = take_item(c, &page->items[0]);
    key_hash(k->key, k->len, &id);
    r = map_get(&c->by_key, &id);
    if (e == ERR_OK && c->reads_own && doc != NULL &&
        !(is_found && r != NULL && r->is_guarded)) {
        c->reads_own = false;
        find_changed_key(c, doc, k);
        return;
    }
    if (e == ERR_OK && !is_found && r != NULL)
        drop_record(c, r);
    free(k);
    if (list_is_empty(&c->queue) || e != ERR_OK)
        end_reading(c, e);
    else
        read_next(c);
}

/* Keys end with "/", so that none begins with another one: the first one that begins with
 * this key is this key. */
static void find_changed_key(struct catalogue *c, struct doc *doc,
                             struct changed_key *k)
{
    struct doc_find f = {.prefix = {k->key, k->len},
                         .author = c->reads_own ? &c->author : NULL,
                         .limit = 1,
                         .has_values = true};

    c->key = k;
    c->is_reading = true;
    c->alive++;
    doc_find(doc, &f, on_key, c);
}

static void read_key(struct catalogue *c, struct doc *doc)
{
    c->queue_len--;
    c->reads_own = c->is_guarded;
    find_changed_key(
        c, doc,
        LIST_ENTRY(list_pop_front(&c->queue), struct changed_key, list));
}

/* The document, and whether it is another one than before: then all is read anew. */
static struct doc *find_document(struct catalogue *c)
{
    struct doc *doc = docs_shared(c->cfg.docs, c->cfg.document);
    struct doc_info info;

    if (doc == NULL)
        return NULL;
    doc_get_info(doc, &info);
    if (!c->has_doc || !node_id_equal(&info.id, &c->doc)) {
        c->has_doc = true;
        c->doc = info.id;
        c->is_due = true;
        c->is_whole = false;
        c->is_stale = c->is_reading;
        c->changes++;
        c->after.len = 0;
        clear_queue(c);
        drop_all(c);
    }
    return doc;
}

static void read_next(struct catalogue *c)
{
    struct doc *doc;

    if (c->is_reading || c->is_closing)
        return;
    doc = find_document(c);
    if (doc == NULL)
        answer_waits(c, ERR_NOT_FOUND);
    else if (c->is_due || c->is_whole)
        read_page(c, doc);
    else if (!list_is_empty(&c->queue))
        read_key(c, doc);
}

static void on_defer(struct defer *d)
{
    read_next(LIST_ENTRY(d, struct catalogue, defer));
}

static void wake(struct catalogue *c)
{
    c->defer.fn = on_defer;
    loop_defer(c->cfg.loop, &c->defer);
}

void catalogue_note(struct catalogue *c, struct slice key)
{
    struct changed_key *k = NULL;

    c->changes++;
    wake(c);
    if (c->is_due || key.len > CATALOGUE_KEY_MAX)
        return;
    if (c->queue_len < QUEUE_MAX)
        k = malloc(sizeof *k);
    if (k == NULL) {
        c->is_due = true;
        return;
    }
    k->len = key.len;
    memcpy(k->key, key.ptr, key.len);
    list_push_back(&c->queue, &k->list);
    c->queue_len++;
}

/* Of an entry that came before its value. */
static bool lacks_value(const struct catalogue *c, const struct hash *value)
{
    struct catalogue_record *r;
    size_t it = 0;

    while ((r = map_next(&c->by_key, &it, NULL)) != NULL)
        if (r->kind != ENTRY_OTHER && !r->is_read &&
            hash_equal(&r->value, value))
            return true;
    return false;
}

static void on_doc(const struct doc_event *e, void *arg)
{
    struct catalogue *c = arg;

    if (!c->has_doc || !node_id_equal(e->doc, &c->doc))
        return;
    if (e->news == DOC_INSERT_LOCAL || e->news == DOC_INSERT_REMOTE) {
        catalogue_note(c, e->entry->key);
    } else if (e->news == DOC_CONTENT_READY && !c->is_due &&
               lacks_value(c, e->hash)) {
        c->changes++;
        c->is_due = true;
        wake(c);
    }
}

/* Events of the new document are ignored until find_document() has seen it. If it was read
 * during the change, trusts_writers() has answered for the former cluster. */
static void on_cluster_changed(void *arg)
{
    struct catalogue *c = arg;

    (void)find_document(c);
    c->changes++;
    c->is_due = true;
    wake(c);
    tell_changed(c);
}

static void on_time(struct timer *t, void *arg)
{
    struct catalogue *c = arg;

    (void)t;
    c->changes++;
    c->is_due = true;
    wake(c);
}

void catalogue_sync(struct catalogue *c, catalogue_done_fn *done, void *arg)
{
    struct catalogue_wait *w;

    if (find_document(c) == NULL) {
        done(ERR_NOT_FOUND, arg);
        return;
    }
    if (c->known == c->changes) {
        done(ERR_OK, arg);
        return;
    }
    w = malloc(sizeof *w);
    if (w == NULL) {
        done(ERR_NOMEM, arg);
        return;
    }
    *w =
        (struct catalogue_wait){.number = c->changes, .done = done, .arg = arg};
    list_push_back(&c->waits, &w->list);
    wake(c);
}

/* ---- looking up ------------------------------------------------------------*/

size_t catalogue_len(struct catalogue *c)
{
    catalogue_sort(c);
    return c->images_len;
}

const struct image *catalogue_next(struct catalogue *c, size_t *it)
{
    catalogue_sort(c);
    return *it < c->images_len ? &c->images[(*it)++]->image : NULL;
}

size_t catalogue_after(struct catalogue *c, const char *name,
                       const char *version)
{
    size_t low = 0, high;

    catalogue_sort(c);
    high = c->images_len;
    while (low < high) {
        size_t mid = (low + high) / 2;
        const struct image *im = &c->images[mid]->image;
        int order = strcmp(im->name, name);

        if (order == 0)
            order = image_version_compare(im->version, version);
        if (order <= 0)
            low = mid + 1;
        else
            high = mid;
    }
    return low;
}

const struct image *catalogue_version(struct catalogue *c, const char *name,
                                      const char *version)
{
    size_t at = catalogue_after(c, name, version);
    const struct image *found = NULL;

    /* Of a conflict the first one. */
    while (at-- > 0 && strcmp(c->images[at]->image.name, name) == 0 &&
           strcmp(c->images[at]->image.version, version) == 0)
        found = &c->images[at]->image;
    return found;
}

/* A version that is finished, if there is one. */
static const struct image *find_latest(struct catalogue *c, const char *name)
{
    const struct image *newest = NULL;

    catalogue_sort(c);
    for (size_t i = c->images_len; i-- > 0;) {
        const struct image *im = &c->images[i]->image;

        if (strcmp(im->name, name) != 0)
            continue;
        if (!image_version_is_early(im->version))
            return catalogue_version(c, name, im->version);
        if (newest == NULL)
            newest = im;
    }
    return newest != NULL ? catalogue_version(c, name, newest->version) : NULL;
}

const struct catalogue_record *
catalogue_channel(struct catalogue *c, const char *name, const char *channel)
{
    catalogue_sort(c);
    for (size_t i = 0; i < c->channels_len; i++)
        if (strcmp(c->channels[i]->image.name, name) == 0 &&
            strcmp(c->channels[i]->channel, channel) == 0)
            return c->channels[i];
    return NULL;
}

const struct image *catalogue_find(struct catalogue *c, const char *name,
                                   const char *word, bool *is_fixed)
{
    const struct image *im = catalogue_version(c, name, word);
    const struct catalogue_record *channel;

    *is_fixed = im != NULL;
    if (im != NULL)
        return im;
    if (strcmp(word, IMAGE_LATEST) == 0)
        return find_latest(c, name);
    channel = catalogue_channel(c, name, word);
    return channel != NULL ? catalogue_version(c, name, channel->image.version)
                           : NULL;
}

size_t catalogue_others(struct catalogue *c, const struct image *im,
                        struct hash *out, size_t max)
{
    size_t after = catalogue_after(c, im->name, im->version), len = 0;

    for (size_t i = after; i-- > 0 && len < max;) {
        const struct image *other = &c->images[i]->image;

        if (strcmp(other->name, im->name) != 0)
            break;
        if (!hash_equal(&other->hash, &im->hash))
            out[len++] = other->hash;
    }
    for (size_t i = after; i < c->images_len && len < max; i++) {
        if (strcmp(c->images[i]->image.name, im->name) != 0)
            break;
        out[len++] = c->images[i]->image.hash;
    }
    return len;
}

const char *catalogue_next_channel(const struct catalogue *c, size_t *it,
                                   const struct image *image)
{
    while (*it < c->channels_len) {
        const struct catalogue_record *r = c->channels[(*it)++];

        if (is_same_version(&r->image, image))
            return r->channel;
    }
    return NULL;
}

/* ---- copies -----------------------------------------------------------------*/

static const struct catalogue_record *find_record(const struct catalogue *c,
                                                  const char *key)
{
    struct hash id;

    key_hash(key, strlen(key), &id);
    return map_get(&c->by_key, &id);
}

static const struct catalogue_record *find_key(const struct catalogue *c,
                                               const char *key)
{
    const struct catalogue_record *r = find_record(c, key);

    return r != NULL && r->is_read ? r : NULL;
}

static const struct catalogue_record *find_image(const struct catalogue *c,
                                                 const struct image *im)
{
    char key[CATALOGUE_KEY_MAX + 1], hash[HASH_TEXT_SIZE];

    hash_format(&im->hash, hash);
    snprintf(key, sizeof key, IMAGE_KEY "%s/%s/%s/", im->name, im->version,
             hash);
    return find_record(c, key);
}

bool catalogue_has_entry(const struct catalogue *c, const struct image *im)
{
    return find_image(c, im) != NULL;
}

bool catalogue_guards(const struct catalogue *c, const struct image *im)
{
    const struct catalogue_record *r = c->is_guarded ? find_image(c, im) : NULL;

    return r != NULL && r->is_guarded;
}

bool catalogue_has_hash(struct catalogue *c, const struct hash *hash)
{
    const struct image *im;
    size_t it = 0;

    while ((im = catalogue_next(c, &it)) != NULL)
        if (hash_equal(&im->hash, hash))
            return true;
    return false;
}

const struct catalogue_record *catalogue_wish(const struct catalogue *c,
                                              const struct image *im)
{
    char key[CATALOGUE_KEY_MAX + 1];

    snprintf(key, sizeof key, WISH_KEY "%s/%s/", im->name, im->version);
    return find_key(c, key);
}

const struct catalogue_record *catalogue_copy(const struct catalogue *c,
                                              const struct image *im,
                                              const struct node_id *node)
{
    char key[CATALOGUE_KEY_MAX + 1], id[NODE_ID_HEX_SIZE];
    const struct catalogue_record *r;

    node_id_hex(node, id);
    snprintf(key, sizeof key, COPY_KEY "%s/%s/%s/", im->name, im->version, id);
    r = find_key(c, key);
    return r != NULL && hash_equal(&r->image.hash, &im->hash) ? r : NULL;
}

bool catalogue_has_copy(const struct catalogue *c, const struct image *im,
                        const struct node_id *node)
{
    return catalogue_copy(c, im, node) != NULL;
}

const struct image *catalogue_content(struct catalogue *c, const char *name,
                                      const char *version,
                                      const struct hash *hash)
{
    char key[CATALOGUE_KEY_MAX + 1], text[HASH_TEXT_SIZE];
    const struct catalogue_record *r;

    hash_format(hash, text);
    snprintf(key, sizeof key, IMAGE_KEY "%s/%s/%s/", name, version, text);
    r = find_key(c, key);
    return r != NULL ? &r->image : NULL;
}

const struct ranges *catalogue_boot(const struct catalogue *c,
                                    const struct hash *image)
{
    char key[sizeof BOOT_KEY + HASH_TEXT_SIZE], hash[HASH_TEXT_SIZE];
    const struct catalogue_record *r;

    hash_format(image, hash);
    snprintf(key, sizeof key, BOOT_KEY "%s/", hash);
    r = find_key(c, key);
    return r != NULL ? &r->boot : NULL;
}

/* ---- opening, closing --------------------------------------------------------*/

enum err catalogue_new(const struct catalogue_config *cfg,
                       struct catalogue **out)
{
    struct catalogue *c = calloc(1, sizeof *c);
    enum err e;

    if (c == NULL)
        return ERR_NOMEM;
    e = timer_new(cfg->loop, on_time, c, &c->timer);
    if (e != ERR_OK) {
        free(c);
        return e;
    }
    c->cfg = *cfg;
    docs_default_author(cfg->docs, &c->author);
    c->pause_ms = PAUSE_MIN_MS;
    map_init(&c->by_key, HASH_SIZE, SIZE_MAX);
    map_init(&c->agreed, HASH_SIZE, SIZE_MAX);
    list_init(&c->queue);
    list_init(&c->waits);
    list_init(&c->todo);
    buf_init(&c->after, 1u << 20);
    c->listener = (struct docs_listener){
        .fn = on_doc, .cluster_changed = on_cluster_changed, .arg = c};
    docs_listen(cfg->docs, &c->listener);
    wake(c);
    *out = c;
    return ERR_OK;
}

void catalogue_free(struct catalogue *c)
{
    if (c == NULL)
        return;
    c->is_closing = true;
    docs_unlisten(&c->listener);
    answer_waits(c, ERR_CLOSED);
    while (c->alive > 0)
        loop_run_once(c->cfg.loop, 100);
    catalogue_end_changes(c);
    loop_defer_cancel(&c->defer);
    timer_free(c->timer);
    clear_queue(c);
    drop_all(c);
    map_clear(&c->by_key);
    catalogue_drop_agreed(c);
    buf_clear(&c->after);
    free(c->images);
    free(c->channels);
    free(c->nodes);
    free(c);
}
