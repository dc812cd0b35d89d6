/** Fills the example cluster and runs its services under `exec`. Nothing waits for that, and the cluster works without it. */
import { existsSync } from 'node:fs'
import { chmod, copyFile, mkdir, rm } from 'node:fs/promises'
import path from 'node:path'
import { splitAddress } from '../../src/base/address.js'
import { Backoff, pause } from '../../src/base/backoff.js'
import { messageOf } from '../../src/base/errors.js'
import { connect } from '../../src/client/api/index.js'
import type { LauncherFile } from '../../src/tasks/provisioning/launcher/index.js'
import { addService, setFirstValues } from './add-service.js'
import { Background } from './background.js'
import { sendCustomers } from './customers.js'
import { unfinishedMarkOf } from './first-change.js'
import { addDeployments, addStages, addStaging, addSwitch } from './routine.js'
import { checkout, otherServices, placeOf, type ExampleService } from './services.js'
import type { Setup } from './setup.js'

type Print = (line: string) => void
type Report = (what: string) => (thrown: unknown) => void

/** Returns a function that stops the services. */
export function runExample(file: LauncherFile, print: Print): () => Promise<void> {
  const logFile = path.join(file.directory, 'logs', 'example.log')
  const background = new Background(logFile)
  const report: Report = (what) => (thrown) => {
    if (background.signal.aborted) return
    print(`\n${what} ${messageOf(thrown)}`)
    if (existsSync(logFile)) print(`See ${path.relative(process.cwd(), logFile)}`)
  }
  const client = connect({ addresses: file.nodes.map((node) => node.client), ca: file.ca })
  const isUnfinished = existsSync(unfinishedMarkOf(file))
  const setup = { file, client, background }
  const start = async (service: ExampleService): Promise<void> => {
    const isAdded = !hasJoined(file, service)
    if (isAdded) {
      await mkdir(placeOf(file, service.id, 'app'), { recursive: true })
      await addService(setup, service)
    }
    if (isAdded || isUnfinished) await setFirstValues(setup, service)
    run(setup, service, { print, report }).catch(
      report(`The example service ${service.id} is not running.`),
    )
  }
  const fill = async (): Promise<void> => {
    await rm(logFile, { force: true })
    await start(checkout)
    if (isUnfinished) {
      await addStages(setup)
      await addStaging(setup)
    }
    for (const service of otherServices)
      if (isUnfinished || hasJoined(file, service)) await start(service)
    if (!isUnfinished) return
    await addSwitch(setup)
    await addDeployments(setup)
    await rm(unfinishedMarkOf(file))
    print(
      '\nThe example is complete: it also has a flag with its switch, and a deployment that waits.',
    )
  }
  void fill()
    .catch(report('The example is not complete.'))
    .finally(() => client.close())
  return () => background.stop()
}

function hasJoined(file: LauncherFile, { id }: ExampleService): boolean {
  return existsSync(path.join(placeOf(file, id, 'cluster'), 'services', `${id}.json`))
}

async function run(
  { file, background }: Setup,
  service: ExampleService,
  { print, report }: { readonly print: Print; readonly report: Report },
): Promise<void> {
  const { id, prefix, program, portOffsets, options } = service
  const app = placeOf(file, id, 'app')
  const script = path.join(app, `${program}.mjs`)
  await copyFile(path.join(import.meta.dirname, `${program}.js`), script)
  // A trial sees only files that everybody may read.
  await Promise.all([chmod(app, 0o755), chmod(script, 0o644)])
  const urls = portOffsets.map((offset) => urlAbovePage(file, offset))
  background.signal.throwIfAborted()
  const gap = service === checkout ? '\n' : ''
  print(`${gap}Starting the example service ${id} at ${urls.join(' and ')}. It reads ${prefix}.`)
  const exec = ['exec', '--dir', placeOf(file, id, 'cluster'), ...options]
  const replicas = urls.map(async (url, n) => {
    const replica = `${id}-${n + 1}`
    const words = [...exec, '--replica', replica, '--health', `${url.href}health`]
    const command = [process.execPath, path.basename(script), splitAddress(url.host).host, url.port]
    if (service === checkout) void sendCustomers(url, background.signal)
    await keepRunning(
      () => background.run([...words, '--', ...command], { cwd: app }),
      background.signal,
      report(`The example replica ${replica} has ended, and is started again.`),
    )
  })
  await Promise.all(replicas)
}

/** A run that has lasted this long was no part of a crash loop. */
const steadyMs = 60_000

/** `exec` ends with its program, and leaves the restart to systemd or Kubernetes. This stands in for those. */
async function keepRunning(
  start: () => Promise<unknown>,
  stop: AbortSignal,
  onFirstEnd: (thrown: unknown) => void,
): Promise<void> {
  const backoff = new Backoff({ minMs: 1000, maxMs: 10_000, random: Math.random })
  for (let isFirst = true; !stop.aborted; isFirst = false) {
    const beganMs = performance.now()
    const isLooping = (): boolean => !isFirst && performance.now() - beganMs < steadyMs
    await start().catch((thrown: unknown) => {
      if (!isLooping()) onFirstEnd(thrown)
    })
    if (!isLooping()) backoff.reset()
    await pause(backoff.nextMs(), stop)
  }
}

function urlAbovePage({ nodes: [first] }: LauncherFile, offset: number): URL {
  const page = first?.status ?? ''
  const url = new URL(`http://${page}/`)
  url.port = String(splitAddress(page).port + offset)
  return url
}
