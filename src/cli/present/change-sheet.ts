import { isOpen, isStandingPath, restoreId } from '../../core/approval/index.js'
import { keepsRunningText } from '../../domain/deployments/words/index.js'
import { shortId } from '../../base/short-id.js'
import { findingsOfChecks } from '../../domain/checks/index.js'
import { findingsOfMarks, rulesText, splitIntoFiles } from '../../domain/review/index.js'
import { findSourceFailure, linkText, stoodSentences } from '../../domain/promotions/index.js'
import {
  nextStepTexts,
  quotedText,
  waitsForText,
  waivedStageText,
  waiverNeedsText,
  waiverText,
} from '../../domain/rollouts/words/index.js'
import {
  isRolledBack,
  revokedKeyText,
  shownReport,
  shownState,
  verifiedComment,
  whyNotCounted,
  whyRulesApply,
} from '../../domain/changes/index.js'
import { findingsOfTrials } from '../../domain/trials/index.js'
import type {
  ActionView,
  ChangeView,
  DecisionView,
  IncidentView,
  RelatedChange,
} from '../../domain/queries/index.js'
import type { OpenChange, ReplicasOfChange } from '../../client/changes/index.js'
import { openReport } from '../../client/api/index.js'
import type { Detail } from '../output.js'
import { escapeLine, flatLines, type Style } from '../terminal-text.js'
import { distanceText, timeText } from '../../base/time-text.js'
import { adoptionLine } from './adoption.js'
import { causeText } from './cause.js'
import { requestLines } from './requests.js'
import { stragglerLines } from './stragglers.js'
import { checkSection } from './checks.js'
import { conversationLines, pathCommentLines } from './conversation.js'
import { explanationLines, ratificationLines, stateText } from './state.js'
import { codeLines, fact, headLines, joinSections, reviewLines, type ReviewWord } from './review.js'
import { diffLines, namesOf } from './diff.js'
import { pathsInFiles, type FileNotes } from './file.js'
import { relatedChangeLines } from './related.js'
import { sourceLines } from './release.js'
import { riskLines, shownFindings } from './risk.js'
import {
  isPlainRollback,
  rolloutLines,
  rollbackLines,
  nodeWarningLines,
  ungrantedPlanLines,
} from './rollout.js'
import { sinceLines } from './since-revision.js'
import { endLines, standingLines } from './standing-state.js'
import { trialLines } from './trials.js'

interface SheetOptions {
  readonly style: Style
  readonly nowMs: number
  readonly detail: Detail
}

interface Options extends SheetOptions {
  readonly word: ReviewWord
  readonly person: string
  /** The changes whose sheets stand above this one. */
  readonly above?: readonly OpenChange[]
}

/** These decisions undo or hold a change, so its risk is not what the signer accepts. */
const retreats: ReadonlySet<ReviewWord> = new Set(['rollback', 'withdraw', 'pause', 'revoke'])

export function decisionSheet(found: OpenChange & ReplicasOfChange, options: Options): string[] {
  const { word, person, style, nowMs, detail } = options
  const { change, reviewed, moved } = found
  const isStaged = change.rollout !== undefined
  const isBrief = detail === 'brief'
  const { approvers, rest } = splitApprovers(change, detail)
  const { notes, placed } = notesInFiles(found, options, 'brief')
  const above = (isBrief ? (options.above ?? []) : []).flatMap((one) =>
    isOpen(one.change) ? splitIntoFiles(one.reviewed.diff).files : [],
  )
  const review = { style, detail, stage: change.state, approvers, notes: { ...notes, above } }
  const isUsualRollback =
    reviewed.body.rollback === undefined &&
    change.wayBack !== undefined &&
    change.wayBack.forMs > 0 &&
    isPlainRollback(change.wayBack)
  const sections = [
    sourceFailureLines(found, options),
    // The diff of a rollback has the values that the change wrote.
    isBrief && found.rollbackWrites !== undefined
      ? headLines(reviewed, review)
      : reviewLines(reviewed, review),
    isBrief && retreats.has(word) ? [] : trialLines(change, options),
    word === 'approve' || word === 'ratify'
      ? [...(isBrief ? [] : [`Rules: ${rulesText(change)}`]), ...whyRulesApply(change)]
      : [],
    previousLines(found),
    promotionLines(found, options),
    isBrief && retreats.has(word) ? [] : riskLines(change, style, detail, placed, reviewed),
    checkSection(change, { style, nowMs }),
    objectionLines(found, style),
    titled('Decisions so far', decisionLines(rest, style, 'brief')),
    conversationLines(change, style, 'brief', placed),
    sinceLines(found, person, style),
    moved.length === 0
      ? []
      : [
          `${style.yellow('warning')}: ${movedText(moved)} The diff above is against the values that it was proposed on.`,
        ],
    ratificationLines(change, { style, nowMs }),
    rolloutLines(change, { ...options, adoption: found.adoption }),
    isBrief && retreats.has(word) && word !== 'rollback' && change.end?.state !== 'running'
      ? []
      : warningLines(change, style),
    ungrantedPlanLines(reviewed.body, change.wayBack, style),
    // After a rejection, "To undo this" would seem to mean the rejection.
    // A standing approval is suspended, and never rolled back.
    word === 'reject' || change.paths.some(isStandingPath) || (isBrief && isUsualRollback)
      ? []
      : rollbackLines(change.wayBack, { ...options, isStaged }),
    revokedKeyLines(change, style),
    rollbackWriteLines(found, options),
    word === 'waive' ? waiverLines(found, style, nowMs) : [],
  ]
  return joinSections(sections, detail)
}

function warningLines(change: OpenChange['change'], style: Style): string[] {
  const view = shownReport(change)
  return nodeWarningLines(change, style, view && openReport(view).report)
}

/** `placed` are the paths whose notes stand at their lines. A closed change lists them all. */
function notesInFiles(
  { change, reviewed }: OpenChange,
  { style, detail }: SheetOptions,
  comments: Detail,
): { readonly notes: FileNotes; readonly placed: ReadonlySet<string> } {
  if (!isOpen(change)) return { notes: {}, placed: new Set() }
  const view = shownReport(change)
  const notes: FileNotes = {
    findings: [
      ...shownFindings(view && openReport(view).report, detail),
      ...findingsOfTrials(change),
      ...findingsOfChecks(change),
      ...findingsOfMarks(reviewed.rationale),
    ],
    commentsOn: (path) => pathCommentLines(change, path, style, comments),
  }
  return { notes, placed: pathsInFiles(reviewed.diff) }
}

/** A brief heading names the approvers, so `rest` keeps only the decisions of which there is more to say. */
function splitApprovers(
  change: ChangeView,
  detail: Detail,
): { readonly approvers: readonly string[]; readonly rest: ChangeView } {
  const { decisions } = change
  if (detail === 'whole') return { approvers: [], rest: change }
  const counted = decisions.filter(({ decision, counts }) => decision === 'approve' && counts)
  const isPlain = (one: DecisionView): boolean =>
    counted.includes(one) &&
    verifiedComment(one) === undefined &&
    !decisions.some((other) => other !== one && other.person === one.person)
  return {
    approvers: counted.map(({ person }) => person),
    rest: { ...change, decisions: decisions.filter((one) => !isPlain(one)) },
  }
}

function waiverLines(found: OpenChange & ReplicasOfChange, style: Style, nowMs: number): string[] {
  const { change } = found
  const needs = waiverNeedsText(change) ?? []
  return [replicaLines(found, style, nowMs), '', style.bold(waiverText(change)), needs].flat()
}

/** Shown last, because the values above it are the ones that the rollback replaces. */
function rollbackWriteLines(
  { rollbackWrites, reviewed }: OpenChange,
  { style, detail }: SheetOptions,
): string[] {
  if (rollbackWrites === undefined) return []
  const { items, doubt } = rollbackWrites
  return [
    style.bold('The rollback sets:'),
    ...diffLines(items, style, {
      detail,
      defaults: reviewed.defaults,
      wholeHint: 'To see all: countersign history PATH',
    }),
    ...(doubt === undefined ? [] : [`${style.yellow('warning')}: ${doubt}`]),
  ]
}

type ShownChange = OpenChange &
  ReplicasOfChange & {
    readonly incident?: IncidentView | undefined
    readonly related?: readonly RelatedChange[]
  }

export function wholeChangeLines(
  found: ShownChange,
  options: SheetOptions,
  reader?: string,
): string[] {
  const { style, nowMs, detail } = options
  const { change, reviewed } = found
  const open = isOpen(change)
  const { notes, placed } = notesInFiles(found, options, 'whole')
  const { approvers, rest } = splitApprovers(change, detail)
  const isStaged = change.rollout !== undefined
  const rollback =
    change.state === 'ROLLED_BACK' || change.standingApproval !== undefined
      ? []
      : [
          ...ungrantedPlanLines(reviewed.body, change.wayBack, style),
          ...rollbackLines(change.wayBack, { ...options, isStaged }),
        ]
  const sections = [
    relatedChangeLines(found.related ?? [], options),
    sourceFailureLines(found, options),
    trialLines(change, options),
    revokedKeyLines(change, style),
    previousLines(found),
    promotionLines(found, options),
    riskLines(change, style, detail, placed, reviewed),
    // The checks of an open change are listed with what blocks it.
    open ? [] : checkSection(change, { style, nowMs }),
    objectionLines(found, style),
    ratificationLines(change, { style, nowMs }),
    rolloutLines(change, { ...options, adoption: found.adoption }),
    standingLines(change, options),
    endLines(change, options),
    warningLines(change, style),
    rollback,
    titled('Decisions', decisionLines(rest, style)),
    conversationLines(change, style, 'whole', placed),
    sinceLines(found, reader, style),
    explanationSection(found, options),
  ]
  const review = reviewLines(reviewed, { style, detail, stage: change.state, approvers, notes })
  return joinSections([review, stateLines(found, approvers, options), ...sections], detail)
}

/** `approvers` are the people whom the heading has named already. */
function stateLines(
  found: ShownChange,
  approvers: readonly string[],
  options: SheetOptions,
): string[] {
  const { style, nowMs, detail } = options
  const { change, incident } = found
  const { state, openedAt, activation, closed, openDeadline, useDeadline } = change
  const counted = activation?.counted.map(({ person }) => escapeLine(person)) ?? []
  const byHand = activation?.mode === 'manual' ? ' (activated by hand)' : ''
  const asked = change.wayBack?.asked ?? []
  const by = asked.length === 0 ? '' : `, requested by ${asked.map(escapeLine).join(', ')}`
  const undone = isRolledBack(change) ? closed : undefined
  const running = undone && keepsRunningText(change.paths, found.adoption)
  return flatLines([
    codeLines(found.reviewed, options),
    fact('state', stateText(shownState(change), style)),
    (detail === 'whole' || activation === undefined) &&
      fact('proposed', `${timeText(openedAt)} (${distanceText(openedAt, nowMs)})`),
    activation &&
      fact('active', `at index ${activation.index}, ${timeText(activation.at)}${byHand}`),
    approvers.length < counted.length && fact('approved by', counted.join(', ')),
    undone && fact('rolled back', `at index ${undone.index}, ${timeText(undone.at)}${by}`),
    undone &&
      incident?.trigger !== undefined &&
      fact('cause', causeText(incident, change.changeId)),
    running !== undefined && fact('', style.yellow(running)),
    replicaLines(found, style, nowMs),
    state === 'OPEN' && openDeadline !== undefined && fact('open until', timeText(openDeadline)),
    isOpen(change) && useDeadline !== undefined && fact('activate by', timeText(useDeadline)),
  ])
}

function revokedKeyLines(change: ChangeView, style: Style): string[] {
  const text = revokedKeyText(change)
  return text === undefined ? [] : [`${style.yellow('warning')}: ${text}`]
}

function titled(title: string, lines: readonly string[]): string[] {
  return lines.length === 0 ? [] : [title, ...lines]
}

function replicaLines(
  { adoption, recovered }: ReplicasOfChange,
  style: Style,
  nowMs: number,
): string[] {
  const recovery = recovered === undefined ? [] : fact('recovered', recovered)
  if (adoption === undefined) return recovery
  const waitsFor = waitsForText(adoption)
  return [
    ...recovery,
    ...fact('replicas', adoptionLine(adoption, { style, nowMs })),
    ...(waitsFor === undefined ? [] : fact('waiting', waitsFor)),
    ...requestLines(adoption, style),
    ...nextStepTexts(adoption).flatMap((text, at) => fact(at === 0 ? 'next' : '', text)),
    ...titled('', stragglerLines(adoption.stragglers)),
  ]
}

function sourceFailureLines(found: OpenChange, { style, nowMs }: SheetOptions): string[] {
  const failure = findSourceFailure(found)
  if (failure === undefined) return []
  const how = failure.units ? `: ${adoptionLine(failure.units, { style, nowMs })}` : '.'
  return [`${style.yellow('warning')}: ${failure.text}${how}`]
}

function promotionLines(
  { change, sourceUnits }: OpenChange,
  { style, nowMs, detail }: SheetOptions,
): string[] {
  return (change.sources ?? []).flatMap((source) => {
    const replicas = sourceUnits?.find(({ changeId }) => changeId === source.changeId)
    const head = `Promoted from change ${escapeLine(shortId(source.changeId))}`
    const facts = [
      ...stoodSentences(source, timeText),
      ...(replicas === undefined
        ? []
        : [`Its replicas now: ${adoptionLine(replicas, { style, nowMs })}`]),
    ]
    const title = source.title === change.title ? '' : ` ${quotedText(source.title)}`
    return detail === 'brief'
      ? [`${head}${title}. ${facts.join(' ')}`]
      : [`${head}: ${escapeLine(source.title)}`, ...facts.map((text) => `  ${text}`)]
  })
}

function previousLines({ change, opened, previous = [] }: OpenChange): string[] {
  const link = isOpen(change) && linkText(opened.body)
  return flatLines([link, ...previous.map(({ text, source }) => [text, ...sourceLines(source)])])
}

function objectionLines({ objections }: OpenChange, style: Style): string[] {
  if (objections.length === 0) return []
  return [
    `${style.yellow('warning')}: This deployment was rejected or revoked before.`,
    ...objections.map(({ text }) => `  ${escapeLine(text)}`),
  ]
}

function explanationSection(found: OpenChange, options: SheetOptions): string[] {
  const { style, detail } = options
  const { change, moved } = found
  const closedText = staleText(found)
  const lines = explanationLines(change, {
    ...options,
    ...(closedText !== undefined && { closedText }),
  })
  if (moved.length > 0) lines.push(movedText(moved))
  const { mayWithdraw } = change.explanation
  if (detail === 'whole' && isOpen(change) && mayWithdraw.length > 0) {
    lines.push(style.dim(`Can withdraw it: ${mayWithdraw.map(escapeLine).join(', ')}`))
  }
  return lines
}

export function movedText(paths: readonly string[]): string {
  return `Somebody changed ${namesOf(paths)} after this revision was proposed.`
}

/** Names the changes that made this one STALE. Undefined if any path's writer is unknown, as after a deletion. */
export function staleText({ change, writers }: OpenChange): string | undefined {
  const reason = change.closed?.reason
  const moved = reason?.details?.['paths']
  if (reason?.code !== 'STALE_BASE' || !Array.isArray(moved)) return undefined
  const pathsBy = new Map<string, readonly string[]>()
  for (const { path } of moved as readonly { readonly path: string }[]) {
    const writer = writers.get(path)
    if (writer === undefined || writer === restoreId) return undefined
    pathsBy.set(writer, [...(pathsBy.get(writer) ?? []), path])
  }
  return [...pathsBy]
    .map(([writer, paths]) => `Change ${shortId(writer)} has changed ${namesOf(paths)} since.`)
    .join(' ')
}

const briefCharactersMax = 300

/**
 * Lists decisions and actions in log order, and whether each counts. `brief` shows only the start of each person's last
 * comment, so that comments cannot push the diff off a signer's screen.
 */
export function decisionLines(
  change: ChangeView,
  style: Style,
  comments: 'whole' | 'brief' = 'whole',
): string[] {
  const entries = [...change.decisions, ...change.actions].sort((a, b) => a.index - b.index)
  const lastOf = new Map(entries.map((one) => [one.person, one]))
  const shownComment = (one: DecisionView | ActionView): string | undefined => {
    const comment = verifiedComment(one)
    if (comments === 'whole' || comment === undefined) return comment
    if (lastOf.get(one.person) !== one) return undefined
    const start = Array.from(comment).slice(0, briefCharactersMax).join('')
    return start === comment ? comment : `${start}… (the rest: countersign show)`
  }
  return entries.flatMap((one) => {
    const what = 'action' in one ? actionText(change, one) : decisionText(change, one, style)
    const comment = shownComment(one)
    return [
      `  ${timeText(one.at)}  ${escapeLine(one.person)} ${what}`,
      ...(comment === undefined ? [] : [`    "${escapeLine(comment)}"`]),
    ]
  })
}

/** A rollback, pause or resume may need several people, so one person's action is only a request. */
const actionWords: Readonly<Record<ActionView['action'], string>> = {
  withdraw: 'withdraws it',
  activate: 'activates it',
  rollback: 'asks for a rollback',
  pause: 'asks to pause it',
  resume: 'asks to resume it',
}

function actionText({ activation }: ChangeView, view: ActionView): string {
  if (view.action === 'withdraw' && activation !== undefined) return 'asks to end it early'
  const waived = waivedStageText(view)
  return waived === undefined ? actionWords[view.action] : `asks ${waived}`
}

function decisionText(change: ChangeView, decision: DecisionView, style: Style): string {
  const isSuspension = (one: DecisionView): boolean =>
    one.decision === 'reject' && one.index > (change.activation?.index ?? Infinity)
  if (isSuspension(decision)) return style.red('suspends it')
  // A person may approve an emergency and then ratify it: both count.
  const isSameAct = (other: DecisionView): boolean =>
    !isSuspension(other) && (other.decision === 'ratify') === (decision.decision === 'ratify')
  const isReplaced = change.decisions.some(
    (other) => other.index > decision.index && other.person === decision.person && isSameAct(other),
  )
  const revision = decision.revision === change.revision ? '' : ` revision ${decision.revision}`
  const now = isReplaced ? style.dim(' (replaced below)') : notCountedText(decision, style)
  const [colour, word] = decisionWords[decision.decision]
  return `${style[colour](word)}${revision}${now}`
}

const decisionWords = {
  approve: ['green', 'approves'],
  reject: ['red', 'rejects'],
  revoke: ['yellow', 'revokes'],
  ratify: ['green', 'ratifies'],
} as const

function notCountedText(decision: DecisionView, style: Style): string {
  const { whyNot, counts, decision: word } = decision
  if ((word !== 'approve' && word !== 'ratify') || counts) return ''
  if (whyNot === undefined) return style.yellow(', does not count')
  return style.yellow(
    `, does not count: ${whyNotCounted(decision) ?? ''} (${escapeLine(whyNot.code)})`,
  )
}
