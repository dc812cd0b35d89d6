/**
 * `npm run incident-demo`: three changes go live together, and one breaks the shop. The nodes detect that, identify the
 * change, roll it back and write a report. `-- --html FILE` sets the path of the report page.
 *
 * Exits with 0 only if every expectation held. Otherwise it prints what the application and each node saw.
 */
import os from 'node:os'
import path from 'node:path'
import { parseArgs } from 'node:util'
import { CountersignError } from '../../../src/base/errors.js'
import type { Json } from '../../../src/core/signing/index.js'
import { Application } from './application.js'
import { diagnose } from './diagnosis.js'
import {
  errorsOf,
  hasPrometheus,
  setSources,
  startPrometheus,
  startStandIn,
  type Address,
  type MetricsSource,
} from './metrics.js'
import { localHost, reservePort } from '../../testing/harness/ports.js'
import { Narrator } from '../../testing/harness/narrator.js'
import { runProgram } from '../../testing/harness/program.js'
import { ProcessCluster, type Outcome } from '../../testing/harness/process-cluster.js'

const usualPage = path.join(os.tmpdir(), 'countersign-incident.html')
const { values: options } = parseArgs({
  options: { html: { type: 'string', default: usualPage } },
})

const narrator = new Narrator((line) => {
  console.log(line)
}, process.stdout.isTTY)

const services = ['shop', 'payments', 'mail'] as const
const intervalMs = 1000
/** A change that took effect this shortly before a symptom is suspected first (docs/guides/rollback.md). */
const recentMs = 3 * intervalMs + 10_000
const waitForPayments = '/prod/shop/payments_timeout_ms'
const bad = { title: 'Wait less for payments', setting: `${waitForPayments}=5` }
const innocent = [
  { title: 'Faster payments', setting: '/prod/payments/work_ms=15' },
  { title: 'Mails in batches', setting: '/prod/mail/work_ms=30' },
]

/** Each service has its own error signal, and a policy that allows a rollback when that signal is bad. */
function governedDocuments(): Readonly<Record<string, Json>> {
  const documents: Record<string, Json> = {}
  for (const name of services) {
    const signal = `${name}-errors`
    documents[`/sys/policies/${name}`] = {
      format: 1,
      rules: [
        {
          id: name,
          paths: [`/prod/${name}/**`],
          bake: { for: '5m', watch: [signal] },
          rollback: {
            plan: 'inverse',
            by: [
              { count: 2, group: 'detectors' },
              { count: 1, group: 'operators' },
            ],
          },
        },
      ],
    }
    documents[`/sys/signals/${signal}`] = {
      name: signal,
      unit: '1/s',
      direction: 'up',
      critical: 'no',
      interval: `${intervalMs / 1000}s`,
      sources: [{ id: 'metrics', kind: 'prometheus', query: errorsOf(name) }],
      threshold: { milli: 500, of: 2, samples: 3 },
    }
    const call = { service: 'payments', timeoutMs: waitForPayments, retries: 0, milliCalls: 1000 }
    const calls = name === 'shop' ? [call] : []
    documents[`/sys/services/${name}`] = {
      name,
      reads: [`/prod/${name}/**`],
      calls,
      signals: [signal],
    }
  }
  return documents
}

const idOf = (outcome: Outcome): string => {
  if (!outcome.ok) throw new Error(`${outcome.error.code}: ${outcome.error.message}`)
  return String(outcome.result['changeId'])
}

async function goLive(harness: ProcessCluster, { title, setting }: typeof bad): Promise<string> {
  const changeId = idOf(
    await harness.countersign('propose', '--as', 'alice', '--set', setting, '--title', title),
  )
  for (const person of ['bob', 'carol']) {
    idOf(await harness.countersign('approve', changeId, '--as', person))
  }
  return changeId
}

/** A generous limit, which only a broken run reaches even on a busy machine. */
const patienceMs = 120_000

/** Polls until the condition holds. Cluster errors, such as during an election, are reported and retried. */
async function waitFor(
  harness: ProcessCluster,
  what: string,
  holds: () => Promise<boolean>,
): Promise<void> {
  const ask = (): Promise<boolean> =>
    holds().catch((error: unknown) => {
      if (!(error instanceof CountersignError)) throw error
      narrator.report(`${error.code} while waiting for ${what}`)
      return false
    })
  await harness.until(what, ask, (isSo) => isSo, patienceMs)
}

/** Waits until every node lists the signal of each service, in a state that passes the test. */
async function waitForMetrics(
  harness: ProcessCluster,
  what: string,
  passes: (state: string) => boolean,
): Promise<void> {
  for (const node of harness.cluster.file.nodes) {
    await waitFor(harness, `${node.id} ${what}`, async () => {
      const { signals } = await harness.client.signals(node.client)
      return signals.filter(({ state }) => passes(state)).length === services.length
    })
  }
}

interface Demo {
  readonly harness: ProcessCluster
  readonly application: Application
  /** The address of each node's metrics source. */
  readonly addresses: readonly Address[]
  /** The metrics sources started so far. */
  readonly sources: MetricsSource[]
}

async function runDemo({ harness, application, addresses, sources }: Demo): Promise<void> {
  const { client } = harness
  const stateOf = async (changeId: string) =>
    (await client.getChange(changeId, { deadlineMs: patienceMs })).value.state
  const isServing = () => Promise.resolve(application.goodInARow >= 40)
  await harness.carry('First settings', { [waitForPayments]: 30_000, '/prod/payments/work_ms': 20 })
  await harness.carry('How the application is watched', governedDocuments())
  await waitForMetrics(harness, 'to apply the set-up', () => true)
  const setUpAt = Date.now()

  narrator.scene('three services run under load: shop, payments and mail')
  const payments = await application.start('payments')
  const mail = await application.start('mail')
  const shop = await application.start('shop', { payments, mail })
  const urls = [shop, payments, mail]
  const isReal = hasPrometheus()
  for (const [n, address] of addresses.entries()) {
    const directory = path.join(harness.directory, `prometheus-${n + 1}`)
    sources.push(
      isReal ? await startPrometheus(address, urls, directory) : startStandIn(address, urls),
    )
  }
  narrator.report(`each node queries its own ${isReal ? 'Prometheus' : 'stand-in for Prometheus'}`)
  application.use(shop, 50)
  await waitForMetrics(harness, 'to have samples', (state) => state === 'fresh')
  // While the first settings are recent they are a second suspect, and the nodes blame neither of two.
  await waitFor(harness, 'the first settings to age', () =>
    Promise.resolve(Date.now() - setUpAt > recentMs + intervalMs),
  )
  await waitFor(harness, 'the shop to serve', isServing)
  narrator.expect(application.failures.length === 0, 'HEALTHY', 'no request fails')

  narrator.scene('three changes go live at the same time')
  const [guilty = '', ...others] = await Promise.all(
    [bad, ...innocent].map((change) => goLive(harness, change)),
  )
  const went = await Promise.all([guilty, ...others].map(stateOf))
  narrator.expect(
    went.every((state) => state === 'ACTIVE' || state === 'ROLLED_BACK'),
    'ACTIVE',
    'each with two approvals',
  )

  narrator.scene('one of them breaks the shop; nobody is at a keyboard')
  await waitFor(
    harness,
    'the nodes to agree',
    async () => (await stateOf(guilty)) === 'ROLLED_BACK',
  )
  narrator.expect(true, 'ROLLED_BACK', `"${bad.title}", blamed by two nodes`)
  const states = await Promise.all(others.map(stateOf))
  narrator.expect(
    states.every((state) => state === 'ACTIVE'),
    states.join(', '),
    'the other two changes stay active',
  )
  await waitFor(harness, 'the shop to recover', isServing)
  const failedAt = application.failures.map(({ askedAt }) => askedAt)
  const seconds = (Math.max(...failedAt) - Math.min(...failedAt)) / 1000
  narrator.expect(
    application.failures.length > 0,
    'RECOVERED',
    `${seconds.toFixed(1)} s after the first of ${application.failures.length} failed requests`,
  )

  narrator.scene('the incident report')
  const show = ['incident', 'show', guilty, '--dir', harness.directory]
  narrator.typed(`countersign incident show ${guilty.slice(0, 8)}`)
  const text = await runProgram(show)
  for (const line of (text.stdout + text.stderr).trimEnd().split('\n')) narrator.report(line)
  const page = await runProgram([...show, '--html', path.resolve(options.html)])
  if (page.code !== 0) narrator.report(page.stderr.trimEnd())
  narrator.expect(text.code === 0 && page.code === 0, 'REPORT', path.resolve(options.html))
}

async function openCluster(addresses: readonly Address[]): Promise<ProcessCluster> {
  return ProcessCluster.open({
    typed: (command) => {
      narrator.typed(command)
    },
    prepare: (directory) => setSources(directory, addresses),
  })
}

/** Prometheus writes into the cluster's folder, so it must stop before that folder is removed. */
async function close({ harness, application, sources }: Demo): Promise<void> {
  application.stop()
  await Promise.all(sources.map((source) => source.stop()))
  await harness.close()
}

function fail(error: unknown): void {
  narrator.fail(error instanceof Error ? error.message : String(error))
}

narrator.scene('a cluster of three nodes starts, each with a detector')
try {
  const addresses = await Promise.all(
    Array.from({ length: 3 }, async () => ({ host: localHost, port: await reservePort() })),
  )
  const harness = await openCluster(addresses)
  const application = new Application(harness.directory)
  const demo: Demo = { harness, application, addresses, sources: [] }
  process.once('SIGINT', () => {
    void close(demo).finally(() => process.exit(130))
  })
  try {
    await runDemo(demo).catch(fail)
    if (!narrator.allHeld) {
      for (const line of await diagnose(harness, application, demo.sources)) narrator.report(line)
    }
  } finally {
    await close(demo)
  }
} catch (error) {
  fail(error)
}
narrator.sumUp()
process.exitCode = narrator.allHeld ? 0 : 1
