#include "blobs/loan.h"

#include <assert.h>
#include <stdlib.h>

#include "base/pages.h"
#include "base/workers.h"
#include "store/blob.h"
#include "store/read/residency.h"

struct loan *loan_blob(struct blob *b)
{
    struct loan *l = malloc(sizeof *l);

    if (l == NULL) {
        blob_unref(b);
        return NULL;
    }
    *l = (struct loan){.refs = 1, .blob = b};
    residency_pin(b);
    return l;
}

struct loan *loan_bytes(uint8_t *bytes, size_t len)
{
    struct loan *l = malloc(sizeof *l);

    if (l != NULL)
        *l = (struct loan){.refs = 1, .bytes = bytes, .len = len};
    else
        free(bytes);
    return l;
}

struct loan *loan_ref(struct loan *l)
{
    l->refs++;
    return l;
}

/* Bytes; fewer cost less than a work item. */
#define RELEASE_WORK_MIN (1u << 20)

struct release_work {
    struct work work;
    struct blob *blob; /* keeps the mapping */
    const void *at;
    size_t len;
    size_t *works;
};

static void run_release(struct work *w)
{
    const struct release_work *r = (struct release_work *)w;

    pages_release(r->at, r->len);
}

static void release_done(struct work *w)
{
    struct release_work *r = (struct release_work *)w;

    --*r->works;
    blob_unref(r->blob);
    free(r);
}

void loan_release_pages(const struct loan *l, const void *at, size_t len)
{
    struct release_work *r = l->workers != NULL && len >= RELEASE_WORK_MIN
                                 ? malloc(sizeof *r)
                                 : NULL;

    if (r == NULL) {
        pages_release(at, len);
        return;
    }
    *r = (struct release_work){
        .work = {.run = run_release, .done = release_done},
        .blob = blob_ref(l->blob),
        .at = at,
        .len = len,
        .works = l->works};
    ++*r->works;
    workers_submit(l->workers, &r->work);
}

void loan_unref(void *loan)
{
    struct loan *l = loan;

    if (l == NULL)
        return;
    assert(l->refs > 0);
    if (--l->refs > 0)
        return;
    loan_release_pages(l, l->pages, l->pages_len);
    if (l->blob != NULL)
        residency_unpin(l->blob);
    blob_unref(l->blob);
    free(l->bytes);
    free(l);
}
