/** `npm test` leaves slow files out. These tests keep their markers in working order, and every folder in the quick set. */
import path from 'node:path'
import t from 'tap'
import { readRepositoryFile, repositoryFiles } from '../support/repository.js'
import { groupFiles, selectFiles } from './runner-scripts.js'

const files = repositoryFiles().filter((file) => /^test\/.*\.test\.ts$/.test(file))
// A marker in any line counts here, so that a misplaced one fails the first test.
const slowFiles = files.filter((file) => /^\/\/ *@slow/m.test(readRepositoryFile(file)))
const all = selectFiles(files, { words: [], all: true })
const quick = selectFiles(files, { words: [], all: false })

await t.test('each slow file runs in test:all and by name, but not in the quick set', async (t) => {
  t.same(
    all.filter((file) => !quick.includes(file)),
    slowFiles.toSorted(),
  )
  t.same(selectFiles(files, { words: slowFiles, all: false }), slowFiles.toSorted())
  t.same(selectFiles(files, { words: [], all: false, onlySlow: true }), slowFiles.toSorted())
})

await t.test('the quick set has a file of every folder', async (t) => {
  const foldersOf = (some: readonly string[]) =>
    [
      ...new Set(some.map((file) => path.posix.dirname(file).split('/').slice(0, 3).join('/'))),
    ].sort()
  t.same(foldersOf(quick), foldersOf(all))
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
