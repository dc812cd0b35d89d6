/**
 * An outside auditor who trusts only the cluster's genesis file, and uses a trust policy, a mirror and public commands.
 */
import { readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import {
  decodePublicKey,
  encodeVerifierKey,
  noteKeyTypes,
  verifierKey,
  type NoteKeyType,
} from '../../../src/core/signing/index.js'
import type { ProcessCluster } from '../harness/process-cluster.js'
import { ReceiptFile } from './receipt-file.js'
import type { Notice } from './notices.js'

interface GenesisNode {
  readonly id: string
  readonly logKey: string
  readonly cosignerKey: string
}

export class Auditor {
  readonly #harness: ProcessCluster
  readonly #folder: string

  private constructor(harness: ProcessCluster, folder: string) {
    this.#harness = harness
    this.#folder = folder
  }

  static async create(harness: ProcessCluster, folder: string, origin: string): Promise<Auditor> {
    const auditor = new Auditor(harness, folder)
    const { nodes } = JSON.parse(await readFile(auditor.genesis, 'utf8')) as {
      readonly nodes: readonly GenesisNode[]
    }
    await writeFile(auditor.policy, policyOf(origin, nodes))
    return auditor
  }

  get genesis(): string {
    return path.join(this.#harness.directory, 'genesis.json')
  }

  get policy(): string {
    return this.file('trust-policy')
  }

  file(name: string): string {
    return path.join(this.#folder, name)
  }

  /** Copies a log into a mirror with `audit monitor`. Returns the objection, or undefined if there is none. */
  follow(url: string, mirror = 'mirror'): Promise<Notice | undefined> {
    const to = ['--policy', this.policy, '--mirror', this.file(mirror)]
    return this.run('audit', 'monitor', url, ...to, '--once')
  }

  /** Gets the receipt of an active change, and throws unless it is valid. */
  async receiptOf(changeId: string): Promise<ReceiptFile> {
    const file = this.file(`${changeId}.receipt.json`)
    await this.mustRun('receipt', changeId, '--out', file)
    const receipt = new ReceiptFile(file, (name) =>
      this.run('audit', 'verify', name, '--genesis', this.genesis),
    )
    const refused = await receipt.verify()
    if (refused !== undefined) throw new Error(refused.says)
    return receipt
  }

  /** Like `follow`, but throws on an objection. */
  async mustFollow(url: string, mirror?: string): Promise<void> {
    const refused = await this.follow(url, mirror)
    if (refused !== undefined) throw new Error(refused.says)
  }

  /** Compares the receipt's tree root with the mirror's root at the same size. Returns undefined if they match. */
  async compareRoot(receipt: ReceiptFile, mirror: string): Promise<Notice | undefined> {
    const { size, root } = await receipt.tree()
    const words = ['audit', 'proof', this.file(mirror), '--index', '0', '--size', String(size)]
    const outcome = await this.#harness.countersign(...words)
    if (!outcome.ok) throw new Error(outcome.error.message)
    if (outcome.result['root'] === root) return undefined
    const says = `the root at ${size} leaves differs from the receipt`
    const evidence = `receipt: ${root}\n${JSON.stringify(outcome.result, null, 2)}`
    return { code: 'other-root', says, evidence }
  }

  /** Like `run`, but throws if the command fails. */
  async mustRun(...words: readonly string[]): Promise<void> {
    const refused = await this.run(...words)
    if (refused !== undefined) throw new Error(refused.says)
  }

  /** Runs the command line. Returns its error, or undefined if it succeeds. */
  async run(...words: readonly string[]): Promise<Notice | undefined> {
    const outcome = await this.#harness.countersign(...words)
    if (outcome.ok) return undefined
    const { code, message, details } = outcome.error
    const says = message.replaceAll(`${this.#folder}/`, '')
    const left = details?.['evidence']
    const file = typeof left === 'string' ? `\n\n${left}:\n${await readFile(left, 'utf8')}` : ''
    const evidence = `$ countersign ${words.join(' ')}\n${JSON.stringify(outcome.error, null, 2)}${file}`
    return { code, says, evidence }
  }
}

/** Returns a trust policy that requires cosignatures from a majority of the genesis nodes. */
function policyOf(origin: string, nodes: readonly GenesisNode[]): string {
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
