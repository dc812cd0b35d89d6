/** Renders the files that a check runs on, with stand-ins for the secrets that the runner cannot open. */
import { isDeepStrictEqual } from 'node:util'
import { CountersignError } from '../../base/errors.js'
import {
  contentOf,
  emptyRefusal,
  isEmptyByMistake,
  openValues,
  renderFiles,
  type CheckPlan,
} from '../file-agent/index.js'
import { withSecretStandIns } from '../made-up/index.js'
import type { RunnerValues } from '../runner/index.js'

export interface Rendered {
  /** In the order of the plan's files. */
  readonly contents: readonly Uint8Array[]
  /** True if a real secret was opened. */
  readonly hasSecrets: boolean
  /** The sealed values that got a stand-in. */
  readonly replaced: RunnerValues
  /** The paths among them of whole texts, lists and mappings, whose stand-ins are empty. */
  readonly opaque: readonly string[]
  /** The positions of the files that are empty although the plan does not allow that. */
  readonly empty: readonly number[]
}

/** Also returns a reason if a file loses all its content, which the agent would refuse. */
export async function renderAfter(
  plan: CheckPlan,
  values: RunnerValues,
  before: RunnerValues,
): Promise<Rendered | string> {
  const rendered = await render(plan, values, before)
  if (typeof rendered === 'string' || rendered.empty.length === 0) return rendered
  const former = await render(plan, before)
  if (typeof former === 'string') return rendered
  const emptied = rendered.empty.find((at) => !former.empty.includes(at))
  return emptied === undefined ? rendered : emptyRefusal(plan.check.names[emptied] ?? '').message
}

/** Returns the reason if the agent could not write the files either. It names paths, and never a value. */
export async function render(
  plan: CheckPlan,
  values: RunnerValues,
  before: RunnerValues = values,
): Promise<Rendered | string> {
  try {
    const opened = await openValues(plan, { revision: 0, values })
    // A new secret that the service's own identity cannot open is a mistake of the change.
    const replaced = new Map(
      [...values].filter(
        ([at, value]) =>
          opened.secrets.get(at)?.kind === 'closed' &&
          (plan.identities === undefined || isDeepStrictEqual(before.get(at), value)),
      ),
    )
    const standIns = withSecretStandIns(replaced)
    const files = renderFiles(plan, {
      values: new Map([...opened.values, ...standIns.values]),
      secrets: new Map([...opened.secrets, ...standIns.secrets]),
    })
    return {
      contents: files.map(contentOf),
      hasSecrets: [...opened.secrets.values()].some(({ kind }) => kind !== 'closed'),
      replaced,
      opaque: standIns.opaque,
      empty: files.flatMap((file, at) => (isEmptyByMistake(file) ? [at] : [])),
    }
  } catch (thrown) {
    // Loops can multiply a value beyond the longest string.
    if (thrown instanceof RangeError) return 'a file would be too large.'
    if (thrown instanceof CountersignError) return thrown.message
    throw thrown
  }
}
