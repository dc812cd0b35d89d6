/**
 * `npm run chaos`: injects faults into real clusters and checks what the clients saw.
 *
 * Exit codes: 0 every nemesis passed; 1 one failed; 2 none failed, but some could not run; 3 bad options.
 */
import { writeFile } from 'node:fs/promises'
import os from 'node:os'
import path from 'node:path'
import { parseOptions, usage, UsageError, type ChaosOptions } from './arguments.js'
import { nemeses } from './nemeses/index.js'
import { exitCodeOf, jsonOf, writeEvidence, summaryOf, textOf, writeHistory } from './report.js'
import { runNemesis, type RunResult } from './run.js'
import { timeline } from './timeline.js'

async function run(options: ChaosOptions): Promise<number> {
  const print = (line: string) => {
    if (options.json) console.error(line)
    else console.log(line)
  }
  const htmlFile = path.resolve(
    options.html ?? path.join(os.tmpdir(), `countersign-chaos-${options.seed}.html`),
  )
  const interrupted = new AbortController()
  for (const name of ['SIGINT', 'SIGTERM'] as const) {
    // The handler stays registered, so that a second Ctrl-C cannot leave processes and folders behind.
    process.on(name, () => {
      interrupted.abort()
    })
  }
  print(`seed ${options.seed}, ${options.nodes} nodes`)
  const results: RunResult[] = []
  for (const nemesis of options.nemeses) {
    if (interrupted.signal.aborted) break
    const result = await runNemesis(nemesis, options, { print, signal: interrupted.signal })
    results.push(result)
    for (const line of textOf(result)) print(line)
    const history = await writeHistory(result, options)
    if (history !== undefined) print(`  history: ${history}`)
    for (const file of await writeEvidence(result, htmlFile)) print(`  evidence: ${file}`)
    if (options.json) console.log(jsonOf(result, options.seed))
  }
  const summary = summaryOf(results, options.seed)
  await writeFile(htmlFile, timeline(results, options.seed, summary))
  print(`timeline: ${htmlFile}`)
  print(summary)
  return exitCodeOf(results)
}

const endsWithinMs = 10_000

/** If a leaked handle keeps the process alive after the runs, prints the open handles and exits. */
function endSoon(): void {
  const timer = setTimeout(() => {
    console.error(`still open: ${process.getActiveResourcesInfo().join(', ')}`)
    process.exit()
  }, endsWithinMs)
  timer.unref()
}

try {
  const options = parseOptions(process.argv.slice(2))
  if (options.list) {
    for (const { name, what } of nemeses.values()) console.log(`${name.padEnd(20)} ${what}`)
  } else {
    process.exitCode = await run(options)
    endSoon()
  }
} catch (error) {
  if (!(error instanceof UsageError)) throw error
  console.error(`${error.message}\n\n${usage}`)
  process.exitCode = 3
}
