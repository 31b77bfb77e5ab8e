/* links: firn_server_api */
/* Times in query parameters and in collections. An accepted time is written back with
 * the same date and second, and the two parsers agree. */
#include "base/manifest.h"
#include "fuzz.h"
#include "server/api/docs/documents.h"

#define SECONDS_LEN 19 /* "2019-07-01T12:00:00" */

static void check_manifest_time(const char *text, const struct manifest_time *t)
{
    char written[MANIFEST_TIME_SIZE];
    struct manifest_time again;

    manifest_time_format(t, written);
    again = manifest_time_parse(written);
    REQUIRE(strncmp(written, text, SECONDS_LEN) == 0);
    REQUIRE(again.is_known && again.s == t->s && again.ns == t->ns);
}

static void check_doc_time(const char *text, uint64_t us)
{
    char written[DOC_TIME_SIZE];
    uint64_t again;

    doc_time_format(us, written);
    REQUIRE(strncmp(written, text, SECONDS_LEN) == 0);
    REQUIRE(doc_time_parse(written, &again) && again == us);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    char *text = fuzz_string((struct slice){data, len});
    struct manifest_time t = manifest_time_parse(text);
    uint64_t us;

    if (t.is_known)
        check_manifest_time(text, &t);
    if (doc_time_parse(text, &us)) {
        check_doc_time(text, us);
        REQUIRE(!t.is_known || us == (uint64_t)t.s * 1000000 + t.ns / 1000);
    }
    free(text);
    return 0;
}
