// @integration
/** The eight digits by which people name a change stay its own. */
import t from 'tap'
import { composePropose, sign } from '../../../../src/client/api/index.js'
import { command, InProcessCluster } from '../../../support/in-process-cluster.js'

const cluster = new InProcessCluster({ nodes: 1 })
t.teardown(() => cluster.stopAll())
await cluster.startAll()
const leader = await cluster.leader()

function proposal(
  person: 'alice' | 'bob',
  digits: string,
  modRevision = 0,
): ReturnType<typeof command> {
  const { people, clusterId } = cluster
  const signer = people[person]
  const path = '/prod/pool'
  const composed = composePropose({
    clusterId,
    person,
    keyId: signer.keyId,
    changeId: digits.padEnd(32, '0'),
    title: 'Resize',
    ops: [{ action: 'put', path, value: 4 }],
    base: [{ path, modRevision }],
  })
  return command(sign(composed, signer))
}

await t.test('a short id belongs to the first change that has it', async (t) => {
  const first = proposal('alice', 'c0ffee001')
  t.match(await leader.submit(first), { kind: 'accepted' })
  for (const person of ['alice', 'bob'] as const) {
    t.match(await leader.submit(proposal(person, 'c0ffee002')), {
      refusal: { code: 'WRONG_REVISION', details: { isShortIdTaken: true } },
    })
  }
  t.match(await leader.submit(first), { kind: 'accepted', repeated: true })
  t.match(await leader.submit(proposal('bob', 'c0ffee01')), { kind: 'accepted' })
})

await t.test('of proposals with one short id that arrive together, one is opened', async (t) => {
  await Promise.allSettled([1, 2, 3].map((n) => leader.submit(proposal('bob', `facade00${n}`))))
  const { value } = await leader.read('local', (reads) =>
    reads.changes({ idPrefix: 'facade00', limit: 3 }),
  )
  t.equal(value.length, 1)
})

await t.test('a refused proposal holds no short id', async (t) => {
  t.match(await leader.submit(proposal('bob', 'decade001', 7)), { refusal: { code: 'STALE_BASE' } })
  t.match(await leader.submit(proposal('alice', 'decade002')), { kind: 'accepted' })
})
