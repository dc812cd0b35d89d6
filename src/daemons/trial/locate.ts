/** Finds the place in a change's difference that a program's message is about. */
import path from 'node:path'
import { isLayoutPath } from '../../core/approval/index.js'
import type { FindingPlace } from '../../domain/checks/index.js'
import type { Json } from '../../core/signing/index.js'
import type { TriedFile } from './program.js'

type Values = ReadonlyMap<string, Json>

/** `written` are the paths of the change that the program reads. `values` are the active and the proposed ones. */
export function locate(
  message: string,
  files: readonly TriedFile[],
  written: readonly string[],
  [active, proposed]: readonly Values[] = [],
): FindingPlace | undefined {
  const texts = new Map(
    written.flatMap((at) => {
      const value = proposed?.get(at)
      return typeof value === 'string' && value.includes('\n') ? [[at, value] as const] : []
    }),
  )
  const named = namedLine(message, files)
  const atLine = named && (named.file.places()[named.line - 1] ?? inIncludedText(named, texts))
  if (atLine !== undefined) return atLine
  const at = namedPath(message, written)
  if (at === undefined) return undefined
  const before = active?.get(at)
  const after = texts.get(at)
  const line = typeof before === 'string' && after ? editedLine(message, before, after) : undefined
  return line === undefined ? { path: at } : { path: at, line }
}

interface FileLine {
  readonly file: TriedFile
  readonly line: number
}

/** Understands `nginx.conf:12` and `line 12`. */
function namedLine(message: string, files: readonly TriedFile[]): FileLine | undefined {
  const named = files.filter((file) => message.includes(path.basename(file.path)))
  for (const file of named) {
    const rests = message.split(`${path.basename(file.path)}:`).slice(1)
    const line = rests.map((rest) => /^\d+/.exec(rest)?.[0]).find((one) => one !== undefined)
    if (line !== undefined) return { file, line: Number(line) }
  }
  // eslint-disable-next-line local/no-sentence-matching -- The tried program wrote it.
  const line = /\bline:? (\d+)/i.exec(message)?.[1]
  const namesOtherFile = /\/\w[\w-]*\.[a-z]{2,}\b/.test(message)
  const [file, ...others] = named.length > 0 || namesOtherFile ? named : files
  return file && line !== undefined && others.length === 0
    ? { file, line: Number(line) }
    : undefined
}

/** A template has no places of its own, but it may include a text as it is. */
function inIncludedText(
  { file: { content }, line }: FileLine,
  texts: ReadonlyMap<string, string>,
): FindingPlace | undefined {
  for (const [at, text] of texts) {
    const start = content.indexOf(text.trimEnd())
    if (start < 0) continue
    const inner = line - content.toString('utf8', 0, start).split('\n').length + 1
    if (inner >= 1 && inner <= text.trimEnd().split('\n').length) return { path: at, line: inner }
  }
  return undefined
}

/** Returns the only new line of a text, or else the one new line that has the most words of the message. */
function editedLine(message: string, before: string, after: string): number | undefined {
  const known = new Set(before.split('\n'))
  const said = wordsOf(message)
  const [best, second] = after
    .split('\n')
    .flatMap((text, at) =>
      known.has(text) || text.trim() === ''
        ? []
        : [{ line: at + 1, shared: [...wordsOf(text)].filter((word) => said.has(word)).length }],
    )
    .sort((one, other) => other.shared - one.shared)
  return best?.shared === second?.shared ? undefined : best?.line
}

const wordsOf = (text: string): ReadonlySet<string> => new Set(text.toLowerCase().match(/[\w-]+/g))

function namedPath(message: string, written: readonly string[]): string | undefined {
  const words = wordsOf(message)
  const settings = written.filter((at) => !isLayoutPath(at))
  const named = settings.filter((at) => words.has(path.posix.basename(at).toLowerCase()))
  const [found, ...others] = named.length > 0 ? named : settings
  return others.length > 0 ? undefined : found
}
