#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/util/exclude.h"
#include "test.h"

#define COUNT(array) (sizeof(array) / sizeof *(array))
#define PICK(array) (array)[(size_t)rand_r(&seed) % COUNT(array)]
#define LISTS 500

static bool skips(const char *pattern, const char *parent, const char *path)
{
    char source[1000];
    struct exclude_path p = {.source = source, .name_at = strlen(parent)};
    struct exclude_list l = {0};
    bool is_match;

    snprintf(source, sizeof source, "%s%s", parent, path);
    CHECK_OK(exclude_add_option(&l, pattern, &(struct errmsg){0}));
    is_match = exclude_matches(&l, &p);
    exclude_clear(&l);
    return is_match;
}

TEST(exclude, double_asterisk_stays_inside_the_source)
{
    const char *patterns[] = {"build/**", "build/**/*.json", "**/build/**",
                              "/build/**", "**build**"};
    const char *parents[] = {"", "/build/", "/ci/build/", "/build/team/",
                             "ci/build/team/"};

    for (size_t i = 0; i < COUNT(patterns); i++)
        for (size_t j = 0; j < COUNT(parents); j++) {
            CHECK(!skips(patterns[i], parents[j], "web/a.json"));
            CHECK(skips(patterns[i], parents[j], "web/build/a.json"));
        }
}

TEST(exclude, a_pattern_may_spell_out_the_local_path)
{
    CHECK(skips("/srv/web/**/*.key", "/srv/", "web/a/b.key"));
    CHECK(skips("/srv/www/**/*.key", "/srv/www/", "web/a/b.key"));
    CHECK(skips("/srv/**/*.key", "/srv/", "web/a/b.key"));
    CHECK(skips("/srv/**/keys/**", "/srv/www/", "web/keys/b"));
    CHECK(skips("src/**/*.key", "src/", "web/a/b.key"));
    CHECK(skips("**/www/web/a", "/srv/www/", "web/a"));
    CHECK(skips("certs/**", "/etc/certs/live/", "b.key"));
}

/* A backtracking matcher would never finish. */
TEST(exclude, many_wildcards_terminate)
{
    char pattern[200] = "", path[900] = "b";

    for (size_t i = 0; i < 160; i++)
        pattern[i] = "**a/"[i % 4];
    pattern[160] = 'b';
    for (size_t i = 1; i <= 800; i++)
        path[i] = "a/"[i % 2];
    CHECK(!skips(pattern, "", path));
    path[800] = 'b';
    CHECK(skips(pattern, "", path));
}

/* ---- the comparison with rsync ---- */

static bool succeeds(char *script)
{
    char *argv[] = {(char[]){"sh"}, (char[]){"-ec"}, script, NULL};
    int status;
    pid_t pid;

    CHECK(posix_spawnp(&pid, "sh", NULL, NULL, argv, environ) == 0);
    CHECK(waitpid(pid, &status, 0) == pid);
    return status == 0;
}

static void run_shell(char *script)
{
    CHECK(succeeds(script));
}

static void write_rule(FILE *f)
{
    static unsigned seed = 1;
    const char *signs[] = {"", "", "- ", "- ", "+ ", "+ "},
               *slashes[] = {"", "", "", "/"};
    const char *parts[] = {
        "a",   "a",  "b",  "b",    "up",    ".env",   "x.key",        "c d",
        "*",   "*",  "**", "**",   "***",   "?",      "*.key",        "**.key",
        "a**", "u*", ".*", "[ab]", "[!a]*", "[a-c]*", "[[:alpha:]]?", "**b**"};
    const char *odd[] = {"!",  "",     "# a", "; b", "+ */", "- *", "-a",
                         "!a", "P up", "up ", "./a", "[a",   "\\a", "-! a"};

    if (rand_r(&seed) % 16 == 0) {
        fprintf(f, "%s\n", PICK(odd));
        return;
    }
    fputs(PICK(signs), f);
    fputs(PICK(slashes), f);
    for (int left = rand_r(&seed) % 3; left >= 0; left--) {
        fputs(PICK(parts), f);
        fputs(left > 0 ? "/" : PICK(slashes), f);
    }
    fputs(rand_r(&seed) % 8 == 0 ? "\r\n" : "\n", f);
}

static char *read_text(const char *folder, int number)
{
    char path[32], *text;
    uint8_t *bytes;
    size_t len;

    snprintf(path, sizeof path, "%s/%d", folder, number);
    bytes = test_read_file(path, &len);
    text = strndup((const char *)bytes, len);
    free(bytes);
    CHECK(text != NULL);
    return text;
}

/* `path` ends with a slash if it is a folder. */
static bool selects(struct exclude_list *l, const char *path)
{
    for (int i = 0; path[i] != '\0'; i++) {
        char source[64];
        struct exclude_path p = {.source = source, .is_folder = path[i] == '/'};

        if (!p.is_folder && path[i + 1] != '\0')
            continue;
        snprintf(source, sizeof source, "site/%.*s", i + !p.is_folder, path);
        if (exclude_matches(l, &p))
            return false;
    }
    return true;
}

/* List 0 is empty, so its result has all paths. */
static void compare_with_rsync(struct exclude_list *l, int number,
                               const char *rules)
{
    char *all = read_text("out", 0), *rest = all,
         *theirs = read_text("out", number);
    size_t paths = 0;

    while (rest != NULL) {
        const char *line = strsep(&rest, "\n");
        char wanted[64];

        if (*line != '>' || strcmp(line, ">./") == 0)
            continue;
        paths++;
        snprintf(wanted, sizeof wanted, "%s\n", line);
        if (selects(l, line + 1) != (strstr(theirs, wanted) != NULL))
            test_fail(__FILE__, __LINE__, "%s differs with:\n%s", line + 1,
                      rules);
    }
    CHECK(paths > 30);
    free(all);
    free(theirs);
}

TEST(exclude, generated_files_select_the_same_paths_as_rsync)
{
    int refused = 0;

    if (!succeeds((char[]){"command -v rsync >/dev/null"}))
        test_skip("not installed: rsync");
    CHECK(chdir(test_dir()) == 0);
    run_shell((char[]){
        "mkdir lists out site; cd site; "
        "for d in . a b up a/a a/b a/b/up b/a up/b; do mkdir -p $d; "
        ": >$d/.env; : >$d/x.key; : >\"$d/c d\"; done; : >b/up; : >up/a"});
    for (int i = 0; i <= LISTS; i++) {
        char path[32];
        FILE *f;

        snprintf(path, sizeof path, "lists/%d", i);
        f = fopen(path, "w");
        CHECK(f != NULL);
        for (int j = 0; i > 0 && j <= i % 6; j++)
            write_rule(f);
        fclose(f);
    }
    /* rsync sleeps for most of its time. Unlike Firn, it needs the trailing spaces removed. */
    run_shell((char[]){
        "ls lists | xargs -P 8 -I @ sh -c 'sed \"s/ *$//\" lists/@ | rsync -rn "
        "--out-format=\">%n\" --exclude-from=- site/ copy >out/@'"});
    for (int i = 1; i <= LISTS; i++) {
        char *rules = read_text("lists", i);
        struct exclude_list l = {0};

        if (exclude_add_file(&l, "list", slice_of_string(rules),
                             &(struct errmsg){0}) == ERR_OK)
            compare_with_rsync(&l, i, rules);
        else
            refused++;
        exclude_clear(&l);
        free(rules);
    }
    printf("%d of %d files were refused\n", refused, LISTS);
    CHECK(refused > 0 && refused < LISTS / 5);
}
