/** Client data outside the form of the standard counts from feature level 14, and not before. */
import t from 'tap'
import { SoftAuthenticator } from '../../../cluster/soft-authenticator.js'
import { checkReceipt } from '../../../src/core/audit/receipt/index.js'
import { verifyStrict } from '../../../src/core/signing/index.js'
import { LogReplay } from '../../../src/domain/queries/audit/log-replay.js'
import type { Applied } from '../../../src/core/state-machine/index.js'
import { android, otherClientData, writtenAs } from '../signing/client-data-forms.js'
import { approve, keyedHarness, proposeKey } from '../../support/state-machine/authenticators.js'
import {
  bringFields,
  documentOf,
  follow,
  proofOf,
  usHarness,
  usQuorum,
} from '../../support/state-machine/federation.js'
import { json, outcome } from '../../support/state-machine/harness.js'

const said = ({ result }: Applied): string =>
  result?.kind === 'refused' ? `${result.refusal.code}: ${result.refusal.message}` : 'accepted'

function harnessAt(featureLevel: number) {
  const keyed = keyedHarness()
  const { harness } = keyed
  harness.carry({ by: 'alice', set: { '/sys/cluster/featureLevel': featureLevel } }, [
    'bob',
    'carol',
  ])
  const phone = new SoftAuthenticator('webauthn-es256', 'phone')
  const document = {
    ...harness.newKey('bob', phone.with(writtenAs(android))),
    ...phone.description,
  }
  return { ...keyed, registered: proposeKey(harness, document) }
}

await t.test('at level 13 it is refused, and the refusal names the browser and the level', (t) => {
  const { harness, bob, registered } = harnessAt(13)
  t.match(said(registered), 'is not signed by the new key', 'the recorded text stays')
  const { changeId } = harness.propose({ by: 'alice' })
  for (const [name, form] of Object.entries(otherClientData)) {
    const applied = approve(harness, 'bob', changeId, bob.with(writtenAs(form)))
    t.match(said(applied), /^BAD_SIGNATURE: .*browser or password manager .* level 14/, name)
    t.strictSame(applied.leaves, [])
  }
  const elsewhere = bob.with({ ...writtenAs(android), origin: 'https://wiki.example.com' })
  t.match(said(approve(harness, 'bob', changeId, elsewhere)), 'on another page')
  t.end()
})

await t.test('at level 14 it registers and approves, and verifies offline', async (t) => {
  const { harness, bob, synced, registered } = harnessAt(14)
  t.equal(said(registered), 'accepted')
  const { changeId } = harness.propose({ by: 'alice' })
  const seen = json(harness.change(changeId).challenge!)
  const keePass = writtenAs(otherClientData['as KeePassXC writes it'])
  t.equal(
    outcome(harness.decide('approve', 'bob', changeId, { seen }, bob.with(writtenAs(android)))),
    'OPEN',
  )
  t.equal(
    outcome(harness.decide('approve', 'carol', changeId, { seen }, synced.with(keePass))),
    'ACTIVE',
  )
  harness.certify()
  t.equal(checkReceipt(await harness.receipt(changeId), harness.trust).verdict, 'valid')

  const proof = await proofOf(harness, changeId)
  const us = usHarness()
  const people = [
    { person: 'bob', ...bob.description },
    { person: 'carol', ...synced.description },
  ]
  const bringAt = (level: number): string => {
    us.carry({ by: 'uma', set: { '/sys/cluster/featureLevel': level } }, usQuorum)
    if (level === 13) follow(us, documentOf(harness, { people }))
    return said(us.propose(bringFields({ eu: harness, us }, proof)))
  }
  t.match(
    bringAt(13),
    /^ORIGIN_INVALID: .*who approved it: 0/,
    'a following cluster needs the level',
  )
  t.equal(bringAt(14), 'accepted')

  const { genesis, clusterId } = harness
  const replay = new LogReplay({ genesis, clusterId, verify: verifyStrict, part: () => undefined })
  t.strictSame(
    harness.leaves.flatMap(({ bytes }) => replay.take(bytes) ?? []),
    [],
  )
})
