/* links: firn_fleet_import */
/* What other members tell a node about an import. An input is both the value of a lock and the
 * metadata of a version. An ETag or a checksum that the node adopts from it is well-formed. */
#include "fuzz.h"
#include "server/fleet/import/import_lock.h"
#include "server/fleet/import/import_request.h"

#define URL "https://example.org/disk.raw"

static void check_adopted(const struct store_import *known)
{
    struct checksum parsed;

    REQUIRE(strcmp(known->url, URL) == 0);
    REQUIRE(known->checksum[0] == '\0' ||
            checksum_parse(known->checksum, &parsed, NULL) == ERR_OK);
    for (const char *p = known->etag; *p != '\0'; p++)
        REQUIRE(*p >= ' ' && *p <= '~');
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    const struct import_request rq = {
        .url = URL, .checksum = "", .headers = "", .member = "", .arch = ""};
    char *text = strndup(len > 0 ? (const char *)data : "", len);
    struct store_import known = {.url = URL};
    struct import_claim claim;

    REQUIRE(text != NULL);
    if (import_claim_parse((struct slice){data, len}, &claim))
        import_adopt(&known, claim.origin.url, claim.origin.checksum,
                     claim.origin.etag);
    check_adopted(&known);
    (void)import_compare(&rq, &(struct image){.json = text}, &known);
    check_adopted(&known);
    free(text);
    return 0;
}
