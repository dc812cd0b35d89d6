/**
 * Replays the audit log from its leaves on a fresh state machine. Every signature, policy and root is checked again,
 * and each leaf must come out exactly as logged. Entries without an effect have no leaf and are skipped. If they
 * advanced log time (Ticks), the new time is taken from the next leaf.
 */
import {
  decodeLeaf,
  GrowingTree,
  listPartDigests,
  type LeafFields,
} from '../../../core/audit/index.js'
import { isSameBytes } from '../../../base/bytes.js'
import { invariant } from '../../../base/invariant.js'
import {
  envelopeFromJson,
  fromBase64,
  toHex,
  type Envelope,
  type Json,
  type Verify,
} from '../../../core/signing/index.js'
import type { Command } from '../../../core/state-machine/commands.js'
import type { ChangeView } from '../views.js'
import type { Leaf } from '../../../core/state-machine/audit/leaves.js'

interface ReplayTarget {
  readonly logTime: number
  readonly reads: { change(changeId: string): Pick<ChangeView, 'explanation'> | undefined }
  status(): { readonly appliedIndex: number }
  apply(
    committed: { readonly index: number; readonly term: number; readonly command: Command },
    verify: Verify,
  ): { readonly leaves: readonly Leaf[] }
  elapse(index: number, ms: number): { readonly leaves: readonly Leaf[] }
}

export type Replayed =
  /** The machine produced the same leaf, or the entry has more leaves to come. */
  | { readonly kind: 'fits' }
  /** The machine produced something else: the log breaks its rules here. Nothing after it can be checked. */
  | ({ readonly kind: 'differs' } & ReplayDifference)
  /** A detached part that the leaf names is not available. Nothing after it can be checked. */
  | UncheckedEntry

export interface UncheckedEntry {
  readonly kind: 'unchecked'
  readonly index: number
  readonly why: string
  /** All leaves of the entry. The first is the one at `index`. */
  readonly entry: readonly Uint8Array[]
}

interface ReplayOptions {
  readonly machine: ReplayTarget
  readonly verify: Verify
  /** The leaves that the machine produced when it was created. */
  readonly made: readonly Leaf[]
  /** The tree of the earlier leaves, for a replay that starts in the middle of a log. */
  readonly tree?: GrowingTree | undefined
  /** Looks up a detached part by digest. Returns undefined if it is no longer kept. */
  readonly part: (digest: string) => Uint8Array | undefined
}

export class EntryReplay {
  /** The tree of all leaves taken so far. */
  readonly tree: GrowingTree
  readonly #options: ReplayOptions
  /** The leaves of the entry that is still incomplete. */
  #open: ReadLeaf[] = []

  constructor(options: ReplayOptions) {
    this.#options = options
    this.tree = options.tree ?? new GrowingTree()
  }

  /** True if all leaves of the last entry have been taken. */
  get isWhole(): boolean {
    return this.#open.length === 0
  }

  /** Takes the next leaf in log order. The replay is over once the result is not `fits`. */
  take(bytes: Uint8Array): Replayed {
    const index = Number(this.tree.size)
    this.tree.append(bytes)
    const decoded = decodeLeaf(bytes)
    if (decoded.kind === 'refused') return differs(index, `it is not a valid leaf: ${decoded.why}`)
    const leaf = { index, bytes, fields: decoded.value }
    const { made } = this.#options
    if (index < made.length) return compare([leaf], made.slice(index, index + 1))
    const outOfPlace = this.#whyOutOfPlace(leaf)
    if (outOfPlace !== null) return differs(index, outOfPlace)
    this.#open.push(leaf)
    if (this.#open.length < leaf.fields.n) return fits
    const entry = this.#open
    this.#open = []
    return this.#replay(entry)
  }

  #whyOutOfPlace({ fields }: ReadLeaf): string | null {
    const { k, n, ri } = fields
    const [first] = this.#open
    if (first !== undefined && first.fields.ri !== ri) {
      return `the entry ${first.fields.ri} before it has ${first.fields.n} leaves, and some are missing`
    }
    if (k === this.#open.length) return null
    return `it is leaf ${k} (from 0) of the ${n} of its entry, and earlier ones are missing`
  }

  #replay(entry: readonly ReadLeaf[]): Replayed {
    const [first] = entry
    invariant(first !== undefined, 'An entry without a leaf is replayed.')
    const { machine, verify, part } = this.#options
    const { ri: index, rt: term } = first.fields
    const found = commandInLeaf(first.fields, part)
    if (found.kind === 'none') return differs(first.index, found.why)
    if (found.kind === 'missing') {
      const why = `the detached part ${found.digest} is not available`
      return { kind: 'unchecked', index: first.index, why, entry: entry.map(({ bytes }) => bytes) }
    }
    const passed = this.#pass(first)
    if (passed.kind !== 'fits') return passed
    const { leaves } = machine.apply({ index, term, command: found.command }, verify)
    const replayed = compare(entry, leaves)
    if (replayed.kind === 'differs') return this.#withReason(replayed, entry)
    return first.fields.type === 'checkpoint' ? this.#certified(first) : replayed
  }

  /** Skips the entries without a leaf between the previous entry and this one. */
  #pass({ index, fields }: ReadLeaf): Replayed {
    const { machine } = this.#options
    const { ri, ts, type } = fields
    const { appliedIndex } = machine.status()
    if (ri <= appliedIndex) return differs(index, `its entry ${ri} has appeared before`)
    // A Tick sets log time itself when it is applied.
    const ms = type === 'tick' ? machine.logTime : ts
    if (ri === appliedIndex + 1) {
      return machine.logTime === ms ? fits : differs(index, 'log time moved without an entry')
    }
    if (ms < machine.logTime) return differs(index, 'log time went back')
    if (machine.elapse(ri - 1, ms).leaves.length === 0) return fits
    return differs(index, 'a leaf is missing for something that was due before it')
  }

  /** Compares a checkpoint's root with the replayed tree, because apply checks only the signatures. */
  #certified({ index, fields }: ReadLeaf): Replayed {
    const size = Number(fields.body['size'])
    const own = this.tree.rootAt(BigInt(size))
    if (own !== null && toHex(own) === fields.body['root']) return fits
    return differs(index, `the nodes have certified a different tree of ${size} leaves`)
  }

  /** Adds the reasons why the rules block a change that the log shows as approved or active. */
  #withReason(
    replayed: Extract<Replayed, { kind: 'differs' }>,
    entry: readonly ReadLeaf[],
  ): Extract<Replayed, { kind: 'differs' }> {
    const leaf = entry.find(({ index }) => index === replayed.index)
    const { type, subj, body } = leaf?.fields ?? {}
    if (type !== 'activated' && body?.['to'] !== 'APPROVED') return replayed
    const change = this.#options.machine.reads.change(subj?.slice('change/'.length) ?? '')
    const reasons = change?.explanation.blocked.map(({ message }) => message) ?? []
    return reasons.length === 0
      ? replayed
      : { ...replayed, why: `${replayed.why}. ${reasons.join(' ')}` }
  }
}

const fits: Replayed = { kind: 'fits' }

function compare(logged: readonly ReadLeaf[], made: readonly Leaf[]): Replayed {
  const difference = differenceIn(logged, made)
  return difference === null ? fits : { kind: 'differs', ...difference }
}

function differs(index: number, why: string): Extract<Replayed, { kind: 'differs' }> {
  return { kind: 'differs', index, why }
}

export interface ReadLeaf {
  readonly index: number
  readonly bytes: Uint8Array
  readonly fields: LeafFields
}

export interface ReplayDifference {
  /** The index of the leaf that breaks the rules. */
  readonly index: number
  /** The reason, as a clause to embed in a sentence. */
  readonly why: string
  /** The value in the log (`stands`) and the value that the replay gives (`judged`). */
  readonly stands?: Json
  readonly judged?: Json
}

/** Compares the logged leaves of one entry with the replayed ones. Returns null if they are equal. */
export function differenceIn(
  logged: readonly ReadLeaf[],
  made: readonly Leaf[],
): ReplayDifference | null {
  const isAllSame =
    logged.length === made.length &&
    logged.every(({ bytes }, at) => isSameBytes(bytes, made[at]?.bytes))
  if (isAllSame) return null
  const replayed = made.map(({ bytes }) => fieldsOf(bytes))
  return (
    otherEvent(logged, replayed) ??
    logged.map((leaf, at) => otherLeaf(leaf, made[at])).find((found) => found !== null) ??
    null
  )
}

/**
 * Finds a leaf with a different type or subject. This is reported first, because all other differences follow from it.
 */
function otherEvent(
  logged: readonly ReadLeaf[],
  replayed: readonly LeafFields[],
): ReplayDifference | null {
  for (const [at, { index, fields }] of logged.entries()) {
    const made = replayed[at]
    if (made?.type === fields.type && made.subj === fields.subj) continue
    const instead = made === undefined ? 'nothing' : eventText(made)
    const why = `the log has ${eventText(fields)}, but the replay gives ${instead}`
    return { index, why, stands: fields.type, judged: made?.type ?? 'none' }
  }
  const [last] = logged.slice(-1)
  const left = replayed[logged.length]
  if (last === undefined || left === undefined) return null
  const why = `${eventText(left)} should follow in its entry, but is missing`
  return { index: last.index, why, stands: 'none', judged: left.type }
}

function eventText({ type, subj, body }: LeafFields): string {
  const { code, message } = body
  const isReasoned = typeof code === 'string' && typeof message === 'string'
  const reason = isReasoned ? ` (${code}: ${message})` : ''
  return `"${type}" of ${subj}${reason}`
}

const order = [
  ...(['origin', 'actor', 'ri', 'rt', 'k', 'n', 'ts', 'subjSeq', 'cmdHash'] as const),
  ...(['rulesDigest', 'sigs', 'body', 'post'] as const),
]

const words: Partial<Record<keyof LeafFields, string>> = {
  subjSeq: 'its number among the leaves of its subject',
  post: 'the state after it',
  body: 'its body',
}

function otherLeaf(
  { index, bytes, fields }: ReadLeaf,
  made: Leaf | undefined,
): ReplayDifference | null {
  if (made === undefined || isSameBytes(bytes, made.bytes)) return null
  const replayed = fieldsOf(made.bytes)
  const name = order.find((each) => text(fields[each]) !== text(replayed[each])) ?? 'v'
  const stands = fields[name] as Json
  const comes = replayed[name] as Json
  const why = `${words[name] ?? name} is ${short(stands)}, but the replay gives ${short(comes)}`
  return { index, why, stands, judged: comes }
}

function fieldsOf(made: Uint8Array): LeafFields {
  const decoded = decodeLeaf(made)
  invariant(decoded.kind === 'ok', 'The state machine makes leaves that can be decoded.')
  return decoded.value
}

const text = (value: unknown): string => (typeof value === 'string' ? value : JSON.stringify(value))

function short(value: unknown): string {
  const whole = text(value)
  return whole.length > 300 ? `${whole.slice(0, 300)}...` : whole
}

/** The command of an entry, recovered from its first leaf. */
type CommandInLeaf =
  | { readonly kind: 'command'; readonly command: Command }
  /** A detached part is not available. */
  | { readonly kind: 'missing'; readonly digest: string }
  /** The leaf holds no command. `why` is a clause to embed in a sentence. */
  | { readonly kind: 'none'; readonly why: string }

function commandInLeaf(
  fields: LeafFields,
  part: (digest: string) => Uint8Array | undefined,
): CommandInLeaf {
  const { body, type } = fields
  if (type === 'tick') {
    const stamps = stampsIn(body['stamps'])
    if (stamps === null) return { kind: 'none', why: 'its stamps are not valid' }
    return { kind: 'command', command: { kind: 'tick', stamps } }
  }
  if (type === 'checkpoint') {
    const { note: text } = body
    if (typeof text !== 'string') return { kind: 'none', why: 'it holds no checkpoint' }
    const note = new TextEncoder().encode(text)
    return { kind: 'command', command: { kind: 'checkpoint', note } }
  }
  const detached: Uint8Array[] = []
  for (const digest of listPartDigests(body)) {
    const bytes = part(digest)
    if (bytes === undefined) return { kind: 'missing', digest }
    detached.push(bytes)
  }
  const envelope = envelopeInLeaf(fields, 'cmd' in body ? null : detached.shift())
  if (envelope === null) return { kind: 'none', why: 'it holds no signed command' }
  return { kind: 'command', command: { kind: 'submit', envelope, detached } }
}

/** A large proposal is not in its leaf, but in the leaf's first part. */
export function envelopeInLeaf(
  { body, sigs }: LeafFields,
  firstPart: Uint8Array | null = null,
): Envelope | null {
  const [signature] = sigs
  const { cmd, cmdType } = body
  const bytes = typeof cmd === 'string' ? fromBase64(cmd) : firstPart
  const signed = signature === undefined ? null : fromBase64(signature.sig)
  if (bytes === null || signed === null || signature === undefined) return null
  if (typeof cmdType !== 'string') return null
  return { type: cmdType, body: bytes, signature: signed, keyId: signature.keyId }
}

function stampsIn(stamps: Json | undefined): readonly Envelope[] | null {
  if (!Array.isArray(stamps)) return null
  const envelopes: Envelope[] = []
  for (const stamp of stamps as readonly Json[]) {
    const decoded = envelopeFromJson(stamp)
    if (decoded.kind === 'refused') return null
    envelopes.push(decoded.envelope)
  }
  return envelopes
}
