/** What a signed revision puts at each path, with its detached values in their places. */
import {
  readSealedFor,
  type Hex32,
  type Op,
  type Path,
  type ProposeBody,
} from '../../approval/index.js'
import { shortId } from '../../base/short-id.js'
import { canonicalText, compareCodeUnits, sha256Hex, type Json } from '../../signing/index.js'
import type { EntryContent } from '../../state-machine/index.js'
import { escapeJson, escapeLine } from './escape.js'

/** A revision as its signed bytes say: what `openRevision` of the client returns. */
export interface SignedRevision {
  readonly body: ProposeBody
  /** Detached values by digest. */
  readonly values: ReadonlyMap<Hex32, Json>
  /** The whole reason, while it is kept. */
  readonly rationale?: string
}

/** `missing`: a detached value that nobody has handed over. */
export type Written =
  EntryContent | { readonly kind: 'deleted' } | { readonly kind: 'missing'; readonly digest: Hex32 }

export function writtenAt(
  ops: readonly Op[],
  values: SignedRevision['values'],
): ReadonlyMap<Path, Written> {
  return new Map(ops.map((op) => [op.path, writtenBy(op, values)]))
}

/** By what it means: a value is the same whether it travels inside of the signed body or beside it. */
export function isSameWritten(one: Written | undefined, other: Written | undefined): boolean {
  if (one === undefined || other === undefined) return one === other
  return meaningOf(one) === meaningOf(other)
}

function writtenBy(op: Op, values: SignedRevision['values']): Written {
  if (op.action === 'delete') return { kind: 'deleted' }
  if ('value' in op) return { kind: 'value', value: op.value }
  if ('sealed' in op) return { kind: 'sealed', ...op.sealed }
  const { digest } = op.detached
  const value = values.get(digest)
  return value === undefined
    ? { kind: 'missing', digest }
    : { kind: 'detached', ...op.detached, value }
}

function meaningOf(written: Written): string {
  switch (written.kind) {
    case 'value':
    case 'detached':
      return `value ${canonicalText(written.value)}`
    case 'sealed':
      return `sealed ${canonicalText([written.keyReference, written.ciphertext])}`
    case 'missing':
      return `missing ${written.digest}`
    case 'deleted':
      return 'deleted'
  }
}

/** The value at a path, or the one written there, in one line: exact, and safe to print. */
export function contentLine(content: Written): string {
  switch (content.kind) {
    case 'value':
    case 'detached':
      return escapeJson(canonicalText(content.value))
    case 'sealed':
      return `(sealed for ${sealedReaders(content.keyReference)})`
    case 'missing':
      return `(value not available: ${shortId(content.digest)})`
    case 'deleted':
      return '(deleted)'
  }
}

/** As `contentLine`, with a fingerprint that tells two sealed values for the same readers apart. */
export function exactLine(content: Written): string {
  if (content.kind !== 'sealed') return contentLine(content)
  const fingerprint = sha256Hex(new TextEncoder().encode(meaningOf(content)))
  return `${contentLine(content)} #${fingerprint.slice(0, 16)}`
}

/**
 * A value for people who compare: exact, names in canonical order, and nothing in it can disguise itself. Several
 * lines for what does not fit in one.
 */
export function valueLines(value: Json, escape: (line: string) => string = escapeJson): string[] {
  return layOut(value, '', ',').map((line) => escape(line))
}

/**
 * Two values to hold against each other, not escaped yet. Without commas, which differ where only the next line does; and an
 * object or list stands in one line only where both have it, so that a longer one is not laid out differently.
 */
export function comparableLines(before: Json, after: Json): readonly [string[], string[]] {
  const whole = [before, after].map((value) => canonicalText(value))
  if (whole.every((text) => text.length <= lineColumns)) {
    const [was = '', is = ''] = whole
    return [[was], [is]]
  }
  const [inBefore, inAfter] = [shortTexts(before), shortTexts(after)]
  const isWhole = (text: string): boolean => inBefore.has(text) && inAfter.has(text)
  return [layOut(before, '', '', isWhole), layOut(after, '', '', isWhole)]
}

/** Columns that an object or array may take and still stand in one line. */
export const lineColumns = 72

/** Of all objects and arrays inside of a value that fit into a line. */
function shortTexts(value: Json, found = new Set<string>()): ReadonlySet<string> {
  if (typeof value !== 'object' || value === null) return found
  const text = canonicalText(value)
  if (text.length <= lineColumns) found.add(text)
  for (const inner of Object.values(value) as readonly Json[]) shortTexts(inner, found)
  return found
}

function layOut(
  value: Json,
  indent: string,
  separator: '' | ',',
  isWhole: (text: string) => boolean = () => true,
): string[] {
  const whole = canonicalText(value)
  const isInner = typeof value === 'object' && value !== null
  const isShort = whole.length + indent.length <= lineColumns && isWhole(whole)
  if (!isInner || isShort || Object.keys(value).length === 0) return [whole]
  const inner = `${indent}  `
  const items = Array.isArray(value)
    ? (value as readonly Json[]).map((item) => layOut(item, inner, separator, isWhole))
    : // Canonical order: an object's own order is not that of the signed bytes.
      Object.entries(value)
        .sort(([a], [b]) => compareCodeUnits(a, b))
        .map(([name, item]) => {
          const [first = '', ...rest] = layOut(item, inner, separator, isWhole)
          return [`${canonicalText(name)}: ${first}`, ...rest]
        })
  const lines = items.flatMap((item, index) => {
    const comma = index === items.length - 1 ? '' : separator
    return item.map((line, at) => `  ${line}${at === item.length - 1 ? comma : ''}`)
  })
  return Array.isArray(value) ? ['[', ...lines, ']'] : ['{', ...lines, '}']
}

/** Who can open a sealed value: services by name; any other reference unchanged, since only its reader knows it. */
export function sealedReaders(keyReference: string): string {
  const services = readSealedFor(keyReference)?.map(({ service }) => service)
  return escapeLine(services?.join(', ') ?? `holders of the key ${keyReference}`)
}
