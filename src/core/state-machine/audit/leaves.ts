/**
 * Turns the events of an entry into leaves of the audit log's Merkle tree, one per event, in order. The first leaf
 * carries the signed command, so that the audit log alone is enough to replay the entry.
 */
import { predates } from '../../approval/bodies/features.js'
import { nodesDigest } from '../../approval/documents/node.js'
import { fitPaths, fitsLeaf, encodeLeaf, type LeafDraft } from '../../audit/leaf.js'
import { leafHash } from '../../audit/merkle/hash.js'
import { appendLeaf, makeFrontier, computeRoot, type Frontier } from '../../audit/merkle/tree.js'
import { caches } from '../../../base/caches.js'
import { invariant } from '../../../base/invariant.js'
import { fromHex, toBase64, toHex } from '../../signing/base64.js'
import { detachedDigest, envelopeToJson } from '../../signing/envelope.js'
import { asJson, type JsonObject } from '../../signing/json.js'
import type { ApplyContext, ClusterConstants } from '../apply-context.js'
import type { Command } from '../commands.js'
import type { Activation, MachineEvent } from '../events.js'
import type { SubjectRow, TreeRow } from '../state/records.js'
import { isProven, type State } from '../state/state.js'
import { logOriginOf, openKeys } from './log-keys.js'
import { saltOfChange } from './salts.js'
import type { StateWrite } from '../state/record-reader.js'
import { encodeStateParts } from './state-parts.js'

const wholeCluster = 'cluster'

const start = { subj: wholeCluster, type: 'log_start' } as const

/**
 * Returns one leaf for each part of the initial state. A leaf is transferred together with its parts, so each must stay
 * small.
 */
export function initialStateLeaves(
  start: LeafDraft,
  digests: readonly string[],
): readonly LeafDraft[] {
  return digests.map((digest, at) => ({
    ...start,
    type: 'stood',
    subj: 'state',
    subjSeq: at + 1,
    body: { parts: [digest] },
  }))
}

type Signed = Pick<LeafDraft, 'cmdHash' | 'sigs'>
type LeafContent = Pick<LeafDraft, 'type' | 'subj' | 'body'> &
  Partial<Pick<LeafDraft, 'rulesDigest' | 'actor'> & Signed>

const unsigned: Signed = { cmdHash: 'none', sigs: [] }

/** Drafts the leaves of an entry, and updates the leaf counters of their subjects in the state. */
export function draftLeaves(context: ApplyContext, command: Command | null): readonly LeafDraft[] {
  const { state, index, term, signer, wentBackFrom } = context
  const isSigned = command?.kind === 'submit' && signer !== undefined
  const signed = isSigned ? signatureFields(command, signer.messageDigest) : unsigned
  const carried = isSigned && commandFields(command, [...signer.parts.keys()], state)
  const contents = keepChangesApart(state, draftContents(context, command))
  return contents.map(({ type, subj, body, rulesDigest, actor, cmdHash, sigs }, at) => ({
    ri: index,
    rt: term,
    type,
    // The leaf that sets time back still carries the previous time.
    ts: wentBackFrom ?? state.logTime,
    actor: actor ?? signer?.person ?? wholeCluster,
    subj,
    subjSeq: count(state, { subj, type }, state.tree.size + at),
    cmdHash: cmdHash ?? signed.cmdHash,
    sigs: sigs ?? signed.sigs,
    rulesDigest: rulesDigest ?? 'none',
    body: at === 0 && carried ? Object.assign({}, body, carried) : body,
  }))
}

/**
 * A receipt shows leaves of its change and the last leaf of the log, and the hashes of all leaves are public. None of
 * that may tell of a restricted change. So a leaf about another change than the command's has that change's salt in
 * place of the signature. And while any path is restricted, an entry ends with a leaf that only names the state's root.
 */
function keepChangesApart(state: State, contents: readonly LeafContent[]): readonly LeafContent[] {
  const { governance } = state
  if (predates(governance, 'salts')) return contents
  const [first] = contents
  if (first === undefined || first.type === 'checkpoint') return contents
  const apart = contents.map((content): LeafContent => {
    const { subj, body } = content
    const { changeId } = body
    if (subj === first.subj || typeof changeId !== 'string') return content
    return { ...content, ...unsigned, body: { ...body, ...saltOfChange(state, changeId) } }
  })
  return governance.readers.size === 0 ? apart : [...apart, rootLeaf]
}

const rootLeaf: LeafContent = {
  type: 'root',
  subj: wholeCluster,
  actor: wholeCluster,
  ...unsigned,
  body: {},
}

/** Counts the first leaf of the log. Call it inside a journal transaction. */
export function countStart(state: State): void {
  count(state, start, 0)
}

export function draftStartLeaf(
  at: Pick<LeafDraft, 'ri' | 'rt' | 'ts'>,
  body: JsonObject,
): LeafDraft {
  return {
    ...at,
    ...start,
    actor: wholeCluster,
    subjSeq: 1,
    ...unsigned,
    rulesDigest: 'none',
    body,
  }
}

/** The leaf types whose index is recorded in the subject's row. */
const marks: { readonly [Type in LeafDraft['type']]?: keyof SubjectRow } = {
  activated: 'activated',
  rolled_back: 'takenBack',
  replaced: 'replaced',
}

/** Counts the leaf at index `at`, and returns its sequence number within its subject. */
function count(state: State, { subj, type }: Pick<LeafDraft, 'subj' | 'type'>, at: number): number {
  // Checkpoints are counted outside the hashed state, so that an idle cluster's state root stays certified.
  if (type === 'checkpoint') return state.tree.certified?.number ?? 0
  const { subjects } = state
  const before = subjects.get(subj)
  const leaves = (before?.leaves ?? 0) + 1
  const row = before === undefined ? { leaves, last: at } : { ...before, leaves, last: at }
  const mark = marks[type]
  subjects.put(subj, mark === undefined ? row : { ...row, [mark]: at })
  return leaves
}

function draftContents(context: ApplyContext, command: Command | null): readonly LeafContent[] {
  const contents: LeafContent[] = []
  for (const event of context.events) {
    const content = draftContent(event, context.state)
    if (content !== null) contents.push(fitContent(content, context.state))
  }
  // A Tick that only advances time gets no leaf, because every leaf carries the time.
  if (command?.kind !== 'tick' || !context.state.journal.hasTouched(isProven)) return contents
  const stamps = command.stamps.map((stamp) => envelopeToJson(stamp))
  const body = { ms: context.state.logTime, stamps }
  return [{ type: 'tick', subj: wholeCluster, body }, ...contents]
}

function fitContent(content: LeafContent, { governance }: State): LeafContent {
  if (predates(governance, 'largeChanges')) return content
  return { ...content, body: fitPaths(content.body) }
}

function draftContent(event: MachineEvent, state: State): LeafContent | null {
  switch (event.kind) {
    case 'proposed': {
      const { changeId, revision, contentDigest, title } = event
      const body = { changeId, revision, contentDigest, title }
      return { type: 'proposed', subj: changeSubject(changeId), body }
    }
    case 'revisionSuperseded': {
      const { changeId, revision } = event
      return { type: 'superseded', subj: changeSubject(changeId), body: { changeId, revision } }
    }
    case 'decided': {
      const { changeId, revision, decision, person, rulesDigest } = event
      const body = { changeId, revision, decision, person }
      return { type: 'decided', subj: changeSubject(changeId), body, rulesDigest }
    }
    case 'commented': {
      const { kind: _kind, ...body } = event
      return { type: 'commented', subj: changeSubject(body.changeId), body }
    }
    case 'riskReported': {
      const { changeId, revision, tier, person } = event
      const body = { changeId, revision, tier, person }
      return { type: 'risk', subj: changeSubject(changeId), body }
    }
    case 'checked': {
      const { kind: _kind, ...body } = event
      return { type: 'checked', subj: changeSubject(body.changeId), body }
    }
    case 'stateChanged': {
      // The `activated` leaf records this transition.
      if (event.to === 'ACTIVE') return null
      const { changeId, from, to, code, message } = event
      const why = { ...(code && { code }), ...(message && { message }) }
      return { type: 'state', subj: changeSubject(changeId), body: { changeId, from, to, ...why } }
    }
    case 'activated':
      return activated(event.activation, state)
    case 'staged': {
      const { changeId, index, stage, stages, delivery, written } = event
      const paths = written.map(({ path }) => path)
      const last = delivery.selections?.at(-1)
      const selected = last?.index === index && { cutPpm: last.cutPpm, units: last.units }
      const body = { changeId, stage, stages: stages.length, paths, ...selected }
      return { type: 'staged', subj: changeSubject(changeId), body }
    }
    case 'tallied': {
      const { kind: _kind, counts, ...facts } = event
      return { type: 'tallied', subj: changeSubject(facts.changeId), body: { ...facts, ...counts } }
    }
    case 'selected': {
      const { changeId, stage, selection } = event
      const body = { changeId, stage, ...selection }
      return { type: 'selected', subj: changeSubject(changeId), body }
    }
    case 'recovered': {
      const { changeId, by, counts } = event
      return { type: 'recovered', subj: changeSubject(changeId), body: { changeId, by, ...counts } }
    }
    case 'paused': {
      const { changeId, by, emergency } = event
      const body = { changeId, by, ...(emergency && { emergency }) }
      return { type: 'paused', subj: changeSubject(changeId), body }
    }
    case 'resumed': {
      const { changeId, by } = event
      return { type: 'resumed', subj: changeSubject(changeId), body: { changeId, by } }
    }
    case 'detected': {
      const { changeId, trigger, action, person, node } = event
      const body = { changeId, trigger, action, person, node }
      return { type: 'detected', subj: changeSubject(changeId), body }
    }
    case 'nodeJudged': {
      const { kind: _kind, node, ...body } = event
      return { type: 'node_judged', subj: `node/${node}`, body: { node, ...body } }
    }
    case 'ratified': {
      const { changeId, by } = event
      return { type: 'ratified', subj: changeSubject(changeId), body: { changeId, by } }
    }
    case 'unratified': {
      const { changeId, refusal } = event
      const { code, message } = refusal
      return {
        type: 'unratified',
        subj: changeSubject(changeId),
        body: { changeId, code, message },
      }
    }
    case 'acknowledged': {
      const { person, keyId } = event
      return { type: 'acknowledged', subj: `key/${keyId}`, body: { person, keyId } }
    }
    case 'refused': {
      const { person, messageDigest, changeId, refusal } = event
      const { code, message } = refusal
      const body = { person, messageDigest, code, message, ...(changeId && { changeId }) }
      // The subject is the person, because a refused command may name a change that does not exist.
      return { type: 'refused', subj: `person/${person}`, body }
    }
    case 'certified': {
      const { size, root, note } = event
      return { type: 'checkpoint', subj: 'checkpoint', body: { size, root, note } }
    }
    // A replay derives these from the leaves of their causes.
    case 'suspended':
    case 'ended':
    case 'checksOutdated':
    case 'noise':
    case 'timeAdvanced':
      return null
  }
}

/** Checks, the seed and the terms of reports stay out of this leaf, because clusters at older levels read it as proof. */
function activated(
  {
    rulesDigest,
    counted,
    grant,
    stages,
    seed: _seed,
    checks: _checks,
    reports: _reports,
    ...facts
  }: Activation,
  { governance }: State,
): LeafContent {
  const changesNodes = facts.written.some(({ path }) => path.startsWith('/sys/nodes/'))
  const body = {
    ...facts,
    ...(grant && { grant: asJson(grant) }),
    ...(stages && { stages: asJson(stages) }),
    ...(changesNodes && { nodes: nodesDigest(governance.nodes()) }),
    counted: counted.map(({ person, keyId, messageDigest }) => ({ person, keyId, messageDigest })),
    written: facts.written.map((written) => ({ ...written })),
  }
  // Rollbacks and detectors' actions get their own leaf types, so that they cannot serve as the change's receipt.
  const type = typeOfMode[facts.mode] ?? 'activated'
  const subj = facts.node === undefined ? changeSubject(facts.changeId) : `node/${facts.node}`
  return { type, subj, body, rulesDigest }
}

const typeOfMode: { readonly [Mode in Activation['mode']]?: LeafDraft['type'] } = {
  rollback: 'rolled_back',
  freeze: 'frozen',
  isolated: 'isolated',
  released: 'released',
  replaced: 'replaced',
}

function changeSubject(changeId: string): string {
  return `change/${changeId}`
}

function signatureFields({ envelope }: Submit, cmdHash: string): Signed {
  return { cmdHash, sigs: [{ keyId: envelope.keyId, sig: toBase64(envelope.signature) }] }
}

/** `digests` are those of the detached parts, in order. Admission has computed them. */
function commandFields(command: Submit, digests: readonly string[], state: State): JsonObject {
  const { envelope, detached } = command
  const { type: cmdType, body } = envelope
  return leafParts(command, state) === detached
    ? { cmd: toBase64(body), cmdType, parts: digests }
    : { cmdType, parts: [detachedDigest(body), ...digests] }
}

/** A body that does not fit into its leaf becomes the first part. */
function leafParts({ envelope, detached }: Submit, { governance }: State): Leaf['parts'] {
  if (predates(governance, 'largeChanges')) return detached
  return fitsLeaf(envelope.body, detached.length) ? detached : [envelope.body, ...detached]
}

type Submit = Extract<Command, { kind: 'submit' }>

/** One leaf of the audit log. Only this file creates them. */
export interface Leaf {
  readonly bytes: Uint8Array
  /** The detached parts of the entry's command, which the leaf names by digest. */
  readonly parts: readonly Uint8Array[]
}

/** Commits the writes of an entry, and then its leaves, which contain the resulting root. */
export function commitWithLeaves(
  constants: ClusterConstants,
  state: State,
  drafts: readonly LeafDraft[],
  command: Command | null = null,
): { readonly writes: readonly StateWrite[]; readonly leaves: readonly Leaf[] } {
  const writes = state.journal.commit()
  if (drafts.length === 0) return { writes, leaves: [] }
  const parts = command?.kind === 'submit' ? leafParts(command, state) : []
  const given = state.hasMap ? { drafts, parts: [parts] } : beginMap(state, drafts)
  const origin = logOriginOf(constants, state)
  state.journal.begin()
  const leaves = seal(state, given.drafts, { origin, parts: given.parts })
  return { writes: [...writes, ...state.journal.commit()], leaves }
}

/**
 * Encodes the drafts with the root of the state after the entry, and appends them to the tree. The tree's frontier is a
 * state record, so it is stored together with the applied index. Call it inside a journal transaction, with all leaves
 * of the entry and the parts of each.
 */
export function seal(
  state: State,
  drafts: readonly LeafDraft[],
  { origin, parts }: { readonly origin: string; readonly parts: readonly Leaf['parts'][] },
): readonly Leaf[] {
  const post = toHex(state.map.root())
  const { tree: previous } = state
  const before = decodeFrontier(previous)
  let frontier = before
  const leaves = drafts.map((draft, k) => {
    const bytes = encodeLeaf(draft, { origin, post, k, n: drafts.length })
    frontier = appendLeaf(frontier, leafHash(bytes))
    return { bytes, parts: parts[k] ?? [] }
  })
  const size = Number(frontier.size)
  const isNews = drafts.some(({ type }) => type !== 'checkpoint')
  const tree = {
    ...previous,
    size,
    frontier: frontier.hashes.map((hash, at) =>
      hash === before.hashes[at] ? (previous.frontier[at] as string) : toHex(hash),
    ),
    news: isNews ? size : previous.news,
  }
  frontiers.set(tree, frontier)
  state.setTree(tree)
  return leaves
}

/** A cache of decoded frontiers. Rows are immutable, and the latest one is needed repeatedly. */
const frontiers = caches.byObject<TreeRow, Frontier>()

export function decodeFrontier(tree: TreeRow): Frontier {
  const known = frontiers.get(tree)
  if (known !== undefined) return known
  const { size, frontier } = tree
  const hashes = frontier.map((hash) => fromHex(hash) ?? new Uint8Array())
  const read = makeFrontier(BigInt(size), hashes)
  invariant(read !== null, 'The frontier of the audit log is not one of its size.', { size })
  frontiers.set(tree, read)
  return read
}

export function computeTreeRoot(tree: TreeRow): Uint8Array {
  return computeRoot(decodeFrontier(tree))
}

/**
 * Starts the audit log, at genesis or in the entry that raises the feature level to include it. Call it inside a
 * journal transaction.
 */
export function beginLog(
  { state, index, term }: Pick<ApplyContext, 'state' | 'index' | 'term'>,
  clusterId: string,
): readonly LeafDraft[] {
  if (predates(state.governance, 'auditLog')) return []
  state.setTree({ size: 0, frontier: [], news: 0 })
  for (const node of state.governance.nodes()) openKeys(state, node)
  countStart(state)
  // The first leaf commits to the state at the start of the log.
  return [draftStartLeaf({ ri: index, rt: term, ts: state.logTime }, { clusterId, index })]
}

/**
 * Starts the state map (the Merkle tree over the state), after the log's first transaction. A state from genesis can be
 * recomputed. One that earlier entries changed cannot, so it is attached to extra leaves for replay.
 */
function beginMap(
  state: State,
  drafts: readonly LeafDraft[],
): { readonly drafts: readonly LeafDraft[]; readonly parts: readonly (readonly Uint8Array[])[] } {
  state.beginMap()
  const [start] = drafts
  if (start === undefined || start.ri === 0) return { drafts, parts: [] }
  const parts = encodeStateParts(state)
  const previous = initialStateLeaves(start, parts.map(detachedDigest))
  return { drafts: [start, ...previous], parts: [[], ...parts.map((part) => [part])] }
}
