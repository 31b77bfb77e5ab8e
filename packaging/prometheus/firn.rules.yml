# Prometheus alerts and recording rules for Firn nodes. See docs/monitoring.md. In prometheus.yml:
#
#     rule_files: [/usr/share/firn/firn.rules.yml]
#
# The nodes judge their health, and report it in firn_findings. Other metrics supply the labels and
# figures of an alert, and events that may end between two scrapes. The last three rules report the
# findings that have no alert of their own. A rule can read the results of the rules above it.
#
# A fault that all members report raises one alert for the cluster. If the job scrapes several
# clusters, give the targets of each cluster a label "cluster".
groups:
  - name: firn
    rules:
      - record: instance:firn_received_bytes:rate5m
        expr: sum by (instance) (rate(firn_quic_bytes_total{direction="in"}[5m]))
      - record: instance:firn_sent_bytes:rate5m
        expr: sum by (instance) (rate(firn_quic_bytes_total{direction="out"}[5m]))
      - record: instance:firn_up
        # `up` of the targets that are Firn nodes. A dead node exports nothing, so the rule reads its
        # own earlier result. The range bridges an outage of Prometheus.
        expr: >
          up{job="firn"}
          or up and on (job, cluster, instance) firn_build_info
          or up == 0 and on (job, cluster, instance) last_over_time(instance:firn_up[1d])
      - record: member:firn_offline_reports:count
        # An isolated node reports all other members as offline, so half of the members must agree.
        expr: >
          label_replace(
            count by (job, cluster, member) (firn_cluster_member_offline)
            >= on (job, cluster) group_left ()
            count by (job, cluster) (sum by (job, cluster, instance) (firn_cluster_members) > 0) / 2,
            "instance", "$1", "member", "(.*)")

      - alert: FirnNodeDown
        expr: >
          instance:firn_up{ephemeral!="true"} == 0
          unless on (job, cluster)
          (count by (job, cluster) (instance:firn_up) > 1 and max by (job, cluster) (instance:firn_up) == 0)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is not responding"
          description: "Run `systemctl status firnd` on its machine to check whether the node is running."
      - alert: FirnAllNodesDown
        expr: >
          (count by (job, cluster) (instance:firn_up) > 1 and max by (job, cluster) (instance:firn_up) == 0)
          or absent(up{job="firn"}) unless on () instance:firn_up
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus cannot scrape any node of {{ or $labels.cluster $labels.job }}"
          description: "Check the node that forwards the scrapes, and the token and certificate that Prometheus uses."
      - alert: FirnMemberOffline
        # FirnNodeDown reports the members that are targets. A static target has neither the name of
        # its member nor the label "ephemeral", so those targets can only be counted.
        expr: >
          member:firn_offline_reports:count
          unless on (job, cluster, instance) instance:firn_up == 0
          unless on (job, cluster)
            count by (job, cluster) (member:firn_offline_reports:count)
            <= count by (job, cluster) (instance:firn_up{ephemeral=""} == 0)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The member {{ $labels.member }} is offline"
          description: "Run `firn doctor` on its machine. If the machine is lost, run `firn cluster remove {{ $labels.member }}`."
      - alert: FirnStoreFull
        # The store refuses a file that does not fit, so the free space rarely reaches 0.
        expr: >
          firn_store_free_bytes <= clamp_max(firn_store_capacity_bytes / 20, 2 ^ 30)
            and on (job, cluster, instance) firn_findings{code=~"disk_full|disk_low|quota_low"} > 0
          or firn_store_free_bytes{limit="store.min_free"}
            and on (job, cluster, instance) firn_findings{code="disk_full"} > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The store of {{ $labels.instance }} is full: {{ $labels.limit }} leaves {{ $value | humanize1024 }}B"
          description: "Delete files or images, add disk space, or change `{{ $labels.limit }}`."
      - alert: FirnDiskStalled
        expr: sum without (code, severity) (firn_findings{code="disk_stalled"}) > 0
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is not responding"
          description: "Check the kernel log, and whether the file system is frozen or its volume is detached."
      - alert: FirnStoreRefusesWrites
        expr: >
          sum without (code, severity) (firn_findings{code="store_failed"}) > 0
          unless on (job, cluster, instance) firn_findings{code="disk_stalled"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot write to its store"
          description: "Run `firn doctor` on the node to find the cause, usually a full or failing disk."
      - alert: FirnDataDamaged
        expr: sum without (code, severity) (firn_findings{code="data_damaged"}) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has found damaged files on its disk"
          description: "Check the disk. The node fetches the damaged parts from other nodes. If no node has a file that `firn logs` names, add that file again or remove it."
      - alert: FirnImagesUnreadable
        # An isolated node can read no replica of other nodes, so half of the members must agree.
        expr: >
          ceil(quantile by (job, cluster) (0.5,
            firn_images_unreadable * ignoring (code, severity) firn_findings{code="images_unreadable"})) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} image version(s) have no replica online"
          description: "Run `firn status` to see the versions, and `firn images copies NAME:VERSION` to see the nodes that have them. Start one of those nodes, or add the file again."
      - alert: FirnImagesUnderreplicated
        expr: >
          max by (job, cluster) (firn_images_underreplicated
            and on (job, cluster, instance) firn_findings{code=~"images_underreplicated|images_replicating"} > 0)
          unless on (job, cluster) ALERTS{alertname=~"FirnNodeDown|FirnMemberOffline"}
        for: 30m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} image version(s) have too few replicas"
          description: "Run `firn status` to see the version with the fewest replicas, and `firn images copies NAME:VERSION` to see the cause. Start the offline nodes, add space, or lower the replica count."
      - alert: FirnImagesUnderreplicated
        # The dead node has already paged.
        expr: >
          max by (job, cluster) (firn_images_underreplicated
            and on (job, cluster, instance) firn_findings{code=~"images_underreplicated|images_replicating"} > 0)
          and on (job, cluster) ALERTS{alertname=~"FirnNodeDown|FirnMemberOffline"}
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} image version(s) have too few replicas"
          description: "A node is offline. Start it, or add a node that can take its replicas."
      - alert: FirnConfigFailed
        expr: >
          max by (job, cluster) (firn_findings{code="follower_failed"}) > 0
          or sum by (job, cluster) (increase(firn_config_failures_total[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "A follower could not apply a revision of a configuration"
          description: "Run `firn publish --list` to find the configuration, and `firn publish --status NAME` to see the reason. Publish a correction, or use `firn publish --rollback NAME`."
      - alert: FirnFollowerBehind
        # Only the leader has the finding, which does not name the follower's node. The sum keeps one
        # alert while a follower changes between the two states.
        expr: >
          sum without (state) (firn_config_followers{state=~"failed|pending"}) > 0
          or on (job, cluster) max by (job, cluster) (firn_findings{code="follower_late"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ with $labels.instance }}{{ $value }} follower(s) on {{ . }}{{ else }}Followers{{ end }} have not applied the current revision"
          description: "Run `firn publish --list` to find the configuration, and `firn publish --status NAME` to see the follower. Correct a failure, start a follower that has stopped, or remove it with `firn publish --forget NAME NODE`."
      - alert: FirnRolloutStuck
        # Every node reports the same rollouts.
        expr: >
          count by (job, cluster, rollout) (firn_rollout_stuck)
          and on (job, cluster) firn_findings{code=~"image_rollout_stuck|config_rollout_stuck"} > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The rollout {{ $labels.rollout }} cannot reach all of its targets"
          description: "Run `firn images rollout NAME:CHANNEL` for an image, or `firn publish --status NAME` for a configuration. Both name each target with its reason."
      - alert: FirnImportFailed
        expr: count by (job, cluster) (time() - (firn_import_failed_timestamp_seconds > 0) < 3600)
        labels: {severity: critical}
        annotations:
          summary: >-
            An import has failed on {{ $value }} node(s)
            {{- range printf "topk(1, firn_import_failed_timestamp_seconds{job=%q, cluster=%q})" $labels.job $labels.cluster | query -}}
            , most recently on {{ .Labels.instance }}{{ end }}
          description: "Run `firn transfers` on that node to see the image and the error, and then repeat the import."
      - alert: FirnDiskAlmostFull
        expr: sum without (code, severity) (firn_findings{code=~"disk_low|disk_full"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} is almost full"
          description: "Run `firn prune` to delete cached files."
      - alert: FirnQuotaAlmostReached
        expr: sum without (code, severity) (firn_findings{code="quota_low"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has almost reached its quota"
          description: "Delete files, or raise `store.quota`."
      - alert: FirnNodeAlone
        expr: >
          sum without (code, severity) (firn_findings{code="no_peers"}) > 0
          and on (job, cluster) count by (job, cluster) (instance:firn_up == 1) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is not connected to any other node"
          description: "Run `firn peers` on the node to list the errors. UDP port 8421 must be open."
      - alert: FirnP2pStopped
        expr: sum without (code, severity) (firn_findings{code=~"p2p_stopped|p2p_failed"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Peer-to-peer networking is not running on {{ $labels.instance }}"
          description: "Networking was stopped or failed to start. Run `firn doctor` on the node."
      - alert: FirnNoMajority
        expr: >
          max by (job, cluster) (firn_findings{code=~"no_majority|keys_unavailable"}) > 0
          unless on (job, cluster) firn_keys_ready == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "No member of {{ or $labels.cluster $labels.job }} can write the consistent keys"
          description: "Most voters are offline or have a full disk; `firn cluster ls` lists them. If they are permanently lost, run `firn cluster recover`."
      - alert: FirnKeysReadOnly
        expr: sum without (code, severity) (firn_findings{code=~"no_majority|keys_unavailable"}) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot write the consistent keys of the cluster"
          description: "`firn kv set` and locks fail on this node. Run `firn cluster ls` to see which voters are offline."
      - alert: FirnKeysNearCountLimit
        expr: >
          max by (job, cluster, owner) (firn_keys_stored / clamp_min(firn_keys_limit, 1)) > 0.9
          and on (job, cluster) firn_findings{code="keys_near_limit"} > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The number of the consistent keys ({{ $labels.owner }}) is {{ $value | humanizePercentage }} of the limit"
          description: "Writes fail at the limit. Find unused keys with `firn kv ls`, and delete them with `firn kv rm`."
      - alert: FirnKeysNearSizeLimit
        expr: >
          max by (job, cluster, owner) (firn_keys_stored_bytes / clamp_min(firn_keys_limit_bytes, 1)) > 0.9
          and on (job, cluster) firn_findings{code="keys_near_limit"} > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The size of the consistent keys ({{ $labels.owner }}) is {{ $value | humanizePercentage }} of the limit"
          description: "Writes fail at the limit. Find unused keys with `firn kv ls`, and delete them with `firn kv rm`."
      - alert: FirnVoterOffline
        expr: >
          firn_cluster_voters{state="offline"} > 0 and ignoring (state) firn_raft_leader == 1
          and on (job, cluster, instance) firn_findings{code="members_offline"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A voter in the cluster of {{ $labels.instance }} is offline"
          description: "The loss of more voters can make the keys read-only. Run `firn nodes` to see which voter is offline."
      - alert: FirnTransfersFail
        expr: increase(firn_transfers_total{result="failed"}[15m]) > 5
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanize }} transfers on {{ $labels.instance }} have failed in 15 minutes"
          description: "Run `firn transfers` on the node to see the errors."
      - alert: FirnWrongDataReceived
        expr: >
          increase(firn_verify_failures_total[1h]) > 0
          or firn_verify_failures_total > 0 and firn_uptime_seconds < 3600
        labels: {severity: warning}
        annotations:
          summary: "A peer of {{ $labels.instance }} sent data that does not match its hash"
          description: "The corrupt data was discarded. The log names the peer; check its disk and memory."
      - alert: FirnSignatureRefused
        expr: >
          sum without (code, severity) (firn_findings{code="signature_refused"}) > 0
          or increase(firn_trust_refusals_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refuses an image, channel or configuration because of its signature"
          description: "Run `firn publisher refusals` on the node. If no publisher has made a mistake, a member may be compromised."
      - alert: FirnCountersNotSaved
        expr: sum without (code, severity) (firn_findings{code="counters_not_saved"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot save the counters of signed statements"
          description: "After a restart, the node would accept older statements again. Free space on the disk of its data directory."
      - alert: FirnCertificateExpires
        expr: sum without (code, severity) (firn_findings{code=~"certificate_expiring|certificate_expired"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires soon, or has expired"
          description: "Replace the file that `http.tls_cert` names. The node reloads it automatically."
      - alert: FirnSignatureExpires
        expr: max by (job, cluster) (firn_findings{code="signature_expiring"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "The signatures of {{ $value }} channel(s) or configuration(s) expire soon, or have expired"
          description: "Run `firn doctor` to see their names. Promote or publish them again with `--sign` and `--expires`."

      - alert: FirnClusterWarning
        # Many nodes report each of these findings, or the leader does, which can change.
        expr: >
          count by (job, cluster, code) ((
            firn_findings{code=~"no_full_member|member_(stalled|full|open)|members_outdated|anonymous_tokens"}
            or firn_findings{code=~"peer_cloned|service_offline|image_conflict|credential_expiring"}
            or firn_findings{code=~"replica_(failed|refused)|follower_(stopped|outdated)|files_short_of_copies"}
            or firn_findings{code=~"keys_(ahead|differ|discarded|replaced)"}
            or firn_findings{code="members_offline"}
              unless on (job, cluster) ALERTS{alertname=~"FirnNodeDown|FirnMemberOffline"}) > 0)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $value }} node(s) report {{ $labels.code }}
            {{- range printf "topk(1, firn_findings{job=%q, cluster=%q, code=%q})" $labels.job $labels.cluster $labels.code | query -}}
            , such as {{ .Labels.instance }}{{ end }}
          description: "Run `firn doctor` on that node to see the cause and the remedy."
      - alert: FirnNodeFailure
        expr: >
          firn_findings{severity=~"error|critical",
            code!~"disk_(full|stalled)|store_failed|data_damaged|images_unreadable",
            code!~"p2p_failed|no_majority|counters_not_saved"} > 0
          unless on (job, cluster, code) ALERTS{alertname="FirnClusterWarning"}
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} reports {{ $labels.code }}"
          description: "Run `firn doctor` on the node to see the cause and the remedy."
      - alert: FirnNodeWarning
        expr: >
          firn_findings{severity="warning",
            code!~"members_offline|disk_low|quota_low|p2p_stopped|keys_(unavailable|near_limit)",
            code!~"images_underreplicated|follower_(failed|late)|(image|config)_rollout_stuck",
            code!~"signature_(refused|expiring)|certificate_expiring"} > 0
          unless on (job, cluster, code) ALERTS{alertname="FirnClusterWarning"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} reports {{ $labels.code }}"
          description: "Run `firn doctor` on the node to see the cause and the remedy."
