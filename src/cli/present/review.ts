/** Renders everything that the signature will cover. */
import { isOpen, type ChangeState } from '../../core/approval/index.js'
import {
  conditionTerms,
  newKeyCheck,
  newNodeCheck,
  newRecipientCheck,
  originTerms,
  signatoryText,
  type questions,
  type ShownSignatory,
  type SignedTerm,
} from '../../domain/review/index.js'
import { plainText } from '../../domain/wording/index.js'
import { trialWarning, type ShownTrial } from '../../domain/trials/index.js'
import { startWarningGist } from '../../domain/risk/index.js'
import type { FeatureReason } from '../../domain/risk/models/index.js'
import { shortCode } from '../../core/signing/index.js'
import type { DiffView } from '../../domain/queries/index.js'
import type { RequestedDeployment, Reviewed } from '../../client/changes/index.js'
import { momentText } from '../../domain/formats/index.js'
import type { Detail } from '../output.js'
import { escapeLine, escapeLines, flatLines, type Style } from '../terminal-text.js'
import { shortId } from '../../base/short-id.js'
import { timeText } from '../../base/time-text.js'
import { shortHashes, type RiskGist } from './risk.js'
import { changeLines, planLines } from './diff.js'
import type { FileNotes } from './file.js'
import { newServiceLines } from './new-service.js'

interface ReviewOptions {
  readonly style: Style
  readonly detail: Detail
  /** The state of the change, or how far its proposal has come. A preview has no id to look up its JSON by. */
  readonly stage?: ChangeState | 'preview' | 'proposal'
  /** The people that a brief heading names as approvers. */
  readonly approvers?: readonly string[]
  readonly notes?: FileNotes
}

/** Callers end their sheet with `codeLines` or `signingLines`. */
export function reviewLines(reviewed: Reviewed, options: ReviewOptions): string[] {
  return joinSections([headLines(reviewed, options), writeLines(reviewed, options)], options.detail)
}

/** Only a whole sheet is long enough to need empty lines. */
export function joinSections(sections: readonly (readonly string[])[], detail: Detail): string[] {
  return sections
    .filter((lines) => lines.length > 0)
    .flatMap((lines, at) => (detail === 'whole' && at > 0 ? ['', ...lines] : lines))
}

/** Renders the signed fields other than the values. The title comes last in its line, so it cannot pose as another. */
export function headLines(
  reviewed: Reviewed,
  { style, detail, approvers = [] }: ReviewOptions,
): string[] {
  const { changeId, revision, kind, person, title } = reviewed.body
  const isWhole = detail === 'whole'
  const facts = [
    `Change ${changeId} by ${escapeLine(person)}`,
    ...(isWhole || revision !== 1 ? [`revision ${revision}`] : []),
    ...(isWhole || kind !== 'config' ? [escapeLine(kind)] : []),
    ...(approvers.length === 0 ? [] : [`approved by ${approvers.map(escapeLine).join(', ')}`]),
  ]
  // The author needs a line only for a sponsor or a model.
  const terms = termsOf(reviewed)
    .filter((term) => isWhole || !isInDiff(term))
    .filter(({ name, lines }) => name !== 'author' || plainText(lines) !== person)
  return [
    `${facts.join(', ')}: ${style.bold(escapeLine(title))}`,
    ...factLines(joinStages(terms)),
    ...rationaleLines(reviewed),
  ]
}

/** The diff has the readers of a sealed value and its fingerprint, but does not say that it holds JSON. */
const isInDiff = ({ kind }: SignedTerm): boolean => kind === 'sealed-text'

function writeLines(
  reviewed: Reviewed,
  { style, detail, stage = 'proposal', notes }: ReviewOptions,
): string[] {
  const { body, diff, rollbackDiff, defaults, pastDiff, login } = reviewed
  const state = stage === 'preview' || stage === 'proposal' ? 'OPEN' : stage
  const maySumUp = detail === 'brief' && isOpen(state) && rollbackDiff.length === 0
  const summary = maySumUp ? newServiceLines(diff, style) : undefined
  if (summary !== undefined) return summary
  const when = stage === 'proposal' ? ', once it is proposed' : ''
  const hint = `As JSON${when}: countersign diff ${shortId(body.changeId)}`
  const whole =
    stage === 'preview' ? ': add --json' : `${when}: countersign diff ${shortId(body.changeId)}`
  const jsonHint = stage === 'preview' ? undefined : hint
  const options = {
    ...notes,
    detail,
    defaults,
    pastDiff,
    jsonHint,
    wholeHint: `To see all${whole}`,
  }
  return flatLines([
    changeLines(diff, style, state, body.kind, options),
    rollbackDiff.length > 0 && [
      style.bold('A rollback would write:'),
      planLines(diff, rollbackDiff, style, options),
    ],
    reviewed.missing.length > 0 &&
      style.red(`Large values that are not available and not shown: ${reviewed.missing.length}`),
    isOpen(state) && diff.flatMap((item) => newKeyLines(item, login?.keyId)),
    login !== undefined && (login.keyId === undefined ? style.red : style.bold)(login.text),
  ])
}

export function codeLines(reviewed: Reviewed, { style, detail }: ReviewOptions): string[] {
  return [
    ...(detail === 'whole' ? fact('digest', reviewed.contentDigest) : []),
    ...fact('fingerprint', codeText(reviewed, style)),
  ]
}

export function codeText({ diff, contentDigest }: Reviewed, style: Style): string {
  // A new key or node has a short code too.
  const whose = diff.some((item) => newKeyLines(item).length > 0) ? ' (of this change)' : ''
  return `${style.bold(shortCode(contentDigest))}${whose}`
}

/** Renders the signed fields other than the title, the reason and the values. */
export function termLines(reviewed: Reviewed): string[] {
  return factLines(termsOf(reviewed))
}

function termsOf({ body, targetTitle, deploymentRisk }: Reviewed): SignedTerm[] {
  const deploymentNotes = deploymentRisk === undefined ? [] : [codeRiskTerm(deploymentRisk)]
  const context = { body, timeText, momentText, targetTitle, deploymentNotes }
  return [...originTerms(context), ...conditionTerms(context)]
}

function factLines(terms: readonly SignedTerm[]): string[] {
  return terms.flatMap(({ name, lines }) =>
    lines.flatMap((line, at) => fact(at === 0 ? name : '', plainText(line))),
  )
}

/** Puts all stages into the line of the first. */
export function joinStages(terms: readonly SignedTerm[]): SignedTerm[] {
  const later = terms.filter(({ kind }) => kind === 'later-stage')
  const rest = later.map(({ lines }) => [', then to ', lines])
  return terms
    .filter((term) => !later.includes(term))
    .map((term) => (term.kind === 'first-stage' ? { ...term, lines: [[term.lines, rest]] } : term))
}

/** `clusterName` is undefined if only the cluster id is known. */
export function signatoryLines(
  signatory: ShownSignatory,
  clusterName: string | undefined,
): string[] {
  return fact('you sign as', signatoryText(signatory, clusterName, timeText))
}

export function commentLines(word: ReviewWord, comment: string | undefined): string[] {
  return comment === undefined
    ? []
    : fact(word === 'reject' ? 'your reason' : 'comment', `"${escapeLine(comment)}"`)
}

export function fact(name: string, value: string): string[] {
  return [`  ${name.padEnd(11)} ${value}`]
}

function newKeyLines({ path, before, after }: DiffView, confirmedKeyId?: string): string[] {
  const recipient = newRecipientCheck(path, before, after)
  if (recipient !== undefined) return [recipient]
  if (before !== undefined) return []
  const node = newNodeCheck(path, after)
  if (node !== undefined) return [node]
  const key = newKeyCheck(path, after, confirmedKeyId)
  if (key === undefined) return []
  return [`New key of ${key.owner}: its fingerprint is ${key.code}. ${key.check}`]
}

function rationaleLines({ body, rationale }: Reviewed): string[] {
  if (body.rationaleDigest === undefined) return []
  if (rationale === undefined) return fact('reason', '(not available; only its hash is signed)')
  return textLines('reason', rationale)
}

/** A fact whose text may have several lines. */
export function textLines(name: string, text: string): string[] {
  const [first = '', ...rest] = escapeLines(text).trim().split('\n')
  return [...fact(name, first), ...rest.map((line) => `${' '.repeat(14)}${line}`)]
}

function codeRiskTerm({
  chancePpm,
  reasons,
  isShallow,
}: NonNullable<RequestedDeployment['risk']>): SignedTerm {
  const percent = (chancePpm / 10_000).toFixed(0)
  const lines = [
    `${percent} % of similar code changes caused a bug in other projects`,
    ...reasons.map(reasonText),
  ]
  if (isShallow) lines.push('The clone is shallow. The estimate needs the older commits.')
  return { name: 'code risk', lines }
}

function reasonText({ meaning, valueMilli, logOddsMilli }: FeatureReason): string {
  const value = Number((valueMilli / 1000).toPrecision(3))
  return `${logOddsMilli > 0 ? 'higher' : 'lower'}: ${meaning} = ${value}`
}

export type ReviewWord = keyof typeof questions

export interface PromptedChange extends RiskGist {
  readonly title: string
  readonly warnings?: readonly string[] | undefined
  readonly trials?: readonly ShownTrial[]
  /** Says that replicas fail with the values that it promotes. */
  readonly sourceFailure?: string | undefined
}

export function decisionQuestion(
  word: keyof typeof wording,
  changes: readonly PromptedChange[],
): string {
  const [verb, tail] = wording[word]
  return questionOf(`${verb} ${namesOf(changes)}${tail}`, changes)
}

export function proposalQuestion(changes: readonly PromptedChange[], revision = 1): string {
  const what = revision === 1 ? 'Propose' : `Propose revision ${revision} of`
  return questionOf(`${what} ${namesOf(changes)}`, changes)
}

function questionOf(action: string, changes: readonly PromptedChange[]): string {
  const [stop] = changes.flatMap(({ warnings = [] }) =>
    warnings.flatMap((text) => startWarningGist(text) ?? []),
  )
  const reasons = [
    changes.flatMap(({ sourceFailure }) => sourceFailure ?? []).slice(0, 1),
    trialWarning(changes.flatMap(({ trials = [] }) => trials)) ?? [],
    stop === undefined ? [] : escapeLine(stop),
  ].flat()
  if (reasons.length === 0) return `${action}?${worstText(changes)}`
  const others = changes.filter(({ worst }) => worst?.ruleId !== 'service.cannot-start')
  return `${reasons.join('. ')}. ${action} anyway?${others.length === 0 ? '' : worstText(others)}`
}

const wording: Readonly<
  Record<ReviewWord | 'end' | 'suspend', readonly [verb: string, tail: string]>
> = {
  approve: ['Approve', ''],
  reject: ['Reject', ''],
  revoke: ['Revoke your approval of', ''],
  ratify: ['Ratify the emergency', ''],
  withdraw: ['Withdraw', ''],
  end: ['End', ' now'],
  suspend: ['Suspend what', ' allows'],
  activate: ['Activate', ' now'],
  rollback: ['Roll back', ' now'],
  pause: ['Pause the rollout of', ''],
  resume: ['Resume the rollout of', ''],
  waive: ['Let this stage of', ' pass without reports'],
}

function namesOf(changes: readonly PromptedChange[]): string {
  const [only] = changes
  return only !== undefined && changes.length === 1
    ? `"${escapeLine(only.title)}"`
    : `these ${changes.length} changes`
}

const severityRank = { high: 2, medium: 1, low: 0 } as const

function worstText(changes: readonly PromptedChange[]): string {
  const found = changes
    .flatMap(({ title, worst }) => (worst === undefined ? [] : [{ title, worst }]))
    .sort((a, b) => severityRank[b.worst.severity] - severityRank[a.worst.severity])
  const [first] = found
  if (first === undefined || first.worst.severity === 'low') {
    const tier = (['high', 'medium'] as const).find((one) =>
      changes.some((each) => each.tier === one),
    )
    if (tier === undefined) return ''
    return ` ${changes.length === 1 ? 'It' : 'At least one'} counts as ${tier} risk.`
  }
  const { path, severity, message } = first.worst
  const where = path === undefined ? '' : `${shortHashes(escapeLine(path))}: `
  const whose = changes.length === 1 ? '' : ` ("${escapeLine(first.title)}")`
  return ` Highest risk: ${severity}, ${where}${shortHashes(escapeLine(message))}${whose}`
}
