#include "server/origin/checksum.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/hex.h"
#include "base/text.h"

static size_t digest_size(enum checksum_type type)
{
    return type == CHECKSUM_SHA512 ? 64 : type == CHECKSUM_SHA256 ? 32 : 0;
}

bool checksum_equal(const struct checksum *a, const struct checksum *b)
{
    return a->type == b->type &&
           memcmp(a->digest, b->digest, digest_size(a->type)) == 0;
}

void checksum_format(const struct checksum *c,
                     char out[static CHECKSUM_TEXT_SIZE])
{
    size_t size = digest_size(c->type);

    *out = '\0';
    if (size == 0)
        return;
    snprintf(out, 8, "sha%s:", size == 32 ? "256" : "512");
    hex_format(c->digest, size, out + 7);
}

/* ---- scanning -----------------------------------------------------------------*/

/* Characters without a final NUL. */
struct sums_text {
    const char *at, *end;
};

static size_t text_len(struct sums_text t)
{
    return (size_t)(t.end - t.at);
}

static void trim_text(struct sums_text *t)
{
    while (t->at < t->end && isspace((unsigned char)t->at[0]))
        t->at++;
    while (t->at < t->end && isspace((unsigned char)t->end[-1]))
        t->end--;
}

static bool skip_word(struct sums_text *t, const char *word)
{
    size_t len = strlen(word);

    if (text_len(*t) < len || strncasecmp(t->at, word, len) != 0)
        return false;
    t->at += len;
    return true;
}

static enum checksum_type skip_type(struct sums_text *t)
{
    if (skip_word(t, "sha256") || skip_word(t, "sha-256") ||
        skip_word(t, "sha2-256"))
        return CHECKSUM_SHA256;
    if (skip_word(t, "sha512") || skip_word(t, "sha-512") ||
        skip_word(t, "sha2-512"))
        return CHECKSUM_SHA512;
    return CHECKSUM_NONE;
}

/* The number of digits determines the type. */
static bool take_digest(struct sums_text *t, struct checksum *out)
{
    size_t len = 0;

    while (len < text_len(*t) && isxdigit((unsigned char)t->at[len]))
        len++;
    if (len != 64 && len != 128)
        return false;
    *out = (struct checksum){len == 64 ? CHECKSUM_SHA256 : CHECKSUM_SHA512};
    t->at += len;
    return hex_parse(t->at - len, len, out->digest) == ERR_OK;
}

/* The text must be nothing but a digest of this type, or of any for CHECKSUM_NONE. */
static bool is_digest(struct sums_text t, enum checksum_type type,
                      struct checksum *out)
{
    trim_text(&t);
    return take_digest(&t, out) && t.at == t.end &&
           (type == CHECKSUM_NONE || type == out->type);
}

enum err checksum_parse(const char *text, struct checksum *out,
                        struct errmsg *em)
{
    struct sums_text t = {text, text + strlen(text)};
    enum checksum_type type;
    struct checksum c;

    trim_text(&t);
    type = skip_type(&t);
    if ((type == CHECKSUM_NONE || skip_word(&t, ":") || skip_word(&t, "=")) &&
        is_digest(t, type, &c)) {
        *out = c;
        return ERR_OK;
    }
    err_set(em, "a checksum must be sha256: with 64 hex digits, sha512: with "
                "128, or the URL of a sums file");
    return ERR_PARSE;
}

/* ---- sums files -----------------------------------------------------------------*/

struct sums_entry {
    struct checksum checksum;
    struct sums_text name; /* may be empty */
    bool is_labelled;      /* with its algorithm */
};

static bool parse_bsd(struct sums_text line, struct sums_entry *out)
{
    enum checksum_type type = skip_type(&line);
    const char *close;

    trim_text(&line);
    if (type == CHECKSUM_NONE || !skip_word(&line, "("))
        return false;
    close = memrchr(line.at, ')', text_len(line));
    if (close == NULL)
        return false;
    out->name = (struct sums_text){line.at, close};
    line.at = close + 1;
    trim_text(&line);
    return skip_word(&line, "=") && is_digest(line, type, &out->checksum);
}

static bool parse_gnu(struct sums_text line, struct sums_entry *out)
{
    if (skip_type(&line) != CHECKSUM_NONE && !skip_word(&line, ":"))
        return false;
    if (!take_digest(&line, &out->checksum) ||
        (line.at < line.end && !isblank((unsigned char)*line.at)))
        return false;
    trim_text(&line);
    (void)skip_word(&line, "*");
    out->name = line;
    return true;
}

static bool parse_entry(struct sums_text line, struct sums_entry *out)
{
    struct sums_text *name = &out->name;

    (void)skip_word(&line, "\xef\xbb\xbf");
    (void)skip_word(&line, "- "); /* the escape of a clearsigned line */
    trim_text(&line);
    out->is_labelled = parse_bsd(line, out);
    if (!out->is_labelled && !parse_gnu(line, out))
        return false;
    (void)skip_word(name, "./");
    /* These are the names of standard input. */
    if ((text_len(*name) == 1 && *name->at == '-') ||
        (text_len(*name) == 5 && memcmp(name->at, "stdin", 5) == 0))
        name->end = name->at;
    return true;
}

/* 0: the file names differ. Each equal part at the end of the paths counts 2. An entry that
 * begins with other folders, such as those of a build machine, counts 1 less. */
static size_t rank_name(struct sums_text name, struct sums_text path)
{
    for (size_t rank = 0;; rank += 2) {
        const char *slash = memrchr(name.at, '/', text_len(name));
        const char *part = slash != NULL ? slash + 1 : name.at;
        size_t len = (size_t)(name.end - part);

        if (len == 0 || len >= text_len(path) || *(path.end - len - 1) != '/' ||
            memcmp(part, path.end - len, len) != 0)
            return rank > 0 ? rank - 1 : 0;
        if (slash == NULL)
            return rank + 2;
        name.end = slash;
        path.end -= len + 1;
    }
}

struct sums_search {
    struct checksum best;
    size_t rank;
    bool is_ambiguous;
    bool has_names;
    bool ignores_names;
    struct sums_text first_name;
    size_t entries;
    bool has_several_names;
};

static void consider_entry(struct sums_search *s, const struct sums_entry *e,
                           struct sums_text path)
{
    size_t len = text_len(e->name);
    bool is_named = len > 0 && !s->ignores_names;
    size_t rank = is_named ? rank_name(e->name, path) : 0;

    if (s->entries++ == 0)
        s->first_name = e->name;
    s->has_several_names |= len != text_len(s->first_name) ||
                            memcmp(e->name.at, s->first_name.at, len) != 0;
    s->has_names |= is_named;
    if (is_named && rank == 0)
        return;
    if (rank > s->rank ||
        (rank == s->rank && e->checksum.type > s->best.type)) {
        s->best = e->checksum;
        s->rank = rank;
        s->is_ambiguous = false;
    } else if (rank == s->rank && e->checksum.type == s->best.type) {
        s->is_ambiguous |= !checksum_equal(&e->checksum, &s->best);
    }
}

static enum err explain_search(const struct sums_search *s, const char *path,
                               struct errmsg *em)
{
    const char *raw = path_last_part(path);
    char name[256];

    utf8_copy_text(name, sizeof name, raw, strlen(raw));
    if (s->has_names && s->rank == 0) {
        err_set(em, "the sums file does not list \"%s\"", name);
        return ERR_NOT_FOUND;
    }
    if (s->is_ambiguous) {
        err_set(em, "the sums file has different checksums for \"%s\"", name);
        return ERR_CONFLICT;
    }
    if (s->best.type == CHECKSUM_NONE) {
        err_set(em, "the sums file contains no SHA-256 or SHA-512 checksum");
        return ERR_PARSE;
    }
    return ERR_OK;
}

/* Gentoo and Flatcar name the algorithm in a comment such as "# BLAKE2B HASH". BLAKE2 and SHA-3
 * have as many digits as SHA-2. */
static void read_section(struct sums_text line, bool *is_foreign)
{
    trim_text(&line);
    if (!skip_word(&line, "#") || text_len(line) < 5 ||
        strncasecmp(line.end - 5, " HASH", 5) != 0)
        return;
    trim_text(&line);
    if (memchr(line.at, ' ', text_len(line)) == line.end - 5)
        *is_foreign =
            skip_type(&line) == CHECKSUM_NONE || !skip_word(&line, " ");
}

static void search_sums(struct sums_search *s, const char *sums, size_t len,
                        const char *path)
{
    bool is_foreign = false;

    for (size_t at = 0, end; at < len; at = end + 1) {
        struct sums_entry entry;
        struct sums_text line;

        for (end = at; end < len && sums[end] != '\n' && sums[end] != '\r';)
            end++;
        line = (struct sums_text){sums + at, sums + end};
        read_section(line, &is_foreign);
        if (parse_entry(line, &entry) && (!is_foreign || entry.is_labelled))
            consider_entry(s, &entry,
                           (struct sums_text){path, path + strlen(path)});
    }
}

enum err checksum_find(const char *sums, size_t len, const char *path,
                       struct checksum *out, struct errmsg *em)
{
    struct sums_search search = {0};
    enum err e;

    search_sums(&search, sums, len, path);
    /* The sums file of "latest.img" often has the name under which the file was built. */
    if (search.rank == 0 && !search.has_several_names) {
        search = (struct sums_search){.ignores_names = true};
        search_sums(&search, sums, len, path);
    }
    e = explain_search(&search, path, em);
    if (e == ERR_OK)
        *out = search.best;
    return e;
}
