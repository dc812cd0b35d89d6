/**
 * A user who builds messages field by field. It avoids the client library, which refuses much of what a dishonest user
 * would send and does not draw its salts from the seed.
 */
import type { ChangeState } from '../../../../../src/core/approval/index.js'
import { CountersignError } from '../../../../../src/base/errors.js'
import type { SignedMessage } from '../../../../../src/client/api/index.js'
import { kindOfPaths } from '../../../../../src/client/api/current-entries.js'
import type { ConfigReads } from '../../../../../src/server/node/ports/index.js'
import {
  encodeCanonical,
  encodeDetached,
  messageDigest,
  pae,
  payloadType,
  sha256Hex,
  type Json,
  type JsonObject,
  type PayloadWord,
} from '../../../../../src/core/signing/index.js'
import type { ChangeView } from '../../../../../src/domain/queries/views.js'
import type { CommandResult } from '../../../../../src/core/state-machine/index.js'
import type { SeededRandom } from '../../../../support/random.js'
import { epochMs, realSigner } from '../people.js'
import type { ClientContext } from '../sim-client.js'

const lifeMs = 20 * 24 * 60 * 60 * 1000
const triesMax = 6

/** The values that a new change writes, by path. */
export type Values = Readonly<Record<string, Json>>

export interface Draft {
  readonly word: PayloadWord
  readonly fields: JsonObject
  /** Texts to send as detached parts, keyed by the field that holds their digest. */
  readonly parts?: Readonly<Record<string, string>>
}

export const genesisHead = { size: 0, root: sha256Hex() }

export class Actor {
  readonly id: string
  readonly random: SeededRandom
  private readonly context: ClientContext
  /** One counter serves all changes, since `seq` only has to increase. */
  private seq = 0

  constructor(id: string, context: ClientContext, random: SeededRandom) {
    this.id = id
    this.context = context
    this.random = random
  }

  hex16(): string {
    const part = (): string => this.random.int(0, 0xffff_ffff).toString(16).padStart(8, '0')
    return part() + part() + part() + part()
  }

  /** Returns null if no node answered. */
  async read<T>(ask: (reads: ConfigReads) => T): Promise<T | null> {
    const { requests } = this.context
    for (let tries = 0; tries < triesMax; tries += 1) {
      const answer = await requests.call((node) => node.read('linearizable', ask))
      if (answer !== null) return answer.value
      await requests.sleep(this.random.between(10, 300))
    }
    return null
  }

  async view(changeId: string): Promise<ChangeView | null> {
    return (await this.read((reads) => reads.change(changeId, this.id))) ?? null
  }

  async changesOf(author: string, states: readonly ChangeState[]): Promise<readonly string[]> {
    const found = await this.read((reads) => reads.changes({ author, states, limit: 100 }))
    return found?.map(({ changeId }) => changeId) ?? []
  }

  /** Drafts a new change based on the current state. `fields` override the defaults. */
  async proposal(values: Values, fields: JsonObject = {}): Promise<Draft> {
    const paths = Object.keys(values).sort()
    const revisions = await this.read((reads) => paths.map((path) => reads.get(path)?.modRevision))
    return {
      word: 'propose',
      fields: {
        changeId: this.hex16(),
        revision: 1,
        kind: kindOfPaths(paths),
        title: 'Tidy up',
        ops: paths.map((path) => ({ action: 'put', path, value: values[path] ?? null })),
        base: paths.map((path, at) => ({ path, modRevision: revisions?.[at] ?? 0 })),
        ...fields,
      },
    }
  }

  decision(word: 'approve' | 'reject' | 'revoke' | 'ratify', change: ChangeView): Draft {
    const { rulesDigest, riskDigest } = change
    const fields = { decision: word, rulesDigest, riskDigest, seen: genesisHead }
    const draft = { word, fields: { ...this.about(change), ...fields } }
    return word === 'reject' ? { ...draft, parts: { commentDigest: 'No.' } } : draft
  }

  action(word: 'withdraw' | 'activate' | 'rollback', change: ChangeView): Draft {
    return { word, fields: this.about(change) }
  }

  stage(action: 'pause' | 'resume', change: ChangeView): Draft {
    const { revision: _revision, ...about } = this.about(change)
    return { word: 'stage', fields: { ...about, action } }
  }

  /** Always signs with this user's own key, even if `fields` name another sender. */
  signed({ word, fields, parts = {} }: Draft): SignedMessage {
    const { clusterId, schedule, people } = this.context
    const signer = people.signers.get(this.id)
    if (signer === undefined) throw new Error(`${this.id} has no key`)
    const detached = Object.entries(parts).map(
      ([field, text]) => [field, encodeDetached(text, this.hex16())] as const,
    )
    const person = typeof fields['person'] === 'string' ? fields['person'] : this.id
    const { keyId } = realSigner(person)
    const notAfter = Math.floor(epochMs + schedule.nowMs + lifeMs + this.random.int(0, 1e6))
    const body = encodeCanonical({
      v: 1,
      clusterId,
      person,
      keyId,
      notAfter,
      ...fields,
      ...Object.fromEntries(detached.map(([field, { digest }]) => [field, digest])),
    })
    const type = payloadType(word)
    return {
      envelope: { type, body, keyId, signature: signer.sign(pae(type, body)) },
      detached: detached.map(([, { bytes }]) => bytes),
    }
  }

  /** Returns null if the outcome is unknown or the key is rate limited. */
  async send(draft: Draft): Promise<CommandResult | null> {
    const { history, schedule } = this.context
    const message = this.signed(draft)
    const { changeId } = draft.fields
    // The message may affect a change that the clients observe, so their history must include it.
    const step =
      typeof changeId === 'string' && history.hasChange(changeId)
        ? history.beginStep({
            client: this.id,
            changeId,
            startMs: schedule.nowMs,
            messageDigest: messageDigest(message.envelope.type, message.envelope.body),
          })
        : null
    const result = await this.deliver(message)
    if (step !== null && result?.kind === 'accepted') step.endMs = schedule.nowMs
    return result
  }

  async deliver({ envelope, detached }: SignedMessage): Promise<CommandResult | null> {
    const { requests } = this.context
    for (let tries = 0; tries < triesMax; tries += 1) {
      const result = await requests.call((node) =>
        node.submit({ kind: 'submit', envelope, detached }).catch(limited),
      )
      if (result !== null) return result === 'limited' ? null : result
      await requests.sleep(this.random.between(10, 300))
    }
    return null
  }

  private about({ changeId, revision, contentDigest }: ChangeView) {
    this.seq += 1
    return { changeId, revision, contentDigest, seq: this.seq }
  }
}

function limited(thrown: unknown): 'limited' {
  if (thrown instanceof CountersignError && thrown.code === 'RATE_LIMITED') return 'limited'
  throw thrown
}
