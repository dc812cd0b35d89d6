/**
 * The state machine calls a stage held once its time is over. Only a detector knows that this time has begun again, as
 * after a restart of healthy replicas. People are shown such a stage as running until the later time, and are not asked to
 * waive its reports.
 */
import type { Hex16, Ms } from '../../../core/approval/index.js'
import type { ConfigReads, NodePort } from '../../node/ports/index.js'
import type { RolloutSummary } from '../../../domain/queries/index.js'

interface Expectations {
  readonly passesAt: (changeId: Hex16) => Ms | undefined
  readonly wallMs: () => Ms
}

/** After the expected time, the replicas must report once more, and a majority of the nodes must agree. */
const graceMs = 60_000
/** Replicas take a change a little after its stage begins. That is no reason for each node to show a time of its own. */
const usualDelayMs = 30_000

export function withExpectedStages(reads: ConfigReads, expectations: Expectations): ConfigReads {
  const expectedAt = (changeId: Hex16): Ms | undefined => {
    const at = expectations.passesAt(changeId)
    if (at === undefined || expectations.wallMs() > at + graceMs) return undefined
    return reads.delivered(changeId)?.wants.includes('pass') === true ? Math.ceil(at) : undefined
  }
  const shown = <T extends RolloutSummary & { readonly until?: Ms }>(
    changeId: Hex16,
    rollout: T,
  ): T => {
    const isHeld = rollout.state === 'held'
    const until = isHeld || rollout.state === 'running' ? expectedAt(changeId) : undefined
    if (until === undefined) return rollout
    if (!isHeld && until <= (rollout.until ?? Infinity) + usualDelayMs) return rollout
    return { ...rollout, state: 'running', ...('until' in rollout && { until }) }
  }
  const inChange = <T extends { changeId: Hex16; rollout?: RolloutSummary }>(change: T): T =>
    change.rollout === undefined
      ? change
      : { ...change, rollout: shown(change.changeId, change.rollout) }
  return {
    ...reads,
    change(...query) {
      const change = reads.change(...query)
      return change && inChange(change)
    },
    changes: (filter) => reads.changes(filter).map(inChange),
    rolloutWaits: (changeId) =>
      reads
        .rolloutWaits(changeId)
        .filter(({ needs }) => needs !== 'waiver' || expectedAt(changeId) === undefined),
    status() {
      const status = reads.status()
      return { ...status, rollouts: status.rollouts.map((one) => shown(one.changeId, one)) }
    },
  }
}

/** Returns the node as its ports show it. `reads` are those that the node gives to its queries. */
export function showingExpectedStages(
  node: NodePort,
  reads: ConfigReads,
  expectations: Expectations,
): NodePort {
  const expected = withExpectedStages(reads, expectations)
  const { present, versions, removal, audit } = node
  return {
    present,
    versions,
    removal,
    audit,
    refuseClients: node.refuseClients.bind(node),
    submit: node.submit.bind(node),
    watch: node.watch.bind(node),
    onApplied: node.onApplied.bind(node),
    onLatency: node.onLatency.bind(node),
    receipt: node.receipt.bind(node),
    previewRisk: node.previewRisk.bind(node),
    leaderSilent: node.leaderSilent.bind(node),
    read: (consistency, query) => node.read(consistency, () => query(expected)),
    status() {
      const status = node.status()
      if (status.machine.rollouts.length === 0) return status
      return { ...status, machine: { ...status.machine, rollouts: expected.status().rollouts } }
    },
  }
}
