#include "images/image_news.h"

#include <stdlib.h>
#include <string.h>

#include "images/catalogue_int.h"

struct reported_channel {
    char name[IMAGE_NAME_SIZE], channel[IMAGE_NAME_SIZE];
    char version[IMAGE_NAME_SIZE];
};

static void report(const struct catalogue *c, const struct image_news *news)
{
    if (c->news.is_reporting && c->cfg.news != NULL)
        c->cfg.news(news, c->cfg.arg);
}

static void report_image(const struct catalogue *c, enum image_news_kind kind,
                         const struct image *im,
                         const struct copies_count *count)
{
    report(c, &(struct image_news){.kind = kind,
                                   .name = im->name,
                                   .version = im->version,
                                   .hash = &im->hash,
                                   .count = count});
}

/* ---- channels -----------------------------------------------------------*/

/* The target of a channel: "" if it has none, or NULL if its value has not arrived. */
static const char *find_target(const struct catalogue *c, const char *name,
                               const struct hash *id)
{
    const struct catalogue_record *r = map_get(&c->agreed, id);

    if (catalogue_protects(c, name))
        r = map_get(&c->verified, id);
    else if (r == NULL)
        r = map_get(&c->by_key, id);
    if (r != NULL && r->is_missing)
        return NULL;
    return r != NULL && r->is_read ? r->image.version : "";
}

static void update_channel(struct catalogue *c, const struct hash *id,
                           struct reported_channel *ch)
{
    const char *target = find_target(c, ch->name, id);

    if (target != NULL && strcmp(target, ch->version) != 0) {
        report(c, &(struct image_news){
                      .kind = *target != '\0' ? NEWS_CHANNEL_MOVED
                                              : NEWS_CHANNEL_DELETED,
                      .name = ch->name,
                      .channel = ch->channel,
                      .version = *target != '\0' ? target : NULL,
                      .previous = *ch->version != '\0' ? ch->version : NULL});
        memcpy(ch->version, target, strlen(target) + 1);
    }
    if (*ch->version == '\0')
        free(map_remove(&c->news.channels, id));
}

/* A channel has up to two records, which arrive in either order: one from Raft and one from the
 * document. Only a change of the effective target is reported. */
static void note_channel(struct catalogue *c, const struct catalogue_record *r)
{
    struct reported_channel *ch;
    struct hash id;

    hash_map_key(r->key, strlen(r->key), &id);
    ch = map_get(&c->news.channels, &id);
    if (ch == NULL) {
        ch = calloc(1, sizeof *ch);
        if (ch == NULL || map_set(&c->news.channels, &id, ch) != ERR_OK) {
            free(ch);
            return;
        }
        memcpy(ch->name, r->image.name, sizeof ch->name);
        memcpy(ch->channel, r->channel, sizeof ch->channel);
    }
    update_channel(c, &id, ch);
}

/* ---- records ------------------------------------------------------------*/

void news_note_value(struct catalogue *c, struct catalogue_record *r)
{
    if (r->kind == ENTRY_CHANNEL)
        note_channel(c, r);
    if (r->kind != ENTRY_IMAGE || !r->is_read)
        return;
    if (r->refusal != NULL) {
        news_note_dropped(c, r);
        r->news.is_reported = false;
        return;
    }
    report_image(c, r->news.is_reported ? NEWS_IMAGE_CHANGED : NEWS_IMAGE_ADDED,
                 &r->image, NULL);
    if (!r->news.is_reported)
        r->news = (struct news_of_image){.is_reported = true,
                                         .has_count = c->news.is_reporting,
                                         .wanted = 1};
}

void news_note_dropped(struct catalogue *c, const struct catalogue_record *r)
{
    if (r->kind == ENTRY_CHANNEL)
        note_channel(c, r);
    else if (r->kind == ENTRY_IMAGE && r->news.is_reported)
        report_image(c, NEWS_IMAGE_DELETED, &r->image, NULL);
}

void news_note_count(struct catalogue *c, const struct image *im,
                     const struct copies_count *count)
{
    struct news_of_image *was =
        &LIST_ENTRY(im, struct catalogue_record, image)->news;
    enum image_news_kind kind = NEWS_REPLICAS_CHANGED;

    if (count->is_short != was->is_short)
        kind = count->is_short ? NEWS_REPLICAS_TOO_FEW : NEWS_REPLICAS_REACHED;
    if (was->has_count &&
        (kind != NEWS_REPLICAS_CHANGED || count->online != was->online ||
         count->wanted != was->wanted || count->has_policy != was->has_policy))
        report_image(c, kind, im, count);
    was->has_count = true;
    was->has_policy = count->has_policy;
    was->is_short = count->is_short;
    was->wanted = (uint32_t)count->wanted;
    was->online = (uint32_t)count->online;
}

/* ---- the document -------------------------------------------------------*/

void news_note_reset(struct catalogue *c)
{
    c->news.is_reporting = false;
}

void news_note_read(struct catalogue *c)
{
    struct reported_channel *ch;
    const void *key;

    if (c->news.is_reporting)
        return;
    /* Forget the channels that only the former document had. */
    for (size_t it = 0;
         (ch = map_next(&c->news.channels, &it, &key)) != NULL;) {
        struct hash id = *(const struct hash *)key;

        update_channel(c, &id, ch);
    }
    c->news.is_reporting = true;
    if (c->news.has_started)
        report(c, &(struct image_news){.kind = NEWS_CATALOGUE_REPLACED});
    c->news.has_started = true;
}

void news_init(struct catalogue *c)
{
    map_init(&c->news.channels, HASH_SIZE, SIZE_MAX);
}

void news_clear(struct catalogue *c)
{
    void *ch;

    for (size_t it = 0; (ch = map_next(&c->news.channels, &it, NULL)) != NULL;)
        free(ch);
    map_clear(&c->news.channels);
}
