/**
 * What clients were told of the paths, judged at once by the order of the log: a read has the place
 * of the write that it saw. What was finished before an operation began must have an earlier place
 * or the same. It is also recorded in the form that the linearizability checker takes, and so are
 * proposals and decisions, as moves of the state of their change.
 */
import { changePrefix, type Operation } from '../../../../cluster/chaos/linearizability/index.js'
import { OracleViolation } from '../oracles.js'

/** Place and value of one activated write of a path. */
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
  /** Set when the client hears that its change is active. */
  endMs: number | null
}

/** A message about a change, from before it is sent first. */
export interface OpenStep {
  readonly client: string
  readonly changeId: string
  readonly messageDigest: string
  readonly startMs: number
  /** Set when the client hears that it was accepted. */
  endMs: number | null
}

/** What a message did to its change, by the log. Null: there was no such change before. */
export interface Move {
  readonly from: string | null
  readonly to: string
}

export class ClusterHistory {
  /** Of each path: the furthest place that somebody was told of. */
  private readonly known = new Map<string, number>()
  private readonly reads: Operation[] = []
  private readonly writes: OpenWrite[] = []
  private readonly steps: OpenStep[] = []
  private readonly changes = new Set<string>()
  readsAnswered = 0
  writesAcknowledged = 0

  /** Taken when an operation begins; its place must not be before this. */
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
   * The history with every unknown resolved by what the log says: which values were activated, and
   * what became of a change by a message. A message that was refused may have been in the log before,
   * so that a refusal alone does not say that it had no effect.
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
  // Two messages of one client may be under way at once.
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
