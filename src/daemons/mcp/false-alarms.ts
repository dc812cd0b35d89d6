/** The argument with which a model says that something only looks like a secret. */
import {
  findSecretTexts,
  secretTextsFailure,
  type WrittenTexts,
} from '../../client/changes/index.js'
import type { JsonObject } from '../../core/signing/index.js'

export interface FalseAlarms {
  readonly not_secret?: readonly string[]
}

export function notSecretParameter(items: string): JsonObject {
  const description = `${items}: what was refused as a secret, if you are sure that it is none. It stays readable for ever.`
  return { not_secret: { type: 'array', items: { type: 'string' }, description } }
}

export function refuseSecretTexts(texts: WrittenTexts, given: FalseAlarms): void {
  const names = findSecretTexts(texts, given.not_secret)
  if (names.length > 0)
    throw secretTextsFailure(names, `list ${names.join(' and ')} in the argument not_secret`)
}
