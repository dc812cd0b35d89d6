/**
 * Runs two versions in one cluster, as during an upgrade. A downgrade must work while the feature level is the old one,
 * and must be refused once it is raised.
 */
import { access } from 'node:fs/promises'
import { setTimeout as delay } from 'node:timers/promises'
import { featureLevelMax } from '../../../../src/client/api/index.js'
import { olderBuild, programOf } from '../builds.js'
import { pause, type Nemesis, type Strike } from '../nemesis.js'
import { countersign, governedChange } from '../operator.js'

const levelPath = '/sys/cluster/featureLevel'

/** The number of strikes before the level is raised. */
const roundsBefore = 2
const haltsWithinMs = 30_000

export const mixedVersion: Nemesis = {
  name: 'mixed-version',
  nodesMin: 3,
  strikesMin: roundsBefore + 1,
  what: 'nodes run an older build in turn and come back; then the feature level is raised',
  completeSettings: async (settings) => {
    const otherBuild = settings.otherBuild ?? (await olderBuild())
    return otherBuild === undefined ? settings : { ...settings, otherBuild }
  },
  // The older build creates the cluster, because it would not know the feature level of a newer genesis.
  initProgram: ({ otherBuild }) => otherBuild && programOf(otherBuild),
  prepare: async (_plan, { otherBuild }) => {
    if (otherBuild === undefined) return 'no older commit is at hand; say --other-build'
    const found = await access(programOf(otherBuild)).then(
      () => true,
      () => false,
    )
    if (!found) return `there is no build in ${otherBuild}`
    return undefined
  },
  strike: async (strike) => {
    const { chaos, random, signal, settings, number } = strike
    const id = random.pick(chaos.ids)
    const other = programOf(settings.otherBuild ?? '')
    if (number === roundsBefore) await raise(strike)
    const isRaised = number >= roundsBefore
    chaos.journal.note('fault', 'goes to the other version', [id])
    await chaos.stop(id)
    await chaos.startOther(id, other)
    if (isRaised) {
      chaos.allowExit(id)
      await halted(strike, id)
    } else {
      await chaos.cluster.node(id).ready()
      if (number === 0) await refusedToRaise(strike)
      await pause(random.between(1000, 4000), signal)
      await chaos.stop(id)
    }
    await chaos.start(id)
    await chaos.cluster.node(id).ready()
    chaos.journal.note('heal', 'is back at this version', [id])
    await pause(random.between(200, 1000), signal)
  },
}

export const levelProposal = [
  'propose',
  '--set',
  `${levelPath}=${featureLevelMax}`,
  '--title',
  'Raise the feature level',
]

/** Checks that the level cannot be raised while a node runs a build that does not support it. */
async function refusedToRaise(strike: Strike): Promise<void> {
  const said = await countersign(strike.chaos, ...levelProposal, '--as', 'alice').then(
    ({ changeId }) => `accepted as ${String(changeId)}`,
    (error: unknown) => String(error),
  )
  // An old leader does not know the level. A new leader knows that one node does not support it.
  if (!/LEVEL_UNSUPPORTED|FEATURE_LEVEL/.test(said)) {
    throw new Error(`A raise beside an old build is ${said}`)
  }
  strike.chaos.journal.note('phase', 'the level is not raised beside an old build')
}

async function raise(strike: Strike): Promise<void> {
  const { chaos } = strike
  await governedChange(strike, ...levelProposal)
  chaos.journal.note('phase', `the feature level is ${featureLevelMax} from now on`)
}

/** Checks that an older build logs the reason and exits at the new level, whose entries it could not apply. */
async function halted({ chaos }: Strike, id: string): Promise<void> {
  const node = chaos.cluster.node(id)
  const ended = await Promise.race([
    node.exited().then(() => true),
    delay(haltsWithinMs, false, { ref: false }),
  ])
  if (!ended) throw new Error(`${id} runs on at a level that its build does not know`)
  if (!/VERSION_UNKNOWN|STORE_DAMAGED/.test(node.logTail())) {
    throw new Error(`${id} did not say why it ended:\n${node.logTail()}`)
  }
  chaos.journal.note('phase', 'the older build halts at the new level', [id])
}
