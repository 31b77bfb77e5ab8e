#include "server/http/descriptors.h"

#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/fd_pass.h"
#include "base/rng.h"

#define CHANNELS_MAX 32
#define CHANNEL_LIFE_MS 10000
#define CLOSERS_MAX 8

struct descriptor_channel {
    uint64_t id; /* 0: the slot is free */
    uint64_t expires_ms;
    int fd;
};

struct descriptors {
    pthread_mutex_t lock;
    struct descriptor_channel at[CHANNELS_MAX];
};

enum err descriptors_new(struct descriptors **out)
{
    *out = calloc(1, sizeof **out);
    if (*out == NULL)
        return ERR_NOMEM;
    pthread_mutex_init(&(*out)->lock, NULL);
    return ERR_OK;
}

static void close_expired(struct descriptors *d, uint64_t now_ms)
{
    pthread_mutex_lock(&d->lock);
    for (size_t i = 0; i < CHANNELS_MAX; i++) {
        if (d->at[i].id != 0 && d->at[i].expires_ms <= now_ms) {
            close(d->at[i].fd);
            d->at[i].id = 0;
        }
    }
    pthread_mutex_unlock(&d->lock);
}

void descriptors_sweep(struct descriptors *d)
{
    close_expired(d, clock_mono_ms());
}

void descriptors_free(struct descriptors *d)
{
    if (d == NULL)
        return;
    close_expired(d, UINT64_MAX);
    pthread_mutex_destroy(&d->lock);
    free(d);
}

static struct descriptor_channel *find_channel(struct descriptors *d,
                                               uint64_t id)
{
    for (size_t i = 0; i < CHANNELS_MAX; i++)
        if (d->at[i].id == id)
            return &d->at[i];
    return NULL;
}

enum err descriptors_open(struct descriptors *d, uint64_t *id, int *client_end)
{
    struct descriptor_channel *slot;
    enum err e = ERR_LIMIT;
    int ends[2];

    pthread_mutex_lock(&d->lock);
    slot = find_channel(d, 0);
    if (slot != NULL &&
        socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0,
                   ends) == 0) {
        *slot = (struct descriptor_channel){.id = 1 + rng_below(INT64_MAX),
                                            .expires_ms = clock_mono_ms() +
                                                          CHANNEL_LIFE_MS,
                                            .fd = ends[0]};
        *id = slot->id;
        *client_end = ends[1];
        e = ERR_OK;
    }
    pthread_mutex_unlock(&d->lock);
    return e;
}

int descriptors_take(struct descriptors *d, uint64_t id)
{
    struct descriptor_channel *slot;
    int fd = -1;

    pthread_mutex_lock(&d->lock);
    slot = id != 0 ? find_channel(d, id) : NULL;
    if (slot != NULL) {
        fd = slot->fd;
        slot->id = 0;
    }
    pthread_mutex_unlock(&d->lock);
    return fd;
}

/* ---- untrusted descriptors ------------------------------------------------
 *
 * On FUSE or NFS, read(), fstat() and even close() can block without end. The node
 * therefore accepts only files on the file system of its store, which it depends on anyway.
 * A detached thread closes any other descriptor. Those threads can outlive the server, so
 * their count is global. */

static atomic_int closers;

static void *run_closer(void *arg)
{
    close(*(int *)arg);
    free(arg);
    atomic_fetch_sub(&closers, 1);
    return NULL;
}

static void close_detached(int fd)
{
    int *arg = malloc(sizeof *arg);
    pthread_t thread;

    atomic_fetch_add(&closers, 1);
    if (arg != NULL)
        *arg = fd;
    /* After a failure, the descriptor stays open and counts against CLOSERS_MAX. */
    if (arg != NULL && pthread_create(&thread, NULL, run_closer, arg) == 0)
        pthread_detach(thread);
    else
        free(arg);
}

int descriptors_receive(int channel, dev_t device)
{
    struct statx st;
    char byte;
    int fd = -1;

    if (atomic_load(&closers) < CLOSERS_MAX)
        (void)fd_pass_receive(channel, &byte, 1, &fd);
    if (fd < 0)
        return -1;
    /* AT_STATX_DONT_SYNC uses only the attributes that the kernel has cached. */
    if (statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_TYPE, &st) ==
            0 &&
        S_ISREG(st.stx_mode) &&
        makedev(st.stx_dev_major, st.stx_dev_minor) == device)
        return fd;
    close_detached(fd);
    return -1;
}
