/* The verdict: the one judgement of a node's health that the dashboard, `firn status` and
 * `firn doctor` print.
 *
 * A problem is a finding above a notice, or a neighbour that has vanished. The latter is not a
 * finding, because a finding would raise an alert or fail `firn doctor --strict`, and a node cannot
 * tell a crash from a closed laptop. The quality of links and single failed transfers are not
 * problems: congestion and distance are ordinary, and a transfer reports to its client.
 *
 * Thread: any, unless a function says otherwise; no state. */
#pragma once

#include <jansson.h>

struct findings;

/* [loop] Set `f->vanished` if neighbours have vanished that no finding names. Call this after the
 * checks of members. */
void verdict_note_vanished(struct findings *f);

/* Returns a new object of the schema Verdict, or NULL without memory. `ranked` is the result of
 * findings_rank(). `vanished` may be NULL. `doubt` says why the findings cannot prove health, and is
 * NULL if they can. */
json_t *verdict_make(const json_t *ranked, const json_t *vanished,
                     const char *doubt);
