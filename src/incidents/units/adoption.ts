/** Answers "is it live?" for one change. */
import { groupedBy } from '../../base/grouped-by.js'
import type { Steps } from '../../base/steps.js'
import { compareCodeUnits } from '../../signing/index.js'
import { Reach, type DeliveredChange } from './reach.js'
import type { Reporter } from './reporters.js'
import { standingsOf, stragglerOf, type History, type Standing } from './standing.js'
import type { Adoption, KnownUnit, Straggler } from './types.js'
import { countsOf, lackOf, lacksUnit, reportersOf } from './verdicts.js'

export interface AdoptionOptions {
  /** False while the node does not know all units yet, as after its start. */
  readonly isViewComplete: boolean
  /** Set if the change's stages wait for reports. */
  readonly reports?: {
    readonly applied: number
    readonly counts: (reporter: Reporter) => boolean
  }
}

/** Pass a `Reach` that you keep, if you ask about the same change often. */
export function* adoptionOf(
  change: DeliveredChange | Reach,
  units: readonly KnownUnit[],
  options: AdoptionOptions,
): Steps<Adoption> {
  const reach = change instanceof Reach ? change : new Reach(change)
  const { delivery, rolledBackAt } = reach.change
  const standings = yield* standingsOf(reach, units)
  const readers = standings.filter(({ state }) => state !== 'elsewhere')
  const shown = withoutRepeats(readers)
  const counts = countsOf(shown)
  const byState = groupedBy(
    shown.flatMap((one) => stragglerOf(one) ?? []),
    ({ state }) => state,
  )
  const reporting = shown.length - (byState.get('unreporting')?.length ?? 0)
  const isRollingOut =
    rolledBackAt === undefined && delivery.moves.length < (delivery.stages?.length ?? 1)
  const waitsFor = isRollingOut ? waitOf(reach, readers, options) : null
  const isEverywhere = reporting > 0 && counts.applied === counts.reached
  return {
    changeId: delivery.changeId,
    of: rolledBackAt === undefined ? 'change' : 'rollback',
    units: reporting,
    ...counts,
    states: Object.fromEntries([...byState].map(([state, { length }]) => [state, length])),
    stragglers: statesInOrder.flatMap((state) => firstOf(byState.get(state) ?? [])),
    isComplete: options.isViewComplete && !isRollingOut && isEverywhere,
    ...(waitsFor !== null && { waitsFor }),
  }
}

/** The registry lists a unit with a problem once for each signer that reports it. */
function withoutRepeats(readers: readonly Standing[]): readonly Standing[] {
  const seen = new Set<string>()
  return readers.filter(({ unit, state }) => {
    if (unit.problem === undefined) return true
    const key = JSON.stringify([state, unit.person, unit.unit, unit.reads])
    if (seen.has(key)) return false
    seen.add(key)
    return true
  })
}

function waitOf(
  reach: Reach,
  readers: readonly Standing[],
  { reports }: AdoptionOptions,
): string | null {
  if (reports === undefined) return null
  const { delivery } = reach.change
  const revisionAt: History['revisionAt'] = (time) => reach.loggedAt(time)
  const criteria = { delivery, applied: reports.applied, history: { changes: [], revisionAt } }
  const reporters = reportersOf(readers, reports.counts, criteria)
  const lack = lackOf(reporters, criteria)
  if (lack === null)
    return 'its units have applied it, and must stay healthy for the time of the stage'
  if (!lacksUnit(reporters, delivery)) return lack
  // The test reads documents, so it runs once for each reporter.
  const heard = groupedBy(
    readers.filter(({ unit }) => unit.presence === 'reporting'),
    ({ unit }) => `${unit.signer} ${unit.person}`,
  )
  const uncounted = [...heard.values()]
    .flatMap(([first]) => first?.unit ?? [])
    .find((unit) => !reports.counts(unit))
  return uncounted === undefined ? lack : `${lack}; ${whyUncounted(uncounted, reports.counts)}`
}

function whyUncounted({ signer, person }: Reporter, counts: (one: Reporter) => boolean): string {
  return counts({ signer: person, person })
    ? `${signer} reports for ${person}, and is not in bake.reports.relays`
    : `${person} is not in bake.reports.from`
}

const statesInOrder: readonly Straggler['state'][] = [
  'refused',
  'failing',
  'died',
  'reverted',
  'silent',
  'unknown',
  'pending',
  'unreporting',
]

/** The stragglers of one state that an answer or a detector's evidence names. */
export const stragglersNamedMax = 10

/** Returns those that have been in their state the longest. */
export function firstOf(stragglers: readonly Straggler[]): readonly Straggler[] {
  return stragglers
    .toSorted((a, b) => a.since - b.since || compareCodeUnits(a.unit, b.unit))
    .slice(0, stragglersNamedMax)
}
