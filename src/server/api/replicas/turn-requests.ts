/** Answers the replicas that ask for their turn. Many ask at once, so they share one list of replicas and one queue. */
import {
  appliedByDefault,
  epochStartIndex,
  restoreId,
  type Revision,
} from '../../../core/approval/index.js'
import { CountersignError } from '../../../base/errors.js'
import { filterInSteps, groupInSteps } from '../../../base/lists-in-steps.js'
import { minOf } from '../../../base/lists.js'
import { paced } from '../../../base/pacing.js'
import type { Steps } from '../../../base/steps.js'
import type { TimeSlices } from '../../../base/time-slices.js'
import {
  announcedMs,
  countingReporters,
  distinctReporters,
  lastStepOf,
  leftOutBy,
  queueKeyOf,
  queueOf,
  Reach,
  serviceOf,
  turnAt,
  type KnownReplica,
  type LeftOutChanges,
  type Queue,
  type QueuedChange,
  type Turn,
  type TurnQuestion,
} from '../../../domain/rollouts/index.js'
import type { PresentState } from '../../node/ports/index.js'
import type { DeliveredChange, MachineReads } from '../../../domain/queries/index.js'
import { reachOf, type Fleet } from './adoptions.js'

/** A list of replicas is used for this long, or for this many times as long as it took to make. */
const kept = { msMin: 50, times: 4 }
/** Replicas with other keys may lie, so each of the first few can hold a replica up only for this long. */
const strangers = { eachMs: 30_000, countMax: 4 }
/** A node that lacks the replica's values for longer than this sends it to another. */
const laggingMs = 500

export interface DeliveryReads extends Pick<MachineReads, 'deliveredWith'> {
  filterFor(person: string): { readonly sees: (path: string) => boolean }
}

interface TurnQueuesOptions {
  /** Without it, no replica learns what the others leave out. */
  readonly reads?: DeliveryReads
  readonly fleet: Pick<Fleet, 'units' | 'isComplete' | 'listensSince' | 'deliveries' | 'findings'>
  readonly present: Pick<PresentState, 'get' | 'revision'>
  readonly clock: { wallMs(): number }
  readonly timeSlices: Pick<TimeSlices, 'run'>
}

type Change = QueuedChange & Pick<DeliveredChange, 'reports'>

interface Listed {
  readonly byName: ReadonlyMap<string, readonly KnownReplica[]>
  readonly byService: ReadonlyMap<string, readonly KnownReplica[]>
  readonly queues: Map<string, Promise<Queue & { readonly isOwn: boolean }>>
  readonly leftOut: Map<string, Promise<LeftOutChanges>>
  readonly atMs: number
  readonly tookMs: number
}

const soon: Turn = { state: 'wait', askAgainMs: 100 }

export class TurnQueues {
  readonly #options: TurnQueuesOptions
  #changes: { readonly revision: Revision; readonly all: Promise<readonly Change[]> } | undefined
  #listed: Listed | undefined
  #listing: Promise<Listed> | undefined

  constructor(options: TurnQueuesOptions) {
    this.#options = options
  }

  async turn(question: TurnQuestion): Promise<Turn> {
    const { fleet, present, timeSlices } = this.#options
    const { reads, running, waitedMs } = question
    if (question.isFailing === true)
      return fleet.findings?.()?.orderFor(question) ?? { state: 'free', askAgainMs: 0 }
    if (question.revision === 0)
      return { state: 'free', askAgainMs: 0, ...(await this.#leftOut(question)) }
    const revision = present.revision()
    if (revision < question.revision) {
      if (waitedMs < laggingMs) return soon
      throw new CountersignError(
        'NODE_STARTING',
        `This node has not reached index ${question.revision}. Ask another one.`,
      )
    }
    const restoredAt = epochStartIndex(revision)
    // Restored nodes know no replica at first. One that took itself for the only one would not announce its turn.
    if (running > 0 && running < restoredAt && waitedMs < announcedMs)
      return { state: 'wait', askAgainMs: 500 }
    const changes = [
      ...(restoredAt > 0 ? [restoreAsChange(restoredAt, reads)] : []),
      ...(await this.#changesAt(revision)).filter(({ reach }) => reach.isReadBy(question)),
    ]
    const isGradual = ({ reach }: Pick<Change, 'reach'>): boolean =>
      reach.mayDeliverAfter(running) &&
      (reach.change.isRestore === true ||
        (reach.change.delivery.stages ?? reach.change.rolledBackAt) !== undefined)
    if (question.isInPlace && !changes.some(isGradual)) return { state: 'free', askAgainMs: 0 }
    if (!fleet.isComplete()) return { state: 'wait', askAgainMs: 500 }
    const listed = await this.#list()
    const key = queueKeyOf(question)
    const named = (listed.byName.get(key) ?? []).filter(
      (one) => one.presence === 'reporting' && one.reads.join() === reads.join(),
    )
    const own = named.find(({ signer, person }) => signer === person || signer === question.relay)
    const isUnannounced = own?.problem?.kind === 'failing' && own.turn?.state !== 'waiting'
    // Until its latest report arrives, a replica has no place, or the one that it has just used.
    if (
      own === undefined ||
      own.revision < running ||
      own.problem?.kind === 'silent' ||
      isUnannounced
    ) {
      return waitedMs < announcedMs ? soon : { state: 'unknown', askAgainMs: 1000 }
    }
    const isAlone = listed.byService.get(serviceOf(own))?.length === 1
    const members = isAlone ? reads.join() : `${own.signer} ${serviceOf(own)}`
    const queueKey = `${revision} ${members} ${changes.map(idOf).join()}`
    const making =
      listed.queues.get(queueKey) ?? timeSlices.run(this.#queueOf(own, listed, changes))
    listed.queues.set(queueKey, making)
    const queue = await making
    // A replica that has gone ahead no longer has a place, so the harmed ones are counted too.
    const { position = 0, lacks = [] } = queue.places.get(key) ?? {}
    // A rollout that has not reached this replica, or that it runs already, does not slow down its other changes.
    if (
      question.isInPlace &&
      lacks.every((one) => !isGradual(one) && one.reach.change.delivery.changeId !== '')
    )
      return { state: 'free', askAgainMs: 0 }
    const ahead = position + queue.busy.size + (lacks[0]?.harmed.length ?? 0)
    const patienceMs = strangers.eachMs * Math.min(strangers.countMax, Math.max(1, ahead))
    if (!queue.isOwn && waitedMs >= patienceMs) return { state: 'go', askAgainMs: 0 }
    const turn = turnAt(queue, key, waitedMs)
    return !queue.isOwn && turn.state === 'stopped' ? { ...turn, state: 'wait' } : turn
  }

  async #leftOut({ person, relay, reads }: TurnQuestion): Promise<LeftOutChanges> {
    const { reads: past, timeSlices } = this.#options
    const { byService, leftOut } = await this.#list()
    const paths = reads.join()
    function* find(): Steps<LeftOutChanges> {
      const services = yield* filterInSteps(byService.values(), ([one]) => one?.person === person)
      const replicas = yield* filterInSteps(
        services.flat(),
        (one) =>
          one.presence === 'reporting' &&
          [person, relay].includes(one.signer) &&
          one.reads.join() === paths,
      )
      return yield* leftOutBy(replicas, function* (revision) {
        const changes = yield* paced(() => past?.deliveredWith(revision) ?? [])
        const filter = past?.filterFor(person)
        return changes.map(
          ({ delivery, paths: all }) =>
            new Reach({ delivery, paths: all.filter((path) => filter?.sees(path)) }),
        )
      })
    }
    const key = `${person} ${relay} ${paths}`
    const finding = leftOut.get(key) ?? timeSlices.run(find())
    leftOut.set(key, finding)
    return finding
  }

  #changesAt(revision: Revision): Promise<readonly Change[]> {
    const { fleet, timeSlices } = this.#options
    function* read(): Steps<readonly Change[]> {
      const changes: Change[] = []
      for (const change of yield* paced(fleet.deliveries)) {
        const { reports } = change
        const applied = reports?.applied ?? appliedByDefault
        changes.push({ reach: reachOf(fleet, change), applied, ...(reports && { reports }) })
        yield 0
      }
      return changes
    }
    if (this.#changes?.revision !== revision) {
      this.#changes = { revision, all: timeSlices.run(read()) }
      // The next question tries again after a failed read.
      this.#changes.all.catch(() => (this.#changes = undefined))
    }
    return this.#changes.all
  }

  async #list(): Promise<Listed> {
    const { fleet, clock, timeSlices } = this.#options
    const listed = this.#listed
    const beganMs = clock.wallMs()
    const keptMs = Math.max(kept.msMin, kept.times * (listed?.tookMs ?? 0))
    if (listed !== undefined && Math.abs(beganMs - listed.atMs) < keptMs) return listed
    function* list(): Steps<Listed> {
      const all = yield* fleet.units()
      const replicas = yield* filterInSteps(all, ({ presence }) => presence !== 'unreporting')
      const byName = yield* groupInSteps(replicas, queueKeyOf)
      const byService = yield* groupInSteps(replicas, serviceOf)
      const atMs = clock.wallMs()
      return {
        byName,
        byService,
        queues: new Map(),
        leftOut: new Map(),
        atMs,
        tookMs: atMs - beganMs,
      }
    }
    this.#listing ??= timeSlices.run(list()).finally(() => (this.#listing = undefined))
    return (this.#listed = await this.#listing)
  }

  /** A replica that is alone under its key queues with others like it, because each replica may have a key of its own. */
  *#queueOf(
    own: KnownReplica,
    { byService }: Listed,
    changes: readonly Change[],
  ): Steps<Queue & { readonly isOwn: boolean }> {
    const claimed = byService.get(serviceOf(own)) ?? []
    const service = yield* this.#believed(claimed, own, changes)
    if (service.length > 1) {
      const all = [...(yield* this.#forgotten(service)), ...changes]
      return { ...(yield* queueOf(service, all)), isOwn: true }
    }
    const alike = yield* filterInSteps(
      byService.values(),
      (replicas) =>
        replicas === claimed ||
        (replicas.length === 1 && replicas[0]?.reads.join() === own.reads.join()),
    )
    const replicas = alike.flat()
    return { ...(yield* queueOf(replicas, replicas.length > 1 ? changes : [])), isOwn: false }
  }

  /** Any key can claim to be a relay, so only the replica's own and those that a rule names can hold it for good. */
  *#believed(
    replicas: readonly KnownReplica[],
    own: KnownReplica,
    changes: readonly Change[],
  ): Steps<readonly KnownReplica[]> {
    const terms = changes.at(-1)?.reports
    const counts = terms ? countingReporters(this.#options.present, terms) : () => false
    const relays = (yield* distinctReporters(replicas)).filter(counts).map(({ signer }) => signer)
    const signers = new Set([own.person, own.signer, ...relays])
    return yield* filterInSteps(replicas, ({ signer }) => signers.has(signer))
  }

  /** Returns a stand-in for a change that replicas still wait for, although it is no longer among the latest. */
  *#forgotten(service: readonly KnownReplica[]): Steps<readonly QueuedChange[]> {
    const finished = (yield* paced(this.#options.fleet.deliveries)).filter(
      ({ delivery: { moves, stages }, rollback }) =>
        !rollback && moves.length >= (stages?.length ?? 1),
    )
    const oldest = finished.length === 0 ? 0 : minOf(finished.map(lastStepOf))
    const [waiting] = yield* filterInSteps(
      service,
      (replica) => (replica.turn?.revision ?? oldest) < oldest,
    )
    if (waiting === undefined) return []
    const delivery = { changeId: '', moves: [{ index: waiting.turn?.revision ?? 0 }] }
    return [{ reach: new Reach({ delivery, paths: waiting.reads }), applied: appliedByDefault }]
  }
}

/** Nobody has approved the older values as a change, or can roll them back. So they stop at the first replica that they harm. */
function restoreAsChange(index: Revision, paths: readonly string[]): Change {
  const delivery = { changeId: restoreId, moves: [{ index }] }
  return { reach: new Reach({ delivery, paths, isRestore: true }), applied: 100 }
}

const idOf = ({ reach }: Change): number => reach.change.delivery.moves[0]?.index ?? 0
