import t from 'tap'
import { withoutReplacedReleases } from '../../../../src/server/node/incidents/replaced-releases.js'

const release = '/deployments/prod/shop/release'
const first = { paths: [release, '/deployments/prod/shop/sha256-01'] }
const next = { paths: [release] }

await t.test('a release that was replaced is no suspect', async (t) => {
  t.same(withoutReplacedReleases([first, next]), [next])
})

await t.test('it stays one while it runs somewhere, or if its change did more', async (t) => {
  const stages = [
    { share: 10, bake: '5m' },
    { share: 100, bake: '5m' },
  ]
  const staged = { ...next, rollout: { stages, moves: [{ stage: 0, index: 1, at: 0 }] } }
  for (const changes of [
    [first, staged],
    [first, { paths: ['/deployments/prod/mail/release'] }],
    [{ paths: [release, '/prod/a'] }, next],
    [{ paths: ['/prod/a'] }, { paths: ['/prod/a'] }],
  ]) {
    t.same(withoutReplacedReleases(changes), changes)
  }
})
