/** Process faults: kill, kill all, freeze, rolling restart. */
import { electionTimeoutMs } from '../chaos-cluster.js'
import { minority, pause, type Nemesis } from '../nemesis.js'

export const kill: Nemesis = {
  name: 'kill',
  nodesMin: 3,
  what: 'SIGKILL to a minority, then a restart on the same data',
  strike: async (strike) => {
    const { chaos, random, signal } = strike
    const victims = minority(strike)
    chaos.journal.note('fault', 'killed', victims)
    await chaos.kill(...victims)
    await pause(random.between(50, 2 * electionTimeoutMs), signal)
    await chaos.start(...victims)
    chaos.journal.note('heal', 'started', victims)
    await pause(random.between(500, 2000), signal)
  },
}

export const killAll: Nemesis = {
  name: 'kill-all',
  nodesMin: 1,
  what: 'SIGKILL to all nodes at once, then a restart of all',
  strike: async ({ chaos, random, signal }) => {
    chaos.journal.note('fault', 'all killed', chaos.ids)
    await chaos.kill(...chaos.ids)
    await pause(random.between(0, 500), signal)
    await chaos.start(...random.shuffled(chaos.ids))
    chaos.journal.note('heal', 'all started', chaos.ids)
    await Promise.all(chaos.nodes.map((node) => node.ready()))
    await pause(random.between(1000, 3000), signal)
  },
}

export const freeze: Nemesis = {
  name: 'pause',
  nodesMin: 3,
  what: 'SIGSTOP for up to three election timeouts, most often to the leader',
  strike: async (strike) => {
    const { chaos, random, signal } = strike
    const leader = random.chance(0.7) ? await chaos.cluster.leader() : undefined
    const victims = leader === undefined ? minority(strike) : [leader]
    chaos.journal.note('fault', 'frozen', victims)
    for (const id of victims) chaos.freeze(id)
    await pause(random.between(0.2, 3) * electionTimeoutMs, signal)
    for (const id of victims) chaos.thaw(id)
    chaos.journal.note('heal', 'thawed', victims)
    await pause(random.between(500, 2000), signal)
  },
}

export const rollingRestart: Nemesis = {
  name: 'rolling-restart',
  nodesMin: 3,
  what: 'SIGTERM to one node after the other, as an upgrade does it',
  strike: async ({ chaos, random, signal }) => {
    for (const id of random.shuffled(chaos.ids)) {
      if (signal.aborted) return
      chaos.journal.note('fault', 'stopped', [id])
      await chaos.stop(id)
      await pause(random.between(0, 300), signal)
      await chaos.start(id)
      await chaos.cluster.node(id).ready()
      chaos.journal.note('heal', 'ready again', [id])
    }
  },
}
