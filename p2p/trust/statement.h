/* The text that a publisher signs. docs/reference/configs.md specifies it.
 *
 * A statement is never sent or parsed. The signer and the verifier each build it from the fields
 * that they are about to use, so a signature cannot cover anything else.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/hash.h"

#define STATEMENT_WORD_SIZE 101 /* a name, version or channel, with the NUL */
#define STATEMENT_TEXT_SIZE 768
#define STATEMENT_COUNTER_MAX (UINT64_C(1) << 53) /* exact in any JSON parser */
#define STATEMENT_EXPIRY_MAX_S UINT64_C(253402300799) /* the end of 9999 */
#define STATEMENT_EXPIRY_SIZE sizeof "2027-01-31T12:00:00Z"

enum statement_kind { STATEMENT_IMAGE, STATEMENT_CHANNEL, STATEMENT_CONFIG };

/* "image", "channel" or "config" */
const char *statement_kind_name(enum statement_kind kind);

/* A value without pointers. Fields that the kind does not have are ignored. */
struct statement {
    enum statement_kind kind;
    struct hash cluster;
    char name[STATEMENT_WORD_SIZE];
    char channel[STATEMENT_WORD_SIZE]; /* channel */
    char version[STATEMENT_WORD_SIZE]; /* image, channel */
    struct hash hash;
    uint64_t size;      /* image */
    char format[16];    /* image */
    bool is_file;       /* config */
    uint32_t mode;      /* config: at most 07777 */
    uint64_t counter;   /* channel, config: 1 to STATEMENT_COUNTER_MAX */
    uint64_t expires_s; /* channel, config: Unix time; 0: never */
};

/* Copy `text` into a string field, as in STATEMENT_SET(s.name, name). A string that does not fit
 * leaves the field empty, which makes the statement invalid. */
#define STATEMENT_SET(field, text) statement_set(field, sizeof(field), text)
void statement_set(char *field, size_t size, const char *text);

/* Write the statement as a string.
 *   ERR_INVALID  a number is out of range, or a string is empty or has a character other than
 *                printable ASCII without the space */
ERR_RESULT enum err statement_format(const struct statement *s,
                                     char out[static STATEMENT_TEXT_SIZE]);

bool statement_is_expired(const struct statement *s, uint64_t wall_ms);

/* "never", or UTC in whole seconds. `expires_s` is at most STATEMENT_EXPIRY_MAX_S. */
void statement_format_expiry(uint64_t expires_s,
                             char out[static STATEMENT_EXPIRY_SIZE]);
/* Accepts exactly the strings that statement_format_expiry() writes. */
bool statement_parse_expiry(const char *text, uint64_t *out_s);
