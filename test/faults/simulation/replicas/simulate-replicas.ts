/** The virtual level: plays a history on real replicas, freezes one fault and heals the rest, and demands that they converge. */
import { SeededRandom } from '../../../support/random.js'
import { differenceOf, hasOver, objectionTo, type Objection } from './at-rest.js'
import { actionsOf } from './edits.js'
import { has, paths, twinOf } from './natures.js'
import type { Scenario } from './scenario.js'
import { isBehindStop, SimHost, type World } from './sim-host.js'
import { SimNode } from './sim-node.js'
import { isFault, type Fault } from './vocabulary.js'
import { Findings, type Outcome } from './witness.js'

/** A harmed replica that is gone stops the turns for 15 minutes, and a replica tries refused values again within 10. */
const patienceMs = 40 * 60_000
/** All faults and temporary changes have ended by then. */
const healedMs = 120_000

export async function simulateReplicas(scenario: Scenario): Promise<Outcome> {
  const world = { scenario, node: new SimNode(), findings: new Findings() }
  const { node, findings } = world
  const { size, frozen } = scenario
  const random = new SeededRandom(scenario.seed).fork()
  const first = paths
    .slice(0, -1)
    .map((path, at) => (scenario.isSharing && at === 3 ? twinOf(path) : path))
  const writes = new Map(first.map((path) => [path, 'first']))
  node.act({ word: 'write', kind: 'change', writes })
  // Even shares, so that no two random delays meet by chance.
  const hosts = Array.from(
    { length: size },
    (_, at) => new SimHost(world, `shop-${at}`, at / size, random.fork()),
  )
  await node.time.pass(random.pick([10_000, 70_000]))
  for (const { word, seed } of scenario.steps) {
    const dice = new SeededRandom(seed)
    const pauseMs = dice.pick([0, 150, 700, 3000, 10_000, 10_000, 40_000, 70_000])
    if (isFault(word)) inject(world, hosts, word, dice)
    else for (const action of actionsOf(word, { scenario, past: node, dice })) node.act(action)
    await node.time.pass(pauseMs)
  }
  const lost = frozen === 'none' || size === 1 ? undefined : hosts.shift()
  if (lost !== undefined && frozen !== 'none') {
    node.note(`${frozen} of ${lost.name} for good`)
    lost.untilMs[frozen] = Infinity
    findings.hasLostReports = true
  }
  for (const host of hosts) host.stepsToCrash = Infinity
  await node.time.pass(healedMs)
  const objection =
    (await converge(world, hosts)) ?? (await compareWithNew(world, random.pick(hosts), random))
  for (const { settings } of hosts.filter(isBehindStop)) {
    const keeps = hasOver(settings, node.log.standing) ? ', with a value that is over' : ''
    findings.excused.add(`behind stopped turns${keeps}`)
  }
  if (objection !== undefined && !findings.broken.has(objection[0]))
    findings.broken.set(...objection)
  return { findings, story: node.story }
}

function inject(
  { node, findings }: World,
  hosts: readonly SimHost[],
  fault: Fault,
  dice: SeededRandom,
): void {
  const hit = fault.endsWith('outage') ? hosts : [dice.pick(hosts)]
  const ms = dice.pick([2000, 15_000, 90_000])
  const untilMs = node.time.nowMs + ms
  node.note(`${fault} (${ms} ms): ${hit.map(({ name }) => name).join()}`)
  findings.hasLostReports ||= fault !== 'lost look-ups'
  for (const host of hit) {
    if (fault === 'partition' || fault.endsWith('outage')) host.untilMs.partition = untilMs
    if (fault === 'crash' || fault === 'restart in an outage') host.process?.end('is silent')
    if (fault === 'crash between steps') host.stepsToCrash = dice.int(1, 12)
    if (fault === 'stall') host.untilMs.stall = untilMs
    if (fault === 'lost look-ups') host.untilMs.lookUps = untilMs
    if (fault === 'lost cache') host.replace()
  }
}

function isStranded({ witness: { stranded } }: SimHost, { excused }: Findings): boolean {
  if (stranded !== undefined) excused.add(stranded)
  return stranded !== undefined
}

/** Waits until the replicas have the right values, and have kept them for longer than a replica waits to try others. */
async function converge(
  { node: { time, log }, findings }: World,
  hosts: readonly SimHost[],
): Promise<Objection | undefined> {
  const calmMs = log.standing.some(({ writes }) => has(writes, 'cutting')) ? 330_000 : 45_000
  for (const endMs = time.nowMs + patienceMs; ;) {
    const objection = hosts
      .map((host) => (isStranded(host, findings) ? undefined : objectionTo(host.atRest)))
      .find((one) => one !== undefined)
    if (objection === undefined && time.nowMs >= findings.lastLoadMs + calmMs) return undefined
    if (time.nowMs >= endMs) return objection ?? ['convergence', 'the values keep changing']
    await time.pass(15_000)
  }
}

async function compareWithNew(
  world: World,
  old: SimHost,
  random: SeededRandom,
): Promise<Objection | undefined> {
  const fresh = new SimHost(world, `new-${old.name}`, 1, random)
  const objection = await converge(world, [old, fresh])
  if (
    objection !== undefined ||
    [old, fresh].some((one) => isBehindStop(one) || isStranded(one, world.findings))
  )
    return objection
  return differenceOf(old.atRest, fresh.atRest)
}
