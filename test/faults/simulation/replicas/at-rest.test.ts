/** A sound product never makes the oracle object, so these replicas are made up. */
import t from 'tap'
import { differenceOf, objectionTo, type AtRest } from './at-rest.js'
import { writesOf } from './natures.js'
import { Notes } from './real/notes.js'
import { canDeliver } from './real/readers.js'
import { settingsAfter } from './sim-log.js'

const reader = { prefix: '/prod/', way: 'exec' } as const

/** The path `hidden` is restricted. */
function replica(changes: readonly string[], runs?: string): AtRest {
  const notes = new Notes()
  notes.restrictions.set('it', { paths: ['/prod/hidden'], people: [] })
  for (const writes of changes.map(writesOf))
    notes.activate({
      changeId: '',
      write: { word: 'write', kind: 'change', writes },
      shown: [...writes.keys()],
    })
  return {
    name: 'it',
    settings: runs === undefined ? runs : settingsAfter([{ writes: writesOf(runs) }]),
    complaint: 'held back',
    due: notes.dueTo(reader),
    undoneAt: 0,
    unprovable: notes.unprovable(reader),
    canTake: (settings) => canDeliver(reader, settings),
  }
}

const verdict = (changes: readonly string[], runs?: string): string =>
  objectionTo(replica(changes, runs))?.join() ?? 'passes'

await t.test('a null holds back its whole change, loudly, and nothing else', async (t) => {
  const changes = ['a=1 b=1', 'a=2 proxy=null', 'b=3']
  t.equal(verdict(changes, 'a=1 b=3'), 'passes')
  t.match(verdict(['a=1']), 'does not start')
  t.match(verdict(changes), 'does not start')
  t.match(verdict(changes, 'a=1 b=1'), 'without #3')
  t.match(verdict(changes, 'b=3'), 'without #1')
  t.match(verdict(changes, 'a=2 b=3'), 'part of a change')
  t.match(verdict(changes, 'a=2 b=3 proxy=null'), 'cannot take')
  t.match(verdict(changes.slice(0, 2), 'a=1 b=3'), 'nothing comes back')
  t.match(objectionTo({ ...replica(changes, 'a=1 b=3'), complaint: undefined }), ['never down'])
})

await t.test('a name that clashes does not push out the value that was there', async (t) => {
  t.equal(verdict(['db/host=1', 'db_host=2'], 'db/host=1'), 'passes')
  t.match(verdict(['db/host=1', 'db_host=2'], 'db_host=2'), 'without #1')
})

await t.test('only a path whose earlier value is hidden may be left unset', async (t) => {
  const later = ['b=2', 'a=null b=3']
  t.match(verdict(['a=1', ...later], 'b=2'), 'without #1')
  t.equal(verdict(['a=1 hidden=1', ...later], 'b=2'), 'passes')
  t.match(verdict(['a=1 hidden=1', ...later], 'b='), 'without #2')
})

await t.test('a hidden earlier value excuses no replica that does not start', async (t) => {
  t.match(verdict(['a=1 hidden=1', 'a=null']), 'does not start')
  t.match(verdict(['a=1', 'a=null']), 'does not start')
  t.match(verdict(['a=1 hidden=1', 'a=null', 'b=3']), 'does not start')
})

await t.test('two replicas must have the same', async (t) => {
  t.match(differenceOf(replica([], 'a=1'), replica([], 'a=2')), ['no history'])
})
