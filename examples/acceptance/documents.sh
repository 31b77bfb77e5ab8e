#!/bin/sh
# Acceptance test of documents and sharing. README.md describes the arguments.
#
#   documents.sh OTHER_URL [OUTSIDER_URL]
# shellcheck source-path=SCRIPTDIR
. "$(dirname "$0")/common.sh"

entries=/api/v1/docs/$name/entries

check 'A node that joins a document with a ticket downloads its values'
undo here docs rm --forget "$name"
undo there docs rm --forget "$name"
document=$(here docs new -q "$name")
undo here shares --revoke "$document"
random_file large 1
request here "$entries/large" -T large
ticket=$(here docs share "$name" --write)
echo "$ticket" | there docs join - "$name"
eventually shows '^large.*held$' there docs ls "$name"
request there "$entries/large" -o copy
cmp large copy

check 'A write on the second node arrives on the first'
there docs set "$name" reply "$name"
eventually shows '^reply.*held$' here docs ls "$name"
prints "$name" here docs get "$name" reply

check 'Both nodes list the same keys, authors and times'
shows "^$there_id" here docs sync "$name"
prints "$(here docs ls "$name")" there docs ls "$name"

check 'A conditional write does not replace an existing value'
prints 412 status here "$entries/reply" -T large -H 'If-None-Match: *'

check 'A deleted key disappears from the other node'
there docs rm "$name" reply
eventually prints large here docs ls -q "$name"

check 'A ticket for reading does not allow writes'
there docs rm --forget "$name"
ticket=$(here docs share "$name")
echo "$ticket" | there docs join - "$name"
prints 403 status there "$entries/reply" -T large

check 'A member downloads a shared folder with its ticket'
mkdir -p "$name/inner"
random_file "$name/inner/large" 1
echo "$name" >"$name/small"
undo here rm -f "$name"
undo there rm -f "$name"
ticket=$(here send -q "$name")
there get "$ticket" -o received
diff -r "$name" "received/$name"

if has_outsider 'A non-member downloads a shared file, but not after the share is revoked'; then
    random_file "$name.bin" 1
    hash=$(here add -q - <"$name.bin")
    undo here rm -f "$hash"
    undo outsider rm -f "$hash"
    ticket=$(here ticket "$hash")
    outsider get "$ticket" -o shared
    cmp "$name.bin" shared
    outsider rm -f "$hash"
    here shares --revoke "$hash"
    exits 4 'does not share' outsider get "$ticket" -o revoked
fi
