/* The directory of a member: the file "member", the keys as they were last carried out, and the
 * log of libraft.
 *
 * A member that joins gets all keys from the others. Its own keys belong to a log that is gone, so
 * their file is renamed. An operator can go on with it (consensus_recover) if the others are lost
 * before they have sent their keys.
 *
 * The files of a former cluster are kept in "former.1", and those of earlier ones in "former.2"
 * and "former.3": a node may have been removed by mistake, and be the last one with the keys. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/log.h"
#include "raft/consensus_int.h"

#define MEMBER_FILE "member"
#define STATE_FILE "state"
#define ASIDE_FILE "state.old"
#define FORMER_PREFIX "former."
#define FORMER_STAGING FORMER_PREFIX "new"
#define FORMER_KEPT 3

static void file_path(const struct consensus *c, const char *name,
                      char out[static PATH_MAX + 16])
{
    snprintf(out, PATH_MAX + 16, "%s/%s", c->dir, name);
}

enum err seat_save(const struct consensus *c)
{
    char path[PATH_MAX + 16], cluster[HASH_TEXT_SIZE];
    struct buf text;
    enum err e;

    if (mkdir(c->dir, 0700) != 0 && errno != EEXIST)
        return err_from_errno(errno);
    hash_format(&c->seat.cluster, cluster);
    buf_init(&text, 1024);
    e = buf_printf(&text,
                   "firn-raft 1\ncluster %s\nepoch %" PRIu64 "\nid %" PRIu64
                   "\nfirst %d\n",
                   cluster, c->seat.epoch, c->seat.id, c->seat.is_first);
    file_path(c, MEMBER_FILE, path);
    if (e == ERR_OK)
        e = buf_save(&text, path);
    buf_clear(&text);
    if (e != ERR_OK && c->failure == ENGINE_DONE)
        log_error(LOG_CLUSTER, "save %s: %s", path, err_text(e));
    return e;
}

static bool read_seat(FILE *f, struct raft_seat *out)
{
    char cluster[HASH_TEXT_SIZE];
    int is_first;

    if (fscanf(f,
               "firn-raft 1\ncluster %64s\nepoch %" SCNu64 "\nid %" SCNu64
               "\nfirst %d",
               cluster, &out->epoch, &out->id, &is_first) != 4)
        return false;
    out->is_first = is_first != 0;
    return hash_parse(cluster, &out->cluster) == ERR_OK;
}

static bool has_file(const struct consensus *c, const char *name)
{
    char path[PATH_MAX + 16];

    file_path(c, name, path);
    return access(path, F_OK) == 0;
}

static bool has_log(const struct consensus *c)
{
    return has_file(c, "metadata1") || has_file(c, "metadata2");
}

bool seat_has_data(const struct consensus *c)
{
    return has_log(c) || has_file(c, STATE_FILE) || has_file(c, ASIDE_FILE);
}

bool seat_load(struct consensus *c, const struct hash *cluster)
{
    char path[PATH_MAX + 16];
    struct raft_seat s = {0};
    bool is_read;
    FILE *f;

    file_path(c, MEMBER_FILE, path);
    f = fopen(path, "re");
    if (f == NULL)
        return false;
    is_read = read_seat(f, &s);
    fclose(f);
    if (!is_read)
        log_error(LOG_CLUSTER, "%s is damaged", path);
    else if (!hash_equal(&s.cluster, cluster))
        return false;
    /* A backup has no log. Without it this member must not vote under its old id. */
    if (!s.is_first && !has_log(c))
        s.id = 0;
    s.cluster = *cluster;
    c->seat = s;
    return true;
}

/* Does this directory entry belong to the member, rather than to the directory? */
static bool is_member_file(const char *name)
{
    return name[0] != '.' && strcmp(name, "lock") != 0 &&
           strcmp(name, "lost+found") != 0 &&
           strncmp(name, FORMER_PREFIX, strlen(FORMER_PREFIX)) != 0;
}

static void delete_files(const char *path, bool keeps_state)
{
    const struct dirent *x;
    DIR *dir = opendir(path);

    if (dir == NULL)
        return;
    while ((x = readdir(dir)) != NULL)
        if (is_member_file(x->d_name) &&
            !(keeps_state && (strcmp(x->d_name, STATE_FILE) == 0 ||
                              strcmp(x->d_name, ASIDE_FILE) == 0)))
            (void)unlinkat(dirfd(dir), x->d_name, 0);
    closedir(dir);
}

static void former_path(const struct consensus *c, int number,
                        char out[static PATH_MAX + 16])
{
    snprintf(out, PATH_MAX + 16, "%s/" FORMER_PREFIX "%d", c->dir, number);
}

static enum err move_files(const char *from, const char *to)
{
    char path[PATH_MAX + 16 + NAME_MAX + 1];
    const struct dirent *x;
    DIR *dir = opendir(from);
    enum err e = ERR_OK;

    if (dir == NULL)
        return err_from_errno(errno);
    while (e == ERR_OK && (x = readdir(dir)) != NULL) {
        snprintf(path, sizeof path, "%s/%s", to, x->d_name);
        if (is_member_file(x->d_name) &&
            renameat(dirfd(dir), x->d_name, AT_FDCWD, path) != 0)
            e = err_from_errno(errno);
    }
    closedir(dir);
    return e;
}

/* Free the name "former.1". Only the oldest directory is ever deleted. */
static void rotate_former(const struct consensus *c)
{
    char older[PATH_MAX + 16], newer[PATH_MAX + 16];

    former_path(c, 1, newer);
    if (access(newer, F_OK) != 0)
        return;
    former_path(c, FORMER_KEPT, older);
    delete_files(older, false);
    for (int i = FORMER_KEPT; i > 1; i--) {
        former_path(c, i, older);
        former_path(c, i - 1, newer);
        (void)rename(newer, older);
    }
}

/* The files are moved one by one, because the directory itself may be a mount point. */
enum err seat_move_aside(const struct consensus *c)
{
    char staging[PATH_MAX + 16], newest[PATH_MAX + 16];
    enum err e;

    if (!seat_has_data(c) && !has_file(c, FORMER_STAGING)) {
        delete_files(c->dir, false);
        return ERR_OK;
    }
    file_path(c, FORMER_STAGING, staging);
    if (mkdir(staging, 0700) != 0 && errno != EEXIST)
        return err_from_errno(errno);
    e = move_files(c->dir, staging);
    if (e != ERR_OK)
        return e;
    rotate_former(c);
    former_path(c, 1, newest);
    if (rename(staging, newest) != 0)
        return err_from_errno(errno);
    log_info(LOG_CLUSTER, "the Raft data of the former cluster is kept in %s",
             newest);
    return ERR_OK;
}

void seat_prepare_dir(const struct consensus *c, bool is_first)
{
    char state[PATH_MAX + 16], aside[PATH_MAX + 16];

    file_path(c, STATE_FILE, state);
    file_path(c, ASIDE_FILE, aside);
    delete_files(c->dir, true);
    if (!is_first)
        (void)rename(state, aside);
    else if (!has_file(c, STATE_FILE))
        (void)rename(aside, state);
}
