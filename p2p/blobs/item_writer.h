/* Writes the items of an encoded response (item_wire.h) to a stream.
 *
 * Items are collected in a frame, which refers to the bytes of mapped blobs instead of
 * copying them. A closed frame is either compressed on a worker into one item, or
 * its pieces are lent to the stream as they are. That item is an ITEM_CHAINED, which compresses
 * better, unless another peer could reuse an ITEM_ZSTD.
 *
 *     open: item_writer_add...  --close-->  [compressing]  -->  sending  -->  open
 *
 * Items may be added, and a frame closed, only after item_writer_pump() has returned
 * ERR_OK. Every function that adds can return ERR_NOMEM.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "blobs/item_wire.h"

struct compression;
struct compressors;
struct frame_cache;
struct frame_key;
struct item_writer;
struct limit_flow;
struct loan;
struct stream;
struct workers;

/* The bytes that were queued on a stream. */
struct sent_bytes {
    uint64_t content; /* of blobs, without omitted blocks */
    uint64_t zeros;   /* the part of `content` that was only described */
    uint64_t wire;
};

struct item_writer_config {
    struct stream *stream; /* all pointers are borrowed */
    struct limit_flow *flow;
    struct workers *workers;
    size_t *works; /* counts work items that workers have */
    struct compressors *compressors;
    struct frame_cache *cache;
    struct compression *compression; /* of the connection */
    const struct encoding *encoding; /* of the request */
    enum compression_mode mode;      /* this node's setting */
    struct sent_bytes *sent;         /* is incremented */
    void (*wake)(void *arg);         /* a frame is compressed: pump again */
    void *arg;
};

/* ERR_NOMEM */
ERR_RESULT enum err item_writer_new(const struct item_writer_config *cfg,
                                    struct item_writer **out);

/* Drop what is not queued on the stream. `w` may be NULL. */
void item_writer_free(struct item_writer *w);

/* Queue the closed frame on the stream, within the speed limit.
 *   ERR_OK     the writer accepts items
 *   ERR_AGAIN  `wake`, or the wake function of the flow, will run
 *   ERR_CLOSED, ERR_NOMEM */
ERR_RESULT enum err item_writer_pump(struct item_writer *w);

/* The groups of content that a frame should hold at most. */
unsigned item_writer_frame_groups(const struct item_writer *w);

/* Returns true if `len` further bytes, heads included, fit into the open frame. */
bool item_writer_has_room(const struct item_writer *w, size_t len);

/* Returns true if no item waits in the writer. */
bool item_writer_is_empty(const struct item_writer *w);

/* Add bytes of the plain response. They are copied if `loan` is NULL. */
ERR_RESULT enum err item_writer_add_plain(struct item_writer *w,
                                          struct loan *loan,
                                          const uint8_t *bytes, size_t len);

/* Add the head of an item, and then its body of `len` bytes in any number of pieces. */
ERR_RESULT enum err item_writer_add_head(struct item_writer *w,
                                         enum item_kind kind, size_t len);
ERR_RESULT enum err item_writer_add_body(struct item_writer *w,
                                         struct loan *loan,
                                         const uint8_t *bytes, size_t len);

/* The open frame stands for so many further bytes of content, and of zeros among them. */
void item_writer_count(struct item_writer *w, uint64_t content, uint64_t zeros);

/* Close the open frame, unless it is empty. If `key` is not NULL, the frame is one that
 * the cache may keep (frame_cache.h). */
void item_writer_close(struct item_writer *w, const struct frame_key *key);

/* The owner has to wait for content. Close the frame, unless the link is busy and a
 * larger frame would compress better. Returns true if the writer needs a pump. */
bool item_writer_pause(struct item_writer *w);

/* Returns true if frames are being compressed, and if these bytes are worth it. They must be the
 * next content. With `is_random`, the caller has already sampled them. */
bool item_writer_compresses(const struct item_writer *w);
bool item_writer_would_compress(struct item_writer *w, const uint8_t *bytes,
                                size_t len, bool is_random);

/* Send a frame from the cache instead of the open frame, which must be empty.
 * ERR_NOT_FOUND, ERR_NOMEM */
ERR_RESULT enum err item_writer_send_cached(struct item_writer *w,
                                            const struct frame_key *key);
