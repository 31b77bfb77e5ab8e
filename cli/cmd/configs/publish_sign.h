/* Signs a revision for `firn publish`.
 *
 * The functions read the history for the next counter, so their errors include those of api_call()
 * and signer_sign().
 *
 * Thread: main. */
#pragma once

#include "cli/client/signer.h"

struct tree_list;

/* Hash the local files of `tree`, and add their signature to the query of the PUT. The errors
 * include those of file_hash(), and ERR_REFUSED if one of the files is the signer's key. */
ERR_RESULT enum err publish_sign_tree(struct cli *c,
                                      const struct signer *signer,
                                      const char *name,
                                      const struct tree_list *tree,
                                      struct path *query, struct errmsg *em);

/* Add `revision` and a new signature of its content to the body of a rollback. Revision 0 selects
 * the previous one. Any member can add revisions to the history, so only one that
 * signer_recognizes() is signed.
 *   ERR_NOT_FOUND  there is no such revision
 *   ERR_REFUSED    the signer does not recognize it */
ERR_RESULT enum err publish_sign_rollback(struct cli *c,
                                          const struct signer *signer,
                                          const char *name, uint64_t revision,
                                          json_t *body, struct errmsg *em);
