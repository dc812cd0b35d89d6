/** Every user keeps the variant that 0.6 gave them. The recording was made with the evaluator of that release. */
import t from 'tap'
import type { Json } from '../../../src/core/signing/index.js'
import { evaluatorOf, User, type UserContext } from '../../../src/domain/flags/index.js'
import { readRepositoryFile } from '../../support/repository.js'

interface Recording {
  readonly contexts: readonly UserContext[]
  /** `results` has the first letter of a variant or an error for each context. */
  readonly flags: readonly { readonly key: string; readonly flag: Json; readonly results: string }[]
}

const file = 'test/fixtures/flags-of-0.6.json'
const { contexts, flags } = JSON.parse(readRepositoryFile(file)) as Recording

await t.test('the recorded flags give the recorded variants', (t) => {
  const users = contexts.map((context) => new User(context))
  for (const { key, flag, results } of flags) {
    const found = users.map(evaluatorOf(key, flag))
    const letters = found.map((one) => (one.kind === 'value' ? one.variant : one.code)?.[0])
    t.equal(letters.join(''), results, key)
  }
  t.end()
})
