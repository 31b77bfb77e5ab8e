/* links: firn_server_http */
/* The checksums of a body. In each syntax, a field is accepted or explained, and a later line
 * affects only its own algorithm. */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "server/http/digest.h"

#define SHA256_OF_NOTHING                                                      \
    "sha-256=:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=:"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

static const struct digest_field *field(const char *name)
{
    return digest_field_find(name, strlen(name));
}

static void check_next_line(const struct digests *first)
{
    struct digests both = *first, nothing;
    struct digester d;

    if (digests_parse(field("Content-Digest"), SHA256_OF_NOTHING, &both,
                      NULL) != ERR_OK ||
        both.algorithms != (first->algorithms | 1u << DIGEST_SHA256) ||
        memcmp(both.at[DIGEST_SHA512], first->at[DIGEST_SHA512],
               DIGEST_MAX_BYTES) != 0 ||
        digester_init(&d, 1u << DIGEST_SHA256) != ERR_OK)
        abort();
    digester_finish(&d, &nothing);
    if (digests_match(&both, &nothing, NULL) !=
        digests_match(first, &nothing, NULL))
        abort();
}

static void check_field(const char *name, const char *text)
{
    struct digests digests = {0};
    struct errmsg em = {0};

    if (digests_parse(field(name), text, &digests, &em) == ERR_OK)
        check_next_line(&digests);
    else if (em.text[0] == '\0')
        abort();
    if ((digests.algorithms & ~DIGEST_ALL) != 0)
        abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    static const char *const names[] = {"Content-Digest", "Digest",
                                        "Upload-Checksum", "Content-MD5",
                                        "X-Checksum-Sha512"};
    char *text = strndup((const char *)data, len);

    if (text == NULL)
        return 0;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        check_field(names[i], text);
    free(text);
    return 0;
}
