/** Asks the real read filter, by every method that it gives to the handlers of requests. */
import { CountersignError } from '../../../../src/base/errors.js'
import { atOnce } from '../../../../src/base/steps.js'
import type {
  ConfigReads,
  NodePort,
  WatchBatch,
  WatchRequest,
} from '../../../../src/server/node/ports/index.js'
import { Conversations } from '../../../../src/server/node/notifications/events/conversation.js'
import { notificationsIn } from '../../../../src/server/node/notifications/notifications.js'
import { notificationSources } from '../../../../src/server/start/notification-sources.js'
import {
  isActivePerson,
  nodeFor,
  type AccessReads,
} from '../../../../src/server/api/access/read-access.js'
import { signBody, type JsonObject } from '../../../../src/core/signing/index.js'
import type { Command } from '../../../../src/core/state-machine/index.js'
import type { FleetInput } from '../../../../src/domain/queries/index.js'
import { knownReplica } from '../../../support/adoptions.js'
import { signerOf } from '../../../support/state-machine/harness.js'
import type { Login } from '../model/terms.js'
import { tops } from '../world.js'
import type { Cluster } from './cluster.js'
import { idOf, messageCommand, replica } from './commands.js'

/** What the caller can guess. */
export interface Guesses {
  readonly paths: readonly string[]
  readonly changes: readonly number[]
  readonly words?: readonly string[]
}

type Route = (reads: ConfigReads, guesses: Guesses, cluster: Cluster) => unknown

const page = { limit: 100 }
const always = { from: 0, to: Number.MAX_SAFE_INTEGER, examinedMax: 1000 }

/** A refusal is an answer too. */
function attempt(ask: () => unknown): unknown {
  try {
    return ask()
  } catch (error) {
    if (
      !(error instanceof CountersignError) ||
      !['TOKEN_NEEDED', 'NOT_A_READER'].includes(error.code)
    )
      throw error
    return [error.message, error.details]
  }
}

const byPath =
  (ask: (reads: ConfigReads, path: string) => unknown): Route =>
  (reads, { paths }) =>
    paths.map((path) => attempt(() => ask(reads, path)))
const byPrefix =
  (ask: (reads: ConfigReads, prefix: string) => unknown): Route =>
  (reads) =>
    tops.map((top) => attempt(() => ask(reads, `${top}/`)))
const byChange =
  (ask: (reads: ConfigReads, id: string) => unknown): Route =>
  (reads, { changes }) =>
    changes.map((change) => attempt(() => ask(reads, idOf(change))))

function previews({ paths, changes }: Guesses, cluster: Cluster): readonly Command[] {
  const draft = { word: 'propose', by: 'mallory', change: 999, kind: 'config' } as const
  const set = { [paths[0] ?? '/prod/a']: null }
  return [
    ...paths.map((path) => ({ ...draft, set: { [path]: { value: 1 } } })),
    ...changes
      .slice(-2)
      .flatMap((change) => [
        { ...draft, kind: 'rollback', target: change, set },
        { word: 'rollback', by: 'mallory', change } as const,
      ]),
    {
      ...draft,
      kind: 'schema',
      set: { '/sys/schemas/any': { value: { paths: ['/prod/**'], schema: { type: 'null' } } } },
    },
  ].map((message) => signedBy('mallory', messageCommand(cluster, message)))
}

export type Submit = Extract<Command, { kind: 'submit' }>

/** A preview verifies the signature itself, so it needs a real one. */
export function signedBy(name: string, command: Submit): Submit {
  const { envelope } = command
  const body = JSON.parse(Buffer.from(envelope.body).toString()) as JsonObject
  const { signature } = signBody(envelope.type, body, signerOf(name))
  return { ...command, envelope: { ...envelope, signature } }
}

/** Each top folder has a replica that is up to date, and one that is far behind. */
function fleetOf(reads: ConfigReads, { machine, index }: Cluster): FleetInput {
  const units = tops.flatMap((top) =>
    [index, index >> 1].map((revision) => knownReplica(`u${revision}`, `${top}/`, revision)),
  )
  const nowMs = machine.logTime
  return { units, isComplete: true, nowMs, standing: atOnce(reads.standingApprovals(nowMs)) }
}

/** These describe the filter itself, and give no data. */
type Method = Exclude<
  keyof ConfigReads,
  'filterFor' | 'hidesValues' | 'seesWrite' | 'hiddenInPreview'
>

/** The type demands a row for each method. */
const routes: Readonly<Record<Method | 'notices', Route>> = {
  get: byPath((reads, path) => [reads.get(path), reads.get(path, replica)]),
  history: byPath((reads, path) => reads.history(path, page)),
  sealedPaths: byPrefix((reads, prefix) => atOnce(reads.sealedPaths({ prefix }))),
  sealedNamesakes: byPath((reads, path) => atOnce(reads.sealedNamesakes({ path }))),
  writtenTwins: byPath((reads, path) => atOnce(reads.writtenTwins({ path }))),
  list: byPrefix((reads, prefix) => reads.list(prefix, page, replica)),
  paths: byPrefix((reads, prefix) => reads.paths(prefix, page)),
  touched: (reads, _, { start }) => reads.touched(start).names,
  change: byChange((reads, id) => reads.change(id, 'mallory', 'all')),
  outline: byChange((reads, id) => reads.outline(id)),
  pathsOf: byChange((reads, id) => reads.pathsOf(id)),
  revisions: byChange((reads, id) => reads.revisions(id)),
  isShortIdTaken: byChange((reads, id) => reads.isShortIdTaken(id)),
  milestones: byChange((reads, id) => reads.milestones(id)),
  firstWrites: byChange((reads, id) => reads.firstWrites(id)),
  delivered: byChange((reads, id) => reads.delivered(id)),
  incident: byChange((reads, id) => reads.incident(id)),
  changes: (reads) => reads.changes(page),
  scanChanges: (reads) => reads.scanChanges(page),
  search: (reads, { words = ['qx'] }) =>
    words.map((word) => reads.search({ ...page, words: [word] })),
  waiting: (reads) => reads.waiting(page),
  steerable: (reads) => reads.steerable(),
  rolloutWaits: byChange((reads, id) => reads.rolloutWaits(id)),
  standingApprovals: (reads, _, { machine }) => atOnce(reads.standingApprovals(machine.logTime)),
  serviceList: (reads, _, cluster) => atOnce(reads.serviceList(fleetOf(reads, cluster))),
  serviceDetail(reads, _, cluster) {
    const fleet = fleetOf(reads, cluster)
    const { services } = atOnce(reads.serviceList(fleet))
    return services.map(({ name }) => atOnce(reads.serviceDetail(fleet, { name })))
  },
  temporaryIds: (reads, _, { machine }) => atOnce(reads.temporaryIds(machine.logTime)),
  pendingEnds: (reads) => atOnce(reads.pendingEnds(() => true)),
  temporary: byChange((reads, id) => reads.temporary(id)),
  rollbacks: (reads) => reads.rollbacks(page),
  related: byChange((reads, changeId) => [
    reads.related({ changeId }),
    reads.related({ path: '/' }),
  ]),
  timeline: (reads) => atOnce(reads.timeline({ ...always, ...page })),
  freezes: (reads) => atOnce(reads.freezes(always)),
  blockedByChecks: (reads) => reads.blockedByChecks(),
  keysOf: (reads) => reads.keysOf('alice'),
  live: (reads) => reads.live(),
  incidents: (reads) => reads.incidents(page),
  healing: (reads) => reads.healing(),
  status: (reads) => reads.status(),
  // Anybody may be reading a channel. The notifier starts from the whole state.
  notices: (_reads, _guesses, { machine }) =>
    atOnce(
      notificationsIn({
        reads: machine.reads,
        sources: notificationSources,
        nowMs: machine.logTime,
        isNew: () => true,
        others: new Set(),
        conversations: new Conversations(),
        mayRead: () => true,
      }),
    ),
  preview: (reads, guesses, cluster) =>
    previews(guesses, cluster).map((command) => attempt(() => reads.preview(command))),
}

export const routeNames = [...(Object.keys(routes) as (keyof typeof routes)[]), 'watch' as const]

export type RouteName = (typeof routeNames)[number]

/** The node as the handlers of this caller's requests get it. */
export function nodeSeenBy(
  { machine, index }: Cluster,
  caller: string | null,
  receipt?: NodePort['receipt'],
  login?: Login,
): AccessReads {
  const port = {
    present: machine.reads,
    read: (_: unknown, query: (reads: ConfigReads) => unknown) =>
      Promise.resolve({ value: query(machine.reads), revision: index }),
    watch({ prefix }: WatchRequest, next: (batch: WatchBatch) => void): void {
      for (const batch of machine.writtenSince(1, prefix, replica)) next(batch)
    },
    receipt,
  }
  // No token is checked here, and a server would not count that of a suspended person.
  const person = caller !== null && isActivePerson(machine.reads, caller) ? caller : null
  return nodeFor(port as unknown as NodePort, {
    person,
    ...(login && { login }),
    notCounted: () => null,
  })
}

export async function answersOn(
  cluster: Cluster,
  caller: string | null,
  route: RouteName,
  guesses: Guesses,
  login?: Login,
): Promise<unknown> {
  const node = nodeSeenBy(cluster, caller, undefined, login)
  if (route !== 'watch')
    return node.read('local', (reads) => attempt(() => routes[route](reads, guesses, cluster)))
  const batches: WatchBatch[] = []
  return attempt(() => {
    node.watch({ prefix: '/' }, (batch) => batches.push(batch))
    return batches
  })
}

/** Returns all text in the answers, also that of signed bytes. */
export async function ask(...question: Parameters<typeof answersOn>): Promise<string> {
  return textIn(await answersOn(...question))
}

function textIn(answer: unknown): string {
  if (typeof answer !== 'object' || answer === null) return typeof answer === 'string' ? answer : ''
  if (answer instanceof Uint8Array) return Buffer.from(answer).toString('latin1')
  let text = ''
  if (Symbol.iterator in answer)
    for (const item of answer as Iterable<unknown>) text += ` ${textIn(item)}`
  else for (const [name, item] of Object.entries(answer)) text += ` ${name} ${textIn(item)}`
  return text
}
