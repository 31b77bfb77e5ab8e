/* firn follow: keeps a path equal to the current revision of a configuration. */
#include <string.h>
#include <unistd.h>

#include "cli/cmd/cmd.h"
#include "cli/cmd/configs/follow_loop.h"

#define UNIT_PREFIX "FOLLOW_"

enum { HOOK_TIMEOUT_S = 60 };

static bool is_set(const char *value)
{
    return value != NULL && *value != '\0';
}

/* The unit firn-follow@ turns these variables into arguments. A misspelt one would silently leave
 * the follower without its check. */
static void warn_about_variables(const struct cli *c)
{
    static const char *const known[] = {
        "NAME=",   "PATH=",         "CHECK=",  "EXEC=",
        "HEALTH=", "HEALTH_GRACE=", "OPTIONS="};
    struct cli loud = *c;

    loud.quiet = loud.json = false;
    for (char **v = environ; *v != NULL; v++) {
        bool is_unknown = strncmp(*v, UNIT_PREFIX, strlen(UNIT_PREFIX)) == 0;

        for (size_t i = 0; is_unknown && i < sizeof known / sizeof *known; i++)
            is_unknown = strncmp(*v + strlen(UNIT_PREFIX), known[i],
                                 strlen(known[i])) != 0;
        if (is_unknown)
            cli_note(
                &loud,
                "Warning: the variable %.*s is unknown. The unit firn-follow@ "
                "reads FOLLOW_NAME, FOLLOW_PATH, FOLLOW_CHECK, FOLLOW_EXEC, "
                "FOLLOW_HEALTH, FOLLOW_HEALTH_GRACE and FOLLOW_OPTIONS.",
                (int)strcspn(*v, "="), *v);
    }
}

static enum err read_options(const struct opts *o, struct follow_config *out,
                             struct errmsg *em)
{
    unsigned timeout_s = HOOK_TIMEOUT_S, grace_s = 0;
    enum err e = opts_seconds(o, "timeout", &timeout_s, em);
    const char *grace = opts_value(o, "health-grace");

    /* The unit passes an empty value by default. */
    if (e == ERR_OK && is_set(grace) && strcmp(grace, "0") != 0)
        e = opts_seconds(o, "health-grace", &grace_s, em);
    *out = (struct follow_config){
        .rules = {.is_once = opts_has(o, "once"),
                  .has_health = is_set(opts_value(o, "health"))},
        .change = {.name = opts_arg(o, 0),
                   .is_forced = opts_has(o, "force"),
                   .is_in_place = opts_has(o, "in-place"),
                   .stage.allows_links = opts_has(o, "links")},
        .check = {"--check", opts_value(o, "check"), timeout_s},
        .exec = {"--exec", opts_value(o, "exec"), timeout_s},
        .health = {"--health", opts_value(o, "health"), timeout_s}};
    out->rules.grace_ms = (uint64_t)grace_s * 1000;
    /* --check could edit a shared file in place, and then fail. With --in-place, a new link would
     * cause an event for a program that watches an unchanged file. */
    out->change.stage.shares_files =
        !is_set(out->check.command) && !out->change.is_in_place;
    if (e == ERR_OK && grace_s > 0 && !out->rules.has_health) {
        err_set(em, "--health-grace needs --health.");
        return ERR_INVALID;
    }
    return e;
}

static enum err cmd_follow(struct cli *c, const struct opts *o,
                           struct errmsg *em)
{
    const char *name = opts_arg(o, 0), *path = opts_arg(o, 1);
    struct follow_trust trust = {0};
    struct follow_config config;
    struct target target;
    enum err e = read_options(o, &config, em);

    warn_about_variables(c);
    if (e != ERR_OK)
        return e;
    if (http_is_forwarded(c->http)) {
        err_set(em, "`firn follow` writes files on this machine, so it does "
                    "not accept --node.");
        return ERR_INVALID;
    }
    if (*name == '\0' || *path == '\0') {
        err_set(em, "The name and the path must not be empty.");
        return ERR_INVALID;
    }
    config.change.has_slash = strchr(path, '\0')[-1] == '/';
    e = target_open(&target, path, em);
    if (e == ERR_OK)
        e = follow_trust_open(&trust, &target, name, o, em);
    if (e == ERR_OK)
        e = follow_run(c, &config, &target, &trust, em);
    follow_trust_close(&trust);
    target_close(&target);
    return e;
}

static const struct opt follow_options[] = {
    {"check", 0, "COMMAND", OPT_NOTHING,
     "test the new content; a failure restores the old"},
    {"exec", 0, "COMMAND", OPT_NOTHING, "run this after the check has passed"},
    {"health", 0, "COMMAND", OPT_NOTHING,
     "test the service before and after a change"},
    {"health-grace", 0, "TIME", OPT_NOTHING,
     "let the service take this long to start (0)"},
    {"timeout", 0, "SECONDS", OPT_NOTHING,
     "end a command that has run this long (60)"},
    {"once", 0, NULL, OPT_NOTHING, "apply the current revision and exit"},
    {"in-place", 0, NULL, OPT_NOTHING,
     "keep the folder, and rename each file into it"},
    {"links", 0, NULL, OPT_NOTHING,
     "allow symbolic links that leave the folder"},
    {"publisher", 0, "KEY", OPT_FILES,
     "require this key or .pub file; can be repeated"},
    {"force", 'f', NULL, OPT_NOTHING,
     "also replace files that the follower did not write"},
    {0},
};

const struct cmd follow_commands[] = {
    {.name = "follow",
     .synopsis = "NAME PATH",
     .summary = "keep a file or folder equal to a configuration",
     .help =
         "Apply each revision of the configuration NAME to PATH, until Ctrl-C "
         "or\n"
         "SIGTERM. The follower downloads the changed files, replaces PATH\n"
         "atomically, and runs --check. If the check fails, the follower "
         "restores\n"
         "the previous content; otherwise it runs --exec. `firn publish "
         "--status`\n"
         "shows the outcome. A token needs only the scope configs:follow.\n"
         "\n"
         "The commands run in /bin/sh, with the variables FIRN_FOLLOW_NAME,\n"
         "FIRN_FOLLOW_REVISION and FIRN_FOLLOW_PATH. Without --force, a "
         "revision\n"
         "fails if PATH has a file that was added or edited locally.\n"
         "\n"
         "--health runs before a change, and then every second until the "
         "release\n"
         "has ended. If it fails and the service was healthy before, the "
         "follower\n"
         "returns to its previous revision and runs --exec again. With "
         "--health or\n"
         "in a stage, a failed --exec has the same effect. A rollback is never "
         "undone.\n"
         "\n"
         "After any other failure of these two commands, the follower keeps "
         "the\n"
         "revision and repeats --exec with backoff. Use --in-place if a "
         "program\n"
         "watches the folder with inotify, or if a container mounts it.\n"
         "\n"
         "The follower verifies signatures with the keys of --publisher, or "
         "else\n"
         "with trust.publishers in this host's settings file. It remembers "
         "the\n"
         "keys for PATH. `--publisher none` forgets them.\n"
         "\n"
         "With --once, the exit code is 0 if PATH has the current revision and "
         "the\n"
         "commands have succeeded. With --json or --quiet, the follower prints "
         "a\n"
         "line for each revision that it applies.",
     .options = follow_options,
     .min_args = 2,
     .max_args = 2,
     .complete = OPT_FILES,
     .exec = cmd_follow},
    {0},
};
