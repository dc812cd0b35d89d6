/**
 * A receipt shows a leaf with the current root of the state. Below feature level 16 that can be a restricted proposal,
 * with its values. The receipt then waits for a later leaf: the next event, or the leaf of a checkpoint, which the
 * leader has certified too for this purpose.
 *
 * The wait is limited, because services must still start when there is no leader.
 */
import { decodeBody, featureLevelMax } from '../../../core/approval/index.js'
import { decodeLeaf } from '../../../core/audit/index.js'
import { tryParseJson } from '../../../base/parse-json.js'
import { membersOf } from '../../../base/unknown-json.js'
import { envelopeInLeaf, type Machine } from '../../../domain/queries/index.js'
import type { AuditLogStore } from '../../storage/index.js'
import { receiptPollMs } from '../limits.js'
import type { Clock } from '../ports/index.js'

interface ExposedLeafParts {
  readonly machine: Pick<Machine, 'reads' | 'audit'>
  readonly auditLog: Pick<AuditLogStore, 'entry'>
  readonly clock: Pick<Clock, 'monotonicMs' | 'after'>
  /** Returns the size of the latest checkpoint that these receipts can use. */
  readonly coveredSize: () => number
}

export class ExposedLeaf {
  readonly #parts: ExposedLeafParts
  /** The leaf after which nothing came in time. Further receipts do not wait for it again. */
  #givenUp = -1

  constructor(parts: ExposedLeafParts) {
    this.#parts = parts
  }

  /** Resolves with true if the receipt shows a restricted proposal at `index`, and can now be made without it. */
  async waitForLater(receipt: Uint8Array, index: number, untilMs: number): Promise<boolean> {
    const { machine, clock, coveredSize } = this.#parts
    if (machine.audit()?.exposedLeaf === undefined || index === this.#givenUp) return false
    if (!(await this.#isRestrictedProposal(index)) || stateLeafOf(receipt) !== index) return false
    while (clock.monotonicMs() < untilMs) {
      await new Promise<void>((resolve) => clock.after(receiptPollMs, resolve))
      if (machine.audit()?.exposedLeaf !== index || coveredSize() > index + 1) return true
    }
    this.#givenUp = index
    return false
  }

  async #isRestrictedProposal(index: number): Promise<boolean> {
    const { machine, auditLog } = this.#parts
    const leaf = decodeLeaf((await auditLog.entry(index)) ?? new Uint8Array())
    const envelope = leaf.kind === 'ok' ? envelopeInLeaf(leaf.value) : null
    const decoded = envelope && decodeBody(envelope, featureLevelMax)
    if (decoded?.kind !== 'ok' || decoded.signed.word !== 'propose') return false
    const { sees } = machine.reads.filterFor(null)
    return decoded.signed.body.ops.some(({ path }) => !sees(path))
  }
}

function stateLeafOf(receipt: Uint8Array): unknown {
  const { state } = membersOf(tryParseJson(new TextDecoder().decode(receipt)))
  return membersOf(state)['index']
}
