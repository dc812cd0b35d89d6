/** Plans the steps and the kill switch that are proposed together with a flag. */
import {
  allowsValue,
  limits,
  pathsOfStanding,
  type AllowedValues,
  type StandingApproval,
} from '../../../core/approval/index.js'
import {
  flagInFolder,
  flagInValue,
  flagsAmong,
  isUnderFlags,
  joinFolder,
  killVariantOf,
  meaningOfWord,
  stepVariantOf,
  type StoredFlag,
} from '../../../domain/flags/index.js'
import type { ProposedOp } from '../../api/index.js'
import type { ClusterReads } from '../../api/internal.js'
import { withTerms } from './terms.js'

export const usualPercents: readonly number[] = [0, 10, 50, 100]

export interface PlannedSwitch {
  readonly name: string
  readonly title: string
  readonly document: StandingApproval
}

/** Returns the flags that these writes define. The members of a folder are one flag, and no flags of their own. */
export function flagsWrittenBy(ops: readonly ProposedOp[]): readonly StoredFlag[] {
  const values = new Map(ops.flatMap((op) => ('value' in op ? [[op.path, op.value] as const] : [])))
  return [...flagsAmong([...values.keys()])].flatMap(([path, members]) => {
    if (values.has(path)) return flagInValue(path, values.get(path)) ?? []
    if (!isUnderFlags(path)) return []
    const folder = joinFolder(path, new Map(members.map((one) => [one, values.get(one)])))
    return flagInFolder(path, folder) ?? []
  })
}

/**
 * Leaves out what a flag has already, and steps where a percentage would mean nothing. The kill switch stands alone, so
 * that the rollback of a step does not suspend it.
 */
export async function planSwitches(
  client: ClusterReads,
  flags: readonly StoredFlag[],
  by: readonly string[],
): Promise<readonly PlannedSwitch[]> {
  const { approvals } = (await client.listStanding()).value
  const others = approvals.filter(({ state }) => state !== 'ended' && state !== 'expired')
  // One for several paths stays in force after it has ended for a deleted flag, so it is not counted on.
  const items = others.flatMap(({ document }) =>
    pathsOfStanding(document).length === 1 ? (document.choices?.flat() ?? []) : [],
  )
  const planned: PlannedSwitch[] = []
  const add = async (item: AllowedValues, kind: 'steps' | 'kill'): Promise<void> => {
    const name = switchNameOf(
      `${item.path}-${kind}`,
      [...others, ...planned].map((one) => one.name),
    )
    const options = { by, ...(kind === 'kill' && { until: '90d' }) }
    const title = `Add the ${kind === 'kill' ? 'kill switch' : 'steps'} ${name}`
    planned.push({ name, title, document: await withTerms(client, { choices: [[item]] }, options) })
  }
  for (const stored of flags) {
    const { path } = stored
    const own = items.filter((one) => one.path === path)
    const variant = stepVariantOf(stored)
    if (typeof variant === 'string' && !stored.lacksRules && !own.some((one) => 'percents' in one))
      await add({ path, variant, percents: usualPercents }, 'steps')
    const off = killVariantOf(stored.flag)
    const killed = meaningOfWord(stored, off, off)
    if (killed.kind === 'value' && !own.some((one) => allowsValue(one, killed.value)))
      await add({ path, values: [killed.value] }, 'kill')
  }
  return planned
}

/** Returns a free name such as `prod-shop-checkout-kill`. */
export function switchNameOf(words: string, taken: readonly string[]): string {
  const slug = words
    .replace('/flags/', '/')
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, '-')
  const base = slug.slice(4 - limits.idLengthMax).replace(/^-|-$/g, '') || 'switch'
  let name = base
  for (let count = 2; taken.includes(name); count++) name = `${base}-${count}`
  return name
}
