/* The version from which a node with a full disk starts VMs, if it lacks the version of a channel.
 *
 *     the channel's version, then its earlier ones -> the copy of its rollout -> the first complete one
 *
 * Of these sources, only the rollout's tag is certain to survive a restart on a full disk. */
#include <stdlib.h>
#include <string.h>

#include "images/lifecycle/promoted.h"
#include "server/api/images/images.h"
#include "server/daemon.h"
#include "server/fleet/modules.h"
#include "store/named/hold_kinds.h"

#define CANDIDATES_MAX (PROMOTED_EARLIER_MAX + 2)

struct fallback_search {
    struct image_job *get;
    image_fallback_fn *done;
    struct hash hashes[CANDIDATES_MAX];
    struct store_presence presence[CANDIDATES_MAX];
    size_t len;
};

static const struct image *find_version(const struct image_job *get,
                                        const struct hash *hash)
{
    const struct image *im;

    for (size_t it = 0;
         (im = catalogue_next(get->job.daemon->fleet->images, &it)) != NULL;)
        if (hash_equal(&im->hash, hash) && strcmp(im->name, get->name) == 0)
            break;
    return im;
}

static void choose_version(enum err e, void *arg)
{
    struct fallback_search *s = arg;
    const struct image *im = NULL;

    if (!job_finish_early(&s->get->job, e)) {
        for (size_t i = 0; i < s->len && im == NULL; i++)
            if (s->presence[i].is_complete)
                im = find_version(s->get, &s->hashes[i]);
        s->done(s->get, im);
    }
    free(s);
}

static void on_rollout_tag(enum err e, const struct store_tag *tags, size_t len,
                           bool more, void *arg)
{
    struct fallback_search *s = arg;

    if (e == ERR_OK && len > 0)
        s->hashes[s->len++] = tags->hash;
    if (s->len == 0 || !job_is_open(&s->get->job))
        choose_version(ERR_OK, s);
    else
        store_look_up(s->get->job.node->store, s->hashes, s->len, s->presence,
                      choose_version, s);
}

void image_find_fallback(struct image_job *get, const struct image *current,
                         image_fallback_fn *done)
{
    struct fallback_search *s = malloc(sizeof *s);

    if (s == NULL) {
        job_finish(&get->job, ERR_NOMEM);
        return;
    }
    *s = (struct fallback_search){.get = get, .done = done};
    if (current != NULL)
        s->hashes[s->len++] = current->hash;
    s->len += promoted_list_earlier(get->job.daemon->fleet->images, get->name,
                                    get->word, s->hashes + s->len);
    store_tag_get(
        get->job.node->store,
        hold_make_tag(HOLD_ROLLOUT, get->name, get->word, SLOT_CURRENT).name,
        on_rollout_tag, s);
}
