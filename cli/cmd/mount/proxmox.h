/* The layout of a directory storage of Proxmox VE:
 *
 *     /import/NAME_VERSION.{qcow2,raw,vmdk,ova}
 *     /template/iso/NAME_VERSION.iso
 *     /template/cache/NAME_VERSION.tar[.{gz,xz,zst,bz2}]
 *
 * The layout has no channels, because Proxmox VE stores a file name in the configuration of a VM,
 * and expects the same content under that name on every host.
 *
 * Thread: main. */
#pragma once

#include "cli/cmd/mount/fs.h"

/* Set `fs->proxmox`, replace the operations in `ops` that depend on the layout, and request the
 * list of images. May fail with ERR_NOMEM. */
ERR_RESULT enum err proxmox_start(struct fs *fs, struct fuse_lowlevel_ops *ops);

/* Free `fs->proxmox`, if it is set. No operation may wait; see requests_abort(). */
void proxmox_stop(struct fs *fs);
