/** Finds the services that get a secret unless its author names others. */
import {
  chooseRecipients,
  recordsAmong,
  type RecipientChoice,
} from '../../client/api/in-browser.js'
import { listFolder } from './node-values.js'

export async function readChoice(path: string, had?: readonly string[]): Promise<RecipientChoice> {
  const lists = await Promise.all([listFolder('/sys/people/'), listFolder('/sys/services/')])
  return chooseRecipients(recordsAmong(lists.flatMap(({ value }) => value)), path, had)
}
