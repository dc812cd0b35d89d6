/** The file of learned nodes. It has addresses only: nothing is verified against it. */
import { createHash } from 'node:crypto'
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { parseAddress } from '../../../base/address.js'
import { listOf, membersOf, textOf } from '../../../base/unknown-json.js'
import type { ClusterDirectory, ClusterNode } from '../cluster-directory.js'

/** A member as a node names it. `client` is empty if that node has not heard from it. */
export type NamedMember = Pick<ClusterNode, 'id' | 'client'>

interface KeptNodes extends Readonly<Record<string, unknown>> {
  /** The digest of what the learning began with. After a restore or an edit, it starts over. */
  readonly base: string
  readonly nodes: readonly ClusterNode[]
}

export function baseOf({ clusterId, nodes, restores }: ClusterDirectory): string {
  return digestOf([clusterId, nodes, restores])
}

/** Returns undefined if the file is missing, damaged, or has another base. */
export function readNodes(file: string, base: string): KeptNodes | undefined {
  try {
    const stored = membersOf(JSON.parse(readFileSync(file, 'utf8')))
    const nodes = listOf(stored['nodes'])
    const isUsable = stored['base'] === base && nodes.length > 0 && nodes.every(isNode)
    return isUsable ? { ...stored, base, nodes } : undefined
  } catch {
    return undefined
  }
}

export function keepNodes(file: string, kept: KeptNodes): void {
  const draft = `${file}.${process.pid}`
  try {
    mkdirSync(path.dirname(draft), { recursive: true, mode: 0o700 })
    writeFileSync(draft, `${JSON.stringify(kept, null, 2)}\n`, { flush: true })
    renameSync(draft, file)
  } catch {
    // The next start learns them again.
  }
}

export function areSameNodes(
  members: readonly NamedMember[],
  known: readonly ClusterNode[],
): boolean {
  const isNamed = (node: ClusterNode): boolean =>
    members.some(({ id, client }) => id === node.id && (client === '' || client === node.client))
  return members.length === known.length && known.every(isNamed)
}

export function isNode(json: unknown): json is ClusterNode {
  const { id, client, status } = membersOf(json)
  return textOf(id) !== '' && [client, status].every((at) => parseAddress(textOf(at)) !== null)
}

export function digestOf(value: unknown): string {
  return createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 32)
}
