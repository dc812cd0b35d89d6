/** What people compare with the operator of a node. */
import type { GenesisNode } from '../../approval/index.js'
import { membersOf, textOf } from '../../base/unknown-json.js'
import { encodeCanonical, sha256Hex, shortCode } from '../../signing/index.js'
import type { Written } from './content.js'
import { escapeLine } from './escape.js'

const fields = ['id', 'incarnation', 'nodeKey', 'logKey', 'cosignerKey'] as const

/**
 * Genesis and `/sys/nodes/` give the same code as the node's request. The node key signs the rest of the request, so
 * the code stands for all of it.
 */
export function nodeCode(node: Readonly<Partial<Record<keyof GenesisNode, unknown>>>): string {
  return shortCode(sha256Hex(encodeCanonical(fields.map((field) => textOf(node[field])))))
}

/** What an approver has to find out about a node that a change adds. */
export function newNodeCheck(path: string, content: Written | undefined): string | undefined {
  if (!path.startsWith('/sys/nodes/') || content === undefined || !('value' in content))
    return undefined
  const node = membersOf(content.value)
  const ask = 'If it made its own keys, ask its operator whether `key new` showed the same.'
  return `New node ${escapeLine(textOf(node['id']))}: its short code is ${nodeCode(node)}. ${ask}`
}
