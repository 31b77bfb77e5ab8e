/* The file has one line for each member, with tabs between the fields. An unknown value is empty.
 *
 *     firn-presence 1
 *     ID  LAST_SEEN_MS  FREE_BYTES  ADDRESS  VERSION  NAME */
#include "server/fleet/hosts/presence.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/minmax.h"
#include "base/statefile.h"
#include "base/text.h"
#include "base/units.h"
#include "base/workers.h"
#include "peers/leaves.h"
#include "peers/membership/member_record.h"
#include "peers/stall.h"
#include "server/config/config.h"
#include "server/node/node.h"

#define POLL_MS 5000 /* the precision of last_seen_ms */
/* After a crash of this node, the saved time of an online member is at most this old. */
#define SAVE_MS 300000
#define AGENT_PREFIX "firn/"

enum { F_ID, F_SEEN, F_FREE, F_ADDRESS, F_VERSION, F_NAME, FIELDS };

struct presence_slot {
    struct presence_entry entry;
    uint64_t seq; /* of the link record that was last read */
};

struct presence {
    struct node *node;
    struct fleet_source source;
    char path[PATH_MAX + 16];
    struct map slots; /* node id -> struct presence_slot */
    uint64_t polled_ms, saved_ms;
    bool has_changed; /* a member has appeared, gone offline or been removed */
    bool is_outdated; /* any value differs from the file */
    bool is_failing;  /* the error of the latest write was logged */
    bool is_writing;  /* a worker owns the fields below */
    struct work write;
    struct buf text;
    enum err write_err;
};

/* Returns NULL if memory is short or the table is full. */
static struct presence_slot *find_or_add_slot(struct presence *pr,
                                              const struct node_id *id)
{
    struct presence_slot *s = map_get(&pr->slots, id);

    if (s != NULL)
        return s;
    s = calloc(1, sizeof *s);
    if (s == NULL || map_set(&pr->slots, id, s) == ERR_OK)
        return s;
    free(s);
    return NULL;
}

static void copy_name(char out[static NODE_NAME_MAX + 1], const char *text)
{
    if (*text != '\0' && strcmp(text, out) != 0)
        utf8_copy_text(out, NODE_NAME_MAX + 1, text, strlen(text));
}

/* ---- the file -----------------------------------------------------------*/

static enum err parse_line(char *line, void *arg)
{
    struct presence_entry e = {0};
    struct presence_slot *s;
    struct node_id id;
    char *f[FIELDS];

    for (size_t i = 0; i < FIELDS; i++)
        f[i] = strsep(&line, "\t");
    if (f[F_NAME] == NULL || node_id_parse(f[F_ID], &id, NULL) != ERR_OK ||
        !units_parse_count(f[F_SEEN], &e.last_seen_ms) ||
        e.last_seen_ms > MEMBER_TIME_MAX)
        return ERR_CORRUPT;
    e.has_free_bytes = units_parse_count(f[F_FREE], &e.free_bytes);
    e.has_address = addr_parse(f[F_ADDRESS], &e.address, NULL) == ERR_OK;
    copy_name(e.version, f[F_VERSION]);
    copy_name(e.name, f[F_NAME]);
    s = find_or_add_slot(arg, &id);
    if (s != NULL)
        s->entry = e;
    return ERR_OK;
}

static const struct statefile presence_file = {.magic = "firn-presence",
                                               .version = 1,
                                               .parse_line = parse_line,
                                               .skips_damage = true};

static enum err format_line(struct buf *out, const struct node_id *id,
                            const struct presence_entry *e)
{
    char hex[NODE_ID_HEX_SIZE], address[ADDR_TEXT_SIZE] = "", bytes[24] = "";

    node_id_hex(id, hex);
    if (e->has_address)
        addr_format(&e->address, address);
    if (e->has_free_bytes)
        snprintf(bytes, sizeof bytes, "%" PRIu64, e->free_bytes);
    return buf_printf(out, "%s\t%" PRIu64 "\t%s\t%s\t%s\t%s\n", hex,
                      e->last_seen_ms, bytes, address, e->version, e->name);
}

static void write_file(struct work *w)
{
    struct presence *pr = LIST_ENTRY(w, struct presence, write);

    if (pr->write_err == ERR_OK)
        pr->write_err = buf_save(&pr->text, pr->path);
}

static void on_written(struct work *w)
{
    struct presence *pr = LIST_ENTRY(w, struct presence, write);

    pr->is_writing = false;
    buf_clear(&pr->text);
    if (pr->write_err != ERR_OK && !pr->is_failing)
        log_warn(LOG_NODE, "cannot save %s: %s", pr->path,
                 err_text(pr->write_err));
    pr->is_failing = pr->write_err != ERR_OK;
    pr->is_outdated |= pr->is_failing;
}

static void start_write(struct presence *pr)
{
    const struct presence_slot *s;
    const void *id;
    size_t it = 0;

    buf_init(&pr->text, SIZE_MAX);
    pr->write_err = statefile_header(&presence_file, &pr->text);
    while (pr->write_err == ERR_OK &&
           (s = map_next(&pr->slots, &it, &id)) != NULL)
        pr->write_err = format_line(&pr->text, id, &s->entry);
    pr->has_changed = pr->is_outdated = false;
    pr->saved_ms = loop_now_ms(pr->node->loop);
    pr->is_writing = true;
    pr->write = (struct work){.run = write_file, .done = on_written};
    workers_submit(pr->node->workers, &pr->write);
}

static void wait_for_write(struct presence *pr)
{
    while (pr->is_writing)
        loop_run_once(pr->node->loop, 100);
}

/* ---- observing the members ----------------------------------------------*/

static void copy_identity(struct presence_entry *e, const char *name,
                          const char *agent)
{
    size_t len = strlen(AGENT_PREFIX);

    copy_name(e->name, name);
    copy_name(e->version,
              strncmp(agent, AGENT_PREFIX, len) == 0 ? agent + len : agent);
}

/* Returns false for the placeholder address of a relay circuit or a tunnel. */
static bool copy_address(struct presence_entry *e, const struct addr *a)
{
    enum record_path path = record_path_of(a);

    if (path != RECORD_PATH_IPV4 && path != RECORD_PATH_IPV6)
        return false;
    e->address = *a;
    e->has_address = true;
    return true;
}

static void read_identity(struct presence_entry *e, const struct peer *p)
{
    /* The peer table may have older values of an unlinked member than its link record. */
    if (p != NULL && (p->state == PEER_CONNECTED || *e->name == '\0'))
        copy_identity(e, p->name, p->agent);
}

static void read_address(struct presence_entry *e, const struct peer *p)
{
    struct addr at[PEER_MAX_ADDRS];
    size_t len;

    if (p->state == PEER_CONNECTED && copy_address(e, &p->remote))
        return;
    len = e->is_online || !e->has_address
              ? peer_dial_addrs(p, at, PEER_MAX_ADDRS)
              : 0;
    for (size_t i = 0; i < len; i++)
        if (copy_address(e, &at[i]))
            return;
}

static void read_link_record(struct presence_slot *s, const struct node *n,
                             const struct node_id *id)
{
    struct record_key key = {.origin = *id, .kind = RECORD_LINKS};
    const struct records_entry *r =
        records_get(core_records(peers_core(n->peers)), &key);
    struct record_links links;

    if (r == NULL || r->seq == s->seq ||
        record_read_links(&r->record, &links) != ERR_OK)
        return;
    s->seq = r->seq;
    copy_identity(&s->entry, links.name, links.agent);
    s->entry.has_free_bytes = true;
    s->entry.free_bytes = links.room;
    s->entry.is_almost_full = links.room < links.used / 19;
    s->entry.is_stalled = links.room == 0 && record_has_stall(&r->record);
    memcpy(s->entry.site, links.site, sizeof links.site);
    s->entry.has_cache = true;
    s->entry.cache = links.cache;
    s->entry.cache_ms =
        clock_wall_ms() - sub_or_zero(loop_now_ms(n->loop), r->made_ms);
}

static void note_seen(struct presence_entry *e, uint64_t wall_ms)
{
    if (wall_ms > e->last_seen_ms)
        e->last_seen_ms = wall_ms;
}

/* A dead member keeps its links for peers.dead_after, so a link proves only that the member was
 * alive that long before. The time of a packet is exact. */
static void update_last_seen(struct presence_entry *e, const struct node *n,
                             const struct peer *p)
{
    uint64_t dead_ms = n->config->peers.dead_ms;
    uint64_t linked_ms = e->is_online ? clock_wall_ms()
                         : p != NULL  ? p->last_connected_ms
                                      : 0;

    if (linked_ms > dead_ms)
        note_seen(e, linked_ms - dead_ms);
    if (p != NULL)
        note_seen(e, p->last_heard_ms);
}

static const struct peer *find_peer(const struct node *n,
                                    const struct node_id *id)
{
    return n->peers != NULL ? peers_get(n->peers, id) : NULL;
}

/* Returns NULL for a non-member. A consumer that is out of view gets no new slot. */
static struct presence_slot *find_member_slot(struct presence *pr,
                                              const struct node_id *id)
{
    struct node *n = pr->node;
    const struct core *core = n->peers != NULL ? peers_core(n->peers) : NULL;

    if (core == NULL ||
        (core_is_out_of_view(core, id) && !node_is_online(n, id)))
        return map_get(&pr->slots, id);
    return node_is_member(n, id) || core_is_unproven(core, id)
               ? find_or_add_slot(pr, id)
               : NULL;
}

/* Update everything but the address. A node without a slot uses `spare`, which must be zeroed. */
static struct presence_entry *update_entry(struct presence *pr,
                                           const struct node_id *id,
                                           struct presence_slot *spare)
{
    struct node *n = pr->node;
    const struct peer *p = find_peer(n, id);
    struct presence_slot *kept = find_member_slot(pr, id);
    struct presence_slot *s = kept != NULL ? kept : spare;
    struct presence_entry *e = &s->entry;
    bool was_online = e->is_online;

    if (n->peers == NULL)
        return e;
    e->is_online = node_is_online(n, id);
    read_link_record(s, n, id);
    read_identity(e, p);
    update_last_seen(e, n, p);
    /* Without a member list, no member is ever listed as offline. */
    if (n->cluster.now != NULL && kept != NULL) {
        pr->has_changed |= e->is_online != was_online;
        pr->is_outdated |= e->is_online || was_online;
    }
    return e;
}

void presence_get(struct presence *pr, const struct node_id *id,
                  struct presence_entry *out)
{
    struct presence_slot spare = {0};

    *out = *update_entry(pr, id, &spare);
}

const char *presence_find_name(struct presence *pr, const struct node_id *id)
{
    const struct peer *p = find_peer(pr->node, id);
    const char *name = p != NULL && *p->name != '\0' ? p->name : NULL;
    struct presence_slot *s;

    if ((name != NULL && p->state == PEER_CONNECTED) ||
        (s = find_member_slot(pr, id)) == NULL)
        return name;
    if (pr->node->peers != NULL)
        read_link_record(s, pr->node, id);
    return *s->entry.name != '\0' ? s->entry.name : name;
}

bool presence_find_address(struct presence *pr, const struct node_id *id,
                           struct addr *out)
{
    const struct peer *p = find_peer(pr->node, id);
    struct presence_slot spare = {0};
    struct presence_entry *e = update_entry(pr, id, &spare);

    if (p != NULL)
        read_address(e, p);
    *out = e->address;
    return e->has_address;
}

bool presence_is_full(struct presence *pr, const struct node_id *id)
{
    struct presence_slot *s = find_or_add_slot(pr, id);

    if (s == NULL || pr->node->peers == NULL)
        return false;
    read_link_record(s, pr->node, id);
    return s->entry.has_free_bytes && s->entry.free_bytes == 0;
}

static void poll_members(struct presence *pr)
{
    const struct node *n = pr->node;
    const struct cluster_member *m;
    struct addr unused;
    const void *key;
    size_t it = 0;

    while (map_next(&pr->slots, &it, &key) != NULL) {
        struct node_id id = *(const struct node_id *)key;

        if (node_is_member(n, &id))
            continue;
        free(map_remove(&pr->slots, &id));
        if (n->cluster.now != NULL)
            pr->has_changed = pr->is_outdated = true;
    }
    for (it = 0; (m = node_next_member(n, &it)) != NULL;)
        if (!node_id_equal(&m->id, &n->key.id) &&
            (n->peers == NULL ||
             !core_is_out_of_view(peers_core(n->peers), &m->id)))
            (void)presence_find_address(pr, &m->id, &unused);
}

void presence_tick(struct presence *pr)
{
    uint64_t now_ms = loop_now_ms(pr->node->loop);

    if (now_ms - pr->polled_ms < POLL_MS)
        return;
    pr->polled_ms = now_ms;
    poll_members(pr);
    if (pr->is_outdated && !pr->is_writing &&
        (pr->has_changed || now_ms - pr->saved_ms >= SAVE_MS))
        start_write(pr);
}

/* ---- the fleet view -----------------------------------------------------*/

static void set_view_open(struct fleet_source *s, bool is_open)
{
    struct node *n = LIST_ENTRY(s, struct presence, source)->node;

    if (n->peers != NULL)
        peers_set_view(n->peers, is_open);
}

static bool is_view_loading(struct fleet_source *s)
{
    const struct node *n = LIST_ENTRY(s, struct presence, source)->node;

    return n->peers != NULL && core_is_view_loading(peers_core(n->peers));
}

/* ---- creation and shutdown ----------------------------------------------*/

enum err presence_new(struct node *n, struct presence **out)
{
    struct presence *pr = calloc(1, sizeof *pr);
    struct errmsg em = {0};
    enum err e;

    if (pr == NULL)
        return ERR_NOMEM;
    pr->node = n;
    pr->polled_ms = pr->saved_ms = loop_now_ms(n->loop);
    map_init(&pr->slots, NODE_ID_LEN, 2 * (size_t)MEMBERS_MAX);
    snprintf(pr->path, sizeof pr->path, "%s/presence", n->data_dir);
    e = statefile_read(&presence_file, pr->path, pr, &em);
    if (e != ERR_OK && e != ERR_NOT_FOUND)
        log_warn(LOG_NODE, "%s; details of offline members may be missing",
                 em.text);
    pr->source = (struct fleet_source){.set_open = set_view_open,
                                       .is_loading = is_view_loading};
    fleet_view_add(n, &pr->source);
    *out = pr;
    return ERR_OK;
}

void presence_free(struct presence *pr)
{
    struct presence_slot *s;

    if (pr == NULL)
        return;
    fleet_view_remove(&pr->source);
    wait_for_write(pr);
    poll_members(pr);
    if (pr->is_outdated)
        start_write(pr);
    wait_for_write(pr);
    for (size_t it = 0; (s = map_next(&pr->slots, &it, NULL)) != NULL;)
        free(s);
    map_clear(&pr->slots);
    free(pr);
}
