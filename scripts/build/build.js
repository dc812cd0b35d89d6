/**
 * Builds dist/: the compiled TypeScript, the other files of src/, and the bundles. `npm run build` runs this file. It
 * imports only built-in modules, because setup.js loads it before any package is installed.
 */
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import {
  chmodSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { makeWire } from './wire.js'

const stampName = '.countersign-build'

/** Returns all files under a folder, sorted and relative to the root. */
function filesUnder(root, folder) {
  if (!existsSync(path.join(root, folder))) return []
  return readdirSync(path.join(root, folder), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => path.relative(root, path.join(entry.parentPath ?? entry.path, entry.name)))
    .sort()
}

function sourceDigest(root) {
  const hash = createHash('sha256')
  const single = ['package-lock.json', 'tsconfig.json']
  const sources = ['proto', 'src', 'cluster', 'test', 'scripts/build']
    .flatMap((folder) => filesUnder(root, folder))
    .filter((file) => !/^(proto\/clients|test\/fixtures|src\/wire\/generated)\//.test(file))
  for (const file of [...single, ...sources]) {
    hash.update(`${file}\0`)
    hash.update(readFileSync(path.join(root, file)))
    hash.update('\0')
  }
  return hash.digest('hex')
}

/** `git archive` replaces this with the commit (`export-subst` in .gitattributes). */
const archivedCommit = '$Format:%H$'

/**
 * Returns the commit of the sources, with `-dirty` after edits. Sources without a commit, as in a Docker build without
 * COUNTERSIGN_COMMIT, are named by their digest, so that different builds never report the same name.
 */
function commitOf(root, digest) {
  const git = (...words) =>
    spawnSync('git', ['--no-optional-locks', ...words], { cwd: root, encoding: 'utf8' }).stdout
  const given = process.env['COUNTERSIGN_COMMIT']
  if (given) return given
  const head = existsSync(path.join(root, '.git')) && git('rev-parse', '-q', '--verify', 'HEAD')
  if (head) return `${head.trim()}${git('status', '--porcelain', '-uno') ? '-dirty' : ''}`
  return archivedCommit.startsWith('$') ? `sources-${digest.slice(0, 12)}` : archivedCommit
}

/** Writes the file `commit` into a build. A new commit of unchanged sources needs only this, not a new build. */
export function nameBuild(root, dist = path.join(root, 'dist')) {
  const file = path.join(dist, 'commit')
  const text = `${commitOf(root, readFileSync(path.join(dist, stampName), 'utf8'))}\n`
  if (existsSync(file) && readFileSync(file, 'utf8') === text) return
  const next = `${file}.${process.pid}`
  writeFileSync(next, text)
  renameSync(next, file)
}

export function isBuilt(root) {
  const stamp = path.join(root, 'dist', stampName)
  return existsSync(stamp) && readFileSync(stamp, 'utf8') === sourceDigest(root)
}

/** Builds into dist.next/ and renames it at the end, so that dist/ never holds a partial build. */
export function build(root) {
  console.error('Building ...')
  const digest = sourceDigest(root)
  const next = path.join(root, 'dist.next')
  rmSync(next, { recursive: true, force: true })
  makeWire(root)
  run(root, [path.join(import.meta.dirname, 'compile.js'), next])
  for (const file of filesUnder(root, 'src')) {
    // The files of the web page are bundled instead.
    if (file.endsWith('.ts') || file.startsWith(path.join('src', 'web'))) continue
    mkdirSync(path.dirname(path.join(next, file)), { recursive: true })
    copyFileSync(path.join(root, file), path.join(next, file))
  }
  run(root, [path.join(import.meta.dirname, 'bundle.js'), next])
  // `npx countersign` needs the entry point to be executable.
  chmodSync(path.join(next, 'src', 'cli', 'main.js'), 0o755)
  writeFileSync(path.join(next, stampName), digest)
  nameBuild(root, next)

  const dist = path.join(root, 'dist')
  const old = path.join(root, 'dist.old')
  rmSync(old, { recursive: true, force: true })
  if (existsSync(dist)) renameSync(dist, old)
  renameSync(next, dist)
  rmSync(old, { recursive: true, force: true })
}

function run(root, program) {
  const result = spawnSync(process.execPath, program, { cwd: root, stdio: ['ignore', 2, 2] })
  if (result.status !== 0) throw new Error('The build failed; it says above where.')
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  try {
    build(path.resolve(import.meta.dirname, '..', '..'))
  } catch (error) {
    console.error(error instanceof Error ? error.message : error)
    process.exit(1)
  }
}
