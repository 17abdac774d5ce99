# Alert rules for a Prometheus job named distdb, or distdb-etcd if etcd's rules apply too. Check with
#   promtool test rules node/monitoring/alerts_test.yml
groups:
  - name: distdb
    rules:
      - alert: DistdbNodeSilent
        expr: up{job=~"distdb(-etcd)?"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is down or unreachable"
      - alert: DistdbWritesWait
        # No node has links to as many as it needs. Where none answers, none says so.
        expr: >-
          max by (job) (1 + sum without (node) (distdb_peer_up) - distdb_nodes_needed) < 0
          or sum by (job) (up{job=~"distdb(-etcd)?"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "no node reaches a quorum: writes are refused"
      - alert: DistdbNoLeader
        # In mode raft. While Prometheus alone does not reach the leader, the other nodes are healthy.
        expr: >-
          max by (job) (distdb_is_leader) == 0
          and max by (job) (distdb_healthy) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "the cluster has no leader: reads and writes are blocked"
      - alert: DistdbPeerDown
        expr: distdb_peer_up == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is disconnected from node {{ $labels.node }}"
      - alert: DistdbClockWrong
        # Each node tells of the others' clocks; one that knows too few others blames its peers.
        expr: max by (job, node) (abs(distdb_clock_offset_seconds)) > 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "the clock of node {{ $labels.node }} is {{ $value | humanizeDuration }} off"
      - alert: DistdbTimeUnknown
        expr: distdb_time_unknown == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} grants no TTL: no majority of the clocks agrees"
      - alert: DistdbLastCopy
        expr: distdb_holds_last_copy == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} holds data that its peers have lost: back it up"
      - alert: DistdbTimestampsAhead
        expr: distdb_timestamps_ahead_seconds > 5
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} stamps writes ahead of the clocks: an earlier write can win"
      - alert: DistdbTombstonesHeld
        expr: >-
          min_over_time(distdb_keys_deleted[5m]) > 1 + distdb_keys / 10
          and distdb_memory_used_bytes > 0.5 * distdb_memory_max_bytes
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is filling its memory with tombstones: see `distdb status`"
      - alert: DistdbDiskFull
        expr: distdb_disk_full == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses writes: its disk is full"
      - alert: DistdbMemoryScarce
        expr: distdb_memory_used_bytes > 0.9 * distdb_memory_max_bytes
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} uses over 90% of memory_max: at 100% writes are refused"
      - alert: DistdbQuotaNearlyUsed
        expr: max by (job, grant) (distdb_grant_used_bytes / distdb_grant_quota_bytes) > 0.9
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "the grant {{ $labels.grant }} has used over 90% of its quota"
      - alert: DistdbDiskNearlyFull
        expr: distdb_disk_nearly_full == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refuses added data: its disk is nearly full"
      - alert: DistdbDiskHangs
        expr: distdb_disk_hangs == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses writes: its disk is unresponsive"
      - alert: DistdbCertificateEnds
        expr: distdb_certificate_end_timestamp_seconds - time() < 7 * 24 * 3600
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has a TLS certificate that expires within 7 days"
      - alert: DistdbLogDamaged
        expr: distdb_log_damaged_files > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has a corrupted log: keep it running, and test its disk"
      - alert: DistdbKeysCorrected
        expr: increase(distdb_keys_corrected_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} repaired keys that had diverged: test its memory"
      - alert: DistdbNodeAccused
        expr: sum by (instance, node) (distdb_faults_proven_total) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} accuses node {{ $labels.node }}: run distdb status --dir"
      - alert: DistdbNodeLies
        # More instances say so than may be Byzantine themselves.
        expr: >-
          count by (job, node) (max by (job, instance, node) (distdb_peer_faulty) == 1)
          > on (job) group_left
          floor((count by (job) (max by (job, instance) (up{job=~"distdb(-etcd)?"})) - 1) / 3)
        labels: {severity: critical}
        annotations:
          summary: "node {{ $labels.node }} is Byzantine: replace it"
      - alert: DistdbSlowDisk
        expr: >-
          rate(distdb_log_sync_duration_seconds_sum[5m])
          / rate(distdb_log_sync_duration_seconds_count[5m]) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has a mean fsync latency above 100 ms"
      - alert: DistdbWritesPaused
        expr: distdb_writes_paused == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} takes no writes: run `distdb members cancel`"
      - alert: DistdbOverloaded
        expr: avg_over_time(distdb_overloaded[5m]) > 0.3
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is overloaded; its bottleneck: {{ $labels.resource }}"
