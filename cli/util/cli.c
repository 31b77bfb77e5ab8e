/* Functions that all commands use: cli.h explains them. */
#include <errno.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/redact.h"
#include "cli/util/cli.h"
#include "cli/util/opts.h"
#include "cli/util/output.h"
#include "cli/util/progress.h"
#include "cli/util/table.h"

/* ---- output ---- */

bool cli_shows_progress(const struct cli *c)
{
    return !c->quiet && !c->json && term_is_tty(stderr);
}

enum err cli_print_json(const json_t *v)
{
    if (json_dumpf(v, stdout, JSON_COMPACT | JSON_ENSURE_ASCII) != 0 ||
        putchar('\n') == EOF)
        return output_error();
    return ERR_OK;
}

enum err cli_print_items(const json_t *items)
{
    enum err e = ERR_OK;

    for (size_t i = 0; i < json_array_size(items) && e == ERR_OK; i++)
        e = cli_print_json(json_array_get(items, i));
    return e;
}

void cli_note(const struct cli *c, const char *fmt, ...)
{
    char text[ERRMSG_MAX], *line, *rest = text;
    va_list ap;

    if (c->quiet || c->json)
        return;
    va_start(ap, fmt);
    vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    redact_logins(text, sizeof text);
    progress_erase();
    while ((line = strsep(&rest, "\n")) != NULL)
        term_line(stderr, line);
}

void cli_note_relay(const struct cli *c, const char *what, const char *url)
{
    /* The URL is untrusted, and must not add words or lines to the note. */
    if (*url != '\0')
        cli_note(c, "The %s names the iroh relay %.*s", what,
                 (int)strcspn(url, " \n"), url);
}

static void note_open_share(const struct cli *c, const char *right,
                            const char *expires, const char *id)
{
    char end[32] = "you revoke the share";

    if (strlen(expires) >= sizeof "2026-01-31T12:00")
        snprintf(end, sizeof end, "%.10s %.5s UTC", expires, expires + 11);
    cli_note(c,
             "Anyone with the ticket can %s until %s.\n"
             "To revoke the share, run this on the node that made it:\n"
             "  firn shares --revoke %.12s",
             right, end, id);
}

void cli_note_share(const struct cli *c, const json_t *response, const char *id)
{
    const char *readers = api_str(response, "readers");
    const char *right = strcmp(api_str(response, "mode"), "write") == 0
                            ? "read and write"
                            : "download";

    if (strcmp(readers, "anyone") == 0)
        cli_note(
            c,
            "Anyone with the ticket can %s, without a time limit: this "
            "node is\n"
            "open to all nodes. To restrict access, see `firn help access`.",
            right);
    else if (strcmp(readers, "ticket") == 0)
        note_open_share(c, right, api_str(response, "expires"), id);
    else if (*readers != '\0')
        cli_note(c,
                 "This ticket grants no access: only %s can download with it.\n"
                 "Sharing with others needs the scope blobs:write.",
                 strcmp(readers, "members") == 0
                     ? "members of the cluster"
                     : "the nodes listed by `firn access`");
}

void cli_redact_url(const char *url, char *out, size_t size)
{
    const char *scheme_end = strstr(url, "://");
    const char *start = scheme_end != NULL ? scheme_end + 3 : url;
    const char *host = start + redact_login_len(start, strlen(start));
    /* A node shows the unprintable bytes of a host as question marks. */
    size_t len = strspn(host, "?");

    len = host[len] == '/' ? len : 0;
    len += strcspn(host + len, "?#");
    snprintf(out, size, "%.*s%.*s", (int)(start - url), url, (int)len, host);
}

/* A URL in a message ends before white space and the punctuation that precedes it. */
static void redact_urls(const char *text, char out[static ERRMSG_MAX])
{
    const char *mark;
    size_t at = 0;

    while ((mark = strstr(text, "://")) != NULL) {
        const char *end = mark + strcspn(mark, " \n");
        char part[ERRMSG_MAX];

        while (strchr(":;,.\"`)", end[-1]) != NULL)
            end--;
        snprintf(part, sizeof part, "%.*s", (int)(end - text), text);
        cli_redact_url(part, out + at, ERRMSG_MAX - at);
        at += strlen(out + at);
        text = end;
    }
    snprintf(out + at, ERRMSG_MAX - at, "%s", text);
}

void cli_complain(enum err e, const struct errmsg *em)
{
    char text[ERRMSG_MAX];
    char *line, *rest = text;

    redact_urls(em->text[0] != '\0' ? em->text : err_text(e), text);
    progress_erase();
    fputs("firn: ", stderr);
    while ((line = strsep(&rest, "\n")) != NULL) {
        term_put(stderr, line);
        fputs(rest != NULL ? "\n      " : "\n", stderr);
    }
}

void cli_warn(const char *fmt, ...)
{
    struct errmsg em;
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(em.text, sizeof em.text, fmt, ap);
    va_end(ap);
    err_wrap(&em, "warning");
    cli_complain(ERR_OK, &em);
}

/* ---- commands with several arguments ---- */

enum err cli_result(enum err e, struct errmsg *em, const char *fmt, ...)
{
    char text[ERRMSG_MAX];
    va_list ap;

    if (e == ERR_OK)
        return e;
    va_start(ap, fmt);
    vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    if (em->text[0] == '\0')
        err_set(em, "%s", err_text(e));
    err_wrap(em, "%s", text);
    return e;
}

enum { HASH_LEN = 64 };

/* The node's words often begin with the argument, or with its hash. */
void cli_complain_about(const char *verb, const char *arg, enum err e,
                        struct errmsg *em)
{
    size_t len = strlen(arg);

    if (em->text[0] == '\0')
        err_set(em, "%s", err_text(e));
    if (strspn(em->text, "0123456789abcdef") == HASH_LEN)
        len = HASH_LEN;
    else if (strncmp(em->text, arg, len) != 0)
        len = 0;
    if (len > 0 && strncmp(em->text + len, ": ", 2) == 0)
        memmove(em->text, em->text + len + 2, strlen(em->text + len + 2) + 1);
    err_wrap(em, "%s %s", verb, arg);
    cli_complain(e, em);
}

enum err cli_each(struct cli *c, const struct opts *o, size_t from,
                  const char *verb, cli_each_fn *fn)
{
    enum err first = ERR_OK;

    for (size_t i = from; i < opts_args(o); i++) {
        struct errmsg em = {0};
        enum err e = fn(c, o, opts_arg(o, i), &em);

        if (e == ERR_OK)
            continue;
        cli_complain_about(verb, opts_arg(o, i), e, &em);
        if (first == ERR_OK)
            first = e;
        if (e == ERR_UNREACHABLE || interrupt_seen())
            break;
    }
    return first;
}

/* ---- exit codes ---- */

enum exit_code exit_from_err(enum err e)
{
    switch (e) {
    case ERR_OK:
        return EXIT_OK;
    case ERR_INVALID:
        return EXIT_USAGE;
    case ERR_UNREACHABLE:
        return EXIT_NO_NODE;
    case ERR_NOT_FOUND:
        return EXIT_NOT_FOUND;
    case ERR_MISMATCH:
        return EXIT_MISMATCH;
    case ERR_TIMEOUT:
        return EXIT_TIMEOUT;
    case ERR_CANCELLED:
        return EXIT_CANCELLED;
    default:
        return EXIT_FAILED;
    }
}

/* ---- signals ---- */

enum { SAME_SIGNAL_MS = 500 };

/* A handler can run on any thread, and the threads of a pool read `seen`. */
static atomic_bool seen;
static _Atomic uint64_t first_signal_ms; /* monotonic; 0: none yet */

/* timeout(1) and some supervisors send a signal to the process and to its
 * group, so the same request can arrive twice within SAME_SIGNAL_MS. */
static void on_signal(int signum)
{
    int saved_errno = errno;
    uint64_t now = clock_mono_ms(), first = 0;

    if (atomic_compare_exchange_strong(&first_signal_ms, &first, now)) {
        seen = true;
    } else if (now >= first + SAME_SIGNAL_MS) {
        signal(signum, SIG_DFL);
        raise(signum);
    }
    errno = saved_errno;
}

void interrupt_install(void)
{
    static const int signals[] = {SIGINT, SIGTERM, SIGHUP};
    struct sigaction sa = {.sa_handler = on_signal};

    /* A signal waits until the handler of another one has returned. */
    sigemptyset(&sa.sa_mask);
    for (size_t i = 0; i < sizeof signals / sizeof *signals; i++)
        sigaddset(&sa.sa_mask, signals[i]);
    for (size_t i = 0; i < sizeof signals / sizeof *signals; i++)
        sigaction(signals[i], &sa, NULL);
}

bool interrupt_seen(void)
{
    return seen;
}

enum err interrupt_poll(void *arg)
{
    return interrupt_seen() ? ERR_CANCELLED : ERR_OK;
}

void interrupt_clear(void)
{
    seen = false;
}

/* ---- JSON from the node ---- */

bool api_flag(const json_t *obj, const char *key)
{
    return json_is_true(json_object_get(obj, key));
}

const char *api_str(const json_t *obj, const char *key)
{
    const char *s = json_string_value(json_object_get(obj, key));

    return s != NULL ? s : "";
}

uint64_t api_u64(const json_t *obj, const char *key, uint64_t otherwise)
{
    const json_t *v = json_object_get(obj, key);

    if (!json_is_integer(v) || json_integer_value(v) < 0)
        return otherwise;
    return (uint64_t)json_integer_value(v);
}

bool api_contains(const json_t *obj, const char *key, const char *text)
{
    const json_t *v;
    size_t i;

    json_array_foreach(json_object_get(obj, key), i, v)
    {
        if (json_is_string(v) && strcmp(json_string_value(v), text) == 0)
            return true;
    }
    return false;
}
