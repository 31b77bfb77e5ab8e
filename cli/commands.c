/* The list of all commands, the search in it, and the help output. */
#include <assert.h>
#include <string.h>

#include "base/text.h"
#include "cli/commands.h"
#include "cli/util/table.h"

const struct opt cmd_options[] = {
    {"url", 0, "URL", OPT_NOTHING,
     "node URL (FIRN_URL, or http://127.0.0.1:8420)"},
    {"node", 0, "NAME", OPT_NODES,
     "run the command on another node of the cluster"},
    {"json", 0, NULL, OPT_NOTHING,
     "print JSON, one object per line, sizes in bytes"},
    {"quiet", 'q', NULL, OPT_NOTHING,
     "print only names or ids; no notes or progress bars"},
    {"verbose", 0, NULL, OPT_NOTHING,
     "add addresses and attempts to error messages"},
    {"help", 'h', NULL, OPT_NOTHING, "print help and exit"},
    {0},
};

static cmd_fn cmd_help;

static const struct opt help_options[] = {
    {"all", 'a', NULL, OPT_NOTHING, "list all commands"},
    {0},
};

static const struct cmd help_commands[] = {
    {.name = "help",
     .synopsis = "[COMMAND]",
     .summary = "show the help of a command",
     .help =
         "Print the help of COMMAND. Without COMMAND, list the most common\n"
         "commands on a terminal, and all commands in a pipe or with --all.",
     .options = help_options,
     .max_args = 2,
     .complete = OPT_COMMANDS,
     .is_local = true,
     .exec = cmd_help},
    {0},
};

/* All tables, in the order of `firn help`. A title starts a new section. */
static const struct {
    const struct cmd *table;
    const char *title;
} cmd_tables[] = {
    {send_commands, "Files and images"},
    {get_commands, NULL},
    {add_commands, NULL},
    {remove_commands, NULL},
    {blobs_commands, NULL},
    {tags_commands, NULL},
    {shares_commands, NULL},
    {uploads_commands, NULL},
    {images_commands, NULL},
    {mount_commands, NULL},
    {transfers_commands, "Downloads"},
    {limits_commands, NULL},
    {status_commands, "Nodes"},
    {peers_commands, NULL},
    {discovery_commands, NULL},
    {topology_commands, NULL},
    {services_commands, NULL},
    {documents_commands, "Keys and settings"},
    {kv_commands, NULL},
    {publish_commands, NULL},
    {follow_commands, NULL},
    {settings_commands, NULL},
    {cluster_commands, "Cluster and access"},
    {owner_commands, NULL},
    {login_commands, NULL},
    {tokens_commands, NULL},
    {publisher_commands, NULL},
    {node_commands, "This node"},
    {nodes_commands, NULL},
    {doctor_commands, NULL},
    {diag_commands, NULL},
    {events_commands, NULL},
    {audit_commands, NULL},
    {backup_commands, NULL},
    {restore_commands, NULL},
    {demo_commands, "This program"},
    {help_commands, NULL},
    {completion_commands, NULL},
};

enum { CMD_TABLES = sizeof cmd_tables / sizeof *cmd_tables };

/* ---- finding commands ---- */

/* The names that other programs use for our commands. The first row that applies counts: a single
 * word applies in each group that has the command. */
static const struct synonym {
    const char *word, *command;
} synonyms[] = {
    {"images push", "images add"},
    {"images prune", "images keep"},
    {"images gc", "images keep"},
    {"cluster add", "cluster invite"},
    {"config publish", "publish"},
    {"join", "cluster join"},
    {"leave", "cluster leave"},
    {"list", "ls"},
    {"dir", "ls"},
    {"find", "ls"},
    {"share", "send"},
    {"push", "send"},
    {"copy", "send"},
    {"download", "get"},
    {"fetch", "get"},
    {"receive", "get"},
    {"pull", "get"},
    {"upload", "add"},
    {"put", "add"},
    {"store", "add"},
    {"import", "add"},
    {"delete", "rm"},
    {"remove", "rm"},
    {"del", "rm"},
    {"info", "status"},
    {"check", "doctor"},
    {"gc", "prune"},
    {"clean", "prune"},
    {"stop", "cancel"},
    {"name", "tag"},
    {"log", "logs"},
    {"report", "diag"},
    {"speed", "ping"},
    {"configs", "publish"},
    {"create", "new"},
    {"init", "new"},
    {"put", "set"},
    {"revoke", "rm"},
    {"sync", "get"},
    {"health", "doctor"},
    {"retire", "cluster remove"},
    {"release", "images promote"},
    {"mirror", "get"},
};

const char *cmd_word(const struct cmd *c)
{
    const char *blank = strrchr(c->name, ' ');

    return blank != NULL ? blank + 1 : c->name;
}

const struct cmd *cmd_child(const struct cmd *group, size_t n)
{
    if (group != NULL)
        return group->group[n].name != NULL ? &group->group[n] : NULL;
    for (size_t i = 0; i < CMD_TABLES; i++) {
        for (const struct cmd *c = cmd_tables[i].table; c->name != NULL; c++) {
            if (n-- == 0)
                return c;
        }
    }
    return NULL;
}

const struct cmd *cmd_find(const struct cmd *group, const char *word)
{
    const struct cmd *c;

    for (size_t i = 0; (c = cmd_child(group, i)) != NULL; i++) {
        if (strcmp(cmd_word(c), word) == 0)
            return c;
    }
    return NULL;
}

/* The command with this full name, or with `is_word` the first with this last word. */
static const struct cmd *find_anywhere(const char *name, bool is_word)
{
    const struct cmd *c;

    for (size_t i = 0; (c = cmd_nth(i)) != NULL; i++)
        if (strcmp(is_word ? cmd_word(c) : c->name, name) == 0)
            break;
    return c;
}

const struct cmd *cmd_nearest(const struct cmd *group, const char *word)
{
    const struct cmd *c, *nearest = NULL;
    char phrase[64];
    unsigned best = 3;

    snprintf(phrase, sizeof phrase, "%s%s%s", group != NULL ? group->name : "",
             group != NULL ? " " : "", word);
    for (size_t i = 0;
         nearest == NULL && i < sizeof synonyms / sizeof *synonyms; i++) {
        if (strcmp(phrase, synonyms[i].word) == 0)
            nearest = find_anywhere(synonyms[i].command, false);
        else if (strcmp(word, synonyms[i].word) == 0)
            nearest = cmd_find(group, synonyms[i].command);
    }
    if (nearest == NULL && group == NULL)
        nearest = find_anywhere(word, true);
    if (nearest != NULL)
        return nearest;
    for (size_t i = 0; (c = cmd_child(group, i)) != NULL; i++) {
        unsigned d = word_distance(word, cmd_word(c));

        /* Two wrong letters in a short word are not a typing error. */
        if (c->is_hidden || d >= best || d * 2 >= strlen(word))
            continue;
        best = d;
        nearest = c;
    }
    return nearest;
}

/* Decrements *n for each visible command that it skips. */
static const struct cmd *find_nth(const struct cmd *group, size_t *n)
{
    const struct cmd *c;

    for (size_t i = 0; (c = cmd_child(group, i)) != NULL; i++) {
        const struct cmd *found = NULL;

        if (!c->is_hidden && (*n)-- == 0)
            return c;
        if (c->group != NULL)
            found = find_nth(c, n);
        if (found != NULL)
            return found;
    }
    return NULL;
}

const struct cmd *cmd_nth(size_t n)
{
    return find_nth(NULL, &n);
}

/* ---- help ---- */

enum { OPTION_COLUMN = 28 };

static void print_option(FILE *f, const struct opt *o)
{
    char left[64], letter[8] = "    ";

    if (o->letter != 0)
        snprintf(letter, sizeof letter, "-%c, ", o->letter);
    snprintf(left, sizeof left, "  %s--%s%s%s", letter, o->name,
             o->value != NULL ? " " : "", o->value != NULL ? o->value : "");
    fprintf(f, "%-*s%s\n", OPTION_COLUMN, left, o->help);
}

static void print_options(FILE *f, const char *title, const struct opt *o)
{
    fprintf(f, "\n%s:\n", title);
    for (; o->name != NULL; o++)
        print_option(f, o);
}

static void print_command(FILE *f, const struct cmd *c)
{
    if (!c->is_hidden)
        fprintf(f, "  %-12s%s\n", cmd_word(c), c->summary);
}

static void print_sections(FILE *f)
{
    for (size_t i = 0; i < CMD_TABLES; i++) {
        if (cmd_tables[i].title != NULL)
            fprintf(f, "\n%s:\n", cmd_tables[i].title);
        for (const struct cmd *c = cmd_tables[i].table; c->name != NULL; c++)
            print_command(f, c);
    }
}

/* The commands that a new user needs, for a screen of 24 lines. NULL separates groups. */
static const struct {
    const char *name, *summary;
} common_commands[] = {
    {"add", "store files or folders on the node"},
    {"send", "share files or folders, or send them to a node"},
    {"get", "download a file or folder, or update a mirror"},
    {"ls", "list files and folders"},
    {"images", "add, release and boot VM images"},
    {"docs", "read and write documents: keys that nodes replicate"},
    {"publish", "publish a configuration to the hosts that follow it"},
    {"follow", "keep a file or folder equal to a configuration"},
    {NULL, NULL},
    {"status", "show the state of the node, and its dashboard's address"},
    {"doctor", "find problems and suggest fixes"},
    {"peers", "list the other nodes that this node has found"},
    {"cluster", "create a cluster, and add, list or remove nodes"},
    {"dashboard", "print a login link for the dashboard"},
    {"demo", "try Firn with a temporary cluster"},
};

static void print_common(FILE *f)
{
    fputs("usage: firn COMMAND [OPTION]... [ARGUMENT]...\n"
          "\n"
          "Firn distributes files, VM images and configuration without a "
          "central server.\n"
          "Each machine runs a node, the daemon firnd, which this client "
          "controls.\n"
          "\n",
          f);
    for (size_t i = 0; i < sizeof common_commands / sizeof *common_commands;
         i++) {
        const char *name = common_commands[i].name;

        assert(name == NULL || cmd_find(NULL, name) != NULL);
        if (name != NULL)
            fprintf(f, "  %-12s%s", name, common_commands[i].summary);
        fputc('\n', f);
    }
    fputs("\n"
          "firn uses the local node, and --url HOST:PORT selects another. For "
          "a node on\n"
          "another machine, first run `firn remote enable` there and `firn "
          "login` here.\n"
          "`firn help COMMAND` explains a command. `firn help --all` lists "
          "all commands.\n",
          f);
}

void help_overview(FILE *f, bool is_complete)
{
    if (!is_complete) {
        print_common(f);
        return;
    }
    fputs("usage: firn COMMAND [OPTION]... [ARGUMENT]...\n"
          "\n"
          "  firn send photos/    share a folder\n"
          "  firn get blobac...   download it on another node\n"
          "  firn add disk.img    store a file on the node\n"
          "  firn status          show a summary of the node\n",
          f);
    print_sections(f);
    print_options(f, "Options of every command", cmd_options);
    fputs("\nExit codes:\n", f);
#define EXIT_LINE(name, number, text) fprintf(f, "  %d  %s\n", number, text);
    EXIT_LIST(EXIT_LINE)
#undef EXIT_LINE
    fputs("\n`firn help COMMAND` explains a command.\n", f);
}

void help_command(FILE *f, const struct cmd *cmd)
{
    fprintf(f, "usage: firn %s%s%s%s\n\n%s\n", cmd->name,
            cmd->options != NULL ? " [OPTION]..." : "",
            *cmd->synopsis != '\0' ? " " : "", cmd->synopsis, cmd->help);
    if (cmd->group != NULL) {
        fputs("\nCommands:\n", f);
        for (const struct cmd *c = cmd->group; c->name != NULL; c++)
            print_command(f, c);
    }
    if (cmd->options != NULL)
        print_options(f, "Options", cmd->options);
    print_options(f, "Options of every command", cmd_options);
    if (cmd->group != NULL)
        fprintf(f, "\n`firn help %s COMMAND` explains a command.\n", cmd->name);
}

static enum err cmd_help(struct cli *c, const struct opts *o, struct errmsg *em)
{
    const struct cmd *cmd = NULL;
    size_t i = 0;

    if (opts_args(o) == 0) {
        /* Scripts read the complete list from a pipe. */
        help_overview(stdout, opts_has(o, "all") || !term_is_tty(stdout));
        return ERR_OK;
    }
    do {
        cmd =
            i == 0 || cmd->group != NULL ? cmd_find(cmd, opts_arg(o, i)) : NULL;
        if (cmd == NULL) {
            err_set(
                em,
                "there is no command \"%s%s%s\"; `firn help --all` lists them",
                opts_arg(o, 0), i > 0 ? " " : "", i > 0 ? opts_arg(o, i) : "");
            return ERR_INVALID;
        }
    } while (++i < opts_args(o));
    help_command(stdout, cmd);
    return ERR_OK;
}
