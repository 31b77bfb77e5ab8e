/* Exponential backoff after wrong passwords and tokens.
 *
 * Attempts are counted by subject, a string such as "address 192.0.2.7". Each attempt is
 * counted before its result is known, so parallel attempts cannot bypass the delay. On
 * success, the caller removes the attempt from the count. The table has a fixed size and
 * evicts the least recently used subject.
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
        uint32_t failures; /* number of consecutive failures */
        uint64_t last_ms;  /* time of the latest failure */
        /* time of the previous failure; see attempts_refund() */
        uint64_t prior_ms;
        uint64_t until_ms; /* end of the delay */
    } at[ATTEMPTS_MAX];
    size_t len;
};

/* The first `free` attempts cause no delay. The delay then starts at one second and
 * doubles up to `max_ms`. The count is reset after an hour without an attempt. */
struct attempts_rule {
    uint32_t free;
    uint64_t max_ms;
};

void attempts_init(struct attempts *a);
void attempts_clear(struct attempts *a);

/* If the subject must still wait, return the remaining milliseconds. Otherwise count an
 * attempt and return 0. */
uint64_t attempts_try(struct attempts *a, const char *subject,
                      const struct attempts_rule *rule, uint64_t now_ms);
/* Return the remaining delay without counting an attempt. */
uint64_t attempts_wait_ms(struct attempts *a, const char *subject,
                          uint64_t now_ms);
bool attempts_has(struct attempts *a, const char *subject);

/* Remove the subject from the table. Returns the number of attempts that were counted for it. */
uint32_t attempts_forgive(struct attempts *a, const char *subject);
/* Subtract `count` attempts, including the latest one, and cancel the current delay. The
 * remaining attempts still count. */
void attempts_refund(struct attempts *a, const char *subject, uint32_t count);
