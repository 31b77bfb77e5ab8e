/* The verdict that is drawn from samples of a bottleneck. */
#include "transfers/bottleneck.h"

#include "test.h"

/* Each character is a sample: 'l' link, 'd' disk, '.' none. Returns the number of changes. */
static unsigned feed(struct bottleneck_verdict *v, const char *samples)
{
    unsigned changes = 0;

    for (; *samples != '\0'; samples++) {
        struct bottleneck b = {.kind = *samples == 'l'   ? BOTTLENECK_LINK
                                       : *samples == 'd' ? BOTTLENECK_DISK
                                                         : BOTTLENECK_NONE};

        changes += bottleneck_vote(v, &b);
    }
    return changes;
}

TEST(bottleneck, a_short_or_mixed_cause_gives_no_verdict)
{
    struct bottleneck_verdict v = {0};

    CHECK_EQ_U64(feed(&v, "lllllllll................"), 0);
    CHECK_EQ_U64(feed(&v, "ldldldldldldldldldldldldldldldld"), 0);
}

TEST(bottleneck, a_verdict_survives_interruptions)
{
    struct bottleneck_verdict v = {0};

    CHECK_EQ_U64(feed(&v, "llllllllll"), 1);
    CHECK_EQ_U64(feed(&v, "dddddddddlllllll..........llllll"), 0);
    CHECK_EQ_U64(feed(&v, "ldldldldldldldldldldldldldldldld"), 0);
    CHECK(v.current.kind == BOTTLENECK_LINK);
}

TEST(bottleneck, a_lasting_change_replaces_or_removes_the_verdict)
{
    struct bottleneck_verdict v = {0};

    CHECK_EQ_U64(feed(&v, "lllllllllllllllldddddddddd"), 2);
    CHECK(v.current.kind == BOTTLENECK_DISK);
    CHECK_EQ_U64(feed(&v, "................"), 1);
    CHECK(v.current.kind == BOTTLENECK_NONE);
}

TEST(bottleneck, a_presumed_verdict_needs_confirmation)
{
    struct bottleneck_verdict v;

    bottleneck_presume(&v, BOTTLENECK_LINK);
    CHECK_EQ_U64(feed(&v, "..llllllllllllllll"), 0);
    bottleneck_presume(&v, BOTTLENECK_LINK);
    CHECK_EQ_U64(feed(&v, "....."), 1);
}
