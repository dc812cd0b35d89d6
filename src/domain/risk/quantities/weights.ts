/** Reports shares that no longer add up, and traffic that moves to one place or to none. */
import type { Json } from '../../../core/signing/index.js'
import {
  isList,
  isRecord,
  type DifferencePlace,
  type DifferenceSides,
} from '../changes/differences.js'
import { shownNames, type RiskWording } from '../changes/wording.js'
import { anyOf, phraseOf, rounded } from './changed-setting.js'
import { readQuantity } from './read-quantity.js'

export const weightName = anyOf(
  'weights? | weighted | shares? | splits? | traffic | percent\\w* | pct | allocations? | distribution | variants',
)
/** The shares of a rollout's stages grow towards all, and are no parts of a whole. */
const stages = /(waves|stages|steps|phases)$/
/** A release ends with all traffic on one side. */
const release = /blue|green|canary|stable|old|new|current|next|v\d|control|treatment/i

type Weights = ReadonlyMap<string, number>

export function checkWeights(
  place: Pick<DifferencePlace, 'name'>,
  group: DifferenceSides<Json>,
): RiskWording | undefined {
  const name = place.name.join(' ')
  if (stages.test(name)) return undefined
  const before = weightsIn(name, group.before)
  if (before.size < 2) return undefined
  const after = weightsIn(name, group.after)
  const was = sumOf(before)
  const is = sumOf(after)
  if (was <= 0 || after.size === 0) return undefined
  const said = (what: string, isGrave = true): RiskWording => ({
    ruleId: 'quantity.weights',
    severity: isGrave ? 'medium' : 'low',
    what,
    advice: 'Check each share. Move traffic in steps, so that the receiver can grow with it.',
  })
  if (is === 0) return said('all weights become zero, so nothing gets traffic')
  const [top, most] = [...after].reduce((a, b) => (b[1] > a[1] ? b : a))
  const had = (before.get(top) ?? 0) / was
  const has = most / is
  const isRelease = before.size === 2 && [...before.keys()].some((key) => release.test(key))
  if (has >= 0.85 && has - had >= 0.25 && (before.has(top) || after.size > 1)) {
    const what = `${shownNames([top])} goes from ${rounded(had * 100)} % to ${rounded(has * 100)} % of the total`
    return said(what, had <= (isRelease ? 0.25 : 0.6))
  }
  const isWhole = was === 100 || (was === 1 && [...before.values()].some((each) => each % 1 !== 0))
  if (!isWhole || Math.abs(is - was) <= was * 0.011) return undefined
  // Plain weights are often relative, and then a new member needs no room.
  const onlyAdds = [...before].every(([key, weight]) => after.get(key) === weight)
  return said(
    `the shares add up to ${rounded(is)} instead of ${was}`,
    !onlyAdds || is < was * 1.3 || !/weight/.test(JSON.stringify([name, group.after])),
  )
}

const sumOf = (weights: Weights): number =>
  Number([...weights.values()].reduce((sum, each) => sum + each, 0).toFixed(6))

const membersMax = 200

/** Reads `{a: 60, b: 40}` under a name that says so, `{a_weight: 60}`, and records that each have a weight. */
function weightsIn(name: string, group: Json | undefined): Weights {
  const weights = new Map<string, number>()
  const members = isList(group) || isRecord(group) ? Object.entries<Json>(group) : []
  if (members.length > membersMax) return weights
  const isNamed =
    weightName.test(name) &&
    members.every(([, value]) => isRecord(value) || numberOf(value) !== undefined)
  for (const [key, value] of members) {
    const fields = isRecord(value) ? Object.entries(value) : []
    const own = fields.find(
      ([field, each]) => weightName.test(phraseOf(field)) && numberOf(each) !== undefined,
    )
    const isWeight = isNamed || /(weight|share|traffic(.?percent)?)$/i.test(key)
    const weight = numberOf(own?.[1] ?? (isWeight ? value : undefined))
    const label = isList(group)
      ? fields.find(([field, each]) => field !== own?.[0] && typeof each === 'string')?.[1]
      : undefined
    if (weight !== undefined)
      weights.set(typeof label === 'string' && !weights.has(label) ? label : key, weight)
  }
  return weights
}

function numberOf(value: Json | undefined): number | undefined {
  const quantity =
    typeof value === 'number' || typeof value === 'string' ? readQuantity(String(value)) : undefined
  return quantity !== undefined && quantity.number >= 0 && /^%?$/.test(quantity.unit)
    ? quantity.number
    : undefined
}
