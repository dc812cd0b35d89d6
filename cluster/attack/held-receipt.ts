/** A receipt in a file, and what an attacker can make of it before somebody verifies it. */
import { readFile, writeFile } from 'node:fs/promises'
import { parseProofFile } from '../../src/audit/index.js'
import { toHex } from '../../src/signing/index.js'
import type { Notice } from './notices.js'
import type { StolenKeys } from './stolen-keys.js'

export class HeldReceipt {
  readonly #file: string
  readonly #verify: (file: string) => Promise<Notice | undefined>

  constructor(file: string, verify: (file: string) => Promise<Notice | undefined>) {
    this.#file = file
    this.#verify = verify
  }

  /** By genesis alone; undefined when it is valid. */
  verified(): Promise<Notice | undefined> {
    return this.#verify(this.#file)
  }

  /** Of its checkpoint. */
  async tree(): Promise<{ readonly size: number; readonly root: string }> {
    const proof = parseProofFile(Buffer.from((await this.#read()).proof))
    if (proof.kind === 'refused') throw new Error(proof.why)
    const { size, root } = proof.value.checkpoint
    return { size: Number(size), root: toHex(root) }
  }

  /** Puts other signatures under its checkpoint. */
  async resign(keys: StolenKeys): Promise<void> {
    const receipt = await this.#read()
    const forged = { ...receipt, proof: keys.resigned(receipt.proof) }
    await writeFile(this.#file, JSON.stringify(forged))
  }

  async #read() {
    return JSON.parse(await readFile(this.#file, 'utf8')) as { readonly proof: string }
  }
}
