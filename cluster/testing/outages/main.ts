/**
 * `npm run outages`: replays public outages on three nodes and twenty replicas of a shop, with stages and without,
 * and then rollouts on fleets of unmodified programs, with harmful changes and with accidents
 * (docs/internals/accuracy.md#replayed-outages).
 *
 * Exits with 1 if a harmless change is stopped or does harm, or if an outage that `--only` names is not contained.
 * Harm during an accident counts only if `--only` names that accident.
 * Times are printed, and never decide the exit code.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { ProcessCluster } from '../harness/process-cluster.js'
import { harmlessChanges, outages } from './changes.js'
import { accidents, harmfulChanges } from './debian/scenarios.js'
import { accidentTable, harmfulTable, replayTable } from './debian/tables.js'
import { Fleet } from './fleet.js'
import { findMissingTool } from './programs/launchers.js'
import { replayStory, type StoryResult } from './programs/replay-story.js'
import { stories } from './programs/stories.js'
import { Replay, type Replayed } from './replay.js'
import { goodSettings } from './shop.js'
import { closingAfter, prefixes, setUpShop } from './shop-cluster.js'
import { harmText, hasEndedWell, isContained, storyCells, storyTableOf, tableOf } from './table.js'

const usage = `Usage: npm run outages -- [options]
  --only NAME,...     of ${outages.map(({ name }) => name).join(', ')}
                      and, with unmodified programs, ${stories.map(({ name }) => name).join(', ')}
                      and, with Debian's programs, ${harmfulChanges.map(({ name }) => name).join(', ')}
                      and the accidents ${accidents.map(({ name }) => name).join(', ')}
  --programs          leave out the shop
  --debian            only Debian's programs: their harmful changes, and the accidents
  --harmless N        harmless changes of the shop, up to ${harmlessChanges.length} (default: all)
  --staged-only       leave out the comparison without stages
  --heartbeat-ms N    how often the shop's replicas report, 1000 to 60000 (default: 2000); raise it on a busy machine`

/** This many harmless changes write different paths, and roll out at the same time. */
const roundSize = 10

function readOptions() {
  const { values } = parseArgs({
    options: {
      only: { type: 'string' },
      harmless: { type: 'string', default: String(harmlessChanges.length) },
      programs: { type: 'boolean', default: false },
      debian: { type: 'boolean', default: false },
      'staged-only': { type: 'boolean', default: false },
      'heartbeat-ms': { type: 'string', default: '2000' },
    },
  })
  const names = values.only?.split(',')
  const isChosen = ({ name }: { readonly name: string }): boolean => names?.includes(name) ?? true
  const chosen = values.programs || values.debian ? [] : outages.filter(isChosen)
  const told = values.debian ? [] : stories.filter(isChosen)
  const harmful = harmfulChanges.filter(isChosen)
  const accidental = accidents.filter(isChosen)
  const count = Number(values.harmless)
  const everyMs = Number(values['heartbeat-ms'])
  if (names !== undefined && [chosen, told, harmful, accidental].flat().length !== names.length)
    throw new Error('Unknown outage.')
  if (!(count >= 0 && count <= harmlessChanges.length && everyMs >= 1000 && everyMs <= 60_000)) {
    throw new Error('A number is out of range.')
  }
  const harmless = harmlessChanges.slice(0, count)
  return {
    chosen,
    told,
    harmful,
    accidental,
    harmless,
    everyMs,
    isNamed: names !== undefined,
    isAlone: values['staged-only'],
  }
}

function exitWithUsage(thrown: unknown): never {
  console.error(`${thrown instanceof Error ? thrown.message : String(thrown)}\n${usage}`)
  process.exit(2)
}

let options: ReturnType<typeof readOptions>
try {
  options = readOptions()
} catch (thrown) {
  exitWithUsage(thrown)
}
const { chosen, harmless, everyMs } = options

interface Shop {
  readonly harness: ProcessCluster
  readonly keyFile: string
}

async function withFleet<T>(
  { harness, keyFile }: Shop,
  prefix: string,
  work: (replay: Replay, fleet: Fleet) => Promise<T>,
): Promise<T> {
  const fleet = new Fleet()
  try {
    await fleet.start({ directory: harness.directory, prefix, keyFile, everyMs })
    const replay = new Replay(harness, fleet, { prefix, personAfterMs: 15 * everyMs })
    await replay.begin(goodSettings)
    fleet.forgetHarm()
    return await work(replay, fleet)
  } finally {
    await fleet.stop()
  }
}

async function replayChosen(replay: Replay, how: string): Promise<readonly Replayed[]> {
  const results: Replayed[] = []
  for (const outage of chosen) {
    // A replica that is cut off undoes all changes of its last two heartbeats, so the previous one must be older.
    await delay(3 * everyMs)
    const result = await replay.outage(outage.changes)
    console.log(
      `${outage.name}, ${how}: ${result.noticed ?? 'unnoticed'}; harm: ${harmText(result)}`,
    )
    results.push(result)
  }
  return results
}

async function withStages(replay: Replay, fleet: Fleet) {
  const ids: string[] = []
  for (let at = 0; at < harmless.length; at += roundSize) {
    ids.push(...(await replay.together(harmless.slice(at, at + roundSize))))
  }
  const harmed = fleet.harm.units
  const results = await replayChosen(replay, 'in stages')
  // The harmless changes are still in their bake time, so they could have been blamed for an outage.
  const rolledBack = await Promise.all(ids.map((id) => replay.isRolledBack(id)))
  return { results, harmed, through: rolledBack.filter((isSo) => !isSo).length }
}

async function replayShop(shop: Shop): Promise<boolean> {
  const { results, harmed, through } = await withFleet(shop, prefixes.staged, withStages)
  const atOnce = options.isAlone
    ? []
    : await withFleet(shop, prefixes.atOnce, (replay) => replayChosen(replay, 'at once'))
  const rows = chosen.flatMap((outage, n) => {
    const staged = results[n]
    return staged ? [{ outage, staged, atOnce: atOnce[n] }] : []
  })
  console.log(`\n${tableOf(rows)}\n`)
  console.log(
    `${results.filter((one) => isContained(one)).length} of ${results.length} outages were rolled back by the nodes, and harmed at most a tenth of the replicas.`,
  )
  console.log(
    `${through} of ${harmless.length} harmless changes went through, harming ${harmed} replicas.`,
  )
  const isGood = through === harmless.length && harmed === 0
  return isGood && (!options.isNamed || results.every((one) => isContained(one)))
}

async function replayPrograms({ harness, keyFile }: Shop): Promise<boolean> {
  const results: StoryResult[] = []
  for (const story of options.told) {
    const missing = findMissingTool(story)
    if (missing !== undefined) {
      console.log(`${story.name} is left out. Install ${missing} to replay it.`)
      continue
    }
    const result = await replayStory(harness, keyFile, story)
    console.log(storyCells(result).join('; '))
    results.push(result)
  }
  console.log(`\n${storyTableOf(results)}`)
  if (options.isNamed) return results.filter(hasEndedWell).length === options.told.length
  return results.every((one) => hasEndedWell({ ...one, outage: undefined }))
}

async function replayOnOneCluster(harness: ProcessCluster): Promise<boolean> {
  const shop = { harness, keyFile: await setUpShop(harness) }
  const isShopGood = chosen.length === 0 || (await replayShop(shop))
  const areProgramsGood = options.told.length === 0 || (await replayPrograms(shop))
  return isShopGood && areProgramsGood
}

const verdicts = [
  chosen.length + options.told.length === 0 ||
    (await closingAfter(await ProcessCluster.open(), replayOnOneCluster)),
  await replayTable(harmfulTable, options.harmful, options.isNamed),
  await replayTable(accidentTable, options.accidental, options.isNamed),
]
process.exitCode = verdicts.every(Boolean) ? 0 : 1
