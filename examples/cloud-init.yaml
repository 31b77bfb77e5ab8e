#cloud-config
# A Debian machine that joins a cluster at its first boot; see docs/clusters.md.
# Replace INVITATION, the host name of the members, and the address of the package.
#
# On most clouds, every process on a machine can read its user data. Therefore use
# the ephemeral invitation here, and never the founder secret.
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
  - [curl, -fsSL, -o, /var/tmp/firn.deb, "https://packages.example.org/firn.deb"]
  - [apt-get, update]
  # The package starts the service. The option keeps the settings file from above.
  - [apt-get, install, -y, -o, "Dpkg::Options::=--force-confold", /var/tmp/firn.deb]
