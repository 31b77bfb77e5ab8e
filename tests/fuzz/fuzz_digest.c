/* links: firn_server_http */
/* Content-Digest. A field is accepted or explained, and a member that follows an accepted field
 * replaces only its own algorithm. */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "server/http/digest.h"

#define SHA256_OF_NOTHING                                                      \
    "sha-256=:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=:"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

static void check_next_line(const struct digests *first)
{
    struct digests both = *first, nothing;
    struct digester d;

    if (digests_parse(SHA256_OF_NOTHING, &both, NULL) != ERR_OK ||
        both.algorithms != (first->algorithms | 1u << DIGEST_SHA256) ||
        memcmp(both.at[DIGEST_SHA512], first->at[DIGEST_SHA512],
               DIGEST_MAX_BYTES) != 0 ||
        digester_init(&d, 1u << DIGEST_SHA256) != ERR_OK)
        abort();
    digester_finish(&d, &nothing);
    if (!digests_match(&both, &nothing, NULL))
        abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    char *text = strndup((const char *)data, len);
    struct digests digests = {0};
    struct errmsg em = {0};

    if (text == NULL)
        return 0;
    if (digests_parse(text, &digests, &em) == ERR_OK)
        check_next_line(&digests);
    else if (em.text[0] == '\0')
        abort();
    if ((digests.algorithms & ~DIGEST_ALL) != 0)
        abort();
    free(text);
    return 0;
}
