#include "blobs/loan.h"

#include <assert.h>
#include <stdlib.h>

#include "base/pages.h"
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

void loan_unref(void *loan)
{
    struct loan *l = loan;

    if (l == NULL)
        return;
    assert(l->refs > 0);
    if (--l->refs > 0)
        return;
    pages_release(l->pages, l->pages_len);
    if (l->blob != NULL)
        residency_unpin(l->blob);
    blob_unref(l->blob);
    free(l->bytes);
    free(l);
}
