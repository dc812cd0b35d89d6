/** Converts a flag to the fields of its editor and back. */
import type { Json } from '../../core/signing/index.js'
import { hasVariants, readRuled, withRules, type StoredFlag } from '../../domain/flags/index.js'
import { escapeLine, revealingJson } from '../../domain/wording/index.js'
import { readTypedJson } from '../../client/api/in-browser.js'
import { draftsOf, problemOf, ruleOf, type RuleDraft } from './rule-drafts.js'

export interface VariantDraft {
  /** The rules refer to this, so that they follow a new name. */
  readonly key: string
  readonly name: string
  readonly kind: 'boolean' | 'string' | 'number' | 'json'
  readonly text: string
}

export interface FlagDraft {
  /** The whole flag with which the editing began, or only its rules if it is stored as a folder. */
  readonly written: Json
  readonly variants: readonly VariantDraft[]
  readonly rules: readonly RuleDraft[]
  readonly otherwise: string
}

export function flagDraftOf({ path, value, flag }: StoredFlag): FlagDraft {
  return {
    written: value,
    variants: Object.entries(flag.variants).map(([name, one]) => ({
      key: name,
      name,
      ...fieldOf(one),
    })),
    rules: draftsOf(readRuled(path, value) ?? { rules: [], written: [] }),
    otherwise: flag.otherwise,
  }
}

function fieldOf(value: Json): Pick<VariantDraft, 'kind' | 'text'> {
  // A text field would hide some characters, and drop line ends.
  if (typeof value === 'string' && escapeLine(value) === value)
    return { kind: 'string', text: value }
  const kind = typeof value
  const text = revealingJson(JSON.stringify(value))
  return { kind: kind === 'boolean' || kind === 'number' ? kind : 'json', text }
}

/** It is of the same kind as the last one, since a program expects one kind from a flag. */
export function newVariant(others: readonly VariantDraft[]): VariantDraft {
  let key = '+'
  while (others.some((one) => one.key === key)) key += '+'
  const kind = others.at(-1)?.kind ?? 'string'
  return { key, name: '', kind, text: kind === 'boolean' ? 'true' : '' }
}

export const variantName = (variants: readonly VariantDraft[], key: string): string =>
  variants.find((one) => one.key === key)?.name ?? key

export function problemOfVariant(
  { key, name, kind, text }: VariantDraft,
  all: readonly VariantDraft[],
): string | undefined {
  if (name === '' && key !== '') return 'Give the variant a name.'
  if (all.some((other) => other.key !== key && other.name === name))
    return 'Another variant has this name.'
  if (kind === 'string') return undefined
  const read = readTypedJson(text)
  if (kind === 'number' && (read.kind !== 'ok' || typeof read.value !== 'number'))
    return 'Enter a number, such as 2.5.'
  return read.kind === 'ok' ? undefined : read.why
}

export const isSoundFlag = ({ rules, variants }: FlagDraft): boolean =>
  rules.every((rule) => problemOf(rule) === undefined) &&
  variants.every((one) => problemOfVariant(one, variants) === undefined)

/** The draft must be sound. */
export function flagValueOf({ written, variants, rules, otherwise }: FlagDraft): Json {
  const values = variants.map(
    ({ name, kind, text }) =>
      [name, kind === 'string' ? text : (JSON.parse(text) as Json)] as const,
  )
  const flag = { variants: Object.fromEntries(values), otherwise: variantName(variants, otherwise) }
  return withRules(
    hasVariants(written) ? flag : written,
    rules.map((rule) => ({ ...ruleOf(rule), variant: variantName(variants, rule.variant) })),
  )
}
