/** Looks for secrets in what an author has written, before it is sent. A copied text is in the log already. */
import { failure } from '../../../base/failures.js'
import { proseHoldsSecret } from '../../../domain/risk/index.js'

/** These are also the words with which an author says that such a text holds no secret. */
type TextName = 'title' | 'reason' | 'comment'

export type WrittenTexts = Readonly<Partial<Record<TextName, string | undefined>>>

const textNames: readonly TextName[] = ['title', 'reason', 'comment']

export function findSecretTexts(
  texts: WrittenTexts,
  notSecret: readonly string[] = [],
): readonly TextName[] {
  return textNames.filter(
    (name) => !notSecret.includes(name) && proseHoldsSecret(texts[name] ?? ''),
  )
}

/** It never quotes the text, because more people read a pipeline's log than its settings. */
export function secretTextsMessage(names: readonly TextName[]): string {
  return `There seems to be a secret in the ${names.join(' and the ')}. It would stay readable for ever.`
}

/** `overrule` tells the author how to say that it is no secret. */
export function secretTextsFailure(names: readonly TextName[], overrule: string): Error {
  return failure(
    'SECRET_NOT_SEALED',
    secretTextsMessage(names),
    `Nothing was sent. Take the secret out, because a text cannot be sealed. If it is no secret, ${overrule}.`,
    { texts: names },
  )
}
