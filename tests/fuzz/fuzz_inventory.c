/* links: firn_fleet_access */
/* The requests and responses that list the tokens of a node. A request survives its encoding, and a
 * consumer can add no item that other nodes would accept.
 *
 * Input: a request or a response. */
#include "fuzz.h"
#include "server/fleet/access/inventory.h"

static void check_request(const struct inventory_request *r)
{
    struct inventory_request again;
    struct buf bytes;

    buf_init(&bytes, SIZE_MAX);
    REQUIRE_OK(inventory_write_request(r, &bytes));
    REQUIRE(
        inventory_parse_request((struct slice){bytes.ptr, bytes.len}, &again));
    REQUIRE(again.action == r->action && again.expires_ms == r->expires_ms &&
            hash_equal(&again.id, &r->id) &&
            strcmp(again.created_by, r->created_by) == 0);
    buf_clear(&bytes);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    const struct node_id consumer = {{1}}, holder = {{2}};
    const struct slice in = {data, len};
    struct inventory_request r;
    struct inventory all = {0};

    if (inventory_parse_request(in, &r))
        check_request(&r);
    (void)!inventory_merge(&all, &consumer, false, in);
    (void)!inventory_merge(&all, &holder, true, in);
    (void)!inventory_merge(&all, &consumer, false, in);
    for (size_t i = 0; i < all.len; i++)
        REQUIRE(access_is_name(all.at[i].token.name) &&
                (!inventory_is_shared(&all.at[i]) ||
                 node_id_equal(&all.at[i].node, &holder)));
    free(all.at);
    return 0;
}
