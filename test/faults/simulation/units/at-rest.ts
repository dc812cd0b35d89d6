/** Says what a replica must run once the faults have stopped. It checks a result, and knows no way to find one. */
import { stoppedLabel } from '../../../../src/approval/index.js'
import { canTake, has, textOf } from './natures.js'
import type { SimHost } from './sim-host.js'
import { settingsAfter, type Change, type Settings, type SimLog } from './sim-log.js'
import { areSame } from './sim-program.js'
import type { Property } from './witness.js'

export type Objection = readonly [Property, string]

/** The report is what `status` shows. */
export const isBehindStop = ({ witness, process }: SimHost): boolean =>
  witness.turn?.state === 'stopped' &&
  process?.lastReport?.labels?.some(({ name }) => name === stoppedLabel) === true

export const hasOver = (settings: Settings | undefined, standing: readonly Change[]): boolean =>
  [...(settings ?? [])].some(([path, value]) =>
    standing.every(({ writes }) => writes.get(path) !== value),
  )

export function objectionTo(host: SimHost, log: SimLog): Objection | undefined {
  const { name, settings, process } = host
  const due = log.standing.filter(({ deliveredAt }) => deliveredAt(name) !== undefined)
  const runs = `${name} runs ${textOf(settings)}`
  const [bug] = process?.program.bugs ?? []
  if (bug !== undefined) return ['convergence', `${name} has thrown: ${bug.message}`]
  if (settings === undefined) return ['no history', `${name} does not start`]
  if (!has(settings, 'harmful') && process?.program.health() !== 'healthy')
    return ['never down', `${name} is down`]
  if (isBehindStop(host)) {
    if (!log.standing.some(({ writes }) => has(writes, 'harmful', 'rejected', 'cutting')))
      return ['convergence', `${runs}, behind a stop that has no cause`]
    const urgent = due.find((one) => mustPass(one, due, settings))
    return urgent && ['a stop holds only its change', `${runs}, without #${urgent.index}`]
  }
  const newest = settingsAfter(due)
  if (areSame(newest, settings) && canTake(newest)) return undefined
  if (hasOver(settings, due)) return ['nothing comes back', `${runs}, of which some is over`]
  if (!canTake(settings)) return ['convergence', `${runs}, which it cannot take`]
  if (canTake(newest)) return ['convergence', `${runs}, and not the newest values`]
  const taken = changesIn(settings, due)
  if (!areSame(settingsAfter(taken), settings))
    return ['convergence', `${runs}, with part of a change`]
  const lacked = due.find((one) => {
    const more = settingsAfter(due.filter((other) => other === one || taken.includes(other)))
    return !areSame(more, settings) && canTake(more)
  })
  if (lacked !== undefined)
    return [
      lacked.kind === 'change' ? 'convergence' : 'a stop holds only its change',
      `${runs}, without #${lacked.index}`,
    ]
  const isSilent = !has(settings, 'harmful') && process?.lastReport?.problem === undefined
  return isSilent ? ['never down', `${runs}, and does not say why`] : undefined
}

/** Returns the changes that these settings have as a whole, apart from what a later one of them has overwritten. */
function changesIn(settings: Settings, due: readonly Change[]): readonly Change[] {
  const taken: Change[] = []
  for (const change of due.toReversed()) {
    const fits = [...change.writes].every(
      ([path, value]) =>
        (settings.get(path) ?? null) === value || taken.some(({ writes }) => writes.has(path)),
    )
    if (fits) taken.unshift(change)
  }
  return taken
}

/** True for a missing emergency or choice that is the last word on its paths, and that works with these settings. */
function mustPass(change: Change, due: readonly Change[], settings: Settings): boolean {
  const isLast = [...change.writes.keys()].every(
    (path) => due.findLast(({ writes }) => writes.has(path)) === change,
  )
  const more = settingsAfter([{ writes: settings }, change])
  return (
    change.kind !== 'change' &&
    isLast &&
    !areSame(more, settings) &&
    canTake(more) &&
    !has(more, 'harmful')
  )
}
