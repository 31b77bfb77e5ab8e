/* The routes of imports from a URL. Once it has started, an import is a transfer. */
#include "server/fleet/import/imports.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "server/api/blobs/blobs.h"
#include "server/api/images/images.h"
#include "server/api/network/transfers.h"
#include "server/api/routes.h"
#include "server/fleet/import/import_request.h"
#include "server/fleet/modules.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/http/server.h"
#include "server/origin/oci.h"
#include "server/origin/origin.h"
#include "transfers/transfer_import.h"
#include "unpack/extract.h"

#define HEADERS_MAX 16384 /* bytes of all headers of an import */

struct import_call_job {
    struct http_job job;
    char *request; /* see import_request.h */
    struct transfer_request options;
    char tag[STORE_TAG_MAX + 1];
    uint64_t deadline_ms;            /* from now; 0: none */
    char image[2 * IMAGE_NAME_SIZE]; /* to look up, instead of all the above */
    uint64_t id;                     /* of one of its imports; 0: the latest */
    /* ---- */
    json_t *transfer;
    uint64_t transfer_id;
};

/* ---- on the loop --------------------------------------------------------*/

static void describe_transfer(enum err e, uint64_t id, void *arg)
{
    struct import_call_job *start = arg;
    struct transfer_info *info = NULL;

    if (e == ERR_OK && job_is_open(&start->job)) {
        info = malloc(sizeof *info);
        e = info != NULL ? transfer_get(start->job.node->transfers, id, info)
                         : ERR_NOMEM;
    }
    if (e == ERR_OK && info != NULL) {
        start->transfer_id = id;
        start->transfer =
            json_transfer(info, daemon_transfer_tag(start->job.daemon));
    }
    if (e == ERR_OK && info != NULL && start->id != 0 &&
        (info->import == NULL ||
         strcmp(info->import->saved.image, start->image) != 0))
        e = ERR_NOT_FOUND;
    free(info);
    job_finish(&start->job, e);
}

static void start_run(void *arg)
{
    struct import_call_job *start = arg;

    if (start->deadline_ms != 0)
        start->options.deadline_ms = clock_wall_ms() + start->deadline_ms;
    import_start(start->job.daemon->fleet->imports, start->request,
                 &start->options, describe_transfer, start);
}

static void get_run(void *arg)
{
    struct import_call_job *get = arg;
    struct transfers *ts = get->job.node->transfers;

    describe_transfer(
        ERR_OK,
        get->id != 0 ? get->id : transfers_find_image_import(ts, get->image),
        get);
}

static void release_job(void *arg)
{
    struct import_call_job *start = arg;

    free(start->request);
    json_decref(start->transfer);
}

/* ---- http: the URLs -------------------------------------------------------*/

static struct decision decide(const struct call *c, bool is_listed_host)
{
    return caller_decide_object(
        &c->caller, ACL_READ,
        &(struct acl_object){.kind = ACL_URL,
                             .is_listed_host = is_listed_host});
}

/* A download checks the policy again for each address and each redirect. `out` may be
 * NULL. */
static void check_url(struct json_in *in, const char *field, const char *url,
                      const struct host_policy *policy, struct origin_url *out)
{
    struct errmsg em = {0};
    enum err e = in->failed ? ERR_OK : origin_check_url(url, policy, out, &em);

    if (e == ERR_ACCESS) {
        in->failed = true;
        atomic_fetch_add(&api_stats(in->call->api)->refused, 1);
        reply_problem(in->call, PROBLEM_IMPORT_REFUSED, "%s", em.text);
    } else if (e != ERR_OK) {
        json_in_refuse(in, field, "%s",
                       *em.text != '\0' ? em.text : err_text(e));
    }
}

static void check_checksum(struct json_in *in, const char *text,
                           const struct host_policy *policy)
{
    struct errmsg em = {0};
    struct checksum value;

    if (import_is_sums_url(text) && !oci_is_reference(text))
        check_url(in, "checksum", text, policy, NULL);
    else if (checksum_parse(text, &value, &em) != ERR_OK)
        json_in_refuse(in, "checksum", "%s", em.text);
}

/* ---- http: the request ------------------------------------------------------*/

/* Returns the lines of struct import_request, or NULL if there are none. */
static json_t *read_headers(struct json_in *in)
{
    json_t *headers = json_in_any(in, "headers"), *value;
    char lines[HEADERS_MAX + 1];
    struct errmsg em = {0};
    const char *name;
    size_t len = 0;

    if (headers != NULL && !json_is_null(headers) && !json_is_object(headers))
        json_in_refuse(in, "headers", "the value must be an object");
    json_object_foreach(headers, name, value)
    {
        const char *text =
            json_is_string(value) ? json_string_value(value) : "";

        if (origin_check_header(name, text, &em) != ERR_OK) {
            json_in_refuse(in, "headers", "%s", em.text);
            return NULL;
        }
        len += (size_t)snprintf(lines + len, sizeof lines - len, "%s: %s\n",
                                name, text);
        if (len > HEADERS_MAX) {
            json_in_refuse(in, "headers",
                           "the headers must have at most %d bytes",
                           HEADERS_MAX);
            return NULL;
        }
    }
    return len > 0 ? json_string(lines) : NULL;
}

static const char *read_member(struct json_in *in, const json_t *unpack)
{
    const char *member = json_in_text(in, "member");

    if (member != NULL &&
        (*member == '\0' || strlen(member) >= EXTRACT_NAME_SIZE ||
         !utf8_is_text(member, strlen(member))))
        json_in_refuse(in, "member", "the value must be a path in the archive");
    if (member != NULL && json_is_false(unpack))
        json_in_refuse(in, "unpack",
                       "a member can be chosen only when the file is unpacked");
    return member;
}

static const char *read_keyring(struct json_in *in, const char *checksum)
{
    const char *keyring = json_in_text(in, "keyring");

    if (keyring != NULL && origin_check_keyring(keyring) != ERR_OK)
        json_in_refuse(in, "keyring",
                       "the value must be at most %u KiB of binary OpenPGP "
                       "public keys, in base64",
                       ORIGIN_KEYRING_MAX >> 10);
    if (keyring != NULL && (checksum == NULL || !import_is_sums_url(checksum)))
        json_in_refuse(in, "checksum",
                       "a keyring needs the URL of a signed sums file");
    return keyring;
}

static void check_reference(struct json_in *in, bool is_image,
                            const char *checksum, const json_t *unpack)
{
    if (!is_image)
        json_in_refuse(in, "url",
                       "an OCI reference can be imported only as an image");
    else if (checksum != NULL)
        json_in_refuse(in, "checksum",
                       "an OCI reference has no checksum; end the reference "
                       "with @sha256:HEX instead");
    else if (json_is_false(unpack))
        json_in_refuse(in, "unpack",
                       "the disk of an OCI reference is always unpacked");
}

/* Read the fields of both routes. Returns the request, or NULL after an error. */
static json_t *read_request(struct json_in *in, bool is_image,
                            struct origin_url *parts)
{
    const struct call *c = in->call;
    const struct host_policy policy = {
        .allowed_hosts = imports_allowed_hosts(c->daemon->fleet->imports),
        .is_listed_only = decide(c, false).verdict != ACL_ALLOWED};
    const char *url = json_in_text(in, "url");
    const char *checksum = json_in_text(in, "checksum");
    const char *convert = json_in_text(in, "convert");
    const json_t *unpack = json_in_any(in, "unpack");
    const char *member = read_member(in, unpack);
    const char *keyring = read_keyring(in, checksum);
    json_t *headers = read_headers(in);
    bool unpacks = is_image;

    if (url == NULL)
        json_in_refuse(in, "url", "the request must have a URL");
    else if (oci_is_reference(url))
        check_reference(in, is_image, checksum, unpack);
    check_url(in, "url", url, &policy, parts);
    if (!in->failed && strlen(parts->redacted) >= STORE_IMPORT_URL_SIZE)
        json_in_refuse(
            in, "url",
            "the URL must be shorter than %d bytes without its query",
            STORE_IMPORT_URL_SIZE);
    if (checksum != NULL)
        check_checksum(in, checksum, &policy);
    if (convert != NULL && strcmp(convert, "raw") != 0)
        json_in_refuse(in, "convert", "the value must be raw");
    if (json_is_boolean(unpack))
        unpacks = json_is_true(unpack);
    else if (unpack != NULL && !json_is_null(unpack))
        json_in_refuse(in, "unpack", "the value must be true or false");
    if (convert != NULL && json_is_false(unpack))
        json_in_refuse(in, "unpack", "a conversion always unpacks the file");
    if (in->failed) {
        json_decref(headers);
        return NULL;
    }
    return json_pack(
        "{s:s, s:o*, s:s*, s:s*, s:b, s:b, s:b, s:b, s:s*}", "url", url,
        "headers", headers, "member", member, "checksum", checksum, "unpack",
        (int)(unpacks || convert != NULL || member != NULL), "convert",
        (int)(convert != NULL), "listed_only", (int)policy.is_listed_only,
        "may_read_blobs", (int)caller_may_read(&c->caller, ACL_BLOB), "keyring",
        keyring);
}

static void start_answered(struct call *c)
{
    struct import_call_job *start = c->job;

    reply_transfer_started(c, start->transfer_id, json_incref(start->transfer));
}

/* Adds the fields of one route to the request, which it takes over and returns. */
typedef json_t *read_more_fn(struct json_in *in, json_t *request,
                             const char *file, struct import_call_job *start);

static void start_import(struct call *c, bool is_image, read_more_fn *read_more)
{
    struct decision d = decide(c, true);
    struct import_call_job *start;
    struct origin_url parts;
    struct json_in in;
    json_t *request;

    if (d.verdict != ACL_ALLOWED) {
        reply_denied(c, d);
        return;
    }
    start = call_job(c, sizeof *start, start_run, release_job);
    if (start == NULL || !json_in_open(&in, c))
        return;
    request = read_request(&in, is_image, &parts);
    read_transfer_options(&in, &start->options, &start->deadline_ms);
    if (!in.failed)
        request = read_more(&in, request, parts.name, start);
    start->request = json_dumps(request, JSON_COMPACT);
    json_decref(request);
    if (!json_in_end(&in))
        return;
    if (start->request == NULL)
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
    else
        call_run(c, SUBJECT_TRANSFER, start_answered);
}

/* ---- http: a file -----------------------------------------------------------*/

static bool cut_extension(char *name, const char *const *extensions)
{
    char *dot = strrchr(name, '.');

    for (; *extensions != NULL && dot != NULL && dot != name; extensions++) {
        if (strcmp(dot + 1, *extensions) == 0) {
            *dot = '\0';
            return true;
        }
    }
    return false;
}

/* "disk.qcow2.xz" becomes "disk.qcow2" or "disk.raw". Returns null for a name that is not
 * UTF-8. */
static json_t *name_of_result(const char *file, const json_t *request)
{
    static const char *const packed[] = {"gz", "xz",   "zst", "bz2", "lz4",
                                         "lz", "lzma", "lzo", "Z",   NULL};
    static const char *const disks[] = {"qcow2", "vmdk", "vhdx", "vhd",
                                        "tar",   "tgz",  "zip",  "7z",
                                        "ova",   "box",  NULL};
    char name[ORIGIN_NAME_SIZE];
    const char *member = json_string_value(json_object_get(request, "member"));
    json_t *result;

    snprintf(name, sizeof name, "%s",
             member != NULL ? path_last_part(member) : file);
    if (json_is_true(json_object_get(request, "unpack")))
        (void)cut_extension(name, packed);
    if (json_is_true(json_object_get(request, "convert")) &&
        cut_extension(name, disks))
        result = json_sprintf("%s.raw", name);
    else
        result = json_string(name);
    return result != NULL ? result : json_string("");
}

static json_t *read_file(struct json_in *in, json_t *request, const char *file,
                         struct import_call_job *start)
{
    const char *name = json_in_text(in, "name");
    const char *tag = json_in_text(in, "tag");
    const char *keep = json_in_text(in, "keep");

    if (keep != NULL && (strcmp(keep, "cache") != 0 || tag != NULL))
        json_in_refuse(in, "keep", "the value must be cache, without a tag");
    if (keep != NULL)
        request = json_put(request, "cached", json_true());
    if (name != NULL && !store_name_is_valid(name, strlen(name)))
        json_in_refuse(in, "name", "the value must be a file name");
    if (tag != NULL && !in->failed) {
        in->failed = !check_new_tag(in->call, "/tag", tag);
        snprintf(start->tag, sizeof start->tag, "%s", tag);
        start->options.tag = start->tag;
        /* Requests with different tags are different imports. */
        request = json_put(request, "tag", json_string(tag));
    }
    return json_put(request, "name",
                    name != NULL ? json_string(name)
                                 : name_of_result(file, request));
}

void handle_import(struct call *c)
{
    start_import(c, false, read_file);
}

/* ---- http: an image ---------------------------------------------------------*/

/* Returns the members of the request that concern signing, or NULL after an error. */
static json_t *read_signing(struct json_in *in, const json_t *metadata)
{
    const char *signature =
        json_string_value(json_object_get(metadata, "signature"));
    const json_t *publish = json_in_any(in, "publish");
    const char *hash = json_in_text(in, "hash");
    struct hash parsed = {0};

    if (publish != NULL && !json_is_boolean(publish))
        json_in_refuse(in, "publish", "the value must be true or false");
    if (hash != NULL && hash_parse(hash, &parsed) != ERR_OK)
        json_in_refuse(in, "hash", "the value must be a hash");
    if (signature != NULL && hash == NULL)
        json_in_refuse(in, "hash", "a signature needs the hash that it covers");
    if (!in->failed && !json_is_false(publish))
        in->failed =
            !image_check_signer(in->call, signature != NULL ? signature : "");
    if (in->failed)
        return NULL;
    return json_pack("{s:o*, s:o*}", "hash",
                     hash != NULL ? json_hash(&parsed) : NULL, "publish",
                     json_is_false(publish) ? json_false() : NULL);
}

static json_t *read_image(struct json_in *in, json_t *request, const char *file,
                          struct import_call_job *start)
{
    const char *format = json_in_text(in, "format");
    json_t *replicas = json_object_get(in->root, "replicas");
    json_t *metadata = image_signed_metadata_of_body(in);
    json_t *arch = json_object_get(metadata, "arch");
    const char *url =
        json_in_text(in, "url"); /* NULL once a field is refused */
    size_t count;

    if (format != NULL && image_format_parse(format) == IMAGE_FORMAT_COUNT)
        json_in_refuse(in, "format",
                       "the value must be raw, qcow2, vmdk, vhdx or iso");
    if (replicas != NULL)
        (void)image_read_replicas(in, &count);
    /* The architecture selects the download, so a repeated request cannot amend it. */
    if (url != NULL && oci_is_reference(url) && json_is_string(arch))
        request = json_put(request, "arch", json_incref(arch));
    request = json_merge(request, read_signing(in, metadata));
    return json_merge(request,
                      json_pack("{s:s, s:s, s:s*, s:o, s:O*}", "image",
                                in->call->args[0], "version", in->call->args[1],
                                "format", format, "metadata", metadata,
                                "replicas", replicas));
}

void handle_image_import(struct call *c)
{
    if (!image_check_path(c))
        return;
    if (strcmp(c->args[1], IMAGE_LATEST) == 0)
        image_reply_err(c, &(struct http_job){.err = ERR_CONFLICT});
    else
        start_import(c, true, read_image);
}

static void get_answered(struct call *c)
{
    const struct import_call_job *get = c->job;

    if (!transfer_wait(c, get->transfer_id))
        reply_json(c, 200, json_incref(get->transfer));
}

/* The routes of transfers need blobs:read, which a client that only adds images may lack. */
void handle_image_import_get(struct call *c)
{
    struct import_call_job *get =
        call_job(c, sizeof *get, get_run, release_job);
    const char *id = uri_param(&c->uri, "id");

    if (get == NULL || !image_check_path(c))
        return;
    snprintf(get->image, sizeof get->image, "%s:%s", c->args[0], c->args[1]);
    if (id != NULL && !parse_transfer_id(c, id, &get->id))
        reply_invalid(c, "?id",
                      "the value must be the id of a transfer of this node");
    else
        call_run(c, SUBJECT_TRANSFER, get_answered);
}
