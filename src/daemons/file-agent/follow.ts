/** Runs the agent: reads the configuration, follows it, and hands it to the plan's installer. */
import { writeReadMode } from '../../approval/index.js'
import { errorTable } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import {
  Follower,
  staleError,
  type SettledEvent,
  type Upstreams,
} from '../../client/follow/index.js'
import { valueOf, type CountersignClient } from '../../client/index.js'
import type { EntryView } from '../../queries/index.js'
import { FileInstaller } from './file-installer.js'
import type { Installer, InstallerOptions } from './installer.js'
import { prefixWithLayout, readingOf, rememberedPrefix } from './layouts-above.js'
import { markPlan } from './mark-plan.js'
import { Memory, type Configuration } from './memory.js'
import { recover } from './put-in-place.js'
import { readModeOf, type Plan } from './read-plan.js'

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
  plan: Plan,
  clusterId: string,
  warn: AgentOptions['warn'],
): Promise<Memory> {
  for (const warning of await markPlan(plan)) warn(warning)
  const memory = await Memory.open(plan.memory, [clusterId, plan.prefix])
  if (memory.loss !== null) warn(`${plan.memory} ${memory.loss}. Starting without it.`)
  // The last run may have reloaded the service with files that will now be replaced.
  if (memory.former.length > 0) memory.learnReloadDue(true)
  return memory
}

/** Resolves after one update with `isOnce`, and otherwise after an interrupt. */
export async function runAgent(options: AgentOptions): Promise<void> {
  const { plan, client, upstreams, reader, isOnce, onInterrupt, report, warn } = options
  const { prefix, configuration, outage } = await readConfiguration(options)
  const isReached = outage === undefined
  if (isReached) options.memory.learnSkipped([])
  const stop = new AbortController()
  const { signal } = stop
  const end = (): void => {
    stop.abort()
  }
  const { service: consumer } = plan
  const { trust } = upstreams
  const installer =
    options.createInstaller?.(options, end) ??
    new FileInstaller(options, trust && { client, trust, reader, signal, prefix })
  if (isOnce) {
    if (outage) warn(`${staleError(outage, configuration.revision).message} (${outage.code})`)
    await installer.start(configuration, isReached).finally(() => installer.stop())
    return
  }

  const done = onInterrupt(() => {
    done()
    end()
  })
  let current = configuration
  /** An error of the installer ends the agent. Those of the watch do not. */
  let fatal: CountersignError | undefined
  const follower: Follower = new Follower({
    client,
    upstreams,
    watch: {
      prefix,
      consumer,
      reader,
      ...(options.key === undefined && { readMode: writeReadMode(readModeOf(plan)) }),
    },
    revision: () => current.revision,
    skipped: options.memory.skipped,
    async take(event) {
      if (event.kind === 'resuming' && event.error === fatal) throw fatal
      current = applyEvent(current, event)
      if (event.kind === 'batch' || event.kind === 'snapshot')
        options.memory.learnSkipped(follower.skipped)
      try {
        await installer.use(current, event)
      } catch (thrown) {
        throw (fatal = CountersignError.from(thrown))
      }
    },
    listener: {
      stale: (error) => {
        report({ event: 'resuming', error })
      },
      fresh: (wasStale) => {
        if (wasStale) report({ event: 'fresh', revision: current.revision })
      },
    },
  })
  try {
    if (outage) follower.markStale(outage)
    await installer.start(configuration, isReached)
    await follower.run(signal)
  } catch (thrown) {
    if (!signal.aborted) throw thrown
  } finally {
    await installer.stop().finally(done)
  }
}

interface Start {
  readonly prefix: string
  readonly configuration: Configuration
  /** Why the configuration is the remembered one. */
  readonly outage?: CountersignError
}

/** During an outage, returns the remembered configuration. */
async function readConfiguration(options: AgentOptions, local = false): Promise<Start> {
  const { plan, memory, client, reader, startWithinMs } = options
  const how = {
    reader,
    ...(local && { local }),
    ...(startWithinMs !== undefined && { deadlineMs: startWithinMs }),
  }
  try {
    const prefix = await prefixWithLayout(readingOf(plan), (path) => client.get(path, how))
    const { value, revision } = await client.list(prefix, how)
    if (local && revision < (memory.configuration?.revision ?? 0))
      throw new CountersignError('NODE_STARTING', 'The edge is behind the files that are in place.')
    if (local && options.isOnce)
      options.warn(
        `An edge has answered, so the values of index ${revision} may not be the latest.`,
      )
    return { prefix, configuration: listed(revision, value) }
  } catch (thrown) {
    const outage = CountersignError.from(thrown)
    const { code } = outage
    // An edge serves only local reads. They will do for files, if a watch follows or no service is reloaded.
    const mayLag = !options.isOnce || plan.reload === undefined
    if (code === 'ASK_A_NODE' && !local && mayLag && options.createInstaller === undefined)
      return readConfiguration(options, true)
    const { configuration } = memory
    const isPassing =
      errorTable[code].retryable || code === 'UNPROVEN' || code === 'CERTIFICATE_MISFIT'
    if (configuration === null || !isPassing) {
      await recover(memory, options.warn)
      throw thrown
    }
    await memory.checkWritable()
    return {
      prefix: rememberedPrefix(readingOf(plan), configuration.values),
      configuration,
      outage,
    }
  }
}

function applyEvent(before: Configuration, event: SettledEvent): Configuration {
  if (event.kind === 'snapshot') return listed(event.revision, event.entries)
  if (event.kind !== 'batch') return before
  const values = new Map(before.values)
  const revisions = new Map(before.revisions)
  for (const { path, content, modRevision } of event.written) {
    revisions.set(path, modRevision)
    const value = valueOf(content)
    if (value === undefined) values.delete(path)
    else values.set(path, value)
  }
  return { revision: event.revision, values, revisions }
}

function listed(revision: number, entries: readonly EntryView[]): Configuration {
  return {
    revision,
    values: new Map(entries.map(({ path, content }) => [path, valueOf(content) ?? null])),
    revisions: new Map(entries.map(({ path, modRevision }) => [path, modRevision])),
  }
}
