rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="distdb", instance="a"}', values: "1x10"}
      - {series: 'up{job="distdb", instance="b"}', values: "0x10"}
      - {series: 'distdb_nodes_needed{job="distdb", instance="a"}', values: "3x10"}
      - {series: 'distdb_peer_up{job="distdb", instance="a", node="2"}', values: "0x10"}
      - {series: 'distdb_time_unknown{job="distdb", instance="a"}', values: "0 0 1x8"}
      - {series: 'distdb_log_damaged_files{job="distdb", instance="a"}', values: "0 0 1x8"}
      - {series: 'distdb_keys_corrected_total{job="distdb", instance="a"}', values: "0 0 2x8"}
      - {series: 'distdb_faults_proven_total{job="distdb", instance="a", node="4", kind="forged_send"}', values: "3x10"}
      - {series: 'distdb_log_sync_duration_seconds_sum{job="distdb", instance="a"}', values: "0+20x10"}
      - {series: 'distdb_log_sync_duration_seconds_count{job="distdb", instance="a"}', values: "0+100x10"}
      - {series: 'distdb_disk_full{job="distdb", instance="a"}', values: "0 0 1x8"}
      - {series: 'distdb_memory_used_bytes{job="distdb", instance="a"}', values: "89 89 91x8"}
      - {series: 'distdb_memory_max_bytes{job="distdb", instance="a"}', values: "100x10"}
      - {series: 'distdb_disk_nearly_full{job="distdb", instance="a"}', values: "0 1x9"}
      - {series: 'distdb_disk_hangs{job="distdb", instance="a"}', values: "0 0 1x8"}
      - {series: 'distdb_certificate_end_timestamp_seconds{job="distdb", instance="a"}', values: "604900x10"}
      - {series: 'distdb_clock_offset_seconds{job="distdb", instance="a", node="2"}', values: "0 0 -3600x8"}
      - {series: 'distdb_clock_offset_seconds{job="distdb", instance="a", node="1"}', values: "0x10"}
      - {series: 'distdb_holds_last_copy{job="distdb", instance="a"}', values: "1x10"}
      - {series: 'distdb_timestamps_ahead_seconds{job="distdb", instance="a"}', values: "60x10"}
      - {series: 'distdb_keys_deleted{job="distdb", instance="a"}', values: "500x10"}
      - {series: 'distdb_keys{job="distdb", instance="a"}', values: "100x10"}
    alert_rule_test:
      - eval_time: 6m
        alertname: DistdbLastCopy
        exp_alerts:
          - exp_labels: {severity: critical, job: distdb, instance: a}
            exp_annotations: {summary: "a holds data that its peers have lost: back it up"}
      - eval_time: 6m
        alertname: DistdbTimestampsAhead
        exp_alerts:
          - exp_labels: {severity: warning, job: distdb, instance: a}
            exp_annotations: {summary: "a stamps writes ahead of the clocks: an earlier write can win"}
      - eval_time: 6m
        alertname: DistdbTombstonesHeld
        exp_alerts:
          - exp_labels: {severity: warning, job: distdb, instance: a}
            exp_annotations: {summary: "a is filling its memory with tombstones: see `distdb status`"}
      - {eval_time: 2m, alertname: DistdbClockWrong, exp_alerts: []}
      - eval_time: 3m
        alertname: DistdbClockWrong
        exp_alerts:
          - exp_labels: {severity: warning, job: distdb, node: "2"}
            exp_annotations: {summary: "the clock of node 2 is 1h 0m 0s off"}
      - {eval_time: 2m, alertname: DistdbTimeUnknown, exp_alerts: []}
      - eval_time: 3m
        alertname: DistdbTimeUnknown
        exp_alerts:
          - exp_labels: {severity: warning, job: distdb, instance: a}
            exp_annotations: {summary: "a grants no TTL: no majority of the clocks agrees"}
      - {eval_time: 1m, alertname: DistdbDiskFull, exp_alerts: []}
      - eval_time: 2m
        alertname: DistdbDiskFull
        exp_alerts:
          - exp_labels: {severity: critical, job: distdb, instance: a}
            exp_annotations: {summary: "a refuses writes: its disk is full"}
      - {eval_time: 2m, alertname: DistdbMemoryScarce, exp_alerts: []}
      - eval_time: 3m
        alertname: DistdbMemoryScarce
        exp_alerts:
          - exp_labels: {severity: critical, job: distdb, instance: a}
            exp_annotations:
              summary: "a uses over 90% of memory_max: at 100% writes are refused"
      - {eval_time: 5m, alertname: DistdbDiskNearlyFull, exp_alerts: []}
      - eval_time: 6m
        alertname: DistdbDiskNearlyFull
        exp_alerts:
          - exp_labels: {severity: warning, job: distdb, instance: a}
            exp_annotations:
              summary: "a refuses added data: its disk is nearly full"
      - {eval_time: 2m, alertname: DistdbDiskHangs, exp_alerts: []}
      - eval_time: 3m
        alertname: DistdbDiskHangs
        exp_alerts:
          - exp_labels: {severity: critical, job: distdb, instance: a}
            exp_annotations: {summary: "a refuses writes: its disk is unresponsive"}
      - {eval_time: 1m, alertname: DistdbCertificateEnds, exp_alerts: []}
      - eval_time: 2m
        alertname: DistdbCertificateEnds
        exp_alerts:
          - exp_labels: {severity: warning, job: distdb, instance: a}
            exp_annotations: {summary: "a has a TLS certificate that expires within 7 days"}
      - eval_time: 9m
        alertname: DistdbNodeSilent
        exp_alerts:
          - exp_labels: {severity: warning, job: distdb, instance: b}
            exp_annotations: {summary: "b is down or unreachable"}
      - eval_time: 9m
        alertname: DistdbWritesWait
        exp_alerts:
          - exp_labels: {severity: critical, job: distdb}
            exp_annotations: {summary: "no node reaches a quorum: writes are refused"}
      - eval_time: 9m
        alertname: DistdbPeerDown
        exp_alerts:
          - exp_labels: {severity: warning, job: distdb, instance: a, node: "2"}
            exp_annotations: {summary: "a is disconnected from node 2"}
      - {eval_time: 1m, alertname: DistdbLogDamaged, exp_alerts: []}
      - eval_time: 9m
        alertname: DistdbLogDamaged
        exp_alerts:
          - exp_labels: {severity: critical, job: distdb, instance: a}
            exp_annotations:
              summary: "a has a corrupted log: keep it running, and test its disk"
      - eval_time: 9m
        alertname: DistdbKeysCorrected
        exp_alerts:
          - exp_labels: {severity: critical, job: distdb, instance: a}
            exp_annotations: {summary: "a repaired keys that had diverged: test its memory"}
      - eval_time: 9m
        alertname: DistdbNodeAccused
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, node: "4"}
            exp_annotations: {summary: "a accuses node 4: run distdb status --dir"}
      - eval_time: 10m
        alertname: DistdbSlowDisk
        exp_alerts:
          - exp_labels: {severity: warning, job: distdb, instance: a}
            exp_annotations:
              summary: "a has a mean fsync latency above 100 ms"
  - interval: 1m
    input_series:
      - {series: 'up{job="distdb", instance="a"}', values: "1 0x10"}
      - {series: 'up{job="distdb", instance="b"}', values: "1 0x10"}
      - {series: 'distdb_nodes_needed{job="distdb", instance="a"}', values: "1 stale"}
    alert_rule_test:
      - {eval_time: 0m, alertname: DistdbWritesWait, exp_alerts: []}
      - eval_time: 5m
        alertname: DistdbWritesWait
        exp_alerts:
          - exp_labels: {severity: critical, job: distdb}
            exp_annotations: {summary: "no node reaches a quorum: writes are refused"}
  # All of three nodes answer. First c is cut off from the others, and then each is alone.
  - interval: 1m
    input_series:
      - {series: 'up{job="distdb", instance="a"}', values: "1x20"}
      - {series: 'up{job="distdb", instance="b"}', values: "1x20"}
      - {series: 'up{job="distdb", instance="c"}', values: "1x20"}
      - {series: 'distdb_nodes_needed{job="distdb", instance="a"}', values: "2x20"}
      - {series: 'distdb_nodes_needed{job="distdb", instance="b"}', values: "2x20"}
      - {series: 'distdb_nodes_needed{job="distdb", instance="c"}', values: "2x20"}
      - {series: 'distdb_peer_up{job="distdb", instance="a", node="2"}', values: "1x9 0x10"}
      - {series: 'distdb_peer_up{job="distdb", instance="a", node="3"}', values: "0x20"}
      - {series: 'distdb_peer_up{job="distdb", instance="b", node="1"}', values: "1x9 0x10"}
      - {series: 'distdb_peer_up{job="distdb", instance="b", node="3"}', values: "0x20"}
      - {series: 'distdb_peer_up{job="distdb", instance="c", node="1"}', values: "0x20"}
      - {series: 'distdb_peer_up{job="distdb", instance="c", node="2"}', values: "0x20"}
    alert_rule_test:
      - {eval_time: 9m, alertname: DistdbWritesWait, exp_alerts: []}
      - eval_time: 11m
        alertname: DistdbWritesWait
        exp_alerts:
          - exp_labels: {severity: critical, job: distdb}
            exp_annotations:
              summary: "no node reaches a quorum: writes are refused"
  # All of three nodes reach each other. First the leader alone does not answer Prometheus, and then
  # nobody leads.
  - interval: 1m
    input_series:
      - {series: 'distdb_is_leader{job="distdb", instance="b"}', values: "0x20"}
      - {series: 'distdb_is_leader{job="distdb", instance="c"}', values: "0x20"}
      - {series: 'distdb_healthy{job="distdb", instance="b"}', values: "1x9 0x10"}
      - {series: 'distdb_healthy{job="distdb", instance="c"}', values: "1x9 0x10"}
    alert_rule_test:
      - {eval_time: 9m, alertname: DistdbNoLeader, exp_alerts: []}
      - eval_time: 11m
        alertname: DistdbNoLeader
        exp_alerts:
          - exp_labels: {severity: critical, job: distdb}
            exp_annotations: {summary: "the cluster has no leader: reads and writes are blocked"}
  - interval: 1m
    input_series:
      - {series: 'distdb_grant_quota_bytes{job="distdb", instance="a", grant="kube"}', values: "100x20"}
      - {series: 'distdb_grant_used_bytes{job="distdb", instance="a", grant="kube"}', values: "90x9 91x10"}
    alert_rule_test:
      - {eval_time: 9m, alertname: DistdbQuotaNearlyUsed, exp_alerts: []}
      - eval_time: 11m
        alertname: DistdbQuotaNearlyUsed
        exp_alerts:
          - exp_labels: {severity: warning, job: distdb, grant: kube}
            exp_annotations: {summary: "the grant kube has used over 90% of its quota"}
  - interval: 1m
    input_series:
      - {series: 'distdb_overloaded{instance="a", resource="network"}', values: "0x5 1 0x3 1x10"}
      - {series: 'distdb_overloaded{instance="a", resource="cpu"}', values: "0x20"}
    alert_rule_test:
      - {eval_time: 10m, alertname: DistdbOverloaded, exp_alerts: []}
      - eval_time: 16m
        alertname: DistdbOverloaded
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, resource: network}
            exp_annotations: {summary: "a is overloaded; its bottleneck: network"}
  - interval: 1m
    input_series:
      - {series: 'distdb_writes_paused{instance="a"}', values: "0 1 0 1x5"}
    alert_rule_test:
      - {eval_time: 2m, alertname: DistdbWritesPaused, exp_alerts: []}
      - eval_time: 5m
        alertname: DistdbWritesPaused
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations: {summary: "a takes no writes: run `distdb members cancel`"}
  - name: one false accuser makes nobody look guilty
    interval: 1m
    input_series:
      - {series: 'up{job="distdb", instance="a"}', values: "1x3"}
      - {series: 'up{job="distdb", instance="b"}', values: "1x3"}
      - {series: 'up{job="distdb", instance="c"}', values: "1x3"}
      - {series: 'up{job="distdb", instance="d"}', values: "1x3"}
      - {series: 'up{job="distdb", instance="a", again="1"}', values: "1x3"}
      - {series: 'up{job="distdb", instance="a", again="2"}', values: "1x3"}
      - {series: 'up{job="distdb", instance="a", again="3"}', values: "1x3"}
      - {series: 'distdb_peer_faulty{job="distdb", instance="a", node="2"}', values: "1x3"}
      - {series: 'distdb_peer_faulty{job="distdb", instance="a", node="2", again="1"}', values: "1x3"}
      - {series: 'distdb_peer_faulty{job="distdb", instance="b", node="1"}', values: "1x3"}
      - {series: 'distdb_peer_faulty{job="distdb", instance="c", node="1"}', values: "1x3"}
    alert_rule_test:
      - eval_time: 2m
        alertname: DistdbNodeLies
        exp_alerts:
          - exp_labels: {severity: critical, job: distdb, node: "1"}
            exp_annotations: {summary: "node 1 is Byzantine: replace it"}
