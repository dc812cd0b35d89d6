# promtool test rules cluster/monitoring/alerts.test.yml
# No alert fires in a healthy cluster (first case), and each fires when its condition holds.
rule_files: [alerts.yml]
evaluation_interval: 15s
tests:
  - name: a healthy cluster
    interval: 15s
    input_series:
      - series: up{job="countersign", instance="a"}
        values: 1x80
      - series: countersign_raft_leader_known{job="countersign", instance="a"}
        values: 1x80
      # A node that restarts does not know a leader for a moment.
      - series: countersign_raft_leader_known{job="countersign", instance="b"}
        values: 0x3 1x77
      - series: countersign_peer_connected{job="countersign", instance="a", peer="b"}
        values: 0x3 1x77
      - series: countersign_raft_elections_started_total{job="countersign", instance="a"}
        values: 1x80
      - series: countersign_noise_unacknowledged{job="countersign", instance="a"}
        values: 0x80
      - series: countersign_disk_stalled{job="countersign", instance="a"}
        values: 0x80
      - series: countersign_audit_differing_nodes{job="countersign", instance="a"}
        values: 0x80
      # The first tree is certified a minute after the cluster is created.
      - series: countersign_audit_size{job="countersign", instance="a"}
        values: 1+1x80
      - series: countersign_audit_certified_age_seconds{job="countersign", instance="a"}
        values: _x4 1x76
      # A machine that was paused has its clock set when it resumes.
      - series: countersign_peer_clock_offset_seconds{job="countersign", instance="a", peer="b"}
        values: 0.002x30 -40x2 0.001x47
      - series: countersign_witness_alarm{job="countersign", instance="a", witness="w"}
        values: 0x80
      - series: countersign_witnessed_age_seconds{job="countersign", instance="a", witness="w"}
        values: _x4 1x76
      # The log is too young to say how far back it reaches.
      - series: countersign_last_restore_seconds{job="countersign", instance="a"}
        values: 2x80
      - series: countersign_ready{job="countersign", instance="a"}
        values: 0x3 1x77
      - series: countersign_webhook_gone{job="countersign", instance="a", webhook="h"}
        values: 0x80
      - series: countersign_signal_bad{job="countersign", instance="a", signal="errors", blamed="nobody"}
        values: _x40 1x2 _x38
      - series: countersign_unratified_emergencies{job="countersign", instance="a", state="waiting"}
        values: 0x80
    promql_expr_test:
      - expr: ALERTS
        eval_time: 1m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 11m
        exp_samples: []
      - expr: ALERTS
        eval_time: 20m
        exp_samples: []

  - name: nobody leads, and a node is gone
    interval: 15s
    input_series:
      - series: up{job="countersign", instance="a"}
        values: 1x20
      - series: up{job="countersign", instance="b"}
        values: 0x20
      - series: countersign_raft_leader_known{job="countersign", instance="a"}
        values: 1x3 0x17
      - series: countersign_peer_connected{job="countersign", instance="a", peer="b"}
        values: 0x20
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - labels: '{alertname="CountersignNodeDown"}'
            value: 1
          - labels: '{alertname="CountersignNoLeader"}'
            value: 1
          - labels: '{alertname="CountersignPeerAway"}'
            value: 1

  - name: what must never happen
    interval: 15s
    input_series:
      - series: countersign_noise_unacknowledged{job="countersign", instance="a"}
        values: 0x10 1x10
      - series: countersign_audit_differing_nodes{job="countersign", instance="a"}
        values: 0x10 1x10
      - series: countersign_witness_alarm{job="countersign", instance="a", witness="w"}
        values: 0x10 1x10
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", severity="critical"})
        eval_time: 4m
        exp_samples:
          - labels: '{alertname="CountersignNoise"}'
            value: 1
          - labels: '{alertname="CountersignHistoriesDiffer"}'
            value: 1
          - labels: '{alertname="CountersignWitnessAlarm"}'
            value: 1

  - name: a disk that was put back, and a folder that was copied
    interval: 15s
    input_series:
      - series: up{job="countersign", instance="a"}
        values: 1x20
      - series: countersign_raft_leader_known{job="countersign", instance="a"}
        values: 1x20
      # Several nodes report it, but only one alert fires. It ends when the node is replaced.
      - series: countersign_member_set_back{job="countersign", instance="a", peer="c"}
        values: _x4 1x8 stale
      - series: countersign_member_set_back{job="countersign", instance="b", peer="c"}
        values: _x4 1x8 stale
      - series: countersign_node_copied{job="countersign", instance="a", peer="b"}
        values: _x4 1x8 stale
    alert_rule_test:
      - eval_time: 2m
        alertname: CountersignMemberSetBack
        exp_alerts:
          - exp_labels: { severity: critical, job: countersign, peer: c }
            exp_annotations:
              summary: 'c runs on an older copy of its disk'
              description: 'It has lost entries that it had acknowledged. Replace it, then stop it: countersign node replace. If this fires for a majority, delete and replace nothing: see "Two histories" in docs/operating/runbook.md.'
              runbook_url: 'docs/operating/runbook.md#a-node-runs-on-an-older-disk'
      - eval_time: 2m
        alertname: CountersignNodeCopied
        exp_alerts:
          - exp_labels: { severity: critical, job: countersign, peer: b }
            exp_annotations:
              summary: 'Two processes run as b'
              description: 'Its folder or its machine was copied. The newer process stops. Make sure that it is not restarted. countersign status shows its address.'
              runbook_url: 'docs/operating/runbook.md#a-node-runs-twice'
      - eval_time: 5m
        alertname: CountersignMemberSetBack
        exp_alerts: []

  - name: a slow disk, a change that is blamed, and an emergency
    interval: 15s
    input_series:
      - series: up{job="countersign", instance="a"}
        values: 1x60
      - series: countersign_raft_leader_known{job="countersign", instance="a"}
        values: 1x60
      - series: countersign_raft_persist_seconds_bucket{job="countersign", instance="a", le="0.1"}
        values: 0+10x60
      - series: countersign_raft_persist_seconds_bucket{job="countersign", instance="a", le="0.5"}
        values: 0+20x60
      - series: countersign_raft_persist_seconds_bucket{job="countersign", instance="a", le="+Inf"}
        values: 0+20x60
      - series: countersign_disk_stalled{job="countersign", instance="a"}
        values: 1x60
      - series: countersign_node_symptom{job="countersign", instance="b", peer="a", symptom="slow-disk"}
        values: 1x60
      - series: countersign_peer_clock_offset_seconds{job="countersign", instance="b", peer="a"}
        values: -360x60
      - series: countersign_peer_clock_offset_seconds{job="countersign", instance="c", peer="a"}
        values: -360x60
      - series: countersign_signal_bad{job="countersign", instance="a", signal="errors", blamed="3f"}
        values: 1x60
      - series: countersign_unratified_emergencies{job="countersign", instance="a", state="waiting"}
        values: 1x60
      - series: countersign_signal_fresh{job="countersign", instance="a", signal="errors", source="prom"}
        values: 0x60
      - series: countersign_signal_fresh{job="countersign", instance="a", signal="errors", source="probe"}
        values: 0x60
      - series: countersign_signal_age_seconds{job="countersign", instance="a", signal="errors", source="probe"}
        values: 90x60
      - series: countersign_signal_failing{job="countersign", instance="a", signal="errors"}
        values: 1x60
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - labels: '{alertname="CountersignDiskSlow"}'
            value: 1
          - labels: '{alertname="CountersignDiskStalled"}'
            value: 1
          - labels: '{alertname="CountersignNodeUnfit"}'
            value: 1
          - labels: '{alertname="CountersignClockWrong"}'
            value: 1
          - labels: '{alertname="CountersignChangeBlamed"}'
            value: 1
          - labels: '{alertname="CountersignEmergencyNotRatified"}'
            value: 1
          - labels: '{alertname="CountersignSignalNeverSampled"}'
            value: 1
          - labels: '{alertname="CountersignSignalMissing"}'
            value: 1

  - name: an edge that falls behind, one that is down, and one that was shown a fork
    interval: 15s
    input_series:
      - series: up{job="countersign-edge", instance="a"}
        values: 0x20
      - series: countersign_edge_view_age_seconds{job="countersign-edge", instance="b"}
        values: 400x20
      - series: countersign_edge_view_age_seconds{job="countersign-edge", instance="c"}
        values: 100x20
      - series: countersign_edge_refused{job="countersign-edge", instance="c"}
        values: 0x10 2x10
      - series: countersign_edge_alarms{job="countersign-edge", instance="c"}
        values: 0x10 1x10
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - labels: '{alertname="CountersignEdgeDown"}'
            value: 1
          - labels: '{alertname="CountersignEdgeStale"}'
            value: 1
          - labels: '{alertname="CountersignEdgeRefuses"}'
            value: 1
          - labels: '{alertname="CountersignEdgeAlarm"}'
            value: 1

  - name: one admission webhook is in trouble, and another is healthy
    interval: 15s
    input_series:
      - series: up{job="countersign-admission", instance="a"}
        values: 0x20
      - series: up{job="countersign-admission", instance="b"}
        values: 1x20
      - series: countersign_admission_stale{job="countersign-admission", instance="a"}
        values: 1x20
      - series: countersign_admission_stale{job="countersign-admission", instance="b"}
        values: 0x20
      - series: countersign_admission_policy_valid{job="countersign-admission", instance="a"}
        values: 0x20
      - series: countersign_admission_policy_valid{job="countersign-admission", instance="b"}
        values: 1x20
      - series: countersign_admission_alarms{job="countersign-admission", instance="a"}
        values: 1x20
      - series: countersign_admission_alarms{job="countersign-admission", instance="b"}
        values: 0x20
      - series: countersign_admission_certificate_expires_seconds{job="countersign-admission", instance="a"}
        values: 86400x20
      - series: countersign_admission_certificate_expires_seconds{job="countersign-admission", instance="b"}
        values: 8640000x20
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", job="countersign-admission"})
        eval_time: 4m
        exp_samples:
          - labels: '{alertname="CountersignAdmissionDown"}'
            value: 1
          - labels: '{alertname="CountersignAdmissionStale"}'
            value: 1
          - labels: '{alertname="CountersignAdmissionPolicy"}'
            value: 1
          - labels: '{alertname="CountersignAdmissionAlarm"}'
            value: 1
          - labels: '{alertname="CountersignAdmissionCertificateEnds"}'
            value: 1

  - name: an admission exception expires in six days, in eight days, or never
    interval: 15s
    input_series:
      - series: countersign_admission_exception_expires_seconds{job="countersign-admission", instance="a"}
        values: 518400x20
      - series: countersign_admission_exception_expires_seconds{job="countersign-admission", instance="b"}
        values: 691200x20
      - series: countersign_admission_exception_expires_seconds{job="countersign-admission", instance="c"}
        values: +Inf +Inf +Inf +Inf +Inf +Inf +Inf +Inf +Inf +Inf +Inf +Inf
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing", job="countersign-admission"})
        eval_time: 4m
        exp_samples:
          - labels: '{alertname="CountersignAdmissionExceptionEnds", instance="a"}'
            value: 1

  - name: every node is down
    interval: 15s
    input_series:
      - series: up{job="countersign", instance="a"}
        values: 1x3 0x17
      - series: up{job="countersign", instance="b"}
        values: 1x3 0x17
      - series: countersign_raft_leader_known{job="countersign", instance="a"}
        values: 1x3 stale
      - series: countersign_raft_leader_known{job="countersign", instance="b"}
        values: 1x3 stale
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - labels: '{alertname="CountersignNodeDown"}'
            value: 2
          - labels: '{alertname="CountersignNoLeader"}'
            value: 1

  - name: Prometheus has lost the nodes
    interval: 15s
    input_series:
      - series: up{job="other", instance="a"}
        values: 1x40
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - labels: '{alertname="CountersignNotScraped"}'
            value: 1

  - name: the witness is down while the nodes restart, and nothing was ever certified
    interval: 15s
    input_series:
      - series: up{job="countersign", instance="a"}
        values: 1x60
      - series: countersign_raft_leader_known{job="countersign", instance="a"}
        values: 1x60
      - series: countersign_witness_alarm{job="countersign", instance="a", witness="w"}
        values: 0x60
      - series: countersign_witnessed_age_seconds{job="countersign", instance="a", witness="w"}
        values: 0+15x30 stale
      - series: countersign_audit_size{job="countersign", instance="a"}
        values: 7x60
      - series: countersign_webhook_gone{job="countersign", instance="a", webhook="h"}
        values: 1x60
      - series: countersign_ready{job="countersign", instance="a"}
        values: 0x60
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname="CountersignWitnessAway"})
        eval_time: 7m15s
        exp_samples:
          - labels: '{alertname="CountersignWitnessAway"}'
            value: 1
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 14m
        exp_samples:
          - labels: '{alertname="CountersignWitnessAway"}'
            value: 1
          - labels: '{alertname="CountersignAuditNotCertified"}'
            value: 1
          - labels: '{alertname="CountersignWebhookGone"}'
            value: 1
          - labels: '{alertname="CountersignNodeNotReady"}'
            value: 1

  - name: a follower falls behind while the leader changes
    interval: 15s
    input_series:
      - series: up{job="countersign", instance="a"}
        values: 1x60
      - series: countersign_raft_leader_known{job="countersign", instance="a"}
        values: 1x60
      - series: countersign_peer_lag_entries{job="countersign", instance="a", peer="c"}
        values: 2000+100x15 stale
      - series: countersign_peer_lag_entries{job="countersign", instance="b", peer="c"}
        values: _x14 3400+100x40
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - labels: '{alertname="CountersignFollowerFallsBehind"}'
            value: 1

  - name: the clocks of most machines jump, then that of one
    interval: 15s
    input_series:
      - series: countersign_clock_held_back_seconds{job="countersign", instance="a"}
        values: 0x8 259200x16 0x16
      - series: countersign_clock_held_back_seconds{job="countersign", instance="b"}
        values: 0x8 259200x33
      - series: countersign_clock_held_back_seconds{job="countersign", instance="c"}
        values: 0x42
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname="CountersignClocksAhead"})
        eval_time: 5m
        exp_samples:
          - labels: '{alertname="CountersignClocksAhead"}'
            value: 1
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname="CountersignClocksAhead"})
        eval_time: 8m
        exp_samples: []

  # promtool begins at 1970-01-01: seconds since then are seconds of the test.
  - name: certificates that end, and one that lasts
    interval: 15s
    input_series:
      - series: up{job="countersign", instance="a"}
        values: 1x80
      - series: countersign_raft_leader_known{job="countersign", instance="a"}
        values: 1x80
      - series: countersign_certificate_expires_seconds{job="countersign", instance="a", certificate="node-1"}
        values: 2600000x80
      - series: countersign_certificate_expires_seconds{job="countersign", instance="b", certificate="node-1"}
        values: 2500000x80
      - series: countersign_certificate_expires_seconds{job="countersign", instance="a", certificate="node-2"}
        values: 200000x80
      - series: countersign_certificate_expires_seconds{job="countersign", instance="a", certificate="ca"}
        values: 9000000x80
      - series: countersign_edge_certificate_expires_seconds{job="countersign-edge", instance="e"}
        values: 2500000x80
    promql_expr_test:
      - expr: count by (alertname, certificate, instance) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - labels: '{alertname="CountersignCertificateEnds", certificate="node-1"}'
            value: 1
          - labels: '{alertname="CountersignCertificateEnds", certificate="node-2"}'
            value: 1
          - labels: '{alertname="CountersignCertificateEndsNow", certificate="node-2"}'
            value: 1
          - labels: '{alertname="CountersignEdgeCertificateEnds", instance="e"}'
            value: 1

  - name: the disk for logs is full for a while
    interval: 15s
    input_series:
      - series: up{job="countersign", instance="a"}
        values: 1x80
      - series: countersign_raft_leader_known{job="countersign", instance="a"}
        values: 1x80
      - series: countersign_log_lines_lost_total{job="countersign", instance="a"}
        values: 0x8 1+1x8 9x64
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - labels: '{alertname="CountersignLogLinesLost"}'
            value: 1
      - expr: ALERTS
        eval_time: 16m
        exp_samples: []

  - name: a replica stays behind, and the reports of another are refused
    interval: 15s
    input_series:
      - series: up{job="countersign", instance="a"}
        values: 1x160
      - series: countersign_raft_leader_known{job="countersign", instance="a"}
        values: 1x160
      - series: countersign_readers_named{job="countersign", instance="a", weight="fault"}
        values: 0x30 1x49 0x79
      - series: countersign_readers_named{job="countersign", instance="a", weight="suspicion"}
        values: 1x160
      - series: countersign_unit_stragglers{job="countersign", instance="a"}
        values: 1x80 0x79
      - series: countersign_unit_reports_refused_total{job="countersign", instance="a", code="REPORT_UNTIMELY"}
        values: 0+1x80 80x79
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 9m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 19m
        exp_samples:
          - labels: '{alertname="CountersignReaderCannotFollow"}'
            value: 1
          - labels: '{alertname="CountersignUnitsBehind"}'
            value: 1
          - labels: '{alertname="CountersignUnitReportsRefused"}'
            value: 1
      - expr: ALERTS
        eval_time: 30m
        exp_samples: []

  - name: the reports of one edge are not taken, another refuses some, and a third has no key and no replicas
    interval: 15s
    input_series:
      - series: up{job="countersign", instance="a"}
        values: 1x160
      - series: countersign_raft_leader_known{job="countersign", instance="a"}
        values: 1x160
      - series: countersign_edge_reporting{job="countersign-edge", instance="b"}
        values: 0x80 1x79
      - series: countersign_edge_units{job="countersign-edge", instance="b"}
        values: 20x160
      - series: countersign_edge_reports_refused{job="countersign-edge", instance="c"}
        values: 0+1x80 80x79
      - series: countersign_edge_reporting{job="countersign-edge", instance="d"}
        values: 0x160
      - series: countersign_edge_units{job="countersign-edge", instance="d"}
        values: 0x160
      - series: countersign_edge_reports_refused{job="countersign-edge", instance="d"}
        values: 0x4 3x155
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 4m
        exp_samples: []
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 19m
        exp_samples:
          - labels: '{alertname="CountersignEdgeCannotReport", instance="b"}'
            value: 1
          - labels: '{alertname="CountersignEdgeRefusesReports", instance="c"}'
            value: 1
      - expr: ALERTS
        eval_time: 30m
        exp_samples: []

  - name: a rollout is held for long, and a paused one is no fault
    interval: 15s
    input_series:
      - series: up{job="countersign", instance="a"}
        values: 1x160
      - series: countersign_raft_leader_known{job="countersign", instance="a"}
        values: 1x160
      - series: countersign_rollouts{job="countersign", instance="a", state="held"}
        values: 1x130 0x29
      - series: countersign_rollouts{job="countersign", instance="a", state="paused"}
        values: 1x160
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 32m
        exp_samples:
          - labels: '{alertname="CountersignRolloutHeld"}'
            value: 1
      - expr: ALERTS
        eval_time: 39m
        exp_samples: []

  - name: a courier falls silent
    interval: 1m
    input_series:
      - series: countersign_courier_trouble{job="countersign", instance="a", source="eu", kind="courier-silent"}
        values: _x5 1x5
    promql_expr_test:
      - expr: count by (alertname, source) (ALERTS{alertname="CountersignCourierTrouble"})
        eval_time: 3m
        exp_samples: []
      - expr: count by (alertname, source) (ALERTS{alertname="CountersignCourierTrouble"})
        eval_time: 7m
        exp_samples:
          - labels: '{alertname="CountersignCourierTrouble", source="eu"}'
            value: 1

  - name: a disk fills up, a backup is overdue, and then its schedule is ended
    interval: 1m
    input_series:
      - series: up{job="countersign", instance="a"}
        values: 1x100
      - series: countersign_raft_leader_known{job="countersign", instance="a"}
        values: 1x100
      - series: countersign_disk_used_ratio{job="countersign", instance="a", resource="inodes"}
        values: 0.5x10 0.97x19 0.5x69
      - series: countersign_backup_overdue{job="countersign", instance="a", by="job"}
        values: 0x10 1x19
      # This node has missed a report.
      - series: countersign_backup_overdue{job="countersign", instance="b", by="job"}
        values: 1x30
      - series: countersign_backup_schedules{job="countersign", instance="a"}
        values: 1x30 0x69
    promql_expr_test:
      - expr: ALERTS
        eval_time: 9m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples:
          - labels: '{alertname="CountersignDiskFilling"}'
            value: 1
          - labels: '{alertname="CountersignDiskNearlyFull"}'
            value: 1
          - labels: '{alertname="CountersignBackupOverdue"}'
            value: 1
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 95m
        exp_samples:
          - labels: '{alertname="CountersignNoBackup"}'
            value: 1
