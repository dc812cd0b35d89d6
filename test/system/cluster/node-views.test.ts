// @integration
/** The chaos program's check that all nodes hold one state, against mocks of `/status`. */
import Fastify from 'fastify'
import t, { type Test } from 'tap'
import { converge } from '../../../cluster/testing/chaos/node-views.js'

type Answer = readonly [applied: number, stateDigest: string]

/** Each node gives its answers in order, and then repeats the last. Every log ends at index 9. */
function nodesWith(t: Test, ...answersOfNodes: readonly (readonly Answer[])[]) {
  return Promise.all(
    answersOfNodes.map(async (answers, at) => {
      const server = Fastify()
      let asked = 0
      server.get('/status', () => {
        const [applied, stateDigest] = answers[Math.min(asked++, answers.length - 1)]!
        return { indexes: { applied, last: 9 }, stateDigest }
      })
      t.teardown(() => server.close())
      const url = await server.listen({ host: '127.0.0.1', port: 0 })
      return { id: `node-${at + 1}`, status: new URL(url).host }
    }),
  )
}

const behind: Answer = [8, 'aa']
const atEnd: Answer = [9, 'bb']
const withinMs = 60_000

await t.test('a node that is behind is waited for', async (t) => {
  const { views, split } = await converge(await nodesWith(t, [atEnd], [behind, atEnd]), withinMs)
  t.equal(split, undefined)
  t.strictSame(
    views?.map(({ appliedIndex }) => appliedIndex),
    [9, 9],
  )
})

await t.test('two digests at one index fail, and both are named with their node', async (t) => {
  const { views, split } = await converge(await nodesWith(t, [atEnd], [[9, 'cc']]), withinMs)
  t.equal(views, undefined)
  t.match(split, /^two state digests at index 9: /)
  t.match(split, 'node-1 gave bb')
  t.match(split, 'node-2 gave cc')
})

await t.test('a node that contradicts itself fails too', async (t) => {
  const { split } = await converge(await nodesWith(t, [behind, [8, 'bb']]), withinMs)
  t.equal(split, 'two state digests at index 8: node-1 gave aa, node-1 gave bb')
})
