/** Codecs for fetch requests and answers between nodes. Decoders throw only MALFORMED_REQUEST, whatever the input. */
import {
  as,
  custom,
  flag,
  joined,
  list,
  message,
  named,
  oneOf,
  optional,
  orNull,
  present,
  request,
  uint64,
  type ValueOf,
} from './api/message.js'
import { fetchedPartBytesMax, hashPathMax } from './limits.js'
import { checked, hello, keptBytes, logIndex, sender, term, under } from './peer-fields.js'
import { countersign, decodeBytes, encodeView, malformed } from './protobuf.js'
import { descriptionFromWire, descriptionToWire, entryFromWire, entryToWire } from './raft-codec.js'

const peer = countersign.peer.v1

const snapshotBytes = message(
  () => peer.SnapshotBytes,
  {
    /** A repair sets it to the oldest that it can use. */
    minIndex: named('snapshot.min_index', optional(uint64)),
    /** 0 means the newest. */
    index: uint64,
    offset: uint64,
  },
  'snapshot',
)

const leafRange = message(
  () => peer.LeafRange,
  {
    from: uint64,
    size: uint64,
    /** Also send the leaves kept from pruned bundles, each after the hashes of its bundle. */
    withKept: optional(flag),
  },
  'leaves',
)

const query = oneOf(() => peer.FetchRequest, 'wanted', 'The request', {
  /** A snapshot file from `offset` on. */
  snapshot: snapshotBytes,
  /** Durable entries, both ends included. */
  entries: checked(
    message(() => peer.EntryRange, { from: logIndex, to: logIndex }, 'entries'),
    ({ from, to }) => from >= 1 && to >= from,
    () => 'The range of entries is not valid',
  ),
  /** Asks whether the peer ever held an entry with this index and term. A null term matches any: no entry has term 0. */
  holding: message(() => peer.Holding, { index: logIndex, term: orNull(term) }, 'holding'),
  /** Leaves of the audit log from `from` on, with proofs against the tree of `size` leaves. */
  leaves: checked(
    leafRange,
    ({ from, size }) => from < size,
    () => 'The range of leaves is not valid',
  ),
  /** Evidence for the audit tree with `size` leaves. */
  tree: message(() => peer.TreeQuestion, { size: uint64 }, 'tree'),
  /** The settings that a new member takes over. */
  settings: message(() => peer.SettingsQuestion, { signature: keptBytes }, 'settings'),
})

export type FetchQuery = ValueOf<typeof query>

export const { encode: encodeFetchRequest, decode: decodeFetchRequest } = request(
  () => peer.FetchRequest,
  { hello: sender('The request'), wanted: joined(query) },
)

const holdings = ['held', 'never', 'unknown'] as const
export type Holding = (typeof holdings)[number]

const holding = custom<Holding, number>(
  (value) => holdings.indexOf(value) + 1,
  (wire) => {
    const found = holdings[(wire ?? 0) - 1]
    if (found === undefined) throw malformed('The answer is none of held, never, unknown')
    return found
  },
)

const leaf = message(() => peer.AuditLeaf, {
  leaf: as('bytes', keptBytes),
  /** The attachments of the command that made the leaf, which names them by digest. */
  parts: list(keptBytes),
})

/** A leaf of the audit log, as a peer fetches it. */
export type FetchedLeaf = ValueOf<typeof leaf>

/** SHA-256. */
const hashBytes = 32
/** The width of a full tile (C2SP tlog-tiles). */
const tileWidthMax = 256

const hashPath = checked(
  list(keptBytes),
  (hashes) => hashes.length <= hashPathMax && hashes.every(({ length }) => length === hashBytes),
  () => 'The proof is not valid',
)

/** 1 to 256 concatenated hashes, as in a level-0 tile. */
const tile = checked(
  keptBytes,
  ({ length }) => length > 0 && length % hashBytes === 0 && length <= tileWidthMax * hashBytes,
  () => 'The leaf hashes are not valid',
)

const provedLeaf = message(() => peer.ProvedLeaf, {
  leaf: as('bytes', keptBytes),
  inclusion: hashPath,
})
const lastLeaf = custom(provedLeaf.toWire, (wire, name) => provedLeaf.fromWire(wire ?? {}, name))

const certifiedTree = message(() => peer.CertifiedTree, {
  checkpoint: as('note', keptBytes),
  last: lastLeaf,
  consistency: hashPath,
})

const evidence = message(() => peer.TreeEvidence, {
  root: keptBytes,
  last: lastLeaf,
  certified: orNull(certifiedTree),
})

const evidenceIfReached = custom(
  (tree: ValueOf<typeof evidence> | null) => (tree === null ? {} : evidence.toWire(tree)),
  (wire, name) => (wire?.root?.length ? evidence.fromWire(wire, name) : null),
)

const snapshot = custom(descriptionToWire, (wire, name) => descriptionFromWire(present(wire, name)))
const entry = custom(entryToWire, (wire, name) => entryFromWire(present(wire, name)))
const part = checked(
  keptBytes,
  ({ length }) => length <= fetchedPartBytesMax,
  () => 'The part is too long',
)

const fetched = oneOf(() => peer.FetchAnswer, 'answer', 'The answer', {
  hello: under('hello', hello),
  snapshot: under('snapshot', snapshot),
  part: under('part', part),
  entry: under('entry', entry),
  holding: under('holding', holding),
  leaf: under('leaf', leaf),
  /** The hashes of the next leaves, which were pruned. */
  leafHashes: under('hashes', tile),
  /** A consistency proof from the leaves sent so far to the requested tree. */
  leavesProof: message(() => peer.HashPath, { hashes: as('path', hashPath) }),
  /** Null if the peer's audit log has not reached that size yet. */
  tree: under('tree', evidenceIfReached),
})

export type FetchAnswer = ValueOf<typeof fetched>

export function encodeFetchAnswer(value: FetchAnswer): Uint8Array {
  return encodeView(peer.FetchAnswer, fetched.toWire(value))
}

export function decodeFetchAnswer(bytes: Uint8Array): FetchAnswer {
  return fetched.fromWire(decodeBytes(peer.FetchAnswer, bytes, 'The answer'), 'The answer')
}
