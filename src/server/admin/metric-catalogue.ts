/** All of Countersign's own metrics. docs/metrics.md is generated from this list. */
export interface MetricRow {
  readonly name: string
  readonly type: 'gauge' | 'counter' | 'histogram'
  readonly help: string
  readonly labels: readonly string[]
}

type RowOf<Type extends MetricRow['type']> = MetricRow & { readonly type: Type }

const gauge = (name: string, help: string, labels: readonly string[] = []): RowOf<'gauge'> => ({
  name,
  type: 'gauge',
  help,
  labels,
})

const counter = (name: string, help: string, labels: readonly string[] = []): RowOf<'counter'> => ({
  name,
  type: 'counter',
  help,
  labels,
})

const histogram = (name: string, help: string): RowOf<'histogram'> => ({
  name,
  type: 'histogram',
  help,
  labels: [],
})

/** The upper bounds of all latency buckets, in seconds. */
export const latencyBuckets = [
  0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5,
] as const

export const metricCatalogue = {
  buildInfo: gauge(
    'countersign_build_info',
    'Always 1. The labels identify the build and the node.',
    ['version', 'node', 'cluster', 'commit'],
  ),
  ready: gauge('countersign_ready', '1 when the node knows a leader and has caught up.'),
  loopBusy: counter(
    'countersign_loop_busy_seconds_total',
    'Time the event loop was busy. A rate of 1 means that it is saturated.',
  ),
  longestTurn: gauge(
    'countersign_loop_longest_turn_seconds',
    'Longest turn of the event loop in the last one to two minutes. For so long the node answered nobody. From 0.3 on, a leader can be deposed.',
  ),
  repairing: gauge(
    'countersign_repairing',
    '1 while the node repairs its log from its peers. It then reports only the repair, `ready` and the load of the event loop.',
  ),
  repairRounds: counter(
    'countersign_repair_rounds_total',
    'Rounds in which peers were asked for damaged data.',
  ),
  repairMissing: gauge(
    'countersign_repair_missing_entries',
    'Entries that no peer could supply in the last repair round. Absent until a round has ended.',
  ),
  logLinesLost: counter(
    'countersign_log_lines_lost_total',
    'Log lines that could not be written: the disk is full, or nothing reads the output.',
  ),
  watchers: gauge('countersign_watchers', 'Clients that watch the configuration on this node.'),

  role: gauge('countersign_raft_role', '1 for the current role of the node, 0 for the others.', [
    'role',
  ]),
  leaderKnown: gauge('countersign_raft_leader_known', '1 when a leader of this term is known.'),
  term: gauge('countersign_raft_term', 'Current term.'),
  lastIndex: gauge('countersign_raft_last_index', 'Last index of the log.'),
  firstIndex: gauge('countersign_raft_first_index', 'First index still in the log.'),
  logEntries: gauge('countersign_raft_log_entries', 'Entries still in the log.'),
  logBytes: gauge('countersign_raft_log_bytes', 'Payload bytes in the log.'),
  oldestLogAge: gauge(
    'countersign_raft_oldest_log_age_seconds',
    'Minimum age of the log, from the first time entry (Tick) near its start. Absent without one.',
  ),
  auditSize: gauge(
    'countersign_audit_size',
    'Leaves in the audit log, up to the applied index. Absent at feature levels without an audit log.',
  ),
  auditFlushed: gauge(
    'countersign_audit_flushed',
    'Audit log leaves that are durable on this disk.',
  ),
  auditMissing: gauge(
    'countersign_audit_missing',
    'Audit log leaves that this node still has to fetch from its peers.',
  ),
  auditDiffering: gauge(
    'countersign_audit_differing_nodes',
    'Nodes that have signed a different audit log from that of this node.',
  ),
  auditCertified: gauge(
    'countersign_audit_certified_size',
    'Leaves in the latest checkpoint that enough nodes have cosigned. Absent before the first.',
  ),
  auditCertifiedAge: gauge(
    'countersign_audit_certified_age_seconds',
    'Time since the newest cosignature of that checkpoint. Absent before the first.',
  ),
  witnessedSize: gauge(
    'countersign_witnessed_size',
    'Leaves in the last checkpoint that the witness cosigned for this node. Absent before the first.',
    ['witness'],
  ),
  witnessedAge: gauge(
    'countersign_witnessed_age_seconds',
    'Time since that cosignature, by the timestamp of the witness.',
    ['witness'],
  ),
  witnessAlarm: gauge(
    'countersign_witness_alarm',
    '1 when the external witness has cosigned a history that this cluster does not have.',
    ['witness'],
  ),
  certificateEnds: gauge(
    'countersign_certificate_expires_seconds',
    'Expiry as Unix time, for `ca`, this node, and each peer as last seen.',
    ['certificate'],
  ),
  diskStalled: gauge(
    'countersign_disk_stalled',
    '1 while a log write has been pending for longer than an election timeout.',
  ),
  persist: histogram(
    'countersign_raft_persist_seconds',
    'Time until a log write is durable on this disk.',
  ),
  commit: histogram(
    'countersign_raft_commit_seconds',
    'Time from appending an entry on this leader until it is committed and durable here.',
  ),
  apply: histogram(
    'countersign_raft_apply_seconds',
    'Time from committing an entry until it is applied.',
  ),
  snapshotIndex: gauge('countersign_snapshot_index', 'Index of the newest snapshot, or 0.'),
  snapshotBytes: gauge('countersign_snapshot_bytes', 'Size of the newest snapshot.'),
  snapshotFetched: gauge(
    'countersign_snapshot_fetched_bytes',
    'Bytes received so far of the snapshot that is being fetched, or 0.',
  ),
  snapshotSent: counter('countersign_snapshot_sent_bytes_total', 'Snapshot bytes sent to peers.'),
  lastRestore: gauge(
    'countersign_last_restore_seconds',
    'Duration of the last restore from a snapshot. 0 before the first.',
  ),
  members: gauge('countersign_raft_members', 'Members in the active Raft configuration.', ['role']),
  removed: gauge('countersign_removed', '1 when this node has been removed from the cluster.'),
  durableIndex: gauge('countersign_raft_durable_index', 'Last index that is durable on this disk.'),
  commitIndex: gauge('countersign_raft_commit_index', 'Last index known to be committed.'),
  appliedIndex: gauge(
    'countersign_raft_applied_index',
    'Last index that the state machine has applied.',
  ),
  uncommittedBytes: gauge(
    'countersign_raft_uncommitted_bytes',
    'Payload bytes that are not committed yet.',
  ),
  pendingReads: gauge(
    'countersign_raft_pending_reads',
    'Linearizable reads that wait for a majority.',
  ),
  electionsStarted: counter(
    'countersign_raft_elections_started_total',
    'Elections that this node started.',
  ),
  electionsWon: counter('countersign_raft_elections_won_total', 'Elections that this node won.'),
  electionsLost: counter(
    'countersign_raft_elections_lost_total',
    'Elections that this node started and did not win.',
  ),
  preVotesRefused: counter(
    'countersign_raft_pre_votes_refused_total',
    'Pre-votes that this node refused.',
  ),
  proposalsRefused: counter(
    'countersign_raft_proposals_refused_total',
    'Commands not appended because this node was not the leader, or too many bytes or commands were waiting.',
    ['reason'],
  ),

  electionTimeout: gauge(
    'countersign_raft_election_timeout_seconds',
    'Current shortest election timeout. It adapts to what the node measures.',
  ),
  nodeSymptom: gauge(
    'countersign_node_symptom',
    '1 for each symptom that this node sees in a member: flapping, paused, silent, slow-disk, slow-link.',
    ['peer', 'symptom'],
  ),
  nodeIsolated: gauge(
    'countersign_node_isolated',
    '1 for each isolated member. It still votes and stores, but serves no clients.',
    ['peer'],
  ),
  clockOffset: gauge(
    'countersign_peer_clock_offset_seconds',
    'How far the clock of each node, including this one, is ahead of the majority. Relative to this node while no majority agrees.',
    ['peer'],
  ),
  memberSetBack: gauge(
    'countersign_member_set_back',
    '1 for each member that runs on an older copy of its disk, until it is replaced.',
    ['peer'],
  ),
  nodeCopied: gauge(
    'countersign_node_copied',
    '1 for each node that runs twice because its folder or machine was copied.',
    ['peer'],
  ),
  handovers: counter(
    'countersign_handovers_total',
    'Times this node, as an unhealthy or isolated leader, asked another node to take over.',
  ),

  peerConnected: gauge(
    'countersign_peer_connected',
    '1 while this node is connected to the peer.',
    ['peer'],
  ),
  peerLag: gauge(
    'countersign_peer_lag_entries',
    'Entries that the peer has not acknowledged. Leader only.',
    ['peer'],
  ),
  peerSilence: gauge(
    'countersign_peer_silent_seconds',
    'Time since the last message from the peer. Leader only.',
    ['peer'],
  ),
  peerState: gauge(
    'countersign_peer_state',
    '1 for the replication mode of the peer: probe, replicate or snapshot. Leader only.',
    ['peer', 'state'],
  ),
  peerMatch: gauge(
    'countersign_peer_match_index',
    'Last index that the peer has acknowledged. Leader only.',
    ['peer'],
  ),
  peerNext: gauge('countersign_peer_next_index', 'Next index to send to the peer. Leader only.', [
    'peer',
  ]),
  peerCatchUpRounds: gauge(
    'countersign_peer_catch_up_rounds',
    'Catch-up rounds of a learner that waits for promotion. Leader only.',
    ['peer'],
  ),
  peerInflightMessages: gauge(
    'countersign_peer_inflight_messages',
    'Append messages that the peer has not acknowledged. Leader only.',
    ['peer'],
  ),
  peerInflightBytes: gauge(
    'countersign_peer_inflight_bytes',
    'Bytes sent to the peer and not acknowledged. Leader only.',
    ['peer'],
  ),

  signalValue: gauge('countersign_signal_value', 'Latest sample of a signal on this node.', [
    'signal',
    'source',
  ]),
  signalAge: gauge('countersign_signal_age_seconds', 'Age of that sample.', ['signal', 'source']),
  signalFresh: gauge(
    'countersign_signal_fresh',
    '1 while the source delivers samples, 0 after three intervals without one.',
    ['signal', 'source'],
  ),
  signalFailing: gauge(
    'countersign_signal_failing',
    '1 while no source of a critical signal delivers samples to this node. Treat it as a failure.',
    ['signal'],
  ),

  signalBad: gauge(
    'countersign_signal_bad',
    '1 while the detector of this node sees a bad signal that can trigger a rollback.',
    ['signal', 'blamed'],
  ),
  statementsSigned: counter(
    'countersign_detector_statements_total',
    'Statements signed by the detector of this node that blame a change.',
  ),
  noticesWaiting: gauge(
    'countersign_notices_waiting',
    'Notifications not yet delivered to the webhook. Leader only.',
    ['webhook'],
  ),
  noticesTaken: counter(
    'countersign_notices_taken_total',
    'Notifications delivered to the webhook.',
    ['webhook'],
  ),
  noticesFailed: counter('countersign_notices_failed_total', 'Failed delivery attempts.', [
    'webhook',
  ]),
  noticesGivenUp: counter(
    'countersign_notices_given_up_total',
    'Notifications dropped because they could not be delivered within an hour.',
    ['webhook'],
  ),

  webhookGone: gauge(
    'countersign_webhook_gone',
    '1 when the webhook has answered HTTP 410. It gets nothing more until this node restarts.',
    ['webhook'],
  ),

  changes: gauge('countersign_changes', 'Changes by state.', ['state']),
  unratified: gauge(
    'countersign_unratified_emergencies',
    'Emergency changes that need ratification. `overdue`: the deadline has passed, and they could not be rolled back.',
    ['state'],
  ),
  blockedByChecks: gauge(
    'countersign_changes_blocked_by_checks',
    'Approved changes that a check blocks. `pending`: it has no current result. If that lasts, its service may be away.',
    ['state'],
  ),
  units: gauge(
    'countersign_units',
    'Units that this node knows. `state` is one of well, refused, failing, reverted, silent, died, unknown or unreporting.',
    ['state'],
  ),
  unitStragglers: gauge(
    'countersign_unit_stragglers',
    'Reporting units that lack one of the latest 100 changes, or its rollback, although it has reached them.',
  ),
  reportsRefused: counter(
    'countersign_unit_reports_refused_total',
    'Reports of units that this node has refused, by error code.',
    ['code'],
  ),
  rollouts: gauge(
    'countersign_rollouts',
    'Staged rollouts in progress. `held`: the next stage is due, but something blocks it.',
    ['state'],
  ),
  featureLevel: gauge('countersign_feature_level', 'Feature level that the cluster has committed.'),
  logTime: gauge(
    'countersign_log_time_seconds',
    'Log time, the clock that the nodes agree on, as Unix time.',
  ),
  clockHeldBack: gauge(
    'countersign_clock_held_back_seconds',
    'Size of a forward jump of the system clock that the node ignores for now, or 0.',
  ),
  refusals: counter(
    'countersign_refusals_total',
    'Authenticated attempts that were refused and recorded.',
  ),
  noise: counter(
    'countersign_noise_total',
    'Forged entries: log entries that fail a check which their leader had to make. Includes acknowledged ones.',
  ),
  noiseUnacknowledged: gauge(
    'countersign_noise_unacknowledged',
    '1 while the log has a forged entry that people have not acknowledged. A leader may have been tampered with.',
  ),
  personLimited: counter(
    'countersign_person_limited_total',
    'Calls refused by the rate limit per person. `kind` is messages or reads.',
    ['kind'],
  ),
  appliedEntries: counter(
    'countersign_applied_entries_total',
    'Entries applied since the process started.',
  ),
  proposed: counter(
    'countersign_revisions_proposed_total',
    'Revisions proposed since the process started.',
  ),
  decided: counter('countersign_decisions_total', 'Decisions since the process started.', [
    'decision',
  ]),
  checked: counter(
    'countersign_check_results_total',
    'Results of checks since the process started.',
    ['outcome'],
  ),
  activated: counter(
    'countersign_activations_total',
    'Changes activated since the process started.',
  ),
  staged: counter(
    'countersign_stages_begun_total',
    'Rollout stages started, not counting the first of each change.',
  ),
  enteredState: counter(
    'countersign_changes_entered_total',
    'Changes that entered a state since the process started.',
    ['state'],
  ),
} as const satisfies Readonly<Record<string, MetricRow>>

export type MetricKey = keyof typeof metricCatalogue

/** The keys of the metrics of one type. Setting a metric of another type would silently do nothing. */
export type KeyOf<Type extends MetricRow['type']> = {
  [Key in MetricKey]: (typeof metricCatalogue)[Key]['type'] extends Type ? Key : never
}[MetricKey]
