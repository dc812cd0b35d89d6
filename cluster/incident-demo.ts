/**
 * `npm run incident-demo`: three changes go live side by side, one of them breaks the shop. The nodes notice by
 * themselves, name the change, and roll it back; people get a report. Exit code 0 only when it came out so.
 * `-- --html FILE` says where the page about the incident goes.
 */
import { readFile, writeFile } from 'node:fs/promises'
import os from 'node:os'
import path from 'node:path'
import { parseArgs } from 'node:util'
import type { Json } from '../src/signing/index.js'
import { Application } from './incident/application.js'
import {
  errorsOf,
  freePort,
  hasPrometheus,
  startPrometheus,
  startStandIn,
} from './incident/metrics.js'
import { Narrator } from './narrator.js'
import { runProgram } from './program.js'
import { Stage, type Outcome } from './stage.js'

const usualPage = path.join(os.tmpdir(), 'countersign-incident.html')
const { values: options } = parseArgs({
  options: { html: { type: 'string', default: usualPage } },
})

const narrator = new Narrator((line) => {
  console.log(line)
}, process.stdout.isTTY)

const services = ['shop', 'payments', 'mail'] as const
const waitForPayments = '/prod/shop/payments_timeout_ms'
const bad = { title: 'Wait less for payments', setting: `${waitForPayments}=5` }
const innocent = [
  { title: 'Faster payments', setting: '/prod/payments/work_ms=15' },
  { title: 'Mails in batches', setting: '/prod/mail/work_ms=30' },
]

/** Each service has a signal and a policy of its own; its changes may be rolled back when that signal is bad. */
function governedDocuments(): Readonly<Record<string, Json>> {
  const documents: Record<string, Json> = {}
  for (const name of services) {
    const signal = `${name}-errors`
    documents[`/sys/policies/${name}`] = {
      format: 1,
      rules: [
        {
          ...{ id: name, paths: [`/prod/${name}/**`] },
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
      ...{ name: signal, unit: '1/s', direction: 'up', critical: 'no', interval: '1s' },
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

async function goLive(stage: Stage, { title, setting }: typeof bad): Promise<string> {
  const changeId = idOf(
    await stage.countersign('propose', '--as', 'alice', '--set', setting, '--title', title),
  )
  for (const person of ['bob', 'carol']) {
    idOf(await stage.countersign('approve', changeId, '--as', person))
  }
  return changeId
}

async function play(stage: Stage, ports: readonly number[], ends: (() => void)[]): Promise<void> {
  const { client } = stage
  const stateOf = async (changeId: string) => (await client.getChange(changeId)).value.state
  await stage.carry('First settings', { [waitForPayments]: 1000, '/prod/payments/work_ms': 20 })
  await stage.carry('How the application is watched', governedDocuments())

  narrator.scene('three services run under load: shop, payments and mail')
  const application = new Application(stage.directory)
  ends.push(() => {
    application.stop()
  })
  const payments = await application.start('payments')
  const mail = await application.start('mail')
  const shop = await application.start('shop', { payments, mail })
  const urls = [shop, payments, mail]
  const isReal = hasPrometheus()
  for (const [n, port] of ports.entries()) {
    const directory = path.join(stage.directory, `prometheus-${n + 1}`)
    ends.push(isReal ? await startPrometheus(port, urls, directory) : startStandIn(port, urls))
  }
  narrator.report(`each node queries its own ${isReal ? 'Prometheus' : 'stand-in for Prometheus'}`)
  application.use(shop, 50)
  await stage.until(
    'every node to have samples',
    () => Promise.all(stage.cluster.file.nodes.map((node) => client.signals(node.client))),
    (answers) => answers.every(({ signals }) => signals.every(({ state }) => state === 'fresh')),
  )
  narrator.expect(application.failures.length === 0, 'HEALTHY', 'no request fails')

  narrator.scene('three changes go live at the same time')
  const [guilty = '', ...others] = await Promise.all(
    [bad, ...innocent].map((change) => goLive(stage, change)),
  )
  const went = await Promise.all([guilty, ...others].map(stateOf))
  narrator.expect(
    went.every((state) => state === 'ACTIVE' || state === 'ROLLED_BACK'),
    'ACTIVE',
    'each with two approvals',
  )

  narrator.scene('one of them breaks the shop; nobody is at a keyboard')
  await stage.until(
    'the nodes to agree',
    () => stateOf(guilty),
    (state) => state === 'ROLLED_BACK',
  )
  narrator.expect(true, 'ROLLED_BACK', `"${bad.title}", blamed by two nodes`)
  const states = await Promise.all(others.map(stateOf))
  narrator.expect(
    states.every((state) => state === 'ACTIVE'),
    states.join(', '),
    'the other two changes stay active',
  )
  await stage.until(
    'the shop to recover',
    () => Promise.resolve(application.goodInARow),
    (good) => good >= 40,
  )
  const [first = 0] = application.failures
  const seconds = ((application.failures.at(-1) ?? first) - first) / 1000
  narrator.expect(
    application.failures.length > 0,
    'RECOVERED',
    `${seconds.toFixed(1)} s after the first of ${application.failures.length} failed requests`,
  )

  narrator.scene('the incident report')
  const show = ['incident', 'show', guilty, '--dir', stage.directory]
  narrator.typed(`countersign incident show ${guilty.slice(0, 8)}`)
  for (const line of (await runProgram(show)).stdout.trimEnd().split('\n')) narrator.report(line)
  const page = await runProgram([...show, '--html', path.resolve(options.html)])
  narrator.expect(page.code === 0, 'REPORT', path.resolve(options.html))
}

narrator.scene('a cluster of three nodes starts, each with a detector')
const ends: (() => void)[] = []
try {
  const ports = [await freePort(), await freePort(), await freePort()]
  const stage = await Stage.open({
    typed: (command) => {
      narrator.typed(command)
    },
    prepare: async (directory) => {
      for (const [n, port] of ports.entries()) {
        const file = path.join(directory, 'nodes', `node-${n + 1}`, 'node.json')
        const config = JSON.parse(await readFile(file, 'utf8')) as object
        const signals = [{ source: 'metrics', url: `http://127.0.0.1:${port}` }]
        await writeFile(file, JSON.stringify({ ...config, signals }))
      }
    },
  })
  process.once('SIGINT', () => {
    for (const end of ends) end()
    void stage.close().finally(() => process.exit(130))
  })
  try {
    await play(stage, ports, ends)
  } finally {
    for (const end of ends) end()
    await stage.close()
  }
} catch (error) {
  narrator.fail(error instanceof Error ? error.message : String(error))
}
narrator.sumUp()
process.exitCode = narrator.allHeld ? 0 : 1
