/* links: firn_server_origin */
/* The formats of OCI registries. Each input is read as a reference, a challenge, a token and a
 * manifest. An accepted value cannot leave its path or its header. No socket is opened. */
#include "fuzz.h"
#include "server/origin/oci.h"

static struct url registry;
static struct oci_manifest manifest;
static char token[OCI_TOKEN_SIZE];

static void check_reference(const char *text)
{
    struct oci_reference ref;

    if (oci_parse_reference(text, &registry, &ref, NULL) != ERR_OK)
        return;
    REQUIRE(strpbrk(ref.repository, "?#%@: ") == NULL);
    REQUIRE(strstr(ref.repository, "/.") == NULL && *ref.repository != '.');
    REQUIRE(strpbrk(ref.tag, "?#%/") == NULL && *ref.tag != '.');
}

static void check_manifest(struct slice json, const char *member)
{
    struct errmsg em = {0};

    if (oci_parse_manifest(json, "amd64", member, &manifest, &em) != ERR_OK) {
        REQUIRE(*em.text != '\0');
        return;
    }
    REQUIRE(manifest.len >= 1 && manifest.len <= OCI_LAYERS_MAX);
    for (size_t i = 0; i < manifest.len; i++)
        REQUIRE(manifest.digests[i].type != CHECKSUM_NONE);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    char *text = strndup(len > 0 ? (const char *)data : "", len);
    struct slice json = {data, len};
    struct oci_challenge challenge;

    REQUIRE(text != NULL);
    check_reference(text);
    oci_parse_challenge(text, &challenge);
    REQUIRE(challenge.scheme == OCI_SCHEME_BEARER || *challenge.realm == '\0');
    if (oci_parse_token(json, token) == ERR_OK)
        REQUIRE(strpbrk(token, "\r\n ") == NULL);
    check_manifest(json, NULL);
    check_manifest(json, "b.iso");
    free(text);
    return 0;
}
