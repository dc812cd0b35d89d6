/**
 * Somebody outside of the cluster who trusts its genesis and nothing else: with a trust policy, a mirror
 * and the commands that anybody has.
 */
import { readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import {
  decodePublicKey,
  encodeVerifierKey,
  noteKeyTypes,
  verifierKey,
  type NoteKeyType,
} from '../../src/signing/index.js'
import type { ProcessCluster } from '../harness/process-cluster.js'
import { HeldReceipt } from './held-receipt.js'
import type { Notice } from './notices.js'

interface FoundingNode {
  readonly id: string
  readonly logKey: string
  readonly cosignerKey: string
}

export class Auditor {
  readonly #stage: ProcessCluster
  readonly #folder: string

  private constructor(stage: ProcessCluster, folder: string) {
    this.#stage = stage
    this.#folder = folder
  }

  static async found(stage: ProcessCluster, folder: string, origin: string): Promise<Auditor> {
    const auditor = new Auditor(stage, folder)
    const { nodes } = JSON.parse(await readFile(auditor.genesis, 'utf8')) as {
      readonly nodes: readonly FoundingNode[]
    }
    await writeFile(auditor.policy, policyOf(origin, nodes))
    return auditor
  }

  get genesis(): string {
    return path.join(this.#stage.directory, 'genesis.json')
  }

  get policy(): string {
    return this.file('trust-policy')
  }

  file(name: string): string {
    return path.join(this.#folder, name)
  }

  /** Follows a log into a mirror; undefined when nothing speaks against it. */
  follow(url: string, mirror = 'mirror'): Promise<Notice | undefined> {
    const to = ['--policy', this.policy, '--mirror', this.file(mirror)]
    return this.run('audit', 'monitor', url, ...to, '--once')
  }

  /** Gets the receipt of an active change, and throws unless it is valid. */
  async receiptOf(changeId: string): Promise<HeldReceipt> {
    const file = this.file(`${changeId}.receipt.json`)
    await this.runs('receipt', changeId, '--out', file)
    const receipt = new HeldReceipt(file, (name) =>
      this.run('audit', 'verify', name, '--genesis', this.genesis),
    )
    const refused = await receipt.verified()
    if (refused !== undefined) throw new Error(refused.says)
    return receipt
  }

  /** Throws when something speaks against it. */
  async accepts(url: string, mirror?: string): Promise<void> {
    const refused = await this.follow(url, mirror)
    if (refused !== undefined) throw new Error(refused.says)
  }

  /** Whether the log of this mirror had the tree of the receipt; undefined when it had. */
  async compares(receipt: HeldReceipt, mirror: string): Promise<Notice | undefined> {
    const { size, root } = await receipt.tree()
    const words = ['audit', 'proof', this.file(mirror), '--index', '0', '--size', String(size)]
    const outcome = await this.#stage.countersign(...words)
    if (!outcome.ok) throw new Error(outcome.error.message)
    if (outcome.result['root'] === root) return undefined
    const says = `the root at ${size} leaves differs from the receipt`
    const evidence = `receipt: ${root}\n${JSON.stringify(outcome.result, null, 2)}`
    return { code: 'other-root', says, evidence }
  }

  /** Throws when it fails. */
  async runs(...words: readonly string[]): Promise<void> {
    const refused = await this.run(...words)
    if (refused !== undefined) throw new Error(refused.says)
  }

  /** Runs the command line; undefined when it succeeds. */
  async run(...words: readonly string[]): Promise<Notice | undefined> {
    const outcome = await this.#stage.countersign(...words)
    if (outcome.ok) return undefined
    const { code, message, details } = outcome.error
    const says = message.replaceAll(`${this.#folder}/`, '')
    const left = details?.['evidence']
    const file = typeof left === 'string' ? `\n\n${left}:\n${await readFile(left, 'utf8')}` : ''
    const evidence = `$ countersign ${words.join(' ')}\n${JSON.stringify(outcome.error, null, 2)}${file}`
    return { code, says, evidence }
  }
}

/** A node majority of genesis has to have cosigned. */
function policyOf(origin: string, nodes: readonly FoundingNode[]): string {
  const vkey = (name: string, type: NoteKeyType, key: string) => {
    const decoded = decodePublicKey(key)
    if (decoded.kind === 'refused') throw new Error(`${name}: ${decoded.refusal.message}`)
    return encodeVerifierKey(verifierKey(name, type, decoded.publicKey))
  }
  return [
    ...nodes.map(({ logKey }) => `log ${vkey(origin, noteKeyTypes.ed25519, logKey)}`),
    ...nodes.map(
      ({ id, cosignerKey }) =>
        `witness ${id} ${vkey(`${origin}/node/${id}`, noteKeyTypes.cosignature, cosignerKey)}`,
    ),
    `group majority ${Math.floor(nodes.length / 2) + 1} ${nodes.map(({ id }) => id).join(' ')}`,
    'quorum majority\n',
  ].join('\n')
}
