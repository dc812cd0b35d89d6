/**
 * A watch that survives node failures. Its cursor holds the last complete revision, and it resumes from there on
 * another node, so that every activation is delivered once.
 */
import type { ClientReadableStream, ServiceError } from '@grpc/grpc-js'
import { beginningOf, type Path } from '../approval/index.js'
import { pause, type Backoff } from '../base/backoff.js'
import { toBuffer } from '../base/bytes.js'
import { definedFields } from '../base/defined-fields.js'
import { errorTable } from '../base/error-table.js'
import { CountersignError } from '../base/errors.js'
import type { WrittenPath } from '../state-machine/index.js'
import { configMethods, type WatchResponse } from '../wire/index.js'
import { asIs, failureOf } from './attempt.js'
import { backoffOf, cancelled, retryElsewhere, retryLater, type Attempts } from './calls.js'
import { unproven, type Proofs, type ProvenBatch } from './proofs.js'
import { isClockSkew } from './read-token.js'
import type { Snapshot, WatchEvent, WatchOptions } from './types.js'

const method = configMethods.watch

interface WatchPlan extends WatchOptions {
  readonly attempts: Attempts
  readonly addresses: readonly string[]
  /** Null if the nodes are trusted without proof. */
  readonly proofs: Proofs | null
  readonly silenceMs: number
  /** Aborts when the client is closed. */
  readonly closed: AbortSignal
  readonly snapshot: () => Promise<Snapshot>
}

export async function* watch(plan: WatchPlan): AsyncIterableIterator<WatchEvent> {
  const { attempts, addresses, proofs } = plan
  const cursor: Cursor =
    proofs === null
      ? new PlainCursor(plan.afterRevision)
      : new ProvenCursor(plan.afterRevision, plan.prefix, proofs, plan.everyStage)
  const backoff = backoffOf(attempts)
  const signal =
    plan.signal === undefined ? plan.closed : AbortSignal.any([plan.closed, plan.signal])
  // Start at a random node to spread the load. Any node can serve any watch.
  let turn = Math.floor(Math.random() * addresses.length)
  /** Addresses with a wrong certificate or uncorrectable clock skew. A watch does not retry them for ever. */
  const mismatches = new Set<string>()
  /** Addresses whose data failed verification since the last verified batch. */
  const unverified = new Set<string>()

  if (proofs !== null && !(yield* begin(plan, cursor, backoff, signal))) return
  for (;;) {
    while (unverified.has(addresses[turn % addresses.length] ?? '')) turn += 1
    const address = addresses[turn % addresses.length] ?? ''
    turn += 1
    let failure: CountersignError | null = null
    for await (const message of messages(plan, address, cursor, signal)) {
      if (message instanceof CountersignError) {
        failure = message
        break
      }
      if (message.kind === 'started') {
        backoff.reset()
        mismatches.clear()
      }
      const isNew = cursor.takes(message)
      if (isNew instanceof CountersignError) {
        failure = isNew
        break
      }
      if (message.kind === 'batch') unverified.clear()
      if (isNew) yield eventOf(message, address, cursor)
    }
    if (plan.closed.aborted) throw cancelled()
    if (signal.aborted) return
    const ended = failure ?? new CountersignError('UNREACHABLE', `${address} ended the watch.`)
    const clockSkew = isClockSkew(ended) ? attempts.connections.clockSkew(address) : null
    const error = clockSkew ?? ended
    const isMismatch = error.code === 'CERTIFICATE_MISFIT' || clockSkew !== null
    const useless = error.code === 'UNPROVEN' ? unverified : isMismatch ? mismatches : null
    useless?.add(address)
    const isOneLeft = addresses.some((one) => !mismatches.has(one) && !unverified.has(one))
    if (error.code === 'COMPACTED') {
      const { value, ...shown } = await plan.snapshot()
      if (beginningOf(shown.revision) < beginningOf(cursor.complete ?? 0)) {
        yield { kind: 'resuming', error: unproven('it sent a state from before the restore') }
      } else {
        cursor.completeAt(shown.revision)
        yield { kind: 'snapshot', ...shown, entries: value, reason: error }
      }
      // Back off, because a node that lags behind the snapshot may answer COMPACTED again.
      await pause(backoff.nextMs(), signal)
    } else if (
      mayResume(error) ||
      (isClockSkew(error) && clockSkew === null) ||
      (useless !== null && isOneLeft)
    ) {
      yield { kind: 'resuming', error }
      await pause(backoff.nextMs(), signal)
    } else {
      throw error
    }
  }
}

/**
 * Sets the start of a verified watch without `afterRevision` to the newest verified revision. If a node chose it, it
 * could name a future revision and withhold everything before. Returns false if the caller aborts.
 */
async function* begin(
  plan: WatchPlan,
  cursor: Cursor,
  backoff: Backoff,
  signal: AbortSignal,
): AsyncGenerator<WatchEvent, boolean> {
  while (cursor.complete === undefined) {
    try {
      cursor.completeAt((await plan.snapshot()).revision)
    } catch (thrown) {
      const error = CountersignError.from(thrown)
      if (plan.closed.aborted) throw cancelled()
      if (signal.aborted) return false
      if (!errorTable[error.code].retryable) throw error
      yield { kind: 'resuming', error }
      await pause(backoff.nextMs(), signal)
    }
  }
  return true
}

function mayResume(error: CountersignError): boolean {
  const { code } = error
  return (
    code === 'UNREACHABLE' ||
    code === 'SLOW_WATCHER' ||
    retryElsewhere.has(code) ||
    retryLater.has(code)
  )
}

function eventOf(message: WatchResponse, address: string, cursor: Cursor): WatchEvent {
  if (message.kind === 'batch' && cursor.isRollback) return { ...message, isRollback: true }
  return message.kind === 'started' ? { ...message, address } : message
}

/** Yields the messages of one stream. If the stream fails, the error is the last item. */
async function* messages(
  plan: WatchPlan,
  address: string,
  cursor: Cursor,
  signal: AbortSignal,
): AsyncGenerator<WatchResponse | CountersignError> {
  const { connections } = plan.attempts
  const client = connections.to(address)
  const afterRevision = cursor.complete
  const request = method.request.encode({
    prefix: plan.prefix,
    ...definedFields({ afterRevision }),
    ...(plan.proofs !== null && { receipts: plan.proofs.level }),
    ...(plan.proofs?.requiresLineage === true && { lineage: true }),
    ...(plan.consumer !== undefined && { consumer: plan.consumer }),
    ...(plan.reader !== undefined && { reader: plan.reader }),
    ...(plan.everyStage === true && { everyStage: true }),
  })
  const call = client.makeServerStreamRequest(method.path, asIs, asIs, toBuffer(request))
  // The iterator reports errors. This listener swallows those that come after it has ended.
  call.on('error', () => undefined)
  const cancel = (): void => {
    call.cancel()
  }
  signal.addEventListener('abort', cancel, { once: true })
  try {
    for await (const bytes of withSilence(call, plan.silenceMs)) {
      if (signal.aborted) return
      yield method.response.decode(bytes)
    }
  } catch (error) {
    if (error instanceof CountersignError) {
      yield error
    } else {
      const failure = failureOf(error as ServiceError, address)
      if (failure.kind === 'lost') connections.drop(address, client)
      yield failure.error
    }
  } finally {
    signal.removeEventListener('abort', cancel)
    call.cancel()
  }
}

/**
 * Cancels the call after `silenceMs` without a message. Nodes send progress every few seconds, so a silent one is down.
 */
async function* withSilence(
  call: ClientReadableStream<Buffer>,
  silenceMs: number,
): AsyncGenerator<Buffer> {
  const iterator = call[Symbol.asyncIterator]() as AsyncIterator<Buffer>
  for (;;) {
    // Only time spent waiting for the node counts, not the time that the consumer takes.
    const timer = setTimeout(() => {
      call.cancel()
    }, silenceMs)
    let result: IteratorResult<Buffer>
    try {
      result = await iterator.next()
    } finally {
      clearTimeout(timer)
    }
    if (result.done === true) return
    yield result.value
  }
}

/** The position of a watch: what was delivered, and where to resume. */
interface Cursor {
  /** The revision to resume after. Undefined means from now on. */
  readonly complete: number | undefined
  /** True if the latest batch is proven to be a rollback. */
  readonly isRollback: boolean
  /** Returns true for a new message, false for a duplicate, and an error if it fails verification. */
  takes(message: WatchResponse): boolean | CountersignError
  /** Records that a snapshot has covered everything up to this revision. */
  completeAt(revision: number): void
}

class PlainCursor implements Cursor {
  complete: number | undefined
  readonly isRollback = false
  /** Changes already delivered from a revision that is not complete yet. */
  readonly #ofNext = new Set<string>()

  constructor(afterRevision: number | undefined) {
    this.complete = afterRevision
  }

  takes(message: WatchResponse): boolean {
    if (message.kind !== 'batch') {
      if (this.complete === undefined || message.revision > this.complete) {
        this.completeAt(message.revision)
      }
      return true
    }
    if (this.complete !== undefined && message.revision <= this.complete) return false
    const isKnown = this.#ofNext.has(message.changeId)
    if (message.more) this.#ofNext.add(message.changeId)
    else this.completeAt(message.revision)
    return !isKnown
  }

  completeAt(revision: number): void {
    this.complete = revision
    this.#ofNext.clear()
  }
}

type Batch = Extract<WatchResponse, { kind: 'batch' }>

/**
 * The cursor of a verified watch. Only verified activations and stages move it, because progress messages carry no
 * proof. Each write names the revision that it replaced, which exposes a withheld earlier write. The cursor then moves
 * back, to fetch that write from another node.
 */
export class ProvenCursor implements Cursor {
  complete: number | undefined
  isRollback = false
  readonly #prefix: string
  readonly #proofs: Pick<Proofs, 'checkBatch'>
  /** The revision after which the watch began, or 0 until that is known. */
  #start: number
  /** The latest delivered revision of each path. */
  readonly #delivered = new Map<Path, number>()
  /** The latest delivered batch of each path. Null unless the watch gets a write again with each stage. */
  readonly #deliveredWith: Map<Path, number> | null

  constructor(
    afterRevision: number | undefined,
    prefix: string,
    proofs: Pick<Proofs, 'checkBatch'>,
    everyStage = false,
  ) {
    this.#deliveredWith = everyStage ? new Map() : null
    this.complete = afterRevision
    this.#start = afterRevision ?? 0
    this.#prefix = prefix
    this.#proofs = proofs
  }

  takes(message: WatchResponse): boolean | CountersignError {
    if (message.kind !== 'batch') return true
    const { written, revision, more } = message
    let proven: ProvenBatch
    try {
      proven = this.#proofs.checkBatch(message, this.#prefix)
    } catch (thrown) {
      return CountersignError.from(thrown)
    }
    this.isRollback = proven.isRollback
    const before = this.complete ?? 0
    if (!more) this.complete = revision
    if (written.every((one) => this.#knows(one, revision))) return false
    // Even a verified batch would undo later writes if it were replayed out of order.
    const undoes = written.some((one) => (this.#delivered.get(one.path) ?? 0) > one.modRevision)
    if (revision <= before || undoes) {
      this.complete = before
      return unproven(`it sent index ${revision} after ${before}`)
    }
    const gap = this.#gapBefore(message, proven)
    if (gap !== undefined) {
      this.complete = this.#latest(gap.path)
      return unproven(`it left out index ${gap.revision} of ${gap.path}`)
    }
    for (const { path, modRevision } of written) {
      this.#delivered.set(path, modRevision)
      this.#deliveredWith?.set(path, revision)
    }
    return true
  }

  completeAt(revision: number): void {
    this.complete = revision
    this.#start = revision
    this.#delivered.clear()
    this.#deliveredWith?.clear()
  }

  #knows({ path, modRevision }: WrittenPath, revision: number): boolean {
    const latest = this.#delivered.get(path)
    if (latest === undefined) return revision <= this.#start
    const isNextStep = revision > (this.#deliveredWith?.get(path) ?? Infinity)
    return latest === modRevision ? !isNextStep : latest > modRevision
  }

  /** Returns a write that the reader should have received before or with this batch. */
  #gapBefore(
    { written }: Batch,
    { left, mayOverwriteRollout }: ProvenBatch,
  ): { readonly path: Path; readonly revision: number } | undefined {
    const revision = written[0]?.modRevision ?? 0
    const cut = left.find((path) => this.#latest(path) <= revision)
    if (cut !== undefined) return { path: cut, revision }
    // An emergency or a rollback may replace a write that never reached this reader.
    if (mayOverwriteRollout) return undefined
    const late = written.find((one) => one.previousModRevision > this.#latest(one.path))
    return late && { path: late.path, revision: late.previousModRevision }
  }

  #latest(path: Path): number {
    return this.#delivered.get(path) ?? this.#start
  }
}
