/* The NBD address of an image, and a check that it works on this host. */
#include <endian.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include "cli/cmd/images/images.h"

#define OPT_INFO 6
#define REP_INFO 3
#define GREETING_BYTES 18
#define REPLY_TYPE_AT (GREETING_BYTES + 12)

enum err image_nbd_find(const json_t *image, struct image_nbd *out,
                        struct errmsg *em)
{
    out->socket = api_str(image, "nbd_socket");
    snprintf(out->export, sizeof out->export, "%s:%s@%s",
             api_str(image, "name"), api_str(image, "version"),
             api_str(image, "hash"));
    if (*out->socket != '\0')
        return ERR_OK;
    err_set(em, "The node has no NBD server. Set nbd.listen=unix:PATH on the "
                "node, and restart it.");
    return ERR_UNSUPPORTED;
}

void image_nbd_url(struct path *p, const struct image_nbd *nbd)
{
    path_start(p, "nbd+unix:///");
    path_fixed(p, nbd->export);
    path_fixed(p, "?socket=");
    for (const char *at = nbd->socket; *at != '\0'; at++) {
        if (*at == '/')
            path_fixed(p, "/");
        else
            path_segment(p, (char[]){*at, '\0'});
    }
}

/* Unlike GO, the option INFO does not count as a use of the image. */
static bool has_export(int fd, const char *export)
{
    uint32_t len = (uint32_t)strlen(export), type;
    const uint32_t flags = htobe32(1); /* fixed newstyle */
    const uint32_t numbers[] = {htobe32(OPT_INFO), htobe32(4 + len + 2),
                                htobe32(len)};
    uint8_t reply[REPLY_TYPE_AT + sizeof type];
    struct buf b;
    bool has_reply;

    buf_init(&b, SIZE_MAX);
    has_reply =
        buf_add(&b, &flags, sizeof flags) == ERR_OK &&
        buf_add(&b, "IHAVEOPT", 8) == ERR_OK &&
        buf_add(&b, numbers, sizeof numbers) == ERR_OK &&
        buf_add(&b, export, len) == ERR_OK && buf_add(&b, "\0", 2) == ERR_OK &&
        recv(fd, reply, GREETING_BYTES, MSG_WAITALL) == GREETING_BYTES &&
        memcmp(reply, "NBDMAGIC", 8) == 0 &&
        send(fd, b.ptr, b.len, MSG_NOSIGNAL) == (ssize_t)b.len &&
        recv(fd, reply + GREETING_BYTES, sizeof reply - GREETING_BYTES,
             MSG_WAITALL) == sizeof reply - GREETING_BYTES;
    buf_clear(&b);
    if (!has_reply)
        return false;
    memcpy(&type, reply + REPLY_TYPE_AT, sizeof type);
    return be32toh(type) == REP_INFO;
}

enum err image_nbd_check(const struct image_nbd *nbd, struct errmsg *em)
{
    const struct timeval timeout = {.tv_sec = API_STALL_S};
    struct sockaddr_un un = {.sun_family = AF_UNIX};
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    enum err e = ERR_OK;

    snprintf(un.sun_path, sizeof un.sun_path, "%s", nbd->socket);
    if (fd < 0 ||
        setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout) !=
            0 ||
        connect(fd, (struct sockaddr *)&un, sizeof un) != 0) {
        e = errno == EACCES ? ERR_ACCESS : ERR_UNREACHABLE;
        err_set(em, "Cannot open the NBD socket %s: %s.%s", nbd->socket,
                strerror(errno),
                e == ERR_ACCESS ? " Join the group that owns the socket; the "
                                  "package calls it firn-images."
                                : "");
    } else if (!has_export(fd, nbd->export)) {
        e = ERR_UNREACHABLE;
        err_set(em, "The NBD server at %s does not offer this image.",
                nbd->socket);
    }
    if (fd >= 0)
        close(fd);
    return e;
}
