/**
 * Installs the packages and builds, each only when needed. This file imports only built-in modules, because a fresh
 * clone has nothing else.
 *
 * Stamp files in node_modules/ and dist/ record the inputs that each was made from. A stamp is written last, so an
 * interrupted step runs again and a finished one is skipped.
 */
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { build, isBuilt, nameBuild } from './build.js'
import { withLock } from './setup-lock.js'

// Not `import.meta.dirname`: a Node that is too old must get as far as the message that says so.
const root = fileURLToPath(new URL('../..', import.meta.url))
const installStamp = path.join(root, 'node_modules', '.countersign-setup')

/** Returns a digest of the inputs of an installation. The platform is one, because it selects the binaries. */
function installDigest() {
  const hash = createHash('sha256')
  for (const name of ['package.json', 'package-lock.json', '.npmrc']) {
    hash.update(readFileSync(path.join(root, name)))
    hash.update('\0')
  }
  hash.update(`${process.platform} ${process.arch}`)
  return hash.digest('hex')
}

function readOr(file, fallback) {
  try {
    return readFileSync(file, 'utf8')
  } catch {
    return fallback
  }
}

/** Returns true if npm's own record of the installed packages covers the lock file, as after a manual `npm ci`. */
function installedByHand() {
  const noted = readOr(path.join(root, 'node_modules', '.package-lock.json'), '')
  if (noted === '') return false
  const wanted = JSON.parse(readFileSync(path.join(root, 'package-lock.json'), 'utf8')).packages
  const present = JSON.parse(noted).packages
  return Object.entries(wanted).every(([place, entry]) => {
    if (place === '') return true
    const found = present[place]
    if (found === undefined) return entry.optional === true
    return found.version === entry.version && existsSync(path.join(root, place, 'package.json'))
  })
}

function isInstalled() {
  return readOr(installStamp, '') === installDigest()
}

function install() {
  if (installedByHand()) {
    writeFileSync(installStamp, installDigest())
    return
  }
  console.error('Installing packages (npm ci), about half a minute ...')
  // No package needs its install script, because all binaries come prebuilt.
  const parts = ['ci', '--ignore-scripts', '--include=dev', '--no-audit', '--no-fund']
  // These override the setting that `npm install --global` passes on to its scripts.
  parts.push('--global=false', '--location=project')
  const npm = process.env['npm_execpath']
  const result =
    npm?.endsWith('.js') === true
      ? spawnSync(process.execPath, [npm, ...parts], { cwd: root, stdio: ['ignore', 2, 2] })
      : spawnSync('npm', parts, {
          cwd: root,
          stdio: ['ignore', 2, 2],
          shell: process.platform === 'win32',
        })
  if (result.status !== 0) {
    throw new Error(
      '`npm ci` failed (its own message is above). Mend that and run the same command again.',
    )
  }
  writeFileSync(installStamp, installDigest())
}

/** Installs and builds where needed. Exits the process with a message when either fails. */
export async function setUp({ wantsBuild = true } = {}) {
  const [major = 0, minor = 0] = process.versions.node.split('.').map(Number)
  if (major < 20 || (major === 20 && minor < 19)) {
    console.error(`Countersign needs Node 20.19 or newer; this is ${process.versions.node}.`)
    process.exit(1)
  }
  try {
    if (!isInstalled() || (wantsBuild && !isBuilt(root))) {
      await withLock(path.join(root, '.setup.lock'), () => {
        if (!isInstalled()) install()
        if (wantsBuild && !isBuilt(root)) build(root)
      })
    }
    if (wantsBuild) nameBuild(root)
  } catch (error) {
    console.error(error instanceof Error ? error.message : error)
    process.exit(1)
  }
}
