/* The id that the kernel chooses at each boot.
 *
 * Thread: any. */
#pragma once

#define BOOT_ID_SIZE 37 /* with the NUL */

/* The result is "" if the id is not available. */
void boot_id_read(char out[static BOOT_ID_SIZE]);
