/** A transparency log with its own key, which makes checkpoints, proof files and witness requests as other logs do. */
import {
  cosign,
  makeCosignerKey,
  renderCheckpoint,
  renderProofFile,
  type Cosigner,
} from '../../src/core/audit/index.js'
import {
  encodeVerifierKey,
  renderNote,
  signNote,
  type Note,
  type NoteSignature,
  type VerifierKey,
} from '../../src/core/signing/index.js'
import { makeNoteKey } from '../../src/core/signing/sign-note.js'
import { signerFromSeed } from '../../src/core/signing/key-file.js'
import type { NaiveTree } from './naive-tree.js'

export class ExampleLog {
  readonly origin: string
  readonly key: VerifierKey
  readonly vkey: string
  readonly #signer

  constructor(seed: number, origin = 'example.com/log', keyName = origin) {
    this.origin = origin
    this.#signer = signerFromSeed(new Uint8Array(32).fill(seed))
    this.key = makeNoteKey(keyName, this.#signer)
    this.vkey = encodeVerifierKey(this.key)
  }

  text(tree: NaiveTree, size: number): string {
    return renderCheckpoint({ origin: this.origin, size: BigInt(size), root: tree.root(size) })
  }

  sign(text: string): NoteSignature {
    return signNote(text, this.key.name, this.#signer)
  }

  /** Returns a checkpoint signed by the log, and cosigned by `cosigners` at second 1,700,000,000. */
  note(tree: NaiveTree, size: number, cosigners: readonly Cosigner[] = []): Note {
    const text = this.text(tree, size)
    const cosignatures = cosigners.map((cosigner) => cosign(text, 1_700_000_000n, cosigner))
    return { text, signatures: [this.sign(text), ...cosignatures] }
  }

  proofFile(tree: NaiveTree, index: number, size: number, cosigners: readonly Cosigner[]): string {
    const note = this.note(tree, size, cosigners)
    return renderProofFile({ index: BigInt(index), path: tree.path(index, size), note })
  }

  /** Returns the body that a log posts to a witness. */
  submission(tree: NaiveTree, old: number, size: number, note = this.note(tree, size)): string {
    const path = old === 0 ? [] : tree.proof(old, size)
    return submissionOf(String(old), path, renderNote(note))
  }
}

export function submissionOf(old: string, path: readonly Uint8Array[], note: string): string {
  const hashes = path.map((hash) => `${Buffer.from(hash).toString('base64')}\n`).join('')
  return `old ${old}\n${hashes}\n${note}`
}

export function exampleCosigner(seed: number, name = `witness.example/w${seed}`): Cosigner {
  return { name, signer: signerFromSeed(new Uint8Array(32).fill(seed)) }
}

export const vkeyOf = ({ name, signer }: Cosigner): string =>
  encodeVerifierKey(makeCosignerKey(name, signer))

export const utf8 = (text: string): Uint8Array => new TextEncoder().encode(text)
