/** Reports texts that were cut off, merged badly, overwritten by an error, or altered where nobody sees it. */
import type { Differences } from '../changes/differences.js'
import { findingAt } from '../changes/wording.js'
import type { Finding } from '../subject.js'
import { isProse, isSentence } from './meanings.js'
import { rewrittenTexts, type RewrittenText } from './rewritten-texts.js'

export function findDamagedTexts(differences: Differences): readonly Finding[] {
  return rewrittenTexts(differences).flatMap((text) => {
    const what = foreignContent(text) ?? unreadable(text) ?? cutOff(text) ?? hiddenEdit(text)
    if (what === undefined) return []
    const advice = 'Write it again from its source, and let its reader check it first.'
    return findingAt(text, { ruleId: 'content.damaged', severity: 'medium', what, advice })
  })
}

function unreadable({ format, isTooLong, after }: RewrittenText): string | undefined {
  const isDocument = (name = ''): boolean => name === 'json' || name === 'yaml'
  // A template becomes a valid document only when it is filled in.
  if (isTooLong === true || isDocument(format?.after) || /^\s*(\{\{|$)/.test(after))
    return undefined
  const was = format?.before ?? ''
  return isDocument(was) ? `was valid ${was.toUpperCase()}, and no longer is` : undefined
}

function foreignContent(text: RewrittenText): string | undefined {
  const { before, after } = text
  const isNew = (sign: RegExp): boolean => sign.test(after) && !sign.test(before ?? '')
  if (isNew(/^(<{7}|>{7})( |$)/m)) return 'contains the markers of a merge conflict'
  const isData = before !== undefined && !isProse(text)
  return isData && isNew(/^\s*(<!doctype html|<html|<Error>)/i)
    ? 'is replaced by a web page'
    : undefined
}

const count = (text: string, pattern: RegExp): number => text.match(pattern)?.length ?? 0

const pairs: readonly (readonly [open: RegExp, close: RegExp, name: string])[] = [
  [/-----BEGIN /g, /-----END [A-Z\d ]{1,40}-----/g, 'BEGIN and END lines'],
  [/(?<!\\)\{/g, /(?<!\\)\}/g, 'braces'],
  [/(?<!\\)\[/g, /(?<!\\)\]/g, 'brackets'],
  [/(?<!\\)\(/g, /(?<!\\)\)/g, 'parentheses'],
  [/<[A-Za-z][^<>]{0,300}(?<!\/)>/g, /<\/[A-Za-z][\w:.-]{0,60}>/g, 'tags'],
]

function cutOff(text: RewrittenText): string | undefined {
  if (text.before === undefined || text.after.trim() === '') return undefined
  if (isProse(text) && !text.before.includes('{{')) return undefined
  const [before = '', after = ''] = [text.before, text.after].map((whole) =>
    whole.replace(/^[ \t]*#.*/gm, ''),
  )
  for (const [open, close, name] of pairs) {
    const opened = count(before, open)
    if (
      opened > 0 &&
      opened === count(before, close) &&
      count(after, open) !== count(after, close)
    ) {
      return `has unbalanced ${name}, so it may be cut off`
    }
  }
  if (count(before, /(?<!\\)"/g) % 2 === 0 && count(after, /(?<!\\)"/g) % 2 === 1)
    return 'has a quotation mark that is never closed'
  const isMidLine =
    before.includes('\n') &&
    before.startsWith(after) &&
    /^\w\w$/.test(before.slice(after.length - 1, after.length + 1))
  const isCut = isMidLine && before.length - after.length > 8
  return isCut ? 'ends in the middle of a word, so it is cut off' : undefined
}

/** Programs stumble over these, and a diff hardly shows them. */
const hidden: readonly (readonly [pattern: RegExp, what: string])[] = [
  [/\r/, 'carriage returns'],
  [/[\p{Cf}\u00a0]/u, 'an invisible character'],
  [/^\S+\s+$|^\s+\S+$/, 'white space at one end'],
]

const rootedHosts = /\.[a-z]{2,20}\.(?=\s|$)/g
const otherHosts = /\.[a-z]{2,20}(?=\s|$)/g

function hiddenEdit(text: RewrittenText): string | undefined {
  const { before, after } = text
  if (before === undefined || isProse(text) || isSentence(before)) return undefined
  const [, what] = hidden.find(([sign]) => sign.test(after) && !sign.test(before)) ?? []
  if (what !== undefined) return `gains ${what}`
  const wereRooted = count(before, rootedHosts) > 2 && count(before, otherHosts) === 0
  return wereRooted && count(after, otherHosts) > 0
    ? 'has a host without the final dot that all its hosts had'
    : undefined
}
