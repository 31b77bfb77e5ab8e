#include "cli/client/space.h"

#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/addr.h"
#include "cli/util/human.h"
#include "formats/file_tree.h"

/* GET /storage reads every row of the store. Below this size, it is cheaper to
 * let the transfer fail. */
#define QUERY_MIN_BYTES (UINT64_C(1) << 20)

/* Open the target, or the folder in which it will be created. Returns -1 on
 * failure. */
static int open_target(const char *target)
{
    int fd = open(target, O_PATH | O_CLOEXEC);
    char *copy = fd < 0 ? strdup(target) : NULL;

    if (copy != NULL)
        fd = open(dirname(copy), O_PATH | O_CLOEXEC);
    free(copy);
    return fd;
}

void space_open(struct space *s, struct cli *c, const char *target)
{
    int fd = strcmp(target, "-") != 0 ? open_target(target) : -1;
    struct statvfs fs;
    struct stat st;

    *s = (struct space){.c = c, .target = target, .free = UINT64_MAX};
    if (fd < 0)
        return;
    if (fstat(fd, &st) == 0 && (S_ISDIR(st.st_mode) || S_ISREG(st.st_mode)) &&
        fstatvfs(fd, &fs) == 0) {
        s->free = tree_free_bytes(fd);
        s->disk = (uint64_t)fs.f_blocks * fs.f_frsize;
        s->device = st.st_dev;
    }
    close(fd);
}

/* If the node runs in a container, its `data_dir` is not the local folder of
 * that name, so the sizes of the file systems are compared too. */
static bool shares_disk(const struct space *s, const struct cli *c,
                        uint64_t disk)
{
    json_auto_t *node = NULL;
    struct addr here;
    struct stat st;

    if (disk != s->disk || !http_is_here(s->c->http, &here))
        return false;
    node = api_hint(c, "/api/v1/node");
    return stat(api_data_dir(node), &st) == 0 && st.st_dev == s->device;
}

/* Uses a separate connection, because the main one may be busy. Errors are
 * ignored, because the token may lack the scope for these calls. */
static void query_node(struct space *s)
{
    struct cli own = *s->c;
    json_auto_t *storage = NULL;

    if (s->has_queried)
        return;
    s->has_queried = true;
    s->node_free = UINT64_MAX;
    if (http_new_worker(s->c->http, &own.http, NULL) != ERR_OK)
        return;
    storage = api_hint(&own, "/api/v1/storage");
    if (storage != NULL) {
        s->node_free = api_u64(storage, "free", UINT64_MAX);
        s->node_min_free = api_u64(storage, "min_free", 0);
        s->has_quota = api_u64(storage, "quota", 0) > 0;
        s->is_shared = shares_disk(s, &own, api_u64(storage, "disk", 0));
    }
    http_free(own.http);
}

/* The node evicts cached files only as far as needed to maintain
 * `store.min_free`. */
static uint64_t free_after_copy(const struct space *s, uint64_t missing)
{
    if (!s->is_shared || s->free <= s->node_min_free)
        return s->free;
    return missing < s->free - s->node_min_free ? s->free - missing
                                                : s->node_min_free;
}

static enum err refuse_need(const struct space *s,
                            const struct space_need *need, bool is_node_full,
                            struct errmsg *em)
{
    const char *least = need->is_partial ? "at least " : "";
    char files[HUMAN_SIZE], copy[HUMAN_SIZE], size[HUMAN_SIZE];
    char target_free[HUMAN_SIZE + 8] = "";
    char place[HUMAN_SIZE + 48] = "in its store";

    human_size(need->files, files);
    human_size(need->copy, copy);
    if (s->free != UINT64_MAX) {
        human_size(s->free, size);
        snprintf(target_free, sizeof target_free, " (%s free)", size);
    }
    if (s->node_free != UINT64_MAX && (is_node_full || !s->is_shared)) {
        human_size(s->node_free, size);
        snprintf(place, sizeof place, "in its store%s (%s free)",
                 s->is_shared ? " on the same disk" : "", size);
    } else if (s->is_shared) {
        snprintf(place, sizeof place, "on the same disk");
    }
    err_set(em,
            "there is not enough free space: writing needs %s%s in %.150s%s, "
            "and the node's copy %s %s%s %s\n%s",
            least, files,
            strcmp(s->target, ".") == 0   ? "this folder"
            : strcmp(s->target, "-") == 0 ? "the output"
                                          : s->target,
            target_free, need->missing > 0 ? "needs" : "takes", least, copy,
            place,
            is_node_full
                ? "Remove files from the node with `firn rm`, or raise its "
                  "store.quota."
                : "Free some space, or write to another disk with -o.");
    return ERR_NO_SPACE;
}

void space_add_free(struct space *s, uint64_t bytes)
{
    if (s->free != UINT64_MAX)
        s->free += bytes;
    if (s->is_shared && !s->has_quota && s->node_free != UINT64_MAX)
        s->node_free += bytes;
}

bool space_node_has(struct space *s, uint64_t bytes)
{
    query_node(s);
    return s->node_free >= bytes;
}

enum err space_check(struct space *s, const struct space_need *need,
                     struct errmsg *em)
{
    bool fits_twice =
        need->files <= s->free && need->missing <= s->free - need->files;

    if (fits_twice && need->unstarted < QUERY_MIN_BYTES)
        return ERR_OK;
    query_node(s);
    if (need->unstarted > s->node_free)
        return refuse_need(s, need, true, em);
    if (need->files > free_after_copy(s, need->missing))
        return refuse_need(s, need, false, em);
    return ERR_OK;
}

struct space_need space_of_blob(uint64_t size, uint64_t held)
{
    return (struct space_need){
        .files = size, .copy = size, .missing = size > held ? size - held : 0};
}

bool space_stopped(const json_t *transfer)
{
    return strcmp(api_str(transfer, "state"), "failed") == 0 &&
           strcmp(api_str(json_object_get(transfer, "error"), "code"),
                  err_name(ERR_NO_SPACE)) == 0;
}

enum err space_check_transfer(void *arg, const json_t *transfer,
                              struct errmsg *em)
{
    uint64_t fetched = api_u64(transfer, "bytes_fetched", 0);
    uint64_t done = api_u64(transfer, "bytes_done", 0);
    uint64_t bytes = api_u64(transfer, "space_needed", UINT64_MAX);
    struct space_need need;

    if (bytes == UINT64_MAX)
        return ERR_OK;
    need = space_of_blob(bytes, done > fetched ? done - fetched : 0);
    /* Data copied from an older version may share its disk blocks. */
    if (*api_str(transfer, "base") != '\0')
        need.missing = 0;
    if (space_stopped(transfer))
        need.unstarted = need.copy;
    return space_check(arg, &need, em);
}
