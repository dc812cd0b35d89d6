/** A harness whose state machine keeps an audit log, and a story that produces every kind of leaf. */
import { decodeLeaf, type LeafFields } from '../../../src/core/audit/index.js'
import type { Machine } from '../../../src/domain/queries/machine.js'
import type { Leaf } from '../../../src/core/state-machine/audit/leaves.js'
import type { Applied, AuditFacts } from '../../../src/core/state-machine/index.js'
import { encodeDetached } from '../../../src/core/signing/index.js'
import {
  StateMachineHarness,
  day,
  hour,
  json,
  minute,
  nodeAt,
  second,
  type HarnessOptions,
} from './harness.js'

export const founders = [1, 2, 3].map((n) => nodeAt(`node-${n}`, 7100 + n))
export const quorum = ['bob', 'carol']

/** Keeps the leaves and records that its state machine produces. */
export class AuditHarness extends StateMachineHarness {
  readonly leaves: Leaf[]
  readonly records = new Map<string, Uint8Array>()

  constructor(options: HarnessOptions = {}, featureLevel = 3) {
    super({ ...options, genesis: { featureLevel, nodes: founders, ...options.genesis } })
    this.leaves = [...this.machine.genesisLeaves()]
    for (const write of this.machine.genesisWrites()) this.keep(write)
  }

  override skip(): Applied {
    return this.kept(super.skip())
  }

  override apply(command: Parameters<StateMachineHarness['apply']>[0]): Applied {
    return this.kept(super.apply(command))
  }

  private kept(applied: Applied): Applied {
    // The base constructor skips an entry before the fields of this class exist.
    if ((this.leaves as unknown) !== undefined) this.leaves.push(...applied.leaves)
    if ((this.records as unknown) !== undefined)
      for (const write of applied.writes) this.keep(write)
    return applied
  }

  private keep({ key, value }: { readonly key: string; readonly value: Uint8Array | null }): void {
    if (value === null) this.records.delete(key)
    else this.records.set(key, value)
  }

  get fields(): readonly LeafFields[] {
    return this.leaves.map(({ bytes }) => fieldsOf(bytes))
  }
}

export function fieldsOf(bytes: Uint8Array): LeafFields {
  const decoded = decodeLeaf(bytes)
  if (decoded.kind === 'refused') throw new Error(decoded.why)
  return decoded.value
}

export function factsOf(machine: Machine): AuditFacts {
  const facts = machine.audit()
  if (facts === null) throw new Error('there is no audit log')
  return facts
}

/** Does one of everything that produces a leaf. */
export function story(harness: StateMachineHarness): void {
  harness.tick(minute)
  const detached = encodeDetached({ 'a long value': 'x'.repeat(200) }, '11'.repeat(16))
  const one = harness.propose({ by: 'alice', set: { '/prod/a': 1 } })
  harness.approve('bob', one.changeId)
  harness.approve('bob', one.changeId, { rulesDigest: '00'.repeat(32) })
  harness.tick(second)
  harness.approve('carol', one.changeId)
  const two = harness.propose({
    by: 'bob',
    ops: [
      {
        action: 'put',
        path: '/prod/b',
        detached: { digest: detached.digest, size: detached.size },
      },
    ],
    detached: [detached.bytes],
  })
  harness.revise(two.changeId, { by: 'bob', set: { '/prod/b': 2 } })
  harness.reject('alice', two.changeId)
  if (harness.machine.audit() !== null) harness.apply(harness.checkpointCommand())
  const three = harness.propose({ by: 'carol', set: { '/prod/a': 3 } })
  harness.approve('alice', three.changeId)
  const four = harness.propose({ by: 'carol', set: { '/prod/a': 4 } })
  for (const by of ['alice', 'bob']) harness.approve(by, four.changeId)
  harness.propose({ by: 'alice', set: { '/prod/never': 1 } })
  harness.carry({ by: 'alice', set: { '/sys/nodes/node-4': json(nodeAt('node-4', 7104)) } }, quorum)
  harness.skip()
  harness.tick(hour)
  harness.tick(4 * day)
}
