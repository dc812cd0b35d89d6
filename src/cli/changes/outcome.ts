import { definedFields } from '../../base/defined-fields.js'
import type { ErrorCode } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { failure } from '../../base/failures.js'
import { shortId } from '../../base/short-id.js'
import { lengthText, timeText } from '../../base/time-text.js'
import { awaitTrials, type OpenChange } from '../../client/changes/index.js'
import type { CountersignClient, SubmitResult } from '../../client/api/index.js'
import {
  blockedUndoAdvice,
  isDependedOn,
  isRollbackFrozen,
  levelStaysText,
  raisesLevel,
  ratifyAdvice,
  undoAdvice,
} from '../../domain/rollbacks/index.js'
import { endText } from '../../domain/changes/index.js'
import { movedSince, type Skipped } from '../../domain/review/index.js'
import { plainWords } from '../../domain/wording/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import { shortCode } from '../../core/signing/index.js'
import { failureJson } from '../output.js'
import { staleText } from '../present/change-sheet.js'
import type { ReviewWord } from '../present/review.js'
import { rolloutLines } from '../present/rollout.js'
import {
  explanationLines,
  proposeAgainText,
  ratificationLines,
  stateText,
} from '../present/state.js'
import type { Session } from '../session.js'
import { escapeLine, type Style } from '../terminal-text.js'
import { trialLines, trialsJson } from '../present/trials.js'

interface ReportOptions {
  readonly isProposal?: boolean
  readonly leftOut?: OpenChange['leftOut']
  /** Returns advice on how to undo the change without a rollback, if that is possible. */
  readonly switchBack?: () => Promise<string | undefined>
}

/** The author of a proposal gets its trials too. An approver has seen them before signing. */
export async function reportSubmitted(
  session: Session,
  client: CountersignClient,
  result: SubmitResult,
  contentDigest: string,
  json: object = {},
  { isProposal = false, leftOut, switchBack }: ReportOptions = {},
): Promise<ChangeView | undefined> {
  const { output, environment } = session
  let change = await changeAfter(client, result)
  const line =
    stateLine(result.changeId ?? '', result, output.style, change) +
    (result.repeated ? '  (already sent; this is the original result)' : '')
  // The id is printed before the wait, so that an author who interrupts it knows that the change exists.
  if (!output.json) output.result({}, () => [line])
  if (isProposal && change !== undefined) {
    const tried = await awaitTrials(client, [change], {
      onWait: (text) => {
        output.progress(text)
      },
    })
    change = tried[0]
  }
  const warnings = definedFields({
    warnings: leftOut?.concat(change?.warnings ?? []) ?? change?.warnings,
  })
  if (output.json) {
    output.result(
      { ...submittedJson(result, contentDigest), ...warnings, ...trialsJson(change), ...json },
      () => [],
    )
  }
  if (change !== undefined) {
    const options = {
      style: output.remarkStyle,
      detail: output.detail,
      nowMs: environment.wallMs(),
    }
    const back = output.json ? undefined : await switchBack?.()
    output.note(
      isProposal && trialLines(change, options),
      ratificationLines(change, options),
      rolloutLines(change, options),
      explanationLines(change, options),
      back ?? [],
      undoLines(change, back === undefined ? 'To undo it' : 'If it did harm, roll it back'),
    )
  }
  return change
}

/** A change in stages and an emergency have next steps of their own. */
function undoLines(change: ChangeView, lead: string): string[] {
  const { changeId, wayBack: rollback, rollout, review, end, mayEnd = [], standing } = change
  if (end?.state === 'running') {
    const early =
      mayEnd.length === 0 ? '' : ` To end it now: countersign withdraw ${shortId(changeId)}`
    return [`It ${endText(end, timeText)}.${early}`]
  }
  if (rollback?.state !== 'open' || rollback.asked.length > 0) return []
  if (rollout !== undefined || review !== undefined) return []
  const { until, forMs } = rollback
  const when =
    until === undefined ? `within ${lengthText(forMs / 1000)}` : `until ${timeText(until)}`
  const also = standing === undefined ? '' : ', and suspend the standing approval'
  return [`${lead} ${when}${also}: countersign rollback ${shortId(changeId)}`]
}

/** The `--json` fields that every signing command prints. */
export function submittedJson(result: SubmitResult, contentDigest: string): object {
  return {
    changeId: result.changeId ?? '',
    revision: result.revision ?? 0,
    state: result.state ?? '',
    contentDigest,
    shortCode: shortCode(contentDigest),
    index: result.index,
    ...definedFields({ activatedAt: result.activatedAt }),
    repeated: result.repeated,
    requestId: result.requestId ?? '',
  }
}

/** Reads the change for the closing notes. Errors are ignored, so that an election cannot make a success fail. */
async function changeAfter(
  client: CountersignClient,
  result: SubmitResult,
): Promise<ChangeView | undefined> {
  if (result.changeId === undefined) return undefined
  const read = await client.getChange(result.changeId, { deadlineMs: 2_000 }).catch(() => undefined)
  return read?.value
}

export interface PrintedOutcome {
  readonly found: OpenChange
  readonly result: SubmitResult | CountersignError
}

interface Circumstances {
  readonly skipped: readonly Skipped<OpenChange>[] | undefined
  readonly active?: readonly OpenChange[]
  /** The option `--all`. */
  readonly all?: true | undefined
}

/** If any decision failed, throws with the code of the first failure. */
export function reportDecisions(
  { output }: Session,
  word: ReviewWord,
  outcomes: readonly PrintedOutcome[],
  { skipped, active = [], all }: Circumstances,
): void {
  output.note(
    active.map((one) => `Change ${nameOf(one)} is active already, and needs no further approval.`),
  )
  const alreadyActive =
    active.length === 0 ? undefined : active.map(({ change }) => change.changeId)
  const leftOut = skipped?.flatMap(({ group, why }) =>
    group.map(({ change: { changeId } }) => ({ changeId, why })),
  )
  const changes = outcomes.map(outcomeJson)
  const failed = outcomes.flatMap(({ found, result }) =>
    result instanceof CountersignError ? [{ found, error: result }] : [],
  )
  const [first] = failed
  const lines = outcomes.flatMap(({ found, result }) =>
    result instanceof CountersignError
      ? []
      : [
          `${stateLine(found.change.changeId, result, output.style)}  ${escapeLine(found.change.title)}`,
        ],
  )
  if (first === undefined) {
    // A script that has named one change looks for its fields at the top.
    const isOne = all === undefined && skipped !== undefined && changes.length === 1
    const only = isOne ? changes[0] : undefined
    output.result({ ...only, changes, ...definedFields({ leftOut, alreadyActive }) }, () => lines)
    const open = outcomes
      .filter(({ result }) => 'state' in result && result.state === 'OPEN')
      .map(({ found }) => shortId(found.change.changeId))
    if (word === 'approve' && open.length > 0) {
      output.note(
        `Ask the next approver to run: countersign approve ${all ? '--all' : open.join(' ')}`,
      )
    }
    return
  }
  // With --json only one line is printed, which must be the error.
  if (!output.json) output.result({}, () => lines)
  const count = `${failed.length} of ${outcomes.length}`
  const reasons = failed.map(
    ({ found, error }) => `  ${nameOf(found)}: ${plainWords(error.message)} (${error.code})`,
  )
  throw new CountersignError(
    first.error.code,
    [`${count} changes failed.`, ...reasons].join('\n'),
    {
      cause: first.error,
      details: {
        changes,
        ...definedFields({ alreadyActive }),
        next: `See why it failed: countersign show ${shortId(first.found.change.changeId)}`,
      },
    },
  )
}

function stateLine(
  changeId: string,
  { state, activatedAt }: SubmitResult,
  style: Style,
  change?: ChangeView,
): string {
  if (change?.end?.state === 'ended') return `change ${changeId}  ENDED`
  const at = activatedAt === undefined ? '' : `  at index ${activatedAt}`
  return `change ${changeId}  ${state === undefined ? '' : stateText(state, style)}${at}`
}

function nameOf({ change }: OpenChange): string {
  return `${shortId(change.changeId)} "${escapeLine(change.title)}"`
}

function outcomeJson({ found, result }: PrintedOutcome): object {
  return result instanceof CountersignError
    ? { changeId: found.change.changeId, error: failureJson(result) }
    : {
        ...submittedJson(result, found.opened.contentDigest),
        ...definedFields({ warnings: found.leftOut }),
      }
}

/** Errors that mean that the change no longer matches what was signed. */
const conflictCodes: ReadonlySet<ErrorCode> = new Set([
  'WRONG_REVISION',
  'CONTENT_MISMATCH',
  'RULES_CHANGED',
  'RISK_CHANGED',
  'STALE_BASE',
])

/** Explains a refused decision. `reread` reads the change again, so that the error can say what happened to it. */
export async function explainRefused(
  word: ReviewWord,
  thrown: unknown,
  shown: OpenChange,
  reread: () => Promise<OpenChange>,
): Promise<CountersignError> {
  const error = CountersignError.from(thrown)
  if (error.code !== 'NOT_OPEN' && !conflictCodes.has(error.code)) return error
  const now = await reread().catch(() => undefined)
  if (now === undefined) return error
  if (error.code === 'NOT_OPEN') return explainClosed(word, now, error)
  const moves = movedSince(shown, now, word, timeText)
  if (moves.length === 0) return error
  const { changeId } = shown.change
  const next = `Your signature does not count. Read it again: countersign show ${shortId(changeId)}`
  return new CountersignError(error.code, moves.map(({ text }) => text).join('\n'), {
    cause: error,
    details: { ...error.details, changeId, next },
  })
}

/** Adds advice to a NOT_OPEN error, in `details.next`. The message is recorded in the log, so it must not change. */
export function explainClosed(
  word: ReviewWord,
  found: OpenChange,
  error: CountersignError,
): CountersignError {
  const { activation: _record, ...details } = error.details
  const { activatedIndex, changeId, end } = found.change
  if (end?.state === 'ended' || end?.state === 'extended') {
    const instead =
      word === 'withdraw'
        ? `To end that one: countersign withdraw ${shortId(end.extendedBy ?? '')}`
        : 'Name that change instead.'
    const next = end.state === 'ended' ? 'There is nothing left to do.' : instead
    return failure(
      'NOT_OPEN',
      `Change ${shortId(changeId)} ${endText(end, timeText)}.`,
      next,
      details,
    )
  }
  return new CountersignError('NOT_OPEN', error.message, {
    cause: error,
    details: {
      ...details,
      ...definedFields({ activatedIndex }),
      next: nextStep(found, word),
    },
  })
}

function nextStep(found: OpenChange, word: ReviewWord): string {
  const { state, activatedIndex } = found.change
  if (activatedIndex === undefined || state === 'ROLLED_BACK') {
    return `${staleText(found) ?? ''} ${proposeAgainText(found.change)}`.trim()
  }
  const since = `It has been active since index ${activatedIndex}.`
  return word === 'approve' || word === 'activate'
    ? `${since} ${ratifyAdvice(found.change) ?? 'There is nothing left to do.'}`
    : `${since} ${undoAdvice(found.change)}`
}

/** Refuses a rollback that the nodes would refuse, before it is signed. The error names who can roll back. */
export function refuseRollback(change: ChangeView, person: string): void {
  const { changeId, state, wayBack: rollback } = change
  const id = shortId(changeId)
  if (rollback?.state !== 'open') {
    if (state !== 'ACTIVE') return
    if (rollback !== undefined && isRollbackFrozen(rollback)) {
      const next = 'See `countersign freeze list`. Wait, or propose `countersign freeze lift NAME`.'
      throw failure('FROZEN', 'A freeze stops this rollback.', next, { changeId })
    }
    if (rollback !== undefined && raisesLevel(rollback)) {
      const next = 'Upgrade the programs that cannot follow this level.'
      throw failure('NO_GRANT', levelStaysText, next, { changeId })
    }
    const next = blockedUndoAdvice(change) ?? `countersign rollback ${id} --propose`
    if (rollback !== undefined && isDependedOn(rollback))
      throw failure('DEPENDED_ON', rollback.why, next, { changeId })
    throw failure(
      'NO_GRANT',
      `To undo this, a new change has to be approved. ${plainWords(rollback?.why ?? '')}`.trim(),
      next,
      { changeId },
    )
  }
  if (rollback.people.includes(person)) return
  const ask =
    rollback.people.length === 0
      ? 'Propose'
      : `Ask somebody who may (${rollback.people.join(', ')}). Or propose`
  throw failure(
    'NOT_IN_GROUP',
    `${person} may not roll this change back.`,
    `${ask} the rollback as a new change: countersign rollback ${id} --propose`,
    { changeId, people: rollback.people },
  )
}
