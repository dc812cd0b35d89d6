/**
 * Finds leaves of the cosigned tree, newest first, and verifies each against the root. The browser searches whole
 * bundles (the leaves of one tile) itself, because a node that did the search could omit leaves.
 */
import {
  concatenated,
  decodeLeaf,
  hashIn,
  isIncluded,
  leafHash,
  proveInclusion,
  tileAt,
  tileWidthMax,
  type LeafFields,
  type LeafType,
  type Tile,
  type TileContent,
} from '../../core/audit/index.js'
import { isSameBytes } from '../../base/bytes.js'
import { CountersignError } from '../../base/errors.js'
import { decodeCanonical, fromBase64, fromHex, type Json } from '../../core/signing/index.js'
import type { ServedLog } from './served-log.js'

export interface LeafQuery {
  readonly size: number
  /** The root hash in hex. */
  readonly root: string
  /** Only leaves before this index are searched. */
  readonly before: number
  readonly limit: number
  readonly filter: LeafFilter
  /** Leaves need a reader once a path is restricted. */
  readonly token?: string | null
}

/** An empty field matches everything, except that an empty `type` leaves out checkpoints and ticks. */
export interface LeafFilter {
  /** A change id or a prefix of one. */
  readonly change: string
  readonly person: string
  /** A leaf type, or `all`. */
  readonly type: string
}

const housekeeping: readonly LeafType[] = ['checkpoint', 'tick', 'root']

export interface FoundLeaf {
  readonly index: number
  /** `altered`: its content does not match its hash in the log. `unproven`: the hashes do not lead to the root. */
  readonly proof: 'included' | 'altered' | 'unproven'
  /** Null if the leaf cannot be decoded. */
  readonly fields: LeafFields | null
  /** The signed command, if the leaf carries one. */
  readonly command: Json | null
}

export interface FoundLeaves {
  readonly leaves: readonly FoundLeaf[]
  /** The `before` of the next request. Null at the start of the log, or at the first leaf of the requested change. */
  readonly next: number | null
  /** The first leaf that the cluster still keeps, if the search ran into deleted leaves. Otherwise 0. */
  readonly keptFrom: number
}

/** Limits one request to a few thousand leaves, or a few megabytes. */
const bundlesMax = 16

export async function findLeaves(log: ServedLog, query: LeafQuery): Promise<FoundLeaves> {
  const { limit, filter } = query
  const size = BigInt(query.size)
  const leaves: FoundLeaf[] = []
  let before = Math.min(query.before, query.size)
  for (let bundles = 0; before > 0 && bundles < bundlesMax; bundles++) {
    const tile = tileAt(0, BigInt(Math.floor((before - 1) / tileWidthMax)), size)
    if (tile === null) break
    const first = Number(tile.index) * tileWidthMax
    const bundle = await provenBundle(log, query, tile).catch((thrown: unknown) => {
      const keptFrom = keptFromIn(thrown)
      if (keptFrom === 0) throw thrown
      return keptFrom
    })
    if (typeof bundle === 'number') return { leaves, next: null, keptFrom: bundle }
    const { entries, proofOf } = bundle
    for (let at = before - first - 1; at >= 0; at--) {
      const leaf = leafOf(entries[at] as Uint8Array, first + at, proofOf(at))
      // A leaf that fails verification is shown whatever the filter says.
      if (leaf.proof === 'included' && !isWanted(leaf, filter)) continue
      leaves.push(leaf)
      if (isFirstOf(leaf, filter)) return { leaves, next: null, keptFrom: 0 }
      if (leaves.length === limit) return { leaves, next: below(leaf.index), keptFrom: 0 }
    }
    before = first
  }
  return { leaves, next: below(before), keptFrom: 0 }
}

const below = (index: number): number | null => (index === 0 ? null : index)

interface ProvenBundle {
  readonly entries: readonly Uint8Array[]
  readonly proofOf: (at: number) => FoundLeaf['proof']
}

/** One proof verifies a whole bundle: the path from its first leaf to the root includes the hashes of all others. */
async function provenBundle(
  log: ServedLog,
  { size, root, token = null }: Pick<LeafQuery, 'size' | 'root' | 'token'>,
  tile: Tile,
  isSecond = false,
): Promise<ProvenBundle> {
  const entries = await log.bundle(tile, token)
  const hashes = entries.map(leafHash)
  const place = { index: tile.index * BigInt(tileWidthMax), size: BigInt(size) }
  const isProven = (first: Uint8Array, own?: TileContent): Promise<boolean> =>
    log.withHashes(
      place.size,
      (read) =>
        isIncluded({
          ...place,
          leafHash: first,
          root: fromHex(root) as Uint8Array,
          path: proveInclusion(place.index, place.size, read),
        }),
      own,
    )
  const isWhole = await isProven(hashes[0] as Uint8Array, { tile, bytes: concatenated(hashes) })
  if (isWhole) return { entries, proofOf: () => 'included' }
  if (!isSecond) {
    log.distrustCaches()
    return provenBundle(log, { size, root, token }, tile, true)
  }
  const served = await log.tile(tile)
  const others = (await isProven(hashIn(served, 0))) ? 'included' : 'unproven'
  const altered = hashes.map((hash, at) => !isSameBytes(hash, hashIn(served, at)))
  return { entries, proofOf: (at) => (altered[at] === true ? 'altered' : others) }
}

function leafOf(bytes: Uint8Array, index: number, proof: FoundLeaf['proof']): FoundLeaf {
  const decoded = decodeLeaf(bytes)
  const fields = decoded.kind === 'ok' ? decoded.value : null
  const { cmd } = fields?.body ?? {}
  const command = typeof cmd === 'string' ? decodeCanonical(fromBase64(cmd) ?? bytes) : null
  return { index, proof, fields, command: command?.kind === 'ok' ? command.value : null }
}

function isWanted({ fields }: FoundLeaf, { change, person, type }: LeafFilter): boolean {
  if (fields === null) return change === '' && person === '' && (type === '' || type === 'all')
  const isOfType = type === '' ? !housekeeping.includes(fields.type) : type === fields.type
  return (
    (type === 'all' || isOfType) &&
    (change === '' || changeIn(fields).startsWith(change)) &&
    (person === '' || peopleIn(fields).includes(person))
  )
}

/** The leaves of a change are numbered from 1, so the search can stop at that one. */
function isFirstOf({ fields }: FoundLeaf, { change }: LeafFilter): boolean {
  return (
    change !== '' && fields?.subj.startsWith(`change/${change}`) === true && fields.subjSeq === 1
  )
}

export function changeIn({ subj, body }: LeafFields): string {
  if (subj.startsWith('change/')) return subj.slice('change/'.length)
  return typeof body['changeId'] === 'string' ? body['changeId'] : ''
}

function peopleIn({ actor, body }: LeafFields): readonly Json[] {
  const { person = '', by = [], counted = [] } = body as Readonly<Record<string, Json | undefined>>
  const approvals = Array.isArray(counted) ? (counted as readonly { person?: Json }[]) : []
  return [
    actor,
    person,
    ...(Array.isArray(by) ? (by as readonly Json[]) : [by]),
    ...approvals.map((approval) => approval.person ?? ''),
  ]
}

function keptFromIn(thrown: unknown): number {
  const from = thrown instanceof CountersignError ? thrown.details['entriesFrom'] : undefined
  return typeof from === 'number' ? from : 0
}
