/* links: firn_dht */
/* Any bytes as a bencoded value. Whatever is read from them lies inside them, and
 * an entry of a dictionary is itself a valid value. */
#include "fuzz.h"

#include "dht/bencode.h"

static void require_inside(struct slice part, struct slice all)
{
    REQUIRE(part.ptr >= all.ptr && part.ptr + part.len <= all.ptr + all.len);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct slice value = {data, len}, text;
    int64_t n;

    if (len > 0 && bencode_is_valid(value))
        REQUIRE(!bencode_is_valid((struct slice){data, len - 1}));
    while (value.len > 0) {
        struct slice entry = bencode_get(value, "a");

        if (bencode_string(value, &text))
            require_inside(text, value);
        if (bencode_int(value, &n))
            REQUIRE(n != INT64_MIN);
        if (entry.len > 0) {
            require_inside(entry, value);
            REQUIRE(bencode_is_valid(entry));
        }
        value = entry;
    }
    return 0;
}
