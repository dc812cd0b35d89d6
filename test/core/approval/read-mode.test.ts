import t from 'tap'
import {
  decodePlainReport,
  parseReadMode,
  readModeTextIn,
  withLabel,
  withReadMode,
  type ReadMode,
} from '../../../src/core/approval/index.js'

const unit = { unit: 'shop-1', reads: ['/prod/shop/'], revision: 1 }
const planOf = (count: number): ReadMode => ({
  kind: 'files',
  service: 'shop',
  hasIdentity: true,
  allowed: [],
  inputs: Array.from({ length: count }, (_, n) => ({
    from: `/prod/shop/part-${n}/`,
    as: 'yaml',
    isOptional: n === 1,
  })),
})

await t.test('a node reads from the labels what the unit wrote', async (t) => {
  for (const mode of [planOf(0), planOf(1), planOf(40)]) {
    t.same(parseReadMode(readModeTextIn(withReadMode(unit, mode).labels)), mode)
  }
})

await t.test('a long plan never makes a report invalid, and leaves room', async (t) => {
  for (const length of [0, 20, 28, 31]) {
    const labels = Array.from({ length }, (_, n) => ({ name: `l${n}`, value: 'x'.repeat(100) }))
    const report = withLabel(withReadMode({ ...unit, labels }, planOf(900)), 'last', 'yes')
    t.equal(decodePlainReport({ everyMs: 2000, units: [report] }).kind, 'ok')
    t.equal(report.labels?.at(-1)?.name, 'last')
  }
})

await t.test('what is no name or path does not get into a warning', async (t) => {
  t.equal(parseReadMode('telepathy'), undefined)
  t.same(parseReadMode('files identity service=<b> yaml=/a/../b later'), {
    ...planOf(0),
    service: undefined,
  })
})
