/** `npm run model`: plays many histories, and tells the first one of each kind of fault (docs/fault-testing.md). */
import { parseArgs } from 'node:util'
import { featureLevelMax } from '../../../src/approval/index.js'
import { Coverage } from './coverage.js'
import { entriesByDefault, explore, faultsAt, levelMin } from './explore.js'
import { shrink, tell } from './story.js'

function failWithUsage(): never {
  console.error(
    `Usage: npm run model -- [--histories N] [--from SEED] [--level ${levelMin}..${featureLevelMax}] [--entries N] [--no-stories]`,
  )
  process.exit(2)
}

function readOptions(): Readonly<Record<string, string | boolean | undefined>> {
  const text = { type: 'string' } as const
  try {
    return parseArgs({
      options: {
        histories: text,
        from: text,
        level: text,
        entries: text,
        'no-stories': { type: 'boolean' },
      },
    }).values
  } catch {
    return failWithUsage()
  }
}

const options = readOptions()

function numberOf(name: string, usual: number, min = 1, max = 2 ** 32): number {
  const value = Number(options[name] ?? usual)
  return Number.isInteger(value) && value >= min && value <= max ? value : failWithUsage()
}

const histories = numberOf('histories', 2000)
const from = numberOf('from', 1)
const level = numberOf('level', featureLevelMax, levelMin, featureLevelMax)
const entries = numberOf('entries', entriesByDefault)

const coverage = new Coverage()
const seedsByKind = new Map<string, number[]>()
const totals = { entries: 0, refused: 0, deeds: 0 }

for (let seed = from; seed < from + histories; seed++) {
  const run = await explore(seed, { level, entries, coverage })
  for (const { refusal, deeds } of run.outcomes) {
    totals.entries++
    if (refusal) totals.refused++
    totals.deeds += deeds.length
  }
  for (const kind of new Set(faultsAt(run, level).map((fault) => fault.kind))) {
    const seeds = seedsByKind.get(kind) ?? []
    seedsByKind.set(kind, seeds)
    seeds.push(seed)
    if (seeds.length === 1 && options['no-stories'] !== true)
      console.log(`Seed ${seed}: ${kind}\n${tell(await shrink(run, kind, level), kind, level)}\n`)
  }
  if ((seed - from + 1) % 10_000 === 0)
    console.log(`${seed - from + 1} histories, ${seedsByKind.size} kinds of fault`)
}

const { user, system } = process.cpuUsage()
console.log(
  `Level ${level}: ${histories} histories, ${totals.entries} entries (${totals.refused} refused), ${totals.deeds} deeds checked, ${((user + system) / 1e6).toFixed(0)} s of processor time.`,
)
if (coverage.missing.size > 0 && histories >= 500)
  console.log(`Never accepted: ${[...coverage.missing].join(', ')}`)
for (const [kind, seeds] of seedsByKind)
  console.log(`${kind}: in ${seeds.length}, first with seeds ${seeds.slice(0, 3).join(', ')}`)
if (seedsByKind.size === 0) console.log('No fault.')
else process.exitCode = 1
