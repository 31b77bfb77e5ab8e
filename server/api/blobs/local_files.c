/* The routes by which a client of the Unix socket and the node exchange file descriptors.
 *
 * Each side gives away only read access: the client gets a read-only descriptor of a blob's
 * file, and the node reads the client's file. The content is requested or uploaded by the
 * ordinary routes, with the client's ordinary login. */
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/boot_id.h"
#include "formats/sparse_stream.h"
#include "server/api/blobs/blob_reader.h"
#include "server/api/blobs/blobs.h"
#include "server/api/routes.h"
#include "server/http/descriptors.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/http/server.h"

/* With dup(), the client would share the flags of the node's descriptor. */
static int reopen_read_only(int fd)
{
    char path[32];

    if (fd < 0)
        return -1;
    snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    return open(path, O_RDONLY | O_CLOEXEC);
}

static void on_opened(struct call *c)
{
    const struct blob_open_job *get = c->job;
    int fd = c->is_by_socket ? reopen_read_only(blob_fd(get->blob)) : -1;

    reply_json(c, 200, json_pack("{s:b}", "attached", fd >= 0));
    if (fd >= 0)
        call_attach(c, fd);
}

void handle_blob_descriptor(struct call *c)
{
    struct blob_open_job *get =
        call_job(c, sizeof *get, blob_open_run, blob_open_release);

    if (get != NULL && read_hash(c, c->args[0], &get->hash))
        call_run(c, SUBJECT_BLOB, on_opened);
}

dev_t upload_device(const struct call *c)
{
    struct stat st;

    return stat(c->daemon->node->data_dir, &st) == 0 ? st.st_dev : 0;
}

/* NULL for a client that cannot be on this machine. */
static json_t *json_listener(const struct call *c)
{
    char boot[BOOT_ID_SIZE];

    if (c->is_forwarded || !addr_is_loopback(c->listen))
        return NULL;
    boot_id_read(boot);
    return json_pack("{s:s, s:i}", "boot_id", boot, "port",
                     c->is_by_socket ? 0 : addr_port(c->listen));
}

void handle_upload_options(struct call *c)
{
    bool wants_channel = false;
    bool is_local = !c->is_forwarded && addr_is_loopback(c->listen) &&
                    *api_socket(c->api) != '\0';
    char id_text[24] = "";
    uint64_t id;
    int channel;

    if (!read_flag(c, "channel", &wants_channel))
        return;
    if (wants_channel && c->is_by_socket &&
        descriptors_open(api_descriptors(c->api), &id, &channel) == ERR_OK) {
        snprintf(id_text, sizeof id_text, "%" PRIu64, id);
        call_attach(c, channel);
    }
    reply_json(c, 200,
               json_pack("{s:[s], s:o, s:o, s:s*, s:o*}", "encodings",
                         SPARSE_CODING, "socket",
                         is_local ? json_text(api_socket(c->api)) : json_null(),
                         "device",
                         is_local ? json_u64(upload_device(c)) : json_null(),
                         "channel", *id_text != '\0' ? id_text : NULL,
                         "listener", json_listener(c)));
}
