#include "cli/util/firewall.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <netinet/in.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/buf.h"
#include "cli/util/cli.h"

#define OUTPUT_MAX (16 << 20)
/* Items of the ruleset that are visited for one packet. */
#define STEPS_MAX 2000000
#define DEPTH_MAX 16 /* of jumps, as in the kernel */

static const char *protocol_of(const struct firewall_packet *p)
{
    return p->is_tcp ? "tcp" : "udp";
}

/* ---- reading the rules ---- */

static bool read_all(int fd, struct buf *out)
{
    char piece[4096];
    ssize_t len;

    while ((len = read(fd, piece, sizeof piece)) > 0)
        if (buf_add(out, piece, (size_t)len) != ERR_OK)
            return false;
    return len == 0 && out->len > 0;
}

/* The output of a shell command, for the caller to free; NULL: the command failed. */
static char *run_command(char *command)
{
    char sh[] = "/bin/sh", flag[] = "-c", *argv[] = {sh, flag, command, NULL};
    posix_spawn_file_actions_t actions;
    int ends[2], status = -1;
    bool is_started = false, is_complete;
    char *text = NULL;
    struct buf output;
    pid_t pid;

    if (pipe2(ends, O_CLOEXEC) != 0)
        return NULL;
    if (posix_spawn_file_actions_init(&actions) == 0) {
        is_started = posix_spawn_file_actions_adddup2(&actions, ends[1],
                                                      STDOUT_FILENO) == 0 &&
                     posix_spawn(&pid, sh, &actions, NULL, argv, environ) == 0;
        posix_spawn_file_actions_destroy(&actions);
    }
    close(ends[1]);
    buf_init(&output, OUTPUT_MAX);
    is_complete = read_all(ends[0], &output);
    close(ends[0]);
    if (is_started && waitpid(pid, &status, 0) == pid && status == 0 &&
        is_complete)
        text = strndup((const char *)output.ptr, output.len);
    buf_clear(&output);
    return text;
}

void firewall_read(struct firewall *f)
{
    char nft[] = "nft --json --terse list ruleset 2>/dev/null";
    char ufw[] = "LC_ALL=C LANGUAGE=C ufw status verbose 2>/dev/null";
    char *text = run_command(nft);

    f->nft = text != NULL ? json_loads(text, 0, NULL) : NULL;
    f->ufw = run_command(ufw);
    free(text);
}

void firewall_clear(struct firewall *f)
{
    json_decref(f->nft);
    free(f->ufw);
}

/* ---- nftables: conditions; see libnftables-json(5) ---- */

/* In this order, "and" is the minimum and "or" is the maximum. */
enum nft_match { MATCH_NO, MATCH_MAYBE, MATCH_YES };

static enum nft_match match_both(enum nft_match a, enum nft_match b)
{
    return a < b ? a : b;
}

/* A property of the packet. nft prints a value by name or by number. */
struct nft_field {
    enum nft_match
        has; /* MATCH_MAYBE: unknown; MATCH_NO: a header that the packet lacks */
    const char *name; /* NULL: unknown */
    int number;       /* 0: unknown */
};

static bool has_text(const json_t *object, const char *key, const char *text)
{
    return strcmp(api_str(object, key), text) == 0;
}

static struct nft_field get_field(const json_t *left,
                                  const struct firewall_packet *p)
{
    const json_t *meta = json_object_get(left, "meta"),
                 *ct = json_object_get(left, "ct");
    const json_t *header = json_object_get(left, "payload");
    const char *ip = p->is_v6 ? "ip6" : "ip";

    if (has_text(header, "protocol", p->is_tcp ? "udp" : "tcp") ||
        has_text(header, "protocol", p->is_v6 ? "ip" : "ip6") ||
        has_text(header, "protocol", "icmp") ||
        has_text(header, "protocol", "icmpv6"))
        return (struct nft_field){MATCH_NO};
    if (has_text(header, "field", "dport"))
        return (struct nft_field){MATCH_YES, NULL, p->port};
    if (has_text(meta, "key", "l4proto") ||
        (has_text(header, "protocol", ip) &&
         has_text(header, "field", p->is_v6 ? "nexthdr" : "protocol")))
        return (struct nft_field){MATCH_YES, protocol_of(p),
                                  p->is_tcp ? IPPROTO_TCP : IPPROTO_UDP};
    if (has_text(meta, "key", "iifname") || has_text(meta, "key", "iif"))
        return (struct nft_field){MATCH_YES, p->interface};
    if (has_text(meta, "key", "nfproto"))
        return (struct nft_field){MATCH_YES, p->is_v6 ? "ipv6" : "ipv4"};
    if (has_text(ct, "key", "state"))
        return (struct nft_field){MATCH_YES, "new"};
    if (has_text(ct, "key", "status"))
        return (struct nft_field){MATCH_YES, "none"};
    return (struct nft_field){MATCH_MAYBE};
}

static enum nft_match match_element(struct nft_field field, const json_t *v)
{
    const json_t *range = json_object_get(v, "range");
    const json_t *first = range != NULL ? json_array_get(range, 0) : v;
    const json_t *last = range != NULL ? json_array_get(range, 1) : v;
    const char *name = json_string_value(v);

    if (field.number != 0 && json_is_integer(first) && json_is_integer(last))
        return json_integer_value(first) <= field.number &&
                       field.number <= json_integer_value(last)
                   ? MATCH_YES
                   : MATCH_NO;
    /* "@NAME" refers to a set, whose elements may change at any time. */
    if (field.name != NULL && name != NULL && *name != '@')
        return fnmatch(name, field.name, 0) == 0 ? MATCH_YES : MATCH_NO;
    return MATCH_MAYBE;
}

static enum nft_match match_condition(const json_t *match,
                                      const struct firewall_packet *p)
{
    struct nft_field field = get_field(json_object_get(match, "left"), p);
    const json_t *right = json_object_get(match, "right"), *v;
    const json_t *list =
        json_is_array(right) ? right : json_object_get(right, "set");
    enum nft_match any = list != NULL ? MATCH_NO : match_element(field, right);
    size_t i;

    if (field.has != MATCH_YES)
        return field.has;
    json_array_foreach(list, i, v)
    {
        enum nft_match one = match_element(field, v);

        any = one > any ? one : any;
    }
    if (has_text(match, "op", "!="))
        return MATCH_YES - any;
    return has_text(match, "op", "==") || has_text(match, "op", "in")
               ? any
               : MATCH_MAYBE;
}

/* ---- nftables: chains ---- */

/* From the worst to the best for the packet. */
enum nft_outcome { OUTCOME_BLOCK, OUTCOME_RETURN, OUTCOME_ACCEPT };

struct nft_walk {
    const json_t *items; /* of the ruleset */
    const json_t *base;  /* the chain at the input hook */
    const struct firewall_packet *packet;
    const char *blocking_chain; /* where the last drop or reject was seen */
    size_t steps;
};

/* The traversal of one chain. */
struct nft_visit {
    const char *chain;
    unsigned depth;
    enum nft_outcome best; /* of the packets that have left the chain */
    bool is_over;          /* all of them have left */
};

static enum nft_outcome walk_chain(struct nft_walk *w, const char *chain,
                                   unsigned depth);

static void leave_chain(struct nft_visit *v, enum nft_outcome outcome,
                        enum nft_match match)
{
    if (match == MATCH_NO || v->is_over)
        return;
    v->best = outcome > v->best ? outcome : v->best;
    v->is_over = match == MATCH_YES || outcome == OUTCOME_ACCEPT;
}

/* Ignores a statement that is not a verdict. */
static void apply_verdict(struct nft_walk *w, struct nft_visit *v,
                          const json_t *statement, enum nft_match match)
{
    const json_t *jump = json_object_get(statement, "jump");
    const json_t *target =
        jump != NULL ? jump : json_object_get(statement, "goto");

    if (match == MATCH_NO || v->is_over)
        return;
    if (target != NULL) {
        enum nft_outcome outcome =
            walk_chain(w, api_str(target, "target"), v->depth + 1);

        if (jump == NULL || outcome != OUTCOME_RETURN)
            leave_chain(v, outcome, match);
    } else if (json_object_get(statement, "accept") != NULL ||
               json_object_get(statement, "queue") != NULL ||
               json_object_get(statement, "synproxy") != NULL) {
        leave_chain(v, OUTCOME_ACCEPT, match);
    } else if (json_object_get(statement, "return") != NULL) {
        leave_chain(v, OUTCOME_RETURN, match);
    } else if (json_object_get(statement, "drop") != NULL ||
               json_object_get(statement, "reject") != NULL) {
        w->blocking_chain = v->chain;
        leave_chain(v, OUTCOME_BLOCK, match);
    }
}

static void apply_map(struct nft_walk *w, struct nft_visit *v,
                      const json_t *map, enum nft_match match)
{
    struct nft_field field = get_field(json_object_get(map, "key"), w->packet);
    const json_t *pairs = json_object_get(json_object_get(map, "data"), "set"),
                 *pair;
    size_t i;

    match = match_both(match, field.has);
    if (pairs == NULL)
        leave_chain(v, OUTCOME_ACCEPT, match);
    json_array_foreach(pairs, i, pair)
    {
        apply_verdict(
            w, v, json_array_get(pair, 1),
            match_both(match, match_element(field, json_array_get(pair, 0))));
    }
}

static void apply_rule(struct nft_walk *w, struct nft_visit *v,
                       const json_t *rule)
{
    enum nft_match match = MATCH_YES;
    const json_t *statement;
    size_t i;

    json_array_foreach(json_object_get(rule, "expr"), i, statement)
    {
        const json_t *condition = json_object_get(statement, "match");
        const json_t *map = json_object_get(statement, "vmap");

        if (condition != NULL) {
            match = match_both(match, match_condition(condition, w->packet));
        } else if (map != NULL) {
            apply_map(w, v, map, match);
        } else if (json_object_get(statement, "counter") == NULL &&
                   json_object_get(statement, "log") == NULL) {
            apply_verdict(w, v, statement, match);
            /* Any other statement, such as a rate limit, may end the rule. */
            match = match_both(match, MATCH_MAYBE);
        }
    }
}

static bool is_in_table(const json_t *object, const char *key,
                        const json_t *chain)
{
    return has_text(object, key, api_str(chain, "table")) &&
           has_text(object, "family", api_str(chain, "family"));
}

static enum nft_outcome walk_chain(struct nft_walk *w, const char *chain,
                                   unsigned depth)
{
    struct nft_visit v = {.chain = chain, .depth = depth};

    for (size_t i = 0; i < json_array_size(w->items) && !v.is_over; i++) {
        const json_t *rule =
            json_object_get(json_array_get(w->items, i), "rule");
        const json_t *table =
            json_object_get(json_array_get(w->items, i), "table");

        if (++w->steps > STEPS_MAX || depth > DEPTH_MAX)
            return OUTCOME_ACCEPT;
        /* A table with flags may be dormant; nft 1.0 does not print their names reliably.
         * firewalld sets other flags. */
        if (is_in_table(table, "name", w->base) &&
            json_object_get(table, "flags") != NULL &&
            !has_text(table, "name", "firewalld"))
            return OUTCOME_ACCEPT;
        if (has_text(rule, "chain", chain) &&
            is_in_table(rule, "table", w->base))
            apply_rule(w, &v, rule);
    }
    leave_chain(&v, OUTCOME_RETURN, MATCH_YES);
    return v.best;
}

static const char *advise_nft(const struct nft_walk *w, char *advice)
{
    static const char zone_prefix[] = "filter_IN_";
    const struct firewall_packet *p = w->packet;
    bool has_zone =
        strncmp(w->blocking_chain, zone_prefix, strlen(zone_prefix)) == 0;
    const char *zone = has_zone ? w->blocking_chain + strlen(zone_prefix) : "";

    if (has_text(w->base, "table", "firewalld")) {
        snprintf(advice, FIREWALL_ADVICE_SIZE,
                 "Run `sudo firewall-cmd --permanent%s%s --add-port=%u/%s && "
                 "sudo firewall-cmd --reload`.",
                 has_zone ? " --zone=" : "", zone, p->port, protocol_of(p));
        return "firewalld";
    }
    snprintf(advice, FIREWALL_ADVICE_SIZE,
             "Run `sudo nft insert rule %s %s %s %s dport %u accept`, and add "
             "that rule to the firewall's configuration.",
             api_str(w->base, "family"), api_str(w->base, "table"),
             api_str(w->base, "name"), protocol_of(p), p->port);
    return "nftables";
}

/* A packet must pass every chain at the input hook. */
static const char *find_nft_block(const json_t *ruleset,
                                  const struct firewall_packet *p, char *advice)
{
    struct nft_walk w = {.items = json_object_get(ruleset, "nftables"),
                         .packet = p};
    const json_t *item;
    size_t i;

    json_array_foreach(w.items, i, item)
    {
        enum nft_outcome outcome;

        w.base = json_object_get(item, "chain");
        if (!has_text(w.base, "hook", "input") ||
            !(has_text(w.base, "family", "inet") ||
              has_text(w.base, "family", p->is_v6 ? "ip6" : "ip")))
            continue;
        w.blocking_chain = "";
        outcome = walk_chain(&w, api_str(w.base, "name"), 0);
        if (outcome == OUTCOME_BLOCK ||
            (outcome == OUTCOME_RETURN && has_text(w.base, "policy", "drop")))
            return advise_nft(&w, advice);
    }
    return NULL;
}

/* ---- ufw, whose iptables rules are opaque to nft ---- */

/* `ports` is a list such as "80,8000:8100/tcp". */
static bool has_port(char *ports, const struct firewall_packet *p)
{
    const char *protocol = strchr(ports, '/');

    if (protocol != NULL && strcmp(protocol + 1, protocol_of(p)) != 0)
        return false;
    do {
        unsigned long first = strtoul(ports, &ports, 10);
        unsigned long last =
            *ports == ':' ? strtoul(ports + 1, &ports, 10) : first;

        if (first <= p->port && p->port <= last)
            return true;
    } while (*ports++ == ',');
    return false;
}

/* `to` is the column "To": [ADDRESS] [PORTS] [(APPLICATION)] [(v6)] [on INTERFACE]. */
static bool ufw_rule_applies(char *to, const struct firewall_packet *p)
{
    const char *previous = "";
    char *word, *rest;

    for (word = strtok_r(to, " ", &rest); word != NULL;
         word = strtok_r(NULL, " ", &rest)) {
        bool is_ports = strspn(word, "0123456789,:") == strcspn(word, "/") &&
                        strstr(word, "::") == NULL;

        if (*word == '(')
            break;
        if (strcmp(previous, "on") == 0
                ? strchr(word, '+') == NULL && strcmp(word, p->interface) != 0
                : is_ports && !has_port(word, p))
            return false;
        previous = word;
    }
    return true;
}

static bool ufw_blocks(const char *status, const struct firewall_packet *p)
{
    static const char *const actions[] = {" ALLOW IN", " LIMIT IN"};

    if (status == NULL ||
        (strstr(status, "\nDefault: deny (incoming)") == NULL &&
         strstr(status, "\nDefault: reject (incoming)") == NULL))
        return false;
    for (size_t i = 0; i < sizeof actions / sizeof *actions; i++) {
        for (const char *at = status; (at = strstr(at, actions[i])) != NULL;
             at++) {
            const char *line = at;
            char to[256];

            while (line > status && line[-1] != '\n')
                line--;
            if (snprintf(to, sizeof to, "%.*s", (int)(at - line), line) >=
                    (int)sizeof to ||
                ufw_rule_applies(to, p))
                return false;
        }
    }
    return true;
}

const char *firewall_find_block(const struct firewall *f,
                                const struct firewall_packet *p,
                                char advice[static FIREWALL_ADVICE_SIZE])
{
    if (!ufw_blocks(f->ufw, p))
        return find_nft_block(f->nft, p, advice);
    snprintf(advice, FIREWALL_ADVICE_SIZE, "Run `sudo ufw allow %u/%s`.",
             p->port, protocol_of(p));
    return "ufw";
}
