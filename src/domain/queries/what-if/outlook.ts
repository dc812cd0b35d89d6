/** Predicts what other people or policies would mean for a change, with the state machine's own checks. */
import { predates, type Id, type Rule } from '../../../core/approval/index.js'
import type { Terms } from '../../../core/approval/rules/terms.js'
import { ticketRefusal } from '../../../core/approval/rules/tickets.js'
import { definedFields } from '../../../base/defined-fields.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import { checkSecrets, plainWritesOf } from '../../risk/index.js'
import { canonicalText, type Json } from '../../../core/signing/index.js'
import {
  failedCheckObstacle,
  pendingCheckObstacle,
} from '../../../core/state-machine/checks/standing.js'
import { checkAuthor, whyDecisionFails } from '../../../core/state-machine/counted-approvals.js'
import { approvalObstacle, timingObstacle } from '../../../core/state-machine/guard.js'
import { reevaluate } from '../../../core/state-machine/lifecycle.js'
import {
  checkPromotion,
  promotionObstacle,
  standings,
} from '../../../core/state-machine/promotion/obstacle.js'
import { checkLayoutsByPath } from '../../../core/state-machine/propose.js'
import { checkStaged } from '../../../core/state-machine/rollback/plan.js'
import { stagesObstacle } from '../../../core/state-machine/stages/required.js'
import { valueIn } from '../../../core/state-machine/state/config-tree.js'
import { vetoesBy } from '../../../core/state-machine/veto.js'
import {
  buildScene,
  type WhatIfCircumstances,
  type GovernanceSnapshot,
  type Scene,
} from './scene.js'

export interface Outlook {
  /** `not-passed-today`: today's people and rules would stop the past change for the same reasons. */
  readonly effect:
    | 'voided'
    | 'rejected'
    | 'reopened'
    | 'approvals-lost'
    | 'blocked'
    | 'not-passed'
    | 'not-passed-today'
    | 'none'
  readonly why?: Refusal
  /** Every obstacle that the edit adds. */
  readonly obstacles: readonly Refusal[]
  /** The people whose approvals would stop counting. */
  readonly lost: readonly Id[]
  /** The fields of rules that may stop the change, and could not be evaluated. */
  readonly notEvaluated: readonly (keyof Rule)[]
}

interface Comparison {
  readonly around: WhatIfCircumstances
  readonly now: Scene
  readonly then: Scene
}

/**
 * How each field of a rule is accounted for. `checked`: {@link findObstacles} covers it. A function reports whether the
 * answer depends on something that a reader cannot reconstruct.
 */
export const ruleFieldsInWhatIf: Readonly<
  Record<keyof Rule, 'checked' | 'stops nothing' | ((sides: Comparison) => boolean)>
> = {
  id: 'stops nothing',
  note: 'stops nothing',
  notify: 'stops nothing',
  kind: 'checked',
  paths: 'checked',
  propose: 'checked',
  need: 'checked',
  veto: 'checked',
  distinct: 'checked',
  keys: 'checked',
  risk: 'checked',
  origins: 'checked',
  windows: 'checked',
  checks: 'checked',
  ticket: 'checked',
  secrets: 'checked',
  notSecret: 'checked',
  rollback: 'checked',
  stages: (sides) =>
    mayBeExempt(sides.then) && (isEdited(sides, 'stages') || isEdited(sides, 'risk')),
  promote: mayLackPromotion,
  open: (sides) => sides.around.change.kind !== 'emergency' && mayExpire(sides, 'openMs'),
  ttl: (sides) => sides.around.change.kind === 'emergency' && mayExpire(sides, 'openMs'),
  use: (sides) => mayExpire(sides, 'useMs'),
  weakeningDelay: ({ around: { change }, now, then }) =>
    change.kind !== 'config' &&
    change.activation?.weakening !== 'no' &&
    termsOf(then).weakeningDelayMs > termsOf(now).weakeningDelayMs,
  bake: (sides) => sides.around.change.activation !== undefined && isEdited(sides, 'bake'),
  ratify: (sides) => isEdited(sides, 'ratify'),
}

export function predictOutlook(
  around: WhatIfCircumstances,
  before: GovernanceSnapshot,
  after: GovernanceSnapshot,
): Outlook {
  const now = buildScene(around, before)
  const then = buildScene(around, after)
  const notEvaluated = Object.entries(ruleFieldsInWhatIf).flatMap(([field, how]) =>
    typeof how === 'function' && how({ around, now, then }) ? (field as keyof Rule) : [],
  )
  const known = new Set(findObstacles(now, around).map(({ message }) => message))
  const all = findObstacles(then, around)
  const obstacles = all.filter(({ message }) => !known.has(message))
  const found = { obstacles, lost: [], notEvaluated }
  if (around.change.activation === undefined) return { ...found, ...reevaluated(then, obstacles) }
  const [why] = [...obstacles, ...all]
  if (why === undefined) return { ...found, effect: 'none' }
  return { ...found, why, effect: obstacles.length > 0 ? 'not-passed' : 'not-passed-today' }
}

function reevaluated(
  { context, row }: Scene,
  [obstacle]: readonly Refusal[],
): Pick<Outlook, 'effect' | 'why' | 'lost'> {
  reevaluate(context, row)
  const after = context.state.changes.get(row.changeId) ?? row
  const reason = after.closed?.reason
  if (reason !== undefined)
    return { effect: after.state === 'VOIDED' ? 'voided' : 'rejected', why: reason, lost: [] }
  const failing = context.state.decisionIndex.of(row.changeId).flatMap((one) => {
    const why = one.word === 'approve' ? whyDecisionFails(context, after, one) : null
    return why === null ? [] : { person: one.person, why }
  })
  const lost = failing.map(({ person }) => person)
  const isReopened = row.state === 'APPROVED' && after.state === 'OPEN'
  if (!isReopened && lost.length === 0) {
    return obstacle === undefined
      ? { effect: 'none', lost }
      : { effect: 'blocked', why: obstacle, lost }
  }
  const why = failing.some((one) => one.why.code === 'RULES_CHANGED')
    ? refusal('RULES_CHANGED', 'Different rules would apply. Everybody must approve again.')
    : (approvalObstacle(context, after) ?? undefined)
  return { effect: isReopened ? 'reopened' : 'approvals-lost', lost, ...definedFields({ why }) }
}

/** Runs the checks that depend on people and policies. An open change has been admitted, and may get more approvals. */
function findObstacles(scene: Scene, around: WhatIfCircumstances): readonly Refusal[] {
  const { context, row } = scene
  const { state, reader } = context
  const body = reader.body(row)
  const binding = reader.binding(row)
  // The other rules bind its standing approval, which is a past change of its own.
  if (row.isChoice)
    return [checkAuthor(context, body, binding), timingObstacle(context, row)].flatMap(
      (one) => one ?? [],
    )
  const ofPast = (): readonly (Refusal | null | undefined)[] => [
    checkAuthor(context, body, binding),
    predates(context.state.governance, 'effects') ? checkLayoutsByPath(context, body) : null,
    checkSecrets(
      plainWritesOf(body, reader.revision(row.changeId, row.revision).detached),
      () => [...state.governance.policies()],
      (path) => valueIn(state.entries.get(path)?.content),
    ),
    approvalObstacle(context, row),
    vetoesBy(context, row)[0]?.reason,
  ]
  return [
    ...(around.change.activation === undefined ? [] : ofPast()),
    ticketRefusal(binding.rules, body),
    mayBeExempt(scene) ? null : stagesObstacle(context, row),
    checkStaged(context, body, binding),
    promotionFault(scene, around),
    failedCheckObstacle(context, row),
    pendingCheckObstacle(context, row),
    timingObstacle(context, row),
  ].flatMap((obstacle) => obstacle ?? [])
}

function promotionFault(scene: Scene, around: WhatIfCircumstances): Refusal | null {
  if (mayBeExempt(scene) || !around.isComplete) return null
  const { context, row } = scene
  const { reader } = context
  const refused =
    around.change.activation &&
    checkPromotion(context, reader.body(row), reader.binding(row), reader.parts(row))
  return refused ?? (isPromotionUnknown(scene, around) ? null : promotionObstacle(context, row))
}

/** The nodes keep a record of replicas only under a rule that is in force. A value that is too young fails without it. */
function isPromotionUnknown(scene: Scene, { isComplete }: WhatIfCircumstances): boolean {
  if (mayBeExempt(scene) || !isComplete) return true
  const { logTime } = scene.context.state
  const unmet = standings(scene.context, scene.row).filter(({ at = Infinity }) => at > logTime)
  return (
    unmet.length > 0 &&
    unmet.every(({ since = Infinity, requiredMs }) => since + requiredMs <= logTime)
  )
}

function mayLackPromotion(sides: Comparison): boolean {
  const { around, now, then } = sides
  const { rules } = then.context.reader.binding(then.row)
  if (!rules.some(({ rule }) => rule.promote) || !isPromotionUnknown(then, around)) return false
  // The cluster itself has checked a change that was activated under today's rules.
  const { rulesDigest } = around.change.activation ?? around.change
  const isEvaluated = rulesDigest === around.change.rulesDigest && isPromotionUnknown(now, around)
  return !isEvaluated || isEdited(sides, 'promote')
}

/**
 * A rollback needs neither stages nor a promotion while its target bakes, and no view says until when that was.
 * Nor does a view say whether a temporary change without stages extends another.
 */
function mayBeExempt({ context, row }: Scene): boolean {
  const { lasts, stages } = context.reader.body(row)
  return row.kind === 'rollback' || (lasts !== undefined && stages === undefined)
}

const termsOf = ({ context, row }: Scene): Terms => context.reader.binding(row).terms

/** Reports whether the change would fall under a value of this field that it does not fall under today. */
function isEdited({ now, then }: Comparison, field: keyof Rule): boolean {
  const valuesIn = ({ context, row }: Scene): readonly string[] =>
    context.reader
      .binding(row)
      .rules.flatMap(({ rule }) => (field in rule ? canonicalText(rule[field] as Json) : []))
  return valuesIn(then).some((value) => !valuesIn(now).includes(value))
}

/** A deadline counts from a Tick that no view shows. It is certainly met if the change as a whole took less time. */
function mayExpire(
  { around: { change }, now, then }: Comparison,
  term: 'openMs' | 'useMs',
): boolean {
  const tookMs = then.context.state.logTime - change.openedAt
  return termsOf(then)[term] < termsOf(now)[term] && termsOf(then)[term] <= tookMs
}
