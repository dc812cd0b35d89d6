/** Every writer of values, as a step of a story. A new kind of authority needs its row here. */
import assert from 'node:assert/strict'
import { featureLevelMax, type StandingApproval } from '../../../src/core/approval/index.js'
import type { Receipt } from '../../../src/core/audit/receipt/index.js'
import type { Authority } from '../../../src/core/state-machine/authority.js'
import { breakGlass, emergency } from './emergencies.js'
import {
  day,
  group,
  hour,
  json,
  minute,
  policy,
  rule,
  second,
  type ProposeFields,
} from './harness.js'
import { HealingHarness, quorum } from './healing-harness.js'
import { stages } from './required-rollouts.js'

const undoable = rule('shop', ['/shop/**'], {
  bake: { for: '15m', overlap: 'allow', watch: ['errors'] },
  rollback: {
    plan: 'inverse',
    by: [
      { count: 2, group: 'detectors' },
      { count: 1, group: 'operators' },
    ],
    freeze: '30m',
  },
})

export class WritersHarness extends HealingHarness {
  #paths = 0

  constructor(level = featureLevelMax) {
    super({ level })
    const glass = breakGlass.rules.map((one) => ({ ...one, paths: ['/shop/**'] }))
    const humans = ['alice', 'bob', 'carol']
    this.activated({
      '/sys/groups/oncall': json(group('oncall', humans)),
      '/sys/groups/leads': json(group('leads', humans)),
    })
    this.activated({ '/sys/policies/shop': json(policy(undoable, ...glass)) })
    this.tick(minute)
  }

  /** Returns a path that has had its first value for a while. */
  newPath(): string {
    const path = `/shop/value-${++this.#paths}`
    this.activated({ [path]: 0 })
    this.tick(second)
    this.tick(hour)
    return path
  }

  /** Returns the id of the change, whose bake has begun. */
  edit(path: string, fields: Partial<ProposeFields> = {}): string {
    const changeId = this.activated({ [path]: this.index }, fields)
    this.tick(second)
    return changeId
  }

  /** A while later, the last voter leads and certifies with one other. After a replacement, that is the new node. */
  certifyByNewest(): void {
    this.majority = this.voters.toReversed().slice(0, 2)
    this.certify()
    this.tick(minute)
    this.certify()
  }

  /** The autopilot replaces the last voter but the two that sign checkpoints, with the next standby. */
  replaceNode(): void {
    const node = this.voters.at(-1) ?? ''
    const standby = node === 'node-3' ? 'standby-1' : 'standby-2'
    this.agree('isolate', node)
    this.tick(11 * minute)
    this.agree('replace', node, { standby })
    assert.deepEqual(this.voters, ['node-1', 'node-2', standby])
    this.certify()
  }
}

export const writers: Readonly<Record<Authority['kind'], (harness: WritersHarness) => void>> = {
  genesis: () => undefined,
  quorum: (harness) => void harness.edit(harness.newPath()),
  emergency(harness) {
    const { changeId } = harness.carry(emergency({ [harness.newPath()]: 1 }), ['bob'])
    assert.equal(harness.state(changeId), 'ACTIVE')
  },
  standing(harness) {
    const path = harness.newPath()
    const name = path.slice('/shop/'.length)
    const document: StandingApproval = {
      people: ['alice'],
      groups: [],
      until: harness.now + 30 * day,
      perDay: 10,
      stages: 'none',
      choices: [[{ path, values: [1] }]],
    }
    harness.activated({ [`/sys/standing/${name}`]: json(document) }, { kind: 'policy' })
    harness.propose({ by: 'alice', standing: name, set: { [path]: 1 } })
    harness.tick()
    assert.equal(harness.value(path), 1)
  },
  stage(harness) {
    const changeId = harness.edit(harness.newPath(), { stages })
    harness.tick(6 * minute)
    assert.equal(harness.change(changeId).rollout?.moves.length, 2)
  },
  rollback(harness) {
    const changeId = harness.edit(harness.newPath())
    for (const node of ['node-1', 'node-2']) harness.detect(`at-${node}`, changeId)
    assert.equal(harness.state(changeId), 'ROLLED_BACK')
  },
  freeze(harness) {
    const changeId = harness.edit(harness.newPath())
    for (const node of ['node-1', 'node-2'])
      harness.detect(`at-${node}`, changeId, { action: 'freeze' })
    assert.notEqual(harness.value(`/sys/freezes/detected-${changeId}`), undefined)
    harness.tick(hour)
  },
  lapse(harness) {
    const path = harness.newPath()
    harness.carry(emergency({ [path]: 1 }), ['bob'])
    harness.tick(second)
    harness.tick(25 * hour)
    assert.equal(harness.value(path), 0)
  },
  end(harness) {
    const path = harness.newPath()
    harness.edit(path, { lasts: '1h' })
    harness.tick(2 * hour)
    assert.equal(harness.value(path), 0)
  },
  abort(harness) {
    const path = harness.newPath()
    harness.carry(emergency({ [path]: 1 }), ['bob'])
    harness.tick(second)
    const changeId = harness.edit(path, { stages })
    harness.steer('pause', 'alice', changeId)
    harness.tick(25 * hour)
    assert.equal(harness.state(changeId), 'ROLLED_BACK')
  },
  autopilot(harness) {
    const node = harness.voters.at(-1) ?? ''
    harness.agree('isolate', node)
    harness.tick(2 * minute)
    harness.agree('release', node)
    assert.deepEqual(harness.isolated, [])
    harness.tick(hour)
    harness.replaceNode()
  },
  restore(harness) {
    harness.edit(harness.newPath(), { stages })
    harness.restore()
  },
}

/** Returns the receipts of a change after a replacement, and of the change that set the autopilot. */
export async function healedReceipts(): Promise<Record<'healed' | 'autopilot', Receipt>> {
  const harness = new WritersHarness()
  const autopilot = harness.machine.reads.healing().autopilot?.changeId ?? ''
  harness.replaceNode()
  harness.majority = ['node-2', 'standby-1']
  const { changeId } = harness.carry({ by: 'alice', set: { '/prod/limit': 1 } }, quorum)
  harness.certify()
  return { healed: await harness.receipt(changeId), autopilot: await harness.receipt(autopilot) }
}
