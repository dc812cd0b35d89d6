/** Codecs for fetch requests and answers between nodes. Decoders throw only MALFORMED_REQUEST, whatever the input. */
import type { ProvedLeaf, TreeEvidence } from '../audit/index.js'
import type { Entry, LogIndex, Term } from '../raft/index.js'
import { helloFromWire, type Hello } from './frame-codec.js'
import { fetchedPartBytesMax, hashPathMax } from './limits.js'
import {
  countersign,
  decodeBytes,
  encodeView,
  malformed,
  ownBytes,
  safeInteger,
} from './protobuf.js'
import {
  descriptionFromWire,
  descriptionToWire,
  entryFromWire,
  entryToWire,
  indexFromWire,
  termFromWire,
  type SnapshotDescription,
} from './raft-codec.js'

const { FetchRequest, FetchAnswer } = countersign.peer.v1
type WireRequest = countersign.peer.v1.FetchRequest.$Shape
type WireAnswer = countersign.peer.v1.FetchAnswer.$Shape

export type FetchQuery =
  /** A snapshot file from `offset` on. Index 0 means the newest. A repair sets `minIndex` to the oldest it can use. */
  | {
      readonly kind: 'snapshot'
      readonly index: number
      readonly offset: number
      readonly minIndex?: number
    }
  /** Durable entries, both ends included. */
  | { readonly kind: 'entries'; readonly from: LogIndex; readonly to: LogIndex }
  /** Asks whether the peer ever held an entry with this index and term. A null term matches any. */
  | { readonly kind: 'holding'; readonly index: LogIndex; readonly term: Term | null }
  /** Leaves of the audit log from `from` on, with proofs against the tree of `size` leaves. */
  | {
      readonly kind: 'leaves'
      readonly from: number
      readonly size: number
      /** Also send the leaves kept from pruned bundles, each after the hashes of its bundle. */
      readonly withKept?: true
    }
  /** Evidence for the audit tree with `size` leaves. */
  | { readonly kind: 'tree'; readonly size: number }

export type Holding = 'held' | 'never' | 'unknown'

export type FetchAnswer =
  | { readonly kind: 'hello'; readonly hello: Hello }
  | { readonly kind: 'snapshot'; readonly snapshot: SnapshotDescription }
  | { readonly kind: 'part'; readonly part: Uint8Array }
  | { readonly kind: 'entry'; readonly entry: Entry }
  | { readonly kind: 'holding'; readonly holding: Holding }
  | { readonly kind: 'leaf'; readonly leaf: FetchedLeaf }
  /** The hashes of the next leaves, which were pruned. They are concatenated as in a tile. */
  | { readonly kind: 'leafHashes'; readonly hashes: Uint8Array }
  /** A consistency proof from the leaves sent so far to the requested tree. */
  | { readonly kind: 'leavesProof'; readonly path: readonly Uint8Array[] }
  /** Null if the peer's audit log has not reached that size yet. */
  | { readonly kind: 'tree'; readonly tree: TreeEvidence | null }

const holdings = ['held', 'never', 'unknown'] as const

export function encodeFetchRequest(request: {
  readonly hello: Hello
  readonly wanted: FetchQuery
}): Uint8Array {
  const { hello, wanted } = request
  switch (wanted.kind) {
    case 'snapshot':
      return encodeView(FetchRequest, {
        hello,
        snapshot: { index: wanted.index, offset: wanted.offset, minIndex: wanted.minIndex ?? 0 },
      })
    case 'entries':
      return encodeView(FetchRequest, { hello, entries: { from: wanted.from, to: wanted.to } })
    case 'holding':
      return encodeView(FetchRequest, {
        hello,
        holding: { index: wanted.index, term: wanted.term ?? 0 },
      })
    case 'leaves':
      return encodeView(FetchRequest, {
        hello,
        leaves: { from: wanted.from, size: wanted.size, withKept: wanted.withKept === true },
      })
    case 'tree':
      return encodeView(FetchRequest, { hello, tree: { size: wanted.size } })
  }
}

export function decodeFetchRequest(bytes: Uint8Array): {
  readonly hello: Hello
  readonly wanted: FetchQuery
} {
  const wire: WireRequest = decodeBytes(FetchRequest, bytes, 'The request')
  if (!wire.hello) throw malformed('The request does not name its sender')
  return { hello: helloFromWire(wire.hello), wanted: queryFromWire(wire) }
}

function queryFromWire(wire: WireRequest): FetchQuery {
  switch (wire.wanted) {
    case 'snapshot': {
      const minIndex = safeInteger(wire.snapshot.minIndex, 'snapshot.min_index')
      return {
        kind: 'snapshot',
        index: safeInteger(wire.snapshot.index, 'snapshot.index'),
        offset: safeInteger(wire.snapshot.offset, 'snapshot.offset'),
        ...(minIndex > 0 && { minIndex }),
      }
    }
    case 'entries': {
      const from = indexFromWire(wire.entries.from, 'entries.from')
      const to = indexFromWire(wire.entries.to, 'entries.to')
      if (from < 1 || to < from) throw malformed('The range of entries is not valid')
      return { kind: 'entries', from, to }
    }
    case 'holding':
      return {
        kind: 'holding',
        index: indexFromWire(wire.holding.index, 'holding.index'),
        // No entry has term 0.
        term: termFromWire(wire.holding.term, 'holding.term') || null,
      }
    case 'leaves': {
      const from = safeInteger(wire.leaves.from, 'leaves.from')
      const size = safeInteger(wire.leaves.size, 'leaves.size')
      if (from >= size) throw malformed('The range of leaves is not valid')
      return {
        kind: 'leaves',
        from,
        size,
        ...(wire.leaves.withKept === true && { withKept: true }),
      }
    }
    case 'tree':
      return { kind: 'tree', size: safeInteger(wire.tree.size, 'tree.size') }
    case undefined:
      throw malformed('The request is of no known kind')
  }
}

export function encodeFetchAnswer(answer: FetchAnswer): Uint8Array {
  switch (answer.kind) {
    case 'hello':
      return encodeView(FetchAnswer, { hello: answer.hello })
    case 'snapshot':
      return encodeView(FetchAnswer, { snapshot: descriptionToWire(answer.snapshot) })
    case 'part':
      return encodeView(FetchAnswer, { part: answer.part })
    case 'entry':
      return encodeView(FetchAnswer, { entry: entryToWire(answer.entry) })
    case 'holding':
      return encodeView(FetchAnswer, { holding: holdings.indexOf(answer.holding) + 1 })
    case 'leaf': {
      const { bytes, parts } = answer.leaf
      return encodeView(FetchAnswer, { leaf: { leaf: bytes, parts: [...parts] } })
    }
    case 'leafHashes':
      return encodeView(FetchAnswer, { leafHashes: answer.hashes })
    case 'leavesProof':
      return encodeView(FetchAnswer, { leavesProof: { hashes: [...answer.path] } })
    case 'tree':
      return encodeView(FetchAnswer, { tree: treeToWire(answer.tree) })
  }
}

export function decodeFetchAnswer(bytes: Uint8Array): FetchAnswer {
  const wire: WireAnswer = decodeBytes(FetchAnswer, bytes, 'The answer')
  switch (wire.answer) {
    case 'hello':
      return { kind: 'hello', hello: helloFromWire(wire.hello) }
    case 'snapshot':
      return { kind: 'snapshot', snapshot: descriptionFromWire(wire.snapshot) }
    case 'part':
      if (wire.part.byteLength > fetchedPartBytesMax) throw malformed('The part is too long')
      return { kind: 'part', part: ownBytes(wire.part) }
    case 'entry':
      return { kind: 'entry', entry: entryFromWire(wire.entry) }
    case 'holding': {
      const holding = holdings[wire.holding - 1]
      if (holding === undefined) throw malformed('The answer is none of held, never, unknown')
      return { kind: 'holding', holding }
    }
    case 'leaf':
      return { kind: 'leaf', leaf: leafFromWire(wire.leaf) }
    case 'leafHashes':
      return { kind: 'leafHashes', hashes: tileFromWire(wire.leafHashes) }
    case 'leavesProof':
      return { kind: 'leavesProof', path: pathFromWire(wire.leavesProof.hashes) }
    case 'tree':
      return { kind: 'tree', tree: treeFromWire(wire.tree) }
    case undefined:
      throw malformed('The answer is of no known kind')
  }
}

type WireLeaf = countersign.peer.v1.AuditLeaf.$Shape
type WireLast = countersign.peer.v1.ProvedLeaf.$Shape
type WireTree = countersign.peer.v1.TreeEvidence.$Shape

/** SHA-256. */
const hashBytes = 32
/** The width of a full tile (C2SP tlog-tiles). */
const tileWidthMax = 256

/** A leaf of the audit log, as a peer fetches it. */
export interface FetchedLeaf {
  readonly bytes: Uint8Array
  /** The attachments of the command that made the leaf, which names them by digest. */
  readonly parts: readonly Uint8Array[]
}

function leafFromWire({ leaf, parts }: WireLeaf): FetchedLeaf {
  return { bytes: ownBytes(leaf), parts: (parts ?? []).map(ownBytes) }
}

function pathFromWire(hashes: readonly Uint8Array[] | null = []): readonly Uint8Array[] {
  if (hashes === null) return []
  if (hashes.length > hashPathMax || hashes.some((hash) => hash.length !== hashBytes)) {
    throw malformed('The proof is not valid')
  }
  return hashes.map(ownBytes)
}

/** Checks for 1 to 256 concatenated hashes, as in a level-0 tile. */
function tileFromWire(bytes: Uint8Array): Uint8Array {
  const width = bytes.length / hashBytes
  if (Number.isInteger(width) && width >= 1 && width <= tileWidthMax) return ownBytes(bytes)
  throw malformed('The leaf hashes are not valid')
}

function treeToWire(tree: TreeEvidence | null): WireTree {
  if (tree === null) return {}
  const { root, last, certified } = tree
  if (certified === null) return { root, last: lastToWire(last) }
  const { note: checkpoint, consistency } = certified
  return {
    root,
    last: lastToWire(last),
    certified: {
      checkpoint,
      consistency: [...consistency],
      last: lastToWire(certified.last),
    },
  }
}

function treeFromWire({ root, last, certified }: WireTree): TreeEvidence | null {
  if (!root?.length) return null
  return {
    root: ownBytes(root),
    last: lastFromWire(last),
    certified: certified
      ? {
          note: ownBytes(certified.checkpoint),
          last: lastFromWire(certified.last),
          consistency: pathFromWire(certified.consistency),
        }
      : null,
  }
}

function lastToWire({ bytes, inclusion }: ProvedLeaf): WireLast {
  return { leaf: bytes, inclusion: [...inclusion] }
}

function lastFromWire(wire: WireLast | null | undefined): ProvedLeaf {
  return { bytes: ownBytes(wire?.leaf), inclusion: pathFromWire(wire?.inclusion) }
}
