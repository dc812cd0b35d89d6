/** Selects the units of a share stage. The share alone would select none of a few units, or too many. */
import type { Selection } from '../../approval/index.js'
import { groupedBy } from '../../base/grouped-by.js'
import type { Steps } from '../../base/steps.js'
import { compareCodeUnits } from '../../signing/index.js'
import type { Reach } from './reach.js'
import type { Standing } from './standing.js'
import type { Reporters } from './verdicts.js'

const ppmPerPercent = 10_000
const namesMax = 16

/**
 * Returns the selection that holds `share` percent of the live units, and at least one more than have the change. The
 * cut never exceeds the share, so invented units cannot widen it. Returns null if no unit is alive.
 */
export function* selectionOf(
  reach: Reach,
  reporters: Reporters,
  share: number,
): Steps<Selection | null> {
  const live = reporters.map((own) => own.filter(isLive))
  const all = live.flat()
  if (all.length === 0) return null
  const names = [...new Set(all.map(nameOf))]
  const ranked = yield* reach.map(names, (name) => ({ name, position: reach.positionOf(name) }))
  ranked.sort((a, b) => a.position - b.position)
  const standIns = new Set(standInsOf(reach, live, share))
  // The stand-ins are part of the share.
  const room = Math.max(0, shareOf(ranked.length, share) - standIns.size)
  const firstLeftOut = ranked.filter(({ name }) => !standIns.has(name))[room]
  const before = reach.change.delivery.selections?.at(-1)
  const cutPpm = Math.max(
    before?.cutPpm ?? 0,
    Math.min(share * ppmPerPercent, firstLeftOut?.position ?? Infinity),
  )
  const isBelowCut = (name: string): boolean => reach.positionOf(name) < cutPpm
  const unreached = preferringWell(all.filter(({ at }) => at === undefined))
  const gains = unreached.map(nameOf).some((name) => isBelowCut(name) || standIns.has(name))
  const named = [...(before?.units ?? []), ...(gains ? standIns : firstOf(reach, unreached))]
  const units = [...new Set(named)].filter((name) => !isBelowCut(name)).slice(0, namesMax)
  return { cutPpm, units: units.sort(compareCodeUnits) }
}

/**
 * Names one unit of each reporter that is large enough for the share and has no unit yet. Signers take turns, so that
 * one who speaks for many persons cannot use up the names.
 */
function standInsOf(reach: Reach, live: Reporters, share: number): readonly string[] {
  const lacking = live
    .filter((own) => shareOf(own.length, share) > 0)
    .map(preferringWell)
    .filter((own) => own.every(({ at }) => at === undefined))
  return [...groupedBy(lacking, (own) => own[0]?.unit.signer).values()]
    .flatMap((ofSigner) =>
      ofSigner
        .flatMap((own) => firstOf(reach, own))
        .sort(compareCodeUnits)
        .map((name, turn) => ({ name, turn })),
    )
    .sort((a, b) => a.turn - b.turn || compareCodeUnits(a.name, b.name))
    .map(({ name }) => name)
}

/** A unit that is unwell already can show little. If all are, the change may be their fix. */
function preferringWell(standings: readonly Standing[]): readonly Standing[] {
  const well = standings.filter(({ unit }) => unit.problem === undefined)
  return well.length > 0 ? well : standings
}

/** Returns the name with the lowest position, or none. */
function firstOf(reach: Reach, standings: readonly Standing[]): readonly string[] {
  const [first, ...others] = standings.map(nameOf)
  if (first === undefined) return []
  return [others.reduce((a, b) => (reach.positionOf(b) < reach.positionOf(a) ? b : a), first)]
}

function isLive({ state, unit }: Standing): boolean {
  return state !== 'elsewhere' && unit.presence === 'reporting' && unit.problem?.kind !== 'silent'
}

const nameOf = ({ unit }: Standing): string => unit.unit

const shareOf = (count: number, share: number): number => Math.floor((count * share) / 100)
