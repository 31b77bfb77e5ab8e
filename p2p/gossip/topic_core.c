#include "gossip/topic_core.h"

#include <assert.h>

void topic_core_init(struct topic_core *c, struct topic_self *self,
                     uint64_t seed)
{
    views_init(&c->views, &self->id, &self->data, seed);
    plumtree_init(&c->tree, &self->cached);
}

void topic_core_clear(struct topic_core *c)
{
    views_clear(&c->views);
    plumtree_clear(&c->tree);
}

size_t
topic_core_neighbors(const struct topic_core *c,
                     struct plumtree_neighbor out[static VIEWS_NEIGHBORS])
{
    size_t len = 0;

    for (size_t i = 0; i < VIEWS_MAX; i++) {
        const struct member *m = &c->views.at[i];

        if (m->state == MEMBER_ACTIVE)
            out[len++] = (struct plumtree_neighbor){m->id, m->since};
    }
    return len;
}

/* These events change no neighbour. */
static bool is_for_tree(const struct topic_event *e)
{
    return e->kind == TOPIC_ROOM ||
           (e->kind == TOPIC_MESSAGE && e->msg->kind >= MSG_GOSSIP);
}

static void update_tree(struct topic_core *c, uint64_t now_ms)
{
    struct plumtree_neighbor at[VIEWS_NEIGHBORS];

    plumtree_set_neighbors(&c->tree, now_ms, at, topic_core_neighbors(c, at));
}

static void on_message(struct topic_core *c, uint64_t now_ms,
                       const struct topic_event *e, struct topic_acts *acts)
{
    if (e->is_guest)
        views_take_guest(&c->views, now_ms, e->peer, e->msg, acts);
    else if (e->msg->kind < MSG_GOSSIP)
        views_take(&c->views, now_ms, e->peer, e->msg, acts);
    else
        plumtree_take(&c->tree, now_ms, e->peer, e->msg, e->worth, acts);
}

static void on_bad(struct topic_core *c, uint64_t now_ms,
                   const struct topic_event *e, struct topic_acts *acts)
{
    if (e->msg->is_swarm)
        plumtree_reject(&c->tree, now_ms, &e->msg->id);
    views_drop(&c->views, now_ms, e->peer, acts);
}

void topic_core_step(struct topic_core *c, uint64_t now_ms,
                     const struct topic_event *e, struct topic_acts *acts)
{
    topic_acts_reset(acts);
    switch (e->kind) {
    case TOPIC_TICK:
        views_tick(&c->views, now_ms, acts);
        break;
    case TOPIC_ONLINE:
    case TOPIC_OFFLINE:
        views_online(&c->views, now_ms, e->kind == TOPIC_ONLINE, acts);
        break;
    case TOPIC_ADD:
        views_add(&c->views, now_ms, e->peer, acts);
        break;
    case TOPIC_REMOVE:
        views_remove(&c->views, now_ms, e->peer, acts);
        break;
    case TOPIC_PREFER:
        views_prefer(&c->views, now_ms, e->peer, e->is_preferred, acts);
        break;
    case TOPIC_FORGET:
        views_forget(&c->views, now_ms, e->peer, acts);
        break;
    case TOPIC_REJOIN:
        views_rejoin(&c->views, acts);
        break;
    case TOPIC_CONNECTED:
        views_connected(&c->views, now_ms, e->peer);
        break;
    case TOPIC_LOST:
        views_lost(&c->views, now_ms, e->peer, e->is_orderly, acts);
        break;
    case TOPIC_ROOM:
        plumtree_send_unsent(&c->tree, e->peer, acts);
        break;
    case TOPIC_MESSAGE:
        on_message(c, now_ms, e, acts);
        break;
    case TOPIC_BAD:
        on_bad(c, now_ms, e, acts);
        break;
    case TOPIC_LEAVE:
        views_leave(&c->views, acts);
        break;
    }
    if (!is_for_tree(e))
        update_tree(c, now_ms);
    if (e->kind == TOPIC_TICK)
        plumtree_tick(&c->tree, now_ms, acts);
}

enum err topic_core_send(struct topic_core *c, uint64_t now_ms,
                         const struct slice *content, bool is_swarm,
                         struct topic_acts *acts)
{
    topic_acts_reset(acts);
    return plumtree_send(&c->tree, now_ms, content, is_swarm, acts);
}

void topic_core_not_sent(struct topic_core *c, uint64_t now_ms,
                         const struct topic_act *act)
{
    if (act->msg < MSG_GOSSIP)
        views_not_sent(&c->views, now_ms, &act->peer);
    else
        plumtree_not_sent(&c->tree, act);
}

uint64_t topic_core_next_ms(const struct topic_core *c)
{
    uint64_t views = views_next_ms(&c->views);
    uint64_t tree = plumtree_next_ms(&c->tree);

    return views < tree ? views : tree;
}

void topic_core_check(const struct topic_core *c)
{
    struct plumtree_neighbor at[VIEWS_NEIGHBORS];
    size_t len = topic_core_neighbors(c, at), there = 0;

    views_check(&c->views);
    plumtree_check(&c->tree);
    for (size_t i = 0; i < VIEWS_NEIGHBORS; i++)
        there += c->tree.peers[i].is_there;
    assert(there == len);
}
