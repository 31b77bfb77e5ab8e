#include "server/api/blobs/hits.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "server/daemon.h"
#include "server/http/call.h"
#include "store/cache_stats.h"

#define SERIES_PAUSE_MS 600000 /* a longer pause ends a series of ranges */
#define REDIRECT_MS 10000 /* a client follows a redirect within this time */
#define RECENT_MAX 256

/* A new entry replaces the one that expires first. */
struct recent_contents {
    struct {
        uint64_t key;      /* the first bytes of the hash */
        uint64_t until_ms; /* monotonic clock */
    } at[RECENT_MAX];
    size_t len;
};

struct hits {
    pthread_mutex_t lock;
    struct recent_contents series, redirects;
};

enum err hits_new(struct hits **out)
{
    struct hits *h = calloc(1, sizeof *h);

    if (h == NULL)
        return ERR_NOMEM;
    pthread_mutex_init(&h->lock, NULL);
    *out = h;
    return ERR_OK;
}

void hits_free(struct hits *h)
{
    if (h == NULL)
        return;
    pthread_mutex_destroy(&h->lock);
    free(h);
}

/* Remember `content` for `keep_ms`, or forget it if that is 0. Returns whether it was remembered. */
static bool renew_recent(struct hits *h, struct recent_contents *r,
                         const struct hash *content, uint64_t keep_ms)
{
    uint64_t now_ms = clock_mono_ms(), key;
    size_t i = 0, oldest = 0;
    bool is_known;

    memcpy(&key, content->b, sizeof key);
    pthread_mutex_lock(&h->lock);
    for (; i < r->len && r->at[i].key != key; i++)
        if (r->at[i].until_ms < r->at[oldest].until_ms)
            oldest = i;
    is_known = i < r->len && r->at[i].until_ms > now_ms;
    if (keep_ms > 0) {
        if (i == r->len)
            i = r->len < RECENT_MAX ? r->len++ : oldest;
        r->at[i].key = key;
        r->at[i].until_ms = now_ms + keep_ms;
    } else if (i < r->len) {
        r->at[i] = r->at[--r->len];
    }
    pthread_mutex_unlock(&h->lock);
    return is_known;
}

void hits_expect_redirect(struct hits *h, const struct hash *content)
{
    renew_recent(h, &h->redirects, content, REDIRECT_MS);
}

bool hits_take_redirect(struct hits *h, const struct hash *content)
{
    return renew_recent(h, &h->redirects, content, 0);
}

void hits_count(struct call *c, const struct hash *content, bool is_hit)
{
    const char *continued = call_header(c, "X-Firn-Continued");
    struct hits *h = c->daemon->hits;

    if (c->is_head || (continued != NULL && strcmp(continued, "true") == 0))
        return;
    if (call_header(c, "Range") != NULL &&
        renew_recent(h, &h->series, content, SERIES_PAUSE_MS))
        return;
    if (!c->is_counted && !hits_take_redirect(h, content))
        store_count_request(c->daemon->node->store, is_hit);
}
