/** Makes the other builds that nemeses need: one that never syncs, and one of an older commit. */
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { cp, mkdir, readFile, rename, rm, symlink, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { distPath } from '../harness/program.js'
import type { ClusterPlan } from './chaos-cluster.js'

const root = path.dirname(distPath)

/** The syncs that protect acknowledged entries from a power cut, and the edits that remove them. */
const syncs = [
  { file: 'server/storage/level-log-store.js', find: '{ sync: true }', replace: '{ sync: false }' },
  { file: 'server/storage/level-log-store.js', find: 'await this.#file.sync();', replace: '' },
] as const

/** Copies this build and removes the syncs of its log and guard file. Returns the path of the copy's program. */
export async function unsyncedBuild({ directory }: ClusterPlan): Promise<string> {
  const folder = path.join(path.dirname(directory), 'without-sync')
  await mkdir(folder)
  await symlink(path.join(root, 'node_modules'), path.join(folder, 'node_modules'))
  await cp(path.join(root, 'package.json'), path.join(folder, 'package.json'))
  const source = path.join(distPath, 'src')
  const copy = path.join(folder, 'dist', 'src')
  await cp(source, copy, { recursive: true })
  // Worker threads still load the bundle. The main program must run from the edited files, so it is the unbundled one.
  await symlink(path.join(distPath, 'bundle'), path.join(folder, 'dist', 'bundle'))
  await cp(path.join(copy, 'cli', 'main.unbundled.js'), path.join(copy, 'cli', 'main.js'))
  for (const { file, find, replace } of syncs) {
    const before = await readFile(path.join(copy, file), 'utf8')
    if (!before.includes(find)) throw new Error(`${file} has no "${find}" to take out`)
    await writeFile(path.join(copy, file), before.replaceAll(find, replace))
  }
  return path.join(copy, 'cli', 'main.js')
}

const levelFile = 'src/core/approval/bodies/features.ts'

export const programOf = (build: string): string => path.resolve(build, 'src', 'cli', 'main.js')

/**
 * Returns `dist/` of a commit, by default the last one with a lower feature level, and builds it on first use. Returns
 * undefined outside a git checkout, or in one without history.
 */
export async function olderBuild(name?: string): Promise<string | undefined> {
  const commit = name === undefined ? lastOfLowerLevel() : commitOf(name)
  if (commit === undefined) return undefined
  // Not in .countersign/: `npm start` refuses to create its cluster in a folder that holds other files.
  const folder = path.join(root, '.builds', commit)
  const dist = path.join(folder, 'dist')
  if (existsSync(dist)) return dist
  const making = `${folder}.${process.pid}`
  await mkdir(making, { recursive: true })
  try {
    const archive = git('archive', '--format=tar', commit)
    execFileSync('tar', ['-x', '-C', making], { input: archive })
    await symlink(path.join(root, 'node_modules'), path.join(making, 'node_modules'))
    // The path of the build script differs between commits.
    execFileSync('npm', ['run', 'build'], { cwd: making, stdio: 'pipe' })
    await rename(making, folder)
  } finally {
    await rm(making, { recursive: true, force: true })
  }
  return dist
}

/** Returns `dist/` of the commit that gave the package this version, like `olderBuild`. */
export async function releasedBuild(version: string): Promise<string | undefined> {
  if (commitOf('HEAD') === undefined) return undefined
  const search = ['--reverse', '--format=%H', `-S"version": "${version}"`, '--', 'package.json']
  const [commit = ''] = git('log', ...search)
    .toString()
    .split('\n')
  return commit === '' ? undefined : olderBuild(commit)
}

function commitOf(name: string): string | undefined {
  try {
    return git('rev-parse', '--verify', `${name}^{commit}`).toString().trim()
  } catch {
    return undefined
  }
}

/** Returns the newest ancestor of HEAD that has a lower feature level. */
function lastOfLowerLevel(): string | undefined {
  try {
    const own = levelAt('HEAD')
    const commits = git('log', '--format=%H', '--', levelFile).toString().trim().split('\n')
    const raised = commits.find((commit) => levelAt(`${commit}^`) < own)
    return raised && git('rev-parse', `${raised}^`).toString().trim()
  } catch {
    // This is no checkout, or the search reached the first commit.
    return undefined
  }
}

function levelAt(commit: string): number {
  const text = git('grep', '-h', 'featureLevelMax = ', commit, '--', levelFile).toString()
  return Number(/featureLevelMax = (\d+)/.exec(text)?.[1] ?? 0)
}

function git(...words: readonly string[]): Buffer {
  return execFileSync('git', words, {
    cwd: root,
    stdio: ['ignore', 'pipe', 'ignore'],
    maxBuffer: 1 << 28,
  })
}
