#include "base/unix_socket.h"

#include <errno.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#define BACKLOG 1024

static void name_socket(struct sockaddr_un *un, const char *path,
                        const char *tail)
{
    *un = (struct sockaddr_un){.sun_family = AF_UNIX};
    snprintf(un->sun_path, sizeof un->sun_path, "%s%s", path, tail);
}

/* Returns ERR_OK if `path` is free or a stale socket, such as a killed process leaves
 * behind. */
static enum err check_stale(const char *path)
{
    struct sockaddr_un un;
    struct stat st;
    int fd, why;

    if (lstat(path, &st) != 0)
        return errno == ENOENT ? ERR_OK : err_from_errno(errno);
    if (!S_ISSOCK(st.st_mode))
        return ERR_EXISTS;
    fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0)
        return err_from_errno(errno);
    name_socket(&un, path, "");
    why = connect(fd, (struct sockaddr *)&un, sizeof un) == 0 ? 0 : errno;
    close(fd);
    if (why == 0 || why == EAGAIN)
        return ERR_BUSY;
    return why == ECONNREFUSED ? ERR_OK : err_from_errno(why);
}

/* The socket is renamed into place after chmod(), so no client can connect before its
 * mode is set. */
static enum err bind_socket(int fd, const char *path, ino_t *inode)
{
    struct sockaddr_un un;
    struct stat st;

    name_socket(&un, path, ".new");
    (void)unlink(un.sun_path);
    if (bind(fd, (struct sockaddr *)&un, sizeof un) != 0)
        return err_from_errno(errno);
    if (chmod(un.sun_path, 0660) != 0 || listen(fd, BACKLOG) != 0 ||
        stat(un.sun_path, &st) != 0 || rename(un.sun_path, path) != 0) {
        enum err e = err_from_errno(errno);

        (void)unlink(un.sun_path);
        return e;
    }
    *inode = st.st_ino;
    return ERR_OK;
}

static const char *socket_advice(enum err e)
{
    switch (e) {
    case ERR_BUSY:
        return "another program is listening on it";
    case ERR_EXISTS:
        return "the file exists and is not a socket";
    case ERR_NOT_FOUND:
        return "its directory is missing; create it, or let systemd create it "
               "with RuntimeDirectory=";
    default:
        return err_text(e);
    }
}

enum err unix_socket_listen(const char *path, int *out, ino_t *inode,
                            struct errmsg *em)
{
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    enum err e = fd < 0 ? err_from_errno(errno) : check_stale(path);

    if (e == ERR_OK)
        e = bind_socket(fd, path, inode);
    if (e == ERR_OK) {
        *out = fd;
        return ERR_OK;
    }
    err_set(em, "listen on unix:%s: %s", path, socket_advice(e));
    if (fd >= 0)
        close(fd);
    return e;
}

void unix_socket_remove(const char *path, ino_t inode)
{
    struct stat st;

    if (lstat(path, &st) == 0 && st.st_ino == inode)
        (void)unlink(path);
}
