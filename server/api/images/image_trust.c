/* Signed versions and channels in requests and responses, and the route that describes a version to be signed.
 * The catalogue decides what is refused. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "images/copies.h"
#include "server/api/auth/login.h"
#include "server/api/images/images.h"
#include "server/api/routes.h"
#include "server/api/trust.h"
#include "server/fleet/import/image_publish.h"
#include "server/fleet/modules.h"
#include "server/http/reply.h"
#include "store/named/hold_kinds.h"
#include "transfers/transfer_import.h"

/* ---- on the loop: refusals ------------------------------------------------*/

void image_explain_refusal(struct http_job *job, const char *name,
                           const char *word)
{
    const struct image *im =
        catalogue_find_refused(job->daemon->fleet->images, name,
                               strcmp(word, IMAGE_LATEST) != 0 ? word : NULL);
    const struct image_channel *ch =
        catalogue_get_channel(job->daemon->fleet->images, name, word);

    if (ch != NULL && ch->refusal[0] != '\0')
        err_set(&job->em, "this node refuses %s:%s, because %s", name, word,
                ch->refusal);
    else if (ch != NULL && ch->signer != NULL)
        err_set(&job->em,
                "this node refuses %s:%s, because it has no trusted version %s "
                "with the content that the channel names",
                name, word, ch->target.version);
    else if (im != NULL)
        err_set(&job->em, "this node refuses %s:%s, because %s", im->name,
                im->version, im->refusal);
}

static bool parse_reference(const struct http_job *job, const char *word,
                            char name[static IMAGE_NAME_SIZE],
                            char version[static IMAGE_NAME_SIZE])
{
    if (hold_parse_tag(word, NULL) == HOLD_IMAGE)
        word += strlen(hold_kinds[HOLD_IMAGE].prefix);
    return strchr(word, ':') != NULL && image_name_split(word, name, version) &&
           image_name_is_valid(name) && image_name_is_valid(version) &&
           catalogue_protects(job->daemon->fleet->images, name);
}

bool image_protects_word(const struct http_job *job, const char *word)
{
    char name[IMAGE_NAME_SIZE], version[IMAGE_NAME_SIZE];

    return parse_reference(job, word, name, version);
}

bool image_hides_blob(const struct http_job *job, const char *word,
                      const struct hash *hash)
{
    char name[IMAGE_NAME_SIZE], version[IMAGE_NAME_SIZE];
    struct catalogue *c = job->daemon->fleet->images;
    const struct image *im;

    if (!parse_reference(job, word, name, version))
        return false;
    im = catalogue_find(c, name, version, &(bool){false});
    /* A member can delete all versions, and set a tag on this node. */
    return im == NULL || !hash_equal(&im->hash, hash);
}

/* ---- on the loop: signatures ----------------------------------------------*/

bool image_check_signature(struct image_job *job, const struct image *im)
{
    struct catalogue *c = job->job.daemon->fleet->images;

    if (catalogue_check_signature(c, im, job->signature, &job->job.em) ==
        ERR_OK)
        return true;
    catalogue_statement(c, im, &job->expected);
    job->is_signature_rejected = true;
    job_finish(&job->job, ERR_AUTH);
    return false;
}

bool image_check_channel_signature(struct image_job *job)
{
    struct catalogue *c = job->job.daemon->fleet->images;
    struct channel_target *t = &job->wanted;
    const struct image *im =
        catalogue_find(c, job->name, t->version, &(bool){false});

    if (im == NULL || (job->has_hash && !hash_equal(&im->hash, &job->hash))) {
        err_set(&job->job.em, "%s has no version %s%s", job->name, t->version,
                im != NULL ? " with this hash" : "");
        job_finish(&job->job, ERR_NOT_FOUND);
        return false;
    }
    t->hash = im->hash;
    if (!catalogue_protects(c, job->name))
        return true;
    job->expected = channel_target_statement(job->name, job->word, t);
    node_trust_cluster(job->job.node, &job->expected.cluster);
    if (t->signature[0] == '\0')
        err_set(&job->job.em, "it is not signed");
    else if (node_trust_check(job->job.node, &job->expected, t->signature, NULL,
                              &job->job.em) == ERR_OK)
        return true;
    job->is_signature_rejected = true;
    job_finish(&job->job, ERR_AUTH);
    return false;
}

json_t *image_json_signed_channels(struct catalogue *c, const struct image *im)
{
    json_t *all = NULL;
    const char *name;

    for (size_t it = 0; (name = catalogue_next_channel(c, &it, im)) != NULL;) {
        const struct image_channel *ch =
            catalogue_get_channel(c, im->name, name);
        const struct channel_target *t = &ch->target;

        if (t->signature[0] == '\0' || !hash_equal(&t->hash, &im->hash))
            continue;
        all = json_push(all != NULL ? all : json_array(),
                        json_pack("{s:s, s:[o], s:o, s:o}", "channel", name,
                                  "signatures",
                                  json_signature(t->signature, ch->signer),
                                  "counter", json_u64(t->counter), "expires",
                                  json_expiry(t->expires_s)));
    }
    return all;
}

json_t *image_json_signatures(const struct image *im)
{
    json_t *all = json_array();

    for (size_t i = 0; i < im->signatures_len; i++)
        all = json_push(all, json_signature(im->signatures[i].text,
                                            im->signatures[i].verified_by));
    return all;
}

/* Neither a key id nor a label has a character that JSON must escape. */
enum err image_add_signers(struct buf *out, const struct image *im)
{
    enum err e = buf_printf(out, ",\"signatures\":[");

    for (size_t i = 0; i < im->signatures_len && e == ERR_OK; i++) {
        const struct publisher *by = im->signatures[i].verified_by;

        e = buf_printf(out, "%s{\"key_id\":\"%s\",\"publisher\":%s%s%s}",
                       i > 0 ? "," : "", im->signatures[i].key_id,
                       by != NULL ? "\"" : "null", by != NULL ? by->label : "",
                       by != NULL ? "\",\"trusted\":true"
                                  : ",\"trusted\":false");
    }
    return e == ERR_OK ? buf_add_u8(out, ']') : e;
}

/* ---- http: signatures -----------------------------------------------------*/

bool image_check_signer(struct call *c, const char *signature)
{
    const struct publishers *list = &c->daemon->node->trust.publishers;
    char key_id[MINISIGN_ID_SIZE];
    uint64_t id;

    if (!publishers_protect(list, STATEMENT_IMAGE, c->args[0]))
        return true;
    if (minisign_signature_id(signature, &id) != ERR_OK) {
        reply_problem(c, PROBLEM_SIGNATURE_REJECTED,
                      "%s:%s is not signed, and trust.publishers on this node "
                      "requires a signature for %s",
                      c->args[0], c->args[1], c->args[0]);
        return false;
    }
    for (size_t i = 0; i < list->len; i++)
        if (list->at[i].key.id == id &&
            publisher_covers(&list->at[i], STATEMENT_IMAGE, c->args[0]))
            return true;
    minisign_id_format(id, key_id);
    reply_problem(c, PROBLEM_SIGNATURE_REJECTED,
                  "trust.publishers on this node does not allow the key %s to "
                  "sign %s",
                  key_id, c->args[0]);
    return false;
}

/* ---- the statement of a version -------------------------------------------*/

struct statement_job {
    struct image_job image; /* `expected` is the result */
    bool has_entry;
    struct blob *blob; /* a reference; NULL unless it is complete */
};

static void on_blob_opened(enum err e, struct blob *b, void *arg)
{
    struct statement_job *get = arg;

    if (e == ERR_OK && job_is_open(&get->image.job) && blob_is_complete(b))
        get->blob = b;
    else
        blob_unref(b);
    if (get->blob != NULL || get->has_entry)
        e = ERR_OK;
    else if (e == ERR_OK)
        e = ERR_NOT_FOUND;
    job_finish(&get->image.job, e);
}

static bool is_imported(const struct image_job *job)
{
    struct transfers *ts = job->job.node->transfers;
    struct transfer_info *info = malloc(sizeof *info);
    char ref[2 * IMAGE_NAME_SIZE];
    bool is_result;

    snprintf(ref, sizeof ref, "%s:%s", job->name, job->word);
    is_result = info != NULL &&
                transfer_get(ts, transfers_find_image_import(ts, ref), info) ==
                    ERR_OK &&
                hash_equal(&info->hash, &job->hash);
    free(info);
    return is_result;
}

static void on_statement_synced(enum err e, void *arg)
{
    struct statement_job *get = arg;
    struct image_job *job = &get->image;
    struct image wanted = {.hash = job->hash};
    const struct image *im;
    struct catalogue *c;

    if (job_finish_early(&job->job, e))
        return;
    c = job->job.daemon->fleet->images;
    memcpy(wanted.name, job->name, sizeof wanted.name);
    memcpy(wanted.version, job->word, sizeof wanted.version);
    im = catalogue_entry(c, job->name, job->word, &job->hash);
    get->has_entry = im != NULL;
    catalogue_statement(c, im != NULL ? im : &wanted, &job->expected);
    if (im != NULL || is_imported(job) ||
        image_may_add(&job->job, job->name, &job->hash))
        store_get(job->job.node->store, &job->hash, on_blob_opened, get);
    else
        job_finish(&job->job, ERR_ACCESS);
}

static void statement_run(void *arg)
{
    struct image_job *job = arg;

    catalogue_sync(job->job.daemon->fleet->images, on_statement_synced, job);
}

static void statement_release(void *arg)
{
    struct statement_job *get = arg;

    blob_unref(get->blob);
    image_job_release(arg);
}

/* Any member can change the size and the format in an entry, so the file takes precedence. */
static void reply_statement(struct call *c)
{
    struct statement_job *get = c->job;
    struct statement *s = &get->image.expected;
    struct errmsg *em = &get->image.job.em;
    char text[STATEMENT_TEXT_SIZE];
    struct image_format_info f;
    enum err e = get->image.job.err;

    if (e == ERR_OK && get->blob != NULL) {
        s->size = blob_size(get->blob, NULL);
        e = image_format_read(image_read_blob, get->blob, s->size, &f, em);
        if (e == ERR_OK)
            STATEMENT_SET(s->format, image_format_text(f.format));
    }
    if (e == ERR_OK)
        e = statement_format(s, text);
    if (e == ERR_OK)
        reply_json(c, 200,
                   json_pack("{s:o, s:o, s:s, s:s}", "hash",
                             json_hash(&s->hash), "size", json_u64(s->size),
                             "format", s->format, "statement", text));
    else if (e == ERR_INVALID)
        reply_problem(c, PROBLEM_IMAGE_REFUSED, "%s", em->text);
    else
        reply_err(c, e, SUBJECT_BLOB, em);
}

void handle_image_statement(struct call *c)
{
    const char *hash = uri_param(&c->uri, "hash");
    struct statement_job *get =
        image_job_open(c, sizeof *get, statement_run, statement_release);

    if (get != NULL && read_hash(c, hash != NULL ? hash : "", &get->image.hash))
        call_run_any(c, reply_statement);
}
