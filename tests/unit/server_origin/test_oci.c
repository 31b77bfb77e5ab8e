/* Parsing only: these tests open no socket. */
#include "server/origin/oci.h"

#include <string.h>

#include "test.h"

#define HEX "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff"

static struct url registry;
static struct oci_reference ref;

TEST(oci, a_reference_is_split_and_redacted)
{
    CHECK_OK(
        oci_parse_reference("oci://me:p%40s@r.test:5000/a/b:V1@sha256:" HEX,
                            &registry, &ref, NULL));
    CHECK_STR(registry.text, "https://r.test:5000/");
    CHECK_STR(registry.redacted, "oci://r.test:5000/a/b:V1@sha256:" HEX);
    CHECK_STR(registry.password, "p@s");
    CHECK_STR(ref.repository, "a/b");
    CHECK_STR(ref.tag, "V1");
    CHECK(ref.digest.type == CHECKSUM_SHA256);
    CHECK_OK(oci_parse_reference("oci+http://r.test/a", &registry, &ref, NULL));
    CHECK_STR(registry.text, "http://r.test/");
    CHECK_STR(ref.tag, "latest");
    CHECK_OK(oci_parse_reference("oci://docker.io/a:1", &registry, &ref, NULL));
    CHECK_STR(registry.host, "registry-1.docker.io");
    CHECK_STR(ref.repository, "library/a");
}

TEST(oci, invalid_references_are_refused)
{
    static const char *const texts[] = {"oci://r.test",
                                        "oci:///a/b",
                                        "oci://r.test/a/",
                                        "oci://r.test/A",
                                        "oci://r.test/a/../b",
                                        "oci://r.test/a:",
                                        "oci://r.test/a:..",
                                        "oci://r.test/a:1?x",
                                        "oci://r.test/a@sha256:00",
                                        "oci://u:1/p@r.test/a"};

    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        CHECK(oci_parse_reference(texts[i], &registry, &ref, NULL) ==
              ERR_INVALID);
}

TEST(oci, bearer_is_chosen_among_challenges)
{
    struct oci_challenge c;

    oci_parse_challenge("Basic realm=\"a, Bearer b\", bearer Realm = "
                        "\"https://t.test/\\\"\",service=r.test,"
                        "scope=\"repository:a:pull,push\", Other realm=x",
                        &c);
    CHECK(c.scheme == OCI_SCHEME_BEARER);
    CHECK_STR(c.realm, "https://t.test/\"");
    CHECK_STR(c.service, "r.test");
    CHECK_STR(c.scope, "repository:a:pull,push");
    oci_parse_challenge("Negotiate abc==, Basic realm=\"unterminated", &c);
    CHECK(c.scheme == OCI_SCHEME_BASIC);
}

TEST(oci, a_token_cannot_add_a_header)
{
    static char token[OCI_TOKEN_SIZE];

    CHECK_OK(
        oci_parse_token(slice_of_string("{\"access_token\":\"a.b\"}"), token));
    CHECK_STR(token, "a.b");
    CHECK(oci_parse_token(slice_of_string("{\"token\":\"a\\nX:y\"}"), token) ==
          ERR_PARSE);
}

TEST(oci, invalid_manifests_are_refused)
{
    static const char *const texts[] = {
        "", "{\"schemaVersion\":1,\"fsLayers\":[{}]}",
        "{\"schemaVersion\":2,\"layers\":[]}",
        "{\"schemaVersion\":2,\"layers\":[{\"digest\":\"../../x\"}]}",
        "{\"schemaVersion\":2,\"layers\":[{}],\"manifests\":[{}]}"};
    static struct oci_manifest m;

    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        CHECK(oci_parse_manifest(slice_of_string(texts[i]), "amd64", NULL, &m,
                                 NULL) == ERR_PARSE);
}
