#include "cli/cmd/import.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "cli/cmd/get.h"
#include "cli/cmd/transfers.h"
#include "cli/util/opts.h"
#include "cli/util/table.h"

#define POLL_NS 200000000

bool import_is_url(const char *arg)
{
    const char *p = arg;

    while (isalnum((unsigned char)*p))
        p++;
    return p > arg && strncmp(p, "://", 3) == 0 && access(arg, F_OK) != 0;
}

enum err import_refuse_options(const struct opts *o, struct errmsg *em)
{
    static const char *const names[] = {"checksum", "detach", "priority",
                                        "max-rate"};

    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        if (opts_has(o, names[i])) {
            err_set(em, "--%s applies only to a URL", names[i]);
            return ERR_INVALID;
        }
    }
    return ERR_OK;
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
            json_pack("{s:s, s:s*, s:s*, s:o*}", "url", url, "checksum",
                      opts_value(o, "checksum"), "convert", convert, "unpack",
                      opts_has(o, "unpack") ? json_true() : NULL)) != 0) {
        err_set(em, "an argument is not UTF-8 text");
        return ERR_INVALID;
    }
    e = fetch_add_scheduling(o, body, em);
    if (e == ERR_OK)
        e = api_call(c, "POST", path, body, transfer, em);
    if (e == ERR_NOT_FOUND && strcmp(c->problem, "route_not_found") == 0) {
        err_set(em, "the node runs a version of Firn that cannot import from a "
                    "URL; upgrade the node, or download the file and add it");
        e = ERR_REFUSED;
    }
    return e;
}

/* For a login that may not read transfers. `route` is that of an image's import. */
static enum err poll_import(struct cli *c, const char *route, const char *id,
                            json_t **last, struct errmsg *em)
{
    struct transfer_view t;
    struct path p;
    enum err e;

    path_start(&p, route);
    path_query(&p, "id", id);
    err_set(em, "%s", "");
    while ((e = api_call(c, "GET", path_text(&p), NULL, last, em)) == ERR_OK) {
        transfer_read(*last, &t);
        if (transfer_is_over(&t))
            break;
        json_decref(*last);
        *last = NULL;
        nanosleep(&(struct timespec){.tv_nsec = POLL_NS}, NULL);
    }
    path_clear(&p);
    return e;
}

static enum err follow(struct cli *c, const char *route, json_t **transfer,
                       struct errmsg *em)
{
    const json_t *import = json_object_get(*transfer, "import");
    const char *image = api_str(import, "image");
    struct transfer_view t;
    json_t *last = NULL;
    enum err e;

    transfer_read(*transfer, &t);
    e = follow_transfer(c,
                        &(struct follow){.id = t.id,
                                         .label = *image != '\0'
                                                      ? image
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

enum err import_print_started(const struct cli *c, const json_t *transfer)
{
    if (c->json)
        return cli_print_json(transfer);
    term_line(stdout, api_str(transfer, "id"));
    return ERR_OK;
}
