/** What the search for who has seen a secret reads, and what it tells a reader from whom changes are hidden. */
import t from 'tap'
import { atOnce } from '../../../src/base/steps.js'
import { featureLevelMax, type Op } from '../../../src/core/approval/index.js'
import { whoHasSeen, type Exposure } from '../../../src/domain/secrets/index.js'
import { StateMachineHarness } from '../../support/state-machine/harness.js'

const harness = new StateMachineHarness({ genesis: { featureLevel: featureLevelMax } })
const { reads } = harness.machine
let count = 0

function sealing(path: string, keyReference: string): Op {
  count += 1
  return { action: 'put', path, sealed: { ciphertext: btoa(`secret ${count}`), keyReference } }
}

const carry = (...ops: Op[]): string =>
  harness.carry({ by: 'alice', ops }, ['bob', 'carol']).changeId

function withdrawn(by: string, ...ops: Op[]): string {
  const { changeId } = harness.propose({ by, ops })
  harness.withdraw(by, changeId)
  return changeId
}

const seen = (prefix: string): Exposure | undefined => atOnce(whoHasSeen(() => reads, prefix))[0]

await t.test(
  'neither the list of changes nor the secrets of other services are read',
  async (t) => {
    for (let n = 0; n < 70; n += 1) carry(sealing(`/prod/svc${n}/password`, `kms/svc${n}`))
    withdrawn('bob', sealing('/prod/zoo/password', 'kms/svc1'))
    const scans = t.capture(reads, 'scanChanges', reads.scanChanges.bind(reads))
    const histories = t.capture(reads, 'history', reads.history.bind(reads))
    t.match(seen('/prod/svc1/'), { knownTo: ['alice'], maybeKnownTo: ['bob'] })
    t.equal(scans().length, 0)
    t.strictSame(
      [...new Set(histories().map(({ args: [path] }) => path))],
      ['/prod/svc1/password', '/prod/zoo/password'],
    )
  },
)

await t.test('a plain value in another environment counts, also once it is deleted', async (t) => {
  const need = [{ count: 2, group: 'operators' }]
  const rule = { id: 'labs', paths: ['/lab*/**'], propose: { groups: ['operators'] }, need }
  const put = (path: string, value: string): Op => ({ action: 'put', path, value })
  harness.carry({ by: 'alice', set: { '/sys/policies/labs': { format: 1, rules: [rule] } } }, [
    'bob',
    'carol',
  ])
  carry(put('/lab-1/shop/other', 'x'), put('/lab/till/token', 'x'))
  carry(sealing('/prod/shop/token', 'kms/shop'))
  t.equal(seen('/prod/shop/')?.wasPlain, false)
  carry(put('/lab0/shop/token', 'x'))
  carry({ action: 'delete', path: '/lab0/shop/token' })
  t.equal(seen('/prod/shop/')?.wasPlain, true)
})

await t.test('only the values at paths of secrets are read', async (t) => {
  carry({ action: 'put', path: '/prod/shop/plain', value: 1 })
  carry(sealing('/prod/shop-admin/pin', 'kms/admin'), sealing('/prod/shop/gone', 'kms/shop'))
  carry({ action: 'delete', path: '/prod/shop/gone' })
  const gets = t.capture(reads, 'get', reads.get.bind(reads))
  for (const prefix of ['/prod/shop', '/prod/shop/', '/prod/shop/token']) {
    t.equal(seen(prefix)?.path, '/prod/shop/token')
    t.strictSame(
      gets().map(({ args: [path] }) => path),
      ['/prod/shop/token'],
    )
  }
})

await t.test('a preview leaves nothing in the index', async (t) => {
  const path = '/prod/shop/previewed'
  const command = harness.proposeCommand({ by: 'alice', ops: [sealing(path, 'kms/shop')] })
  reads.preview(command)
  t.strictSame(atOnce(reads.sealedNamesakes({ path })), [])
  harness.apply(command)
  t.equal(atOnce(reads.sealedNamesakes({ path })).length, 1)
})

await t.test('of a hidden change, a reader learns only the writes at open paths', async (t) => {
  const hidden = (): Op => sealing('/prod/bank/key', 'kms/bank')
  withdrawn('alice', sealing('/prod/a/key', 'kms/a'), hidden())
  const changeId = carry(sealing('/prod/b/key', 'kms/b'), hidden())
  // A restriction must not keep readers from verifying their current values.
  carry({ action: 'put', path: '/prod/b/key', value: 'none' })
  const readers = { paths: ['/prod/bank/**'], people: ['alice', 'bob', 'carol'], groups: [] }
  harness.carry({ by: 'alice', kind: 'policy', set: { '/sys/readers/bank': readers } }, [
    'bob',
    'carol',
  ])
  const access = reads.filterFor(null)
  const path = '/lab/bank/key'
  t.equal(atOnce(reads.sealedNamesakes({ path })).length, 4)
  t.strictSame(atOnce(reads.sealedNamesakes({ path, access })), [
    { path: '/prod/b/key', changeId, keyReference: 'kms/b' },
  ])
  t.strictSame(atOnce(reads.sealedPaths({ prefix: '/prod/bank/' })), ['/prod/bank/key'])
  t.strictSame(atOnce(reads.sealedPaths({ prefix: '/prod/bank/', access })), [])
  t.strictSame(atOnce(reads.writtenTwins({ path })), ['/prod/bank/key'])
  t.strictSame(atOnce(reads.writtenTwins({ path, access })), [])
})
