/* The table of findings. findings.h makes enum finding of it, and findings.c the array of rows.
 * tests/node/lib/problems.mjs also reads this file.
 *
 *     FINDING(NAME, code, severity, check, title, remedy, optional fields of struct finding_code) */
#define COPIES                                                                 \
    "`firn images copies NAME:VERSION` shows which nodes have a replica, and " \
    "why the others have none."
#define CLONE                                                                  \
    "One node is a clone of the other. On the copy, run `sudo firn cluster "   \
    "join --new-identity INVITATION`."
#define OFFLINE                                                                \
    "`firn nodes` shows when they were last seen. Start them, or remove them " \
    "with `firn cluster remove`."
#define RENEW                                                                  \
    "Renew the certificate in the files named by http.tls_cert and "           \
    "http.tls_key."
#define DISK "Remove files with `firn rm`, or move data_dir to a larger disk."
#define DAMAGE                                                                 \
    "The disk may be failing: check the kernel log, then run `firn ls "        \
    "--here -q | xargs firn verify`."
#define FILES                                                                  \
    "Raise the limit with LimitNOFILE= in the systemd unit, or with `ulimit "  \
    "-Hn`."

FINDING(NODE_STALLED, "node_stalled", SEVERITY_CRITICAL, "health",
        "The node is stalled", "If it does not recover, restart it.",
        .command = "sudo systemctl restart firnd", .component = "loop",
        .is_unready = true)
FINDING(DISK_STALLED, "disk_stalled", SEVERITY_CRITICAL, "health",
        "The disk is not responding",
        "Check the kernel log, or thaw the file system.", .component = "store",
        .is_unready = true)
FINDING(DISK_SLOW, "disk_slow", SEVERITY_NOTICE, "disk",
        "The node is waiting for its disk", "Check the disk's load.")
FINDING(STORE_FAILED, "store_failed", SEVERITY_CRITICAL, "health",
        "The store refuses writes", "Check the disk and the log.",
        .component = "store", .is_unready = true)
FINDING(DATABASE_DAMAGED, "database_damaged", SEVERITY_WARNING, "health",
        "The database is damaged",
        "Check the disk and the log, then restore a backup.",
        .component = "store")
FINDING(
    NO_FULL_MEMBER, "no_full_member", SEVERITY_ERROR, "cluster",
    "All full members are offline or unreachable",
    "Start them, or check the network. Until then, this consumer receives no "
    "updates, and does not know the state of other hosts.",
    .page = "nodes")
FINDING(NO_MAJORITY, "no_majority", SEVERITY_ERROR, "health",
        "The cluster has no majority",
        "Start the offline voters. Only if they are permanently lost, or were "
        "restored, recover on one node that is not a consumer.",
        .command = "firn cluster recover", .page = "nodes", .component = "keys")
FINDING(KEYS_AHEAD, "keys_ahead", SEVERITY_ERROR, "keys",
        "Nodes have changes that the leader has lost",
        "They receive no updates. If members were restored, start all of them, "
        "and recover on one node that is not a consumer.",
        .command = "firn cluster recover", .page = "nodes")
FINDING(KEYS_DIFFER, "keys_differ", SEVERITY_ERROR, "keys",
        "Nodes have other keys than the leader",
        "Check their memory and disks, and those of the leader. Then recover "
        "on a full member, which keeps the keys that most full members have. "
        "After separate recoveries, it keeps those with the highest revision.",
        .command = "firn cluster recover", .page = "nodes")
FINDING(KEYS_DISCARDED, "keys_discarded", SEVERITY_ERROR, "keys",
        "A recovery has discarded changes that this node had",
        "Each line of the file is one change. Repeat those that you need, and "
        "then move the file away. Otherwise this finding ends after a week, or "
        "on a consumer after an hour.",
        .cli = "Each line of the file is one change. Pass those that you need "
               "to `firn kv txn`, repeat lost releases, and then move the file "
               "away. Otherwise this finding ends after a week, or on a "
               "consumer after an hour.",
        .page = "nodes")
FINDING(KEYS_REPLACED, "keys_replaced", SEVERITY_WARNING, "keys",
        "Consumers have replaced keys that differed from the leader's",
        "Check their memory and disks. Their former keys are in "
        "raft/state.old. This finding ends after an hour.",
        .page = "nodes")
FINDING(KEYS_UNAVAILABLE, "keys_unavailable", SEVERITY_WARNING, "health",
        "Keys cannot be changed",
        "Check that the voters are online and have free space.",
        .page = "nodes", .component = "keys")
FINDING(KEYS_STARTING, "keys_starting", SEVERITY_NOTICE, "health",
        "The node is still contacting the voters", "Wait a few seconds.",
        .component = "keys")
FINDING(KEYS_NEAR_LIMIT, "keys_near_limit", SEVERITY_WARNING, "keys",
        "The keys are near their limit",
        "Delete unused keys or configurations.", .page = "keys")
FINDING(NOT_JOINED, "not_joined", SEVERITY_ERROR, "cluster",
        "This node has not joined its cluster",
        "Check the invitation in cluster.join.",
        .cli = "The node keeps trying to join the cluster in its settings.",
        .page = "settings", .component = "join", .is_unready = true)
FINDING(JOIN_IGNORED, "join_ignored", SEVERITY_WARNING, "cluster",
        "The settings name another cluster",
        "Correct cluster.join, or leave the present cluster.",
        .page = "settings", .component = "join")
FINDING(NODE_REMOVED, "node_removed", SEVERITY_CRITICAL, "cluster",
        "This node was removed from its cluster",
        "To join again, use a new invitation.",
        .cli =
            "On a member, `firn cluster invite` prints the command with which "
            "this node can rejoin.",
        .page = "nodes", .component = "cluster")
FINDING(NO_CLUSTER, "no_cluster", SEVERITY_NOTICE, "cluster",
        "This node is not in a cluster", "Create or join one.",
        .cli =
            "`firn cluster new` creates a cluster and prints the command that "
            "other nodes run to join.",
        .page = "nodes")
FINDING(FILES_UNPROTECTED, "files_unprotected", SEVERITY_NOTICE, "cluster",
        "Non-members can download files", "Allow only members.",
        .cli = "Set access.peers to members, or run `firn access members`.",
        .command = "firn access members", .page = "access")
FINDING(CLUSTER_SPLIT, "cluster_split", SEVERITY_WARNING, "cluster",
        "A member refuses this node",
        "Check that both nodes belong to the same cluster.", .page = "nodes")
FINDING(BOOTSTRAP_SET, "bootstrap_set", SEVERITY_NOTICE, "cluster",
        "The setting cluster.bootstrap is still on",
        "Remove the setting and restart the node. With it, a founder that "
        "loses its data may create a second cluster.",
        .page = "settings")
FINDING(MEMBERS_OFFLINE, "members_offline", SEVERITY_WARNING, "cluster",
        "Members are offline",
        "Remove a node that will not return. Otherwise check the network, and "
        "start firnd there.",
        .cli = OFFLINE, .command = "sudo systemctl start firnd",
        .page = "nodes")
FINDING(MEMBERS_ABSENT, "members_absent", SEVERITY_NOTICE, "cluster",
        "Members are ephemeral or not yet connected", "Wait for them.",
        .cli = OFFLINE, .page = "nodes")
FINDING(MEMBERS_OUTDATED, "members_outdated", SEVERITY_WARNING, "cluster",
        "Members run an older version",
        "Upgrade those nodes, permanent full members first.", .page = "nodes")
FINDING(MEMBER_STALLED, "member_stalled", SEVERITY_ERROR, "replicas",
        "A member's disk is not responding",
        "Repair that disk, or stop that node.", .page = "nodes")
FINDING(MEMBER_FULL, "member_full", SEVERITY_WARNING, "replicas",
        "A member lacks free space",
        "Free disk space on that node, or raise its store.quota.",
        .page = "nodes")
FINDING(DRAIN_BLOCKED, "drain_blocked", SEVERITY_WARNING, "drain",
        "A drain cannot finish",
        "Start or add nodes, free disk space, or lower the number of replicas.",
        .page = "nodes", .scope = SCOPE_IMAGES_READ)
FINDING(IDENTITY_CLONED, "identity_cloned", SEVERITY_CRITICAL, "identity",
        "Another node has the same identity", "Give the copy its own identity.",
        .cli = CLONE,
        .command = "sudo firn cluster join --new-identity INVITATION",
        .page = "node", .component = "identity")
FINDING(PEER_CLONED, "peer_cloned", SEVERITY_WARNING, "peers",
        "Two peers have the same identity", "Give the copy its own identity.",
        .cli = CLONE,
        .command = "sudo firn cluster join --new-identity INVITATION",
        .page = "nodes")
FINDING(P2P_FAILED, "p2p_failed", SEVERITY_CRITICAL, "p2p",
        "This node cannot use its peer-to-peer port",
        "Free the port, or change p2p.listen.",
        .cli = "Another program may use the port (check with `ss -lnup`): see "
               "p2p.listen. The node retries automatically.",
        .page = "settings", .component = "p2p", .is_unready = true)
FINDING(P2P_NOT_BOUND, "p2p_not_bound", SEVERITY_WARNING, "p2p",
        "A peer-to-peer address is unavailable",
        "Free the port, or change p2p.listen. Then restart the node.",
        .cli = "Another program may use that port (check with `ss -lnup`), or "
               "this machine does not have that address: see p2p.listen. "
               "Restart the node after the correction.",
        .page = "settings", .component = "p2p")
FINDING(P2P_STOPPED, "p2p_stopped", SEVERITY_WARNING, "p2p",
        "Peer-to-peer networking is stopped",
        "Start peer-to-peer networking in the dashboard, or restart the node.",
        .page = "node")
FINDING(
    PROXY_FAILED, "proxy_failed", SEVERITY_WARNING, "proxy",
    "The proxy has failed",
    "Check the proxy in the environment of firnd, or list the other nodes in "
    "no_proxy.")
FINDING(
    NO_ADDRESS, "no_address", SEVERITY_NOTICE, "addresses",
    "No other machine can reach this node", "Check the network and p2p.listen.",
    .cli = "Check that a network is up (`ip addr`) and that p2p.listen is not "
           "limited to a loopback address.",
    .page = "settings")
FINDING(BEHIND_NAT, "behind_nat", SEVERITY_NOTICE, "nat",
        "A router prevents direct connections",
        "If possible, forward the UDP port of p2p.listen from the router "
        "to this machine, so that all nodes can reach this node directly.",
        .page = "node")
FINDING(STUN_FAILED, "stun_failed", SEVERITY_WARNING, "stun",
        "The node cannot learn its public address",
        "Check p2p.stun, and allow outgoing UDP. Until then, transfers with "
        "nodes behind NAT may stay on a relay.",
        .page = "settings")
FINDING(
    PKARR_FAILED, "pkarr_failed", SEVERITY_WARNING, "pkarr",
    "The node cannot publish its addresses",
    "Check discovery.pkarr.url and that server. The node retries every minute.",
    .page = "settings")
FINDING(DISCOVERY_FAILED, "discovery_failed", SEVERITY_WARNING, "discovery",
        "A discovery source has failed",
        "Check the network and the settings of that source.",
        .page = "settings", .component = "discovery")
FINDING(DISCOVERY_ERROR, "discovery_error", SEVERITY_NOTICE, "discovery",
        "A discovery source had an error", "Check the settings of that source.",
        .page = "settings")
FINDING(NO_PEERS, "no_peers", SEVERITY_NOTICE, "peers", "No peer is connected",
        "Start the other nodes, and allow UDP in the firewalls.",
        .cli =
            "Check that the peers are running, and that no firewall blocks UDP "
            "in either direction. `sudo firn doctor` checks the firewall of "
            "the machine on which it runs.",
        .page = "nodes")
FINDING(NETWORKS_MISMATCH, "networks_mismatch", SEVERITY_WARNING, "networks",
        "Subnets are misconfigured", "Correct p2p.networks.", .page = "nodes")
FINDING(ALLOWED_NETWORK_DOWN, "allowed_network_down", SEVERITY_WARNING,
        "networks", "An allowed network is down",
        "Repair it, or change p2p.networks.", .page = "nodes")
FINDING(FORBIDDEN_NETWORK_USED, "forbidden_network_used", SEVERITY_WARNING,
        "networks", "Transfers used a forbidden subnet",
        "Check both hosts' networks and versions.", .page = "nodes")
FINDING(IROH_RELAY_FAILED, "iroh_relay_failed", SEVERITY_WARNING, "relay",
        "The iroh relay is unusable",
        "Check the relay, relay.iroh and relay.iroh_token_file.",
        .page = "nodes")
FINDING(IROH_RELAY_THROTTLED, "iroh_relay_throttled", SEVERITY_NOTICE, "relay",
        "The iroh relay limits the speed",
        "Set p2p.stun to find a direct path, or use your own relay.",
        .page = "nodes")
FINDING(SEGMENTED_SENDS_LOST, "segmented_sends_lost", SEVERITY_WARNING,
        "offload", "UDP segmentation offload is faulty",
        "Update the network driver, or turn off its feature "
        "tx-udp-segmentation with ethtool.",
        .page = "nodes")
FINDING(PEERS_RELAYED, "peers_relayed", SEVERITY_NOTICE, "peers",
        "Some paths are relayed",
        "For faster transfers, allow UDP between the nodes.",
        .cli =
            "`firn ping PEER` prints the path. A relayed path is only as fast "
            "as its slowest node.",
        .page = "nodes")
FINDING(PEERS_UNREACHABLE, "peers_unreachable", SEVERITY_NOTICE, "peers",
        "Some peers cannot be reached", "Start them, or forget them.",
        .cli = "`firn peers --state failed` lists these peers, and `firn "
               "disconnect PEER` forgets a peer.",
        .page = "nodes")
FINDING(PINNED_PEERS_OFFLINE, "pinned_peers_offline", SEVERITY_WARNING, "peers",
        "Pinned peers are offline", "Start them, or forget them.",
        .page = "nodes")
FINDING(
    MEMBER_OPEN, "member_open", SEVERITY_WARNING, "logins",
    "A member requires no login",
    "Remove http.local_trust from its settings, and restart it. Give tokens "
    "to the local programs that need access.",
    .page = "access")
FINDING(ANONYMOUS_TOKENS, "anonymous_tokens", SEVERITY_WARNING, "logins",
        "Tokens were created without a login",
        "Their creator is unknown. Revoke them on their nodes, and "
        "replace those that you need.",
        .cli = "Their creator is unknown. Revoke them on their "
               "nodes, and replace those that you need. See `sudo firn remote "
               "status --cluster`.",
        .command = "sudo firn remote status --cluster", .page = "access")
FINDING(CREDENTIAL_EXPIRING, "credential_expiring", SEVERITY_WARNING, "logins",
        "A token or invitation of the cluster expires within 14 days",
        "Renew it, or revoke it if it is no longer needed.",
        .cli = "Run `sudo firn token renew ID`, or revoke it with `sudo firn "
               "token rm --cluster ID`.",
        .page = "access", .scope = SCOPE_ADMIN)
FINDING(TOKEN_EXPIRING, "token_expiring", SEVERITY_WARNING, "logins",
        "A token of this node expires within 14 days",
        "Renew it, or revoke it if it is no longer needed.",
        .cli = "Run `sudo firn token renew ID`, or revoke it with `sudo firn "
               "token rm --cluster ID`.",
        .page = "access", .scope = SCOPE_ADMIN)
FINDING(TOKEN_ORPHANED, "token_orphaned", SEVERITY_NOTICE, "logins",
        "The creator of a token is not a user of this node",
        "If that person has left, replace the token and revoke it.",
        .cli = "If that person has left, replace the token, and revoke it with "
               "`sudo firn token rm --cluster ID`.",
        .page = "access", .scope = SCOPE_ADMIN)
FINDING(HTTP_OPEN, "http_open", SEVERITY_WARNING, "http", "No password is set",
        "Anyone who reaches the node has full access. Set a password.",
        .cli = "Anyone who can reach this address has full control: set "
               "http.insecure=false, or set a password with `firn passwd`.",
        .command = "sudo firn passwd", .page = "access")
FINDING(HTTP_NOT_BOUND, "http_not_bound", SEVERITY_WARNING, "http",
        "An HTTP address is unavailable",
        "Free the port, or change http.listen. Then restart the node.",
        .cli = "Another program may use that port (check with `ss -lntup`), or "
               "this machine does not have that address: see http.listen. "
               "Restart the node after the correction.",
        .page = "settings", .component = "http")
FINDING(CERTIFICATE_INVALID, "certificate_invalid", SEVERITY_CRITICAL, "tls",
        "The new certificate is unusable",
        "Put a valid certificate and its key into the files named by "
        "http.tls_cert and http.tls_key; the node reloads them automatically.",
        .page = "settings")
FINDING(CERTIFICATE_EXPIRED, "certificate_expired", SEVERITY_CRITICAL, "tls",
        "The certificate has expired", RENEW, .page = "settings")
FINDING(CERTIFICATE_EXPIRING, "certificate_expiring", SEVERITY_WARNING, "tls",
        "The certificate expires within 14 days", RENEW, .page = "settings")
FINDING(CLOCK_OFFSET, "clock_offset", SEVERITY_WARNING, "clock",
        "The clocks of node and client differ",
        "Synchronize both clocks with NTP, so that timestamps from "
        "different nodes can be compared.",
        .page = "node")
FINDING(DISK_FULL, "disk_full", SEVERITY_CRITICAL, "disk", "The disk is full",
        "Delete files or old images, or enlarge the disk.", .cli = DISK,
        .page = "files")
FINDING(DISK_LOW, "disk_low", SEVERITY_WARNING, "disk",
        "The disk is almost full",
        "Delete files or old images, or enlarge the disk.", .cli = DISK,
        .page = "files")
FINDING(QUOTA_LOW, "quota_low", SEVERITY_WARNING, "quota",
        "The quota is almost used up",
        "Delete files or old images, or raise store.quota.", .page = "files")
FINDING(DATA_DAMAGED, "data_damaged", SEVERITY_ERROR, "data",
        "Stored data was found damaged",
        "The disk may be failing. Check the kernel log, and verify all files.",
        .cli = DAMAGE, .command = "firn ls --here -q | xargs firn verify")
FINDING(DATA_REPAIRED, "data_repaired", SEVERITY_NOTICE, "data",
        "Data was damaged earlier", "Check the disk.", .cli = DAMAGE)
FINDING(WRONG_DATA_RECEIVED, "wrong_data_received", SEVERITY_NOTICE, "data",
        "A peer sent wrong data", "The log names the peer. Check its disk.")
FINDING(DESCRIPTORS_EXHAUSTED, "descriptors_exhausted", SEVERITY_CRITICAL,
        "files", "The node is running out of file descriptors",
        "Raise LimitNOFILE in the systemd unit.", .cli = FILES)
FINDING(DESCRIPTORS_LOW, "descriptors_low", SEVERITY_NOTICE, "files",
        "The limit of file descriptors is low",
        "Raise LimitNOFILE in the systemd unit.", .cli = FILES)
FINDING(TASK_FAILED, "task_failed", SEVERITY_NOTICE, "tasks",
        "A background task or transfer failed recently",
        "Read the log, and repeat a failed transfer.",
        .cli = "The node retries the task automatically; `firn diag` lists the "
               "latest errors.")
FINDING(SETTING_NOT_APPLIED, "setting_not_applied", SEVERITY_WARNING,
        "settings", "A shared setting is not applied", "Correct or remove it.",
        .cli = "`firn config ls --shared` lists them; correct them with `firn "
               "config set` or `firn config rm`.",
        .page = "settings")
FINDING(
    LOG_NOT_SAVED, "log_not_saved", SEVERITY_WARNING, "logs",
    "The log cannot be written", "Check the free space and the data directory.",
    .cli = "Check the free space and the folder `logs` in the data directory.")
FINDING(LOG_NOT_SHIPPED, "log_not_shipped", SEVERITY_NOTICE, "logs",
        "The log cannot be shipped", "Check the member that holds it.",
        .cli = "Run `firn doctor` on that member.")
FINDING(SERVICE_OFFLINE, "service_offline", SEVERITY_WARNING, "services",
        "Only offline members offer a service", "Start one of them.",
        .cli = "`firn services ls` names the members.", .page = "services")
FINDING(IMAGES_UNREADABLE, "images_unreadable", SEVERITY_ERROR, "images",
        "Some versions have no replica online",
        "Start the offline nodes, or add the files again.", .cli = COPIES,
        .page = "images", .component = "images", .scope = SCOPE_IMAGES_READ)
FINDING(FILES_SHORT_OF_COPIES, "files_short_of_copies", SEVERITY_WARNING,
        "files", "Some files have too few copies",
        "Start or remove offline members, free space on the others, or lower "
        "files.copies.",
        .page = "nodes", .scope = SCOPE_BLOBS_READ)
FINDING(IMAGES_UNDERREPLICATED, "images_underreplicated", SEVERITY_WARNING,
        "images", "Some versions have too few replicas",
        "Start or add nodes, free disk space, or lower the number of replicas.",
        .cli = COPIES, .page = "images", .component = "images",
        .scope = SCOPE_IMAGES_READ)
FINDING(IMAGES_REPLICATING, "images_replicating", SEVERITY_NOTICE, "images",
        "Nodes are fetching missing replicas", "Wait for the transfers.",
        .cli = COPIES, .page = "images", .component = "images",
        .scope = SCOPE_IMAGES_READ)
FINDING(REPLICA_FAILED, "replica_failed", SEVERITY_WARNING, "images",
        "Nodes cannot fetch a replica",
        "Read the reason of each node. The nodes try again automatically.",
        .cli = COPIES, .page = "images", .scope = SCOPE_IMAGES_READ)
FINDING(REPLICA_REFUSED, "replica_refused", SEVERITY_WARNING, "images",
        "Nodes refuse a replica",
        "Sign the version with a key that each node trusts.", .page = "images",
        .scope = SCOPE_IMAGES_READ)
FINDING(IMAGE_CONFLICT, "image_conflict", SEVERITY_WARNING, "images",
        "A version has conflicting contents", "Delete the wrong content.",
        .cli =
            "`firn images ls` lists both contents. Delete the wrong one with "
            "`firn images rm`.",
        .page = "images", .scope = SCOPE_IMAGES_READ)
FINDING(DOUBTFUL_BASES, "doubtful_bases", SEVERITY_NOTICE, "images",
        "The node keeps removed versions for overlays that may have moved",
        "Register each moved overlay again, before the node needs the space.",
        .cli = "`firn images ls --doubtful` lists the versions. Register each "
               "moved overlay with `firn images overlay --register`. Then "
               "release the base with `firn images overlay --unregister ID`.",
        .page = "images", .scope = SCOPE_IMAGES_READ)
FINDING(IMAGE_ROLLOUT_STUCK, "image_rollout_stuck", SEVERITY_WARNING,
        "rollouts", "The rollout of an image is stuck",
        "Read the reason of each target, and fix the target or roll back.",
        .page = "images", .scope = SCOPE_IMAGES_READ)
FINDING(CONFIG_ROLLOUT_STUCK, "config_rollout_stuck", SEVERITY_WARNING,
        "rollouts", "The rollout of a configuration is stuck",
        "Read the reason of each target, and fix the target or roll back.",
        .page = "configurations", .scope = SCOPE_CONFIGS_READ)
FINDING(
    CONFIG_UNDERREPLICATED, "config_underreplicated", SEVERITY_NOTICE,
    "configs", "A configuration has too few replicas",
    "Start the offline members, or check their free space and access.peers.",
    .page = "configurations", .scope = SCOPE_CONFIGS_READ)
FINDING(FOLLOWER_FAILED, "follower_failed", SEVERITY_WARNING, "configs",
        "Followers could not apply a configuration",
        "Read the reason, and publish a corrected revision or roll back.",
        .cli = "`firn publish --status NAME` shows the reason.",
        .page = "configurations", .scope = SCOPE_CONFIGS_READ)
FINDING(FOLLOWER_LATE, "follower_late", SEVERITY_WARNING, "configs",
        "Followers have not applied a configuration",
        "Start each pending follower, or forget it.",
        .cli = "Start each follower that `firn publish --status NAME` lists as "
               "pending, or remove it with `firn publish --forget NAME NODE`.",
        .page = "configurations", .scope = SCOPE_CONFIGS_READ)
FINDING(FOLLOWER_STOPPED, "follower_stopped", SEVERITY_WARNING, "configs",
        "Followers have stopped", "Start each stopped follower, or forget it.",
        .cli = "Run `sudo systemctl start firn-follow@NAME` on that node, or "
               "remove the follower with `firn publish --forget NAME NODE`.",
        .page = "configurations", .scope = SCOPE_CONFIGS_READ)
FINDING(FOLLOWER_OUTDATED, "follower_outdated", SEVERITY_WARNING, "configs",
        "Followers are older than their nodes",
        "Restart each outdated follower.",
        .cli = "Run `sudo systemctl restart firn-follow@NAME` on that node.",
        .page = "configurations", .scope = SCOPE_CONFIGS_READ)
FINDING(SIGNATURE_REFUSED, "signature_refused", SEVERITY_WARNING, "signing",
        "This node refuses content without a trusted signature",
        "Sign it with a key in trust.publishers.",
        .cli = "`firn publisher refusals` shows the reasons.",
        .command = "firn publisher refusals", .scope = SCOPE_TRUST_READ)
FINDING(SIGNATURE_EXPIRING, "signature_expiring", SEVERITY_WARNING, "signing",
        "A signature expires soon, or has expired",
        "Sign the channel or the configuration again.",
        .cli = "Repeat `firn images promote` or `firn publish` with --sign and "
               "--expires.",
        .page = "images", .scope = SCOPE_TRUST_READ)
FINDING(COUNTERS_NOT_SAVED, "counters_not_saved", SEVERITY_CRITICAL, "signing",
        "Signature counters cannot be saved",
        "Free space on the disk of the data directory before you restart the "
        "node.",
        .scope = SCOPE_TRUST_READ)
FINDING(SITE_HAS_MAJORITY, "site_has_majority", SEVERITY_NOTICE, "sites",
        "One site has the majority",
        "A vote moves to a permanent member of another site once that "
        "member has been online for cluster.replace_after.",
        .page = "nodes")
FINDING(SITE_HAS_ONLY_REPLICAS, "site_has_only_replicas", SEVERITY_NOTICE,
        "sites", "One site has all replicas", "Spread the replicas by site.",
        .cli =
            "For an image, run `firn images copies NAME:VERSION 2 --spread "
            "site`. A configuration needs an online member with free space in "
            "another site.",
        .page = "images")

#undef COPIES
#undef CLONE
#undef OFFLINE
#undef RENEW
#undef DISK
#undef DAMAGE
#undef FILES
