/**
 * Makes dist/: compiled TypeScript, and whatever else lies in src/ (messages made from proto/, the page).
 * Built-ins only until the compiler itself is called. `npm run build` runs this file.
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

/** All files below a folder, relative to the root, sorted. */
function filesBelow(root, folder) {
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
    .flatMap((folder) => filesBelow(root, folder))
    .filter((file) => !/^(proto\/clients|test\/fixtures|src\/wire\/generated)\//.test(file))
  for (const file of [...single, ...sources]) {
    hash.update(`${file}\0`)
    hash.update(readFileSync(path.join(root, file)))
    hash.update('\0')
  }
  return hash.digest('hex')
}

/** `git archive` puts the commit here. */
const archivedCommit = '$Format:%H$'

/**
 * The commit of the sources, with `-dirty` after edits. Sources that do not come with one, as in a Docker build
 * without COUNTERSIGN_COMMIT, are named by their digest: two different builds never say the same.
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

/** Writes `commit` into a build. A new commit of the same sources needs only this, and no new build. */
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

/**
 * Builds beside dist/ and swaps at the end: a program that is starting from the old dist/ meets
 * either all of the old files or all of the new ones.
 */
export function build(root) {
  console.error('Building ...')
  const digest = sourceDigest(root)
  const next = path.join(root, 'dist.next')
  rmSync(next, { recursive: true, force: true })
  makeWire(root)
  run(root, [path.join(import.meta.dirname, 'compile.js'), next])
  for (const file of filesBelow(root, 'src')) {
    // The page is bundled.
    if (file.endsWith('.ts') || file.startsWith(path.join('src', 'web'))) continue
    mkdirSync(path.dirname(path.join(next, file)), { recursive: true })
    copyFileSync(path.join(root, file), path.join(next, file))
  }
  run(root, [path.join(import.meta.dirname, 'bundle.js'), next])
  // The compiler does not make it executable, and `npx countersign` needs that.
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
