#!/bin/sh
# Start a virtual machine from a disk image that this host need not have: qemu reads
# the image from the local node, which fetches what is read from its peers. What the
# VM writes goes to a local file.
#
#   vm.sh IMAGE OVERLAY [ARGUMENT...]
#   vm.sh ADDRESS FORMAT OVERLAY [ARGUMENT...]
#
# IMAGE     a name like debian:12.4
# ADDRESS   of a disk that is not an image:
#           http://127.0.0.1:8420/api/v1/blobs/HASH?fetch=peers&timeout=600
# FORMAT    of that disk, as qemu calls it: raw (also for ISO files) or qcow2
# OVERLAY   local file for what is written; made if it does not exist
# ARGUMENT  more arguments for qemu
set -eu

# create_overlay ADDRESS FORMAT OVERLAY: what `firn images overlay` does for an image.
# timeout: seconds that a read may take. With the default of 5 the VM sees disk
#   errors as soon as its peers are slow or offline.
# readahead: bytes that qemu waits for beyond what was read. The node reads ahead by
#   itself, and delays no read for that.
create_overlay() {
    case $1 in
    http*)
        backing="json:{\"file\": {\"driver\": \"${1%%:*}\", \"url\": \"$1\",
            \"timeout\": 600, \"readahead\": 0}}"
        ;;
    *) backing=$1 ;;
    esac
    qemu-img create -q -f qcow2 -F "$2" -b "$backing" "$3"
}

case $1 in
*://*)
    overlay=$3
    [ -e "$overlay" ] || create_overlay "$@"
    shift 3
    ;;
*)
    overlay=$2
    # A failure can leave an overlay that does not protect its base.
    [ -e "$overlay" ] || firn images overlay "$1" "$overlay" || { rm -f "$overlay" && exit 1; }
    shift 2
    ;;
esac

# rerror, werror: if the node itself is away, the VM stops. The command "cont" of
#   qemu's monitor continues it. It would take an error for a broken disk.
exec qemu-system-x86_64 -m 1G \
    -drive "file=$overlay,format=qcow2,if=virtio,rerror=stop,werror=stop" "$@"
