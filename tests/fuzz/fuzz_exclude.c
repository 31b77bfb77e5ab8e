/* links: firn_cli */
/* The first line is a path, and the rest is a list for --exclude, of rsync and of Git. A refusal
 * has a message, a receiver protects what a sender skips, and simple patterns match as in fnmatch(). */
#include <fnmatch.h>

#include "cli/util/exclude.h"
#include "cli/util/wildcard.h"
#include "fuzz.h"

static void check_path(struct exclude_list *l, const char *source,
                       bool is_folder)
{
    struct exclude_path path = {.source = source, .is_folder = is_folder};
    bool is_skipped = exclude_matches(l, &path);
    const char *slash = strchr(source, '/');

    path.targets = (const char *const[]){".", NULL};
    REQUIRE(exclude_matches(l, &path) || !is_skipped);
    path.targets = NULL;
    path.name_at = slash != NULL ? (size_t)(slash + 1 - source) : 0;
    (void)exclude_matches(l, &path);
}

static void check_file(const char *name, struct slice text, const char *path)
{
    struct exclude_list l = {0};
    struct errmsg em = {0};

    if (exclude_add_file(&l, name, text, &em) != ERR_OK)
        REQUIRE(*em.text != '\0');
    check_path(&l, path, true);
    check_path(&l, path, false);
    exclude_clear(&l);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct slice input = {data, len};
    char *text = fuzz_string(input), *list = text;
    const char *path = strsep(&list, "\n");
    struct exclude_list l = {0};
    struct errmsg em = {0};

    if (list != NULL && strlen(path) <= WILDCARD_PATH_MAX) {
        check_file("list", fuzz_after(input, strlen(path) + 1), path);
        check_file(".gitignore", fuzz_after(input, strlen(path) + 1), path);
        if (exclude_add_option(&l, list, &em) != ERR_OK)
            REQUIRE(*em.text != '\0');
        check_path(&l, path, false);
    }
    for (size_t i = 0; i < l.len; i++) {
        const char *pattern = l.rules[i].pattern;

        if (strstr(pattern, "**") == NULL && strpbrk(pattern, "[\\") == NULL)
            REQUIRE(
                wildcard_matches(pattern, path, (struct wildcard_mode){0}) ==
                (fnmatch(pattern, path, FNM_PATHNAME) == 0));
    }
    exclude_clear(&l);
    free(text);
    return 0;
}
