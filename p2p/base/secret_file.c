#include "base/secret_file.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

static enum err fail_with_errno(struct errmsg *em)
{
    int failure = errno;

    err_set(em, "cannot be read: %s.", strerror(failure));
    errno = failure;
    return err_from_errno(failure);
}

/* Bytes are read singly, because other content may follow a line on the same descriptor. */
enum err secret_file_read(int fd, bool is_line, char *out, size_t size,
                          bool *had_mark, struct errmsg *em)
{
    size_t len = 0, mark = strlen(SECRET_BOM);
    ssize_t n;
    char c;

    while ((n = read(fd, &c, 1)) == 1 && !(is_line && c == '\n') &&
           len + 1 < size)
        out[len++] = c;
    out[len] = '\0';
    if (n < 0 && (errno != EAGAIN || len == 0))
        return fail_with_errno(em);
    if (strlen(out) != len) {
        err_set(em, "contains binary data. Save it as UTF-8.");
        return ERR_PARSE;
    }
    if (n == 1 && !(is_line && c == '\n')) {
        err_set(em, "is too long.");
        return ERR_TOO_LARGE;
    }
    while (len > 0 && (out[len - 1] == '\n' || out[len - 1] == '\r'))
        out[--len] = '\0';
    *had_mark = strncmp(out, SECRET_BOM, mark) == 0;
    if (*had_mark)
        memmove(out, out + mark, len - mark + 1);
    return ERR_OK;
}

enum err secret_file_load(const char *path, int flags, char *out, size_t size,
                          struct errmsg *em)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | flags);
    enum err e;

    *out = '\0';
    if (fd < 0)
        return fail_with_errno(em);
    e = secret_file_read(fd, false, out, size, &(bool){false}, em);
    close(fd);
    return e;
}

enum err secret_drop_comments(const char *text, char *out, size_t size)
{
    size_t len = 0;

    while (*text != '\0') {
        if (*text == '#')
            text += strcspn(text, "\r\n");
        else if (len + 1 < size)
            out[len++] = *text++;
        else
            return ERR_TOO_LARGE;
    }
    out[len] = '\0';
    return ERR_OK;
}
