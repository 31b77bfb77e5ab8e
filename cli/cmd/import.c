#include "cli/cmd/import.h"
#include "cli/client/watch.h"
#include "cli/cmd/access/login.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/secret_file.h"
#include "base/text.h"
#include "cli/cmd/get.h"
#include "cli/cmd/transfers.h"
#include "cli/util/authfile.h"
#include "cli/util/keyring.h"
#include "cli/util/opts.h"
#include "cli/util/table.h"

#define POLL_MS 200

bool import_is_url(const char *arg)
{
    const char *p = arg;

    while (isalnum((unsigned char)*p) || *p == '+')
        p++;
    return p > arg && strncmp(p, "://", 3) == 0 && access(arg, F_OK) != 0;
}

enum err import_refuse_options(const struct opts *o, struct errmsg *em)
{
    static const char *const names[] = {"keyring", "header",   "authfile",
                                        "detach",  "priority", "max-rate"};

    if (opts_value(o, "checksum") != NULL) {
        err_set(em, "--checksum applies only to a URL if it has a value");
        return ERR_INVALID;
    }
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        if (opts_has(o, names[i])) {
            err_set(em, "--%s applies only to a URL", names[i]);
            return ERR_INVALID;
        }
    }
    return ERR_OK;
}

/* No message repeats a header, because it may be a secret. */
static enum err add_header(json_t *headers, const char *line, struct errmsg *em)
{
    size_t name_len = strcspn(line, ":"), len;
    const char *value = line + name_len + (line[name_len] == ':');

    len = strcspn(value, "\r\n");
    if (line[name_len] == ':' &&
        json_object_getn(headers, line, name_len) == NULL &&
        value[len + strspn(value + len, "\r\n")] == '\0') {
        value = text_trim(value, &len);
        if (json_object_setn_new(headers, line, name_len,
                                 json_stringn(value, len)) == 0)
            return ERR_OK;
    }
    err_set(em, "--header must be one line 'NAME: VALUE', and each name may "
                "occur once");
    return ERR_INVALID;
}

#define HEADER_FILE_SIZE 65536

static enum err add_header_file(json_t *headers, const char *path,
                                struct errmsg *em)
{
    char text[HEADER_FILE_SIZE], *rest = text, *line;
    struct errmsg why = {0};
    enum err e = ERR_OK;

    if (secret_file_load(path, 0, text, sizeof text, &why) != ERR_OK) {
        err_set(em, "--header @%s: the file %s", path, why.text);
        e = ERR_INVALID;
    }
    while (e == ERR_OK && (line = strsep(&rest, "\n")) != NULL)
        if (line[strspn(line, " \t\r")] != '\0')
            e = add_header(headers, line, em);
    explicit_bzero(text, sizeof text);
    return e;
}

static enum err add_login(json_t *headers, const char *path, const char *url,
                          struct errmsg *em)
{
    const char *name;
    json_t *value;
    enum err e;

    json_object_foreach(headers, name, value)
    {
        if (strcasecmp(name, "Authorization") == 0) {
            err_set(
                em,
                "--authfile cannot be combined with an Authorization header");
            return ERR_INVALID;
        }
    }
    e = authfile_read(path, url, &value, em);
    if (e == ERR_OK &&
        json_object_set_new(headers, "Authorization", value) != 0)
        e = ERR_NOMEM;
    return e;
}

static enum err add_headers(const struct opts *o, const char *url, json_t *body,
                            struct errmsg *em)
{
    const char *text;
    json_t *headers;
    enum err e = ERR_OK;

    if (!opts_has(o, "header") && !opts_has(o, "authfile"))
        return ERR_OK;
    headers = json_object();
    if (json_object_set_new(body, "headers", headers) != 0)
        return ERR_NOMEM;
    for (size_t i = 0; e == ERR_OK && (text = opts_nth(o, "header", i)) != NULL;
         i++)
        e = *text == '@' ? add_header_file(headers, text + 1, em)
                         : add_header(headers, text, em);
    if (e == ERR_OK && opts_has(o, "authfile"))
        e = add_login(headers, opts_value(o, "authfile"), url, em);
    return e;
}

static enum err add_keyring(const struct opts *o, json_t *body,
                            struct errmsg *em)
{
    const char *checksum = opts_value(o, "checksum");
    json_t *keys;
    enum err e;

    if (!opts_has(o, "keyring"))
        return ERR_OK;
    if (checksum == NULL || strstr(checksum, "://") == NULL) {
        err_set(
            em,
            "--keyring needs --checksum with the URL of a signed sums file");
        return ERR_INVALID;
    }
    if (opts_nth(o, "keyring", 1) != NULL) {
        err_set(em, "--keyring may occur once; put all keys into one file");
        return ERR_INVALID;
    }
    e = keyring_read(opts_value(o, "keyring"), &keys, em);
    if (e == ERR_OK && json_object_set_new(body, "keyring", keys) != 0)
        e = ERR_NOMEM;
    return e;
}

static enum err start(struct cli *c, const struct opts *o, const char *path,
                      const char *url, json_t *body, json_t **transfer,
                      struct errmsg *em)
{
    const char *convert = opts_value(o, "convert");
    enum err e;

    if (convert != NULL && strcmp(convert, "raw") != 0) {
        err_set(em, "--convert %s: the only format is raw", convert);
        return ERR_INVALID;
    }
    if (json_object_update_new(
            body,
            json_pack("{s:s, s:s*, s:s*, s:s*, s:o*}", "url", url, "member",
                      opts_value(o, "member"), "checksum",
                      opts_value(o, "checksum"), "convert", convert, "unpack",
                      opts_has(o, "unpack") ? json_true() : NULL)) != 0) {
        err_set(em, "an argument is not UTF-8 text");
        return ERR_INVALID;
    }
    e = add_headers(o, url, body, em);
    if (e == ERR_OK)
        e = add_keyring(o, body, em);
    if (e == ERR_OK)
        e = fetch_add_scheduling(o, body, em);
    if (e == ERR_OK)
        e = api_call(c, "POST", path, body, transfer, em);
    return e;
}

/* For a login that may not read transfers. `route` is that of an image's import. */
static enum err poll_import(struct cli *c, const char *route, const char *id,
                            json_t **last, struct errmsg *em)
{
    struct watch w = {
        .c = c, .limit = WATCH_FIRST_ERROR, .interval_ms = POLL_MS};
    struct transfer_view t;
    path_auto_t p = {0};
    enum err e;

    path_start(&p, route);
    path_query(&p, "id", id);
    err_set(em, "%s", "");
    do {
        e = api_call(c, "GET", path_text(&p), NULL, last, em);
        if (e != ERR_OK)
            continue;
        transfer_read(*last, &t);
        if (transfer_is_over(&t))
            break;
        json_decref(*last);
        *last = NULL;
    } while (watch_next(&w, &e, em));
    return e;
}

static enum err follow(struct cli *c, const char *route, json_t **transfer,
                       struct errmsg *em)
{
    const json_t *import = json_object_get(*transfer, "import");
    const char *image = api_str(import, "image");
    struct transfer_view t;
    json_t *last = NULL;
    bool lacks_scope = false;
    enum err e;

    transfer_read(*transfer, &t);
    e = *image != '\0' ? login_check_blobs(c, &lacks_scope, em) : ERR_OK;
    if (lacks_scope)
        e = ERR_REFUSED;
    else if (e == ERR_OK)
        e = follow_transfer(
            c,
            &(struct follow){.id = t.id,
                             .label = *image != '\0' ? image
                                                     : api_str(import, "url")},
            &last, em);
    if (e == ERR_REFUSED && *image != '\0')
        e = poll_import(c, route, t.id, &last, em);
    if (e == ERR_CANCELLED)
        err_set(em,
                "The node continues the import. Follow it with `firn watch "
                "%s`, or stop it with `firn cancel %s`.",
                t.id, t.id);
    else if (e != ERR_OK)
        err_wrap(em,
                 "the node has started the transfer %s, but its progress "
                 "cannot be read",
                 t.id);
    if (e != ERR_OK)
        return e;
    json_decref(*transfer);
    *transfer = last;
    transfer_read(last, &t);
    return transfer_result(c, &t, em);
}

enum err import_run(struct cli *c, const struct opts *o, const char *path,
                    const char *url, json_t *body, json_t **transfer,
                    struct errmsg *em)
{
    enum err e = start(c, o, path, url, body, transfer, em);

    json_decref(body);
    return e != ERR_OK || opts_has(o, "detach") ? e
                                                : follow(c, path, transfer, em);
}

void import_print_note(const struct cli *c, const json_t *import)
{
    if (*api_str(import, "note") != '\0')
        cli_note(c, "%s", api_str(import, "note"));
}

enum err import_print_started(const struct cli *c, const json_t *transfer)
{
    if (c->json)
        return cli_print_json(transfer);
    term_line(stdout, api_str(transfer, "id"));
    return ERR_OK;
}
