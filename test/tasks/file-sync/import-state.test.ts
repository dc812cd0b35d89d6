/** A state folder and a tagged secret, as the first build with them wrote them. Never record them again. */
import { cp, readFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { CountersignError } from '../../../src/base/errors.js'
import { verdictOf } from '../../../src/tasks/file-sync/compare/verdicts.js'
import { FileBase } from '../../../src/tasks/file-sync/compare/file-base.js'
import {
  deriveTagKey,
  KnownSecrets,
  LocalState,
  type Setting,
} from '../../../src/tasks/file-sync/index.js'
import type { SealedContent } from '../../../src/client/api/secrets/sealing.js'
import { repositoryRoot } from '../../support/repository.js'
import { signerOf } from '../../support/state-machine/harness.js'

const folder = t.testdir({})
await cp(path.join(repositoryRoot, 'test/fixtures/import-state'), folder, { recursive: true })
const state = await LocalState.open(folder)
const sealed = JSON.parse(await readFile(path.join(folder, 'value.json'), 'utf8')) as SealedContent

await t.test('the recorded base tells the two sides apart', async (t) => {
  const base = await FileBase.read(state, '/prod/', 'shop.yaml')
  for (const [inFile, inCluster, expected] of [
    ['slow', 'fast', 'file'],
    ['fast', 'slow', 'cluster'],
    ['slow', 'safe', 'both'],
  ] as const) {
    const setting: Setting = {
      path: '/prod/mode',
      value: inFile,
      written: inFile,
      file: 'shop.yaml',
      prefix: '/prod/',
      names: ['mode'],
      spellings: [],
      isTyped: true,
    }
    const before = { kind: 'value', value: inCluster } as const
    const pairs = base.look({ path: setting.path, modRevision: 1, before }, setting)
    t.equal(verdictOf({ ...pairs, willReturn: false, wasPrinted: false }), expected)
  }
})

await t.test(
  "the recorded secret is known to its author's folder and key, and to no other key",
  async (t) => {
    const guessesOf = (secrets: KnownSecrets) =>
      Promise.all(
        ['green-tea-1', 'green-tea-2'].map((guess) =>
          secrets.holds('/prod/password', sealed, guess),
        ),
      )
    const empty = await LocalState.open(undefined)
    const withKey = (person: string) =>
      new KnownSecrets(empty, { tagKey: () => deriveTagKey(signerOf(person), 'cluster') })
    t.strictSame(await guessesOf(new KnownSecrets(state)), [true, false])
    t.strictSame(await guessesOf(withKey('alice')), [true, false])
    t.strictSame(await guessesOf(withKey('bob')), [undefined, undefined])
  },
)

await t.test('a proposal is fetched only if the active values do not show it', async (t) => {
  const paths = ['/prod/a', '/prod/b']
  const writes = paths.map((path) => {
    return { path, modRevision: 0, after: { kind: 'value', value: 1 } } as const
  })
  for (const [writers, fetched, known] of [
    [['ours', 'ours'], [], paths],
    [['ours', 'other'], ['ours'], []],
    [['ours'], ['ours'], []],
  ] as const) {
    const base = await FileBase.read(await LocalState.open(undefined), '/prod/', 'new.yaml')
    base.propose('ours', writes, [])
    const asked: string[] = []
    const getChange = (changeId: string): Promise<never> => {
      asked.push(changeId)
      return Promise.reject(new CountersignError('UNKNOWN_CHANGE', 'Unknown.'))
    }
    const entries = writers.map((changeId, at) => ({ path: paths[at] ?? '', changeId }))
    await base.catchUp({ getChange }, 9, entries)
    t.strictSame([asked, base.paths], [fetched, known], writers.join())
  }
})
