/** Says what has become of a change or a value, the same for the terminal and the page. */
import { isOpen } from '../../core/approval/index.js'
import type { RelatedChange } from '../queries/index.js'
import { ageMark, escapeLine, phrase, type Phrase } from '../wording/index.js'
import { titledMark } from '../rollouts/words/index.js'

export interface RelatedLine {
  readonly related: RelatedChange
  readonly words: Phrase
  /** True if values are in force that people may believe to be gone, or that have not stood their test. */
  readonly isWarning: boolean
}

const proposed = new Map([
  ['brought-back', 'to bring it back: '],
  ['rollback', 'a rollback: '],
  ['redaction', 'its redaction: '],
  ['promotion', 'a promotion: '],
  ['switch', 'a change of its switches: '],
  ['replacement', 'its replacement: '],
  ['edit', ''],
])

/** Leaves out a relation of a later version. */
export function relatedLines(all: readonly RelatedChange[], nowMs: number): readonly RelatedLine[] {
  return all.flatMap((related) => {
    const words = isOpen(related) ? waitingWords(related, nowMs) : settledWords(related)
    const isWarning =
      !isOpen(related) && ['brought-back', 'source', 'unratified'].includes(related.relation)
    return words === undefined ? [] : { related, words, isWarning }
  })
}

function waitingWords(related: RelatedChange, nowMs: number): Phrase | undefined {
  const { relation, author, openedAt } = related
  const what = proposed.get(relation)
  if (what === undefined) return undefined
  return phrase`${escapeLine(author)} proposed ${what}${titledMark(related.changeId, related.title)} ${ageMark(openedAt, nowMs)}. It is not active yet.`
}

function settledWords(related: RelatedChange): Phrase | undefined {
  const { relation, state, paths, hasMorePaths } = related
  const name = titledMark(related.changeId, related.title)
  const named = `${paths.map(escapeLine).join(', ')}${hasMorePaths ? ' and more' : ''}`
  const at = paths.length === 0 ? '' : ` at ${named}`
  switch (relation) {
    case 'brought-back':
      return phrase`It is in force again${at}, brought back by ${name}.`
    case 'source':
      return phrase`This was promoted from ${name}, which has been rolled back.`
    case 'unratified':
      return phrase`This was set by the emergency ${name}, which is not ratified yet.`
    case 'redaction':
      return phrase`Redacted by ${name}. Only auditors can read it.`
    case 'promotion':
      return phrase`Promoted by ${name}${state === 'ROLLED_BACK' ? ', which has been rolled back' : ''}.`
    case 'replacement':
      return phrase`Replaced by ${name}${at}.`
    default:
      return undefined
  }
}
