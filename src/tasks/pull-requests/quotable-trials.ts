/** Chooses what a pull request may quote of its trials. Its readers may have no right to values outside its files. */
import { isLayoutPath, isSystemPath } from '../../core/approval/index.js'
import { shownTrials, type ShownTrial } from '../../domain/trials/index.js'
import type { ChangeView } from '../../domain/queries/index.js'

/** `hasMasked` is set if the difference masks a value, which any text of a trial could quote. */
export function quotableTrials(
  change: ChangeView,
  showsPath: (path: string) => boolean,
  hasMasked: boolean,
): readonly ShownTrial[] {
  return shownTrials(change).map((trial) => {
    const signed = change.trials?.find(({ service }) => service === trial.service)?.results ?? []
    // A message without a path may quote any value that the program has read.
    const readsOnlyShown = signed
      .flatMap(({ reads }) => reads)
      .every((path) => showsPath(path) || isLayoutPath(path) || isSystemPath(path))
    const results = (hasMasked ? [] : trial.results).map((result) => ({
      ...result,
      findings: result.findings.filter(({ path }) =>
        path === undefined ? readsOnlyShown : showsPath(path),
      ),
    }))
    const hidden = findingCount(trial) - findingCount({ results })
    const note = [trial.note ?? [], `Findings that only countersign show lists: ${hidden}.`]
      .flat()
      .join(' ')
    return { ...trial, results, ...(hidden > 0 && { note }) }
  })
}

function findingCount({ results }: Pick<ShownTrial, 'results'>): number {
  return results.flatMap(({ findings }) => findings).length
}
