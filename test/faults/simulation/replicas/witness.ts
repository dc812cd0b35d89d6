/** Checks what must hold at every moment. It sees what goes into one replica and what its program gets, but no record. */
import type { Turn } from '../../../../src/domain/rollouts/index.js'
import type { ProgramStep } from '../../../../src/client/replica/index.js'
import { has, refuses, textOf } from './natures.js'
import type { Scenario } from './scenario.js'
import { findDisplaced, findMissing, isHeldAnyway } from './shared-names.js'
import type { Settings } from './sim-log.js'
import type { SimNode } from './sim-node.js'
import { areSame, type Load } from './sim-program.js'

export type Property =
  | 'convergence'
  | 'no history'
  | 'nothing comes back'
  | 'a stop holds only its change'
  | 'never down'
  | 'a move leaves no gap'
  | 'a name stays'
  | 'turns'

/** What the witnesses of one history share. */
export class Findings {
  readonly broken = new Map<Property, string>()
  /** The exceptions that the history has needed. */
  readonly excused = new Set<string>()
  /** The replicas that were healthy until their own loop stopped them. */
  readonly restarting = new Set<string>()
  /** The deliveries that have passed a stop, and have harmed a healthy replica. */
  readonly passed = new Set<number>()
  lastLoadMs = 0
  /** True once a fault may have kept reports from the node. */
  hasLostReports = false
}

export interface Outcome {
  readonly findings: Findings
  readonly story: readonly string[]
}

interface Parts {
  readonly scenario: Scenario
  readonly node: SimNode
  readonly findings: Findings
}

export class Witness {
  /** What a node has last told this process. */
  turn: Turn | undefined
  /** Set if it has taken values that cut it off, at a moment when it had nothing to go back to. */
  stranded: string | undefined
  readonly #parts: Parts
  readonly #name: string
  /** The index up to which this process has heard, and that up to which any has had time to act and to store. */
  #heard = 0
  #digested = 0
  #lacksHistory = false
  #hasEverLackedHistory = false
  #hasCrashed = false
  #isLeftWithRejected = false
  #hasCache = false
  #current: Settings | undefined
  #last: Settings | undefined
  #isHealthy = false
  #ranWell: Settings | undefined
  #warningDue: string | undefined

  constructor(parts: Parts, name: string) {
    this.#parts = parts
    this.#name = name
  }

  started(hasCache: boolean): void {
    this.#hasCache = hasCache
  }

  ended(): void {
    this.turn = undefined
    this.#current = undefined
    this.#warningDue = undefined
    this.#heard = 0
    this.#hasCrashed = true
    this.#isHealthy = false
    this.#parts.findings.restarting.delete(this.#name)
  }

  heard(index: number): void {
    this.#heard = index
    this.#lacksHistory = false
  }

  digested(): void {
    if (!this.#lacksHistory) this.#digested = this.#heard
  }

  lostLookUp(): void {
    this.#lacksHistory = true
    this.#hasEverLackedHistory = true
  }

  failedToStart(): void {
    // The files of a rollback stay whatever the reload does, and only the history has better ones.
    if (this.#isLeftWithRejected && (this.#lacksHistory || this.#heard === 0))
      this.#parts.findings.excused.add('rejected rollback, and no history')
    else if (this.#hasCache && this.#ranWell)
      this.#fail('never down', 'does not start from its cache')
  }

  given(settings: Settings, reason: ProgramStep['reason']): void {
    if (settings.size === 0 || refuses(settings) !== null)
      this.#fail('never down', `gets what its check refuses: ${textOf(settings)}`)
    if (this.#parts.scenario.isSharing) this.#checkNames(settings)
    this.#isLeftWithRejected =
      has(settings, 'rejected') && this.#overIn(this.#ranWell ?? settings, Infinity).length > 0
    const known = this.#lacksHistory ? this.#digested : Math.max(this.#heard, this.#digested)
    const over = this.#overIn(settings, known).filter(
      ([path, value]) => this.#current?.get(path) !== value,
    )
    const isOfflineStart = this.#current === undefined && (this.#heard === 0 || this.#lacksHistory)
    if (over.length > 0) {
      const why = `takes up ${textOf(new Map(over))}`
      const excuse = isOfflineStart || reason === 'cut-off' ? this.#whyUnaware(over) : undefined
      if (excuse !== undefined) this.#parts.findings.excused.add(excuse)
      else if (isOfflineStart) this.#warningDue = why
      else this.#fail('nothing comes back', why)
    }
    // The service of an agent outlives it, and has those files anyway.
    const isAgentsFile = this.#parts.scenario.kind === 'agent' && has(this.#last, 'harmful')
    const well = this.#ranWell
    const hasBetter =
      well !== undefined &&
      this.#parts.node.log.changes.every(
        (one) =>
          !one.over || [...one.writes].every(([path, value]) => value !== (well.get(path) ?? null)),
      )
    if (
      this.#current === undefined &&
      this.#heard === 0 &&
      hasBetter &&
      !isAgentsFile &&
      has(settings, 'harmful')
    )
      this.#fail('never down', `starts from a cache with ${textOf(settings)}`)
  }

  warned(text: string): void {
    if (text.includes('rolled back or have ended')) this.#warningDue = undefined
  }

  interrupted(): void {
    const { findings, scenario } = this.#parts
    const excuse = this.#whyNoTurn()
    if (excuse !== undefined) findings.excused.add(excuse)
    // After a crash the nodes do not count it as healthy yet, and give it a rollback at once.
    else if (this.#isHealthy && !this.#hasCrashed) findings.restarting.add(this.#name)
    if (
      scenario.takesTurns &&
      !findings.hasLostReports &&
      findings.restarting.size >= Math.max(2, scenario.size)
    )
      this.#fail('turns', 'restarts while all others do')
  }

  loaded(settings: Settings): void {
    const { findings, node, scenario } = this.#parts
    const { passes } = this.turn ?? {}
    if (passes !== undefined && this.#isHealthy && has(settings, 'harmful')) {
      const isSecond = findings.passed.has(passes) && !findings.hasLostReports
      // The registry gives a run that dies within one heartbeat the trouble of another replica, which hides its turn.
      if (isSecond && scenario.symptom === 'is killed')
        findings.excused.add('silent crash loop behind a stop')
      else if (isSecond) this.#fail('turns', `is the second that #${passes} harms behind a stop`)
      findings.passed.add(passes)
    }
    if (!areSame(settings, this.#last)) findings.lastLoadMs = node.time.nowMs
    if (!has(this.#last, 'cutting')) this.stranded = this.#whyStranded(settings)
    if (!has(settings, 'cutting')) this.stranded = undefined
    findings.hasLostReports ||= has(settings, 'cutting')
    this.#last = settings
    this.#current = this.#last
    this.#isHealthy = false
    this.turn = undefined
  }

  gotVerdict({ settings, isBad }: Load): void {
    if (this.#warningDue !== undefined)
      this.#fail('nothing comes back', `${this.#warningDue} without a warning`)
    this.#isHealthy = !isBad
    if (!isBad) this.#ranWell = settings
    this.#parts.findings.restarting.delete(this.#name)
  }

  #checkNames(settings: Settings): void {
    const deliveries = this.#parts.node.log.deliveriesTo(this.#name, '/')
    const missing = findMissing(deliveries, settings)
    if (missing !== undefined)
      this.#fail('a move leaves no gap', `lacks the name of ${missing} in ${textOf(settings)}`)
    const displaced = this.#last && findDisplaced(deliveries, this.#last, settings)
    if (displaced === undefined) return
    if (isHeldAnyway(deliveries, displaced, settings))
      this.#parts.findings.excused.add('name of a change that is held back anyway')
    else this.#fail('a name stays', `gives up ${displaced} for ${textOf(settings)}`)
  }

  #whyNoTurn(): string | undefined {
    if (this.turn?.state !== 'free') return undefined
    // It then reports a plain refusal, and the queues have no place for such a replica.
    if (this.#hasEverLackedHistory) return 'no turn after a refusal without history'
    const hasEnded = [...(this.#current ?? [])].some((one) => this.#hasEndedUnseen(...one, 0))
    return hasEnded ? 'no turn for the end of a stand-in' : undefined
  }

  /** Returns why a replica that can ask no node does not know that these values are over. */
  #whyUnaware(over: readonly (readonly [string, string])[]): string | undefined {
    const nowMs = this.#parts.node.time.wallMs()
    if (over.every((one) => this.#hasEndedUnseen(...one, nowMs)))
      return 'unaware of an early end that wrote nothing'
    return this.#hasEverLackedHistory
      ? 'unaware of what was undone while look-ups failed'
      : undefined
  }

  #whyStranded(settings: Settings): string | undefined {
    const { changes } = this.#parts.node.log
    const restored = [...settings].filter(([path, value]) =>
      changes
        .slice(changes.findIndex(({ writes }) => writes.get(path) === value) + 1)
        .some(({ writes, over }) => over !== undefined && writes.has(path)),
    )
    const isLastOver = this.#last !== undefined && this.#overIn(this.#last, this.#heard).length > 0
    if (isLastOver || has(new Map(restored), 'cutting')) return 'cut off by a rollback or an end'
    if (this.#ranWell === undefined) return 'cut off before any values ran well'
    return has(this.#last, 'harmful') ? 'cut off while it was failing' : undefined
  }

  #hasEndedUnseen(path: string, value: string, plannedAfterMs: number): boolean {
    const { log } = this.#parts.node
    return log.changes.some(
      ({ writes, over, endsAt = 0 }) =>
        writes.get(path) === value &&
        over?.paths.includes(path) === false &&
        plannedAfterMs < endsAt,
    )
  }

  /** Returns the values of which every write was rolled back, or had ended, by this index. */
  #overIn(settings: Settings, index: number): readonly (readonly [string, string])[] {
    return [...settings].filter(([path, value]) =>
      this.#parts.node.log.changes.every(
        ({ writes, over }) =>
          writes.get(path) !== value || (over !== undefined && over.index <= index),
      ),
    )
  }

  #fail(property: Property, why: string): void {
    const { findings, node } = this.#parts
    if (findings.broken.has(property)) return
    findings.broken.set(property, `${this.#name} ${why}`)
    node.note(`BROKEN: ${property}`)
  }
}
