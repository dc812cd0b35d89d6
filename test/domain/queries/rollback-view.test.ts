import t from 'tap'
import { Table } from '../../../src/core/state-machine/state/table.js'
import { StateMachineHarness } from '../../support/state-machine/harness.js'

await t.test(
  'the changes to roll back first are found without reading those of other paths',
  async (t) => {
    const harness = new StateMachineHarness()
    const write = (...names: readonly string[]): string => {
      const set = Object.fromEntries(names.map((name) => [`/prod/${name}`, harness.index]))
      return harness.carry({ by: 'alice', set }, ['bob', 'carol']).changeId
    }
    const [oldest = '', ...later] = [['a'], ['a', 'b'], ['b']].map((names) => {
      const changeId = write(...names)
      for (let n = 0; n < 5; n += 1) write(`other/${n}`)
      return changeId
    })
    const read = new Set<string>()
    // eslint-disable-next-line @typescript-eslint/unbound-method -- It is called with its table below.
    const { get } = Table.prototype
    t.capture(Table.prototype, 'get', function (this: Table<object>, id: string): unknown {
      if (this.name === 'activation') read.add(id)
      return get.call(this, id)
    })
    t.strictSame(harness.change(oldest).wayBack?.first, later.toReversed())
    t.equal(read.size, 3)
  },
)
