#!/bin/sh
# Show when a node outside the cluster can download a file: the access rule refuses that node,
# a share admits it for one file, and a list of ids admits it for all files.
#
#   access.sh OUTSIDER_URL
#
# The node must have the rule "members", which the script restores. The restored rule is stored,
# so it overrides a later change of the setting access.peers.
set -eu
outsider=$1

if ! firn access --json | grep -q '"peers": *"members"'; then
    echo 'The access rule must be "members". See: firn help access' >&2
    exit 1
fi

hash=$(head -c 1000 /dev/urandom | firn add --quiet -)
trap 'firn access --quiet members; firn rm --quiet "$hash" >/dev/null' EXIT
trap 'exit 130' INT TERM

# try WHEN: let the outsider download the file, and print the result.
try() {
    if firn --url "$outsider" get --quiet --keep "$ticket" >/dev/null 2>&1; then
        firn --url "$outsider" rm --quiet "$hash" >/dev/null
        echo "$1: downloaded"
    else
        echo "$1: refused"
    fi
}

# Creating a ticket also creates a share, which lasts a week.
ticket=$(firn ticket --quiet "$hash")
try 'with a share'

# Without the share, the ticket is only an address and a hash, so the access rule decides.
firn shares --quiet --revoke "$hash"
try 'after its revocation'

# A list must contain the members too, or they stop syncing with this node.
# shellcheck disable=SC2046 # one argument for each id
firn access --quiet $(firn cluster ls | cut -f 4) "$(firn --url "$outsider" node --quiet)"
try 'with its id in the rule'

firn access --quiet members
try 'with the rule "members"'
