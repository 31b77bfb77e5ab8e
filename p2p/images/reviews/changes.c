/* Finds the versions whose placement a change of the catalogue can affect. */
#include <string.h>

#include "images/copies_int.h"

void copies_note_record(const struct catalogue_record *r, void *arg)
{
    struct copies *k = arg;

    switch (r->kind) {
    case ENTRY_IMAGE: /* which can change "latest" */
    case ENTRY_LEASE:
        copies_queue(k, r->image.name, r->image.version, REVIEW_NOW);
        copies_queue(k, r->image.name, "", REVIEW_NOW);
        break;
    case ENTRY_CHANNEL:
        copies_queue(k, r->image.name, "", REVIEW_NOW);
        break;
    case ENTRY_POLICY:
    case ENTRY_COPY:
    case ENTRY_PIN:
    case ENTRY_REMOVAL:
        copies_queue(k, r->image.name, r->image.version, REVIEW_NOW);
        break;
    case ENTRY_NODE:
    case ENTRY_DRAIN:
    case ENTRY_AUTO:
    case ENTRY_LATER:
        copies_request_complete(k);
        break;
    case ENTRY_OTHER:
    case ENTRY_PROGRESS:
    case ENTRY_OVERLAY:
    case ENTRY_DOUBT:
    case ENTRY_BOOT:
        break;
    }
}

void copies_queue_offered(struct copies *k, const char *name)
{
    struct catalogue *c = k->cfg.catalogue;
    const struct catalogue_record *r;
    const struct image *latest;

    if (catalogue_auto_policy(c, name) == NULL)
        return;
    LIST_FOREACH (it, tmp, &c->anticipated) {
        r = LIST_ENTRY(it, const struct catalogue_record, anticipated);
        if (strcmp(r->image.name, name) == 0)
            copies_queue(k, name, r->image.version, REVIEW_NOW);
    }
    if (catalogue_next_lease(c, name, NULL) == NULL)
        return;
    latest = catalogue_find(c, name, IMAGE_LATEST, &(bool){false});
    if (latest != NULL)
        copies_queue(k, name, latest->version, REVIEW_NOW);
    for (size_t it = 0; (r = catalogue_next_channel_of(c, name, &it)) != NULL;)
        if (*r->image.version != '\0')
            copies_queue(k, name, r->image.version, REVIEW_NOW);
}

void copies_note_demand(struct copies *k, struct catalogue_record *r)
{
    const struct survey *s = &k->survey;

    list_remove(&r->anticipated);
    if (s->roster.len > 0 &&
        memchr(s->demand, DEMAND_NEXT, s->roster.len) != NULL)
        list_push_back(&k->cfg.catalogue->anticipated, &r->anticipated);
}

void copies_queue_all(struct copies *k)
{
    const struct own_copy *o;
    const struct image *im;

    for (size_t it = 0; (im = catalogue_next(k->cfg.catalogue, &it)) != NULL;)
        copies_queue(k, im->name, im->version, REVIEW_NOW);
    for (size_t it = 0; (o = hold_next(&k->own, &it)) != NULL;)
        copies_queue(k, o->name, o->version, REVIEW_NOW);
}
