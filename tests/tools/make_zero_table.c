/* Writes p2p/crypto/zero_table.bin to standard output, or COUNT of its values from
 * the number FIRST on. The complete table takes about five minutes of CPU time.
 *
 *     make_zero_table | cmp - p2p/crypto/zero_table.bin */
#include <stdio.h>
#include <stdlib.h>

#include "crypto/tree.h"
#include "crypto/zero_table.h"

#define SUBTREE_BYTES ((size_t)ZERO_TABLE_GROUPS * TREE_GROUP)

int main(int argc, char **argv)
{
    static uint8_t zeros[SUBTREE_BYTES];
    uint64_t first = 0, count = ZERO_TABLE_LEN;

    if (argc == 3) {
        first = strtoull(argv[1], NULL, 10);
        count = strtoull(argv[2], NULL, 10);
    } else if (argc != 1) {
        fputs("usage: make_zero_table [FIRST COUNT]\n", stderr);
        return 2;
    }
    for (uint64_t i = first; i < first + count; i++) {
        struct hash value;

        tree_subtree(zeros, sizeof zeros, i * (SUBTREE_BYTES / TREE_CHUNK),
                     false, &value);
        if (fwrite(&value, sizeof value, 1, stdout) != 1)
            return 1;
    }
    return fflush(stdout) == 0 ? 0 : 1;
}
