/** The checks of a change, in the same words for the terminal, the page and MCP. */
import { isOpen, type Id, type Ms } from '../../core/approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { CountersignError, type Refusal } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import type { ChangeView } from '../queries/index.js'
import type { CheckSummary, CheckResultView } from '../../core/state-machine/index.js'
import { openCheckResult } from '../changes/index.js'
import { readFindings, type CheckFinding } from './check-findings.js'
import { ageMark, escapeLine, phrase, plainWords, timeMark, type Phrase } from '../wording/index.js'

export interface ShownCheck {
  readonly name: string
  readonly by: readonly Id[]
  /** `waiting`: an open change has no result that counts. */
  readonly state: 'passed' | 'failed' | 'waiting' | 'skipped'
  /** When the revision was proposed. Set while no service has answered. */
  readonly waitingSince?: Ms
  readonly results: readonly ShownResult[]
}

export interface ShownResult {
  readonly person: Id
  readonly outcome: CheckResultView['outcome']
  readonly at: Ms
  readonly attempt: number
  /** The service's own words, from the bytes that it signed. The caller must escape them. */
  readonly text?: string
  /** An http or https address in ASCII, without a user name. */
  readonly link?: string
  /** Why the result is due again. */
  readonly outdated?: string
}

export function shownChecks(change: ChangeView): readonly ShownCheck[] {
  const proposedAt = change.revisions.find(({ revision }) => revision === change.revision)?.at
  return (change.checks ?? []).map((check) => {
    const state = stateOf(check)
    const isUnanswered = state === 'waiting' && check.results.length === 0
    return {
      name: check.name,
      by: check.by,
      state,
      ...(isUnanswered && { waitingSince: proposedAt ?? change.openedAt }),
      results: check.results.map((result) => shownResult(result, check.name, change)),
    }
  })
}

/** Returns the findings to show in the diff. Those of an outdated result may be about other values. */
export function findingsOfChecks(change: ChangeView): readonly CheckFinding[] {
  // Two rules may require the same check, and then share its result.
  const bySigner = new Map(
    shownChecks(change).flatMap(({ name, results }) =>
      results
        .filter(({ outdated }) => outdated === undefined)
        .map(
          ({ person, text }) => [`${name} ${person}`, readFindings(name, text).findings] as const,
        ),
    ),
  )
  return [...bySigner.values()].flat().filter(({ path }) => path !== undefined)
}

function stateOf({ state }: CheckSummary): ShownCheck['state'] {
  return state === 'missing' || state === 'outdated' ? 'waiting' : state
}

export function shownResult(
  result: CheckResultView,
  name: string,
  change: ChangeView,
): ShownResult {
  const { body, text, link } = openCheckResult(result)
  if (body.contentDigest !== change.contentDigest || body.name !== name) {
    throw new CountersignError('CONTENT_MISMATCH', 'The node sent the result of another check.')
  }
  const { person, outcome, attempt } = body
  const outdated = isOpen(change) ? whyOutdated(result) : undefined
  return {
    person,
    outcome,
    at: result.at,
    attempt,
    ...definedFields({ text, link, outdated }),
  }
}

function whyOutdated({ outdatedIndex, whyNot }: CheckResultView): string | undefined {
  if (outdatedIndex !== undefined)
    return 'Values that it read have changed, or a change that this one depends on took effect.'
  return whyNot === undefined ? undefined : plainWords(whyNot.message)
}

export function isCheckObstacle({ code }: Refusal): boolean {
  return code === 'CHECK_FAILED' || code === 'CHECK_PENDING'
}

function servicesText(by: readonly Id[]): string {
  return by.map(escapeLine).join(' or ')
}

/** Returns a phrase such as "waits for linter since ...", to follow the name of the check. */
export function checkPhrase({ by, state, waitingSince: since }: ShownCheck, nowMs: number): Phrase {
  if (state === 'skipped') return 'was skipped. An emergency does not wait for checks.'
  if (state !== 'waiting') return state
  if (since === undefined) return `waits for ${servicesText(by)} to run it again`
  return phrase`waits for ${servicesText(by)} since ${timeMark(since)} (${ageMark(since, Math.max(nowMs, since))})`
}

export function resultPhrase({ person, outcome, at, attempt }: ShownResult): Phrase {
  return phrase`${outcome} by ${escapeLine(person)}, ${timeMark(at)}${attempt === 1 ? '' : `, run ${attempt}`}`
}

/** Says what people can do about the checks that block an open change. The sentences are safe to print. */
export function checkAdvice(changeId: string, checks: readonly ShownCheck[]): readonly string[] {
  const id = shortId(changeId)
  const services = (state: ShownCheck['state']): string =>
    servicesText([...new Set(checks.flatMap((check) => (check.state === state ? check.by : [])))])
  const failed = services('failed')
  const waiting = services('waiting')
  return [
    ...(failed === ''
      ? []
      : [
          `To correct the change: countersign revise ${id}`,
          `If the check is wrong, ask the owner of ${failed} to run it again: countersign agent <plan> --recheck ${id}`,
        ]),
    ...(waiting === ''
      ? []
      : [
          `If no result comes, ask the owner of ${waiting} to look at its log. Only an emergency or a new policy gets past a check.`,
        ]),
  ]
}

/** Returns `nginx failed, staging waiting`, for a list of changes. */
export function checkSummaryText(checks: readonly CheckSummary[]): string {
  const texts = checks.map((check) => `${escapeLine(check.name)} ${stateOf(check)}`)
  return [...new Set(texts)].join(', ')
}

/** Refuses a result that the nodes would refuse, before any work is done for it. */
export function refuseUnrequired(change: ChangeView, name: string, person: Id): void {
  const id = shortId(change.changeId)
  if (!isOpen(change)) {
    throw new CountersignError('NOT_OPEN', `Change ${id} is ${change.state}, and takes no result.`)
  }
  const required = (change.checks ?? []).filter((check) => stateOf(check) !== 'skipped')
  if (required.some((check) => check.name === name && check.by.includes(person))) return
  const others = required.map((check) => `${check.name} from ${check.by.join(' or ')}`)
  throw new CountersignError(
    'NOT_A_CHECKER',
    `Change ${id} does not require the check ${name} from ${person}.`,
    { details: { next: `It requires ${others.length === 0 ? 'no check' : others.join(', ')}.` } },
  )
}
