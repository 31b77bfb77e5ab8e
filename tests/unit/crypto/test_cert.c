#include "crypto/cert.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "test.h"

#define LABEL_63                                                               \
    "abcdefghijklmnopqrstuvwxyzabcdefghijklmnopqrstuvwxyzabcdefghijk"

/* The alternative names that a client reads from a new certificate, separated by spaces. */
static const char *list_names(const struct cert_names *names)
{
    static char list[512];
    gnutls_x509_privkey_t key;
    gnutls_x509_crt_t crt, parsed;
    gnutls_datum_t der;
    size_t at = 0;

    CHECK_OK(cert_generate_key(&key));
    CHECK_OK(cert_generate(names, key, &crt));
    CHECK(gnutls_x509_crt_export2(crt, GNUTLS_X509_FMT_DER, &der) == 0);
    CHECK(gnutls_x509_crt_init(&parsed) == 0);
    CHECK(gnutls_x509_crt_import(parsed, &der, GNUTLS_X509_FMT_DER) == 0);
    list[0] = '\0';
    for (unsigned i = 0;; i++) {
        char name[128], ip[INET6_ADDRSTRLEN];
        size_t len = sizeof name;
        int type =
            gnutls_x509_crt_get_subject_alt_name(parsed, i, name, &len, NULL);

        if (type < 0)
            break;
        at += (size_t)snprintf(
            list + at, sizeof list - at, "%s%s", i > 0 ? " " : "",
            type == GNUTLS_SAN_IPADDRESS
                ? inet_ntop(len == 4 ? AF_INET : AF_INET6, name, ip, sizeof ip)
                : name);
    }
    gnutls_free(der.data);
    gnutls_x509_crt_deinit(parsed);
    gnutls_x509_crt_deinit(crt);
    gnutls_x509_privkey_deinit(key);
    return list;
}

static const char *list_for_host(const char *host)
{
    return list_names(&(struct cert_names){.host = host});
}

TEST(cert, covers_the_host_its_local_name_and_its_addresses)
{
    struct addr addrs[2];

    CHECK_OK(addr_parse("192.0.2.7:8420", &addrs[0], NULL));
    CHECK_OK(addr_parse("[2001:db8::7]:8420", &addrs[1], NULL));
    CHECK_STR(list_names(&(struct cert_names){"atlas.example.org", addrs, 2}),
              "firn atlas.example.org atlas.local 192.0.2.7 2001:db8::7");
    CHECK_STR(list_for_host("Web_1"), "firn Web_1 Web_1.local");
    CHECK_STR(list_for_host("atlas.local"), "firn atlas.local");
    CHECK_STR(list_for_host(LABEL_63), "firn " LABEL_63 " " LABEL_63 ".local");
    CHECK_STR(list_names(NULL), "");
}

TEST(cert, omits_a_host_name_that_is_not_valid_in_dns)
{
    static const char *const hosts[] = {
        "", "(none)", ".", ".local", "*", "my host", "b\xc3\xbcro", "\xff\xfe"};

    for (size_t i = 0; i < sizeof hosts / sizeof *hosts; i++)
        CHECK_STR(list_for_host(hosts[i]), "firn");
    CHECK_STR(list_for_host(LABEL_63 "l"), "firn");
    CHECK_STR(list_for_host("atlas..org"), "firn atlas.local");
}
