/* firn images url, and the URLs that `firn images overlay` uses. */
#include <stdio.h>
#include <string.h>

#include "base/addr.h"
#include "cli/client/fleet_view.h"
#include "cli/client/listeners.h"
#include "cli/cmd/images/images.h"
#include "cli/util/table.h"

/* The URL in use is preferred, because it is known to work. The exceptions are
 * a Unix socket, and TLS where plain HTTP is available. */
enum err image_base_url(struct cli *c, char out[static IMAGE_BASE_SIZE],
                        struct errmsg *em)
{
    const size_t size = IMAGE_BASE_SIZE;
    const char *base = http_base(c->http);
    bool is_socket = strncmp(base, "unix:", 5) == 0;
    json_auto_t *node = NULL;
    struct addr here;
    enum err e = ERR_OK;

    snprintf(out, size, "%s", base);
    if (!is_socket &&
        (strncmp(base, "http://", 7) == 0 || !http_is_here(c->http, &here)))
        return ERR_OK;
    e = api_call(c, "GET", "/api/v1/node", NULL, &node, em);
    if (e == ERR_OK && !listeners_find_loopback(node, out, size)) {
        snprintf(out, size, "%s", base);
        if (is_socket) {
            err_set(em, "the node listens only on a Unix socket; add a TCP "
                        "address to the setting http.listen");
            e = ERR_REFUSED;
        }
    }
    return e;
}

void image_disk_url(struct path *p, const char *base, const json_t *image,
                    const char *timeout)
{
    path_start(p, base);
    path_fixed(p, IMAGES_PATH);
    path_segment(p, api_str(image, "name"));
    path_fixed(p, "/");
    path_segment(p, api_str(image, "version"));
    path_fixed(p, "/disk");
    path_query(p, "hash", api_str(image, "hash"));
    path_query(p, "timeout", timeout);
}

/* Without a password, every account of the node's machine may read a disk by its hash. */
static bool may_read_disk(const struct http *h, const json_t *session)
{
    return strcmp(api_str(session, "kind"), "local") == 0 ||
           (http_is_here(h, &(struct addr){0}) &&
            strncmp(http_base(h), "http:", 5) == 0 &&
            strcmp(api_str(session, "login"), "password") != 0 &&
            *api_str(session, "cluster_login") == '\0');
}

/* The client may have a token although the node requires none: the owner of a
 * node always has one. The check therefore sends a request without the
 * token. */
static bool hint_needs_login(const struct cli *c, const char *base)
{
    struct cli anonymous = {0};
    json_auto_t *session = NULL;
    bool is_needed;

    if (http_login(c->http)->token[0] == '\0')
        return false;
    if (http_new(base, &anonymous.http, NULL) != ERR_OK)
        return true;
    http_login(anonymous.http)->token[0] = '\0';
    if (api_call(&anonymous, "GET", "/api/v1/session", NULL, &session, NULL) ==
        ERR_OK)
        is_needed = !may_read_disk(anonymous.http, session);
    else
        is_needed = *anonymous.problem != '\0';
    http_free(anonymous.http);
    return is_needed;
}

/* Clears `p`. */
static enum err print_url(struct cli *c, const json_t *image, struct path *p)
{
    enum err e = ERR_OK;
    json_t *v;

    if (path_text(p) == NULL) {
        e = ERR_NOMEM;
    } else if (c->json) {
        v = json_pack("{s:s, s:s, s:s, s:s}", "name", api_str(image, "name"),
                      "version", api_str(image, "version"), "hash",
                      api_str(image, "hash"), "url", path_text(p));
        e = v != NULL ? cli_print_json(v) : ERR_NOMEM;
        json_decref(v);
    } else {
        term_line(stdout, path_text(p));
    }
    path_clear(p);
    return e;
}

static enum err print_http_url(struct cli *c, const json_t *image,
                               struct errmsg *em)
{
    char base[IMAGE_BASE_SIZE];
    struct path p;
    enum err e = image_base_url(c, base, em);

    if (e != ERR_OK)
        return e;
    image_disk_url(&p, base, image, NULL);
    e = print_url(c, image, &p);
    if (e == ERR_OK && hint_needs_login(c, base))
        cli_note(c, "This node requires a login: insert NAME:TOKEN@ after "
                    "\"//\". Create a token with\n"
                    "firn token new NAME --scope images:read");
    return e;
}

static enum err print_nbd_url(struct cli *c, const json_t *image,
                              struct errmsg *em)
{
    struct image_nbd nbd;
    struct path p;
    enum err e = image_nbd_find(image, &nbd, em);

    if (e != ERR_OK)
        return e;
    if (!http_is_here(c->http, &(struct addr){0}))
        cli_note(c, "This address works only on the host of the node.");
    image_nbd_url(&p, &nbd);
    return print_url(c, image, &p);
}

enum err cmd_images_url(struct cli *c, const struct opts *o, struct errmsg *em)
{
    json_auto_t *image = NULL;
    struct image_ref ref;
    enum err e = image_ref_read(opts_arg(o, 0), opts_arg(o, 1), &ref, em);

    http_skip_fleet_view(c->http, true);
    if (e == ERR_OK)
        e = image_find_for_vm(c, &ref, &image, em);
    if (e == ERR_OK)
        e = opts_has(o, "nbd") ? print_nbd_url(c, image, em)
                               : print_http_url(c, image, em);
    return cli_result(e, em, "images url %s", opts_arg(o, 0));
}
