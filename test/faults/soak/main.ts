/**
 * `npm run soak`: runs all simulations and fault tests, for an hour by default. The last line is a summary.
 *
 * Exits with 0 if all parts passed and the goals were reached, 1 if a part failed, 2 if a goal was missed or a part was
 * not exercised, and 3 for invalid options.
 * - `--minutes M`: scales all parts (default 60).
 * - `--only WORD[,WORD]`: only parts whose name starts with one of the words.
 * - `--seed N`: the seed of all parts (default: a fresh one).
 * - `--other-build DIR`: the other build for the mixed-version test.
 * - `--report FILE`: writes the results as Markdown.
 */
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import os from 'node:os'
import { parseArgs } from 'node:util'
import { runChild, type ChildResult } from './child.js'
import { soakPage, type PartResult, type SoakResult } from './report.js'
import { noFigures, type Figures } from './figures.js'
import { goalsOf } from './goals.js'
import { partsOf, type Part } from './parts.js'

function readOptions() {
  try {
    return parseArgs({
      options: {
        minutes: { type: 'string', default: '60' },
        seed: { type: 'string' },
        only: { type: 'string', default: '' },
        'other-build': { type: 'string' },
        report: { type: 'string' },
      },
    }).values
  } catch (error) {
    console.error(error instanceof Error ? error.message : String(error))
    process.exit(3)
  }
}

const values = readOptions()
const minutes = Number(values.minutes)
/** A campaign uses consecutive seeds, so the default is spaced out to keep different days from overlapping. */
const seed = Number(values.seed ?? (Math.floor(Date.now() / 1000) % 100_000_000) * 10)
if (!(minutes > 0) || !Number.isSafeInteger(seed) || seed < 1) {
  console.error('--minutes is a number above 0, --seed a whole number above 0.')
  process.exit(3)
}

const interrupted = new AbortController()
for (const name of ['SIGINT', 'SIGTERM'] as const) {
  // The handler stays registered, so that a second Ctrl-C does not leave processes and folders behind.
  process.on(name, () => {
    interrupted.abort()
  })
}

const figures = noFigures()
/** Read at the start, because the checkout may change while the parts run. */
const startedAt = commit()

/** Reads all lines and returns the summary of the last. Throws on an unreadable line, which fails the part. */
function read(part: Part, ended: ChildResult): string {
  let facts = ''
  for (const line of ended.stdout) facts = part.read(line, figures)
  return facts
}

function resultOf(part: Part, ended: ChildResult): PartResult {
  let facts: string
  let readable = true
  try {
    facts = read(part, ended)
  } catch (error) {
    facts = `cannot be read: ${error instanceof Error ? error.message : String(error)}`
    readable = false
  }
  const hasPassed = ended.code === 0 && readable && facts !== ''
  const isMissing = ended.code === 2 && readable && part.name.startsWith('chaos')
  return {
    name: part.name,
    command: [part.program, ...part.parameters].join(' '),
    status: hasPassed ? 'passed' : isMissing ? 'not exercised' : 'failed',
    exit: ended.timedOut ? 'out of time' : String(ended.code ?? 'killed'),
    seconds: ended.seconds,
    facts: facts === '' ? 'it said nothing' : facts,
  }
}

async function runPart(part: Part): Promise<PartResult> {
  const { name, program, parameters, limitSeconds } = part
  console.log(`${name} (at most ${limitSeconds} s) ...`)
  const ended = await runChild({
    program,
    parameters,
    limitSeconds,
    signal: interrupted.signal,
    progress: (seconds, stderrTail) => {
      console.error(`  ${name} ${seconds} s  ${stderrTail.slice(0, 140)}`)
    },
  })
  const result = resultOf(part, ended)
  console.log(`  ${result.status} in ${result.seconds} s: ${result.facts}`)
  if (result.status === 'failed') {
    console.log(`  again: node dist/${result.command}`)
    for (const line of ended.stderrTail) console.log(`    ${line}`)
  }
  return result
}

function commit(): string {
  const git = (...words: readonly string[]) =>
    execFileSync('git', words, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] }).trim()
  try {
    const id = git('rev-parse', '--short', 'HEAD')
    return git('status', '--porcelain') === '' ? id : `${id} with changes`
  } catch {
    // There is no commit outside a git checkout.
    return 'unknown'
  }
}

function machine(): string {
  const gibibytes = Math.round(os.totalmem() / 1024 ** 3)
  return `${os.availableParallelism()} cores, ${gibibytes} GiB of memory, ${os.type()}, Node ${process.versions.node}`
}

function summaryOf(parts: readonly PartResult[], all: Figures): string {
  const failed = parts.filter(({ status }) => status === 'failed').map(({ name }) => name)
  const missing = parts.filter(({ status }) => status === 'not exercised').map(({ name }) => name)
  const goals = goalsOf(all, minutes).filter(({ reached, wanted }) => reached < wanted)
  return [
    `soak: ${parts.length - failed.length - missing.length} of ${parts.length} parts passed`,
    `${all.seeds} seeds, ${all.virtualHours.toFixed(1)} virtual hours, ${all.faults} faults`,
    `${all.nemesesPassed} nemeses, ${all.operations} operations, ${all.kills} kills`,
    `${all.mutants - all.surviving.length} of ${all.mutants} mutants caught, seed ${seed}`,
    failed.length === 0 ? 'none failed' : `FAILED: ${failed.join(', ')}`,
    ...(missing.length === 0 ? [] : [`not exercised: ${missing.join(', ')}`]),
    ...(goals.length === 0 ? [] : [`goals missed: ${goals.map(({ what }) => what).join(', ')}`]),
  ].join('; ')
}

const only = values.only.split(',').filter((word) => word !== '')
const chosen = partsOf({ minutes, seed, only, otherBuild: values['other-build'] })
const parts: PartResult[] = []
for (const part of chosen) {
  if (interrupted.signal.aborted) break
  parts.push(await runPart(part))
}
const result: SoakResult = {
  minutes,
  seed,
  parts,
  figures,
  commit: startedAt,
  machine: machine(),
  date: new Date().toISOString().slice(0, 10),
}
if (values.report !== undefined) writeFileSync(values.report, soakPage(result))
console.log(summaryOf(parts, figures))
const areGoalsReached = goalsOf(figures, minutes).every(({ reached, wanted }) => reached >= wanted)
if (parts.length < chosen.length || parts.some(({ status }) => status === 'failed')) {
  process.exitCode = 1
} else if (!areGoalsReached || parts.some(({ status }) => status !== 'passed')) {
  process.exitCode = 2
}
