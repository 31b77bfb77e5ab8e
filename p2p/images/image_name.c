#include "images/image_name.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "store/named/hold_kinds.h"

/* Names and versions become parts of tags. */
_Static_assert(IMAGE_NAME_MAX == HOLD_PART_MAX, "a name must fit in a tag");

bool image_name_is_valid(const char *text)
{
    return hold_part_is_valid(text);
}

/* ---- versions -----------------------------------------------------------*/

/* A version is a sequence of numbers and words. Punctuation only separates them. */
struct version_part {
    const char *text;
    size_t len;
    bool is_number;
};

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

static bool next_part(const char **at, struct version_part *out)
{
    const char *s = *at;

    while (*s != '\0' && isalnum((unsigned char)*s) == 0)
        s++;
    if (*s == '\0')
        return false;
    *out = (struct version_part){.text = s, .is_number = is_digit(*s)};
    while (isalnum((unsigned char)*s) != 0 && is_digit(*s) == out->is_number)
        s++;
    out->len = (size_t)(s - out->text);
    *at = s;
    return true;
}

/* Does this word mark a prerelease? */
static bool is_prerelease(const struct version_part *p)
{
    static const char *const words[] = {"alpha",   "beta", "dev",     "pre",
                                        "preview", "rc",   "snapshot"};

    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (p->len == strlen(words[i]) &&
            strncasecmp(p->text, words[i], p->len) == 0)
            return true;
    return false;
}

/* Numbers are compared as strings, because they can have any length. */
static int compare_numbers(struct version_part a, struct version_part b)
{
    for (; a.len > 1 && *a.text == '0'; a.len--)
        a.text++;
    for (; b.len > 1 && *b.text == '0'; b.len--)
        b.text++;
    if (a.len != b.len)
        return a.len < b.len ? -1 : 1;
    return memcmp(a.text, b.text, a.len);
}

static int compare_words(const struct version_part *a,
                         const struct version_part *b)
{
    size_t len = a->len < b->len ? a->len : b->len;
    int order = strncasecmp(a->text, b->text, len);

    if (order == 0 && a->len != b->len)
        return a->len < b->len ? -1 : 1;
    return order;
}

/* Parts at the same position sort in this order: a prerelease word, the end of the
 * string, another word, a number. */
static int rank_of(bool exists, const struct version_part *p)
{
    if (!exists)
        return 1;
    if (p->is_number)
        return 3;
    return is_prerelease(p) ? 0 : 2;
}

int image_version_compare(const char *a, const char *b)
{
    const char *at = a, *bt = b;
    struct version_part pa = {0}, pb = {0};

    for (;;) {
        bool has_a = next_part(&at, &pa), has_b = next_part(&bt, &pb);
        int ra = rank_of(has_a, &pa), rb = rank_of(has_b, &pb), order;

        if (ra != rb)
            return ra - rb;
        if (!has_a)
            return strcmp(a, b);
        order =
            pa.is_number ? compare_numbers(pa, pb) : compare_words(&pa, &pb);
        if (order != 0)
            return order;
    }
}

bool image_version_is_prerelease(const char *version)
{
    struct version_part p;

    while (next_part(&version, &p))
        if (is_prerelease(&p))
            return true;
    return false;
}

bool image_name_split(const char *text, char name[static IMAGE_NAME_SIZE],
                      char version[static IMAGE_NAME_SIZE])
{
    const char *colon = strchr(text, ':');
    size_t len = colon != NULL ? (size_t)(colon - text) : strlen(text);
    const char *rest = colon != NULL ? colon + 1 : IMAGE_LATEST;

    if (len == 0 || len > IMAGE_NAME_MAX || *rest == '\0' ||
        strlen(rest) > IMAGE_NAME_MAX)
        return false;
    snprintf(name, IMAGE_NAME_SIZE, "%.*s", (int)len, text);
    snprintf(version, IMAGE_NAME_SIZE, "%s", rest);
    return true;
}
