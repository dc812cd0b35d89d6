/** A policy as a file to edit. It reads back as the same document, and its first line says where it is from. */
import { Document, visit } from 'yaml'
import { failure, ignoring } from '../../base/failures.js'
import { shortId } from '../../base/short-id.js'
import { revealingJson } from '../../domain/wording/index.js'
import { canonicalText, type Json } from '../../core/signing/index.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'

export function printedPolicy(name: string, index: number, policy: Json): string[] {
  const document = new Document(asWritten(policy), { version: '1.2', schema: 'core' })
  // Only between double quotes can an unsafe character be escaped without changing the text.
  visit(document, {
    Scalar(_key, node) {
      if (typeof node.value === 'string' && /[^ -~]/.test(node.value)) node.type = 'QUOTE_DOUBLE'
    },
  })
  const lines = document.toString({ lineWidth: 0, doubleQuotedAsJSON: true }).trimEnd().split('\n')
  return [`# /sys/policies/${escapeLine(name)}, index ${index}`, ...lines.map(revealingJson)]
}

export interface PolicyOrigin {
  readonly name: string
  readonly index: number
}

/** Returns the policies that were printed into this text. */
export function originsIn(text: string): readonly PolicyOrigin[] {
  const headers = text.matchAll(/^# \/sys\/policies\/([a-z0-9-]+), index (\d+)$/gm)
  return Array.from(headers, ([, name = '', index]) => ({ name, index: Number(index) }))
}

/**
 * Checks that a printed file, taken as the policy `name`, changes no more than was edited in it. Throws EDIT_CONFLICT if it
 * would undo a later change.
 */
export async function checkOrigin(
  { client, output }: Session,
  name: string,
  { document, origin }: { readonly document: Json; readonly origin?: PolicyOrigin | undefined },
): Promise<void> {
  if (origin === undefined) return
  const reader = await client()
  const read = await reader
    .history(`/sys/policies/${origin.name}`, { limit: 1 })
    .catch(ignoring('UNKNOWN_PATH'))
  const [latest] = read?.value ?? []
  if (latest === undefined) return
  const { modRevision, changeId, content } = latest
  if (origin.name !== name) {
    if (content.kind === 'deleted') return
    output.warn(
      `the file was printed from the policy ${origin.name}, but is taken as ${escapeLine(name)}, so ${origin.name} stays in force. To replace it, use the name ${origin.name}.`,
    )
    return
  }
  const isInForce = 'value' in content && canonicalText(content.value) === canonicalText(document)
  if (modRevision <= origin.index || isInForce) return
  const override = 'delete the line of the file that begins with "# /sys/policies/"'
  const isDeleted = content.kind === 'deleted'
  throw failure(
    'EDIT_CONFLICT',
    `Change ${escapeLine(shortId(changeId))} has ${isDeleted ? 'deleted' : 'changed'} the policy ${name} since the file was printed, and the file would undo that.`,
    isDeleted
      ? `To bring the policy back, ${override}.`
      : `Repeat your edit in what \`countersign policy show ${name}\` prints now. To replace the policy anyway, ${override}.`,
    { changeId },
  )
}

/** Sorts fields into the order in which people write them. A stored document has them sorted by name. */
function asWritten(document: Json): Json {
  if (Array.isArray(document)) return (document as readonly Json[]).map(asWritten)
  if (typeof document !== 'object' || document === null) return document
  const place = (name: string): number => {
    const index = fieldOrder.indexOf(name)
    return index < 0 ? fieldOrder.length : index
  }
  return Object.fromEntries(
    Object.entries(document)
      .sort(([a], [b]) => place(a) - place(b))
      .map(([name, value]) => [name, asWritten(value)]),
  )
}

const fieldOrder: readonly string[] = [
  'format',
  'rules',
  'id',
  'note',
  'kind',
  'paths',
  'propose',
  'groups',
  'agents',

  'count',
  'group',
  'need',
  'medium',
  'high',
  'risk',
  'veto',
  'distinct',
  'keys',
  'days',
  'from',
  'to',
  'windows',
  'open',
  'use',
  'weakeningDelay',
  'for',
  'watch',
  'bake',
  'plan',
  'by',
  'freeze',
  'rollback',
  'ttl',
  'within',
  'else',
  'ratify',
]
