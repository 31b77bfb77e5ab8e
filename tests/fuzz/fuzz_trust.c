/* links: firn_trust */
/* Keys, signatures, entries of trust.publishers, expiries and the file of counters. Each parser
 * gets the complete input. No input verifies with a fresh key, and whatever is accepted survives
 * formatting and parsing. */
#include <sys/mman.h>
#include <unistd.h>

#include "base/io.h"
#include "fuzz.h"
#include "trust/counters.h"

static void parse_keys(const char *text)
{
    char public_text[MINISIGN_PUBLIC_SIZE], secret_text[MINISIGN_SECRET_SIZE];
    struct minisign_public public;
    struct minisign_secret secret;

    if (minisign_public_parse(text, &public) == ERR_OK) {
        minisign_public_format(&public, public_text);
        REQUIRE(strcmp(public_text, text) == 0);
    }
    if (minisign_secret_parse(text, NULL, &secret) == ERR_OK) {
        minisign_secret_format(&secret, secret_text);
        REQUIRE_OK(minisign_secret_parse(secret_text, NULL, &secret));
    }
}

static void parse_signature(const char *text)
{
    struct minisign_secret key;

    minisign_secret_generate(&key);
    if (minisign_signature_id(text, &key.public.id) == ERR_OK)
        REQUIRE(minisign_verify(&key.public, slice_of_string("hello\n"),
                                text) == ERR_AUTH);
}

static void parse_entry(const char *text)
{
    struct publishers list = {0};
    struct errmsg em = {0};

    if (publishers_add(&list, text, &em) == ERR_OK)
        REQUIRE(list.len == 1 && list.at[0].patterns_len > 0);
    else
        REQUIRE(list.len == 0 && *em.text != '\0');
    (void)publishers_protect(&list, STATEMENT_IMAGE, "debian");
    publishers_clear(&list);
}

static void parse_counters(const uint8_t *data, size_t len)
{
    int fd = memfd_create("counters", MFD_CLOEXEC);
    struct counters *c;
    char path[32];

    REQUIRE_OK(io_write(fd, data, len));
    snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    if (counters_open(path, &c, NULL) == ERR_OK)
        counters_close(c);
    close(fd);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    char *text = strndup(len > 0 ? (const char *)data : "", len);
    uint64_t expires_s;

    REQUIRE(text != NULL);
    parse_keys(text);
    parse_signature(text);
    parse_entry(text);
    parse_counters(data, len);
    if (statement_parse_expiry(text, &expires_s))
        REQUIRE(expires_s <= STATEMENT_EXPIRY_MAX_S);
    free(text);
    return 0;
}
