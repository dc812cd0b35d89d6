/** A service speaks only for itself, and a program only for itself (docs/reference/approval-features.md#trials). */
import { pathsOf, standingIn } from './choices.js'
import type { Government } from './government.js'
import type { Case, Change, Signature } from './ledger.js'
import { isLayoutOver, matches, type Objections, type Rule } from './terms.js'

function scopeOf(government: Government, id: string): readonly string[] {
  const { kind, scope = [] } = government.one('people', id) ?? {}
  return kind === 'service' ? scope : []
}

export const isTrial = (government: Government, name: string | undefined, by: string): boolean =>
  name === 'trial' && scopeOf(government, by).length > 0

export function reaches(
  government: Government,
  { proposal: { set } }: Change,
  service: string,
): boolean {
  const scope = scopeOf(government, service)
  const terms = standingIn(set)
  return (terms?.choices ? pathsOf(terms) : Object.keys(set)).some(
    (path) => matches(scope, path) || scope.some((glob) => isLayoutOver(path, glob)),
  )
}

/** Each program that has answered, or that the newest answer awaits, has last passed on values that still hold. */
export function passesTrial({ government, change }: Case, service: string): boolean {
  if (!reaches(government, change, service)) return true
  const own = change.signatures.filter(({ word, by }) => word === 'check' && by === service)
  const latest = own
    .filter((one) => one === own.findLast(({ program }) => program === one.program))
    .filter((one) => government.isActive(one))
  const awaited = latest.at(-1)?.awaits ?? []
  return (
    latest.length > 0 &&
    latest.every(({ outcome, isOutdated }) => outcome === 'pass' && isOutdated !== true) &&
    awaited.every((one) => latest.some(({ program }) => program === one))
  )
}

export function* checkTrialSender(
  government: Government,
  change: Change,
  { name, by, program }: Signature,
): Objections {
  if (program === undefined && scopeOf(government, by).length === 0) return
  if (!isTrial(government, name, by) || !reaches(government, change, by))
    yield ['trial by an outsider', `${by} has no say on this change`]
}

const servicesOf = (rule: Rule | undefined): readonly string[] =>
  rule?.checks?.flatMap(({ name, by }) => (name === 'trial' ? by : [])) ?? []

/** Finds the paths that the writes free from the trial of a service. */
export function* findFreedPaths({ ledger, government: before, written }: Case): Iterable<string> {
  for (const rule of before.rules('ordinary')) {
    for (const service of servicesOf(rule)) {
      const requires = (government: Government, path: string): boolean =>
        matches(scopeOf(government, service), path) &&
        government
          .rules('ordinary')
          .some((one) => servicesOf(one).includes(service) && matches(one.paths, path))
      const after = before.with(written)
      for (const path of ledger.paths)
        if (requires(before, path) && !requires(after, path))
          yield `${path} needs no trial of ${service}`
    }
  }
}
