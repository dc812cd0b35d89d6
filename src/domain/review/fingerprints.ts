/** Short codes that an approver compares with the operator of a new node, or of a service that will open sealed values. */
import type { GenesisNode } from '../../core/approval/index.js'
import { membersOf, textOf } from '../../base/unknown-json.js'
import { encodeCanonical, sha256Hex, sha256OfText, shortCode } from '../../core/signing/index.js'
import type { WrittenContent } from '../differences/index.js'
import { escapeLine } from '../wording/index.js'

const fields = ['id', 'incarnation', 'nodeKey', 'logKey', 'cosignerKey'] as const

/**
 * Returns the same code for genesis, `/sys/nodes/` and the node's request. The node key signs the rest of the request,
 * so the code covers all of it.
 */
export function nodeCode(node: Readonly<Partial<Record<keyof GenesisNode, unknown>>>): string {
  return shortCode(sha256Hex(encodeCanonical(fields.map((field) => textOf(node[field])))))
}

/** Returns what an approver must check about a node that a change adds. */
export function newNodeCheck(
  path: string,
  content: WrittenContent | undefined,
): string | undefined {
  if (!path.startsWith('/sys/nodes/') || content === undefined || !('value' in content))
    return undefined
  const node = membersOf(content.value)
  const ask = 'If it made its own keys, ask its operator whether they were shown the same.'
  return `New node ${escapeLine(textOf(node['id']))}: its fingerprint is ${nodeCode(node)}. ${ask}`
}

export function recipientCode(recipient: string): string {
  return shortCode(sha256OfText(recipient))
}

/** Returns what an approver must check, if a change gives a service another key for sealed values. */
export function newRecipientCheck(
  path: string,
  before: WrittenContent | undefined,
  after: WrittenContent | undefined,
): string | undefined {
  const folder = '/sys/services/'
  if (!path.startsWith(folder)) return undefined
  const recipient = recipientIn(after)
  if (recipient === '' || recipient === recipientIn(before)) return undefined
  const service = escapeLine(path.slice(folder.length))
  return `New key of ${service} for sealed values: its fingerprint is ${recipientCode(recipient)}. Ask its operator whether they were shown the same.`
}

function recipientIn(content: WrittenContent | undefined): string {
  return content !== undefined && 'value' in content
    ? textOf(membersOf(content.value)['recipient'])
    : ''
}
