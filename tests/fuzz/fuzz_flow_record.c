/* links: firn_peers */
/* A signed RECORD_FLOWS. Whatever it says, each of its flows has the origin at exactly one end, and no
 * direction of a pair is listed twice.
 *
 * Input: the body of the record. */
#include <stdlib.h>

#include "fuzz.h"
#include "peers/flows.h"
#include "peers/records.h"

const size_t fuzz_mutations = 300;

static void check_flows(const struct flow_list *l, const struct node_id *origin)
{
    REQUIRE(l->len <= 2 * (size_t)RECORD_MAX_FLOWS);
    for (size_t i = 0; i < l->len; i++) {
        const struct topology_flow *f = &l->at[i];

        REQUIRE(f->bps > 0 && f->bps <= FLOW_BPS_MAX);
        REQUIRE(node_id_equal(&f->from, origin) !=
                node_id_equal(&f->to, origin));
        REQUIRE(i == 0 || !node_id_equal(&f->from, &f[-1].from) ||
                !node_id_equal(&f->to, &f[-1].to));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    const struct key *key = fuzz_key(FUZZ_PEER);
    struct flow_list flows = {0};
    struct records *rs;
    struct buf b;
    enum err e;

    if (len > RECORD_BODY_MAX)
        return 0;
    buf_init(&b, SIZE_MAX);
    REQUIRE_OK(records_new(&rs));
    REQUIRE_OK(
        record_write(&b, key, RECORD_FLOWS, 1, FLOW_TTL_MAX_S, data, len));
    e = records_put(rs, 1000, b.ptr, b.len, 0, true, NULL);
    REQUIRE_OK(flows_collect(rs, &flows));
    REQUIRE(e == ERR_OK || (e == ERR_PROTO && flows.len == 0));
    check_flows(&flows, &key->id);
    free(flows.at);
    records_free(rs);
    buf_clear(&b);
    return 0;
}
