#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/io.h"
#include "base/log.h"
#include "crypto/tree.h"
#include "store/files.h"
#include "store/lock.h"

/* ---- the directory ---------------------------------------------------------*/

#define HEX_LEN (HASH_TEXT_SIZE - 1)

static const char *const suffix[] = {
    [FILE_DATA] = ".data", [FILE_TREE] = ".tree"};

void files_name(const struct hash *h, enum file_kind kind,
                char out[static FILES_NAME_SIZE])
{
    char hex[HASH_TEXT_SIZE];

    hash_format(h, hex);
    snprintf(out, FILES_NAME_SIZE, "%.2s/%s%s", hex, hex, suffix[kind]);
}

bool files_parse(const char *base, struct hash *h, enum file_kind *kind)
{
    if (strlen(base) != HEX_LEN + 5)
        return false;
    if (hash_parse_len(base, HEX_LEN, h) != ERR_OK)
        return false;
    *kind =
        strcmp(base + HEX_LEN, suffix[FILE_TREE]) == 0 ? FILE_TREE : FILE_DATA;
    return strcmp(base + HEX_LEN, suffix[*kind]) == 0;
}

static enum err open_dir(int at, const char *name, int *out, struct errmsg *em)
{
    if (mkdirat(at, name, 0700) != 0 && errno != EEXIST) {
        err_set(em, "create %s: %s", name, strerror(errno));
        return err_from_errno(errno);
    }
    *out = openat(at, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (*out < 0) {
        err_set(em, "open %s: %s", name, strerror(errno));
        return err_from_errno(errno);
    }
    return ERR_OK;
}

void files_make_parents(const char *dir)
{
    char path[4096];
    size_t len = strlen(dir);

    if (len >= sizeof path)
        return;
    memcpy(path, dir, len + 1);
    for (char *p = path + 1; *p != '\0'; p++) {
        if (*p != '/')
            continue;
        *p = '\0';
        (void)mkdir(path, 0755);
        *p = '/';
    }
}

static enum err make_fans(const struct files *f, struct errmsg *em)
{
    char name[3];

    for (unsigned i = 0; i < 256; i++) {
        snprintf(name, sizeof name, "%02x", i);
        if (mkdirat(f->blobs, name, 0700) != 0 && errno != EEXIST) {
            err_set(em, "create blobs/%s: %s", name, strerror(errno));
            return err_from_errno(errno);
        }
    }
    /* A file survives a power cut only if its directory does. */
    if (fsync(f->blobs) != 0 || fsync(f->root) != 0) {
        err_set(em, "flush the directory: %s", strerror(errno));
        return err_from_errno(errno);
    }
    return ERR_OK;
}

static enum err lock_dir(struct files *f, struct errmsg *em)
{
    enum err e;

    f->lock = openat(f->root, "lock", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (f->lock < 0) {
        err_set(em, "open lock: %s", strerror(errno));
        return err_from_errno(errno);
    }
    e = store_lock(f->lock, em);
    if (e == ERR_OK)
        e = store_check_restore(f->root, em);
    if (e != ERR_OK)
        return e;
    f->had_owner = store_lock_sign(f->lock);
    if (faccessat(f->root, RESTORE_COPY, F_OK, 0) == 0)
        log_warn(LOG_STORE,
                 "`firn restore` was interrupted, so the node has its former "
                 "data; repeat the command, or delete " RESTORE_COPY
                 " in the data directory");
    return ERR_OK;
}

DIR *files_list(int at, const char *name)
{
    int fd = openat(at, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);
    DIR *d = fd >= 0 ? fdopendir(fd) : NULL;

    if (d == NULL && fd >= 0)
        close(fd);
    return d;
}

/* Remove the files of interrupted adds, whose names begin with `prefix`. */
static void empty_tmp(int at, const char *prefix)
{
    DIR *d = files_list(at, "tmp");
    struct dirent *ent;

    if (d == NULL)
        return;
    while ((ent = readdir(d)) != NULL) {
        if (ent->d_name[0] != '.' &&
            strncmp(ent->d_name, prefix, strlen(prefix)) == 0)
            unlinkat(dirfd(d), ent->d_name, 0);
    }
    closedir(d);
}

/* Older versions had tmp/ beside blobs/. On a full disk, the store uses that
 * directory until the next start. A rename would not do, because a new name in
 * blobs/ can need a block too. */
static enum err open_tmp(struct files *f, struct errmsg *em)
{
    enum err e = open_dir(f->blobs, "tmp", &f->tmp, em);

    empty_tmp(f->blobs, "");
    empty_tmp(f->root, "add-"); /* the operator may use this directory too */
    if (e == ERR_NO_SPACE)
        f->tmp = openat(f->root, "tmp", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    else
        (void)unlinkat(f->root, "tmp", AT_REMOVEDIR);
    return f->tmp >= 0 ? ERR_OK : e;
}

enum err files_open(const char *dir, struct files *out, struct errmsg *em)
{
    struct files f = {-1, -1, -1, -1};
    enum err e;

    files_make_parents(dir);
    e = open_dir(AT_FDCWD, dir, &f.root, em);
    if (e == ERR_OK)
        e = lock_dir(&f, em);
    if (e == ERR_OK)
        e = open_dir(f.root, "blobs", &f.blobs, em);
    if (e == ERR_OK)
        e = open_tmp(&f, em);
    if (e == ERR_OK)
        e = make_fans(&f, em);
    if (e != ERR_OK) {
        files_close(&f);
        return e;
    }
    *out = f;
    return ERR_OK;
}

void files_clear_owner(const struct files *f)
{
    if (f->lock >= 0)
        (void)!ftruncate(f->lock, 0);
}

void files_close(struct files *f)
{
    int *const fds[] = {&f->blobs, &f->tmp, &f->root, &f->lock};

    for (size_t i = 0; i < sizeof fds / sizeof fds[0]; i++) {
        if (*fds[i] >= 0)
            close(*fds[i]);
        *fds[i] = -1;
    }
}

static enum err probe_dir(int dir)
{
    static const char bytes[4096];
    int fd;
    enum err e = io_open_temp(dir, ".", &fd);

    if (e != ERR_OK)
        return e;
    e = io_write_at(fd, bytes, sizeof bytes, 0);
    close(fd);
    return e;
}

enum err files_probe(const struct files *f)
{
    enum err e = probe_dir(f->root);

    return e == ERR_OK ? probe_dir(f->tmp) : e;
}

enum err files_open_blob(const struct files *f, const struct hash *h,
                         enum file_kind kind, int flags, int *fd_out)
{
    char name[FILES_NAME_SIZE];
    int fd;

    files_name(h, kind, name);
    fd = openat(f->blobs, name, flags | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0)
        return err_from_errno(errno);
    *fd_out = fd;
    return ERR_OK;
}

enum err files_len(const struct files *f, const struct hash *h,
                   enum file_kind kind, uint64_t *out)
{
    char name[FILES_NAME_SIZE];
    struct stat st;

    files_name(h, kind, name);
    if (fstatat(f->blobs, name, &st, AT_SYMLINK_NOFOLLOW) != 0)
        return err_from_errno(errno);
    if (!S_ISREG(st.st_mode))
        return ERR_IO;
    *out = (uint64_t)st.st_size;
    return ERR_OK;
}

bool files_fit(const struct files *f, const struct hash *h, uint64_t size)
{
    uint64_t len = 0;

    return files_len(f, h, FILE_DATA, &len) == ERR_OK && len == size &&
           files_len(f, h, FILE_TREE, &len) == ERR_OK &&
           len == tree_outboard_size(size);
}

enum err files_unlink(const struct files *f, const struct hash *h)
{
    char name[FILES_NAME_SIZE];
    enum err e = ERR_OK;

    for (int kind = FILE_DATA; kind <= FILE_TREE; kind++) {
        files_name(h, (enum file_kind)kind, name);
        if (unlinkat(f->blobs, name, 0) != 0 && errno != ENOENT)
            e = err_from_errno(errno);
    }
    return e;
}

enum err files_open_dir(const struct files *f, const struct hash *h,
                        int *fd_out)
{
    char name[FILES_NAME_SIZE];
    int fd;

    files_name(h, FILE_DATA, name);
    name[2] = '\0';
    fd = openat(f->blobs, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return err_from_errno(errno);
    *fd_out = fd;
    return ERR_OK;
}

/* ---- maps: a table of address ranges, which the handler of SIGBUS reads ---------*/

#define SLOTS 65536

/* `begin` is set last and cleared first; zero: the slot is free. */
struct mapping_slot {
    atomic_uintptr_t begin;
    atomic_uintptr_t end;
    struct mapping *mapping;
};

struct mapping {
    uint8_t *at;
    size_t len;
    struct mapping_slot *slot;
    atomic_bool is_damaged;
    mapping_retry_fn *retry; /* only for a map of another owner */
    void *arg;
};

static struct mapping_slot slots[SLOTS];
static atomic_size_t slots_used; /* those beyond were never taken */
static pthread_mutex_t slots_lock = PTHREAD_MUTEX_INITIALIZER;
static size_t slots_hint; /* where to look for a free one; locked */
static struct sigaction earlier;
static size_t page_size;

static struct mapping_slot *find_slot(uintptr_t addr)
{
    size_t used = atomic_load(&slots_used);

    for (size_t i = 0; i < used; i++) {
        uintptr_t begin = atomic_load(&slots[i].begin);

        if (begin != 0 && addr >= begin && addr < atomic_load(&slots[i].end))
            return &slots[i];
    }
    return NULL;
}

static void call_earlier_handler(int sig, siginfo_t *info, void *context)
{
    if (earlier.sa_flags & SA_SIGINFO) {
        earlier.sa_sigaction(sig, info, context);
    } else if (earlier.sa_handler != SIG_DFL && earlier.sa_handler != SIG_IGN) {
        earlier.sa_handler(sig);
    } else {
        /* The instruction runs again and dies with the default action. */
        signal(sig, SIG_DFL);
    }
}

static bool handle_fault(struct mapping *m, void *page)
{
    if (m->retry != NULL)
        return m->retry(page, m->arg);
    if (mmap(page, page_size, PROT_READ,
             MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0) == MAP_FAILED)
        return false;
    atomic_store(&m->is_damaged, true);
    return true;
}

static void on_sigbus(int sig, siginfo_t *info, void *context)
{
    uintptr_t addr = (uintptr_t)info->si_addr;
    struct mapping_slot *slot = find_slot(addr);
    int saved = errno;
    void *page = (void *)(addr & ~(uintptr_t)(page_size - 1));

    if (slot == NULL || !handle_fault(slot->mapping, page))
        call_earlier_handler(sig, info, context);
    errno = saved;
}

static void install_handler(void)
{
    struct sigaction sa = {.sa_sigaction = on_sigbus,
                           .sa_flags = SA_SIGINFO | SA_NODEFER | SA_ONSTACK};

    page_size = (size_t)sysconf(_SC_PAGESIZE);
    sigemptyset(&sa.sa_mask);
    sigaction(SIGBUS, &sa, &earlier);
}

void mapping_catch_faults(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;

    pthread_once(&once, install_handler);
}

static struct mapping_slot *take_slot(struct mapping *m)
{
    uintptr_t begin = (uintptr_t)m->at;
    struct mapping_slot *slot = NULL;

    pthread_mutex_lock(&slots_lock);
    for (size_t n = 0; n < SLOTS && slot == NULL; n++) {
        size_t i = (slots_hint + n) % SLOTS;

        if (atomic_load(&slots[i].begin) != 0)
            continue;
        slot = &slots[i];
        slots_hint = i + 1;
        if (i >= atomic_load(&slots_used))
            atomic_store(&slots_used, i + 1);
        slot->mapping = m;
        atomic_store(&slot->end, begin + m->len);
        atomic_store(&slot->begin, begin);
    }
    pthread_mutex_unlock(&slots_lock);
    return slot;
}

static void give_slot(struct mapping_slot *slot)
{
    pthread_mutex_lock(&slots_lock);
    atomic_store(&slot->begin, 0);
    /* Low numbers are taken first, so that the handler reads few slots. */
    if ((size_t)(slot - slots) < slots_hint)
        slots_hint = (size_t)(slot - slots);
    pthread_mutex_unlock(&slots_lock);
}

enum err mapping_watch(void *at, size_t len, mapping_retry_fn *retry, void *arg,
                       struct mapping **out)
{
    struct mapping *m = malloc(sizeof *m);

    if (m == NULL)
        return ERR_NOMEM;
    *m = (struct mapping){.at = at, .len = len, .retry = retry, .arg = arg};
    m->slot = take_slot(m);
    if (m->slot == NULL) {
        free(m);
        return ERR_LIMIT;
    }
    *out = m;
    return ERR_OK;
}

enum err mapping_new(int fd, uint64_t len, struct mapping **out)
{
    enum err e;
    void *at;

    if (len > PTRDIFF_MAX)
        return ERR_TOO_LARGE;
    at = mmap(NULL, len, PROT_READ, MAP_SHARED, fd, 0);
    if (at == MAP_FAILED)
        return errno == ENOMEM ? ERR_TOO_LARGE : err_from_errno(errno);
    e = mapping_watch(at, len, NULL, NULL, out);
    if (e != ERR_OK)
        munmap(at, len);
    return e;
}

void mapping_free(struct mapping *m)
{
    if (m == NULL)
        return;
    give_slot(m->slot);
    if (m->retry == NULL)
        munmap(m->at, m->len);
    free(m);
}

const uint8_t *mapping_at(const struct mapping *m)
{
    return m->at;
}

bool mapping_is_damaged(const struct mapping *m)
{
    return atomic_load(&m->is_damaged);
}

enum err mapping_repair(struct mapping *m, int fd)
{
    /* Cleared first, so that damage found while mapping is not lost. */
    atomic_store(&m->is_damaged, false);
    if (mmap(m->at, m->len, PROT_READ, MAP_SHARED | MAP_FIXED, fd, 0) ==
        MAP_FAILED) {
        atomic_store(&m->is_damaged, true);
        return err_from_errno(errno);
    }
    return ERR_OK;
}
