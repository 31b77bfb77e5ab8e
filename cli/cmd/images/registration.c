/* The registrations of overlays: `images overlay --register` and `--unregister`, and `images ls
 * --overlays`. */
#include <ctype.h>
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/shell.h"
#include "base/text.h"
#include "cli/client/infile.h"
#include "cli/client/resolve.h"
#include "cli/cmd/images/images.h"
#include "cli/util/human.h"
#include "cli/util/table.h"
#include "images/image_name.h"

#define OVERLAYS_PATH "/api/v1/overlays"
#define BACKING_SIZE 1024
#define BACKING_PATH_SIZE (PATH_MAX + BACKING_SIZE)
#define HASH_DIGITS (HASH_TEXT_SIZE - 1)

/* How a registration names a file. */
struct overlay_place {
    char host[HOST_NAME_MAX + 1], path[2 * PATH_MAX];
};

/* The file, and some of the directories above it, may have been deleted. */
static void find_place(const char *file, struct overlay_place *out)
{
    char text[PATH_MAX], head[PATH_MAX], real[PATH_MAX], all[2 * PATH_MAX];
    size_t len;

    snprintf(text, sizeof text, "%s%s", *file == '/' ? "" : "./", file);
    for (len = strlen(text); len > 0; len--) {
        if (text[len] != '/' && text[len] != '\0')
            continue;
        snprintf(head, sizeof head, "%.*s", (int)len, text);
        if (realpath(head, real) != NULL)
            break;
    }
    if (len == 0 || strcmp(real, "/") == 0)
        *real = '\0';
    snprintf(all, sizeof all, "%s%s", real, text + len);
    utf8_copy_text(out->path, sizeof out->path, all, strlen(all));
    if (gethostname(head, sizeof head) != 0)
        *head = '\0';
    utf8_copy_text(out->host, sizeof out->host, head, strlen(head));
}

const char *image_overlay_node(const json_t *overlay)
{
    const char *name = api_str(overlay, "node_name");

    return *name != '\0' ? name : api_str(overlay, "node");
}

/* ---- registering ---- */

/* The node recognizes the file by its inode and its time of birth. */
static enum err read_file_id(const char *file, char *out, size_t size,
                             struct errmsg *em)
{
    struct statx st;

    if (statx(AT_FDCWD, file, 0, STATX_INO | STATX_BTIME, &st) != 0) {
        int failure = errno;

        err_set(em, "Cannot find %s: %s.", file, strerror(failure));
        return err_from_errno(failure);
    }
    if (!S_ISREG(st.stx_mode) && !S_ISBLK(st.stx_mode)) {
        err_set(em, "%s is not a file.", file);
        return ERR_INVALID;
    }
    if ((st.stx_mask & STATX_BTIME) == 0)
        st.stx_btime = (struct statx_timestamp){0};
    snprintf(out, size, "%llu:%lld.%09u", st.stx_ino, st.stx_btime.tv_sec,
             st.stx_btime.tv_nsec);
    return ERR_OK;
}

enum err image_register_overlay(struct cli *c, const struct image_ref *base,
                                const char *hash, const char *file,
                                bool is_temporary, json_t **out,
                                struct errmsg *em)
{
    struct overlay_place place;
    char file_id[64];
    json_auto_t *body = NULL;
    enum err e = read_file_id(file, file_id, sizeof file_id, em);

    if (e != ERR_OK)
        return e;
    find_place(file, &place);
    body = json_pack("{s:s, s:s, s:s*, s:s, s:s, s:s, s:o*}", "name",
                     base->name, "version", base->version, "hash", hash, "host",
                     place.host, "path", place.path, "file_id", file_id,
                     "temporary", is_temporary ? json_true() : NULL);
    return body != NULL ? api_call(c, "POST", OVERLAYS_PATH, body, out, em)
                        : ERR_NOMEM;
}

void image_note_if_hidden(const struct cli *c, const json_t *overlay)
{
    if (!api_flag(overlay, "visible"))
        cli_note(c, "The node cannot see this file. When you delete the file, "
                    "also run `firn images overlay --unregister FILE`.");
}

/* Read the backing file name of a qcow2 file. `name` is "" for any other file. */
static void read_backing_name(const char *file, char name[static BACKING_SIZE])
{
    struct {
        char magic[4];
        uint32_t version;
        uint64_t name_at;
        uint32_t name_len;
    } head;
    int fd = open(file, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

    memset(name, 0, BACKING_SIZE);
    if (fd < 0)
        return;
    if (read(fd, &head, sizeof head) == (ssize_t)sizeof head &&
        memcmp(head.magic, "QFI\xfb", 4) == 0 &&
        be32toh(head.name_len) < BACKING_SIZE)
        (void)!pread(fd, name, be32toh(head.name_len),
                     (off_t)be64toh(head.name_at));
    close(fd);
}

/* Find the hash in a backing file name, as in the addresses of `firn images url`. */
static bool find_hash(const char *name, char out[static HASH_TEXT_SIZE])
{
    for (const char *at = name; (at = strpbrk(at, "@=/\"")) != NULL;) {
        if (strspn(++at, "0123456789abcdef") == HASH_DIGITS &&
            at[HASH_DIGITS] != '@') { /* not a token */
            snprintf(out, HASH_TEXT_SIZE, "%.*s", HASH_DIGITS, at);
            return true;
        }
    }
    return false;
}

static enum err refuse_base(const struct image_ref *base, const char *file,
                            struct errmsg *em)
{
    err_set(
        em,
        "The base of %s is not %s:%s. `qemu-img info` shows its backing file.",
        file, base->name, base->version);
    return ERR_NOT_FOUND;
}

/* Remove the last part of `path`, and copy it if it can be a name or a version. */
static bool take_last_word(char *path, char *out, size_t size)
{
    char *slash = strrchr(path, '/');
    const char *word = slash != NULL ? slash + 1 : path;
    bool is_word = strlen(word) < size && isalnum((unsigned char)*word);

    for (const char *p = word; *p != '\0'; p++)
        is_word &= isalnum((unsigned char)*p) || strchr("._-+~", *p) != NULL;

    snprintf(out, size, "%s", word);
    *(slash != NULL ? slash : path) = '\0';
    return is_word;
}

/* Replace a channel or "latest" with its version, if the node lists such an image. */
static enum err resolve_version(struct cli *c, struct image_ref *ref,
                                bool *is_listed, struct errmsg *em)
{
    json_auto_t *image = NULL;
    path_auto_t p = {0};
    enum err e;

    image_path(&p, ref->name, ref->version, "");
    e = api_find(c, path_text(&p),
                 API_ABSENT("image_not_found", "channel_unresolved",
                            "invalid_request", "scope_missing"),
                 &image, em);
    *is_listed = image != NULL;
    if (image != NULL)
        snprintf(ref->version, sizeof ref->version, "%s",
                 api_str(image, "version"));
    return e;
}

/* The reverse of escape_word() in mount/proxmox.c, for the text before `end`. */
static bool unescape_word(const char *at, const char *end,
                          char out[static IMAGE_REF_SIZE])
{
    size_t len = 0;

    while (at < end && len + 1 < IMAGE_REF_SIZE) {
        if (*at == '+' && end - at >= 3) {
            out[len++] = (char)strtol((char[]){at[1], at[2], '\0'}, NULL, 16);
            at += 3;
        } else {
            out[len++] = *at++;
        }
    }
    out[len] = '\0';
    return at == end && image_name_is_valid(out);
}

/* Parse the path of a disk in the layout of mount/proxmox.h. */
static bool parse_proxmox_path(const char *backing, struct image_ref *out)
{
    const char *file = path_last_part(backing);
    const char *separator = strchr(file, '_'), *dot = strrchr(file, '.');
    char rest[BACKING_SIZE], dir[sizeof "import"];

    if (file == backing || separator == NULL || dot == NULL || dot < separator)
        return false;
    snprintf(rest, sizeof rest, "%.*s", (int)(file - backing - 1), backing);
    return take_last_word(rest, dir, sizeof dir) &&
           (strcmp(dir, "import") == 0 || strcmp(dir, "iso") == 0) &&
           unescape_word(file, separator, out->name) &&
           unescape_word(separator + 1, dot, out->version);
}

static bool parse_mount_path(const char *backing, struct image_ref *out)
{
    char rest[BACKING_SIZE];

    snprintf(rest, sizeof rest, "%s", backing);
    return take_last_word(rest, out->version, sizeof out->version) &&
           take_last_word(rest, out->name, sizeof out->name);
}

static bool is_on_fuse(const char *path)
{
    struct statfs fs;

    return statfs(path, &fs) == 0 && fs.f_type == FUSE_SUPER_MAGIC;
}

/* Check a backing file name that has the form of a path in the mount, in either layout. The mount
 * may be absent, so the name counts if the node knows such an image. The node does not list a removed
 * version, which therefore counts only under the name of the base. `*is_unknown` is set if the name
 * identifies no image, and is otherwise left unchanged. */
static enum err check_backing_path(struct cli *c, const struct image_ref *base,
                                   const char *file, const char *backing,
                                   bool *is_unknown, struct errmsg *em)
{
    struct image_ref named = {0}, actual, wanted = *base;
    bool is_proxmox = parse_proxmox_path(backing, &named);
    bool is_image = is_proxmox || parse_mount_path(backing, &named);
    bool is_listed = false;
    enum err e;

    actual = named;
    e = is_image ? resolve_version(c, &actual, &is_listed, em) : ERR_OK;
    if (e != ERR_OK)
        return e;
    if (is_image && !is_listed)
        is_image = strcmp(named.name, base->name) == 0 &&
                   (is_proxmox || strcmp(named.version, base->version) == 0 ||
                    is_on_fuse(backing));
    if (!is_image) {
        *is_unknown = true;
        return ERR_OK;
    }
    if (strcmp(actual.version, named.version) != 0) {
        err_set(em,
                "The backing file of %s is the link %s/%s, which can move to "
                "other content.\n"
                "Use `qemu-img rebase -u` to name the version that the overlay "
                "was created from.",
                file, named.name, named.version);
        return ERR_INVALID;
    }
    e = resolve_version(c, &wanted, &is_listed, em);
    if (e != ERR_OK)
        return e;
    return strcmp(actual.name, wanted.name) == 0 &&
                   strcmp(actual.version, wanted.version) == 0
               ? ERR_OK
               : refuse_base(base, file, em);
}

enum err image_register_existing(struct cli *c, const struct image_ref *base,
                                 const char *file, bool is_temporary,
                                 struct errmsg *em)
{
    char hash[HASH_TEXT_SIZE], backing[BACKING_SIZE];
    bool has_hash;
    json_auto_t *overlay = NULL;
    enum err e;

    if (*base->version == '\0') {
        err_set(em, "Give the version that %s was created from, as in %s:1.",
                file, base->name);
        return ERR_INVALID;
    }
    read_backing_name(file, backing);
    has_hash = find_hash(backing, hash);
    if (!has_hash && (e = check_backing_path(c, base, file, backing,
                                             &(bool){false}, em)) != ERR_OK)
        return e;
    e = image_register_overlay(c, base, has_hash ? hash : NULL, file,
                               is_temporary, &overlay, em);
    if (e != ERR_OK && has_hash && strcmp(c->problem, "image_not_found") == 0) {
        e = refuse_base(base, file, em);
        err_append(
            em,
            "\nIf it is that version, the node may refuse its "
            "signature; see `firn images show %s:%s`.\nIf the version was "
            "deleted, first add it again on a full member:\n"
            "  firn images add %s:%s %s",
            base->name, base->version, base->name, base->version, hash);
    }
    if (e != ERR_OK)
        return e;
    cli_note(c, "Registered %s as an overlay of %s:%s.", file,
             api_str(overlay, "name"), api_str(overlay, "version"));
    image_note_if_hidden(c, overlay);
    if (c->json)
        e = cli_print_json(overlay);
    return e;
}

/* ---- unregistering ---- */

struct overlay_search {
    const char *id;
    struct overlay_place place;
    json_t *found;
    char hash[HASH_TEXT_SIZE]; /* for collect_moved() */
};

/* Several hosts often have the same path. */
static enum err collect_match(const json_t *overlay, void *arg)
{
    struct overlay_search *s = arg;

    if (strcmp(api_str(overlay, "id"), s->id) != 0 &&
        (strcmp(api_str(overlay, "path"), s->place.path) != 0 ||
         strcmp(api_str(overlay, "host"), s->place.host) != 0))
        return ERR_OK;
    return json_array_append_new(s->found, json_deep_copy(overlay)) == 0
               ? ERR_OK
               : ERR_NOMEM;
}

enum err image_unregister_overlay(struct cli *c, const char *file_or_id,
                                  struct errmsg *em)
{
    struct overlay_search s = {.id = file_or_id, .found = json_array()};
    path_auto_t p = {0};
    enum err e;

    find_place(file_or_id, &s.place);
    e = pages_walk_all(c, OVERLAYS_PATH, collect_match, &s, em);
    path_start(&p, OVERLAYS_PATH);
    path_query(&p, "doubtful", "true");
    if (e == ERR_OK && json_array_size(s.found) == 0)
        e = pages_walk(c, &p, collect_match, &s, em);
    if (e == ERR_OK && json_array_size(s.found) == 0) {
        err_set(em, "No overlay on this host has this path, and none has this "
                    "id. See `firn images ls --overlays`. For the base of a "
                    "deleted overlay, see `firn images ls --doubtful`.");
        e = ERR_NOT_FOUND;
    }
    for (size_t i = 0; i < json_array_size(s.found) && e == ERR_OK; i++) {
        const json_t *overlay = json_array_get(s.found, i);

        e = thing_call(c,
                       &(struct thing){.method = "DELETE",
                                       .prefix = OVERLAYS_PATH "/",
                                       .name = api_str(overlay, "id")},
                       NULL, NULL, em);
        if (e == ERR_OK && json_object_get(overlay, "holder") != NULL)
            cli_note(c, "Released the doubtful base %s:%s.",
                     api_str(overlay, "name"), api_str(overlay, "version"));
        else if (e == ERR_OK)
            cli_note(c, "%s on %s no longer keeps %s:%s.",
                     api_str(overlay, "path"), image_overlay_node(overlay),
                     api_str(overlay, "name"), api_str(overlay, "version"));
    }
    json_decref(s.found);
    return e;
}

/* ---- the registration of a file ---- */

/* The file may have been replaced or rebased since it was registered. */
static enum err check_registration(struct cli *c, const json_t *overlay,
                                   const char *file, const char *backing,
                                   bool *is_unknown, struct errmsg *em)
{
    char hash[HASH_TEXT_SIZE];
    struct image_ref base;

    snprintf(base.name, sizeof base.name, "%s", api_str(overlay, "name"));
    snprintf(base.version, sizeof base.version, "%s",
             api_str(overlay, "version"));
    if (find_hash(backing, hash))
        return strcmp(hash, api_str(overlay, "hash")) == 0
                   ? ERR_OK
                   : refuse_base(&base, file, em);
    if (*backing == '\0' || !api_flag(overlay, "by_name"))
        return refuse_base(&base, file, em);
    return check_backing_path(c, &base, file, backing, is_unknown, em);
}

/* The caller releases `s->found`, also after an error. */
static enum err search_place(struct cli *c, const char *file,
                             struct overlay_search *s, struct errmsg *em)
{
    /* No id contains a slash, so only the place can match. */
    *s = (struct overlay_search){.id = "/", .found = json_array()};
    find_place(file, &s->place);
    return pages_walk_all(c, OVERLAYS_PATH, collect_match, s, em);
}

/* A node does not follow a file into another directory. The hash in the file's header identifies the
 * base, so any registration of that base that has lost its file will do. */
static enum err collect_moved(const json_t *overlay, void *arg)
{
    struct overlay_search *s = arg;

    if (strcmp(api_str(overlay, "hash"), s->hash) != 0 ||
        strcmp(api_str(overlay, "host"), s->place.host) != 0 ||
        (strcmp(api_str(overlay, "path"), s->place.path) != 0 &&
         access(api_str(overlay, "path"), F_OK) == 0))
        return ERR_OK;
    return json_array_append_new(s->found, json_deep_copy(overlay)) == 0
               ? ERR_OK
               : ERR_NOMEM;
}

/* qemu takes a name with a colon before its first slash for the address of a protocol. */
static bool names_local_file(const char *backing)
{
    return backing[strcspn(backing, ":/")] != ':' ||
           strncmp(backing, "file:", strlen("file:")) == 0 ||
           strstr(backing, "\"filename\"") != NULL;
}

/* A backing file name is relative to its overlay. The result is never "-". */
static void locate_backing(const char *file, const char *backing,
                           char out[static BACKING_PATH_SIZE])
{
    snprintf(out, BACKING_PATH_SIZE, "%s%.*s%s",
             *backing == '/' || *file == '/' ? "" : "./",
             *backing == '/' ? 0 : (int)(path_last_part(file) - file), file,
             backing);
}

/* After an external snapshot, the backing file is an overlay with writes that `base` lacks. It is
 * recognized by its registration, or because it cannot be a copy of the base. Its name proves
 * nothing, as an overlay may be named like an image. `base` may be NULL. */
static enum err check_not_snapshot(struct cli *c, const char *file,
                                   const char *backing, const json_t *base,
                                   struct errmsg *em)
{
    char path[BACKING_PATH_SIZE];
    struct overlay_search s;
    struct stat st;
    bool is_other;
    enum err e;

    locate_backing(file, backing, path);
    is_other = base != NULL && stat(path, &st) == 0 && S_ISREG(st.st_mode) &&
               (uint64_t)st.st_size != api_u64(base, "size", 0);
    e = search_place(c, path, &s, em);
    if (e == ERR_OK && (json_array_size(s.found) > 0 || is_other)) {
        err_set(em,
                "The backing file of %s is not an image, but probably another "
                "overlay, as after an external snapshot.\n"
                "Merge the snapshot with `virsh blockcommit` or `qemu-img "
                "commit`, and commit the overlay that remains.",
                file);
        e = ERR_CONFLICT;
    }
    json_decref(s.found);
    return e;
}

/* The header of an overlay is untrusted, so only a regular file of the right size is opened. */
static enum err compare_copy(struct cli *c, const char *file, const char *path,
                             const struct stat *st, const json_t *base,
                             struct errmsg *em)
{
    struct infile copy = {0};
    enum err e = ERR_OK;

    if ((uint64_t)st->st_size == api_u64(base, "size", 0) &&
        (e = infile_open(&copy, path, em)) == ERR_OK) {
        e = infile_hash(c, &copy, "Checking the base", em);
        infile_close(&copy);
    }
    if (e != ERR_OK) {
        err_wrap(em, "Cannot examine the backing file of %s", file);
        return e;
    }
    if (strcmp(copy.hash, api_str(base, "hash")) == 0)
        return ERR_OK;
    err_set(em,
            "The backing file of %s differs from its registered base, %s:%s, "
            "so the new version would be corrupt.\nRegister the overlay with "
            "the right base, or add its complete disk with `qemu-img convert` "
            "and `firn images add`.",
            file, api_str(base, "name"), api_str(base, "version"));
    return ERR_CONFLICT;
}

/* Prove that a backing file whose name has no hash is `base`. A local copy must have the right content,
 * whatever its name is. A path that names the base is enough if it is in a mount, or if that mount is
 * absent. The messages omit the name, which may contain a token. */
static enum err identify_backing(struct cli *c, const char *file,
                                 const char *backing, const json_t *base,
                                 bool is_unknown, bool is_raw,
                                 struct errmsg *em)
{
    char path[BACKING_PATH_SIZE];
    struct stat st;
    int failure;

    locate_backing(file, backing, path);
    failure = stat(path, &st) != 0 ? errno : 0;
    if (!is_unknown && (failure != 0 || is_on_fuse(path)))
        return ERR_OK;
    if (failure == 0 && S_ISREG(st.st_mode))
        return compare_copy(c, file, path, &st, base, em);
    if (failure != 0 && names_local_file(backing))
        err_set(em, "Cannot examine the backing file of %s: %s.%s", file,
                strerror(failure),
                is_raw ? ""
                       : " It may be another overlay, as after an external "
                         "snapshot.");
    else
        err_set(em, "Cannot identify the backing file of %s.", file);
    err_append(em,
               "\nIf it has the content of %s:%s, run `qemu-img rebase -u` "
               "with the address from `firn images url`.",
               api_str(base, "name"), api_str(base, "version"));
    return ERR_CONFLICT;
}

enum err image_find_registration(struct cli *c, const char *file,
                                 const char *backing, bool is_raw, json_t **out,
                                 struct errmsg *em)
{
    struct overlay_search s;
    const json_t *overlay;
    bool is_unknown = false;
    size_t i;
    enum err e = search_place(c, file, &s, em);

    if (e == ERR_OK && json_array_size(s.found) == 0 &&
        find_hash(backing, s.hash))
        e = pages_walk_all(c, OVERLAYS_PATH, collect_moved, &s, em);
    /* Registering a snapshot would not help. */
    if (e == ERR_OK && json_array_size(s.found) == 0 && !is_raw)
        e = check_not_snapshot(c, file, backing, NULL, em);
    if (e == ERR_OK && json_array_size(s.found) == 0) {
        err_set(em,
                "The overlay is not registered, or this login lacks "
                "images:read for its base.\n"
                "Register it with `firn images overlay --register NAME:VERSION "
                "%s`.",
                shell_word(file).text);
        e = ERR_NOT_FOUND;
    }
    /* Several nodes may have registered the file, and must agree. */
    json_array_foreach(s.found, i, overlay)
    {
        if (e == ERR_OK)
            e = check_registration(c, overlay, file, backing, &is_unknown, em);
        if (e == ERR_OK &&
            strcmp(api_str(overlay, "hash"),
                   api_str(json_array_get(s.found, 0), "hash")) != 0) {
            err_set(em, "The overlay is registered with several bases. "
                        "Unregister it, and register it again.");
            e = ERR_CONFLICT;
        }
    }
    overlay = json_array_get(s.found, 0);
    if (e == ERR_OK && !is_raw)
        e = check_not_snapshot(c, file, backing, overlay, em);
    if (e == ERR_OK && !find_hash(backing, s.hash))
        e = identify_backing(c, file, backing, overlay, is_unknown, is_raw, em);
    if (e == ERR_OK)
        *out = json_incref(json_array_get(s.found, 0));
    json_decref(s.found);
    return e;
}

/* ---- listing ---- */

struct overlay_listing {
    const struct cli *c;
    struct table table;
};

static enum err put_overlay(const json_t *overlay, void *arg)
{
    struct overlay_listing *l = arg;
    struct table *t = &l->table;
    const json_t *holder = json_object_get(overlay, "holder");

    if (l->c->json)
        return cli_print_json(overlay);
    if (l->c->quiet) {
        term_line(stdout, api_str(overlay, "id"));
        return ERR_OK;
    }
    table_cell(t, api_str(overlay, "id"));
    if (api_flag(overlay, "detached"))
        table_cell(t, "-");
    else
        table_cellf(t, "%s:%s", api_str(overlay, "name"),
                    api_str(overlay, "version"));
    if (holder != NULL) {
        uint64_t bytes = api_u64(overlay, "size", 0);
        char size[HUMAN_SIZE];

        human_size(bytes, size);
        if (t->is_tty)
            table_cell(t, size);
        else
            table_cellf(t, "%" PRIu64, bytes);
        table_cell(t, json_is_null(holder) ? "-" : image_overlay_node(holder));
        return ERR_OK;
    }
    table_cell(t, image_overlay_node(overlay));
    table_cell(t, api_str(overlay, "host"));
    table_cell(t, api_flag(overlay, "visible") ? "yes" : "no");
    table_cell(t, api_str(overlay, "path"));
    return ERR_OK;
}

enum err image_print_overlays(struct cli *c, const struct image_ref *base,
                              bool is_doubtful, struct errmsg *em)
{
    static const struct table_column doubt_columns[] = {
        {"ID"}, {"IMAGE"}, {"SIZE", true}, {"HOLDER"}};
    static const struct table_column columns[] = {
        {"ID"}, {"IMAGE"}, {"NODE"}, {"HOST", false, 1}, {"VISIBLE"}, {"PATH"}};
    struct overlay_listing l = {.c = c};
    path_auto_t p = {0};
    enum err e;

    path_start(&p, OVERLAYS_PATH);
    path_query(&p, "name", *base->name != '\0' ? base->name : NULL);
    path_query(&p, "version", *base->version != '\0' ? base->version : NULL);
    path_query(&p, "doubtful", is_doubtful ? "true" : NULL);
    if (is_doubtful)
        table_init(&l.table, doubt_columns,
                   sizeof doubt_columns / sizeof *doubt_columns,
                   term_is_tty(stdout), stdout);
    else
        table_init(&l.table, columns, sizeof columns / sizeof *columns,
                   term_is_tty(stdout), stdout);
    e = pages_walk(c, &p, put_overlay, &l, em);
    if (e == ERR_OK)
        e = table_print(&l.table);
    table_clear(&l.table);
    return e;
}
