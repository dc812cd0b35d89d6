/** All of Countersign's own metrics, and how each gets its value. docs/reference/metrics.md is generated from this list. */
import { performance } from 'node:perf_hooks'
import { maxOf } from '../../../base/lists.js'
import { commit } from '../../../base/version.js'
import { isBackupOverdue, weightOf } from '../../../domain/cluster-health/index.js'
import { shownCounts } from '../../../domain/changes/index.js'
import type { KnownReplica } from '../../../domain/rollouts/index.js'
import type {
  LatencyListener,
  NodeStatus,
  ResponseFacts,
  MetricFacts,
  WebhookFacts,
} from '../../node/ports/index.js'
import type { MachineEvent } from '../../../core/state-machine/index.js'
import type { BackupRecord, MaintenanceView, StandingView } from '../../../domain/queries/index.js'
import type { Callers } from '../access/index.js'
import type { NodeReports } from '../replicas/index.js'

/** What is gathered once for each scrape. */
export interface Scrape extends NodeStatus {
  readonly tickMs: number
  readonly longestIterationMs: number
  readonly logLinesLost: number
  readonly signals: readonly MetricFacts[]
  readonly response: ResponseFacts | undefined
  readonly webhooks: readonly WebhookFacts[]
  readonly limited: Callers['refused'] | undefined
  readonly units: NodeReports | undefined
  readonly maintenance: MaintenanceView | undefined
  readonly knownUnits: readonly KnownReplica[]
  /** These three are null if the node cannot read its state. */
  readonly blocked: { readonly failed: number; readonly pending: number } | null
  readonly stragglers: number | null
  readonly standing: readonly StandingView[] | null
}

/** True counts as 1. Null and undefined leave the sample out. */
type Value = number | boolean | null | undefined
export type OwnSample = readonly [Value, ...labelValues: string[]]

/** Where the values of a metric come from. */
interface Source {
  readonly labels: readonly string[]
  /** Returns the current values. For a counter they are totals that are kept elsewhere. */
  readonly read?: (scrape: Scrape) => readonly OwnSample[]
  /** Returns what one applied entry adds to a counter. */
  readonly count?: (events: readonly MachineEvent[]) => readonly OwnSample[]
  /** The latency that a histogram observes. */
  readonly stage?: Parameters<LatencyListener>[0]
}

export interface MetricRow extends Source {
  readonly type: 'gauge' | 'counter' | 'histogram'
  readonly help: string
}

const rowOfType =
  (type: MetricRow['type']) =>
  (help: string, source: Source | ((scrape: Scrape) => Value)): MetricRow => ({
    type,
    help,
    ...(typeof source === 'function' ? by([], (scrape) => [[source(scrape)]]) : source),
  })
const gauge = rowOfType('gauge')
const counter = rowOfType('counter')
const histogram = (help: string, stage: NonNullable<Source['stage']>): MetricRow => ({
  type: 'histogram',
  help,
  labels: [],
  stage,
})

const by = (labels: readonly string[], read: NonNullable<Source['read']>): Source => ({
  labels,
  read,
})

type Reader<Item> = (item: Item, scrape: Scrape) => Value

const perPeer = (read: Reader<Scrape['raft']['peers'][number]>): Source =>
  by(['peer'], (scrape) => scrape.raft.peers.map((peer) => [read(peer, scrape), peer.id]))

const perWitness = (read: Reader<Scrape['witnesses'][number]>): Source =>
  by(['witness'], (scrape) => scrape.witnesses.map((each) => [read(each, scrape), each.name]))

const perWebhook = (read: Reader<WebhookFacts>): Source =>
  by(['webhook'], (scrape) => scrape.webhooks.map((each) => [read(each, scrape), each.name]))

const perSchedule = (read: (record: BackupRecord, now: number) => Value): Source =>
  by(
    ['by'],
    ({ maintenance }) =>
      maintenance?.backups
        .filter(({ maxAgeMs }) => maxAgeMs > 0)
        .map((each) => [read(each, maintenance.now), each.person]) ?? [],
  )

const usedShare = (used = 0, free = 0): Value => (used + free === 0 ? null : used / (used + free))

const perSource = (read: Reader<MetricFacts['sources'][number]>): Source =>
  by(['signal', 'source'], (scrape) =>
    scrape.signals.flatMap(({ name, sources }) =>
      sources.map((each) => [read(each, scrape), name, each.id]),
    ),
  )

type EventOf<Kind> = MachineEvent & { readonly kind: Kind }

/** Counts the applied events of one kind. `labels` says how to read each label from an event. */
function events<Kind extends MachineEvent['kind']>(
  kind: Kind,
  labels: Readonly<Record<string, (event: EventOf<Kind>) => string>> = {},
): Source {
  const readers = Object.values(labels)
  return {
    labels: Object.keys(labels),
    count: (applied) =>
      applied
        .filter((event): event is EventOf<Kind> => event.kind === kind)
        .map((event) => [1, ...readers.map((read) => read(event))]),
  }
}

/** Counts the items in each state, also in those that no item has. */
function tally<Item>(
  states: readonly string[],
  items: Iterable<Item>,
  stateOf: (item: Item) => string,
): OwnSample[] {
  const counts = new Map(states.map((state) => [state, 0]))
  for (const item of items) counts.set(stateOf(item), (counts.get(stateOf(item)) ?? 0) + 1)
  return states.map((state) => [counts.get(state), state])
}

const seconds = (ms: number | null | undefined): Value => (ms == null ? null : ms / 1000)

/** The total since the process started, so that scrapers do not affect each other. */
export const loopBusySeconds = (): number => performance.eventLoopUtilization().active / 1000

function readCertificateEnds({ certificates }: Scrape): OwnSample[] {
  // While two CAs are trusted, only the later expiry matters.
  const ends = new Map<string, number>()
  for (const { name, endsAtMs } of certificates) {
    ends.set(name, Math.max(endsAtMs, ends.get(name) ?? 0))
  }
  return [...ends].map(([name, endsAtMs]) => [seconds(endsAtMs), name])
}

const callKinds = ['messages', 'reads'] as const
const checkStates = ['failed', 'pending'] as const
const peerStates = ['probe', 'replicate', 'snapshot']
const refusalReasons = ['notLeader', 'bytesWaiting', 'commandsWaiting'] as const
const roles = ['follower', 'preCandidate', 'candidate', 'leader']
const replicaStates = 'well refused failing reverted silent died unknown unreporting'.split(' ')

export const metricCatalogue = {
  countersign_build_info: gauge(
    'Always 1. The labels identify the build and the node.',
    by(['version', 'node', 'cluster', 'commit'], ({ version, nodeId, machine }) => [
      [1, version, nodeId, machine.clusterName, commit()],
    ]),
  ),
  countersign_ready: gauge(
    '1 when the node knows a leader and has caught up.',
    ({ ready }) => ready,
  ),
  countersign_loop_busy_seconds_total: counter(
    'Time the event loop was busy. A rate of 1 means that it is saturated.',
    loopBusySeconds,
  ),
  countersign_loop_longest_turn_seconds: gauge(
    'Longest iteration of the event loop in the last one to two minutes. For so long the node answered nobody. From 0.3 seconds on, a leader can be deposed.',
    ({ longestIterationMs }) => seconds(longestIterationMs),
  ),
  countersign_repairing: gauge(
    '1 while the node repairs its log from its peers. It then reports only the repair, `ready` and the load of the event loop.',
    () => 0,
  ),
  countersign_repair_rounds_total: counter(
    'Rounds in which peers were asked for damaged data.',
    () => 0,
  ),
  countersign_repair_missing_entries: gauge(
    'Entries that no peer could supply in the last repair round. Absent until a round has ended.',
    () => null,
  ),
  countersign_log_lines_lost_total: counter(
    'Log lines that could not be written: the disk is full, or nothing reads the output.',
    ({ logLinesLost }) => logLinesLost,
  ),
  countersign_watchers: gauge(
    'Clients that watch the configuration on this node.',
    ({ watchers }) => watchers,
  ),

  countersign_raft_role: gauge(
    '1 for the current role of the node, 0 for the others.',
    by(['role'], ({ raft }) => roles.map((role) => [raft.role === role, role])),
  ),
  countersign_raft_leader_known: gauge(
    '1 when a leader of this term is known.',
    ({ raft }) => raft.leader !== null,
  ),
  countersign_raft_term: gauge('Current term.', ({ raft }) => raft.term),
  countersign_raft_last_index: gauge('Last index of the log.', ({ raft }) => raft.lastIndex),
  countersign_raft_first_index: gauge(
    'First index still in the log.',
    ({ raft }) => raft.firstIndex,
  ),
  countersign_raft_log_entries: gauge('Entries still in the log.', ({ log }) => log.entries),
  countersign_raft_log_bytes: gauge('Payload bytes in the log.', ({ log }) => log.bytes),
  countersign_raft_oldest_log_age_seconds: gauge(
    'Minimum age of the log, from the first time entry (Tick) near its start. Absent without one.',
    ({ log }) => seconds(log.oldestAgeMs),
  ),
  countersign_audit_size: gauge(
    'Leaves in the audit log, up to the applied index. Absent without an audit log.',
    ({ audit }) => audit?.size,
  ),
  countersign_audit_flushed: gauge(
    'Audit log leaves that are durable on this disk.',
    ({ audit }) => audit?.flushed,
  ),
  countersign_audit_missing: gauge(
    'Audit log leaves that this node still has to fetch from its peers.',
    ({ audit }) => audit && (audit.missing === null ? 0 : audit.missing.to - audit.missing.from),
  ),
  countersign_audit_differing_nodes: gauge(
    'Nodes that have signed a different audit log from that of this node.',
    ({ audit }) => audit?.differing.length,
  ),
  countersign_audit_certified_size: gauge(
    'Leaves in the latest checkpoint that enough nodes have cosigned. Absent before the first.',
    ({ audit }) => audit?.certified?.size,
  ),
  countersign_audit_certified_age_seconds: gauge(
    'Time since the newest cosignature of that checkpoint. Absent before the first.',
    ({ audit }) => seconds(audit?.certified?.ageMs),
  ),
  countersign_witnessed_size: gauge(
    'Leaves in the last checkpoint that the witness cosigned for this node. Absent before the first.',
    perWitness(({ cosigned }) => cosigned?.size),
  ),
  countersign_witnessed_age_seconds: gauge(
    'Time since that cosignature, by the timestamp of the witness.',
    perWitness(({ cosigned }) => seconds(cosigned?.ageMs)),
  ),
  countersign_witness_alarm: gauge(
    '1 when the external witness has cosigned a history that this cluster does not have.',
    perWitness(({ alarm }) => alarm !== null),
  ),
  countersign_certificate_expires_seconds: gauge(
    'Expiry as Unix time, for `ca`, this node, and each peer as last seen.',
    by(['certificate'], readCertificateEnds),
  ),
  countersign_disk_stalled: gauge(
    '1 while a log write has been pending for longer than an election timeout.',
    ({ diskStalled }) => diskStalled,
  ),
  countersign_disk_used_ratio: gauge(
    'How full the file system of the data directory is, from 0 to 1. `resource` is `bytes` or `inodes`.',
    by(['resource'], ({ maintenance: { disk } = {} }) => [
      [usedShare(disk?.usedBytes, disk?.freeBytes), 'bytes'],
      [usedShare(disk?.usedInodes, disk?.freeInodes), 'inodes'],
    ]),
  ),
  countersign_backup_schedules: gauge(
    'People and services that run `backup --max-age`.',
    ({ maintenance }) => maintenance?.backups.filter(({ maxAgeMs }) => maxAgeMs > 0).length,
  ),
  countersign_backup_age_seconds: gauge(
    'Age of the last verified backup of a schedule. Absent before the first.',
    perSchedule(({ verifiedAt }, now) => (verifiedAt === 0 ? null : seconds(now - verifiedAt))),
  ),
  countersign_backup_overdue: gauge(
    '1 if a schedule has no verified backup within its `--max-age`.',
    perSchedule(isBackupOverdue),
  ),
  countersign_courier_trouble: gauge(
    '1 while the courier from a followed cluster is silent or stuck. Absent otherwise.',
    by(
      ['source', 'kind'],
      ({ maintenance }) =>
        maintenance?.warnings
          .filter(({ kind }) => kind === 'courier-silent' || kind === 'courier-stuck')
          .map(({ kind, subject }) => [1, subject, kind]) ?? [],
    ),
  ),
  countersign_raft_persist_seconds: histogram(
    'Time until a log write is durable on this disk.',
    'persist',
  ),
  countersign_raft_commit_seconds: histogram(
    'Time from appending an entry on this leader until it is committed and durable here.',
    'commit',
  ),
  countersign_raft_apply_seconds: histogram(
    'Time from committing an entry until it is applied.',
    'apply',
  ),
  countersign_snapshot_index: gauge(
    'Index of the newest snapshot, or 0.',
    ({ snapshot }) => snapshot.index,
  ),
  countersign_snapshot_bytes: gauge(
    'Size of the newest snapshot.',
    ({ snapshot }) => snapshot.bytes,
  ),
  countersign_snapshot_fetched_bytes: gauge(
    'Bytes received so far of the snapshot that is being fetched, or 0.',
    ({ snapshot }) => snapshot.fetching?.storedBytes ?? 0,
  ),
  countersign_snapshot_sent_bytes_total: counter(
    'Snapshot bytes sent to peers.',
    ({ snapshot }) => snapshot.sentBytes,
  ),
  countersign_last_restore_seconds: gauge(
    'Duration of the last restore from a snapshot. 0 before the first.',
    ({ snapshot }) => seconds(snapshot.lastRestoreMs ?? 0),
  ),
  countersign_raft_members: gauge(
    'Members in the active Raft configuration.',
    by(['role'], ({ members }) =>
      tally(['voter', 'outgoing', 'learner'], members, ({ role }) => role),
    ),
  ),
  countersign_removed: gauge(
    '1 when this node has been removed from the cluster.',
    ({ removed }) => removed,
  ),
  countersign_raft_durable_index: gauge(
    'Last index that is durable on this disk.',
    ({ raft }) => raft.durableIndex,
  ),
  countersign_raft_commit_index: gauge(
    'Last index known to be committed.',
    ({ raft }) => raft.commitIndex,
  ),
  countersign_raft_applied_index: gauge(
    'Last index that the state machine has applied.',
    ({ raft }) => raft.appliedIndex,
  ),
  countersign_raft_uncommitted_bytes: gauge(
    'Payload bytes that are not committed yet.',
    ({ raft }) => raft.uncommittedBytes,
  ),
  countersign_raft_pending_reads: gauge(
    'Linearizable reads that wait for a majority.',
    ({ raft }) => raft.pendingReads,
  ),
  countersign_raft_elections_started_total: counter(
    'Elections that this node started.',
    ({ raft }) => raft.counters.electionsStarted,
  ),
  countersign_raft_elections_won_total: counter(
    'Elections that this node won.',
    ({ raft }) => raft.counters.electionsWon,
  ),
  countersign_raft_elections_lost_total: counter(
    'Elections that this node started and did not win.',
    ({ raft }) => raft.counters.electionsLost,
  ),
  countersign_raft_pre_votes_refused_total: counter(
    'Pre-votes that this node refused.',
    ({ raft }) => raft.counters.preVotesRefused,
  ),
  countersign_raft_proposals_refused_total: counter(
    'Commands not appended because this node was not the leader, or too many bytes or commands were waiting.',
    by(['reason'], ({ proposalsRefused }) =>
      refusalReasons.map((reason) => [proposalsRefused[reason], reason]),
    ),
  ),

  countersign_raft_election_timeout_seconds: gauge(
    'Current shortest election timeout. It adapts to what the node measures.',
    ({ raft, tickMs }) => seconds(raft.timing.electionTicksMin * tickMs),
  ),
  countersign_node_symptom: gauge(
    '1 for each symptom that this node sees in a member: flapping, paused, silent, slow-disk, slow-link.',
    by(['peer', 'symptom'], ({ health }) =>
      health.flatMap(({ node, symptoms }) => symptoms.map((each) => [1, node, each])),
    ),
  ),
  countersign_node_isolated: gauge(
    '1 for each isolated member. It still votes and stores, but serves no clients.',
    by(['peer'], ({ isolated }) => isolated.map((node) => [1, node])),
  ),
  countersign_peer_clock_offset_seconds: gauge(
    'How far the clock of each node, including this one, is ahead of the majority. Relative to this node while no majority agrees.',
    by(['peer'], ({ clocks }) =>
      clocks.clocks.map(({ node, aheadMs }) => [seconds(aheadMs), node]),
    ),
  ),
  countersign_member_set_back: gauge(
    '1 for each member that runs on an older copy of its disk, until it is replaced.',
    by(['peer'], ({ setBack }) => setBack.map(({ node }) => [1, node])),
  ),
  countersign_node_copied: gauge(
    '1 for each node that runs twice because its folder or machine was copied.',
    by(['peer'], ({ copies }) => copies.map(({ node }) => [1, node])),
  ),
  countersign_handovers_total: counter(
    'Times this node, as an unhealthy, far or isolated leader, asked another node to take over.',
    ({ handovers }) => handovers,
  ),

  countersign_peer_connected: gauge(
    '1 while this node is connected to the peer.',
    by(['peer'], ({ links }) => links.map(({ id, connected }) => [connected, id])),
  ),
  countersign_peer_lag_entries: gauge(
    'Entries that the peer has not acknowledged. Leader only.',
    perPeer(({ matchIndex }, { raft }) => Math.max(0, raft.lastIndex - matchIndex)),
  ),
  countersign_peer_silent_seconds: gauge(
    'Time since the last message from the peer. Leader only.',
    perPeer(({ silentTicks }, { tickMs }) => seconds(silentTicks * tickMs)),
  ),
  countersign_peer_state: gauge(
    '1 for the replication mode of the peer: probe, replicate or snapshot. Leader only.',
    by(['peer', 'state'], ({ raft }) =>
      raft.peers.flatMap(({ id, state }) => peerStates.map((each) => [state === each, id, each])),
    ),
  ),
  countersign_peer_match_index: gauge(
    'Last index that the peer has acknowledged. Leader only.',
    perPeer(({ matchIndex }) => matchIndex),
  ),
  countersign_peer_next_index: gauge(
    'Next index to send to the peer. Leader only.',
    perPeer(({ nextIndex }) => nextIndex),
  ),
  countersign_peer_catch_up_rounds: gauge(
    'Catch-up rounds of a learner that waits for promotion. Leader only.',
    perPeer(({ catchUp }) => catchUp?.rounds),
  ),
  countersign_peer_inflight_messages: gauge(
    'Append messages that the peer has not acknowledged. Leader only.',
    perPeer(({ inflightMessages }) => inflightMessages),
  ),
  countersign_peer_inflight_bytes: gauge(
    'Bytes sent to the peer and not acknowledged. Leader only.',
    perPeer(({ inflightBytes }) => inflightBytes),
  ),

  countersign_signal_value: gauge(
    'Latest sample of a metric on this node.',
    perSource(({ last }) => last?.value),
  ),
  countersign_signal_age_seconds: gauge(
    'Age of that sample.',
    perSource(({ ageMs }) => seconds(ageMs)),
  ),
  countersign_signal_fresh: gauge(
    '1 while the source delivers samples, 0 after three intervals without one.',
    perSource(({ state }) => state === 'fresh'),
  ),
  countersign_signal_failing: gauge(
    '1 while no source of a critical metric delivers samples to this node. Treat it as a failure.',
    by(['signal'], ({ signals }) => signals.map(({ name, failing }) => [failing, name])),
  ),

  countersign_signal_bad: gauge(
    '1 while the detector of this node sees a bad metric that can trigger a rollback.',
    by(
      ['signal', 'blamed'],
      ({ response }) =>
        response?.bad.map(({ signal, changeId }) => [1, signal, changeId ?? 'nobody']) ?? [],
    ),
  ),
  countersign_detector_statements_total: counter(
    'Statements signed by the detector of this node that blame a change.',
    ({ response }) => response?.signed,
  ),
  countersign_notices_waiting: gauge(
    'Notifications not yet delivered to the webhook. Leader only.',
    perWebhook(({ waiting }, { raft }) => (raft.role === 'leader' ? waiting : null)),
  ),
  countersign_notices_taken_total: counter(
    'Notifications delivered to the webhook.',
    perWebhook(({ taken }) => taken),
  ),
  countersign_notices_failed_total: counter(
    'Failed delivery attempts.',
    perWebhook(({ failed }) => failed),
  ),
  countersign_notices_given_up_total: counter(
    'Notifications dropped because they could not be delivered within an hour.',
    perWebhook(({ givenUp }) => givenUp),
  ),

  countersign_webhook_gone: gauge(
    '1 when the webhook has answered HTTP 410. It gets nothing more until this node restarts.',
    perWebhook(({ isGone }) => isGone),
  ),

  countersign_changes: gauge(
    'Changes by state. A temporary change whose end has restored values counts as `ENDED`, not as `ROLLED_BACK`.',
    by(['state'], ({ machine }) =>
      Object.entries(shownCounts(machine)).map(([state, count]) => [count, state]),
    ),
  ),
  countersign_unratified_emergencies: gauge(
    'Emergency changes that need ratification. `overdue`: the deadline has passed, and they could not be rolled back.',
    by(['state'], ({ machine }) =>
      tally(['open', 'overdue'], machine.unratified, ({ state }) => state),
    ),
  ),
  countersign_standing_approval_expiry_timestamp_seconds: gauge(
    'When each standing approval expires. `state` is one of in-force, used-up, frozen, suspended, expired, restored or quorum-lost.',
    by(['name', 'state'], ({ standing }) =>
      (standing ?? [])
        .filter(({ state }) => state !== 'ended')
        .map(({ name, state, document }) => [document.until / 1000, name, state]),
    ),
  ),
  countersign_changes_blocked_by_checks: gauge(
    'Approved changes that a check blocks. `pending`: it has no current result, or its trial cannot tell. If that lasts, its service may be away.',
    by(['state'], ({ blocked }) => checkStates.map((state) => [blocked?.[state], state])),
  ),
  countersign_units: gauge(
    'Replicas that this node knows. `state` is one of well, refused, failing, reverted, silent, died, unknown or unreporting.',
    by(['state'], ({ knownUnits }) =>
      tally(replicaStates, knownUnits, ({ presence, problem }) =>
        presence === 'reporting' ? (problem?.kind ?? 'well') : presence,
      ),
    ),
  ),
  countersign_unit_stragglers: gauge(
    'Reporting replicas that lack one of the latest 100 changes, or its rollback, although it has reached them.',
    ({ stragglers }) => stragglers,
  ),
  countersign_incident_age_seconds: gauge(
    'Time since the first harm of the oldest incident that `status` names. 0 if it names none.',
    ({ units }) =>
      maxOf([0, ...(units?.incidents.ongoing ?? []).map(({ since }) => Date.now() - since)]) / 1000,
  ),
  countersign_readers_named: gauge(
    'Services and edges that the verdict names. `weight` is fault if they cannot follow, or suspicion if that rests on anonymous calls.',
    by(['weight'], ({ units }) => tally(['fault', 'suspicion'], units?.readers() ?? [], weightOf)),
  ),
  countersign_unit_reports_refused_total: counter(
    'Reports of replicas that this node has refused, by error code.',
    by(['code'], ({ units }) =>
      [...(units?.intake.refused ?? [])].map(([code, count]) => [count, code]),
    ),
  ),
  countersign_rollouts: gauge(
    'Staged rollouts in progress. `held`: the next stage is due, but something blocks it.',
    by(['state'], ({ machine }) =>
      tally(['running', 'held', 'paused'], machine.rollouts, ({ state }) => state),
    ),
  ),
  countersign_feature_level: gauge(
    'Feature level that the cluster has committed.',
    ({ machine }) => machine.featureLevel,
  ),
  countersign_log_time_seconds: gauge(
    'Log time, the clock that the nodes agree on, as Unix time.',
    ({ machine }) => seconds(machine.logTime),
  ),
  countersign_clock_held_back_seconds: gauge(
    'Size of a forward jump of the system clock that the node ignores for now, or 0.',
    ({ clock }) => seconds(clock.wallAheadMs),
  ),
  countersign_refusals_total: counter(
    'Authenticated attempts that were refused and recorded.',
    ({ machine }) => machine.refusals,
  ),
  countersign_noise_total: counter(
    'Forged entries: log entries that fail a check which their leader had to make. Includes acknowledged ones.',
    ({ machine }) => machine.noise,
  ),
  countersign_noise_unacknowledged: gauge(
    '1 while the log has a forged entry that people have not acknowledged. A leader may have been tampered with.',
    ({ machine }) => machine.noise > 0 && !machine.noiseAcknowledged,
  ),
  countersign_person_limited_total: counter(
    'Calls refused by the rate limit per person. `kind` is messages or reads.',
    by(['kind'], ({ limited }) => callKinds.map((kind) => [limited?.[kind] ?? 0, kind])),
  ),
  countersign_applied_entries_total: counter('Entries applied.', {
    labels: [],
    count: () => [[1]],
  }),
  countersign_revisions_proposed_total: counter('Revisions proposed.', events('proposed')),
  countersign_decisions_total: counter(
    'Decisions on changes.',
    events('decided', { decision: ({ decision }) => decision }),
  ),
  countersign_check_results_total: counter(
    'Results of checks and trials. Only a trial can be `inconclusive`.',
    events('checked', { outcome: ({ outcome }) => outcome }),
  ),
  countersign_activations_total: counter('Changes activated.', events('activated')),
  countersign_standing_uses_total: counter('Changes activated under a standing approval.', {
    labels: [],
    count: (applied) =>
      applied
        .filter((event) => event.kind === 'activated' && event.activation.standing !== undefined)
        .map(() => [1]),
  }),
  countersign_temporary_ends_total: counter(
    'Temporary changes that ended. `outcome` is kept if an earlier value could not return, or else ok.',
    events('ended', { outcome: ({ kept }) => (kept === undefined ? 'ok' : 'kept') }),
  ),
  countersign_stages_begun_total: counter(
    'Rollout stages started, not counting the first of each change.',
    events('staged'),
  ),
  countersign_changes_entered_total: counter(
    'Changes that entered a state.',
    events('stateChanged', { state: ({ to, code }) => (code === 'ENDED' ? code : to) }),
  ),
}

export type MetricName = keyof typeof metricCatalogue
