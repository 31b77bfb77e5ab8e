/* Decides which revisions of a configuration this node serves.
 *
 * If trust.publishers protects the name, the current revision is the stored one with the highest
 * trusted counter, provided that the node accepts it. Otherwise it is the revision that the node
 * accepted last, which is saved with its counter because a member can overwrite the record. The
 * history consists of the trusted, unexpired revisions before the current one. A staged revision
 * needs a higher counter than the current one. The node serves a staged revision even if it has no
 * current one, so `record` can consist of staged and abandoned revisions alone.
 *
 * Thread: the loop. */
#pragma once

#include "server/fleet/configurations/configs.h"
#include "trust/statement.h"

struct node;

bool config_is_protected(const struct node *n, const char *name);

/* The statement that the signature of `r` must cover. */
struct statement config_statement(const struct node *n, const char *name,
                                  const struct config_revision *r);

/* Derive `record`, `refusal` and the period of validity from `stored`, and report or withdraw the
 * refusal. */
void config_verify(struct node *n, struct configuration *c);

/* Has a signature expired, or the clock gone back, since config_verify()? */
bool config_needs_verify(const struct configuration *c, uint64_t wall_ms);
