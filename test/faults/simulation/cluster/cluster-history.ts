/**
 * Records what clients observe, and checks it immediately against the log order. A read has the log index of the write
 * that it saw, and an operation's index must not be lower than that of any operation which finished before it began.
 * The history is also kept for the linearizability checker, with proposals and decisions as state transitions of their
 * change.
 */
import {
  changePrefix,
  type Operation,
} from '../../../../cluster/testing/chaos/linearizability/index.js'
import { OracleViolation } from '../oracles.js'

/** The value and log index of an activated write to a path. */
export interface Write {
  readonly path: string
  readonly value: number
  readonly index: number
}

export interface OpenWrite {
  readonly client: string
  readonly path: string
  readonly value: number
  readonly startMs: number
  /** Set when the client learns that its change is active. */
  endMs: number | null
}

/** A message about a change, recorded before it is first sent. */
export interface OpenStep {
  readonly client: string
  readonly changeId: string
  readonly messageDigest: string
  readonly startMs: number
  /** Set when the client learns that the message was accepted. */
  endMs: number | null
}

/** The state transition that a message caused, according to the log. `from` is null for a new change. */
export interface Move {
  readonly from: string | null
  readonly to: string
}

export class ClusterHistory {
  /** For each path, the highest log index that any client has observed. */
  private readonly known = new Map<string, number>()
  private readonly reads: Operation[] = []
  private readonly writes: OpenWrite[] = []
  private readonly steps: OpenStep[] = []
  private readonly changes = new Set<string>()
  readsAnswered = 0
  writesAcknowledged = 0

  /** Returns the lowest log index that an operation which begins now may observe. */
  begin(path: string): number {
    return this.known.get(path) ?? 0
  }

  beginWrite(write: Omit<OpenWrite, 'endMs'>): OpenWrite {
    const open = { ...write, endMs: null }
    this.writes.push(open)
    return open
  }

  activated(write: OpenWrite, index: number, nowMs: number): void {
    write.endMs = nowMs
    this.writesAcknowledged += 1
    this.learn(write.path, index)
  }

  answerRead(read: {
    readonly client: string
    readonly path: string
    readonly begunAt: number
    readonly index: number
    readonly value: number | null
    readonly startMs: number
    readonly endMs: number
  }): void {
    const { client, path, index, begunAt, value, startMs, endMs } = read
    if (index < begunAt) {
      throw new OracleViolation('a linearizable read sees what was known when it began', {
        client,
        path,
        index,
        begunAt,
      })
    }
    this.readsAnswered += 1
    this.learn(path, index)
    this.reads.push({
      client,
      start: startMs,
      end: endMs,
      op: 'get',
      key: path,
      result: value,
      status: 'ok',
    })
  }

  beginStep(step: Omit<OpenStep, 'endMs'>): OpenStep {
    const open = { ...step, endMs: null }
    this.steps.push(open)
    this.changes.add(step.changeId)
    return open
  }

  hasChange(changeId: string): boolean {
    return this.changes.has(changeId)
  }

  answerChange(read: {
    readonly client: string
    readonly changeId: string
    readonly state: string
    readonly startMs: number
    readonly endMs: number
  }): void {
    const { client, changeId, state, startMs, endMs } = read
    const key = changePrefix + changeId
    const op = 'get'
    this.reads.push({ client, start: startMs, end: endMs, op, key, result: state, status: 'ok' })
  }

  /**
   * Returns the history, with unknown outcomes resolved from the log: which values were activated, and what each
   * message did to its change. A refusal does not prove that a message had no effect, because an earlier attempt may be
   * in the log.
   */
  operations(
    activated: ReadonlySet<number>,
    moveBy: (messageDigest: string) => Move | undefined,
  ): readonly Operation[] {
    const moves = this.steps.flatMap((step): Operation[] => {
      const move = moveBy(step.messageDigest)
      return move === undefined ? [] : [moveOperation(step, move)]
    })
    const puts = this.writes
      .filter(({ value }) => activated.has(value))
      .map(({ client, path, value, startMs, endMs }): Operation => {
        const put = {
          client: `${client} ${value}`,
          start: startMs,
          op: 'put' as const,
          key: path,
          value,
        }
        return endMs === null ? { ...put, status: 'info' } : { ...put, end: endMs, status: 'ok' }
      })
    return [...this.reads, ...puts, ...moves]
  }

  private learn(path: string, index: number): void {
    if (index > (this.known.get(path) ?? 0)) this.known.set(path, index)
  }
}

function moveOperation(
  { client, changeId, messageDigest, startMs, endMs }: OpenStep,
  { from, to }: Move,
): Operation {
  // One client may have two messages in flight, so each gets its own client name.
  const common = {
    client: `${client} ${messageDigest.slice(0, 8)}`,
    start: startMs,
    key: changePrefix + changeId,
    value: to,
  }
  const moved =
    from === null ? { ...common, op: 'put' as const } : { ...common, op: 'cas' as const, old: from }
  return endMs === null ? { ...moved, status: 'info' } : { ...moved, end: endMs, status: 'ok' }
}
