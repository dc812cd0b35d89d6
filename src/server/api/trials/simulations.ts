/**
 * Asks one replica of each program about the flags of open changes (docs/reference/trials.md#simulation-of-flags). The
 * leader keeps the answers in memory, and tells the other nodes. Nothing here goes through the log, so no rule can see it.
 */
import {
  documentIn,
  isWithin,
  serviceScopeOf,
  type Hex16,
  type Id,
  type Path,
} from '../../../core/approval/index.js'
import { definedFields } from '../../../base/defined-fields.js'
import { CountersignError } from '../../../base/errors.js'
import { paced } from '../../../base/pacing.js'
import type { Steps } from '../../../base/steps.js'
import { timeSlices } from '../../../base/time-slices.js'
import {
  flagsFolderOf,
  simulatedFlagBytesMax,
  simulatedFlagsMax,
  type FlagQuestion,
  type SimulatedFlag,
  type Simulation,
} from '../../../domain/flags/index.js'
import type { ChangeView, MachineReads } from '../../../domain/queries/index.js'
import { canonicalText, sha256OfText } from '../../../core/signing/index.js'
import type { KnownSimulation, SimulateAnswer, SimulateRequest } from '../../../wire/index.js'
import type { Clock, NodePort } from '../../node/ports/index.js'
import type { AnsweredCaller } from '../reading/index.js'
import { flagEditsOf } from './flag-edits.js'
import { KnownSimulations } from './known-simulations.js'
import { longPollMs, waitingSamplersMax } from './limits.js'
import { OpenTrials, type OpenTrial, type TrialReads } from './open-trials.js'
import { Samplers, type Sampler } from './samplers.js'
import { WaitingCalls } from './waiting-calls.js'

export interface SimulationsOptions {
  readonly node: Pick<NodePort, 'read'>
  readonly reads: TrialReads & Pick<MachineReads, 'get' | 'scene'>
  readonly leads: () => boolean
  readonly clock: Pick<Clock, 'monotonicMs' | 'after'>
  readonly random: () => number
}

interface Asked {
  readonly question: FlagQuestion & { readonly id: string }
  readonly trial: OpenTrial
}

export class Simulations {
  readonly #options: SimulationsOptions
  readonly #samplers: Samplers
  readonly #known: KnownSimulations
  readonly #waiting: WaitingCalls
  readonly #open: OpenTrials
  readonly #asked = new WeakMap<Sampler, Asked>()

  constructor(options: SimulationsOptions) {
    const nowMs = (): number => options.clock.monotonicMs()
    this.#options = options
    this.#samplers = new Samplers(nowMs, options.random)
    this.#known = new KnownSimulations(nowMs)
    this.#waiting = new WaitingCalls(options.clock)
    this.#open = new OpenTrials(options.reads, (service) => this.#waiting.wake(service))
  }

  /** Answers a replica of an authenticated service. Throws NOT_LEADER or NOT_A_CHECKER. */
  async ask(
    service: Id,
    { unit, folders, answer }: SimulateRequest,
    caller: Pick<AnsweredCaller, 'whenOver'>,
  ): Promise<SimulateAnswer> {
    const { node, leads, clock } = this.#options
    if (!leads()) await node.read('linearizable', () => null)
    const sampler = this.#samplers.ask(service, unit, this.#foldersOf(service, folders))
    if (typeof sampler === 'number') return { askAgainMs: sampler }
    if (answer !== undefined) this.#take(sampler, answer)
    let isWaiting = true
    caller.whenOver(() => {
      if (isWaiting) this.#samplers.hangUp(sampler, unit)
    })
    const mayWait = this.#waiting.services < waitingSamplersMax
    const untilMs = clock.monotonicMs() + longPollMs
    await this.#open.catchUp()
    let asked: Asked | undefined
    for (let isOver = false; !isOver;) {
      // It listens first, so that it misses no change while it looks.
      const news = mayWait ? this.#waiting.news(service, sampler.program, untilMs) : true
      asked = await timeSlices.run(this.#nextFor(sampler))
      isOver = asked !== undefined || (await news)
    }
    isWaiting = false
    if (asked === undefined) return { askAgainMs: mayWait ? 0 : longPollMs }
    this.#asked.set(sampler, asked)
    return { question: asked.question, askAgainMs: 0 }
  }

  /** Call it a few times a second. Returns what the other nodes must be told. */
  tick(): readonly KnownSimulation[] {
    this.#samplers.sweep()
    if (this.#known.isEmpty && this.#waiting.services === 0) return []
    if (!this.#options.leads()) {
      this.release()
      this.#known.forgetUntold()
      return []
    }
    this.#catchUp()
    if (!this.#open.isKnown) return []
    return this.#known.news(
      ({ changeId, revision, simulation }) =>
        this.#open.of(simulation.service).get(changeId)?.revision === revision,
    )
  }

  hear(news: readonly KnownSimulation[]): void {
    if (!this.#options.leads()) for (const one of news) this.#known.put(one)
  }

  /** Answers the calls that wait. */
  release(): void {
    this.#waiting.release()
  }

  /** The counts are about a program's users, so they are for those who may read all its flags. */
  *on(change: ChangeView, maySee: (path: Path) => boolean): Steps<Pick<ChangeView, 'simulations'>> {
    const { changeId, revision, trials = [], paths } = change
    const known = this.#known.of(changeId, revision)
    const all = known.filter(({ folders }) => folders.every(maySee)).map((one) => one.simulation)
    for (const sampler of trials.flatMap(({ service }) => this.#samplers.of(service))) {
      const { service, folders } = sampler
      const isDue =
        this.#known.find(change, sampler) === undefined &&
        folders.every(maySee) &&
        paths.some((path) => folders.some((folder) => path.startsWith(folder))) &&
        (yield* paced(() => this.#options.reads.filterFor(service).seesChange(changeId)))
      if (isDue) all.push({ service, flags: [], isRunning: true })
      yield 0
    }
    const simulations = all.filter(({ flags, isRunning }) => flags.length > 0 || isRunning)
    // The author is probably waiting, so the replica need not wait for the next tick.
    if (simulations.some(({ isRunning }) => isRunning)) this.#catchUp()
    return simulations.length === 0 ? {} : { simulations }
  }

  /** The next call of a replica reports a state that cannot be read. */
  #catchUp(): void {
    this.#open.catchUp().catch(() => undefined)
  }

  #foldersOf(service: Id, folders: readonly string[]): readonly string[] {
    const person = documentIn('person', this.#options.reads.get(`/sys/people/${service}`, 'tree'))
    const scope = serviceScopeOf(person) ?? []
    const own = folders.filter((folder) => isWithin(scope, folder))
    if (own.length > 0) return own
    const message = `Only a service can simulate the flags in its scope, and ${service} has none of these.`
    throw new CountersignError('NOT_A_CHECKER', message, { details: { person: service } })
  }

  *#nextFor(sampler: Sampler): Steps<Asked | undefined> {
    for (const trial of [...this.#open.of(sampler.service).values()]) {
      const known = this.#known.find(trial, sampler)?.simulation
      const isDone = known !== undefined && known.isRunning !== true
      if (isDone || !sampler.folders.some(trial.touches)) continue
      if (!this.#known.hasRoom(trial.changeId, sampler)) continue
      const question = yield* this.#questionOf(trial, sampler, known?.flags ?? [])
      if (question !== undefined) return { trial, question }
    }
    return undefined
  }

  /** Returns the next flag of the change to ask about, and notes how far the simulation has got. */
  *#questionOf(
    trial: OpenTrial,
    sampler: Sampler,
    answered: readonly SimulatedFlag[],
  ): Steps<Asked['question'] | undefined> {
    const { reads } = this.#options
    const { changeId, revision, author } = trial
    const scene = yield* paced(() => reads.scene(changeId))
    const filter = reads.filterFor(sampler.service)
    const isServed = (top: Path): boolean =>
      sampler.folders.includes(flagsFolderOf(top) ?? '') && filter.seesAllBelow(`${top}/`)
    const edits = scene ? yield* flagEditsOf(scene, isServed, simulatedFlagsMax + 1) : []
    const flags = [...answered]
    const note = (more: Pick<Simulation, 'isRunning' | 'hasMore'>): void =>
      this.#note(trial, sampler, { flags, ...more })
    for (const { path, ...values } of edits.slice(0, simulatedFlagsMax)) {
      if (flags.length >= simulatedFlagsMax || flags.some((one) => one.path === path)) continue
      const before = values.before === undefined ? undefined : canonicalText(values.before)
      yield 0
      const after = canonicalText(values.after)
      yield 0
      if ([before ?? '', after].every((text) => Buffer.byteLength(text) <= simulatedFlagBytesMax)) {
        note({ isRunning: true })
        const id = sha256OfText([changeId, revision, path].join())
        return { id, author, path, after, ...definedFields({ before }) }
      }
      flags.push({ path, outcome: 'too-large' })
    }
    note(edits.length > simulatedFlagsMax ? { hasMore: true } : {})
    return undefined
  }

  /** The path and the attributes come from the change, so that a service's key cannot put words of its own into a review. */
  #take(sampler: Sampler, { id, flag }: NonNullable<SimulateRequest['answer']>): void {
    const { question, trial } = this.#asked.get(sampler) ?? {}
    if (question?.id !== id || trial === undefined) return
    this.#asked.delete(sampler)
    const { flags, isRunning } = this.#known.find(trial, sampler)?.simulation ?? {}
    if (flags === undefined || isRunning !== true) return
    const isQuoted = (flag.rules ?? []).every(
      ({ missingAttribute: name }) =>
        name === undefined || question.after.includes(canonicalText(name)),
    )
    const { rules: _rules, ...counts } = flag
    const taken = { ...(isQuoted ? flag : counts), path: question.path }
    this.#note(trial, sampler, { flags: [...flags, taken], isRunning })
  }

  #note(
    { changeId, revision }: { readonly changeId: Hex16; readonly revision: number },
    { service, folders }: Sampler,
    found: Omit<Simulation, 'service'>,
  ): void {
    this.#known.put({ changeId, revision, folders, simulation: { service, ...found } })
  }
}
