import t from 'tap'
import { findOneWayPaths, type RiskEdit } from '../../../src/domain/risk/index.js'
import { viewOf } from './view.js'

const edit = (path: string, before: number, after: number): RiskEdit => ({ path, before, after })

await t.test('a value that cannot go back is said before the change is active', (t) => {
  const configuration = viewOf({
    '/prod/api/schema': 4,
    '/prod/api/timeout': 10,
    '/sys/services/api': {
      name: 'api',
      reads: ['/prod/api/**'],
      oneWay: ['/prod/*/schema'],
      calls: [],
    },
  })
  const edits = [edit('/prod/api/schema', 4, 5), edit('/prod/api/timeout', 10, 20)]
  t.match(findOneWayPaths({ edits, configuration }), [
    { ruleId: 'way-back.one-way', path: '/prod/api/schema' },
  ])
  t.same(findOneWayPaths({ edits: edits.slice(1), configuration }), [])
  t.end()
})
