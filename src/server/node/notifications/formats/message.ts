/** A notification as one webhook may show it. The formats differ only in how they lay it out and escape it. */
import { groupedBy } from '../../../../base/grouped-by.js'
import { shortId } from '../../../../base/short-id.js'
import { counted, truncate } from '../../../../base/wording.js'
import { trialStateWords } from '../../../../domain/trials/index.js'
import type { ChangeFacts, Needed, TrialFacts } from '../change-facts.js'
import { pathsShownMax, peopleNamedMax, usersTextLengthMax } from '../limits.js'
import type { Notification } from '../notification.js'
import { say, unquoted, type NotificationPhrase } from '../phrase.js'

export interface NotificationAudience {
  /** The URL of the web page, with a slash at its end. Null if the readers cannot reach one. */
  readonly page: string | null
  readonly showsValues: boolean
  /** The chat handle of each person. Nobody else is ever mentioned. */
  readonly mentions: ReadonlyMap<string, string>
}

export interface NotificationMessage {
  readonly notice: Notification
  readonly link: string | null
  readonly command: string
  /** Null unless the webhook shows values. */
  readonly difference: string | null
  readonly quote: string | null
  readonly mentioned: readonly { readonly person: string; readonly handle: string }[]
}

export function messageOf(
  notification: Notification,
  { page, showsValues, mentions }: NotificationAudience,
): NotificationMessage {
  const { change, to, quote = null } = notification
  const place = change === undefined ? '' : `#/changes/${change.changeId}`
  return {
    notice: showsValues ? notification : withoutValuesInTitle(notification),
    link: page === null ? null : page + place,
    command: `countersign ${change === undefined ? 'status' : `show ${shortId(change.changeId)}`}`,
    difference: showsValues ? (change?.difference ?? null) : null,
    quote: showsValues ? quote : null,
    mentioned: to
      .flatMap((person) => {
        const handle = mentions.get(person)
        return handle === undefined ? [] : [{ person, handle }]
      })
      .slice(0, peopleNamedMax),
  }
}

function withoutValuesInTitle(notification: Notification): Notification {
  const { change, sentence, data } = notification
  if (change === undefined || !change.isPreApproved || change.isRestricted) return notification
  const title = `Set ${truncate(change.paths[0] ?? '', usersTextLengthMax)}${more(change.pathCount - 1)}`
  return {
    ...notification,
    sentence: sentence.map((part) =>
      typeof part !== 'string' && part.isTitle ? { ...part, text: title } : part,
    ),
    data: { ...data, title },
  }
}

export function linkText({ notice }: NotificationMessage): string {
  return notice.change === undefined ? 'Open Countersign' : 'Open the change'
}

/** Returns the lines under the sentence. */
export function linesOf({
  notice,
  link,
  command,
  difference,
  quote,
}: NotificationMessage): readonly NotificationPhrase[] {
  const { change, clusterName } = notice
  const lines = [
    quote !== null && say`Comment: ${unquoted(quote)}`,
    difference !== null && say`Difference: ${unquoted(difference)}`,
    ...trialLines(change?.trials ?? []),
    ...(change === undefined ? [] : changeLines(change)),
    say`Cluster: ${unquoted(clusterName)}`,
    link === null && say`Run: ${unquoted(command)}`,
  ]
  return lines.filter((line) => line !== false)
}

/** Returns one line for each outcome, the worst first. */
export function trialLines(trials: readonly TrialFacts[]): readonly NotificationPhrase[] {
  const groups = groupedBy(trials, ({ state, hasWarnings, isInterim }): string => {
    if (isInterim === true) return 'running'
    return state === 'passed' && hasWarnings ? 'warned' : state
  })
  return Object.entries(trialStateWords).flatMap(([state, words]) => {
    const services = groups.get(state)?.map(({ service }) => service)
    return services === undefined ? [] : [say`Trial of ${namesOf(services)} ${words}`]
  })
}

function changeLines({
  isRestricted,
  paths,
  pathCount,
  risk,
  needed,
}: ChangeFacts): NotificationPhrase[] {
  const shown = paths.slice(0, pathsShownMax)
  const listed = unquoted(truncate(shown.join(', '), usersTextLengthMax))
  const lines = isRestricted
    ? []
    : [
        say`Paths: ${listed}${more(pathCount - shown.length)}`,
        say`Risk: ${risk?.text ?? 'no report'}`,
      ]
  return needed === null ? lines : [...lines, say`Needs: ${neededText(needed)}`]
}

export function neededText({ what, count, groups, people }: Needed): string {
  if (what === 'check') return 'the result of a check'
  if (what === 'time') return 'nobody, it waits until it may take effect'
  const who = people.length === 0 ? 'nobody can give one now' : namesOf(people)
  if (what === 'activation') return `activation (${who})`
  const from = groups.length === 0 ? '' : ` from ${namesOf(groups)}`
  return `${counted(count, what)}${from} (${who})`
}

function namesOf(names: readonly string[]): string {
  return names.slice(0, peopleNamedMax).join(', ') + more(names.length - peopleNamedMax)
}

function more(count: number): string {
  return count > 0 ? ` and ${count} more` : ''
}
