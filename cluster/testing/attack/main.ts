/**
 * `npm run attack`: runs attacks on a real cluster and shows which observer detects each.
 *
 * Exit codes: 0 every attack was detected, futile or a stated limit; 1 one was not; 2 none failed, but some could not
 * run; 3 bad options.
 */
import { mkdtemp } from 'node:fs/promises'
import os from 'node:os'
import path from 'node:path'
import { parseOptions, usage, UsageError, type AttackOptions } from './arguments.js'
import { exitCodeOf, jsonOf, summaryOf } from './report.js'
import { runAttacks } from './run.js'
import { Target } from './target.js'
import { Narrator } from '../harness/narrator.js'

/** The length of the longest code, `HISTORY_CONTRADICTED`. */
const wordWidth = 20

async function run({ attacks, json }: AttackOptions): Promise<number> {
  const print = json ? console.error : console.log
  const narrator = new Narrator(print, !json && process.stdout.isTTY, wordWidth)
  const interrupted = new AbortController()
  for (const name of ['SIGINT', 'SIGTERM'] as const) {
    // The handler stays registered, so that a second Ctrl-C cannot leave processes and keys behind.
    process.on(name, () => {
      interrupted.abort()
    })
  }
  const results = await runAttacks(attacks, {
    narrator,
    openTarget: () => Target.open(narrator),
    folder: await mkdtemp(path.join(os.tmpdir(), 'countersign-attack-')),
    signal: interrupted.signal,
  })
  if (json) for (const result of results) console.log(jsonOf(result))
  print(`\n${summaryOf(results, attacks.length)}`)
  return exitCodeOf(results, attacks.length)
}

try {
  const options = parseOptions(process.argv.slice(2))
  if (options.list) {
    for (const { name, what } of options.attacks) console.log(`${name.padEnd(20)} ${what}`)
  } else {
    process.exitCode = await run(options)
  }
} catch (error) {
  if (!(error instanceof UsageError)) throw error
  console.error(`${error.message}\n\n${usage}`)
  process.exitCode = 3
}
