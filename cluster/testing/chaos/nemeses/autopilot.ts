/** Lets the autopilot isolate a dead voter and replace it, and then the same with the node that has replaced it. */
import { setTimeout as delay } from 'node:timers/promises'
import type { CountersignClient } from '../../../../src/client/api/index.js'
import type { Nemesis, Strike } from '../nemesis.js'
import { countersign, governedChange } from '../operator.js'
import { joinerAt, startJoiner } from './membership.js'

type HealingView = Awaited<ReturnType<CountersignClient['getHealing']>>['value']

/** The autopilot waits for at least a minute of silence. */
const healsWithinMs = 240_000
const pollMs = 2000

async function until(
  { chaos }: Strike,
  what: string,
  node: string,
  holds: (healing: HealingView) => boolean,
): Promise<void> {
  const deadline = performance.now() + healsWithinMs
  while (!holds((await countersign(chaos, 'autopilot', 'show'))['healing'] as HealingView)) {
    if (performance.now() > deadline) throw new Error(`${node} was never ${what}.`)
    await delay(pollMs)
  }
  chaos.journal.note('heal', `is ${what}`, [node])
}

export const autopilot: Nemesis = {
  name: 'autopilot',
  nodesMin: 3,
  what: 'a further voter dies, is isolated and replaced by a standby, which then dies and is replaced too',
  strike: async (strike) => {
    const joiners = [await joinerAt(strike), await joinerAt(strike), await joinerAt(strike)]
    const [, ...standby] = joiners.map(({ node }) => node.id)
    try {
      for (const joiner of joiners) {
        const role = standby.includes(joiner.node.id) ? ['--learner'] : []
        await governedChange(strike, 'node', 'add', joiner.node.id, '--peer', joiner.peer, ...role)
        await startJoiner(strike, joiner)
      }
      const by = [{ count: 2, group: 'detectors' }]
      const document = { standby, after: '1m', by, safe: ['isolate', 'replace'] }
      const set = `/sys/cluster/autopilot=${JSON.stringify(document)}`
      await governedChange(strike, 'propose', '--title', 'Autopilot', '--set', set)
      for (const { node } of joiners.slice(0, -1)) {
        strike.chaos.journal.note('fault', 'is lost', [node.id])
        await node.kill()
        await until(strike, 'isolated', node.id, ({ isolated }) =>
          isolated.some((one) => one.node === node.id),
        )
        await until(strike, 'replaced', node.id, ({ voters }) => !voters.includes(node.id))
        // If the standby died before this, the replacement would count as failed, and the autopilot would make no other.
        await until(strike, 'replaced for good', node.id, ({ episodes }) =>
          episodes.some((one) => one.node === node.id && one.outcome === 'worked'),
        )
      }
      await governedChange(strike, 'node', 'remove', standby.at(-1) ?? '')
    } finally {
      for (const { node } of joiners) if (node.isRunning) await node.stop()
    }
  },
}
