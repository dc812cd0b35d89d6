/** Decides which programs get a change, and which of their changes lack a current result. */
import { limits, type Id } from '../../approval/index.js'
import { groupedBy } from '../../base/grouped-by.js'
import type { TrialView } from '../../queries/index.js'
import type { CheckResultView } from '../../state-machine/index.js'
import type { DueTrial } from '../../wire/index.js'
import type { Program } from './leases.js'
import { attemptsSpared, duePerAuthorMax } from './limits.js'
import type { OpenTrial } from './open-trials.js'

type Asker = Pick<Program, 'program' | 'reads' | 'holder' | 'abandoned'>

function resultOf({ results }: OpenTrial, program: Id): CheckResultView | undefined {
  return results.find((result) => result.program === program)
}

/** A program that has signed a result stays concerned, because only it can renew that result. */
function concerns(trial: OpenTrial, { program, reads }: Asker): boolean {
  return reads.some(trial.touches) || resultOf(trial, program) !== undefined
}

/** A required trial that concerns no program would block its change for good, so any program may answer it. */
function isUnclaimed(trial: OpenTrial, present: readonly Asker[]): boolean {
  return trial.required && trial.state === 'missing' && !present.some((one) => concerns(trial, one))
}

function programsFor(trial: OpenTrial, present: readonly Program[]): readonly Program[] {
  return isUnclaimed(trial, present) ? present : present.filter((one) => concerns(trial, one))
}

function isReadyFor({ changeId }: OpenTrial, { holder }: Program): boolean {
  return holder !== undefined && holder.troubled?.includes(changeId) !== true
}

export function runnerOf(trial: OpenTrial, present: readonly Program[]): TrialView['runner'] {
  const programs = programsFor(trial, present)
  if (programs.some((one) => isReadyFor(trial, one))) return 'ready'
  return programs.find(({ holder }) => holder === undefined)?.obstacle?.kind
}

/** A result that cannot tell is provisional while its unit goes on trying. */
export function isUnderWay(trial: OpenTrial, present: readonly Program[]): boolean {
  return programsFor(trial, present).some((one) => {
    const result = resultOf(trial, one.program)
    if (result === undefined) return isReadyFor(trial, one)
    return result.outcome === 'inconclusive' && one.holder?.trying === trial.changeId
  })
}

/** `present` is null while other programs of the service may still appear. */
export function dueTrials(
  trials: Iterable<OpenTrial>,
  asker: Asker,
  present: readonly Asker[] | null,
): readonly DueTrial[] {
  const troubled = asker.holder?.troubled ?? []
  const unfinished = new Set([...troubled, ...asker.abandoned])
  const since = (trial: OpenTrial): number =>
    resultOf(trial, asker.program)?.index ?? trial.openedIndex
  const due = [...trials]
    .filter((trial) => concerns(trial, asker) || (present !== null && isUnclaimed(trial, present)))
    .sort((a, b) => since(a) - since(b))
    .flatMap((trial): DueTrial[] => {
      const { changeId, revision, author, isEmergency, required: isRequired } = trial
      const result = resultOf(trial, asker.program)
      const reason = reasonToTry(trial, result, unfinished.has(changeId))
      const attempt = result?.attempt ?? 0
      return reason
        ? [{ changeId, revision, author, reason, isEmergency, isRequired, attempt }]
        : []
    })
  // The list is cut for each author and kind, so that no change hides one that the unit would try sooner.
  const kinds = groupedBy(due, ({ changeId, author, reason, isEmergency, isRequired }) =>
    troubled.includes(changeId) ? changeId : [author, reason, isEmergency, isRequired].join(),
  )
  const listed = new Set([...kinds.values()].flatMap((kind) => kind.slice(0, duePerAuthorMax)))
  return asker.holder === undefined ? due : due.filter((one) => listed.has(one))
}

function reasonToTry(
  { required }: OpenTrial,
  result: CheckResultView | undefined,
  isUnfinished: boolean,
): DueTrial['reason'] | undefined {
  if (result === undefined || result.whyNot !== undefined) return 'missing'
  if (result.outdatedIndex !== undefined) return 'outdated'
  const hasAttempts = result.attempt < limits.checkAttemptsMax - attemptsSpared
  if (result.outcome !== 'inconclusive' || !hasAttempts) return undefined
  if (isUnfinished) return 'missing'
  return required ? 'inconclusive' : undefined
}
