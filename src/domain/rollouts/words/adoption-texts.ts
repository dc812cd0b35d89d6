/** Answers "is it live?" in words, the same for the terminal, the page and MCP. All results are escaped. */
import type { Refusal } from '../../../base/errors.js'
import { groupedBy } from '../../../base/grouped-by.js'
import { maxOf } from '../../../base/lists.js'
import type { Adoption, Straggler } from '../index.js'
import type { ChangeView } from '../../queries/index.js'
import { escapeLine, type TimeText } from '../../wording/index.js'
import { quotedText, wordText } from './rollout-texts.js'

type State = Straggler['state']

/** In the order in which a sentence names them: failures first. */
const stateWords: readonly (readonly [State, string])[] = [
  ['refused', 'refused'],
  ['failing', 'unhealthy'],
  ['died', 'died'],
  ['reverted', 'went back to older values'],
  ['silent', 'silent'],
  ['unknown', 'out of contact'],
  ['pending', 'pending'],
  ['unreporting', 'cannot report'],
]

const namesMax = 3
const reasonCharactersMax = 120

/** Returns a sentence such as `applied by 47 of 50; shop-7 refused: "no pool"; 2 silent since 09:12 (shop-3, shop-4)`. */
export function adoptionText(adoption: Adoption, timeText: TimeText): string {
  const { states, stragglers } = adoption
  const named = groupedBy(stragglers, ({ state }) => state)
  const parts = stateWords.flatMap(([state]) => {
    const count = states[state] ?? 0
    return count === 0 ? [] : groupText(state, count, named.get(state) ?? [], timeText)
  })
  return [
    countText(adoption),
    ...parts,
    ...(seemsComplete(adoption) ? [notFinal[adoption.of]] : []),
  ].join('; ')
}

const notFinal = {
  change: 'more stages or reports may follow',
  rollback: 'not yet known to stay healthy',
}

/** All known replicas may have a change before its last stage, or before a node that has just started knows them all. */
function seemsComplete({ of, units, reached, applied, isComplete }: Adoption): boolean {
  return !isComplete && units > 0 && applied === (of === 'change' ? units : reached)
}

function countText(adoption: Adoption): string {
  const { of, units, reached, applied, written = 0, early = 0, isOverwritten } = adoption
  if (units === 0) return 'no replica reports'
  const known = applied - written
  const isAllWritten = written > 0 && known === 0
  const others = written > 0 ? `; files written on ${written}` : ''
  if (of === 'rollback') {
    if (reached === 0) return 'no running replica had the change'
    const values = `${isOverwritten === true ? 'restored or later' : 'old'} values`
    return isAllWritten
      ? `${values} written on ${written} of ${reached}`
      : `${values} on ${known} of ${reached}${others}`
  }
  const unreached = units - reached - early
  const later = [
    early > 0 ? `; ${early} more started with it before their stage` : '',
    unreached > 0 ? `; ${unreached} not reached yet` : '',
  ].join('')
  return isAllWritten
    ? `files written on ${written} of ${units}${later}`
    : `applied by ${known} of ${units}${others}${later}`
}

function groupText(
  state: State,
  count: number,
  some: readonly Straggler[],
  timeText: TimeText,
): string {
  const [first] = some
  if (first === undefined) return `${count} ${stragglerStateText(state)}`
  const isQuiet = state === 'silent' || state === 'unknown'
  // The latest time is true of all of them.
  const since = isQuiet ? ` since ${timeText(maxOf(some.map((one) => one.since)))}` : ''
  const what = `${stragglerStateText(state)}${since}`
  const why = first.why === undefined || first.why === '' ? '' : `: ${reasonText(first.why)}`
  if (count === 1) return `${wordText(first.unit)} ${what}${why}`
  if (why !== '') return `${count} ${what}, such as ${wordText(first.unit)}${why}`
  const names = some.slice(0, namesMax).map(({ unit }) => wordText(unit))
  return `${count} ${what} (${[...names, ...(count > names.length ? ['…'] : [])].join(', ')})`
}

/** A reason is quoted, so that it cannot pass for another part of the sentence. */
function reasonText(why: string): string {
  const start = Array.from(why).slice(0, reasonCharactersMax).join('')
  return quotedText(start === why ? why : `${start}…`)
}

export function stragglerStateText(state: string): string {
  return stateWords.find(([known]) => known === state)?.[1] ?? escapeLine(state)
}

/** Returns what the current stage lacks, or undefined if it does not wait for reports. */
export function waitsForText({ waitsFor }: Adoption): string | undefined {
  return waitsFor === undefined ? undefined : escapeLine(waitsFor)
}

export function nextStepTexts(adoption: Adoption | undefined): readonly string[] {
  return (adoption?.nextSteps ?? []).map(escapeLine)
}

/** True for the hold that only counts the nodes which have passed a stage. The replicas' answer has the reason. */
export function isExplainedByReplicas({ details }: Refusal): boolean {
  return details?.['waitsFor'] === 'reports' && details['detectors'] === undefined
}

/** Returns false if no replica is known and no rule asks for reports, so that clusters without them read nothing of them. */
export function isWorthShowing(
  { units, states, waitsFor, nextSteps = [] }: Adoption,
  rules: ChangeView['rules'] = [],
): boolean {
  if (units > 0 || (states.unreporting ?? 0) > 0 || waitsFor !== undefined) return true
  return nextSteps.length > 0 || rules.some(({ rule }) => rule.bake?.reports !== undefined)
}

/**
 * `written`: every replica has it, but some programs may not have loaded their files. `failing`: a replica has a problem.
 * `under-way`: replicas are still to apply it. `unknown`: no replica reports.
 */
export type Liveness = 'live' | 'written' | 'under-way' | 'failing' | 'unknown'

export function livenessOf({ units, isComplete, states, written = 0 }: Adoption): Liveness {
  if (units === 0) return 'unknown'
  if (isComplete) return written > 0 ? 'written' : 'live'
  const problems = [states.refused, states.failing, states.died, states.reverted, states.silent]
  return problems.some((count = 0) => count > 0) ? 'failing' : 'under-way'
}
