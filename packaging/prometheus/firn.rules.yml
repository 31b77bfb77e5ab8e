# Alerts and rates of Firn nodes for Prometheus. The job that scrapes them is called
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
        expr: up{job="firn"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: "On that machine, `systemctl status firnd` tells whether the node runs."
      - alert: FirnStoreRefusesWrites
        expr: firn_store_healthy == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot store anything"
          description: "`firn doctor` on that machine names the cause, usually a full or failing disk."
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
          summary: "{{ $labels.instance }} sees too few replicas of {{ $value }} image version(s)"
          description: "`firn status` there names the image; `firn images copies NAME:VERSION` shows the cause."
      - alert: FirnDiskAlmostFull
        expr: firn_disk_free_bytes / firn_disk_size_bytes < 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} has {{ $value | humanizePercentage }} left"
          description: "`firn prune` deletes blobs that nobody needs."
      - alert: FirnQuotaAlmostReached
        expr: >
          (sum by (instance) (firn_blob_store_bytes) - on (instance) firn_blob_store_cache_bytes)
          / on (instance) (firn_blob_store_quota_bytes > 0) > 0.95
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its quota"
          description: "Delete blobs, or raise `store.quota`."
      - alert: FirnNodeAlone
        expr: >
          firn_peers{state="connected"} == 0
          and on () count(up{job="firn"} == 1) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is connected with no other node"
          description: "`firn peers` there lists the errors. UDP port 8421 must be open."
      - alert: FirnP2pStopped
        expr: firn_p2p_running == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} exchanges nothing with other nodes"
          description: "Somebody has stopped p2p there, or it cannot start: see `firn doctor`."
      - alert: FirnKeysReadOnly
        expr: firn_keys_ready == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot write the keys that all machines agree on"
          description: "`firn kv set` and locks fail there. `firn cluster ls` shows who is missing."
      - alert: FirnTransfersFail
        expr: increase(firn_transfers_total{result="failed"}[15m]) > 5
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanize }} transfers of {{ $labels.instance }} have failed in 15 minutes"
          description: "`firn transfers` there names the reasons."
      - alert: FirnWrongDataReceived
        expr: increase(firn_verify_failures_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "A peer of {{ $labels.instance }} sends data that do not match their hash"
          description: "Nothing wrong was stored. The log names the peer; check its disk and memory."
      - alert: FirnCertificateExpires
        expr: firn_http_certificate_expires_timestamp_seconds - time() < 7 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: "Put a new one where `http.tls_cert` points. The node reads it by itself."
