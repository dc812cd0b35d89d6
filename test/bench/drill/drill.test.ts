// @integration
/** Tests the drill's clock and incidents, on which its figures depend. */
import t from 'tap'
import { figuresOf } from './figures.js'
import { drillKinds, planIncident } from './incidents.js'
import { runIncident } from './run-incident.js'
import { VirtualTime } from './virtual-time.js'

await t.test('virtual time calls in the order of time, also what is set on the way', async (t) => {
  const time = new VirtualTime()
  const rung: [string, number][] = []
  const note = (name: string) => () => {
    rung.push([name, time.nowMs])
  }
  time.after(30, note('late'))
  time.after(10, () => {
    note('first')()
    time.after(5, note('set by the first'))
  })
  time.after(10, note('second'))
  time.after(20, note('cancelled'))()
  time.after(99, note('after the end'))
  await time.pass(50)
  t.same(rung, [
    ['first', 10],
    ['second', 10],
    ['set by the first', 15],
    ['late', 30],
  ])
  t.equal(time.nowMs, 50)
})

await t.test(
  'a plan is the same for its seed, and begins before its change only if it says so',
  (t) => {
    for (const kind of drillKinds) {
      const { trouble: _, ...plan } = planIncident(kind, 7)
      const { trouble: _again, ...again } = planIncident(kind, 7)
      t.same(plan, again)
      t.ok(plan.changes.length > (plan.guilty === undefined ? 0 : 1), 'innocent ones are about')
      if (plan.guilty !== undefined) t.ok(plan.guilty.atMs <= plan.beginsMs, kind)
    }
    t.end()
  },
)

await t.test(
  'a guilty change goes back after its first bad sample, the same way each time',
  async (t) => {
    const plan = planIncident('step', 101)
    const outcome = await runIncident(plan)
    t.same(
      outcome.rolledBack.map(({ change }) => change),
      [plan.guilty],
    )
    const { median, right, wrong } = figuresOf([outcome])
    t.ok(median !== null && median > 0, 'nobody acts on what was not measured')
    t.same([right, wrong], [1, 0])
    t.same((await runIncident(plan)).rolledBack, outcome.rolledBack)
  },
)

await t.test('what went wrong before every change takes none back', async (t) => {
  const { rolledBack, firstBadMs } = await runIncident(planIncident('began before the change', 100))
  t.same([rolledBack, firstBadMs], [[], undefined])
})
