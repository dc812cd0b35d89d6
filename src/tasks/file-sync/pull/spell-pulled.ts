/** Spells the pulled values of `.env` and INI, so that the file's own program reads what was meant. */
import { nameOfSegment } from '../../../core/approval/index.js'
import { badInput } from '../../../base/failures.js'
import {
  flatVariableName,
  isRawMap,
  setMember,
  spellingOf,
  type RawMap,
  type RawValue,
  type Spelling,
} from '../../../domain/formats/index.js'
import { spellerOf } from './choose-spelling.js'
import type { Pulled } from './plan-pull.js'
import type { Setting } from '../read/setting.js'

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
  const speller = spellerOf(own, keepsQuotes)
  const spellings = new Map<string, Spelling>()
  for (const { item, value, setBy } of pulled) {
    const { spelling } = typeof value === 'string' ? speller(item.path, value, setBy) : {}
    if (spelling === undefined) continue
    const key = flatVariableName(item.path.slice(prefix.length).split('/').map(nameOfSegment))
    const had = before.get(item.path)?.spellings.at(-1)?.expands ?? []
    const added = spelling.expands?.filter((one) => !had.includes(one)) ?? []
    if (setBy?.from !== 'this file') refuseEarlyReferences(tree, key, added)
    spellings.set(key, spelling)
  }
  const spell = (mapping: RawMap, above: readonly string[]): RawMap => {
    const result = new Map<string, RawValue>()
    for (const [name, value] of mapping) {
      const place = [...above, name]
      const usual = spellingOf(mapping, name)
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
