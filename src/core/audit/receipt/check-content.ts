/** Checks what a change wrote: that the signed revision is the one in the leaf, and whether it was rolled back. */
import { decodeBody } from '../../approval/bodies/decode-body.js'
import { featureLevelMax, predates } from '../../approval/bodies/features.js'
import type { EffectiveRule, Genesis } from '../../approval/documents/types.js'
import { ruleMatches } from '../../approval/rules/effective.js'
import { decideGrantTerms } from '../../approval/rules/terms.js'
import type { Hex32, Op, Path, ProposeBody } from '../../approval/types.js'
import { shortId } from '../../../base/short-id.js'
import { canonicalText } from '../../signing/canonical-json.js'
import { decodeDetached, detachedDigest, messageDigest } from '../../signing/envelope.js'
import type { Json, JsonObject } from '../../signing/json.js'
import { checkLeafFields } from '../leaf.js'
import { isIncluded } from '../merkle/verify.js'
import { bad, good, missing, type ReceiptFinding } from './finding.js'
import { PastState } from './past-state.js'
import type { IncludedLeaf, ProvenActivation, Receipt } from './receipt.js'
import {
  hashOfLeaf,
  decodeActivationLeaf,
  type ActivationFacts,
} from '../frozen/activation-leaf.js'
import { isObject } from '../../../base/unknown-json.js'

export type ReceiptContent =
  | { readonly kind: 'value'; readonly value: Json }
  | { readonly kind: 'sealed'; readonly ciphertext: string; readonly keyReference: string }
  | { readonly kind: 'deleted' }

export interface WrittenValue {
  readonly path: Path
  readonly modRevision: number
  readonly content: ReceiptContent
}

export interface ProvenContent {
  readonly facts: ActivationFacts
  readonly body: ProposeBody
  readonly written: readonly WrittenValue[]
}

interface ContentCheck {
  readonly finding: ReceiptFinding
  /** Null unless the finding is valid. */
  readonly content: ProvenContent | null
}

/** Checks the revision against the leaf. Signatures and the leaf's inclusion are checked elsewhere. */
export function checkContent(
  { leaf, revision, parts }: ProvenActivation,
  { origin, clusterId }: { readonly origin: string; readonly clusterId: Hex32 },
): ContentCheck {
  const activation = decodeActivationLeaf(leaf)
  if (activation.kind === 'refused') return without(bad('content', `the leaf: ${activation.why}`))
  const facts = activation.value
  if (facts.origin !== origin) return without(bad('content', 'the leaf belongs to another log'))
  const decoded = decodeBody(revision, featureLevelMax)
  if (decoded.kind === 'refused') return without(bad('content', decoded.refusal.message))
  const { signed } = decoded
  if (signed.word !== 'propose') return without(bad('content', 'the revision is not a proposal'))
  const { body } = signed
  if (messageDigest(revision.type, revision.body) !== facts.contentDigest) {
    return without(bad('content', 'the revision does not match the fingerprint in the leaf'))
  }
  const isThis =
    body.clusterId === clusterId &&
    body.changeId === facts.changeId &&
    body.revision === facts.revision
  if (!isThis) return without(bad('content', 'the leaf and the revision are for different changes'))
  if ((body.standing === undefined) !== (facts.standing === undefined)) {
    return without(bad('content', 'the leaf and the revision disagree about a standing approval'))
  }
  const values = decodeDetachedValues(body.ops, parts)
  if (values === null)
    return without(bad('content', 'a detached part does not belong to the revision'))
  const written: WrittenValue[] = []
  for (const op of body.ops) {
    const content = writtenContent(op, values)
    if (content === null) {
      return without(missing('content', `the detached value of ${op.path} is not in the receipt`))
    }
    written.push({ path: op.path, modRevision: facts.index, content })
  }
  const found = `change ${shortId(facts.changeId)}, revision ${facts.revision}: "${body.title}"`
  return { finding: good('content', found), content: { facts, body, written } }
}

/** Decodes the values that ops name only by digest. Returns null if a part is malformed or unused. */
export function decodeDetachedValues(
  ops: readonly Op[],
  parts: readonly Uint8Array[],
): ReadonlyMap<Hex32, Json> | null {
  const named = new Set(ops.flatMap((op) => ('detached' in op ? [op.detached.digest] : [])))
  const values = new Map<Hex32, Json>()
  for (const part of parts) {
    const digest = detachedDigest(part)
    const decoded = decodeDetached(part)
    if (!named.has(digest) || decoded.kind === 'refused') return null
    values.set(digest, decoded.value)
  }
  return values
}

function writtenContent(op: Op, values: ReadonlyMap<Hex32, Json>): ReceiptContent | null {
  if (op.action === 'delete') return { kind: 'deleted' }
  if ('sealed' in op) return { kind: 'sealed', ...op.sealed }
  const value = 'value' in op ? op.value : values.get(op.detached.digest)
  return value === undefined ? null : { kind: 'value', value }
}

function without(finding: ReceiptFinding): ContentCheck {
  return { finding, content: null }
}

/** A restored value in the state machine's stored form. */
type RestoredContent =
  | ReceiptContent
  | {
      readonly kind: 'detached'
      readonly digest: Hex32
      readonly size: number
      readonly value: Json
    }

/** The writes of a rollback, which has its own log index. */
export interface ProvenRollback {
  readonly index: number
  readonly at: number
  /** Set if it is the end of a temporary change. */
  readonly isEnd?: true
  readonly written: readonly {
    readonly path: Path
    readonly previousModRevision: number
    readonly content: RestoredContent
  }[]
}

export type RollbackCheck =
  | { readonly kind: 'proven'; readonly finding: ReceiptFinding; readonly rollback: ProvenRollback }
  | { readonly kind: 'not'; readonly finding: ReceiptFinding }

/**
 * Checks that the rollback was approved in advance with the change, or undid an emergency change that was never
 * ratified (approved afterwards), and finds the restored values. The requester is not verified. That the restored
 * values are the previous ones rests on the nodes' records; check-lineage.ts proves only that people once signed them.
 *
 * The caller has already verified `rules` (the effective ones) and the receipt's records.
 */
export function checkRollback(
  { proof, state }: Receipt,
  placed: IncludedLeaf,
  { facts, body }: ProvenContent,
  rules: readonly EffectiveRule[],
  genesis: Genesis,
): RollbackCheck {
  const { size, root } = proof.checkpoint
  const place = { index: BigInt(placed.index), size, root, path: placed.path }
  if (!isIncluded({ ...place, leafHash: hashOfLeaf(placed.leaf) })) {
    return not(bad('way-back', 'the leaf of the rollback is not in the log'))
  }
  const rollback = decodeRollbackLeaf(placed.leaf)
  const isThis =
    rollback?.origin === facts.origin &&
    rollback.changeId === facts.changeId &&
    rollback.contentDigest === facts.contentDigest
  if (!isThis) return not(bad('way-back', 'the leaf is not a rollback of this change'))
  // An unratified emergency is rolled back automatically, without a request.
  const isUnratified = rollback.counted.length === 0 && body.kind === 'emergency'
  const granted = grantedPaths(rules, body, genesis)
  if (!isUnratified && granted.size === 0) {
    return not(bad('way-back', 'the approvals did not include a rollback'))
  }
  const written: ProvenRollback['written'][number][] = []
  const listed = 'unlisted' in rollback ? recordedRollback(state.records, facts.changeId) : rollback
  if (listed?.index !== rollback.index) {
    return not(missing('way-back', 'the paths of the rollback are not in the receipt'))
  }
  const bases = new Map(body.base.map((each) => [each.path, each]))
  const planned = new Map(body.rollback?.ops?.map((each) => [each.path, each]))
  for (const { path, previousModRevision } of listed.written) {
    const base = bases.get(path)
    if (base === undefined) return not(bad('way-back', `the change did not write ${path}`))
    if (!isUnratified && !granted.has(path)) {
      return not(bad('way-back', `the approvals did not include a rollback of ${path}`))
    }
    const op = planned.get(path)
    const revision = op === undefined ? base.modRevision : rollback.index
    // The value is older than the base if that was an unfinished rollout, or a temporary change that is over.
    const own = findWrite(state.records, path, rollback.index)
    const earlier = isUnratified || own.skips !== undefined ? own.content : undefined
    const content = earlier ?? findWrittenContent(state.records, path, revision)
    if (content === null) {
      return not(missing('way-back', `the restored value of ${path} is not in the receipt`))
    }
    if (op !== undefined && !writesContent(op, content)) {
      return not(bad('way-back', `${path} got a different value than the change names`))
    }
    written.push({ path, previousModRevision, content })
  }
  const { index, at } = rollback
  const why = isUnratified ? 'because nobody ratified it' : 'as approved in advance'
  const isEnd =
    body.lasts !== undefined && new PastState(state.records, index).isEnded(body.changeId)
  const found = isEnd
    ? `ended at index ${index}, as signed in advance`
    : `rolled back at index ${index}, ${why}`
  return {
    kind: 'proven',
    finding: good(isEnd ? 'end' : 'way-back', found),
    rollback: { index, at, written, ...(isEnd && { isEnd }) },
  }
}

/**
 * Returns the paths whose rollback was approved with the change. A rule that matches no path can forbid a rollback, but
 * cannot grant one. In a cluster that began below feature level 15, one rule may have granted it for all paths.
 */
export function grantedPaths(
  rules: readonly EffectiveRule[],
  body: ProposeBody,
  genesis: Genesis,
): ReadonlySet<Path> {
  const paths = body.ops.map(({ path }) => path)
  // A temporary change is signed with the return of the earlier values, and cannot have a plan of its own.
  if (body.lasts !== undefined) return new Set(paths)
  if (decideGrantTerms(rules, body).kind === 'none') return new Set()
  const matched = rules.filter(({ rule }) => paths.some((path) => ruleMatches(rule, path)))
  if (decideGrantTerms(matched, body).kind === 'none') return new Set()
  if (predates(genesis, 'authorities')) return new Set(paths)
  const granting = matched.filter(({ rule }) => rule.rollback?.plan === 'inverse')
  return new Set(paths.filter((path) => granting.some(({ rule }) => ruleMatches(rule, path))))
}

interface RollbackFacts {
  readonly origin: string
  readonly changeId: string
  readonly contentDigest: string
  readonly index: number
  readonly at: number
  readonly counted: readonly unknown[]
  readonly written: readonly { readonly path: Path; readonly previousModRevision: number }[]
}

/** Returns null unless the leaf is a well-formed `rolled_back` leaf. */
function decodeRollbackLeaf(leaf: JsonObject): RollbackFacts | null {
  const decoded = checkLeafFields(leaf)
  if (decoded.kind === 'refused' || decoded.value.type !== 'rolled_back') return null
  const { origin, body } = decoded.value
  const { index, at, written, counted } = body
  const areLists = Array.isArray(written) && Array.isArray(counted)
  const isWhole = typeof index === 'number' && typeof at === 'number' && areLists
  return isWhole ? ({ ...body, origin } as unknown as RollbackFacts) : null
}

/** Returns the record of a change's rollback. It lists the paths for which the leaf had no room. */
export function recordedRollback(
  records: JsonObject,
  changeId: string,
): Pick<RollbackFacts, 'index' | 'written'> | null {
  const change = records[`change/${changeId}`]
  const id = isObject(change) ? change['takenBack'] : undefined
  const record = typeof id === 'string' ? records[`activation/${id}`] : undefined
  if (!isObject(record) || record['changeId'] !== changeId) return null
  const { written } = record
  return Array.isArray(written) && written.every(isObject)
    ? (record as unknown as RollbackFacts)
    : null
}

function findWrittenContent(
  records: JsonObject,
  path: Path,
  revision: number,
): RestoredContent | null {
  return revision === 0 ? { kind: 'deleted' } : (findWrite(records, path, revision).content ?? null)
}

function findWrite(
  records: JsonObject,
  path: Path,
  revision: number,
): { readonly content?: RestoredContent; readonly skips?: Json } {
  const key = `write/${path}@${String(revision).padStart(16, '0')}`
  const record = Object.hasOwn(records, key) ? records[key] : undefined
  return isObject(record) ? record : {}
}

function writesContent(op: Op, content: RestoredContent): boolean {
  if (op.action === 'delete') return content.kind === 'deleted'
  if ('value' in op) {
    return content.kind === 'value' && canonicalText(op.value) === canonicalText(content.value)
  }
  if ('sealed' in op) {
    return content.kind === 'sealed' && op.sealed.ciphertext === content.ciphertext
  }
  return content.kind === 'detached' && op.detached.digest === content.digest
}

function not(finding: ReceiptFinding): RollbackCheck {
  return { kind: 'not', finding }
}
