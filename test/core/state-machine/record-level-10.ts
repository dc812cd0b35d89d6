/**
 * Records two logs in test/fixtures/logs/. In level-10.ndjson people use passkeys and security keys. In
 * refused-at-9.ndjson they try the same at level 9; a build without level 10 gives the same digest. The format and the
 * rules are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-level-10.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { SoftAuthenticator } from '../../../cluster/soft-authenticator.js'
import { envelopeToJson } from '../../../src/core/signing/index.js'
import {
  approve,
  documentOf,
  guardVault,
  keyedHarness,
  proposeKey,
  vaultPolicy,
} from '../../support/state-machine/authenticators.js'
import {
  bringFields,
  documentOf as clusterOf,
  documentOfEu,
  follow,
  proofOf,
  usHarness,
} from '../../support/state-machine/federation.js'
import { textOfLog } from './record-level-1.js'
import { json, signerOf, type StateMachineHarness } from '../../support/state-machine/harness.js'

export function recordLevelTen(): string {
  const { harness, alice, bob, carol, synced } = keyedHarness()
  guardVault(harness)
  const { changeId } = harness.propose({ by: 'alice', signer: alice, set: { '/vault/a': 1 } })
  harness.approve('bob', changeId)
  approve(harness, 'carol', changeId, synced)
  approve(harness, 'bob', changeId, bob.with({ origin: 'https://wiki.example.com' }))
  approve(harness, 'bob', changeId, bob.with({ counter: 1 }))
  approve(harness, 'bob', changeId, bob)
  approve(harness, 'carol', changeId, carol)
  const other = harness.propose({ by: 'bob', set: { '/prod/a': 1 } })
  approve(harness, 'carol', other.changeId, synced)
  proposeKey(harness, documentOf(harness, 'alice', new SoftAuthenticator('sk-ssh-es256', 'bob')))
  const revoked = { ...(harness.value(`/sys/keys/${bob.keyId}`) as object), status: 'revoked' }
  harness.propose({ by: 'alice', set: { [`/sys/keys/${bob.keyId}`]: json(revoked) } })
  harness.tick()
  harness.certify()
  return textOfLog(harness)
}

export async function recordRefusedAtNine(): Promise<string> {
  const us = usHarness()
  const byUma = (set: Parameters<StateMachineHarness['propose']>[0]['set'] & {}) =>
    us.propose({ by: 'uma', set })
  us.carry({ by: 'uma', set: { '/sys/cluster/featureLevel': 9 } }, ['vic', 'wes'])
  const key = new SoftAuthenticator('webauthn-es256', 'vic')
  const { authenticator: _authenticator, ...bare } = documentOf(us, 'vic', key)
  const proof = envelopeToJson(us.ackEnvelope('vic', key))
  const plain = { ...us.newKey('vic', signerOf('vic 2')), proof }
  for (const each of [documentOf(us, 'vic', key), bare, plain]) {
    byUma({ [`/sys/keys/${each.keyId}`]: json(each) })
  }
  us.acknowledge('vic', key)
  us.acknowledge('vic', { ...key.with({}), keyId: signerOf('vic').keyId })
  byUma(vaultPolicy)

  const { harness: eu, alice, bob, carol } = keyedHarness()
  const people = [{ person: 'bob', ...bob.description }]
  byUma({ [documentOfEu]: json(clusterOf(eu, { people, need: 1 })) })
  follow(us, clusterOf(eu))
  // An assertion in the revision, in an approval, and in the leaf alone.
  for (const place of ['revision', 'approval', 'leaf']) {
    const signer = place === 'revision' ? alice : signerOf('alice')
    const { changeId } = eu.propose({ by: 'alice', signer, set: { [`/prod/${place}`]: 1 } })
    approve(eu, 'bob', changeId, place === 'approval' ? bob : signerOf('bob'))
    approve(eu, 'carol', changeId, place === 'leaf' ? carol : signerOf('carol'))
    eu.certify()
    const whole = await proofOf(eu, changeId)
    const approvals = whole.approvals.filter(({ keyId }) => keyId !== carol.keyId)
    us.propose(bringFields({ eu, us }, { ...whole, approvals }))
  }
  return textOfLog(us)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) {
  writeFileSync('test/fixtures/logs/level-10.ndjson', recordLevelTen())
  writeFileSync('test/fixtures/logs/refused-at-9.ndjson', await recordRefusedAtNine())
}
