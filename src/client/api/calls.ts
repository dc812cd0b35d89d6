/**
 * Retries one call until it is answered or its deadline passes. Every attempt sends the same bytes, so a message that
 * was already applied returns its first result.
 */
import { Backoff, pause } from '../../base/backoff.js'
import { toBuffer } from '../../base/bytes.js'
import type { ErrorCode } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { writeTraceparent, type Method } from '../../wire/index.js'
import type { AttemptFailure } from './attempt.js'
import type { Connections } from './connections.js'
import type { LeaderSearch, LeaderProbe } from './leader.js'
import { isClockSkew, isPrivateCluster } from './read-token.js'
import type { ClientTracing } from './types.js'

export interface CallAttempts {
  readonly connections: Connections
  readonly search: LeaderSearch
  readonly backoffMs: { readonly min: number; readonly max: number }
  readonly leaderProbe: LeaderProbe
}

export interface CallPlan {
  /** `leader` is for writes and linearizable reads, `any` and `local` accept any node, and an address only that one. */
  readonly target: 'leader' | 'any' | 'local' | { readonly address: string }
  /** If true, a lost answer makes the outcome unknown. */
  readonly isWrite: boolean
  /** If true, the node may wait for news before it answers, so its silence is no sign of a frozen leader. */
  readonly isLongPoll?: boolean
  /** If true, the node searches the whole history, and a second attempt would begin again. */
  readonly isSearch?: boolean
  readonly deadlineMs: number
  readonly signal: AbortSignal
  readonly traceparent: string
  readonly readToken?: string
}

/** Errors after which another node may succeed. */
export const retryElsewhere: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'NOT_LEADER',
  'NODE_ISOLATED',
  'NO_QUORUM',
  'UNKNOWN_OUTCOME',
  'NODE_STOPPING',
  'NODE_STARTING',
])
/** Errors after which the same node may accept the same bytes a little later. */
export const retryLater: ReadonlySet<ErrorCode> = new Set<ErrorCode>(['BUSY', 'RATE_LIMITED'])

const attemptMsMin = 50
const longPollMs = 7000
const largeRequestBytes = 64 * 1024
/** Time to connect to an address from a leader hint. Behind a load balancer that address may be unreachable. */
export const hintMs = 1000

export async function callUntilAnswered<Request, Response>(
  attempts: CallAttempts,
  method: Method<Request, Response>,
  request: Request,
  plan: CallPlan,
): Promise<Response> {
  const { connections } = attempts
  const wasAnonymous = connections.isAnonymous
  try {
    return await callAsReader(attempts, method, request, plan)
  } catch (thrown) {
    // A key may wait for its owner, so the second call has a deadline of its own.
    if (!wasAnonymous || !isPrivateCluster(thrown) || !(await connections.identify())) throw thrown
    return callAsReader(attempts, method, request, plan)
  }
}

async function callAsReader<Request, Response>(
  { connections, search, backoffMs, leaderProbe }: CallAttempts,
  method: Method<Request, Response>,
  request: Request,
  plan: CallPlan,
): Promise<Response> {
  const bytes = toBuffer(method.request.encode(request))
  const endAtMs = performance.now() + plan.deadlineMs
  // Each attempt gets only part of the deadline, unless the call is pinned to one node. A large proposal keeps
  // the leader busy for longer, and a second attempt would start that work again.
  let attemptMs =
    isPinned(plan) || plan.isSearch === true || bytes.length > largeRequestBytes
      ? plan.deadlineMs
      : Math.min(Math.max(plan.deadlineMs / 3, 500), 5_000)
  if (plan.isLongPoll === true) attemptMs = longPollMs
  const backoff = backoffOf({ backoffMs, search })
  const failures = new FailureLog()
  /** Addresses that reject our read tokens because of clock skew, each with the error to report. */
  const clockSkew = new Map<string, CountersignError>()
  /** Addresses that have let an attempt run out of time. */
  const late = new Set<string>()
  let isOutcomeOpen = false
  const outOfTime = (): CountersignError =>
    failures.outOfTime({ isOutcomeOpen, deadlineMs: plan.deadlineMs })

  for (;;) {
    throwIfAborted(plan.signal)
    const leftMs = endAtMs - performance.now()
    // An attempt with almost no time left could only turn a known outcome into an unknown one.
    if (leftMs <= (failures.isEmpty ? 0 : attemptMsMin)) throw outOfTime()
    const due = addressFor(plan, search)
    const reached = failures.hasLost
      ? await passOverSilent({ connections, search }, due, plan, Math.min(attemptMs, leftMs))
      : due
    throwIfAborted(plan.signal)
    const address = reached ?? due
    const client = connections.to(address)
    const isReached =
      reached !== undefined &&
      (isPinned(plan) ||
        search.isGiven(address) ||
        (await connections.settled(client, Math.min(hintMs, leftMs))))
    const beganAtMs = performance.now()
    const outcome = await connections.callerOn(client).attempt(method.path, bytes, {
      address,
      // Without a connection, the attempt only serves to obtain the connection error.
      deadlineMs: isReached ? Math.max(1, Math.min(attemptMs, endAtMs - performance.now())) : 1,
      signal: plan.signal,
      traceparent: plan.traceparent,
      ...(plan.readToken !== undefined && { readToken: plan.readToken }),
      ...(plan.target === 'leader' &&
        plan.isLongPoll !== true && {
          whileSilent: (giveUp) => leaderProbe.whileSilent(address, giveUp),
        }),
    })
    if (outcome.kind === 'answered') {
      if (plan.target === 'leader') search.answeredAsLeader(address)
      else search.answered(address)
      return method.response.decode(outcome.bytes)
    }
    throwIfAborted(plan.signal)
    const { error } = outcome
    const isFirstFailure = failures.isEmpty
    failures.failed(address, error)
    const leftAfterMs = endAtMs - performance.now()
    if (error.kind === 'lost') {
      // The caller asked for this node only, so its silence is the result.
      if (isPinned(plan)) {
        connections.drop(address, client)
        throw outOfTime()
      }
      isOutcomeOpen ||= plan.isWrite && error.wasSent
      if (!isOutcomeOpen && failures.allMismatch(search.addresses)) {
        connections.drop(address, client)
        throw outOfTime()
      }
      connections.drop(address, client)
      if (plan.target === 'leader') connections.warmOthers(search.addresses, address)
      search.failed(address)
      // One address may be a load balancer, so reconnect. It may also be a slow node, so allow more time.
      // The same goes for a leader that is late again, because its work may take longer than an attempt.
      if (performance.now() - beganAtMs > attemptMs / 2) {
        if (search.isOneAddress || late.has(address)) attemptMs *= 2
        late.add(address)
      }
      // Do not back off after the first failure: the next node holds the call until it knows a leader.
      if (isFirstFailure && !search.isOneAddress) continue
    } else if (retryLater.has(error.error.code)) {
      await pause(Math.min(waitOf(error.error), leftAfterMs), plan.signal)
      continue
    } else if (isClockSkew(error.error)) {
      // Try the other nodes to learn whose clock is wrong. This node's next token may be adjusted to its clock.
      const why = connections.clockSkew(address)
      if (why !== null) clockSkew.set(address, why)
      const isAll = search.addresses.every((each) => clockSkew.has(each))
      if (why !== null && (isAll || isPinned(plan))) throw why
      if (!isPinned(plan)) search.skip(address)
    } else if (!retryElsewhere.has(error.error.code) || isPinned(plan)) {
      if (error.error.code === 'ASK_A_NODE' && plan.target === 'leader')
        search.answeredAsEdge(address)
      throw error.error
    } else if (error.error.code === 'NOT_LEADER') {
      const why = clockSkew.get(String(error.error.details['clientAddress']))
      if (why !== undefined) throw why
      const next = search.notLeader(address, error.error)
      if (next === 'follow') continue
      if (next === 'reconnect') connections.drop(address, client)
    } else if (error.error.code === 'NODE_ISOLATED') {
      search.failed(address)
      if (search.notLeader(address, error.error) === 'follow') continue
      if (search.isOneAddress) connections.drop(address, client)
    } else {
      isOutcomeOpen ||= plan.isWrite && leavesOutcomeOpen(error.error.code)
      search.failed(address)
      if (search.isOneAddress) connections.drop(address, client)
      else connections.lookUpAgain(address, client)
    }
    await pause(Math.min(backoff.nextMs(), leftAfterMs), plan.signal)
  }
}

function addressFor(plan: CallPlan, search: LeaderSearch): string {
  if (plan.target === 'leader') return search.forLeader()
  if (plan.target === 'any') return search.forAny()
  if (plan.target === 'local') return search.forLocalRead()
  return plan.target.address
}

/**
 * Returns `due`, or another address that connects while `due` is silent, or undefined if none connects in time. Tried
 * one by one, three machines that drop all packets would use up a deadline before an edge is asked. A first attempt does
 * without this, or a starting fleet would multiply the handshakes of nodes that are only busy.
 */
async function passOverSilent(
  { connections, search }: Pick<CallAttempts, 'connections' | 'search'>,
  due: string,
  plan: CallPlan,
  waitMs: number,
): Promise<string | undefined> {
  if (plan.isWrite || search.isOneAddress || due === search.leader) return due
  const { signal } = plan
  const headStartMs = Math.min(hintMs, waitMs / 4)
  if (await connections.settled(connections.to(due), headStartMs, signal)) return due
  const others = search.watchOrder(due).filter((address) => address !== due)
  const first = await connections.firstReached(due, others, {
    waitMs: waitMs - headStartMs,
    signal,
  })
  if (first === undefined || first === due) return first
  search.skipTo(first, due)
  return addressFor(plan, search)
}

function isPinned(plan: CallPlan): boolean {
  return typeof plan.target === 'object'
}

/** A leader that lost its term, or its majority, may or may not have committed the command. */
export function leavesOutcomeOpen(code: ErrorCode): boolean {
  return code === 'UNKNOWN_OUTCOME' || code === 'NO_QUORUM'
}

export function waitOf(error: CountersignError): number {
  const { retryAfterMs } = error.details
  const isNumber = typeof retryAfterMs === 'number' && retryAfterMs >= 0
  return Math.max(10, isNumber ? Math.min(retryAfterMs, 60_000) : 20 + Math.random() * 80)
}

function throwIfAborted(signal: AbortSignal): void {
  if (signal.aborted) throw cancelled()
}

export function cancelled(): CountersignError {
  return new CountersignError('CANCELLED', 'The call was cancelled before it ended.')
}

/** The backoff grows with each round over the addresses. */
export function backoffOf({
  backoffMs,
  search,
}: Pick<CallAttempts, 'backoffMs' | 'search'>): Backoff {
  return new Backoff({
    minMs: backoffMs.min,
    maxMs: backoffMs.max,
    random: Math.random,
    perRound: search.addresses.length,
  })
}

/** Records the failures of a call by address, and picks the most informative one to report. */
export class FailureLog {
  /** The latest failure of each address, as text. */
  readonly #texts = new Map<string, string>()
  #answer: { readonly address: string; readonly error: CountersignError } | null = null
  #mismatch: CountersignError | null = null
  #lost: CountersignError | null = null
  /** Addresses whose latest failure is a certificate that does not match the cluster. */
  readonly #mismatches = new Set<string>()

  get isEmpty(): boolean {
    return this.#texts.size === 0
  }

  get hasLost(): boolean {
    return this.#lost !== null
  }

  /** Retrying is pointless if no address has a certificate that matches the cluster. */
  allMismatch(addresses: readonly string[]): boolean {
    return this.#answer === null && addresses.every((address) => this.#mismatches.has(address))
  }

  failed(address: string, failure: AttemptFailure): void {
    const { kind, error } = failure
    this.#mismatches.delete(address)
    if (kind === 'refused') {
      this.#texts.set(address, error.code)
      this.#answer = { address, error }
      return
    }
    this.#texts.set(address, error.message)
    if (error.code === 'CERTIFICATE_MISFIT') {
      this.#mismatches.add(address)
      this.#mismatch = error
    } else {
      this.#lost = error
    }
    // Forget the error answer of a node that can no longer be reached. Keep it if the node only timed out, which is
    // normal for the last attempt before the deadline.
    if (!failure.wasSent && this.#answer?.address === address) this.#answer = null
  }

  silent(address: string): void {
    this.#mismatches.delete(address)
    this.#texts.set(address, 'silent')
  }

  /** A node's answer is preferred to a certificate mismatch, and that to a connection failure. */
  outOfTime(facts: {
    readonly isOutcomeOpen: boolean
    readonly deadlineMs: number
  }): CountersignError {
    const cause = this.#answer?.error ?? this.#mismatch ?? this.#lost ?? undefined
    const { deadlineMs } = facts
    const details = { ...cause?.details, tried: Object.fromEntries(this.#texts), deadlineMs }
    const names = [...this.#texts.keys()].join(', ')
    const options = { details, cause }
    if (facts.isOutcomeOpen) {
      return new CountersignError(
        'UNKNOWN_OUTCOME',
        `No answer within ${deadlineMs} ms (tried ${names}). The message may or may not be committed. It is safe to send the same signed message again.`,
        options,
      )
    }
    if (cause === undefined || cause.code === 'UNREACHABLE') {
      return new CountersignError(
        'UNREACHABLE',
        `No node answered at ${names === '' ? 'any address' : names}.`,
        options,
      )
    }
    if (cause.code === 'CERTIFICATE_MISFIT') {
      return new CountersignError(cause.code, `${cause.message} (Tried ${names}.)`, options)
    }
    return new CountersignError(
      cause.code,
      `${cause.message} (Gave up after ${deadlineMs} ms; tried ${names}.)`,
      options,
    )
  }
}

/**
 * Runs a call under a request id, in a span if tracing is on. Errors carry the id, so that the nodes' logs can be
 * searched for it. `run` receives the `traceparent` header to send.
 */
export async function traced<Result>(
  {
    name,
    requestId,
    tracing,
  }: {
    readonly name: string
    readonly requestId: string
    readonly tracing: ClientTracing | undefined
  },
  run: (traceparent: string) => Promise<Result>,
): Promise<Result> {
  const span = tracing?.began({ side: 'client', name, requestId }) ?? null
  try {
    const result = await run(span?.traceparent ?? unrecorded(requestId))
    span?.end()
    return result
  } catch (thrown) {
    const error = CountersignError.from(thrown)
    span?.end(error.code)
    throw withRequestId(error, requestId)
  }
}

/** Builds a `traceparent` header without tracing. The format requires a span id, which is never recorded. */
function unrecorded(requestId: string): string {
  return writeTraceparent({ traceId: requestId, spanId: requestId.slice(16), isSampled: false })
}

export function withRequestId(error: CountersignError, requestId: string): CountersignError {
  if ('requestId' in error.details) return error
  const details = { ...error.details, requestId }
  return new CountersignError(error.code, error.message, { details, cause: error.cause ?? error })
}
