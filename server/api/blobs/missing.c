#include "server/api/blobs/missing.h"

#include "peers/peers.h"
#include "server/fleet/hosts/hosts.h"
#include "server/http/json.h"
#include "server/node/membership.h"

json_t *json_missing(struct hosts *hosts, const struct lookup_missing *at,
                     size_t len)
{
    json_t *list = json_array();

    for (size_t i = 0; i < len; i++)
        list = json_push(list, json_pack("{s:o, s:s, s:s}", "id",
                                         json_node_id(&at[i].id), "name",
                                         hosts_name(hosts, &at[i].id), "reason",
                                         lookup_reason_name(at[i].reason)));
    return list;
}

json_t *json_put_missing(json_t *body, json_t *missing)
{
    return json_array_size(missing) > 0
               ? json_put(body, "missing", json_incref(missing))
               : body;
}
