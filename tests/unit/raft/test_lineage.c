/* The leader's verdict on the position of another node. */
#include "raft/lineage.h"
#include "test.h"

static struct lineage lineage;

TEST(lineage, verdicts)
{
    static const struct {
        struct lineage_position position;
        enum lineage_verdict verdict;
    } cases[] = {
        {{{30, 3, 300}, 35}, LINEAGE_SAME},
        {{{20, 2, 200}, 29}, LINEAGE_SAME},
        {{{20, 0, 200}, 20}, LINEAGE_SAME},
        {{{5, 9, 900}, 5}, LINEAGE_UNKNOWN},
        {{{10, 1, 100}, 10}, LINEAGE_UNKNOWN},
        {{{10, 9, 100}, 10}, LINEAGE_AHEAD},
        {{{25, 2, 200}, 25}, LINEAGE_AHEAD},
        {{{30, 9, 900}, 30}, LINEAGE_AHEAD},
        {{{UINT64_MAX, 3, 300}, 0}, LINEAGE_AHEAD},
        {{{20, 2, 900}, 20}, LINEAGE_DIFFERENT},
        {{{20, 2, 200}, 30}, LINEAGE_OTHER_LOG},
        {{{30, 3, 300}, 36}, LINEAGE_OTHER_LOG},
    };

    lineage_clear(&lineage);
    lineage_add(&lineage, (struct lineage_state){10, 1, 0});
    lineage_add(&lineage, (struct lineage_state){20, 2, 200});
    lineage_add(&lineage, (struct lineage_state){30, 3, 300});
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        CHECK_EQ_U64(lineage_judge(&lineage, 35, &cases[i].position),
                     cases[i].verdict);
}

TEST(lineage, a_forgotten_position_is_unknown)
{
    const uint64_t last = LINEAGE_STATES + 1;

    lineage_clear(&lineage);
    for (uint64_t i = 1; i <= last; i++)
        lineage_add(&lineage, (struct lineage_state){i, i, i});
    for (uint64_t i = 1; i <= 2; i++) {
        struct lineage_position p = {{i, i, i}, i};

        CHECK_EQ_U64(lineage_judge(&lineage, last, &p),
                     i == 1 ? LINEAGE_UNKNOWN : LINEAGE_SAME);
    }
}
