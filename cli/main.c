/* firn: the command line client.
 *
 *   1. global options, then the command's name, then the rest by its table
 *   2. the command does its work through the REST interface
 *   3. its result becomes the exit code, its message one line of text */
#include <fcntl.h>
#include <inttypes.h>
#include <locale.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/shell.h"
#include "base/units.h"
#include "cli/client/doubt.h"
#include "cli/client/failover.h"
#include "cli/client/logins.h"
#include "cli/client/summary.h"
#include "cli/commands.h"
#include "cli/util/output.h"
#include "cli/util/table.h"

/* Only before the command. */
static const struct opt first_options[] = {
    {"version", 'V', NULL, OPT_NOTHING, "print the version and exit"},
    {0},
};

/* The command line in parts: what stands before the command, between the words
 * of a command of a group, and behind it. Options of every command may stand in
 * each. */
struct line {
    struct opts *parts[3];
    size_t len;
    int at;        /* in argv: what is not parsed yet */
    int exit_code; /* see struct cli */
};

static bool any_has(const struct line *l, const char *name)
{
    for (size_t i = 0; i < l->len; i++) {
        if (opts_has(l->parts[i], name))
            return true;
    }
    return false;
}

/* The last one on the command line, or NULL. */
static const char *last_value(const struct line *l, const char *name)
{
    const char *value = NULL;

    for (size_t i = l->len; i > 0 && value == NULL; i--)
        value = opts_value(l->parts[i - 1], name);
    return value;
}

/* From the command line, else the environment. NULL: neither. */
static const char *node_url(const struct line *l)
{
    const char *url = last_value(l, "url");

    if (url == NULL)
        url = getenv("FIRN_URL");
    return url != NULL && *url != '\0' ? url : NULL;
}

static enum err choose_node(const struct cmd *cmd, const struct line *l,
                            struct http **out, struct errmsg *em)
{
    const char *url = node_url(l);
    char remembered[LOGIN_LINE_SIZE];
    bool is_remembered = url == NULL && default_node_find(remembered);
    enum err e;

    if (is_remembered)
        url = remembered;
    e = failover_connect(url != NULL ? url : HTTP_LOCAL_URL,
                         cmd->can_fail_over && !any_has(l, "node")
                             ? FAILOVER_REQUEST
                             : FAILOVER_NEVER,
                         out, em);
    if (e != ERR_OK)
        return e;
    if (is_remembered)
        http_note_remembered(*out);
    if (url == NULL)
        http_may_change(*out);
    return http_choose_node(*out, last_value(l, "node"));
}

/* A word too many is most often a file to write to. */
static void refuse_arg(const struct cmd *cmd, const struct opts *o,
                       struct errmsg *em)
{
    const char *word = opts_arg(o, cmd->max_args);
    bool has_output = false;

    for (const struct opt *own = cmd->options; own && own->name; own++)
        has_output |= strcmp(own->name, "output") == 0;
    err_set(em, "%s: unexpected argument \"%s\"; usage: firn %s%s%s%s%s",
            cmd->name, word, cmd->name, *cmd->synopsis != '\0' ? " " : "",
            cmd->synopsis, has_output ? "\nTo write to a file: -o " : "",
            has_output ? shell_word(word).text : "");
}

static enum err check_args(const struct cmd *cmd, const struct opts *o,
                           struct errmsg *em)
{
    if (opts_args(o) < cmd->min_args)
        err_set(em, "%s: an argument is missing; usage: firn %s %s", cmd->name,
                cmd->name, cmd->synopsis);
    else if (opts_args(o) > cmd->max_args)
        refuse_arg(cmd, o, em);
    else
        return ERR_OK;
    return ERR_INVALID;
}

/* A script commonly gives the limit of a wait in seconds, so only a terminal gets that note.
 * --since is a moment, and --unused-after refuses a number without a unit. */
static bool needs_unit_note(const struct opt *opt)
{
    if (strcmp(opt->name, "timeout") == 0 || strcmp(opt->name, "deadline") == 0)
        return term_is_tty(stderr);
    return opt->value != NULL && strcmp(opt->name, "since") != 0 &&
           strcmp(opt->name, "unused-after") != 0 &&
           (strcmp(opt->value, "DURATION") == 0 ||
            strcmp(opt->value, "TIME") == 0);
}

static void note_bare_durations(const struct cli *c, const struct cmd *cmd,
                                const struct opts *o)
{
    for (const struct opt *own = cmd->options; own && own->name; own++) {
        const char *text = opts_value(o, own->name);
        uint64_t s;

        if (text != NULL && needs_unit_note(own) &&
            units_is_bare(text + strspn(text, " +")) &&
            units_parse_seconds(text, &s))
            cli_note(c,
                     "--%s %s means %" PRIu64
                     " second%s. Other units are m, h and d.",
                     own->name, text, s, s == 1 ? "" : "s");
    }
}

/* The command's own message is printed first, because it may fill `em`. */
static void report_doubt(struct cli *c, enum err e, struct errmsg *em)
{
    if (*em->text != '\0')
        cli_complain(e, em);
    err_set(em,
            "The outcome is unknown: %s may have applied the change. Check its "
            "effect before you repeat the command.",
            http_failover(c->http) != NULL ? "a member" : "the node");
    /* With a single URL, scripts rely on the exit code of the failure itself. */
    if (failover_has_list(c->http))
        c->exit_code = EXIT_OUTCOME_UNKNOWN;
}

static enum err run_command(const struct cmd *cmd, struct line *l,
                            struct errmsg *em)
{
    const struct opts *o = l->parts[l->len - 1];
    struct cli c = {.json = any_has(l, "json"),
                    .quiet = any_has(l, "quiet"),
                    .verbose = any_has(l, "verbose"),
                    .node = last_value(l, "node")};
    enum err e;

    if (opts_has(o, "help")) {
        help_command(stdout, cmd);
        return ERR_OK;
    }
    problem_set_verbose(c.verbose);
    e = check_args(cmd, o, em);
    if (e != ERR_OK)
        return e;
    note_bare_durations(&c, cmd, o);
    if (!cmd->is_local)
        e = choose_node(cmd, l, &c.http, em);
    summary_start();
    if (e == ERR_OK)
        e = cmd->exec(&c, o, em);
    if (e == ERR_OK)
        summary_print(&c);
    else if (e != ERR_CANCELLED && c.exit_code == 0 && c.http != NULL &&
             !doubt_is_empty(http_doubt(c.http)))
        report_doubt(&c, e, em);
    l->exit_code = c.exit_code;
    http_free(c.http);
    return e;
}

/* Parse up to the next word that is no option, or with `cmd` all the rest. */
static enum err next_part(struct line *l, int argc, const char *const *argv,
                          const struct cmd *cmd, struct errmsg *em)
{
    const struct opt *first = l->len == 0 ? first_options : NULL;
    const struct opt *own = cmd != NULL ? cmd->options : first;
    struct opts *o;
    enum err e = opts_parse(own, cmd_options, argc - l->at, argv + l->at,
                            cmd == NULL, &o, em);

    if (e != ERR_OK)
        return e;
    l->parts[l->len++] = o;
    l->at = argc - (int)opts_args(o);
    return ERR_OK;
}

static void refuse_command(const struct cmd *group, const char *name,
                           struct errmsg *em)
{
    const struct cmd *nearest = cmd_nearest(group, name);
    const char *of = group != NULL ? group->name : "";
    const char *blank = group != NULL ? " " : "";

    if (nearest != NULL)
        err_set(em, "there is no command \"%s%s%s\"; did you mean \"%s\"?", of,
                blank, name, nearest->name);
    else
        err_set(em, "there is no command \"%s%s%s\"; `firn help %s` lists them",
                of, blank, name, group != NULL ? of : "--all");
}

/* The command that the next word names; NULL: help or a version was printed. */
static enum err find_command(struct line *l, const struct cmd *group,
                             const struct cmd **out, struct errmsg *em)
{
    const struct opts *o = l->parts[l->len - 1];
    const char *name = opts_arg(o, 0);
    FILE *f = opts_has(o, "help") ? stdout : stderr;

    *out = NULL;
    if (opts_has(o, "version")) {
        puts("firn " FIRN_VERSION);
        return ERR_OK;
    }
    if (group != NULL && name != NULL && strcmp(name, "help") == 0) {
        help_command(stdout, group);
        return ERR_OK;
    }
    if (opts_has(o, "help") || name == NULL) {
        if (group != NULL)
            help_command(f, group);
        else
            help_overview(f, f == stdout && !term_is_tty(stdout));
        return f == stdout ? ERR_OK : ERR_INVALID;
    }
    *out = cmd_find(group, name);
    l->at++;
    if (*out != NULL)
        return ERR_OK;
    refuse_command(group, name, em);
    return ERR_INVALID;
}

static enum err run(int argc, const char *const *argv, int *exit_code,
                    struct errmsg *em)
{
    struct line l = {.at = 1};
    const struct cmd *cmd = NULL;
    enum err e;

    do {
        e = next_part(&l, argc, argv, NULL, em);
        if (e == ERR_OK)
            e = find_command(&l, cmd, &cmd, em);
    } while (e == ERR_OK && cmd != NULL && cmd->group != NULL);
    if (e != ERR_OK || cmd == NULL)
        goto done;
    e = next_part(&l, argc, argv, cmd, em);
    if (e != ERR_OK)
        err_wrap(em, "%s", cmd->name);
    else
        e = run_command(cmd, &l, em);
done:
    for (size_t i = 0; i < l.len; i++)
        opts_free(l.parts[i]);
    *exit_code = l.exit_code;
    return e;
}

/* A closed standard stream leaves its number to the next file that is opened,
 * and what is printed would go into that file. The stand-ins fail as a closed
 * stream does. */
static void fill_standard_streams(void)
{
    int fd;

    do
        fd = open("/dev/null",
                  fcntl(STDIN_FILENO, F_GETFD) < 0 ? O_WRONLY : O_RDONLY);
    while (fd >= 0 && fd <= STDERR_FILENO);
    if (fd >= 0)
        close(fd);
}

int main(int argc, char **argv)
{
    struct errmsg em = {0};
    int exit_code;
    enum err e;

    fill_standard_streams();
    /* The messages of clients that share a terminal or a log do not mix within a line. A prompt
     * therefore needs fflush(). */
    setvbuf(stderr, NULL, _IOLBF, BUFSIZ);
    /* A password or content can follow an answer, and is read from the descriptor. */
    setvbuf(stdin, NULL, _IONBF, 0);
    setlocale(LC_ALL, "C");
    interrupt_install();
    e = run(argc, (const char *const *)argv, &exit_code, &em);
    if (e == ERR_OK) {
        e = output_flush();
        /* An earlier flush has dropped the bytes that it could not write. */
        if (e == ERR_OK && ferror(stdout) && !output_is_closed())
            e = ERR_IO;
        if (e != ERR_OK)
            err_set(&em, "standard output cannot be written: %s", err_text(e));
    }
    if (e == ERR_CLOSED && output_is_closed())
        output_end();
    /* An empty message: the command has told its failures itself. */
    if (e != ERR_OK && em.text[0] != '\0')
        cli_complain(e, &em);
    return exit_code != 0 ? exit_code : (int)exit_from_err(e);
}
