/**
 * What detectors have written on behalf of a change, as its approvers allowed in advance: a freeze after they blamed
 * it, and the actions of the autopilot that it set. The values are the word of the nodes, so each is believed only at
 * the paths that were allowed (docs/reference/receipts.md#what-the-nodes-write-by-themselves).
 */
import { autopilotPath, isolatedPath } from '../../approval/documents/autopilot.js'
import { freezePathOf } from '../../approval/documents/freeze.js'
import type { EffectiveRule, GenesisNode } from '../../approval/documents/types.js'
import type { Op, Path, ProposeBody } from '../../approval/types.js'
import { groupedBy } from '../../../base/grouped-by.js'
import { isObject } from '../../../base/unknown-json.js'
import type { Json, JsonObject } from '../../signing/json.js'
import type { ProvenContent, ReceiptContent } from './check-content.js'

const nodesPrefix = '/sys/nodes/'

interface DetectorWrite {
  readonly path: Path
  readonly previousModRevision: number
  readonly content: ReceiptContent
}

export interface DetectorAction {
  readonly index: number
  readonly at: number
  readonly written: readonly DetectorWrite[]
}

type WriteRecord = DetectorWrite & { readonly modRevision: number; readonly at: number }

export const setsAutopilot = ({ ops }: Pick<ProposeBody, 'ops'>): boolean =>
  ops.some(({ action, path }) => action === 'put' && path === autopilotPath)

/** The caller has verified the records and the rules. Returns the actions in log order. */
export function detectorActionsIn(
  records: JsonObject,
  { facts, body }: ProvenContent,
  rules: readonly EffectiveRule[],
): readonly DetectorAction[] {
  const mayFreeze = rules.some(
    ({ rule }) => rule.rollback?.plan === 'inverse' && rule.rollback.freeze !== undefined,
  )
  const mayHeal = setsAutopilot(body)
  if (!mayFreeze && !mayHeal) return []
  const isAllowed = (path: Path): boolean =>
    path === freezePathOf(facts.changeId)
      ? mayFreeze
      : mayHeal && (path === isolatedPath || path.startsWith(nodesPrefix))
  const writes = Object.keys(records)
    .flatMap((key) =>
      key.startsWith('write/') ? (decodeWrite(records[key], facts.changeId) ?? []) : [],
    )
    .filter(({ path, modRevision }) => modRevision > facts.index && isAllowed(path))
    // The autopilot removes a node before it promotes the standby.
    .sort((a, b) => a.modRevision - b.modRevision || orderOf(a) - orderOf(b))
  return Array.from(
    groupedBy(writes, ({ modRevision }) => modRevision),
    ([index, own]) => ({
      index,
      at: own[0]?.at ?? 0,
      written: own.map(({ path, previousModRevision, content }) => ({
        path,
        previousModRevision,
        content,
      })),
    }),
  )
}

const orderOf = ({ path, content }: DetectorWrite): number =>
  path === isolatedPath ? 0 : content.kind === 'deleted' ? 1 : 2

/** Dishonest nodes can certify a record of any shape. */
function decodeWrite(record: Json | undefined, changeId: string): WriteRecord | null {
  if (!isObject(record) || record['changeId'] !== changeId) return null
  const { path, modRevision, previousModRevision, at, content } = record
  const isWhole =
    typeof path === 'string' &&
    [modRevision, previousModRevision, at].every((one) => typeof one === 'number') &&
    isObject(content) &&
    (content['kind'] === 'deleted' || (content['kind'] === 'value' && 'value' in content))
  return isWhole ? (record as unknown as WriteRecord) : null
}

/**
 * Returns what the leaf of a replacement did to the nodes: it removes a voter, and promotes a learner that people have
 * added. Null if it says anything else.
 */
export function replacementOpsIn(
  { facts, body }: ProvenContent,
  nodes: ReadonlyMap<string, GenesisNode>,
): readonly Op[] | null {
  const [dead, standby, ...more] = facts.written.flatMap(({ path }) =>
    path.startsWith(nodesPrefix) ? [{ path, node: nodes.get(path.slice(nodesPrefix.length)) }] : [],
  )
  const isReplacement =
    dead?.node?.role === 'voter' && standby?.node?.role === 'learner' && more.length === 0
  if (!isReplacement || standby.node === undefined || !setsAutopilot(body)) return null
  return [
    { action: 'delete', path: dead.path },
    { action: 'put', path: standby.path, value: { ...standby.node, role: 'voter' } },
  ]
}
