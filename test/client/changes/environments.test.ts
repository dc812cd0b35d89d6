import t from 'tap'
import { compareEnvironments } from '../../../src/client/changes/index.js'
import type { EntryView } from '../../../src/domain/queries/views.js'

const sealed = (ciphertext: string) => ({ kind: 'sealed', ciphertext, keyReference: 'k' }) as const
const plain = { kind: 'value', value: { a: 1 } } as const
const contents: Readonly<Record<string, EntryView['content']>> = {
  '/a/both': sealed('x'),
  '/b/both': sealed('y'),
  '/a/one': sealed('x'),
  '/b/one': plain,
  '/a/large': { kind: 'detached', digest: 'd', size: 7, value: { a: 1 } },
  '/b/large': plain,
}

await t.test(
  'sealed values are not compared, and a value is the same however it is stored',
  async (t) => {
    const list = (prefix: string) => {
      const value = Object.entries(contents)
        .filter(([path]) => path.startsWith(prefix))
        .map(([path, content]) => ({
          path,
          content,
          createRevision: 1,
          modRevision: 1,
          changeId: '',
        }))
      return Promise.resolve({ value, revision: 1 })
    }
    const found = await compareEnvironments({ list }, { from: '/a/', to: '/b/' })
    t.same(found.differences, [
      { path: '/b/one', modRevision: 1, before: plain, after: sealed('x') },
    ])
    t.same([found.sealed, found.same], [['/b/both'], 1])
  },
)
