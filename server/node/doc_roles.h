/* Gives the documents module the roles of the members; see documents/authors.h.
 *
 * Thread: the loop. */
#pragma once

#include "documents/documents.h"

/* For docs_config.roles. The argument of each function is the struct node. */
extern const struct docs_roles node_doc_roles;

struct node;

/* Add the documents to the fleet view. ERR_NOMEM */
ERR_RESULT enum err node_light_docs_open(struct node *n);
void node_light_docs_close(struct node *n);
