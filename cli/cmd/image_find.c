/* Images by the names that people type. */
#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/text.h"
#include "cli/cmd/get.h"
#include "cli/cmd/images.h"

#define LATEST "latest"

/* ---- names ----------------------------------------------------------------*/

static bool has_control(const char *text, size_t len)
{
    for (size_t i = 0; i < len; i++)
        if (iscntrl((unsigned char)text[i]))
            return true;
    return false;
}

/* Copy without white space around it and slashes at the end. */
static bool copy_word(const char *text, size_t len,
                      char out[static IMAGE_REF_SIZE])
{
    while (len > 0 && isspace((unsigned char)*text)) {
        text++;
        len--;
    }
    while (len > 0 &&
           (isspace((unsigned char)text[len - 1]) || text[len - 1] == '/'))
        len--;
    if (len == 0 || len >= IMAGE_REF_SIZE || has_control(text, len))
        return false;
    snprintf(out, IMAGE_REF_SIZE, "%.*s", (int)len, text);
    return true;
}

enum err image_ref_read(const char *text, const char *version,
                        struct image_ref *out, struct errmsg *em)
{
    const char *colon = strchr(text, ':');
    size_t len = colon != NULL ? (size_t)(colon - text) : strlen(text);

    *out = (struct image_ref){0};
    if (colon != NULL && version != NULL) {
        err_set(em, "unexpected \"%s\": \"%s\" has its version already",
                version, text);
        return ERR_INVALID;
    }
    if (colon != NULL)
        version = colon + 1;
    if (copy_word(text, len, out->name) &&
        (version == NULL || copy_word(version, strlen(version), out->version)))
        return ERR_OK;
    err_set(em, "an image is named like debian:12.4");
    return ERR_INVALID;
}

enum err image_ref_check(const char *version, struct errmsg *em)
{
    if (strcasecmp(version, LATEST) != 0)
        return ERR_OK;
    err_set(em, "\"" LATEST "\" always is the newest version; choose another "
                "word, or name that version");
    return ERR_INVALID;
}

void image_path(struct path *p, const char *name, const char *version,
                const char *suffix)
{
    path_start(p, IMAGES_PATH);
    path_segment(p, name);
    path_fixed(p, "/");
    path_segment(p, version);
    path_fixed(p, suffix);
}

/* ---- finding one ------------------------------------------------------------*/

enum err image_ask(struct cli *c, const struct image_ref *ref, json_t **out,
                   struct errmsg *em)
{
    struct path p;
    enum err e;

    image_path(&p, ref->name, *ref->version != '\0' ? ref->version : LATEST,
               "");
    e = api_call(c, "GET", path_text(&p), NULL, out, em);
    path_clear(&p);
    return e;
}

struct image_search {
    char wanted[IMAGE_REF_SIZE]; /* in lower case */
    char *best;                  /* of IMAGE_REF_SIZE bytes */
    unsigned distance;           /* of `best` */
};

static void copy_lower(const char *text, char out[static IMAGE_REF_SIZE])
{
    size_t i = 0;

    for (; text[i] != '\0' && i + 1 < IMAGE_REF_SIZE; i++)
        out[i] = (char)tolower((unsigned char)text[i]);
    out[i] = '\0';
}

static enum err compare_name(const json_t *image, void *arg)
{
    struct image_search *s = arg;
    const char *name = api_str(image, "name");
    char lower[IMAGE_REF_SIZE];
    unsigned distance;

    copy_lower(name, lower);
    distance = word_distance(s->wanted, lower);
    /* In a short word two wrong letters are no typing error. */
    if (distance >= s->distance || distance * 2 >= strlen(s->wanted))
        return ERR_OK;
    s->distance = distance;
    snprintf(s->best, IMAGE_REF_SIZE, "%s", name);
    return distance > 0 ? ERR_OK : ERR_EXISTS;
}

void image_nearest(struct cli *c, const char *name,
                   char out[static IMAGE_REF_SIZE])
{
    struct image_search s = {.best = out, .distance = 3};

    *out = '\0';
    copy_lower(name, s.wanted);
    (void)!pages_walk_all(c, "/api/v1/images", compare_name, &s, NULL);
}

/* The message names the most similar image that exists. */
static void explain_missing(struct cli *c, const struct image_ref *ref,
                            const char *nearest, struct errmsg *em)
{
    struct image_ref newest = {0};
    json_t *image = NULL;

    snprintf(newest.name, sizeof newest.name, "%s", ref->name);
    if (*nearest != '\0' && strcmp(nearest, ref->name) != 0)
        err_set(em, "there is no image \"%s\"; did you mean \"%s\"?", ref->name,
                nearest);
    else if (image_ask(c, &newest, &image, NULL) == ERR_OK)
        err_set(em,
                "%s has no version or channel \"%s\"; the newest is %s\n"
                "`firn images ls %s` lists them.",
                ref->name, ref->version, api_str(image, "version"), ref->name);
    else
        err_set(em,
                "there is no image \"%s\"\n"
                "`firn images ls` lists all.",
                ref->name);
    json_decref(image);
}

enum err image_find(struct cli *c, struct image_ref *ref, json_t **out,
                    struct errmsg *em)
{
    char nearest[IMAGE_REF_SIZE];
    enum err e = image_ask(c, ref, out, em);

    if (e != ERR_NOT_FOUND)
        return e;
    image_nearest(c, ref->name, nearest);
    if (strcmp(nearest, ref->name) != 0 &&
        strcasecmp(nearest, ref->name) == 0) {
        memcpy(ref->name, nearest, sizeof ref->name);
        e = image_ask(c, ref, out, em);
    }
    if (e == ERR_NOT_FOUND)
        explain_missing(c, ref, nearest, em);
    return e;
}

/* ---- who reads it ---------------------------------------------------------------*/

bool image_readers(const json_t *image, const char *hash, bool is_other,
                   char *out, size_t size)
{
    const json_t *readers = json_object_get(image, "readers"), *reader;
    size_t i;

    *out = '\0';
    json_array_foreach(readers, i, reader)
    {
        const char *name = api_str(reader, "name");
        size_t len = strlen(out);

        if (hash != NULL &&
            (strcmp(api_str(reader, "hash"), hash) == 0) == is_other)
            continue;
        snprintf(out + len, size - len, "%s%.*s", len > 0 ? ", " : "",
                 *name != '\0' ? 64 : 10,
                 *name != '\0' ? name : api_str(reader, "node"));
    }
    return *out != '\0';
}

/* ---- as a source for `firn get` -------------------------------------------------*/

struct older_version {
    const char *hash; /* of the image that is wanted */
    char *base;       /* the result: of HASH_TEXT_SIZE bytes */
    bool is_passed;   /* later versions follow */
};

/* The last version before the wanted one that is here, else the first after it. */
static enum err compare_older(const json_t *image, void *arg)
{
    struct older_version *v = arg;
    const char *hash = api_str(image, "hash");

    if (strcmp(hash, v->hash) == 0)
        v->is_passed = true;
    else if (strcmp(api_str(image, "state"), "complete") == 0)
        snprintf(v->base, HASH_TEXT_SIZE, "%s", hash);
    return v->is_passed && v->base[0] != '\0' ? ERR_EXISTS : ERR_OK;
}

/* A version that the node has, from which it can copy what did not change. Comparing two
 * that have nothing in common costs little. */
static void find_base(struct cli *c, const json_t *image,
                      char base[static HASH_TEXT_SIZE])
{
    struct older_version v = {.hash = api_str(image, "hash"), .base = base};
    struct path p;

    path_start(&p, "/api/v1/images");
    path_query(&p, "name", api_str(image, "name"));
    path_query(&p, "format", api_str(image, "format"));
    (void)!pages_walk(c, &p, compare_older, &v, NULL);
    path_clear(&p);
}

enum err image_source(struct cli *c, struct image_ref *ref,
                      struct get_source *out, struct errmsg *em)
{
    json_t *image = NULL;
    const char *format;
    enum err e = image_find(c, ref, &image, em);

    if (e != ERR_OK)
        return e;
    format = api_str(image, "format");
    snprintf(out->hash, sizeof out->hash, "%s", api_str(image, "hash"));
    snprintf(out->name, sizeof out->name, "%.100s-%.100s.%.10s",
             api_str(image, "name"), api_str(image, "version"),
             strcmp(format, "raw") == 0 ? "img" : format);
    out->is_named = out->is_image = true;
    if (strcmp(api_str(image, "state"), "complete") != 0)
        find_base(c, image, out->base);
    json_decref(image);
    return ERR_OK;
}
