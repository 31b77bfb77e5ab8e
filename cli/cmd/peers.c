/* firn peers, peer, ping, connect, disconnect, ban and unban. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/addr.h"
#include "base/units.h"
#include "cli/client/peer.h"
#include "cli/cmd/cmd.h"
#include "cli/util/human.h"
#include "cli/util/table.h"
#include "cli/util/when.h"
#include "crypto/ticket.h"

/* ---- firn peers ---- */

static const struct table_column columns[] = {
    {"NAME", false, 0},  {"ID", false, 0},      {"STATE", false, 0},
    {"KIND", false, 5},  {"RTT", true, 0},      {"LOSS", true, 2},
    {"IN", true, 3},     {"OUT", true, 4},      {"SCORE", true, 0},
    {"SINCE", false, 1}, {"ADDRESS", false, 0}, {"LAST ERROR", false, 0},
};

enum { COLUMNS = sizeof columns / sizeof *columns };

struct peer_listing {
    struct cli *c;
    struct table table;
    bool is_tty;
    uint64_t count, connected;
};

static void put_rate(struct table *t, const struct peer_view *p, uint64_t rate)
{
    char text[HUMAN_SIZE];

    human_rate(rate, text);
    table_cell(t, strcmp(p->state, "connected") == 0 ? text : "-");
}

static void put_share(struct table *t, double share)
{
    if (share < 0)
        table_cell(t, "-");
    else
        table_cellf(t, "%.1f%%", share * 100);
}

static void put_score(struct table *t, double score)
{
    if (score < 0)
        table_cell(t, "-");
    else
        table_cellf(t, "%.2f", score);
}

/* The address at which blobs are exchanged, or else that of the link. An indirect path is named by
 * its kind. "": the peer is not connected. */
static const char *data_path_of(const json_t *peer)
{
    const json_t *path = json_object_get(peer, "data_path");

    if (!json_is_object(path))
        path = json_object_get(peer, "path");
    if (strcmp(api_str(path, "kind"), "iroh") == 0)
        return "iroh relay";
    return api_str(path, *api_str(path, "addr") != '\0' ? "addr" : "kind");
}

static void put_row(struct table *t, const struct peer_view *p,
                    const char *data_path, bool is_forbidden)
{
    char id[PEER_SHORT_SIZE], rtt[32], since[HUMAN_SIZE];

    peer_short_id(p->id, id);
    peer_rtt_text(p->rtt_ms, rtt, sizeof rtt);
    when_ago(p->since, since);
    table_cell(t, *p->name != '\0' ? p->name : "-");
    table_cell(t, id);
    table_cell(t, p->is_banned ? "banned" : p->state);
    table_cell(t, p->kind);
    table_cell(t, rtt);
    put_share(t, p->loss);
    put_rate(t, p, p->rx_bps);
    put_rate(t, p, p->tx_bps);
    put_score(t, p->score);
    table_cell(t, since);
    table_cellf(t, "%s%s", *data_path != '\0' ? data_path : p->address,
                is_forbidden ? " (forbidden)" : "");
    /* An error of an earlier connection would look current. */
    table_cell(t, strcmp(p->state, "connected") != 0 ? p->last_error : "");
}

/* An unknown number becomes an empty field. */
static void put_number(struct table *t, double v)
{
    if (v < 0)
        table_cell(t, "");
    else
        table_cellf(t, "%.6g", v);
}

static void put_fields(struct table *t, const struct peer_view *p)
{
    table_cell(t, p->name);
    table_cell(t, p->id);
    table_cell(t, p->is_banned ? "banned" : p->state);
    table_cell(t, p->kind);
    put_number(t, p->rtt_ms);
    put_number(t, p->loss);
    table_cellf(t, "%" PRIu64, p->rx_bps);
    table_cellf(t, "%" PRIu64, p->tx_bps);
    put_number(t, p->score);
    table_cell(t, p->since);
    table_cell(t, p->address);
    table_cell(t, p->last_error);
}

static enum err on_peer(const json_t *v, void *arg)
{
    struct peer_listing *l = arg;
    struct peer_view p;

    peer_read(v, &p);
    l->count++;
    l->connected += strcmp(p.state, "connected") == 0;
    if (l->c->json)
        return cli_print_json(v);
    if (l->c->quiet) {
        term_line(stdout, p.id);
    } else if (l->is_tty) {
        put_row(&l->table, &p, data_path_of(v), api_flag(v, "forbidden"));
    } else {
        put_fields(&l->table, &p);
    }
    return ferror(stdout) ? ERR_IO : ERR_OK;
}

static void print_sum(const struct peer_listing *l, bool is_filtered)
{
    if (!l->is_tty)
        return;
    if (l->count > 0)
        cli_note(l->c, "%" PRIu64 " peer%s, %" PRIu64 " connected", l->count,
                 l->count == 1 ? "" : "s", l->connected);
    else if (is_filtered)
        cli_note(l->c, "no matching peers");
    else
        cli_note(l->c, "no peers yet; `firn connect ID@IP:PORT` adds one, "
                       "and `firn doctor` checks discovery");
}

static enum err cmd_peers(struct cli *c, const struct opts *o,
                          struct errmsg *em)
{
    struct peer_listing l = {.c = c, .is_tty = term_is_tty(stdout)};
    path_auto_t p = {0};
    enum err e;

    table_init(&l.table, columns, COLUMNS, l.is_tty, stdout);
    path_start(&p, "/api/v1/peers");
    path_query(&p, "state", opts_value(o, "state"));
    path_query(&p, "sort", opts_value(o, "sort"));
    e = pages_walk(c, &p, on_peer, &l, em);
    if (e == ERR_OK)
        e = table_print(&l.table);
    if (e == ERR_OK)
        print_sum(&l, opts_has(o, "state"));
    table_clear(&l.table);
    return e;
}

/* ---- firn peer ---- */

static void put(const char *name, const char *value)
{
    if (*value == '\0')
        return;
    printf("%-13s", name);
    term_line(stdout, value);
}

static void put_state(const struct peer_view *p, const json_t *v)
{
    const json_t *next = json_object_get(v, "next_dial_in_s");
    char ago[HUMAN_SIZE], text[192];

    when_ago(p->since, ago);
    snprintf(text, sizeof text, "%.64s for %s%s%s", p->state, ago,
             p->is_pinned ? ", pinned" : "", p->is_banned ? ", banned" : "");
    put("state", text);
    if (json_is_number(next)) {
        snprintf(text, sizeof text, "in %.1f s, after %" PRIu64 " failures",
                 json_number_value(next), api_u64(v, "failures", 0));
        put("tried next", text);
    }
}

static void put_path(const json_t *path)
{
    char text[256];

    snprintf(text, sizeof text, "%.100s (%.130s)", api_str(path, "addr"),
             api_str(path, "why"));
    put("at", text);
}

static void put_quality(const struct peer_view *p)
{
    char rtt[32], var[32], text[128];

    peer_rtt_text(p->rtt_ms, rtt, sizeof rtt);
    peer_rtt_text(p->rtt_var_ms, var, sizeof var);
    if (p->rtt_ms >= 0) {
        snprintf(text, sizeof text, "%s, varying by %s", rtt, var);
        put("rtt", text);
    }
    if (p->loss >= 0) {
        snprintf(text, sizeof text, "%.2f%%", p->loss * 100);
        put("loss", text);
    }
}

/* Prints whether the peer is a member, and so has the shared documents. Scripts rely on those two values. */
static void put_cluster(struct cli *c, const json_t *v)
{
    if (term_is_tty(stdout) && api_hint_lacks_cluster(c))
        put("cluster", "this node is not in a cluster");
    else
        put("cluster", api_flag(v, "member") ? "member" : "not a member");
}

/* Prints the rates over 1, 10 and 60 seconds. */
static void put_rates(const char *name, const json_t *windows)
{
    char one[HUMAN_SIZE], ten[HUMAN_SIZE], sixty[HUMAN_SIZE], text[128];

    if (windows == NULL)
        return;
    human_rate(api_u64(windows, "1", 0), one);
    human_rate(api_u64(windows, "10", 0), ten);
    human_rate(api_u64(windows, "60", 0), sixty);
    snprintf(text, sizeof text, "%s now, %s over 10 s, %s over a minute", one,
             ten, sixty);
    put(name, text);
}

static void put_reputation(const struct peer_view *p)
{
    char text[64];

    snprintf(text, sizeof text, "%.2f, reputation %" PRId64,
             p->score < 0 ? 0 : p->score, p->reputation);
    put("score", text);
}

static void put_addresses(const json_t *list)
{
    const json_t *v;
    size_t i;

    json_array_foreach(list, i, v)
    {
        const char *worked = api_str(v, "last_ok");
        char ago[HUMAN_SIZE], text[256];

        when_ago(worked, ago);
        snprintf(text, sizeof text, "%.100s  (%.32s; %s%s%s)",
                 api_str(v, "addr"), api_str(v, "source"),
                 *worked != '\0' ? "worked " : "never worked",
                 *worked != '\0' ? ago : "", *worked != '\0' ? " ago" : "");
        put(i == 0 ? "addresses" : "", text);
    }
}

static void print_peer(struct cli *c, const json_t *v)
{
    const json_t *quality = json_object_get(v, "quality");
    char count[32], clones[128];
    struct peer_view p;

    peer_read(v, &p);
    put("id", p.id);
    put("name", p.name);
    put_state(&p, v);
    if (peer_clones(v, clones, sizeof clones))
        put("clones", clones);
    put("kind", p.kind);
    put("version", p.version);
    if (strcmp(p.state, "connected") == 0) {
        put_cluster(c, v);
        put_path(json_object_get(v, "path"));
        put("sees us at", api_str(v, "observed"));
        put_quality(&p);
        put_rates("in", json_object_get(quality, "rx_bps"));
        put_rates("out", json_object_get(quality, "tx_bps"));
    }
    put_reputation(&p);
    put_addresses(json_object_get(v, "addresses"));
    put("found by", p.discovered_by);
    snprintf(count, sizeof count, "%" PRIu64, p.reconnects);
    put("reconnects", count);
    put("last error", p.last_error);
}

static enum err cmd_peer(struct cli *c, const struct opts *o, struct errmsg *em)
{
    json_auto_t *v = NULL;
    enum err e = peer_call(c, "GET", opts_arg(o, 0), "", NULL, &v, em);

    if (e != ERR_OK) {
        err_wrap(em, "peer %s", opts_arg(o, 0));
        return e;
    }
    if (c->json) {
        e = cli_print_json(v);
    } else if (c->quiet) {
        term_line(stdout, api_str(v, "id"));
    } else {
        print_peer(c, v);
    }
    return e;
}

/* ---- firn ping ---- */

enum {
    COUNT = 5,
    SIZE = 32,
    MAX_COUNT = 10000,
    MAX_SIZE = 1024,
    MAX_TIMEOUT_S = 300
};

static enum err read_size(const struct opts *o, const char *name, unsigned *out,
                          struct errmsg *em)
{
    const char *text = opts_value(o, name);
    uint64_t v;

    if (text == NULL || !units_parse_size(text, &v) || v == 0 || v > UINT32_MAX)
        return opts_number(o, name, out, em);
    *out = (unsigned)v;
    return ERR_OK;
}

static enum err read_number(const struct opts *o, const char *name,
                            __typeof__(opts_number) *read, unsigned max,
                            unsigned *out, struct errmsg *em)
{
    enum err e = read(o, name, out, em);

    if (e == ERR_OK && *out > max) {
        err_set(em, "--%s must be at most %u", name, max);
        e = ERR_INVALID;
    }
    return e;
}

/* Pings are sent one after another, so a large count takes long. */
static enum err ping_json(const struct opts *o, json_t **out, struct errmsg *em)
{
    unsigned count = COUNT, size = SIZE, timeout_s = 0;
    enum err e = read_number(o, "count", opts_number, MAX_COUNT, &count, em);

    if (e == ERR_OK)
        e = read_number(o, "size", read_size, MAX_SIZE, &size, em);
    if (e == ERR_OK)
        e = read_number(o, "timeout", opts_seconds, MAX_TIMEOUT_S, &timeout_s,
                        em);
    if (e != ERR_OK)
        return e;
    if (timeout_s == 0)
        timeout_s = count < MAX_TIMEOUT_S - 5 ? 5 + count : MAX_TIMEOUT_S;
    *out = json_pack("{s:i, s:i, s:i}", "count", (int)count, "size", (int)size,
                     "timeout_s", (int)timeout_s);
    return *out != NULL ? ERR_OK : ERR_NOMEM;
}

static double rtt_of(const json_t *v, const char *key)
{
    const json_t *n = json_object_get(json_object_get(v, "rtt_ms"), key);

    return json_is_number(n) ? json_number_value(n) : 0;
}

/* Prints the path: "through berlin-2 (0.4 ms), attic (11.0 ms)", or the
 * address. */
static void print_path(const json_t *peer)
{
    const json_t *path = json_object_get(peer, "path");
    const json_t *hops = json_object_get(peer, "hops"), *hop;
    const char *kind = api_str(path, "kind");
    size_t i;

    if (json_array_size(hops) > 0) {
        fputs("through ", stdout);
        json_array_foreach(hops, i, hop)
        {
            const json_t *rtt = json_object_get(hop, "rtt_ms");
            const char *name = api_str(hop, "name");

            fputs(i > 0 ? ", " : "", stdout);
            term_put(stdout, *name != '\0' ? name : api_str(hop, "id"));
            if (json_is_number(rtt))
                printf(" (%.1f ms)", json_number_value(rtt));
        }
        printf(": %s\n", api_str(path, "why"));
    } else if (strcmp(kind, "relay") == 0) {
        printf("through other nodes: %s\n", api_str(path, "why"));
    } else if (strcmp(kind, "https") == 0) {
        printf("through an HTTPS tunnel: %s\n", api_str(path, "why"));
    } else if (strcmp(kind, "iroh") == 0) {
        fputs("through the iroh relay ", stdout);
        term_line(stdout, api_str(peer, "path_relay"));
    } else if (json_is_object(path)) {
        printf("directly, %s\n", api_str(path, "addr"));
    }
}

static json_t *hint_peer(struct cli *c, const char *who)
{
    json_t *peer = NULL;

    return peer_call(c, "GET", who, "", NULL, &peer, NULL) == ERR_OK ? peer
                                                                     : NULL;
}

static void print_statistics(struct cli *c, const char *who, const json_t *v)
{
    uint64_t sent = api_u64(v, "sent", 0), received = api_u64(v, "received", 0);
    uint64_t lost = sent > received ? sent - received : 0;
    bool is_quic = strcmp(api_str(v, "by"), "quic") == 0;
    json_auto_t *peer = hint_peer(c, who);
    /* The node's own refusal means that it knows no agent, as for stock iroh. */
    bool is_iroh = peer != NULL
                       ? strncmp(api_str(peer, "agent"), "firn/", 5) != 0
                       : *c->problem != '\0';

    term_put(stdout, who);
    fputs("  ", stdout);
    term_line(stdout, api_str(v, "peer"));
    if (peer != NULL)
        print_path(peer);
    if (is_quic)
        printf("%s; these values were measured by QUIC instead\n",
               is_iroh ? "a stock iroh endpoint does not answer pings"
                       : "the connection to this peer does not carry pings");
    else
        printf("%" PRIu64 " sent with %" PRIu64 " bytes each, %" PRIu64
               " received, %.3g%% lost%s\n",
               sent, api_u64(v, "size", 0), received,
               sent > 0 ? 100.0 * (double)lost / (double)sent : 0.0,
               json_is_false(json_object_get(v, "in_order")) ? ", out of order"
                                                             : "");
    if (received > 0 || is_quic)
        printf("rtt min/mean/max = %.3f/%.3f/%.3f ms\n", rtt_of(v, "min"),
               rtt_of(v, "mean"), rtt_of(v, "max"));
}

/* As in ping(8), the command fails only if no reply was received. */
static enum err check_received(const json_t *v, struct errmsg *em)
{
    const char *why = api_str(v, "error");

    if (api_u64(v, "received", 0) > 0 || strcmp(api_str(v, "by"), "quic") == 0)
        return ERR_OK;
    err_set(em, "%s", *why != '\0' ? why : "the peer did not respond");
    return ERR_TIMEOUT;
}

static enum err ping(struct cli *c, const struct opts *o, struct errmsg *em)
{
    const char *who = opts_arg(o, 0);
    json_auto_t *rq = NULL, *v = NULL;
    enum err e = ping_json(o, &rq, em);

    if (e == ERR_OK)
        e = peer_call(c, "POST", who, "/ping", rq, &v, em);
    if (e == ERR_OK && c->json)
        e = cli_print_json(v);
    else if (e == ERR_OK && c->quiet)
        printf("%.3f\n", rtt_of(v, "mean"));
    else if (e == ERR_OK)
        print_statistics(c, who, v);
    if (e == ERR_OK)
        e = check_received(v, em);
    return e;
}

static void print_bandwidth(const json_t *v)
{
    char down[HUMAN_SIZE], up[HUMAN_SIZE];

    human_rate(api_u64(v, "download_bytes_per_s", 0), down);
    human_rate(api_u64(v, "upload_bytes_per_s", 0), up);
    printf("received %s, sent %s\n", down, up);
}

static enum err test_bandwidth(struct cli *c, const struct opts *o,
                               struct errmsg *em)
{
    json_auto_t *v = NULL, *rq = json_pack("{s:s}", "peer", opts_arg(o, 0));
    enum err e = rq == NULL ? ERR_NOMEM
                            : api_call(c, "POST", "/api/v1/diag/bandwidth-test",
                                       rq, &v, em);

    if (e == ERR_OK && c->json)
        e = cli_print_json(v);
    else if (e == ERR_OK)
        print_bandwidth(v);
    return e;
}

static enum err cmd_ping(struct cli *c, const struct opts *o, struct errmsg *em)
{
    enum err e =
        opts_has(o, "bandwidth") ? test_bandwidth(c, o, em) : ping(c, o, em);

    return cli_result(e, em, "ping %s", opts_arg(o, 0));
}

/* ---- firn connect ---- */

enum { LONGEST_NAME = 64 }; /* tickets are longer */

/* The body of POST /peers. NULL: `whom` is not UTF-8, or out of memory. */
static json_t *connect_json(const char *key, const char *whom,
                            unsigned timeout_s)
{
    json_t *rq = json_pack("{s:s}", key, whom);

    if (rq == NULL || timeout_s == 0 ||
        json_object_set_new(rq, "timeout_s", json_integer(timeout_s)) == 0)
        return rq;
    json_decref(rq);
    return NULL;
}

/* Decides whether `whom` includes an address, or names a peer that the node
 * already knows. */
static enum err choose_address(struct cli *c, const char *whom,
                               const char **key, const char **value,
                               char id[static PEER_ID_SIZE], struct errmsg *em)
{
    struct addr address;

    *value = whom;
    *key = "address";
    if (strchr(whom, '@') != NULL || text_is_hash(whom))
        return ERR_OK;
    if (strlen(whom) > LONGEST_NAME) {
        struct ticket t;

        if (ticket_parse_any(whom, &t, NULL) == ERR_OK)
            cli_note_relay(c, "ticket", t.node.relay);
        *key = "ticket";
        return ERR_OK;
    }
    if (addr_parse(whom, &address, NULL) == ERR_OK) {
        err_set(em,
                "the address needs the id of the node before it: ID@%s\n"
                "`firn node -q` on that node prints the id",
                whom);
        return ERR_INVALID;
    }
    *value = id;
    return peer_resolve(c, whom, id, em);
}

static enum err print_connected(const struct cli *c, const json_t *v)
{
    char label[PEER_LABEL_SIZE], rtt[32], clones[128];
    bool is_by_iroh =
        strcmp(api_str(json_object_get(v, "path"), "kind"), "iroh") == 0;
    struct peer_view p;

    if (c->json)
        return cli_print_json(v);
    peer_read(v, &p);
    peer_label(&p, label);
    peer_rtt_text(p.rtt_ms, rtt, sizeof rtt);
    term_line(stdout, p.id);
    cli_note(c, "connected to %s %s %s, %s%s%s", label,
             is_by_iroh ? "through" : "at",
             is_by_iroh ? "its iroh relay" : p.address, p.kind,
             p.rtt_ms >= 0 ? ", rtt " : "", p.rtt_ms >= 0 ? rtt : "");
    if (peer_clones(v, clones, sizeof clones))
        cli_note(c,
                 "two nodes have this key, at %s; on the copy, run `sudo firn "
                 "cluster join --new-identity INVITATION`, or outside a "
                 "cluster `firnd --new-identity`",
                 clones);
    return ERR_OK;
}

static enum err connect_one(struct cli *c, const struct opts *o,
                            const char *whom, struct errmsg *em)
{
    const char *key, *value;
    char id[PEER_ID_SIZE];
    json_auto_t *rq = NULL, *v = NULL;
    unsigned timeout_s = 0;
    enum err e = opts_seconds(o, "timeout", &timeout_s, em);

    if (e == ERR_OK)
        e = choose_address(c, whom, &key, &value, id, em);
    if (e != ERR_OK)
        return e;
    rq = connect_json(key, value, timeout_s);
    if (rq == NULL) {
        err_set(em, "the argument is neither ID@IP:PORT nor a ticket");
        return ERR_INVALID;
    }
    e = api_call_slow(c, "POST", "/api/v1/peers", rq, &v, em);
    if (e == ERR_OK)
        e = print_connected(c, v);
    return e;
}

static enum err cmd_connect(struct cli *c, const struct opts *o,
                            struct errmsg *em)
{
    return cli_each(c, o, 0, "connect", connect_one);
}

/* ---- firn disconnect, ban, unban ---- */

static enum err disconnect_one(struct cli *c, const struct opts *o,
                               const char *who, struct errmsg *em)
{
    return peer_call(c, "DELETE", who, "", NULL, NULL, em);
}

static enum err cmd_disconnect(struct cli *c, const struct opts *o,
                               struct errmsg *em)
{
    return cli_each(c, o, 0, "disconnect", disconnect_one);
}

static enum err ban_one(struct cli *c, const struct opts *o, const char *who,
                        struct errmsg *em)
{
    return peer_call(c, "POST", who, "/ban", NULL, NULL, em);
}

static enum err unban_one(struct cli *c, const struct opts *o, const char *who,
                          struct errmsg *em)
{
    return peer_call(c, "POST", who, "/unban", NULL, NULL, em);
}

static enum err cmd_ban(struct cli *c, const struct opts *o, struct errmsg *em)
{
    return cli_each(c, o, 0, "ban", ban_one);
}

static enum err cmd_unban(struct cli *c, const struct opts *o,
                          struct errmsg *em)
{
    return cli_each(c, o, 0, "unban", unban_one);
}

/* ---- options and help ---- */

static const struct opt peers_options[] = {
    {"state", 's', "STATE", OPT_PEER_STATES,
     "comma-separated states; \"closed\" = not connected", .is_list = true},
    {"sort", 0, "ORDER", OPT_PEER_ORDERS,
     "sort by id, name, score, rtt, goodput or since"},
    {0},
};

static const struct opt connect_options[] = {
    {"timeout", 0, "SECONDS", OPT_NOTHING, "give up after this time"},
    {0},
};

static const struct opt ping_options[] = {
    {"count", 'c', "N", OPT_NOTHING, "number of pings (default 5)"},
    {"size", 's', "BYTES", OPT_NOTHING,
     "size of each ping (default 32, at most 1024)"},
    {"timeout", 0, "SECONDS", OPT_NOTHING,
     "time limit (default 5, plus 1 for each ping)"},
    {"bandwidth", 'b', NULL, OPT_NOTHING,
     "measure throughput in both directions instead"},
    {0},
};

const struct cmd peers_commands[] = {
    {.name = "peers",
     .synopsis = "",
     .summary = "list the other nodes that are connected or known",
     .help =
         "List the peers. A terminal shows name, first digits of the id,\n"
         "state, kind (firn, or iroh for an unmodified iroh endpoint),\n"
         "round-trip time, loss, incoming and outgoing rate, score from 0 to\n"
         "1, time in this state, address and latest error. A narrow terminal\n"
         "shows fewer columns. The address is the one that file data uses.\n"
         "\n"
         "In a pipe, the same fields are separated by tabs, with the complete\n"
         "id, the round-trip time in milliseconds, loss from 0 to 1, rates in\n"
         "bytes per second, and the time at which the state began. Unknown\n"
         "values are empty, and the address is that of the control "
         "connection.\n"
         "\n"
         "In all commands, PEER is the name of a peer, its id, or an\n"
         "unambiguous prefix of its id.\n"
         "\n"
         "See also docs/networking.md.",
     .options = peers_options,
     .exec = cmd_peers},
    {.name = "peer",
     .synopsis = "PEER",
     .summary = "show the details of another node",
     .help =
         "Show the state of a peer and the reason for that state, the address\n"
         "in use and why that address was chosen, and the quality of the\n"
         "connection. For each known address, show how it was discovered and\n"
         "when it last worked.",
     .min_args = 1,
     .max_args = 1,
     .complete = OPT_PEERS,
     .exec = cmd_peer},
    {.name = "connect",
     .synopsis = "ID@IP:PORT|TICKET|PEER...",
     .summary = "connect to other nodes",
     .help =
         "Connect to each given node and print its id once it has proven its\n"
         "identity. This node then reconnects whenever the connection is\n"
         "lost. If you give an id or a name without an address, this node\n"
         "uses the addresses that it knows or discovers.",
     .options = connect_options,
     .min_args = 1,
     .max_args = CMD_MANY,
     .complete = OPT_PEERS,
     .exec = cmd_connect},
    {.name = "disconnect",
     .synopsis = "PEER...",
     .summary = "disconnect from nodes and forget them",
     .help =
         "Disconnect from each peer and forget it. The peer can reconnect or\n"
         "be discovered again; `firn ban` prevents that.",
     .min_args = 1,
     .max_args = CMD_MANY,
     .complete = OPT_PEERS,
     .exec = cmd_disconnect},
    {.name = "ban",
     .synopsis = "PEER...",
     .summary = "disconnect from nodes and refuse their connections",
     .help =
         "Disconnect from each peer and refuse its connections, even after a\n"
         "restart. To ban an unknown peer, give its complete id.",
     .min_args = 1,
     .max_args = CMD_MANY,
     .complete = OPT_PEERS,
     .exec = cmd_ban},
    {.name = "unban",
     .synopsis = "PEER...",
     .summary = "accept banned nodes again",
     .help = "Lift the ban on each peer.",
     .min_args = 1,
     .max_args = CMD_MANY,
     .complete = OPT_PEERS,
     .exec = cmd_unban},
    {.name = "ping",
     .synopsis = "PEER",
     .summary = "measure the round-trip time to another node",
     .help =
         "Make the node ping a connected peer. Print the number of replies\n"
         "and the minimum, mean and maximum round-trip time; -q prints only\n"
         "the mean, in milliseconds. The exit code is 6 if no reply "
         "arrives.\n"
         "\n"
         "With --bandwidth, the node sends to the peer and then receives from\n"
         "it at full speed, for three seconds each. Both nodes must be\n"
         "members of the same cluster, and only the peer may be a consumer.",
     .options = ping_options,
     .min_args = 1,
     .max_args = 1,
     .complete = OPT_PEERS,
     .exec = cmd_ping},
    {0},
};
