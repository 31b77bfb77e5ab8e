#include "blobs/compression.h"

#include "base/clock.h"

/* Each level takes about twice the time of the one before. */
static const int LEVELS[] = {0, 1, 3, 6, 9};
#define STEPS (sizeof LEVELS / sizeof *LEVELS)
#define FIRST_STEP 2

/* Level 1 forgets most of the window of a chain. Level 2 replaces it from the first of these
 * ratios until the data falls below the second, because such data compresses fast anyway. */
#define REPETITIVE_LEVEL 2
#define REPETITIVE_FROM 4
#define REPETITIVE_UNTIL 3

/* On a link that is known to be slow, decisions are rarer, so that one delayed frame
 * does not lower the level. */
#define SLOW_DECISION_BYTES (8u << 20)
#define DECISION_BYTES (2u << 20)  /* are compressed between two decisions */
#define RESERVE_BYTES (768u << 10) /* in the queue bridge some slow frames */
#define PLAIN_SAMPLE_NS (100 * CLOCK_NS_PER_MS)
#define LINK_MEMORY_NS (10 * CLOCK_NS_PER_S)
#define USELESS_DECISIONS 3 /* in a row switch compression off */

/* A contended compressor starves any link. That alone is no reason to stop compressing,
 * unless the link has carried this many bytes per second meanwhile. */
#define PROMISING_LINK (40u << 20)

/* Data that shrinks so much starves even a slow link. Few links would carry it faster plain. */
#define HIGH_RATIO 6

#define RANDOM_FIRST (8u << 20) /* bytes before the first attempt */
#define RANDOM_PAUSE (64u << 20)
#define SAMPLE_BYTES 32 /* are counted of every SAMPLE_STRIDE */
#define SAMPLE_STRIDE 8192

void compression_init(struct compression *c)
{
    *c = (struct compression){.step = FIRST_STEP, .random_left = RANDOM_FIRST};
}

static uint64_t per_second(uint64_t bytes, uint64_t ns)
{
    return (uint64_t)((double)bytes * 1e9 / (double)(ns + 1));
}

/* Would the lowest level deliver more content than a link of this speed alone? */
static bool is_slow(const struct compression *c, uint64_t link)
{
    return link < COMPRESSION_FAST_LINK && (c->speed == 0 || link < c->speed);
}

int compression_level(const struct compression *c, uint64_t limit,
                      bool is_forced)
{
    if (c->step == 1 ||
        (c->step == 0 && (is_forced || (limit > 0 && is_slow(c, limit)))))
        return c->is_repetitive ? REPETITIVE_LEVEL : LEVELS[1];
    return LEVELS[c->step];
}

/* Remember a measured speed, or forget one that the link has clearly exceeded. */
static void note_link(struct compression *c, uint64_t now_ns, uint64_t link,
                      bool is_measured)
{
    if (is_measured) {
        c->link = link;
        c->link_ns = now_ns;
    } else if (link > 3 * c->link) {
        c->link_ns = 0;
    }
}

static bool is_known_slow(const struct compression *c, uint64_t now_ns)
{
    return c->link_ns != 0 && now_ns - c->link_ns < LINK_MEMORY_NS &&
           is_slow(c, c->link);
}

/* Compare what the compressor has produced with what the link has taken meanwhile. */
static void decide(struct compression *c, uint64_t now_ns)
{
    const struct frame_sample *s = &c->sum;
    uint64_t output = per_second(s->out, s->link.ns);
    uint64_t link = per_second(s->link.delivered, s->link.ns);
    bool is_measured = 4 * c->saturated >= 3 * c->frames;
    bool is_starved = 2 * c->saturated < c->frames && s->limit == 0 &&
                      output < link + link / 2;
    bool is_held_up = s->link.is_stalled && s->limit == 0;
    bool has_reserve = s->unsent >= RESERVE_BYTES;
    bool is_contended = s->link.ns > 2 * s->cpu_ns;
    bool is_useless =
        s->in < HIGH_RATIO * s->out &&
        (is_held_up ||
         (is_starved && (!is_contended || link > PROMISING_LINK)));

    if (c->step <= 1)
        c->speed = per_second(s->in, is_contended ? 2 * s->cpu_ns : s->link.ns);
    if (s->limit > 0 && (!is_measured || s->limit < link)) {
        link = s->limit;
        is_measured = true;
    }
    note_link(c, now_ns, link, is_measured);
    c->is_repetitive = s->in >= s->out * (c->is_repetitive ? REPETITIVE_UNTIL
                                                           : REPETITIVE_FROM);
    c->useless = is_useless ? c->useless + 1 : 0;
    if (is_contended && c->step > FIRST_STEP)
        c->step--;
    else if (is_measured && output > (has_reserve ? 2 : 3) * link)
        c->step += c->step + 1 < (is_contended ? FIRST_STEP + 1 : STEPS);
    else if (c->step > 1)
        c->step -= is_starved || is_held_up || (output < link && !has_reserve);
    else if (c->useless >= USELESS_DECISIONS && !is_known_slow(c, now_ns))
        c->step = 0;
}

void compression_note_frame(struct compression *c, uint64_t now_ns,
                            const struct frame_sample *f)
{
    struct frame_sample *s = &c->sum;

    /* An idle link shows nothing about its speed. */
    if (f->was_idle && f->limit == 0)
        return;
    s->in += f->in;
    s->out += f->out;
    s->cpu_ns += f->cpu_ns;
    s->limit = f->limit;
    s->unsent = f->unsent;
    s->link.ns += f->link.ns;
    s->link.delivered += f->link.delivered;
    s->link.is_stalled |= f->link.is_stalled;
    c->frames++;
    c->saturated += f->link.is_saturated;
    if (s->in <
        (is_known_slow(c, now_ns) ? SLOW_DECISION_BYTES : DECISION_BYTES))
        return;
    decide(c, now_ns);
    *s = (struct frame_sample){0};
    c->frames = c->saturated = 0;
}

void compression_note_plain(struct compression *c, uint64_t now_ns,
                            const struct link_sample *l)
{
    if (!l->is_saturated)
        return;
    c->plain.ns += l->ns;
    c->plain.delivered += l->delivered;
    if (c->plain.ns < PLAIN_SAMPLE_NS)
        return;
    note_link(c, now_ns, per_second(c->plain.delivered, c->plain.ns), true);
    c->plain = (struct link_sample){0};
    if (c->link >= COMPRESSION_FAST_LINK)
        c->step = 0;
    /* The speed may date from a moment of contention, so it is measured again. */
    else if (c->step == 0 && is_slow(c, c->link))
        c->step = 1;
    else
        c->speed += c->speed / 8;
}

/* ---- data that does not shrink ------------------------------------------*/

void byte_counts_add(struct byte_counts *n, const uint8_t *bytes, size_t len)
{
    /* The beginnings of blocks are often headers, so they are not typical. */
    for (size_t at = len / 3 % SAMPLE_STRIDE; at + SAMPLE_BYTES <= len;
         at += SAMPLE_STRIDE) {
        for (size_t i = 0; i < SAMPLE_BYTES; i++)
            n->of[bytes[at + i]]++;
        n->total += SAMPLE_BYTES;
    }
}

/* A chi-squared test. For random bytes the statistic is 255 with a deviation of 23. The
 * share of the total tolerates a bias that is too small to be worth compressing. */
bool byte_counts_look_random(const struct byte_counts *n)
{
    uint64_t squares = 0;

    for (size_t i = 0; i < 256; i++)
        squares += (uint64_t)n->of[i] * n->of[i];
    return n->total == 0 ||
           256 * squares / n->total < n->total + 400 + n->total / 32;
}

bool compression_tries_random(const struct compression *c)
{
    return c->random_left == 0;
}

void compression_note_skipped(struct compression *c, uint64_t len)
{
    c->random_left -= len < c->random_left ? len : c->random_left;
}

void compression_note_failed(struct compression *c)
{
    c->random_left = RANDOM_PAUSE;
}
