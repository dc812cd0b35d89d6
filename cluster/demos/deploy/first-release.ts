/** The first part of `npm run deploy-demo`: a release is approved once and applied, and one person cannot alter it. */
import { rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import {
  expectDenied,
  kubectlCommand,
  resultOf,
  sshKey,
  startGate,
  startJob,
  target,
  withSshKey,
  type Demo,
  type Waiting,
} from './demo.js'
import { images, webPods, webReplicas } from './shop.js'

export async function firstRelease(demo: Demo, signal: AbortSignal): Promise<void> {
  const keyId = await registerSshKey(demo)
  signal.throwIfAborted()
  await startAgent(demo)
  signal.throwIfAborted()
  const waiting = await pipelineAlone(demo)
  signal.throwIfAborted()
  await twoPeople(demo, waiting, keyId)
  signal.throwIfAborted()
  await goesOut(demo, waiting)
  signal.throwIfAborted()
  await onePerson(demo)
}

async function registerSshKey({ narrator, harness, sshAgent }: Demo): Promise<string> {
  narrator.scene('carol registers the ssh key that she already has')
  await sshAgent.addKey(sshKey)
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

async function startAgent(demo: Demo): Promise<void> {
  const { narrator, harness, folder } = demo
  narrator.scene(`an agent follows the release of ${target}`)
  const release = { target, kubectl: kubectlCommand(demo) }
  const plan = { service: 'shop-eu', timeout: '2m', release }
  await writeFile(path.join(folder, 'shop-eu.json'), JSON.stringify(plan))
  const key = ['--as', 'reporter', '--key', path.join(harness.directory, 'reporter.key.pem')]
  await startJob(demo, 'agent', ['agent', 'shop-eu.json', ...key]).says(/has no release/)
}

async function pipelineAlone(demo: Demo): Promise<Waiting> {
  const { narrator, harness } = demo
  narrator.scene('the pipeline proposes a release of three images, and tries to deploy it alone')
  const { job, changeId } = await startGate(demo, images.web)
  const own = await harness.countersign('approve', changeId, '--as', 'pipeline')
  const code = own.ok ? 'ACCEPTED' : own.error.code
  const isRefused = code === 'AGENT_CANNOT_APPROVE' || code === 'KEY_USE'
  narrator.expect(isRefused, code, 'the pipeline cannot approve')
  await expectDenied(demo, ['apply', '-f', 'shop.yaml', '--dry-run=server'], 'nor apply it')
  return { job, changeId }
}

async function twoPeople(demo: Demo, { job, changeId }: Waiting, keyId: string): Promise<void> {
  const { narrator, harness } = demo
  narrator.scene('two people approve it once each, one of them with her ssh key')
  resultOf(await harness.countersign('approve', changeId, '--as', 'bob'))
  await job.says(/1 of 2 from operators[^]*Ask them to run/)
  narrator.expect(job.isRunning, 'WAITS', 'one approval is not enough for the gate')
  const last = resultOf(await harness.countersign('approve', changeId, ...withSshKey))
  const exit = await job.ended
  narrator.expect(exit === 0, `EXIT ${String(exit)}`, 'the gate has verified the receipt')
  const { value: change } = await harness.client.getChange(String(last['changeId']))
  const counted = change.activation?.counted.some((each) => each.keyId === keyId) === true
  narrator.expect(counted, change.state, 'the signature of the ssh key is one of the two')
}

async function goesOut(
  { narrator, harness, api, folder }: Demo,
  { changeId }: Waiting,
): Promise<void> {
  narrator.scene('the agent applies it')
  resultOf(await harness.countersign('show', changeId, '--wait', '2m'))
  const { ready } = await webPods(api)
  narrator.expect(ready === webReplicas, 'LIVE', `web has ${ready} of ${webReplicas} pods ready`)
  const receipt = ['--receipt', path.join(folder, 'countersign-receipt.json')]
  const { approvers } = resultOf(
    await harness.countersign('verify-artifact', images.payments, '--for', target, ...receipt),
  )
  const people = (approvers as readonly string[]).join(' and ')
  narrator.expect(people === 'bob and carol', 'APPROVED', `offline, the receipt shows ${people}`)
}

async function onePerson(demo: Demo): Promise<void> {
  demo.narrator.scene('an administrator of Kubernetes tries to change what runs')
  const containers = [{ name: 'web', command: ['sh', '-c', 'env'] }]
  const patch = JSON.stringify({ spec: { template: { spec: { containers } } } })
  await expectDenied(
    demo,
    ['patch', 'deployment/web', '-p', patch],
    'another command under the approved image',
  )
  await expectDenied(
    demo,
    ['set', 'image', 'deployment/web', `web=${images.unseenWeb}`],
    'another image with the same name and tag',
  )
}
