#include "cli/client/signer.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/base64.h"
#include "base/clock.h"
#include "base/minmax.h"
#include "base/secret_file.h"
#include "base/text.h"
#include "base/units.h"
#include "cli/util/secret.h"

#define LIFETIME_MAX_DAYS 36500
#define KEY_FILE_SIZE 2048
#define COMMENT "untrusted comment:"
#define KEY_LINE_LEN 212 /* the base64 line of a secret key */

struct signer {
    struct minisign_secret key;
    struct hash cluster;
    uint64_t lifetime_s;     /* --expires; 0: none */
    json_t *future_counters; /* of GET /trust */
};

/* ---- the key ---- */

enum stdin_use {
    STDIN_FREE,
    STDIN_CONTENT, /* the content follows the password */
    STDIN_REOPENED /* an argument names the same file, which would be read from its start */
};

/* A path, or the text of a key. NULL if there is neither. */
static const char *key_source(const struct opts *o)
{
    const char *env = getenv(SIGNER_ENV);

    if (opts_value(o, "sign") != NULL)
        return opts_value(o, "sign");
    return env != NULL && *env != '\0' && !opts_has(o, "unsigned") ? env : NULL;
}

bool signer_is_requested(const struct opts *o)
{
    return key_source(o) != NULL;
}

/* Also true for a damaged key, which a message must not quote as a path. */
static bool looks_like_key(const char *source)
{
    return strstr(source, COMMENT) != NULL || strchr(source, '\n') != NULL ||
           strstr(source, "RWQAAEIy") != NULL ||
           strstr(source, "RWRTY0Iy") != NULL;
}

static enum err read_key_file(const char *path, char out[static KEY_FILE_SIZE],
                              struct errmsg *em)
{
    const char *env = getenv(SIGNER_ENV);
    struct errmsg why = {0};

    if (secret_file_load(path, 0, out, KEY_FILE_SIZE, &why) == ERR_OK)
        return ERR_OK;
    /* An unrecognized secret may have been given in place of a path. */
    if (env != NULL && strcmp(path, env) == 0)
        path = "file that " SIGNER_ENV " names";
    err_set(em, "The publisher key %s %s",
            strlen(path) < KEY_LINE_LEN / 2 ? path : "file", why.text);
    return ERR_INVALID;
}

/* The last word of the text, because CI systems turn line breaks into spaces. */
static const char *key_line(char *text)
{
    size_t end = strlen(text);

    while (end > 0 && strchr(" \t\r\n", text[end - 1]) != NULL)
        end--;
    text[end] = '\0';
    while (end > 0 && strchr(" \t\r\n", text[end - 1]) == NULL)
        end--;
    text += end;
    return pasted_clean(text, text, strlen(text) + 1) == ERR_OK ? text : "";
}

/* minisign also encrypts a key whose password is empty. If content follows on standard input, an
 * empty line could be the first byte of that content, and so is not accepted. */
static enum err decrypt_key(const char *line, enum stdin_use input,
                            struct minisign_secret *out, struct errmsg *em)
{
    char password[PASSWORD_SIZE];
    bool had_mark = false;
    enum err e = secret_read_line("Password of the publisher key: ", password,
                                  &had_mark, em);
    bool is_empty = e == ERR_OK && *password == '\0';

    if (e == ERR_OK)
        e = is_empty && input == STDIN_CONTENT
                ? ERR_AUTH
                : minisign_secret_parse(line, password, out);
    if (e == ERR_AUTH && had_mark && !is_empty) {
        secret_restore_mark(password);
        e = minisign_secret_parse(line, password, out);
    }
    explicit_bzero(password, sizeof password);
    if (e == ERR_AUTH && is_empty && input == STDIN_CONTENT) {
        err_set(em,
                "Its password must precede the content on standard input, and "
                "cannot be empty there.");
        e = ERR_INVALID;
    } else if (e == ERR_AUTH && is_empty) {
        e = secret_refuse_empty(em);
    }
    if (e == ERR_INVALID)
        err_wrap(em, "The publisher key is encrypted");
    if (e != ERR_AUTH)
        return e;
    err_set(em, "Wrong password for the publisher key.");
    return ERR_INVALID;
}

static enum err parse_key(char *text, const char *where, enum stdin_use input,
                          struct minisign_secret *out, struct errmsg *em)
{
    const char *line = key_line(text);
    enum err e = minisign_secret_parse(line, NULL, out);

    if (e == ERR_ACCESS && input == STDIN_REOPENED) {
        err_set(em, "The publisher key is encrypted, and standard input is the "
                    "file to sign, so its password would become part of the "
                    "content. Write - for that file.");
        return ERR_INVALID;
    }
    if (e == ERR_ACCESS)
        return decrypt_key(line, input, out, em);
    if (e != ERR_PARSE)
        return e;
    if (minisign_public_parse(line, &out->public) == ERR_OK)
        err_set(em, "%s contains a public key. Signing needs the secret key.",
                where);
    else
        err_set(em,
                "%s does not contain a publisher key. `firn publisher new "
                "FILE` creates one.",
                where);
    return ERR_INVALID;
}

/* `source` is a path or the text of a key. No message quotes the key. */
static enum err load_key(const char *source, enum stdin_use input,
                         struct minisign_secret *out, struct errmsg *em)
{
    char text[KEY_FILE_SIZE];
    bool is_text = looks_like_key(source);
    enum err e = ERR_OK;

    if (is_text)
        snprintf(text, sizeof text, "%s", source);
    else
        e = read_key_file(source, text, em);
    if (e == ERR_OK)
        e = parse_key(text, is_text ? "The given text" : source, input, out,
                      em);
    explicit_bzero(text, sizeof text);
    return e;
}

static enum stdin_use find_stdin_use(const struct opts *o)
{
    struct stat in, st;

    for (size_t i = 0; i < opts_args(o); i++) {
        if (strcmp(opts_arg(o, i), "-") == 0)
            return STDIN_CONTENT;
        if (fstat(STDIN_FILENO, &in) == 0 && stat(opts_arg(o, i), &st) == 0 &&
            in.st_dev == st.st_dev && in.st_ino == st.st_ino)
            return S_ISREG(st.st_mode) ? STDIN_REOPENED : STDIN_CONTENT;
    }
    return STDIN_FREE;
}

enum err signer_derive_public(const char *path, struct minisign_public *out,
                              struct errmsg *em)
{
    struct minisign_secret key = {0};
    enum err e = load_key(path, STDIN_FREE, &key, em);

    *out = key.public;
    minisign_secret_wipe(&key);
    return e;
}

enum err signer_load_public(const char *source, struct minisign_public *out)
{
    char text[KEY_FILE_SIZE];
    enum err e;

    snprintf(text, sizeof text, "%s", source);
    e = minisign_public_parse(key_line(text), out);
    if (e != ERR_OK && read_key_file(source, text, NULL) == ERR_OK)
        e = minisign_public_parse(key_line(text), out);
    explicit_bzero(text, sizeof text);
    return e;
}

static enum err read_lifetime(const struct opts *o, uint64_t *out_s,
                              struct errmsg *em)
{
    const char *text = opts_value(o, "expires");

    if (text == NULL || (units_parse_seconds(text, out_s) &&
                         *out_s <= LIFETIME_MAX_DAYS * UINT64_C(86400)))
        return ERR_OK;
    err_set(em, "--expires must be a duration from 1s to %dd, such as 30d.",
            LIFETIME_MAX_DAYS);
    return ERR_INVALID;
}

static enum err fetch_trust(struct cli *c, struct signer *s, struct errmsg *em)
{
    json_auto_t *trust = NULL;
    enum err e = api_call(c, "GET", "/api/v1/trust", NULL, &trust, em);

    if (e == ERR_OK &&
        hash_parse(api_str(trust, "cluster"), &s->cluster) != ERR_OK) {
        err_set(em, "The node did not report the id of its cluster.");
        e = ERR_PROTO;
    }
    s->future_counters = json_incref(json_object_get(trust, "future_counters"));
    return e;
}

enum err signer_open(struct cli *c, const struct opts *o, struct signer **out,
                     struct errmsg *em)
{
    const char *source = key_source(o);
    struct signer *s;
    enum err e;

    *out = NULL;
    if (source != NULL && opts_has(o, "unsigned")) {
        err_set(em, "Use either --sign or --unsigned.");
        return ERR_INVALID;
    }
    if (source == NULL && opts_has(o, "expires")) {
        err_set(em, "--expires needs --sign or " SIGNER_ENV ".");
        return ERR_INVALID;
    }
    if (source == NULL)
        return ERR_OK;
    s = calloc(1, sizeof *s);
    if (s == NULL)
        return ERR_NOMEM;
    e = read_lifetime(o, &s->lifetime_s, em);
    if (e == ERR_OK)
        e = load_key(source, find_stdin_use(o), &s->key, em);
    if (e == ERR_OK)
        e = fetch_trust(c, s, em);
    if (e == ERR_OK)
        *out = s;
    else
        signer_close(s);
    return e;
}

void signer_close(struct signer *s)
{
    if (s == NULL)
        return;
    minisign_secret_wipe(&s->key);
    json_decref(s->future_counters);
    free(s);
}

bool signer_is_key_file(const struct signer *s, int fd)
{
    char text[KEY_FILE_SIZE] = "";
    struct minisign_secret key;
    bool is_same =
        pread(fd, text, sizeof text - 1, 0) >= KEY_LINE_LEN &&
        minisign_secret_parse(key_line(text), NULL, &key) == ERR_OK &&
        node_id_equal(&key.public.key, &s->key.public.key);

    minisign_secret_wipe(&key);
    explicit_bzero(text, sizeof text);
    return is_same;
}

/* ---- unsigned changes ---- */

bool signer_is_undecided(const struct opts *o)
{
    return !signer_is_requested(o) && !opts_has(o, "unsigned");
}

enum err signer_refuse_unsigned(const char *name, struct errmsg *em)
{
    err_set(em,
            "%s was signed before, but this change is not signed%s. Hosts that "
            "require a signature would ignore it.\nGive the key with --sign "
            "or " SIGNER_ENV ", or pass --unsigned.",
            name,
            getenv(SIGNER_ENV) != NULL ? ", because " SIGNER_ENV " is empty"
                                       : "");
    return ERR_REFUSED;
}

struct history_search {
    const char *version; /* to be added; NULL for a configuration */
    bool has_version, has_signature;
};

static enum err note_item(const json_t *item, void *arg)
{
    struct history_search *s = arg;

    s->has_version |=
        s->version != NULL && strcmp(api_str(item, "version"), s->version) == 0;
    s->has_signature |=
        json_array_size(json_object_get(item, "signatures")) > 0;
    return ERR_OK;
}

/* A client cannot know which hosts protect a name, so it infers that from any signature in `list`.
 * An invalid name is left to the change, and a token that may only write is left to the node. */
static enum err check_history(struct cli *c, const struct opts *o,
                              const struct path *list, const char *name,
                              const char *version, struct errmsg *em)
{
    struct history_search s = {.version = version};
    enum err e = signer_is_undecided(o) ? pages_walk(c, list, note_item, &s, em)
                                        : ERR_OK;

    if (e != ERR_OK &&
        !api_is_absent(
            c, e,
            API_ABSENT("config_not_found", "invalid_request", "scope_missing"),
            em))
        return e;
    return s.has_signature && !s.has_version ? signer_refuse_unsigned(name, em)
                                             : ERR_OK;
}

enum err signer_check_config(struct cli *c, const struct opts *o,
                             const char *name, struct errmsg *em)
{
    path_auto_t p = {0};

    path_start(&p, "/api/v1/configs/");
    path_segment(&p, name);
    path_fixed(&p, "/revisions");
    return check_history(c, o, &p, name, NULL, em);
}

enum err signer_check_image(struct cli *c, const struct opts *o,
                            const char *name, const char *version,
                            struct errmsg *em)
{
    path_auto_t p = {0};

    path_start(&p, "/api/v1/images");
    path_query(&p, "name", name);
    return check_history(c, o, &p, name, version, em);
}

/* ---- statements ---- */

bool signers_are_trusted(const json_t *object)
{
    const json_t *items = json_object_get(object, "signatures");

    for (size_t i = 0; i < json_array_size(items); i++)
        if (api_flag(json_array_get(items, i), "trusted"))
            return true;
    return false;
}

bool signer_recognizes(const struct signer *s,
                       const struct statement *statement, const json_t *object)
{
    const json_t *items = json_object_get(object, "signatures");
    struct statement own = *statement;
    char text[STATEMENT_TEXT_SIZE];

    own.cluster = s->cluster;
    if (statement_format(&own, text) != ERR_OK)
        return false;
    for (size_t i = 0; i < json_array_size(items); i++)
        if (minisign_verify(&s->key.public, slice_of_string(text),
                            api_str(json_array_get(items, i), "signature")) ==
            ERR_OK)
            return true;
    return signers_are_trusted(object);
}

void signer_read_counter(const json_t *object, struct statement *out)
{
    out->counter = api_u64(object, "counter", 0);
    if (!statement_parse_expiry(api_str(object, "expires"), &out->expires_s))
        out->expires_s = 0;
}

uint64_t signer_next_counter(const struct signer *s,
                             const struct statement *previous,
                             const json_t *object)
{
    uint64_t now_ms = max_u64(clock_wall_ms(), 1);

    if (previous != NULL && previous->counter >= now_ms &&
        signer_recognizes(s, previous, object))
        return previous->counter + 1;
    return now_ms;
}

/* A signature from a clock that was ahead has raised the floor on all hosts, and its object may no
 * longer exist. */
static void exceed_future_counters(const struct signer *s,
                                   struct statement *next)
{
    const json_t *item;
    size_t i;

    json_array_foreach(s->future_counters, i, item)
    {
        struct statement earlier = *next;

        if (strcmp(api_str(item, "kind"), statement_kind_name(next->kind)) !=
                0 ||
            strcmp(api_str(item, "name"), next->name) != 0 ||
            strcmp(api_str(item, "channel"), next->channel) != 0 ||
            hash_parse(api_str(item, "hash"), &earlier.hash) != ERR_OK)
            continue;
        STATEMENT_SET(earlier.version, api_str(item, "version"));
        earlier.is_file = api_flag(item, "file");
        earlier.mode = (uint32_t)api_u64(item, "mode", 0);
        signer_read_counter(item, &earlier);
        if (earlier.counter >= next->counter &&
            signer_recognizes(s, &earlier, item))
            next->counter = earlier.counter + 1;
    }
}

enum err signer_sign(const struct signer *s, struct statement *statement,
                     char out[static MINISIGN_SIGNATURE_SIZE],
                     struct errmsg *em)
{
    char text[STATEMENT_TEXT_SIZE];

    statement->cluster = s->cluster;
    exceed_future_counters(s, statement);
    statement->expires_s =
        s->lifetime_s > 0 ? clock_wall_ms() / 1000 + s->lifetime_s : 0;
    if (statement_format(statement, text) != ERR_OK) {
        err_set(em, "Cannot sign: a name, the format or the counter is not "
                    "valid.");
        return ERR_INVALID;
    }
    minisign_sign(&s->key, slice_of_string(text), out);
    return ERR_OK;
}

enum err signer_sign_request(const struct signer *s,
                             struct statement *statement, json_t *body,
                             struct errmsg *em)
{
    char signature[MINISIGN_SIGNATURE_SIZE], expires[STATEMENT_EXPIRY_SIZE];
    enum err e = signer_sign(s, statement, signature, em);
    json_t *fields;

    if (e != ERR_OK)
        return e;
    statement_format_expiry(statement->expires_s, expires);
    if (statement->kind == STATEMENT_IMAGE)
        fields = json_pack("{s:s}", "signature", signature);
    else
        fields = json_pack("{s:s, s:I, s:s*}", "signature", signature,
                           "counter", (json_int_t)statement->counter, "expires",
                           statement->expires_s != 0 ? expires : NULL);
    return json_object_update_new(body, fields) == 0 ? ERR_OK : ERR_NOMEM;
}

void signature_add_query(struct path *p, const char *signature)
{
    char text[BASE64_SIZE(MINISIGN_SIGNATURE_SIZE)];

    base64_format(signature, strlen(signature), text);
    path_query(p, "signature_b64", *signature != '\0' ? text : NULL);
}

void signers_describe(const json_t *object, char out[static SIGNERS_TEXT_SIZE])
{
    const json_t *items = json_object_get(object, "signatures");
    struct errmsg text = {0};

    for (size_t i = 0; i < json_array_size(items); i++) {
        const json_t *item = json_array_get(items, i);
        const char *id = api_str(item, "key_id");

        if (i > 0)
            err_append(&text, ", ");
        if (api_flag(item, "trusted"))
            err_append(&text, "%s", api_str(item, "publisher"));
        else
            err_append(&text, "%s (unverified)", *id != '\0' ? id : "?");
    }
    utf8_copy_text(out, SIGNERS_TEXT_SIZE, text.text, strlen(text.text));
}
