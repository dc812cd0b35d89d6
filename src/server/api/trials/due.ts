/** Decides which programs get a change, and which of their changes lack a current result. */
import { limits, type Id } from '../../../core/approval/index.js'
import { groupedBy } from '../../../base/grouped-by.js'
import type { TrialView } from '../../../domain/queries/index.js'
import type { CheckResultView } from '../../../core/state-machine/index.js'
import type { DueTrial } from '../../../wire/index.js'
import type { LeasedProgram } from './leases.js'
import { attemptsSpared, duePerAuthorMax } from './limits.js'
import type { OpenTrial } from './open-trials.js'

type Asker = Pick<LeasedProgram, 'program' | 'reads' | 'holder'>

function resultOf({ results }: OpenTrial, program: Id): CheckResultView | undefined {
  return results.find((result) => result.program === program)
}

/** A program that has signed a result stays concerned, because only it can renew that result. */
function concerns(trial: OpenTrial, { program, reads }: Asker): boolean {
  return reads.some(trial.touches) || resultOf(trial, program) !== undefined
}

/** A required trial that concerns no program would block its change for good, so any program may answer it. */
function isUnclaimed(trial: OpenTrial, known: readonly Asker[]): boolean {
  return trial.required && trial.state === 'missing' && !known.some((one) => concerns(trial, one))
}

function programsFor(trial: OpenTrial, known: readonly LeasedProgram[]): readonly LeasedProgram[] {
  return isUnclaimed(trial, known) ? known : known.filter((one) => concerns(trial, one))
}

function isReadyFor({ changeId }: OpenTrial, { holder }: LeasedProgram): boolean {
  return holder !== undefined && holder.troubled?.includes(changeId) !== true
}

function hasAnswered(trial: OpenTrial, { program }: Asker): boolean {
  return trial.results.some((one) => one.program === program && one.whyNot === undefined)
}

/** Returns the programs without whose result a required trial must not pass. */
export function awaitedOf(trial: OpenTrial, known: readonly Asker[]): readonly Id[] {
  return known
    .filter((one) => trial.required && concerns(trial, one) && !hasAnswered(trial, one))
    .map(({ program }) => program)
}

export function runnerOf(trial: OpenTrial, known: readonly LeasedProgram[]): TrialView['runner'] {
  // A program that has passed can do nothing while the trial waits for another.
  const awaited = trial.state === 'missing' ? awaitedOf(trial, known) : []
  const programs = programsFor(trial, known).filter(
    ({ program }) => awaited.length === 0 || awaited.includes(program),
  )
  if (programs.some((one) => isReadyFor(trial, one))) return 'ready'
  return programs.find(({ holder, obstacle }) => !holder && obstacle)?.obstacle?.kind
}

export function isUnderWay(trial: OpenTrial, known: readonly LeasedProgram[]): boolean {
  return programsFor(trial, known).some((one) => {
    const result = resultOf(trial, one.program)
    return (result === undefined || result.interim === true) && isReadyFor(trial, one)
  })
}

/** `known` is null while other programs of the service may still appear. A pass must then not activate a change. */
export function dueTrials(
  trials: Iterable<OpenTrial>,
  asker: Asker,
  known: readonly Asker[] | null,
): readonly DueTrial[] {
  const troubled = asker.holder?.troubled ?? []
  const since = (trial: OpenTrial): number =>
    resultOf(trial, asker.program)?.index ?? trial.openedIndex
  const due = [...trials]
    .filter((trial) => concerns(trial, asker) || (known !== null && isUnclaimed(trial, known)))
    .filter(({ required, isApproved }) => known !== null || !(required && isApproved))
    .sort((a, b) => since(a) - since(b))
    .flatMap((trial): DueTrial[] => {
      const { changeId, revision, author, isEmergency, required: isRequired } = trial
      const result = resultOf(trial, asker.program)
      const reason = reasonToTry(trial, result, known)
      const attempt = result?.attempt ?? 0
      return reason
        ? [{ changeId, revision, author, reason, isEmergency, isRequired, attempt }]
        : []
    })
  // The list is cut for each author and kind, so that no change hides one that the replica would try sooner.
  const kinds = groupedBy(due, ({ changeId, author, reason, isEmergency, isRequired }) =>
    troubled.includes(changeId) ? changeId : [author, reason, isEmergency, isRequired].join(),
  )
  const listed = new Set([...kinds.values()].flatMap((kind) => kind.slice(0, duePerAuthorMax)))
  return asker.holder === undefined ? due : due.filter((one) => listed.has(one))
}

function reasonToTry(
  trial: OpenTrial,
  result: CheckResultView | undefined,
  known: readonly Asker[] | null,
): DueTrial['reason'] | undefined {
  if (result === undefined || result.whyNot !== undefined) return 'missing'
  if (result.outdatedIndex !== undefined) return 'outdated'
  const hasAttempts = result.attempt < limits.checkAttemptsMax - attemptsSpared
  if (!hasAttempts) return undefined
  if (result.interim === true) return 'missing'
  // Only a new pass ends the wait for a program that has left.
  const waitsInVain =
    trial.state === 'missing' && known !== null && awaitedOf(trial, known).length === 0
  return trial.required && (result.outcome === 'inconclusive' || waitsInVain)
    ? 'inconclusive'
    : undefined
}
