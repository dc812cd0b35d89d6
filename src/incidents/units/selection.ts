/** Selects the units of a share stage. The share alone would select none of a few units, or too many. */
import { limits, type Selection } from '../../approval/index.js'
import { groupedBy } from '../../base/grouped-by.js'
import type { Steps } from '../../base/steps.js'
import { compareCodeUnits } from '../../signing/index.js'
import type { Reach } from './reach.js'
import type { Standing } from './standing.js'
import { isEvidence, type Reporters } from './verdicts.js'

const ppmPerPercent = 10_000

/**
 * Returns the selection that holds `share` percent of the live units, and at least one more than have the change. The
 * cut never exceeds the share, so invented units cannot widen it. The names are those to add to the earlier ones.
 * Returns null if it would reach no further unit.
 */
export function* selectionOf(
  reach: Reach,
  reporters: Reporters,
  share: number,
): Steps<Selection | null> {
  const live = reporters.flat().filter(isLive)
  const names = [...new Set(live.map(nameOf))]
  const ranked = yield* reach.map(names, (name) => ({ name, position: reach.positionOf(name) }))
  ranked.sort((a, b) => a.position - b.position)
  const standIns = standInsOf(reach, reporters, share)
  const before = reach.change.delivery.selections?.at(-1)
  // The named units are part of the share.
  const named = new Set([...(before?.units ?? []), ...standIns])
  const others = ranked.filter(({ name }) => !named.has(name))
  const room = Math.max(0, shareOf(ranked.length, share) - (ranked.length - others.length))
  const cutPpm = Math.max(
    before?.cutPpm ?? 0,
    Math.min(share * ppmPerPercent, others[room]?.position ?? Infinity),
  )
  const isBelowCut = (name: string): boolean => reach.positionOf(name) < cutPpm
  const candidates = candidatesOf(reach, reporters.flat(), share)
  const gains = standIns.length > 0 || candidates.map(nameOf).some(isBelowCut)
  const added = gains ? standIns : firstOf(reach, candidates)
  if (!gains && added.length === 0) return null
  return { cutPpm, units: added.filter((name) => !isBelowCut(name)).sort(compareCodeUnits) }
}

/**
 * Names one unit of each reporter that has less than its share. Signers take turns, so that one who speaks for many
 * persons cannot use up the names.
 */
function standInsOf(reach: Reach, reporters: Reporters, share: number): readonly string[] {
  const lacking = reporters.filter((own) => {
    const live = own.filter(isLive)
    return live.filter(isEvidence).length < shareOf(live.length, share)
  })
  const inTurns = [...groupedBy(lacking, (own) => own[0]?.unit.signer).values()]
    .flatMap((ofSigner) =>
      ofSigner
        .flatMap((own) => firstOf(reach, candidatesOf(reach, own, share)))
        .sort(compareCodeUnits)
        .map((name, turn) => ({ name, turn })),
    )
    .sort((a, b) => a.turn - b.turn || compareCodeUnits(a.name, b.name))
  return [...new Set(inTurns.map(({ name }) => name))].slice(0, limits.unitsAddedMax)
}

/**
 * Returns the units of which the stage may name one. It names no second one while it has a unit that can show
 * something. A unit with a problem can show little, but if all have one, the change may be their fix.
 */
function candidatesOf(reach: Reach, own: readonly Standing[], share: number): readonly Standing[] {
  const { stages, moves } = reach.change.delivery
  const current = stages?.[moves.length - 1]
  const hasBegun = current !== undefined && 'share' in current && current.share === share
  const begunAt = hasBegun ? (moves.at(-1)?.index ?? 0) : Infinity
  const ofStage = own.filter(({ at }) => at !== undefined && at >= begunAt)
  if (ofStage.some(isEvidence)) return []
  const unreached = own.filter((one) => one.at === undefined && isLive(one))
  const healthy = unreached.filter(({ unit }) => unit.problem === undefined)
  return healthy.length > 0 || ofStage.length > 0 ? healthy : unreached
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
