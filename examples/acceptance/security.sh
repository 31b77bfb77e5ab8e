#!/bin/sh
# Acceptance test of security and monitoring. README.md describes the arguments.
#
#   security.sh OTHER_URL [OUTSIDER_URL]
# shellcheck source-path=SCRIPTDIR
. "$(dirname "$0")/common.sh"

# login NODE OPTION...: define NODE as the first node with a new token, which lasts at most a day.
login() {
    node=$1
    shift
    undo here token rm "$name-$node"
    secret=$(here token new -q "$name-$node" --days 1 "$@")
    define "$node" "$(cat here.url)" "$secret" here
}

check 'Both nodes are ready, and no member is offline'
for node in here there; do
    request "$node" /readyz
    eventually shows '^firn_cluster_members\{state="offline"\} 0$' request "$node" /metrics
done

check 'An upload appears in the events and in the audit log'
since=$(request here '/api/v1/events?wait=0' | field next)
random_file "$name" 1
hash=$(here add -q "$name" --tag "$name")
undo here rm -f "$hash"
eventually shows "$hash" request here "/api/v1/events?since=$since&wait=1"
eventually shows "201.*$name" here audit --target "$name"

check 'A request from a foreign web page is refused'
prints 403 status here "/api/v1/tags/$name" -X DELETE -H 'Origin: https://foreign.invalid'

check 'The access rule of both nodes excludes non-members'
for node in here there; do
    shows '"peers": *("members"|\[)' request "$node" /api/v1/access
done

if has_outsider 'A non-member cannot download a file by its hash'; then
    undo outsider rm -f "$hash"
    ticket=$(request here "/api/v1/blobs/$hash/ticket?open=false" | field ticket)
    exits 4 'does not share' outsider get "$ticket" -o stolen
fi

# Until a password is set, root and the account of the node need no token.
if [ -z "$token" ] && grep -Eq '^http://(127\.0\.0\.1|localhost|\[::1\]):' here.url; then
    check 'Local access without a login does not extend to other nodes'
    prints 403 status here "/api/v1/nodes/$there_id/api/v1/node"
    skip 'Logins, scopes and name rules are enforced (needs a password and FIRN_TOKEN)'
    exit
fi

check 'Both nodes refuse a request without a valid token'
for node in here there; do
    prints 401 status "$node" /api/v1/node -H 'Authorization:'
    prints 401 status "$node" /api/v1/node -H "Authorization: Bearer $name"
done

check 'A token for metrics reads the metrics of other members too, but no file'
login metrics --scope metrics:read
shows "$there_id" request metrics /prometheus/targets
shows '^firn_p2p_running 1$' request metrics "/prometheus/metrics/$there_id"
prints 403 status metrics "/api/v1/blobs/$hash"

check 'A token with a name rule writes only its own keys'
login rule --rule "docs:write=$name/own/*"
undo here kv rm --prefix "$name/"
request rule "/api/v1/cluster/kv/$name/own/key" -X PUT -d value
prints 403 status rule "/api/v1/cluster/kv/$name/other" -X PUT -d value

check 'The audit log names the token of a refused request'
eventually shows "403.*$name/other" here audit --refused --name "$name-rule"

check 'The diagnostic report contains no token'
here diag >report
shows "$here_id" cat report
cut -d . -f 1 here.token rule.token | grep . >secrets
prints 0 sh -c 'grep -cFf secrets report || true'

check 'A revoked token is refused at once'
here token rm "$name-metrics"
prints 401 status metrics /metrics
