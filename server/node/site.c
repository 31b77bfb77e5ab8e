#include "server/node/site.h"

#include <string.h>

#include "base/text.h"
#include "peers/records.h"
#include "server/node/membership.h"
#include "server/node/node.h"

/* NULL: the node has no such label. */
static const char *own_site(const struct node *n)
{
    static const char key[] = "site=";
    const struct config_texts *labels = &n->labels.list;

    for (size_t i = 0; i < labels->len; i++)
        if (strncmp(labels->at[i], key, strlen(key)) == 0 &&
            labels->at[i][strlen(key)] != '\0')
            return labels->at[i] + strlen(key);
    return NULL;
}

static bool names_site(const struct records_entry *r, const char *site)
{
    char name[NODE_NAME_MAX + 1];
    struct record_links links;

    /* A record has only the beginning of a long label. */
    utf8_copy_text(name, sizeof name, site, strlen(site));
    return r != NULL && record_read_links(&r->record, &links) == ERR_OK &&
           strcmp(links.site, name) == 0;
}

enum peer_site node_site_of(const struct node_id *peer, void *arg)
{
    const struct node *n = arg;
    const char *site = own_site(n);
    struct record_key key = {.origin = *peer, .kind = RECORD_LINKS};

    if (site == NULL || n->peers == NULL)
        return PEER_SITE_NONE;
    return names_site(records_get(core_records(peers_core(n->peers)), &key),
                      site)
               ? PEER_SITE_SAME
               : PEER_SITE_OTHER;
}

bool node_site_load(void *arg)
{
    struct node *n = arg;

    if (own_site(n) == NULL)
        return false;
    fleet_view_request(n);
    return fleet_view_is_loading(n);
}

size_t node_site_neighbours(struct node_id *out, size_t max, void *arg)
{
    struct node *n = arg;
    const char *site = own_site(n);
    const struct records_entry *r;
    size_t len = 0, it = 0;

    if (site == NULL || n->peers == NULL)
        return 0;
    while (len < max && (r = records_next(core_records(peers_core(n->peers)),
                                          &it)) != NULL) {
        const struct node_id *id = &r->key.origin;

        if (r->key.kind == RECORD_LINKS && !node_id_equal(id, &n->key.id) &&
            names_site(r, site) && node_is_fellow_member(n, id) &&
            node_is_online(n, id))
            out[len++] = *id;
    }
    return len;
}
