/**
 * A watch that survives node failures. Its cursor holds the last complete revision, and it resumes from there on
 * another node, so that every activation is delivered once.
 */
import type { ClientReadableStream, ServiceError } from '@grpc/grpc-js'
import { epochStartIndex } from '../../core/approval/index.js'
import { pause, type Backoff } from '../../base/backoff.js'
import { toBuffer } from '../../base/bytes.js'
import { definedFields } from '../../base/defined-fields.js'
import { errorTable } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { prefixesIn } from '../../base/prefixes.js'
import { isReceiptRestricted } from '../../base/refusals/read-texts.js'
import { configMethods, type WatchResponse } from '../../wire/index.js'
import { asIs, failureOf } from './attempt.js'
import {
  backoffOf,
  cancelled,
  retryElsewhere,
  retryLater,
  hintMs,
  type CallAttempts,
} from './calls.js'
import { unproven, type Proofs } from './proofs.js'
import { isClockSkew } from './read-token.js'
import { Skipping, type SkippingOptions } from './skipping.js'
import type { Snapshot, WatchEvent } from './types.js'
import { ProvenCursor, type Cursor } from './proven-cursor.js'
import { ReceiptInflater } from './inflate.js'

const method = configMethods.watch

interface WatchPlan extends SkippingOptions {
  readonly attempts: CallAttempts
  /** Null if the nodes are trusted without proof. */
  readonly proofs: Proofs | null
  readonly silenceMs: number
  /** Aborts when the client is closed. */
  readonly closed: AbortSignal
  readonly snapshot: () => Promise<Snapshot>
}

export async function* watch(plan: WatchPlan): AsyncIterableIterator<WatchEvent> {
  const { attempts, proofs } = plan
  const cursor: Cursor =
    proofs === null
      ? new PlainCursor(plan.afterRevision)
      : new ProvenCursor(plan.afterRevision, prefixesIn(plan), proofs, plan.everyStage)
  const backoff = backoffOf(attempts)
  const signal =
    plan.signal === undefined ? plan.closed : AbortSignal.any([plan.closed, plan.signal])
  /** Addresses with a wrong certificate or uncorrectable clock skew. A watch does not retry them for ever. */
  const mismatches = new Set<string>()
  /** Addresses whose data failed verification since the last verified batch. */
  const unverified = new Set<string>()
  let address = attempts.search.lastWatched
  const skipping = skippingOf(plan, cursor, signal)

  if (proofs !== null && !(yield* begin(plan, cursor, backoff, signal))) return
  for (;;) {
    address = await nextAddress(attempts, address, unverified, { skipping, signal })
    attempts.search.lastWatched = address
    const failure = yield* followOne(plan, address, {
      cursor,
      skipping,
      signal,
      started() {
        backoff.reset()
        mismatches.clear()
      },
      advanced() {
        unverified.clear()
      },
    })
    if (plan.closed.aborted) throw cancelled()
    if (signal.aborted) return
    if (failure === null) {
      for (const one of unverified) skipping?.failed(one)
      await pause(backoff.nextMs(), signal)
      continue
    }
    skipping?.failed(address)
    const clockSkew = isClockSkew(failure) ? attempts.connections.clockSkew(address) : null
    const error = clockSkew ?? failure
    const isMismatch = error.code === 'CERTIFICATE_MISFIT' || clockSkew !== null
    const useless = error.code === 'UNPROVEN' ? unverified : isMismatch ? mismatches : null
    useless?.add(address)
    const isOneLeft = attempts.search.addresses.some(
      (one) => !mismatches.has(one) && !unverified.has(one),
    )
    if (error.code === 'COMPACTED') {
      const { value, ...shown } = await plan.snapshot()
      if (epochStartIndex(shown.revision) < epochStartIndex(cursor.complete ?? 0)) {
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
      yield await snapshotPast(error, plan, cursor)
      unverified.clear()
    }
  }
}

interface Following {
  readonly cursor: Cursor
  readonly skipping: Skipping | undefined
  readonly signal: AbortSignal
  readonly started: () => void
  readonly advanced: () => void
}

/** Yields the events of one stream. Returns its failure, or null if the next upstream is to be asked about a skip. */
async function* followOne(
  plan: WatchPlan,
  address: string,
  { cursor, skipping, signal, started, advanced }: Following,
): AsyncGenerator<WatchEvent, CountersignError | null> {
  const afterRevision = skipping?.resumeAfter() ?? cursor.complete
  for await (const message of messages(plan, address, { afterRevision }, signal)) {
    if (message instanceof CountersignError) return message
    if (message.kind === 'started') started()
    if (message.kind === 'batch' && message.restricted !== undefined && skipping !== undefined) {
      const isSkipped = await skipping.skip(message, address)
      if (isSkipped !== true) return isSkipped === false ? null : isSkipped
      // A batch without writes ends a revision whose other changes were proven.
      yield { ...message, written: [] }
      continue
    }
    if (message.kind === 'batch' && message.restricted !== undefined)
      return unproven('it left out a change without being asked to')
    const isNew = cursor.takes(message)
    if (message.kind !== 'started' && isNew === true) skipping?.advanced()
    if (isNew instanceof CountersignError) return isNew
    if (message.kind === 'batch') advanced()
    if (message.kind === 'progress' && skipping && !(yield* skipping.recheck(address))) return null
    if (isNew) yield eventOf(message, address, cursor)
  }
  return new CountersignError('UNREACHABLE', `${address} ended the watch.`)
}

function skippingOf(plan: WatchPlan, cursor: Cursor, signal: AbortSignal): Skipping | undefined {
  const { skips, proofs, attempts } = plan
  if (skips === undefined || proofs === null || !(cursor instanceof ProvenCursor)) return undefined
  return new Skipping({
    skips,
    proofs,
    prefixes: prefixesIn(plan),
    cursor,
    addresses: () => attempts.search.addresses,
    ask: (address, revision) =>
      messages(plan, address, { afterRevision: revision - 1, recheck: true }, signal),
    snapshot: plan.everyStage === true ? undefined : plan.snapshot,
  })
}

/**
 * For a watch that does not skip, or whose nodes are too old for that. Once later changes have replaced the values of a
 * partly restricted one, a listing gets past it. Throws the error otherwise, and for a cache, which needs each change.
 */
async function snapshotPast(
  error: CountersignError,
  plan: WatchPlan,
  cursor: Cursor,
): Promise<WatchEvent> {
  if (!isReceiptRestricted(error) || plan.everyStage === true) throw error
  const listed = await plan.snapshot().catch(() => undefined)
  if (listed === undefined || listed.revision <= (cursor.complete ?? 0)) throw error
  const { value: entries, ...shown } = listed
  cursor.completeAt(shown.revision)
  return { kind: 'snapshot', ...shown, entries, reason: error }
}

/**
 * Returns the next address after the last one. It passes over a machine that is gone and drops all packets, which would
 * hold the watch for the whole time of silence.
 */
async function nextAddress(
  { connections, search }: CallAttempts,
  last: string | undefined,
  unverified: ReadonlySet<string>,
  { skipping, signal }: Pick<Following, 'skipping' | 'signal'>,
): Promise<string> {
  const all = search.watchOrder(last)
  const usable = all.filter((address) => !unverified.has(address))
  for (const address of usable.length > 1 ? usable : []) {
    const isSettled = await connections.settled(connections.to(address), hintMs, signal)
    if (isSettled || signal.aborted) return address
    skipping?.failed(address)
  }
  return usable[0] ?? all[0] ?? ''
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
  if (message.kind === 'batch' && cursor.marks.isRollback) return { ...message, ...cursor.marks }
  return message.kind === 'started' ? { ...message, address } : message
}

/** Yields the messages of one stream. If the stream fails, the error is the last item. */
async function* messages(
  plan: WatchPlan,
  address: string,
  from: { readonly afterRevision: number | undefined; readonly recheck?: true },
  signal: AbortSignal,
): AsyncGenerator<WatchResponse | CountersignError> {
  const { connections, search } = plan.attempts
  const client = connections.to(address)
  const request = method.request.encode({
    prefix: plan.prefix,
    ...definedFields(from),
    ...(plan.skips !== undefined && { skipRestricted: true }),
    ...(plan.proofs !== null && { receipts: plan.proofs.level, deflate: true, differences: true }),
    ...(plan.proofs?.requiresLineage === true && { lineage: true }),
    ...(plan.consumer !== undefined && { consumer: plan.consumer }),
    ...definedFields(plan, ['readMode', 'mode', 'within']),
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
  // The caller may have given up while the address was chosen.
  if (signal.aborted) cancel()
  const inflater = new ReceiptInflater()
  try {
    for await (const bytes of withSilence(call, plan.silenceMs)) {
      if (signal.aborted) return
      const message = inflater.inflate(method.response.decode(bytes))
      if (message.kind === 'progress') {
        const { membersDigest, caughtUp, ...progress } = message
        plan.onMembers?.(membersDigest)
        // The events of the client's own watch keep their released fields.
        yield plan.skips === undefined ? progress : { ...progress, ...definedFields({ caughtUp }) }
      } else yield message
    }
  } catch (error) {
    if (error instanceof CountersignError) {
      yield error
    } else {
      const failure = failureOf(error as ServiceError, address)
      if (failure.kind === 'lost') connections.drop(address, client)
      else if (retryElsewhere.has(failure.error.code))
        connections.lookUpAgain(address, client, search.isOneAddress)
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

class PlainCursor implements Cursor {
  complete: number | undefined
  readonly marks = {}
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
