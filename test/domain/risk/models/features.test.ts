import t from 'tap'
import { ChangeMemory, type TouchedFile } from '../../../../src/domain/risk/models/change-memory.js'
import { ConfigurationMemory } from '../../../../src/domain/risk/models/configuration-memory.js'
import type { Json } from '../../../../src/core/signing/index.js'

const day = 24 * 60 * 60 * 1000

function file(path: string, counts: Partial<TouchedFile> = {}): TouchedFile {
  const [service = '', ...rest] = path.split('/')
  const folder = [service, ...rest.slice(0, -1)].join('/')
  return { path, service, folder, added: 0, removed: 0, size: 0, ...counts }
}

await t.test('the fourteen features of a change are those of the literature', (t) => {
  const memory = new ChangeMemory()
  memory.remember({ author: 'ana', at: 0, files: [file('core/a'), file('core/b')] })
  memory.remember({ author: 'ben', at: 8 * day, files: [file('core/a')] })
  memory.remember({ author: 'ana', at: 9 * day, files: [file('docs/x')] })
  const features = memory.featuresOf({
    author: 'ana',
    at: 10 * day,
    restores: false,
    files: [
      file('core/a', { added: 3, removed: 1, size: 100 }),
      file('core/in/c', { added: 4, size: 0 }),
    ],
  })
  t.same(features, {
    services: 1,
    folders: 2,
    files: 2,
    spread: 1,
    added: 7,
    removed: 1,
    size: 100,
    restores: 0,
    authors: 2,
    // core/a was changed 2 days ago, core/in/c never.
    idleDays: 1,
    revisions: 4,
    experience: 5,
    // Twice ten days ago, once a day ago, and now twice.
    recentExperience: 2 + 2 / 11 + 1 / 2,
    localExperience: 3,
  })
  t.end()
})

await t.test('values of a configuration count like lines of code', (t) => {
  const countsOf = (before: Json | undefined, after: Json | undefined): number[] => {
    const edits = [{ path: '/prod/pay/x', before, after }]
    const { added, removed, size } = new ConfigurationMemory().featuresOf({
      author: 'ana',
      at: 0,
      edits,
    })
    return [added, removed, size]
  }
  t.same(countsOf(undefined, 5), [1, 0, 0])
  t.same(countsOf(5, undefined), [0, 1, 1])
  t.same(countsOf({ a: 1, b: { c: 'x' } }, { a: 1, b: { c: 'y', d: 2 } }), [2, 1, 2])
  t.same(countsOf(['a', 'b'], ['new', 'a', 'b']), [1, 0, 2], 'what moved in a list is the same')
  t.same(countsOf('a\nb\nc', 'a\nB\nc'), [1, 1, 3], 'a text counts by its lines')
  t.end()
})

await t.test('a configuration tells of jumps, restored values, busy days and bad ends', (t) => {
  const memory = new ConfigurationMemory()
  const edit = (path: string, before: Json, after: Json) => ({ path, before, after })
  // A Monday, 0:00 UTC.
  const monday = 4 * day
  const first = { author: 'ana', at: monday, edits: [edit('/prod/pay/a', 10, 20)] }
  const other = { author: 'ben', at: monday + day, edits: [edit('/prod/mail/a', 1, 2)] }
  for (const change of [first, other]) memory.remember(change)
  const next = (path: string, before: Json, after: Json) =>
    memory.featuresOf({
      author: 'ana',
      at: monday + day - 1,
      edits: [edit(path, before, after)],
    })
  t.equal(next('/prod/pay/a', 20, 10).restores, 1)
  t.equal(next('/prod/pay/a', 20, 11).restores, 0)
  t.equal(next('/prod/pay/b', 99, 999).jump.toFixed(3), Math.log(10).toFixed(3))
  t.equal(next('/prod/pay/b', { t: 99 }, { t: 999 }).jump.toFixed(3), Math.log(10).toFixed(3))
  t.equal(next('/prod/pay/b', 1, 1).hourOfWeek, 23)
  t.equal(next('/prod/pay/b', 1, 1).sameDay, 1)
  t.equal(next('/prod/mail/b', 1, 1).incidents, 0.1)
  memory.rememberEnd(first, true)
  t.equal(next('/prod/pay/b', 1, 1).incidents, 2 / 11)
  t.equal(next('/prod/mail/b', 1, 1).incidents, 0.1)
  t.end()
})
