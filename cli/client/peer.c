#include "cli/client/peer.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "cli/util/opts.h"

/* ---- a peer from its JSON ---- */

enum { ID_DIGITS = PEER_ID_SIZE - 1 };

static double number(const json_t *v, const char *key)
{
    const json_t *n = json_object_get(v, key);

    return json_is_number(n) ? json_number_value(n) : -1;
}

/* Returns the peer's current address, or else its first known address. */
static const char *address_of(const json_t *v)
{
    const json_t *list = json_object_get(v, "addresses");
    const char *now = api_str(json_object_get(v, "path"), "addr");

    return *now != '\0' ? now : api_str(json_array_get(list, 0), "addr");
}

void peer_read(const json_t *v, struct peer_view *out)
{
    *out = (struct peer_view){
        .id = api_str(v, "id"),
        .name = api_str(v, "name"),
        .state = api_str(v, "state"),
        .since = api_str(v, "since"),
        .kind = api_str(v, "kind"),
        .version = api_str(v, "version"),
        .address = address_of(v),
        .last_error = api_str(v, "last_error"),
        .discovered_by = api_str(v, "discovered_by"),
        .is_pinned = api_flag(v, "pinned"),
        .is_banned = api_flag(v, "banned"),
        .rtt_ms = number(v, "rtt_ms"),
        .rtt_var_ms = number(v, "rtt_var_ms"),
        .loss = number(v, "loss"),
        .score = number(v, "score"),
        .rx_bps = api_u64(v, "rx_bps", 0),
        .tx_bps = api_u64(v, "tx_bps", 0),
        .reputation = json_integer_value(json_object_get(v, "reputation")),
        .reconnects = api_u64(v, "reconnects", 0),
    };
}

bool peer_clones(const json_t *v, char *out, size_t cap)
{
    const json_t *at = json_object_get(v, "clones");
    const char *one = json_string_value(json_array_get(at, 0));
    const char *other = json_string_value(json_array_get(at, 1));

    if (one == NULL || other == NULL)
        return false;
    snprintf(out, cap, "%s and %s", one, other);
    return true;
}

void peer_short_id(const char *id, char out[static PEER_SHORT_SIZE])
{
    snprintf(out, PEER_SHORT_SIZE, "%.*s", PEER_SHORT_SIZE - 1, id);
}

void peer_label(const struct peer_view *p, char out[static PEER_LABEL_SIZE])
{
    char id[PEER_SHORT_SIZE];

    peer_short_id(p->id, id);
    if (*p->name != '\0')
        snprintf(out, PEER_LABEL_SIZE, "%.64s (%s)", p->name, id);
    else
        snprintf(out, PEER_LABEL_SIZE, "%s", id);
}

static enum err add_name(const json_t *peer, void *arg)
{
    json_t *names = arg;

    return json_object_set_new(names, api_str(peer, "id"),
                               json_string(api_str(peer, "name"))) == 0
               ? ERR_OK
               : ERR_NOMEM;
}

json_t *peer_hint_names(struct cli *c)
{
    json_t *names = json_object();

    if (names != NULL)
        (void)pages_hint_all(c, "/api/v1/peers", add_name, names);
    return names;
}

void peer_rtt_text(double ms, char *out, size_t cap)
{
    if (ms < 0)
        snprintf(out, cap, "-");
    else if (ms < 9.995)
        snprintf(out, cap, "%.2f ms", ms);
    else if (ms < 99.95)
        snprintf(out, cap, "%.1f ms", ms);
    else if (ms < 999.5)
        snprintf(out, cap, "%.0f ms", ms);
    else
        snprintf(out, cap, "%.2f s", ms / 1000);
}

/* ---- a peer by name or id ---- */

struct peer_search {
    const char *text;
    size_t by_name, by_id;                               /* match counts */
    char name_id[PEER_ID_SIZE], digits_id[PEER_ID_SIZE]; /* first matches */
    char others[160]; /* ids of the peers with that name */
};

static void lower(const char *text, char *out, size_t cap)
{
    size_t i;

    for (i = 0; i + 1 < cap && text[i] != '\0'; i++)
        out[i] = (char)tolower((unsigned char)text[i]);
    out[i] = '\0';
}

static void note_name(struct peer_search *s, const char *id)
{
    char short_id[PEER_SHORT_SIZE];
    size_t used = strlen(s->others);

    peer_short_id(id, short_id);
    if (s->by_name++ == 0)
        snprintf(s->name_id, sizeof s->name_id, "%s", id);
    snprintf(s->others + used, sizeof s->others - used, "%s%s",
             used > 0 ? ", " : "", short_id);
}

static enum err match_peer(const json_t *v, void *arg)
{
    struct peer_search *s = arg;
    struct peer_view p;

    peer_read(v, &p);
    if (strlen(p.id) != ID_DIGITS)
        return ERR_OK;
    if (strcmp(p.name, s->text) == 0)
        note_name(s, p.id);
    if (strncasecmp(p.id, s->text, strlen(s->text)) == 0 && s->by_id++ == 0)
        snprintf(s->digits_id, sizeof s->digits_id, "%s", p.id);
    return ERR_OK;
}

static enum err choose_match(const struct peer_search *s,
                             char out[static PEER_ID_SIZE], struct errmsg *em)
{
    if (s->by_name == 1 || (s->by_name == 0 && s->by_id == 1)) {
        memcpy(out, s->by_name == 1 ? s->name_id : s->digits_id, PEER_ID_SIZE);
        return ERR_OK;
    }
    if (s->by_name > 1) {
        err_set(em, "%zu peers have that name: %s; give the id", s->by_name,
                s->others);
        return ERR_INVALID;
    }
    if (s->by_id > 1) {
        err_set(
            em,
            "the ids of %zu peers begin with these digits; give more digits",
            s->by_id);
        return ERR_INVALID;
    }
    err_set(em, "no peer has that name or id; `firn peers` lists them");
    return ERR_NOT_FOUND;
}

enum err peer_resolve(struct cli *c, const char *text,
                      char out[static PEER_ID_SIZE], struct errmsg *em)
{
    struct peer_search s = {.text = text};
    size_t len = strlen(text);
    enum err e;

    /* Only a complete id skips the search, because a shorter hex string may
     * be a name. */
    if (text_is_hash(text)) {
        lower(text, out, PEER_ID_SIZE);
        return ERR_OK;
    }
    if (len == 0) {
        err_set(em, "the name of the peer is empty");
        return ERR_INVALID;
    }
    e = pages_walk_all(c, "/api/v1/peers", match_peer, &s, em);
    return e == ERR_OK ? choose_match(&s, out, em) : e;
}

enum err peer_call(struct cli *c, const char *method, const char *who,
                   const char *suffix, const json_t *body, json_t **out,
                   struct errmsg *em)
{
    char id[PEER_ID_SIZE];
    struct thing t = {.method = method,
                      .prefix = "/api/v1/peers/",
                      .name = id,
                      .suffix = suffix,
                      .is_slow = true};
    enum err e = peer_resolve(c, who, id, em);

    return e == ERR_OK ? thing_call(c, &t, body, out, em) : e;
}

enum err peer_read_graph(struct cli *c, json_t **out, struct errmsg *em)
{
    return api_call(c, "GET", "/api/v1/topology?flows=false", NULL, out, em);
}
