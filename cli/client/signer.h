/* Signs statements with the publisher key of --sign or FIRN_SIGNING_KEY. The key never leaves
 * this process.
 *
 * Thread: main. */
#pragma once

#include "cli/client/api.h"
#include "cli/util/opts.h"
#include "trust/minisign.h"
#include "trust/statement.h"

#define SIGNER_ENV "FIRN_SIGNING_KEY"

/* Rows for a command's table of options. */
#define SIGNER_OPT_SIGN                                                        \
    {"sign", 0, "KEYFILE", OPT_FILES,                                          \
     "sign with this key (default $" SIGNER_ENV ")"}
#define SIGNER_OPT_EXPIRES                                                     \
    {"expires", 0, "DURATION", OPT_NOTHING,                                    \
     "let the signature expire, e.g. after 30d"}
#define SIGNER_OPT_UNSIGNED                                                    \
    {"unsigned", 0, NULL, OPT_NOTHING,                                         \
     "do not sign, even if the name was signed before"}

struct signer;

/* Load the key, read --expires, and fetch the cluster's id from the node. Call this before any
 * upload. `*out` is NULL if no key is given. Prompts for the password of an encrypted key.
 *   ERR_INVALID  the key is unusable or given with --unsigned, or --expires is invalid or lacks a key
 * Other errors are those of api_call(). */
ERR_RESULT enum err signer_open(struct cli *c, const struct opts *o,
                                struct signer **out, struct errmsg *em);
void signer_close(struct signer *s); /* wipes the key; may be NULL */

/* Load a public key from `source`: the key, the text of a .pub file, or its path. ERR_PARSE */
ERR_RESULT enum err signer_load_public(const char *source,
                                       struct minisign_public *out);

/* Load the public part of the secret key in the file `path`. Prompts for the password of an
 * encrypted key. ERR_INVALID */
ERR_RESULT enum err signer_derive_public(const char *path,
                                         struct minisign_public *out,
                                         struct errmsg *em);

/* Was a key given? For commands that must refuse an option in combination with signing. */
bool signer_is_requested(const struct opts *o);

/* Do the options have neither a key nor --unsigned? Such a command must not change a signed name.
 * signer_refuse_unsigned() explains that, and returns ERR_REFUSED. */
bool signer_is_undecided(const struct opts *o);
ERR_RESULT enum err signer_refuse_unsigned(const char *name, struct errmsg *em);

/* Call these before a new revision or version. An existing version passes, because adding it again
 * cannot change its content. Errors are those of api_call(), and:
 *   ERR_REFUSED  signer_is_undecided(), and a revision or version of `name` is signed */
ERR_RESULT enum err signer_check_config(struct cli *c, const struct opts *o,
                                        const char *name, struct errmsg *em);
ERR_RESULT enum err signer_check_image(struct cli *c, const struct opts *o,
                                       const char *name, const char *version,
                                       struct errmsg *em);

/* Is the open file a key file with this signer's key, and without a password? */
bool signer_is_key_file(const struct signer *s, int fd);

/* Has the node verified one of the `signatures` of `object`, one of its responses? */
bool signers_are_trusted(const json_t *object);

/* Does one of the `signatures` of `object`, a response of the node, vouch for `statement`? It does
 * if it verifies with this signer's key, or if the node reports it as trusted. The statement's
 * `cluster` is ignored. */
bool signer_recognizes(const struct signer *s,
                       const struct statement *statement, const json_t *object);

/* Copy `counter` and `expires` from a response. A missing or invalid field gives 0. */
void signer_read_counter(const json_t *object, struct statement *out);

/* The counter for a new statement: the clock in milliseconds, or the previous counter plus 1 if
 * that is higher and signer_recognizes() it. `previous` is rebuilt from `object`; both are NULL
 * if there is no previous statement. */
uint64_t signer_next_counter(const struct signer *s,
                             const struct statement *previous,
                             const json_t *object);

/* Set the statement's `cluster`, and its `expires_s` from --expires; then sign it. The caller sets
 * all other fields. The counter is raised above any recognized one of the same object that the node
 * has reported as ahead of its clock. ERR_INVALID: see statement_format(). */
ERR_RESULT enum err signer_sign(const struct signer *s,
                                struct statement *statement,
                                char out[static MINISIGN_SIGNATURE_SIZE],
                                struct errmsg *em);

/* signer_sign(), then add `signature` to the request `body`; for a channel or a configuration also
 * `counter`, and `expires` if there is an expiry. */
ERR_RESULT enum err signer_sign_request(const struct signer *s,
                                        struct statement *statement,
                                        json_t *body, struct errmsg *em);

/* Add a result of signer_sign() to the query of an upload. "" adds nothing. */
void signature_add_query(struct path *p, const char *signature);

/* Who has signed `object`, for a table: "ci", "45FFAB4CB1D4421E (unverified)", or "" if it is
 * unsigned. Several signers are separated by commas. */
#define SIGNERS_TEXT_SIZE 256
void signers_describe(const json_t *object, char out[static SIGNERS_TEXT_SIZE]);
