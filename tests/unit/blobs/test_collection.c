#include <string.h>

#include "formats/collection.h"
#include "test.h"

static struct slice text(const char *s)
{
    return (struct slice){(const uint8_t *)s, strlen(s)};
}

static struct manifest_entry file(const char *path, unsigned mode)
{
    return (struct manifest_entry){
        .kind = MANIFEST_FILE, .mode = mode, .path = text(path)};
}

static void check_text(const struct slice *got, const char *want)
{
    CHECK_MEM(got->ptr, got->len, want, strlen(want));
}

TEST(collection, metadata_of_the_protocol_page_is_written_and_read)
{
    struct manifest_entry entries[3] = {
        file("a.bin", 0644), file("dir/b.bin", 0644), file("c", 0644)};
    struct collection col;
    struct buf b;

    buf_init(&b, 1000);
    CHECK_OK(collection_write(&b, entries, 3));
    CHECK_MEM(b.ptr, b.len,
              "CollectionV0.\x03\x05"
              "a.bin\x09"
              "dir/b.bin\x01"
              "c",
              32);
    CHECK_OK(collection_parse(b.ptr, b.len, 4, &col));
    CHECK_EQ_U64(col.files, 3);
    CHECK_EQ_U64(col.len, 3);
    check_text(&col.names[1], "dir/b.bin");
    CHECK_EQ_U64(col.entries[1].mode, 0644);
    collection_clear(&col);
    buf_clear(&b);
}

static enum err parse(const char *bytes, size_t len, uint64_t children)
{
    struct collection col;
    enum err e = collection_parse((const uint8_t *)bytes, len, children, &col);

    if (e == ERR_OK)
        collection_clear(&col);
    return e;
}

TEST(collection, what_is_no_collection_is_refused)
{
    CHECK_OK(parse("CollectionV0.\x00", 14, 1));
    CHECK_ERR(parse("CollectionV0.\x00", 14, 2), ERR_PARSE);
    CHECK_ERR(parse("CollectionV0.\x00", 14, 0), ERR_PARSE);
    CHECK_ERR(parse("CollectionV1.\x00", 14, 1), ERR_PARSE);
    CHECK_ERR(parse("CollectionV0.", 13, 1), ERR_PARSE);
    CHECK_ERR(parse("CollectionV0.\x01\x05"
                    "ab",
                    17, 2),
              ERR_PARSE);
    CHECK_ERR(parse("CollectionV0.\x01\x01\xff", 16, 2), ERR_PARSE);
    CHECK_ERR(parse("CollectionV0.\xff\xff\xff\xff\x0f", 18, 0x100000000),
              ERR_PARSE);
}

TEST(collection, what_names_cannot_say_follows_them)
{
    struct manifest_entry entries[] = {
        file("run.sh", 0755),
        {.kind = MANIFEST_FOLDER, .mode = 0700, .path = text("empty")},
        file("caf\xe9", 0644),
        {.kind = MANIFEST_LINK, .path = text("l"), .target = text("run.sh")},
    };
    static const char want[] = "CollectionV0.\x02\x06run.sh\x06"
                               "caf%E9"
                               "FirnTree1."
                               "\x01\x03\x00\xed\x03"
                               "\x03\x07\xc0\x03"
                               "empty"
                               "\x02\x05\x01"
                               "caf\xe9"
                               "\x04\x08\x01lrun.sh";
    struct collection col;
    struct buf b;

    buf_init(&b, 1000);
    CHECK_OK(collection_write(&b, entries, 4));
    CHECK_MEM(b.ptr, b.len, want, sizeof want - 1);
    CHECK_OK(collection_parse(b.ptr, b.len, 3, &col));
    CHECK_EQ_U64(col.files, 2);
    CHECK_EQ_U64(col.len, 4);
    CHECK_EQ_U64(col.entries[0].mode, 0755);
    check_text(&col.names[1], "caf%E9");
    check_text(&col.entries[1].path, "caf\xe9");
    CHECK(col.entries[2].kind == MANIFEST_FOLDER);
    CHECK_EQ_U64(col.entries[2].mode, 0700);
    check_text(&col.entries[2].path, "empty");
    CHECK(col.entries[3].kind == MANIFEST_LINK);
    check_text(&col.entries[3].path, "l");
    check_text(&col.entries[3].target, "run.sh");
    for (size_t i = 0; i < col.len; i++)
        CHECK(col.entries[i].fault == NULL);
    collection_clear(&col);
    buf_clear(&b);
}

TEST(collection, names_made_for_other_encodings_are_unique)
{
    struct manifest_entry entries[] = {
        file("\xe9", 0644),
        file("%E9", 0644),
        file("%E9%", 0644),
        file("%E9\xe9", 0644),
    };
    struct collection col;
    struct buf b;

    buf_init(&b, 1000);
    CHECK_OK(collection_write(&b, entries, 4));
    CHECK_OK(collection_parse(b.ptr, b.len, 5, &col));
    check_text(&col.names[0], "%E9%%");
    check_text(&col.names[1], "%E9");
    check_text(&col.names[2], "%E9%");
    check_text(&col.names[3], "%25E9%E9");
    collection_clear(&col);
    buf_clear(&b);
}

/* A collection of one file "a" with this after its name. */
static enum err parse_tail(const char *tail, size_t len)
{
    char bytes[200] = "CollectionV0.\x01\x01"
                      "a";

    memcpy(bytes + 16, tail, len);
    return parse(bytes, 16 + len, 2);
}

#define PARSE_TAIL(tail) parse_tail(tail, sizeof(tail) - 1)

TEST(collection, unknown_bytes_after_the_names_are_passed_over)
{
    CHECK_OK(PARSE_TAIL("anything"));
    CHECK_OK(PARSE_TAIL("FirnTree"));
    CHECK_OK(PARSE_TAIL("FirnTree2.\xff"));
    CHECK_OK(PARSE_TAIL("FirnTree1."));
    CHECK_OK(PARSE_TAIL("FirnTree1.\x63\x02\xff\xff\x01\x02\x00\x00"));
}

TEST(collection, damaged_records_are_refused)
{
    /* cut off: the kind alone, a length beyond the end */
    CHECK_ERR(PARSE_TAIL("FirnTree1.\x01"), ERR_PARSE);
    CHECK_ERR(PARSE_TAIL("FirnTree1.\x63\x03\xff\xff"), ERR_PARSE);
    /* a mode without bits, of no file, with a set-user-ID bit */
    CHECK_ERR(PARSE_TAIL("FirnTree1.\x01\x01\x00"), ERR_PARSE);
    CHECK_ERR(PARSE_TAIL("FirnTree1.\x01\x02\x01\x00"), ERR_PARSE);
    CHECK_ERR(PARSE_TAIL("FirnTree1.\x01\x03\x00\xed\x13"), ERR_PARSE);
    /* another path for a name that needs none */
    CHECK_ERR(PARSE_TAIL("FirnTree1.\x02\x02\x00"
                         "b"),
              ERR_PARSE);
    /* a link whose path is longer than the record */
    CHECK_ERR(PARSE_TAIL("FirnTree1.\x04\x02\x05l"), ERR_PARSE);
}

TEST(collection, names_stay_as_they_are_and_bad_ones_are_marked)
{
    static const char bytes[] = "CollectionV0.\x04"
                                "\x04../x"
                                "\x01"
                                "a"
                                "\x01"
                                "a"
                                "\x03"
                                "b\nc";
    struct collection col;

    CHECK_OK(
        collection_parse((const uint8_t *)bytes, sizeof bytes - 1, 5, &col));
    check_text(&col.entries[0].path, "../x");
    CHECK(col.entries[0].fault != NULL);
    CHECK(col.entries[1].fault == NULL);
    CHECK_STR(col.entries[2].fault, "the path occurs twice");
    CHECK(col.entries[3].fault != NULL);
    collection_clear(&col);
}

TEST(collection, entry_with_a_fault_is_not_written)
{
    struct manifest_entry entry = file("../x", 0644);
    struct buf b;

    buf_init(&b, 100);
    CHECK_OK(manifest_check(&entry, 1));
    CHECK_ERR(collection_write(&b, &entry, 1), ERR_INVALID);
    buf_clear(&b);
}

TEST(collection, times_of_files_folders_and_links_are_kept)
{
    struct manifest_entry entries[3] = {file("d", 0755), file("d/a", 0644),
                                        file("d/b", 0644)};
    struct collection col;
    struct buf b;

    entries[0].kind = MANIFEST_FOLDER;
    entries[0].mtime = manifest_time_make(-1, 999999999);
    entries[2].mtime = manifest_time_make(0, 0);
    buf_init(&b, 1000);
    CHECK_OK(collection_write(&b, entries, 3));
    CHECK_OK(collection_parse(b.ptr, b.len, 3, &col));
    CHECK(!col.entries[0].mtime.is_known);
    CHECK(col.entries[1].mtime.is_known && col.entries[1].mtime.s == 0);
    CHECK(col.entries[2].mtime.s == -1 && col.entries[2].mtime.ns == 999999999);
    collection_clear(&col);
    buf_clear(&b);
}

TEST(collection, time_of_no_entry_is_refused_and_one_out_of_range_is_ignored)
{
    CHECK_ERR(PARSE_TAIL("FirnTree1.\x05\x03\x01\x00\x00"), ERR_PARSE);
    CHECK_ERR(PARSE_TAIL("FirnTree1.\x05\x02\x00\x00"), ERR_PARSE);
    CHECK_OK(PARSE_TAIL("FirnTree1.\x05\x0c\x00"
                        "\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01\x00"));
}
