/**
 * `npm run chaos:delivery`: a member proposes awkward values and restrictions for three services. After every change, a
 * new replica of each must start, with the cluster up and with it down.
 *
 * Exit codes: 0 passed; 1 failed, and the logs are kept; 3 bad options.
 */
import { randomInt } from 'node:crypto'
import path from 'node:path'
import { parseArgs } from 'node:util'
import { messageOf } from '../../../../src/base/errors.js'
import { ProcessCluster } from '../../harness/process-cluster.js'
import { Journal } from '../journal.js'
import { SeededRandom } from '../seeded-random.js'
import { Member } from './member.js'
import { Service } from './service.js'
import { Team } from './team.js'

function readOptions(): Readonly<Record<'seed' | 'rounds' | 'nodes', number>> {
  const text = { type: 'string' } as const
  try {
    const { values } = parseArgs({ options: { seed: text, rounds: text, nodes: text } })
    const numberOf = (name: keyof typeof values, usual: number, max: number): number => {
      const value = Number(values[name] ?? usual)
      if (Number.isInteger(value) && value >= 1 && value <= max) return value
      throw new Error(`--${name} must be a whole number from 1 to ${max}.`)
    }
    return {
      seed: numberOf('seed', randomInt(1, 2 ** 31), 2 ** 32),
      rounds: numberOf('rounds', 3, 100),
      nodes: numberOf('nodes', 3, 7),
    }
  } catch (error) {
    console.error(messageOf(error))
    console.error('Usage: npm run chaos:delivery -- [--seed N] [--rounds N] [--nodes N]')
    return process.exit(3)
  }
}

const { seed, rounds, nodes } = readOptions()
const journal = new Journal(console.log)
journal.note('phase', `--seed ${seed} --rounds ${rounds} --nodes ${nodes}`)
const stage = await ProcessCluster.open({ nodes })
const root = path.dirname(stage.directory)
const services = [
  new Service('shop', 'exec', root),
  new Service('payments', 'file agent', root),
  new Service('search', 'library', root),
]
let changes = 0

/** Waits for all services, so that none starts a replica after the run has ended. */
async function forEachService(act: (service: Service) => Promise<unknown>): Promise<void> {
  const results = await Promise.allSettled(services.map(act))
  const failures = results.flatMap((one) =>
    one.status === 'rejected' ? messageOf(one.reason) : [],
  )
  if (failures.length > 0) throw new Error(failures.join('\n'))
}

async function checkNewReplicas(): Promise<void> {
  await stage.settled()
  await forEachService((service) => service.checkNewReplica({ hasCache: false }))
  journal.note('phase', 'new replicas start with the cluster up')
  await Promise.all(stage.cluster.nodes.map((node) => node.kill()))
  await forEachService((service) => service.checkNewReplica({ hasCache: true }))
  journal.note('phase', 'new replicas start with the cluster down')
  for (const node of stage.cluster.nodes) node.start()
  await Promise.all(stage.cluster.nodes.map((node) => node.ready()))
  changes += 1
}

const stopServices = (): Promise<void> => forEachService((service) => service.stop())
process.once('exit', () => void stopServices())
try {
  const team = new Team(stage, journal)
  const member = new Member(team, services, new SeededRandom(seed), checkNewReplicas)
  for (const service of services) await team.invite(service)
  const imported = await member.writeFirstValues()
  await forEachService((service) => service.start())
  // A service has a cache only once its program has been well.
  await stage.until(
    'all services to report their first values',
    () => stage.client.adoption({ changeIds: [imported] }),
    ({ value }) => value[0]?.applied === services.length,
  )
  for (let round = 0; round < rounds; round += 1) await member.playRound()
  await stopServices()
  await stage.close()
  console.log(`Passed: after each of ${changes} changes, a new replica of each service started.`)
} catch (error) {
  console.error(`Failed with --seed ${seed}: ${messageOf(error)}\nThe logs are in ${root}.`)
  process.exitCode = 1
  await stopServices()
  stage.client.close()
  await stage.cluster.stop()
}
