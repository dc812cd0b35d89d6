/** Asks git which files a change touches. */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import path from 'node:path'

/**
 * Returns `{ base, files }`: a name for the commit that the working tree is compared with, and the files that differ or
 * are untracked. Returns null if there is no history. Throws if `since` is given and names no commit.
 */
export function findTouched(root, since) {
  const base = findBase(root, since)
  if (base === null) return null
  // A renamed file counts under both its names.
  const changed = git(root, 'diff', '--name-only', '--no-renames', '-z', base.commit, '--')
  const untracked = git(root, 'ls-files', '--others', '--exclude-standard', '-z')
  if (changed === null || untracked === null) return null
  return { base: base.name, files: `${changed}${untracked}`.split('\0').filter(Boolean).sort() }
}

function findBase(root, since) {
  const resolve = (name) =>
    git(root, 'rev-parse', '--verify', '--end-of-options', `${name}^{commit}`)
  if (since !== undefined) {
    const commit = resolve(since)
    if (commit === null) throw new Error(`--since ${since} names no commit.`)
    return { commit, name: since }
  }
  const fork = git(root, 'merge-base', 'HEAD', '@{upstream}')
  if (fork !== null && fork !== resolve('HEAD'))
    return { commit: fork, name: 'the upstream branch' }
  const parent = resolve('HEAD^')
  return parent === null ? null : { commit: parent, name: 'the commit before the last' }
}

/** Returns the output without its last line break, or null if git fails or is not installed. */
function git(root, ...words) {
  // Without this, git would answer for a repository that merely contains the sources.
  if (!existsSync(path.join(root, '.git'))) return null
  const { status, stdout } = spawnSync('git', words, { cwd: root, encoding: 'utf8' })
  return status === 0 ? stdout.replace(/\n$/, '') : null
}
