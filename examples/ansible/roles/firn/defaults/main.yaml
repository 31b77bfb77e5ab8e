# The tarball, on the control node. It must match the architecture of the host.
firn_bundle: "{{ undef(hint='Set firn_bundle to the path of the tarball.') }}"
# A reusable invitation. If it is empty, the role leaves /etc/firn/join alone, and has a member
# invite each host of the groups firn_members and firn_consumers.
firn_invitation: ""
# The content of /etc/firn/firn.yaml. If this variable and the next three are empty, the role leaves
# that file alone.
firn_settings: {}
# The setting node.labels, such as {role: hv}.
firn_labels: {}
# The setting trust.publishers. Each entry is "NAME KEY PATTERN".
firn_publishers: []
# The setting store.quota, such as 400GiB. It bounds the cache, and must exceed what the node keeps.
firn_quota: ""
# The followers, by the name of their configuration. Each has the key path, and optionally check,
# exec, health, health_grace, name and options; see firn-follow@.service.
firn_followers: {}
# The number of seconds that the role waits for the node to join, or for the cluster to be ready.
firn_join_timeout: 120
# The directory on the host for the tarball. Its file system must allow execution.
firn_cache: /var/cache/firn-bundle

# The remaining variables apply to the whole cluster. Give all members the same values.

# The password of the cluster's user admin. It also enables remote access to the members.
firn_password: ""
# The list of scopes of each token, by its name.
firn_tokens: {}
# The directory on the control node that receives NAME.env for each new token.
firn_token_dir: ~/firn-tokens
# The labels of each rollout's targets, by NAME:CHANNEL. {} selects all nodes.
firn_rollouts: {}
