/* The publishers that a host trusts, and for which names: the setting trust.publishers.
 *
 * An entry is "LABEL KEY PATTERN...", separated by spaces. In a pattern, "*" matches any
 * characters. The prefix "image:" or "config:" limits a pattern to one kind; a channel belongs to
 * its image. A name that any pattern matches, ignoring case, is protected: it needs a signature by
 * a key whose own pattern matches it exactly.
 *
 * Thread: any, once the list is complete. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/err.h"
#include "trust/minisign.h"
#include "trust/statement.h"

#define PUBLISHER_LABEL_SIZE 65

struct publisher {
    char label[PUBLISHER_LABEL_SIZE];
    struct minisign_public key;
    char **patterns; /* as written, with their prefixes */
    size_t patterns_len;
};

/* A zeroed list is empty, and protects nothing. */
struct publishers {
    struct publisher *at;
    size_t len, cap;
};

/* A label has 1 to 64 of the characters a-z A-Z 0-9 . _ - @ */
bool publisher_label_is_valid(const char *label);

/* Add one entry. After a failure the list is unchanged.
 *   ERR_INVALID  `em` says what is wrong; it never quotes a word that may be a secret key
 *   ERR_NOMEM */
ERR_RESULT enum err publishers_add(struct publishers *list, const char *entry,
                                   struct errmsg *em);
void publishers_clear(struct publishers *list);

/* Does a pattern of this publisher match the name? */
bool publisher_covers(const struct publisher *p, enum statement_kind kind,
                      const char *name);
/* Does the name need a signature? */
bool publishers_protect(const struct publishers *list, enum statement_kind kind,
                        const char *name);

/* Verify that a publisher of the statement's name has signed it. `*out` then points into the
 * list; `out` may be NULL. This function checks neither the expiry nor the counter.
 *
 * On failure `em` has a clause such as "it is not signed".
 *   ERR_NOT_FOUND  `signature` is NULL or ""
 *   ERR_PARSE      it is not a signature file
 *   ERR_ACCESS     its key is not trusted for this name, or the name is not protected
 *   ERR_AUTH       it does not match the statement
 *   ERR_INVALID    see statement_format() */
ERR_RESULT enum err publishers_verify(const struct publishers *list,
                                      const struct statement *s,
                                      const char *signature,
                                      const struct publisher **out,
                                      struct errmsg *em);
