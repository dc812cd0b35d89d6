/**
 * `npm run fuzz -- [--minutes N] [TARGET ...]`: runs the targets in parallel under Jazzer.js (libFuzzer), guided by
 * coverage. An input that throws, takes 10 s or needs 2 GiB stops its target and is saved. npx fetches the fuzzer, so
 * only those who fuzz install it.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { parseArgs } from 'node:util'
import { repositoryRoot } from '../../support/repository.js'
import { inputFor, type Target } from './target.js'
import { targets } from './targets.js'

const jazzer = ['--yes', '--package', '@jazzer.js/core@4.0.0', 'jazzer']
/** Holds each target's corpus, so that the next run continues from it. */
const folder = path.join(repositoryRoot, '.fuzz')

function corpusOf(name: string, target: Target): string {
  const corpus = path.join(folder, name)
  mkdirSync(corpus, { recursive: true })
  for (const [place, { seeds }] of target.entries()) {
    for (const [n, seed] of seeds.entries()) {
      writeFileSync(path.join(corpus, `seed-${place}-${n}`), inputFor(place, seed))
    }
  }
  return corpus
}

/** Returns true if no fault was found. */
async function fuzz(name: string, seconds: number): Promise<boolean> {
  const corpus = corpusOf(name, (await targets[name]?.()) ?? [])
  const log = `${corpus}.log`
  const output = openSync(log, 'w')
  const child = spawn(
    'npx',
    [
      ...jazzer,
      path.join(import.meta.dirname, 'targets.js'),
      corpus,
      '--includes',
      path.join(repositoryRoot, 'dist', 'src'),
      '--timeout',
      '10000',
      // The bug detectors look for shell and path injection, and these parsers use neither.
      '--disable_bug_detectors',
      '.*',
      '--',
      `-max_total_time=${seconds}`,
      '-rss_limit_mb=2048',
      `-artifact_prefix=${corpus}-`,
    ],
    { env: { ...process.env, FUZZ_TARGET: name }, stdio: ['ignore', output, output] },
  )
  const [code] = (await once(child, 'close')) as [number | null]
  const progress = [...readFileSync(log, 'utf8').matchAll(/^#(\d+)\s.* cov: (\d+)/gm)].at(-1)
  const figures = `${progress?.[1] ?? '0'} inputs, ${progress?.[2] ?? '0'} edges covered`
  console.log(code === 0 ? `ok ${name}: ${figures}` : `not ok ${name}: ${figures}; see ${log}`)
  return code === 0
}

const { values, positionals } = parseArgs({
  options: { minutes: { type: 'string', default: '1' } },
  allowPositionals: true,
})
const names = positionals.length > 0 ? positionals : Object.keys(targets)
const seconds = Math.round(Number(values.minutes) * 60)
if (!(seconds > 0) || !names.every((name) => Object.hasOwn(targets, name))) {
  console.error(`npm run fuzz -- [--minutes N] [${Object.keys(targets).join(' | ')} ...]`)
  process.exit(2)
}
// Fetches the fuzzer once, so that the targets do not all download it at the same time.
await once(spawn('npx', [...jazzer, '--version'], { stdio: ['ignore', 'ignore', 2] }), 'close')
const clean = await Promise.all(names.map((name) => fuzz(name, seconds)))
if (clean.includes(false)) process.exitCode = 1
