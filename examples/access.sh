#!/bin/sh
# Show when a node outside the cluster can download a file: the access rule refuses that node,
# a share admits it for one file, and a list of ids admits it for all files.
#
#   access.sh OUTSIDER_URL
#
# The node must have the rule "members", which the script restores. The restored rule is stored,
# so it overrides a later change of the setting access.peers.
#
# If the outsider requires a login, set OUTSIDER_TOKEN to a token of that node.
set -eu
outsider_url=$1

# outsider ARGUMENT...: run firn on the outsider, which must never receive the member's token.
outsider() {
    FIRN_TOKEN=${OUTSIDER_TOKEN:-} FIRN_TOKEN_FILE='' firn --url "$outsider_url" "$@"
}

if ! outsider_id=$(outsider node --quiet); then
    echo "The request to the outsider failed. Check $outsider_url and OUTSIDER_TOKEN." >&2
    exit 1
fi

rule=$(firn access --json)
if ! echo "$rule" | grep -q '"peers": *"members"'; then
    echo 'The access rule must be "members". See: firn help access' >&2
    exit 1
fi

hash=$(head -c 1000 /dev/urandom | firn add --quiet -)
trap 'firn access --quiet members; firn rm --quiet "$hash" >/dev/null' EXIT
trap 'exit 130' INT TERM

# try WHEN: let the outsider download the file, and print the result. Any error other than a
# refusal ends the script.
try() {
    if error=$(outsider get --quiet --keep "$ticket" 2>&1 >/dev/null); then
        outsider rm --quiet "$hash" >/dev/null
        echo "$1: downloaded"
    elif echo "$error" | grep -q 'does not share'; then
        echo "$1: refused"
    else
        printf '%s: the download failed\n%s\n' "$1" "$error" >&2
        exit 1
    fi
}

# Creating a ticket also creates a share, which lasts a week.
ticket=$(firn ticket --quiet "$hash")
try 'with a share'

# Without the share, the ticket is only an address and a hash, so the access rule decides.
firn shares --quiet --revoke "$hash"
try 'after its revocation'

# A list must contain the members too, or they stop syncing with this node.
members=$(firn cluster ls)
# shellcheck disable=SC2046 # one argument for each id
firn access --quiet $(echo "$members" | cut -f 4) "$outsider_id"
try 'with its id in the rule'

firn access --quiet members
try 'with the rule "members"'
