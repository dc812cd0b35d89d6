import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import path from 'node:path'
import { pipeline } from 'node:stream/promises'
import { definedFields } from '../../base/defined-fields.js'
import {
  assessDeployment,
  ChangeMemory,
  type ChangeFeature,
  type Features,
  type PastTouch,
  type TouchedFile,
} from '../../domain/risk/models/index.js'
import type { CliEnvironment } from '../environment.js'
import { badInput, usage } from '../../base/failures.js'
import type { RequestedDeployment } from '../../client/changes/index.js'
import { withoutCredentials } from '../../base/address.js'

interface DeploymentOptions {
  /** A local clone. */
  readonly folder: string
  /** `A..B`, where A is the running commit and B is the commit to deploy. */
  readonly range: string
  readonly artifactFile?: string
}

export async function readDeployment(
  { folder, range, artifactFile }: DeploymentOptions,
  variables: CliEnvironment['variables'],
): Promise<RequestedDeployment> {
  const [first = '', second = '', ...more] = range.split('..')
  // Refuse `A...B`, which means something else to git. No commit name begins with a dot.
  if (first === '' || second === '' || second.startsWith('.') || more.length > 0) {
    throw usage(
      `--range ${range}: two commits are needed.`,
      'Write --range A..B. A is the commit that runs now, B is the one to deploy.',
    )
  }
  const git = gitIn(folder, variables)
  const isShallow = (await git.run(['rev-parse', '--is-shallow-repository'])).trim() === 'true'
  const from = await commitOf(git, first)
  const to = await commitOf(git, second)
  const features = await featuresOfRange(git, { from, to })
  if (features.files === 0)
    throw badInput(`${first} and ${second} have the same files. There is nothing to deploy.`)
  const artifact = artifactFile === undefined ? undefined : await digestOf(artifactFile)
  return {
    body: { repository: await nameOf(git), from, to, ...definedFields({ artifact }) },
    risk: { ...assessDeployment(features), isShallow },
  }
}

async function commitOf(git: Git, revision: string): Promise<string> {
  const name = `${revision}^{commit}`
  try {
    return (await git.run(['rev-parse', '--verify', '--end-of-options', name])).trim()
  } catch {
    throw badInput(`The clone has no commit ${revision}.`, 'Fetch it first, or correct its name.')
  }
}

/** Returns the repository's origin URL without credentials, or else the name of its folder. */
async function nameOf(git: Git): Promise<string> {
  const origin = await git.run(['config', '--default', '', '--get', 'remote.origin.url'])
  const address = withoutCredentials(origin.trim())
  if (address !== '') return address
  return path.basename((await git.run(['rev-parse', '--show-toplevel'])).trim())
}

async function digestOf(file: string): Promise<string> {
  const hash = createHash('sha256')
  await pipeline(createReadStream(file), hash)
  return hash.digest('hex')
}

/** A range given by full commit hashes. */
interface CodeRange {
  readonly from: string
  readonly to: string
}

/** Older history says little about the current code, and reading it takes seconds. */
const commitsMax = 20_000
/** The number of paths that fit into one command line on every system. */
const pathsAtOnce = 200
const commitMark = '\u0001'
const fixSubject =
  /\b(fix(e[sd])?|bug(fix)?|hotfix|defect|regression|revert(s|ed)?|roll(ed)? ?back)\b/i

/**
 * Computes the risk model's features from the diff between two commits and the earlier authors of those files. The
 * range counts as one change, since it is deployed as one.
 */
export async function featuresOfRange(
  git: Git,
  range: CodeRange,
): Promise<Features<ChangeFeature>> {
  const memory = new ChangeMemory()
  for (const past of await commitsBefore(git, range.from)) memory.remember(past)
  const { author, at, restores } = await commitsOf(git, range)
  return memory.featuresOf({ author, at, restores, files: await filesOf(git, range) })
}

async function commitsBefore(git: Git, revision: string): Promise<PastTouch[]> {
  const names = ['--name-only', '--no-renames', '--no-ext-diff', '-z']
  const output = await git.run([
    'log',
    '--no-merges',
    '--reverse',
    `--max-count=${commitsMax}`,
    ...names,
    '--format=%x01%x00%aE%x00%ct',
    revision,
    '--',
  ])
  const commits = output.split(`${commitMark}\0`).slice(1)
  return commits.map((text) => {
    const [author = '', seconds = '', ...paths] = text.split('\0')
    return {
      author,
      at: Number(seconds) * 1000,
      // git prints a newline before the first path and a NUL after the last.
      files: paths
        .map((path, at) => (at === 0 ? path.replace(/^\n/, '') : path))
        .filter((path) => path !== '')
        .map((path) => ({ path, service: placeOf(path).service })),
    }
  })
}

/**
 * Summarizes the commits of a range. The author is the person who wrote most of them. A fix, or a move back to an older
 * commit, sets `restores`.
 */
async function commitsOf(
  git: Git,
  { from, to }: CodeRange,
): Promise<{ readonly author: string; readonly at: number; readonly restores: boolean }> {
  const read = async (revisions: readonly string[]): Promise<string[][]> => {
    const output = await git.run(['log', '-z', '--format=%aE%n%ct%n%s', ...revisions, '--'])
    return output === '' ? [] : output.split('\0').map((commit) => commit.split('\n'))
  }
  const [newest] = await read(['--max-count=1', to])
  const commits = await read(['--no-merges', `${from}..${to}`])
  const counts = new Map<string, number>()
  for (const [author = ''] of commits) counts.set(author, (counts.get(author) ?? 0) + 1)
  const [most] = [...counts].sort(([, one], [, other]) => other - one)
  return {
    author: most?.[0] ?? newest?.[0] ?? '',
    at: Number(newest?.[1]) * 1000,
    restores:
      commits.length === 0 || commits.some(([, , subject = '']) => fixSubject.test(subject)),
  }
}

async function filesOf(git: Git, { from, to }: CodeRange): Promise<TouchedFile[]> {
  const changed = await linesBetween(git, from, to)
  const paths = [...changed.keys()]
  // In a diff against the empty tree every line is added, which gives each file's line count.
  const emptyTree = (await git.run(['hash-object', '-t', 'tree', '/dev/null'])).trim()
  const sizes = new Map<string, number>()
  for (let at = 0; at < paths.length; at += pathsAtOnce) {
    const some = paths.slice(at, at + pathsAtOnce)
    for (const [path, { added }] of await linesBetween(git, emptyTree, from, some)) {
      sizes.set(path, added)
    }
  }
  return [...changed].map(([path, counts]) => ({
    path,
    ...placeOf(path),
    ...counts,
    size: sizes.get(path) ?? 0,
  }))
}

/** Binary files count as 0 lines. */
async function linesBetween(
  git: Git,
  from: string,
  to: string,
  paths: readonly string[] = [],
): Promise<Map<string, { readonly added: number; readonly removed: number }>> {
  const how = ['--numstat', '-z', '--no-renames', '--no-ext-diff', '--no-textconv']
  const output = await git.run(['diff', ...how, from, to, '--', ...paths])
  return new Map(
    output
      .split('\0')
      .filter((line) => line !== '')
      .map((line) => {
        const [added = '', removed = '', ...path] = line.split('\t')
        return [path.join('\t'), { added: Number(added) || 0, removed: Number(removed) || 0 }]
      }),
  )
}

/** Treats each top-level folder as a service, as the model's training data does. */
function placeOf(path: string): { readonly service: string; readonly folder: string } {
  const parts = path.split('/')
  const folder = parts.slice(0, -1).join('/')
  return { service: parts.length === 1 ? '' : (parts[0] ?? ''), folder }
}

interface Git {
  /** Returns git's stdout. Throws INPUT_INVALID with git's error message. */
  run(args: readonly string[]): Promise<string>
}

/** The file names of 20,000 commits take several MiB. */
const outputBytesMax = 256 * 1024 * 1024
const settings = ['log.showSignature=false', 'core.fsmonitor=false']

/** Reads a local clone. Runs git without a shell, and without the programs that a clone's settings may name. */
export function gitIn(folder: string, variables: CliEnvironment['variables']): Git {
  // Drop GIT_DIR and similar variables. Inside another repository's hook, they would override `folder`.
  const env = Object.fromEntries(
    Object.entries(variables).filter(([name]) => !name.startsWith('GIT_')),
  )
  return {
    run: (args) =>
      new Promise((resolve, reject) => {
        const all = [
          '--no-pager',
          '--literal-pathspecs',
          '--no-optional-locks',
          ...settings.flatMap((setting) => ['-c', setting]),
          ...args,
        ]
        const options = { cwd: folder, env, maxBuffer: outputBytesMax }
        execFile('git', all, options, (error, stdout, stderr) => {
          if (error === null) resolve(stdout)
          else reject(gitFailure(folder, error, stderr))
        })
      }),
  }
}

function gitFailure(folder: string, error: Error, stderr: string): Error {
  if ('code' in error && error.code === 'ENOENT') {
    return badInput(
      `Cannot run git in ${folder}.`,
      'Check that git is installed, and that --deploy names the folder of a clone.',
    )
  }
  const [line = ''] = stderr.trim().split('\n')
  return badInput(`${folder}: ${line === '' ? error.message : line}`)
}
