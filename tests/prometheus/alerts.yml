# The alerts of packaging/prometheus/firn.rules.yml that depend on more than one finding of one node.
# node/status/prometheus.test.mjs generates a case for each single finding.
# `promtool test rules` runs this in virtual time.
rule_files: [../../packaging/prometheus/firn.rules.yml]
evaluation_interval: 1m
tests:
  - name: a node that is down
    interval: 1m
    input_series:
      - {series: 'up{job="firn", instance="a"}', values: 1x5 0x15}
      - {series: 'up{job="firn", instance="b"}', values: 1x20}
      - {series: 'up{job="firn", instance="e", ephemeral="true"}', values: 0x20}
      - {series: 'up{job="other", instance="c"}', values: 0x20}
    promql_expr_test:
      - {expr: 'count by (alertname, instance) (ALERTS{alertstate="firing"})', eval_time: 7m}
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples: [{labels: '{alertname="FirnNodeDown", instance="a"}', value: 1}]

  - name: an offline voter, which only the leader reports
    interval: 1m
    input_series:
      - {series: 'up{job="firn", instance="a"}', values: 1x40}
      - {series: 'firn_cluster_voters{instance="a", state="offline"}', values: 1x20}
      - {series: 'firn_cluster_voters{instance="b", state="offline"}', values: 1x20}
      - {series: 'firn_raft_leader{instance="a"}', values: 1x20}
      - {series: 'firn_raft_leader{instance="b"}', values: 0x20}
      - {series: 'firn_findings{instance="a", code="members_offline"}', values: 1x20}
      - {series: 'firn_findings{instance="b", code="members_offline"}', values: 1x20}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples: [{labels: '{alertname="FirnVoterOffline", instance="a"}', value: 1}]

  - name: things that have happened
    interval: 1m
    input_series:
      - {series: 'up{job="firn", instance="a"}', values: 1x40}
      - {series: 'firn_verify_failures_total{instance="a"}', values: 0x5 1x15}
      - {series: 'firn_verify_failures_total{instance="b"}', values: 7x20}
      - {series: 'firn_transfers_total{instance="a", result="failed"}', values: 0+1x20}
      - {series: 'firn_transfers_total{instance="a", result="completed"}', values: 0+9x20}
      - {series: 'firn_transfers_total{instance="b", result="failed"}', values: 3x20}
      - {series: 'firn_findings{instance="a", code="data_damaged"}', values: 0x5 1x15}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="FirnDataDamaged", instance="a"}', value: 1}
          - {labels: '{alertname="FirnWrongDataReceived", instance="a"}', value: 1}
          - {labels: '{alertname="FirnTransfersFail", instance="a"}', value: 1}

  - name: an unreadable image, which in the other cluster only an isolated member reports
    interval: 1m
    input_series:
      - {series: 'up{job="firn", instance="a"}', values: 1x10}
      - {series: 'firn_images_unreadable{instance="a"}', values: 1x10}
      - {series: 'firn_images_unreadable{instance="b"}', values: 0x10}
      - {series: 'firn_images_unreadable{instance="c", cluster="other"}', values: 7x10}
      - {series: 'firn_images_unreadable{instance="d", cluster="other"}', values: 0x10}
      - {series: 'firn_images_unreadable{instance="e", cluster="other"}', values: 0x10}
      - {series: 'firn_findings{instance="a", code="images_unreadable"}', values: 1x10}
      - {series: 'firn_findings{instance="b", code="images_unreadable"}', values: 0x10}
      - {series: 'firn_findings{cluster="other", instance="c", code="images_unreadable"}', values: 1x10}
      - {series: 'firn_findings{cluster="other", instance="d", code="images_unreadable"}', values: 0x10}
      - {series: 'firn_findings{cluster="other", instance="e", code="images_unreadable"}', values: 0x10}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 4m}
      - expr: count by (alertname, instance, cluster) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples: [{labels: '{alertname="FirnImagesUnreadable"}', value: 1}]

  - name: too few replicas, on b only while a new policy is carried out
    interval: 1m
    input_series:
      - {series: 'up{job="firn", instance="a"}', values: 1x40}
      - {series: 'firn_images_underreplicated{instance="a"}', values: 2x40}
      - {series: 'firn_images_underreplicated{instance="b", cluster="other"}', values: 1x25 0x15}
      - {series: 'firn_findings{instance="a", code="images_underreplicated"}', values: 1x20 0x19}
      - {series: 'firn_findings{instance="a", code="images_replicating"}', values: 0x20 1x19}
      - {series: 'firn_findings{cluster="other", instance="b", code="images_replicating"}', values: 1x25 0x15}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 24m}
      - expr: count by (alertname, instance, cluster) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples: [{labels: '{alertname="FirnImagesUnderreplicated"}', value: 1}]

  - name: a follower that fails once
    interval: 1m
    input_series:
      - {series: 'up{job="firn", instance="a"}', values: 1x30}
      - {series: 'firn_config_failures_total{instance="a"}', values: 0x4 1x25}
    promql_expr_test:
      - {expr: 'ALERTS', eval_time: 4m}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples: [{labels: '{alertname="FirnConfigFailed"}', value: 1}]
      - {expr: 'ALERTS', eval_time: 25m}

  - name: a follower that is pending, fails, and recovers; one that waits for cron
    interval: 1m
    input_series:
      - {series: 'up{job="firn", instance="a"}', values: 1x70}
      - {series: 'firn_config_followers{instance="a", state="pending"}', values: 1x5 0x64}
      - {series: 'firn_config_followers{instance="a", state="failed"}', values: 0x5 1x54 0x9}
      - {series: 'firn_config_followers{instance="a", state="pending_once"}', values: 1x70}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 9m}
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{alertname="FirnFollowerBehind", instance="a"}', value: 1}]
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 59m
        exp_samples: [{labels: '{alertname="FirnFollowerBehind", instance="a"}', value: 1}]
      - {expr: 'ALERTS', eval_time: 65m}

  - name: one alert for a rollout that all nodes report as stuck
    interval: 1m
    input_series:
      - {series: 'up{job="firn", instance="a"}', values: 1x20}
      - {series: 'firn_rollout_stuck{job="firn", instance="a", rollout="web:stable"}', values: 1x15 stale}
      - {series: 'firn_rollout_stuck{job="firn", instance="b", rollout="web:stable"}', values: 1x15 stale}
      - {series: 'firn_findings{job="firn", instance="a", code="image_rollout_stuck"}', values: 1x15 0x4}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 9m}
      - expr: count by (alertname, rollout) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{alertname="FirnRolloutStuck", rollout="web:stable"}', value: 1}]
      - {expr: 'ALERTS', eval_time: 18m}

  - name: a node that is the only one
    interval: 1m
    input_series:
      - {series: 'up{job="firn", instance="a"}', values: 1x20}
      - {series: 'firn_findings{job="firn", instance="a", code="no_peers"}', values: 1x20}
    promql_expr_test:
      - {expr: 'ALERTS', eval_time: 15m}

  - name: one alert while the forwarding node is down
    interval: 1m
    input_series:
      - {series: 'up{job="firn", instance="a"}', values: 0x9}
      - {series: 'up{job="firn", instance="b"}', values: 0x9}
      - {series: 'up{job="firn", instance="c"}', values: 0x9}
    promql_expr_test:
      - expr: count without (alertstate, job, severity) (ALERTS{alertstate="firing", severity="critical"})
        eval_time: 1m
      - expr: count without (alertstate, job, severity) (ALERTS{alertstate="firing", severity="critical"})
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="FirnAllNodesDown"}', value: 1}

  - name: no targets at all
    interval: 1m
    input_series:
      - {series: 'up{job="other"}', values: 1x9}
    promql_expr_test:
      - expr: count without (alertstate, job, severity) (ALERTS{alertstate="firing", severity="critical"})
        eval_time: 1m
      - expr: count without (alertstate, job, severity) (ALERTS{alertstate="firing", severity="critical"})
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="FirnAllNodesDown"}', value: 1}

  - name: an isolated member, which reports the others as offline
    interval: 1m
    input_series:
      - {series: 'up{job="firn", instance="a"}', values: 1x9}
      - {series: 'up{job="firn", instance="b"}', values: 1x9}
      - {series: 'up{job="firn", instance="c"}', values: 1x9}
      - {series: 'firn_cluster_members{job="firn", instance="a", state="online"}', values: 1x9}
      - {series: 'firn_cluster_members{job="firn", instance="b", state="online"}', values: 1x9}
      - {series: 'firn_cluster_members{job="firn", instance="c", state="online"}', values: 1x9}
      - {series: 'firn_cluster_member_offline{job="firn", instance="a", member="c"}', values: 1x9}
      - {series: 'firn_cluster_member_offline{job="firn", instance="b", member="c"}', values: 1x9}
      - {series: 'firn_cluster_member_offline{job="firn", instance="c", member="a"}', values: 1x9}
      - {series: 'firn_cluster_member_offline{job="firn", instance="c", member="b"}', values: 1x9}
    promql_expr_test:
      - expr: count without (alertstate, job, severity) (ALERTS{alertstate="firing", severity="critical"})
        eval_time: 4m
      - expr: count without (alertstate, job, severity) (ALERTS{alertstate="firing", severity="critical"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="FirnMemberOffline", instance="c", member="c"}', value: 1}

  - name: no majority
    interval: 1m
    input_series:
      - {series: 'up{job="firn", instance="a"}', values: 1x99}
      - {series: 'firn_keys_ready{job="firn", instance="a"}', values: 0x9}
      - {series: 'firn_keys_ready{job="firn", instance="b"}', values: 0x3 1x5}
      - {series: 'firn_findings{job="firn", instance="a", code="no_majority"}', values: 1x9}
      - {series: 'firn_findings{job="firn", instance="b", code="no_majority"}', values: 1x3 0x5}
    promql_expr_test:
      - expr: count without (alertstate, job, severity) (ALERTS{alertstate="firing", severity="critical"})
        eval_time: 1m
      - expr: count without (alertstate, job, severity) (ALERTS{alertstate="firing", severity="critical"})
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="FirnNoMajority"}', value: 1}
      - expr: count without (alertstate, job, severity) (ALERTS{alertstate="firing", severity="critical"})
        eval_time: 4m

  - name: a store that stops just above a limit; b has 1 % of a large disk left
    interval: 1m
    input_series:
      - {series: 'up{job="firn", instance="a"}', values: 1x99}
      - {series: 'firn_store_free_bytes{job="firn", instance="a", limit="store.min_free"}', values: 900000000x9}
      - {series: 'firn_store_capacity_bytes{job="firn", instance="a", limit="store.min_free"}', values: 1000000000000x9}
      - {series: 'firn_store_free_bytes{job="firn", instance="b", limit="store.min_free"}', values: 10000000000x9}
      - {series: 'firn_store_capacity_bytes{job="firn", instance="b", limit="store.min_free"}', values: 1000000000000x9}
      - {series: 'firn_store_free_bytes{job="firn", instance="c", limit="store.quota"}', values: 4x9}
      - {series: 'firn_store_capacity_bytes{job="firn", instance="c", limit="store.quota"}', values: 100x9}
      - {series: 'firn_findings{job="firn", instance="a", code="disk_low"}', values: 1x9}
      - {series: 'firn_findings{job="firn", instance="b", code="disk_low"}', values: 1x9}
      - {series: 'firn_findings{job="firn", instance="c", code="quota_low"}', values: 1x9}
    promql_expr_test:
      - expr: count without (alertstate, job, severity) (ALERTS{alertstate="firing", severity="critical"})
        eval_time: 4m
      - expr: count without (alertstate, job, severity) (ALERTS{alertstate="firing", severity="critical"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="FirnStoreFull", instance="a", limit="store.min_free"}', value: 1}
          - {labels: '{alertname="FirnStoreFull", instance="c", limit="store.quota"}', value: 1}

  - name: an import that fails on two nodes
    interval: 1m
    input_series:
      - {series: 'up{job="firn", instance="a"}', values: 1x99}
      - {series: 'firn_import_failed_timestamp_seconds{job="firn", instance="a"}', values: 0 60x98}
      - {series: 'firn_import_failed_timestamp_seconds{job="firn", instance="b"}', values: 0 60x98}
      - {series: 'firn_import_failed_timestamp_seconds{job="firn", instance="c"}', values: 0x99}
    promql_expr_test:
      - expr: count without (alertstate, job, severity) (ALERTS{alertstate="firing", severity="critical"})
        eval_time: 0m
      - expr: count without (alertstate, job, severity) (ALERTS{alertstate="firing", severity="critical"})
        eval_time: 1m
        exp_samples:
          - {labels: '{alertname="FirnImportFailed"}', value: 1}
      - expr: count without (alertstate, job, severity) (ALERTS{alertstate="firing", severity="critical"})
        eval_time: 60m
        exp_samples:
          - {labels: '{alertname="FirnImportFailed"}', value: 1}
      - expr: count without (alertstate, job, severity) (ALERTS{alertstate="firing", severity="critical"})
        eval_time: 62m

  - name: keys near their limits
    interval: 1m
    input_series:
      - {series: 'up{job="firn", instance="a"}', values: 1x9}
      - {series: 'firn_keys_stored{instance="a", owner="user"}', values: 91x9}
      - {series: 'firn_keys_limit{instance="a", owner="user"}', values: 100x9}
      - {series: 'firn_keys_stored{instance="b", owner="user"}', values: 91x9}
      - {series: 'firn_keys_limit{instance="b", owner="user"}', values: 100x9}
      - {series: 'firn_keys_stored{instance="a", owner="firn"}', values: 89x9}
      - {series: 'firn_keys_limit{instance="a", owner="firn"}', values: 100x9}
      - {series: 'firn_keys_stored_bytes{instance="a", owner="user"}', values: 91x9}
      - {series: 'firn_keys_limit_bytes{instance="a", owner="user"}', values: 100x9}
      - {series: 'firn_keys_stored_bytes{instance="b", owner="user"}', values: 91x9}
      - {series: 'firn_keys_limit_bytes{instance="b", owner="user"}', values: 100x9}
      - {series: 'firn_keys_stored_bytes{instance="a", owner="firn"}', values: 89x9}
      - {series: 'firn_keys_limit_bytes{instance="a", owner="firn"}', values: 100x9}
      - {series: 'firn_findings{instance="a", code="keys_near_limit"}', values: 1x9}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 4m}
      - expr: count by (alertname, owner) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="FirnKeysNearCountLimit", owner="user"}', value: 1}
          - {labels: '{alertname="FirnKeysNearSizeLimit", owner="user"}', value: 1}

  - name: a lasting refusal, a short one, and unsaved counters
    interval: 1m
    input_series:
      - {series: 'up{job="firn", instance="a"}', values: 1x29}
      - {series: 'firn_trust_refusals_total{instance="b"}', values: 0 1x28}
      - {series: 'firn_findings{instance="a", code="signature_refused"}', values: 1x29}
      - {series: 'firn_findings{instance="c", code="counters_not_saved"}', values: 1x9 0x19}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="FirnSignatureRefused", instance="a"}', value: 1}
          - {labels: '{alertname="FirnSignatureRefused", instance="b"}', value: 1}
          - {labels: '{alertname="FirnCountersNotSaved", instance="c"}', value: 1}
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="FirnSignatureRefused", instance="a"}', value: 1}

  - name: a stalled disk, which also fails the store
    interval: 1m
    input_series:
      - {series: 'up{job="firn", instance="a"}', values: 1x9}
      - {series: 'firn_findings{instance="a", code="disk_stalled"}', values: 1x9}
      - {series: 'firn_findings{instance="a", code="store_failed"}', values: 1x9}
    promql_expr_test:
      - expr: count by (alertname, instance, severity) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples:
          - {labels: '{alertname="FirnDiskStalled", instance="a", severity="critical"}', value: 1}

  - name: a dead static target with replicas pages once, in a job that also scrapes other programs
    interval: 1m
    input_series:
      - {series: 'up{job="pods", instance="a:8420"}', values: 1x50}
      - {series: 'up{job="pods", instance="b:8420"}', values: 1x2 0x47}
      - {series: 'firn_build_info{job="pods", instance="a:8420"}', values: 1x50}
      - {series: 'firn_build_info{job="pods", instance="b:8420"}', values: 1x2 stale}
      - {series: 'firn_cluster_members{job="pods", instance="a:8420"}', values: 3x50}
      - {series: 'firn_cluster_member_offline{job="pods", instance="a:8420", member="birch"}', values: _x3 1x47}
      - {series: 'up{job="pods", instance="nginx:9113"}', values: 1x2 0x47}
      - {series: 'firn_images_underreplicated{job="pods", instance="a:8420"}', values: 0x2 1x47}
      - {series: 'firn_findings{job="pods", instance="a:8420", code="images_underreplicated"}', values: 0x2 1x47}
      - {series: 'firn_findings{job="pods", instance="a:8420", code="members_offline"}', values: 0x2 1x47}
    promql_expr_test:
      - expr: count by (alertname, instance, severity) (ALERTS{alertstate="firing"})
        eval_time: 45m
        exp_samples:
          - {labels: '{alertname="FirnNodeDown", instance="b:8420", severity="critical"}', value: 1}
          - {labels: '{alertname="FirnImagesUnderreplicated", severity="warning"}', value: 1}

  - name: a dead static target does not hide a second offline member
    interval: 1m
    input_series:
      - {series: 'up{job="pods", instance="a:8420"}', values: 1x50}
      - {series: 'up{job="pods", instance="b:8420"}', values: 1x2 0x47}
      - {series: 'firn_build_info{job="pods", instance="a:8420"}', values: 1x50}
      - {series: 'firn_build_info{job="pods", instance="b:8420"}', values: 1x2 stale}
      - {series: 'firn_cluster_members{job="pods", instance="a:8420"}', values: 3x50}
      - {series: 'firn_cluster_member_offline{job="pods", instance="a:8420", member="birch"}', values: _x3 1x47}
      - {series: 'firn_cluster_member_offline{job="pods", instance="a:8420", member="cedar"}', values: _x3 1x47}
    promql_expr_test:
      - expr: count by (alertname, instance, severity) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples:
          - {labels: '{alertname="FirnNodeDown", instance="b:8420", severity="critical"}', value: 1}
          - {labels: '{alertname="FirnMemberOffline", instance="birch", severity="critical"}', value: 1}
          - {labels: '{alertname="FirnMemberOffline", instance="cedar", severity="critical"}', value: 1}

  - name: all nodes of a job with another name are down
    interval: 1m
    input_series:
      - {series: 'up{job="pods", instance="a"}', values: 1 0x20}
      - {series: 'firn_build_info{job="pods", instance="a"}', values: 1 stale}
      - {series: 'up{job="pods", instance="b"}', values: 1 0x20}
      - {series: 'firn_build_info{job="pods", instance="b"}', values: 1 stale}
    promql_expr_test:
      - expr: count by (alertname, instance, severity) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="FirnAllNodesDown", severity="critical"}', value: 1}
