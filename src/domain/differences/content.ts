import { isRedactedContent, redactedText } from '../../base/redacted.js'
import {
  isSealedJson,
  readSealedFor,
  type Hex32,
  type Op,
  type Path,
  type ProposeBody,
} from '../../core/approval/index.js'
import { shortId } from '../../base/short-id.js'
import {
  canonicalText,
  compareCodeUnits,
  sha256OfText,
  type Json,
} from '../../core/signing/index.js'
import type { EntryContent } from '../../core/state-machine/index.js'
import { escapeJson, escapeLine } from '../wording/index.js'

/** A revision decoded from its signed bytes, as `openRevision` returns it. */
export interface SignedRevision {
  readonly body: ProposeBody
  /** Detached values by digest. */
  readonly values: ReadonlyMap<Hex32, Json>
  /** The full reason, if it is still stored. */
  readonly rationale?: string
}

/** The content that an op writes. `missing` is a detached value that the node did not send. */
export type WrittenContent =
  | EntryContent
  | { readonly kind: 'deleted' }
  | { readonly kind: 'missing'; readonly digest: Hex32 }

export function valueIn(content: WrittenContent | undefined): Json | undefined {
  return content !== undefined && 'value' in content ? content.value : undefined
}

export function writtenAt(
  ops: readonly Op[],
  values: SignedRevision['values'],
): ReadonlyMap<Path, WrittenContent> {
  return new Map(ops.map((op) => [op.path, writtenBy(op, values)]))
}

/** Compares by meaning: it makes no difference whether a value is inline or detached. */
export function isSameWritten(
  one: WrittenContent | undefined,
  other: WrittenContent | undefined,
): boolean {
  if (one === undefined || other === undefined) return one === other
  return meaningOf(one) === meaningOf(other)
}

function writtenBy(op: Op, values: SignedRevision['values']): WrittenContent {
  if (op.action === 'delete') return { kind: 'deleted' }
  if ('value' in op) return { kind: 'value', value: op.value }
  if ('sealed' in op) return { kind: 'sealed', ...op.sealed }
  const { digest } = op.detached
  const value = values.get(digest)
  return value === undefined
    ? { kind: 'missing', digest }
    : { kind: 'detached', ...op.detached, value }
}

function meaningOf(written: WrittenContent): string {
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

/** Formats a value as one exact line that is safe to print. */
export function contentLine(content: WrittenContent): string {
  switch (content.kind) {
    case 'value':
    case 'detached':
      return escapeJson(canonicalText(content.value))
    case 'sealed':
      if (isRedactedContent(content)) return redactedText
      return `(sealed for ${sealedReaders(content)})`
    case 'missing':
      return `(value not available: ${shortId(content.digest)})`
    case 'deleted':
      return '(deleted)'
  }
}

/** Approvers cannot open a secret, so nothing else shows them that its readers get another type. Safe to print. */
export function retypedText(
  before: WrittenContent | undefined,
  after: WrittenContent | undefined,
): string | undefined {
  if (after?.kind !== 'sealed' || isRedactedContent(after) || isSealedJson(after.ciphertext))
    return undefined
  const was = valueIn(before)
  const wasTyped =
    before?.kind === 'sealed'
      ? isSealedJson(before.ciphertext)
      : typeof was === 'object' && was !== null
  return wasTyped
    ? 'The new secret is a text, and the old value was a list, a mapping or a number. A program may ignore it.'
    : undefined
}

/** Like `contentLine`, with a fingerprint that tells two sealed values for the same readers apart. */
export function exactLine(content: WrittenContent): string {
  if (content.kind !== 'sealed' || isRedactedContent(content)) return contentLine(content)
  const fingerprint = sha256OfText(meaningOf(content))
  return `${contentLine(content)} #${fingerprint.slice(0, 16)}`
}

/**
 * Formats a value for review: exact, with members in canonical order and deceptive characters escaped. A long value
 * takes several lines.
 */
export function valueLines(value: Json, escape: (line: string) => string = escapeJson): string[] {
  return layOut(value, '', ',').map((line) => escape(line))
}

/** Like `valueLines`, with each field of an object on its own line however short the object is. */
export function fieldLines(value: Json): string[] {
  return layOut(value, '', ',', (inner) => !holdsFields(inner)).map((line) => escapeJson(line))
}

/** Reports whether the value is an object with a field, or a list that holds one. */
export function holdsFields(value: Json): boolean {
  if (typeof value !== 'object' || value === null) return false
  return Array.isArray(value)
    ? (value as readonly Json[]).some(holdsFields)
    : Object.keys(value).length > 0
}

/**
 * Lays out two values for a line diff, unescaped, and objects field by field. Commas are omitted, because they would
 * differ when only the next line does. A list stays on one line only if both values contain it, so that both sides get
 * the same layout.
 */
export function comparableLines(before: Json, after: Json): readonly [string[], string[]] {
  const whole = [before, after].map((value) => canonicalText(value))
  if (whole.every((text) => text.length <= lineColumns) && ![before, after].some(holdsFields)) {
    const [was = '', is = ''] = whole
    return [[was], [is]]
  }
  const inBefore = shortTexts(before)
  const inAfter = shortTexts(after)
  const isWhole = (inner: Json, text: string): boolean =>
    inBefore.has(text) && inAfter.has(text) && !holdsFields(inner)
  return [layOut(before, '', '', isWhole), layOut(after, '', '', isWhole)]
}

export const lineColumns = 72

/** Collects the canonical texts of all objects and arrays in a value that fit on one line. */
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
  isWhole: (value: Json, text: string) => boolean = () => true,
): string[] {
  const whole = canonicalText(value)
  const isInner = typeof value === 'object' && value !== null
  const isShort = whole.length + indent.length <= lineColumns && isWhole(value, whole)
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

/** Names the services that can open a sealed value. Any other kind of key reference is shown as it is. */
export function sealedReaders(sealed: Parameters<typeof readSealedFor>[0]): string {
  const services = readSealedFor(sealed)?.map(({ service }) => service)
  return escapeLine(services?.join(', ') ?? `holders of the key ${sealed.keyReference}`)
}
