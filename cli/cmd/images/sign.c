/* firn images sign, and the signatures that `firn images add` sends. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/client/infile_unpack.h"
#include "cli/client/signer.h"
#include "cli/cmd/images/images.h"
#include "cli/util/table.h"
#include "images/image_format.h"

static struct statement begin_statement(const struct image_ref *ref)
{
    struct statement s = {.kind = STATEMENT_IMAGE};

    STATEMENT_SET(s.name, ref->name);
    STATEMENT_SET(s.version, ref->version);
    return s;
}

/* ---- a local file ---- */

enum err image_sign_file(const struct cli *c, const struct signer *signer,
                         const struct image_ref *ref, struct infile *f,
                         struct image_signed *out, struct errmsg *em)
{
    struct statement s = begin_statement(ref);
    struct image_format_info info;
    enum err e = infile_make_regular(c, f, em);

    f->em = em;
    if (e == ERR_OK)
        e = image_format_read(infile_read_at, f, f->size, &info, em);
    if (e == ERR_OK)
        e = infile_hash(c, f, "Signing", em);
    if (e == ERR_OK)
        e = hash_parse(f->hash, &s.hash);
    if (e != ERR_OK)
        return e == ERR_INVALID ? ERR_PARSE : e; /* the command line is valid */
    s.size = f->size;
    STATEMENT_SET(s.format, image_format_text(info.format));
    hash_format(&s.hash, out->hash);
    return signer_sign(signer, &s, out->signature, em);
}

/* ---- content that the node knows ---- */

enum err image_sign_hash(struct cli *c, const struct signer *signer,
                         const struct image_ref *ref, const char *hash,
                         struct image_signed *out, struct errmsg *em)
{
    struct statement s = begin_statement(ref);
    json_auto_t *content = NULL;
    path_auto_t p = {0};
    enum err e;

    image_path(&p, ref->name, ref->version, "/statement");
    path_query(&p, "hash", hash);
    e = api_call_slow(c, "GET", path_text(&p), NULL, &content, em);
    s.size = api_u64(content, "size", 0);
    STATEMENT_SET(s.format, api_str(content, "format"));
    if (e == ERR_OK)
        e = hash_parse(hash, &s.hash);
    hash_format(&s.hash, out->hash);
    return e == ERR_OK ? signer_sign(signer, &s, out->signature, em) : e;
}

/* ---- the command ---- */

static enum err sign_version(struct cli *c, const struct opts *o,
                             const struct signer *signer,
                             const struct image_ref *ref, struct errmsg *em)
{
    const char *digits = opts_value(o, "hash");
    char hash[HASH_TEXT_SIZE];
    json_auto_t *body = NULL, *image = NULL;
    struct image_signed made;
    path_auto_t p = {0};
    enum err e =
        image_find_content(c, ref, digits != NULL ? digits : "", hash, em);

    if (e == ERR_OK)
        e = image_sign_hash(c, signer, ref, hash, &made, em);
    if (e != ERR_OK)
        return e;
    body = json_pack("{s:s, s:s}", "hash", hash, "signature", made.signature);
    image_path(&p, ref->name, ref->version, "");
    e = body != NULL ? api_call(c, "PATCH", path_text(&p), body, &image, em)
                     : ERR_NOMEM;
    if (e == ERR_OK && c->json)
        e = cli_print_json(image);
    else if (e == ERR_OK)
        cli_note(c, "Signed %s:%s with the hash %s.", ref->name, ref->version,
                 hash);
    return e;
}

enum err cmd_images_sign(struct cli *c, const struct opts *o, struct errmsg *em)
{
    struct signer *signer = NULL;
    struct image_ref ref;
    enum err e = image_ref_read(opts_arg(o, 0), NULL, &ref, em);

    if (e == ERR_OK)
        e = image_ref_check(ref.version, em);
    if (e == ERR_OK && (*ref.version == '\0' || !signer_is_requested(o))) {
        err_set(em, "%s",
                *ref.version == '\0'
                    ? "the version is missing: firn images sign NAME:VERSION"
                    : "the key is missing; give --sign KEYFILE, or "
                      "set " SIGNER_ENV);
        e = ERR_INVALID;
    }
    if (e == ERR_OK)
        e = signer_open(c, o, &signer, em);
    if (e == ERR_OK)
        e = sign_version(c, o, signer, &ref, em);
    signer_close(signer);
    return cli_result(e, em, "images sign %s", opts_arg(o, 0));
}
