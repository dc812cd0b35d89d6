/**
 * The grant that a change brings with it when it becomes active: its rollback, approved by the same
 * signatures. What it writes is not kept twice: the history has the values from before, the signed
 * revision those that the change itself names.
 */
import {
  decodeDocuments,
  grantTermsOf,
  hasFeature,
  isDeploymentPath,
  isSystemPath,
  kindWritten,
  whoLosesRights,
  type Op,
  type Path,
  type ProposeBody,
  type WhyNoGrant,
} from '../../approval/index.js'
import { refusal, type Refusal } from '../../base/errors.js'
import { canonicalText, type Json } from '../../signing/index.js'
import { oneWayAmong, weakens } from '../after-state.js'
import type { BindingRules, ReadContext } from '../apply-context.js'
import { checkSealedOps, checkValues } from '../check-values.js'
import type { Activation, EntryContent, Grant } from '../events.js'
import { refuse, type Refused } from '../refused.js'
import { isUnfinished } from '../state/change-index.js'
import { contentAfter, lastWriter, type Parts, type Write } from '../state/config-tree.js'
import { writeRowId, type ChangeRow } from '../state/records.js'
import type { State } from '../state/state.js'

/**
 * `one-way`: nothing that it wrote can go back. `delay`: what it names itself loosens rules, and such a thing
 * has to wait. `revocation`: undoing it would give back an approval or somebody's rights. `level`: the cluster
 * grants none yet.
 */
type WhyNoRollback = WhyNoGrant | 'one-way' | 'revocation' | 'delay' | 'level'

type GrantOf =
  | { readonly kind: 'granted'; readonly grant: Grant }
  | { readonly kind: 'none'; readonly why: WhyNoRollback }

/** By the rules in force now: approvers are shown it before they sign. */
export function grantOf(context: ReadContext, change: ChangeRow): GrantOf {
  return grantFor(context, context.reader.body(change), context.reader.binding(change))
}

/** The same of what is not kept yet. */
function grantFor(
  context: ReadContext,
  body: ProposeBody,
  { rules, terms }: Pick<BindingRules, 'rules' | 'terms'>,
): GrantOf {
  const { state } = context
  const { kind } = body
  const paths = body.ops.map(({ path }) => path)
  if (!hasFeature(state.governance, 'rollback')) return { kind: 'none', why: 'level' }
  if (kindWritten({ kind, paths }) === 'node') return { kind: 'none', why: 'node' }
  const verdict = grantTermsOf(rules, body, terms)
  if (verdict.kind === 'none') return verdict
  const ops = body.rollback?.ops
  // Nobody had to wait before for what stands there now, so going back to it needs no delay.
  if (ops !== undefined && terms.weakeningDelayMs > 0 && weakens(context, { kind, ops })) {
    return { kind: 'none', why: 'delay' }
  }
  const named = ops?.map(({ path }) => path) ?? paths
  const oneWay = oneWayAmong(state, named)
  const revoked = revocationsIn(context, body)
  const stays = paths.filter(
    (path) => !named.includes(path) || oneWay.includes(path) || revoked.includes(path),
  )
  if (stays.length < paths.length) return { kind: 'granted', grant: { ...verdict.terms, stays } }
  return { kind: 'none', why: revoked.length > 0 ? 'revocation' : 'one-way' }
}

/**
 * The paths that a grant leaves alone from feature level 11 on. One person can often use a grant, so it never writes
 * the approval of a deployment, and never gives back rights that the change took away.
 */
function revocationsIn(context: ReadContext, { kind, ops, base, rollback }: ProposeBody): Path[] {
  const { governance } = context.state
  if (!hasFeature(governance, 'safeguards')) return []
  const rewritten =
    rollback?.ops?.filter(({ action }) => action === 'put') ??
    base.filter(({ modRevision }) => modRevision > 0)
  return [
    ...rewritten.filter(({ path }) => isDeploymentPath(path)),
    ...ops.filter((op) => whoLosesRights(governance, op).length > 0),
    ...ops.filter(
      (op) => grantsAccess(context.state, op.path) && !weakens(context, { kind, ops: [op] }),
    ),
  ].map(({ path }) => path)
}

/** Whether the document says who may read, which other cluster is believed, or what an agent may propose. */
function grantsAccess({ governance }: State, path: Path): boolean {
  const [, top, folder, name = ''] = path.split('/')
  if (top !== 'sys') return false
  if (folder === 'people') return governance.person(name)?.kind === 'agent'
  return folder === 'readers' || folder === 'federation'
}

/**
 * The values of a change's own plan pass what its other values must pass. Else approvers would count on a rollback
 * that is refused when it is needed, and a change could go out in stages without a way back.
 */
export function checkPlan(
  context: Pick<ReadContext, 'state'>,
  { kind, rollback }: Pick<ProposeBody, 'kind' | 'rollback'>,
  parts: Parts,
): Refusal | null {
  const { featureLevel } = context.state.governance
  const ops = rollback?.ops
  if (ops === undefined || !hasFeature(featureLevel, 'safeguards')) return null
  // A rollback may need fewer people than other changes, so it must not bring new values by a plan either.
  if (kind === 'rollback') {
    const message = 'A rollback cannot have a plan with values of its own.'
    return refusal('BODY_INVALID', message, { field: 'rollback.plan' })
  }
  const documents = ops.filter(({ path }) => isSystemPath(path))
  const decoded = decodeDocuments(documents, featureLevel)
  const fault =
    decoded.kind === 'refused'
      ? decoded.refusal
      : (checkSealedOps(context, ops) ?? checkValues(context, ops, () => parts))
  return fault && { ...fault, message: `In the rollback plan: ${fault.message}` }
}

/** What the grant writes, in the order of the paths. */
export function restoredBy(
  { state, reader }: ReadContext,
  change: ChangeRow,
  { plan, stays }: Pick<Grant, 'plan' | 'stays'>,
  written: Activation['written'],
): readonly Write[] {
  if (plan === 'ops') {
    const parts = reader.parts(change)
    const { ops = [] } = reader.body(change).rollback ?? {}
    return ops
      .filter(({ path }) => !stays.includes(path))
      .map((op) => ({ op, content: contentAfter(op, parts) }))
  }
  return written
    .filter(({ path }) => !stays.includes(path))
    .map(({ path, previousModRevision }) => {
      const content = contentAt(state, path, previousModRevision)
      return { op: opOf(path, content), content }
    })
}

/** What a write left at its path; undefined: nothing stood there. */
function contentAt({ writes }: State, path: Path, modRevision: number): EntryContent | undefined {
  const content = writes.get(writeRowId(path, modRevision))?.content
  return content?.kind === 'deleted' ? undefined : content
}

function opOf(path: Path, content: EntryContent | undefined): Op {
  switch (content?.kind) {
    case undefined:
      return { action: 'delete', path }
    case 'value':
      return { action: 'put', path, value: content.value }
    case 'detached': {
      const { digest, size } = content
      return { action: 'put', path, detached: { digest, size } }
    }
    case 'sealed': {
      const { ciphertext, keyReference } = content
      return { action: 'put', path, sealed: { ciphertext, keyReference } }
    }
  }
}

/**
 * A change goes out in stages so that it can be stopped before everybody has it. So it has to have a rollback,
 * and one that covers all of it: a path that stays would have gone to some readers for good.
 */
export function checkStaged(
  context: ReadContext,
  body: ProposeBody,
  binding: BindingRules,
): Refusal | null {
  if (body.stages === undefined) return null
  const found = grantFor(context, body, binding)
  if (found.kind === 'none') return unfit(whyNot[found.why])
  const stays = [...found.grant.stays, ...deletedTwice(body)]
  return stays.length === 0 ? null : unfit(`${stays.join(', ')} would not go back`)
}

/** What the rollback deletes as well would be gone for some, and nothing would tell the others. */
function deletedTwice({ ops, rollback }: ProposeBody): readonly Path[] {
  const gone = ops.filter(({ action }) => action === 'delete').map(({ path }) => path)
  const back = rollback?.ops?.filter(({ action }) => action === 'delete') ?? []
  return back.map(({ path }) => path).filter((path) => gone.includes(path))
}

const whyNot: Readonly<Record<WhyNoRollback, string>> = {
  rules: 'its rules let nobody take it back (`rollback`)',
  bake: 'its last stage has no time in which it could be taken back (`bake`)',
  author: 'it wants no way back itself (`rollback`)',
  'one-way': 'what it writes never goes back, since a service calls it one-way',
  revocation: 'a rollback never undoes a revocation',
  delay: 'its own plan for the way back loosens rules',
  // Not for changes of configuration, and not at this level.
  node: 'nodes come and go at once',
  level: 'the cluster grants no way back yet',
}

function unfit(why: string): Refusal {
  const message = `A change goes out in stages only where all of it can be taken back: ${why}.`
  return refusal('BODY_INVALID', message, { field: 'stages' })
}

type FoundActivation = { readonly kind: 'active'; readonly activation: Activation } | Refused

/** Of a change that took effect and was not rolled back. `used`: details of the refusal where it was. */
export function activationToUndo(
  state: State,
  change: ChangeRow,
  used?: Refusal['details'],
): FoundActivation {
  const { changeId } = change
  if (change.state === 'ROLLED_BACK') {
    const message = `The change ${changeId} has been taken back already.`
    return refuse(refusal('GRANT_USED', message, used))
  }
  const activation = state.activationOf(change)
  if (activation !== undefined) return { kind: 'active', activation }
  const message = `The change ${changeId} is ${change.state}: there is nothing to take back.`
  return refuse(refusal('NOT_ACTIVE', message, { state: change.state }))
}

/**
 * Of a change of kind `rollback`: an ordinary change whose ops undo another one. It needs no grant, and the approvals
 * that its rules ask for. Whether the ops restore what stood before the target, all of it,
 * and nothing that came later.
 */
export function checkTarget(
  { state }: { readonly state: State },
  { target, ops }: Pick<ProposeBody, 'target' | 'ops'>,
  parts: Parts,
): Refusal | null {
  if (target === undefined) return null
  const { changeId, contentDigest } = target
  const change = state.changes.get(changeId)
  if (change === undefined) {
    return refusal('UNKNOWN_CHANGE', `There is no change ${changeId} to take back.`)
  }
  const found = activationToUndo(state, change)
  if (found.kind === 'refused') return found.refusal
  const { activation } = found
  if (change.contentDigest !== contentDigest) {
    return refusal('CONTENT_MISMATCH', 'The field `target` names another content of its change.', {
      contentDigest: change.contentDigest,
    })
  }
  const paths = ops.map(({ path }) => path)
  const notForAll = checkBelow(state, activation.written, paths)
  if (notForAll !== null) return notForAll
  const left = new Map(activation.written.map((write) => [write.path, write]))
  const inTheWay: Path[] = []
  for (const op of ops) {
    const write = left.get(op.path)
    left.delete(op.path)
    const before = write && contentAt(state, op.path, write.previousModRevision)
    if (write === undefined || !isSame(contentAfter(op, parts), before)) {
      return notInverse(`${op.path} does not get back what stood there before the target`, op.path)
    }
    const wrote = contentAt(state, op.path, write.modRevision)
    if (!isSame(state.entries.get(op.path)?.content, wrote)) inTheWay.push(op.path)
  }
  if (inTheWay.length > 0) return conflict(state, inTheWay)
  const oneWay = oneWayAmong(state, [...left.keys()])
  const stays = hasFeature(state.governance, 'safeguards')
    ? [...(activation.grant?.stays ?? []), ...writtenOver(state, change)]
    : []
  for (const { path, previousModRevision } of left.values()) {
    const now = state.entries.get(path)?.content
    if (oneWay.includes(path) || stays.includes(path)) continue
    if (isSame(now, contentAt(state, path, previousModRevision))) continue
    return notInverse(`${path}, which the target wrote, is left out`, path)
  }
  return null
}

function conflict(state: State, paths: readonly Path[]): Refusal {
  const by = paths.map((path) => ({ path, by: lastWriter(state, path) ?? '' }))
  return refusal('ROLLBACK_CONFLICT', `Another value stands there now: ${paths.join(', ')}.`, {
    paths: by,
  })
}

function notInverse(why: string, path: Path): Refusal {
  return refusal('BODY_INVALID', `A rollback restores what stood before its target: ${why}.`, {
    field: 'ops',
    path,
  })
}

/** The same value, however it travelled. */
function isSame(a: EntryContent | undefined, b: EntryContent | undefined): boolean {
  if (a === undefined || b === undefined) return a === b
  return canonicalText(meaning(a)) === canonicalText(meaning(b))
}

function meaning(content: EntryContent): Json {
  if (content.kind !== 'sealed') return { value: content.value }
  const { ciphertext, keyReference } = content
  return { ciphertext, keyReference }
}

/**
 * Paths of a change that has not reached everybody, where another value stands by now. Only an emergency writes
 * there, and everybody has what it wrote: it stays when the change is rolled back.
 */
export function writtenOver(state: State, change: ChangeRow): readonly Path[] {
  if (!isUnfinished(change)) return []
  const [first] = change.rollout.moves
  return change.paths.filter((path) => state.writeIndex.lastRevision(path) !== first?.index)
}

/** Whether what stood there before these writes had reached everybody: else nobody gets it by a rollback. */
export function checkBelow(
  state: State,
  written: Activation['written'],
  paths: readonly Path[],
): Refusal | null {
  const notForAll = written.filter(({ path, previousModRevision }) => {
    if (!paths.includes(path)) return false
    const below = state.writes.get(writeRowId(path, previousModRevision))
    const writer = below && state.changes.get(below.changeId)
    return isUnfinished(writer) && writer.rollout.moves[0]?.index === previousModRevision
  })
  if (notForAll.length === 0) return null
  const names = notForAll.map(({ path }) => path)
  const message = `What stood there before was going out in stages, and had not reached everybody: ${names.join(', ')}. Propose the value that everybody shall have.`
  return refusal('ROLLBACK_CONFLICT', message, { paths: names.map((path) => ({ path })) })
}
