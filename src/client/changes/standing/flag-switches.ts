/** Plans the steps and the kill switch that are proposed together with a flag. */
import {
  allowsValue,
  limits,
  type AllowedValues,
  type StandingApproval,
} from '../../../core/approval/index.js'
import {
  killVariantOf,
  meaningOfWord,
  stepVariantOf,
  type StoredFlag,
} from '../../../domain/flags/index.js'
import type { ClusterReads } from '../../api/internal.js'
import { withTerms } from './terms.js'

export const usualPercents: readonly number[] = [0, 10, 50, 100]

export interface PlannedSwitch {
  readonly name: string
  readonly title: string
  readonly document: StandingApproval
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
  const others = approvals.filter(({ state }) => state !== 'ended')
  const items = others.flatMap(
    ({ document }) => document.choices?.filter((choice) => choice.length === 1).flat() ?? [],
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
