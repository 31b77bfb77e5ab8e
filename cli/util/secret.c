#include "cli/util/secret.h"

#include <assert.h>
#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#include "base/secret_file.h"
#include "base/text.h"
#include "cli/util/cli.h"

static bool clean_secret(const char *text, bool has_comments,
                         char out[static SECRET_SIZE])
{
    if (has_comments && secret_drop_comments(text, out, SECRET_SIZE) != ERR_OK)
        return false;
    return pasted_clean(has_comments ? out : text, out, SECRET_SIZE) == ERR_OK;
}

static enum err load_secret(const char *path, const char *what,
                            bool has_comments, char out[static SECRET_SIZE],
                            struct errmsg *em)
{
    bool is_stdin = strcmp(path, "-") == 0;
    bool is_typed =
        (is_stdin || strcmp(path, "/dev/stdin") == 0) && isatty(STDIN_FILENO);
    const char *source = is_stdin ? "standard input" : path;
    struct errmsg why = {0};
    enum err e;

    if (is_typed) {
        fprintf(stderr, "Paste the %s: ", what);
        fflush(stderr);
    }
    /* A terminal has no end of file to wait for. */
    e = is_stdin || is_typed
            ? secret_file_read(STDIN_FILENO, is_typed, out, SECRET_SIZE,
                               &(bool){false}, &why)
            : secret_file_load(path, 0, out, SECRET_SIZE, &why);
    if (interrupt_seen())
        return ERR_CANCELLED;
    if (e == ERR_PARSE || e == ERR_TOO_LARGE)
        err_set(em, "The %s in %s %s", what, source, why.text);
    else if (e != ERR_OK)
        err_set(em, "Cannot read the %s from %s: %s.", what, source,
                strerror(errno));
    else if (!clean_secret(out, has_comments, out) || *out == '\0')
        err_set(em, "There is no %s in %s.", what, source);
    else
        return ERR_OK;
    return ERR_INVALID;
}

static enum err copy_secret(const char *arg, const char *what,
                            bool has_comments, char out[static SECRET_SIZE],
                            struct errmsg *em)
{
    if (strcmp(arg, "-") == 0)
        return load_secret(arg, what, has_comments, out, em);
    if (clean_secret(arg, has_comments, out))
        return ERR_OK;
    err_set(em, "The argument is too long to be a %s.", what);
    return ERR_INVALID;
}

enum err secret_from_file(const char *path, const char *what,
                          char out[static SECRET_SIZE], struct errmsg *em)
{
    return load_secret(path, what, false, out, em);
}

enum err secret_from_arg(const char *arg, const char *what,
                         char out[static SECRET_SIZE], struct errmsg *em)
{
    return copy_secret(arg, what, false, out, em);
}

enum err secret_read_invitation(const char *path, const char *arg,
                                char out[static SECRET_SIZE], struct errmsg *em)
{
    return path != NULL ? load_secret(path, "code", true, out, em)
                        : copy_secret(arg, "code", true, out, em);
}

enum err secret_read_line(const char *prompt, char out[static PASSWORD_SIZE],
                          bool *had_mark, struct errmsg *em)
{
    struct termios before, silent;
    bool is_tty = tcgetattr(STDIN_FILENO, &before) == 0;
    struct errmsg why = {0};
    enum err e;

    if (is_tty) {
        silent = before;
        silent.c_lflag &= ~(tcflag_t)ECHO;
        tcsetattr(STDIN_FILENO, TCSAFLUSH, &silent);
        fputs(prompt, stderr);
        fflush(stderr);
    }
    e = secret_file_read(STDIN_FILENO, true, out, PASSWORD_SIZE, had_mark,
                         &why);
    if (is_tty) {
        tcsetattr(STDIN_FILENO, TCSAFLUSH, &before);
        fputc('\n', stderr);
    }
    if (interrupt_seen())
        return ERR_CANCELLED;
    if (e == ERR_OK)
        return ERR_OK;
    err_set(em, "The password on standard input %s", why.text);
    return ERR_INVALID;
}

void secret_restore_mark(char password[static PASSWORD_SIZE])
{
    size_t mark = sizeof SECRET_BOM - 1, size = strlen(password) + 1;

    assert(mark + size <= PASSWORD_SIZE);
    memmove(password + mark, password, size);
    memcpy(password, SECRET_BOM, mark);
}

enum err secret_refuse_empty(struct errmsg *em)
{
    err_set(em, "No password was given.%s",
            isatty(STDIN_FILENO)
                ? ""
                : " Without a terminal, the password is the first line "
                  "of standard input: add `<FILE` to the command.");
    return ERR_INVALID;
}

enum err secret_read_password(const char *prompt,
                              char out[static PASSWORD_SIZE], struct errmsg *em)
{
    enum err e = secret_read_line(prompt, out, &(bool){false}, em);

    return e == ERR_OK && *out == '\0' ? secret_refuse_empty(em) : e;
}
