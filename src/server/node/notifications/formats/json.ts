/** The format for programs. */
import {
  plainText,
  say,
  spelled,
  unquoted,
  withUsersText,
  type NotificationPhrase,
} from '../phrase.js'
import { neededText, trialLines, type NotificationMessage } from './message.js'

export function jsonBody({
  notice,
  link,
  command,
  difference,
  quote,
}: NotificationMessage): object {
  const { type, at, sentence, data, change, to } = notice
  const { risk = null, needed = null, trials = [] } = change ?? {}
  const sentences = [
    sentence,
    quote !== null && say`Comment: ${unquoted(quote)}`,
    difference !== null && say`Difference: ${unquoted(difference)}.`,
    ...trialLines(trials).map((line) => say`${line}.`),
    risk !== null && say`Risk: ${risk.text}.`,
    needed !== null && say`Needs: ${neededText(needed)}.`,
    link !== null && [link],
    link === null && !plainText(sentence).includes(command) && say`Run "${command}".`,
  ]
  return {
    type,
    timestamp: new Date(at).toISOString(),
    text: sentences.flatMap((one) => (one === false ? [] : [inertText(one)])).join(' '),
    data: {
      ...data,
      link,
      command,
      ...(change && {
        difference,
        comment: quote,
        risk: risk?.rating ?? null,
        needed,
        to,
        channels: change.channels,
        ...(trials.length > 0 && { trials }),
      }),
    },
  }
}

/** For a text that may be passed on to any chat: users' text in it starts no mention, tag or named link. */
export function inertText(phrase: NotificationPhrase): string {
  return plainText(withUsersText(phrase, (text) => text.replace(/[<@]|\](?=[(:[])/g, spelled)))
}
