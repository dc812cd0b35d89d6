/** Words trials for the terminal, the page, pull requests and MCP. The sentences are safe to print. */
import {
  isLayoutPath,
  isOpen,
  trialName,
  isSystemPath,
  type Id,
} from '../../core/approval/index.js'
import { groupedBy } from '../../base/grouped-by.js'
import { shortId } from '../../base/short-id.js'
import { firstFew } from '../../base/wording.js'
import { trialStateWords } from './trial-states.js'
import type { ChangeView, TrialSummary } from '../queries/index.js'
import type { CheckSummary } from '../../core/state-machine/index.js'
import { escapeLine } from '../wording/index.js'
import { shownTrials, type ShownTrial } from './trials.js'

function servicesText(trials: readonly { readonly service: Id }[], namedMax = 3): string {
  return firstFew([...new Set(trials.map(({ service }) => service))], namedMax, escapeLine)
}

/** One trial, or several of which there is the same to say. */
export interface TrialRow extends Omit<ShownTrial, 'service'> {
  /** `Trial of shop failed`. It follows the signed outcome, whatever the service's text claims. */
  readonly head: string
}

/** More would push the difference off an approver's screen. */
export const trialsUnfoldedMax = 3

/** Trials without a result share a row, and so do those after the first `unfoldedMax`. Every service is named. */
export function foldTrials(
  trials: readonly ShownTrial[],
  unfoldedMax = Infinity,
): readonly TrialRow[] {
  const unfolded = new Set(trials.filter(({ results }) => results.length > 0).slice(0, unfoldedMax))
  const groups = groupedBy(trials, (trial) =>
    unfolded.has(trial) ? trial.service : [trial.state, trial.required, trial.note].join(),
  )
  return [...groups.values()].flatMap((group) =>
    group.slice(0, 1).map((first) => ({
      ...first,
      head: headOf(first, servicesText(group, Infinity)),
      results: unfolded.has(first) ? first.results : [],
    })),
  )
}

function headOf({ state, required }: ShownTrial, services: string): string {
  if (state === 'untried')
    return `Not tried by ${services}${required ? ', though a rule requires it' : ''}`
  return `${required ? 'Required trial' : 'Trial'} of ${services} ${trialStateWords[state]}`
}

/** Returns `trial of shop failed` for the worst state, or undefined if nothing is tried. */
export function trialGist(trials: readonly ShownTrial[]): string | undefined {
  for (const [state, words] of Object.entries(trialStateWords)) {
    const some = trials.filter((trial) => trial.state === state)
    if (some.length > 0) return `trial of ${servicesText(some)} ${words}`
  }
  return undefined
}

export function speaksAgainst({ state }: Pick<ShownTrial, 'state'>): boolean {
  return state === 'failed' || state === 'warned'
}

/** Returns `The trial of shop failed`, or undefined unless a trial speaks against the change. */
export function trialWarning(trials: readonly ShownTrial[]): string | undefined {
  const gist = trialGist(trials.filter(speaksAgainst))
  return gist && `The ${gist}`
}

/** Words the worst trial for a list of changes. A summary knows of no warnings, so a pass is only called tried. */
export function trialSummaryText(trials: readonly TrialSummary[] = []): string | undefined {
  for (const state of ['failed', 'inconclusive', 'running', 'outdated', 'passed'] as const) {
    const services = servicesText(
      trials.filter((trial) => (trial.isInterim === true ? 'running' : trial.state) === state),
    )
    if (services === '') continue
    return state === 'passed'
      ? `tried by ${services}`
      : `trial of ${services} ${trialStateWords[state]}`
  }
  return undefined
}

/** Leaves out the required trials that `trialSummaryText` accounts for. */
export function summariesBesideTrials(
  checks: readonly CheckSummary[] = [],
  trials: readonly TrialSummary[] = [],
): readonly CheckSummary[] {
  const told = new Set<string>(
    trials.flatMap(({ state }) =>
      state === 'missing' ? [] : state === 'inconclusive' ? ['missing', 'outdated'] : state,
    ),
  )
  return checks.filter(({ name, state }) => name !== trialName || !told.has(state))
}

/** Says what to do about trials that failed or block. `correction` replaces the commands to revise and withdraw. */
export function trialAdvice(change: ChangeView, correction?: string): readonly string[] {
  if (!isOpen(change)) return []
  const id = shortId(change.changeId)
  const trials = shownTrials(change)
  const unreadable = (change.trials ?? []).filter(
    ({ required, isUnreadable, state }) => required && isUnreadable === true && state !== 'passed',
  )
  const blocking = trials.filter(
    ({ required, service }) => required && unreadable.every((one) => one.service !== service),
  )
  const failed = trials.filter(({ state }) => state === 'failed')
  const unclear = blocking.filter(({ state }) => state === 'inconclusive')
  const absent = blocking.filter(({ state }) => state === 'untried' || state === 'outdated')
  const advice = failed.length === 0 ? [] : [correction ?? correctingCommands(change)].flat()
  const doubted = [...blocking.filter(({ state }) => state === 'failed'), ...unclear]
  if (doubted.length > 0) {
    advice.push(
      `If the fault is not in the change, the owner of ${servicesText(doubted)} can fix it and try again: add --recheck ${id} to the options of its agent or exec command.`,
    )
  }
  if (doubted.some(({ results }) => results.length > 1)) {
    advice.push(
      `If a result is from a command that no longer runs, drop all results and approvals: countersign revise ${id}`,
    )
  }
  if (absent.length > 0) {
    advice.push(
      `Ask the owner of ${servicesText(absent)} to turn trials on, or to look at its log (docs/guides/trials.md).`,
    )
  }
  if (unreadable.length > 0) advice.push(readingAdvice(change, servicesText(unreadable)))
  if (unclear.length + absent.length + unreadable.length > 0)
    advice.push('Without a pass, only an emergency or a new policy gets past a required trial.')
  return advice
}

/** A revision would not help, because only a reader of all revisions sees a change. A lone layout cannot be split. */
function readingAdvice({ changeId, paths }: ChangeView, services: string): string {
  return paths.every(isLayoutPath)
    ? `Add ${services} to the readers of this layout (docs/operating/read-access.md).`
    : `Propose the paths that ${services} may read as a new change, and the rest as another. Then: countersign withdraw ${shortId(changeId)}`
}

/** The values of a rollback or a standing approval are not the author's to set. */
function correctingCommands({ changeId, kind, paths }: ChangeView): readonly string[] {
  const id = shortId(changeId)
  const withdraw = `To withdraw it: countersign withdraw ${id}`
  if (kind === 'rollback' || paths.some(isSystemPath)) return [withdraw]
  const all = paths.length > 1 ? ', give all its paths again' : ''
  return [`To correct it${all}: countersign revise ${id} --set PATH=VALUE`, withdraw]
}
