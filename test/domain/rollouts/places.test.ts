/** Replicas that leave or fail, from their reports to the verdict. Revision n is applied in second n. */
import t from 'tap'
import type { ReplicaReport } from '../../../src/core/approval/index.js'
import { atOnce } from '../../../src/base/steps.js'
import {
  failureOf,
  lackOf,
  lacksReplica,
  selectionOf,
  ReplicaRegistry,
  type Reach,
} from '../../../src/domain/rollouts/index.js'
import { evaluated, naming, plainChange, rollout } from './fleet.js'

type Fields = Partial<ReplicaReport>

class Fleet {
  readonly #registry = new ReplicaRegistry({ startedAt: 0 })
  readonly #running = new Map<string, ReplicaReport>()
  #second = 5

  constructor(size: number) {
    for (let n = 1; n <= size; n++) this.start(`web-${n}`)
  }

  start(unit: string, fields: Fields = {}): this {
    this.#running.set(unit, { unit, reads: ['/prod/'], revision: 5, run: `${this.#second}` })
    return this.says(unit, fields)
  }

  says(replica: string, fields: Fields = {}): this {
    const report = { ...this.#running.get(replica)!, ...fields }
    this.#running.set(replica, report)
    this.#registry.take({ person: 'shop', everyMs: 1000, units: [report] }, this.#second * 1000)
    return this
  }

  ends(replica: string, last: Fields = { presence: 'left' }): this {
    this.says(replica, last).#running.delete(replica)
    return this
  }

  until(second: number): this {
    while (this.#second < second) {
      this.#second += 1
      for (const replica of this.#running.keys()) this.says(replica)
      atOnce(this.#registry.advance(this.#second * 1000))
    }
    return this
  }

  verdict(reach: Reach, ...others: Reach[]): string {
    const { reporters, criteria } = evaluated(reach, atOnce(this.#registry.units()), ...others)
    if (atOnce(failureOf(reporters, criteria)) !== null) return 'fails'
    if (reach.change.delivery.stages === undefined) return 'stays'
    if (!atOnce(lacksReplica(reporters, criteria.delivery)))
      return atOnce(lackOf(reporters, criteria)) ?? 'is good'
    return `selects ${atOnce(selectionOf(reach, reporters, 10))?.units.join() ?? 'nobody'}`
  }
}

const staged = rollout(naming('web-1'))
const failing = (revision: number): Fields => ({ revision, problem: { kind: 'failing', revision } })
const withCanary = (): Fleet => new Fleet(4).until(11).says('web-1', { revision: 11 }).until(13)

await t.test(
  'a unit that ends by itself keeps its place, also once its run is forgotten',
  async (t) => {
    const fleet = withCanary().ends('web-1', { ...failing(11), presence: 'left' })
    t.match(fleet.until(20 * 60).verdict(staged), /web-1 stopped with it/)
  },
)

await t.test('one unit that nobody wants back is a scale-down, and two are not', async (t) => {
  const fleet = withCanary().ends('web-1')
  t.match(fleet.until(72).verdict(staged), /web-1 stopped with it/)
  t.match(fleet.until(73).verdict(staged), /^selects web-[234]$/)
  const again = rollout(naming('web-1', 'web-2'))
  t.match(fleet.ends('web-2').until(600).verdict(again), /web-1, web-2 stopped with it/)
})

await t.test('the place goes to its heir, and a second stop there is a failure', async (t) => {
  const fleet = withCanary().ends('web-1').until(14).start('cron-1').start('web-5').until(15)
  t.equal(fleet.verdict(staged), 'selects web-5')
  const again = rollout(naming('web-1', 'web-5'))
  t.equal(fleet.says('web-5', { revision: 15 }).until(17).verdict(again), 'is good')
  t.equal(fleet.ends('web-5').until(18).start('web-6').verdict(again), 'fails')
  t.equal(fleet.ends('web-3').verdict(again), 'selects web-6', 'unless the others stop too')
})

await t.test('a unit that refused to start without values has not crashed on them', async (t) => {
  const empty = { revision: 0, problem: { kind: 'refused', revision: 0 } } as const
  const fleet = new Fleet(0).until(10).start('web-1', empty).ends('web-1', empty)
  t.match(fleet.until(20).verdict(staged), /^0 of 1/)
  t.equal(fleet.start('web-1', { revision: 20 }).until(22).verdict(staged), 'is good')
  t.equal(fleet.says('web-1', failing(20)).verdict(staged), 'fails')
})

await t.test('an earlier change is a suspect only if the unit has never run it well', async (t) => {
  for (const [at, expected] of [
    [98, 'fails'],
    [60, 'stays'],
  ] as const) {
    const changes = [plainChange(at), plainChange(100, '/prod/b', 103)] as const
    const fleet = new Fleet(1).until(at).says('web-1', { revision: at })
    fleet.until(100).says('web-1', { revision: 100 }).until(102).ends('web-1', failing(100))
    t.equal(
      fleet
        .until(120)
        .start('web-1', { revision: 120 })
        .until(122)
        .verdict(...changes),
      'stays',
    )
    t.equal(fleet.says('web-1', failing(120)).verdict(...changes), expected)
  }
})

await t.test('one crash before a change does not excuse it', async (t) => {
  const fleet = new Fleet(1).until(50).ends('web-1', {}).until(51).start('web-1').until(60)
  t.equal(fleet.says('web-1', failing(60)).verdict(plainChange(60)), 'fails')
})
