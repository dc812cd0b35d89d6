/** Reading the paths of a large change gives what single reads give, with few calls. */
import t from 'tap'
import { CountersignError } from '../../../src/base/errors.js'
import type { CountersignClient } from '../../../src/client/api/index.js'
import { manyEntriesAt } from '../../../src/client/api/internal.js'
import type { EntryView } from '../../../src/domain/queries/index.js'

const pathsIn = (folder: string, count: number): readonly string[] =>
  Array.from({ length: count }, (_, n) => `${folder}${String(n).padStart(4, '0')}`)

interface Rights {
  /** Lists leave these paths out, and single reads refuse them. */
  readonly hidden?: readonly string[]
  readonly refusesLists?: boolean
}

function nodeWith(stored: readonly string[], { hidden = [], refusesLists = false }: Rights = {}) {
  const calls = { get: 0, list: 0 }
  const entryAt = (path: string) => ({ path, modRevision: 7 }) as EntryView
  const refusal = new CountersignError('NOT_A_READER', 'You may not read this.')
  const client: Pick<CountersignClient, 'get' | 'list'> = {
    get(path) {
      calls.get += 1
      if (hidden.includes(path)) return Promise.reject(refusal)
      return stored.includes(path)
        ? Promise.resolve({ value: entryAt(path), revision: 7 })
        : Promise.reject(new CountersignError('UNKNOWN_PATH', 'Nothing is set.'))
    },
    list(prefix, options) {
      calls.list += 1
      if (refusesLists) return Promise.reject(refusal)
      const paths = stored.filter((path) => path.startsWith(prefix) && !hidden.includes(path))
      return Promise.resolve({ value: paths.slice(0, options?.limit).map(entryAt), revision: 7 })
    },
  }
  return { client, calls }
}

const wanted = pathsIn('/prod/shop/', 200)

await t.test('one list answers for a folder, and other values in it are left out', async (t) => {
  const { client, calls } = nodeWith([...wanted.slice(0, 50), '/prod/shop/other'])
  const found = await manyEntriesAt(client, wanted, new Set())
  t.strictSame([...found.keys()], wanted.slice(0, 50))
  t.strictSame(calls, { get: 0, list: 1 })
})

await t.test('a small change lists nothing', async (t) => {
  const { client, calls } = nodeWith(wanted)
  await manyEntriesAt(client, wanted.slice(0, 100), new Set())
  t.strictSame(calls, { get: 100, list: 0 })
})

await t.test('paths beyond the end of a list that was cut off are still found', async (t) => {
  const stored = pathsIn('/prod/shop/', 900)
  const found = await manyEntriesAt(nodeWith(stored).client, stored.slice(700), new Set())
  t.strictSame([...found.keys()], stored.slice(700))
})

await t.test('a caller who may not list the folder reads each path', async (t) => {
  const { client } = nodeWith(wanted, { refusesLists: true })
  t.strictSame([...(await manyEntriesAt(client, wanted, new Set())).keys()], wanted)
})

await t.test(
  'a value that the caller may not read is refused, and does not look deleted',
  async (t) => {
    const { client } = nodeWith(wanted, { hidden: wanted.slice(0, 1) })
    await t.rejects(manyEntriesAt(client, wanted, new Set(wanted)), { code: 'NOT_A_READER' })
  },
)
