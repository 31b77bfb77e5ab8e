#include "base/statefile.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define FILE_MAX (64 << 20) /* larger than any file that a node writes */

/* On success `*out` is allocated, with a NUL after its `*len` bytes. */
static enum err load_text(FILE *f, char **out, size_t *len)
{
    struct stat st;

    if (fstat(fileno(f), &st) != 0)
        return err_from_errno(errno);
    if (st.st_size > FILE_MAX)
        return ERR_CORRUPT;
    *out = calloc(1, (size_t)st.st_size + 1);
    if (*out == NULL)
        return ERR_NOMEM;
    *len = fread(*out, 1, (size_t)st.st_size, f);
    return ferror(f) ? ERR_IO : ERR_OK;
}

static enum err check_header(const struct statefile *format, const char *line)
{
    size_t len = strlen(format->magic);
    unsigned version;
    char rest;

    if (strncmp(line, format->magic, len) != 0 ||
        sscanf(line + len, "%9u %c", &version, &rest) != 1)
        return ERR_CORRUPT;
    return version > format->version ? ERR_NEWER : ERR_OK;
}

/* `*bad_line` receives the number of the last line that failed. */
static enum err parse_text(const struct statefile *format, char *text,
                           size_t len, void *arg, unsigned *bad_line)
{
    char *end = text + len, *line = text;
    enum err result = ERR_OK;

    for (unsigned number = 1; number == 1 || line < end; number++) {
        char *newline = memchr(line, '\n', (size_t)(end - line));
        char *stop = newline != NULL ? newline : end;
        enum err e = ERR_CORRUPT;

        if (newline == NULL && format->appends_from > 0 &&
            (size_t)(line - text) >= format->appends_from)
            break;
        *stop = '\0';
        if (line + strlen(line) == stop &&
            (newline != NULL || !format->needs_final_newline))
            e = number == 1 ? check_header(format, line)
                            : format->parse_line(line, arg);
        if (e != ERR_OK) {
            result = e;
            *bad_line = number;
            if (e != ERR_CORRUPT || !format->skips_damage)
                break;
        }
        line = stop + 1;
    }
    return result;
}

enum err statefile_read(const struct statefile *format, const char *path,
                        void *arg, struct errmsg *em)
{
    FILE *f = fopen(path, "re");
    unsigned bad_line = 0;
    char *text = NULL;
    size_t len = 0;
    enum err e;

    if (f == NULL && errno == ENOENT)
        return ERR_NOT_FOUND;
    e = f != NULL ? load_text(f, &text, &len) : err_from_errno(errno);
    if (f != NULL)
        fclose(f);
    if (text != NULL) {
        if (e == ERR_OK)
            e = parse_text(format, text, len, arg, &bad_line);
        explicit_bzero(text, len);
        free(text);
    }
    if (e == ERR_CORRUPT && bad_line > 0)
        err_set(em, "read %s: %s in line %u", path, err_text(e), bad_line);
    else if (e != ERR_OK)
        err_set(em, "read %s: %s", path, err_text(e));
    return e;
}

enum err statefile_header(const struct statefile *format, struct buf *out)
{
    return buf_printf(out, "%s %u\n", format->magic, format->version);
}
