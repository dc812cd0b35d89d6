/** Reads the trials of a change from the bytes that its services signed. trial-texts.ts words them. */
import { isOpen, trialName, type Id } from '../../core/approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { CountersignError } from '../../base/errors.js'
import type { ChangeView, TrialView } from '../queries/index.js'
import type { CheckResultView } from '../../core/state-machine/index.js'
import {
  readFindings,
  shownChecks,
  shownResult,
  type CheckFinding,
  type ReportedFinding,
  type ShownCheck,
  type ShownResult,
} from '../checks/index.js'

/** What most needs a reader's attention comes first. `warned` is a pass with a new warning or a changed answer. */
const states = [
  'failed',
  'warned',
  'inconclusive',
  'running',
  'outdated',
  'passed',
  'untried',
] as const

export interface ShownTrial {
  readonly service: Id
  readonly state: (typeof states)[number]
  readonly required: boolean
  /** Why there is no verdict, or what limits it. Safe to print. */
  readonly note?: string
  /** One for each of the service's programs, the worst first. */
  readonly results: readonly ReadTrialResult[]
}

/** Its texts are the service's own words. The caller must escape them. */
export interface ReadTrialResult extends Pick<ShownResult, 'outcome' | 'at' | 'outdated'> {
  readonly verdict?: string
  readonly findings: readonly ReportedFinding[]
  /** What was tried, and with which stand-ins. */
  readonly details?: string
}

/** Throws CONTENT_MISMATCH if the node passes off another message as a trial's result. */
export function shownTrials(change: ChangeView): readonly ShownTrial[] {
  return (change.trials ?? [])
    .map((trial) => shownTrial(trial, change))
    .sort((a, b) => states.indexOf(a.state) - states.indexOf(b.state))
}

function shownTrial(trial: TrialView, change: ChangeView): ShownTrial {
  const { service, required } = trial
  const results = countingResults(trial)
    .map((result) => trialResult(result, service, change))
    .sort((a, b) => states.indexOf(stateOfResult(a)) - states.indexOf(stateOfResult(b)))
  const state = stateOf(trial, results, isOpen(change) && isExpected(trial))
  return {
    service,
    state,
    required,
    ...definedFields({ note: noteOf(trial, state, results) }),
    results,
  }
}

/** A revoked key may have been stolen, so its words are not shown. */
function countingResults({ results }: TrialView): readonly CheckResultView[] {
  return results.filter(({ whyNot }) => whyNot === undefined)
}

function trialResult(result: CheckResultView, service: Id, change: ChangeView): ReadTrialResult {
  const { person, outcome, at, text, outdated } = shownResult(result, trialName, change)
  if (person !== service) {
    throw new CountersignError('CONTENT_MISMATCH', 'The node sent the trial of another service.')
  }
  const { rest, findings } = readFindings(trialName, text)
  const [verdict = '', ...details] = rest.split('\n')
  return {
    outcome,
    at,
    ...(verdict !== '' && { verdict }),
    findings: findings.map(({ level, path, member = '', line, message }) => ({
      level,
      ...definedFields({ path, line }),
      ...(member !== '' && { member }),
      message,
    })),
    ...(details.length > 0 && { details: details.join(' ') }),
    ...definedFields({ outdated }),
  }
}

function stateOfResult({ outcome, outdated, findings }: ReadTrialResult): ShownTrial['state'] {
  if (outcome === 'fail') return 'failed'
  if (outdated !== undefined) return 'outdated'
  if (outcome === 'inconclusive') return 'inconclusive'
  return findings.some(({ level }) => level !== 'note') ? 'warned' : 'passed'
}

/** The node's own summary can only make the state worse. It also covers results that this reader may not see. */
function stateOf(
  trial: TrialView,
  results: readonly ReadTrialResult[],
  isRunning: boolean,
): ShownTrial['state'] {
  const found = [trial.state, ...results.map(stateOfResult)]
  const worst = states.find((state) => found.includes(state)) ?? 'untried'
  if (worst === 'failed' || worst === 'warned') return worst
  if (isRunning) return 'running'
  return trial.state === 'missing' && worst === 'passed' ? 'untried' : worst
}

function isExpected({ state, runner, isInterim = false }: TrialView): boolean {
  return runner === 'ready' && (state !== 'inconclusive' || isInterim)
}

function noteOf(
  trial: TrialView,
  state: ShownTrial['state'],
  results: readonly ReadTrialResult[],
): string | undefined {
  if (trial.isUnreadable === true && trial.state !== 'passed')
    return 'The service may not read all of this change.'
  if (trial.state === 'missing' && results.length > 0) {
    const why = trial.runner === 'ready' ? '' : ` ${whyUntried(trial)}`
    return `One of its programs has passed, and another has not answered.${why}`
  }
  if (state === 'untried') return whyUntried(trial)
  if (results.some(({ outdated }) => outdated !== undefined))
    return 'Other values have changed since this result.'
  const isWithheld = results.length === 0 || results.some(({ verdict }) => verdict === undefined)
  return isWithheld && state !== 'running'
    ? 'Its text is not available to you, and may hold warnings.'
    : undefined
}

function whyUntried({ runner, results }: TrialView): string {
  if (runner === 'no-isolation') return 'No replica can isolate a trial.'
  if (runner === 'no-key') return 'No replica has a key for trials.'
  return results.some(({ whyNot }) => whyNot !== undefined)
    ? 'The key that signed the result no longer counts.'
    : 'No replica offers to try it.'
}

/** Returns the findings to show in the diff. Those of an outdated result may be about other values. */
export function findingsOfTrials(change: ChangeView): readonly CheckFinding[] {
  return (change.trials ?? [])
    .flatMap(countingResults)
    .map((result) => shownResult(result, trialName, change))
    .filter(({ outdated }) => outdated === undefined)
    .flatMap(({ person, text }) =>
      readFindings(trialName, text).findings.map((finding) => ({ ...finding, triedBy: person })),
    )
    .filter(({ path }) => path !== undefined)
}

/** A required trial is a check too, and is shown only as a trial. */
export function checksBesideTrials(change: ChangeView): readonly ShownCheck[] {
  const services = new Set(
    change.trials?.flatMap(({ service, required }) => (required ? service : [])),
  )
  return shownChecks(change).filter(
    ({ name, by }) => name !== trialName || !by.every((service) => services.has(service)),
  )
}

export function hasFailedTrial(change: ChangeView): boolean {
  return shownTrials(change).some(({ state }) => state === 'failed')
}
