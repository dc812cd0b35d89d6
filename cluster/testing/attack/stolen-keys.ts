/** The keys with which nodes sign their audit log, as stolen from their disks. */
import path from 'node:path'
import {
  appendLeaf,
  cosign,
  emptyFrontier,
  leafHash,
  parseProofFile,
  renderCheckpoint,
  renderProofFile,
  computeRoot,
  type Cosigner,
} from '../../../src/core/audit/index.js'
import { renderNote, signNote, type Note, type Signer } from '../../../src/core/signing/index.js'
import { readKeyFile } from '../../../src/core/signing/key-file.js'

export class StolenKeys {
  readonly #origin: string
  /** One log key is enough, because any node may be the leader. */
  readonly #log: Signer
  readonly #cosigners: readonly Cosigner[]

  private constructor(origin: string, log: Signer, cosigners: readonly Cosigner[]) {
    this.#origin = origin
    this.#log = log
    this.#cosigners = cosigners
  }

  /** Reads the keys of these nodes from a cluster folder. */
  static async read(
    directory: string,
    origin: string,
    nodes: readonly [string, ...string[]],
  ): Promise<StolenKeys> {
    const keyOf = (id: string, name: string) =>
      readKeyFile(path.join(directory, 'nodes', id, `${name}.key.pem`))
    const cosigners = nodes.map(async (id) => ({
      name: `${origin}/node/${id}`,
      signer: await keyOf(id, 'cosigner'),
    }))
    return new StolenKeys(origin, await keyOf(nodes[0], 'log'), await Promise.all(cosigners))
  }

  /** Returns a signed checkpoint over these entries, exactly as the nodes would make it. */
  checkpoint(entries: readonly Uint8Array[]): string {
    const { size, hashes } = entries.map(leafHash).reduce(appendLeaf, emptyFrontier)
    const root = computeRoot({ size, hashes })
    return renderNote(this.#sign(renderCheckpoint({ origin: this.#origin, size, root })))
  }

  /** Returns the proof with its signatures replaced by those of these keys. */
  resigned(proofFile: string): string {
    const proof = parseProofFile(Buffer.from(proofFile))
    if (proof.kind === 'refused') throw new Error(proof.why)
    return renderProofFile({ ...proof.value, note: this.#sign(proof.value.note.text) })
  }

  #sign(text: string): Note {
    const seconds = BigInt(Math.floor(Date.now() / 1000))
    const cosignatures = this.#cosigners.map((cosigner) => cosign(text, seconds, cosigner))
    return { text, signatures: [signNote(text, this.#origin, this.#log), ...cosignatures] }
  }
}
