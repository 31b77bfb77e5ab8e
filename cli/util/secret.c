#include "cli/util/secret.h"

#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#include "base/text.h"
#include "cli/util/cli.h"

/* Returns 0, or the errno of the failure. A terminal has no end of file to wait for. */
static int read_text(FILE *f, char out[static SECRET_SIZE], size_t *len)
{
    bool is_terminal = isatty(fileno(f));
    int c;

    *len = 0;
    while (*len < SECRET_SIZE - 1 && (c = getc(f)) != EOF &&
           (c != '\n' || !is_terminal))
        out[(*len)++] = (char)c;
    out[*len] = '\0';
    return ferror(f) ? errno : 0;
}

enum err secret_from_file(const char *path, const char *what,
                          char out[static SECRET_SIZE], struct errmsg *em)
{
    bool is_stdin = strcmp(path, "-") == 0;
    const char *source = is_stdin ? "standard input" : path;
    FILE *f = is_stdin ? stdin : fopen(path, "re");
    int failure = errno;
    size_t len = 0;

    if (is_stdin && isatty(STDIN_FILENO)) {
        fprintf(stderr, "Paste the %s: ", what);
        fflush(stderr);
    }
    if (f != NULL)
        failure = read_text(f, out, &len);
    if (f != NULL && !is_stdin)
        fclose(f);
    if (interrupt_seen())
        return ERR_CANCELLED;
    if (f == NULL || failure != 0)
        err_set(em, "Cannot read the %s from %s: %s.", what, source,
                strerror(failure));
    else if (text_is_utf16(out, len))
        err_set(em, "The %s in %s is encoded in UTF-16. Save it as UTF-8.",
                what, source);
    else if (len == SECRET_SIZE - 1 || strlen(out) != len ||
             pasted_clean(out, out, SECRET_SIZE) != ERR_OK || *out == '\0')
        err_set(em, "There is no %s in %s.", what, source);
    else
        return ERR_OK;
    return ERR_INVALID;
}

enum err secret_from_arg(const char *arg, const char *what,
                         char out[static SECRET_SIZE], struct errmsg *em)
{
    if (strcmp(arg, "-") == 0)
        return secret_from_file(arg, what, out, em);
    if (snprintf(out, SECRET_SIZE, "%s", arg) < SECRET_SIZE)
        return ERR_OK;
    err_set(em, "The argument is too long to be a %s.", what);
    return ERR_INVALID;
}

enum err secret_read_password(const char *prompt,
                              char out[static PASSWORD_SIZE], struct errmsg *em)
{
    struct termios before, silent;
    bool is_tty = tcgetattr(STDIN_FILENO, &before) == 0;
    const char *got;

    if (is_tty) {
        silent = before;
        silent.c_lflag &= ~(tcflag_t)ECHO;
        tcsetattr(STDIN_FILENO, TCSAFLUSH, &silent);
        fputs(prompt, stderr);
        fflush(stderr);
    }
    got = fgets(out, PASSWORD_SIZE, stdin);
    if (is_tty) {
        tcsetattr(STDIN_FILENO, TCSAFLUSH, &before);
        fputc('\n', stderr);
    }
    if (interrupt_seen())
        return ERR_CANCELLED;
    if (got == NULL || *out == '\n' || strchr(out, '\n') == NULL) {
        err_set(
            em,
            got == NULL || *out == '\n'
                ? "no password was given"
                : "the password is too long, or does not end with a newline");
        return ERR_INVALID;
    }
    out[strcspn(out, "\r\n")] = '\0';
    return ERR_OK;
}
