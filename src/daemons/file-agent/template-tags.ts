/** Finds the tags in the text of a template. */
import type { CountersignError } from '../../base/errors.js'
import { escapeNames } from './escape-names.js'
import type { TemplateSurroundings } from './template-misreading.js'

export interface Tag {
  readonly words: string
  readonly line: number
  readonly around: TemplateSurroundings
}

type Fault = (at: Pick<Tag, 'line'>, message: string, next?: string) => CountersignError

/**
 * Splits a template into text and tags. A tag cannot span lines. A block tag alone on its line leaves no empty line.
 */
export function split(text: string, fault: Fault): readonly (string | Tag)[] {
  const parts: (string | Tag)[] = []
  for (const [index, whole] of text.split(/(?<=\n|\r(?!\n))/).entries()) {
    const found = splitLine(whole, index + 1, fault)
    const tags = found.filter((part) => typeof part === 'object')
    const around = found.filter((part) => typeof part === 'string').join('')
    const isAlone = tags.length === 1 && /^(each|if|else|end)\b/.test(tags[0]?.words ?? '')
    for (const part of isAlone && around.trim() === '' ? tags : found) {
      const last = parts.at(-1)
      if (typeof part === 'string' && typeof last === 'string') parts.splice(-1, 1, last + part)
      else parts.push(part)
    }
  }
  return parts
}

/** Returns alternating text and tags, starting and ending with text. */
function splitLine(text: string, line: number, fault: Fault): readonly (string | Tag)[] {
  const parts: (string | Tag)[] = []
  let from = 0
  let earlier = ''
  for (;;) {
    const open = text.indexOf('{{', from)
    const before = text.slice(from, open === -1 ? undefined : open)
    const slip = mistypedTag.exec(before)?.[0]
    if (slip !== undefined) {
      throw fault(
        { line },
        `${slip} looks like a tag, but does not begin with {{`,
        'Begin the tag with {{. If this is literal text, write {{ "{" }} for its first brace.',
      )
    }
    parts.push(before)
    if (open === -1) return parts
    const close = endOfTag(text, open + 2)
    if (close === null) {
      const shown = text.slice(open, open + 60).trimEnd()
      throw fault(
        { line },
        `${shown} is not closed`,
        'A tag ends with }} on the same line. For two literal braces, write {{ "{{" }}.',
      )
    }
    from = close + 2
    const around = { before: earlier + before, after: text.slice(from) }
    parts.push({ words: escapeNames(text.slice(open + 2, close).trim()), line, around })
    earlier = `${around.before}x`
  }
}

/** Matches a mistyped tag: one opening brace, or the full-width braces of a Chinese or Japanese keyboard. */
const mistypedTag = (() => {
  // The pattern is narrow because other text in braces is common: `{ matchLabels: { name: web }}`, `{ /srv/a: /a }}`.
  const item = String.raw`(?:name|value)(?:#[^\s{}]*)?`
  const path = String.raw`\/[^\s{}]*`
  const reference = String.raw`[ \t]+(?:(?:text|json|tree|env|shell|yaml|toml|properties|ini|each|if)[ \t]+)?(?:${path}|${item})`
  const close = String.raw`[ \t]*\}\}`
  const end = String.raw`(?:[ \t]+or[ \t][^{}]*\}\}|${close})`
  const tag = String.raw`(?:${reference}|\/[\w.~-]+\/[^\s{}]*)${end}|[ \t]+(?:else|end)${close}`
  return new RegExp(String.raw`(?<!\{)\{(?:${tag})|｛｛[^｛｝]*｝｝`)
})()

/** Returns the position of the tag's `}}`, or null. JSON inside the tag may have its own braces and strings. */
function endOfTag(line: string, from: number): number | null {
  let depth = 0
  for (let at = from; at < line.length; at += 1) {
    const sign = line[at]
    if (sign === '"') {
      jsonText.lastIndex = at
      if (!jsonText.test(line)) return null
      at = jsonText.lastIndex - 1
    } else if (sign === '{') depth += 1
    else if (sign === '}' && depth > 0) depth -= 1
    else if (sign === '}') return line[at + 1] === '}' ? at : null
  }
  return null
}

const jsonText = /"(?:[^"\\]|\\.)*"/y
