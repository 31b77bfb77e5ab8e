#!/bin/sh
# The steps that the role runs on a host: node.sh FUNCTION [ARGUMENT]...
#
# `check` and `apply` run in firn_cache, which has firn.tar.gz, and staged/FILE for each FILE of
# /etc/firn in the arguments. All steps examine the host itself, so a run completes the work of an
# interrupted one.
set -eu
umask 077
bin=/usr/local/bin

die() {
    echo "$*" >&2
    exit 1
}

# has_loaded UNIT FILE: the service is running, and has started after the last change of the file.
has_loaded() {
    systemctl --quiet is-active "$1" || return
    started=$(systemctl show --timestamp=us+utc -P ExecMainStartTimestamp "$1")
    [ -z "$(find "$2" -newermt "$started")" ]
}

# Prints the node's view of its cluster. Fails for a stopped node, which can be a member.
membership() {
    if [ -e /var/lib/private/firn/firn.db ] || [ -e /var/lib/firn/firn.db ]; then
        PATH=$bin:$PATH firn --url unix:/run/firn/firn.sock cluster ls --json
    else
        echo '{"state": "none"}'
    fi
}

# check [FILE]...: prints what `apply` has to change. Fails if the new version rejects the new files.
check() {
    rm -rf tree credentials
    firnd=$bin/firnd
    if ! sha256sum --status -c installed.sha256 2>/dev/null; then
        echo bundle
        mkdir tree
        tar -xzf firn.tar.gz -C tree --strip-components=1 --no-same-owner
        firnd=tree/bin/firnd
    fi

    # firnd.service passes the files under these names.
    mkdir credentials
    trap 'rm -r credentials' EXIT
    echo '{}' >credentials/firn.yaml
    for file in firn.yaml join founder; do
        [ ! -e "/etc/firn/$file" ] || cp "/etc/firn/$file" "credentials/firn.${file#firn.}"
    done
    for file; do
        cp "staged/$file" "credentials/firn.${file#firn.}"
        cmp -s "staged/$file" "/etc/firn/$file" && has_loaded firnd "/etc/firn/$file" || echo "$file"
    done
    CREDENTIALS_DIRECTORY=$PWD/credentials "$firnd" --check-config --data_dir=/var/lib/firn \
        --config=credentials/firn.yaml >/dev/null || die "The node and its settings were not changed."
    systemctl --quiet is-enabled firnd && systemctl --quiet is-active firnd || echo service
}

# restore [FILE]...: for faults that only a start reveals, such as a port that is in use.
restore() {
    journalctl -u firnd -n 500 -o cat | grep -Ev '^[^ ]+ (debug|info) ' | tail -n 6 >&2
    # A new node must not start without its invitation and its publishers.
    "$was_running" || die "The node does not start."
    for file; do
        rm "/etc/firn/$file"
        [ ! -e "previous/$file" ] || mv "previous/$file" /etc/firn
    done
    systemctl reset-failed firnd
    systemctl restart firnd
    die "The node did not start, and runs with its previous settings again."
}

# apply [FILE]...: installs what `check` has accepted, and restarts the node once.
apply() {
    was_running=true
    systemctl --quiet is-active firnd || was_running=false
    rm -rf previous
    mkdir previous
    # The files come first, because the installation starts the node.
    for file; do
        [ ! -e "/etc/firn/$file" ] || cp -p "/etc/firn/$file" previous
        cp "staged/$file" "/etc/firn/$file.new"
        mv "/etc/firn/$file.new" "/etc/firn/$file"
    done
    systemctl reset-failed firnd 2>/dev/null || true
    if [ -d tree ]; then
        tree/install || restore "$@"
        sha256sum firn.tar.gz $bin/firnd >installed.sha256
    else
        systemctl restart firnd || restore "$@"
    fi
    systemctl --quiet enable --now firnd
    rm -rf tree previous
}

# follow [NAME]...: starts these followers, and restarts each running follower whose program was
# replaced. Prints the units that it has started.
follow() {
    for name; do
        unit=firn-follow@$name.service
        if ! systemctl --quiet is-enabled "$unit" || ! has_loaded "$unit" "/etc/firn/follow/$name.env"; then
            systemctl --quiet enable "$unit"
            restart_follower "$unit"
        fi
    done
    systemctl list-units --plain --no-legend --state=running 'firn-follow@*' | while read -r unit _; do
        case $(readlink "/proc/$(systemctl show -P MainPID "$unit")/exe") in
        *' (deleted)') restart_follower "$unit" ;;
        esac
    done
}

# The unit reports no readiness, but a follower with invalid options exits at once.
restart_follower() {
    echo "$1"
    systemctl restart "$1"
    sleep 1
    systemctl --quiet is-active "$1" || die "$(journalctl -u "$1" -n 5 -o cat)"
}

"$@" </dev/null
