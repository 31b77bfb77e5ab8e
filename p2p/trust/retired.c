#include "trust/retired.h"

#include <string.h>

/* Would the signature be valid if the publisher still had this pattern? */
static bool was_valid(struct publisher p, char *pattern,
                      const struct statement *s, const char *signature)
{
    p.patterns = &pattern;
    p.patterns_len = 1;
    return publishers_verify(&(struct publishers){.at = &p, .len = 1}, s,
                             signature, NULL, NULL) == ERR_OK;
}

const struct publisher *retired_find_signer(const struct publishers *list,
                                            const struct statement *s,
                                            const char *signature)
{
    const size_t len = strlen(RETIRED_PREFIX);

    for (size_t i = 0; i < list->len; i++) {
        const struct publisher *p = &list->at[i];

        for (size_t k = 0; k < p->patterns_len; k++)
            if (strncmp(p->patterns[k], RETIRED_PREFIX, len) == 0 &&
                was_valid(*p, p->patterns[k] + len, s, signature))
                return p;
    }
    return NULL;
}
