#include "images/pins.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "images/catalogue_int.h"
#include "store/named/hold_kinds.h"
#include "store/store.h"

#define PINS_MAX 1000 /* further pins are not reported */

struct pin_scan {
    struct pins *pins;
    size_t len;
    struct hash hashes[PINS_MAX];
    struct store_presence presences[PINS_MAX];
    char keys[PINS_MAX][CATALOGUE_KEY_MAX + 1];
};

static void format_key(const char *name, const char *version,
                       const struct hash *hash, const struct node_id *node,
                       char out[static CATALOGUE_KEY_MAX + 1])
{
    char text[HASH_TEXT_SIZE], hex[NODE_ID_HEX_SIZE];

    hash_format(hash, text);
    node_id_hex(node, hex);
    snprintf(out, CATALOGUE_KEY_MAX + 1, PIN_KEY "%s/%s/%s/%s/", name, version,
             text, hex);
}

static bool has_entry(const struct catalogue *c, const char *key)
{
    struct hash id;

    hash_map_key(key, strlen(key), &id);
    return map_get(&c->by_key, &id) != NULL;
}

bool pins_has_copy(const struct catalogue *c, const struct image *im,
                   const struct node_id *node)
{
    char key[CATALOGUE_KEY_MAX + 1];

    format_key(im->name, im->version, &im->hash, node, key);
    return has_entry(c, key);
}

static void end_call(enum err e, void *arg)
{
    struct pins *p = arg;

    p->calls--;
    p->is_published &= e == ERR_OK;
}

static void write_entry(struct pins *p, const char *key, const char *value)
{
    p->calls++;
    catalogue_write(p->catalogue, key, value, end_call, p);
}

static bool is_pinned(const struct pin_scan *s, const char *key)
{
    for (size_t i = 0; i < s->len; i++)
        if (s->presences[i].is_complete && strcmp(s->keys[i], key) == 0)
            return true;
    return false;
}

static void update_entries(enum err e, void *arg)
{
    struct pin_scan *s = arg;
    struct pins *p = s->pins;
    const struct record_index *entries = &p->catalogue->pins;

    for (size_t i = 0; e == ERR_OK && i < entries->len; i++)
        if (node_id_equal(&entries->at[i]->node, &p->self) &&
            !is_pinned(s, entries->at[i]->key))
            write_entry(p, entries->at[i]->key, NULL);
    for (size_t i = 0; e == ERR_OK && i < s->len; i++)
        if (s->presences[i].is_complete && !has_entry(p->catalogue, s->keys[i]))
            write_entry(p, s->keys[i], "{}");
    free(s);
    end_call(e, p);
}

static void add_tag(struct pin_scan *s, const struct store_tag *tag)
{
    struct hold_subject pin;

    if (hold_parse_tag(tag->name, &pin) != HOLD_PIN)
        return;
    format_key(pin.name, pin.version, &tag->hash, &s->pins->self,
               s->keys[s->len]);
    s->hashes[s->len++] = tag->hash;
}

static void on_tags(enum err e, const struct store_tag *tags, size_t len,
                    bool more, void *arg)
{
    struct pin_scan *s = arg;

    for (size_t i = 0; e == ERR_OK && i < len; i++)
        add_tag(s, &tags[i]);
    if (s->len == 0)
        update_entries(e, s);
    else
        store_look_up(s->pins->store, s->hashes, s->len, s->presences,
                      update_entries, s);
}

void pins_publish(struct pins *p)
{
    struct pin_scan *s;

    if (p->is_published || p->calls > 0 ||
        catalogue_is_consumer(p->catalogue) || (s = malloc(sizeof *s)) == NULL)
        return;
    s->pins = p;
    s->len = 0;
    p->is_published = true;
    p->calls++;
    store_tag_list(p->store, hold_kinds[HOLD_PIN].prefix, PINS_MAX, on_tags, s);
}
