/** Runs the agent: reads the configuration, follows it, and hands it to the plan's installer. */
import { errorTable } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { valueOf, type CountersignClient } from '../../client/index.js'
import { settle, type SettledEvent } from '../../client/unit/index.js'
import type { Json } from '../../signing/index.js'
import type { EntryView } from '../../queries/index.js'
import { FileInstaller } from './file-installer.js'
import type { Installer, InstallerOptions } from './installer.js'
import { prefixWithLayout, rememberedPrefix } from './layouts-above.js'
import { Memory, type Configuration } from './memory.js'
import { putBack } from './put-in-place.js'
import type { Plan } from './read-plan.js'
import { ReleaseInstaller } from './release/release-installer.js'

interface AgentOptions extends InstallerOptions {
  /** It must verify what it reads. */
  readonly client: CountersignClient
}

/** Also restores the files of an interrupted update. If that fails, it is retried before the next write. */
export async function openMemory(
  plan: Plan,
  clusterId: string,
  warn: AgentOptions['warn'],
): Promise<Memory> {
  const memory = await Memory.open(plan.memory, [clusterId, plan.prefix])
  if (memory.loss !== null) warn(`${plan.memory} ${memory.loss}. Starting without it.`)
  if (memory.former.length === 0) return memory
  const why = 'The last run stopped in the middle of an update'
  try {
    await putBack(memory)
    warn(`${why}. Restored the previous files.`)
  } catch (thrown) {
    const { code, message, details } = CountersignError.from(thrown)
    warn(new CountersignError(code, `${why}. ${message}`, { details }))
  }
  return memory
}

/** Resolves after one update with `isOnce`, and otherwise after an interrupt. */
export async function runAgent(options: AgentOptions): Promise<void> {
  const { plan, client, reader, isOnce, onInterrupt, report } = options
  const { prefix, configuration, isReached } = await readConfiguration(options)
  const stop = new AbortController()
  const { signal } = stop
  const end = (): void => {
    stop.abort()
  }
  const { release, service: consumer } = plan
  const installer: Installer =
    release === undefined
      ? new FileInstaller(options)
      : new ReleaseInstaller({ ...options, release, end })
  if (isOnce) {
    await installer.start(configuration, isReached).finally(() => installer.stop())
    return
  }

  const done = onInterrupt(() => {
    done()
    end()
  })
  const afterRevision = configuration.revision
  const events = client.watch({ prefix, consumer, signal, afterRevision, reader })
  let current = configuration
  let isInOutage = false
  try {
    await installer.start(configuration, isReached)
    for await (const event of settle(events)) {
      if (event.kind === 'started') isInOutage = false
      // An outage is reported once, and not with each retry.
      if (event.kind === 'resuming' && !isInOutage) {
        isInOutage = true
        report({ event: 'resuming', error: event.error })
      }
      current = applyEvent(current, event)
      await installer.use(current, event)
    }
  } catch (thrown) {
    if (!signal.aborted) throw thrown
  } finally {
    await installer.stop().finally(done)
  }
}

interface Start {
  readonly prefix: string
  readonly configuration: Configuration
  readonly isReached: boolean
}

/** During an outage, returns the remembered configuration. */
async function readConfiguration({
  plan,
  memory,
  client,
  reader,
  warn,
}: AgentOptions): Promise<Start> {
  try {
    const prefix = await prefixWithLayout(plan, (path) => client.get(path, { reader }))
    const { value, revision } = await client.list(prefix, { reader })
    return { prefix, configuration: { revision, values: valuesOf(value) }, isReached: true }
  } catch (thrown) {
    const { code } = CountersignError.from(thrown)
    const { configuration } = memory
    const isPassing = errorTable[code].retryable || code === 'UNPROVEN'
    if (configuration === null || !isPassing) throw thrown
    const since = `index ${configuration.revision}`
    const now = plan.release ? 'Applying nothing meanwhile' : `Using the last ones, from ${since}`
    warn(`Cannot get verified values from the cluster. ${now}. (${code})`)
    return { prefix: rememberedPrefix(plan, configuration.values), configuration, isReached: false }
  }
}

function applyEvent(before: Configuration, event: SettledEvent): Configuration {
  if (event.kind === 'snapshot')
    return { revision: event.revision, values: valuesOf(event.entries) }
  if (event.kind !== 'batch') return before
  const values = new Map(before.values)
  for (const { path, content } of event.written) {
    const value = valueOf(content)
    if (value === undefined) values.delete(path)
    else values.set(path, value)
  }
  return { revision: event.revision, values }
}

function valuesOf(entries: readonly EntryView[]): Map<string, Json> {
  return new Map(entries.map(({ path, content }) => [path, valueOf(content) ?? null]))
}
