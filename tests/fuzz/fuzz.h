/* What the fuzz targets share. Thread: the one that runs the inputs. */
#pragma once

#include <assert.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/log.h"
#include "base/loop.h"
#include "crypto/key.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

/* A slow target defines this, to limit the mutations of each file in standalone.c. */
extern const size_t fuzz_mutations;

/* Calls of `name` from other files go to __wrap_name(), which the target defines;
 * __real_name() is the original. cmake/fuzz.cmake reads these lines. */
#define MOCK(name) __typeof__(name) __wrap_##name, __real_##name

/* Unlike assert(), for conditions that have effects. */
#define REQUIRE(condition) fuzz_require(condition, #condition, __LINE__)
#define REQUIRE_OK(call) REQUIRE((call) == ERR_OK)

static inline void fuzz_require(bool holds, const char *text, int line)
{
    if (holds)
        return;
    fprintf(stderr, "line %d: %s is false\n", line, text);
    abort();
}

static inline bool fuzz_equal(struct slice a, struct slice b)
{
    return a.len == b.len && (a.len == 0 || memcmp(a.ptr, b.ptr, a.len) == 0);
}

static inline struct slice fuzz_bytes(const struct buf *b)
{
    return (struct slice){b->ptr, b->len};
}

/* `s` without its first `len` bytes. */
static inline struct slice fuzz_after(struct slice s, size_t len)
{
    REQUIRE(len <= s.len);
    return (struct slice){len < s.len ? s.ptr + len : NULL, s.len - len};
}

static inline bool fuzz_starts_with(struct slice s, const char *text)
{
    return s.len >= strlen(text) && memcmp(s.ptr, text, strlen(text)) == 0;
}

/* The bytes up to the first NUL, as a string that the caller frees. */
static inline char *fuzz_string(struct slice s)
{
    char *text = strndup(s.len > 0 ? (const char *)s.ptr : "", s.len);

    REQUIRE(text != NULL);
    return text;
}

/* The corpora contain the ids and signatures of these keys. */
enum fuzz_role { FUZZ_SELF = 1, FUZZ_PEER, FUZZ_OTHER, FUZZ_ROLES };

static inline const struct key *fuzz_key(enum fuzz_role role)
{
    static struct key keys[FUZZ_ROLES];
    static bool is_made[FUZZ_ROLES];

    if (!is_made[role])
        key_from_seed((const uint8_t[KEY_SEED_LEN]){role}, &keys[role]);
    is_made[role] = true;
    return &keys[role];
}

/* One loop for all inputs. The first call turns the log off. */
static inline struct loop *fuzz_loop(void)
{
    static struct loop *loop;

    if (loop == NULL) {
        log_setup(LOG_OFF, LOG_TEXT);
        REQUIRE_OK(loop_new(&loop));
    }
    return loop;
}

static inline const char *fuzz_dir(void);

static inline int fuzz_remove_file(const char *path, const struct stat *st,
                                   int kind, struct FTW *at)
{
    return remove(path);
}

static inline void fuzz_remove_dir(void)
{
    (void)nftw(fuzz_dir(), fuzz_remove_file, 8, FTW_DEPTH | FTW_PHYS);
}

/* A private directory, which is removed at exit. */
static inline const char *fuzz_dir(void)
{
    static char dir[32]; /* short, because it holds Unix sockets */

    if (*dir == '\0') {
        const char *tmp = getenv("TMPDIR");

        if (tmp == NULL || *tmp != '/' ||
            strlen(tmp) + sizeof "/firn-fuzz-XXXXXX" > sizeof dir)
            tmp = "/tmp";
        snprintf(dir, sizeof dir, "%.14s/firn-fuzz-XXXXXX", tmp);
        REQUIRE(mkdtemp(dir) != NULL && atexit(fuzz_remove_dir) == 0);
    }
    return dir;
}

static inline void fuzz_write_file(const char *path, struct slice content)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

    REQUIRE(fd >= 0);
    REQUIRE(content.len == 0 ||
            write(fd, content.ptr, content.len) == (ssize_t)content.len);
    close(fd);
}
