/* The provider's responses to Demand: one struct ration for each blob that has getters.
 *
 * Thread: the loop. */
#pragma once

#include "base/err.h"

struct answer;
struct provider;

/* Respond to the request of `a`, now or later. The request is refused unless its peer takes part in
 * swarms and this node has the complete blob. */
void rations_enter(struct provider *p, struct answer *a);

/* The answer has ended. One that does not wait for a grant is no error. */
void rations_leave(struct answer *a);

/* All answers must have ended. */
void rations_clear(struct provider *p);
