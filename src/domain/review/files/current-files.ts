/** Shows the values under a prefix as the files that they were imported from. A sealed value stays sealed. */
import { isLayoutPath, layoutPathOf, parseLayout, type Path } from '../../../core/approval/index.js'
import { groupedBy } from '../../../base/grouped-by.js'
import { FileBounds, knownValueOf, syntaxOf, type FileSyntax } from '../../layouts/index.js'
import type { EntryView } from '../../queries/index.js'
import { contentLine, valueLines } from '../../differences/index.js'
import { escapeLine } from '../../wording/index.js'
import { needsOwnRow, writeSide, type FileSide, type FileSlot } from './write-side.js'

export interface CurrentFile {
  /** A prefix, or the path of a value that is shown by itself. */
  readonly name: string
  readonly syntax: FileSyntax | 'text'
  /** Each text is safe to print. A line that belongs to a setting has its path. */
  readonly lines: readonly { readonly text: string; readonly path?: Path | undefined }[]
}

type Entry = Pick<EntryView, 'path' | 'content'>

/** `entries` are those under the prefix, and the layouts above it. */
export function currentFiles(prefix: string, entries: readonly Entry[]): readonly CurrentFile[] {
  const layouts = entries
    .filter(({ path }) => isLayoutPath(path))
    .map(({ path, content }) => [path, knownValueOf(content)] as const)
  const bounds = new FileBounds([], new Map(layouts))
  const byFile = groupedBy(
    entries.filter(({ path }) => !isLayoutPath(path)),
    ({ path }) => bounds.laidOutOver(path).find((file) => file.startsWith(prefix)) ?? prefix,
  )
  return [...byFile].flatMap(([file, settings]) => writeFile(file, settings, layouts))
}

function writeFile(
  prefix: string,
  settings: readonly Entry[],
  layouts: FileSide['layouts'],
): readonly CurrentFile[] {
  const named = syntaxOf(parseLayout(new Map(layouts).get(layoutPathOf(prefix))))
  const areVariables = settings.every(({ path }) => /^[A-Z_\d]+$/.test(path.slice(prefix.length)))
  for (const syntax of new Set<FileSyntax>([named ?? (areVariables ? 'env' : 'yaml'), 'yaml'])) {
    // Outside an imported file, a text of several lines is a file itself, such as nginx.conf.
    const apart = new Set(
      settings.filter(({ content }) => needsOwnRow(knownValueOf(content), named ? syntax : 'env')),
    )
    if (apart.size === settings.length) break
    const slots = new Map(settings.map((entry) => [entry.path, slotOf(entry, apart.has(entry))]))
    const written = writeSide({ prefix, slots, layouts }, syntax)
    if (written === undefined) continue
    const lines = written.map(({ text, escape, path }) => ({ text: escape(text, []), path }))
    return [{ name: prefix, syntax, lines }, ...Array.from(apart, writeValue)]
  }
  return settings.map(writeValue)
}

function slotOf({ content }: Entry, isApart: boolean): FileSlot {
  if (isApart) return { label: '(shown below)' }
  return content.kind === 'sealed' ? { label: contentLine(content) } : { value: content.value }
}

function writeValue({ path, content }: Entry): CurrentFile {
  const value = content.kind === 'sealed' ? contentLine(content) : content.value
  const isText = typeof value === 'string'
  const texts = isText ? value.replace(/\n$/, '').split('\n').map(keepingTabs) : valueLines(value)
  return {
    name: path,
    syntax: isText ? 'text' : 'json',
    lines: texts.map((text) => ({ text, path })),
  }
}

/** Many files are indented with tabs, which would be hard to read as escapes. */
const keepingTabs = (line: string): string => line.split('\t').map(escapeLine).join('\t')
