/** The steps of `npm run deploy-demo`. */
import { createHash } from 'node:crypto'
import { rm } from 'node:fs/promises'
import path from 'node:path'
import type { WebhookProcess } from '../../harness/admission-webhook.js'
import type { KubernetesApi } from '../../harness/kubernetes-api.js'
import type { Narrator } from '../../harness/narrator.js'
import { PipelineJob } from '../../harness/pipeline-job.js'
import type { Outcome, ProcessCluster } from '../../harness/process-cluster.js'
import type { SshAgent } from './ssh-agent.js'

export interface Demo {
  readonly narrator: Narrator
  readonly harness: ProcessCluster
  readonly api: KubernetesApi
  readonly webhook: WebhookProcess
  readonly agent: SshAgent
  /** The pipeline's workspace. */
  readonly folder: string
  /** Registers a part to be stopped when the demo ends, and returns it. */
  readonly started: <T>(part: T, stop: (part: T) => Promise<unknown>) => T
}

export const namespace = 'shop'
const target = 'prod/shop'
export const admissionPolicy = {
  '/admission/default': { format: 1, namespaces: { [namespace]: target } },
}

const name = 'registry.example/payments'
const imageOf = (build: string): string =>
  `${name}:1.4@sha256:${createHash('sha256').update(build).digest('hex')}`
const image = imageOf('the build that people review')

const sshKey = 'carol@laptop'
const withSshKey = ['--as', 'carol', '--key', `ssh:${sshKey}`]

interface Waiting {
  readonly job: PipelineJob
  readonly changeId: string
}

export async function runSteps(demo: Demo, signal: AbortSignal): Promise<void> {
  const keyId = await registerSshKey(demo)
  signal.throwIfAborted()
  const waiting = await pipelineAlone(demo)
  signal.throwIfAborted()
  await twoPeople(demo, waiting, keyId)
  signal.throwIfAborted()
  await goesOut(demo)
  signal.throwIfAborted()
  await anotherImage(demo)
}

async function registerSshKey({ narrator, harness, agent }: Demo): Promise<string> {
  narrator.scene('carol registers the ssh key that she already has')
  await agent.addKey(sshKey)
  const { keyId } = resultOf(await harness.countersign('key', 'new', 'carol', '--from-ssh', sshKey))
  const added = resultOf(await harness.countersign('key', 'add', 'carol', '--as', 'alice'))
  const changeId = String(added['changeId']).slice(0, 8)
  for (const person of ['bob', 'carol']) {
    resultOf(await harness.countersign('approve', changeId, '--as', person))
  }
  resultOf(await harness.countersign('key', 'ack', ...withSshKey))
  await harness.until(
    'the key to count',
    () => harness.client.get(`/sys/keys/${String(keyId)}`),
    ({ value }) => value.key?.state === 'active',
  )
  await rm(path.join(harness.directory, 'people', 'carol.key.pem'))
  narrator.report('her key file is deleted; her only key is in the ssh-agent')
  return String(keyId)
}

async function pipelineAlone(demo: Demo): Promise<Waiting> {
  const { narrator, harness, folder, started } = demo
  narrator.scene('the pipeline tries to deploy alone')
  await expectRefused(demo, image, 'without the gate, the API server refuses the pod')
  const words = ['gate', image, '--for', target, '--as', 'pipeline', '--wait', '2m']
  narrator.typed(`countersign ${words.join(' ')} &`)
  const line = (text: string): void => {
    narrator.report(`pipeline | ${text}`.trimEnd())
  }
  const job = started(
    PipelineJob.countersign([...words, '--dir', harness.directory], { cwd: folder, line }),
    (it) => it.cancel(),
  )
  const changeId = await job.says(/Proposed change (\w{8})[^]*Ask them to run/)
  const own = await harness.countersign('approve', changeId, '--as', 'pipeline')
  const code = own.ok ? 'ACCEPTED' : own.error.code
  const isRefused = code === 'AGENT_CANNOT_APPROVE' || code === 'KEY_USE'
  narrator.expect(isRefused, code, 'the pipeline cannot approve')
  narrator.expect(job.isRunning, 'WAITS', 'the gate waits')
  return { job, changeId }
}

async function twoPeople(demo: Demo, { job, changeId }: Waiting, keyId: string): Promise<void> {
  const { narrator, harness } = demo
  narrator.scene('two people approve, one of them with her ssh key')
  resultOf(await harness.countersign('approve', changeId, '--as', 'bob'))
  await job.says(/1 of 2 from operators[^]*Ask them to run/)
  narrator.expect(job.isRunning, 'WAITS', 'one approval is not enough for the gate')
  await expectRefused(demo, image, 'nor for the API server')
  const last = resultOf(await harness.countersign('approve', changeId, ...withSshKey))
  const exit = await job.ended
  narrator.expect(exit === 0, `EXIT ${String(exit)}`, 'the gate has verified the receipt')
  const { value: change } = await harness.client.getChange(String(last['changeId']))
  const counted = change.activation?.counted.some((each) => each.keyId === keyId) === true
  narrator.expect(counted, change.state, 'the signature of the ssh key is one of the two')
  await demo.webhook.caughtUp(change.activatedIndex)
}

async function goesOut(demo: Demo): Promise<void> {
  const { narrator, harness } = demo
  narrator.scene('the deployment goes out with its receipt')
  const { approvers } = resultOf(await verify(demo, image))
  const people = (approvers as readonly string[]).join(' and ')
  narrator.expect(people === 'bob and carol', 'APPROVED', `offline, the receipt shows ${people}`)
  const { status, message } = await createPod(demo, image)
  narrator.expect(
    status === 201,
    `HTTP ${status}`,
    `the API server admits the pod ${message}`.trim(),
  )
  const { deployments } = resultOf(await harness.countersign('deployments'))
  const [only, ...others] = deployments as readonly { author: string; approvers: string[] }[]
  narrator.expect(
    only?.author === 'pipeline' && others.length === 0,
    'RECORDED',
    `proposed by ${only?.author ?? 'nobody'}, approved by ${only?.approvers.join(', ') ?? 'nobody'}`,
  )
}

async function anotherImage(demo: Demo): Promise<void> {
  const { narrator } = demo
  narrator.scene('another image with the same name and tag')
  const other = imageOf('a build that nobody has seen')
  await expectRefused(demo, other, 'the API server refuses it')
  await expectRefused(demo, `${name}:1.4`, 'and the tag alone')
  const checked = await verify(demo, other)
  const code = checked.ok ? 'APPROVED' : checked.error.code
  narrator.expect(code === 'DEPLOYMENT_NOT_APPROVED', code, 'the receipt is of no use for it')
}

function verify({ harness, folder }: Demo, artifact: string): Promise<Outcome> {
  const receipt = path.join(folder, 'countersign-receipt.json')
  return harness.countersign('verify-artifact', artifact, '--for', target, '--receipt', receipt)
}

function createPod({ narrator, api }: Demo, artifact: string) {
  const route = `/api/v1/namespaces/${namespace}/pods`
  narrator.report(`POST ${route}  image: ${artifact}`)
  return api.request('POST', route, {
    metadata: { generateName: 'payments-' },
    spec: { containers: [{ name: 'payments', image: artifact }] },
  })
}

/** Expects the webhook to deny the pod. A refusal for any other reason would prove nothing. */
async function expectRefused(demo: Demo, artifact: string, what: string): Promise<void> {
  const { status, message } = await createPod(demo, artifact)
  const isDenied = status === 403 && /admission webhook .* denied the request/.test(message)
  demo.narrator.expect(isDenied, `HTTP ${status}`, what)
  demo.narrator.report(message.replace(/^.* denied the request: /, ''))
}

function resultOf(outcome: Outcome): Readonly<Record<string, unknown>> {
  if (!outcome.ok) throw new Error(`${outcome.error.code}: ${outcome.error.message}`)
  return outcome.result
}
