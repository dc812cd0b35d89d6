/**
 * Simulated clients. Each makes one change after another, from the proposal through two approvals, and reads paths in
 * between. Messages are retried until their outcome is known. Some are repeated even then, and some are sent with a
 * corrupt signature.
 */
import {
  composeAction,
  composeDecision,
  composePropose,
  sign,
  type ProposedOp,
  type SignedMessage,
} from '../../../../src/client/api/index.js'
import { clockPath, type PathRevision } from '../../../../src/core/approval/index.js'
import type { ChangeView } from '../../../../src/domain/queries/views.js'
import type { CommandResult } from '../../../../src/core/state-machine/index.js'
import { messageDigest } from '../../../../src/core/signing/index.js'
import { OracleViolation } from '../oracles.js'
import { SeededRandom } from '../../../support/random.js'
import type { Schedule } from '../schedule.js'
import type { ClusterHistory, OpenWrite } from './cluster-history.js'
import { isDishonest } from './dishonest/genesis.js'
import type { ClusterOptions } from './options.js'
import { epochMs, type People, type PersonId } from './people.js'
import type { Requests } from './requests.js'

const dayMs = 24 * 60 * 60 * 1000
const validMs = 20 * dayMs
const shortLifeMsMin = 500
const shortLifeMsMax = 120_000
/** The longest that a client holds a message back, since the run itself is short. */
const heldBackMsMax = 4_000

export interface ClientContext {
  readonly options: ClusterOptions
  readonly schedule: Schedule
  readonly requests: Requests
  readonly history: ClusterHistory
  readonly people: People
  readonly clusterId: string
}

export class SimClient {
  isOver = false
  private readonly name: string
  private readonly context: ClientContext
  private readonly random: SeededRandom
  /** Draws message lifetimes. It is a separate stream, so that it does not shift the other draws. */
  private readonly lives: SeededRandom
  private readonly shortLifeChance: number
  private changes = 0
  /** How far log time is ahead, while this client corrects it. Messages expire by log time. */
  private logTimeLeadMs = 0

  constructor(name: string, context: ClientContext, random: SeededRandom, shortLifeChance = 0) {
    this.name = name
    this.context = context
    this.random = random
    this.lives = new SeededRandom(context.options.seed ^ (0x11fe + Number(name)))
    this.shortLifeChance = shortLifeChance
  }

  async work(): Promise<void> {
    const { options, requests } = this.context
    while (!this.isOver) {
      await requests.sleep(1 + this.random.between(0, 2 * options.thinkMs))
      if (this.random.chance(0.4)) await this.read(this.path())
      else await this.change(this.path())
    }
  }

  /** Resolves to true if this client learned that the change was activated. */
  async change(path: string): Promise<boolean> {
    const { history, schedule } = this.context
    const [author, first, second] = this.random.chance(0.5)
      ? (['alice', 'bob', 'carol'] as const)
      : (['carol', 'alice', 'bob'] as const)
    const modRevision = await this.revisionOf(path)
    if (modRevision === null) return false
    const value = this.nextValue()
    const changeId = this.changeId()
    const proposal = this.proposal(author, changeId, path, value, modRevision)
    const proposed = await this.submit(changeId, proposal)
    if (proposed?.kind !== 'accepted') return false
    if (this.random.chance(0.1)) return this.withdraw(author, changeId)
    if (this.random.chance(0.2)) await this.submitDecision(author, changeId, 'approve')
    const write = history.beginWrite({
      client: this.name,
      path,
      value,
      startMs: schedule.nowMs,
    })
    if (this.random.chance(0.3)) {
      // Both approve concurrently, so either approval may activate the change.
      const results = await Promise.all([
        this.submitDecision(first, changeId, 'approve'),
        this.submitDecision(second, changeId, 'approve'),
      ])
      return results.map((result) => this.heard(write, result)).includes(true)
    }
    if (this.heard(write, await this.submitDecision(first, changeId, 'approve'))) return true
    if (this.random.chance(0.1)) await this.submitDecision(first, changeId, 'revoke')
    return this.heard(write, await this.submitDecision(second, changeId, 'approve'))
  }

  /** Proposes the ops and has two other users approve them. Resolves to true if they were activated. */
  async agree(ops: readonly ProposedOp[], base: readonly PathRevision[]): Promise<boolean> {
    const changeId = this.changeId()
    const composed = composePropose({
      ...this.signatory('alice'),
      changeId,
      title: 'Change the nodes',
      ops,
      base,
    })
    const proposed = await this.submit(changeId, sign(composed, this.signer('alice')))
    if (proposed?.kind !== 'accepted') return false
    await this.submitDecision('bob', changeId, 'approve')
    const result = await this.submitDecision('carol', changeId, 'approve')
    return result?.kind === 'accepted' && result.activatedAt !== undefined
  }

  /**
   * Follows the runbook if log time is far ahead, as it is after a majority has booted with wrong clocks. Resolves to
   * true if the time was set back.
   */
  async correctLogTime(logTime: number): Promise<boolean> {
    const nowMs = Math.floor(epochMs + this.context.schedule.nowMs)
    if (logTime - nowMs < validMs / 2) return false
    const modRevision = await this.revisionOf(clockPath)
    if (modRevision === null) return false
    this.logTimeLeadMs = logTime - nowMs
    const isSetBack = await this.agree(
      [{ action: 'put', path: clockPath, value: nowMs }],
      [{ path: clockPath, modRevision }],
    )
    this.logTimeLeadMs = 0
    return isSetBack
  }

  async read(path: string): Promise<void> {
    const { requests, history, schedule } = this.context
    const startMs = schedule.nowMs
    const begunAt = history.begin(path)
    const consistency =
      this.context.options.mutant === 'reads are answered from the local state'
        ? 'local'
        : 'linearizable'
    const answer = await requests.call((node) => node.read(consistency, (reads) => reads.get(path)))
    if (answer === null) return
    const { value: entry, revision } = answer
    const value = entry?.content.kind === 'value' ? entry.content.value : null
    const index = entry?.modRevision ?? 0
    if (index > revision || (value !== null && typeof value !== 'number')) {
      throw new OracleViolation('an answer is not newer than its revision', { index, revision })
    }
    const endMs = schedule.nowMs
    history.answerRead({ client: this.name, path, begunAt, index, value, startMs, endMs })
  }

  private heard(write: OpenWrite, result: CommandResult | null): boolean {
    if (result?.kind !== 'accepted' || result.activatedAt === undefined) return false
    this.context.history.activated(write, result.activatedAt, this.context.schedule.nowMs)
    return true
  }

  private async withdraw(author: PersonId, changeId: string): Promise<boolean> {
    const change = await this.view(changeId, author)
    if (change === null) return false
    const composed = composeAction({ ...this.signatory(author), action: 'withdraw', change })
    await this.submit(changeId, sign(composed, this.signer(author)))
    return false
  }

  private async submitDecision(
    person: PersonId,
    changeId: string,
    decision: 'approve' | 'revoke',
  ): Promise<CommandResult | null> {
    const change = await this.view(changeId, person)
    // Honest users do not approve a revision by a dishonest one.
    if (change === null || isDishonest(change.author)) return null
    const composed = composeDecision({ ...this.signatory(person), decision, change })
    return this.submit(changeId, sign(composed, this.signer(person)))
  }

  private async submit(changeId: string, message: SignedMessage): Promise<CommandResult | null> {
    const { options, requests, history, schedule } = this.context
    const heldBackMs = this.heldBackMs(message)
    if (heldBackMs > 0) await requests.sleep(heldBackMs)
    if (this.random.chance(options.forgedChance)) {
      const forged = await requests.submit(spoilt(message))
      if (forged?.kind === 'accepted') {
        throw new OracleViolation('a spoilt signature is never accepted', { client: this.name })
      }
    }
    const { type, body } = message.envelope
    const step = history.beginStep({
      client: this.name,
      changeId,
      messageDigest: messageDigest(type, body),
      startMs: schedule.nowMs,
    })
    const result = await requests.submit(message)
    if (result?.kind === 'accepted') step.endMs = schedule.nowMs
    if (result !== null && this.random.chance(options.repeatChance)) {
      const again = await requests.submit(message)
      if (again !== null && !isSameAnswer(result, again)) {
        throw new OracleViolation('the same bytes have one result', { result, again })
      }
    }
    return result
  }

  private proposal(
    author: PersonId,
    changeId: string,
    path: string,
    value: number,
    modRevision: number,
  ): SignedMessage {
    const composed = composePropose({
      ...this.signatory(author),
      changeId,
      title: `Set ${path}`,
      ops: [{ action: 'put', path, value }],
      base: [{ path, modRevision }],
    })
    return sign(composed, this.signer(author))
  }

  private async view(changeId: string, asker: PersonId): Promise<ChangeView | null> {
    const { history, schedule } = this.context
    for (let attempt = 0; attempt < 8; attempt += 1) {
      const startMs = schedule.nowMs
      const answer = await this.context.requests.call((node) =>
        node.read('linearizable', (reads) => reads.change(changeId, asker)),
      )
      if (answer?.value !== undefined) {
        const { state } = answer.value
        const endMs = schedule.nowMs
        history.answerChange({ client: this.name, changeId, state, startMs, endMs })
        return answer.value
      }
      if (answer !== null) {
        throw new OracleViolation('an accepted change is there for every later read', { changeId })
      }
      await this.context.requests.sleep(this.random.between(20, 400))
    }
    return null
  }

  private async revisionOf(path: string): Promise<number | null> {
    const answer = await this.context.requests.call((node) =>
      node.read('local', (reads) => reads.get(path)?.modRevision ?? 0),
    )
    return answer?.value ?? null
  }

  private signatory(person: PersonId): {
    readonly clusterId: string
    readonly person: string
    readonly keyId: string
    readonly notAfter: number
  } {
    const { clusterId, schedule } = this.context
    // The lifetime varies, so that signing the same content again gives a different message.
    const longMs = this.logTimeLeadMs + validMs + this.random.int(0, 1e6)
    const notAfter = Math.floor(epochMs + schedule.nowMs + (this.shortLifeMs() ?? longMs))
    return { clusterId, person, keyId: this.signer(person).keyId, notAfter }
  }

  /** Returns a lifetime from 0.5 s to 2 min, log-uniform with a median near 8 s, or null for a long one. */
  private shortLifeMs(): number | null {
    if (this.isOver || !this.lives.chance(this.shortLifeChance)) return null
    return shortLifeMsMin * (shortLifeMsMax / shortLifeMsMin) ** this.lives.next()
  }

  /** Delays a short-lived message by a random time, which may exceed its lifetime. */
  private heldBackMs({ envelope }: SignedMessage): number {
    const { notAfter } = JSON.parse(Buffer.from(envelope.body).toString()) as { notAfter: number }
    const lifeMs = notAfter - epochMs - this.context.schedule.nowMs
    if (lifeMs > shortLifeMsMax) return 0
    return this.lives.between(0, Math.min(3 * lifeMs, heldBackMsMax))
  }

  private signer(person: PersonId) {
    const signer = this.context.people.signers.get(person)
    if (signer === undefined) throw new Error(`${person} has no key`)
    return signer
  }

  private path(): string {
    return `/prod/k${this.random.int(1, this.context.options.keys)}`
  }

  /** Values are unique within the run, so a read identifies the write that it saw. */
  private nextValue(): number {
    this.changes += 1
    return Number(this.name) * 100_000 + this.changes
  }

  private changeId(): string {
    const part = (): string => this.random.int(0, 0xffff_ffff).toString(16).padStart(8, '0')
    return part() + part() + part() + part()
  }
}

function spoilt(message: SignedMessage): SignedMessage {
  const signature = Uint8Array.from(message.envelope.signature)
  signature[0] = (signature[0] ?? 0) ^ 1
  return { ...message, envelope: { ...message.envelope, signature } }
}

function isSameAnswer(a: CommandResult, b: CommandResult): boolean {
  // A message refused before it reached the log has index 0, and a retry may get another result.
  if (a.kind !== 'accepted') return b.kind !== 'accepted' || a.index === 0
  return b.kind === 'accepted' && a.index === b.index
}
