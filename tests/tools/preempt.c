/* For LD_PRELOAD: a thread pauses after it has sent an HTTP response, as if the kernel had
 * preempted it. A client then notices work that the daemon does after responding. */
#include <sys/socket.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define PAUSE_NS 50000000

ssize_t sendmsg(int fd, const struct msghdr *message, int flags)
{
    ssize_t sent = syscall(SYS_sendmsg, fd, message, flags);

    /* Only datagrams have an address. */
    if (sent > 0 && message->msg_name == NULL)
        nanosleep(&(struct timespec){.tv_nsec = PAUSE_NS}, NULL);
    return sent;
}
