#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "base/loop.h"
#include "base/map.h"
#include "discovery/discovery.h"
#include "discovery/discovery_int.h"
#include "discovery/resolver.h"
#include "discovery/txt.h"

/* Nodes by their id, from the DNS, as iroh publishes them: TXT records at
 * _iroh.<id in z-base-32>.<domain>.
 *
 * 1. resolve() asks every domain at once. An id that was asked for a moment
 *    ago, or is being asked for, is not asked for again.
 * 2. Each answer adds to what is known of the node and is told at once: one
 *    domain that does not answer holds up nothing.
 * 3. No such name is an answer as well. When no domain has an answer the
 *    source fails, until one has. */
/* A sighting lives as long as its records say, within these bounds. */
#define TTL_MIN_S 30
#define TTL_MAX_S (24 * 60 * 60)

/* An id of which we asked lately. */
struct asked {
    struct node_id id;
    uint64_t at_ms;        /* when, on the loop's clock */
    struct dns_query *ask; /* under way; NULL: over */
};

/* A look-up of one id in all domains. */
struct dns_query {
    struct dns_source *s;
    struct asked *of;
    size_t pending;   /* domains that have not answered */
    bool is_answered; /* by one of them at least */
    uint32_t ttl_s;   /* the smallest so far */
    struct txt txt;   /* of all answers together */
};

struct dns_source {
    struct source_host *host;
    struct loop *loop;
    const struct discovery_config *cfg; /* borrowed: the host's copy */
    struct resolver *resolver;
    struct map asked; /* struct asked by id */
    size_t under_way;
};

static enum err check(const struct discovery_config *cfg, struct errmsg *em)
{
    size_t prefix = strlen("_iroh..") + NODE_ID_BASE32_SIZE - 1;

    for (size_t i = 0; i < cfg->domains_len; i++) {
        const char *domain = cfg->domains[i];

        if (!resolver_name_is_valid(domain) ||
            prefix + strlen(domain) >= RESOLVER_NAME_SIZE) {
            err_set(em, "\"%.100s\" is not a valid search domain", domain);
            return ERR_INVALID;
        }
    }
    return ERR_OK;
}

/* ---- answers ---- */

static void tell(const struct dns_query *a)
{
    uint64_t ttl_s = a->ttl_s;

    if (ttl_s < TTL_MIN_S)
        ttl_s = TTL_MIN_S;
    if (ttl_s > TTL_MAX_S)
        ttl_s = TTL_MAX_S;
    source_seen_txt(a->s->host, &a->of->id, &a->txt, ttl_s * 1000);
}

static void on_string(const uint8_t *text, size_t len, void *arg)
{
    struct dns_query *a = arg;

    if (txt_read(&a->txt, text, len) == ERR_PARSE)
        source_fault(a->s->host, DISCOVERY_FAULT_MALFORMED, NULL);
}

static void read_answer(struct dns_query *a, const uint8_t *answer, size_t len)
{
    uint32_t ttl_s = UINT32_MAX;

    if (dns_answer_txt(answer, len, on_string, a, &ttl_s) != ERR_OK)
        source_fault(a->s->host, DISCOVERY_FAULT_MALFORMED,
                     "a DNS server sent a malformed response");
    if (ttl_s < a->ttl_s)
        a->ttl_s = ttl_s;
    tell(a);
}

static void end_ask(struct dns_query *a)
{
    a->of->ask = NULL;
    a->s->under_way--;
    free(a);
}

static enum discovery_fault fault_of(enum err why)
{
    switch (why) {
    case ERR_TIMEOUT:
        return DISCOVERY_FAULT_TIMEOUT;
    case ERR_PROTO:
        return DISCOVERY_FAULT_MALFORMED;
    case ERR_NOMEM:
    case ERR_LIMIT:
        return DISCOVERY_FAULT_LIMIT;
    default:
        return DISCOVERY_FAULT_UNRESOLVABLE;
    }
}

/* One domain was asked in vain. With the last of all, the source fails. */
static void note_failure(struct dns_query *a, enum err why)
{
    struct dns_source *s = a->s;

    if (a->pending == 0 && !a->is_answered)
        source_failed(s->host, fault_of(why),
                      "%s; check the network and discovery.dns.servers, or "
                      "set discovery.dns.enabled=false",
                      resolver_text(why));
    else
        source_fault(s->host, fault_of(why),
                     "a domain in discovery.dns.domains cannot be queried: %s; "
                     "check its spelling",
                     resolver_text(why));
}

static void on_txt(enum err status, const uint8_t *answer, size_t len,
                   void *arg)
{
    struct dns_query *a = arg;
    struct dns_source *s = a->s;

    a->pending--;
    if (status == ERR_OK || status == ERR_NOT_FOUND) {
        a->is_answered = true;
        source_ran(s->host);
        source_running(s->host);
    } else {
        note_failure(a, status);
    }
    if (status == ERR_OK)
        read_answer(a, answer, len);
    if (a->pending == 0)
        end_ask(a);
}

/* ---- questions ---- */

/* Being asked for, or asked for a moment ago? */
static bool is_fresh(const struct dns_source *s, const struct asked *of)
{
    return of->ask != NULL ||
           loop_now_ms(s->loop) - of->at_ms < DISCOVERY_LOOKUP_EVERY_MS;
}

static void forget_old(struct dns_source *s)
{
    struct asked *of;
    size_t it = 0;

    while ((of = map_next(&s->asked, &it, NULL)) != NULL) {
        if (is_fresh(s, of))
            continue;
        map_remove(&s->asked, &of->id);
        free(of);
    }
}

static struct asked *note_asked(struct dns_source *s, const struct node_id *id)
{
    struct asked *of = map_get(&s->asked, id);

    if (of != NULL)
        return of;
    if (s->asked.len == DISCOVERY_MAX_SIGHTINGS)
        forget_old(s);
    of = calloc(1, sizeof *of);
    if (of == NULL)
        return NULL;
    of->id = *id;
    if (map_set(&s->asked, id, of) != ERR_OK) {
        free(of);
        return NULL;
    }
    /* As if it had been asked long ago. */
    of->at_ms = loop_now_ms(s->loop) - DISCOVERY_LOOKUP_EVERY_MS;
    return of;
}

static void ask_domains(struct dns_query *a)
{
    struct dns_source *s = a->s;
    char z32[NODE_ID_BASE32_SIZE], name[RESOLVER_NAME_SIZE];

    node_id_zbase32(&a->of->id, z32);
    for (size_t i = 0; i < s->cfg->domains_len; i++) {
        enum err e;

        snprintf(name, sizeof name, "_iroh.%s.%s", z32, s->cfg->domains[i]);
        e = resolver_txt(s->resolver, name, on_txt, a);
        if (e == ERR_OK)
            a->pending++;
        else
            source_fault(s->host, fault_of(e), "cannot query the DNS: %s",
                         err_text(e));
    }
    if (a->pending == 0)
        end_ask(a);
}

static void start_ask(struct dns_source *s, struct asked *of)
{
    struct dns_query *a = calloc(1, sizeof *a);

    if (a == NULL) {
        source_fault(s->host, DISCOVERY_FAULT_LIMIT, NULL);
        return;
    }
    txt_init(&a->txt);
    a->s = s;
    a->of = of;
    a->ttl_s = UINT32_MAX;
    of->ask = a;
    of->at_ms = loop_now_ms(s->loop);
    s->under_way++;
    ask_domains(a);
}

static void dns_resolve(void *self, const struct node_id *id)
{
    struct dns_source *s = self;
    struct asked *of;

    if (s->cfg->domains_len == 0)
        return;
    of = note_asked(s, id);
    if (of != NULL && is_fresh(s, of))
        return;
    if (of == NULL || s->under_way == DISCOVERY_MAX_LOOKUPS) {
        source_fault(s->host, DISCOVERY_FAULT_LIMIT,
                     "too many nodes are being looked up at once");
        return;
    }
    start_ask(s, of);
}

/* ---- beginning and end ---- */

static void dns_close(void *self)
{
    struct dns_source *s = self;
    struct asked *of;
    size_t it = 0;

    resolver_free(s->resolver);
    while ((of = map_next(&s->asked, &it, NULL)) != NULL) {
        free(of->ask);
        free(of);
    }
    map_clear(&s->asked);
    free(s);
}

static void *dns_open(struct source_host *host,
                      const struct discovery_config *cfg)
{
    struct resolver_config names = {.loop = cfg->loop,
                                    .servers = cfg->dns_servers,
                                    .servers_len = cfg->dns_servers_len};
    struct dns_source *s = calloc(1, sizeof *s);

    if (s == NULL)
        return NULL;
    s->host = host;
    s->loop = cfg->loop;
    s->cfg = cfg;
    map_init(&s->asked, NODE_ID_LEN, DISCOVERY_MAX_SIGHTINGS);
    if (resolver_new(&names, &s->resolver) != ERR_OK) {
        dns_close(s);
        return NULL;
    }
    source_running(host);
    return s;
}

const struct source_ops dns_source = {
    .kind = DISCOVERY_DNS,
    .check = check,
    .open = dns_open,
    .close = dns_close,
    .resolve = dns_resolve,
};

#define TYPE_TXT 16
#define CLASS_IN 1

static bool read_u16(struct cursor *c, uint16_t *out)
{
    uint8_t hi, lo;

    if (!cursor_u8(c, &hi) || !cursor_u8(c, &lo))
        return false;
    *out = (uint16_t)(hi << 8 | lo);
    return true;
}

static bool read_u32(struct cursor *c, uint32_t *out)
{
    uint16_t hi, lo;

    if (!read_u16(c, &hi) || !read_u16(c, &lo))
        return false;
    *out = (uint32_t)hi << 16 | lo;
    return true;
}

/* A name ends with an empty label or with a pointer. */
static bool skip_name(struct cursor *c)
{
    struct slice label;
    uint8_t len, low;

    while (cursor_u8(c, &len)) {
        if (len == 0)
            return true;
        if ((len & 0xc0) == 0xc0)
            return cursor_u8(c, &low);
        if ((len & 0xc0) != 0 || !cursor_slice(c, len, &label))
            return false;
    }
    return false;
}

static bool read_strings(struct slice data, dns_answer_fn *fn, void *arg)
{
    struct cursor c;
    struct slice text;
    uint8_t len;

    cursor_init(&c, data.ptr, data.len);
    while (cursor_left(&c) > 0) {
        if (!cursor_u8(&c, &len) || !cursor_slice(&c, len, &text))
            return false;
        fn(text.ptr, text.len, arg);
    }
    return true;
}

static bool read_record(struct cursor *c, dns_answer_fn *fn, void *arg,
                        uint32_t *min_ttl)
{
    uint16_t type, class, len;
    struct slice data;
    uint32_t ttl;

    if (!skip_name(c) || !read_u16(c, &type) || !read_u16(c, &class) ||
        !read_u32(c, &ttl) || !read_u16(c, &len) ||
        !cursor_slice(c, len, &data))
        return false;
    /* Others lead to these: the server has followed aliases for us. */
    if (type != TYPE_TXT || class != CLASS_IN)
        return true;
    if (ttl < *min_ttl)
        *min_ttl = ttl;
    return read_strings(data, fn, arg);
}

enum err dns_answer_txt(const uint8_t *msg, size_t len, dns_answer_fn *fn,
                        void *arg, uint32_t *ttl_s)
{
    uint16_t id, flags, questions, answers, authorities, more, type, class;
    uint32_t ttl = UINT32_MAX;
    struct cursor c;

    cursor_init(&c, msg, len);
    if (!read_u16(&c, &id) || !read_u16(&c, &flags) ||
        !read_u16(&c, &questions) || !read_u16(&c, &answers) ||
        !read_u16(&c, &authorities) || !read_u16(&c, &more))
        return ERR_PROTO;
    for (; questions > 0; questions--)
        if (!skip_name(&c) || !read_u16(&c, &type) || !read_u16(&c, &class))
            return ERR_PROTO;
    for (; answers > 0; answers--)
        if (!read_record(&c, fn, arg, &ttl))
            return ERR_PROTO;
    *ttl_s = ttl;
    return ERR_OK;
}
