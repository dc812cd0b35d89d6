/** Says what a replica must run once the faults have stopped. It checks a result, and knows no way to find one. */
import { has, textOf } from './natures.js'
import { settingsAfter, type Settings, type Standing } from './sim-log.js'
import { areSame } from './sim-program.js'
import type { Property } from './witness.js'

export type Objection = readonly [Property, string]

/** One replica, as either level sees it. */
export interface AtRest {
  readonly name: string
  /** Undefined if it has not started. */
  readonly settings: Settings | undefined
  /** What it says about a failure, or about a change that it lacks. */
  readonly complaint: string | undefined
  /** The changes that have reached it and are not over, oldest first. */
  readonly due: readonly Standing[]
  /** The index at the last rollback or end. */
  readonly undoneAt: number
  /** It may lack these paths, or have them without the rest of their change, because a restriction hides a receipt. */
  readonly unprovable: readonly string[]
  readonly canTake: (settings: Settings) => boolean
  /** The path that has the same name under its other prefix. */
  readonly twinOf?: (path: string) => string
  readonly bug?: string | undefined
  readonly isDown?: boolean
  /** Set if it waits behind stopped turns. */
  readonly stop?: { readonly hasCause: boolean }
}

export const hasOver = (settings: Settings | undefined, standing: readonly Standing[]): boolean =>
  [...(settings ?? [])].some(([path, value]) =>
    standing.every(({ writes }) => writes.get(path) !== value),
  )

const without = <T>(map: ReadonlyMap<string, T>, paths: readonly string[]): Map<string, T> =>
  new Map([...map].filter(([path]) => !paths.includes(path)))

export function objectionTo(replica: AtRest): Objection | undefined {
  const { name, settings, complaint, due, canTake, bug, stop } = replica
  const runs = `${name} runs ${textOf(settings)}`
  if (bug !== undefined) return ['convergence', `${name} has thrown: ${bug}`]
  if (settings === undefined) return ['no history', `${name} does not start. ${complaint ?? ''}`]
  if (!has(settings, 'harmful') && replica.isDown) return ['never down', `${name} is down`]
  if (stop !== undefined) {
    if (!stop.hasCause) return ['convergence', `${runs}, behind a stop that has no cause`]
    const urgent = due.find((one) => mustPass(one, replica, settings))
    return urgent && ['a stop holds only its change', `${runs}, without #${urgent.index}`]
  }
  const newest = settingsAfter(due)
  if (areSame(newest, settings) && canTake(newest)) return undefined
  if (hasOver(settings, due)) return ['nothing comes back', `${runs}, of which some is over`]
  if (!canTake(settings)) return ['convergence', `${runs}, which it cannot take`]
  if (canTake(newest)) return ['convergence', `${runs}, and not the newest values`]
  return objectionToHolding(replica, settings, runs)
}

export function differenceOf(old: AtRest, { settings, unprovable }: AtRest): Objection | undefined {
  if (settings === undefined) return undefined
  return areSame(without(settings, unprovable), old.settings && without(old.settings, unprovable))
    ? undefined
    : ['no history', `${old.name} runs ${textOf(old.settings)}, and a new one ${textOf(settings)}`]
}

/** A replica that cannot take the newest values leaves out whole changes, no more than it must, and says so. */
function objectionToHolding(
  replica: AtRest,
  settings: Settings,
  runs: string,
): Objection | undefined {
  const { unprovable, canTake, complaint } = replica
  const proven = without(settings, unprovable)
  const due = replica.due.map((one) => ({
    ...one,
    writes: without(one.writes, unprovable),
    all: one.writes,
  }))
  const taken = changesIn(proven, due)
  if (!areSame(settingsAfter(taken), proven))
    return ['convergence', `${runs}, with part of a change`]
  const blameless = countBlameless(replica)
  const lacked = due.find((one, at) => {
    const more = settingsAfter(due.filter((other) => other === one || taken.includes(other)))
    const unproven = [...settingsAfter([{ writes: settings }, { writes: one.all }])].filter(
      ([path]) => unprovable.includes(path),
    )
    if (losesMovedValue(replica, proven, more)) return false
    return !areSame(more, proven) && (at < blameless || canTake(new Map([...more, ...unproven])))
  })
  if (lacked !== undefined)
    return [
      lacked.kind === 'change' ? 'convergence' : 'a stop holds only its change',
      `${runs}, without #${lacked.index}`,
    ]
  const isSilent = !has(settings, 'harmful') && complaint === undefined
  return isSilent ? ['never down', `${runs}, and does not say why`] : undefined
}

/** A deletion must wait while the name is due from the other prefix, and has not arrived. */
function losesMovedValue({ due, twinOf }: AtRest, before: Settings, after: Settings): boolean {
  const newest = settingsAfter(due)
  return (
    twinOf !== undefined &&
    [...before.keys()].some(
      (path) =>
        !after.has(path) &&
        !after.has(twinOf(path)) &&
        (newest.has(path) || newest.has(twinOf(path))) &&
        due.some(({ writes }) => writes.get(twinOf(path))),
    )
  )
}

/** A later clash is not the fault of the changes that could all be taken, unless an older value has come back since. */
const countBlameless = ({ due, undoneAt, canTake }: AtRest): number =>
  due.findLastIndex(({ index }, at) => index > undoneAt && canTake(settingsAfter(due.slice(0, at))))

/** Returns the changes that these settings have as a whole, apart from what a later one of them has overwritten. */
function changesIn(settings: Settings, due: readonly Standing[]): readonly Standing[] {
  const taken: Standing[] = []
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
function mustPass(change: Standing, replica: AtRest, settings: Settings): boolean {
  const { due, canTake } = replica
  const isLast = [...change.writes.keys()].every(
    (path) => due.findLast(({ writes }) => writes.has(path)) === change,
  )
  const more = settingsAfter([{ writes: settings }, change])
  return (
    change.kind !== 'change' &&
    isLast &&
    !areSame(more, settings) &&
    canTake(more) &&
    !losesMovedValue(replica, settings, more) &&
    !has(more, 'harmful')
  )
}
