/**
 * Gathers what `explainTrouble` needs, for `status` and the overview. It makes only ordinary reads in the person's name,
 * so the nodes decide what the person may see. A failed read costs only its own part.
 */
import type { Group, Hex16, Id, Ms, Person } from '../../core/approval/index.js'
import { covers, withoutCovered } from '../../base/prefixes.js'
import type { Adoption } from '../../domain/rollouts/index.js'
import type {
  ChangeView,
  IncidentSummary,
  OngoingIncident,
  ServiceDetail,
  ServiceList,
  ServiceReplica,
  StandingView,
} from '../../domain/queries/index.js'
import { readPolicies } from './proposals/policies.js'
import { entriesAt } from './current-entries.js'
import {
  cellsOf,
  explainTrouble,
  isUnwellCell,
  recentHours,
  type TroubleChangeFacts,
  type TroubleCircumstances,
  type NamedCell,
  type RecentEvent,
  type Trouble,
  type TroubleFacts,
} from '../../domain/trouble/index.js'
import { openChange } from '../../domain/review/index.js'
import { valueIn } from '../../domain/differences/index.js'
import type { CountersignClient } from './types.js'

/** The terminal reads over gRPC, and the page over HTTP. */
export interface TroubleSource extends Pick<CountersignClient, 'get' | 'list'> {
  service(name: string): Promise<ServiceDetail>
  change(changeId: Hex16): Promise<ChangeView>
  adoption(changeId: Hex16): Promise<Adoption | undefined>
  incident(changeId: Hex16): Promise<IncidentSummary>
  events(query: { prefix: string; from: Ms; limit: number }): Promise<readonly RecentEvent[]>
}

export interface TroubleQuery extends Pick<TroubleCircumstances, 'person' | 'hasLeader' | 'nowMs'> {
  readonly clusterId: string
  readonly services: ServiceList | undefined
  readonly incidents: readonly OngoingIncident[]
  readonly approvals: readonly StandingView[]
  /** Those of the cluster's verdict. They say whose keys are refused. */
  readonly notes?: readonly { readonly kind: string; readonly person?: Id }[] | undefined
}

/** Each service and each change makes a node look at all its replicas. */
const explainedMax = 5
const changesMax = 3
const eventsMax = 10
const switchesMax = 4
/** A service with more prefixes and paths than this is asked about by its own folder and the first of them. */
const readsMax = 8

interface Subject {
  readonly service: NamedCell | undefined
  readonly reads: readonly string[]
  readonly incidentIds: readonly Hex16[]
}

/** Returns the worst first. It reads nothing while all services are healthy. */
export async function readTrouble(
  source: TroubleSource,
  query: TroubleQuery,
): Promise<readonly Trouble[]> {
  const reading = new Reading(source, query)
  const subjects = await reading.subjects()
  if (subjects.length === 0) return []
  const [circumstances, facts] = await Promise.all([
    readCircumstances(source, query),
    Promise.all(subjects.map((subject) => reading.facts(subject))),
  ])
  return facts.map((one) => explainTrouble(one, circumstances))
}

class Reading {
  readonly #source: TroubleSource
  readonly #query: TroubleQuery
  readonly #changes = new Map<Hex16, Promise<TroubleChangeFacts | undefined>>()

  constructor(source: TroubleSource, query: TroubleQuery) {
    this.#source = source
    this.#query = query
  }

  /** Returns the unwell services, and the incidents that belong to none of them, such as those of a signal. */
  async subjects(): Promise<readonly Subject[]> {
    const { services, incidents } = this.#query
    const cells = services === undefined ? [] : cellsOf(services)
    const placed = await Promise.all(
      incidents.slice(0, explainedMax).map(async ({ changeId }) => {
        const paths = (await this.#change(changeId))?.change.paths ?? []
        const readers = cells.filter(({ cell }) => paths.some((path) => isRead(path, cell.reads)))
        return { changeId, paths, readers }
      }),
    )
    const subjectOf = (service: NamedCell): Subject => ({
      service,
      reads: [service.cell.folder, ...service.cell.reads].filter((read) => read !== ''),
      incidentIds: placed.flatMap((one) => (one.readers.includes(service) ? one.changeId : [])),
    })
    const others = placed.filter(({ readers }) => !readers.some(isUnwellCell))
    const soleReaders = others.flatMap(({ readers }) => (readers.length === 1 ? readers : []))
    return [
      ...cells.filter(({ cell }) => cell.health === 'failing').map(subjectOf),
      ...[...new Set(soleReaders)].map(subjectOf),
      // The verdict already says all that is public of a restricted incident.
      ...others
        .filter(({ readers, paths }) => readers.length !== 1 && paths.length > 0)
        .map((one) => ({ service: undefined, reads: one.paths, incidentIds: [one.changeId] })),
      ...cells.filter(({ cell }) => cell.health === 'degraded').map(subjectOf),
    ].slice(0, explainedMax)
  }

  async facts(subject: Subject): Promise<TroubleFacts> {
    const { service, reads } = subject
    const [events, worstUnit, switches] = await Promise.all([
      ifKnown(() => this.#events(reads)),
      ifKnown(() => this.#worstReplica(service)),
      this.#switches(reads),
    ])
    const ids = await this.#withSuspects(changesInQuestion(subject, events ?? []), reads)
    const found = await Promise.all(ids.map((id) => this.#change(id)))
    return {
      service,
      worstUnit,
      isKeyRefused: this.#isKeyRefused(worstUnit),
      events,
      changes: found.filter((one) => one !== undefined),
      unread: ids.filter((_id, at) => found[at] === undefined),
      ...switches,
    }
  }

  #isKeyRefused(replica: ServiceReplica | undefined): boolean {
    const { notes = [] } = this.#query
    return (
      replica?.state === 'silent' &&
      notes.some(({ kind, person }) => kind === 'reader-locked-out' && person === replica.person)
    )
  }

  /** Adds the service's own changes that the verdicts on these name. The verdict on another's is not about its replicas. */
  async #withSuspects(ids: readonly Hex16[], reads: readonly string[]): Promise<readonly Hex16[]> {
    const found = await Promise.all(ids.map((id) => this.#change(id)))
    const suspects = found.flatMap((one) => one?.adoption?.verdict?.suspects ?? [])
    const others = [...new Set(suspects)].filter((id) => !ids.includes(id)).slice(0, changesMax)
    const isLaterSwitch = ({ standing, activatedIndex = 0 }: ChangeView): boolean =>
      standing !== undefined &&
      found.some((one) => (one?.change.activatedIndex ?? Infinity) < activatedIndex)
    const own = (await Promise.all(others.map((id) => this.#change(id))))
      .flatMap((one) => one?.change ?? [])
      .filter(
        (change) => change.paths.some((path) => isRead(path, reads)) && !isLaterSwitch(change),
      )
    return [...ids, ...own.map(({ changeId }) => changeId)]
  }

  #change(changeId: Hex16): Promise<TroubleChangeFacts | undefined> {
    const known = this.#changes.get(changeId) ?? ifKnown(() => this.#readChange(changeId))
    this.#changes.set(changeId, known)
    return known
  }

  async #readChange(changeId: Hex16): Promise<TroubleChangeFacts> {
    const { clusterId, incidents } = this.#query
    const source = this.#source
    const { change, opened } = openChange(await source.change(changeId), { changeId, clusterId })
    const hasIncident =
      (change.state === 'ROLLED_BACK' && change.end?.state !== 'ended') ||
      incidents.some((one) => one.changeId === changeId && one.state !== 'unblamed')
    const [adoption, incident] = await Promise.all([
      ifKnown(() => source.adoption(changeId)),
      hasIncident ? ifKnown(() => source.incident(changeId)) : undefined,
    ])
    return { change, opened, adoption, incident }
  }

  async #events(reads: readonly string[]): Promise<readonly RecentEvent[]> {
    const from = Math.max(0, Math.floor(this.#query.nowMs) - recentHours * 3_600_000)
    const lists = await Promise.all(
      withoutCovered(reads)
        .slice(0, readsMax)
        .map((prefix) => this.#source.events({ prefix, from, limit: eventsMax })),
    )
    return lists
      .flat()
      .filter(({ kind }) => ['activation', 'deployment', 'stage', 'rollback'].includes(kind))
      .sort((a, b) => b.index - a.index)
  }

  async #worstReplica(service: NamedCell | undefined): Promise<ServiceReplica | undefined> {
    if (service === undefined || !isUnwellCell(service)) return undefined
    const { units } = await this.#source.service(service.name)
    return units.find(({ environment }) => environment === service.cell.environment)
  }

  async #switches(
    reads: readonly string[],
  ): Promise<Pick<TroubleFacts, 'switches' | 'hasMoreSwitches'>> {
    const { approvals, person } = this.#query
    const rankOf = ({ state, people }: StandingView): number =>
      Number(state === 'in-force') + Number(people.includes(person ?? ''))
    const all = approvals
      .toSorted((a, b) => rankOf(b) - rankOf(a))
      .flatMap((approval) =>
        (approval.document.choices ?? []).map((choice) => ({ approval, choice })),
      )
      .filter(({ choice }) => choice.some(({ path }) => isRead(path, reads)))
    const switches = await Promise.all(
      all.slice(0, switchesMax).map(async (one) => {
        const paths = one.choice.map(({ path }) => path)
        return { ...one, current: await ifKnown(() => entriesAt(this.#source, paths)) }
      }),
    )
    return { switches, hasMoreSwitches: all.length > switchesMax }
  }
}

/**
 * An incident keeps the name of its first change, so the latest one may be the cause too. The later use of a switch is
 * somebody's answer to the trouble, and is not offered for undoing.
 */
function changesInQuestion(
  { service, incidentIds }: Subject,
  events: readonly RecentEvent[],
): readonly Hex16[] {
  const named = [...incidentIds, ...(service?.cell.rollouts ?? []).map(({ changeId }) => changeId)]
  const latest = events.find(({ standing }) => named.length === 0 || standing === undefined)
  const isLater = events.every(
    ({ changeId, index }) => !named.includes(changeId) || index <= (latest?.index ?? 0),
  )
  const first = latest && isLater && service && isUnwellCell(service) ? [latest.changeId] : []
  return [...new Set([...first, ...named])].slice(0, changesMax)
}

async function readCircumstances(
  source: TroubleSource,
  { person, hasLeader, nowMs }: TroubleQuery,
): Promise<TroubleCircumstances> {
  const valueAt = (path: string): Promise<unknown> =>
    ifKnown(async () => valueIn((await source.get(path)).value.content))
  const [rules, groups, author, automation] = await Promise.all([
    ifKnown(() => readPolicies(source)),
    ifKnown(() => source.list('/sys/groups/')),
    person === undefined ? undefined : valueAt(`/sys/people/${person}`),
    valueAt('/sys/cluster/automation'),
  ])
  // The nodes have validated the documents, so the casts are safe.
  const members = (groups?.value ?? [])
    .flatMap(({ content }) => (valueIn(content) as Group | undefined) ?? [])
    .map((group): [Id, readonly Id[]] => [group.name, group.members])
  return {
    person,
    hasLeader,
    nowMs,
    author: author as Person | undefined,
    policies: groups && rules?.policies(),
    groups: Object.fromEntries(members),
    isAutomationOff: automation === 'off',
  }
}

const isRead = (path: string, reads: readonly string[]): boolean =>
  reads.some((read) => covers(read, path))

async function ifKnown<T>(read: () => Promise<T>): Promise<T | undefined> {
  try {
    return await read()
  } catch {
    return undefined
  }
}
