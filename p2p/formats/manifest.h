/* A manifest lists the files, folders and symbolic links below a folder, with
 * their relative paths, for transfer to another machine.
 *
 * A path has "/" between its parts, no part that is empty, "." or "..", and no
 * NUL; it need not be UTF-8. Its first part has no control character either, because
 * that part serves as a name in lists and URLs. A list that came from a peer may hold
 * anything until manifest_check() has marked what cannot be written.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"

#define MANIFEST_PATH_MAX 4095 /* bytes; the kernel's limit */
#define MANIFEST_PART_MAX 255

#define MANIFEST_FILE_MODE 0644u   /* default for a file */
#define MANIFEST_FOLDER_MODE 0755u /* default for a folder */

enum manifest_kind {
    MANIFEST_FILE,
    MANIFEST_FOLDER,
    MANIFEST_LINK,
    /* The sender has this path, but could not send it. Only a list that is written as a collection
     * has such entries, and they conflict with no other. */
    MANIFEST_SKIPPED
};

/* A modification time, in the years 1000 to 9999. All zero: none is known. */
struct manifest_time {
    int64_t s;   /* since 1970-01-01T00:00:00Z */
    uint32_t ns; /* below 10^9 */
    bool is_known;
};

struct manifest_entry {
    enum manifest_kind kind;
    unsigned mode;       /* permission bits, at most 0777; 0 for a link */
    uint64_t size;       /* of a file's content, where it is known */
    struct slice path;   /* borrowed */
    struct slice target; /* target of a link; borrowed */
    const char *fault;   /* why it cannot be written, or NULL; a constant */
    struct manifest_time mtime;
};

/* The result is unknown if `s` or `ns` is out of range. */
struct manifest_time manifest_time_make(int64_t s, uint64_t ns);

/* Write a known time as RFC 3339 in UTC: "2019-07-01T12:00:00.000000000Z". */
#define MANIFEST_TIME_SIZE 31 /* with the NUL */
void manifest_time_format(const struct manifest_time *t,
                          char out[static MANIFEST_TIME_SIZE]);

/* Read a time as moment_parse() does, with zero to nine digits of fraction. The result is unknown
 * for any other string. */
struct manifest_time manifest_time_parse(const char *text);

/* Returns the reason why this path is not allowed below a folder, or NULL if it
 * is allowed. */
const char *manifest_path_fault(const struct slice *path);

/* Is the path valid UTF-8? Control characters are valid. */
bool manifest_is_utf8(const struct slice *path);

/* Has the path a byte below 0x20, or 0x7f? */
bool manifest_has_control(const struct slice *path);

/* A path for a message: escaped as by ESCAPE_PLAIN, and truncated with "...". */
struct shown_path {
    char text[256];
};
struct shown_path manifest_show(struct slice path);

/* Can a link with this target exist? */
bool manifest_is_target(const struct slice *target);

/* Returns the reason why this link could lead out of the folder, judged by its
 * target string alone, or NULL. Links that pass this check cannot lead out in
 * combination either. */
const char *manifest_link_fault(const struct manifest_entry *link);

/* The first part of a path. */
struct slice manifest_top(const struct slice *path);

/* Order by path, so that the content of a folder directly follows the folder. */
int manifest_compare(const struct slice *a, const struct slice *b);

bool manifest_is_below(const struct slice *path, const struct slice *folder);

/* Is `e` a folder that needs no entry, because `next` lies below it, and it has the default mode
 * and no time? */
bool manifest_implies(const struct manifest_entry *next,
                      const struct manifest_entry *e);

/* Set `fault` of every entry. Entries without a fault have distinct paths, and
 * none lies below a file or a link. Of two entries with the same path, the
 * first is kept. If a file has the path of a folder with content, the content
 * is kept.
 *   ERR_NOMEM  out of memory */
ERR_RESULT enum err manifest_check(struct manifest_entry *entries, size_t len);
