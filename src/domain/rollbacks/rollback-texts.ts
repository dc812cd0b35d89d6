/** How a change can be undone. Approving the change also approves this rollback. */
import {
  featureLevelPath,
  replicaReportsTrigger,
  type ProposeBody,
} from '../../core/approval/index.js'
import { lengthText } from '../../base/time-text.js'
import type { RollbackView, ReviewSummary } from '../queries/index.js'
import {
  ageMark,
  changeMark,
  escapeLine,
  joinPhrases,
  phrase,
  plainWords,
  timeMark,
  type Phrase,
} from '../wording/index.js'

interface Options {
  readonly nowMs: number
  readonly isStaged: boolean
  /** With more steps than this, their paths are only counted. */
  readonly stepsMax?: number
}

export function describeRollback(
  rollback: RollbackView,
  options: Options,
): { readonly head: Phrase; readonly details: readonly Phrase[] } {
  const { state, why, steps, stays, triggers, by, asked, first, expectedMs = 0 } = rollback
  if (raisesLevel(rollback)) return { head: levelStaysText, details: [] }
  if (state === 'none') return { head: `${byAnotherChange}${whyNoRollback(why)}`, details: [] }
  const later = joinPhrases(first.map((id) => changeMark(id)))
  const before = first.length === 0 ? [] : [phrase`roll back these later changes first: ${later}`]
  if (isRollbackFrozen(rollback)) return { head: 'A freeze stops its rollback.', details: before }
  if (isDependedOn(rollback)) return { head: escapeLine(why), details: [] }
  if (state === 'closed') {
    const ended = by.length === 0 ? '' : ` ${escapeLine(plainWords(why))}`
    return { head: `${byAnotherChange}${ended}`, details: before }
  }
  const notRestored: Phrase = { as: 'warning', text: 'does not restore' }
  const details = [
    ...stepTexts(steps, options),
    ...stays.map((path) => phrase`${notRestored} ${escapeLine(path)}`),
    rollbackNeedsText(rollback),
    ...(triggers.includes(replicaReportsTrigger)
      ? ['Detectors request it when replicas refuse the change, fail or fall silent.']
      : []),
    ...(asked.length === 0 ? [] : [`requested by ${asked.map(escapeLine).join(', ')}`]),
    ...(expectedMs < 1000
      ? []
      : [`recent rollbacks usually took up to ${lengthText(expectedMs / 1000)}`]),
    ...before,
    ...closingPhrases(rollback),
    ...standingPhrases(rollback),
  ]
  return { head: windowPhrase(rollback, options), details }
}

function closingPhrases({ closes = [] }: RollbackView): readonly Phrase[] {
  if (closes.length === 0) return []
  const verb: Phrase = { as: 'warning', text: 'closes' }
  const ids = joinPhrases(closes.map((id) => changeMark(id)))
  return [
    phrase`${verb} these open changes, which must then be proposed and approved again: ${ids}`,
  ]
}

function* standingPhrases({ overwrites, suspends }: RollbackView): Iterable<Phrase> {
  const verb = (text: string): Phrase => ({ as: 'warning', text })
  if (overwrites !== undefined) {
    const ids = joinPhrases(overwrites.map((id) => changeMark(id)))
    yield phrase`${verb('overwrites')} what was chosen since under a standing approval: ${ids}`
  }
  if (suspends !== undefined) {
    const names = suspends.map(escapeLine).join(', ')
    yield phrase`${verb('suspends')} these standing approvals, until a quorum renews them: ${names}`
  }
}

/** Unlike other obstacles, a freeze ends, and may stop a proposed rollback too. */
export const isRollbackFrozen = (rollback: RollbackView): boolean => rollback.code === 'FROZEN'

/** Unlike a later write, a dependent change does not stop a proposed rollback. */
export const isDependedOn = (rollback: RollbackView): boolean => rollback.code === 'DEPENDED_ON'

export const raisesLevel = ({ stays, by }: RollbackView): boolean =>
  by.length === 0 && stays.includes(featureLevelPath)

export const levelStaysText = 'This cannot be undone, because the feature level never falls.'

/** Reports whether the deadline of an emergency raises an alarm, and rolls nothing back. */
export function onlyAlarms(
  review: Pick<ReviewSummary, 'isOverwritten' | 'retiresSecret'> | null | undefined,
): boolean {
  return review?.isOverwritten === true || review?.retiresSecret === true
}

export const staysForSecretText =
  'It replaces a secret, so it stays even if it is not ratified in time. That raises an alarm.'

const byAnotherChange = 'To undo this, a new change has to be approved.'

function windowPhrase({ state, until, forMs }: RollbackView, { nowMs, isStaged }: Options): Phrase {
  if (forMs === 0) {
    return `${state === 'planned' ? 'pre-approved' : 'available'} only until the last stage begins; after that, the old values need new approvals`
  }
  const length = lengthText(forMs / 1000)
  const afterRollout = `until ${length} after the change reaches all replicas`
  if (state === 'planned') {
    return `pre-approved ${isStaged ? afterRollout : `for ${length} after activation`}`
  }
  if (until === undefined) return `available ${isStaged ? afterRollout : `for ${length}`}`
  return phrase`available until ${timeMark(until)} (${ageMark(until, nowMs)})`
}

const doing = {
  restores: 'restores',
  deletes: 'deletes',
  writes: 'writes the planned value to',
} as const

function stepTexts(steps: RollbackView['steps'], { stepsMax = Infinity }: Options): string[] {
  if (steps.length <= stepsMax) {
    return steps.map(({ path, does }) => `${doing[does]} ${escapeLine(path)}`)
  }
  return [...new Set(steps.map(({ does }) => does))].map((verb) => {
    const { length } = steps.filter(({ does }) => does === verb)
    return `${doing[verb]} ${length} of its ${steps.length} paths`
  })
}

export function rollbackNeedsText({ by, people }: Pick<RollbackView, 'by' | 'people'>): string {
  const rules = by.map(({ policy, rule, lines }) => {
    const each = lines.map(({ count, group }) => `${count} from ${escapeLine(group)}`)
    return `${each.join(' or ')} (${escapeLine(policy)}/${escapeLine(rule)})`
  })
  const able = people.length === 0 ? 'nobody at the moment' : people.map(escapeLine).join(', ')
  return `needs ${rules.join(', and ')}; can request it: ${able}`
}

const reasons: Readonly<Record<string, string>> = {
  author: 'It was proposed without a rollback.',
  delay: 'Its rollback plan weakens a rule, and that needs a delay.',
  revocation: 'One person cannot undo a revocation, or give access back.',
  secret: 'It replaces a secret, and its author has not said that the old one stays valid.',
  standing: 'One person can suspend it at any time, with `countersign allow NAME --suspend`.',
  'one-way': 'All of its paths are one-way.',
  paths: 'Only some of its paths may be rolled back. Propose those on their own to get one.',
}

/** The common reasons, which need no explanation: most rules and kinds of change provide no rollback. */
const usual: ReadonlySet<string> = new Set(['rules', 'bake', 'node'])

/** Returns a sentence to append, with a leading space, for the `why` of a rollback in the state `none`. */
function whyNoRollback(why: string): string {
  return usual.has(why) ? '' : ` ${reasons[why] ?? `(${escapeLine(why)})`}`
}

/** Warns of a rollback plan that the author asked for and will not get. The change is accepted all the same. */
export function ungrantedPlanText(
  { rollback, kind }: Pick<ProposeBody, 'rollback' | 'kind'>,
  rollbackPlan: RollbackView | undefined,
): string | undefined {
  if (rollback === undefined || rollback.plan === 'none' || rollbackPlan?.state !== 'none')
    return undefined
  // It lets an emergency that replaces a secret lapse, also without a grant.
  if (kind === 'emergency') return undefined
  const why = usual.has(rollbackPlan.why)
    ? ' Its rules grant no rollback.'
    : whyNoRollback(rollbackPlan.why)
  return `The rollback plan of this change (${rollback.plan}) has no effect.${rollbackPlan.why === 'level' ? '' : why}`
}
