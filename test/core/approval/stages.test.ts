/** Plans of stages, and whom they reach. */
import fc from 'fast-check'
import t from 'tap'
import { deliveredAt, type Reader, type Stage } from '../../../src/core/approval/index.js'
import { isReached } from '../../../src/core/approval/delivery.js'
import { checkStages } from '../../../src/core/approval/stages.js'
import '../../support/property-seed.js'

const europe = [{ name: 'region', value: 'eu' }]
const share = (percent: number): Stage => ({ share: percent, bake: '5m' })

await t.test('a plan ends with everybody, and each share is larger than the one before', (t) => {
  const eu: Stage = { labels: europe, bake: '5m' }
  const rows: readonly (readonly [stages: readonly Stage[], said: RegExp | null])[] = [
    [[share(100)], null],
    [[share(10), eu, share(100)], null],
    [[eu, share(1), share(100)], null],
    [[share(10)], /^stages must end with a stage of share 100/],
    [[share(100), eu], /^stages must end with a stage of share 100/],
    [[share(20), eu, share(10), share(100)], /^stages must reach more with each share/],
    [[share(10), share(10), share(100)], /^stages must reach more with each share/],
    [[share(100), share(100)], /^stages must reach more with each share/],
  ]
  for (const [stages, said] of rows) {
    const fault = checkStages({ kind: 'config', stages })
    if (said === null) t.equal(fault, null, JSON.stringify(stages))
    else t.match(fault?.message, said, JSON.stringify(stages))
  }
  t.match(checkStages({ kind: 'policy', stages: [share(100)] })?.message, /of kind config/)
  t.end()
})

const changeId = fc.nat().map((n) => n.toString(16).padStart(32, '0'))
const reader: fc.Arbitrary<Reader> = fc.record(
  { unit: fc.string({ minLength: 1 }), labels: fc.constantFrom([], europe) },
  { requiredKeys: ['unit'] },
)
const plans = fc
  .uniqueArray(fc.integer({ min: 1, max: 99 }), { maxLength: 5 })
  .map((shares) => shares.sort((a, b) => a - b).map(share))
  .chain((shares) =>
    fc.nat({ max: shares.length }).map((at) => {
      const eu: Stage = { labels: europe, bake: '1m' }
      return [...shares.slice(0, at), eu, ...shares.slice(at), share(100)]
    }),
  )

await t.test('property: exactly one stage reaches a reader, and it stays reached', (t) => {
  fc.assert(
    fc.property(plans, changeId, fc.option(reader, { nil: undefined }), (stages, id, who) => {
      const reached = stages.map((_, at) => isReached(stages, at, id, who))
      const first = reached.indexOf(true)
      t.ok(first >= 0 && reached.slice(first).every(Boolean))
      const moves = stages.map((_, index) => ({ index }))
      t.equal(deliveredAt({ changeId: id, stages, moves }, who), first)
      if (who === undefined) t.equal(first, stages.length - 1, 'nobody in particular comes last')
    }),
  )
  t.end()
})

await t.test('a share is that share of the units, and each change draws anew', (t) => {
  const replicas = Array.from({ length: 10_000 }, (_, n) => ({ unit: `shop-${n}` }))
  const reachedBy = (id: string, percent: number) =>
    replicas.filter((replica) => isReached([share(percent), share(100)], 0, id, replica))
  const [one, other] = ['1a', '2b'].map((id) => reachedBy(id.padStart(32, '0'), 10))
  const both = one?.filter((replica) => other?.includes(replica)) ?? []
  for (const [count, expected] of [
    [one?.length, 1000],
    [other?.length, 1000],
    [both.length, 100],
    [reachedBy('3c'.padStart(32, '0'), 99).length, 9900],
  ] as const) {
    // Four standard deviations of 10,000 draws at most.
    t.ok(Math.abs((count ?? 0) - expected) < 120, `${String(count)} of about ${expected}`)
  }
  t.end()
})
