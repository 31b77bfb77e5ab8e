#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "cli/util/bulk_write.h"
#include "test.h"

enum { PIECE = 1 << 20, PIECES = 18 };

static uint8_t piece[PIECE], found[PIECE];

/* The second half comes first. Each byte of piece `i` is i + 1. */
static enum err write_pieces(struct bulk_writer *w)
{
    enum err e = ERR_OK;

    for (int n = 0; n < PIECES && e == ERR_OK; n++) {
        int i = (n + PIECES / 2) % PIECES;

        memset(piece, i + 1, PIECE);
        e = bulk_write(w, piece, PIECE, (uint64_t)i * PIECE);
    }
    return e == ERR_OK ? bulk_finish(w) : e;
}

TEST(bulk_write, all_runs_are_in_the_file_when_it_is_finished)
{
    struct bulk_writer w = {.fd = memfd_create("out", MFD_CLOEXEC),
                            .size = (uint64_t)PIECES * PIECE};

    CHECK_OK(write_pieces(&w));
    for (int i = 0; i < PIECES; i++) {
        memset(piece, i + 1, PIECE);
        CHECK(pread(w.fd, found, PIECE, (off_t)i * PIECE) == PIECE);
        CHECK(memcmp(found, piece, PIECE) == 0);
    }
    bulk_clear(&w);
    close(w.fd);
}

TEST(bulk_write, a_failed_run_is_reported_although_later_ones_would_succeed)
{
    struct bulk_writer w = {
        .fd = memfd_create("out", MFD_CLOEXEC | MFD_ALLOW_SEALING),
        .size = (uint64_t)PIECES * PIECE};

    CHECK(ftruncate(w.fd, (off_t)w.size - 1) == 0);
    CHECK(fcntl(w.fd, F_ADD_SEALS, F_SEAL_GROW) == 0);
    CHECK(write_pieces(&w) != ERR_OK && errno == EPERM);
    CHECK(bulk_finish(&w) != ERR_OK);
    bulk_clear(&w);
    close(w.fd);
}
