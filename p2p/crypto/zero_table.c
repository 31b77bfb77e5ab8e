#include "crypto/zero_table.h"

#include <assert.h>

static_assert(sizeof zero_table == 2097152, "the length that is included");

/* The assembler fails if the file is shorter. */
__asm__(".pushsection .rodata\n"
        ".balign 64\n"
        ".global zero_table\n"
        ".hidden zero_table\n"
        "zero_table:\n"
        ".incbin \"" ZERO_TABLE_PATH "\", 0, 2097152\n"
        ".popsection\n");
