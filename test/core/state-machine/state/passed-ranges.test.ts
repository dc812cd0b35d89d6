/** What is remembered of a check over many paths never changes its result. */
import fc from 'fast-check'
import t from 'tap'
import type { Work } from '../../../../src/core/approval/schemas/work.js'
import { refusal } from '../../../../src/base/errors.js'
import { valueIn } from '../../../../src/core/state-machine/state/config-tree.js'
import type { EntryRow } from '../../../../src/core/state-machine/state/records.js'
import { State } from '../../../../src/core/state-machine/state/state.js'
import { casesOf } from '../../../support/property-seed.js'

/** A value is the work that it takes, and fails when it is negative. */
const checkWith = (work: Work) => (path: string, row: EntryRow | undefined) => {
  const value = Number(valueIn(row?.content))
  work.left -= Math.abs(value)
  if (work.left < 0) return refusal('TOO_LARGE', path)
  return value < 0 ? refusal('SCHEMA_INVALID', path) : null
}

function write(state: State, path: string, value: number | null): void {
  const row = { path, createRevision: 1, modRevision: 1, changeId: '' }
  if (value === null) state.entries.delete(path)
  else state.entries.put(path, { ...row, content: { kind: 'value', value } })
}

const path = fc.tuple(fc.constantFrom('/a/', '/b/'), fc.nat(300)).map((parts) => parts.join(''))
const round = fc.record({
  writes: fc.array(fc.tuple(path, fc.constantFrom(1, 1, 2, 9, 9, null, null, null, -1))),
  isDropped: fc.boolean(),
  start: fc.constantFrom('/', '/a/', '/b/1'),
  left: fc.constantFrom(40, 150, 200, 300, 10_000),
})

await t.test('the same fault and the same work as a check of each path', (t) => {
  const calls = { remembering: 0, plain: 0 }
  fc.assert(
    fc.property(fc.array(round, { minLength: 10, maxLength: 20 }), (rounds) => {
      const state = new State()
      state.journal.begin()
      for (let n = 0; n < 300; n++) write(state, `/${n % 2 === 0 ? 'a' : 'b'}/${n}`, 1)
      state.journal.commit()
      const agrees = (start: string, left: number): boolean => {
        const own = { left }
        const plain = { left }
        const found = state.passedRanges.firstFault({ name: 'check', start }, own, (...all) => {
          calls.remembering += 1
          return checkWith(own)(...all)
        })
        let expected = null
        for (const at of state.writeIndex.paths(start)) {
          calls.plain += 1
          expected = checkWith(plain)(at, state.entries.get(at))
          if (expected !== null) break
        }
        return JSON.stringify([found, own]) === JSON.stringify([expected, plain])
      }
      return rounds.every(({ writes, isDropped, start, left }) => {
        state.journal.begin()
        for (const [at, value] of writes) write(state, at, value)
        const inDraft = agrees(start, left)
        if (isDropped) state.journal.drop()
        else state.journal.commit()
        return inDraft && agrees(start, left)
      })
    }),
    { numRuns: casesOf(60) },
  )
  t.ok(calls.remembering < 0.8 * calls.plain, JSON.stringify(calls))
  t.end()
})
