#include "server/origin/url.h"

#include <ctype.h>
#include <curl/curl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/byte_order.h"
#include "crypto/hash.h"

/* Returns false, with an empty `out`, if the part is absent or does not fit. */
static bool get_part(CURLU *u, CURLUPart part, unsigned flags, char *out,
                     size_t size)
{
    char *text = NULL;
    bool fits =
        curl_url_get(u, part, &text, flags) == CURLUE_OK && strlen(text) < size;

    snprintf(out, size, "%s", fits ? text : "");
    curl_free(text);
    return fits;
}

/* libcurl would map other characters to ASCII after the host has been checked. */
static bool get_host(CURLU *u, struct url *out)
{
    char *host = out->host;

    if (!get_part(u, CURLUPART_HOST, 0, host, sizeof out->host))
        return false;
    if (*host == '[') {
        memmove(host, host + 1, strlen(host));
        host[strcspn(host, "]")] = '\0';
    }
    for (const char *c = host; *c != '\0'; c++) {
        if (!isalnum((unsigned char)*c) && strchr("-_.:", *c) == NULL)
            return false;
    }
    return *host != '\0';
}

static bool get_parts(CURLU *u, struct url *out)
{
    char scheme[8], port[8];

    if (!get_part(u, CURLUPART_SCHEME, 0, scheme, sizeof scheme) ||
        (strcmp(scheme, "http") != 0 && strcmp(scheme, "https") != 0) ||
        !get_part(u, CURLUPART_PORT, CURLU_DEFAULT_PORT, port, sizeof port) ||
        !get_host(u, out) ||
        !get_part(u, CURLUPART_PATH, CURLU_URLDECODE, out->path, URL_SIZE))
        return false;
    out->is_https = strcmp(scheme, "https") == 0;
    out->port = (uint16_t)strtoul(port, NULL, 10);
    out->has_login =
        get_part(u, CURLUPART_USER, CURLU_URLDECODE, out->user, URL_SIZE);
    out->has_login |= get_part(u, CURLUPART_PASSWORD, CURLU_URLDECODE,
                               out->password, URL_SIZE);
    curl_url_set(u, CURLUPART_USER, NULL, 0);
    curl_url_set(u, CURLUPART_PASSWORD, NULL, 0);
    curl_url_set(u, CURLUPART_FRAGMENT, NULL, 0);
    if (!get_part(u, CURLUPART_URL, 0, out->text, URL_SIZE))
        return false;
    curl_url_set(u, CURLUPART_QUERY, NULL, 0);
    return get_part(u, CURLUPART_URL, 0, out->redacted, URL_SIZE);
}

/* Servers and people leave spaces and UTF-8 unencoded. libcurl's own flag for this case would
 * also rewrite the query, and so break a signed URL. */
static bool encode_url(const char *text, char out[static URL_SIZE])
{
    size_t len = 0;

    for (const unsigned char *c = (const void *)text; *c != '\0'; c++) {
        if (len + 4 > URL_SIZE)
            return false;
        if (*c == ' ' || *c >= 0x80)
            len += (size_t)snprintf(out + len, 4, "%%%02X", *c);
        else
            out[len++] = (char)*c;
    }
    out[len] = '\0';
    return true;
}

enum err url_parse(const char *text, const struct url *base, struct url *out,
                   struct errmsg *em)
{
    CURLU *u = curl_url();
    bool is_valid;

    if (u == NULL)
        return ERR_NOMEM;
    is_valid = encode_url(text, out->text) &&
               (base == NULL ||
                curl_url_set(u, CURLUPART_URL, base->text, 0) == CURLUE_OK) &&
               curl_url_set(u, CURLUPART_URL, out->text, 0) == CURLUE_OK &&
               get_parts(u, out);
    curl_url_cleanup(u);
    if (is_valid)
        return ERR_OK;
    err_set(em, "the URL must be a valid http or https URL, with a host name "
                "in ASCII");
    return ERR_INVALID;
}

/* An unknown parameter may select the file, so it counts as part of the resource. */
static bool is_signature_parameter(const char *name, size_t len)
{
    /* Of S3, Google Cloud Storage, CloudFront, Swift, Azure, GitHub and nginx. */
    static const char *const prefixes[] = {"x-amz-", "x-goog-", "temp_url_",
                                           "expir", "signature"};
    static const char *const names[] = {"policy", "key-pair-id", "sig", "se",
                                        "st",     "skt",         "ske", "jwt",
                                        "md5",    "token",       "exp", "hmac"};

    for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++) {
        if (strncasecmp(name, prefixes[i], strlen(prefixes[i])) == 0)
            return true;
    }
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        if (strlen(names[i]) == len && strncasecmp(name, names[i], len) == 0)
            return true;
    }
    return false;
}

uint64_t url_resource_id(const struct url *url)
{
    char text[URL_SIZE];
    size_t len = strcspn(url->text, "?");
    struct hash hash;

    memcpy(text, url->text, len);
    for (const char *at = url->text + len; *at != '\0';) {
        size_t part = strcspn(++at, "&");

        if (!is_signature_parameter(at, strcspn(at, "=&"))) {
            text[len++] = '&';
            memcpy(text + len, at, part);
            len += part;
        }
        at += part;
    }
    hash_bytes(text, len, &hash);
    return get_be(hash.b, 8) >> 1 | 1;
}

bool url_shares_login(const struct url *from, const struct url *to)
{
    if (strcasecmp(from->host, to->host) != 0)
        return false;
    if (from->is_https == to->is_https)
        return from->port == to->port;
    return to->is_https && from->port == 80 && to->port == 443;
}
