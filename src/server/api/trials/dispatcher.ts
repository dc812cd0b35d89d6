/** Hands the open changes to the replicas that try them, and tells readers whether a trial is coming. */
import {
  predates,
  serviceScopeOf,
  type Hex16,
  type Id,
  type Person,
  type PersonKey,
} from '../../../core/approval/index.js'
import { definedFields } from '../../../base/defined-fields.js'
import { CountersignError } from '../../../base/errors.js'
import { paced } from '../../../base/pacing.js'
import { atOnce, type Steps } from '../../../base/steps.js'
import type { Clock, NodePort } from '../../node/ports/index.js'
import type { ChangeView, MachineReads, TrialView } from '../../../domain/queries/index.js'
import { sha256OfText } from '../../../core/signing/index.js'
import type { LeaseAnswer, LeaseRequest, TrialProgram } from '../../../wire/index.js'
import type { AnsweredCaller } from '../reading/index.js'
import { awaitedOf, dueTrials, isUnderWay, runnerOf } from './due.js'
import { Leases } from './leases.js'
import { gatherProgramsMs, longPollMs } from './limits.js'
import { OpenTrials, openTrialsOf, type OpenTrial, type TrialReads } from './open-trials.js'
import { WaitingCalls } from './waiting-calls.js'
import { levelTooLow } from '../../../domain/wording/index.js'

export interface DispatcherOptions {
  readonly node: Pick<NodePort, 'read'>
  readonly reads: TrialReads & Pick<MachineReads, 'get' | 'keysOf' | 'status'>
  readonly leads: () => boolean
  readonly clock: Pick<Clock, 'monotonicMs' | 'after'>
}

export class TrialDispatcher {
  readonly #options: DispatcherOptions
  readonly #leases: Leases
  readonly #open: OpenTrials
  readonly #waiting: WaitingCalls
  #leads = false
  #hasLevel = false

  constructor(options: DispatcherOptions) {
    this.#options = options
    this.#leases = new Leases(() => options.clock.monotonicMs())
    this.#waiting = new WaitingCalls(options.clock)
    this.#open = new OpenTrials(options.reads, (service) => this.#waiting.wake(service))
  }

  /** Answers a replica of an authenticated service. Throws NOT_LEADER, FEATURE_LEVEL, NOT_A_CHECKER or QUOTA_EXCEEDED. */
  async lease(
    service: Id,
    request: LeaseRequest,
    caller: Pick<AnsweredCaller, 'whenOver'>,
  ): Promise<LeaseAnswer> {
    const { node, clock } = this.#options
    const { unit, program, known } = request
    // A replica that has just signed a result must not be offered that change again. An idle one needs no round trip.
    if (known === undefined || !this.#leads) {
      await node.read('linearizable', () => null)
      this.#leads = true
    }
    this.#admit(service)
    await this.#open.catchUp()
    if (unit === undefined) return this.#answer(service, request, 0)
    const obstacle = request.obstacle ?? (this.#hasTrialKey(service) ? undefined : 'no-key')
    const { askAgainMs, hangUp } = this.#leases.ask(service, unit, {
      ...request,
      ...definedFields({ obstacle }),
    })
    let answer = this.#answer(service, request, askAgainMs)
    if (hangUp === undefined) return answer
    let isWaiting = true
    // The replica asks again at once if it has only lost interest in this call.
    caller.whenOver(() => {
      if (isWaiting) hangUp()
    })
    const untilMs = clock.monotonicMs() + longPollMs
    for (let isOver = false; !isOver && answer.version === known;) {
      isOver = await this.#waiting.news(service, program, untilMs)
      answer = this.#answer(service, request, 0)
    }
    isWaiting = false
    return answer
  }

  /** Call it a few times a second. Returns what the other nodes must be told. */
  tick(): readonly TrialProgram[] {
    const news = this.#leases.sweep()
    if (news.length === 0 && !this.#leads) return []
    this.#leads = this.#options.leads()
    if (!this.#leads) this.release()
    // The next call reports a state that cannot be read.
    if (this.#waiting.services > 0) this.#open.catchUp().catch(() => undefined)
    return this.#leads ? news : []
  }

  hear(news: readonly TrialProgram[]): void {
    if (!this.#leads) this.#leases.hear(news)
  }

  /** Answers the calls that wait. */
  release(): void {
    this.#waiting.release()
  }

  *withRunners(change: ChangeView): Steps<ChangeView> {
    if (change.trials === undefined) return change
    const { changeId } = change
    const hasReplicas = change.trials.some(({ service }) => this.#leases.known(service).length > 0)
    const open = hasReplicas ? yield* openTrialsOf(this.#options.reads, changeId) : []
    const byService = new Map(open.map((trial) => [trial.service, trial]))
    const trials: TrialView[] = []
    for (const view of change.trials) {
      const trial = byService.get(view.service)
      if (trial !== undefined) trials.push({ ...view, ...this.#outlookOf({ ...trial, ...view }) })
      else {
        const isUnreadable = yield* paced(() => this.#isUnreadable(view.service, changeId))
        trials.push({ ...view, ...(isUnreadable && { isUnreadable }) })
      }
      yield 0
    }
    return { ...change, trials }
  }

  #outlookOf(trial: OpenTrial): Pick<TrialView, 'runner' | 'awaited'> {
    const known = this.#leases.known(trial.service)
    const awaited = awaitedOf(trial, known)
    // Beside a pass, `ready` tells readers that another program's verdict is still to come.
    const isOver = trial.state === 'passed' && !isUnderWay(trial, known)
    return {
      ...(!isOver && definedFields({ runner: runnerOf(trial, known) })),
      ...(awaited.length > 0 && { awaited }),
    }
  }

  /** A suspended service reads no restricted path at all, so splitting the change would not help it. */
  #isUnreadable(service: Id, changeId: Hex16): boolean {
    const person = this.#document(`/sys/people/${service}`) as Person | undefined
    return (
      person?.status === 'active' && !this.#options.reads.filterFor(service).seesChange(changeId)
    )
  }

  /** Reports whether a replica is about to sign its verdict for the current revision. */
  isUnderWay(changeId: Hex16): boolean {
    return atOnce(openTrialsOf(this.#options.reads, changeId)).some((trial) =>
      isUnderWay(trial, this.#leases.known(trial.service)),
    )
  }

  #answer(
    service: Id,
    { unit, program, reads, trying }: LeaseRequest,
    askAgainMs: number,
  ): LeaseAnswer {
    const trials = this.#open.of(service)
    const programs = this.#leases.known(service)
    const leased = programs.find(
      (one) => one.program === program && unit !== undefined && one.holder?.unit === unit,
    )
    const asker = unit === undefined ? { program, reads } : leased
    const isEarly =
      leased !== undefined && this.#options.clock.monotonicMs() < leased.sinceMs + gatherProgramsMs
    const content = {
      holds: leased !== undefined,
      due: asker === undefined ? [] : dueTrials(trials.values(), asker, isEarly ? null : programs),
      isObsolete: trying !== undefined && trials.get(trying.changeId)?.revision !== trying.revision,
    }
    return { ...content, askAgainMs, version: sha256OfText(JSON.stringify(content)).slice(0, 16) }
  }

  #admit(service: Id): void {
    this.#hasLevel ||= !predates(this.#options.reads.status(), 'trials')
    if (!this.#hasLevel) {
      throw CountersignError.fromRefusal(levelTooLow(this.#options.reads.status().featureLevel))
    }
    if (serviceScopeOf(this.#document(`/sys/people/${service}`) as Person | undefined)) return
    const message = `Only a service with a scope can try changes, and ${service} is none.`
    throw new CountersignError('NOT_A_CHECKER', message, { details: { person: service } })
  }

  /** A replica cannot tell from its key file that the key was revoked. */
  #hasTrialKey(service: Id): boolean {
    return this.#options.reads.keysOf(service).some(({ keyId }) => {
      const key = this.#document(`/sys/keys/${keyId}`) as PersonKey | undefined
      return key?.status === 'active' && key.uses.includes('check')
    })
  }

  #document(path: string): unknown {
    const content = this.#options.reads.get(path, 'tree')?.content
    return content?.kind === 'value' ? content.value : undefined
  }
}
