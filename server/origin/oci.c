#include "server/origin/oci.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/json_fields.h"
#include "base/text.h"
#include "unpack/disk_choice.h"

#define LOWER_DIGITS "abcdefghijklmnopqrstuvwxyz0123456789"
#define LETTERS_DIGITS LOWER_DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define ENTRIES_MAX                                                            \
    16 /* of an index that are considered for one architecture */
#define CHOICES_SIZE 200 /* bytes of a list in a message */

static const char secure_scheme[] = "oci://", plain_scheme[] = "oci+http://";

/* checksum_parse() alone would also accept upper case, and digits without an algorithm. */
static bool parse_digest(const char *text, struct checksum *out)
{
    char canonical[CHECKSUM_TEXT_SIZE];

    if (checksum_parse(text, out, NULL) != ERR_OK)
        return false;
    checksum_format(out, canonical);
    return strcmp(text, canonical) == 0;
}

/* ---- references ---------------------------------------------------------------*/

static bool has_prefix(const char *text, const char *prefix)
{
    return strncasecmp(text, prefix, strlen(prefix)) == 0;
}

bool oci_is_reference(const char *text)
{
    return has_prefix(text, secure_scheme) || has_prefix(text, plain_scheme);
}

/* Each component begins with a letter or a digit, so none is "..". */
static size_t repository_len(const char *text)
{
    size_t len = 0;

    while (strspn(text + len, LOWER_DIGITS) > 0) {
        len += strspn(text + len, LOWER_DIGITS "._-");
        if (text[len] != '/')
            return len;
        len++;
    }
    return 0;
}

static bool parse_path(const char *path, struct oci_reference *out)
{
    size_t len = repository_len(path);

    *out = (struct oci_reference){.tag = "latest"};
    if (len == 0 || len >= sizeof out->repository)
        return false;
    memcpy(out->repository, path, len);
    path += len;
    if (*path == ':') {
        len = strspn(++path, LETTERS_DIGITS "._-");
        if (len == 0 || len >= sizeof out->tag || *path == '.' || *path == '-')
            return false;
        snprintf(out->tag, sizeof out->tag, "%.*s", (int)len, path);
        path += len;
    }
    return *path == '\0' ||
           (*path == '@' && parse_digest(path + 1, &out->digest));
}

/* Docker Hub has its API on another host, and its official images below "library". */
static enum err map_docker_hub(struct url *registry, struct oci_reference *ref)
{
    char name[sizeof ref->repository];

    if (strcasecmp(registry->host, "docker.io") != 0 || registry->port != 443)
        return ERR_OK;
    snprintf(registry->host, sizeof registry->host, "registry-1.docker.io");
    snprintf(registry->text, URL_SIZE, "https://%s/", registry->host);
    if (snprintf(name, sizeof name, "%s%s",
                 strchr(ref->repository, '/') != NULL ? "" : "library/",
                 ref->repository) >= (int)sizeof name)
        return ERR_INVALID;
    memcpy(ref->repository, name, sizeof name);
    return ERR_OK;
}

enum err oci_parse_reference(const char *text, struct url *registry,
                             struct oci_reference *out, struct errmsg *em)
{
    bool is_plain = has_prefix(text, plain_scheme);
    const char *scheme = is_plain ? plain_scheme : secure_scheme;
    const char *authority = oci_is_reference(text) ? text + strlen(scheme) : "";
    size_t len = strcspn(authority, "/?#");
    const char *path = authority + len, *at = memrchr(authority, '@', len);
    char root[URL_SIZE];
    enum err e = ERR_INVALID;

    if (len > 0 && *path == '/' && parse_path(path + 1, out) &&
        snprintf(root, sizeof root, "%s://%.*s/", is_plain ? "http" : "https",
                 (int)len, authority) < (int)sizeof root)
        e = url_parse(root, NULL, registry, NULL);
    if (e == ERR_OK) {
        snprintf(registry->redacted, URL_SIZE, "%s%s", scheme,
                 at != NULL ? at + 1 : authority);
        e = map_docker_hub(registry, out);
    }
    if (e == ERR_INVALID)
        err_set(em, "the reference must be oci://REGISTRY/REPOSITORY:TAG or "
                    "oci://REGISTRY/REPOSITORY@sha256:HEX, with the repository "
                    "in lower case");
    return e;
}

/* ---- authentication -----------------------------------------------------------*/

static bool is_word(const char *text, size_t len, const char *word)
{
    return len == strlen(word) && has_prefix(text, word);
}

/* Read a token or a quoted string (RFC 9110, section 5.6), and return its end. */
static const char *read_value(const char *at, char *out, size_t size)
{
    bool is_quoted = *at == '"';
    const char *ends = is_quoted ? "\"" : ", \t";
    size_t len = 0;

    for (at += is_quoted; *at != '\0' && strchr(ends, *at) == NULL; at++) {
        at += is_quoted && *at == '\\' && at[1] != '\0';
        if (len < size)
            out[len++] = *at;
    }
    out[len < size ? len : 0] = '\0';
    return at + (is_quoted && *at == '"');
}

static const char *read_parameter(const char *name, size_t len,
                                  const char *value, struct oci_challenge *c)
{
    char ignored[1];

    if (c != NULL && is_word(name, len, "realm"))
        return read_value(value, c->realm, sizeof c->realm);
    if (c != NULL && is_word(name, len, "service"))
        return read_value(value, c->service, sizeof c->service);
    if (c != NULL && is_word(name, len, "scope"))
        return read_value(value, c->scope, sizeof c->scope);
    return read_value(value, ignored, sizeof ignored);
}

/* A word that "=" follows is a parameter, and any other word begins a challenge. */
void oci_parse_challenge(const char *header, struct oci_challenge *out)
{
    const char *at = header;

    *out = (struct oci_challenge){0};
    while (*(at += strspn(at, ", \t")) != '\0') {
        const char *word = at;
        size_t len = strcspn(word, "=, \t");
        bool is_bearer = out->scheme == OCI_SCHEME_BEARER;

        at += len + strspn(at + len, " \t");
        if (*at == '=')
            at = read_parameter(word, len, at + 1 + strspn(at + 1, " \t"),
                                is_bearer ? out : NULL);
        else if (is_bearer)
            return;
        else if (is_word(word, len, "Bearer"))
            out->scheme = OCI_SCHEME_BEARER;
        else if (is_word(word, len, "Basic"))
            out->scheme = OCI_SCHEME_BASIC;
    }
}

static json_t *load_json(struct slice json)
{
    return json.len > 0 && json.len <= OCI_MANIFEST_MAX
               ? json_loadb((const char *)json.ptr, json.len,
                            JSON_REJECT_DUPLICATES, NULL)
               : NULL;
}

enum err oci_parse_token(struct slice json, char out[static OCI_TOKEN_SIZE])
{
    json_t *root = load_json(json);
    const char *token = stored_string(root, "token");
    bool is_valid;

    if (*token == '\0')
        token = stored_string(root, "access_token");
    is_valid = *token != '\0' && strlen(token) < OCI_TOKEN_SIZE;
    for (const char *c = token; *c != '\0'; c++)
        is_valid &= *c > ' ' && *c <= '~';
    if (is_valid)
        snprintf(out, OCI_TOKEN_SIZE, "%s", token);
    json_decref(root);
    return is_valid ? ERR_OK : ERR_PARSE;
}

/* ---- manifests ----------------------------------------------------------------*/

static enum err add_digest(struct oci_manifest *m, const json_t *descriptor,
                           struct errmsg *em)
{
    if (m->len == OCI_LAYERS_MAX)
        err_set(em, "the image has more than %d layers", OCI_LAYERS_MAX);
    else if (parse_digest(stored_string(descriptor, "digest"),
                          &m->digests[m->len++]))
        return ERR_OK;
    else
        err_set(em, "the manifest has a digest that is not SHA-256 or SHA-512");
    return ERR_PARSE;
}

static void list_choice(char list[static CHOICES_SIZE], const char *name)
{
    size_t len = strlen(list);
    char text[CHOICES_SIZE / 2];

    utf8_copy_text(text, sizeof text, name, strlen(name));
    if (len + strlen(text) + sizeof ", \"\"" <= CHOICES_SIZE)
        snprintf(list + len, CHOICES_SIZE - len, "%s\"%s\"",
                 len > 0 ? ", " : "", text);
}

/* The specification recommends the names of Go, but some indexes have those of uname. */
static const char *normalize_arch(const char *arch)
{
    static const char *const names[][2] = {
        {"x86_64", "amd64"}, {"aarch64", "arm64"}, {"i386", "386"},
        {"i686", "386"},     {"armv7l", "arm"},    {"ppc64el", "ppc64le"}};

    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        if (strcasecmp(arch, names[i][0]) == 0)
            return names[i][1];
    }
    return arch;
}

static const char *get_arch(const json_t *entry)
{
    return stored_string(json_object_get(entry, "platform"), "architecture");
}

/* Only the first match must be valid, because it is the default. */
static enum err add_platform(const json_t *entries, const char *arch,
                             struct oci_manifest *out, struct errmsg *em)
{
    enum err e = ERR_OK;

    for (size_t i = 0;
         i < json_array_size(entries) && e == ERR_OK && out->len < ENTRIES_MAX;
         i++) {
        const json_t *entry = json_array_get(entries, i);

        if (strcasecmp(normalize_arch(get_arch(entry)), arch) != 0)
            continue;
        if (out->len == 0)
            e = add_digest(out, entry, em);
        else if (parse_digest(stored_string(entry, "digest"),
                              &out->digests[out->len]))
            out->len++;
    }
    return e;
}

static const json_t *find_digest(const json_t *descriptors, const char *digest)
{
    for (size_t i = 0; digest != NULL && i < json_array_size(descriptors);
         i++) {
        if (strcmp(stored_string(json_array_get(descriptors, i), "digest"),
                   digest) == 0)
            return json_array_get(descriptors, i);
    }
    return NULL;
}

/* An entry without a platform suits any. */
static enum err choose_platform(const json_t *entries, const char *arch,
                                struct oci_manifest *out, struct errmsg *em)
{
    char list[CHOICES_SIZE] = "";
    enum err e = add_platform(entries, normalize_arch(arch), out, em);

    if (e == ERR_OK && out->len == 0)
        e = add_platform(entries, "", out, em);
    if (e != ERR_OK || out->len > 0)
        return e;
    for (size_t i = 0; i < json_array_size(entries); i++) {
        const char *offered = get_arch(json_array_get(entries, i));

        /* BuildKit gives its attestations this architecture. */
        if (strcmp(offered, "unknown") != 0)
            list_choice(list, offered);
    }
    err_set(em,
            "the image does not exist for the architecture %.40s; choose one "
            "with --arch: %s",
            normalize_arch(arch), list);
    return ERR_INVALID;
}

static const char *get_title(const json_t *layer)
{
    return stored_string(json_object_get(layer, "annotations"),
                         "org.opencontainers.image.title");
}

static const char *get_name(const json_t *layer)
{
    return *get_title(layer) != '\0' ? get_title(layer)
                                     : stored_string(layer, "digest");
}

/* Find the file that `member` names, or the archive in a `member` such as "vm.tar/disk.raw". */
static const json_t *find_member(const json_t *layers, const char *member,
                                 const char **inner)
{
    const json_t *found = find_digest(layers, member);
    const char *rest = NULL;

    for (size_t i = 0; member != NULL && i < json_array_size(layers); i++) {
        const json_t *layer = json_array_get(layers, i);
        size_t len = strlen(get_title(layer));
        /* The archive of a folder includes the name of that folder. */
        bool is_folder = *stored_string(json_object_get(layer, "annotations"),
                                        "io.deis.oras.content.unpack") != '\0';

        if (len == 0 || strncmp(member, get_title(layer), len) != 0)
            continue;
        if (member[len] == '\0') {
            *inner = NULL;
            return layer;
        }
        if (member[len] == '/' && found == NULL) {
            found = layer;
            rest = is_folder || strchr(get_title(layer), '.') == NULL
                       ? member
                       : member + len + 1;
        }
    }
    *inner = found != NULL ? rest : member;
    return found;
}

static void note_choice(const json_t *layers, const json_t *chosen,
                        struct oci_manifest *out)
{
    struct path_list others = {0};

    utf8_copy_text(out->name, sizeof out->name, get_name(chosen),
                   strlen(get_name(chosen)));
    for (size_t i = 0; i < json_array_size(layers); i++) {
        const json_t *layer = json_array_get(layers, i);

        if (layer != chosen)
            path_list_add(&others, get_name(layer));
    }
    if (others.len > 0)
        snprintf(out->note, sizeof out->note,
                 "Took \"%s\", and dropped %zu other file%s: %s.", out->name,
                 others.len, others.len > 1 ? "s" : "", others.text);
    else if (*get_title(chosen) != '\0')
        snprintf(out->note, sizeof out->note, "Took \"%s\".", out->name);
}

/* A `member` that names no file may be a path within the disk, such as an OVA. */
static enum err choose_file(const json_t *layers, const char *member,
                            struct oci_manifest *out, struct errmsg *em)
{
    const json_t *chosen = find_member(layers, member, &out->inner_member);
    struct disk_choice choice = {.is_artifact = true};
    struct path_list files = {0};
    size_t len = json_array_size(layers);

    out->has_member = chosen != NULL;
    for (size_t i = 0; i < len; i++) {
        const json_t *layer = json_array_get(layers, i);
        json_int_t size = json_integer_value(json_object_get(layer, "size"));

        path_list_add(&files, get_name(layer));
        (void)disk_choice_add(
            &choice,
            &(struct archive_file){.index = i,
                                   .path = get_name(layer),
                                   .size = size > 0 ? (uint64_t)size : 0});
    }
    if (chosen == NULL &&
        (len == 1 || disk_choice_finish(&choice, NULL) == ERR_OK))
        chosen = json_array_get(layers, choice.index);
    if (chosen == NULL) {
        err_set(em, "the artifact has %zu files; choose one with --member: %s",
                len, files.text);
        return ERR_INVALID;
    }
    note_choice(layers, chosen, out);
    return add_digest(out, chosen, em);
}

/* The media type of a layer proves nothing: by default, ORAS declares every file as tar. */
static bool is_container_image(const json_t *root, const json_t *layers)
{
    const char *type =
        stored_string(json_object_get(root, "config"), "mediaType");

    return *get_title(json_array_get(layers, 0)) == '\0' &&
           (strcmp(type, "application/vnd.oci.image.config.v1+json") == 0 ||
            strcmp(type, "application/vnd.docker.container.image.v1+json") ==
                0);
}

enum err oci_parse_manifest(struct slice json, const char *arch,
                            const char *member, struct oci_manifest *out,
                            struct errmsg *em)
{
    json_t *root = load_json(json);
    const json_t *entries = json_object_get(root, "manifests");
    const json_t *layers = json_object_get(root, "layers");
    enum err e = ERR_OK;

    *out = (struct oci_manifest){.inner_member = member};
    /* Other programs could read a document with both lists as the other kind. */
    if (json_integer_value(json_object_get(root, "schemaVersion")) != 2 ||
        (json_array_size(entries) > 0) == (json_array_size(layers) > 0)) {
        err_set(em, "the manifest is invalid, empty, or not of version 2");
        e = ERR_PARSE;
    } else if (json_array_size(entries) > 0) {
        const json_t *named = find_digest(entries, member);

        out->kind = OCI_INDEX;
        e = named != NULL ? add_digest(out, named, em)
                          : choose_platform(entries, arch, out, em);
    } else if (is_container_image(root, layers)) {
        out->kind = OCI_IMAGE;
        for (size_t i = json_array_size(layers); i > 0 && e == ERR_OK; i--)
            e = add_digest(out, json_array_get(layers, i - 1), em);
    } else {
        out->kind = OCI_ARTIFACT;
        e = choose_file(layers, member, out, em);
    }
    json_decref(root);
    return e;
}
