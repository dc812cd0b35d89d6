/** Turns a plan of rewrites into requests, and lets a restriction or a redaction wait for them. */
import { limits, type Hex16 } from '../../../core/approval/index.js'
import { definedFields } from '../../../base/defined-fields.js'
import type { Refusal } from '../../../base/errors.js'
import { badInput, failure } from '../../../base/failures.js'
import { shortId } from '../../../base/short-id.js'
import { partMark } from '../../../base/stored-marks.js'
import { listOf, textOf } from '../../../base/unknown-json.js'
import { titleOf, type CountersignClient } from '../../../client/api/index.js'
import type { ChangeRequest } from '../../../client/changes/index.js'
import type { Rewrite, RewritePlan } from './plan-rewrite.js'

const usualTitle = 'Write the same values again'

/** Returns the places that must be written again before the nodes accept what they have refused. */
export function placesToRewrite({ details }: Refusal): readonly string[] {
  return listOf(details?.['rewrite']).map((place) => textOf(place))
}

/**
 * Leaves out what no reader needs, such as what an earlier run has written again. The changes that move names between
 * layouts stay, because each relies on the others.
 */
export function withoutNeedless(plan: RewritePlan, { details }: Refusal): RewritePlan {
  if (details?.['folders'] === undefined) return plan
  const folders = new Set(listOf(details['folders']))
  const rewrites = plan.rewrites.filter(
    ({ ops, takesNames, losesNames }) =>
      takesNames ||
      losesNames ||
      ops.some(({ path }) => folders.has(path.slice(0, path.lastIndexOf('/') + 1))),
  )
  return { ...plan, rewrites }
}

/** Returns the texts of the rewrites that free readers of what `hiding` would hide. */
export function rewriteBefore(hiding: ChangeRequest): ChangeRequest {
  const reason = `So that no reader needs what this hides: ${hiding.title ?? ''}`
  const texts = { title: usualTitle, reason, ...definedFields(hiding, ['ticket']) }
  return { ops: [], asserts: [], dependsOn: [], ...texts }
}

/** The nodes hold it back until all rewrites are active, also those that it cannot name. */
export function afterRewrites(hiding: ChangeRequest, rewrites: readonly Hex16[]): ChangeRequest {
  return { ...hiding, dependsOn: [...hiding.dependsOn, ...rewrites].slice(-limits.dependsOnMax) }
}

export const titleOfRewrites = (request: ChangeRequest): string => titleOf(request) ?? usualTitle

/** Returns how many rewrites come before one that would wait for more changes than it can name, or Infinity. */
export function countProposable({ rewrites }: RewritePlan): number {
  let taking = 0
  for (const [at, { takesNames, losesNames }] of rewrites.entries()) {
    if (losesNames && taking > limits.dependsOnMax) return at
    if (takesNames) taking += 1
  }
  return Infinity
}

/** Returns the request for a rewrite, which follows the `earlier` ones. `count` is the number of changes in the series. */
export function requestOfRewrite(
  { entries, rewrites }: RewritePlan,
  request: ChangeRequest,
  { ops, notSecret, losesNames }: Rewrite,
  { earlier, count }: { readonly earlier: readonly Hex16[]; readonly count: number },
): ChangeRequest {
  const existing = new Set(entries.map(({ path }) => path))
  // That a path is asserted to be missing tells the nodes that its deletion is no mistake.
  const missing = ops.filter(({ path, action }) => action === 'delete' && !existing.has(path))
  const awaited = earlier.filter((_, at) => losesNames && rewrites[at]?.takesNames === true)
  if (awaited.length > limits.dependsOnMax)
    throw failure('QUOTA_EXCEEDED', `A change can wait for at most ${limits.dependsOnMax} others.`)
  return {
    ...request,
    ops,
    asserts: [...request.asserts, ...missing.map(({ path }) => ({ path, modRevision: 0 }))],
    title: `${titleOfRewrites(request)}${count === 1 ? '' : partMark(earlier.length + 1, count)}`,
    notSecret: [...(request.notSecret ?? []), ...notSecret.map((path) => ({ path }))],
    dependsOn: [...request.dependsOn, ...awaited],
  }
}

/** A node answers for at most this many changes at once. */
const changesPerQuestion = 100

/** Units that hold a change back run with earlier values. A rewrite would not carry those, and a restriction could then hide them. */
export async function refuseHeldBack(
  client: Pick<CountersignClient, 'adoption'>,
  { entries, rewrites }: RewritePlan,
): Promise<void> {
  const paths = new Set(rewrites.flatMap(({ ops }) => ops.map(({ path }) => path)))
  const written = entries.flatMap(({ path, changeId }) => (paths.has(path) ? changeId : []))
  const all = [...new Set(written)]
  while (all.length > 0) {
    const changeIds = all.splice(0, changesPerQuestion)
    const { value } = await client.adoption({ changeIds })
    const heldBack = value.find(({ states }) => (states.refused ?? 0) > 0)
    if (heldBack === undefined) continue
    const id = shortId(heldBack.changeId)
    throw badInput(
      `Some replicas refuse change ${id}, so they would refuse a rewrite of its values too.`,
      `First correct those values, or roll the change back. See why they refuse it: countersign show ${id}`,
    )
  }
}
