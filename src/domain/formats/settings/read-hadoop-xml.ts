import { definedFields } from '../../../base/defined-fields.js'
import type { OddLine } from './line-setting.js'
import type { ConfigurationFile, FileSetting, Unread } from './flat-settings.js'

/** Reads `<property>` elements only. There is no support for a DTD, or for entities beyond the predefined five. */
export function readHadoopXml(text: string): ConfigurationFile {
  const settings: FileSetting[] = []
  const odd: OddLine[] = []
  const lineAt = lineCounter(text)
  // Replace comments with spaces, so that positions stay the same.
  const bare = text.replace(/<!--[\s\S]*?(-->|$)/g, (comment) => comment.replace(/[^\n]/g, ' '))
  const starts = [...bare.matchAll(startTags)]
  const between: (readonly [from: number, to: number])[] = [[0, starts[0]?.index ?? bare.length]]
  for (const [at, { index, 0: tag, 1: attributes = '' }] of starts.entries()) {
    const rest = bare.slice(index + tag.length, starts[at + 1]?.index)
    const end = attributes.endsWith('/') ? 0 : rest.indexOf('</property>')
    if (end === -1) {
      odd.push({ line: lineAt(index), why: 'a property that is not closed' })
      continue
    }
    between.push([index + tag.length + end, index + tag.length + rest.length])
    const inside = rest.slice(0, end)
    const partOf = (part: string) => elementOf(inside, part) ?? attributeOf(attributes, part)
    const name = partOf('name')
    const value = partOf('value')
    if (name === undefined || name.text === '') {
      odd.push({ line: lineAt(index), why: 'a property without a name' })
      continue
    }
    settings.push({
      name: name.text,
      text: value?.text ?? '',
      line: lineAt(index + tag.length + (value ?? name).index),
      ...definedFields({ note: partOf('description')?.text }),
    })
  }
  return { settings, odd, unread: unreadIn(bare, between) }
}

/** Finds what stands between the properties, apart from the frame that every such file has. */
function unreadIn(text: string, ranges: readonly (readonly [number, number])[]): readonly Unread[] {
  const lineAt = lineCounter(text)
  return ranges.flatMap(([from, to]) => {
    const rest = text.slice(from, to).replace(frame, (tag) => ' '.repeat(tag.length))
    const first = rest.search(/\S/)
    if (first === -1) return []
    const line = lineAt(from + first)
    return { line, lastLine: lineAt(from + rest.trimEnd().length), what: 'XML outside <property>' }
  })
}

const frame = /^<\/property>|<(\?xml|\/?configuration\b)[^<>]*>/g

/** No part can cross a `<`, so a search that fails ends at the next tag. */
const startTags = /<property(?=[\s/>])((?:[^<>"']|"[^<"]*"|'[^<']*')*)>/g

/** Hadoop also reads the short form `<property name="a" value="b"/>`. */
function attributeOf(
  attributes: string,
  name: string,
): { text: string; index: number } | undefined {
  for (const [, found, quoted = ''] of attributes.matchAll(/\s(\w+)\s*=\s*("[^"]*"|'[^']*')/g)) {
    if (found === name) return { text: unescape(quoted.slice(1, -1)).trim(), index: 0 }
  }
  return undefined
}

function elementOf(inside: string, name: string): { text: string; index: number } | undefined {
  const index = inside.indexOf(`<${name}>`)
  const end = inside.indexOf(`</${name}>`, index)
  if (index === -1 || end === -1) return undefined
  return { text: unescape(inside.slice(index + name.length + 2, end)).trim(), index }
}

const entities: Readonly<Record<string, string>> = {
  lt: '<',
  gt: '>',
  amp: '&',
  quot: '"',
  apos: "'",
}

const unescape = (text: string): string =>
  text.replace(/&(lt|gt|amp|quot|apos);/g, (_, name: string) => entities[name] ?? '')

/** Returns a function from an offset to its line. With ascending offsets, the text is scanned only once. */
function lineCounter(text: string): (index: number) => number {
  let line = 1
  let seen = 0
  return (index) => {
    if (index < seen) {
      line = 1
      seen = 0
    }
    for (; seen < index; seen++) if (text.charCodeAt(seen) === 10) line++
    return line
  }
}
