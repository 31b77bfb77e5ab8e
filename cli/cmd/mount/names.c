/* Inodes, lookups and directory listings.
 *
 * The default layout caches no names: each lookup and each listing queries the node. The mount therefore
 * shows a change at once, and needs no subscription while it is idle. */
#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/cmd/mount/fs.h"
#include "cli/util/when.h"

#define LATEST "latest"
#define LISTING_MAX (64u << 20) /* bytes of the entries of one directory */
#define PAGE_LIMIT "1000"
#define FILE_ATTR_S 3600.0 /* the attributes of a file never change */

struct fs_lookup {
    struct fs_request request;
    struct fs *fs;
    char name[FS_NAME_SIZE];
    char word
        [FS_NAME_SIZE]; /* a version or channel; "": the image's directory */
};

struct fs_dir {
    struct fs_request request;
    struct list node; /* in fs.dirs */
    struct fs *fs;
    const struct fs_inode *inode;
    struct buf
        entries; /* in the kernel's format; an offset is a position here */
    bool is_loaded;
    bool is_fixed;   /* `entries` was filled when the directory was opened */
    bool has_latest; /* `entries` has this name */
    char previous[FS_NAME_SIZE]; /* the image or version that was added last */
    size_t size;                 /* of the readdir that waits */
    off_t offset;
};

/* ---- inodes ---- */

/* The node's rule for names. Names from the node must pass it too, because they become paths. */
static bool is_valid_name(const char *text)
{
    size_t len = 0;

    while (isalnum((unsigned char)text[len]) ||
           (len > 0 && text[len] != '\0' && strchr("._-+~", text[len]) != NULL))
        len++;
    return len > 0 && len < FS_NAME_SIZE && text[len] == '\0';
}

/* `word` is "" for a directory, and `hash` is "" unless the inode is a file. */
static struct hash make_key(const char *name, const char *word,
                            const char *hash)
{
    char text[2 * FS_NAME_SIZE + HASH_TEXT_SIZE];
    struct hash key;

    snprintf(text, sizeof text, "%s/%s/%s", name, word, hash);
    hash_bytes(text, strlen(text), &key);
    return key;
}

/* The number that stat() shows. It is the same in each mount. */
static ino_t inode_number(struct hash key)
{
    ino_t number;

    memcpy(&number, &key, sizeof number);
    return number / 2 |
           2; /* not negative as a signed number, and neither 0 nor the root's */
}

struct fs_inode *fs_inode_get(fuse_req_t req, fuse_ino_t ino)
{
    struct fs *fs = fuse_req_userdata(req);

    return ino == FUSE_ROOT_ID ? &fs->root : (struct fs_inode *)(uintptr_t)ino;
}

/* Returns the inode with one more reference, or NULL if memory runs out. */
static struct fs_inode *ref_inode(struct fs *fs, struct hash key)
{
    struct fs_inode *inode = map_get(&fs->inodes, &key);

    if (inode == NULL) {
        inode = calloc(1, sizeof *inode);
        if (inode == NULL || map_set(&fs->inodes, &key, inode) != ERR_OK) {
            free(inode);
            return NULL;
        }
        inode->key = key;
    }
    inode->lookups++;
    return inode;
}

static void unref_inode(struct fs *fs, struct fs_inode *inode, uint64_t lookups)
{
    if (inode == &fs->root)
        return;
    assert(inode->lookups >= lookups);
    inode->lookups -= lookups;
    if (inode->lookups == 0)
        free(map_remove(&fs->inodes, &inode->key));
}

void fs_forget(fuse_req_t req, fuse_ino_t ino, uint64_t lookups)
{
    unref_inode(fuse_req_userdata(req), fs_inode_get(req, ino), lookups);
    fuse_reply_none(req);
}

/* The kernel must not cache the root, or a mount whose process has died would look intact. */
static double attr_timeout(const struct fs_inode *inode)
{
    return S_ISREG(inode->attr.st_mode) ? FILE_ATTR_S : 0;
}

void fs_getattr(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
    const struct fs_inode *inode = fs_inode_get(req, ino);

    fuse_reply_attr(req, &inode->attr, attr_timeout(inode));
}

/* The lookup that precedes this call has updated the target. */
void fs_readlink(fuse_req_t req, fuse_ino_t ino)
{
    fuse_reply_readlink(req, fs_inode_get(req, ino)->version);
}

/* ---- lookups ---- */

uint64_t fs_name_timeout_ms(const struct fs *fs)
{
    return fs->read_timeout_ms < FS_NAME_TIMEOUT_MS ? fs->read_timeout_ms
                                                    : FS_NAME_TIMEOUT_MS;
}

bool fs_is_valid_image(const json_t *image)
{
    return is_valid_name(api_str(image, "name")) &&
           is_valid_name(api_str(image, "version")) &&
           strlen(api_str(image, "hash")) == HASH_TEXT_SIZE - 1 &&
           api_u64(image, "size", UINT64_MAX) != UINT64_MAX;
}

static void describe_file(struct stat *attr, const json_t *image)
{
    uint64_t size = api_u64(image, "size", 0), added_ms;
    uint64_t allocated = api_u64(image, "allocated_size", size);

    attr->st_mode = S_IFREG | (attr->st_mode & 0444);
    attr->st_size = (off_t)size;
    attr->st_blocks =
        (blkcnt_t)(((allocated < size ? allocated : size) + 511) / 512);
    if (when_parse(api_str(image, "added"), &added_ms))
        attr->st_atim = attr->st_mtim = attr->st_ctim =
            (struct timespec){.tv_sec = (time_t)(added_ms / 1000)};
}

static int reply_entry(fuse_req_t req, const char *name, const char *word,
                       const json_t *image)
{
    struct fs *fs = fuse_req_userdata(req);
    const char *version = api_str(image, "version");
    bool is_file = word[0] != '\0' && strcmp(word, version) == 0;
    const char *hash = is_file ? api_str(image, "hash") : "";
    struct fs_inode *inode = ref_inode(fs, make_key(name, word, hash));
    struct fuse_entry_param entry = {.ino = (uintptr_t)inode};

    if (inode == NULL)
        return ENOMEM;
    snprintf(inode->name, sizeof inode->name, "%s", name);
    snprintf(inode->version, sizeof inode->version, "%s", version);
    snprintf(inode->hash, sizeof inode->hash, "%s", hash);
    inode->attr = fs->root.attr;
    inode->attr.st_ino = inode_number(inode->key);
    if (is_file) {
        describe_file(&inode->attr, image);
    } else if (word[0] != '\0') {
        inode->attr.st_mode = S_IFLNK | 0777;
        inode->attr.st_size = (off_t)strlen(version);
    }
    entry.attr = inode->attr;
    entry.attr_timeout = attr_timeout(inode);
    if (fuse_reply_entry(req, &entry) != 0)
        unref_inode(fs, inode, 1);
    return 0;
}

void fs_reply_entry(fuse_req_t req, const char *name, const json_t *image)
{
    int errnum =
        reply_entry(req, json_is_object(image) ? api_str(image, "name") : name,
                    api_str(image, "version"), image);

    if (errnum != 0)
        fuse_reply_err(req, errnum);
}

/* Takes over the reference to `image`. */
static void finish_lookup(struct fs_lookup *l, json_t *image, int errnum)
{
    struct fs_request *r = &l->request;

    if (errnum == 0)
        errnum = fs_is_valid_image(image)
                     ? reply_entry(r->req, l->name, l->word, image)
                     : request_reject(r);
    if (errnum != 0)
        fuse_reply_err(r->req, errnum);
    json_decref(image);
    request_clear(r);
    free(l);
}

/* An overlay has the fields of its base. If the version has had several contents, an overlay whose
 * address has no hash decides. */
static void on_overlays(struct fs_request *r, int errnum)
{
    json_auto_t *list = errnum == 0 ? request_parse(r) : NULL;
    json_t *overlay, *base = NULL;
    size_t i;

    json_array_foreach(json_object_get(list, "items"), i, overlay)
    {
        /* The path is null until the size has arrived too. */
        if (*api_str(overlay, "path") != '\0' &&
            (base == NULL || api_flag(overlay, "by_name")))
            base = overlay;
    }
    if (errnum == 0 && base == NULL)
        errnum = ENOENT;
    finish_lookup(LIST_ENTRY(r, struct fs_lookup, request), json_incref(base),
                  errnum);
}

/* A removed version is not listed, but its path works while it is the base of an overlay. */
static void on_looked_up(struct fs_request *r, int errnum)
{
    struct fs_lookup *l = LIST_ENTRY(r, struct fs_lookup, request);
    fuse_req_t req = r->req;

    if (errnum != ENOENT) {
        finish_lookup(l, errnum == 0 ? request_parse(r) : NULL, errnum);
        return;
    }
    request_clear(r);
    request_init(r, l->fs->requests, req, fs_name_timeout_ms(l->fs),
                 on_overlays);
    path_start(&r->path, "/api/v1/overlays");
    path_query(&r->path, "name", l->name);
    path_query(&r->path, "version", l->word[0] != '\0' ? l->word : NULL);
    path_query(&r->path, "limit", l->word[0] != '\0' ? NULL : "1");
    request_send(r, 0);
}

void fs_lookup(fuse_req_t req, fuse_ino_t parent, const char *name)
{
    bool is_image = parent == FUSE_ROOT_ID;
    struct fs_lookup *l = is_valid_name(name) ? calloc(1, sizeof *l) : NULL;

    if (l == NULL) {
        fuse_reply_err(req, is_valid_name(name) ? ENOMEM : ENOENT);
        return;
    }
    l->fs = fuse_req_userdata(req);
    snprintf(l->name, sizeof l->name, "%s",
             is_image ? name : fs_inode_get(req, parent)->name);
    snprintf(l->word, sizeof l->word, "%s", is_image ? "" : name);
    request_init(&l->request, l->fs->requests, req, fs_name_timeout_ms(l->fs),
                 on_looked_up);
    path_start(&l->request.path, "/api/v1/images/");
    path_segment(&l->request.path, l->name);
    path_fixed(&l->request.path, "/");
    path_segment(&l->request.path, is_image ? LATEST : name);
    request_send(&l->request, 0);
}

/* ---- listings ---- */

static int add_entry(struct fs_dir *d, const char *name, mode_t type,
                     ino_t number)
{
    const struct stat attr = {.st_mode = type, .st_ino = number};
    size_t len = fuse_add_direntry(d->request.req, NULL, 0, name, NULL, 0);

    if (buf_reserve(&d->entries, len) != ERR_OK)
        return ENOMEM;
    fuse_add_direntry(d->request.req, (char *)d->entries.ptr + d->entries.len,
                      len, name, &attr, (off_t)(d->entries.len + len));
    d->entries.len += len;
    d->has_latest |= strcmp(name, LATEST) == 0;
    return 0;
}

static int add_dots(struct fs_dir *d)
{
    int errnum = add_entry(d, ".", S_IFDIR, d->inode->attr.st_ino);

    return errnum != 0 ? errnum
                       : add_entry(d, "..", S_IFDIR, d->fs->root.attr.st_ino);
}

static int add_link(struct fs_dir *d, const char *channel)
{
    if (channel == NULL || !is_valid_name(channel))
        return request_reject(&d->request);
    return add_entry(d, channel, S_IFLNK,
                     inode_number(make_key(d->inode->name, channel, "")));
}

/* The list is sorted by name and version. Of conflicting entries, the winning one comes first. */
static int add_image(struct fs_dir *d, const json_t *image)
{
    bool is_root = d->inode == &d->fs->root;
    const char *name = api_str(image, is_root ? "name" : "version");
    const json_t *channels = json_object_get(image, "channels");
    int errnum;

    if (!fs_is_valid_image(image))
        return request_reject(&d->request);
    if (strcmp(name, d->previous) == 0)
        return 0;
    snprintf(d->previous, sizeof d->previous, "%s", name);
    if (is_root)
        return add_entry(d, name, S_IFDIR,
                         inode_number(make_key(name, "", "")));
    errnum = add_entry(
        d, name, S_IFREG,
        inode_number(make_key(d->inode->name, name, api_str(image, "hash"))));
    for (size_t i = 0; i < json_array_size(channels) && errnum == 0; i++)
        errnum = add_link(d, json_string_value(json_array_get(channels, i)));
    return errnum;
}

static void request_page(struct fs_dir *d, const char *cursor)
{
    struct path *path = &d->request.path;

    path_clear(path);
    path_start(path, "/api/v1/images");
    path_query(path, "name", d->inode != &d->fs->root ? d->inode->name : NULL);
    path_query(path, "limit", PAGE_LIMIT);
    path_query(path, "cursor", cursor);
    request_send(&d->request, 0);
}

/* The kernel ignores an entry that is cut off, and requests it again. */
static void reply_entries(const struct fs_dir *d, fuse_req_t req)
{
    size_t left = (uint64_t)d->offset < d->entries.len
                      ? d->entries.len - (size_t)d->offset
                      : 0;

    fuse_reply_buf(req, (const char *)d->entries.ptr + d->entries.len - left,
                   left < d->size ? left : d->size);
}

static void finish_listing(struct fs_dir *d, int errnum)
{
    if (errnum == 0 && d->inode != &d->fs->root && d->previous[0] != '\0' &&
        !d->has_latest)
        errnum = add_link(d, LATEST);
    d->is_loaded = errnum == 0;
    if (errnum == 0)
        reply_entries(d, d->request.req);
    else
        fuse_reply_err(d->request.req, errnum);
    request_clear(&d->request);
}

static void on_page(struct fs_request *r, int errnum)
{
    struct fs_dir *d = LIST_ENTRY(r, struct fs_dir, request);
    json_auto_t *page = errnum == 0 ? request_parse(r) : NULL;
    const json_t *items = json_object_get(page, "items");

    if (errnum == 0 && !json_is_array(items))
        errnum = request_reject(r);
    for (size_t i = 0; i < json_array_size(items) && errnum == 0; i++)
        errnum = add_image(d, json_array_get(items, i));
    if (errnum == 0 && *api_str(page, "next") != '\0')
        request_page(d, api_str(page, "next"));
    else
        finish_listing(d, errnum);
}

/* The kernel sends one readdir at a time for each open directory. */
void fs_readdir(fuse_req_t req, fuse_ino_t ino, size_t size, off_t offset,
                struct fuse_file_info *fi)
{
    struct fs_dir *d = (struct fs_dir *)(uintptr_t)fi->fh;

    if (list_is_linked(&d->request.node)) {
        fuse_reply_err(req, EBUSY);
        return;
    }
    d->size = size;
    d->offset = offset;
    if (d->is_fixed || (offset > 0 && d->is_loaded)) {
        reply_entries(d, req);
        return;
    }
    d->entries.len = 0;
    d->previous[0] = '\0';
    d->has_latest = false;
    request_init(&d->request, d->fs->requests, req, fs_name_timeout_ms(d->fs),
                 on_page);
    if (add_dots(d) == 0)
        request_page(d, NULL);
    else
        finish_listing(d, ENOMEM);
}

static void free_dir(struct fs_dir *d)
{
    list_remove(&d->node);
    buf_clear(&d->entries);
    free(d);
}

static int add_fixed_entries(struct fs_dir *d, json_t *entries)
{
    int errnum = add_dots(d);
    const char *name;
    json_t *image;

    json_object_foreach(entries, name, image)
    {
        bool is_file = json_is_object(image);
        struct hash key =
            make_key(is_file ? api_str(image, "name") : name,
                     api_str(image, "version"), api_str(image, "hash"));

        if (errnum == 0)
            errnum = add_entry(d, name, is_file ? S_IFREG : S_IFDIR,
                               inode_number(key));
    }
    return errnum;
}

/* Without `entries`, fs_readdir() queries the node. */
static void open_dir(fuse_req_t req, fuse_ino_t ino, json_t *entries)
{
    struct fs_dir *d = calloc(1, sizeof *d);
    const struct fuse_file_info fi = {.fh = (uintptr_t)d};

    if (d == NULL) {
        fuse_reply_err(req, ENOMEM);
        return;
    }
    d->fs = fuse_req_userdata(req);
    d->inode = fs_inode_get(req, ino);
    buf_init(&d->entries, LISTING_MAX);
    list_push_back(&d->fs->dirs, &d->node);
    d->request.req = req;
    d->is_fixed = entries != NULL;
    if (d->is_fixed && add_fixed_entries(d, entries) != 0) {
        fuse_reply_err(req, ENOMEM);
        free_dir(d);
    } else if (fuse_reply_open(req, &fi) != 0) {
        free_dir(d);
    }
}

void fs_opendir(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
    open_dir(req, ino, NULL);
}

void fs_reply_listing(fuse_req_t req, fuse_ino_t ino, json_t *entries)
{
    assert(json_is_object(entries));
    open_dir(req, ino, entries);
}

void fs_releasedir(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
    free_dir((struct fs_dir *)(uintptr_t)fi->fh);
    fuse_reply_err(req, 0);
}

void fs_clear_names(struct fs *fs)
{
    struct fs_inode *inode;
    size_t next = 0;

    LIST_FOREACH (it, tmp, &fs->dirs)
        free_dir(LIST_ENTRY(it, struct fs_dir, node));
    while ((inode = map_next(&fs->inodes, &next, NULL)) != NULL)
        free(inode);
    map_clear(&fs->inodes);
}
