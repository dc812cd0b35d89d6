/**
 * `npm run deploy-demo`: a release is approved once and applied to a real Kubernetes API, which admits nothing else. The
 * next one is bad, and is rolled back with no person. Exits with 0 if every expectation held, and with 2 if a required
 * program is missing.
 */
import { mkdtemp, rm } from 'node:fs/promises'
import os from 'node:os'
import path from 'node:path'
import { startWebhook } from '../../testing/harness/admission-webhook.js'
import { findProgram, KubernetesApi } from '../../testing/harness/kubernetes-api.js'
import { localHost, reservePort } from '../../testing/harness/ports.js'
import { Narrator } from '../../testing/harness/narrator.js'
import { ProcessCluster } from '../../testing/harness/process-cluster.js'
import { standInForKubelet } from '../../testing/harness/stand-in-kubelet.js'
import { setSources, startStandIn } from '../incident/metrics.js'
import { badRelease } from './bad-release.js'
import { admissionPolicy, watchPolicy, type Demo } from './demo.js'
import { firstRelease } from './first-release.js'
import { namespace, serveMetrics } from './shop.js'
import { findOpenSsh, startSshAgent } from './ssh-agent.js'

// Digests are shortened, because whole ones would fill the screen.
const narrator = new Narrator(
  (line) => {
    console.log(line.replace(/\b([0-9a-f]{12})[0-9a-f]{52}\b/g, '$1...'))
  },
  process.stdout.isTTY,
  'DEPLOYMENT_NOT_APPROVED'.length,
)

const messageOf = (error: unknown): string =>
  error instanceof Error ? error.message : String(error)

/** One function for each started part, called in reverse order. */
const stops: (() => Promise<unknown>)[] = []

async function stopAll(): Promise<void> {
  for (let stop = stops.pop(); stop !== undefined; stop = stops.pop()) {
    await stop().catch((error: unknown) => {
      narrator.fail(messageOf(error))
    })
  }
}

/** On Ctrl-C the current step finishes first, so that no processes or keys are left behind. */
const interrupt = new AbortController()

function started<T>(part: T, stop: (part: T) => Promise<unknown>): T {
  stops.push(() => stop(part))
  interrupt.signal.throwIfAborted()
  return part
}

async function setUp(): Promise<Demo> {
  narrator.scene('three nodes, and a Kubernetes API server that asks the webhook')
  const folder = started(await mkdtemp(path.join(os.tmpdir(), 'countersign-deploy-')), (made) =>
    rm(made, { recursive: true, force: true }),
  )
  const sshAgent = started(await startSshAgent(folder), (it) => it.stop())
  // The demo's commands must not reach the user's own ssh-agent.
  process.env['SSH_AUTH_SOCK'] = sshAgent.socket
  const typed = (command: string): void => {
    narrator.typed(command.replaceAll(`${folder}${path.sep}`, ''))
  }
  const source = { host: localHost, port: await reservePort() }
  const options = {
    typed,
    // `--stages` creates the key with which the agent reports.
    initOptions: () => Promise.resolve(['--example', '--stages']),
    prepare: (directory: string) => setSources(directory, [source, source, source]),
  }
  const harness = started(await ProcessCluster.open(options), (it) => it.close())
  narrator.report(`${await harness.leader()} leads`)
  const api = started(await KubernetesApi.start(), (it) => it.stop())
  api.runControllers()
  narrator.report(`kube-apiserver is at ${api.url}, with kube-controller-manager`)
  started(standInForKubelet(api), (it) => it.stop())
  narrator.report('no container runs: in place of the kubelet, a loop marks each new pod as ready')
  await api.create('/api/v1/namespaces', { metadata: { name: namespace } })
  const metrics = started(await serveMetrics(api), (it) => it.stop())
  started(startStandIn(source, [metrics.url]), (it) => it.stop())
  narrator.report('a stand-in for Prometheus counts errors while a pod of a bad image is ready')
  await harness.carry('Admit only the approved release', admissionPolicy)
  await harness.carry("Watch the shop's errors after each release", watchPolicy)
  const webhook = started(await startWebhook(api, harness.directory), (it) => it.stop())
  narrator.report(`countersign admission is at ${webhook.url}`)
  return { narrator, harness, api, sshAgent, folder, started }
}

async function runDemo(): Promise<number> {
  try {
    findProgram('kube-apiserver')
    findProgram('kube-controller-manager')
    findProgram('kubectl')
    findProgram('etcd')
    await findOpenSsh()
  } catch (error) {
    console.log(`The demo did not run: ${messageOf(error)}`)
    return 2
  }
  for (const signal of ['SIGINT', 'SIGTERM']) {
    process.once(signal, () => {
      interrupt.abort()
    })
  }
  try {
    const demo = await setUp()
    await firstRelease(demo, interrupt.signal)
    await badRelease(demo, interrupt.signal)
  } catch (error) {
    narrator.fail(interrupt.signal.aborted ? 'interrupted' : messageOf(error))
  }
  await stopAll()
  narrator.sumUp()
  if (interrupt.signal.aborted) return 130
  return narrator.allHeld ? 0 : 1
}

process.exitCode = await runDemo()
