/**
 * Clients that each stay with one node, to catch stale reads from a deposed leader. Ordinary clients would leave such a
 * node at once. A reader here reads from its node unless the node says that it is not the leader. A writer starts as
 * soon as its own node leads, because a value is only stale once it has been overwritten.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { connect, type CountersignClient } from '../../../src/client/api/index.js'
import { waitWhileOverloaded } from './back-pressure.js'
import type { ChaosCluster } from './chaos-cluster.js'
import { makeChange, readPath, type ChangeContext } from './change.js'
import type { Keys } from './keys.js'
import type { Recorder } from './recorder.js'
import type { SeededRandom } from './seeded-random.js'

/** A short deadline, so that a frozen node has a recent request to answer when it wakes up. */
const deadlineMs = 600
const statusDeadlineMs = 150
const restMs = { readers: 10, writers: 40 } as const
const freshMax = 3

type Role = string | undefined

export interface DirectClientsOptions {
  readonly chaos: ChaosCluster
  readonly people: ChangeContext['people']
  readonly keys: Keys
  readonly recorder: Recorder
  readonly random: SeededRandom
}

export class DirectClients {
  readonly #options: DirectClientsOptions
  readonly #stop = new AbortController()
  readonly #clients: readonly Promise<void>[]

  constructor(options: DirectClientsOptions) {
    this.#options = options
    this.#clients = options.chaos.cluster.file.nodes.flatMap(({ id, client }) => [
      this.#run('readers', `reader-at-${id}`, client),
      this.#run('writers', `writer-at-${id}`, client),
    ])
  }

  /** Rejects if a client hit an error that did not come from the cluster. */
  async stop(): Promise<void> {
    this.#stop.abort()
    await Promise.all(this.#clients)
  }

  async #run(kind: 'readers' | 'writers', name: string, address: string): Promise<void> {
    const { chaos, people, recorder } = this.#options
    const { ca } = chaos.cluster.file
    const random = this.#options.random.fork()
    let client: CountersignClient | undefined
    // Asking for the status redirects nobody. A TLS handshake for each such question would starve the nodes.
    let mayBeRedirected = false
    try {
      while (!this.#stop.signal.aborted) {
        client ??= connect({ addresses: [address], ca, deadlineMs })
        const role = await roleOf(client, address)
        const context = { name, client, people, recorder, random }
        if (role !== 'leader' && role !== undefined) {
          // A refusal may have redirected this client to the leader. Only a new client talks to this node again.
          if (mayBeRedirected) {
            client.close()
            client = undefined
          }
          mayBeRedirected = false
        } else if (kind === 'readers') {
          mayBeRedirected = true
          await readPath(context, this.#freshKey(random))
        } else if (role === 'leader') {
          mayBeRedirected = true
          await makeChange(context, this.#freshKey(random), recorder.newValue())
        }
        await delay(restMs[kind])
        await waitWhileOverloaded(this.#stop.signal)
      }
    } finally {
      client?.close()
    }
  }

  /** Picks one of the keys written last, because a stale read of such a key is certain to be detected. */
  #freshKey(random: SeededRandom): string {
    const { keys, recorder } = this.#options
    const last = recorder.acknowledged.slice(-freshMax)
    return last.length === 0 ? keys.pick(random) : keys.use(random.pick(last).path)
  }
}

/** Returns undefined if the node does not answer. Such a node may still consider itself the leader. */
async function roleOf(client: CountersignClient, address: string): Promise<Role> {
  const status = await client
    .status(address, { deadlineMs: statusDeadlineMs })
    .catch(() => undefined)
  return status?.role
}
