import { definedFields } from '../../base/defined-fields.js'
import type { OddLine } from './read-lines.js'
import type { ConfigurationFile, FileSetting } from './flat-settings.js'

/** Reads `<property>` elements only. There is no support for a DTD, or for entities beyond the predefined five. */
export function readHadoopXml(text: string): ConfigurationFile {
  const settings: FileSetting[] = []
  const odd: OddLine[] = []
  const lineAt = lineCounter(text)
  // Replace comments with spaces, so that positions stay the same.
  const bare = text.replace(/<!--[\s\S]*?(-->|$)/g, (comment) => comment.replace(/[^\n]/g, ' '))
  const end = bare.lastIndexOf('</property>')
  // Cut off the text after the last end tag, where every failed search would scan to the end of the file.
  const whole = bare.slice(0, end === -1 ? 0 : end + '</property>'.length)
  for (const { index, 1: inside = '' } of whole.matchAll(/<property>([\s\S]*?)<\/property>/g)) {
    const name = elementOf(inside, 'name')
    const value = elementOf(inside, 'value')
    if (name === undefined || name.text === '') {
      odd.push({ line: lineAt(index), why: 'a property without a name' })
      continue
    }
    const note = elementOf(inside, 'description')?.text
    settings.push({
      name: name.text,
      text: value?.text ?? '',
      line: lineAt(index + '<property>'.length + (value ?? name).index),
      ...definedFields({ note }),
    })
  }
  const open = bare.lastIndexOf('<property>')
  if (open > end) {
    odd.push({ line: lineAt(open), why: 'a property that is not closed' })
  }
  return { settings, odd }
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
