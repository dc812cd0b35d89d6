/**
 * Log time (docs/reference/approval-model.md#log-time) advances only with a Tick: an entry with stamps (signed clock readings) of
 * exactly a majority of the voters. The smallest wins, so f dishonest nodes of 2f+1 cannot push time past an honest
 * clock. A stamp names the log index at which it was made, so it cannot be saved for later.
 */
import { decodeBody } from '../approval/bodies/decode-body.js'
import { isOpen } from '../approval/change-state.js'
import type { GenesisNode } from '../approval/documents/types.js'
import { later } from '../approval/forms/duration.js'
import type { Ms, StampBody } from '../approval/types.js'
import { caches } from '../../base/caches.js'
import { refusal, type Refusal } from '../../base/errors.js'
import { machineText } from '../../base/refusals/machine-texts.js'
import { verifyEnvelope, type Envelope } from '../signing/envelope.js'
import { compareCodeUnits } from '../signing/json.js'
import { decodePublicKey, type Verify } from '../signing/verify.js'
import { findAboutToEnd, activateReady } from './activation.js'
import { notAfterAheadMs, type ApplyContext, type ClusterConstants } from './apply-context.js'
import { isRollingOut } from './state/change-index.js'
import { endReviews } from './emergency.js'
import { deadlineOf } from './guard.js'
import { votersOf } from '../approval/documents/node.js'
import { startUse, transition, withOpenDeadline } from './lifecycle.js'
import type { ChangeRow } from './state/records.js'
import { beginDueStages, startStageTime } from './stages/next-stage.js'
import { drawFromStamps } from './stages/seed.js'
import { refuse, type Refused } from './refused.js'
import type { State } from './state/state.js'
import { endDue, findEnding } from './temporary/end.js'

type StampVerdict = { readonly kind: 'ok'; readonly ms: Ms } | Refused

/** Verifies the stamps of a Tick, and returns the new log time. */
export function checkStamps(
  constants: ClusterConstants,
  state: State,
  stamps: readonly Envelope[],
  verify: Verify,
): StampVerdict {
  const nodeMajority = Math.floor(votersOf(state.governance.nodes()).length / 2) + 1
  if (stamps.length !== nodeMajority) {
    return invalid(
      `A Tick carries stamps of exactly ${nodeMajority} voters, not of ${stamps.length}.`,
    )
  }
  const seen = new Set<string>()
  let smallest = Number.MAX_SAFE_INTEGER
  for (const envelope of stamps) {
    const stamp = checkStamp(constants, state, envelope, verify)
    if (stamp.kind === 'refused') return stamp
    if (seen.has(stamp.node)) return invalid(`Two stamps are of the node ${stamp.node}.`)
    seen.add(stamp.node)
    smallest = Math.min(smallest, stamp.ms)
  }
  if (smallest <= state.logTime) {
    return invalid('The smallest stamp does not exceed log time.', {
      smallest,
      logTime: state.logTime,
    })
  }
  return { kind: 'ok', ms: smallest }
}

/** Starts waiting timers, expires changes, begins due stages, ends temporary changes and reviews, and then activates changes. */
export function advance(context: ApplyContext, ms: Ms, stamps: readonly Envelope[]): void {
  const { state } = context
  const previous = state.logTime
  state.setMeta({ logTime: ms, lastTickIndex: context.index })
  context.events.push({ kind: 'timeAdvanced', ms })
  for (const id of state.seenIndex.expired(previous, ms)) state.seen.delete(id)
  startTimers(context)
  expire(context)
  drawFromStamps(context, stamps)
  beginDueStages(context, new Set([...findAboutToEnd(context), ...findEnding(context)]))
  endDue(context)
  endReviews(context)
  activateReady(context, state.changeIndex.approved, 'tick')
}

type Stamp = { readonly kind: 'ok'; readonly node: string; readonly ms: Ms } | Refused

function checkStamp(
  constants: ClusterConstants,
  state: State,
  envelope: Envelope,
  verify: Verify,
): Stamp {
  const decoded = decodeBody(envelope, state.governance.featureLevel)
  if (decoded.kind === 'refused') return decoded
  if (decoded.signed.word !== 'stamp') {
    return refuse(refusal('BAD_TYPE', 'A Tick carries stamps only.'))
  }
  const stamp = decoded.signed.body
  if (stamp.clusterId !== constants.clusterId) {
    const message = `A stamp was signed for cluster ${stamp.clusterId}.`
    return refuse(refusal('WRONG_CLUSTER', message))
  }
  const node = state.governance.node(stamp.node)
  if (node?.role !== 'voter') return invalid(`A stamp is of ${stamp.node}, which is no voter.`)
  const publicKey = stampingKey(node, stamp)
  if (publicKey === undefined) return invalid(`A stamp of ${stamp.node} names another key.`)
  if (!isSignedBy(envelope, publicKey, verify)) {
    return refuse(refusal('BAD_SIGNATURE', `The stamp of ${stamp.node} does not verify.`))
  }
  return refuseStale(state, stamp) ?? { kind: 'ok', node: stamp.node, ms: stamp.ms }
}

/** The leader verifies the same object twice: before it appends the Tick, and when it applies it. */
const verified = caches.byObject<
  Envelope,
  { readonly publicKey: Uint8Array; readonly verify: Verify }
>()

function isSignedBy(stamp: Envelope, publicKey: Uint8Array, verify: Verify): boolean {
  const known = verified.get(stamp)
  if (known?.publicKey === publicKey && known.verify === verify) return true
  if (!verifyEnvelope(stamp, publicKey, verify)) return false
  verified.set(stamp, { publicKey, verify })
  return true
}

function refuseStale(state: State, stamp: StampBody): Refused | null {
  if (stamp.lastIndex < state.stored.lastTickIndex) {
    return invalid(`The stamp of ${stamp.node} was made before the previous Tick.`, {
      lastIndex: stamp.lastIndex,
      lastTickIndex: state.stored.lastTickIndex,
    })
  }
  if (stamp.notAfter < state.logTime || stamp.notAfter > stamp.ms + notAfterAheadMs) {
    return invalid(`The stamp of ${stamp.node} has a \`notAfter\` out of range.`)
  }
  return null
}

/** Caches decoded keys. Documents are immutable, and validating a curve point costs as much as a signature. */
const decodeNodeKey = caches.memoize((node: GenesisNode) => decodePublicKey(node.nodeKey))

function stampingKey(node: GenesisNode, stamp: StampBody): Uint8Array | undefined {
  const decoded = decodeNodeKey(node)
  return decoded.kind === 'ok' && decoded.keyId === stamp.keyId ? decoded.publicKey : undefined
}

/** Starts the timers that waited for a Tick: cool-offs, deadlines, delays, bakes, reviews and ends. */
function startTimers(context: ApplyContext): void {
  const { state, constants } = context
  const now = state.logTime
  for (const keyId of [...state.governance.waitingKeys].sort(compareCodeUnits)) {
    const key = state.keys.get(keyId)
    if (key !== undefined) state.keys.put(keyId, { ...key, registeredAt: now })
  }
  for (const changeId of [...state.changeIndex.waiting].sort(compareCodeUnits)) {
    let change = state.changes.get(changeId)
    if (change === undefined) continue
    if (!isOpen(change)) {
      const { end } = change
      if (end !== undefined) change = { ...change, end: { until: later(now, end.forMs), ...end } }
      if (isRollingOut(change)) {
        state.changes.put(changeId, startStageTime(context, change))
        continue
      }
      const { bake, review } = change
      state.changes.put(changeId, {
        ...change,
        ...(bake && { bake: { until: later(now, bake.forMs), ...bake } }),
        ...(review && { review: { until: later(now, review.withinMs), ...review } }),
      })
      continue
    }
    if (change.openFrom === undefined) {
      const lifeDeadline = change.lifeDeadline ?? later(now, constants.lifeMaxMs)
      change = withOpenDeadline(context, { ...change, openFrom: now, lifeDeadline })
      state.changes.put(changeId, change)
    }
    if (change.state === 'APPROVED' && change.useFrom === undefined) startUse(context, change)
  }
}

function expire(context: ApplyContext): void {
  const { state } = context
  const due: ChangeRow[] = []
  for (const changeId of state.changeIndex.open) {
    const change = state.changes.get(changeId)
    const deadline = change === undefined ? undefined : deadlineOf(change)
    if (change !== undefined && deadline !== undefined && deadline <= state.logTime) {
      due.push(change)
    }
  }
  due.sort((a, b) => compareCodeUnits(a.changeId, b.changeId))
  for (const change of due) {
    transition(context, change, 'EXPIRED', {
      reason: refusal('EXPIRED', expiryText(change), {
        deadline: deadlineOf(change),
        logTime: state.logTime,
      }),
    })
  }
}

function expiryText(change: ChangeRow): string {
  if (change.lifeDeadline === deadlineOf(change)) return machineText.lifeExpired
  if (change.kind === 'emergency') return 'The deadline `ttl` has passed.'
  return change.state === 'APPROVED' ? machineText.useExpired : machineText.openExpired
}

function invalid(message: string, details?: Refusal['details']): Refused {
  return refuse(refusal('BODY_INVALID', message, details))
}
