import t from 'tap'
import { whyRulesApply } from '../../../src/domain/changes/index.js'

const rules = [{ policy: 'data', rule: { id: 'port', paths: ['/prod/db/port'] } }]
const why = (...paths: string[]): string => whyRulesApply({ rules, paths }).join()

await t.test('a rule that matches no path of its change is explained', async (t) => {
  t.match(
    why('/prod/a', '/prod/db.port'),
    'data/port applies because /prod/db.port can reach programs',
  )
  t.match(why('/prod/db'), '/prod/db can hold settings')
  t.match(why('/prod/~layout'), '/prod/~layout decides the names')
  t.equal(why('/prod/db.port', '/prod/db/port'), '')
})
