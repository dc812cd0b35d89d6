/**
 * `npm run test:page`: tests the status page in Chromium, and fails with instructions if there is none. `-- signing`
 * runs only that file.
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

// The build only bundles the page, so a test that imports one of its modules is bundled here.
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
