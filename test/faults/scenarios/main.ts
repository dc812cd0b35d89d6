/**
 * `npm run scenario` runs all scenarios, `npm run scenario -- 18` those with that number, and `-- 18-figure-8` that
 * file. `--json` prints one line per scenario and a summary. `--first` stops at the first failure. Exits with 1 if a
 * scenario fails, and with 2 if an argument matches none.
 */
import { allScenarios, scenariosNamed } from './catalogue.js'

const args = process.argv.slice(2)
const json = args.includes('--json')
const onlyFirst = args.includes('--first')
const words = args.filter((arg) => arg !== '--json' && arg !== '--first')
const scenarios = allScenarios(process.cwd())
const { chosen, unknown } = scenariosNamed(scenarios, words)

if (unknown.length > 0) {
  console.error(`No scenario is named ${unknown.join(', ')}. Give a number or a file name:\n`)
  for (const { name, title } of scenarios) console.error(`  ${name}: ${title}`)
  console.error('\nOptions: --json, --first')
  process.exit(2)
}

let passed = 0
let failed = 0
for (const scenario of chosen) {
  if (onlyFirst && failed > 0) break
  const startedAt = performance.now()
  let failure: string | null = null
  try {
    await scenario.run()
    passed += 1
  } catch (thrown) {
    failure = thrown instanceof Error ? thrown.message : String(thrown)
    failed += 1
  }
  const ms = Math.round(performance.now() - startedAt)
  const { number, title, file } = scenario
  if (json) console.log(JSON.stringify({ number, file, failure, ms }))
  else {
    console.log(`${failure === null ? 'ok  ' : 'FAIL'} ${number} ${title} (${ms} ms)`)
    if (failure !== null) console.log(`     ${failure.replaceAll('\n', '\n     ')}`)
  }
}
console.log(json ? JSON.stringify({ passed, failed }) : `${passed} passed, ${failed} failed`)
process.exitCode = failed === 0 ? 0 : 1
