/** `npm run model`: plays many histories, and tells the first one of each kind of fault (docs/internals/fault-testing.md). */
import { createHash } from 'node:crypto'
import { parseArgs } from 'node:util'
import { featureLevelMax } from '../../../src/core/approval/index.js'
import { commit } from '../../../src/base/version.js'
import { familyNamedIn } from './families.js'

const family = familyNamedIn(process.argv)
const {
  levelMin,
  historiesByDefault,
  entriesByDefault,
  missing = new Set(),
  unneeded = new Set(),
} = family

function failWithUsage(): never {
  console.error(
    `Usage: npm run model -- [--standing | --trials | --readers | --twins] [--histories N] [--from SEED|commit] [--level ${levelMin}..${featureLevelMax}] [--entries N] [--no-stories]`,
  )
  process.exit(2)
}

function readOptions(): Readonly<Record<string, string | boolean | undefined>> {
  const text = { type: 'string' } as const
  try {
    return parseArgs({
      options: {
        standing: { type: 'boolean' },
        trials: { type: 'boolean' },
        readers: { type: 'boolean' },
        twins: { type: 'boolean' },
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

/** Each commit plays other histories, and the same ones every time, also while its files are edited. */
function seedOfCommit(): number {
  const digest = createHash('sha256')
    .update(commit().replace(/-dirty$/, ''))
    .digest()
  return 1 + (digest.readUInt32BE() >>> 1)
}

function commandFor(seed: number, count: number): string {
  const given: typeof options = { ...options, from: String(seed), histories: String(count) }
  const words = Object.entries(given).map(([name, value]) =>
    typeof value === 'string' ? `--${name} ${value}` : `--${name}`,
  )
  return `npm run model -- ${words.join(' ')}`
}

const histories = numberOf('histories', historiesByDefault)
const from = options['from'] === 'commit' ? seedOfCommit() : numberOf('from', 1)
const level = numberOf('level', featureLevelMax, levelMin, featureLevelMax)
const entries = numberOf('entries', entriesByDefault)

if (options['from'] === 'commit')
  console.log(
    `Commit ${commit()} gives the seed ${from}. Repeat this run: ${commandFor(from, histories)}`,
  )

const seedsByKind = new Map<string, number[]>()
const totals = { entries: 0, refused: 0, deeds: 0 }

for (let seed = from; seed < from + histories; seed++) {
  const played = await family.play(seed, level, entries)
  totals.entries += played.entries
  totals.refused += played.refused
  totals.deeds += played.deeds
  for (const kind of played.faultKinds) {
    const seeds = seedsByKind.get(kind) ?? []
    seedsByKind.set(kind, seeds)
    seeds.push(seed)
    if (seeds.length === 1 && options['no-stories'] !== true)
      console.log(
        `Seed ${seed}: ${kind}\n${await played.storyOf(kind)}\nRepeat it: ${commandFor(seed, 1)}\n`,
      )
  }
  if ((seed - from + 1) % 10_000 === 0)
    console.log(`${seed - from + 1} histories, ${seedsByKind.size} kinds of fault`)
}

const { user, system } = process.cpuUsage()
console.log(
  `Level ${level}: ${histories} histories, ${totals.entries} entries (${totals.refused} refused), ${totals.deeds} deeds checked, ${((user + system) / 1e6).toFixed(0)} s of processor time.`,
)
if (missing.size > 0 && histories >= 500) console.log(`Never accepted: ${[...missing].join(', ')}`)
if (unneeded.size > 0 && histories >= 500)
  console.log(`Exceptions never needed: ${[...unneeded].join('; ')}`)
for (const [kind, seeds] of seedsByKind)
  console.log(`${kind}: in ${seeds.length}, first with seeds ${seeds.slice(0, 3).join(', ')}`)
if (seedsByKind.size === 0) console.log('No fault.')
else process.exitCode = 1
