/* links: firn_relay */
/* The relay URL of a ticket. An accepted URL is stable, and safe in an HTTP header. */
#include "fuzz.h"
#include "relay/iroh_url.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    char url[NODE_ADDR_RELAY_SIZE], again[NODE_ADDR_RELAY_SIZE];
    char *text = fuzz_string((struct slice){data, len});

    if (iroh_url_parse(text, url, NULL) == ERR_OK) {
        const char *host = (const char *)iroh_url_authority(url).ptr;
        size_t safe =
            strspn(host, "abcdefghijklmnopqrstuvwxyz0123456789-_.:[]");

        REQUIRE(safe > 0 && strcmp(host + safe, "/") == 0);
        REQUIRE_OK(iroh_url_parse(url, again, NULL));
        REQUIRE(strcmp(url, again) == 0 && iroh_url_equal(url, again));
    }
    free(text);
    return 0;
}
