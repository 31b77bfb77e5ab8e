/* links: firn_raft */
/* Commands and a saved state: any bytes have a result, the same each time. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "raft/kv.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

static void run(struct kv *kv, const uint8_t *data, size_t len, struct buf *out)
{
    struct kv_result r;
    enum err e;

    /* Each command has its length before it. */
    while (len > 1 && data[0] < len) {
        e = kv_apply(kv, data + 1, data[0], NULL, NULL, &r);
        assert(e == ERR_OK);
        len -= 1u + data[0];
        data += 1 + data[0];
    }
    e = kv_save(kv, out);
    assert(e == ERR_OK);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct buf first, second;
    struct kv *a, *b;
    enum err e;

    if (kv_new(&a) != ERR_OK || kv_new(&b) != ERR_OK)
        abort();
    buf_init(&first, SIZE_MAX);
    buf_init(&second, SIZE_MAX);
    if (kv_restore(a, data, len) == ERR_OK) {
        e = kv_restore(b, data, len);
        assert(e == ERR_OK);
    }
    run(a, data, len, &first);
    run(b, data, len, &second);
    assert(first.len == second.len &&
           memcmp(first.ptr, second.ptr, first.len) == 0);
    e = kv_restore(b, first.ptr, first.len);
    assert(e == ERR_OK);
    buf_clear(&first);
    buf_clear(&second);
    kv_free(a);
    kv_free(b);
    return 0;
}
