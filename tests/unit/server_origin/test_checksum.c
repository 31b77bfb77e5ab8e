#include "server/origin/checksum.h"

#include <string.h>

#include "test.h"

#define A "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define UPPER "0123456789ABCDEF0123456789ABCDEF0123456789ABCDEF0123456789ABCDEF"
#define B "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"
#define MD5 "0123456789abcdef0123456789abcdef"

/* The checksum as a string, or the name of the error. */
static const char *describe(enum err e, const struct checksum *c)
{
    static char text[CHECKSUM_TEXT_SIZE];

    if (e != ERR_OK)
        return err_name(e);
    checksum_format(c, text);
    return text;
}

TEST(checksum, values_are_parsed)
{
    static const char *const cases[][2] = {
        {A, "sha256:" A},
        {" SHA256:" UPPER "\r\n", "sha256:" A},
        {"sha256=" A, "sha256:" A},
        {A B, "sha512:" A B},
        {"sha512:" A B, "sha512:" A B},
        {"sha512:" A, "parse"},
        {"sha256:" A B, "parse"},
        {"sha256" A, "parse"},
        {"md5:" MD5, "parse"},
        {A "0", "parse"},
        {A " name", "parse"},
        {"", "parse"},
    };

    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct checksum c;

        CHECK_STR(describe(checksum_parse(cases[i][0], &c, NULL), &c),
                  cases[i][1]);
    }
}

TEST(checksum, sums_files_are_read_as_they_are_published)
{
    static const char *const cases[][2] = {
        {B "  other\n" A "  my disk.xz\n", "sha256:" A},
        {A B " *my disk.xz", "sha512:" A B},
        {"\xef\xbb\xbf" UPPER "  my disk.xz\r\n" B "  x\r\n", "sha256:" A},
        {B "\tx\r" A "\t./my disk.xz \r", "sha256:" A},
        {A " *./my disk.xz\n", "sha256:" A},
        {"SHA256 (my disk.xz) = " A "\n", "sha256:" A},
        {"SHA2-512(./my disk.xz)= " A B "\n", "sha512:" A B},
        {"-----BEGIN PGP SIGNED MESSAGE-----\nHash: SHA256\n\n"
         "# my disk.xz: 5 bytes\nSHA256 (my disk.xz) = " A "\n"
         "-----BEGIN PGP SIGNATURE-----\n\n" B "\n=abcd\n"
         "-----END PGP SIGNATURE-----\n",
         "sha256:" A},
        {"- " A "  my disk.xz\n", "sha256:" A},
        {A "\n", "sha256:" A},
        {"sha256:" A "\n", "sha256:" A},
        {A "  -\n", "sha256:" A},
        {"SHA256(stdin)= " A, "sha256:" A},
        {A "  /build/out/my disk.xz\n", "sha256:" A},
        {A "  build-1234.xz\n", "sha256:" A},
        {A "  other\n" A B "  other\n", "sha512:" A B},
        {"# BLAKE2B HASH\n" B B "  my disk.xz\n# SHA512 HASH\n" A B
         "  my disk.xz\n# SHA3_512 HASH\n" B A "  my disk.xz\n",
         "sha512:" A B},
        {"# BLAKE2B HASH\n" B B "  my disk.xz\n", "parse"},
        {"# Verify each hash\n" A "  my disk.xz\n", "sha256:" A},
        /* The best of several entries wins. */
        {"MD5 (my disk.xz) = " MD5 "\nSHA256 (my disk.xz) = " B
         "\nSHA512 (my disk.xz) = " A B "\n",
         "sha512:" A B},
        {B "  arm/my disk.xz\n" A "  x86/my disk.xz\n" B "  my disk.xz\n",
         "sha256:" A},
        {B "  arm/my disk.xz\n" A "  my disk.xz\n", "sha256:" A},
        {A "  my disk.xz\n" A "  my disk.xz\n", "sha256:" A},
        {A "  my disk.xz\n" B "  my disk.xz\n", "conflict"},
        {A "  arm/my disk.xz\n" B "  mips/my disk.xz\n", "conflict"},
        {A "\n" B "\n", "conflict"},
        {A "  my disk\n" A "  disk.xz\n" A "  my disk.xz.sig\n", "not_found"},
        {A "\n" B "  other\n", "not_found"},
        {MD5 "  my disk.xz\n", "parse"},
        {"SHA512 (my disk.xz) = " A "\n", "parse"},
        {"BLAKE3 (my disk.xz) = " A "\n", "parse"},
        {"# " A "  my disk.xz\n", "parse"},
        {"", "parse"},
    };

    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct checksum c;
        enum err e = checksum_find(cases[i][0], strlen(cases[i][0]),
                                   "/13/x86/my disk.xz", &c, NULL);

        if (strcmp(describe(e, &c), cases[i][1]) != 0)
            test_fail(__FILE__, __LINE__, "%s: %s", cases[i][0],
                      describe(e, &c));
    }
}
