/**
 * What an analysis is given of a change: plain data, read out of the state in steps. Entries may be applied between
 * two steps. That does no harm: nobody replays a report, and a write to a path of the change closes the change.
 */
import {
  decodeDocuments,
  findApprovalGaps,
  kindOfPath,
  overlay,
  type Hex16,
  type Id,
  type Op,
} from '../../approval/index.js'
import { paced } from '../../base/pacing.js'
import type { Steps } from '../../base/steps.js'
import { configurationOf, type Edit, type Plan, type Subject } from '../../risk/index.js'
import type { ReadContext } from '../apply-context.js'
import { changesGovernance, contentAfter, valueIn, type Parts } from '../state/config-tree.js'
import type { ChangeRow } from '../state/records.js'
import type { State } from '../state/state.js'
import { bakingBeside, Footprint, openBeside } from './other-changes.js'
import { pastChanges } from './past-changes.js'
import { surroundingsOf } from './surroundings.js'

/** A change as it was proposed, or will be. */
export interface Proposal {
  readonly changeId: Hex16
  readonly title: string
  readonly author: Id
  readonly ops: readonly Op[]
  /** What it names for its own rollback. */
  readonly planOps: readonly Op[]
  readonly dependsOn: readonly Hex16[]
  readonly parts: Parts
}

export function proposalOf({ reader }: ReadContext, change: ChangeRow): Proposal {
  const { ops, rollback, dependsOn = [] } = reader.body(change)
  const { changeId, title, author } = change
  const planOps = rollback?.ops ?? []
  return { changeId, title, author, ops, planOps, dependsOn, parts: reader.parts(change) }
}

/** Gives up when a snapshot replaces the state, because the store of the old one is closed then. */
export function* gatherSubject(
  sight: () => ReadContext,
  find: (context: ReadContext) => Proposal | undefined,
): Steps<Subject | undefined> {
  const [context, proposal] = yield* paced(() => [sight(), find(sight())] as const)
  if (proposal === undefined) return undefined
  const steps = subjectOf(context, proposal)
  while (sight().state === context.state) {
    const step = steps.next()
    if (step.done === true) return step.value
    yield step.value
  }
  return undefined
}

/**
 * Undefined when every value is sealed: there is nothing to check, and no report means the top tier in the end. One
 * sealed value among others does not keep their findings from the approvers.
 */
function* subjectOf(context: ReadContext, proposal: Proposal): Steps<Subject | undefined> {
  const { state } = context
  const { changeId, title, author, ops, planOps, dependsOn } = proposal
  if ([...ops, ...planOps].every((op) => 'sealed' in op)) return undefined
  const approvals = approvalsAfter(context, ops)
  const own = { changeId, title, dependsOn, edits: yield* editsOf(state, ops, proposal.parts) }
  const plan = planOps.length > 0 ? yield* planOf(context, proposal) : undefined
  const footprint = new Footprint(ops.map(({ path }) => path))
  const open = yield* openBeside(context, own, footprint)
  const baking = yield* bakingBeside(state, footprint)
  const history = yield* pastChanges(state, footprint.paths)
  const values = yield* surroundingsOf(state, [...(plan?.edits ?? []), ...own.edits], history)
  return {
    ...own,
    ...sealedAmong(ops),
    ...(plan && { plan }),
    ...approvals,
    author,
    now: state.logTime,
    configuration: configurationOf(values),
    open,
    baking,
    history,
  }
}

function sealedAmong(ops: readonly Op[]): Pick<Subject, 'sealed'> {
  const sealed = ops.filter((op) => 'sealed' in op).map(({ path }) => path)
  return sealed.length === 0 ? {} : { sealed }
}

function* planOf(context: ReadContext, { ops, planOps, parts }: Proposal): Steps<Plan> {
  // Where the plan names nothing, the value of the change stays.
  const left = new Map([...ops, ...planOps].map((op) => [op.path, op]))
  return {
    edits: yield* editsOf(context.state, planOps, parts),
    ...sealedAmong(planOps),
    ...approvalsAfter(context, [...left.values()]),
  }
}

function* editsOf(state: State, ops: readonly Op[], parts: Parts): Steps<readonly Edit[]> {
  const edits: Edit[] = []
  for (const op of ops) {
    // What is sealed nobody can check.
    if ('sealed' in op) continue
    const before = valueIn(state.entries.get(op.path)?.content)
    edits.push({ path: op.path, before, after: valueIn(contentAfter(op, parts)) })
    yield 0
  }
  return edits
}

/** What these ops do to the approvals of later changes; nothing of a change that cannot alter them. */
function approvalsAfter(
  { constants, state }: Pick<ReadContext, 'constants' | 'state'>,
  ops: readonly Op[],
): Pick<Subject, 'approvals'> {
  const kind = kindOfPath(ops[0]?.path ?? '')
  if (kind === null || !changesGovernance(kind)) return {}
  const { governance } = state
  const decoded = decodeDocuments(ops, governance.featureLevel)
  if (decoded.kind === 'refused') return {}
  const gaps = findApprovalGaps({
    before: governance,
    after: overlay(governance, decoded.documents),
    registeredAt: (keyId) => state.keys.get(keyId)?.registeredAt,
    coolOffMs: constants.coolOffMs,
    now: state.logTime,
  })
  return { approvals: { gaps, coolOff: constants.genesis.coolOff } }
}
