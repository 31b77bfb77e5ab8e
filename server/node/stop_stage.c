#include "server/node/stop_stage.h"

#include <stdatomic.h>

/* The first stage lasts until the loop receives the request to stop. */
static _Atomic(const char *) stage = "the event loop";

void stop_stage_set(const char *what)
{
    atomic_store(&stage, what);
}

const char *stop_stage_get(void)
{
    return atomic_load(&stage);
}
