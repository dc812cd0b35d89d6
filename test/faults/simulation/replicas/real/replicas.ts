/** The real readers, in this process: the library, the file agent, and `exec` without its program. */
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { parseEnv } from 'node:util'
import { CountersignError } from '../../../../../src/base/errors.js'
import type { Config } from '../../../../../src/client/library/config.js'
import {
  openConfig,
  openReplica,
  type ConfigOptions,
} from '../../../../../src/client/library/open-config.js'
import { Upstreams } from '../../../../../src/client/api/follow/index.js'
import { connect } from '../../../../../src/client/api/index.js'
import { ProgramEnvironments } from '../../../../../src/daemons/exec/environments.js'
import { openMemory, readPlan, runAgent } from '../../../../../src/daemons/file-agent/index.js'
import { refusalBy } from '../../../../../src/client/replica/index.js'
import { signerOf } from '../../../../support/state-machine/harness.js'
import { identities, type Cluster } from './cluster.js'
import { prefixesOf, unopened, type Reader } from './readers.js'

export const canary = [{ name: 'canary', value: 'yes' }]

/** What a replica gives its program. */
interface Delivered {
  /** By name. Null if it has not started. */
  readonly settings: Readonly<Record<string, string>> | null
  readonly complaint: string | undefined
}

export interface Replica {
  delivered(): Promise<Delivered>
  stop(): Promise<void>
}

export interface Place {
  readonly cluster: Cluster
  readonly reader: Reader
  readonly unit: string
  /** For its files and its cache. */
  readonly folder: string
  /** True if it only starts, with no cache, and follows no change. */
  readonly isOnce: boolean
}

/** This only ends a start that hangs. */
const startWithinMs = 60_000

export async function startReplica(place: Place): Promise<Replica> {
  const { way } = place.reader
  try {
    return await (way === 'exec' ? startExec : way === 'library' ? startLibrary : startAgent)(place)
  } catch (error) {
    if (!(error instanceof CountersignError)) throw error
    return {
      delivered: () => Promise.resolve({ settings: null, complaint: textOf(error) }),
      stop: () => Promise.resolve(),
    }
  }
}

const textOf = ({ code, message }: CountersignError): string => `${code}: ${message}`
const identityOf = ({ service = '' }: Reader): string | undefined => identities.get(service)?.secret
const complaintOf = ({ status }: Config): string | undefined =>
  status.why?.message ?? status.problem?.why

const replicaOf = ({ unit, reader }: Place): NonNullable<ConfigOptions['reader']> => ({
  unit,
  ...(reader.isCanary && { labels: canary }),
})

function readingOf(place: Place): ConfigOptions {
  const { cluster, reader, folder, isOnce } = place
  const { service, prefix } = reader
  return {
    cluster: { addresses: [cluster.address] },
    trust: { genesis: cluster.genesis },
    prefix: reader.isSharing ? prefixesOf(reader) : prefix,
    reader: replicaOf(place),
    startWithinMs,
    ...(!isOnce && { cacheDir: folder }),
    ...(service !== undefined && { service, report: { key: signerOf(service) } }),
  }
}

async function startLibrary(place: Place): Promise<Replica> {
  const config = await openConfig({ ...readingOf(place), identity: identityOf(place.reader) ?? '' })
  config.on('problem', () => undefined)
  return {
    async delivered() {
      const settings: Record<string, string> = {}
      for (const [name, value] of config.list()) {
        const isSealed = typeof value === 'object' && value !== null
        settings[name] = isSealed ? await config.secret(name).catch(() => unopened) : String(value)
      }
      return { settings, complaint: complaintOf(config) }
    },
    stop: () => config.close(),
  }
}

async function startExec(place: Place): Promise<Replica> {
  const { reader } = place
  const environments = new ProgramEnvironments({
    prefix: reader.prefix,
    shared: prefixesOf(reader).slice(1),
    command: [],
    inherited: {},
    allowed: [],
    identity: identityOf(reader),
    service: reader.service,
  })
  const ignore = (): void => undefined
  const source = await openReplica(readingOf(place), {
    listener: { stale: ignore, fresh: ignore, problem: ignore },
    supervised: { isJob: place.isOnce, takesTurns: false, restarts: true, isOnlySignalled: false },
  })
  const { unit } = source
  let settings: Delivered['settings'] = null
  await source.start({
    check: (values) =>
      environments.of(values.plain()).then(
        () => null,
        (thrown: unknown) => refusalBy(thrown, values, prefixesOf(reader)),
      ),
    async apply({ values }): Promise<'taken'> {
      settings = Object.fromEntries(await environments.of(values.plain()))
      return 'taken'
    },
    probe({ revision }) {
      unit.runsWith(revision)
      unit.noteHealth(revision, true)
    },
    health: () => (settings === null ? 'idle' : 'healthy'),
    expectRestart: ignore,
    problem: ignore,
    warn: ignore,
    waiting: ignore,
  })
  return {
    delivered: () =>
      Promise.resolve({ settings, complaint: source.freshness.why?.message ?? unit.problem?.why }),
    stop: () => source.close(),
  }
}

async function startAgent(place: Place): Promise<Replica> {
  const { cluster, reader, folder, isOnce } = place
  const { service = '', prefix, way } = reader
  const { clusterId } = cluster.harness
  const planFile = path.join(folder, 'plan.json')
  const to = path.join(folder, 'settings')
  const format = way === 'env file' ? 'env' : 'json'
  const from = reader.isSharing ? prefixesOf(reader) : prefix
  await mkdir(folder, { recursive: true })
  await writeFile(
    planFile,
    JSON.stringify({ service, files: [{ from, to, format, mode: '0600' }] }),
  )
  const plan = { ...(await readPlan(planFile)), identities: identityOf(reader) ?? '' }

  let complaint: string | undefined
  const warn = (problem: string | CountersignError): void => {
    complaint = typeof problem === 'string' ? problem : textOf(problem)
  }
  const upstreams = new Upstreams({ folder: cluster.folder, addresses: [cluster.address] })
  const readAs = { clusterId, person: service, signer: signerOf(service) }
  const client = connect({ ...upstreams.place, trust: { genesis: cluster.genesis }, readAs })
  const interrupts = new Set<() => void>()
  let onEvent = (): void => undefined
  const hasReported = new Promise<void>((resolve) => (onEvent = resolve))
  const ended = runAgent({
    plan,
    memory: await openMemory(plan, clusterId, warn),
    client,
    upstreams,
    aside: client,
    reader: replicaOf(place),
    key: undefined,
    isOnce,
    variables: {},
    wallMs: Date.now,
    onInterrupt(listener) {
      interrupts.add(listener)
      return () => interrupts.delete(listener)
    },
    report(event) {
      if ('error' in event) warn(event.error)
      onEvent()
    },
    warn,
  }).finally(() => {
    client.close()
  })
  await (isOnce ? ended : Promise.race([ended, hasReported]))
  return {
    async delivered() {
      const text = await readFile(to, 'utf8').catch(() => null)
      if (text === null) return { settings: null, complaint }
      const tree: unknown = format === 'env' ? parseEnv(text) : JSON.parse(text)
      return { settings: Object.fromEntries(leavesOf(tree, [])), complaint }
    },
    async stop() {
      for (const interrupt of [...interrupts]) interrupt()
      await ended
    },
  }
}

function leavesOf(tree: unknown, names: readonly string[]): readonly (readonly [string, string])[] {
  if (typeof tree !== 'object' || tree === null) return [[names.join('/'), String(tree)]]
  return Object.entries(tree).flatMap(([name, inner]) => leavesOf(inner, [...names, name]))
}
