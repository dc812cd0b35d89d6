/** One real state machine, founded as a history says. */
import { features } from '../../../../src/core/approval/bodies/features.js'
import { decodePolicy } from '../../../../src/core/approval/documents/policy.js'
import { governedBy } from '../../../../src/core/approval/governed.js'
import type { Genesis, Person } from '../../../../src/core/approval/index.js'
import { checkRulesSatisfiable } from '../../../../src/core/approval/rules/satisfiable.js'
import {
  createMachine,
  restoreMachine,
  type Machine,
} from '../../../../src/domain/queries/machine.js'
import type { TouchMark } from '../../../../src/domain/queries/values/touches.js'
import type { ReadContext } from '../../../../src/core/state-machine/apply-context.js'
import {
  beginEpoch,
  planEpoch,
  type Applied,
  type Command,
} from '../../../../src/core/state-machine/index.js'
import {
  genesisOf,
  group,
  json,
  nodeAt,
  person,
  policy,
  rule,
} from '../../../support/state-machine/harness.js'
import { nodesOf, signed } from '../../../support/state-machine/restores.js'
import type { Founding } from '../history.js'
import { groups, humans } from '../world.js'
import { clusterId, keyDocument } from './keys.js'

const nodes = [
  ...[1, 2, 3].map((n) => nodeAt(`node-${n}`, 7100 + n)),
  nodeAt('standby-1', 7200, { role: 'learner' }),
]
const usual = genesisOf()
const anySignature = (): boolean => true

const sorted = <T>(items: readonly T[], key: keyof T): T[] =>
  items.toSorted((a, b) => (a[key] < b[key] ? -1 : 1))

function memberOf(id: string, scope: readonly string[]): Person {
  if (humans.includes(id)) return person(id, { accounts: [`github:${id}`] })
  if (id === 'pipeline')
    return person(id, { kind: 'agent', sponsor: 'mallory', scope, quota: { open: 20, perDay: 50 } })
  return person(id, {
    kind: 'service',
    ...(id.startsWith('detector') && { node: id.replace('detector', 'node') }),
  })
}

/** Returns null for a founding that the product refuses. */
export function genesisFor({
  level,
  machines,
  scope,
  lowRisk,
  rules,
  hasDevices,
  allowsForms = false,
  coolOff = '0s',
}: Founding): Genesis | null {
  const members = [...humans, ...machines].sort()
  const devices = hasDevices ? humans.map((id) => keyDocument(id, 'device')) : []
  const genesis: Genesis = {
    ...usual,
    name: 'us',
    featureLevel: level,
    coolOff,
    people: members.map((id) => memberOf(id, scope)),
    keys: sorted([...members.map((id) => keyDocument(id)), ...devices], 'keyId'),
    groups: sorted(
      Object.entries(groups).map(([name, its]) =>
        group(
          name,
          its.filter((id) => members.includes(id)),
        ),
      ),
      'name',
    ),
    policies: sorted(
      [rule('governance', ['/sys/**']), ...rules].map((one) => ({
        name: one.id,
        document: policy(one),
      })),
      'name',
    ),
    nodes: members.includes('detector-1') ? nodes : nodes.slice(0, 1),
    floor: { config: 2, sys: 2, lowRisk, ...(allowsForms && { lowRiskPipelines: 'allow' }) },
  }
  // Decoding the whole genesis would test the same keys again and again.
  const isWellFormed = genesis.policies.every(
    ({ document }) => decodePolicy(json(document), level).kind === 'ok',
  )
  return isWellFormed &&
    checkRulesSatisfiable(governedBy(genesis), genesis.floor, 'genesis', level) === null
    ? genesis
    : null
}

/** A whole view of a change costs more than applying a message, so the digests are taken from the state. */
export const insideOf = ({ machine }: Cluster): ReadContext => machine as unknown as ReadContext

const noBytes = new Uint8Array()
const encodeNothing = (): Uint8Array => noBytes

/** Nothing reads the bytes of the records in a history without an audit log. A proposal's challenge needs some tree. */
function spareStorage(state: ReadContext['state']): void {
  for (const table of state.tables()) Object.assign(table, { encode: encodeNothing })
  Object.defineProperty(state, 'tree', { value: { size: 0, frontier: [], news: 0 } })
}

export class Cluster {
  machine: Machine
  index = 1
  /** Marks the state before the first step. */
  start: TouchMark
  readonly #genesis: Genesis
  readonly #isAudited: boolean

  constructor(genesis: Genesis, isAudited: boolean) {
    this.#genesis = genesis
    this.#isAudited = isAudited
    this.machine = this.#sparingTheLog(() => createMachine(genesis, clusterId))
    this.#sparingTheLog(() => this.machine.skip(this.index, 1))
    if (!isAudited) spareStorage(insideOf(this).state)
    this.start = this.machine.reads.touched().mark
  }

  apply(command: Command): Applied {
    return this.#sparingTheLog(() =>
      this.machine.apply({ index: ++this.index, term: 1, command }, anySignature),
    )
  }

  /** Returns the index of the restore. Throws if these people may not restore the cluster. */
  restore(by: readonly string[]): number {
    const ended = { genesis: this.#genesis, clusterId, records: [...this.machine.records()] }
    const body = planEpoch(ended, {
      nodes: nodesOf(1),
      reason: 'Fire',
      term: 1,
      at: this.machine.logTime,
    })
    const { records } = beginEpoch(ended, signed(body, by), anySignature)
    this.machine = restoreMachine(this.#genesis, clusterId, records)
    this.index = body.index
    return body.index
  }

  /** The hashes of the audit log take most of an entry's time and decide nothing, so most histories never begin it. */
  #sparingTheLog<T>(work: () => T): T {
    const { auditLog } = features
    if (!this.#isAudited) Object.assign(features, { auditLog: 1000 })
    try {
      return work()
    } finally {
      Object.assign(features, { auditLog })
    }
  }
}
