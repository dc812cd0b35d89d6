import { isAtOrBelow, readSealedFor } from '../../approval/index.js'
import { errorTable } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import {
  openSealedJson,
  valueOf,
  type CountersignClient,
  type SealedContent,
  type WatchEvent,
} from '../../client/index.js'
import type { Json } from '../../signing/index.js'
import type { Configuration } from './memory.js'
import type { Plan } from './read-plan.js'
import type { OpenedValues } from './render-files.js'
import { sealedIn } from './template-scope.js'
import type { WrittenPath } from '../../state-machine/index.js'

/** Reads from the cluster. During an outage, returns the saved configuration together with the error. */
export async function readConfiguration(
  reading: () => ReturnType<CountersignClient['list']>,
  held: Configuration | null,
): Promise<{ readonly configuration: Configuration; readonly outage: CountersignError | null }> {
  try {
    const { value, revision } = await reading()
    return { configuration: { revision, values: valuesOf(value) }, outage: null }
  } catch (thrown) {
    const outage = CountersignError.from(thrown)
    const isPassing = errorTable[outage.code].retryable || outage.code === 'UNPROVEN'
    if (held === null || !isPassing) throw thrown
    return { configuration: held, outage }
  }
}

/**
 * Yields each configuration after `from`. A heartbeat of the watch yields the same object again, so that the caller can
 * retry after a failure.
 */
export async function* follow(
  events: AsyncIterable<WatchEvent>,
  from: Configuration,
  onEvent: (event: WatchEvent) => void,
): AsyncGenerator<Configuration, void> {
  let current = from
  let values = new Map(from.values)
  for await (const event of events) {
    onEvent(event)
    if (event.kind === 'batch') {
      for (const { path, content } of event.written) {
        const value = valueOf(content)
        if (value === undefined) values.delete(path)
        else values.set(path, value)
      }
      if (!event.more) current = { revision: event.revision, values: new Map(values) }
    } else if (event.kind === 'snapshot') {
      values = valuesOf(event.entries)
      current = { revision: event.revision, values: new Map(values) }
    }
    yield current
  }
}

function valuesOf(
  entries: readonly { readonly path: string; readonly content: WrittenPath['content'] }[],
): Map<string, Json> {
  return new Map(entries.map(({ path, content }) => [path, valueOf(content) ?? null]))
}

/**
 * Decrypts the sealed values that the templates read and that are sealed for this service. The result is only for
 * rendering: the memory file keeps them sealed. Throws CANNOT_OPEN.
 */
export async function openValues(
  { identities, service, files }: Pick<Plan, 'identities' | 'service' | 'files'>,
  configuration: Configuration,
): Promise<Configuration & OpenedValues> {
  if (identities === undefined) return configuration
  const reads = files.flatMap(({ template }) => template.reads)
  const values = new Map(configuration.values)
  for (const [path, value] of configuration.values) {
    const isRead = reads.some((from) => isAtOrBelow(path, from))
    const sealed = isRead ? sealedIn(value) : null
    if (sealed === null || !isFor(sealed, service)) continue
    values.set(path, await openSealedJson(path, sealed, identities))
  }
  const opened = [...values.keys()].filter((at) => values.get(at) !== configuration.values.get(at))
  return { ...configuration, values, opened }
}

function isFor({ keyReference }: SealedContent, name: string): boolean {
  return readSealedFor(keyReference)?.some(({ service }) => service === name) === true
}
