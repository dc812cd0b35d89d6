/** Attacks on the signatures of passkeys and security keys. */
import {
  composeAck,
  composeDecision,
  composePropose,
  sign,
} from '../../../../src/client/api/index.js'
import {
  envelopeToJson,
  messageDigest,
  sha256Hex,
  type Json,
  type Signer,
} from '../../../../src/core/signing/index.js'
import { altered } from '../../harness/forgery.js'
import { SoftAuthenticator } from '../../../soft-authenticator.js'
import type { AttackRecord } from '../attack-record.js'
import type { Attack } from '../attack.js'
import { refusalOf } from '../notices.js'
import type { Target } from '../target.js'

export const replayedPasskey: Attack = {
  name: 'replayed-passkey',
  what: "a touch of bob's passkey is reused elsewhere",
  run: async (record, target) => {
    const { client } = target.harness
    const passkey = await passkeyOfBob(target)
    const meant = await target.propose('alice', '/prod/passkeys/colour', 1)
    const other = await target.propose('alice', '/prod/passkeys/fee_percent', 0)
    const approval = await approvalOfBob(target, meant, passkey)
    await client.decide(approval)

    record.action('puts the signature under an approval of another change')
    const { envelope } = await approvalOfBob(target, other, passkey)
    const moved = {
      envelope: { ...envelope, signature: approval.envelope.signature },
      detached: [],
    }
    record.noticed('the cluster', 'BAD_SIGNATURE', await refusalOf(() => client.decide(moved)))

    const here = { envelope, detached: [] }
    const there = altered(here, { clusterId: 'ab'.repeat(32) }, passkey)
    record.action('sends an approval that bob signed for the test cluster with the same passkey')
    record.noticed('the cluster', 'WRONG_CLUSTER', await refusalOf(() => client.decide(there)))

    record.action("writes this cluster's id into it, and keeps the signature")
    const rewritten = altered(there, { clusterId: target.clusterId })
    record.noticed('the cluster', 'BAD_SIGNATURE', await refusalOf(() => client.decide(rewritten)))
    await withstood(record, target, other)
  },
}

export const otherOrigin: Attack = {
  name: 'other-origin',
  what: "another page has bob's passkey sign an approval as its login challenge",
  run: async (record, target) => {
    const passkey = await passkeyOfBob(target)
    const framed = (usual: string): string => usual.replace('false', 'true')
    await refusedEach(record, target, 'BAD_SIGNATURE', {
      'asks for the touch on the wiki, under the same domain': passkey.with({
        origin: 'https://wiki.example.com',
      }),
      'shows the real page in a frame of its own site': passkey.with({ clientData: framed }),
    })
  },
}

export const copiedKey: Attack = {
  name: 'copied-key',
  what: "a copy of bob's passkey signs after the real one has gone on",
  run: async (record, target) => {
    const passkey = await passkeyOfBob(target)
    const { counter } = passkey
    const own = await target.propose('alice', '/prod/passkeys/own', 1)
    await target.harness.client.decide(await approvalOfBob(target, own, passkey))
    await refusedEach(record, target, 'KEY_COUNTER', {
      'signs with the counter of the copy': passkey.with({ counter: counter + 1 }),
      'signs with counter 0, like a key that does not count': passkey.with({ counter: 0 }),
    })
  },
}

export const otherKind: Attack = {
  name: 'other-kind',
  what: "the secret of bob's passkey signs as a key of another kind",
  run: async (record, target) => {
    const passkey = await passkeyOfBob(target)
    const asSshKey = new SoftAuthenticator('sk-ssh-ed25519', 'bob').with({ counter: 1000 })
    await refusedEach(record, target, 'BAD_SIGNATURE', {
      'signs as a plain key, without a touch': passkey.asPlainKey(),
      'signs as an ssh key, which names no origin': { ...asSshKey, keyId: passkey.keyId },
      'signs as a synced passkey, though it is registered as device-bound': passkey.with({
        flags: 0x19,
      }),
    })
  },
}

export const modifiedPage: Attack = {
  name: 'modified-page',
  what: 'a node serves a page that shows bob one change and signs another',
  showsLimit: true,
  run: async (record, target) => {
    const { harness, people } = target
    const passkey = await passkeyOfBob(target)
    const shown = await target.propose('alice', '/prod/page/colour', 1)
    /** Bob signs first, and the change is proposed afterwards. */
    const approveAhead = async (path: string, signer: Signer) => {
      const { changeId, message } = people.propose('alice', { path, value: 0, modRevision: 0 })
      const contentDigest = messageDigest(message.envelope.type, message.envelope.body)
      const about = { changeId, contentDigest, riskDigest: 'none', seen: genesisHead }
      const approval = altered(await approvalOfBob(target, shown, signer), about, signer)
      await harness.client.propose(message)
      return harness.client.decide(approval)
    }
    await record.refused(
      'has his passkey approve a change that does not exist yet',
      'SEEN_UNKNOWN',
      () => approveAhead('/prod/page/fee_percent', passkey),
    )

    record.action('does the same with a key that is stored in the browser')
    const { changeId = '' } = await approveAhead('/prod/page/checks', await harness.signerOf('bob'))
    const ahead = await target.change(changeId, 'carol')
    record.limit(ahead.approvals === 1, 'a stored key signs whatever the page asks for')

    record.action('has his passkey approve another change that is open')
    const hidden = await target.propose('alice', '/prod/page/limit_eur', 9000)
    await harness.client.decide(await approvalOfBob(target, hidden, passkey))
    const open = await target.change(hidden, 'carol')
    record.limit(
      open.approvals === 1,
      'a passkey has no screen, so the page chooses the open change',
    )
  },
}

const genesisHead = { size: 0, root: sha256Hex() }

/** Expects the cluster to refuse an approval by each signer. The keys of `signers` describe the attacker's actions. */
async function refusedEach(
  record: AttackRecord,
  target: Target,
  code: string,
  signers: Readonly<Record<string, Signer>>,
): Promise<void> {
  const changeId = await target.propose('alice', '/prod/passkeys/limit_eur', 9000)
  for (const [action, signer] of Object.entries(signers)) {
    const approval = await approvalOfBob(target, changeId, signer)
    record.action(action)
    record.noticed(
      'the cluster',
      code,
      await refusalOf(() => target.harness.client.decide(approval)),
    )
  }
  await withstood(record, target, changeId)
}

async function withstood(record: AttackRecord, target: Target, changeId: string): Promise<void> {
  const { approvals } = await target.change(changeId, 'carol')
  record.withstood(approvals === 0, 'the change has no approval')
}

async function approvalOfBob(target: Target, changeId: string, signer: Signer) {
  const head = { clusterId: target.clusterId, person: 'bob', keyId: signer.keyId }
  const change = await target.change(changeId, 'bob')
  return sign(composeDecision({ ...head, change, decision: 'approve' }), signer)
}

const passkeys = new WeakMap<Target, SoftAuthenticator>()

/** Returns bob's passkey. The first call for a cluster registers it through an approved change. */
async function passkeyOfBob(target: Target): Promise<SoftAuthenticator> {
  const known = passkeys.get(target)
  if (known !== undefined) return known
  const { clusterId, harness } = target
  const passkey = new SoftAuthenticator('webauthn-ed25519', 'bob')
  const { keyId, description } = passkey
  const ack = (hours: number) => {
    const notAfter = Date.now() + hours * 3_600_000
    return sign(composeAck({ clusterId, person: 'bob', keyId, notAfter }), passkey)
  }
  const proof = envelopeToJson(ack(2).envelope)
  const value = { ...description, keyId, person: 'bob', uses: ['approve'], proof, status: 'active' }
  const path = `/sys/keys/${keyId}`
  const alice = await harness.signerOf('alice')
  const proposal = composePropose({
    clusterId,
    person: 'alice',
    keyId: alice.keyId,
    title: 'Passkey of bob',
    ops: [{ action: 'put', path, value: value as unknown as Json }],
    base: [{ path, modRevision: 0 }],
  })
  await harness.client.propose(sign(proposal, alice))
  await target.approve('bob', proposal.body.changeId)
  await target.approve('carol', proposal.body.changeId)
  await harness.client.acknowledge(ack(1))
  await harness.until(
    'the passkey to count',
    () => harness.client.get(path),
    ({ value: entry }) => entry.key?.state === 'active',
  )
  passkeys.set(target, passkey)
  return passkey
}
