import {
  asksForDeviceBound,
  deploymentsPrefix,
  isOpen,
  type ChangeState,
} from '../../core/approval/index.js'
import type { Refusal } from '../../base/errors.js'
import { machineText } from '../../base/refusals/machine-texts.js'
import { isText } from '../../base/refusals/read-texts.js'
import { shortId } from '../../base/short-id.js'
import { listOf, textOf } from '../../base/unknown-json.js'
import { checkAdvice, isCheckObstacle } from '../../domain/checks/index.js'
import {
  groupApprovals,
  lacksApprovals,
  nextEventPhrase,
  rejectersOf,
  whyRulesApply,
} from '../../domain/changes/index.js'
import { plainText, plainWords } from '../../domain/wording/index.js'
import {
  checksBesideTrials,
  hasFailedTrial,
  shownTrials,
  trialAdvice,
} from '../../domain/trials/index.js'
import { steeringAdvice, undoAdvice } from '../../domain/rollbacks/index.js'
import { compareCodeUnits } from '../../core/signing/index.js'
import type { ChangeView, Explanation, ReviewSummary } from '../../domain/queries/index.js'
import type { Detail } from '../output.js'
import { escapeLine, flatLines, shellWord, type Style } from '../terminal-text.js'
import { distanceText, timeText } from '../../base/time-text.js'
import { checkLines } from './checks.js'

export function stateText(state: ChangeState | 'ENDED' | 'EXTENDED', style: Style): string {
  if (state === 'ENDED' || state === 'EXTENDED') return style.dim(state)
  if (state === 'ACTIVE') return style.green(state)
  if (state === 'ROLLED_BACK') return style.red(state)
  return isOpen(state) ? style.yellow(state) : style.dim(state)
}

export function explanationLines(
  change: ChangeView,
  options: Options & { readonly closedText?: string },
): string[] {
  const { style, closedText } = options
  const { changeId, explanation, state } = change
  if (state === 'ACTIVE') return flatLines([steeringAdvice(change)])
  if (change.end?.state === 'ended') return []
  if (!isOpen(state)) {
    const reason = change.closed?.reason
    return [
      ...(reason === undefined ? [] : [`closed: ${reasonText(reason, style, closedText)}`]),
      ...(worthAnotherTry.has(state) ? [`  ${proposeAgainText(change)}`] : []),
    ]
  }
  const { blocked } = explanation
  const isBrief = options.detail === 'brief'
  const approvals =
    change.standing !== undefined && explanation.seats.length === 0
      ? [formApprovalLine(change.standing, explanation, style)]
      : approvalLines(explanation, style, 'approve', rejectersOf(change))
  const keys = change.rules.some(asksForDeviceBound)
    ? ['  Only approvals with device-bound keys count.']
    : []
  return flatLines([
    !isBrief && !blocked.some(lacksApprovals) && ['It has all its approvals:', approvals],
    blocked
      .filter((obstacle) => !isCheckObstacle(obstacle))
      .flatMap((obstacle) => {
        const head = `${style.yellow('blocked')}: ${reasonText(obstacle, style)}`
        if (!lacksApprovals(obstacle)) return [head, ...obstacleLines(change, obstacle, options)]
        const limits = [...keys, ...unreadLines(obstacle)]
        // Nobody is to be asked for a change that does not start.
        if (hasFailedTrial(change)) return [head, ...approvals, ...limits]
        const people = isBrief ? peopleToAsk(change) : undefined
        if (people === undefined)
          return [head, ...approvals, ...limits, approverLine(change, obstacle)]
        const ask = `${askText(change)} ${people} to run: countersign approve ${shortId(changeId)}`
        return [`${reasonText(obstacle, style)} ${ask}`, ...limits]
      }),
    whyRulesApply(change),
    checkStandingLines(change, options),
    trialAdvice(change, options.correction),
    nextEventLines(change, options),
    state === 'APPROVED' &&
      blocked.length === 0 &&
      options.isActivatedByMerge !== true &&
      `next: countersign activate ${shortId(changeId)}`,
  ])
}

/** Undefined unless the same people can give all missing approvals. Otherwise each rule needs its own line. */
function peopleToAsk(change: ChangeView): string | undefined {
  const missing = groupApprovals(change.explanation.seats).filter(({ empty }) => empty > 0)
  const lists = new Set(missing.map(({ candidates }) => candidates.map(escapeLine).join(', ')))
  const areEnough = missing.every(({ candidates, empty }) => candidates.length >= empty)
  return lists.size === 1 && areEnough && rejectersOf(change).length === 0
    ? [...lists][0]
    : undefined
}

function checkStandingLines(change: ChangeView, options: Options): string[] {
  const { style } = options
  const checks = checksBesideTrials(change)
  const heads = change.explanation.blocked
    .filter(isCheckObstacle)
    .map((obstacle) => `${style.yellow('blocked')}: ${reasonText(obstacle, style)}`)
  if (checks.length === 0) return heads
  return [
    ...(heads.length === 0 ? ['Checks'] : heads),
    ...checkLines(checks, options),
    ...checkAdvice(change.changeId, checks).map((line) => `  ${line}`),
  ]
}

const worthAnotherTry: ReadonlySet<ChangeState> = new Set([
  'STALE',
  'EXPIRED',
  'VOIDED',
  'REJECTED',
] as const)

export function proposeAgainText(change: ChangeView): string {
  // Its target was undone or overwritten, so a copy would be refused.
  if (change.kind === 'rollback' && change.state === 'STALE') {
    return 'If the values are still wrong, propose a new change with the ones that you want.'
  }
  const isOfJob =
    change.sponsor !== undefined && change.paths.every((path) => path.startsWith(deploymentsPrefix))
  if (isOfJob && change.state === 'STALE') {
    return 'Another change may have approved the same. If `countersign deployments` does not list it, run its job again.'
  }
  return `Propose it again: ${likeCommand(change)}`
}

function likeCommand({ changeId, kind }: ChangeView): string {
  const emergency = kind === 'emergency' ? ' --emergency' : ''
  return `countersign propose --like ${shortId(changeId)}${emergency}`
}

function reasonText({ code, message }: Refusal, style: Style, text?: string): string {
  return `${text ?? escapeLine(plainWords(message))} ${style.dim(`(${escapeLine(code)})`)}`
}

/** A trial that fails would waste the approvers' time, so its verdict comes first. */
function askText(change: ChangeView): string {
  const isTried = shownTrials(change).some(({ state }) => state === 'running')
  return isTried ? 'If the trial passes, ask' : 'Ask'
}

function approverLine(change: ChangeView, { details }: Refusal): string {
  const { changeId, explanation } = change
  const command = `countersign approve ${shortId(changeId)}`
  const missing = explanation.seats.filter(({ filledBy }) => filledBy === undefined)
  if (missing.some(({ candidates }) => candidates.length > 0))
    return `  ${askText(change)} them to run: ${command}`
  // If the rules are met but the cluster's minimum is not, any additional approver helps.
  const others = missing.length === 0 ? textsIn(details?.['candidates']) : []
  return others.length > 0
    ? `  ${askText(change)} one of ${others.map(escapeLine).join(', ')} to run: ${command}`
    : '  See whose key is not ready: countersign people'
}

function unreadLines({ details }: Refusal): string[] {
  const people = textsIn(details?.['cannotRead']).map(escapeLine).join(', ')
  if (people === '') return []
  return [`  Cannot read it, and so cannot approve: ${people}. See: countersign list /sys/readers/`]
}

function textsIn(list: unknown): string[] {
  return Array.isArray(list) ? list.filter((item) => typeof item === 'string') : []
}

/** Obstacles that end with time. If people can end one early, its message says how. */
const timedCodes: ReadonlySet<Refusal['code']> = new Set([
  'NOT_APPROVED',
  'OUTSIDE_WINDOW',
  'FROZEN',
  'OVERLAPS_BAKE',
  'EXPIRED',
] as const)

function obstacleLines(change: ChangeView, obstacle: Refusal, { nowMs }: Options): string[] {
  const { code, details } = obstacle
  if (timedCodes.has(code) || (code === 'NOT_PROMOTED' && details?.['waits'] === true)) {
    const until = details?.['next']
    const { next } = change.explanation
    if (typeof until !== 'number' || (until === next?.at && next.what !== 'expires')) return []
    return [
      `  ${endWords(obstacle)} ${distanceText(until, nowMs)} (${timeText(until)}).`,
      ...expiresFirstLines(change, code, until),
    ]
  }
  if (code === 'DEP_NOT_READY') {
    const changes = details?.['changes']
    const waitsFor = (Array.isArray(changes) ? changes : []) as readonly Dependency[]
    return waitsFor.map(({ changeId, state }) => {
      const id = escapeLine(shortId(changeId))
      return ['OPEN', 'APPROVED', 'ACTIVE'].includes(state)
        ? `  Change ${id} is ${escapeLine(state)}. See: countersign show ${id}`
        : `  Change ${id} is ${escapeLine(state)}, so this one can never take effect. Propose a new one, and withdraw this: countersign withdraw ${shortId(change.changeId)}`
    })
  }
  if (code === 'SECRET_MISSING') {
    const options = listOf(details?.['paths']).map(
      (path) => `--seal ${shellWord(`${textOf(path)}=FILE`)}`,
    )
    return [
      escapeLine(
        `  Add it before anybody approves: countersign revise ${shortId(change.changeId)} ${options.join(' ')}`,
      ),
    ]
  }
  if (change.standing !== undefined && standingCodes.has(code)) {
    return [
      '  See the state of the standing approval: countersign allow',
      `  Or withdraw this change, and propose it again for the usual approvals: countersign withdraw ${shortId(change.changeId)}`,
    ]
  }
  if (code === 'STAGES_REQUIRED' && change.kind === 'rollback') {
    return [`  To withdraw this one: countersign withdraw ${shortId(change.changeId)}`]
  }
  // Their messages say what to do elsewhere. A revision would be refused for the same reason.
  if (code === 'NOT_PROMOTED' || code === 'SPLITS_CHANGE') return []
  const options = correctingOptions[code] ?? ''
  return [`  To correct the change: countersign revise ${shortId(change.changeId)}${options}`]
}

const standingCodes: ReadonlySet<Refusal['code']> = new Set([
  'SUSPENDED',
  'NOT_COVERED',
  'QUOTA_EXCEEDED',
] as const)

const correctingOptions: Readonly<Partial<Record<Refusal['code'], string>>> = {
  TICKET_REQUIRED: ' --ticket URL',
  SCHEMA_INVALID: ' --set PATH=VALUE',
  READERS_DIFFER: ' --set PATH=VALUE',
}

function endWords({ code, message }: Refusal): string {
  if (code === 'FROZEN') return 'The freeze ends'
  if (code === 'OVERLAPS_BAKE') return 'The bake time ends'
  // Windows, schedules and delays share one code.
  return isText(machineText.outsideWindow, message) ? 'The next window opens' : 'The wait ends'
}

/**
 * Warns if the change expires before the obstacle ends. Approval sets a new deadline, which allows for windows but not
 * for freezes or bake times.
 */
function expiresFirstLines(change: ChangeView, code: Refusal['code'], until: number): string[] {
  const { next } = change.explanation
  if (next?.what !== 'expires' || next.at > until) return []
  if (change.state === 'OPEN' && code !== 'FROZEN' && code !== 'OVERLAPS_BAKE') return []
  const command = likeCommand(change)
  return change.state === 'APPROVED'
    ? [`  The change expires before that. Propose it again closer to that time: ${command}`]
    : [`  The change may expire before that. If it does, propose it again: ${command}`]
}

interface Dependency {
  readonly changeId: string
  readonly state: string
}

/** Every open change expires. That is news only on its last day. */
const soonMs = 24 * 3_600_000

function nextEventLines(
  { state, explanation: { next } }: ChangeView,
  { nowMs, detail }: Options,
): string[] {
  if (next === undefined) return []
  if (detail === 'brief' && next.what === 'expires' && next.at - nowMs > soonMs) return []
  return [`${plainText(nextEventPhrase(state, next, nowMs))} (${timeText(next.at)}).`]
}

function formApprovalLine(name: string, { floor: minimum }: Explanation, style: Style): string {
  const mark = minimum.have < minimum.need ? style.yellow('--') : style.green('ok')
  const who = minimum.by.length === 0 ? '' : `: ${minimum.by.map(escapeLine).join(', ')}`
  return `  ${mark} one approval, under the standing approval ${escapeLine(name)}${who}`
}

function approvalLines(
  { seats: requiredApprovals, floor: minimum }: Pick<Explanation, 'seats' | 'floor'>,
  style: Style,
  verb: 'approve' | 'ratify',
  rejecters: readonly string[] = [],
): string[] {
  const candidateText = (person: string): string =>
    `${escapeLine(person)}${rejecters.includes(person) ? ' (has rejected it)' : ''}`
  const lines = groupApprovals(requiredApprovals).map(({ first, filledBy, empty, candidates }) => {
    const count = `${filledBy.length} of ${filledBy.length + empty}`
    const place = `${escapeLine(first.policy)}/${escapeLine(first.rule)}`
    const who =
      filledBy.length === 0
        ? ''
        : `: ${filledBy.toSorted(compareCodeUnits).map(escapeLine).join(', ')}`
    const could =
      empty === 0
        ? ''
        : candidates.length === 0
          ? style.red(`; nobody else can ${verb} now`)
          : `; can ${verb}: ${candidates.map(candidateText).join(', ')}`
    const mark = empty === 0 ? style.green('ok') : style.yellow('--')
    return `  ${mark} ${count} from ${escapeLine(first.group)} (${place})${who}${could}`
  })
  const rulesAreMet = requiredApprovals.every((required) => required.filledBy !== undefined)
  if (rulesAreMet && minimum.have < minimum.need) {
    lines.push(
      `  ${style.yellow('--')} ${minimum.have} of ${minimum.need} approvals, the minimum of this cluster`,
    )
  }
  return lines
}

interface Options {
  /** How to correct a change whose trial failed, if not with `revise`. */
  readonly correction?: string
  /** If set, nobody is told to activate the change. */
  readonly isActivatedByMerge?: true
  /** If set, only the findings of checks at these paths are listed. */
  readonly showsPath?: (path: string | undefined) => boolean
  readonly style: Style
  readonly nowMs: number
  /** `whole` if absent. */
  readonly detail?: Detail
}

/** Returns a phrase such as "must be ratified by ...", to follow the name of the change. */
export function ratificationText(
  { state, until, isOverwritten, retiresSecret }: ReviewSummary,
  { style, nowMs }: Options,
): string {
  const when = until === undefined ? '' : `${timeText(until)} (${distanceText(until, nowMs)})`
  switch (state) {
    case 'ratified':
      return style.green('ratified')
    case 'overdue':
      return style.red(`was not ratified by ${when} and could not be rolled back (UNRATIFIED)`)
    case 'open':
      if (isOverwritten === true || retiresSecret === true) {
        const why = isOverwritten === true ? 'was overwritten' : 'has replaced a secret'
        return style.yellow(
          `${why}, so nothing will be rolled back; ratify it${when === '' ? '' : ` by ${when}`}, or it raises an alarm`,
        )
      }
      return until === undefined
        ? style.yellow('must be ratified, or it will be rolled back; the time limit starts now')
        : style.yellow(`must be ratified by ${when}, or it will be rolled back`)
  }
}

export function ratificationLines(change: ChangeView, options: Options): string[] {
  const { changeId, review } = change
  if (review === undefined) return []
  const { state, why, floor: minimum } = review
  const head = `Emergency: ${ratificationText(review, options)}`
  if (state === 'ratified') return [`${head} by ${minimum.by.map(escapeLine).join(', ')}`]
  const id = shortId(changeId)
  return [
    head,
    ...(why === '' ? [] : [`  ${escapeLine(plainWords(why))}`]),
    ...approvalLines(review, options.style, 'ratify'),
    `  next: countersign ratify ${id}`,
    `  ${undoAdvice(change)}`,
  ]
}
