#include "cli/cmd/configs/follow_stage.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "cli/cmd/configs/follow_copy.h"
#include "cli/cmd/configs/follow_inventory.h"
#include "cli/cmd/configs/follow_node.h"
#include "cli/cmd/configs/follow_target.h"
#include "cli/util/human.h"
#include "formats/file_tree.h"

/* cron, sudo and sshd ignore files that others can write. */
#define MODE_MASK 022u
#define XATTR_MAX 4096
/* A clone flushes its source and commits metadata, which costs more than copying a small file. */
#define CLONE_MIN_BYTES 65536

struct stager {
    const struct target *target;
    const struct revision *revision;
    const json_t *present;
    struct stat top; /* of the path; zeroed if it does not exist */
    bool shares_files;
    const struct follow_copy *copy;
    struct tree_writer writer;
    size_t fetched;
    atomic_flag has_fault;
    struct errmsg fault; /* the first entry that was left out */
};

/* ---- the files ---- */

static void note_fault(void *arg, const char *path, const char *why)
{
    struct stager *s = arg;

    if (!atomic_flag_test_and_set(&s->has_fault))
        err_set(&s->fault, "%.200s cannot be written: %s.", path, why);
}

/* Two entries with one path, as a file system without case has them, are different. */
static enum err compare_entry(void *arg, size_t i, int fd, bool *is_same_out,
                              struct errmsg *em)
{
    (void)arg, (void)i, (void)fd, (void)em;
    *is_same_out = false;
    return ERR_OK;
}

static int open_present(const struct stager *s, size_t i,
                        char path[static 2 * PATH_MAX])
{
    const struct revision *r = s->revision;
    const struct slice *name = &r->list.entries[i].path;

    snprintf(path, 2 * PATH_MAX, "%s%s%.*s", s->target->path,
             r->is_file ? "" : "/", r->is_file ? 0 : (int)name->len,
             (const char *)name->ptr);
    return open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
}

static enum err copy_present(void *arg, size_t i, int fd, struct errmsg *em)
{
    const struct stager *s = arg;
    const struct revision *r = s->revision;
    char path[2 * PATH_MAX], hash[HASH_TEXT_SIZE];
    bool is_cloned;
    uint64_t size;
    enum err e;
    int from;

    from = open_present(s, i, path);
    if (from < 0)
        return follow_fail_errno(path, em);
    is_cloned = r->list.entries[i].size >= CLONE_MIN_BYTES &&
                ioctl(fd, FICLONE, from) == 0;
    e = file_hash(from, is_cloned ? -1 : fd, hash, &size);
    close(from);
    return e == ERR_OK && strcmp(hash, r->list.blobs[i].hash) != 0
               ? ERR_MISMATCH
               : e;
}

/* A link must equal a new copy in all but its times, because setting its mode or owner would modify
 * the present revision. A file with another link could be modified from outside the path.
 *
 * The descriptor is checked and linked, not the name. The owner of the path could otherwise swap a
 * folder for a symbolic link in between, and set_top() would give that user somebody else's file. */
static bool link_present(struct stager *s, struct tree_cursor *cursor, size_t i)
{
    char path[2 * PATH_MAX];
    int fd = open_present(s, i, path);
    struct stat st;
    bool is_linked =
        fd >= 0 && fstat(fd, &st) == 0 &&
        st.st_mode == (S_IFREG | s->revision->list.entries[i].mode) &&
        st.st_uid == s->top.st_uid && st.st_gid == s->top.st_gid &&
        st.st_nlink == 1 && flistxattr(fd, NULL, 0) <= 0 &&
        tree_writer_link(&s->writer, cursor, i, fd);

    if (fd >= 0)
        close(fd);
    return is_linked;
}

/* A file whose copy fails remains wanted, and is downloaded. */
static void reuse_unchanged(struct stager *s)
{
    const struct revision *r = s->revision;
    struct tree_cursor cursor = {0};
    struct errmsg ignored = {0};
    /* Only a new file inherits a default ACL or a label. */
    bool may_link = s->shares_files && !r->is_file &&
                    llistxattr(s->target->content, NULL, 0) <= 0;

    for (size_t i = 0; i < r->list.len && !interrupt_seen(); i++)
        if (tree_writer_wants(&s->writer, i) &&
            inventory_has_entry(s->present, &r->list, r->is_file, i) &&
            !(may_link && link_present(s, &cursor, i)))
            (void)!tree_writer_fetch_at(&s->writer, &cursor, i, s, &ignored);
    tree_cursor_clear(&cursor);
}

static enum err extract_file(void *arg, size_t i, int fd, struct errmsg *em)
{
    const struct stager *s = arg;

    return copy_extract(s->copy, i, s->revision->list.entries[i].size, fd)
               ? ERR_OK
               : follow_fail_errno(s->target->work, em);
}

static enum err extract_wanted(struct stager *s, struct errmsg *em)
{
    enum err e = ERR_OK;

    s->writer.config.fetch = extract_file;
    for (size_t i = 0; e == ERR_OK && i < s->revision->list.len; i++)
        if (tree_writer_wants(&s->writer, i))
            e = tree_writer_fetch(&s->writer, i, s, em);
    return e;
}

/* This check keeps a retry from filling the disk again. */
static enum err check_free_space(const struct stager *s, struct errmsg *em)
{
    const struct file_list *list = &s->revision->list;
    uint64_t need = 0, free_bytes = tree_free_bytes(s->writer.root);
    char need_text[HUMAN_SIZE], free_text[HUMAN_SIZE];

    for (size_t i = 0; i < list->len; i++)
        if (list->blobs[i].space != TREE_SIZE_UNKNOWN)
            need += list->blobs[i].space;
    if (need <= free_bytes)
        return ERR_OK;
    human_size(need, need_text);
    human_size(free_bytes, free_text);
    err_set(em,
            "The disk of %s is full: the revision needs %s, and %s are free.",
            s->target->path, need_text, free_text);
    return ERR_NO_SPACE;
}

/* The writer would refuse the same, but only after the download. */
static enum err check_links(const struct file_list *list, struct errmsg *em)
{
    for (size_t i = 0; i < list->len; i++) {
        const struct manifest_entry *link = &list->entries[i];

        if (link->kind != MANIFEST_LINK || manifest_link_fault(link) == NULL)
            continue;
        err_set(em,
                "%.*s cannot be written: %s. Start the follower with --links "
                "to allow links that leave the folder.",
                link->path.len < 200 ? (int)link->path.len : 200,
                (const char *)link->path.ptr, manifest_link_fault(link));
        return ERR_CONFLICT;
    }
    return ERR_OK;
}

static enum err write_entries(struct cli *c, struct stager *s,
                              struct tree_config *config, struct errmsg *em)
{
    enum err e = tree_writer_open(&s->writer, config, em);

    if (e != ERR_OK)
        return e;
    e = check_free_space(s, em);
    if (e == ERR_OK && s->fault.text[0] == '\0') {
        reuse_unchanged(s);
        e = s->copy != NULL ? extract_wanted(s, em)
                            : revision_download(c, s->revision, &s->writer,
                                                &s->fetched, em);
    }
    if (e == ERR_OK)
        e = tree_writer_finish(&s->writer, em);
    tree_writer_close(&s->writer);
    if (e != ERR_OK || s->fault.text[0] == '\0')
        return e;
    *em = s->fault;
    return ERR_CONFLICT;
}

static enum err verify_content(const struct stager *s, struct errmsg *em)
{
    json_auto_t *known = json_pack("[O]", s->revision->files), *found = NULL;
    enum err e = known != NULL
                     ? inventory_scan(s->target->content, known, &found, em)
                     : ERR_NOMEM;

    if (e == ERR_OK && !json_equal(found, s->revision->files)) {
        err_set(em, "The downloaded files do not match their hashes.");
        e = ERR_MISMATCH;
    }
    return e;
}

/* ---- owner, mode and labels ---- */

/* Other attributes, such as capabilities, must not pass to a publisher's content. A refusal is
 * ignored, because not every file system and user can set them. */
static void copy_attributes(const struct target *t)
{
    static const char *const names[] = {"system.posix_acl_access",
                                        "system.posix_acl_default",
                                        "security.selinux"};
    char value[XATTR_MAX];

    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        ssize_t len = lgetxattr(t->path, names[i], value, sizeof value);

        if (len > 0)
            (void)lsetxattr(t->content, names[i], value, (size_t)len, 0);
        else if (errno == ENODATA && strncmp(names[i], "system.", 7) == 0)
            (void)lremovexattr(t->content, names[i]);
    }
}

/* A local mode takes precedence, but does not open to all users what the publisher has closed. */
static unsigned combine_modes(unsigned published, unsigned local)
{
    if (local == 0)
        return published;
    return (published & S_IRWXO) != 0 ? local : local & ~(unsigned)S_IRWXO;
}

/* Returns the mode that the path had before the first revision, or was given later; 0: none. */
static unsigned find_local_mode(const struct target *t, bool is_file,
                                const struct stat *old)
{
    unsigned published = (unsigned)api_u64(t->record, "mode", 0);
    unsigned local = (unsigned)api_u64(t->record, "local_mode", 0);
    unsigned mode = old->st_mode & (is_file ? 0777 : 03777);

    if (is_file ? !S_ISREG(old->st_mode) : !S_ISDIR(old->st_mode))
        return 0;
    return mode == combine_modes(published, local) ? local : mode;
}

static enum err set_top(const struct target *t, struct revision *r,
                        const struct stat *old, struct errmsg *em)
{
    struct stat top = {0};
    enum err e = ERR_OK;
    int fd;

    if (r->is_file)
        r->mode = r->list.entries[0].mode;
    r->local_mode = find_local_mode(t, r->is_file, old);
    if (r->is_file && S_ISREG(old->st_mode))
        copy_attributes(t);
    if (old->st_mode != 0 &&
        (old->st_uid != geteuid() || old->st_gid != getegid()))
        e = inventory_chown(t->content, old->st_uid, old->st_gid, em);
    /* An entry that still has the ids of the previous revision follows the path. */
    if (e == ERR_OK && !r->is_file && S_ISDIR(old->st_mode))
        e = inventory_copy_owners(t->path, t->content, r->files,
                                  (uid_t)api_u64(t->record, "owner", (uid_t)-1),
                                  (gid_t)api_u64(t->record, "group", (gid_t)-1),
                                  em);
    if (e != ERR_OK)
        return e;
    fd = open(t->content, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0 || fchmod(fd, combine_modes(r->mode, r->local_mode)) != 0 ||
        fsync(fd) != 0 || fstat(fd, &top) != 0)
        e = follow_fail_errno(t->content, em);
    r->owner = top.st_uid;
    r->group = top.st_gid;
    if (fd >= 0)
        close(fd);
    return e;
}

enum err stage_revision(struct cli *c, const struct target *t,
                        struct revision *r, const json_t *present,
                        struct stage_options options, size_t *fetched,
                        struct errmsg *em)
{
    struct stager s = {.target = t,
                       .revision = r,
                       .present = present,
                       .shares_files = options.shares_files,
                       .copy = options.copy,
                       .has_fault = ATOMIC_FLAG_INIT};
    struct tree_config config = {.target = t->content,
                                 .entries = r->list.entries,
                                 .len = r->list.len,
                                 .mode_mask = MODE_MASK,
                                 .allows_outside_links = options.allows_links,
                                 .fetch = copy_present,
                                 .compare = compare_entry,
                                 .note = note_fault,
                                 .arg = &s};
    const char *name = strrchr(t->content, '/') + 1;
    struct manifest_entry file;
    char parent[PATH_MAX];
    enum err e = options.allows_links ? ERR_OK : check_links(&r->list, em);

    if (e != ERR_OK)
        return e;
    /* The follower must be able to read its files, and to delete them later. */
    for (size_t i = 0; i < config.len; i++) {
        struct manifest_entry *entry = &config.entries[i];

        entry->mode = (entry->mode & ~MODE_MASK) |
                      (entry->kind == MANIFEST_FOLDER ? S_IRWXU : S_IRUSR);
    }
    if (lstat(t->path, &s.top) != 0)
        s.top = (struct stat){0};
    if (r->is_file) {
        file = r->list.entries[0];
        file.path = slice_of_string(name);
        snprintf(parent, sizeof parent, "%.*s", (int)(name - t->content),
                 t->content);
        config.target = parent;
        config.entries = &file;
    } else if (mkdir(t->content, 0700) != 0) {
        return follow_fail_errno(t->work, em);
    } else if (S_ISDIR(s.top.st_mode)) {
        /* The files inherit the default ACL and the label. */
        copy_attributes(t);
    }
    e = write_entries(c, &s, &config, em);
    if (e == ERR_OK)
        e = verify_content(&s, em);
    *fetched = s.fetched;
    return e == ERR_OK ? set_top(t, r, &s.top, em) : e;
}
