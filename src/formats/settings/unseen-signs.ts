import { isNode, isPair, isScalar, visit, type Document } from 'yaml'

/** As the parser has its own errors. */
interface UnseenSign {
  readonly code: 'UNSEEN_SIGN'
  readonly message: string
  readonly pos: readonly [number, number]
}

/**
 * Signs that look like others and mean nothing to YAML: they come with text that was copied from a page, a chat
 * or a word processor. Whoever reads the file sees what was meant, the parser another value or another name.
 * In quotes each of them is a part of the text.
 */
export function findUnseenSign(document: Document.Parsed): UnseenSign | undefined {
  let found: UnseenSign | undefined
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
      found = { code: 'UNSEEN_SIGN', message: why, pos: [start, start] }
      return visit.BREAK
    },
  })
  return found
}

/** Names are shown and values never: one may be a password, and errors end up in logs. */
function placeOf(text: string, parent: unknown): string {
  if (isPair(parent)) {
    return isScalar(parent.key) ? `the value of ${JSON.stringify(parent.key.value)}` : 'a value'
  }
  return lineColon.test(visible(text)) ? nameIn(text) : 'a value'
}

/** Up to the colon where a whole line was taken for a name. */
function nameIn(text: string): string {
  const shown = visible(text)
  const colon = lineColon.exec(shown)
  return JSON.stringify(colon === null ? shown : shown.slice(0, colon.index + colon[0].length))
}

const lineColon = /:␣|：/u

/** `mayBeLine`: where a colon that is none leaves a whole line as one name. */
function faultIn(text: string, mayBeLine: boolean): string | undefined {
  const shown = visible(text)
  const place = /^␣/u.test(shown)
    ? 'at its beginning'
    : /:␣/u.test(shown)
      ? 'after a colon'
      : 'at its end'
  if (edges.test(text) || shown.includes(':␣')) {
    return `has a special space character ${place}: type it again, or use quotes if it is intended`
  }
  if (mayBeLine && text.includes('：')) {
    return 'has a full-width colon: write ": ", or use quotes if it is intended'
  }
  if (/^[“”„‟].*[“”]$|^[‘’‚].*[‘’]$/su.test(text)) {
    return `is in typographic quotes, which YAML reads as text: write " instead, or put ' around them if they are intended`
  }
  return undefined
}

const visible = (text: string): string => text.replace(blanks, '␣')

/** No-break and other wide, thin or empty blanks; a byte order mark within a text. */
const blank = '[\\u00a0\\u1680\\u2000-\\u200b\\u202f\\u205f\\u2060\\u3000\\ufeff]'
const blanks = new RegExp(blank, 'gu')
const edges = new RegExp(`^${blank}|${blank}$`, 'u')
