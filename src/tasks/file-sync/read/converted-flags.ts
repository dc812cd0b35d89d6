/** Places the flags of a file of Unleash or flagd. Each is one value, as if it had been created on the page. */
import { badInput } from '../../../base/failures.js'
import { isAtOrBelow, isPath, pathOfName } from '../../../core/approval/index.js'
import { flagsFolder } from '../../../domain/flags/index.js'
import { convertFlags, valueAt, type RawValue } from '../../../domain/formats/index.js'
import { escapeLine } from '../../../domain/wording/index.js'
import type { Conversion, Placing, Setting } from './setting.js'

/** Returns undefined for any other file, and if the author has chosen the levels. Throws INPUT_INVALID. */
export function convertedSettings(
  document: RawValue,
  file: string,
  { below, levels, format, environment }: Placing,
): readonly Setting[] | undefined {
  const isData = format === 'json' || format === 'yaml'
  const found = isData && levels === Infinity ? convertFlags(document, environment) : undefined
  if (found === undefined) return undefined
  const { product, flags, notes } = found
  if (flags.size === 0)
    throw badInput(
      [`No flag of ${file} can be converted from ${product}.`, ...notes].map(escapeLine).join('\n'),
      'Write these flags by hand: docs/guides/flags.md.',
    )
  const prefix = below.endsWith(`/${flagsFolder}`) ? below : below + flagsFolder
  const count = `${flags.size} of ${flags.size + found.leftOut.length}`
  const conversion = {
    product,
    notes: [
      `${file}: ${count} flags of ${product} are converted, and go under ${prefix}.`,
      ...notes,
    ],
    leftOut: found.leftOut.map((name) => pathOfName(prefix, name)),
  }
  const shared = { file, prefix, format, conversion, isTyped: true, hasLevels: true }
  return [...flags].map(([name, written]) => {
    const path = pathOfName(prefix, name)
    const isRight: boolean = isPath(path)
    if (!isRight) throw badInput(`${file}: "${path}" is not a path.`, 'Rename that flag.')
    const value = valueAt(path, written)
    return { ...shared, path, names: [name], spellings: [undefined], written, value }
  })
}

export const conversionsOf = (settings: readonly Setting[]): readonly Conversion[] => [
  ...new Set(settings.flatMap(({ conversion }) => conversion ?? [])),
]

/** False if all files are converted. `pull` then has none to write to. */
export const hasOwnFiles = (settings: readonly Setting[]): boolean =>
  settings.length === 0 || settings.some(({ conversion }) => conversion === undefined)

/** Such a file says nothing of a service's other settings, nor of a flag that had to be written by hand. */
export function isComparedWith(settings: readonly Setting[]): (path: string) => boolean {
  const leftOut = conversionsOf(settings).flatMap((one) => one.leftOut)
  const hasOthers = hasOwnFiles(settings)
  const folders = [...new Set(settings.map(({ prefix }) => prefix))]
  const own = new Set(settings.map(({ path }) => path))
  return (path) =>
    (hasOthers || folders.some((folder) => path.startsWith(folder))) &&
    (own.has(path) || !leftOut.some((flag) => isAtOrBelow(path, flag)))
}
