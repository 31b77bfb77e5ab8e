#!/bin/sh
# Wait until the node is connected to the peer NAME, and print how it found that peer.
#
#   discovery.sh NAME [ID@IP:PORT]
#
# Nodes on one local network need no address. Elsewhere, give the address of any node that knows
# NAME; `firn node` prints it there. That node forwards the addresses of its peers.
set -eu
name=$1
tab=$(printf '\t')

[ $# -lt 2 ] || firn connect --quiet "$2" >/dev/null

# Each discovery source is one method of finding nodes. In a pipe, fields are separated by tabs.
# A pipeline would hide a failure of firn, so the script stores the output first.
sources=$(firn discovery)
printf '%s\n' "$sources" | while IFS=$tab read -r kind source state _; do
    [ "$kind" != source ] || echo "source $source: $state"
done

tries=0
while :; do
    peers=$(firn peers --state connected)
    if printf '%s\n' "$peers" | cut -f 1 | grep -qxF -- "$name"; then break; fi
    tries=$((tries + 1))
    if [ "$tries" -gt 300 ]; then
        echo "$name was not found. Run \`firn doctor\` on both nodes." >&2
        exit 1
    fi
    sleep 0.1
done

# "inbound" means that the peer found this node first.
peer=$(firn peer --json -- "$name")
printf '%s\n' "$peer" | sed -n 's/.*"discovered_by": *"\([^"]*\)".*/found by: \1/p'
