#!/bin/sh
# Acceptance test of discovery and reliable transfer. README.md describes the arguments.
#
#   transfer.sh OTHER_URL
# shellcheck source-path=SCRIPTDIR
. "$(dirname "$0")/common.sh"

# progress: print the bytes that the second node has verified in the transfer $id.
progress() {
    request there "/api/v1/transfers/$id" | field bytes_done
}

has_progressed() {
    holds "$(progress)" -gt "$1" 'the verified bytes'
}

broken_sources() {
    on "$1" discovery >sources && awk '$1 == "source" && $3 != "running" && $3 != "off"' sources
}

# cancel: end the transfer $id, unless it has already ended.
cancel() {
    shows '^(204|409)$' status there "/api/v1/transfers/$id" -X DELETE
}

check 'Each node has found the other, and knows its address'
eventually shows "$there_id.*[[:space:]]connected[[:space:]].*:[0-9]+" here peers
eventually shows "$here_id.*[[:space:]]connected[[:space:]].*:[0-9]+" there peers

check 'Each discovery source is running, or is off'
for node in here there; do
    eventually prints '' broken_sources "$node"
done

check 'A thousand pings return in order'
request here "/api/v1/peers/$there_id/ping" --json '{"count": 1000, "size": 512}' -o pings
prints 1000 field received <pings
prints true field in_order <pings

check 'A node finds the member that has a file'
size=4194304
random_file "$name" 4
# Without a name, the content is a blob, of which the cluster makes no copy.
hash=$(here add -q - <"$name")
undo here rm -f "$hash"
undo there rm -f "$hash"
eventually shows "^$here_id.complete.$size" there providers "$hash"

check 'Pings and consistent keys work during a transfer'
id=$(there get "$hash" --detach --quiet --max-rate 32KiB/s)
undo cancel
eventually has_progressed 0
here ping "$there_id" --count 1
undo here kv rm "$name"
here kv set "$name" "$id"
prints "$id" there kv get "$name"

check 'A paused transfer keeps its data, and continues when it is resumed'
there pause "$id"
shows "^$id.paused" there transfers
paused_at=$(progress)
holds "$paused_at" -gt 0 'the verified bytes'
there resume "$id"
eventually has_progressed "$paused_at"

check 'After a cancellation, the next transfer fetches only the rest'
there cancel "$id"
eventually shows '"state": *"cancelled"' request there "/api/v1/transfers/$id"
prints 409 status there "/api/v1/blobs/$hash" --head
shows '^[Xx]-[Ff]irn-[Ss]tate: partial' cat response
kept=$(request there "/api/v1/blobs/$hash/status" | field held_bytes)
holds "$kept" -gt 0 'the kept bytes'
request there "/api/v1/transfers?wait=$wait_s" --json "{\"hash\": \"$hash\"}" -o transfer
holds "$(field bytes_fetched <transfer)" -le $((size - kept)) 'the fetched bytes'

check 'The copy passes verification, and equals the original'
there verify "$hash"
there get "$hash" -o copy
cmp "$name" copy
