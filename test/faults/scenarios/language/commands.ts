/** Scenario commands for nodes, disks and clients. Those for messages and time are in traffic.ts. */
import { logIndex, type HardState } from '../../../../src/core/raft/index.js'
import {
  bytes,
  entryOf,
  freshHardState,
  type ScenarioCluster,
} from '../cluster/scenario-cluster.js'
import { factOf } from './facts.js'
import type { Words } from './words.js'

export type Action = (cluster: ScenarioCluster) => void
export type Command = (words: Words) => Action

const limitNames = [
  'appendBytesMax',
  'inflightMessagesMax',
  'inflightBytesMax',
  'uncommittedBytesMax',
  'applyingBytesMax',
  'keptEntries',
  'pinTicksMax',
  'pinnedBytesMax',
] as const

const addsNodes =
  (role: 'voters' | 'learners' | 'joining' | 'played'): Command =>
  (words) => {
    const nodes = words.nodes()
    return (cluster) => cluster.addNodes(role, nodes)
  }

const limits: Command = (words) => {
  const values: [(typeof limitNames)[number], number][] = []
  while (!words.isAtEnd) {
    values.push([words.oneOf('a limit', limitNames), words.number('its value')])
  }
  return (cluster) => {
    for (const [name, value] of values) cluster.limits[name] = value
  }
}

/** `disk 1 term 3 vote 2 commit 1 log 1/1 2/3`: sets the contents of a node's disk before it starts. */
const disk: Command = (words) => {
  const nodes = words.nodes()
  const state: { -readonly [name in keyof HardState]: HardState[name] } = { ...freshHardState }
  let entries: ReturnType<typeof entryOf>[] = []
  while (!words.isAtEnd) {
    switch (words.oneOf('a part of the disk', ['term', 'vote', 'commit', 'log'])) {
      case 'term':
        state.term = words.term()
        break
      case 'vote':
        state.votedFor = words.node()
        break
      case 'commit':
        state.commit = words.index()
        break
      case 'log':
        entries = words.positions().map(entryOf)
        break
    }
  }
  return (cluster) => {
    for (const id of nodes) cluster.presetDisk(id, state, entries)
  }
}

const persist: Command = (words) => {
  const id = words.node()
  switch (words.oneOf('what the disk does', ['hold', 'release', 'complete', 'report', 'fail'])) {
    case 'hold':
      return (cluster) => {
        cluster.replica(id).disk.held = true
      }
    case 'release':
      return (cluster) => cluster.replica(id).releaseDisk()
    case 'complete': {
      const count = words.numberOr(1)
      const order = Array.from({ length: count }, (_, position) => position + 1)
      return (cluster) => cluster.replica(id).write(count, order)
    }
    case 'report': {
      const order: number[] = []
      while (!words.isAtEnd) order.push(words.number('the number of a write'))
      return (cluster) => cluster.replica(id).write(Math.max(...order), order)
    }
    case 'fail':
      return (cluster) => cluster.failWrite(id)
  }
}

const apply: Command = (words) => {
  const id = words.node()
  const holds = words.oneOf('hold or release', ['hold', 'release']) === 'hold'
  return (cluster) => {
    if (holds) cluster.replica(id).applyHeld = true
    else cluster.replica(id).releaseApply()
  }
}

/** `crash 2 keeping 1`: the oldest pending write reaches the disk, but its completion is never reported. */
const crash: Command = (words) => {
  const nodes = words.nodes()
  const synced = words.takes('keeping') ? words.number('a number of writes') : 0
  return (cluster) => {
    for (const id of nodes) cluster.crash(id, synced)
  }
}

const restart: Command = (words) => {
  const nodes = words.nodes()
  return (cluster) => {
    for (const id of nodes) cluster.restart(id)
  }
}

const pause: Command = (words) => {
  const nodes = words.nodes()
  return (cluster) => {
    for (const id of nodes) cluster.replica(id).paused = true
  }
}

/** `resume 1 ticks 10`: resumes a paused node, and optionally delivers the ticks that it missed. */
const resume: Command = (words) => {
  const id = words.node()
  const ticks = words.takes('ticks') ? words.number('ticks') : 0
  return (cluster) => {
    cluster.replica(id).paused = false
    if (ticks > 0) cluster.step(id, { kind: 'tick', ticks })
  }
}

/** `propose 1 p1`, `propose 1 p1 bytes 100`: the proposal's name is also its payload. */
const propose: Command = (words) => {
  const node = words.node()
  const name = words.word('a name for the proposal')
  const size = words.takes('bytes') ? words.number('a size') : name.length
  return (cluster) => {
    const id = cluster.request(name, node)
    cluster.step(node, { kind: 'propose', id, payload: bytes(name.padEnd(size, '.')) })
  }
}

/** `load 1 50 bytes 10`: makes 50 proposals whose outcomes the scenario ignores. */
const load: Command = (words) => {
  const node = words.node()
  const count = words.number('a number of proposals')
  const size = words.takes('bytes') ? words.number('a size') : 1
  return (cluster) => {
    for (let made = 1; made <= count; made += 1) {
      const id = cluster.request(`load ${cluster.requests.size}`, node)
      cluster.step(node, { kind: 'propose', id, payload: bytes('x'.repeat(size)) })
    }
  }
}

const read: Command = (words) => {
  const node = words.node()
  const name = words.word('a name for the read')
  return (cluster) => cluster.step(node, { kind: 'read', id: cluster.request(name, node) })
}

const transfer: Command = (words) => {
  const node = words.node()
  const to = words.takes('to') ? words.node() : null
  return (cluster) => cluster.step(node, { kind: 'transferLeadership', to })
}

/** `membership 1 c1 voters 1 2 3 learners 4 based on 5` */
const membership: Command = (words) => {
  const node = words.node()
  const name = words.word('a name for the change')
  words.expect('voters')
  const voters = words.nodesOrNone()
  const learners = words.takes('learners') ? words.nodesOrNone() : []
  const basedOn = words.takes('based') ? (words.expect('on'), words.index()) : null
  return (cluster) => {
    const id = cluster.request(name, node)
    cluster.step(node, { kind: 'changeMembership', id, basedOn, voters, learners })
  }
}

const snapshot: Command = (words) => {
  const nodes = words.nodes()
  words.expect('at')
  const index = words.index()
  return (cluster) => {
    for (const id of nodes) cluster.replica(id).saveSnapshot(index)
  }
}

const fetch: Command = (words) => {
  const id = words.node()
  switch (words.oneOf('what becomes of the fetch', ['hold', 'complete', 'fail'])) {
    case 'hold':
      return (cluster) => {
        cluster.replica(id).fetchHeld = true
      }
    case 'complete':
      return (cluster) => cluster.replica(id).completeFetch()
    case 'fail':
      return (cluster) => cluster.replica(id).failFetch()
  }
}

const distrust: Command = (words) => {
  const nodes = words.nodes()
  return (cluster) => {
    for (const id of nodes) cluster.step(id, { kind: 'distrustLeader' })
  }
}

/** `yields 2`: node 2 is unhealthy and lets the others campaign first. */
const yields: Command = (words) => {
  const nodes = words.nodes()
  return (cluster) => {
    for (const id of nodes) {
      const { timing } = cluster.replica(id).core.status()
      cluster.step(id, { kind: 'retime', timing: { ...timing, yields: true } })
    }
  }
}

/** `timing 1..3 rest 50 doubt 30`: sets the timing that a real node derives from its measurements. */
const timing: Command = (words) => {
  const nodes = words.nodes()
  words.expect('rest')
  const restTicks = words.number('ticks')
  words.expect('doubt')
  const doubtTicks = words.number('ticks')
  return (cluster) => {
    for (const id of nodes) {
      const { timing: before } = cluster.replica(id).core.status()
      cluster.step(id, { kind: 'retime', timing: { ...before, restTicks, doubtTicks } })
    }
  }
}

/**
 * `wanted 2 3`: a client asks these nodes for the leader. `present 1..3`: these nodes have had contact with every
 * voter.
 */
const tells =
  (kind: 'leaderWanted' | 'votersPresent'): Command =>
  (words) => {
    const nodes = words.nodes()
    return (cluster) => {
      for (const id of nodes) cluster.step(id, { kind })
    }
  }

const start: Command = () => (cluster) => cluster.start()

const expect: Command = (words) => {
  const fact = factOf(words)
  return (cluster) => {
    const { holds, found } = fact(cluster)
    if (!holds) throw new Error(`it is not so: ${found}`)
  }
}

/** `expect fails 2 "a committed entry is never overwritten"`: node 2 has stopped itself with this message. */
export const fails: Command = (words) => {
  const id = words.node()
  const sentence = words.quoted()
  return (cluster) => {
    const replica = cluster.replica(id)
    const { failure } = replica
    if (failure === null) throw new Error(`node ${id} has not stopped itself`)
    replica.failure = null
    if (!failure.includes(sentence)) throw new Error(`node ${id} stopped with: ${failure}`)
  }
}

/** `write 1 3`: makes three proposals and delivers all messages, to bring the logs to a known length. */
const write: Command = (words) => {
  const node = words.node()
  const count = words.numberOr(1)
  return (cluster) => {
    for (let made = 1; made <= count; made += 1) {
      const next = logIndex(cluster.replica(node).core.status().lastIndex + 1)
      const id = cluster.request(`write ${cluster.requests.size}`, node)
      cluster.step(node, { kind: 'propose', id, payload: bytes(`w${next}`) })
    }
    cluster.deliver()
  }
}

export const commands: ReadonlyMap<string, Command> = new Map([
  ['nodes', addsNodes('voters')],
  ['learners', addsNodes('learners')],
  ['joining', addsNodes('joining')],
  ['played', addsNodes('played')],
  ['limits', limits],
  ['disk', disk],
  ['start', start],
  ['persist', persist],
  ['apply', apply],
  ['crash', crash],
  ['restart', restart],
  ['pause', pause],
  ['resume', resume],
  ['propose', propose],
  ['load', load],
  ['write', write],
  ['read', read],
  ['transfer', transfer],
  ['membership', membership],
  ['snapshot', snapshot],
  ['fetch', fetch],
  ['distrust', distrust],
  ['yields', yields],
  ['timing', timing],
  ['wanted', tells('leaderWanted')],
  ['present', tells('votersPresent')],
  ['expect', expect],
])
