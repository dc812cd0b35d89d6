// @integration
/** How a restored cluster reaches a node that does not know it any more. */
import t from 'tap'
import { showRestore } from '../../../../src/server/node/transport/index.js'
import { group, newAuthority, startPeers, tlsOf } from './nodes.js'

const deadlineMs = 10_000

await t.test('a node that is no member is heard, if it is of the same CA', async (t) => {
  const [old, member] = await group(2)
  if (old === undefined || member === undefined) throw new Error('no options')
  const { seen } = await startPeers(t, { ...old, peers: [] })
  const place = { id: old.nodeId, address: old.listen }
  const shown = { restore: { signed: 'by people' }, asks: true }
  t.equal(await showRestore(member, place, shown, deadlineMs), 'ends')
  t.same(seen.happened, ['restore {"signed":"by people"} asked'])

  const stranger = {
    tls: { ...(await tlsOf(await newAuthority('another'), 'node-2')), ca: old.tls.ca },
  }
  const failure = { code: 'UNREACHABLE' }
  await t.rejects(showRestore(stranger, place, shown, deadlineMs), failure)
  const other = { ...place, id: 'node-9' }
  await t.rejects(
    showRestore(member, other, shown, deadlineMs),
    failure,
    'another node lives there now',
  )
  t.equal(seen.happened.length, 1)
})
