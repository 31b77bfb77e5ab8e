#include "cli/util/uncarried.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/xattr.h>

#include "base/array.h"
#include "cli/util/cli.h"
#include "formats/manifest.h"

#define STICKY_NAMED_MAX 3

struct linked_inode {
    dev_t device;
    ino_t number;
};

static bool starts_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* The other attributes of the namespace `security` are labels that each host assigns itself. */
void uncarried_add_attributes(struct uncarried *u, const char *path)
{
    char names[4096];
    ssize_t len = listxattr(path, names, sizeof names);
    bool has_acl = false, has_other = len < 0 && errno == ERANGE;

    for (const char *name = names; len > 0 && name < names + len;
         name += strlen(name) + 1) {
        if (strcmp(name, "security.capability") == 0)
            u->counts[UNCARRIED_CAPABILITY]++;
        has_acl |= starts_with(name, "system.posix_acl_");
        has_other |=
            starts_with(name, "user.") || starts_with(name, "trusted.");
    }
    u->counts[UNCARRIED_ACL] += has_acl;
    u->counts[UNCARRIED_ATTRIBUTE] += has_other;
}

void uncarried_add(struct uncarried *u, const char *path, const struct stat *st)
{
    u->counts[UNCARRIED_SET_ID] += (st->st_mode & (S_ISUID | S_ISGID)) != 0;
    if (S_ISREG(st->st_mode) && st->st_nlink > 1 &&
        ARRAY_GROW(u->linked, u->len, u->cap) == ERR_OK)
        u->linked[u->len++] = (struct linked_inode){st->st_dev, st->st_ino};
    if (!S_ISDIR(st->st_mode))
        return;
    uncarried_add_attributes(u, path);
    if ((st->st_mode & S_ISVTX) != 0 &&
        ++u->counts[UNCARRIED_STICKY] <= STICKY_NAMED_MAX)
        err_set(&u->sticky, "%s%s%.80s", u->sticky.text,
                *u->sticky.text != '\0' ? ", " : "",
                manifest_show(slice_of_string(path)).text);
}

static int compare_inodes(const void *a, const void *b)
{
    const struct linked_inode *x = a, *y = b;

    if (x->device != y->device)
        return x->device < y->device ? -1 : 1;
    return x->number < y->number ? -1 : x->number > y->number;
}

/* A link from outside the list, as from a backup made with `cp -al`, does not count. */
static size_t count_hard_links(struct uncarried *u)
{
    size_t count = 0;

    if (u->len > 1)
        qsort(u->linked, u->len, sizeof *u->linked, compare_inodes);
    for (size_t i = 1; i < u->len; i++)
        count += compare_inodes(&u->linked[i - 1], &u->linked[i]) == 0;
    return count;
}

void uncarried_note(struct uncarried *u, const struct cli *c)
{
    static const char *const names[UNCARRIED_KINDS][2] = {
        {"hard link", "hard links"},
        {"set-ID bit", "set-ID bits"},
        {"sticky bit", "sticky bits"},
        {"file's capabilities", "files' capabilities"},
        {"ACL", "ACLs"},
        {"entry's extended attributes", "entries' extended attributes"}};
    struct errmsg list = {0};

    u->counts[UNCARRIED_HARD_LINK] = count_hard_links(u);
    for (size_t kind = 0; kind < UNCARRIED_KINDS; kind++)
        if (u->counts[kind] > 0)
            err_set(&list, "%s%s%zu %s", list.text,
                    *list.text != '\0' ? ", " : "", u->counts[kind],
                    names[kind][u->counts[kind] > 1]);
    if (*list.text != '\0')
        cli_note(c, "Receivers will not get: %s.", list.text);
    if (u->counts[UNCARRIED_STICKY] > 0)
        cli_note(c,
                 "Without the sticky bit, users can delete each other's files "
                 "in %s%s.",
                 u->sticky.text,
                 u->counts[UNCARRIED_STICKY] > STICKY_NAMED_MAX ? " and others"
                                                                : "");
}

void uncarried_clear(struct uncarried *u)
{
    free(u->linked);
    *u = (struct uncarried){0};
}
