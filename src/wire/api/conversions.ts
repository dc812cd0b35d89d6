/** What a .proto file cannot say about a field. scripts/build/messages/shapes.js says which field passes through which. */
import { isErrorCode } from '../../base/error-table.js'
import type { ChangeState } from '../../core/approval/index.js'
import { asJson, decodeCanonical, encodeCanonical } from '../../core/signing/index.js'
import {
  changeSummaryStateWords,
  type EntryContent,
  type EntryRange,
  type LeafRange,
  type PreviewedTransition,
  type ProvedLeaf,
  type Stage,
  type StateCount,
  type StragglerCount,
} from '../generated/messages.js'
import { malformed } from '../protobuf.js'
import type {
  AutopilotDocument,
  ChangeCounts,
  Counts,
  ErrorCode,
  HoldingAnswer,
  Json,
  LiveContent,
  LogIndex,
  PreviewEvents,
  PreviewResult,
  Refusal,
  RolloutPlan,
  Rules,
  StandingDocument,
  Term,
} from './types.js'

export { envelopeFromWire, envelopeToWire } from '../protobuf.js'
export {
  descriptionFromWire,
  descriptionToWire,
  entryFromWire,
  entryToWire,
  messageFromWire,
  messageToWire,
} from '../raft-codec.js'
export { refusalFromWire, refusalToWire } from './refusals.js'

// ---- JSON -------------------------------------------------------------------------------------

export function json(bytes: Uint8Array): Json {
  const decoded = decodeCanonical(bytes)
  if (decoded.kind === 'ok') return decoded.value
  throw malformed(`A field is not canonical JSON: ${decoded.refusal.message}`)
}

export const jsonBytes = (value: Json | Rules | StandingDocument | AutopilotDocument): Uint8Array =>
  encodeCanonical(asJson(value))

/** The rules as the node sent them. A signer recomputes their digest. */
export function rules(bytes: Uint8Array): Rules {
  const list: unknown = json(bytes)
  if (Array.isArray(list) && list.every(isEffectiveRule)) return list
  throw malformed('The rules are not a list of rules with their policies')
}

function isEffectiveRule(value: unknown): value is Rules[number] {
  if (typeof value !== 'object' || value === null) return false
  const { policy, rule } = value as { policy?: unknown; rule?: unknown }
  return typeof policy === 'string' && typeof rule === 'object' && rule !== null
}

/** The client checks its form. */
export const standingDocument = (bytes: Uint8Array): StandingDocument =>
  json(bytes) as unknown as StandingDocument

/** The document was validated before it came into force. */
export const autopilotDocument = (bytes: Uint8Array): AutopilotDocument =>
  json(bytes) as unknown as AutopilotDocument

export const risk = (bytes: Uint8Array): Json | null => (bytes.length > 0 ? json(bytes) : null)

export const riskBytes = (report: Json | null): Uint8Array | null =>
  report === null ? null : encodeCanonical(report)

// ---- values and changes -----------------------------------------------------------------------

export function liveContent(content: EntryContent): LiveContent {
  if (content.kind === 'deleted') throw malformed('The content of a path that exists is deleted')
  return content
}

export function isChangeState(word: string): word is ChangeState {
  return changeSummaryStateWords.some((state) => state === word)
}

/** As in a refusal, a code of a later version reads as INTERNAL. */
export const errorCode = (code: string): ErrorCode => (isErrorCode(code) ? code : 'INTERNAL')

/** A stage has either labels or a share. */
export const rolloutPlan = (stages: readonly Stage[]): RolloutPlan =>
  stages.map(({ share, labels, bake }) => (labels.length > 0 ? { labels, bake } : { share, bake }))

export const previewResult = (refusal: Refusal | null): PreviewResult =>
  refusal === null ? { kind: 'accepted' } : { kind: 'refused', refusal }

export const previewRefusal = (result: PreviewResult): Refusal | null =>
  result.kind === 'refused' ? result.refusal : null

/** A code of a later version is left out. */
export const events = (list: readonly PreviewedTransition[]): PreviewEvents =>
  list.map(({ code = '', message, ...transition }) => ({
    kind: 'stateChanged',
    ...transition,
    ...(isErrorCode(code) && { code }),
    ...(message !== undefined && { message }),
  }))

/** No other event is sent. */
export const transitions = (list: PreviewEvents): readonly PreviewedTransition[] =>
  list.filter((event) => event.kind === 'stateChanged')

// ---- counts -----------------------------------------------------------------------------------

type Count<State> = Omit<StragglerCount, 'state'> & { readonly state: State }

export function countsByState<State extends string>(list: readonly Count<State>[]): Counts<State> {
  const counts: Partial<Record<State, number>> = {}
  for (const { state, units } of list) counts[state] = units
  return counts
}

export const stateCounts = (counts: Counts<string>): readonly Count<string>[] =>
  Object.entries(counts).map(([state, units = 0]) => ({ state, units }))

/** States that this build does not know are skipped. The counts are only for display. */
export function changesByState(list: readonly StateCount[]): ChangeCounts {
  const counts: Partial<Record<ChangeState, number>> = {}
  for (const { state, count } of list) if (isChangeState(state)) counts[state] = count
  return counts
}

export const changeCounts = (counts: ChangeCounts): readonly StateCount[] =>
  Object.entries(counts).map(([state, count]) => ({ state, count }))

// ---- between nodes ----------------------------------------------------------------------------

/** This folder may import only types from raft/, so the brands are applied by a cast. */
export const asLogIndex = (index: number): LogIndex => index as LogIndex

export function asTerm(term: number): Term
export function asTerm(term: number | null): Term | null
export function asTerm(term: number | null): Term | null {
  return term as Term | null
}

export function entryRange(range: EntryRange): EntryRange {
  if (range.from >= 1 && range.to >= range.from) return range
  throw malformed('The range of entries is not valid')
}

export function leafRange(range: LeafRange): LeafRange {
  if (range.from < range.size) return range
  throw malformed('The range of leaves is not valid')
}

/** In the order of their numbers on the wire, which begin at 1. */
const holdings: readonly HoldingAnswer[] = ['held', 'never', 'unknown']

export function holdingAnswer(number: number): HoldingAnswer {
  const found = holdings[number - 1]
  if (found === undefined) throw malformed('The answer is none of held, never, unknown')
  return found
}

export const holdingNumber = (answer: HoldingAnswer): number => holdings.indexOf(answer) + 1

/** SHA-256. */
const hashBytes = 32
/** The width of a full tile (C2SP tlog-tiles). */
const tileWidthMax = 256

export function hashPath(hashes: readonly Uint8Array[]): readonly Uint8Array[] {
  if (hashes.every(({ length }) => length === hashBytes)) return hashes
  throw malformed('The proof is not valid')
}

/** 1 to 256 concatenated hashes, as in a level-0 tile. */
export function tile(hashes: Uint8Array): Uint8Array {
  const width = hashes.length / hashBytes
  if (Number.isInteger(width) && width > 0 && width <= tileWidthMax) return hashes
  throw malformed('The leaf hashes are not valid')
}

/** A node that has not reached the tree sends none. */
export const lastLeaf = (leaf: ProvedLeaf | null): ProvedLeaf =>
  leaf ?? { bytes: new Uint8Array(), inclusion: [] }
