# The tarball, on the control node. It must match the architecture of the host.
firn_bundle: "{{ undef(hint='Set firn_bundle to the path of the tarball.') }}"
# A reusable invitation. If it is empty, the role leaves /etc/firn/join alone.
firn_invitation: ""
# The content of /etc/firn/firn.yaml. If it is empty, the role leaves that file alone.
firn_settings: {}
# The number of seconds that the role waits for the node to join.
firn_join_timeout: 120
# The directory on the host for the tarball. Its file system must allow execution.
firn_cache: /var/cache/firn-bundle
