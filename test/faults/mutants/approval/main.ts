/**
 * `npm run mutants:approval`: plants faults in the approval rules, one at a time, and fails unless the model finds each
 * (docs/internals/fault-testing.md).
 * - `--only NAME`: only mutants whose name contains NAME.
 * - `--search`: begins each search at the first history, and records where it ended.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { Sandbox } from '../sandbox.js'
import { hunt } from './hunt.js'
import { approvalMutants } from './index.js'

/** These only save the search. A seed that no longer shows its mutant makes the run slower, and does not fail it. */
const seedsFile = 'test/faults/mutants/approval/first-seeds.json'
const folders = [
  'src',
  'cluster',
  'test/support',
  'test/faults/approval-model',
  'test/faults/mutants',
]

function failWithUsage(): never {
  console.error('Usage: npm run mutants:approval -- [--only PART_OF_A_NAME] [--search]')
  process.exit(2)
}

function readOptions(): { readonly only?: string; readonly search?: boolean } {
  try {
    return parseArgs({ options: { only: { type: 'string' }, search: { type: 'boolean' } } }).values
  } catch {
    return failWithUsage()
  }
}

const { only = '', search = false } = readOptions()
const chosen = approvalMutants.filter(({ name }) => name.includes(only))
if (chosen.length === 0) failWithUsage()

const seeds = JSON.parse(readFileSync(seedsFile, 'utf8')) as Record<string, number>
const sandbox = Sandbox.create(process.cwd(), folders)
let found = 0
let moved = 0
for (const mutant of chosen) {
  const { name, family } = mutant
  try {
    const { seed, property } = await hunt(sandbox, mutant, search ? undefined : seeds[name])
    console.log(
      `${name}: found in history ${seed}${family ? ` of --${family}` : ''}, as "${property}"`,
    )
    found++
    if (seed !== seeds[name]) moved++
    seeds[name] = seed
  } catch (error) {
    console.log(`${name}: NOT FOUND, ${error instanceof Error ? error.message : String(error)}`)
  }
}
sandbox.close()

const names = approvalMutants.map(({ name }) => name)
if (search) writeFileSync(seedsFile, `${JSON.stringify(seeds, names, 2)}\n`)
else if (moved > 0)
  console.log('To make the next run quicker: npm run mutants:approval -- --search')
console.log(`The model finds ${found} of ${chosen.length} mutants.`)
if (found < chosen.length) process.exitCode = 1
