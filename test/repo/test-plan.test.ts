/** `npm test` leaves marked files out. These tests keep their markers in working order, and every folder in the quick set. */
import path from 'node:path'
import t from 'tap'
import { readRepositoryFile, repositoryFiles } from '../support/repository.js'
import { folders, groupFiles, selectFiles } from './runner-scripts.js'

const files = repositoryFiles().filter((file) => /^test\/.*\.test\.ts$/.test(file))
const isOfPage = (file: string): boolean => file.startsWith('test/web/')
// A marker in any line counts here, so that a misplaced one fails the first test.
const marked = (set: string): readonly string[] =>
  files.filter(
    (file) => !isOfPage(file) && new RegExp(`^// *@${set}`, 'm').test(readRepositoryFile(file)),
  )
const inSet = (set?: string): readonly string[] => selectFiles(files, { words: [], set })
const all = inSet('all')
const quick = inSet()

await t.test(
  'each marked file runs in its set and by name, but not in the quick set',
  async (t) => {
    const others = [...marked('integration'), ...marked('slow')].sort()
    t.same(
      all.filter((file) => !quick.includes(file)),
      others,
    )
    t.same(selectFiles(files, { words: others }), others)
    t.same(inSet('integration'), marked('integration'))
    const slow = inSet('slow')
    t.same(
      marked('slow').filter((file) => !slow.includes(file)),
      [],
    )
  },
)

await t.test('a test of the page runs in each run of CI, unless it is marked slow', async (t) => {
  t.same(
    selectFiles(files, { words: ['test/web/'], set: 'integration' }),
    files.filter((file) => isOfPage(file) && !/^\/\/ *@slow/m.test(readRepositoryFile(file))),
  )
})

await t.test(
  'only a test file takes a sample, because the slow set looks nowhere else',
  async (t) => {
    const helpers = repositoryFiles().filter((file) => /^test\/.*(?<!\.test)\.ts$/.test(file))
    t.same(
      helpers.filter((file) =>
        /\/thorough\.js'|\bcasesOf\b.*property-seed/.test(readRepositoryFile(file)),
      ),
      // The last two serve the tests of the Python and Go clients and of the page, which have steps of their own.
      [
        'test/support/property-seed.ts',
        'test/system/clients/receipt-cases.ts',
        'test/web/every-screen.ts',
      ],
    )
  },
)

/** Returns the folders that hold the files, down to `depth` levels under those of src/ or the first of test/. */
function foldersOf(some: readonly string[], depth: number): readonly string[] {
  const found = some.map((file) => {
    const top = folders.find((folder) => file.startsWith(`test/${folder}/`)) ?? ''
    return path.posix
      .dirname(file)
      .split('/', 1 + top.split('/').length + depth)
      .join('/')
  })
  return [...new Set(found)].sort()
}

await t.test('the quick set tests every folder, and each run of CI every subfolder', async (t) => {
  t.same(foldersOf(quick, 0), foldersOf(all, 0))
  t.same(foldersOf([...quick, ...inSet('integration')], 1), foldersOf(all, 1))
})

await t.test('each file is in exactly one process', async (t) => {
  t.same(
    groupFiles(files)
      .flatMap((group) => group.files)
      .sort(),
    files,
  )
})

await t.test('a page test that sets the time zone has a process of its own', async (t) => {
  const shared = groupFiles(files).flatMap((group) => (group.files.length > 1 ? group.files : []))
  t.same(
    shared.filter(
      (file) => file.startsWith('test/web/') && readRepositoryFile(file).includes("['TZ']"),
    ),
    [],
  )
})
