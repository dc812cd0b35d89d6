import t from 'tap'
import { CountersignError } from '../../src/base/errors.js'
import { ignoring } from '../../src/base/failures.js'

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
