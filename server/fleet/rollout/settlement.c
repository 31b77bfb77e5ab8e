/* While the node has records, a pass takes one step for each of them every PASS_MS:
 *
 *     read the channels from the leader -> take a turn of the catalogue's writes -> one write
 *
 * Each step decides from the current state, so the next pass repeats a step that has failed. */
#include "server/fleet/rollout/settlement.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/log.h"
#include "base/loop.h"
#include "images/lifecycle/removals.h"
#include "server/fleet/rollout/channels.h"

#define PASS_MS 500
/* Without a member list, nothing confirms that all moves have arrived. A record therefore stays until
 * the node has had a majority for this long. */
#define ARRIVAL_MS 600000

struct settlement {
    struct loop *loop;
    struct catalogue *catalogue;
    struct node_channels *channels;
    struct timer *timer; /* NULL after settlement_free() */
    bool is_running;
    uint64_t majority_ms; /* since when, by the loop's clock; 0: none */
    size_t it;            /* of removal_next() */
    struct removal_id id;
    char channel[IMAGE_NAME_SIZE];
    struct channel_target target;
};

static void start_step(struct settlement *s);

static void end_step(enum err e, void *arg)
{
    struct settlement *s = arg;

    if (s->timer == NULL) {
        free(s);
    } else if (e == ERR_OK || e == ERR_CORRUPT) {
        start_step(s);
    } else {
        s->is_running = false;
        settlement_reconcile(s);
    }
}

static void on_undone(enum err e, void *arg)
{
    struct settlement *s = arg;

    if (e == ERR_OK)
        log_warn(LOG_IMAGES,
                 "%s:%s was deleted without a majority, and has been added "
                 "again, because the channel %s points to it",
                 s->id.name, s->id.version, s->channel);
    end_step(e, s);
}

/* Returns false if no channel remains to be deleted. */
static bool delete_known_channel(struct settlement *s)
{
    struct catalogue *c = s->catalogue;
    struct channel_mover by;
    const char *channel;

    for (size_t it = 0;
         (channel = removal_next_channel(c, &s->id, &it)) != NULL;) {
        if (!removal_includes(c, &s->id, channel, &by))
            continue;
        snprintf(s->channel, sizeof s->channel, "%s", channel);
        s->target = (struct channel_target){
            .revision = catalogue_agreed_revision(c, s->id.name, channel)};
        node_channels_set(s->channels, s->id.name, s->channel, &by, &s->target,
                          NULL, end_step, s);
        return true;
    }
    return false;
}

static void on_turn(enum err e, void *arg)
{
    struct settlement *s = arg;
    struct catalogue *c = s->catalogue;
    const char *channel;

    if (e != ERR_OK || s->timer == NULL) {
        end_step(e, s);
        return;
    }
    if (removal_is_undone(c, &s->id)) {
        removal_forget(c, &s->id, end_step, s);
        return;
    }
    if (delete_known_channel(s))
        return;
    channel = removal_next_channel(c, &s->id, &(size_t){0});
    if (channel != NULL) {
        snprintf(s->channel, sizeof s->channel, "%s", channel);
        removal_undo(c, &s->id, on_undone, s);
    } else if (node_channels_use_raft(s->channels) ||
               (s->majority_ms != 0 &&
                loop_now_ms(s->loop) - s->majority_ms >= ARRIVAL_MS)) {
        removal_forget(c, &s->id, end_step, s);
    } else {
        end_step(ERR_OK, s);
    }
}

static void on_channels(enum err e, void *arg)
{
    struct settlement *s = arg;

    if (e != ERR_OK || s->timer == NULL) {
        end_step(e, s);
        return;
    }
    if (node_channels_lacks_majority(s->channels))
        s->majority_ms = 0;
    else if (s->majority_ms == 0)
        s->majority_ms = loop_now_ms(s->loop);
    catalogue_take_turn(s->catalogue, on_turn, s);
}

static void start_step(struct settlement *s)
{
    s->is_running = removal_next(s->catalogue, &s->it, &s->id);
    if (s->is_running)
        node_channels_refresh(s->channels, s->id.name, NULL, on_channels, s);
    else
        settlement_reconcile(s);
}

static void start_pass(struct timer *t, void *arg)
{
    struct settlement *s = arg;

    s->it = 0;
    start_step(s);
}

void settlement_reconcile(struct settlement *s)
{
    if (!removal_next(s->catalogue, &(size_t){0}, &(struct removal_id){0}))
        s->majority_ms = 0;
    else if (!s->is_running && !timer_is_active(s->timer))
        timer_start(s->timer, PASS_MS);
}

enum err settlement_new(struct loop *loop, struct catalogue *c,
                        struct node_channels *channels, struct settlement **out)
{
    struct settlement *s = malloc(sizeof *s);

    if (s == NULL)
        return ERR_NOMEM;
    *s =
        (struct settlement){.loop = loop, .catalogue = c, .channels = channels};
    if (timer_new(loop, start_pass, s, &s->timer) != ERR_OK) {
        free(s);
        return ERR_NOMEM;
    }
    settlement_reconcile(s);
    *out = s;
    return ERR_OK;
}

void settlement_free(struct settlement *s)
{
    if (s == NULL)
        return;
    timer_free(s->timer);
    s->timer = NULL;
    if (!s->is_running)
        free(s);
}
