/**
 * A rule about a path that has moved checks nothing, and would pass for ever. The tidy test finds paths that are written
 * out. These tests find those that are put together, or are patterns.
 */
import { createRequire } from 'node:module'
import path from 'node:path'
import t from 'tap'
import {
  inRepository,
  readRepositoryFile,
  repositoryFiles,
  repositoryFilesIn,
  repositoryRoot,
} from '../support/repository.js'
import { folders, namedPaths, pureFolders, wings } from './runner-scripts.js'
import { pathsOfRules } from './tidy-rules.js'

type Side = Readonly<Partial<Record<'path' | 'pathNot', string | readonly string[]>>>

const { forbidden } = createRequire(import.meta.url)(
  path.join(repositoryRoot, '.dependency-cruiser.cjs'),
) as {
  readonly forbidden: readonly Readonly<Record<'from' | 'to', Side>>[]
}

/** Turns `a/(b|c)` into `a/b` and `a/c`, so that one alternative cannot hide that another matches nothing. */
function alternativesOf(pattern: string): readonly string[] {
  const group = /\((?:\?:)?([^()]*)\)(\??)/.exec(pattern)
  if (group === null) return [pattern]
  const [whole, inside = '', optional] = group
  const choices = [...inside.split('|'), ...(optional === '?' ? [''] : [])]
  return choices.flatMap((choice) => alternativesOf(pattern.replace(whole, () => choice)))
}

await t.test('every path in the import rules matches a file', async (t) => {
  const files = repositoryFiles()
  const patterns = forbidden
    .flatMap(({ from, to }) => [from.path, from.pathNot, to.path, to.pathNot])
    .flatMap((given) => given ?? [])
    .filter((pattern) => /^\^\(?(src|cluster|test)/.test(pattern) && !pattern.includes('$1'))
    // What `(?!…)` excludes has a rule of its own.
    .map((pattern) => pattern.replaceAll(/\(\?![^()]*\)/g, ''))
  const alternatives = [...new Set(patterns.flatMap(alternativesOf))]
  t.ok(alternatives.includes('^src/core/raft/'))
  t.same(
    alternatives.filter((text) => {
      const pattern = new RegExp(text)
      return !files.some((file) => pattern.test(file))
    }),
    [],
  )
})

await t.test('the paths of the wings, the test plan and the house rules exist', async (t) => {
  const inSource = [...folders, ...pureFolders].map((folder) => `src/${folder}`)
  t.same(
    [...inSource, ...namedPaths, ...pathsOfRules].filter((name) => !inRepository(name)),
    [],
  )
})

await t.test('docs/architecture.md lists the wings and their folders in order', async (t) => {
  const rows = readRepositoryFile('docs/architecture.md').matchAll(/^\| \*\*\[(\w+)\/\].*$/gm)
  t.same(
    [...rows].map(([row, wing = '']) => [
      wing,
      [...row.matchAll(/\]\(\.\.\/src\/\w+\/([\w/-]+)\)/g)].map(([, folder]) => folder),
    ]),
    Object.entries(wings),
  )
})

await t.test('a scan of a missing place fails', async (t) => {
  t.throws(() => repositoryFilesIn('src/core/', 'src/raft/'), /has no src\/raft\//)
})
