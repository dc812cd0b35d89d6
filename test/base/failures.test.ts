import t from 'tap'
import { CountersignError } from '../../src/base/errors.js'
import { ignoring, unlessRefused, withAdvice } from '../../src/base/failures.js'

await t.test('only an error with the named code is ignored', async (t) => {
  const cases = [
    ['UNKNOWN_PATH', new CountersignError('UNKNOWN_PATH', 'nothing'), true],
    ['UNKNOWN_PATH', new CountersignError('NOT_A_READER', 'hidden'), false],
    ['ENOENT', Object.assign(new Error('missing'), { code: 'ENOENT' }), true],
    ['ENOENT', new Error('ENOENT'), false],
  ] as const
  for (const [code, error, isIgnored] of cases) {
    const result = Promise.reject(error).catch(ignoring(code))
    await (isIgnored ? t.resolves(result) : t.rejects(result, error))
  }
})

await t.test('a refusal is thrown with its code and details, and another result passes', (t) => {
  const accepted = { kind: 'ok', value: 1 } as const
  t.equal(unlessRefused(accepted), accepted)
  const refusal = { code: 'BODY_INVALID', message: 'no', details: { field: 'a' } } as const
  t.throws(() => unlessRefused({ kind: 'refused', refusal }), refusal)
  t.end()
})

await t.test('other advice keeps the code, the other details and the cause', (t) => {
  const error = new CountersignError('UNKNOWN_PATH', 'old', {
    details: { path: '/a', next: 'old' },
  })
  for (const [given, expected] of [
    [undefined, 'old'],
    ['new', 'new'],
  ] as const) {
    const { code, message, details, cause } = withAdvice(error, 'Do this.', given)
    t.strictSame(
      [code, message, details],
      ['UNKNOWN_PATH', expected, { path: '/a', next: 'Do this.' }],
    )
    t.equal(cause, error)
  }
  t.end()
})
