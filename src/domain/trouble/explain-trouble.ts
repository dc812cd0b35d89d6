/** Says which service is unwell, what changed there, what the nodes did, and what a person can do. */
import { counted, truncate } from '../../base/wording.js'
import type { ServiceList } from '../queries/index.js'
import {
  ageMark,
  changeMark,
  escapeJson,
  escapeLine,
  phrase,
  type Mark,
  type Phrase,
} from '../wording/index.js'
import { quotedText, titledMark, wordText } from '../rollouts/words/index.js'
import { healthReasonText, replicaStateText } from '../services/index.js'
import { responseLines } from './response.js'
import { findSteps } from './steps.js'
import { strandedLines } from './stranded-replicas.js'
import type {
  TroubleChangeFacts,
  TroubleCircumstances,
  NamedCell,
  RecentEvent,
  Trouble,
  TroubleFacts,
  TroubleSection,
  TroubleStep,
} from './types.js'

/** What took effect before this many hours is not shown as a recent change. */
export const recentHours = 24
const reasonLengthMax = 160
const laterEventsMax = 2

const refusedKeyAdvice =
  'Replicas with a refused key cannot report, and may still be serving their last values. Restart them with a valid key. See docs/guides/people.md#replace-a-key-folder'

const isFirst = ({ kind }: TroubleStep): boolean => kind === 'inspect'

export function explainTrouble(facts: TroubleFacts, circumstances: TroubleCircumstances): Trouble {
  const { service, changes, isKeyRefused = false } = facts
  const { person, nowMs } = circumstances
  const { steps, obstacles } = findSteps(facts, circumstances)
  const who = person === undefined ? 'one person' : escapeLine(person)
  const choices: readonly TroubleSection[] = [
    {
      kind: 'alone',
      title: `What ${who} can do alone`,
      steps: steps.filter((one) => one.isAlone && !isFirst(one)),
      lines: obstacles,
    },
    {
      kind: 'with-others',
      title: 'What needs other people too',
      steps: steps.filter(({ isAlone }) => !isAlone),
      lines: [],
    },
  ]
  const response = changes.flatMap((one) => responseLines(one, circumstances, facts))
  const sections: readonly TroubleSection[] = [
    { kind: 'changed', title: 'What changed', steps: [], lines: changedLines(facts, nowMs) },
    { kind: 'response', title: 'What Countersign did', steps: [], lines: response },
    {
      kind: 'first',
      title: 'What to do first',
      steps: steps.filter(isFirst),
      lines: strandedLines(facts),
    },
    // While a rollback does harm, undoing it matters more than any switch.
    ...(steps.some(({ kind }) => kind === 'undo-rollback') ? choices.toReversed() : choices),
  ]
  return {
    ...(service && {
      service: {
        name: service.name,
        environment: service.cell.environment,
        health: service.cell.health,
      },
    }),
    changeIds: changes.map(({ change }) => change.changeId),
    headline: headlineOf(service) + (isKeyRefused ? ', and its key is refused' : ''),
    symptoms: [...(isKeyRefused ? [refusedKeyAdvice] : []), ...symptomsOf(facts, nowMs)],
    sections: sections.filter((one) => one.steps.length + one.lines.length > 0),
  }
}

/** Within one state of health, the last environment comes first, because that is usually production. */
export function cellsOf({ services, environments }: ServiceList): readonly NamedCell[] {
  const placeOf = ({ cell }: NamedCell): number => environments.indexOf(cell.environment)
  const rankOf = ({ cell }: NamedCell): number => unwellStates.indexOf(cell.health)
  return services
    .flatMap(({ name, cells }) => cells.map((cell) => ({ name, cell })))
    .sort((a, b) => rankOf(b) - rankOf(a) || placeOf(b) - placeOf(a))
}

const unwellStates: readonly string[] = ['degraded', 'failing']

/** A service that is only behind is not unwell: every service is, for a moment after each change. */
export const isUnwellCell = ({ cell }: NamedCell): boolean => unwellStates.includes(cell.health)

export function cellName({ name, cell: { environment } }: NamedCell): string {
  return wordText(name) + (environment === '' ? '' : ` in ${wordText(environment)}`)
}

function headlineOf(service: NamedCell | undefined): string {
  if (service === undefined) return 'An incident is not over'
  return isUnwellCell(service)
    ? `${cellName(service)} is ${service.cell.health}: ${healthReasonText(service.cell)}`
    : `${cellName(service)} has an incident that is not over`
}

function symptomsOf({ service, worstUnit }: TroubleFacts, nowMs: number): readonly Phrase[] {
  if (service?.cell.health === 'healthy' || worstUnit?.state === 'healthy')
    return ['Its replicas report no problem at the moment.']
  if (worstUnit === undefined) return []
  const { unit, state, since, why } = worstUnit
  const reason = why === undefined ? '' : phrase`: ${quoted(truncate(why, reasonLengthMax))}`
  const began = ageMark(Math.min(since, nowMs), nowMs)
  return [phrase`${wordText(unit)} ${replicaStateText(state)} (${began})${reason}`]
}

function changedLines(facts: TroubleFacts, nowMs: number): readonly Phrase[] {
  const { service, events, changes, unread } = facts
  const lines = [
    ...changes.map((one) => changeLine(one, events ?? [], nowMs)),
    ...laterEvents(facts).map((event) => laterLine(event, nowMs)),
    ...unread.map((id) => phrase`${changeMark(id)} is restricted, or could not be read.`),
    ...(events === undefined ? ['The recent changes could not be read.'] : []),
    ...(service?.cell.isPartial === true
      ? ['You may not read all its settings, so their changes are not shown.']
      : []),
  ]
  if (lines.length > 0) return lines
  const none = `No change to its settings was found in the last ${recentHours} hours.`
  if (facts.isKeyRefused === true) return [none]
  return [`${none} Look at its hosts, its deployments and the services that it calls.`]
}

function changeLine(
  { change, adoption }: TroubleChangeFacts,
  events: readonly RecentEvent[],
  nowMs: number,
): Phrase {
  const { changeId, title, author, activation } = change
  const when = activation === undefined ? '' : phrase`, ${ageMark(activation.at, nowMs)}`
  const what = differenceOf(events.find((event) => event.changeId === changeId))
  return phrase`${titledMark(changeId, title)} by ${escapeLine(author)}${when}${what}${reachText(adoption)}`
}

function reachText(adoption: TroubleChangeFacts['adoption']): string {
  if (adoption === undefined || adoption.units === 0) return ''
  const {
    of,
    reached,
    states: { pending = 0 },
  } = adoption
  const replicas = counted(adoption.units, 'replica')
  if (of === 'rollback') return pending === 0 ? '' : ` (still on ${pending} of ${replicas})`
  return ` (reached ${Math.max(0, reached - pending)} of ${replicas})`
}

/** Returns what has happened since the changes in question, such as the use of a kill switch. */
function laterEvents({ events = [], changes, unread }: TroubleFacts): readonly RecentEvent[] {
  const named = new Set([...changes.map(({ change }) => change.changeId), ...unread])
  return events
    .filter(({ changeId }, at) => events.findIndex((one) => one.changeId === changeId) === at)
    .filter(({ changeId }) => !named.has(changeId))
    .filter(({ index }) => changes.some(({ change }) => index > (change.activatedIndex ?? 0)))
    .slice(0, laterEventsMax)
    .reverse()
}

function laterLine(event: RecentEvent, nowMs: number): Phrase {
  const { changeId, title, kind, isEnd = false, by, at } = event
  const undone = isEnd ? 'ended' : 'was rolled back'
  const what = kind === 'rollback' ? undone : `by ${by.map(escapeLine).join(', ')}`
  return phrase`Then ${titledMark(changeId, title)} ${what}, ${ageMark(at, nowMs)}`
}

function differenceOf(event: RecentEvent | undefined): Phrase {
  const { difference = '' } = event ?? {}
  return difference === '' ? '' : phrase`: ${{ as: 'code', text: escapeJson(difference) }}`
}

const quoted = (text: string): Mark => ({ as: 'name', text: quotedText(text) })
