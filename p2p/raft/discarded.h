/* The files in which a member keeps the changes that a recovery has discarded.
 *
 *     the member gives up its log  -> the process saves all keys (PROCESS_RECOVERY_FILE)
 *     it takes a new Raft id       -> DISCARDED_PENDING_FILE is a second name of those keys
 *     it has received the new keys -> the process lists the losses (losses.h) in a file
 *                                     "discarded-TIME.jsonl", and deletes the pending file
 *
 * Thread: any; no state. The functions block. */
#pragma once

#include "base/buf.h"

#define DISCARDED_PREFIX "discarded-"
#define DISCARDED_PENDING_FILE DISCARDED_PREFIX "pending"
#define DISCARDED_FILES_MAX 5

struct discarded_file {
    char name[48];    /* "": none */
    uint64_t time_ms; /* on the wall clock, according to the name */
};

/* Write a new file into `dir`, and delete the oldest ones beyond DISCARDED_FILES_MAX.
 * ERR_IO, ERR_NO_SPACE, ERR_ACCESS */
ERR_RESULT enum err discarded_save(const char *dir, const struct buf *lines,
                                   struct discarded_file *out);
/* The newest file in `dir`. */
struct discarded_file discarded_find(const char *dir);
