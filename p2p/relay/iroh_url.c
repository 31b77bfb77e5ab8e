#include "relay/iroh_url.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define HOST_MAX 254
#define DIGITS "0123456789"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

/* The length of the name or address with which `text` begins; 0: there is none. */
static size_t measure_host(const char *text)
{
    char literal[INET6_ADDRSTRLEN] = "";
    size_t len = strcspn(text, "]");
    struct in6_addr ip;

    if (*text != '[')
        return *text == '.' ? 0 : strspn(text, LETTERS DIGITS "-_.");
    if (text[len] != ']' || len > sizeof literal)
        return 0;
    memcpy(literal, text + 1, len - 1);
    return inet_pton(AF_INET6, literal, &ip) == 1 ? len + 1 : 0;
}

static enum err refuse_url(const char *predicate, struct errmsg *em)
{
    err_set(em, "the URL of the relay %s", predicate);
    return ERR_INVALID;
}

enum err iroh_url_parse(const char *text, char out[static NODE_ADDR_RELAY_SIZE],
                        struct errmsg *em)
{
    bool is_https = strncasecmp(text, "https:", 6) == 0;
    const char *scheme = is_https ? "https://" : "http://", *host, *rest;
    unsigned long default_port = is_https ? 443 : 80, port = default_port;
    char port_text[sizeof ":65535"] = "";
    size_t host_len;

    if (strncasecmp(text, scheme, strlen(scheme)) != 0)
        return refuse_url("must begin with https:// or http://", em);
    if (strpbrk(text, "@?#") != NULL)
        return refuse_url("must not contain a login, a query or a fragment",
                          em);
    host = text + strlen(scheme);
    host_len = measure_host(host);
    rest = host + host_len;
    if (*rest == ':') {
        port = strtoul(++rest, NULL, 10);
        rest += strspn(rest, DIGITS);
    }
    if (host_len == 0 || host_len > HOST_MAX || port == 0 ||
        port > UINT16_MAX || (*rest != '\0' && *rest != '/'))
        return refuse_url("has an invalid host or port", em);
    if (port != default_port)
        snprintf(port_text, sizeof port_text, ":%hu", (unsigned short)port);
    snprintf(out, NODE_ADDR_RELAY_SIZE, "%s%.*s%s/", scheme, (int)host_len,
             host, port_text);
    for (char *c = out; *c != '\0'; c++)
        *c = (char)tolower((unsigned char)*c);
    return ERR_OK;
}

static const char *skip_final_dot(const char *at)
{
    return at[0] == '.' && (at[1] == ':' || at[1] == '/') ? at + 1 : at;
}

bool iroh_url_equal(const char *a, const char *b)
{
    while (*a != '\0' && *a == *b) {
        a = skip_final_dot(a + 1);
        b = skip_final_dot(b + 1);
    }
    return *a == *b;
}

void iroh_url_drop_dot(char *url)
{
    for (const char *from = url; *from != '\0'; from = skip_final_dot(from + 1))
        *url++ = *from;
    *url = '\0';
}

struct slice iroh_url_authority(const char *url)
{
    const char *host = url + strcspn(url, "/") + strlen("//");

    return (struct slice){(const uint8_t *)host, strcspn(host, "/")};
}
