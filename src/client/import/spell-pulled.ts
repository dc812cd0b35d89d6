/** Spells the pulled values of `.env` and INI, so that the file's own program reads what was meant. */
import { nameOfSegment } from '../../approval/index.js'
import { badInput } from '../../base/failures.js'
import {
  expansionsIn,
  flatVariableName,
  isRawMap,
  Plain,
  setMember,
  spellingOf,
  type RawMap,
  type RawValue,
  type Spelling,
} from '../../formats/index.js'
import { notedExpansions } from './expansion-notes.js'
import type { Pulled } from './plan-pull.js'
import type { Setting } from './read-settings.js'

/** `own` are the settings that the file has now. `keepsQuotes` is true if layouts record the quotes of imports. */
export function spellPulled(
  tree: RawValue,
  own: readonly Setting[],
  pulled: readonly Pulled[],
  keepsQuotes: boolean,
): RawValue {
  const { format = 'env', prefix = '/' } = own[0] ?? {}
  if (!isRawMap(tree) || (format !== 'env' && format !== 'ini')) return tree
  const before = new Map(own.map((setting) => [setting.path, setting]))
  const signs = signsToQuote(own)
  const spellings = new Map<string, Spelling>()
  for (const one of pulled) {
    const {
      item: { path },
      value,
      setBy,
    } = one
    if (typeof value !== 'string') continue
    const key = flatVariableName(path.slice(prefix.length).split('/').map(nameOfSegment))
    const old = before.get(path)
    const isSpelled =
      (keepsQuotes && setBy?.from === 'this file') || old?.spellings.at(-1)?.quote !== undefined
    if (format === 'env') {
      const expands = expansionsFor(one, value, old)
      const added = expands.filter(
        (each) => old?.spellings.at(-1)?.expands?.includes(each) !== true,
      )
      if (setBy?.from !== 'this file') refuseEarlyReferences(tree, key, added)
      spellings.set(key, { expands })
    } else if (!isSpelled && signs?.test(value) === true && !constantsOfPhp.test(value))
      spellings.set(key, { quote: /["\\]/.test(value) ? "'" : '"' })
  }
  const spell = (mapping: RawMap, above: readonly string[]): RawMap => {
    const result = new Map<string, RawValue>()
    for (const [name, value] of mapping) {
      const [place, usual] = [[...above, name], spellingOf(mapping, name)]
      const spelling = usual?.quote ? usual : (spellings.get(flatVariableName(place)) ?? usual)
      setMember(result, name, isRawMap(value) ? spell(value, place) : value, spelling)
    }
    return result
  }
  return spellings.size === 0 ? tree : spell(tree, [])
}

/** A shell reads from the top, so a reference to a later line is empty. */
function refuseEarlyReferences(tree: RawMap, key: string, references: readonly string[]): void {
  if (references.length === 0 || !tree.has(key)) return
  const used = new Set(references.map((one) => /^\$\{?(\w+)/.exec(one)?.[1]))
  const names = [...tree.keys()]
  const later = names.slice(names.indexOf(key) + 1).find((name) => used.has(name))
  if (later === undefined) return
  throw badInput(
    `The new value of ${key} refers to ${later}, which the file would set only after it.`,
    `Read it with \`countersign drift\`, and make this change by hand, with ${later} above ${key}.`,
  )
}

/** Without a note, the line stays of its kind. Only braces make a new reference, because `pa$word` is none. */
function expansionsFor(
  { item, setBy }: Pulled,
  text: string,
  old: Setting | undefined,
): readonly string[] {
  const noted = notedExpansions(setBy?.reason ?? '', item.path)
  if (noted !== undefined) return noted
  const expanded = old?.spellings.at(-1)?.expands
  if (expanded?.length === 0) return []
  const seen = expansionsIn(typeof old?.value === 'string' ? old.value : '')
  const isReference = (one: string): boolean =>
    item.before?.kind === 'sealed'
      ? /^\$\{[A-Z][A-Z\d_]{2,}\}$/.test(one)
      : one.startsWith('${') || (expanded !== undefined && /^\$[A-Z_]/.test(one))
  return [
    ...(expanded ?? []),
    ...expansionsIn(text).filter((one) => isReference(one) && !seen.includes(one)),
  ]
}

/** Outside quotes, PHP or MySQL stops at these signs, or computes with them. */
export const iniSigns = /[=;#&|^~!()'"]/

/** In quotes, `E_ALL & ~E_NOTICE` would no longer be computed. */
const constantsOfPhp = /^(?=.*[A-Z]_[A-Z])[A-Z\d_ &|^~!()]+$/

/** Python's configparser takes quotes for a part of the value, so a file in its dialect gets none. */
function signsToQuote(own: readonly Setting[]): RegExp | undefined {
  const isOfPython = own.some(
    ({ written, names, file }) =>
      file.endsWith('.cfg') ||
      names[0] === 'DEFAULT' ||
      (written instanceof Plain
        ? /=|%\(\w+\)s/.test(written.text)
        : typeof written === 'string' && written.includes('\n')),
  )
  if (isOfPython) return undefined
  return own.some(({ spellings }) => spellings.at(-1)?.quote) ? iniSigns : /[=;]/
}
