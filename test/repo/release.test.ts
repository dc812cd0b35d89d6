/**
 * package.json holds the version, and every other place that names it agrees (CONTRIBUTING.md#release). Only the commit
 * of a release has a plain version. All commits between two releases have the next version with `-dev`.
 */
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import path from 'node:path'
import { gt, rcompare, valid } from 'semver'
import t from 'tap'
import { version } from '../../src/base/version.js'
import { readRepositoryFile, repositoryRoot } from '../support/repository.js'

const isRelease = !version().endsWith('-dev')
const headings = [...readRepositoryFile('CHANGELOG.md').matchAll(/^## (.*)$/gm)]
const titles = headings.map(([, title = '']) => title)
const released = isRelease ? titles : titles.slice(1)

await t.test('the changelog begins with this release, or with the unreleased changes', (t) => {
  t.match(version(), /^\d+\.\d+\.\d+(-dev)?$/)
  t.equal(titles[0], isRelease ? version() : 'Unreleased')
  t.end()
})

await t.test('the released versions fall, and a version in development is above them all', (t) => {
  t.same(released, [...new Set(released)].filter((title) => valid(title) !== null).sort(rcompare))
  if (!isRelease) t.ok(gt(version(), released[0] ?? ''))
  t.end()
})

const skip = !existsSync(path.join(repositoryRoot, '.git')) && 'this copy has no git history'

await t.test('nothing has changed since the commit that set a released version', { skip }, (t) => {
  const git = (...words: readonly string[]): string =>
    execFileSync('git', words, { cwd: repositoryRoot, encoding: 'utf8' }).trim()
  const setVersion = `-S"version": "${version()}"`
  // The result is empty while the release is not committed yet.
  const release = isRelease ? git('log', '-1', '--format=%H', setVersion, '--', 'package.json') : ''
  const changed = release === '' ? '' : git('diff', '--name-only', release)
  t.equal(changed, '', `after releasing ${version()}, set the next version with -dev`)
  t.end()
})

await t.test('the lock file and the Python client have this version', (t) => {
  const lock = JSON.parse(readRepositoryFile('package-lock.json')) as {
    readonly version: string
    readonly packages: Readonly<Record<string, { readonly version: string }>>
  }
  t.same([lock.version, lock.packages['']?.version], [version(), version()])
  // Python writes a version in development as PEP 440 says.
  const inPython = version().replace(/-dev$/, '.dev0')
  t.match(readRepositoryFile('proto/clients/python/pyproject.toml'), `\nversion = "${inPython}"\n`)
  t.end()
})
