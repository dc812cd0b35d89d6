/** Signs and sends any message as any person of a test cluster. Refusals are thrown. */
import {
  composeAction,
  composeDecision,
  composePropose,
  composeStage,
  readCurrent,
  sign,
  type ProposeInput,
  type SignedMessage,
} from '../../../src/client/api/index.js'
import {
  encodeCanonical,
  encodeDetached,
  pae,
  payloadType,
  sha256Hex,
  type Json,
  type JsonObject,
  type Signer,
} from '../../../src/core/signing/index.js'
import type { ProcessCluster } from '../harness/process-cluster.js'

/** Values by path. */
export type Values = Readonly<Record<string, Json>>

type Decision = 'approve' | 'reject' | 'revoke' | 'ratify'
export type MessageKind = Decision | 'withdraw' | 'activate' | 'rollback' | 'pause' | 'resume'

export interface SendOptions {
  /** Signs in place of the person's own key. */
  readonly signer?: Signer
  readonly comment?: string
}

export class Actors {
  readonly #harness: ProcessCluster

  constructor(harness: ProcessCluster) {
    this.#harness = harness
  }

  get clusterId(): string {
    return this.#harness.cluster.file.clusterId
  }

  /** Composes and signs a proposal based on the current values. `more` overrides its fields. */
  async proposal(author: string, values: Values, more: Partial<ProposeInput> = {}) {
    const signer = await this.#harness.signerOf(author)
    const { base } = await readCurrent(this.#harness.client, Object.keys(values))
    const composed = composePropose({
      clusterId: this.clusterId,
      person: author,
      keyId: signer.keyId,
      title: 'Tidy up',
      base,
      ops: Object.entries(values).map(([path, value]) => ({ action: 'put', path, value })),
      ...(author === 'agent' && { sponsor: 'alice', provenance }),
      ...more,
    })
    return { ...composed.body, contentDigest: composed.digest, message: sign(composed, signer) }
  }

  /** Proposes a change and returns its id. */
  async propose(author: string, values: Values, more: Partial<ProposeInput> = {}): Promise<string> {
    const { changeId, message } = await this.proposal(author, values, more)
    await this.#harness.client.propose(message)
    return changeId
  }

  async revise(author: string, changeId: string, values: Values): Promise<void> {
    const { revision, contentDigest: previousDigest } = await this.change(changeId)
    await this.propose(author, values, { changeId, revision: revision + 1, previousDigest })
  }

  /** Has alice propose a change, and bob and carol approve it. Returns its id. */
  async activate(values: Values, more: Partial<ProposeInput> = {}): Promise<string> {
    const changeId = await this.propose('alice', values, more)
    await this.approve(changeId, 'bob', 'carol')
    return changeId
  }

  async approve(changeId: string, ...people: readonly string[]): Promise<void> {
    for (const person of people) await this.send(person, 'approve', changeId)
  }

  async send(
    person: string,
    kind: MessageKind,
    changeId: string,
    options: SendOptions = {},
  ): Promise<void> {
    const { client } = this.#harness
    const { signer = await this.#harness.signerOf(person), comment = 'As agreed.' } = options
    const { value: change } = await client.getChange(changeId, { asker: person })
    const about = { clusterId: this.clusterId, person, keyId: signer.keyId, change, comment }
    if (kind === 'pause' || kind === 'resume') {
      await client.stage(sign(composeStage({ ...about, action: kind }), signer))
    } else if (kind === 'withdraw' || kind === 'activate' || kind === 'rollback') {
      await client[kind](sign(composeAction({ ...about, action: kind }), signer))
    } else {
      await client.decide(sign(composeDecision({ ...about, decision: kind }), signer))
    }
  }

  /**
   * Composes a risk report or a detection by hand. Only nodes send these, so the client library cannot compose them.
   */
  report(kind: 'risk' | 'detect', signer: Signer, fields: JsonObject): SignedMessage {
    const { keyId } = signer
    const part = encodeDetached({ findings: [] }, keyId.slice(0, 32))
    const body = encodeCanonical({
      v: 1,
      clusterId: this.clusterId,
      keyId,
      notAfter: Date.now() + 3_600_000,
      ...fields,
      [kind === 'risk' ? 'reportDigest' : 'evidenceDigest']: part.digest,
    })
    const type = payloadType(kind)
    const signature = signer.sign(pae(type, body))
    return { envelope: { type, body, keyId, signature }, detached: [part.bytes] }
  }

  async change(changeId: string) {
    return (await this.#harness.client.getChange(changeId)).value
  }

  async is(changeId: string, state: string): Promise<boolean> {
    return (await this.change(changeId)).state === state
  }

  async valueAt(path: string): Promise<Json | undefined> {
    const entry = (await readCurrent(this.#harness.client, [path])).entries.get(path)
    return entry?.content.kind === 'value' ? entry.content.value : undefined
  }

  /** Returns the values that revoke the keys of these people. */
  async revocationOf(...people: readonly string[]): Promise<Values> {
    const values: Record<string, Json> = {}
    for (const person of people) {
      const path = `/sys/keys/${(await this.#harness.signerOf(person)).keyId}`
      values[path] = { ...((await this.valueAt(path)) as JsonObject), status: 'revoked' }
    }
    return values
  }
}

const provenance = { model: 'any', promptDigest: sha256Hex(), tool: 'attack' }
