#include "server/auth/throttle.h"

#include <string.h>

#define FIRST_MS UINT64_C(1000)
#define FORGET_MS 3600000

void attempts_init(struct attempts *a)
{
    pthread_mutex_init(&a->lock, NULL);
    a->len = 0;
}

void attempts_clear(struct attempts *a)
{
    pthread_mutex_destroy(&a->lock);
}

/* [lock] Returns NULL for an unknown subject. */
static struct guess *find_guess(struct attempts *a, const struct hash *subject)
{
    for (size_t i = 0; i < a->len; i++)
        if (hash_equal(&a->at[i].subject, subject))
            return &a->at[i];
    return NULL;
}

/* [lock] Returns a free slot, or evicts the least recently used subject. */
static struct guess *allocate_guess(struct attempts *a)
{
    struct guess *oldest = &a->at[0];

    if (a->len < ATTEMPTS_MAX)
        return &a->at[a->len++];
    for (size_t i = 1; i < a->len; i++)
        if (a->at[i].last_ms < oldest->last_ms)
            oldest = &a->at[i];
    return oldest;
}

static uint64_t delay_after(uint32_t failures, const struct attempts_rule *rule)
{
    uint32_t more = failures > rule->free ? failures - rule->free : 0;
    uint64_t delay = more > 20 ? rule->max_ms : (FIRST_MS << more) / 2;

    if (more == 0)
        return 0;
    return delay < rule->max_ms ? delay : rule->max_ms;
}

uint64_t attempts_try(struct attempts *a, const char *subject,
                      const struct attempts_rule *rule, uint64_t now_ms)
{
    struct guess *t;
    uint64_t wait = 0;
    struct hash h;

    hash_bytes(subject, strlen(subject), &h);
    pthread_mutex_lock(&a->lock);
    t = find_guess(a, &h);
    if (t == NULL) {
        t = allocate_guess(a);
        *t = (struct guess){.subject = h};
    }
    if (now_ms < t->until_ms) {
        wait = t->until_ms - now_ms;
    } else {
        if (now_ms - t->last_ms >= FORGET_MS)
            t->failures = 0;
        t->failures++;
        t->prior_ms = t->last_ms;
        t->last_ms = now_ms;
        t->until_ms = now_ms + delay_after(t->failures, rule);
    }
    pthread_mutex_unlock(&a->lock);
    return wait;
}

bool attempts_has(struct attempts *a, const char *subject)
{
    struct hash h;
    bool has;

    hash_bytes(subject, strlen(subject), &h);
    pthread_mutex_lock(&a->lock);
    has = find_guess(a, &h) != NULL;
    pthread_mutex_unlock(&a->lock);
    return has;
}

uint64_t attempts_wait_ms(struct attempts *a, const char *subject,
                          uint64_t now_ms)
{
    const struct guess *t;
    uint64_t wait;
    struct hash h;

    hash_bytes(subject, strlen(subject), &h);
    pthread_mutex_lock(&a->lock);
    t = find_guess(a, &h);
    wait = t != NULL && now_ms < t->until_ms ? t->until_ms - now_ms : 0;
    pthread_mutex_unlock(&a->lock);
    return wait;
}

/* Returns the number of attempts that were removed. */
static uint32_t remove_attempts(struct attempts *a, const char *subject,
                                uint32_t count)
{
    struct guess *t;
    struct hash h;

    hash_bytes(subject, strlen(subject), &h);
    pthread_mutex_lock(&a->lock);
    t = find_guess(a, &h);
    if (t == NULL) {
        count = 0;
    } else if (count >= t->failures) {
        count = t->failures;
        *t = a->at[--a->len];
    } else if (count > 0) {
        t->failures -= count;
        /* Restore the time of the previous attempt. Otherwise regular successful logins would
         * keep old failures from expiring. */
        t->last_ms = t->prior_ms;
        t->until_ms = 0;
    }
    pthread_mutex_unlock(&a->lock);
    return count;
}

uint32_t attempts_forgive(struct attempts *a, const char *subject)
{
    return remove_attempts(a, subject, UINT32_MAX);
}

void attempts_refund(struct attempts *a, const char *subject, uint32_t count)
{
    remove_attempts(a, subject, count);
}
