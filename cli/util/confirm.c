#include "cli/util/confirm.h"

#include <stdio.h>

#include "cli/util/opts.h"
#include "cli/util/table.h"

bool confirm_is_needed(const struct opts *o)
{
    return !opts_has(o, "yes") && term_is_tty(stdin) && term_is_tty(stderr);
}

bool confirm_ask(const char *question)
{
    char answer[8] = "";

    fprintf(stderr, "%s [y/N] ", question);
    fflush(stderr);
    return fgets(answer, sizeof answer, stdin) != NULL &&
           (answer[0] == 'y' || answer[0] == 'Y');
}
