/** The people of the example cluster, and the messages that they sign. */
import path from 'node:path'
import type { nextRevisionOf } from '../../../src/client/api/index.js'
import {
  composeAction,
  composeDecision,
  composePropose,
  sign,
  type CountersignClient,
  type SignedMessage,
} from '../../../src/client/api/index.js'
import type { Json, Signer } from '../../../src/core/signing/index.js'
import { readKeyFile } from '../../../src/core/signing/key-file.js'
import { nextChangeId } from './change-ids.js'

const names = ['alice', 'bob', 'carol'] as const
export type PersonName = (typeof names)[number]

type ChangeView = Awaited<ReturnType<CountersignClient['getChange']>>['value']

export class People {
  readonly #clusterId: string
  readonly #signers: ReadonlyMap<PersonName, Signer>

  private constructor(clusterId: string, signers: ReadonlyMap<PersonName, Signer>) {
    this.#clusterId = clusterId
    this.#signers = signers
  }

  static async read(directory: string, clusterId: string): Promise<People> {
    const signers = await Promise.all(
      names.map(async (name) => {
        const file = path.join(directory, 'people', `${name}.key.pem`)
        return [name, await readKeyFile(file)] as const
      }),
    )
    return new People(clusterId, new Map(signers))
  }

  get names(): readonly PersonName[] {
    return names
  }

  /** Signs a proposal for a new change, or for the next revision of one (see `nextRevisionOf`). */
  propose(
    author: PersonName,
    put: { readonly path: string; readonly value: number; readonly modRevision: number },
    next: Partial<ReturnType<typeof nextRevisionOf>> = {},
  ): { readonly changeId: string; readonly message: SignedMessage } {
    const signer = this.#signerOf(author)
    const { path: target, value, modRevision } = put
    const composed = composePropose({
      changeId: nextChangeId(),
      clusterId: this.#clusterId,
      person: author,
      keyId: signer.keyId,
      ...next,
      title: `Set ${target}`,
      ops: [{ action: 'put', path: target, value }],
      base: [{ path: target, modRevision }],
    })
    return { changeId: composed.body.changeId, message: sign(composed, signer) }
  }

  /** Signs a proposal that writes paths which do not exist yet. */
  proposeNew(
    author: PersonName,
    values: readonly (readonly [path: string, value: Json])[],
  ): SignedMessage {
    const signer = this.#signerOf(author)
    const composed = composePropose({
      changeId: nextChangeId(),
      clusterId: this.#clusterId,
      person: author,
      keyId: signer.keyId,
      title: `Add ${values.length} values`,
      ops: values.map(([path, value]) => ({ action: 'put', path, value })),
      base: values.map(([path]) => ({ path, modRevision: 0 })),
    })
    return sign(composed, signer)
  }

  approve(approver: PersonName, change: ChangeView): SignedMessage {
    const signer = this.#signerOf(approver)
    const head = { clusterId: this.#clusterId, person: approver, keyId: signer.keyId }
    return sign(composeDecision({ ...head, decision: 'approve', change }), signer)
  }

  withdraw(author: PersonName, change: ChangeView): SignedMessage {
    const signer = this.#signerOf(author)
    const head = { clusterId: this.#clusterId, person: author, keyId: signer.keyId }
    return sign(composeAction({ ...head, action: 'withdraw', change }), signer)
  }

  #signerOf(name: PersonName): Signer {
    const signer = this.#signers.get(name)
    if (signer === undefined) throw new Error(`${name} has no key`)
    return signer
  }
}
