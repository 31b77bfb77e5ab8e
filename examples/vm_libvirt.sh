#!/bin/sh
# Print the definition of a VM for libvirt, which starts from an overlay of an image that
# this host need not have; see vm.sh.
#
#   firn images overlay debian:12.4 "$PWD/vm.qcow2"
#   vm_libvirt.sh "$PWD/vm.qcow2" >vm.xml
#   virsh create vm.xml
#
# The definition names only the overlay, so libvirt reads the base from the overlay's header at each
# start. Do not add a <backingStore>: it overrides the header, and gives a clone or a new overlay at
# the same path the bytes of the wrong base.
#
# The form `vm_libvirt.sh ADDRESS FORMAT OVERLAY` also works; ADDRESS and FORMAT are ignored.
set -eu
case $# in
1) overlay=$1 ;;
3) overlay=$3 ;;
*)
    echo "usage: vm_libvirt.sh OVERLAY" >&2
    exit 2
    ;;
esac

# xml TEXT: as the value of an attribute.
xml() {
    printf '%s' "$1" | sed "s/&/\&amp;/g; s/</\&lt;/g; s/'/\&apos;/g"
}

cat <<END
<domain type='kvm'>
  <name>firn-example</name>
  <memory unit='GiB'>1</memory>
  <vcpu>1</vcpu>
  <os>
    <type arch='x86_64'>hvm</type>
  </os>
  <devices>
    <disk type='file' device='disk'>
      <!-- If a read fails, the VM pauses until "virsh resume". -->
      <driver name='qemu' type='qcow2' error_policy='stop' rerror_policy='stop'/>
      <source file='$(xml "$overlay")'/>
      <target dev='vda' bus='virtio'/>
    </disk>
    <console type='pty'/>
  </devices>
</domain>
END
