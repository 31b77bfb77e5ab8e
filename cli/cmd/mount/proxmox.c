/* Proxmox VE deactivates a storage that takes two seconds to respond, and calls stat() for each
 * file of a listing. This layout therefore responds from a copy of the list of images. An operation
 * refreshes the copy, but uses the previous one if the node is down or slow.
 *
 * The node lists images without its peers, whereas a request for one unknown version would query
 * the Raft leader for a channel of that name. */
#include "cli/cmd/mount/proxmox.h"

#include <assert.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>

#include "base/clock.h"

#define WAIT_MS 1000 /* operations wait only for this first part of a refresh */
#define FRESH_MS                                                               \
    1000 /* after a refresh, the lookup of a known file needs no other */
#define IMAGES_MAX 200000
#define PAGE_LIMIT "1000"
#define ESCAPED_SIZE (3 * FS_NAME_SIZE)

/* A tree maps the name of each directory to an object for fs_reply_listing(). The root is "". */
struct proxmox {
    json_t *fixed; /* the tree of the directories that contain no files */
    json_t *files; /* the tree of the others; NULL if `errnum` is set */
    int errnum;
    uint64_t fresh_until_ms;

    struct fs_request refresh;
    json_t *next_files; /* NULL unless a refresh is running */
    size_t images;      /* the number that the refresh has received */
    char previous[2 * FS_NAME_SIZE]; /* "NAME:VERSION" of the latest of them */
    uint64_t wait_until_ms;
    struct list waiters;
};

/* An operation that waits for a refresh. */
struct proxmox_waiter {
    struct fs_request request;
    struct list node; /* in proxmox.waiters */
    fuse_ino_t dir;
    char name[NAME_MAX + 1]; /* of a lookup; "" for an opendir */
};

/* ---- file names ---- */

struct proxmox_type {
    const char *type; /* the field `archive` of an image, or else `format` */
    const char *dir, *extension;
};

/* Proxmox VE chooses the format of a disk and the decompressor of a template by the extension. */
static const struct proxmox_type types[] = {
    {"qcow2", "import", "qcow2"},
    {"raw", "import", "raw"},
    {"vmdk", "import", "vmdk"},
    {"ova", "import", "ova"},
    {"iso", "iso", "iso"},
    {"tar", "cache", "tar"},
    {"gzip", "cache", "tar.gz"},
    {"xz", "cache", "tar.xz"},
    {"zstd", "cache", "tar.zst"},
    {"bzip2", "cache", "tar.bz2"},
    {0},
};

/* Returns NULL for an image that Proxmox VE cannot use. */
static const struct proxmox_type *find_type(const json_t *image)
{
    const char *archive = api_str(image, "archive");
    const char *type = *archive != '\0' ? archive : api_str(image, "format");

    for (const struct proxmox_type *t = types; t->type != NULL; t++) {
        if (strcmp(t->type, type) == 0)
            return t;
    }
    return NULL;
}

static void escape_word(const char *word, const char *reserved,
                        char out[static ESCAPED_SIZE])
{
    assert(strlen(word) < FS_NAME_SIZE);
    for (; *word != '\0'; word++) {
        if (strchr(reserved, *word) != NULL)
            out += snprintf(out, sizeof "+00", "+%02x", (unsigned char)*word);
        else
            *out++ = *word;
    }
    *out = '\0';
}

/* Proxmox VE accepts letters, digits and ". _ - + =", but takes "=" in the name of a VM's drive
 * for an option. No character is left as a separator, so the first "_" ends the name, and "+"
 * starts a hexadecimal code. Returns false if the result is too long for a file name. */
static bool make_file_name(const json_t *image, const char *extension,
                           char out[static NAME_MAX + 1])
{
    char name[ESCAPED_SIZE], version[ESCAPED_SIZE];

    escape_word(api_str(image, "name"), "+~_", name);
    escape_word(api_str(image, "version"), "+~", version);
    return snprintf(out, NAME_MAX + 1, "%s_%s.%s", name, version, extension) <=
           NAME_MAX;
}

/* ---- refreshing the list ---- */

/* Of conflicting entries, the winning one comes first. Returns an error number. */
static int add_image(struct proxmox *p, json_t *image)
{
    static const char *const fields[] = {
        "name", "version", "hash", "size", "allocated_size", "added", NULL};
    const struct proxmox_type *type = find_type(image);
    char id[sizeof p->previous], name[NAME_MAX + 1];
    json_t *file;

    if (!fs_is_valid_image(image) || ++p->images > IMAGES_MAX)
        return request_reject(&p->refresh);
    snprintf(id, sizeof id, "%s:%s", api_str(image, "name"),
             api_str(image, "version"));
    if (strcmp(id, p->previous) == 0)
        return 0;
    memcpy(p->previous, id, sizeof id);
    if (type == NULL || !make_file_name(image, type->extension, name))
        return 0;
    file = json_object();
    if (json_object_set_new(json_object_get(p->next_files, type->dir), name,
                            file) != 0)
        return ENOMEM;
    for (const char *const *field = fields; *field != NULL; field++) {
        json_t *value = json_object_get(image, *field);

        if (value != NULL && json_object_set(file, *field, value) != 0)
            return ENOMEM;
    }
    return 0;
}

static void request_page(struct proxmox *p, const char *cursor)
{
    struct path *path = &p->refresh.path;

    path_clear(path);
    path_start(path, "/api/v1/images");
    path_query(path, "limit", PAGE_LIMIT);
    path_query(path, "cursor", cursor);
    request_send(&p->refresh, 0);
}

/* The previous list outlasts an outage of the node, but not a refusal. */
static void finish_refresh(struct proxmox *p, int errnum)
{
    if (errnum != EHOSTDOWN || p->files == NULL) {
        json_decref(p->files);
        p->files = errnum == 0 ? json_incref(p->next_files) : NULL;
        p->errnum = errnum;
    }
    json_decref(p->next_files);
    p->next_files = NULL;
    p->fresh_until_ms = clock_mono_ms() + FRESH_MS;
    request_clear(&p->refresh);
    LIST_FOREACH (it, tmp, &p->waiters)
        request_wake(&LIST_ENTRY(it, struct proxmox_waiter, node)->request);
}

static void on_page(struct fs_request *r, int errnum)
{
    struct proxmox *p = LIST_ENTRY(r, struct proxmox, refresh);
    json_auto_t *page = errnum == 0 ? request_parse(r) : NULL;
    const json_t *items = json_object_get(page, "items");

    if (errnum == 0 && !json_is_array(items))
        errnum = request_reject(r);
    for (size_t i = 0; i < json_array_size(items) && errnum == 0; i++)
        errnum = add_image(p, json_array_get(items, i));
    if (errnum == 0 && *api_str(page, "next") != '\0')
        request_page(p, api_str(page, "next"));
    else
        finish_refresh(p, errnum);
}

/* Returns false if memory runs out. */
static bool start_refresh(struct fs *fs)
{
    struct proxmox *p = fs->proxmox;

    if (p->next_files != NULL)
        return true;
    p->next_files = json_pack("{s:{}, s:{}, s:{}}", "import", "iso", "cache");
    if (p->next_files == NULL)
        return false;
    p->images = 0;
    p->previous[0] = '\0';
    p->wait_until_ms = clock_mono_ms() + WAIT_MS;
    request_init(&p->refresh, fs->requests, NULL, fs_name_timeout_ms(fs),
                 on_page);
    p->refresh.is_optional = true;
    request_page(p, NULL);
    return true;
}

/* ---- operations ---- */

/* `name` is as in struct proxmox_waiter. */
static void reply_from(const json_t *tree, fuse_req_t req, fuse_ino_t dir,
                       const char *name)
{
    json_t *entries = json_object_get(tree, fs_inode_get(req, dir)->name);
    const json_t *entry = json_object_get(entries, name);

    if (*name == '\0')
        fs_reply_listing(req, dir, entries);
    else if (entry != NULL)
        fs_reply_entry(req, name, entry);
    else
        fuse_reply_err(req, ENOENT);
}

static void on_waited(struct fs_request *r, int errnum)
{
    struct proxmox_waiter *w = LIST_ENTRY(r, struct proxmox_waiter, request);
    const struct fs *fs = fuse_req_userdata(r->req);

    /* A signal only shortens the wait, because programs do not expect EINTR from stat(). */
    if (errnum == EHOSTDOWN || errnum == EINTR)
        errnum = fs->proxmox->errnum;
    if (errnum == 0)
        reply_from(fs->proxmox->files, r->req, w->dir, w->name);
    else
        fuse_reply_err(r->req, errnum);
    list_remove(&w->node);
    request_clear(r);
    free(w);
}

static void wait_for_refresh(fuse_req_t req, fuse_ino_t dir, const char *name)
{
    struct fs *fs = fuse_req_userdata(req);
    struct proxmox *p = fs->proxmox;
    struct proxmox_waiter *w = start_refresh(fs) ? calloc(1, sizeof *w) : NULL;
    uint64_t now = clock_mono_ms();

    if (w == NULL) {
        fuse_reply_err(req, ENOMEM);
        return;
    }
    w->dir = dir;
    snprintf(w->name, sizeof w->name, "%s", name);
    list_push_back(&p->waiters, &w->node);
    request_init(&w->request, fs->requests, req,
                 p->wait_until_ms > now ? p->wait_until_ms - now : 0,
                 on_waited);
    request_sleep(&w->request);
}

/* A listing or an unknown name always refreshes the list, so a new version is visible at once. */
static void proxmox_lookup(fuse_req_t req, fuse_ino_t dir, const char *name)
{
    const struct fs *fs = fuse_req_userdata(req);
    const struct proxmox *p = fs->proxmox;
    const char *dir_name = fs_inode_get(req, dir)->name;

    if (strlen(name) > NAME_MAX)
        fuse_reply_err(req, ENAMETOOLONG);
    else if (json_object_get(p->fixed, dir_name) != NULL)
        reply_from(p->fixed, req, dir, name);
    else if (clock_mono_ms() < p->fresh_until_ms &&
             json_object_get(json_object_get(p->files, dir_name), name) != NULL)
        reply_from(p->files, req, dir, name);
    else
        wait_for_refresh(req, dir, name);
}

static void proxmox_opendir(fuse_req_t req, fuse_ino_t dir,
                            struct fuse_file_info *fi)
{
    proxmox_lookup(req, dir, "");
}

/* Proxmox VE takes a total of zero for an inactive storage. The files occupy no space in this file
 * system, so it reports a nominal size, and no use that could raise an alert. */
static void proxmox_statfs(fuse_req_t req, fuse_ino_t ino)
{
    fuse_reply_statfs(req, &(const struct statvfs){.f_bsize = 4096,
                                                   .f_frsize = 4096,
                                                   .f_blocks = 256,
                                                   .f_bfree = 256,
                                                   .f_bavail = 256,
                                                   .f_namemax = NAME_MAX});
}

enum err proxmox_start(struct fs *fs, struct fuse_lowlevel_ops *ops)
{
    struct proxmox *p = calloc(1, sizeof *p);

    if (p == NULL)
        return ERR_NOMEM;
    fs->proxmox = p;
    list_init(&p->waiters);
    p->errnum = EHOSTDOWN;
    p->fixed = json_pack("{s:{s:n, s:n}, s:{s:n, s:n}}", "", "import",
                         "template", "template", "iso", "cache");
    ops->lookup = proxmox_lookup;
    ops->opendir = proxmox_opendir;
    ops->statfs = proxmox_statfs;
    return p->fixed != NULL && start_refresh(fs) ? ERR_OK : ERR_NOMEM;
}

void proxmox_stop(struct fs *fs)
{
    struct proxmox *p = fs->proxmox;

    if (p == NULL)
        return;
    assert(list_is_empty(&p->waiters));
    request_clear(&p->refresh);
    json_decref(p->next_files);
    json_decref(p->files);
    json_decref(p->fixed);
    free(p);
    fs->proxmox = NULL;
}
