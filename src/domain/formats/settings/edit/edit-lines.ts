/** Edits `.env`, `.properties` and INI. */
import { badInput } from '../../../../base/failures.js'
import { otherShellCode } from '../expansions.js'
import type { LineSetting } from '../line-setting.js'
import { isRawMap, type RawMap, type RawValue } from '../raw-value.js'
import { lineReaders } from '../read-lines.js'
import { spellingOf } from '../spelling.js'
import { cannotHold, namesOf, type WrittenPlace } from '../write/places.js'
import { propertiesKey } from '../write/write-properties.js'
import { arrangeLines, arrangeSections, type LineEntry } from './arrange-lines.js'
import { isCollection, valueOf, wordOf } from './compare.js'
import { spellingsIn } from './line-values.js'
import { match } from './match.js'
import { applyEdits, EditedSource, spansOf, withBlanks, type LineSpan } from './source.js'

type LineFormat = keyof typeof lineReaders

/** A setting with its whole lines. */
type Located = LineSetting & LineSpan

/** What stands around a value in its line. */
interface Frame {
  /** The indentation, and `export`. */
  readonly lead: string
  readonly key: string
  readonly separator: string
  readonly tail: string
}

const comments: Readonly<Record<LineFormat, RegExp>> = {
  env: /(?<![^\n])[^\S\n]*#[^\n]*/g,
  'docker-env': /(?<![^\n])[^\S\n]*#[^\n]*/g,
  properties: /(?<![^\n])[ \t\f]*[#!][^\n]*/g,
  ini: /(?<![^\n])[^\S\n]*[#;][^\n]*/g,
}

export function editLines(text: string, format: LineFormat, tree: RawValue): string {
  const wanted = namesOf(format, tree)
  const { settings, headers = new Map<string, number>() } = lineReaders[format](text)
  // Only INI has comments between the lines of a value.
  const values = format === 'ini' ? [] : settings.map(({ span }) => span)
  const source = new EditedSource(text, spansOf(withBlanks(text, values), comments[format]))
  const lines = spansOf(text, /[^\n]*\n/g)
  const startOf = (line: number): number => lines[line - 1]?.start ?? 0
  const located = settings.map((setting) => ({
    ...setting,
    start: startOf(setting.line),
    end: source.lineAt(setting.span.end).end,
  }))
  const bySection = new Map(['', ...headers.keys()].map((name): [string, Located[]] => [name, []]))
  for (const setting of located) bySection.get(setting.section)?.push(setting)
  const settingsIn = (section: string): readonly Located[] => bySection.get(section) ?? []
  const editor = new LineEditor(source, format, located)
  const isSection = (name: string): boolean =>
    format === 'ini' && isRawMap(wanted.get(name) ?? null)
  const positions = new Map(Array.from(headers.keys(), (name, at) => [name, at]))
  const names = [...wanted.keys()]
  const sections = names.filter(isSection).map((name) => {
    if (/^$|[[\]\r\n\0]/.test(name) || name !== name.trim()) {
      throw cannotHold(format, [name], 'a section cannot have this name')
    }
    const members = namesOf(format, wanted.get(name) ?? null)
    const entries = editor.entries(settingsIn(name), members, [...members.keys()], [name])
    return { from: positions.get(name), text: `[${name}]\n`, settings: entries }
  })
  const top = editor.entries(
    settingsIn(''),
    wanted,
    names.filter((name) => !isSection(name)),
    [],
  )
  const oldSections = Array.from(headers, ([name, line]) => ({
    header: source.lineAt(startOf(line)),
    settings: settingsIn(name),
  }))
  return arrangeSections(
    source,
    { settings: settingsIn(''), sections: oldSections },
    { settings: top, sections },
  )
}

class LineEditor {
  readonly #source: EditedSource
  readonly #format: LineFormat
  /** The style for a setting that has no neighbour to follow. */
  readonly #usual: Frame

  constructor(source: EditedSource, format: LineFormat, all: readonly Located[]) {
    this.#source = source
    this.#format = format
    const model = all.find(({ text }) => /^./.test(text))
    this.#usual = model
      ? this.#frameOf(model)
      : { lead: '', key: '', separator: format === 'ini' ? ' = ' : '=', tail: '' }
  }

  entries(
    old: readonly Located[],
    wanted: RawMap,
    names: readonly string[],
    outer: WrittenPlace,
  ): readonly LineEntry[] {
    const positions = new Map(old.map(({ name }, at) => [name, at]))
    let neighbour = old[0] === undefined ? this.#usual : this.#frameOf(old[0])
    const entries = names.map((name, at): LineEntry => {
      const from = positions.get(name)
      const setting = old[from ?? -1]
      if (setting !== undefined) neighbour = this.#frameOf(setting)
      const frame = setting === undefined ? this.#frameLike(neighbour, name) : neighbour
      const text = this.#line(setting, frame, wanted, name, outer)
      // A backslash at the end of the file would continue into a line that comes after it.
      const isOpen = this.#format === 'properties' && setting?.span.end === this.#source.text.length
      return { from, text: isOpen && at < names.length - 1 ? `${text}\n` : text }
    })
    return this.#format === 'ini' ? withoutContinuing(entries) : entries
  }

  #line(
    old: Located | undefined,
    frame: Frame,
    wanted: RawMap,
    name: string,
    outer: WrittenPlace,
  ): string {
    const format = this.#format
    const refuse = (why: string): Error => cannotHold(format, [...outer, name], why)
    const value = wanted.get(name) ?? null
    if (isCollection(value)) throw refuse('a list or a mapping would be read back as a text')
    const text = wordOf(value)
    const isString = typeof valueOf(value) === 'string'
    const quote = format === 'ini' ? spellingOf(wanted, name)?.quote : undefined
    const holdsValue = (read: LineSetting | undefined): boolean =>
      read?.name === name &&
      (read.isAlone ? null : read.text) === text &&
      (isString || !read.isQuoted)
    if (old && holdsValue(old) && (quote ?? old.quote) === old.quote) return this.#source.slice(old)
    if (text === null && outer.length === 0) throw refuse('the format has no null')
    if (text?.includes('\0') === true && format !== 'properties')
      throw refuse('it has a NUL character')
    // A shell that runs the file would take any other name for a command.
    if (old === undefined && format === 'env' && !/^[\p{L}\w.-]+$/u.test(name)) {
      throw refuse('the name of a variable has only letters, digits and _ . -')
    }
    const expands = format === 'env' ? spellingOf(wanted, name)?.expands : undefined
    const isNewCode = (one: string): boolean =>
      one === otherShellCode || (one.startsWith('$(') && old?.expands?.includes(one) !== true)
    if (isString && expands?.some(isNewCode) === true) {
      throw badInput(
        `The new value of ${name} runs a command or a calculation when a shell reads the file.`,
        `Read it with \`countersign drift\`, and make this change in the file by hand. To go without it, add --use-file ${name}.`,
      )
    }
    const written = old && this.#source.slice(old.span)
    const offers =
      text === null
        ? [frame.lead + frame.key + frame.tail]
        : spellingsIn[format]({
            text,
            isString,
            old: written,
            quote,
            expands,
            indent: frame.lead,
          }).map((each) => this.#fill(frame, each, written))
    const line = offers.find((offer) => {
      const { settings, odd } = lineReaders[format](
        outer.length > 0 ? `[section]\n${offer}` : offer,
      )
      return (
        !/[\r\0]/.test(offer) &&
        odd.length === 0 &&
        settings.length === 1 &&
        holdsValue(settings[0])
      )
    })
    if (line === undefined) throw refuse('its name or value would be read back differently')
    return old !== undefined && format === 'ini' ? this.#withInnerComments(old, line) : line
  }

  #frameOf({ start, end, span, name }: Located): Frame {
    const { text } = this.#source
    const head = text.slice(start, span.start)
    const lead =
      (this.#format === 'env' ? /^\s*(export\s+(?=[^\s=]))?/ : /^[ \t]*/).exec(head)?.[0] ?? ''
    const rest = head.slice(lead.length)
    const key =
      this.#format === 'properties'
        ? (/^(?:\\\n[ \t]*|\\.|[^ \t\f=:])*/s.exec(rest)?.[0] ?? '')
        : name
    const separator = rest.slice(key.length)
    const tail = text.slice(span.end, end) || '\n'
    // The blanks between an empty value and its comment belong to the comment.
    const cut = tail.startsWith('#') ? separator.trimEnd().length : separator.length
    return { lead, key, separator: separator.slice(0, cut), tail: separator.slice(cut) + tail }
  }

  /** A new setting is written as its neighbour is. If that is padded to a column, so is the new one. */
  #frameLike(neighbour: Frame, name: string): Frame {
    const key = this.#format === 'properties' ? propertiesKey(name) : name
    const separator = neighbour.separator
      .replace(/\\\n[^]*/, '')
      .replace(/^ {2,}/, ({ length }) =>
        ' '.repeat(Math.max(1, neighbour.key.length + length - key.length)),
      )
    return { lead: neighbour.lead, key, separator, tail: '\n' }
  }

  #fill({ lead, key, separator, tail }: Frame, value: string, old = ''): string {
    const isEmpty = /^(\n|$)/.test(value)
    const wasEmpty = /^(\n|$)/.test(old)
    const sign = separator || this.#usual.separator
    const spaced = isEmpty
      ? sign.replace(/(?<=[=:])[^]*/, '')
      : wasEmpty
        ? sign.replace(/\s[=:]$/, '$& ')
        : sign
    // Java would take the blanks at the end of the line for a part of the new value.
    return lead + key + spaced + value + (this.#format === 'properties' ? '\n' : tail)
  }

  /** Edits a value of several lines line by line, so that the comments between them stay. */
  #withInnerComments(old: LineSpan, line: string): string {
    if (this.#source.commentLinesIn(old) === '') return line
    const text = this.#source.slice(old)
    const source = new EditedSource(text, spansOf(text, comments.ini))
    const [first = '', ...further] = line.split(/(?<=\n)/)
    const spans = spansOf(text, /[^\n]*\n/g).filter(
      ({ start }) => start > 0 && source.lineAt(start).kind !== 'comment',
    )
    const origins = match(
      spans.map((span) => source.slice(span)),
      further,
      (each) => each.trim(),
      () => [],
    )
    const entries = further.map((each, at) => ({ from: origins[at], text: each }))
    const { end } = source.lineAt(0)
    return applyEdits(text, [
      { start: 0, end, text: first },
      ...arrangeLines(source, spans, entries, { start: end }),
    ])
  }
}

/** In INI, a setting that is indented deeper than the one before it would continue that one's value. */
function withoutContinuing(entries: readonly LineEntry[]): readonly LineEntry[] {
  let deepest = Infinity
  return entries.map(({ from, text }) => {
    const indent = text.search(/\S/)
    const excess = Math.max(0, indent - deepest)
    deepest = /[=:]/.test(text) ? indent - excess : Infinity
    return { from, text: text.slice(excess) }
  })
}
