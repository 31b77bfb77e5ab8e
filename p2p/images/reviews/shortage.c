/* Sums up and describes the versions that have too few replicas. */
#include <stdio.h>
#include <string.h>

#include "images/copies_int.h"

void copies_describe(const struct image *im, const struct copies_count *count,
                     char out[static COPIES_TEXT_SIZE])
{
    char cause[80] = "", full[64] = "", excluded[80] = "", unreported[128] = "";

    if (count->has_no_match)
        snprintf(cause, sizeof cause, ", and no node has the required labels");
    else if (count->possible == 0)
        snprintf(cause, sizeof cause, ", and no node can hold one");
    else if (count->possible < count->wanted)
        snprintf(cause, sizeof cause, ", and only %zu node%s can hold one",
                 count->possible, count->possible == 1 ? "" : "s");
    if (count->full > 0 && count->possible < count->wanted)
        snprintf(full, sizeof full, "; %zu %s no free space", count->full,
                 count->full == 1 ? "node has" : "nodes have");
    if (count->excluded > 0)
        snprintf(excluded, sizeof excluded,
                 "; %zu node%s without the labels still %s the image",
                 count->excluded, count->excluded == 1 ? "" : "s",
                 count->excluded == 1 ? "holds" : "hold");
    if (count->unreported > 0 && count->possible < count->wanted)
        snprintf(unreported, sizeof unreported,
                 "; %zu %s not reported yet (a report needs free space)",
                 count->unreported,
                 count->unreported == 1 ? "node has" : "nodes have");
    if (count->is_managed)
        snprintf(
            out, COPIES_TEXT_SIZE, "%s:%s has %zu of %zu replica%s%s%s%s%s",
            im->name, im->version, count->online, count->wanted,
            count->wanted == 1 ? "" : "s", cause, full, excluded, unreported);
    else
        snprintf(out, COPIES_TEXT_SIZE, "%s:%s has no replica", im->name,
                 im->version);
}

void shortage_note(struct catalogue *c, struct catalogue_record *r,
                   const struct copies_count *count)
{
    list_remove(&r->shortage);
    if (count == NULL || !(count->is_short || count->is_unreadable))
        return;
    r->count = *count;
    list_push_back(&c->shortages, &r->shortage);
}

bool copies_is_settled(const struct image *im)
{
    const struct catalogue_record *r =
        LIST_ENTRY(im, const struct catalogue_record, image);

    return !list_is_linked(&r->shortage) && !r->is_fetched && !im->is_conflict;
}

/* The order of the catalogue, which keeps the texts independent of the order of the reviews. */
static bool precedes(const struct catalogue_record *a,
                     const struct catalogue_record *b)
{
    int order = strcmp(a->image.name, b->image.name);

    if (order == 0)
        order = image_version_compare(a->image.version, b->image.version);
    return order < 0;
}

/* A record keeps its last count while it is refused or waits for a value. */
static const struct catalogue_record *listed_record(const struct list *node)
{
    const struct catalogue_record *r =
        LIST_ENTRY(node, const struct catalogue_record, shortage);

    return r->is_read && r->refusal == NULL ? r : NULL;
}

static void count_unreadable(struct copies_shortage *s, const char *name,
                             const char *version)
{
    size_t len = strlen(s->unreadable_names);

    if (s->unreadable++ < COPIES_NAMED_MAX)
        snprintf(s->unreadable_names + len, sizeof s->unreadable_names - len,
                 "%s%s:%s", len > 0 ? ", " : "", name, version);
}

/* `first` is sorted, and ends with NULL unless it is full. */
static void
keep_first(const struct catalogue_record *first[static COPIES_NAMED_MAX],
           const struct catalogue_record *r)
{
    for (size_t i = 0; i < COPIES_NAMED_MAX && r != NULL; i++) {
        const struct catalogue_record *other = first[i];

        if (other == NULL || precedes(r, other)) {
            first[i] = r;
            r = other;
        }
    }
}

static void sum_unreadable(const struct catalogue *c,
                           struct copies_shortage *out)
{
    const struct catalogue_record *first[COPIES_NAMED_MAX] = {0};
    uint64_t count = 0;

    LIST_FOREACH (it, tmp, &c->shortages) {
        const struct catalogue_record *r = listed_record(it);

        if (r != NULL && r->count.is_unreadable) {
            keep_first(first, r);
            count++;
        }
    }
    for (size_t i = 0; i < COPIES_NAMED_MAX && first[i] != NULL; i++)
        count_unreadable(out, first[i]->image.name, first[i]->image.version);
    out->unreadable = count;
}

static void sum_unreadable_bases(const struct survey *s,
                                 struct copies_shortage *out)
{
    const struct registered_overlay *r, *counted = NULL;

    for (size_t it = 0; (r = survey_next_removed_base(s, &it)) != NULL;) {
        if (r->base != BASE_UNAVAILABLE ||
            (counted != NULL && hash_equal(&r->hash, &counted->hash)))
            continue;
        counted = r;
        count_unreadable(out, r->name, r->version);
    }
}

static void sum_underreplicated(const struct catalogue *c,
                                struct copies_shortage *out)
{
    const struct catalogue_record *worst = NULL;

    LIST_FOREACH (it, tmp, &c->shortages) {
        const struct catalogue_record *r = listed_record(it);

        if (r == NULL || !r->count.is_short)
            continue;
        if (worst == NULL || r->count.online < worst->count.online ||
            (r->count.online == worst->count.online && precedes(r, worst)))
            worst = r;
        out->missing += r->count.wanted - r->count.online;
        out->underreplicated++;
        out->unsatisfiable += r->count.possible < r->count.wanted;
    }
    if (worst != NULL)
        copies_describe(&worst->image, &worst->count, out->worst);
}

void shortage_sum(const struct survey *s, struct copies_shortage *out)
{
    *out = (struct copies_shortage){0};
    sum_unreadable(s->catalogue, out);
    sum_unreadable_bases(s, out);
    /* The members report a shortage. A consumer cannot repair one, and may list versions and
     * policies from before its demotion that no member has. */
    if (!survey_is_consumer(s, &s->self_id))
        sum_underreplicated(s->catalogue, out);
}
