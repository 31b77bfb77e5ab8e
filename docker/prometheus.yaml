# For docker/compose.yaml: the nodes, by their names there.
global:
  scrape_interval: 15s

scrape_configs:
  - job_name: firn
    static_configs:
      - targets: ["firn1:8420", "firn2:8420", "firn3:8420"]
    # With more nodes, let one of them list and forward to the others instead. Forwarding needs
    # a token from `firn token new prometheus --scope metrics:read`; see docs/monitoring.md.
    #
    # authorization: {credentials_file: /etc/prometheus/firn.token}
    # http_sd_configs:
    #   - url: http://firn1:8420/prometheus/targets
    #     authorization: {type: Bearer, credentials_file: /etc/prometheus/firn.token}
