/**
 * `npm run test:page`: tests the status page in Chromium, and fails with instructions if there is none. `-- signing`
 * runs only that file, and `-- --all` also the slow files and every screen.
 */
import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { build } from 'esbuild'
import { findChromium } from './chromium.js'

const root = path.resolve(import.meta.dirname, '..', '..')
const browser = findChromium()

// The build only bundles the page, so a test that imports one of its modules is bundled here.
const isAboutModules = (file) => readFileSync(file, 'utf8').includes("'../../src/web/")
await build({
  entryPoints: readdirSync(path.join(root, 'test/web'))
    .filter((name) => name.endsWith('.test.ts'))
    .map((name) => path.join(root, 'test/web', name))
    .filter(isAboutModules),
  outdir: path.join(root, 'dist/test/web'),
  tsconfig: path.join(root, 'src/web/tsconfig.json'),
  bundle: true,
  packages: 'external',
  platform: 'node',
  format: 'esm',
  sourcemap: true,
})

const given = process.argv.slice(2)
const options = given.filter((word) => word.startsWith('--'))
const names = given.filter((word) => !word.startsWith('--'))
const chosen = (names.length === 0 ? [''] : names).map((name) => `test/web/${name}`)
if (names.length === 0 && !options.includes('--all')) options.push('--integration')
const run = spawnSync(
  process.execPath,
  [path.join(root, 'scripts/test/test.js'), ...chosen, ...options],
  { cwd: root, stdio: 'inherit', env: { ...process.env, CHROMIUM_PATH: browser } },
)
process.exitCode = run.status ?? 1
