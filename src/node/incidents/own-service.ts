/** A service of the cluster that speaks with a key of this node: its analyser, its detector. */
import { dirname, join } from 'node:path'
import type { Logger } from 'pino'
import { CountersignError } from '../../base/errors.js'
import type { NodeId } from '../../raft/index.js'
import {
  messageDigest,
  payloadType,
  payloadWord,
  sha256Hex,
  signBody,
  type Json,
  type JsonObject,
  type PayloadWord,
  type Signer,
} from '../../signing/index.js'
import type { Command, CommandResult, Machine } from '../../state-machine/index.js'
import type { NodeConfig } from '../config/index.js'
import type { LeadershipTracker } from '../engine/leadership.js'
import { readKey } from '../membership/identity.js'
import type { Clock, Peers, Statement } from '../ports/index.js'
import { statementBytesMax, statementsInWindowMax, statementWindowMs } from './limits.js'

/** By then what was not committed is signed again. */
const notAfterMs = 60 * 60 * 1000

interface OwnServiceOptions {
  readonly key: Signer
  readonly clusterId: string
  readonly machine: Pick<Machine, 'reads' | 'status'>
  readonly clock: Pick<Clock, 'wallMs'>
  readonly log: Pick<Logger, 'warn'>
}

type SignedCommand = Extract<Command, { kind: 'submit' }>

export class OwnService {
  readonly #options: OwnServiceOptions
  /** The feature level that knows what it says. */
  readonly #level: number
  #hasWarned = false

  constructor(options: OwnServiceOptions, level: number) {
    this.#options = options
    this.#level = level
  }

  /** Whom the cluster knows by the key; null while it knows nobody, or not yet what is said. */
  person(): string | null {
    const { machine, key, log } = this.#options
    if (machine.status().featureLevel < this.#level) return null
    const content = machine.reads.get(`/sys/keys/${key.keyId}`)?.content
    const document = content?.kind === 'value' ? (content.value as { person?: Json }) : {}
    if (typeof document.person === 'string') return document.person
    if (!this.#hasWarned) {
      log.warn(
        { keyId: key.keyId },
        'the analyser or detector key of this node is not registered; add it with `countersign person add`',
      )
    }
    this.#hasWarned = true
    return null
  }

  /** The key was registered after genesis, and has said nothing yet. */
  isPending(): boolean {
    const { machine, key } = this.#options
    return machine.reads.get(`/sys/keys/${key.keyId}`)?.key?.state === 'pending'
  }

  /** What `countersign key ack` says for a person. */
  acknowledgement(person: string): SignedCommand {
    return this.sign('ack', person, { seen: { size: 0, root: sha256Hex() } })
  }

  sign(
    word: PayloadWord,
    person: string,
    says: JsonObject,
    detached: readonly Uint8Array[] = [],
  ): SignedCommand {
    const { clusterId, key, clock, machine } = this.#options
    // Clocks of nodes may have been ahead before, and log time still is.
    const notAfter = Math.max(clock.wallMs(), machine.status().logTime) + notAfterMs
    const body = { v: 1, clusterId, person, keyId: key.keyId, notAfter, ...says }
    return { kind: 'submit', envelope: signBody(payloadType(word), body, key), detached }
  }
}

/** Null: this node makes no risk reports, or watches no signal. Throws KEY_FILE. */
export function readServiceKey(
  config: Pick<NodeConfig, 'nodeKeyFile' | 'analyserKeyFile' | 'detectorKeyFile'>,
  service: 'analyser' | 'detector',
): Promise<Signer | null> {
  const usual = join(dirname(config.nodeKeyFile), `${service}.key.pem`)
  const file = config[`${service}KeyFile`]
  return readKey(file ?? usual, file === undefined)
}

/** What a statement is about, in few words. */
type AnyTopic<Topic> = { readonly [Word in keyof Topic]: string }

interface Unheard<Topic> {
  readonly topic: Topic
  readonly atMs: number
  readonly digest: string
  readonly statement: Statement
}

interface UnheardStatementsOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly pass: (statement: Statement) => void
  /** Then what it says is out of date. */
  readonly patienceMs: number
}

/** What this node's detector has said and is not in the log yet: it is said again, as the same bytes. */
export class UnheardStatements<Topic extends AnyTopic<Topic>> {
  readonly #options: UnheardStatementsOptions
  #unheard: readonly Unheard<Topic>[] = []

  constructor(options: UnheardStatementsOptions) {
    this.#options = options
  }

  say(topic: Topic, statement: Statement): void {
    const { clock, pass } = this.#options
    const { type, body } = statement.envelope
    const digest = messageDigest(type, body)
    this.#unheard = [...this.#unheard, { topic, digest, statement, atMs: clock.monotonicMs() }]
    pass(statement)
  }

  isWaiting(topic: Topic): boolean {
    return this.#unheard.some((one) => isSame(one.topic, topic))
  }

  accepted(topic: Topic): void {
    this.#unheard = this.#unheard.filter((one) => !isSame(one.topic, topic))
  }

  /** What it was about; undefined: it was not this node's. */
  refused(digest: string): Topic | undefined {
    const found = this.#unheard.find((one) => one.digest === digest)
    this.#unheard = this.#unheard.filter((one) => one !== found)
    return found?.topic
  }

  repeat(): void {
    const { clock, pass, patienceMs } = this.#options
    const nowMs = clock.monotonicMs()
    this.#unheard = this.#unheard.filter(({ atMs }) => nowMs - atMs < patienceMs)
    for (const { statement } of this.#unheard) pass(statement)
  }
}

function isSame<Topic extends AnyTopic<Topic>>(a: Topic, b: Topic): boolean {
  return (Object.keys(a) as (keyof Topic)[]).every((word) => a[word] === b[word])
}

interface StatementRelayOptions {
  readonly peers: Pick<Peers, 'sendStatement'>
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly log: Pick<Logger, 'debug'>
  readonly leadership: () => Pick<LeadershipTracker, 'leads' | 'leader'>
  readonly submit: (command: Command) => Promise<CommandResult>
}

/**
 * The way of a detector's word into the log. Each node has one, and one node leads: the others hand it what
 * theirs has signed. The leader takes nothing else there, and not much of it.
 */
export class StatementRelay {
  readonly #options: StatementRelayOptions
  #window = { sinceMs: Number.NEGATIVE_INFINITY, taken: new Map<NodeId, number>() }

  constructor(options: StatementRelayOptions) {
    this.#options = options
  }

  /** It may get lost: the sender looks for it in the state, and repeats it. */
  pass(statement: Statement): void {
    const { leads, leader } = this.#options.leadership()
    if (leads) this.#submit(statement)
    else if (leader !== null) this.#options.peers.sendStatement(leader, statement)
  }

  received(from: NodeId, statement: Statement): void {
    // The sender will hear who leads, as this node has.
    if (!this.#options.leadership().leads) return
    const why = this.#refuse(from, statement)
    if (why === null) this.#submit(statement)
    else this.#options.log.debug({ peer: from, why }, 'ignored a statement from a peer')
  }

  #refuse(from: NodeId, { envelope, detached }: Statement): string | null {
    const word = payloadWord(envelope.type)
    // An `ack` makes the key of a new detector count; it says nothing about anybody else.
    if (word !== 'detect' && word !== 'ack') return 'it is not a detector report'
    const bytes = detached.reduce((sum, part) => sum + part.length, envelope.body.length)
    if (bytes > statementBytesMax) return `it is too large (${bytes} bytes)`
    const nowMs = this.#options.clock.monotonicMs()
    if (nowMs - this.#window.sinceMs >= statementWindowMs) {
      this.#window = { sinceMs: nowMs, taken: new Map() }
    }
    const taken = (this.#window.taken.get(from) ?? 0) + 1
    this.#window.taken.set(from, taken)
    return taken > statementsInWindowMax ? 'the peer sends too many' : null
  }

  #submit({ envelope, detached }: Statement): void {
    const { submit, log } = this.#options
    submit({ kind: 'submit', envelope, detached }).then(
      (result) => {
        const code = result.kind === 'refused' ? result.refusal.code : undefined
        log.debug({ type: envelope.type, ...(code && { code }) }, 'detector report submitted')
      },
      (thrown: unknown) => {
        log.debug(
          { code: CountersignError.from(thrown).code },
          'could not submit a detector report',
        )
      },
    )
  }
}
