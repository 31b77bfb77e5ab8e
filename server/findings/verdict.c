#include "server/findings/verdict.h"

#include <string.h>

#include "peers/parting.h"
#include "server/daemon.h"
#include "server/findings/findings.h"
#include "server/fleet/hosts/hosts.h"
#include "server/http/json.h"

/* ---- vanished neighbours --------------------------------------------------*/

/* Offline members and pinned peers have findings of their own, unless the members are ephemeral. */
static bool lacks_finding(const struct findings *f, const struct peer *p)
{
    const struct node *n = f->stats.job.node;

    if (n->cluster.now == NULL)
        return !p->is_pinned;
    return node_is_member(n, &n->key.id) && node_is_member(n, &p->id) &&
           f->counts[FINDING_MEMBERS_OFFLINE] == 0 &&
           !f->reaches_no_full_member &&
           hosts_presence(f->stats.job.daemon->hosts, &p->id) == HOST_OFFLINE;
}

void verdict_note_vanished(struct findings *f)
{
    struct peers *peers = f->stats.job.node->peers;
    char id[NODE_ID_HEX_SIZE], short_id[NODE_ID_SHORT_SIZE];
    struct name_list lost = {0};
    const struct peer *p;
    struct errmsg remedy;

    if (f->stats.p2p != P2P_RUNNING)
        return;
    for (size_t it = 0; (p = peers_next(peers, &it)) != NULL;) {
        if (!core_has_vanished(peers_core(peers), &p->id) ||
            !lacks_finding(f, p))
            continue;
        node_id_hex(&p->id, id);
        node_id_short(&p->id, short_id);
        name_list_add(&lost, *p->name != '\0' ? p->name : short_id);
    }
    if (lost.len == 0)
        return;
    err_set(&remedy,
            "Check %s. This problem ends when the contact returns, or after %d "
            "minutes.",
            lost.len == 1 ? "its machine and its network"
                          : "their machines and the network",
            PARTING_VANISHED_MS / 60000);
    f->vanished = json_pack(
        "{s:s, s:s, s:s, s:s, s:s, s:s, s:s}", "code", "neighbours_lost",
        "severity", severity_name(SEVERITY_WARNING), "check", "peers", "title",
        lost.len == 1 ? "A node has stopped responding"
                      : "Nodes have stopped responding",
        "remedy", remedy.text, "cli_remedy", remedy.text, "page", "nodes");
    finding_set(f->vanished, "subject", "%s", name_list_end(&lost));
    finding_set(f->vanished, "text",
                "lost contact with %s, which did not announce a stop",
                lost.names.text);
    if (lost.len == 1)
        finding_set(f->vanished, "page", "nodes/%s", id);
}

/* ---- the verdict ----------------------------------------------------------*/

static bool has_string(const json_t *item, const char *field, const char *value)
{
    const char *own = json_string_value(json_object_get(item, field));

    return own != NULL && strcmp(own, value) == 0;
}

static bool has_same(const json_t *a, const json_t *b, const char *field)
{
    return json_equal(json_object_get(a, field), json_object_get(b, field));
}

static json_int_t rank_of(const json_t *item)
{
    const json_t *rank = json_object_get(item, "rank");

    return rank != NULL ? json_integer_value(rank) : INT32_MAX;
}

/* The followers that have halted a rollout are the same problem as that rollout. */
static bool repeats_halt(const json_t *items, const json_t *item)
{
    const char *stuck = finding_codes[FINDING_CONFIG_ROLLOUT_STUCK].code;

    if (!has_string(item, "code", finding_codes[FINDING_FOLLOWER_FAILED].code))
        return false;
    for (size_t i = 0; i < json_array_size(items); i++)
        if (has_string(json_array_get(items, i), "code", stuck) &&
            has_same(json_array_get(items, i), item, "subject"))
            return true;
    return false;
}

/* Returns NULL without memory. */
static json_t *new_entry(const json_t *item)
{
    static const char *const fields[] = {
        "code",  "severity", "rank",       "check",   "component",
        "title", "remedy",   "cli_remedy", "command", "page"};
    json_t *entry = json_object();

    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) {
        const json_t *value = json_object_get(item, fields[i]);

        if (value != NULL)
            entry = json_put(entry, fields[i], json_deep_copy(value));
    }
    return json_merge(entry, json_pack("{s:[], s:[]}", "subjects", "texts"));
}

/* `list` has one entry for each code, in the order of the ranks. Returns the borrowed entry for the
 * code of `item`, or NULL without memory. */
static json_t *find_or_add_entry(json_t *list, const json_t *item)
{
    size_t at = 0;
    json_t *entry;

    for (; (entry = json_array_get(list, at)) != NULL &&
           rank_of(entry) <= rank_of(item);
         at++)
        if (has_same(entry, item, "code"))
            return entry;
    entry = new_entry(item);
    return json_array_insert_new(list, at, entry) == 0 ? entry : NULL;
}

/* Returns false without memory. */
static bool add_once(json_t *strings, json_t *string)
{
    if (!json_is_string(string))
        return true;
    for (size_t i = 0; i < json_array_size(strings); i++)
        if (json_equal(json_array_get(strings, i), string))
            return true;
    return json_array_append_new(strings, json_copy(string)) == 0;
}

/* Returns false without memory. */
static bool add_finding(json_t *list, const json_t *item)
{
    json_t *entry = find_or_add_entry(list, item);

    return entry != NULL &&
           add_once(json_object_get(entry, "subjects"),
                    json_object_get(item, "subject")) &&
           add_once(json_object_get(entry, "texts"),
                    json_object_get(item, "text"));
}

json_t *verdict_make(const json_t *ranked, const json_t *vanished,
                     const char *doubt)
{
    json_auto_t *problems = json_array(), *notices = json_array();
    bool is_ok =
        ranked != NULL && (vanished == NULL || add_finding(problems, vanished));
    const char *state = doubt != NULL ? "unknown" : "healthy";

    for (size_t i = 0; is_ok && i < json_array_size(ranked); i++) {
        const json_t *item = json_array_get(ranked, i);

        if (has_string(item, "severity", severity_name(SEVERITY_NOTICE)))
            is_ok = add_finding(notices, item);
        else if (!has_string(item, "severity", "ok") &&
                 !repeats_halt(ranked, item))
            is_ok = add_finding(problems, item);
    }
    if (!is_ok)
        return NULL;
    if (json_array_size(problems) > 0) {
        state = "needs_attention";
        doubt = NULL;
    }
    return json_pack("{s:s, s:s?, s:O, s:O}", "state", state, "reason", doubt,
                     "problems", problems, "notices", notices);
}
