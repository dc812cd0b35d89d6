/**
 * Two processes with one node id could vote twice, and acknowledge entries that the other does not have. So when a
 * process says Hello for a node that is already connected, it waits while the first one is asked whether it is still
 * there. If it is, the younger of the two must stop. If it is not (after a restart or a network cut), or is shutting
 * down, the new one takes its place.
 *
 * Age is how long a process has run: start counters are copied with the disk, and wall clocks differ. If the newer
 * stream simply won, two copies would push each other out for ever. A lying peer can stop a process by calling it the
 * younger one, but such a peer can stop the cluster anyway.
 */
import { randomBytes } from 'node:crypto'
import { CountersignError } from '../../base/errors.js'
import type { NodeId } from '../../raft/index.js'
import type { Run } from '../../wire/index.js'

/** On a stream that stands. */
interface StandingProcess extends SpeakingProcess {
  /** Is it still there, now that `other` says that it is the same node? */
  presence(other: SpeakingProcess, withinMs: number): Promise<Presence>
  dismiss(why: CountersignError): void
}

interface OneIdentityPorts {
  readonly nowMs: () => number
  readonly rollCallMs: number
  /** Who speaks for this node now. */
  readonly standing: (node: NodeId) => StandingProcess | undefined
  /** Two processes are this node; the one at `address` was told to stop. */
  readonly copied: (node: NodeId, address: string) => void
}

const admitted: Admission = { kind: 'admitted' }

/**
 * Two streams say that they are of the same node: is that one process which dials again, or are there two? And
 * which of the two is the younger one? A clock is of no use for that, since each machine has its own: each says how
 * long it runs, and a node that hears both compares.
 */
export async function admitOne(
  { nowMs, rollCallMs, standing, copied }: OneIdentityPorts,
  node: NodeId,
  comer: SpeakingProcess,
): Promise<Admission> {
  for (;;) {
    const other = standing(node)
    if (other === undefined || isSameProcess(other.run, comer.run)) return admitted
    const presence = await other.presence(comer, rollCallMs)
    // Meanwhile somebody else may have taken its place.
    if (standing(node) !== other) continue
    if (presence !== 'present') return admitted
    const [younger, elder] = isYounger(comer.run, other.run) ? [comer, other] : [other, comer]
    // Else it may be an attempt that this very process has given up.
    if (younger.run?.id !== elder.run?.id) copied(node, younger.address)
    const error = copiedError(node, elder, nowMs())
    if (younger === comer) return { kind: 'refused', error }
    other.dismiss(error)
    return admitted
  }
}

/** For the younger one: where the elder is. */
export function copiedError(
  nodeId: NodeId,
  { run, address }: SpeakingProcess,
  nowMs: number,
): CountersignError {
  const seconds = String(Math.round((nowMs - (run?.startedMs ?? nowMs)) / 1000))
  const message = `Another process already runs as ${nodeId}, at ${address}. It has run for ${seconds} s, longer than this one.`
  return new CountersignError('NODE_COPIED', message, { details: { nodeId, address } })
}

/** A process as one listener knows it. */
export interface KnownRun extends Pick<Run, 'id' | 'attempt'> {
  /** By the monotonic clock of the listener. */
  readonly startedMs: number
}

export interface SpeakingProcess {
  /** Null: an older build, which does not say. */
  readonly run: KnownRun | null
  /** Where it dials from. */
  readonly address: string
}

/** Whether a process still speaks for its node. `leaving`: not for long. */
export type Presence = 'present' | 'leaving' | 'silent'

/** What becomes of somebody who has proved who he is. */
export type Admission =
  | { readonly kind: 'admitted' }
  /** He is answered, and nothing more is heard from him. */
  | { readonly kind: 'greeted' }
  | { readonly kind: 'refused'; readonly error: CountersignError }

export function knownRun({ id, attempt, ageMs }: Run, nowMs: number): KnownRun {
  return { id, attempt, startedMs: nowMs - ageMs }
}

/** An older build does not say which process speaks: it is taken for the same one. */
export function isSameProcess(standing: KnownRun | null, comer: KnownRun | null): boolean {
  if (standing === null || comer === null) return true
  return comer.id === standing.id && comer.attempt > standing.attempt
}

/** Of two that are alive. Of a machine that was copied while it ran, the one that comes later goes. */
export function isYounger(comer: KnownRun | null, standing: KnownRun | null): boolean {
  if (comer === null || standing === null) return true
  if (comer.id === standing.id) return true
  if (comer.startedMs === standing.startedMs) return comer.id > standing.id
  return comer.startedMs > standing.startedMs
}

/**
 * The process that speaks. The folder of a node, or its whole machine, can be copied, and then two processes
 * have one identity: only what each draws for itself tells them apart. A machine that is copied while it runs
 * takes that along, too; but no process gives one number of an attempt twice.
 */
export class OwnRun {
  readonly #ageMs: () => number
  readonly id = randomBytes(16).toString('hex')
  #attempt = 0

  constructor(ageMs: () => number) {
    this.#ageMs = ageMs
  }

  /** For the Hello of one more stream. */
  next(): Run {
    this.#attempt += 1
    return { id: this.id, attempt: this.#attempt, ageMs: Math.round(this.#ageMs()) }
  }

  /** As a listener with this monotonic clock would know it. */
  known(nowMs: number): KnownRun {
    return { id: this.id, attempt: this.#attempt, startedMs: nowMs - Math.round(this.#ageMs()) }
  }
}

/** One for the whole process: a node that repairs its log first opens its port twice. */
export const ownRun = new OwnRun(() => performance.now())

/** This process as the others know it: which one it is, and whether it is on its way out. */
export class OwnPresence {
  readonly run: OwnRun
  #isLeaving = false

  constructor(run: OwnRun) {
    this.run = run
  }

  /** Another process may take its place from now on: that is no copy, but the next one. */
  get isLeaving(): boolean {
    return this.#isLeaving
  }

  leave(): void {
    this.#isLeaving = true
  }
}
