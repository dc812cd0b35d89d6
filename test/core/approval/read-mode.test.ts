import t from 'tap'
import {
  decodePlainReport,
  fitReadMode,
  parseReadMode,
  type ReadMode,
} from '../../../src/core/approval/index.js'

const planOf = (count: number): ReadMode => ({
  kind: 'files',
  service: 'shop',
  hasIdentity: true,
  inputs: Array.from({ length: count }, (_, n) => ({
    from: `/prod/shop/part-${n}/`,
    as: 'yaml',
    ...(n === 1 && { isOptional: true, omitsFlags: true, shared: ['/prod/shared/'] }),
  })),
})

function isTaken(readMode: ReadMode | undefined): boolean {
  const replica = { unit: 'shop-1', reads: ['/prod/shop/'], revision: 1 }
  const units = [{ ...replica, ...(readMode && { readMode }) }]
  return decodePlainReport({ everyMs: 2000, units }).kind === 'ok'
}

await t.test('a usual plan is reported whole', async (t) => {
  for (const mode of [planOf(1), planOf(80)]) t.strictSame(fitReadMode(mode), mode)
})

await t.test('no plan makes a report invalid', async (t) => {
  const long = planOf(900)
  const odd = { ...long, service: '<b>', inputs: [{ from: '/a/../b', as: 'yaml' }] }
  const allowed = Array.from({ length: 900 }, (_, n) => `NAME_${n}`)
  for (const mode of [long, odd, { ...long, allowed }])
    t.strictSame([isTaken(mode), isTaken(fitReadMode(mode))], [false, true])
  t.strictSame(fitReadMode(long)?.inputs?.slice(0, 80), planOf(80).inputs)
  t.equal(fitReadMode({ ...long, allowed }), undefined, 'a part of the names would mislead')
})

await t.test('the short form has only the words that the manual shows', async (t) => {
  t.strictSame(parseReadMode('environment service=shop identity allow=PATH allow=<b> yaml=/a/'), {
    kind: 'environment',
    hasIdentity: true,
    allowed: ['PATH'],
  })
  for (const text of ['', 'telepathy', 'files yaml=/a/']) t.equal(parseReadMode(text), undefined)
})
