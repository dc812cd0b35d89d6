/** Words the state of a standing approval, and the end of a temporary change. All results are safe to print. */
import { durationText } from '../../core/approval/index.js'
import type { Refusal } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import { distanceText } from '../../base/time-text.js'
import { counted, firstFew } from '../../base/wording.js'
import {
  earlyEndText,
  escapeLine,
  escapeSentence,
  plainWords,
  suspensionText,
} from '../wording/index.js'
import type { ChangeView, EndView, ServiceSwitch, StandingView } from '../queries/index.js'

const namesMax = 5

/** Time before its expiry from which a standing approval is warned of. A renewal needs a quorum, which may take days. */
const expiryWarningMs = 7 * 86_400_000

/** Returns a phrase such as "ends in 2h", to follow the name of the change. */
export function endText(
  { state, forMs, until, endedAt = 0, by, extendedBy = '' }: EndView,
  time: (ms: number) => string,
): string {
  switch (state) {
    case 'planned':
      return `ends ${durationText(forMs)} after it takes effect`
    case 'running':
      return until === undefined ? `ends in ${durationText(forMs)}` : `ends ${time(until)}`
    case 'extended':
      return `was extended by change ${escapeLine(shortId(extendedBy))}`
    case 'ended':
      return by === undefined
        ? `ended ${time(endedAt)}`
        : `was ${earlyEndText(firstFew(by, namesMax, escapeLine))}, ${time(endedAt)}`
  }
}

export function keptText({ paths, why }: NonNullable<EndView['kept']>): string {
  return `The earlier values of ${firstFew(paths, namesMax, escapeLine)} could not return, so the temporary ones stay. ${escapeLine(plainWords(why))} Propose the values that you want.`
}

/** Returns a phrase such as "suspended by bob". */
export function standingStateText({ state, suspended, usesLeft }: StandingView): string {
  switch (state) {
    case 'in-force':
      return `in force, ${counted(usesLeft, 'change')} left today`
    case 'used-up':
      return 'used up until midnight UTC'
    case 'frozen':
      return 'stopped by a freeze'
    case 'expired':
      return 'expired'
    case 'ended':
      return 'ended, because its flag was deleted'
    case 'restored':
      return 'suspended by the restore of the cluster'
    case 'quorum-lost':
      return 'not valid under the current rules and people'
    case 'suspended':
      return suspended === undefined
        ? 'suspended'
        : `suspended ${escapeLine(suspensionText(suspended))}`
  }
}

/** Says why a use was refused. A refusal about the standing approval itself names it already. */
export function unusableText(name: string, { message, details }: Refusal): string {
  const why = plainWords(message)
  return escapeSentence(
    details?.['standing'] === name
      ? why
      : `The standing approval ${name} cannot be used now. ${why}`,
  )
}

/** False if only a renewal makes it usable again. */
export const isStandingValid = ({ state }: StandingView): boolean =>
  state === 'in-force' || state === 'used-up' || state === 'frozen'

/** Returns a sentence if the standing approval needs a renewal, now or soon. */
export function standingWarning(view: StandingView, nowMs: number): string | undefined {
  const { name, why, document, state } = view
  if (state === 'ended') return undefined
  if (!isStandingValid(view)) return escapeLine(why)
  if (document.until - nowMs > expiryWarningMs) return undefined
  return `The standing approval ${escapeLine(name)} expires ${distanceText(document.until, nowMs)}.`
}

/** Returns a phrase such as "expires in 3d" if the switch needs a renewal, now or soon. */
export function switchWarning({ state, until }: ServiceSwitch, nowMs: number): string | undefined {
  if (state === 'ended') return undefined
  if (state === 'expired') return 'has expired'
  if (state === 'suspended' || state === 'restored') return 'is suspended'
  if (state === 'quorum-lost') return 'is no longer valid'
  return until - nowMs > expiryWarningMs ? undefined : `expires ${distanceText(until, nowMs)}`
}

export const switchBackText =
  'If the value did no harm, switch back instead. Unlike a rollback, that suspends nothing.'

/** Says how long a choice without stages will take. */
export function arrivalTexts(view: Pick<ChangeView, 'arrival'> | undefined): readonly string[] {
  return (
    view?.arrival?.map(escapeLine) ?? [
      'How long it takes to reach all replicas is not known. Those that restart for it do so a few at a time.',
    ]
  )
}
