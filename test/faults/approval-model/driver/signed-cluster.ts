/** A cluster with real signatures and a certified log, so that a verifying reader can check its receipts. */
import type { Genesis } from '../../../../src/core/approval/index.js'
import { checkReceiptFile, decodeReceiptFile } from '../../../../src/core/audit/receipt/index.js'
import { CountersignError } from '../../../../src/base/errors.js'
import { signBody, type Envelope, type JsonObject } from '../../../../src/core/signing/index.js'
import type { Applied, Command } from '../../../../src/core/state-machine/index.js'
import { signerOf } from '../../../support/state-machine/harness.js'
import { ReceiptHarness } from '../../../support/state-machine/receipt-harness.js'
import type { Objections } from '../model/terms.js'
import { Cluster } from './cluster.js'
import { idOf } from './commands.js'

export class SignedCluster extends Cluster {
  readonly #harness: ReceiptHarness

  constructor(genesis: Genesis) {
    super(genesis, true)
    this.#harness = new ReceiptHarness({ genesis })
    this.#harness.majority = genesis.nodes.slice(0, 2).map(({ id }) => id)
    this.#follow()
    this.start = this.machine.reads.touched().mark
  }

  override apply(command: Command): Applied {
    const applied = this.#harness.apply({
      ...command,
      ...(command.kind === 'submit' && { envelope: this.#signed(command.envelope) }),
      ...(command.kind === 'tick' && { stamps: command.stamps.map((one) => this.#signed(one)) }),
    })
    this.#follow()
    return applied
  }

  override restore(by: readonly string[]): number {
    this.#harness.restore('gone', by)
    this.#follow()
    // The harness has added a checkpoint.
    return this.index - 1
  }

  /** The nodes are honest, so a reader must accept the receipt of each change that has taken effect. */
  async checkReceipt(change: number): Promise<Objections> {
    const harness = this.#harness
    this.apply(harness.checkpointCommand())
    try {
      const file = decodeReceiptFile(await harness.receiptBytes(idOf(change), 'certified', true))
      if (file.kind === 'refused') return [['honest receipt unreadable', file.why]]
      return checkReceiptFile(file.value, harness.trust)
        .findings.filter(({ verdict }) => verdict !== 'valid')
        .map(({ step, found }) => [`honest receipt refused at ${step}`, `#${change}: ${found}`])
    } catch (error) {
      if (!(error instanceof CountersignError)) throw error
      return [[`no receipt: ${error.code}`, `#${change}: ${error.message}`]]
    }
  }

  /** Only the first key of each member can sign here. */
  #signed({ type, body }: Envelope): Envelope {
    const fields = JSON.parse(Buffer.from(body).toString()) as JsonObject & {
      person?: string
      node: string
    }
    const signer = signerOf(fields.person ?? `${fields.node} node`)
    return signBody(type, { ...fields, clusterId: this.#harness.clusterId }, signer)
  }

  #follow(): void {
    this.machine = this.#harness.machine
    this.index = this.#harness.index
    this.#harness.now = this.machine.logTime
  }
}
