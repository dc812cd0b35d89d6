/** Nodes reduced to their state and leaves, and real witnesses for them over HTTP. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { pino } from 'pino'
import type { Test } from 'tap'
import { createWitnessServer, WitnessService } from '../../../../src/daemons/witness/server.js'
import { listenOn } from '../../../../src/server/api/http/index.js'
import { makeCosignerKey } from '../../../../src/core/audit/index.js'
import type {
  Applied,
  AuditFacts,
  CertifiedCheckpoint,
  Command,
} from '../../../../src/core/state-machine/index.js'
import type { Clock, WitnessFacts } from '../../../../src/server/node/ports/index.js'
import type { WitnessedNode } from '../../../../src/server/node/certification/witness-client.js'
import {
  httpWitness,
  type WitnessLink,
} from '../../../../src/server/node/certification/witness-link.js'
import { Witnesses } from '../../../../src/server/node/certification/witnesses.js'
import { noteKeyTypes, verifierKey } from '../../../../src/core/signing/index.js'
import { WitnessState, type AuditLogStore } from '../../../../src/server/storage/index.js'
import { MemoryAuditLogDisk } from '../../../support/memory-stores.js'
import { exampleCosigner } from '../../../support/example-log.js'
import { monday, nodeAt, StateMachineHarness } from '../../../support/state-machine/harness.js'

const founders = [1, 2, 3].map((n) => nodeAt(`node-${n}`, 7100 + n))

/** A clock that advances only in `pass`. */
export class StepClock implements Clock {
  nowMs = 0
  #timers: { readonly at: number; readonly callback: () => void }[] = []

  monotonicMs = (): number => this.nowMs
  wallMs = (): number => monday + this.nowMs
  after = (ms: number, callback: () => void): (() => void) => {
    const timer = { at: this.nowMs + ms, callback }
    this.#timers.push(timer)
    return () => {
      this.#timers = this.#timers.filter((each) => each !== timer)
    }
  }

  pass(ms: number): void {
    this.nowMs += ms
    const due = this.#timers.filter(({ at }) => at <= this.nowMs)
    this.#timers = this.#timers.filter(({ at }) => at > this.nowMs)
    for (const { callback } of due) callback()
  }
}

/** The state and leaves of one node. */
export class ClusterImage implements WitnessedNode {
  readonly harness = new StateMachineHarness({ genesis: { featureLevel: 3, nodes: founders } })
  readonly leaves: AuditLogStore = new MemoryAuditLogDisk().open()
  isLeader = true
  catchUp: WitnessedNode['catchUp'] = () => Promise.resolve()
  nodesProof: WitnessedNode['nodesProof'] = () => Promise.resolve(new Uint8Array())

  static async create(): Promise<ClusterImage> {
    const image = new ClusterImage()
    await image.leaves.startAt({ size: 0, frontier: [] })
    await image.leaves.append(image.harness.machine.genesisLeaves())
    return image
  }

  audit = (): AuditFacts | null => this.harness.machine.audit()
  certified = (): CertifiedCheckpoint | null => this.audit()?.certified ?? null
  treeSize = (): number => this.audit()?.size ?? 0
  leads = (): boolean => this.isLeader

  async apply(command: Command): Promise<Applied> {
    const applied = this.harness.apply(command)
    await this.leaves.append(applied.leaves)
    return applied
  }

  /** Proposes this many changes, certifies the tree unless told not to, and returns the certified size. */
  async grow(changes: number, certified = true): Promise<number> {
    for (let i = 0; i < changes; i++) {
      await this.apply(this.harness.proposeCommand({ by: 'alice' }))
    }
    if (certified) await this.apply(this.harness.checkpointCommand())
    return this.audit()?.certified?.size ?? 0
  }

  /** Applies the log of `other` up to index `to`. */
  async follow(other: ClusterImage, to = other.harness.index): Promise<void> {
    for (const command of other.harness.log.slice(this.harness.index, to)) {
      if (command !== null) await this.apply(command)
    }
  }
}

export interface RealWitness {
  readonly link: WitnessLink
  /** `<old> -> <size>: <status>` of each request. */
  readonly answers: string[]
}

/** Starts a witness that knows the cluster's log by the keys in genesis. */
export async function realWitness(
  t: Test,
  of: Pick<ClusterImage, 'audit'>,
  seed = 1,
): Promise<RealWitness> {
  const data = await mkdtemp(path.join(tmpdir(), 'witness-'))
  await WitnessState.create(data)
  const state = await WitnessState.open(data)
  const cosigner = exampleCosigner(seed)
  const { origin = '', keys = [] } = of.audit() ?? {}
  const logs = keys.map(({ logKey }) => verifierKey(origin, noteKeyTypes.ed25519, logKey))
  const answers: string[] = []
  const service = new WitnessService({
    cosigner,
    logs: new Map([[origin, { origin, keys: logs }]]),
    state,
    wallMs: () => monday,
    onAnswer: ({ old, checkpoint }, { status }) =>
      answers.push(`${old} -> ${checkpoint.size}: ${status}`),
  })
  const server = createWitnessServer({
    service,
    prefix: '/w',
    onFailure: (error) => {
      t.error(error)
    },
  })
  const url = await listenOn(server, '127.0.0.1:0', 'logs')
  t.teardown(async () => {
    await server.close()
    await state.close()
    await rm(data, { recursive: true })
  })
  return { link: httpWitness(makeCosignerKey(cosigner.name, cosigner.signer), `${url}/w`), answers }
}

export interface LogLine {
  readonly level: string
  readonly msg: string
  readonly code?: string
}

/** Runs a node's witness clients under a manual clock. */
export class WitnessClients {
  readonly witnesses: Witnesses
  readonly clock: StepClock
  readonly lines: LogLine[] = []
  #underWay = 0

  constructor(
    t: Test,
    node: WitnessedNode,
    links: readonly WitnessLink[],
    clock = new StepClock(),
  ) {
    this.clock = clock
    const keep = {
      write: (line: string) => {
        this.lines.push(JSON.parse(line) as LogLine)
      },
    }
    this.witnesses = new Witnesses({
      links: links.map((link) => ({
        ...link,
        submit: (question, signal) => this.#counted(link.submit(question, signal)),
        latest: (origin, signal) => this.#counted(link.latest(origin, signal)),
        tellNodes: (...given) => this.#counted(link.tellNodes(...given)),
      })),
      node,
      clock,
      log: pino({ base: null, formatters: { level: (level) => ({ level }) } }, keep),
    })
    t.teardown(() => this.witnesses.stop())
    this.witnesses.start()
  }

  /** Advances time in short steps, and waits for all requests to be answered between them. */
  async pass(ms: number): Promise<void> {
    await this.settled()
    for (let passed = 0; passed < ms; passed += 200) {
      this.clock.pass(200)
      await this.settled()
    }
  }

  async settled(): Promise<void> {
    for (let quiet = 0; quiet < 5; quiet = this.#underWay === 0 ? quiet + 1 : 0) {
      await new Promise((resolve) => setImmediate(resolve))
    }
  }

  get facts(): WitnessFacts {
    const [facts] = this.witnesses.facts()
    if (facts === undefined) throw new Error('there is no witness')
    return facts
  }

  async #counted<Result>(answer: Promise<Result>): Promise<Result> {
    this.#underWay += 1
    try {
      return await answer
    } finally {
      this.#underWay -= 1
    }
  }
}
