/** The wording of nodes, of the cluster's settings, and of the other clusters that it trusts. */
import { decodePersonKey, shortCode } from '../../core/signing/index.js'
import type { Autopilot, IsolatedNode } from '../../core/approval/documents/autopilot.js'
import type { FederatedCluster } from '../../core/approval/documents/federation.js'
import type { GenesisNode } from '../../core/approval/documents/types.js'
import {
  clause,
  compareFields,
  counted,
  insteadOf,
  inSubject,
  items,
  listed,
  names,
  prefixed,
  quoted,
  unmarked,
  withValues,
  type Clause,
  type FieldWording,
  type Sides,
  type Wording,
} from '../wording/index.js'
import { counts, length } from './policies/rule.js'

const node: Wording<GenesisNode> = {
  id: inSubject,
  role: (before, after = 'learner') => [
    clause(
      before === undefined ? `joins the cluster as a ${after}` : `becomes a ${after}`,
      'cluster',
    ),
  ],
  address: (before, after = '') => [clause(`its address is ${after}${insteadOf(before)}`)],
  owner: quoted('its owner'),
  incarnation: (before, after = '') => [
    clause(`its incarnation is ${after}${insteadOf(before)}`, before !== undefined && 'cluster'),
  ],
  nodeKey: quoted('its node key', 'cluster'),
  logKey: quoted('its log key', 'cluster'),
  cosignerKey: quoted('its cosigner key', 'cluster'),
}

export function describeNode({ before, after }: Sides<GenesisNode>): readonly Clause[] {
  if (after !== undefined) return compareFields(node, before, after)
  const { role = 'voter', address = '' } = before ?? {}
  return [clause(`the ${role} at ${address} leaves the cluster`, role === 'voter' && 'cluster')]
}

const actions = (list: readonly string[]): string => `${listed(list)} a node`

const autopilot: Wording<Autopilot> = {
  by: counts((group, before, after) =>
    after === 0
      ? clause(`${group} can no longer act against an unhealthy node`, 'monitoring')
      : clause(
          `${after} from ${group}${insteadOf(before || undefined)} can act against an unhealthy node`,
          (before === 0 || after < before) && 'cluster',
        ),
  ),
  standby: (before = [], after = []) => {
    const text = (list: readonly string[]): string =>
      [...list, 'any learner from level 19 on'].join(', then ')
    const old = before.length === 0 ? undefined : text(before)
    const isWider = after.some((id) => !before.includes(id))
    return [
      clause(`a dead voter is replaced by ${text(after)}${insteadOf(old)}`, isWider && 'cluster'),
    ]
  },
  after: length((before, after = '', growth) =>
    clause(`a voter counts as dead after ${after}${insteadOf(before)}`, growth < 0 && 'cluster'),
  ),
  safe: names(
    (_text, added) =>
      clause(`detectors can ${actions(added)} without a record of success`, 'cluster'),
    (_text, removed) => clause(`detectors need a record of success to ${actions(removed)}`),
  ),
}

export function describeAutopilot({ before, after }: Sides<Autopilot>): readonly Clause[] {
  if (after !== undefined) return compareFields(autopilot, before, after)
  return [
    clause('is deleted, so detectors can no longer act against unhealthy nodes', 'monitoring'),
  ]
}

const isolatedNode: Wording<IsolatedNode> = {
  node: () => [clause('stops serving clients')],
  symptoms: (_before, after = []) => [clause(`its symptoms are ${listed(after) || 'not named'}`)],
  reason: quoted('the reason'),
}

const isolatedNodes = items<IsolatedNode>(
  ({ node: id }) => id,
  (id, before, after) =>
    after === undefined
      ? [clause(`${id} serves clients again`)]
      : prefixed(`${id}: `, compareFields(isolatedNode, before, after)),
)

export function describeIsolated(sides: Sides<readonly IsolatedNode[]>): readonly Clause[] {
  const clauses = isolatedNodes(sides.before, sides.after, sides)
  return clauses.length === 0 ? [clause('no node is isolated')] : clauses
}

/** Automation is on until the setting is written. */
export function describeAutomation({ after }: Sides<'on' | 'off'>): readonly Clause[] {
  return [
    after === 'off'
      ? clause('automation is off: detectors still report, but can no longer roll back', 'rollback')
      : clause('automation is on: detectors can act where the rules allow it'),
  ]
}

type FederatedNode = FederatedCluster['nodes'][number]
type FederatedPerson = FederatedCluster['people'][number]

const federatedNode: Wording<FederatedNode> = {
  id: () => [clause('is trusted', 'access')],
  logKey: quoted('its log key', 'access'),
  cosignerKey: quoted('its cosigner key', 'access'),
}

/** The code covers the public key, the algorithm and the authenticator. */
function keyOfPerson(one: FederatedPerson): string {
  const decoded = decodePersonKey(one)
  return `${one.person} with the key ${decoded.kind === 'ok' ? shortCode(decoded.keyId) : '(invalid)'}`
}

/** Items are matched by public key, because a short code is too short to tell all keys apart. */
const federatedPeople: FieldWording<readonly FederatedPerson[]> = items<FederatedPerson>(
  ({ publicKey }) => publicKey,
  (_key, before, after) => [
    ...(before === undefined
      ? []
      : [clause(`approvals by ${keyOfPerson(before)} no longer count`)]),
    ...(after === undefined ? [] : [clause(`approvals by ${keyOfPerson(after)} count`, 'access')]),
  ],
)

const federation: Wording<FederatedCluster> = {
  clusterId: (before, after) => [
    withValues(
      clause(`trusts ${before === undefined ? 'the' : 'another'} cluster, with the id`, 'access'),
      before,
      after,
    ),
  ],
  name: (before, after = '') => [clause(`its name is ${after}${insteadOf(before)}`, 'access')],
  epoch: (before, after) => [
    clause(`its latest restore has the epoch ${after ?? 'none'}${insteadOf(before)}`, 'access'),
  ],
  need: (before, after = 0) => [
    clause(
      `a change needs ${counted(after, 'approval')} there${insteadOf(before)}`,
      after < (before ?? 0) && 'approvals',
    ),
  ],
  people: federatedPeople,
  nodes: items<FederatedNode>(
    ({ id }) => id,
    (id, before, after) =>
      after === undefined
        ? [clause(`its node ${id} is dropped, so fewer nodes may form a majority`, 'access')]
        : prefixed(`its node ${id}: `, compareFields(federatedNode, before, after)),
  ),
  carry: items<FederatedCluster['carry'][number]>(
    ({ from }) => from,
    (from, before, after) => {
      if (after === undefined)
        return [clause(`changes to ${from} there are no longer carried to ${before?.to ?? ''}`)]
      const moved = `changes to ${from} there are carried to ${after.to}${insteadOf(before?.to)}`
      const except = names(
        (globs) => clause(`${globs} will be left out of its changes`),
        (globs) => clause(`${globs} will no longer be left out of its changes`, 'access'),
      )
      return [
        ...(before?.to === after.to ? [] : [clause(moved, 'access')]),
        ...except(before?.except, after.except, { before, after }),
      ]
    },
  ),
  after: length((before, after = '', growth) =>
    clause(
      `a change must be active there for ${after}${insteadOf(before)}`,
      growth < 0 && 'safeguard',
    ),
  ),
  since: (before, after = 0) => [
    clause(
      `changes after its index ${after}${insteadOf(before)} are accepted${after > (before ?? after) ? '. From feature level 15, so are earlier ones under the prefixes that are followed already' : ''}`,
      after < (before ?? 0) && 'access',
    ),
  ],
}

export function describeFederation({ before, after }: Sides<FederatedCluster>): readonly Clause[] {
  if (after === undefined) return [clause('is deleted, so its changes are no longer accepted')]
  const clauses = compareFields(federation, before, after)
  // The first clause already says that a new cluster gains trust.
  return before === undefined
    ? clauses.map((said, at) => (at === 0 ? said : unmarked(said)))
    : clauses
}
