/** Conditions that need an operator's attention now. Usually there are none. */
import { triggerText } from '../../domain/incidents/words/index.js'
import { ongoingText } from '../../domain/incidents/index.js'
import { Notice } from '../parts/layout.js'
import { Time } from '../parts/time.js'
import { TitleLink } from '../parts/user-text.js'
import { linkTo } from '../routes.js'
import { isAboutReplicas } from '../services/links.js'
import { useLive, type HttpStatusView } from '../store.js'

/** These notes have rows of their own, with a link. */
const linkedNotes: readonly string[] = ['incident', 'emergency-overdue', 'rollout-held']

export function Alarms({ status }: { readonly status: HttpStatusView }) {
  const { verdict, badSignals: metrics, unratified, rollouts, ongoingIncidents } = status
  const incidents = useLive(({ nodeState }) => nodeState?.incidents) ?? []
  // Metrics and incidents have rows of their own, with a link.
  const alarms = verdict.reasons.filter(({ kind }) => kind !== 'bad-signal')
  const open = incidents.filter(
    ({ state, recoveredAt }) => state === 'open' && recoveredAt === undefined,
  )
  const ongoing = ongoingIncidents.filter((one) =>
    open.every(({ changeId }) => changeId !== one.changeId),
  )
  // An emergency change that can still be ratified in time is listed with the waiting changes instead.
  const overdue = unratified.filter(({ state }) => state === 'overdue')
  const stopped = rollouts.filter(({ state }) => state === 'held' || state === 'paused')
  const notes = (verdict.notes ?? []).filter(({ kind }) => !linkedNotes.includes(kind))
  const isCalm = [alarms, metrics, open, ongoing, overdue, stopped].every(
    ({ length }) => length === 0,
  )
  if (isCalm && notes.length === 0) return null
  return (
    <Notice tone={isCalm ? 'warn' : 'bad'}>
      <ul class="overview-alarms">
        {[...alarms, ...notes].map(({ text, detail }) => (
          <li key={text}>
            {text} {detail}
          </li>
        ))}
        {metrics.map(({ name, state, since }) => (
          <li key={name}>
            {name} {state} since <Time ms={since} isShort />.{' '}
            <a href={linkTo(['timeline'], { at: Math.round(since) })}>What changed before?</a>
          </li>
        ))}
        {open.map(({ changeId, title, trigger }) => (
          <li key={changeId}>
            <TitleLink of={{ changeId, title }} to="incidents" /> is{' '}
            {trigger === undefined ? 'an open incident.' : `blamed for ${triggerText(trigger)}.`}
          </li>
        ))}
        {ongoing.map((one) => (
          <li key={one.changeId}>
            <TitleLink of={one} to={one.state === 'unblamed' ? 'changes' : 'incidents'} />{' '}
            {ongoingText(one)}. First harm: <Time ms={one.since} isShort />.
          </li>
        ))}
        {overdue.map(({ changeId, title }) => (
          <li key={changeId}>
            <TitleLink of={{ changeId, title }} /> is an emergency change that was not ratified in
            time. It could not be rolled back.
          </li>
        ))}
        {stopped.map(({ changeId, title, state, stage, stages }) => (
          <li key={changeId}>
            <TitleLink of={{ changeId, title }} /> is {state === 'held' ? 'on hold' : 'paused'} in
            stage {stage + 1} of {stages}.
          </li>
        ))}
      </ul>
      {alarms.some(isAboutReplicas) && (
        <p>
          <a href={linkTo(['services'])}>See which change each replica runs</a>
        </p>
      )}
    </Notice>
  )
}
