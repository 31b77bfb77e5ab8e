/* links: firn_raft */
/* The file of saved keys. Every hash is zero, so that mutations reach the parsers behind the hashes.
 * The position must not depend on the ignored bytes, or on whether the keys are loaded. */
#include "fuzz.h"
#include "raft/dump.h"

MOCK(hash_bytes);

void __wrap_hash_bytes(const void *bytes, size_t len, struct hash *out)
{
    __real_hash_bytes(bytes, len, out);
    *out = (struct hash){0};
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct dump_position at, again;
    struct kv *kv;

    REQUIRE_OK(kv_new(&kv));
    if (dump_decode((struct slice){data, len}, kv, &at) == ERR_OK) {
        REQUIRE(at.bytes <= len && at.revision == kv_revision(kv));
        REQUIRE_OK(dump_decode((struct slice){data, at.bytes}, NULL, &again));
        REQUIRE(again.index == at.index && again.revision == at.revision &&
                again.bytes == at.bytes);
    }
    kv_free(kv);
    return 0;
}
