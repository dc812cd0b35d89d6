/** Many readers fetch a large configuration. No node may stall because of them, or take itself for unhealthy. */
import { existsSync } from 'node:fs'
import path from 'node:path'
import { connect, type CountersignClient } from '../../../../src/client/api/index.js'
import type { Json } from '../../../../src/core/signing/index.js'
import { People } from '../../harness/people.js'
import { TurnFile } from '../../harness/turn-file.js'
import type { ChaosCluster } from '../chaos-cluster.js'
import type { Nemesis } from '../nemesis.js'
import { codeOf } from '../outcome.js'
import { leadershipOf } from '../node-views.js'

const small = { prefix: '/prod/small/', count: 10_000, inChange: 200 } as const
const large = { prefix: '/prod/large/', count: 150, inChange: 10 } as const
const readers = 16
/** The shortest time after which followers give up on a silent leader. */
const turnMsMax = 300
const deadlineMs = 120_000

/** The file in which the running nodes record their event loop iterations. */
let turns: TurnFile | undefined

export const heavyReaders: Nemesis = {
  name: 'heavy-readers',
  nodesMin: 1,
  what: 'many readers fetch all of a large configuration, over gRPC and HTTP',
  prepare: (plan) => {
    if (!existsSync('/proc/thread-self/schedstat')) {
      return Promise.resolve('this system does not tell the processor time of a thread')
    }
    const opened = new TurnFile(path.join(plan.directory, 'turns.txt'))
    turns = opened
    Object.assign(plan.environment, opened.environment)
    plan.cleanUps.push(() => {
      opened.close()
      return Promise.resolve()
    })
    return Promise.resolve(undefined)
  },
  fill: async (chaos) => {
    const { nodes, ca, clusterId } = chaos.cluster.file
    const people = await People.read(chaos.directory, clusterId)
    const client = connect({ addresses: nodes.map((node) => node.client), ca, deadlineMs })
    try {
      for (const kind of [small, large]) {
        for (let first = 0; first < kind.count; first += kind.inChange) {
          const values = Array.from({ length: kind.inChange }, (_, at) => first + at).map(
            (n) => [`${kind.prefix}v${n}`, kind === small ? n : table(n)] as const,
          )
          const { changeId = '' } = await client.propose(people.proposeNew('alice', values))
          await approve(client, people, changeId)
        }
      }
    } finally {
      client.close()
    }
    chaos.journal.note('phase', `${small.count + large.count} values are stored`)
    turns?.take()
  },
  strike: async ({ chaos, random, number }) => {
    const { nodes } = chaos.cluster.file
    // Only a stalled leader causes an election, so it gets the first strike and every second one.
    const leader = await chaos.cluster.leader()
    const chosen = nodes.filter(({ id }) => (id === leader) === (number % 2 === 0))
    const node = random.pick(chosen.length > 0 ? chosen : nodes)
    const role = node.id === leader ? 'the leader' : 'a follower'
    const before = await leadershipOf(node.status)
    chaos.journal.note('fault', `${readers} readers of everything, at ${role}`, [node.id])
    await Promise.all(Array.from({ length: readers }, (_, n) => read(chaos, node, n)))
    // Wall time and timeouts also depend on the machine's other load, so they are reported but not checked.
    const { processorMs = 0, wallMs = 0 } = turns?.take() ?? {}
    const after = await leadershipOf(node.status)
    const elections = (after.term ?? 0) - (before.term ?? 0)
    const seen = `longest turn ${processorMs.toFixed(0)} ms of processor time, ${wallMs.toFixed(0)} ms in all`
    chaos.journal.note('heal', `all is read: ${seen}; ${elections} elections`, [node.id])
    if (processorMs >= turnMsMax) throw new Error(`A node stood still: ${seen}.`)
    if (after.handovers !== before.handovers) {
      throw new Error(`${node.id} took itself for unhealthy, or does not answer: ${seen}.`)
    }
  },
}

/** Returns a value of about 80 kB. */
function table(seed: number): Json {
  return Array.from({ length: 2000 }, (_, n) => ({
    host: `host-${seed}-${n}`,
    port: n,
    up: true,
  }))
}

async function approve(client: CountersignClient, people: People, changeId: string): Promise<void> {
  for (const person of ['bob', 'carol'] as const) {
    for (let isCounted = false; !isCounted;) {
      const { value } = await client.getChange(changeId, { asker: person })
      isCounted = await client.decide(people.approve(person, value)).then(
        () => true,
        (error: unknown) => {
          if (codeOf(error) === 'RISK_CHANGED') return false
          throw error
        },
      )
    }
  }
}

/** Reads once. `number` selects the kind of reader, and small or large values. */
async function read(
  chaos: ChaosCluster,
  node: { readonly client: string; readonly status: string },
  number: number,
): Promise<void> {
  const { prefix, count } = number % 2 === 0 ? small : large
  const kind = Math.floor(number / 2) % 4
  if (kind > 0) {
    const routes = [
      `/config${prefix}`,
      `/values?prefix=${prefix}&limit=200`,
      `/changes?prefix=${prefix}&limit=200`,
    ]
    const answer = await fetch(`http://${node.status}${routes[kind - 1] ?? ''}`)
    await answer.arrayBuffer()
    if (!answer.ok) throw new Error(`${answer.url} answers ${answer.status}.`)
    return
  }
  const client = connect({ addresses: [node.client], ca: chaos.cluster.file.ca, deadlineMs })
  try {
    const { length } = (await client.list(prefix, { local: true })).value
    if (length !== count) throw new Error(`${prefix} lists ${length} values.`)
  } finally {
    client.close()
  }
}
