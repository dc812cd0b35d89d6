import type { Finding } from '../subject.js'
import { checkValue } from './check-value.js'
import { checkIdle, idleSettings } from './idle-settings.js'
import { learnValues } from './known-values.js'
import { checkNames } from './names.js'
import { checkOrders, isBroken, ordersByName } from './order.js'
import type { RiskSetting } from './setting.js'

/** Checks a whole configuration against known good configurations of the same system. */
export function checkSettings(
  settings: readonly RiskSetting[],
  good: readonly (readonly RiskSetting[])[],
): readonly Finding[] {
  const known = learnValues(good.flat())
  const usual = new Set(good.flatMap((other) => idleSettings(other).map(({ by }) => by.name)))
  const names = settings.map(({ name }) => name)
  const orders = ordersByName(names).filter((order) => good.every((other) => !breaks(other, order)))
  return [
    ...settings.flatMap((setting) => checkValue(known, setting) ?? []),
    ...checkNames(names, known.names()),
    ...checkOrders(new Map(settings.map((setting) => [setting.name, setting])), orders),
    ...checkIdle(settings, usual),
  ]
}

function breaks(
  settings: readonly RiskSetting[],
  [less, more]: readonly [string, string],
): boolean {
  const find = (name: string) => settings.find((setting) => setting.name === name)
  const low = find(less)
  const high = find(more)
  return low !== undefined && high !== undefined && isBroken(low, high)
}
