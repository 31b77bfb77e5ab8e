#!/bin/sh
# Acceptance test of images. README.md describes the arguments.
#
#   images.sh OTHER_URL
# shellcheck source-path=SCRIPTDIR
. "$(dirname "$0")/common.sh"

image=/api/v1/images/$name

# add VERSION: add the file of that name as a version. Sets $hash.
add() {
    undo remove "$1"
    here images add "$name:$1" "$1" --os linux --label purpose=acceptance
    hash=$(request here "$image/$1" | field hash)
    echo "$hash" >"$1.hash"
    here images copies -q "$name:$1" >>holders
}

# has_replicas COUNT: so many of the chosen nodes must have the latest version.
has_replicas() {
    here images copies -q "$name" >chosen && cat chosen >>holders && holds "$(wc -l <chosen)" -eq "$1" 'the replicas'
}

# total FIELD: the sum over the transfers of $hash on the other node, which may also have fetched a replica.
total() {
    there transfers --json | grep "$hash" | grep -o "\"$1\": *[0-9]*" | awk -F: '{ sum += $2 } END { print sum + 0 }'
}

# remove VERSION: delete the channel and the version, and then the cached files that it leaves.
remove() {
    here images rm "$name:stable" || [ $? = 4 ] || return 1
    here images rm "$name:$1" || [ $? = 4 ] || return 1
    [ -s "$1.hash" ] || return 0
    for node in here there; do
        eventually prints 404 status "$node" "$image/$1" || return 1
        on "$node" rm -f "$(cat "$1.hash")" || [ $? = 4 ] || return 1
    done
    # Access to other members needs a login. Without one, they evict the file when they need space.
    [ -n "$token" ] && [ -s holders ] || return 0
    ids=$(grep -wFf holders members | grep -Eo '[0-9a-f]{64}')
    for holder in $ids; do
        case $holder in "$here_id" | "$there_id") continue ;; esac
        eventually prints 404 status here "/api/v1/nodes/$holder$image/$1" || return 1
        here --node "$holder" rm -f "$(cat "$1.hash")" || [ $? = 4 ] || return 1
    done
}

check 'An image that one node adds is listed on the other, with its metadata'
random_file 1.9 4
add 1.9
eventually shows "^$name:1.9.raw.4194304.*linux.*$hash" there images ls --label purpose=acceptance

check 'A range of the disk is readable on the other node'
request there "$image/1.9/disk" -r 1048576-1052671 -o range
tail -c +1048577 1.9 | head -c 4096 | cmp - range

check 'The complete image equals the original'
there images get "$name:1.9" -o copy
cmp 1.9 copy

check 'The content of a version cannot change'
cp 1.9 1.10
dd if=/dev/urandom of=1.10 bs=4096 seek=300 count=2 conv=notrunc
exits 1 'different content' here images add "$name:1.9" 1.10

check 'The highest version is the latest, and only its changes are transferred'
add 1.10
eventually shows "$hash" request there "$image/latest"
id=$(there images get "$name" --detach --quiet)
request there "/api/v1/transfers/$id?wait=$wait_s" -o transfer
holds "$(total bytes_copied)" -gt 4000000 'the bytes copied from the old version'
holds "$(total bytes_wire)" -lt 500000 'the transferred bytes'
there images get "$name" -o copy --force
cmp 1.10 copy

check 'A promotion and a rollback move the channel on the other node'
here images promote "$name:1.9" stable
here images promote "$name:1.10" stable --from 1.9
eventually shows '/1\.10/disk' there images url "$name:stable"
here images rollback "$name:stable" --from 1.10
eventually shows '/1\.9/disk' there images url "$name:stable"

check 'The cluster creates the two replicas that a policy requests'
here images copies "$name:1.10" 2
eventually has_replicas 2

check 'A deleted channel and its version disappear from the other node'
here images rm "$name:stable" "$name:1.9"
eventually prints 404 status there "$image/stable"
eventually prints "$name:1.10" there images ls -q "$name"
here images rm "$name:1.10"
eventually exits 4 'no image' there images ls "$name"
