/* links: firn_daemon */
/* The parameters `cursor` and `since` of the lists and event feeds. Any value gets a page
 * or a client error, as well-formed JSON.
 *
 * Input: a letter that selects the request ("a" is the first), then the value. "$" stands
 * for the part of an id that is random in each run. */
#include <jansson.h>

#include "real_node.inc.h"
#include "server/http/call.h"
#include "server/http/reply.h"

#define VALUE_MAX 1024

static const char *const targets[] = {
    "blobs?cursor=",
    "blobs?sort=name&cursor=",
    "blobs?sort=size&order=desc&cursor=",
    "collections?cursor=",
    "tags?cursor=",
    "docs?cursor=",
    "docs/metadata/entries?cursor=",
    "docs/metadata/entries?since=",
    "docs/metadata/events?wait=0&since=",
    "events?wait=0&since=",
    "logs?wait=0&since=",
    "audit?cursor=",
    "audit?since=",
    "peers?cursor=",
    "peers?sort=name&cursor=",
    "peers?sort=rtt&cursor=",
    "transfers?cursor=",
    "transfers?direction=upload&cursor=",
    "images?cursor=",
    "cluster/kv?cursor=",
    "cluster/changes?wait=0&since=",
    "authors?limit=1&cursor=",
    "shares?limit=1&cursor=",
    "files?cursor=",
    "files?former=true&cursor=",
    "files?delimiter=/&prefix=",
    "files/x",
};

/* The node has no images and no keys: these calls end after their parameters. */
static bool ends_before_job(struct call *c)
{
    if (strncmp(c->target, "/api/v1/images", 14) != 0 &&
        strncmp(c->target, "/api/v1/cluster", 15) != 0)
        return false;
    reply_json(c, 200, json_object());
    return true;
}

MOCK(call_run);
void __wrap_call_run(struct call *c, enum subject s, call_fn *finish)
{
    if (!ends_before_job(c))
        __real_call_run(c, s, finish);
}

MOCK(call_run_any);
void __wrap_call_run_any(struct call *c, call_fn *finish)
{
    if (!ends_before_job(c))
        __real_call_run_any(c, finish);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct slice response;
    unsigned status;
    struct buf line;
    json_t *v;

    if (len == 0)
        return 0;
    if (real_open("--p2p.enabled=true"))
        REQUIRE(real_call("POST /api/v1/blobs?name=a", (struct slice){0}) ==
                201);
    buf_init(&line, SIZE_MAX);
    REQUIRE_OK(buf_printf(&line, "GET /api/v1/%s",
                          targets[(uint8_t)(data[0] - 'a') %
                                  (sizeof targets / sizeof *targets)]));
    for (size_t i = 1; i < len && i <= VALUE_MAX; i++)
        REQUIRE_OK(data[i] == '$' ? buf_printf(&line, "%s", real.daemon->boot)
                                  : buf_printf(&line, "%%%02x", data[i]));
    REQUIRE_OK(buf_add_u8(&line, '\0'));
    status = real_call((const char *)line.ptr, (struct slice){0});
    buf_clear(&line);

    REQUIRE(status == 200 || (status >= 400 && status < 500));
    response = real_body();
    v = json_loadb((const char *)response.ptr, response.len, 0, NULL);
    REQUIRE(json_is_object(v));
    json_decref(v);
    return 0;
}
