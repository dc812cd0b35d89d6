/** Conditions that need an operator's attention now. Usually there are none. */
import { plainWords, triggerText } from '../../client/review/index.js'
import { badSignalsIn } from '../nodes/health.js'
import { Notice } from '../parts/layout.js'
import { Time } from '../parts/time.js'
import { TitleLink } from '../parts/user-text.js'
import { linkTo } from '../routes.js'
import { useLive, type StatusView } from '../store.js'

export function Alarms({ status }: { readonly status: StatusView }) {
  const { leader, unratified, rollouts, diskStalled, audit, timeHeldBack } = status
  const { clockProblem, misplaced, certificates, copies } = status
  const incidents = useLive(({ nodeState }) => nodeState?.incidents) ?? []
  const alarms = [
    ...(leader === null
      ? ['No leader is known. Nothing can be committed until a majority of the nodes elects one.']
      : []),
    ...(status.noise > 0 && !status.noiseAcknowledged
      ? [
          'The log has forged entries. They had no effect, but a leader may have been tampered with. Run: countersign status',
        ]
      : []),
    ...(diskStalled ? ['The disk of this node has stalled.'] : []),
    ...(timeHeldBack === null ? [] : [`Log time has stopped: ${plainWords(timeHeldBack)}`]),
    ...(clockProblem === null ? [] : [clockProblem]),
    ...misplaced.map(
      ({ id, address }) =>
        `${id} is not at ${address}. If it has moved, run: countersign node move`,
    ),
    ...certificates.flatMap(({ problem }) => problem ?? []),
    ...setBackAlarms(status),
    ...new Set(
      copies.map(
        ({ node }) =>
          `Two processes run as ${node}. Its folder or its machine was copied. Stop one of them.`,
      ),
    ),
    ...(audit?.differing ?? []).map(
      ({ node }) => `${node} has signed a different audit log. Do not delete its data.`,
    ),
  ]
  const open = incidents.filter(({ state }) => state === 'open')
  // An emergency change that can still be ratified in time is listed with the waiting changes instead.
  const overdue = unratified.filter(({ state }) => state === 'overdue')
  const held = rollouts.filter(({ state }) => state === 'held' || state === 'paused')
  const signals = badSignalsIn(status)
  if ([alarms, signals, open, overdue, held].every(({ length }) => length === 0)) return null
  return (
    <Notice tone="bad">
      <ul class="overview-alarms">
        {alarms.map((text) => (
          <li key={text}>{text}</li>
        ))}
        {signals.map(({ name, state, since }) => (
          <li key={name}>
            {name} {state} since <Time ms={since} isShort />.{' '}
            <a href={linkTo([], { at: Math.round(since) })}>What changed before?</a>
          </li>
        ))}
        {open.map(({ changeId, title, trigger }) => (
          <li key={changeId}>
            <TitleLink of={{ changeId, title }} to="incidents" /> is{' '}
            {trigger === undefined ? 'an open incident.' : `blamed for ${triggerText(trigger)}.`}
          </li>
        ))}
        {overdue.map(({ changeId, title }) => (
          <li key={changeId}>
            <TitleLink of={{ changeId, title }} /> is an emergency change that was not ratified in
            time. It could not be rolled back.
          </li>
        ))}
        {held.map(({ changeId, title, state, stage, stages }) => (
          <li key={changeId}>
            <TitleLink of={{ changeId, title }} /> is {state === 'held' ? 'on hold' : 'paused'} in
            stage {stage + 1} of {stages}.
          </li>
        ))}
      </ul>
    </Notice>
  )
}

function setBackAlarms({ setBack, cluster: { voters } }: StatusView): readonly string[] {
  const ids = setBack.map(({ node }) => node)
  if (voters.filter((id) => ids.includes(id)).length * 2 > voters.length) {
    return [
      `A majority was set back to older disks: ${ids.join(', ')}. Confirmed changes may be lost, and another node may have the only copy. One node can claim this falsely. Delete and replace nothing yet. See "Two histories" in the runbook.`,
    ]
  }
  return ids.map(
    (node) =>
      `${node} runs on an older copy of its disk and may have lost entries that it acknowledged. Replace it, then stop it: countersign node replace ${node} --with NEW-ID`,
  )
}
