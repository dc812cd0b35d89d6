/** Looks up an id that jobs derive. Anybody can derive it too, and propose first under it or under its short id. */
import { CountersignError } from '../../base/errors.js'
import type { ChangeView } from '../../domain/queries/index.js'
import type { CountersignClient } from '../api/index.js'

/** `taken` means that the caller can neither read a change with this id nor propose one. */
export async function lookUpDerivedId(
  client: Pick<CountersignClient, 'getChange'>,
  ...question: Parameters<CountersignClient['getChange']>
): Promise<ChangeView | 'free' | 'taken'> {
  try {
    return (await client.getChange(...question)).value
  } catch (thrown) {
    const { code, details } = CountersignError.from(thrown)
    if (code === 'NOT_A_READER') return 'taken'
    if (code !== 'UNKNOWN_CHANGE') throw thrown
    return details['isShortIdTaken'] === true ? 'taken' : 'free'
  }
}
