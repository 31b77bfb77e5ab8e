# Prometheus alerts and recording rules for Firn nodes. The scrape job must be named
# "firn", as in docs/monitoring.md. In prometheus.yml:
#
#     rule_files: [/usr/share/firn/firn.rules.yml]
groups:
  - name: firn
    rules:
      - record: instance:firn_received_bytes:rate5m
        expr: sum by (instance) (rate(firn_quic_bytes_total{direction="in"}[5m]))
      - record: instance:firn_sent_bytes:rate5m
        expr: sum by (instance) (rate(firn_quic_bytes_total{direction="out"}[5m]))

      - alert: FirnNodeDown
        expr: up{job="firn", ephemeral!="true"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is not responding"
          description: "Run `systemctl status firnd` on its machine to check whether the node is running."
      - alert: FirnStoreRefusesWrites
        expr: firn_store_healthy == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot write to its store"
          description: "Run `firn doctor` on the node to find the cause, usually a full or failing disk."
      - alert: FirnDataDamaged
        expr: increase(firn_store_damaged_groups_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has found damaged files on its disk"
          description: "Damaged parts are fetched again from other nodes. Check the disk."
      - alert: FirnImagesUnderreplicated
        expr: firn_images_underreplicated > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} reports too few replicas of {{ $value }} image version(s)"
          description: "`firn status` on the node names the image; `firn images copies NAME:VERSION` shows the cause."
      - alert: FirnDiskAlmostFull
        expr: firn_disk_free_bytes / firn_disk_size_bytes < 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} has {{ $value | humanizePercentage }} free"
          description: "Run `firn prune` to delete cached files."
      - alert: FirnQuotaAlmostReached
        # An older node stores no holes, and does not report allocated bytes.
        expr: >
          ((firn_blob_store_allocated_bytes - firn_blob_store_cache_allocated_bytes) or on (instance)
          (sum by (instance) (firn_blob_store_bytes) - on (instance) firn_blob_store_cache_bytes))
          / on (instance) (firn_blob_store_quota_bytes > 0) > 0.95
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its quota"
          description: "Delete files, or raise `store.quota`."
      - alert: FirnNodeAlone
        expr: >
          firn_peers{state="connected"} == 0
          and on () count(up{job="firn"} == 1) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is not connected to any other node"
          description: "Run `firn peers` on the node to list the errors. UDP port 8421 must be open."
      - alert: FirnP2pStopped
        expr: firn_p2p_running == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Peer-to-peer networking is not running on {{ $labels.instance }}"
          description: "Networking was stopped or failed to start. Run `firn doctor` on the node."
      - alert: FirnKeysReadOnly
        expr: firn_keys_ready == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot write the consistent keys of the cluster"
          description: "`firn kv set` and locks fail on this node. Run `firn cluster ls` to see which voters are offline."
      - alert: FirnVoterOffline
        expr: firn_cluster_voters{state="offline"} > 0 and ignoring (state) firn_raft_leader == 1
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
        expr: increase(firn_verify_failures_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "A peer of {{ $labels.instance }} sent data that does not match its hash"
          description: "The corrupt data was discarded. The log names the peer; check its disk and memory."
      - alert: FirnCertificateExpires
        expr: firn_http_certificate_expires_timestamp_seconds - time() < 7 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: "Replace the file that `http.tls_cert` names. The node reloads it automatically."
