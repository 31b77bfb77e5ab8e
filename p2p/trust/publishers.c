#include "trust/publishers.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "trust/retired.h"

#define SPACES " \t\r\n"
#define ALPHANUMERIC                                                           \
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
#define IMAGE_PREFIX "image:"
#define CONFIG_PREFIX "config:"
#define ENTRY_FORM "an entry must be LABEL KEY PATTERN..."

static const char *skip_prefix(const char *text, const char *prefix)
{
    size_t len = strlen(prefix);

    return strncmp(text, prefix, len) == 0 ? text + len : text;
}

/* ---- parsing ---- */

/* A pattern that can match no name would silently protect nothing. */
static bool is_pattern(const char *word)
{
    const char *glob = skip_prefix(word, IMAGE_PREFIX);
    size_t len;

    if (glob == word)
        glob = skip_prefix(word, CONFIG_PREFIX);
    len = strlen(glob);
    return strspn(glob, ALPHANUMERIC "*") > 0 && len < STATEMENT_WORD_SIZE &&
           strspn(glob, ALPHANUMERIC "*._-+~") == len;
}

bool publisher_label_is_valid(const char *label)
{
    size_t len = strspn(label, ALPHANUMERIC "._-@");

    return len > 0 && len < PUBLISHER_LABEL_SIZE && label[len] == '\0';
}

static enum err parse_identity(const char *label, const char *key,
                               struct publisher *out, struct errmsg *em)
{
    if (key == NULL) {
        err_set(em, ENTRY_FORM);
        return ERR_INVALID;
    }
    STATEMENT_SET(out->label, label);
    if (!publisher_label_is_valid(out->label)) {
        err_set(em, ENTRY_FORM ", and a label must have at most 64 of the "
                               "characters a-z A-Z 0-9 . _ - @");
        return ERR_INVALID;
    }
    if (minisign_public_parse(key, &out->key) != ERR_OK) {
        err_set(em,
                ENTRY_FORM ", but \"%s\" is not followed by a public key, "
                           "which has 56 characters and begins with RW",
                label);
        return ERR_INVALID;
    }
    return ERR_OK;
}

static enum err add_pattern(struct publisher *p, size_t *cap, const char *word,
                            struct errmsg *em)
{
    struct minisign_public key;

    if (minisign_public_parse(word, &key) == ERR_OK) {
        err_set(em, "\"%s\" has two keys; separate entries with commas",
                p->label);
        return ERR_INVALID;
    }
    if (!is_pattern(skip_prefix(word, RETIRED_PREFIX))) {
        err_set(em,
                "pattern %zu of \"%s\" cannot match any name; write a name "
                "without a version, such as debian, web-*, " IMAGE_PREFIX
                "* or " CONFIG_PREFIX "nginx",
                p->patterns_len + 1, p->label);
        return ERR_INVALID;
    }
    if (ARRAY_GROW(p->patterns, p->patterns_len, *cap) != ERR_OK ||
        (p->patterns[p->patterns_len] = strdup(word)) == NULL)
        return ERR_NOMEM;
    p->patterns_len++;
    return ERR_OK;
}

/* The caller clears `out`, also after a failure. */
static enum err parse_entry(char *entry, struct publisher *out,
                            struct errmsg *em)
{
    char *rest, *word;
    const char *label = strtok_r(entry, SPACES, &rest);
    const char *key = label != NULL ? strtok_r(NULL, SPACES, &rest) : NULL;
    enum err e = parse_identity(label, key, out, em);
    size_t cap = 0;

    while (e == ERR_OK && (word = strtok_r(NULL, SPACES, &rest)) != NULL)
        e = add_pattern(out, &cap, word, em);
    if (e == ERR_OK && out->patterns_len == 0) {
        err_set(em, "\"%s\" has no pattern; add * for all names", out->label);
        return ERR_INVALID;
    }
    return e;
}

static void publisher_clear(struct publisher *p)
{
    for (size_t i = 0; i < p->patterns_len; i++)
        free(p->patterns[i]);
    free(p->patterns);
}

enum err publishers_add(struct publishers *list, const char *entry,
                        struct errmsg *em)
{
    struct publisher p = {0};
    char *copy = strdup(entry);
    enum err e = copy != NULL ? parse_entry(copy, &p, em) : ERR_NOMEM;

    free(copy);
    if (e == ERR_OK)
        e = ARRAY_GROW(list->at, list->len, list->cap);
    if (e == ERR_OK)
        list->at[list->len++] = p;
    else
        publisher_clear(&p);
    return e;
}

void publishers_clear(struct publishers *list)
{
    for (size_t i = 0; i < list->len; i++)
        publisher_clear(&list->at[i]);
    free(list->at);
    *list = (struct publishers){0};
}

/* ---- decisions ---- */

/* `flags` are those of fnmatch(). */
static bool is_match(const char *pattern, enum statement_kind kind,
                     const char *name, int flags)
{
    const char *prefix =
        kind == STATEMENT_CONFIG ? CONFIG_PREFIX : IMAGE_PREFIX;

    /* Any other prefix stays in the pattern, and no name has a colon. */
    return fnmatch(skip_prefix(pattern, prefix), name, flags) == 0;
}

bool publisher_covers(const struct publisher *p, enum statement_kind kind,
                      const char *name)
{
    for (size_t i = 0; i < p->patterns_len; i++)
        if (is_match(p->patterns[i], kind, name, 0))
            return true;
    return false;
}

/* If the image "debian" is missing, `firn` takes "Debian" in its place. */
bool publishers_protect(const struct publishers *list, enum statement_kind kind,
                        const char *name)
{
    for (size_t i = 0; i < list->len; i++)
        for (size_t k = 0; k < list->at[i].patterns_len; k++)
            if (is_match(skip_prefix(list->at[i].patterns[k], RETIRED_PREFIX),
                         kind, name, FNM_CASEFOLD))
                return true;
    return false;
}

/* Several entries may have the same id. Returns ERR_ACCESS if none covers the name. */
static enum err find_signer(const struct publishers *list,
                            const struct statement *s, const char *signature,
                            uint64_t id, const struct publisher **out)
{
    char text[STATEMENT_TEXT_SIZE];
    enum err e = ERR_ACCESS;

    if (statement_format(s, text) != ERR_OK)
        return ERR_INVALID;
    for (size_t i = 0; i < list->len && e != ERR_OK; i++) {
        const struct publisher *p = &list->at[i];

        if (p->key.id != id || !publisher_covers(p, s->kind, s->name))
            continue;
        e = minisign_verify(&p->key, slice_of_string(text), signature);
        if (e == ERR_OK && out != NULL)
            *out = p;
    }
    return e;
}

/* Does a pattern of the key `id` match the name, whether or not it is retired? */
static bool is_listed_for(const struct publishers *list, uint64_t id,
                          const struct statement *s)
{
    for (size_t i = 0; i < list->len; i++)
        for (size_t k = 0; k < list->at[i].patterns_len; k++)
            if (list->at[i].key.id == id &&
                is_match(skip_prefix(list->at[i].patterns[k], RETIRED_PREFIX),
                         s->kind, s->name, 0))
                return true;
    return false;
}

enum err publishers_verify(const struct publishers *list,
                           const struct statement *s, const char *signature,
                           const struct publisher **out, struct errmsg *em)
{
    char id_text[MINISIGN_ID_SIZE];
    uint64_t id;
    enum err e;

    if (signature == NULL || *signature == '\0') {
        err_set(em, "it is not signed");
        return ERR_NOT_FOUND;
    }
    if (minisign_signature_id(signature, &id) != ERR_OK) {
        err_set(em, "its signature is malformed");
        return ERR_PARSE;
    }
    minisign_id_format(id, id_text);
    e = find_signer(list, s, signature, id, out);
    if (e == ERR_INVALID)
        err_set(em, "a signed field is missing or invalid");
    else if (e == ERR_ACCESS)
        err_set(em, "its key %s is %s in trust.publishers for this name",
                id_text, is_listed_for(list, id, s) ? "retired" : "not");
    else if (e != ERR_OK)
        err_set(em,
                "its signature by the key %s is for other content or another "
                "cluster",
                id_text);
    return e;
}
