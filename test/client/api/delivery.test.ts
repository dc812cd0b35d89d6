/** What a review reads around a change, and what it says if that fails. */
import t from 'tap'
import { CountersignError } from '../../../src/base/errors.js'
import { readAhead, withDelivery, type DeliverySource } from '../../../src/client/api/delivery.js'
import { verifyOldValues } from '../../../src/client/api/old-values.js'
import { sentencesOf, splitIntoFiles } from '../../../src/domain/review/index.js'
import { withoutProof, type ShownDiff } from '../../../src/domain/differences/index.js'
import { comparedValuesMax } from '../../../src/domain/layouts/index.js'
import type { EntryView } from '../../../src/domain/queries/index.js'
import type { Json } from '../../../src/core/signing/index.js'

const layout = { order: { '': ['zone', 'many'] }, bare: ['/zone'] }
const values = new Map<string, Json>([
  ...Array.from({ length: 100_000 }, (_, at) => [`/a/many/${at}`, at] as const),
  ['/a/zone', 'west'],
  ['/a/~layout', layout],
])

let entriesRead = 0

function entryAt(path: string): EntryView {
  const value = values.get(path)
  if (value === undefined) throw new CountersignError('UNKNOWN_PATH', path)
  entriesRead += 1
  return { path, modRevision: 1, changeId: '', content: { kind: 'value', value } } as EntryView
}

const source: DeliverySource = {
  get: async (path) => ({ value: entryAt(path), revision: 1 }),
  first: async (prefix, limit) =>
    [...values.keys()]
      .filter((path) => path.startsWith(prefix))
      .slice(0, limit)
      .map(entryAt),
  verify: async ({ diff }) => diff,
}

function write(path: string, value: Json): readonly ShownDiff[] {
  const before = values.has(path) && { before: entryAt(path).content }
  entriesRead = 0
  return [{ path, modRevision: 1, ...before, after: { kind: 'value', value } }]
}

const said = async (...given: Parameters<typeof withDelivery>): Promise<string> =>
  (await withDelivery(...given))
    .flatMap(({ delivery = [] }) => delivery.map(({ text }) => text))
    .join('\n')

await t.test('an ordinary change under 100,000 values reads a few', async (t) => {
  t.strictSame([await said(write('/a/many/7', 8), source), entriesRead], ['', 1])
  t.strictSame([await said(write('/a/many/new', 8), source), entriesRead], ['', 2])
  await said(write('/a/~layout', { ...layout, bare: [] }), source)
  t.equal(entriesRead, 2)
})

await t.test('layouts that were read ahead serve only the same question', async (t) => {
  const diff = write('/a/zone', 'no')
  const usual = await said(diff, source)
  const ahead = readAhead(diff, source)
  await ahead?.entries
  entriesRead = 0
  t.strictSame([await said(diff, { ...source, ahead }), entriesRead], [usual, 0])
  const other = readAhead(write('/b/zone', 'no'), source)
  t.equal(await said(diff, { ...source, ahead: other }), usual)
  t.not(usual, '')
  t.equal(readAhead(write('/a/~layout', {}), source), undefined, 'its old value is not verified')
})

await t.test('a layout over too many values says so, and its JSON is shown', async (t) => {
  const diff = await withDelivery(write('/a/~layout', {}), source)
  t.match(diff[0]?.delivery?.at(-1)?.text, `only ${comparedValuesMax} of the settings`)
  t.equal(entriesRead, comparedValuesMax + 2)
  t.equal(sentencesOf(diff, { timeText: String }).size, 0)
})

await t.test('a rollback plan lands on a mark too, also on one of its own change', async (t) => {
  t.match(await said(write('/a/zone', 'no'), source, write('/a/zone', 'east')), 'without quotes')
  const change = [...write('/b/x', 1.5), ...write('/b/~layout', { float: ['/x'] })]
  t.match(await said(write('/b/x', 2), source, change), 'as floats')
})

await t.test('what cannot be read or verified is said', async (t) => {
  const diff = write('/a/zone', 'east')
  const get = () => Promise.reject(new CountersignError('NOT_A_READER', 'no'))
  t.match(await said(diff, { ...source, get }), 'could not be read (NOT_A_READER)')
  const verify: DeliverySource['verify'] = async (claimed) => withoutProof(claimed, 'it is forged')
  t.match(await said(diff, { ...source, verify }), 'not verified, as it is forged')
})

await t.test('the layouts over thousands of settings are found with a few calls', async (t) => {
  values.set('/b/part3/name3/~layout', layout)
  const diff = Array.from({ length: 2000 }, (_, n) => write(`/b/part${n % 40}/name${n}`, n)).flat()
  let calls = 0
  const verified: string[] = []
  await withDelivery(diff, {
    get(path) {
      calls += 1
      return source.get(path)
    },
    first(prefix, limit) {
      calls += 1
      return source.first(prefix, limit)
    },
    verify(claimed) {
      verified.push(...claimed.diff.map(({ path }) => path))
      return source.verify(claimed)
    },
  })
  t.same(verified, ['/b/part3/name3/~layout'])
  t.ok(calls <= 5, `${calls} calls`)
})

await t.test('a node cannot spare a layout its proof by calling it absent', async (t) => {
  const refuse = () => Promise.reject(new CountersignError('UNPROVEN', 'no'))
  const lying: DeliverySource = {
    ...source,
    get: async (path) => ({ value: { ...entryAt(path), modRevision: 0 }, revision: 1 }),
    verify: (claimed) => verifyOldValues(claimed, { history: refuse, unconfirmed: refuse }),
  }
  t.match(await said(write('/a/zone', 'east'), lying), 'not verified')
})

await t.test('of a file with 100,000 values, a review shows an excerpt', async (t) => {
  const diff = await withDelivery(write('/a/many/7', 8), { ...source, readsFiles: true })
  t.equal(entriesRead, comparedValuesMax + 2)
  t.match(splitIntoFiles(diff).files, [{ isWhole: false, lines: { length: 3 } }])
})
