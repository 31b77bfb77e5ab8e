/* Connects the modules of p2p/images to the node and to the other modules of the fleet. They are
 * `images`, `copies`, `overlays`, `leases` and `profiles` in struct fleet.
 *
 * Thread: the loop. */
#pragma once

#include "base/err.h"

struct fleet;

/* Returns the error of the first module that fails to open. */
ERR_RESULT enum err image_modules_open(struct fleet *f);

/* May follow a failed image_modules_open(), or none. */
void image_modules_close(struct fleet *f);
