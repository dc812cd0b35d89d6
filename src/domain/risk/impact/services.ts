/** An index of the services: which read a path, and which call each other. */
import {
  asDocument,
  defaultPrefixesIn,
  globMatches,
  parseGlob,
  service as checkService,
  serviceRecordsOf,
  type Amount,
  type ParsedGlob,
  type Path,
  type Service,
} from '../../../core/approval/index.js'
import { caches } from '../../../base/caches.js'
import type { Json } from '../../../core/signing/index.js'
import type { ConfigurationView } from '../subject.js'

export const servicesPrefix = '/sys/services/'

export interface Services {
  /** Their `reads` are those of their records, so a scope overrules the document. A retired one reads nothing. */
  readonly byName: ReadonlyMap<string, Service>
  readersOf(path: string): readonly Service[]
  /** Returns true if a service declares that a change of this value cannot be undone. */
  isOneWay(path: string): boolean
  callersOf(name: string): readonly string[]
}

/** Cached, because several analyses of one change need the index. */
export const readServices = caches.memoize(indexServices)

function indexServices(configuration: ConfigurationView): Services {
  const byName = describedServices(configuration)
  const reads = new GlobIndex()
  const oneWay = new GlobIndex()
  const callers = new Map<string, string[]>()
  for (const service of byName.values()) {
    for (const glob of service.reads) reads.add(glob, service)
    for (const glob of service.oneWay ?? []) oneWay.add(glob, service)
    for (const { service: called } of service.calls) {
      const known = callers.get(called)
      if (known === undefined) callers.set(called, [service.name])
      else known.push(service.name)
    }
  }
  return {
    byName,
    readersOf: (path) => reads.matching(path),
    isOneWay: (path) => oneWay.matching(path).length > 0,
    callersOf: (name) => callers.get(name) ?? [],
  }
}

function describedServices(configuration: ConfigurationView): ReadonlyMap<string, Service> {
  const documents = new Map<string, Service>()
  for (const [, value] of configuration.under(servicesPrefix)) {
    const service = serviceOf(value)
    if (service !== null) documents.set(service.name, service)
  }
  const people = [...configuration.under('/sys/people/')].map(([, value]) =>
    asDocument('person', value),
  )
  return new Map(
    serviceRecordsOf(people, documents.values()).map(({ name, reads, status }) => [
      name,
      { calls: [], ...documents.get(name), name, reads: status === 'removed' ? [] : reads },
    ]),
  )
}

/** Returns the prefixes that some service reads beside its own. */
export const sharedPrefixes = caches.memoize(
  (configuration: ConfigurationView): ReadonlySet<string> =>
    new Set(
      [...configuration.under(servicesPrefix)].flatMap(([, value]) =>
        defaultPrefixesIn(serviceOf(value) ?? undefined).slice(1),
      ),
    ),
)

/** Resolves an amount, which is a number or the path of one. Returns undefined if the path holds no valid number. */
export function amountOf(
  amount: Amount,
  configuration: Pick<ConfigurationView, 'valueAt'>,
): number | undefined {
  if (typeof amount === 'number') return amount
  const value = configuration.valueAt(amount)
  return typeof value === 'number' && value >= 0 ? value : undefined
}

/** Yields the paths from which a service takes its amounts. */
export function* amountPaths({ calls, capacity, milliRequestsPerSecond }: Service): Iterable<Path> {
  const amounts = [
    ...calls.flatMap(({ timeoutMs, retries, pool }) => [timeoutMs, retries, pool]),
    capacity?.servers,
    capacity?.microsPerRequest,
    milliRequestsPerSecond,
  ]
  for (const amount of amounts) if (typeof amount === 'string') yield amount
}

/** Caches validated documents, so that each is checked once however many changes are analysed. */
const validated = caches.memoize((value: Json & object) =>
  checkService(value, 'service') === null ? asDocument('service', value) : null,
)

function serviceOf(value: Json): Service | null {
  return typeof value === 'object' && value !== null ? validated(value) : null
}

/** Indexes globs by their literal prefix, so that a path is matched against only a few of thousands. */
class GlobIndex {
  readonly #byStart = new Map<string, { glob: ParsedGlob; service: Service }[]>()

  add(text: string, service: Service): void {
    const star = text.indexOf('*')
    const start = star < 0 ? text : text.slice(0, text.lastIndexOf('/', star))
    const entry = { glob: parseGlob(text) ?? [], service }
    const known = this.#byStart.get(start)
    if (known === undefined) this.#byStart.set(start, [entry])
    else known.push(entry)
  }

  matching(path: string): readonly Service[] {
    const found = new Set<Service>()
    for (let start = path; ; start = start.slice(0, start.lastIndexOf('/'))) {
      for (const { glob, service } of this.#byStart.get(start) ?? []) {
        if (!found.has(service) && globMatches(glob, path)) found.add(service)
      }
      if (start === '') return [...found]
    }
  }
}
