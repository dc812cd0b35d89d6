/**
 * Two processes with one node id could vote twice, and acknowledge entries that the other does not have. So when a
 * process sends a Hello for a node that is already connected, it waits while the first one is pinged (a "roll call").
 * If the first answers, the younger of the two must stop. If it does not (after a restart or a network cut), or is
 * shutting down, the new one replaces it.
 *
 * Age is how long a process has run, because start counters are copied with the disk and wall clocks differ. If the
 * newer stream simply won, two copies would push each other out forever. A dishonest peer can stop a process by calling
 * it the younger one, but such a peer can stop the cluster anyway.
 */
import { randomBytes } from 'node:crypto'
import { CountersignError } from '../../../base/errors.js'
import type { NodeId } from '../../../core/raft/index.js'
import type { Run } from '../../../wire/index.js'

interface ConnectedProcess extends PeerProcess {
  /** Checks whether the process is still alive, now that `other` claims to be the same node. */
  presence(other: PeerProcess, withinMs: number): Promise<PeerPresence>
  dismiss(why: CountersignError): void
}

interface OneIdentityPorts {
  readonly nowMs: () => number
  readonly rollCallMs: number
  /** Returns the process that is currently connected as this node. */
  readonly connected: (node: NodeId) => ConnectedProcess | undefined
  /** Called when two processes run as this node. The one at `address` is told to stop. */
  readonly copied: (node: NodeId, address: string) => void
}

const admitted: PeerAdmission = { kind: 'admitted' }

/**
 * Decides whether to admit a stream for a node that may already have one. It is either the same process dialling again,
 * or a second process. Each reports how long it has run, so the two ages can be compared on this node's clock.
 */
export async function admitOne(
  { nowMs, rollCallMs, connected, copied }: OneIdentityPorts,
  node: NodeId,
  newcomer: PeerProcess,
): Promise<PeerAdmission> {
  for (;;) {
    const other = connected(node)
    if (other === undefined || isSameProcess(other.run, newcomer.run)) return admitted
    const presence = await other.presence(newcomer, rollCallMs)
    // Another stream may have replaced it meanwhile.
    if (connected(node) !== other) continue
    if (presence !== 'present') return admitted
    const [younger, elder] = isYounger(newcomer.run, other.run)
      ? [newcomer, other]
      : [other, newcomer]
    // Equal process ids are not reported as a copy: one stream may be an abandoned attempt of the same process.
    if (younger.run.id !== elder.run.id) copied(node, younger.address)
    const error = copiedError(node, elder, nowMs())
    if (younger === newcomer) return { kind: 'refused', error }
    other.dismiss(error)
    return admitted
  }
}

/** The error for the younger process. It names the older one's address. */
export function copiedError(
  nodeId: NodeId,
  { run, address }: PeerProcess,
  nowMs: number,
): CountersignError {
  const seconds = Math.round((nowMs - run.startedMs) / 1000)
  const message = `Another process already runs as ${nodeId}, at ${address}. It has run for ${seconds} s, longer than this one.`
  return new CountersignError('NODE_COPIED', message, { details: { nodeId, address } })
}

/** A process as the receiver of its Hello knows it. */
export interface KnownRun extends Pick<Run, 'id' | 'attempt'> {
  /** In the receiver's monotonic clock. */
  readonly startedMs: number
}

export interface PeerProcess {
  readonly run: KnownRun
  /** The address that it dials from. */
  readonly address: string
}

/** The result of a roll call. `leaving` means that the process is shutting down. */
export type PeerPresence = 'present' | 'leaving' | 'silent'

export type PeerAdmission =
  | { readonly kind: 'admitted' }
  /** The stream gets a Hello back, but its further frames are not accepted. */
  | { readonly kind: 'greeted' }
  | { readonly kind: 'refused'; readonly error: CountersignError }

export function knownRun({ id, attempt, ageMs }: Run, nowMs: number): KnownRun {
  return { id, attempt, startedMs: nowMs - ageMs }
}

export function isSameProcess(connected: KnownRun, newcomer: KnownRun): boolean {
  return newcomer.id === connected.id && newcomer.attempt > connected.attempt
}

/** Compares two live processes. If a running machine was cloned, the one that connects later counts as younger. */
export function isYounger(newcomer: KnownRun, connected: KnownRun): boolean {
  if (newcomer.id === connected.id) return true
  if (newcomer.startedMs === connected.startedMs) return newcomer.id > connected.id
  return newcomer.startedMs > connected.startedMs
}

/**
 * Identifies this process. A node's folder or machine can be copied, so only a random id tells two processes apart. A
 * clone of a running machine has the same id too, but one process never repeats an attempt number.
 */
export class OwnRun {
  readonly #ageMs: () => number
  readonly id = randomBytes(16).toString('hex')
  #attempt = 0

  constructor(ageMs: () => number) {
    this.#ageMs = ageMs
  }

  /** Returns the identity for the Hello of a new stream. */
  next(): Run {
    this.#attempt += 1
    return { id: this.id, attempt: this.#attempt, ageMs: Math.round(this.#ageMs()) }
  }

  /** Returns this process as a receiver with this monotonic clock would know it. */
  known(nowMs: number): KnownRun {
    return { id: this.id, attempt: this.#attempt, startedMs: nowMs - Math.round(this.#ageMs()) }
  }
}

/** Shared by the whole process, because a node that first repairs its log starts two transports. */
export const ownRun = new OwnRun(() => performance.now())

export class OwnPresence {
  readonly run: OwnRun
  #isLeaving = false

  constructor(run: OwnRun) {
    this.run = run
  }

  /** If true, another process with this node's id is its successor, not a copy. */
  get isLeaving(): boolean {
    return this.#isLeaving
  }

  leave(): void {
    this.#isLeaving = true
  }
}
