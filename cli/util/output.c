#include "cli/util/output.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

bool output_is_closed(void)
{
    struct pollfd p = {.fd = STDOUT_FILENO};

    return poll(&p, 1, 0) == 1 && (p.revents & (POLLERR | POLLHUP)) != 0;
}

enum err output_error(void)
{
    enum err e = err_from_errno(errno);

    return e == ERR_OK ? ERR_IO : e;
}

enum err output_flush(void)
{
    return fflush(stdout) == 0 ? ERR_OK : output_error();
}

void output_end(void)
{
    raise(SIGPIPE);
}
