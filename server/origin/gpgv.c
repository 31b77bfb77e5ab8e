/* gpgv exits with 0 even if the key is expired or revoked. Only its status lines report that;
 * doc/DETAILS of GnuPG specifies them. */
#include "server/origin/gpgv.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/io.h"
#include "base/subprocess.h"
#include "formats/openpgp.h"

#define TIMEOUT_MS 60000
#define STATUS_MAX 65536
#define KEYRING_MAX (32u << 20) /* with the copies of its revocations */
#define HEX "%64[0-9A-F]"

/* The descriptors of gpgv. */
enum gpgv_file {
    FILE_TEXT,
    FILE_OUTPUT,
    FILE_ERRORS,
    FILE_STATUS,
    FILE_KEYRING,
    FILE_SIGNATURE,
    FILE_COUNT
};

/* ---- the status ---- */

/* The first argument of each keyword is the id of the key. */
static const struct {
    const char *keyword, *problem;
} failures[] = {
    {"BADSIG", "does not match the file"},
    {"EXPSIG", "has expired"},
    {"EXPKEYSIG", "is refused, because the key has expired"},
    {"REVKEYSIG", "is refused, because the key is revoked"},
    {"NO_PUBKEY", "cannot be verified, because the key is not in the keyring"},
};

/* MD5, SHA-1 and RIPEMD-160. The option --weak-digest would also reject the self-signatures of
 * old keys, and ignore their revocations. */
static bool is_weak_digest(const char *number)
{
    return number[0] <= '3' && number[1] == '\0';
}

static enum err read_status_line(const char *line,
                                 char signer[static GPGV_FINGERPRINT_SIZE],
                                 struct errmsg *em)
{
    char keyword[32], key[GPGV_FINGERPRINT_SIZE], digest[4];

    if (sscanf(line, "[GNUPG:] %31s " HEX, keyword, key) != 2)
        return ERR_OK;
    for (size_t i = 0; i < sizeof failures / sizeof *failures; i++) {
        if (strcmp(keyword, failures[i].keyword) == 0) {
            err_set(em, "the signature by the key %s %s", key,
                    failures[i].problem);
            return ERR_MISMATCH;
        }
    }
    if (sscanf(line,
               "[GNUPG:] VALIDSIG %*s %*s %*s %*s %*s %*s %*s %3s %*s " HEX,
               digest, key) != 2)
        return ERR_OK;
    if (is_weak_digest(digest)) {
        err_set(em,
                "the signature by the key %s uses a weak hash, such as SHA-1",
                key);
        return ERR_MISMATCH;
    }
    if (*signer == '\0')
        memcpy(signer, key, sizeof key);
    return ERR_OK;
}

enum err gpgv_read_status(char *status, bool has_succeeded,
                          char signer[static GPGV_FINGERPRINT_SIZE],
                          struct errmsg *em)
{
    enum err e = ERR_OK;

    *signer = '\0';
    while (e == ERR_OK && status != NULL)
        e = read_status_line(strsep(&status, "\n"), signer, em);
    if (e != ERR_OK || (has_succeeded && *signer != '\0'))
        return e;
    err_set(em, "gpgv cannot verify the signature; the signature or the "
                "keyring is damaged, or has an unsupported format");
    return ERR_MISMATCH;
}

/* ---- the process ---- */

static enum err open_file(struct slice content, int *out)
{
    *out = memfd_create("gpgv", MFD_CLOEXEC);
    if (*out < 0)
        return err_from_errno(errno);
    return content.len > 0 ? io_write_at(*out, content.ptr, content.len, 0)
                           : ERR_OK;
}

/* Replace the content of `out`. */
static enum err read_file(int fd, struct buf *out)
{
    struct stat st;
    enum err e;

    if (fstat(fd, &st) != 0)
        return err_from_errno(errno);
    out->len = 0;
    e = buf_reserve(out, (size_t)st.st_size);
    if (e != ERR_OK)
        return e;
    if (pread(fd, out->ptr, (size_t)st.st_size, 0) != st.st_size)
        return ERR_IO;
    out->len = (size_t)st.st_size;
    return ERR_OK;
}

struct gpgv_wait {
    const atomic_bool *must_stop;
    uint64_t deadline_ms;
};

static enum err check_wait(void *arg)
{
    const struct gpgv_wait *w = arg;

    if (atomic_load(w->must_stop))
        return ERR_CANCELLED;
    return clock_mono_ms() < w->deadline_ms ? ERR_OK : ERR_TIMEOUT;
}

static enum err run_gpgv(struct subprocess *p, const struct gpgv_config *cfg,
                         struct slice text)
{
    struct slice contents[FILE_COUNT] = {
        [FILE_TEXT] = text, [FILE_SIGNATURE] = cfg->signature};
    struct buf keyring;
    enum err e;

    buf_init(&keyring, KEYRING_MAX);
    e = openpgp_attach_revocations(cfg->keyring, &keyring);
    contents[FILE_KEYRING] = (struct slice){keyring.ptr, keyring.len};
    for (int i = 0; i < FILE_COUNT; i++) {
        p->fds[i] = -1;
        if (e == ERR_OK && i != FILE_ERRORS)
            e = open_file(contents[i], &p->fds[i]);
    }
    buf_clear(&keyring);
    return e == ERR_OK ? subprocess_run(p) : e;
}

enum err gpgv_verify(const struct gpgv_config *cfg, struct buf *text,
                     char fingerprint[static GPGV_FINGERPRINT_SIZE],
                     struct errmsg *em)
{
    char program[PATH_MAX];
    bool is_detached = cfg->signature.len > 0;
    /* The numbers are those of enum gpgv_file. */
    const char *const argv[] = {program,
                                "--homedir=/nonexistent",
                                "--status-fd=3",
                                "--keyring=/proc/self/fd/4",
                                is_detached ? "/proc/self/fd/5" : "--output=-",
                                "-",
                                NULL};
    struct gpgv_wait wait = {cfg->must_stop, clock_mono_ms() + TIMEOUT_MS};
    struct subprocess p = {.argv = argv,
                           .fds_len = FILE_COUNT,
                           .max_file_bytes = text->max,
                           .poll = check_wait,
                           .arg = &wait};
    struct buf status;
    enum err e;

    if (!subprocess_find("gpgv", program)) {
        err_set(em,
                "a keyring needs gpgv on the node; install the package "
                "gpgv (Debian, Ubuntu), gnupg2 (RHEL, Fedora) or gpg2 (SUSE)");
        return ERR_UNSUPPORTED;
    }
    buf_init(&status, STATUS_MAX);
    e = run_gpgv(&p, cfg, (struct slice){text->ptr, text->len});
    if (e == ERR_OK)
        e = read_file(p.fds[FILE_STATUS], &status);
    if (e == ERR_OK)
        e = buf_add_u8(&status, '\0');
    if (e == ERR_OK)
        e = gpgv_read_status((char *)status.ptr, p.status == 0, fingerprint,
                             em);
    if (e == ERR_OK && !is_detached)
        e = read_file(p.fds[FILE_OUTPUT], text);
    for (int i = 0; i < FILE_COUNT; i++)
        if (i != FILE_ERRORS && p.fds[i] >= 0)
            close(p.fds[i]);
    buf_clear(&status);
    return e;
}
