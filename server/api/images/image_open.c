/* PUT and DELETE of a handle, with which a client such as `firn mount` reports that it has the disk
 * of an image open. */
#include <stdio.h>
#include <string.h>

#include "images/leases.h"
#include "server/api/images/images.h"
#include "server/api/routes.h"
#include "server/fleet/modules.h"
#include "server/http/json.h"
#include "server/http/reply.h"

#define CLIENT_MAX 64 /* bytes */

struct open_job {
    struct http_job job;
    struct disk_address address;
    char client[CLIENT_MAX + 1];
};

/* ---- on the loop --------------------------------------------------------*/

static void on_leased(enum err e, void *arg)
{
    struct open_job *o = arg;

    if (e == ERR_OK && job_is_open(&o->job))
        leases_renew(o->job.daemon->fleet->leases, &o->address, o->client);
    job_finish(&o->job, e);
}

static void on_synced(enum err e, void *arg)
{
    struct open_job *o = arg;

    if (e == ERR_OK && !job_is_open(&o->job))
        e = ERR_CLOSED;
    if (e == ERR_OK)
        e = leases_acquire(o->job.daemon->fleet->leases, &o->address, on_leased,
                           o);
    if (e != ERR_OK)
        job_finish(&o->job, e);
}

static void open_run(void *arg)
{
    struct open_job *o = arg;

    catalogue_sync(o->job.daemon->fleet->images, on_synced, o);
}

static void close_run(void *arg)
{
    struct open_job *o = arg;

    leases_release(o->job.daemon->fleet->leases, &o->address, o->client);
    job_finish(&o->job, ERR_OK);
}

/* ---- http ---------------------------------------------------------------*/

static void reply_done(struct call *c)
{
    const struct open_job *o = c->job;

    if (o->job.err == ERR_OK)
        reply_no_content(c);
    else if (o->job.err == ERR_NOT_FOUND)
        reply_problem(c, PROBLEM_IMAGE_NOT_FOUND,
                      "%s:%s has no content with this hash.", c->args[0],
                      c->args[1]);
    else
        image_reply_err(c, &o->job);
}

static void start_job(struct call *c, job_fn *run)
{
    const char *hash = uri_param(&c->uri, "hash");
    const char *client = uri_param(&c->uri, "client");
    struct open_job *o = call_job(c, sizeof *o, run, NULL);

    if (o == NULL || !image_check_path(c) ||
        !read_hash(c, hash != NULL ? hash : "", &o->address.hash))
        return;
    if (client == NULL || *client == '\0' || strlen(client) > CLIENT_MAX) {
        reply_invalid(c, "?client", "the client's id must have 1 to %d bytes",
                      CLIENT_MAX);
        return;
    }
    o->address.has_hash = true;
    o->address.keeps_name = !caller_may_read(&c->caller, ACL_IMAGE);
    snprintf(o->address.name, IMAGE_NAME_SIZE, "%s", c->args[0]);
    snprintf(o->address.version, IMAGE_NAME_SIZE, "%s", c->args[1]);
    snprintf(o->client, sizeof o->client, "%s", client);
    call_run_any(c, reply_done);
}

void handle_image_open(struct call *c)
{
    start_job(c, open_run);
}

void handle_image_close(struct call *c)
{
    start_job(c, close_run);
}
