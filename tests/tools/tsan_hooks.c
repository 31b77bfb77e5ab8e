/* Linked into every program of a ThreadSanitizer build. */
#include <dlfcn.h>
#include <stdarg.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <uv.h>

#define SYSCALL_ARGS 6

/* libuv closes descriptors through this function, which the sanitizer does not intercept. It would
 * then report a race when another thread gets the same number. */
long syscall(long number, ...)
{
    long (*next)(long, ...);
    long a[SYSCALL_ARGS];
    va_list args;

    va_start(args, number);
    for (int i = 0; i < SYSCALL_ARGS; i++)
        a[i] = va_arg(args, long);
    va_end(args);
    if (number == SYS_close)
        return close((int)a[0]);
    *(void **)&next = dlsym(RTLD_NEXT, "syscall");
    return next(number, a[0], a[1], a[2], a[3], a[4], a[5]);
}

typedef int poll_stop_fn(uv_poll_t *poll);

/* Reports omit most frames of libraries, so tests/unit/lib/tsan.txt needs this one. */
__attribute__((noinline)) static int stop_poll_for_libraft(poll_stop_fn *next,
                                                           uv_poll_t *poll)
{
    return next(poll);
}

int uv_poll_stop(uv_poll_t *poll)
{
    poll_stop_fn *next;
    Dl_info caller;

    *(void **)&next = dlsym(RTLD_NEXT, "uv_poll_stop");
    if (dladdr(__builtin_return_address(0), &caller) != 0 &&
        strstr(caller.dli_fname, "libraft") != NULL)
        return stop_poll_for_libraft(next, poll);
    return next(poll);
}
