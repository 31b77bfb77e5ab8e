/* For LD_PRELOAD: a thread pauses after it has sent a response or has woken another thread, as if
 * the kernel had preempted it. A client then notices work that the daemon does after responding. */
#include <dlfcn.h>
#include <stdint.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#define PAUSE_NS 20000000

static ssize_t pause_after(ssize_t sent)
{
    if (sent > 0)
        nanosleep(&(struct timespec){.tv_nsec = PAUSE_NS}, NULL);
    return sent;
}

ssize_t sendmsg(int fd, const struct msghdr *message, int flags)
{
    ssize_t (*next)(int, const struct msghdr *, int);
    ssize_t sent;

    *(void **)&next = dlsym(RTLD_NEXT, "sendmsg");
    sent = next(fd, message, flags);
    /* Only datagrams have an address. */
    return message->msg_name == NULL ? pause_after(sent) : sent;
}

ssize_t write(int fd, const void *buf, size_t n)
{
    ssize_t (*next)(int, const void *, size_t);
    ssize_t sent;

    *(void **)&next = dlsym(RTLD_NEXT, "write");
    sent = next(fd, buf, n);
    /* An eventfd takes eight bytes. */
    return n == sizeof(uint64_t) ? pause_after(sent) : sent;
}
