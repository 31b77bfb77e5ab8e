#include "store/data_files.h"

#include <fnmatch.h>
#include <limits.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "store/lock.h"

#define HEX4 "[0-9a-f][0-9a-f][0-9a-f][0-9a-f]"

const char *const data_folders[DATA_FOLDERS] = {"keys", "raft"};

struct data_file {
    const char *pattern;
    enum data_file_kind kind;
    enum data_file_format format;
};

/* Every file that a node creates. The first pattern that matches a path decides. */
static const struct data_file data_files[] = {
    {"firn.db", DATA_STORE},
    {"firn.db-*", DATA_STORE},
    {"firn.db.new*", DATA_STORE}, /* of an unfinished backup */
    {"blobs", DATA_STORE},        /* without unfinished uploads */
    {"blobs/[0-9a-f][0-9a-f]", DATA_STORE},
    {"blobs/packs", DATA_STORE},
    {"blobs/tmp", DATA_DISPOSABLE},
    {"blobs/uploads", DATA_DISPOSABLE},
    {"tmp", DATA_DISPOSABLE}, /* blobs/tmp of earlier versions */
    {"tmp/add-*", DATA_DISPOSABLE},

    {"access", DATA_COPIED, FORMAT_STATE},
    {"access-lasting", DATA_COPIED, FORMAT_STATE},
    {"cluster", DATA_COPIED, FORMAT_STATE},
    {"cluster-access", DATA_COPIED, FORMAT_STATE},
    {"counters", DATA_COPIED, FORMAT_STATE},
    {"disk-leases", DATA_COPIED, FORMAT_STATE},
    {"http.crt", DATA_COPIED},
    {"http.key", DATA_COPIED},
    {"key", DATA_COPIED, FORMAT_KEY},
    {"key.old.*", DATA_COPIED},
    {"labels", DATA_COPIED, FORMAT_STATE},
    {"limits", DATA_COPIED, FORMAT_STATE},
    {"overlays", DATA_COPIED, FORMAT_STATE},
    {"relays", DATA_COPIED, FORMAT_STATE},
    {"remote", DATA_COPIED, FORMAT_STATE},
    {"services", DATA_COPIED, FORMAT_STATE},
    {"settings", DATA_COPIED, FORMAT_STATE},
    {"token-creators", DATA_COPIED, FORMAT_STATE},
    {"token-rules", DATA_COPIED, FORMAT_STATE},
    {"tokens", DATA_COPIED, FORMAT_STATE},
    {"users", DATA_COPIED, FORMAT_STATE},
    {"keys", DATA_FOLDER},
    {"keys/.*", DATA_DISPOSABLE},
    {"keys/author*", DATA_COPIED, FORMAT_KEY},
    {"keys/doc-*", DATA_COPIED, FORMAT_KEY},
    {"keys/*", DATA_COPIED},
    {"raft", DATA_FOLDER},
    {"raft/member", DATA_COPIED, FORMAT_STATE},
    {"raft/state", DATA_COPIED, FORMAT_DUMP},
    /* The only keys of a rejoining member. */
    {"raft/state.old", DATA_COPIED, FORMAT_DUMP},
    {"raft/discarded-*.jsonl", DATA_COPIED},
    {"raft/discarded-pending", DATA_COPIED},

    /* A member that voted with an old log could lose acknowledged writes. */
    {"raft/*", DATA_DISPOSABLE},
    /* Records of the past, which a restore must not rewrite. */
    {"audit", DATA_DISPOSABLE},
    {"audit.old", DATA_DISPOSABLE},
    {"history", DATA_DISPOSABLE},
    {"logs", DATA_DISPOSABLE},
    {"logs/own*", DATA_DISPOSABLE},
    {"logs/" HEX4 "*-" HEX4 "*.*", DATA_DISPOSABLE}, /* of other nodes */
    /* Unfinished downloads from URLs. */
    {"imports", DATA_DISPOSABLE},
    {"imports/*", DATA_DISPOSABLE},
    /* The node creates these again. */
    {"boot-sequences", DATA_DISPOSABLE},
    {"downloads", DATA_DISPOSABLE},
    {"lock", DATA_DISPOSABLE},
    {"owner", DATA_DISPOSABLE},
    {"presence", DATA_DISPOSABLE},
    {"reports", DATA_DISPOSABLE},
    {"reserve", DATA_DISPOSABLE},
    {"zeros.cache", DATA_DISPOSABLE},
    {"*.sock", DATA_DISPOSABLE},
    {"lost+found", DATA_DISPOSABLE},
    /* `firn restore` creates these. */
    {RESTORE_COPY, DATA_DISPOSABLE},
    {RESTORE_PENDING, DATA_DISPOSABLE},
    {RESTORE_READY, DATA_DISPOSABLE},
    {RESTORE_FORMER_PREFIX "*", DATA_DISPOSABLE},

    {"*", DATA_UNLISTED},
};

/* The endings of a file that is being written (base/io.h). */
static const char *const temp_endings[] = {".new", "." HEX4 HEX4 ".part"};

static const struct data_file *find_listed(const char *path)
{
    const struct data_file *f = data_files;

    while (fnmatch(f->pattern, path, 0) != 0)
        f++;
    return f;
}

/* An operator's file, such as firn.yaml.new, can have the ending of a temporary one. */
static const struct data_file *find(const char *path)
{
    static const struct data_file temp = {.kind = DATA_DISPOSABLE};
    char stem[PATH_MAX];

    for (const char *dot = path; (dot = strchr(dot, '.')) != NULL; dot++) {
        snprintf(stem, sizeof stem, "%.*s", (int)(dot - path), path);
        for (size_t i = 0; i < sizeof temp_endings / sizeof *temp_endings; i++)
            if (fnmatch(temp_endings[i], dot, 0) == 0 &&
                find_listed(stem)->kind != DATA_UNLISTED)
                return &temp;
    }
    return find_listed(path);
}

enum data_file_kind data_file_kind(const char *path)
{
    return find(path)->kind;
}

enum data_file_format data_file_format(const char *path)
{
    return find(path)->format;
}
