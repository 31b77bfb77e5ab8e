# The .rpm of the bundle. packaging/bundle/build defines the macros firn_*. The scriptlets
# correspond to those in packaging/debian. RPM has no purge, so the data, the settings and
# the user always remain.

# The files are packaged as they are, and the package does not depend on where it was built.
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none
%global _binary_payload w6.gzdio

Name: firn
Version: %{firn_version}
Release: %{firn_release}
Summary: Copy large files to many machines and share settings
License: Apache-2.0, and others: see /usr/share/doc/firn/licenses
# The private libraries must not satisfy the requirements of other packages.
AutoReqProv: no
Requires: glibc >= 2.34
Recommends: ca-certificates, gnupg2
Suggests: avahi, fuse3, qemu-img

%description
Each machine runs the daemon firnd. The nodes find each other on the local
network, verify files while they transfer them, and get each file from all
nodes that have a part of it. The client firn, a dashboard and a REST API
control a node.

%install
cp -a '%{firn_tree}' '%{buildroot}/usr'
cd '%{buildroot}'
# The package owns only the directories that are named firn.
find usr '(' -name firn -o ! -type d ')' -prune -printf '/%%p\n' >'%{_builddir}/files'

%files -f %{_builddir}/files

%post
if [ -e /usr/local/bin/firnd ]; then
    echo "firn: /usr/local/bin/firnd is used instead of this package, until it is removed" >&2
fi
# The package does not own this directory, because an upgrade would then reset its mode.
[ -d /etc/firn ] || mkdir -m 755 /etc/firn || :
# Without systemd there is no service, so no need for its user.
if command -v systemd-sysusers >/dev/null; then
    systemd-sysusers firn.conf || :
fi
if command -v systemd-tmpfiles >/dev/null; then
    systemd-tmpfiles --create firn.conf >/dev/null || :
fi
# $1 is the number of installed versions: 1 after an installation, 2 during an upgrade.
if [ "$1" -eq 1 ] && command -v systemctl >/dev/null; then
    systemctl --quiet --no-reload enable firnd.service || :
fi
if [ -d /run/systemd/system ]; then
    /usr/share/firn/raise-buffer-limits || :
    systemctl daemon-reload || :
    # RPM unpacks the new program after the last scriptlet that could cancel the upgrade. The
    # check therefore prevents only the restart, and the old node continues.
    if systemctl --quiet is-active firnd.service && ! /usr/share/firn/check-settings /usr/bin/firnd system; then
        echo "firn: the new version refuses these settings, so the node was not restarted." \
            "Correct them, and then run 'sudo systemctl try-restart firnd firn-mount'." >&2
        exit 1
    fi
    if systemctl --quiet is-enabled firnd.service; then
        systemctl restart firnd.service || :
    else
        systemctl try-restart firnd.service || :
    fi
    systemctl try-restart firn-mount.service || :
    if systemctl --quiet is-active firnd.service; then
        echo "The node is running. Check it with 'sudo firn status', and open its dashboard with 'sudo firn dashboard'."
    fi
fi

%preun
if [ "$1" -eq 0 ] && [ -d /run/systemd/system ]; then
    systemctl stop firn-mount.service 'firn-follow@*.service' firnd.service || :
fi
if [ "$1" -eq 0 ] && command -v systemctl >/dev/null; then
    systemctl --quiet --no-reload disable firnd.service firn-mount.service \
        firn-follow@.service || :
fi
# A removed node also keeps its member list.
if [ "$1" -eq 0 ] && [ -e /var/lib/firn/cluster ]; then
    cat >&2 <<'END'
This host is still a member of its cluster, unless you have already removed it.
To remove it, run 'sudo firn cluster remove NAME' on another full member.
'firn cluster ls' shows the names. A removal revokes the reusable invitations.
END
fi

%postun
if [ "$1" -eq 0 ] && [ -d /run/systemd/system ]; then
    systemctl daemon-reload || :
fi
