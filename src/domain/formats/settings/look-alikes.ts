import { isNode, isPair, isScalar, visit, type Document } from 'yaml'
import { specialSpace, specialSpaceIn } from '../../../base/pasted-text.js'

/** The same shape as the YAML parser's errors. */
interface LookAlike {
  readonly code: 'SPECIAL_SPACE' | 'UNSEEN_SIGN'
  readonly message: string
  readonly pos: readonly [number, number]
}

/**
 * Finds look-alike characters, such as no-break spaces and typographic quotes, that come with text copied from a page,
 * a chat or a word processor. The author sees the intended YAML, but the parser reads a different key or value. In a
 * quoted string they are allowed.
 */
export function findLookAlike(document: Document.Parsed): LookAlike | undefined {
  let found: LookAlike | undefined
  visit(document, {
    Scalar(_, node, ancestors) {
      if (node.type !== 'PLAIN' || typeof node.value !== 'string') return undefined
      const parent = ancestors.at(-1)
      const isName = isPair(parent) && parent.key === node
      const mayBeLine = isName || ancestors.length === 1
      const fault = faultIn(node.value, mayBeLine)
      if (fault === undefined) return undefined
      const why = `${isName ? nameIn(node.value) : placeOf(node.value, parent)} ${fault}`
      const start = isNode(node) && isScalar(node) ? (node.range?.[0] ?? 0) : 0
      const code = hasStraySpace(node.value) ? 'SPECIAL_SPACE' : 'UNSEEN_SIGN'
      found = { code, message: why, pos: [start, start] }
      return visit.BREAK
    },
  })
  return found
}

/** Shows keys but never values, because a value may be a password and errors end up in logs. */
function placeOf(text: string, parent: unknown): string {
  if (isPair(parent)) {
    return isScalar(parent.key) ? `the value of ${JSON.stringify(parent.key.value)}` : 'a value'
  }
  return lineColon.test(visible(text)) ? nameIn(text) : 'a value'
}

/** If a whole line was read as a key, shows it only up to its colon. */
function nameIn(text: string): string {
  const shown = visible(text)
  const colon = lineColon.exec(shown)
  return JSON.stringify(colon === null ? shown : shown.slice(0, colon.index + colon[0].length))
}

const lineColon = /:␣|：/u

/** `mayBeLine` is true where a look-alike colon would turn a whole line into one scalar. */
function faultIn(text: string, mayBeLine: boolean): string | undefined {
  const shown = visible(text)
  const place = /^␣/u.test(shown)
    ? 'at its beginning'
    : /:␣/u.test(shown)
      ? 'after a colon'
      : 'at its end'
  if (hasStraySpace(text)) {
    return `has a special space character ${place}, ${specialSpaceIn(text) ?? ''}: type it again, or use quotes if it is intended`
  }
  if (mayBeLine && text.includes('：')) {
    return 'has a full-width colon: write ": ", or use quotes if it is intended'
  }
  if (/^[“”„‟].*[“”]$|^[‘’‚].*[‘’]$/su.test(text)) {
    return `is in typographic quotes, which YAML reads as text: write " instead, or put ' around them if they are intended`
  }
  return undefined
}

const hasStraySpace = (text: string): boolean => edges.test(text) || visible(text).includes(':␣')

const visible = (text: string): string => text.replace(blanks, '␣')

const blanks = new RegExp(specialSpace, 'g')
const edges = new RegExp(`^${specialSpace.source}|${specialSpace.source}$`)
