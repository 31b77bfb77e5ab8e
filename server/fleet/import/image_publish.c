#include "server/fleet/import/image_publish.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "crypto/tree.h"
#include "images/copies.h"
#include "images/usage.h"
#include "server/fleet/import/import_request.h"
#include "server/node/node.h"
#include "store/read/blob_read.h"

/* ---- the file -----------------------------------------------------------*/

enum err image_read_blob(void *arg, uint64_t at, void *out, size_t len)
{
    uint64_t size = blob_size(arg, NULL);

    return at <= size && len <= size - at ? blob_read(arg, at, out, len)
                                          : ERR_RANGE;
}

void image_explain_format(enum image_format declared,
                          enum image_format detected, struct errmsg *em)
{
    err_set(em, "the format was given as %s, but the file is %s",
            image_format_text(declared),
            detected == IMAGE_RAW ? "of no known format"
                                  : image_format_text(detected));
}

enum err image_describe(struct blob *b, enum image_format declared,
                        const struct node_id *node, json_t *metadata,
                        struct errmsg *em)
{
    char now[CLOCK_RFC3339_SIZE], id[NODE_ID_HEX_SIZE];
    struct image_format_info f;
    uint64_t size = blob_size(b, NULL);
    enum err e = image_format_read(image_read_blob, b, size, &f, em);
    json_t *more;

    if (e != ERR_OK)
        return e;
    /* It would be a valid raw image, but is what a failed command leaves in a pipe. */
    if (size == 0) {
        err_set(em, "the file is empty; check the program that has written it");
        return ERR_INVALID;
    }
    if (declared != IMAGE_FORMAT_COUNT && declared != f.format) {
        image_explain_format(declared, f.format, em);
        return ERR_INVALID;
    }
    clock_rfc3339(clock_wall_ms(), now);
    node_id_hex(node, id);
    more = json_pack(
        "{s:I, s:I, s:s, s:I, s:s*, s:s, s:s}", "size", (json_int_t)size,
        "allocated_size", (json_int_t)blob_allocated_bytes(b), "format",
        image_format_text(f.format), "virtual_size",
        (json_int_t)(f.virtual_size <= INT64_MAX ? f.virtual_size : INT64_MAX),
        "archive", f.archive, "added", now, "node", id);
    return json_object_update_new(metadata, more) == 0 ? ERR_OK : ERR_NOMEM;
}

/* ---- the catalogue --------------------------------------------------------*/

void image_explain_taken(const struct import_request *rq, enum err e,
                         struct errmsg *em)
{
    if (e == ERR_EXISTS)
        err_set(em,
                "%s:%s already exists with different content, and a version "
                "cannot be changed; choose another version",
                rq->image, rq->version);
    else
        err_set(em, "\"%s\" is a channel of %s; choose another version",
                rq->version, rq->image);
}

static void finish(enum err e, void *arg)
{
    struct image_publish *p = arg;

    if (e != ERR_OK && p->em.text[0] == '\0')
        err_set(&p->em, "the image cannot be published: %s", err_text(e));
    json_decref(p->metadata);
    json_decref(p->origin);
    p->metadata = p->origin = NULL;
    p->done(p, e);
}

/* Returns false after finishing. */
static bool may_continue(struct image_publish *p, enum err e)
{
    if (e == ERR_OK && !p->is_closed)
        return true;
    finish(p->is_closed ? ERR_CLOSED : e, p);
    return false;
}

static const struct image *find_version(const struct image_publish *p)
{
    return catalogue_content(p->catalogue, p->request->image,
                             p->request->version, &p->hash);
}

/* Another node may have added the version at the same time. */
static bool has_lost_conflict(const struct image_publish *p)
{
    const struct image *winner = catalogue_next_content(
        p->catalogue, p->request->image, p->request->version, &(size_t){0});

    return winner != NULL && !hash_equal(&winner->hash, &p->hash);
}

/* The automatic policy replaces the policy of the version. */
static void remove_policy(enum err e, void *arg)
{
    struct image_publish *p = arg;
    const struct image *im;

    if (!may_continue(p, e))
        return;
    im = find_version(p);
    if (im != NULL)
        copies_set_policy(p->copies, im, NULL, finish, p);
    else
        finish(ERR_NOT_FOUND, p);
}

static void set_automatic(enum err e, void *arg)
{
    struct image_publish *p = arg;
    struct usage_policy policy = {
        .minimum = {.replicas = USAGE_MINIMUM, .where = "", .spread = ""},
        .unused_after_ms = USAGE_UNUSED_AFTER_S * UINT64_C(1000)};

    if (!may_continue(p, e))
        return;
    if (!usage_get_policy(p->catalogue, p->request->image, &policy))
        policy.minimum.spread = survey_default_spread(copies_survey(p->copies),
                                                      &policy.minimum, NULL);
    usage_set_policy(p->catalogue, p->request->image, &policy, remove_policy,
                     p);
}

/* The labels of an existing policy stay. */
static void set_policy(enum err e, void *arg)
{
    struct image_publish *p = arg;
    struct placement_policy policy = {.where = "", .spread = ""};
    const json_t *replicas;
    const struct image *im;
    bool is_new;

    /* ERR_BUSY: another request is adding the same version on this node. */
    if (!may_continue(p, e == ERR_BUSY ? ERR_OK : e))
        return;
    if (has_lost_conflict(p)) {
        image_explain_taken(p->request, ERR_EXISTS, &p->em);
        finish(ERR_EXISTS, p);
        return;
    }
    replicas = p->request->replicas;
    im = find_version(p);
    if (replicas == NULL || im == NULL) {
        finish(im != NULL ? ERR_OK : ERR_NOT_FOUND, p);
        return;
    }
    if (json_is_string(replicas) &&
        strcmp(json_string_value(replicas), "auto") == 0) {
        copies_set_later_policy(p->copies, im->name, NULL, set_automatic, p);
        return;
    }
    is_new = !copies_get_policy(p->copies, im, &policy);
    policy.replicas = json_is_integer(replicas)
                          ? (size_t)json_integer_value(replicas)
                          : PLACEMENT_ALL;
    if (is_new)
        policy.spread =
            survey_default_spread(copies_survey(p->copies), &policy, NULL);
    copies_set_policy(p->copies, im, &policy, finish, p);
}

static void keep_replica(enum err e, void *arg)
{
    struct image_publish *p = arg;

    if (e == ERR_EXISTS || e == ERR_CONFLICT)
        image_explain_taken(p->request, e, &p->em);
    if (may_continue(p, e))
        copies_keep(p->copies, p->request->image, p->request->version, &p->hash,
                    set_policy, p);
}

static void on_version_put(enum err e, void *arg)
{
    struct image_publish *p = arg;

    if (e != ERR_OK && !p->is_closed)
        version_claim_cancel(&p->claim, e, keep_replica, p);
    else
        keep_replica(e, p);
}

/* The first origin stays, unless the new one has a signed checksum. */
static bool keeps_origin(const struct image *im, const json_t *fresh)
{
    json_auto_t *metadata = im != NULL ? json_loads(im->json, 0, NULL) : NULL;
    const json_t *old = json_object_get(metadata, "origin");

    return old != NULL && json_object_get(fresh, "signed_by") == NULL;
}

static enum err check_signature(struct image_publish *p)
{
    const char *signature =
        json_string_value(json_object_get(p->metadata, "signature"));
    struct image im = {.hash = p->hash,
                       .size = (uint64_t)json_integer_value(
                           json_object_get(p->metadata, "size")),
                       .format = image_format_parse(json_string_value(
                           json_object_get(p->metadata, "format")))};
    enum err e;

    snprintf(im.name, sizeof im.name, "%s", p->request->image);
    snprintf(im.version, sizeof im.version, "%s", p->request->version);
    e = catalogue_check_signature(p->catalogue, &im, signature, &p->em);
    if (e != ERR_OK)
        err_wrap(&p->em, "this node refuses the version");
    return e;
}

static void put_version(enum err e, void *arg)
{
    struct image_publish *p = arg;
    const struct import_request *rq = p->request;
    char *text = NULL;

    if (e == ERR_EXISTS)
        image_explain_taken(rq, e, &p->em);
    if (!may_continue(p, e) || !may_continue(p, check_signature(p)))
        return;
    if (version_claim_is_needed(&p->claim, p->catalogue, rq->image,
                                rq->version)) {
        version_claim_take(&p->claim, p->kv, rq->image, rq->version, &p->hash,
                           put_version, p);
        return;
    }
    if (keeps_origin(find_version(p), p->origin) ||
        json_object_set(p->metadata, "origin", p->origin) == 0)
        text = json_dumps(p->metadata, JSON_COMPACT);
    if (text == NULL)
        finish(ERR_NOMEM, p);
    else
        catalogue_put(p->catalogue, rq->image, rq->version, &p->hash, text,
                      on_version_put, p);
    free(text);
}

/* A disk may begin with '<' too, but its first sector is not text. */
static bool is_markup(const char *head, size_t len)
{
    for (size_t i = 0; i < len; i++)
        if ((unsigned char)head[i] < ' ' && !isspace((unsigned char)head[i]))
            return false;
    return head[strspn(head, "\xef\xbb\xbf \t\r\n")] == '<';
}

/* Any bytes are a valid raw image, including what a server sends instead of the file. */
static enum err check_download(struct blob *b, struct errmsg *em)
{
    char head[512 + 1] = "";
    uint64_t size = blob_size(b, NULL);
    size_t len = size < sizeof head ? (size_t)size : sizeof head - 1;
    enum err e = len > 0 ? image_read_blob(b, 0, head, len) : ERR_OK;

    if (e != ERR_OK || (len > 0 && !is_markup(head, len)))
        return e;
    err_set(em,
            "the downloaded file is %s, not a disk image; the URL may be "
            "wrong, or need a login",
            len == 0 ? "empty" : "an HTML or XML page");
    return ERR_INVALID;
}

static void describe(struct work *w)
{
    struct image_publish *p = LIST_ENTRY(w, struct image_publish, work);

    p->err = check_download(p->blob, &p->em);
    if (p->err == ERR_OK)
        p->err = image_describe(p->blob, image_format_parse(p->request->format),
                                &p->node->key.id, p->metadata, &p->em);
}

static void on_described(struct work *w)
{
    struct image_publish *p = LIST_ENTRY(w, struct image_publish, work);

    blob_unref(p->blob);
    --*p->works;
    if (!may_continue(p, p->err))
        return;
    if (p->request->is_unpublished)
        finish(ERR_OK, p);
    else
        catalogue_sync(p->catalogue, put_version, p);
}

static void on_opened(enum err e, struct blob *b, void *arg)
{
    struct image_publish *p = arg;

    if (e == ERR_OK && p->metadata == NULL)
        e = ERR_NOMEM;
    if (e == ERR_OK && !p->is_closed && p->request->has_hash &&
        !hash_equal(&p->request->hash, &p->hash)) {
        err_set(&p->em, "the downloaded file does not have the requested hash; "
                        "the origin may have replaced the file");
        e = ERR_MISMATCH;
    }
    if (!may_continue(p, e)) {
        blob_unref(b);
        return;
    }
    p->blob = b;
    p->work = (struct work){.run = describe, .done = on_described};
    ++*p->works;
    workers_submit(p->node->workers, &p->work);
}

void image_publish_start(struct image_publish *p)
{
    const json_t *given = p->request->metadata;

    p->metadata = given != NULL ? json_deep_copy(given) : json_object();
    store_get(p->node->store, &p->hash, on_opened, p);
}
