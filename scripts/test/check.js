/**
 * `npm run check`: runs every check, one per core at a time, and lists those that failed.
 * `npm run check -- format` runs the checks with one of these words in their name.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import path from 'node:path'
import { availableCores } from './scheduler.js'

const root = path.resolve(import.meta.dirname, '..', '..')

/** The arguments of `node` for each check, the slowest first. */
const checks = {
  lint: 'node_modules/oxlint/bin/oxlint --config oxlint.config.js',
  types: 'scripts/test/types.js',
  imports: 'scripts/test/imports.js src cluster test',
  generated: 'scripts/docs/generate.js --check',
  'house rules': 'scripts/test/test.js test/repo/',
  format: 'node_modules/oxfmt/bin/oxfmt --check',
}

const words = process.argv.slice(2)
const chosen = Object.keys(checks).filter(
  (name) => words.length === 0 || words.some((word) => name.includes(word)),
)
if (chosen.length === 0) {
  console.error(`No check has such a name. There are: ${Object.keys(checks).join(', ')}.`)
  process.exit(2)
}

const failed = []

/** Runs one check and prints its output in one piece when it ends. */
async function run(name) {
  const startedMs = performance.now()
  const child = spawn(process.execPath, checks[name].split(' '), {
    cwd: root,
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  let output = ''
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text) => (output += text))
  }
  const [code] = await once(child, 'close')
  const seconds = ((performance.now() - startedMs) / 1000).toFixed(0)
  console.log(`check ${name} (${seconds} s)\n${output}`.trimEnd())
  if (code !== 0) failed.push(name)
}

const waiting = chosen.values()
async function work() {
  for (const name of waiting) await run(name)
}
await Promise.all(Array.from({ length: Math.ceil(availableCores) }, work))

if (failed.length > 0) {
  console.error(`Failed: ${failed.join(', ')}.`)
  process.exitCode = 1
} else {
  console.log(`All ${chosen.length} checks passed.`)
}
