/** Runs the agent: reads the configuration, follows it, and hands it to the plan's installer. */
import { setTimeout as delay } from 'node:timers/promises'
import { fitReadMode } from '../../core/approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { CountersignError } from '../../base/errors.js'
import { watchedIn, type PathRange } from '../../base/prefixes.js'
import { isOutage, staleError, type Upstreams } from '../../client/api/follow/index.js'
import type { CountersignClient } from '../../client/api/index.js'
import {
  answerSimulations,
  Feed,
  FirstValues,
  ledgerOf,
  Values,
  type MirrorListing,
  type ValuesSelection,
} from '../../client/replica/index.js'
import { FileInstaller } from './file-installer.js'
import type { Installer, InstallerOptions } from './installer.js'
import { rangeWithLayouts, rangeWithMeant, readingOf, rememberedRange } from './layouts-above.js'
import { markPlan } from './mark-plan.js'
import { configurationOf, AgentMemory } from './memory.js'
import { recover } from './put-in-place.js'
import { readModeOf, type AgentPlan } from './read-plan.js'
import { openValues } from './render-files.js'
import { openToken } from './serve-plan.js'

const serveMemoryAfterMs = 1_000

interface AgentOptions extends InstallerOptions {
  /** It must verify what it reads. */
  readonly client: CountersignClient
  readonly upstreams: Upstreams
  /** How long the cluster may take to answer at the start. Default: the client's deadline. */
  readonly startWithinMs?: number
  /** Without it, the agent writes the plan's files. The installer can stop the agent with `end`. */
  readonly createInstaller?: ((options: InstallerOptions, end: () => void) => Installer) | undefined
}

export async function openMemory(
  plan: AgentPlan,
  clusterId: string,
  warn: AgentOptions['warn'],
): Promise<AgentMemory> {
  for (const warning of await markPlan(plan)) warn(warning)
  const memory = await AgentMemory.open(plan.memory, [clusterId, plan.prefix])
  if (memory.loss !== null) warn(`${plan.memory} ${memory.loss}. Starting without it.`)
  // The last run may have reloaded the service with files that will now be replaced.
  if (memory.former.length > 0) memory.learnReloadDue(true)
  return memory
}

/** Resolves after one update with `isOnce`, and otherwise after an interrupt. */
export async function runAgent(options: AgentOptions): Promise<void> {
  const { plan, isOnce, warn: unexpected } = options
  // A single run makes the token too, so that an init container can prepare it for the program.
  const token = plan.serve && (await openToken(plan.serve))
  if (plan.serve === undefined || token === undefined || isOnce) return follow(options)
  const { openLocalPort } = await import('../local-port/index.js')
  const { address, prefixes } = plan.serve
  const port = await openLocalPort(address, { token, prefixes, unexpected })
  return follow({ ...options, port }).finally(() => port.close())
}

async function follow(options: AgentOptions): Promise<void> {
  const { plan, memory, client, upstreams, reader, isOnce, onInterrupt, report, warn } = options
  const { range, listing, outage } = await whileServingMemory(options, readFirst(options))
  const stop = new AbortController()
  const { signal } = stop
  const end = (): void => {
    stop.abort()
  }
  const { trust } = upstreams
  const ledger = trust && ledgerOf({ client, trust, reader, signal })
  const firstValues = new FirstValues({
    ...range,
    client,
    signal,
    ledger: trust && ledgerOf({ client, trust, reader: undefined, signal }),
  })
  const installer =
    options.createInstaller?.(options, end) ??
    new FileInstaller(options, { ...range, client, ledger, firstValues })
  // The memory does not say when its values were confirmed.
  let isConfirmed = outage === undefined
  const feed: Feed = new Feed({
    client,
    upstreams,
    signal,
    watch: {
      ...range,
      consumer: plan.service,
      reader,
      ...(options.key === undefined && definedFields({ mode: fitReadMode(readModeOf(plan)) })),
    },
    stored: outage && storedValues(options, range),
    seen: outage && memory.configuration?.revision,
    skipped: memory.skipped,
    list: async () => listing ?? (await list({ ...options, signal }, range)).listing,
    take(snapshot) {
      memory.learnSkipped(feed.follower.skipped)
      return installer.use(snapshot)
    },
    listener: {
      stale: (error) => {
        report({ event: 'resuming', error })
      },
      fresh: (wasStale) => {
        isConfirmed = true
        if (wasStale) report({ event: 'fresh', revision: feed.revision })
      },
    },
  })
  options.port?.dateBy(() => (isConfirmed ? feed.follower.freshness.ageMs : undefined))
  if (outage === undefined) await feed.list()
  if (isOnce) {
    if (outage) warn(`${staleError(outage, feed.revision).message} (${outage.code})`)
    await installer.start(outage === undefined).finally(() => installer.stop())
    return
  }

  const done = onInterrupt(() => {
    done()
    end()
  })
  signal.addEventListener('abort', () => installer.interrupt?.())
  const { port } = options
  if (options.key === undefined) port?.sample.close()
  else if (port)
    void answerSimulations({ client, signal, sample: port.sample, folders: port.flagFolders })
  try {
    if (outage) feed.follower.markStale(outage)
    await installer.start(outage === undefined)
    await feed.run()
  } catch (thrown) {
    if (!signal.aborted) throw thrown
  } finally {
    await installer.stop().finally(done).finally(end)
  }
}

interface Start {
  readonly range: PathRange
  readonly listing?: MirrorListing
  /** Why the agent starts from its memory. */
  readonly outage?: CountersignError
}

/** A running program gets only its defaults from a port without values, so it must not wait long for a cluster that is down. */
async function whileServingMemory(options: AgentOptions, reading: Promise<Start>): Promise<Start> {
  const { plan, memory, port, wallMs } = options
  const { running, isOver, verdict, ends } = memory.record(wallMs())
  // Values that the replica's decision might not start with are left to that decision.
  const isSound = !isOver && verdict !== 'failed' && ends.every(({ atMs }) => atMs > wallMs())
  if (port === undefined || running === undefined || !isSound) return reading
  if (await Promise.race([reading.then(() => true), delay(serveMemoryAfterMs, false)]))
    return reading
  const opened = await openValues(plan, configurationOf(running.values))
  if ([...opened.secrets.values()].every(({ kind }) => kind === 'opened'))
    port.serve(running.values, opened)
  return reading
}

async function readFirst(options: AgentOptions): Promise<Start> {
  const { plan, memory, isOnce } = options
  try {
    return await list(options)
  } catch (thrown) {
    const outage = CountersignError.from(thrown)
    const { code } = outage
    const { configuration } = memory
    const isPassing = isOutage(code) || code === 'UNPROVEN'
    // An agent that keeps files says what is wrong and tries again, whatever the cluster answers.
    const keepsTrying = !isOnce && plan.release === undefined
    if (configuration === null || !(isPassing || keepsTrying)) {
      await recover(memory, options.warn)
      throw thrown
    }
    await memory.checkWritable()
    return { range: rememberedRange(readingOf(plan), configuration.values), outage }
  }
}

async function list(
  options: AgentOptions & { readonly signal?: AbortSignal },
  known?: PathRange,
  local = false,
): Promise<Required<Omit<Start, 'outage'>>> {
  const { plan, client, reader, startWithinMs, signal } = options
  const how = {
    reader,
    ...(signal && { signal }),
    ...(local && { local }),
    ...(startWithinMs !== undefined && { deadlineMs: startWithinMs }),
  }
  try {
    const get = (path: string): ReturnType<typeof client.get> =>
      client.get(path, how).catch((thrown: unknown) => {
        if (CountersignError.from(thrown).code !== 'UNKNOWN_PATH') throw thrown
        // The range must also cover a layout that is still in its stages, with the first values.
        return client.get(path, { ...how, reader: 'tree' })
      })
    const range = known ?? (await rangeWithLayouts(readingOf(plan), get))
    const { value: entries, revision } = await client.list(range.prefix, {
      ...how,
      within: range.within,
    })
    if (local && known === undefined && (await isBehindFiles(options, range, revision)))
      throw new CountersignError('NODE_STARTING', 'The edge is behind the files that are in place.')
    const mayWiden = known === undefined && plan.release === undefined
    const wider = mayWiden ? await rangeWithMeant(range, entries, get) : undefined
    if (wider !== undefined) return await list(options, wider, local)
    if (local && options.isOnce)
      options.warn(
        `An edge has answered, so the values of index ${revision} may not be the latest.`,
      )
    return { range, listing: { revision, entries: watchedIn(range, entries) } }
  } catch (thrown) {
    // An edge serves only local reads. They will do for files, if a watch follows or no service is reloaded.
    const mayLag = plan.release === undefined && (!options.isOnce || plan.reload === undefined)
    if (CountersignError.from(thrown).code !== 'ASK_A_NODE' || local || !mayLag) throw thrown
    return list(options, known, true)
  }
}

/** True if an edge whose listing ends at this revision does not know the values in the files yet. */
async function isBehindFiles(
  { memory, client, wallMs }: AgentOptions,
  { prefix, within }: PathRange,
  listed: number,
): Promise<boolean> {
  const { revision = 0 } = memory.configuration ?? {}
  if (listed >= revision) return false
  if (memory.record(wallMs()).running?.isWhole !== false) return true
  // The files may have first values, which the agent's own listing lacks until their stage.
  return (await client.list(prefix, { within, reader: 'tree', local: true })).revision < revision
}

function storedValues(
  { plan, memory, wallMs }: AgentOptions,
  { within }: PathRange,
): ValuesSelection | undefined {
  const { running } = memory.record(wallMs())
  // The plan may have gained a prefix since, whose older values no watch would bring.
  if (running !== undefined && within !== undefined) return { ...running, isWhole: false }
  if (running === undefined || plan.release === undefined) return running
  // A release is never held back. Its memory does not say which revision wrote it, so any write replaces it.
  const undated = running.values
    .plain()
    .map(([path, value]) => [path, { value, revision: 0 }] as const)
  return { ...running, values: new Values(running.values.revision, undated), isWhole: true }
}
