#!/bin/sh
# Print the definition of a virtual machine for libvirt, which starts from a disk
# image that this host need not have; see vm.sh.
#
#   firn images overlay debian:12.4 "$PWD/vm.qcow2"
#   vm_libvirt.sh "$(firn images url --nbd debian:12.4)" qcow2 "$PWD/vm.qcow2" >vm.xml
#   virsh create vm.xml
#
# The arguments are the NBD or HTTP address of the image, its format as `firn images ls`
# shows it, and the overlay. The address must have the hash that the overlay was created
# with: `qemu-img info` shows it.
set -eu
address=$1
format=$2
overlay=$3
[ "$format" != iso ] || format=raw # qemu has no format "iso"

rest=${address#*://}
host=${rest%%/*}
path=${rest#*/}
query=${path#*\?}

# xml TEXT: as the value of an attribute.
xml() {
    printf '%s' "$1" | sed "s/&/\&amp;/g; s/</\&lt;/g; s/'/\&apos;/g"
}

print_http_source() {
    cat <<END
        <source protocol='${address%%:*}' name='$(xml "${path%%\?*}")' query='$(xml "$query")'>
          <host name='${host%:*}' port='${host##*:}'/>
          <readahead size='512'/> <!-- as little as libvirt allows -->
          <timeout seconds='600'/>
        </source>
END
}

print_nbd_source() {
    reconnect="<reconnect delay='600'/>"
    case $(virsh --version 2>/dev/null) in
    [0-8].* | 9.[01].*) reconnect="<!-- reconnect needs libvirt 9.2 -->" ;;
    esac
    cat <<END
        <source protocol='nbd' name='$(xml "${path%%\?*}")'>
          <host transport='unix' socket='$(xml "${query#socket=}")'/>
          $reconnect
        </source>
END
}

case $address in
nbd+unix:*) source=$(print_nbd_source) ;;
*) source=$(print_http_source) ;;
esac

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
      <!-- If the node is away, the machine stops, until "virsh resume". -->
      <driver name='qemu' type='qcow2' error_policy='stop' rerror_policy='stop'/>
      <source file='$(xml "$overlay")'/>
      <backingStore type='network'>
        <format type='$format'/>
$source
        <backingStore/>
      </backingStore>
      <target dev='vda' bus='virtio'/>
    </disk>
    <console type='pty'/>
  </devices>
</domain>
END
