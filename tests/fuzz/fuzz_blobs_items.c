/* links: firn_blobs */
/* An encoded response for a sparse blob, cut anywhere: only correct bytes, parents and
 * zeros reach the store, and only omitted blocks are read from the base. The last byte
 * of the input also gives the size of the cuts. */
#include "blobs/item_reader.h"
#include "blobs/omission.h"
#include "blobs/receiver.h"
#include "fuzz.h"
#include "store/blob.h"

#define GROUPS 33
#define SIZE ((GROUPS - 1) * TREE_GROUP + 1)
#define MAX_SIZE (4u << 20)

/* Block 64 is omitted, and block 65 is sent. All other bytes are zero. */
#define OMITTED_BLOCK 64
static uint8_t content[SIZE];
static uint8_t outboard[GROUPS - 1][TREE_PARENT];
static struct hash root;
static uint64_t claimed_size;

MOCK(blob_set_size);
MOCK(blob_expect_space);
MOCK(blob_write_data);
MOCK(blob_write_parents);
MOCK(blob_mark_held);
MOCK(blob_hold_zeros);

enum err __wrap_blob_set_size(struct blob *b, uint64_t size)
{
    claimed_size = size;
    return ERR_OK;
}

void __wrap_blob_expect_space(struct blob *b, uint64_t bytes)
{
}

enum err __wrap_blob_write_data(struct blob *b, uint64_t offset,
                                const struct iovec *iov, size_t len)
{
    for (size_t i = 0; i < len; offset += iov[i++].iov_len) {
        REQUIRE(offset + iov[i].iov_len <= SIZE);
        REQUIRE(memcmp(content + offset, iov[i].iov_base, iov[i].iov_len) == 0);
    }
    return ERR_OK;
}

enum err __wrap_blob_write_parents(struct blob *b, uint64_t first_index,
                                   const uint8_t *bytes, size_t parents)
{
    REQUIRE(first_index + parents < GROUPS);
    REQUIRE(memcmp(outboard[first_index], bytes, parents * TREE_PARENT) == 0);
    return ERR_OK;
}

enum err __wrap_blob_mark_held(struct blob *b, uint64_t begin, uint64_t end)
{
    REQUIRE(begin < end && end <= tree_groups(claimed_size));
    return ERR_OK;
}

enum err __wrap_blob_hold_zeros(struct blob *b, uint64_t first, uint64_t groups)
{
    static const uint8_t zeros[SIZE];

    REQUIRE(first + groups < GROUPS);
    REQUIRE(memcmp(content + first * TREE_GROUP, zeros, groups * TREE_GROUP) ==
            0);
    return ERR_OK;
}

static void read_base(void *arg, uint64_t offset, uint8_t *out, size_t len)
{
    REQUIRE(offset == OMITTED_BLOCK * BLOCK_BYTES && len == BLOCK_BYTES);
    memcpy(out, content + offset, len);
}

static void make_blob(void)
{
    struct hash values[GROUPS];

    memset(content + OMITTED_BLOCK * BLOCK_BYTES, 'a', 2 * BLOCK_BYTES);
    tree_group_cvs(content, GROUPS - 1, 0, values);
    tree_subtree(content + SIZE - 1, 1, (SIZE - 1) / TREE_CHUNK, false,
                 &values[GROUPS - 1]);
    REQUIRE_OK(
        tree_build_outboard(values, GROUPS, tree_sink_memory, outboard, &root));
}

static void check_receipts(struct receiver *r)
{
    for (size_t i = 0; i < r->receipts_len; i++) {
        const struct receipt *rc = &r->receipts[i];

        REQUIRE(rc->zeros + rc->supplied + rc->compression <= rc->bytes);
        REQUIRE(!rc->size_proven || rc->size == SIZE);
    }
    receiver_forget(r);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct range everything = {0, UINT64_MAX};
    struct range block = {OMITTED_BLOCK, OMITTED_BLOCK + 1};
    const struct ranges chunks = {&everything, 1, 1};
    const struct omission omission = {.blocks = {&block, 1, 1},
                                      .read = read_base};
    /* Only the mocks receive the blob. */
    struct blob_part part = {.chunks = &chunks, .blob = (void *)&root};
    size_t step = len > 0 ? 1 + data[len - 1] : 1, at = 0;
    struct item_reader reader;
    struct receiver r;

    if (content[OMITTED_BLOCK * BLOCK_BYTES] == 0)
        make_blob();
    part.hash = root;
    receiver_init(&r, &part, 1, MAX_SIZE);
    item_reader_init(&reader, &r, &omission);
    while (receiver_wants_bytes(&r) &&
           (at < len || item_reader_is_pending(&reader))) {
        item_reader_begin_turn(&reader);
        at += item_reader_feed(&reader, data + at,
                               len - at < step ? len - at : step);
        check_receipts(&r);
    }
    item_reader_clear(&reader);
    receiver_clear(&r);
    return 0;
}
