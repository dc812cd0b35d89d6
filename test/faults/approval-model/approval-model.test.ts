// @slow
/** A sample of the histories that `npm run model` plays. */
import t from 'tap'
import { featureLevelMax } from '../../../src/core/approval/index.js'
import { Coverage } from './coverage.js'
import type { Run } from './driver/run.js'
import { explore, faultsAt } from './explore.js'
import { shrink, tell } from './story.js'

/** A test goes on this far only while it lacks something, as it may after a change of the generator. */
const seedMax = 3000

await t.test(
  'the newest level has no fault in histories with every message, kind of change and rule field',
  async (t) => {
    const coverage = new Coverage()
    for (const known of ['message tally', 'kind freeze', 'policy.rules[].bake.reports.applied']) {
      t.ok(coverage.missing.has(known), `the decoders name ${known}`)
    }
    for (let seed = 1; seed <= 100 || (coverage.missing.size > 0 && seed <= seedMax); seed++) {
      const run = await explore(seed, { level: featureLevelMax, coverage })
      const [fault] = faultsAt(run, featureLevelMax)
      if (fault === undefined) continue
      const story = tell(
        await shrink(run, fault.kind, featureLevelMax),
        fault.kind,
        featureLevelMax,
      )
      t.fail(`${fault.kind}. Repeat it: npm run model -- --from ${seed} --histories 1`, { story })
      return
    }
    t.strictSame([...coverage.missing], [], 'add these to generator/, and their meaning to model/')
  },
)

/** Each with the first seed that `npm run model -- --level 14` names for it. It only saves the search. */
const faultsOfLevel14 = {
  'emergency revived': 116,
  'emergency does not lapse': 33,
  'rollback granted by the rule of another path': 41,
  'rollback time stretched by a stage': 293,
  'freeze passed by a rollback plan': 116,
  'freeze passed by a granted rollback': 21,
  'freeze passed by a layout': 2180,
  'quorum passed by another spelling': 24,
  'quorum passed by a mapping': 168,
  'activate out of scope': 171,
  'activate by an outside service': 8,
}

async function findAtLevel14(kind: string, firstSeed: number): Promise<Run> {
  for (let seed = firstSeed; seed <= seedMax; seed++) {
    const run = await explore(seed, { level: 14 })
    if (faultsAt(run, 14).some((fault) => fault.kind === kind)) return run
  }
  throw new Error(`No history shows: ${kind}`)
}

await t.test('the model finds what feature level 14 allows', async (t) => {
  for (const [kind, seed] of Object.entries(faultsOfLevel14))
    await t.resolves(findAtLevel14(kind, seed), kind)
})

await t.test('a failing history is cut down to a few lines', async (t) => {
  const kind = 'activate by an outside service'
  const run = await findAtLevel14(kind, faultsOfLevel14[kind])
  const short = await shrink(run, kind, 14)
  t.ok(short.steps.length <= run.steps.length / 4)
  t.match(
    tell(short, kind, 14),
    /: activate #\d+ => activate #\d+\n {2}FAULT activate by an outside/,
  )
})
