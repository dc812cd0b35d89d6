/**
 * Answers the reads of a review from one call of `Changes.GetReview`. The review itself reads and verifies as without it,
 * and whatever the node has left out is read by its own call.
 */
import { isDeepStrictEqual } from 'node:util'
import { CountersignError } from '../../base/errors.js'
import { openStates } from '../../core/approval/index.js'
import type { Review } from '../../wire/index.js'
import type { CallOptions, CountersignClient, ReviewQuery } from './types.js'

type Reads = Pick<CountersignClient, 'get' | 'getChange' | 'listChanges' | 'receipt'>

interface Answer {
  readonly call: keyof Reads
  /** The id or path that the call names. */
  readonly subject: string
  /** The options that shape the answer. */
  readonly options: object
  readonly give: () => unknown
}

export function withPrefetch(
  reads: Reads,
  fetch: (query: ReviewQuery) => Promise<Review>,
): Reads & Required<Pick<CountersignClient, 'prefetchReview'>> {
  const answers = new Set<Answer>()

  /** An answer serves once, so a caller that reads again gets the present state. */
  function take<Result>(
    call: keyof Reads,
    subject: string,
    options: CallOptions | undefined,
    read: () => Promise<Result>,
  ): Promise<Result> {
    for (const answer of answers) {
      if (answer.call !== call || answer.subject !== subject) continue
      if (!isDeepStrictEqual(answer.options, shaping(options))) continue
      answers.delete(answer)
      return Promise.resolve().then(answer.give) as Promise<Result>
    }
    return read()
  }

  return {
    get: (path, options) => take('get', path, options, () => reads.get(path, options)),
    getChange: (id, options) => take('getChange', id, options, () => reads.getChange(id, options)),
    listChanges: (query) => take('listChanges', '', query, () => reads.listChanges(query)),
    receipt: (id, options) => take('receipt', id, options, () => reads.receipt(id, options)),
    async prefetchReview(query) {
      const added = answersIn(await fetch(query), query)
      for (const answer of added) answers.add(answer)
      return () => {
        for (const answer of added) answers.delete(answer)
      }
    },
  }
}

/** Leaves out the options that only limit the wait, and those that have their default. */
function shaping({ deadlineMs: _deadline, signal: _signal, ...options }: CallOptions = {}): object {
  return Object.fromEntries(Object.entries(options).filter(([, value]) => Boolean(value)))
}

function answersIn(review: Review, { idPrefix, asker }: ReviewQuery): readonly Answer[] {
  const { change, revision, entries, unsetPaths, openOfAuthor, receipts } = review
  if (change === undefined) return []
  const answers: Answer[] = []
  const add = (call: keyof Reads, subject: string, options: object, give: () => unknown): void => {
    answers.push({ call, subject, options: shaping(options), give })
  }
  const latest = { reader: 'tree' }
  add('listChanges', '', { idPrefix }, () => ({ value: [change], revision }))
  add('getChange', change.changeId, { asker }, () => ({ value: change, revision }))
  for (const value of entries) add('get', value.path, latest, () => ({ value, revision }))
  for (const path of unsetPaths) {
    add('get', path, latest, () => {
      throw new CountersignError('UNKNOWN_PATH', `Nothing is set at ${path}.`, {
        details: { path, revision },
      })
    })
  }
  if (openOfAuthor.length > 0) {
    const query = { author: change.author, states: openStates }
    add('listChanges', '', query, () => ({ value: openOfAuthor, revision }))
  }
  for (const { changeId, receipt } of receipts) add('receipt', changeId, {}, () => receipt)
  return answers
}
