/** Whether the cluster works, and if not, why. It names no title, path or value, so every reader may see it. */
import { noiseAcknowledgedPath } from '../../core/approval/index.js'
import { lengthText } from '../../base/time-text.js'
import type { ReaderFinding, StatusView } from '../queries/index.js'
import type { LastBackup } from './backup-verdict.js'
import { findShortage } from './disk-verdict.js'
import { evaluateMaintenance } from './maintenance-verdict.js'
import { describeIncident, ongoingIncidentsIn } from './ongoing-incidents.js'
import { plainWords, raiseCommand, supportedLevel } from '../wording/index.js'
import { evaluateProtection, majorityOf, type CanLose } from './protection-verdict.js'
import { describeReaders, type HealthReason } from './reader-verdict.js'

export interface ClusterVerdict {
  /** `unavailable` means that no change can be made through the nodes that were asked. */
  readonly state: 'healthy' | 'degraded' | 'unavailable'
  readonly summary: string
  /** The most serious first. */
  readonly reasons: readonly HealthReason[]
  /** What does not change the state: incidents, early warnings, and stopped readers without a key. Absent if there is nothing. */
  readonly notes?: readonly HealthReason[]
  /** Absent if the state is `unavailable`. */
  readonly canLose?: CanLose
  /** Null if none was reported. Absent if no node that answered keeps a record of backups. */
  readonly lastBackup?: LastBackup | null
}

const reason = (kind: string, text: string, detail: string): HealthReason => ({
  kind,
  text,
  detail,
})

/** `answers` has one item for each node that was asked: null if it gave none. A node passes only its own status. */
export function evaluateCluster(answers: readonly (StatusView | null)[]): ClusterVerdict {
  const answered = answers.flatMap((status) => status ?? [])
  const known = answered.filter(({ removed }) => !removed).sort(bestInformedFirst)
  const [view] = known
  if (view === undefined) return unavailable(noMember(answered))
  const { voters, leaderId } = view
  const members = [...new Set([...voters, ...view.members.map(({ nodeId }) => nodeId)])]
  // A node that was not asked may be running.
  const someFailed = answers.includes(null) && answers.length >= members.length
  const isSilent = (id: string): boolean => someFailed && known.every(({ nodeId }) => nodeId !== id)
  const away = members.filter((id) => view.away.includes(id) || isSilent(id))
  const up = voters.filter((id) => !away.includes(id)).length
  const outage = findOutage(view, leaderId === null ? away : view.away, members)
  const readers = describeReaders(known.flatMap(readersOf))
  const { concerns: upkeep, ...backup } = evaluateMaintenance(known)
  const { concerns: lacks, canLose } = evaluateProtection(known, {
    up: members.filter((id) => !away.includes(id)),
    voters,
  })
  const concerns = [...upkeep, ...lacks]
  const found = [
    ...findDamage(view, known),
    ...known.flatMap(({ badSignals }) => badSignals.map(badMetric)),
    ...(outage === null && away.length > 0 ? [noContact(away, up, voters.length)] : []),
    ...findNodeTroubles(view, known, away),
    ...known
      .filter(({ nodeId, ready }) => outage === null && !ready && members.includes(nodeId))
      .filter(({ nodeId }) => !view.isolated.includes(nodeId) && !away.includes(nodeId))
      .map(({ nodeId }) =>
        reason('not-ready', `${nodeId} is not ready.`, 'It is still catching up.'),
      ),
    ...concerns.filter(({ isFault }) => isFault),
    ...readers.fault,
  ]
  const reasons = distinct(found)
  // A service's trouble fails no check of the cluster: that could stop the pipeline which brings its fix.
  const incidents = ongoingIncidentsIn(known).map(describeIncident)
  if (outage !== null)
    return {
      ...unavailable(outage, reasons),
      ...(incidents.length > 0 && { notes: incidents }),
      ...backup,
    }
  const leads = `${leaderId ?? ''} leads, ${up} of ${voters.length} ${voters.length === 1 ? 'node' : 'nodes'}.`
  const warnings = distinct([...findLowLevel(view), ...concerns.filter(({ isFault }) => !isFault)])
  const notes = [...incidents, ...warnings, ...readers.suspicion]
  const [caveat] = [
    ...incidents.map(() => 'an incident is not over.'),
    ...warnings.map(({ text }) => text.charAt(0).toLowerCase() + text.slice(1)),
    // Anybody can act like a stopped reader. That fails no check, and puts no stranger's words into the first line.
    ...readers.suspicion.map(() => 'a reader seems unable to follow.'),
  ]
  const working = caveat === undefined ? 'Healthy.' : `The nodes work, but ${caveat}`
  const summary = `${reasons[0]?.text ?? working} ${leads}`
  return {
    state: reasons.length === 0 ? 'healthy' : 'degraded',
    summary,
    reasons,
    ...(notes.length > 0 && { notes }),
    canLose,
    ...backup,
  }
}

/** It fails no check, because that could stop the pipeline which proposes the raise. */
function findLowLevel({ featureLevel }: StatusView): readonly HealthReason[] {
  if (featureLevel >= supportedLevel) return []
  const text = `Weaker rules hold at feature level ${featureLevel}.`
  return [reason('feature-level', text, `Upgrade all nodes, and raise it: ${raiseCommand}`)]
}

/** Several nodes report the same trouble. */
function distinct(found: readonly HealthReason[]): readonly HealthReason[] {
  return found
    .filter((one, at) => found.findIndex(({ text }) => text === one.text) === at)
    .map(({ kind, text, detail }) => reason(kind, text, detail))
}

/** An edge does not know whether its cluster is an example, where a full disk matters less. */
function readersOf({ readers = [], maintenance }: StatusView): readonly ReaderFinding[] {
  return readers.filter(
    ({ kind, disk }) =>
      kind !== 'disk-full' || findShortage(disk, maintenance?.isExample) !== undefined,
  )
}

function unavailable(why: HealthReason, others: readonly HealthReason[] = []): ClusterVerdict {
  return { state: 'unavailable', summary: why.text, reasons: [why, ...others] }
}

/** The leader of the latest term knows most. Without one, it is the node with the newest state. */
function bestInformedFirst(a: StatusView, b: StatusView): number {
  const rank = ({ leaderId, role, term }: StatusView): number =>
    leaderId === null ? 0 : 2 * term + Number(role === 'leader')
  return rank(b) - rank(a) || b.appliedIndex - a.appliedIndex || a.away.length - b.away.length
}

function noMember([removed]: readonly StatusView[]): HealthReason {
  if (removed === undefined) return reason('no-contact', 'No node answers.', 'Start the nodes.')
  const text = `${removed.nodeId} was removed from the cluster.`
  return reason('removed', text, 'Stop it, and use another node.')
}

function findOutage(
  view: StatusView,
  away: readonly string[],
  members: readonly string[],
): HealthReason | null {
  const { nodeId, leaderId, voters } = view
  // A follower needs only its leader.
  if (leaderId !== null && leaderId !== nodeId && !away.includes(leaderId)) return null
  if (leaderId === null && !members.includes(nodeId)) {
    const detail = 'It waits for the change that adds it, and for a leader to reach it.'
    return reason('joining', `${nodeId} is not a member yet.`, detail)
  }
  const missing = voters.filter((id) => away.includes(id))
  const up = voters.length - missing.length
  const needed = majorityOf(voters.length)
  if (up < needed) {
    const text = `No majority: ${up} of ${voters.length} nodes in contact, ${needed} needed.`
    const which =
      needed - up === 1 ? missing.join(' or ') : `${needed - up} of ${missing.join(', ')}`
    return reason('no-majority', text, `Bring back ${which}.`)
  }
  const detail = 'If this lasts, see docs/operating/runbook.md#no-leader'
  return leaderId === null
    ? reason('no-leader', 'No leader: changes wait for an election.', detail)
    : null
}

function noContact(away: readonly string[], up: number, voters: number): HealthReason {
  const risk = up < voters && up <= majorityOf(voters) ? '; one more failure stops all changes' : ''
  const detail =
    'Start what is down, or check the network. Replace a node that is lost for good: docs/operating/install.md#add-replace-or-remove-a-node'
  return reason('no-contact', `No contact with ${away.join(', ')}${risk}.`, detail)
}

function badMetric({ name, state }: StatusView['badSignals'][number]): HealthReason {
  return reason('bad-signal', `${name} ${state}.`, `See \`countersign signal show ${name}\`.`)
}

function* findDamage(view: StatusView, known: readonly StatusView[]): Generator<HealthReason> {
  const keep = 'Delete nothing. See docs/operating/runbook.md#a-node-has-diverged'
  if (compareStates(known) === 'differs') {
    yield reason('diverged', 'Nodes at the same index have different states.', keep)
  }
  for (const id of known.flatMap(({ auditLog }) => auditLog?.differing ?? [])) {
    const detail = `Either it was altered, or the others run on older copies of their disks. ${keep}`
    yield reason('diverged', `${id} has a different audit log (DIVERGED).`, detail)
  }
  // The leader is the suspect, so its own word is not enough.
  const forged = known.find(({ noise, noiseAcknowledged }) => noise > 0 && !noiseAcknowledged)
  if (forged !== undefined) {
    const next = `Once you know why: countersign propose --set ${noiseAcknowledgedPath}=${forged.lastNoiseIndex} --title WHY`
    const detail = `They had no effect, but a leader may have been tampered with (docs/operating/runbook.md#forged-entries-in-the-log). ${next}`
    yield reason('forged-entries', 'The log has forged entries.', detail)
  }
  const setBack = new Set(known.flatMap((status) => status.setBack.map(({ nodeId }) => nodeId)))
  const ids = [...setBack].sort((a, b) => (a < b ? -1 : 1))
  yield* adviseOnOlderDisks(ids, view.voters)
  for (const { nodeId, address } of known.flatMap(({ copies }) => copies)) {
    const detail = `One is at ${address}. Its folder or machine was copied. Keep one, and add the other as a new node.`
    yield reason('copied', `Two processes run as ${nodeId} (NODE_COPIED).`, detail)
  }
}

/** Replacing a minority loses nothing. Else the others may hold the only good copy. */
function adviseOnOlderDisks(
  ids: readonly string[],
  voters: readonly string[],
): readonly HealthReason[] {
  const others = voters.filter((id) => !ids.includes(id))
  if (others.length * 2 >= voters.length) {
    return ids.map((id) => {
      const detail = `It has lost entries (MEMBER_SET_BACK). Replace it, then stop it: countersign node replace ${id} --with NEW-ID --as YOU`
      return reason('set-back', `${id} runs on an older copy of its disk.`, detail)
    })
  }
  const detail =
    `Confirmed changes may be lost (MEMBER_SET_BACK). Only ${others.join(', ') || 'a backup'} may still have them. ` +
    'One node can claim this falsely. Delete and replace nothing yet. See docs/operating/runbook.md#two-histories'
  return [reason('set-back', `A majority was set back to older disks: ${ids.join(', ')}.`, detail)]
}

function* findNodeTroubles(
  view: StatusView,
  known: readonly StatusView[],
  away: readonly string[],
): Generator<HealthReason> {
  const { timeHeldBack, clockProblem, wallTime } = view
  for (const { nodeId } of known.filter(({ diskStalled }) => diskStalled)) {
    yield reason('disk-stalled', `The disk of ${nodeId} has stalled.`, 'Check its volume.')
  }
  for (const id of view.isolated) {
    const detail = 'It serves no clients. See `countersign autopilot show`.'
    yield reason('isolated', `${id} is isolated.`, detail)
  }
  for (const { nodeId, symptoms, since, why } of view.health) {
    if (symptoms.length === 0 || away.includes(nodeId)) continue
    const lasts = lengthText(Math.max(1, Math.round(((wallTime ?? since) - since) / 1000)))
    const next = nodeId === view.leaderId ? ' It leads, and will hand over to a healthy node.' : ''
    const detail = `For ${lasts} (${symptoms.join(', ')}): ${why}.${next}`
    yield reason('unhealthy', `${nodeId} is unhealthy.`, detail)
  }
  // A node that has moved knows only its old address, but the peers that it dials see the new one.
  const moved = known.flatMap(({ misplaced }) => misplaced)
  for (const { nodeId, address } of moved) {
    const to = moved.find((one) => one.nodeId === nodeId && one.from !== null)?.from ?? 'HOST'
    const detail = `If it has moved: countersign node move ${nodeId} --to ${to}`
    yield reason('misplaced', `${nodeId} is not reachable at ${address}.`, detail)
  }
  if (timeHeldBack !== null)
    yield reason('log-time', 'Log time has stopped.', plainWords(timeHeldBack))
  if (clockProblem !== null) yield reason('clock', 'A clock is wrong.', clockProblem)
  for (const { nodeId, certificates } of known) {
    for (const { name, problem } of certificates) {
      // A node's report about its own certificate overrides what its peers have seen.
      if (problem === null || (name !== nodeId && known.some((one) => one.nodeId === name)))
        continue
      yield reason('certificate', `The certificate of ${name} needs attention.`, problem)
    }
  }
}

/** Nodes at an equal applied index must hold an equal state. */
export function compareStates(
  known: readonly StatusView[],
): 'agrees' | 'differs' | 'not comparable' {
  const digests = new Map(known.map(({ appliedIndex, stateDigest }) => [appliedIndex, stateDigest]))
  if (known.some((one) => digests.get(one.appliedIndex) !== one.stateDigest)) return 'differs'
  return digests.size < known.length ? 'agrees' : 'not comparable'
}

/** False if the state is `healthy` in spite of an incident, a warning, or a stopped reader that is not known by its key. */
export const isFullyHealthy = ({ state, notes = [] }: ClusterVerdict): boolean =>
  state === 'healthy' && notes.length === 0
