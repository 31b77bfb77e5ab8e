#include "server/fleet/holds/losses.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"

static const struct {
    const char *text, *reason;
} states[] = {
#define LOSS_STATE_ROW(name, text, reason) {text, reason},
    LOSS_STATES(LOSS_STATE_ROW)
#undef LOSS_STATE_ROW
};

const char *loss_state_text(enum loss_state s)
{
    return states[s].text;
}

const char *loss_state_reason(enum loss_state s)
{
    return states[s].reason;
}

static bool merge(struct loss *into, const struct loss *loss)
{
    if ((loss->kind != HOLD_DOCUMENT && loss->kind != HOLD_CONFIGURATION) ||
        into->kind != loss->kind || into->state != loss->state ||
        strcmp(into->name, loss->name) != 0)
        return false;
    into->bytes = loss_sum(into->bytes, loss->bytes);
    into->count = loss_sum(into->count, loss->count);
    return true;
}

enum err loss_list_add(struct loss_list *l, const struct loss *loss)
{
    enum err e;

    l->bytes = loss_sum(l->bytes, loss->bytes);
    if (l->len > 0 && merge(&l->at[l->len - 1], loss))
        return ERR_OK;
    l->total = loss_sum(l->total, 1);
    l->copying = loss_sum(l->copying, loss->state == LOSS_COPYING);
    if (l->len == LOSSES_MAX)
        return ERR_OK;
    e = ARRAY_GROW(l->at, l->len, l->cap);
    if (e == ERR_OK)
        l->at[l->len++] = *loss;
    return e;
}

void loss_list_clear(struct loss_list *l)
{
    free(l->at);
    *l = (struct loss_list){0};
}
