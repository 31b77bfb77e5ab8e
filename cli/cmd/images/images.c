/* The image commands share these functions, which parse references and query the catalogue. */
#include "cli/cmd/images/images.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/text.h"

#define MORE_SIZE 8 /* " +299" */

/* ---- names ---- */

static bool has_control(const char *text, size_t len)
{
    for (size_t i = 0; i < len; i++)
        if (iscntrl((unsigned char)text[i]))
            return true;
    return false;
}

/* Copy a word without its surrounding white space and trailing slashes. */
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
        err_set(em, "unexpected \"%s\": \"%s\" already includes a version",
                version, text);
        return ERR_INVALID;
    }
    if (colon != NULL)
        version = colon + 1;
    if (copy_word(text, len, out->name) &&
        (version == NULL || copy_word(version, strlen(version), out->version)))
        return ERR_OK;
    err_set(
        em,
        "an image must be given as NAME or NAME:VERSION, such as debian:12.4");
    return ERR_INVALID;
}

enum err image_ref_check(const char *version, struct errmsg *em)
{
    if (strcasecmp(version, IMAGE_LATEST) != 0)
        return ERR_OK;
    err_set(em, "\"" IMAGE_LATEST "\" always means the latest version; choose "
                "another name, or give the exact version");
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

/* ---- finding an image ---- */

enum err image_query(struct cli *c, const struct image_ref *ref, json_t **out,
                     struct errmsg *em)
{
    path_auto_t p = {0};

    image_path(&p, ref->name,
               *ref->version != '\0' ? ref->version : IMAGE_LATEST, "");
    return api_call(c, "GET", path_text(&p), NULL, out, em);
}

struct image_search {
    char wanted[IMAGE_REF_SIZE]; /* in lower case */
    char *best;                  /* IMAGE_REF_SIZE bytes */
    unsigned distance;           /* edit distance of `best` */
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
    /* Two wrong letters in a short word are not a typing error. */
    if (distance >= s->distance || distance * 2 >= strlen(s->wanted))
        return ERR_OK;
    s->distance = distance;
    snprintf(s->best, IMAGE_REF_SIZE, "%s", name);
    return distance > 0 ? ERR_OK : ERR_EXISTS;
}

enum err image_nearest(struct cli *c, const char *name,
                       char out[static IMAGE_REF_SIZE], struct errmsg *em)
{
    struct image_search s = {.best = out, .distance = 3};
    enum err e;

    *out = '\0';
    copy_lower(name, s.wanted);
    e = pages_walk_all(c, "/api/v1/images", compare_name, &s, em);
    return e == ERR_EXISTS ? ERR_OK : e;
}

struct content_search {
    const char *version, *digits; /* the criteria; "" matches all */
    size_t len;                   /* of the different hashes, at least */
    /* The last match. */
    char hash[HASH_TEXT_SIZE], found[IMAGE_REF_SIZE], refusal[IMAGE_REF_SIZE];
};

static enum err compare_content(const json_t *image, void *arg)
{
    struct content_search *s = arg;
    const char *hash = api_str(image, "hash");
    const char *version = api_str(image, "version");

    if ((*s->version != '\0' && strcmp(version, s->version) != 0) ||
        strncasecmp(hash, s->digits, strlen(s->digits)) != 0)
        return ERR_OK;
    s->len += strcmp(s->hash, hash) != 0;
    snprintf(s->hash, sizeof s->hash, "%s", hash);
    snprintf(s->found, sizeof s->found, "%s", version);
    snprintf(s->refusal, sizeof s->refusal, "%s", api_str(image, "refused"));
    return ERR_OK;
}

static enum err search_content(struct cli *c, const char *name, bool is_refused,
                               struct content_search *s, struct errmsg *em)
{
    path_auto_t p = {0};

    path_start(&p, "/api/v1/images");
    path_query(&p, "name", name);
    path_query(&p, "refused", is_refused ? "true" : NULL);
    return pages_walk(c, &p, compare_content, s, em);
}

enum err image_find_content(struct cli *c, const struct image_ref *ref,
                            const char *digits, char out[static HASH_TEXT_SIZE],
                            struct errmsg *em)
{
    struct content_search s = {.version = ref->version, .digits = digits};
    enum err e = search_content(c, ref->name, false, &s, em);

    if (e == ERR_OK)
        e = search_content(c, ref->name, true, &s, em);
    if (e != ERR_OK)
        return e;
    memcpy(out, s.hash, sizeof s.hash);
    if (s.len == 1)
        return ERR_OK;
    if (s.len > 1 && *digits != '\0')
        err_set(em, "more than one hash begins with %s; give more digits",
                digits);
    else if (s.len > 1)
        err_set(em,
                "this version has several contents; choose one with --hash");
    else if (*digits != '\0')
        err_set(
            em,
            "this version has no content with the hash %s; `firn images ls %s` "
            "shows the hashes",
            digits, ref->name);
    else
        err_set(em, "%s has no version \"%s\"", ref->name, ref->version);
    return s.len > 1 ? ERR_CONFLICT : ERR_NOT_FOUND;
}

enum err image_check_refusal(struct cli *c, const struct image_ref *ref,
                             bool *is_refused, struct errmsg *em)
{
    json_auto_t *trust = NULL;
    const json_t *item;
    size_t i;
    enum err e =
        api_find(c, "/api/v1/trust", API_ABSENT("scope_missing"), &trust, em);

    *is_refused = false;
    json_array_foreach(json_object_get(trust, "refusals"), i, item)
    {
        if (*ref->version == '\0' ||
            strcmp(api_str(item, "name"), ref->name) != 0 ||
            strcmp(api_str(item, "channel"), ref->version) != 0)
            continue;
        err_set(em, "the node refuses %s:%s, because %s", ref->name,
                ref->version, api_str(item, "reason"));
        *is_refused = true;
    }
    return e;
}

/* The message names a refusal, or else the most similar image that exists. Returns ERR_NOT_FOUND,
 * unless a request fails. */
static enum err explain_missing(struct cli *c, const struct image_ref *ref,
                                const char *nearest, struct errmsg *em)
{
    struct content_search refused = {
        .version = strcmp(ref->version, IMAGE_LATEST) != 0 ? ref->version : "",
        .digits = ""};
    json_auto_t *image = NULL;
    path_auto_t p = {0};
    bool is_refused;
    enum err e = image_check_refusal(c, ref, &is_refused, em);

    if (e == ERR_OK && !is_refused)
        e = search_content(c, ref->name, true, &refused, em);
    if (e != ERR_OK || is_refused)
        return e != ERR_OK ? e : ERR_NOT_FOUND;
    if (refused.len > 0) {
        err_set(em,
                "the node refuses %s:%s, because %s\n"
                "`firn images ls --refused` lists the refused versions.",
                ref->name, refused.found, refused.refusal);
        return ERR_NOT_FOUND;
    }
    if (*nearest != '\0' && strcmp(nearest, ref->name) != 0) {
        err_set(em, "there is no image \"%s\"; did you mean \"%s\"?", ref->name,
                nearest);
        return ERR_NOT_FOUND;
    }
    image_path(&p, ref->name, IMAGE_LATEST, "");
    e = api_find(c, path_text(&p), API_ABSENT("image_not_found"), &image, em);
    if (image != NULL)
        err_set(em,
                "%s has no version or channel \"%s\"; the latest is %s\n"
                "`firn images ls %s` lists them.",
                ref->name, ref->version, api_str(image, "version"), ref->name);
    else if (e == ERR_OK)
        err_set(em,
                "there is no image \"%s\"\n"
                "`firn images ls` lists all images.%s",
                ref->name,
                api_hint_lacks_cluster(c)
                    ? "\nTo use the images of other nodes, form a cluster with "
                      "`firn cluster new`."
                    : "");
    return e != ERR_OK ? e : ERR_NOT_FOUND;
}

enum err image_find(struct cli *c, struct image_ref *ref, json_t **out,
                    struct errmsg *em)
{
    char nearest[IMAGE_REF_SIZE];
    enum err e = image_query(c, ref, out, em);

    if (e != ERR_NOT_FOUND || strcmp(c->problem, "channel_unresolved") == 0)
        return e;
    e = image_nearest(c, ref->name, nearest, em);
    if (e != ERR_OK)
        return e;
    if (strcmp(nearest, ref->name) != 0 &&
        strcasecmp(nearest, ref->name) == 0) {
        memcpy(ref->name, nearest, sizeof ref->name);
        e = image_query(c, ref, out, em);
        if (e != ERR_NOT_FOUND)
            return e;
    }
    return explain_missing(c, ref, nearest, em);
}

enum err image_find_word(struct cli *c, const char *word, json_t **out,
                         struct errmsg *em)
{
    struct image_ref ref;
    enum err e;

    *out = NULL;
    if (image_ref_read(word, NULL, &ref, NULL) != ERR_OK)
        return ERR_OK;
    e = image_find(c, &ref, out, em);
    if (e != ERR_NOT_FOUND &&
        !api_is_absent(
            c, e, API_ABSENT("invalid_request", "scope_missing", "no_cluster"),
            em))
        return e;
    err_set(em, "%s", "");
    return ERR_OK;
}

enum err image_find_for_vm(struct cli *c, struct image_ref *ref, json_t **out,
                           struct errmsg *em)
{
    path_auto_t p = {0};
    enum err e;

    if (*ref->version == '\0')
        return image_find(c, ref, out, em);
    image_path(&p, ref->name, ref->version, "");
    path_query(&p, "fallback", "true");
    e = api_call(c, "GET", path_text(&p), NULL, out, em);
    /* image_find() explains a missing image. */
    if (e == ERR_NOT_FOUND) {
        *em = (struct errmsg){0};
        return image_find(c, ref, out, em);
    }
    if (e == ERR_OK && *api_str(*out, "fallback_for") != '\0')
        cli_warn("%s:%s points to the version %s, but the node's disk is full. "
                 "The VM gets the version %s instead.",
                 ref->name, ref->version, api_str(*out, "fallback_for"),
                 api_str(*out, "version"));
    return e;
}

enum err image_from_arg(struct cli *c, const struct opts *o,
                        struct image_ref *ref, json_t **out, struct errmsg *em)
{
    enum err e = image_ref_read(opts_arg(o, 0), NULL, ref, em);

    if (e == ERR_OK)
        e = image_find(c, ref, out, em);
    if (e == ERR_OK)
        snprintf(ref->version, sizeof ref->version, "%s",
                 api_str(*out, "version"));
    return e;
}

/* ---- fields of an image ---- */

void image_channels(const json_t *image, char *out, size_t size)
{
    const json_t *channels = json_object_get(image, "channels"), *v;
    size_t i, len = 0;

    *out = '\0';
    json_array_foreach(channels, i, v)
    {
        int n = snprintf(out + len, size - len, "%s%s", i > 0 ? "," : "",
                         json_string_value(v));

        if (n < 0 || (size_t)n >= size - len)
            break;
        len += (size_t)n;
    }
}

const json_t *image_signed_channel(const json_t *image, const char *channel)
{
    const json_t *item;
    size_t i;

    json_array_foreach(json_object_get(image, "signed_channels"), i, item)
    {
        if (strcmp(api_str(item, "channel"), channel) == 0)
            return item;
    }
    return NULL;
}

/* The value is false if the key is the id of a node without a name. */
static void add_user(json_t *names, const json_t *user, const char *field)
{
    const char *name = api_str(user, field);

    (void)json_object_set_new(names,
                              *name != '\0' ? name : api_str(user, "node"),
                              json_boolean(*name != '\0'));
}

json_t *image_user_names(const json_t *image, enum image_use use)
{
    json_t *names = json_object();
    const json_t *user;
    size_t i;

    json_array_foreach(json_object_get(image, "in_use"), i, user)
    {
        if (use != IMAGE_OPEN || api_flag(user, "open"))
            add_user(names, user, "name");
    }
    json_array_foreach(json_object_get(image, "overlays"), i, user)
    {
        if (use == IMAGE_IN_USE_OR_OVERLAY)
            add_user(names, user, "node_name");
    }
    return names;
}

bool image_users(const json_t *image, enum image_use use, char *out,
                 size_t size)
{
    json_t *names = image_user_names(image, use), *is_name;
    const char *name;
    size_t more = 0;

    *out = '\0';
    json_object_foreach(names, name, is_name)
    {
        size_t len = strlen(out), room = size - len - MORE_SIZE;
        int n = snprintf(out + len, room, "%s%.*s", len > 0 ? ", " : "",
                         json_is_true(is_name) ? 64 : 10, name);

        if (len > 0 && (size_t)n >= room) {
            out[len] = '\0';
            more++;
        }
    }
    json_decref(names);
    if (more > 0)
        snprintf(out + strlen(out), MORE_SIZE, " +%hu", (unsigned short)more);
    return *out != '\0';
}

bool image_overlay_consumers(const json_t *image, const char *hash, char *out,
                             size_t size)
{
    json_t *consumers = json_array(),
           *only = json_pack("{s:o}", "readers", consumers), *reader;
    bool has_any;
    size_t i;

    json_array_foreach(json_object_get(image, "readers"), i, reader)
    {
        if (only != NULL && api_flag(reader, "overlay"))
            (void)json_array_append(consumers, reader);
    }
    has_any = image_readers(only, hash, false, out, size);
    json_decref(only);
    return has_any;
}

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
