/* Run a program on a system that lacks a feature:
 *
 *     refuse io_setup|O_DIRECT|O_TMPFILE PROGRAM [ARGUMENT...]
 *
 * A seccomp filter fails the system call, also in the children of the program. */
#include <errno.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

struct refusal {
    const char *name;
    unsigned call;
    int command;   /* the second argument; 0: any */
    unsigned flag; /* in the third argument; 0: any */
};

static const struct refusal refusals[] = {
    {"io_setup", SYS_io_setup, 0, 0},
    {"O_DIRECT", SYS_fcntl, F_SETFL, O_DIRECT},
    {"O_TMPFILE", SYS_openat, 0, O_TMPFILE & ~O_DIRECTORY},
};

#define LOAD(field)                                                            \
    BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field))

static int install_filter(const struct refusal *r)
{
    struct sock_filter code[] = {
        LOAD(nr),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, r->call, 0, 6),
        LOAD(args[1]),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, (unsigned)r->command, 0,
                 r->command != 0 ? 4 : 0),
        LOAD(args[2]),
        BPF_STMT(BPF_ALU | BPF_AND | BPF_K, r->flag),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, r->flag, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EOPNOTSUPP),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    struct sock_fprog program = {sizeof code / sizeof *code, code};

    if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0)
        return -1;
    return prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program);
}

int main(int argc, char **argv)
{
    for (size_t i = 0; argc > 2 && i < sizeof refusals / sizeof *refusals;
         i++) {
        if (strcmp(argv[1], refusals[i].name) != 0)
            continue;
        if (install_filter(&refusals[i]) == 0)
            execv(argv[2], argv + 2);
        perror("refuse");
        return 1;
    }
    fputs("usage: refuse io_setup|O_DIRECT|O_TMPFILE PROGRAM [ARGUMENT...]\n",
          stderr);
    return 2;
}
