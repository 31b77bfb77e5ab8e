/* GET /peers: peers of some kinds, in some order, page by page. */

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "peers/peers.h"
#include "server/api/network/peers.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/http/routes.h"

struct peer_list_job {
    struct http_job job;
    unsigned states; /* bit for each peer_state; 0: all */
    bool has_kind;
    enum peer_kind kind;
    enum peer_sort sort;
    bool has_cursor;
    struct peer_place after;
    size_t limit;
    /* ---- */
    struct peer *items;
    size_t len;
    bool more;
};

/* ---- orders -------------------------------------------------------------*/

/* Small comes first. */
static uint64_t number_of(const struct peer *p, enum peer_sort by)
{
    const struct peer_quality *q = &p->quality;
    bool is_measured = p->state == PEER_CONNECTED && q->rtt_us > 0;

    switch (by) {
    case PEER_SORT_SCORE:
        return UINT64_MAX - (uint64_t)(peer_score(p) * 1e9);
    case PEER_SORT_RTT:
        return is_measured ? q->rtt_us : UINT64_MAX;
    case PEER_SORT_GOODPUT:
        return UINT64_MAX - (q->rx_bps[1] + q->tx_bps[1]);
    case PEER_SORT_SINCE:
        return UINT64_MAX - p->since_ms;
    case PEER_SORT_NAME:
        return p->name[0] == '\0';
    case PEER_SORT_ID:
    case PEER_SORT_COUNT:
        break;
    }
    return 0;
}

void peer_place_of(const struct peer *p, enum peer_sort by,
                   struct peer_place *out)
{
    *out = (struct peer_place){.number = number_of(p, by), .id = p->id};
    if (by == PEER_SORT_NAME)
        snprintf(out->name, sizeof out->name, "%s", p->name);
}

int peer_place_compare(const struct peer_place *a, const struct peer_place *b)
{
    int by_name;

    if (a->number != b->number)
        return a->number < b->number ? -1 : 1;
    by_name = strcmp(a->name, b->name);
    if (by_name != 0)
        return by_name;
    return memcmp(&a->id, &b->id, sizeof a->id);
}

/* ---- cursors: SORT NUMBER.NAME.ID, all in hex but the first -------------*/

void peer_cursor_format(const struct peer_place *at, enum peer_sort by,
                        char out[static PEER_CURSOR_SIZE])
{
    char id[NODE_ID_HEX_SIZE], name[2 * NODE_NAME_MAX + 1] = "";

    node_id_hex(&at->id, id);
    for (size_t i = 0; at->name[i] != '\0'; i++)
        snprintf(name + 2 * i, 3, "%02x", (unsigned char)at->name[i]);
    snprintf(out, PEER_CURSOR_SIZE, "%c%016" PRIx64 ".%s.%s", 'a' + (char)by,
             at->number, name, id);
}

static bool read_hex(const char **text, size_t len, uint64_t *out)
{
    *out = 0;
    for (size_t i = 0; i < len; i++) {
        const char *digits = "0123456789abcdef";
        const char *d = **text != '\0' ? strchr(digits, **text) : NULL;

        if (d == NULL)
            return false;
        *out = *out << 4 | (uint64_t)(d - digits);
        (*text)++;
    }
    return true;
}

static bool read_name(const char **text, char out[static NODE_NAME_MAX + 1])
{
    uint64_t c;
    size_t len = 0;

    while (**text != '.' && len < NODE_NAME_MAX) {
        if (!read_hex(text, 2, &c) || c == 0)
            return false;
        out[len++] = (char)c;
    }
    out[len] = '\0';
    return **text == '.';
}

enum err peer_cursor_parse(const char *text, enum peer_sort by,
                           struct peer_place *out)
{
    struct peer_place at = {0};

    if (*text++ != 'a' + (char)by || !read_hex(&text, 16, &at.number) ||
        *text++ != '.' || !read_name(&text, at.name) || *text++ != '.')
        return ERR_PARSE;
    /* An id that is no key is a place as good as any. */
    for (size_t i = 0; i < NODE_ID_LEN; i++) {
        uint64_t c;

        if (!read_hex(&text, 2, &c))
            return ERR_PARSE;
        at.id.b[i] = (uint8_t)c;
    }
    if (*text != '\0')
        return ERR_PARSE;
    *out = at;
    return ERR_OK;
}

/* ---- on the loop --------------------------------------------------------*/

struct placed {
    struct peer_place at;
    const struct peer *peer;
};

static int by_place(const void *a, const void *b)
{
    return peer_place_compare(&((const struct placed *)a)->at,
                              &((const struct placed *)b)->at);
}

static bool is_wanted(const struct peer_list_job *list, const struct peer *p)
{
    return (list->states == 0 || (list->states & (1u << p->state)) != 0) &&
           (!list->has_kind || list->kind == p->kind);
}

/* All wanted peers after the cursor. */
static enum err collect(const struct peer_list_job *list, struct placed **out,
                        size_t *len)
{
    const struct peers *peers = list->job.node->peers;
    const struct peer *p;
    size_t it = 0, count = 0, n = 0;

    while (peers_next(peers, &it) != NULL)
        count++;
    *out = calloc(count + 1, sizeof **out);
    if (*out == NULL)
        return ERR_NOMEM;
    for (it = 0; (p = peers_next(peers, &it)) != NULL && n < count;) {
        struct placed *here = &(*out)[n];

        if (!is_wanted(list, p))
            continue;
        peer_place_of(p, list->sort, &here->at);
        here->peer = p;
        n += !list->has_cursor ||
             peer_place_compare(&here->at, &list->after) > 0;
    }
    *len = n;
    return ERR_OK;
}

static enum err take_page(struct peer_list_job *list, struct placed *all,
                          size_t len)
{
    qsort(all, len, sizeof *all, by_place);
    list->more = len > list->limit;
    list->len = list->more ? list->limit : len;
    list->items = calloc(list->len + 1, sizeof *list->items);
    if (list->items == NULL)
        return ERR_NOMEM;
    for (size_t i = 0; i < list->len; i++)
        list->items[i] = *all[i].peer;
    return ERR_OK;
}

static void list_run(void *arg)
{
    struct peer_list_job *list = arg;
    struct placed *all = NULL;
    size_t len = 0;
    enum err e = collect(list, &all, &len);

    if (e == ERR_OK)
        e = take_page(list, all, len);
    free(all);
    job_finish(&list->job, e);
}

static void list_release(void *arg)
{
    free(((struct peer_list_job *)arg)->items);
}

/* ---- http ---------------------------------------------------------------*/

static void list_answered(struct call *c)
{
    const struct peer_list_job *list = c->job;
    char next[PEER_CURSOR_SIZE];
    struct peer_place last;

    if (list->more) {
        peer_place_of(&list->items[list->len - 1], list->sort, &last);
        peer_cursor_format(&last, list->sort, next);
    }
    reply_page(c, json_list(list->items, list->len, json_peer),
               list->more ? next : NULL);
}

static unsigned states_named(const char *name, size_t len)
{
    unsigned closed = ~(1u << PEER_CONNECTED) & ((1u << PEER_STATES) - 1);

    if (len == strlen("closed") && memcmp(name, "closed", len) == 0)
        return closed;
    for (int s = 0; s < PEER_STATES; s++) {
        const char *known = peer_state_name((enum peer_state)s);

        if (strlen(known) == len && memcmp(known, name, len) == 0)
            return 1u << s;
    }
    return 0;
}

static bool read_states(struct call *c, unsigned *out)
{
    const char *p = uri_param(&c->uri, "state");

    *out = 0;
    while (p != NULL) {
        size_t len = strcspn(p, ",");
        unsigned named = states_named(p, len);

        if (named == 0) {
            reply_invalid(c, "?state", "there is no state '%.*s'",
                          len > 40 ? 40 : (int)len, p);
            return false;
        }
        *out |= named;
        p = p[len] == ',' ? p + len + 1 : NULL;
    }
    return true;
}

static bool read_kind(struct call *c, struct peer_list_job *list)
{
    const char *text = uri_param(&c->uri, "kind");

    if (text == NULL)
        return true;
    for (int k = PEER_UNKNOWN; k <= PEER_IROH; k++) {
        if (strcmp(text, peer_kind_name((enum peer_kind)k)) == 0) {
            list->has_kind = true;
            list->kind = (enum peer_kind)k;
            return true;
        }
    }
    reply_invalid(c, "?kind", "firn, iroh or unknown is expected");
    return false;
}

static bool read_sort(struct call *c, enum peer_sort *out)
{
    static const char *const names[] = {
#define SORT_NAME(name, text) [PEER_SORT_##name] = (text),
        PEER_SORTS(SORT_NAME)
#undef SORT_NAME
    };
    const char *text = uri_param(&c->uri, "sort");

    if (text == NULL)
        return true;
    for (int s = 0; s < PEER_SORT_COUNT; s++) {
        if (strcmp(text, names[s]) == 0) {
            *out = (enum peer_sort)s;
            return true;
        }
    }
    reply_invalid(c, "?sort",
                  "id, score, rtt, goodput, since or name is expected");
    return false;
}

static bool read_cursor(struct call *c, struct peer_list_job *list)
{
    const char *text = uri_param(&c->uri, "cursor");

    list->has_cursor = text != NULL;
    if (text == NULL ||
        peer_cursor_parse(text, list->sort, &list->after) == ERR_OK)
        return true;
    reply_invalid(c, "?cursor",
                  "it must be `next` of another page in the same order");
    return false;
}

void handle_peer_list(struct call *c)
{
    struct peer_list_job *list;

    if (!check_p2p(c))
        return;
    list = call_job(c, sizeof *list, list_run, list_release);
    if (list != NULL && read_limit(c, &list->limit) &&
        read_states(c, &list->states) && read_kind(c, list) &&
        read_sort(c, &list->sort) && read_cursor(c, list))
        call_run(c, SUBJECT_PEER, list_answered);
}
