#!/bin/sh
# Offer a disk image that this host need not have as a block device that can only be
# read: an NBD server for one image. It runs until it is stopped.
#
#   block_device.sh ADDRESS SOCKET
#
# ADDRESS is what `firn images url` prints. Clients connect to the file SOCKET. As root,
# this makes it /dev/nbd0:
#
#   modprobe nbd && nbd-client -unix SOCKET /dev/nbd0
set -eu
exec nbdkit --foreground --readonly --unix="$2" curl url="$1" timeout=600
