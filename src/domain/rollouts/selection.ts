/** Selects the replicas of a share stage. The share alone would select none of a few replicas, or too many. */
import { limits, type Id, type Selection } from '../../core/approval/index.js'
import { groupedBy } from '../../base/grouped-by.js'
import { filterInSteps } from '../../base/lists-in-steps.js'
import type { Steps } from '../../base/steps.js'
import { compareCodeUnits } from '../../core/signing/index.js'
import { firstOf, isLive, replicaName, namesOf, sharedNamesOf } from './candidates.js'
import { namesForServices } from './coverage.js'
import type { Reach } from './reach.js'
import type { ReplicaProgress } from './replica-progress.js'
import { allOf, independentOf, isEvidence, isHeir, type Reporters } from './stage-evidence.js'

const ppmPerPercent = 10_000

/**
 * Returns the selection that holds `share` percent of the live replicas, and at least one more than have the change. The
 * cut never exceeds the share, so invented replicas cannot widen it. The names are those to add to the earlier ones. They
 * include an independent replica if the others depend on one key. Returns null if it would reach no further replica.
 */
export function* selectionOf(
  reach: Reach,
  reporters: Reporters,
  share: number,
): Steps<Selection | null> {
  const live = yield* filterInSteps(allOf(reporters), isLive)
  const heirs = begunAtOf(reach, share) === Infinity ? [] : live.filter(isHeir)
  if (heirs.length > 0) return yield* selectionOfHeirs(reach, heirs, yield* sharedNamesOf(live))
  const names = yield* namesOf(live)
  const placed = yield* reach.map(names, (name) => ({ name, position: reach.positionOf(name) }))
  const isGuarded = isOftenSelected(reach, live, share)
  const shared = isGuarded ? yield* sharedNamesOf(live) : new Set<string>()
  let standIns = isGuarded ? [] : yield* standInsOf(reach, reporters, share)
  standIns = [
    ...standIns,
    ...(yield* namesForServices(reach, reporters, { named: standIns, isGuarded })),
  ]
  const choice = { reach, reporters, share, placed }
  for (;;) {
    const selection = yield* selectionWith(standIns, choice)
    const isSelected = ({ unit: { unit } }: ReplicaProgress): boolean =>
      selection !== null &&
      (selection.units.includes(unit) || reach.positionOf(unit) < selection.cutPpm)
    const willHave = (one: ReplicaProgress): boolean =>
      isEvidence(one) || (isLive(one) && one.unit.problem === undefined && isSelected(one))
    const independent = yield* filterInSteps(
      yield* independentOf(reporters, willHave),
      (one) => isLive(one) && !isSelected(one) && !shared.has(replicaName(one)),
    )
    if (independent.length === 0) return selection && (yield* byNames(selection, choice))
    // It goes first, since a selection has room for few names.
    standIns = [...(yield* firstOf(reach, independent)), ...standIns]
  }
}

/** A lost place goes to the replica that has taken it, so the change reaches no further part of the fleet. */
function* selectionOfHeirs(
  reach: Reach,
  heirs: readonly ReplicaProgress[],
  shared: ReadonlySet<string>,
): Steps<Selection | null> {
  // A liar could otherwise call honest replicas the heirs of its own.
  const names = yield* filterInSteps(yield* namesOf(heirs), (name) => !shared.has(name))
  const units = names.sort(compareCodeUnits).slice(0, limits.unitsAddedMax)
  const { cutPpm = 0 } = reach.change.delivery.selections?.at(-1) ?? {}
  return units.length === 0 ? null : { cutPpm, units }
}

/** Names the replicas of the cut if they are few, because a cut also reaches some of those that start later. */
function* byNames(selection: Selection, { reach, placed }: Choice): Steps<Selection> {
  const { cutPpm = 0, units: before = [] } = reach.change.delivery.selections?.at(-1) ?? {}
  const added = yield* filterInSteps(
    placed,
    ({ name, position }) =>
      position >= cutPpm && position < selection.cutPpm && !before.includes(name),
  )
  const replicas = selection.units.concat(added.map(({ name }) => name))
  if (replicas.length > roomForNames(reach)) return selection
  return { cutPpm, units: replicas.sort(compareCodeUnits) }
}

/** Half of the names are kept for heirs. */
function roomForNames({ change }: Reach): number {
  const named = change.delivery.selections?.at(-1)?.units.length ?? 0
  return Math.max(0, Math.min(limits.unitsAddedMax, limits.selectedUnitsMax / 2 - named))
}

interface Choice {
  readonly reach: Reach
  readonly reporters: Reporters
  readonly share: number
  /** The names of the live replicas, with their positions. */
  readonly placed: readonly { readonly name: string; readonly position: number }[]
}

/** Returns the selection with these names, and with the cut that fills the rest of the share. */
function* selectionWith(
  standIns: readonly string[],
  { reach, reporters, share, placed }: Choice,
): Steps<Selection | null> {
  const before = reach.change.delivery.selections?.at(-1)
  const named = new Set([...(before?.units ?? []), ...standIns])
  const others = yield* filterInSteps(placed, ({ name }) => !named.has(name))
  const positions = Float64Array.from(others.map(({ position }) => position)).sort()
  yield 0
  const wanted = shareOf(placed.length, share) - (placed.length - others.length)
  const room = Math.max(0, wanted)
  const cutPpm = Math.max(
    before?.cutPpm ?? 0,
    Math.min(share * ppmPerPercent, positions[room] ?? Infinity),
  )
  const isBelowCut = (name: string): boolean => reach.positionOf(name) < cutPpm
  const candidates = yield* candidatesOf(reach, allOf(reporters), share)
  const gains =
    standIns.length > 0 ||
    (yield* filterInSteps(candidates, (one) => isBelowCut(replicaName(one)))).length > 0
  const added = gains ? standIns : yield* firstOf(reach, candidates)
  if (!gains && added.length === 0) return null
  const replicas = added.filter((name) => !isBelowCut(name)).slice(0, limits.unitsAddedMax)
  return { cutPpm, units: replicas.sort(compareCodeUnits) }
}

/**
 * True if the stage has a replica, and has been selected twice. A liar could otherwise have one honest replica after another
 * selected, by appearing under their names.
 */
function isOftenSelected(reach: Reach, live: readonly ReplicaProgress[], share: number): boolean {
  const begunAt = begunAtOf(reach, share)
  const { selections = [] } = reach.change.delivery
  if (selections.filter(({ index }) => index >= begunAt).length < 2) return false
  return live.some((one) => isEvidence(one) && (one.at ?? 0) >= begunAt)
}

/** Returns the revision at which the stage with this share began, or Infinity if it is the next one. */
function begunAtOf({ change: { delivery } }: Reach, share: number): number {
  const current = delivery.stages?.[delivery.moves.length - 1]
  const hasBegun = current !== undefined && 'share' in current && current.share === share
  return hasBegun ? (delivery.moves.at(-1)?.index ?? 0) : Infinity
}

/**
 * Names one replica of each reporter that has less than its share. Signers take turns, so that one who speaks for many
 * persons cannot use up the names.
 */
function* standInsOf(reach: Reach, reporters: Reporters, share: number): Steps<readonly string[]> {
  const firsts: { readonly name: string; readonly signer: Id | undefined }[] = []
  for (const own of reporters) {
    const live = yield* filterInSteps(own, isLive)
    if (live.filter(isEvidence).length >= shareOf(live.length, share)) continue
    const [name] = yield* firstOf(reach, yield* candidatesOf(reach, own, share))
    if (name !== undefined) firsts.push({ name, signer: own[0]?.unit.signer })
    yield 0
  }
  const interleaved = [...groupedBy(firsts, ({ signer }) => signer).values()]
    .flatMap((ofSigner) =>
      ofSigner
        .map(({ name }) => name)
        .sort(compareCodeUnits)
        .map((name, turn) => ({ name, turn })),
    )
    .sort((a, b) => a.turn - b.turn || compareCodeUnits(a.name, b.name))
  return [...new Set(interleaved.map(({ name }) => name))].slice(0, limits.unitsAddedMax)
}

/**
 * Returns the replicas of which the stage may name one. It names no second one while it has a replica that can show
 * something. A replica with a problem can show little, but if all have one, the change may be their fix.
 */
function* candidatesOf(
  reach: Reach,
  own: readonly ReplicaProgress[],
  share: number,
): Steps<readonly ReplicaProgress[]> {
  const begunAt = begunAtOf(reach, share)
  const ofStage = own.filter(({ at }) => at !== undefined && at >= begunAt)
  if (ofStage.some(isEvidence)) return []
  const unreached = yield* filterInSteps(own, (one) => one.at === undefined && isLive(one))
  const healthy = yield* filterInSteps(
    unreached,
    (one) => one.unit.problem === undefined && !one.hasOlderProblem,
  )
  return healthy.length > 0 || ofStage.length > 0 ? healthy : unreached
}

const shareOf = (count: number, share: number): number => Math.floor((count * share) / 100)
