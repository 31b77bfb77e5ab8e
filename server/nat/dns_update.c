#include "server/nat/dns_update.h"

#include <ldns/ldns.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define TTL_S 120
#define TIMEOUT_S 3
#include "base/secret_file.h"

#define KEY_FILE_MAX 65536

/* From RFC 8945: the allowed clock difference, and the index of the error field in a TSIG
 * record. */
#define TSIG_FUDGE_S 300
#define TSIG_ERROR_FIELD 5
enum { TSIG_BADSIG = 16, TSIG_BADKEY = 17, TSIG_BADTIME = 18 };

/* ---- the key ------------------------------------------------------------------*/

/* Read the value after a keyword: `algorithm hmac-sha256;` or `secret "…";`. */
static bool read_word(const char *text, const char *word, char *out, size_t cap)
{
    const char *at = strstr(text, word);
    size_t len;

    if (at == NULL)
        return false;
    at += strlen(word);
    at += strspn(at, " \t\r\n\"");
    len = strcspn(at, " \t\r\n\";{");
    if (len == 0 || len >= cap)
        return false;
    memcpy(out, at, len);
    out[len] = '\0';
    return true;
}

enum err dns_key_read(const char *path, struct dns_key *out, struct errmsg *em)
{
    char text[KEY_FILE_MAX];
    struct errmsg why = {0};
    enum err e = secret_file_load(path, 0, text, sizeof text, &why);

    if (e != ERR_OK) {
        err_set(em, "discovery.dns.update_key: %s %s", path, why.text);
        return e == ERR_PARSE || e == ERR_TOO_LARGE ? ERR_INVALID
                                                    : ERR_NOT_FOUND;
    }
    if (read_word(text, "key", out->name, sizeof out->name) &&
        read_word(text, "algorithm", out->algorithm, sizeof out->algorithm) &&
        read_word(text, "secret", out->secret, sizeof out->secret))
        return ERR_OK;
    err_set(em,
            "discovery.dns.update_key: %s is not a key in the format of "
            "`tsig-keygen`",
            path);
    return ERR_INVALID;
}

/* ---- the message ----------------------------------------------------------------*/

static ldns_resolver *make_resolver(const struct dns_update *u)
{
    const struct timeval timeout = {.tv_sec = TIMEOUT_S};
    struct sockaddr_storage at;
    ldns_resolver *r = ldns_resolver_new();
    uint16_t port;
    ldns_rdf *server;

    if (r == NULL)
        return NULL;
    memset(&at, 0, sizeof at);
    memcpy(&at, &u->server, addr_len(&u->server));
    server = ldns_sockaddr_storage2rdf(&at, &port);
    if (server == NULL ||
        ldns_resolver_push_nameserver(r, server) != LDNS_STATUS_OK) {
        ldns_rdf_deep_free(server);
        ldns_resolver_deep_free(r);
        return NULL;
    }
    ldns_rdf_deep_free(server);
    ldns_resolver_set_port(r, port);
    ldns_resolver_set_timeout(r, timeout);
    ldns_resolver_set_retry(r, 2);
    return r;
}

static enum err sign_update(ldns_pkt *rq, const struct dns_key *key,
                            struct errmsg *em)
{
    char algorithm[sizeof key->algorithm + 1];
    ldns_status status;

    snprintf(algorithm, sizeof algorithm, "%s%s", key->algorithm,
             key->algorithm[strlen(key->algorithm) - 1] == '.' ? "" : ".");
    /* Key files use the short name of this algorithm. */
    if (strcasecmp(algorithm, "hmac-md5.") == 0)
        snprintf(algorithm, sizeof algorithm, "hmac-md5.sig-alg.reg.int.");
    status = ldns_pkt_tsig_sign(rq, key->name, key->secret, TSIG_FUDGE_S,
                                algorithm, NULL);
    if (status == LDNS_STATUS_OK)
        return ERR_OK;
    if (status == LDNS_STATUS_CRYPTO_UNKNOWN_ALGO)
        err_set(em,
                "the ldns library does not support the algorithm %s of the "
                "TSIG key in discovery.dns.update_key; use hmac-sha256 or "
                "hmac-sha512",
                key->algorithm);
    else
        err_set(em,
                "the TSIG key in discovery.dns.update_key cannot be used (%s); "
                "create one with `tsig-keygen`",
                ldns_get_errorstr_by_id(status));
    return ERR_INVALID;
}

static enum err explain_timeout(const struct dns_update *u, struct errmsg *em)
{
    char server[ADDR_TEXT_SIZE];

    addr_format(&u->server, server);
    err_set(em,
            "the DNS server %s does not answer for %s; check "
            "discovery.dns.update_server",
            server, u->domain);
    return ERR_TIMEOUT;
}

/* Find the zone that contains the domain. The zone is the owner name of the SOA record that
 * the server includes in any response. The query is not signed, because some servers ignore
 * signed queries. */
static enum err find_zone(const ldns_resolver *r, const struct dns_update *u,
                          ldns_rdf **out, struct errmsg *em)
{
    ldns_rdf *name = ldns_dname_new_frm_str(u->domain);
    ldns_pkt *response;
    ldns_rr_list *soa;

    if (name == NULL) {
        err_set(em, "\"%.100s\" is not a domain name", u->domain);
        return ERR_INVALID;
    }
    response =
        ldns_resolver_query(r, name, LDNS_RR_TYPE_SOA, LDNS_RR_CLASS_IN, 0);
    ldns_rdf_deep_free(name);
    if (response == NULL)
        return explain_timeout(u, em);
    soa = ldns_pkt_rr_list_by_type(response, LDNS_RR_TYPE_SOA,
                                   LDNS_SECTION_ANY_NOQUESTION);
    *out = ldns_rr_list_rr_count(soa) > 0
               ? ldns_rdf_clone(ldns_rr_owner(ldns_rr_list_rr(soa, 0)))
               : NULL;
    ldns_rr_list_deep_free(soa);
    ldns_pkt_free(response);
    if (*out != NULL)
        return ERR_OK;
    err_set(em, "the DNS server has no zone for %s", u->domain);
    return ERR_REFUSED;
}

/* If `text` is NULL, the added record tells the server to delete all records of `name`. */
static bool add_record(ldns_rr_list *to, const char *name, const char *text)
{
    ldns_rdf *owner = ldns_dname_new_frm_str(name);
    ldns_rr *rr = ldns_rr_new();

    if (owner == NULL || rr == NULL) {
        ldns_rdf_deep_free(owner);
        ldns_rr_free(rr);
        return false;
    }
    ldns_rr_set_owner(rr, owner);
    ldns_rr_set_type(rr, LDNS_RR_TYPE_TXT);
    ldns_rr_set_class(rr, text != NULL ? LDNS_RR_CLASS_IN : LDNS_RR_CLASS_ANY);
    ldns_rr_set_ttl(rr, text != NULL ? TTL_S : 0);
    if (text != NULL)
        ldns_rr_push_rdf(rr, ldns_rdf_new_frm_str(LDNS_RDF_TYPE_STR, text));
    return ldns_rr_list_push_rr(to, rr);
}

static ldns_rr_list *make_records(const struct dns_update *u)
{
    char z32[NODE_ID_BASE32_SIZE], name[512], text[ADDR_TEXT_SIZE + 8],
        addr[ADDR_TEXT_SIZE];
    ldns_rr_list *list = ldns_rr_list_new();
    bool is_made;

    if (list == NULL)
        return NULL;
    node_id_zbase32(&u->id, z32);
    snprintf(name, sizeof name, "_iroh.%s.%s.", z32, u->domain);
    is_made = add_record(list, name, NULL);
    for (size_t i = 0; i < u->len && is_made; i++) {
        addr_format(&u->addrs[i], addr);
        snprintf(text, sizeof text, "addr=%s", addr);
        is_made = add_record(list, name, text);
    }
    if (is_made)
        return list;
    ldns_rr_list_deep_free(list);
    return NULL;
}

/* Returns the reason why the server rejected the signature, or NULL if the server accepted
 * it. */
static const char *tsig_error_text(const ldns_pkt *response)
{
    const ldns_rr *tsig = ldns_pkt_tsig(response);
    const ldns_rdf *error =
        tsig != NULL ? ldns_rr_rdf(tsig, TSIG_ERROR_FIELD) : NULL;

    /* Knot 3.4 omits the TSIG record, and with it BADKEY, if it does not know the key. */
    if (tsig == NULL && ldns_pkt_get_rcode(response) == LDNS_RCODE_NOTAUTH)
        return "it has no key with that name and algorithm, does not allow the "
               "key to update the zone, or does not serve the zone (NOTAUTH)";
    if (error == NULL || ldns_rdf_size(error) != sizeof(uint16_t))
        return NULL;
    switch (ldns_rdf2native_int16(error)) {
    case TSIG_BADSIG:
        return "the secret in discovery.dns.update_key is wrong (BADSIG)";
    case TSIG_BADKEY:
        return "it has no key with that name and algorithm, or does not allow "
               "the key to update the zone (BADKEY)";
    case TSIG_BADTIME:
        return "the clocks of this node and the server differ by more than "
               "five minutes (BADTIME)";
    default:
        return NULL;
    }
}

static enum err read_response(const ldns_pkt *response, bool is_authentic,
                              const struct dns_update *u, struct errmsg *em)
{
    ldns_pkt_rcode code = ldns_pkt_get_rcode(response);
    const char *tsig_error = u->key != NULL ? tsig_error_text(response) : NULL;
    char *text;

    if (code == LDNS_RCODE_NOERROR && is_authentic)
        return ERR_OK;
    if (tsig_error != NULL || code == LDNS_RCODE_NOERROR) {
        err_set(em, "the DNS server rejects the TSIG key \"%s\" for %s: %s",
                u->key->name, u->domain,
                tsig_error != NULL
                    ? tsig_error
                    : "its response is not signed with that key");
        return ERR_REFUSED;
    }
    text = ldns_pkt_rcode2str(code);
    err_set(em, "the DNS server refuses the update of %s (%s); %s", u->domain,
            text != NULL ? text : "",
            u->key != NULL
                ? "check that it allows the TSIG key to update the zone"
                : "it may need a key in discovery.dns.update_key");
    free(text);
    return ERR_REFUSED;
}

/* Use ldns_send() instead of ldns_resolver_send_pkt(). When the server rejects the key, the
 * response's signature is wrong or missing. Only ldns_send() still returns that response. */
static enum err exchange_update(ldns_resolver *r, const ldns_pkt *rq,
                                const struct dns_update *u, struct errmsg *em)
{
    ldns_pkt *response = NULL;
    ldns_status status;
    enum err e;

    /* The resolver verifies the response with this key. */
    if (u->key != NULL) {
        ldns_resolver_set_tsig_keyname(r, u->key->name);
        ldns_resolver_set_tsig_keydata(r, u->key->secret);
    }
    status = ldns_send(&response, r, rq);
    e = response == NULL
            ? explain_timeout(u, em)
            : read_response(response,
                            u->key == NULL || status == LDNS_STATUS_OK, u, em);

    ldns_pkt_free(response);
    return e;
}

static enum err send_to(ldns_resolver *r, const struct dns_update *u,
                        struct errmsg *em)
{
    ldns_rdf *zone = NULL;
    ldns_rr_list *records;
    ldns_pkt *rq = NULL;
    enum err e = find_zone(r, u, &zone, em);

    if (e != ERR_OK)
        return e;
    records = make_records(u);
    if (records != NULL)
        rq = ldns_update_pkt_new(zone, LDNS_RR_CLASS_IN, NULL, records, NULL);
    ldns_rr_list_deep_free(records);
    if (rq == NULL) {
        ldns_rdf_deep_free(zone);
        return ERR_NOMEM;
    }
    ldns_pkt_set_random_id(rq);
    if (u->key != NULL)
        e = sign_update(rq, u->key, em);
    if (e == ERR_OK)
        e = exchange_update(r, rq, u, em);
    ldns_pkt_free(rq);
    return e;
}

enum err dns_update_send(const struct dns_update *u, struct errmsg *em)
{
    ldns_resolver *r = make_resolver(u);
    enum err e;

    if (r == NULL)
        return ERR_NOMEM;
    e = send_to(r, u, em);
    ldns_resolver_deep_free(r);
    return e;
}
