/** What a description of a change to a document under `/sys/` is made of. Nothing here is replicated. */
import type { Json } from '../../core/signing/index.js'
import type { Genesis, Line } from '../../core/approval/documents/types.js'
import type { Id, Ms } from '../../core/approval/types.js'

/** What a change loosens. The risk report has one rule for each (docs/reference/findings.md#changes-of-the-rules). */
export type Weakening =
  | 'approvals'
  | 'veto'
  | 'rollback'
  | 'bypass'
  | 'access'
  | 'safeguard'
  | 'monitoring'
  | 'freeze'
  | 'schema'
  | 'cluster'
  | 'unknown'

export interface Sentence {
  /**
   * Our own words, with names, globs and numbers whose form the decoder has checked. Free text goes into `before` and
   * `after`, so it cannot pose as a sentence, and a finding cannot repeat a secret.
   */
  readonly text: string
  readonly weakens?: Weakening
  /** The old and the new value that the sentence introduces. They are not escaped. */
  readonly before?: Json
  readonly after?: Json
}

/** A sentence without its subject and full stop. */
export type Clause = Sentence

export interface FlagStyle {
  /** Treats a flag as any other value. Evidence needs that, because every build must derive the same texts from it. */
  readonly isFlagAsJson?: boolean
}

export interface DescriptionContext extends FlagStyle {
  readonly timeText: (ms: Ms) => string
  /** The deadlines from genesis. Without them, a rule that sets or drops its own counts as weakened. */
  readonly defaults?: Genesis['defaults'] | undefined
  /** Reports whether a service already names the signal. Only the risk report knows the other services. */
  readonly isClaimed?: (metric: Id) => boolean
  /** Today's members of the groups that a standing approval names, as far as they are verified. */
  readonly members?: ReadonlyMap<Id, readonly Id[]> | undefined
}

/** `weakens` may be false, so that callers can write `isLonger && 'safeguard'`. */
export function clause(text: string, weakens: Weakening | false = false): Clause {
  return weakens === false ? { text } : { text, weakens }
}

export function withValues(said: Clause, before: unknown, after: unknown): Clause {
  return {
    ...said,
    ...(before !== undefined && { before: before as Json }),
    ...(after !== undefined && { after: after as Json }),
  }
}

export function unmarked({ weakens: _weakens, ...said }: Clause): Clause {
  return said
}

export const isWeaker = ({ weakens }: Clause): boolean => weakens !== undefined

export function prefixed(prefix: string, clauses: readonly Clause[]): readonly Clause[] {
  return clauses.map((said) => ({ ...said, text: prefix + said.text }))
}

export function sentencesAbout(subject: string, clauses: readonly Clause[]): readonly Sentence[] {
  return clauses.map((said) => {
    const end = 'before' in said || 'after' in said ? ':' : '.'
    return { ...said, text: `${subject}: ${said.text}${end}` }
  })
}

export function listed(items: readonly string[], word: 'and' | 'or' = 'and'): string {
  const last = items.at(-1) ?? ''
  return items.length < 2 ? last : `${items.slice(0, -1).join(', ')} ${word} ${last}`
}

export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`
}

/** Returns ` instead of 15m`, or nothing if there was no old value. */
export function insteadOf(old: string | number | undefined): string {
  return old === undefined ? '' : ` instead of ${old}`
}

export function linesText(lines: readonly Line[], word: 'and' | 'or'): string {
  const texts = lines.map(({ count, group }) => `${count} from ${group}`)
  return listed(texts, word)
}

/** Words a sentence as the message of a finding, which has neither a full stop nor the values. */
export function asFindingMessage(text: string): string {
  return text.slice(0, -1) + (text.endsWith(':') ? ' (see the diff)' : '')
}
