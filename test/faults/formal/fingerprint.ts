/**
 * Serializes everything that determines a node's future behaviour. It walks the core's own objects, so a new field is
 * included automatically. Times are taken relative to now and capped where no timeout distinguishes them. Keep the list
 * of ignored fields short: ignoring a relevant one hides behaviours.
 */
import { ticks } from './model.js'
import type { Symmetry } from './symmetry.js'

/** One tick more than the longest timeout of the core. */
const ageMax = ticks.electionMax + 1

/** Ignored fields: statistics for operators, and numbers that only have to be unique. */
const ignoredFields = new Set([
  'now',
  'electionsStarted',
  'electionsWon',
  'preVotesRefused',
  'proposalsRefused',
  'reportedLeadership',
  // Only affects when to campaign after a refused reconnect, which the model does not include.
  'withheldFrom',
  'options',
  // The invariant checker only compares the core with its previous state.
  'checker',
  // Writes complete in the order in which they were requested.
  'token',
  'lastToken',
  // In this model a leader has one session per peer and term. replica.ts fills it in.
  'session',
  'lastSession',
])

interface Context {
  /** The current tick of the core being serialized. */
  readonly now: number
  readonly names: Symmetry
  readonly permutation: number
}

/** Serializes `value` with the node names permuted by `permutation`. */
export function fingerprint(value: unknown, names: Symmetry, permutation: number): string {
  const parts: string[] = []
  walk(value, { now: 0, names, permutation }, parts)
  return parts.join('')
}

function walk(value: unknown, context: Context, parts: string[]): void {
  if (typeof value === 'string' && context.names.isName(value)) {
    parts.push(context.names.renamed(value, context.permutation), ';')
  } else if (value === null || typeof value !== 'object') {
    parts.push(String(value), ';')
  } else if (value instanceof Uint8Array) {
    parts.push(value.join('.'), ';')
  } else if (Array.isArray(value)) {
    // The order of voters only affects which is sent to first, so lists of names are sorted.
    const items = value.map((each) => textOf(each, context))
    parts.push('[', ...(isOfNames(value, context.names) ? items.sort() : items), ']')
  } else if (value instanceof Map || value instanceof Set) {
    parts.push('(', ...[...value].map((each) => pairText(each, context)).sort(), ')')
  } else {
    walkObject(value as Readonly<Record<string, unknown>>, context, parts)
  }
}

function isOfNames(value: readonly unknown[], names: Symmetry): boolean {
  return value.every((each) => typeof each === 'string' && names.isName(each))
}

/** Serializes a map entry or a set element. */
function pairText(value: unknown, context: Context): string {
  return Array.isArray(value)
    ? value.map((each) => textOf(each, context)).join('=')
    : textOf(value, context)
}

function textOf(value: unknown, context: Context): string {
  const parts: string[] = []
  walk(value, context, parts)
  return parts.join('')
}

function walkObject(
  value: Readonly<Record<string, unknown>>,
  outer: Context,
  parts: string[],
): void {
  const { now } = value
  const context = typeof now === 'number' ? { ...outer, now } : outer
  parts.push('{')
  for (const name of Object.keys(value)) {
    const field = value[name]
    if (ignoredFields.has(name) || typeof field === 'function') continue
    parts.push(name, ':')
    if (/(At|until|since)Ticks$/.test(name) && typeof field === 'number') {
      parts.push(String(Math.max(-ageMax, Math.min(ageMax, context.now - field))), ';')
    } else {
      walk(field, context, parts)
    }
  }
  parts.push('}')
}
