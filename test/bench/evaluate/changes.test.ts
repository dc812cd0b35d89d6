import path from 'node:path'
import t from 'tap'
import { evaluateChanges } from './changes.js'
import { readLabelledChanges, roundsOf } from './labelled-changes.js'

function fileOf(folder: { testdir: typeof t.testdir }, lines: readonly unknown[]): string {
  const text = lines.map((line) => JSON.stringify(line)).join('\n')
  return path.join(folder.testdir({ 'changes.jsonl': text }), 'changes.jsonl')
}

const port = (id: string, harmful: boolean, before: number, after: number): unknown => ({
  id,
  kind: 'port',
  harmful,
  before: { '/api': { port: before } },
  after: { '/api': { port: after } },
})

await t.test('bad and good changes are counted apart, and each miss is named', async (t) => {
  const changes = [
    port('a', true, 80, 99999),
    port('b', false, 81, 88888),
    port('c', false, 82, 82),
  ]
  const { json, details } = await evaluateChanges(fileOf(t, changes), true)
  t.match(json['all'], { bad: 1, caught: 1, good: 2, falseAlarms: 1 })
  t.same(new Set(details?.map((line) => line.split(':')[0])), new Set(['false alarm b (port)']))
})

await t.test('a change is rated before its new value is active anywhere', async (t) => {
  const changes = [port('a', false, 1, 2), port('b', false, 5, 6), port('c', false, 2, 3)]
  const rounds = roundsOf(readLabelledChanges(fileOf(t, changes)))
  t.same(
    rounds.map((round) => round.map(({ id }) => id)),
    [['a', 'b'], ['c']],
  )
})

await t.test('a line without a label is refused with its number', async (t) => {
  const file = fileOf(t, [port('a', true, 1, 2), { before: {}, after: {} }])
  t.throws(() => readLabelledChanges(file), /changes\.jsonl:2: write a JSON object/)
})
