/** The invitations that this node was told of, and their withdrawals. They stay on its disk until they expire. */
import { failure } from '../../../base/failures.js'
import {
  invitationIdOf,
  invitationLimits as limits,
  openRecord,
  type InvitationRecord,
} from '../../../client/api/invitations/index.js'

export interface RegisterOptions {
  readonly wallMs: () => number
  readonly saved: readonly unknown[]
  readonly save: (records: readonly InvitationRecord[]) => Promise<void>
}

export class InvitationRegister {
  readonly #options: RegisterOptions
  /** By invitation id. */
  readonly #records = new Map<string, InvitationRecord>()
  #lastAdd: Promise<unknown> = Promise.resolve()

  constructor(options: RegisterOptions) {
    this.#options = options
    for (const json of options.saved) {
      try {
        const record = openRecord(json)
        this.#records.set(invitationIdOf(record.terms), record)
      } catch {
        // A damaged record must not stop the node. The other nodes repeat their withdrawals.
      }
    }
  }

  current(): ReadonlyMap<string, InvitationRecord> {
    const nowMs = this.#options.wallMs()
    for (const [id, { terms }] of this.#records)
      if (terms.notAfter <= nowMs) this.#records.delete(id)
    return this.#records
  }

  isWithdrawn(invitationId: string): boolean {
    return this.#records.get(invitationId)?.withdrawal !== undefined
  }

  /** Resolves once the verified record is on the disk. Only a withdrawal replaces a record. Throws QUOTA_EXCEEDED. */
  add(record: InvitationRecord): Promise<void> {
    const added = this.#lastAdd.then(() => this.#add(record))
    this.#lastAdd = added.catch(() => undefined)
    return added
  }

  async #add(record: InvitationRecord): Promise<void> {
    const id = invitationIdOf(record.terms)
    const records = this.current()
    if (record.withdrawal === undefined ? records.has(id) : this.isWithdrawn(id)) return
    const quota = quotaOf(record)
    const count = [...records.values()].filter((one) => quotaOf(one) === quota).length
    if (count >= limits.recordsPerKeyMax) {
      const message = `This node already keeps ${count} ${quota}.`
      throw failure('QUOTA_EXCEEDED', message, 'Ask another member, or wait until one has expired.')
    }
    await this.#options.save([...new Map(records).set(id, record).values()])
    this.#records.set(id, record)
  }
}

/** Withdrawals have their own quota, so that no number of invitations can prevent one. */
function quotaOf({ terms, withdrawal }: InvitationRecord): string {
  return withdrawal === undefined
    ? `invitations by the key ${terms.keyId}`
    : `withdrawals by the key ${withdrawal.keyId}`
}
