// @integration
/** Passkeys and security keys in the state machine, in receipts and in the audit log (feature level 10). */
import t from 'tap'
import { SoftAuthenticator } from '../../../cluster/soft-authenticator.js'
import { limits } from '../../../src/core/approval/index.js'
import { checkReceipt } from '../../../src/core/audit/receipt/index.js'
import { signJointly } from '../../../src/core/signing/sign.js'
import {
  envelopeFromJson,
  envelopeToJson,
  pae,
  previewBytes,
  sha256Hex,
  toBase64,
  verifyStrict,
  type Signer,
} from '../../../src/core/signing/index.js'
import { LogReplay } from '../../../src/domain/queries/audit/log-replay.js'
import { restoreMachine } from '../../../src/domain/queries/machine.js'
import { beginEpoch, type Applied } from '../../../src/core/state-machine/index.js'
import { ReceiptHarness } from '../../support/state-machine/receipt-harness.js'
import { AuditHarness, quorum } from '../../support/state-machine/audit-harness.js'
import {
  approve,
  deviceBound,
  documentOf,
  guardVault,
  keyedHarness,
  proposeKey,
  register,
  vaultPolicy,
} from '../../support/state-machine/authenticators.js'
import { breakGlass, emergency } from '../../support/state-machine/emergencies.js'
import {
  bringFields,
  documentOf as clusterOf,
  follow,
  proofOf,
  usQuorum,
  usHarness,
} from '../../support/state-machine/federation.js'
import { ended, planned, signed } from '../../support/state-machine/restores.js'
import {
  group,
  hour,
  json,
  keyOf,
  minute,
  outcome,
  policy,
  rule,
  signerOf,
} from '../../support/state-machine/harness.js'

const said = ({ result }: Applied): string =>
  result?.kind === 'refused' ? `${result.refusal.code}: ${result.refusal.message}` : 'accepted'

await t.test('a change is proposed and approved with authenticators alone', async (t) => {
  const { harness, alice, bob, synced } = keyedHarness()
  const { changeId } = harness.propose({ by: 'alice', signer: alice })
  t.equal(outcome(approve(harness, 'bob', changeId, bob)), 'OPEN')
  t.equal(outcome(approve(harness, 'carol', changeId, synced)), 'ACTIVE')
  harness.certify()

  const receipt = await harness.receipt(changeId)
  t.equal(checkReceipt(receipt, harness.trust).verdict, 'valid')
  const elsewhere = receipt.approvals.map((each) => {
    if (each.keyId !== bob.keyId) return each
    const origin = 'https://wiki.example.com'
    return { ...each, signature: bob.sign(pae(each.type, each.body), { origin }) }
  })
  t.match(checkReceipt({ ...receipt, approvals: elsewhere }, harness.trust), { verdict: 'invalid' })

  const { genesis, clusterId, machine } = harness
  const replay = new LogReplay({ genesis, clusterId, verify: verifyStrict, part: () => undefined })
  t.strictSame(
    harness.leaves.flatMap(({ bytes }) => replay.take(bytes) ?? []),
    [],
  )
  t.equal(replay.unchecked, null, 'the audit log replays')
  const stored = restoreMachine(genesis, clusterId, machine.records())
  t.equal(stored.recomputeDigest(), machine.status().stateDigest)
})

await t.test('an approval counts in no other cluster and for no other change', (t) => {
  const { harness, bob } = keyedHarness()
  const { harness: other } = keyedHarness({ genesis: { name: 'other' } })
  const [one, two] = [1, 2].map((value) =>
    harness.propose({ by: 'alice', set: { '/prod/a': value } }),
  )
  const command = harness.decisionCommand('approve', 'bob', one!.changeId, {}, bob)
  const moved = (to: AuditHarness, changeId: string): string => {
    const { envelope } = to.decisionCommand('approve', 'bob', changeId, {}, bob)
    return outcome(to.submit({ ...envelope, signature: command.envelope.signature }))
  }
  t.equal(outcome(other.apply(command)), 'WRONG_CLUSTER')
  t.equal(moved(other, other.propose({ by: 'alice' }).changeId), 'BAD_SIGNATURE')
  t.equal(moved(harness, two!.changeId), 'BAD_SIGNATURE')
  t.equal(outcome(harness.apply(command)), 'OPEN')
  t.end()
})

await t.test('a signature that does not fit the registered key is noise, and says why', (t) => {
  const { harness, bob, carol } = keyedHarness()
  const { changeId } = harness.propose({ by: 'alice' })
  const asPasskey = new SoftAuthenticator('webauthn-ed25519', 'carol').with({})
  const rows: readonly (readonly [string, Signer, string])[] = [
    ['bob', bob.with({ origin: 'https://wiki.example.com' }), 'on another page than https://ops'],
    ['bob', bob.with({ rpId: 'ops.example.com' }), 'it was not made for example.com'],
    ['bob', bob.with({ flags: 0x04 }), 'without a touch'],
    ['bob', bob.with({ flags: 0x19 }), 'its authenticator allows copies'],
    ['carol', carol.asPlainKey(), 'not that of a passkey or security key'],
    ['carol', { ...asPasskey, keyId: carol.keyId }, 'of kind webauthn-ed25519, and the key is'],
    ['carol', { ...carol.with({}), keyId: signerOf('carol').keyId }, 'does not verify'],
  ]
  for (const [by, signer, why] of rows) {
    const applied = approve(harness, by, changeId, signer)
    t.match(said(applied), new RegExp(`^BAD_SIGNATURE: .*${why}`))
    t.strictSame(applied.leaves, [])
  }
  t.strictSame(harness.change(changeId).decisions, [])
  t.end()
})

await t.test('a counter that does not rise is refused, and recorded', (t) => {
  const { harness, bob } = keyedHarness()
  const next = (counter: number): Applied =>
    harness.propose({ by: 'bob', signer: bob.with({ counter }) })
  t.equal(outcome(next(50)), 'OPEN')
  for (const counter of [50, 49, 0]) t.equal(outcome(next(counter)), 'KEY_COUNTER')
  t.match(harness.fields.at(-1), { type: 'refused', actor: 'bob', body: { code: 'KEY_COUNTER' } })
  harness.machine = restoreMachine(harness.genesis, harness.clusterId, harness.machine.records())
  t.equal(outcome(next(49)), 'KEY_COUNTER', 'also after a restart')
  t.equal(outcome(next(51)), 'OPEN')
  const refused = harness.propose({
    by: 'bob',
    signer: bob.with({ counter: 60 }),
    set: { '/x': 1 },
  })
  t.equal(outcome(refused), 'AUTHOR_NOT_ALLOWED')
  t.equal(outcome(next(55)), 'KEY_COUNTER', 'a refused message has raised it too')
  t.end()
})

await t.test('the same bytes get their first result, whatever was signed since', (t) => {
  const { harness, bob } = keyedHarness()
  const [early, overtaken, late] = [1, 2, 3].map(() =>
    harness.proposeCommand({ by: 'bob', signer: bob }),
  )
  const first = harness.apply(early!).result
  t.equal(outcome(harness.apply(late!)), 'OPEN')
  t.strictSame(harness.apply(early!).result, { ...first, repeated: true })
  t.equal(outcome(harness.apply(overtaken!)), 'KEY_COUNTER')
  t.match(harness.apply(overtaken!).result, { refusal: { code: 'KEY_COUNTER' }, repeated: true })
  t.equal(outcome(harness.propose({ by: 'bob', signer: bob })), 'OPEN', 'signed again, it counts')
  t.end()
})

await t.test('what anybody can send again does not look like a copied key', (t) => {
  const { harness } = keyedHarness()
  const key = new SoftAuthenticator('sk-ssh-ed25519', 'another')
  key.counter = 100
  const document = documentOf(harness, 'bob', key)
  harness.carry({ by: 'alice', set: { [`/sys/keys/${key.keyId}`]: json(document) } }, quorum)
  const proof = envelopeFromJson(document.proof!)
  t.equal(proof.kind === 'ok' && outcome(harness.submit(proof.envelope)), 'REPLAYED')
  const ack = harness.acknowledge('bob', key.with({ counter: 100 }))
  t.equal(outcome(ack), 'KEY_COUNTER', 'the counter starts at that of the proof')

  const old = harness.ackEnvelope('bob', key, { notAfter: harness.now + hour })
  t.equal(outcome(harness.submit(old)), 'accepted')
  harness.tick(2 * hour)
  t.equal(outcome(harness.submit(old)), 'EXPIRED')
  t.end()
})

await t.test('a key that does not count signs in any order, and a preview counts nothing', (t) => {
  const { harness, bob, synced } = keyedHarness()
  const commands = [1, 2].map(() => harness.proposeCommand({ by: 'carol', signer: synced }))
  t.strictSame(
    commands.reverse().map((each) => outcome(harness.apply(each))),
    ['OPEN', 'OPEN'],
  )

  const command = harness.proposeCommand({ by: 'bob', signer: bob })
  const { envelope } = command
  const signature = bob.sign(previewBytes(pae(envelope.type, envelope.body)))
  const preview = { ...command, envelope: { ...envelope, signature } }
  t.equal(harness.machine.reads.preview(preview).result.kind, 'accepted')
  t.equal(outcome(harness.apply(preview)), 'BAD_SIGNATURE')
  t.equal(outcome(harness.apply(command)), 'OPEN')
  t.end()
})

await t.test('a key is registered once, for a human, with proof under its own terms', (t) => {
  const { harness, bob } = keyedHarness()
  const fresh = new SoftAuthenticator('webauthn-es256', 'fresh')
  const good = documentOf(harness, 'bob', fresh)
  const proofBy = (signer: Signer) => envelopeToJson(harness.ackEnvelope('bob', signer))
  const again = (...given: ConstructorParameters<typeof SoftAuthenticator>) =>
    documentOf(harness, 'alice', new SoftAuthenticator(...given))
  const synced = new SoftAuthenticator('webauthn-es256', 'fresh', { deviceBound: 'no' })
  const plain = new SoftAuthenticator('sk-ssh-ed25519', 'carol').asPlainKey()
  const plainId = sha256Hex(plain.publicKeySpki)
  const rows = [
    [again('webauthn-es256', 'bob', { origins: ['https://example.com'] }), 'under another key id'],
    [again('sk-ssh-es256', 'bob'), 'under another key id'],
    [harness.newKey('alice', { ...plain, keyId: plainId }), 'under another key id'],
    [{ ...documentOf(harness, 'agent', fresh), uses: ['propose'] }, 'must be ed25519'],
    [{ ...good, ...synced.description }, 'keyId is not the digest'],
    [{ ...good, proof: proofBy(fresh.with({ origin: 'https://example.com' })) }, 'is not signed'],
    [{ ...good, proof: proofBy(fresh.with({ flags: 0x19 })) }, 'is not signed'],
    [{ ...good, proof: proofBy({ ...bob.with({}), keyId: fresh.keyId }) }, 'is not signed'],
    [{ ...good, authenticator: null as never }, 'authenticator must have exactly'],
    [{ ...good, algorithm: [] as never }, 'algorithm must be one of'],
  ] as const
  for (const [document, why] of rows) {
    t.match(said(proposeKey(harness, document)), new RegExp(`^BODY_INVALID: .*${why}`))
  }

  const both = [good, documentOf(harness, 'carol', synced)].map((each) => proposeKey(harness, each))
  for (const { changeId } of both) for (const by of quorum) harness.approve(by, changeId)
  t.equal(harness.state(both[0]!.changeId), 'ACTIVE')
  t.equal(harness.value(`/sys/keys/${synced.keyId}`), undefined, 'nor by two changes at once')
  t.end()
})

await t.test('a rule can ask for device-bound keys, and says so', async (t) => {
  const { harness, bob, carol, synced } = keyedHarness({
    humans: ['alice', 'bob', 'carol', 'dave'],
  })
  guardVault(harness)
  const { changeId } = harness.propose({ by: 'alice', set: { '/prod/a': 1, '/vault/a': 1 } })
  t.match(harness.change(changeId).explanation.seats[0], { candidates: ['bob', 'carol'] })
  t.equal(
    said(harness.approve('bob', changeId)),
    'KEY_NOT_DEVICE_BOUND: rule vault/vault needs a device-bound key, and this key of bob can be copied',
  )
  t.equal(outcome(approve(harness, 'carol', changeId, synced)), 'KEY_NOT_DEVICE_BOUND')
  t.equal(outcome(harness.reject('dave', changeId)), 'OPEN', 'any key can say no')
  approve(harness, 'bob', changeId, bob)
  t.equal(outcome(approve(harness, 'carol', changeId, carol)), 'ACTIVE')
  harness.certify()
  t.equal(checkReceipt(await harness.receipt(changeId), harness.trust).verdict, 'valid')
  t.doesNotThrow(() => harness.carry({ by: 'alice', set: { '/prod/b': 1 } }, quorum))
})

await t.test('a receipt of nodes that counted a key that can be copied is invalid', async (t) => {
  const { harness, bob, synced } = keyedHarness()
  guardVault(harness)
  const { changeId } = harness.propose({ by: 'alice', set: { '/vault/a': 1 } })
  approve(harness, 'bob', changeId, bob)
  // In the memory of the nodes only: the stored document stays as it is.
  const { authenticator } = harness.value(`/sys/keys/${synced.keyId}`) as { authenticator: object }
  Object.assign(authenticator, { deviceBound: 'yes' })
  t.equal(outcome(approve(harness, 'carol', changeId, synced)), 'ACTIVE')
  Object.assign(authenticator, { deviceBound: 'no' })
  harness.certify()
  const { verdict, findings } = checkReceipt(await harness.receipt(changeId), harness.trust)
  t.equal(verdict, 'invalid')
  t.match(JSON.stringify(findings), 'needs a device-bound key')
})

await t.test('an earlier approval says why it no longer counts', (t) => {
  const { harness } = keyedHarness()
  const { changeId } = harness.propose({ by: 'alice' })
  harness.approve('bob', changeId)
  const stricter = policy({ id: 'hardware', paths: ['/prod/**'], ...deviceBound })
  harness.carry({ by: 'alice', set: { '/sys/policies/hardware': json(stricter) } }, quorum)
  t.match(harness.change(changeId).decisions, [{ whyNot: { code: 'KEY_NOT_DEVICE_BOUND' } }])
  t.end()
})

await t.test('to ask for them tightens a rule, and to stop asking weakens it', (t) => {
  const harness = new ReceiptHarness({}, 10)
  for (const by of ['alice', 'bob', 'carol']) {
    register(harness, by, new SoftAuthenticator('sk-ssh-ed25519', by))
  }
  const delayed = policy(rule('governance', ['/sys/**'], { weakeningDelay: '1h' }))
  harness.carry({ by: 'alice', set: { '/sys/policies/governance': json(delayed) } }, quorum)
  const { rules } = harness.value('/sys/policies/prod') as never as ReturnType<typeof policy>
  const written = (fields: object): string => {
    const set = { '/sys/policies/prod': json(policy({ ...rules[0]!, ...fields })) }
    const { changeId } = harness.propose({ by: 'alice', set })
    for (const by of quorum) harness.approve(by, changeId)
    return harness.state(changeId)
  }
  t.equal(written(deviceBound), 'ACTIVE')
  t.equal(written({}), 'APPROVED')
  t.end()
})

await t.test('nobody is locked out by a rule that asks for keys that too few have', (t) => {
  const few = new ReceiptHarness({}, 10)
  for (const by of quorum) register(few, by, new SoftAuthenticator('sk-ssh-ed25519', by))
  t.match(
    said(few.propose({ by: 'alice', set: vaultPolicy })),
    'POLICY_UNSATISFIABLE: Rule vault/vault needs device-bound keys. Too few people in operators have one to satisfy rule vault/vault when bob proposes.',
  )
  const narrow = policy({ id: 'keys', paths: ['/sys/keys/*'], ...deviceBound })
  t.match(
    said(few.propose({ by: 'alice', set: { '/sys/policies/keys': json(narrow) } })),
    /^POLICY_UNSATISFIABLE: Rule keys\/keys needs .* rule governance\/governance/,
    'also where the approvals are those of another rule',
  )

  const { harness, bob } = keyedHarness()
  guardVault(harness)
  const path = `/sys/keys/${bob.keyId}`
  const revoked = json({ ...(harness.value(path) as object), status: 'revoked' })
  t.equal(
    outcome(harness.propose({ by: 'alice', set: { [path]: revoked } })),
    'WOULD_STRAND_QUORUM',
  )

  const withGlobs = (count: number): string => {
    const rules = Array.from({ length: count }, (_, at) => ({
      id: `r${at}`,
      paths: [`/r${at}`],
      ...deviceBound,
    }))
    return outcome(
      harness.propose({ by: 'alice', set: { '/sys/policies/many': json(policy(...rules)) } }),
    )
  }
  t.equal(withGlobs(limits.deviceBoundGlobsMax - 1), 'OPEN')
  t.equal(withGlobs(limits.deviceBoundGlobsMax), 'TOO_LARGE')
  t.end()
})

await t.test('an emergency under such a rule is ratified with such keys too', (t) => {
  const everybody = ['alice', 'bob', 'carol']
  const groups = [group('oncall', everybody), group('leads', everybody)]
  const { harness, bob, carol } = keyedHarness({ groups })
  const guarded = policy({ ...breakGlass.rules[0]!, ...deviceBound })
  harness.carry({ by: 'alice', set: { '/sys/policies/break-glass': json(guarded) } }, quorum)
  const { changeId } = harness.propose(emergency({ '/prod/a': 2 }))
  t.equal(outcome(approve(harness, 'bob', changeId, bob)), 'ACTIVE')
  t.equal(outcome(harness.decide('ratify', 'carol', changeId)), 'KEY_NOT_DEVICE_BOUND')
  t.equal(outcome(harness.decide('ratify', 'carol', changeId, {}, carol)), 'ACTIVE')
  t.end()
})

await t.test('a cluster is founded with security keys, and restored with them', (t) => {
  const held = ['alice', 'bob', 'carol'].map((by) => ({
    by,
    key: new SoftAuthenticator('sk-ssh-ed25519', by),
  }))
  const keys = held.map(({ by, key }) => keyOf(by, { keyId: key.keyId, ...key.description }))
  t.throws(() => new AuditHarness({ keys }, 9), /need feature level 10/)
  t.throws(() => new AuditHarness({ prod: deviceBound }, 9), /need feature level 10/)
  const twice = keyOf('bob', {
    publicKey: toBase64(held[0]!.key.publicKeySpki),
    keyId: sha256Hex(held[0]!.key.publicKeySpki),
  })
  t.throws(() => new AuditHarness({ keys: [...keys, twice] }, 10), /under another key id/)

  const harness = new AuditHarness({ keys, governance: deviceBound }, 10)
  harness.tick(minute)
  const document = held
    .slice(1)
    .map(({ key }) => key)
    .reduce(signJointly, signed(planned(harness), []))
  t.equal(beginEpoch(ended(harness), document, verifyStrict).body.epoch, 1)
  t.end()
})

await t.test('another cluster counts approvals by authenticators from level 10 on', async (t) => {
  const { harness: eu, bob, carol } = keyedHarness()
  const { changeId } = eu.propose({ by: 'alice' })
  approve(eu, 'bob', changeId, bob)
  approve(eu, 'carol', changeId, carol)
  eu.certify()
  const proof = await proofOf(eu, changeId)
  const us = usHarness()
  const bring = (): string => said(us.propose(bringFields({ eu, us }, proof)))
  follow(us, clusterOf(eu))
  t.match(bring(), /^ORIGIN_INVALID: .*sig is strict base64 of 64 bytes/)

  us.carry({ by: 'uma', set: { '/sys/cluster/featureLevel': 10 } }, usQuorum)
  const knowing = (key: SoftAuthenticator): void => {
    const people = [
      { person: 'bob', ...key.description },
      { person: 'carol', ...carol.description },
    ]
    follow(us, clusterOf(eu, { people }))
  }
  knowing(new SoftAuthenticator('webauthn-es256', 'bob', { origins: ['https://example.com'] }))
  t.match(bring(), /^ORIGIN_INVALID: .*who approved it: 1, needed: 2/)
  knowing(bob)
  t.equal(bring(), 'accepted')
})
