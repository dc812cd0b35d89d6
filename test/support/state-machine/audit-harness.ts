/** A world whose machine makes an audit log, and a story in which everything happens that makes a leaf. */
import { decodeLeaf, type LeafFields } from '../../../src/audit/index.js'
import type { Applied, AuditFacts, Leaf, Machine } from '../../../src/state-machine/index.js'
import { encodeDetached } from '../../../src/signing/index.js'
import { World, day, hour, json, minute, nodeAt, second, type WorldOptions } from './harness.js'

export const founders = [1, 2, 3].map((n) => nodeAt(`node-${n}`, 7100 + n))
export const quorum = ['bob', 'carol']

/** A world that keeps what its machine made. */
export class AuditedWorld extends World {
  readonly leaves: Leaf[]
  readonly records = new Map<string, Uint8Array>()

  constructor(options: WorldOptions = {}, featureLevel = 3) {
    super({ ...options, genesis: { featureLevel, nodes: founders, ...options.genesis } })
    this.leaves = [...this.machine.genesisLeaves()]
    for (const write of this.machine.genesisWrites()) this.keep(write)
  }

  override skip(): Applied {
    return this.kept(super.skip())
  }

  override apply(command: Parameters<World['apply']>[0]): Applied {
    return this.kept(super.apply(command))
  }

  private kept(applied: Applied): Applied {
    // The constructor of World skips an entry before this one's fields are there.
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

/** One of everything that makes a leaf. */
export function story(world: World): void {
  world.tick(minute)
  const detached = encodeDetached({ 'a long value': 'x'.repeat(200) }, '11'.repeat(16))
  const one = world.propose({ by: 'alice', set: { '/prod/a': 1 } })
  world.approve('bob', one.changeId)
  world.approve('bob', one.changeId, { rulesDigest: '00'.repeat(32) })
  world.tick(second)
  world.approve('carol', one.changeId)
  const two = world.propose({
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
  world.revise(two.changeId, { by: 'bob', set: { '/prod/b': 2 } })
  world.reject('alice', two.changeId)
  if (world.machine.audit() !== null) world.apply(world.checkpointCommand())
  const three = world.propose({ by: 'carol', set: { '/prod/a': 3 } })
  world.approve('alice', three.changeId)
  const four = world.propose({ by: 'carol', set: { '/prod/a': 4 } })
  for (const by of ['alice', 'bob']) world.approve(by, four.changeId)
  world.propose({ by: 'alice', set: { '/prod/never': 1 } })
  world.carry({ by: 'alice', set: { '/sys/nodes/node-4': json(nodeAt('node-4', 7104)) } }, quorum)
  world.skip()
  world.tick(hour)
  world.tick(4 * day)
}
