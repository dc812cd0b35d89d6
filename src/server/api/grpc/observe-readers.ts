/** Tells from their calls which verifying readers cannot follow. */
import type { ServerUnaryCall } from '@grpc/grpc-js'
import { documentIn } from '../../../core/approval/index.js'
import { definedFields } from '../../../base/defined-fields.js'
import type { CountersignError } from '../../../base/errors.js'
import { isReceiptRestricted } from '../../../base/refusals/read-texts.js'
import type { PresentState } from '../../node/ports/index.js'
import type { ReaderFinding } from '../../../domain/queries/index.js'
import type { ReaderIdentity } from '../access/index.js'
import { addressOf, type ServiceContext } from './handlers.js'
import type { StreamRequest, WatchObserver } from './watches.js'

type Call = Pick<ServerUnaryCall<Buffer, Buffer>, 'metadata' | 'getPeer'>
type Who = Omit<ReaderFinding, 'kind'>

export interface ReaderContext extends ServiceContext {
  readonly reader: ReaderIdentity
}

/** A stream may break once or twice at the same place by chance. */
const attemptsOfStuck = 3

export function callerOf({ reader }: ReaderContext, peer: string): Who {
  // A trial that cannot read is no fault of the running service.
  const person = reader.notCounted() === null && !reader.hasTrialKey ? reader.person : null
  return { host: addressOf(peer), ...(person !== null && { person, isFault: true }) }
}

/** A reader that cannot verify a change drops its watch, and asks for the same change again on the same connection. */
export function observeWatch(
  context: ReaderContext,
  call: Call,
  request: StreamRequest,
): WatchObserver {
  const { sightings } = context
  const { prefix, consumer, reader, afterRevision, everyStage, recheck = false } = request
  const peer = call.getPeer()
  const what = definedFields({ name: consumer, isEdge: everyStage })
  const who = { ...callerOf(context, peer), ...what }
  const attempt = sightings?.attempt(
    who,
    JSON.stringify([peer, prefix, consumer, reader?.unit, afterRevision]),
  )
  let wasOffered = false
  /** A reader that is told of a skip leaves, to ask another node about it. */
  let hasSkipped = false
  return {
    sent({ revision, restricted, more }) {
      hasSkipped ||= restricted !== undefined
      if (restricted === undefined) wasOffered ||= !more && !hasSkipped
      else if (recheck) sightings?.note({ ...who, kind: 'skipping', revision })
    },
    ended(error) {
      const isRefused = error?.code === 'UNPROVEN' || error?.code === 'COMPACTED'
      if (recheck || afterRevision === undefined || !(error ? isRefused : wasOffered)) return
      if ((attempt?.() ?? 0) < attemptsOfStuck) return
      const kind = error && isReceiptRestricted(error) ? 'restricted' : 'stuck'
      sightings?.note({ ...who, kind, revision: afterRevision })
    },
  }
}

/** It is never a fault, or the thief of a revoked key could still make the cluster's check fail. */
export function noteRefusedWatch(
  { callers, sightings }: Pick<ServiceContext, 'callers' | 'sightings'>,
  call: Pick<Call, 'metadata' | 'getPeer'>,
  { code }: CountersignError,
): void {
  if (sightings === undefined || code !== 'TOKEN_REFUSED') return
  const person = callers.signerOf(call.metadata.get('authorization').join())
  if (person === undefined) return
  const who = { person, host: addressOf(call.getPeer()) }
  if (sightings.attempt(who, `${who.host} ${person}`)() >= attemptsOfStuck)
    sightings.note({ ...who, kind: 'locked-out' })
}

/** A reader that starts asks for the receipts of its values, and asks once more if it is refused one. */
export function noteRefusedReceipt(
  context: ReaderContext,
  present: PresentState,
  peer: string,
  { code, details }: CountersignError,
): void {
  const { sightings } = context
  const { changeId } = details
  const isDenied = code === 'TOKEN_NEEDED' || code === 'NOT_A_READER'
  if (sightings === undefined || !isDenied || typeof changeId !== 'string') return
  const who = callerOf(context, peer)
  const { person = null } = who
  if (!present.filterFor(person).seesPartOf(changeId)) return
  if (sightings.attempt(who, `${peer} ${changeId}`)() < 2) return
  sightings.note({ ...who, kind: 'restricted', isFault: isService(present, who) })
}

/** A person's commands verify too, and their failure stops no service. */
export function isService(present: PresentState, { person }: Who): boolean {
  const entry = person === undefined ? undefined : present.get(`/sys/people/${person}`, 'tree')
  return documentIn('person', entry)?.kind === 'service'
}
