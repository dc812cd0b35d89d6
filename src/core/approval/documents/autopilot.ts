/** The documents for handling unhealthy nodes (docs/reference/detectors.md#autopilot-for-unhealthy-nodes). */
import type { Refusal } from '../../../base/errors.js'
import { fieldText } from '../../../base/refusals/approval-texts.js'
import { features, predates } from '../bodies/features.js'
import { duration, durationMs } from '../forms/duration.js'
import {
  by,
  id,
  integer,
  invalid,
  itself,
  object,
  oneOf,
  required,
  setOf,
  setOfStrings,
  text,
  uniqueListOf,
  type FormCheck,
} from '../forms/shape.js'
import { membersOf, type Governed } from '../governed.js'
import { limits } from '../limits.js'
import type { Line } from './types.js'
import { notUsedYet } from './cluster-settings.js'
import { neverWeakens, type DocumentKind } from './document-kind.js'
import type { Duration, Id, NodeAction } from '../types.js'

/** What detectors may do about unhealthy nodes, at `/sys/cluster/autopilot`. */
export interface Autopilot {
  /** The learners that are preferred to replace a dead voter, in order. Below feature level 19, no other does. */
  readonly standby: readonly Id[]
  /** How long a voter must be silent before it is replaced. */
  readonly after: Duration
  /** The detectors that must agree, as counts per group. Meeting any one entry is enough. */
  readonly by: readonly Line[]
  /** Actions that are allowed without a record of success in this cluster. */
  readonly safe: readonly LearnedAction[]
}

export type LearnedAction = Extract<NodeAction, 'isolate' | 'replace'>

/** An entry of `/sys/cluster/isolated`. The node still votes and stores the log, but serves no clients. */
export interface IsolatedNode {
  readonly node: Id
  readonly symptoms: readonly Id[]
  readonly reason: string
}

export const autopilotPath = '/sys/cluster/autopilot'
export const isolatedPath = '/sys/cluster/isolated'

/** At least two detectors must agree, so that one node cannot act against another. */
const line = object<Line>({
  count: required(integer({ min: 2, max: limits.lineCountMax })),
  group: required(id),
})

const after: FormCheck = (value, at) => {
  const fault = duration(value, at)
  if (fault !== null) return fault
  return durationMs(value as string) >= limits.autopilotAfterMsMin
    ? null
    : invalid(at, fieldText.afterTooShort)
}

const autopilot: FormCheck = object<Autopilot>({
  standby: required(uniqueListOf(id, itself, { max: limits.nodesMax })),
  after: required(after),
  by: required(uniqueListOf(line, by('group'), { min: 1, max: limits.linesMax })),
  safe: required(setOfStrings(oneOf('isolate', 'replace'), { max: 2 })),
})

const isolatedNodes: FormCheck = setOf(
  object<IsolatedNode>({
    node: required(id),
    symptoms: required(setOfStrings(id, { max: limits.nodesMax })),
    reason: required(text(limits.isolationReasonBytesMax)),
  }),
  by('node'),
  { max: limits.nodesMax },
)

export const autopilotRow: DocumentKind<Autopilot | 'deleted'> = {
  path: autopilotPath,
  change: 'node',
  // This path is known one feature level earlier than any value for it is accepted.
  level: features.automaticRollback,
  check: (level) => (predates(level, 'healing') ? notUsedYet : autopilot),
  mayDelete: true,
  mayFollow: (written, _name, input) =>
    written === 'deleted' ? null : checkAutopilot(written, input.after),
  weakens: neverWeakens,
}

export const isolatedRow: DocumentKind<readonly IsolatedNode[]> = {
  path: isolatedPath,
  change: 'node',
  level: features.healing,
  check: () => isolatedNodes,
  mayDelete: false,
  mayFollow: (written, _name, input) => checkIsolated(written, input.after),
  weakens: neverWeakens,
}

/** The groups may contain only detectors. People isolate a node by proposing a change. */
function checkAutopilot({ by: lines }: Autopilot, after: Governed): Refusal | null {
  for (const { group } of lines) {
    const members = [...membersOf(after, group)]
    if (members.length > 0 && members.every((one) => after.person(one)?.kind === 'service'))
      continue
    return invalid(`${autopilotPath}.by`, `${group} ${fieldText.notDetectorGroup}`)
  }
  return null
}

/** A majority of the voters must keep serving clients. */
export function checkIsolated(isolated: readonly IsolatedNode[], after: Governed): Refusal | null {
  const unknown = isolated.find(({ node }) => after.node(node) === undefined)
  if (unknown !== undefined) return invalid(isolatedPath, `${unknown.node} ${fieldText.notNode}`)
  const voters = [...after.nodes()].filter(({ role }) => role === 'voter')
  const apart = voters.filter(({ id: voter }) => isolated.some(({ node }) => node === voter))
  return 2 * (voters.length - apart.length) > voters.length
    ? null
    : invalid(isolatedPath, 'must leave a majority of the voters')
}
