/** A temporary cluster of real node processes, driven through the command line and the client library. */
import { mkdtemp, rm } from 'node:fs/promises'
import os from 'node:os'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import {
  composeDecision,
  composePropose,
  connect,
  currentCa,
  readCurrent,
  sign,
  type CountersignClient,
  type SignedMessage,
} from '../../../src/client/api/index.js'
import type { Json, Signer } from '../../../src/core/signing/index.js'
import { readKeyFile } from '../../../src/core/signing/key-file.js'
import { launch, type RunningCluster } from '../../../src/tasks/provisioning/launcher/index.js'
import { AddressPool } from './address-pool.js'
import { programPath, runProgram, withoutOwnClusters } from './program.js'

/** The output of a command with `--json`. */
export type Outcome =
  | { readonly ok: true; readonly result: Readonly<Record<string, unknown>> }
  | {
      readonly ok: false
      readonly error: {
        readonly code: string
        readonly message: string
        readonly details?: Readonly<Record<string, unknown>>
      }
    }

export interface ProcessClusterOptions {
  /** Called with each command, as a user would type it. */
  readonly typed?: (command: string) => void
  /** Default: 3. */
  readonly nodes?: number
  /** The `src/cli/main.js` of another build, which creates the cluster and runs its nodes. */
  readonly program?: string
  /** Returns the options for `init` that replace `--example`. It may write files into `folder`. */
  readonly initOptions?: (folder: string) => Promise<readonly string[]>
  /** Environment variables for every node. */
  readonly environment?: Readonly<Record<string, string>>
  /** The person whose key signs the reads of `client`. By default they are anonymous. */
  readonly readAs?: string | undefined
  /** The folder in which `init` lists the cluster, for `--cluster`. By default it is listed nowhere. */
  readonly configHome?: string
  /** Called after `init`, before the nodes first start. */
  readonly prepare?: (directory: string) => Promise<void>
}

/** The fields of a node's status that are compared between nodes. */
export interface NodeView {
  readonly id: string
  readonly role: string
  readonly appliedIndex: number
  readonly stateDigest: string
  readonly noise: number
}

/** This limit only ends a wait that hangs, so it is generous enough for a busy machine. */
const settleWithinMs = 90_000
const pollMs = 50

export class ProcessCluster {
  readonly directory: string
  readonly cluster: RunningCluster
  readonly client: CountersignClient
  readonly #typed: (command: string) => void

  private constructor(
    directory: string,
    cluster: RunningCluster,
    options: ProcessClusterOptions,
    reader: Signer | undefined,
  ) {
    const { readAs: person } = options
    this.directory = directory
    this.cluster = cluster
    this.#typed = options.typed ?? (() => undefined)
    this.client = connect({
      addresses: cluster.file.nodes.map((node) => node.client),
      // A test may replace the CA while the cluster runs.
      ca: currentCa(path.join(directory, 'ca.pem'), cluster.file.ca),
      ...(reader &&
        person !== undefined && {
          readAs: { clusterId: cluster.file.clusterId, person, signer: reader },
        }),
    })
  }

  /** Creates a cluster with `countersign init` and starts its nodes. */
  static async open(options: ProcessClusterOptions = {}): Promise<ProcessCluster> {
    const folder = await mkdtemp(path.join(os.tmpdir(), 'countersign-stage-'))
    const directory = path.join(folder, 'cluster')
    const { nodes = 3, environment = {}, program = programPath } = options
    const initOptions = (await options.initOptions?.(folder)) ?? ['--example']
    const places = await new AddressPool().nodeOptions(nodes)
    const made = await runProgram(['init', ...initOptions, '--dir', directory, ...places], {
      program,
      environment: { XDG_CONFIG_HOME: options.configHome ?? withoutOwnClusters.XDG_CONFIG_HOME },
    })
    if (made.code !== 0) throw new Error(`countersign init failed:\n${made.stderr}${made.stdout}`)
    await options.prepare?.(directory)
    const reader =
      options.readAs === undefined ? undefined : await signerIn(directory, options.readAs)
    return new ProcessCluster(
      directory,
      await launch({ directory, environment, program }),
      options,
      reader,
    )
  }

  async close(): Promise<void> {
    this.client.close()
    await this.cluster.stop()
    await rm(path.dirname(this.directory), { recursive: true, force: true })
  }

  /** Runs the command line as a process, and reports the command to the `typed` option. */
  async countersign(...words: readonly string[]): Promise<Outcome> {
    this.#typed(`countersign ${words.map(quoted).join(' ')}`)
    return countersignIn(this.directory, ...words)
  }

  /** The example keeps the keys of all people in one folder. */
  signerOf(person: string): Promise<Signer> {
    return signerIn(this.directory, person)
  }

  /** Has alice propose a change, and bob and carol approve it, through the client library. Returns its id. */
  async carry(title: string, set: Readonly<Record<string, Json>>): Promise<string> {
    const { clusterId } = this.cluster.file
    const alice = await this.signerOf('alice')
    const { base } = await readCurrent(this.client, Object.keys(set))
    const composed = composePropose({
      clusterId,
      person: 'alice',
      keyId: alice.keyId,
      title,
      base,
      ops: Object.entries(set).map(([name, value]) => ({ action: 'put', path: name, value })),
    })
    const { changeId } = composed.body
    await this.client.propose(sign(composed, alice))
    for (const person of ['bob', 'carol']) {
      const signer = await this.signerOf(person)
      const { value: change } = await this.client.getChange(changeId, { asker: person })
      const head = { clusterId, person, keyId: signer.keyId }
      await this.client.decide(
        sign(composeDecision({ ...head, decision: 'approve', change }), signer),
      )
    }
    return changeId
  }

  /** Returns the status of each running node. */
  async views(): Promise<readonly NodeView[]> {
    const running = this.cluster.file.nodes.filter(({ id }) => this.cluster.node(id).isRunning)
    return Promise.all(
      running.map(async ({ id, client: address }) => {
        const status = await this.client.status(address)
        const { role, appliedIndex, stateDigest, noise } = status
        return { id, role, appliedIndex, stateDigest, noise }
      }),
    )
  }

  /** Returns the leader's id, and waits for an election if needed. */
  async leader(): Promise<string> {
    const leaders = await this.until(
      'a leader',
      async () => {
        const views = await this.views().catch(() => [])
        return views.filter(({ role }) => role === 'leader')
      },
      (found) => found.length === 1,
    )
    return leaders[0]?.id ?? ''
  }

  /** Sends a decision to one node. Returns the code of the refusal, or the resulting state. */
  async answerOf(address: string, message: SignedMessage): Promise<string> {
    try {
      return await this.decideAt(address, message)
    } catch (error) {
      return error instanceof Error && 'code' in error ? String(error.code) : String(error)
    }
  }

  /** Like `answerOf`, but throws a refusal. */
  async decideAt(address: string, message: SignedMessage): Promise<string> {
    const client = connect({ addresses: [address], ca: this.cluster.file.ca })
    try {
      return (await client.decide(message)).state ?? 'ACCEPTED'
    } finally {
      client.close()
    }
  }

  /** Restarts one node so that it appends commands unchecked, and makes it the leader. Returns its id. */
  async cheatingLeader(): Promise<string> {
    const [cheat] = this.cluster.nodes
    if (cheat === undefined) throw new Error('There is no node.')
    await cheat.stop()
    cheat.start({ COUNTERSIGN_TEST_OPTIONS: '1', COUNTERSIGN_TEST_ADMIT_FORGED: 'true' })
    await cheat.ready()
    await this.settled()
    const handed = await this.countersign('transfer', '--to', cheat.id)
    if (!handed.ok) throw new Error(`${cheat.id} did not come to lead: ${handed.error.message}`)
    return cheat.id
  }

  async honestAgain(id: string): Promise<void> {
    const node = this.cluster.node(id)
    await node.stop()
    await this.leader()
    node.start()
    await node.ready()
  }

  /** Waits until all running nodes have applied the same index, and returns their views. */
  settled(): Promise<readonly NodeView[]> {
    return this.until(
      'all nodes to apply the same index',
      () => this.views(),
      (views) => new Set(views.map((view) => view.appliedIndex)).size === 1,
    )
  }

  async until<T>(
    what: string,
    ask: () => Promise<T>,
    good: (value: T) => boolean,
    withinMs = settleWithinMs,
  ): Promise<T> {
    const deadline = performance.now() + withinMs
    for (;;) {
      const value = await ask()
      if (good(value)) return value
      if (performance.now() > deadline) throw new Error(`Waited too long for ${what}.`)
      await delay(pollMs)
    }
  }
}

/** Runs the command line with this cluster folder. */
export async function countersignIn(
  directory: string,
  ...words: readonly string[]
): Promise<Outcome> {
  const run = await runProgram([...words, '--dir', directory, '--json', '--yes'])
  const line = run.stdout.trim().split('\n').at(-1) ?? ''
  try {
    return JSON.parse(line) as Outcome
  } catch {
    throw new Error(`countersign ${words.join(' ')} gave no JSON: ${run.stdout}${run.stderr}`)
  }
}

export function sameDigest(views: readonly NodeView[]): boolean {
  return new Set(views.map((view) => view.stateDigest)).size === 1
}

const signerIn = (directory: string, person: string): Promise<Signer> =>
  readKeyFile(path.join(directory, 'people', `${person}.key.pem`), {})

const quoted = (word: string) => (/^[\w./:=@-]+$/.test(word) ? word : JSON.stringify(word))
