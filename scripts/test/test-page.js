/**
 * `npm run test:page`: the status page in a real browser. It needs Chromium; where there is none
 * it says how to get one, rather than pass without having looked. `-- signing` takes that file alone.
 */
import { spawnSync } from 'node:child_process'
import { accessSync, constants, readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { build } from 'esbuild'

const root = path.resolve(import.meta.dirname, '..', '..')
const names = ['chromium', 'chromium-browser', 'google-chrome', 'google-chrome-stable']

function isExecutable(file) {
  try {
    accessSync(file, constants.X_OK)
    return true
  } catch {
    return false
  }
}

function findBrowser() {
  const folders = (process.env['PATH'] ?? '').split(path.delimiter)
  const candidates = names.flatMap((name) => folders.map((folder) => path.join(folder, name)))
  return [process.env['CHROMIUM_PATH'], ...candidates].find(
    (file) => file !== undefined && file !== '' && isExecutable(file),
  )
}

const browser = findBrowser()
if (browser === undefined) {
  console.error(
    'The page tests need Chromium. On Debian: apt-get install chromium. Elsewhere: install Chromium ' +
      'or Chrome and name its program in CHROMIUM_PATH.',
  )
  process.exit(1)
}

// The build makes one bundle of the page: tests of its modules bring along what they import.
const isAboutModules = (file) => readFileSync(file, 'utf8').includes("'../../src/web/")
await build({
  entryPoints: readdirSync(path.join(root, 'test/web'))
    .filter((name) => name.endsWith('.test.ts'))
    .map((name) => path.join(root, 'test/web', name))
    .filter(isAboutModules),
  outdir: path.join(root, 'dist/test/web'),
  tsconfig: path.join(root, 'src/web/tsconfig.json'),
  ...{ bundle: true, packages: 'external', platform: 'node', format: 'esm', sourcemap: true },
})

const words = process.argv.slice(2).map((name) => `test/web/${name}`)
const run = spawnSync(
  process.execPath,
  [path.join(root, 'scripts/test/test.js'), ...(words.length === 0 ? ['test/web/'] : words)],
  { cwd: root, stdio: 'inherit', env: { ...process.env, CHROMIUM_PATH: browser } },
)
process.exitCode = run.status ?? 1
