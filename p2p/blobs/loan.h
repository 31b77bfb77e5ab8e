/* Memory that is lent to streams without a copy: the mapping of a blob, or a buffer. A
 * loan counts references, so the memory stays until the last byte is acknowledged or no
 * longer needed.
 *
 * Thread: the loop. */
#pragma once

#include <stddef.h>
#include <stdint.h>

struct blob;
struct workers;

struct loan {
    size_t refs;
    struct blob *blob; /* own reference; or NULL */
    void *
        pages; /* of the blob's mapping; returned to the system at the end, since
                    queued bytes still need them */
    size_t pages_len;
    struct workers *workers; /* that release many pages; NULL: the loop does */
    size_t *works;           /* with `workers`: counts their items */
    uint8_t *bytes;          /* owned; or NULL */
    size_t len;
};

/* Each returns a loan with one reference, and takes over the blob's reference or the
 * allocated bytes. Without memory, each releases them and returns NULL. */
struct loan *loan_blob(struct blob *b);
struct loan *loan_bytes(uint8_t *bytes, size_t len);

struct loan *loan_ref(struct loan *l);

/* pages_release() for a part of the blob's mapping, now or soon. */
void loan_release_pages(const struct loan *l, const void *at, size_t len);

/* Drop a reference; this is a stream_release_fn. `loan` may be NULL. */
void loan_unref(void *loan);
