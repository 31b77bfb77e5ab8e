/* The handshake: the client lists exports, negotiates features and selects an export. */
#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "server/fleet/nbd/nbd_int.h"
#include "server/node/acl.h"

#define LABEL_SIZE (2 * IMAGE_NAME_SIZE)
#define REFUSAL_LOG_GAP_MS 5000

/* EXPORT_NAME has no error reply: the server can only close the connection. */
static enum err refuse_option(struct nbd_conn *c, uint32_t option,
                              uint32_t reply, const char *text)
{
    if (option != NBD_OPT_EXPORT_NAME)
        return nbd_put_option_reply(&c->out, option, reply, text);
    if (nbd_may_warn(c->server))
        log_warn(LOG_IMAGES, "NBD: an export was refused: %s", text);
    c->is_ending = true;
    return ERR_OK;
}

/* The mode of the socket authenticates a client, and grants this one scope. */
static bool may_read_images(void)
{
    const struct acl_who who = {.is_caller = true, .scopes = SCOPE_IMAGES_READ};

    return acl_check(&who, ACL_READ, &(struct acl_object){.kind = ACL_IMAGE}) ==
           ACL_ALLOWED;
}

/* ---- listing ------------------------------------------------------------*/

/* The position is a name, because the catalogue can change while the client reads. */
static enum err list_next(struct nbd_conn *c)
{
    struct catalogue *catalogue = c->server->modules.catalogue;
    size_t it = catalogue_after(catalogue, c->listed.name, c->listed.version);
    const struct image *im = catalogue_next(catalogue, &it);
    char label[LABEL_SIZE];

    if (im == NULL) {
        c->option = 0;
        return nbd_put_option_reply(&c->out, NBD_OPT_LIST, NBD_REP_ACK, "");
    }
    memcpy(c->listed.name, im->name, sizeof im->name);
    memcpy(c->listed.version, im->version, sizeof im->version);
    snprintf(label, sizeof label, "%s:%s", im->name, im->version);
    return nbd_put_list_item(&c->out, label);
}

static enum err reply_contexts(struct nbd_conn *c, const struct nbd_option *o)
{
    enum err e = ERR_OK;

    if (o->type == NBD_OPT_SET_META_CONTEXT && !c->is_structured)
        return refuse_option(c, o->type, NBD_REP_ERR_INVALID,
                             "Block status requires structured replies.");
    if (o->type == NBD_OPT_SET_META_CONTEXT)
        c->has_allocation = o->wants_allocation;
    if (o->wants_allocation)
        e = nbd_put_allocation_context(&c->out, o->type);
    return e == ERR_OK ? nbd_put_option_reply(&c->out, o->type, NBD_REP_ACK, "")
                       : e;
}

/* ---- selecting an export ------------------------------------------------*/

static const struct image *find_listed(struct catalogue *catalogue,
                                       const struct disk_address *a)
{
    bool is_version = false;
    const struct image *im;

    if (a->has_hash)
        return catalogue_find_hash(catalogue, &a->hash);
    im = catalogue_find(catalogue, a->name, a->version, &is_version);
    return is_version ? im : NULL;
}

static enum err select_export(struct nbd_conn *c, const struct nbd_option *o)
{
    const struct image *im = NULL;
    struct disk_address a;

    if (!nbd_parse_export(o->name, &a))
        return refuse_option(c, o->type, NBD_REP_ERR_UNKNOWN,
                             "The name of an export must be NAME:VERSION, "
                             "NAME:VERSION@HASH or HASH.");
    /* A client that lists the exports requests INFO for each, which must not lease them all. */
    if (o->type == NBD_OPT_INFO)
        im = find_listed(c->server->modules.catalogue, &a);
    if (im != NULL)
        return nbd_put_export(&c->out, &c->parser, o->type, im->size);
    c->option = o->type;
    nbd_export_open(c, &a);
    return ERR_OK;
}

/* With the open-timeout of an overlay, qemu retries for minutes and prints nothing. */
static void log_refusal(struct nbd_conn *c, const char *reason)
{
    const struct disk_address *a = &c->export.disk.address;
    uint64_t now_ms = loop_now_ms(c->server->node->loop);

    if (now_ms < c->server->next_refusal_log_ms ||
        !catalogue_protects(c->server->modules.catalogue, a->name))
        return;
    c->server->next_refusal_log_ms = now_ms + REFUSAL_LOG_GAP_MS;
    log_warn(LOG_IMAGES, "an NBD client cannot open %s:%s: %s", a->name,
             a->version, reason);
}

static enum err refuse_export(struct nbd_conn *c, uint32_t option)
{
    const struct disk *d = &c->export.disk;
    const struct disk_address *a = &d->address;
    enum err e = c->export.err;
    const struct image *refused = catalogue_find_refused(
        c->server->modules.catalogue, a->name, a->version);
    struct errmsg em;

    if (e == ERR_NOT_FOUND && refused != NULL)
        err_set(&em, "This node refuses %s:%s, because %s.", a->name,
                a->version, refused->refusal);
    else if (e == ERR_CONFLICT)
        err_set(&em,
                "%s:%s is not a version, so its content can change. It "
                "currently points to %s:%s.",
                a->name, a->version, a->name, d->image.version);
    else if (e == ERR_NOT_FOUND && a->has_hash)
        err_set(&em, "No image has this hash. See `firn images ls`.");
    else if (e == ERR_NOT_FOUND)
        err_set(&em, "There is no image %s:%s. See `firn images ls`.", a->name,
                a->version);
    else
        err_set(&em, "Cannot open the image: %s.", err_text(e));
    if (e == ERR_NOT_FOUND)
        log_refusal(c,
                    refused != NULL
                        ? refused->refusal
                        : "this node knows no trusted signature of the disk");
    return refuse_option(c, option, NBD_REP_ERR_UNKNOWN, em.text);
}

static enum err reply_export(struct nbd_conn *c)
{
    bool is_open = c->export.state == NBD_EXPORT_OPEN;
    uint32_t option = c->option;
    enum err e;

    c->option = 0;
    e = is_open ? nbd_put_export(&c->out, &c->parser, option, c->export.size)
                : refuse_export(c, option);
    if (e != ERR_OK || !is_open || option == NBD_OPT_INFO) {
        nbd_export_close(c);
        return e;
    }
    timer_stop(c->timeout);
    c->parser.phase = NBD_PHASE_REQUESTS;
    nbd_export_use(c);
    return ERR_OK;
}

/* ---- all options --------------------------------------------------------*/

enum err nbd_option_start(struct nbd_conn *c, const struct nbd_option *o)
{
    if (o->error != 0)
        return refuse_option(c, o->type, o->error,
                             o->error == NBD_REP_ERR_UNSUP
                                 ? "The server does not support this option."
                                 : "The option is malformed or too long.");
    if (!may_read_images())
        return refuse_option(c, o->type, NBD_REP_ERR_POLICY,
                             "This client may not read images.");
    switch (o->type) {
    case NBD_OPT_ABORT:
        c->is_ending = true;
        return nbd_put_option_reply(&c->out, o->type, NBD_REP_ACK, "");
    case NBD_OPT_STRUCTURED_REPLY:
        c->is_structured = true;
        return nbd_put_option_reply(&c->out, o->type, NBD_REP_ACK, "");
    case NBD_OPT_LIST:
        c->option = o->type;
        c->listed = (struct disk_address){0};
        return ERR_OK;
    case NBD_OPT_LIST_META_CONTEXT:
    case NBD_OPT_SET_META_CONTEXT:
        return reply_contexts(c, o);
    default:
        return select_export(c, o);
    }
}

enum err nbd_option_continue(struct nbd_conn *c)
{
    if (c->option == NBD_OPT_LIST)
        return list_next(c);
    return c->export.state == NBD_EXPORT_OPENING ? ERR_AGAIN : reply_export(c);
}
