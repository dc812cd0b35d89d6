/**
 * `npm run day-demo`: replays the routine of one working day with twelve services, and counts the acts of approval. An act
 * is one `approve` command by one person. Exits with 0 only if every expectation held.
 */
import { createHash } from 'node:crypto'
import path from 'node:path'
import { openConfig, type Config } from '../../../src/client/library/index.js'
import type { Json } from '../../../src/core/signing/index.js'
import { Narrator } from '../../testing/harness/narrator.js'
import type { ProcessCluster } from '../../testing/harness/process-cluster.js'
import { closingAfter, run } from '../../testing/outages/shop-cluster.js'
import { foundCluster, services, setUpTeam } from './team.js'

const narrator = new Narrator((line) => {
  console.log(line)
}, process.stdout.isTTY)

const replicasPerService = 3
const deploymentsPerRound = [8, 7, 8, 7]
/** Stands for the hour of debug logging. */
const debugTime = '5s'

interface Day {
  readonly harness: ProcessCluster
  /** The replicas of each service. Each verifies its values and reports its health. */
  readonly units: Map<string, readonly Config[]>
  acts: number
}

async function startReplicas({ harness: { directory }, units }: Day): Promise<void> {
  for (const service of services) {
    const starting = Array.from({ length: replicasPerService }, (_, n) =>
      openConfig({
        cluster: directory,
        prefix: `/prod/${service}/`,
        reader: { unit: `${service}-${n}` },
        startWithinMs: 60_000,
        report: { keyFile: path.join(directory, 'reporter.key.pem') },
        health: () => undefined,
      }),
    )
    units.set(service, await Promise.all(starting))
  }
}

async function review(day: Day, ...which: readonly string[]): Promise<void> {
  for (const person of ['bob', 'carol']) {
    narrator.typed(`countersign approve ${which.join(' ')} --as ${person}`)
    await run(day.harness, 'approve', ...which, '--as', person)
    day.acts += 1
  }
}

async function allowRoutine(day: Day): Promise<void> {
  const everywhere = (setting: string): string[] =>
    services.map((name) => `--set=/prod/${name}/${setting}`)
  const images = services.map((name) => `--form=/deployments/staging/${name}=${repositoryOf(name)}`)
  const ids: string[] = []
  for (const words of [
    ['flags', '--by=developers', ...everywhere('new_checkout=false')],
    ['scaling', '--by=on-call', ...everywhere('replicas=2..20')],
    ['debugging', '--by=developers', '--for=2h', ...everywhere('log_level=debug')],
    ['staging', '--by=pipeline', '--per-day=100', ...images],
  ]) {
    narrator.typed(`countersign allow ${words.slice(0, 1 - services.length).join(' ')} ...`)
    const { changeId } = await run(day.harness, 'allow', ...words, '--as=alice')
    ids.push(String(changeId).slice(0, 8))
  }
  await review(day, ...ids)
}

const repositoryOf = (service: string): string => `registry.example/${service}`

async function deploy(day: Day, first: number, count: number): Promise<void> {
  const { harness } = day
  const receipt = `--receipt=${path.join(harness.directory, 'receipt.json')}`
  const builds = Array.from({ length: count }, (_, n) => {
    const service = services[(first + n) % services.length] ?? ''
    const digest = createHash('sha256')
      .update(`build ${first + n}`)
      .digest('hex')
    return {
      service,
      gate: ['gate', `${repositoryOf(service)}@sha256:${digest}`, '--as=pipeline', receipt],
    }
  })
  narrator.typed('countersign gate IMAGE --for staging/SERVICE --then prod/SERVICE')
  narrator.report(`The pipeline runs this ${count} times.`)
  for (const { service, gate } of builds) {
    const asked = await harness.countersign(
      ...gate,
      `--for=staging/${service}`,
      `--then=prod/${service}`,
      '--wait=0',
    )
    if (asked.ok) throw new Error(`${service} has passed the gate without an approval.`)
    if (asked.error.details?.['changeId'] === undefined) throw new Error(asked.error.message)
  }
  await review(day, '--all')
  const approvers = new Set<string>()
  for (const { service, gate } of builds) {
    approvers.add(
      String((await run(harness, ...gate, `--for=prod/${service}`, '--wait=2m'))['approvers']),
    )
  }
  narrator.expect(
    [...approvers].join() === 'bob,carol',
    'APPROVED',
    `${count} artifacts for production, each by two humans`,
  )
}

async function waitForReplicas(
  { harness, units }: Day,
  service: string,
  name: string,
  value: Json,
): Promise<void> {
  const haveIt = (): Promise<boolean> =>
    Promise.resolve(
      units.get(service)?.every((replica) => new Map(replica.list()).get(name) === value) === true,
    )
  await harness.until(`${name} in all replicas of ${service}`, haveIt, Boolean)
}

/** Returns the seconds from the start of the command until the last replica has the value. */
async function choose(
  day: Day,
  [service, name, value]: readonly [string, string, boolean | number | string],
  ...options: readonly string[]
): Promise<number> {
  const words = ['propose', `--set=/prod/${service}/${name}=${String(value)}`, ...options]
  narrator.typed(`countersign ${words.join(' ')}`)
  const startedMs = performance.now()
  const arrival = waitForReplicas(day, service, name, value).then(() => performance.now())
  const [arrivedMs] = await Promise.all([arrival, run(day.harness, ...words)])
  return (arrivedMs - startedMs) / 1000
}

async function replay(day: Day): Promise<void> {
  await setUpTeam(day.harness)
  await startReplicas(day)

  narrator.scene('the team decides its routine once')
  await allowRoutine(day)

  narrator.scene('thirty deployments go through staging to production, reviewed in four rounds')
  let deployed = 0
  for (const count of deploymentsPerRound) {
    await deploy(day, deployed, count)
    deployed += count
  }

  narrator.scene('a developer switches ten flags off')
  const seconds: number[] = []
  for (const service of services.slice(0, 10)) {
    seconds.push(await choose(day, [service, 'new_checkout', false], '--as=erin'))
  }
  narrator.report(
    `each was off in all its replicas ${Math.min(...seconds).toFixed(1)} to ${Math.max(...seconds).toFixed(1)} s after the command began`,
  )

  narrator.scene('on call adds replicas at night, and debug logging ends by itself')
  await choose(day, ['shop', 'replicas', 12], '--as=dave')
  await choose(day, ['cart', 'log_level', 'debug'], '--as=erin', `--for=${debugTime}`)
  await waitForReplicas(day, 'cart', 'log_level', 'info')
  narrator.report('all replicas of cart log at the level info again')

  narrator.scene('the day in sum')
  const { incidents } = await run(day.harness, 'incident', 'list')
  narrator.expect(
    Array.isArray(incidents) && incidents.length === 0,
    'QUIET',
    'nothing counts as an incident',
  )
  const { changes } = await run(day.harness, 'changes', '--open')
  narrator.expect(
    Array.isArray(changes) && changes.length === 0,
    'DONE',
    `no change waits, after ${day.acts} acts of approval`,
  )
}

narrator.scene(
  `three nodes and ${services.length * replicasPerService} replicas of twelve services start`,
)
try {
  await closingAfter(await foundCluster(), async (harness) => {
    const day: Day = { harness, units: new Map(), acts: 0 }
    try {
      await replay(day)
    } finally {
      await Promise.all([...day.units.values()].flat().map((replica) => replica.close()))
    }
  })
} catch (error) {
  narrator.fail(error instanceof Error ? error.message : String(error))
}
narrator.sumUp()
process.exitCode = narrator.allHeld ? 0 : 1
