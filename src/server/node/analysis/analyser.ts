/**
 * Analyses proposed changes while this node leads, and appends a signed risk report for each. The state machine does
 * not depend on it: without a report, the top risk tier applies after a timeout.
 *
 * A new leader analyses the open changes again under its own key, and may rate them riskier.
 */
import { randomBytes } from 'node:crypto'
import type { Logger } from 'pino'
import { features, isOpen } from '../../../core/approval/index.js'
import { CountersignError } from '../../../base/errors.js'
import type { TimeSlices } from '../../../base/time-slices.js'
import type { Machine } from '../../../domain/queries/index.js'
import type { Command, CommandResult, MachineEvent } from '../../../core/state-machine/index.js'
import type { RiskReport, Subject } from '../../../domain/risk/index.js'
import { asJson, encodeDetached, type Signer } from '../../../core/signing/index.js'
import { OwnService } from '../incidents/own-service.js'
import type { Clock } from '../ports/index.js'
import type { ServiceReview } from './services/service-review.js'

/** Delay before a report that could not be submitted is made again. */
const retryMs = 100
/** Delay before an analysis. A change that programs approve at once is closed by then and needs no report. */
const startDelayMs = 100
/** Idle time per replica of analysis time, so that analysis takes at most a fifth of the node's time. */
const restPerWork = 4

interface AnalyserOptions {
  readonly key: Signer
  readonly clusterId: string
  readonly machine: Machine
  readonly timeSlices: TimeSlices
  readonly assess: (subject: Subject) => Promise<RiskReport>
  readonly services: Pick<ServiceReview, 'findings'>
  readonly clock: Clock
  readonly log: Pick<Logger, 'debug' | 'warn' | 'error'>
  /** True if this node leads and has applied everything that earlier leaders committed. */
  readonly leads: () => boolean
  readonly submit: (command: Command) => Promise<CommandResult>
}

export class Analyser {
  readonly #options: AnalyserOptions
  readonly #service: OwnService
  /** Changes waiting for analysis, with the time they were queued, oldest first. */
  readonly #queue = new Map<string, number>()
  /** Changes that already had a report when this node became leader. */
  #alreadyRated: ReadonlySet<string> = new Set()
  #wasLeader = false
  /** True while a timer or an analysis is running. The queue is checked again when it ends. */
  #isAwake = false
  #isStopped = false
  #cancel: () => void = () => undefined

  constructor(options: AnalyserOptions) {
    this.#options = options
    this.#service = new OwnService(options, features.riskReports)
  }

  start(): void {
    this.#runNext()
  }

  stop(): void {
    this.#isStopped = true
    this.#cancel()
  }

  applied(events: readonly MachineEvent[]): void {
    if (!this.#options.leads()) {
      // Changes proposed meanwhile are picked up when this node leads again.
      this.#wasLeader = false
      return
    }
    for (const event of events) {
      if (event.kind === 'proposed') this.#enqueue(event.changeId)
      if (event.kind === 'stateChanged' && !isOpen(event.to)) {
        this.#queue.delete(event.changeId)
      }
    }
    if (this.#isAwake) return
    if (!this.#wasLeader) this.#wake(0)
    else if (this.#queue.size > 0) this.#wake(startDelayMs)
  }

  #enqueue(changeId: string): void {
    this.#queue.delete(changeId)
    this.#queue.set(changeId, this.#options.clock.monotonicMs())
  }

  #wake(ms: number): void {
    this.#cancel()
    if (this.#isStopped) return
    this.#isAwake = true
    this.#cancel = this.#options.clock.after(ms, () => {
      this.#runNext()
    })
  }

  #runNext(): void {
    const leads = this.#options.leads()
    if (leads && !this.#wasLeader) this.#enqueueOpenChanges()
    if (!leads) this.#queue.clear()
    this.#wasLeader = leads
    const { clock } = this.#options
    const begun = clock.monotonicMs()
    // Changes without any report go first.
    const queued = [...this.#queue]
    const first = queued.find(([changeId]) => !this.#alreadyRated.has(changeId)) ?? queued[0]
    this.#isAwake = first !== undefined
    if (first === undefined) return
    const [changeId, sinceMs] = first
    if (begun - sinceMs < startDelayMs) {
      this.#wake(sinceMs + startDelayMs - begun)
      return
    }
    this.#queue.delete(changeId)
    void this.#reportOn(changeId).then(async (report) => {
      const restMs = restPerWork * (clock.monotonicMs() - begun)
      const isDone = await this.#send(changeId, report)
      this.#wake(isDone ? restMs : retryMs)
    })
  }

  #enqueueOpenChanges(): void {
    const open = this.#options.machine.reads.openChanges()
    for (const { changeId } of open) this.#enqueue(changeId)
    this.#alreadyRated = new Set(
      open.filter(({ isRated }) => isRated).map(({ changeId }) => changeId),
    )
  }

  /** Returns null if no report is needed, or this node's key may not sign one. */
  async #reportOn(changeId: string): Promise<Command | null> {
    const { machine, key, log, assess, timeSlices, services } = this.#options
    const person = this.#service.person()
    const change = machine.reads.reported(changeId)
    if (person === null || change === undefined) return null
    if (
      this.#service.isPending() &&
      !(await this.#send(changeId, this.#service.acknowledgement(person)))
    ) {
      return null
    }
    if (change.keyIds.includes(key.keyId)) return null
    try {
      const undeliverable = await services.findings(changeId)
      const subject = await timeSlices.run(machine.reads.subject(changeId, undeliverable))
      return subject === undefined ? null : this.#signed(person, change, await assess(subject))
    } catch (thrown) {
      // Submit nothing: without a report the top tier applies, while a partial one could rate the change too low.
      if (!this.#isStopped) log.error({ err: thrown, changeId }, 'a change could not be analysed')
      return null
    }
  }

  #signed(
    person: string,
    change: {
      readonly changeId: string
      readonly revision: number
      readonly contentDigest: string
    },
    report: RiskReport,
  ): Command {
    const part = encodeDetached(asJson(report), randomBytes(16).toString('hex'))
    const { changeId, revision, contentDigest } = change
    const { appliedIndex: basedOn } = this.#options.machine.status()
    const fields = {
      changeId,
      revision,
      contentDigest,
      basedOn,
      tier: report.tier,
      reportDigest: part.digest,
    }
    return this.#service.sign('risk', person, fields, [part.bytes])
  }

  /** Returns false if the submission failed and the change was queued again. */
  async #send(changeId: string, command: Command | null): Promise<boolean> {
    if (command === null) return true
    const { submit, log } = this.#options
    try {
      const result = await submit(command)
      // A refusal means that the change was closed or revised meanwhile.
      const code = result.kind === 'refused' ? result.refusal.code : undefined
      log.debug({ changeId, ...(code && { code }) }, 'risk report submitted')
      return true
    } catch (thrown) {
      log.debug(
        { changeId, code: CountersignError.from(thrown).code },
        'could not submit a risk report; will try again',
      )
      this.#enqueue(changeId)
      return false
    }
  }
}
