/** Says whether the units are well again after a rollback. */
import type { Revision } from '../../approval/index.js'
import { isProblemOlder } from './blame.js'
import { isWaiting } from './own-labels.js'
import { hasRestartedAfter, type Standing } from './standing.js'
import { countsOf, isEnough, type Criteria, type Reporters } from './verdicts.js'

/** A unit that has not come back this long after its end, while others report, is no longer wanted. */
const goneAfterMs = 60_000

/** Returns the readers that still exist. One in a loop of restarts has the old values once it has started with them. */
export function survivorsOf(
  own: readonly Standing[],
  rolledBackAt?: Revision,
): readonly Standing[] {
  const nowMs = own.reduce((latest, { unit }) => Math.max(latest, unit.heardAt), 0)
  const isGone = ({ presence, problem, heardAt }: Standing['unit']): boolean =>
    (presence === 'left' || problem?.kind === 'silent') && nowMs > heardAt + goneAfterMs
  return own
    .filter(({ state, unit }) => state !== 'elsewhere' && state !== 'left' && !unit.isReplaced)
    .filter(({ unit }) => rolledBackAt === undefined || !isGone(unit))
    .map((one): Standing => {
      const { state, unit } = one
      const hasNothingToUndo = rolledBackAt !== undefined && state === 'pending' && isWaiting(unit)
      if (state === 'heir' || hasNothingToUndo) return { unit, at: undefined, state: 'unreached' }
      if (state !== 'died' || !hasRestartedAfter(unit, rolledBackAt)) return one
      return { ...one, state: 'applied', unit: { ...unit, isSettling: true } }
    })
}

/**
 * Says how many of the units that had a rolled-back change run the old values and are healthy. `most`: as many of each
 * reporter as the rule asks for. Units whose problem is older than the change are not waited for, unless all have one.
 */
export function recoveryOf(
  survivors: Reporters,
  { applied, history }: Criteria,
): 'all' | 'most' | 'few' | 'nobody had it' {
  const counts = survivors
    .map((own) => countsOf(own.filter((one) => !isProblemOlder(one, history))))
    .filter(({ reached }) => reached > 0)
  if (counts.length === 0) {
    const readers = survivors.flat()
    const isAnyWell = readers.some(({ unit }) => unit.problem === undefined)
    return readers.length === 0 || isAnyWell ? 'nobody had it' : 'few'
  }
  const has = (percent: number): boolean =>
    counts.every((own) => isEnough(own.applied, own.reached, percent))
  if (has(100)) return 'all'
  return has(applied) ? 'most' : 'few'
}

/** A unit in a crash loop looks well after each start. */
export const isSettling = ({ state, unit }: Standing): boolean =>
  state === 'applied' && unit.isSettling === true

/** Returns the standings with those that are settling as `pending`. */
export function settled(own: readonly Standing[]): readonly Standing[] {
  return own.map((one) => (isSettling(one) ? { ...one, state: 'pending' } : one))
}
