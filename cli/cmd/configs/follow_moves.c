#include "cli/cmd/configs/follow_moves.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/client/api.h"
#include "cli/cmd/configs/follow_inventory.h"

/* The entries that have one key in the followed folder and in the staged one. */
struct entry_pair {
    int live_parent, staged_parent;
    char name[NAME_MAX + 1];
    struct stat live, staged; /* zeroed if absent */
};

static void close_quietly(int fd)
{
    int errnum = errno;

    if (fd >= 0)
        close(fd);
    errno = errnum;
}

static bool stat_entry(int parent, const char *name, struct stat *out)
{
    *out = (struct stat){0};
    return fstatat(parent, name, out, AT_SYMLINK_NOFOLLOW) == 0 ||
           errno == ENOENT;
}

/* The caller always calls close_pair(). */
static bool open_pair(struct entry_pair *p, const char *path,
                      const char *staged, const char *key)
{
    p->live_parent = inventory_open_parent(path, key, p->name);
    p->staged_parent =
        p->live_parent >= 0 ? inventory_open_parent(staged, key, p->name) : -1;
    return p->staged_parent >= 0 &&
           stat_entry(p->live_parent, p->name, &p->live) &&
           stat_entry(p->staged_parent, p->name, &p->staged);
}

static void close_pair(const struct entry_pair *p)
{
    close_quietly(p->live_parent);
    close_quietly(p->staged_parent);
}

/* ---- planning ---- */

static bool add_item(json_t *plan, const char *key, bool is_folder,
                     uint64_t old, uint64_t new)
{
    json_t *item =
        json_pack("{s:s, s:b, s:I, s:I}", "key", key, "folder", (int)is_folder,
                  "old", (json_int_t)old, "new", (json_int_t) new);

    errno = ENOMEM;
    return json_array_append_new(plan, item) == 0;
}

static bool plan_pair(json_t *plan, const char *key, const struct entry_pair *p,
                      bool has_same_content)
{
    const struct stat *old = &p->live, *new = &p->staged;

    if (S_ISDIR(old->st_mode) && S_ISDIR(new->st_mode))
        return old->st_mode == new->st_mode ||
               add_item(plan, key, true, old->st_mode & 07777,
                        new->st_mode & 07777);
    if (has_same_content && old->st_mode == new->st_mode &&
        old->st_uid == new->st_uid && old->st_gid == new->st_gid)
        return true;
    return add_item(plan, key, false, old->st_ino, new->st_ino);
}

static bool plan_key(const char *path, const json_t *present,
                     const char *staged, const json_t *files, const char *key,
                     json_t *plan)
{
    struct entry_pair p;
    bool ok;

    /* Any other entry moves with its parent. */
    if (!inventory_has_parent(present, key) ||
        !inventory_has_parent(files, key))
        return true;
    ok = open_pair(&p, path, staged, key) &&
         plan_pair(plan, key, &p,
                   json_equal(json_object_get(present, key),
                              json_object_get(files, key)));
    close_pair(&p);
    return ok;
}

bool moves_plan(const char *path, json_t *present, const char *staged,
                json_t *files, json_t *plan)
{
    const char *key;
    json_t *value;

    json_object_foreach(files, key, value)
    {
        if (!plan_key(path, present, staged, files, key, plan))
            return false;
    }
    json_object_foreach(present, key, value)
    {
        if (json_object_get(files, key) == NULL &&
            !plan_key(path, present, staged, files, key, plan))
            return false;
    }
    return true;
}

/* ---- moving ---- */

/* While entries move, a folder has only the permissions that both revisions give it. Entries are
 * removed last, because an old file may refer to them. */
enum move_phase { PHASE_RESTRICT, PHASE_ADD, PHASE_REMOVE, PHASE_PERMIT };

/* The order of the arguments makes IN_MOVED_TO the last event that a watcher of the folder gets. */
static bool swap_pair(const struct entry_pair *p)
{
    if (p->live.st_mode == 0)
        return p->staged.st_mode == 0 ||
               renameat2(p->staged_parent, p->name, p->live_parent, p->name,
                         RENAME_NOREPLACE) == 0;
    return renameat2(p->live_parent, p->name, p->staged_parent, p->name,
                     p->staged.st_mode != 0 ? RENAME_EXCHANGE
                                            : RENAME_NOREPLACE) == 0;
}

static bool set_folder_mode(const struct entry_pair *p, uint64_t mode)
{
    int fd = openat(p->live_parent, p->name,
                    O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    bool ok = fd >= 0 && ((p->live.st_mode & 07777) == mode ||
                          fchmod(fd, (mode_t)mode) == 0);

    close_quietly(fd);
    return ok;
}

static uint64_t get_value(const json_t *item, const char *side)
{
    return (uint64_t)json_integer_value(json_object_get(item, side));
}

/* `side` is "old" or "new": the value that the entry is to get. */
static bool run_item(const char *path, const char *staged, const json_t *item,
                     const char *side, enum move_phase phase)
{
    bool is_folder = api_flag(item, "folder"), ok;
    uint64_t wanted = get_value(item, side);
    struct entry_pair p;

    if (is_folder ? phase != PHASE_RESTRICT && phase != PHASE_PERMIT
                  : phase != (wanted != 0 ? PHASE_ADD : PHASE_REMOVE))
        return true;
    if (phase == PHASE_RESTRICT)
        wanted = get_value(item, "old") & get_value(item, "new");
    ok = open_pair(&p, path, staged, api_str(item, "key")) &&
         (is_folder ? set_folder_mode(&p, wanted)
                    : p.staged.st_ino != wanted || swap_pair(&p));
    close_pair(&p);
    return ok || errno == ENOENT || errno == ENOTDIR || errno == ELOOP;
}

static bool run_plan(const char *path, const char *staged, const json_t *plan,
                     const char *side)
{
    bool ok;
    int fd;

    for (enum move_phase phase = PHASE_RESTRICT; phase <= PHASE_PERMIT; phase++)
        for (size_t i = 0; i < json_array_size(plan); i++)
            if (!run_item(path, staged, json_array_get(plan, i), side, phase))
                return false;
    fd = open(staged, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    ok = fd >= 0 ? syncfs(fd) == 0 : errno == ENOENT;
    close_quietly(fd);
    return ok;
}

bool moves_apply(const char *path, const char *staged, const json_t *plan)
{
    return run_plan(path, staged, plan, "new");
}

bool moves_undo(const char *path, const char *staged, const json_t *plan)
{
    return run_plan(path, staged, plan, "old");
}
