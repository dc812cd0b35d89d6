/** Finds the switches whose steps were approved with other rules than their flag has now. */
import type { AllowedValues } from '../../core/approval/index.js'
import { readStoredFlag } from '../../client/api/in-browser.js'
import { flagOfRulesPath, isStepOf, stepsAmong, type Step } from '../../domain/flags/index.js'
import type { StandingView } from '../../domain/queries/index.js'
import { listedFlagOf } from '../../domain/wording/documents/index.js'
import { nodeClient } from '../node-client.js'
import { useRefreshed } from '../settled.js'

export interface OutdatedSteps {
  /** That of the switch. */
  readonly name: string
  /** The path that the steps write. */
  readonly path: string
}

/** Returns one of the steps, if buttons name them only by their share of users. */
function stepIn(allowed: AllowedValues): Step | undefined {
  const isNamedByShare = 'values' in allowed && listedFlagOf(allowed) !== undefined
  return isNamedByShare ? stepsAmong(allowed.path, allowed.values)?.[0] : undefined
}

/** Looks only at the steps that write one of the paths. */
export async function findOutdatedSteps(
  approvals: readonly StandingView[],
  paths: readonly string[],
): Promise<readonly OutdatedSteps[]> {
  const found = approvals.flatMap(({ name, document: { choices = [] } }) =>
    choices.flat().map(async (allowed): Promise<readonly OutdatedSteps[]> => {
      const { path } = allowed
      const step = paths.includes(path) ? stepIn(allowed) : undefined
      if (step === undefined) return []
      const stored = await readStoredFlag(nodeClient, flagOfRulesPath(path) ?? path)
      return stored?.path !== path || isStepOf(path, step, stored.value) ? [] : [{ name, path }]
    }),
  )
  return (await Promise.all(found)).flat()
}

/** `version` must change with the values at the paths. */
export function useOutdatedSteps(
  approvals: readonly StandingView[],
  paths: readonly string[],
  version: string,
): readonly OutdatedSteps[] {
  const found = useRefreshed(
    () => findOutdatedSteps(approvals, paths),
    [version, ...paths, ...approvals.map(({ changeId }) => changeId)].join(),
  )
  return found.kind === 'ready' ? found.value : []
}
