/* Imports the file names and tags of a store from before layout 8 into the list of files, once.
 *
 * A name keeps its time, so that the newest one of all members becomes current. The import only adds holds:
 * each blob and tag stays. A consumer imports nothing, and neither does a program with libfirn.
 *
 * Thread: the loop. */
#pragma once

#include "base/err.h"

struct cluster_files;
struct name_import;
struct node;

/* Run the loop until the import has ended or failed. A failure is only logged. `progress` runs after each
 * step of the work, which can be very often. The pointers are borrowed. ERR_NOMEM */
ERR_RESULT enum err name_import_new(struct node *n, struct cluster_files *files,
                                    void (*progress)(void),
                                    struct name_import **out);
/* Runs the loop until the present step has ended. Both accept NULL. */
void name_import_close(struct name_import *im);
void name_import_free(struct name_import *im);

/* Call this once a second. It continues the import after a failure, such as a full disk. */
void name_import_tick(struct name_import *im);
