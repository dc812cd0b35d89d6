/**
 * `npm run bench -- --fleet`: the processor time that three nodes spend for each verifying reader that starts. With
 * `--dir`, the nodes and readers are those of another built checkout.
 */
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import type * as Library from '../../../src/client/library/index.js'
import {
  composeDecision,
  composePropose,
  sign,
  type CountersignClient,
} from '../../../src/client/api/index.js'
import { keyDocument, makeKeyRequest } from '../../../src/tasks/provisioning/key-request.js'
import type { Json, Signer } from '../../../src/core/signing/index.js'
import { generateSigner } from '../../../src/core/signing/key-file.js'
import { startBenchCluster, type BenchCluster } from '../bench-cluster.js'
import { progress, type BenchFlags } from '../command-line.js'
import { cores, cpuSeconds } from '../cost.js'
import { freshPath } from '../messages.js'

const changes = 20
const valuesPerChange = 10
const startsAtOnce = 20
const settleMs = 3000
const idleMs = 5000

interface Fleet {
  readonly name: string
  readonly services: number
  /** The replicas have keys, read restricted values and report. Another change takes effect with each group of starts. */
  readonly isBusy: boolean
}

const fleets: readonly Fleet[] = [
  { name: 'one service, no keys', services: 1, isBusy: false },
  { name: 'four services, with keys, reports and writes', services: 4, isBusy: true },
]

interface Build {
  readonly program: string
  readonly library: typeof Library
}

interface Figures {
  readonly msPerReader: number
  /** The part of `msPerReader` that the nodes would also have used without any reader. */
  readonly idleMsPerReader: number
  readonly seconds: number
  readonly elections: number
}

export async function runFleet(flags: BenchFlags): Promise<number> {
  const readers = flags.quick === true ? 100 : 500
  const build = await buildIn(flags.dir ?? '.')
  const rows: (Figures & Pick<Fleet, 'name'>)[] = []
  for (const fleet of fleets.filter(({ name }) => name.includes(flags.only ?? ''))) {
    progress(fleet.name)
    rows.push({ name: fleet.name, ...(await measure(build, fleet, readers)) })
  }
  progress('')
  const lines = rows.map(
    ({ name, msPerReader, idleMsPerReader, seconds, elections }) =>
      `${name}: ${readers} readers started in ${seconds.toFixed(1)} s, and each cost the nodes ${msPerReader.toFixed(1)} ms, of which ${idleMsPerReader.toFixed(1)} ms are their idle cost; elections: ${elections}`,
  )
  console.log(flags.json === true ? JSON.stringify({ cores, readers, rows }) : lines.join('\n'))
  return 0
}

async function buildIn(checkout: string): Promise<Build> {
  const { bin, exports } = JSON.parse(
    readFileSync(path.join(checkout, 'package.json'), 'utf8'),
  ) as {
    readonly bin: { readonly countersign: string }
    readonly exports: { readonly '.': { readonly default: string } }
  }
  const entry = pathToFileURL(path.resolve(checkout, exports['.'].default))
  return {
    program: path.resolve(checkout, bin.countersign),
    library: (await import(entry.href)) as typeof Library,
  }
}

async function measure(
  { program, library }: Build,
  fleet: Fleet,
  readers: number,
): Promise<Figures> {
  const cluster = await startBenchCluster(3, { program })
  const client = cluster.connect()
  const opened: Library.Config[] = []
  try {
    const write: Write = (values) => activate(cluster, client, values)
    const keys = await addServices(fleet, cluster.clusterId, write)
    const start = async (number: number): Promise<void> => {
      const service = `app-${number % fleet.services}`
      const key = keys.get(service)
      const config = await library.openConfig({
        cluster: cluster.directory,
        prefix: `/prod/${service}/`,
        service,
        reader: { unit: `unit-${number}` },
        startWithinMs: 60_000,
        // One process plays all replicas, and cannot send their usual heartbeats. `--units` measures those.
        ...(key && { report: { key, everyMs: 30_000 } }),
      })
      opened.push(config)
      if (config.get(`NAME_${changes}_0`) !== changes) throw new Error('A reader lacks a value.')
    }
    const { running } = cluster
    const used = (): number =>
      running.file.nodes.reduce((sum, { id }) => sum + cpuSeconds(running.node(id).pid ?? 0), 0)
    await delay(settleMs)
    const usedAtRest = used()
    await delay(idleMs)
    const idleShare = ((used() - usedAtRest) * 1000) / idleMs
    const { term } = await client.status()
    const usedBefore = used()
    const beganMs = performance.now()
    for (let first = 0; first < readers; first += startsAtOnce) {
      const starts = Array.from({ length: startsAtOnce }, (_, n) => start(first + n))
      await Promise.all([...starts, ...(fleet.isBusy ? [write({ [freshPath()]: 1 })] : [])])
    }
    const tookMs = performance.now() - beganMs
    return {
      msPerReader: ((used() - usedBefore) * 1000) / readers,
      idleMsPerReader: (idleShare * tookMs) / readers,
      seconds: tookMs / 1000,
      elections: (await client.status()).term - term,
    }
  } finally {
    await Promise.all(opened.map((config) => config.close()))
    client.close()
    await cluster.remove()
  }
}

type Values = Readonly<Record<string, unknown>>
type Write = (values: Values) => Promise<void>

/** Returns the key of each service that has one. */
async function addServices(
  { services, isBusy }: Fleet,
  clusterId: string,
  write: Write,
): Promise<ReadonlyMap<string, Signer>> {
  const keys = new Map<string, Signer>()
  for (let number = 0; number < services; number++) {
    const id = `app-${number}`
    for (let change = 1; change <= changes; change++) {
      const paths = Array.from(
        { length: valuesPerChange },
        (_, n) => `/prod/${id}/NAME_${change}_${n}`,
      )
      await write(Object.fromEntries(paths.map((name) => [name, change])))
    }
    if (!isBusy) continue
    const key = generateSigner()
    const scope = [`/prod/${id}/**`]
    const holder = { clusterId, person: id, nowMs: Date.now() }
    keys.set(id, key)
    await write({
      [`/sys/people/${id}`]: { id, kind: 'service', displayName: id, status: 'active', scope },
      [`/sys/keys/${key.keyId}`]: keyDocument(await makeKeyRequest(holder, key, ['report'])),
    })
    await write({
      [`/sys/readers/${id}`]: { paths: scope, people: [], groups: ['operators'] },
    })
  }
  return keys
}

/** The paths must be new. */
async function activate(
  { clusterId, signers }: BenchCluster,
  client: CountersignClient,
  values: Values,
): Promise<void> {
  const composed = composePropose({
    clusterId,
    person: 'alice',
    keyId: signers.alice.keyId,
    title: 'Add values',
    ops: Object.entries(values).map(([path, value]) => ({
      action: 'put',
      path,
      value: value as Json,
    })),
    base: Object.keys(values).map((path) => ({ path, modRevision: 0 })),
  })
  await client.propose(sign(composed, signers.alice))
  for (const person of ['bob', 'carol'] as const) {
    const signer = signers[person]
    const { value: change } = await client.getChange(composed.body.changeId, { asker: person })
    const head = { clusterId, person, keyId: signer.keyId }
    await client.decide(sign(composeDecision({ ...head, decision: 'approve', change }), signer))
  }
}
