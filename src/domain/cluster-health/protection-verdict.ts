/** The part of the verdict about what a node lacks, and about how many more nodes the cluster can lose. */
import { groupedBy } from '../../base/grouped-by.js'
import { minOf } from '../../base/lists.js'
import { counted, firstFew } from '../../base/wording.js'
import type {
  DetectorState,
  GivenSetting,
  NodeProtection,
  ProtectionView,
  StatusView,
} from '../queries/index.js'
import type { Concern } from './reader-verdict.js'

/** How many more voters can be lost, whichever they are, without stopping each of these. */
export interface CanLose {
  readonly changes: number
  /** Null if the nodes roll nothing back now. Absent if a node has not said whether its detector works. */
  readonly rollback?: number | null
}

interface Contact {
  /** The members that are in contact. */
  readonly up: readonly string[]
  readonly voters: readonly string[]
}

interface ProtectionVerdict {
  readonly concerns: readonly Concern[]
  readonly canLose: CanLose
}

export const majorityOf = (voters: number): number => Math.floor(voters / 2) + 1

export const spareVoters = (up: number, voters: number): number =>
  Math.max(0, up - majorityOf(voters))

/** `known` begins with the best informed node. */
export function evaluateProtection(
  known: readonly StatusView[],
  { up, voters }: Contact,
): ProtectionVerdict {
  const voting = voters.filter((id) => up.includes(id))
  const changes = spareVoters(voting.length, voters.length)
  const views = known.flatMap(({ maintenance }) => maintenance?.protection ?? [])
  const [view] = views
  if (view === undefined) return { concerns: [], canLose: { changes } }
  const nodes = up.flatMap((id) => {
    // A node's own word overrides what the others have heard from it.
    const own = known.find(({ nodeId }) => nodeId === id)?.maintenance?.protection
    const said = (own ? [own] : views).flatMap((one) => one.nodes)
    return said.find(({ nodeId }) => nodeId === id) ?? []
  })
  const concerns = nodes.flatMap((node) => [
    ...findDetectorLack(node, nodes, view),
    ...findAnalyserLack(node, nodes),
    ...findLackedSettings(node, nodes),
  ])
  if (view.isAutomationOff) {
    const detail = 'To turn it on: countersign propose --set /sys/cluster/automation=on'
    const off = { kind: 'no-rollback', text: 'Automatic rollback is off.', detail, isFault: false }
    return { concerns: [...concerns, off], canLose: { changes, rollback: null } }
  }
  if (view.rollbackNeeds.length === 0) return { concerns, canLose: { changes, rollback: null } }
  if (voting.some((id) => nodes.every(({ nodeId }) => nodeId !== id)))
    return { concerns, canLose: { changes } }
  const acting = nodes
    .filter(({ nodeId, detector }) => detector === 'acts' && voters.includes(nodeId))
    .map(({ nodeId }) => nodeId)
  const spare = minOf(
    view.rollbackNeeds.map(
      (need) => acting.filter((id) => need.nodes.includes(id)).length - need.count,
    ),
  )
  // A rollback is a write too.
  if (spare >= 0) return { concerns, canLose: { changes, rollback: Math.min(spare, changes) } }
  return { concerns: [...concerns, tooFewDetectors], canLose: { changes, rollback: null } }
}

export function canLoseText({ changes, rollback }: CanLose): string {
  const first = `Can lose ${counted(changes, 'more node')} and still make changes`
  if (rollback === undefined) return `${first}.`
  return rollback === null
    ? `${first}. The nodes roll nothing back automatically.`
    : `${first}, and ${rollback} and still roll back automatically.`
}

const runbook = (entry: string): string => `See docs/operating/runbook.md#${entry}`
const aboutKeys = runbook('a-node-lacks-its-detector')

/** It is no fault by itself: a cluster of one node is always like that, and any other cause is named. */
const tooFewDetectors: Concern = {
  kind: 'no-rollback',
  text: 'Too few detectors work for an automatic rollback.',
  detail: `A rule needs more of them to agree, so a person must undo a bad change. ${aboutKeys}`,
  isFault: false,
}

const detectorFaults: Readonly<Record<DetectorState, string>> = {
  'no-key': 'It has no detector.key.pem.',
  unregistered: 'Its key is not registered for this node, or not active.',
  watches: 'Its response.mode is watch.',
  acts: 'It is in no group that a rule lets roll back.',
}

function findDetectorLack(
  { nodeId, detector }: NodeProtection,
  all: readonly NodeProtection[],
  { rollbackNeeds }: ProtectionView,
): readonly Concern[] {
  const isNeeded = rollbackNeeds.length > 0
  const isCounted = !isNeeded || rollbackNeeds.some(({ nodes }) => nodes.includes(nodeId))
  const hasPeerThatActs = all.some((one) => one.detector === 'acts')
  if (detector === 'acts' ? isCounted : !isNeeded && !hasPeerThatActs) return []
  return [
    {
      kind: 'no-detector',
      text: `The detector of ${nodeId} cannot act.`,
      detail: `${detectorFaults[detector]} ${aboutKeys}`,
      // People try the detectors out by letting all of them watch.
      isFault: detector !== 'watches' || hasPeerThatActs,
    },
  ]
}

function findAnalyserLack(
  { nodeId, hasAnalyser }: NodeProtection,
  all: readonly NodeProtection[],
): readonly Concern[] {
  if (hasAnalyser || !all.some((one) => one.hasAnalyser)) return []
  const text = `The analyser of ${nodeId} has no active key.`
  const detail = `While it leads, changes get no risk report. ${aboutKeys}`
  return [{ kind: 'no-analyser', text, detail, isFault: false }]
}

const settingsNamedMax = 5

const nameOfSetting = ({ key, item }: GivenSetting): string =>
  item === '' ? key : `${key} (${item})`

/**
 * Every node needs each entry of a list: webhooks, witnesses and sources. Any other key may be set on one node on
 * purpose, so it is missed only if most have it.
 */
function findLackedSettings(
  { nodeId, settings }: NodeProtection,
  all: readonly NodeProtection[],
): readonly Concern[] {
  const own = new Set(settings.map(nameOfSetting))
  const given = groupedBy(
    all.flatMap((one) => one.settings),
    nameOfSetting,
  )
  const lacked = [...given]
    .filter(([name]) => !own.has(name))
    .map(([name, same]) => ({ name, count: same.length, isEntry: same[0]?.item !== '' }))
    .filter(({ count, isEntry }) => isEntry || count >= majorityOf(all.length))
  if (lacked.length === 0) return []
  const names = firstFew(lacked, settingsNamedMax, ({ name }) => name)
  return [
    {
      kind: 'lacks-settings',
      text: `The node ${nodeId} lacks settings that others have: ${names}.`,
      detail: `Add them to its node.json, and restart it. ${runbook('a-node-lacks-settings')}`,
      isFault: lacked.some(({ isEntry }) => isEntry),
    },
  ]
}
