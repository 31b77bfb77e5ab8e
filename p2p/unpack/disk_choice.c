#include "unpack/disk_choice.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/minmax.h"
#include "base/text.h"
#include "images/image_format.h"

#define TREE_FILES 100 /* no vendor packs more files with a disk */
#define SECTOR 512
/* Smaller files are boot sectors or descriptors, unless their name or magic says otherwise. */
#define DISK_MIN_BYTES (UINT64_C(1) << 20)

static bool is_one_of(const char *text, size_t len, const char *const *words)
{
    for (; *words != NULL; words++) {
        if (strlen(*words) == len && strncasecmp(text, *words, len) == 0)
            return true;
    }
    return false;
}

/* Extensions of compression are skipped: "disk.img.xz" has the extension "img". */
static bool has_extension(const char *name, const char *const *extensions)
{
    static const char *const packed[] = {"gz", "xz",   "zst", "bz2", "lz4",
                                         "lz", "lzma", "lzo", "Z",   NULL};
    const char *end = name + strlen(name), *dot;

    while ((dot = memrchr(name, '.', (size_t)(end - name))) != NULL &&
           is_one_of(dot + 1, (size_t)(end - dot - 1), packed))
        end = dot;
    return dot != NULL &&
           is_one_of(dot + 1, (size_t)(end - dot - 1), extensions);
}

bool disk_choice_is_disk_name(const char *name)
{
    static const char *const disks[] = {"raw",  "img", "qcow2", "qcow", "vmdk",
                                        "vhdx", "vhd", "vdi",   "iso",  NULL};

    return has_extension(name, disks);
}

static bool is_appliance(const char *name)
{
    return has_extension(name, (const char *const[]){"ova", "box", NULL});
}

static bool is_file_system(const char *name)
{
    static const char *const types[] = {"ext2", "ext3",  "ext4",
                                        "xfs",  "btrfs", NULL};

    return has_extension(name, types);
}

/* Kernels and initial RAM disks often have the extension "img". */
static bool is_boot_file(const char *name)
{
    return strncmp(name, "initr", 5) == 0 || strncmp(name, "vmlinu", 6) == 0 ||
           strcasestr(name, "initrd.") != NULL ||
           strcasestr(name, "initramfs.") != NULL;
}

static bool is_seed(const char *name)
{
    static const char *const stems[] = {"seed",      "cidata",    "cloud-init",
                                        "cloudinit", "user-data", NULL};

    return is_one_of(name, strcspn(name, "."), stems) &&
           has_extension(name, (const char *const[]){"img", "raw", NULL});
}

static const char *skip_root(const char *path)
{
    while (*path == '/' || strncmp(path, "./", 2) == 0)
        path++;
    return path;
}

/* The root may itself be a folder of the archive, such as "rootfs". */
static bool is_in_system_folder(const char *path)
{
    static const char *const folders[] = {"etc", "usr", "sbin", "var", NULL};

    for (int depth = 0; depth < 2; depth++) {
        size_t len = strcspn(path, "/");

        if (path[len] == '\0')
            return false;
        if (is_one_of(path, len, folders))
            return true;
        path += len + 1;
    }
    return false;
}

static bool has_bytes(struct slice head, size_t at, const char *bytes)
{
    return head.len >= at + strlen(bytes) &&
           memcmp(head.ptr + at, bytes, strlen(bytes)) == 0;
}

static enum disk_rank rank_file(const struct archive_file *f, bool is_artifact)
{
    const char *name = path_last_part(f->path);
    bool has_disk_size = f->size >= DISK_MIN_BYTES && f->size % SECTOR == 0;

    /* macOS adds a file "._NAME" for the attributes of NAME. */
    if ((f->head.len == 0 && !is_artifact) || strncmp(name, "._", 2) == 0 ||
        is_boot_file(name) || has_bytes(f->head, 0, "# Disk DescriptorFile"))
        return RANK_NONE;
    if (has_extension(name, (const char *const[]){"iso", NULL}) ||
        is_seed(name))
        return RANK_ISO;
    /* An artifact may offer one disk both bare and as an appliance. */
    if (is_artifact && is_appliance(name))
        return RANK_FILE_SYSTEM;
    if (disk_choice_is_disk_name(name) || is_appliance(name) ||
        image_has_disk_magic(f->head.ptr, f->head.len))
        return RANK_DISK;
    /* A Linux kernel has the boot signature too. */
    if (has_disk_size && has_bytes(f->head, 510, "\x55\xaa") &&
        !has_bytes(f->head, 0, "MZ"))
        return RANK_DISK;
    if (is_file_system(name))
        return RANK_FILE_SYSTEM;
    return has_disk_size ? RANK_POSSIBLE : RANK_NONE;
}

void path_list_add(struct path_list *l, const char *path)
{
    size_t len = strlen(l->text);
    char text[sizeof l->text / 2];

    l->len++;
    if (len > 0 && l->text[len - 1] == '.')
        return;
    utf8_copy_text(text, sizeof text, path, strlen(path));
    if (len + strlen(text) + sizeof ", \"\", ..." <= sizeof l->text)
        snprintf(l->text + len, sizeof l->text - len, "%s\"%s\"",
                 len > 0 ? ", " : "", text);
    else
        snprintf(l->text + len, sizeof l->text - len, ", ...");
}

static void choose_file(struct disk_choice *c, const struct archive_file *file,
                        const char *path)
{
    const char *name = path_last_part(path);

    if (c->has_choice)
        path_list_add(&c->dropped, c->path);
    c->has_choice = true;
    c->index = file->index;
    c->chosen_bytes = file->size;
    c->is_appliance = is_appliance(name);
    utf8_copy_text(c->name, sizeof c->name, name, strlen(name));
    utf8_copy_text(c->path, sizeof c->path, path, strlen(path));
}

/* Does the file `path` of a layer replace or delete `member`, or a folder above it? */
static bool hides_member(const char *path, const char *member)
{
    const char *name = path_last_part(path);
    size_t folder_len = (size_t)(name - path), len;

    if (strncmp(path, member, folder_len) != 0)
        return false;
    if (strcmp(name, ".wh..wh..opq") == 0)
        return true;
    name += strncmp(name, ".wh.", 4) == 0 ? 4 : 0;
    len = strcspn(member + folder_len, "/");
    return strlen(name) == len && strncmp(name, member + folder_len, len) == 0;
}

/* A layer deletes NAME from the layers below it with an empty file ".wh.NAME", and all their files
 * in one folder with ".wh..wh..opq". */
static bool is_layer_candidate(struct disk_choice *c, const char *path)
{
    static const char mark[] = ".wh.";
    size_t len = strlen(c->folder);
    const char *name = path_last_part(path);
    bool is_inside = strncmp(path, c->folder, len) == 0 && path[len] == '/';

    if (c->member != NULL && hides_member(path, skip_root(c->member))) {
        c->hides_files = true;
        is_inside |= strcmp(path, skip_root(c->member)) == 0;
    }
    /* A file or a link with the name of the folder replaces the folder. */
    c->hides_files |= strcmp(path, c->folder) == 0;
    if (strncmp(name, mark, strlen(mark)) != 0)
        return is_inside;
    c->hides_files |=
        is_inside || strcmp(path, ".wh..wh..opq") == 0 ||
        (name == path && strcmp(name + strlen(mark), c->folder) == 0);
    return false;
}

bool disk_choice_add(struct disk_choice *c, const struct archive_file *file)
{
    const char *path = skip_root(file->path);
    enum disk_rank rank = rank_file(file, c->is_artifact);
    bool is_chosen;

    if (c->folder != NULL && !is_layer_candidate(c, path))
        return true;
    /* As in tar, the last of several files with one path counts. */
    is_chosen = c->member != NULL && strcmp(path, skip_root(c->member)) == 0;
    c->has_member |= is_chosen;
    c->files++;
    c->is_tree |=
        !c->is_artifact && (c->files > TREE_FILES || is_in_system_folder(path));
    if (file->size >= DISK_MIN_BYTES && !is_boot_file(path_last_part(path)))
        c->largest_bytes = max_u64(c->largest_bytes, file->size);
    if (rank == RANK_FILE_SYSTEM && is_file_system(path))
        c->largest_file_system_bytes =
            max_u64(c->largest_file_system_bytes, file->size);
    if (rank > c->rank && !c->has_member) {
        c->rank = rank;
        c->disks = (struct path_list){0};
        is_chosen = true;
    }
    if (rank == c->rank && rank != RANK_NONE)
        path_list_add(&c->disks, path);
    if (is_chosen)
        choose_file(c, file, path);
    else
        path_list_add(&c->dropped, path);
    return c->member != NULL || c->folder != NULL || !c->is_tree;
}

void disk_choice_add_link(struct disk_choice *c, const char *path)
{
    if (c->folder != NULL && is_layer_candidate(c, skip_root(path)))
        c->hides_files = true;
}

/* Is the only candidate probably a seed or a boot partition, which accompanies a larger file? */
static bool is_accessory(const struct disk_choice *c)
{
    if (c->disks.len != 1)
        return false;
    if (c->rank == RANK_ISO)
        return c->chosen_bytes < c->largest_bytes;
    return has_extension(c->name, (const char *const[]){"img", NULL}) &&
           c->chosen_bytes < c->largest_file_system_bytes;
}

enum err disk_choice_finish(const struct disk_choice *c, struct errmsg *em)
{
    bool is_doubtful = c->is_tree || is_accessory(c) ||
                       (c->rank == RANK_POSSIBLE && c->files > 1);
    size_t disks = is_doubtful && c->folder == NULL ? 0 : c->disks.len;

    if (c->has_member || (disks == 1 && (c->member == NULL || c->is_appliance)))
        return ERR_OK;
    if (c->hides_files && c->member != NULL)
        err_set(em,
                "a layer of the image deletes or links files in /%s or in the "
                "path \"%.100s\"",
                c->folder, c->member);
    else if (c->hides_files && disks == 0)
        err_set(em,
                "a layer of the image deletes or links files in /%s, and has "
                "no disk of its own",
                c->folder);
    else if (c->member != NULL && c->folder == NULL)
        err_set(em, "the archive has no file \"%.100s\"%s%s", c->member,
                disks > 0 ? "; its disks are " : "",
                disks > 0 ? c->disks.text : "");
    else
        return c->member == NULL && disks > 0 ? ERR_CONFLICT : ERR_NOT_FOUND;
    return ERR_INVALID;
}
