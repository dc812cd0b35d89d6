// @slow
/** A sample of the histories that `npm run model -- --delivery` plays. */
import t from 'tap'
import { featureLevelMax } from '../../../src/approval/index.js'
import { explore, patienceMs, shrink, tell } from './delivery/explore.js'
import type { Step } from './delivery/history.js'
import { Run, tookEffect } from './delivery/run.js'

/** A test goes on this far only while it lacks something, as it may after a change of the generator. */
const seedMax = 100

await t.test('approved values reach their readers, after every kind of step', async (t) => {
  const missing = new Set<Step['word']>([
    'write',
    'write again',
    'approve',
    'roll back',
    'propose the inverse',
    'restrict',
    'scope',
    'upgrade',
    'finish the stages',
    'wait',
    'end early',
    'restart',
  ])
  for (let seed = 1; seed <= 12 || (missing.size > 0 && seed <= seedMax); seed++) {
    const run = await explore(seed, featureLevelMax)
    for (const [at, { word }] of run.steps.entries())
      if (tookEffect(run.results[at] ?? '')) missing.delete(word)
    const [kind] = run.faults.keys()
    if (kind === undefined) continue
    const story = tell(await shrink(run, kind), kind)
    t.fail(`${kind}. Repeat it: npm run model -- --delivery --from ${seed} --histories 1`, {
      story,
    })
    return
  }
  t.strictSame([...missing], [])
})

await t.test('the model finds that at level 15 a restriction stops other readers', async (t) => {
  const kind = 'new replica: stopped by other paths'
  for (let seed = 1; seed <= seedMax; seed++) {
    const run = await explore(seed, 15)
    if (!run.faults.has(kind)) continue
    t.match(tell(run, kind), /restrict .* => ACTIVE\n[^]*FAULT .*UNPROVEN/)
    return
  }
  t.fail(`No history shows: ${kind}`)
})

const prefix = '/prod/payments/'
const [port, host, key] = [`${prefix}PORT`, `${prefix}db/host`, `${prefix}vault/key`]
const readers = [{ service: 'payments', prefix, way: 'json file', isCanary: false }] as const

function play(steps: readonly Step[]): Promise<Run> {
  const run = new Run({ firstLevel: featureLevelMax, level: featureLevelMax, readers })
  return run.during(patienceMs, async () => {
    for (const step of steps) await run.take(step)
  })
}

await t.test(
  'changes still arrive after the correction of a bad value is rolled back',
  async (t) => {
    for (const word of ['roll back', 'propose the inverse'] as const) {
      for (const [path, correction] of [
        [key, null],
        [port, { plain: 'v1' }],
      ] as const) {
        const steps: readonly Step[] = [
          { word: 'write', change: 1, set: { [port]: { plain: 'v1' }, [host]: { plain: 'v2' } } },
          { word: 'write', change: 2, set: { [path]: { secret: 'v3', sealedFor: 'mail' } } },
          { word: 'write', change: 3, set: { [path]: correction } },
          { word: 'restart' },
          { word, change: 3 },
          { word: 'write', change: 4, set: { [host]: { plain: 'v4' } } },
          { word: 'restart' },
        ]
        const run = await play(steps)
        t.ok(run.results.every(tookEffect), run.results.join())
        t.strictSame([...run.faults], [], `${word}, at ${path}`)
      }
    }
  },
)

await t.test('a value that ends under a held-back change does not stand in for it', async (t) => {
  const run = await play([
    { word: 'write', change: 1, set: { [port]: { plain: 'v1' }, [host]: { plain: 'v2' } } },
    { word: 'write', change: 2, set: { [host]: { plain: 'v3' } }, lasts: '5m' },
    { word: 'write', change: 3, set: { [host]: { secret: 'v4', sealedFor: 'mail' } } },
    { word: 'wait' },
    { word: 'restart' },
    { word: 'roll back', change: 3 },
    { word: 'restart' },
  ])
  t.ok(run.results.every(tookEffect), run.results.join())
  t.strictSame([...run.faults], [])
})
