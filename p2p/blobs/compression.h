/* Decides for one connection whether responses are compressed, and at which level.
 *
 * Compression pays while the link is slower than the compressor. A connection begins
 * with compression on, so that a slow link gains from the first megabyte. The level
 * rises while frames queue up in front of the link, and falls while the link waits for
 * frames or the CPU is contended. Below the lowest level compression is off, until
 * the link proves to be slow. A speed limit counts as a link of that speed.
 *
 * Pure; time is a parameter. Thread: none of its own. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* One core cannot compress fast enough to gain much on a link of this many bytes per
 * second. */
#define COMPRESSION_FAST_LINK (250u << 20)

/* The statistics of a connection for one period. */
struct link_sample {
    uint64_t ns;
    uint64_t delivered; /* bytes that the peer has acknowledged */
    bool is_saturated;  /* bytes were waiting for the link all the time */
    bool is_stalled;    /* bytes were waiting for a slow receiver instead */
};

/* One frame that was compressed. */
struct frame_sample {
    uint64_t in, out; /* bytes */
    uint64_t cpu_ns;
    uint64_t limit;  /* bytes per second; 0: none */
    uint64_t unsent; /* bytes that wait for the link at the end */
    bool was_idle;   /* the link had nothing to send at the start */
    struct link_sample
        link; /* from the submission to a worker until the result */
};

struct compression {
    unsigned step;           /* index of the level; 0: off */
    struct frame_sample sum; /* of the frames since the last decision */
    unsigned frames, saturated;
    bool is_repetitive; /* the data has shrunk very much lately */
    unsigned
        useless; /* decisions in a row at which the link was not the bottleneck */
    struct link_sample
        plain;      /* sum of the saturated periods without compression */
    uint64_t speed; /* bytes per second at the lowest level; 0: unknown */
    uint64_t link, link_ns; /* bytes per second, and when that was measured */
    uint64_t
        random_left; /* bytes of apparently random data until the next attempt */
};

void compression_init(struct compression *c);

/* The Zstandard level for the next frame; 0: do not compress. `limit` is in bytes per
 * second, or 0. With `is_forced` the result is never 0. */
int compression_level(const struct compression *c, uint64_t limit,
                      bool is_forced);

/* Report a compressed frame that has shrunk, or a period without compression. */
void compression_note_frame(struct compression *c, uint64_t now_ns,
                            const struct frame_sample *f);
void compression_note_plain(struct compression *c, uint64_t now_ns,
                            const struct link_sample *l);

/* ---- data that does not shrink ------------------------------------------*/

/* The frequencies of byte values in a sample of the data. Zeroed is empty. */
struct byte_counts {
    uint32_t of[256];
    uint32_t total;
};

/* Add a small sample of the bytes. */
void byte_counts_add(struct byte_counts *n, const uint8_t *bytes, size_t len);

/* Returns true if the sample resembles encrypted or compressed data. */
bool byte_counts_look_random(const struct byte_counts *n);

/* Data that looks random can still contain repetitions, so some of it is tried. Returns
 * true if such data should be tried now. */
bool compression_tries_random(const struct compression *c);

/* Report `len` bytes of such data that were not tried, or an attempt that failed. */
void compression_note_skipped(struct compression *c, uint64_t len);
void compression_note_failed(struct compression *c);
