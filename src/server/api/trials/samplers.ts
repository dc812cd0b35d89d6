/**
 * Which replica simulates the flags for each program of each service. It stays the same for as long as it asks, because
 * each further sample would give a proposer further answers.
 */
import { limits, type Id } from '../../../core/approval/index.js'
import { hangUpMs, leaseMs, samplerRestMs } from './limits.js'

export interface Sampler {
  readonly service: Id
  readonly folders: readonly string[]
  /** Names the program among those of its service. */
  readonly program: string
  unit: string
  untilMs: number
  /** Each replica that is sent away moves this on by one gap. So they ask once in a gap, however many they are. */
  queueMs: number
}

export class Samplers {
  readonly #nowMs: () => number
  readonly #random: () => number
  readonly #services = new Map<Id, Map<string, Sampler>>()

  constructor(nowMs: () => number, random: () => number) {
    this.#nowMs = nowMs
    this.#random = random
  }

  /** Returns the programs of a service for which a replica answers now. */
  of(service: Id): readonly Sampler[] {
    const all = [...(this.#services.get(service)?.values() ?? [])]
    return all.filter(({ untilMs }) => untilMs > this.#nowMs())
  }

  /** Returns the lease if the replica has it now, and otherwise the time for which it must rest. */
  ask(service: Id, unit: string, folders: readonly string[]): Sampler | number {
    const nowMs = this.#nowMs()
    const programs = this.#services.get(service) ?? new Map<string, Sampler>()
    const program = folders.toSorted().join(' ')
    const known = programs.get(program)
    if (known === undefined && programs.size >= limits.trialProgramsMax) return samplerRestMs.most
    const sampler = known ?? { service, folders, program, unit, untilMs: 0, queueMs: 0 }
    this.#services.set(service, programs.set(program, sampler))
    if (sampler.unit === unit || sampler.untilMs <= nowMs)
      return Object.assign(sampler, { unit, untilMs: nowMs + leaseMs })
    // The lease is about to end, and a replica that has only restarted should not wait long for it.
    if (sampler.untilMs - nowMs <= hangUpMs) return hangUpMs
    const { gap, gapPerService, most } = samplerRestMs
    const gapMs = Math.max(gap, this.#services.size * gapPerService)
    const queuedMs = Math.min(Math.max(0, sampler.queueMs - nowMs), most / 2)
    sampler.queueMs = nowMs + queuedMs + gapMs
    // With fixed places, the replicas of a new deployment would all wait behind those that it ends.
    return Math.round(gapMs + 2 * queuedMs * this.#random())
  }

  /** Shortens the lease of a replica whose connection has closed. */
  hangUp(sampler: Sampler, replica: string): void {
    if (sampler.unit === replica) sampler.untilMs = this.#nowMs() + hangUpMs
  }

  /** Forgets the programs that have left. */
  sweep(): void {
    const nowMs = this.#nowMs()
    for (const [service, programs] of this.#services) {
      for (const { program, untilMs, queueMs } of programs.values())
        if (Math.max(untilMs, queueMs) <= nowMs) programs.delete(program)
      if (programs.size === 0) this.#services.delete(service)
    }
  }
}
