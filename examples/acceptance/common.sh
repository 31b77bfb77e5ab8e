# shellcheck shell=sh
# The functions that the acceptance scripts share. README.md describes the arguments.
#
# A script is a sequence of checks. Each begins with `check`, and fails with its first failing
# command. NODE is `here`, `there` or `outsider`. The working directory is a temporary folder.
set -eu

if [ $# -lt 1 ] || [ $# -gt 2 ] || [ "${1#http}" = "$1" ]; then
    echo "usage: ${0##*/} OTHER_URL [OUTSIDER_URL]" >&2
    exit 2
fi
outsider_url=${2:-}
wait_s=${WAIT:-30}
command_s=$((wait_s + 30))

# Everything that a run creates has this name or random content, so no existing data is affected.
# shellcheck disable=SC2034 # the scripts use it
name=acceptance-$(od -An -N6 -tx1 /dev/urandom | tr -d ' ')

# check SENTENCE: report the previous check as passed, and begin the next one.
check() {
    [ -z "$current" ] || echo "ok    $current" >&3
    current=$1
    : >log
}

# skip SENTENCE: report a check that cannot run, and the reason.
skip() {
    check ''
    echo "skip  $1" >&3
}

# undo COMMAND...: run the command at the end, also after a failure; the latest one runs first.
# These commands run in a trap, where `return` needs an explicit status.
undo() {
    undo_list="$*
$undo_list"
}

finish() {
    result=$?
    trap '' HUP INT TERM PIPE
    set +e
    if [ "$result" = 0 ]; then
        check ''
    else
        echo "FAIL  $current" >&3
        if [ "$result" -gt 128 ]; then echo 'The script was interrupted.' >log; else result=1; fi
        tail -n 8 log | sed 's/^/      /' >&3
    fi
    wait_s=30
    while read -r command; do
        eval "$command" >log 2>&1 </dev/null
        case $? in
        0 | 4) ;; # 4: the object was not created, or is already deleted
        *)
            echo "FAIL  The script cleans up with: $command" >&3
            tail -n 2 log | sed 's/^/      /' >&3
            [ "$result" != 0 ] || result=1
            ;;
        esac
    done <<END
$undo_list
END
    rm -rf "$work"
    exit "$result"
}

# define NODE URL TOKEN [ADMIN]: store the address and the login. Files keep tokens out of `ps`.
# If TOKEN lacks the scope admin, ADMIN is a NODE with the same URL that has it.
define() {
    echo "${2%/}" >"$1.url"
    echo "$3" >"$1.token"
    : >"$1.curl"
    [ -z "$3" ] || echo "oauth2-bearer = \"$3\"" >"$1.curl"
    # firn verifies a self-signed certificate with the token, so curl can trust the key that it reports.
    if [ "${2%%:*}" = https ] && ! curl -q -s -m "$command_s" -o /dev/null "${2%/}/livez"; then
        on "${4:-$1}" remote status --json >response
        printf 'insecure\npinnedpubkey = "sha256//%s="\n' \
            "$(field fingerprint <response | tr _- /+)" >>"$1.curl"
    fi
}

# on NODE ARGUMENT...: run firn.
on() (
    read -r url <"$1.url"
    read -r secret <"$1.token"
    shift
    FIRN_URL=$url FIRN_TOKEN=$secret timeout --foreground --verbose "$command_s" firn "$@"
)
here() { on here "$@"; }
there() { on there "$@"; }
outsider() { on outsider "$@"; }

# request NODE PATH [OPTION]...: run curl, which fails on an HTTP error.
request() (
    read -r url <"$1.url"
    config=$1.curl
    path=$2
    shift 2
    exec curl -q -sS -K "$config" -m "$command_s" --fail-with-body "$@" "$url$path"
)

# status NODE PATH [OPTION]...: print the HTTP status. The body goes to the file "response".
status() {
    request "$@" -o response -w '%{http_code}' 2>/dev/null || true
}

# field NAME: print the first string, number or boolean of that name in the JSON on standard input.
field() {
    grep -o "\"$1\": *\"\{0,1\}[^\",}]*" | sed -n '1s/^[^:]*: *"\{0,1\}//p'
}

# random_file PATH MIB
random_file() {
    head -c "$2"M /dev/urandom >"$1"
}

fail() {
    echo "$1" >&2
    return 1
}

# prints TEXT COMMAND...: the command must succeed and print exactly TEXT.
prints() {
    wanted=$1
    shift
    got=$("$@") && [ "$got" = "$wanted" ] && return 0
    fail "Expected \"$wanted\", but got \"$got\" from: $*"
}

# shows PATTERN COMMAND...: the command must succeed and print a line that matches PATTERN.
shows() {
    wanted=$1
    shift
    "$@" >output && grep -Eq -- "$wanted" output && return 0
    tail -n 4 output
    fail "Expected a line that matches /$wanted/ from: $*"
}

# exits CODE PATTERN COMMAND...: the command must exit with CODE and an error that matches PATTERN.
exits() {
    wanted=$1 pattern=$2 got=0
    shift 2
    "$@" >output 2>&1 || got=$?
    [ "$got" = "$wanted" ] && grep -Eq -- "$pattern" output && return 0
    tail -n 4 output
    fail "Expected exit code $wanted and /$pattern/, but got exit code $got from: $*"
}

# holds A OPERATOR B WHAT: compare two numbers, as in `holds "$bytes" -lt 100 'bytes'`.
holds() {
    test "$1" "$2" "$3" || fail "Expected $4 $2 $3, but got \"$1\"."
}

# eventually COMMAND...: repeat the command until it succeeds, for at most WAIT seconds.
eventually() {
    deadline=$(($(date +%s) + wait_s))
    until "$@" >attempt 2>&1; do
        if [ "$(date +%s)" -ge "$deadline" ]; then
            cat attempt
            fail "The script waited $wait_s s."
            return 1
        fi
        sleep 0.2
    done
}

# has_outsider SENTENCE: begin a check that needs a non-member, or skip that check.
has_outsider() {
    if [ -n "$outsider_url" ]; then check "$1"; else skip "$1 (needs OUTSIDER_URL)"; fi
    [ -n "$outsider_url" ]
}

token=${FIRN_TOKEN:-$(cat "${FIRN_TOKEN_FILE:-/dev/null}")}
unset FIRN_TOKEN_FILE
[ ! -f "${FIRN_SIGNING_KEY:-}" ] || FIRN_SIGNING_KEY=$(realpath "$FIRN_SIGNING_KEY")
urls=${FIRN_URL:-http://127.0.0.1:8420}
current=
undo_list=
work=$(mktemp -d)
cd "$work"
export XDG_CACHE_HOME="$work/cache" LC_ALL=C
exec 3>&1 >>log 2>&1
trap finish EXIT
trap 'exit 129' HUP
trap 'exit 130' INT
trap 'exit 141' PIPE
trap 'exit 143' TERM

check 'Both nodes respond, and are members of one cluster'
define here "${urls%%,*}" "$token"
define there "$1" "${OTHER_TOKEN:-}"
[ -z "$outsider_url" ] || define outsider "$outsider_url" "${OUTSIDER_TOKEN:-}"
here nodes >members
here_id=$(grep -Eo -m 1 '[0-9a-f]{64}' members)
there_id=$(there node -q)
[ "$here_id" != "$there_id" ] || fail 'Expected two nodes, but both URLs lead to the same node.'
grep -q "$there_id" members || fail 'Expected the second node in the member list of the first.'
