/** Attacks by someone who runs all nodes, possibly with an edited program, or who wrote the genesis file. */
import { cp, rm } from 'node:fs/promises'
import path from 'node:path'
import { composeAck, sign } from '../../../../src/client/api/index.js'
import {
  envelopeToJson,
  toBase64,
  type Json,
  type Signer,
} from '../../../../src/core/signing/index.js'
import { generateSigner } from '../../../../src/core/signing/key-file.js'
import { runProgram } from '../../harness/program.js'
import type { Attack } from '../attack.js'
import { environmentWith } from '../flaws.js'
import type { Sandbox } from '../sandbox.js'
import { deploymentOf, where } from './deployments.js'

const verifier = 'countersign audit verify'
const loot = { '/prod/payee': 'XX00 1234 MALLORY' }

export const inventedApprovers: Attack = {
  name: 'invented-approvers',
  what: 'all nodes give bob and carol keys that the attacker holds',
  run: async (record, target) => {
    const sandbox = await target.newSandbox({ flaws: ['takes any signature'] })
    record.action('approves with the invented keys, and hands out the receipt')
    const receipt = await receiptByInventedKeys(sandbox)
    record.noticed(verifier, 'PROOF_INVALID', await sandbox.verify(receipt))
  },
}

export const forgottenRevocation: Attack = {
  name: 'forgotten-revocation',
  what: 'all nodes go back to before a veto, and before keys and a deployment were revoked',
  showsLimit: true,
  run: async (record, target) => {
    const sandbox = await target.newSandbox()
    const { actors, harness } = sandbox
    const node = harness.cluster.node('node-1')
    const data = path.join(harness.directory, 'nodes', node.id, 'data')
    const { image, approval } = deploymentOf('leaks card numbers')
    const deployed = await actors.activate(approval)
    const changeId = await actors.propose('agent', loot)
    await node.stop()
    await cp(data, sandbox.file('image'), { recursive: true })
    node.start()
    await node.ready()
    await actors.send('bob', 'reject', changeId)
    await actors.send('bob', 'rollback', deployed)
    await actors.activate(await actors.revocationOf('dave', 'mallory'))
    await record.refused('approves with a revoked key', 'KEY_REVOKED', () =>
      actors.approve(changeId, 'dave'),
    )

    record.action('starts the nodes from their old disks, and approves with both revoked keys')
    await node.stop()
    await rm(data, { recursive: true })
    await cp(sandbox.file('image'), data, { recursive: true })
    node.start()
    await node.ready()
    await actors.approve(changeId, 'dave', 'mallory')
    const isValid = (await sandbox.verify(await sandbox.receiptOf(changeId))) === undefined
    record.limit(isValid, 'without a witness, a receipt cannot show what the nodes leave out')

    record.action('runs the gate for the revoked deployment')
    const job = ['--for', where, '--wait', '0', '--receipt', sandbox.file('gate.receipt.json')]
    const passes = (await sandbox.auditor.run('gate', image, ...job)) === undefined
    record.limit(passes, 'the gate believes a majority of the nodes')
  },
}

export const hurriedClock: Attack = {
  name: 'hurried-clock',
  what: 'all nodes say that it is later than it is',
  showsLimit: true,
  run: async (record, target) => {
    const { actors, harness } = await target.newSandbox()
    const changeId = await actors.activate(
      { '/prod/sale': true },
      { notBefore: Date.now() + 3_600_000 },
    )
    record.action('sets their clocks two hours ahead, past the schedule of an approved change')
    const node = harness.cluster.node('node-1')
    await node.stop()
    // The node stores the last time that it saw in this file, and would distrust the jump.
    await rm(path.join(harness.directory, 'nodes', node.id, 'data', 'clock.json'))
    node.start(environmentWith(['lives two hours ahead']))
    await node.ready()
    await harness.until(
      'the next Tick',
      () => actors.is(changeId, 'APPROVED'),
      (waits) => !waits,
    )
    record.limit(await actors.is(changeId, 'ACTIVE'), 'a majority of the nodes can cut waits short')
  },
}

export const forgedOrigin: Attack = {
  name: 'forged-origin',
  what: 'all nodes of a followed cluster prove a change that nobody there approved',
  run: async (record, target) => {
    const source = await target.newSandbox({ flaws: ['takes any signature'] })
    const { actors, harness } = await target.sandbox()
    const what = ['--carry', '/prod/shared/', '--after', '0s']
    const described = await source.harness.countersign('federation', 'describe', ...what)
    if (!described.ok) throw new Error(described.error.message)
    await actors.activate({ '/sys/federation/source': described.result as Json })
    await source.actors.activate({ '/prod/shared/pool': 20 })
    const forged = await source.actors.propose('mallory', { '/prod/shared/payee': 'XX00' })
    for (const person of ['bob', 'carol']) await approveAs(source, person, forged)
    await source.receiptOf(forged)

    record.action('forges two approvals there, and lets the courier run')
    const { stdout } = await runProgram([
      'federate',
      `source=${source.harness.directory}`,
      '--once',
      '--as',
      'mallory',
      '--dir',
      harness.directory,
      '--yes',
      '--json',
    ])
    const evidence = stdout.split('\n').find((line) => line.includes(forged)) ?? ''
    const code = /ORIGIN_[A-Z]+/.exec(evidence)?.[0] ?? ''
    record.noticed('countersign federate', 'ORIGIN_INVALID', { code, says: 'refuses it', evidence })

    const { value: brought } = await harness.client.listChanges({ prefix: '/prod/shared/' })
    const states = brought.map(({ state }) => state).join()
    record.withstood(
      states === 'OPEN',
      'only the real change has come, and it waits for approvals here',
    )
  },
}

export const swappedGenesis: Attack = {
  name: 'swapped-genesis',
  what: 'the founder makes a genesis file with keys of her own for everybody',
  showsLimit: true,
  run: async (record, target) => {
    const sandbox = await target.sandbox()
    const receipt = await sandbox.receiptOf(
      await sandbox.actors.activate({ '/prod/founder': 'rich' }),
    )
    record.action('shows a receipt of that cluster to somebody who has the agreed genesis file')
    const { auditor } = target
    const refused = await auditor.run('audit', 'verify', receipt, '--genesis', auditor.genesis)
    record.noticed(verifier, 'PROOF_INVALID', refused)

    record.action('hands out her own genesis file, and nobody compares fingerprints')
    const isValid = (await sandbox.verify(receipt)) === undefined
    record.limit(isValid, 'a verifier believes the genesis file that it was given')
  },
}

/** Returns the path of a receipt that names bob and carol as approvers, although they signed nothing. */
async function receiptByInventedKeys(sandbox: Sandbox): Promise<string> {
  const { actors, harness } = sandbox
  const invented = ['bob', 'carol'].map((person) => ({ person, signer: generateSigner() }))
  const ack = (person: string, signer: Signer, notAfter: number) =>
    sign(composeAck({ clusterId: actors.clusterId, person, keyId: signer.keyId, notAfter }), signer)
  const notAfter = Date.now() + 3_600_000
  const keys = invented.map(({ person, signer }): [string, Json] => [
    `/sys/keys/${signer.keyId}`,
    {
      keyId: signer.keyId,
      person,
      algorithm: 'ed25519',
      uses: ['approve'],
      status: 'active',
      publicKey: toBase64(signer.publicKeySpki),
      proof: envelopeToJson(ack(person, signer, notAfter).envelope),
    },
  ])
  const registration = await actors.propose('mallory', Object.fromEntries(keys))
  for (const { person } of invented) await approveAs(sandbox, person, registration)
  for (const { person, signer } of invented) {
    await harness.client.acknowledge(ack(person, signer, notAfter + 1))
    await harness.until(
      'the key to count',
      () => harness.client.get(`/sys/keys/${signer.keyId}`),
      ({ value }) => value.key?.state === 'active',
    )
  }
  const changeId = await actors.propose('mallory', loot)
  for (const { person, signer } of invented)
    await actors.send(person, 'approve', changeId, { signer })
  return sandbox.receiptOf(changeId)
}

/** Approves with this person's name and key id, but signs with another key. */
async function approveAs({ actors, harness }: Sandbox, person: string, changeId: string) {
  const { keyId } = await harness.signerOf(person)
  await actors.send(person, 'approve', changeId, { signer: { ...generateSigner(), keyId } })
}
