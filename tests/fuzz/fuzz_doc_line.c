/* links: firn_server_api */
/* A line of a batch of entries: whatever it is, key and value are in the room
 * that was given, which need not be larger than the line. */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include "server/api/docs/entry_lines.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

static void check(struct slice s, const uint8_t *room, size_t used)
{
    if (s.len > 0 && (s.ptr < room || s.ptr + s.len > room + used))
        abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    uint8_t *room = malloc(len + 2);
    struct doc_line line;
    size_t used;

    if (room != NULL && doc_line_parse((const char *)data, len, room, &used,
                                       &line, NULL) == ERR_OK) {
        if (used > len)
            abort();
        check(line.key, room, used);
        check(line.value, room, used);
    }
    free(room);
    return 0;
}
