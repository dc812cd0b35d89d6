# Prometheus alert rules. See docs/operating/monitoring.md.
# `runbook_url` is a path in this repository; put the address of your copy before it to get a link.
# The rules expect the jobs countersign (nodes), countersign-edge (edges) and countersign-admission (Kubernetes webhooks).
# `instance` is the reporting process.
#
#   rule_files: [cluster/monitoring/alerts.yml]
#   scrape_configs:
#     - job_name: countersign
#       static_configs: [{targets: ['node-1:7300', 'node-2:7300', 'node-3:7300']}]
#     - job_name: countersign-edge
#       static_configs: [{targets: ['edge-1:7500']}]
groups:
  - name: countersign-availability
    rules:
      - alert: CountersignNodeDown
        expr: up{job="countersign"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} does not answer'
          description: 'If another node fails, the cluster may stop. Start it again, or replace it: countersign node replace.'
          runbook_url: 'docs/operating/runbook.md#a-node-is-down'
      - alert: CountersignNotScraped
        expr: absent(up{job="countersign"})
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Prometheus has no target for the job countersign'
          description: 'No other node alert can fire. Check scrape_configs and service discovery.'
          runbook_url: 'docs/operating/runbook.md#prometheus-scrapes-no-node'
      - alert: CountersignNodeNotReady
        expr: countersign_ready{job="countersign"} == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is running but not ready'
          description: 'It is repairing its log, catching up, isolated, or has no leader. Run countersign status.'
          runbook_url: 'docs/operating/runbook.md#a-node-is-not-ready'
      - alert: CountersignNoLeader
        # A node that is down or repairs its log does not report this metric. It counts as 0.
        expr: max without (instance) (countersign_raft_leader_known{job="countersign"} or up{job="countersign"} * 0) == 0
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: 'The cluster has no leader'
          description: 'No change can be proposed, approved or activated. Most nodes are down or cannot reach each other. Run countersign status.'
          runbook_url: 'docs/operating/runbook.md#no-leader'
      - alert: CountersignPeerAway
        expr: countersign_peer_connected{job="countersign"} == 0
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot reach {{ $labels.peer }}'
          description: 'Check that the peer is running, then the network between the two.'
          runbook_url: 'docs/operating/runbook.md#a-node-cannot-reach-a-peer'
      - alert: CountersignFollowerFallsBehind
        # Only the leader reports this, and the leader can change.
        expr: max without (instance) (countersign_peer_lag_entries{job="countersign"} > 1000 and deriv(countersign_peer_lag_entries{job="countersign"}[3m]) > 0)
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.peer }} is falling behind'
          description: 'It is {{ $value }} entries behind, and the lag is growing. Check its disk and network.'
          runbook_url: 'docs/operating/runbook.md#a-follower-falls-behind'
      - alert: CountersignClocksAhead
        expr: count(countersign_clock_held_back_seconds{job="countersign"} > 0) > 0.5 * count(countersign_clock_held_back_seconds{job="countersign"})
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'The clocks of most nodes have jumped ahead'
          description: 'Correct the clocks now. The nodes ignore the jump for one hour at most, then log time follows it.'
          runbook_url: 'docs/operating/runbook.md#a-clock-jumped-ahead'
      - alert: CountersignNodeUnfit
        expr: max without (instance) (countersign_node_symptom{job="countersign", symptom!="silent"}) == 1
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.peer }} is unhealthy: {{ $labels.symptom }}'
          description: 'Run countersign status for details. It does not stay leader while another node is healthy.'
          runbook_url: 'docs/operating/runbook.md#a-node-is-unhealthy'
      - alert: CountersignClockWrong
        # Reader tokens are valid for 5 minutes, and webhook receivers allow the same.
        expr: max without (instance) (abs(countersign_peer_clock_offset_seconds{job="countersign"})) > 10
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'The clock of {{ $labels.peer }} is off by {{ $value | humanizeDuration }}'
          description: 'Correct it, and check the time service (NTP) on that machine. countersign status shows the direction.'
          runbook_url: 'docs/operating/runbook.md#the-clock-of-one-node-is-wrong'
      - alert: CountersignManyElections
        expr: sum without (instance) (increase(countersign_raft_elections_started_total{job="countersign"}[10m])) > 5
        labels: { severity: warning }
        annotations:
          summary: 'The leader changes often'
          description: 'A machine is busy or paused, or the network loses messages.'
          runbook_url: 'docs/operating/runbook.md#the-leader-changes-often'

  - name: countersign-disk
    rules:
      - alert: CountersignDiskStalled
        expr: countersign_disk_stalled{job="countersign"} == 1
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: 'A disk write on {{ $labels.instance }} hangs'
          description: 'Check the disk and its driver. The node cannot be leader until the write completes.'
          runbook_url: 'docs/operating/runbook.md#a-disk-hangs-or-is-slow'
      - alert: CountersignDiskFilling
        expr: countersign_disk_used_ratio{job="countersign"} >= 0.8
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The disk of {{ $labels.instance }} has used {{ $value | humanizePercentage }} of its {{ $labels.resource }}'
          description: 'Free space, or enlarge the volume.'
          runbook_url: 'docs/operating/runbook.md#a-disk-is-nearly-full'
      - alert: CountersignDiskNearlyFull
        expr: countersign_disk_used_ratio{job="countersign"} >= 0.95
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'The disk of {{ $labels.instance }} has used {{ $value | humanizePercentage }} of its {{ $labels.resource }}'
          description: 'The node exits when it cannot write. Free space, or enlarge the volume.'
          runbook_url: 'docs/operating/runbook.md#a-disk-is-nearly-full'
      - alert: CountersignDiskSlow
        expr: histogram_quantile(0.99, sum without (instance) (rate(countersign_raft_persist_seconds_bucket{job="countersign"}[5m]))) > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Disk writes are slow: the 99th percentile is above 0.1 s'
          description: 'Every commit waits for the disk. Check it with iostat -x 1.'
          runbook_url: 'docs/operating/runbook.md#a-disk-hangs-or-is-slow'
      - alert: CountersignLogTooShort
        expr: countersign_raft_oldest_log_age_seconds{job="countersign"} < countersign_last_restore_seconds{job="countersign"}
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The Raft log is too short for a follower to catch up after a snapshot'
          description: 'Raise raft.keptEntries.'
          runbook_url: 'docs/operating/runbook.md#a-follower-falls-behind'
      - alert: CountersignLogLinesLost
        expr: increase(countersign_log_lines_lost_total{job="countersign"}[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is losing log lines'
          description: 'The disk for logs is full, or nothing reads the output of the node. The node keeps running.'
          runbook_url: 'docs/operating/runbook.md#log-lines-are-lost'

  - name: countersign-backups
    rules:
      - alert: CountersignBackupOverdue
        # A node that is cut off has missed the latest reports.
        expr: min without (instance) (countersign_backup_overdue{job="countersign"}) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The backup by {{ $labels.by }} is overdue'
          description: 'Its job has stopped or fails. countersign status shows its age and its last error.'
          runbook_url: 'docs/operating/runbook.md#a-backup-is-overdue'
      - alert: CountersignNoBackup
        expr: max without (instance) (countersign_backup_schedules{job="countersign"}) == 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: 'No scheduled backup is known'
          description: 'Run countersign backup with --max-age on a schedule.'
          runbook_url: 'docs/operating/runbook.md#no-backup-is-scheduled'

  - name: countersign-federation
    rules:
      - alert: CountersignCourierTrouble
        # The nodes have waited already.
        expr: max without (instance) (countersign_courier_trouble{job="countersign"}) == 1
        labels: { severity: warning }
        annotations:
          summary: 'The courier from {{ $labels.source }} is silent or stuck'
          description: 'Changes of that cluster are not proposed here. countersign federation status says why.'
          runbook_url: 'docs/operating/runbook.md#a-courier-is-silent-or-stuck'

  - name: countersign-integrity
    rules:
      - alert: CountersignNoise
        expr: max without (instance) (countersign_noise_unacknowledged{job="countersign"}) == 1
        labels: { severity: critical }
        annotations:
          summary: 'The log contains a forged entry'
          description: 'It had no effect, but a leader may have been tampered with. The node logs show the term and its leader. The alert stands until people acknowledge the entry.'
          runbook_url: 'docs/operating/runbook.md#forged-entries-in-the-log'
      - alert: CountersignHistoriesDiffer
        expr: countersign_audit_differing_nodes{job="countersign"} > 0
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} nodes have signed a different audit log from {{ $labels.instance }}'
          description: 'Delete nothing. Either a node was altered, or the others run on older copies of their disks. See "Two histories" in docs/operating/runbook.md.'
          runbook_url: 'docs/operating/runbook.md#a-node-has-diverged'
      - alert: CountersignMemberSetBack
        expr: max without (instance) (countersign_member_set_back{job="countersign"}) == 1
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.peer }} runs on an older copy of its disk'
          description: 'It has lost entries that it had acknowledged. Replace it, then stop it: countersign node replace. If this fires for a majority, delete and replace nothing: see "Two histories" in docs/operating/runbook.md.'
          runbook_url: 'docs/operating/runbook.md#a-node-runs-on-an-older-disk'
      - alert: CountersignNodeCopied
        expr: max without (instance) (countersign_node_copied{job="countersign"}) == 1
        labels: { severity: critical }
        annotations:
          summary: 'Two processes run as {{ $labels.peer }}'
          description: 'Its folder or its machine was copied. The newer process stops. Make sure that it is not restarted. countersign status shows its address.'
          runbook_url: 'docs/operating/runbook.md#a-node-runs-twice'
      - alert: CountersignWitnessAlarm
        expr: countersign_witness_alarm{job="countersign"} == 1
        labels: { severity: critical }
        annotations:
          summary: 'The witness {{ $labels.witness }} has cosigned a history that this cluster does not have'
          description: 'This is evidence of a fork. Keep all data directories.'
          runbook_url: 'docs/operating/runbook.md#a-witness-contradicts-the-cluster'
      - alert: CountersignWitnessAway
        # After a restart there is no age until the witness has cosigned again.
        expr: >-
          min without (instance) (countersign_witnessed_age_seconds{job="countersign"}) > 300
          or (max without (instance) (countersign_witness_alarm{job="countersign"})
          unless max without (instance) (countersign_witnessed_age_seconds{job="countersign"})) + Inf
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'The witness {{ $labels.witness }} has cosigned nothing for {{ $value | humanizeDuration }}'
          description: 'It is down, or its clock is wrong. See witnesses[].problem in /status. +Inf means nothing since the nodes started.'
          runbook_url: 'docs/operating/runbook.md#a-witness-does-not-cosign'
      - alert: CountersignAuditNotCertified
        # Before the first certified tree there is no age.
        expr: >-
          countersign_audit_certified_age_seconds{job="countersign"} > 300
          or (countersign_audit_size{job="countersign"} > 0
          unless countersign_audit_certified_age_seconds{job="countersign"}) * 0 + Inf
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'No majority has cosigned the audit log for {{ $value | humanizeDuration }}'
          description: 'Nodes are down or lack their keys. Receipts for new changes are not certified until this is fixed. +Inf means never.'
          runbook_url: 'docs/operating/runbook.md#the-audit-log-is-not-certified'

  - name: countersign-changes
    rules:
      - alert: CountersignSignalMissing
        expr: countersign_signal_failing{job="countersign"} == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} gets no data for the critical metric {{ $labels.signal }}'
          description: 'A bad change would go unnoticed. Run countersign signal show {{ $labels.signal }}.'
          runbook_url: 'docs/operating/runbook.md#a-critical-metric-has-no-data'
      - alert: CountersignSignalNeverSampled
        expr: countersign_signal_fresh{job="countersign"} unless countersign_signal_age_seconds{job="countersign"}
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has had no sample of {{ $labels.signal }} from {{ $labels.source }}'
          description: 'A bad change may go unnoticed. Run countersign signal show {{ $labels.signal }}.'
          runbook_url: 'docs/operating/runbook.md#a-critical-metric-has-no-data'
      - alert: CountersignChangeBlamed
        expr: sum without (instance) (countersign_signal_bad{job="countersign", blamed!="nobody"}) > 0
        labels: { severity: warning }
        annotations:
          summary: 'A change has probably caused the problem with {{ $labels.signal }}'
          description: 'countersign incident list shows which change, and whether it was rolled back.'
          runbook_url: 'docs/operating/runbook.md#a-change-is-blamed'
      - alert: CountersignEmergencyNotRatified
        expr: max without (instance) (countersign_unratified_emergencies{job="countersign"}) > 0
        labels: { severity: warning }
        annotations:
          summary: 'An emergency change needs ratification'
          description: 'It is rolled back unless it is ratified in time. countersign status shows the deadline.'
          runbook_url: 'docs/operating/runbook.md#emergency-change'
      - alert: CountersignNobodyTold
        expr: increase(countersign_notices_given_up_total{job="countersign"}[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: 'A notification to the webhook {{ $labels.webhook }} was dropped'
          description: 'Delivery failed for an hour. GET /incidents lists the incidents that you may have missed.'
          runbook_url: 'docs/operating/runbook.md#webhooks-are-not-delivered'
      - alert: CountersignWebhookGone
        expr: max without (instance) (countersign_webhook_gone{job="countersign"}) == 1
        labels: { severity: warning }
        annotations:
          summary: 'The webhook {{ $labels.webhook }} answers HTTP 410 (Gone)'
          description: 'It gets no more notifications. Correct `webhooks` in the configuration of every node, and restart them.'
          runbook_url: 'docs/operating/runbook.md#webhooks-are-not-delivered'

  - name: countersign-edges
    rules:
      - alert: CountersignEdgeDown
        expr: up{job="countersign-edge"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'The edge {{ $labels.instance }} does not answer'
          description: 'Its clients keep the configuration that they read last. Start it again with the same --data.'
          runbook_url: 'docs/operating/runbook.md#an-edge-is-down'
      - alert: CountersignEdgeStale
        expr: countersign_edge_view_age_seconds{job="countersign-edge"} > 300
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'The edge {{ $labels.instance }} has not been updated for {{ $value | humanizeDuration }}'
          description: 'It still serves the old configuration. above.problem in its /status says why. +Inf means that it never had a complete one.'
          runbook_url: 'docs/operating/runbook.md#an-edge-is-out-of-date'
      - alert: CountersignEdgeRefuses
        expr: increase(countersign_edge_refused{job="countersign-edge"}[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: 'The edge {{ $labels.instance }} refuses data from upstream'
          description: 'An upstream node or edge sent configuration without a valid receipt. above.problem in its /status has the address.'
          runbook_url: 'docs/operating/runbook.md#an-edge-refuses-upstream-data'
      # An edge without a key also shows 0, but signs for no replicas.
      - alert: CountersignEdgeCannotReport
        expr: countersign_edge_reporting{job="countersign-edge"} == 0 and countersign_edge_units{job="countersign-edge"} > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The reports of the edge {{ $labels.instance }} are not taken'
          description: 'The nodes do not know what its replicas run, and stages that wait for them are held. reports.problem in its /status says why.'
          runbook_url: 'docs/operating/runbook.md#an-edge-does-not-pass-reports-on'
      - alert: CountersignEdgeRefusesReports
        expr: increase(countersign_edge_reports_refused{job="countersign-edge"}[5m]) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'The edge {{ $labels.instance }} refuses reports of replicas'
          description: 'The nodes do not know what these replicas run. Each replica is told why. If the edge itself cannot sign, reports.problem in its /status says so.'
          runbook_url: 'docs/operating/runbook.md#an-edge-does-not-pass-reports-on'
      - alert: CountersignEdgeAlarm
        expr: countersign_edge_alarms{job="countersign-edge"} > 0
        labels: { severity: critical }
        annotations:
          summary: 'The edge {{ $labels.instance }} has seen two audit logs that contradict each other'
          description: 'This is evidence of a fork. Keep its --data and the data directories of all nodes. alarms in its /status has both sides.'
          runbook_url: 'docs/operating/runbook.md#an-edge-has-seen-two-histories'

  - name: countersign-admission
    rules:
      - alert: CountersignAdmissionDown
        expr: up{job="countersign-admission"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'The admission webhook {{ $labels.instance }} does not answer'
          description: 'If no replica answers, Kubernetes creates no pod.'
          runbook_url: 'docs/operating/runbook.md#the-admission-webhook-does-not-answer'
      - alert: CountersignAdmissionStale
        expr: countersign_admission_stale{job="countersign-admission"} == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'The admission webhook {{ $labels.instance }} has a stale copy'
          description: 'It sees no new approvals or revocations, and fails as its policy says. above.problem in its /status says why.'
          runbook_url: 'docs/operating/runbook.md#the-admission-webhook-has-a-stale-copy'
      - alert: CountersignAdmissionPolicy
        expr: countersign_admission_policy_valid{job="countersign-admission"} == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: 'The admission webhook {{ $labels.instance }} has no policy without faults'
          description: 'It denies some or all new images. Its log lists the faults.'
          runbook_url: 'docs/operating/runbook.md#the-admission-policy-is-missing-or-has-faults'
      - alert: CountersignAdmissionExceptionEnds
        expr: countersign_admission_exception_expires_seconds{job="countersign-admission"} - time() < 7 * 86400
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'An exception of the admission webhook {{ $labels.instance }} expires in {{ $value | humanizeDuration }}'
          description: 'Pods that need it can then not be replaced. countersign admission check --running lists them.'
          runbook_url: 'docs/operating/runbook.md#an-admission-exception-expires-soon'
      - alert: CountersignAdmissionAlarm
        expr: countersign_admission_alarms{job="countersign-admission"} > 0
        labels: { severity: critical }
        annotations:
          summary: 'The admission webhook {{ $labels.instance }} has seen two audit logs that contradict each other'
          description: 'This is evidence of a fork. Keep its --data and the data directories of all nodes. alarms in its /status has both sides.'
          runbook_url: 'docs/operating/runbook.md#an-edge-has-seen-two-histories'
      - alert: CountersignAdmissionCertificateEnds
        expr: countersign_admission_certificate_expires_seconds{job="countersign-admission"} - time() < 14 * 86400
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'The certificate of the admission webhook {{ $labels.instance }} expires in {{ $value | humanizeDuration }}'
          description: 'Kubernetes will then create no pod. Renew it and update the Secret. No restart is needed.'
          runbook_url: 'docs/operating/runbook.md#the-admission-webhook-does-not-answer'

  - name: countersign-certificates
    rules:
      # Every node reports its own certificate, the CA and those of its peers. A renewal shows within a minute.
      - alert: CountersignCertificateEnds
        expr: min by (certificate) (countersign_certificate_expires_seconds{job="countersign"}) - time() < 30 * 86400
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The certificate of {{ $labels.certificate }} expires in {{ $value | humanizeDuration }}'
          description: 'Run countersign certificate renew. No restart is needed. For "ca": countersign certificate new-ca.'
          runbook_url: 'docs/operating/runbook.md#a-certificate-expires-soon'
      - alert: CountersignCertificateEndsNow
        expr: min by (certificate) (countersign_certificate_expires_seconds{job="countersign"}) - time() < 3 * 86400
        labels: { severity: critical }
        annotations:
          summary: 'The certificate of {{ $labels.certificate }} expires in {{ $value | humanizeDuration }}'
          description: 'New connections will then fail. Run countersign certificate renew. For "ca": countersign certificate new-ca.'
          runbook_url: 'docs/operating/runbook.md#a-certificate-expires-soon'
      - alert: CountersignEdgeCertificateEnds
        expr: countersign_edge_certificate_expires_seconds{job="countersign-edge"} - time() < 30 * 86400
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The certificate of the edge {{ $labels.instance }} expires in {{ $value | humanizeDuration }}'
          description: 'Run countersign certificate renew FILE. The edge reloads it without a restart.'
          runbook_url: 'docs/operating/runbook.md#an-edge-certificate-expires'

      # Every node knows every replica, so one alert is enough.
      - alert: CountersignUnitsBehind
        expr: max(countersign_unit_stragglers{job="countersign"}) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} replicas do not run the configuration that has reached them'
          description: 'They have refused it, or have stopped reading. GET /changes/<id>/adoption on a node names them.'
          runbook_url: 'docs/operating/runbook.md#replicas-are-behind'
      - alert: CountersignReaderCannotFollow
        expr: max(countersign_readers_named{job="countersign", weight="fault"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'A service or an edge cannot follow the cluster, or soon will not'
          description: 'It may run without an approved change. countersign status names it, and says what to do.'
          runbook_url: 'docs/operating/runbook.md#a-reader-cannot-follow'
      - alert: CountersignRolloutHeld
        expr: max(countersign_rollouts{job="countersign", state="held"}) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} rollouts do not move on to their next stage'
          description: 'The stage is due. countersign show CHANGE says what it waits for, such as the reports of replicas.'
          runbook_url: 'docs/operating/runbook.md#a-rollout-is-held'
      - alert: CountersignUnitReportsRefused
        expr: sum by (code) (rate(countersign_unit_reports_refused_total{job="countersign"}[5m])) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Reports of replicas are refused with {{ $labels.code }}'
          description: 'The nodes do not know what these replicas run, and stages that wait for them are held.'
          runbook_url: 'docs/operating/runbook.md#reports-of-replicas-are-refused'
