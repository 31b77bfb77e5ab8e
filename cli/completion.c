/* firn completion: scripts for bash, zsh and fish, made from the table of
 * commands.
 *
 * Each script is a fixed text with the part of the table in the middle. Names
 * that only the node knows are asked for with the hidden `firn __complete`. */
#include <stdio.h>
#include <string.h>

#include "base/event_types.h"
#include "cli/cmd/documents.h"
#include "cli/cmd/transfers.h"
#include "cli/commands.h"

/* ---- words of the scripts ---- */

/* The name of each kind in the scripts. */
static const char *const kind_words[] = {
    [OPT_NOTHING] = "nothing",
    [OPT_FILES] = "files",
    [OPT_BLOBS] = "blobs",
    [OPT_THINGS] = "things",
    [OPT_SOURCES] = "sources",
    [OPT_TAGS] = "tags",
    [OPT_IMAGES] = "images",
    [OPT_TRANSFERS] = "transfers",
    [OPT_PEERS] = "peers",
    [OPT_NODES] = "nodes",
    [OPT_DOCS] = "docs",
    [OPT_DOC_KEYS] = "doc-keys",
    [OPT_PEER_STATES] = "peer-states",
    [OPT_PEER_ORDERS] = "peer-orders",
    [OPT_EVENT_TYPES] = "event-types",
    [OPT_SHELLS] = "shells",
    [OPT_COMMANDS] = "commands",
};

/* Inside single quotes of a POSIX shell, or of fish. */
static void put_quoted(const char *text, const char *quote)
{
    putchar('\'');
    for (; *text != '\0'; text++) {
        if (*text == '\'')
            fputs(quote, stdout);
        else
            putchar(*text);
    }
    putchar('\'');
}

/* The top-level commands, separated by spaces. */
static void put_commands(void)
{
    const char *before = "";
    const struct cmd *c;

    for (size_t i = 0; (c = cmd_child(NULL, i)) != NULL; i++) {
        if (c->is_hidden)
            continue;
        printf("%s%s", before, cmd_word(c));
        before = " ";
    }
}

/* Names of the groups, each with a blank before and behind it. */
static void put_groups(void)
{
    const struct cmd *c;

    fputs("    local groups=' ", stdout);
    for (size_t i = 0; (c = cmd_child(NULL, i)) != NULL; i++) {
        if (c->group != NULL)
            printf("%s ", c->name);
    }
    puts("'");
}

/* As a pattern of `case`. */
static void put_pattern(const char *name)
{
    for (; *name != '\0'; name++)
        printf(*name == ' ' ? "\\%c" : "%c", *name);
}

static void put_option_words(const struct opt *o)
{
    for (; o != NULL && o->name != NULL; o++)
        printf(" --%s", o->name);
}

/* "get:-o|get:--output) kind=files ;;" for each option with a value. */
static void put_value_cases(const char *cmd, const struct opt *o)
{
    for (; o != NULL && o->name != NULL; o++) {
        if (o->value == NULL)
            continue;
        fputs("        ", stdout);
        put_pattern(cmd);
        printf(":--%s", o->name);
        if (o->letter != 0) {
            putchar('|');
            put_pattern(cmd);
            printf(":-%c", o->letter);
        }
        printf(") kind=%s ;;\n", kind_words[o->complete]);
    }
}

/* The part that bash and zsh share: sets `kind` and `options` from `cmd` and
 * `prev`. */
static void put_cases(void)
{
    const struct cmd *c;

    puts("    case $cmd in");
    for (size_t i = 0; (c = cmd_nth(i)) != NULL; i++) {
        fputs("        ", stdout);
        put_pattern(c->name);
        if (c->group != NULL)
            printf(") kind=%s-commands; options=\"", c->name);
        else
            printf(") kind=%s; options=\"", kind_words[c->complete]);
        put_option_words(c->options);
        put_option_words(cmd_options);
        puts(" \" ;;");
    }
    puts("    esac\n    case $cmd:$prev in");
    for (size_t i = 0; (c = cmd_nth(i)) != NULL; i++)
        put_value_cases(c->name, c->options);
    put_value_cases("*", cmd_options);
    puts("    esac");
}

/* ---- bash ---- */

/* Before and after what comes from the table. */
static const char bash_name[] =
    "# bash completion for firn; made by `firn completion bash`\n"
    "_firn()\n"
    "{\n";

static const char bash_head[] =
    "    # By blanks only: bash's own words end at the colons of a URL.\n"
    "    local line=${COMP_LINE:0:COMP_POINT} cmd='' kind=commands i\n"
    "    local cur prev options=' --url --node --json --quiet --help --version "
    "'\n"
    "    local -a url=() words=() args=()\n"
    "    read -ra words <<< \"$line\"\n"
    "    [[ $line == *[[:space:]] ]] && words+=('')\n"
    "    cur=${words[-1]} prev=${words[-2]}\n"
    "    for ((i = 1; i < ${#words[@]} - 1; i++)); do\n"
    "        case ${words[i]} in\n"
    "            --url|--node) ((i + 2 < ${#words[@]})) &&\n"
    "                url+=(\"${words[i]}\" \"${words[i + 1]}\"); ((i++)) ;;\n"
    "            --url=*|--node=*) url+=(\"${words[i]}\") ;;\n"
    "            -*) ;;\n"
    "            *) if [[ -z $cmd ]]; then cmd=${words[i]}\n"
    "               elif [[ $groups == *\" $cmd \"* ]]; then cmd+=\" "
    "${words[i]}\"\n"
    "               else args+=(\"${words[i]}\"); fi ;;\n"
    "        esac\n"
    "    done\n";

static const char bash_reply[] =
    "    COMPREPLY=()\n"
    "    if [[ $cur == -* && $prev != -- ]]; then\n"
    "        mapfile -t COMPREPLY < <(compgen -W \"$options\" -- "
    "\"$cur\")\n"
    "        return\n"
    "    fi\n"
    "    case $kind in\n"
    "        nothing) ;;\n"
    "        files)\n"
    "            compopt -o filenames 2> /dev/null\n"
    "            mapfile -t COMPREPLY < <(compgen -f -- \"$cur\") ;;\n"
    "        commands) line='";

static const char bash_tail[] =
    "'\n"
    "            mapfile -t COMPREPLY < <(compgen -W \"$line\" -- \"$cur\")"
    " ;;\n"
    "        shells)\n"
    "            mapfile -t COMPREPLY < <(compgen -W 'bash zsh fish' --"
    " \"$cur\") ;;\n"
    "        *)\n"
    "            line=$(firn \"${url[@]}\" __complete \"$kind\""
    " \"${args[@]}\" \"$cur\" 2> /dev/null)\n"
    "            mapfile -t COMPREPLY < <(compgen -W \"$line\" -- \"$cur\")"
    " ;;\n"
    "    esac\n"
    "    # Readline replaces only what is behind the last colon.\n"
    "    if [[ $cur == *:* && $COMP_WORDBREAKS == *:* ]]; then\n"
    "        COMPREPLY=(\"${COMPREPLY[@]#\"${cur%:*}:\"}\")\n"
    "    fi\n"
    "}\n"
    "complete -F _firn firn\n";

static void print_bash(void)
{
    fputs(bash_name, stdout);
    put_groups();
    fputs(bash_head, stdout);
    put_cases();
    fputs(bash_reply, stdout);
    put_commands();
    fputs(bash_tail, stdout);
}

/* ---- zsh ---- */

static void put_zsh_commands(void)
{
    const struct cmd *c;

    puts("    described=(");
    for (size_t i = 0; (c = cmd_child(NULL, i)) != NULL; i++) {
        char line[160];

        if (c->is_hidden)
            continue;
        snprintf(line, sizeof line, "%s:%s", c->name, c->summary);
        fputs("        ", stdout);
        put_quoted(line, "'\\''");
        putchar('\n');
    }
    puts("    )");
}

static const char zsh_name[] =
    "#compdef firn\n"
    "# zsh completion for firn; made by `firn completion zsh`\n"
    "_firn()\n"
    "{\n";

static const char zsh_head[] =
    "    local cur=$words[CURRENT] prev=$words[CURRENT-1]\n"
    "    local cmd='' kind=commands options='' i\n"
    "    local -a url args described\n"
    "    for ((i = 2; i < CURRENT; i++)); do\n"
    "        case $words[i] in\n"
    "            --url|--node) ((i + 1 < CURRENT)) &&\n"
    "                url+=($words[i] $words[i+1]); ((i++)) ;;\n"
    "            -*) ;;\n"
    "            *) if [[ -z $cmd ]]; then cmd=$words[i]\n"
    "               elif [[ $groups == *\" $cmd \"* ]]; then cmd+=\" "
    "$words[i]\"\n"
    "               else args+=(\"$words[i]\"); fi ;;\n"
    "        esac\n"
    "    done\n"
    "    options=' --url --node --json --quiet --help --version '\n";

static const char zsh_reply[] = "    if [[ $cur == -* && $prev != -- ]]; then\n"
                                "        compadd -- ${=options}\n"
                                "        return\n"
                                "    fi\n";

static const char zsh_tail[] =
    "    case $kind in\n"
    "        nothing) _message 'a value' ;;\n"
    "        files) _files ;;\n"
    "        commands) _describe command described ;;\n"
    "        shells) compadd bash zsh fish ;;\n"
    "        *) compadd -- ${(f)\"$(firn $url __complete $kind $args"
    " \"$cur\" 2> /dev/null)\"} ;;\n"
    "    esac\n"
    "}\n"
    "if [[ $funcstack[1] == _firn ]]; then\n"
    "    _firn \"$@\"\n"
    "else\n"
    "    compdef _firn firn\n"
    "fi\n";

static void print_zsh(void)
{
    fputs(zsh_name, stdout);
    put_groups();
    fputs(zsh_head, stdout);
    put_cases();
    fputs(zsh_reply, stdout);
    put_zsh_commands();
    fputs(zsh_tail, stdout);
}

/* ---- fish ---- */

/* The command or list that fish gets for a kind, after -a. */
static void put_fish_words(enum opt_complete kind)
{
    if (kind == OPT_SHELLS)
        fputs(" -a 'bash zsh fish'", stdout);
    else if (kind == OPT_COMMANDS) {
        fputs(" -a '", stdout);
        put_commands();
        putchar('\'');
    } else if (kind != OPT_NOTHING && kind != OPT_FILES)
        printf(" -a '(__firn_ask %s)'", kind_words[kind]);
}

static void put_fish_options(const char *condition, const struct opt *o)
{
    for (; o != NULL && o->name != NULL; o++) {
        printf("complete -c firn%s -l %s", condition, o->name);
        if (o->letter != 0)
            printf(" -s %c", o->letter);
        if (o->value != NULL)
            fputs(o->complete == OPT_FILES ? " -r -F" : " -x", stdout);
        put_fish_words(o->complete);
        fputs(" -d ", stdout);
        put_quoted(o->help, "\\'");
        putchar('\n');
    }
}

/* Offered where the words before it are those of its group. */
static void put_fish_command(const struct cmd *c)
{
    int group = (int)(cmd_word(c) - c->name);
    char condition[96];

    printf("complete -c firn -n '__firn_at %.*s' -a %s -d ", group, c->name,
           cmd_word(c));
    put_quoted(c->summary, "\\'");
    putchar('\n');
    snprintf(condition, sizeof condition, " -n '__firn_in %s'", c->name);
    put_fish_options(condition, c->options);
    if (c->complete == OPT_NOTHING)
        return;
    printf("complete -c firn%s%s", condition,
           c->complete == OPT_FILES ? " -F" : "");
    put_fish_words(c->complete);
    putchar('\n');
}

static const char fish_head[] =
    "# fish completion for firn; made by `firn completion fish`\n"
    "# The words before the cursor that are no options.\n"
    "function __firn_words\n"
    "    set -l is_value 0\n"
    "    for word in (commandline -opc)[2..]\n"
    "        if test $is_value = 1\n"
    "            set is_value 0\n"
    "        else if contains -- \"$word\" --url --node\n"
    "            set is_value 1\n"
    "        else if not string match -q -- '-*' \"$word\"\n"
    "            echo \"$word\"\n"
    "        end\n"
    "    end\n"
    "end\n"
    "function __firn_at\n"
    "    test (string join ' ' '' (__firn_words)) = (string join ' ' '' "
    "$argv)\n"
    "end\n"
    "function __firn_in\n"
    "    set -l words (__firn_words)\n"
    "    set -l len (count $argv)\n"
    "    test \"$words[1..$len]\" = \"$argv\"\n"
    "end\n"
    "function __firn_ask\n"
    "    set -l words (commandline -opc)\n"
    "    set -l url\n"
    "    for option in --url --node\n"
    "        if set -l i (contains -i -- $option $words)\n"
    "            and test $i -lt (count $words)\n"
    "            set -a url $option $words[(math $i + 1)]\n"
    "        end\n"
    "    end\n"
    "    set -l args (__firn_words)[3..]\n"
    "    firn $url __complete $argv[1] $args (commandline -ct) 2>/dev/null\n"
    "end\n"
    "complete -c firn -f\n";

static void print_fish(void)
{
    const struct cmd *c;

    fputs(fish_head, stdout);
    put_fish_options("", cmd_options);
    for (size_t i = 0; (c = cmd_nth(i)) != NULL; i++)
        put_fish_command(c);
}

/* ---- the command ---- */

static enum err cmd_completion(struct cli *c, const struct opts *o,
                               struct errmsg *em)
{
    const char *shell = opts_arg(o, 0);

    if (strcmp(shell, "bash") == 0)
        print_bash();
    else if (strcmp(shell, "zsh") == 0)
        print_zsh();
    else if (strcmp(shell, "fish") == 0)
        print_fish();
    else {
        err_set(em,
                "completion: no script for \"%s\"; the shells are bash, zsh "
                "and fish",
                shell);
        return ERR_INVALID;
    }
    return ERR_OK;
}

/* ---- firn __complete ---- */

/* firn __complete KIND: what the completion scripts ask for.
 *
 * Shells expand the words they are given, and tags may come from anywhere, so
 * only words of harmless characters are printed. */
enum { MAX_WORDS = 2000 };

struct words {
    const char *kind;
    const char *begun; /* what was typed of the word */
    size_t count;
};

static void print_word(const char *word)
{
    static const char harmless[] = "abcdefghijklmnopqrstuvwxyz"
                                   "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                   "0123456789._/@+-";

    if (*word != '\0' && *word != '-' && word[strspn(word, harmless)] == '\0')
        puts(word);
}

/* "docs-commands": the commands of the group "docs". */
static const struct cmd *find_group(const char *kind)
{
    size_t len = strcspn(kind, "-");
    const struct cmd *c;

    if (strcmp(kind + len, "-commands") != 0)
        return NULL;
    for (size_t i = 0; (c = cmd_child(NULL, i)) != NULL; i++) {
        if (c->group != NULL && strlen(c->name) == len &&
            memcmp(c->name, kind, len) == 0)
            return c->group;
    }
    return NULL;
}

#define EVENT_LINE(name, text) text "\n"

/* Words that need no node. */
static const struct {
    const char *kind, *words;
} fixed[] = {
    {"peer-states", "connected\nconnecting\ndisconnected\ndisconnecting\n"
                    "failed\nclosed\n"},
    {"peer-orders", "id\nname\nscore\nrtt\ngoodput\nsince\n"},
    {"event-types", EVENT_TYPES(EVENT_LINE)},
};

static const char *fixed_words(const char *kind)
{
    for (size_t i = 0; i < sizeof fixed / sizeof *fixed; i++) {
        if (strcmp(fixed[i].kind, kind) == 0)
            return fixed[i].words;
    }
    return NULL;
}

/* Its names and tags; the hash when there are none, or when it was begun. */
static void print_thing(const struct words *w, const json_t *item)
{
    static const char *const keys[] = {"names", "tags"};
    const char *hash = api_str(item, "hash");
    bool has_name = false;
    const json_t *v;
    size_t i;

    for (size_t k = 0; k < sizeof keys / sizeof *keys; k++)
        json_array_foreach(json_object_get(item, keys[k]), i, v)
        {
            if (json_is_string(v))
                print_word(json_string_value(v));
            has_name = true;
        }
    if (!has_name ||
        (*w->begun != '\0' && strncmp(hash, w->begun, strlen(w->begun)) == 0))
        print_word(hash);
}

/* Names of images and versions have only characters that are harmless behind a letter. */
static void print_image(const json_t *image)
{
    const char *name = api_str(image, "name");
    const char *version = api_str(image, "version");
    const json_t *channels = json_object_get(image, "channels"), *v;
    size_t i;

    printf("%s:%s\n", name, version);
    json_array_foreach(channels, i, v)
        printf("%s:%s\n", name, json_string_value(v));
}

static enum err print_item(const json_t *item, void *arg)
{
    struct words *w = arg;
    const char *name = api_str(item, "name");
    struct transfer_view t;

    transfer_read(item, &t);
    if (strcmp(w->kind, "things") == 0)
        print_thing(w, item);
    else if (strcmp(w->kind, "images") == 0)
        print_image(item);
    else if (strcmp(w->kind, "blobs") == 0)
        print_word(t.hash);
    else if (strcmp(w->kind, "transfers") == 0)
        print_word(t.id);
    else if (strcmp(w->kind, "doc-keys") == 0)
        print_word(api_str(item, "key"));
    else
        print_word(name);
    if (strcmp(w->kind, "peers") == 0 ||
        (strcmp(w->kind, "docs") == 0 && *name == '\0'))
        print_word(api_str(item, "id"));
    return ++w->count < MAX_WORDS ? ERR_OK : ERR_LIMIT;
}

/* Where the words are listed. After a document its keys are, as far as they
 * begin like the last word. */
static void list_path(struct path *p, struct words *w, const struct opts *o)
{
    if (strcmp(w->kind, "doc-keys") == 0 && opts_args(o) < 3)
        w->kind = "docs";
    if (strcmp(w->kind, "doc-keys") == 0) {
        doc_path(p, opts_arg(o, 1), "/entries");
        path_query(p, "prefix", opts_arg(o, opts_args(o) - 1));
        return;
    }
    if (strcmp(w->kind, "things") == 0) {
        path_start(p, "/api/v1/blobs");
        path_query(p, "q", *w->begun != '\0' ? w->begun : NULL);
        return;
    }
    path_start(p, "/api/v1/");
    path_segment(p, w->kind);
}

static enum err print_items(struct cli *c, struct words *w,
                            const struct opts *o, struct errmsg *em)
{
    path_auto_t p = {0};
    enum err e;

    list_path(&p, w, o);
    e = pages_walk(c, &p, print_item, w, em);
    return e == ERR_LIMIT ? ERR_OK : e;
}

/* The node's own names are still offered if no member responds. */
static void hint_files(const struct cli *c, const char *begun)
{
    struct words w = {.kind = "files", .begun = begun};
    path_auto_t p = {0};

    path_start(&p, "/api/v1/files");
    path_query(&p, "prefix", *begun != '\0' ? begun : NULL);
    (void)pages_hint(c, &p, print_item, &w);
}

static enum err print_nodes(struct cli *c, struct errmsg *em)
{
    json_t *doc = NULL, *node;
    enum err e = api_call(c, "GET", "/api/v1/nodes", NULL, &doc, em);
    size_t i;

    json_array_foreach(json_object_get(doc, "items"), i, node)
        print_word(api_str(node, "name"));
    json_decref(doc);
    return e;
}

static enum err cmd_complete(struct cli *c, const struct opts *o,
                             struct errmsg *em)
{
    size_t args = opts_args(o);
    struct words w = {.kind = opts_arg(o, 0),
                      .begun = args > 1 ? opts_arg(o, args - 1) : ""};
    const struct cmd *group = find_group(w.kind);
    const char *words = fixed_words(w.kind);
    enum err e = ERR_OK;

    for (; group != NULL && group->name != NULL; group++)
        puts(cmd_word(group));
    if (words != NULL)
        fputs(words, stdout);
    if (words != NULL || group != NULL)
        return ERR_OK;
    if (strcmp(w.kind, "nodes") == 0)
        return print_nodes(c, em);
    if (strcmp(w.kind, "sources") == 0 || strcmp(w.kind, "things") == 0)
        hint_files(c, w.begun);
    if (strcmp(w.kind, "sources") == 0) {
        w.kind = "things";
        e = print_items(c, &w, o, em);
        w.kind = "images";
    }
    return e == ERR_OK ? print_items(c, &w, o, em) : e;
}

/* ---- options and help ---- */

const struct cmd completion_commands[] = {
    {.name = "completion",
     .synopsis = "bash|zsh|fish",
     .summary = "print a completion script for a shell",
     .help =
         "Print the completion script for a shell. The script queries the\n"
         "node for names, hashes and ids.\n"
         "\n"
         "  bash:  source <(firn completion bash)\n"
         "  zsh:   firn completion zsh > \"${fpath[1]}/_firn\"\n"
         "  fish:  firn completion fish > ~/.config/fish/completions/firn.fish",
     .min_args = 1,
     .max_args = 1,
     .complete = OPT_SHELLS,
     .is_local = true,
     .exec = cmd_completion},
    {.name = "__complete",
     .synopsis = "KIND [ARGUMENT]... [WORD]",
     .summary = "print candidates for shell completion",
     .help =
         "KIND is things, sources, blobs, tags, images, transfers, peers,\n"
         "docs, doc-keys, peer-states, peer-orders or event-types. WORD is\n"
         "the prefix that was typed, and the ARGUMENTs are the words before\n"
         "it.",
     .min_args = 1,
     .max_args = CMD_MANY,
     .is_hidden = true,
     .exec = cmd_complete},
    {0},
};
