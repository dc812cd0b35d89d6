/** The cluster of a generated history: the model of the log, with the real registry of replicas and the real queues of turns. */
import type { Delivery, ReplicaReport } from '../../../../src/core/approval/index.js'
import { atOnce, type Steps } from '../../../../src/base/steps.js'
import type { Turn, TurnQuestion } from '../../../../src/domain/rollouts/index.js'
import { ReplicaRegistry } from '../../../../src/domain/rollouts/registry.js'
import type { DeliveredChange } from '../../../../src/domain/queries/index.js'
import { TurnQueues } from '../../../../src/server/api/replicas/turn-requests.js'
import type { Past } from './edits.js'
import { textOfWrite } from './natures.js'
import { SimLog, type Change } from './sim-log.js'
import { VirtualTime } from './virtual-time.js'
import type { Action, Write } from './vocabulary.js'

/** Heartbeats take most of the time of a run, and every change of a replica is reported at once anyway. */
export const everyMs = 20_000
export const service = 'shop'
/** The first stage reaches this replica, and the new one with which it is compared. */
const canaries = ['shop-1', 'new-shop-1']
const stages = [10, 100].map((share) => ({ share, bake: '1m' }))

export class SimNode implements Past {
  readonly time = new VirtualTime()
  readonly log = new SimLog()
  /** What has happened, for the report of a failure. */
  readonly story: string[] = []
  readonly watches = new Set<() => void>()
  /** The changes that have reached only the canaries. */
  readonly staged = new Set<Change>()
  readonly #deliveries = new Map<Change, Delivery>()
  readonly #registry = new ReplicaRegistry({ startedAt: this.time.wallMs() })
  readonly #queues = new TurnQueues({
    fleet: {
      units: () => this.#registry.units(),
      listensSince: () => this.#registry.startedAt,
      isComplete: () => this.#registry.isComplete(this.time.wallMs()),
      deliveries: () => Array.from(this.#deliveries, (one) => this.#viewOf(...one)),
    },
    present: { get: () => undefined, revision: () => this.log.index },
    clock: this.time,
    timeSlices: { run: <T>(steps: Steps<T>) => Promise.resolve(atOnce(steps)) },
  })

  note(text: string): void {
    this.story.push(`${(this.time.nowMs / 1000).toFixed(2)} ${text}`)
  }

  get standing(): readonly Change[] {
    return this.log.standing
  }

  get proposals(): number {
    return this.log.changes.length
  }

  undoable(isEnd: boolean): readonly Change[] {
    const isOnTop = (one: Change): boolean => this.log.pathsOn(one).length === one.writes.size
    return this.standing.slice(1).filter((one) => (isEnd ? one.endsAt !== undefined : isOnTop(one)))
  }

  act(action: Action): void {
    const undone = 'index' in action && this.standing.find(({ index }) => index === action.index)
    if (undone) this.undo(undone, action.word === 'early end')
    else if (action.word === 'write') this.#activate(action)
    else if (action.word === 'last stage') this.finishStages(action.paths)
    else throw new Error(`The virtual level cannot play this ${action.word}.`)
  }

  #activate(write: Write): void {
    const { kind, writes, lastsMs = 0, isStaged = false } = write
    const step = this.#append()
    const { index } = step
    const changeId = String(index).padStart(32, 'c')
    const change: Change = {
      changeId,
      index,
      kind,
      writes,
      endsAt: lastsMs === 0 ? undefined : step.at + lastsMs,
      deliveredAt: (replica) =>
        !isStaged || canaries.includes(replica)
          ? index
          : this.#deliveries.get(change)?.moves[1]?.index,
    }
    const selections = [{ ...step, cutPpm: 0, units: canaries }]
    this.#deliveries.set(change, {
      changeId,
      moves: [step],
      ...(isStaged && { stages, selections }),
    })
    this.log.activate(change)
    this.note(`#${index} ${textOfWrite(write)}`)
    if (isStaged) this.staged.add(change)
    if (lastsMs === 0) return
    this.time.after(lastsMs, () => {
      this.undo(change, true)
    })
  }

  finishStages(paths: readonly string[]): void {
    for (const [change, delivery] of this.#deliveries) {
      if (!paths.some((path) => change.writes.has(path)) || !this.staged.delete(change)) continue
      this.#deliveries.set(change, { ...delivery, moves: [...delivery.moves, this.#append()] })
      this.note(`#${this.log.index} last stage of #${change.index}`)
    }
  }

  undo(change: Change, isEnd: boolean): void {
    if (change.over !== undefined) return
    this.staged.delete(change)
    this.finishStages([...change.writes.keys()])
    this.log.undo(change, this.#append().index, isEnd)
    this.note(`#${this.log.index} ${isEnd ? 'end' : 'rollback'} of #${change.index}`)
  }

  hear(report: ReplicaReport): void {
    atOnce(this.#registry.advance(this.time.wallMs()))
    this.#registry.take({ person: service, everyMs, units: [report] }, this.time.wallMs())
  }

  async turn(question: TurnQuestion): Promise<Turn> {
    atOnce(this.#registry.advance(this.time.wallMs()))
    const turn = await this.#queues.turn({ ...question, person: service })
    // A replica that has waited long asks less often than a real one, which saves most of the questions.
    return { ...turn, askAgainMs: Math.max(1000, Math.round(question.waitedMs / 2)) }
  }

  /** Proposals and approvals lie between any two writes. */
  #append(): { readonly index: number; readonly at: number } {
    for (const watch of this.watches) watch()
    return { index: (this.log.index += 10), at: this.time.wallMs() }
  }

  /** The queues read only these fields. */
  #viewOf({ changeId, writes, over, index }: Change, delivery: Delivery): DeliveredChange {
    const { index: lastAt = delivery.stages ? Infinity : 0 } = delivery.moves[1] ?? {}
    const overwritten = this.log.changes
      .filter((later) => later.index > index && later.index < lastAt)
      .flatMap((later) => Array.from(later.writes.keys(), (path) => [path, later.index] as const))
    const view: unknown = {
      changeId,
      delivery,
      paths: [...writes.keys()],
      overwritten: Object.fromEntries(overwritten.reverse()),
      ...(over && over.paths.length > 0 && { rollback: over }),
    }
    return view as DeliveredChange
  }
}
