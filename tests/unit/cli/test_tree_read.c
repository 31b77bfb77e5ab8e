#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "cli/util/opts.h"
#include "cli/util/tree_read.h"
#include "test.h"

/* Each test has a folder of its own, in which it runs. */
static void begin(void)
{
    CHECK(chdir(test_dir()) == 0);
    umask(022);
}

static void put(const char *path, const char *text)
{
    FILE *f = fopen(path, "w");

    CHECK(f != NULL);
    fputs(text, f);
    fclose(f);
}

static char notes[2000];

static void note(void *arg, const char *path, const char *why)
{
    size_t len = strlen(notes);

    (void)arg;
    snprintf(notes + len, sizeof notes - len, "%s: %s\n", path, why);
}

#define PATHS(...) ((const char *const[]){__VA_ARGS__, NULL})

static enum err read_paths(const char *const *paths, struct tree_list *out,
                           struct errmsg *em)
{
    struct tree_read_config config = {.note = note};
    static const struct opt none[] = {{0}};
    struct opts *o;
    size_t len = 0;
    enum err e;

    notes[0] = '\0';
    while (paths[len] != NULL)
        len++;
    CHECK(opts_parse(NULL, none, 0, NULL, false, &o, em) == ERR_OK);
    config.opts = o;
    e = tree_read(paths, len, &config, out, em);
    opts_free(o);
    return e;
}

/* The list as text: "f644 photos/a 3\n", "l photos/l -> a\n". */
static const char *list(const char *const *paths)
{
    static char out[4000];
    struct errmsg em = {0};
    struct tree_list l;
    size_t at = 0;

    if (read_paths(paths, &l, &em) != ERR_OK)
        test_fail(__FILE__, __LINE__, "%s", em.text);
    out[0] = '\0';
    for (size_t i = 0; i < l.len; i++) {
        const struct manifest_entry *e = &l.entries[i];
        size_t left = sizeof out - at;

        if (e->kind == MANIFEST_LINK)
            at += (size_t)snprintf(out + at, left, "l %.*s -> %.*s\n",
                                   (int)e->path.len, (const char *)e->path.ptr,
                                   (int)e->target.len,
                                   (const char *)e->target.ptr);
        else
            at += (size_t)snprintf(
                out + at, left, "%c%o %.*s %llu\n",
                e->kind == MANIFEST_FILE ? 'f' : 'd', e->mode, (int)e->path.len,
                (const char *)e->path.ptr, (unsigned long long)e->size);
        CHECK(access(l.sources[i], F_OK) == 0 || e->kind == MANIFEST_LINK);
    }
    tree_list_clear(&l);
    return out;
}

TEST(tree_read, folder_is_listed_with_its_content)
{
    begin();
    CHECK(mkdir("photos", 0755) == 0 && mkdir("photos/empty", 0755) == 0);
    CHECK(mkdir("photos/b", 0755) == 0 && mkdir("photos/own", 0700) == 0);
    put("photos/b/1", "one");
    put("photos/b.txt", "");
    put("photos/own/x", "x");
    put("photos/caf\xe9", "12");
    put("photos/run", "!");
    CHECK(chmod("photos/run", 04755) == 0);
    CHECK(symlink("b/1", "photos/in") == 0);
    CHECK(symlink("../../etc", "photos/out") == 0);
    CHECK(symlink("..", "photos/up") == 0);
    CHECK_STR(list(PATHS("photos/")), "f644 photos/b/1 3\n"
                                      "f644 photos/b.txt 0\n"
                                      "f644 photos/caf\xe9 2\n"
                                      "d755 photos/empty 0\n"
                                      "l photos/in -> b/1\n"
                                      "l photos/out -> ../../etc\n"
                                      "d700 photos/own 0\n"
                                      "f644 photos/own/x 1\n"
                                      "f755 photos/run 1\n"
                                      "l photos/up -> ..\n");
    CHECK_STR(notes, "");
}

TEST(tree_read, paths_are_named_by_their_last_component)
{
    begin();
    CHECK(mkdir("a", 0755) == 0 && mkdir("a/b", 0755) == 0);
    put("a/b/x", "x");
    put("z", "zz");
    CHECK(symlink("a/b", "link") == 0);
    CHECK_STR(list(PATHS("z", "a/b/x", "./a/b//")), "f644 b/x 1\n"
                                                    "f644 x 1\n"
                                                    "f644 z 2\n");
    /* A link that the user names is followed. */
    CHECK_STR(list(PATHS("link")), "f644 link/x 1\n");
    CHECK(chdir("a/b") == 0);
    CHECK_STR(list(PATHS(".")), "f644 b/x 1\n");
    CHECK_STR(list(PATHS("..")), "f644 a/b/x 1\n");
    CHECK_STR(list(PATHS("../../a")), "f644 a/b/x 1\n");
}

TEST(tree_read, duplicate_name_is_an_error_that_names_both_paths)
{
    struct errmsg em = {0};
    struct tree_list l;

    begin();
    CHECK(mkdir("1", 0755) == 0 && mkdir("2", 0755) == 0);
    put("1/x", "x");
    put("2/x", "x");
    CHECK_ERR(read_paths(PATHS("1/x", "1", "2/x"), &l, &em), ERR_INVALID);
    CHECK(strstr(em.text, "\"1/x\"") != NULL);
    CHECK(strstr(em.text, "\"2/x\"") != NULL);
    CHECK_ERR(read_paths(PATHS("/"), &l, &em), ERR_INVALID);
    CHECK_ERR(read_paths(PATHS("none"), &l, &em), ERR_NOT_FOUND);
    CHECK(strstr(em.text, "none") != NULL);
}

TEST(tree_read, special_files_are_skipped_with_a_note)
{
    struct sockaddr_un addr = {.sun_family = AF_UNIX, .sun_path = "d/sock"};
    int s = socket(AF_UNIX, SOCK_STREAM, 0);
    struct tree_list l;

    begin();
    CHECK(mkdir("d", 0755) == 0 && mkfifo("d/pipe", 0644) == 0);
    CHECK(bind(s, (struct sockaddr *)&addr, sizeof addr) == 0);
    close(s);
    put("d/.x.firn-part", "half");
    CHECK_STR(list(PATHS("d")), "d755 d 0\n");
    CHECK(strstr(notes, "d/pipe: is a pipe\n") != NULL);
    CHECK(strstr(notes, "d/sock: is a socket\n") != NULL);
    CHECK(strstr(notes, "d/.x.firn-part: ") != NULL);
    CHECK_ERR(read_paths(PATHS("d/pipe"), &l, NULL), ERR_NOT_FOUND);
}

TEST(tree_read, only_a_top_level_name_must_lack_control_characters)
{
    struct errmsg em = {0};
    struct tree_list l;

    begin();
    CHECK(mkdir("d", 0755) == 0);
    put("d/a\nb", "");
    CHECK(strstr(list(PATHS("d")), "d/a\nb") != NULL);
    CHECK_ERR(read_paths(PATHS("d", "d/a\nb"), &l, &em), ERR_CONFLICT);
    CHECK(strstr(em.text, "d/a\\x0ab (a top-level name") != NULL);
}

/* Root can read everything, so the test switches to another user. */
TEST(tree_read, unreadable_files_are_all_named)
{
    struct errmsg em = {0};
    struct tree_list l;
    enum err e;

    begin();
    CHECK(chmod(".", 0755) == 0 && mkdir("d", 0755) == 0);
    put("d/a", "");
    put("d/b", "");
    CHECK(mkdir("d/c", 0) == 0 && chmod("d/a", 0) == 0);
    CHECK(geteuid() != 0 || seteuid(65534) == 0);
    e = read_paths(PATHS("d"), &l, &em);
    CHECK(seteuid(getuid()) == 0);
    CHECK_ERR(e, ERR_ACCESS);
    CHECK_STR(em.text, "d/a (Permission denied) and 1 more cannot be read, so "
                       "nothing was stored\nTo continue without them, add "
                       "--skip-unreadable or --exclude PATTERN.");
    CHECK(strstr(notes, "d/a: ") != NULL && strstr(notes, "d/c: ") != NULL);
    CHECK(strstr(notes, "d/b: ") == NULL);
}
