/** Says what `check` has compared and what it has not read, so that nobody takes its silence for a working file. */
import { groupedBy } from '../../base/grouped-by.js'
import { counted, firstFew, truncate } from '../../base/wording.js'
import type {
  ConfigurationFile,
  FileSetting,
  KnownGood,
  Unread,
} from '../../domain/formats/index.js'
import { escapeLine } from '../terminal-text.js'

type Place = Pick<Unread, 'line' | 'lastLine'> & { readonly name?: string }

export interface CheckCoverage {
  /** A known-good file has these keys with the same values. */
  readonly same: readonly FileSetting[]
  /** The known-good files have these keys, with other values. */
  readonly differing: readonly FileSetting[]
  /** No known-good file has these keys. */
  readonly unmatched: readonly FileSetting[]
  readonly unread: readonly (Unread & Place)[]
}

export function coverageOf(file: ConfigurationFile, known: KnownGood): CheckCoverage {
  const accepted = new Map<string, Set<string>>()
  for (const { name, text } of known.files.flat())
    accepted.set(name, (accepted.get(name) ?? new Set<string>()).add(text))
  const read: FileSetting[] = []
  const unread: (Unread & Place)[] = [...(file.unread ?? [])]
  for (const setting of file.settings) {
    const what = unreadIn(setting)
    if (what === undefined) read.push(setting)
    else unread.push({ ...setting, what })
  }
  return {
    same: read.filter(({ name, text }) => accepted.get(name)?.has(text) === true),
    differing: read.filter(({ name, text }) => accepted.get(name)?.has(text) === false),
    unmatched: read.filter(({ name }) => !accepted.has(name)),
    unread: unread.sort((a, b) => a.line - b.line),
  }
}

/** The rules see each value as one text, whatever further settings it holds or stands for. */
function unreadIn({ name, text, lastLine }: FileSetting): string | undefined {
  if (/(^|\.)include(_?(dir|if_exists|optional))?$/i.test(name) && /[./]/.test(text))
    return 'included files'
  if (/\{\{|\$\{/.test(text)) return 'placeholders'
  if (/(^|[\s[])\{|;\s+\w+\s/.test(text)) return 'the inside of blocks'
  return lastLine !== undefined || text.trim().includes('\n')
    ? 'values of several lines'
    : undefined
}

export function coverageLines(coverage: CheckCoverage, knownGood: number): readonly string[] {
  const { same, differing, unmatched, unread } = coverage
  const lines = [
    knownGood > 0 &&
      `compared with ${counted(knownGood, 'known-good file')}: ${counted(same.length + differing.length, 'setting')}`,
    differing.length > 0 &&
      `new values, checked only for common mistakes: ${placesText(differing)}`,
    knownGood === 0
      ? `checked with general rules only: ${counted(unmatched.length, 'setting')}; add --valid <dir> to compare with known-good files`
      : unmatched.length > 0 &&
        `in no known-good file, checked with general rules only: ${placesText(unmatched)}`,
    ...[...groupedBy(unread, ({ what }) => what)].map(
      ([what, places]) => `not read: ${what}, at ${placesText(places)}`,
    ),
    "not checked: the program's own syntax, missing settings, and the order of lines",
  ]
  return [
    ...lines.filter((line) => line !== false).map((line) => `  ${line}`),
    'Only the program itself can tell whether it starts with this file.',
  ]
}

const placesShownMax = 5

function placesText(places: readonly Place[]): string {
  return firstFew(places, placesShownMax, ({ line, lastLine = line, name = '' }) => {
    const at = lastLine === line ? `line ${line}` : `lines ${line}-${lastLine}`
    return name === '' ? at : `${at} (${escapeLine(truncate(name, 60))})`
  })
}
