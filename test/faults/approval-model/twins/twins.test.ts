// @slow
/** A sample of the histories that `npm run model -- --twins` plays. */
import t from 'tap'
import { featureLevelMax } from '../../../../src/core/approval/index.js'
import { explore } from './explore.js'

await t.test('at the newest level, twins look the same to callers without the right', async (t) => {
  const outcomes = new Set<string>()
  for (let seed = 1; seed <= 20; seed++) {
    const run = await explore(seed, featureLevelMax)
    t.strictSame([...run.faults], [], `npm run model -- --twins --from ${seed} --histories 1`)
    for (const [at, step] of run.steps.entries())
      if (step.word === 'propose' && step.by === 'mallory') outcomes.add(run.outcomes[at] ?? '')
  }
  for (const outcome of [
    'accepted',
    'NOT_A_READER',
    'SECRET_NOT_SEALED',
    'NOT_PROMOTED',
    'STAGES_REQUIRED',
  ])
    t.ok(outcomes.has(outcome), `some guess gets the answer ${outcome}`)
})

await t.test('at level 15, the hashes of records confirm guesses', async (t) => {
  const kinds: string[] = []
  for (const seed of [1, 2, 3]) kinds.push(...(await explore(seed, 15)).faults.keys())
  t.ok(kinds.includes('hash confirms a guess in record entry'))
  t.ok(kinds.includes('hash confirms a guess in a certified receipt'))
})
