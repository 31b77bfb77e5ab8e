/* links: firn_server_origin */
/* The status lines of gpgv. A signer is accepted only after a success of gpgv, and only if the
 * input has a valid signature and names that key. */
#include "fuzz.h"
#include "server/origin/gpgv.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    for (int has_succeeded = 0; has_succeeded <= 1; has_succeeded++) {
        char *status = strndup(len > 0 ? (const char *)data : "", len);
        char signer[GPGV_FINGERPRINT_SIZE];
        struct errmsg em = {0};

        REQUIRE(status != NULL);
        if (gpgv_read_status(status, has_succeeded, signer, &em) == ERR_OK) {
            REQUIRE(has_succeeded && *signer != '\0');
            REQUIRE(memmem(data, len, "VALIDSIG", strlen("VALIDSIG")) != NULL);
            REQUIRE(memmem(data, len, signer, strlen(signer)) != NULL);
        } else {
            REQUIRE(*em.text != '\0');
        }
        free(status);
    }
    return 0;
}
