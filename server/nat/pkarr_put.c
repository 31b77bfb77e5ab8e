#include "server/nat/pkarr_put.h"

#include <curl/curl.h>
#include <endian.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/ca_store.h"

#define TIMEOUT_MS 5000L
#define URL_MAX 512
#define HTTP_CONFLICT 409

struct pkarr_body {
    uint8_t sig[KEY_SIG_LEN];
    uint64_t time_us; /* big-endian */
    uint8_t packet[KRPC_MAX_VALUE];
};

/* A login is refused because the setting is not treated as a secret. */
enum err pkarr_check_url(const char *url, struct errmsg *em)
{
    CURLU *parsed = curl_url();
    bool is_valid =
        (strncmp(url, "https://", 8) == 0 || strncmp(url, "http://", 7) == 0) &&
        strlen(url) < URL_MAX && strpbrk(url, "@?#") == NULL &&
        curl_url_set(parsed, CURLUPART_URL, url, 0) == CURLUE_OK;

    curl_url_cleanup(parsed);
    if (is_valid || *url == '\0')
        return ERR_OK;
    err_set(em, "discovery.pkarr.url must be an http or https URL without a "
                "login or a query, such as https://dns.example/pkarr");
    return ERR_INVALID;
}

static size_t discard_body(char *bytes, size_t size, size_t len, void *arg)
{
    return size * len;
}

/* libcurl uses the proxy of the environment, and follows no redirect. */
static enum err send_put(CURL *curl, struct errmsg *em)
{
    struct ca_store authorities = ca_store_find(getenv("SSL_CERT_FILE"), NULL);
    long status = 0;
    CURLcode rc;

    curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, "PUT");
    curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
    curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, discard_body);
    curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, TIMEOUT_MS);
    /* Otherwise a stalled name lookup would outlast the timeout. */
    curl_easy_setopt(curl, CURLOPT_QUICK_EXIT, 1L);
    curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(curl, CURLOPT_CAINFO, authorities.file);
    curl_easy_setopt(curl, CURLOPT_CAPATH, authorities.dir);
    curl_easy_setopt(curl, CURLOPT_PROXY_CAINFO, authorities.file);
    curl_easy_setopt(curl, CURLOPT_PROXY_CAPATH, authorities.dir);
    rc = curl_easy_perform(curl);
    if (rc != CURLE_OK) {
        err_set(em, "cannot reach the pkarr server: %s",
                rc == CURLE_PEER_FAILED_VERIFICATION &&
                        ca_store_is_empty(authorities)
                    ? CA_STORE_MISSING
                    : curl_easy_strerror(rc));
        return ERR_UNREACHABLE;
    }
    curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
    if (status / 100 == 2)
        return ERR_OK;
    err_set(em, "the pkarr server refuses the record with HTTP status %ld%s",
            status,
            status == HTTP_CONFLICT
                ? "; it has a newer one, so check this machine's clock"
                : "");
    return ERR_REFUSED;
}

enum err pkarr_put(const char *url, const struct node_id *id,
                   const struct dht_item *item, struct errmsg *em)
{
    struct pkarr_body body = {.time_us = htobe64((uint64_t)item->seq)};
    char key[NODE_ID_BASE32_SIZE], target[URL_MAX + sizeof key];
    struct curl_slist *headers =
        curl_slist_append(NULL, "Content-Type: application/octet-stream");
    CURL *curl = curl_easy_init();
    enum err e = ERR_NOMEM;

    memcpy(body.sig, item->sig, sizeof body.sig);
    memcpy(body.packet, item->value, item->len);
    node_id_zbase32(id, key);
    snprintf(target, sizeof target, "%s%s%s", url,
             url[strlen(url) - 1] == '/' ? "" : "/", key);
    if (curl != NULL && headers != NULL) {
        curl_easy_setopt(curl, CURLOPT_URL, target);
        curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers);
        curl_easy_setopt(curl, CURLOPT_POSTFIELDS, (const void *)&body);
        curl_easy_setopt(
            curl, CURLOPT_POSTFIELDSIZE,
            (long)(offsetof(struct pkarr_body, packet) + item->len));
        e = send_put(curl, em);
    }
    curl_easy_cleanup(curl);
    curl_slist_free_all(headers);
    return e;
}
