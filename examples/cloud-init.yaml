#cloud-config
# A machine that installs the bundle and joins a cluster at its first boot; see docs/install.md.
# Replace INVITATION, the host name of the members, BUNDLE_URL (the tarball, on a server of
# yours) and BUNDLE_SHA256 (its checksum, from SHA256SUMS). PUBLIC_KEY is the key that must
# sign images and configurations; omit --publisher if you do not sign them.
#
# On most clouds, every process on a machine can read its user data. Therefore use
# an invitation for consumers here, and never the founder secret:
#
#     firn cluster invite --consumer --reusable --replace --expires 365d
#
# Add --ephemeral for machines that do not return under the same name.
write_files:
  # The service receives this file as the systemd credential firn.join.
  - path: /etc/firn/join
    permissions: "0600"
    content: INVITATION
  - path: /etc/firn/firn.yaml
    permissions: "0600"
    content: |
      discovery:
        static: ["firn.example.org:8421"]
runcmd:
  # Not in /tmp, which hardened systems mount with noexec.
  - |
    (
      set -e
      dir=$(mktemp -d /usr/local/firn.XXXXXX)
      trap 'rm -rf "$dir"' EXIT
      cd "$dir"
      curl -fsSL --retry 5 -o firn.tar.gz "BUNDLE_URL"
      echo "BUNDLE_SHA256  firn.tar.gz" | sha256sum -c
      tar -xzf firn.tar.gz --strip-components=1
      ./install --label role=hv --publisher 'ci PUBLIC_KEY *'
    )
