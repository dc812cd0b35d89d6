/** Keeps a secret out of a title, a reason or a comment. At a terminal, the author can say that it is none. */
import {
  findSecretTexts,
  secretTextsFailure,
  secretTextsMessage,
  type WrittenTexts,
} from '../../client/changes/index.js'
import { mayAsk, type Session } from '../session.js'

export async function checkTexts(
  session: Pick<Session, 'environment' | 'options'>,
  texts: WrittenTexts,
): Promise<void> {
  const { environment, options } = session
  const names = findSecretTexts(texts, options.notSecret)
  if (names.length === 0) return
  if (mayAsk(session)) {
    const answer = await environment.ask(
      `${secretTextsMessage(names)} Is that a false alarm? [y/N] `,
    )
    if (/^y(es)?$/i.test(answer?.trim() ?? '')) return
  }
  throw secretTextsFailure(names, `add ${names.map((name) => `--not-secret ${name}`).join(' ')}`)
}
