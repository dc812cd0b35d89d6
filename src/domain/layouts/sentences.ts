/** Words the effects of layouts. Names are free text, so they stand in the values of a sentence, and never in its text. */
import { groupedBy } from '../../base/grouped-by.js'
import type { Json } from '../../core/signing/index.js'
import { clause, withValues, type Sentence } from '../wording/index.js'
import type { LayoutEffect } from './effects.js'
import type { IdleEffect } from './idle-entries.js'

/** One line under a sentence: a setting or mapping, with its old and new state unless the sentence says all. */
interface Line {
  readonly text: string
  readonly label: string
  readonly before?: Json
  readonly after?: Json
}

const marked = {
  bare: 'strings without quotes, so readers may take them for numbers, booleans or times',
  float: 'whole numbers as floats, like 1.0',
  bareNames: 'names without quotes, so readers of YAML may take them for numbers or booleans',
  quotes: 'strings in quotes in INI, which some readers keep',
}

const unmarked = {
  bare: 'strings in quotes now, so all readers take them for strings',
  float: 'whole numbers as integers now',
  bareNames: 'names in quotes now',
  quotes: 'strings without quotes in INI now',
}

const moved = {
  reordered: 'The order of these names changes:',
  inserted: 'New names come in front of others:',
}

export function describeEffects(effects: readonly LayoutEffect[]): readonly Sentence[] {
  const lines = effects.flatMap((effect) => (effect.kind === 'idle' ? [] : lineOf(effect)))
  return [
    ...Array.from(
      groupedBy(lines, ({ text }) => text),
      ([text, its]) => sentenceOf(text, its),
    ),
    ...effects.flatMap((effect) => (effect.kind === 'idle' ? idleSentence(effect) : [])),
  ]
}

function sentenceOf(text: string, lines: readonly Line[]): Sentence {
  const sideOf = (side: 'before' | 'after'): object | undefined =>
    lines[0]?.[side] === undefined
      ? undefined
      : Object.fromEntries(lines.map((line) => [line.label, line[side]]))
  return withValues(
    clause(text),
    sideOf('before'),
    sideOf('after') ?? lines.map(({ label }) => label),
  )
}

function lineOf(effect: Exclude<LayoutEffect, { readonly kind: 'idle' }>): Line {
  const { path, inside, from } = effect
  const reader = from === undefined ? '' : ` (for readers of ${from}/)`
  const label = path + inside + reader
  switch (effect.kind) {
    case 'name': {
      const before = effect.before && nested(effect.before)
      const after = nested(effect.after)
      const isMoved = before !== undefined && before !== after
      const text = isMoved
        ? 'This moves or renames settings. Readers no longer find them under their old names:'
        : 'Readers find these settings under other names than their paths show:'
      return { text, label, after, ...(isMoved && { before }) }
    }
    case 'reordered':
    case 'inserted':
      return { text: moved[effect.kind], label, before: effect.before, after: effect.after }
    case 'appended': {
      const old = new Set(effect.before)
      return {
        text: 'New names come last:',
        label,
        after: effect.after.filter((name) => !old.has(name)),
      }
    }
    case 'unsorted': {
      const { shared = { inside, order: effect.after } } = effect
      return {
        text: 'Readers get these names in this order, not sorted:',
        label: path + shared.inside + reader,
        after: shared.order,
      }
    }
    case 'bare':
    case 'float':
    case 'bareNames':
    case 'quotes': {
      const { kind, after } = effect
      const text = `Files get these ${(after === false ? unmarked : marked)[kind]}:`
      return { text, label, ...(typeof after === 'string' && { after }) }
    }
  }
}

/** A name that could pose as several gets quotes. */
const nested = (names: readonly string[]): string =>
  names.map((name) => (/[>"]/.test(name) ? JSON.stringify(name) : name)).join(' > ')

function idleSentence({ field, before, after }: IdleEffect): Sentence {
  const what =
    field === 'order'
      ? 'names in this order. A name with / moves a setting out of its section'
      : marked[field]
  const text = `Also for settings that come later or are not shown here, files get ${what}:`
  const [was, is] = [before, after].map((entries) => {
    const places = Object.keys(entries)
    if (places.length === 0) return undefined
    return field === 'order' || field === 'quotes' ? entries : places
  })
  return withValues(clause(text), was, is)
}
