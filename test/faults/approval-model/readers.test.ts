// @slow
/** A sample of the histories that `npm run model -- --readers` plays. */
import t from 'tap'
import { featureLevelMax as level } from '../../../src/core/approval/index.js'
import { Coverage, ofReaders } from './coverage.js'
import { explore, faultsAt } from './explore.js'
import { shrink, tell } from './story.js'

/** The test goes on this far only while it lacks something, as it may after a change of the generator. */
const seedMax = 3000

await t.test('histories with logins and redactions have no fault', async (t) => {
  const coverage = new Coverage(ofReaders)
  for (let seed = 1; seed <= 60 || (coverage.missing.size > 0 && seed <= seedMax); seed++) {
    const run = await explore(seed, { level, coverage, variant: 'readers' })
    const [fault] = faultsAt(run, level)
    if (fault === undefined) continue
    const story = tell(await shrink(run, fault.kind, level), fault.kind, level)
    t.fail(`${fault.kind}. Repeat it: npm run model -- --readers --from ${seed} --histories 1`, {
      story,
    })
    return
  }
  t.strictSame([...coverage.missing], [], 'add these to generator/, and their meaning to model/')
})
