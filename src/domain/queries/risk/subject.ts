/**
 * Gathers the input of a risk analysis: plain data, read from the state in steps. Entries may be applied between steps.
 * That is harmless, because reports are never replayed, and a write to one of the change's paths closes the change.
 */
import {
  decodeDocuments,
  decideGrantTerms,
  predates,
  kindOfPath,
  overlay,
  requiredChecks,
  replicaReportsTrigger,
  isWithin,
  readSealedFor,
  type Hex16,
  type Id,
  type Op,
  type ProposeBody,
} from '../../../core/approval/index.js'
import {
  describeLostPowers,
  describeNarrowedRollbacks,
  findApprovalGaps,
} from '../../governance/index.js'
import { paced } from '../../../base/pacing.js'
import type { Steps } from '../../../base/steps.js'
import {
  configurationOf,
  type RiskEdit,
  type Finding,
  type PastChange,
  type RiskPlan,
  type Subject,
  choicesToTry,
} from '../../risk/index.js'
import {
  isBlindWrite,
  type BindingRules,
  type ReadContext,
} from '../../../core/state-machine/apply-context.js'
import {
  changesGovernance,
  contentAfter,
  valueIn,
  type Parts,
} from '../../../core/state-machine/state/config-tree.js'
import { writeRowId, type ChangeRow } from '../../../core/state-machine/state/records.js'
import { findFileSchemas } from '../../../core/state-machine/files/find-files.js'
import type { State } from '../../../core/state-machine/state/state.js'
import type { ReadFilter } from '../access/read-filter.js'
import { filterForReadersOf, shownByOps } from '../access/state-filters.js'
import { findService } from '../services.js'
import { overlappingBaking, Footprint, overlappingOpen } from './other-changes.js'
import { aroundLayouts } from './around-layouts.js'
import { hasOlderChanges, pastChanges, unlessSwitchedBack } from './past-changes.js'
import { surroundingsOf } from './surroundings.js'
import { areFirstValues } from '../../../core/state-machine/stages/first-values.js'
import { actingTriggers } from '../changes/acting-triggers.js'
import { findReplaced } from '../../../core/state-machine/stages/replacement.js'
import { atPath } from '../../../core/approval/forms/path-list.js'

/** A change that was proposed, or is about to be. */
export interface RiskProposal {
  readonly changeId: Hex16
  readonly title: string
  readonly author: Id
  readonly ops: readonly Op[]
  /** The ops of its own rollback plan. */
  readonly planOps: readonly Op[]
  readonly dependsOn: readonly Hex16[]
  /** The rollout that it replaces. Most replicas never get those values, so it is compared with the ones before. */
  readonly replaced?: ChangeRow | undefined
  readonly parts: Parts
  readonly safeguards: Safeguards
}

type Safeguards = Pick<
  Subject,
  | 'signals'
  | 'checks'
  | 'stages'
  | 'fileSchemas'
  | 'unitReports'
  | 'sealsFirstValues'
  | 'isTierCounted'
  | 'isBlind'
>

/** Detectors act only on the triggers of a rollback grant, and only on metrics that are defined. */
export function safeguardsOf(
  state: State,
  body: ProposeBody,
  { rules, terms }: Pick<BindingRules, 'rules' | 'terms'>,
): Safeguards {
  // Only the paths count here, so any flag stands for that of a step.
  const chosen = choicesToTry(body.ops, () => [])?.tried.flat()
  // A standing approval is guarded by what will guard its uses.
  if (chosen !== undefined) {
    const ops = [...new Map(chosen.map((op) => [op.path, op])).values()]
    return safeguardsOf(state, { ...body, kind: 'config', ops }, { rules, terms })
  }
  const grant = decideGrantTerms(rules, body, terms)
  const granted = { paths: body.ops.map(({ path }) => path), stages: body.stages }
  const triggers =
    grant.kind === 'granted' ? actingTriggers(state, granted, grant.terms.triggers) : []
  // Reports at lower levels keep the fields that they have always had.
  const stages = predates(state.governance, 'unitReports') ? 0 : (body.stages?.length ?? 0)
  const schemas = predates(state.governance, 'fileSchemas')
    ? []
    : findFileSchemas(state, granted.paths)
  return {
    signals: triggers.filter((name) => state.governance.signals.has(name)),
    checks: requiredChecks(state.governance, rules, body).map(({ name }) => name),
    ...(schemas.length > 0 && { fileSchemas: schemas.map(({ name, globs }) => ({ name, globs })) }),
    ...(stages > 1 && { stages }),
    // An author may name this trigger too, but only a rule makes the detectors act on it.
    ...(terms.reports && triggers.includes(replicaReportsTrigger) && { unitReports: true }),
    ...(countsTier(rules) && { isTierCounted: true }),
    ...(countsTier(rules) && isBlindWrite(state, body) && { isBlind: true }),
    ...(sealsFirstValues(state, body, rules) && { sealsFirstValues: true }),
  }
}

const countsTier = (rules: BindingRules['rules']): boolean =>
  rules.some(({ rule }) => rule.risk !== undefined)

/** False if a rule depends on the tier, because sealing must never lower what a rule demands. */
function sealsFirstValues(
  state: State,
  { ops, rollback }: ProposeBody,
  rules: BindingRules['rules'],
): boolean {
  if (rollback !== undefined || countsTier(rules)) return false
  const sealed = ops.filter((op) => 'sealed' in op)
  const isForOwner = sealed.every(
    (op) =>
      readSealedFor(op.sealed)?.every(({ service }) =>
        isWithin(findService(state, service)?.prefixes, op.path),
      ) === true,
  )
  return (
    sealed.length > 0 &&
    isForOwner &&
    areFirstValues(
      state,
      ops.map(({ path }) => path),
    )
  )
}

export function proposalOf({ state, reader }: ReadContext, change: ChangeRow): RiskProposal {
  const body = reader.body(change)
  const { ops, rollback, dependsOn = [] } = body
  const safeguards = safeguardsOf(state, body, reader.binding(change))
  const { changeId, title, author } = change
  const planOps = rollback?.ops ?? []
  return {
    changeId,
    title,
    author,
    ops,
    planOps,
    dependsOn,
    replaced: findReplaced(state, body),
    parts: reader.parts(change),
    safeguards,
  }
}

/** Gives up if a snapshot replaces the state, because the old state's store is then closed. */
export function* gatherSubject(
  current: () => ReadContext,
  find: (context: ReadContext) => RiskProposal | undefined,
  undeliverable: readonly Finding[] = [],
): Steps<Subject | undefined> {
  const [context, proposal] = yield* paced(() => [current(), find(current())] as const)
  if (proposal === undefined) return undefined
  const steps = subjectOf(context, proposal, undeliverable)
  while (current().state === context.state) {
    const step = steps.next()
    if (step.done === true) return step.value
    yield step.value
  }
  return undefined
}

/**
 * Returns undefined if every value is sealed: there is nothing to analyse, and without a report the top tier applies.
 * If only some are sealed, or a service could not start with them, there is a report all the same.
 */
function* subjectOf(
  context: ReadContext,
  proposal: RiskProposal,
  undeliverable: readonly Finding[],
): Steps<Subject | undefined> {
  const { state } = context
  const { changeId, title, author, ops, planOps, dependsOn } = proposal
  if (undeliverable.length === 0 && [...ops, ...planOps].every((op) => 'sealed' in op))
    return undefined
  const approvals = approvalsAfter(context, ops)
  // Every reader of the change gets its report, whose findings could quote any input or confirm a guess at it.
  const filter = filterForReadersOf(context, shownByOps([...ops, ...planOps], proposal.parts))
  const own = { changeId, title, dependsOn, edits: yield* editsOf(state, ops, proposal) }
  const plan = planOps.length > 0 ? yield* planOf(context, proposal) : undefined
  const written = [...(plan?.edits ?? []), ...own.edits]
  // A report on only the open part of a layout could rate the change too low.
  if (written.some((edit) => openPartOf(edit, filter) !== edit)) return undefined
  const footprint = new Footprint(ops.map(({ path }) => path))
  const open = (yield* overlappingOpen(context, own, footprint)).map((other) =>
    filter.titled(withOpenEdits(other, filter)),
  )
  const baking = (yield* overlappingBaking(state, footprint))
    .filter((other) => other.changeId !== proposal.replaced?.changeId)
    .map((other) => filter.titled({ ...other, paths: other.paths.filter(filter.sees) }))
    .filter(({ paths }) => paths.length > 0)
  // A step of a restricted flag is tried without its rules.
  const choices = choicesToTry(ops, (path) => (filter.sees(path) ? state.valueAt(path) : []))
  const chosenOps = [...new Map(choices?.tried.flat().map((op) => [op.path, op])).values()]
  const restricted = chosenOps.map(({ path }) => path).filter((path) => !filter.sees(path))
  const chosen = yield* editsOf(
    state,
    chosenOps.filter(({ path }) => filter.sees(path)),
    proposal,
  )
  const paths = choices ? new Set(chosen.map(({ path }) => path)) : footprint.paths
  const history: PastChange[] = []
  for (const whole of yield* pastChanges(state, paths)) {
    const past = withoutRedacted(state, whole, filter)
    const seen = withOpenEdits(choices ? yield* unlessSwitchedBack(state, past) : past, filter)
    if (seen.edits.length > 0) history.push(seen)
    if (!filter.seesAll) yield 0
  }
  const { values, limits } = yield* surroundingsOf(state, [...written, ...chosen], history, filter)
  return {
    ...own,
    ...sealedAmong(ops),
    ...(plan && { plan }),
    ...(choices && { choices: { ...choices, restricted } }),
    ...approvals,
    ...(undeliverable.length > 0 && { undeliverable }),
    ...(yield* aroundLayouts(state, choices ? chosen : own.edits, plan?.edits ?? [], filter)),
    ...proposal.safeguards,
    limits: [...(hasOlderChanges(state) ? ['history' as const] : []), ...limits],
    author,
    now: state.logTime,
    configuration: configurationOf(values),
    open,
    baking,
    history,
  }
}

/** Leaves out the edits that wrote or replaced a redacted value. */
function withoutRedacted(state: State, past: PastChange, filter: ReadFilter): PastChange {
  if (filter.redacted.size === 0) return past
  const { written = [] } = state.activationOf(state.changes.get(past.changeId)) ?? {}
  const edits = past.edits.filter(({ path }) => {
    const { modRevision = 0, previousModRevision = 0 } = atPath(written, path) ?? {}
    return [modRevision, previousModRevision].every((one) =>
      filter.seesWrite({ path, modRevision: one }),
    )
  })
  return edits.length === past.edits.length ? past : { ...past, edits }
}

/** Returns the same object if nothing is hidden, because the analysis thread is sent each past change only once. */
function withOpenEdits<Change extends Pick<RiskPlan, 'edits'>>(
  change: Change,
  filter: ReadFilter,
): Change {
  if (filter.seesAllPaths) return change
  const edits = change.edits.flatMap((edit) => openPartOf(edit, filter) ?? [])
  return change.edits.every((edit, at) => edit === edits[at]) ? change : { ...change, edits }
}

function openPartOf(edit: RiskEdit, filter: ReadFilter): RiskEdit | undefined {
  const { path } = edit
  if (!filter.sees(path)) return undefined
  const [before, after] = [edit.before, edit.after].map((value) =>
    value === undefined ? value : filter.value(path, value),
  )
  return before === edit.before && after === edit.after ? edit : { path, before, after }
}

function sealedAmong(ops: readonly Op[]): Pick<Subject, 'sealed'> {
  const sealed = ops.filter((op) => 'sealed' in op).map(({ path }) => path)
  return sealed.length === 0 ? {} : { sealed }
}

function* planOf(context: ReadContext, proposal: RiskProposal): Steps<RiskPlan> {
  const { ops, planOps } = proposal
  // A path that the plan does not name keeps the change's value.
  const left = new Map([...ops, ...planOps].map((op) => [op.path, op]))
  return {
    edits: yield* editsOf(context.state, planOps, proposal),
    ...sealedAmong(planOps),
    ...approvalsAfter(context, [...left.values()]),
  }
}

function* editsOf(
  state: State,
  ops: readonly Op[],
  { parts, replaced }: RiskProposal,
): Steps<readonly RiskEdit[]> {
  const { written = [] } = state.activationOf(replaced) ?? {}
  const edits: RiskEdit[] = []
  for (const op of ops) {
    // A sealed value cannot be analysed.
    if ('sealed' in op) continue
    const base = atPath(written, op.path)?.previousModRevision
    const row =
      base === undefined ? state.entries.get(op.path) : state.writes.get(writeRowId(op.path, base))
    const before = valueIn(row?.content)
    edits.push({ path: op.path, before, after: valueIn(contentAfter(op, parts)) })
    yield 0
  }
  return edits
}

/** Returns how these ops affect the approval of later changes. Empty for a change that cannot affect it. */
function approvalsAfter(
  { constants, state }: Pick<ReadContext, 'constants' | 'state'>,
  ops: readonly Op[],
): Pick<Subject, 'approvals'> {
  const kind = kindOfPath(ops[0]?.path ?? '')
  if (kind === null || !changesGovernance(kind)) return {}
  const { governance } = state
  const decoded = decodeDocuments(ops, governance.featureLevel)
  if (decoded.kind === 'refused') return {}
  const after = overlay(governance, decoded.documents)
  const gaps = findApprovalGaps({
    before: governance,
    after,
    registeredAt: (keyId) => state.keys.get(keyId)?.registeredAt,
    coolOffMs: constants.coolOffMs,
    now: state.logTime,
  })
  const { coolOff, defaults } = constants.genesis
  const describe = kind === 'identity' ? describeLostPowers : describeNarrowedRollbacks
  const lostPowers = describe(governance, after)
  return { approvals: { gaps, coolOff, defaults, lostPowers } }
}
