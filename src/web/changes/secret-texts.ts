/** Keeps a secret out of a title, a reason or a comment, before the page sends it anywhere. */
import {
  findSecretTexts,
  secretTextsMessage,
  type WrittenTexts,
} from '../../client/api/in-browser.js'
import type { Failure } from '../http.js'

/** The texts that their author has called no secret. An edited one is checked again. */
const falseAlarms = new Set<string>()

/** Returns null if the texts may be sent. */
export function checkTexts(texts: WrittenTexts): Failure | null {
  const names = findSecretTexts(texts).filter((name) => !falseAlarms.has(texts[name] ?? ''))
  if (names.length === 0) return null
  const found = names.map((name) => texts[name] ?? '')
  return {
    code: 'SECRET_NOT_SEALED',
    message: `${secretTextsMessage(names)} Nothing was sent. Take it out, or say that it is none and try again.`,
    retryable: false,
    overrule(isFalseAlarm) {
      for (const text of found) falseAlarms[isFalseAlarm ? 'add' : 'delete'](text)
    },
  }
}
