#include "server/node/iroh_consent.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/list.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/statefile.h"
#include "crypto/ticket.h"
#include "documents/ticket.h"
#include "relay/iroh_url.h"
#include "server/node/node.h"

#define CONSENTS_MAX 1024
/* The peer table redials a former source for days. Those dials must not keep contacting the relay
 * of an old ticket, so the relay applies only this long after the node was last needed. */
#define NEEDED_MS 5000
#define PATH_SIZE (PATH_MAX + sizeof "/relays")

/* Stored in place of the URL of relay.iroh, so that the consent follows that setting. */
static const char home_alias[] = "home";

enum consent_scope { FOR_NODE, FOR_CLUSTER };
static const char *const scope_names[] = {"node", "cluster"};

struct relay_consent {
    struct list node;
    enum consent_scope scope;
    struct node_id id; /* of the node, or of the cluster's founder */
    char url[NODE_ADDR_RELAY_SIZE]; /* canonical, or `home_alias` */
    bool is_static;                 /* the ticket is in discovery.static */
    uint64_t needed_until_ms;       /* loop's time */
};

struct iroh_consent {
    struct list all; /* least recently needed first */
    size_t len;
    bool is_unsaved;
    char home[NODE_ADDR_RELAY_SIZE];
    char announced[NODE_ADDR_RELAY_SIZE]; /* holds a result of choose_url() */
};

/* ---- the table ----------------------------------------------------------*/

static struct relay_consent *find_consent(const struct node *n,
                                          enum consent_scope scope,
                                          const struct node_id *id)
{
    LIST_FOREACH (it, tmp, &n->relays.consent->all) {
        struct relay_consent *c = LIST_ENTRY(it, struct relay_consent, node);

        if (c->scope == scope && node_id_equal(&c->id, id))
            return c;
    }
    return NULL;
}

static const struct relay_consent *find_cluster_consent(const struct node *n)
{
    const struct join_cluster *cluster = n->cluster.now;

    if (cluster == NULL)
        return NULL;
    return find_consent(n, FOR_CLUSTER, members_founder(cluster->members));
}

static const struct peer *find_peer(const struct node *n,
                                    const struct node_id *id)
{
    return n->peers != NULL ? peers_get(n->peers, id) : NULL;
}

static bool is_listed_member(const struct node *n, const struct node_id *id)
{
    return n->cluster.now != NULL && members_has(n->cluster.now->members, id);
}

/* Does the user want a lasting connection, rather than a single download? */
static bool is_lasting(const struct node *n, const struct relay_consent *c)
{
    const struct peer *peer = find_peer(n, &c->id);

    if (c->scope == FOR_CLUSTER)
        return c == find_cluster_consent(n);
    return c->is_static || is_listed_member(n, &c->id) ||
           (peer != NULL && peer->is_pinned);
}

static void free_consent(struct iroh_consent *table, struct relay_consent *c)
{
    list_remove(&c->node);
    table->len--;
    free(c);
}

static bool evict_consent(struct node *n)
{
    LIST_FOREACH (it, tmp, &n->relays.consent->all) {
        struct relay_consent *c = LIST_ENTRY(it, struct relay_consent, node);

        if (!is_lasting(n, c)) {
            free_consent(n->relays.consent, c);
            return true;
        }
    }
    return false;
}

/* NULL: out of memory, or the table is full of lasting entries. */
static struct relay_consent *put_consent(struct node *n,
                                         enum consent_scope scope,
                                         const struct node_id *id,
                                         const char *url)
{
    struct iroh_consent *table = n->relays.consent;
    struct relay_consent *c = find_consent(n, scope, id);

    if (c == NULL) {
        if (table->len < CONSENTS_MAX || evict_consent(n))
            c = calloc(1, sizeof *c);
        if (c == NULL)
            return NULL;
        c->scope = scope;
        c->id = *id;
        list_push_back(&table->all, &c->node);
        table->len++;
    }
    table->is_unsaved |= strcmp(c->url, url) != 0;
    snprintf(c->url, sizeof c->url, "%s", url);
    return c;
}

static void mark_needed(struct node *n, struct relay_consent *c)
{
    c->needed_until_ms = loop_now_ms(n->loop) + NEEDED_MS;
    list_remove(&c->node);
    list_push_back(&n->relays.consent->all, &c->node);
}

/* ---- the file -----------------------------------------------------------*/

/* "node ID URL" or "cluster FOUNDER URL" */
static enum err parse_consent(char *line, void *arg)
{
    const char *word = strsep(&line, " "), *hex = strsep(&line, " ");
    enum consent_scope scope =
        strcmp(word, scope_names[FOR_NODE]) == 0 ? FOR_NODE : FOR_CLUSTER;
    char canonical[NODE_ADDR_RELAY_SIZE];
    const char *url = canonical;
    struct node_id id;

    if (line == NULL || strcmp(word, scope_names[scope]) != 0 ||
        node_id_parse(hex, &id, NULL) != ERR_OK)
        return ERR_CORRUPT;
    if (strcmp(line, home_alias) == 0)
        url = home_alias;
    else if (iroh_url_parse(line, canonical, NULL) != ERR_OK)
        return ERR_CORRUPT;
    return put_consent(arg, scope, &id, url) != NULL ? ERR_OK : ERR_NOMEM;
}

static const struct statefile relays_file = {.magic = "firn-relays",
                                             .version = 1,
                                             .parse_line = parse_consent,
                                             .needs_final_newline = true,
                                             .skips_damage = true};

static void get_path(const struct node *n, char out[static PATH_SIZE])
{
    snprintf(out, PATH_SIZE, "%s/relays", n->data_dir);
}

/* After a failure, the next ticket or the stop of the node saves the table. */
static void save_consents(struct node *n)
{
    struct iroh_consent *table = n->relays.consent;
    char path[PATH_SIZE], hex[NODE_ID_HEX_SIZE];
    struct buf text;
    enum err e;

    if (!table->is_unsaved)
        return;
    get_path(n, path);
    buf_init(&text, SIZE_MAX);
    e = statefile_header(&relays_file, &text);
    LIST_FOREACH (it, tmp, &table->all) {
        const struct relay_consent *c =
            LIST_ENTRY(it, struct relay_consent, node);

        node_id_hex(&c->id, hex);
        if (e == ERR_OK)
            e = buf_printf(&text, "%s %s %s\n", scope_names[c->scope], hex,
                           c->url);
    }
    if (e == ERR_OK)
        e = buf_save(&text, path);
    if (e != ERR_OK)
        log_warn(LOG_NODE, "cannot write %s: %s", path, err_text(e));
    table->is_unsaved = e != ERR_OK;
    buf_clear(&text);
}

/* ---- giving consent -----------------------------------------------------*/

static bool is_same_relay(const char *a, const char *b)
{
    return a != NULL && b != NULL && iroh_url_equal(a, b);
}

static const char *home_url(const struct node *n)
{
    return *iroh_consent_home(n) != '\0' ? iroh_consent_home(n) : NULL;
}

static bool allows_other_relay(const struct node *n, const char *url)
{
    return n->config->relay_iroh_others != IROH_OTHERS_NONE &&
           strncmp(url, "https:", strlen("https:")) == 0;
}

/* NULL: the relay will not be used. */
static struct relay_consent *add_consent(struct node *n,
                                         enum consent_scope scope,
                                         const struct node_id *id,
                                         const char *text)
{
    char url[NODE_ADDR_RELAY_SIZE];
    struct relay_consent *c = NULL;

    if (iroh_url_parse(text, url, NULL) != ERR_OK)
        return NULL;
    if (is_same_relay(url, home_url(n)))
        c = put_consent(n, scope, id, home_alias);
    else if (allows_other_relay(n, url))
        c = put_consent(n, scope, id, url);
    if (c != NULL)
        mark_needed(n, c);
    return c;
}

void iroh_consent_add_ticket(struct node *n, const struct node_addr *from)
{
    if (add_consent(n, FOR_NODE, &from->id, from->relay) != NULL)
        save_consents(n);
}

void iroh_consent_add_doc_ticket(struct node *n, const char *ticket)
{
    struct doc_ticket *t = malloc(sizeof *t);

    if (t != NULL && doc_ticket_parse(ticket, t, NULL) == ERR_OK) {
        for (size_t i = 0; i < t->len; i++)
            add_consent(n, FOR_NODE, &t->nodes[i].id, t->nodes[i].relay);
        doc_ticket_wipe(t);
        save_consents(n);
    }
    free(t);
}

void iroh_consent_add_invitation(struct node *n, struct join_code *code,
                                 struct errmsg *refusal)
{
    struct node_addr inviter;

    if (node_id_equal(&code->inviter, &n->key.id))
        code->relay[0] = '\0';
    if (add_consent(n, FOR_NODE, &code->inviter, code->relay) != NULL) {
        add_consent(n, FOR_CLUSTER, &code->founder, code->relay);
        save_consents(n);
        return;
    }
    node_addr_init(&inviter, &code->inviter);
    node_addr_set_relay(&inviter, code->relay);
    (void)node_addr_explain_relay(&inviter, ERR_UNREACHABLE, NULL, refusal);
    code->relay[0] = '\0';
}

static void add_static_tickets(struct node *n)
{
    const struct config_texts *entries = &n->config->discovery_static;

    for (size_t i = 0; i < entries->len; i++) {
        struct relay_consent *c = NULL;
        struct ticket t;

        if (ticket_parse_any(entries->at[i], &t, NULL) == ERR_OK)
            c = add_consent(n, FOR_NODE, &t.node.id, t.node.relay);
        if (c != NULL)
            c->is_static = true;
    }
}

/* ---- choosing a relay ---------------------------------------------------*/

/* The settings may have changed since the consent was given. `c` may be NULL. */
static const char *allowed_url(const struct node *n,
                               const struct relay_consent *c)
{
    if (c == NULL)
        return NULL;
    if (strcmp(c->url, home_alias) == 0 || is_same_relay(c->url, home_url(n)))
        return home_url(n);
    return allows_other_relay(n, c->url) ? c->url : NULL;
}

static const char *announced_url(struct node *n, const struct peer *peer)
{
    char *url = n->relays.consent->announced;

    if (peer == NULL || iroh_url_parse(peer->relay, url, NULL) != ERR_OK)
        return NULL;
    return url;
}

/* `ticket` is the consent for this node if it applies now, or else NULL. */
static const char *choose_url(struct node *n, const struct node_id *id,
                              const struct relay_consent *ticket)
{
    const struct peer *peer = find_peer(n, id);
    bool is_member = is_listed_member(n, id);
    const char *announced = announced_url(n, peer), *home = home_url(n);
    const char *of_ticket = allowed_url(n, ticket);
    const char *of_cluster =
        is_member ? allowed_url(n, find_cluster_consent(n)) : NULL;

    /* Anyone can write a ticket with a member's id, so the member's own statement wins. */
    if (of_ticket != NULL && !is_member)
        return of_ticket;
    if (is_same_relay(announced, home))
        return home;
    if (is_same_relay(announced, of_cluster))
        return of_cluster;
    if (announced != NULL && n->config->relay_iroh_others == IROH_OTHERS_ANY &&
        allows_other_relay(n, announced))
        return announced;
    if (of_ticket != NULL)
        return of_ticket;
    /* Announcements are not stored. After a restart, assume that nodes that work together still
     * share a relay. A cluster with cluster.secret has no member list. */
    if (of_cluster != NULL)
        return of_cluster;
    return is_member || (peer != NULL && peer->kind == PEER_FIRN) ? home : NULL;
}

void iroh_consent_prepare_dial(struct node *n, struct node_addr *node)
{
    struct relay_consent *c = find_consent(n, FOR_NODE, &node->id);
    const char *url = choose_url(n, &node->id, c);

    if (c != NULL)
        mark_needed(n, c);
    if (url != NULL)
        node_addr_set_relay(node, url);
}

/* A running download may open a second connection. */
static bool is_needed(const struct node *n, const struct relay_consent *c)
{
    const struct peer *peer = find_peer(n, &c->id);

    return loop_now_ms(n->loop) < c->needed_until_ms ||
           (peer != NULL && peer->state == PEER_CONNECTED &&
            quic_detour_kind(&peer->remote) == QUIC_BY_IROH);
}

const char *iroh_consent_find_url(const struct node_id *peer, void *arg)
{
    struct node *n = arg;
    const struct relay_consent *c = find_consent(n, FOR_NODE, peer);
    bool applies = c != NULL && (is_needed(n, c) || is_lasting(n, c));

    return choose_url(n, peer, applies ? c : NULL);
}

bool iroh_consent_allows_link(const struct peer *peer, void *arg)
{
    struct node *n = arg;
    const struct relay_consent *c = find_consent(n, FOR_NODE, &peer->id);
    bool applies = c != NULL && is_lasting(n, c);

    return choose_url(n, &peer->id, applies ? c : NULL) != NULL;
}

/* ---- opening and closing ------------------------------------------------*/

const char *iroh_consent_home(const struct node *n)
{
    return n->relays.consent->home;
}

enum err iroh_consent_open(struct node *n)
{
    struct iroh_consent *table = calloc(1, sizeof *table);
    struct errmsg em = {0};
    char path[PATH_SIZE];
    enum err e;

    if (table == NULL)
        return ERR_NOMEM;
    list_init(&table->all);
    n->relays.consent = table;
    if (iroh_url_parse(n->config->relay_iroh, table->home, NULL) != ERR_OK)
        table->home[0] = '\0';
    get_path(n, path);
    e = statefile_read(&relays_file, path, n, &em);
    add_static_tickets(n);
    table->is_unsaved = false;
    if (e == ERR_NOMEM)
        return e;
    if (e != ERR_OK && e != ERR_NOT_FOUND)
        log_warn(LOG_NODE,
                 "the iroh relays of earlier tickets and invitations may be "
                 "missing: %s",
                 em.text);
    return ERR_OK;
}

void iroh_consent_close(struct node *n)
{
    struct iroh_consent *table = n->relays.consent;

    if (table == NULL)
        return;
    save_consents(n);
    LIST_FOREACH (it, tmp, &table->all) {
        free_consent(table, LIST_ENTRY(it, struct relay_consent, node));
    }
    free(table);
    n->relays.consent = NULL;
}
