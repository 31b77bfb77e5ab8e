#include "server/api/rollouts/listed_nodes.h"

#include <string.h>

#include "server/daemon.h"
#include "server/fleet/hosts/hosts.h"

#define WORDS_MAX 1000
#define PREFIX_MIN 8 /* digits of an id */

static size_t count_named(const struct daemon *d, const char *name)
{
    const struct cluster_member *m;
    size_t count = 0;

    for (size_t it = 0; (m = node_next_member(d->node, &it)) != NULL;)
        count += strcmp(hosts_name(d->hosts, &m->id), name) == 0;
    return count;
}

/* Returns NULL unless the id of exactly one member begins with `digits`. */
static const char *name_of_id(const struct daemon *d, const char *digits)
{
    const struct cluster_member *m, *found = NULL;
    char hex[NODE_ID_HEX_SIZE];

    for (size_t it = 0; (m = node_next_member(d->node, &it)) != NULL;) {
        node_id_hex(&m->id, hex);
        if (strlen(digits) < PREFIX_MIN ||
            strncmp(hex, digits, strlen(digits)) != 0)
            continue;
        if (found != NULL)
            return NULL;
        found = m;
    }
    return found != NULL ? hosts_name(d->hosts, &found->id) : NULL;
}

/* Returns NULL after an error. */
static const char *resolve_word(struct http_job *job, const char *word,
                                enum problem *problem)
{
    const char *name;

    if (count_named(job->daemon, word) > 0)
        return word;
    name = name_of_id(job->daemon, word);
    if (name != NULL && count_named(job->daemon, name) == 1)
        return name;
    *problem = PROBLEM_ROLLOUT_REFUSED;
    if (name == NULL)
        err_set(&job->em,
                "No member of the cluster has the name or id \"%.200s\".",
                word);
    else
        err_set(&job->em,
                "A rollout stores the names of its nodes, and several members "
                "have the name %s. Give each its own node.name, or list that "
                "name to select all of them.",
                name);
    return NULL;
}

enum err rollout_name_nodes(struct http_job *job, const json_t *words,
                            char nodes[static ROLLOUT_NODES_MAX + 1],
                            enum problem *problem)
{
    char names[ROLLOUT_NODES_MAX + 1] = "";

    for (size_t i = 0; i < json_array_size(words); i++) {
        const char *name = json_string_value(json_array_get(words, i));

        if (!rollout_nodes_have(nodes, name))
            name = resolve_word(job, name, problem);
        if (name == NULL)
            return ERR_REFUSED;
        if (i >= WORDS_MAX || rollout_nodes_add(names, name) != ERR_OK) {
            *problem = PROBLEM_ROLLOUT_REFUSED;
            err_set(&job->em,
                    "A rollout can list %d nodes, whose names have %d bytes in "
                    "total. Select the nodes by a label instead.",
                    WORDS_MAX, ROLLOUT_NODES_MAX);
            return ERR_REFUSED;
        }
    }
    memcpy(nodes, names, sizeof names);
    return ERR_OK;
}
