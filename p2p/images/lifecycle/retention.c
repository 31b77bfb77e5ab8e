#include "images/lifecycle/retention.h"

#include <assert.h>
#include <string.h>

#include "images/catalogue_int.h"
#include "images/leases.h"
#include "images/usage.h"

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

/* ---- the rank of a version ------------------------------------------------*/

static bool is_among_last(const struct retention_rule *rule,
                          const struct image *im)
{
    const struct record_index *accepted = &rule->survey->catalogue->images;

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
    const struct catalogue *c = rule->survey->catalogue;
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

/* ---- what depends on a version --------------------------------------------*/

static bool is_previous(const struct retention_rule *rule, const char *version)
{
    for (size_t i = 0; i < rule->previous_len; i++)
        if (strcmp(rule->previous[i].version, version) == 0)
            return true;
    return false;
}

static bool is_in_use(const struct retention_rule *rule, const struct image *im)
{
    struct disk_address a = {.hash = im->hash};

    memcpy(a.name, im->name, sizeof a.name);
    memcpy(a.version, im->version, sizeof a.version);
    return leases_get_use(rule->leases, &a).kind != USE_NONE ||
           usage_next_user(rule->survey, im,
                           &(struct image_user){.is_cautious = true});
}

/* An overlay of a removed content does not keep the version that now has its name. */
static bool has_overlay(const struct retention_rule *rule,
                        const struct image *im)
{
    const struct overlay_filter f = {
        .name = im->name, .version = im->version, .hash = &im->hash};
    const struct catalogue_record *position = NULL;

    return overlays_next(rule->overlays, &f, &(size_t){0}) != NULL ||
           usage_next_overlay_consumer(rule->survey, im, &position) != NULL;
}

static unsigned find_reasons(const struct retention_rule *rule,
                             const struct image *im)
{
    struct catalogue *c = rule->survey->catalogue;
    const struct image *content;
    bool has_unsigned = false;
    unsigned reasons = 0;

    if (is_among_last(rule, im))
        reasons |= 1u << RETAIN_LAST;
    else if (is_latest(c, im))
        reasons |= 1u << RETAIN_LATEST;
    else if (is_needed_as_signed(rule, im))
        reasons |= 1u << RETAIN_SIGNED;
    if (catalogue_next_needing_channel(c, &(size_t){0}, im) != NULL)
        reasons |= 1u << RETAIN_CHANNEL;
    if (is_previous(rule, im->version))
        reasons |= 1u << RETAIN_PREVIOUS;
    for (size_t it = 0; (content = catalogue_next_content(
                             c, im->name, im->version, &it)) != NULL;) {
        if (is_in_use(rule, content))
            reasons |= 1u << RETAIN_IN_USE;
        if (has_overlay(rule, content))
            reasons |= 1u << RETAIN_OVERLAY;
        has_unsigned |= content->signatures_len == 0;
    }
    if (reasons == 0 && im->refusal != NULL && has_unsigned &&
        !rule->deletes_unsigned)
        reasons = 1u << RETAIN_UNSIGNED;
    return reasons;
}

bool retention_next(const struct retention_rule *rule,
                    struct retention_verdict *v)
{
    const struct catalogue *c = rule->survey->catalogue;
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
    survey_nodes(rule->survey);
    memcpy(v->version, im->version, sizeof v->version);
    v->reasons = find_reasons(rule, im);
    v->refusal = im->refusal;
    return true;
}
