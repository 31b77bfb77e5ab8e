/* Delays that grow with each wrong password or token, for whoever guesses.
 *
 * A subject is a text, like "password 192.0.2.7". Each attempt is counted before its
 * result is known, so that many at once are no way around; a right one is forgiven. The
 * table has a fixed size: when it is full, the subject that was quiet for the longest
 * time is forgotten.
 *
 * Thread: any. */
#pragma once

#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "crypto/hash.h"

#define ATTEMPTS_MAX 1024

struct attempts {
    pthread_mutex_t lock;
    struct guess {
        struct hash subject;
        uint32_t failures; /* in a row */
        uint64_t last_ms;  /* of the last one */
        uint64_t prior_ms; /* of the one before it, for attempts_refund() */
        uint64_t until_ms; /* none before */
    } at[ATTEMPTS_MAX];
    size_t len;
};

/* The first ones are free; then the delay begins with a second and doubles up to
 * `max_ms`. An hour without an attempt, and all is forgotten. */
struct attempts_rule {
    uint32_t free;
    uint64_t max_ms;
};

void attempts_init(struct attempts *a);
void attempts_clear(struct attempts *a);

/* Milliseconds until the subject may try again; 0: now, and then this one counts. */
uint64_t attempts_try(struct attempts *a, const char *subject,
                      const struct attempts_rule *rule, uint64_t now_ms);
/* The same result, but nothing is counted. */
uint64_t attempts_wait_ms(struct attempts *a, const char *subject,
                          uint64_t now_ms);
bool attempts_has(struct attempts *a, const char *subject);

/* Forget the subject. Returns the number of attempts that it had. */
uint32_t attempts_forgive(struct attempts *a, const char *subject);
/* Take back `count` attempts, among them the latest one with its delay. The other
 * attempts still count. */
void attempts_refund(struct attempts *a, const char *subject, uint32_t count);
