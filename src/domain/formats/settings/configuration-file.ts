/**
 * Reads a configuration file as a flat list of settings with line numbers, for `countersign check`.
 *
 * It uses the parsers of `import`, so both commands see the same values. But `check` also has to report on files that
 * `import` refuses: other formats, templates, and files with mistakes. Those go to the more tolerant readers.
 */
import { readdir } from 'node:fs/promises'
import path from 'node:path'
import { CountersignError } from '../../../base/errors.js'
import { badInput, readFailure } from '../../../base/failures.js'
import { findOpeningFence, findPasteFault } from '../../../base/pasted-text.js'
import { looksLikeJson } from '../documents/read-document.js'
import { readTextFile } from '../documents/read-text.js'
import type { LineSetting } from './line-setting.js'
import { lineReaders } from './read-lines.js'
import { formatOf } from './formats.js'
import {
  flattenJson,
  flattenYaml,
  type ConfigurationFile,
  type FileSetting,
  type Unread,
} from './flat-settings.js'
import { readLooseLines } from './read-loose-lines.js'
import { readHadoopXml } from './read-hadoop-xml.js'

export function readConfiguration(file: string, text: string): ConfigurationFile {
  const read = readByKind(file, text)
  const readWhole = (other: string): void => {
    const [odd] = readByKind(file, other).odd
    if (odd !== undefined) throw badInput(odd.why)
  }
  const fault = read.odd.length === 0 ? findOpeningFence(text) : findPasteFault(text, readWhole)
  const unread = [...(read.unread ?? []), ...findIncludes(text)]
  return { ...read, unread, ...(fault !== undefined && { odd: [fault] }) }
}

/** MySQL's `!include` and sudo's `#include` look like comments to the readers. */
function findIncludes(text: string): readonly Unread[] {
  return text
    .split('\n')
    .flatMap((line, at) =>
      /^(\s*!|#)include(dir)?\s+[^\s=]/.test(line) ? { line: at + 1, what: 'included files' } : [],
    )
}

/** Picks the reader by the file's extension, or by its content if the extension does not decide. */
function readByKind(file: string, text: string): ConfigurationFile {
  if (/^\s*</.test(text)) return readHadoopXml(text)
  const ending = path.extname(file).toLowerCase()
  const format = formatOf(file) ?? (ending === '' ? 'env' : undefined)
  if (format === 'yaml' || format === 'json' || /^\s*\{/.test(text)) {
    const json = looksLikeJson(text) ? flattenJson(text) : undefined
    if (json === undefined || 'settings' in json) return json ?? flattenYaml(text)
    // The text is YAML in braces, or JSON with a mistake. The YAML parser can continue after a mistake.
    const yaml = flattenYaml(text)
    const isMistake = format === 'json' && yaml.odd.length === 0
    return isMistake ? { ...yaml, odd: [json] } : yaml
  }
  const imported = format === undefined || format === 'toml' ? undefined : lineReaders[format](text)
  if (imported?.odd.length === 0) return { settings: withNotes(imported.settings, text), odd: [] }
  const unseen = imported?.odd.filter(({ namesSpace }) => namesSpace === true) ?? []
  if (unseen.length > 0) return { ...readLooseLines(text), odd: unseen }
  const isYaml = !['.properties', '.ini', '.cnf', '.toml'].includes(ending) && looksLikeYaml(text)
  return isYaml ? flattenYaml(text) : readLooseLines(text)
}

/** Adds to each setting the comment lines directly above it and the comment after its value. */
function withNotes(settings: readonly LineSetting[], fileText: string): readonly FileSetting[] {
  const lines = fileText.split('\n')
  let previousLine = 0
  return settings.map(({ section, name, text, line, comment = '' }) => {
    const above = lines.slice(previousLine, line - 1).map((each) => each.trim())
    previousLine = line
    const comments = above
      .slice(above.lastIndexOf('') + 1)
      .filter((each) => /^[#;!]/.test(each))
      .map((each) => each.replace(/^[#;!/\s]+/, ''))
    if (comment !== '') comments.push(comment)
    return {
      name: section === '' ? name : `${section}.${name}`,
      text,
      line,
      ...(comments.length > 0 && { note: comments.join(' ') }),
    }
  })
}

/** Returns true if every unindented line is `name:`, a list item, a document marker or a comment. */
function looksLikeYaml(text: string): boolean {
  const lines = text.split(/\r?\n/).filter((line) => /^[^\s#]/.test(line))
  return (
    lines.length > 0 &&
    lines.every((line) => /^(["']?[\w./-]+["']?\s*:(\s|$)|- |---|\.\.\.)/.test(line))
  )
}

export interface KnownGood {
  readonly files: readonly (readonly FileSetting[])[]
  /** The files that could not be read in full. */
  readonly odd: readonly string[]
}

/** Reads every file directly in a folder, except hidden files and the file that is being checked. */
export async function readKnownGood(folder: string, checkedFile: string): Promise<KnownGood> {
  const files: (readonly FileSetting[])[] = []
  const odd: string[] = []
  for (const name of await filesIn(folder)) {
    const file = path.join(folder, name)
    if (file === checkedFile) continue
    const read = await readOne(file)
    if (read === undefined || read.odd.length > 0) odd.push(name)
    if (read !== undefined && read.settings.length > 0) files.push(read.settings)
  }
  if (files.length === 0) {
    throw badInput(`${folder} has no other readable configuration file.`)
  }
  return { files, odd }
}

async function filesIn(folder: string): Promise<readonly string[]> {
  try {
    const entries = await readdir(folder, { withFileTypes: true })
    return entries
      .filter((entry) => !entry.isDirectory() && !entry.name.startsWith('.'))
      .map(({ name }) => name)
      .sort()
  } catch (error) {
    if (error instanceof Error && 'code' in error) throw readFailure(folder, error)
    throw error
  }
}

/** Returns undefined for a binary or oversized file, so that one such file does not stop the check. */
async function readOne(file: string): Promise<ReturnType<typeof readConfiguration> | undefined> {
  try {
    return readConfiguration(file, await readTextFile(file))
  } catch (error) {
    if (error instanceof CountersignError) return undefined
    throw error
  }
}
