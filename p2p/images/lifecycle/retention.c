#include "images/lifecycle/retention.h"

#include <assert.h>
#include <string.h>

#include "images/catalogue_int.h"

/* The entry at this position, or NULL if it has another name. */
static const struct image *entry_at(const struct record_index *x, size_t i,
                                    const char *name)
{
    return i < x->len && strcmp(x->at[i]->image.name, name) == 0
               ? &x->at[i]->image
               : NULL;
}

/* The first entry above `version`, which may be "". */
static const struct image *find_above(const struct record_index *x,
                                      const char *name, const char *version)
{
    size_t i = index_after(x, name, *version != '\0' ? version : NULL);

    while (*version == '\0' && i > 0 && entry_at(x, i - 1, name) != NULL)
        i--;
    return entry_at(x, i, name);
}

static bool is_among_last(const struct retention_rule *rule,
                          const struct image *im)
{
    const struct record_index *accepted = &rule->catalogue->images;

    for (uint64_t i = 0; i < rule->last && im != NULL; i++)
        im = find_above(accepted, im->name, im->version);
    return im == NULL;
}

/* A refused release can be "latest" on the nodes that accept it. */
static bool is_latest(struct catalogue *c, const struct image *im)
{
    const struct image *latest =
        catalogue_find(c, im->name, IMAGE_LATEST, &(bool){false});

    if (im->refusal == NULL || latest == NULL)
        return im == latest;
    return !image_version_is_prerelease(im->version) &&
           (image_version_is_prerelease(latest->version) ||
            image_version_compare(latest->version, im->version) < 0);
}

static bool has_signature(const struct catalogue *c, const struct image *im)
{
    const struct image *content;

    for (size_t it = 0; (content = catalogue_next_content(
                             c, im->name, im->version, &it)) != NULL;)
        if (content->refusal == NULL && content->signatures_len > 0)
            return true;
    return false;
}

/* Hosts that protect the name see only the signed versions. Would the rule keep this version among
 * those? */
static bool is_needed_as_signed(const struct retention_rule *rule,
                                const struct image *im)
{
    const struct catalogue *c = rule->catalogue;
    const struct image *next = im;
    bool is_signed_latest = true;
    uint64_t later = 0;

    if (!has_signature(c, im))
        return false;
    while ((later < rule->last || is_signed_latest) &&
           (next = find_above(&c->images, im->name, next->version)) != NULL) {
        if (!has_signature(c, next))
            continue;
        later++;
        is_signed_latest &= image_version_is_prerelease(next->version) &&
                            !image_version_is_prerelease(im->version);
    }
    return later < rule->last || is_signed_latest;
}

static enum retention_reason find_reason(const struct retention_rule *rule,
                                         const struct image *im)
{
    const struct image *content;

    if (is_among_last(rule, im))
        return RETAIN_LAST;
    if (is_latest(rule->catalogue, im))
        return RETAIN_LATEST;
    if (is_needed_as_signed(rule, im))
        return RETAIN_SIGNED;
    for (size_t it = 0;
         (content = catalogue_next_content(rule->catalogue, im->name,
                                           im->version, &it)) != NULL;)
        if (im->refusal != NULL && content->signatures_len == 0 &&
            !rule->deletes_unsigned)
            return RETAIN_UNSIGNED;
    return RETAIN_NONE;
}

bool retention_next(const struct retention_rule *rule,
                    struct retention_verdict *v)
{
    const struct catalogue *c = rule->catalogue;
    const struct image *im = find_above(&c->images, rule->name, v->version);
    const struct image *refused =
        find_above(&c->refused, rule->name, v->version);

    assert(rule->last > 0);
    if (im == NULL ||
        (refused != NULL &&
         image_version_compare(refused->version, im->version) < 0))
        im = refused;
    if (im == NULL)
        return false;
    memcpy(v->version, im->version, sizeof v->version);
    v->reason = find_reason(rule, im);
    v->refusal = im->refusal;
    return true;
}
