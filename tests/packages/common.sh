# shellcheck shell=bash
# Steps and containers with systemd, for the scripts of this folder. The script sets
# $work (its temporary folder), $cache (a folder for bare systems), $net (the prefix of its
# containers' names) and $system (the prefix of each line of output).
#
# Text in single quotes is run on the machines:
# shellcheck disable=SC2016,SC2034,SC2154

declare -A names=([12]=bookworm [13]=trixie)
own_release=$(sed 's/\..*//' /etc/debian_version)

# step "TEXT" COMMAND...: what the command prints is shown only if it fails.
step() {
    local text=$1 begin=${EPOCHREALTIME/./}
    shift
    printf '%s: %s' "$system" "$text"
    # Not as a condition, because then the shell ignores failures in functions.
    "$@" >"$work/log" 2>&1 </dev/null &
    wait $! || {
        echo ": FAILED"
        exit 1
    }
    printf ': %d.%d s\n' $(((${EPOCHREALTIME/./} - begin) / 1000000)) \
        $(((${EPOCHREALTIME/./} - begin) / 100000 % 10))
}

# debian_tar NAME RELEASE [PACKAGE]...: makes $cache/NAME.tar, without backports.
debian_tar() {
    [ ! -e "$cache/$1.tar" ] || return 0
    mmdebstrap --variant=minbase --include="ca-certificates ${*:3}" "${names[$2]}" "$work/new.tar"
    mv "$work/new.tar" "$cache/$1.tar"
}

systemd_packages=(systemd systemd-sysv procps rpm sudo)
limits=(--ulimit nofile=20000:20000 --ulimit nproc=10000:10000)

# boot MACHINE PODMAN_ARGUMENT... IMAGE: returns when systemd has started all services.
# The masked units would change the host's kernel. The other arguments of init let
# Debian 13 start on a kernel with old control groups.
boot() {
    podman --runtime runc run -d --name "$net-$1" --hostname "$1" --privileged \
        --systemd=always "${limits[@]}" "${@:2}" /sbin/init \
        systemd.mask=systemd-{sysctl,binfmt,modules-load}.service \
        systemd.unified_cgroup_hierarchy=0 SYSTEMD_CGROUP_ENABLE_LEGACY_FORCE=1
    # Outside of containers systemd itself does that, to pass settings to services.
    on "$1" 'until [[ $(systemctl is-system-running) =~ running|degraded ]]; do
        sleep 0.1; done; mount --make-rshared /'
}

# on MACHINE SCRIPT: as root, until a command fails. `fails COMMAND` expects that.
# $timeout_s overrides the time limit.
on() {
    podman --runtime runc exec "$net-$1" timeout "${timeout_s:-600}" bash -eo pipefail -c \
        'fails() { ! "$@" || exit 1; }
        '"$2"
}

node_id() {
    on "$1" 'firn node -q'
}

add_file() {
    on a 'head -c 5000000 /dev/urandom >/srv/old.bin; firn add -q /srv/old.bin' \
        >"$work/hash"
    node_id a >"$work/id"
}

# The new program runs, with the same key and the same files.
has_data() {
    on a 'test "$(readlink /proc/$(systemctl show -P MainPID firnd)/exe)" = /usr/bin/firnd
        firn get '"$(cat "$work/hash")"' -o - | cmp - /srv/old.bin
        firn --url unix:/run/firn/firn.sock node'
    node_id a | cmp - "$work/id"
}
