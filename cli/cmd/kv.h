/* Keys that all machines of a cluster agree on.
 *
 * Thread: main. */
#pragma once

#include <stdint.h>

#include "base/err.h"
#include "cli/util/cli.h"

struct kv_call {
    const char *method; /* PUT, DELETE, or POST: renew */
    const char *key;
    const char *value;    /* of PUT: text, or NULL for none */
    size_t value_len;     /* 0: as long as the text */
    const char *ttl;      /* seconds, or NULL */
    uint64_t revision;    /* only if the key has this one; 0: any */
    bool is_new;          /* only if there is no such key */
    uint64_t deadline_ms; /* on clock_mono_ms(); 0: none */
};

/* `*revision` is that of the key now; it may be NULL.
 *   ERR_CONFLICT  `revision` or `is_new` does not hold
 * or as http_send() and api_problem() */
ERR_RESULT enum err kv_change(struct cli *c, const struct kv_call *call,
                              uint64_t *revision, struct errmsg *em);

/* The revision, and value as text, of a key. ERR_NOT_FOUND */
ERR_RESULT enum err kv_read(struct cli *c, const char *key, json_t **out,
                            struct errmsg *em);

/* Wait for changes of keys that begin with `prefix`, after *since; *since becomes the
 * revision to continue after. `seconds`: at most. */
ERR_RESULT enum err kv_wait(struct cli *c, const char *prefix, unsigned seconds,
                            uint64_t *since, json_t **out, struct errmsg *em);

/* "90s", "30m", "1h", "7d"; a number alone is seconds. False: it is no such time. */
bool kv_seconds(const char *text, uint64_t *out);
