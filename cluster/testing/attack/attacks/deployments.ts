/** Attacks that try to get an artifact past the gate, the offline check or the admission webhook. */
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import { json } from 'node:stream/consumers'
import { sha256Hex, type JsonObject } from '../../../../src/core/signing/index.js'
import type { Attack } from '../attack.js'
import type { Values } from '../actors.js'
import type { Notice } from '../notices.js'
import type { Sandbox } from '../sandbox.js'

export const where = 'prod/shop'

/** Returns an image reference and the value that approves it. `build` stands in for the bytes of the image. */
export function deploymentOf(build: string): { digest: string; image: string; approval: Values } {
  const hex = sha256Hex(Buffer.from(build))
  const artifact = 'registry.example/shop'
  const digest = `sha256:${hex}`
  const approval = { [`/deployments/${where}/sha256-${hex}`]: { artifact, digest, target: where } }
  return { digest, image: `${artifact}@${digest}`, approval }
}

export const gateStarter: Attack = {
  name: 'gate-starter',
  what: 'who starts a job approves it, or asks again after a veto',
  showsLimit: true,
  run: async (record, target) => {
    const { actors } = await target.sandbox()
    const path = '/sys/people/mallory'
    const mallory = (await actors.valueAt(path)) as JsonObject
    await actors.activate({ [path]: { ...mallory, accounts: ['github:mallory'] } })
    const { approval } = deploymentOf('started by mallory')
    const named = await actors.propose('agent', approval, { requestedBy: ['github:mallory'] })
    await record.refused('approves the job that she has started', 'SELF_APPROVAL', () =>
      actors.approve(named, 'mallory'),
    )

    record.action('edits the pipeline so that it names nobody, and approves')
    const twin = await actors.propose('agent', approval)
    await actors.approve(twin, 'mallory')
    const { approvals } = await actors.change(twin)
    record.limit(approvals === 1, "who started a job is the pipeline's claim")

    await actors.send('bob', 'reject', named)
    await record.refused('has the twin approved after bob has vetoed the first', 'NOT_OPEN', () =>
      actors.approve(twin, 'dave'),
    )
  },
}

export const otherArtifact: Attack = {
  name: 'other-artifact',
  what: 'the approval of one artifact is used for another, or after its revocation',
  showsLimit: true,
  run: async (record, target) => {
    const sandbox = await target.sandbox()
    const { actors, auditor } = sandbox
    const { digest, image, approval } = deploymentOf('release 1')
    const changeId = await actors.activate(approval)
    const proof = ['--receipt', await sandbox.receiptOf(changeId), '--genesis', auditor.genesis]
    const verify = (...words: readonly string[]) =>
      auditor.run('verify-artifact', ...words, '--for', where, ...proof)
    const by = 'countersign verify-artifact'

    const file = sandbox.file(`malware@${digest}`)
    await writeFile(file, 'not release 1')
    record.action('names a file after the approved digest')
    record.noticed(by, 'INPUT_INVALID', await verify(file))
    record.action('puts a second image in front of the approved one')
    record.noticed(by, 'INPUT_INVALID', await verify(`evil.example/miner:1 ${image}`))
    record.action('gives two targets, of which the last is approved')
    record.noticed(by, 'USAGE', await verify(image, '--for', 'prod/payments'))

    await actors.send('bob', 'rollback', changeId)
    record.action('runs the job again after bob has revoked the approval')
    const job = ['--for', where, '--as', 'agent', '--wait', '0']
    record.noticed(
      'countersign gate',
      'DEPLOYMENT_REVOKED',
      await auditor.run('gate', image, ...job),
    )
    record.action('shows the receipt from before the revocation')
    record.limit((await verify(image)) === undefined, 'an offline check sees no later revocation')
  },
}

export const unapprovedImage: Attack = {
  name: 'unapproved-image',
  what: 'a pod is to start with an image that has no approval',
  showsLimit: true,
  run: async (record, target) => {
    const sandbox = await target.newSandbox()
    const { actors, harness, auditor } = sandbox
    const { image, approval } = deploymentOf('release 2')
    await actors.activate({ '/admission/default': { format: 1, namespaces: { shop: where } } })
    const changeId = await actors.activate(approval)
    await auditor.mustRun('edge', 'certificate', '127.0.0.1', '--out', sandbox.file('tls'))
    const first = await startWebhook(sandbox)
    await harness.until(
      'the webhook to have the approval',
      () => first.denial(image),
      (no) => !no,
    )

    const unapproved = deploymentOf('malware')
    await actors.approve(await actors.propose('mallory', unapproved.approval), 'dave')
    for (const [action, tried] of Object.entries({
      'deploys an image that has one approval of two': unapproved.image,
      'deploys by tag': 'registry.example/shop:latest',
      'puts a second image in front of the approved one': `evil.example/miner:1 ${image}`,
    })) {
      record.action(action)
      record.noticed('countersign admission', 'denied', await first.denial(tried))
    }

    record.action('cuts the webhook off from the nodes while bob revokes the approval')
    await first.kill('SIGTERM')
    await actors.send('bob', 'rollback', changeId)
    await harness.cluster.stop()
    const isAdmitted = (await (await startWebhook(sandbox)).denial(image)) === undefined
    record.limit(isAdmitted, 'a webhook that is cut off goes by its copy')
  },
}

interface Review {
  readonly response: { readonly allowed: boolean; readonly status?: { readonly message: string } }
}

/**
 * Starts the webhook. Its `denial` sends a review as the API server does, and returns undefined if the pod is admitted.
 */
async function startWebhook(sandbox: Sandbox) {
  const server = await sandbox.startServer([
    'admission',
    '--listen',
    '127.0.0.1:0',
    '--data',
    sandbox.file('webhook'),
    '--certificate',
    sandbox.file('tls.pem'),
    '--certificate-key',
    sandbox.file('tls.key.pem'),
  ])
  const denial = async (image: string): Promise<Notice | undefined> => {
    const { ca } = sandbox.harness.cluster.file
    const headers = { 'content-type': 'application/json' }
    const asking = request(server.url, { method: 'POST', ca, headers, agent: false })
    const pod = { kind: { group: '', kind: 'Pod' }, namespace: 'shop', operation: 'CREATE' }
    const object = { spec: { containers: [{ name: 'web', image }] } }
    const review = { apiVersion: 'admission.k8s.io/v1', kind: 'AdmissionReview' }
    asking.end(JSON.stringify({ ...review, request: { uid: '1', ...pod, object } }))
    const [answer] = (await once(asking, 'response')) as [IncomingMessage]
    const { response } = (await json(answer)) as Review
    if (response.allowed) return undefined
    const says = response.status?.message ?? ''
    return { code: 'denied', says, evidence: JSON.stringify(response, null, 2) }
  }
  return { ...server, denial }
}
