/** The part of `status` that is about services: those in trouble, and one line on all of them. */
import { groupedBy } from '../../base/grouped-by.js'
import { firstFew } from '../../base/wording.js'
import { readTrouble, type TroubleQuery, type TroubleSource } from '../../client/changes/index.js'
import type { CountersignClient, ReadOptions } from '../../client/api/index.js'
import { cellName, cellsOf, type Trouble } from '../../domain/trouble/index.js'
import { needsAttention, serviceHealthText } from '../../domain/services/index.js'
import { plainText } from '../../domain/wording/index.js'
import type { ServiceList } from '../../domain/queries/index.js'
import type { Session } from '../session.js'
import { escapeLine, shellWord, type Lines } from '../terminal-text.js'

const namesMax = 10

export interface ServicesStatus {
  /** Undefined if they could not be read. */
  readonly services: ServiceList | undefined
  readonly trouble: readonly Trouble[]
}

export async function readServicesStatus(
  session: Session,
  query: Omit<TroubleQuery, 'services' | 'person' | 'nowMs'>,
): Promise<ServicesStatus> {
  const client = await session.client()
  const options = { local: !query.hasLeader, deadlineMs: session.eachNodeMs }
  const services = await servicesIfKnown(client, options)
  const person =
    session.person() ??
    (session.options.key === undefined ? session.found().listed?.person : undefined)
  const asked = { ...query, services, person, nowMs: session.environment.wallMs() }
  return { services, trouble: await readTrouble(sourceOf(client, options), asked) }
}

async function servicesIfKnown(
  client: CountersignClient,
  options: ReadOptions,
): Promise<ServiceList | undefined> {
  try {
    return (await client.listServices(options)).value
  } catch {
    return undefined
  }
}

function sourceOf(client: CountersignClient, options: ReadOptions): TroubleSource {
  return {
    get: (path, how) => client.get(path, { ...how, ...options }),
    list: (prefix) => client.list(prefix, options),
    service: async (name) => (await client.getService({ name, ...options })).value,
    change: async (id) => (await client.getChange(id, options)).value,
    adoption: async (id) => (await client.adoption({ changeIds: [id] }, options)).value[0],
    incident: async (id) => (await client.getIncident(id, options)).value,
    async events(query) {
      const { events, changes } = (await client.timeline({ ...query, ...options })).value
      const differences = new Map(changes.map((one) => [one.changeId, one.difference]))
      return events.map((event) => ({ ...event, difference: differences.get(event.changeId) }))
    },
  }
}

export function troubleLines({ headline, symptoms, sections }: Trouble, session: Session): Lines {
  const { style } = session.output
  return [
    style.red(headline),
    symptoms.map((line) => `  ${plainText(line)}`),
    sections.map(({ title, steps, lines }) => [
      style.bold(title),
      steps.map(({ label, text, command }) => [
        `  ${label}. ${text}`,
        `    ${style.cyan(command + repeatedOptions(session))}`,
      ]),
      lines.map((line) => `  ${plainText(line)}`),
    ]),
    '',
  ]
}

/** A command that is copied has to reach the same cluster as the same person. */
function repeatedOptions({ options, dirOption }: Session): string {
  const given = (['as', 'key'] as const).map((name) =>
    options[name] === undefined ? '' : ` --${name} ${shellWord(options[name])}`,
  )
  return given.join('') + dirOption
}

export function troubleJson({ symptoms, sections, ...rest }: Trouble): object {
  const linesOf = (wanted: string): readonly string[] =>
    sections.flatMap(({ kind, lines }) => (kind === wanted ? lines.map(plainText) : []))
  const looks = sections.flatMap(({ kind, steps }) => (kind === 'first' ? steps : []))
  const first = [
    ...linesOf('first'),
    ...looks.map(({ text, label, command }) => `${text} ${label}: ${command}`),
  ]
  return {
    ...rest,
    symptoms: symptoms.map(plainText),
    changed: linesOf('changed'),
    response: linesOf('response'),
    ...(first.length > 0 && { first }),
    // Programs take each of these for something that acts.
    steps: sections.flatMap(({ kind, steps }) => (kind === 'first' ? [] : steps)),
    obstacles: linesOf('alone'),
  }
}

export function servicesLine({ services }: ServicesStatus): string | undefined {
  if (services === undefined) return 'The health of the services could not be read.'
  const byHealth = groupedBy(cellsOf(services), ({ cell }) => cell.health)
  const counts = [...byHealth].map(([health, cells]) => {
    const names = needsAttention(health) ? ` (${firstFew(cells, namesMax, cellName)})` : ''
    const state = health === 'no-units' ? 'without replicas' : escapeLine(serviceHealthText(health))
    return `${cells.length} ${state}${names}`
  })
  return counts.length === 0 ? undefined : `services: ${counts.join(', ')}`
}
