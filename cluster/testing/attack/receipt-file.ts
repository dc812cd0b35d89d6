/** A receipt file that an attacker can alter before it is verified. */
import { readFile, writeFile } from 'node:fs/promises'
import { parseProofFile } from '../../../src/core/audit/index.js'
import { toHex } from '../../../src/core/signing/index.js'
import type { Notice } from './notices.js'
import type { StolenKeys } from './stolen-keys.js'

export class ReceiptFile {
  readonly #file: string
  readonly #verify: (file: string) => Promise<Notice | undefined>

  constructor(file: string, verify: (file: string) => Promise<Notice | undefined>) {
    this.#file = file
    this.#verify = verify
  }

  /** Verifies the receipt against the genesis file alone. Returns undefined if it is valid. */
  verify(): Promise<Notice | undefined> {
    return this.#verify(this.#file)
  }

  /** Returns the size and root of the receipt's checkpoint. */
  async tree(): Promise<{ readonly size: number; readonly root: string }> {
    const proof = parseProofFile(Buffer.from((await this.#read()).proof))
    if (proof.kind === 'refused') throw new Error(proof.why)
    const { size, root } = proof.value.checkpoint
    return { size: Number(size), root: toHex(root) }
  }

  /** Replaces the signatures of the receipt's checkpoint. */
  async resign(keys: StolenKeys): Promise<void> {
    const receipt = await this.#read()
    const forged = { ...receipt, proof: keys.resigned(receipt.proof) }
    await writeFile(this.#file, JSON.stringify(forged))
  }

  async #read() {
    return JSON.parse(await readFile(this.#file, 'utf8')) as { readonly proof: string }
  }
}
