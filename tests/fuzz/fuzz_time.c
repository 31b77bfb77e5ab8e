/* links: firn_server_api */
/* Times in query parameters and in collections. An accepted time is read back unchanged from
 * each form in which the API writes times. */
#include "base/moment.h"
#include "formats/manifest.h"
#include "fuzz.h"
#include "server/api/docs/documents.h"

#define SECONDS_LEN 19 /* "2019-07-01T12:00:00" */

static void check_manifest_time(const char *text, const struct manifest_time *t)
{
    char written[MANIFEST_TIME_SIZE];
    struct manifest_time again;

    manifest_time_format(t, written);
    again = manifest_time_parse(written);
    REQUIRE(again.is_known && again.s == t->s && again.ns == t->ns);
    /* UTC keeps its date and second, unless that is a leap second. */
    if (strchr(text, 'T') != NULL && strchr(text, 'Z') != NULL &&
        strstr(text, ":60") == NULL)
        REQUIRE(strncmp(written, text, SECONDS_LEN) == 0);
}

static void check_doc_time(uint64_t us)
{
    char written[DOC_TIME_SIZE];
    struct moment again;

    doc_time_format(us, written);
    REQUIRE(moment_parse(written, &again) && moment_us(again) == us);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    char *text = fuzz_string((struct slice){data, len});
    struct manifest_time t = manifest_time_parse(text);
    struct moment m = {0};

    if (moment_parse(text, &m))
        REQUIRE(m.ns < 1000000000 && moment_ms(m) <= moment_us(m));
    if (t.is_known) {
        REQUIRE(t.s == m.s && t.ns == m.ns);
        check_manifest_time(text, &t);
        check_doc_time(moment_us(m));
    }
    free(text);
    return 0;
}
