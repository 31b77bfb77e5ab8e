/* The signatures of versions, and the decision to refuse an entry.
 *
 * Each value is verified once, when it is read. A refused entry is kept out of the indexes that
 * every look-up uses, so no other code needs to check a signature. */
#include "images/catalogue_int.h"

#include <stdlib.h>
#include <string.h>

bool catalogue_protects(const struct catalogue *c, const char *name)
{
    return c->cfg.publishers != NULL && *name != '\0' &&
           publishers_protect(c->cfg.publishers, STATEMENT_IMAGE, name);
}

void catalogue_statement(const struct catalogue *c, const struct image *im,
                         struct statement *out)
{
    *out = (struct statement){.kind = STATEMENT_IMAGE,
                              .cluster = c->cluster,
                              .hash = im->hash,
                              .size = im->size};
    STATEMENT_SET(out->name, im->name);
    STATEMENT_SET(out->version, im->version);
    STATEMENT_SET(out->format, image_format_text(im->format));
}

/* ---- reading ------------------------------------------------------------*/

void trust_verify_record(const struct catalogue *c, struct catalogue_record *r)
{
    struct errmsg reason = {0};
    struct statement s;

    free(r->refusal);
    r->image.refusal = r->refusal = NULL;
    r->image.signer = NULL;
    r->is_protected = catalogue_protects(c, r->image.name);
    if (!r->is_read || !r->is_protected)
        return;
    catalogue_statement(c, &r->image, &s);
    err_set(&reason, "it is not signed");
    for (size_t i = 0; i < r->image.signatures_len; i++) {
        struct image_signature *sig = &r->signatures[i];
        const struct publisher *by;

        if (publishers_verify(c->cfg.publishers, &s, sig->text, &by, &reason) ==
            ERR_OK)
            r->image.signer = sig->verified_by = by;
    }
    if (r->image.signer != NULL)
        return;
    r->image.refusal = r->refusal = strdup(reason.text);
    r->is_read = r->refusal != NULL;
}

const struct image *catalogue_next_refused(const struct catalogue *c,
                                           size_t *it)
{
    return *it < c->refused.len ? &c->refused.at[(*it)++]->image : NULL;
}

size_t catalogue_refused_after(const struct catalogue *c, const char *name,
                               const char *version)
{
    return index_after(&c->refused, name, version);
}

const struct image *catalogue_find_refused(const struct catalogue *c,
                                           const char *name,
                                           const char *version)
{
    size_t after = index_after(&c->refused, name, version);
    const struct image *im =
        after > 0 ? &c->refused.at[after - 1]->image : NULL;

    return im != NULL && strcmp(im->name, name) == 0 &&
                   (version == NULL || strcmp(im->version, version) == 0)
               ? im
               : NULL;
}

void trust_report_version(const struct catalogue *c,
                          const struct catalogue_record *r)
{
    const struct image *im;

    if (!r->is_protected || c->cfg.refused == NULL)
        return;
    im = catalogue_find_refused(c, r->image.name, r->image.version);
    c->cfg.refused(
        STATEMENT_IMAGE, r->image.name, r->image.version,
        im != NULL ? im->refusal : NULL,
        im != NULL ? &LIST_ENTRY(im, const struct catalogue_record, image)->node
                   : NULL,
        c->cfg.arg);
}

void trust_withdraw_all(const struct catalogue *c)
{
    const struct image *im;

    for (size_t it = 0; c->cfg.refused != NULL &&
                        (im = catalogue_next_refused(c, &it)) != NULL;)
        c->cfg.refused(STATEMENT_IMAGE, im->name, im->version, NULL, NULL,
                       c->cfg.arg);
}

/* ---- writing ------------------------------------------------------------*/

enum err catalogue_check_signature(struct catalogue *c, const struct image *im,
                                   const char *signature, struct errmsg *em)
{
    const struct image *known =
        catalogue_content(c, im->name, im->version, &im->hash);
    struct errmsg reason = {0};
    struct statement s;
    enum err e;

    if (!catalogue_protects(c, im->name))
        return ERR_OK;
    catalogue_statement(c, im, &s);
    e = publishers_verify(c->cfg.publishers, &s, signature, NULL, &reason);
    /* During a rotation, a signed version gets the signature of a key that is not trusted yet. */
    if (e == ERR_OK ||
        ((e == ERR_NOT_FOUND || e == ERR_ACCESS) && known != NULL &&
         known->size == im->size && known->format == im->format))
        return ERR_OK;
    err_set(em, "%s", reason.text);
    return ERR_AUTH;
}

/* The index of the signature that a new one by this key replaces, or `signatures_len`. */
static size_t find_replaced(const struct image *im, const char *key_id)
{
    for (size_t i = 0; i < im->signatures_len; i++)
        if (strcmp(im->signatures[i].key_id, key_id) == 0)
            return i;
    if (im->signatures_len < IMAGE_SIGNATURES_MAX)
        return im->signatures_len;
    for (size_t i = 0; i < im->signatures_len; i++)
        if (im->signatures[i].verified_by == NULL)
            return i;
    return 0;
}

bool trust_lacks_signature(const struct image *im, const char *signature)
{
    char key_id[MINISIGN_ID_SIZE];
    uint64_t id;

    if (minisign_signature_id(signature, &id) != ERR_OK)
        return false;
    minisign_id_format(id, key_id);
    return find_replaced(im, key_id) == im->signatures_len;
}

static bool push_signature(json_t *all, const char *key_id, const char *text)
{
    return json_array_append_new(all, json_pack("{s:s, s:s}", "key_id", key_id,
                                                "signature", text)) == 0;
}

bool trust_write_signatures(json_t *metadata, const struct image *im,
                            const char *added)
{
    size_t len = im != NULL ? im->signatures_len : 0, replaced = len;
    char key_id[MINISIGN_ID_SIZE];
    json_t *all = json_array();
    bool is_ok = all != NULL;
    uint64_t id;

    if (added != NULL && minisign_signature_id(added, &id) == ERR_OK) {
        minisign_id_format(id, key_id);
        replaced = len > 0 ? find_replaced(im, key_id) : 0;
    } else {
        added = NULL;
    }
    for (size_t i = 0; i < len && is_ok; i++)
        is_ok = i == replaced || push_signature(all, im->signatures[i].key_id,
                                                im->signatures[i].text);
    if (is_ok && added != NULL)
        is_ok = push_signature(all, key_id, added);
    if (is_ok && json_array_size(all) > 0)
        is_ok = json_object_set(metadata, "signatures", all) == 0;
    json_decref(all);
    return is_ok;
}
