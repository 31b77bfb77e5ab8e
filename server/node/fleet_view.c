#include "server/node/fleet_view.h"

#include "base/loop.h"
#include "peers/leaves.h"
#include "server/node/node.h"

#define LOAD_MAX_MS 4000

void fleet_view_add(struct node *n, struct fleet_source *s)
{
    list_push_back(&n->view.sources, &s->node);
    if (n->view.is_open)
        s->set_open(s, true);
}

void fleet_view_remove(struct fleet_source *s)
{
    list_remove(&s->node);
}

static void set_open(struct fleet_view *v, bool is_open)
{
    v->is_open = is_open;
    LIST_FOREACH (it, tmp, &v->sources) {
        struct fleet_source *s = LIST_ENTRY(it, struct fleet_source, node);

        s->set_open(s, is_open);
    }
}

void fleet_view_request(struct node *n)
{
    n->view.requested_ms = loop_now_ms(n->loop);
    if (n->view.is_open || !node_is_light(n, &n->key.id))
        return;
    n->view.opened_ms = n->view.requested_ms;
    set_open(&n->view, true);
}

static bool has_loading_source(struct fleet_view *v)
{
    LIST_FOREACH (it, tmp, &v->sources) {
        struct fleet_source *s = LIST_ENTRY(it, struct fleet_source, node);

        if (s->is_loading(s))
            return true;
    }
    return false;
}

bool fleet_view_is_loading(struct node *n)
{
    return n->view.is_open &&
           loop_now_ms(n->loop) < n->view.opened_ms + LOAD_MAX_MS &&
           has_loading_source(&n->view);
}

void fleet_view_request_links(struct node *n)
{
    struct fleet_view *v = &n->view;

    fleet_view_request(n);
    v->links_requested_ms = v->requested_ms;
    if (v->has_links || !v->is_open || n->peers == NULL)
        return;
    v->has_links = true;
    v->links_opened_ms = v->requested_ms;
    peers_set_all_links(n->peers, true);
}

bool fleet_view_awaits_links(struct node *n)
{
    return fleet_view_is_loading(n) ||
           (n->view.has_links && n->peers != NULL &&
            loop_now_ms(n->loop) < n->view.links_opened_ms + LOAD_MAX_MS &&
            core_awaits_all_links(peers_core(n->peers)));
}

bool fleet_view_is_complete(struct node *n)
{
    return !node_is_light(n, &n->key.id) ||
           (n->view.is_open && n->peers != NULL &&
            !core_is_out_of_view(peers_core(n->peers), &n->key.id) &&
            !has_loading_source(&n->view));
}

void fleet_view_tick(struct node *n)
{
    if (n->view.has_links && n->peers != NULL &&
        loop_now_ms(n->loop) >= n->view.links_requested_ms + FLEET_VIEW_MS) {
        n->view.has_links = false;
        peers_set_all_links(n->peers, false);
    }
    if (n->view.is_open &&
        loop_now_ms(n->loop) >= n->view.requested_ms + FLEET_VIEW_MS)
        set_open(&n->view, false);
}
