import t from 'tap'
import { findDeprecatedNames } from '../../../../src/domain/risk/index.js'
import type { Json } from '../../../../src/core/signing/index.js'
import { viewOf } from '../view.js'

const configuration = viewOf({
  '/sys/schemas/limits': {
    paths: ['/prod/*'],
    schema: {
      properties: { timeout: { deprecated: true, 'x-replaced-by': 'timeout_ms' } },
    },
  },
  '/sys/schemas/old': { paths: ['/prod/old'], schema: { deprecated: true } },
})

await t.test('a deprecated name that a change sets or alters', (t) => {
  const say = (path: string, before: Json | undefined, after: Json | undefined) =>
    findDeprecatedNames({ configuration, edits: [{ path, before, after }] }).map(
      ({ message, advice }) => `${message}. ${advice}`,
    )
  const named = 'timeout is deprecated (schema limits). Use timeout_ms instead.'
  t.same(say('/prod/a', undefined, { timeout: 5 }), [named])
  t.same(say('/prod/a', { timeout: 5 }, { timeout: 6 }), [named])
  t.same(say('/prod/a', { timeout: 5 }, { timeout: 5, other: 1 }), [], 'stood there before')
  t.same(say('/prod/a', { timeout: 5 }, undefined), [])
  t.same(say('/prod/a/timeout', 5, 6), [named], 'in an imported file')
  t.same(say('/other/a', undefined, { timeout: 5 }), [])
  t.same(say('/prod/old', 1, 2), [
    'this key is deprecated (schema old). Ask the owners of the schema what to use instead.',
  ])
  t.same(findDeprecatedNames({ configuration: viewOf({}), edits: [] }), [])
  t.end()
})
