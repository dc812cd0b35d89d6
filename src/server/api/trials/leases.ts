/**
 * Which replica tries the changes for each program of each service. The leader decides it in memory and tells the other
 * nodes, so the next leader keeps the holders. A lease only saves work: two holders would sign two valid results.
 */
import { limits, type Hex16, type Id } from '../../../core/approval/index.js'
import { definedFields } from '../../../base/defined-fields.js'
import { CountersignError } from '../../../base/errors.js'
import type { LeaseRequest, TrialObstacle, TrialProgram } from '../../../wire/index.js'
import {
  awayMs,
  hangUpMs,
  leaseMs,
  newsBytesMax,
  reserveMs,
  retellMs,
  standbyMs,
} from './limits.js'

interface Place {
  readonly unit: string
  untilMs: number
  readonly troubled?: readonly Hex16[]
}

export interface LeasedProgram {
  readonly service: Id
  readonly program: Id
  readonly sinceMs: number
  reads: readonly string[]
  holder?: Place | undefined
  standby?: Place | undefined
  obstacle?: { readonly kind: TrialObstacle; readonly untilMs: number } | undefined
  /** When it last had a replica. */
  seenMs: number
  told?: { readonly summary: string; readonly atMs: number }
}

export interface LeaseGrant {
  /** It is 0 for the holder. */
  readonly askAgainMs: number
  /** Shortens the lease, unless the replica has asked again since. */
  readonly hangUp?: () => void
}

export class Leases {
  readonly #nowMs: () => number
  readonly #services = new Map<Id, Map<Id, LeasedProgram>>()
  #lastReserveAtMs = 0

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  /** Returns the programs of a service that have a replica, or may only be restarting. */
  known(service: Id): readonly Readonly<LeasedProgram>[] {
    const programs = [...(this.#services.get(service)?.values() ?? [])]
    for (const program of programs) this.#expire(program)
    return programs.filter((one) => !this.#hasLeft(one))
  }

  /** Throws QUOTA_EXCEEDED. */
  ask(service: Id, unit: string, request: LeaseRequest): LeaseGrant {
    const { reads, obstacle, troubled = [], yields = false, isNew = false } = request
    const program = this.#programOf(service, request.program)
    if (program === undefined) {
      const most = limits.trialProgramsMax
      const message = `${most} other programs of ${service} try its changes, which is the limit.`
      throw new CountersignError('QUOTA_EXCEEDED', message, { details: { quota: 'checks', most } })
    }
    this.#expire(program)
    const nowMs = this.#nowMs()
    if (program.standby?.unit === unit) program.standby = undefined
    const leaves =
      program.holder?.unit === unit &&
      (obstacle !== undefined || (yields && program.standby !== undefined))
    if (leaves) handOver(program)
    if (obstacle === undefined && (program.holder?.unit ?? unit) === unit) {
      const place = { unit, untilMs: nowMs + leaseMs, troubled }
      program.holder = place
      program.reads = reads
      return { askAgainMs: 0, hangUp: () => void (place.untilMs = this.#nowMs() + hangUpMs) }
    }
    // A new replica displaces the standby, because a deployment is about to end the older ones.
    if (obstacle === undefined && !leaves && (program.standby === undefined || isNew)) {
      const askAgainMs = within(standbyMs, this.#services.size * standbyMs.gap)
      program.standby = { unit, untilMs: nowMs + askAgainMs + hangUpMs }
      return { askAgainMs }
    }
    const askAgainMs = within(reserveMs, this.#lastReserveAtMs + reserveMs.gap - nowMs)
    this.#lastReserveAtMs = nowMs + askAgainMs
    if (obstacle !== undefined) {
      program.obstacle = { kind: obstacle, untilMs: nowMs + askAgainMs + leaseMs }
      if (program.holder === undefined) program.reads = reads
    }
    return { askAgainMs }
  }

  /** Forgets the programs that have left. Returns a bounded part of what the other nodes have not been told recently. */
  sweep(): readonly TrialProgram[] {
    const nowMs = this.#nowMs()
    const news: TrialProgram[] = []
    let bytes = 0
    for (const [service, programs] of this.#services) {
      for (const program of programs.values()) {
        this.#expire(program)
        const { holder, obstacle, told } = program
        const summary = [holder?.unit, obstacle?.kind, holder?.troubled].join()
        if (this.#hasLeft(program)) programs.delete(program.program)
        if (told?.summary === summary && (!isPresent(program) || nowMs < told.atMs + retellMs))
          continue
        program.told = { summary, atMs: nowMs }
        news.push(newsOf(program))
        bytes += JSON.stringify(news.at(-1)).length
      }
      if (programs.size === 0) this.#services.delete(service)
      if (bytes > newsBytesMax) break
    }
    return news
  }

  /** Takes what the leader has told. */
  hear(news: readonly TrialProgram[]): void {
    const untilMs = this.#nowMs() + 3 * retellMs
    for (const { service, program: name, reads, holder, obstacle, troubled } of news) {
      const program = this.#programOf(service, name)
      if (program === undefined) continue
      program.reads = reads
      program.holder = holder === undefined ? undefined : { unit: holder, untilMs, troubled }
      program.standby = undefined
      program.obstacle = obstacle && { kind: obstacle, untilMs }
    }
  }

  /** Returns undefined if the service has no room for another program. */
  #programOf(service: Id, name: Id): LeasedProgram | undefined {
    const programs = this.#services.get(service) ?? new Map<Id, LeasedProgram>()
    this.#services.set(service, programs)
    if (!programs.has(name) && programs.size >= limits.trialProgramsMax) {
      const away = [...programs.values()].find((one) => !isPresent(one))
      if (away !== undefined) programs.delete(away.program)
    }
    if (!programs.has(name) && programs.size < limits.trialProgramsMax) {
      programs.set(name, {
        service,
        program: name,
        sinceMs: this.#nowMs(),
        reads: [],
        seenMs: this.#nowMs(),
      })
    }
    return programs.get(name)
  }

  #expire(program: LeasedProgram): void {
    const nowMs = this.#nowMs()
    const { holder, standby, obstacle } = program
    program.seenMs = Math.min(nowMs, (holder ?? obstacle)?.untilMs ?? program.seenMs)
    if (obstacle && obstacle.untilMs <= nowMs) program.obstacle = undefined
    if (standby && standby.untilMs <= nowMs) program.standby = undefined
    if (holder && holder.untilMs <= nowMs) handOver(program)
  }

  #hasLeft(program: LeasedProgram): boolean {
    return !isPresent(program) && program.seenMs + awayMs <= this.#nowMs()
  }
}

const isPresent = ({ holder, obstacle }: LeasedProgram): boolean =>
  (holder ?? obstacle) !== undefined

function handOver(program: LeasedProgram): void {
  program.holder = program.standby
  program.standby = undefined
}

function newsOf({ service, program, reads, holder, obstacle }: LeasedProgram): TrialProgram {
  const replicas = definedFields({ holder: holder?.unit, obstacle: obstacle?.kind })
  return { service, program, reads, troubled: holder?.troubled ?? [], ...replicas }
}

function within({ least, most }: typeof standbyMs, ms: number): number {
  return Math.round(Math.min(Math.max(ms, least), most))
}
