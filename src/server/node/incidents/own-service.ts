/** Signs the messages ("statements") of this node's analyser and detector, and gets them into the log. */
import { dirname, join } from 'node:path'
import type { Logger } from 'pino'
import { CountersignError } from '../../../base/errors.js'
import type { NodeId } from '../../../core/raft/index.js'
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
} from '../../../core/signing/index.js'
import type { Machine } from '../../../domain/queries/index.js'
import type { Command, CommandResult, MachineEvent } from '../../../core/state-machine/index.js'
import type { NodeConfig } from '../config/index.js'
import type { LeadershipTracker } from '../engine/leadership.js'
import { readKey } from '../membership/identity.js'
import type { Clock, NodePort, Peers, Statement } from '../ports/index.js'
import { statementBytesMax, statementsInWindowMax, statementWindowMs } from './limits.js'

/** Lifetime of a signed message. By then an uncommitted one has been signed again. */
const notAfterMs = 60 * 60 * 1000

interface OwnServiceOptions {
  readonly key: Signer
  readonly clusterId: string
  readonly machine: Pick<Machine, 'reads' | 'status'>
  readonly clock: Pick<Clock, 'wallMs'>
  readonly log: Pick<Logger, 'warn'>
}

/** What the parts of a node's detector share. */
export interface DetectorOptions extends OwnServiceOptions {
  readonly nodeId: string
  /** In `watch` mode, what would blame a change or a node is only logged, not signed. */
  readonly mode: 'act' | 'watch'
  readonly node: Pick<NodePort, 'onApplied'> & { pass(statement: Statement): void }
  /** How long the report of a node counts in this cluster. */
  readonly agreementMs: number
  readonly clock: Clock
  readonly log: Pick<Logger, 'info' | 'warn'>
}

type SignedCommand = Extract<Command, { kind: 'submit' }>

export class OwnService {
  readonly #options: OwnServiceOptions
  readonly #level: number
  #hasWarned = false

  constructor(options: OwnServiceOptions, level: number) {
    this.#options = options
    this.#level = level
  }

  /** Returns the person to whom the key is registered; null if it is not registered or the feature level is too low. */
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

  /** True if the key was registered after genesis and is not acknowledged yet. */
  isPending(): boolean {
    const { machine, key } = this.#options
    return machine.reads.get(`/sys/keys/${key.keyId}`)?.key?.state === 'pending'
  }

  /** Signs the message that `countersign key ack` sends for a person. */
  acknowledgement(person: string): SignedCommand {
    return this.sign('ack', person, { seen: { size: 0, root: sha256Hex() } })
  }

  sign(
    word: PayloadWord,
    person: string,
    fields: JsonObject,
    detached: readonly Uint8Array[] = [],
  ): SignedCommand {
    const { clusterId, key, clock, machine } = this.#options
    // Log time may be ahead of the clock, if the nodes' clocks were ahead earlier.
    const notAfter = Math.max(clock.wallMs(), machine.status().logTime) + notAfterMs
    const body = { v: 1, clusterId, person, keyId: key.keyId, notAfter, ...fields }
    return { kind: 'submit', envelope: signBody(payloadType(word), body, key), detached }
  }
}

/** Returns null if there is no key; the service is then off. Throws KEY_FILE. */
export function readServiceKey(
  config: Pick<NodeConfig, 'nodeKeyFile' | 'analyserKeyFile' | 'detectorKeyFile'>,
  service: 'analyser' | 'detector',
): Promise<Signer | null> {
  const usual = join(dirname(config.nodeKeyFile), `${service}.key.pem`)
  const file = config[`${service}KeyFile`]
  return readKey(file ?? usual, file === undefined)
}

/** Identifies the subject of a statement by a few string fields. */
type AnyTopic<Topic> = { readonly [Word in keyof Topic]: string }

interface PendingStatement<Topic> {
  readonly topic: Topic
  readonly atMs: number
  readonly digest: string
  readonly statement: Statement
}

/** Statements of this node's detector that are not in the log yet. They are resent as the same bytes. */
export class PendingStatements<Topic extends AnyTopic<Topic>> {
  readonly #options: DetectorOptions
  #pending: readonly PendingStatement<Topic>[] = []

  constructor(options: DetectorOptions) {
    this.#options = options
  }

  send(topic: Topic, statement: Statement): void {
    const { clock, node } = this.#options
    const { type, body } = statement.envelope
    const digest = messageDigest(type, body)
    this.#pending = [...this.#pending, { topic, digest, statement, atMs: clock.monotonicMs() }]
    node.pass(statement)
  }

  isWaiting(topic: Topic): boolean {
    return this.#pending.some((one) => isSame(one.topic, topic))
  }

  accepted(topic: Topic): void {
    this.#pending = this.#pending.filter((one) => !isSame(one.topic, topic))
  }

  /** Drops a refused statement and returns its topic; undefined if it was not this node's. */
  refused(event: Extract<MachineEvent, { kind: 'refused' }>): Topic | undefined {
    const found = this.#pending.find(({ digest }) => digest === event.messageDigest)
    if (found === undefined) return undefined
    this.#pending = this.#pending.filter((one) => one !== found)
    const facts: object = { ...found.topic, code: event.refusal.code }
    this.#options.log.info(facts, 'the report of this detector was refused')
    return found.topic
  }

  /** A statement is stale after the agreement window, and is no longer resent. */
  repeat(): void {
    const { clock, node, agreementMs } = this.#options
    const nowMs = clock.monotonicMs()
    this.#pending = this.#pending.filter(({ atMs }) => nowMs - atMs < agreementMs)
    for (const { statement } of this.#pending) node.pass(statement)
  }
}

function isSame<Topic extends AnyTopic<Topic>>(a: Topic, b: Topic): boolean {
  return (Object.keys(a) as (keyof Topic)[]).every((word) => a[word] === b[word])
}

interface StatementRelayOptions {
  readonly peers: Pick<Peers, 'sendFrame'>
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly log: Pick<Logger, 'debug'>
  readonly leadership: () => Pick<LeadershipTracker, 'leads' | 'leader'>
  readonly submit: (command: Command) => Promise<CommandResult>
}

/** Forwards detector statements to the leader, which accepts nothing else this way and limits size and rate. */
export class StatementRelay {
  readonly #options: StatementRelayOptions
  #window = { sinceMs: Number.NEGATIVE_INFINITY, taken: new Map<NodeId, number>() }
  /** Settles when all tallies so far are answered. */
  #tallies: Promise<void> = Promise.resolve()

  constructor(options: StatementRelayOptions) {
    this.#options = options
  }

  /** The statement may be lost. The caller resends it until it is applied. */
  pass(statement: Statement): void {
    const { leads, leader } = this.#options.leadership()
    if (leads) this.#submit(statement)
    else if (leader !== null) {
      this.#options.peers.sendFrame(leader, { ...statement, kind: 'statement' })
    }
  }

  received(from: NodeId, statement: Statement): void {
    // The sender will learn of the new leader and resend.
    if (!this.#options.leadership().leads) return
    const why = this.#refuse(from, statement)
    if (why === null) this.#submit(statement)
    else this.#options.log.debug({ peer: from, why }, 'ignored a statement from a peer')
  }

  #refuse(from: NodeId, { envelope, detached }: Statement): string | null {
    const word = payloadWord(envelope.type)
    // An `ack` only activates the key of a new detector.
    if (word !== 'detect' && word !== 'tally' && word !== 'ack')
      return 'it is not a detector report'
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

  /**
   * The nodes send their tallies at the same moment, and the check before the log sees only applied entries. So each
   * waits for the one before, and those that are late or over a limit take no entry.
   */
  #submit(statement: Statement): void {
    if (payloadWord(statement.envelope.type) !== 'tally') void this.#submitNow(statement)
    else this.#tallies = this.#tallies.then(() => this.#submitNow(statement))
  }

  #submitNow({ envelope, detached }: Statement): Promise<void> {
    const { submit, log } = this.#options
    return submit({ kind: 'submit', envelope, detached }).then(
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
