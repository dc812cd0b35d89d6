/** Answers "is it live?" for one change. */
import { groupedBy } from '../../base/grouped-by.js'
import type { Steps } from '../../base/steps.js'
import { compareCodeUnits } from '../../signing/index.js'
import type { History } from './blame.js'
import { Reach, type DeliveredChange } from './reach.js'
import { isSettling, survivorsOf } from './recovery.js'
import type { Reporter } from './reporters.js'
import { standingsOf, stragglerOf, type Standing } from './standing.js'
import type { Adoption, KnownUnit, Straggler } from './types.js'
import { countsOf, lackOf, lacksUnit, reportersOf, type Criteria } from './verdicts.js'

export interface AdoptionOptions {
  /** False while the node does not know all units yet, as after its start. */
  readonly isViewComplete: boolean
  /** Set if the change's stages wait for reports. */
  readonly reports?: {
    readonly applied: number
    readonly counts: (reporter: Reporter) => boolean
  }
}

const unheard: readonly Standing['state'][] = ['silent', 'unknown', 'unreporting']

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
  const history: History = { changes: [], revisionAt: (time) => reach.loggedAt(time) }
  const reporters = reportersOf(readers, () => true, { delivery, applied: 100, history })
  const survivors = survivorsOf(reporters.flat(), rolledBackAt)
  const present = withoutRepeats(survivors)
  const counts = countsOf(present)
  // A unit that is gone is not waited for. It is still named, unless another has replaced it.
  const counted = new Set(survivors.map(({ unit }) => unit))
  const uncounted = readers.filter(
    ({ state, unit }) => unheard.includes(state) && !unit.isReplaced && !counted.has(unit),
  )
  const byState = groupedBy(
    [...present, ...withoutRepeats(uncounted)].flatMap((one) => stragglerOf(one) ?? []),
    ({ state }) => state,
  )
  const isRollingOut =
    rolledBackAt === undefined && delivery.moves.length < (delivery.stages?.length ?? 1)
  const waitsFor = isRollingOut ? waitOf({ delivery, history }, readers, options) : null
  const isEverywhere =
    present.length > 0 &&
    counts.applied === counts.reached &&
    (rolledBackAt === undefined || !present.some(isSettling))
  return {
    changeId: delivery.changeId,
    of: rolledBackAt === undefined ? 'change' : 'rollback',
    units: present.length,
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
  { delivery, history }: Pick<Criteria, 'delivery' | 'history'>,
  readers: readonly Standing[],
  { reports }: AdoptionOptions,
): string | null {
  if (reports === undefined) return null
  const criteria = { delivery, applied: reports.applied, history }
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
