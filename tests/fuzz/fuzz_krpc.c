/* links: firn_discovery */
/* Any bytes as the response to each query of a traversal, whose transaction id is
 * always zero, and as a packet of pkarr. The traversal ends within its limits,
 * queries no private address, and returns only an item that FUZZ_PEER has signed. */
#include "fuzz.h"

#include "base/rng.h"
#include "dht/traversal.h"
#include "discovery/pkarr.h"

MOCK(rng_bytes);
void __wrap_rng_bytes(void *out, size_t len)
{
    memset(out, 0, len);
}

static void run(struct traversal *t, struct slice response)
{
    struct krpc_datagram query;
    size_t queries = 0;
    struct addr to;

    for (uint64_t now = 0; now != TRAVERSAL_DONE;
         now = traversal_deadline(t, now)) {
        REQUIRE(now <= TRAVERSAL_SEARCH_MS + TRAVERSAL_QUERY_MS);
        while (traversal_next(t, now, &to, &query)) {
            REQUIRE(++queries <= TRAVERSAL_MAX_QUERIES && !addr_is_local(&to));
            (void)!traversal_receive(t, &to, response);
        }
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    const struct node_id *owner = &fuzz_key(FUZZ_PEER)->id;
    struct slice response = {data, len};
    struct krpc_response r;
    struct traversal *t;
    struct addr entry;
    struct txt txt;

    if (krpc_read(response, &r) == ERR_OK && r.has_item)
        (void)!pkarr_read(&r.item, &txt);
    REQUIRE_OK(addr_parse("192.0.2.1:6881", &entry, NULL));
    REQUIRE_OK(traversal_new(owner, 0, &t));
    traversal_add(t, &entry, NULL);
    run(t, response);
    if (traversal_item(t) != NULL) {
        r.item = *traversal_item(t);
        REQUIRE(dht_item_is_signed_by(&r.item, owner));
        traversal_put(t, &r.item);
        run(t, response);
    }
    traversal_free(t);
    return 0;
}
