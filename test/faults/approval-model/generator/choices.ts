/** Random standing approvals, and values that fit them or nearly do. */
import { pathsOf, plain } from '../model/choices.js'
import { baseOf, withShare } from '../model/flag-steps.js'
import type { Ledger } from '../model/ledger.js'
import { isSetting, ms } from '../model/terms.js'
import type { Allowed, Contents, Json, Standing } from '../model/terms.js'
import { humans } from '../world.js'
import { randomContents, randomFlag } from './contents.js'
import type { Dice } from './dice.js'

/** Everybody can read a standing approval, so its values have no marks. */
const words = ['on', 'off', 'half']
const barredPaths = ['/sys/cluster/automation', '/prod/shop/~layout', '/nowhere/a']

export const randomLasts = (dice: Dice): string => dice.pick(['1s', '5m', '5m', '15m', '1h', '3h'])

export const randomUntil = (dice: Dice, { now }: Ledger): number =>
  now +
  ms(
    dice.weighted([
      [3, '25m'],
      [10, '30d'],
      [3, '90d'],
      [1, '91d'],
    ]),
  )

export function randomStanding(dice: Dice, ledger: Ledger): Standing {
  const limits = {
    until: randomUntil(dice, ledger),
    perDay: dice.pick([1, 3, 100, 100, 100]),
    ...(dice.chance(0.15) && { lasts: '15m' }),
  }
  if (dice.uses('forms', 0.8)) {
    const forms = dice
      .some(dice.paths)
      .sort()
      .map((path) => ({ path: path.replace(/\/sha256-.*/, ''), prefix: 'shop' }))
    const people = [dice.chance(0.95) ? 'pipeline' : 'mallory']
    return { ...limits, people, groups: [], stages: 'required', forms }
  }
  const paths = dice.chance(0.94)
    ? dice.paths.filter(isSetting)
    : [...dice.paths, dice.pick(barredPaths)]
  const sets = dice.chance(0.7) ? paths.map((path) => [path]) : [dice.some(paths).sort()]
  return {
    ...limits,
    people: [dice.pick(humans), ...(dice.uses('pipeline') ? ['pipeline'] : [])],
    groups: dice.sample(['oncall', 'operators', 'leads'], dice.int(0, 1)),
    stages: dice.pick(['none', 'none', 'required'] as const),
    choices: [
      ...sets.map((set) => set.map((path) => randomAllowed(dice, path))),
      ...(dice.has('flags') ? paths : []).map((path) => [
        { path, variant: 'on', percents: [10, 50] },
      ]),
    ],
  }
}

function randomAllowed(dice: Dice, path: string): Allowed {
  if (dice.chance(0.7)) return { path, values: words.slice(0, dice.int(2, 3)) }
  return { path, min: 2, max: 4, type: dice.pick(['integer', 'number', 'text'] as const) }
}

function valueWithin(dice: Dice, { writes }: Ledger, allowed: Allowed): Json {
  if ('values' in allowed) return dice.pick(allowed.values)
  if ('percents' in allowed) {
    const latest = writes.get(allowed.path)
    const flag = dice.weighted([
      [8, plain(baseOf(allowed.path, latest)?.content) ?? null],
      [2, plain(latest?.previous?.content) ?? null],
      [1, randomFlag(dice)],
    ])
    return withShare(flag, allowed.variant, dice.pick(allowed.percents))
  }
  const number = dice.int(allowed.min, allowed.max)
  return allowed.type === 'text' ? String(number) : number
}

export function fittingValues(dice: Dice, ledger: Ledger, terms: Standing): Contents {
  if (terms.choices)
    return Object.fromEntries(
      dice.pick(terms.choices).map((one) => [one.path, { value: valueWithin(dice, ledger, one) }]),
    )
  const tag = `v${dice.int(1, 9)}`
  return Object.fromEntries(
    dice
      .some(pathsOf(terms))
      .map((path) => [
        path,
        { value: isSetting(path) ? `shop${tag}` : { artifact: `shop:${tag}` } },
      ]),
  )
}

/** One value is just outside what may be allowed, or there is a path too many or too few. */
export function nearMiss(dice: Dice, ledger: Ledger, set: Contents): Contents {
  const path = dice.pick(Object.keys(set))
  const near = isSetting(path)
    ? [1, 5, 2.5, '3', '03', '5', 'half', 'shop/x', 'other']
    : [{ artifact: 'shop2' }]
  return dice.weighted([
    [4, { ...set, [path]: { value: dice.pick<Json>(near) } }],
    [1, { ...set, [path]: null }],
    [2, { ...set, ...randomContents(dice, ledger, [dice.pick(dice.paths)]) }],
    [1, { [path]: set[path] ?? null }],
  ])
}
