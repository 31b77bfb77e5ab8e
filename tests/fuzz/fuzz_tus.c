/* links: firn_server_api */
/* The metadata and the record of a resumable upload. Metadata adds only parameters that the
 * route takes, and a record that is accepted is consistent. */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "server/api/uploads/tus_metadata.h"
#include "server/uploads/upload_record.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

static void check_metadata(const char *header)
{
    static const struct route route = {.query = "tag name name_b64 keep"};
    struct buf query;
    struct uri uri;

    buf_init(&query, URI_MAX);
    if (buf_printf(&query, "/?keep=cache") == ERR_OK &&
        tus_metadata_to_query(header, &route, &query) == ERR_OK &&
        buf_add_u8(&query, 0) == ERR_OK &&
        uri_parse((const char *)query.ptr, &uri, NULL) == ERR_OK) {
        for (size_t i = 0; i < uri.params_len; i++)
            if (!route_takes(&route, uri.params[i].name))
                abort();
        if (strcmp(uri_param(&uri, "keep"), "cache") != 0)
            abort();
        uri_clear(&uri);
    }
    buf_clear(&query);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    char *header = strndup((const char *)data, len);
    struct upload_spec spec;
    struct upload_state state;

    if (header != NULL)
        check_metadata(header);
    free(header);
    if (upload_record_parse((const char *)data, len, &spec, &state) != ERR_OK)
        return 0;
    if (state.offset > spec.length ||
        (state.result != NULL && !state.is_stored))
        abort();
    upload_spec_clear(&spec);
    free(state.result);
    return 0;
}
