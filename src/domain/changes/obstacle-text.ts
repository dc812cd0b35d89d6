/** Says what blocks a change in one short sentence. The nodes' own message lists every path and terminal commands. */
import type { Refusal } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import { timeText } from '../../base/time-text.js'
import { listOf, membersOf, textOf } from '../../base/unknown-json.js'
import type { ChangeView } from '../queries/index.js'
import { escapeLine, plainWords } from '../wording/index.js'

export function obstacleText({ message, details = {} }: Refusal): string {
  const baking = namedIn(details['bakes'], 'change').map((id) => shortId(id))
  const freezes = namedIn(details['freezes'], 'freeze').map((name) => `/sys/freezes/${name}`)
  if (baking.length > 0) return escapeLine(`It waits for the bake time of ${baking.join(', ')}.`)
  if (freezes.length > 0) return escapeLine(`It is frozen by ${freezes.join(', ')}.`)
  return escapeLine(plainWords(message))
}

/** Describes what blocks the change. The caller must escape the text. */
export function waitsFor({ explanation: { blocked } }: ChangeView): string {
  return blocked.length === 0
    ? 'It has its approvals, and is not activated yet.'
    : blocked.map((one) => plainWords(one.message) + endOfStanding(one)).join(' ')
}

function endOfStanding({ code, details = {} }: Refusal): string {
  const { next } = details
  return code === 'NOT_PROMOTED' && typeof next === 'number'
    ? ` The wait ends at ${timeText(next)}.`
    : ''
}

export function awaitedChanges({ details = {} }: Refusal): readonly string[] {
  return [...namedIn(details['bakes'], 'change'), ...namedIn(details['changes'], 'changeId')]
}

function namedIn(list: unknown, member: string): readonly string[] {
  return [...new Set(listOf(list).map((item) => textOf(membersOf(item)[member])))]
}
