/** Scenario commands for time and for messages in flight. */
import { passes } from '../cluster/wire.js'
import { electionTicksMax, electionTicksMin } from '../cluster/scenario-cluster.js'
import type { Command } from './commands.js'
import { factOf, roles } from './facts.js'
import { filterOf } from './message-kinds.js'
import { scriptedMessage } from './scripted-message.js'

/** `tick ... until` gives up after this many ticks. */
const waitTicksMax = 5_000

/** `tick 2 150`, `tick 2 until candidate`: time passes on these nodes alone. */
const tick: Command = (words) => {
  const nodes = words.nodes()
  if (words.takes('until')) {
    const role = words.oneOf('a role', roles)
    return (cluster) => {
      const replicas = nodes.map((id) => cluster.replica(id))
      for (let ticks = 0; replicas.some(({ core }) => core.status().role !== role); ticks += 1) {
        if (ticks > waitTicksMax) throw new Error(`no ${role} in ${waitTicksMax} ticks`)
        cluster.tick(replicas)
      }
    }
  }
  const ticks = words.number('a number of ticks')
  return (cluster) => {
    const replicas = nodes.map((id) => cluster.replica(id))
    for (let passed = 0; passed < ticks; passed += 1) cluster.tick(replicas)
  }
}

/** `run 500`, `run 500 until leader 2`: time passes on all nodes, and all messages are delivered. */
const run: Command = (words) => {
  const ticks = words.number('a number of ticks')
  const fact = words.takes('until') ? factOf(words) : null
  return (cluster) => {
    for (let passed = 0; passed < ticks; passed += 1) {
      if (fact?.(cluster).holds === true) return
      cluster.tick(cluster.running)
      cluster.deliver()
    }
    const last = fact?.(cluster)
    if (last?.holds === false) throw new Error(`not within ${ticks} ticks: ${last.found}`)
  }
}

/**
 * `elect 2`: advances the nodes that know a leader by the minimum election timeout, then lets node 2 time out and win.
 */
const elect: Command = (words) => {
  const id = words.node()
  return (cluster) => {
    const others = cluster.running.filter(
      (replica) => replica.id !== id && replica.core.status().leader !== null,
    )
    cluster.tick(others, electionTicksMin)
    cluster.tick([cluster.replica(id)], electionTicksMax)
    cluster.deliver()
    const { role } = cluster.replica(id).core.status()
    if (role !== 'leader') throw new Error(`node ${id} was not elected, it is a ${role}`)
  }
}

const deliver: Command = (words) => {
  if (words.isAtEnd) return (cluster) => cluster.deliver()
  const filter = filterOf(words)
  return (cluster) => {
    if (cluster.deliverOnly(filter) === 0) throw new Error('no such message waits')
  }
}

const lose: Command = (words) => {
  const filter = filterOf(words)
  return (cluster) => {
    cluster.start()
    if (cluster.wire.lose(filter) === 0) throw new Error('no such message waits')
  }
}

const hold: Command = (words) => {
  const filter = filterOf(words)
  return (cluster) => cluster.wire.hold(filter)
}

const release: Command = () => (cluster) => cluster.wire.release()

const cut: Command = (words) => {
  const links = [words.link()]
  while (!words.isAtEnd) links.push(words.link())
  return (cluster) => {
    for (const link of links) cluster.wire.cut(link)
  }
}

const heal: Command = (words) => {
  if (words.isAtEnd) return (cluster) => cluster.wire.heal(null)
  const link = words.link()
  return (cluster) => cluster.wire.heal(link)
}

/** `partition 1 2 | 3 4 5`: replaces all earlier cuts. */
const partition: Command = (words) => {
  const sides = [words.nodes()]
  while (words.takes('|')) sides.push(words.nodes())
  return (cluster) => {
    cluster.wire.heal(null)
    for (const side of sides) {
      for (const other of sides) {
        if (side === other) continue
        for (const from of side) for (const to of other) cluster.wire.cut({ from, to })
      }
    }
  }
}

/** `keep 1->2 append as old`: saves the last matching message for a later `replay`. */
const keep: Command = (words) => {
  const filter = filterOf(words)
  words.expect('as')
  const name = words.word('a name')
  return (cluster) => {
    const message = cluster.wire.sent.findLast((sent) => passes(filter, sent))
    if (message === undefined) throw new Error('no such message was sent')
    cluster.wire.kept.set(name, message)
  }
}

const replay: Command = (words) => {
  const name = words.word('the name of a kept message')
  return (cluster) => {
    const message = cluster.wire.kept.get(name)
    if (message === undefined) throw new Error(`nothing was kept as ${name}`)
    cluster.hand(message)
  }
}

const say: Command = (words) => {
  const scripted = scriptedMessage(words)
  return (cluster) => {
    cluster.start()
    cluster.hand(scripted(cluster.wire))
  }
}

/** `redial 2->1 refused`: the stream to node 1 broke, and reconnecting was refused. */
const redial: Command = (words) => {
  const { from, to } = words.direction()
  words.expect('refused')
  return (cluster) => cluster.step(from, { kind: 'peerRefused', peer: to })
}

const reconnect: Command = (words) => {
  const { from, to } = words.direction()
  return (cluster) => cluster.reconnect(from, to)
}

const count: Command = () => (cluster) => {
  cluster.wire.sent = []
}

export const traffic: ReadonlyMap<string, Command> = new Map<string, Command>([
  ['tick', tick],
  ['run', run],
  ['elect', elect],
  ['deliver', deliver],
  ['lose', lose],
  ['hold', hold],
  ['release', release],
  ['cut', cut],
  ['heal', heal],
  ['partition', partition],
  ['keep', keep],
  ['replay', replay],
  ['say', say],
  ['redial', redial],
  ['reconnect', reconnect],
  ['count', count],
])
