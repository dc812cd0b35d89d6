/** Validates the fields of requests. Each function throws INPUT_INVALID with the name of the field. */
import { CountersignError } from '../../../base/errors.js'
import { isChangeState } from '../../../wire/index.js'
import {
  isId,
  isPath,
  limits,
  pathAdvice,
  type ChangeState,
  type Label,
  type Reader,
} from '../../../core/approval/index.js'
import { covers, withoutCovered, type PathRange } from '../../../base/prefixes.js'
import type { Consistency, ServedReceiptLevel } from '../../node/ports/index.js'
import type { Viewer } from '../../../domain/queries/index.js'
import { listLimitMax, listStatesMax } from './limits.js'

const hex16 = /^[0-9a-f]{32}$/

export function path(text: string): string {
  if (isPath(text)) return text
  throw invalid(
    'path',
    'is not a path of the config tree, such as /prod/timeout_ms',
    pathAdvice(text),
  )
}

/** Accepts a path, a path with a trailing `/`, or `/` for everything. */
export function prefix(text: string): string {
  if (text === '/' || isPath(text.endsWith('/') ? text.slice(0, -1) : text)) return text
  throw invalid('prefix', 'is not a path, or a prefix that ends in "/"', pathAdvice(text))
}

/** Returns `within` sorted and without overlaps, so that equal ranges share their prepared answers. */
export function range(asked: PathRange): PathRange {
  const whole = prefix(asked.prefix)
  const { within = [] } = asked
  if (within.length === 0) return { prefix: whole }
  const isInside = (one: string): boolean => one.endsWith('/') && covers(whole, prefix(one))
  if (within.length <= limits.reportReadsMax && within.every(isInside))
    return { prefix: whole, within: withoutCovered(within).toSorted() }
  throw invalid(
    'within',
    `is not a list of at most ${limits.reportReadsMax} prefixes under ${whole}`,
  )
}

export function changeId(text: string): string {
  if (hex16.test(text)) return text
  throw invalid('change_id', 'is not 16 bytes in lower-case hex')
}

/** With fewer than four digits, one call could read a large part of the history. */
export function idPrefix(text: string): string {
  if (/^[0-9a-f]{4,32}$/.test(text)) return text
  throw invalid('id_prefix', 'is not 4 to 32 lower-case hex digits')
}

/** Accepts an id. The empty string means none. */
export function optionalId(text: string, field: string): string | undefined {
  return text === '' ? undefined : id(text, field)
}

export function id(text: string, field: string): string {
  if (isId(text)) return text
  throw invalid(field, 'is not an id: a to z, 0 to 9 and "-", at most 63 characters')
}

/** Returns undefined for an unnamed reader. Without a replica (process or host), the service is one replica. */
export function reader(given: Reader | undefined, service?: string): Reader | undefined {
  if (given === undefined) return service === undefined ? undefined : { unit: service }
  const { unit, labels = [] } = given
  if (!isWord(unit)) throw invalid('reader.unit', 'is not the name of a process or host')
  if (labels.length > limits.readerLabelsMax || !labels.every(isLabel)) {
    throw invalid('reader.labels', `must be at most ${limits.readerLabelsMax} short labels`)
  }
  return given
}

export function viewer(given: Viewer | undefined): Viewer | undefined {
  return given === 'tree' ? given : reader(given)
}

function isLabel({ name, value }: Label): boolean {
  return isWord(name) && (value === '' || isWord(value))
}

function isWord(text: string): boolean {
  return text !== '' && text.length <= limits.readerTextMax && !/\p{C}/u.test(text)
}

export function states(words: readonly string[]): readonly ChangeState[] {
  if (words.length > listStatesMax) throw invalid('states', 'names too many states')
  return words.map((word) => {
    if (isChangeState(word)) return word
    throw invalid('states', 'names a state that does not exist')
  })
}

/** The default is `certified`. */
export function receiptLevel(text: string): ServedReceiptLevel {
  if (text === '') return 'certified'
  if (text === 'promised' || text === 'certified' || text === 'witnessed') return text
  throw invalid('level', 'is not promised, certified or witnessed')
}

/** `promised` (one node's unconfirmed statement) is not allowed, because it would prove nothing in a watch. */
export function watchReceipts(
  text: string | undefined,
): Exclude<ServedReceiptLevel, 'promised'> | null {
  if (text === undefined) return null
  if (text === 'certified' || text === 'witnessed') return text
  throw invalid('receipts', 'is not certified or witnessed')
}

export function consistency(request: { readonly local: boolean }): Consistency {
  return request.local ? 'local' : 'linearizable'
}

/** 0 means the default. */
export function limit(value: number, usual: number): number {
  if (value > listLimitMax) throw invalid('limit', `is not from 1 to ${listLimitMax}`)
  return value === 0 ? usual : value
}

export function atMost<T>(items: readonly T[], most: number, field: string): readonly T[] {
  if (items.length <= most) return items
  throw invalid(field, `has more than ${most} entries`)
}

function invalid(field: string, what: string, next?: string): CountersignError {
  const details = { field, ...(next !== undefined && { next }) }
  return new CountersignError('INPUT_INVALID', `${field} ${what}.`, { details })
}
