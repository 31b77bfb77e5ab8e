#!/bin/sh
# Write a setting of the cluster on one node and read it on another.
#
#   docs.sh OTHER_URL [KEY VALUE]
set -eu
here=${FIRN_URL:-http://127.0.0.1:8420}/api/v1/docs/cluster-config
there=$1/api/v1/docs/cluster-config
key=${2:-greeting}
value=${3:-hello}

# The node answers when the value is on disk. With --fail-with-body curl fails
# on an HTTP error; -o /dev/null discards the answer.
curl -sS --fail-with-body -o /dev/null -X PUT --data-binary "$value" \
    "$here/entries/$key"

# The other node has it a moment later. Each request waits up to one second for
# the next event of the document.
tries=0
until [ "$(curl -fs "$there/entries/$key")" = "$value" ]; do
    tries=$((tries + 1))
    if [ "$tries" -gt 20 ]; then
        echo "The value has not arrived at $1." >&2
        exit 1
    fi
    curl -sS --fail -o /dev/null "$there/events?wait=1"
done
curl -sS --fail-with-body "$there/entries/$key"
echo
